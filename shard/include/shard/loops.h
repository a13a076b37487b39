/*
 * The shard servers of a node with several loops (base/loops.h). docs/internals/storage.md has the invariants.
 *
 * A loop gets a state store, a group_host and a shard_server when it gets its first replica. The
 * servers decide together where a new replica goes, and move replicas between their loops.
 *
 *   shard_loops_create()
 *   shard_server_start()   on loop 0, and on each loop whose store is on the disk
 *   shard_loops_start()    from here on, replicas are created and moved
 *   shard_loops_halt()
 *   shard_server_stop()    on each loop
 *   shard_loops_destroy()  after the loops have ended
 */
#ifndef SHARD_LOOPS_H
#define SHARD_LOOPS_H

#include "base/loops.h"

struct rpc_node;
struct shard_loops;

struct shard_loops_options {
    /* Loops from this number on get no replica, and give up those that they have. */
    unsigned count;
    /* The loops are evened out by CPU time once they have been uneven for this long; 0 = never. */
    uint64_t balance_after_ms;
    bool is_eager; /* for tests: any load counts as busy */
    /* Opens the store of the calling fiber's loop, and starts its shard server. */
    loops_fn open;
    /* Stops the shard server of the calling fiber's loop, which is empty, and deletes its store. */
    loops_fn retire;
    void *ctx;
};

struct shard_loops *shard_loops_create(const struct shard_loops_options *options);
void shard_loops_destroy(struct shard_loops *all); /* NULL is fine */
/* On each loop, with or without a server: calls to a shard go to the loop that has it, or no longer.
 * The server of loop 0 must have been started. */
void shard_loops_route(struct shard_loops *all, struct rpc_node *rpc, bool is_on);
/* These two run on loop 0. The second waits for the local moves that are under way to give up. */
void shard_loops_start(struct shard_loops *all);
void shard_loops_halt(struct fiber *f, struct shard_loops *all);

/* From any loop: moves this node's replica of the shard to that loop. It fails if it cannot move now. */
struct status *shard_loops_move(struct fiber *f, struct shard_loops *all, uint64_t shard_id,
                                unsigned to) STATUS_MUST_CHECK;

#endif
