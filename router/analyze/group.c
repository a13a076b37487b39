/*
 * GROUP BY: expressions, grouping sets, and what stands above a grouping: it is rewritten so that it
 * uses the grouping's results only; what cannot be is PostgreSQL's 42803.
 *
 * ROLLUP and CUBE are short for GROUPING SETS; several of them in one clause mean every combination.
 * The grouping gives the number of a row's set, from which GROUPING() takes its value.
 */
#include "select.h"

#include "analyze/expr/comparable.h"
#include "analyze/expr/record.h"
#include "catalog/derived/primary_keys.h"
#include "sql/array.h"
#include "analyze/parse/trace.h"

enum { GROUPING_SETS_MAX = 4096, CUBE_MAX = 12 };
enum { INT4_PLUS = 177, ARRAY_SUBSCRIPT = 12020 }; /* functions */

/* With sets a group's column may be NULL where the column that it is made from is not: it is another
 * one. */
static int group_var(struct select_state *q, const struct expr *e)
{
    struct query *qy = q->z->q;
    if (e->kind != EXPR_COLUMN) {
        return query_var_of(qy, "group", e);
    }
    if (!q->has_sets) {
        return e->index;
    }
    int v = query_var_of(qy, qy->vars[e->index].name, e);
    qy->vars[v].table_oid = qy->vars[e->index].table_oid;
    qy->vars[v].attnum = qy->vars[e->index].attnum;
    return v;
}

/* Returns its number. */
static int group_add(struct select_state *q, struct expr *e)
{
    for (int i = 0; i < q->ngroups; i++) {
        if (expr_equal(q->groups[i], e)) {
            return i;
        }
    }
    if (q->ngroups == q->groups_cap) {
        int cap = q->groups_cap == 0 ? 8 : q->groups_cap * 2;
        struct expr **es = ARENA_ARRAY(q->z->a, struct expr *, cap);
        int *vars = ARENA_ARRAY(q->z->a, int, cap);
        if (q->ngroups > 0) {
            memcpy(es, q->groups, sizeof(*es) * (size_t)q->ngroups);
            memcpy(vars, q->group_vars, sizeof(*vars) * (size_t)q->ngroups);
        }
        q->groups = es;
        q->group_vars = vars;
        q->groups_cap = cap;
    }
    q->groups[q->ngroups] = e;
    q->group_vars[q->ngroups] = group_var(q, e);
    return q->ngroups++;
}

static struct status *group_expr(struct select_state *q, const PgQuery__Node *n, int *out)
{
    struct analyzer *z = q->z;
    int i;
    TRY(by_position(q, n, "GROUP BY", &i));
    const char *name = i < 0 ? plain_name(n) : NULL;
    if (name != NULL) { /* a column of FROM comes before an output name */
        int var;
        TRY(scope_find(z, q->sc, name, n->column_ref->location, &var));
        if (var < 0) {
            TRY(by_output_name(q, name, "GROUP BY", n->column_ref->location, &i));
        }
    }
    struct expr *e;
    if (i >= 0) {
        e = q->t.exprs[i];
        TRY(window_refuse(z, q->sc, e, "42P20", "window functions are not allowed in GROUP BY"));
        const struct expr *agg = srf_aggregate(q->sc, e);
        if (agg != NULL) {
            return at(
                z, status_sql(INVALID, "42803", "aggregate functions are not allowed in GROUP BY"),
                agg->location);
        }
    } else {
        q->sc->place = "GROUP BY";
        struct status *st = analyze_expr(z, q->sc, n, &e);
        q->sc->place = NULL;
        TRY(st);
        TRY(coerce_unknown(z, &e));
    }
    if (e->type == TYPE_UNKNOWN) {
        TRY(coerce_unknown(z, &q->t.exprs[i]));
        e = q->t.exprs[i];
    }
    TRY(at(z, comparable_check(z->env, z->a, e->type, false), e->location));
    *out = group_add(q, e);
    return NULL;
}

