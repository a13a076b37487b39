/*
 * A metadata client whose cache the caller fills, and that has no watch. It lets a node read a saved
 * copy of the metadata with the usual functions: meta_get(), meta_scan(), the shard map and catalog
 * snapshots. Nothing that calls the metadata group may be used on it.
 */
#ifndef METADATA_FROZEN_H
#define METADATA_FROZEN_H

#include "metadata/client.h"

/* meta_client_destroy() frees it. */
struct meta_client *meta_frozen_create(struct rpc_node *rpc);
void meta_frozen_put(struct meta_client *c, struct slice key, struct slice value);

/* Of any client: whether meta_wait_ready() would return at once. */
bool meta_is_ready(const struct meta_client *c);

#endif
