/* USAGE on the schema of a type, a collation or a text search object that a statement names.
 * Implemented in rights.c. */
#ifndef ROUTER_ANALYZE_TYPE_USAGE_H
#define ROUTER_ANALYZE_TYPE_USAGE_H

#include "analyze.h"
#include "catalog/acl.h"

/* collation_find(), and rights_of_name() if the name has a schema. */
struct status *rights_find_collation(struct analyzer *z, PgQuery__Node *const *names, size_t n,
                                     uint32_t *out_oid) STATUS_MUST_CHECK;
/* The same check for a literal of the type, if that names a type or a text search object. */
struct status *rights_of_literal(struct analyzer *z, type_oid type,
                                 struct slice text) STATUS_MUST_CHECK;
/* Fails if `who` lacks USAGE on the object's schema. `kind` is ACL_TYPE or ACL_FUNCTION. An object
 * without a descriptor passes. */
struct status *usage_check(const struct plan_env *env, struct actor who, uint32_t kind,
                           uint32_t id) STATUS_MUST_CHECK;

#endif
