/*
 * Sort, and top-N when there is a limit.
 *
 * Rows are kept in memory. Each time they pass the operator's share they are sorted and written to a
 * tape, and the tapes are merged at the end (sql/spill.h).
 *
 * A top-N keeps a buffer
 * of at least twice N rows: when it is full it is sorted, the best N move to a fresh arena and the
 * old one goes, so memory follows N and not the input.
 */
#include "sql/operator_impl.h"

#include "base/mem.h"
#include "base/turn.h"
#include "sort_prefix.h"
#include "sql/collator.h"
#include "sql/spill.h"

#include <stdlib.h>

enum { RUN_ROWS = 4096, MERGED_A_TURN = 16384 };

struct op_sort {
    struct op_base base;
    struct arena *a;
    int nkeys;
    const struct sort_key *keys;
    int64_t limit;
    struct arena *store; /* where the rows are */
    struct row **rows;
    size_t count, cap;
    struct row ***runs; /* without a limit: full ones of RUN_ROWS; `rows` has what comes behind */
    size_t nruns, runs_cap;
    const struct row *worst; /* of a full top-N */
    size_t at;
    bool is_sorted;
    struct spill spill;
    struct tape **tapes;
    size_t ntapes;
    struct op *merged; /* of the tapes */
};

int sort_compare(const struct sort_key *k, const struct datum *a, const struct datum *b)
{
    if (a->is_null || b->is_null) {
        if (a->is_null == b->is_null) {
            return 0;
        }
        return a->is_null == k->nulls_first ? -1 : 1;
    }
    int c = k->type == TYPE_INT4 || k->type == TYPE_INT8 ? (a->i > b->i) - (a->i < b->i)
            : k->locale != NULL ? collator_compare(k->locale, k->type, a, b)
                                : type_compare(k->type, a, b);
    return k->is_desc ? -c : c;
}

struct order {
    int nkeys;
    const struct sort_key *keys;
};

static int compare_rows(const void *pa, const void *pb, void *ctx)
{
    const struct order *o = ctx;
    const struct row *x = *(struct row *const *)pa, *y = *(struct row *const *)pb;
    for (int i = 0; i < o->nkeys; i++) {
        int column = o->keys[i].column;
        int c = sort_compare(&o->keys[i], &x->v[column], &y->v[column]);
        if (c != 0) {
            return c;
        }
    }
    return (x->count > y->count) - (x->count < y->count); /* order of arrival: stable */
}

/* Whether row r of the batch comes after all of a full top-N: it need not be kept. */
static bool is_beyond(const struct op_sort *o, const struct batch *in, int r)
{
    if (o->worst == NULL) {
        return false;
    }
    for (int i = 0; i < o->nkeys; i++) {
        const struct sort_key *k = &o->keys[i];
        int c = sort_compare(k, &in->cols[k->column][r], &o->worst->v[k->column]);
        if (c != 0) {
            return c > 0;
        }
    }
    return true; /* equal, and it came later */
}

/* rows[from .. middle) and [middle .. to), both sorted, into out. */
static struct status *merge_run(struct fiber *f, struct order *o, struct row *const *rows,
                                struct row **out, size_t from, size_t middle, size_t to,
                                size_t *done)
{
    size_t a = from, b = middle;
    for (size_t i = from; i < to; i++) {
        if (++*done % MERGED_A_TURN == 0 && f != NULL) {
            TRY(fiber_yield(f));
        }
        bool is_left = b == to || (a < middle && compare_rows(&rows[a], &rows[b], o) < 0);
        out[i] = rows[is_left ? a++ : b++];
    }
    return NULL;
}

/* Puts all runs into one array. */
static struct status *join_runs(struct fiber *f, struct op_sort *o)
{
    if (o->nruns == 0) {
        return NULL;
    }
    size_t n = o->nruns * RUN_ROWS, cap = n + o->count;
    struct row **all = mem_alloc(cap * sizeof(*all));
    memcpy(all + n, o->rows, o->count * sizeof(*all));
    mem_free(o->rows);
    o->rows = all;
    o->count = o->cap = cap;
    while (o->nruns > 0) {
        struct row **run = o->runs[--o->nruns];
        memcpy(all + o->nruns * RUN_ROWS, run, RUN_ROWS * sizeof(*all));
        mem_free(run);
        if (o->nruns % TURN_LOOK_EACH == 0) { /* an error leaves nothing but an end */
            TRY(turn_share(f));
        }
    }
    return NULL;
}

