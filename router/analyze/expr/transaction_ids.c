/* See transaction_ids.h. */
#include "transaction_ids.h"

#include "late_call.h"

static bool is_snapshot(type_oid type)
{
    return type == TYPE_PG_SNAPSHOT || type == TYPE_TXID_SNAPSHOT;
}

/* The timestamp of a LATEST read is of the present only for the keys that it reads (R2). */
static bool gives_timestamp(const struct func_def *f)
{
    return f->needs_session &&
           (strcmp(f->name, "sherd_snapshot") == 0 || strcmp(f->name, "pg_export_snapshot") == 0);
}

struct status *xid_check_call(const struct analyzer *z, const struct func_def *f,
                              struct expr *const *args)
{
    z->q->names_snapshot |= gives_timestamp(f);
    if (is_snapshot(f->result) || (f->nargs > 0 && is_snapshot(f->args[f->nargs - 1]))) {
        z->q->names_snapshot |= f->needs_session;
        return NULL;
    }
    if (f->args[0] != TYPE_XID || !f->needs_session) {
        return NULL;
    }
    const struct var *v = args[0]->kind == EXPR_COLUMN ? &z->q->vars[args[0]->index] : NULL;
    if ((v != NULL && v->table != NULL && v->table->table != NULL &&
         version_var(v->table->col_vars, v->table->table) == args[0]->index) ||
        is_catalog_row_version(args[0])) {
        return status_hint(status_new(UNSUPPORTED, "the system column \"xmin\" has no age"),
                           "It only tells whether a row has changed. To find recent rows, store "
                           "pg_current_xact_id() or now() in a column.");
    }
    return NULL;
}
