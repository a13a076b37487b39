/*
 * USAGE on the schema of a type, a collation or a text search object that a statement names. PostgreSQL
 * always requires it. Earlier releases did not, so its lack is only a warning unless cast_runs_code().
 * Implemented in rights.c.
 */
#ifndef ROUTER_ANALYZE_TYPE_USAGE_H
#define ROUTER_ANALYZE_TYPE_USAGE_H

#include "analyze.h"
#include "catalog/acl.h"

/* For a schema-qualified name. Stored definitions pass. */
struct status *rights_of_type(struct analyzer *z, const Sherd__V1__TypeDesc *t) STATUS_MUST_CHECK;
/* collation_find(), and the same check. */
struct status *rights_find_collation(struct analyzer *z, PgQuery__Node *const *names, size_t n,
                                     uint32_t *out_oid) STATUS_MUST_CHECK;
/* The same check for a literal of the type, if that names a text search object. */
struct status *rights_of_literal(struct analyzer *z, type_oid type,
                                 struct slice text) STATUS_MUST_CHECK;
/* Calls warn_unless_strict() if `who` lacks USAGE on the object's schema. `kind` is ACL_TYPE or
 * ACL_FUNCTION. An object without a descriptor passes. out_has_warned may be NULL. */
struct status *usage_warn(const struct plan_env *env, struct actor who, uint32_t kind, uint32_t id,
                          bool *out_has_warned) STATUS_MUST_CHECK;

#endif
