-- BEFORE UPDATE triggers that become assignments of the statement, and those that only look as if they could.
CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v < 100), was int, version int NOT NULL DEFAULT 1, name varchar(5) UNIQUE, at timestamp,
  twice int GENERATED ALWAYS AS (version * 2) STORED)
CREATE INDEX ON t (version); INSERT INTO t (id, v, name) VALUES (1, 1, 'a'), (2, 2, 'b'), (3, NULL, NULL)
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN NEW.version := OLD.version + 1; NEW.was = OLD.v; NEW.at := now(); RETURN NEW; END $$
CREATE TRIGGER a BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION bump()
UPDATE t SET v = v + 1 RETURNING id, v, was, version, twice, at = localtimestamp
UPDATE t SET version = 50, was = NULL WHERE id = 1 RETURNING version, was
UPDATE t SET version = 1 / (v - v) WHERE id = 1
UPDATE t SET v = o.id FROM t o WHERE o.id = t.id + 1 RETURNING t.id, t.v, t.was, t.version
SELECT id, version FROM t WHERE version = 3

-- A second one sees what the first has assigned. UPDATE OF and privileges are about the statement's own columns.
CREATE FUNCTION label() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.name := NEW.id || '.' || NEW.version; RETURN NEW; END $$
CREATE TRIGGER b BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION label()
CREATE FUNCTION tell_name() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '% %', TG_NAME, NEW.name; RETURN NULL; END $$
CREATE TRIGGER of_name AFTER UPDATE OF name ON t FOR EACH ROW EXECUTE FUNCTION tell_name()
CREATE TRIGGER of_v AFTER UPDATE OF v ON t FOR EACH ROW EXECUTE FUNCTION tell_name()
UPDATE t SET v = 7 WHERE id = 2
UPDATE t SET id = id + 10 WHERE id = 3 RETURNING id, name
CREATE ROLE inliner
GRANT UPDATE (v) ON t TO inliner; SET ROLE inliner; UPDATE t SET v = NULL WHERE false; RESET ROLE; REVOKE UPDATE (v) ON t FROM inliner
DROP ROLE inliner
DROP TRIGGER of_name ON t; DROP TRIGGER of_v ON t

-- The same statement after the function has been replaced.
UPDATE t SET v = 8 WHERE id = 1 RETURNING name
CREATE OR REPLACE FUNCTION label() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.name := pg_trigger_depth(); RETURN NEW; END $$
UPDATE t SET v = 8 WHERE id = 1 RETURNING name
CREATE OR REPLACE FUNCTION label() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.name := 'x'; RETURN OLD; END $$
UPDATE t SET v = 9 WHERE id = 1 RETURNING name, v
CREATE OR REPLACE FUNCTION label() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.name := 'same'; RETURN NEW; END $$
UPDATE t SET v = 9
CREATE OR REPLACE FUNCTION label() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.name := repeat('x', NEW.v); RETURN NEW; END $$
-- code only
UPDATE t SET v = 9 WHERE id = 1
CREATE OR REPLACE FUNCTION label() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.nothing := 1; RETURN NEW; END $$
UPDATE t SET v = 9 WHERE id = 1
UPDATE t SET v = 9 WHERE false
ALTER TABLE t DISABLE TRIGGER b
UPDATE t SET v = 9 WHERE id = 1 RETURNING version
SELECT id, v, was, version, name, twice FROM t
