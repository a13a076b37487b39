/* See triggers.h. */
#include "triggers.h"

#include "analyze/execute_right.h"
#include "analyze/rights.h"
#include "analyze/session_formats.h"
#include "analyze/view.h"

#include "catalog/objects.h"
#include "catalog/partition.h"

/* ---- WHEN ---- */

/* Makes one var for each ordinal. A whole row has the type of `origin`, and its order of columns. */
static struct nsitem *row_item(struct analyzer *z, const Sherd__V1__TableDesc *table,
                               const Sherd__V1__TableDesc *origin, const char *name)
{
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->name = name;
    it->table = origin;
    it->cols = ARENA_ARRAY(z->a, const char *, table->n_columns + 1);
    it->vars = ARENA_ARRAY(z->a, int, table->n_columns + 1);
    int first = z->q->nvars;
    for (size_t i = 0; i < table->n_columns; i++) {
        (void)query_var_column(z->q, table->columns[i]);
    }
    for (size_t i = 0; i < origin->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = origin->columns[i];
        if (!column_is_visible(origin, c)) {
            continue;
        }
        c = origin == table ? c : table_column(table, c->name);
        if (c != NULL) {
            it->cols[it->ncols] = c->name;
            it->vars[it->ncols++] = first + (int)c->ordinal;
        }
    }
    return it;
}

static void add_tableoid(struct analyzer *z, const Sherd__V1__TableDesc *table, struct nsitem *it)
{
    int var = query_var(z->q, "tableoid", TYPE_OID, -1);
    z->q->vars[var].computed = expr_const(z->a, TYPE_OID, datum_int(table->id));
    it->cols[it->ncols] = "tableoid";
    it->vars[it->ncols++] = var;
    it->nhidden = 1;
}

static struct status *analyze_when(struct fiber *f, const struct plan_env *env,
                                   const Sherd__V1__TableDesc *table,
                                   const Sherd__V1__TableDesc *origin, const PgQuery__Node *n,
                                   struct arena *a, struct expr **out)
{
    struct query *q = ARENA_NEW(a, struct query);
    q->arena = a;
    struct analyzer z = {.q = q, .a = a, .f = f, .env = env, .params_fixed = true};
    struct scope *sc = scope_new(&z, NULL);
    struct nsitem *old = row_item(&z, table, origin, "old");
    struct nsitem *new = row_item(&z, table, origin, "new");
    old->present = row_item(&z, table, origin, "old");
    new->present = row_item(&z, table, origin, "new");
    if (table_column(table, "tableoid") == NULL || table->partition_key != NULL) {
        add_tableoid(&z, table, old);
        add_tableoid(&z, table, new);
    }
    TRY(scope_add(&z, sc, old, -1));
    TRY(scope_add(&z, sc, new, -1));
    sc->place = sc->srf_place = "trigger WHEN conditions";

    struct expr *e = NULL;
    TRY(analyze_expr(&z, sc, n, &e));
    if (q->nsubplans > 0) {
        return status_sql(UNSUPPORTED, "0A000", "cannot use subquery in trigger WHEN condition");
    }
    return coerce_bool(&z, e, "WHEN", out);
}

struct status *analyze_trigger_when(struct fiber *f, const struct plan_env *env,
                                    const Sherd__V1__TableDesc *table, const PgQuery__Node *n,
                                    struct arena *a, struct expr **out)
{
    return analyze_when(f, env, table, table, n, a, out);
}

static void merge_whole_rows(struct expr **node, void *ctx)
{
    if ((*node)->kind == EXPR_COLUMN) {
        (*node)->index %= *(const int *)ctx;
    }
}

static struct status *analyze_when_text(struct fiber *f, const struct plan_env *env,
                                        const Sherd__V1__TableDesc *table,
                                        const Sherd__V1__TableDesc *origin, const char *sql,
                                        struct arena *a, struct expr **out)
{
    struct type_io io = session_formats_io(env);
    struct plan_env plain = *env;
    plain.io = &io;
    plain.is_stored_text = true;
    plain.view = NULL;
    plain.variables = NULL;
    struct analyzer z = {.a = a, .f = f};
    const PgQuery__SelectStmt *query = NULL;
    TRY(select_parse(&z, arena_printf(a, "SELECT %s", sql), &query));
    if (query->n_target_list != 1) {
        return status_new(CORRUPT, "the condition of a trigger is not an expression");
    }
    TRY(analyze_when(f, &plain, table, origin, query->target_list[0]->res_target->val, a, out));
    int width = 2 * (int)table->n_columns;
    expr_walk(out, merge_whole_rows, &width);
    return expr_permit_analyzed(env, *out, NULL);
}

struct status *analyze_stored_when(struct fiber *f, const struct plan_env *env,
                                   const Sherd__V1__TableDesc *table, const char *sql,
                                   struct arena *a, struct expr **out)
{
    return analyze_when_text(f, env, table, table, sql, a, out);
}

