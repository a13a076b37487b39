/*
 * Rewrites of the relational tree, all of them equivalences:
 *
 *   - a WITH query used once becomes a part of the query that uses it
 *   - x IN (SELECT ...) and [NOT] EXISTS (SELECT ...) as terms of WHERE become semi and anti joins
 *   - so do NOT IN, ANY and ALL that depend on the outer row, and simple LATERAL sub-selects
 *   - terms that all branches of an OR share are taken out of it
 *   - a = 1 and a = b give b = 1
 *   - terms of WHERE go down to where all their columns are known; an outer join that such a term
 *     makes inner becomes inner, and a term on the key of a FULL JOIN goes to both sides
 *
 * Terms with volatile functions stay where they were written.
 */
#include "effects.h"
#include "extremes.h"
#include "early/first_rows.h"
#include "large_query.h"
#include "rewrite.h"
#include "row_locks.h"
#include "sharing.h"
#include "simplify.h"
#include "subselects/source_order.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "analyze/rights.h"
#include "sql/join.h"
#include "sql/null_call.h"

enum { SHARED_TERMS_MAX = 64, CARRIED_MAX = 32, REDUCED_LEVELS = 8 };

struct var_check {
    const struct rel *r;
    bool any, all;
};

static void check_var(void *ctx, int var)
{
    struct var_check *c = ctx;
    bool in = rel_has_var(c->r, var);
    c->any |= in;
    c->all &= in;
}

bool vars_within(const struct expr *e, const struct rel *r)
{
    struct var_check c = {.r = r, .all = true};
    expr_vars(e, check_var, &c);
    return c.all;
}

bool uses_any(const struct expr *e, const struct rel *r)
{
    struct var_check c = {.r = r};
    expr_vars(e, check_var, &c);
    return c.any;
}

struct expr *conds_and(struct planner *p, int n, struct expr **conds)
{
    return n == 0 ? NULL : n == 1 ? conds[0] : expr_bool(p->a, EXPR_AND, n, conds);
}

struct cond_list {
    int n, cap;
    struct expr **e;
};

static void cond_add(struct planner *p, struct cond_list *l, struct expr *e)
{
    if (l->n == l->cap) {
        l->cap = l->cap == 0 ? 8 : l->cap * 2;
        struct expr **grown = ARENA_ARRAY(p->a, struct expr *, l->cap);
        if (l->n > 0) {
            memcpy(grown, l->e, sizeof(*grown) * (size_t)l->n);
        }
        l->e = grown;
    }
    l->e[l->n++] = e;
}

/* The term as column = value, both of one type; NULL. */
static struct expr *equality(const struct expr *term, int column)
{
    if (term->kind != EXPR_CALL || term->nargs != 2 || term->func->op == NULL ||
        strcmp(term->func->op, "=") != 0) {
        return NULL;
    }
    for (int s = 0; s < 2; s++) {
        const struct expr *c = term->args[s], *v = term->args[1 - s];
        bool is_value = v->kind == EXPR_CONST || v->kind == EXPR_PARAM;
        if (c->kind == EXPR_COLUMN && is_value && c->type == v->type &&
            (column < 0 || c->index == column)) {
            return (struct expr *)term;
        }
    }
    return NULL;
}

static int side_of(const struct expr *equality)
{
    return equality->args[0]->kind == EXPR_COLUMN ? 0 : 1;
}

/* (a = 1 AND ...) OR (a = 2 AND ...) implies a IN (1, 2): an index finds those rows, and tens of
 * thousands of branches are tested on few. NULL: a branch says nothing of the column. */
static struct expr *implied_in(struct planner *p, const struct expr * or, const struct expr *first)
{
    int side = side_of(first), column = first->args[side]->index;
    struct expr **args = ARENA_ARRAY(p->a, struct expr *, or->nargs + 1);
    args[0] = first->args[side];
    for (int b = 0; b < or->nargs; b++) {
        const struct expr *branch = or->args[b];
        struct expr *e = equality(branch, column);
        for (int k = 0; branch->kind == EXPR_AND && k < branch->nargs && e == NULL; k++) {
            e = equality(branch->args[k], column);
        }
        if (e == NULL || e->func != first->func) {
            return NULL;
        }
        args[b + 1] = e->args[1 - side_of(e)];
    }
    struct expr *in = expr_bool(p->a, EXPR_IN, or->nargs + 1, args);
    in->func = first->func;
    in->location = or->location;
    return in;
}

