/*
 * INSERT, UPDATE, DELETE.
 *
 * INSERT's source becomes rows in the table's own layout (one column per ordinal): given values
 * cast to their columns, defaults for the others. UPDATE and DELETE read the rows they change by a
 * locking scan that gives all columns. Checks, indexes and foreign keys come from the descriptor
 * when the plan is made (plan/physical.c); RETURNING is analyzed by returning.c.
 */
#include "dml.h"
#include "analyze/expr/collate.h"
#include "analyze/expr/parameters.h"
#include "analyze/expr/record.h"
#include "analyze/expr/role_constant.h"
#include "analyze/expr/row_address.h"
#include "analyze/routine/triggers.h"
#include "analyze/routine/variable.h"
#include "execute_right.h"
#include "returning.h"
#include "rights.h"
#include "select.h"
#include "session_formats.h"
#include "view.h"

#include "api/pb.h"
#include "base/scoped.h"
#include "catalog/derived/identity_column.h"
#include "catalog/system.h"
#include "catalog/inherit.h"
#include "catalog/names.h"
#include "rel_facts.h"
#include "analyze/parse/trace.h"

enum { CURRENT_OF = 12028 };

struct status *target_table(struct analyzer *z, const PgQuery__RangeVar *rv,
                            const Sherd__V1__TableDesc **out)
{
    const struct system_table *sys;
    if (names_transition_table(z, rv)) {
        return status_new(UNSUPPORTED,
                          "relation \"%s\" cannot be the target of a modifying statement",
                          rv->relname);
    }
    const Sherd__V1__TableDesc *refreshed = z->env->view;
    if (refreshed != NULL && refreshed->id != 0 && !table_has_view(refreshed) &&
        strcmp(refreshed->name, rv->relname) == 0 &&
        strcmp(schema_name(z->env->catalog, refreshed->schema_id), rv->schemaname) == 0) {
        /* REFRESH MATERIALIZED VIEW. In its query, its name may mean a table that once had it. */
        *out = refreshed;
        query_depends(z->q, *out);
        return NULL;
    }
    TRY(source_find(z, rv, out, &sys));
    if (sys != NULL && catalog_sequence_by_id(z->env->catalog, sys->oid) != NULL) {
        return status_sql(INVALID, "42809", "cannot change sequence \"%s\"", sys->name);
    }
    if (sys != NULL) {
        return at(
            z,
            status_sql(DENIED, "42501", "permission denied: \"%s\" is a system catalog", sys->name),
            rv->location);
    }
    if ((*out)->materialized != 0) {
        return status_sql(INVALID, "42809", "cannot change materialized view \"%s\"", (*out)->name);
    }
    query_depends(z->q, *out);
    return NULL;
}

static struct dml *dml_new(struct analyzer *z, enum plan_tag tag, const Sherd__V1__TableDesc *t)
{
    struct dml *d = ARENA_NEW(z->a, struct dml);
    d->tag = tag;
    d->table = t;
    d->ncolumns = (int)t->n_columns;
    return d;
}

static struct status *no_column(struct analyzer *z, const Sherd__V1__TableDesc *t, const char *name,
                                int location)
{
    return at(z,
              status_sql(INVALID, "42703", "column \"%s\" of relation \"%s\" does not exist", name,
                         t->name),
              location);
}

struct status *open_target(struct analyzer *z, const struct dml *head, const PgQuery__RangeVar *rv,
                           struct dml **out, struct rel **out_rel, struct nsitem **out_item)
{
    const Sherd__V1__TableDesc *t;
    enum plan_tag tag = head->tag;
    TRY(target_table(z, rv, &t));
    TRY(rv->inh && tag != PLAN_INSERT ? family_make(z->env, z->a, &t) : NULL);
    struct dml *d = *out = dml_new(z, tag, t);
    d->nactions = head->nactions;
    d->actions = head->actions;
    const char *alias = rv->alias != NULL ? rv->alias->aliasname : arena_strdup(z->a, rv->relname);
    if (table_has_view(t)) {
        TRY(view_triggers_take(t, d) ? instead_target_open(z, d, t, out_rel, out_item)
                                     : view_target_open(z, d, t, out_rel, out_item));
        (*out_item)->name = arena_strdup(z->a, alias);
    } else {
        *out_rel = table_rel(z, t, alias, out_item);
        (*out_rel)->is_only = !rv->inh;
        rights_of_target(z, *out_item, d);
    }
    d->old_vars = (*out_rel)->col_vars;
    *out_item = source_item(z, *out_item);
    trace_target(z, rv, rv, *out_item, t);
    return NULL;
}

static const Sherd__V1__ColumnDesc *named_column(struct analyzer *z, const Sherd__V1__TableDesc *t,
                                                 const char *name)
{
    const Sherd__V1__ColumnDesc *c = table_column(source_face(z, t), name);
    return c != NULL ? t->columns[c->ordinal] : NULL;
}

/* The column of the table that the statement's name means. */
static struct status *target_column(struct analyzer *z, const struct dml *d,
                                    const PgQuery__ResTarget *rt, const Sherd__V1__ColumnDesc **out)
{
    const Sherd__V1__TableDesc *t = d->view != NULL ? d->view->view : d->table;
    *out = named_column(z, t, rt->name);
    if (*out == NULL || table_is_hidden(t, *out)) {
        return no_column(z, t, rt->name, rt->location);
    }
    trace_assigned(z, t, (*out)->ordinal);
    return d->view != NULL ? view_target_column(d, (*out)->ordinal, out) : NULL;
}

/* ---- defaults ---- */

