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
-- A transaction drops a schema that it has changed, or that it has put something into.
CREATE PROCEDURE make_movable() LANGUAGE plpgsql AS $$ BEGIN CREATE SCHEMA doomed; CREATE TABLE IF NOT EXISTS mv_table (id serial PRIMARY KEY); CREATE OR REPLACE VIEW mv_view AS SELECT 1 a; CREATE SEQUENCE IF NOT EXISTS mv_sequence; CREATE OR REPLACE FUNCTION mv_function() RETURNS int LANGUAGE sql AS 'SELECT 1'; DROP TYPE IF EXISTS mv_type; CREATE TYPE mv_type AS ENUM ('a'); END $$
CALL make_movable()
BEGIN; ALTER TABLE mv_table SET SCHEMA doomed; DROP SCHEMA doomed CASCADE; COMMIT
CALL make_movable()
BEGIN; ALTER VIEW mv_view SET SCHEMA doomed; ALTER SEQUENCE mv_sequence SET SCHEMA doomed; DROP SCHEMA doomed CASCADE; COMMIT
CALL make_movable()
BEGIN; ALTER FUNCTION mv_function SET SCHEMA doomed; DROP SCHEMA doomed CASCADE; COMMIT
CALL make_movable()
BEGIN; ALTER TYPE mv_type SET SCHEMA doomed; DROP SCHEMA doomed CASCADE; COMMIT
CALL make_movable()
BEGIN; CREATE TABLE doomed.t AS SELECT 1 a; DROP SCHEMA doomed CASCADE; COMMIT
CALL make_movable()
BEGIN; ALTER TABLE mv_table SET SCHEMA doomed; ALTER TABLE doomed.mv_table SET SCHEMA public; DROP SCHEMA doomed CASCADE; COMMIT
CALL make_movable()
BEGIN; GRANT USAGE ON SCHEMA doomed TO PUBLIC; DROP SCHEMA doomed CASCADE; COMMIT
CALL make_movable()
BEGIN; ALTER TABLE mv_table SET SCHEMA doomed; ALTER SCHEMA doomed RENAME TO renamed; ALTER TYPE mv_type SET SCHEMA renamed; DROP SCHEMA renamed CASCADE; COMMIT
SELECT to_regnamespace('doomed'), to_regnamespace('renamed'), to_regclass('mv_table'), to_regtype('mv_type'), to_regclass('mv_view')
-- The schema can be used after a DROP that was rolled back to a savepoint.
CALL make_movable()
BEGIN; ALTER TABLE mv_table SET SCHEMA doomed; SAVEPOINT s; DROP SCHEMA doomed CASCADE; ROLLBACK TO s; COMMIT
BEGIN; SAVEPOINT s; DROP SCHEMA doomed CASCADE; ROLLBACK TO s; ALTER SCHEMA doomed RENAME TO renamed; COMMIT
CREATE TABLE renamed.later AS TABLE renamed.mv_table
BEGIN; ALTER TABLE renamed.mv_table SET SCHEMA public; DROP SCHEMA renamed CASCADE; COMMIT
SELECT count(*), to_regnamespace('renamed') FROM mv_table
