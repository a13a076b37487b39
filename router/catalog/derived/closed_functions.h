/* Which built-in functions every role may call. */
#ifndef ROUTER_CATALOG_DERIVED_CLOSED_FUNCTIONS_H
#define ROUTER_CATALOG_DERIVED_CLOSED_FUNCTIONS_H

#include "catalog/acl.h"

/* As in PostgreSQL, PUBLIC starts without EXECUTE on both forms of pg_stat_file() and of pg_ls_dir(). */
static inline bool function_starts_closed(uint32_t oid)
{
    return oid == 2623 || oid == 3307 || oid == 2625 || oid == 3297;
}

/* Whether a built-in function needs no check of EXECUTE, because it is open and has no list of privileges. */
static inline bool function_is_open(const struct catalog *c, uint32_t database, uint32_t oid)
{
    return !function_starts_closed(oid) &&
           catalog_access(c, (struct access_id){ACL_FUNCTION, oid, 0, database}) == nullptr;
}

#endif
