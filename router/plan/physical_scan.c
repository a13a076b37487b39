/*
 * Scans: the fragment template, and what is pushed into it (filter, limit, top-N, partial
 * aggregation).
 *
 * The template is complete but for the spans, which are computed at each execution from the key
 * expressions, and for expressions with parameters or stable functions, which are bound to
 * constants then (needs_bind). What a shard cannot run (session functions, correlated sub-selects,
 * volatile functions) stays in a filter above the scan. So does a sub-select with side effects or
 * locks that gives no keys, because binding would run it even if no row needs it.
 */
#include "access.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "analyze/rules/stale.h"
#include "append.h"
#include "base/check.h"
#include "early/contradiction.h"
#include "effects.h"
#include "metadata/rule_set.h"
#include "nearest.h"
#include "order.h"
#include "search.h"
#include "simplify.h"
#include "sql/zone/fragment.h"

static bool needed_ordinal(const struct planner *p, const struct rel *t, int ordinal)
{
    int v = t->col_vars[ordinal];
    return v >= 0 && (v >= p->nneeded || p->needed[v]);
}

static void mark_expr(void *ctx, int var)
{
    bool *marks = ctx;
    marks[var] = true;
}

struct layout {
    int n;
    int *vars;
};

/* The decoded columns: what is needed above, and what the pushed filter looks at. */
static struct layout scan_columns(struct planner *p, struct rel *t, struct scan *s, int nfilter,
                                  struct expr **filter)
{
    int total = (int)t->table->n_columns;
    bool *marks = ARENA_ARRAY(p->a, bool, p->q->nvars + 1);
    for (int i = 0; i < nfilter; i++) {
        expr_vars(filter[i], mark_expr, marks);
    }
    struct layout l = {0, ARENA_ARRAY(p->a, int, total + 1)};
    s->fragment.columns = ARENA_ARRAY(p->a, int, total + 1);
    for (int i = 0; i < total; i++) {
        if (t->col_vars[i] >= 0 && (needed_ordinal(p, t, i) || marks[t->col_vars[i]])) {
            s->fragment.columns[l.n] = i;
            l.vars[l.n++] = t->col_vars[i];
        }
    }
    int version = version_var(t->col_vars, t->table);
    if (version >= 0 && (needed_ordinal(p, t, total) || marks[version])) {
        s->fragment.row_columns[s->fragment.nrow_columns++] =
            (struct row_column){.type = TYPE_XID, .typmod = -1, .is_version = true};
        s->fragment.columns[l.n] = total;
        l.vars[l.n++] = version;
    }
    s->fragment.ncolumns = l.n;
    return l;
}

static void template_init(struct planner *p, struct rel *t, struct scan *s)
{
    s->fragment.table_id = t->table->id;
    s->fragment.index_id = s->index->index_id;
    s->fragment.schema_version = t->table->version;
    uint64_t zones_id = zone_set_id(catalog_zones(p->env->catalog));
    s->fragment.zones_id = zones_id != 0 ? zones_id : FRAGMENT_HOST_ZONES;
    s->fragment.usable_from = s->index->usable_from;
    s->fragment.is_lookup = !s->index->primary && s->fragment.entry == NULL;
    s->fragment.row_place = index_row_place(t->table, s->index);
    s->fragment.row_columns = table_row_columns(p->a, t->table, &s->fragment.nrow_columns);
    s->fragment.limit = -1;
    s->fragment.lock = t->lock;
    s->fragment.lock_wait = t->lock_wait;
    s->fragment.is_claimed = t->is_claimed || lock_claims(t->lock, t->lock_wait);
}

static struct pnode *scan_node(struct planner *p, struct scan *s, struct layout l)
{
    struct pnode *n = pnode_new(p, P_SCAN, NULL);
    n->scan = s;
    n->ncols = l.n;
    n->vars = l.vars;
    n->types = ARENA_ARRAY(p->a, type_oid, l.n + 1);
    for (int i = 0; i < l.n; i++) {
        n->types[i] = p->q->vars[l.vars[i]].type;
    }
    n->rows = s->rows;
    return n;
}

