/* See row_xmin.h. */
#include "row_xmin.h"

#include "base/scoped.h"
#include "catalog/table.h"
#include "exec/read/point_read.h"
#include "sql/codec.h"
#include "txn/exempt_reads.h"
#include "txn/own_writes.h"

enum { FUNC_TXID_CURRENT = 2943 };

struct status *own_xmin(struct run *r, uint32_t *out)
{
    const struct plan_env *env = &r->x->env;
    struct datum id;
    TRY(env->hooks->function(env->session, env, func_by_id(FUNC_TXID_CURRENT), NULL, 0, r->arena,
                             &id));
    *out = (uint32_t)id.i;
    return NULL;
}

struct status *stored_xmin(struct run *r, const Sherd__V1__TableDesc *t, const struct datum *row,
                           uint32_t *out)
{
    SCOPED_BUF(key);
    bool is_own = false;
    TRY(table_index_key(t, t->indexes[0], row, &key));
    TRY(txn_has_written_key(r->f, r->x->txn, buf_slice(&key), t->id, t->version, &is_own));
    return is_own ? own_xmin(r, out) : stored_version(r, t, row, out);
}

struct status *stored_version(struct run *r, const Sherd__V1__TableDesc *t, const struct datum *row,
                              uint32_t *out)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(key);
    TRY(table_index_key(t, t->indexes[0], row, &key));
    struct fragment fr = point_read(a, t, buf_slice(&key), (int)t->n_columns);
    fr.row_columns[fr.nrow_columns++] =
        (struct row_column){.type = TYPE_XID, .typmod = -1, .is_version = true};
    struct batch_list rows = {0};
    TRY(materialize(r, a, txn_scan_exempt(a, r->x->txn, &fr, READ_ROW_IS_RECORDED), &rows));
    if (rows.rows == 0) {
        return status_new(CONFLICT, "could not serialize access due to concurrent delete");
    }
    *out = (uint32_t)rows.b[0]->cols[0][0].i;
    return NULL;
}
