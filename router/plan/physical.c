/*
 * The relational tree to physical nodes: layouts, join methods, what runs in the shards.
 *
 * First a pass from the top marks the vars that anything above needs (columns are pruned by it);
 * then nodes are made from the bottom. A wish for an order goes down with the call, so that an
 * index can give it instead of a sort.
 */
#include "analyze/expr/collate.h"
#include "access.h"
#include "controls.h"
#include "effects.h"
#include "estimate.h"
#include "early/first_rows.h"
#include "large_query.h"
#include "early/lookup_tree.h"
#include "nearest.h"
#include "order.h"
#include "physical_join.h"
#include "row_locks.h"
#include "simplify.h"
#include "sql/spatial/reference.h"
#include "system_keys.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "catalog/collation.h"
#include "analyze/expr/comparable.h"
#include "analyze/rel_facts.h"
#include "base/check.h"
#include "catalog/system.h"
#include "extremes.h"
#include "router/router.h"
#include "shard_work.h"
#include "sql/text/casefold.h"
#include "sql/collator.h"
#include "analyze/expr/row_collation.h"

static struct status *build(struct planner *p, struct rel *r, struct order_wish *wish,
                            struct pnode **out);

/* ---- needed vars ---- */

static void need_var(void *ctx, int var)
{
    struct planner *p = ctx;
    if (var < p->nneeded) {
        p->needed[var] = true;
    }
}

static void need_expr(void *ctx, const struct expr *e)
{
    expr_vars(e, need_var, ctx);
}

static bool is_needed(const struct planner *p, int var)
{
    return var >= p->nneeded || p->needed[var];
}

/* A left join of which nothing above uses the right side, and that finds at most one row. */
static bool is_idle_join(struct planner *p, const struct rel *r)
{
    if (r->kind != REL_JOIN || r->join != JOIN_LEFT || r->is_lateral || p->q->has_locks ||
        rel_table(r->right) == NULL) {
        return false;
    }
    for (int i = 0; i < r->right->nvars; i++) {
        if (is_needed(p, r->right->vars[i])) {
            return false;
        }
    }
    for (int i = 0; i < r->nconds; i++) {
        if (expr_has_effects(p->q, r->conds[i])) {
            return false;
        }
    }
    struct access_request q = access_lookup(p, r->right, r->nconds, r->conds);
    return access_unique_column(p, &q) >= 0 && !rel_has_effects(p->q, r->right);
}

/* Whether the node repeats each input row for all the rows that it computes from it. */
static bool expands_rows(const struct rel *r)
{
    return r->is_lateral || r->kind == REL_SRF;
}

static void need_rel(struct planner *p, struct rel *r)
{
    if (r == NULL) {
        return;
    }
    while (is_idle_join(p, r)) {
        *r = *r->left;
    }
    /* At this point, only the nodes above r have marked what they need of its input. */
    for (int i = 0; expands_rows(r) && i < r->left->nvars; i++) {
        if (!is_needed(p, r->left->vars[i])) {
            estimate_var(p, r->left->vars[i])->ends_at = r;
        }
    }
    for (int i = 0; r->kind == REL_PROJECT && i < r->nexprs; i++) {
        if (is_needed(p, r->vars[i]) || expr_has_effects(p->q, r->exprs[i]) ||
            expr_is_kept(r->exprs[i])) {
            need_var(p, r->vars[i]);
            need_expr(p, r->exprs[i]);
        }
    }
    if (r->kind != REL_PROJECT) {
        rel_exprs(r, need_expr, p);
    }
    for (int i = 0; i < r->nkeys; i++) {
        need_var(p, r->keys[i]);
    }
    for (int i = 0; i < r->nsorts; i++) {
        need_var(p, r->sorts[i].var);
    }
    for (int i = 0; r->left_outs != NULL && i < r->nvars; i++) {
        need_var(p, r->left_outs[i]);
        need_var(p, r->right_outs[i]);
    }
    if (r->is_lateral) {
        for (int i = 0; i < r->left->nvars; i++) {
            if (p->q->vars[r->left->vars[i]].slot >= 0 &&
                rel_uses(r->right, 1, &r->left->vars[i])) {
                need_var(p, r->left->vars[i]);
            }
        }
    }
    need_rel(p, r->left);
    need_rel(p, r->right);
}

/* ---- nodes and expressions ---- */

struct pnode *pnode_new(struct planner *p, enum pnode_kind kind, struct pnode *left)
{
    struct pnode *n = ARENA_NEW(p->a, struct pnode);
    n->kind = kind;
    n->left = left;
    n->id = p->nnodes++;
    if (left != NULL) {
        n->ncols = left->ncols;
        n->types = left->types;
        n->vars = left->vars;
        n->rows = left->rows;
    }
    return n;
}

int layout_find(int ncols, const int *vars, int var)
{
    for (int i = 0; i < ncols; i++) {
        if (vars[i] == var) {
            return i;
        }
    }
    return -1;
}

struct positions {
    struct planner *p;
    int ncols;
    const int *vars;
};

static struct status *build_subplan(struct planner *p, struct subplan *sp);

static struct expr *position_fn(void *ctx, const struct expr *e)
{
    struct positions *ps = ctx;
    struct planner *p = ps->p;
    if (e->kind == EXPR_SUBPLAN && p->st == NULL) {
        p->st = build_subplan(p, p->q->subplans[e->index]);
    }
    if (e->kind != EXPR_COLUMN) {
        return NULL;
    }
    struct expr *c = ARENA_NEW(p->a, struct expr);
    *c = *e;
    c->index = layout_find(ps->ncols, ps->vars, e->index);
    if (c->index < 0) { /* of an outer query */
        c->kind = EXPR_PARAM;
        c->index = p->q->nparams + query_slot(p->q, e->index);
    }
    return c;
}

struct expr *to_positions(struct planner *p, struct expr *e, int ncols, const int *vars)
{
    struct positions ps = {p, ncols, vars};
    return e == NULL ? NULL : expr_map(p->a, e, position_fn, &ps);
}

struct expr *pnode_over(struct planner *p, struct expr *e, const struct pnode *in)
{
    return to_positions(p, e, in == NULL ? 0 : in->ncols, in == NULL ? NULL : in->vars);
}

