/*
 * The table of settings, and the check of a value against its row. Messages are PostgreSQL's.
 */
#include "setting_rows.h"

#include "session/observe/auto_explain.h"
#include "session/session_internal.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/release.h"
#include "base/zone.h"
#include "sql/datetime.h"
#include "sql/search.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define INT_END 2147483647.0
#define REAL_END 1.79769e308

/* clang-format off */
#define TEXT(name, value, mark) {name, value, SETTING_TEXT, false, 0, 0, NULL, NULL, mark}
#define BOOL(name, value, mark) {name, value, SETTING_BOOL, false, 0, 0, NULL, NULL, mark}
#define INT(name, value, lo, hi, mark) {name, value, SETTING_INT, false, lo, hi, NULL, NULL, mark}
#define REAL(name, value, lo, hi, mark) {name, value, SETTING_REAL, false, lo, hi, NULL, NULL, mark}
#define TIME(name, value, unit, mark) {name, value, SETTING_TIME, false, 0, INT_END, unit, NULL, mark}
#define MEMORY(name, value, unit, lo, mark) {name, value, SETTING_MEMORY, false, lo, INT_END, unit, NULL, mark}
#define NUMBER(name, value, kind, is_reported, lo, hi, unit, mark) {name, value, kind, is_reported, lo, hi, unit, NULL, mark}
#define ENUM(name, value, words, mark) {name, value, SETTING_ENUM, false, 0, 0, NULL, words, mark}
#define WORDS(name, value, words, mark) {name, value, SETTING_WORDS, false, 0, 0, NULL, words, mark}
#define OTHER(name, value, kind, mark) {name, value, kind, false, 0, 0, NULL, NULL, mark}
#define REPORTED(name, value, kind, words, mark) {name, value, kind, true, 0, 0, NULL, words, mark}
/* SET refuses these, so they have no mark. */
#define PRESET(name, value, is_reported, unit) {name, value, SETTING_FIXED, is_reported, 0, 0, unit, NULL, {0}}
#define FIXED(name, value) PRESET(name, value, false, NULL)

#define EXTRA_CHECKS "shadowed_variables|strict_multi_assignment|too_many_rows"

/* The reasons that several settings share. */
#define BUDGET "Memory is limited for the whole session, by sql.session_memory_mb."
#define BUILT_IN "Only libraries that are built in are accepted."
#define C_LOCALE "Only the locale C is accepted, under its various names."
#define FULL_SEARCH "A search always goes on until it has enough rows."
#define LOGGING "The log does not follow it. See log_statement, log_min_duration_statement and log_lock_waits."
#define NO_FREEZING "Shards collect old row versions at their own pace, and nothing has to be frozen."
#define NO_GEQO "There is no genetic optimizer."
#define NO_JIT "Expressions are never compiled to machine code."
#define NO_PAGES "It tunes PostgreSQL's pages, buffers or WAL, which sherd does not have."
#define NO_WORKERS "There are no parallel workers or foreign tables. The shards of a table work side by side."
#define ONE_VALUE "Only the value that holds is accepted."
#define PLANNER "The planner does not look at it."
#define TABLESPACES "All data lies in the data directories of the nodes."
#define TRACKING "What the statistics views collect cannot be changed."

