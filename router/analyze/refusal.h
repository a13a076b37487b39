/* A stored definition can have SQL that is refused today. It cannot run, but it must still be printed
 * for dumps, and follow the renames of what it uses. */
#ifndef ROUTER_ANALYZE_REFUSAL_H
#define ROUTER_ANALYZE_REFUSAL_H

#include "router/env.h"

static inline bool is_only_inspected(const struct plan_env *env)
{
    return env->is_stored_text && env->trace != NULL;
}

/* Takes an error or NULL, and returns it unless a stored definition is only inspected. */
static inline struct status *refuse_use(const struct plan_env *env, struct status *st)
{
    if (is_only_inspected(env)) {
        status_free(st);
        return NULL;
    }
    return st;
}

#endif
