/* Finds the functions of a table whose results depend on the release: on its rules of comparison
 * (analyze/expr/old_rules.h), or on its libraries. */
#ifndef ROUTER_ANALYZE_KEY_RULES_H
#define ROUTER_ANALYZE_KEY_RULES_H

#include "router/env.h"

/* `sql` is a stored expression of t that calls routines. The types in their bodies are not known before
 * they run, so this is true unless their words and the collations exclude a difference from release 0.10. */
bool routines_may_compare_otherwise(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                    const char *sql);
/* Whether the text has the word IN or DISTINCT. */
bool text_has_implied_equality(const char *text);
/* Whether a domain, or a field of a composite type, is declared with a collation. t may be NULL. */
bool type_declares_collation(const struct catalog *c, const Sherd__V1__TypeDesc *t);
/* The tokens of a text, and the name or operator that each stands for; "" for a literal. */
struct sql_words {
    const char **words;
    const struct slice *tokens;
    int count;
};
/* `a` is a scratch arena. */
struct sql_words sql_words_of(struct arena *a, const char *text);

/* Visits a routine that t calls, and all routines and types that it can reach under any search path. */
typedef void (*routine_visit)(void *ctx, const Sherd__V1__RoutineDesc *d);
typedef void (*type_visit)(void *ctx, const Sherd__V1__TypeDesc *t);
void routine_each_reached(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                          uint32_t routine_id, routine_visit visit, type_visit visit_type,
                          void *ctx);
/* Whether one of those calls GEOS or PROJ. */
bool routine_uses_spatial_library(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                  uint32_t routine_id);

#endif
