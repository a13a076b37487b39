/*
 * MERGE: a join of the source with the target, which keeps the unmatched rows of a side if a WHEN clause
 * asks for them. The first clause that fits a row tells what is done (exec/write/merge.c).
 */
#include "dml.h"

#include "analyze/expr/record.h"
#include "analyze/parse/new_words.h"
#include "returning.h"
#include "select.h"
#include "view.h"

static enum merge_match match_of(const PgQuery__MergeWhenClause *w)
{
    switch (w->match_kind) {
    case PG_QUERY__MERGE_MATCH_KIND__MERGE_WHEN_MATCHED:
        return MERGE_MATCHED;
    case PG_QUERY__MERGE_MATCH_KIND__MERGE_WHEN_NOT_MATCHED_BY_SOURCE:
        return MERGE_NO_SOURCE;
    default:
        return MERGE_NO_TARGET;
    }
}

static enum plan_tag tag_of(const PgQuery__MergeWhenClause *w)
{
    switch (w->command_type) {
    case PG_QUERY__CMD_TYPE__CMD_INSERT:
        return PLAN_INSERT;
    case PG_QUERY__CMD_TYPE__CMD_UPDATE:
        return PLAN_UPDATE;
    case PG_QUERY__CMD_TYPE__CMD_DELETE:
        return PLAN_DELETE;
    default:
        return PLAN_SELECT; /* DO NOTHING */
    }
}

/* Gives `head` the actions, with only their kinds. */
static struct status *list_actions(struct analyzer *z, const PgQuery__MergeStmt *s,
                                   struct dml *head)
{
    bool is_closed[MERGE_MATCH_KINDS] = {false};
    head->actions = ARENA_ARRAY(z->a, struct merge_action, s->n_merge_when_clauses + 1);
    for (size_t i = 0; i < s->n_merge_when_clauses; i++) {
        const PgQuery__MergeWhenClause *w = s->merge_when_clauses[i]->merge_when_clause;
        if (is_closed[match_of(w)]) {
            return status_sql(INVALID, "42601",
                              "unreachable WHEN clause specified after unconditional WHEN clause");
        }
        is_closed[match_of(w)] = w->condition == NULL;
        head->actions[head->nactions++] =
            (struct merge_action){.match = match_of(w), .tag = tag_of(w)};
    }
    return NULL;
}

static bool has_action_for(const struct dml *d, enum merge_match match)
{
    bool found = false;
    for (int i = 0; i < d->nactions; i++) {
        found |= d->actions[i].match == match;
    }
    return found;
}

static struct status *insert_action(struct analyzer *z, struct scope *sc, struct dml *d,
                                    const PgQuery__MergeWhenClause *w, struct merge_action *out)
{
    const PgQuery__InsertStmt columns = {
        .n_cols = w->n_target_list, .cols = w->target_list, .override = w->override};
    struct insert_state in = {
        .z = z, .d = d, .s = &columns, .t = view_target_face(z, d), .sc = sc};
    const PgQuery__List *values = &(PgQuery__List){.n_items = w->n_values, .items = w->values};
    TRY(values_spread(z, sc, &values));
    int n = (int)values->n_items;
    out->row = ARENA_ARRAY(z->a, struct expr *, d->ncolumns + 1);
    TRY(check_view_defaults(&in));
    TRY(row_defaults(z, in.t, 0, NULL, NULL, out->row));
    if (n == 0) { /* DEFAULT VALUES */
        return NULL;
    }
    TRY(insert_columns(&in));
    TRY(insert_count(&in, n, n > in.ncols ? node_location(values->items[in.ncols]) : -1));
    sc->place = sc->srf_place = "MERGE";
    struct status *st = insert_row(&in, n, values->items, out->row);
    sc->place = sc->srf_place = NULL;
    return st;
}

static struct status *action(struct analyzer *z, struct scope *sc, struct dml *d,
                             const PgQuery__MergeWhenClause *w, struct merge_action *out)
{
    if (w->condition != NULL) {
        TRY(analyze_cond(z, sc, w->condition, "WHEN", &out->cond));
    }
    if (out->tag == PLAN_UPDATE) {
        struct dml sets = *d;
        TRY(set_list(z, sc, &sets, w->target_list, w->n_target_list));
        out->nsets = sets.nsets;
        out->sets = sets.sets;
    }
    return out->tag == PLAN_INSERT ? insert_action(z, sc, d, w, out) : NULL;
}

static struct status *check_target(struct analyzer *z, const PgQuery__RangeVar *rv)
{
    const Sherd__V1__TableDesc *t;
    const struct system_table *sys;
    TRY(source_find(z, rv, &t, &sys));
    if (sys == NULL && t->materialized != 0) {
        return status_detail(
            status_sql(UNSUPPORTED, "0A000", "cannot execute MERGE on relation \"%s\"", t->name),
            "This operation is not supported for materialized views.");
    }
    return NULL;
}

/* Adds a column that is never NULL to one side of the join. Returns its var. */
static struct expr *add_marker(struct analyzer *z, struct rel **side)
{
    *side = rel_widen(z->q, *side, 1);
    struct expr *marker = expr_const(z->a, TYPE_BOOL, datum_bool(true));
    return query_column(z->q, rel_add_column(z->q, *side, "?row?", marker));
}

