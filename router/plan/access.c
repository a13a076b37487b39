/*
 * How a table is read: which index, which conditions become its spans (key_cond.h), and which of
 * those need not be tested again.
 *
 * Each ordered index is a candidate, once as it is and once as a skip scan. The primary index is
 * another one together with a search (search.h). access_cost.c prices them.
 */
#include "access.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "catalog/partition.h"
#include "controls.h"
#include "index_use.h"
#include "search.h"
#include "sharing.h"

enum { RELABEL = 12002, TANGLED_LEAVES_MAX = 64, SKIPPED_VALUES_MAX = 256, REJECTED_ROWS_MAX = 256 };

const struct expr *strip_column(const struct expr *e)
{
    while (e->kind == EXPR_CALL && e->nargs == 1 && e->func->is_cast) {
        bool keeps = (type_is_integer(e->type) && type_is_integer(e->args[0]->type)) ||
                     e->func->id == RELABEL;
        if (!keeps) {
            return NULL;
        }
        e = e->args[0];
    }
    return e->kind == EXPR_COLUMN ? e : NULL;
}

bool is_key_type(type_oid column, type_oid value)
{
    return type_compared_as(column) == type_compared_as(value) ||
           (type_is_integer(column) && type_is_integer(value));
}

/* ---- the spans of one index ---- */

struct index_terms {
    const Sherd__V1__IndexDesc *index;
    struct key_desc key;
    struct key_cond **terms; /* by condition; NULL: it says nothing about the key */
    struct key_facts facts;  /* of all together */
};

static int lowest(uint64_t columns)
{
    return __builtin_ctzll(columns);
}

static int highest(uint64_t columns)
{
    return 63 - __builtin_clzll(columns);
}

/* The comparisons in ORs whose branches overlap in one column and differ in another. The size of
 * their key set can grow with the square of this number. */
static int tangled_leaves(const struct key_cond *c, bool is_tangled)
{
    uint64_t columns = c->facts.columns;
    is_tangled |= c->kind == KEY_OR && (columns & (columns - 1)) != 0 &&
                  (c->facts.points >> lowest(columns) & 1) == 0;
    int n = c->nterms == 0 && is_tangled;
    for (int i = 0; i < c->nterms; i++) {
        n += tangled_leaves(c->terms[i], is_tangled);
    }
    return n;
}

/* As a key it is computed even if the table is empty, and so reports a cursor that is on no row. */
static bool is_current_of(const struct expr *e)
{
    bool is = e->kind == EXPR_CALL && strcmp(e->func->name, "sherd_current_of") == 0;
    for (int i = 0; i < e->nargs && !is; i++) {
        is = is_current_of(e->args[i]);
    }
    return is;
}

static struct index_terms terms_of(struct planner *p, const struct access_request *q,
                                   const Sherd__V1__IndexDesc *ix, bool reads_all)
{
    struct index_terms x = {.index = ix, .key = key_of_index(p, q->table, ix)};
    x.key.is_lookup = q->nouter > 0;
    x.terms = ARENA_ARRAY(p->estimates->a, struct key_cond *, q->nconds + 1);
    for (int i = 0, tangled = 0; i < q->nconds; i++) {
        if ((reads_all || p->env->avoids_indexes) && !is_current_of(q->conds[i])) {
            continue;
        }
        x.terms[i] = key_cond_of(&x.key, q->conds[i]);
        int own = x.terms[i] != NULL ? tangled_leaves(x.terms[i], false) : 0;
        if (tangled + own > TANGLED_LEAVES_MAX) {
            struct key_desc first = x.key;
            first.ncolumns = 1;
            x.terms[i] = key_cond_of(&first, q->conds[i]);
        } else {
            tangled += own;
        }
    }
    const struct key_cond *all = key_cond_and(p, q->nconds, x.terms);
    x.facts = all != NULL ? all->facts : (struct key_facts){0};
    return x;
}

/* Finds the plain equalities of the leading columns, which settle their conditions. */
static void take_equalities(const struct index_terms *x, int nconds, struct access_path *path)
{
    struct scan *s = path->scan;
    s->equal = ARENA_ARRAY(x->key.p->estimates->a, struct expr *, x->key.ncolumns);
    for (int column = 0; column == s->nequal && column < x->key.ncolumns; column++) {
        for (int i = 0; i < nconds && column == s->nequal; i++) {
            struct expr *value = key_cond_equal(&x->key, x->terms[i]);
            if (value != NULL && x->terms[i]->column == column) {
                s->equal[s->nequal++] = value;
                path->settled[i] = true;
            }
        }
    }
    if (s->nequal < index_hash_columns(s->table, s->index)) {
        s->nequal = 0;
        memset(path->settled, 0, sizeof(*path->settled) * (size_t)nconds);
    }
}

