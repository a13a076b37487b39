/*
 * The descriptors that may depend on some objects, from the catalog's index of mentions. The cost
 * depends on their number, not on the size of the catalog.
 */
#ifndef ROUTER_CATALOG_MENTIONS_H
#define ROUTER_CATALOG_MENTIONS_H

#include "router/env.h"

struct mentioners {
    struct catalog_hit *v; /* types, tables, routines, then sequences; each kind ordered by id */
    int n;
};

/* The objects' own descriptors, and those that mention one of them or one of their indexes. With
 * through_types also those that may have a value of one of them inside a value of another type. */
struct mentioners mentioners_of(const struct catalog *c, struct arena *a, const uint32_t *ids,
                                int n, bool through_types);

/* The same for one object, and only tables and views. It stops when fn returns false. */
void each_table_mentioning(const struct catalog *c, uint32_t id, bool through_types,
                           bool (*fn)(void *ctx, const Sherd__V1__TableDesc *t), void *ctx);

#endif
