/*
 * See search.h. An AND takes every condition that an inverted index serves, and then the ordered
 * indexes and ORs that make it cheaper. An OR needs a search for each of its branches.
 */
#include "search.h"

#include "access.h"
#include "append.h"
#include "catalog/table.h"
#include "catalog/vector_index.h"
#include "controls.h"
#include "index_use.h"

enum { DEPTH_MAX = 8, BRANCHES_MAX = 256, SEARCHES_MAX = 1024 };

#define SEARCHED 0.03 /* the share of rows that a condition of an inverted index finds */
#define COST_KEY (2 * COST_READ + COST_SEND + 10 * COST_COMPARE) /* read, sent and sorted */

struct finder {
    struct planner *p;
    const struct access_request *q;
    const struct rel *table;
    double rows;
    int searches; /* that have been tried */
    const struct outline_scan *way; /* the search that an outline asks for; or NULL */
    bool may_be_single;             /* one ordered index is enough for a search */
};

static bool is_allowed(const struct finder *f, const Sherd__V1__IndexDesc *ix)
{
    return f->way == NULL || outline_names_index(f->p, f->way, f->table, ix);
}

/* The conditions of an AND, followed by those of the ANDs around it. */
struct conjunction {
    int nown, n;
    struct expr **conds;
    int depth;
};

/* ---- inverted indexes ---- */

static bool is_indexed(const struct finder *f, const Sherd__V1__ColumnDesc *c, const struct expr *e)
{
    if (c->is_virtual) {
        bool is_relabeled = c->type != e->type && e->type == type_compared_as(c->type) &&
                            e->kind == EXPR_CALL && e->func->is_cast;
        return index_expr_is(f->p, f->table, c->ordinal, is_relabeled ? e->args[0] : e);
    }
    e = strip_column(e);
    return e != NULL && e->index == f->table->col_vars[c->ordinal];
}

/* A citext has the trigrams of its text. */
static const struct expr *searched(const struct search *s, const Sherd__V1__TableDesc *t,
                                   const struct expr *e)
{
    bool is_as_text = s->condition.column_type == TYPE_CITEXT && e->type == TYPE_TEXT &&
                      e->kind == EXPR_CALL && e->func->is_cast;
    return is_as_text && index_term_class(t, s->index, s->column) == &terms_of_trigrams ? e->args[0]
                                                                                        : e;
}

static bool is_known(const struct finder *f, const struct expr *e)
{
    return !uses_any(e, f->table) && !expr_is_volatile(e);
}

struct guard_test {
    const struct planner *p;
    const struct expr *e;
    bool is_guard;
};

static void test_guard(void *ctx, int var)
{
    struct guard_test *t = ctx;
    const struct rel *table = t->p->q->vars[var].table;
    t->is_guard |= table != NULL && table->guard != NULL && expr_equal(table->guard, t->e);
}

/* The index computes nothing of a row, so it cannot fail on one that a policy hides. */
const struct expr *spatial_condition(const struct planner *p, const struct expr *e)
{
    if (e->kind == EXPR_CASE && e->nargs == 2) { /* from expr_guarded() */
        const struct expr *call = spatial_condition(p, e->args[1]);
        struct guard_test test = {p, e->args[0], false};
        if (call != NULL) {
            expr_vars(e, test_guard, &test);
        }
        return test.is_guard ? call : NULL;
    }
    bool is_call = (e->kind == EXPR_CALL || e->kind == EXPR_ANY_ARRAY) && !e->negate;
    return is_call && e->type == TYPE_BOOL && spatial_use_of(e->func) != SPATIAL_NONE ? e : NULL;
}

bool search_is_spatial(const struct search *s)
{
    bool is = s != NULL && s->spatial != SPATIAL_NONE;
    for (int i = 0; s != NULL && i < s->nparts && !is; i++) {
        is = search_is_spatial(s->parts[i]);
    }
    return is;
}