/* What an OR implies by its equalities; true: it says no more than that. */
static bool cond_or(struct planner *p, struct cond_list *l, const struct expr *e)
{
    const struct expr *first = e->args[0];
    struct expr *whole = equality(first, -1), *in = whole == NULL ? NULL : implied_in(p, e, whole);
    if (in != NULL) {
        bool is_all = true;
        for (int b = 0; b < e->nargs; b++) {
            is_all &= e->args[b]->kind != EXPR_AND;
        }
        cond_add(p, l, in);
        return is_all;
    }
    for (int i = 0; first->kind == EXPR_AND && i < first->nargs; i++) {
        whole = equality(first->args[i], -1);
        in = whole == NULL ? NULL : implied_in(p, e, whole);
        if (in != NULL) {
            cond_add(p, l, in);
        }
    }
    return false;
}

static bool has_term(int n, struct expr *const *terms, const struct expr *term)
{
    for (int i = 0; i < n; i++) {
        if (terms[i]->kind == EXPR_AND ? has_term(terms[i]->nargs, terms[i]->args, term)
                                       : expr_equal(terms[i], term)) {
            return true;
        }
    }
    return false;
}

/* The terms of e that are not among `but`. */
static void add_terms(struct planner *p, struct cond_list *l, struct expr *e,
                      const struct cond_list *but)
{
    for (int i = 0; e->kind == EXPR_AND && i < e->nargs; i++) {
        add_terms(p, l, e->args[i], but);
    }
    if (e->kind != EXPR_AND && !has_term(but->n, but->e, e)) {
        cond_add(p, l, e);
    }
}

/* (a AND x) OR (a AND y) is a AND (x OR y). Returns the OR that is left; NULL: it is true. */
static struct expr *factor_or(struct planner *p, struct cond_list *l, struct expr *e)
{
    struct cond_list first = {0}, shared = {0}, branches = {0};
    add_terms(p, &first, e->args[0], &shared);
    for (int i = 0; i < first.n && i < SHARED_TERMS_MAX; i++) {
        bool is_shared = !expr_is_volatile(first.e[i]) && !expr_has_kind(first.e[i], EXPR_SUBPLAN);
        for (int b = 1; is_shared && b < e->nargs; b++) {
            is_shared = has_term(1, &e->args[b], first.e[i]);
        }
        if (is_shared) {
            cond_add(p, &shared, first.e[i]);
            cond_add(p, l, first.e[i]);
        }
    }
    for (int b = 0; shared.n > 0 && b < e->nargs; b++) {
        struct cond_list rest = {0};
        add_terms(p, &rest, e->args[b], &shared);
        if (rest.n == 0) {
            return NULL;
        }
        cond_add(p, &branches, conds_and(p, rest.n, rest.e));
    }
    return shared.n > 0 ? expr_bool(p->a, EXPR_OR, branches.n, branches.e) : e;
}

static void cond_split(struct planner *p, struct cond_list *l, struct expr *e)
{
    if (e->kind == EXPR_AND) {
        for (int i = 0; i < e->nargs; i++) {
            cond_split(p, l, e->args[i]);
        }
        return;
    }
    if (e->kind == EXPR_CONST && !e->value.is_null && e->value.i != 0) {
        return; /* 1 = 1 */
    }
    if (expr_is_null_call(e)) {
        e = expr_null(p->a, TYPE_BOOL, -1);
    }
    e = e->kind == EXPR_OR ? factor_or(p, l, e) : e;
    if (e == NULL || (e->kind == EXPR_OR && cond_or(p, l, e))) {
        return;
    }
    cond_add(p, l, e);
}

static void cond_take(struct planner *p, struct cond_list *l, struct expr *e)
{
    cond_split(p, l, cond_simplify(p, e));
}

static struct rel *with_filter(struct planner *p, struct rel *r, const struct cond_list *l)
{
    if (l->n == 0) {
        return r;
    }
    if (r->kind == REL_FILTER) {
        for (int i = 0; i < l->n; i++) {
            rel_add_cond(p->q, r, l->e[i]);
        }
        return r;
    }
    struct rel *f = rel_new(p->q, REL_FILTER, r);
    for (int i = 0; i < l->n; i++) {
        rel_add_cond(p->q, f, l->e[i]);
    }
    return f;
}

/* ---- substitution of vars ---- */

static struct expr *rename_vars(struct planner *p, struct expr *e, int n, const int *from,
                                const int *to)
{
    struct expr **exprs = ARENA_ARRAY(p->a, struct expr *, n + 1);
    for (int i = 0; i < n; i++) {
        exprs[i] = query_column(p->q, to[i]);
    }
    return expr_substitute(p, e, n, from, exprs);
}

/* ---- sub-selects to joins ---- */

