/* Questions about the descriptors of routines, and binding one to the types of a call. */
#include "routine.h"

#include "derived/system_row_types.h"
#include "names.h"
#include "sql/calls.h"
#include "sql/extension.h"
#include "sql/signature.h"

/* ---- descriptors ---- */

enum func_volatility routine_volatility(const Sherd__V1__RoutineDesc *d)
{
    if (d->volatility == 'i') {
        return FUNC_IMMUTABLE;
    }
    return d->volatility == 's' ? FUNC_STABLE : FUNC_VOLATILE;
}

const char *routine_noun(const Sherd__V1__RoutineDesc *d)
{
    static const char *const nouns[] = {"function", "procedure", "aggregate", "operator", "cast"};
    return (size_t)d->kind < sizeof(nouns) / sizeof(nouns[0]) ? nouns[d->kind] : "routine";
}

int routine_input_types(const Sherd__V1__RoutineDesc *d, type_oid out[ROUTINE_ARGS_MAX])
{
    int n = 0;
    for (size_t i = 0; i < d->n_params && n < ROUTINE_ARGS_MAX; i++) {
        if (param_is_input(d->params[i])) {
            out[n++] = param_declared_type(d->params[i]);
        }
    }
    return n;
}

bool routine_has_same_inputs(const Sherd__V1__RoutineDesc *x, const Sherd__V1__RoutineDesc *y)
{
    type_oid xs[ROUTINE_ARGS_MAX];
    type_oid ys[ROUTINE_ARGS_MAX];
    int n = routine_input_types(x, xs);
    return n == routine_input_types(y, ys) && types_are_same(xs, ys, n);
}

bool routine_is_polymorphic(const Sherd__V1__RoutineDesc *d)
{
    for (size_t i = 0; i < d->n_params; i++) {
        if (type_is_polymorphic(d->params[i]->type)) {
            return true;
        }
    }
    return false;
}

/* ---- names ---- */

struct collector {
    struct arena *a;
    uint32_t database;
    struct routine_list list;
    int cap;
};

static bool collect(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct collector *c = ctx;
    if (c->database != 0 && d->database_id != c->database) {
        return true;
    }
    if (c->list.n == c->cap) {
        int cap = c->cap * 2 + 8;
        c->list.v = arena_grow(c->a, c->list.v, sizeof(void *) * (size_t)c->cap,
                               sizeof(void *) * (size_t)cap);
        c->cap = cap;
    }
    c->list.v[c->list.n++] = d;
    return true;
}

struct routine_list routines_of(const struct catalog *c, uint32_t database, struct arena *a)
{
    struct collector all = {.a = a, .database = database};
    catalog_each_routine(c, collect, &all);
    return all.list;
}

struct routine_list routines_called(const struct catalog *c, uint32_t database, struct arena *a,
                                    const char *name)
{
    struct collector all = {.a = a};
    catalog_each_routine_named(c, database, name, collect, &all);
    return all.list;
}

static void collect_in(struct collector *to, struct routine_list from, uint32_t schema)
{
    for (int i = 0; i < from.n; i++) {
        if (from.v[i]->schema_id == schema) {
            collect(to, from.v[i]);
        }
    }
}

int routine_path_position(const struct plan_env *env, uint32_t schema)
{
    for (int i = 0; i < env->search_path_count && schema != env->temp_schema; i++) {
        if (env->search_path[i] == schema) {
            return i;
        }
    }
    return -1;
}

struct routine_list routines_named(const struct plan_env *env, struct arena *a, uint32_t schema,
                                   const char *name)
{
    struct routine_list all = routines_called(env->catalog, env->database_id, a, name);
    struct collector found = {.a = a};
    if (schema != 0) {
        collect_in(&found, all, schema);
    }
    for (int i = 0; schema == 0 && all.n > 0 && i < env->search_path_count; i++) {
        if (routine_path_position(env, env->search_path[i]) == i) {
            collect_in(&found, all, env->search_path[i]);
        }
    }
    return found.list;
}

static bool is_hidden_by_built_in(const struct plan_env *env, const Sherd__V1__RoutineDesc *d)
{
    type_oid types[ROUTINE_ARGS_MAX];
    int n = routine_input_types(d, types);
    if (!routine_is_in_pg_proc(d) || routine_path_position(env, d->schema_id) <
                                         routine_path_position(env, SCHEMA_OID_PG_CATALOG)) {
        return false;
    }
    const struct func_def *f = NULL;
    while ((f = func_overload(slice_str(d->name), f)) != NULL) {
        if (f->nargs == n && f->since == 0 && extension_of(f->id) == EXTENSION_NONE &&
            memcmp(f->args, types, sizeof(types[0]) * (size_t)n) == 0) {
            return true;
        }
    }
    return false;
}

bool routine_is_visible(const struct plan_env *env, const Sherd__V1__RoutineDesc *d)
{
    struct arena *a = arena_create(0);
    struct routine_list named = routines_named(env, a, 0, d->name);
    const Sherd__V1__RoutineDesc *first = NULL;
    for (int i = 0; i < named.n && first == NULL; i++) {
        if (routine_is_in_pg_proc(named.v[i]) == routine_is_in_pg_proc(d) &&
            routine_has_same_inputs(named.v[i], d)) {
            first = named.v[i];
        }
    }
    arena_destroy(a);
    return first != NULL && first->id == d->id && !is_hidden_by_built_in(env, d);
}

const char *routine_name_text(const struct plan_env *env, struct arena *a,
                              const Sherd__V1__RoutineDesc *d)
{
    const char *name = routine_is_in_pg_proc(d) ? quote_name_in(env, a, d->name) : d->name;
    if (d->schema_id == 0 || routine_is_visible(env, d)) {
        return name;
    }
    return arena_printf(a, "%s.%s", quote_name_in(env, a, schema_name(env->catalog, d->schema_id)),
                        name);
}

