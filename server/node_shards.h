/*
 * The shards of a node on its loops: a state store, a group_host and a shard_server for each loop
 * that has replicas (shard/loops.h). The store and the host of loop 0 are the caller's, since the
 * metadata group uses them too. The server and the simulator both build their nodes with this.
 *
 * Thread rule: the functions run on loop 0, and the callbacks on the loop that they are about.
 */
#ifndef SERVER_NODE_SHARDS_H
#define SERVER_NODE_SHARDS_H

#include "node_loops.h"
#include "shard/loops.h"
#include "shard/server.h"

struct links;

/* The disks and the network of the loops after the first. */
struct node_shards_platform {
    bool (*has_store)(void *ctx, unsigned index); /* on any loop */
    struct status *(*open_store)(void *ctx, unsigned index, bool must_exist, struct store **out);
    struct status *(*remove_store)(void *ctx, unsigned index); /* It has been closed. */
    struct peer_link *(*open_link)(void *ctx, struct node_loop *here);
    void (*close_link)(struct peer_link *link); /* may be NULL */
    void *ctx;
};

struct node_shards_options {
    struct node_shards_platform platform;
    struct links *node_links;  /* wraps the Raft links of the further loops */
    unsigned count;            /* of the loops that get replicas */
    uint64_t balance_after_ms; /* shard_loops_options */
    bool is_eager;             /* likewise */
    /* Of loop 0. The other loops get a copy with their own rpc node, host, store and metadata. */
    struct shard_server_options server;
};

struct node_shards { /* begins zeroed */
    struct shard_loops *loops;
    /* The rest is private. */
    struct node_loops *all;
    struct node_shards_options o;
    struct loops_part part;
    struct peer_link *links[LOOPS_MAX], *wrapped[LOOPS_MAX];
};

/* The number of loops that the node must be able to run: `count`, or more while further stores are
 * on the disk. */
unsigned node_shards_loops_needed(const struct node_shards_platform *platform, unsigned count);
/* Opens all replicas that are on the disk. After an error, node_shards_stop() must still be called. */
struct status *node_shards_start(struct fiber *f, struct node_shards *x, struct node_loops *all,
                                 const struct node_shards_options *options) STATUS_MUST_CHECK;
/* Hands the leaderships to other nodes, closes the replicas, and closes the further stores. */
void node_shards_stop(struct fiber *f, struct node_shards *x);
/* After node_loops_deinit(). */
void node_shards_deinit(struct node_shards *x);

#endif