static struct status *missing_var(struct planner *p, int var)
{
    return status_new(INTERNAL, "column \"%s\" (var %d) is not in its input", p->q->vars[var].name,
                      var);
}

/* in with exactly these columns in this order; in itself when it is so already. */
struct pnode *pnode_columns(struct planner *p, struct pnode *in, int n, const int *vars)
{
    bool same = in->ncols == n;
    for (int i = 0; same && i < n; i++) {
        same = in->vars[i] == vars[i];
    }
    if (same) {
        return in;
    }
    struct pnode *pr = pnode_new(p, P_PROJECT, in);
    pr->is_permutation = true;
    pr->ncols = pr->nexprs = n;
    pr->types = ARENA_ARRAY(p->a, type_oid, n + 1);
    pr->vars = ARENA_ARRAY(p->a, int, n + 1);
    pr->exprs = ARENA_ARRAY(p->a, struct expr *, n + 1);
    for (int i = 0; i < n; i++) {
        int pos = layout_find(in->ncols, in->vars, vars[i]);
        const struct var *v = &p->q->vars[vars[i]];
        pr->vars[i] = vars[i];
        pr->types[i] = v->type;
        if (pos >= 0) {
            pr->exprs[i] = expr_column(p->a, in->types[pos], v->typmod, pos);
        } else {
            pr->exprs[i] = to_positions(p, query_column(p->q, vars[i]), 0, NULL);
            pr->is_permutation = false;
        }
    }
    return pr;
}

/* Finds out whether the rows of an IN (SELECT ...) can be kept in a set. */
static void hash_test(struct planner *p, struct subplan *sp)
{
    int n = sp->nouts;
    if (sp->kind != SUBPLAN_ANY || (sp->nouter > 0 && !sp->may_differ) || sp->is_one_row ||
        (n > 1 && (sp->test->kind != EXPR_AND || sp->test->nargs != n))) {
        return;
    }
    sp->hash_lhs = ARENA_ARRAY(p->a, struct expr *, n);
    sp->hash_rhs = ARENA_ARRAY(p->a, struct expr *, n);
    for (int i = 0; i < n; i++) {
        const struct expr *t = n > 1 ? sp->test->args[i] : sp->test;
        if (!expr_is_op(t, "=") || t->func->needs_session ||
            !is_key_type(t->args[0]->type, t->args[1]->type) ||
            (n > 1 && type_is_record(t->args[0]->type))) {
            return;
        }
        sp->hash_lhs[i] = to_positions(p, t->args[0], sp->nlhs, sp->lhs_vars);
        sp->hash_rhs[i] = to_positions(p, t->args[1], sp->nouts, sp->outs);
    }
    sp->nhashed = n;
}

static struct status *build_subplan(struct planner *p, struct subplan *sp)
{
    if (sp->plan != NULL) {
        return NULL;
    }
    TRY(analyze_stack_check());
    bool needs_one = sp->kind == SUBPLAN_EXISTS && !p->q->has_locks;
    p->repeats += sp->nouter;
    struct rel *r = rel_push(p, needs_one ? first_rows_existence(p, sp->rel) : sp->rel, 0, NULL);
    r = join_order_first(p, r, needs_one ? 1 : 0);
    p->repeats -= sp->nouter;
    for (int i = 0; sp->kind != SUBPLAN_EXISTS && i < sp->nouts; i++) {
        need_var(p, sp->outs[i]);
    }
    need_rel(p, r);
    struct pnode *n;
    TRY(build(p, r, needs_one ? &(struct order_wish){.limit = 1} : NULL, &n));
    if (needs_one) {
        push_limit(n, expr_const(p->a, TYPE_INT8, datum_int(1)), NULL);
    }
    if (sp->kind == SUBPLAN_EXISTS) {
        sp->plan = n;
        return NULL;
    }
    n = pnode_columns(p, n, sp->nouts, sp->outs);
    sp->plan = n;
    if (sp->test != NULL) {
        int total = sp->nlhs + sp->nouts;
        int *layout = ARENA_ARRAY(p->a, int, total);
        memcpy(layout, sp->lhs_vars, sizeof(int) * (size_t)sp->nlhs);
        memcpy(layout + sp->nlhs, sp->outs, sizeof(int) * (size_t)sp->nouts);
        sp->plan_test = to_positions(p, sp->test, total, layout);
        hash_test(p, sp);
    }
    return p->st;
}

struct push_check {
    const struct query *q;
    int branches; /* around the node: it may never be reached */
    int depth, max_depth;
    bool bad;
};

/* What policies compare with: the router puts its value in before the fragment leaves. A setting
 * may be missing, so it is asked that early only where it is asked anyway. */
static bool is_session_value(const struct push_check *c, const struct expr *e)
{
    const char *name = e->func->name;
    return strcmp(name, "current_user") == 0 || strcmp(name, "session_user") == 0 ||
           (strcmp(name, "current_setting") == 0 && e->args[0]->kind == EXPR_CONST &&
            (e->nargs == 1 ? c->branches == 0
                           : e->args[1]->kind == EXPR_CONST && e->args[1]->value.i != 0));
}

/* A user's function, or one that reads spatial_ref_sys, is computed by the router too if it gives the
 * same for all rows. */
static bool is_fixed_call(const struct push_check *c, const struct expr *e)
{
    return e->kind == EXPR_CALL && (e->func->routine_id != 0 || func_reads_reference(e->func)) &&
           e->func->class == FUNC_SCALAR && c->branches == 0 && !expr_has_kind(e, EXPR_COLUMN) && !expr_has_kind(e, EXPR_SUBPLAN) &&
           !type_is_record(e->type) && !type_is_record(type_element(e->type));
}