/* In order of name, whatever the case. */
static const struct setting_def defs[] = {
    FIXED("allow_alter_system", "on"),
    REPORTED("application_name", "", SETTING_TEXT, NULL,
             WORKS("integration/transactions/test_statements_beside_pg.py")),
    FIXED("archive_command", "(disabled)"),
    FIXED("archive_mode", "off"),
    FIXED("archive_timeout", "0"),
    ENUM("array_nulls", "on", "on||off", HARMLESS(ONE_VALUE)),
    BOOL("auto_explain.log_analyze", "off", WORKS("integration/operations/test_plans.py")),
    BOOL("auto_explain.log_buffers", "off", WORKS("integration/operations/test_plans.py")),
    ENUM("auto_explain.log_format", "text", "text|xml|json|yaml", WORKS("integration/operations/test_plans.py")),
    ENUM("auto_explain.log_level", "log", "debug5|debug4|debug3|debug2|debug1|debug|info|notice|warning|log",
         WORKS("integration/operations/test_plans.py")),
    NUMBER("auto_explain.log_min_duration", "-1", SETTING_TIME, false, -1, INT_END, "ms",
           WORKS("integration/operations/test_plans.py")),
    BOOL("auto_explain.log_nested_statements", "off", WORKS("integration/operations/test_plans.py")),
    NUMBER("auto_explain.log_parameter_max_length", "-1", SETTING_MEMORY, false, -1, INT_END, "B",
           WORKS("integration/operations/test_plans.py")),
    BOOL("auto_explain.log_settings", "off", WORKS("integration/operations/test_plans.py")),
    BOOL("auto_explain.log_timing", "on", WORKS("integration/operations/test_plans.py")),
    BOOL("auto_explain.log_triggers", "off", WORKS("integration/operations/test_plans.py")),
    BOOL("auto_explain.log_verbose", "off", WORKS("integration/operations/test_plans.py")),
    BOOL("auto_explain.log_wal", "off", WORKS("integration/operations/test_plans.py")),
    REAL("auto_explain.sample_rate", "1", 0, 1, WORKS("integration/operations/test_plans.py")),
    FIXED("autovacuum", "on"),
    FIXED("autovacuum_analyze_scale_factor", "0.1"),
    FIXED("autovacuum_analyze_threshold", "50"),
    FIXED("autovacuum_freeze_max_age", "2000000000"),
    FIXED("autovacuum_max_workers", "0"),
    FIXED("autovacuum_multixact_freeze_max_age", "2000000000"),
    FIXED("autovacuum_naptime", "1min"),
    PRESET("autovacuum_vacuum_cost_delay", "0", false, "ms"),
    FIXED("autovacuum_vacuum_cost_limit", "-1"),
    FIXED("autovacuum_vacuum_insert_scale_factor", "0.0"),
    FIXED("autovacuum_vacuum_insert_threshold", "-1"),
    FIXED("autovacuum_vacuum_scale_factor", "0.2"),
    FIXED("autovacuum_vacuum_threshold", "50"),
    PRESET("autovacuum_work_mem", "-1", false, "kB"),
    ENUM("backslash_quote", "safe_encoding", "safe_encoding|on|off", WORKS("integration/queries/test_settings.py")),
    INT("backend_flush_after", "0", 0, 256, HARMLESS(NO_PAGES)),
    PRESET("bgwriter_delay", "0", false, "ms"),
    PRESET("bgwriter_flush_after", "0", false, "8kB"),
    FIXED("bgwriter_lru_maxpages", "0"),
    FIXED("bgwriter_lru_multiplier", "0.0"),
    FIXED("block_size", "8192"),
    ENUM("bytea_output", "hex", "escape|hex", WORKS("integration/queries/test_settings.py")),
    BOOL("check_function_bodies", "on", WORKS("integration/routines/sql/bodies.sql")),
    FIXED("checkpoint_completion_target", "0.0"),
    PRESET("checkpoint_flush_after", "0", false, "8kB"),
    PRESET("checkpoint_timeout", "0", false, "s"),
    PRESET("checkpoint_warning", "0", false, "s"),
    TIME("client_connection_check_interval", "0", "ms", WORKS("integration/queries/test_settings.py")),
    REPORTED("client_encoding", "UTF8", SETTING_ENCODING, NULL,
             WORKS("integration/transactions/test_statements_beside_pg.py")),
    ENUM("client_min_messages", "notice", "debug5|debug4|debug3|debug2|debug1|log|notice|warning|error",
         WORKS("integration/routines/triggers/cascades.sql")),
    FIXED("cluster_name", ""),
    INT("commit_delay", "0", 0, 100000, HARMLESS(NO_PAGES)),
    INT("commit_siblings", "5", 0, 1000, HARMLESS(NO_PAGES)),
    ENUM("compute_query_id", "auto", "auto|on|off|regress", HARMLESS("Every statement has an id.")),
    ENUM("constraint_exclusion", "partition", "partition|on|off", WARNS(PLANNER)),
    REAL("cpu_index_tuple_cost", "0.005", 0, REAL_END, WARNS(PLANNER)),
    REAL("cpu_operator_cost", "0.0025", 0, REAL_END, WARNS(PLANNER)),
    REAL("cpu_tuple_cost", "0.01", 0, REAL_END, WARNS(PLANNER)),
    ENUM("createrole_self_grant", "", "||", HARMLESS(ONE_VALUE)),
    TEXT("cron.database_name", "", WORKS_FOR(CLUSTER, "integration/routines/test_schedules.py")),
    BOOL("cron.launch_active_jobs", "on", WORKS_FOR(CLUSTER, "integration/queries/test_settings.py")),
    BOOL("cron.log_run", "on", WORKS_FOR(CLUSTER, "integration/queries/test_settings.py")),
    INT("cron.max_running_jobs", "32", 0, 1000, WORKS_FOR(CLUSTER, "integration/queries/test_settings.py")),
    OTHER("cron.timezone", "GMT", SETTING_TIMEZONE, WORKS_FOR(CLUSTER, "integration/routines/test_schedules.py")),
    REAL("cursor_tuple_fraction", "0.1", 0, 1, WARNS(PLANNER)),
    FIXED("data_checksums", "on"),
    FIXED("data_directory", ""),
    FIXED("data_directory_mode", "0700"),
    REPORTED("DateStyle", "ISO, MDY", SETTING_DATESTYLE, NULL, WORKS("integration/queries/sql/kept_texts.sql")),
    TIME("deadlock_timeout", "1s", "ms", WORKS("integration/transactions/test_lock_settings.py")),
    ENUM("debug_parallel_query", "off", "off|on|regress", HARMLESS(NO_WORKERS)),
    BOOL("debug_pretty_print", "on", HARMLESS("No trees are printed.")),
    BOOL("debug_print_parse", "off", WARNS(LOGGING)),
    BOOL("debug_print_plan", "off", WARNS(LOGGING)),
    BOOL("debug_print_rewritten", "off", WARNS(LOGGING)),
    INT("default_statistics_target", "100", 1, 10000, WORKS("integration/queries/test_settings.py")),
    ENUM("default_table_access_method", "heap", "heap", HARMLESS(ONE_VALUE)),
    TEXT("default_tablespace", "", WARNS_UNLESS("pg_default", TABLESPACES)),
    OTHER("default_text_search_config", "pg_catalog.english", SETTING_SEARCH_CONFIG,
          WORKS("integration/queries/sql/text_search.sql")),
    ENUM("default_toast_compression", "pglz", "pglz|lz4", HARMLESS(NO_PAGES)),
    BOOL("default_transaction_deferrable", "off", WORKS("integration/transactions/test_statements_beside_pg.py")),
    OTHER("default_transaction_isolation", "serializable", SETTING_ISOLATION,
          WORKS("integration/transactions/test_statements_beside_pg.py")),
    REPORTED("default_transaction_read_only", "off", SETTING_BOOL, NULL,
             WORKS("integration/transactions/test_statements_beside_pg.py")),
    ENUM("default_with_oids", "off", "off||on", HARMLESS(ONE_VALUE)),
    MEMORY("effective_cache_size", "4GB", "8kB", 1, WARNS(PLANNER)),
    INT("effective_io_concurrency", "1", 0, 1000, HARMLESS(NO_PAGES)),
    BOOL("enable_async_append", "on", HARMLESS(NO_WORKERS)),
    BOOL("enable_bitmapscan", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_distinct_reordering", "on", WARNS(PLANNER)),
    BOOL("enable_gathermerge", "on", HARMLESS(NO_WORKERS)),
    BOOL("enable_group_by_reordering", "on", WARNS(PLANNER)),
    BOOL("enable_hashagg", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_hashjoin", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_incremental_sort", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_indexonlyscan", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_indexscan", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_material", "on",
         WARNS("The planner has no such choice: the inner side of a nested loop is always kept in memory.")),
    BOOL("enable_memoize", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_mergejoin", "on", WARNS("The planner has no merge join.")),
    BOOL("enable_nestloop", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_parallel_append", "on", HARMLESS(NO_WORKERS)),
    BOOL("enable_parallel_hash", "on", HARMLESS(NO_WORKERS)),
    BOOL("enable_partition_pruning", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_partitionwise_aggregate", "off",
         WARNS("The planner has no such choice: each partition computes partial aggregates in its shards.")),
    BOOL("enable_partitionwise_join", "off", WARNS("The planner does not join partition by partition.")),
    BOOL("enable_presorted_aggregate", "on", WARNS(PLANNER)),
    BOOL("enable_self_join_elimination", "on", WARNS(PLANNER)),
    BOOL("enable_seqscan", "on", WORKS("integration/queries/test_hash_indexes.py")),
    BOOL("enable_sort", "on", WORKS("integration/queries/test_outlines.py")),
    BOOL("enable_tidscan", "on",
         WARNS("The planner has no such choice: a ctid is found by the primary key.")),
    BOOL("escape_string_warning", "on", HARMLESS("It matters only while standard_conforming_strings is off.")),
    BOOL("event_triggers", "on", WORKS("integration/queries/test_settings.py")),
    ENUM("exit_on_error", "off", "off||on", HARMLESS(ONE_VALUE)),
    INT("extra_float_digits", "1", -15, 3, WORKS("integration/queries/test_settings.py")),
    ENUM("force_parallel_mode", "off", "off|on|regress", HARMLESS(NO_WORKERS)),
    INT("from_collapse_limit", "8", 1, INT_END, WORKS("integration/queries/test_outlines.py")),
    FIXED("fsync", "on"),
    FIXED("full_page_writes", "off"),
    BOOL("geqo", "on", HARMLESS(NO_GEQO)),
    INT("geqo_effort", "5", 1, 10, HARMLESS(NO_GEQO)),
    INT("geqo_generations", "0", 0, INT_END, HARMLESS(NO_GEQO)),
    INT("geqo_pool_size", "0", 0, INT_END, HARMLESS(NO_GEQO)),
    REAL("geqo_seed", "0", 0, 1, HARMLESS(NO_GEQO)),
    REAL("geqo_selection_bias", "2", 1.5, 2, HARMLESS(NO_GEQO)),
    INT("geqo_threshold", "12", 2, INT_END, HARMLESS(NO_GEQO)),
    INT("gin_fuzzy_search_limit", "0", 0, 0, HARMLESS(ONE_VALUE)),
    MEMORY("gin_pending_list_limit", "4MB", "kB", 64, HARMLESS(NO_PAGES)),
    REAL("hash_mem_multiplier", "2", 1, 1000, HARMLESS(BUDGET)),
    INT("hnsw.ef_search", "40", 1, 1000, WORKS("integration/queries/test_vector_indexes.py")),
    ENUM("hnsw.iterative_scan", "off", "off|relaxed_order|strict_order", HARMLESS(FULL_SEARCH)),
    INT("hnsw.max_scan_tuples", "20000", 1, INT_END, HARMLESS(FULL_SEARCH)),
    REAL("hnsw.scan_mem_multiplier", "1", 1, 1000, HARMLESS(FULL_SEARCH)),
    FIXED("hot_standby", "off"),
    FIXED("hot_standby_feedback", "off"),
    FIXED("huge_pages", "off"),
    ENUM("icu_validation_level", "warning", "disabled|debug5|debug4|debug3|debug2|debug1|log|notice|warning|error",
         WARNS("How a locale is checked cannot be changed.")),
    TIME("idle_in_transaction_session_timeout", "0", "ms", WORKS("integration/limits/test_limits.py")),
    TIME("idle_session_timeout", "0", "ms", WORKS("integration/limits/test_limits.py")),
    PRESET("in_hot_standby", "off", true, NULL),
    PRESET("integer_datetimes", "on", true, NULL),
    REPORTED("IntervalStyle", "postgres", SETTING_ENUM, "postgres|postgres_verbose|sql_standard|iso_8601",
             WORKS("integration/queries/sql/kept_texts.sql")),
    NUMBER("io_combine_limit", "128kB", SETTING_MEMORY, false, 1, 32, "8kB", HARMLESS(NO_PAGES)),
    PRESET("is_superuser", "on", true, NULL),
    ENUM("ivfflat.iterative_scan", "off", "off|relaxed_order", HARMLESS(FULL_SEARCH)),
    INT("ivfflat.max_probes", "32768", 1, 32768, HARMLESS(FULL_SEARCH)),
    INT("ivfflat.probes", "1", 1, 32768, WORKS("integration/queries/test_vector_indexes.py")),
    BOOL("jit", "on", HARMLESS(NO_JIT)),
    REAL("jit_above_cost", "100000", -1, REAL_END, HARMLESS(NO_JIT)),
    BOOL("jit_expressions", "on", HARMLESS(NO_JIT)),
    REAL("jit_inline_above_cost", "500000", -1, REAL_END, HARMLESS(NO_JIT)),
    REAL("jit_optimize_above_cost", "500000", -1, REAL_END, HARMLESS(NO_JIT)),
    BOOL("jit_tuple_deforming", "on", HARMLESS(NO_JIT)),
    INT("join_collapse_limit", "8", 1, INT_END, WORKS("integration/queries/test_outlines.py")),
    FIXED("lc_collate", "C.UTF-8"),
    FIXED("lc_ctype", "C.UTF-8"),
    TEXT("lc_messages", "C.UTF-8", WARNS_UNLESS("|C|C.*|POSIX|en*", "Messages are always in English.")),
    ENUM("lc_monetary", "C.UTF-8", "C.UTF-8|C|POSIX||", HARMLESS(C_LOCALE)),
    ENUM("lc_numeric", "C.UTF-8", "C.UTF-8|C|POSIX||", HARMLESS(C_LOCALE)),
    ENUM("lc_time", "C.UTF-8", "C.UTF-8|C|POSIX||", HARMLESS(C_LOCALE)),
    FIXED("listen_addresses", ""),
    BOOL("lo_compat_privileges", "off", WORKS("integration/writes/large_objects.sql")),
    OTHER("local_preload_libraries", "", SETTING_NAMES, HARMLESS(BUILT_IN)),
    TIME("lock_timeout", "0", "ms", WORKS("integration/transactions/test_lock_settings.py")),
    PRESET("log_autovacuum_min_duration", "-1", false, "ms"),
    FIXED("log_checkpoints", "off"),
    FIXED("log_connections", "off"),
    FIXED("log_directory", ""),
    FIXED("log_disconnections", "off"),
    BOOL("log_duration", "off", WARNS(LOGGING)),
    ENUM("log_error_verbosity", "default", "terse|default|verbose", WARNS(LOGGING)),
    BOOL("log_executor_stats", "off", WARNS(LOGGING)),
    FIXED("log_hostname", "off"),
    BOOL("log_lock_waits", "off", WORKS("integration/transactions/test_lock_settings.py")),
    NUMBER("log_min_duration_sample", "-1", SETTING_TIME, false, -1, INT_END, "ms", WARNS(LOGGING)),
    NUMBER("log_min_duration_statement", "-1", SETTING_TIME, false, -1, INT_END, "ms",
           WORKS("integration/operations/test_monitoring.py")),
    ENUM("log_min_error_statement", "error",
         "debug5|debug4|debug3|debug2|debug1|info|notice|warning|error|log|fatal|panic",
         WARNS(LOGGING)),
    ENUM("log_min_messages", "warning", "debug5|debug4|debug3|debug2|debug1|info|notice|warning|error|log|fatal|panic",
         WARNS(LOGGING)),
    NUMBER("log_parameter_max_length", "-1", SETTING_MEMORY, false, -1, 1073741823, "B",
           HARMLESS("The values of parameters are never logged.")),
    NUMBER("log_parameter_max_length_on_error", "0", SETTING_MEMORY, false, -1, 1073741823, "B", WARNS(LOGGING)),
    BOOL("log_parser_stats", "off", WARNS(LOGGING)),
    BOOL("log_planner_stats", "off", WARNS(LOGGING)),
    ENUM("log_statement", "none", "none|ddl|mod|all", WORKS("integration/operations/test_audit.py")),
    REAL("log_statement_sample_rate", "1", 0, 1, WARNS(LOGGING)),
    BOOL("log_statement_stats", "off", WARNS(LOGGING)),
    NUMBER("log_temp_files", "-1", SETTING_MEMORY, false, -1, INT_END, "kB", WARNS(LOGGING)),
    FIXED("log_timezone", "UTC"),
    REAL("log_transaction_sample_rate", "0", 0, 1, WARNS(LOGGING)),
    FIXED("logging_collector", "off"),
    MEMORY("logical_decoding_work_mem", "64MB", "kB", 64, HARMLESS(BUDGET)),
    INT("maintenance_io_concurrency", "10", 0, 1000, HARMLESS(NO_PAGES)),
    MEMORY("maintenance_work_mem", "64MB", "kB", 1024, HARMLESS(BUDGET)),
    FIXED("max_connections", ""),
    FIXED("max_function_args", "100"),
    FIXED("max_identifier_length", "63"),
    FIXED("max_index_keys", "32"),
    FIXED("max_locks_per_transaction", "4096"),
    FIXED("max_logical_replication_workers", "0"),
    INT("max_parallel_maintenance_workers", "2", 0, 1024, HARMLESS(NO_WORKERS)),
    INT("max_parallel_workers", "8", 0, 1024, HARMLESS(NO_WORKERS)),
    INT("max_parallel_workers_per_gather", "2", 0, 1024, HARMLESS(NO_WORKERS)),
    FIXED("max_pred_locks_per_transaction", "4096"),
    FIXED("max_prepared_transactions", "0"),
    FIXED("max_replication_slots", "256"),
    MEMORY("max_slot_wal_keep_size", "-1", "MB", -1, WORKS_FOR(CLUSTER, "integration/streams/test_slots.py")),
    MEMORY("max_stack_depth", "2MB", "kB", 100,
           HARMLESS("Recursion ends with an error when the session's stack is used up.")),
    PRESET("max_standby_archive_delay", "-1", false, "ms"),
    PRESET("max_standby_streaming_delay", "-1", false, "ms"),
    FIXED("max_wal_senders", "262143"),
    PRESET("max_wal_size", "0", false, "MB"),
    FIXED("max_worker_processes", "0"),
    BOOL("md5_password_warnings", "on", HARMLESS("Passwords are never stored as MD5 hashes.")),
    MEMORY("min_parallel_index_scan_size", "512kB", "8kB", 0, HARMLESS(NO_WORKERS)),
    MEMORY("min_parallel_table_scan_size", "8MB", "8kB", 0, HARMLESS(NO_WORKERS)),
    PRESET("min_wal_size", "0", false, "MB"),
    BOOL("parallel_leader_participation", "on", HARMLESS(NO_WORKERS)),
    REAL("parallel_setup_cost", "1000", 0, REAL_END, HARMLESS(NO_WORKERS)),
    REAL("parallel_tuple_cost", "0.1", 0, REAL_END, HARMLESS(NO_WORKERS)),
    ENUM("password_encryption", "scram-sha-256", "scram-sha-256||md5", HARMLESS(ONE_VALUE)),
    REAL("pg_trgm.similarity_threshold", "0.3", 0, 1, WORKS("integration/queries/sql/extensions.sql")),
    REAL("pg_trgm.strict_word_similarity_threshold", "0.5", 0, 1, WORKS("integration/queries/test_settings.py")),
    REAL("pg_trgm.word_similarity_threshold", "0.6", 0, 1, WORKS("integration/queries/test_settings.py")),
    ENUM("plan_cache_mode", "auto", "auto|force_generic_plan|force_custom_plan",
         WORKS("integration/queries/test_settings.py")),
    FIXED("port", ""),
    FIXED("primary_conninfo", ""),
    BOOL("quote_all_identifiers", "off", WORKS("integration/queries/sql/tool_forms.sql")),
    REAL("random_page_cost", "4", 0, REAL_END, WORKS("integration/queries/test_outlines.py")),
    REAL("recursive_worktable_factor", "10", 0.001, 1e6, WARNS(PLANNER)),
    FIXED("reserved_connections", "0"),
    OTHER("role", "none", SETTING_ROLE, WORKS("integration/queries/sql/privileges.sql")),
    BOOL("row_security", "on", WORKS("integration/queries/sql/row_security.sql")),
    NUMBER("scram_iterations", "4096", SETTING_INT, true, 1, 100000, NULL,
           WORKS("integration/queries/test_settings.py")),
    OTHER("search_path", "\"$user\", public", SETTING_NAMES,
          WORKS("integration/transactions/test_statements_beside_pg.py")),
    REAL("seed", "unavailable", -1, 1, WORKS("integration/queries/sql/seeds.sql")),
    PRESET("segment_size", "1GB", false, "8kB"),
    REAL("seq_page_cost", "1", 0, REAL_END, WORKS("integration/queries/test_outlines.py")),
    PRESET("server_encoding", "UTF8", true, NULL),
    PRESET("server_version", release_server_version, true, NULL),
    FIXED("server_version_num", "150000"),
    REPORTED("session_authorization", "sherd", SETTING_ROLE, NULL, WORKS("integration/queries/sql/privileges.sql")),
    OTHER("session_preload_libraries", "", SETTING_NAMES, HARMLESS(BUILT_IN)),
    ENUM("session_replication_role", "origin", "origin|replica|local", WORKS("integration/queries/sql/tools.sql")),
    PRESET("shared_buffers", "", false, "8kB"),
    OTHER("shared_preload_libraries", "", SETTING_NAMES, HARMLESS(BUILT_IN)),
    OTHER("sherd.as_of", "", SETTING_PAST, WORKS("integration/transactions/test_past.py")),
    BOOL("sherd.auto_retry", "on", WORKS("integration/transactions/test_claims.py")),
    BOOL("sherd.check_placement", "on", WORKS("integration/nodes/test_region_rules.py")),
    MEMORY("sherd.check_rate", "32MB", "kB", 0, WORKS("integration/operations/test_check.py")),
    ENUM("sherd.column_cache", "auto", "auto|on|off|always", WORKS("integration/queries/test_switches.py")),
    INT("sherd.cpu_weight", "100", 1, 1000, WORKS("integration/operations/test_tenants.py")),
    BOOL("sherd.createrole_needs_admin", "off", WORKS("integration/operations/test_login_identity.py")),
    OTHER("sherd.disable", "", SETTING_SWITCHES, WORKS("integration/queries/test_switches.py")),
    ENUM("sherd.drop_database_in_use", "error", "warn|error", WORKS("integration/branches/test_branch_past.py")),
    ENUM("sherd.force_interrupt", "off",
         "off|cancel|timeout|memory|terminate|forwarded_cancel|forwarded_timeout|forwarded_memory",
         WORKS("integration/transactions/test_interruptions.py")),
    INT("sherd.force_interrupt_at", "1", 1, INT_END, WORKS("integration/transactions/test_interruptions.py")),
    BOOL("sherd.force_replay", "off", WORKS("integration/queries/test_switches.py")),
    BOOL("sherd.force_retry", "off", WORKS("integration/queries/test_switches.py")),
    INT("sherd.force_seed", "0", 0, INT_END, WORKS("integration/transactions/test_second_runs.py")),
    FIXED("sherd.forced_interrupts", ""),
    ENUM("sherd.forward_calls", "auto", "auto|off|always", WORKS("integration/routines/test_forward.py")),
    BOOL("sherd.global_statistics", "off", WORKS_FOR(DATABASE, "integration/nodes/test_region_rules.py")),
    TIME("sherd.long_running_warning", "15min", "ms",
         WORKS_FOR(CLUSTER, "integration/operations/test_long_running.py")),
    INT("sherd.max_active_statements", "0", 0, INT_END, WORKS("integration/operations/test_tenants.py")),
    INT("sherd.max_rows_read", "0", 0, INT_END, WORKS("integration/operations/test_tenants.py")),
    TIME("sherd.max_slot_lag", "1d", "s", WORKS_FOR(CLUSTER, "integration/streams/test_slots.py")),
    ENUM("sherd.move_session", "auto", "auto|off|always", WORKS("integration/queries/test_switches.py")),
    ENUM("sherd.ordered_sequences", "auto", "auto|on|off", WORKS("integration/writes/test_sequences.py")),
    TEXT("sherd.outline", "", WORKS("integration/queries/test_outlines.py")),
    BOOL("sherd.overload_control", "on", WORKS("integration/operations/test_overload.py")),
    BOOL("sherd.past_reads", "on", WORKS("integration/operations/test_disclosure.py")),
    BOOL("sherd.pause_jobs", "off", WORKS_FOR(DATABASE, "integration/operations/test_job_control.py")),
    ENUM("sherd.postgres_version", "15", "15|17|18", WORKS("integration/queries/test_as_17.py")),
    BOOL("sherd.read_leases", "on", WORKS("integration/nodes/test_read_leases.py")),
    TIME("sherd.read_staleness", "0", "ms", WORKS("integration/transactions/test_past.py")),
    BOOL("sherd.rehearsal", "off", WORKS("integration/branches/test_rehearse.py")),
    ENUM("sherd.reserve_reads", "auto", "auto|on|off", WORKS("integration/transactions/test_reservations.py")),
    BOOL("sherd.split_tables", "off", WORKS("integration/queries/test_switches.py")),
    MEMORY("sherd.storage_quota", "0", "MB", 0, WORKS("integration/operations/test_quota.py")),
    BOOL("sherd.strict_placement", "on", WORKS("integration/nodes/test_region_rules.py")),
    BOOL("sherd.strict_replication", "on", WORKS("integration/streams/test_slots.py")),
    FIXED("ssl", "off"),
    FIXED("ssl_library", "OpenSSL"),
    FIXED("ssl_max_protocol_version", ""),
    FIXED("ssl_min_protocol_version", "TLSv1.2"),
    REPORTED("standard_conforming_strings", "on", SETTING_ENUM, "on||off", HARMLESS(ONE_VALUE)),
    TIME("statement_timeout", "0", "ms", WORKS("integration/transactions/test_statements_beside_pg.py")),
    ENUM("stats_fetch_consistency", "cache", "none|cache|snapshot",
         WARNS_UNLESS("none", "Each statement reads the counters anew.")),
    FIXED("summarize_wal", "off"),
    FIXED("superuser_reserved_connections", ""),
    BOOL("synchronize_seqscans", "on", HARMLESS(NO_PAGES)),
    ENUM("synchronous_commit", "on", "local|remote_write|remote_apply|on|off",
         HARMLESS("Every commit is durable on a majority, and visible on all nodes.")),
    FIXED("synchronous_standby_names", ""),
    INT("tcp_keepalives_count", "0", 0, INT_END, WORKS("integration/queries/test_settings.py")),
    TIME("tcp_keepalives_idle", "0", "s", WORKS("integration/queries/test_settings.py")),
    TIME("tcp_keepalives_interval", "0", "s", WORKS("integration/queries/test_settings.py")),
    TIME("tcp_user_timeout", "0", "ms", WORKS("integration/queries/test_settings.py")),
    MEMORY("temp_buffers", "8MB", "8kB", 100, HARMLESS(NO_PAGES)),
    PRESET("temp_file_limit", "", false, "kB"),
    TEXT("temp_tablespaces", "", WARNS_UNLESS("pg_default", TABLESPACES)),
    REPORTED("TimeZone", "UTC", SETTING_TIMEZONE, NULL, WORKS("integration/queries/sql/scalar_types.sql")),
    ENUM("timezone_abbreviations", "Default", "Default||Australia|India", HARMLESS(ONE_VALUE)),
    BOOL("trace_notify", "off", WARNS(LOGGING)),
    BOOL("trace_sort", "off", WARNS(LOGGING)),
    BOOL("track_activities", "on", WARNS(TRACKING)),
    FIXED("track_activity_query_size", "1kB"),
    FIXED("track_commit_timestamp", "off"),
    BOOL("track_cost_delay_timing", "off", WARNS(TRACKING)),
    BOOL("track_counts", "on", WARNS(TRACKING)),
    ENUM("track_functions", "none", "none|pl|all", WARNS(TRACKING)),
    BOOL("track_io_timing", "off", WARNS(TRACKING)),
    BOOL("track_wal_io_timing", "off", WARNS(TRACKING)),
    BOOL("transaction_deferrable", "off", WORKS("integration/transactions/test_statements_beside_pg.py")),
    OTHER("transaction_isolation", "serializable", SETTING_ISOLATION,
          WORKS("integration/transactions/test_statements_beside_pg.py")),
    BOOL("transaction_read_only", "off", WORKS("integration/transactions/test_statements_beside_pg.py")),
    TIME("transaction_timeout", "0", "ms", WORKS("integration/limits/test_limits.py")),
    ENUM("transform_null_equals", "off", "off||on", HARMLESS(ONE_VALUE)),
    FIXED("unix_socket_directories", ""),
    BOOL("update_process_title", "on", HARMLESS("A session has no process of its own.")),
    NUMBER("vacuum_buffer_usage_limit", "2MB", SETTING_MEMORY, false, 0, 16777216, "kB", HARMLESS(NO_FREEZING)),
    NUMBER("vacuum_cost_delay", "0", SETTING_REAL, false, 0, 100, "ms", HARMLESS(NO_FREEZING)),
    INT("vacuum_cost_limit", "200", 1, 10000, HARMLESS(NO_FREEZING)),
    INT("vacuum_cost_page_dirty", "20", 0, 10000, HARMLESS(NO_FREEZING)),
    INT("vacuum_cost_page_hit", "1", 0, 10000, HARMLESS(NO_FREEZING)),
    INT("vacuum_cost_page_miss", "2", 0, 10000, HARMLESS(NO_FREEZING)),
    INT("vacuum_failsafe_age", "1600000000", 0, 2.1e9, HARMLESS(NO_FREEZING)),
    INT("vacuum_freeze_min_age", "50000000", 0, 1e9, HARMLESS(NO_FREEZING)),
    INT("vacuum_freeze_table_age", "150000000", 0, 2e9, HARMLESS(NO_FREEZING)),
    NUMBER("vacuum_max_eager_freeze_failure_rate", "0.03", SETTING_REAL, false, 0, 1, NULL, HARMLESS(NO_FREEZING)),
    INT("vacuum_multixact_failsafe_age", "1600000000", 0, 2.1e9, HARMLESS(NO_FREEZING)),
    INT("vacuum_multixact_freeze_min_age", "5000000", 0, 1e9, HARMLESS(NO_FREEZING)),
    INT("vacuum_multixact_freeze_table_age", "150000000", 0, 2e9, HARMLESS(NO_FREEZING)),
    BOOL("vacuum_truncate", "on", HARMLESS(NO_PAGES)),
    FIXED("wal_block_size", "8192"),
    PRESET("wal_buffers", "0", false, "8kB"),
    ENUM("wal_compression", "off", "pglz|lz4|zstd|on|off", HARMLESS(NO_PAGES)),
    PRESET("wal_keep_size", "0", false, "MB"),
    FIXED("wal_level", "logical"),
    FIXED("wal_log_hints", "off"),
    PRESET("wal_segment_size", "16MB", false, "B"),
    TIME("wal_sender_timeout", "1min", "ms", WORKS("integration/streams/test_replication_protocol.py")),
    MEMORY("wal_skip_threshold", "2MB", "kB", 0, HARMLESS(NO_PAGES)),
    FIXED("wal_sync_method", "fdatasync"),
    PRESET("wal_writer_delay", "0", false, "ms"),
    PRESET("wal_writer_flush_after", "0", false, "8kB"),
    MEMORY("work_mem", "4MB", "kB", 64, HARMLESS(BUDGET)),
    ENUM("xmlbinary", "base64", "base64|hex", WORKS("integration/queries/sql/xml_functions.sql")),
    ENUM("xmloption", "content", "content|document", WORKS("integration/queries/test_settings.py")),
};

/* Names with a dot that the server reads, but that take any value, as a client's own do: an invalid one
 * only raises a warning. Those without a default exist only once they are set. */
static const struct setting_def unlisted[] = {
    BOOL("plpgsql.check_asserts", "on", WORKS("integration/routines/plpgsql/errors.sql")),
    WORDS("plpgsql.extra_errors", "none", EXTRA_CHECKS, WORKS("integration/routines/plpgsql/errors.sql")),
    WORDS("plpgsql.extra_warnings", "none", EXTRA_CHECKS, WORKS("integration/routines/plpgsql/errors.sql")),
    BOOL("plpgsql.print_strict_params", "off", WORKS("integration/queries/test_settings.py")),
    ENUM("plpgsql.variable_conflict", "error", "error|use_variable|use_column", WORKS("integration/queries/test_settings.py")),
    TEXT("sherd.leader_region", "", WORKS_FOR(DATABASE, "integration/nodes/test_region_rules.py")),
    TEXT("sherd.oracle_region", "", WORKS_FOR(CLUSTER, "integration/nodes/test_region_rules.py")),
    TEXT("sherd.regions", "", WORKS_FOR(DATABASE, "integration/nodes/test_region_rules.py")),
    TEXT("sherd.replicas", "", WORKS_FOR(DATABASE, "integration/nodes/test_region_rules.py")),
};
/* clang-format on */

enum {
    SETTING_COUNT = sizeof(defs) / sizeof(*defs),
    UNLISTED_COUNT = sizeof(unlisted) / sizeof(*unlisted)
};

/* A hash table of the names. A call of a SECURITY DEFINER function looks up a dozen of them. */
enum { NAME_SLOTS = 4 * SETTING_COUNT };
static const struct setting_def *by_name[NAME_SLOTS];

static size_t slot_of(const char *name)
{
    size_t slot = 0;
    for (const char *c = name; *c != '\0'; c++) {
        slot = slot * 31 + ((unsigned char)*c | 0x20U); /* the same in either case */
    }
    slot %= NAME_SLOTS;
    while (by_name[slot] != NULL && strcasecmp(by_name[slot]->name, name) != 0) {
        slot = (slot + 1) % NAME_SLOTS;
    }
    return slot;
}

static void index_names(void)
{
    for (size_t i = SETTING_COUNT; i-- > 0;) {
        by_name[slot_of(defs[i].name)] = &defs[i];
    }
}

const struct setting_def *setting_find(const char *name)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, index_names);
    return by_name[slot_of(name)];
}

const struct setting_def *setting_at(size_t n)
{
    return n < SETTING_COUNT ? &defs[n] : NULL;
}

const struct setting_def *setting_marked_at(size_t n)
{
    return n < UNLISTED_COUNT ? &unlisted[n] : setting_at(n - UNLISTED_COUNT);
}

const struct setting_def *setting_marked(const char *name)
{
    const struct setting_def *d = setting_find(name);
    for (size_t i = 0; d == NULL && i < UNLISTED_COUNT; i++) {
        d = strcasecmp(unlisted[i].name, name) == 0 ? &unlisted[i] : NULL;
    }
    return d;
}

bool setting_is_listed(const struct setting_def *d, int postgres_version)
{
    static const char only_15[] = " force_parallel_mode lc_collate lc_ctype ";
    static const char only_17[] =
        " allow_alter_system createrole_self_grant debug_parallel_query enable_group_by_reordering"
        " enable_presorted_aggregate event_triggers icu_validation_level io_combine_limit"
        " reserved_connections scram_iterations summarize_wal vacuum_buffer_usage_limit ";
    static const char only_18[] =
        " enable_distinct_reordering enable_self_join_elimination md5_password_warnings"
        " track_cost_delay_timing vacuum_max_eager_freeze_failure_rate vacuum_truncate ";
    char word[80];
    snprintf(word, sizeof(word), " %s ", d->name);
    return strstr(postgres_version >= 17 ? only_15 : only_17, word) == NULL &&
           (postgres_version >= 18 || strstr(only_18, word) == NULL) &&
           strcmp(d->name, "seed") != 0;
}

static struct status *bad_value(const char *name, const char *value)
{
    return status_sql(INVALID, "22023", "invalid value for parameter \"%s\": \"%s\"", name, value);
}

/* ---- words ---- */

/* A unique prefix of true, false, yes and no is enough. */
static const char *parse_bool(const char *v)
{
    static const struct {
        const char *word;
        size_t least;
        const char *is;
    } words[] = {{"on", 2, "on"},   {"true", 1, "on"},   {"yes", 1, "on"}, {"1", 1, "on"},
                 {"off", 2, "off"}, {"false", 1, "off"}, {"no", 1, "off"}, {"0", 1, "off"}};
    size_t n = strlen(v);
    for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
        if (n >= words[i].least && n <= strlen(words[i].word) &&
            strncasecmp(v, words[i].word, n) == 0) {
            return words[i].is;
        }
    }
    return NULL;
}