struct status *column_default(struct analyzer *z, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__ColumnDesc *col, struct expr **out)
{
    struct expr *e = NULL;
    if (col->dropped || column_is_generated(col) || table_is_hidden(t, col)) {
        *out = expr_null(z->a, col->type, -1); /* filled in when the row is written */
        return NULL;
    }
    col = identity_column(z->env, t, col);
    const char *given = column_default_text(z->env, col);
    if (given != NULL) {
        struct plan_env own = *z->env; /* The text is no part of the statement's. */
        own.literals = NULL;
        own.trace = NULL;
        TRY(inspect_in_session_formats(z->f, &own, t, given, z->a, &e));
        TRY(role_constant_refuse(z->env, e, col->type));
        e->location = -1;
    } else if (col->identity != 0 && col->sequence_id != 0) {
        struct expr *seq = expr_const(z->a, TYPE_REGCLASS, datum_int((int64_t)col->sequence_id));
        seq->typmod = seq->location = -1;
        TRY(make_call(z, "nextval", 1, &seq, -1, &e));
    } else {
        *out = expr_null(z->a, col->type, col->typmod);
        return NULL;
    }
    if (e->type == TYPE_UNKNOWN && (col->type == TYPE_XML || col->type == TYPE_XML_ARRAY ||
                                    is_default_style_interval(col->type, col->typmod))) {
        /* A stored literal does not depend on this session's xmloption or IntervalStyle. */
        TRY(expr_cast(z->a, NULL, e, col->type, -1, CAST_ASSIGNMENT, &e));
    } else if (e->type == TYPE_UNKNOWN && type_is_user(col->type)) {
        struct plan_env stored = *z->env;
        struct analyzer reader = *z;
        stored.is_stored_text = true;
        reader.env = &stored;
        TRY(coerce(&reader, e, col->type, -1, CAST_ASSIGNMENT, &e));
    }
    TRY(coerce_column(z, e, col, out));
    return table_has_view(t) && col->domain != 0 ? domain_coerce(z, *out, col->domain, out) : NULL;
}

struct status *row_defaults(struct analyzer *z, const Sherd__V1__TableDesc *t, int ngiven,
                            const int *given, struct expr *const *values, struct expr **out_row)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        out_row[i] = NULL;
    }
    for (int i = 0; i < ngiven; i++) {
        out_row[given[i]] = values[i];
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (out_row[i] == NULL) {
            TRY(column_default(z, t, t->columns[i], &out_row[i]));
        }
    }
    return NULL;
}

static struct status *part_default(void)
{
    return status_sql(UNSUPPORTED, "0A000", "cannot set an array element to DEFAULT");
}

/* The row pipeline checks the domains of stored rows. What an INSTEAD OF trigger gets is checked here. */
static struct status *check_for_view(struct analyzer *z, const struct dml *d, int ordinal,
                                     struct expr **io)
{
    type_oid domain = table_has_view(d->table) ? d->table->columns[ordinal]->domain : 0;
    return domain != 0 ? domain_coerce(z, *io, domain, io) : NULL;
}

/* ---- INSERT ---- */

struct status *insert_columns(struct insert_state *in)
{
    struct analyzer *z = in->z;
    const Sherd__V1__TableDesc *t = in->t;
    const struct view_target *v = in->d->view;
    size_t room = (v != NULL ? v->view : t)->n_columns + in->s->n_cols + 1;
    in->ordinals = ARENA_ARRAY(z->a, int, room);
    in->parts = ARENA_ARRAY(z->a, const PgQuery__ResTarget *, room);
    in->says_default = ARENA_ARRAY(z->a, bool, room);
    in->is_listed = in->s->n_cols > 0;
    if (!in->is_listed && v != NULL) {
        in->ncols = (int)v->view->n_columns; /* only those that get a value need be the table's */
        return NULL;
    }
    if (!in->is_listed) {
        for (size_t i = 0; i < t->n_columns; i++) {
            if (!t->columns[i]->dropped && !table_is_hidden(t, t->columns[i])) {
                in->ordinals[in->ncols++] = (int)i;
            }
        }
        return NULL;
    }
    for (size_t i = 0; i < in->s->n_cols; i++) {
        const PgQuery__ResTarget *rt = in->s->cols[i]->res_target;
        const Sherd__V1__ColumnDesc *c = NULL;
        TRY(target_column(z, in->d, rt, &c));
        in->parts[in->ncols] = rt->n_indirection > 0 ? rt : NULL;
        for (int k = 0; k < in->ncols; k++) {
            if (strcmp(in->s->cols[k]->res_target->name, rt->name) == 0 &&
                (in->parts[k] == NULL || in->parts[in->ncols] == NULL)) {
                return at(z,
                          status_sql(INVALID, "42701", "column \"%s\" specified more than once",
                                     rt->name),
                          rt->location);
            }
        }
        in->ordinals[in->ncols++] = (int)c->ordinal;
    }
    return NULL;
}

/* The value of the column with the k-th target. before: what earlier targets made of it, or NULL. */
static struct status *insert_value(struct insert_state *in, int k, struct expr *before,
                                   struct expr *e, struct expr **out)
{
    struct analyzer *z = in->z;
    const Sherd__V1__ColumnDesc *c = in->t->columns[in->ordinals[k]];
    if (in->parts[k] == NULL) {
        return coerce_column(z, e, c, out);
    }
    before = before != NULL ? before : expr_null(z->a, c->type, c->typmod);
    return part_assign(z, in->sc, in->parts[k], 0, before, e, out);
}

/* Whether an earlier target is another part of the same column. */
static bool insert_continues(const struct insert_state *in, int k)
{
    bool found = false;
    for (int i = 0; i < k; i++) {
        found |= in->ordinals[i] == in->ordinals[k];
    }
    return found;
}

/* ColumnDesc.identity of a column of the table that is written. A partition may have its parent's. */
static uint32_t target_identity(const struct analyzer *z, const struct dml *d,
                                const Sherd__V1__ColumnDesc *c)
{
    return identity_column(z->env, d->table, d->table->columns[c->ordinal])->identity;
}

