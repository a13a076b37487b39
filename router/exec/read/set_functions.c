/*
 * Set-returning functions. Each input row is repeated once for each row of its longest set, and the
 * shorter sets are filled up with NULL.
 *
 * A built-in function gives its set as an array, and is computed for a whole input batch at once. A user's
 * function is called for one input row at a time, and its set goes to a list that can spill to disk.
 *
 * The expressions are computed from left to right. Those of a select list that are no sets, its *items*, are
 * computed for each output row, and once more when all sets of an input row turn out to have ended.
 */
#include "exec/exec.h"

#include "catalog/routine_call.h"
#include "singly.h"
#include "sql/array.h"
#include "sql/calls.h"
#include "sql/operator_impl.h"
#include "sql/row_list.h"

enum { ITEM_BYTES_MAX = 1 << 20 };

/* The rows that one expression gives for the current input row. */
struct set {
    const struct expr *expr;
    struct datum
        *by_row; /* the expression's value for each input row; NULL for a user's function */
    struct datum *elements;
    struct row_list *list; /* of a user's function */
    struct row_cursor cursor;
    int64_t first, count; /* the position of elements[0], and the number of rows so far */
    struct op *series;    /* gives more elements; or NULL */
    bool is_item;
};

struct set_functions {
    struct op_base base;
    struct run *r;
    const struct pnode *n;
    struct arena *round; /* of the current input batch */
    struct arena *calls; /* of the current input row; NULL without users' functions */
    struct batch *in;
    struct set *sets;
    struct arena *items; /* of the output batch; NULL without items */
    int row;             /* of `in`, that is being repeated */
    int64_t pos;         /* the next row of its sets */
};

static bool is_set(const struct expr *e)
{
    return e->kind == EXPR_CALL && e->func->class == FUNC_SET;
}

static bool is_routine_set(const struct expr *e)
{
    return is_set(e) && routine_of(e->func) != NULL;
}

/* The number of expressions from the i-th on that are the columns of one volatile call: see func_columns(). */
static int volatile_columns(const struct pnode *n, int i)
{
    const struct expr *e = n->exprs[i];
    const struct func_column *columns = e->kind == EXPR_CALL ? func_columns(e->func) : NULL;
    int count = 0;
    while (columns != NULL && columns[count].name != NULL && i + count < n->nexprs) {
        const struct expr *x = n->exprs[i + count];
        bool is_same = x->kind == EXPR_CALL && x->func == e->func && x->nargs == e->nargs &&
                       x->args[x->nargs - 1]->value.i == count;
        for (int k = 0; is_same && k < e->nargs - 1; k++) {
            is_same = expr_equal(x->args[k], e->args[k]);
        }
        if (!is_same) {
            break;
        }
        count++;
    }
    return count > 1 && expr_is_volatile(e) ? count : 0;
}

/* All columns must come from the same arguments, so those are computed once. */
static struct status *load_columns(struct set_functions *o, struct eval_ctx *ctx, struct set *sets,
                                   int count)
{
    int nargs = sets->expr->nargs;
    for (int c = 0; c < count; c++) {
        sets[c].by_row = ARENA_ARRAY(o->round, struct datum, o->in->nrows + 1);
    }
    for (int row = 0; row < o->in->nrows; row++) {
        struct expr **args = ARENA_ARRAY(o->round, struct expr *, nargs);
        for (int k = 0; k < nargs - 1; k++) {
            struct datum value;
            TRY(expr_eval(ctx, sets->expr->args[k], o->in, &row, 1, &value));
            args[k] = expr_const(o->round, sets->expr->args[k]->type, value);
        }
        for (int c = 0; c < count; c++) {
            struct expr *call =
                memcpy(ARENA_NEW(o->round, struct expr), sets[c].expr, sizeof(*call));
            args[nargs - 1] = call->args[nargs - 1];
            call->args = args;
            TRY(expr_eval(ctx, call, o->in, &row, 1, &sets[c].by_row[row]));
        }
    }
    return NULL;
}

static struct status *load_batch(struct fiber *f, struct set_functions *o)
{
    TRY(op_turn(f, &o->base));
    TRY(op_next(f, o->base.inputs[0], &o->in));
    arena_reset(o->round);
    for (int i = 0; i < o->n->nexprs; i++) {
        o->sets[i].by_row = NULL;
    }
    o->row = 0;
    return NULL;
}

/* Calls a built-in function for all rows of the input batch. */
static struct status *call_built_in(struct set_functions *o, struct set *s)
{
    struct eval_ctx ctx = o->r->eval;
    ctx.arena = o->round;
    int columns = volatile_columns(o->n, (int)(s - o->sets));
    if (columns > 0) {
        return load_columns(o, &ctx, s, columns);
    }
    s->by_row = ARENA_ARRAY(o->round, struct datum, o->in->nrows + 1);
    return expr_eval(&ctx, s->expr, o->in, NULL, o->in->nrows, s->by_row);
}

static struct status *call_routine(struct fiber *f, struct set_functions *o, struct set *s)
{
    struct eval_ctx ctx = o->r->eval;
    struct datum *args = ARENA_ARRAY(o->calls, struct datum, s->expr->nargs + 1);
    ctx.arena = o->calls;
    for (int i = 0; i < s->expr->nargs; i++) {
        TRY(expr_eval(&ctx, s->expr->args[i], o->in, &o->row, 1, &args[i]));
    }
    s->list = ARENA_NEW(o->calls, struct row_list);
    s->cursor = (struct row_cursor){0};
    row_list_init(s->list, o->calls);
    struct routine_call call = {
        .routine = routine_of(s->expr->func), .args = args, .arena = o->calls, .rows = s->list};
    TRY(env_run_routine(f, &o->r->x->env, &call));
    s->count = s->list->count;
    return NULL;
}