void scan_bind_keys(struct planner *p, const struct rel *table, struct scan *s,
                    const struct pnode *outer)
{
    struct key_desc key = key_of_index(p, table, s->index);
    s->nkey_columns = key.ncolumns;
    s->key_columns = ARENA_ARRAY(p->a, struct key_column, key.ncolumns);
    s->key_ordinals = ARENA_ARRAY(p->a, int, key.ncolumns);
    struct expr **equal = ARENA_ARRAY(p->a, struct expr *, key.ncolumns);
    for (int i = 0; i < key.ncolumns; i++) {
        s->key_columns[i] = key.parts[i].form;
        s->key_ordinals[i] = key.parts[i].ordinal;
        equal[i] = i < s->nequal ? pnode_over(p, s->equal[i], outer) : NULL;
    }
    s->equal = equal;
    s->cond = key_cond_bind(p, s->cond, outer);
    s->search = s->search != NULL ? search_bind(p, table, s->search, outer) : NULL;
}

static struct status *no_index(const struct rel *t)
{
    return status_new(INTERNAL, "table \"%s\" has no primary index", t->table->name);
}

/* A condition that has become key spans need not be tested again, but for a row that is locked: it
 * may have changed before the lock was granted, and READ COMMITTED tests it as it is then. The
 * columns of its own key are what they were. */
static bool is_settled(const struct rel *t, const struct scan *s, bool is_used)
{
    return is_used && (t->lock == LOCK_NONE || s->index->primary);
}

static bool has_subselect(const struct expr *e, int index)
{
    bool has = e->kind == EXPR_SUBPLAN && e->index == index;
    for (int i = 0; i < e->nargs && !has; i++) {
        has = has_subselect(e->args[i], index);
    }
    return has;
}

static bool has_branches(const struct expr *e)
{
    return expr_has_kind(e, EXPR_OR) || expr_has_kind(e, EXPR_AND) || expr_has_kind(e, EXPR_CASE) ||
           expr_has_kind(e, EXPR_COALESCE);
}

/* Whether e has a lazy sub-select that the keys of the path do not need. */
static bool waits_for_row(const struct planner *p, const struct access_request *q,
                          const struct access_path *path, const struct expr *e)
{
    bool does = e->kind == EXPR_SUBPLAN &&
                rel_is_lazy(p->q, p->q->subplans[e->index]->rel,
                            q->nconds == 1 && !has_branches(q->conds[0]) ? q->table : NULL);
    for (int i = 0; i < q->nconds && does && path->narrows != NULL; i++) {
        does = !path->narrows[i] || !has_subselect(q->conds[i], e->index);
    }
    for (int i = 0; i < e->nargs && !does; i++) {
        does = waits_for_row(p, q, path, e->args[i]);
    }
    return does;
}

bool path_can_push(const struct planner *p, const struct access_request *q,
                   const struct access_path *path, int i)
{
    const struct expr *cond = q->conds[i];
    /* PostgreSQL, too, tests a condition without a column before it reads a row. */
    return is_pushable_eagerly(p, cond) &&
           (!expr_has_kind(cond, EXPR_COLUMN) || !waits_for_row(p, q, path, cond));
}

/* A condition counts even if an index answers it, and its column is not decoded. */
static struct status *check_stale_columns(struct planner *p, const struct access_request *q)
{
    const struct rel *t = q->table;
    for (int i = 0; t->table->schema_id == p->env->temp_schema && i < (int)t->table->n_columns; i++) {
        bool is_read = needed_ordinal(p, t, i);
        for (int k = 0; !is_read && t->col_vars[i] >= 0 && k < q->nconds; k++) {
            is_read = expr_uses(q->conds[k], 1, &t->col_vars[i]);
        }
        TRY(is_read ? rules_admit_read(p->f, p->env, t->table, (uint32_t)i) : NULL);
    }
    return NULL;
}

/* The scan of the path with the table's own conditions: those that the shards cannot test are in a
 * filter above it. */
