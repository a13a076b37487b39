/* See order.h. */
#include "order.h"

#include "access.h"
#include "rewrite.h"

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

struct order_wish wish_for_input(const struct order_wish *wish, const struct rel *input)
{
    struct order_wish below = unanswered(wish);
    int all = below.n;
    for (int i = 0; i < below.n; i++) {
        below.n =
            wish_key_is_column(wish, i) && rel_has_var(input, wish->sorts[i].var) ? below.n : i;
    }
    below.has_more |= below.n < all;
    below.nunordered = below.nunordered > all - below.n ? below.nunordered - (all - below.n) : 0;
    below.ngroups = below.ngroups < below.n ? below.ngroups : below.n;
    below.is_distinct = false;
    below.limit = below.n == 0 && all > 0 ? 0 : below.limit;
    return below;
}

void wish_answer(struct order_wish *wish, int presorted)
{
    if (wish != NULL) {
        wish->presorted = presorted < wish->n ? presorted : wish->n;
        wish->got = wish->n > 0 && presorted >= wish->n;
    }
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
