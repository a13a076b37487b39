/* See order.h. */
#include "order.h"

#include "access.h"
#include "analyze/rel_facts.h"
#include "rewrite.h"
#include "sql/operator/window.h"

enum { FIXED_DEPTH_MAX = 16, FIXED_WEIGHT_MAX = 64 };

static struct order_wish unanswered(const struct order_wish *wish)
{
    struct order_wish below = wish != NULL ? *wish : (struct order_wish){0};
    below.got = false;
    below.presorted = 0;
    return below;
}

/* The column of which e is a copy, as by COLLATE; otherwise NULL. */
static const struct expr *copied_column(const struct expr *e)
{
    const struct expr *column = strip_column(e);
    return column != NULL && column->type == e->type ? column : NULL;
}

static void set_key(struct rel_sort *sorts, struct expr **exprs, int i, struct expr *e)
{
    const struct expr *column = copied_column(e);
    sorts[i].var = column != NULL ? column->index : sorts[i].var;
    exprs[i] = column != NULL ? NULL : e;
}

struct order_wish wish_below_project(struct planner *p, const struct order_wish *wish,
                                     const struct rel *project)
{
    struct order_wish below = unanswered(wish);
    if (below.n == 0) {
        return below;
    }
    struct rel_sort *sorts = ARENA_ARRAY(p->estimates->a, struct rel_sort, below.n);
    below.sorts = memcpy(sorts, wish->sorts, sizeof(*sorts) * (size_t)below.n);
    below.exprs = ARENA_ARRAY(p->estimates->a, struct expr *, below.n);
    for (int i = 0; i < below.n; i++) {
        set_key(sorts, below.exprs, i,
                expr_substitute(p, wish_key(p, wish, i), project->nvars, project->vars,
                                project->exprs));
    }
    return below;
}

/* With only its first n keys. */
static struct order_wish wish_cut(const struct order_wish *wish, int n)
{
    struct order_wish below = unanswered(wish);
    int all = below.n;
    below.n = n;
    below.has_more |= below.n < all;
    below.nunordered = below.nunordered > all - below.n ? below.nunordered - (all - below.n) : 0;
    below.ngroups = below.ngroups < below.n ? below.ngroups : below.n;
    below.is_distinct = false;
    below.limit = below.n == 0 && all > 0 ? 0 : below.limit;
    return below;
}

struct order_wish wish_for_input(const struct order_wish *wish, const struct rel *input)
{
    int n = 0;
    while (wish != NULL && n < wish->n && wish_key_is_column(wish, n) &&
           rel_has_var(input, wish->sorts[n].var)) {
        n++;
    }
    return wish_cut(wish, n);
}

void wish_answer(struct order_wish *wish, int presorted)
{
    if (wish != NULL) {
        wish->presorted = presorted < wish->n ? presorted : wish->n;
        wish->got = wish->n > 0 && presorted >= wish->n;
    }
}

/* ---- sorts and windows ---- */

bool rel_fixes(struct planner *p, struct rel *r, struct expr *e)
{
    for (int depth = 0; depth < FIXED_DEPTH_MAX && rel_table(r) == NULL; depth++) {
        if (r->kind == REL_PROJECT && expr_weight(e) <= FIXED_WEIGHT_MAX) {
            e = expr_substitute(p, e, r->nvars, r->vars, r->exprs);
        } else if (r->kind == REL_JOIN && r->join == JOIN_INNER && !r->is_lateral &&
                   vars_within(e, r->right)) {
            r = r->right;
            continue;
        } else if (r->kind == REL_JOIN
                       ? r->join == JOIN_FULL || r->join == JOIN_RIGHT
                       : r->kind != REL_FILTER && r->kind != REL_SORT && r->kind != REL_WINDOW) {
            return false;
        }
        r = r->left;
    }
    const struct access_request q = {.table = rel_table(r), .nconds = r->nconds, .conds = r->conds};
    return q.table != NULL && vars_within(e, r) && access_fixes(p, &q, e);
}

static struct expr *sort_column(struct planner *p, const struct rel *sort, int i)
{
    return wish_key(p, &(struct order_wish){.sorts = sort->sorts}, i);
}

/* Whether key `own` of the sort is key i of the wish. A projection below the sort may compute it. */
static bool is_same_key(struct planner *p, const struct rel *sort, int own,
                        const struct order_wish *wish, int i)
{
    const struct rel_sort *x = &sort->sorts[own];
    const struct rel_sort *y = &wish->sorts[i];
    if (x->is_desc != y->is_desc || x->nulls_first != y->nulls_first ||
        strcmp(x->locale != NULL ? x->locale : "", y->locale != NULL ? y->locale : "") != 0) {
        return false;
    }
    if (wish_key_is_column(wish, i) && x->var == y->var) {
        return true;
    }
    const struct rel *r = sort->left;
    if (r->kind != REL_PROJECT) {
        return false;
    }
    struct expr *key = expr_substitute(p, sort_column(p, sort, own), r->nvars, r->vars, r->exprs);
    return !expr_has_effects(p->q, key) &&
           expr_equal(key, expr_substitute(p, wish_key(p, wish, i), r->nvars, r->vars, r->exprs));
}