/* ---- grouping sets ---- */

static struct status *set_add(struct select_state *q, struct set_list *l, int n, const int *groups)
{
    if (l->n == GROUPING_SETS_MAX) {
        return status_sql(LIMIT, "54001", "too many grouping sets present (maximum %d)",
                          GROUPING_SETS_MAX);
    }
    if ((l->n & (l->n - 1)) == 0) {
        struct group_set *grown = ARENA_ARRAY(q->z->a, struct group_set, l->n == 0 ? 1 : l->n * 2);
        if (l->n > 0) {
            memcpy(grown, l->sets, sizeof(*grown) * (size_t)l->n);
        }
        l->sets = grown;
    }
    struct group_set *s = &l->sets[l->n++];
    s->groups = ARENA_ARRAY(q->z->a, int, n + 1);
    for (int i = 0; i < n; i++) {
        bool known = false;
        for (int k = 0; k < s->n; k++) {
            known |= s->groups[k] == groups[i];
        }
        if (!known) {
            s->groups[s->n++] = groups[i];
        }
    }
    return NULL;
}

/* An expression or a list of them: one set. */
static struct status *simple_set(struct select_state *q, const PgQuery__Node *n,
                                 struct group_set *out)
{
    bool is_row = n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR;
    int count = is_row ? (int)n->row_expr->n_args : 1;
    out->n = 0;
    out->groups = ARENA_ARRAY(q->z->a, int, count + 1);
    for (int i = 0; i < count; i++) {
        TRY(group_expr(q, is_row ? n->row_expr->args[i] : n, &out->groups[out->n++]));
    }
    return NULL;
}

/* All elements, then without the last, and so on; or every selection of them. */
static struct status *expand(struct select_state *q, const PgQuery__GroupingSet *gs, bool is_cube,
                             struct set_list *out)
{
    int n = (int)gs->n_content, total = 0;
    if (is_cube && n > CUBE_MAX) {
        return at(q->z, status_sql(LIMIT, "54011", "CUBE is limited to %d elements", CUBE_MAX),
                  gs->location);
    }
    struct group_set *items = ARENA_ARRAY(q->z->a, struct group_set, n + 1);
    for (int i = 0; i < n; i++) {
        TRY(simple_set(q, gs->content[i], &items[i]));
        total += items[i].n;
    }
    int *groups = ARENA_ARRAY(q->z->a, int, total + 1);
    for (int k = is_cube ? (1 << n) - 1 : n; k >= 0; k--) {
        int m = 0;
        for (int i = 0; i < n; i++) {
            bool has = is_cube ? (k >> i & 1) != 0 : i < k;
            for (int j = 0; has && j < items[i].n; j++) {
                groups[m++] = items[i].groups[j];
            }
        }
        TRY(set_add(q, out, m, groups));
    }
    return NULL;
}

static struct status *sets_of(struct select_state *q, const PgQuery__Node *n, struct set_list *out)
{
    TRY(analyze_stack_check());
    if (n->node_case != PG_QUERY__NODE__NODE_GROUPING_SET) {
        struct group_set one;
        TRY(simple_set(q, n, &one));
        return set_add(q, out, one.n, one.groups);
    }
    const PgQuery__GroupingSet *gs = n->grouping_set;
    switch ((int)gs->kind) {
    case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_EMPTY:
        return set_add(q, out, 0, NULL);
    case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_ROLLUP:
        return expand(q, gs, false, out);
    case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_CUBE:
        return expand(q, gs, true, out);
    default:
        for (size_t i = 0; i < gs->n_content; i++) {
            TRY(sets_of(q, gs->content[i], out));
        }
        return NULL;
    }
}

