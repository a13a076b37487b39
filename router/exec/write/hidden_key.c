/* See hidden_key.h. */
#include "hidden_key.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "metadata/node_slots.h"
#include "router/router.h"
#include "txn/exempt_reads.h"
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

int64_t hidden_key_of_row(const struct run *r, const Sherd__V1__TableDesc *t, int64_t drawn)
{
    const struct plan_env *env = &r->x->env;
    bool decides_order = t->sharding == SHERD__V1__SHARDING__SHARDING_HASH;
    return decides_order && env->hooks != NULL && env->hooks->hidden_key != NULL
               ? env->hooks->hidden_key(env->session, drawn)
               : drawn;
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

int64_t hidden_key_drawn_min(struct fiber *f, const struct router *router)
{
    return rowids_take(f, router, 1) / 2;
}

/* A column that has a value twice in a row is not going to be a key. */
static bool may_be_keys(const struct datum *values, int n, int64_t drawn_min)
{
    for (int i = 0; i < n; i++) {
        if (values[i].is_null || values[i].i <= INT64_MIN / 2 || values[i].i >= drawn_min ||
            (i > 0 && values[i].i == values[i - 1].i)) {
            return false;
        }
    }
    return true;
}

/* The places of the longest rising sequence of values above a bound. Returns its length. */
static int find_rising(struct arena *a, const struct datum *values, int n, int64_t above, int *out)
{
    int *before = ARENA_ARRAY(a, int, n), length = 0;
    for (int i = 0; i < n; i++) { /* out[k]: the lowest end of a sequence of k + 1 values */
        int low = length > 0 && values[out[length - 1]].i < values[i].i ? length : 0;
        for (int high = length; low < high;) {
            int middle = (low + high) / 2;
            if (values[out[middle]].i < values[i].i) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        if (values[i].i > above) {
            before[i] = low > 0 ? out[low - 1] : 0;
            out[low] = i;
            length += low == length;
        }
    }
    for (int k = length - 1; k > 0; k--) {
        out[k - 1] = before[out[k]];
    }
    return length;
}

/* How many of the rising values lie before a leap in their second half. Only the next batch could show
 * whether the others are strays. */
static int before_leap(const struct datum *values, const int *rising, int n)
{
    int64_t half = values[rising[n / 2]].i - values[rising[0]].i;
    int k = n / 2 + 1;
    while (k < n && values[rising[k]].i - values[rising[k - 1]].i <= half) {
        k++;
    }
    return k;
}

/* Makes the last of the keys free, if there is a gap before it. A row that comes late has left one. */
static bool close_gap(struct datum *keys, int n)
{
    int first = n - 1;
    while (first > 0 && keys[first].i - keys[first - 1].i == 1) {
        first--;
    }
    for (int i = first; first > 0 && i < n; i++) {
        keys[i].i--;
    }
    return first > 0;
}

static void give_keys(struct writer *w, const struct datum *values, struct datum *keys, int n,
                      const int *rising, int nrising)
{
    struct key_order *o = &w->keys;
    uint64_t least = (uint64_t)txn_run_least(w->r->x->env.router); /* 256; in tests, any */
    bool keeps_order = o->bytes < least * least * 512;
    int sure = o->strays > 0 ? before_leap(values, rising, nrising) : nrising;
    for (int i = 0, k = 0; i < n; i++) {
        bool is_rising = k < nrising && rising[k] == i;
        k += is_rising;
        if (is_rising && k <= sure && values[i].i > o->last_key) {
            keys[i].i = o->last_key = values[i].i;
        } else if (keeps_order && !is_rising && values[i].i < o->last_key && close_gap(keys, i)) {
            keys[i].i = o->last_key;
        } else if (keeps_order || (is_rising && k > sure)) {
            keys[i].i = ++o->last_key;
        }
    }
    o->last_value = values[rising[sure - 1]].i;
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
    TRY(materialize(r, w->a, txn_scan_exempt(w->a, r->x->txn, &fr, READ_CHOOSES_METHOD), &rows));
    *out = rows.rows == 0;
    return NULL;
}

/* The first batch of a load has many rows, or its size has ended it. Only a COPY counts with a single row. */
static bool begins_load(const struct writer *w, const struct batch *rows, int least)
{
    bool may_be_cut = rows->nrows > 1 || w->keys.allows_strays;
    return rows->nrows >= least ||
           (may_be_cut && batch_bytes(rows) >= (size_t)least * (size_t)least);
}

struct status *hidden_keys_follow(struct writer *w, struct batch *rows)
{
    struct router *router = w->r->x->env.router;
    struct key_order *o = &w->keys;
    int n = rows->nrows;
    if (w->t->rowid < 0 || o->draws_keys || w->early < EARLY_INSERTS || n == 0) {
        return NULL;
    }
    bool is_first = o->rows == 0;
    int least = txn_run_least(router); /* 256; in tests, any */
    bool may_begin =
        is_first && w->backlog == NULL && writer_count(w) == 0 && begins_load(w, rows, least);
    int source = !is_first || may_begin ? hidden_key_source(w->t->table) : -1;
    struct datum *keys = rows->cols[w->t->rowid];
    o->draws_keys = source < 0 || !may_be_keys(rows->cols[source], n, keys[0].i / 2);
    if (o->draws_keys) {
        return NULL;
    }
    SCOPED_ARENA(a);
    const struct datum *values = rows->cols[source];
    int *rising = ARENA_ARRAY(a, int, n);
    int nrising = find_rising(a, values, n, is_first ? INT64_MIN : o->last_value, rising);
    o->rows += (uint64_t)n;
    o->strays += (uint64_t)(n - nrising);
    uint64_t judged = o->rows > (uint64_t)least ? o->rows : (uint64_t)least;
    bool follows =
        nrising > 0 && o->strays <= (o->allows_strays ? judged / HIDDEN_KEY_STRAYS_ONE_IN : 0);
    TRY(follows && is_first ? claim_empty(w, &follows) : NULL);
    o->draws_keys = !follows;
    if (follows) {
        o->last_key = is_first ? values[rising[0]].i - rising[0] - 1 : o->last_key;
        give_keys(w, values, keys, n, rising, nrising);
    }
    return NULL;
}

bool hidden_key_is_stray(struct writer *w, const struct write_op *row)
{
    struct key_order *o = &w->keys;
    if (o->rows == 0 || o->draws_keys) {
        return false;
    }
    o->bytes += row->op.value.len;
    return row->row[row->t->rowid].i > o->last_key;
}
