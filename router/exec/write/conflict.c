/*
 * ON CONFLICT as a source of the row pipeline. The proposed rows pass its first half. Then their keys
 * in the arbiter indexes are looked up, and each row is inserted, dropped, or updates the row that it
 * has met. What the statement has deleted and put so far lies over the stored keys (pending.h).
 *
 * DO UPDATE locks the rows that it meets. DO NOTHING only waits for whoever is deleting them. If a key
 * appears between the lookup and the insert, that is a conflict, and the statement runs again.
 *
 * Many rows go batch by batch, each written before the next is looked up.
 */
#include "pipeline.h"

#include "analyze/analyze.h"
#include "analyze/implication.h"
#include "backlog.h"
#include "base/check.h"
#include "base/scoped.h"
#include "bulk/sorter.h"
#include "changed.h"
#include "exclusion.h"
#include "exec/read/bindings.h"
#include "exec/read/cleared_rows.h"
#include "exec/read/singly.h"
#include "pending.h"
#include "plan/effects.h"
#include "router/router.h"
#include "sql/codec.h"
#include "sql/spill.h"
#include "write_buffer.h"

enum { LOOK_UP_ROWS = 16384, AT_ONCE_ROWS = 4096, AT_ONCE_BYTES = 4 << 20 };

enum { KEY_FREE = 0, KEY_WRITTEN = -1 }; /* by this statement */

struct existing {
    struct key_set keys; /* index key -> row number + 1 */
    int n, cap;
    struct datum **rows;
};

/* The table that stores some of the proposed rows: the statement's own, or a leaf of it. */
struct target {
    struct writer w; /* for its keys; gathers nothing */
    int n;
    struct datum **rows;           /* in its layout */
    bool *is_arbiter;              /* by index */
    struct exclusion **exclusions; /* by index; NULL: no arbiter of that kind */
};

struct proposal {
    const struct row_change *change;
    int i; /* in it */
    struct target *target;
    struct datum *stored;
};

/* Proposed rows that are looked up together. */
struct upsert {
    struct pipeline *p;
    int n;
    struct proposal *proposals;
    struct existing existing;
    struct sorter *met; /* gets the keys of the rows that DO UPDATE meets; or NULL */
};

/* ---- looking up ---- */

/* Whether another row may have this one's key in the index. */
static struct status *can_conflict(struct writer *w, const struct index_write *ix,
                                   struct datum *row, bool *out)
{
    *out = index_excludes(ix->desc, row);
    return *out ? row_is_indexed(w, ix, row, out) : NULL;
}

/* The key of the row in the arbiter index; false: it cannot conflict (a NULL). */
static struct status *arbiter_key(struct writer *w, const struct index_write *ix, struct datum *row,
                                  struct buf *out, bool *can)
{
    buf_clear(out);
    TRY(can_conflict(w, ix, row, can));
    return *can ? table_index_key(w->t->table, ix->desc, row, out) : NULL;
}

static void choose_lock(enum conflict_action action, struct fragment *fr)
{
    if (action == CONFLICT_UPDATE) {
        fr->lock = LOCK_NO_KEY_UPDATE; /* the write takes the stronger lock if a key changes */
    } else {
        fr->lock = LOCK_KEY_SHARE;
        fr->lock_wait = LOCK_WAIT_WRITERS;
    }
}

static struct status *existing_add(struct existing *ex, struct writer *w,
                                   const struct index_write *ix, struct datum *row)
{
    SCOPED_BUF(key);
    bool can;
    int *slot;
    TRY(arbiter_key(w, ix, row, &key, &can)); /* it may have changed while its lock was awaited */
    if (!can || !key_set_add(&ex->keys, buf_slice(&key), &slot)) {
        return NULL;
    }
    if (ex->n == ex->cap) {
        int cap = ex->cap == 0 ? 16 : ex->cap * 2;
        ex->rows = arena_grow(w->a, ex->rows, sizeof(*ex->rows) * (size_t)ex->cap,
                              sizeof(*ex->rows) * (size_t)cap);
        ex->cap = cap;
    }
    ex->rows[ex->n++] = row;
    *slot = ex->n;
    return NULL;
}