/* A value given for a column that makes its own. */
static struct status *insert_given(struct insert_state *in, const Sherd__V1__ColumnDesc *c,
                                   bool *out_use_default)
{
    *out_use_default = false;
    if (column_is_generated(c)) {
        return status_detail(status_sql(INVALID, "428C9",
                                        "cannot insert a non-DEFAULT value into column \"%s\"",
                                        c->name),
                             "Column \"%s\" is a generated column.", c->name);
    }
    uint32_t identity = target_identity(in->z, in->d, c);
    if (identity != 0 && in->s->override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_USER_VALUE) {
        *out_use_default = true;
        return NULL;
    }
    if (identity == 1 && in->s->override != PG_QUERY__OVERRIDING_KIND__OVERRIDING_SYSTEM_VALUE) {
        return status_hint(
            status_detail(
                status_sql(INVALID, "428C9", "cannot insert a non-DEFAULT value into column \"%s\"",
                           c->name),
                "Column \"%s\" is an identity column defined as GENERATED ALWAYS.", c->name),
            "Use OVERRIDING SYSTEM VALUE to override.");
    }
    return NULL;
}

/* A view may have one column of the table under two names. */
static struct status *insert_through_view(struct insert_state *in, int n)
{
    for (int i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *c = in->d->table->columns[in->ordinals[i]];
        TRY(in->is_listed ? NULL : view_target_column(in->d, (size_t)i, &c));
        in->ordinals[i] = (int)c->ordinal;
        if (in->parts[i] == NULL && insert_continues(in, i)) {
            return status_sql(INVALID, "42601", "multiple assignments to same column \"%s\"",
                              c->name);
        }
    }
    return NULL;
}

struct status *insert_count(struct insert_state *in, int n, int location)
{
    if (n > in->ncols) {
        return at(in->z,
                  status_sql(INVALID, "42601", "INSERT has more expressions than target columns"),
                  location);
    }
    if (n < in->ncols && in->is_listed) {
        return at(in->z,
                  status_sql(INVALID, "42601", "INSERT has more target columns than expressions"),
                  in->s->cols[n]->res_target->location);
    }
    for (int i = 0; i < n && !in->is_listed; i++) {
        const struct view_target *v = in->d->view;
        trace_assigned(in->z, v != NULL ? v->view : in->t, (uint32_t)(v != NULL ? i : in->ordinals[i]));
    }
    TRY(in->d->view != NULL ? insert_through_view(in, n) : NULL);
    rights_note_inserted(in->z, in->d, in->ordinals, n);
    return NULL;
}

int node_location(const PgQuery__Node *n)
{
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
        return n->a_const->location;
    case PG_QUERY__NODE__NODE_COLUMN_REF:
        return n->column_ref->location;
    case PG_QUERY__NODE__NODE_FUNC_CALL:
        return n->func_call->location;
    case PG_QUERY__NODE__NODE_PARAM_REF:
        return n->param_ref->location;
    case PG_QUERY__NODE__NODE_A_EXPR:
        return n->a_expr->lexpr != NULL ? node_location(n->a_expr->lexpr) : n->a_expr->location;
    case PG_QUERY__NODE__NODE_TYPE_CAST:
        return node_location(n->type_cast->arg);
    default:
        return -1;
    }
}

struct status *insert_row(struct insert_state *in, int n, PgQuery__Node *const *items,
                          struct expr **io_row)
{
    struct analyzer *z = in->z;
    for (int k = 0; k < n; k++) {
        const Sherd__V1__ColumnDesc *c = in->t->columns[in->ordinals[k]];
        if (items[k]->node_case == PG_QUERY__NODE__NODE_SET_TO_DEFAULT) {
            if (in->parts[k] != NULL) {
                return at(z, part_default(), in->parts[k]->location);
            }
            in->says_default[k] = true;
            continue;
        }
        bool use_default;
        TRY(insert_given(in, c, &use_default));
        struct expr *e;
        TRY(analyze_value(z, in->sc, items[k], in->parts[k] == NULL ? c->type : 0, &e));
        TRY(insert_value(in, k, insert_continues(in, k) ? io_row[c->ordinal] : NULL, e, &e));
        if (!use_default) {
            io_row[c->ordinal] = e;
        }
    }
    for (int k = 0; k < n; k++) {
        if (items[k]->node_case != PG_QUERY__NODE__NODE_SET_TO_DEFAULT) {
            TRY(check_for_view(z, in->d, in->ordinals[k], &io_row[in->ordinals[k]]));
        }
    }
    return NULL;
}

static struct status *note_used_defaults(struct insert_state *in, const struct rel *values,
                                         struct expr *const *defaults)
{
    for (size_t c = 0; c < in->t->n_columns; c++) {
        bool is_used = table_has_view(in->t); /* There, a domain's check may have wrapped it. */
        for (int i = 0; i < values->nrows && !is_used; i++) {
            is_used = values->rows[i][c] == defaults[c];
        }
        TRY(is_used ? column_default(in->z, in->t, in->t->columns[c], &(struct expr *){NULL}) : NULL);
    }
    return NULL;
}

static bool has_listed_effects(const struct insert_state *in, const struct rel *values, int n)
{
    for (int i = 0; i < values->nrows; i++) {
        for (int k = 0; k < n; k++) {
            if (expr_has_effects(in->z->q, values->rows[i][in->ordinals[k]])) {
                return true;
            }
        }
    }
    return false;
}

/* With several rows, PostgreSQL computes the n values of a row as they are listed, and then the
 * defaults of the other columns. Returns a projection that adds these to the listed values. */
