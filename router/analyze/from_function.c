/*
 * Functions in FROM: ROWS FROM, WITH ORDINALITY, column definition lists.
 *
 * All calls of an item run side by side in one REL_SRF. Where they give row values, a projection above
 * it takes these apart, so that each call runs once.
 */
#include "from.h"

#include "catalog/system.h"
#include "analyze/expr/record.h"
#include "analyze/expr/row_layouts.h"
#include "analyze/routine/routines.h"
#include "sql/calls.h"
#include "sql/func_query.h"
#include "sql/slot_functions.h"
#include "analyze/parse/trace.h"
#include "view.h"

struct functions {
    struct analyzer *z;
    struct scope *scope; /* of the arguments */
    const char *alias;   /* names the column of a lone function of one value; or NULL */
    struct target_list calls, results;  /* of the REL_SRF: expressions, and their columns */
    struct target_list checks, checked; /* the same for records that must be as they were defined */
    struct target_list columns;         /* of the item */
    type_oid type;                      /* of the last call */
    bool is_alone;                      /* one call, without ORDINALITY */
    struct rel *inlined;                /* the query that stands for that call; or NULL */
};

/* A new var for the value of e; both join their lists. */
static struct status *compute(struct analyzer *z, struct expr *e, const char *name,
                              struct target_list *exprs, struct target_list *vars,
                              struct expr **out)
{
    *out = query_column(z->q, query_var_of(z->q, name, e));
    z->q->vars[(*out)->index].ctid = query_ctid(z->q, e);
    TRY(target_add(z, exprs, e, name));
    return target_add(z, vars, *out, name);
}

static struct status *add_value(struct functions *fs, struct expr *call, const char *name)
{
    struct expr *value;
    TRY(compute(fs->z, call, name, &fs->calls, &fs->results, &value));
    return target_add(fs->z, &fs->columns, value, name);
}

static struct status *add_row(struct functions *fs, struct expr *call, const char *name)
{
    struct expr *row;
    struct target_list fields = {0};
    TRY(compute(fs->z, call, name, &fs->calls, &fs->results, &row));
    (void)record_fields(fs->z, row, &fields);
    if (!fs->is_alone) { /* The columns of other calls and the ordinality follow. */
        row_layouts_note(fs->z, row->type);
    }
    for (int i = 0; i < fields.n; i++) {
        TRY(target_add(fs->z, &fs->columns, fields.exprs[i], fields.names[i]));
        if (!fs->is_alone) { /* otherwise the trace sees which of them are used */
            trace_field(fs->z, row->type, fields.names[i]);
        }
    }
    return NULL;
}

/* ---- column definition lists ---- */

/* A record of NULLs with these names and types. */
static struct status *record_of(struct analyzer *z, const PgQuery__List *defs, struct expr **out)
{
    struct target_list l = {0};
    for (size_t i = 0; i < defs->n_items; i++) {
        const PgQuery__ColumnDef *def = defs->items[i]->column_def;
        type_oid type;
        int32_t typmod;
        TRY(typename_resolve(z, def->type_name, &type, &typmod));
        for (int k = 0; k < l.n; k++) {
            if (strcmp(l.names[k], def->colname) == 0) {
                return status_sql(INVALID, "42701", "column name \"%s\" specified more than once",
                                  def->colname);
            }
        }
        if (def->coll_clause != NULL) {
            return status_hint(unsupported(z, def->location, "COLLATE in a column definition list"),
                               "Name the collation where the column is used.");
        }
        TRY(target_add(z, &l, expr_null(z->a, type, -1), arena_strdup(z->a, def->colname)));
    }
    *out = fold(z, record_make(z, l.n, l.exprs, l.names, -1));
    return NULL;
}

static struct status *add_defined(struct functions *fs, struct expr *call, const char *name,
                                  const PgQuery__List *defs)
{
    struct analyzer *z = fs->z;
    struct expr *defined = NULL, *row;
    TRY(record_of(z, defs, &defined));
    if (call->kind == EXPR_CALL && func_takes_definitions(call->func)) {
        call_append(z, call, defined);
    }
    TRY(compute(z, call, name, &fs->calls, &fs->results, &row));
    TRY(make_call(z, "record_as_defined", 2, (struct expr *[]){row, defined}, call->location,
                  &row));
    TRY(compute(z, row, name, &fs->checks, &fs->checked, &row));
    for (size_t i = 0; i < defs->n_items; i++) {
        const PgQuery__ColumnDef *def = defs->items[i]->column_def;
        type_oid type, domain;
        int32_t typmod;
        struct expr *field;
        TRY(typename_declared(z, def->type_name, &type, &typmod, &domain));
        TRY(coerce(z, row_field(z, row, (int)i, type, -1), type, typmod, CAST_ASSIGNMENT, &field));
        TRY(domain != 0 ? domain_coerce(z, field, domain, &field) : NULL);
        TRY(target_add(z, &fs->columns, field, arena_strdup(z->a, def->colname)));
    }
    return NULL;
}

