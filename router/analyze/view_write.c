/*
 * INSERT, UPDATE, DELETE and MERGE through a view that selects from one table, or from one such view.
 *
 * The statement becomes one on the table. Each column of the view is a var that no rel has: it
 * stands for an expression over the table's row (var.computed), which is the old row in WHERE and
 * the new one in RETURNING, as for the table itself. A view's condition is analyzed anew for each
 * use, because the planner takes sub-selects apart.
 */
#include "view.h"

#include "catalog/derived/identity_column.h"
#include "catalog/inherit.h"
#include "analyze/expr/record.h"
#include "rights.h"
#include "analyze/routine/triggers.h"

#define NOT_UPDATABLE(views) "Views " views " are not automatically updatable."
#define NO_SINGLE_SOURCE NOT_UPDATABLE("that do not select from a single table or view")

static const char *obstacle_in_clauses(const PgQuery__SelectStmt *s)
{
    int from = s->n_from_clause == 1 ? (int)s->from_clause[0]->node_case : 0;
    return s->n_distinct_clause > 0   ? NOT_UPDATABLE("containing DISTINCT")
           : s->n_group_clause > 0    ? NOT_UPDATABLE("containing GROUP BY")
           : s->having_clause != NULL ? NOT_UPDATABLE("containing HAVING")
           : s->larg != NULL          ? NOT_UPDATABLE("containing UNION, INTERSECT, or EXCEPT")
           : s->with_clause != NULL   ? NOT_UPDATABLE("containing WITH")
           : s->limit_count != NULL || s->limit_offset != NULL
               ? NOT_UPDATABLE("containing LIMIT or OFFSET")
           : from == PG_QUERY__NODE__NODE_RANGE_TABLE_SAMPLE
               ? NOT_UPDATABLE("containing TABLESAMPLE")
           : from != PG_QUERY__NODE__NODE_RANGE_VAR ? NO_SINGLE_SOURCE
                                                    : NULL;
}

static bool makes_change(const struct dml *d, enum plan_tag change)
{
    bool found = d->tag == change;
    for (int i = 0; i < d->nactions; i++) {
        found |= d->actions[i].tag == change;
    }
    return found;
}

/* The statement's first kind of change for which the view has, or lacks, an INSTEAD OF trigger.
 * PLAN_SELECT if there is none. */
static enum plan_tag first_change(const Sherd__V1__TableDesc *view, const struct dml *d,
                                  bool has_trigger)
{
    for (int i = 0; i < (d->tag == PLAN_MERGE ? d->nactions : 1); i++) {
        enum plan_tag tag = d->tag == PLAN_MERGE ? d->actions[i].tag : d->tag;
        if (tag != PLAN_SELECT && view_has_instead_trigger(view, tag) == has_trigger) {
            return tag;
        }
    }
    return PLAN_SELECT;
}

bool view_triggers_take(const Sherd__V1__TableDesc *view, const struct dml *d)
{
    return first_change(view, d, false) == PLAN_SELECT;
}

static struct status *refuse(const struct dml *d, struct view_target *v, const char *obstacle)
{
    v->obstacle = obstacle;
    if (obstacle == NULL) {
        return NULL;
    }
    enum plan_tag tag = d->tag == PLAN_MERGE ? first_change(v->view, d, false) : d->tag;
    const char *verb = tag == PLAN_INSERT   ? "insert into"
                       : tag == PLAN_UPDATE ? "update"
                                            : "delete from";
    return status_hint(
        status_detail(status_sql(INVALID, "55000", "cannot %s view \"%s\"", verb, v->view->name),
                      "%s", obstacle),
        "Write to the tables behind it, or provide an INSTEAD OF %s trigger.",
        trigger_event_name(trigger_event_of(tag)));
}

static struct status *refuse_some_triggers(const struct dml *d, const Sherd__V1__TableDesc *view)
{
    if (d->tag != PLAN_MERGE || first_change(view, d, true) == PLAN_SELECT) {
        return NULL;
    }
    return status_hint(
        status_detail(status_new(UNSUPPORTED, "cannot merge into view \"%s\"", view->name),
                      "It has INSTEAD OF triggers for some of the actions, but not for all."),
        "Provide the missing triggers, or drop the others.");
}

/* ---- columns ---- */

/* Whether the expression is the column xmin of the table, which has no descriptor. */
static bool is_row_version(const struct query *q, const struct expr *e)
{
    const struct rel *t = e->kind == EXPR_COLUMN ? q->vars[e->index].table : NULL;
    return t != NULL && t->table != NULL && version_var(t->col_vars, t->table) == e->index;
}