static struct rel *defaults_last(struct insert_state *in, struct rel *values, int n,
                                 struct expr **defaults)
{
    struct analyzer *z = in->z;
    int *ordinals = ARENA_ARRAY(z->a, int, n);
    struct rel *p = rel_new(z->q, REL_PROJECT, values);
    p->exprs = defaults;
    p->nexprs = (int)in->t->n_columns;
    values->vars = ARENA_ARRAY(z->a, int, n);
    for (int k = 0; k < n; k++) {
        if (!insert_continues(in, k)) {
            int var = query_var_column(z->q, in->t->columns[in->ordinals[k]]);
            p->exprs[in->ordinals[k]] = query_column(z->q, var);
            ordinals[values->nvars] = in->ordinals[k];
            values->vars[values->nvars++] = var;
        }
    }
    for (int i = 0; i < values->nrows; i++) {
        struct expr **listed = ARENA_ARRAY(z->a, struct expr *, values->nvars);
        for (int k = 0; k < values->nvars; k++) {
            listed[k] = values->rows[i][ordinals[k]];
        }
        values->rows[i] = listed;
    }
    return p;
}

static struct status *insert_values(struct insert_state *in, const PgQuery__SelectStmt *s,
                                    struct rel **out)
{
    struct analyzer *z = in->z;
    int ncols = (int)in->t->n_columns, width = -1;
    struct rel *r = rel_new(z->q, REL_VALUES, NULL);
    r->nrows = (int)s->n_values_lists;
    r->rows = ARENA_ARRAY(z->a, struct expr **, r->nrows);
    struct expr **defaults = ARENA_ARRAY(z->a, struct expr *, ncols);
    struct call_mark before = calls_mark(z->env);
    TRY(row_defaults(z, in->t, 0, NULL, NULL, defaults));
    bool calls_any = calls_mark(z->env).rights != before.rights;
    calls_exempt(z->env, before, EXEMPT_NOT_EVALUATED); /* Those that a row uses are noted below. */
    in->sc->place = "VALUES";
    in->sc->srf_place = r->nrows > 1 ? "VALUES" : NULL; /* a single row is a SELECT without FROM */
    for (int i = 0; i < r->nrows; i++) {
        const PgQuery__List *l = s->values_lists[i]->list;
        TRY(values_spread(z, in->sc, &l));
        int n = (int)l->n_items;
        if (width >= 0 && n != width) {
            return at(z, status_sql(INVALID, "42601", "VALUES lists must all be the same length"),
                      node_location(l->items[0]));
        }
        width = n;
        TRY(insert_count(in, n, n > in->ncols ? node_location(l->items[in->ncols]) : -1));
        r->rows[i] = ARENA_ARRAY(z->a, struct expr *, ncols);
        memcpy(r->rows[i], defaults, sizeof(*defaults) * (size_t)ncols);
        TRY(insert_row(in, n, l->items, r->rows[i]));
    }
    in->sc->place = in->sc->srf_place = NULL;
    TRY(calls_any ? note_used_defaults(in, r, defaults) : NULL);
    if (in->sc->nsrfs > 0) {
        struct expr **row = r->rows[0];
        r = srf_expand_items(z, in->sc, rel_new(z->q, REL_ONE, NULL), ncols, row, NULL);
        r = rel_new(z->q, REL_PROJECT, r);
        r->exprs = row;
        r->nexprs = ncols;
    } else if (r->nrows > 1 && has_listed_effects(in, r, width)) {
        r = defaults_last(in, r, width, defaults);
    }
    *out = r;
    return NULL;
}

static bool scans_tables(const struct rel *r)
{
    return r != NULL && (r->kind == REL_TABLE || r->kind == REL_CTE || scans_tables(r->left) ||
                         scans_tables(r->right));
}

static struct status *insert_select(struct insert_state *in, const PgQuery__SelectStmt *s,
                                    struct rel **out)
{
    struct analyzer *z = in->z;
    struct block b;
    TRY(analyze_select_raw(z, in->sc, s, &b, NULL));
    TRY(insert_count(in, b.nouts, -1));
    struct expr **values = ARENA_ARRAY(z->a, struct expr *, b.nouts + 1);
    int *given = ARENA_ARRAY(z->a, int, b.nouts + 1);
    int n = 0;
    for (int i = 0; i < b.nouts; i++) {
        const Sherd__V1__ColumnDesc *c = in->t->columns[in->ordinals[i]];
        bool use_default;
        TRY(insert_given(in, c, &use_default));
        if (z->q->vars[b.outs[i]].type == TYPE_UNKNOWN && in->parts[i] == NULL) {
            param_takes_domain(z, block_source(&b, i), c->domain);
            TRY(block_retype(z, &b, i, c->type, c->typmod));
        }
        struct expr *before = NULL;
        for (int k = 0; k < n; k++) {
            before = given[k] == (int)c->ordinal ? values[k] : before;
        }
        if (!use_default) {
            TRY(insert_value(in, i, before, query_column(z->q, b.outs[i]), &values[n]));
            given[n++] = (int)c->ordinal;
        }
    }
    struct rel *p = rel_new(z->q, REL_PROJECT, b.rel);
    p->exprs = ARENA_ARRAY(z->a, struct expr *, in->t->n_columns + 1);
    p->nexprs = (int)in->t->n_columns;
    TRY(row_defaults(z, in->t, n, given, values, p->exprs));
    for (int k = 0; k < n; k++) {
        TRY(check_for_view(z, in->d, given[k], &p->exprs[given[k]]));
    }
    *out = p;
    in->d->reads_tables = scans_tables(b.rel);
    for (int i = 0; i < z->q->nsubplans; i++) {
        in->d->reads_tables |= scans_tables(z->q->subplans[i]->rel);
    }
    return NULL;
}

/* Other names, but the WITH queries of sc. */
static struct scope *scope_beside(struct analyzer *z, const struct scope *sc)
{
    struct scope *beside = scope_new(z, sc->parent);
    beside->nctes = sc->nctes;
    beside->ctes = sc->ctes;
    return beside;
}

