-- What monitoring and administration tools ask for.
select a.name, a.newest, a.comment like 'PL/pgSQL%' from pg_available_extensions() a (name, newest, comment) where a.name = 'plpgsql'
select * from pg_available_extensions() where name = 'plpgsql'
select name, version, relocatable, schema from (select * from pg_available_extension_versions()) v (name, version, superuser, trusted, relocatable, schema) where name = 'plpgsql'
select * from pg_extension_update_paths('plpgsql')
create table watched (n serial primary key, a int, b int generated always as (a + n) stored)
create function keep() returns trigger language plpgsql as 'begin return new; end'
create trigger kept before insert on watched for each row execute function keep()
-- xmin of a catalog's row changes with the row.
create table seen as select xmin::text as version from pg_proc where proname = 'keep'
select p.xmin::text = version, pg_typeof(p.xmin) from pg_proc p, seen where proname = 'keep'
alter function keep() cost 7
select p.xmin::text = version from pg_proc p, seen where proname = 'keep'
select g.xmin is null, e.xmin is null, (select g.xmin is null) from pg_trigger g left join pg_event_trigger e on false where tgname = 'kept'
select xmin from pg_tables
-- statistics
insert into watched (a) values (1), (2), (3)
select pg_stat_get_last_analyze_time('watched'::regclass)
analyze watched
select pg_stat_get_last_analyze_time(oid) = last_analyze, pg_stat_get_analyze_count(oid), pg_stat_get_last_vacuum_time(oid), pg_stat_get_last_autovacuum_time(oid) from pg_class join pg_stat_user_tables on relid = oid where oid = 'watched'::regclass
select pg_stat_get_last_analyze_time(null), pg_stat_get_last_analyze_time(1), pg_stat_force_next_flush()
select pg_stat_get_backend_pid(i) = pg_backend_pid(), pg_stat_get_backend_activity(i) like '%idset%' from pg_stat_get_backend_idset() i where pg_stat_get_backend_pid(i) = pg_backend_pid()
select pg_stat_get_db_numbackends(oid) > 0, pg_stat_get_db_xact_commit(oid) >= 0, pg_stat_get_db_conflict_all(oid) from pg_database where datname = current_database()
do $$ declare t timestamptz := pg_stat_get_last_analyze_time('watched'::regclass); begin assert t is not null; end $$
prepare given (int) as select $1
execute given (length('\xc3a4'::bytea, 'UTF8'))
create table defaults (who name default getpgusername() check (who = getpgusername()))
insert into defaults default values returning who = current_user
select count(*), sum(size) from pg_tablespace t, lateral pg_ls_tmpdir(t.oid) where spcname <> 'pg_global'
select * from pg_ls_tmpdir()
select * from pg_ls_archive_statusdir()
select archived_count, last_failed_wal, (pg_stat_get_archiver()).failed_count from pg_stat_get_archiver()
select count(*) from pg_stat_progress_copy, pg_stat_progress_create_index, pg_stat_progress_basebackup, pg_stat_subscription_stats, pg_stat_xact_user_functions
select count(*) from pg_stat_wal, pg_stat_recovery_prefetch
-- objects
select *, pg_sequence_parameters('watched_n_seq'::regclass) from pg_sequence_parameters('watched_n_seq'::regclass)
select pg_get_replica_identity_index('watched'), pg_get_replica_identity_index('seen')
select count(*) from pg_tablespace_databases(1663) d join pg_database on oid = d where datname = current_database()
select column_name, dependent_column from information_schema.column_column_usage where table_name = 'watched'
select has_server_privilege(oid, 'usage') from pg_foreign_server
select has_foreign_data_wrapper_privilege('nothing', 'usage')
create role tool_owner; create role tool_reader
create type pair as (a int); alter type pair owner to tool_owner
alter table watched owner to tool_owner; alter function keep() owner to tool_owner
grant select on watched to tool_reader; grant update (a) on watched to tool_reader; create policy own on seen to tool_reader using (true)
select dbid > 0, classid::regclass, case when deptype <> 'r' then pg_describe_object(classid, objid, objsubid) end, refclassid::regclass, refobjid::regrole, deptype from pg_shdepend where refobjid in ('tool_owner'::regrole, 'tool_reader'::regrole)
select grantor, grantee, privilege_type, is_grantable from information_schema.udt_privileges where udt_name = 'pair'
select grantee from information_schema.role_udt_grants where udt_name = 'pair'
create domain "Small" as int check (value < 9); create view above as select a from watched; create index by_a on watched (a)
select i.*, a.* from (select distinct classid, objid from pg_depend where refobjid in ('watched'::regclass, '"Small"'::regtype, 'public'::regnamespace) and classid <> 'pg_attrdef'::regclass union select tableoid, oid from pg_policy union select tableoid, oid from pg_attrdef union select tableoid, oid from pg_namespace where nspname = 'public') o, pg_identify_object(classid, objid, 0) i, pg_identify_object_as_address(classid, objid, 0) a
select * from pg_identify_object('pg_class'::regclass, 'watched'::regclass, 2)
drop view above
drop owned by tool_owner, tool_reader; drop role tool_owner, tool_reader
select count(*) from pg_proc where proname = 'lower' and proargtypes = '25'
select count(*) from pg_index where indrelid = 'seen'::regclass and '1 2' <> indkey
-- values
select convert('\xc3a4', 'UTF8', 'LATIN1'), length('\xe4'::bytea, 'LATIN1'), 'abc' ~ similar_escape('a%', null), 'a%' ~ similar_escape('a#%', '#'), similar_escape(null, '#')
select i, pg_encoding_max_length(i) from generate_series(-1, 43) i
select pg_column_compression('a'::text), pg_current_logfile(), pg_stat_get_snapshot_timestamp()
select * from pg_timezone_abbrevs where abbrev in ('UTC', 'CEST', 'EST', 'MSK', 'NPT', 'NZDT')
select name, utc_offset from pg_timezone_names() where name = 'UTC'
set log_min_duration_sample = -1; set vacuum_cost_page_hit = 2; set log_parameter_max_length = '1kB'
select name, setting, unit, vartype from pg_settings where name in ('log_min_duration_sample', 'vacuum_cost_page_hit', 'log_parameter_max_length', 'autovacuum_analyze_threshold')
select name, vartype from pg_settings where name in ('listen_addresses', 'cluster_name', 'data_directory', 'superuser_reserved_connections')
select count(setting::float8) > 0 from pg_settings where vartype in ('integer', 'real')
select setting::bigint > 0, setting::bigint * 8192 = pg_size_bytes(current_setting(name)), unit, vartype from pg_settings where name = 'shared_buffers'
