/*
 * What a second run may do with each function and statement that reaches a session's state.
 *
 * A *second run* is a retry of a statement (again.c), which includes a procedure that resumes at
 * its last COMMIT, or a replay of a transaction (replay.c). It is correct only if it finds the
 * session as the first run did, and if it changes nothing that the client already knows. So all
 * state is declared in declared_state.h, and the functions and statements that reach it are listed
 * here. One that is not listed may run only once. test/tidy/check_session_state.py fails if a field
 * or a built-in function that needs the session is missing.
 *
 * A block with exception handlers undoes what ROLLBACK TO undoes (savepoint.c). What it leaves, such
 * as currval(), a second run of the whole statement restores like everything else.
 */
#include "declared.h"

#include "session/forward/guest.h"
#include "session/session_internal.h"

#include <pg_query/pg_query.pb-c.h>

#include <stdlib.h>
#include <string.h>

enum second_run {
    ONCE,       /* Neither its statement nor its transaction may run again. */
    NO_REPLAY,  /* Its statement may be retried, but its transaction is not replayed. */
    READS,      /* It only reads tables, the catalog, or declared fields. */
    READS_HERE, /* The same, but of this node or connection, so no other node can run it. */
    RESTORED,   /* It changes RESTORED fields. */
    COMPARED,   /* It changes COMPARED fields. */
    VARIES,     /* It may run again, but need not give the same, so moves wait for it. */
    SLEEPS,     /* It only takes time, which the test switches do not spend twice. */
};

struct function_rule {
    const char *name;
    enum second_run rule;
};

/* All built-in functions that need the session, sorted by name. The rows of the other functions say
 * whether they are repeatable (sql/functions/func_rows.h). */