/*
 * The sub-select as the right side of a join: *out_rel, and the terms that tie it to the outer row
 * in on. test is given in terms of the sub-select's result vars. False when it is not simple
 * enough: uses of the outer row below a grouping, a limit or a join.
 */
static bool unnest(struct planner *p, const struct subplan *sp, struct expr *test,
                   struct rel **out_rel, struct cond_list *on)
{
    struct rel *r = sp->kind == SUBPLAN_EXISTS ? first_rows_existence(p, sp->rel) : sp->rel;
    if (test != NULL) {
        cond_split(p, on, test);
    }
    if (sp->nouter == 0) {
        *out_rel = r;
        return true;
    }
    while (r->kind == REL_PROJECT || r->kind == REL_SORT ||
           (r->kind == REL_DISTINCT && !r->is_on)) {
        if (r->kind == REL_PROJECT) {
            for (int i = 0; i < r->nexprs; i++) {
                if (expr_is_volatile(r->exprs[i])) {
                    return false;
                }
            }
            for (int i = 0; i < on->n; i++) {
                on->e[i] = expr_substitute(p, on->e[i], r->nvars, r->vars, r->exprs);
            }
        }
        r = r->left;
    }
    struct cond_list inner = {0};
    while (r->kind == REL_FILTER) {
        for (int i = 0; i < r->nconds; i++) {
            if (expr_has_effects(p->q, r->conds[i])) {
                return false; /* It would be tested for rows that no outer row asks for. */
            }
            cond_add(p, expr_uses(r->conds[i], sp->nouter, sp->outer) ? on : &inner, r->conds[i]);
        }
        r = r->left;
    }
    if (rel_uses(r, sp->nouter, sp->outer)) {
        return false;
    }
    for (int i = 0; i < on->n; i++) {
        if (expr_has_kind(on->e[i], EXPR_SUBPLAN)) {
            return false; /* its arguments would have to come from both sides: leave it to execution
                           */
        }
    }
    *out_rel = with_filter(p, r, &inner);
    return true;
}

/* lhs vars of the test to the expressions of the left side. */
static struct expr *test_with_lhs(struct planner *p, const struct subplan *sp, const struct expr *e)
{
    return expr_substitute(p, sp->test, sp->nlhs, sp->lhs_vars, e->args);
}

/* Whether a column of e may be in the key of an index. */
static bool may_be_indexed(const struct query *q, const struct expr *e)
{
    const struct var *v = e->kind == EXPR_COLUMN ? &q->vars[e->index] : NULL;
    const Sherd__V1__TableDesc *t = v != NULL && v->table != NULL ? v->table->table : NULL;
    bool may = v != NULL && t == NULL;
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        for (size_t k = 0; k < t->indexes[i]->n_columns; k++) {
            uint32_t ordinal = t->indexes[i]->columns[k]->ordinal;
            may |= (int)ordinal == v->ordinal || t->columns[ordinal]->is_virtual;
        }
    }
    for (int i = 0; i < e->nargs && !may; i++) {
        may = may_be_indexed(q, e->args[i]);
    }
    return may;
}

/* Whether a correlated sub-select with side effects may become a join. PostgreSQL makes one of an EXISTS
 * without a WITH clause. So may an IN be whose effects are all in the statement's WITH queries. An anti
 * join hashes its left side first, which an endless recursion does not allow. */
static bool is_pulled_up(const struct query *q, const struct subplan *sp, bool negate)
{
    bool is = sp->kind == SUBPLAN_EXISTS ? !negate || q->nworks == 0
                                         : sp->kind == SUBPLAN_ANY && !negate && !sp->may_differ;
    for (int i = 0; i < q->nctes && is; i++) {
        is = q->ctes[i]->scope->outer != sp->outer;
    }
    return is;
}

