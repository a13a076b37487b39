/* See share_groups.h. */
#include "share_groups.h"

#include "base/scoped.h"
#include "catalog/permitted.h"

enum { EXPRS_MAX = 64 }; /* that are looked at */

/* The place of the table's column in the group; -1: it has none. */
static int place_in(const struct group_stats *g, const struct var *v)
{
    for (size_t i = 0; i < g->stored->n_ordinals; i++) {
        if ((int)g->stored->ordinals[i] == v->ordinal) {
            return (int)i;
        }
    }
    return -1;
}

/* NULL: the i-th statistics object of the table has no statistics. */
static const struct group_stats *group_at(struct planner *p, const struct rel *table, size_t i)
{
    const Sherd__V1__TableDesc *t = table->table;
    return table_stats_group(estimate_table(p, t).stats, t, t->statistics[i]);
}

/* ---- numbers of combinations ---- */

/* columns: by bit, their places in the group. */
static double combinations(const struct group_stats *g, unsigned columns, double rows)
{
    double stored = g->stored->distinct[columns - 1];
    return fmax(stored < 0 ? -stored * rows : stored, 1);
}

static double dependence_in(const struct group_stats *g, unsigned columns, double rows)
{
    double product = 1, most = 1;
    for (unsigned one = 1; one <= columns; one <<= 1) {
        double values = (columns & one) != 0 ? combinations(g, one, rows) : 1;
        product *= values;
        most = fmax(most, values);
    }
    return fmax(product / fmax(combinations(g, columns, rows), most), 1);
}

/* Takes out of `vars` those of the table that its best group has. 0: no group has two of them. */
static double take_dependent(struct planner *p, const struct rel *table, int n,
                             const struct var **vars)
{
    const struct group_stats *best = NULL;
    unsigned best_columns = 1;
    for (size_t k = 0; k < table->table->n_statistics; k++) {
        const struct group_stats *g = group_at(p, table, k);
        unsigned columns = 0;
        for (int i = 0; g != NULL && i < n; i++) {
            int place = vars[i] != NULL && vars[i]->table == table ? place_in(g, vars[i]) : -1;
            columns |= place >= 0 ? 1U << place : 0;
        }
        if (__builtin_popcount(columns) > __builtin_popcount(best_columns)) {
            best = g;
            best_columns = columns;
        }
    }
    if (best == NULL) {
        return 0;
    }
    for (int i = 0; i < n; i++) {
        if (vars[i] != NULL && vars[i]->table == table && place_in(best, vars[i]) >= 0) {
            vars[i] = NULL;
        }
    }
    return dependence_in(best, best_columns, estimate_table(p, table->table).rows);
}

double share_dependence(struct planner *p, int n, const struct expr *const *exprs)
{
    const struct var *vars[EXPRS_MAX];
    n = n < EXPRS_MAX ? n : EXPRS_MAX;
    for (int i = 0; i < n; i++) {
        vars[i] = share_source(p, exprs[i]);
    }
    double times = 1;
    for (int i = 0; i < n; i++) {
        for (double more = 1; vars[i] != NULL && more > 0;) {
            more = take_dependent(p, vars[i]->table, n, vars);
            times *= fmax(more, 1);
        }
    }
    return times;
}

double share_combinations(struct planner *p, int n, const struct expr *const *exprs)
{
    double product = 1;
    for (int i = 0; i < n && product < 1e100; i++) {
        product *= share_values(p, exprs[i]);
    }
    return fmax(product / share_dependence(p, n, exprs), 1);
}

double share_equal_together(struct planner *p, int n, const struct expr *const *x,
                            const struct expr *const *y)
{
    if (share_dependence(p, n, x) == 1 && share_dependence(p, n, y) == 1) {
        return 0;
    }
    return 1 / fmax(share_combinations(p, n, x), share_combinations(p, n, y));
}

/* ---- conditions ---- */

/* Adds the places of the table's columns in e. False: the group lacks one. */
static bool add_columns(const struct planner *p, const struct rel *table,
                        const struct group_stats *g, const struct expr *e, unsigned *io)
{
    if (e->kind == EXPR_COLUMN && p->q->vars[e->index].table == table) {
        int place = place_in(g, &p->q->vars[e->index]);
        *io |= place >= 0 ? 1U << place : 0;
        return place >= 0;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (!add_columns(p, table, g, e->args[i], io)) {
            return false;
        }
    }
    return true;
}

const struct group_stats *group_choose(struct planner *p, const struct rel *table, int n,
                                       struct expr *const *conds, bool *out_covered)
{
    const struct group_stats *best = NULL;
    uint64_t best_conds = 0;
    for (size_t k = 0; k < table->table->n_statistics; k++) {
        const struct group_stats *g = group_at(p, table, k);
        unsigned columns = 0;
        uint64_t covered = 0;
        for (int i = 0; g != NULL && i < n && i < EXPRS_MAX; i++) {
            unsigned own = 0;
            if (add_columns(p, table, g, conds[i], &own) && own != 0) {
                columns |= own;
                covered |= UINT64_C(1) << i;
            }
        }
        int more = __builtin_popcountll(covered) - __builtin_popcountll(best_conds);
        /* Of two groups that cover as much, the narrower has more rows in its common combinations. */
        if (g != NULL && __builtin_popcount(columns) > 1 &&
            (best == NULL || more > 0 || (more == 0 && g->values->ncols < best->values->ncols))) {
            best = g;
            best_conds = covered;
        }
    }
    for (int i = 0; i < n; i++) {
        out_covered[i] = i < EXPRS_MAX && (best_conds >> i & 1) != 0;
    }
    return best;
}

struct trial {
    const struct query *q;
    const struct group_stats *g;
    struct arena *a;
};

static struct expr *as_group_column(void *trial, const struct expr *e)
{
    const struct trial *t = trial;
    return e->kind == EXPR_COLUMN
               ? expr_column(t->a, e->type, e->typmod, place_in(t->g, &t->q->vars[e->index]))
               : NULL;
}

double group_try(struct planner *p, const struct group_stats *g, struct expr *cond, double guess)
{
    SCOPED_ARENA(a);
    int npassed = 0, *passed = ARENA_ARRAY(a, int, g->values->nrows + 1);
    cond = expr_map(a, cond, as_group_column, &(struct trial){p->q, g, a});
    const struct permitted *test = NULL;
    struct eval_ctx eval = {.arena = a};
    if (g->values->nrows == 0 || status_consume(expr_permit(p->env, cond, &test)) ||
        status_consume(permitted_filter(&eval, test, g->values, passed, &npassed))) {
        return guess; /* The scan reports the error, if it meets that row. */
    }
    double common = 0, seen = 0, sampled = g->values->nrows - g->ncommon;
    for (int i = 0; i < npassed; i++) {
        common += passed[i] < g->ncommon ? g->stored->shares[passed[i]] : 0;
        seen += passed[i] >= g->ncommon;
    }
    double rest = fmin(fmax(guess - common, 0), g->others);
    /* The guess stands unless the sample differs from it by more than chance would explain. */
    if (sampled > 0 && g->others > 0 &&
        fabs(rest / g->others * sampled - seen) > 2 * sqrt(seen) + 1) {
        rest = g->others * fmax(seen, 0.5) / sampled;
    }
    return common + rest;
}
