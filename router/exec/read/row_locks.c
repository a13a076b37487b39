/*
 * See row_locks.h. The rows of a batch are locked by a locking read of their primary keys, one
 * request for each table or partition and shard. A row that this read does not return has been
 * deleted or, with SKIP LOCKED, is locked by another transaction or has changed (plan/claims.h).
 */
#include "row_locks.h"

#include "analyze/analyze.h"
#include "analyze/partition_tree.h"
#include "base/buggify.h"
#include "base/scoped.h"
#include "cleared_rows.h"
#include "demand.h"
#include "exec/write/pipeline.h"
#include "plan/effects.h"
#include "plan/row_locks.h"
#include "plan/subselects/late_locks.h"
#include "plan/subselects/watched_locks.h"
#include "singly.h"
#include "sql/operator_impl.h"
#include "txn/claim.h"

enum row_state { ROW_WANTED, ROW_LOCKED, ROW_DROPPED };

/* The locking of one table's rows in one batch. */
struct locking {
    struct run *r;
    struct arena *a;
    const struct row_lock *l;
    struct batch *rows;
    enum row_state *states; /* by row */
    bool *has_changed;      /* by row: it has got new values */
    uint64_t snapshot; /* of a claim that is validated: no candidate was read before it; else 0 */
};

/* The table itself, or one of its partitions. */
struct stored_table {
    const Sherd__V1__TableDesc *desc;
    const int *from_root; /* NULL for the table itself */
};

static int batch_column(const struct locking *k, struct stored_table t, int ordinal)
{
    int root = t.from_root != NULL ? t.from_root[ordinal] : ordinal;
    return root < 0 ? -1 : k->l->columns[root];
}

/* The id of the table that stores the row, or 0 for the NULLs that an outer join has added. */
static uint32_t stored_in(const struct locking *k, int row)
{
    const struct row_lock *l = k->l;
    int ordinal =
        l->tree != NULL ? l->tree->tableoid : (int)l->table->indexes[0]->columns[0]->ordinal;
    const struct datum *d = &k->rows->cols[l->columns[ordinal]][row];
    if (d->is_null) {
        return 0;
    }
    return l->tree != NULL ? (uint32_t)d->i : l->table->id;
}

static struct stored_table stored_table_of(const struct row_lock *l, uint32_t id)
{
    if (l->tree == NULL) {
        return (struct stored_table){l->table, NULL};
    }
    const struct partition *leaf = partition_leaf(l->tree, id);
    return (struct stored_table){leaf->table, leaf->from_root};
}

static struct status *point_of(const struct locking *k, struct stored_table t, int row,
                               struct datum *values, struct key_span *out)
{
    const Sherd__V1__IndexDesc *primary = t.desc->indexes[0];
    for (size_t i = 0; i < primary->n_columns; i++) {
        int ordinal = (int)primary->columns[i]->ordinal;
        values[ordinal] = k->rows->cols[batch_column(k, t, ordinal)][row];
    }
    SCOPED_BUF(key);
    TRY(table_index_key(t.desc, primary, values, &key));
    buf_put_u8(&key, 0);
    TRY(arena_reserve(k->a, 2 * key.len));
    struct slice end = arena_copy(k->a, buf_slice(&key));
    *out =
        (struct key_span){.start = slice_make(end.data, end.len - 1), .end = end, .is_point = true};
    return NULL;
}

static bool is_decoded(const struct locking *k, struct stored_table t, int ordinal)
{
    int root = t.from_root != NULL ? t.from_root[ordinal] : ordinal;
    if (k->l->rechecks) {
        return batch_column(k, t, ordinal) >= 0;
    }
    return k->snapshot != 0 && root >= 0 && k->l->is_read[root];
}

