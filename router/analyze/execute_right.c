/* See execute_right.h. */
#include "execute_right.h"

#include "catalog/acl.h"

struct status *execute_check_constants(const struct plan_env *env, const struct expr *e)
{
    if (expr_is_permitted(env, e)) {
        return NULL;
    }
    bool is_foldable = true;
    for (int i = 0; i < e->nargs; i++) {
        TRY(execute_check_constants(env, e->args[i]));
        is_foldable &= e->args[i]->kind == EXPR_CONST;
    }
    return is_foldable ? expr_permit(env, e, NULL) : NULL;
}

void execute_note(const struct plan_env *env, const struct expr *e)
{
    uint32_t oid = authority_is_super(env->authority) ? 0 : expr_function_oid(e);
    if (oid != 0) {
        routine_uses_operator(env, oid);
    }
}

struct status *execute_cast(const struct plan_env *env, struct arena *a, const struct type_io *io,
                            struct expr *e, type_oid to, int32_t typmod, enum cast_context context,
                            struct expr **out)
{
    bool is_const = e->kind == EXPR_CONST;
    /* The server's own queries have casts that no user wrote, as in LIMIT 1. */
    bool is_own =
        !env_checks_tables(env) && env->routines != NULL && e->type == TYPE_INT4 && to == TYPE_INT8;
    if (authority_is_super(env->authority) ||
        (is_const && (e->type == TYPE_UNKNOWN || e->value.is_null || is_own))) {
        return expr_cast(a, io, e, to, typmod, context, out);
    }
    struct expr *operand = is_const ? expr_column(a, e->type, e->typmod, 0) : e;
    operand->location = e->location;
    TRY(expr_cast(a, io, operand, to, typmod, context, out));
    for (const struct expr *call = *out;
         call != operand && call->kind == EXPR_CALL && call->nargs > 0; call = call->args[0]) {
        execute_note(env, call);
    }
    if (!is_const) {
        return NULL;
    }
    *operand = *e;
    return expr_is_permitted(env, *out) ? expr_cast(a, io, e, to, typmod, context, out) : NULL;
}

struct call_mark calls_mark(const struct plan_env *env)
{
    const struct routine_uses *u = env->routines;
    return u != NULL ? (struct call_mark){u->rights, u->nroutine_rights} : (struct call_mark){0};
}

void calls_exempt(const struct plan_env *env, struct call_mark since, enum exemption why)
{
    struct routine_uses *u = env->routines;
    unsigned frees = exemption_frees(why);
    if (u != NULL && ((frees & FREE_CALLS) != 0 || ((frees & FREE_BUILT_IN) != 0 &&
                                                    u->nroutine_rights == since.nroutine_rights))) {
        u->rights = since.rights;
        u->nroutine_rights = since.nroutine_rights;
    }
}
