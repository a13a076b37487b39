-- Event triggers.
CREATE FUNCTION tell_event() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '% %', TG_EVENT, TG_TAG; END $$
CREATE FUNCTION tell_commands() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN
  FOR r IN SELECT classid::regclass, objsubid, command_tag, object_type, schema_name, object_identity, in_extension FROM pg_event_trigger_ddl_commands() LOOP RAISE NOTICE '%', r; END LOOP; END $$
CREATE FUNCTION tell_dropped() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN
  FOR r IN SELECT classid::regclass, objsubid, original, is_temporary, object_type, schema_name, object_name, object_identity, address_names, address_args
  FROM pg_event_trigger_dropped_objects() WHERE schema_name IS DISTINCT FROM 'pg_toast' AND object_identity NOT LIKE '"RI%' ORDER BY object_identity COLLATE "C", object_type LOOP RAISE NOTICE '%', r; END LOOP; END $$
CREATE FUNCTION tell_rewrite() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE 'rewrite % %', pg_event_trigger_table_rewrite_oid()::regclass, pg_event_trigger_table_rewrite_reason(); END $$
CREATE EVENT TRIGGER x ON something EXECUTE FUNCTION tell_event()
CREATE EVENT TRIGGER x ON sql_drop EXECUTE FUNCTION tell()
CREATE EVENT TRIGGER x ON sql_drop WHEN food IN ('pie') EXECUTE FUNCTION tell_event()
CREATE EVENT TRIGGER x ON sql_drop WHEN TAG IN ('pie') EXECUTE FUNCTION tell_event()
CREATE EVENT TRIGGER x ON sql_drop WHEN TAG IN ('drop role') EXECUTE FUNCTION tell_event()
CREATE EVENT TRIGGER x ON sql_drop WHEN TAG IN ('drop table') AND TAG IN ('drop view') EXECUTE FUNCTION tell_event()
CREATE EVENT TRIGGER x ON table_rewrite WHEN TAG IN ('drop table') EXECUTE FUNCTION tell_event()
SELECT * FROM pg_event_trigger_ddl_commands()
SELECT * FROM pg_event_trigger_dropped_objects()
SELECT pg_event_trigger_table_rewrite_oid()
CREATE EVENT TRIGGER starts ON ddl_command_start EXECUTE FUNCTION tell_event(); CREATE EVENT TRIGGER ends ON ddl_command_end EXECUTE FUNCTION tell_commands();
  CREATE EVENT TRIGGER drops ON sql_drop EXECUTE FUNCTION tell_dropped(); CREATE EVENT TRIGGER rewrites ON table_rewrite EXECUTE FUNCTION tell_rewrite();
  CREATE EVENT TRIGGER a_few ON ddl_command_end WHEN TAG IN ('create view', 'DROP INDEX') EXECUTE FUNCTION tell_event()
CREATE EVENT TRIGGER starts ON sql_drop EXECUTE FUNCTION tell_event()
CREATE SCHEMA "S s"
CREATE SCHEMA whole CREATE VIEW v AS SELECT * FROM a CREATE TABLE a (id serial PRIMARY KEY) CREATE INDEX ON b (id) CREATE TABLE b (id int REFERENCES a)
  CREATE SEQUENCE s GRANT SELECT ON a TO PUBLIC CREATE TRIGGER same BEFORE UPDATE ON a FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
