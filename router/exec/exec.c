/*
 * Opening a plan: physical nodes to operators, and what an execution keeps beside them.
 *
 * The common case, a prepared point read, is one scan below at most one permutation of columns: its
 * fragment is copied from the plan's template and only the key is encoded.
 */
#include "exec.h"
#include "analyze/rights.h"
#include "exec/read/cleared_rows.h"
#include "exec/read/system_reuse.h"

#include "analyze/analyze.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/long_bytes.h"
#include "base/stack.h"
#include "base/turn.h"
#include "catalog/derived/row_values.h"
#include "exec/read/demand.h"
#include "exec/read/join.h"
#include "exec/read/nearest.h"
#include "exec/read/nodes.h"
#include "exec/read/row_locks.h"
#include "exec/read/runs.h"
#include "exec/read/singly.h"
#include "exec/trigger/transition.h"
#include "exec/write/row_trail.h"
#include "plan/append.h"
#include "plan/claims.h"
#include "plan/effects.h"
#include "sql/datetime.h"
#include "sql/row_list.h"
#include "txn/claim.h"

enum { CURRENT_OF = 12028 };

static struct status *session_call(void *ctx, const struct func_def *fn, const struct datum *args,
                                   int nargs, struct arena *a, struct datum *out)
{
    struct run *r = ctx;
    if (fn->id == CURRENT_OF && r->trail_statement != 0) { /* The session is told who asks. */
        struct datum all[] = {args[0], args[1], args[2], datum_int((int64_t)r->trail_statement)};
        return env_call(&r->x->env, fn, all, nargs + 1, a, out);
    }
    return env_call(&r->x->env, fn, args, nargs, a, out);
}

static void note_unrepeatable(const struct run *r)
{
    const struct plan_env *env = &r->x->env;
    if (env->hooks != NULL && env->hooks->unrepeatable != NULL) {
        env->hooks->unrepeatable(env->session);
    }
}

static uint64_t run_random(void *ctx)
{
    struct run *r = ctx;
    note_unrepeatable(r);
    return loop_random(fiber_loop(r->f));
}

static int64_t run_clock(void *ctx)
{
    struct run *r = ctx;
    note_unrepeatable(r);
    int64_t now = loop_wall_us(fiber_loop(r->f)) - EPOCH_2000_US;
    return now > r->x->stmt_now_us ? now : r->x->stmt_now_us; /* a clock may be set back */
}

/* The statement may have waited for a change of their types. */
static struct status *renew_row_params(struct run *r)
{
    const struct query *q = r->plan->q;
    for (int i = 0; i < q->nparams; i++) {
        struct datum value = r->params[i];
        bool is_changed = false;
        TRY(row_clear_dropped(r->x->env.catalog, r->arena, q->param_types[i], &value, &is_changed));
        if (is_changed && r->params == r->x->params) { /* Those are the caller's. */
            r->params = ARENA_ARRAY(r->arena, struct datum, r->nparams);
            memcpy(r->params, r->x->params, sizeof(value) * (size_t)r->nparams);
        }
        if (is_changed) {
            r->params[i] = value;
        }
    }
    return NULL;
}

struct status *run_create(struct fiber *f, const struct plan *p, struct exec *x, struct run **out)
{
    if (p->q->rights != x->checked_rights) {
        TRY(rights_check(p->q->rights, x->env.catalog));
    }
    const struct query *q = p->q;
    if (x->nparams < q->nparams) {
        return status_sql(INVALID, "08P01",
                          "bind message supplies %d parameters, but prepared statement requires %d",
                          x->nparams, q->nparams);
    }
    struct arena *a = x->arena;
    struct run *r = ARENA_NEW(a, struct run);
    r->x = x;
    r->plan = p;
    r->f = f;
    r->arena = a;
    row_trail_begin(r);
    r->nparams = q->nparams + q->nslots;
    if (q->nslots == 0) {
        r->params = (struct datum *)x->params; /* never written: there is no slot */
    } else {
        r->params = ARENA_ARRAY(a, struct datum, r->nparams + 1);
        for (int i = 0; i < r->nparams; i++) {
            r->params[i] = i < q->nparams ? x->params[i] : DATUM_NULL;
        }
    }
    TRY(renew_row_params(r));
    if (q->nsubplans > 0) {
        r->subplans = ARENA_ARRAY(a, struct subplan_run, q->nsubplans);
    }
    if (q->reads_transitions) {
        transition_tables_keep(x);
    }
    if (q->nworks > 0) {
        r->works = ARENA_ARRAY(a, struct row_list *, q->nworks);
    }
    if (q->nslots + q->nworks > 0) {
        r->bindings = ARENA_ARRAY(a, uint64_t, q->nslots + q->nworks);
    }
    if (q->nctes > 0) {
        r->ctes = ARENA_ARRAY(a, struct with_rows *, q->nctes);
    }
    r->eval = (struct eval_ctx){.arena = a,
                                .io = x->env.io,
                                .params = r->params,
                                .nparams = r->nparams,
                                .txn_now_us = x->txn_now_us,
                                .stmt_now_us = x->stmt_now_us,
                                .clock = run_clock,
                                .random = run_random,
                                .session_call = session_call,
                                .subplan = subplan_eval,
                                .ctx = r};
    *out = r;
    return NULL;
}

