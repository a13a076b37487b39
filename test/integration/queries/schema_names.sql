CREATE SCHEMA live
CREATE TYPE live.mood AS ENUM ('up', 'down')
CREATE TABLE live.t (id serial PRIMARY KEY, m live.mood DEFAULT 'up'::live.mood)
CREATE VIEW outside AS SELECT live.t.m FROM live.t
CREATE SCHEMA staged CREATE TABLE t (id int)
INSERT INTO live.t DEFAULT VALUES
SELECT id FROM live.t
SELECT currval('live.t_id_seq')
SELECT 'up'::live.mood::text
ALTER SCHEMA live RENAME TO staged
ALTER SCHEMA live RENAME TO pg_live
ALTER SCHEMA absent RENAME TO other
BEGIN
ALTER SCHEMA live RENAME TO undone
SELECT id FROM undone.t
ROLLBACK
BEGIN
ALTER SCHEMA live RENAME TO "Former"
ALTER SCHEMA staged RENAME TO live
COMMIT
SELECT id FROM live.t
SELECT currval('live.t_id_seq')
SELECT 'up'::live.mood::text
TABLE staged.t
INSERT INTO "Former".t DEFAULT VALUES
SELECT m::text FROM outside
SET client_min_messages = warning
DROP SCHEMA live, "Former" CASCADE
-- A name means what the search path finds now, also in a statement that was planned before.
CREATE SCHEMA one
CREATE SCHEMA two
CREATE TABLE owner AS SELECT 'public' who
CREATE TABLE one.owner AS SELECT 'one' who
PREPARE whose AS TABLE owner
SET search_path = one, public
EXECUTE whose
SET search_path = two, public
EXECUTE whose
TABLE owner
CREATE TABLE two.owner AS SELECT 'two' who
TABLE owner
CREATE TEMP TABLE owner AS SELECT 'temporary' who
EXECUTE whose
DROP SCHEMA one, two CASCADE
CREATE SCHEMA three CREATE TEMP TABLE t ()
-- An index is named after its expressions as a query's columns are.
CREATE TABLE named_by_expression (a int, b int)
CREATE INDEX ON named_by_expression (nullif(a, 3), greatest(a, b), (a + 1), (CASE WHEN a > 0 THEN 1 END), (ARRAY[a]))
CREATE INDEX ON named_by_expression (((a + 1)::bigint::text), (a::text), coalesce(a, b))
SELECT indexname FROM pg_indexes WHERE tablename = 'named_by_expression'