/* The read gives the columns that a recheck needs or that a claim validates, and then the key. */
static struct fragment *locking_read(const struct locking *k, struct stored_table t,
                                     enum lock_wait wait, const struct span_list *spans)
{
    struct fragment *fr = ARENA_NEW(k->a, struct fragment);
    *fr = (struct fragment){.table_id = t.desc->id,
                            .index_id = t.desc->indexes[0]->index_id,
                            .schema_version = t.desc->version,
                            .usable_from = t.desc->indexes[0]->usable_from,
                            .nspans = spans->n,
                            .spans = spans->spans,
                            .columns = ARENA_ARRAY(k->a, int, t.desc->n_columns + 1),
                            .with_key = true,
                            .limit = -1,
                            .lock = k->l->mode,
                            .lock_wait = wait,
                            .is_claimed = lock_claims(k->l->mode, k->l->wait),
                            .is_joined = !k->l->rechecks && k->l->mode != LOCK_NONE};
    fr->row_columns = table_row_columns(k->a, t.desc, &fr->nrow_columns);
    for (int c = 0; c < (int)t.desc->n_columns; c++) {
        if (is_decoded(k, t, c)) {
            fr->columns[fr->ncolumns++] = c;
        }
    }
    return fr;
}

static struct status *take_values(const struct locking *k, struct stored_table t,
                                  const struct fragment *fr, const struct batch *locked, int from,
                                  int row)
{
    for (int c = 0; k->l->rechecks && c < fr->ncolumns; c++) {
        struct datum *have = &k->rows->cols[batch_column(k, t, fr->columns[c])][row];
        const struct datum *now = &locked->cols[c][from];
        if (!datum_is_identical(locked->types[c], have, now)) {
            TRY(arena_reserve(k->a, now->is_null ? 0 : now->len));
            *have = datum_copy(k->a, locked->types[c], now);
            k->has_changed[row] = true;
        }
    }
    return NULL;
}

/* Locks the wanted rows of [first, end) that lie in the same partition as the first one. */
static struct status *lock_stored(const struct locking *k, int first, int end, enum lock_wait wait)
{
    uint32_t id = stored_in(k, first);
    struct stored_table t = stored_table_of(k->l, id);
    struct datum *values = ARENA_ARRAY(k->a, struct datum, t.desc->n_columns);
    struct span_list spans = {.a = k->a};
    struct key_set keys;                         /* of each key, the last row with it, plus one */
    int *same_key = ARENA_ARRAY(k->a, int, end); /* the row before with that key, plus one */
    key_set_init(&keys, k->a);
    for (int row = first; row < end; row++) {
        if (k->states[row] != ROW_WANTED || stored_in(k, row) != id) {
            continue;
        }
        struct key_span point;
        int *last;
        TRY(point_of(k, t, row, values, &point));
        if (key_set_add(&keys, point.start, &last)) {
            span_add(&spans, point);
        }
        same_key[row] = *last;
        *last = row + 1;
        k->states[row] = ROW_DROPPED;
    }
    spans_sort(&spans);
    const struct fragment *fr = locking_read(k, t, wait, &spans);
    struct op *op = txn_scan(k->a, k->r->x->txn, fr, true);
    if (k->snapshot != 0 && (wait == LOCK_SKIP || k->l->mode == LOCK_NONE) && !k->l->is_ordered) {
        txn_scan_at(op, k->snapshot);
    }
    op = op_cleared_rows(k->r, k->a, op);
    struct batch *b = NULL;
    struct status *st = op_next(k->r->f, op, &b);
    while (st == NULL && b != NULL) {
        for (int i = 0; i < b->nrows && st == NULL; i++) {
            const int *last = key_set_find(&keys, datum_slice(&b->cols[fr->ncolumns][i]));
            for (int at = last != NULL ? *last : 0; at != 0 && st == NULL; at = same_key[at - 1]) {
                k->states[at - 1] = ROW_LOCKED;
                st = take_values(k, t, fr, b, i, at - 1);
            }
        }
        if (st == NULL) {
            st = op_next(k->r->f, op, &b);
        }
    }
    op_close(op);
    return st;
}