/* The word of "a|b||c" that v is; *out_known: behind "||", or anything where nothing follows it. */
static const char *find_choice(const char *choices, const char *v, size_t *out_len, bool *out_known)
{
    bool is_supported = true;
    *out_known = false;
    for (const char *w = choices; *w != '\0';) {
        size_t n = strcspn(w, "|");
        if (n == strlen(v) && n > 0 && strncasecmp(w, v, n) == 0) {
            *out_len = n;
            *out_known = true;
            return is_supported ? w : NULL;
        }
        w += n;
        if (strncmp(w, "||", 2) == 0) {
            is_supported = false;
            w += 2;
            *out_known = *w == '\0';
        } else {
            w += *w == '|';
        }
    }
    return NULL;
}

static struct status *check_enum(const struct setting_def *d, const char *name, const char *value,
                                 char **out)
{
    size_t len;
    bool is_known;
    const char *word = find_choice(d->choices, value, &len, &is_known);
    const char *end = strstr(d->choices, "||"), *as_bool = parse_bool(value);
    if (word == NULL && !is_known && as_bool != NULL) { /* on and off have other names */
        word = find_choice(d->choices, as_bool, &len, &is_known);
    }
    if (strcmp(value, d->value) == 0) { /* The default may be empty, which no choice can be. */
        word = d->value;
        len = strlen(word);
    }
    if (word != NULL) {
        *out = mem_strndup(word, len);
        return NULL;
    }
    struct buf list = {0};
    for (const char *c = d->choices; *c != '\0' && c != end; c++) {
        buf_put(&list, *c == '|' ? ", " : c, *c == '|' ? 2 : 1);
    }
    struct status *st =
        is_known ? status_new(UNSUPPORTED, "value \"%s\" of parameter \"%s\" is not supported",
                              value, d->name)
                 : bad_value(name, value);
    st = status_hint(st, "Available values: %.*s.", (int)list.len, (const char *)list.data);
    buf_deinit(&list);
    return st;
}

