/*
 * The share of rows that conditions pass. Different columns are taken to be independent, unless they
 * have statistics together (share_groups.h). The conditions on one column are judged together:
 * equalities by its common values, ranges by its histogram, and all others (LIKE, functions) by
 * trying them on the values that those two hold.
 *
 * EXPLAIN must not tell which values the rows have that a policy hides. So in a table with policies,
 * only the policies' own conditions are held against the values in the statistics.
 */
#include "estimate.h"

#include "analyze/rel_facts.h"
#include "analyze/rights.h"
#include "base/scoped.h"
#include "catalog/permitted.h"
#include "key_value.h"
#include "peek.h"
#include "search.h"
#include "share_groups.h"
#include "sql/array.h"
#include "sql/numeric.h"

#define VALUES_GUESS 50.0 /* different ones in a column of which nothing is known */
#define ONE_END 0.33
#define TWO_ENDS 0.005
#define CLASS_ROWS 4.0 /* up to so many, estimates are of one class (sharing.h) */
#define US_A_DAY 86400e6

enum {
    DEPTH_MAX = 8,
    TERMS_MAX = 64, /* of an AND, an OR or an IN that are looked at */
    TRIED_WEIGHT_MAX = 64,
};

struct asking {
    struct planner *p;
    const struct rel *table;
    double rows;    /* of the table */
    bool is_policy; /* the conditions are those of its policies */
    int depth;
};

/* ---- columns ---- */

const struct var *share_source(struct planner *p, const struct expr *e)
{
    for (int depth = 0; e != NULL && depth < DEPTH_MAX; depth++) {
        e = strip_column(e);
        if (e != NULL && p->q->vars[e->index].table != NULL) {
            return &p->q->vars[e->index];
        }
        e = e != NULL ? estimate_var(p, e->index)->origin : NULL;
    }
    return NULL;
}

static const struct column_stats *stats_of_var(struct planner *p, const struct var *v)
{
    return v == NULL ? NULL
                     : table_stats_column(estimate_table(p, v->table->table).stats,
                                          (uint32_t)v->ordinal, v->type);
}

const struct column_stats *share_column(struct planner *p, const struct expr *e)
{
    const struct var *v = share_source(p, e);
    return v != NULL && v->table->guard == NULL ? stats_of_var(p, v) : NULL;
}

static const struct column_stats *column_for(const struct asking *k, const struct expr *e)
{
    return k->is_policy ? stats_of_var(k->p, share_source(k->p, e)) : share_column(k->p, e);
}

double share_table_values(struct planner *p, const struct var *v)
{
    const Sherd__V1__TableDesc *t = v->table->table;
    double rows = estimate_table(p, t).rows;
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (ix->unique && ix->n_columns == 1 && (int)ix->columns[0]->ordinal == v->ordinal &&
            ix->where_sql[0] == '\0') {
            return rows;
        }
    }
    const struct column_stats *c = stats_of_var(p, v);
    double known = c != NULL ? c->stored->distinct : 0;
    return known > 0              ? known
           : known < 0            ? fmax(-known * rows, 1)
           : v->type == TYPE_BOOL ? 2
                                  : fmax(VALUES_GUESS, rows / 20);
}

double share_values(struct planner *p, const struct expr *e)
{
    if (e->kind == EXPR_COLUMN) {
        const struct var *v = &p->q->vars[e->index];
        double known = estimate_var(p, e->index)->values;
        return known > 0 ? known : v->table != NULL ? share_table_values(p, v) : VALUES_GUESS;
    }
    double most = 1;
    for (int i = 0; i < e->nargs && i < TERMS_MAX; i++) {
        most = fmax(most, share_values(p, e->args[i]));
    }
    return e->type == TYPE_BOOL ? fmin(most, 2) : most;
}

static double not_null(struct planner *p, const struct expr *e)
{
    const struct column_stats *c = stats_of_var(p, share_source(p, e));
    return c != NULL ? 1 - c->stored->nulls : 1;
}

