/*
 * Keeps the replicas of this server in step with the shard map.
 *
 * A replica is made when the map names this node and nothing here still holds any of its keys (a
 * split that this node has not applied yet would). It starts empty, and the leader fills it. A replica
 * is removed when a newer descriptor than the one that named it names it no more, or when its shard
 * was merged away.
 *
 * A shard is *unsettled* from the moment its descriptor or its local replica changes until the two
 * agree. server_sync_map() looks only at those, so a change of the map costs a node nothing unless it
 * concerns that node.
 */
#ifndef SHARD_MAP_SYNC_H
#define SHARD_MAP_SYNC_H

#include "server_impl.h"

void map_sync_start(struct shard_server *s);
/* s->is_stopping is set. The server need not have been started. */
void map_sync_stop(struct shard_server *s);
/* The next server_sync_map() looks at this shard. */
void map_sync_note(struct shard_server *s, uint64_t shard_id);
/* Starts server_sync_map() if the map lacks the replica's shard. */
void map_sync_check(struct replica *r);
/* For a replica that lacks its state. If its shard is gone, no snapshot will come, so it is removed. */
void map_sync_check_stray(struct replica *r);

#endif
