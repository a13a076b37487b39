-- As whom stored code runs where the server calls it for somebody. Roles belong to the whole server: all are dropped at the end.
CREATE ROLE as_own; CREATE ROLE as_ann; GRANT ALL ON SCHEMA public TO PUBLIC; CREATE TABLE secret (a int)
SET ROLE as_own
CREATE FUNCTION me() RETURNS text LANGUAGE plpgsql STABLE AS $$BEGIN PERFORM FROM secret; RETURN 'a superuser'; EXCEPTION WHEN insufficient_privilege THEN RETURN current_user; END$$
CREATE FUNCTION only_as(who text, n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$BEGIN IF me() <> who THEN RAISE 'run as %', me(); END IF; RETURN n; END$$
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE '% as %', TG_NAME, me(); RETURN NEW; END$$
-- The actions of foreign keys
CREATE DOMAIN owned AS int CHECK (only_as('as_own', VALUE) > 0)
CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent SELECT generate_series(1, 6); GRANT ALL ON parent TO PUBLIC
CREATE TABLE child (p owned DEFAULT only_as('as_own', 1) REFERENCES parent ON UPDATE CASCADE ON DELETE SET DEFAULT CHECK (only_as('as_own', p) > 0) CHECK (p > 0 AND current_user = 'as_own'), g int GENERATED ALWAYS AS (only_as('as_own', p)) STORED)
CREATE TABLE nulled (p int REFERENCES parent ON DELETE SET NULL CHECK (only_as('as_own', p) > 0))
INSERT INTO child VALUES (2), (3), (4); INSERT INTO nulled VALUES (3), (4)
SET ROLE as_ann
UPDATE parent SET id = 12 WHERE id = 2 RETURNING id, me()
DELETE FROM parent WHERE id = 3
RESET ROLE
UPDATE parent SET id = 2 WHERE id = 12
DELETE FROM parent WHERE id = 4
SELECT * FROM child, me()
CREATE TRIGGER b BEFORE UPDATE ON child FOR EACH ROW WHEN (only_as('as_own', NEW.p) > 0) EXECUTE FUNCTION tell()
CREATE TRIGGER a AFTER UPDATE ON child FOR EACH ROW WHEN (only_as('as_own', NEW.p) > 0) EXECUTE FUNCTION tell()
CREATE CONSTRAINT TRIGGER d AFTER UPDATE ON child INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION tell()
SET ROLE as_ann
UPDATE parent SET id = 12 WHERE id = 2
SET ROLE as_own
CREATE FUNCTION resets(n int) RETURNS int LANGUAGE plpgsql AS $$BEGIN RESET ROLE; RETURN n; END$$
CREATE TABLE resetting (p int REFERENCES parent ON UPDATE CASCADE CHECK (p < 10 OR resets(p) > 0)); INSERT INTO resetting VALUES (5)
UPDATE parent SET id = 15 WHERE id = 5
-- REFRESH leaves nothing in the session.
CREATE TABLE steps (sql text); INSERT INTO steps VALUES ('SELECT 1')
CREATE FUNCTION step(sql text) RETURNS text LANGUAGE plpgsql AS $$BEGIN EXECUTE sql; RETURN me(); END$$
CREATE MATERIALIZED VIEW kept AS SELECT step(sql) FROM steps WITH NO DATA
CREATE TABLE later (a int); CREATE CONSTRAINT TRIGGER d AFTER INSERT ON later INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION tell()
RESET ROLE
REFRESH MATERIALIZED VIEW kept; TABLE kept
UPDATE steps SET sql = 'SET search_path = other, public'; REFRESH MATERIALIZED VIEW kept; SHOW search_path
SHOW search_path
UPDATE steps SET sql = 'RESET ROLE'; REFRESH MATERIALIZED VIEW kept
UPDATE steps SET sql = 'INSERT INTO later VALUES (1)'; REFRESH MATERIALIZED VIEW kept
UPDATE steps SET sql = 'CREATE TEMP TABLE secret (a int)'; REFRESH MATERIALIZED VIEW kept -- state
UPDATE steps SET sql = 'DECLARE c CURSOR WITH HOLD FOR SELECT me()'; REFRESH MATERIALIZED VIEW kept
UPDATE steps SET sql = 'PREPARE p AS SELECT me()'; REFRESH MATERIALIZED VIEW kept
UPDATE steps SET sql = 'LISTEN c'; REFRESH MATERIALIZED VIEW kept
UPDATE steps SET sql = 'DELETE FROM later'; INSERT INTO later VALUES (1); REFRESH MATERIALIZED VIEW kept
CREATE FUNCTION follow() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$BEGIN GRANT SELECT ON kept TO as_ann; INSERT INTO later VALUES (2); END$$
CREATE EVENT TRIGGER follow ON ddl_command_end WHEN TAG IN ('REFRESH MATERIALIZED VIEW') EXECUTE FUNCTION follow()
REFRESH MATERIALIZED VIEW kept
-- The owner of an event trigger
CREATE ROLE as_boss SUPERUSER; CREATE ROLE as_heir SUPERUSER; ALTER EVENT TRIGGER follow OWNER TO as_boss
ALTER ROLE as_boss RENAME TO as_chief
SELECT pg_get_userbyid(evtowner) FROM pg_event_trigger
DROP ROLE as_chief
REASSIGN OWNED BY as_chief TO as_ann
REASSIGN OWNED BY as_chief TO as_heir; DROP ROLE as_chief
SELECT pg_get_userbyid(evtowner) FROM pg_event_trigger
DROP OWNED BY as_heir; DROP ROLE as_heir
SELECT evtname FROM pg_event_trigger
-- A schema change runs code as its user, who needs EXECUTE. A reader does not need it for the functions of indexes.
CREATE FUNCTION private(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT n + 42'; REVOKE EXECUTE ON FUNCTION private, md5(text) FROM PUBLIC
SET ROLE as_ann; CREATE TABLE t (a int, s text); INSERT INTO t VALUES (1, 'a')
ALTER TABLE t ADD b int DEFAULT only_as('as_ann', 1), ADD c int GENERATED ALWAYS AS (only_as('as_ann', a)) STORED, ADD CHECK (only_as('as_ann', a) > 0)
ALTER TABLE t ALTER b TYPE bigint USING only_as('as_ann', b)
ALTER TABLE t ADD CHECK (private(a) > 0)
ALTER TABLE t ADD CHECK (md5(s) > '')
ALTER TABLE t ADD m text GENERATED ALWAYS AS (md5(s)) STORED
ALTER TABLE t ALTER s TYPE text USING md5(s)
CREATE INDEX ON t (private(a))
CREATE INDEX ON t (a) WHERE md5(s) > ''
RESET ROLE; ALTER TABLE t OWNER TO CURRENT_USER; GRANT SELECT ON t TO as_ann; CREATE INDEX ON t (private(a)); CREATE INDEX ON t (md5(s)); SET ROLE as_ann
SELECT * FROM t WHERE a = 1
SELECT * FROM t WHERE private(a) = 43
-- Cached plans follow the role, and functions see no hidden rows.
CREATE TABLE docs (id int PRIMARY KEY, body text); INSERT INTO docs VALUES (1, 'open'), (2, 'hidden'); GRANT SELECT ON docs TO as_own
CREATE FUNCTION counted() RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RETURN (SELECT count(*) FROM docs); END$$
CREATE FUNCTION shown(s text) RETURNS text LANGUAGE plpgsql IMMUTABLE COST 0.001 AS $$BEGIN ASSERT s <> 'hidden'; RETURN s; END$$
SET ROLE as_own; SELECT counted()
SET ROLE as_ann; ALTER TABLE docs ENABLE ROW LEVEL SECURITY; CREATE POLICY first ON docs USING (id = 1); SELECT counted()
SET ROLE as_own; SELECT counted()
SELECT * FROM (VALUES (1), (2)) v(id) LEFT JOIN (SELECT id, shown(body) FROM docs) d ON d.id = v.id AND shown > ''
SET ROLE as_ann; REVOKE SELECT ON docs FROM as_own; SET ROLE as_own
SELECT counted()
RESET ROLE; SET client_min_messages = warning
DROP OWNED BY as_own, as_ann CASCADE
DROP ROLE as_own, as_ann