/* ---- numbers ---- */

struct unit {
    const char *name;
    double base; /* in ms, or in kB */
};
static const struct unit times[] = {{"d", 86400000}, {"h", 3600000}, {"min", 60000},
                                    {"s", 1000},     {"ms", 1},      {"us", 0.001}};
static const struct unit sizes[] = {{"TB", 1073741824}, {"GB", 1048576},   {"MB", 1024},
                                    {"kB", 1},          {"B", 1.0 / 1024}, {"8kB", 8}};

/* Blanks may follow the name. */
static double unit_base(const struct unit *units, const char *name)
{
    for (size_t i = 0; i < 6; i++) {
        size_t len = strlen(units[i].name);
        if (strncmp(units[i].name, name, len) == 0 &&
            name[len + strspn(name + len, " \t\n\r\f\v")] == '\0') {
            return units[i].base;
        }
    }
    return 0;
}

/* In the setting's own unit, whole. */
static struct status *parse_number(const struct setting_def *d, const char *name, const char *value,
                                   double *out)
{
    char *end;
    errno = 0;
    double v = strtod(value, &end);
    if (end == value || isnan(v)) {
        return bad_value(name, value);
    }
    bool is_positive = v > 0 || (errno == ERANGE && !signbit(v)); /* also if a double has no room */
    while (isspace((unsigned char)*end)) {
        end++;
    }
    if (*end != '\0') {
        bool is_time = d->kind != SETTING_MEMORY;
        const struct unit *units = is_time ? times : sizes;
        double base = d->unit != NULL && *end != '8' ? unit_base(units, end) : 0;
        if (base == 0) {
            struct status *st = bad_value(name, value);
            return d->unit == NULL ? st
                   : is_time
                       ? status_hint(st,
                                     "Valid units for this parameter are \"us\", \"ms\", \"s\", "
                                     "\"min\", \"h\", and \"d\".")
                       : status_hint(st, "Valid units for this parameter are \"B\", \"kB\", "
                                         "\"MB\", \"GB\", and \"TB\".");
        }
        v = v * base / unit_base(units, d->unit);
    }
    if (d->kind != SETTING_REAL) { /* PostgreSQL's own settings do round to 0, which is "off". */
        bool is_own = d->name != NULL && strncmp(d->name, "sherd.", strlen("sherd.")) == 0;
        v = is_own && is_positive ? fmax(rint(v), 1) : rint(v);
    }
    if (v < d->min || v > d->max) {
        const char *blank = d->unit != NULL ? " " : "", *unit = d->unit != NULL ? d->unit : "";
        return status_sql(INVALID, "22023",
                          "%g%s%s is outside the valid range for parameter \"%s\" (%.0f .. %.*g)",
                          v, blank, unit, name, d->min, d->max > INT_END ? 6 : 15, d->max);
    }
    *out = v;
    return NULL;
}

