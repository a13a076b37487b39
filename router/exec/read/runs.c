/* See runs.h. */
#include "runs.h"

#include "sql/operator_impl.h"
#include "txn/scan_overlap.h"

/* ---- one run at a time ---- */

/* The input is cut into runs at places where the presorted keys change, about once for each batch.
 * The ordinary operator then works on one run at a time, so it can spill a large one. */
struct runs {
    struct op_base base; /* inputs: the whole input; the operator of this run */
    struct op feed;      /* gives the rows of this run */
    struct run *r;
    const struct pnode *n;
    int64_t limit;
    struct batch *batch; /* of the input; or NULL */
    int at;              /* its first row that has not been given */
    struct batch *part;  /* what was given of it last */
    struct row *last;    /* the last row of this run so far; or NULL */
    struct arena *last_arena;
    bool is_run_done, is_input_done;
};

static bool has_same_keys(const struct runs *o, const struct datum *keys_of_row, int row, int other)
{
    for (int i = 0; i < o->n->presorted; i++) {
        const struct sort_key *key = &o->n->sort[i];
        const struct datum *column = o->batch->cols[key->column];
        if (sort_compare(key, &column[row],
                         keys_of_row != NULL ? &keys_of_row[key->column] : &column[other]) != 0) {
            return false;
        }
    }
    return true;
}

static struct batch *give(struct runs *o, int end)
{
    for (int c = 0; c < o->part->ncols; c++) {
        o->part->cols[c] = o->batch->cols[c] + o->at;
    }
    o->part->nrows = o->part->cap = end - o->at;
    o->part->arena = o->batch->arena;
    o->at = end;
    return o->part;
}

static struct status *feed_next(struct fiber *f, struct op *op, struct batch **out)
{
    struct runs *o = CONTAINER_OF(op, struct runs, feed);
    *out = NULL;
    while (!o->is_run_done && (o->batch == NULL || o->at == o->batch->nrows)) {
        o->at = 0;
        TRY(op_next(f, o->base.inputs[0], &o->batch));
        o->is_run_done = o->is_input_done = o->batch == NULL;
    }
    if (o->is_run_done) {
        return NULL;
    }
    int end = o->batch->nrows;
    int tail = end - 1; /* where the last group of the batch begins */
    while (tail > o->at && has_same_keys(o, NULL, tail - 1, tail)) {
        tail--;
    }
    if (tail > o->at || (o->last != NULL && !has_same_keys(o, o->last->v, tail, 0))) {
        o->is_run_done = true;
        *out = tail > o->at ? give(o, tail) : NULL;
        return NULL;
    }
    arena_reset(o->last_arena);
    TRY(row_keep(o->last_arena, o->batch, tail, &o->last));
    *out = give(o, end);
    return NULL;
}

static struct op *open_run(struct runs *o)
{
    const struct pnode *n = o->n;
    struct arena *a = op_scratch(&o->base);
    struct op *op = &o->feed;
    o->is_run_done = false;
    o->last = NULL;
    if (n->kind == P_AGG) {
        op = op_aggregate(a, &o->r->eval, op, n->ngroups, n->naggs, n->aggs, n->agg_mode);
    } else if (n->kind == P_DISTINCT) {
        op = op_distinct(a, op);
    }
    return op_sort(a, op, n->nsort, n->sort, o->limit);
}

static struct status *runs_next(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct runs *o = CONTAINER_OF(base, struct runs, base);
    while (*out == NULL && (base->inputs[1] != NULL || !o->is_input_done)) {
        TRY(op_turn(f, base));
        if (base->inputs[1] == NULL) {
            base->inputs[1] = open_run(o);
        }
        TRY(op_next(f, base->inputs[1], out));
        if (*out == NULL) {
            op_close(base->inputs[1]);
            base->inputs[1] = NULL;
            o->is_input_done |= o->limit == 0;
        }
    }
    return NULL;
}

struct op *op_by_runs(struct run *r, struct arena *a, const struct pnode *n, struct op *in,
                      int64_t limit)
{
    struct runs *o = op_alloc(a, sizeof(*o), n->ncols, n->types, runs_next);
    o->base.inputs[0] = in;
    o->feed = (struct op){.next = feed_next, .ncols = in->ncols, .types = in->types};
    o->r = r;
    o->n = n;
    o->limit = limit;
    o->part = batch_shell(a, in->ncols, in->types, 0);
    o->last_arena = op_arena(a);
    return &o->base.op;
}

/* ---- merging ---- */

struct merge_input {
    struct op *op;
    struct batch *batch;
    int at;               /* its next row */
    struct status *error; /* of a first batch that was taken on another fiber */
};

struct merger {
    struct op_base base;
    int ninputs;
    struct op **inputs;
    int nkeys;
    const struct sort_key *keys;
    bool is_open;
    bool has_scans; /* the inputs are scans of the transaction, which can begin side by side */
    int nheap;
    struct merge_input *heap; /* the inputs that have not ended, the one with the next row first */
};

static bool comes_first(const struct merger *o, const struct merge_input *x,
                        const struct merge_input *y)
{
    for (int i = 0; i < o->nkeys; i++) {
        int c = o->keys[i].column;
        int order = sort_compare(&o->keys[i], &x->batch->cols[c][x->at], &y->batch->cols[c][y->at]);
        if (order != 0) {
            return order < 0;
        }
    }
    return false;
}

