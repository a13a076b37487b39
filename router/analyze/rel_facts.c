/* See rel_facts.h. */
#include "rel_facts.h"

#include "catalog/derived/rule_marks.h"
#include "sql/array.h"
#include "sql/join.h"

#include "analyze.h"
#include "rights.h"

static bool list_has(int n, const int *list, int var)
{
    for (int i = 0; i < n; i++) {
        if (list[i] == var) {
            return true;
        }
    }
    return false;
}

struct outer_check {
    int n;
    const int *vars;
    bool found;
};

static void outer_var(void *ctx, int var)
{
    struct outer_check *c = ctx;
    c->found |= list_has(c->n, c->vars, var);
}

bool expr_uses(const struct expr *e, int n, const int *vars)
{
    struct outer_check c = {n, vars, false};
    expr_vars(e, outer_var, &c);
    return c.found;
}

static void outer_expr(void *ctx, const struct expr *e)
{
    expr_vars(e, outer_var, ctx);
}

bool cte_is_shared(const struct cte *c)
{
    return (c->uses != NULL || c->reads_work) &&
           c->materialize == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways;
}

/* The tree of a WITH query that is computed anew for each outer row; or NULL. */
static const struct rel *correlated_cte(const struct rel *r)
{
    return r->kind == REL_CTE && r->cte->uses != NULL ? r->cte->rel : NULL;
}

bool rel_uses(const struct rel *r, int n, const int *vars)
{
    if (r == NULL || n == 0) {
        return false;
    }
    struct outer_check c = {n, vars, false};
    rel_exprs(r, outer_expr, &c);
    /* The planner may have taken the tree of a shared query apart already. */
    for (int i = 0; correlated_cte(r) != NULL && cte_is_shared(r->cte) && i < r->cte->uses->nouter; i++) {
        outer_var(&c, r->cte->uses->outer[i]);
    }
    return c.found || rel_uses(correlated_cte(r), n, vars) || rel_uses(r->left, n, vars) ||
           rel_uses(r->right, n, vars);
}

/* A search of a tree with its sub-selects and correlated WITH queries. */
struct tree_search {
    const struct query *q;
    enum { FOR_EFFECTS, FOR_LOCKS, FOR_READER, FOR_WORK } goal;
    int cte_id; /* FOR_READER */
    int work;   /* FOR_WORK */
    bool found;
};

static bool search_rel(struct tree_search *s, const struct rel *r);

static bool search_selects(struct tree_search *s, const struct expr *e)
{
    bool found = e->kind == EXPR_SUBPLAN && search_rel(s, s->q->subplans[e->index]->rel);
    for (int i = 0; i < e->nargs && !found; i++) {
        found = search_selects(s, e->args[i]);
    }
    return found;
}

static void search_expr(void *ctx, const struct expr *e)
{
    struct tree_search *s = ctx;
    s->found = s->found || (s->goal == FOR_EFFECTS && expr_is_volatile(e)) || search_selects(s, e);
}

static bool is_goal(const struct tree_search *s, const struct rel *r)
{
    if (s->goal == FOR_LOCKS) {
        return r->kind == REL_LOCK || r->lock != LOCK_NONE;
    }
    if (s->goal == FOR_WORK) {
        return r->kind == REL_CTE && r->cte->reads_work && r->cte->read_work == s->work;
    }
    return r->kind == REL_CTE &&
           (s->goal == FOR_EFFECTS ? cte_is_shared(r->cte) : r->cte->id == s->cte_id);
}

static bool search_rel(struct tree_search *s, const struct rel *r)
{
    for (; r != NULL && !s->found; r = r->left) {
        s->found = is_goal(s, r) || search_rel(s, r->right) || search_rel(s, correlated_cte(r));
        rel_exprs(r, search_expr, s);
    }
    return s->found;
}

bool expr_has_effects(const struct query *q, const struct expr *e)
{
    return expr_is_volatile(e) ||
           search_selects(&(struct tree_search){.q = q, .goal = FOR_EFFECTS}, e);
}

bool rel_has_effects(const struct query *q, const struct rel *r)
{
    return search_rel(&(struct tree_search){.q = q, .goal = FOR_EFFECTS}, r);
}

bool expr_locks_rows(const struct query *q, const struct expr *e)
{
    return search_selects(&(struct tree_search){.q = q, .goal = FOR_LOCKS}, e);
}

bool rel_locks_rows(const struct query *q, const struct rel *r)
{
    return search_rel(&(struct tree_search){.q = q, .goal = FOR_LOCKS}, r);
}

bool rel_may_differ(const struct query *q, const struct rel *r)
{
    return rel_has_effects(q, r) || rel_locks_rows(q, r);
}

bool rel_reads_work(const struct query *q, const struct rel *r, int work)
{
    return search_rel(&(struct tree_search){.q = q, .goal = FOR_WORK, .work = work}, r);
}

bool expr_reads_cte(const struct query *q, const struct expr *e, const struct cte *c)
{
    return search_selects(&(struct tree_search){.q = q, .goal = FOR_READER, .cte_id = c->id}, e);
}