/* In the largest unit that leaves no fraction. */
static char *show_number(const struct setting_def *d, double v)
{
    if (d->kind == SETTING_INT || (d->unit != NULL && v <= 0)) {
        return mem_printf("%.0f", v);
    }
    if (d->kind == SETTING_REAL) { /* with a unit: milliseconds */
        return d->unit == NULL ? mem_printf("%g", v)
               : v == rint(v)  ? mem_printf("%gms", v)
                               : mem_printf("%gus", v * 1000);
    }
    const struct unit *units = d->kind == SETTING_TIME ? times : sizes;
    double all = v * unit_base(units, d->unit);
    size_t i = 0;
    while (i < 4 && fmod(all, units[i].base) != 0) {
        i++;
    }
    return mem_printf("%.0f%s", all / units[i].base, units[i].name);
}

bool setting_in_unit(const struct setting_def *d, const char *value, double *out)
{
    if (d->unit == NULL || d->kind == SETTING_REAL) {
        return false;
    }
    const struct unit *units = d->kind == SETTING_TIME ? times : sizes;
    char *unit;
    *out = strtod(value, &unit);
    *out *= *unit != '\0' ? unit_base(units, unit) / unit_base(units, d->unit) : 1;
    return true;
}

struct status *setting_parse_ms(const char *name, const char *value, uint64_t *out)
{
    static const struct setting_def ms = {.kind = SETTING_TIME, .max = INT_END, .unit = "ms"};
    double v;
    TRY(parse_number(&ms, name, value, &v));
    *out = (uint64_t)v;
    return NULL;
}