static bool is_given_in_all_rows(const struct insert_state *in, const Sherd__V1__ColumnDesc *c)
{
    if (target_identity(in->z, in->d, c) != 0 &&
        in->s->override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_USER_VALUE) {
        return false;
    }
    for (int k = 0; k < in->d->ninserted; k++) { /* the targets that have a value */
        if (in->ordinals[k] == (int)c->ordinal) {
            return !in->says_default[k];
        }
    }
    return false;
}

/* Whether the column of the proposed row may have a value that the statement has not given. */
static bool may_be_filled_in(const struct insert_state *in, int ordinal)
{
    const Sherd__V1__TableDesc *t = in->d->table;
    if (in->d->view != NULL || table_has_view(t) || t->n_partitions > 0 || ordinal < 0) {
        return true;
    }
    uint32_t changes_row = TRIGGER_ROW | TRIGGER_BEFORE | TRIGGER_INSERT;
    for (size_t i = 0; i < t->n_triggers; i++) {
        if ((t->triggers[i]->flags & changes_row) == changes_row) {
            return true;
        }
    }
    const Sherd__V1__ColumnDesc *c = t->columns[ordinal];
    return (c->has_default || c->domain != 0 || column_is_generated(c) ||
            target_identity(in->z, in->d, c) != 0) &&
           !is_given_in_all_rows(in, c);
}

static struct status *on_conflict(struct insert_state *in, struct nsitem *target)
{
    struct analyzer *z = in->z;
    struct dml *d = in->d;
    const PgQuery__OnConflictClause *oc = in->s->on_conflict_clause;
    if (oc == NULL || oc->action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_NONE) {
        return NULL;
    }
    TRY(analyze_arbiter(z, d, target->name, oc));
    d->conflict = table_has_view(d->table) ? CONFLICT_ERROR : CONFLICT_NOTHING; /* it has no keys */
    if (oc->action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_NOTHING) {
        return NULL;
    }
    d->conflict = CONFLICT_UPDATE;
    TRY(view_target_conflicts(z, d));
    struct scope *sc = scope_beside(z, in->sc);
    struct nsitem *ex = ARENA_NEW(z->a, struct nsitem);
    *ex = *target;
    ex->name = "excluded";
    ex->schema = NULL;
    ex->table = NULL;
    ex->row_type = type_user(USER_ROW, target->table->id);
    ex->vars = ARENA_ARRAY(z->a, int, target->ncols + 1);
    int *reads = ARENA_ARRAY(z->a, int, target->ncols + 1);
    for (int c = 0; c < target->ncols; c++) {
        ex->vars[c] = excluded_var(z, d, target->vars[c]);
        reads[c] = z->q->vars[ex->vars[c]].reads;
    }
    TRY(scope_add(z, sc, target, -1));
    sc->first_rival = sc->nitems; /* the table may be called so, too */
    TRY(scope_add(z, sc, ex, -1));
    trace_target(z, oc, in->s->relation, ex, target->table);
    TRY(set_list(z, sc, d, oc->target_list, oc->n_target_list));
    if (oc->where_clause != NULL) {
        TRY(analyze_cond(z, sc, oc->where_clause, "WHERE", &d->conflict_where));
    }
    for (int c = 0; c < target->ncols; c++) { /* Reading such a value needs SELECT on its column. */
        struct var *v = &z->q->vars[target->vars[c]];
        v->reads += z->q->vars[ex->vars[c]].reads > reads[c] && may_be_filled_in(in, v->ordinal);
    }
    return NULL;
}

/* A default of a view counts as a value that is given. */
struct status *check_view_defaults(struct insert_state *in)
{
    const Sherd__V1__TableDesc *view = in->d->view != NULL ? in->d->view->view : NULL;
    for (size_t i = 0; view != NULL && i < view->n_columns; i++) {
        const Sherd__V1__ColumnDesc *base = NULL;
        bool use_default;
        if (view->columns[i]->has_default) {
            TRY(view_target_column(in->d, i, &base));
            TRY(insert_given(in, base, &use_default));
        }
    }
    return NULL;
}

static struct status *insert(struct analyzer *z, struct scope *parent, const PgQuery__InsertStmt *s,
                             struct dml **out)
{
    struct insert_state in = {.z = z, .s = s};
    in.sc = scope_new(z, parent);
    TRY(analyze_with(z, in.sc, s->with_clause));
    struct nsitem *target = NULL;
    struct rel *self = NULL;
    TRY(open_target(z, &(struct dml){.tag = PLAN_INSERT}, s->relation, out, &self, &target));
    struct dml *d = in.d = *out;
    in.t = view_target_face(z, d);
    TRY(check_view_defaults(&in));
    TRY(insert_columns(&in));
    const PgQuery__SelectStmt *sel = s->select_stmt == NULL ? NULL : s->select_stmt->select_stmt;
    struct rel *r = NULL;
    if (sel == NULL) { /* DEFAULT VALUES */
        r = rel_new(z->q, REL_VALUES, NULL);
        r->nrows = 1;
        r->rows = ARENA_ARRAY(z->a, struct expr **, 1);
        r->rows[0] = ARENA_ARRAY(z->a, struct expr *, in.t->n_columns + 1);
        TRY(row_defaults(z, in.t, 0, NULL, NULL, r->rows[0]));
    } else if (sel->n_values_lists > 0 && sel->n_sort_clause == 0 && sel->limit_count == NULL &&
               sel->limit_offset == NULL && sel->with_clause == NULL) {
        TRY(insert_values(&in, sel, &r));
    } else {
        TRY(insert_select(&in, sel, &r));
    }
    r->nvars = d->ncolumns;
    r->vars = d->row_vars = ARENA_ARRAY(z->a, int, d->ncolumns + 1);
    for (int i = 0; i < d->ncolumns; i++) {
        const Sherd__V1__ColumnDesc *c = in.t->columns[i];
        d->row_vars[i] = query_var_column(z->q, c);
    }
    d->block = (struct block){.rel = r, .nouts = d->ncolumns, .outs = d->row_vars};
    TRY(on_conflict(&in, target));
    struct scope *rs = scope_beside(z, in.sc);
    rs->inserted = d;
    TRY(scope_add(z, rs, target, -1));
    return returning_list(z, rs, d, target, s->returning_list, s->n_returning_list);
}