const char *routine_signature(const struct plan_env *env, struct arena *a,
                              const Sherd__V1__RoutineDesc *d)
{
    type_oid types[ROUTINE_ARGS_MAX];
    int n = routine_input_types(d, types);
    struct buf b = {0};
    buf_printf(&b, "%s(", routine_name_text(env, a, d));
    for (int i = 0; i < n; i++) {
        buf_printf(&b, "%s%s", i > 0 ? "," : "", type_shown(a, env->io, types[i], -1));
    }
    buf_put_u8(&b, ')');
    const char *text = arena_strndup(a, b.data, b.len);
    buf_deinit(&b);
    return text;
}

/* ---- binding ---- */

struct binder {
    const struct plan_env *env;
    struct signature declared; /* the inputs */
    const type_oid *inputs;
};

static struct status *bind_type(const struct binder *b, type_oid type, type_oid domain,
                                struct type_field *out)
{
    const Sherd__V1__TypeDesc *d =
        domain != 0 ? catalog_type_by_id(b->env->catalog, type_user_id(domain)) : NULL;
    *out = (struct type_field){
        .type = type, .typmod = d != NULL ? d->typmod : -1, .name = "", .domain = domain};
    if (!type_is_polymorphic(type)) {
        return NULL;
    }
    return signature_bind(b->env->io, &b->declared, b->inputs, type, &out->type);
}

static void bind_columns(const struct plan_env *env, struct arena *a, struct routine *r)
{
    const Sherd__V1__TypeDesc *row =
        type_is_row(r->result.type) ? catalog_type_by_id(env->catalog, type_user_id(r->result.type))
                                    : NULL;
    bool is_from_outputs = r->noutputs > (routine_is_procedure(r->desc) ? 0 : 1);
    if (row == NULL && !is_from_outputs) {
        return;
    }
    r->ncolumns = is_from_outputs ? r->noutputs : (int)row->n_fields;
    struct type_field *columns = ARENA_ARRAY(a, struct type_field, r->ncolumns + 1);
    for (int i = 0; i < r->ncolumns; i++) {
        if (is_from_outputs) {
            columns[i] = r->params[r->outputs[i]];
            if (columns[i].name[0] == '\0') {
                columns[i].name = arena_printf(a, "column%d", i + 1);
            }
        } else {
            const Sherd__V1__TypeField *f = row->fields[i];
            columns[i] = (struct type_field){f->type, f->typmod, f->dropped, f->name, f->domain};
        }
    }
    r->columns = columns;
}

static void release_cache(void *ctx)
{
    const struct routine_cache *cache = ctx;
    if (cache->release != NULL) {
        cache->release(cache->data);
    }
}

/* Much code knows a built-in function by its name, so a namesake gets its schema in front. */
static struct func_def func_of(const struct plan_env *env, struct arena *a,
                               const Sherd__V1__RoutineDesc *d, type_oid result)
{
    struct func_def f = {.routine_id = d->id,
                         .name = d->name,
                         .class = d->returns_set ? FUNC_SET : FUNC_SCALAR,
                         .volatility = routine_volatility(d),
                         .is_strict = d->is_strict,
                         .is_variadic = true,
                         .needs_session = true,
                         .result = result,
                         .nargs = 1,
                         .args = {TYPE_ANY}};
    if (func_is_named(d->name) || func_first_internal(slice_str(d->name)) != NULL) {
        f.name = arena_printf(a, "%s.%s", schema_name(env->catalog, d->schema_id), d->name);
    }
    return f;
}

struct status *routine_bind(const struct plan_env *env, struct arena *a,
                            const Sherd__V1__RoutineDesc *d, const type_oid *inputs,
                            struct routine **out)
{
    struct routine *r = ARENA_NEW(a, struct routine);
    struct type_field *params = ARENA_ARRAY(a, struct type_field, d->n_params + 1);
    int *input_at = ARENA_ARRAY(a, int, d->n_params + 1);
    int *output_at = ARENA_ARRAY(a, int, d->n_params + 1);
    type_oid *declared = ARENA_ARRAY(a, type_oid, d->n_params + 1);
    for (size_t i = 0; i < d->n_params; i++) {
        if (param_is_input(d->params[i])) {
            declared[r->ninputs] = d->params[i]->type;
            input_at[r->ninputs++] = (int)i;
        }
        if (param_is_output(d->params[i])) {
            output_at[r->noutputs++] = (int)i;
        }
    }
    struct binder b = {env, {declared, r->ninputs}, inputs != NULL ? inputs : declared};
    for (size_t i = 0; i < d->n_params; i++) {
        TRY(bind_type(&b, d->params[i]->type, d->params[i]->domain, &params[i]));
        params[i].name = d->params[i]->name;
    }
    for (int i = 0; inputs != NULL && i < r->ninputs; i++) {
        if (declared[i] == TYPE_RECORD && type_is_row(inputs[i])) {
            params[input_at[i]].type = inputs[i];
        }
    }
    TRY(bind_type(&b, d->result_type, d->result_domain, &r->result));
    r->func = func_of(env, a, d, r->result.type);
    r->desc = d;
    r->params = params;
    r->inputs = input_at;
    r->outputs = output_at;
    bind_columns(env, a, r);
    r->cache = ARENA_NEW(a, struct routine_cache);
    arena_on_free(a, release_cache, r->cache);
    *out = r;
    return NULL;
}

bool expr_calls_routine(const struct expr *e)
{
    bool calls = e->kind == EXPR_CALL && e->func->routine_id != 0;
    for (int i = 0; i < e->nargs && !calls; i++) {
        calls = expr_calls_routine(e->args[i]);
    }
    return calls;
}
