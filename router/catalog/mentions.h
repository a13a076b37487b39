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

/* The tables, types, routines and sequences of a schema. */
struct mentioners schema_contents(const struct catalog *c, struct arena *a, uint32_t database,
                                  uint32_t schema);

/* The descriptors that have this name, or a part of this name, such as a constraint. */
struct mentioners objects_named(const struct catalog *c, struct arena *a, const char *name);

/* NULL if the descriptor is of another kind. */
const Sherd__V1__TableDesc *hit_table(const struct catalog_hit *hit);
const Sherd__V1__TypeDesc *hit_type(const struct catalog_hit *hit);
const Sherd__V1__RoutineDesc *hit_routine(const struct catalog_hit *hit);
const Sherd__V1__SequenceDesc *hit_sequence(const struct catalog_hit *hit);

/* Like mentioners_of() for one object, but only tables and views. It stops when fn returns false. */
void each_table_mentioning(const struct catalog *c, uint32_t id, bool through_types,
                           bool (*fn)(void *ctx, const Sherd__V1__TableDesc *t), void *ctx);

#endif
