/* See nearest.h. */
#include "nearest.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "catalog/partition.h"
#include "catalog/vector_index.h"
#include "index_use.h"
#include "outline/outline.h"
#include "rewrite.h"
#include "search.h"

/* The planner may not know how large a table is, so a spatial index gets at least this budget. */
#define SPATIAL_BUDGET_MIN (100 * COST_CALL)

static enum vector_metric metric_of(const struct expr *e)
{
    return e->kind == EXPR_CALL && e->nargs == 2 ? vector_metric_of(e->func) : METRIC_NONE;
}

static bool is_spatial_distance(const struct expr *e)
{
    return e->kind == EXPR_CALL && spatial_use_of(e->func) == SPATIAL_DISTANCE;
}

static bool has_distance(const struct expr *e)
{
    bool has = metric_of(e) != METRIC_NONE;
    for (int i = 0; i < e->nargs && !has; i++) {
        has = has_distance(e->args[i]);
    }
    return has;
}

/* ---- the sort ---- */

/* The input of the join that alone has the key's columns, if each of its rows can be joined
 * without the others. */
static struct rel *side_with_key(const struct rel *join, const struct expr *key)
{
    bool is_left = uses_any(key, join->left);
    if (is_left == uses_any(key, join->right) || join->join == JOIN_RIGHT ||
        join->join == JOIN_FULL) {
        return NULL;
    }
    if (is_left) {
        return join->left;
    }
    return join->join == JOIN_INNER && !join->is_lateral ? join->right : NULL;
}

static bool is_tested_in_shards(const struct planner *p, const struct rel *filter)
{
    bool is = filter->left->kind == REL_TABLE;
    for (int i = 0; i < filter->nconds && is; i++) {
        is = is_pushable(p, filter->conds[i]);
    }
    return is;
}

/* The way from a sort down to the table that its first key is computed from. */
struct key_trace {
    struct planner *p;
    struct nearest_order order;
    struct expr *window_key; /* what a window on the way is ordered by; or NULL */
};

static void trace_columns(struct key_trace *t, const struct rel *r, struct expr *const *exprs)
{
    t->order.key = expr_substitute(t->p, t->order.key, r->nvars, r->vars, exprs);
    if (t->window_key != NULL) {
        t->window_key = expr_substitute(t->p, t->window_key, r->nvars, r->vars, exprs);
    }
}

static bool is_one_row(const struct rel *r)
{
    switch (r->kind) {
    case REL_PROJECT:
        return is_one_row(r->left);
    case REL_VALUES:
        return r->nrows == 1;
    case REL_SRF: /* This may be a scalar function in FROM. */
        return r->left->kind == REL_ONE && r->nexprs == 1 && r->nvars == 1 && !r->with_ordinality &&
               (r->exprs[0]->kind != EXPR_CALL || r->exprs[0]->func->class != FUNC_SET);
    default:
        return r->kind == REL_ONE;
    }
}

/* A join with one row of constants, as in WITH q AS (SELECT $1::vector), only names them. */
static void trace_constants(struct key_trace *t, const struct rel *r)
{
    if (r->kind == REL_JOIN && r->join == JOIN_INNER && !r->is_lateral) {
        trace_constants(t, r->left);
        trace_constants(t, r->right);
    } else if (is_one_row(r)) {
        for (; r != NULL && r->kind != REL_ONE; r = r->left) {
            trace_columns(t, r, r->kind == REL_VALUES ? r->rows[0] : r->exprs);
        }
    }
}

/* The rank of a row depends only on those before it, so later ones can be left out. */
static bool only_ranks(const struct key_trace *t, const struct rel *window)
{
    bool does = t->window_key == NULL && window->nkeys == 0 && window->nsorts == 1 &&
                window->sorts[0].is_desc == t->order.is_desc &&
                window->sorts[0].nulls_first == t->order.nulls_first;
    for (int i = 0; i < window->naggs && does; i++) {
        const struct func_def *f = window->aggs[i].func;
        does = f->routine_id == 0 &&
               (strcmp(f->name, "row_number") == 0 || strcmp(f->name, "rank") == 0 ||
                strcmp(f->name, "dense_rank") == 0);
    }
    return does;
}

