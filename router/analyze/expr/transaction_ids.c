/* See transaction_ids.h. */
#include "transaction_ids.h"

#include "late_call.h"
#include "router/router.h"

struct status *xid_need_upgrade(const struct analyzer *z, const char *what)
{
    if (z->env->router == NULL ||
        version_has(meta_version(router_meta(z->env->router)), FEATURE_ROW_VERSIONS)) {
        return NULL;
    }
    return status_hint(status_new(UNSUPPORTED, "%s needs cluster version %u", what,
                                  version_of(FEATURE_ROW_VERSIONS)),
                       "Once all nodes run the new release, run \"sherd upgrade finish\".");
}

static bool is_snapshot(type_oid type)
{
    return type == TYPE_PG_SNAPSHOT || type == TYPE_TXID_SNAPSHOT;
}

struct status *xid_check_type(const struct analyzer *z, type_oid type)
{
    if (is_snapshot(type) || type == TYPE_PG_SNAPSHOT_ARRAY || type == TYPE_TXID_SNAPSHOT_ARRAY) {
        return need_feature(z, FEATURE_TXN_SNAPSHOTS);
    }
    return type == TYPE_XID8 || type == TYPE_XID8_ARRAY ? xid_need_upgrade(z, "type xid8") : NULL;
}

static bool is_new_function(const struct func_def *f)
{
    static const char *const names[] = {"has_parameter_privilege",   "pg_current_wal_flush_lsn",
                                        "pg_current_wal_insert_lsn", "pg_current_wal_lsn",
                                        "pg_wal_lsn_diff",           "txid_status"};
    if (f->result == TYPE_XID8 || f->args[0] == TYPE_XID8 ||
        (f->args[0] == TYPE_XID && f->needs_session)) {
        return true;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        if (f->name[0] == names[i][0] && strcmp(f->name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

struct status *xid_check_call(const struct analyzer *z, const struct func_def *f,
                              struct expr *const *args)
{
    if (is_snapshot(f->result) || (f->nargs > 0 && is_snapshot(f->args[f->nargs - 1]))) {
        z->q->names_snapshot |= f->needs_session;
        return need_feature(z, FEATURE_TXN_SNAPSHOTS);
    }
    if (!is_new_function(f)) {
        return NULL;
    }
    const struct var *v =
        f->args[0] == TYPE_XID && args[0]->kind == EXPR_COLUMN ? &z->q->vars[args[0]->index] : NULL;
    if ((v != NULL && v->table != NULL && v->table->table != NULL &&
         version_var(v->table->col_vars, v->table->table) == args[0]->index) ||
        (f->args[0] == TYPE_XID && is_catalog_row_version(args[0]))) {
        return status_hint(status_new(UNSUPPORTED, "the system column \"xmin\" has no age"),
                           "It only tells whether a row has changed. To find recent rows, store "
                           "pg_current_xact_id() or now() in a column.");
    }
    return xid_need_upgrade(z, arena_printf(z->a, "function %s()", f->name));
}
