-- What was stored with release 9f2fcff0 (0.10.0). Run with -v backup=file://DIR/three/backup. Afterwards one session held row locks
-- in shop.outbox while the leaders moved, and it was still open when the processes were killed.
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
CREATE VIEW shop.over_former AS SELECT id, "json", "system_user", "json_table", "merge_action" FROM shop.former; ALTER TABLE shop.former RENAME TO renamed;
CREATE VIEW shop.spent AS SELECT p.id, p.name, sum(o.total) AS total, rank() OVER (ORDER BY sum(o.total) DESC) FROM shop.people p JOIN shop.orders o ON o.who = p.id GROUP BY p.id;
CREATE MATERIALIZED VIEW shop.moods AS SELECT mood, count(*) FROM shop.people GROUP BY 1;
CREATE ROLE clerk LOGIN PASSWORD 'only for this test'; GRANT USAGE ON SCHEMA shop TO clerk; GRANT SELECT ON shop.orders TO clerk;
ALTER TABLE shop.orders ENABLE ROW LEVEL SECURITY; CREATE POLICY small ON shop.orders TO clerk USING (who <= 10);
COMMENT ON TABLE shop.people IS 'who buys';
SELECT lo_from_bytea(80001, convert_to(repeat('large ', 2000), 'UTF8'));
CREATE EXTENSION vector; CREATE EXTENSION ltree; CREATE EXTENSION pg_cron;
CREATE COLLATION shop.loose (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
CREATE FUNCTION shop.slug(t text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN regexp_replace(lower(t), '\W+', '-', 'g'); END $$;
CREATE FUNCTION shop.twice(n numeric) RETURNS numeric LANGUAGE sql IMMUTABLE RETURN n * 2;
CREATE AGGREGATE shop.product(numeric) (sfunc = numeric_mul, stype = numeric, initcond = '1');
CREATE TABLE shop.notes (id serial PRIMARY KEY, title text COLLATE shop.loose UNIQUE, plain text, path ltree, near vector(3), ratio float8, at timestamptz, edits int DEFAULT 0);
CREATE TABLE shop.trail (id bigserial PRIMARY KEY, rows_changed int);
CREATE FUNCTION shop.count_edit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.edits := OLD.edits + 1; RETURN NEW; END $$;
CREATE FUNCTION shop.leave_trail() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN INSERT INTO shop.trail (rows_changed) SELECT count(*) FROM changed; RETURN NULL; END $$;
CREATE TRIGGER count_edit BEFORE UPDATE ON shop.notes FOR EACH ROW WHEN (OLD.plain IS DISTINCT FROM NEW.plain) EXECUTE FUNCTION shop.count_edit();
CREATE TRIGGER leave_trail AFTER UPDATE ON shop.notes REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION shop.leave_trail();
INSERT INTO shop.notes (title, plain, path, near, ratio, at)
SELECT 'Résumé ' || g, 'Note No. ' || g, ('top.n' || g % 5 || '.m' || g)::ltree, ARRAY[g % 17, g % 29, g / 100.0]::vector, g / 7.0::float8, timestamptz '2026-01-01 00:00+00' + g * interval '1 min' FROM generate_series(1, 3000) g;
CREATE INDEX notes_slug ON shop.notes (shop.slug(plain));
CREATE INDEX notes_ratio ON shop.notes ((ratio::text));
CREATE INDEX notes_near ON shop.notes USING hnsw (near vector_l2_ops);
CREATE INDEX notes_at ON shop.notes (at) WITH (sharding = 'hash', shards = 4);
UPDATE shop.notes SET plain = plain || '!' WHERE id % 100 = 0;
CREATE TABLE shop.visits (id int PRIMARY KEY, ends timestamptz) WITH (ttl_expiration_expression = 'ends');
INSERT INTO shop.visits VALUES (1, '2999-01-01 00:00+00'); ALTER TABLE shop.visits RENAME ends TO until;
CREATE PROCEDURE shop.pay(person int, INOUT amount bigint) LANGUAGE plpgsql AS $$ BEGIN UPDATE shop.people SET paid = paid + amount WHERE id = person RETURNING paid INTO amount; END $$;
SELECT cron.schedule('yearly', '0 0 29 2 *', 'REFRESH MATERIALIZED VIEW shop.moods');
CREATE TYPE shop.span AS RANGE (subtype = float8);
CREATE TABLE shop.pinned (note shop.notes, others shop.trail[], hours shop.span);
INSERT INTO shop.pinned SELECT n, ARRAY(SELECT t FROM shop.trail t), '[1,2)' FROM shop.notes n WHERE id = 7;
CREATE FUNCTION shop.is_before(a text, b text) RETURNS bool LANGUAGE sql IMMUTABLE BEGIN ATOMIC SELECT a < b; END;
CREATE VIEW shop.pinned_titles AS SELECT shop.slug((note).plain), shop.is_before('a', 'B' COLLATE "de-x-icu"), others, hours FROM shop.pinned;
CREATE TABLE shop.gone (id int PRIMARY KEY); INSERT INTO shop.gone VALUES (1); DROP TABLE shop.gone;
CREATE TABLE shop.bulk (id int PRIMARY KEY, v text); INSERT INTO shop.bulk SELECT g, repeat('x', 1000) FROM generate_series(1, 6000) g;
CREATE TABLE shop.places (id int PRIMARY KEY, at tid, doc xml, name text);
INSERT INTO shop.places VALUES (1, '(3,4)', '<a><b>text</b></a>', 'One');
CREATE STATISTICS shop.places_lower ON (lower(name)) FROM shop.places;
CREATE TABLE shop.feed (id int PRIMARY KEY, v text, secret text) WITH (sharding = 'hash', shards = 2);
ALTER TABLE shop.feed REPLICA IDENTITY FULL; CREATE ROLE consumer REPLICATION;
CREATE PUBLICATION outlet FOR TABLE shop.feed WHERE (id > 1), shop.places (id, name);
CREATE SUBSCRIPTION inlet CONNECTION 'host=127.0.0.1 port=1 user=feed password=hidden' PUBLICATION theirs WITH (connect = false);
ALTER SYSTEM SET sherd.max_slot_lag = 0;
CREATE TABLE shop.outbox (id int PRIMARY KEY, xid xid8 DEFAULT pg_current_xact_id(), seen pg_snapshot, old txid_snapshot);
INSERT INTO shop.outbox (id, seen, old) VALUES (1, '10:20:12,15', '3:9:4'), (2, pg_current_snapshot(), NULL);
CREATE VIEW shop.addresses AS SELECT id, ctid::tid AS at FROM shop.outbox;
CREATE ROLE "svc/host"; CREATE SCHEMA "a/b"; CREATE VIEW "a/b"."c/d" AS SELECT 1 AS one;
ANALYZE;
BACKUP DATABASE sherd TO :'backup';
INSERT INTO shop.log VALUES ('2025-06-06', 'after the backup');
SELECT pg_create_logical_replication_slot('unread', 'test_decoding');
INSERT INTO shop.feed SELECT g, 'v' || g FROM generate_series(1, 3) g;
UPDATE shop.feed SET v = 'changed' WHERE id = 2; ALTER TABLE shop.feed DROP secret; DELETE FROM shop.feed WHERE id = 3;
SELECT pg_logical_emit_message(true, 'shop.feed', 'a message');
TRUNCATE shop.bulk; INSERT INTO shop.bulk VALUES (1, 'after TRUNCATE');
CREATE TABLE shop.tickets (id bigserial PRIMARY KEY); INSERT INTO shop.tickets DEFAULT VALUES;
SELECT setval('shop.tickets_id_seq', 1000); INSERT INTO shop.tickets DEFAULT VALUES;
ALTER ROLE consumer SET sherd.storage_quota = '1GB';
