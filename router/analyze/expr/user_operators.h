/*
 * The operators, casts and aggregates that users create. Each stands for calls of functions, so a
 * simple one is inlined and can use an index.
 *
 * A stored text names such an operator by its oid, as OPERATOR("#<oid>".symbol). A cast has no name and
 * is found again by its types.
 */
#ifndef ROUTER_ANALYZE_USER_OPERATORS_H
#define ROUTER_ANALYZE_USER_OPERATORS_H

#include "analyze/routine/routines.h"

/* ---- user_operators.c ---- */

/* The call of a built-in or user's function that is known by its oid. */
struct status *function_apply(struct analyzer *z, uint32_t oid, int nargs, struct expr **args,
                              int location, struct expr **out) STATUS_MUST_CHECK;

/* An operator's name as make_op() takes it: "symbol", or "schema.symbol" if the schema matters. */
const char *operator_name(struct analyzer *z, PgQuery__Node *const *names, size_t n);
/* The symbol in such a name. */
const char *operator_symbol(const char *name);
/* The operator that such a name gives by its oid, or NULL. */
const Sherd__V1__RoutineDesc *operator_by_token(const struct plan_env *env, const char *name);

/* Leaves *out NULL unless a user's operator is the best match. left is NULL for a prefix operator. */
struct status *user_operator(struct analyzer *z, const char *name, struct expr *left,
                             struct expr *right, int location, struct expr **out) STATUS_MUST_CHECK;
/* Whether a construct such as IN has to call a user's operator for these operands. */
bool user_operator_is_implied(struct analyzer *z, const char *symbol, struct expr *left,
                              struct expr *right);
/* user_operator() for `left op ANY (array)` and ALL. */
struct status *user_operator_any(struct analyzer *z, const char *name, struct expr *left,
                                 struct expr *array, bool is_all, int location,
                                 struct expr **out) STATUS_MUST_CHECK;

/* ---- user_casts.c ---- */

/* The user's cast between the types that may be used in this context, or NULL. */
const Sherd__V1__RoutineDesc *user_cast_find(const struct plan_env *env, type_oid from, type_oid to,
                                             enum cast_context context);
/* The function of that cast, if it is a user's that takes just a value of the type `from`. Else NULL. */
const Sherd__V1__RoutineDesc *user_cast_function(const struct plan_env *env, type_oid from,
                                                 type_oid to);
/* cast_exists(), with users' casts. */
bool can_cast(const struct plan_env *env, type_oid from, type_oid to, enum cast_context context);
struct status *user_cast(struct analyzer *z, const Sherd__V1__RoutineDesc *cast, struct expr *e,
                         int32_t typmod, enum cast_context context,
                         struct expr **out) STATUS_MUST_CHECK;
/* For a call that nothing matches: applies to each argument the user's implicit cast from its type,
 * if there is exactly one. Returns whether it is worth another try. */
bool user_casts_apply(struct analyzer *z, int nargs, struct expr **args);
/* The same for a call that no routine matches, unless a built-in function does. It changes the
 * arguments only if some function takes them afterwards. */
bool user_casts_help(struct analyzer *z, struct call_args *c, bool is_star);

/* ---- user_aggregates.c ---- */

/* analyze_routine() for an aggregate. `outer` is as aggregate_call() takes it. */
struct status *analyze_user_aggregate(struct analyzer *z, struct scope *sc,
                                      const PgQuery__FuncCall *fc, const struct call_args *c,
                                      const struct routine_match *m, const int *outer,
                                      struct expr **out) STATUS_MUST_CHECK;

#endif
