/*
 * Users' functions in the keys of a table: index expressions, index predicates and partition keys.
 *
 * The old entries of a row are found by computing them again, so a key must give the same result
 * for ever, whatever its functions declare. Three rules ensure that:
 *
 * 1. The calls in a key are *sealed*. They run in a private session (session/routine/sealed.c) under the
 *    search path, time zone and formats in TableDesc.index_code. That session can reach no table, no
 *    clock, no volatile function and nothing of the client's session.
 * 2. index_code.fingerprint is a hash of all routines and types that those calls can reach. Bodies
 *    bind their names late, so every object counts whose name occurs in one. A schema change that
 *    alters the fingerprint rebuilds the indexes in its transaction (ddl/index/index_routines.h).
 * 3. Two schema changes may still race. So a write is not planned unless the fingerprint is right.
 */
#ifndef ROUTER_ANALYZE_INDEX_CODE_H
#define ROUTER_ANALYZE_INDEX_CODE_H

#include "catalog/routine.h"

/* An entry of IndexCode.settings that adds a schema to the search path. */
#define INDEX_CODE_SCHEMA "schema="

/* ---- index_survey.c ---- */

/* Whether the text of a definition calls a user's routine. */
bool text_calls_routine(const char *sql);
/* The routines that the table's keys call themselves, each once. */
struct routine_list key_routines(const struct catalog *c, struct arena *a,
                                 const Sherd__V1__TableDesc *t);

/* Returns `settings` with all routines that the keys can reach under them, and their fingerprint. The
 * path gets the schemas of the keys' own routines, and public. NULL: the keys call no routine. */
Sherd__V1__IndexCode *index_code_survey(const struct catalog *c, struct arena *a,
                                        const Sherd__V1__TableDesc *t, char *const *settings,
                                        size_t nsettings);
/* Whether the table's index_code, if it has one, describes this catalog. */
bool index_code_is_current(const struct catalog *c, const Sherd__V1__TableDesc *t);
/* 42P17 if the words of the routine's body show that it cannot run sealed. */
struct status *index_code_check(const struct plan_env *env,
                                const Sherd__V1__RoutineDesc *d) STATUS_MUST_CHECK;
/* The parts of the descriptor that decide its results, packed. */
struct slice routine_behavior(struct arena *a, const Sherd__V1__RoutineDesc *d);

/* ---- index_seal.c ---- */

/* The table that has this stored text of t as a key. NULL if there is none, or no routine at all. */
const Sherd__V1__TableDesc *key_table(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                      const char *sql);
/* Whether this stored text of t is a key or a partition's condition, with or without routines. */
bool text_is_key(const struct catalog *c, const Sherd__V1__TableDesc *t, const char *sql);
/* Whether it calls a routine that would run in the session, with the privileges of its user. */
bool expr_calls_unsealed(const struct expr *e);
/* Seals the calls in an expression that was analyzed without inlining. */
void index_code_seal(const struct plan_env *env, struct arena *a,
                     const Sherd__V1__TableDesc *holder, struct expr **io);
/* Rule 3. */
struct status *index_code_verify(const struct plan_env *env,
                                 const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

/* The error for what sealed code must not do; `what` is, for example, "read table t". */
struct status *sealed_refusal(const char *what);
/* Refuses a built-in function that sealed code must not call. */
struct status *sealed_check_function(const struct func_def *f) STATUS_MUST_CHECK;

#endif