/* The first column at which a second list multiplies the spans. An execution stops following the
 * columns there if the product is large, so no condition from there on is settled. */
static int second_list(int n, struct key_cond *const *terms)
{
    uint64_t lists = 0;
    for (int i = 0; i < n; i++) {
        if (terms[i] != NULL && terms[i]->facts.is_list) {
            lists |= UINT64_C(1) << lowest(terms[i]->facts.columns);
        }
    }
    lists &= lists - 1;
    return lists != 0 ? lowest(lists) : KEY_COLUMNS_MAX;
}

static void settle(const struct access_request *q, struct key_cond *const *terms,
                   struct access_path *path)
{
    struct scan *s = path->scan;
    int limit = second_list(q->nconds, terms);
    uint64_t points = path->cond->facts.points;
    s->nexact = key_leading(points) < limit ? key_leading(points) : limit;
    /* A join in the shards uses the equalities alone, and needs the other conditions as a filter. */
    if (q->nouter > 0 || s->nexact < index_hash_columns(s->table, s->index)) {
        return;
    }
    for (int i = 0; i < q->nconds; i++) {
        const struct key_cond *c = terms[i];
        if (c != NULL && !path->settled[i] && c->facts.is_exact &&
            highest(c->facts.columns) < limit && key_cond_is_reached(c, points)) {
            path->settled[i] = s->needs_cond = true;
            s->nexact = highest(c->facts.columns) < s->nexact ? s->nexact
                                                               : highest(c->facts.columns) + 1;
        }
    }
}

/* nskipped: the last of so many columns has no list of values, and a skip scan finds them. */
static struct access_path path_of(const struct access_request *q, const struct index_terms *x,
                                  int nskipped)
{
    struct planner *p = x->key.p;
    struct arena *a = p->estimates->a;
    struct scan *s = ARENA_NEW(a, struct scan);
    *s = (struct scan){.table = q->table->table,
                       .index = x->index,
                       .alias = q->table->alias,
                       .reference = q->table->reference};
    struct access_path path = {.scan = s,
                               .narrows = ARENA_ARRAY(a, bool, q->nconds + 1),
                               .settled = ARENA_ARRAY(a, bool, q->nconds + 1),
                               .facts = x->facts};
    take_equalities(x, q->nconds, &path);
    uint64_t whole = key_first((int)x->index->n_columns);
    uint64_t likely = x->facts.likely | key_first(nskipped);
    bool is_one_key = x->index->unique && s->nequal == (int)x->index->n_columns;
    bool has_more = false;
    struct key_cond **terms = ARENA_ARRAY(a, struct key_cond *, q->nconds + 1);
    for (int i = 0; i < q->nconds; i++) {
        struct key_cond *c = x->terms[i];
        if (c != NULL &&
            (is_one_key ? path.settled[i] : lowest(c->facts.columns) <= key_leading(likely))) {
            terms[i] = c;
            has_more |= !path.settled[i];
            path.narrows[i] = key_cond_covered(p, c, likely, &path.spans) != NULL;
        }
    }
    path.cond = key_cond_and(p, q->nconds, terms);
    path.covered = key_cond_covered(p, path.cond, likely, &path.spans);
    if (path.covered == NULL) {
        path.cond = NULL;
        return path;
    }
    s->nkeys = key_leading(likely) + (int)(path.cond->facts.columns >> key_leading(likely) & 1);
    s->nskipped = nskipped;
    s->is_point = x->index->unique && (x->facts.points & x->facts.not_null & whole) == whole;
    s->cond = has_more ? path.cond : NULL;
    settle(q, terms, &path);
    return path;
}

struct access_path access_by_index(struct planner *p, const struct access_request *q,
                                   const Sherd__V1__IndexDesc *ix)
{
    struct index_terms x = terms_of(p, q, ix, false);
    struct access_path path = path_of(q, &x, 0);
    access_share(p, q, &path);
    return path;
}

