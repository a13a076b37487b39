/* See sql_body.h. */
#include "sql_body.h"

#include "analyze/expr/collate.h"
#include "analyze/expr/lost_domain.h"
#include "analyze/expr/record.h"
#include "analyze/expr/row_address.h"
#include "analyze/expr/row_address_order.h"
#include "catalog/definition.h"
#include "catalog/derived/system_row_types.h"
#include "inline.h"

/* ---- parameters ---- */

static int input_named(const struct routine *r, const char *name)
{
    for (int i = 0; name != NULL && i < r->ninputs; i++) {
        if (strcmp(r->params[r->inputs[i]].name, name) == 0) {
            return i;
        }
    }
    return -1;
}

static struct status *input_value(const struct sql_variables *v, struct analyzer *z, int input,
                                  int location, struct expr **out)
{
    const struct type_field *param = &v->routine->params[v->routine->inputs[input]];
    uint32_t collation = v->routine->desc->fixes_collations
                             ? collation_of_domain(z->env->catalog, param->domain)
                             : v->routine->collation;
    type_oid domain = lost_domain_in_routine(v->routine->desc, param->type, param->domain);
    if (v->args != NULL) {
        *out = inline_variable(z, v->args[input], param->domain, collation);
        (*out)->domain =
            domain == DOMAIN_LOST && query_ctid(z->q, *out) == 0 ? domain : (*out)->domain;
        return NULL;
    }
    if (v->values != NULL) {
        *out = expr_const(z->a, param->type, datum_copy(z->a, param->type, &v->values[input]));
        (*out)->location = location;
    } else {
        TRY(variable_param(z, input, param->type, location, out));
    }
    *out = collate_variable(z, *out, collation);
    (*out)->domain = domain;
    return NULL;
}

/* The name is [routine.]parameter[.field], and the field may be a star. */
static struct status *find_by_name(const struct sql_variables *v, struct analyzer *z,
                                   const PgQuery__ColumnRef *ref, struct expr **out)
{
    const struct routine *r = v->routine;
    const char *first = node_string(ref->fields[0]);
    size_t n = ref->n_fields - (node_string(ref->fields[ref->n_fields - 1]) == NULL);
    if (n == 0 || ref->n_fields > 3) {
        return NULL;
    }
    /* A stored statement may have the name that the routine had then. */
    bool is_routine =
        strcmp(first, r->desc->name) == 0 || (v->base.sources != NULL && input_named(r, first) < 0);
    int input = n > 1 && is_routine ? input_named(r, node_string(ref->fields[1])) : -1;
    size_t used = input >= 0 ? 2 : 1;
    if (input < 0) {
        input = input_named(r, first);
    }
    if (input < 0 || n > used + 1) {
        return NULL;
    }
    TRY(input_value(v, z, input, ref->location, out));
    return n > used ? record_field(z, *out, node_string(ref->fields[used]), out) : NULL;
}

static struct status *find_input(const struct plan_variables *base, struct analyzer *z,
                                 struct scope *sc, const ProtobufCMessage *name, struct expr **out)
{
    const struct sql_variables *v = (const struct sql_variables *)base;
    (void)sc;
    if (name->descriptor == &pg_query__column_ref__descriptor) {
        return find_by_name(v, z, (const PgQuery__ColumnRef *)name, out);
    }
    if (name->descriptor != &pg_query__param_ref__descriptor) {
        return NULL;
    }
    const PgQuery__ParamRef *p = (const PgQuery__ParamRef *)name;
    if (p->number < 1 || p->number > v->routine->ninputs) {
        return at(z, status_sql(INVALID, "42P02", "there is no parameter $%d", p->number),
                  p->location);
    }
    return input_value(v, z, p->number - 1, p->location, out);
}

struct sql_variables sql_variables_of(const struct routine *r)
{
    return (struct sql_variables){.base = {.find = find_input, .conflict = VARIABLE_COLUMN_WINS},
                                  .routine = r};
}

/* ---- the result ---- */

static struct status *mismatch(const struct type_io *io, const struct routine *r,
                               const char *detail)
{
    struct arena *a = arena_create(0);
    type_oid type = r->result.domain != 0 ? r->result.domain : r->result.type;
    struct status *st =
        status_sql(INVALID, "42P13", "return type mismatch in function declared to return %s",
                   type_shown(a, io, type, -1));
    arena_destroy(a);
    return status_detail(st, "%s", detail);
}

static struct status *cast_to(struct analyzer *z, const struct type_field *to, struct expr **io)
{
    bool is_checked = to->domain == 0 || query_domain(z->q, *io) == to->domain;
    if (to->type == TYPE_RECORD && type_is_row((*io)->type)) {
        return coerce(z, *io, TYPE_RECORD, -1, CAST_ASSIGNMENT, io);
    }
    TRY(coerce(z, *io, to->type, to->typmod, CAST_ASSIGNMENT, io));
    return is_checked ? NULL : domain_coerce(z, *io, to->domain, io);
}

