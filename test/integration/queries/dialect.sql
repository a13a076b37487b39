-- What PostgREST, monitoring tools and drivers ask for.
SELECT '{}'::record[], '{NULL}'::record[]
SELECT '{"(1,a)"}'::record[]
SELECT coalesce(array_agg(ROW(n, 'a'::text)), '{}') FROM generate_series(1, 0) n
SELECT coalesce(array_agg(ROW(n, 'a'::text)), '{}') FROM generate_series(1, 2) n
SELECT ROW('a', NULL, 1), ROW('b')::text
SELECT DISTINCT ROW(n, 'a'::text) FROM generate_series(1, 2) n
SELECT pg_advisory_xact_lock(1)::text, pg_sleep(0)::varchar, pg_notify('c', 'w')::name, pg_sleep(0) || 'a'
SELECT pg_sleep(0)::int
CREATE DOMAIN "text/html" AS text; CREATE DOMAIN "*/*" AS bytea; ALTER DOMAIN "*/*" RENAME TO "a/b"; CREATE TABLE names (n text[]); INSERT INTO names VALUES ('{public,NULL}')
SELECT 'a'::"text/html", '"a/b"'::regtype::text
SELECT '{public,pg_catalog}'::text[]::regnamespace[], '{names}'::text[]::regclass[], ARRAY['names'::regclass]::text[]
SELECT n::regnamespace[] FROM names WHERE 'public'::regnamespace = ANY (n::regnamespace[])
SELECT '{nothing}'::text[]::regnamespace[]
CREATE ROLE dialect_user
SELECT has_parameter_privilege('work_mem', 'set'), has_parameter_privilege('no.such', 'ALTER SYSTEM, set with grant option')
SELECT has_parameter_privilege('dialect_user', 'work_mem', 'set'), has_parameter_privilege('dialect_user'::regrole::oid, 'work_mem', 'set')
SELECT has_parameter_privilege('work_mem', 'select')
SELECT has_parameter_privilege('nobody', 'work_mem', 'set')
BEGIN ISOLATION LEVEL READ UNCOMMITTED; SHOW transaction_isolation; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SHOW transaction_isolation; ROLLBACK
SET default_transaction_isolation = 'READ UNCOMMITTED'
SELECT current_setting('default_transaction_isolation'), current_setting('transaction_isolation')
SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ COMMITTED
SHOW transaction_isolation
RESET default_transaction_isolation
-- Transaction ids and monitoring.
SELECT '0'::xid8, ' 42 '::xid8, '18446744073709551615'::xid8, '4294967298'::xid8::xid, '{1,2}'::xid8[], '5'::xid8::text
SELECT '1'::xid8 < '18446744073709551615', '2'::xid8 = '2', '2'::xid8 <> '2', '10'::xid8 >= '9', xid8cmp('1', '2')
CREATE TABLE outbox (id int PRIMARY KEY, tx xid8 NOT NULL DEFAULT pg_current_xact_id()); CREATE INDEX ON outbox (tx)
INSERT INTO outbox VALUES (1), (2)
INSERT INTO outbox VALUES (3)
INSERT INTO outbox VALUES (4, '9223372036854775808'), (5, '7')
SELECT array_agg(id ORDER BY id) FROM outbox GROUP BY tx ORDER BY tx
SELECT min(tx), max(tx) FROM outbox
SELECT id FROM outbox WHERE tx > (SELECT tx FROM outbox WHERE id = 1) ORDER BY tx
SELECT pg_current_xact_id_if_assigned(), txid_current_if_assigned()
SELECT pg_current_xact_id()::text = txid_current()::text, pg_xact_status(pg_current_xact_id()), txid_status(txid_current())
BEGIN; DELETE FROM outbox WHERE id = 5; SELECT txid_current_if_assigned() = txid_current(); COMMIT
SELECT pg_typeof(datfrozenxid), age(datfrozenxid) < 1000000, mxid_age(datminmxid) < 1000000 FROM pg_database WHERE datname = current_database()
SELECT age(relfrozenxid) < 1000000 FROM pg_class WHERE oid = 'outbox'::regclass
SELECT max(age(backend_xmin)) < 0 IS TRUE FROM pg_stat_activity
SELECT pg_wal_lsn_diff('1/10', '0/8'), pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0') > 0, pg_current_wal_flush_lsn() <= pg_current_wal_insert_lsn()
SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn), sent_lsn FROM pg_stat_replication
SELECT pg_current_wal_lsn() - restart_lsn, xmin FROM pg_replication_slots
SELECT b IS NOT NULL FROM pg_stat_bgwriter b
SELECT name, vartype, short_desc IS NULL FROM pg_settings WHERE name IN ('max_connections', 'fsync', 'autovacuum_vacuum_scale_factor', 'server_version', 'lc_ctype')
SELECT name, context FROM pg_settings WHERE name IN ('work_mem', 'session_replication_role', 'block_size')
SELECT max(age(transaction)) FROM pg_prepared_xacts
SELECT * FROM pg_ls_waldir() WHERE size < 0
SELECT * FROM pg_stat_get_progress_info('BASEBACKUP')
-- A type's name as a function.
CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE DOMAIN code AS varchar(2)
SELECT mood('sad'), public.mood('glad'::text), mood(mood('sad')), pg_typeof(positive(5)), positive('7') + 1, code('abc'), code(12)
SELECT mood('mad')
SELECT mood(1)
SELECT mood('sad', 'glad')
SELECT positive(0)
SELECT positive(1.5)
CREATE TABLE feeling (m mood DEFAULT mood('glad'), n int CHECK (positive(n) < 10)); CREATE VIEW felt AS SELECT mood('sad'), m FROM feeling
ALTER TYPE mood RENAME TO humor; ALTER TYPE humor RENAME VALUE 'sad' TO 'low'
INSERT INTO feeling (n) VALUES (1); SELECT * FROM felt
INSERT INTO feeling (n) VALUES (0)
SELECT pg_get_viewdef('felt'), (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'feeling'::regclass)
CREATE FUNCTION code(int) RETURNS text LANGUAGE sql RETURN 'function'
SELECT code(12)
-- Operator classes that are not the default.
CREATE TABLE machine (a inet, c cidr, t text, v varchar, b char(3), n int, d date)
CREATE INDEX i1 ON machine (a cidr_ops, c cidr_ops, c, v varchar_ops); CREATE INDEX i2 ON machine USING hash (t text_pattern_ops)
CREATE INDEX i3 ON machine USING hash (a cidr_ops); CREATE INDEX i4 ON machine USING brin (n int4_bloom_ops, d date_minmax_multi_ops)
SELECT pg_get_indexdef(indexrelid), opcname, opcdefault FROM pg_index, unnest(indclass::oid[]) k JOIN pg_opclass c ON c.oid = k WHERE indrelid = 'machine'::regclass
-- Parameters in a conflict target.
CREATE TABLE account (mail text, state varchar, logins int); CREATE UNIQUE INDEX ON account (mail) WHERE state = 'live'; CREATE UNIQUE INDEX ON account (mail) WHERE state = 'new'
PREPARE login AS INSERT INTO account VALUES ($1, $2, 1) ON CONFLICT (mail) WHERE state = $3 DO UPDATE SET logins = account.logins + 1 RETURNING *
SET plan_cache_mode = force_custom_plan
EXECUTE login ('ann', 'live', 'live')
EXECUTE login ('ann', 'live', 'live')
EXECUTE login ('ann', 'new', 'new')
EXECUTE login ('ann', 'new', 'new')
EXECUTE login ('ann', 'new', 'live')
EXECUTE login ('ann', 'gone', 'gone')
EXECUTE login ('ann', 'live', NULL)
DO $$ DECLARE s text := 'live'; BEGIN INSERT INTO account VALUES ('ann', s, 1) ON CONFLICT (mail) WHERE state = s DO UPDATE SET logins = 9; END $$
SELECT * FROM account
INSERT INTO account VALUES (concat('a', 'b'), format('%s', 'c'), 1) RETURNING *
-- Comments.
CREATE TYPE pair AS (a int, b text, c date); CREATE MATERIALIZED VIEW kept AS SELECT 1 AS one; CREATE VIEW plain AS SELECT 1
COMMENT ON MATERIALIZED VIEW kept IS 'm'; COMMENT ON COLUMN kept.one IS 'mc'; COMMENT ON RULE "_RETURN" ON plain IS 'r'; COMMENT ON TYPE machine IS 't'
COMMENT ON COLUMN pair.b IS 'b'; COMMENT ON COLUMN public.pair.c IS 'c'
SELECT obj_description('kept'::regclass, 'pg_class'), col_description('kept'::regclass, 1), obj_description('machine'::regtype, 'pg_type')
SELECT obj_description(oid, 'pg_rewrite') FROM pg_rewrite WHERE ev_class = 'plain'::regclass
ALTER TYPE pair DROP ATTRIBUTE b
SELECT attname, col_description(attrelid, attnum) FROM pg_attribute WHERE attrelid = (SELECT typrelid FROM pg_type WHERE typname = 'pair') AND NOT attisdropped
SELECT classoid::regclass::text, objsubid, description FROM pg_description WHERE length(description) <= 2 AND objoid >= 16384
GRANT USAGE ON SCHEMA public TO dialect_user; SET ROLE dialect_user
DO $$ BEGIN COMMENT ON COLUMN pair.a IS 'x'; EXCEPTION WHEN insufficient_privilege THEN RAISE 'refused'; END $$
DO $$ BEGIN COMMENT ON TYPE machine IS 'x'; EXCEPTION WHEN insufficient_privilege THEN RAISE 'refused'; END $$
DO $$ BEGIN COMMENT ON LANGUAGE sql IS 'x'; EXCEPTION WHEN insufficient_privilege THEN RAISE 'refused'; END $$
COMMENT ON TYPE int4 IS 'x'
COMMENT ON COLLATION "C" IS 'x'
COMMENT ON MATERIALIZED VIEW kept IS 'x'
RESET ROLE
DROP TYPE pair; DROP MATERIALIZED VIEW kept; DROP VIEW plain; DROP TABLE machine
SELECT count(*) FROM pg_description WHERE length(description) <= 2 AND objoid >= 16384
COMMENT ON MATERIALIZED VIEW account IS 'x'
COMMENT ON FOREIGN TABLE account IS 'x'
COMMENT ON RULE other ON felt IS 'x'
COMMENT ON TYPE nothing IS 'x'
COMMENT ON LANGUAGE nothing IS 'x'
COMMENT ON OPERATOR CLASS nothing USING btree IS 'x'
COMMENT ON SERVER nothing IS 'x'
COMMENT ON PUBLICATION nothing IS 'x'
BEGIN; COMMENT ON LANGUAGE plpgsql IS 'l'; COMMENT ON ACCESS METHOD gin IS 'a'; COMMENT ON TABLESPACE pg_default IS 's'; COMMENT ON TYPE int4 IS 'i'; COMMENT ON COLLATION "C" IS 'c'
COMMENT ON OPERATOR CLASS int4_ops USING btree IS 'o'; COMMENT ON OPERATOR FAMILY integer_ops USING btree IS 'f'; COMMENT ON TEXT SEARCH PARSER "default" IS 'p'; COMMENT ON TEXT SEARCH TEMPLATE simple IS 't'
SELECT classoid::regclass::text, description FROM pg_description WHERE length(description) = 1 OR classoid = 'pg_language'::regclass AND description LIKE 'PL%'
SELECT shobj_description(1663, 'pg_tablespace'), obj_description(3722, 'pg_ts_parser'), (SELECT obj_description(oid, 'pg_language') FROM pg_language WHERE lanname = 'plpgsql')
ROLLBACK
DROP OWNED BY dialect_user; DROP ROLE dialect_user