/* ---- UPDATE, DELETE ---- */

/* That column i of t's primary key, the var, is as in the cursor's row. */
static struct status *key_is_current(struct analyzer *z, const struct expr *cursor,
                                     const Sherd__V1__TableDesc *t, size_t i, int var,
                                     struct expr **out)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, 3);
    struct expr *column = query_column(z->q, var);
    args[0] = expr_copy(z->a, cursor);
    args[1] = expr_const(z->a, TYPE_INT8, datum_int((int64_t)t->id));
    args[2] = expr_const(z->a, TYPE_INT4, datum_int((int64_t)i));
    struct expr *value = expr_call(z->a, func_by_id(CURRENT_OF), column->type, 3, args);
    value->typmod = value->location = -1;
    return IMPLIED(z, make_op(z, "=", column, value, -1, out));
}

/* Each member has a key of its own: "tableoid <> it OR key = ...", which plan/append.c resolves. */
static struct status *current_in_family(struct analyzer *z, const struct expr *cursor,
                                        const struct rel *target, struct expr **io)
{
    const struct family *f = family_of(target->table);
    int tableoid = target->col_vars[table_witness(target->table)];
    for (const struct family_member *m = f->members; m < f->members + f->nmembers; m++) {
        const Sherd__V1__IndexDesc *key = m->table->indexes[0];
        for (size_t i = 0; i < key->n_columns; i++) {
            struct expr *either[2];
            struct expr *id = expr_const(z->a, TYPE_OID, datum_int(m->table->id));
            TRY(IMPLIED(z, make_op(z, "<>", query_column(z->q, tableoid), id, -1, &either[0])));
            TRY(key_is_current(z, cursor, m->table, i,
                               target->col_vars[m->from_root[key->columns[i]->ordinal]],
                               &either[1]));
            *io = expr_and(z->a, *io, expr_bool(z->a, EXPR_OR, 2, either));
        }
    }
    return NULL;
}

struct status *current_of(struct analyzer *z, struct scope *sc, const PgQuery__CurrentOfExpr *c,
                          struct expr **out)
{
    const struct rel *target = sc->nitems > 0 ? sc->items[0]->rel : NULL;
    if (c->cursor_param > 0 || target == NULL || target->kind != REL_TABLE) {
        return unsupported(z, -1, "WHERE CURRENT OF here");
    }
    struct expr *cursor;
    TRY(variable_find(z, sc, &c->base, &cursor));
    if (cursor == NULL) {
        cursor =
            expr_const(z->a, TYPE_TEXT, datum_bytes(arena_copy(z->a, slice_str(c->cursor_name))));
    }
    *out = NULL;
    if (family_of(target->table) != NULL) {
        return current_in_family(z, cursor, target, out);
    }
    const Sherd__V1__IndexDesc *key = target->table->indexes[0];
    if (target->table->partition_key != NULL &&
        (target->table->hidden_primary_key || key->is_incomplete)) {
        return unsupported(z, -1, "WHERE CURRENT OF on a partitioned table without a primary key");
    }
    for (size_t i = 0; i < key->n_columns; i++) {
        struct expr *eq;
        TRY(key_is_current(z, cursor, target->table, i,
                           target->col_vars[key->columns[i]->ordinal], &eq));
        *out = expr_and(z->a, *out, eq);
    }
    return NULL;
}

static bool has_star(const PgQuery__RowExpr *row)
{
    for (size_t i = 0; i < row->n_args; i++) {
        const PgQuery__Node *n = row->args[i];
        if (n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
            n->column_ref->fields[n->column_ref->n_fields - 1]->node_case ==
                PG_QUERY__NODE__NODE_A_STAR) {
            return true;
        }
    }
    return false;
}

/* (a, b) = ROW(v.*) */
static struct status *star_value(struct analyzer *z, struct scope *sc,
                                 const PgQuery__MultiAssignRef *m, struct expr **out)
{
    const PgQuery__RowExpr *row = m->source->row_expr;
    struct target_list t;
    TRY(row_items(z, sc, row, &t));
    if (t.n != m->ncolumns) {
        return at(z,
                  status_sql(INVALID, "42601", "number of columns does not match number of values"),
                  row->location);
    }
    *out = t.exprs[m->colno - 1];
    return NULL;
}

/* One of (a, b) = (1, 2) or (SELECT ...). The column's own value stands in *io_node, or is *out. */
static struct status *multi_value(struct analyzer *z, struct scope *sc,
                                  const PgQuery__MultiAssignRef *m, struct subplan **row,
                                  const PgQuery__Node **io_node, struct expr **out)
{
    const PgQuery__Node *src = m->source;
    if (src->node_case == PG_QUERY__NODE__NODE_SUB_LINK &&
        src->sub_link->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) {
        return analyze_sublink_column(z, sc, src->sub_link, m->colno - 1, m->ncolumns, row, out);
    }
    if (src->node_case != PG_QUERY__NODE__NODE_ROW_EXPR) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000",
                             "source for a multiple-column UPDATE item must be a sub-SELECT or "
                             "ROW() expression"),
                  node_location(src));
    }
    if (has_star(src->row_expr)) {
        return star_value(z, sc, m, out);
    }
    if ((int)src->row_expr->n_args != m->ncolumns) {
        return at(z,
                  status_sql(INVALID, "42601", "number of columns does not match number of values"),
                  src->row_expr->location);
    }
    *io_node = src->row_expr->args[m->colno - 1];
    return NULL;
}

