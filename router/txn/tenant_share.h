/* The shares of the processor that the router gives its fibers, and that their requests take to shards. */
#ifndef ROUTER_TXN_TENANT_SHARE_H
#define ROUTER_TXN_TENANT_SHARE_H

#include "base/cpu.h"

#define TENANT_BACKGROUND_BIT (UINT64_C(1) << 31) /* of a key; the ids of databases are smaller */

enum { TENANT_WEIGHT_DEFAULT = 100, TENANT_WEIGHT_BACKGROUND = 20 };

static inline struct cpu_share tenant_share(uint32_t role, uint32_t database, uint32_t weight)
{
    return (struct cpu_share){(uint64_t)role << 32 | database, weight};
}

/* For a job or an index build. It is counted for the same tenant, if there is one, but has a low weight. */
static inline struct cpu_share tenant_background(struct cpu_share of)
{
    bool is_lower = of.weight != 0 && of.weight < TENANT_WEIGHT_BACKGROUND;
    return (struct cpu_share){of.key | TENANT_BACKGROUND_BIT,
                              is_lower ? of.weight : TENANT_WEIGHT_BACKGROUND};
}

#endif