void batch_list_add(struct arena *a, struct batch_list *l, struct batch *b)
{
    if (l->n == l->cap) {
        int cap = l->cap == 0 ? 8 : l->cap * 2;
        struct batch **grown = ARENA_ARRAY(a, struct batch *, cap);
        if (l->n > 0) {
            memcpy(grown, l->b, sizeof(struct batch *) * (size_t)l->n);
        }
        l->b = grown;
        l->cap = cap;
    }
    l->b[l->n++] = b;
    l->rows += (uint64_t)b->nrows;
}

struct status *batch_deep_copy(struct arena *a, const struct batch *b, struct batch **out)
{
    struct batch *c = batch_create(a, b->ncols, b->types, b->nrows > 0 ? b->nrows : 1);
    c->nrows = b->nrows;
    for (int k = 0; k < b->ncols; k++) {
        for (int i = 0; i < b->nrows; i++) {
            const struct datum *d = &b->cols[k][i];
            if (d->is_null || d->len < LONG_BYTES || type_find(b->types[k])->is_inline) {
                c->cols[k][i] = datum_copy(a, b->types[k], d);
                continue;
            }
            uint8_t *bytes = arena_alloc(a, d->len);
            TRY(turn_copy(bytes, d->p, d->len));
            c->cols[k][i] = datum_bytes(slice_make(bytes, d->len));
        }
    }
    *out = c;
    return NULL;
}

size_t batch_bytes(const struct batch *b)
{
    size_t n = sizeof(struct batch) + sizeof(struct datum) * (size_t)(b->ncols * b->nrows);
    for (int k = 0; k < b->ncols; k++) {
        const struct type_info *ti = type_find(b->types[k]);
        if (b->cols[k] == NULL || (ti != NULL && ti->is_inline)) {
            continue;
        }
        for (int i = 0; i < b->nrows; i++) {
            n += b->cols[k][i].is_null ? 0 : b->cols[k][i].len + 16;
        }
    }
    return n;
}

struct status *run_turn(struct run *r, int i)
{
    if (i == 0 || i % TURN_LOOK_EACH != 0) {
        return NULL;
    }
    if (i % BATCH_ROWS != 0) {
        return turn_share(r->f);
    }
    TRY(arena_reserve(r->arena, 0));
    return fiber_yield(r->f);
}

struct status *materialize(struct run *r, struct arena *a, struct op *op, struct batch_list *out)
{
    struct status *st = NULL;
    struct batch *b = NULL;
    for (;;) {
        st = op_next(r->f, op, &b);
        if (st != NULL || b == NULL) {
            break;
        }
        if (b->nrows == 0) {
            continue;
        }
        st = arena_reserve(a, batch_bytes(b));
        if (st != NULL) {
            st = status_hint(
                st, "The statement keeps too many rows in memory; work on fewer at a time.");
            break;
        }
        if ((st = batch_deep_copy(a, b, &b)) != NULL) {
            break;
        }
        batch_list_add(a, out, b);
    }
    op_close(op);
    return st;
}

struct status *eval_int(struct run *r, const struct expr *e, const char *what, int64_t *out)
{
    struct datum d;
    *out = -1;
    if (e == NULL) {
        return NULL;
    }
    TRY(expr_eval_const(&r->eval, e, &d));
    if (d.is_null) {
        return NULL;
    }
    if (d.i < 0) {
        return status_sql(INVALID, strcmp(what, "LIMIT") == 0 ? "2201W" : "2201X",
                          "%s must not be negative", what);
    }
    *out = d.i;
    return NULL;
}

