/* What rewrites share. See rewrite.h. */
#include "rewrite.h"

#include "analyze/rights.h"
#include "sql/entry_form.h"

static bool call_is_harmless(const struct expr *e)
{
    if (expr_is_op(e, "~~") ||
        expr_is_op(e, "!~~")) { /* only an escape can be wrong in a pattern */
        const struct datum *pattern = &e->args[1]->value;
        return e->args[1]->kind == EXPR_CONST &&
               (pattern->len == 0 || memchr(pattern->p, '\\', pattern->len) == NULL);
    }
    if (e->type == TYPE_NUMERIC) { /* it has room for 131,072 digits */
        return expr_is_op(e, "+") || expr_is_op(e, "-") || expr_is_op(e, "*") ||
               (e->func->is_cast && e->nargs == 1 && is_key_type(TYPE_INT8, e->args[0]->type));
    }
    return call_cannot_fail(e);
}

bool expr_is_harmless(const struct expr *e)
{
    if (e->kind == EXPR_SUBPLAN || e->kind == EXPR_DOMAIN || e->kind == EXPR_ARRAY ||
        ((e->kind == EXPR_CALL || e->kind == EXPR_ANY_ARRAY) && !call_is_harmless(e))) {
        return false;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (!expr_is_harmless(e->args[i])) {
            return false;
        }
    }
    return true;
}

static void see_harm(void *is_harmless, const struct expr *e)
{
    *(bool *)is_harmless &= expr_is_harmless(e);
}

bool rel_is_harmless(const struct rel *r)
{
    bool is = true;
    rel_exprs(r, see_harm, &is);
    return is;
}

bool expr_is_link(const struct expr *e)
{
    return expr_is_op(e, "=") && e->args[0]->kind == EXPR_COLUMN &&
           e->args[1]->kind == EXPR_COLUMN && e->args[0]->type == e->args[1]->type &&
           type_is_exact(e->args[0]->type);
}

bool expr_tells_equals_apart(const struct expr *e, const struct rel *r)
{
    bool does = e->kind == EXPR_COLUMN && !type_is_exact(e->type) && rel_has_var(r, e->index);
    for (int i = 0; i < e->nargs && !does; i++) {
        does = expr_tells_equals_apart(e->args[i], r);
    }
    return does;
}

struct subst {
    struct planner *p;
    int n;
    const int *vars;
    struct expr *const *exprs;
};

static struct expr *subst_fn(void *ctx, const struct expr *e)
{
    struct subst *s = ctx;
    if (e->kind != EXPR_COLUMN) {
        return NULL;
    }
    for (int i = 0; i < s->n; i++) {
        if (s->vars[i] == e->index) {
            return s->exprs[i];
        }
    }
    return NULL;
}

struct expr *expr_substitute(struct planner *p, struct expr *e, int n, const int *vars,
                             struct expr *const *exprs)
{
    struct subst s = {p, n, vars, exprs};
    return expr_map(p->a, e, subst_fn, &s);
}

struct expr **branch_columns(struct planner *p, const struct rel *setop, bool is_right)
{
    const int *outs = is_right ? setop->right_outs : setop->left_outs;
    struct expr **columns = ARENA_ARRAY(p->estimates->a, struct expr *, setop->nvars + 1);
    for (int i = 0; i < setop->nvars; i++) {
        const struct var *v = &p->q->vars[outs[i]];
        columns[i] = expr_column(p->a, v->type, v->typmod, outs[i]);
    }
    return columns;
}

struct expr *expr_or_else(struct planner *p, struct expr *e, int64_t otherwise)
{
    struct expr *args[] = {e, expr_const(p->a, TYPE_INT8, datum_int(otherwise))};
    struct expr *first = expr_bool(p->a, EXPR_COALESCE, 2, args);
    first->type = TYPE_INT8;
    return first;
}

struct rel *rel_group(struct planner *p, struct rel *in, int ngroups, struct expr **groups,
                      int room)
{
    struct rel *r = rel_new(p->q, REL_AGG, in);
    r->nvars = r->nexprs = r->ngroups = ngroups;
    r->exprs = groups;
    r->vars = ARENA_ARRAY(p->a, int, ngroups + room + 1);
    r->aggs = ARENA_ARRAY(p->a, struct agg_call, room + 1);
    for (int i = 0; i < ngroups; i++) {
        const struct expr *column = strip_column(groups[i]);
        r->vars[i] =
            query_var_of(p->q, column != NULL ? p->q->vars[column->index].name : "key", groups[i]);
    }
    return r;
}

struct expr *rel_add_call(struct planner *p, struct rel *agg, const struct agg_call *call)
{
    agg->aggs[agg->naggs++] = *call;
    agg->vars[agg->nvars] = query_var(p->q, call->func->name, call->result, -1);
    return query_column(p->q, agg->vars[agg->nvars++]);
}

struct rel *rel_copy(struct planner *p, const struct rel *r)
{
    struct rel *copy = ARENA_NEW(p->a, struct rel);
    *copy = *r;
    copy->estimate = NULL;
    copy->nconds = 0;
    for (int i = 0; i < r->nconds; i++) {
        rel_add_cond(p->q, copy, r->conds[i]);
    }
    return copy;
}
