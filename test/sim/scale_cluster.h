/*
 * A simulated cluster of up to 512 nodes without faults, whose turns take time (scale_cost.h).
 *
 * Each node has one loop, and runs the product's metadata, shard and router code with the default
 * settings of a server. The network connects all nodes, keeps the order and loses nothing. A process
 * has one cluster, which is never taken down. Any unexpected error ends the process with status 1.
 */
#ifndef TEST_SIM_SCALE_CLUSTER_H
#define TEST_SIM_SCALE_CLUSTER_H

#include "base/config.h"
#include "metadata/server.h"
#include "router/router.h"
#include "router/session.h"
#include "shard/server.h"
#include "simulated/sim.h"

#define SCALE_SECOND UINT64_C(1000000000)

struct scale_usage { /* of a node, since it began */
    uint64_t busy_ns, longest_turn_ns;
    uint64_t envelopes, bytes; /* that it has received */
};

struct scale_node {
    uint64_t id;
    bool has_metadata, has_data; /* data: the roles shard and router */
    struct scale_usage usage;
    size_t replicas_reported; /* in all of its heartbeats */
    struct loop *loop;
    struct store *log, *state;
    struct peer_link raft_link;
    struct rpc_link rpc_link;
    struct rpc_node *rpc;
    struct group_host *host;
    struct meta_seat *seat;
    struct meta_client *meta;
    struct shard_server *shards;
    struct router *router;
};

struct scale_options {
    uint64_t seed;
    size_t data_nodes;
    size_t metadata_nodes; /* further nodes with only that role; 0: the first data nodes have it */
    uint64_t metadata_speed; /* those run so many times as fast; 0 = 1 */
};

struct scale_cluster {
    struct scale_options options;
    struct sim *sim;
    struct config config;
    struct scale_node *nodes; /* by id - 1; the data nodes come first */
    size_t node_count;
};

extern struct scale_cluster scale;

/* Returns when all nodes serve. */
void scale_start(const struct scale_options *o);
void scale_advance(uint64_t ns);
/* Runs fn on a fiber of the node, and the world until it has returned. */
void scale_run(struct scale_node *n, void (*fn)(struct fiber *f, void *arg), void *arg);
/* Runs the world until *count is 0. Fails after ten simulated minutes. */
void scale_await_zero(size_t *count);
_Noreturn void scale_fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void scale_must(struct status *st, const char *what);

struct scale_client { /* an SQL session; begins zeroed but for `node` */
    struct scale_node *node;
    struct session_events events; /* may be set before the first statement */
    struct session *session;
    struct sink sink;
    size_t rows;    /* that the last statement has returned */
    int64_t number; /* the first column of the last of them */
};

struct status *scale_sql(struct fiber *f, struct scale_client *c, const char *fmt, ...)
    __attribute__((format(printf, 3, 4))) STATUS_MUST_CHECK;

#endif
