/* A join that keeps the order of its left rows by any method. See sql/join.h. */
#include "sql/join.h"

/* ---- numbering ---- */

struct numbering {
    struct op_base base;
    int64_t next;
};

static struct status *numbering_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct numbering *o = (struct numbering *)base;
    struct batch *in = NULL;
    TRY(op_next(f, base->inputs[0], &in));
    if (in == NULL) {
        return NULL;
    }
    struct arena *a = op_scratch(base);
    int last = base->op.ncols - 1;
    struct batch *b = *out = batch_shell(a, last + 1, base->op.types, in->nrows);
    for (int c = 0; c < last; c++) {
        b->cols[c] = in->cols[c];
    }
    b->cols[last] = ARENA_ARRAY(a, struct datum, in->nrows + 1);
    for (int r = 0; r < in->nrows; r++) {
        b->cols[last][r] = datum_int(o->next++);
    }
    return NULL;
}

static void skip_number(struct expr **e, void *number_column)
{
    if ((*e)->kind == EXPR_COLUMN && (*e)->index >= *(const int *)number_column) {
        (*e)->index++;
    }
}

struct op *op_join_numbered(struct arena *a, struct eval_ctx *ctx, enum join_kind kind,
                            struct op *left, struct op *right, int nkeys, const int *left_keys,
                            const int *right_keys, struct expr *residual)
{
    int last = left->ncols;
    uint32_t *types = ARENA_ARRAY(a, uint32_t, last + 1);
    for (int c = 0; c <= last; c++) {
        types[c] = c < last ? left->types[c] : TYPE_INT8;
    }
    struct numbering *o = op_alloc(a, sizeof(*o), last + 1, types, numbering_run);
    o->base.inputs[0] = left;
    if (residual != NULL) {
        residual = expr_copy(a, residual);
        expr_walk(&residual, skip_number, &last);
    }
    return op_join(a, ctx, kind, &o->base.op, right, nkeys, left_keys, right_keys, residual);
}

/* ---- restoring the order ---- */

struct in_order {
    struct op_base base; /* inputs[0]: the join, or a sort of it */
    struct sort_key number;
    bool is_loaded;
};

static struct status *in_order_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct in_order *o = (struct in_order *)base;
    if (!o->is_loaded) {
        bool is_in_order = false;
        TRY(op_join_load(f, base->inputs[0], &is_in_order));
        if (!is_in_order) {
            base->inputs[0] = op_sort(base->memory, base->inputs[0], 1, &o->number, -1);
        }
        o->is_loaded = true;
    }
    struct batch *in = NULL;
    TRY(op_next(f, base->inputs[0], &in));
    if (in == NULL) {
        return NULL;
    }
    *out = batch_shell(op_scratch(base), base->op.ncols, base->op.types, in->nrows);
    for (int c = 0; c < base->op.ncols; c++) {
        (*out)->cols[c] = in->cols[c + (c >= o->number.column)];
    }
    return NULL;
}

struct op *op_join_in_order(struct arena *a, struct op *join, int number_column)
{
    uint32_t *types = ARENA_ARRAY(a, uint32_t, join->ncols);
    for (int c = 0; c < join->ncols - 1; c++) {
        types[c] = join->types[c + (c >= number_column)];
    }
    struct in_order *o = op_alloc(a, sizeof(*o), join->ncols - 1, types, in_order_run);
    o->base.inputs[0] = join;
    o->number = (struct sort_key){.column = number_column, .type = TYPE_INT8};
    return &o->base.op;
}
