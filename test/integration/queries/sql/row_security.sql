-- Row-level security.
CREATE ROLE acc_keeper; CREATE ROLE acc_una; CREATE ROLE acc_vic; CREATE ROLE acc_audit
GRANT ALL ON SCHEMA public TO PUBLIC
SET ROLE acc_keeper
ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC
CREATE TABLE doc (id int PRIMARY KEY, who text DEFAULT current_user, level int DEFAULT 1, body text)
CREATE INDEX ON doc (body)
CREATE TABLE share (id int REFERENCES doc ON DELETE CASCADE, who text)
INSERT INTO doc VALUES (1, 'acc_una', 1, '1'), (2, 'acc_una', 5, '2'), (3, 'acc_vic', 0, 'secret'), (4, 'acc_vic', 1, '4')
INSERT INTO share VALUES (4, 'acc_una'), (1, 'acc_vic')
CREATE VIEW every AS SELECT * FROM doc
CREATE VIEW own WITH (security_invoker) AS SELECT * FROM doc
CREATE VIEW fenced WITH (security_barrier) AS SELECT * FROM doc WHERE who || '' = current_user
ALTER TABLE doc ENABLE ROW LEVEL SECURITY
PREPARE ids AS SELECT id FROM doc
EXECUTE ids
SET ROLE acc_una
EXECUTE ids
INSERT INTO doc VALUES (9)
CREATE POLICY mine ON doc USING (true)
ALTER TABLE doc DISABLE ROW LEVEL SECURITY
SET ROLE acc_keeper
CREATE POLICY mine ON doc USING (who = current_user)
CREATE POLICY mine ON doc USING (true)
CREATE POLICY bad ON doc USING (nope)
CREATE POLICY bad ON doc FOR INSERT USING (true)
CREATE POLICY bad ON doc FOR SELECT WITH CHECK (true)
CREATE POLICY bad ON every USING (true)
CREATE POLICY audit ON doc FOR SELECT TO acc_audit USING (true)
SET ROLE acc_una
EXECUTE ids
SELECT count(*), max(id), row_security_active('doc') FROM doc
SELECT * FROM doc WHERE id = 3
SELECT id FROM doc ORDER BY id DESC LIMIT 1
SELECT s.id, d.id FROM share s LEFT JOIN doc d USING (id)
SELECT id, (SELECT body FROM doc WHERE doc.id = share.id) FROM share
WITH d AS MATERIALIZED (SELECT id FROM doc) SELECT * FROM d UNION ALL SELECT id FROM own
SELECT id FROM every
COPY doc TO STDOUT
COPY doc FROM STDIN
CREATE TABLE copied AS SELECT * FROM doc
-- Conditions that fail on a hidden row never meet it.
SELECT id FROM doc WHERE body::int > 0 AND 10 / level > 0
SELECT id FROM fenced WHERE body::int > 0
DELETE FROM fenced WHERE body::int < 0
SELECT d.id FROM generate_series(1, 4) g JOIN doc d ON d.id = g AND d.body::int = g
UPDATE doc SET level = level WHERE body::int > 0
-- Writes.
INSERT INTO doc VALUES (5) RETURNING who
INSERT INTO doc VALUES (6, 'acc_vic')
UPDATE doc SET who = 'acc_vic' WHERE id = 1
UPDATE doc SET level = 2 WHERE id = 3
DELETE FROM doc WHERE id IN (3, 5)
INSERT INTO doc VALUES (3) ON CONFLICT (id) DO UPDATE SET who = current_user
INSERT INTO doc VALUES (1) ON CONFLICT (id) DO UPDATE SET who = 'acc_vic'
INSERT INTO doc VALUES (1) ON CONFLICT (id) DO UPDATE SET level = 2
INSERT INTO doc VALUES (3) ON CONFLICT DO NOTHING
UPDATE own SET level = level
UPDATE every SET level = level
INSERT INTO own VALUES (6, 'acc_vic')
INSERT INTO share VALUES (3, 'nobody')
SET row_security = off
EXECUTE ids
RESET row_security
-- A plan follows memberships and attributes.
RESET ROLE; GRANT acc_audit TO acc_una; SET ROLE acc_una
SELECT id FROM doc
SELECT id FROM doc FOR UPDATE
MERGE INTO doc USING (VALUES (3)) v (k) ON id = k WHEN MATCHED THEN DELETE
MERGE INTO doc USING (VALUES (3)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET who = current_user
MERGE INTO doc USING (VALUES (8)) v (k) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, 'x')
RESET ROLE; REVOKE acc_audit FROM acc_una; SET ROLE acc_una
SELECT id FROM doc
RESET ROLE; ALTER ROLE acc_una BYPASSRLS; SET ROLE acc_una
SELECT id FROM doc
RESET ROLE; ALTER ROLE acc_una NOBYPASSRLS; SET ROLE acc_keeper
-- Restrictive policies, sub-selects, settings.
CREATE POLICY low ON doc AS RESTRICTIVE USING (level < current_setting('app.level')::int)
CREATE POLICY shared ON doc USING (EXISTS (SELECT FROM share s WHERE s.id = doc.id AND who = current_user))
SELECT policyname, permissive, roles, cmd, with_check FROM pg_policies
SELECT qual FROM pg_policies WHERE policyname IN ('mine', 'audit', 'low')
SELECT id FROM doc WHERE level < current_setting('app.none')::int
SET ROLE acc_una; SET app.level = 3
EXECUTE ids
SELECT id FROM doc WHERE body::int > 0
SELECT sum(body::int) FROM doc
UPDATE doc SET level = 2 WHERE body::int = 4 RETURNING id
UPDATE doc SET level = 7
SET app.level = 9
EXECUTE ids
SET ROLE acc_keeper
ALTER TABLE share ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY
SELECT relname, relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname IN ('doc', 'share')
SELECT * FROM share
ALTER TABLE share ADD CHECK (id > 100)
DELETE FROM doc WHERE id = 3
CREATE POLICY circle ON share USING (id IN (SELECT id FROM doc))
SET ROLE acc_una
EXECUTE ids
SET ROLE acc_keeper
ALTER POLICY circle ON share USING (true)
ALTER POLICY circle ON share RENAME TO open
COMMENT ON POLICY open ON share IS 'all'
SELECT * FROM share
-- Partitions have their parent's policies and privileges when they are reached through it.
CREATE TABLE ev (k int PRIMARY KEY, who text, n text) PARTITION BY RANGE (k); CREATE TABLE ev1 PARTITION OF ev FOR VALUES FROM (0) TO (10); CREATE TABLE ev2 PARTITION OF ev DEFAULT
INSERT INTO ev VALUES (1, 'acc_una', '1'), (2, 'x', 'x'), (11, 'acc_una', '2'), (12, 'x', 'x'); REVOKE ALL ON ev1, ev2 FROM PUBLIC
ALTER TABLE ev ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON ev USING (who = current_user); SET ROLE acc_una
SELECT k FROM ev WHERE n::int > 0
SELECT count(*) FROM ev1
INSERT INTO ev VALUES (3, 'x')
INSERT INTO ev VALUES (12, 'acc_una') ON CONFLICT (k) DO UPDATE SET who = 'acc_una'
UPDATE ev SET who = 'x'
UPDATE ev SET k = k + 20
DELETE FROM ev
CREATE TABLE ev3 PARTITION OF ev FOR VALUES FROM (50) TO (60)
TRUNCATE ev
SET ROLE acc_keeper; DROP TABLE ev
-- Policies follow names, and hold what they use.
DROP VIEW every, own, fenced
ALTER TABLE doc RENAME who TO author
ALTER TABLE share RENAME who TO reader
ALTER TABLE share RENAME TO lent
ALTER TABLE doc RENAME TO paper
ALTER TABLE paper DROP level
ALTER TABLE paper ALTER level TYPE bigint
DROP TABLE lent
SET ROLE acc_una
SELECT id FROM paper
RESET ROLE; REVOKE SELECT ON lent FROM PUBLIC; SET ROLE acc_una
SELECT id FROM paper
RESET ROLE
DROP TABLE lent CASCADE
ALTER TABLE paper DROP level CASCADE
DROP POLICY IF EXISTS low ON paper
DROP POLICY low ON paper
DROP ROLE acc_audit
DROP OWNED BY acc_audit
SELECT polname, polcmd FROM pg_policy
DROP OWNED BY acc_keeper, acc_una
CREATE TABLE guarded (id int); CREATE TABLE guard_list (id int); ALTER TABLE guard_list OWNER TO acc_una
CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'; ALTER FUNCTION guard OWNER TO acc_vic
CREATE FUNCTION guard_ddl() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END'; ALTER FUNCTION guard_ddl OWNER TO acc_audit
CREATE POLICY listed ON guarded AS RESTRICTIVE TO acc_una, acc_keeper USING (id IN (TABLE guard_list))
CREATE TRIGGER guard BEFORE INSERT ON guarded FOR EACH ROW EXECUTE FUNCTION guard()
CREATE CONSTRAINT TRIGGER paired AFTER INSERT ON guarded FROM guard_list FOR EACH ROW EXECUTE FUNCTION guard()
CREATE EVENT TRIGGER guard_ddl ON table_rewrite EXECUTE FUNCTION guard_ddl()
DO $$ BEGIN DROP OWNED BY acc_una; EXCEPTION WHEN dependent_objects_still_exist THEN INSERT INTO guarded VALUES (1); END $$
DO $$ BEGIN DROP OWNED BY acc_vic; EXCEPTION WHEN dependent_objects_still_exist THEN INSERT INTO guarded VALUES (2); END $$
DO $$ BEGIN DROP OWNED BY acc_audit; EXCEPTION WHEN dependent_objects_still_exist THEN INSERT INTO guarded VALUES (3); END $$
SELECT id FROM guarded ORDER BY 1
DROP OWNED BY acc_keeper, acc_una
SELECT tgname, (SELECT count(*) FROM pg_policy WHERE polrelid = tgrelid) FROM pg_trigger WHERE tgrelid = 'guarded'::regclass
DROP OWNED BY acc_vic, acc_audit CASCADE
DROP TABLE guarded
DROP ROLE acc_keeper, acc_una, acc_vic, acc_audit
-- A policy may read its own table only if the policies that hold there have no sub-select.
CREATE ROLE acc_reader; CREATE TABLE reentered (id int); CREATE TABLE allowed (id int); INSERT INTO reentered VALUES (1); INSERT INTO allowed VALUES (1)
GRANT USAGE ON SCHEMA public TO acc_reader; GRANT ALL ON reentered, allowed TO acc_reader; ALTER TABLE reentered ENABLE ROW LEVEL SECURITY
CREATE POLICY seen ON reentered FOR SELECT USING (id > 0); CREATE POLICY gone ON reentered FOR DELETE USING (id IN (SELECT id FROM reentered))
BEGIN; SET LOCAL ROLE acc_reader; DELETE FROM reentered RETURNING id
ROLLBACK; ALTER POLICY seen ON reentered USING (id IN (SELECT id FROM allowed))
BEGIN; SET LOCAL ROLE acc_reader; DELETE FROM reentered
ROLLBACK; ALTER POLICY seen ON reentered USING (id = (SELECT 1))
BEGIN; SET LOCAL ROLE acc_reader; DELETE FROM reentered
ROLLBACK; DROP POLICY seen ON reentered; CREATE POLICY few ON reentered USING (true) WITH CHECK (EXISTS (SELECT FROM reentered))
BEGIN; SET LOCAL ROLE acc_reader; INSERT INTO reentered VALUES (2)
ROLLBACK; DROP OWNED BY acc_reader; DROP ROLE acc_reader