/* What is wrong with having a list, or with having none; or NULL. */
static const char *list_flaw(type_oid type, bool has_columns, bool has_list)
{
    if (type == TYPE_RECORD && !has_columns) {
        return has_list ? NULL : "required for functions returning \"record\"";
    }
    return !has_list           ? NULL
           : has_columns       ? "redundant for a function with OUT parameters"
           : type_is_row(type) ? "redundant for a function returning a named composite type"
                               : "only allowed for functions returning \"record\"";
}

/* ---- calls ---- */

/* The set-returning call whose rows e stands for, or e itself. */
static struct status *call_behind(const struct functions *fs, struct expr *e, struct expr **out)
{
    const struct srf *set = e->kind == EXPR_COLUMN ? srf_find(fs->scope, e->index) : NULL;
    *out = set != NULL ? set->e : e;
    if (status_consume(srf_refuse(fs->z, fs->scope, *out, "nested"))) {
        return at(
            fs->z,
            status_new(UNSUPPORTED, "set-returning functions must appear at top level of FROM"),
            fs->scope->srfs[0].e->location);
    }
    return coerce_unknown(fs->z, out);
}

/* The columns of a function whose query takes the place of its call. */
static struct status *add_inlined(struct functions *fs, const struct routine *r,
                                  const struct block *b, const char *name)
{
    fs->inlined = b->rel;
    for (int i = 0, field = 0; i < b->nouts; i++, field++) {
        while (r->columns != NULL && r->columns[field].is_dropped) {
            field++;
        }
        TRY(target_add(fs->z, &fs->columns, query_column(fs->z->q, b->outs[i]),
                       r->columns != NULL ? r->columns[field].name : name));
    }
    return NULL;
}

/* Whether a stored text knows the fields of the result as they are now. */
static bool has_fields_of_then(struct analyzer *z, const struct routine *r)
{
    const Sherd__V1__ViewSource *s =
        type_is_row(r->result.type) ? view_source(z->env->view, type_user_id(r->result.type)) : NULL;
    for (int i = 0; s != NULL && i < r->ncolumns; i++) {
        const char *then = source_column(s, (size_t)i);
        if (!r->columns[i].is_dropped && (then == NULL || strcmp(then, r->columns[i].name) != 0)) {
            return false;
        }
    }
    return true;
}

static struct status *add_routine(struct functions *fs, const PgQuery__Node *n, struct expr *call,
                                  const PgQuery__List *defs)
{
    struct analyzer *z = fs->z;
    const struct routine *r = routine_of(call->func);
    const char *flaw = list_flaw(call->type, r->noutputs > 1, defs != NULL);
    if (flaw != NULL) {
        return at(z, status_sql(INVALID, "42601", "a column definition list is %s", flaw),
                  node_location(n));
    }
    const char *name = r->noutputs == 1 ? r->params[r->outputs[0]].name : "";
    if (name[0] == '\0') {
        name = arena_strdup(z->a, fs->alias != NULL ? fs->alias : column_name(n));
    }
    if (defs != NULL) {
        TRY(routine_define_columns(z, call, defs));
        return add_defined(fs, call, name, defs);
    }
    struct block b = {0};
    TRY(fs->is_alone && has_fields_of_then(z, r) ? inline_query(z, call, &b) : NULL);
    if (b.rel != NULL) {
        return add_inlined(fs, r, &b, name);
    }
    return r->columns != NULL ? add_row(fs, call, name) : add_value(fs, call, name);
}

