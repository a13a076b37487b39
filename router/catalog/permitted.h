/*
 * The EXECUTE privilege on the functions of an expression, including those behind operators and casts.
 *
 * A plan lists the calls that its analysis has met, and run_create() checks them. Any other code can
 * evaluate or fold only a struct permitted, because env.h makes expr_eval() a compile error there.
 */
#ifndef ROUTER_CATALOG_PERMITTED_H
#define ROUTER_CATALOG_PERMITTED_H

#include "router/env.h"

/* An expression whose calls have been checked. */
struct permitted;

/* 42501 unless env->authority may make all calls of e. Branches that a constant rules out are skipped.
 * `out` may be NULL. */
struct status *expr_permit(const struct plan_env *env, const struct expr *e,
                           const struct permitted **out) STATUS_MUST_CHECK;
/* The same for what has been analyzed with env. If that is for a plan, the plan's check covers it. */
struct status *expr_permit_analyzed(const struct plan_env *env, const struct expr *e,
                                    const struct permitted **out) STATUS_MUST_CHECK;
/* The result raises the error of expr_permit() when it is evaluated. */
const struct permitted *expr_permit_lazily(const struct plan_env *env, struct arena *a,
                                           struct expr *e);
bool expr_is_permitted(const struct plan_env *env, const struct expr *e);

/* As expr_eval() and expr_filter(). */
struct status *permitted_eval(struct eval_ctx *ctx, const struct permitted *p,
                              const struct batch *in, const int *sel, int nsel,
                              struct datum *out) STATUS_MUST_CHECK;
struct status *permitted_filter(struct eval_ctx *ctx, const struct permitted *p,
                                const struct batch *in, int *out_sel, int *out_n) STATUS_MUST_CHECK;
/* Permits and evaluates an expression without columns. */
struct status *expr_compute(const struct plan_env *env, struct eval_ctx *ctx, const struct expr *e,
                            struct datum *out) STATUS_MUST_CHECK;

/* The oid of the function that the top node of e stands for, or 0 if it needs no EXECUTE. */
uint32_t expr_function_oid(const struct expr *e);
/* Whether env->authority has to have EXECUTE on the function. */
bool function_needs_execute(const struct plan_env *env, uint32_t oid);
/* Whether e combines constants without any call, as NOT true does, and then its value. Only whether
 * that is null, true or false may be read. Always false for a superuser. */
bool expr_is_decided(const struct plan_env *env, const struct expr *e, struct datum *out);

#endif