/* The columns up to the one that a skip scan would find the values of; 0: it would not pay. */
static int skipped_columns(const struct access_request *q, const struct index_terms *x)
{
    struct planner *p = x->key.p;
    int column = key_leading(x->facts.likely);
    if (q->nouter > 0 || column + 1 >= (int)x->index->n_columns ||
        (x->facts.columns >> (column + 1) & 1) == 0 || x->key.parts[column].var < 0 ||
        index_has_bucket(q->table->table, x->index)) {
        return 0;
    }
    const struct key_part *part = &x->key.parts[column];
    const struct expr *e = expr_column(p->estimates->a, part->form.type, -1, part->var);
    int flags = outline_flags(p, q->table);
    bool pays = flags >= 0 ? (flags & OUTLINE_SKIP) != 0
                           : share_column(p, e) != NULL && share_values(p, e) <= SKIPPED_VALUES_MAX;
    return pays ? column + 1 : 0;
}

/* ---- the choice ---- */

struct choice {
    struct planner *p;
    const struct access_request *q;
    double passing; /* the share of the rows that pass the conditions; -1: not computed yet */
    int rivals;     /* paths that narrow the rows or give an order */
    const struct outline_scan *ways;
    struct access_path best;
};

static bool serves(const struct access_request *q, const struct access_path *path)
{
    const struct scan *s = path->scan;
    bool is_of_use = q->nouter == 0 && (s->index->primary || s->nkeys > 0 ||
                                        path->order.is_useful || index_is_partial(s->index));
    for (int i = q->nconds - q->nouter; i < q->nconds; i++) {
        is_of_use |= path->narrows[i];
    }
    return is_of_use;
}

/* The wish is expected to end the scan within its first batch. */
static bool ends_soon(const struct choice *c, const struct access_path *path)
{
    const struct order_wish *wish = c->q->wish;
    const struct scan *s = path->scan;
    return wish != NULL && wish->limit > 0 && wish->ngroups == 0 && !wish->has_more &&
           path->presorted == wish->n && path->spans <= 1 && s->search == NULL &&
           s->nskipped == 0 && wish->limit * path->share <= BATCH_ROWS * c->passing;
}

/* Two scans that end soon are both cheap, unless the rows that a filter rejects come first, as the
 * open jobs do among the newest. So the one with fewer such rows is better. */
static bool is_better(const struct choice *c, const struct access_path *path)
{
    const struct access_path *best = &c->best;
    if (path->penalty == best->penalty && ends_soon(c, path) && ends_soon(c, best)) {
        double saved = (best->share - path->share) * estimate_table(c->p, path->scan->table).rows;
        if (fabs(saved) > REJECTED_ROWS_MAX) {
            return saved > 0;
        }
    }
    return is_preferred(path->penalty, path->cost, best->penalty, best->cost);
}

static void consider(struct choice *c, const struct index_terms *x, struct access_path path)
{
    const struct access_request *q = c->q;
    if (q->wish != NULL) {
        path.order = access_order(&x->key, q, &path);
    }
    if (!serves(q, &path)) {
        return;
    }
    if (c->passing < 0) {
        c->passing = share_of(c->p, q->table, q->nconds, q->conds);
    }
    c->rivals += path.scan->nkeys > 0 || path.scan->search != NULL || path.order.is_useful;
    access_share(c->p, q, &path);
    path.way = access_way(c->p, q, c->ways, path.scan);
    access_cost(c->p, q, c->passing, &path);
    path.penalty = access_penalty(c->p, q, c->ways, &path);
    if (c->best.scan == NULL || is_better(c, &path)) {
        c->best = path;
    }
}

static void consider_index(struct choice *c, const Sherd__V1__IndexDesc *ix)
{
    const struct access_request *q = c->q;
    /* Rows under a stale primary key can still be read, all of them and in no order. */
    bool is_unordered = ix->primary && index_is_stale(c->p, q->table->table, ix);
    struct index_terms x = terms_of(c->p, q, ix, is_unordered);
    struct access_path plain = path_of(q, &x, 0);
    if (is_unordered) {
        struct access_request any_order = *q;
        any_order.wish = NULL;
        c->q = &any_order;
        consider(c, &x, plain);
        c->q = q;
        return;
    }
    bool must_search = false;
    if (ix->primary && !plain.scan->is_point) {
        struct access_path searched = path_of(q, &x, 0);
        struct search *search = searched.scan->search = search_plan(c->p, q, searched.narrows);
        if (search != NULL) {
            /* Too little is known about the conditions of inverted indexes to decide against them. */
            must_search = search->has_terms && serves(q, &searched);
            consider(c, &x, searched);
        }
    }
    if (must_search && c->best.penalty == 0) {
        return;
    }
    consider(c, &x, plain);
    int nskipped = skipped_columns(q, &x);
    if (nskipped > 0) {
        consider(c, &x, path_of(q, &x, nskipped));
    }
    if (ix->primary && plain.scan->nkeys > 0 && c->best.penalty > 0 && c->ways == NULL) {
        x = terms_of(c->p, q, ix, true);
        consider(c, &x, path_of(q, &x, 0));
    }
}

