/*
 * How many more nodes a Raft group can lose, and whether one node can be taken away safely.
 *
 * A voter is *usable* if its node is up and it does not lag. Two nodes *reach* each other if all links
 * between them are good, or if that holds for the links of both to a third node. That relay is a node
 * like any other, and the detour fails with it. A group works while one usable voter reaches enough
 * others to form a majority.
 *
 * These are pure functions of a picture of the cluster. The metadata leader draws it from heartbeats
 * for the metrics, and the node that an operator asks draws it from the cluster's status.
 */
#ifndef METADATA_RESILIENCE_H
#define METADATA_RESILIENCE_H

#include "base/arena.h"
#include "replication/group.h"
#include "sherd/v1/metadata.pb-c.h"

#define RESILIENCE_STOPPED (-1)
#define RESILIENCE_MAX (GROUP_REPLICAS_MAX / 2)

struct picture_node {
    uint64_t id;
    bool is_up;
    bool is_excused; /* the operator has said that it goes away, so nothing counts on it */
};

struct picture {
    struct picture_node *nodes; /* by id */
    size_t node_count;
    /* What the node has reported about its replica of the group, or NULL. */
    const Sherd__V1__ReplicaStatus *(*report)(void *ctx, uint64_t node_id, uint64_t group_id);
    void *ctx;
    struct picture_cut *cuts; /* private */
    size_t cut_count;
};

/* Call this once the nodes are filled in. */
void picture_set_links(struct picture *p, Sherd__V1__LinkStatus *const *links, size_t count,
                       struct arena *a);
struct picture_node *picture_node(const struct picture *p, uint64_t node_id); /* or NULL */

struct picture_group {
    uint64_t id;
    uint64_t leader_node; /* 0: no node that is up says that it leads */
    size_t count;
    struct picture_voter {
        uint64_t node_id;
        bool is_up, is_behind, is_excused;
    } voters[GROUP_REPLICAS_MAX];
};

struct picture_group picture_group(const struct picture *p, uint64_t group_id,
                                   Sherd__V1__ReplicaDesc *const *replicas, size_t count);

/* The group keeps working if any so many nodes fail. RESILIENCE_STOPPED: it has no majority. */
int resilience_of(const struct picture *p, const struct picture_group *g);
/* What weakens the group, as a sentence; NULL if nothing does. */
char *resilience_flaw(const struct picture *p, const struct picture_group *g, struct arena *a);

struct obstacle {
    char *text;     /* NULL: there is none */
    bool will_pass; /* an election, a replica that catches up, or a bad link that answers */
};
/* What keeps the voters that remain without the node from being connected and caught up. With node 0,
 * all remain. A group of one voter never has an obstacle, since no waiting would remove it. */
struct obstacle resilience_obstacle(const struct picture *p, const struct picture_group *g,
                                    uint64_t node_id, struct arena *a);

#endif