bool search_tests_ties(const struct pnode *inner)
{
    if (inner->kind != P_APPEND) {
        return inner->kind == P_SCAN && inner->scan->search != NULL &&
               inner->scan->search->ties != NULL;
    }
    bool does = inner->append->tree->nleaves > 0;
    for (int i = 0; i < inner->append->tree->nleaves && does; i++) {
        does = search_tests_ties(inner->append->inputs[i].node);
    }
    return does;
}

/* An operator, or `op ANY (array)`, with the column at that side. */
static struct search *of_operator(const struct finder *f, const struct conjunction *all,
                                  const struct expr *e, int side)
{
    const Sherd__V1__TableDesc *t = f->table->table;
    struct search s = {.is_any = e->kind == EXPR_ANY_ARRAY,
                       .value = e->args[1 - side],
                       .spatial = spatial_use_of(e->func),
                       .table_rows = f->rows,
                       .has_terms = true};
    s.distance = s.spatial == SPATIAL_WITHIN ? e->args[2] : NULL;
    s.share = s.spatial != SPATIAL_NONE ? SPATIAL_SHARE : SEARCHED;
    if (!is_known(f, s.value) || (s.distance != NULL && !is_known(f, s.distance))) {
        return NULL;
    }
    s.condition = (struct term_condition){.op = e->func,
                                          .is_column_right = side == 1,
                                          .value_type = s.is_any ? type_element(s.value->type)
                                                                 : s.value->type};
    for (size_t i = 0; i < t->n_indexes; i++) {
        s.index = t->indexes[i];
        bool has_terms = s.index->inverted && !index_is_vector(s.index) && is_allowed(f, s.index);
        for (s.column = 0; has_terms && s.column < s.index->n_columns; s.column++) {
            const Sherd__V1__ColumnDesc *c = t->columns[s.index->columns[s.column]->ordinal];
            s.condition.column_type = c->type;
            if (index_term_class(t, s.index, s.column)->serves(&s.condition) &&
                is_indexed(f, c, searched(&s, t, e->args[side])) &&
                index_has_rows(f->p, f->table, s.index, all->n, all->conds)) {
                return memcpy(ARENA_NEW(f->p->estimates->a, struct search), &s, sizeof(s));
            }
        }
    }
    return NULL;
}

static struct search *of_terms(const struct finder *f, const struct conjunction *all,
                               const struct expr *e)
{
    const struct expr *spatial = spatial_condition(f->p, e);
    if (spatial != NULL) {
        e = spatial;
    } else if ((e->kind != EXPR_CALL && e->kind != EXPR_ANY_ARRAY) || e->nargs != 2 || e->negate ||
               !e->func->is_strict) {
        return NULL;
    }
    struct search *s = of_operator(f, all, e, 0);
    return s == NULL && e->kind == EXPR_CALL ? of_operator(f, all, e, 1) : s;
}

/* ---- AND and OR ---- */

/* A search that may become a part of an AND. */
struct candidate {
    struct search *search;
    int cond;            /* the one condition that it uses; or -1 */
    const bool *narrows; /* else those, by condition */
};

static bool uses(const struct candidate *c, int cond)
{
    return c->narrows != NULL ? c->narrows[cond] : c->cond == cond;
}

static struct candidate of_index(const struct finder *f, const struct conjunction *all,
                                 const Sherd__V1__IndexDesc *ix)
{
    struct planner *p = f->p;
    if (ix->inverted || (ix->primary && all->depth == 0) || !is_allowed(f, ix) ||
        !index_has_rows(p, f->table, ix, all->n, all->conds)) {
        return (struct candidate){0};
    }
    struct access_request q = *f->q;
    q.nconds = all->n;
    q.conds = all->conds;
    struct access_path path = access_by_index(p, &q, ix);
    bool helps = index_is_partial(ix) &&
                 !index_has_rows(p, f->table, ix, all->n - all->nown, all->conds + all->nown);
    for (int i = 0; i < all->nown; i++) {
        helps |= path.narrows[i];
    }
    if (!helps) {
        return (struct candidate){0};
    }
    struct search *s = ARENA_NEW(p->estimates->a, struct search);
    *s = (struct search){.index = ix,
                         .entries = ARENA_NEW(p->estimates->a, struct scan),
                         .share = path.share,
                         .cost = COST_CALL / 2 + path.spans * COST_SEEK +
                                 path.share * f->rows * COST_KEY,
                         .is_sure = path.is_sure};
    *s->entries = (struct scan){.table = f->table->table, .index = ix, .cond = path.cond};
    return (struct candidate){.search = s, .narrows = path.narrows};
}