/* The input of r to go on with, or NULL if r needs all of its rows. */
static struct rel *trace_step(struct key_trace *t, const struct rel *r)
{
    switch (r->kind) {
    case REL_PROJECT:
        trace_columns(t, r, r->exprs);
        return r->left;
    case REL_FILTER:
        t->order.is_direct &= is_tested_in_shards(t->p, r);
        return r->left;
    case REL_JOIN:
        t->order.is_direct = false;
        trace_constants(t, r);
        return side_with_key(r, t->order.key);
    case REL_WINDOW:
        if (!only_ranks(t, r)) {
            return NULL;
        }
        t->window_key = query_column(t->p->q, r->sorts[0].var);
        return r->left;
    default:
        return r->kind == REL_SORT ? r->left : NULL;
    }
}

struct nearest_order *nearest_order_of(struct planner *p, struct rel *sort)
{
    if (sort->nsorts == 0 || p->q->vars[sort->sorts[0].var].type != TYPE_FLOAT8) {
        return NULL;
    }
    struct key_trace t = {.p = p,
                          .order = {.key = query_column(p->q, sort->sorts[0].var),
                                    .is_desc = sort->sorts[0].is_desc,
                                    .nulls_first = sort->sorts[0].nulls_first,
                                    .is_direct = true}};
    struct rel *r = sort->left;
    while (r != NULL && r->kind != REL_TABLE) {
        r = trace_step(&t, r);
    }
    const struct expr *key = t.order.key;
    t.order.is_spatial = is_spatial_distance(key);
    /* A search among vectors is approximate, so a later pass could not continue an earlier one. */
    bool is_served =
        t.order.is_spatial || (has_distance(key) && !sort->gives_all_rows && is_pushable(p, key));
    /* The input may run several times, so nothing in it may have effects. */
    if (r == NULL || r->lock != LOCK_NONE || !is_served || !uses_any(key, r) ||
        (t.window_key != NULL && !expr_equal(t.window_key, key)) ||
        rel_has_effects(p->q, sort->left)) {
        return NULL;
    }
    t.order.table = r;
    t.order.is_direct &= is_pushable(p, key);
    return memcpy(ARENA_NEW(p->a, struct nearest_order), &t.order, sizeof(t.order));
}

/* ---- the index ---- */

static bool is_indexed_value(struct planner *p, const struct rel *table,
                             const Sherd__V1__IndexColumn *column, const struct expr *e)
{
    uint32_t ordinal = column->ordinal;
    if (table->table->columns[ordinal]->is_virtual) {
        return index_expr_is(p, table, ordinal, e);
    }
    e = strip_column(e);
    return e != NULL && e->index == table->col_vars[ordinal];
}

/* Which operand of the distance is searched for, if the index serves it; otherwise -1. */
static int searched_operand(struct planner *p, const struct access_request *q,
                            const Sherd__V1__IndexDesc *ix, const struct expr *key)
{
    const struct rel *table = q->table;
    if (!index_is_vector(ix) || vector_index_space(table->table, ix).metric != metric_of(key) ||
        (ix->replaces_oid != 0 &&
         partition_index(p->env->catalog, table->table, ix->replaces_oid) == NULL)) {
        return -1;
    }
    for (int side = 0; side < 2; side++) {
        if (!uses_any(key->args[1 - side], table) &&
            is_indexed_value(p, table, ix->columns[0], key->args[side]) &&
            index_has_rows(p, table, ix, q->nconds, q->conds)) {
            return 1 - side;
        }
    }
    return -1;
}

/* Of several, it takes a trained one with short lists. */
static void choose_vector_index(struct planner *p, const struct access_request *q,
                                const struct expr *key, struct nearest_scan *out)
{
    const Sherd__V1__TableDesc *t = q->table->table;
    double best_crowding = INFINITY;
    for (size_t i = 1; i < t->n_indexes && metric_of(key) != METRIC_NONE; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        int operand = searched_operand(p, q, ix, key);
        struct tree_facts facts = {0};
        double crowding = vector_index_facts(t, ix, &facts) ? facts.crowding : INFINITY;
        if (operand >= 0 && (crowding <= best_crowding || ix->replaces_oid != 0)) {
            out->index = ix;
            best_crowding = crowding;
            out->value = key->args[operand];
        }
    }
}

