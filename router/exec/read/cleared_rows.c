/* See cleared_rows.h. */
#include "cleared_rows.h"

#include "catalog/derived/row_values.h"
#include "sql/operator_impl.h"

struct clearing {
    struct op_base base;
    const struct run *run;
};

static struct status *clear_batch(struct fiber *f, struct op_base *base, struct batch **out)
{
    const struct catalog *catalog = CONTAINER_OF(base, struct clearing, base)->run->x->env.catalog;
    struct batch *in = nullptr;
    *out = nullptr;
    TRY(op_next(f, base->inputs[0], &in));
    if (in == nullptr) {
        return nullptr;
    }
    struct arena *a = op_scratch(base);
    TRY(arena_reserve(a, sizeof(struct datum) * (size_t)in->ncols * ((size_t)in->nrows + 1)));
    struct batch *b = batch_create(a, in->ncols, in->types, in->nrows);
    bool is_changed = false;
    b->nrows = in->nrows;
    for (int c = 0; c < b->ncols; c++) {
        for (int row = 0; row < b->nrows; row++) {
            b->cols[c][row] = in->cols[c][row];
            TRY(row_clear_dropped(catalog, a, b->types[c], &b->cols[c][row], &is_changed));
        }
    }
    *out = b;
    return nullptr;
}

struct op *op_cleared_rows(const struct run *r, struct arena *a, struct op *scan)
{
    for (int c = 0; c < scan->ncols; c++) {
        if (type_find_uncleared(r->x->env.catalog, scan->types[c]) != nullptr) {
            struct clearing *o = op_alloc(a, sizeof(*o), scan->ncols, scan->types, clear_batch);
            o->base.inputs[0] = scan;
            o->run = r;
            return &o->base.op;
        }
    }
    return scan;
}