static struct pnode *path_node(struct planner *p, struct rel *t, const struct access_path *path,
                               int nconds, struct expr **conds, const struct pnode *outer)
{
    struct scan *s = path->scan;
    const struct access_request q = {.table = t, .nconds = nconds, .conds = conds};
    template_init(p, t, s);
    p->st = p->st != NULL ? p->st : check_stale_columns(p, &q);
    struct expr **pushed = ARENA_ARRAY(p->a, struct expr *, nconds + 1);
    struct expr **above = ARENA_ARRAY(p->a, struct expr *, nconds + 1);
    int npushed = 0, nabove = 0;
    bool has_call_above = false; /* It may guard the inlined calls after it. */
    for (int i = 0; i < nconds; i++) {
        if (is_settled(t, s, path->settled[i])) {
            continue;
        }
        /* A scan that locks must test all that it can. scan_can_lock() has seen to the lazy ones. */
        bool can_push = t->lock != LOCK_NONE ? is_pushable_eagerly(p, conds[i])
                                             : path_can_push(p, &q, path, i);
        if (can_push && !(has_call_above && expr_is_late(conds[i]))) {
            pushed[npushed++] = conds[i];
        } else {
            has_call_above |= expr_is_late(conds[i]);
            above[nabove++] = conds[i];
        }
    }
    struct layout l = scan_columns(p, t, s, npushed, pushed);
    scan_bind_keys(p, t, s, outer);
    s->filter = to_positions(p, conds_in_order(p, npushed, pushed), l.n, l.vars);
    s->filter = filter_comparisons_first(p->a, s->filter);
    s->needs_bind = s->filter != NULL && needs_bind(s->filter);
    if (!s->needs_bind) {
        s->fragment.filter = s->filter;
    }
    struct pnode *n = scan_node(p, s, l);
    if (nabove > 0) {
        n = pnode_new(p, P_FILTER, n);
        n->filter = to_positions(p, conds_in_order(p, nabove, above), l.n, l.vars);
        s->ngrouped = 0; /* the first row of a group may not pass */
    }
    return n;
}

struct status *physical_scan(struct planner *p, struct rel *t, int nconds, struct expr **conds,
                             struct order_wish *wish, struct pnode **out)
{
    if (table_is_partitioned(t->table)) {
        return append_scan(p, t, nconds, conds, wish, out);
    }
    struct access_request q = {
        .table = t, .nconds = nconds, .conds = conds, .wish = wish, .is_final = true};
    struct access_path path = access_path(p, &q);
    if (path.scan == NULL) {
        return no_index(t);
    }
    path.scan->rel = t;
    path.scan->nconds = nconds;
    path.scan->conds = conds;
    nearest_keep_conditions(p, &q, &path);
    if (path.scan->nkeys == 0 && path.scan->search == NULL) {
        path.scan->cond = contradiction_gates(p, nconds, conds);
    }
    *out = path_node(p, t, &path, nconds, conds, NULL);
    nearest_follow(p, &q, &path, *out);
    if (wish != NULL) {
        wish_answer(wish, path.presorted);
        if (t->lock == LOCK_NONE && wish->limit > 0 && (wish->n == 0 || path.presorted > 0)) {
            path.scan->pace = (int)fmin(ceil(fmax(wish->limit, path.taken)), BATCH_ROWS);
        }
    }
    return p->st;
}

struct pnode *physical_plain_scan(struct planner *p, struct rel *t, int nconds, struct expr **conds)
{
    struct access_path path = {.scan = ARENA_NEW(p->a, struct scan),
                               .settled = ARENA_ARRAY(p->estimates->a, bool, nconds + 1)};
    *path.scan = (struct scan){.table = t->table, .index = t->table->indexes[0], .alias = t->alias};
    return path_node(p, t, &path, nconds, conds, NULL);
}

bool scan_gives_columns(const struct pnode *scan, const struct rel *table, const struct expr *e)
{
    bool gives = true;
    for (int i = 0; i < table->nvars && gives; i++) {
        gives = layout_find(scan->ncols, scan->vars, table->vars[i]) >= 0 ||
                !uses_any(e, &(struct rel){.nvars = 1, .vars = &table->vars[i]});
    }
    return gives;
}

/* A lookup through a spatial index has one outer row at a time, so the shards can test its ties. */
static void push_ties(struct planner *p, const struct rel *t, const struct pnode *n,
                      const struct pnode *outer, int nties, struct expr **ties)
{
    bool may = n->kind == P_SCAN && search_is_spatial(n->scan->search);
    for (int i = 0; i < nties && may; i++) {
        may = is_pushable(p, ties[i]) && scan_gives_columns(n, t, ties[i]);
    }
    if (!may) {
        return;
    }
    int total = n->ncols + outer->ncols;
    int *vars = ARENA_ARRAY(p->a, int, total + 1);
    for (int i = 0; i < total; i++) {
        vars[i] = i < n->ncols ? n->vars[i] : outer->vars[i - n->ncols];
    }
    n->scan->search->ties = to_positions(p, conds_in_order(p, nties, ties), total, vars);
}