static void push_walk(struct push_check *c, const struct expr *e)
{
    if (is_fixed_call(c, e)) {
        return;
    }
    c->depth++;
    c->max_depth = c->depth > c->max_depth ? c->depth : c->max_depth;
    c->bad |= e->kind == EXPR_ANY_ARRAY && e->func->needs_session;
    c->bad |= e->kind == EXPR_CALL && func_reads_reference(e->func);
    if (e->kind == EXPR_CALL &&
        ((e->func->needs_session && !is_session_value(c, e)) || func_is_collated(e->func) ||
         e->func->class != FUNC_SCALAR || e->negate)) {
        c->bad = true;
    }
    /* More arguments than a call in a fragment has, or a row of no fields. */
    c->bad |= e->kind == EXPR_CALL && (e->nargs > 100 || (type_is_record(e->type) && e->nargs == 0));
    if (e->kind == EXPR_DOMAIN || e->kind == EXPR_ONCE || e->kind == EXPR_VALUE) {
        c->bad = true;
    }
    if (e->kind == EXPR_SUBPLAN && (e->nargs > (e->subkind == SUBPLAN_ROW ? 1 : 0) ||
                                    e->subkind == SUBPLAN_ANY || e->subkind == SUBPLAN_ALL)) {
        c->bad = true;
    }
    /* A sub-select would run before the scan, even if no row takes its branch. */
    for (int i = 1; (e->kind == EXPR_CASE || e->kind == EXPR_COALESCE) && i < e->nargs; i++) {
        c->bad |= subquery_needs_guard(c->q, e->args[i]) && expr_has_kind(e, EXPR_COLUMN);
    }
    c->branches += e->kind != EXPR_CALL;
    for (int i = 0; i < e->nargs && !c->bad; i++) {
        push_walk(c, e->args[i]);
    }
    c->branches -= e->kind != EXPR_CALL;
    c->depth--;
}

bool is_pushable_eagerly(const struct planner *p, const struct expr *e)
{
    struct push_check c = {.q = p->q};
    push_walk(&c, e);
    if (p->env->avoids_pushdown || c.bad || c.max_depth >= 150 || expr_is_volatile(e)) {
        return false;
    }
    int reads = expr_reads(e); /* shards know neither the session's formats nor its time */
    /* With kept folds, env->io does not tell whether the session has the default formats. */
    bool by_default =
        reads == IO_STYLE && type_io_key(p->env->io) == 0 && p->env->kept.folds == NULL;
    p->q->assumes_default_io |= by_default;
    return reads == 0 || by_default;
}

bool is_pushable(const struct planner *p, const struct expr *e)
{
    return !expr_has_lazy_subselect(p->q, e) && is_pushable_eagerly(p, e);
}

bool needs_bind(const struct expr *e)
{
    if (e->kind == EXPR_PARAM || e->kind == EXPR_SUBPLAN ||
        (e->kind == EXPR_CALL &&
         (expr_call_volatility(e) == FUNC_STABLE || e->func->routine_id != 0 ||
          func_reads_reference(e->func)))) {
        return true;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (needs_bind(e->args[i])) {
            return true;
        }
    }
    return false;
}

static struct pnode *filter_node(struct planner *p, struct pnode *in, int n, struct expr **conds)
{
    if (n == 0) {
        return in;
    }
    struct pnode *f = pnode_new(p, P_FILTER, in);
    f->filter = pnode_over(p, conds_in_order(p, n, conds), in);
    f->rows = fmax(in->rows * share_of(p, NULL, n, conds), 1);
    return f;
}

/* What a node asks of the input that it passes a limit on to; NULL: nothing. */
static struct order_wish *safe_wish(struct planner *p, struct rel *input, struct order_wish *wish)
{
    return first_rows_are_risky(p, input, wish) ? NULL : wish_or_null(wish);
}

/* ---- joins ---- */

static struct status *sort_keys(struct planner *p, const struct rel *r, const struct pnode *in,
                                struct sort_key **out);

static struct status *build_join(struct planner *p, struct rel *r, struct order_wish *wish,
                                 struct pnode **out)
{
    struct pnode *left, *right;
    bool keeps_order = estimate_of(p, r)->is_streamed ||
                       (r->is_lateral && wish != NULL && wish->limit > 0 && !p->q->has_locks);
    struct order_wish below = wish_for_input(keeps_order ? wish : NULL, r->left);
    below.nunordered = r->is_lateral ? below.nunordered : 0; /* each round is sorted */
    below.is_required = !r->is_lateral && p->nearest == NULL;
    /* Not safe_wish(): without the order, a lateral side would run for every row. */
    TRY(build(p, r->left, wish_or_null(&below), &left));
    if (r->is_lateral) {
        TRY(build(p, r->right, NULL, &right));
        wish_answer(wish, below.presorted);
        return physical_apply_join(p, r, left, right, out);
    }
    TRY(physical_lookup_join(p, r, left, out));
    if (*out != NULL && below.presorted > 0) {
        const struct rel order = {.nsorts = below.presorted,
                                  .sorts = (struct rel_sort *)below.sorts};
        wish_answer(wish, below.presorted);
        (*out)->nsort = below.presorted;
        return sort_keys(p, &order, left, &(*out)->sort);
    }
    if (*out != NULL) {
        return NULL;
    }
    TRY(build(p, r->right, NULL, &right));
    return physical_hash_join(p, r, left, right, out);
}

/* ---- the other kinds ---- */

static struct status *build_values(struct planner *p, struct rel *r, struct pnode **out)
{
    struct pnode *n = pnode_new(p, P_VALUES, NULL);
    n->ncols = r->nvars;
    n->vars = r->vars;
    n->types = ARENA_ARRAY(p->a, type_oid, r->nvars + 1);
    n->nrows = r->nrows;
    n->values = ARENA_ARRAY(p->a, struct expr **, r->nrows);
    n->rows = r->nrows;
    for (int c = 0; c < r->nvars; c++) {
        n->types[c] = p->q->vars[r->vars[c]].type;
    }
    for (int i = 0; i < r->nrows; i++) {
        n->values[i] = ARENA_ARRAY(p->a, struct expr *, r->nvars + 1);
        for (int c = 0; c < r->nvars; c++) {
            n->values[i][c] = pnode_over(p, r->rows[i][c], NULL);
        }
    }
    *out = n;
    return p->st;
}

