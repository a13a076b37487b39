-- What was stored with release 77299c8 (0.5.0). Run with -v backup=file://DIR/three/backup.
\set ON_ERROR_STOP on
CREATE EXTENSION citext; CREATE EXTENSION pg_trgm; CREATE EXTENSION hstore; CREATE EXTENSION btree_gist;
CREATE SCHEMA shop;
CREATE TYPE shop.mood AS ENUM ('low', 'high'); ALTER TYPE shop.mood ADD VALUE 'mid' BEFORE 'high';
CREATE DOMAIN shop.cents AS bigint CHECK (VALUE >= 0);
CREATE TYPE shop.place AS (city text, zip int);
CREATE TABLE shop.people (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text NOT NULL, sorted text COLLATE "de-x-icu", mail citext UNIQUE,
    mood shop.mood DEFAULT 'mid', home shop.place, tags text[], doc jsonb, bag hstore, born timestamptz, net inet, paid shop.cents DEFAULT 0,
    initial text GENERATED ALWAYS AS (left(name, 1)) STORED, CHECK (length(name) < 60 AND name !~ '[0-9]{6}'));
CREATE INDEX people_lower ON shop.people (lower(name));
CREATE INDEX people_sorted ON shop.people (sorted);
CREATE INDEX people_doc ON shop.people USING gin (doc);
CREATE INDEX people_words ON shop.people USING gin (to_tsvector('english', doc->>'note'));
CREATE INDEX people_grams ON shop.people USING gin (name gin_trgm_ops);
CREATE UNIQUE INDEX people_high ON shop.people (net) INCLUDE (paid) WHERE mood = 'high';
INSERT INTO shop.people (name, sorted, mail, mood, home, tags, doc, bag, born, net, paid)
SELECT n || ' ' || g, n || g, n || g || '@Example.org', (enum_range(NULL::shop.mood))[1 + g % 3], ROW(n, g)::shop.place, ARRAY['t' || g % 7, NULL],
       jsonb_build_object('n', g % 50, 'note', 'running horses ' || g), hstore('k', g::text), timestamptz '2020-03-29 00:00+00' + g * interval '1 hour', inet '192.0.2.0' + g % 256 + (g / 256) * 256, g
FROM generate_series(1, 1200) g, LATERAL (SELECT (ARRAY['Ärger', 'Zoë', 'Ștefan', 'TRƯƠNG', 'anna', 'Ωμέγα'])[1 + g % 6] AS n) s;
CREATE TABLE shop.orders (who int, no int, total numeric(12,2), PRIMARY KEY (who, no), FOREIGN KEY (who) REFERENCES shop.people ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED) WITH (sharding = 'hash', shards = 4);
INSERT INTO shop.orders SELECT 1 + g % 1200, g, g / 7.0 FROM generate_series(1, 6000) g;
UPDATE shop.orders SET total = total + 1 WHERE no % 10 = 0; DELETE FROM shop.orders WHERE no % 100 = 1;
CREATE TABLE shop.stays (room int, during daterange, EXCLUDE USING gist (room WITH =, during WITH &&));
INSERT INTO shop.stays VALUES (1, '[2026-01-01,2026-01-05)'), (1, '[2026-01-05,2026-01-09)');
CREATE TABLE shop.log (at date, what text) PARTITION BY RANGE (at);
CREATE TABLE shop.log25 PARTITION OF shop.log FOR VALUES FROM ('2025-01-01') TO ('2026-01-01');
CREATE TABLE shop.rest PARTITION OF shop.log DEFAULT;
INSERT INTO shop.log SELECT date '2025-12-01' + g, 'day ' || g FROM generate_series(0, 59) g;
CREATE TABLE shop.animals (name text); CREATE TABLE shop.birds (wings int) INHERITS (shop.animals); INSERT INTO shop.birds VALUES ('wren', 2);
CREATE TABLE shop.former (id int PRIMARY KEY, "json" text, "system_user" text, "json_table" int, "merge_action" int CHECK ("merge_action" > 0)); INSERT INTO shop.former VALUES (1, 'kept', 'me', 2, 3);
CREATE VIEW shop.over_former AS SELECT id, json, system_user, json_table, merge_action FROM shop.former; ALTER TABLE shop.former RENAME TO renamed;
CREATE VIEW shop.spent AS SELECT p.id, p.name, sum(o.total) AS total, rank() OVER (ORDER BY sum(o.total) DESC) FROM shop.people p JOIN shop.orders o ON o.who = p.id GROUP BY p.id;
CREATE MATERIALIZED VIEW shop.moods AS SELECT mood, count(*) FROM shop.people GROUP BY 1;
CREATE ROLE clerk LOGIN PASSWORD 'only for this test'; GRANT USAGE ON SCHEMA shop TO clerk; GRANT SELECT ON shop.orders TO clerk;
ALTER TABLE shop.orders ENABLE ROW LEVEL SECURITY; CREATE POLICY small ON shop.orders TO clerk USING (who <= 10);
COMMENT ON TABLE shop.people IS 'who buys';
SELECT lo_from_bytea(80001, convert_to(repeat('large ', 2000), 'UTF8'));
CREATE TABLE shop.bound (id serial PRIMARY KEY, xmin int, mood shop.mood DEFAULT 'high', name text CHECK (name ~* '^ș'),
    folded text GENERATED ALWAYS AS (lower(name)) STORED, source regclass DEFAULT 'shop.people');
