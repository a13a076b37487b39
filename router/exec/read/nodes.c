/*
 * Operators that only the router needs: permutation of columns, lateral
 * joins, lookup joins, DISTINCT ON, and the counter of EXPLAIN
 * ANALYZE.
 */
#include "exec/exec.h"

#include "analyze/analyze_limits.h"
#include "base/check.h"
#include "base/temp.h"
#include "bindings.h"
#include "catalog/system.h"
#include "demand.h"
#include "nodes.h"
#include "plan/search.h"
#include "sql/array.h"
#include "sql/join.h"
#include "sql/lookup.h"
#include "sql/operator_impl.h"

/* ---- one row ---- */

struct one {
    struct op_base base;
    bool is_done;
};

static struct status *one_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    (void)f;
    struct one *o = (struct one *)base;
    *out = o->is_done ? NULL : batch_shell(base->memory, 0, base->op.types, 1);
    o->is_done = true;
    return NULL;
}

struct op *op_one(struct arena *a)
{
    struct one *o = op_alloc(a, sizeof(*o), 0, ARENA_ARRAY(a, uint32_t, 1), one_run);
    return &o->base.op;
}

/* ---- permutation ---- */

struct permute {
    struct op_base base;
    struct batch *out;
    int cols[];
};

static struct status *permute_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct permute *o = (struct permute *)base;
    struct batch *b;
    TRY(op_next(f, base->inputs[0], &b));
    if (b == NULL) {
        return NULL;
    }
    for (int i = 0; i < base->op.ncols; i++) {
        o->out->cols[i] = b->cols[o->cols[i]];
    }
    o->out->nrows = o->out->cap = b->nrows;
    o->out->arena = b->arena;
    *out = o->out;
    return NULL;
}

struct op *op_permute(struct arena *a, struct op *in, int n, struct expr *const *exprs,
                      const uint32_t *types)
{
    struct permute *o =
        op_alloc(a, sizeof(*o) + sizeof(int) * (size_t)(n + 1), n, types, permute_run);
    o->base.inputs[0] = in;
    o->out = batch_shell(a, n, types, 0);
    for (int i = 0; i < n; i++) {
        o->cols[i] = exprs[i]->index;
    }
    return &o->base.op;
}

/* ---- lateral join ---- */

struct apply {
    struct op_base
        base; /* inputs: the left side; the join of one row of it with all of the right */
    struct run *r;
    const struct pnode *n;
    struct batch *b;
    int row;
    uint64_t binding; /* of that row */
    struct arena *round;
};

static void apply_slots(struct apply *o)
{
    for (int i = 0; i < o->n->nslots; i++) {
        slot_bind(o->r, o->n->slots[i], o->b->cols[o->n->slot_cols[i]][o->row], o->binding);
    }
}

/* What was joined last is done. */
static void end_round(struct op_base *base, struct arena *round)
{
    op_close(base->inputs[1]);
    base->inputs[1] = NULL;
    arena_reset(round);
}

static struct status *apply_begin(struct fiber *f, struct apply *o)
{
    const struct pnode *n = o->n;
    o->row++;
    while (o->b == NULL || o->row >= o->b->nrows) {
        TRY(op_next(f, o->base.inputs[0], &o->b));
        o->row = 0;
        if (o->b == NULL) {
            return NULL;
        }
    }
    o->binding = binding_new(o->r);
    apply_slots(o);
    struct batch **one = ARENA_ARRAY(o->round, struct batch *, 1);
    one[0] = batch_shell(o->round, n->left->ncols, n->left->types, 1);
    for (int c = 0; c < n->left->ncols; c++) {
        one[0]->cols[c] = &o->b->cols[c][o->row];
    }
    struct op *right;
    TRY(run_open(o->r, o->round, n->right, &right));
    struct op *left = op_batches(o->round, n->left->ncols, n->left->types, one, 1);
    o->base.inputs[1] =
        op_join(o->round, &o->r->eval, n->join, left, right, 0, NULL, NULL, n->filter);
    if (n->locks_singly && o->r->x->rows_wanted > 0) {
        op_join_keep_left(o->base.inputs[1]);
    }
    return NULL;
}

static struct status *apply_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct apply *o = (struct apply *)base;
    for (;;) {
        if (base->inputs[1] == NULL) {
            TRY(op_turn(f, base));
            TRY(apply_begin(f, o));
            if (base->inputs[1] == NULL) {
                return NULL;
            }
        }
        apply_slots(o); /* somebody else may have used them since */
        TRY(op_next(f, base->inputs[1], out));
        if (*out != NULL && (*out)->nrows > 0) {
            return NULL;
        }
        if (*out == NULL) {
            end_round(base, o->round);
        }
    }
}