static struct status *set_value(struct analyzer *z, struct scope *sc, struct dml *d,
                                const PgQuery__ResTarget *rt, const Sherd__V1__ColumnDesc *c,
                                struct expr *before, struct subplan **row, struct expr **out)
{
    const PgQuery__Node *n = rt->val;
    struct expr *e = NULL;
    if (n->node_case == PG_QUERY__NODE__NODE_MULTI_ASSIGN_REF) {
        TRY(multi_value(z, sc, n->multi_assign_ref, row, &n, &e));
    }
    bool is_always = target_identity(z, d, c) == 1;
    bool is_given = d->view != NULL && (column_is_generated(c) || is_always); /* the view's default */
    if (e == NULL && n->node_case == PG_QUERY__NODE__NODE_SET_TO_DEFAULT && !is_given) {
        if (rt->n_indirection > 0) {
            return at(z, part_default(), rt->location);
        }
        const Sherd__V1__TableDesc *named = d->view != NULL ? d->view->view : d->table;
        return column_default(z, named, named_column(z, named, rt->name), out);
    }
    if (column_is_generated(c) ||
        (is_always && !z->env->is_replica)) { /* It has the source's value. */
        return status_detail(
            status_sql(INVALID, "428C9", "column \"%s\" can only be updated to DEFAULT", c->name),
            column_is_generated(c)
                ? "Column \"%s\" is a generated column."
                : "Column \"%s\" is an identity column defined as GENERATED ALWAYS.",
            c->name);
    }
    if (e == NULL) {
        TRY(analyze_value(z, sc, n, rt->n_indirection == 0 ? c->type : 0, &e));
    }
    return rt->n_indirection > 0 ? part_assign(z, sc, rt, 0, before, e, out)
                                 : coerce_column(z, e, c, out);
}

struct status *set_list(struct analyzer *z, struct scope *sc, struct dml *d,
                        PgQuery__Node *const *list, size_t n)
{
    d->sets = ARENA_ARRAY(z->a, struct set_item, n);
    sc->place = sc->srf_place = "UPDATE";
    struct subplan *row = NULL;
    bool *in_parts = ARENA_ARRAY(z->a, bool, d->ncolumns + 1);
    for (size_t i = 0; i < n; i++) {
        const PgQuery__ResTarget *rt = list[i]->res_target;
        const Sherd__V1__ColumnDesc *c = NULL;
        TRY(target_column(z, d, rt, &c));
        struct set_item *item = NULL;
        for (int k = 0; k < d->nsets; k++) {
            item = d->sets[k].ordinal == (int)c->ordinal ? &d->sets[k] : item;
        }
        if (item != NULL && (rt->n_indirection == 0 || !in_parts[c->ordinal])) {
            return status_sql(INVALID, "42601", "multiple assignments to same column \"%s\"",
                              c->name);
        }
        in_parts[c->ordinal] = rt->n_indirection > 0;
        struct expr *before = item != NULL            ? item->value
                              : rt->n_indirection > 0 ? query_column(z->q, d->old_vars[c->ordinal])
                                                      : NULL;
        struct expr *e;
        TRY(set_value(z, sc, d, rt, c, before, &row, &e));
        if (item == NULL) {
            item = &d->sets[d->nsets++];
        }
        *item = (struct set_item){.ordinal = (int)c->ordinal, .value = e};
    }
    for (int i = 0; i < d->nsets; i++) {
        TRY(check_for_view(z, d, d->sets[i].ordinal, &d->sets[i].value));
    }
    sc->place = sc->srf_place = NULL;
    return NULL;
}

/* The parts that UPDATE and DELETE have alike. */
struct change {
    enum plan_tag tag;
    const PgQuery__RangeVar *relation;
    const PgQuery__WithClause *with;
    size_t nfrom, nsets, nreturning;
    PgQuery__Node *const *from, *const *sets, *const *returning;
    const PgQuery__Node *where;
};

static struct status *change(struct analyzer *z, struct scope *parent, const struct change *c,
                             struct dml **out)
{
    const PgQuery__RangeVar *rv = c->relation;
    bool is_update = c->tag == PLAN_UPDATE;
    struct scope *sc = scope_new(z, parent);
    TRY(analyze_with(z, sc, c->with));
    struct nsitem *target = NULL;
    struct rel *self = NULL;
    TRY(open_target(z, &(struct dml){.tag = c->tag}, rv, out, &self, &target));
    struct dml *d = *out;
    struct rel *r = self;
    d->row_vars = d->old_vars;
    TRY(scope_add(z, sc, target, rv->location));
    if (c->nfrom > 0) {
        struct rel *other;
        TRY(analyze_from(z, sc, c->from, c->nfrom, &other));
        if (rel_uses(other, target->ncols, target->vars)) {
            return status_hint(status_sql(INVALID, "42P10",
                                          "invalid reference to FROM-clause entry for table \"%s\"",
                                          target->name),
                               "There is an entry for table \"%s\", but it cannot be referenced "
                               "from this part of the query.",
                               target->name);
        }
        r = rel_join(z->q, JOIN_INNER, self, other);
        r->is_listed = true;
        d->has_from = true;
    }
    struct expr *cond = NULL;
    if (is_update && c->where != NULL && decides_param_types(z, c->where)) {
        TRY(analyze_cond(z, sc, c->where, "WHERE", &cond));
    }
    if (is_update) {
        TRY(set_list(z, sc, d, c->sets, c->nsets));
    }
    if (c->where != NULL && cond == NULL) {
        TRY(analyze_cond(z, sc, c->where, "WHERE", &cond));
    }
    TRY(view_target_where(z, d->view, &cond));
    r = rel_filter(z->q, r, cond);
    self->lock = is_update ? LOCK_NO_KEY_UPDATE : LOCK_UPDATE; /* see update_ops() for keys */
    TRY(returning_list(z, sc, d, target, c->returning, c->nreturning));
    r = rel_new(z->q, REL_LOCK, r);
    r->has_table_columns = !d->has_from;
    d->block = (struct block){.rel = r, .nouts = r->nvars, .outs = r->vars};
    return NULL;
}