static struct status *build_project(struct planner *p, struct rel *r, struct order_wish *wish,
                                    struct pnode **out)
{
    struct pnode *in;
    struct order_wish below = wish_below_project(p, wish, r);
    TRY(build(p, r->left, wish_or_null(&below), &in));
    wish_answer(wish, below.presorted);
    struct pnode *n = pnode_new(p, P_PROJECT, in);
    n->is_permutation = true;
    n->ncols = 0;
    n->exprs = ARENA_ARRAY(p->a, struct expr *, r->nexprs + 1);
    n->types = ARENA_ARRAY(p->a, type_oid, r->nexprs + 1);
    n->vars = ARENA_ARRAY(p->a, int, r->nexprs + 1);
    for (int i = 0; i < r->nexprs; i++) {
        if (!is_needed(p, r->vars[i])) {
            continue;
        }
        struct expr *e = pnode_over(p, r->exprs[i], in);
        n->is_permutation &= e->kind == EXPR_COLUMN;
        n->exprs[n->ncols] = e;
        n->types[n->ncols] = p->q->vars[r->vars[i]].type;
        n->vars[n->ncols++] = r->vars[i];
    }
    n->nexprs = n->ncols;
    *out = n;
    return p->st;
}

/* The call over the columns of its input; what stands in front of WITHIN GROUP, over those of the
 * group. */
static struct agg_call agg_over(struct planner *p, const struct agg_call *c, const struct pnode *in,
                                const struct rel *agg)
{
    struct agg_call call = *c;
    call.args = ARENA_ARRAY(p->a, struct expr *, c->nargs + 1);
    for (int k = 0; k < c->nargs; k++) {
        call.args[k] = c->is_within
                           ? to_positions(p, c->args[k], agg->nvars - agg->naggs, agg->vars)
                           : pnode_over(p, c->args[k], in);
    }
    call.filter = pnode_over(p, c->filter, in);
    call.order = ARENA_ARRAY(p->a, struct agg_order, c->norder + 1);
    for (int k = 0; k < c->norder; k++) {
        call.order[k] = c->order[k];
        call.order[k].key = pnode_over(p, c->order[k].key, in);
    }
    return call;
}

/* Whether few of the groups are taken, so that computing them one by one pays. */
static bool takes_few_groups(struct planner *p, struct rel *r, const struct order_wish *wish)
{
    return wish != NULL && wish->limit > 0 &&
           (wish->limit * 4 < estimate_rel(p, r) || estimate_of(p, r->left)->is_streamed);
}

/* Whether the settings ask for groups by sorting, and the types of these keys allow it. */
static bool groups_need_sort(const struct planner *p, int nkeys, const int *keys)
{
    bool does =
        nkeys > 0 && method_is_off(p, PLAN_METHOD_HASHAGG) && !method_is_off(p, PLAN_METHOD_SORT);
    for (int i = 0; i < nkeys && does; i++) {
        does = type_has_order(p->q->vars[keys[i]].type);
    }
    return does;
}

/* Sorts the input of an aggregation or a DISTINCT by its keys, which are its first columns. */
static void sort_groups(struct planner *p, struct pnode *n, int nkeys)
{
    n->left = pnode_new(p, P_SORT, n->left);
    n->nsort = n->presorted = n->left->nsort = nkeys;
    n->sort = n->left->sort = ARENA_ARRAY(p->a, struct sort_key, nkeys);
    for (int i = 0; i < nkeys; i++) {
        n->sort[i] = (struct sort_key){.column = i, .type = n->types[i]};
    }
}

static struct status *build_agg(struct planner *p, struct rel *r, struct order_wish *wish,
                                struct pnode **out)
{
    int *groups = ARENA_ARRAY(p->estimates->a, int, r->ngroups + 1);
    struct order_wish spare = {0};
    wish = wish_for_groups(p, r, wish, &spare, takes_few_groups(p, r, wish));
    struct order_wish below = wish_below_groups(p, wish, r, groups);
    struct pnode *in = extremes_input(p, r);
    TRY(p->st);
    TRY(in == NULL ? build(p, r->left, below.n > 0 ? &below : NULL, &in) : NULL);
    bool has_order = wish != NULL && below.presorted > 0;
    bool sorts = !has_order && r->nsets == 0 && groups_need_sort(p, r->ngroups, r->vars);
    struct pnode *pushed = has_order || sorts ? NULL : push_aggregate(p, r, in);
    TRY(p->st);
    struct pnode *n = pnode_new(p, P_AGG, pushed);
    n->ngroups = r->ngroups;
    n->naggs = r->naggs;
    n->aggs = ARENA_ARRAY(p->a, struct agg_call, r->naggs + 1);
    n->agg_mode = pushed != NULL ? AGG_FINAL : AGG_COMPLETE;
    n->ncols = r->nvars;
    n->vars = r->vars;
    n->types = ARENA_ARRAY(p->a, type_oid, r->nvars + 1);
    for (int i = 0; i < r->nvars; i++) {
        n->types[i] = p->q->vars[r->vars[i]].type;
    }
    n->rows = estimate_rel(p, r);
    if (pushed == NULL) { /* groups first: a projection of them and of all else */
        struct pnode *pr = pnode_new(p, P_PROJECT, in);
        int total = r->ngroups + in->ncols;
        pr->ncols = pr->nexprs = total;
        pr->exprs = ARENA_ARRAY(p->a, struct expr *, total + 1);
        pr->types = ARENA_ARRAY(p->a, type_oid, total + 1);
        pr->vars = ARENA_ARRAY(p->a, int, total + 1);
        pr->is_permutation = true;
        for (int i = 0; i < total; i++) {
            struct expr *e = i < r->ngroups
                                 ? pnode_over(p, r->exprs[i], in)
                                 : expr_column(p->a, in->types[i - r->ngroups], -1, i - r->ngroups);
            pr->is_permutation &= e->kind == EXPR_COLUMN;
            pr->exprs[i] = e;
            pr->types[i] = e->type;
            pr->vars[i] = i < r->ngroups ? -1 : in->vars[i - r->ngroups];
        }
        n->left = pr;
    }
    n->nsets = r->nsets;
    n->sets = r->sets;
    for (int i = 0; i < r->naggs; i++) {
        n->aggs[i] = pushed != NULL ? r->aggs[i] : agg_over(p, &r->aggs[i], n->left, r);
        n->aggs[i].filter = pushed != NULL ? NULL : n->aggs[i].filter; /* done in the shards */
    }
    groups_follow_order(p, n, wish, &below, groups);
    if (sorts) {
        sort_groups(p, n, r->ngroups);
    }
    *out = n;
    return p->st;
}

