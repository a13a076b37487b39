/*
 * Which node leads a database. The scheduler keeps the leaders of a database's range shards on one *lead
 * node*. If that node is too small, the database first spreads its clients, and then *spills* its shards over the
 * other nodes (scheduler/spill.c).
 *
 * The answers come from this node's cache of the metadata, without a call. They are only advice: any node
 * serves any database, and a lead node that has failed is still named for a few seconds.
 */
#ifndef METADATA_LEAD_H
#define METADATA_LEAD_H

#include "metadata/client.h"
#include "sherd/v1/metadata.pb-c.h"

#define META_KEY_LEAD "setting/lead" /* a LeadPlan */
/* A LeadPlan with an entry for each node that should get the spread clients of a database. */
#define META_KEY_CLIENT_NODES META_KEY_LEAD "/clients"
#define SHARD_MAX_MB_DEFAULT 256u
#define SHARD_MAX_MB_LATE 4096u

struct lead {
    uint64_t node_id;     /* 0: there is none, as with follow_after: 0s */
    bool has_spilled;     /* Its leaders are on many nodes. Always set without a node. */
    bool spreads_clients; /* They should use the nodes of META_KEY_CLIENT_NODES. */
    uint64_t spared_node; /* Once it has spilled, its clients should avoid this one. 0: none */
};

struct lead_plans {
    Sherd__V1__LeadPlan leads, client_nodes;
};

struct lead_plans lead_plans_read(struct meta_client *c, struct arena *a);
/* Whether the database's clients should connect to that node. */
bool lead_prefers(struct meta_client *c, const struct lead_plans *p, uint32_t database_id,
                  uint64_t node_id);

/* With database_id 0, or an unknown one, it returns the cluster's lead node. It does not park. */
struct lead lead_of_database(struct meta_client *c, uint32_t database_id);

/* The size at which a new range shard will be split. configured_mb is storage.shard_max_mb. */
uint64_t lead_shard_max_bytes(struct meta_client *c, uint32_t configured_mb);

#endif
