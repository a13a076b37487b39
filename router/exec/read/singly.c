/*
 * Rows one by one, for what takes advisory locks: `WHERE pg_try_advisory_lock(id) LIMIT 1` is how
 * queues in PostgreSQL take a job, so no row may be judged that nobody asks for.
 *
 * And for calls that see what the one beside them has done: `nextval('s'), currval('s')`. A batch
 * would make all of the first, then all of the second.
 *
 * And for users' functions, which may have any effect.
 *
 * And for large objects: none is changed for a row behind a LIMIT, and a batch of their contents
 * need not fit into memory.
 */
#include "singly.h"

#include "catalog/routine_uses.h"
#include "sql/operator_impl.h"

struct singly {
    struct op op;
    struct op *in;
    struct batch *b; /* being given */
    int at;
    struct batch row;
};

static struct status *singly_next(struct fiber *f, struct op *op, struct batch **out)
{
    struct singly *o = (struct singly *)op;
    *out = NULL;
    while (o->b == NULL || o->at == o->b->nrows) {
        TRY(op_next(f, o->in, &o->b));
        o->at = 0;
        if (o->b == NULL) {
            return NULL;
        }
    }
    struct datum **cols = o->row.cols;
    o->row = *o->b;
    o->row.cols = cols;
    for (int c = 0; c < op->ncols; c++) {
        cols[c] = o->b->cols[c] + o->at;
    }
    o->row.nrows = o->row.cap = 1;
    o->at++;
    *out = &o->row;
    return NULL;
}

static void singly_close(struct op *op)
{
    struct singly *o = (struct singly *)op;
    op_close(o->in);
    o->in = NULL;
}

/* Users' functions; pg_advisory_lock() and its like, by their oids; lo_get() and its like. */
static bool wants_single_rows(const struct expr *e)
{
    if (e == NULL) {
        return false;
    }
    uint32_t id = e->kind == EXPR_CALL ? e->func->id : 0;
    if ((e->func != NULL && e->func->routine_id != 0) || (id >= 2880 && id <= 2892) || (id >= 3089 && id <= 3096) ||
        (id != 0 && large_use_of_function(e->func) != LARGE_USE_NONE)) {
        return true;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (wants_single_rows(e->args[i])) {
            return true;
        }
    }
    return false;
}

enum { SEQUENCES_MAX = 8 };

struct session_calls {
    bool has_volatile;
    int nothers, nsequences; /* the first nextval() of each sequence is independent of the others */
    int64_t sequences[SEQUENCES_MAX];
};

static bool is_new_sequence(struct session_calls *c, const struct expr *e)
{
    bool is_new = strcmp(e->func->name, "nextval") == 0 && e->args[0]->kind == EXPR_CONST &&
                  c->nsequences < SEQUENCES_MAX;
    for (int i = 0; is_new && i < c->nsequences; i++) {
        is_new = c->sequences[i] != e->args[0]->value.i;
    }
    if (is_new) {
        c->sequences[c->nsequences++] = e->args[0]->value.i;
    }
    return is_new;
}

static void count_calls(struct session_calls *c, const struct expr *e)
{
    if (e->kind == EXPR_CALL && e->func->needs_session &&
        (e->func->volatility == FUNC_VOLATILE || strcmp(e->func->name, "current_setting") == 0)) {
        c->has_volatile |= e->func->volatility == FUNC_VOLATILE;
        c->nothers += !is_new_sequence(c, e);
    }
    for (int i = 0; i < e->nargs; i++) {
        count_calls(c, e->args[i]);
    }
}

struct op *op_singly(struct arena *a, struct op *in, int nexprs, struct expr *const *exprs)
{
    bool is_needed = false;
    struct session_calls c = {0};
    for (int i = 0; i < nexprs; i++) {
        is_needed |= wants_single_rows(exprs[i]);
        count_calls(&c, exprs[i]);
    }
    is_needed |= c.has_volatile && c.nothers > 0 && c.nothers + c.nsequences > 1;
    if (!is_needed) {
        return in;
    }
    struct singly *o = ARENA_NEW(a, struct singly);
    o->op = (struct op){
        .next = singly_next, .close = singly_close, .ncols = in->ncols, .types = in->types};
    o->in = in;
    o->row.cols = ARENA_ARRAY(a, struct datum *, in->ncols + 1);
    return &o->op;
}

/* ---- VALUES ---- */

struct single_values {
    struct op op;
    struct run *r;
    const struct pnode *node;
    struct arena *row_arena;
    struct op *row; /* the one that was given last */
    int at;
};

static void single_values_close(struct op *op)
{
    struct single_values *o = (struct single_values *)op;
    op_close(o->row);
    o->row = NULL;
}

static struct status *single_values_next(struct fiber *f, struct op *op, struct batch **out)
{
    struct single_values *o = (struct single_values *)op;
    single_values_close(op);
    *out = NULL;
    if (o->at == o->node->nrows) {
        return NULL;
    }
    arena_reset(o->row_arena);
    o->row = op_values(o->row_arena, &o->r->eval, op->ncols, op->types, 1,
                       (struct expr *const *const *)o->node->values + o->at++);
    return op_next(f, o->row, out);
}

struct op *values_open(struct run *r, struct arena *a, const struct pnode *n)
{
    if (n->nrows < 2 || r->plan->routines == NULL || !r->plan->routines->may_write) {
        return op_values(a, &r->eval, n->ncols, n->types, n->nrows,
                         (struct expr *const *const *)n->values);
    }
    struct single_values *o = ARENA_NEW(a, struct single_values);
    o->op = (struct op){.next = single_values_next,
                        .close = single_values_close,
                        .ncols = n->ncols,
                        .types = n->types};
    o->r = r;
    o->node = n;
    o->row_arena = op_arena(a);
    return &o->op;
}
