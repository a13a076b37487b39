/*
 * The router role of a node: sessions, planning, dispatch, transaction coordination. A node has one
 * router on each of its loops.
 */
#ifndef ROUTER_ROUTER_H
#define ROUTER_ROUTER_H

#include "api/grpc.h"
#include "api/rpc.h"
#include "base/config.h"
#include "metadata/catalog.h"
#include "metadata/client.h"

struct router;
struct temp_space;

struct router_options {
    struct rpc_node *rpc;
    struct meta_client *meta;
    uint64_t node_id;
    uint64_t incarnation;        /* names this process's transactions; from the join reply */
    const struct config *config; /* borrowed */
    struct temp_space *temp;     /* borrowed; NULL: no temporary files */
    struct audit *audit;         /* borrowed; NULL: no audit log */
    struct router *first;        /* that of loop 0, which must outlive this one; NULL on loop 0 */
};
struct status *router_create(struct fiber *f, const struct router_options *o,
                             struct router **out) STATUS_MUST_CHECK;
/* What the router asks of a configuration beyond what config_load() knows: router_create() makes
 * the same check. */
struct status *router_check_config(const struct config *c) STATUS_MUST_CHECK;
/* The superuser's, from c: at the start, and when the file was read again. No other loop may run
 * meanwhile. */
void router_take_password(struct router *r, const struct config *c);
/* While it drains, new sessions are refused with 57P03; those that it has go on. What the first
 * router is told holds for all. */
void router_set_draining(struct router *r, bool is_draining);
/* Ends sessions and transactions. */
void router_destroy(struct fiber *f, struct router *r);

/* Front ends. They listen on loop 0, and spread their sessions over all loops. */
struct pgwire;
struct status *pgwire_create(struct router *r, const char *host, uint16_t port,
                             struct pgwire **out) STATUS_MUST_CHECK;
uint16_t pgwire_port(const struct pgwire *p);
void pgwire_destroy(struct fiber *f, struct pgwire *p);
/* Registers sherd.v1.Sql on the front (before grpc_front_start). The router is looked up through
 * the pointer at each call: while it is NULL calls are answered UNAVAILABLE. */
void grpc_sql_register(struct grpc_front *front, struct loop *l, struct router **r);
/* And on one more front. */
void grpc_sql_serve(struct grpc_front *front);
/* For administration: the caller logs in as it would for SQL, and must be a superuser. With
 * or_monitor, a member of pg_monitor passes too. */
struct status *grpc_sql_superuser(struct fiber *f, const struct rpc_context *caller,
                                  bool or_monitor) STATUS_MUST_CHECK;
/* Who it says it is, by its metadata or certificate. */
const char *grpc_caller_name(const struct rpc_context *caller);
void grpc_sql_shutdown(struct fiber *f);

/* For the parts of router/. */
struct loop *router_loop(struct router *r);
struct meta_client *router_meta(struct router *r);
struct catalog_cache *router_catalog(struct router *r);
const struct config *router_config(struct router *r);
uint64_t router_node_id(const struct router *r);
/* Before a client is answered: parks until the transactions that this fiber has ended have given up
 * their row locks in the shards that this node leads. */
void txn_await_release(struct fiber *f, struct router *r);
/* Smallest snapshot in use here, for the heartbeat; 0 = none. */
uint64_t router_oldest_snapshot(const struct router *r);

#endif
