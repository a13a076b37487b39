-- What was stored with release 6daffb0e (1.0.0-rc.1). Add the extension in tally/, and run with -v backup=file://DIR/three/backup.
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
CREATE TABLE shop.letters (id int PRIMARY KEY, body xml, kind text) WITH (sharding = 'hash', shards = 3);
INSERT INTO shop.letters SELECT g, xmlelement(name letter, xmlattributes(g AS no), 'Grüße ' || g), 'k' || g % 4 FROM generate_series(1, 400) g;
CREATE INDEX letters_no ON shop.letters (((xpath('/letter/@no', body))[1]::text));
CREATE STATISTICS shop.letters_kind ON (upper(kind)) FROM shop.letters;
ALTER TABLE shop.letters REPLICA IDENTITY FULL;
CREATE PUBLICATION mail FOR TABLE shop.letters WHERE (id > 0), shop.visits;
ALTER ROLE clerk SET sherd.max_rows_read = 100000; ALTER ROLE clerk SET sherd.cpu_weight = 20; ALTER DATABASE sherd SET sherd.storage_quota = '10GB';
DELETE FROM shop.letters WHERE id % 7 = 0; VACUUM shop.letters;
CREATE EXTENSION postgis;
CREATE TABLE shop.stores (id int PRIMARY KEY, town int, zip int, at geography(Point, 4326), area geometry(Polygon, 3857));
INSERT INTO shop.stores SELECT g, g % 30, g % 30 * 7, ST_Point(g % 360 - 180, g % 170 - 85, 4326), ST_MakeEnvelope(g, g, g + 5, g + 9, 3857) FROM generate_series(1, 900) g;
CREATE INDEX ON shop.stores USING gist (at); CREATE INDEX ON shop.stores USING gist (area); CREATE INDEX stores_town ON shop.stores (town) INCLUDE (zip);
CREATE STATISTICS shop.stores_town_zip ON town, zip FROM shop.stores;
CREATE EXTENSION tally; INSERT INTO tally.marks VALUES ('north'), ('NORTH'), ('south');
CREATE TABLE shop.units (code text PRIMARY KEY) WITH (sharding = 'reference'); INSERT INTO shop.units VALUES ('kg'), ('m');
CREATE TABLE shop.firms (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 3); INSERT INTO shop.firms SELECT generate_series(1, 40);
CREATE TABLE shop.parts (firm int REFERENCES shop.firms, no int, unit text REFERENCES shop.units, label text, PRIMARY KEY (firm, no), UNIQUE (firm, label)) WITH (colocate_with = 'shop.firms');
INSERT INTO shop.parts SELECT 1 + g % 40, g, 'kg', 'part ' || g FROM generate_series(1, 800) g;
CREATE TABLE shop.words (old int, new int, virtual int, enforced int, period int CHECK (period > old + new + virtual + enforced)); INSERT INTO shop.words VALUES (1, 2, 3, 4, 11);
CREATE FUNCTION shop.bump() RETURNS int LANGUAGE sql BEGIN ATOMIC UPDATE shop.words AS old SET period = period + 1 RETURNING old.period; END;
CREATE TABLE shop.rooms (id int, during daterange, price int CONSTRAINT priced NOT NULL, gross int GENERATED ALWAYS AS (price * 2) VIRTUAL, note text, firm int,
    PRIMARY KEY (id, during WITHOUT OVERLAPS), CONSTRAINT cheap CHECK (price < 10) NOT ENFORCED, CONSTRAINT of_firm FOREIGN KEY (firm) REFERENCES shop.firms NOT ENFORCED);
INSERT INTO shop.rooms (id, during, price, firm) VALUES (1, '[2026-01-01,2026-02-01)', 50, 999), (1, '[2026-02-01,2026-03-01)', 60, 1);
ALTER TABLE shop.rooms ADD CONSTRAINT noted NOT NULL note NOT VALID;
CREATE FUNCTION shop.raise_units() RETURNS text LANGUAGE sql BEGIN ATOMIC UPDATE shop.words SET period = period + 5 RETURNING WITH (OLD AS o, NEW AS n) o.period || ' ' || n.period; END;
CREATE TABLE shop.bills (id int PRIMARY KEY, firm int NOT NULL, sum int); INSERT INTO shop.bills SELECT g, 1 + g % 40, g FROM generate_series(1, 500) g;
ALTER TABLE shop.bills DROP CONSTRAINT bills_pkey, ADD PRIMARY KEY (firm, id); CREATE INDEX ON shop.bills (firm, sum);
ALTER TABLE shop.bills SET (colocate_with = 'shop.firms');
CREATE FUNCTION shop.schemas() RETURNS SETOF pg_namespace LANGUAGE sql AS 'TABLE pg_namespace'; ALTER FUNCTION shop.schemas() DEPENDS ON EXTENSION citext;
CREATE EXTENSION tsm_system_time;
ANALYZE;
SELECT sum(zip) FROM shop.stores WHERE town = 3;
SELECT count(sherd_pin_plan(planid)) FROM sherd_plans WHERE query LIKE 'SELECT sum(zip)%';
BACKUP DATABASE sherd TO :'backup';
INSERT INTO shop.log VALUES ('2025-06-06', 'after the backup');
CREATE DATABASE twig TEMPLATE sherd MAX_COPY_BYTES 0;
UPDATE shop.stores SET zip = 0 WHERE id <= 100;
\connect twig
DELETE FROM shop.stores WHERE id % 9 = 0;
CREATE DATABASE leaf TEMPLATE twig MAX_COPY_BYTES 0;
\connect leaf
UPDATE shop.stores SET town = 3 WHERE id % 50 = 0;
\connect sherd
DROP DATABASE twig;
ALTER SYSTEM SET sherd.max_slot_lag = 0;
CREATE SUBSCRIPTION later CONNECTION 'host=127.0.0.1 port=18699 dbname=none user=none' PUBLICATION none WITH (connect = false);
SELECT slot_name FROM pg_create_logical_replication_slot('unread', 'test_decoding');
BEGIN; UPDATE shop.letters SET kind = 'changed' WHERE id IN (1, 2, 3, 4); DELETE FROM shop.letters WHERE id = 5; INSERT INTO shop.letters VALUES (401, '<letter no="401"/>', 'last'); COMMIT;
