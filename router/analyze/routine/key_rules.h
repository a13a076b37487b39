/* Finds the functions of a table whose results depend on the release: on its rules of comparison
 * (catalog/text_rules.h), or on its libraries. */
#ifndef ROUTER_ANALYZE_KEY_RULES_H
#define ROUTER_ANALYZE_KEY_RULES_H

#include "router/env.h"

/* `sql` is a key of t that calls a function which is not inlined. The types in its body are not known
 * before it runs, so this warns unless the words of the bodies and the collations exclude a difference. */
void key_warn_of_old_routines(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                              const char *sql);
/* Whether a routine that t calls can reach GEOS or PROJ, under any search path. */
bool routine_uses_spatial_library(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                  uint32_t routine_id);
/* Likewise for a stored expression of t, with the routines that it calls. */
bool text_uses_spatial_library(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                               const char *sql);

#endif