double share_equal(struct planner *p, const struct expr *x, const struct expr *y)
{
    return not_null(p, x) * not_null(p, y) / fmax(share_values(p, x), share_values(p, y));
}

/* ---- values ---- */

static bool is_outside(const struct asking *k, const struct expr *e)
{
    return k->table != NULL ? !uses_any(e, k->table) : !expr_has_kind(e, EXPR_COLUMN);
}

/* Where the value lies on a line; NaN: its type has none. */
static double position_of(type_oid type, const struct datum *d)
{
    return type == TYPE_DATE                            ? (double)d->i * US_A_DAY
           : type == TYPE_NUMERIC                       ? numeric_to_double_approx(d)
           : type == TYPE_FLOAT4 || type == TYPE_FLOAT8 ? d->f
           : type_find(type)->is_inline                 ? (double)d->i
                                                        : NAN;
}

double share_mean(struct planner *p, const struct expr *e)
{
    const struct column_stats *c = share_column(p, e);
    double mean = 0;
    for (int i = 0; c != NULL && i < c->ncommon + c->nbounds; i++) {
        mean += position_of(c->stored->type, &c->values[i]) *
                (i < c->ncommon ? c->stored->shares[i] : c->others / c->nbounds);
    }
    return isfinite(mean) ? mean : 0;
}

/* Counts and sums are taken to spread around their mean by Rayleigh's law, but for some outliers. */
static double above_by_mean(double mean, const struct expr *constant)
{
    double times = fmax(position_of(constant->type, &constant->value) / mean, 0);
    return fmax(exp(-M_PI_4 * times * times), TWO_ENDS);
}

struct probe { /* a value that is held against the statistics of a column */
    const struct column_stats *c;
    type_oid type;
    struct datum value;
};

static bool probe_make(struct planner *p, const struct column_stats *c, const struct expr *e,
                       struct probe *out)
{
    *out = (struct probe){.c = c, .type = e->type, .value = e->value};
    if (c == NULL || c->stored->distinct == 0 || e->kind != EXPR_CONST || e->value.is_null ||
        key_match_of(c->stored->type, e->type) == KEY_MATCH_NONE) {
        return false;
    }
    struct key_place at = key_place_of(p->env->io, c->stored->type, e->type, out->value);
    out->type = c->stored->type;
    out->value = at.beyond == 0 ? at.low : datum_int(at.beyond > 0 ? INT64_MAX : INT64_MIN);
    return true;
}

/* Of the i-th value of the statistics with it. */
static int probe_order(const struct probe *x, int i)
{
    return type_compare(x->type, &x->c->values[i], &x->value);
}

static double probe_below(const struct probe *x, bool or_equal)
{
    const struct column_stats *c = x->c;
    double share = 0;
    for (int i = 0; i < c->ncommon; i++) {
        share += probe_order(x, i) < (or_equal ? 1 : 0) ? c->stored->shares[i] : 0;
    }
    int passed = 0;
    for (int end = c->nbounds; passed < end;) {
        int middle = (passed + end) / 2;
        if (probe_order(x, c->ncommon + middle) < (or_equal ? 1 : 0)) {
            passed = middle + 1;
        } else {
            end = middle;
        }
    }
    if (passed == 0 || passed == c->nbounds) {
        return share + c->others * (c->nbounds == 0 ? 0.5 : passed > 0);
    }
    const struct datum *bucket = &c->values[c->ncommon + passed - 1];
    double low = position_of(c->stored->type, bucket),
           width = position_of(c->stored->type, bucket + 1) - low;
    double part =
        width > 0 && isfinite(width) ? (position_of(x->type, &x->value) - low) / width : 0.5;
    return share + c->others * (passed - 1 + part) / (c->nbounds - 1);
}

