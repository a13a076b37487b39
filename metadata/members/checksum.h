/*
 * The metadata replicas' side of a comparison (metadata/replica_check.h). It differs from a shard's:
 *
 *   NONE     The leader returns the node ids of the voters, which the shard map does not have.
 *   MARK     The marker is a request that changes nothing, and whose id is that of the check.
 *   COLLECT  Each call hashes some more keys of a copy of the map, which was taken at the marker.
 *
 * The map is hashed instead of the store, since the layout of the store depends on the replica's history.
 * A replica serves only what its map has.
 */
#ifndef METADATA_CHECKSUM_H
#define METADATA_CHECKSUM_H

#include "server_impl.h"

struct status *meta_handle_checksum(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, struct meta_server *s);
/* Copies the map for each check whose marker is in the entry, and ends abandoned checks. */
void meta_checksum_after_entry(struct meta_fsm *fsm, uint64_t index);
/* Ends the checks. After a snapshot from the leader, the state may be beyond their markers. */
void meta_checksum_forget(struct meta_server *s);

#endif
