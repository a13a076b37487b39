/*
 * Merging sorted tapes, with a heap of their first rows. A batch borrows from the chunks that are in
 * memory, so it ends where one of them does. When the chunks of all tapes do not fit together,
 * neighbours are merged into longer tapes first.
 */
#include "sql/spill.h"

struct source {
    struct op *op;
    struct batch *batch;
    int at;
};

struct op_merge {
    struct op_base base;
    int nkeys;
    const struct sort_key *keys;
    struct source **heap; /* into one array, in the order of the tapes */
    size_t count;
};

static bool is_before(const struct op_merge *o, const struct source *x, const struct source *y)
{
    if (x->batch == NULL || y->batch == NULL) { /* what is to be read comes to the top */
        return y->batch != NULL;
    }
    for (int i = 0; i < o->nkeys; i++) {
        int column = o->keys[i].column;
        int c = sort_compare(&o->keys[i], &x->batch->cols[column][x->at],
                             &y->batch->cols[column][y->at]);
        if (c != 0) {
            return c < 0;
        }
    }
    return x < y;
}

static void sink_top(struct op_merge *o)
{
    struct source *top = o->heap[0];
    size_t at = 0;
    for (size_t child = 1; child < o->count; at = child, child = 2 * at + 1) {
        if (child + 1 < o->count && is_before(o, o->heap[child + 1], o->heap[child])) {
            child++;
        }
        if (!is_before(o, o->heap[child], top)) {
            break;
        }
        o->heap[at] = o->heap[child];
    }
    o->heap[at] = top;
}

static struct status *merge_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_merge *o = (struct op_merge *)base;
    TRY(op_turn(f, base));
    while (o->count > 0 && o->heap[0]->batch == NULL) {
        struct source *top = o->heap[0];
        top->at = 0;
        TRY(op_next(f, top->op, &top->batch));
        if (top->batch == NULL) {
            o->heap[0] = o->heap[--o->count];
        }
        sink_top(o);
    }
    if (o->count == 0) {
        return NULL;
    }
    size_t most = (size_t)o->heap[0]->batch->nrows * o->count; /* few, if rows are wide */
    struct batch *b = batch_create(op_scratch(base), base->op.ncols, base->op.types,
                                   most < BATCH_ROWS ? (int)most : BATCH_ROWS);
    for (; b->nrows < b->cap && o->heap[0]->batch != NULL; b->nrows++) {
        struct source *top = o->heap[0];
        for (int c = 0; c < b->ncols; c++) {
            b->cols[c][b->nrows] = top->batch->cols[c][top->at];
        }
        if (++top->at == top->batch->nrows) {
            top->batch = NULL;
        }
        sink_top(o);
    }
    *out = b;
    return NULL;
}

static struct op *op_merge(struct arena *a, struct tape *const *tapes, size_t n, int nkeys,
                           const struct sort_key *keys)
{
    struct source *sources = ARENA_ARRAY(a, struct source, n);
    struct source **heap = ARENA_ARRAY(a, struct source *, n);
    for (size_t i = 0; i < n; i++) {
        sources[i].op = op_tape(a, tapes[i]);
        heap[i] = &sources[i];
    }
    struct op_merge *o = op_alloc(a, sizeof(*o), sources->op->ncols, sources->op->types, merge_run);
    o->nkeys = nkeys;
    o->keys = keys;
    o->heap = heap;
    o->count = n;
    return &o->base.op;
}

/* How many of these can be read together: two at least. Arenas round up, hence a part of the share. */
static size_t fitting(const struct spill *s, struct tape *const *tapes, size_t n)
{
    size_t k = 0;
    for (size_t bytes = 0; k < n && (k < 2 || bytes < temp_share(s->owner) / 4); k++) {
        bytes += tape_read_bytes(tapes[k]);
    }
    return k;
}

static struct status *record(struct fiber *f, struct op *in, struct tape *t)
{
    for (;;) {
        struct batch *b = NULL;
        TRY(op_next(f, in, &b));
        if (b == NULL) {
            return tape_flush(f, t);
        }
        TRY(tape_put_batch(f, t, b));
    }
}

struct status *tapes_merge(struct fiber *f, struct spill *s, struct tape **tapes, size_t n,
                           int nkeys, const struct sort_key *keys, struct op **out)
{
    struct arena *round = op_arena(s->memory);
    while (fitting(s, tapes, n) < n) {
        size_t merged = 0;
        for (size_t from = 0; from < n; merged++) {
            size_t k = fitting(s, tapes + from, n - from);
            struct op *in = op_merge(round, tapes + from, k, nkeys, keys);
            tapes[merged] = tape_create(s, in->ncols, in->types);
            TRY(record(f, in, tapes[merged]));
            arena_reset(round);
            from += k;
        }
        n = merged;
    }
    *out = op_merge(round, tapes, n, nkeys, keys);
    return NULL;
}
