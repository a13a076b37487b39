/*
 * The further state stores of a server, `state.1/` and so on in its data directory, and the share of
 * the node's cache that each store gets.
 */
#ifndef SERVER_NODE_STORES_H
#define SERVER_NODE_STORES_H

#include "node_shards.h"

struct config;
struct node;

struct node_shards_platform node_stores_platform(struct node *n);
/* On loop 0, now and then: divides the cache among the stores by the size of their data. */
void node_stores_share_cache(struct node *n);
/* The size of one memtable of each state store. */
uint64_t node_stores_memtable_bytes(const struct config *c);
/* Inspects all state stores (base/store/inspect.h). `first` has the options of that of loop 0. */
struct status *node_stores_inspect(struct node *n,
                                   const struct store_options *first) STATUS_MUST_CHECK;

#endif