double share_spanned(struct planner *p, const struct expr *key, const struct expr *other)
{
    const struct column_stats *c = share_column(p, key), *o = share_column(p, other);
    if (c == NULL || o == NULL || c->nbounds == 0 || o->ncommon + o->nbounds == 0) {
        return 1;
    }
    struct expr least = {.kind = EXPR_CONST, .type = o->stored->type, .value = o->values[0]};
    struct expr greatest = least;
    for (int i = 1; i < o->ncommon + o->nbounds; i++) {
        if (type_compare(least.type, &o->values[i], &least.value) < 0) {
            least.value = o->values[i];
        } else if (type_compare(least.type, &o->values[i], &greatest.value) > 0) {
            greatest.value = o->values[i];
        }
    }
    struct probe low, high;
    if (!probe_make(p, c, &least, &low) || !probe_make(p, c, &greatest, &high)) {
        return 1;
    }
    return probe_below(&high, true) - probe_below(&low, false);
}

/* ---- one condition ---- */

/* Without a cast that only serves the comparison, as of an integer with 1.0. */
static const struct expr *unwidened(const struct expr *e)
{
    bool is_widened = e->kind == EXPR_CALL && e->nargs == 1 && e->func->is_cast &&
                      key_match_of(e->args[0]->type, e->type) != KEY_MATCH_NONE;
    return is_widened ? e->args[0] : e;
}

static double equal_to(const struct asking *k, const struct expr *e, const struct expr *value)
{
    struct planner *p = k->p;
    e = unwidened(e);
    const struct var *v = share_source(p, e);
    const struct column_stats *c = column_for(k, e);
    double values =
        v != NULL ? share_table_values(p, v) : fmax(share_values(p, e), VALUES_GUESS);
    struct probe x;
    if (!probe_make(p, c, value, &x)) {
        return not_null(p, e) / values;
    }
    for (int i = 0; i < c->ncommon; i++) {
        if (probe_order(&x, i) == 0) {
            return c->stored->shares[i];
        }
    }
    return c->others / fmax(values - c->ncommon, 1);
}

/* Of x = y, whichever operator e has. */
static double equal_sides(const struct asking *k, const struct expr *e)
{
    return is_outside(k, e->args[1])   ? equal_to(k, e->args[0], e->args[1])
           : is_outside(k, e->args[0]) ? equal_to(k, e->args[1], e->args[0])
                                       : share_equal(k->p, e->args[0], e->args[1]);
}

static double in_list(const struct asking *k, const struct expr *e)
{
    int n = e->nargs - 1, seen = n < TERMS_MAX ? n : TERMS_MAX;
    double sum = 0;
    for (int i = 1; i <= seen; i++) {
        sum += equal_to(k, e->args[0], e->args[i]) * n / seen;
    }
    sum = fmin(sum, column_for(k, e->args[0]) != NULL ? 1 : 0.5);
    return e->negate ? fmax(not_null(k->p, e->args[0]) - sum, 0) : sum;
}

static double in_array(const struct asking *k, const struct expr *e)
{
    if (e->func->op == NULL || strcmp(e->func->op, e->negate ? "<>" : "=") != 0) {
        return 0.5;
    }
    const struct expr *array = e->args[1];
    double sum = 0;
    if (array->kind == EXPR_CONST && !array->value.is_null && column_for(k, e->args[0]) != NULL) {
        int n = 0;
        const struct datum *values = array_elements(k->p->estimates->a, &array->value, &n);
        struct expr one = {.kind = EXPR_CONST, .type = type_element(array->type)};
        for (int i = 0, seen = n < TERMS_MAX ? n : TERMS_MAX; i < seen; i++) {
            one.value = values[(int64_t)i * n / seen];
            sum = fmin(sum + equal_to(k, e->args[0], &one) * n / seen, 1);
        }
    } else {
        sum = fmin(estimate_elements(k->p, array) * equal_to(k, e->args[0], array), 0.5);
    }
    return e->negate ? fmax(not_null(k->p, e->args[0]) - sum, 0) : sum;
}

static double of_all(struct asking k, int n, struct expr *const *conds);