/* Reads the rows of the table that have one of the keys in this index. */
static struct status *look_up(struct writer *w, const struct index_write *iw, int n,
                              struct datum **rows, enum conflict_action action,
                              struct existing *out)
{
    struct run *r = w->r;
    const Sherd__V1__IndexDesc *ix = iw->desc;
    struct arena *a = r->arena;
    const struct table_write *t = w->t;
    struct span_list spans = {.a = a};
    SCOPED_BUF(key);
    for (int i = 0; i < n; i++) {
        TRY(run_turn(r, i));
        bool can;
        TRY(arbiter_key(w, iw, rows[i], &key, &can));
        if (!can) {
            continue;
        }
        struct slice start = arena_copy(a, buf_slice(&key));
        buf_put_u8(&key, 0);
        span_add(&spans, (struct key_span){.start = start,
                                           .end = arena_copy(a, buf_slice(&key)),
                                           .is_point = true});
    }
    if (spans.n == 0) {
        return NULL;
    }
    spans_sort(&spans);
    struct fragment *fr = ARENA_NEW(a, struct fragment);
    fr->table_id = t->table->id;
    fr->index_id = ix->index_id;
    fr->schema_version = t->table->version;
    fr->usable_from = ix->usable_from;
    fr->is_lookup = !ix->primary;
    fr->row_place = index_row_place(t->table, ix);
    fr->nrow_columns = t->ncolumns;
    fr->row_columns = t->row_columns;
    fr->columns = ARENA_ARRAY(a, int, t->ncolumns + 1);
    for (int c = 0; c < t->ncolumns; c++) {
        fr->columns[c] = c;
    }
    fr->ncolumns = t->ncolumns;
    fr->limit = -1;
    choose_lock(action, fr);
    fr->nspans = spans.n;
    fr->spans = spans.spans;
    struct batch_list found = {0};
    TRY(materialize(r, a, op_cleared_rows(r, a, txn_scan(a, r->x->txn, fr, false)), &found));
    for (int i = 0; i < found.n; i++) {
        TRY(rows_virtual(r, t, a, found.b[i]));
        for (int k = 0; k < found.b[i]->nrows; k++) {
            TRY(existing_add(out, w, iw, row_of(a, found.b[i], k)));
        }
    }
    return NULL;
}

/* NULL: the constraint is not about this row. */
static struct status *exclusion_key(struct writer *w, const struct index_write *ix,
                                    struct datum *row, struct datum **out)
{
    bool has;
    TRY(row_is_indexed(w, ix, row, &has));
    struct datum *key = ARENA_ARRAY(w->a, struct datum, ix->desc->n_columns);
    for (size_t i = 0; i < ix->desc->n_columns; i++) {
        key[i] = row[ix->desc->columns[i]->ordinal];
        has &= !key[i].is_null;
    }
    *out = has ? key : NULL;
    return NULL;
}

static struct status *look_around(struct target *g, const struct index_write *ix,
                                  const struct pending *pending, struct exclusion **out)
{
    int nwritten = 0, n = 0;
    for (const struct pending_exclusion *e = pending->exclusions; e != NULL; e = e->next) {
        nwritten += e->index_oid == ix->desc->oid;
    }
    struct datum **keys = ARENA_ARRAY(g->w.a, struct datum *, nwritten + g->n + 1);
    for (const struct pending_exclusion *e = pending->exclusions; e != NULL; e = e->next) {
        keys[n] = e->key;
        n += e->index_oid == ix->desc->oid;
    }
    for (int i = 0; i < g->n; i++) {
        TRY(run_turn(g->w.r, i));
        TRY(exclusion_key(&g->w, ix, g->rows[i], &keys[n]));
        n += keys[n] != NULL;
    }
    TRY(exclusion_open(g->w.r, g->w.t->table, ix->desc, n, keys, pending, out));
    for (int i = 0; i < nwritten; i++) {
        TRY(exclusion_take(*out, keys[i]));
    }
    return NULL;
}

static struct status *look_up_all(struct upsert *u, struct target *g)
{
    const struct dml *d = u->p->w.upsert;
    const struct table_write *t = g->w.t;
    g->is_arbiter = ARENA_ARRAY(g->w.a, bool, t->nindexes);
    g->exclusions = ARENA_ARRAY(g->w.a, struct exclusion *, t->nindexes);
    for (int i = 0; i < t->nindexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i].desc;
        if (ix->state != SHERD__V1__INDEX_STATE__INDEX_PUBLIC ||
            !is_arbiter(g->w.r, d, t->table, ix)) {
            continue;
        }
        if (index_is_exclusion(ix)) {
            TRY(look_around(g, &t->indexes[i], u->p->w.pending, &g->exclusions[i]));
        }
        g->is_arbiter[i] = ix->unique && !(ix->primary && t->rowid >= 0); /* no user's key */
        for (int from = 0; g->is_arbiter[i] && from < g->n; from += LOOK_UP_ROWS) {
            int some = g->n - from < LOOK_UP_ROWS ? g->n - from : LOOK_UP_ROWS;
            TRY(look_up(&g->w, &t->indexes[i], some, g->rows + from, d->conflict, &u->existing));
        }
    }
    return NULL;
}