static struct status *add_call(struct functions *fs, const PgQuery__Node *n,
                               const PgQuery__List *defs)
{
    struct analyzer *z = fs->z;
    struct expr *e;
    struct target_list fields = {0};
    fs->scope->nsrfs = 0;
    const PgQuery__FuncCall *around = z->from_call;
    z->from_call = n->node_case == PG_QUERY__NODE__NODE_FUNC_CALL ? n->func_call : NULL;
    struct status *st = analyze_expr(z, fs->scope, n, &e);
    z->from_call = around;
    TRY(st);
    fs->type = e->type;
    const struct srf *set = e->kind == EXPR_COLUMN ? srf_find(fs->scope, e->index) : NULL;
    if (routine_of((set != NULL ? set->e : e)->func) != NULL) {
        TRY(call_behind(fs, e, &e));
        return add_routine(fs, n, e, defs);
    }
    /* func_columns(): record_call() has made a call for each. */
    bool has_columns =
        e->kind == EXPR_CALL && e->func->id == RECORD_MAKE && record_fields(z, e, &fields);
    bool has_shape = set != NULL && e->type == TYPE_RECORD && set->e->typmod >= 0; /* crosstab2() */
    has_shape |= e->kind == EXPR_CALL && e->type == TYPE_RECORD &&
                 (func_query(e->func) != NULL || is_slot_function(e->func));
    const char *flaw = list_flaw(e->type, has_columns || has_shape, defs != NULL);
    if (flaw != NULL) {
        return at(z, status_sql(INVALID, "42601", "a column definition list is %s", flaw),
                  node_location(n));
    }
    if (has_columns) {
        for (int i = 0; i < fields.n; i++) {
            TRY(call_behind(fs, fields.exprs[i], &e));
            TRY(add_value(fs, e, fields.names[i]));
        }
        return NULL;
    }
    TRY(call_behind(fs, e, &e));
    const struct func_names *names = e->kind == EXPR_CALL ? func_names(e->func) : NULL;
    const char *name = names != NULL && names->result != NULL
                           ? names->result
                           : arena_strdup(z->a, fs->alias != NULL ? fs->alias : column_name(n));
    return defs != NULL           ? add_defined(fs, e, name, defs)
           : type_is_row(e->type) || has_shape ? add_row(fs, e, name)
                                  : add_value(fs, e, name);
}

/* unnest(a, b) is ROWS FROM (unnest(a), unnest(b)): only there, and only without a schema. */
static bool is_unnest_of_several(const PgQuery__Node *n)
{
    if (n->node_case != PG_QUERY__NODE__NODE_FUNC_CALL) {
        return false;
    }
    const PgQuery__FuncCall *fc = n->func_call;
    return fc->n_args > 1 && fc->n_funcname == 1 &&
           strcmp(node_string(fc->funcname[0]), "unnest") == 0 && !fc->func_variadic &&
           fc->over == NULL && fc->agg_filter == NULL && fc->n_agg_order == 0 && !fc->agg_distinct;
}

static struct status *add_unnests(struct functions *fs, const PgQuery__Node *n)
{
    fs->alias = NULL;
    fs->is_alone = false;
    for (size_t i = 0; i < n->func_call->n_args; i++) {
        PgQuery__Node *one = ARENA_NEW(fs->z->a, PgQuery__Node);
        *one = *n;
        one->func_call = ARENA_NEW(fs->z->a, PgQuery__FuncCall);
        *one->func_call = *n->func_call;
        one->func_call->args += i;
        one->func_call->n_args = 1;
        TRY(add_call(fs, one, NULL));
    }
    return NULL;
}

/* The list that stands with a call inside ROWS FROM, or NULL. */
static const PgQuery__List *own_list(const PgQuery__List *call)
{
    return call->n_items > 1 && call->items[1]->node_case == PG_QUERY__NODE__NODE_LIST
               ? call->items[1]->list
               : NULL;
}

/* A list behind the whole item is for one call alone. */
static struct status *check_outer_list(const PgQuery__RangeFunction *rf)
{
    const PgQuery__List *first = rf->functions[0]->list;
    if (own_list(first) != NULL) {
        return status_sql(INVALID, "42601",
                          "multiple column definition lists are not allowed for the same function");
    }
    if (rf->n_functions > 1 || is_unnest_of_several(first->items[0])) {
        return status_hint(
            status_sql(INVALID, "42601", "%s cannot have a column definition list",
                       rf->is_rowsfrom ? "ROWS FROM() with multiple functions"
                                       : "UNNEST() with multiple arguments"),
            "Put a separate column definition list for each function inside ROWS FROM().");
    }
    return !rf->ordinality
               ? NULL
               : status_hint(
                     status_sql(INVALID, "42601",
                                "WITH ORDINALITY cannot be used with a column definition list"),
                     "Put the column definition list inside ROWS FROM().");
}