static double of_one(const struct asking *k, const struct expr *e)
{
    double none = 1;
    if (spatial_condition(k->p, e) != NULL) {
        return SPATIAL_SHARE;
    }
    switch (e->kind) {
    case EXPR_CONST:
        return !e->value.is_null && e->value.i != 0;
    case EXPR_AND:
        return of_all(*k, e->nargs, e->args);
    case EXPR_OR:
        for (int i = 0; i < e->nargs && i < TERMS_MAX; i++) {
            none *= 1 - of_all(*k, 1, &e->args[i]);
        }
        return 1 - pow(none, fmax((double)e->nargs / TERMS_MAX, 1));
    case EXPR_NOT:
        return 1 - of_all(*k, 1, e->args);
    case EXPR_IN:
        return in_list(k, e);
    case EXPR_ANY_ARRAY:
        return in_array(k, e);
    case EXPR_IS_NULL: /* above the table, an outer join may have added some */
        none = k->table != NULL && column_for(k, e->args[0]) != NULL
                   ? not_null(k->p, e->args[0])
                   : 0.9;
        return e->negate ? none : 1 - none;
    case EXPR_CALL:
        return expr_is_op(e, "=") ? equal_sides(k, e)
               : expr_is_op(e, "<>")
                   ? fmax(not_null(k->p, e->args[0]) * not_null(k->p, e->args[1]) -
                              equal_sides(k, e),
                          TWO_ENDS)
               : e->func->op != NULL ? ONE_END
                                     : 0.5;
    default:
        return 0.5;
    }
}

/* ---- the conditions on one column ---- */

struct on_column {
    const struct expr *column;
    const struct column_stats *c;
    double equal;     /* the least of its equalities; -1: it has none */
    bool is_constant; /* one of them is with a constant; then only those count */
    double low, high; /* shares of the rows below the ends of its range */
    bool has_end, has_blind_low, has_blind_high;
    double rest;
    struct expr *tried; /* or NULL */
};

/* Sets *io to the column that e is about. False: it is about several. */
static bool find_column(const struct asking *k, const struct expr *e, const struct expr **io)
{
    if (e->kind == EXPR_COLUMN && !is_outside(k, e)) {
        *io = *io == NULL ? e : *io;
        return (*io)->index == e->index;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (!find_column(k, e->args[i], io)) {
            return false;
        }
    }
    return true;
}

static bool is_column(const struct expr *e)
{
    return strip_column(unwidened(e)) != NULL;
}

/* False: e is no end of a range. */
static bool take_end(const struct asking *k, struct on_column *x, const struct expr *e)
{
    if (!expr_is_op(e, "<") && !expr_is_op(e, "<=") && !expr_is_op(e, ">") &&
        !expr_is_op(e, ">=")) {
        return false;
    }
    int own = is_outside(k, e->args[0]);
    if (!is_column(e->args[own]) || !is_outside(k, e->args[1 - own])) {
        return false;
    }
    bool is_high = (e->func->op[0] == '<') == (own == 0), includes = e->func->op[1] == '=';
    double mean = estimate_var(k->p, x->column->index)->mean;
    if (mean > 0 && e->args[1 - own]->kind == EXPR_CONST && !e->args[1 - own]->value.is_null) {
        x->rest *= fabs(is_high - above_by_mean(mean, e->args[1 - own]));
        return true;
    }
    struct probe v;
    if (!probe_make(k->p, x->c, e->args[1 - own], &v)) {
        *(is_high ? &x->has_blind_high : &x->has_blind_low) = true;
        return true;
    }
    x->has_end = true;
    if (is_high) {
        x->high = fmin(x->high, probe_below(&v, includes));
    } else {
        x->low = fmax(x->low, probe_below(&v, !includes));
    }
    return true;
}

/* Only what the scan will compute for these very values, and more often unless it is cheap. */
static bool may_try(const struct asking *k, const struct expr *e)
{
    return k->table != NULL && (k->table->guard == NULL || k->is_policy) &&
           expr_weight(e) <= TRIED_WEIGHT_MAX && vars_within(e, k->table) && is_pushable(k->p, e) &&
           !needs_bind(e) && (expr_is_leakproof(e) || k->rows >= STATS_FEW_ROWS);
}

static bool has_values(const struct on_column *x)
{
    return x->c != NULL && x->c->ncommon + x->c->nbounds > 0 &&
           x->c->stored->type == x->column->type;
}

