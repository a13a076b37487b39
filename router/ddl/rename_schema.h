/* ALTER SCHEMA ... RENAME TO. */
#ifndef ROUTER_DDL_RENAME_SCHEMA_H
#define ROUTER_DDL_RENAME_SCHEMA_H

#include "ddl.h"

struct status *rename_schema(struct ddl *d, const char *from, const char *to) STATUS_MUST_CHECK;

/* Whether a schema may be called so (objects.c). */
struct status *check_schema_name(const char *name) STATUS_MUST_CHECK;

#endif
