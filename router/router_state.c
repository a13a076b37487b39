/* Accessors of the state that all layers of a router share. */
#include "router_internal.h"

struct loop *router_loop(struct router *r)
{
    return r->loop;
}

struct meta_client *router_meta(struct router *r)
{
    return r->meta;
}

struct catalog_cache *router_catalog(struct router *r)
{
    return r->catalog;
}

const struct config *router_config(struct router *r)
{
    return r->config;
}

uint64_t router_node_id(const struct router *r)
{
    return r->node_id;
}