SELECT 1 AS n INTO whole.c
DROP VIEW whole.v; DROP TABLE whole.b, whole.c; DROP TABLE whole.a; DROP SEQUENCE whole.s; DROP SCHEMA whole
CREATE TABLE "S s".t (id serial PRIMARY KEY, a int DEFAULT 1 CHECK (a > 0), b text UNIQUE)
CREATE TABLE IF NOT EXISTS "S s".t ()
CREATE TABLE r (id int REFERENCES "S s".t, n int); INSERT INTO r VALUES (NULL, 1)
CREATE INDEX ON r (n)
CREATE INDEX CONCURRENTLY late ON r (id)
CREATE VIEW v AS SELECT a FROM "S s".t; CREATE MATERIALIZED VIEW m AS SELECT 1 AS x; REFRESH MATERIALIZED VIEW m; CREATE TABLE c AS SELECT 1 AS x; CREATE SEQUENCE q; ALTER SEQUENCE q CYCLE
CREATE TYPE e AS ENUM ('a'); ALTER TYPE e ADD VALUE 'b'; CREATE DOMAIN d AS int CHECK (VALUE > 0)
CREATE FUNCTION f(int, text[], e) RETURNS int LANGUAGE sql AS 'SELECT 1'; ALTER FUNCTION f STABLE; CREATE PROCEDURE pr() LANGUAGE sql AS ''
CREATE TRIGGER tr BEFORE INSERT ON c EXECUTE FUNCTION tell(); ALTER TRIGGER tr ON c RENAME TO tg; CREATE POLICY po ON c USING (true)
COMMENT ON TABLE c IS 'c'; COMMENT ON COLUMN c.x IS 'x'; COMMENT ON TRIGGER tg ON c IS 't'; COMMENT ON FUNCTION f IS 'f'
GRANT SELECT ON c TO PUBLIC; REVOKE USAGE ON SCHEMA "S s" FROM PUBLIC
ALTER TABLE r RENAME n TO k; ALTER TABLE r RENAME TO s; ALTER INDEX late RENAME TO later; ALTER TABLE s SET SCHEMA "S s"; ALTER TABLE "S s".s SET SCHEMA public
CREATE TABLE moved (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY); CREATE VIEW over_moved AS TABLE moved; CREATE SEQUENCE alone; CREATE TYPE pair AS ENUM ('a', 'b'); CREATE FUNCTION of_pair(pair) RETURNS bool RETURN $1 = 'a'
ALTER TABLE moved SET SCHEMA "S s"; ALTER VIEW over_moved SET SCHEMA "S s"; ALTER SEQUENCE alone SET SCHEMA "S s"; ALTER TABLE IF EXISTS nowhere SET SCHEMA "S s"
ALTER TYPE pair SET SCHEMA "S s"; ALTER FUNCTION of_pair SET SCHEMA "S s"; ALTER TABLE "S s".moved SET SCHEMA "S s"; ALTER TABLE "S s".moved RENAME TO gone; ALTER TABLE "S s".gone OWNER TO CURRENT_USER
DROP TABLE "S s".gone CASCADE; DROP SEQUENCE "S s".alone; DROP FUNCTION "S s".of_pair; DROP TYPE "S s".pair
ALTER TABLE s ALTER k TYPE bigint
ALTER TABLE s ADD w float8 DEFAULT random()
ALTER TABLE s ADD z int DEFAULT 1
ALTER TABLE s DROP k
TRUNCATE s; ANALYZE s; COMMENT ON EVENT TRIGGER starts IS 'first'
DROP INDEX later
DROP INDEX IF EXISTS later
DROP POLICY po ON c; DROP TRIGGER tg ON c
DROP TYPE e CASCADE
CREATE TYPE duo AS (a int, b text); CREATE TYPE "S s".duo AS (a duo); CREATE TYPE pg_temp.duo AS ()
DROP TYPE public.duo, pg_temp.duo CASCADE
DROP DOMAIN d; DROP MATERIALIZED VIEW m
CREATE TEMP TABLE tmp (x int); DROP TABLE tmp
BEGIN; CREATE TEMP TABLE short (x int) ON COMMIT DROP; COMMIT
DROP SCHEMA "S s" CASCADE
DO $$ BEGIN CREATE TABLE inside (); END $$
ALTER EVENT TRIGGER starts DISABLE; ALTER EVENT TRIGGER ends ENABLE REPLICA; ALTER EVENT TRIGGER drops RENAME TO dropping; CREATE TABLE quiet ()
SET session_replication_role = replica; CREATE TABLE loud (); RESET session_replication_role
ALTER EVENT TRIGGER dropping RENAME TO ends
ALTER EVENT TRIGGER nothing DISABLE
DROP EVENT TRIGGER IF EXISTS nothing, starts, ends
DROP FUNCTION tell_dropped
DROP FUNCTION tell_dropped CASCADE
-- An error undoes the change, and a trigger may change the schema itself.
CREATE TABLE log (tag text); CREATE FUNCTION guard() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN
  INSERT INTO log VALUES (TG_TAG);
  FOR r IN SELECT * FROM pg_event_trigger_ddl_commands() LOOP
  IF r.object_identity LIKE '%bad%' THEN RAISE 'bad name'; END IF;
  IF r.command_tag = 'CREATE TABLE' THEN EXECUTE format('ALTER TABLE %s ADD added int', r.objid::regclass); END IF; END LOOP; END $$
CREATE EVENT TRIGGER guard ON ddl_command_end EXECUTE FUNCTION guard()
CREATE TABLE good (id int); INSERT INTO good VALUES (1, 2)
CREATE TABLE bad ()
CREATE INDEX bad ON good (id)
SELECT to_regclass('bad'), array_agg(tag ORDER BY tag) FROM log
CREATE ROLE trigger_plain
SET ROLE trigger_plain; CREATE EVENT TRIGGER x ON sql_drop EXECUTE FUNCTION tell_event()
-- code only
SET ROLE trigger_plain; DROP EVENT TRIGGER guard
ALTER EVENT TRIGGER guard OWNER TO trigger_plain
ALTER EVENT TRIGGER guard OWNER TO CURRENT_USER
DROP ROLE trigger_plain
DROP EVENT TRIGGER guard, rewrites, a_few
