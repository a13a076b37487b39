/*
 * Functions that monitoring and administration tools call. func_rows.h explains the rows F. A row Q
 * is a strict function that a query defines (sql/func_query.h):
 *
 *   Q(id, name, class, volatility, result, argument types, query)
 *
 * The query names relations with their schema, and reads only columns that all versions of PostgreSQL share.
 */
#ifndef SQL_FUNCTIONS_FUNC_ROWS_TOOLS_H
#define SQL_FUNCTIONS_FUNC_ROWS_TOOLS_H

#include "funcs.h"

/* clang-format off */
#define ACL_IN(class, catalog, column) " WHEN " class " THEN (SELECT " column " FROM pg_catalog." catalog " WHERE oid = $2)"
#define TABLE_COUNTER(column) "SELECT " column " FROM pg_catalog.pg_stat_all_tables WHERE relid = $1"
#define OF_TABLE(Q, id, name, type, column) \
    Q(id, "pg_stat_get_" name, SCALAR, STABLE, T(type), ARGS(T(OID)), TABLE_COUNTER(column))
#define OF_DATABASE(Q, id, name, type, column) \
    Q(id, "pg_stat_get_db_" name, SCALAR, STABLE, T(type), ARGS(T(OID)), \
      "SELECT " column " FROM pg_catalog.pg_stat_database WHERE datid = $1")
#define OF_CONFLICTS(Q, id, name, column) \
    Q(id, "pg_stat_get_db_conflict_" name, SCALAR, STABLE, T(INT8), ARGS(T(OID)), \
      "SELECT " column " FROM pg_catalog.pg_stat_database_conflicts WHERE datid = $1")
/* The number of a backend is its pid. */
#define OF_BACKEND(Q, id, name, type, column) \
    Q(id, "pg_stat_get_backend_" name, SCALAR, STABLE, T(type), ARGS(T(INT4)), \
      "SELECT " column " FROM pg_catalog.pg_stat_activity WHERE pid = $1")
#define OF_WRITER(Q, id, name, type, column) \
    Q(id, "pg_stat_get_" name, SCALAR, STABLE, T(type), ARGS(), "SELECT " column " FROM pg_catalog.pg_stat_bgwriter")
