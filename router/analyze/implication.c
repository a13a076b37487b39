/* See implication.h. */
#include "implication.h"

#include "analyze.h"

#include "base/scoped.h"
#include "catalog/permitted.h"
#include "sql/array.h"

bool expr_fits(const struct expr *e, const struct expr *pattern)
{
    if (e->kind == EXPR_PARAM && pattern->kind == EXPR_CONST) {
        return true;
    }
    if (e->kind != pattern->kind || e->nargs != pattern->nargs || e->nargs == 0) {
        return expr_equal(e, pattern);
    }
    for (int i = 0; i < e->nargs; i++) {
        if (!expr_fits(e->args[i], pattern->args[i])) {
            return false;
        }
    }
    return true;
}

/* A comparison with a constant: value <op> constant. */
struct comparison {
    const struct expr *value, *constant;
    char op[3];
};

static bool compares(const struct expr *e, struct comparison *out)
{
    static const char *const ops[] = {"=", "<", "<=", ">", ">=", "<>"};
    static const char *const swapped[] = {"=", ">", ">=", "<", "<=", "<>"};
    for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
        if (!expr_is_op(e, ops[i])) {
            continue;
        }
        bool is_left = e->args[1]->kind == EXPR_CONST || e->args[1]->kind == EXPR_PARAM;
        *out = (struct comparison){.value = e->args[is_left ? 0 : 1],
                                   .constant = e->args[is_left ? 1 : 0]};
        memcpy(out->op, is_left ? ops[i] : swapped[i], strlen(ops[i]) + 1);
        return out->constant->kind == EXPR_CONST || out->constant->kind == EXPR_PARAM;
    }
    return false;
}

/* x <given> a implies x <wanted> b, when a and b compare like that. */
static bool order_implies(const char *given, int order, const char *wanted)
{
    bool eq = strcmp(given, "=") == 0;
    switch (wanted[0]) {
    case '=':
        return eq && order == 0;
    case '<':
        if (wanted[1] == '>') {
            return (eq && order != 0) || (strcmp(given, "<>") == 0 && order == 0) ||
                   (given[0] == '<' && given[1] != '>' &&
                    (order < 0 || (order == 0 && given[1] == 0))) ||
                   (given[0] == '>' && (order > 0 || (order == 0 && given[1] == 0)));
        }
        if (wanted[1] == '=') {
            return (eq || (given[0] == '<' && given[1] != '>')) && order <= 0;
        }
        return (eq && order < 0) ||
               (given[0] == '<' && given[1] != '>' && (order < 0 || (order == 0 && given[1] == 0)));
    case '>':
        if (wanted[1] == '=') {
            return (eq || given[0] == '>') && order >= 0;
        }
        return (eq && order > 0) ||
               (given[0] == '>' && (order > 0 || (order == 0 && given[1] == 0)));
    default:
        return false;
    }
}

/* A true condition means that the value is not NULL. */
static bool is_strict_in(const struct expr *cond, const struct expr *value)
{
    if (expr_equal(cond, value)) {
        return true;
    }
    switch (cond->kind) {
    case EXPR_CALL:
        if (!cond->func->is_strict) {
            return false;
        }
        for (int i = 0; i < cond->nargs; i++) {
            if (is_strict_in(cond->args[i], value)) {
                return true;
            }
        }
        return false;
    case EXPR_IN:
    case EXPR_NOT:
        return is_strict_in(cond->args[0], value);
    case EXPR_ANY_ARRAY:
        return !cond->negate && is_strict_in(cond->args[0], value);
    case EXPR_IS_NULL:
        return cond->negate && is_strict_in(cond->args[0], value);
    default:
        return false;
    }
}

static bool implies(const struct expr *given, const struct expr *wanted, bool *may);