/* Whether it consists of tests for which the statistics say more than a trial would. */
static bool is_estimated_well(const struct expr *e)
{
    bool is_logic = e->kind == EXPR_AND || e->kind == EXPR_OR || e->kind == EXPR_NOT;
    for (int i = 0; is_logic && i < e->nargs; i++) {
        const struct expr *term = e->args[i];
        bool compares = term->kind == EXPR_CALL && term->nargs == 2 && term->func->op != NULL &&
                        term->func->op[strspn(term->func->op, "<=>")] == '\0' &&
                        (is_column(term->args[0]) || is_column(term->args[1]));
        if (!compares && !is_estimated_well(term)) {
            return false;
        }
    }
    return is_logic || e->kind == EXPR_IS_NULL;
}

/* The side of `column = value` or `column IN (...)` that is the column; NULL: e is neither. */
static const struct expr *equated(const struct asking *k, const struct expr *e)
{
    bool is_any = e->kind == EXPR_ANY_ARRAY && e->func->op != NULL && strcmp(e->func->op, "=") == 0;
    bool is_listed = !e->negate && (e->kind == EXPR_IN || is_any);
    if (!is_listed && !expr_is_op(e, "=")) {
        return NULL;
    }
    const struct expr *own = e->args[!is_listed && is_outside(k, e->args[0])];
    return is_column(own) ? own : NULL;
}

static void take(const struct asking *k, struct on_column *x, struct expr *e)
{
    if (equated(k, e) != NULL) {
        /* The keys of a lookup that find rows at all are equal to the constant. */
        bool is_constant = expr_is_op(e, "=") &&
                           (e->args[0]->kind == EXPR_CONST || e->args[1]->kind == EXPR_CONST);
        if (is_constant && !x->is_constant) {
            x->equal = of_one(k, e);
        } else if (is_constant || !x->is_constant) {
            x->equal = fmin(fabs(x->equal), of_one(k, e));
        }
        x->is_constant |= is_constant;
    } else if (take_end(k, x, e)) {
        return;
    } else if (!is_estimated_well(e) && has_values(x) && spatial_condition(k->p, e) == NULL &&
               may_try(k, e)) {
        x->tried = expr_and(k->p->estimates->a, x->tried, e);
    } else {
        x->rest *= of_one(k, e);
    }
}

static struct expr *as_first_column(void *arena, const struct expr *e)
{
    return e->kind == EXPR_COLUMN ? expr_column(arena, e->type, e->typmod, 0) : NULL;
}

/* If not all values fit into `bytes`, the most common ones and evenly spaced bounds are tried. */
static double by_trying(struct planner *p, const struct column_stats *c, struct expr *cond,
                        double bytes)
{
    double part = fmin(bytes / ((c->ncommon + c->nbounds) * (c->stored->width + 1.0)), 1);
    if (part == 0) {
        return ONE_END;
    }
    SCOPED_ARENA(a);
    int ncommon = (int)ceil(c->ncommon * part), nbounds = (int)ceil(c->nbounds * part);
    int n = ncommon + nbounds, npassed = 0, *passed = ARENA_ARRAY(a, int, n + 1);
    struct batch *b = batch_create(a, 1, &c->stored->type, n + 1);
    for (int i = 0; i < n; i++) {
        b->cols[0][i] =
            c->values[i < ncommon ? i : c->ncommon + (i - ncommon) * c->nbounds / nbounds];
    }
    b->cols[0][n] = DATUM_NULL;
    b->nrows = n + 1;
    const struct permitted *test = NULL;
    if (status_consume(expr_permit(p->env, expr_map(a, cond, as_first_column, a), &test)) ||
        status_consume(permitted_filter(&(struct eval_ctx){.arena = a}, test, b, passed, &npassed))) {
        return ONE_END; /* the scan tells the error, if it meets that row */
    }
    double each = c->others / (nbounds + 0.5),
           share = each / 4; /* some may lie between the bounds */
    for (int i = 0; i < npassed; i++) {
        share += passed[i] < ncommon ? c->stored->shares[passed[i]]
                 : passed[i] < n     ? each
                                     : c->stored->nulls;
    }
    return share;
}