static bool looks_at_rows(const struct expr *e)
{
    return expr_has_kind(e, EXPR_COLUMN) || expr_has_kind(e, EXPR_SUBPLAN) || expr_is_volatile(e);
}

struct status *filter_is_never(struct run *r, struct arena *a, const struct expr *filter, bool *out)
{
    bool is_list = filter->kind == EXPR_AND;
    struct eval_ctx ev = r->eval;
    ev.arena = a;
    *out = false;
    for (int i = 0; i < (is_list ? filter->nargs : 1) && !*out; i++) {
        const struct expr *e = is_list ? filter->args[i] : filter;
        if (!looks_at_rows(e)) {
            struct datum d;
            TRY(expr_eval_const(&ev, e, &d));
            *out = d.is_null || d.i == 0;
        }
    }
    return NULL;
}

struct op *op_empty(struct arena *a, int ncols, const uint32_t *types)
{
    return op_batches(a, ncols, types, NULL, 0);
}

/* ---- nodes to operators ---- */

static struct status *open_limit(struct run *r, struct arena *a, const struct pnode *n,
                                 struct op **out)
{
    int64_t limit;
    struct scan_offset own = {.scan = n->left};
    TRY(eval_int(r, n->limit, "LIMIT", &limit));
    TRY(eval_int(r, n->offset, "OFFSET", &own.rows));
    if (n->nsort > 0 && limit < 0) {
        return status_sql(INVALID, "2201W",
                          "row count cannot be null in FETCH FIRST ... WITH TIES clause");
    }
    while (own.scan->kind == P_PROJECT && own.scan->is_permutation) {
        own.scan = own.scan->left;
    }
    struct scan_offset *outer = r->offset;
    struct op *in = NULL;
    r->offset = &own;
    struct status *st = demand_open_limited(r, a, n, limit, own.rows, &in);
    r->offset = outer;
    TRY(st);
    int64_t offset = own.rows;
    *out = n->nsort > 0 ? op_limit_ties(a, in, offset < 0 ? 0 : offset, limit, n->nsort, n->sort)
                        : op_limit(a, in, offset < 0 ? 0 : offset, limit);
    return NULL;
}

static struct status *open_sort(struct run *r, struct arena *a, const struct pnode *n,
                                struct op *in, struct op **out)
{
    int64_t limit, offset;
    TRY(eval_int(r, n->limit, "LIMIT", &limit));
    TRY(eval_int(r, n->offset, "OFFSET", &offset));
    if (limit >= 0 && offset > 0) {
        limit = limit > INT64_MAX - offset ? -1 : limit + offset;
    }
    *out = n->presorted > 0 ? op_by_runs(r, a, n, in, limit)
                            : op_sort(a, in, n->nsort, n->sort, limit);
    return NULL;
}

static struct status *open_setop(struct run *r, struct arena *a, const struct pnode *n,
                                 struct op **out)
{
    struct op **sides = ARENA_ARRAY(a, struct op *, 2);
    TRY(open_sides(r, a, n, &sides[0], &sides[1]));
    *out = n->nsort > 0 ? op_merge_sorted(a, 2, sides, n->nsort, n->sort)
                        : op_setop(a, n->setop, sides[0], sides[1]);
    return NULL;
}

/* Whether the values that random() gives to the rows depend on where batches end, which a split changes. */
static bool draws_by_batch(const struct run *r)
{
    return r->plan->effects != NULL && !run_keeps_order(r) &&
           effects_need_order(r->plan->effects, r->x->rows_wanted > 0, true);
}

