/* See extremes.h. */
#include "extremes.h"

#include "analyze/analyze.h"
#include "append.h"

enum { EXTREMES_MAX = 16 };

/* The column of a plain min() or max() that compares as its index does; or NULL. */
static const struct expr *extreme_column(const struct agg_call *c)
{
    bool is_extreme = strcmp(c->func->name, "min") == 0 || strcmp(c->func->name, "max") == 0;
    if (!is_extreme || c->nargs != 1 || c->filter != NULL || c->norder > 0) {
        return NULL;
    }
    const struct expr *arg = c->args[0], *column = strip_column(arg);
    bool is_text = column != NULL && column->type == TYPE_VARCHAR && arg->type == TYPE_TEXT;
    return column == arg || is_text ? column : NULL;
}

struct pnode *extremes_input(struct planner *p, const struct rel *agg)
{
    struct rel *in = agg->left, *table = in->kind == REL_FILTER ? in->left : in;
    int nconds = in->kind == REL_FILTER ? in->nconds : 0;
    if (agg->ngroups > 0 || agg->nsets > 0 || agg->naggs > EXTREMES_MAX ||
        table->kind != REL_TABLE || table->lock != LOCK_NONE ||
        table_is_partitioned(table->table)) {
        return NULL;
    }
    for (int i = 0; i < nconds; i++) {
        if (expr_has_kind(in->conds[i], EXPR_SUBPLAN)) { /* each scan would plan and run it */
            return NULL;
        }
    }
    struct scan *scans[EXTREMES_MAX] = {0};
    for (int i = 0; i < agg->naggs; i++) {
        const struct expr *column = extreme_column(&agg->aggs[i]);
        bool is_max = strcmp(agg->aggs[i].func->name, "max") == 0;
        scans[i] = column != NULL
                       ? access_extreme(p, table, nconds, in->conds, column->index, is_max)
                       : NULL;
        if (scans[i] == NULL) {
            return NULL;
        }
    }
    struct pnode *all = agg->naggs > 0 ? physical_first_row(p, table, scans[0]) : NULL;
    for (int i = 1; i < agg->naggs; i++) {
        all = pnode_new(p, P_SETOP, all);
        all->setop = SETOP_UNION_ALL;
        all->right = physical_first_row(p, table, scans[i]);
        all->rows++;
    }
    return all;
}