/* clang-format off */
static const struct function_rule function_rules[] = {
    {"_pg_index_position", READS}, {"_pg_schema_name", READS}, {"age", READS}, {"array_in", READS},
    {"col_description", READS}, {"connectby", READS}, {"crosstab", READS}, {"crosstab2", READS},
    {"crosstab3", READS}, {"crosstab4", READS}, {"current_catalog", READS},
    {"current_database", READS}, {"current_query", RESTORED}, {"current_role", READS},
    {"current_schema", READS}, {"current_schemas", READS}, {"current_setting", READS},
    {"current_user", READS}, {"currtid2", READS_HERE}, {"currval", RESTORED}, {"cursor_to_xml", READS_HERE},
    {"database_to_xml", READS}, {"domain_in", READS}, {"enum_in", READS}, {"getdatabaseencoding", READS},
    {"has_any_column_privilege", READS}, {"has_column_privilege", READS},
    {"has_database_privilege", READS}, {"has_function_privilege", READS},
    {"has_language_privilege", READS}, {"has_largeobject_privilege", READS},
    {"has_parameter_privilege", READS},
    {"has_schema_privilege", READS}, {"has_sequence_privilege", READS},
    {"has_table_privilege", READS}, {"has_tablespace_privilege", READS},
    {"has_type_privilege", READS}, {"inet_client_addr", READS_HERE}, {"inet_client_port", READS_HERE},
    {"inet_server_addr", READS_HERE}, {"inet_server_port", READS_HERE},
    {"insert_username", READS}, {"lastval", RESTORED},
    {"lo_close", RESTORED}, {"lo_creat", VARIES}, {"lo_create", VARIES}, {"lo_export", ONCE},
    {"lo_from_bytea", VARIES}, {"lo_get", RESTORED}, {"lo_import", VARIES}, {"lo_lseek", RESTORED},
    {"lo_lseek64", RESTORED}, {"lo_open", RESTORED}, {"lo_put", RESTORED}, {"lo_tell", RESTORED},
    {"lo_tell64", RESTORED}, {"lo_truncate", RESTORED}, {"lo_truncate64", RESTORED},
    {"lo_unlink", RESTORED}, {"loread", RESTORED}, {"lowrite", RESTORED}, {"moddatetime", READS},
    {"multirange_in", READS}, {"mxid_age", READS}, {"nextval", RESTORED}, {"obj_description", READS},
    {"pg_advisory_lock", COMPARED}, {"pg_advisory_lock_shared", COMPARED},
    {"pg_advisory_unlock", NO_REPLAY}, {"pg_advisory_unlock_all", NO_REPLAY},
    {"pg_advisory_unlock_shared", NO_REPLAY}, {"pg_advisory_xact_lock", RESTORED},
    {"pg_advisory_xact_lock_shared", RESTORED}, {"pg_backend_pid", READS_HERE}, {"pg_basetype", READS},
    {"pg_blocking_pids", VARIES}, {"pg_cancel_backend", ONCE}, {"pg_clear_attribute_stats", VARIES},
    {"pg_clear_relation_stats", VARIES}, {"pg_client_encoding", READS},
    {"pg_collation_is_visible", READS}, {"pg_column_is_updatable", READS},
    {"pg_conf_load_time", VARIES}, {"pg_conversion_is_visible", READS},
    {"pg_create_logical_replication_slot", ONCE},
    {"pg_current_snapshot", VARIES},
    {"pg_current_wal_flush_lsn", VARIES}, {"pg_current_wal_insert_lsn", VARIES},
    {"pg_current_wal_lsn", VARIES}, {"pg_current_xact_id", RESTORED},
    {"pg_current_xact_id_if_assigned", VARIES}, {"pg_database_size", VARIES},
    {"pg_describe_object", READS}, {"pg_drop_replication_slot", ONCE},
    {"pg_event_trigger_table_rewrite_oid", READS},
    {"pg_event_trigger_table_rewrite_reason", READS}, {"pg_export_snapshot", NO_REPLAY},
    {"pg_extension_config_dump", NO_REPLAY},
    {"pg_filenode_relation", READS}, {"pg_function_is_visible", READS},
    {"pg_get_constraintdef", READS}, {"pg_get_expr", READS}, {"pg_get_function_arg_default", READS},
    {"pg_get_function_arguments", READS}, {"pg_get_function_identity_arguments", READS},
    {"pg_get_function_result", READS}, {"pg_get_function_sqlbody", READS},
    {"pg_get_functiondef", READS}, {"pg_get_indexdef", READS},
    {"pg_get_partition_constraintdef", READS}, {"pg_get_partkeydef", READS},
    {"pg_get_publication_tables", READS},
    {"pg_get_ruledef", READS}, {"pg_get_sequence_data", VARIES}, {"pg_get_serial_sequence", READS},
    {"pg_get_statisticsobjdef", READS}, {"pg_get_statisticsobjdef_columns", READS},
    {"pg_get_statisticsobjdef_expressions", READS},
    {"pg_get_triggerdef", READS}, {"pg_get_userbyid", READS}, {"pg_get_viewdef", READS},
    {"pg_has_role", READS}, {"pg_identify_object", READS}, {"pg_identify_object_as_address", READS},
    {"pg_index_column_has_property", READS},
    {"pg_index_has_property", READS}, {"pg_indexam_has_property", READS},
    {"pg_indexes_size", VARIES}, {"pg_input_error_info", READS}, {"pg_input_is_valid", READS},
    {"pg_is_in_recovery", READS}, {"pg_is_other_temp_schema", READS},
    {"pg_is_wal_replay_paused", READS}, {"pg_isolation_test_session_is_blocked", VARIES},
    {"pg_jit_available", READS}, {"pg_last_wal_receive_lsn", READS},
    {"pg_last_wal_replay_lsn", READS}, {"pg_last_xact_replay_timestamp", READS},
    {"pg_listening_channels", READS_HERE}, {"pg_logical_emit_message", VARIES},
    
    {"pg_logical_slot_get_binary_changes", ONCE}, {"pg_logical_slot_get_changes", ONCE},
    {"pg_logical_slot_peek_binary_changes", VARIES}, {"pg_logical_slot_peek_changes", VARIES},
    {"pg_my_temp_schema", READS},
    {"pg_notification_queue_usage", VARIES}, {"pg_notify", COMPARED},
    {"pg_opclass_is_visible", READS}, {"pg_operator_is_visible", READS},
    {"pg_opfamily_is_visible", READS}, {"pg_partition_ancestors", READS},
    {"pg_partition_root", READS}, {"pg_partition_tree", READS}, {"pg_postmaster_start_time", READS_HERE},
    {"pg_relation_filenode", READS}, {"pg_relation_filepath", READS},
    {"pg_relation_is_publishable", READS}, {"pg_relation_is_updatable", READS},
    {"pg_relation_size", VARIES}, {"pg_reload_conf", VARIES},
    {"pg_replication_slot_advance", ONCE},
    {"pg_restore_attribute_stats", VARIES}, {"pg_restore_relation_stats", VARIES},
    {"pg_sequence_last_value", VARIES}, {"pg_sleep", SLEEPS}, {"pg_sleep_for", SLEEPS},
    {"pg_sleep_until", SLEEPS}, {"pg_stat_clear_snapshot", READS_HERE}, {"pg_stat_force_next_flush", READS_HERE},
    {"pg_stat_get_dead_tuples", VARIES}, {"pg_stat_get_live_tuples", VARIES},
    {"pg_stat_get_numscans", VARIES}, {"pg_stat_reset", NO_REPLAY},
    {"pg_stat_reset_single_table_counters", NO_REPLAY},
    {"pg_stat_statements_reset", NO_REPLAY}, {"pg_statistics_obj_is_visible", READS},
    {"pg_table_is_visible", READS}, {"pg_table_size", VARIES}, {"pg_tablespace_location", READS},
    {"pg_tablespace_size", VARIES}, {"pg_terminate_backend", ONCE},
    {"pg_total_relation_size", VARIES}, {"pg_trigger_depth", READS},
    {"pg_try_advisory_lock", COMPARED}, {"pg_try_advisory_lock_shared", COMPARED},
    {"pg_try_advisory_xact_lock", RESTORED}, {"pg_try_advisory_xact_lock_shared", RESTORED},
    {"pg_ts_config_is_visible", READS}, {"pg_ts_dict_is_visible", READS},
    {"pg_ts_parser_is_visible", READS}, {"pg_ts_template_is_visible", READS},
    {"pg_type_is_visible", READS}, {"pg_xact_status", VARIES}, {"query_to_xml", READS},
    {"range_in", READS}, {"record_in", READS}, {"regclass", READS},
    {"regclassout", READS}, {"regnamespace", READS}, {"regnamespaceout", READS}, {"regrole", READS},
    {"regroleout", READS}, {"row_security_active", READS}, {"schema_to_xml", READS},
    {"session_user", READS},
    {"set_config", COMPARED}, {"setseed", RESTORED}, {"setval", NO_REPLAY},
    {"sherd_add_extension", ONCE},
    {"sherd_cancel_job", ONCE}, {"sherd_cron_caller", READS_HERE}, {"sherd_cron_changed", NO_REPLAY},
    {"sherd_cron_next", READS}, {"sherd_current_of", RESTORED}, {"sherd_extension_path", READS},
    {"sherd_pin_plan", ONCE},
    {"sherd_remove_extension", ONCE},
    {"sherd_snapshot", VARIES}, {"sherd_system_identifier", READS}, {"sherd_transaction_id", VARIES},
    {"sherd_transaction_status", VARIES}, {"sherd_unblock", ONCE}, {"sherd_unpin_plan", ONCE},
    {"shobj_description", READS}, {"suppress_redundant_updates_trigger", READS},
    {"system_user", READS_HERE}, {"table_to_xml", READS},
    {"to_regclass", READS}, {"to_regcollation", READS}, {"to_regnamespace", READS}, {"to_regoper", READS},
    {"to_regoperator", READS}, {"to_regproc", READS}, {"to_regprocedure", READS},
    {"to_regrole", READS}, {"to_regtypemod", READS}, {"tsvector_update_trigger", READS},
    {"tsvector_update_trigger_column", READS}, {"txid_current", RESTORED},
    {"txid_current_if_assigned", VARIES}, {"txid_current_snapshot", VARIES},
    {"txid_status", VARIES}, {"user", READS},
    {"version", READS},
};
/* clang-format on */