/* Every set of x together with every set of y. */
static struct status *cross(struct select_state *q, const struct set_list *x,
                            const struct set_list *y, struct set_list *out)
{
    *out = (struct set_list){0};
    int *groups = ARENA_ARRAY(q->z->a, int, q->ngroups * 2 + 1);
    for (int i = 0; i < x->n; i++) {
        for (int k = 0; k < y->n; k++) {
            const struct group_set *a = &x->sets[i], *b = &y->sets[k];
            memcpy(groups, a->groups, sizeof(int) * (size_t)a->n);
            memcpy(groups + a->n, b->groups, sizeof(int) * (size_t)b->n);
            TRY(set_add(q, out, a->n + b->n, groups));
        }
    }
    return NULL;
}

static bool in_set(const struct group_set *s, int group)
{
    for (int i = 0; i < s->n; i++) {
        if (s->groups[i] == group) {
            return true;
        }
    }
    return false;
}

static bool same_sets(const struct group_set *x, const struct group_set *y)
{
    bool same = x->n == y->n;
    for (int i = 0; same && i < x->n; i++) {
        same = in_set(y, x->groups[i]);
    }
    return same;
}

static void drop_repeated(struct set_list *l)
{
    int n = 0;
    for (int i = 0; i < l->n; i++) {
        bool known = false;
        for (int k = 0; k < n; k++) {
            known |= same_sets(&l->sets[k], &l->sets[i]);
        }
        if (!known) {
            l->sets[n++] = l->sets[i];
        }
    }
    l->n = n;
}

struct status *group_clause(struct select_state *q)
{
    const PgQuery__SelectStmt *s = q->s;
    for (size_t i = 0; i < s->n_group_clause; i++) {
        const PgQuery__Node *n = s->group_clause[i];
        q->has_sets |= n->node_case == PG_QUERY__NODE__NODE_GROUPING_SET &&
                       n->grouping_set->kind != PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_EMPTY;
    }
    for (size_t i = 0; i < s->n_group_clause; i++) {
        struct set_list one = {0}, all;
        TRY(sets_of(q, s->group_clause[i], &one));
        if (!q->has_sets) {
            continue;
        }
        if (i > 0) {
            TRY(cross(q, &q->sets, &one, &all));
            one = all;
        }
        q->sets = one;
    }
    if (s->group_distinct) {
        drop_repeated(&q->sets);
    }
    if (q->has_sets) {
        q->set_var = query_var(q->z->q, "?set?", TYPE_INT4, -1);
    }
    return NULL;
}

/* Whether every row has a value of the group. */
static bool is_common(const struct select_state *q, int group)
{
    for (int i = 0; i < q->sets.n; i++) {
        if (!in_set(&q->sets.sets[i], group)) {
            return false;
        }
    }
    return true;
}

/* ---- GROUPING() ---- */

/* Bit by bit, the last argument lowest: whether the set does without it. */
static int32_t missing(const struct select_state *q, const struct grouping *g, int set)
{
    int32_t bits = 0;
    for (int i = 0; i < g->nargs; i++) {
        int group = 0;
        while (!expr_equal(q->groups[group], g->args[i])) {
            group++;
        }
        bits = bits * 2 + (q->has_sets && !in_set(&q->sets.sets[set], group) ? 1 : 0);
    }
    return bits;
}

static struct status *check_groupings(struct select_state *q)
{
    const struct scope *sc = q->sc;
    for (int i = 0; i < sc->ngroupings; i++) {
        for (int k = 0; k < sc->groupings[i].nargs; k++) {
            const struct expr *e = sc->groupings[i].args[k];
            int group = 0;
            while (group < q->ngroups && !expr_equal(q->groups[group], e)) {
                group++;
            }
            if (group == q->ngroups) {
                return at(q->z,
                          status_sql(INVALID, "42803",
                                     "arguments to GROUPING must be grouping expressions of the "
                                     "associated query level"),
                          e->location);
            }
        }
    }
    return NULL;
}

