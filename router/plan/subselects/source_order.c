/* See source_order.h. */
#include "source_order.h"

#include "analyze/rel_facts.h"
#include "plan/large_query.h"
#include "plan/rewrite.h"
#include "plan/simplify.h"
#include "sql/join.h"

/* Whether the statement itself says in which order these rows come. */
static bool has_order(struct planner *p, const struct rel *r)
{
    while (planner_step(p) == NULL) {
        switch (r->kind) {
        case REL_VALUES:
        case REL_SERIES:
        case REL_SRF:
        case REL_SORT:
        case REL_RECURSE:
        case REL_WORK:
            return true;
        case REL_ONE:
        case REL_TABLE:
        case REL_SYSTEM:
        case REL_AGG:
            return false;
        case REL_CTE:
            if (r->cte->dml != NULL || r->cte->refs > 1) {
                return true; /* It cannot be looked up, so nothing is lost. */
            }
            r = r->cte->rel;
            continue;
        case REL_JOIN:
            if (!r->is_lateral || has_order(p, r->right)) {
                return r->is_lateral || r->keeps_order;
            }
            break;
        case REL_SETOP:
            if (r->setop != SETOP_UNION_ALL) {
                return false;
            }
            if (has_order(p, r->right) ||
                (r->right->kind == REL_PROJECT && r->right->left->kind == REL_ONE)) {
                return true;
            }
            break;
        case REL_WINDOW:
            if (r->nkeys + r->nsorts > 0) {
                return r->nkeys == 0;
            }
            break;
        case REL_LIMIT:
            return true; /* It cannot be looked up either. */
        case REL_DISTINCT:
        case REL_FILTER:
        case REL_PROJECT:
        case REL_LOCK:
            break;
        }
        r = r->left;
    }
    return false;
}

static struct rel *join_on(struct planner *p, enum join_kind kind, struct rel *left,
                           struct rel *right, const struct rel *on)
{
    struct rel *join = rel_join(p->q, kind, left, right);
    for (int i = 0; i < on->nconds; i++) {
        rel_add_cond(p->q, join, on->conds[i]);
    }
    return join;
}

/* Whether a condition on the rows of r may be tested on its input instead. Rewrites it for that. */
static bool passes(struct planner *p, const struct rel *r, struct expr **cond)
{
    if (r->kind == REL_PROJECT) {
        struct expr *above = *cond;
        *cond = expr_substitute(p, above, r->nvars, r->vars, r->exprs);
        return expr_weight(*cond) <= expr_weight(above) && !expr_is_volatile(*cond) &&
               !expr_has_kind(*cond, EXPR_SUBPLAN);
    }
    for (int i = 0; r->kind == REL_DISTINCT && i < r->nvars; i++) {
        if (layout_find(r->nkeys, r->keys, r->vars[i]) < 0 && expr_uses(*cond, 1, &r->vars[i])) {
            return false;
        }
    }
    if (r->kind == REL_DISTINCT) {
        return r->is_on && !expr_tells_equals_apart(*cond, r);
    }
    /* Below a sort it is tested for all rows, although a LIMIT may take only the first ones. */
    return r->kind == REL_SORT && expr_is_harmless(*cond);
}

/* The sort at the top of r below which these conditions can be tested, or NULL. Rewrites them. */
static struct rel *sort_to_pass(struct planner *p, struct rel *r, struct rel *on)
{
    for (; on->nconds > 0; r = r->left) {
        for (int i = 0; i < on->nconds; i++) {
            if (!passes(p, r, &on->conds[i])) {
                return NULL;
            }
        }
        if (r->kind == REL_SORT) {
            return r;
        }
    }
    return NULL;
}

struct rel *source_order_semi_join(struct planner *p, enum join_kind kind, struct rel *left,
                                   struct rel *right, const struct rel *on)
{
    struct rel *join = join_on(p, kind, left, right, on);
    if (!has_order(p, left)) {
        return join;
    }
    struct rel *below = join_on(p, kind, left, right, on);
    struct rel *sort = rel_may_differ(p->q, join) ? NULL : sort_to_pass(p, left, below);
    if (sort != NULL) {
        /* The order of the sort's input decides between equal rows, also for DISTINCT ON. */
        sort->left = source_order_semi_join(p, kind, sort->left, right, below);
        return left;
    }
    join->keeps_order = true;
    return join;
}

struct rel *source_order_left_join(struct planner *p, struct rel *left, struct rel *right,
                                   const struct rel *on)
{
    struct rel *join = join_on(p, JOIN_LEFT, left, right, on);
    const struct rel *source = left;
    while (source->kind == REL_FILTER || source->kind == REL_PROJECT) {
        source = source->left;
    }
    join->keeps_order = source->kind != REL_JOIN || source->is_lateral || source->keeps_order;
    return join;
}