struct op *op_apply(struct run *r, struct arena *a, const struct pnode *n, struct op *left)
{
    struct apply *o = op_alloc(a, sizeof(*o), n->ncols, n->types, apply_run);
    o->base.inputs[0] = left;
    o->r = r;
    o->n = n;
    o->round = op_arena(a);
    return &o->base.op;
}

/* ---- lookup join ---- */

/* Replaces *io, which may be NULL, with its value for the one outer row. */
static struct status *to_value(struct run *r, struct arena *a, const struct batch *outer,
                               struct expr **io)
{
    const struct expr *e = *io;
    if (e == NULL) {
        return NULL;
    }
    struct eval_ctx eval = r->eval;
    eval.arena = a;
    *io = expr_null(a, e->type, e->typmod);
    return expr_eval(&eval, e, outer, NULL, 1, &(*io)->value);
}

struct outer_row {
    struct arena *a;
    const struct batch *row;
    int first; /* the number of its first column */
};

static struct expr *outer_constant(void *ctx, const struct expr *e)
{
    const struct outer_row *o = ctx;
    if (e->kind != EXPR_COLUMN || e->index < o->first) {
        return NULL;
    }
    return expr_const(o->a, e->type, o->row->cols[e->index - o->first][0]);
}

/* A copy of the search with the values of these outer rows. With an inverted index there is one. */
static struct status *search_for_rows(struct run *r, struct arena *a, const struct search *s,
                                      const struct batch *outer, struct search **out)
{
    struct search *copy = *out = memcpy(ARENA_NEW(a, struct search), s, sizeof(*s));
    if (s->entries != NULL) {
        struct span_list *spans = ARENA_NEW(a, struct span_list);
        copy->spans = spans;
        return scan_lookup_spans(r, a, s->entries, outer, spans);
    }
    if (s->nparts == 0) {
        ASSERT(outer->nrows == 1);
        TRY(to_value(r, a, outer, &copy->value));
        return to_value(r, a, outer, &copy->distance);
    }
    copy->parts = ARENA_ARRAY(a, struct search *, s->nparts);
    for (int i = 0; i < s->nparts; i++) {
        TRY(search_for_rows(r, a, s->parts[i], outer, &copy->parts[i]));
    }
    return NULL;
}

struct status *lookup_scan(struct run *r, struct arena *a, const struct pnode *n, struct op **out)
{
    const struct batch *outer = r->looked_up;
    struct span_list spans;
    TRY(scan_lookup_spans(r, a, n->scan, outer, &spans));
    if (n->scan->search != NULL) {
        struct pnode *copy = memcpy(ARENA_NEW(a, struct pnode), n, sizeof(*n));
        copy->scan = memcpy(ARENA_NEW(a, struct scan), n->scan, sizeof(*n->scan));
        TRY(search_for_rows(r, a, n->scan->search, outer, &copy->scan->search));
        if (n->scan->search->ties != NULL) {
            struct outer_row row = {a, outer, n->ncols};
            struct expr *ties = expr_map(a, n->scan->search->ties, outer_constant, &row);
            copy->scan->filter = expr_and(a, n->scan->filter, ties);
            copy->scan->needs_bind = true;
        }
        n = copy;
    }
    return scan_open(r, a, n, &spans, out);
}

struct status *lookup_open(struct run *r, struct arena *a, const struct pnode *n,
                           const struct batch *outer, struct op **out)
{
    const struct batch *around = r->looked_up;
    r->looked_up = outer;
    struct status *st = run_open(r, a, n, out);
    r->looked_up = around;
    return st;
}

static struct status *open_inner(void *run, const void *node, struct arena *a,
                                 const struct batch *outer, struct op **out)
{
    return lookup_open(run, a, node, outer, out);
}

struct op *op_lookup(struct run *r, struct arena *a, const struct pnode *n, struct op *left)
{
    struct lookup l = {.terms = {n->join, n->nkeys, n->left_keys, n->right_keys, n->filter},
                       .ncols = n->ncols,
                       .types = n->types,
                       .round_rows = n->round_rows,
                       .keeps_order = n->keeps_order,
                       .nsort = n->nsort,
                       .sort = n->sort,
                       .open = open_inner,
                       .ctx = r,
                       .inner = n->right};
    const int64_t *demand = demand_on(r, n);
    bool locks = n->right->kind == P_SCAN && n->right->scan->fragment.lock != LOCK_NONE;
    if (locks && demand != NULL && *demand < (l.round_rows > 0 ? l.round_rows : BATCH_ROWS)) {
        l.round_rows = (int)*demand;
    }
    return op_lookup_join(a, &r->eval, left, l);
}

