/* What the sessions of one loop have used, by login role and database. It is kept in memory only. */
#ifndef ROUTER_STATS_TENANT_USAGE_H
#define ROUTER_STATS_TENANT_USAGE_H

#include "router_internal.h"

#include "sherd/v1/observe.pb-c.h"

/* Counts a session there. The result stays valid until the caller lowers its `sessions` again. */
Sherd__V1__TenantUsage *tenant_usage_hold(struct router *r, uint32_t role, uint32_t database);
/* Fills out->tenants, and leaves room for so many more. */
void tenant_usage_tell(struct router *r, struct arena *a, size_t more,
                       Sherd__V1__ObserveReply *out);
void tenant_usage_destroy(struct router *r);

#endif
