-- Definitions keep their meaning through renames and type changes, and DROP finds what depends on an object.
SET timezone = 'UTC'; SET enable_seqscan = off
-- A schema is renamed after a table under a view.
CREATE SCHEMA shop; CREATE TABLE shop.stock (what text); INSERT INTO shop.stock VALUES ('old')
CREATE VIEW seen AS SELECT shop.stock.what FROM shop.stock; CREATE MATERIALIZED VIEW kept AS SELECT what FROM shop.stock
ALTER TABLE shop.stock RENAME TO stock_old; CREATE TABLE shop.stock (what text); INSERT INTO shop.stock VALUES ('new')
ALTER SCHEMA shop RENAME TO store
REFRESH MATERIALIZED VIEW kept; INSERT INTO seen VALUES ('through the view')
SELECT *, (SELECT count(*) FROM store.stock), (TABLE kept), pg_get_viewdef('seen') FROM seen
DROP SCHEMA store
DROP SCHEMA store CASCADE
SELECT to_regclass('seen'), to_regclass('kept')
-- ALTER COLUMN TYPE binds expressions again, rebuilds their indexes and validates checks.
CREATE TABLE visit (id int PRIMARY KEY, at timestamp); CREATE INDEX ON visit ((at::date))
ALTER TABLE visit ALTER at TYPE timestamptz
CREATE TABLE late (id int, at timestamp); CREATE INDEX ON late (id) WHERE at > '2020-01-01'
ALTER TABLE late ALTER at TYPE timestamptz
CREATE TABLE net (id int PRIMARY KEY, block cidr); CREATE INDEX ON net (abbrev(block)); INSERT INTO net VALUES (1, '10.1/16')
ALTER TABLE net ALTER block TYPE inet
SELECT id FROM net WHERE abbrev(block) = '10.1.0.0/16'
UPDATE net SET block = '11.0.0.1'
SELECT id FROM net WHERE abbrev(block) > ''
CREATE TABLE short_net (block cidr CHECK (length(abbrev(block)) < 8)); INSERT INTO short_net VALUES ('10.1/16')
ALTER TABLE short_net ALTER block TYPE inet
CREATE TABLE early (word text COLLATE "C" CHECK (word < 'a')); INSERT INTO early VALUES ('B')
ALTER TABLE early ALTER word TYPE text COLLATE "en-x-icu"
CREATE TABLE cover (id int, word text COLLATE "C"); CREATE UNIQUE INDEX ON cover (id) WHERE word > 'a'; INSERT INTO cover VALUES (1, 'B'), (1, 'C')
ALTER TABLE cover ALTER word TYPE text COLLATE "en-x-icu"
DELETE FROM cover WHERE word = 'C'; ALTER TABLE cover ALTER word TYPE text COLLATE "en-x-icu"
SELECT * FROM cover WHERE id = 1 AND word > 'a'
CREATE TABLE digits (id int, code text); CREATE UNIQUE INDEX digits_high ON digits (id) WHERE code > '5'
ALTER TABLE digits ALTER code TYPE int USING code::int
CREATE TABLE ratio (id int, n int CHECK (n / 2 <> 1.5), r real, day date DEFAULT '2020-01-02', yes bool DEFAULT '1')
CREATE UNIQUE INDEX ratio_tenth ON ratio (id) WHERE r = '0.1'; CREATE INDEX ratio_day ON ratio (id) WHERE day <= '2020-01-01 12:00'
INSERT INTO ratio VALUES (1, 3, 0.1, '2020-01-01')
ALTER TABLE ratio ALTER r TYPE float8, ALTER day TYPE timestamp, ALTER yes TYPE text
ALTER TABLE ratio ALTER n TYPE numeric
INSERT INTO ratio (id, r) VALUES (1, 0.1) RETURNING *
SELECT indexdef FROM pg_indexes WHERE tablename = 'ratio'
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'ratio'::regclass
CREATE TABLE state (id int, s varchar(10) CHECK (s IN ('a', 'b', 'c')), k int); CREATE UNIQUE INDEX ON state (id) WHERE k IN (1, 2)
ALTER TABLE state ALTER s TYPE text, ALTER k TYPE bigint
INSERT INTO state VALUES (1, 'a', 1), (1, 'b', 2) ON CONFLICT (id) WHERE k IN (1, 2) DO NOTHING
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'state'::regclass
CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TABLE felt (m mood CHECK (m > 'sad'))
ALTER TABLE felt ALTER m TYPE text
CREATE TABLE made (at timestamp, g timestamp GENERATED ALWAYS AS (at + '1 day') STORED, n int GENERATED ALWAYS AS ('7') STORED)
ALTER TABLE made ALTER at TYPE timestamptz
ALTER TABLE made ALTER g TYPE int
ALTER TABLE made ALTER n TYPE text; INSERT INTO made VALUES ('2020-01-01') RETURNING *
CREATE TABLE parts (k int, block cidr) PARTITION BY LIST (k); CREATE TABLE parts1 PARTITION OF parts FOR VALUES IN (1)
CREATE INDEX ON parts (abbrev(block)); INSERT INTO parts VALUES (1, '10.1/16'); ALTER TABLE parts ALTER block TYPE inet
SELECT k FROM parts WHERE abbrev(block) = '10.1.0.0/16'
CREATE TABLE owner (k numeric(4, 1) PRIMARY KEY, w text COLLATE "C"); CREATE UNIQUE INDEX ON owner (w)
CREATE TABLE owned (k numeric(4, 1) REFERENCES owner, w text REFERENCES owner (w)); INSERT INTO owner VALUES (1.5, 'a'); INSERT INTO owned VALUES (1.5, 'a')
ALTER TABLE owner ALTER k TYPE numeric(4, 0)
ALTER TABLE owned ALTER k TYPE text
ALTER TABLE owner ALTER w TYPE text COLLATE "en-x-icu"; INSERT INTO owned VALUES (1.5, 'a')
INSERT INTO owned VALUES (1.5, 'b')
DELETE FROM owner
-- Names within literals.
CREATE SCHEMA far; CREATE TABLE far.target (a int); CREATE TYPE far.colour AS ENUM ('red'); CREATE SEQUENCE far.counter
SET search_path = public, far
CREATE TABLE named (r regclass DEFAULT 'target' CHECK (r <> 'counter'::regclass), t regtype DEFAULT 'colour', s regnamespace DEFAULT 'far', l regclass[] DEFAULT '{target,counter,NULL}', n int DEFAULT nextval('counter'))
CREATE VIEW naming AS SELECT 'colour[]'::regtype AS t, 'far'::regnamespace AS s, coalesce(NULL::regclass, 'target') AS r, 'int'::regtype AS i
RESET search_path
ALTER TABLE far.target RENAME TO aim; ALTER TYPE far.colour RENAME TO hue; ALTER SEQUENCE far.counter RENAME TO tally; ALTER SCHEMA far RENAME TO near
INSERT INTO named DEFAULT VALUES RETURNING r::text, t::text, s::text, l::text, n
SELECT t::text, s::text, r::text, i::text, pg_get_viewdef('naming') FROM naming
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'named'::regclass
DROP TABLE near.aim
DROP TYPE near.hue
DROP SEQUENCE near.tally CASCADE
SELECT (SELECT count(*) FROM pg_attrdef WHERE adrelid = 'named'::regclass AND adnum = 5), count(*) FROM pg_constraint WHERE conrelid = 'named'::regclass
DROP SCHEMA near CASCADE
SELECT to_regclass('naming')
-- Policies.
CREATE ROLE bound_reader; GRANT USAGE ON SCHEMA public TO bound_reader
CREATE TABLE doc (id int, team int); CREATE TABLE member (who int, crew int); INSERT INTO doc VALUES (1, 1), (2, 2); INSERT INTO member VALUES (7, 1)
CREATE POLICY mine ON doc USING (EXISTS (SELECT FROM member WHERE crew = team)) WITH CHECK (id > 0); ALTER TABLE doc ENABLE ROW LEVEL SECURITY
GRANT ALL ON doc, member TO bound_reader
ALTER TABLE member ADD team int DEFAULT 1
SET ROLE bound_reader; SELECT * FROM doc; RESET ROLE
ALTER TABLE doc RENAME id TO x; ALTER TABLE doc RENAME team TO id; ALTER TABLE doc RENAME x TO team; ALTER TABLE member RENAME TO crew; ALTER TABLE doc RENAME TO member
SET ROLE bound_reader; UPDATE member SET team = team + 5 RETURNING *; RESET ROLE
SET ROLE bound_reader; INSERT INTO member VALUES (0, 1)
SELECT qual, with_check FROM pg_policies WHERE policyname = 'mine'
ALTER TABLE crew ALTER crew TYPE bigint
ALTER TABLE member ALTER team TYPE bigint
ALTER TABLE crew DROP crew
ALTER TABLE crew DROP who, DROP team
DROP TABLE crew
DROP TABLE crew CASCADE
SELECT count(*) FROM pg_policies WHERE policyname = 'mine'
DROP OWNED BY bound_reader; DROP ROLE bound_reader
-- Fields of composite types in expressions.
CREATE TYPE pair AS (a int, b int); CREATE TYPE nest AS (p pair, a int); CREATE DOMAIN ordered AS pair CHECK ((VALUE).a < (VALUE).b)
CREATE TABLE holder (n nest CHECK ((n).p.a <> (n).a), l pair[], g int GENERATED ALWAYS AS (l[1].a) STORED); CREATE UNIQUE INDEX holder_a ON holder (((n).p.a))
ALTER TYPE pair RENAME ATTRIBUTE a TO first
INSERT INTO holder VALUES ('("(1,2)",3)', '{"(4,5)"}') RETURNING g, '(1,2)'::ordered
SELECT pg_get_constraintdef(oid), pg_get_indexdef('holder_a'::regclass) FROM pg_constraint WHERE conrelid = 'holder'::regclass
ALTER TYPE pair DROP ATTRIBUTE first
ALTER TYPE pair DROP ATTRIBUTE first CASCADE
SELECT *, to_regclass('holder_a'), '(0)'::ordered FROM holder
-- Dependencies that cross tables.
CREATE TABLE counted (id serial, n int); CREATE TABLE borrows (id int DEFAULT nextval('counted_id_seq'), c counted)
ALTER TABLE counted DROP id
DROP TABLE counted
DROP TABLE counted CASCADE
INSERT INTO borrows DEFAULT VALUES RETURNING *
CREATE SEQUENCE ticket; CREATE DOMAIN numbered AS int DEFAULT nextval('ticket'); CREATE DOMAIN cheerful AS text CHECK (VALUE::mood = 'glad')
DROP SEQUENCE ticket
CREATE TABLE moody (a int, m mood, g bool GENERATED ALWAYS AS (m IS NULL) STORED, c cheerful); CREATE VIEW over_g AS SELECT g FROM moody
CREATE TABLE moodier () INHERITS (moody)
DROP TYPE mood CASCADE
INSERT INTO moodier VALUES (1, 'any') RETURNING *, to_regclass('over_g')
CREATE TYPE one AS (a int); CREATE TYPE two AS (o one); CREATE SCHEMA s1; CREATE SCHEMA s2; CREATE TABLE s1.t (); CREATE VIEW s2.v AS TABLE s1.t
DROP TYPE one, two
DROP SCHEMA s1, s2
DROP SCHEMA s1, s2 CASCADE
CREATE TABLE keyed (a int, b int, c int, PRIMARY KEY (a) INCLUDE (b)); INSERT INTO keyed VALUES (1, 2, 3); ALTER TABLE keyed DROP b
INSERT INTO keyed VALUES (1, 4); TABLE keyed
CREATE SEQUENCE listed_seq; CREATE TYPE listed_type AS ENUM ('x')
CREATE TABLE listed (a int DEFAULT nextval('listed_seq') + 1, b text CHECK (b::listed_type = 'x'), c int GENERATED ALWAYS AS (a + 1) STORED)
CREATE INDEX ON listed (lower(b)) WHERE a > 0; CREATE POLICY p ON listed USING (c > 0); CREATE VIEW listed_view AS SELECT a, 'x'::listed_type AS x FROM listed
SELECT classid::regclass::text, refobjsubid, deptype FROM pg_depend WHERE refobjid = 'listed'::regclass AND refobjsubid > 0
SELECT classid::regclass::text, objsubid, deptype FROM pg_depend WHERE refobjid IN ('listed_type'::regtype::oid, 'listed_seq'::regclass::oid)
-- Trees that have to survive being stored as text.
CREATE VIEW limited AS SELECT * FROM generate_series(1, 9) g LIMIT coalesce(NULL, 2) OFFSET greatest(1, 3)
CREATE VIEW tied AS SELECT * FROM generate_series(1, 9) g ORDER BY g / 3 FETCH FIRST (CASE WHEN true THEN 1 + 2 END) ROWS WITH TIES
SELECT (SELECT sum(g) FROM limited), sum(g) FROM tied
CREATE TABLE chosen (id int, s varchar(9), k int); CREATE UNIQUE INDEX ON chosen (id) WHERE s::text = ANY (ARRAY['a'::varchar, 'b'::varchar]::text[]) AND k <> ALL (ARRAY[1, 2])
INSERT INTO chosen VALUES (1, 'a', 3), (1, 'b', 3) ON CONFLICT (id) WHERE s IN ('b', 'a') AND k NOT IN (1, 2, 4) DO NOTHING
INSERT INTO chosen VALUES (1, 'a', 3) ON CONFLICT (id) WHERE s IN ('b', 'c') AND k NOT IN (1, 2) DO NOTHING
INSERT INTO chosen VALUES (1, 'a', 3) ON CONFLICT (id) WHERE s = 'a' AND k NOT IN (1, 3) DO NOTHING
ALTER TABLE chosen ALTER k TYPE numeric; SELECT indexdef FROM pg_indexes WHERE tablename = 'chosen'
CREATE VIEW called AS SELECT * FROM nullif(1, 2) tied, nullif(3, 4), CAST(1 AS text) x, CAST('2' AS int) y; TABLE called
CREATE VIEW joined AS SELECT "J".g FROM limited JOIN limited l USING (g) AS "J"; TABLE joined