static struct status *cast_scalar(struct analyzer *z, const struct routine *r,
                                  struct target_list *io)
{
    if (io->n != 1) {
        return mismatch(z->env->io, r, "Final statement must return exactly one column.");
    }
    io->exprs[0] = ctid_for_cast(z, io->exprs[0], r->result.type);
    /* For the row of a system relation, is_whole_row() has found the conversion. */
    bool is_system_row = type_is_system_row(io->exprs[0]->type) && type_is_row(r->result.type);
    if (!is_system_row && !cast_exists(io->exprs[0]->type, r->result.type, CAST_ASSIGNMENT)) {
        return mismatch(
            z->env->io, r,
            arena_printf(z->a, "Actual return type is %s.", type_text(z, io->exprs[0]->type, -1)));
    }
    return cast_to(z, &r->result, &io->exprs[0]);
}

static struct status *cast_fields(struct analyzer *z, const struct routine *r,
                                  struct target_list *io)
{
    int used = 0;
    for (int i = 0; i < r->ncolumns; i++) {
        const struct type_field *field = &r->columns[i];
        if (field->is_dropped) {
            continue;
        }
        if (used == io->n) {
            return mismatch(z->env->io, r, "Final statement returns too few columns.");
        }
        io->exprs[used] = ctid_for_cast(z, io->exprs[used], field->type);
        type_oid type = io->exprs[used]->type;
        if (!cast_exists(type, field->type, CAST_ASSIGNMENT)) {
            return mismatch(
                z->env->io, r,
                arena_printf(z->a, "Final statement returns %s instead of %s at column %d.",
                             type_text(z, type, -1), type_text(z, field->type, -1), used + 1));
        }
        TRY(cast_to(z, field, &io->exprs[used++]));
    }
    return used < io->n ? mismatch(z->env->io, r, "Final statement returns too many columns.")
                        : NULL;
}

/* Whether the only column is the result itself, and not its only field. */
static bool is_whole_row(struct analyzer *z, const struct routine *r, const struct target_list *l)
{
    struct target_list fields;
    if (l->n != 1 || !type_is_record(l->exprs[0]->type) || routine_is_procedure(r->desc)) {
        return false;
    }
    if (r->result.type == TYPE_RECORD || l->exprs[0]->type == r->result.type) {
        return true;
    }
    return l->exprs[0]->type == TYPE_RECORD
               ? record_fields(z, l->exprs[0], &fields)
               : composite_as_ancestor(z, l->exprs[0], r->result.type) != NULL;
}

struct status *sql_result_cast(struct analyzer *z, const struct routine *r, struct target_list *io,
                               bool *out_is_fields)
{
    for (int i = 0; i < io->n; i++) {
        TRY(coerce_unknown(z, &io->exprs[i]));
    }
    *out_is_fields = type_is_record(r->result.type) && !is_whole_row(z, r, io);
    if (!*out_is_fields) {
        return cast_scalar(z, r, io);
    }
    return r->columns != NULL ? cast_fields(z, r, io) : NULL;
}

static struct status *row_of_fields(struct analyzer *z, const struct routine *r,
                                    struct target_list fields, struct expr **out)
{
    if (r->result.type == TYPE_RECORD) {
        const char **names = ARENA_ARRAY(z->a, const char *, fields.n + 1);
        for (int i = 0; i < fields.n; i++) {
            names[i] = r->columns != NULL ? r->columns[i].name : fields.names[i];
        }
        *out = record_make(z, fields.n, fields.exprs, names, -1);
        return NULL;
    }
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, r->ncolumns + 1);
    for (int i = 0, used = 0; i < r->ncolumns; i++) {
        const struct type_field *f = &r->columns[i];
        args[i] = f->is_dropped ? expr_null(z->a, f->type, f->typmod) : fields.exprs[used++];
    }
    query_types(z->q, catalog_type_by_id(z->env->catalog, type_user_id(r->result.type)));
    *out = expr_call(z->a, func_by_id(ROW_MAKE), r->result.type, r->ncolumns, args);
    (*out)->typmod = -1;
    return r->result.domain != 0 ? domain_coerce(z, *out, r->result.domain, out) : NULL;
}

/* A whole record has to have the fields that the caller expects. */
static struct status *check_record(struct analyzer *z, const struct routine *r, struct expr **io)
{
    struct target_list none = {.exprs = ARENA_ARRAY(z->a, struct expr *, r->ncolumns + 1)};
    struct expr *expected = NULL;
    for (; none.n < r->ncolumns; none.n++) {
        none.exprs[none.n] = expr_null(z->a, r->columns[none.n].type, -1);
    }
    TRY(row_of_fields(z, r, none, &expected));
    return make_call(z, "record_as_defined", 2, (struct expr *[]){*io, fold(z, expected)}, -1, io);
}