static void sift_down(struct merger *o, int at)
{
    for (int child = 2 * at + 1; child < o->nheap; at = child, child = 2 * at + 1) {
        child += child + 1 < o->nheap && comes_first(o, &o->heap[child + 1], &o->heap[child]);
        if (!comes_first(o, &o->heap[child], &o->heap[at])) {
            return;
        }
        struct merge_input swap = o->heap[at];
        o->heap[at] = o->heap[child];
        o->heap[child] = swap;
    }
}

static struct status *refill(struct fiber *f, struct merge_input *in)
{
    in->at = 0;
    do {
        TRY(op_next(f, in->op, &in->batch));
    } while (in->batch != NULL && in->batch->nrows == 0);
    return NULL;
}

static void refill_on_fiber(struct fiber *f, void *arg)
{
    struct merge_input *in = arg;
    in->error = refill(f, in);
}

/* Takes the first batches of so many inputs at once. Returns the first error. */
static struct status *refill_side_by_side(struct fiber *f, struct merge_input *inputs, int n)
{
    struct fan fan;
    fan_init(&fan);
    for (int i = 0; i < n; i++) {
        fan_spawn(f, &fan, FIBER_STACK_SMALL, refill_on_fiber, &inputs[i]);
    }
    fan_wait(f, &fan);
    struct status *first = NULL;
    for (int i = 0; i < n; i++) {
        if (first == NULL) {
            first = inputs[i].error;
        } else {
            status_free(inputs[i].error);
        }
    }
    return first;
}

static struct status *merge_begin(struct fiber *f, struct merger *o)
{
    enum { SIDE_BY_SIDE_MAX = 64 };
    o->is_open = true;
    if (o->has_scans) {
        TRY(txn_scans_prepare(f, o->ninputs, o->inputs));
    }
    for (int i = 0; i < o->ninputs; i++) {
        o->heap[i].op = o->inputs[i];
    }
    for (int i = 0, n = 1; i < o->ninputs; i += n) {
        if (o->has_scans) {
            n = o->ninputs - i < SIDE_BY_SIDE_MAX ? o->ninputs - i : SIDE_BY_SIDE_MAX;
        }
        TRY(op_turn(f, &o->base));
        TRY(n > 1 ? refill_side_by_side(f, &o->heap[i], n) : refill(f, &o->heap[i]));
    }
    for (int i = 0; i < o->ninputs; i++) {
        if (o->heap[i].batch != NULL) {
            o->heap[o->nheap++] = o->heap[i];
        }
    }
    for (int i = o->nheap / 2; i >= 0; i--) {
        sift_down(o, i);
    }
    return NULL;
}

/* A batch borrows from those of the inputs, so it ends when one of them does. */
static struct status *merge_next(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct merger *o = CONTAINER_OF(base, struct merger, base);
    struct merge_input *first = o->heap;
    TRY(o->is_open ? op_turn(f, base) : merge_begin(f, o));
    if (o->nheap > 0 && first->at == first->batch->nrows) {
        TRY(refill(f, first));
        if (first->batch == NULL) {
            *first = o->heap[--o->nheap];
        }
        sift_down(o, 0);
    }
    if (o->nheap == 0) {
        return NULL;
    }
    int room = 0;
    for (int i = 0; i < o->nheap && room < BATCH_ROWS; i++) {
        room += o->heap[i].batch->nrows - o->heap[i].at;
    }
    room = room < BATCH_ROWS ? room : BATCH_ROWS;
    struct batch *b = *out = batch_create(op_scratch(base), base->op.ncols, base->op.types, room);
    while (b->nrows < room) {
        for (int c = 0; c < b->ncols; c++) {
            b->cols[c][b->nrows] = first->batch->cols[c][first->at];
        }
        b->nrows++;
        if (++first->at == first->batch->nrows) {
            break;
        }
        sift_down(o, 0);
    }
    return NULL;
}

static void merge_close(struct op *op)
{
    struct merger *o = CONTAINER_OF(op, struct merger, base.op);
    for (int i = 0; i < o->ninputs; i++) {
        op_close(o->inputs[i]);
    }
    o->ninputs = 0;
}

struct op *op_merge_sorted(struct arena *a, int n, struct op **inputs, int nkeys,
                           const struct sort_key *keys)
{
    if (n == 1) {
        return inputs[0];
    }
    struct merger *o = op_alloc(a, sizeof(*o), inputs[0]->ncols, inputs[0]->types, merge_next);
    o->base.op.close = merge_close;
    o->ninputs = n;
    o->inputs = inputs;
    o->nkeys = nkeys;
    o->keys = keys;
    o->heap = ARENA_ARRAY(a, struct merge_input, n);
    return &o->base.op;
}

struct op *op_merge_scans(struct arena *a, int n, struct op **scans, int nkeys,
                          const struct sort_key *keys)
{
    struct op *op = op_merge_sorted(a, n, scans, nkeys, keys);
    if (n > 1) {
        CONTAINER_OF(op, struct merger, base.op)->has_scans = true;
    }
    return op;
}
