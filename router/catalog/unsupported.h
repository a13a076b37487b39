/*
 * The functions, settings and system relations of PostgreSQL 17 and 18 that sherd does not have, with
 * the reasons. This is the only list of them. Errors quote it, the view sherd_unsupported shows it, and
 * test/integration/schema/test_unsupported.py fails unless it has exactly what is missing.
 *
 * Functions that SQL cannot call in PostgreSQL either are left out, such as those that take `internal`.
 * The test has the types, casts and collations.
 *
 *   U(functions, settings, relations, reason)
 *
 * Blanks separate the names, and a `*` in one stands for any text. A reason has no single quote.
 */
#ifndef ROUTER_CATALOG_UNSUPPORTED_H
#define ROUTER_CATALOG_UNSUPPORTED_H

#include "base/status.h"

/* clang-format off */
#define UNSUPPORTED_NAMES(U) \
    U("pg_copy_logical_replication_slot pg_get_replication_slots pg_stat_*_replication_slot", \
      "idle_replication_slot_timeout", "", \
      "Slots are not copied, and have no counters. The views pg_replication_slots and sherd_slots show them.") \
    U("pg_*physical_replication_slot pg_sync_replication_slots pg_*replication_origin* " \
      "pg_stat_*subscription* pg_stat_get_wal_senders " \
      "pg_promote pg_log_standby_snapshot pg_wal_replay_*", \
      "debug_logical_replication_streaming log_recovery_conflict_waits " \
      "log_replication_commands max_active_replication_origins max_*_per_subscription primary_slot_name " \
      "sync_replication_slots synchronized_standby_slots wal_receiver_* wal_retrieve_retry_interval", "", \
      "Shards are replicated by Raft, and there are no physical slots. The views sherd_nodes and " \
      "sherd_shards show the replicas. For a standby cluster, use \"sherd standby\".") \
    U("pg_backup_start pg_backup_stop pg_create_restore_point", \
      "archive_cleanup_command archive_library recovery_* restore_command", "", \
      "Use BACKUP and RESTORE, which can restore to a point in time.") \
    U("pg_switch_wal pg_split_walfile_name pg_wal_summary_contents pg_get_wal_resource_managers pg_stat_get_wal", \
      "wal_consistency_checking wal_decode_buffer_size wal_init_zero wal_recycle wal_summary_keep_time", "", \
      "Each shard has a Raft log, and there are no WAL files. " \
      "The metrics of a node describe its log and its checkpoints.") \
    U("pg_last_committed_xact pg_xact_commit_timestamp* pg_get_multixact_members", "", "", \
      "Rows do not store the IDs of transactions. Keep now() or pg_current_xact_id() in a column.") \
    U("pg_safe_snapshot_blocking_pids", "max_pred_locks_per_page max_pred_locks_per_relation", "", \
      "There are no predicate locks and no lock table of a fixed size. pg_blocking_pids() tells who holds up a session.") \
    U("brin_*summarize_* gin_clean_pending_list pg_column_toast_chunk_id pg_indexam_progress_phasename", \
      "allow_in_place_tablespaces autovacuum_vacuum_max_threshold autovacuum_worker_slots file_copy_method " \
      "data_sync_retry file_extend_method ignore_* zero_damaged_pages", "", \
      "Rows and index entries are stored in a key-value store, which has no pages, no TOAST and no vacuum.") \
    U("pg_ls_logdir pg_read_file pg_read_binary_file pg_rotate_logfile", "", "", \
      "SQL cannot read the files of a node. The console shows its log.") \
    U("pg_config", \
      "authentication_timeout config_file external_pid_file hba_file ident_file " \
      "oauth_validator_libraries ssl_c* ssl_dh_params_file ssl_ecdh_curve ssl_groups ssl_key_file ssl_p* " \
      "ssl_tls13_ciphers unix_socket_group unix_socket_permissions", \
      "pg_config", \
      "A node is configured by sherd.yaml, which also has the rules for logins and the folder of certificates.") \
    U("", "bonjour* gss_accept_delegation krb_*", "", "Bonjour, GSSAPI and Kerberos are not supported.") \
    U("", "event_source log_destination log_file* log_line_prefix " \
      "log_lock_failures log_rotation_* log_startup_progress_interval log_truncate_on_rotation syslog_*", "", \
      "The log of a node is configured by logger.yaml, and logins are recorded in the audit log.") \
    U("pg_*_backend_memory_contexts pg_stat_reset_slru", \
      "commit_timestamp_buffers dynamic_shared_memory_type huge_page_size huge_pages_status max_files_per_process max_notify_queue_pages " \
      "min_dynamic_shared_memory multixact_*_buffers notify_buffers remove_temp_files_after_crash restart_after_crash " \
      "num_os_semaphores send_abort_* serializable_buffers shared_memory_* *transaction_buffers", \
      "pg_backend_memory_contexts", \
      "A node is one process without shared memory. The view sherd_session_memory shows what its sessions use.") \
    U("", "io_max_* io_method io_workers", "", \
      "A node reads its files with threads of its own, and has no asynchronous I/O to show or to configure.") \
    U("", \
      "dynamic_library_path extension_control_path jit_*_support jit_dump_bitcode jit_provider " \
      "output_plugin_libraries", "", \
      "A node loads no libraries and compiles no queries. pg_available_extensions lists what is built in.") \
    U("pg_stat_get_activity pg_stat_get_io pg_get_aios pg_get_shmem_allocations* pg_ident_file_mappings " \
      "pg_hba_file_rules pg_prepared_statement pg_prepared_xact pg_timezone_abbrevs_*", "", "", \
      "Read the system view that PostgreSQL builds on this function, such as pg_stat_activity.") \
    U("pg_stat_reset_backend_stats pg_stat_have_stats pg_stat_reset_shared pg_stat_reset_single_function_counters", "", "", \
      "These figures are not collected. See pg_stat_statements and the metrics of the nodes.") \
    U("pg_mcv_list_items", "", "", \
      "The view pg_stats_ext shows the most common combinations.") \
    U("pg_get_object_address", "", "", \
      "This is not implemented. Use a cast such as regclass or regprocedure.") \
    U("unknownin unknownout unknownsend void_* " \
      "anycompatible*_out anycompatiblearray_send", "", "", \
      "Use a cast from or to text.") \
    U("float8_corr float8_covar_* float8_regr_* int*_avg_accum_inv int4_avg_combine int2int4_sum *_transfn " \
      "bytea_larger bytea_smaller record_larger record_smaller xmlconcat2", "", "", \
      "The built-in aggregate is not made of functions. Call it, or write a transition function in SQL.") \
    U("in_range bt*equalimage btoidvectorcmp btrecordimagecmp gin_cmp_tslexeme gin_compare_jsonb hash_aclitem* " \
      "gist_translate_cmptype_common hashbool* hashbytea* hashcid* hashdate* hashxid* timestamptz_hash* " \
      "spg_poly_quad_compress oidvectoreq oidvectorne oidvectorl* oidvectorg*", "", "", \
      "It supports an operator class of PostgreSQL. Use the comparison operators.") \
    U("*_to_xmlschema *_to_xml_and_xmlschema", "", "", \
      "XML Schema documents are not generated. table_to_xml() and query_to_xml() give the data.") \
    U("", "restrict_nonsystem_relation_kind", "", "This restriction is not implemented.") \
    U("pg_import_system_collations", "", "", "The collations come from ICU, and not from the operating system.") \
    U("pg_get_catalog_foreign_keys pg_settings_get_flags", "", "sql_features sql_implementation_info sql_parts sql_sizing", \
      "This describes PostgreSQL itself. The manual says which SQL sherd supports.") \
    U("aclinsert aclremove to_ascii xmlvalidate", "", "", \
      "In a UTF8 database, PostgreSQL also only raises an error for this. The extension unaccent removes accents.") \
    U("fmgr_*_validator plpgsql_validator postgresql_fdw_validator amvalidate " \
      "nameconcatoid pg_nextoid pg_stop_making_pinned_objects", \
      "allow_system_table_mods backtrace_functions debug_assertions debug_discard_caches debug_io_direct " \
      "p*_auth_delay trace_connection_negotiation", "_pg_foreign_* _pg_user_mappings data_type_privileges", \
      "It serves the internals of PostgreSQL or its developers.")
/* clang-format on */

enum unsupported_kind { UNSUPPORTED_FUNCTION, UNSUPPORTED_SETTING, UNSUPPORTED_RELATION };

/* For a name that was not found. NULL if the list does not have it. */
const char *unsupported_reason(enum unsupported_kind kind, const char *name);
/* 42704, with the reason if there is one. */
struct status *unrecognized_setting(const char *name);

#endif