/* The call's value by the row's set: (ARRAY[...])[set + 1]. */
static struct expr *grouping_value(struct select_state *q, const struct grouping *g)
{
    struct arena *a = q->z->a;
    if (!q->has_sets) {
        return expr_const(a, TYPE_INT4, datum_int(0));
    }
    struct datum *values = ARENA_ARRAY(a, struct datum, q->sets.n + 1);
    for (int i = 0; i < q->sets.n; i++) {
        values[i] = datum_int(missing(q, g, i));
    }
    struct expr **sum = ARENA_ARRAY(a, struct expr *, 2), **args = ARENA_ARRAY(a, struct expr *, 2);
    sum[0] = query_column(q->z->q, q->set_var);
    sum[1] = expr_const(a, TYPE_INT4, datum_int(1));
    args[0] = expr_const(a, TYPE_INT4_ARRAY, array_build(a, TYPE_INT4, values, q->sets.n));
    args[1] = expr_call(a, func_by_id(INT4_PLUS), TYPE_INT4, 2, sum);
    return expr_call(a, func_by_id(ARRAY_SUBSCRIPT), TYPE_INT4, 2, args);
}

/* ---- expressions above the grouping ---- */

static bool is_grouped(const struct select_state *q, int var)
{
    for (int g = 0; g < q->ngroups; g++) {
        if (q->groups[g]->kind == EXPR_COLUMN && q->groups[g]->index == var && is_common(q, g)) {
            return true;
        }
    }
    return false;
}

/* Whether the grouping has all of the table's primary key: then its other columns are decided too.
 */
static bool key_is_grouped(const struct select_state *q, const struct rel *table)
{
    const Sherd__V1__TableDesc *t = table->table;
    const Sherd__V1__IndexDesc *pk =
        t->n_indexes == 0 || t->hidden_primary_key ? NULL : t->indexes[0];
    for (size_t i = 1; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (ix->primary_later && ix->without_overlaps &&
            ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER) {
            pk = ix;
        }
    }
    if (pk == NULL) {
        return false;
    }
    for (size_t i = 0; i < pk->n_columns; i++) {
        if (!is_grouped(q, table->col_vars[pk->columns[i]->ordinal])) {
            return false;
        }
    }
    return true;
}

/* The same for the system catalog in FROM that has this column, if there is one. */
static bool catalog_key_is_grouped(const struct select_state *q, int var)
{
    for (int i = 0; i < q->sc->nitems; i++) {
        const struct rel *scan = q->sc->items[i]->rel;
        if (scan == NULL || scan->kind != REL_SYSTEM || !rel_has_var(scan, var)) {
            continue;
        }
        int key[SYSTEM_KEY_COLUMNS_MAX];
        int n = system_primary_key(scan->system, key);
        bool has_all = n > 0;
        for (int k = 0; k < n; k++) {
            has_all &= is_grouped(q, scan->vars[key[k]]);
        }
        return has_all;
    }
    return false;
}

/* *out_column: what the item calls the column. */
static const char *item_name_of(const struct scope *sc, int var, const char **out_column)
{
    for (int i = 0; i < sc->nitems; i++) {
        bool is_join = sc->items[i]->is_nameless && sc->items[i]->source == NULL;
        for (int c = 0; c < sc->items[i]->ncols && !is_join; c++) {
            if (sc->items[i]->vars[c] == var) {
                *out_column = sc->items[i]->cols[c];
                return sc->items[i]->name;
            }
        }
    }
    return NULL;
}

/* What a column of JOIN ... USING is made of, where it is not just that of one side; else NULL. */
static struct expr *merged_value(const struct select_state *q, int var)
{
    const char *name;
    if (item_name_of(q->sc, var, &name) != NULL) {
        return NULL;
    }
    for (const struct rel *r = q->rel; r != NULL;
         r = r->right != NULL && rel_has_var(r->right, var) ? r->right : r->left) {
        for (int i = 0; r->kind == REL_PROJECT && i < r->nvars; i++) {
            if (r->vars[i] == var && r->exprs[i]->kind != EXPR_COLUMN) {
                return r->exprs[i];
            }
        }
    }
    return NULL;
}

