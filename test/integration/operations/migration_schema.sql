-- Every kind of column, partitions, triggers and cascades, for test_migrate_load.py.
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE EXTENSION ltree;
CREATE SCHEMA "Back Office";
CREATE TYPE mood AS ENUM ('sad', 'it''s fine');
CREATE TYPE place AS (street varchar(30), feels mood);
CREATE DOMAIN price AS numeric(12, 2) CHECK (VALUE >= 0);

CREATE TABLE orders (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, token text NOT NULL UNIQUE, gone int, total price NOT NULL DEFAULT 0,
    size int GENERATED ALWAYS AS (length(token)) STORED, changed timestamptz, body text);
ALTER TABLE orders DROP gone;
ALTER TABLE orders ALTER body SET STORAGE EXTERNAL;
CREATE INDEX ON orders (changed);

CREATE TABLE lines (
    "order" bigint REFERENCES orders ON DELETE CASCADE, part int, cost price, PRIMARY KEY ("order", part)) PARTITION BY LIST (part);
CREATE TABLE first_lines PARTITION OF lines FOR VALUES IN (1);
CREATE TABLE other_lines PARTITION OF lines DEFAULT;

CREATE TABLE "Back Office"."Kinds" (
    id serial PRIMARY KEY, "order" bigint REFERENCES orders ON DELETE SET NULL,
    b bool, s int2, r real, d float8, n numeric, m money, c char(3), v varchar(20), y bytea, q "char", nm name, o oid,
    day date, t time(2), z timetz, ts timestamp, tz timestamptz, i interval, u uuid, j json, jb jsonb, jp jsonpath, x xml,
    ip inet, net cidr, mac macaddr, mac8 macaddr8, bits bit(3), more varbit(9), grid int[], words text[], span int4range,
    spans datemultirange, tv tsvector, tq tsquery, pt point, bx box, ln line, ls lseg, pa path, pg polygon, ci circle, lsn pg_lsn,
    feels mood, felt mood[], home place, email citext, pairs hstore, tree ltree);
CREATE INDEX ON "Back Office"."Kinds" ("order");

-- It has no key, so a row that is applied twice, or a trigger that fires twice, would stay visible.
CREATE TABLE ledger (token text, what text);
ALTER TABLE ledger REPLICA IDENTITY FULL;

CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.changed := clock_timestamp(); RETURN NEW; END';
CREATE TRIGGER touch BEFORE INSERT OR UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION touch();
CREATE FUNCTION book() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN INSERT INTO ledger VALUES (coalesce(NEW.token, OLD.token), TG_OP); RETURN NULL; END';
CREATE TRIGGER book AFTER INSERT OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION book();
CREATE FUNCTION add_up() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN UPDATE orders SET total = total + NEW.cost WHERE id = NEW."order"; RETURN NULL; END';
CREATE TRIGGER add_up AFTER INSERT ON lines FOR EACH ROW WHEN (NEW.part < 3) EXECUTE FUNCTION add_up();

-- One transaction of the application. It places an order, and may delete an earlier one.
CREATE FUNCTION work(new_token text, old_token text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    new_id bigint;
BEGIN
    INSERT INTO orders (token, body) VALUES (new_token, repeat(md5(new_token), 100)) RETURNING id INTO new_id;
    INSERT INTO lines VALUES (new_id, 1, 1.25), (new_id, 2, 2.50);
    UPDATE lines SET part = 3 WHERE "order" = new_id AND part = 1;
    INSERT INTO "Back Office"."Kinds" VALUES (DEFAULT, new_id,
        true, -1, 'NaN', random(), random()::numeric / 7, 1234.5, 'a', E'Änne\t\\''', '\x00ff', 'q', 'a name', 42,
        '0044-03-15 BC', '1:02:03.45', '1:02+05:30', 'infinity', now(), '-1 mon 2 days -3:00', gen_random_uuid(), '{"a":  1}',
        '{"a": [1.50, null]}', '$.a[*] ? (@ > 1)', '<a b="c">d</a>', '::1', '10.0.0.0/8', '08:00:2b:01:02:03', '08:00:2b:01:02:03:04:05',
        '101', '1', '[0:1][1:1]={{1},{2}}', '{"a,b",NULL,""}', '[1,3]', '{[2024-01-01,)}', 'fat:2A cat:3', 'fat & !rat', '(1.5,2)',
        '(0,0),(1,1)', '{1,2,3}', '[(0,0),(1,1)]', '[(0,0),(1,1)]', '((0,0),(1,1),(1,0))', '<(0,0),2>', '16/B374D848',
        'it''s fine', '{sad,NULL}', ROW('a "b"', 'sad'), 'Ann@Example.com', 'k=>v, n=>NULL', 'a.b.c');
    DELETE FROM orders WHERE token = old_token;
END $$;

CREATE VIEW totals AS SELECT count(*) AS orders FROM orders;
CREATE MATERIALIZED VIEW report AS SELECT orders FROM totals;
CREATE MATERIALIZED VIEW is_busy AS SELECT orders > 0 AS is_busy FROM report;
SELECT work('first ' || i, NULL) FROM generate_series(1, 50) i;