static struct status *open_array(struct set_functions *o, struct set *s, const struct datum *array)
{
    int count = 0;
    TRY(arena_reserve(o->round, sizeof(struct datum) * (size_t)array_count(array)));
    s->elements = array_elements(o->round, array, &count);
    s->count = count;
    /* Rows that are arrays come in their text form, because an array cannot hold arrays. */
    for (int k = 0; type_element(s->expr->type) != 0 && k < count; k++) {
        struct datum *d = &s->elements[k];
        if (!d->is_null) {
            TRY(type_input(o->round, o->r->eval.io, s->expr->type, -1, datum_slice(d), d));
        }
    }
    return NULL;
}

/* Starts the set of the current input row. */
static struct status *open_set(struct fiber *f, struct set_functions *o, struct set *s)
{
    const struct expr *e = s->expr;
    s->count = 0;
    if (is_routine_set(e)) {
        return call_routine(f, o, s);
    }
    if (o->items != NULL && o->n->left->kind == P_ONE && func_is_series(e->func)) {
        /* It may be too long for an array. The operator holds nothing but memory. */
        s->series = op_series(o->round, &o->r->eval, e->type, e->args[0], e->args[1],
                              e->nargs > 2 ? e->args[2] : NULL);
        return NULL;
    }
    TRY(s->by_row == NULL ? call_built_in(o, s) : NULL);
    if (!is_set(e)) {
        s->elements = &s->by_row[o->row];
        s->count = 1;
        return NULL;
    }
    return s->by_row[o->row].is_null ? NULL : open_array(o, s, &s->by_row[o->row]);
}

static struct status *next_value(struct fiber *f, struct set_functions *o, struct set *s,
                                 struct arena *a, struct datum *out)
{
    TRY(o->pos == 0 ? open_set(f, o, s) : NULL);
    if (s->series != NULL && o->pos == s->count) {
        struct batch *more = NULL;
        TRY(op_next(f, s->series, &more));
        if (more != NULL) {
            s->elements = more->cols[0];
            s->first = s->count;
            s->count += more->nrows;
        }
    }
    if (o->pos >= s->count) {
        *out = DATUM_NULL;
        return NULL;
    }
    const struct datum *value = NULL;
    if (s->list != NULL) {
        TRY(row_list_get(f, s->list, &s->cursor, o->pos, &value));
    } else if (s->series != NULL) {
        value = &s->elements[o->pos - s->first];
    } else {
        *out = s->elements[o->pos];
        return NULL;
    }
    TRY(arena_reserve(a, value->is_null ? 0 : value->len));
    *out = datum_copy(a, s->expr->type, value);
    return NULL;
}

/* Adds the next row of the sets to the batch. If they have all ended, it moves to the next input row instead. */
static struct status *step(struct fiber *f, struct set_functions *o, struct eval_ctx *ctx,
                           struct batch *b)
{
    int left = o->n->srf_first;
    bool has_row = false;
    for (int i = 0; i < o->n->nexprs; i++) {
        struct set *s = &o->sets[i];
        struct datum *to = &b->cols[left + i][b->nrows];
        TRY(s->is_item ? expr_eval(ctx, s->expr, o->in, &o->row, 1, to)
                       : next_value(f, o, s, b->arena, to));
        has_row |= o->pos < s->count;
    }
    if (!has_row) {
        o->row++;
        o->pos = 0;
        if (o->calls != NULL) {
            arena_reset(o->calls);
        }
        return NULL;
    }
    for (int c = 0; c < left; c++) {
        b->cols[c][b->nrows] = o->in->cols[c][o->row];
    }
    if (o->n->with_ordinality) {
        b->cols[left + o->n->nexprs][b->nrows] = datum_int(o->pos + 1);
    }
    o->pos++;
    b->nrows++;
    return NULL;
}

static struct status *sets_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct set_functions *o = (struct set_functions *)base;
    int most = o->items != NULL && run_keeps_order(o->r) ? 1 : BATCH_ROWS;
    struct eval_ctx ctx = o->r->eval;
    ctx.arena = o->items;
    TRY(o->items != NULL ? op_turn(f, base) : NULL);
    struct batch *b = batch_create(op_scratch(base), base->op.ncols, base->op.types, most);
    while (b->nrows < most &&
           (o->items == NULL || b->nrows == 0 || arena_used(o->items) < ITEM_BYTES_MAX)) {
        if (o->items != NULL && b->nrows == 0) {
            arena_reset(o->items);
        }
        if (o->in != NULL && o->row < o->in->nrows) {
            TRY(step(f, o, &ctx, b));
        } else if (b->nrows > 0) { /* The batch borrows from the input batch. */
            break;
        } else {
            TRY(load_batch(f, o));
            if (o->in == NULL) {
                return NULL;
            }
        }
    }
    *out = b;
    return NULL;
}

struct op *op_srf(struct run *r, struct arena *a, const struct pnode *n, struct op *in)
{
    struct set_functions *o = op_alloc(a, sizeof(*o), n->ncols, n->types, sets_run);
    o->base.inputs[0] = in;
    o->r = r;
    o->n = n;
    o->round = op_arena(a);
    o->sets = ARENA_ARRAY(a, struct set, n->nexprs + 1);
    for (int i = 0; i < n->nexprs; i++) {
        o->sets[i].expr = n->exprs[i];
        o->sets[i].is_item = !n->is_from_item && !is_set(n->exprs[i]);
        if (o->sets[i].is_item && o->items == NULL) {
            o->items = op_arena(a);
        }
        if (is_routine_set(n->exprs[i]) && o->calls == NULL) {
            o->calls = op_arena(a);
        }
    }
    return &o->base.op;
}