/* Runs are sorted, then merged two by two; others run in between. */
struct status *rows_sort(struct fiber *f, const struct sort_key *keys, int nkeys,
                         struct row ***io_rows, size_t n)
{
    struct order o = {nkeys, keys};
    struct row **rows = *io_rows;
    size_t done = 0;
    for (size_t i = 0; i < n; i += RUN_ROWS) {
        if (i > 0 && f != NULL) {
            TRY(fiber_yield(f));
        }
        sort_by_prefix(rows + i, n - i < RUN_ROWS ? n - i : RUN_ROWS, nkeys > 0 ? keys : NULL,
                       compare_rows, &o);
    }
    if (n <= RUN_ROWS) {
        return NULL;
    }
    struct row **other = mem_alloc(n * sizeof(*other));
    struct status *st = NULL;
    for (size_t width = RUN_ROWS; width < n && st == NULL; width *= 2) {
        for (size_t i = 0; i < n && st == NULL; i += 2 * width) {
            size_t middle = i + width < n ? i + width : n, end = middle + width;
            end = end < n ? end : n;
            st = merge_run(f, &o, rows, other, i, middle, end, &done);
        }
        if (st == NULL) {
            struct row **swap = rows;
            rows = other;
            other = swap;
        }
    }
    mem_free(other);
    *io_rows = rows;
    return st;
}

static struct status *sort_rows(struct fiber *f, struct op_sort *o)
{
    struct status *st = rows_sort(f, o->keys, o->nkeys, &o->rows, o->count);
    o->cap = o->count > RUN_ROWS ? o->count : o->cap; /* they may be in another array now */
    return st;
}

static void drop_rows(void *ctx)
{
    struct op_sort *o = ctx;
    while (o->nruns > 0) {
        mem_free(o->runs[--o->nruns]);
    }
    mem_free(o->runs);
    mem_free(o->tapes);
    mem_free(o->rows);
}

static void drop_store(void *ctx)
{
    struct op_sort *o = ctx;
    if (o->store != o->a) {
        arena_destroy(o->store);
    }
}

/* Keeps the best `limit` rows, in memory of their own. */
static struct status *cut(struct fiber *f, struct op_sort *o)
{
    TRY(sort_rows(f, o));
    size_t keep = (size_t)o->limit;
    if (o->count <= keep) {
        return NULL;
    }
    struct arena *fresh = arena_create(0);
    size_t ncols = (size_t)o->base.op.ncols,
           size = sizeof(struct row) + sizeof(struct datum) * ncols;
    for (size_t i = 0; i < keep; i++) {
        const struct row *old = o->rows[i];
        struct status *st = arena_reserve(fresh, size + 16);
        if (st != NULL) {
            arena_destroy(fresh);
            return st;
        }
        struct row *row = arena_alloc(fresh, size);
        *row = *old;
        for (size_t c = 0; c < ncols; c++) {
            row->v[c] =
                old->v[c].is_null ? DATUM_NULL : datum_copy(fresh, o->base.op.types[c], &old->v[c]);
        }
        o->rows[i] = row;
    }
    o->count = keep;
    o->worst = keep > 0 ? o->rows[keep - 1] : NULL;
    arena_destroy(o->store);
    o->store = fresh;
    return NULL;
}

/* One large array would be copied each time it grows. */
static void begin_run(struct op_sort *o)
{
    if (o->nruns == o->runs_cap) {
        o->runs_cap = o->runs_cap == 0 ? 16 : o->runs_cap * 2;
        o->runs = mem_realloc(o->runs, o->runs_cap * sizeof(*o->runs));
    }
    o->runs[o->nruns++] = o->rows;
    o->rows = mem_alloc(RUN_ROWS * sizeof(*o->rows));
    o->count = 0;
}