/* GROUP BY t: fields of t, and t IS NULL, have become its columns. NULL: it is not one of those. */
static struct expr *field_of_group(struct select_state *q, const struct expr *column)
{
    for (int i = 0; i < q->ngroups; i++) {
        const struct expr *row = q->groups[i];
        if (row->kind == EXPR_CASE && row->nargs == 2 && srf_find(q->sc, column->index) != NULL) {
            row = row->args[1]; /* the row of a set-returning function, unless that is padded */
        }
        bool is_row =
            row->kind == EXPR_CALL && (row->func->id == ROW_MAKE || row->func->id == RECORD_MAKE);
        for (int k = 0; is_row && k < row->nargs; k++) {
            if (expr_equal(row->args[k], column)) {
                return row_field(q->z, query_column(q->z->q, q->group_vars[i]), k, column->type,
                                 column->typmod);
            }
        }
    }
    return NULL;
}

static struct expr *group_map(void *ctx, const struct expr *e);

/* Its arguments are the left side of IN or ANY, then the outer columns that it uses. */
static struct expr *group_subselect(struct select_state *q, const struct expr *e)
{
    struct analyzer *z = q->z;
    struct expr *out = expr_copy(z->a, e);
    int first_outer = e->nargs - z->q->subplans[e->index]->nouter;
    for (int i = 0; i < e->nargs && q->st == NULL; i++) {
        q->in_subselect = i >= first_outer;
        out->args[i] = expr_map(z->a, e->args[i], group_map, q);
    }
    q->in_subselect = false;
    return out;
}

static struct status *not_grouped(const struct select_state *q, int var)
{
    const char *name = q->z->q->vars[var].name, *item = item_name_of(q->sc, var, &name);
    name = item != NULL ? arena_printf(q->z->a, "%s.%s", item, name) : name;
    if (q->in_subselect) {
        return status_sql(INVALID, "42803",
                          "subquery uses ungrouped column \"%s\" from outer query", name);
    }
    return status_sql(INVALID, "42803",
                      "column \"%s\" must appear in the GROUP BY clause or be used in an "
                      "aggregate function",
                      name);
}

static struct expr *group_map(void *ctx, const struct expr *e)
{
    struct select_state *q = ctx;
    struct analyzer *z = q->z;
    if (q->st != NULL) {
        return expr_null(z->a, e->type, e->typmod);
    }
    for (int i = 0; i < q->ngroups; i++) {
        if (expr_equal(e, q->groups[i])) {
            struct expr *c = query_column(z->q, q->group_vars[i]);
            c->location = e->location;
            return c;
        }
    }
    if (e->kind != EXPR_COLUMN) {
        return e->kind == EXPR_SUBPLAN ? group_subselect(q, e) : NULL;
    }
    struct expr *same = expr_copy(z->a, e);
    for (int i = 0; i < q->sc->naggs; i++) {
        if (q->sc->agg_vars[i] == e->index) {
            return same;
        }
    }
    for (int i = 0; i < q->sc->nouter; i++) {
        if (q->sc->outer[i] == e->index) {
            return same;
        }
    }
    for (int i = 0; i < q->sc->nwindow_calls; i++) {
        if (q->sc->window_calls[i].var == e->index) {
            return same;
        }
    }
    for (int i = 0; i < q->sc->ngroupings; i++) {
        if (q->sc->groupings[i].var == e->index) {
            return grouping_value(q, &q->sc->groupings[i]);
        }
    }
    const struct srf *set = srf_find(q->sc, e->index);
    if (set != NULL) {
        return set->is_grouped ? srf_after_groups(z, q->sc, e) : same;
    }
    const struct var *v = &z->q->vars[e->index];
    if (v->table != NULL ? key_is_grouped(q, v->table) : catalog_key_is_grouped(q, e->index)) {
        if (v->table != NULL) {
            trace_key(z, v->table->table);
        }
        int group = group_add(q, same);
        for (int i = 0; i < q->sets.n; i++) {
            struct group_set *in = &q->sets.sets[i];
            int *groups = ARENA_ARRAY(z->a, int, in->n + 1);
            memcpy(groups, in->groups, sizeof(int) * (size_t)in->n);
            groups[in->n++] = group;
            in->groups = groups;
        }
        return query_column(z->q, q->group_vars[group]);
    }
    struct expr *merged = merged_value(q, e->index);
    if (merged != NULL) {
        return expr_map(z->a, merged, group_map, q);
    }
    struct expr *field = field_of_group(q, e);
    if (field != NULL) {
        return field;
    }
    q->st = at(z, not_grouped(q, e->index), e->location);
    return same;
}

