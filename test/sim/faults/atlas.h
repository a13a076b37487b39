/*
 * The fault atlas: damages key ranges of the state stores, every 20 to 400 ms until the faults end. It spares
 * one current copy of each key, and one of each group's own records, so every hole must heal.
 */
#ifndef TEST_SIM_ATLAS_H
#define TEST_SIM_ATLAS_H

#include "cluster.h"

void atlas_start(void);
/* Reads fail from time to time, for a millisecond to some seconds, on one, some or all nodes. No copy is spared. */
void atlas_start_outages(void);
/* After the other faults. Some seeds then have an outage of all keys on all nodes, which lasts up to three minutes. */
void atlas_end_outages(void);
/* Whether a store of the node has a hole, or one that a crash would bring back. */
bool atlas_is_damaged(const struct cluster_node *n);

#endif
