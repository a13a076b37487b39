/*
 * A sub-select that runs for each row becomes a left join with its results for all rows:
 *
 *   (SELECT f(sum(v)) FROM t WHERE t.k = o.k)   f(s) with LEFT JOIN (SELECT k, sum(v) s FROM t GROUP BY k)
 *   EXISTS (SELECT FROM t WHERE t.k = o.k)      k IS NOT NULL with the same join
 *   (SELECT v FROM t WHERE t.id = o.k)          v with LEFT JOIN t, if t.id is unique
 *
 * A row without a partner gets NULLs, which is what these aggregates make of no rows; count makes 0.
 * Groups that nobody asks for are computed, too, so nothing below the join may be able to fail.
 * The sub-select's own tree is left as it is: another copy of the expression may still run it.
 */
#include "plan/rewrite.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "plan/outline/outline.h"
#include "source_order.h"
#include "sql/entry_form.h"

enum { JOINS_MAX = 16, DEPTH_MAX = 32, JOINED_ROWS_MIN = 4 };

struct outer {
    struct planner *p;
    struct rel *rows; /* with the joins so far */
    bool is_cut;
    int joins;
};

struct parts {
    const struct subplan *sp;
    struct expr *result; /* over agg; NULL: EXISTS */
    const struct rel *agg, *filter;
};

static bool is_plain(const struct rel *r, int depth)
{
    return r == NULL ||
           ((r->kind == REL_TABLE || r->kind == REL_FILTER || r->kind == REL_JOIN ||
             r->kind == REL_PROJECT) &&
            depth < DEPTH_MAX && !r->is_lateral && r->lock == LOCK_NONE && r->guard == NULL &&
            rel_is_harmless(r) && is_plain(r->left, depth + 1) && is_plain(r->right, depth + 1));
}

static struct rel *tree_copy(struct planner *p, const struct rel *r)
{
    struct rel *copy = r != NULL ? rel_copy(p, r) : NULL;
    if (copy != NULL) {
        copy->left = tree_copy(p, r->left);
        copy->right = tree_copy(p, r->right);
    }
    return copy;
}

static bool is_plain_aggregate(const struct rel *r, const struct subplan *sp)
{
    static const char *const names[] = {"count", "sum", "avg", "min", "max", "bool_and", "bool_or"};
    int known = 0;
    for (int i = 0; i < r->naggs; i++) {
        for (size_t k = 0; k < sizeof(names) / sizeof(*names); k++) {
            known += strcmp(r->aggs[i].func->name, names[k]) == 0;
        }
    }
    struct rel alone = *r;
    alone.left = NULL;
    return r->kind == REL_AGG && r->ngroups == 0 && r->nsets == 0 && known == r->naggs &&
           rel_is_harmless(r) && !rel_uses(&alone, sp->nouter, sp->outer);
}

static bool take_apart(struct planner *p, const struct subplan *sp, struct parts *out)
{
    if (sp->nouter == 0 || sp->plan != NULL ||
        (sp->kind != SUBPLAN_SCALAR && sp->kind != SUBPLAN_EXISTS) ||
        rel_has_effects(p->q, sp->rel)) {
        return false;
    }
    const struct rel *r = sp->rel;
    *out = (struct parts){
        .sp = sp, .result = sp->kind == SUBPLAN_SCALAR ? query_column(p->q, sp->outs[0]) : NULL};
    if (r->kind == REL_PROJECT) {
        out->result = out->result != NULL
                          ? expr_substitute(p, out->result, r->nvars, r->vars, r->exprs)
                          : NULL;
        r = r->left;
    }
    if (out->result != NULL) {
        if (!is_plain_aggregate(r, sp) || expr_has_kind(out->result, EXPR_SUBPLAN)) {
            return false;
        }
        out->agg = r;
        r = r->left;
    }
    out->filter = r;
    return r->kind == REL_FILTER && is_plain(r, 0) && !rel_uses(r->left, sp->nouter, sp->outer);
}

/* The rows of the sub-select for all outer rows, grouped by what ties them to one; the conditions
 * of the join go to `on`. NULL: something else than an equality does. */
