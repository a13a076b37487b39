/*
 * Where to find another node. There are three sources: the metadata, cluster.initial, and the list
 * that the data directory has kept from the last run.
 *
 * Once this node has registered, the metadata is right, because every node registers its address
 * at each start. Before that any source may be out of date: the others may have moved while this
 * node was down, or all may have moved at once, which only cluster.initial can tell. So where the
 * sources differ, each attempt to connect takes one of them at random. A wrong address does no
 * harm, since both ends of a connection check the cluster and the node id.
 */
#ifndef SERVER_ADDRESSES_H
#define SERVER_ADDRESSES_H

#include "node.h"

/* Returns false if no source knows the node. */
bool addresses_find(const struct node *n, uint64_t node_id, char *host, size_t size,
                    uint16_t *out_grpc_port, uint16_t *out_raft_port);

#endif
