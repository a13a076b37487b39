/* Tables that only a subscription may write (TableDesc.read_only_for). */
#ifndef ROUTER_CATALOG_READ_ONLY_H
#define ROUTER_CATALOG_READ_ONLY_H

#include "router/env.h"

/* 25006 if the table or one above it is such a table, unless the session is a replica. */
struct status *table_check_writable(const struct plan_env *env,
                                    const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

#endif