static struct rel *group_by_ties(const struct outer *o, const struct parts *x,
                                 struct expr *const *args, struct rel *on)
{
    struct planner *p = o->p;
    struct rel *in = rel_new(p->q, REL_FILTER, tree_copy(p, x->filter->left));
    struct expr **keys = ARENA_ARRAY(p->a, struct expr *, x->filter->nconds);
    for (int i = 0; i < x->filter->nconds; i++) {
        struct expr *e = x->filter->conds[i], *outside, *key;
        if (!expr_uses(e, x->sp->nouter, x->sp->outer)) {
            rel_add_cond(p->q, in, e);
            continue;
        }
        e = expr_copy(p->a, expr_substitute(p, e, x->sp->nouter, x->sp->outer, args));
        if (!expr_is_harmless(e) || !join_equality(p, e, o->rows, in, &outside, &key) ||
            !is_key_type(key->type, outside->type) ||
            !(type_is_exact(key->type) || key->type == TYPE_NUMERIC || key->type == TYPE_BPCHAR)) {
            return NULL;
        }
        keys[on->nconds] = key;
        rel_add_cond(p->q, on, e);
    }
    struct rel *groups = rel_group(p, in, on->nconds, keys, x->agg != NULL ? x->agg->naggs : 0);
    for (int i = 0; i < on->nconds; i++) {
        struct expr **sides = on->conds[i]->args;
        sides[sides[1] == keys[i]] = query_column(p->q, groups->vars[i]);
    }
    return on->nconds > 0 ? groups : NULL;
}

static struct expr *result_of(struct planner *p, const struct parts *x, struct expr *const *args,
                              struct rel *groups)
{
    if (x->agg == NULL) {
        struct expr *is_there = expr_bool(p->a, EXPR_IS_NULL, 1,
                                          (struct expr *[]){query_column(p->q, groups->vars[0])});
        is_there->negate = true;
        return is_there;
    }
    struct expr **values = ARENA_ARRAY(p->a, struct expr *, x->agg->naggs + 1);
    for (int i = 0; i < x->agg->naggs; i++) {
        values[i] = rel_add_call(p, groups, &x->agg->aggs[i]);
        if (strcmp(x->agg->aggs[i].func->name, "count") == 0) {
            values[i] = expr_or_else(p, values[i], 0);
        }
    }
    struct expr *e = expr_substitute(p, x->result, x->agg->naggs, x->agg->vars, values);
    return expr_substitute(p, e, x->sp->nouter, x->sp->outer, args);
}

/* Of running it as it is written. What that estimate learns of its columns is forgotten again. */
static double cost_by_rows(const struct outer *o, const struct parts *x, struct expr *const *args)
{
    struct planner *p = o->p;
    double runs = 1, rows = estimate_rel(p, o->rows);
    for (int i = 0; i < x->sp->nouter; i++) { /* results are remembered by their arguments */
        runs = fmin(runs * share_values(p, args[i]), o->is_cut ? fmin(rows, 10) : rows);
    }
    double once = estimate_of(p, optimize(p, tree_copy(p, x->filter)))->cost;
    for (int i = 0; i < x->filter->nvars; i++) {
        estimate_var(p, x->filter->vars[i])->values = 0;
    }
    return estimate_of(p, o->rows)->cost + runs * once;
}

/* The join keeps the vars of the sub-select's table, so only one copy of e can become a join. */
static struct expr *join_one_row(struct outer *o, const struct expr *e)
{
    struct planner *p = o->p;
    const struct subplan *sp = p->q->subplans[e->index];
    if (sp->kind != SUBPLAN_SCALAR || sp->nouter == 0 || sp->plan != NULL ||
        p->estimates->is_joined[e->index] ||
        !outline_choice(p, OUTLINE_DECORRELATE, sp->rel,
                        !o->is_cut && estimate_rel(p, o->rows) >= JOINED_ROWS_MIN)) {
        return NULL;
    }
    const struct rel *r = sp->rel;
    const struct expr *limit = r->kind == REL_LIMIT && r->offset == NULL ? r->limit : NULL;
    if (limit != NULL && limit->kind == EXPR_CONST && !limit->value.is_null && limit->value.i > 0) {
        r = r->left;
    }
    struct expr *result = query_column(p->q, sp->outs[0]);
    if (r->kind == REL_PROJECT) {
        result = expr_substitute(p, result, r->nvars, r->vars, r->exprs);
        r = r->left;
    }
    bool is_simple = r->kind == REL_FILTER && r->left->kind == REL_TABLE && is_plain(r, 0) &&
                     !expr_has_kind(result, EXPR_SUBPLAN) && !expr_is_volatile(result);
    const struct access_request q = {.table = r->left, .nconds = r->nconds, .conds = r->conds};
    int unique = is_simple ? access_unique_column(p, &q) : -1;
    if (unique < 0) {
        return NULL;
    }
    struct expr *key = query_column(p->q, unique);
    struct rel *own = rel_new(p->q, REL_FILTER, tree_copy(p, r->left));
    struct rel on = {0};
    for (int i = 0; i < r->nconds; i++) {
        struct expr *cond = expr_substitute(p, r->conds[i], sp->nouter, sp->outer, e->args);
        if (!expr_is_harmless(cond)) {
            return NULL;
        }
        rel_add_cond(p->q, expr_uses(r->conds[i], sp->nouter, sp->outer) ? &on : own, cond);
    }
    o->rows = join_order(p, source_order_left_join(p, o->rows, optimize(p, own), &on));
    o->joins++;
    p->estimates->is_joined[e->index] = true;
    outline_note(p, OUTLINE_DECORRELATE, r);
    struct expr *is_there = expr_bool(p->a, EXPR_IS_NULL, 1, &key);
    is_there->negate = true;
    struct expr *when_then[] = {is_there,
                                expr_substitute(p, result, sp->nouter, sp->outer, e->args)};
    struct expr *value = expr_bool(p->a, EXPR_CASE, 2, when_then);
    value->type = e->type;
    value->typmod = e->typmod;
    return value;
}