/* A term of WHERE over `left` as a join; NULL when it stays a term. is_alone: there is no other. */
static struct rel *semi_join(struct planner *p, struct rel *left, struct expr *cond, bool is_alone)
{
    bool negate = cond->kind == EXPR_NOT;
    const struct expr *e = negate ? cond->args[0] : cond;
    if (e->kind != EXPR_SUBPLAN) {
        return NULL;
    }
    struct subplan *sp = p->q->subplans[e->index];
    for (int i = 0; i < e->nargs; i++) {
        if (expr_has_effects(p->q, e->args[i]) || expr_locks_rows(p->q, e->args[i])) {
            return NULL;
        }
    }
    if (sp->nouter > 0 && rel_is_lazy(p->q, sp->rel, NULL) && !is_pulled_up(p->q, sp, negate)) {
        return NULL; /* A join would compute rows that no outer row asks for. */
    }
    bool is_per_row = false;
    for (int i = sp->nlhs; i < e->nargs; i++) {
        is_per_row |= uses_any(e->args[i], left);
    }
    if (sp->may_differ && p->repeats > 0 && !is_per_row) {
        return NULL; /* A join would run it again each time that it is opened. */
    }
    if (sp->nouter == 0 && expr_has_kind(e, EXPR_COLUMN) && !may_be_indexed(p->q, e) &&
        rel_is_lazy(p->q, sp->rel, is_alone && left->kind == REL_TABLE ? left : NULL)) {
        return NULL; /* It gives no keys, and a join would run it although no row may need it. */
    }
    struct rel *right;
    struct cond_list on = {0};
    if (sp->kind == SUBPLAN_EXISTS) {
        if (sp->nouter == 0 || !unnest(p, sp, NULL, &right, &on) || on.n == 0) {
            return NULL;
        }
    } else if (sp->kind == SUBPLAN_ANY && !negate) {
        if (!unnest(p, sp, test_with_lhs(p, sp, e), &right, &on)) {
            return NULL;
        }
    } else if (sp->nouter > 0 && !sp->is_one_row && !rel_has_effects(p->q, sp->rel) &&
               (sp->kind == SUBPLAN_ANY || sp->kind == SUBPLAN_ALL)) {
        /* NOT ANY: no row may be true or unknown. ALL: none false or unknown. NOT ALL: one is false. */
        struct expr *test = test_with_lhs(p, sp, e);
        test = expr_bool(p->a, EXPR_BOOL_TEST, 1, &test);
        test->index = negate; /* 0: TRUE, 1: FALSE */
        negate = test->negate = sp->kind == SUBPLAN_ANY || !negate;
        if (!unnest(p, sp, test, &right, &on)) {
            return NULL;
        }
    } else {
        return NULL;
    }
    struct rel terms = {0};
    for (int i = 0; i < on.n; i++) {
        rel_add_cond(p->q, &terms, on.e[i]);
    }
    return source_order_semi_join(p, negate ? JOIN_ANTI : JOIN_SEMI, left, right, &terms);
}

/* ---- pushing terms down ---- */

struct part_check {
    const struct rel *whole, *part;
    bool is_beyond;
};

static void part_var(void *ctx, int var)
{
    struct part_check *c = ctx;
    if (c->whole->nvars < c->part->nvars) { /* the short list first: the other may have thousands */
        c->is_beyond |= rel_has_var(c->whole, var) && !rel_has_var(c->part, var);
    } else {
        c->is_beyond |= !rel_has_var(c->part, var) && rel_has_var(c->whole, var);
    }
}

/* Of the columns of `whole` it uses those of `part` only. Others are an outer query's, and known
 * everywhere. */
static bool needs_only(const struct expr *e, const struct rel *whole, const struct rel *part)
{
    struct part_check c = {whole, part, false};
    expr_vars(e, part_var, &c);
    return !c.is_beyond;
}

/* a, (b JOIN LATERAL f(a)) is (a, LATERAL f(a)) JOIN b, which reads b once. */
static void narrow_lateral(struct planner *p, struct rel *r)
{
    const struct rel *in = r->right;
    if (r->join != JOIN_INNER || in->kind != REL_JOIN || in->join != JOIN_INNER || in->is_lateral ||
        in->is_paired) {
        return;
    }
    for (int i = 0; i < in->nconds; i++) {
        if (expr_has_effects(p->q, in->conds[i]) || expr_locks_rows(p->q, in->conds[i])) {
            return; /* Its sub-selects would no longer be shared by the rows of one run. */
        }
    }
    bool is_left = rel_uses(in->left, r->left->nvars, r->left->vars);
    if (is_left == rel_uses(in->right, r->left->nvars, r->left->vars)) {
        return;
    }
    r->left = rel_join(p->q, JOIN_INNER, r->left, is_left ? in->left : in->right);
    r->left->is_lateral = true;
    r->right = is_left ? in->right : in->left;
    r->is_lateral = false;
    for (int i = 0; i < in->nconds; i++) {
        rel_add_cond(p->q, r, in->conds[i]);
    }
}

/* Whether the join adds a function, VALUES or a LATERAL item that `call` does not read. */
static bool adds_unread_item(const struct rel *join, const struct rel *call)
{
    if (join->kind != REL_JOIN || (join->join != JOIN_INNER && join->join != JOIN_LEFT)) {
        return false;
    }
    const struct rel *item = join->right;
    while (item->kind == REL_PROJECT) {
        item = item->left;
    }
    bool is_computed = item->kind == REL_VALUES || (item->is_from_item && item->kind != REL_JOIN);
    return (join->is_lateral || is_computed) &&
           !rel_uses(call, join->right->nvars, join->right->vars);
}

