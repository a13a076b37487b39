/*
 * How many reads for one node share an envelope. One costs both nodes as much as three point reads,
 * and batches that nobody gathers fall apart: each straggler makes an envelope of its own. But with
 * all clients in one envelope, they, the router and the shard work in turn instead of side by side.
 *
 * The crowd is how many reads begin while one is under way, on average. A lone client has none,
 * however fast it is, and reads that wait for locks add nothing while they wait. Reads wait until
 * they are half a crowd, and for RPC_GATHER_NS at most. A wait in vain stops this for a while.
 */
#ifndef API_RPC_GATHER_H
#define API_RPC_GATHER_H

#include <stdbool.h>
#include <stdint.h>

#define RPC_GATHER_NS 1000000

struct rpc_gather {                 /* begins zeroed */
    uint32_t begun, sent, answered; /* the numbers of the last such reads; they wrap */
    uint32_t crowd;                 /* in fractions */
    uint64_t rest_until_ns;
};

/* Returns the read's number. */
uint32_t rpc_gather_begin(struct rpc_gather *g);
void rpc_gather_answered(struct rpc_gather *g, uint32_t number);
/* They leave now, not at the end of the turn. */
bool rpc_gather_is_full(const struct rpc_gather *g);
bool rpc_gather_waits(const struct rpc_gather *g, uint64_t now_ns);
/* RPC_GATHER_NS have passed, before rpc_gather_sent(). */
void rpc_gather_late(struct rpc_gather *g, uint64_t now_ns);
void rpc_gather_sent(struct rpc_gather *g);

#endif