/* Shares the rows out to the tables that store them, and reads what they may meet there. */
static struct status *find_targets(struct upsert *u)
{
    struct run *r = &u->p->batch;
    const struct table_write *t = &u->p->pw->t;
    struct arena *a = r->arena;
    struct target **targets = ARENA_ARRAY(a, struct target *, t->nleaves + 1);
    for (int i = 0; i < u->n; i++) {
        struct proposal *x = &u->proposals[i];
        TRY(run_turn(r, i));
        struct stored_row row = pipeline_new_row(u->p, x->change, x->i);
        struct target **g = &targets[t->tree != NULL ? row.t - t->leaves : 0];
        if (*g == NULL) {
            *g = ARENA_NEW(a, struct target);
            (*g)->w = (struct writer){.r = r, .t = row.t, .a = a};
        }
        (*g)->n++;
        x->target = *g;
        x->stored = row.values;
    }
    for (int i = 0; i < u->n; i++) {
        struct target *g = u->proposals[i].target;
        if (g->rows == NULL) {
            g->rows = ARENA_ARRAY(a, struct datum *, g->n);
            g->n = 0;
        }
        g->rows[g->n++] = u->proposals[i].stored;
    }
    for (int i = 0; i <= t->nleaves; i++) {
        TRY(targets[i] != NULL ? look_up_all(u, targets[i]) : NULL);
    }
    return NULL;
}

/* ---- deciding ---- */

/* What is under the key now: KEY_FREE, KEY_WRITTEN, or a value of existing.keys. */
static int key_holder(const struct upsert *u, struct slice key)
{
    int state = pending_state(u->p->w.pending, key);
    if (state != 0) {
        return (state & PENDING_PUT) != 0 ? KEY_WRITTEN : KEY_FREE;
    }
    const int *slot = key_set_find(&u->existing.keys, key);
    return slot != NULL ? *slot : KEY_FREE;
}

/* What the row meets in the first arbiter where it meets something. */
static struct status *find_keys(const struct upsert *u, const struct proposal *x, int *out)
{
    struct target *g = x->target;
    SCOPED_BUF(key);
    *out = KEY_FREE;
    for (int i = 0; i < g->w.t->nindexes && *out == KEY_FREE; i++) {
        const struct index_write *ix = &g->w.t->indexes[i];
        struct datum *values = NULL;
        bool can = false, is_excluded = false;
        TRY(g->exclusions[i] != NULL ? exclusion_key(&g->w, ix, x->stored, &values) : NULL);
        TRY(values != NULL ? exclusion_is_taken(g->exclusions[i], values, &is_excluded) : NULL);
        TRY(g->is_arbiter[i] ? arbiter_key(&g->w, ix, x->stored, &key, &can) : NULL);
        *out = can ? key_holder(u, buf_slice(&key)) : is_excluded ? KEY_WRITTEN : KEY_FREE;
    }
    return NULL;
}

static void set_xmax(struct run *r, const struct plan_write *pw, bool is_updated)
{
    const struct query *q = r->plan->q;
    if (pw->dml->xmax != NULL) {
        slot_bind(r, q->vars[pw->dml->xmax->index].slot, datum_int(is_updated), binding_new(r));
    }
}

static struct status *conflict_twice(void)
{
    return status_hint(status_sql(INVALID, "21000",
                                  "ON CONFLICT DO UPDATE command cannot affect row a second time"),
                       "Ensure that no rows proposed for insertion within the same command have "
                       "duplicate constrained values.");
}

static struct status *do_insert(struct upsert *u, const struct proposal *x)
{
    struct target *g = x->target;
    for (int i = 0; i < g->w.t->nindexes; i++) {
        struct datum *values = NULL;
        if (g->exclusions[i] != NULL) {
            TRY(exclusion_key(&g->w, &g->w.t->indexes[i], x->stored, &values));
        }
        TRY(values != NULL ? exclusion_take(g->exclusions[i], values) : NULL);
    }
    set_xmax(&u->p->batch, u->p->pw, false);
    return pipeline_apply(u->p, x->change, x->i, 1);
}

