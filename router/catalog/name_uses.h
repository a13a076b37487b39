/*
 * The names that the analysis of a statement has looked up, other than those of routines.
 *
 * The objects that a plan uses may stay as they are while its text comes to mean others: a new object
 * precedes them on the search path, or a schema is renamed. So analysis notes each name, and the plan
 * stays valid only while all of them resolve as they did.
 */
#ifndef ROUTER_CATALOG_NAME_USES_H
#define ROUTER_CATALOG_NAME_USES_H

#include "router/env.h"
#include "sql/extension.h"

/* These do nothing without env->routines. An absent qualifier is NULL or empty. */

/* A relation, a type or a collation. */
void name_uses_object(const struct plan_env *env, const char *schema, const char *name);
/* The qualifier of any other name. */
void name_uses_schema(const struct plan_env *env, const char *schema);
void name_uses_extension(const struct plan_env *env, enum extension e);
/* A literal of any type. Only those of regtype and its kind hold a name. */
void name_uses_literal(const struct plan_env *env, type_oid type, struct slice text);

/* The catalog and the search path that a plan was made with. */
struct name_scope {
    const struct catalog *catalog;
    const uint32_t *path;
    int npath;
};

bool name_uses_are_current(struct routine_uses *u, struct name_scope made,
                           const struct catalog *now);

#endif