/* Copies the joins above `base`, with one empty row in its place. */
static struct rel *joins_above(struct planner *p, const struct rel *r, const struct rel *base)
{
    if (r == base) {
        return rel_new(p->q, REL_ONE, NULL);
    }
    struct rel *join = rel_join(p->q, r->join, joins_above(p, r->left, base), r->right);
    join->is_lateral = true;
    join->nconds = r->nconds;
    join->conds = r->conds;
    return join;
}

static bool equates(const struct rel *x, const struct rel *y, int nconds, struct expr *const *conds)
{
    for (int i = 0; i < nconds; i++) {
        if (expr_is_op(conds[i], "=") && uses_any(conds[i], x) && uses_any(conds[i], y)) {
            return true;
        }
    }
    return false;
}

/* Whether computing the join's right side for each outer row would repeat its side effects, or give up
 * a hash join and take quadratic time. */
static bool is_computed_once(struct planner *p, const struct rel *join, const struct cond_list *conds)
{
    const struct rel *item = join->right;
    if (!rel_uses(item, join->left->nvars, join->left->vars)) {
        return rel_may_differ(p->q, item) || equates(item, join->left, join->nconds, join->conds) ||
               equates(item, join->left, conds->n, conds->e);
    }
    while (item->kind == REL_PROJECT || item->kind == REL_FILTER || item->kind == REL_JOIN) {
        item = item->left;
    }
    return item->kind == REL_TABLE; /* flatten_lateral() */
}

/* a, g(a), f(a) WHERE g.x = f.x becomes a, LATERAL (g(a) JOIN f(a)) if f has side effects. It is then
 * called once for each row of a, as in PostgreSQL's plan, and not once for each row of g. */
static void pair_laterals(struct planner *p, struct rel *r, struct cond_list *conds)
{
    if ((r->join != JOIN_INNER && r->join != JOIN_LEFT) || !rel_has_effects(p->q, r->right)) {
        return;
    }
    struct rel *base = NULL;
    for (const struct rel *j = r->left; adds_unread_item(j, r->right); j = j->left) {
        if (is_computed_once(p, j, conds)) {
            break;
        }
        if (equates(j->right, r->right, r->nconds, r->conds) ||
            equates(j->right, r->right, conds->n, conds->e)) {
            base = j->left;
        }
    }
    if (base == NULL) {
        return;
    }
    struct rel *items = joins_above(p, r->left, base);
    struct cond_list before = {0};
    struct cond_list rest = {0};
    for (int i = 0; i < conds->n; i++) { /* A row that WHERE rejects must cause no call. */
        struct expr *e = conds->e[i];
        bool is_before = uses_any(e, items) && !uses_any(e, r->right) && !expr_is_volatile(e);
        cond_add(p, is_before ? &before : &rest, e);
    }
    *conds = rest;
    r->right = rel_join(p->q, r->join, with_filter(p, items, &before), r->right);
    r->right->is_paired = true;
    r->right->nconds = r->nconds;
    r->right->conds = r->conds;
    r->left = base;
    r->join = JOIN_INNER;
    r->nconds = 0;
    r->conds = NULL;
}

/* Of a tree that runs again and again. */
static struct rel *push_repeated(struct planner *p, struct rel *r, int nconds, struct expr **conds)
{
    p->repeats++;
    r = rel_push(p, r, nconds, conds);
    p->repeats--;
    return r;
}

/* What `from` fixes a column to, holds for its partner in the other side of the join, too. */
static void carry_over(struct planner *p, const struct rel *join, const struct cond_list *from,
                       const struct rel *side, struct cond_list *to)
{
    const struct rel *table = rel_table((struct rel *)side);
    if (p->q->has_locks || (table != NULL && table->lock != LOCK_NONE)) {
        return; /* it would lock a row that may have no partner */
    }
    for (int i = 0; i < join->nconds && i < CARRIED_MAX; i++) {
        struct expr *link = join->conds[i];
        if (!expr_is_link(link) || vars_within(link, side) || !uses_any(link, side)) {
            continue;
        }
        int own = uses_any(link->args[1], side), known = link->args[1 - own]->index;
        for (int k = 0; k < from->n && k < CARRIED_MAX; k++) {
            struct expr *e = equality(from->e[k], known);
            e = e != NULL ? expr_substitute(p, e, 1, &known, &link->args[own]) : NULL;
            if (e != NULL && !has_term(to->n, to->e, e)) {
                cond_add(p, to, e);
            }
        }
    }
}