/* ---- lists ---- */

/* The next of "a, \"b c\""; false: there is none, or *out_bad. */
static bool next_item(const char **p, char *out, size_t size, bool *out_bad)
{
    const char *c = *p;
    size_t n = 0;
    *out_bad = false;
    while (isspace((unsigned char)*c)) {
        c++;
    }
    if (*c == '\0') {
        *p = c;
        return false;
    }
    bool is_quoted = *c == '"';
    for (c += is_quoted;
         *c != '\0' && (is_quoted ? *c != '"' : *c != ',' && !isspace((unsigned char)*c)); c++) {
        if (n + 1 < size) {
            out[n++] = *c;
        }
    }
    out[n] = '\0';
    c += is_quoted && *c == '"';
    while (isspace((unsigned char)*c)) {
        c++;
    }
    *out_bad = n == 0 || (*c != ',' && *c != '\0');
    c += *c == ',';
    *p = c;
    return !*out_bad;
}

static struct status *check_words(const struct setting_def *d, const char *name, const char *value)
{
    if (strcasecmp(value, "all") == 0 || strcasecmp(value, "none") == 0) {
        return NULL;
    }
    char word[64];
    size_t len;
    bool is_bad = false, is_known = true;
    for (const char *p = value; is_known && next_item(&p, word, sizeof word, &is_bad);) {
        find_choice(d->choices, word, &len, &is_known);
    }
    if (is_known && !is_bad) {
        return NULL;
    }
    return status_hint(bad_value(name, value), "Use all, none, or a list of %s.", d->choices);
}