static bool takes_spatial_index(struct planner *p, const struct access_request *q,
                                const struct expr *key, const Sherd__V1__IndexDesc *ix,
                                struct nearest_scan *out)
{
    for (size_t column = 0; ix->inverted && column < ix->n_columns; column++) {
        for (int side = 0; side < 2; side++) {
            if (index_term_class(q->table->table, ix, column) == &terms_of_spatial &&
                !uses_any(key->args[1 - side], q->table) &&
                is_indexed_value(p, q->table, ix->columns[column], key->args[side]) &&
                index_has_rows(p, q->table, ix, q->nconds, q->conds)) {
                out->index = ix;
                out->column = column;
                out->value = key->args[1 - side];
                return true;
            }
        }
    }
    return false;
}

/* Sets the index, and the value over vars, if an index serves the key. */
static bool choose_index(struct planner *p, const struct access_request *q, const struct expr *key,
                         struct nearest_scan *out)
{
    const Sherd__V1__TableDesc *t = q->table->table;
    choose_vector_index(p, q, key, out);
    for (size_t i = 1; i < t->n_indexes && is_spatial_distance(key); i++) {
        if (takes_spatial_index(p, q, key, t->indexes[i], out) && index_is_partial(out->index)) {
            break; /* It has fewer rows that the filter drops. */
        }
    }
    if (out->index != NULL && !outline_choice(p, OUTLINE_NEAREST, q->table, true)) {
        out->index = NULL;
    }
    return out->index != NULL;
}

bool nearest_has_index(struct planner *p, struct rel *r, const struct order_wish *wish)
{
    struct access_request q = {.table = rel_table(r), .nconds = r->nconds, .conds = r->conds};
    struct nearest_scan x = {0};
    return q.table != NULL && wish->n > 0 && wish->limit > 0 && !wish->sorts[0].is_desc &&
           choose_index(p, &q, wish_key(p, wish, 0), &x) && !uses_any(x.value, r);
}

static bool is_one_less(const struct expr *e, const struct expr *key)
{
    return expr_is_op(e, "-") && e->args[0]->kind == EXPR_CONST && !e->args[0]->value.is_null &&
           e->args[0]->type == TYPE_FLOAT8 && e->args[0]->value.f == 1 &&
           expr_equal(e->args[1], key);
}

/* Looks for "distance < x" and "1 - distance > x", and their variants. */
static void find_radius(struct planner *p, const struct access_request *q, struct nearest_scan *x)
{
    for (int i = 0; i < q->nconds && x->radius == NULL; i++) {
        const struct expr *c = q->conds[i];
        bool is_less = expr_is_op(c, "<") || expr_is_op(c, "<=");
        if (!is_less && !expr_is_op(c, ">") && !expr_is_op(c, ">=")) {
            continue;
        }
        struct expr *small = c->args[is_less ? 0 : 1];
        struct expr *large = c->args[is_less ? 1 : 0];
        x->is_similarity = is_one_less(large, x->order->key);
        struct expr *limit = x->is_similarity ? small : large;
        if ((x->is_similarity || expr_equal(small, x->order->key)) && !uses_any(limit, q->table) &&
            (limit->type == TYPE_FLOAT8 || limit->type == TYPE_FLOAT4) && is_pushable(p, limit)) {
            x->radius = pnode_over(p, limit, NULL);
        }
    }
}

/* Looks for ST_DWithin() of the indexed value. Whether it has the same center shows only when the plan
 * runs, because equal literals may have become different parameters. */
static void find_spatial_radius(struct planner *p, const struct access_request *q,
                                struct nearest_scan *x)
{
    for (int i = 0; i < q->nconds && x->radius == NULL; i++) {
        const struct expr *c = spatial_condition(p, q->conds[i]);
        if (c == NULL || spatial_use_of(c->func) != SPATIAL_WITHIN || expr_is_volatile(c)) {
            continue;
        }
        int own = uses_any(c->args[1], q->table);
        if (is_indexed_value(p, q->table, x->index->columns[x->column], c->args[own]) &&
            !uses_any(c->args[1 - own], q->table) && !uses_any(c->args[2], q->table)) {
            x->center = pnode_over(p, c->args[1 - own], NULL);
            x->radius = pnode_over(p, c->args[2], NULL);
        }
    }
}

/* ---- the scan ---- */

static struct pnode *scan_in(struct pnode *node)
{
    return node->kind == P_FILTER ? node->left : node;
}