/* What SET and WHERE of DO UPDATE read: the existing row, then the proposed one. */
static struct batch *both_rows(struct arena *a, const struct batch *old, const struct proposal *x)
{
    int n = old->ncols;
    struct batch *both = ARENA_NEW(a, struct batch);
    *both = (struct batch){.ncols = n * 2, .nrows = 1, .cap = 1, .arena = a};
    both->cols = ARENA_ARRAY(a, struct datum *, both->ncols + 1);
    both->types = ARENA_ARRAY(a, uint32_t, both->ncols + 1);
    for (int c = 0; c < n; c++) {
        both->types[c] = both->types[n + c] = old->types[c];
        both->cols[c] = old->cols[c];
        both->cols[n + c] = &x->change->new_rows->cols[c][x->i];
    }
    return both;
}

/* In steps, only the shard knows whether the statement or its triggers have written the row. */
static struct status *check_not_written(struct run *r, const struct table_write *t, struct slice key)
{
    struct txn_write lock = {.kind = SHERD__V1__OP_KIND__OP_LOCK,
                             .key = key,
                             .lock = LOCK_NO_KEY_UPDATE,
                             .if_unchanged = true};
    struct txn_write_result result;
    TRY(txn_write(r->f, r->x->txn, r->arena, &lock, 1, t->table->id, t->table->version, false,
                  &result));
    return result.failed ? conflict_twice() : NULL;
}

/* DO UPDATE of one existing row by one proposed row. */
static struct status *do_update(struct upsert *u, const struct proposal *x, struct datum *stored)
{
    struct pipeline *p = u->p;
    struct run *r = &p->batch;
    const struct plan_write *pw = p->pw;
    struct stored_row was = {x->target->w.t, stored};
    struct status *st = NULL;
    struct slice key = writer_key(&x->target->w, was.t->indexes[0].desc, stored, &st);
    TRY(st);
    int *is_changed = NULL;
    if (p->changed != NULL) {
        key_set_add(&p->changed->keys, key, &is_changed);
    }
    if (pending_state(p->w.pending, key) != 0 || (is_changed != NULL && *is_changed)) {
        return conflict_twice();
    }
    TRY(p->buffer != NULL ? check_not_written(r, was.t, key) : NULL);
    TRY(u->met != NULL ? sorter_add(r->f, u->met, &(struct sorted){.key = key}) : NULL);
    struct row_change c = {
        .event = PLAN_UPDATE, .nsets = pw->nsets, .sets = pw->sets, .stays_in = was.t};
    c.old_rows = batch_of_row(r->arena, pw->t.table, row_of_stored(&pw->t, r->arena, was));
    c.input = both_rows(r->arena, c.old_rows, x);
    TRY(pipeline_may_see(p, c.input)); /* WHERE must not see a hidden row */
    if (pw->conflict_where != NULL) {
        struct datum d;
        TRY(expr_eval(&r->eval, pw->conflict_where, c.input, NULL, 1, &d));
        if (d.is_null || d.i == 0) {
            return NULL;
        }
    }
    if (is_changed != NULL && *is_changed) {
        return NULL; /* a sub-select of WHERE has run another part, which has changed the row */
    }
    if (is_changed != NULL) {
        *is_changed = true;
    }
    TRY(pipeline_prepare(p, &c));
    if (is_changed != NULL && c.is_skipped) {
        *is_changed = false;
    }
    set_xmax(r, pw, true);
    return pipeline_apply(p, &c, 0, 1);
}

static struct status *propose(struct upsert *u, const struct batch_list *list)
{
    struct run *r = &u->p->batch;
    TRY(arena_reserve(r->arena, 2 * list->rows * sizeof(struct proposal)));
    u->proposals = ARENA_ARRAY(r->arena, struct proposal, list->rows + 1);
    for (int i = 0; i < list->n; i++) {
        TRY(run_turn(r, i * BATCH_ROWS));
        struct row_change *c = ARENA_NEW(r->arena, struct row_change);
        *c = (struct row_change){.event = PLAN_INSERT, .new_rows = inserted_rows(u->p, list->b[i])};
        TRY(pipeline_prepare(u->p, c));
        for (int k = 0; k < c->new_rows->nrows && !c->is_skipped; k++) {
            u->proposals[u->n++] = (struct proposal){.change = c, .i = k};
        }
    }
    return NULL;
}

