/*
 * Which calls a plan needs EXECUTE for. Analysis notes every call that it meets, and only an exemption
 * (router/authority.h) takes a note back. Constants are folded only if their calls are permitted.
 * Calls that only implement other syntax need nothing: see IMPLIED() in analyze.h.
 */
#ifndef ROUTER_ANALYZE_EXECUTE_RIGHT_H
#define ROUTER_ANALYZE_EXECUTE_RIGHT_H

#include "catalog/permitted.h"
#include "catalog/routine_uses.h"

/* expr_permit() for only the calls on constants. Plans compute those of a key even if it has no rows. */
struct status *execute_check_constants(const struct plan_env *env,
                                       const struct expr *e) STATUS_MUST_CHECK;
/* Notes for the plan the built-in function behind the operator or cast at the top of e. */
void execute_note(const struct plan_env *env, const struct expr *e);
/* expr_cast(), which also notes the cast's function, and folds a constant only if that is allowed. */
struct status *execute_cast(const struct plan_env *env, struct arena *a, const struct type_io *io,
                            struct expr *e, type_oid to, int32_t typmod, enum cast_context context,
                            struct expr **out) STATUS_MUST_CHECK;

/* Lets env read any definition. Outside a plan, it still folds no call that its role may not make. */
static inline void execute_only_inspect(struct plan_env *env)
{
    env->authority = env->routines == NULL ? authority_exempt(env->authority, EXEMPT_DEFINITION)
                                           : authority_of_system(EXEMPT_NOT_EVALUATED);
}

struct call_mark {
    struct routine_right *rights;
    int nroutine_rights;
};
struct call_mark calls_mark(const struct plan_env *env);
/* The plan needs no EXECUTE for the calls that have been noted since the mark. */
void calls_exempt(const struct plan_env *env, struct call_mark since, enum exemption why);

#endif