/* The arguments in front of WITHIN GROUP belong to the group. */
static struct status *direct_args(struct select_state *q)
{
    for (int i = 0; i < q->sc->naggs; i++) {
        struct agg_call *c = &q->sc->aggs[i];
        for (int k = 0; c->is_within && k < c->nargs; k++) {
            c->args[k] = expr_map(q->z->a, c->args[k], group_map, q);
        }
        if (q->st != NULL) {
            return status_detail(
                q->st,
                "Direct arguments of an ordered-set aggregate must use only grouped columns.");
        }
    }
    return NULL;
}

static bool *const *set_columns(struct select_state *q)
{
    bool **sets = ARENA_ARRAY(q->z->a, bool *, q->sets.n + 1);
    for (int i = 0; i < q->sets.n; i++) {
        sets[i] = ARENA_ARRAY(q->z->a, bool, q->ngroups + 1);
        for (int k = 0; k < q->sets.sets[i].n; k++) {
            sets[i][q->sets.sets[i].groups[k]] = true;
        }
    }
    return sets;
}

struct status *group_rels(struct select_state *q)
{
    struct analyzer *z = q->z;
    struct scope *sc = q->sc;
    TRY(check_groupings(q));
    if (!sc->has_agg && q->s->n_group_clause == 0 && q->having == NULL) {
        return NULL;
    }
    int nkeys = q->ngroups; /* group_map() may add more. */
    struct expr **keys = srf_expand_keys(q, sc, nkeys, q->groups);
    for (int i = 0; i < q->t.n; i++) {
        q->t.exprs[i] = expr_map(z->a, q->t.exprs[i], group_map, q);
    }
    for (int i = 0; i < sc->nsrfs; i++) { /* grows: group_map() may ask for copies */
        if (!sc->srfs[i].is_grouped) {
            struct expr *e = expr_map(z->a, sc->srfs[i].e, group_map, q);
            sc->srfs[i].e = e;
        }
    }
    window_map(z, sc, group_map, q);
    if (q->having != NULL) {
        q->having = expr_map(z->a, q->having, group_map, q);
    }
    TRY(q->st);
    TRY(direct_args(q));
    for (int i = 0; i < nkeys; i++) {
        q->groups[i] = keys[i];
    }
    struct rel *agg = rel_new(z->q, REL_AGG, q->rel);
    agg->ngroups = q->ngroups;
    agg->nexprs = q->ngroups;
    agg->exprs = q->groups;
    agg->naggs = sc->naggs;
    agg->aggs = sc->aggs;
    agg->nsets = q->sets.n;
    agg->sets = set_columns(q);
    agg->nvars = 0;
    agg->vars = ARENA_ARRAY(z->a, int, q->ngroups + sc->naggs + 2);
    for (int i = 0; i < q->ngroups; i++) {
        agg->vars[agg->nvars++] = q->group_vars[i];
    }
    if (q->has_sets) {
        agg->vars[agg->nvars++] = q->set_var;
    }
    for (int i = 0; i < sc->naggs; i++) {
        agg->vars[agg->nvars++] = sc->agg_vars[i];
    }
    q->rel = rel_filter(z->q, agg, q->having);
    return NULL;
}
