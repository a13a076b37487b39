/* See sql/row_list.h. */
#include "sql/row_list.h"

#include "base/scoped.h"

void row_list_init(struct row_list *l, struct arena *a)
{
    *l = (struct row_list){0};
    spill_init(&l->spill, a);
}

struct status *row_list_add(struct fiber *f, struct row_list *l, const struct batch *in, int r)
{
    struct arena *a = l->spill.memory;
    if (l->tape == NULL && l->n > 0 && spill_is_due(&l->spill, a)) {
        l->tape = tape_create(&l->spill, in->ncols, in->types);
    }
    if (l->tape != NULL) {
        TRY(tape_put(f, l->tape, in, r));
    } else {
        TRY(ARENA_ROOM(a, l));
        TRY(row_keep(a, in, r, &l->v[l->n]));
        l->n++;
    }
    l->count++;
    return NULL;
}

struct status *row_list_get(struct fiber *f, struct row_list *l, struct row_cursor *c, int64_t at,
                            const struct datum **out)
{
    if (at < l->n) {
        *out = l->v[at]->v;
        return NULL;
    }
    if (c->reader == NULL) {
        c->reader = tape_reader_create(l->spill.memory, l->tape);
    }
    const struct batch *b = NULL;
    int row = 0;
    TRY(tape_reader_find(f, c->reader, at - l->n, &b, &row));
    if (c->values == NULL) {
        c->values = ARENA_ARRAY(l->spill.memory, struct datum, b->ncols);
    }
    for (int i = 0; i < b->ncols; i++) {
        c->values[i] = b->cols[i][row];
    }
    *out = c->values;
    return NULL;
}

struct op_row_list {
    struct op_base base; /* inputs[0]: the tape, once it is reached */
    struct row_list *list;
    int at;
};

static struct status *list_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_row_list *o = (struct op_row_list *)base;
    const struct row_list *l = o->list;
    TRY(op_turn(f, base));
    if (o->at < l->n) {
        int n = l->n - o->at < BATCH_ROWS ? l->n - o->at : BATCH_ROWS;
        *out = rows_batch(op_scratch(base), base->op.ncols, base->op.types, l->v + o->at, n);
        o->at += n;
        return NULL;
    }
    if (l->tape != NULL && base->inputs[0] == NULL) {
        base->inputs[0] = op_tape(base->memory, l->tape);
    }
    return l->tape != NULL ? op_next(f, base->inputs[0], out) : NULL;
}

struct op *op_row_list(struct arena *a, struct row_list *l, int ncols, const uint32_t *types)
{
    struct op_row_list *o = op_alloc(a, sizeof(*o), ncols, types, list_run);
    o->list = l;
    return &o->base.op;
}