static struct status *upsert_rows(struct pipeline *p, const struct batch_list *list,
                                  struct sorter *met)
{
    struct upsert u = {.p = p, .met = met};
    key_set_init(&u.existing.keys, p->batch.arena);
    TRY(propose(&u, list));
    TRY(write_buffer_send(p->buffer));
    struct txn_view *view = txn_use_view(p->batch.x->txn, NULL); /* it meets what was written too */
    struct status *st = find_targets(&u);
    txn_use_view(p->batch.x->txn, view);
    TRY(st);
    for (int i = 0; i < u.n; i++) {
        const struct proposal *x = &u.proposals[i];
        int hit;
        TRY(run_turn(&p->batch, i));
        TRY(find_keys(&u, x, &hit));
        if (hit == KEY_FREE) {
            TRY(do_insert(&u, x));
        } else if (p->pw->dml->conflict == CONFLICT_UPDATE) {
            TRY(hit == KEY_WRITTEN ? conflict_twice() : do_update(&u, x, u.existing.rows[hit - 1]));
        }
    }
    return NULL;
}

/* ---- many rows ---- */

/* written, for DO UPDATE: keys of rows as they are met, and with a value as they are written. The
 * writer keeps the checks for the end. */
static struct status *insert_batch(struct pipeline *p, struct batch *in, struct sorter *written)
{
    struct writer *w = &p->w;
    TRY(pipeline_begin_batch(p, in, &in));
    w->pending = pending_create(w->a); /* earlier batches are in the shards */
    TRY(upsert_rows(p, &(struct batch_list){.n = 1, .b = &in, .rows = (uint64_t)in->nrows},
                    written));
    for (const struct op_chunk *c = w->phases[PHASE_PUT].first; c != NULL; c = c->next) {
        for (int i = 0; i < c->n && p->pw->dml->conflict == CONFLICT_UPDATE; i++) {
            if (c->ops[i].index == c->ops[i].t->indexes) {
                struct sorted item = {.key = c->ops[i].op.key, .value = slice_str("w")};
                TRY(sorter_add(w->r->f, written, &item));
            }
        }
    }
    TRY(writer_flush_phases(w, PHASE_DELETE, PHASE_PUT, false));
    w->pending = NULL;
    return writer_move(w);
}

/* No row is met after it was written. Equal keys leave the sorter as they came. */
static struct status *check_written_once(struct run *r, struct sorter *written)
{
    struct buf last = {0};
    const struct sorted *x = NULL;
    struct status *st = sorter_next(r->f, written, &x);
    for (int i = 1; st == NULL && x != NULL; i = i % BATCH_ROWS + 1) {
        st = slice_eq(x->key, buf_slice(&last)) ? conflict_twice() : run_turn(r, i);
        buf_clear(&last);
        buf_put(&last, x->key.data, x->value.len > 0 ? x->key.len : 0);
        st = st == NULL ? sorter_next(r->f, written, &x) : st;
    }
    buf_deinit(&last);
    return st;
}

static struct status *insert_batches(struct pipeline *p, const struct batch_list *first,
                                     struct op *rest, struct sorter *written)
{
    struct run *r = p->w.r;
    struct batch *b;
    TRY(writer_move(&p->w));
    for (int i = 0; i < first->n; i++) {
        TRY(insert_batch(p, first->b[i], written));
    }
    TRY(op_next(r->f, rest, &b));
    while (b != NULL) {
        TRY(insert_batch(p, b, written));
        TRY(op_next(r->f, rest, &b));
    }
    return check_written_once(r, written);
}

/* Reads the input to its end; *io_in then gives its rows from a file. */
static struct status *spool(struct run *r, struct op **io_in)
{
    struct spill *s = ARENA_NEW(r->arena, struct spill);
    struct batch *b;
    spill_init(s, r->arena);
    struct tape *tape = tape_create(s, (*io_in)->ncols, (*io_in)->types);
    TRY(op_next(r->f, *io_in, &b));
    while (b != NULL) {
        TRY(tape_put_batch(r->f, tape, b));
        TRY(op_next(r->f, *io_in, &b));
    }
    op_close(*io_in);
    *io_in = op_tape(r->arena, tape);
    return tape_flush(r->f, tape);
}

/* Nothing may see what earlier batches have written. The input can be read first, but the sub-selects
 * of DO UPDATE cannot. */