static struct view_column column_behind(struct analyzer *z, const struct dml *d,
                                        const struct view_target *v, size_t i, const struct expr *e)
{
    struct view_column own = {.view = v->view->name, .name = v->view->columns[i]->name};
    const struct nsitem *from = v->scope->items[0];
    for (size_t k = 0; v->below != NULL && k < v->below->view->n_columns; k++) {
        if (expr_equal(e, z->q->vars[from->vars[k]].computed)) {
            return v->below->columns[k];
        }
    }
    if (e->kind == EXPR_COLUMN && !is_row_version(z->q, e) &&
        (z->q->vars[e->index].table != NULL || (v->below == NULL && table_has_view(d->table)))) {
        const Sherd__V1__ColumnDesc *c = d->table->columns[z->q->vars[e->index].ordinal];
        own.base = table_is_hidden(d->table, c) ? NULL : c;
    }
    return own;
}

static struct status *lay_columns(struct analyzer *z, const struct dml *d, struct view_target *v,
                                  struct block *out)
{
    const PgQuery__SelectStmt *s = v->query;
    struct scope *sc = v->scope;
    struct target_list l = {0};
    TRY(analyze_windows(z, sc, s->window_clause, s->n_window_clause));
    TRY(analyze_targets(z, sc, s->target_list, s->n_target_list, &l));
    TRY(refuse(d, v,
               sc->has_agg             ? NOT_UPDATABLE("that return aggregate functions")
               : sc->nwindow_calls > 0 ? NOT_UPDATABLE("that return window functions")
               : sc->nsrfs > 0         ? NOT_UPDATABLE("that return set-returning functions")
               : l.n != (int)v->view->n_columns
                   ? NOT_UPDATABLE("whose table has gained columns under their \"*\"")
                   : NULL));
    *out = (struct block){.nouts = l.n, .names = l.names, .outs = ARENA_ARRAY(z->a, int, l.n + 1)};
    v->columns = ARENA_ARRAY(z->a, struct view_column, l.n + 1);
    bool has_plain = !makes_change(d, PLAN_INSERT) && !makes_change(d, PLAN_UPDATE);
    for (int i = 0; i < l.n; i++) {
        TRY(coerce_unknown(z, &l.exprs[i]));
        const struct view_column *c = &v->columns[i];
        v->columns[i] = column_behind(z, d, v, (size_t)i, l.exprs[i]);
        has_plain |= c->base != NULL || c->view != v->view->name;
        out->outs[i] = query_var_of(z->q, l.names[i], l.exprs[i]);
        z->q->vars[out->outs[i]].computed = l.exprs[i];
        z->q->vars[out->outs[i]].ordinal = c->base != NULL ? (int)c->base->ordinal : -1;
    }
    return refuse(d, v, has_plain ? NULL : NOT_UPDATABLE("that have no updatable columns"));
}

struct status *view_target_column(const struct dml *d, size_t ordinal,
                                  const Sherd__V1__ColumnDesc **out)
{
    const struct view_column *c = &d->view->columns[ordinal];
    const char *verb = d->tag == PLAN_INSERT  ? "insert into"
                       : d->tag == PLAN_MERGE ? "merge into"
                                              : "update";
    *out = c->base;
    return c->base != NULL
               ? NULL
               : status_detail(
                     status_new(UNSUPPORTED, "cannot %s column \"%s\" of view \"%s\"", verb,
                                c->name, c->view),
                     "View columns that are not columns of their base relation are not updatable.");
}

static void put_defaults(const struct view_target *v, Sherd__V1__TableDesc *face)
{
    if (v->below != NULL) {
        put_defaults(v->below, face);
    }
    for (size_t i = 0; i < v->view->n_columns; i++) {
        if (v->columns[i].base != NULL && v->view->columns[i]->has_default) {
            Sherd__V1__ColumnDesc *c = face->columns[v->columns[i].base->ordinal];
            c->has_default = true;
            c->default_sql = v->view->columns[i]->default_sql;
        }
    }
}