static const char *const date_styles[] = {"ISO", "SQL", "Postgres", "German"};
static const char *const date_orders[] = {"MDY", "DMY", "YMD"};

static int word_index(const char *word, const char *const *words, int n)
{
    for (int i = 0; i < n; i++) {
        if (strcasecmp(word, words[i]) == 0) {
            return i;
        }
    }
    return -1;
}

void setting_read_datestyle(const char *value, uint8_t *style, uint8_t *order)
{
    char word[32];
    bool bad;
    while (next_item(&value, word, sizeof word, &bad)) {
        int s = word_index(word, date_styles, 4), o = word_index(word, date_orders, 3);
        *style = s >= 0 ? (uint8_t)s : *style;
        *order = o >= 0 ? (uint8_t)o : *order;
    }
}

/* A style, an order, or both; what is not said stays as it was. */
static struct status *check_datestyle(const char *value, const char *was, char **out)
{
    static const struct {
        const char *word;
        int style, order;
    } words[] = {{"iso", 0, -1}, {"sql", 1, -1}, {"postgres", 2, -1}, {"german", 3, -1},
                 {"ymd", -1, 2}, {"dmy", -1, 1}, {"euro", -1, 1},     {"european", -1, 1},
                 {"mdy", -1, 0}, {"us", -1, 0},  {"noneuro", -1, 0},  {"noneuropean", -1, 0}};
    uint8_t style = 0, order = 0;
    setting_read_datestyle(was, &style, &order);
    int new_style = -1, new_order = -1;
    char word[32];
    bool bad, conflict = false;
    const char *p = value;
    while (next_item(&p, word, sizeof word, &bad)) {
        if (strcasecmp(word, "default") == 0) {
            new_style = new_style < 0 ? DATE_STYLE_ISO : new_style;
            new_order = new_order < 0 ? DATE_ORDER_MDY : new_order;
            continue;
        }
        size_t i = 0;
        size_t count = sizeof(words) / sizeof(*words);
        while (i < count && strncasecmp(word, words[i].word, strlen(words[i].word)) != 0) {
            i++;
        }
        if (i == count) {
            return status_detail(bad_value("DateStyle", value), "Unrecognized key word: \"%s\".",
                                 word);
        }
        if (words[i].style >= 0) {
            conflict |= new_style >= 0 && new_style != words[i].style;
            new_style = words[i].style;
        } else {
            conflict |= new_order >= 0 && new_order != words[i].order;
            new_order = words[i].order;
        }
    }
    if (bad) {
        return status_detail(bad_value("DateStyle", value), "List syntax is invalid.");
    }
    if (conflict) {
        return status_detail(bad_value("DateStyle", value),
                             "Conflicting \"datestyle\" specifications.");
    }
    if (new_style == DATE_STYLE_GERMAN && new_order < 0) {
        new_order = DATE_ORDER_DMY;
    }
    *out = mem_printf("%s, %s", date_styles[new_style >= 0 ? new_style : style],
                      date_orders[new_order >= 0 ? new_order : order]);
    return NULL;
}