static struct status *lock_range(const struct locking *k, int first, int end, enum lock_wait wait)
{
    for (int row = first; row < end; row++) {
        if (k->states[row] == ROW_WANTED && stored_in(k, row) == 0) {
            k->states[row] = ROW_LOCKED;
        } else if (k->states[row] == ROW_WANTED) {
            TRY(lock_stored(k, row, end, wait));
        }
    }
    return NULL;
}

/* Locks all rows of the range without waiting. If that fails, it leaves none of them locked. */
static struct status *try_lock_range(const struct locking *k, int first, int end, bool *out_locked)
{
    struct txn *txn = k->r->x->txn;
    size_t size = sizeof(*k->states) * (size_t)(end - first);
    enum row_state *before = memcpy(arena_alloc(k->a, size), k->states + first, size);
    uint64_t savepoint = txn_savepoint(txn);
    struct status *st = lock_range(k, first, end, LOCK_SKIP);
    *out_locked = st == NULL;
    for (int row = first; row < end; row++) {
        *out_locked &= before[row - first] != ROW_WANTED || k->states[row] == ROW_LOCKED;
    }
    if (!*out_locked && (st == NULL || st->code == STATUS_CONFLICT)) {
        status_free(st);
        memcpy(k->states + first, before, size);
        st = txn_rollback_to(k->r->f, txn, savepoint);
    }
    txn_release(txn, savepoint);
    return st;
}

/* A shard locks in key order. Applications avoid deadlocks with ORDER BY, so nothing that comes
 * later in that order may be held during a wait. Halving the range finds the row to wait for. */
static struct status *lock_in_order(const struct locking *k, int first, int end)
{
    if (end - first == 1) {
        return lock_range(k, first, end, LOCK_WAIT);
    }
    bool is_locked = false;
    TRY(try_lock_range(k, first, end, &is_locked));
    if (is_locked) {
        return NULL;
    }
    int middle = first + (end - first) / 2;
    TRY(lock_in_order(k, first, middle));
    return lock_in_order(k, middle, end);
}

static struct locking locking_make(struct run *r, struct arena *a, struct batch *rows)
{
    return (struct locking){.r = r,
                            .a = a,
                            .rows = rows,
                            .states = ARENA_ARRAY(a, enum row_state, rows->nrows),
                            .has_changed = ARENA_ARRAY(a, bool, rows->nrows)};
}

struct status *row_locks_for_merge(struct run *r, const struct plan_write *pw, enum lock_mode mode,
                                   struct batch *rows)
{
    SCOPED_ARENA(a);
    struct locking k = locking_make(r, a, rows);
    k.l = &(struct row_lock){
        .table = pw->t.table, .tree = pw->t.tree, .mode = mode, .columns = pw->old_cols};
    TRY(lock_range(&k, 0, rows->nrows, LOCK_WAIT));
    for (int row = 0; row < rows->nrows; row++) {
        if (k.states[row] != ROW_LOCKED) {
            return concurrent_update();
        }
    }
    return NULL;
}

/* ---- the operator ---- */

struct locker {
    struct op_base base;
    struct run *r;
    const struct pnode *n;
    struct batch *input;
    int at;                        /* the first row of the input that has not been looked at */
    uint64_t snapshot;             /* as in struct locking */
    const struct expr *claim_test; /* NULL unless it is to be validated */
    const int64_t *demand;         /* or NULL */
};

static struct status *recheck(const struct locking *k, const struct expr *test, int row, bool *out)
{
    struct eval_ctx eval = k->r->eval;
    struct datum passes;
    eval.arena = k->a;
    TRY(expr_eval(&eval, test, k->rows, &row, 1, &passes));
    *out = !passes.is_null && passes.i != 0;
    return NULL;
}