const Sherd__V1__TableDesc *view_target_face(struct analyzer *z, const struct dml *d)
{
    const struct view_target *v = d->view;
    if (v == NULL) {
        return d->table;
    }
    Sherd__V1__TableDesc *face = ARENA_NEW(z->a, Sherd__V1__TableDesc);
    *face = *d->table;
    face->name = v->view->name;
    face->parent_id = 0; /* Its columns get other names, so they take their parent's identity now. */
    face->columns = ARENA_ARRAY(z->a, Sherd__V1__ColumnDesc *, face->n_columns + 1);
    for (size_t i = 0; i < face->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = face->columns[i] = ARENA_NEW(z->a, Sherd__V1__ColumnDesc);
        *c = *d->table->columns[i];
        const Sherd__V1__ColumnDesc *source = identity_column(z->env, d->table, c);
        c->identity = source->identity;
        c->sequence_id = source->sequence_id;
        c->has_default = source->has_default;
        c->default_sql = source->default_sql;
        c->name = table_is_hidden(d->table, c) ? c->name : arena_strdup(z->a, "");
    }
    const Sherd__V1__TableDesc *known = source_face(z, v->view);
    for (size_t i = v->view->n_columns; i-- > 0;) {
        if (v->columns[i].base != NULL) {
            face->columns[v->columns[i].base->ordinal]->name = known->columns[i]->name;
        }
    }
    put_defaults(v, face);
    return face;
}

struct proposed {
    struct query *q;
    const struct dml *d;
};

static struct expr *to_proposed(void *ctx, const struct expr *e)
{
    const struct proposed *p = ctx;
    if (is_row_version(p->q, e)) { /* A proposed row has none, and the planner refuses its use. */
        return NULL;
    }
    return e->kind == EXPR_COLUMN ? query_column(p->q, p->d->row_vars[p->q->vars[e->index].ordinal])
                                  : NULL;
}

int excluded_var(struct analyzer *z, const struct dml *d, int var)
{
    const struct var v = z->q->vars[var];
    if (v.computed == NULL) {
        return d->row_vars[v.ordinal];
    }
    struct proposed p = {z->q, d};
    var = query_var_of(z->q, v.name, query_column(z->q, var));
    z->q->vars[var].computed = expr_map(z->a, expr_copy(z->a, v.computed), to_proposed, &p);
    return var;
}

/* ---- conditions ---- */

/* *out NULL: it has none. */
static struct status *condition(struct analyzer *z, const struct view_target *v, struct expr **out)
{
    struct view_outside outside = {0};
    *out = NULL;
    if (v->query->where_clause == NULL) {
        return NULL;
    }
    TRY(view_enter(z, v->view, &outside));
    z->rights_view = v->rights;
    struct status *st = analyze_cond(z, v->scope, v->query->where_clause, "WHERE", out);
    view_leave(z, &outside);
    return st;
}

/* What could tell of a row by an error looks only at those that the view has. */
static struct status *guard(struct analyzer *z, const struct view_target *v, struct expr **io_cond)
{
    struct expr *e = *io_cond, *all = NULL;
    if (e->kind == EXPR_AND) {
        for (int i = 0; i < e->nargs; i++) {
            TRY(guard(z, v, &e->args[i]));
        }
    } else if (!expr_is_leakproof(e)) {
        TRY(view_target_where(z, v, &all));
        *io_cond = all != NULL ? expr_guarded(z->a, all, e) : e;
    }
    return NULL;
}

struct status *view_target_where(struct analyzer *z, const struct view_target *v,
                                 struct expr **io_cond)
{
    for (; v != NULL; v = v->below) {
        struct expr *own;
        TRY(v->view->security_barrier && *io_cond != NULL ? guard(z, v, io_cond) : NULL);
        TRY(condition(z, v, &own));
        *io_cond = expr_and(z->a, own, *io_cond);
    }
    return NULL;
}

/* The innermost view is asked first. */
static struct status *add_checks(struct analyzer *z, struct dml *d)
{
    bool is_cascaded = false;
    for (const struct view_target *v = d->view; v != NULL; v = v->below) {
        struct expr *cond = NULL;
        is_cascaded |= v->view->check_option == CHECK_OPTION_CASCADED;
        TRY(is_cascaded || v->view->check_option == CHECK_OPTION_LOCAL ? condition(z, v, &cond)
                                                                       : NULL);
        if (cond != NULL) {
            struct view_check *c = ARENA_NEW(z->a, struct view_check);
            *c = (struct view_check){d->view_checks, v->view->name, cond, false};
            d->view_checks = c;
        }
    }
    return NULL;
}

struct status *view_target_conflicts(struct analyzer *z, struct dml *d)
{
    for (const struct view_target *v = d->view; v != NULL; v = v->below) {
        struct expr *cond = NULL;
        TRY(condition(z, v, &cond));
        if (cond != NULL) {
            struct view_check *c = ARENA_NEW(z->a, struct view_check);
            *c = (struct view_check){d->view_checks, v->view->name, cond, true};
            d->view_checks = c;
        }
    }
    return NULL;
}