struct status *physical_lookup(struct planner *p, const struct rel *outer,
                               const struct pnode *outer_node, struct rel *inner, int nconds,
                               struct expr **conds, struct pnode **out)
{
    *out = NULL;
    struct rel *t = inner->kind == REL_FILTER ? inner->left : inner;
    if (t->kind != REL_TABLE) {
        return NULL;
    }
    if (table_is_partitioned(t->table)) {
        return append_lookup(p, outer, outer_node, inner, nconds, conds, out);
    }
    struct expr **ties = ARENA_ARRAY(p->a, struct expr *, nconds + 1);
    int own = inner->nconds, nties = 0;
    for (int i = 0; i < nconds; i++) {
        if (access_is_tie(conds[i], inner) && uses_any(conds[i], outer)) {
            ties[nties++] = conds[i];
        }
    }
    struct access_request q = access_lookup(p, inner, nties, ties);
    q.is_final = true;
    struct access_path path = q.nouter > 0 ? access_path(p, &q) : (struct access_path){0};
    struct scan *s = path.scan;
    if (s == NULL) {
        return NULL;
    }
    s->is_looked_up = true;
    s->lookups = outer_node->rows;
    /* For all outer rows together, as EXPLAIN ANALYZE counts them. */
    s->rows = fmax(outer_node->rows * fmin(s->rows, estimate_table(p, t->table).rows *
                                                        share_of(p, t, q.nconds, q.conds)),
                   1);
    s->cost = outer_node->rows * path.cost + path.shards * COST_CALL;
    p->estimates->dearest_scan = fmax(p->estimates->dearest_scan, outer_node->rows * path.cost);
    *out = path_node(p, t, &path, own, q.conds, outer_node);
    push_ties(p, t, *out, outer_node, nties, ties);
    return p->st;
}

/* ---- limits ---- */

/* The scan below plain projections, when nothing between drops or adds rows. */
static struct pnode *scan_below(struct pnode *n)
{
    while (n != NULL && n->kind == P_PROJECT) {
        n = n->left;
    }
    return n != NULL && (n->kind == P_SCAN || n->kind == P_APPEND) ? n : NULL;
}

bool push_limit(struct pnode *n, struct expr *limit, struct expr *offset)
{
    struct pnode *s = scan_below(n);
    if (s != NULL && s->kind == P_APPEND) {
        for (int i = 0; i < s->append->tree->nleaves; i++) {
            push_limit(s->append->inputs[i].node, limit, offset);
        }
        return true;
    }
    if (s == NULL || s->scan->fragment.naggs > 0 || s->scan->fragment.ngroups > 0 ||
        s->scan->fragment.nsort > 0 || s->scan->ngrouped > 0) {
        return false;
    }
    s->scan->limit = limit;
    s->scan->offset = offset;
    return true;
}

void push_topn(struct planner *p, struct pnode *sort)
{
    struct pnode *n = sort->left;
    while (n->kind == P_PROJECT && n->is_permutation) {
        n = n->left;
    }
    if (n->kind == P_APPEND && n->nsort == 0) {
        append_topn(p, sort, n->append);
    }
    if (n->kind != P_SCAN || n->scan->fragment.naggs > 0 || n->scan->fragment.ngroups > 0 ||
        n->scan->fragment.lock != LOCK_NONE || n->scan->ngrouped > 0 || n->scan->merged_by != 0) {
        return;
    }
    struct sort_key *keys = ARENA_ARRAY(p->a, struct sort_key, sort->nsort);
    for (int i = 0; i < sort->nsort; i++) {
        keys[i] = sort->sort[i];
        keys[i].column = layout_find(n->ncols, n->vars, sort->left->vars[sort->sort[i].column]);
        if (keys[i].column < 0 || keys[i].locale != NULL) {
            return;
        }
    }
    n->scan->fragment.sort = keys;
    n->scan->fragment.nsort = sort->nsort;
    n->scan->limit = sort->limit;
    n->scan->offset = sort->offset;
}