static struct expr *join_instead(void *ctx, const struct expr *e)
{
    struct outer *o = ctx;
    struct planner *p = o->p;
    struct parts x;
    struct rel on = {0};
    if (e->kind != EXPR_SUBPLAN || o->joins == JOINS_MAX) {
        return NULL;
    }
    if (!take_apart(p, p->q->subplans[e->index], &x)) {
        return join_one_row(o, e);
    }
    struct rel *groups = group_by_ties(o, &x, e->args, &on);
    if (groups == NULL) {
        return NULL;
    }
    double as_written = cost_by_rows(o, &x, e->args);
    struct expr *result = result_of(p, &x, e->args, groups);
    struct rel *join = join_order(p, source_order_left_join(p, o->rows, optimize(p, groups), &on));
    if (!outline_choice(p, OUTLINE_DECORRELATE, x.filter, estimate_of(p, join)->cost < as_written)) {
        return NULL;
    }
    outline_note(p, OUTLINE_DECORRELATE, x.filter);
    o->rows = join;
    o->joins++;
    return result;
}

/* Rows that are locked, or in an order that somebody may rely on, are left alone. */
static bool may_join(const struct rel *r)
{
    return r == NULL || r->kind == REL_AGG ||
           (r->kind != REL_SORT && r->kind != REL_CTE && r->kind != REL_LOCK &&
            r->lock == LOCK_NONE && r->guard == NULL &&
            may_join(r->left) && may_join(r->right));
}

static bool has_subplan(int n, struct expr *const *exprs)
{
    for (int i = 0; i < n; i++) {
        if (expr_has_kind(exprs[i], EXPR_SUBPLAN)) {
            return true;
        }
    }
    return false;
}

struct rel *decorrelate(struct planner *p, struct rel *r, bool is_cut)
{
    if (!(has_subplan(r->nconds, r->conds) || has_subplan(r->nexprs, r->exprs)) ||
        !may_join(r->left)) {
        return r;
    }
    struct outer o = {.p = p, .rows = r->left, .is_cut = is_cut};
    struct rel *above = rel_copy(p, r), *below = rel_new(p->q, REL_FILTER, r->left);
    above->nconds = 0;
    for (int i = 0; i < r->nconds; i++) { /* one that may fail stays behind those that guard it */
        bool is_early =
            above->nconds == 0 ? !has_subplan(1, &r->conds[i]) : expr_is_harmless(r->conds[i]);
        rel_add_cond(p->q, is_early ? below : above, r->conds[i]);
    }
    o.rows = below->nconds > 0 ? below : o.rows;
    for (int i = 0; i < above->nconds; i++) {
        above->conds[i] = expr_map(p->a, above->conds[i], join_instead, &o);
    }
    above->exprs = ARENA_ARRAY(p->a, struct expr *, r->nexprs + 1);
    for (int i = 0; i < r->nexprs; i++) {
        above->exprs[i] = expr_map(p->a, r->exprs[i], join_instead, &o);
    }
    above->left = o.rows;
    return o.joins > 0 ? above : r;
}