static struct status *sort_keys(struct planner *p, const struct rel *r, const struct pnode *in,
                                struct sort_key **out)
{
    struct sort_key *keys = ARENA_ARRAY(p->a, struct sort_key, r->nsorts + 1);
    for (int i = 0; i < r->nsorts; i++) {
        int pos = layout_find(in->ncols, in->vars, r->sorts[i].var);
        if (pos < 0) {
            return missing_var(p, r->sorts[i].var);
        }
        keys[i] = (struct sort_key){.column = pos,
                                    .type = in->types[pos],
                                    .is_desc = r->sorts[i].is_desc,
                                    .nulls_first = r->sorts[i].nulls_first,
                                    .locale = r->sorts[i].locale};
    }
    *out = keys;
    return NULL;
}

static struct status *build_window(struct planner *p, struct rel *r, struct order_wish *wish,
                                   struct pnode **out)
{
    struct pnode *in;
    struct order_wish below = wish_below_window(wish, r);
    TRY(build(p, r->left, safe_wish(p, r->left, &below), &in));
    wish_answer(wish, below.presorted);
    struct pnode *n = pnode_new(p, P_WINDOW, in);
    n->nkeys = r->nkeys;
    n->left_keys = ARENA_ARRAY(p->a, int, r->nkeys + 1);
    for (int i = 0; i < r->nkeys; i++) {
        n->left_keys[i] = layout_find(in->ncols, in->vars, r->keys[i]);
        if (n->left_keys[i] < 0) {
            return missing_var(p, r->keys[i]);
        }
    }
    n->nsort = r->nsorts;
    TRY(sort_keys(p, r, in, &n->sort));
    struct window_frame *frame = ARENA_NEW(p->a, struct window_frame);
    *frame = *r->frame;
    frame->start_offset = pnode_over(p, frame->start_offset, NULL);
    frame->end_offset = pnode_over(p, frame->end_offset, NULL);
    n->frame = frame;
    n->naggs = r->naggs;
    n->aggs = ARENA_ARRAY(p->a, struct agg_call, r->naggs + 1);
    n->ncols = in->ncols + r->naggs;
    n->types = ARENA_ARRAY(p->a, type_oid, n->ncols + 1);
    n->vars = ARENA_ARRAY(p->a, int, n->ncols + 1);
    for (int i = 0; i < n->ncols; i++) {
        n->vars[i] = i < in->ncols ? in->vars[i] : r->vars[r->nvars - r->naggs + i - in->ncols];
        n->types[i] = i < in->ncols ? in->types[i] : p->q->vars[n->vars[i]].type;
    }
    for (int i = 0; i < r->naggs; i++) {
        n->aggs[i] = agg_over(p, &r->aggs[i], in, r);
    }
    n->filter = pnode_over(p, conds_and(p, r->nconds, r->conds), n);
    *out = n;
    return p->st;
}

/* `above` is the wish of the parent, or NULL; it tells how many rows or groups are taken. */
static struct status *build_sort(struct planner *p, struct rel *r, struct expr *limit,
                                 struct expr *offset, struct order_wish *above,
                                 struct pnode **out)
{
    for (int i = 0; i < r->nsorts; i++) {
        const struct var *v = &p->q->vars[r->sorts[i].var];
        struct expr *key = expr_column(p->a, v->type, v->typmod, r->sorts[i].var);
        TRY(values_sort_by(p->env, p->q, 1, &key, v->collation, &r->sorts[i].locale));
    }
    struct order_wish wish = wish_below_sort(p, above, r);
    wish.limit = above != NULL ? wish.limit : estimate_taken(limit, offset);
    wish_answer(above, wish_met_by_sort(p, above, r));
    struct pnode *in;
    struct nearest_order *outer = p->nearest;
    struct nearest_order *nearest = limit != NULL ? nearest_order_of(p, r) : NULL;
    p->nearest = nearest != NULL ? nearest : outer;
    struct status *st = build(p, r->left, &wish, &in);
    p->nearest = outer;
    TRY(st);
    if (wish.got) {
        *out = in;
        return NULL;
    }
    struct pnode *n = *out = pnode_new(p, P_SORT, in);
    n->nsort = r->nsorts;
    n->presorted = wish.presorted;
    n->limit = r->gives_all_rows ? NULL : limit;
    n->offset = offset;
    TRY(sort_keys(p, r, in, &n->sort));
    if (nearest != NULL && nearest->is_used) {
        nearest->distant_limit = r->gives_all_rows ? limit : NULL;
        n->nearest = nearest;
    } else if (n->limit != NULL && wish.presorted == 0 && !p->env->avoids_pushdown) {
        push_topn(p, n);
    }
    return NULL;
}

struct status *physical_sort(struct planner *p, struct rel *r, struct expr *limit,
                             struct expr *offset, struct pnode **out)
{
    TRY(comparable_check_rel(p->env, p->a, p->q, r));
    return build_sort(p, r, limit, offset, NULL, out);
}

/* The rows after the last one count, too: the input is not cut. */
static struct status *limit_ties(struct planner *p, struct rel *r, struct expr *limit,
                                 struct expr *offset, struct pnode **out)
{
    struct pnode *in;
    struct order_wish first = {.limit = estimate_taken(limit, offset)};
    TRY(r->left->kind == REL_LOCK ? row_locks_build(p, r->left, limit, offset, &in)
                                  : build(p, r->left, wish_or_null(&first), &in));
    struct pnode *n = pnode_new(p, P_LIMIT, in);
    n->limit = limit;
    n->offset = offset;
    n->nsort = r->nsorts;
    TRY(sort_keys(p, r, in, &n->sort));
    n->rows = estimate_limit(n->rows, limit);
    *out = n;
    return p->st;
}

