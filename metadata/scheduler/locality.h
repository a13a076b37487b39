/*
 * How close two nodes are by their localities, such as "region=eu,zone=b,rack=4".
 *
 * A locality is a list of levels, the widest first. Two nodes share a level if they agree on it and on
 * all levels before it. The *closeness* of a node to a set of nodes is a number that is compared
 * level by level: one more node in the same region outweighs any number in the same zone. Placement
 * keeps the closeness of a group's voters low, which spreads them evenly over the regions first.
 */
#ifndef METADATA_LOCALITY_H
#define METADATA_LOCALITY_H

#include "scheduler.h"

/* The closeness of two nodes. It is 0 if they differ in the first level, or if one has no locality. */
uint64_t locality_closeness(const char *a, const char *b);

/* The closeness that all nodes with a locality have to each other. Placement does not count it, or
 * a node without a locality would look further away than any other and draw replicas of all groups. */
uint64_t locality_common_closeness(Sherd__V1__NodeDesc *const *nodes, size_t count);

/* The sum of the closeness of a node to the other replicas, but for the one on the node `without`.
 * Replicas on lost nodes do not count, nor do learners unless with_learners is set. */
uint64_t locality_closeness_to(const struct meta_sched *m, Sherd__V1__ReplicaDesc *const *replicas,
                               size_t count, uint64_t node_id, uint64_t without,
                               bool with_learners);

/* Whether the nodes that could hold a replica of the group stand in at least three regions. A region
 * is the first level of a locality. */
bool locality_has_three_regions(const struct meta_sched *m, bool for_metadata);
/* Whether the loss of one region would leave these replicas without a majority of their voters. */
bool locality_depends_on_one_region(const struct meta_sched *m,
                                    Sherd__V1__ReplicaDesc *const *replicas, size_t count);

#endif