static bool may_go_in_batches(const struct run *r, const struct plan_write *pw)
{
    if (reads_own_table(r, pw)) {
        return !write_selects_own_table(r->plan->q, pw) && temp_owner() != NULL;
    }
    return !r->closes_ctes || temp_owner() != NULL;
}

static struct status *insert_all(struct pipeline *p, struct op **io_in, bool may_send)
{
    struct run *r = p->w.r;
    struct batch_list first = {0};
    size_t bytes = 0;
    may_send = may_send && may_go_in_batches(r, p->pw);
    bool may_borrow = may_send && !reads_own_table(r, p->pw) && !r->closes_ctes;
    while ((first.rows <= AT_ONCE_ROWS && bytes < AT_ONCE_BYTES) || !may_send) {
        struct batch *b;
        TRY(op_next(r->f, *io_in, &b));
        if (b == NULL) {
            return upsert_rows(p, &first, NULL);
        }
        size_t size = batch_bytes(b);
        TRY(arena_reserve(r->arena, size));
        bytes += size;
        /* The batch that fills the list is written before the input moves on. */
        TRY(bytes < AT_ONCE_BYTES || !may_borrow ? batch_deep_copy(r->arena, b, &b) : NULL);
        batch_list_add(r->arena, &first, b);
    }
    TRY(may_borrow ? NULL : spool(r, io_in));
    if (r->closes_ctes && !write_has_subselect(p->pw)) {
        close_ctes(r);
    }
    struct sorter *written = sorter_create(NULL);
    struct status *st = insert_batches(p, &first, *io_in, written);
    sorter_destroy(written);
    return st;
}

/* ---- in steps ---- */

static struct status *upsert_one(struct pipeline *p, const struct batch *row)
{
    struct batch *in;
    TRY(pipeline_begin_batch(p, row, &in));
    p->w.pending = pending_create(p->w.a);
    TRY(upsert_rows(p, &(struct batch_list){.n = 1, .b = &in, .rows = 1}, NULL));
    TRY(write_buffer_send(p->buffer));
    TRY(writer_flush(&p->w, false)); /* it knows which refusal is a lost race */
    return pipeline_end_batch(p);
}

/* Keeps the arbiters that the conflict target means with this execution's parameters. */
static struct status *choose_arbiters(struct pipeline *p)
{
    const struct dml *d = p->pw->dml;
    if (d->arbiter_where == NULL || p->w.upsert != d) {
        return NULL;
    }
    struct run *r = p->w.r;
    struct status *st = NULL;
    struct expr *where = bind_expr(r, r->arena, d->arbiter_where, &st);
    TRY(st);
    struct dml *chosen = ARENA_NEW(r->arena, struct dml);
    *chosen = *d;
    chosen->narbiters = 0;
    chosen->arbiters = ARENA_ARRAY(r->arena, const Sherd__V1__IndexDesc *, d->narbiters);
    for (int i = 0; i < d->narbiters; i++) {
        if (d->arbiter_predicates[i] == NULL ||
            conditions_imply(1, &where, d->arbiter_predicates[i], NULL)) {
            chosen->arbiters[chosen->narbiters++] = d->arbiters[i];
        }
    }
    p->w.upsert = chosen;
    return chosen->narbiters > 0 ? NULL : no_arbiter();
}

struct status *feed_next_upsert(struct pipeline *p, struct op *in, bool *out_end)
{
    struct batch *b = NULL;
    ASSERT(p->buffer != NULL);
    TRY(choose_arbiters(p));
    TRY(op_next(p->w.r->f, in, &b));
    *out_end = b == NULL;
    return b != NULL ? pipeline_each_step(p, b, upsert_one) : NULL;
}

static struct status *insert_stepwise(struct pipeline *p, struct op *in)
{
    for (bool is_end = false; !is_end;) {
        TRY(feed_next_upsert(p, in, &is_end));
    }
    return NULL;
}

struct status *feed_upserts(struct pipeline *p, struct op *in, bool may_send)
{
    struct run *r = p->w.r;
    struct status *st = choose_arbiters(p);
    if (p->buffer == NULL && run_keeps_order(r) && p->pw->input->rows > 1) {
        in = op_gather(r->arena, in);
    }
    if (st == NULL) {
        st = p->buffer != NULL ? insert_stepwise(p, in) : insert_all(p, &in, may_send);
    }
    op_close(in);
    return st;
}