/* A copy of the scan that gives the columns of `like` and then the key, and sorts by that. */
static struct pnode *with_key(struct planner *p, const struct pnode *scan, const struct pnode *like,
                              const struct nearest_order *o)
{
    struct pnode *n = memcpy(ARENA_NEW(p->a, struct pnode), scan, sizeof(*n));
    n->scan = memcpy(ARENA_NEW(p->a, struct scan), scan->scan, sizeof(*n->scan));
    n->scan->needs_bind = true;
    n->ncols = like->ncols + 1;
    n->types = ARENA_ARRAY(p->a, type_oid, n->ncols);
    struct fragment *fr = &n->scan->fragment;
    fr->nprojections = n->ncols;
    fr->projections = ARENA_ARRAY(p->a, struct expr *, n->ncols);
    for (int c = 0; c < like->ncols; c++) {
        int from = layout_find(scan->ncols, scan->vars, like->vars[c]);
        n->types[c] = like->types[c];
        fr->projections[c] = from >= 0 ? expr_column(p->a, like->types[c], -1, from)
                                       : expr_null(p->a, like->types[c], -1);
    }
    n->types[like->ncols] = TYPE_FLOAT8;
    fr->projections[like->ncols] = pnode_over(p, o->key, scan);
    fr->nsort = 1;
    fr->sort = ARENA_NEW(p->a, struct sort_key);
    *fr->sort = (struct sort_key){like->ncols, TYPE_FLOAT8, o->is_desc, o->nulls_first, NULL};
    return n;
}

static bool is_searched(const struct planner *p, const struct rel *table)
{
    return p->nearest != NULL && p->nearest->table->vars == table->vars;
}

void nearest_keep_conditions(struct planner *p, const struct access_request *q,
                             struct access_path *path)
{
    if (!is_searched(p, q->table)) {
        return;
    }
    bool *settled = ARENA_ARRAY(p->a, bool, q->nconds + 1);
    for (int i = 0; i < q->nconds; i++) {
        settled[i] = path->settled[i] && is_pushable(p, q->conds[i]);
    }
    path->settled = settled;
}

static double exact_cost(struct planner *p, const struct access_path *path,
                         const struct nearest_scan *x)
{
    const struct scan *s = path->scan;
    if (x->order->is_spatial) {
        return fmax(path->cost + s->rows * COST_SPATIAL_TEST,
                    s->nkeys == 0 ? SPATIAL_BUDGET_MIN : 0);
    }
    struct tree_facts facts = {0};
    double rows = fmax(estimate_table(p, s->table).rows, 1);
    bool is_trained = vector_index_facts(s->table, x->index, &facts);
    /* The index may know of more rows than the statistics do. */
    return path->cost * (is_trained ? fmax(facts.rows / rows, 1) : 1);
}

void nearest_follow(struct planner *p, const struct access_request *q,
                    const struct access_path *path, struct pnode *node)
{
    struct nearest_order *o = p->nearest;
    struct pnode *scan = scan_in(node);
    struct scan *s = scan->scan;
    if (!is_searched(p, q->table) || s->is_point || path->presorted > 0 || s->ngrouped > 0 ||
        s->merged_by != 0 || !scan_gives_columns(scan, q->table, o->key)) {
        return;
    }
    struct nearest_scan *x = ARENA_NEW(p->a, struct nearest_scan);
    x->order = o;
    if (!o->is_desc && !o->nulls_first) {
        choose_index(p, q, o->key, x);
    }
    if (x->index == NULL && !o->is_direct) {
        return;
    }
    x->exact = with_key(p, scan, scan, o);
    if (x->index != NULL) {
        x->exact_cost = exact_cost(p, path, x);
        x->value = pnode_over(p, x->value, NULL);
        struct pnode *plain = physical_plain_scan(p, q->table, q->nconds, q->conds);
        x->by_keys = with_key(p, scan_in(plain), scan, o);
        /* A distance can fail, so it must not be computed for a row that the filter hides. */
        x->is_on_router = o->is_spatial && (plain->kind == P_FILTER || !is_pushable(p, o->key));
        x->router_filter = plain->kind == P_FILTER ? plain->filter : NULL;
        (o->is_spatial ? find_spatial_radius : find_radius)(p, q, x);
    }
    s->nearest = x;
    o->is_used = true;
}