/* A figure of a table or a function that is not collected. Its view shows NULL or has no row. */
#define NOT_COLLECTED(Q, id, name, volatility, type) \
    Q(id, "pg_stat_get_" name, SCALAR, volatility, T(type), ARGS(T(OID)), "SELECT NULL::" #type)
#define NO_FILES "SELECT * FROM pg_catalog.pg_ls_waldir()"
/* SQL sees no file of a node. The only folders are those whose own functions list them as empty. */
#define FILE_STATUS(missing_ok) \
    "SELECT NULL::int8 AS size, NULL::timestamptz AS access, NULL::timestamptz AS modification, " \
    "NULL::timestamptz AS change, NULL::timestamptz AS creation, NULL::bool AS isdir " \
    "WHERE pg_catalog.sherd_missing_file('stat file', $1, " missing_ok ")"
#define FOLDER_ENTRIES(missing_ok) \
    "SELECT NULL::text WHERE pg_catalog.sherd_missing_file('open directory', $1, " missing_ok " OR " \
    "pg_catalog.rtrim($1, '/') IN (VALUES ('pg_wal'), ('pg_wal/archive_status') " \
    "UNION ALL SELECT 'pg_replslot/' || slot_name FROM pg_catalog.pg_replication_slots))"
/* A count of what never happens here. */
#define NEVER(Q, id, name, type, ...) \
    Q(id, "pg_stat_get_" name, SCALAR, STABLE, T(type), ARGS(__VA_ARGS__), "SELECT 0::" #type)
/* The name and the offset that a position would have in a WAL of timeline 1 with segments of 16 MB. Before
 * version 17, the first position of a segment is counted to the segment before it. */
#define WAL_FILE(more_columns) \
    "SELECT pg_catalog.upper('00000001' || pg_catalog.lpad(pg_catalog.to_hex(segment / 256), 8, '0') || " \
    "pg_catalog.lpad(pg_catalog.to_hex(segment % 256), 8, '0')) AS file_name" more_columns \
    " FROM pg_catalog.pg_wal_lsn_diff($1, '0/0') lsn, LATERAL (SELECT pg_catalog.div(lsn - " \
    "(pg_catalog.current_setting('server_version_num')::int4 < 170000)::int4, 16777216)::int8 AS segment) s"
/* Temporary files have no names, so those of a session count as one. */
#define TEMPORARY_FILES \
    "SELECT 'pgsql_tmp' || pid AS name, temp_bytes AS size, NULL::timestamptz AS modification " \
    "FROM pg_catalog.sherd_session_memory WHERE temp_bytes > 0"

/* pgstattuple. The rows of an index are those of its table that meet its predicate. There are no pages
 * with dead rows or free space. */
#define TUPLE_STATISTICS(scanned, prefix) \
    "SELECT size AS table_len, " scanned "n AS " prefix "tuple_count, len AS " prefix "tuple_len, " \
    "pg_catalog.round(100.0 * len / greatest(size, 1), 2)::float8 AS " prefix "tuple_percent, " \
    "0::int8 AS dead_tuple_count, 0::int8 AS dead_tuple_len, 0::float8 AS dead_tuple_percent, " \
    "0::int8 AS " prefix "free_space, 0::float8 AS " prefix "free_percent " \
    "FROM pg_catalog.pg_relation_size($1::regclass) stored " \
    "LEFT JOIN pg_catalog.pg_index ON indexrelid = $1::regclass::oid, " \
    "pg_catalog.unnest(pg_catalog.sherd_query_rows(pg_catalog.format(" \
    "'SELECT pg_catalog.count(*), pg_catalog.sum(pg_catalog.pg_column_size(t.*)) FROM ONLY %s t WHERE %s', " \
    "coalesce(indrelid::regclass, $1::regclass), coalesce(pg_catalog.pg_get_expr(indpred, indrelid), 'true')))) " \
    "AS (n int8, bytes int8), " \
    "LATERAL (SELECT CASE WHEN indrelid IS NULL THEN coalesce(bytes, 0) ELSE stored END AS len) l, " \
    "LATERAL (SELECT CASE len WHEN 0 THEN 0 ELSE greatest(stored, len) END AS size) s"
#define RELATION_PAGES "SELECT (pg_catalog.pg_relation_size($1::regclass) + 8191) / 8192"

#define FUNC_QUERIES(Q) \
    Q(14899, "sherd_query_rows", SCALAR, VOLATILE, T(RECORD_ARRAY), ARGS(T(TEXT)), "") \
    Q(14870, "pgstattuple", SCALAR, VOLATILE, T(RECORD), ARGS(T(TEXT)), TUPLE_STATISTICS("", "")) \
    Q(14871, "pgstattuple", SCALAR, VOLATILE, T(RECORD), ARGS(T(REGCLASS)), TUPLE_STATISTICS("", "")) \
    Q(14872, "pgstattuple_approx", SCALAR, VOLATILE, T(RECORD), ARGS(T(REGCLASS)), \
      TUPLE_STATISTICS("100::float8 AS scanned_percent, ", "approx_")) \
    Q(14873, "pg_relpages", SCALAR, VOLATILE, T(INT8), ARGS(T(TEXT)), RELATION_PAGES) \
    Q(14874, "pg_relpages", SCALAR, VOLATILE, T(INT8), ARGS(T(REGCLASS)), RELATION_PAGES) \
    OF_TABLE(Q, 3056, "analyze_count", INT8, "analyze_count") \
    OF_TABLE(Q, 3057, "autoanalyze_count", INT8, "autoanalyze_count") \
    OF_TABLE(Q, 3055, "autovacuum_count", INT8, "autovacuum_count") \
    OF_TABLE(Q, 3054, "vacuum_count", INT8, "vacuum_count") \
    OF_TABLE(Q, 5053, "ins_since_vacuum", INT8, "n_ins_since_vacuum") \
    OF_TABLE(Q, 3177, "mod_since_analyze", INT8, "n_mod_since_analyze") \
    OF_TABLE(Q, 1933, "tuples_deleted", INT8, "n_tup_del") \
    OF_TABLE(Q, 1930, "tuples_fetched", INT8, "idx_tup_fetch") \
    OF_TABLE(Q, 1972, "tuples_hot_updated", INT8, "n_tup_hot_upd") \
    OF_TABLE(Q, 1931, "tuples_inserted", INT8, "n_tup_ins") \
    OF_TABLE(Q, 1929, "tuples_returned", INT8, "seq_tup_read") \
    OF_TABLE(Q, 1932, "tuples_updated", INT8, "n_tup_upd") \
    OF_TABLE(Q, 2783, "last_analyze_time", TIMESTAMPTZ, "last_analyze") \
    OF_TABLE(Q, 2784, "last_autoanalyze_time", TIMESTAMPTZ, "last_autoanalyze") \
    OF_TABLE(Q, 2782, "last_autovacuum_time", TIMESTAMPTZ, "last_autovacuum") \
    OF_TABLE(Q, 2781, "last_vacuum_time", TIMESTAMPTZ, "last_vacuum") \
    OF_DATABASE(Q, 1944, "blocks_fetched", INT8, "blks_read + blks_hit") \
    OF_DATABASE(Q, 1945, "blocks_hit", INT8, "blks_hit") \
    OF_DATABASE(Q, 3426, "checksum_failures", INT8, "checksum_failures") \
    OF_DATABASE(Q, 3070, "conflict_all", INT8, "conflicts") \
    OF_DATABASE(Q, 3152, "deadlocks", INT8, "deadlocks") \
    OF_DATABASE(Q, 6188, "sessions", INT8, "sessions") \
    OF_DATABASE(Q, 3151, "temp_bytes", INT8, "temp_bytes") \
    OF_DATABASE(Q, 3150, "temp_files", INT8, "temp_files") \
    OF_DATABASE(Q, 2762, "tuples_deleted", INT8, "tup_deleted") \
    OF_DATABASE(Q, 2759, "tuples_fetched", INT8, "tup_fetched") \
    OF_DATABASE(Q, 2760, "tuples_inserted", INT8, "tup_inserted") \
    OF_DATABASE(Q, 2758, "tuples_returned", INT8, "tup_returned") \
    OF_DATABASE(Q, 2761, "tuples_updated", INT8, "tup_updated") \
    OF_DATABASE(Q, 1942, "xact_commit", INT8, "xact_commit") \
    OF_DATABASE(Q, 1943, "xact_rollback", INT8, "xact_rollback") \
    OF_DATABASE(Q, 1941, "numbackends", INT4, "numbackends") \
    OF_DATABASE(Q, 3074, "stat_reset_time", TIMESTAMPTZ, "stats_reset") \
    OF_DATABASE(Q, 2844, "blk_read_time", FLOAT8, "blk_read_time") \
    OF_DATABASE(Q, 2845, "blk_write_time", FLOAT8, "blk_write_time") \
    OF_DATABASE(Q, 6185, "session_time", FLOAT8, "session_time") \
    OF_DATABASE(Q, 6186, "active_time", FLOAT8, "active_time") \
    OF_DATABASE(Q, 6187, "idle_in_transaction_time", FLOAT8, "idle_in_transaction_time") \
    OF_DATABASE(Q, 6189, "sessions_abandoned", INT8, "sessions_abandoned") \
    OF_DATABASE(Q, 6190, "sessions_fatal", INT8, "sessions_fatal") \
    OF_DATABASE(Q, 6191, "sessions_killed", INT8, "sessions_killed") \
    OF_DATABASE(Q, 3428, "checksum_last_failure", TIMESTAMPTZ, "checksum_last_failure") \
    OF_WRITER(Q, 2772, "bgwriter_buf_written_clean", INT8, "buffers_clean") \
    OF_WRITER(Q, 2773, "bgwriter_maxwritten_clean", INT8, "maxwritten_clean") \
    OF_WRITER(Q, 3075, "bgwriter_stat_reset_time", TIMESTAMPTZ, "stats_reset") \
    OF_WRITER(Q, 2859, "buf_alloc", INT8, "buffers_alloc") \
    NOT_COLLECTED(Q, 1934, "blocks_fetched", STABLE, INT8) \
    NOT_COLLECTED(Q, 1935, "blocks_hit", STABLE, INT8) \
    NOT_COLLECTED(Q, 2978, "function_calls", STABLE, INT8) \
    NOT_COLLECTED(Q, 2979, "function_total_time", STABLE, FLOAT8) \
    NOT_COLLECTED(Q, 2980, "function_self_time", STABLE, FLOAT8) \
    NOT_COLLECTED(Q, 3037, "xact_numscans", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3038, "xact_tuples_returned", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3039, "xact_tuples_fetched", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3040, "xact_tuples_inserted", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3041, "xact_tuples_updated", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3042, "xact_tuples_deleted", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3043, "xact_tuples_hot_updated", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3044, "xact_blocks_fetched", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3045, "xact_blocks_hit", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3046, "xact_function_calls", VOLATILE, INT8) \
    NOT_COLLECTED(Q, 3047, "xact_function_total_time", VOLATILE, FLOAT8) \
    NOT_COLLECTED(Q, 3048, "xact_function_self_time", VOLATILE, FLOAT8) \
    OF_CONFLICTS(Q, 3065, "tablespace", "confl_tablespace") \
    OF_CONFLICTS(Q, 3066, "lock", "confl_lock") \
    OF_CONFLICTS(Q, 3067, "snapshot", "confl_snapshot") \
    OF_CONFLICTS(Q, 3068, "bufferpin", "confl_bufferpin") \
    OF_CONFLICTS(Q, 3069, "startup_deadlock", "confl_deadlock") \
    OF_BACKEND(Q, 1937, "pid", INT4, "pid") \
    OF_BACKEND(Q, 1938, "dbid", OID, "datid") \
    OF_BACKEND(Q, 1939, "userid", OID, "usesysid") \
    OF_BACKEND(Q, 1940, "activity", TEXT, "query") \
    OF_BACKEND(Q, 2788, "wait_event_type", TEXT, "wait_event_type") \
    OF_BACKEND(Q, 2853, "wait_event", TEXT, "wait_event") \
    OF_BACKEND(Q, 2094, "activity_start", TIMESTAMPTZ, "query_start") \
    OF_BACKEND(Q, 2857, "xact_start", TIMESTAMPTZ, "xact_start") \
    OF_BACKEND(Q, 1391, "start", TIMESTAMPTZ, "backend_start") \
    OF_BACKEND(Q, 1392, "client_addr", INET, "client_addr") \
    OF_BACKEND(Q, 1393, "client_port", INT4, "client_port") \
    Q(1936, "pg_stat_get_backend_idset", SET, STABLE, T(INT4), ARGS(), "SELECT pid FROM pg_catalog.pg_stat_activity") \
    Q(2511, "pg_cursor", SET, STABLE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_cursors") \
    Q(1371, "pg_lock_status", SET, VOLATILE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_locks") \
    Q(2856, "pg_timezone_names", SET, STABLE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_timezone_names") \
    Q(3195, "pg_stat_get_archiver", SCALAR, STABLE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_stat_archiver") \
    Q(5029, "pg_ls_tmpdir", SET, VOLATILE, T(RECORD), ARGS(), TEMPORARY_FILES) \
    Q(5030, "pg_ls_tmpdir", SET, VOLATILE, T(RECORD), ARGS(T(OID)), TEMPORARY_FILES " AND $1 = 1663") \
    Q(5031, "pg_ls_archive_statusdir", SET, VOLATILE, T(RECORD), ARGS(), NO_FILES) \
    Q(6270, "pg_ls_logicalsnapdir", SET, VOLATILE, T(RECORD), ARGS(), NO_FILES) \
    Q(6271, "pg_ls_logicalmapdir", SET, VOLATILE, T(RECORD), ARGS(), NO_FILES) \
    Q(6272, "pg_ls_replslotdir", SET, VOLATILE, T(RECORD), ARGS(T(TEXT)), NO_FILES) \
    Q(2623, "pg_stat_file", SCALAR, VOLATILE, T(RECORD), ARGS(T(TEXT)), FILE_STATUS("false")) \
    Q(3307, "pg_stat_file", SCALAR, VOLATILE, T(RECORD), ARGS(T(TEXT), T(BOOL)), FILE_STATUS("$2")) \
    Q(2625, "pg_ls_dir", SET, VOLATILE, T(TEXT), ARGS(T(TEXT)), FOLDER_ENTRIES("false")) \
    Q(3297, "pg_ls_dir", SET, VOLATILE, T(TEXT), ARGS(T(TEXT), T(BOOL), T(BOOL)), FOLDER_ENTRIES("$2")) \
    Q(3329, "pg_show_all_file_settings", SET, VOLATILE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_file_settings") \
    Q(2306, "pg_stat_get_slru", SET, STABLE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_stat_slru") \
    Q(6248, "pg_stat_get_recovery_prefetch", SET, VOLATILE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_stat_recovery_prefetch") \
    Q(3317, "pg_stat_get_wal_receiver", SCALAR, STABLE, T(RECORD), ARGS(), "TABLE pg_catalog.pg_stat_wal_receiver") \
    Q(1137, "pg_get_wal_replay_pause_state", SCALAR, VOLATILE, T(TEXT), ARGS(), "SELECT 'not paused'::text") \
    Q(2851, "pg_walfile_name", SCALAR, STABLE, T(TEXT), ARGS(T(PG_LSN)), WAL_FILE("")) \
    Q(2850, "pg_walfile_name_offset", SCALAR, STABLE, T(RECORD), ARGS(T(PG_LSN)), \
      WAL_FILE(", (lsn % 16777216)::int4 AS file_offset")) \
    Q(3441, "pg_control_system", SCALAR, VOLATILE, T(RECORD), ARGS(), \
      "SELECT NULL::int4 AS pg_control_version, NULL::int4 AS catalog_version_no, " \
      "pg_catalog.sherd_system_identifier() AS system_identifier, NULL::timestamptz AS pg_control_last_modified") \
    Q(3442, "pg_control_checkpoint", SCALAR, VOLATILE, T(RECORD), ARGS(), \
      "SELECT NULL::pg_lsn AS checkpoint_lsn, NULL::pg_lsn AS redo_lsn, NULL::text AS redo_wal_file, 1 AS timeline_id, " \
      "1 AS prev_timeline_id, false AS full_page_writes, NULL::text AS next_xid, NULL::oid AS next_oid, " \
      "NULL::xid AS next_multixact_id, NULL::xid AS next_multi_offset, NULL::xid AS oldest_xid, " \
      "NULL::oid AS oldest_xid_dbid, NULL::xid AS oldest_active_xid, NULL::xid AS oldest_multi_xid, " \
      "NULL::oid AS oldest_multi_dbid, NULL::xid AS oldest_commit_ts_xid, NULL::xid AS newest_commit_ts_xid, " \
      "NULL::timestamptz AS checkpoint_time") \
    Q(3443, "pg_control_recovery", SCALAR, VOLATILE, T(RECORD), ARGS(), \
      "SELECT NULL::pg_lsn AS min_recovery_end_lsn, NULL::int4 AS min_recovery_end_timeline, " \
      "NULL::pg_lsn AS backup_start_lsn, NULL::pg_lsn AS backup_end_lsn, false AS end_of_backup_record_required") \
    Q(3444, "pg_control_init", SCALAR, VOLATILE, T(RECORD), ARGS(), \
      "SELECT NULL::int4 AS max_data_alignment, 8192 AS database_block_size, 131072 AS blocks_per_segment, " \
      "8192 AS wal_block_size, 16777216 AS bytes_per_wal_segment, 64 AS max_identifier_length, " \
      "32 AS max_index_columns, NULL::int4 AS max_toast_chunk_size, 2048 AS large_object_chunk_size, " \
      "true AS float8_pass_by_value, 1 AS data_page_checksum_version") \
    Q(2556, "pg_tablespace_databases", SET, STABLE, T(OID), ARGS(T(OID)), \
      "SELECT oid FROM pg_catalog.pg_database WHERE dattablespace = $1") \
    Q(3084, "pg_extension_update_paths", SET, STABLE, T(RECORD), ARGS(T(NAME)), \
      "SELECT source, target, pg_catalog.sherd_extension_path(name, source, target) AS path " \
      "FROM pg_catalog.sherd_extensions, pg_catalog.unnest(versions) source, pg_catalog.unnest(versions) target " \
      "WHERE name = $1 AND source <> target") \
    Q(3078, "pg_sequence_parameters", SCALAR, STABLE, T(RECORD), ARGS(T(OID)), \
      "SELECT seqstart AS start_value, seqmin AS minimum_value, seqmax AS maximum_value, seqincrement AS increment, " \
      "seqcycle AS cycle_option, seqcache AS cache_size, seqtypid AS data_type FROM pg_catalog.pg_sequence WHERE seqrelid = $1") \
    Q(6120, "pg_get_replica_identity_index", SCALAR, STABLE, T(REGCLASS), ARGS(T(REGCLASS)), \
      "SELECT indexrelid::regclass FROM pg_catalog.pg_index JOIN pg_catalog.pg_class ON oid = indrelid " \
      "WHERE indrelid = $1::oid AND (indisreplident OR indisprimary AND indimmediate AND relreplident = 'd')") \
    Q(3448, "pg_collation_actual_version", SCALAR, VOLATILE, T(TEXT), ARGS(T(OID)), \
      "SELECT collversion FROM pg_catalog.pg_collation WHERE oid = $1") \
    Q(6249, "pg_database_collation_actual_version", SCALAR, VOLATILE, T(TEXT), ARGS(T(OID)), \
      "SELECT datcollversion FROM pg_catalog.pg_database WHERE oid = $1") \
    Q(710, "getpgusername", SCALAR, STABLE, T(NAME), ARGS(), "SELECT current_user") \
    Q(1813, "convert", SCALAR, STABLE, T(BYTEA), ARGS(T(BYTEA), T(NAME), T(NAME)), \
      "SELECT pg_catalog.convert_to(pg_catalog.convert_from($1, $2), $3)") \
    Q(1713, "length", SCALAR, STABLE, T(INT4), ARGS(T(BYTEA), T(NAME)), \
      "SELECT pg_catalog.length(pg_catalog.convert_from($1, $2))")

/* Those that PostgreSQL 16 and 17 have added. A session of any version can call them, so their queries too read
 * only what 15 has. */
#define FUNC_QUERIES_17(Q) \
    NOT_COLLECTED(Q, 6310, "lastscan", STABLE, TIMESTAMPTZ) \
    NOT_COLLECTED(Q, 6218, "xact_tuples_newpage_updated", VOLATILE, INT8) \
    NEVER(Q, 6217, "tuples_newpage_updated", INT8, T(OID)) \
    NEVER(Q, 6309, "db_conflict_logicalslot", INT8, T(OID)) \
    NEVER(Q, 2769, "checkpointer_num_timed", INT8) \
    NEVER(Q, 2770, "checkpointer_num_requested", INT8) \
    NEVER(Q, 6327, "checkpointer_restartpoints_timed", INT8) \
    NEVER(Q, 6328, "checkpointer_restartpoints_requested", INT8) \
    NEVER(Q, 6329, "checkpointer_restartpoints_performed", INT8) \
    NEVER(Q, 2771, "checkpointer_buffers_written", INT8) \
    NEVER(Q, 3160, "checkpointer_write_time", FLOAT8) \
    NEVER(Q, 3161, "checkpointer_sync_time", FLOAT8) \
    OF_WRITER(Q, 6314, "checkpointer_stat_reset_time", TIMESTAMPTZ, "stats_reset") \
    Q(6107, "pg_stat_get_backend_subxact", SCALAR, STABLE, T(RECORD), ARGS(T(INT4)), \
      "SELECT NULL::int4 AS subxact_count, NULL::bool AS subxact_overflowed") \
    Q(6318, "pg_get_wait_events", SET, VOLATILE, T(RECORD), ARGS(), \
      "SELECT * FROM (VALUES ('Client', 'ClientRead', 'Waiting for the client to send a statement'), " \
      "('Lock', 'advisory', 'Waiting for an advisory lock'), " \
      "('Timeout', 'PgSleep', 'Waiting in pg_sleep() or its like'), " \
      "('Lock', 'relation', 'Waiting for a table lock'), " \
      "('Lock', 'transactionid', 'Waiting for a transaction that has locked a row')) e (type, name, description)") \
    Q(6321, "pg_available_wal_summaries", SET, VOLATILE, T(RECORD), ARGS(), \
      "SELECT NULL::int8 AS tli, NULL::pg_lsn AS start_lsn, NULL::pg_lsn AS end_lsn WHERE false") \
    Q(6323, "pg_get_wal_summarizer_state", SCALAR, VOLATILE, T(RECORD), ARGS(), \
      "SELECT 0::int8 AS summarized_tli, '0/0'::pg_lsn AS summarized_lsn, '0/0'::pg_lsn AS pending_lsn, " \
      "NULL::int4 AS summarizer_pid")

#define FUNC_QUERIES_18(Q) \
    Q(6385, "pg_get_acl", SCALAR, STABLE, T(ACLITEM_ARRAY), ARGS(T(OID), T(OID), T(INT4)), \
      "SELECT CASE WHEN $1 = 1259 AND $3 <> 0 THEN (SELECT attacl FROM pg_catalog.pg_attribute WHERE attrelid = $2 AND attnum = $3) " \
      "ELSE CASE $1" ACL_IN("1259", "pg_class", "relacl") ACL_IN("1247", "pg_type", "typacl") ACL_IN("1255", "pg_proc", "proacl") \
      ACL_IN("2615", "pg_namespace", "nspacl") ACL_IN("1262", "pg_database", "datacl") ACL_IN("2612", "pg_language", "lanacl") \
      ACL_IN("1213", "pg_tablespace", "spcacl") ACL_IN("2613", "pg_largeobject_metadata", "lomacl") " END END") \
    NEVER(Q, 6358, "total_vacuum_time", FLOAT8, T(OID)) \
    NEVER(Q, 6359, "total_autovacuum_time", FLOAT8, T(OID)) \
    NOT_COLLECTED(Q, 6360, "total_analyze_time", STABLE, FLOAT8) \
    NOT_COLLECTED(Q, 6361, "total_autoanalyze_time", STABLE, FLOAT8) \
    NEVER(Q, 6355, "db_parallel_workers_to_launch", INT8, T(OID)) \
    NEVER(Q, 6356, "db_parallel_workers_launched", INT8, T(OID)) \
    NEVER(Q, 6377, "checkpointer_num_performed", INT8) \
    NEVER(Q, 6366, "checkpointer_slru_written", INT8) \
    Q(6313, "pg_stat_get_backend_wal", SCALAR, VOLATILE, T(RECORD), ARGS(T(INT4)), \
      "SELECT wal_records, wal_fpi, wal_bytes, wal_buffers_full, stats_reset FROM pg_catalog.pg_stat_wal") \
    Q(6386, "pg_stat_get_backend_io", SET, VOLATILE, T(RECORD), ARGS(T(INT4)), \
      "SELECT t AS backend_type, t AS object, t AS context, n AS reads, b AS read_bytes, f AS read_time, n AS writes, " \
      "b AS write_bytes, f AS write_time, n AS writebacks, f AS writeback_time, n AS extends, b AS extend_bytes, " \
      "f AS extend_time, n AS hits, n AS evictions, n AS reuses, n AS fsyncs, f AS fsync_time, " \
      "NULL::timestamptz AS stats_reset FROM (SELECT ''::text, 0::int8, 0::numeric, 0::float8) v (t, n, b, f) WHERE false") \
    Q(6400, "pg_ls_summariesdir", SET, VOLATILE, T(RECORD), ARGS(), NO_FILES) \
    Q(6353, "pg_get_loaded_modules", SET, VOLATILE, T(RECORD), ARGS(), \
      "SELECT NULL::text AS module_name, NULL::text AS version, NULL::text AS file_name WHERE false") \
    Q(4099, "pg_numa_available", SCALAR, STABLE, T(BOOL), ARGS(), "SELECT false")

/* The queries of functions that have their rows in other files. */
#define FUNC_QUERIES_BY_ID(Q) \
    Q(2878, TABLE_COUNTER("n_live_tup")) /* pg_stat_get_live_tuples */ \
    Q(1928, TABLE_COUNTER("seq_scan") /* pg_stat_get_numscans */ \
            " UNION ALL SELECT idx_scan FROM pg_catalog.pg_stat_all_indexes WHERE indexrelid = $1")

/* There are no foreign servers and no foreign-data wrappers. */
#define NO_SUCH_OBJECT(F, first, name, fn) \
    F(first, name, NULL, SCALAR, STABLE, LATE | STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT), T(TEXT)), fn) \
    F((first) + 1, name, NULL, SCALAR, STABLE, LATE | STRICT, 0, T(BOOL), ARGS(T(NAME), T(OID), T(TEXT)), fn) \
    F((first) + 2, name, NULL, SCALAR, STABLE, LATE | STRICT, 0, T(BOOL), ARGS(T(OID), T(TEXT), T(TEXT)), fn) \
    F((first) + 3, name, NULL, SCALAR, STABLE, LATE | STRICT, 0, T(BOOL), ARGS(T(OID), T(OID), T(TEXT)), fn) \
    F((first) + 4, name, NULL, SCALAR, STABLE, LATE | STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), fn) \
    F((first) + 5, name, NULL, SCALAR, STABLE, LATE | STRICT, 0, T(BOOL), ARGS(T(OID), T(TEXT)), fn)