/* ---- from the view down to the table ---- */

static struct status *descend(struct analyzer *z, struct dml *d, const Sherd__V1__TableDesc *view,
                              struct view_target **out, struct rel **out_rel,
                              struct nsitem **out_item);

static struct status *open_query(struct analyzer *z, struct dml *d, struct view_target *v,
                                 struct rel **out_rel, struct block *out)
{
    const PgQuery__RangeVar *rv = v->query->from_clause[0]->range_var;
    const Sherd__V1__TableDesc *t = NULL;
    const struct system_table *sys = NULL;
    struct nsitem *it = NULL;
    TRY(source_find(z, rv, &t, &sys));
    if (t == NULL || t->materialized != 0) {
        return refuse(d, v, NO_SINGLE_SOURCE);
    }
    if (!z->ignores_triggers && table_has_view(t) && view_triggers_take(t, d)) {
        TRY(instead_target_open(z, d, t, out_rel, &it));
    } else if (table_has_view(t)) {
        TRY(descend(z, d, t, &v->below, out_rel, &it));
    } else {
        TRY(rv->inh && d->tag != PLAN_INSERT ? family_make(z->env, z->a, &t) : NULL);
        d->table = t;
        d->ncolumns = (int)t->n_columns;
        *out_rel = table_rel(z, t, t->name, &it);
        (*out_rel)->is_only = !rv->inh;
        rights_of_target(z, it, d);
    }
    v->rights = z->rights_view;
    v->scope = scope_new(z, NULL);
    TRY(source_add(z, v->scope, it, rv));
    return lay_columns(z, d, v, out);
}

static struct status *descend(struct analyzer *z, struct dml *d, const Sherd__V1__TableDesc *view,
                              struct view_target **out, struct rel **out_rel,
                              struct nsitem **out_item)
{
    struct view_target *v = *out = ARENA_NEW(z->a, struct view_target);
    struct view_outside outside = {0};
    struct block b = {0};
    v->view = view;
    TRY(select_parse(z, view->view_sql, &v->query));
    TRY(refuse(d, v, obstacle_in_clauses(v->query)));
    TRY(refuse_some_triggers(d, view));
    TRY(view_enter(z, view, &outside));
    struct status *st = open_query(z, d, v, out_rel, &b);
    view_leave(z, &outside);
    TRY(st);
    *out_item = item_of_view(z, view, &b);
    rights_of_target(z, *out_item, d);
    item_hide_vars(z, *out_item, (*out_rel)->nvars,
                   (*out_rel)->vars); /* sub-selects ask whose they are */
    return NULL;
}

struct status *view_target_open(struct analyzer *z, struct dml *d, const Sherd__V1__TableDesc *view,
                                struct rel **out_rel, struct nsitem **out_item)
{
    TRY(descend(z, d, view, &d->view, out_rel, out_item));
    return d->tag == PLAN_DELETE ? NULL : add_checks(z, d);
}

struct status *view_abilities(struct fiber *f, const struct plan_env *env, struct arena *a,
                              const Sherd__V1__TableDesc *view, struct view_abilities *out)
{
    if (!table_has_view(view)) {
        *out = (struct view_abilities){.can_delete = view->materialized == 0,
                                       .can_update = view->materialized == 0};
        return NULL;
    }
    struct query q = {.arena = arena_create(0)};
    struct analyzer z = {.q = &q, .a = q.arena, .f = f, .env = env, .params_fixed = true};
    z.ignores_triggers = true;
    struct dml d = {.tag = PLAN_DELETE};
    struct rel *rel = NULL;
    struct nsitem *it = NULL;
    struct status *st = view_target_open(&z, &d, view, &rel, &it);
    *out = (struct view_abilities){.can_delete = st == NULL,
                                   .columns = ARENA_ARRAY(a, bool, view->n_columns + 1),
                                   .obstacle = d.view->obstacle};
    for (size_t i = 0; st == NULL && i < view->n_columns; i++) {
        out->columns[i] = d.view->columns[i].base != NULL;
        out->can_update |= out->columns[i];
    }
    if (st == NULL && !out->can_update) {
        out->obstacle = NOT_UPDATABLE("that have no updatable columns");
    }
    arena_destroy(q.arena);
    if (st != NULL && strcmp(st->sqlstate, "55000") != 0 && strncmp(st->sqlstate, "42", 2) != 0) {
        return st;
    }
    status_free(st); /* a view that cannot be read cannot be written */
    return NULL;
}
