-- Beside the schema of test_schema_dump.py: everything that holds an id, in a descriptor, a text or a row.
CREATE ROLE keeper LOGIN PASSWORD 'secret'; CREATE ROLE guest; GRANT guest TO keeper;
CREATE SCHEMA zoo AUTHORIZATION keeper;
CREATE TYPE zoo.mood AS ENUM ('sad', 'glad');
ALTER TYPE zoo.mood ADD VALUE 'calm' BEFORE 'glad';
CREATE COLLATION zoo.german (provider = icu, locale = 'de');
CREATE DOMAIN zoo.good AS zoo.mood DEFAULT 'calm' CHECK (VALUE <> 'sad');
CREATE DOMAIN zoo.best AS zoo.good NOT NULL;
CREATE TYPE zoo.gone AS ENUM ('x');
CREATE TYPE zoo.pair AS (m zoo.mood, lost zoo.gone, ms zoo.mood[], g zoo.good);
CREATE TYPE zoo.span AS RANGE (subtype = float8);
CREATE SEQUENCE zoo.down INCREMENT -3;
CREATE TABLE zoo.pet (id serial PRIMARY KEY, name text COLLATE zoo.german, m zoo.mood DEFAULT 'sad', b zoo.best, ms zoo.mood[],
    p zoo.pair, ps zoo.pair[], s zoo.span, ss zoo.span_multirange, lost zoo.gone[], n int DEFAULT nextval('zoo.down'),
    said text DEFAULT '"#1073758300" ''16400''::regclass', mother int REFERENCES zoo.pet, doc jsonb);
INSERT INTO zoo.pet (name, m, ms, p, ps, s, ss, lost, doc)
    SELECT chr(220 + i) || i, (enum_range(NULL::zoo.mood))[1 + i % 3], '{{sad,NULL},{glad,calm}}', '(sad,x,{glad},calm)',
           '{"(glad,,{},glad)",NULL}', zoo.span(i, i + 1), '{[1,2)}', '{x}', jsonb_build_object('k', i % 4) FROM generate_series(1, 20) i;
DROP TYPE zoo.gone CASCADE;
ALTER TABLE zoo.pet ADD late zoo.mood[] DEFAULT '{glad}', OWNER TO keeper, ENABLE ROW LEVEL SECURITY;
CREATE INDEX ON zoo.pet (name);
CREATE INDEX ON zoo.pet (n) WHERE m = 'glad';
CREATE INDEX ON zoo.pet (((p).m), ms);
CREATE INDEX ON zoo.pet USING gin (doc, ms);
CREATE POLICY own ON zoo.pet TO guest USING (pet.m <> 'sad'::zoo.mood) WITH CHECK (id > 0);
CREATE STATISTICS zoo.both ON name, m FROM zoo.pet;
CREATE TABLE zoo.ids (c regclass PRIMARY KEY DEFAULT 'zoo.pet'::regclass, t regtype[], n regnamespace, r regrole, whole author);
INSERT INTO zoo.ids SELECT 'zoo.pet', '{zoo.mood,int4,zoo.pair[]}', 'zoo', 'guest', a FROM author a WHERE id = 1;
CREATE TABLE zoo.cage (ms zoo.mood[], n int) PARTITION BY LIST (ms);
CREATE TABLE zoo.cage_sad PARTITION OF zoo.cage FOR VALUES IN ('{sad}', NULL);
INSERT INTO zoo.cage VALUES ('{sad}', 1);
CREATE TABLE zoo.farm (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 3);
CREATE TABLE zoo.barn (farm int REFERENCES zoo.farm, n int UNIQUE, PRIMARY KEY (farm, n)) WITH (colocate_with = 'zoo.farm');
CREATE TABLE zoo.kind (id int PRIMARY KEY) WITH (sharding = 'reference');
INSERT INTO zoo.farm SELECT generate_series(1, 9); INSERT INTO zoo.barn SELECT id, id FROM zoo.farm; INSERT INTO zoo.kind VALUES (1);
CREATE TABLE zoo.moved (a int, big text COLLATE "sv-x-icu");
INSERT INTO zoo.moved VALUES (0); TRUNCATE zoo.moved; INSERT INTO zoo.moved VALUES (1, repeat('x', 600000)), (2, '');
ALTER TABLE zoo.moved ADD PRIMARY KEY (a); ALTER TABLE zoo.moved ALTER a TYPE bigint;
CREATE VIEW zoo.glad WITH (security_barrier) AS SELECT id, name, (p).ms, 'zoo.down'::regclass AS r FROM zoo.pet WHERE m = 'glad'::zoo.mood;
ALTER TABLE zoo.pet RENAME name TO called;
GRANT USAGE ON SCHEMA zoo TO guest; GRANT SELECT, UPDATE (id, called) ON zoo.pet TO guest WITH GRANT OPTION;
GRANT USAGE ON zoo.down TO guest; REVOKE USAGE ON TYPE zoo.mood FROM PUBLIC; GRANT CREATE ON SCHEMA public TO guest;
ALTER DEFAULT PRIVILEGES FOR ROLE keeper IN SCHEMA zoo GRANT SELECT ON TABLES TO guest;
GRANT CREATE ON DATABASE shop TO guest; ALTER DATABASE shop SET lock_timeout = '50s'; ALTER ROLE keeper SET search_path = zoo;
COMMENT ON DATABASE shop IS 'd'; COMMENT ON SCHEMA zoo IS 's'; COMMENT ON TYPE zoo.mood IS 't'; COMMENT ON ROLE guest IS 'r';
COMMENT ON INDEX zoo.pet_pkey IS 'i'; COMMENT ON POLICY own ON zoo.pet IS 'p'; COMMENT ON COLLATION zoo.german IS 'c';
COMMENT ON CONSTRAINT barn_farm_fkey ON zoo.barn IS 'k'; COMMENT ON CONSTRAINT good_check ON DOMAIN zoo.good IS 'g';
SELECT nextval('zoo.pet_id_seq');
