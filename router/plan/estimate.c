/*
 * How many rows there may be. There are no statistics yet: a table has TABLE_ROWS, and conditions
 * pass shares of them by their shape alone. All guesses of the planner are here, so that one answer
 * is given everywhere.
 */
#include "pnode.h"

#define TABLE_ROWS 1000.0
#define SYSTEM_ROWS 100.0
#define SERIES_ROWS 500.0
#define SET_ROWS 10.0 /* of a set-returning function, for each row */
#define WORK_ROWS 10.0
#define SEARCHED 0.03 /* the share of rows that inverted indexes find */
#define EQUAL 0.02    /* the share of rows that have one value */

static double at_least_one(double rows)
{
    return rows < 1 ? 1 : rows;
}

static double few(int values)
{
    double share = EQUAL * values;
    return share > 0.5 ? 0.5 : share;
}

double estimate_cond(const struct expr *e)
{
    switch (e->kind) {
    case EXPR_CALL:
        if (e->func->op == NULL) {
            return 0.5;
        }
        return strcmp(e->func->op, "=") == 0 ? EQUAL : strcmp(e->func->op, "<>") == 0 ? 0.95 : 0.33;
    case EXPR_IN:
        return e->negate ? 0.95 : few(e->nargs - 1);
    case EXPR_ANY_ARRAY:
        return e->negate ? 0.5 : few(5);
    case EXPR_IS_NULL:
        return e->negate ? 0.9 : 0.1;
    default:
        return 0.5;
    }
}

double estimate_filter(double rows, int n, struct expr *const *conds)
{
    for (int i = 0; i < n; i++) {
        rows *= estimate_cond(conds[i]);
    }
    return at_least_one(rows);
}

/* The column of the table that the condition sets equal to something from outside; -1. */
static int fixed_var(const struct rel *table, const struct expr *e)
{
    if (e->kind != EXPR_CALL || e->nargs != 2 || e->func->op == NULL ||
        strcmp(e->func->op, "=") != 0) {
        return -1;
    }
    for (int s = 0; s < 2; s++) {
        const struct expr *col = strip_column(e->args[s]);
        if (col != NULL && rel_has_var(table, col->index) && !uses_any(e->args[1 - s], table)) {
            return col->index;
        }
    }
    return -1;
}

bool is_one_row(const struct rel *table, int n, struct expr *const *conds)
{
    for (size_t i = 0; i < table->table->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = table->table->indexes[i];
        bool all = ix->unique && ix->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC &&
                   (ix->where_sql == NULL || ix->where_sql[0] == '\0');
        for (size_t k = 0; all && k < ix->n_columns; k++) {
            bool found = false;
            for (int c = 0; c < n && !found; c++) {
                int var = table->col_vars[ix->columns[k]->ordinal];
                found = var >= 0 && fixed_var(table, conds[c]) == var;
            }
            all = found;
        }
        if (all) {
            return true;
        }
    }
    return false;
}

double estimate_scan(const struct scan *s, int nconds, struct expr *const *conds)
{
    double rows = s->is_point ? 1 : s->search != NULL ? TABLE_ROWS * SEARCHED : TABLE_ROWS;
    for (int i = 0; i < s->nkeys; i++) {
        const struct span_key *k = &s->keys[i];
        int values = k->kind == SPAN_IN ? k->nvalues : k->kind == SPAN_ANY ? 5 : 1;
        if (s->is_point) {
            rows *= values;
        } else if (k->kind == SPAN_RANGE) {
            rows *= k->low != NULL && k->high != NULL ? 0.1 : 0.33;
        } else {
            rows *= few(values);
        }
    }
    return estimate_filter(rows, nconds, conds);
}

static const struct rel *base_table(const struct rel *r)
{
    r = r->kind == REL_FILTER ? r->left : r;
    return r->kind == REL_TABLE ? r : NULL;
}

/* Of the rows of r, how many there would be without its conditions. */
static double all_rows(const struct rel *r, double rows)
{
    return base_table(r) != NULL ? TABLE_ROWS : rows;
}

static bool is_met_once(const struct rel *r, int n, struct expr *const *conds)
{
    const struct rel *t = base_table(r);
    if (t != NULL) {
        return is_one_row(t, n, conds);
    }
    if (r->kind != REL_DISTINCT || r->is_on || r->nkeys != 1) {
        return false;
    }
    for (int i = 0; i < n; i++) {
        if (fixed_var(r, conds[i]) == r->keys[0]) {
            return true;
        }
    }
    return false;
}

double estimate_join(const struct rel *left, double left_rows, const struct rel *right,
                     double right_rows, int n, struct expr *const *conds)
{
    if (is_met_once(right, n, conds)) {
        return at_least_one(left_rows * right_rows / all_rows(right, right_rows));
    }
    if (left != NULL && is_met_once(left, n, conds)) {
        return at_least_one(right_rows * left_rows / all_rows(left, left_rows));
    }
    return estimate_filter(left_rows * right_rows, n, conds);
}

static double join_rows(const struct rel *r)
{
    double l = estimate_rel(r->left), rr = estimate_rel(r->right);
    if (r->join == JOIN_SEMI || r->join == JOIN_ANTI) {
        return at_least_one(l / 2);
    }
    double rows = estimate_join(r->left, l, r->right, rr, r->nconds, r->conds);
    if ((r->join == JOIN_LEFT || r->join == JOIN_FULL) && rows < l) {
        rows = l;
    }
    return (r->join == JOIN_RIGHT || r->join == JOIN_FULL) && rows < rr ? rr : rows;
}

double estimate_limit(double rows, const struct expr *limit)
{
    bool is_known = limit != NULL && limit->kind == EXPR_CONST && !limit->value.is_null;
    return is_known && (double)limit->value.i < rows ? (double)limit->value.i : rows;
}

double estimate_rel(const struct rel *r)
{
    if (r->rows_joined > 0) {
        return r->rows_joined;
    }
    switch (r->kind) {
    case REL_ONE:
        return 1;
    case REL_TABLE:
        return TABLE_ROWS;
    case REL_SYSTEM:
        return SYSTEM_ROWS;
    case REL_VALUES:
        return r->nrows;
    case REL_SERIES:
        return SERIES_ROWS;
    case REL_WORK:
        return WORK_ROWS;
    case REL_SRF:
    case REL_RECURSE:
        return estimate_rel(r->left) * SET_ROWS;
    case REL_FILTER:
        return r->left->kind == REL_TABLE && is_one_row(r->left, r->nconds, r->conds)
                   ? 1
                   : estimate_filter(estimate_rel(r->left), r->nconds, r->conds);
    case REL_JOIN:
        return join_rows(r);
    case REL_AGG:
        return r->ngroups == 0 ? 1 : estimate_rel(r->left) / 5 + 1;
    case REL_DISTINCT:
        return estimate_rel(r->left) / 2 + 1;
    case REL_LIMIT:
        return estimate_limit(estimate_rel(r->left), r->limit);
    case REL_SETOP:
        return estimate_rel(r->left) + estimate_rel(r->right);
    case REL_CTE:
        return estimate_rel(r->cte->dml != NULL ? r->cte->dml->block.rel : r->cte->rel);
    case REL_PROJECT:
    case REL_SORT:
    case REL_WINDOW:
        return estimate_rel(r->left);
    }
    return TABLE_ROWS;
}