bool rel_limits_rows(const struct rel *limit)
{
    return limit->limit != NULL || limit->offset != NULL;
}

bool rel_passes_rows(const struct rel *r)
{
    return r->kind == REL_FILTER || r->kind == REL_PROJECT || r->kind == REL_SORT ||
           r->kind == REL_JOIN || (r->kind == REL_LIMIT && !rel_limits_rows(r));
}

bool expr_is_null_with(const struct expr *e, const struct rel *r)
{
    int strict = e->kind == EXPR_IN || e->kind == EXPR_NOT ? 1 : 0;
    strict = e->kind == EXPR_CALL && e->func->is_strict ? e->nargs : strict;
    for (int i = 0; i < strict; i++) {
        if (expr_is_null_with(e->args[i], r)) {
            return true;
        }
    }
    return e->kind == EXPR_COLUMN && rel_has_var(r, e->index);
}

static bool has_elements(const struct expr *array)
{
    if (array->kind == EXPR_ARRAY) { /* An array of arrays may be empty. */
        return array->nargs > 0 && type_element(array->args[0]->type) == 0;
    }
    return array->kind == EXPR_CONST && !array->value.is_null && array_count(&array->value) > 0;
}

/* Whether the condition cannot have this truth value when all columns of r are NULL. */
static bool never_gives(bool value, const struct expr *e, const struct rel *r)
{
    switch (e->kind) {
    case EXPR_CONST:
        return e->value.is_null || (e->value.i != 0) != value;
    case EXPR_NOT:
        return never_gives(!value, e->args[0], r);
    case EXPR_IS_NULL:
        return e->negate == value && expr_is_null_with(e->args[0], r);
    case EXPR_BOOL_TEST: /* IS TRUE, IS FALSE and IS NOT UNKNOWN are false then. */
        return (e->negate == (e->index == 2)) == value && expr_is_null_with(e->args[0], r);
    case EXPR_ANY_ARRAY: /* For an empty array, ANY is false and ALL is true. */
        return (e->negate != value || has_elements(e->args[1])) && e->func->is_strict &&
               expr_is_null_with(e->args[0], r);
    case EXPR_AND:
    case EXPR_OR: {
        bool needs_all = (e->kind == EXPR_AND) == value;
        for (int i = 0; i < e->nargs; i++) {
            if (never_gives(value, e->args[i], r) == needs_all) {
                return needs_all;
            }
        }
        return !needs_all;
    }
    default:
        return expr_is_null_with(e, r);
    }
}

bool expr_rejects_null(const struct expr *e, const struct rel *r)
{
    return never_gives(true, e, r);
}

/* expr_rejects_null() for a condition that may require a sub-select to find a row. */
static bool cond_rejects_null(const struct query *q, const struct expr *e, const struct rel *r)
{
    bool rejects = false;
    for (int i = 0; e->kind == EXPR_AND && i < e->nargs && !rejects; i++) {
        rejects = cond_rejects_null(q, e->args[i], r);
    }
    const struct subplan *sp = e->kind == EXPR_SUBPLAN ? q->subplans[e->index] : NULL;
    if (sp == NULL || (sp->kind != SUBPLAN_ANY && sp->kind != SUBPLAN_EXISTS && !sp->is_one_row)) {
        return rejects || (e->kind != EXPR_AND && expr_rejects_null(e, r));
    }
    for (int i = 0; i < sp->nlhs && !rejects; i++) {
        rejects = expr_is_null_with(e->args[i], r) &&
                  expr_rejects_null(sp->test, &(struct rel){.nvars = 1, .vars = &sp->lhs_vars[i]});
    }
    const struct rel *where = sp->rel;
    while (where->kind == REL_PROJECT || where->kind == REL_SORT || where->kind == REL_LIMIT) {
        where = where->left;
    }
    for (int i = 0; where->kind == REL_FILTER && i < where->nconds && !rejects; i++) {
        rejects = expr_rejects_null(where->conds[i], r);
    }
    return rejects;
}

/* Whether a condition above r, an outer join, drops the rows that have NULLs for this input. */
static bool drops_nulls(const struct query *q, const struct rel *r, const struct rel_path *above,
                        const struct rel *input)
{
    for (; above != NULL && rel_passes_rows(above->rel); r = above->rel, above = above->above) {
        const struct rel *at = above->rel;
        bool rejects = false;
        for (int i = 0; i < at->nconds && !rejects; i++) {
            rejects = cond_rejects_null(q, at->conds[i], input);
        }
        /* An outer join keeps such a row without a partner, unless that is dropped in turn. */
        if (rejects && (at->kind != REL_JOIN || !join_gives_unmatched(at->join, r == at->left) ||
                        drops_nulls(q, at, above->above, r == at->left ? at->right : at->left))) {
            return true;
        }
    }
    return false;
}