struct status *sql_result_value(struct analyzer *z, const struct routine *r,
                                struct target_list columns, struct expr **out)
{
    bool is_fields = false;
    TRY(sql_result_cast(z, r, &columns, &is_fields));
    if (is_fields) {
        return row_of_fields(z, r, columns, out);
    }
    *out = columns.exprs[0];
    return r->result.type == TYPE_RECORD && r->columns != NULL ? check_record(z, r, out) : NULL;
}

struct target_list block_columns(struct analyzer *z, const struct block *b)
{
    struct target_list l = {
        .n = b->nouts, .exprs = ARENA_ARRAY(z->a, struct expr *, b->nouts + 1), .names = b->names};
    for (int i = 0; i < b->nouts; i++) {
        l.exprs[i] = query_column(z->q, b->outs[i]);
    }
    return l;
}

/* A function that returns no set reads only the first row of its query. */
static void select_result(struct analyzer *z, const struct routine *r, struct expr *value)
{
    struct block *b = &z->q->block;
    if (!r->desc->returns_set) {
        b->rel = rel_new(z->q, REL_LIMIT, b->rel);
        b->rel->limit = expr_const(z->a, TYPE_INT8, datum_int(1));
    }
    b->nouts = 1;
    b->outs = ARENA_NEW(z->a, int);
    if (value->kind == EXPR_COLUMN) {
        b->outs[0] = value->index;
    } else {
        b->rel = rel_widen(z->q, b->rel, 1);
        b->outs[0] = rel_add_column(z->q, b->rel, "?column?", value);
    }
}

static struct status *give_result(const struct plan_variables *base, struct analyzer *z)
{
    const struct routine *r = ((const struct sql_variables *)base)->routine;
    struct query *q = z->q;
    struct dml *d = q->dml;
    struct expr *value = NULL;
    if (d == NULL) {
        TRY(sql_result_value(z, r, block_columns(z, &q->block), &value));
        select_result(z, r, value);
    } else {
        struct target_list returning = {
            .n = d->nreturning, .exprs = d->returning, .names = d->names};
        TRY(sql_result_value(z, r, returning, &value));
        d->returning[0] = value;
        d->nreturning = 1;
    }
    q->ncolumns = 1;
    q->columns[0] = (struct plan_column){.name = "?column?", .type = value->type, .typmod = -1};
    return NULL;
}

/* ---- statements ---- */

static void free_parsed(void *parsed)
{
    parsed_free(parsed);
}

static struct status *parse_kept(struct fiber *f, struct arena *a, const char *sql,
                                 struct parsed **out)
{
    TRY(parse_sql(f, slice_str(sql), out));
    arena_on_free(a, free_parsed, *out);
    return NULL;
}

struct status *sql_body_parse(struct fiber *f, struct arena *a, const struct routine *r,
                              struct sql_body *out)
{
    const Sherd__V1__RoutineDesc *d = r->desc;
    struct parsed *text = NULL;
    if (d->body_form == BODY_TEXT) {
        TRY(parse_kept(f, a, d->body, &text));
    }
    out->n = text != NULL ? parsed_count(text) : (int)d->n_statements;
    out->v = ARENA_ARRAY(a, struct sql_statement, out->n + 1);
    for (int i = 0; i < out->n; i++) {
        struct sql_statement *s = &out->v[i];
        *s = (struct sql_statement){text, i, sql_variables_of(r)};
        if (text == NULL) {
            const Sherd__V1__RoutineStatement *stored = d->statements[i];
            TRY(parse_kept(f, a, stored->query_sql, &s->parsed));
            s->index = 0;
            s->variables.base.sources = sources_as_view(a, stored->sources, stored->n_sources);
        }
    }
    if (out->n > 0 && r->result.type != TYPE_VOID) {
        out->v[out->n - 1].variables.base.analyzed = give_result;
    }
    return NULL;
}

static bool gives_rows(const struct sql_statement *s)
{
    const PgQuery__Node *n = parsed_node(s->parsed, s->index);
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
        return parsed_kind(s->parsed, s->index) == STMT_QUERY;
    case PG_QUERY__NODE__NODE_INSERT_STMT:
        return n->insert_stmt->n_returning_list > 0;
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
        return n->update_stmt->n_returning_list > 0;
    case PG_QUERY__NODE__NODE_DELETE_STMT:
        return n->delete_stmt->n_returning_list > 0;
    case PG_QUERY__NODE__NODE_MERGE_STMT:
        return n->merge_stmt->n_returning_list > 0;
    default:
        return false;
    }
}

struct status *sql_body_check(const struct type_io *io, const struct routine *r,
                              const struct sql_body *body)
{
    if (r->result.type != TYPE_VOID && (body->n == 0 || !gives_rows(&body->v[body->n - 1]))) {
        return mismatch(
            io, r, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.");
    }
    return NULL;
}

struct status *analyze_stored(struct analyzer *z, const PgQuery__Node *n)
{
    struct block block;
    TRY(n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT
            ? analyze_select(z, NULL, n->select_stmt, &block, NULL)
            : analyze_dml(z, n));
    TRY(analyze_unread_ctes(z));
    return ctid_check_definition(z);
}