static struct status *build_limit(struct planner *p, struct rel *r, struct order_wish *wish,
                                  struct pnode **out)
{
    struct expr *limit = pnode_over(p, r->limit, NULL), *offset = pnode_over(p, r->offset, NULL);
    TRY(p->st);
    struct pnode *in;
    if (r->with_ties) {
        return limit_ties(p, r, limit, offset, out);
    }
    struct order_wish first = wish_below_limit(p, wish, r);
    if (wish != NULL && first_rows_are_risky(p, r->left, &first)) {
        first = wish_below_limit(p, NULL, r);
    }
    if (r->left->kind == REL_SORT) {
        TRY(comparable_check_rel(p->env, p->a, p->q, r->left));
        TRY(build_sort(p, r->left, limit, offset, &first, &in));
        wish_answer(wish, r->limit == NULL ? wish_met_by_sort(p, wish, r->left) : 0);
    } else if (r->left->kind == REL_LOCK) {
        TRY(row_locks_build(p, r->left, limit, offset, &in));
    } else {
        TRY(build(p, r->left, wish_or_null(&first), &in));
    }
    struct pnode *n = pnode_new(p, P_LIMIT, in);
    n->limit = limit;
    n->offset = offset;
    /* A shard would read up to a large limit in one page, although few rows are wanted. */
    bool is_distant = first.limit + BATCH_ROWS < estimate_taken(limit, offset) && !p->q->has_locks;
    if (limit != NULL && !is_distant && (!p->env->avoids_pushdown || p->q->has_locks)) {
        push_limit(in, limit, offset); /* It also decides how many rows are locked. */
    }
    if (limit != NULL) {
        n->rows = estimate_limit(n->rows, limit);
    }
    *out = n;
    return NULL;
}

static int unique_vars(struct planner *p, int n, const int *vars, int **out)
{
    int m = 0;
    *out = ARENA_ARRAY(p->a, int, n + 1);
    for (int i = 0; i < n; i++) {
        if (layout_find(m, *out, vars[i]) < 0) {
            (*out)[m++] = vars[i];
        }
    }
    return m;
}

/* How many of the first keys of the sort below a DISTINCT ON are its keys; 0 if they are others. */
static int count_sorted_keys(const struct rel *sort, int n, const int *keys)
{
    for (int i = 0; i < n; i++) {
        if (sort->kind != REL_SORT || i >= sort->nsorts ||
            layout_find(n, keys, sort->sorts[i].var) < 0) {
            return 0;
        }
        for (int k = 0; k < i; k++) {
            n = sort->sorts[k].var == sort->sorts[i].var ? 0 : n;
        }
    }
    return n;
}

static struct status *build_distinct(struct planner *p, struct rel *r, struct order_wish *wish,
                                     struct pnode **out)
{
    struct pnode *in;
    int *keys, n = unique_vars(p, r->nkeys, r->keys, &keys);
    if (!r->is_on) {
        int *groups = ARENA_ARRAY(p->estimates->a, int, n + 1);
        const struct rel distinct = {.kind = REL_DISTINCT, .nvars = n, .vars = keys};
        struct order_wish spare = {0};
        wish = wish_for_groups(p, r, wish, &spare, true);
        struct order_wish below = wish_below_groups(p, wish, &distinct, groups);
        TRY(build(p, r->left, wish_or_null(&below), &in));
        *out = pnode_new(p, P_DISTINCT, pnode_columns(p, in, n, keys));
        (*out)->rows = estimate_rel(p, r);
        groups_follow_order(p, *out, wish, &below, groups);
        if ((*out)->presorted == 0 && groups_need_sort(p, n, keys)) {
            sort_groups(p, *out, n);
        }
        return p->st;
    }
    struct order_wish below = {.limit = wish != NULL && wish->n == 0 ? wish->limit : 0,
                               .ngroups = count_sorted_keys(r->left, n, keys),
                               .is_distinct = true};
    bool is_sorted = r->left->kind == REL_SORT;
    if (is_sorted && wish_met_by_sort(p, wish, r->left) > 0) {
        below.limit = wish->limit;
        below.limit = wish->is_required || !first_rows_are_risky(p, r->left, &below) ? below.limit : 0;
    }
    TRY(build(p, r->left, is_sorted ? &below : NULL, &in));
    wish_answer(wish, is_sorted ? wish_met_by_sort(p, wish, r->left) : 0); /* now with its locales */
    struct pnode *d = pnode_new(p, P_DISTINCT_ON, in);
    d->nkeys = n;
    d->left_keys = ARENA_ARRAY(p->a, int, n + 1);
    for (int i = 0; i < n; i++) {
        d->left_keys[i] = layout_find(in->ncols, in->vars, keys[i]);
        if (d->left_keys[i] < 0) {
            return missing_var(p, keys[i]);
        }
    }
    *out = d;
    return NULL;
}

/* Makes a UNION ALL merge its branches, as far as the larger one has the order of the wish. */
static void merge_branches(struct planner *p, struct pnode *n, struct order_wish *wish,
                           const struct order_wish *below)
{
    n->nsort = below[n->right->rows > n->left->rows].presorted;
    n->sort = ARENA_ARRAY(p->a, struct sort_key, n->nsort + 1);
    for (int i = 0; i < n->nsort; i++) {
        int column = layout_find(n->ncols, n->vars, wish->sorts[i].var);
        n->sort[i] = sort_key_at(n, column, &wish->sorts[i]);
    }
    for (int side = 0; side < 2; side++) {
        struct pnode **branch = side == 0 ? &n->left : &n->right;
        if (below[side].presorted < n->nsort) {
            *branch = pnode_new(p, P_SORT, *branch);
            (*branch)->nsort = n->nsort;
            (*branch)->sort = n->sort;
            (*branch)->presorted = below[side].presorted;
        }
    }
    wish_answer(wish, n->nsort);
}

static struct status *build_setop(struct planner *p, struct rel *r, struct order_wish *wish,
                                  struct pnode **out)
{
    struct pnode *l, *rr;
    struct order_wish *below = ARENA_ARRAY(p->estimates->a, struct order_wish, 2);
    below[0] = wish_below_union(p, wish, r, false);
    below[1] = wish_below_union(p, wish, r, true);
    TRY(build(p, r->left, safe_wish(p, r->left, &below[0]), &l));
    TRY(build(p, r->right, safe_wish(p, r->right, &below[1]), &rr));
    enum pnode_kind kind = r->kind == REL_RECURSE ? P_RECURSE : P_SETOP;
    struct pnode *n = pnode_new(p, kind, pnode_columns(p, l, r->nvars, r->left_outs));
    n->work = r->work;
    n->right = pnode_columns(p, rr, r->nvars, r->right_outs);
    n->setop = r->setop;
    n->vars = r->vars;
    n->rows = l->rows + rr->rows;
    if (below[0].n > 0) {
        merge_branches(p, n, wish, below);
    }
    *out = n;
    return p->st;
}