static struct search *group_new(const struct finder *f, bool is_any, int room)
{
    struct search *s = ARENA_NEW(f->p->estimates->a, struct search);
    *s = (struct search){.is_any = is_any, .share = !is_any, .is_sure = true};
    s->parts = ARENA_ARRAY(f->p->estimates->a, struct search *, room + 1);
    return s;
}

/* The branches of an OR that use the same ordered index are read together. */
static void group_add(const struct finder *f, struct search *group, struct search *part)
{
    group->share = group->is_any ? fmin(group->share + part->share, 1) : group->share * part->share;
    group->cost += part->cost;
    group->is_sure &= part->is_sure;
    group->has_terms |= part->has_terms;
    for (int i = 0; group->is_any && part->entries != NULL && i < group->nparts; i++) {
        struct scan *same = group->parts[i]->entries;
        if (same != NULL && same->index == part->index && same->cond != NULL &&
            part->entries->cond != NULL && (same->cond->facts.points & 1) != 0 &&
            (part->entries->cond->facts.points & 1) != 0) {
            same->cond = key_cond_or(f->p, same->cond, part->entries->cond);
            group->cost -= COST_CALL / 2;
            return;
        }
    }
    group->parts[group->nparts++] = part;
}

static struct search *group_done(struct search *group)
{
    if (group->nparts == 1) {
        group->parts[0]->share = group->share;
        group->parts[0]->cost = group->cost;
    }
    return group->nparts > 1 ? group : group->parts[0];
}

static struct search *of_all(struct finder *f, const struct conjunction *all, bool *narrows);

static int count_terms(const struct expr *e)
{
    int n = e->kind != EXPR_AND;
    for (int i = 0; e->kind == EXPR_AND && i < e->nargs; i++) {
        n += count_terms(e->args[i]);
    }
    return n;
}

static void add_terms(struct conjunction *all, struct expr *e)
{
    for (int i = 0; e->kind == EXPR_AND && i < e->nargs; i++) {
        add_terms(all, e->args[i]);
    }
    if (e->kind != EXPR_AND) {
        all->conds[all->n++] = e;
    }
}

/* Of condition `which`. The other conditions help its branches to use longer keys. */
static struct search *of_any(struct finder *f, const struct conjunction *around, int which)
{
    const struct expr *e = around->conds[which];
    if (around->depth == DEPTH_MAX || e->nargs > BRANCHES_MAX) {
        return NULL;
    }
    struct search *group = group_new(f, true, e->nargs);
    for (int b = 0; b < e->nargs; b++) {
        struct conjunction all = {.nown = count_terms(e->args[b]), .depth = around->depth + 1};
        all.conds = ARENA_ARRAY(f->p->estimates->a, struct expr *, all.nown + around->n);
        add_terms(&all, e->args[b]);
        for (int i = 0; i < around->n; i++) {
            if (around->conds[i]->kind != EXPR_OR) {
                all.conds[all.n++] = around->conds[i];
            }
        }
        struct search *part = of_all(f, &all, ARENA_ARRAY(f->p->estimates->a, bool, all.n));
        if (part == NULL) {
            return NULL;
        }
        group_add(f, group, part);
    }
    return group_done(group);
}

