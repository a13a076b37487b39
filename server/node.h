/* A node: one process's roles, put together from its config. */
#ifndef SERVER_NODE_H
#define SERVER_NODE_H

#include "api/grpc.h"
#include "base/config.h"
#include "base/fiber.h"
#include "base/metrics.h"
#include "base/store.h"
#include "identity.h"
#include "metadata/client.h"
#include "metadata/server.h"
#include "node_channels.h"
#include "node_loops.h"
#include "node_routers.h"
#include "node_shards.h"
#include "replication/group.h"
#include "router/router.h"
#include "shard/server.h"
#include "store_labels.h"

#define NODE_HOT_EVERY 32 /* of so many short ranges that are read from LevelDB, one is kept */

struct node {
    struct loop *loop;
    struct node_loops loops; /* the parts of each loop; those below are the ones of loop 0 */
    struct config *config;
    const char *accept_old_disk; /* the cluster's name as the operator gave it; or NULL */
    const char *confirm_machine; /* the machine's identity as the operator gave it; or NULL */
    bool is_offline;             /* It only works on its files, as for --rescue-metadata. */
    bool is_told_to_rejoin;      /* by --rejoin */
    const char *loss;            /* why the former process has found that it must rejoin; or NULL */
    const char *
        restart_note; /* node_start() has only run rejoin_run(), and a restart has to follow; or NULL. */
    struct identity identity;
    struct store_owner owner; /* from the identity, once it is complete; for any thread */
    struct store *log, *state;
    struct grpc_front *front;
    struct grpc_front *sdk_front; /* serves Sql alone; or NULL */
    struct rpc_link *grpc_link;
    struct links *links;
    struct rpc_link *link; /* the gRPC link, and once there are `links`, their wrapper of it */
    struct node_channels channels;
    struct peer_link *peers, *wrapped_peers;
    struct rpc_node *rpc;
    struct group_host *host;
    struct meta_seat *seat;
    struct meta_client *meta;
    struct node_shards shards;
    struct { /* node_stores.c */
        _Atomic size_t total_bytes, memory_bytes;
        _Atomic uint64_t data_bytes[LOOPS_MAX], used_bytes[LOOPS_MAX], index_bytes[LOOPS_MAX];
    } cache;
    struct { /* node_stores.c: what the identity has said, for any thread */
        _Atomic bool are_allowed, has_peers, may_rejoin;
    } repairs;
    struct inspected_state { /* node_stores.c: from the inspection until the store is opened */
        uint64_t flush_number; /* 0: unknown */
        bool overrules_mirror;
    } inspected[LOOPS_MAX];
    struct node_routers routers;
    struct router *router;
    struct pgwire *pgwire;
    struct http *http;
    struct console *console;
    struct audit *audit;
    uint64_t incarnation;
    struct identity_keeper *keeper;
    struct node_encryption *encryption; /* or NULL */
    struct log_sweep *log_sweep;        /* or NULL */
    struct scrubber *scrubber;          /* or NULL */
    struct set_aside *set_aside;        /* or NULL */
    struct space_keeper *space;         /* or NULL */
    bool hears_of_low_nodes;
    bool is_disk_avoided;               /* as the metadata leader last said */
    bool is_low;       /* on space */
    bool is_draining;  /* it pauses or leaves */
    bool is_gone;      /* removed from the cluster: the starter is woken */
    bool is_up;        /* all parts have started */
    bool has_caught_up; /* its replicas have, at some time since the start */
    bool awaits_time;   /* It has waited for some seconds until the clocks agree. */
    uint64_t unheard_ms; /* for which it has run since the last answer to a heartbeat */
    struct timer health_timer;
    const char *not_ready; /* why, as /ready says it; or NULL */
    struct verdict_watch *verdict;
    uint64_t lost_logged_ns; /* when quorum.c last logged a lost majority; 0: it is not lost */
    struct fiber *heartbeat;
    struct gate heartbeat_tried, heartbeat_gone;
    struct fiber *starter;  /* in node_start() */
    struct gate doubt_gone; /* of a start that waits for the cluster */
    struct status *refusal; /* why that can never succeed, or NULL */
    struct list admin_calls;
    struct cond admin_ended;
    bool is_stopping;
    struct crash_keeper *crashes; /* or NULL */
    bool has_failed_reload;       /* The last SIGHUP has left the old configuration in force. */
    bool has_moved;               /* It was registered at another address before this start. */
    bool has_old_data;            /* It was below VERSION_FROM at this start. */
    uint64_t process;             /* A random number that identifies this start; never 0. */
    uint64_t machine;             /* machine.h */
    struct status *unconfirmed;   /* why the start waits on this machine (copies.h); or NULL */
    struct meta_listener rule_set_listener;
};

/* Brings all roles up. Errors name the thing and the remedy; what was started stays for
 * node_stop(). */
struct status *node_start(struct fiber *f, struct node *n) STATUS_MUST_CHECK;
/* Drains leaderships, closes everything in reverse order. Works on a half-started node. */
void node_stop(struct fiber *f, struct node *n);

struct status *node_open_stores(struct node *n) STATUS_MUST_CHECK;
void node_close_stores(struct node *n);

/* rescue.c: sherdd --rescue-metadata, instead of a start and a stop. */
struct status *node_rescue_metadata(struct fiber *f, struct node *n,
                                    bool only_show) STATUS_MUST_CHECK;

/* admin.c: sherd.v1.Admin. Before grpc_front_start(). */
void node_admin_register(struct node *n);
void node_admin_stop(struct fiber *f, struct node *n); /* ends the calls under way */

/* keeper.c: keeps the cluster version and the addresses of others in the identity. */
struct identity_keeper *identity_keeper_start(struct node *n);
void identity_keeper_stop(struct fiber *f, struct identity_keeper *k); /* NULL is fine */

/* http.c: /metrics, /health and the console on its own thread. */
struct gateway;
struct http;
struct status *http_create(const struct config *c, struct gateway *console,
                           struct http **out) STATUS_MUST_CHECK;
/* Takes the token for metrics, and listens anew if the certificates have changed. */
struct status *http_renew(struct http *h, const struct config *c) STATUS_MUST_CHECK;
/* `not_ready` is a constant text that says why, or NULL. If the state expires, the probes fail unless
 * this is called again soon; `stalled_for_ms` of that time have passed already. */
void http_set_health(struct http *h, const char *not_ready, bool expires, uint64_t stalled_for_ms);
void http_destroy(struct http *h);

#endif