static double of_column(const struct asking *k, const struct on_column *x)
{
    if (x->equal >= 0) {
        return x->equal;
    }
    double share = x->has_end ? fmax(x->high - x->low, 0) : 1;
    if (x->has_blind_low && x->has_blind_high) { /* who names both ends seldom wants many rows */
        share *= x->c != NULL ? fmin(TWO_ENDS, STATS_FEW_ROWS / share_values(k->p, x->column))
                              : ONE_END * ONE_END;
        share = fmax(share, x->c != NULL ? 1 / share_values(k->p, x->column) : 0);
    } else if (x->has_blind_low || x->has_blind_high) {
        share *= ONE_END;
    }
    share *= x->tried != NULL ? by_trying(k->p, x->c, x->tried, k->p->estimates->trial_bytes) : 1;
    return share * x->rest;
}

/* ---- all conditions ---- */

static double classified(const struct asking *k, double share)
{
    estimate_classify(k->p, share * k->rows / CLASS_ROWS);
    return share;
}

/* Whether e is the IN list that optimize.c has derived from one of the ORs, and so filters no further. */
static bool repeats_or(const struct expr *e, int n, struct expr *const *conds)
{
    for (int i = 0; e->kind == EXPR_IN && e->args[0]->kind == EXPR_COLUMN && i < n; i++) {
        if (conds[i]->kind == EXPR_OR && conds[i]->location == e->location &&
            conds[i]->nargs + 1 == e->nargs && expr_uses(conds[i]->args[0], 1, &e->args[0]->index)) {
            return true;
        }
    }
    return false;
}

static double of_independent(const struct asking *k, int n, struct expr *const *conds)
{
    const struct expr *columns[TERMS_MAX] = {0};
    double share = 1;
    for (int i = 0; i < n; i++) {
        if (repeats_or(conds[i], n, conds)) {
            continue;
        }
        if (!find_column(k, conds[i], &columns[i])) {
            columns[i] = NULL;
            share *= classified(k, of_one(k, conds[i]));
        } else if (conds[i]->kind == EXPR_CONST) {
            share *= classified(k, of_one(k, conds[i]));
        }
    }
    for (int i = 0; i < n; i++) {
        if (columns[i] == NULL) {
            continue;
        }
        struct on_column x = {.column = columns[i],
                              .c = column_for(k, columns[i]),
                              .equal = -1,
                              .high = not_null(k->p, columns[i]),
                              .rest = 1};
        for (int j = i; j < n; j++) {
            if (columns[j] != NULL && columns[j]->index == x.column->index) {
                take(k, &x, conds[j]);
                columns[j] = NULL;
            }
        }
        share *= classified(k, of_column(k, &x));
    }
    return fmin(fmax(share, 0), 1);
}

/* Of conditions on the columns of a group. */
static double of_group(const struct asking *k, const struct group_stats *g, int n,
                       struct expr *const *conds)
{
    const struct expr *columns[TERMS_MAX];
    int ncolumns = 0;
    double least = 1;
    struct expr *all = NULL;
    bool can_try = true;
    for (int i = 0; i < n; i++) {
        const struct expr *column = NULL;
        if (find_column(k, conds[i], &column) && equated(k, conds[i]) != NULL) {
            columns[ncolumns++] = column;
        }
        least = n > 1 ? fmin(least, of_independent(k, 1, &conds[i])) : 1;
        all = expr_and(k->p->estimates->a, all, conds[i]);
        can_try &= may_try(k, conds[i]);
    }
    double guess =
        fmin(of_independent(k, n, conds) * share_dependence(k->p, ncolumns, columns), least);
    return classified(k, can_try ? group_try(k->p, g, all, guess) : guess);
}