static bool has_barrier(const struct view_target *v)
{
    return v != NULL && (v->view->security_barrier || has_barrier(v->below));
}

/* `sc` has the target, and behind it the items of the source. */
static struct status *join_sides(struct analyzer *z, struct scope *sc, struct dml *d,
                                 const PgQuery__Node *condition, struct rel *source,
                                 struct rel *target, struct rel **out, struct expr **out_on)
{
    bool keeps_source = has_action_for(d, MERGE_NO_TARGET);
    bool keeps_target = has_action_for(d, MERGE_NO_SOURCE);
    struct expr *on, *shown = NULL;
    TRY(view_target_where(z, d->view, &shown));
    target = rel_filter(z->q, target, shown);
    d->target_marker = table_has_view(d->table) ? add_marker(z, &target) : NULL;
    d->source_marker = keeps_target ? add_marker(z, &source) : NULL;
    enum join_kind kind = keeps_source ? JOIN_LEFT : JOIN_INNER;
    if (keeps_target) {
        kind = keeps_source ? JOIN_FULL : JOIN_RIGHT;
    }
    *out = rel_join(z->q, kind, source, target);
    items_joined(sc, *out, 1, sc->nitems, sc->nitems);
    TRY(analyze_cond(z, sc, condition, "JOIN/ON", &on));
    TRY(has_barrier(d->view) ? view_target_where(z, d->view, &on) : NULL);
    rel_add_cond(z->q, *out, on);
    *out_on = on;
    return NULL;
}

/* A copy of the scope in which the items before `first` cannot be used. */
static struct scope *scope_from(struct analyzer *z, const struct scope *sc, int first)
{
    struct scope *s = scope_new(z, sc->parent);
    *s = *sc;
    s->first = first;
    return s;
}

/* A copy of the scope with the target last, which is the order of RETURNING *. */
static struct scope *target_last(struct analyzer *z, const struct scope *sc)
{
    struct scope *s = scope_from(z, sc, 0);
    s->items = ARENA_ARRAY(z->a, struct nsitem *, sc->nitems);
    s->items_cap = sc->nitems;
    for (int i = 0; i < sc->nitems; i++) {
        s->items[i] = sc->items[(i + 1) % sc->nitems];
    }
    return s;
}

static struct status *add_source(struct analyzer *z, struct scope *sc, const PgQuery__MergeStmt *s,
                                 struct rel **out)
{
    const char *target = sc->items[0]->name;
    struct scope *from = scope_new(z, sc->parent); /* the source does not see the target */
    from->nctes = sc->nctes;
    from->ctes = sc->ctes;
    TRY(analyze_from(z, from, &s->source_relation, 1, out));
    for (int i = 0; i < from->nitems; i++) {
        if (!from->items[i]->is_nameless && strcmp(from->items[i]->name, target) == 0) {
            return status_detail(
                status_sql(INVALID, "42712", "name \"%s\" specified more than once", target),
                "The name is used both as MERGE target table and data source.");
        }
        TRY(scope_add(z, sc, from->items[i], -1));
    }
    return NULL;
}

struct status *merge_stmt(struct analyzer *z, struct scope *parent, const PgQuery__MergeStmt *s,
                          struct dml **out)
{
    struct scope *sc = scope_new(z, parent);
    struct dml head = {.tag = PLAN_MERGE};
    TRY(list_actions(z, s, &head));
    if (s->with_clause != NULL && s->with_clause->recursive) {
        return status_sql(INVALID, "42601", "WITH RECURSIVE is not supported for MERGE statement");
    }
    struct nsitem *target;
    struct rel *self, *source, *join;
    TRY(analyze_with(z, sc, s->with_clause));
    TRY(check_target(z, s->relation));
    TRY(open_target(z, &head, s->relation, out, &self, &target));
    struct dml *d = *out;
    d->row_vars = d->old_vars;
    TRY(scope_add(z, sc, target, s->relation->location));
    TRY(add_source(z, sc, s, &source));
    struct expr *on;
    TRY(join_sides(z, sc, d, s->join_condition, source, self, &join, &on));

    struct scope *both = target_last(z, sc);
    struct scope *seen[MERGE_MATCH_KINDS] = {
        [MERGE_MATCHED] = sc,
        [MERGE_NO_TARGET] = scope_from(z, sc, 1),
        [MERGE_NO_SOURCE] = scope_from(z, both, sc->nitems - 1)};
    for (int i = 0; i < d->nactions; i++) {
        TRY(action(z, seen[d->actions[i].match], d, s->merge_when_clauses[i]->merge_when_clause,
                   &d->actions[i]));
    }
    if (s->n_returning_list > 0) {
        d->action_name = query_column(z->q, query_var(z->q, "merge_action", TYPE_TEXT, -1));
        both->merged = d;
        TRY(returning_list(z, both, d, target, s->returning_list, s->n_returning_list));
    }
    d->block = (struct block){.rel = join, .nouts = join->nvars, .outs = join->vars};
    return NULL;
}