struct status *analyze_write(struct analyzer *z, struct scope *parent, const PgQuery__Node *n,
                             struct dml **out)
{
    if (n->node_case == PG_QUERY__NODE__NODE_INSERT_STMT) {
        return insert(z, parent, n->insert_stmt, out);
    }
    if (n->node_case == PG_QUERY__NODE__NODE_UPDATE_STMT) {
        const PgQuery__UpdateStmt *s = n->update_stmt;
        struct change c = {.tag = PLAN_UPDATE,
                           .relation = s->relation,
                           .with = s->with_clause,
                           .nfrom = s->n_from_clause,
                           .from = s->from_clause,
                           .nsets = s->n_target_list,
                           .sets = s->target_list,
                           .where = s->where_clause,
                           .nreturning = s->n_returning_list,
                           .returning = s->returning_list};
        return change(z, parent, &c, out);
    }
    if (n->node_case == PG_QUERY__NODE__NODE_DELETE_STMT) {
        const PgQuery__DeleteStmt *s = n->delete_stmt;
        struct change c = {.tag = PLAN_DELETE,
                           .relation = s->relation,
                           .with = s->with_clause,
                           .nfrom = s->n_using_clause,
                           .from = s->using_clause,
                           .where = s->where_clause,
                           .nreturning = s->n_returning_list,
                           .returning = s->returning_list};
        return change(z, parent, &c, out);
    }
    if (n->node_case == PG_QUERY__NODE__NODE_MERGE_STMT) {
        return merge_stmt(z, parent, n->merge_stmt, out);
    }
    return unsupported(z, -1, "this kind of statement");
}

static bool updates_settings(struct analyzer *z, const PgQuery__UpdateStmt *s)
{
    const Sherd__V1__TableDesc *t = NULL;
    const struct system_table *sys = NULL;
    return strcmp(s->relation->relname, "pg_settings") == 0 &&
           !status_consume(source_find(z, s->relation, &t, &sys)) && sys != NULL &&
           strcmp(sys->schema, "pg_catalog") == 0;
}

/* As by PostgreSQL's rule on that view, the statement returns set_config() of each row and counts none. */
static struct status *update_settings(struct analyzer *z, const PgQuery__UpdateStmt *s)
{
    const PgQuery__ResTarget *set = s->target_list[0]->res_target;
    if (s->n_target_list > 1 || strcmp(set->name, "setting") != 0 || set->n_indirection > 0 ||
        s->n_returning_list > 0 || z->env->trace != NULL) {
        return status_hint(status_new(UNSUPPORTED, "this UPDATE of pg_settings is not supported"),
                           "Assign only the column \"setting\", or call set_config().");
    }
    SCOPED_BUF(sql);
    const PgQuery__SelectStmt *parsed = NULL;
    buf_printf(&sql, "SELECT pg_catalog.set_config(");
    analyze_put_name(&sql, s->relation->alias != NULL ? s->relation->alias->aliasname : "pg_settings");
    buf_printf(&sql, ".name, NULL::pg_catalog.text, false)");
    TRY(select_parse(z, arena_strndup(z->a, sql.data, sql.len), &parsed));
    PgQuery__SelectStmt *select = NULL;
    TRY(pb_copy(parsed, z->a, (void **)&select));
    if (set->val->node_case != PG_QUERY__NODE__NODE_SET_TO_DEFAULT) {
        select->target_list[0]->res_target->val->func_call->args[1]->type_cast->arg = set->val;
    }
    select->with_clause = s->with_clause;
    select->where_clause = s->where_clause;
    select->n_from_clause = s->n_from_clause + 1;
    select->from_clause = ARENA_ARRAY(z->a, PgQuery__Node *, select->n_from_clause);
    PgQuery__Node *view = select->from_clause[0] = ARENA_NEW(z->a, PgQuery__Node);
    pg_query__node__init(view);
    view->node_case = PG_QUERY__NODE__NODE_RANGE_VAR;
    view->range_var = s->relation;
    for (size_t i = 0; i < s->n_from_clause; i++) {
        select->from_clause[i + 1] = s->from_clause[i];
    }
    TRY(analyze_query(z, select));
    z->q->tag = PLAN_UPDATE;
    return NULL;
}

struct status *analyze_dml(struct analyzer *z, const PgQuery__Node *n)
{
    if (n->node_case == PG_QUERY__NODE__NODE_UPDATE_STMT && updates_settings(z, n->update_stmt)) {
        return update_settings(z, n->update_stmt);
    }
    struct query *q = z->q;
    TRY(analyze_write(z, NULL, n, &q->dml));
    ctid_give_returning(z, q->dml);
    const struct dml *d = q->dml;
    q->tag = d->tag;
    q->block = d->block;
    q->ncolumns = d->nreturning;
    q->columns = ARENA_ARRAY(z->a, struct plan_column, d->nreturning + 1);
    for (int i = 0; i < d->nreturning; i++) {
        const struct expr *e = d->returning[i];
        q->columns[i] = (struct plan_column){
            .name = d->names[i], .type = e->type, .typmod = typmod_outside(e->type, e->typmod)};
        q->columns[i].collation = collation_of(q, e) & ~EXPR_COLLATE_EXPLICIT;
        q->columns[i].domain = query_domain(q, e);
        if (e->kind == EXPR_COLUMN) {
            q->columns[i].table_oid = q->vars[e->index].table_oid;
            q->columns[i].attnum = q->vars[e->index].attnum;
        }
    }
    return NULL;
}
