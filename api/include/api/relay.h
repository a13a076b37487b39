/* Whether loop 0 of a node should be kept free for relaying the calls of the other loops. */
#ifndef API_RELAY_H
#define API_RELAY_H

#include <stdbool.h>

struct rpc_node;

/* Calls between nodes take a fifth to a quarter of a node's CPU time, and each passes through loop 0
 * on both nodes, unless there are further channels (api/channels.h). So a node with four loops or more
 * and without those gives loop 0 no further sessions and replicas, once it has heard from another
 * node. Any loop may ask. */
bool rpc_relay_needs_a_loop(const struct rpc_node *n);

#endif
