/*
 * ON CONFLICT: rows whose key is there already are looked up before anything is written, locked
 * when they are to be updated. Rows without a match are inserted as usual; if one of their keys
 * appears in between, the insert is refused as a whole and everything is looked up again; a
 * transaction that cannot see the newcomer gets 40001.
 *
 * Many rows go batch by batch, each written before the next is looked up.
 */
#include "exec.h"

#include "analyze/analyze.h"
#include "backlog.h"
#include "base/check.h"
#include "bulk/sorter.h"
#include "exclusion.h"
#include "policies.h"
#include "routing.h"
#include "sql/codec.h"
#include "sql/spill.h"

enum { TRIES = 3, LOOK_UP_ROWS = 16384, AT_ONCE_ROWS = 4096, AT_ONCE_BYTES = 4 << 20 };

enum { KEY_FREE = 0, KEY_WRITTEN = -1 }; /* by this statement */

struct existing {
    struct key_set keys; /* index key -> row number + 1, or one of those */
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

/* Whether another row may have this one's key in the index. */
static struct status *can_conflict(struct writer *w, const struct index_write *ix,
                                   struct datum *row, bool *out)
{
    *out = index_excludes(ix->desc, row);
    return *out ? row_is_indexed(w, ix, row, out) : NULL;
}

/* Reads the rows of the table that have one of the keys in this index. */
static struct status *look_up(struct writer *w, const struct index_write *iw, int n,
                              struct datum **rows, enum lock_mode lock, struct existing *out)
{
    struct run *r = w->r;
    const Sherd__V1__IndexDesc *ix = iw->desc;
    struct arena *a = r->arena;
    const struct table_write *t = w->t;
    struct span_list spans = {.a = a};
    for (int i = 0; i < n; i++) {
        TRY(run_turn(r, i));
        bool can;
        TRY(can_conflict(w, iw, rows[i], &can));
        if (!can) {
            continue;
        }
        struct buf key = {0};
        TRY(table_index_key(t->table, ix, rows[i], &key));
        struct slice start = arena_copy(a, buf_slice(&key));
        buf_put_u8(&key, 0);
        span_add(&spans, (struct key_span){.start = start,
                                           .end = arena_copy(a, buf_slice(&key)),
                                           .is_point = true});
        buf_deinit(&key);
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
    fr->is_apart = t->table->colocate_with != 0;
    fr->nrow_columns = t->ncolumns;
    fr->row_columns = t->row_columns;
    fr->columns = ARENA_ARRAY(a, int, t->ncolumns + 1);
    for (int c = 0; c < t->ncolumns; c++) {
        fr->columns[c] = c;
    }
    fr->ncolumns = t->ncolumns;
    fr->limit = -1;
    fr->lock = lock;
    fr->nspans = spans.n;
    fr->spans = spans.spans;
    struct batch_list found = {0};
    TRY(materialize(r, a, txn_scan(a, r->x->txn, fr, false), &found));
    for (int i = 0; i < found.n; i++) {
        TRY(rows_virtual(r, t, a, found.b[i]));
        for (int k = 0; k < found.b[i]->nrows; k++) {
            struct datum *row = row_of(a, found.b[i], k);
            struct buf key = {0};
            int *slot;
            TRY(table_index_key(t->table, ix, row, &key));
            bool is_new = key_set_add(&out->keys, buf_slice(&key), &slot);
            buf_deinit(&key);
            if (!is_new) {
                continue;
            }
            if (out->n == out->cap) {
                out->cap = out->cap == 0 ? 16 : out->cap * 2;
                struct datum **grown = ARENA_ARRAY(a, struct datum *, out->cap);
                if (out->n > 0) {
                    memcpy(grown, out->rows, sizeof(*grown) * (size_t)out->n);
                }
                out->rows = grown;
            }
            out->rows[out->n++] = row;
            *slot = out->n;
        }
    }
    return NULL;
}

bool conflict_is_about(const struct run *r, const struct dml *d, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__IndexDesc *ix)
{
    return d->arbiter == NULL || d->arbiter == ix ||
           (t != d->table && partition_index(run_catalog(r), t, d->arbiter->oid) == ix);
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
                                  struct exclusion **out)
{
    struct datum **keys = ARENA_ARRAY(g->w.a, struct datum *, g->n + 1);
    int n = 0;
    for (int i = 0; i < g->n; i++) {
        TRY(run_turn(g->w.r, i));
        TRY(exclusion_key(&g->w, ix, g->rows[i], &keys[n]));
        n += keys[n] != NULL;
    }
    return exclusion_open(g->w.r, g->w.t->table, ix->desc, n, keys, out);
}

static struct status *look_up_all(struct target *g, const struct dml *d, struct existing *ex)
{
    const struct table_write *t = g->w.t;
    g->is_arbiter = ARENA_ARRAY(g->w.a, bool, t->nindexes);
    g->exclusions = ARENA_ARRAY(g->w.a, struct exclusion *, t->nindexes);
    for (int i = 0; i < t->nindexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i].desc;
        if (ix->state != SHERD__V1__INDEX_STATE__INDEX_PUBLIC ||
            !conflict_is_about(g->w.r, d, t->table, ix)) {
            continue;
        }
        TRY(index_is_exclusion(ix) ? look_around(g, &t->indexes[i], &g->exclusions[i]) : NULL);
        g->is_arbiter[i] = ix->unique;
        for (int from = 0; ix->unique && from < g->n; from += LOOK_UP_ROWS) {
            int some = g->n - from < LOOK_UP_ROWS ? g->n - from : LOOK_UP_ROWS;
            TRY(look_up(&g->w, &t->indexes[i], some, g->rows + from,
                        d->conflict == CONFLICT_UPDATE ? LOCK_UPDATE : LOCK_NONE, ex));
        }
    }
    return NULL;
}

/* The key of the row in the arbiter index; false: it cannot conflict (a NULL). */
static struct status *arbiter_key(struct writer *w, const struct index_write *ix, struct datum *row,
                                  struct buf *out, bool *can)
{
    TRY(can_conflict(w, ix, row, can));
    return *can ? table_index_key(w->t->table, ix->desc, row, out) : NULL;
}

/* What the row meets: a value of existing.keys. */
static struct status *find_keys(struct target *g, const struct existing *ex, struct datum *row,
                                int *out)
{
    *out = KEY_FREE;
    for (int i = 0; i < g->w.t->nindexes && *out == KEY_FREE; i++) {
        const struct index_write *ix = &g->w.t->indexes[i];
        struct buf key = {0};
        struct datum *values = NULL;
        bool can = false, is_excluded = false;
        TRY(g->exclusions[i] != NULL ? exclusion_key(&g->w, ix, row, &values) : NULL);
        TRY(values != NULL ? exclusion_is_taken(g->exclusions[i], values, &is_excluded) : NULL);
        TRY(g->is_arbiter[i] ? arbiter_key(&g->w, ix, row, &key, &can) : NULL);
        const int *slot = can ? key_set_find(&ex->keys, buf_slice(&key)) : NULL;
        *out = slot != NULL ? *slot : is_excluded ? KEY_WRITTEN : KEY_FREE;
        buf_deinit(&key);
    }
    return NULL;
}

/* What later rows of the statement find under this row's keys: KEY_FREE or KEY_WRITTEN. */
static struct status *mark_keys(struct target *g, struct existing *ex, struct datum *row, int mark)
{
    for (int i = 0; i < g->w.t->nindexes; i++) {
        const struct index_write *ix = &g->w.t->indexes[i];
        struct buf key = {0};
        struct datum *values = NULL;
        bool can = false;
        int *slot;
        TRY(g->exclusions[i] != NULL ? exclusion_key(&g->w, ix, row, &values) : NULL);
        TRY(values != NULL ? exclusion_take(g->exclusions[i], values) : NULL);
        TRY(g->is_arbiter[i] ? arbiter_key(&g->w, ix, row, &key, &can) : NULL);
        if (can) {
            key_set_add(&ex->keys, buf_slice(&key), &slot);
            *slot = mark;
        }
        buf_deinit(&key);
    }
    return NULL;
}

static void set_xmax(struct run *r, const struct plan_write *pw, bool is_updated)
{
    const struct query *q = r->plan->q;
    if (pw->dml->xmax != NULL) {
        r->params[q->nparams + q->vars[pw->dml->xmax->index].slot] = datum_int(is_updated);
    }
}

/* DO UPDATE of one existing row by one proposed row. */
static struct status *do_update(struct run *r, const struct plan_write *pw, struct writer *w,
                                struct target *g, struct existing *ex, struct datum *stored,
                                struct datum *proposed, struct batch_list *returned)
{
    struct arena *a = r->arena;
    const struct table_write *t = &pw->t;
    struct stored_row was = {g->w.t, stored}, now;
    struct datum *old = row_of_stored(t, a, was);
    struct batch both = {.ncols = t->ncolumns * 2, .nrows = 1, .cap = 1, .arena = a};
    both.cols = ARENA_ARRAY(a, struct datum *, both.ncols + 1);
    both.types = ARENA_ARRAY(a, uint32_t, both.ncols + 1);
    for (int c = 0; c < t->ncolumns; c++) {
        both.types[c] = both.types[t->ncolumns + c] = t->table->columns[c]->type;
        both.cols[c] = &old[c];
        both.cols[t->ncolumns + c] = &proposed[c];
    }
    TRY(policies_judge(r, t, a, &both, ROW_IN_CONFLICT)); /* WHERE must not see a hidden row */
    if (pw->conflict_where != NULL) {
        struct datum d;
        TRY(expr_eval(&r->eval, pw->conflict_where, &both, NULL, 1, &d));
        if (d.is_null || d.i == 0) {
            return NULL;
        }
    }
    struct datum *row = ARENA_ARRAY(a, struct datum, t->ncolumns + 1);
    memcpy(row, old, sizeof(*row) * (size_t)t->ncolumns);
    for (int s = 0; s < pw->nsets; s++) {
        TRY(expr_eval(&r->eval, pw->sets[s].value, &both, NULL, 1, &row[pw->sets[s].ordinal]));
    }
    struct batch *b = batch_of_row(a, t->table, row);
    TRY(rows_complete(r, t, a, b, false));
    set_xmax(r, pw, true);
    TRY(returning_rows(r, pw, b, NULL, returned));
    r->x->rows_affected++;
    row = row_of(a, b, 0);
    TRY(row_stored(r, t, a, row, &now));
    if (now.t != was.t) {
        return status_detail(
            status_new(UNSUPPORTED, "invalid ON UPDATE specification"),
            "The result tuple would appear in a different partition than the original tuple.");
    }
    TRY(mark_keys(g, ex, was.values, KEY_FREE));
    TRY(mark_keys(g, ex, now.values, KEY_WRITTEN));
    return write_update(w, old, row);
}

struct status *conflict_twice(void)
{
    return status_hint(status_sql(INVALID, "21000",
                                  "ON CONFLICT DO UPDATE command cannot affect row a second time"),
                       "Ensure that no rows proposed for insertion within the same command have "
                       "duplicate constrained values.");
}

struct proposal {
    struct target *target;
    struct datum *stored;
};

/* Shares the rows out to the tables that store them, and reads what they may meet there. */
static struct status *find_targets(struct run *r, const struct plan_write *pw, int n,
                                   struct datum **rows, struct existing *ex, struct proposal *out)
{
    struct arena *a = r->arena;
    struct target **targets = ARENA_ARRAY(a, struct target *, pw->t.nleaves + 1);
    for (int i = 0; i < n; i++) {
        struct stored_row row;
        TRY(run_turn(r, i));
        TRY(row_stored(r, &pw->t, a, rows[i], &row));
        struct target **g = &targets[pw->t.tree != NULL ? row.t - pw->t.leaves : 0];
        if (*g == NULL) {
            *g = ARENA_NEW(a, struct target);
            (*g)->w = (struct writer){.r = r, .t = row.t, .a = a};
        }
        (*g)->n++;
        out[i] = (struct proposal){*g, row.values};
    }
    for (int i = 0; i < n; i++) {
        struct target *g = out[i].target;
        if (g->rows == NULL) {
            g->rows = ARENA_ARRAY(a, struct datum *, g->n);
            g->n = 0;
        }
        g->rows[g->n++] = out[i].stored;
    }
    for (int i = 0; i <= pw->t.nleaves; i++) {
        TRY(targets[i] != NULL ? look_up_all(targets[i], pw->dml, ex) : NULL);
    }
    return NULL;
}

static struct status *note_met(struct target *g, const struct datum *row, struct sorter *met)
{
    struct status *st = NULL;
    struct sorted item = {.key = writer_key(&g->w, g->w.t->indexes[0].desc, row, &st)};
    return st != NULL ? st : sorter_add(g->w.r->f, met, &item);
}

/* met: gets the keys of the rows that DO UPDATE meets; or NULL. */
static struct status *try_once(struct run *r, const struct plan_write *pw, int n,
                               struct datum **rows, struct writer *w, struct sorter *met,
                               struct batch_list *returned)
{
    struct arena *a = r->arena;
    bool updates = pw->dml->conflict == CONFLICT_UPDATE;
    struct existing ex = {0};
    key_set_init(&ex.keys, a);
    TRY(arena_reserve(a, 2 * (size_t)n * sizeof(struct proposal)));
    struct proposal *all = ARENA_ARRAY(a, struct proposal, n + 1);
    TRY(find_targets(r, pw, n, rows, &ex, all));
    for (int k = 0; k < n; k++) {
        int hit;
        TRY(run_turn(r, k));
        TRY(find_keys(all[k].target, &ex, all[k].stored, &hit));
        if (hit != KEY_FREE) {
            if (updates && hit == KEY_WRITTEN) {
                return conflict_twice();
            }
            if (updates) {
                TRY(met != NULL ? note_met(all[k].target, ex.rows[hit - 1], met) : NULL);
                TRY(do_update(r, pw, w, all[k].target, &ex, ex.rows[hit - 1], rows[k], returned));
            }
            continue;
        }
        TRY(mark_keys(all[k].target, &ex, all[k].stored, KEY_WRITTEN));
        set_xmax(r, pw, false);
        TRY(returning_rows(r, pw, batch_of_row(a, pw->t.table, rows[k]), NULL, returned));
        TRY(write_insert(w, rows[k]));
        r->x->rows_affected++;
    }
    return NULL;
}

/* The proposed rows, complete. */
static struct status *proposed(struct run *r, const struct plan_write *pw, struct batch_list *list,
                               struct datum ***out)
{
    struct arena *a = r->arena;
    struct datum **rows = *out = ARENA_ARRAY(a, struct datum *, list->rows + 1);
    int n = 0;
    for (int i = 0; i < list->n; i++) {
        struct batch *b = list->b[i];
        TRY(run_turn(r, i * BATCH_ROWS));
        for (int c = 0; c < pw->t.ncolumns; c++) {
            for (int k = 0; pw->t.table->columns[c]->dropped && k < b->nrows; k++) {
                b->cols[c][k] = DATUM_NULL;
            }
        }
        TRY(rows_complete(r, &pw->t, a, b, true));
        for (int k = 0; k < b->nrows; k++) {
            rows[n++] = row_of(a, b, k);
        }
    }
    return NULL;
}

struct status *gather_conflicts(struct run *r, const struct plan_write *pw, struct writer *w,
                                struct batch_list *list, struct batch_list *out)
{
    struct datum **rows;
    TRY(proposed(r, pw, list, &rows));
    return try_once(r, pw, (int)list->rows, rows, w, NULL, out);
}

/* A key has appeared since it was looked up, or belongs to another index. */
static struct status *key_is_there(const struct plan_write *pw, const struct writer *w)
{
    const Sherd__V1__TableDesc *t = w->failed_in->table;
    return conflict_is_about(w->r, pw->dml, t, w->failed_index->desc)
               ? status_sql(CONFLICT, "40001",
                            "could not serialize access due to concurrent update")
               : unique_violation(w->r->x->env.io, t, w->failed_index->desc, w->failed_row);
}

static struct status *insert_at_once(struct run *r, const struct plan_write *pw,
                                     struct batch_list *list, struct batch_list *out)
{
    struct arena *a = r->arena;
    struct datum **rows;
    TRY(proposed(r, pw, list, &rows));
    for (int attempt = 1;; attempt++) {
        struct writer w;
        struct batch_list returned = {0};
        writer_init(&w, r, &pw->t, a);
        r->x->rows_affected = 0;
        r->x->foreign = NULL;
        TRY(try_once(r, pw, (int)list->rows, rows, &w, NULL, &returned));
        w.wants_conflicts = true;
        TRY(writer_flush(&w, r->x->is_last && !foreign_is_deferred(&pw->t, true)));
        if (w.failed_index == NULL) {
            *out = returned;
            return NULL;
        }
        struct status *st = key_is_there(pw, &w);
        /* What its calls have done to large objects only a new try of the session does again. */
        if (st->code != STATUS_CONFLICT || w.calls > 0 || attempt == TRIES ||
            large_use_of_plan(r->plan) >= LARGE_USE_MOVES) {
            return st;
        }
        status_free(st);
        TRY(txn_undo_statement(r->f, r->x->txn)); /* other shards have done their part of it */
    }
}

/* ---- many rows ---- */

struct upsert {
    const struct plan_write *pw;
    struct writer w; /* keeps the checks for the end */
    /* DO UPDATE: keys of rows as they are met, and with a value as they are written. */
    struct sorter *written;
    struct batch_list *returned;
};

static struct status *insert_batch(struct upsert *u, struct batch *in)
{
    struct run r;
    TRY(gather_begin(&u->w, in, &r, &in));
    struct batch_list one = {.n = 1, .b = &in, .rows = (uint64_t)in->nrows};
    struct datum **rows;
    TRY(proposed(&r, u->pw, &one, &rows));
    TRY(try_once(&r, u->pw, in->nrows, rows, &u->w, u->written, u->returned));
    struct writer now = {.r = &r, .t = u->w.t, .a = r.arena, .wants_conflicts = true};
    for (int phase = PHASE_DELETE; phase <= PHASE_PUT; phase++) {
        now.phases[phase] = u->w.phases[phase];
        u->w.phases[phase] = (struct op_list){0};
    }
    for (const struct op_chunk *c = now.phases[PHASE_PUT].first; c != NULL; c = c->next) {
        for (int i = 0; i < c->n && u->pw->dml->conflict == CONFLICT_UPDATE; i++) {
            if (c->ops[i].index == c->ops[i].t->indexes) {
                struct sorted item = {.key = c->ops[i].op.key, .value = slice_str("w")};
                TRY(sorter_add(r.f, u->written, &item));
            }
        }
    }
    TRY(writer_flush(&now, false));
    return now.failed_index != NULL ? key_is_there(u->pw, &now) : writer_move(&u->w);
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

static struct status *insert_batches(struct upsert *u, const struct batch_list *first,
                                     struct op *rest)
{
    struct run *r = u->w.r;
    struct batch *b;
    TRY(writer_move(&u->w));
    for (int i = 0; i < first->n; i++) {
        TRY(insert_batch(u, first->b[i]));
    }
    TRY(op_next(r->f, rest, &b));
    while (b != NULL) {
        TRY(insert_batch(u, b));
        TRY(op_next(r->f, rest, &b));
    }
    TRY(check_written_once(r, u->written));
    return writer_flush(&u->w, false);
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

/* Sub-selects of DO UPDATE must not see what earlier batches have written. */
static bool may_go_in_batches(const struct run *r, const struct plan_write *pw)
{
    return !reads_own_table(r, pw) || (r->plan->q->nsubplans == 0 && temp_owner() != NULL);
}

static struct status *insert_all(struct run *r, const struct plan_write *pw, struct op **io_in,
                                 struct batch_list *out)
{
    struct batch_list first = {0};
    size_t bytes = 0;
    while ((first.rows <= AT_ONCE_ROWS && bytes < AT_ONCE_BYTES) || !may_go_in_batches(r, pw)) {
        struct batch *b;
        TRY(op_next(r->f, *io_in, &b));
        if (b == NULL) {
            return insert_at_once(r, pw, &first, out);
        }
        size_t size = batch_bytes(b);
        TRY(arena_reserve(r->arena, size));
        bytes += size;
        /* The batch that fills the list is written before the input moves on. */
        TRY(bytes < AT_ONCE_BYTES || reads_own_table(r, pw) ? batch_deep_copy(r->arena, b, &b)
                                                            : NULL);
        batch_list_add(r->arena, &first, b);
    }
    TRY(reads_own_table(r, pw) ? spool(r, io_in) : NULL);
    struct upsert u = {.pw = pw, .written = sorter_create(), .returned = out};
    writer_init(&u.w, r, &pw->t, r->arena);
    struct status *st = insert_batches(&u, &first, *io_in);
    sorter_destroy(u.written);
    return st;
}

struct status *insert_conflicts(struct run *r, const struct plan_write *pw, struct op *in,
                                struct batch_list *out)
{
    struct status *st = insert_all(r, pw, &in, out);
    op_close(in);
    return st;
}