/* ---- time zones ---- */

static struct status *check_offset(struct status *st, double hours, struct zone *out)
{
    if (st != NULL) {
        return st;
    }
    if (isnan(hours) || fabs(hours) >= 168) {
        return status_sql(INVALID, "22023", "UTC timezone offset is out of range.");
    }
    zone_fixed((int32_t)rint(hours * 3600), out);
    return NULL;
}

/* INTERVAL '+02:00' HOUR TO MINUTE, as SET TIME ZONE passes it on. */
static struct status *interval_zone(const char *text, struct zone *out)
{
    static const struct type_io plain;
    const char *open = strchr(text, '\''), *close = strrchr(text, '\'');
    struct interval iv;
    if (open == NULL || close == open) {
        return status_sql(INVALID, "22023", "The interval lacks its quotes.");
    }
    TRY(interval_parse(&plain, slice_make(open + 1, (size_t)(close - open) - 1), -1, &iv));
    if (iv.months != 0 || iv.days != 0) {
        return status_sql(INVALID, "22023", "Cannot specify %s in time zone interval.",
                          iv.months != 0 ? "months" : "days");
    }
    return check_offset(NULL, (double)iv.us / 3600e6, out);
}

struct status *setting_read_zone(const struct zone_set *zones, const char *value, struct zone *out)
{
    char *end;
    if (strncasecmp(value, "interval", 8) == 0) {
        return interval_zone(value, out);
    }
    double hours = strtod(value, &end);
    if (end != value && *end == '\0') {
        return check_offset(NULL, hours, out);
    }
    bool is_found;
    TRY(zone_find(zones, slice_str(value), out, &is_found));
    if (!is_found) {
        return status_sql(INVALID, "22023", "%s", "");
    }
    return zone_at(out, EPOCH_2000_US / USECS_PER_SEC).offset_s % 60 == 0
               ? NULL
               : status_detail(status_sql(UNSUPPORTED, "22023",
                                          "time zone \"%s\" appears to use leap seconds", value),
                               "PostgreSQL does not support leap seconds.");
}

static struct status *check_zone(const char *value, char **out)
{
    struct zone z;
    struct status *why = setting_read_zone(NULL, value, &z);
    if (why != NULL) {
        struct status *st = bad_value("TimeZone", value);
        if (status_is(why, STATUS_UNSUPPORTED) || status_is(why, STATUS_IO)) {
            status_free(st);
            return why;
        }
        if (why->message[0] != '\0') {
            st = status_detail(st, "%s", why->message);
        }
        status_free(why);
        return st;
    }
    *out = mem_strdup(z.name);
    return NULL;
}

/* ---- encodings ---- */

static struct status *check_encoding(const char *value, char **out)
{
    const char *name = encoding_name(value);
    if (name == NULL) {
        return bad_value("client_encoding", value);
    }
    *out = mem_strdup(name);
    return NULL;
}

/* ---- any ---- */

static struct status *check_search_config(const char *name, const char *value, char **out)
{
    const struct ts_language *l = ts_language_named(TYPE_REGCONFIG, slice_str(value));
    if (l == NULL && value[0] == '\0') {
        return status_new(INVALID, "invalid value for parameter \"%s\": \"%s\"", name, value);
    }
    if (l == NULL) { /* Only SET looks for it: see session_search_qualify(). */
        *out = mem_strdup(value);
        return NULL;
    }
    char whole[64];
    snprintf(whole, sizeof(whole), "pg_catalog.%s", l->name);
    *out = mem_strdup(whole);
    return NULL;
}

struct status *setting_check(const struct setting_def *d, const char *name, const char *value,
                             const char *was, char **out)
{
    enum txn_isolation iso;
    double v;
    const char *b;
    switch (d->kind) {
    case SETTING_NAMES:
        if (text_ends_with(d->name, strlen(d->name), "_preload_libraries")) {
            TRY(preload_check(d->name, value));
        }
        break;
    case SETTING_TEXT:
    case SETTING_SWITCHES:
        break;
    case SETTING_BOOL:
        b = parse_bool(value);
        if (b == NULL) {
            return status_sql(INVALID, "22023", "parameter \"%s\" requires a Boolean value", name);
        }
        value = b;
        break;
    case SETTING_INT:
    case SETTING_REAL:
    case SETTING_TIME:
    case SETTING_MEMORY:
        TRY(parse_number(d, name, value, &v));
        *out = show_number(d, v);
        return NULL;
    case SETTING_ENUM:
        return check_enum(d, name, value, out);
    case SETTING_WORDS:
        TRY(check_words(d, name, value));
        break;
    case SETTING_FIXED:
        return status_sql(INVALID, "55P02", "parameter \"%s\" cannot be changed", d->name);
    case SETTING_ENCODING:
        return check_encoding(value, out);
    case SETTING_TIMEZONE:
        return check_zone(value, out);
    case SETTING_SEARCH_CONFIG:
        return check_search_config(name, value, out);
    case SETTING_DATESTYLE:
        return check_datestyle(value, was, out);
    case SETTING_ISOLATION:
        if (!settings_parse_isolation(slice_str(value), &iso)) {
            return bad_value(name, value);
        }
        value = settings_isolation_name(iso, settings_is_uncommitted(value));
        break;
    case SETTING_PAST:
        TRY(past_check(value));
        break;
    case SETTING_ROLE: /* identity.c judges it */
        break;
    }
    *out = mem_strdup(value);
    return NULL;
}

bool setting_is_mode(const char *name)
{
    return strcasecmp(name, "transaction_isolation") == 0 ||
           strcasecmp(name, "transaction_read_only") == 0 ||
           strcasecmp(name, "transaction_deferrable") == 0;
}
