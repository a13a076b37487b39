/* The plans of a router, by database, search path, text and parameter types. */
#ifndef PLAN_CACHE_H
#define PLAN_CACHE_H

#include "router/plan.h"

struct plan_cache;
struct plan_cache *plan_cache_create(void);
void plan_cache_destroy(struct plan_cache *c);
/* A reference, or NULL. Entries whose descriptors have changed are dropped. */
struct plan *plan_cache_get(struct plan_cache *c, const struct plan_env *env, struct slice sql,
                            const type_oid *types, int ntypes);
void plan_cache_put(struct plan_cache *c, const struct plan_env *env, struct slice sql,
                    const type_oid *types, int ntypes, struct plan *p);

#endif
