/*
 * The size of a cluster, and the slots of its nodes.
 *
 * Node ids are chosen by operators and never used again, so they can be large. Row ids and process
 * ids have room for only a small number that tells the nodes apart: the node's *slot*. A node gets it
 * when it joins or starts, and keeps it until it is removed. It equals the node id wherever that is
 * possible.
 */
#ifndef METADATA_NODE_SLOTS_H
#define METADATA_NODE_SLOTS_H

#include "sherd/v1/catalog.pb-c.h"

#include <stdint.h>

struct meta_client;

/* Nodes that have not been removed. A further one is refused when it joins. */
#define CLUSTER_SIZE_MAX 512u
/* A node that has not started since cluster version 5 has its id modulo this as its slot. */
#define NODE_SLOT_MODULUS 2147u

/* Below NODE_SLOT_MODULUS. The slots that were given out differ modulo CLUSTER_SIZE_MAX too. */
static inline uint32_t node_desc_slot(const Sherd__V1__NodeDesc *n)
{
    return n->slot != 0 ? n->slot - 1 : (uint32_t)(n->address->node_id % NODE_SLOT_MODULUS);
}

/* The same from the cache of the metadata. */
uint32_t node_slot(struct meta_client *c, uint64_t node_id);

#endif
