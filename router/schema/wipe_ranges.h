/* A wipe states where its keys lie, because their descriptor is gone by the time that it runs. */
#ifndef ROUTER_SCHEMA_WIPE_RANGES_H
#define ROUTER_SCHEMA_WIPE_RANGES_H

#include "router/env.h"

/* The wipe of all keys that begin with the table's id and one of the index ids [from, to). */
void wipe_init(Sherd__V1__SchemaWipe *w, uint32_t table_id, uint32_t from, uint32_t to);
/* The wipe of those index ids, in the places that the descriptor gives them. */
void wipe_init_indexes(struct arena *a, Sherd__V1__SchemaWipe *w, const Sherd__V1__TableDesc *t,
                       uint32_t from, uint32_t to);
void wipe_init_table(struct arena *a, Sherd__V1__SchemaWipe *w, const Sherd__V1__TableDesc *t);
/* In place of that, for a table whose id may return (temporary_ids.h). It wipes the index ids of t's generation,
 * and fences only its versions. Earlier releases see just a range of keys, and fence nothing. */
void wipe_init_generation(struct arena *a, Sherd__V1__SchemaWipe *w, const Sherd__V1__TableDesc *t);
bool wipe_ends_generation(const Sherd__V1__SchemaWipe *w);
/* The version at which the table is fenced before the wipe, or 0 if it is not. */
uint64_t wipe_fence_version(const Sherd__V1__SchemaWipe *w);

#endif
