/* Users' casts. See user_operators.h. */
#include "user_operators.h"

#include "analyze/parse/trace.h"
#include "catalog/routine_names.h"
#include "catalog/routine_uses.h"

struct cast_search {
    type_oid from;
    type_oid to; /* 0: any */
    enum cast_context context;
    const Sherd__V1__RoutineDesc *found;
    int count;
};

static enum cast_context context_of(const Sherd__V1__RoutineDesc *d)
{
    if (d->cast->context == 'i') {
        return CAST_IMPLICIT;
    }
    return d->cast->context == 'a' ? CAST_ASSIGNMENT : CAST_EXPLICIT;
}

/* As in PostgreSQL, a cast from or to a domain is never used. */
static bool see_cast(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct cast_search *s = ctx;
    if (d->cast != NULL && param_declared_type(d->params[0]) == s->from && d->result_domain == 0 &&
        (s->to == 0 || d->result_type == s->to) && context_of(d) <= s->context) {
        s->found = d;
        s->count++;
    }
    return true;
}

const Sherd__V1__RoutineDesc *user_cast_find(const struct plan_env *env, type_oid from, type_oid to,
                                             enum cast_context context)
{
    struct cast_search s = {.from = from, .to = to, .context = context};
    if (from == to || from == TYPE_UNKNOWN || env->is_key || env->catalog == NULL) {
        return NULL;
    }
    routine_uses_name(env, ROUTINE_CAST_NAME);
    catalog_each_routine_named(env->catalog, env->database_id, ROUTINE_CAST_NAME, see_cast, &s);
    return s.count == 1 ? s.found : NULL;
}

const Sherd__V1__RoutineDesc *user_cast_function(const struct plan_env *env, type_oid from,
                                                 type_oid to)
{
    const Sherd__V1__RoutineDesc *cast = user_cast_find(env, from, to, CAST_EXPLICIT);
    const Sherd__V1__RoutineDesc *f =
        cast != NULL ? catalog_routine_by_id(env->catalog, cast->cast->function_id) : NULL;
    type_oid inputs[ROUTINE_ARGS_MAX];
    return f != NULL && routine_input_types(f, inputs) == 1 && inputs[0] == from ? f : NULL;
}

bool can_cast(const struct plan_env *env, type_oid from, type_oid to, enum cast_context context)
{
    return cast_exists(from, to, context) || user_cast_find(env, from, to, context) != NULL;
}

/* The function may take the type modifier and whether the cast is explicit, too. */
static struct status *by_function(struct analyzer *z, uint32_t function, struct expr *e,
                                  int32_t typmod, enum cast_context context, struct expr **out)
{
    const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(z->env->catalog, function);
    type_oid inputs[ROUTINE_ARGS_MAX];
    struct expr *args[] = {e, expr_const(z->a, TYPE_INT4, datum_int(typmod)),
                           expr_const(z->a, TYPE_BOOL, datum_bool(context == CAST_EXPLICIT))};
    int n = d != NULL ? routine_input_types(d, inputs) : 1;
    return function_apply(z, function, n, args, e->location, out);
}

struct status *user_cast(struct analyzer *z, const Sherd__V1__RoutineDesc *cast, struct expr *e,
                         int32_t typmod, enum cast_context context, struct expr **out)
{
    TRY(analyze_stack_check());
    trace_cast(z, cast->id);
    if (cast->cast->method == 'f') {
        TRY(by_function(z, cast->cast->function_id, e, typmod, context, &e));
    } else {
        e = expr_cast_by_text(z->a, e, cast->result_type);
    }
    TRY(expr_cast(z->a, z->env->io, e, cast->result_type, typmod, context, out));
    *out = fold(z, *out);
    return NULL;
}

bool user_casts_apply(struct analyzer *z, int nargs, struct expr **args)
{
    bool is_changed = false;
    for (int i = 0; i < nargs; i++) {
        const Sherd__V1__RoutineDesc *cast =
            args[i] != NULL ? user_cast_find(z->env, args[i]->type, 0, CAST_IMPLICIT) : NULL;
        struct expr *e = NULL;
        /* Stopping before a type that has such a cast itself rules out cycles. */
        if (cast != NULL && user_cast_find(z->env, cast->result_type, 0, CAST_IMPLICIT) == NULL &&
            !status_consume(user_cast(z, cast, args[i], -1, CAST_IMPLICIT, &e))) {
            args[i] = e;
            is_changed = true;
        }
    }
    return is_changed;
}

static bool has_built_in(struct analyzer *z, const struct call_args *c, bool is_star)
{
    const struct func_def *f;
    type_oid want[ROUTINE_ARGS_MAX];
    type_oid result;
    return !status_consume(
        resolve_func(z, c->schema, slice_str(c->name), c->types, c->n, is_star, &f, want, &result));
}

bool user_casts_help(struct analyzer *z, struct call_args *c, bool is_star)
{
    bool has_cast = false;
    for (int i = 0; i < c->n; i++) {
        has_cast |= user_cast_find(z->env, c->types[i], 0, CAST_IMPLICIT) != NULL;
    }
    if (!has_cast || has_built_in(z, c, is_star)) {
        return false;
    }
    struct call_args cast = *c;
    struct routine_match match;
    cast.args = ARENA_ARRAY(z->a, struct expr *, c->n);
    cast.types = ARENA_ARRAY(z->a, type_oid, c->n);
    memcpy(cast.args, c->args, sizeof(struct expr *) * (size_t)c->n);
    bool is_changed = user_casts_apply(z, c->n, cast.args);
    for (int i = 0; i < c->n; i++) {
        cast.types[i] = cast.args[i] != NULL ? cast.args[i]->type : c->types[i];
    }
    if (!is_changed || status_consume(routine_resolve(z, &cast, false, &match)) ||
        (match.desc == NULL && !has_built_in(z, &cast, is_star))) {
        return false;
    }
    memcpy(c->args, cast.args, sizeof(struct expr *) * (size_t)c->n);
    memcpy(c->types, cast.types, sizeof(type_oid) * (size_t)c->n);
    return true;
}