bool rel_is_nullable(const struct query *q, const struct rel *r, const struct rel_path *above)
{
    for (; above != NULL; r = above->rel, above = above->above) {
        const struct rel *at = above->rel;
        if (at->kind == REL_JOIN && join_gives_unmatched(at->join, r != at->left) &&
            !drops_nulls(q, at, above->above, r)) {
            return true;
        }
    }
    return false;
}

/* Such as has_table_privilege(schemaname || '.' || tablename, ...), which fails for a closed schema. */
static bool looks_up_name(const struct expr *call)
{
    bool has_text = false;
    for (int i = 0; i < call->nargs && call->func->needs_session && call->func->id != 0; i++) {
        has_text |= call->args[i]->type == TYPE_TEXT && call->args[i]->kind == EXPR_CALL;
    }
    return has_text;
}

bool expr_is_late(const struct expr *e)
{
    if (e->is_late || (e->kind == EXPR_CALL && (e->func->routine_id != 0 || looks_up_name(e)))) {
        return expr_has_kind(e, EXPR_COLUMN); /* Else it is computed once, before the scan. */
    }
    for (int i = 0; i < e->nargs; i++) {
        if (expr_is_late(e->args[i])) {
            return true;
        }
    }
    return false;
}

bool expr_is_kept(const struct expr *e)
{
    bool is = e->is_kept;
    for (int i = 0; i < e->nargs && !is; i++) {
        is = expr_is_kept(e->args[i]);
    }
    return is;
}

static void see_risk(void *found, const struct expr *e)
{
    *(bool *)found |= e->kind == EXPR_SUBPLAN || e->kind == EXPR_DOMAIN || e->kind == EXPR_ARRAY ||
                      (e->func != NULL && (e->func->routine_id != 0 || !call_cannot_fail(e)));
    for (int i = 0; i < e->nargs; i++) {
        see_risk(found, e->args[i]);
    }
}

/* Whether computing the rows may raise an error, or have a side effect. */
static bool is_risky(const struct rel *r)
{
    bool is = false;
    for (; r != NULL && !is; r = r->left) {
        is = r->kind == REL_CTE || r->kind == REL_LOCK || r->kind == REL_SERIES ||
             is_risky(r->right);
        for (int i = 0; i < r->naggs; i++) {
            is |= r->aggs[i].func->routine_id != 0 || r->aggs[i].nargs > 1;
        }
        rel_exprs(r, see_risk, &is);
    }
    return is;
}

/* Whether the condition requires the column to equal a value that is the same for all rows. */
static bool fixes_column(const struct expr *cond, int var)
{
    bool does = false;
    for (int i = 0; i < cond->nargs && !does; i++) {
        const struct expr *e = cond->args[i];
        if (cond->kind == EXPR_AND) {
            does = fixes_column(e, var);
        } else if (expr_is_op(cond, "=")) {
            e = e->kind == EXPR_CALL && e->func->is_cast && call_cannot_fail(e) ? e->args[0] : e;
            does = e->kind == EXPR_COLUMN && e->index == var &&
                   !expr_has_kind(cond->args[1 - i], EXPR_COLUMN);
        }
    }
    return does;
}

static bool fixes_key(const struct rel *filter, const Sherd__V1__IndexDesc *ix)
{
    const struct rel *t = filter->left;
    bool does = (ix->unique || ix->primary) && ix->where_sql[0] == '\0' &&
                ix->spatial_libraries[0] == '\0' && !status_consume(index_keys_check(ix));
    for (size_t k = 0; k < ix->n_columns && does; k++) {
        uint32_t ordinal = ix->columns[k]->ordinal;
        does = false;
        for (int i = 0; i < filter->nconds && ordinal < t->table->n_columns; i++) {
            does |= fixes_column(filter->conds[i], t->col_vars[ordinal]);
        }
    }
    return does;
}

static bool has_at_most_one_row(const struct rel *r)
{
    while (r->kind == REL_PROJECT || r->kind == REL_SORT) {
        r = r->left;
    }
    if (r->kind == REL_LIMIT) {
        return r->limit != NULL && !r->with_ties && r->limit->kind == EXPR_CONST &&
               !r->limit->value.is_null && r->limit->value.i <= 1;
    }
    bool has = r->kind == REL_ONE || (r->kind == REL_AGG && r->ngroups + r->nsets == 0);
    if (r->kind == REL_FILTER && r->left->kind == REL_TABLE && r->left->table->n_heirs == 0) {
        for (size_t i = 0; i < r->left->table->n_indexes; i++) {
            has |= fixes_key(r, r->left->table->indexes[i]);
        }
    }
    return has;
}

bool subquery_needs_guard(const struct query *q, const struct expr *e)
{
    bool needs = false;
    if (e->kind == EXPR_SUBPLAN) {
        const struct rel *r = q->subplans[e->index]->rel;
        needs = (e->subkind != SUBPLAN_EXISTS && !has_at_most_one_row(r)) || is_risky(r);
    }
    for (int i = 0; i < e->nargs && !needs; i++) {
        needs = subquery_needs_guard(q, e->args[i]);
    }
    return needs;
}