static struct status *open_leaf(struct run *r, struct arena *a, const struct pnode *n,
                                struct op **out)
{
    if ((n->kind == P_SCAN || n->kind == P_APPEND) && draws_by_batch(r)) {
        note_unrepeatable(r);
    }
    switch (n->kind) {
    case P_ONE:
        *out = op_one(a);
        return NULL;
    case P_SCAN:
        if (n->scan->is_looked_up) {
            return lookup_scan(r, a, n, out);
        }
        *out = n->scan->nearest != NULL ? nearest_scan_open(r, a, n) : NULL;
        if (*out == NULL) {
            return scan_open(r, a, n, NULL, out);
        }
        *out = op_cleared_rows(r, a, *out);
        return NULL;
    case P_APPEND:
        return append_open(r, a, n, n->append->is_looked_up ? r->looked_up : NULL, out);
    case P_SYSTEM:
        return op_system(r, a, n, out);
    case P_VALUES:
        *out = values_open(r, a, n);
        return NULL;
    case P_SERIES:
        *out = op_series(a, &r->eval, n->types[0], n->exprs[0], n->exprs[1],
                         n->nexprs > 2 ? n->exprs[2] : NULL);
        return NULL;
    case P_CTE:
        return op_cte(r, a, n, out);
    case P_WORK:
        if (n->work < 0) {
            return transition_scan_open(r, a, n, out);
        }
        *out = op_row_list(a, r->works[n->work], n->ncols, n->types);
        return NULL;
    default:
        return status_new(INTERNAL, "plan node %d has no input", (int)n->kind);
    }
}

static struct status *open_filter(struct run *r, struct arena *a, const struct pnode *n,
                                  struct op *in, struct op **out)
{
    bool is_never;
    TRY(filter_is_never(r, a, n->filter, &is_never));
    if (is_never) {
        op_close(in);
        *out = op_empty(a, n->ncols, n->types);
    } else {
        *out = op_until_failure(r, a, n, in);
    }
    return NULL;
}

static struct status *open_over(struct run *r, struct arena *a, const struct pnode *n,
                                struct op *in, struct op **out)
{
    for (int i = 0; n->kind == P_AGG && n->agg_mode == AGG_FINAL && i < n->naggs; i++) {
        if (!agg_is_repeatable(n->aggs[i].func)) {
            note_unrepeatable(r);
        }
    }
    if (n->presorted > 0 && n->kind != P_SORT) {
        *out = op_by_runs(r, a, n, in, -1);
        return NULL;
    }
    switch (n->kind) {
    case P_SRF:
        *out = op_srf(r, a, n, in);
        return NULL;
    case P_FILTER:
        return open_filter(r, a, n, in, out);
    case P_PROJECT:
        *out = n->is_permutation ? op_permute(a, in, n->nexprs, n->exprs, n->types)
                                 : op_until_failure(r, a, n, in);
        return NULL;
    case P_AGG:
        *out = n->nsets > 0
                   ? op_aggregate_sets(a, &r->eval, in, n->ngroups, n->naggs, n->aggs, n->nsets,
                                       n->sets)
                   : op_aggregate(a, &r->eval, in, n->ngroups, n->naggs, n->aggs, n->agg_mode);
        return NULL;
    case P_WINDOW:
        *out = op_window(a, &r->eval, in, n->nkeys, n->left_keys, n->nsort, n->sort, n->frame,
                         n->naggs, n->aggs);
        *out = n->filter != NULL ? op_prefix(a, &r->eval, *out, n->filter) : *out;
        return NULL;
    case P_SORT:
        return open_sort(r, a, n, in, out);
    case P_DISTINCT:
        *out = op_distinct(a, in);
        return NULL;
    case P_DISTINCT_ON:
        *out = op_distinct_on(a, in, n->nkeys, n->left_keys);
        return NULL;
    case P_LOOKUP:
        *out = op_lookup(r, a, n, in);
        return NULL;
    case P_APPLY:
        *out = op_apply(r, a, n, in);
        return NULL;
    default:
        return status_new(INTERNAL, "plan node %d has an input", (int)n->kind);
    }
}

