/* Binds new queries, and keeps expressions bound when a field is renamed. See binding.h. */
#include "binding.h"

#include "literals.h"
#include "table/alter.h"
#include "type/type.h"

#include "analyze/routine/sql_body.h"
#include "analyze/view.h"
#include "base/scoped.h"
#include "catalog/row_ttl.h"
#include "router_internal.h"

/* ---- queries ---- */

static void free_parsed(void *parsed)
{
    parsed_free(parsed);
}

struct status *query_bind(struct ddl *d, enum text_origin origin, const struct definition *def,
                          bool *out_temporary)
{
    struct literal_fixing fixing = {.d = d, .origin = origin};
    struct plan_env env = d->x->env;
    struct query q = {.arena = d->a};
    struct analyzer z = {.q = &q, .a = d->a, .f = d->f, .env = &env, .params_fixed = true};
    struct literals found = {.a = d->a, .binds_calls = true};
    struct parsed *parsed = NULL;

    env.literals = &found;
    env.is_definition = true;
    env.is_new_definition = origin == TEXT_OF_STATEMENT;
    env.trace = trace_new(d->a, strlen(*def->sql));
    TRY(definition_enter(&env, d->a, def));
    z.params_fixed = env.variables == NULL;
    TRY(parse_sql(d->f, slice_str(*def->sql), &parsed));
    arena_on_free(d->a, free_parsed, parsed);
    TRY(analyze_stored(&z, parsed_node(parsed, 0)));
    TRY(literals_rewrite(d, &found, 0, literal_fixed, &fixing, def->sql));

    *out_temporary = false;
    *def->n_sources = 0;
    for (int i = 0; i < q.noids; i++) {
        const Sherd__V1__SequenceDesc *s = catalog_sequence_by_id(d->catalog, q.oids[i]);
        *out_temporary |= s != NULL && s->schema_id == env.temp_schema;
    }
    for (const struct trace_source *s = env.trace->sources; s != NULL; s = s->next) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, s->id);
        *out_temporary |= t != NULL && t->schema_id == env.temp_schema;
        if (t != NULL && !schema_owns(d->schema, t->id) &&
            (def->table == NULL || t->id != def->table->id)) {
            TRY(ddl_use_tables(d, &t, 1));
        }
        if (catalog_type_by_id(d->catalog, s->id) != NULL) {
            type_note_use(d, type_user(USER_ROW, s->id));
        }
    }
    *def->sources = trace_sources(d->catalog, d->a, env.trace, def->n_sources);
    return NULL;
}

/* ---- fields in expressions ---- */

struct field_renaming {
    struct ddl *d;
    struct object_ref field;
    const char *name;
    const struct trace *trace; /* of the expression at hand */
    bool is_changed;
};

/* Turns field(value) into (value).field, which no function of the new name can be taken for. */
static void call_to_path(struct field_renaming *r, PgQuery__Node *n)
{
    PgQuery__FuncCall *call = n->func_call;
    const struct trace_note *arg = call->n_args == 1 ? trace_find(r->trace, call->args[0]) : NULL;
    if (arg == NULL || !type_is_row(arg->type) || type_user_id(arg->type) != r->field.id ||
        trace_find(r->trace, call) != NULL || call->n_funcname != 1 ||
        field_named(catalog_type_by_id(r->d->catalog, r->field.id), node_str(call->funcname[0])) !=
            r->field.part) {
        return;
    }
    PgQuery__AIndirection *path = ARENA_NEW(r->d->a, PgQuery__AIndirection);
    pg_query__a__indirection__init(path);
    path->arg = call->args[0];
    path->n_indirection = 1;
    path->indirection = call->funcname;
    n->node_case = PG_QUERY__NODE__NODE_A_INDIRECTION;
    n->a_indirection = path;
}

/* Follows the types along (value).a[1].b, and renames the steps that select the field. */
static struct status *rename_in_path(ProtobufCMessage *m, void *ctx)
{
    struct field_renaming *r = ctx;
    if (m->descriptor == &pg_query__node__descriptor &&
        ((PgQuery__Node *)m)->node_case == PG_QUERY__NODE__NODE_FUNC_CALL) {
        call_to_path(r, (PgQuery__Node *)m);
    }
    if (m->descriptor != &pg_query__a__indirection__descriptor) {
        return NULL;
    }
    const PgQuery__AIndirection *path = (PgQuery__AIndirection *)m;
    const struct trace_note *start = trace_find(r->trace, path->arg);
    type_oid type = start != NULL ? start->type : 0;
    for (size_t i = 0; i < path->n_indirection && type_is_user(type); i++) {
        const char *name = node_string(path->indirection[i]);
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(r->d->catalog, type_user_id(type));
        if (name == NULL || t == NULL) { /* An array type has the id of its element type. */
            continue;
        }
        uint32_t ordinal = field_named(t, name);
        if (t->id == r->field.id && ordinal == r->field.part) {
            path->indirection[i]->string->sval = arena_strdup(r->d->a, r->name);
            r->is_changed = true;
        }
        type = ordinal < t->n_fields ? t->fields[ordinal]->type : 0;
    }
    return NULL;
}

static struct status *rename_in_expression(void *ctx, const struct definition *def)
{
    SCOPED_ARENA(a);
    struct field_renaming r = *(struct field_renaming *)ctx;
    struct analyzed_definition found;
    if (def->sources != NULL || def->is_repeated) {
        return NULL;
    }
    TRY(definition_analyze(&r.d->x->env, a, def, &found));
    if (!found.is_valid) {
        return NULL;
    }
    r.trace = found.trace;
    r.is_changed = false;
    TRY(tree_each(&found.tree->base, rename_in_path, &r));
    ((struct field_renaming *)ctx)->is_changed |= r.is_changed;
    return r.is_changed ? deparse_expr(r.d, found.tree, def->sql) : NULL;
}

static struct status *rename_in_descriptor(struct field_renaming *r, uint32_t id)
{
    struct ddl *d = r->d;
    const Sherd__V1__TableDesc *table = catalog_table_by_id(d->catalog, id);
    ProtobufCMessage *copy = NULL;
    const Sherd__V1__RoutineDesc *routine = catalog_routine_by_id(d->catalog, id);
    TRY(pb_copy(table != NULL     ? &table->base
                : routine != NULL ? &routine->base
                                  : &catalog_type_by_id(d->catalog, id)->base,
                d->a, (void **)&copy));
    r->is_changed = false;
    TRY(definitions_each(copy, rename_in_expression, r));
    TRY(row_ttl_visit(copy, d->a, rename_in_expression, r));
    if (r->is_changed) {
        ddl_put_descriptor(d, copy);
    }
    return NULL;
}

struct status *field_follow_rename(struct ddl *d, struct object_ref field, const char *name,
                                   Sherd__V1__TableDesc *own)
{
    struct field_renaming r = {.d = d, .field = field, .name = name};
    struct dependency_list users;
    uint32_t done = 0; /* The dependencies of one descriptor follow each other. */
    TRY(dependencies_on(dependencies_in(&d->x->env), d->a, field, &users));
    for (int i = 0; i < users.n; i++) {
        struct object_ref user = users.v[i].dependent;
        if (user.id == done || user.id == field.id || user.class == OBJECT_RULE ||
            users.v[i].kind != DEPENDS_NORMAL) {
            continue;
        }
        done = user.id;
        TRY(rename_in_descriptor(&r, user.id));
    }
    if (own == NULL) {
        return NULL;
    }
    TRY(definitions_each(&own->base, rename_in_expression, &r));
    return row_ttl_visit(&own->base, d->a, rename_in_expression, &r);
}