static enum second_run rule_of_statement(const struct session *s, const struct parsed *p, int i)
{
    const PgQuery__Node *n = parsed_node(p, i);
    /* A replay does not repeat the client's own PREPARE or DISCARD, but only that of stored code. */
    enum second_run once_in_code = s->inner.depth > 0 ? ONCE : RESTORED;
    switch (n != NULL ? (int)n->node_case : 0) {
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
    case PG_QUERY__NODE__NODE_DEALLOCATE_STMT:
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
        return once_in_code;
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
    case PG_QUERY__NODE__NODE_TRANSACTION_STMT:
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
    case PG_QUERY__NODE__NODE_FETCH_STMT:
    case PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT:
        return RESTORED;
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT:
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
    case PG_QUERY__NODE__NODE_NOTIFY_STMT:
        return COMPARED;
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
    case PG_QUERY__NODE__NODE_EXECUTE_STMT:
    case PG_QUERY__NODE__NODE_COPY_STMT:
    case PG_QUERY__NODE__NODE_DO_STMT:
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
        return READS;
    case PG_QUERY__NODE__NODE_STRING: /* BACKUP, RESTORE and their like */
        return ONCE;
    default:
        break;
    }
    enum stmt_kind kind = parsed_kind(p, i);
    if (kind == STMT_QUERY || kind == STMT_UNSUPPORTED) { /* The latter is only refused. */
        return READS;
    }
    return kind == STMT_DDL ? NO_REPLAY : ONCE;
}

