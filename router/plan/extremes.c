/* See extremes.h. */
#include "extremes.h"

#include "analyze/analyze.h"

enum { EXTREMES_MAX = 16 };

static bool is_extreme(const struct agg_call *c)
{
    return (strcmp(c->func->name, "min") == 0 || strcmp(c->func->name, "max") == 0) &&
           c->nargs == 1 && c->filter == NULL && c->norder == 0 &&
           !type_is_record(c->args[0]->type) && !expr_is_volatile(c->args[0]) &&
           !expr_has_kind(c->args[0], EXPR_SUBPLAN);
}

/* The first rows in the order of the call's argument; NULL if no index gives that order. */
static struct pnode *first_rows(struct planner *p, struct rel *table, const struct rel *filter,
                                const struct agg_call *c)
{
    struct expr **conds = ARENA_ARRAY(p->a, struct expr *, filter->nconds + 1);
    for (int i = 0; i < filter->nconds; i++) {
        conds[i] = filter->conds[i];
    }
    conds[filter->nconds] = expr_bool(p->a, EXPR_IS_NULL, 1, c->args);
    conds[filter->nconds]->negate = true;
    bool is_column = c->args[0]->kind == EXPR_COLUMN;
    const struct rel_sort sort = {.var = is_column ? c->args[0]->index : -1,
                                  .is_desc = strcmp(c->func->name, "max") == 0};
    struct order_wish wish = {
        .n = 1, .sorts = &sort, .exprs = is_column ? NULL : c->args, .limit = 1};
    struct pnode *n = NULL;
    p->st = p->st != NULL ? p->st : physical_scan(p, table, filter->nconds + 1, conds, &wish, &n);
    if (p->st != NULL || !wish.got) {
        return NULL;
    }
    struct expr *one = expr_const(p->a, TYPE_INT8, datum_int(1));
    push_limit(n, one, NULL);
    n = pnode_new(p, P_LIMIT, n);
    n->limit = one;
    n->rows = 1;
    return n;
}

struct pnode *extremes_input(struct planner *p, const struct rel *agg)
{
    struct rel *in = agg->left, *table = in->kind == REL_FILTER ? in->left : in;
    if (agg->ngroups > 0 || agg->nsets > 0 || agg->naggs > EXTREMES_MAX ||
        table->kind != REL_TABLE || table->lock != LOCK_NONE) {
        return NULL;
    }
    for (int i = 0; i < in->nconds; i++) { /* each scan would evaluate these again */
        if (expr_has_kind(in->conds[i], EXPR_SUBPLAN) || expr_is_volatile(in->conds[i])) {
            return NULL;
        }
    }
    for (int i = 0; i < agg->naggs; i++) {
        if (!is_extreme(&agg->aggs[i])) {
            return NULL;
        }
    }
    struct pnode *all = NULL;
    for (int i = 0; i < agg->naggs; i++) {
        struct pnode *first = first_rows(p, table, in, &agg->aggs[i]);
        if (first == NULL) {
            return NULL;
        }
        if (all != NULL) {
            all = pnode_new(p, P_SETOP, all);
            all->setop = SETOP_UNION_ALL;
            all->right = pnode_columns(p, first, all->ncols, all->vars);
            all->rows++;
        }
        all = all != NULL ? all : first;
    }
    return all;
}
