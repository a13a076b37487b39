/*
 * Recursion: an operator that is opened again and again over the rows it gave last.
 *
 * The rows of a step are copied as they go out, into one of two lists: while a step reads those of
 * the one before, its own gather in the other.
 */
#include "sql/row_list.h"

struct op_recurse {
    struct op_base base; /* inputs[0]: the step that runs; NULL between two */
    op_step next;
    void *ctx;
    struct arena *step; /* of the operators of a step */
    struct row_list lists[2];
    struct row_list *given, *read; /* by this step */
    bool is_distinct;
    struct arena *set; /* of seen */
    struct row_table seen;
};

/* The rows that go out: all, or those that are new. */
static struct status *keep_rows(struct fiber *f, struct op_recurse *o, const struct batch *in,
                                struct batch **out)
{
    struct arena *a = op_scratch(&o->base);
    int *sel = NULL, n = 0;
    TRY(batch_sel(a, in->nrows, &sel));
    for (int i = 0; i < in->nrows; i++) {
        if (o->is_distinct) {
            uint64_t hash = row_hash_batch(in, i, NULL, in->ncols);
            struct row *row = row_table_find(&o->seen, hash, in, i, in->ncols);
            if (row != NULL) {
                continue;
            }
            TRY(row_keep(o->seen.a, in, i, &row));
            row->hash = hash;
            TRY(row_table_add(&o->seen, row));
        }
        TRY(row_list_add(f, o->given, in, i));
        sel[n++] = i;
    }
    return n > 0 ? batch_select(a, in, sel, n, out) : NULL;
}

static struct status *next_step(struct op_recurse *o)
{
    struct row_list *spare = o->read;
    o->read = o->given;
    o->given = spare;
    arena_reset(o->step);
    arena_reset(spare->spill.memory);
    row_list_init(spare, spare->spill.memory);
    return o->next(o->ctx, o->step, o->read, &o->base.inputs[0]);
}

static struct status *recurse_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_recurse *o = (struct op_recurse *)base;
    *out = NULL;
    if (o->is_distinct && o->seen.buckets == NULL) {
        TRY(row_table_init(&o->seen, o->set));
    }
    for (;;) {
        TRY(op_turn(f, base));
        if (base->inputs[0] == NULL) {
            if (o->given->count == 0) {
                return NULL;
            }
            TRY(next_step(o));
        }
        struct batch *in;
        TRY(op_next(f, base->inputs[0], &in));
        if (in == NULL) {
            op_close(base->inputs[0]);
            base->inputs[0] = NULL;
            continue;
        }
        if (in->nrows > 0) {
            TRY(op_budget_hint(keep_rows(f, o, in, out), "recursion"));
        }
        if (*out != NULL) {
            return NULL;
        }
    }
}

struct op *op_recurse(struct arena *a, struct op *first, bool is_distinct, op_step next, void *ctx)
{
    struct op_recurse *o = op_alloc(a, sizeof(*o), first->ncols, first->types, recurse_run);
    o->base.inputs[0] = first;
    o->next = next;
    o->ctx = ctx;
    o->is_distinct = is_distinct;
    o->set = op_arena(a);
    o->step = op_arena(a);
    o->given = &o->lists[0];
    o->read = &o->lists[1];
    row_list_init(o->given, op_arena(a));
    row_list_init(o->read, op_arena(a));
    return &o->base.op;
}