static struct status *protect_txn(struct fiber *f, struct session *s)
{
    if (s->txn == NULL) {
        return NULL;
    }
    txn_cannot_rerun(s->txn);
    return txn_protect(f, s->txn);
}

static struct status *protect_step(struct fiber *f, struct attempt *a)
{
    attempt_try(a, NULL);
    return protect_txn(f, a->s);
}

struct status *declared_last_replay(struct session *s)
{
    if (s->replay.count == 0 || s->replay.is_given_up) {
        return NULL;
    }
    if (s->attempt != NULL || s->inner.depth > 0) {
        return protect_txn(fiber_current(), s);
    }
    struct attempt own = {.s = s, .step = protect_step, .rungs = 1U << AGAIN_REPLAY};
    return again_run(fiber_current(), &own);
}

/* may_replay_here: the caller holds nothing of the transaction that a replay would free. */
static struct status *apply(struct session *s, enum second_run rule, bool may_replay_here)
{
    if (rule == VARIES) {
        replay_doubt(s);
    } else if (rule == SLEEPS) {
        force_exempt(s);
    }
    if (rule != ONCE && rule != NO_REPLAY) {
        return NULL;
    }
    if (s->replay.is_running) { /* The first run did not come this way. */
        replay_give_up(s);
        return replay_differs();
    }
    TRY(may_replay_here || s->attempt != NULL ? declared_last_replay(s) : NULL);
    if (rule == ONCE) {
        /* A statement that is alone can still make up for a lost workspace by a retry. */
        TRY(s->attempt != NULL ? protect_txn(fiber_current(), s) : NULL);
        again_forbid(s);
    } else if (s->replay.first != NULL || s->attempt == NULL) {
        replay_give_up(s);
    }
    return NULL;
}

static int by_name(const void *name, const void *rule)
{
    return strcmp(name, ((const struct function_rule *)rule)->name);
}

/* These change only state that goes to a guest and back (forward/carried.h), or check that themselves. */
static bool is_carried(const char *name)
{
    return strcmp(name, "nextval") == 0 || strcmp(name, "currval") == 0 ||
           strcmp(name, "lastval") == 0 || strcmp(name, "set_config") == 0;
}

static bool is_for_guests(const struct parsed *p, int i)
{
    const PgQuery__Node *n = parsed_node(p, i);
    enum stmt_kind kind = parsed_kind(p, i);
    return kind == STMT_QUERY || kind == STMT_TXN || kind == STMT_DO ||
           (n != NULL && (n->node_case == PG_QUERY__NODE__NODE_VARIABLE_SET_STMT ||
                          n->node_case == PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT));
}

struct status *declared_function(struct session *s, const char *name)
{
    const struct function_rule *found =
        bsearch(name, function_rules, sizeof(function_rules) / sizeof(function_rules[0]),
                sizeof(function_rules[0]), by_name);
    if (session_is_guest(s) && (found == NULL || found->rule != READS) &&
        (guest_runs_read(s) || !is_carried(name))) {
        return guest_decline(s);
    }
    return apply(s, found != NULL ? found->rule : ONCE, false);
}

struct status *declared_once(struct session *s)
{
    TRY(guest_decline(s));
    return apply(s, ONCE, false);
}

struct status *declared_statement(struct session *s, const struct parsed *p, int i)
{
    TRY(session_is_guest(s) && !is_for_guests(p, i) ? guest_decline(s) : NULL);
    TRY(parsed_kind(p, i) == STMT_TXN ? guest_may_control(s, p, i) : NULL);
    return apply(s, rule_of_statement(s, p, i), true);
}
