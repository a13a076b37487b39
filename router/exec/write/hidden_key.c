/* See hidden_key.h. */
#include "hidden_key.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "metadata/node_slots.h"
#include "router/router.h"
#include "txn/txn_run.h"

#include <stdatomic.h>

/* Drawn keys: milliseconds | slot (9 bits) | counter (12 bits), rising on a router. So routers do
 * not draw each other's; one that is taken all the same (a clock was set back) is a conflict. */
int64_t rowids_take(struct fiber *f, const struct router *router, int n)
{
    enum { COUNTS = 1 << 12, NODES = CLUSTER_SIZE_MAX };
    static _Atomic uint64_t next; /* of all loops; simulated nodes share it, which does no harm */
    uint64_t now = (uint64_t)loop_wall_ms(fiber_loop(f)) * COUNTS, seen = next, first;
    do {
        first = now > seen ? now : seen;
        if (first % COUNTS + (uint64_t)n > COUNTS) {
            first += COUNTS - first % COUNTS;
        }
    } while (!atomic_compare_exchange_weak(&next, &seen, first + (uint64_t)n));
    uint32_t slot = node_slot(router_meta((struct router *)router), router_node_id(router));
    uint64_t head = first / COUNTS * NODES + slot % NODES;
    return (int64_t)((head * COUNTS + first % COUNTS) & INT64_MAX);
}

int64_t hidden_keys_draw(const struct run *r, const Sherd__V1__TableDesc *t, int n)
{
    const struct plan_env *env = &r->x->env;
    int64_t first = rowids_take(r->f, env->router, n);
    bool decides_order = t->sharding == SHERD__V1__SHARDING__SHARDING_HASH;
    return decides_order && env->hooks != NULL && env->hooks->hidden_keys != NULL
               ? env->hooks->hidden_keys(env->session, n, first)
               : first;
}

int hidden_key_source(const Sherd__V1__TableDesc *t)
{
    if (!t->hidden_primary_key || t->partition_key != NULL || t->colocate_with != 0 ||
        t->sharding == SHERD__V1__SHARDING__SHARDING_HASH) {
        return -1;
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        if ((c->type == TYPE_INT4 || c->type == TYPE_INT8) && !c->dropped && !c->is_virtual &&
            !table_is_hidden(t, c)) {
            return (int)i;
        }
    }
    return -1;
}

static bool are_rising(const struct datum *values, int n, int64_t above, int64_t below)
{
    for (int i = 0; i < n; i++) {
        if (values[i].is_null || values[i].i <= above) {
            return false;
        }
        above = values[i].i;
    }
    return above < below;
}

static struct status *claim_empty(struct writer *w, bool *out)
{
    const Sherd__V1__TableDesc *t = w->t->table;
    struct run *r = w->r;
    struct datum lowest = datum_int(INT64_MIN);
    SCOPED_BUF(key);
    TRY(index_prefix_key(t, t->indexes[0], 1, &lowest, &key));
    TRY(txn_try_lock(r->f, r->x->txn, w->a, buf_slice(&key), t->id, t->version, out));
    if (!*out) {
        return NULL;
    }
    struct fragment fr = {.table_id = t->id,
                          .index_id = t->indexes[0]->index_id,
                          .schema_version = t->version,
                          .nrow_columns = w->t->ncolumns,
                          .row_columns = w->t->row_columns,
                          .limit = 1};
    struct batch_list rows = {0};
    fr.spans = index_spans(w->a, t, t->indexes[0], &fr.nspans);
    TRY(materialize(r, w->a, txn_scan_newest(w->a, r->x->txn, &fr), &rows));
    *out = rows.rows == 0;
    return NULL;
}

struct status *hidden_keys_follow(struct writer *w, struct batch *rows)
{
    struct router *router = w->r->x->env.router;
    if (w->t->rowid < 0 || w->draws_keys || w->early < EARLY_INSERTS) {
        return NULL;
    }
    bool is_first = w->backlog == NULL && writer_count(w) == 0;
    bool follows = !is_first || (txn_has_runs(router) && rows->nrows >= txn_run_least(router));
    int source = follows ? hidden_key_source(w->t->table) : -1;
    follows = source >= 0 &&
              are_rising(rows->cols[source], rows->nrows, is_first ? INT64_MIN : w->last_key,
                         rows->cols[w->t->rowid][0].i / 2);
    TRY(follows && is_first ? claim_empty(w, &follows) : NULL);
    w->draws_keys = !follows;
    if (follows) {
        rows->cols[w->t->rowid] = rows->cols[source];
        w->last_key = rows->cols[source][rows->nrows - 1].i;
    }
    return NULL;
}