static struct status *add_calls(struct functions *fs, const PgQuery__RangeFunction *rf)
{
    const PgQuery__List outer = {.n_items = rf->n_coldeflist, .items = rf->coldeflist};
    TRY(outer.n_items > 0 ? check_outer_list(rf) : NULL);
    fs->scope->place = "functions in FROM";
    fs->is_alone = rf->n_functions == 1 && !rf->ordinality;
    fs->alias = rf->n_functions == 1 && rf->alias != NULL ? rf->alias->aliasname : NULL;
    for (size_t i = 0; i < rf->n_functions; i++) {
        const PgQuery__List *call = rf->functions[i]->list;
        const PgQuery__List *defs = outer.n_items > 0 ? &outer : own_list(call);
        TRY(defs == NULL && is_unnest_of_several(call->items[0])
                ? add_unnests(fs, call->items[0])
                : add_call(fs, call->items[0], defs));
    }
    return NULL;
}

/* ---- the item ---- */

static struct rel *rel_of_calls(const struct functions *fs, bool with_ordinality)
{
    struct query *q = fs->z->q;
    const struct expr *only = fs->results.n == 1 ? fs->calls.exprs[0] : NULL;
    bool is_series = only != NULL && only->kind == EXPR_CALL &&
                     func_is_series(only->func); /* rows one by one */
    struct rel *r =
        is_series ? rel_new(q, REL_SERIES, NULL) : rel_new(q, REL_SRF, rel_new(q, REL_ONE, NULL));
    r->nexprs = is_series ? only->nargs : fs->calls.n;
    r->exprs = is_series ? only->args : fs->calls.exprs;
    r->with_ordinality = with_ordinality;
    r->is_from_item = true;
    r->nvars = fs->results.n;
    r->vars = ARENA_ARRAY(q->arena, int, r->nvars + 1);
    for (int i = 0; i < r->nvars; i++) {
        r->vars[i] = fs->results.exprs[i]->index;
    }
    r = fs->checks.n > 0 ? rel_widen(q, r, fs->checks.n) : r;
    for (int i = 0; i < fs->checks.n; i++) {
        r->vars[r->nvars++] = fs->checked.exprs[i]->index;
        r->exprs[r->nexprs++] = fs->checks.exprs[i];
    }
    return r;
}

/* Gives the item its columns; returns what has them. */
static struct rel *rel_of_columns(const struct functions *fs, struct rel *calls, struct nsitem *it)
{
    struct rel *r = calls;
    it->ncols = fs->columns.n;
    it->cols = fs->columns.names;
    it->vars = ARENA_ARRAY(fs->z->a, int, it->ncols + 1);
    for (int i = 0; i < it->ncols; i++) {
        struct expr *e = fs->columns.exprs[i];
        if (e->kind != EXPR_COLUMN && r == calls) {
            r = rel_widen(fs->z->q, calls, it->ncols);
        }
        it->vars[i] =
            e->kind == EXPR_COLUMN ? e->index : rel_add_column(fs->z->q, r, it->cols[i], e);
    }
    return r;
}

struct lateral_search {
    struct analyzer *z;
    struct scope *sc;
    bool found;
};

static void lateral_var(void *ctx, int var)
{
    struct lateral_search *l = ctx;
    if (scope_owns(l->sc, var)) {
        l->found = true;
        query_slot(l->z->q, var);
    }
}

/* Functions that are tables of the catalog. */
static const struct system_table *system_table_of(const PgQuery__RangeFunction *rf)
{
    const PgQuery__Node *n = rf->functions[0]->list->items[0];
    bool is_bare = rf->n_functions == 1 && !rf->ordinality && rf->n_coldeflist == 0 &&
                   n->node_case == PG_QUERY__NODE__NODE_FUNC_CALL;
    const struct system_table *sys =
        is_bare ? system_set_function(slice_str(column_name(n))) : NULL;
    return sys != NULL && (n->func_call->n_args == 0 || sys->argument_type != 0) ? sys : NULL;
}

/* Whether the call's schema has a user's routine of that name. */
static bool names_routine(struct analyzer *z, const PgQuery__FuncCall *fc)
{
    const char *schema = fc->n_funcname > 1 ? node_string(fc->funcname[fc->n_funcname - 2]) : NULL;
    const Sherd__V1__SchemaDesc *s = schema != NULL ? plan_env_find(z->env, slice_str(schema)) : NULL;
    return routine_token(schema) != 0 ||
           (s != NULL &&
            routines_named(z->env, z->a, s->id, name_last(fc->funcname, fc->n_funcname)).n > 0);
}

