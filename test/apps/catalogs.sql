-- What the catalogs say of everything.sql must be as in PostgreSQL, but for oids. A query a line.
SELECT * FROM information_schema.attributes WHERE udt_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.columns WHERE table_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.column_domain_usage WHERE table_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.constraint_column_usage WHERE table_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.constraint_table_usage WHERE table_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.domains WHERE domain_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.domain_constraints WHERE domain_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.key_column_usage WHERE table_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.referential_constraints WHERE unique_constraint_name > '' AND constraint_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.sequences WHERE sequence_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.tables WHERE table_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.user_defined_types WHERE user_defined_type_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.views WHERE table_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.view_table_usage WHERE view_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.view_column_usage WHERE view_schema IN ('public', 'Back Office')
SELECT * FROM information_schema.element_types WHERE object_schema IN ('public', 'Back Office') AND object_type = 'TABLE'
SELECT regexp_replace(constraint_name, '^\d+_\d+', ''), table_name, constraint_type, is_deferrable, nulls_distinct FROM information_schema.table_constraints WHERE table_schema IN ('public', 'Back Office')
SELECT regexp_replace(constraint_name, '^\d+_\d+', ''), check_clause FROM information_schema.check_constraints WHERE constraint_schema IN ('public', 'Back Office')
SELECT * FROM pg_tables WHERE schemaname IN ('public', 'Back Office')
SELECT * FROM pg_views WHERE schemaname IN ('public', 'Back Office')
SELECT * FROM pg_matviews WHERE schemaname IN ('public', 'Back Office')
SELECT * FROM pg_indexes WHERE schemaname IN ('public', 'Back Office')
SELECT * FROM pg_sequences WHERE schemaname IN ('public', 'Back Office')
SELECT * FROM pg_policies WHERE schemaname IN ('public', 'Back Office')
SELECT relname, reltype::regtype, relam, relhasindex, relkind, relnatts, relchecks, relhasrules, relhastriggers, relreplident, relispartition, reloptions FROM pg_class WHERE relnamespace::regnamespace::text IN ('public', '"Back Office"')
SELECT relname, attname, format_type(atttypid, atttypmod), information_schema._pg_truetypmod(a.*, t.*), attlen, attnum, attstorage, attnotnull, atthasdef, attidentity, attgenerated, attislocal FROM pg_attribute a LEFT JOIN pg_type t ON t.oid = atttypid JOIN pg_class c ON c.oid = attrelid WHERE attnum > 0 AND relkind <> 'i' AND relnamespace::regnamespace::text IN ('public', '"Back Office"')
SELECT conname, contype, conrelid::regclass, conindid::regclass, confmatchtype, conkey, confkey, conislocal, pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace::regnamespace::text IN ('public', '"Back Office"')
SELECT relname, indkey, indkey::int[], indkey[0:0], indkey = '1'::int2vector, indoption, indisunique, indisexclusion, pg_get_expr(indexprs, indrelid), pg_get_expr(indpred, indrelid), pg_index_column_has_property(c.oid, 1, 'desc') FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE relnamespace::regnamespace::text IN ('public', '"Back Office"')
SELECT typname, typtype, typcategory, typlen, typrelid::regclass, typelem::regtype, typinput, typbasetype, typdefault FROM pg_type WHERE typname !~ 'gbtree|gtrgm' AND typnamespace::regnamespace::text IN ('public', '"Back Office"')
SELECT pg_describe_object(classid, objid, objsubid), refobjsubid, deptype FROM pg_depend WHERE refobjid = 'author'::regclass AND classid <> 'pg_trigger'::regclass AND pg_describe_object(classid, objid, 0) !~ 'toast'
SELECT name, setting, unit, vartype, min_val, max_val, enumvals FROM pg_settings WHERE name IN ('work_mem', 'effective_cache_size', 'bytea_output', 'lock_timeout', 'geqo_seed')
SELECT * FROM pg_timezone_names WHERE name IN ('Asia/Kolkata', 'UTC')
PREPARE p (int) AS SELECT $1; DECLARE c SCROLL CURSOR WITH HOLD FOR SELECT; SELECT p.name, parameter_types, from_sql, c.name, is_holdable FROM pg_prepared_statements p, pg_cursors c
SELECT query, state, client_addr, inet_server_addr(), client_port = inet_client_port(), query_start >= backend_start FROM pg_stat_activity WHERE pid = pg_backend_pid()
-- Stored code
SELECT proname, pronamespace::regnamespace, (SELECT lanname FROM pg_language WHERE oid = prolang), procost, prorows, provariadic::regtype, prokind, prosecdef, proleakproof, proisstrict, proretset, provolatile, proparallel, pronargs, pronargdefaults, prorettype::regtype, oidvectortypes(proargtypes), proallargtypes::regtype[], proargmodes, proargnames, pg_get_expr(proargdefaults, 0), prosrc, proconfig, proacl, oid::regproc, oid::regprocedure, pg_function_is_visible(oid), obj_description(oid), has_function_privilege('public', oid, 'EXECUTE') FROM pg_proc p WHERE pronamespace > 2199 AND prolang <> 13 AND proname !~ '^_pg|citext|^m..$|uuid' AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = p.oid AND deptype = 'e')
SELECT pg_get_functiondef(name::regproc), pg_get_function_result(name::regproc), to_regprocedure(name::regproc::regprocedure::text) FROM unnest('{books_of,twice,plus,longest,restock,forget,score}'::text[]) name
SELECT to_regproc('slug'), to_regproc('nothing'), to_regprocedure('slug(int)'), 'slug(mood, int[])'::regprocedure, to_regoperator('"Back Office".#(NONE, text)')
SELECT * FROM pg_aggregate WHERE aggfnoid = 'longest_of'::regproc
SELECT tgrelid::regclass, tgparentid > 0, tgname, tgfoid::regproc, tgtype, tgenabled, tgconstrrelid::regclass, tgdeferrable, tginitdeferred, tgnargs, tgattr, tgargs, tgoldtable, tgnewtable, pg_get_triggerdef(oid), pg_get_triggerdef(oid, true), pg_get_constraintdef(tgconstraint) FROM pg_trigger WHERE NOT tgisinternal
SELECT evtname, evtevent, evtfoid::regproc, evtenabled, evttags FROM pg_event_trigger
SELECT DISTINCT pg_describe_object(classid, objid, objsubid), pg_describe_object(refclassid, refobjid, refobjsubid), deptype FROM pg_depend WHERE refobjid IN ('slug(text)'::regprocedure, 'touch'::regproc, 'alike'::regproc, 'total'::regproc, '~=~(text,text)'::regoperator) OR objid IN ('longest'::regproc, 'forget'::regproc, 'books_of'::regproc)
SELECT routine_schema, routine_name, routine_type, data_type, type_udt_name, dtd_identifier, routine_body, routine_definition, external_language, is_deterministic, is_null_call, security_type FROM information_schema.routines WHERE routine_name IN ('slug', 'Split', 'books_of', 'restock', 'total', 'plus')
SELECT regexp_replace(specific_name, '_\d+$', ''), ordinal_position, parameter_mode, parameter_name, data_type, udt_schema, udt_name, parameter_default FROM information_schema.parameters WHERE specific_name ~ '^(slug|Split|books_of|restock|twice)_'
SELECT grantor, grantee, routine_name, privilege_type, is_grantable FROM information_schema.routine_privileges WHERE routine_name IN ('plus', 'Split')
SELECT routine_name, table_name, column_name FROM information_schema.routine_column_usage WHERE routine_schema = 'public'
SELECT * FROM information_schema.triggers
SELECT * FROM information_schema.triggered_update_columns