static void carry_keys(struct planner *p, const struct rel *join, const struct cond_list *conds,
                       struct cond_list *left, struct cond_list *right)
{
    for (int i = 0; i < conds->n && i < CARRIED_MAX; i++) {
        struct expr *of_left = outer_join_key_condition(p, join, conds->e[i], false);
        struct expr *of_right = outer_join_key_condition(p, join, conds->e[i], true);
        if (of_left != NULL && of_right != NULL) {
            cond_split(p, left, of_left);
            cond_split(p, right, of_right);
        }
    }
}

/* A row of an input that can have no partner matters only if the join gives it as it is. */
static void reduce_inputs(struct planner *p, const struct rel *join)
{
    for (int i = 0; i < join->nconds && i < CARRIED_MAX && !p->q->has_locks; i++) {
        if (!join_gives_unmatched(join->join, true)) {
            outer_joins_reduce(p, join->left, join->conds[i], REDUCED_LEVELS);
        }
        if (!join_gives_unmatched(join->join, false)) {
            outer_joins_reduce(p, join->right, join->conds[i], REDUCED_LEVELS);
        }
    }
}

static struct rel *push_join(struct planner *p, struct rel *r, struct cond_list *conds)
{
    struct cond_list left = {0}, right = {0}, above = {0}, on = {0};
    if (r->is_lateral) {
        narrow_lateral(p, r);
    }
    if (r->is_lateral) {
        pair_laterals(p, r, conds);
    }
    for (int i = 0; i < conds->n; i++) {
        outer_joins_reduce(p, r, conds->e[i], 1);
    }
    struct rel *reordered = lateral_call_first(p, r, conds->n, conds->e);
    if (reordered != NULL) {
        return reordered;
    }
    if (r->join == JOIN_RIGHT &&
        !r->is_lateral) { /* a right join is a left join of the sides exchanged */
        struct rel *swap = r->left;
        r->left = r->right;
        r->right = swap;
        r->join = JOIN_LEFT;
    }
    for (int i = 0; i < r->nconds; i++) {
        cond_take(p, &on, r->conds[i]);
    }
    r->nconds = 0;
    r->conds = NULL;
    bool inner = r->join == JOIN_INNER;
    for (int i = 0; i < conds->n; i++) {
        struct expr *e = conds->e[i];
        if (r->join == JOIN_FULL || expr_is_volatile(e)) {
            cond_add(p, &above, e);
        } else if (needs_only(e, r->right, r->left)) {
            cond_add(p, &left, e);
        } else if (inner && needs_only(e, r->left, r->right)) {
            cond_add(p, &right, e);
        } else if (inner && !expr_has_kind(e, EXPR_SUBPLAN)) {
            cond_add(p, &on, e);
        } else {
            cond_add(p, &above, e);
        }
    }
    for (int i = 0; i < on.n; i++) {
        struct expr *e = on.e[i];
        bool movable = r->join != JOIN_FULL && !expr_is_volatile(e);
        if (movable && needs_only(e, r->left, r->right) && uses_any(e, r->right)) {
            cond_add(p, &right, e);
        } else if (movable && (inner || r->join == JOIN_SEMI) && needs_only(e, r->right, r->left)) {
            cond_add(p, &left, e);
        } else {
            rel_add_cond(p->q, r, e);
        }
    }
    carry_over(p, r, &left, r->right, &right);
    if (inner) {
        carry_over(p, r, &right, r->left, &left);
    }
    carry_keys(p, r, conds, &left, &right);
    reduce_inputs(p, r);
    r->left = rel_push(p, r->left, left.n, left.e);
    r->right = r->is_lateral ? push_repeated(p, r->right, right.n, right.e)
                             : rel_push(p, r->right, right.n, right.e);
    return with_filter(p, r, &above);
}

static bool has_row_subselect(const struct expr *e)
{
    bool has = e->kind == EXPR_SUBPLAN && expr_has_kind(e, EXPR_COLUMN);
    for (int i = 0; i < e->nargs && !has; i++) {
        has = has_row_subselect(e->args[i]);
    }
    return has;
}

/* Whether a term over the keys of r must see the values that r chooses for its groups. As in PostgreSQL,
 * a term without a sub-select for each row is tested before the grouping in any case. */
static bool needs_groups(const struct expr *e, const struct rel *r)
{
    return (r->kind == REL_AGG || r->kind == REL_DISTINCT || r->kind == REL_WINDOW) &&
           has_row_subselect(e) && expr_tells_equals_apart(e, r);
}