struct status *run_open(struct run *r, struct arena *a, const struct pnode *n, struct op **out)
{
    enum { SMALL_PLAN_NODES = 100 };
    TRY(stack_check());
    if (r->plan->nnodes > SMALL_PLAN_NODES) {
        TRY(turn_share(r->f));
    }
    if (n->is_once && a != r->arena) { /* What is opened in the run's own arena is opened once. */
        return op_called_once(r, a, n, out);
    }
    const struct query *q = r->plan->q;
    if (q->shows_catalog && q->nslots > 0 && !r->x->env.avoids_catalog_shortcuts) {
        TRY(system_reuse(r, a, n, out));
        if (*out != NULL) {
            *out = r->x->env.avoids_batches ? op_singly(a, *out) : *out;
            return NULL;
        }
    }
    if (n->kind == P_JOIN) {
        TRY(join_open(r, a, n, out));
    } else if (n->kind == P_SETOP) {
        TRY(open_setop(r, a, n, out));
    } else if (n->kind == P_LIMIT) {
        TRY(open_limit(r, a, n, out));
    } else if (n->kind == P_LOCK) {
        TRY(row_locks_open(r, a, n, out));
    } else if (n->kind == P_RECURSE) {
        TRY(open_recursion(r, a, n, out));
    } else if (n->kind == P_SORT && n->nearest != NULL) {
        note_unrepeatable(r); /* Each shard chooses its own candidates. */
        TRY(nearest_sort_open(r, a, n, out));
    } else if (n->left == NULL) {
        TRY(open_leaf(r, a, n, out));
    } else {
        struct op *in;
        TRY(run_open(r, a, n->left, &in));
        struct status *st = open_over(r, a, n, input_in_order(r, a, n, in), out);
        if (st != NULL) {
            op_close(in);
            return st;
        }
    }
    if (r->stats != NULL) {
        *out = op_counted(r, a, *out, n->id);
    }
    if (r->x->env.avoids_batches) {
        *out = op_singly(a, *out);
    }
    return NULL;
}

/* ---- the root: tells the run on which fiber it is ---- */

struct op_root {
    struct op op;
    struct run *r;
    struct op *in;
    bool opens_later;
};

static struct status *open_root(struct run *r, struct op **out)
{
    const int64_t *wanted = r->x->rows_wanted != 0 ? &r->x->rows_wanted : NULL;
    return demand_open(r, r->x->arena, r->plan->root, wanted, out);
}

static struct status *root_resume(struct fiber *f, struct op_root *o)
{
    o->r->f = f;
    if (o->opens_later) {
        struct op *in = NULL;
        TRY(open_root(o->r, &in));
        o->in = in;
        o->opens_later = false;
    }
    return NULL;
}

static struct status *root_next(struct fiber *f, struct op *op, struct batch **out)
{
    struct op_root *o = (struct op_root *)op;
    TRY(root_resume(f, o));
    return op_next(f, o->in, out);
}

static void root_close(struct op *op)
{
    struct op_root *o = (struct op_root *)op;
    op_close(o->in);
    o->in = NULL;
    close_ctes(o->r);
}

struct status *plan_read_ahead(struct fiber *f, struct op *root)
{
    if (root->next != root_next) {
        return NULL;
    }
    struct op_root *o = CONTAINER_OF(root, struct op_root, op);
    TRY(root_resume(f, o));
    return inputs_read_ahead(o->r);
}

struct status *plan_open(struct fiber *f, const struct plan *p, struct exec *x, struct op **out_op)
{
    FAILPOINT_ASSERT(FP_EXEC_OPEN);
    if (p->tag == PLAN_EXPLAIN) {
        return explain_open(f, p, x, out_op);
    }
    struct run *r;
    TRY(run_create(f, p, x, &r));
    x->run = r;
    if (x->counts_nodes) {
        r->stats = ARENA_ARRAY(r->arena, struct node_stats, p->nnodes + 1);
    }
    *out_op = NULL;
    if (x->txn != NULL && txn_start(x->txn) != 0 && query_has_claims(p->q)) {
        TRY(txn_before_claim(f, x->txn));
    }
    if (plan_writes(p)) {
        return run_write(r, out_op);
    }
    if (p->is_single_scan) {
        txn_hint_single_scan(x->txn);
    }
    /* Opening computes the sub-selects of limits and scans. A cursor must not let them have effects
     * before its first fetch. */
    bool opens_later = x->rows_wanted == INT64_MAX && p->q->nsubplans > 0 && effects_last(p->effects);
    struct op *in = NULL;
    r->closes_ctes = true;
    struct status *st = opens_later ? NULL : open_root(r, &in);
    if (st != NULL) {
        close_ctes(r);
        return st;
    }
    struct op_root *o = ARENA_NEW(x->arena, struct op_root);
    o->op = (struct op){.next = root_next,
                        .close = root_close,
                        .ncols = in != NULL ? in->ncols : p->root->ncols,
                        .types = in != NULL ? in->types : p->root->types};
    o->opens_later = opens_later;
    o->r = r;
    o->in = in;
    *out_op = &o->op;
    return NULL;
}