CREATE UNIQUE INDEX bound_lower ON shop.bound (lower(name));
INSERT INTO shop.bound (xmin, name) VALUES (7, 'Ștefan');
CREATE POLICY known ON shop.bound USING (EXISTS (SELECT FROM shop.people p WHERE p.id = bound.id));
CREATE TABLE shop.emptied AS SELECT generate_series(1, 20000) AS id; TRUNCATE shop.emptied; INSERT INTO shop.emptied VALUES (-1);
CREATE FUNCTION shop.twice(n int, times int DEFAULT 2) RETURNS int IMMUTABLE RETURN n * times;
CREATE FUNCTION shop.digits(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ DECLARE s int := 0; BEGIN WHILE n > 0 LOOP s := s + n % 10; n := n / 10; END LOOP; RETURN s; END $$;
CREATE TABLE shop.coded (id int PRIMARY KEY CHECK (shop.twice(id) > 0), v int DEFAULT shop.twice(4), changes int DEFAULT 0); CREATE INDEX coded_digits ON shop.coded (shop.digits(id));
CREATE TABLE shop.trail (id int, what text);
CREATE FUNCTION shop.count_change() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changes := OLD.changes + 1; RETURN NEW; END $$;
CREATE FUNCTION shop.leave_trail() RETURNS trigger SECURITY DEFINER SET search_path = shop LANGUAGE plpgsql AS $$ BEGIN INSERT INTO trail SELECT id, TG_ARGV[0] FROM added; RETURN NULL; END $$;
CREATE TRIGGER counts BEFORE UPDATE OF v ON shop.coded FOR EACH ROW WHEN (OLD.v <> NEW.v) EXECUTE FUNCTION shop.count_change();
CREATE TRIGGER trails AFTER INSERT ON shop.coded REFERENCING NEW TABLE added EXECUTE FUNCTION shop.leave_trail('added');
CREATE PROCEDURE shop.add(first int, last int) BEGIN ATOMIC INSERT INTO shop.coded (id) SELECT generate_series(first, last); END;
CREATE AGGREGATE shop.product(int) (sfunc = shop.twice, stype = int, initcond = 1); CREATE OPERATOR shop.** (function = shop.twice, leftarg = int, rightarg = int);
CREATE FUNCTION shop.rank_of(shop.mood) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT length($1::text)'; CREATE CAST (shop.mood AS int) WITH FUNCTION shop.rank_of(shop.mood);
CREATE FUNCTION shop.forbid() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'views stay'; END $$;
CREATE EVENT TRIGGER views_stay ON ddl_command_start WHEN TAG IN ('DROP MATERIALIZED VIEW') EXECUTE FUNCTION shop.forbid();
REVOKE EXECUTE ON FUNCTION shop.digits FROM PUBLIC; CALL shop.add(1, 200); ALTER TABLE shop.trail RENAME what TO event;
CREATE TABLE shop.visits (id int PRIMARY KEY, at int, token text) WITH (sharding = 'hash', shards = 4, replicas = 3);
CREATE INDEX visits_at ON shop.visits (at) WITH (sharding = 'hash', shards = 2); CREATE UNIQUE INDEX visits_token ON shop.visits (token) WITH (sharding = 'hash', shards = 2);
INSERT INTO shop.visits SELECT i, 1000 - i, md5(i::text) FROM generate_series(1, 200) i;
CREATE EXTENSION vector; CREATE EXTENSION ltree; CREATE EXTENSION earthdistance CASCADE; CREATE EXTENSION intarray; CREATE EXTENSION pg_cron;
CREATE TABLE shop.points (id int PRIMARY KEY, v vector(3), h halfvec(2), s sparsevec(9), path ltree, box cube, tags int[]);
INSERT INTO shop.points SELECT i, ARRAY[i % 13, i % 17, i % 19], ARRAY[i % 5, 1], '{2:1,9:3}/9', ('top.' || i % 7 || '.' || i)::ltree, cube(i, i + 1), ARRAY[i % 3, i % 11] FROM generate_series(1, 1200) i;
CREATE INDEX points_v ON shop.points USING hnsw (v vector_l2_ops); CREATE INDEX ON shop.points USING gist (path); CREATE INDEX ON shop.points USING gist (box); CREATE INDEX ON shop.points USING gin (tags gin__int_ops);
CREATE COLLATION shop.any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TEXT SEARCH DICTIONARY shop.plain (TEMPLATE = simple); CREATE TEXT SEARCH CONFIGURATION shop.words (COPY = english); ALTER TEXT SEARCH CONFIGURATION shop.words ALTER MAPPING FOR asciiword WITH shop.plain;
CREATE TABLE shop.notes (name text COLLATE shop.any_case PRIMARY KEY, doc text CHECK (doc IS JSON), kept_until timestamptz, token uuid DEFAULT uuidv7()) WITH (ttl_column = kept_until, ttl_expire_after = '1 day');
CREATE INDEX ON shop.notes USING gin (to_tsvector('shop.words', doc)); INSERT INTO shop.notes VALUES ('Ada', '{"a": ["running", "late"]}'), ('Bo', '{}'); UPDATE shop.notes SET doc = '{"a": ["one"]}' WHERE name = 'BO';
CREATE VIEW shop.note_words AS SELECT n.name, j.* FROM shop.notes n, JSON_TABLE(n.doc::jsonb, '$.a[*]' COLUMNS (place FOR ORDINALITY, word text PATH '$')) j;
CREATE ROLE keepers; GRANT keepers TO clerk WITH SET FALSE; GRANT MAINTAIN ON shop.notes TO keepers;
SELECT cron.alter_job(cron.schedule('yearly', '0 0 1 1 *', 'SELECT 1'), active := false);
ANALYZE;
BACKUP DATABASE sherd TO :'backup';
INSERT INTO shop.log VALUES ('2025-06-06', 'after the backup');