/* Sets *out to the next `count` rows of the input, without those that could not be locked. */
static struct status *lock_next(struct locker *o, int count, struct batch **out)
{
    struct arena *a = op_scratch(&o->base);
    struct batch *rows;
    int *sel;
    TRY(batch_sel(a, count, &sel));
    for (int i = 0; i < count; i++) {
        sel[i] = o->at++;
    }
    TRY(batch_select(a, o->input, sel, count, &rows));
    struct locking k = locking_make(o->r, a, rows);
    k.snapshot = o->snapshot;
    bool has_joined = false;
    for (k.l = o->n->row_locks; k.l != NULL; k.l = k.l->next) {
        if (k.l->mode == LOCK_NONE && k.snapshot == 0) {
            break;
        }
        has_joined |= k.l->mode == LOCK_NONE;
        for (int row = 0; row < count; row++) {
            k.states[row] = k.states[row] == ROW_DROPPED ? ROW_DROPPED : ROW_WANTED;
        }
        TRY(k.l->is_ordered ? lock_in_order(&k, 0, count) : lock_range(&k, 0, count, k.l->wait));
    }
    if (has_joined &&
        txn_start(o->r->x->txn) != k.snapshot) { /* They were read too late for W12. */
        TRY(txn_check_reads(o->r->f, o->r->x->txn));
    }
    int kept = 0;
    for (int row = 0; row < count; row++) {
        bool passes = k.states[row] == ROW_LOCKED;
        if (passes && k.has_changed[row] && o->n->filter != NULL) {
            TRY(recheck(&k, o->n->filter, row, &passes));
        }
        if (passes && o->claim_test != NULL && !bug_on(BUG_CLAIM_UNCHECKED)) {
            TRY(recheck(&k, o->claim_test, row, &passes));
        }
        if (passes) {
            sel[kept++] = row;
        }
    }
    *out = kept == count ? rows : NULL;
    return kept > 0 && kept < count ? batch_select(a, rows, sel, kept, out) : NULL;
}

static struct status *locker_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct locker *o = CONTAINER_OF(base, struct locker, base);
    *out = NULL;
    while (*out == NULL) {
        TRY(op_turn(f, base));
        if (o->input == NULL || o->at == o->input->nrows) {
            o->at = 0;
            TRY(op_next(f, base->inputs[0], &o->input));
            if (o->input == NULL) {
                return NULL;
            }
            continue;
        }
        int count = o->input->nrows - o->at;
        if (o->demand != NULL && *o->demand < count) {
            count = (int)*o->demand;
        }
        TRY(lock_next(o, count, out));
    }
    return NULL;
}

/* ---- late locks ---- */

/* Each row is looked at when it is asked for, because the row before it may have led to its change. */
struct unchanged {
    struct op_base base;
    struct run *r;
    const struct row_lock *locks;
};

static struct status *is_changed(const struct unchanged *o, struct batch *row, bool *out)
{
    SCOPED_ARENA(a);
    struct locking k = {.r = o->r, .a = a, .rows = row};
    *out = false;
    for (k.l = o->locks; k.l != NULL && !*out; k.l = k.l->next) {
        for (const struct late_join *j = o->r->plan->effects->late_joins; j != NULL; j = j->next) {
            TRY(j->col_vars == k.l->rel->col_vars ? parts_begin(o->r, j->write) : NULL);
        }
        if (k.l->is_late && stored_in(&k, 0) != 0) {
            struct stored_table t = stored_table_of(k.l, stored_in(&k, 0));
            struct key_span point;
            TRY(point_of(&k, t, 0, ARENA_ARRAY(a, struct datum, t.desc->n_columns), &point));
            *out = parts_have_changed(o->r, point.start);
        }
    }
    return NULL;
}

static struct status *unchanged_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    for (bool omits = true; omits;) {
        omits = false;
        TRY(op_next(f, base->inputs[0], out));
        TRY(*out != NULL ? is_changed(CONTAINER_OF(base, struct unchanged, base), *out, &omits)
                         : NULL);
    }
    return NULL;
}

