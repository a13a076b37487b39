-- Views keep what they meant when they were made.
CREATE TABLE item (id serial PRIMARY KEY, spare int, name text DEFAULT 'none', price int CHECK (price < 1000), UNIQUE (name))
CREATE TABLE tag (id int, word text)
INSERT INTO item (name, price) VALUES ('pen', 2), ('ink', 20), ('desk', 200), ('air', 0)
INSERT INTO tag VALUES (1, 'small'), (3, 'large')
CREATE VIEW tags AS SELECT * FROM tag
CREATE VIEW tagged AS SELECT label, word, (tag).word AS again, tag::text AS whole FROM item i (id, x, label) NATURAL JOIN tag
CREATE MATERIALIZED VIEW kept AS SELECT * FROM tag
ALTER TABLE tag ADD COLUMN price int
ALTER TABLE tag RENAME word TO term
ALTER TABLE tag RENAME TO mark
CREATE TABLE tag (other int)
ALTER TABLE item DROP COLUMN spare
REFRESH MATERIALIZED VIEW kept
SELECT * FROM tags NATURAL JOIN kept
SELECT * FROM tagged
SELECT pg_get_viewdef('tagged', true), pg_get_viewdef('kept')
ALTER VIEW tags RENAME COLUMN word TO w
SELECT pg_get_viewdef('tags')
ALTER TABLE mark ALTER price TYPE bigint
ALTER TABLE mark DROP COLUMN term
SELECT DISTINCT r.ev_class::regclass::text, refobjsubid FROM pg_depend d JOIN pg_rewrite r ON r.oid = objid WHERE refobjid = 'mark'::regclass AND refobjsubid > 0
DROP TABLE tag
ALTER TABLE mark DROP COLUMN term CASCADE
SELECT relname FROM pg_class WHERE relname IN ('tags', 'tagged', 'kept')
CREATE TYPE pair AS (a int, b text, c int)
CREATE VIEW pairs AS SELECT (p).b, p::text AS shown FROM (SELECT ROW(1, 'x', 3)::pair AS p) s
ALTER TYPE pair ADD ATTRIBUTE d int, DROP ATTRIBUTE c
ALTER TYPE pair RENAME ATTRIBUTE b TO bb
SELECT *, pg_get_viewdef('pairs') FROM pairs
ALTER TYPE pair DROP ATTRIBUTE bb
CREATE TEMP TABLE scratch (n int)
CREATE VIEW over_scratch AS SELECT (SELECT max(n) FROM scratch)
SELECT relpersistence FROM pg_class WHERE relname = 'over_scratch'
CREATE VIEW public.lasting AS TABLE scratch
CREATE MATERIALIZED VIEW lasting AS TABLE scratch
CREATE VIEW anonymous AS SELECT ROW(1, 2) AS r
CREATE RECURSIVE VIEW counted (n) AS VALUES (1) UNION ALL SELECT n + 1 FROM counted WHERE n < 3
SELECT * FROM counted
-- Writing through them.
CREATE VIEW cheap AS SELECT name AS label, price, price * 2 AS twice, id FROM item WHERE price < 100
INSERT INTO cheap VALUES ('cup', 5) RETURNING *, cheap::text
INSERT INTO cheap VALUES ('jar', 5, 10)
UPDATE cheap SET twice = 1
UPDATE cheap SET name = 'x'
UPDATE cheap c SET price = twice WHERE twice > 5 AND EXISTS (SELECT FROM mark WHERE id < c.twice) RETURNING c.*, (SELECT twice)
ALTER VIEW cheap ALTER price SET DEFAULT 7
INSERT INTO cheap (price) VALUES (DEFAULT) RETURNING label, price
INSERT INTO cheap (label, price) SELECT 'pen', 4 ON CONFLICT (label) DO UPDATE SET price = excluded.twice + cheap.price RETURNING label, twice
UPDATE cheap SET label = DEFAULT, price = DEFAULT WHERE label = 'none' RETURNING label, price
CREATE VIEW middling AS SELECT * FROM cheap WHERE twice > 10 WITH LOCAL CHECK OPTION
INSERT INTO middling (label, price) VALUES ('low', 1)
INSERT INTO middling (label, price) VALUES ('high', 500)
INSERT INTO middling (label, price) VALUES ('unknown', NULL)
ALTER VIEW middling SET (check_option = cascaded)
UPDATE middling SET price = 600
INSERT INTO middling (label) VALUES ('pen') ON CONFLICT (label) DO UPDATE SET price = 1
UPDATE middling SET twice = 1
CREATE VIEW marked AS SELECT * FROM item i WHERE EXISTS (SELECT FROM mark m WHERE m.id = i.id) WITH CHECK OPTION
UPDATE marked SET id = id + 100
UPDATE marked SET price = price + 1
INSERT INTO marked VALUES (77, 'x')
CREATE VIEW priced WITH (security_barrier) AS SELECT * FROM item WHERE price IN (SELECT price FROM item WHERE price > 0)
UPDATE priced SET price = price WHERE 100 / price > 1
WITH gone AS (DELETE FROM middling USING mark WHERE mark.id = middling.id RETURNING twice) SELECT * FROM gone
SELECT name, price FROM item
CREATE VIEW total AS SELECT sum(price) FROM item WITH CHECK OPTION
CREATE VIEW total AS SELECT sum(price) FROM item
SELECT table_name::text, check_option::text, is_updatable::text, is_insertable_into::text FROM information_schema.views WHERE table_schema = 'public'
SELECT column_name::text, is_updatable::text, column_default::text FROM information_schema.columns WHERE table_name = 'cheap'
SELECT relname, reloptions, pg_relation_is_updatable(oid, false), pg_column_is_updatable(oid, 3::int2, false) FROM pg_class WHERE relkind = 'v' AND relnamespace = 'public'::regnamespace
CREATE VIEW ring AS SELECT 1 AS n
CREATE OR REPLACE VIEW ring AS SELECT n FROM ring
SELECT * FROM ring
-- What else a view depends on.
CREATE VIEW by_key AS SELECT id, name, count(*) FROM item GROUP BY id
ALTER TABLE item DROP CONSTRAINT item_pkey
CREATE SEQUENCE ticket
CREATE VIEW next_ticket AS SELECT nextval('ticket'), ('(1,x,2)'::pair)::text AS p
ALTER SEQUENCE ticket RENAME TO stub
ALTER TYPE pair ADD ATTRIBUTE e int
SELECT *, pg_get_viewdef('next_ticket') FROM next_ticket
DROP SEQUENCE stub
DROP SEQUENCE stub CASCADE
CREATE MATERIALIZED VIEW unfilled AS SELECT id FROM item WITH NO DATA
CREATE VIEW over_unfilled AS TABLE unfilled
CREATE MATERIALIZED VIEW unfilled_too AS TABLE over_unfilled WITH NO DATA
SELECT pg_get_viewdef('unfilled_too')
TABLE over_unfilled
-- Dates mean what they meant to who wrote them.
SET TimeZone = 'Asia/Tokyo'
SET DateStyle = 'ISO, DMY'
CREATE TABLE dated (at timestamptz DEFAULT '1/2/2020' CHECK (at BETWEEN '13/1/2020' AND '14/3/2020'))
CREATE VIEW early AS SELECT at, date '3/4/2020' FROM dated WHERE at = '1/2/2020'
SET TimeZone = 'UTC'
SET DateStyle = 'ISO, MDY'
INSERT INTO dated DEFAULT VALUES
SELECT early.*, pg_get_constraintdef(oid) FROM early, pg_constraint WHERE conname = 'dated_at_check'
CREATE TYPE phase AS ENUM ('new', 'done')
CREATE TABLE task (at phase)
CREATE VIEW finished AS SELECT count(*) FROM task WHERE at = 'done'
CREATE INDEX ON task ((at < 'done')) WHERE at = 'done'
ALTER TYPE phase RENAME VALUE 'done' TO 'over'
INSERT INTO task VALUES ('over')
SELECT *, pg_get_viewdef('finished') FROM finished
