-- Roles, privileges and ownership. Roles belong to the whole server: all are dropped at the end.
CREATE ROLE acc_own LOGIN
CREATE ROLE acc_ann
CREATE ROLE acc_bob NOINHERIT
CREATE ROLE acc_staff ROLE acc_bob ADMIN acc_ann
CREATE ROLE acc_boss CREATEROLE
CREATE ROLE acc_ann
CREATE ROLE pg_mine
CREATE ROLE acc_x LOGIN NOLOGIN
GRANT acc_ann TO acc_staff
GRANT pg_database_owner TO acc_ann
SELECT member::regrole::text, admin_option FROM pg_auth_members WHERE roleid = 'acc_staff'::regrole
SELECT r, pg_has_role(r, 'acc_staff', 'usage'), pg_has_role(r, 'acc_staff', 'member'), pg_has_role(r, 'acc_staff', 'member with admin option') FROM unnest('{acc_ann,acc_bob,acc_own}'::name[]) r
-- Schemas.
SET ROLE acc_own
SELECT current_user, current_setting('is_superuser'), current_schema
CREATE TABLE pay (id int)
CREATE TABLE public.pay (id int)
CREATE DATABASE acc_db
CREATE ROLE acc_x
CHECKPOINT
SELECT count(*) FROM pg_authid
SELECT count(*) FROM pg_shadow
SELECT rolpassword FROM pg_roles WHERE rolname = 'acc_own'
CREATE TEMP TABLE scratch (a serial); INSERT INTO scratch DEFAULT VALUES; DROP TABLE scratch
RESET ROLE
GRANT USAGE ON SCHEMA public TO PUBLIC
GRANT CREATE ON SCHEMA public TO acc_own, acc_ann
CREATE SCHEMA acc_s AUTHORIZATION acc_own CREATE TABLE hid (a int)
SET SESSION AUTHORIZATION acc_own
SELECT session_user, current_user
SET ROLE acc_ann
SET ROLE acc_none
CREATE TABLE pay (id int PRIMARY KEY, who text, sum int CHECK (sum > 0), tags int[])
CREATE INDEX pay_who ON pay (who)
CREATE TABLE log (n serial, m int GENERATED ALWAYS AS IDENTITY, what text)
CREATE TYPE mood AS ENUM ('a')
CREATE COLLATION bytewise FROM "C"; CREATE TYPE span AS RANGE (subtype = float8)
CREATE STATISTICS pair ON id, who FROM pay; ALTER STATISTICS pair SET STATISTICS 5; DROP STATISTICS pair
CREATE DOMAIN pos AS int
INSERT INTO pay VALUES (1, 'a', 10), (2, 'b', 20)
CREATE VIEW names AS SELECT id, who FROM pay
CREATE VIEW mine WITH (security_invoker) AS SELECT id, sum FROM pay
CREATE MATERIALIZED VIEW asker AS SELECT current_user::text AS u
GRANT SELECT ON acc_s.hid TO acc_ann
REVOKE USAGE ON TYPE mood FROM PUBLIC
PREPARE sums AS SELECT sum FROM pay
EXECUTE sums
SELECT sum FROM pay WHERE id = 1
-- Nothing is granted: neither a cached nor a prepared plan helps.
SET SESSION AUTHORIZATION acc_ann
EXECUTE sums
SELECT sum FROM pay WHERE id = 1
SELECT count(*) FROM pay
EXPLAIN SELECT 1 FROM pay
SELECT 1 WHERE EXISTS (SELECT FROM pay)
DECLARE c CURSOR WITH HOLD FOR SELECT * FROM pay
COPY pay TO STDOUT
COPY pay FROM STDIN
WITH gone AS (DELETE FROM pay) SELECT 1
INSERT INTO pay DEFAULT VALUES
TRUNCATE pay
SELECT 1; LOCK pay
SELECT * FROM names
SELECT * FROM acc_s.hid
SELECT * FROM log_n_seq
SELECT nextval('log_n_seq')
SELECT setval('log_n_seq', 5)
CREATE TABLE stolen AS SELECT * FROM pay
CREATE MATERIALIZED VIEW stolen AS SELECT * FROM pay
CREATE TABLE stolen (LIKE pay)
CREATE TABLE child (id int REFERENCES pay)
CREATE TABLE moods (m mood)
CREATE VIEW peek AS SELECT * FROM acc_s.hid
CREATE VIEW peek AS SELECT * FROM pay
SELECT * FROM peek
CREATE OR REPLACE VIEW names AS SELECT 1 AS id, '' AS who
ALTER TABLE pay ADD x int
ALTER TABLE pay RENAME TO pay2
ALTER TABLE pay RENAME who TO whom
ALTER TABLE pay OWNER TO acc_ann
ALTER VIEW peek OWNER TO acc_own
ALTER VIEW peek SET SCHEMA acc_s
ALTER SEQUENCE log_n_seq RESTART
ALTER TYPE mood ADD VALUE 'b'
ALTER DOMAIN pos SET NOT NULL
CREATE INDEX ON pay (sum)
COMMENT ON TABLE pay IS 'x'
REFRESH MATERIALIZED VIEW asker
DROP INDEX pay_who
DROP TABLE pay
DROP VIEW names
DROP TYPE mood
DROP SCHEMA acc_s
DROP TABLE IF EXISTS nothing
GRANT SELECT ON pay TO acc_ann
GRANT acc_own TO acc_ann
ALTER ROLE acc_ann SUPERUSER
ALTER ROLE acc_ann CREATEDB
ALTER ROLE acc_own PASSWORD 'x'
ALTER ROLE acc_ann PASSWORD 'x'
DROP OWNED BY acc_own
SELECT table_name::text FROM information_schema.tables WHERE table_schema = 'public'
SELECT role_name::text FROM information_schema.enabled_roles
-- A view has its owner's rights, for a superuser too.
RESET SESSION AUTHORIZATION
SELECT * FROM peek
REFRESH MATERIALIZED VIEW asker
SELECT * FROM asker
-- Columns.
GRANT SELECT (id, who), UPDATE (sum, tags), INSERT (id), REFERENCES (id) ON pay TO acc_staff
GRANT SELECT (who) ON names TO acc_ann
GRANT SELECT ON mine TO acc_ann
GRANT INSERT ON log TO acc_ann
GRANT DELETE (id) ON pay TO acc_ann
GRANT SELECT (nope) ON pay TO acc_ann
GRANT USAGE ON pay TO acc_ann
GRANT CONNECT ON SCHEMA public TO acc_ann
GRANT SELECT ON pay_who TO acc_ann
GRANT SELECT ON pay TO PUBLIC WITH GRANT OPTION
GRANT SELECT ON pay TO acc_none
SELECT attname, attacl FROM pg_attribute WHERE attrelid = 'pay'::regclass AND attnum > 0
SET ROLE acc_ann
SELECT id, who, (SELECT count(*) FROM pay) FROM pay
SELECT * FROM pay
SELECT pay FROM pay
SELECT id FROM pay ORDER BY sum
SELECT id FROM pay p WHERE EXISTS (SELECT WHERE p.sum > 1)
SELECT id FROM pay a FULL JOIN pay b USING (id)
SELECT 1 FROM pay a NATURAL JOIN pay b
SELECT id FROM pay FOR UPDATE
SELECT who FROM names
SELECT id FROM names
SELECT id FROM mine
UPDATE pay SET sum = 11 WHERE id = 1
UPDATE pay SET sum = sum + 1
UPDATE pay SET sum = 11 RETURNING sum
UPDATE pay SET who = 'x'
INSERT INTO pay VALUES (3)
INSERT INTO pay VALUES (4, 'd')
INSERT INTO pay VALUES (3) ON CONFLICT (id) DO UPDATE SET sum = 3
INSERT INTO pay VALUES (3) ON CONFLICT (id) DO UPDATE SET who = 'c'
MERGE INTO pay USING (VALUES (3), (4)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET sum = 4 WHEN NOT MATCHED THEN INSERT (id) VALUES (k)
MERGE INTO pay USING (VALUES (3)) v (k) ON id = k WHEN MATCHED THEN DELETE
INSERT INTO log (what) VALUES ('serial')
INSERT INTO log (n) VALUES (7)
SELECT nextval('log_m_seq')
CREATE TABLE child (id int REFERENCES pay ON DELETE CASCADE); INSERT INTO child VALUES (4)
SELECT has_table_privilege('pay', 'select'), has_any_column_privilege('pay', 'select'), has_column_privilege('pay', 'sum', 'select, update'), has_column_privilege('pay', 9::int2, 'select')
SELECT has_schema_privilege('acc_s', 'usage'), has_sequence_privilege('log_n_seq', 'usage'), has_type_privilege('mood', 'usage'), has_database_privilege(current_database(), 'temp'), has_function_privilege('lower(text)', 'execute')
SELECT has_table_privilege('pay', 'fly')
SELECT has_table_privilege(1::oid, 'select'), has_table_privilege('public', 'pg_class', 'select')
SET ROLE acc_bob
SELECT id FROM pay
BEGIN; SET LOCAL ROLE acc_staff; SELECT id FROM pay; COMMIT
SELECT current_user
SET ROLE acc_own
DELETE FROM pay WHERE id = 4
REVOKE SELECT ON pay FROM acc_staff
ALTER TABLE pay DROP tags CASCADE
SELECT grantee::text, column_name::text, privilege_type::text FROM information_schema.column_privileges WHERE table_name = 'pay' AND grantee <> 'acc_own'
-- Writes through views.
CREATE VIEW small AS SELECT id, who, sum * 2 AS twice FROM pay WHERE id < 100 WITH CHECK OPTION
CREATE VIEW notes WITH (security_invoker) AS SELECT n, what FROM log
GRANT INSERT (id), UPDATE (who) ON small TO acc_ann; GRANT INSERT, DELETE ON notes TO acc_ann
SET ROLE acc_ann
INSERT INTO small VALUES (50)
INSERT INTO small VALUES (51, 'x')
UPDATE small SET who = 'x'
UPDATE small SET who = 'x' WHERE id = 1
UPDATE small SET who = 'x' RETURNING twice
UPDATE small SET who = 'x' RETURNING small
DELETE FROM small
INSERT INTO notes VALUES (1, 'x')
DELETE FROM notes
DO $$ BEGIN IF EXISTS (SELECT FROM log) THEN NULL; END IF; END $$
DO $$ BEGIN DROP TABLE log; END $$
ALTER ROLE acc_ann SET session_replication_role = local
RESET ROLE; CREATE VIEW boss AS SELECT what FROM log; ALTER TABLE log ALTER n DROP DEFAULT, ALTER n DROP NOT NULL; GRANT INSERT ON boss TO acc_bob; SET ROLE acc_bob
INSERT INTO boss VALUES ('identity')
RESET ROLE; DROP VIEW boss; SET ROLE acc_own
-- Grant options.
GRANT SELECT, DELETE ON pay TO acc_ann WITH GRANT OPTION
SET ROLE acc_ann
EXECUTE sums
SELECT * FROM child
GRANT SELECT, TRUNCATE ON pay TO acc_bob WITH GRANT OPTION
SET ROLE acc_bob
GRANT SELECT ON pay TO acc_ann WITH GRANT OPTION
GRANT SELECT ON pay TO PUBLIC
SET ROLE acc_own
SELECT relacl FROM pg_class WHERE relname = 'pay'
SELECT grantor::regrole::text, grantee::regrole::text, privilege_type, is_grantable FROM pg_class, aclexplode(relacl) WHERE relname = 'pay'
SELECT grantee::text, privilege_type::text, is_grantable::text FROM information_schema.table_privileges WHERE table_name = 'pay'
REVOKE SELECT ON pay FROM acc_ann
REVOKE GRANT OPTION FOR SELECT ON pay FROM acc_ann CASCADE
SELECT relacl, relacl @> 'acc_ann=r/acc_own'::aclitem FROM pg_class WHERE relname = 'pay'
BEGIN; REVOKE ALL ON pay FROM acc_own
EXECUTE sums
ROLLBACK
EXECUTE sums
SELECT acldefault('d', 'acc_own'::regrole), makeaclitem(0, 'acc_own'::regrole, 'usage', false), ' group "acc_ann"=w*r/acc_own'::aclitem
SELECT 'acc_ann=q/acc_own'::aclitem
SELECT 'acc_none=r/acc_own'::aclitem
-- Default privileges.
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO acc_bob
ALTER DEFAULT PRIVILEGES IN SCHEMA acc_s GRANT USAGE ON SEQUENCES TO PUBLIC
ALTER DEFAULT PRIVILEGES REVOKE USAGE ON TYPES FROM PUBLIC
ALTER DEFAULT PRIVILEGES FOR ROLE acc_ann GRANT SELECT ON TABLES TO acc_own
CREATE TABLE acc_s.later (id serial); CREATE DOMAIN later_d AS int
SELECT typacl FROM pg_type WHERE typname = 'later_d'
ALTER DEFAULT PRIVILEGES GRANT USAGE ON TYPES TO PUBLIC
SELECT defaclnamespace::regnamespace::text, defaclobjtype, defaclacl FROM pg_default_acl
GRANT UPDATE ON ALL TABLES IN SCHEMA acc_s TO acc_staff
RESET ROLE
ALTER TABLE acc_s.later OWNER TO acc_bob
ALTER SEQUENCE acc_s.later_id_seq OWNER TO acc_ann
ALTER ROLE acc_bob RENAME TO acc_rob
SELECT relname, relowner::regrole::text, relacl FROM pg_class WHERE relnamespace = 'acc_s'::regnamespace
-- CREATEROLE, predefined roles, settings.
SET ROLE acc_boss
CREATE ROLE acc_x SUPERUSER
CREATE ROLE acc_x IN ROLE pg_read_all_data VALID UNTIL '2040-01-01 00:00+00'
GRANT sherd TO acc_x
ALTER ROLE sherd PASSWORD 'x'
ALTER ROLE acc_x SET search_path = acc_s, "B"
ALTER ROLE acc_x SET statement_timeout = '5s'
ALTER ROLE acc_x SET statement_timeout = '6s'
ALTER ROLE acc_x SET nonsense = 1
SELECT rolconfig, rolvaliduntil > now() FROM pg_roles WHERE rolname = 'acc_x'
SET ROLE acc_x
SELECT * FROM acc_s.hid
DELETE FROM acc_s.hid
DISCARD ALL
SELECT current_user
-- Locks through views, and typed tables.
CREATE ROLE lck_own; CREATE ROLE lck_other; CREATE SCHEMA lck; GRANT ALL ON SCHEMA lck TO PUBLIC
SET ROLE lck_other
CREATE TYPE lck.pair AS (a int, b int); CREATE SEQUENCE lck.q
TRUNCATE lck.q
SET ROLE lck_own
CREATE TABLE lck.t (id int PRIMARY KEY); CREATE TABLE lck.typed OF lck.pair; CREATE VIEW lck.v AS TABLE lck.t
CREATE VIEW lck.open AS TABLE lck.t; CREATE VIEW lck.locking AS SELECT * FROM lck.t FOR UPDATE
CREATE TRIGGER kept BEFORE UPDATE ON lck.t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
GRANT SELECT ON lck.v, lck.locking TO lck_other; GRANT SELECT, UPDATE ON lck.open TO lck_other
SET ROLE lck_other
CREATE VIEW lck.mine AS TABLE lck.t
SELECT 1; LOCK lck.mine
SELECT 1; LOCK lck.open
SELECT 1; LOCK lck.v IN ACCESS SHARE MODE
SELECT * FROM lck.v FOR UPDATE
SELECT * FROM (SELECT * FROM lck.v) s FOR KEY SHARE
SELECT * FROM lck.v, lck.open FOR UPDATE OF open
SELECT * FROM lck.locking
DO $$BEGIN DROP TRIGGER IF EXISTS kept ON lck.t; EXCEPTION WHEN insufficient_privilege THEN RAISE 'refused'; END$$
CREATE FUNCTION lck.f() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'; REVOKE ALL ON FUNCTION lck.f FROM PUBLIC
CREATE TABLE lck.d (a int DEFAULT lck.f(), b int); GRANT INSERT ON lck.d TO PUBLIC
SET ROLE lck_own
INSERT INTO lck.d VALUES (1, 2), (3, 4)
INSERT INTO lck.d VALUES (1, 2), (DEFAULT, 4)
INSERT INTO lck.d (b) VALUES (1)
CREATE TABLE lck.x (id int PRIMARY KEY, note text, secret text DEFAULT 'hidden'); INSERT INTO lck.x VALUES (1)
GRANT SELECT (id, note), INSERT (id, note), UPDATE (note) ON lck.x TO lck_other
SET ROLE lck_other
INSERT INTO lck.x (id, note) VALUES (1, 'own') ON CONFLICT (id) DO UPDATE SET note = excluded.note RETURNING note
INSERT INTO lck.x (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET note = excluded.secret RETURNING note
INSERT INTO lck.x (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET note = excluded::text RETURNING note
INSERT INTO lck.x (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET note = '' WHERE excluded.secret LIKE 'h%'
ALTER TYPE lck.pair DROP ATTRIBUTE b CASCADE
ALTER TYPE lck.pair RENAME ATTRIBUTE b TO c CASCADE
RESET ROLE
DROP SCHEMA lck CASCADE; DROP ROLE lck_own, lck_other
-- The end of roles.
DROP ROLE acc_own
DROP ROLE acc_staff
DROP ROLE pg_monitor
DROP OWNED BY acc_own
REASSIGN OWNED BY acc_rob, acc_ann TO acc_own
SELECT tablename, tableowner FROM pg_tables WHERE schemaname IN ('public', 'acc_s')
DROP OWNED BY acc_ann, acc_rob, acc_staff
DROP OWNED BY acc_own
SELECT count(*) FROM pg_class WHERE relnamespace = 'public'::regnamespace
DROP ROLE acc_own, acc_ann, acc_rob, acc_staff, acc_boss, acc_x
-- The index of a constraint and the sequence of a column need CREATE on the schema.
RESET ROLE; CREATE ROLE tenant; CREATE SCHEMA rented; GRANT USAGE ON SCHEMA rented TO tenant
CREATE TABLE rented.t (a int NOT NULL); CREATE UNIQUE INDEX ready ON rented.t (a); ALTER TABLE rented.t OWNER TO tenant; SET ROLE tenant
ALTER TABLE rented.t ADD PRIMARY KEY (a)
ALTER TABLE rented.t ADD b int UNIQUE
ALTER TABLE rented.t ADD b serial
ALTER TABLE rented.t ALTER a ADD GENERATED ALWAYS AS IDENTITY
ALTER TABLE rented.t ADD UNIQUE USING INDEX ready
ALTER TABLE rented.t ALTER a TYPE bigint
RESET ROLE; DROP TABLE rented.t; DROP SCHEMA rented; DROP ROLE tenant
-- A definition must not keep the name of a role as a constant.
RESET SESSION AUTHORIZATION; RESET ROLE; CREATE TABLE acc_constants (r regrole)
DO $$ BEGIN CREATE VIEW acc_named AS SELECT 'pg_monitor'::regrole; EXCEPTION WHEN feature_not_supported THEN RAISE '%', SQLERRM; END $$
DO $$ BEGIN ALTER TABLE acc_constants ALTER r SET DEFAULT 'pg_monitor'; EXCEPTION WHEN feature_not_supported THEN RAISE '%', SQLERRM; END $$
DO $$ BEGIN ALTER TABLE acc_constants ADD CHECK (r <> 'pg_monitor'::regrole); EXCEPTION WHEN feature_not_supported THEN RAISE '%', SQLERRM; END $$
DO $$ BEGIN CREATE POLICY named ON acc_constants USING (pg_has_role('pg_monitor'::regrole, 'USAGE')); EXCEPTION WHEN feature_not_supported THEN RAISE '%', SQLERRM; END $$
DO $$ BEGIN CREATE FUNCTION acc_named() RETURNS oid RETURN 'pg_monitor'::regrole; EXCEPTION WHEN feature_not_supported THEN RAISE '%', SQLERRM; END $$
CREATE TABLE acc_copied AS SELECT 'pg_monitor'::regrole
ALTER TABLE acc_copied ALTER regrole TYPE oid USING 'pg_monitor'::regrole
ALTER TABLE acc_constants ALTER r SET DEFAULT 'pg_monitor'::text::regrole
CREATE TABLE acc_parts (r regrole, a regrole[] DEFAULT '{}') PARTITION BY RANGE (r, a)
CREATE TABLE acc_part PARTITION OF acc_parts FOR VALUES FROM ('pg_monitor', '{pg_monitor,NULL}') TO (MAXVALUE, MAXVALUE)
INSERT INTO acc_part VALUES ('pg_monitor', '{pg_monitor,NULL}')
INSERT INTO acc_part VALUES ('pg_monitor')
DROP TABLE acc_constants, acc_copied, acc_parts