#define FUNC_ROWS_TOOLS(F) \
    NO_SUCH_OBJECT(F, 3000, "has_foreign_data_wrapper_privilege", fn_foreign_privilege) \
    NO_SUCH_OBJECT(F, 3006, "has_server_privilege", fn_foreign_privilege) \
    F(1623, "similar_escape", NULL, SCALAR, IMMUTABLE, LATE, 0, T(TEXT), ARGS(T(TEXT), T(TEXT)), fn_old_similar_escape) \
    F(2319, "pg_encoding_max_length", NULL, SCALAR, IMMUTABLE, LATE | STRICT, 0, T(INT4), ARGS(T(INT4)), fn_encoding_max_length) \
    F(2599, "pg_timezone_abbrevs", NULL, SET, STABLE, LATE | NOW | STRICT, 0, T(RECORD), ARGS(), fn_timezone_abbrevs) \
    F(2121, "pg_column_compression", NULL, SCALAR, STABLE, LATE | STRICT, 0, T(TEXT), ARGS(T(ANY)), fn_nothing) \
    F(3800, "pg_current_logfile", NULL, SCALAR, VOLATILE, LATE, 0, T(TEXT), ARGS(), fn_nothing) \
    F(3801, "pg_current_logfile", NULL, SCALAR, VOLATILE, LATE, 0, T(TEXT), ARGS(T(TEXT)), fn_nothing) \
    F(3788, "pg_stat_get_snapshot_timestamp", NULL, SCALAR, STABLE, LATE, 0, T(TIMESTAMPTZ), ARGS(), fn_nothing) \
    F(2137, "pg_stat_force_next_flush", NULL, SCALAR, VOLATILE, LATE | NS, 0, T(VOID), ARGS(), fn_none) \
    F(3776, "pg_stat_reset_single_table_counters", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(VOID), ARGS(T(OID)), fn_none) \
    F(6119, "pg_get_publication_tables", NULL, SET, STABLE, LATE | NS | STRICT, 0, T(RECORD), ARGS(T(TEXT)), fn_none) \
    F(13120, "pg_get_publication_tables", NULL, SET, STABLE, PG16 | NS | STRICT, 0, T(RECORD), ARGS(T(TEXT_ARRAY)), fn_none) \
    F(3577, "pg_logical_emit_message", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 1, T(PG_LSN), ARGS(T(BOOL), T(TEXT), T(TEXT), T(BOOL)), fn_none) \
    F(3578, "pg_logical_emit_message", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 1, T(PG_LSN), ARGS(T(BOOL), T(TEXT), T(BYTEA), T(BOOL)), fn_none) \
    F(3839, "pg_identify_object", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(RECORD), ARGS(T(OID), T(OID), T(INT4)), fn_none) \
    F(3382, "pg_identify_object_as_address", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(RECORD), ARGS(T(OID), T(OID), T(INT4)), fn_none) \
    F(2923, "table_to_xml", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(XML), ARGS(T(REGCLASS), T(BOOL), T(BOOL), T(TEXT)), fn_none) \
    F(2924, "query_to_xml", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(XML), ARGS(T(TEXT), T(BOOL), T(BOOL), T(TEXT)), fn_none) \
    F(2925, "cursor_to_xml", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(XML), ARGS(T(REFCURSOR), T(INT4), T(BOOL), T(BOOL), T(TEXT)), fn_none) \
    F(2933, "schema_to_xml", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(XML), ARGS(T(NAME), T(BOOL), T(BOOL), T(TEXT)), fn_none) \
    F(2936, "database_to_xml", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(XML), ARGS(T(BOOL), T(BOOL), T(TEXT)), fn_none) \
    F(3086, "pg_extension_config_dump", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(VOID), ARGS(T(REGCLASS), T(TEXT)), fn_none) \
    F(13320, "sherd_add_extension", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT_ARRAY), T(BYTEA_ARRAY)), fn_none) \
    F(13321, "sherd_remove_extension", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(BOOL), ARGS(T(TEXT)), fn_none) \
    F(13322, "sherd_extension_path", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(TEXT), ARGS(T(NAME), T(TEXT), T(TEXT)), fn_none) \
    F(13323, "sherd_system_identifier", NULL, SCALAR, STABLE, LATE | NS, 0, T(INT8), ARGS(), fn_none) \
    F(13324, "sherd_missing_file", NULL, SCALAR, VOLATILE, LATE | REPEATABLE | STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT), T(BOOL)), fn_missing_file) \
    F(69, "cideq", "=", SCALAR, IMMUTABLE, LATE | STRICT, 0, T(BOOL), ARGS(T(CID), T(CID)), cmp_i_eq) \
    F(13108, "XMIN", NULL, SCALAR, IMMUTABLE, LATE | STRICT, 0, T(XID), ARGS(T(RECORD)), fn_catalog_row_version)
/* clang-format on */

FUNC_ROWS_TOOLS(FUNC_DECLARE)

#endif