static struct rel *push_agg(struct planner *p, struct rel *r, struct cond_list *conds)
{
    struct cond_list below = {0}, above = {0};
    for (int i = 0; i < conds->n; i++) {
        struct expr *e = conds->e[i];
        bool groups_only =
            r->ngroups > 0 && r->nsets == 0 && !expr_is_volatile(e) && !needs_groups(e, r);
        struct rel groups = {.nvars = r->ngroups, .vars = r->vars};
        if (groups_only && needs_only(e, r, &groups) && uses_any(e, &groups)) {
            cond_add(p, &below, expr_substitute(p, e, r->ngroups, r->vars, r->exprs));
        } else {
            cond_add(p, &above, e);
        }
    }
    r->left = rel_push(p, r->left, below.n, below.e);
    extremes_push(p, r);
    return with_filter(p, r, &above);
}

static struct rel *push_project(struct planner *p, struct rel *r, struct cond_list *conds)
{
    struct cond_list below = {0}, above = {0};
    bool has_subplan = false;
    for (int i = 0; i < r->nexprs; i++) {
        has_subplan |= expr_has_kind(r->exprs[i], EXPR_SUBPLAN);
    }
    for (int i = 0; i < conds->n; i++) {
        struct expr *e = expr_substitute(p, conds->e[i], r->nvars, r->vars, r->exprs);
        /* Other volatile columns keep no term above. */
        if ((has_subplan && expr_has_kind(e, EXPR_SUBPLAN)) || expr_is_volatile(e) ||
            !planner_may_push(p, i, conds->e[i], e)) {
            cond_add(p, &above, conds->e[i]);
        } else {
            cond_add(p, &below, e);
        }
    }
    r->left = rel_push(p, r->left, below.n, below.e);
    return with_filter(p, r, &above);
}

/* Terms over `allowed` vars go below a node of one input; the others stay above. */
static struct rel *push_through(struct planner *p, struct rel *r, struct cond_list *conds,
                                const struct rel *allowed)
{
    struct cond_list below = {0}, above = {0};
    for (int i = 0; i < conds->n; i++) {
        bool ok = allowed != NULL && !expr_is_volatile(conds->e[i]) &&
                  needs_only(conds->e[i], r, allowed) && !needs_groups(conds->e[i], r) &&
                  (!r->is_barrier || expr_is_leakproof(conds->e[i]));
        cond_add(p, ok ? &below : &above, conds->e[i]);
    }
    if (r->left != NULL) {
        r->left = rel_push(p, r->left, below.n, below.e);
    } else {
        for (int i = 0; i < below.n; i++) {
            cond_add(p, &above, below.e[i]);
        }
    }
    return with_filter(p, r, &above);
}

static struct rel *push_setop(struct planner *p, struct rel *r, struct cond_list *conds)
{
    struct cond_list left = {0}, right = {0}, above = {0};
    for (int i = 0; i < conds->n; i++) {
        if (expr_is_volatile(conds->e[i]) || expr_has_kind(conds->e[i], EXPR_SUBPLAN)) {
            cond_add(p, &above, conds->e[i]);
            continue;
        }
        cond_add(p, &left, rename_vars(p, conds->e[i], r->nvars, r->vars, r->left_outs));
        cond_add(p, &right, rename_vars(p, conds->e[i], r->nvars, r->vars, r->right_outs));
    }
    r->left = rel_push(p, r->left, left.n, left.e);
    r->right = rel_push(p, r->right, right.n, right.e);
    return with_filter(p, r, &above);
}

static struct rel *push_filter(struct planner *p, struct rel *r, struct cond_list *conds)
{
    struct rel *in = r->left;
    struct cond_list own = {0}, split = {0};
    for (int i = 0; i < r->nconds; i++) {
        cond_take(p, &split, r->conds[i]);
    }
    for (int i = 0; i < split.n; i++) {
        struct rel *j = semi_join(p, in, split.e[i], split.n + conds->n == 1);
        if (j != NULL) {
            in = j;
        } else {
            cond_add(p, &own, split.e[i]);
        }
    }
    for (int i = 0; i < conds->n; i++) { /* last: they may fail for rows that its own keep out */
        cond_add(p, &own, conds->e[i]);
    }
    return rel_push(p, in, own.n, own.e);
}

/* Whether conditions from above make it cheaper. */
static bool takes_conditions(const struct rel *r)
{
    while (r->kind == REL_PROJECT || r->kind == REL_SORT) {
        r = r->left;
    }
    return r->kind != REL_RECURSE && r->kind != REL_LIMIT && (r->kind != REL_AGG || r->ngroups > 0);
}

/* A WITH query that is used once is part of its user's tree, unless all of it would be computed again
 * and again there; so is each use of one that must not be computed once, as it has a tree of its own. */
