/* Drops objects together with all that depends on them (catalog/dependency.h). */
#ifndef ROUTER_DDL_DROP_OBJECTS_H
#define ROUTER_DDL_DROP_OBJECTS_H

#include "ddl.h"

#include "analyze/uses.h"

/* Without CASCADE, an object that has a normal dependency on a target is an error (2BP01). These
 * apply the change, so descriptors have to be looked up again afterwards. */
struct status *drop_objects(struct ddl *d, const struct object_ref *targets, int ntargets,
                            PgQuery__DropBehavior behavior) STATUS_MUST_CHECK;
/* The same, but the target itself is left to the caller. */
struct status *drop_dependents(struct ddl *d, struct object_ref target,
                               PgQuery__DropBehavior behavior) STATUS_MUST_CHECK;
/* Drops all schemas and extensions of a database, without notices. */
struct status *drop_database_contents(struct ddl *d, uint32_t database) STATUS_MUST_CHECK;

#endif