/* Tells the estimates what a plan for the values of the parameters might save. */
static void note_stakes(const struct choice *c)
{
    const struct access_path *best = &c->best;
    const struct scan *s = best->scan;
    const struct access_request *q = c->q;
    struct estimates *x = c->p->estimates;
    x->dearest_scan = fmax(x->dearest_scan, best->cost);
    x->reads_large |= !s->is_point && estimate_whole(c->p, q->table).is_large;
    if (!s->is_point || s->cond != NULL || q->nouter > 0) {
        bool is_narrowed = s->nkeys > 0 || s->search != NULL;
        sharing_note_scan(c->p, q->table, q->nconds - q->nouter, q->conds, c->rivals > is_narrowed);
    }
}

struct access_path access_path(struct planner *p, const struct access_request *q)
{
    const Sherd__V1__TableDesc *t = q->table->table;
    struct choice c = {.p = p, .q = q, .passing = -1, .ways = outline_scans(p, q->table)};
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct scan *best = c.best.scan;
        if (best != NULL && best->index->primary && best->is_point && best->cond == NULL &&
            c.best.penalty == 0) {
            break; /* nothing is cheaper than one row by its primary key */
        }
        if (!t->indexes[i]->inverted &&
            index_has_rows(p, q->table, t->indexes[i], q->nconds, q->conds)) {
            consider_index(&c, t->indexes[i]);
        }
    }
    if (c.best.scan != NULL && q->is_final) {
        c.best.scan = memcpy(ARENA_NEW(p->a, struct scan), c.best.scan, sizeof(*c.best.scan));
        note_stakes(&c);
    }
    return c.best;
}

int access_unique_column(struct planner *p, const struct access_request *q)
{
    const Sherd__V1__TableDesc *t = q->table->table;
    for (size_t i = 0; i < t->n_indexes && !table_is_partitioned(t); i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (ix->unique && index_has_rows(p, q->table, ix, q->nconds, q->conds)) {
            struct index_terms x = terms_of(p, q, ix, false);
            if (key_leading(x.facts.single & x.facts.not_null) == (int)ix->n_columns) {
                return x.key.parts[0].var;
            }
        }
    }
    return -1;
}

bool access_is_tie(const struct expr *e, const struct rel *table)
{
    return uses_any(e, table) && !expr_has_kind(e, EXPR_SUBPLAN) && !expr_is_volatile(e);
}

/* An uncorrelated sub-select runs once at most, however often the condition is tested. */
static bool has_effects_per_row(const struct query *q, const struct expr *e)
{
    if (e->kind == EXPR_SUBPLAN && q->subplans[e->index]->nouter > 0) {
        return expr_has_effects(q, e);
    }
    bool has = false;
    for (int i = 0; i < e->nargs && !has; i++) {
        has = has_effects_per_row(q, e->args[i]);
    }
    return has;
}

struct access_request access_lookup(struct planner *p, struct rel *inner, int nties,
                                    struct expr *const *ties)
{
    struct access_request q = {
        .table = rel_table(inner), .nconds = inner->nconds + nties, .nouter = nties};
    q.conds = ARENA_ARRAY(p->estimates->a, struct expr *, q.nconds + 1);
    for (int i = 0; i < q.nconds; i++) {
        q.conds[i] = i < inner->nconds ? inner->conds[i] : ties[i - inner->nconds];
        /* A row may be looked up several times, and is locked before the router can test it. */
        if (i < inner->nconds && !is_pushable_eagerly(p, q.conds[i]) &&
            (q.table->lock != LOCK_NONE || expr_is_volatile(q.conds[i]) ||
             has_effects_per_row(p->q, q.conds[i]))) {
            q.nouter = 0;
        }
    }
    return q;
}