/* The candidate that saves the most, among those that use no condition a second time; or NULL. */
static struct candidate *best_addition(const struct finder *f, const struct search *group,
                                       const struct conjunction *all, struct candidate *candidates,
                                       int n, const bool *narrows)
{
    struct candidate *best = NULL;
    bool takes_any = group->nparts == 0 || f->way != NULL;
    double least = takes_any ? INFINITY : f->rows * group->share * COST_SEEK;
    for (int i = 0; i < n; i++) {
        const struct search *s = candidates[i].search;
        bool may = s != NULL && (takes_any || s->is_sure);
        for (int k = 0; may && k < all->n; k++) {
            may = !narrows[k] || !uses(&candidates[i], k);
        }
        double cost = may ? s->cost + f->rows * group->share * s->share * COST_SEEK : INFINITY;
        if (cost < least) {
            least = cost;
            best = &candidates[i];
        }
    }
    return best;
}

static struct search *of_all(struct finder *f, const struct conjunction *all, bool *narrows)
{
    const Sherd__V1__TableDesc *t = f->table->table;
    if (f->searches++ > SEARCHES_MAX) {
        return NULL;
    }
    int room = all->nown + (int)t->n_indexes;
    struct search *group = group_new(f, false, room);
    struct candidate *candidates = ARENA_ARRAY(f->p->estimates->a, struct candidate, room);
    int n = 0;
    for (int i = 0; i < all->nown; i++) {
        struct search *s =
            all->conds[i]->kind == EXPR_OR ? of_any(f, all, i) : of_terms(f, all, all->conds[i]);
        if (s != NULL && s->has_terms) {
            group_add(f, group, s);
            narrows[i] = true;
        } else if (s != NULL) {
            candidates[n++] = (struct candidate){.search = s, .cond = i};
        }
    }
    bool may_intersect = all->nown > 1 &&
                         (f->way != NULL || (f->q->nouter == 0 && estimate_table(f->p, t).is_large));
    bool uses_ordered = all->depth > 0 || may_intersect || f->may_be_single;
    for (size_t i = 0; i < t->n_indexes && uses_ordered; i++) {
        candidates[n++] = of_index(f, all, t->indexes[i]);
    }
    for (struct candidate *c; (c = best_addition(f, group, all, candidates, n, narrows)) != NULL;) {
        group_add(f, group, c->search);
        c->search = NULL;
        for (int k = 0; k < all->n; k++) {
            narrows[k] |= uses(c, k);
        }
    }
    return group_done(group);
}

struct search *search_plan(struct planner *p, const struct access_request *q, bool *narrows)
{
    struct finder f = {
        .p = p,
        .q = q,
        .table = q->table,
        .rows = fmax(estimate_table(p, q->table->table).rows, STATS_FEW_ROWS)};
    const struct conjunction all = {.nown = q->nconds, .n = q->nconds, .conds = q->conds};
    if (q->table->table->n_indexes < 2) {
        return NULL;
    }
    f.way = outline_scans(p, q->table);
    while (f.way != NULL && (f.way->flags & OUTLINE_COMBINED) == 0) {
        f.way = f.way->next;
    }
    f.may_be_single = f.way != NULL ? f.way->nindexes == 1 : method_is_off(p, PLAN_METHOD_INDEXSCAN);
    bool *own = ARENA_ARRAY(p->estimates->a, bool, q->nconds + 1);
    struct search *s = of_all(&f, &all, own);
    if (s == NULL || (s->entries != NULL && !f.may_be_single)) {
        return NULL; /* one ordered index is better read by itself */
    }
    for (int i = 0; i < q->nconds; i++) {
        narrows[i] |= own[i];
    }
    return s;
}

struct search *search_bind(struct planner *p, const struct rel *table, const struct search *s,
                           const struct pnode *outer)
{
    struct search *copy = memcpy(ARENA_NEW(p->a, struct search), s, sizeof(*s));
    copy->value = pnode_over(p, s->value, outer);
    copy->distance = pnode_over(p, s->distance, outer);
    if (s->entries != NULL) {
        copy->entries = memcpy(ARENA_NEW(p->a, struct scan), s->entries, sizeof(*s->entries));
        scan_bind_keys(p, table, copy->entries, outer);
    }
    copy->parts = ARENA_ARRAY(p->a, struct search *, s->nparts + 1);
    for (int i = 0; i < s->nparts; i++) {
        copy->parts[i] = search_bind(p, table, s->parts[i], outer);
    }
    return copy;
}
