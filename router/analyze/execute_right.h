/*
 * The EXECUTE privilege on the functions of an expression, including those behind operators and casts.
 *
 * The role that needs it is env_caller(): env->role, or env->caller where the server reads tables with
 * its own privileges on a user's behalf, as in a schema change. Each way to get a value checks it:
 *
 *   a plan                 Analysis notes the calls. The session checks them, or else run_create().
 *   analyze_table_expr()   notes the calls for the plan, or checks them if there is no plan.
 *   plan_constant()        checks the expression, and so does rewrite_table().
 *   index_rows_make()      checks the table's owner when a row needs the value.
 *   fold()                 leaves a forbidden call in the expression, where the others find it.
 *
 * Code that skips the check says so, with inspect_table_expr(), execute_waive() or a waiver below. There
 * are two valid reasons: the expression is not evaluated, or it repeats a call on stored values.
 * Calls that only implement other syntax are exempt: see IMPLIED() in analyze.h.
 */
#ifndef ROUTER_ANALYZE_EXECUTE_RIGHT_H
#define ROUTER_ANALYZE_EXECUTE_RIGHT_H

#include "catalog/routine_uses.h"

/* Whether the function is built in, and its result follows from its arguments, so that it reads and
 * changes nothing. A table's owner needs no EXECUTE on it in a subscription's own statements, or when a
 * migration builds an index. Other roles may have written those rows on the source. */
bool execute_is_free_for_replica(uint32_t oid);
/* 42501 unless the caller may make all calls of e. Branches that a constant rules out are skipped. */
struct status *execute_check(const struct plan_env *env, const struct expr *e) STATUS_MUST_CHECK;
/* The same for only the calls on constants. Plans compute those of a key even if it has no rows. */
struct status *execute_check_constants(const struct plan_env *env,
                                       const struct expr *e) STATUS_MUST_CHECK;
/* Returns e, or an expression that raises the error of execute_check() when it is evaluated. */
struct expr *execute_check_later(const struct plan_env *env, struct arena *a, struct expr *e,
                                 bool is_replica);
bool execute_allows_folding(const struct plan_env *env, const struct expr *e);
/* Notes for the plan the built-in function behind the operator or cast at the top of e. */
void execute_note(const struct plan_env *env, const struct expr *e);
/* expr_cast(), which also notes the cast's function, and folds a constant only if that is allowed. */
struct status *execute_cast(const struct plan_env *env, struct arena *a, const struct type_io *io,
                            struct expr *e, type_oid to, int32_t typmod, enum cast_context context,
                            struct expr **out) STATUS_MUST_CHECK;
/* Whether e combines constants without any call, as NOT true does, and then its value. Only whether
 * that is null, true or false may be read. Always false if nobody needs EXECUTE. */
bool execute_is_decided(const struct plan_env *env, const struct expr *e, struct datum *out);

/* Makes env that of the system, which needs no privilege. */
static inline void execute_waive(struct plan_env *env)
{
    env->role = env->caller = 0;
}

/* Lets env read any definition. Outside a plan, it still folds no call that its role may not make. */
static inline void execute_only_inspect(struct plan_env *env)
{
    env->caller = env->routines == NULL ? env_caller(env) : env->caller;
    env->role = 0;
}

enum waiver {
    WAIVE_NOTHING,
    WAIVE_REPEATED, /* Void if a user's function is called, since its body may have been replaced. */
    WAIVE_ALL,
};
/* A plan needs no EXECUTE for what is analyzed between these two calls. The second takes the result of
 * the first, and must be made after an error too. */
struct routine_right *waiver_begin(const struct plan_env *env);
void waiver_end(const struct plan_env *env, struct routine_right *before, enum waiver what);

#endif