/* Sets *out_own to the number of the sort's keys that give the order. */
static int keys_met(struct planner *p, const struct order_wish *wish, const struct rel *sort,
                    int *out_own)
{
    int met = 0;
    *out_own = 0;
    /* A sort by a distance may have its input read several times, and must not be dropped. */
    for (int own = 0; wish != NULL && met < wish->n && own < sort->nsorts && p->nearest == NULL;) {
        if (is_same_key(p, sort, own, wish, met)) {
            *out_own = ++own;
            met++;
        } else if (rel_fixes(p, sort->left, sort_column(p, sort, own))) {
            own++;
        } else if (rel_fixes(p, sort->left, wish_key(p, wish, met))) {
            met++;
        } else {
            break;
        }
    }
    return *out_own > 0 ? met : 0;
}

int wish_met_by_sort(struct planner *p, const struct order_wish *wish, const struct rel *sort)
{
    int own = 0;
    return keys_met(p, wish, sort, &own);
}

static double rows_wished(const struct order_wish *wish)
{
    return wish != NULL && wish->n == 0 ? wish->limit : 0;
}

struct order_wish wish_below_limit(struct planner *p, const struct order_wish *wish,
                                   const struct rel *limit)
{
    struct order_wish below = {.limit = estimate_taken(limit->limit, limit->offset)};
    bool has_order = limit->limit == NULL && limit->left->kind == REL_SORT && wish != NULL &&
                     wish_met_by_sort(p, wish, limit->left) == wish->n;
    double wished = has_order ? wish->limit : rows_wished(wish);
    if (wished > 0) {
        const struct expr rows = {.kind = EXPR_CONST,
                                  .type = TYPE_INT8,
                                  .value = datum_int((int64_t)fmin(wished, INT32_MAX))};
        double taken = estimate_taken(&rows, limit->offset);
        below.limit = below.limit > 0 ? fmin(below.limit, taken) : taken;
    }
    return below;
}

double wish_rows_of_cte(const struct order_wish *wish, const struct rel *reader)
{
    return reader->cte->refs == 1 && reader->cte->dml == NULL ? rows_wished(wish) : 0;
}

struct order_wish wish_below_sort(struct planner *p, const struct order_wish *wish,
                                  const struct rel *sort)
{
    struct order_wish below = {.n = sort->nsorts, .sorts = sort->sorts};
    int own = 0;
    int met = keys_met(p, wish, sort, &own);
    if (wish != NULL && (wish->n == 0 || met > 0)) {
        below.limit = wish->limit;
        below.ngroups = met < wish->n ? own : wish->ngroups;
        below.ngroups = below.ngroups < below.n ? below.ngroups : below.n;
        below.is_distinct = wish->is_distinct && wish->n == 0;
    }
    return below;
}

struct order_wish wish_below_window(const struct order_wish *wish, const struct rel *window)
{
    bool needs_whole = window_needs_whole(window->frame, window->naggs, window->aggs);
    if (window->nconds > 0 && !needs_whole) { /* It ends after about so many groups of peers. */
        return (struct order_wish){.limit = estimate_taken(window->conds[0]->args[1], NULL) + 1,
                                   .ngroups = window->nkeys + window->nsorts};
    }
    int n = 0;
    while (wish != NULL && n < wish->n &&
           (wish_key_is_column(wish, n) ? rel_has_var(window->left, wish->sorts[n].var)
                                        : vars_within(wish->exprs[n], window->left))) {
        n++;
    }
    struct order_wish below = wish_cut(wish, n);
    below.ngroups = needs_whole ? window->nkeys : below.ngroups;
    below.limit = needs_whole && window->nkeys == 0 ? 0 : below.limit;
    /* Another order of the input would change what a window without keys computes. */
    below.n = window->nkeys + window->nsorts == 0 && below.limit == 0 ? 0 : below.n;
    return below;
}

/* ---- UNION ---- */

/* The position of the wish's key among the columns, if both branches have its type; otherwise -1. */
static int union_column(const struct planner *p, const struct order_wish *wish, int i,
                        const struct rel *setop)
{
    const struct var *vars = p->q->vars;
    int var = wish->sorts[i].var;
    int at = wish_key_is_column(wish, i) ? layout_find(setop->nvars, setop->vars, var) : -1;
    return at >= 0 && vars[setop->left_outs[at]].type == vars[var].type &&
                   vars[setop->right_outs[at]].type == vars[var].type
               ? at
               : -1;
}