struct call_facts {
    const struct query *q;
    bool depends_on_rows;
};

static void note_dependence(struct expr **e, void *ctx)
{
    struct call_facts *facts = ctx;
    /* A sub-select may read the rows of a recursion, which are not among its arguments. */
    facts->depends_on_rows |=
        (*e)->kind == EXPR_COLUMN || ((*e)->kind == EXPR_SUBPLAN && facts->q->nworks > 0);
}

/* PostgreSQL calls a function in FROM again only for other arguments. That shows if it is volatile. */
static bool is_called_once(const struct planner *p, const struct rel *r, struct pnode *n)
{
    struct call_facts facts = {.q = p->q};
    bool is_volatile = false;
    for (int i = 0; r->is_from_item && p->st == NULL && i < n->nexprs; i++) {
        expr_walk(&n->exprs[i], note_dependence, &facts);
        is_volatile |= expr_is_volatile(n->exprs[i]);
    }
    return is_volatile && !facts.depends_on_rows && (r->left == NULL || r->left->kind == REL_ONE);
}

static struct status *build_srf(struct planner *p, struct rel *r, struct order_wish *wish,
                                struct pnode **out)
{
    struct pnode *in;
    bool is_cut = wish != NULL && wish->limit > 0 && !p->q->has_locks;
    struct order_wish below = wish_for_input(is_cut ? wish : NULL, r->left);
    TRY(build(p, r->left, safe_wish(p, r->left, &below), &in));
    wish_answer(wish, below.presorted);
    struct pnode *n = pnode_new(p, P_SRF, in);
    int extra = r->nvars - r->srf_first;
    n->srf_first = in->ncols;
    n->ncols = in->ncols + extra;
    n->types = ARENA_ARRAY(p->a, type_oid, n->ncols + 1);
    n->vars = ARENA_ARRAY(p->a, int, n->ncols + 1);
    for (int i = 0; i < n->ncols; i++) {
        n->vars[i] = i < in->ncols ? in->vars[i] : r->vars[r->srf_first + i - in->ncols];
        n->types[i] = i < in->ncols ? in->types[i] : p->q->vars[n->vars[i]].type;
    }
    n->nexprs = r->nexprs;
    n->exprs = ARENA_ARRAY(p->a, struct expr *, r->nexprs + 1);
    for (int i = 0; i < r->nexprs; i++) {
        n->exprs[i] = pnode_over(p, r->exprs[i], in);
    }
    n->with_ordinality = r->with_ordinality;
    n->is_from_item = r->is_from_item;
    n->is_once = is_called_once(p, r, n);
    n->rows = estimate_rel(p, r);
    *out = n;
    return p->st;
}

static struct status *build_series(struct planner *p, struct rel *r, struct pnode **out)
{
    struct pnode *n = pnode_new(p, P_SERIES, NULL);
    n->ncols = r->nvars;
    n->vars = r->vars;
    n->types = ARENA_ARRAY(p->a, type_oid, r->nvars + 1);
    n->types[0] = p->q->vars[r->vars[0]].type;
    n->nexprs = r->nexprs;
    n->exprs = ARENA_ARRAY(p->a, struct expr *, r->nexprs + 1);
    for (int i = 0; i < r->nexprs; i++) {
        n->exprs[i] = pnode_over(p, r->exprs[i], NULL);
    }
    n->is_once = is_called_once(p, r, n);
    n->rows = estimate_rel(p, r);
    *out = n;
    return p->st;
}

static struct status *build_cte(struct planner *p, struct rel *r, const struct order_wish *wish,
                                struct pnode **out)
{
    struct cte *c = r->cte;
    if (c->plan == NULL && c->dml == NULL) {
        struct order_wish first = {.limit = c->refs == 1 ? wish_rows_of_cte(wish, r)
                                                         : p->estimates->cte_rows[c->id]};
        struct rel *inner = estimate_cte(p, c, first.limit);
        for (int i = 0; i < c->nouts; i++) {
            need_var(p, c->outs[i]);
        }
        need_rel(p, inner);
        TRY(build(p, inner, safe_wish(p, inner, &first), &c->plan));
        c->plan = pnode_columns(p, c->plan, c->nouts, c->outs);
    }
    struct pnode *n = pnode_new(p, P_CTE, NULL);
    n->cte = c;
    n->ncols = r->nvars;
    n->vars = r->vars;
    n->types = ARENA_ARRAY(p->a, type_oid, r->nvars + 1);
    for (int i = 0; i < r->nvars; i++) {
        n->types[i] = p->q->vars[r->vars[i]].type;
    }
    n->rows = c->plan != NULL ? c->plan->rows : estimate_rel(p, r);
    *out = n;
    return p->st;
}

/* The equalities of a filter over a WITH query with columns of an outer row. */
static void cte_keys(struct planner *p, struct pnode *n, const struct rel *filter)
{
    n->left_keys = ARENA_ARRAY(p->a, int, filter->nconds + 1);
    n->exprs = ARENA_ARRAY(p->a, struct expr *, filter->nconds + 1);
    for (int i = 0; i < filter->nconds; i++) {
        const struct expr *e = filter->conds[i];
        if (e->kind != EXPR_CALL || e->nargs != 2 || e->func->op == NULL ||
            strcmp(e->func->op, "=") != 0 || e->args[0]->kind != EXPR_COLUMN ||
            e->args[1]->kind != EXPR_COLUMN || e->args[0]->type != e->args[1]->type) {
            continue;
        }
        int own = uses_any(e->args[0], filter) ? 0 : 1;
        if (uses_any(e->args[own], filter) && !uses_any(e->args[1 - own], filter)) {
            n->left_keys[n->nkeys] = layout_find(n->ncols, n->vars, e->args[own]->index);
            n->exprs[n->nkeys++] = pnode_over(p, e->args[1 - own], NULL);
        }
    }
}

static struct status *build_work(struct planner *p, struct rel *r, struct pnode **out)
{
    struct pnode *n = pnode_new(p, P_WORK, NULL);
    n->work = r->work;
    n->ncols = r->nvars;
    n->vars = r->vars;
    n->types = ARENA_ARRAY(p->a, type_oid, r->nvars + 1);
    for (int i = 0; i < r->nvars; i++) {
        n->types[i] = p->q->vars[r->vars[i]].type;
    }
    n->rows = estimate_rel(p, r);
    *out = n;
    return NULL;
}