struct status *analyze_when_to_fire(struct fiber *f, const struct plan_env *env,
                                    const Sherd__V1__TableDesc *table,
                                    const Sherd__V1__TriggerDesc *trigger, struct arena *a,
                                    struct expr **out)
{
    const Sherd__V1__TableDesc *origin = table;
    const Sherd__V1__TriggerDesc *copy = trigger;
    while (copy->parent_oid != 0) {
        origin = partition_parent(env->catalog, origin);
        copy = origin != NULL ? trigger_with_oid(origin, copy->parent_oid) : NULL;
        if (copy == NULL) {
            return status_new(CORRUPT, "the parent of \"%s\" lacks its trigger \"%s\"", table->name,
                              trigger->name);
        }
    }
    return analyze_when_text(f, env, table, origin, copy->when_sql, a, out);
}

/* ---- transition tables ---- */

bool names_transition_table(const struct analyzer *z, const PgQuery__RangeVar *rv)
{
    const struct transition_tables *tables = z->env->transitions;
    if (tables == NULL || rv->schemaname[0] != '\0' || z->env->view != NULL ||
        z->env->is_definition) {
        return false;
    }
    return strcmp(tables->trigger->old_table, rv->relname) == 0 ||
           strcmp(tables->trigger->new_table, rv->relname) == 0;
}

struct status *from_transition_table(struct analyzer *z, struct scope *sc,
                                     const PgQuery__RangeVar *rv, struct rel **out)
{
    const struct transition_tables *tables = z->env->transitions;
    const Sherd__V1__TableDesc *t = tables->table;
    struct rel *r = rel_new(z->q, REL_WORK, NULL);
    r->work =
        strcmp(tables->trigger->old_table, rv->relname) == 0 ? WORK_OLD_TABLE : WORK_NEW_TABLE;
    r->vars = ARENA_ARRAY(z->a, int, t->n_columns + 1);
    const char **names = ARENA_ARRAY(z->a, const char *, t->n_columns + 1);
    for (size_t i = 0; i < t->n_columns; i++) {
        if (column_is_visible(t, t->columns[i])) {
            Sherd__V1__ColumnDesc column = *t->columns[i]; /* t is not of the plan's catalog */
            column.name = arena_strdup(z->a, column.name);
            names[r->nvars] = column.name;
            r->vars[r->nvars++] = query_var_column(z->q, &column);
        }
    }
    z->q->reads_transitions = true;

    struct block rows = {.rel = r, .nouts = r->nvars, .outs = r->vars, .names = names};
    struct nsitem *it = item_of_block(z, &rows, arena_strdup(z->a, rv->relname));
    TRY(item_alias(z, it, rv->alias, rv->location));
    *out = r;
    return scope_add(z, sc, it, rv->location);
}

/* ---- INSTEAD OF ---- */

static struct status *view_rows(struct analyzer *z, const Sherd__V1__TableDesc *view,
                                struct block *out)
{
    const PgQuery__SelectStmt *query = NULL;
    struct view_outside outside = {0};
    TRY(select_parse(z, view->view_sql, &query));
    TRY(view_enter(z, view, &outside));
    struct status *st = analyze_select(z, NULL, query, out, NULL);
    view_leave(z, &outside);
    TRY(st);
    out->rel = rights_barrier(z, view, out->rel);
    return NULL;
}

struct status *instead_target_open(struct analyzer *z, struct dml *d,
                                   const Sherd__V1__TableDesc *view, struct rel **out_rel,
                                   struct nsitem **out_item)
{
    int n = (int)view->n_columns;
    struct block rows = {0};
    if (d->tag == PLAN_INSERT) { /* It does not read the view, and needs no right to. */
        rows.rel = rel_new(z->q, REL_ONE, NULL);
    } else {
        TRY(view_rows(z, view, &rows));
    }
    struct rel *r = rel_new(z->q, REL_PROJECT, rows.rel);
    const char **names = ARENA_ARRAY(z->a, const char *, n + 1);
    r->nvars = r->nexprs = n;
    r->vars = r->col_vars = ARENA_ARRAY(z->a, int, n + 1);
    r->exprs = ARENA_ARRAY(z->a, struct expr *, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *c = view->columns[i];
        names[i] = c->name;
        r->exprs[i] =
            i < rows.nouts ? query_column(z->q, rows.outs[i]) : expr_null(z->a, c->type, c->typmod);
        TRY(coerce_unknown(z, &r->exprs[i]));
        r->vars[i] = query_var_column(z->q, c);
        z->q->vars[r->vars[i]].ordinal = i;
    }
    query_depends(z->q, view);
    d->table = view;
    d->ncolumns = n;
    d->old_vars = r->vars;
    *out_rel = r;
    *out_item = item_of_view(
        z, view, &(struct block){.rel = r, .nouts = n, .outs = r->vars, .names = names});
    rights_of_target(z, *out_item, d);
    return NULL;
}
