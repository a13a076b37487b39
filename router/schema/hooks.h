/* What schema/ asks of the layers above it. router_hooks.c fills it in. */
#ifndef ROUTER_SCHEMA_HOOKS_H
#define ROUTER_SCHEMA_HOOKS_H

#include "metadata/catalog.h"
#include "router/router.h"
#include "sherd/v1/shard.pb-c.h"

struct schema_hooks {
    /* The waits for advisory locks, which take part in the same deadlock detection. */
    size_t (*count_other_waits)(const struct router *r);
    void (*add_other_waits)(const struct router *r, struct arena *a, Sherd__V1__WaitsReply *out);
    /* As in analyze/routine/index_code.h. */
    bool (*index_code_is_current)(const struct catalog *c, const Sherd__V1__TableDesc *t);
};

#endif
