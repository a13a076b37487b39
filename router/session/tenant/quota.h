/*
 * sherd.storage_quota: refuses a tenant's writes while the tables of a role or a database are too large.
 *
 * A *gauge* is a loop's last measurement of such a set of tables. It is taken again in the background
 * while the tenant writes, and sooner when little room is left. A write is refused only after a new
 * measurement, unless that takes seconds, so space that has just been freed counts.
 */
#ifndef ROUTER_SESSION_TENANT_QUOTA_H
#define ROUTER_SESSION_TENANT_QUOTA_H

#include "router/txn.h"
#include "session/admission/admission.h"

struct quota {
    struct txn_quota base;
    struct router *router;
    int count;
    struct pool_limit limits[PLACE_POOLS_MAX]; /* in megabytes; `role` owns the tables */
};

void quota_init(struct quota *q, struct router *r);
/* After the router's tasks have ended. */
void quota_gauges_free(struct router *r);

#endif
