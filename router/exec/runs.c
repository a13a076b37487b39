/*
 * See runs.h. The input is cut into runs at places where the presorted keys change, about once for
 * each batch. The ordinary operator then works on one run at a time, so it can spill a large one.
 */
#include "runs.h"

#include "sql/operator_impl.h"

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