/* Each of the values of an IN list does. */
static bool list_implies(const struct expr *in, const struct comparison *w, bool *may)
{
    for (int i = 1; i < in->nargs; i++) {
        const struct expr *v = in->args[i];
        if (v->kind != EXPR_CONST || w->constant->kind != EXPR_CONST ||
            v->type != w->constant->type) {
            *may |= v->kind == EXPR_PARAM;
            return false;
        }
        if (v->value.is_null || w->constant->value.is_null ||
            !order_implies("=", type_compare(v->type, &v->value, &w->constant->value), w->op)) {
            return false;
        }
    }
    return true;
}

/* IN casts a smallint to the integer type of its list, and ANY does not. */
static const struct expr *list_operand(const struct expr *list)
{
    const struct expr *e = list->args[0];
    bool is_widened = e->kind == EXPR_CALL && e->func->is_cast && e->nargs == 1 &&
                      e->type == TYPE_INT4 && e->args[0]->type == TYPE_INT2;
    return is_widened ? e->args[0] : e;
}

/* Whether each value of the IN list `part` is in the list `all`. */
static bool list_is_subset(const struct expr *part, const struct expr *all)
{
    bool is_subset = expr_equal(list_operand(part), list_operand(all));
    for (int i = 1; is_subset && i < part->nargs; i++) {
        is_subset = false;
        for (int k = 1; !is_subset && k < all->nargs; k++) {
            is_subset =
                part->args[i]->kind == EXPR_CONST && expr_equal(part->args[i], all->args[k]);
        }
    }
    return is_subset;
}

static bool is_constant(const struct expr *e)
{
    bool is = e->kind == EXPR_CONST || e->kind == EXPR_ARRAY ||
              (e->kind == EXPR_CALL && e->func->is_cast && !expr_is_stable(e));
    for (int i = 0; is && i < e->nargs; i++) {
        is = is_constant(e->args[i]);
    }
    return is;
}

/* PostgreSQL prints x IN (1, 2) as x = ANY (ARRAY[1, 2]), so a predicate has that form after a dump
 * or a change of type. Returns the IN list that e stands for, or e itself. */
static const struct expr *as_list(struct arena *a, const struct expr *e)
{
    if (e->kind != EXPR_ANY_ARRAY || !is_constant(e->args[1]) || e->func->op == NULL ||
        strcmp(e->func->op, e->negate ? "<>" : "=") != 0) {
        return e;
    }
    type_oid type = e->args[0]->type;
    type_oid element = type_element(e->args[1]->type);
    if (type == TYPE_INT2 && element == TYPE_INT4) {
        type = element;
    }
    bool is_widened = (type == TYPE_INT8 && element == TYPE_INT4) ||
                      ((type == TYPE_INT8 || type == TYPE_INT4) && element == TYPE_INT2);
    struct datum array;
    struct plan_env system = {.authority = authority_of_system(EXEMPT_STORED_VALUES)};
    if ((type != element && !is_widened) || !type_has_order(type) ||
        status_consume(expr_compute(&system, &(struct eval_ctx){.arena = a}, e->args[1], &array)) ||
        array.is_null || array_count(&array) == 0) {
        return e;
    }
    int n = 0;
    const struct datum *values = array_elements(a, &array, &n);
    struct expr **args = ARENA_ARRAY(a, struct expr *, n + 1);
    args[0] = e->args[0];
    for (int i = 0; i < n; i++) {
        args[i + 1] = expr_const(a, type, values[i]);
    }
    struct expr *list = expr_bool(a, EXPR_IN, n + 1, args);
    list->negate = e->negate;
    return list;
}