struct order_wish wish_below_union(struct planner *p, const struct order_wish *wish,
                                   const struct rel *setop, bool is_right)
{
    const struct order_wish none = {0};
    if (wish == NULL || wish->limit == 0 || setop->kind != REL_SETOP || p->q->has_locks ||
        (setop->setop != SETOP_UNION_ALL && (setop->setop != SETOP_UNION || wish->n > 0)) ||
        (wish->n > 0 && rel_has_effects(p->q, setop))) {
        return none;
    }
    struct rel_sort *sorts = ARENA_ARRAY(p->estimates->a, struct rel_sort, wish->n + 1);
    int n = 0;
    for (; n < wish->n && union_column(p, wish, n, setop) >= 0; n++) {
        sorts[n] = wish->sorts[n];
        sorts[n].var =
            (is_right ? setop->right_outs : setop->left_outs)[union_column(p, wish, n, setop)];
    }
    struct order_wish below = wish_cut(wish, n);
    below.sorts = sorts;
    below.exprs = NULL;
    below.nunordered = 0;
    return below;
}

/* ---- groups ---- */

static struct expr *group_expr(struct planner *p, const struct rel *r, int group)
{
    const struct var *v = &p->q->vars[r->vars[group]];
    return r->kind == REL_AGG ? r->exprs[group]
                              : expr_column(p->estimates->a, v->type, v->typmod, r->vars[group]);
}

struct order_wish wish_below_groups(struct planner *p, const struct order_wish *wish,
                                    const struct rel *r, int *groups)
{
    const struct order_wish above = unanswered(wish);
    int ngroups = r->kind == REL_AGG ? r->ngroups : r->nvars;
    bool is_distinct = r->naggs == 0;
    struct order_wish below = {0};
    if (r->nsets > 0 || ngroups > KEY_COLUMNS_MAX || (!is_distinct && above.limit == 0)) {
        return below;
    }
    struct rel_sort *sorts = ARENA_ARRAY(p->estimates->a, struct rel_sort, ngroups + 1);
    below.sorts = sorts;
    below.exprs = ARENA_ARRAY(p->estimates->a, struct expr *, ngroups + 1);
    for (int i = 0; i < above.n && i == below.n && wish_key_is_column(wish, i); i++) {
        int group = layout_find(ngroups, r->vars, above.sorts[i].var);
        if (group >= 0 && layout_find(below.n, groups, group) < 0) {
            sorts[i] = above.sorts[i];
            groups[below.n++] = group;
        }
    }
    int nordered = below.n;
    bool is_whole = nordered == above.n;
    for (int group = 0; group < ngroups && (is_distinct || above.n == 0); group++) {
        if (layout_find(below.n, groups, group) < 0 &&
            layout_find(group, r->vars, r->vars[group]) < 0) {
            sorts[below.n] = (struct rel_sort){.var = r->vars[group]};
            groups[below.n++] = group;
        }
    }
    for (int i = 0; i < below.n; i++) {
        set_key(sorts, below.exprs, i, group_expr(p, r, groups[i]));
    }
    int vague = above.nunordered - (above.n - nordered);
    below.nunordered = below.n - nordered + (vague > 0 ? vague : 0);
    below.ngroups = below.n;
    below.is_distinct = is_distinct;
    below.has_more = above.has_more || !is_whole;
    below.limit = nordered > 0 || above.n == 0 ? above.limit : 0;
    return below;
}

struct sort_key sort_key_at(const struct pnode *n, int column, const struct rel_sort *sort)
{
    return (struct sort_key){.column = column,
                             .type = n->types[column],
                             .is_desc = sort->is_desc,
                             .nulls_first = sort->nulls_first,
                             .locale = sort->locale};
}

void groups_follow_order(struct planner *p, struct pnode *n, struct order_wish *wish,
                         const struct order_wish *below, const int *groups)
{
    if (wish == NULL || below->presorted == 0 ||
        (n->kind == P_AGG && n->agg_mode != AGG_COMPLETE)) {
        return;
    }
    n->nsort = n->presorted = below->presorted;
    n->sort = ARENA_ARRAY(p->a, struct sort_key, n->nsort);
    int met = 0;
    for (int i = 0; i < n->nsort; i++) {
        n->sort[i] = sort_key_at(n, groups[i], &below->sorts[i]);
        met += met == i && i < wish->n && wish_key_is_column(wish, i) &&
               wish->sorts[i].var == n->vars[groups[i]];
    }
    wish_answer(wish, met);
}
