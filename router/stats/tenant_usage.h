/* What the sessions of one loop have used, by login role and database. It is kept in memory only. */
#ifndef ROUTER_STATS_TENANT_USAGE_H
#define ROUTER_STATS_TENANT_USAGE_H

#include "router_internal.h"

#include "sherd/v1/observe.pb-c.h"

/* Counts a session there. The result stays valid until the caller lowers its `sessions` again. */
Sherd__V1__TenantUsage *tenant_usage_hold(struct router *r, uint32_t role, uint32_t database);
/* Fills out->tenants, also with the time that this loop's shards have worked for other routers, and leaves room for so many more. */
void tenant_usage_tell(struct router *r, struct arena *a, size_t more,
                       Sherd__V1__ObserveReply *out);
/* Sorts the parts in this order, and adds those of each tenant to its first. Returns the number of tenants. */
size_t tenant_usage_sum(Sherd__V1__TenantUsage **parts, size_t count);
int tenant_usage_order(const Sherd__V1__TenantUsage *a, const Sherd__V1__TenantUsage *b);
void tenant_usage_destroy(struct router *r);

#endif
