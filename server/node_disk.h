/* What a node reports of its data directory. */
#ifndef SERVER_NODE_DISK_H
#define SERVER_NODE_DISK_H

#include "node.h"

Sherd__V1__DiskStatus *node_disk_report(const struct node *n, struct arena *a);
/* Tells the disk budget whether the shards that this node leads have clients. */
void node_disk_note_load(const Sherd__V1__MetaHeartbeatRequest *q);
/* Whether the disk is bad, and the metadata leader has found that other nodes have better ones. */
bool node_disk_is_avoided(const struct node *n);

/* Starts base/disk/watch.h on the disk of the Raft log, for which commits wait. */
void node_disk_watch(const struct node *n);

#endif
