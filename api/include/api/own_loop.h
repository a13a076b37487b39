/* Whether a call is a function call, on a node with several loops. */
#ifndef API_OWN_LOOP_H
#define API_OWN_LOOP_H

#include <stdbool.h>
#include <stdint.h>

struct rpc_node;

/* Whether a call to this node's replica of the shard would be served by the caller's own loop. */
bool rpc_shard_is_on_own_loop(const struct rpc_node *n, uint64_t shard_id);

#endif