/* The functions behind the two views of extensions lack the third column, which tells what is installed.
 * It stays within reach of its name. A view of an earlier release may have it as a part of `*`. */
static void hide_installed(const struct analyzer *z, struct nsitem *it, const PgQuery__Alias *alias)
{
    enum { INSTALLED = 2 };
    int named = alias != NULL ? (int)alias->n_colnames : 0;
    bool is_in_view = (z->env->view != NULL || z->env->is_definition) && z->env->variables == NULL;
    if (named == it->ncols || (named == 0 && is_in_view)) {
        return;
    }
    int *vars = ARENA_ARRAY(z->a, int, it->ncols);
    for (int i = 0; i < it->ncols; i++) {
        vars[i] = it->vars[i < INSTALLED ? i : i < it->ncols - 1 ? i + 1 : INSTALLED];
        it->cols[i] = i < named ? it->cols[i] : z->q->vars[vars[i]].name;
    }
    it->vars = vars;
    it->nhidden = 1;
}

static struct status *from_system_function(struct analyzer *z, struct scope *sc,
                                           const PgQuery__RangeFunction *rf, bool *out_lateral,
                                           struct rel **out)
{
    const struct system_table *sys = system_table_of(rf);
    const PgQuery__Node *n = rf->functions[0]->list->items[0];
    const PgQuery__FuncCall *call = n->func_call;
    struct scope *inner = scope_new(z, sc);
    struct lateral_search search = {.z = z, .sc = sc};
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, call->n_args + 1);
    inner->place = inner->srf_place = "functions in FROM";
    for (size_t i = 0; i < call->n_args; i++) {
        TRY(analyze_expr(z, inner, call->args[i], &args[i]));
        type_oid type = sys->source == SYSTEM_SOURCE_CHANGES && i < 2 ? TYPE_INT8 : sys->argument_type;
        type = sys->source == SYSTEM_SOURCE_FACTS && i == 0 ? TYPE_TEXT : type;
        TRY(coerce(z, args[i], type, -1, CAST_IMPLICIT, &args[i]));
        expr_vars(args[i], lateral_var, &search);
    }
    *out_lateral = search.found;
    scope_inherit(z, sc, inner);
    TRY(from_system(z, sc, sys, rf->alias, node_location(n), out));
    if (slice_has_prefix(slice_str(sys->name), slice_str("pg_available_extension"))) {
        hide_installed(z, sc->items[sc->nitems - 1], rf->alias);
    }
    (*out)->nexprs = (int)call->n_args;
    (*out)->exprs = args;
    return NULL;
}

struct status *from_function(struct analyzer *z, struct scope *sc, const PgQuery__RangeFunction *rf,
                             bool *out_lateral, struct rel **out)
{
    const PgQuery__Node *first = rf->functions[0]->list->items[0];
    if (system_table_of(rf) != NULL && !names_routine(z, first->func_call)) {
        return from_system_function(z, sc, rf, out_lateral, out);
    }
    struct functions fs = {.z = z, .scope = scope_new(z, sc)};
    struct lateral_search search = {.z = z, .sc = sc};
    TRY(add_calls(&fs, rf));
    for (int i = 0; i < fs.calls.n; i++) {
        expr_vars(fs.calls.exprs[i], lateral_var, &search);
    }
    *out_lateral = search.found;
    scope_inherit(z, sc, fs.scope);
    if (rf->ordinality) {
        struct expr *number = query_column(z->q, query_var(z->q, "ordinality", TYPE_INT8, -1));
        TRY(target_add(z, &fs.results, number, "ordinality"));
        TRY(target_add(z, &fs.columns, number, "ordinality"));
    }
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->name = arena_strdup(z->a, column_name(first));
    bool is_one = fs.results.n == 1 || fs.inlined != NULL;
    it->is_value = is_one && !type_is_record(fs.type);
    it->row_type = is_one && type_is_row(fs.type) ? fs.type : 0;
    *out = rel_of_columns(&fs, fs.inlined != NULL ? fs.inlined : rel_of_calls(&fs, rf->ordinality), it);
    if (fs.is_alone) {
        row_layouts_note_item(z, it);
    }
    TRY(item_alias(z, it, rf->alias, -1));
    return scope_add(z, sc, it, -1);
}