static struct op *op_unchanged(struct run *r, struct arena *a, const struct pnode *n, struct op *in)
{
    for (const struct row_lock *l = n->row_locks; l != NULL; l = l->next) {
        if (l->is_late) {
            struct unchanged *o = op_alloc(a, sizeof(*o), in->ncols, in->types, unchanged_run);
            o->base.inputs[0] = op_singly(a, in);
            o->r = r;
            o->locks = l;
            return &o->base.op;
        }
    }
    return in;
}

/* ---- watched locks ---- */

struct watcher {
    struct op_base base;
    struct run *r;
    const struct lock_watch *watch;
    const struct row_lock *lock;
};

static struct status *watcher_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct watcher *o = CONTAINER_OF(base, struct watcher, base);
    TRY(op_next(f, base->inputs[0], out));
    SCOPED_ARENA(a);
    struct locking k = {.r = o->r, .a = a, .l = o->lock, .rows = *out};
    for (int row = 0; *out != NULL && row < (*out)->nrows; row++) {
        if (stored_in(&k, row) != 0) {
            struct stored_table t = stored_table_of(k.l, stored_in(&k, row));
            struct key_span point;
            TRY(point_of(&k, t, row, ARENA_ARRAY(a, struct datum, t.desc->n_columns), &point));
            TRY(parts_note_read(o->r, o->watch, point.start));
        }
    }
    return NULL;
}

/* How the node's rows stand for those of the watched table; NULL if it does not lock that. */
static const struct row_lock *watched_lock(const struct query *q, struct arena *a,
                                           const struct pnode *n, const struct lock_watch *w)
{
    if (n->kind == P_LOCK) {
        const struct row_lock *l = n->row_locks;
        while (l != NULL && l->rel->col_vars != w->col_vars) {
            l = l->next;
        }
        return l;
    }
    const struct rel *read = n->ncols > 0 ? q->vars[n->vars[0]].table : NULL;
    if (read == NULL || read->col_vars != w->col_vars) {
        return NULL;
    }
    const struct fragment *fr = &n->scan->fragment;
    int *columns = ARENA_ARRAY(a, int, n->scan->table->n_columns);
    for (int i = 0; i < (int)n->scan->table->n_columns; i++) {
        columns[i] = layout_find(fr->ncolumns, fr->columns, i);
    }
    struct row_lock *l = ARENA_NEW(a, struct row_lock);
    *l = (struct row_lock){.table = n->scan->table, .columns = columns};
    return l;
}

struct op *op_watched(struct run *r, struct arena *a, const struct pnode *n, struct op *in)
{
    const struct effects *e = r->plan->effects;
    for (const struct lock_watch *w = e != NULL ? e->watches : NULL; w != NULL; w = w->next) {
        const struct row_lock *l = watched_lock(r->plan->q, a, n, w);
        if (l == NULL) {
            continue;
        }
        struct watcher *o = op_alloc(a, sizeof(*o), in->ncols, in->types, watcher_run);
        o->base.inputs[0] = in;
        o->r = r;
        o->watch = w;
        o->lock = l;
        in = &o->base.op;
    }
    return in;
}

struct status *row_locks_open(struct run *r, struct arena *a, const struct pnode *n,
                              struct op **out)
{
    uint64_t snapshot = 0;
    if (n->row_locks->is_read != NULL && txn_isolation(r->x->txn) == TXN_SERIALIZABLE) {
        TRY(txn_read_timestamp(r->f, r->x->txn, &snapshot));
    }
    struct op *in = NULL;
    TRY(run_open(r, a, n->left, &in));
    in = input_in_order(r, a, n, in);
    struct locker *o = op_alloc(a, sizeof(*o), in->ncols, in->types, locker_run);
    o->base.inputs[0] = in;
    o->r = r;
    o->n = n;
    o->snapshot = snapshot;
    o->claim_test = snapshot != 0 ? n->row_locks->claim_test : NULL;
    o->demand = demand_on(r, n);
    *out = op_watched(r, a, n, op_unchanged(r, a, n, &o->base.op));
    return NULL;
}