/* ---- DISTINCT ON ---- */

struct distinct_on {
    struct op_base base;
    int nkeys;
    const int *keys;
    struct row *last; /* its keys */
    struct arena *keep, *spare;
};

/* The columns of the keys alone. */
static struct batch *key_columns(const struct distinct_on *o, struct arena *a,
                                 const struct batch *in)
{
    struct batch *keys = batch_shell(a, o->nkeys, in->types, in->nrows);
    for (int k = 0; k < o->nkeys; k++) {
        keys->types[k] = in->types[o->keys[k]];
        keys->cols[k] = in->cols[o->keys[k]];
    }
    return keys;
}

static struct status *distinct_on_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct distinct_on *o = (struct distinct_on *)base;
    for (;;) {
        struct batch *in;
        TRY(op_turn(f, base));
        TRY(op_next(f, base->inputs[0], &in));
        if (in == NULL) {
            return NULL;
        }
        struct arena *a = op_scratch(base);
        struct batch *keys = key_columns(o, a, in);
        int *sel, n = 0;
        TRY(batch_sel(a, in->nrows, &sel));
        for (int i = 0; i < in->nrows; i++) {
            if (o->last != NULL && row_equal_batch(o->last, keys, i, o->nkeys)) {
                continue;
            }
            sel[n++] = i;
            struct arena *swap = o->keep;
            o->keep = o->spare;
            o->spare = swap;
            arena_reset(o->keep);
            TRY(row_keep(o->keep, keys, i, &o->last));
        }
        if (n > 0) {
            return batch_select(a, in, sel, n, out);
        }
    }
}

struct op *op_distinct_on(struct arena *a, struct op *in, int nkeys, const int *keys)
{
    struct distinct_on *o = op_alloc(a, sizeof(*o), in->ncols, in->types, distinct_on_run);
    o->base.inputs[0] = in;
    o->nkeys = nkeys;
    o->keys = keys;
    o->keep = op_arena(a);
    o->spare = op_arena(a);
    return &o->base.op;
}

/* ---- the first rows ---- */

struct prefix {
    struct op_base base;
    const struct expr *cond;
    bool is_done;
};

static struct status *prefix_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct prefix *o = (struct prefix *)base;
    struct batch *in = NULL;
    TRY(o->is_done ? NULL : op_next(f, base->inputs[0], &in));
    if (in == NULL) {
        return NULL;
    }
    struct eval_ctx ctx = op_eval_ctx(base, op_scratch(base));
    int *sel, n = in->nrows;
    TRY(batch_sel(ctx.arena, n, &sel));
    TRY(expr_filter(&ctx, o->cond, in, sel, &n));
    o->is_done = n < in->nrows;
    *out = o->is_done ? NULL : in;
    return o->is_done && n > 0 ? batch_select(ctx.arena, in, sel, n, out) : NULL;
}

struct op *op_prefix(struct arena *a, struct eval_ctx *ctx, struct op *in, const struct expr *cond)
{
    struct prefix *o = op_alloc(a, sizeof(*o), in->ncols, in->types, prefix_run);
    o->base.ctx = ctx;
    o->base.inputs[0] = in;
    o->cond = cond;
    return &o->base.op;
}

/* ---- EXPLAIN ANALYZE ---- */

struct counted {
    struct op_base base;
    struct node_stats *stats;
    bool has_begun;
};

static struct status *counted_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct counted *o = (struct counted *)base;
    uint64_t start = loop_clock_ns(fiber_loop(f));
    uint64_t written = temp_written(temp_owner());
    struct status *st = op_next(f, base->inputs[0], out);
    o->stats->temp_bytes += temp_written(temp_owner()) - written;
    uint64_t ns = loop_clock_ns(fiber_loop(f)) - start;
    o->stats->ns += ns;
    o->stats->first_ns += o->has_begun ? 0 : ns;
    o->has_begun = true;
    if (st == NULL && *out != NULL) {
        o->stats->rows += (uint64_t)(*out)->nrows;
    }
    return st;
}

struct op *op_counted(struct run *r, struct arena *a, struct op *in, int id)
{
    struct counted *o = op_alloc(a, sizeof(*o), in->ncols, in->types, counted_run);
    o->base.inputs[0] = in;
    o->stats = &r->stats[id];
    o->stats->loops++;
    return &o->base.op;
}
