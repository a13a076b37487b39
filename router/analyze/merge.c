/*
 * MERGE: the source's rows, each with the target's rows that the condition finds, or without one. The
 * first WHEN clause that fits a row tells what is done (exec/merge.c).
 */
#include "dml.h"

#include "catalog/inherit.h"
#include "rights.h"
#include "select.h"
#include "trace.h"
#include "view.h"

static bool is_matched(const PgQuery__MergeWhenClause *w)
{
    return w->match_kind == PG_QUERY__MERGE_MATCH_KIND__MERGE_WHEN_MATCHED;
}

static struct status *unreachable(const PgQuery__MergeStmt *s)
{
    bool is_closed[2] = {false, false};
    for (size_t i = 0; i < s->n_merge_when_clauses; i++) {
        const PgQuery__MergeWhenClause *w = s->merge_when_clauses[i]->merge_when_clause;
        if (w->match_kind == PG_QUERY__MERGE_MATCH_KIND__MERGE_WHEN_NOT_MATCHED_BY_SOURCE) {
            return status_new(UNSUPPORTED, "WHEN NOT MATCHED BY SOURCE is not supported");
        }
        int k = is_matched(w) ? 1 : 0;
        if (is_closed[k]) {
            return status_sql(INVALID, "42601",
                              "unreachable WHEN clause specified after unconditional WHEN clause");
        }
        is_closed[k] = w->condition == NULL;
    }
    return NULL;
}

static struct status *insert_action(struct analyzer *z, struct scope *sc, struct dml *d,
                                    const PgQuery__MergeWhenClause *w, struct merge_action *out)
{
    const PgQuery__InsertStmt columns = {
        .n_cols = w->n_target_list, .cols = w->target_list, .override = w->override};
    struct insert_state in = {.z = z, .d = d, .s = &columns, .t = d->table, .sc = sc};
    const PgQuery__List *values = &(PgQuery__List){.n_items = w->n_values, .items = w->values};
    TRY(values_spread(z, sc, &values));
    int n = (int)values->n_items;
    out->row = ARENA_ARRAY(z->a, struct expr *, d->ncolumns + 1);
    TRY(row_defaults(z, d->table, 0, NULL, NULL, out->row));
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
    out->is_matched = is_matched(w);
    if (w->condition != NULL) {
        TRY(analyze_cond(z, sc, w->condition, "WHEN", &out->cond));
    }
    struct dml sets = *d;
    switch ((int)w->command_type) {
    case PG_QUERY__CMD_TYPE__CMD_INSERT:
        out->tag = PLAN_INSERT;
        return insert_action(z, sc, d, w, out);
    case PG_QUERY__CMD_TYPE__CMD_UPDATE:
        out->tag = PLAN_UPDATE;
        TRY(set_list(z, sc, &sets, w->target_list, w->n_target_list));
        out->nsets = sets.nsets;
        out->sets = sets.sets;
        return NULL;
    case PG_QUERY__CMD_TYPE__CMD_DELETE:
        out->tag = PLAN_DELETE;
        return NULL;
    default:
        out->tag = PLAN_SELECT; /* DO NOTHING */
        return NULL;
    }
}

static struct status *merge_target(struct analyzer *z, const PgQuery__RangeVar *rv,
                                   const Sherd__V1__TableDesc **out)
{
    const struct system_table *sys;
    TRY(source_find(z, rv, out, &sys));
    if (sys == NULL && (*out)->view_sql != NULL && (*out)->view_sql[0] != '\0') {
        return status_detail(status_sql(UNSUPPORTED, "0A000",
                                        "cannot execute MERGE on relation \"%s\"", (*out)->name),
                             "This operation is not supported for views.");
    }
    return target_table(z, rv, out);
}

/* Rows without a match have no columns of the target. */
static struct scope *source_scope(struct analyzer *z, const struct scope *sc)
{
    struct scope *s = scope_new(z, sc->parent);
    *s = *sc;
    s->first = 1;
    return s;
}

struct status *merge_stmt(struct analyzer *z, struct scope *parent, const PgQuery__MergeStmt *s,
                          struct dml **out)
{
    const PgQuery__RangeVar *rv = s->relation;
    const Sherd__V1__TableDesc *t;
    struct scope *sc = scope_new(z, parent);
    TRY(unreachable(s));
    if (s->n_returning_list > 0) {
        return status_new(UNSUPPORTED, "MERGE with RETURNING is not supported");
    }
    if (s->with_clause != NULL && s->with_clause->recursive) {
        return status_sql(INVALID, "42601", "WITH RECURSIVE is not supported for MERGE statement");
    }
    TRY(analyze_with(z, sc, s->with_clause));
    TRY(merge_target(z, rv, &t));
    TRY(rv->inh ? family_make(z->env, z->a, &t) : NULL);
    struct dml *d = *out = dml_new(z, PLAN_MERGE, t);
    struct nsitem *target;
    const char *alias = rv->alias != NULL ? rv->alias->aliasname : arena_strdup(z->a, rv->relname);
    struct rel *self = table_rel(z, t, alias, &target), *source;
    d->old_vars = d->row_vars = self->col_vars;
    rights_of_target(z, target, d);
    target = source_item(z, target);
    trace_target(z, rv, rv, target, t);
    struct scope *from = scope_new(z, parent); /* the source does not see the target */
    from->nctes = sc->nctes;
    from->ctes = sc->ctes;
    TRY(analyze_from(z, from, &s->source_relation, 1, &source));
    TRY(scope_add(z, sc, target, rv->location));
    for (int i = 0; i < from->nitems; i++) {
        if (!from->items[i]->is_nameless && strcmp(from->items[i]->name, target->name) == 0) {
            return status_detail(
                status_sql(INVALID, "42712", "name \"%s\" specified more than once", target->name),
                "The name is used both as MERGE target table and data source.");
        }
        TRY(scope_add(z, sc, from->items[i], -1));
    }
    self->is_only = !rv->inh;
    bool has_unmatched = false;
    for (size_t i = 0; i < s->n_merge_when_clauses; i++) {
        has_unmatched |= !is_matched(s->merge_when_clauses[i]->merge_when_clause);
    }
    struct rel *join = rel_join(z->q, has_unmatched ? JOIN_LEFT : JOIN_INNER, source, self);
    struct expr *on;
    TRY(analyze_cond(z, sc, s->join_condition, "JOIN/ON", &on));
    rel_add_cond(z->q, join, on);
    d->block = (struct block){.rel = join, .nouts = join->nvars, .outs = join->vars};
    d->actions = ARENA_ARRAY(z->a, struct merge_action, s->n_merge_when_clauses + 1);
    struct scope *unmatched = source_scope(z, sc);
    for (size_t i = 0; i < s->n_merge_when_clauses; i++) {
        const PgQuery__MergeWhenClause *w = s->merge_when_clauses[i]->merge_when_clause;
        TRY(action(z, is_matched(w) ? sc : unmatched, d, w, &d->actions[d->nactions++]));
    }
    return NULL;
}
