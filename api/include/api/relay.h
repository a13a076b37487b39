/* Which loops of a node a call passes through. */
#ifndef API_RELAY_H
#define API_RELAY_H

#include <stdbool.h>
#include <stdint.h>

struct rpc_node;

/* Calls between nodes take a fifth to a quarter of a node's CPU time, and each passes through loop 0
 * on both nodes, unless there are further channels (api/channels.h). So a node with four loops or more
 * and without those gives loop 0 no further sessions and replicas, once it has heard from another
 * node. Any loop may ask. */
bool rpc_relay_needs_a_loop(const struct rpc_node *n);
/* Whether a call to this node's replica of the shard would be served by the caller's own loop. */
bool rpc_shard_is_on_own_loop(const struct rpc_node *n, uint64_t shard_id);

#endif