static struct rel *inline_cte(struct planner *p, struct rel *r)
{
    struct cte *c = r->cte;
    if (c->materialize != PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever &&
        (c->refs > 1 || c->materialize == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways ||
         (p->repeats > 0 && !takes_conditions(c->rel)))) {
        return NULL; /* computed once */
    }
    struct rel *pr = rel_new(p->q, REL_PROJECT, c->rel);
    pr->nvars = pr->nexprs = r->nvars;
    pr->vars = r->vars;
    pr->exprs = ARENA_ARRAY(p->a, struct expr *, r->nvars + 1);
    for (int i = 0; i < r->nvars; i++) {
        pr->exprs[i] = query_column(p->q, c->outs[i]);
        p->q->vars[c->outs[i]].reads--; /* It only passes the column on: see unread_columns.h. */
    }
    return pr;
}

static struct rel *push_limit_rel(struct planner *p, struct rel *r, struct cond_list *conds)
{
    r->limit = expr_with_values(p, r->limit);
    r->offset = expr_with_values(p, r->offset);
    sharing_note_limit(p, r->limit);
    sharing_note_limit(p, r->offset);
    struct rel *top = push_through(p, r, conds, r->is_barrier ? r : NULL);
    limit_union_branches(p, r);
    return top;
}

/* Rows that fail a term are not to be locked. */
static struct rel *push_lock(struct planner *p, struct rel *r, const struct cond_list *conds)
{
    struct cond_list below = {0}, above = {0};
    for (int i = 0; i < conds->n; i++) {
        cond_add(p, expr_is_volatile(conds->e[i]) ? &above : &below, conds->e[i]);
    }
    return with_filter(p, row_locks_push(p, r, below.n, below.e), &above);
}

/* A table with policies. Its guard comes first; other terms see only rows that pass it. */
static struct rel *push_guarded(struct planner *p, struct rel *r, const struct cond_list *conds)
{
    struct cond_list all = {0};
    cond_split(p, &all, r->guard);
    bool hides = all.n > 0;
    for (int i = 0; i < conds->n; i++) {
        cond_add(p, &all, hides ? expr_guarded(p->a, r->guard, conds->e[i]) : conds->e[i]);
    }
    return with_filter(p, r, &all);
}

struct rel *rel_push(struct planner *p, struct rel *r, int nconds, struct expr **conds)
{
    struct cond_list l = {nconds, nconds, conds};
    struct rel distinct_keys;
    if (planner_step(p) != NULL) {
        return r; /* the plan is given up */
    }
    if (r->guard != NULL) {
        return push_guarded(p, r, &l);
    }
    switch (r->kind) {
    case REL_FILTER:
        return push_filter(p, r, &l);
    case REL_JOIN: {
        struct rel *flat = flatten_lateral(p, r);
        flat = flat != NULL ? flat : hoist_projections(p, r);
        return flat != r ? rel_push(p, flat, nconds, conds) : push_join(p, r, &l);
    }
    case REL_AGG:
        return push_agg(p, r, &l);
    case REL_PROJECT:
        return push_project(p, r, &l);
    case REL_SETOP:
        union_balance(p, r);
        return push_setop(p, r, &l);
    case REL_SORT:
        return push_through(p, r, &l, r);
    case REL_DISTINCT:
        distinct_keys = (struct rel){.nvars = r->nkeys, .vars = r->keys};
        return push_through(p, r, &l, &distinct_keys);
    case REL_WINDOW: { /* whole partitions may go, single rows may not */
        distinct_keys = (struct rel){.nvars = r->nkeys, .vars = r->keys};
        struct rel *top = push_through(p, r, &l, &distinct_keys);
        first_rows_end_window(p, r, nconds, conds);
        return top;
    }
    case REL_SRF:
        if (r->is_from_item && rel_has_effects(p->q, r)) { /* No condition may cause a call. */
            break;
        }
        return push_through(p, r, &l, r->left);
    case REL_LIMIT:
        return push_limit_rel(p, r, &l);
    case REL_LOCK:
        return push_lock(p, r, &l);
    case REL_RECURSE: /* each step needs all that came before */
        r->left = rel_push(p, r->left, 0, NULL);
        r->right = push_repeated(p, r->right, 0, NULL);
        break;
    case REL_CTE: {
        struct rel *in = inline_cte(p, r);
        return in != NULL ? rel_push(p, in, nconds, conds) : with_filter(p, r, &l);
    }
    case REL_ONE:
    case REL_TABLE:
    case REL_SYSTEM:
    case REL_VALUES:
    case REL_SERIES:
    case REL_WORK:
        break;
    }
    return with_filter(p, r, &l);
}

struct rel *optimize(struct planner *p, struct rel *r)
{
    return join_order(p, rel_push(p, r, 0, NULL));
}
