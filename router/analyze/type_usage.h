/*
 * USAGE on the schema of a type that a statement names. PostgreSQL always requires it. Earlier releases
 * did not, so its lack is only a warning unless cast_runs_code(). Implemented in rights.c.
 */
#ifndef ROUTER_ANALYZE_TYPE_USAGE_H
#define ROUTER_ANALYZE_TYPE_USAGE_H

#include "analyze.h"

/* For a schema-qualified name. Stored definitions pass. */
struct status *rights_of_type(struct analyzer *z, const Sherd__V1__TypeDesc *t) STATUS_MUST_CHECK;
/* Takes the result of the check of USAGE, and passes a denial to warn_unless_strict(). */
struct status *type_usage_warn(const struct plan_env *env, const Sherd__V1__TypeDesc *t,
                               struct status *denial) STATUS_MUST_CHECK;

#endif
