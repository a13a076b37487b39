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
-- The kinds of query with which PostgREST reads its configuration and the schema, and serves a request.
CREATE SCHEMA api; CREATE DOMAIN api.stars AS positive DEFAULT 3; CREATE TABLE api.author (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name varchar(20) UNIQUE, m humor)
CREATE TABLE api.book (id int PRIMARY KEY, author int REFERENCES api.author, rating api.stars, tags text[] DEFAULT '{}'); CREATE TABLE api.cover (book int PRIMARY KEY REFERENCES api.book)
CREATE VIEW api.rated AS SELECT id, rating FROM api.book; CREATE VIEW api.counts AS SELECT count(*) FROM api.book; COMMENT ON TABLE api.book IS 'Books'; COMMENT ON COLUMN api.book.tags IS 'Topics'
CREATE FUNCTION api.written(api.author) RETURNS SETOF api.book LANGUAGE sql STABLE ROWS 1 AS 'SELECT * FROM api.book WHERE author = $1.id'
CREATE FUNCTION api.total(a int, b api.stars DEFAULT 1, VARIADIC more int[] DEFAULT '{}', OUT sum int) LANGUAGE sql IMMUTABLE SET statement_timeout = '5s' AS 'SELECT a + b'
CREATE FUNCTION api.shown(api.stars) RETURNS json LANGUAGE sql AS 'SELECT to_json(repeat(''*'', $1))'; CREATE CAST (api.stars AS json) WITH FUNCTION api.shown AS IMPLICIT
CREATE FUNCTION api.line("text/html", api.book) RETURNS "text/html" LANGUAGE sql AS 'SELECT concat($1, $2.id)'; CREATE AGGREGATE api.page(api.book) (sfunc = api.line, stype = "text/html")
CREATE ROLE gateway; CREATE ROLE visitor ROLE gateway; ALTER ROLE gateway SET pgrst.db_schemas = 'api'; ALTER ROLE gateway IN DATABASE sherd SET pgrst.db_max_rows = 9; ALTER ROLE visitor SET statement_timeout = '2s'
SELECT setdatabase = 0, split_part(s, '=', 1), substr(s, strpos(s, '=') + 1) FROM pg_db_role_setting, unnest(setconfig) s WHERE setrole = 'gateway'::regrole AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_catalog))
SELECT r.rolname, array_agg(ROW(p.name, split_part(c, '=', 2))) FROM pg_auth_members m JOIN pg_roles r ON r.oid = m.roleid, unnest(r.rolconfig) c JOIN pg_settings p ON p.name = split_part(c, '=', 1) WHERE m.member = 'gateway'::regrole AND (p.context = 'user' OR has_parameter_privilege(m.member, p.name, 'set')) GROUP BY 1
WITH RECURSIVE chain AS (SELECT oid, typbasetype AS base FROM pg_type WHERE typnamespace = 'api'::regnamespace AND typtype = 'd' UNION SELECT c.oid, t.typbasetype FROM chain c JOIN pg_type t ON t.oid = c.base AND t.typtype = 'd') SELECT oid::regtype::text, base::regtype::text FROM chain
SELECT relname, relkind, obj_description(oid, 'pg_class'), pg_relation_is_updatable(oid::regclass, true) & 28 FROM pg_class WHERE relnamespace = ANY ('{api}'::regnamespace[]) AND relkind IN ('r', 'v', 'm', 'f', 'p') AND NOT relispartition
SELECT relname, array_agg(ROW(attname, col_description(c.oid, attnum), attnotnull, format_type(atttypid, atttypmod), information_schema._pg_char_max_length(information_schema._pg_truetypid(a.*, t.*), information_schema._pg_truetypmod(a.*, t.*)), coalesce(pg_get_expr(adbin, adrelid), pg_get_expr(typdefaultbin, 0)), ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)) ORDER BY attnum) FROM pg_class c JOIN pg_attribute a ON attrelid = c.oid AND attnum > 0 JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (c.oid, attnum) WHERE relnamespace = 'api'::regnamespace AND relkind IN ('r', 'v') GROUP BY 1 ORDER BY 1
SELECT refobjsubid, objid::regclass::text FROM pg_depend WHERE refobjid = 'api.author'::regclass AND classid = 'pg_class'::regclass AND deptype = 'i' AND refobjsubid > 0
SELECT conname, confrelid::regclass::text, pairs, conkey IN (SELECT u.conkey FROM pg_constraint u WHERE u.conrelid = k.conrelid AND u.contype IN ('p', 'u')) FROM pg_constraint k, LATERAL (SELECT array_agg(ROW(a.attname, b.attname) ORDER BY n) AS pairs FROM unnest(conkey, confkey) WITH ORDINALITY c (own, other, n) JOIN pg_attribute a ON (a.attrelid, a.attnum) = (conrelid, own) JOIN pg_attribute b ON (b.attrelid, b.attnum) = (confrelid, other)) p WHERE contype = 'f' AND conparentid = 0 AND connamespace = 'api'::regnamespace ORDER BY 1
SELECT m[1], m[2]::oid::regclass::text, m[3] FROM pg_rewrite, regexp_matches(ev_action::text, ':resno (\d+) :resname \w+ :ressortgroupref \d+ :resorigtbl (\d+) :resorigcol (\d+)', 'g') m WHERE ev_class = 'api.rated'::regclass
SELECT proname, provolatile, proretset, provariadic > 0, proconfig, pg_get_function_result(p.oid), array_agg(ROW(coalesce(name, ''), type::regtype::text, n <= pronargs - pronargdefaults, mode) ORDER BY n) FROM pg_proc p, unnest(proargnames, proargtypes, proargmodes) WITH ORDINALITY a (name, type, mode, n) WHERE pronamespace = 'api'::regnamespace AND prokind = 'f' AND type IS NOT NULL GROUP BY p.oid, 1, 2, 3, 4, 5 ORDER BY 1
SELECT proname, a.typname, r.typname, NOT proretset OR prorows = 1 FROM pg_proc JOIN pg_type a ON a.oid = proargtypes[0] AND a.typrelid <> 0 JOIN pg_type r ON r.oid = prorettype AND r.typrelid <> 0 WHERE pronargs = 1 AND pronamespace = 'api'::regnamespace
SELECT castsource::regtype::text, casttarget::regtype::text, castfunc::regproc::text FROM pg_cast JOIN pg_type t ON t.oid = castsource WHERE castcontext = 'i' AND castmethod = 'f' AND typtype = 'd' AND has_function_privilege(castfunc, 'execute')
SELECT proname, typname, proargtypes[0]::regtype::text FROM pg_aggregate JOIN pg_proc p ON p.oid = aggfnoid JOIN pg_type t ON t.oid = prorettype WHERE typname ~ '^[a-z*]+/[a-z*]+$' AND typbasetype <> 0
SELECT count(*) FROM pg_timezone_names WHERE name IN ('UTC', 'Europe/Paris')
WITH added AS (INSERT INTO api.author (name) SELECT b.name FROM (SELECT '[{"name": "Ann"}]'::json AS body) p, LATERAL json_to_recordset(body) b (name varchar(20)) RETURNING *) SELECT count(a), coalesce(json_agg(a), '[]'), nullif(current_setting('response.status', true), '') FROM added a
INSERT INTO api.book VALUES (1, 1); SELECT set_config('request.method', 'GET', true), json_agg(r) FROM (SELECT name, coalesce(w.books, '[]') AS books FROM api.author a LEFT JOIN LATERAL (SELECT json_agg(b) AS books FROM (SELECT id, api.shown(rating) FROM api.written(a)) b) w ON true) r
DROP SCHEMA api CASCADE; DROP ROLE gateway, visitor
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