static struct status *add_rows(struct fiber *f, struct op_sort *o, const struct batch *in,
                               int64_t *seq)
{
    for (int r = 0; r < in->nrows; r++) {
        if (is_beyond(o, in, r)) {
            continue;
        }
        if (o->count == o->cap) {
            bool is_full = o->limit >= 0 && o->count >= (size_t)o->limit * 2 + BATCH_ROWS;
            if (is_full) {
                TRY(cut(f, o));
            } else if (o->limit < 0 && o->cap == RUN_ROWS) {
                begin_run(o);
            } else {
                size_t cap = o->cap == 0 ? BATCH_ROWS : o->cap * 2;
                if (o->limit >= 0 && cap > (size_t)o->limit * 2 + BATCH_ROWS) {
                    cap = (size_t)o->limit * 2 + BATCH_ROWS;
                }
                o->rows = mem_realloc(o->rows, cap * sizeof(*o->rows));
                o->cap = cap;
            }
        }
        struct row *row;
        TRY(row_keep(o->store, in, r, &row));
        row->count = (*seq)++;
        o->rows[o->count++] = row;
    }
    return NULL;
}

static struct status *sort_kept(struct fiber *f, struct op_sort *o)
{
    TRY(join_runs(f, o));
    TRY(sort_rows(f, o));
    if (o->limit >= 0 && o->count > (size_t)o->limit) {
        o->count = (size_t)o->limit;
    }
    return NULL;
}

/* Moves all that is kept to a new tape. */
static struct status *write_tape(struct fiber *f, struct op_sort *o)
{
    TRY(sort_kept(f, o));
    struct tape *t = tape_create(&o->spill, o->base.op.ncols, o->base.op.types);
    o->tapes = mem_realloc(o->tapes, (o->ntapes + 1) * sizeof(*o->tapes));
    o->tapes[o->ntapes++] = t;
    for (size_t i = 0; i < o->count; i++) {
        TRY(tape_put_row(f, t, o->rows[i]));
    }
    mem_free(o->rows);
    o->rows = NULL;
    o->count = o->cap = 0;
    o->worst = NULL;
    arena_reset(o->store);
    return tape_flush(f, t);
}

static struct status *merge_tapes(struct fiber *f, struct op_sort *o)
{
    struct op *all = NULL;
    TRY(write_tape(f, o));
    TRY(tapes_merge(f, &o->spill, o->tapes, o->ntapes, o->nkeys, o->keys, &all));
    o->merged = op_limit(o->a, all, 0, o->limit);
    return NULL;
}

static struct status *sort_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_sort *o = (struct op_sort *)base;
    int64_t seq = 0;
    while (!o->is_sorted) {
        struct batch *in;
        TRY(op_turn(f, base));
        if (o->limit == 0) {
            return NULL;
        }
        TRY(op_next(f, base->inputs[0], &in));
        if (in == NULL) {
            TRY(o->ntapes > 0 ? merge_tapes(f, o) : sort_kept(f, o));
            o->is_sorted = true;
            break;
        }
        TRY(op_budget_hint(add_rows(f, o, in, &seq), "sort"));
        TRY(spill_is_due(&o->spill, o->store) ? write_tape(f, o) : NULL);
    }
    if (o->merged != NULL) {
        return op_next(f, o->merged, out);
    }
    size_t n = o->count - o->at < BATCH_ROWS ? o->count - o->at : BATCH_ROWS;
    if (n == 0) {
        return NULL;
    }
    *out = rows_batch(op_scratch(base), base->op.ncols, base->op.types, o->rows + o->at, (int)n);
    o->at += n;
    return NULL;
}

struct op *op_sort(struct arena *a, struct op *in, int nkeys, const struct sort_key *keys,
                   int64_t limit)
{
    struct op_sort *o = op_alloc(a, sizeof(*o), in->ncols, in->types, sort_run);
    o->base.inputs[0] = in;
    o->a = a;
    o->nkeys = nkeys;
    o->keys = keys;
    /* A huge limit is no limit: its buffer would not fit anyway. */
    o->limit = limit >= 0 && limit <= 1 << 20 ? limit : -1;
    spill_init(&o->spill, a);
    o->store = o->limit >= 0 || o->spill.owner != NULL ? arena_create(0) : a;
    arena_on_free(a, drop_rows, o);
    arena_on_free(a, drop_store, o);
    return limit > 1 << 20 ? op_limit(a, &o->base.op, 0, limit) : &o->base.op;
}