/* ---- partial aggregation ---- */

static bool agg_pushable(const struct planner *p, const struct rel *r)
{
    for (int i = 0; i < r->ngroups; i++) {
        if (!is_pushable(p, r->exprs[i])) {
            return false;
        }
    }
    for (int i = 0; i < r->naggs; i++) {
        const struct agg_call *c = &r->aggs[i];
        if (c->is_distinct || (c->filter != NULL && !is_pushable(p, c->filter))) {
            return false;
        }
        for (int k = 0; k < c->nargs; k++) {
            /* Arguments are computed for all rows, and may fail for those that FILTER keeps out. */
            bool is_safe = c->filter == NULL || strip_column(c->args[k]) != NULL ||
                           c->args[k]->kind == EXPR_CONST;
            if (!is_safe || !is_pushable(p, c->args[k])) {
                return false;
            }
        }
    }
    return !p->env->avoids_pushdown;
}

static struct expr *projected(struct planner *p, struct fragment *fr, struct expr *e,
                              const struct pnode *in)
{
    struct expr *x = to_positions(p, e, in->ncols, in->vars);
    fr->projections[fr->nprojections] = x;
    return expr_column(p->a, x->type, x->typmod, fr->nprojections++);
}

/* Results that depend on the order or the whole of the input are not made from parts. */
static bool is_mergeable(const struct agg_call *c)
{
    return !c->is_within && c->norder == 0 && c->func->agg->merge != NULL &&
           c->func->agg->save != NULL;
}

struct pnode *push_aggregate(struct planner *p, struct rel *agg, struct pnode *in)
{
    if (in->kind == P_APPEND) {
        return in->nsort == 0 ? append_aggregate(p, agg, in) : NULL;
    }
    if (in->kind != P_SCAN || in->scan->limit != NULL || in->scan->fragment.lock != LOCK_NONE ||
        agg->nsets > 0 || !agg_pushable(p, agg) || (agg->naggs == 0 && agg->ngroups == 0) ||
        (in->scan->is_point && in->rows <= 1) || in->scan->ngrouped > 0 ||
        in->scan->merged_by != 0) {
        return NULL;
    }
    int max = agg->ngroups;
    for (int i = 0; i < agg->naggs; i++) {
        if (!is_mergeable(&agg->aggs[i])) {
            return NULL;
        }
        max += agg->aggs[i].nargs + 1;
    }
    struct scan *s = in->scan;
    struct fragment *fr = &s->fragment;
    fr->projections = ARENA_ARRAY(p->a, struct expr *, max + 1);
    fr->aggs = ARENA_ARRAY(p->a, struct agg_call, agg->naggs + 1);
    fr->ngroups = agg->ngroups;
    fr->naggs = agg->naggs;
    for (int i = 0; i < agg->ngroups; i++) {
        projected(p, fr, agg->exprs[i], in);
    }
    for (int i = 0; i < agg->naggs; i++) {
        fr->aggs[i] = agg->aggs[i];
        fr->aggs[i].args = ARENA_ARRAY(p->a, struct expr *, agg->aggs[i].nargs + 1);
        for (int k = 0; k < agg->aggs[i].nargs; k++) {
            fr->aggs[i].args[k] = projected(p, fr, agg->aggs[i].args[k], in);
        }
        if (agg->aggs[i].filter != NULL) {
            fr->aggs[i].filter = projected(p, fr, agg->aggs[i].filter, in);
        }
    }
    for (int i = 0; i < fr->nprojections; i++) {
        s->needs_bind |= needs_bind(fr->projections[i]);
    }
    if (s->needs_bind) {
        fr->filter = NULL;
    }
    struct pnode *n = pnode_new(p, P_SCAN, NULL);
    n->scan = s;
    n->ncols = agg->ngroups + agg->naggs;
    n->vars = agg->vars;
    n->types = ARENA_ARRAY(p->a, type_oid, n->ncols + 1);
    for (int i = 0; i < n->ncols; i++) {
        n->types[i] = i < agg->ngroups ? p->q->vars[agg->vars[i]].type : TYPE_BYTEA;
    }
    n->rows = estimate_rel(p, agg);
    return n;
}