static bool comparison_implies(const struct expr *given, const struct expr *wanted, bool *may)
{
    struct comparison g, w;
    if (given->kind == EXPR_IN && wanted->kind == EXPR_IN && given->negate == wanted->negate) {
        *may |= expr_has_kind(given, EXPR_PARAM) && expr_equal(given->args[0], wanted->args[0]);
        return given->negate ? list_is_subset(wanted, given) : list_is_subset(given, wanted);
    }
    if (wanted->kind == EXPR_IN && !wanted->negate && compares(given, &g) && g.op[0] == '=' &&
        expr_equal(g.value, wanted->args[0])) {
        for (int i = 1; i < wanted->nargs; i++) {
            if (expr_equal(g.constant, wanted->args[i])) {
                return true;
            }
        }
        *may |= g.constant->kind == EXPR_PARAM;
        return false;
    }
    if (!compares(wanted, &w) || w.constant->kind != EXPR_CONST) {
        return false;
    }
    if (given->kind == EXPR_IN && !given->negate && expr_equal(given->args[0], w.value)) {
        return list_implies(given, &w, may);
    }
    if (!compares(given, &g) || !expr_equal(g.value, w.value)) {
        return false;
    }
    if (g.constant->kind == EXPR_PARAM) {
        *may = true;
        return false;
    }
    return g.constant->type == w.constant->type && !g.constant->value.is_null &&
           !w.constant->value.is_null &&
           order_implies(
               g.op, type_compare(g.constant->type, &g.constant->value, &w.constant->value), w.op);
}

/* b = true is b, b = false is NOT b; with *out_not. */
static const struct expr *bool_of(const struct expr *e, bool *out_not)
{
    *out_not = false;
    while (e->type == TYPE_BOOL) {
        bool has_const = expr_is_op(e, "=") && e->args[1]->kind == EXPR_CONST &&
                         e->args[1]->type == TYPE_BOOL && !e->args[1]->value.is_null;
        if (e->kind == EXPR_NOT) {
            *out_not = !*out_not;
            e = e->args[0];
        } else if (has_const) {
            *out_not ^= e->args[1]->value.i == 0;
            e = e->args[0];
        } else if (e->kind == EXPR_BOOL_TEST && !e->negate && e->index < 2) {
            *out_not ^= e->index == 1;
            e = e->args[0];
        } else {
            break;
        }
    }
    return e;
}

static bool implies(const struct expr *given, const struct expr *wanted, bool *may)
{
    if (expr_equal(given, wanted)) {
        return true;
    }
    if (given->kind == EXPR_AND) {
        return conditions_imply(given->nargs, given->args, wanted, may);
    }
    if (given->kind == EXPR_OR) {
        for (int i = 0; i < given->nargs; i++) {
            if (!implies(given->args[i], wanted, may)) {
                return false;
            }
        }
        return true;
    }
    if (wanted->kind == EXPR_OR) {
        for (int i = 0; i < wanted->nargs; i++) {
            if (implies(given, wanted->args[i], may)) {
                return true;
            }
        }
        return false;
    }
    if (wanted->kind == EXPR_IS_NULL && wanted->negate) {
        return is_strict_in(given, wanted->args[0]);
    }
    bool given_not, wanted_not;
    const struct expr *g = bool_of(given, &given_not), *w = bool_of(wanted, &wanted_not);
    if ((g != given || w != wanted) && given_not == wanted_not && expr_equal(g, w)) {
        return true;
    }
    if (!expr_equal(given, wanted) && expr_fits(given, wanted)) {
        *may = true;
    }
    if (given->kind != EXPR_ANY_ARRAY && wanted->kind != EXPR_ANY_ARRAY) {
        return comparison_implies(given, wanted, may);
    }
    SCOPED_ARENA(a);
    return comparison_implies(as_list(a, given), as_list(a, wanted), may);
}

bool conditions_imply(int n, struct expr *const *conds, const struct expr *wanted, bool *out_may)
{
    bool may = false;
    if (wanted == NULL) {
        return true;
    }
    if (wanted->kind == EXPR_AND) {
        for (int i = 0; i < wanted->nargs; i++) {
            if (!conditions_imply(n, conds, wanted->args[i], out_may)) {
                return false;
            }
        }
        return true;
    }
    for (int i = 0; i < n; i++) {
        if (implies(conds[i], wanted, &may)) {
            return true;
        }
    }
    if (out_may != NULL) {
        *out_may |= may;
    }
    return false;
}