static struct status *build_system(struct planner *p, struct rel *r, struct pnode **out)
{
    struct pnode *n = pnode_new(p, P_SYSTEM, NULL);
    n->system = r->system;
    n->nargs = r->nexprs;
    n->args = ARENA_ARRAY(p->a, struct expr *, r->nexprs + 1);
    for (int i = 0; i < r->nexprs; i++) {
        n->args[i] = pnode_over(p, r->exprs[i], NULL);
    }
    bool prunes = !p->env->avoids_catalog_shortcuts && system_table_is_of_snapshot(r->system);
    n->vars = ARENA_ARRAY(p->a, int, r->nvars + 1);
    n->system_cols = ARENA_ARRAY(p->a, int, r->nvars + 1);
    n->types = ARENA_ARRAY(p->a, type_oid, r->nvars + 1);
    for (int i = 0; i < r->nvars; i++) {
        if (!prunes || i == 0 || is_needed(p, r->vars[i])) {
            n->vars[n->ncols] = r->vars[i];
            n->system_cols[n->ncols] = i;
            n->types[n->ncols++] = p->q->vars[r->vars[i]].type;
        }
    }
    n->rows = estimate_rel(p, r);
    *out = n;
    return NULL;
}

/* A condition is a constant that is not true: there are no rows. */
static bool is_never(const struct rel *filter)
{
    for (int i = 0; i < filter->nconds; i++) {
        const struct expr *e = filter->conds[i];
        if (e->kind == EXPR_CONST && (e->value.is_null || e->value.i == 0)) {
            return true;
        }
    }
    return false;
}

/* The input of a filter: any of its rows may be needed. */
static struct status *build_filtered(struct planner *p, struct rel *r, struct order_wish *wish,
                                     struct pnode **out)
{
    struct order_wish below = wish != NULL ? *wish : (struct order_wish){0};
    below.is_distinct = false;
    TRY(build(p, r, wish_or_null(&below), out));
    wish_answer(wish, below.presorted);
    return NULL;
}

static struct status *build_node(struct planner *p, struct rel *r, struct order_wish *wish,
                                 struct pnode **out)
{
    TRY(comparable_check_rel(p->env, p->a, p->q, r));
    struct pnode *in;
    switch (r->kind) {
    case REL_ONE:
        *out = pnode_new(p, P_ONE, NULL);
        (*out)->rows = 1;
        return NULL;
    case REL_TABLE:
        return physical_scan(p, r, 0, NULL, wish, out);
    case REL_SYSTEM:
        return build_system(p, r, out);
    case REL_FILTER:
        if (is_never(r)) {
            TRY(build_values(p, &(struct rel){.nvars = r->nvars, .vars = r->vars}, out));
            /* The table keeps its place in the joins of an outline. */
            (*out)->reference = r->left->left == NULL ? r->left->reference : 0;
            return NULL;
        }
        if (r->left->kind == REL_TABLE) {
            TRY(lookup_tree_scan(p, r, out));
            return *out != NULL ? NULL : physical_scan(p, r->left, r->nconds, r->conds, wish, out);
        }
        TRY(build_filtered(p, r->left, wish, &in));
        *out = filter_node(p, in, r->nconds, r->conds);
        if (in->kind == P_SYSTEM && (*out)->filter != NULL) {
            system_keys(p, in, (*out)->filter);
        } else if (r->left->kind == REL_CTE && !cte_is_shared(r->left->cte)) {
            cte_keys(p, in, r);
        }
        return p->st;
    case REL_VALUES:
        return build_values(p, r, out);
    case REL_SERIES:
        return build_series(p, r, out);
    case REL_SRF:
        return build_srf(p, r, wish, out);
    case REL_PROJECT:
        return build_project(p, r, wish, out);
    case REL_JOIN:
        TRY(build_join(p, r, wish, &in));
        *out = estimate_of(p, r)->is_fixed ? in : join_in_shards(p, in);
        return NULL;
    case REL_AGG:
        return build_agg(p, r, wish, out);
    case REL_WINDOW:
        return build_window(p, r, wish, out);
    case REL_DISTINCT:
        return build_distinct(p, r, wish, out);
    case REL_SORT:
        return build_sort(p, r, NULL, NULL, wish, out);
    case REL_LIMIT:
        return build_limit(p, r, wish, out);
    case REL_SETOP:
    case REL_RECURSE:
        return build_setop(p, r, wish, out);
    case REL_WORK:
        return build_work(p, r, out);
    case REL_CTE:
        return build_cte(p, r, wish, out);
    case REL_LOCK:
        return row_locks_build(p, r, NULL, NULL, out);
    }
    return status_new(INTERNAL, "unknown kind of relation %d", (int)r->kind);
}

/* Leaves out the input columns that nothing above r reads. They are repeated by reference, but a sort
 * or a join would copy a whole document or array once for each of its elements. */
static struct pnode *without_spent_inputs(struct planner *p, const struct rel *r, struct pnode *n)
{
    int *kept = ARENA_ARRAY(p->estimates->a, int, n->ncols + 1), nkept = 0;
    for (int i = 0; i < n->ncols; i++) {
        if (n->vars[i] >= 0 && estimate_var(p, n->vars[i])->ends_at != r) {
            kept[nkept++] = n->vars[i];
        }
    }
    return pnode_columns(p, n, nkept, kept);
}

static struct status *build(struct planner *p, struct rel *r, struct order_wish *wish,
                            struct pnode **out)
{
    TRY(planner_step(p));
    TRY(build_node(p, r, wish, out));
    if (r->reference != 0) {
        (*out)->reference = r->reference;
    }
    if (expands_rows(r)) {
        *out = without_spent_inputs(p, r, *out);
    }
    return planner_step(p);
}

struct status *physical_node(struct planner *p, struct rel *r, struct pnode **out)
{
    return build(p, r, NULL, out);
}

struct status *physical(struct planner *p, struct rel *r, double first_rows, struct pnode **out)
{
    need_rel(p, r);
    TRY(build(p, r, safe_wish(p, r, &(struct order_wish){.limit = first_rows}), out));
    return p->st;
}
