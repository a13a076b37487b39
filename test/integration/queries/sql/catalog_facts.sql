-- What schema tools and monitors conclude from the catalogs.
CREATE DOMAIN label AS text; CREATE TYPE colour AS ENUM ('red')
CREATE TABLE visit (a int DEFAULT 1, b timestamptz DEFAULT now(), c date DEFAULT current_date, d serial, e bigint DEFAULT 1, f text DEFAULT 'x', g varchar(5) DEFAULT 'x', h int DEFAULT 1 + 1, i timestamp DEFAULT now() - interval '1 day', j text DEFAULT now()::text, k label DEFAULT 'x', l colour DEFAULT 'red', m int[] DEFAULT ARRAY[1], n jsonb DEFAULT '{}'::jsonb, o bool DEFAULT false, p int DEFAULT -1, q int GENERATED ALWAYS AS (a) STORED, r int DEFAULT coalesce(1, 2), s varchar DEFAULT lower('X'), t numeric DEFAULT 1.5, u timestamp DEFAULT '2020-01-01', v text[] DEFAULT ARRAY[]::text[], w text DEFAULT current_user, x bool DEFAULT NOT true, y interval DEFAULT '1 day', z int DEFAULT CASE WHEN true THEN 1 END)
SELECT adnum, split_part(substring(adbin::text, 2), ' ', 1), pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'visit'::regclass ORDER BY 1
-- The search path changes within a statement.
CREATE FUNCTION next_ticket() RETURNS int LANGUAGE sql AS 'SELECT 1'; CREATE TABLE queue (ticket int DEFAULT next_ticket(), c colour)
SELECT set_config('search_path', 'pg_catalog', true), pg_get_expr(adbin, adrelid), adrelid::regclass::text, pg_table_is_visible(adrelid) FROM pg_attrdef WHERE adrelid = 'public.queue'::regclass
SELECT set_config('search_path', 'pg_catalog', true), current_schema(), current_schemas(false), to_regclass('queue') IS NULL, to_regtype('colour') IS NULL
SELECT d.* FROM pg_attrdef, LATERAL (SELECT set_config('search_path', '', true) AS dummy, pg_get_expr(adbin, adrelid)) d WHERE adrelid = 'public.queue'::regclass
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'queue'::regclass
-- Array types go only with their elements.
DROP TYPE IF EXISTS _queue
DROP TYPE IF EXISTS _label
DROP TYPE _colour CASCADE
DROP TYPE IF EXISTS colour[] CASCADE
DROP DOMAIN IF EXISTS _label
DROP TYPE IF EXISTS _nothing, nothing[]
CREATE TYPE shade AS ENUM (); DROP TYPE _shade, shade
SELECT typname FROM pg_type WHERE typname ~ '^_?(queue|label|colour|shade)$' ORDER BY 1
SELECT castsource, casttarget, CASE WHEN casttarget::regtype::text !~ 'multirange' THEN castfunc END, castmethod FROM pg_cast WHERE castsource <> casttarget AND castfunc < 10000 AND castsource::regtype::text !~ '^pg_(node|ndist|dep|mcv)'
-- The other columns of a catalog depend on its primary key.
CREATE INDEX ON queue (ticket)
SELECT i.indisprimary, i.indkey, count(*) FROM pg_index i, generate_series(1, 2) WHERE i.indrelid = 'queue'::regclass GROUP BY i.indexrelid
SELECT c.relname, c.relacl, c.reloptions, count(*) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND attnum > 0 WHERE c.relname = 'queue' GROUP BY c.oid
SELECT a.attname FROM pg_attribute a WHERE a.attrelid = 'queue'::regclass AND a.attnum = 2 GROUP BY a.attrelid, a.attnum
SELECT a.attname FROM pg_attribute a GROUP BY a.attrelid
SELECT b.relname FROM pg_class a, pg_class b WHERE false GROUP BY a.oid
SELECT relname FROM pg_class GROUP BY ROLLUP (oid)
SELECT rolname FROM pg_roles GROUP BY oid
SELECT relname FROM (TABLE pg_class) c GROUP BY oid
SELECT pg_get_serial_sequence('pg_catalog.pg_class', 'relname'), pg_get_serial_sequence('pg_roles', 'oid'), pg_get_serial_sequence('visit_d_seq', 'last_value'), pg_get_serial_sequence('visit', 'xmin')
SELECT pg_get_serial_sequence('pg_class', 'nothing')
SELECT pg_get_serial_sequence('nothing', 'nothing')
SELECT max(pg_get_serial_sequence(c.oid::regclass::text, a.attname)) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid WHERE c.relkind = 'r' AND a.attnum > 0 AND NOT a.attisdropped
-- A generated name is unique in its schema.
CREATE TABLE book (id int PRIMARY KEY); CREATE TABLE page (book_id int REFERENCES book CHECK (book_id > 0)); ALTER TABLE page RENAME TO old_page
CREATE TABLE page (book_id int REFERENCES book CHECK (book_id > 0)); CREATE SCHEMA apart; CREATE TABLE apart.page (book_id int REFERENCES book)
ALTER TABLE page DROP CONSTRAINT page_book_id_fkey1, ADD FOREIGN KEY (book_id) REFERENCES book
SELECT conrelid::regclass::text, conname FROM pg_constraint WHERE conname LIKE 'page%' ORDER BY 1, 2
-- A key keeps the function of a user's cast.
CREATE TYPE measure AS (amount numeric, unit text); CREATE TYPE dimension AS ENUM ('kg', 'm')
CREATE FUNCTION dimension_of(measure) RETURNS dimension LANGUAGE sql IMMUTABLE RETURN CASE ($1).unit WHEN 'kg' THEN 'kg'::dimension ELSE 'm'::dimension END
CREATE CAST (measure AS dimension) WITH FUNCTION dimension_of(measure); CREATE TABLE fact (item int, value measure)
CREATE UNIQUE INDEX ON fact (item, (value::dimension)); CREATE INDEX ON fact (item) WHERE CAST(value AS dimension) = 'm'
SELECT indexdef FROM pg_indexes WHERE tablename = 'fact' ORDER BY 1
INSERT INTO fact VALUES (1, (2, 'kg')), (1, (2, 'm'))
INSERT INTO fact VALUES (1, (3, 'kg'))
INSERT INTO fact VALUES (1, (4, 'kg')) ON CONFLICT (item, (value::dimension)) DO UPDATE SET value = excluded.value
SELECT * FROM fact WHERE item = 1 AND value::dimension = 'kg'
CREATE TABLE facts (value measure) PARTITION BY LIST ((value::dimension)); CREATE TABLE weights PARTITION OF facts FOR VALUES IN ('kg')
INSERT INTO facts VALUES (ROW(1, 'kg')) RETURNING tableoid::regclass, pg_get_partkeydef('facts'::regclass)
DROP TABLE facts; DROP CAST (measure AS dimension)
INSERT INTO fact VALUES (1, (5, 'kg'))
DROP FUNCTION dimension_of
-- The row type of a table has privileges, which follow the table.
CREATE ROLE facts_owner; CREATE ROLE facts_user; CREATE TABLE setting (name text); ALTER TABLE setting OWNER TO facts_owner
REVOKE USAGE ON TYPE setting FROM PUBLIC
SELECT has_type_privilege('facts_user', 'setting', 'USAGE'), has_type_privilege('facts_user', 'setting[]', 'USAGE'), typacl FROM pg_type WHERE typname = 'setting'
SET ROLE facts_user; CREATE TEMP TABLE holder (s setting)
RESET ROLE; GRANT USAGE ON TYPE setting TO facts_user
GRANT USAGE ON DOMAIN setting TO facts_user
DROP ROLE facts_user
ALTER TABLE setting OWNER TO pg_monitor; DROP ROLE facts_owner
SELECT has_type_privilege('facts_user', 'setting', 'USAGE'), typacl FROM pg_type WHERE typname = 'setting'
DROP TABLE setting; DROP ROLE facts_user
CREATE TABLE journal (id int PRIMARY KEY, command cid, commands cid[]); INSERT INTO journal VALUES (1, '7', '{1,4294967295}'), (2, '7', NULL)
SELECT *, command = '7', command::text, pg_typeof(command) FROM journal ORDER BY id
SELECT command, count(*) FROM journal GROUP BY command
SELECT DISTINCT command FROM journal UNION SELECT '7'
SELECT id FROM journal ORDER BY command
SELECT id FROM journal ORDER BY commands
SELECT id FROM journal ORDER BY journal
SELECT array_agg(id ORDER BY command) FROM journal
SELECT rank() OVER (ORDER BY command) FROM journal
SELECT greatest(command, command) FROM journal
SELECT command < command FROM journal
SELECT max(command) FROM journal
CREATE INDEX ON journal (command)
CREATE INDEX ON journal USING brin (command)
ALTER TABLE journal ADD UNIQUE (command)
CREATE TABLE by_command (command cid PRIMARY KEY)
SELECT DISTINCT ON (command) command FROM journal
SELECT DISTINCT ON (id, xmin) id FROM journal ORDER BY id DESC LIMIT 1
SELECT DISTINCT ON (xmin) id FROM journal ORDER BY xmin
SELECT count(*) > 0 FROM (SELECT DISTINCT ON (transactionid) pid FROM pg_locks UNION ALL SELECT 1) x
SELECT count(*) OVER (PARTITION BY xmin) FROM journal
SELECT count(DISTINCT xmin) FROM journal
SELECT xmin FROM journal UNION SELECT '7' ORDER BY 1
SELECT id FROM journal ORDER BY xmin
SELECT count(*) > 0 FROM (SELECT DISTINCT xmin FROM journal) x
CREATE INDEX ON journal USING hash (command)
SELECT id FROM journal WHERE command = '7' ORDER BY id
ALTER TABLE journal DROP command
-- A generated name avoids the constraints of all tables and domains in the schema.
CREATE SCHEMA named; CREATE DOMAIN named.d AS int CONSTRAINT t_a_check CHECK (VALUE > 0) CONSTRAINT t_a_fkey CHECK (VALUE > 1) CONSTRAINT t_b_key CHECK (VALUE > 2)
CREATE TABLE named.other (n int CONSTRAINT t_pkey CHECK (n > 0) CONSTRAINT e_check CHECK (n > 1) CONSTRAINT t_b_idx CHECK (n > 2) CONSTRAINT u_pkey CHECK (n > 3) CONSTRAINT v_pkey CHECK (n > 4))
CREATE TABLE named.t (a int PRIMARY KEY CHECK (a > 0) REFERENCES named.t, b int UNIQUE); CREATE INDEX ON named.t (b); CREATE DOMAIN named.e AS int CHECK (VALUE > 0) CHECK (VALUE > 1)
CREATE TABLE named.u (LIKE named.t INCLUDING INDEXES); CREATE TABLE named.v (a int); ALTER TABLE named.v ADD PRIMARY KEY (a)
CREATE TABLE named.w (a int PRIMARY KEY CONSTRAINT w_pkey CHECK (a > 0)); CREATE TABLE named.éééééééééééééééééééééééééééééé (éé serial UNIQUE PRIMARY KEY, ééé int UNIQUE)
SELECT conname, conrelid::regclass::text, contypid::regtype::text FROM pg_constraint WHERE connamespace = 'named'::regnamespace AND contype <> 'n' ORDER BY conname COLLATE "C", 2, 3
SELECT relname FROM pg_class WHERE relnamespace = 'named'::regnamespace ORDER BY relname COLLATE "C"
DROP TABLE named.t
-- One missing name would cost a monitor all figures of its query.
SELECT system_identifier > 0, pg_conf_load_time() <= now(), (pg_control_checkpoint()).timeline_id, (pg_control_recovery()).end_of_backup_record_required, (pg_control_init()).bytes_per_wal_segment FROM pg_control_system()
SELECT * FROM pg_stat_file('backup_label', true)
SELECT count(*), (SELECT count(*) FROM pg_ls_dir('pg_wal/archive_status')) FROM pg_ls_dir('nowhere', true, false)
SELECT * FROM pg_ident_file_mappings, pg_file_settings, pg_show_all_file_settings(), pg_shmem_allocations WHERE false
SELECT pg_walfile_name(lsn), o.* FROM unnest('{0/1,0/1000000,1/0,A1/FF000028}'::pg_lsn[]) lsn, pg_walfile_name_offset(lsn) o ORDER BY lsn
SELECT name, vartype, unit FROM pg_settings WHERE name ~ '^(bgwriter_|checkpoint_|autovacuum_vacuum_(cost_limit|insert)|m.._wal_size|max_standby|max_locks|wal_(b|keep|writer|log)|full_page|segment_size)' ORDER BY 1
SELECT pg_stat_get_function_calls(1), pg_stat_get_db_checksum_last_failure(1), pg_stat_get_buf_alloc() >= 0, (pg_stat_get_wal_receiver()).pid, (SELECT count(*) FROM pg_ls_logicalmapdir())