static double of_all(struct asking k, int n, struct expr *const *conds)
{
    if (k.depth++ == DEPTH_MAX) {
        return 0.5;
    }
    n = n < TERMS_MAX ? n : TERMS_MAX;
    bool covered[TERMS_MAX];
    const struct group_stats *g =
        k.table != NULL ? group_choose(k.p, estimate_root(k.p, k.table), n, conds, covered) : NULL;
    if (g == NULL) {
        return of_independent(&k, n, conds);
    }
    struct expr **within = ARENA_ARRAY(k.p->estimates->a, struct expr *, 2 * n), **rest = within + n;
    int nwithin = 0, nrest = 0;
    for (int i = 0; i < n; i++) {
        *(covered[i] ? &within[nwithin++] : &rest[nrest++]) = conds[i];
    }
    double share = of_group(&k, g, nwithin, within);
    k.depth--;
    return fmin(share * of_all(k, nrest, rest), 1);
}

/* ---- policies ---- */

static bool is_term_of(const struct expr *guard, const struct expr *e)
{
    bool is = expr_equal(guard, e);
    for (int i = 0; !is && (guard->kind == EXPR_AND || guard->kind == EXPR_OR) && i < guard->nargs;
         i++) {
        is = is_term_of(guard->args[i], e);
    }
    return is;
}

/* Whether e consists of terms of the table's policies. */
static bool is_of_policy(const struct rel *table, const struct expr *e)
{
    if (table == NULL || table->guard == NULL) {
        return false;
    }
    bool is = e->kind == EXPR_AND || e->kind == EXPR_OR;
    for (int i = 0; is && i < e->nargs; i++) {
        is = is_of_policy(table, e->args[i]);
    }
    return is || is_term_of(table->guard, e);
}

/* Applications often repeat a policy's `tenant = ...`, which then filters no further. */
static bool repeats_policy(const struct asking *k, const struct expr *guard, const struct expr *e)
{
    for (int i = 0; guard->kind == EXPR_AND && i < guard->nargs; i++) {
        if (repeats_policy(k, guard->args[i], e)) {
            return true;
        }
    }
    const struct expr *fixed = expr_is_op(guard, "=") ? equated(k, guard) : NULL;
    return fixed != NULL && equated(k, e) != NULL && expr_equal(fixed, equated(k, e)) &&
           (is_outside(k, guard->args[0]) || is_outside(k, guard->args[1]));
}

static bool has_unknown_value(const struct expr *e)
{
    bool has = e->kind == EXPR_SUBPLAN || (!expr_has_kind(e, EXPR_COLUMN) && needs_bind(e));
    for (int i = 0; i < e->nargs && !has; i++) {
        has = has_unknown_value(e->args[i]);
    }
    return has;
}

bool share_is_sure(struct planner *p, const struct rel *table, struct expr *cond)
{
    if (table->guard != NULL && !is_of_policy(table, cond)) {
        return repeats_policy(&(struct asking){.p = p, .table = table}, table->guard, cond);
    }
    return !has_unknown_value(peek(p, cond));
}

double share_of(struct planner *p, const struct rel *table, int n, struct expr *const *conds)
{
    struct asking k = {p, table, .rows = table != NULL ? estimate_whole(p, table).rows : 0};
    struct expr *of_policy[TERMS_MAX], *others[TERMS_MAX];
    int npolicy = 0, nothers = 0;
    struct expr *fixing = NULL; /* the policies' conditions that are among these */
    n = n < TERMS_MAX ? n : TERMS_MAX;
    for (int i = 0; i < n; i++) {
        if (is_of_policy(table, conds[i])) {
            fixing = expr_and(p->estimates->a, fixing, conds[i]);
            of_policy[npolicy++] = peek(p, conds[i]);
        }
    }
    for (int i = 0; i < n; i++) {
        if (fixing == NULL ||
            !(is_of_policy(table, conds[i]) || repeats_policy(&k, fixing, conds[i]))) {
            others[nothers++] = peek(p, conds[i]);
        }
    }
    double share = of_all(k, nothers, others);
    k.is_policy = true;
    return classified(&k, npolicy > 0 ? share * of_all(k, npolicy, of_policy) : share);
}
