/*
 * Heals the holes in a replica's rows (base/store/holes.h) with *patches* from its peers. Any member can
 * supply one, and the replica goes on applying, leading and serving its other keys meanwhile.
 *
 *   1. At its applied index i, the replica begins to record its writes to the hole.
 *   2. A peer with the same range reads the hole's keys from a snapshot at some index j >= i.
 *   3. The replica waits until it has applied j too. It then replaces the range by the peer's keys, with
 *      the recorded writes on top.
 *
 * Entries write rows without reading them. So a key that was written after i gets its latest value, and
 * any other key has not changed since i, and so not since j. Both replicas must have their exact state
 * (replication/damage.h), or a store could be ahead of its index.
 */
#ifndef SHARD_PATCH_H
#define SHARD_PATCH_H

#include "server_impl.h"

/* About the most that one patch carries. Tests lower it. */
extern size_t patch_bytes;

/* Whether there is a hole in the replica's rows. */
bool patch_is_needed(const struct replica *r);
/* Begins a pass over the replica's holes, unless one is under way or has just failed. */
void patch_consider(struct replica *r);
/* Is given each batch that applying has filled. */
void patch_record(struct replica *r, struct store_batch *batch);

struct status *patch_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                            void **out_reply, void *handler_ctx);
/* Takes the error of a request to a shard. While that is a hole's, it waits for a patch and repeats the
 * request, for a few seconds at most. */
struct status *patch_retry(struct fiber *f, struct rpc_context *ctx, const void *request,
                           void **out_reply, struct shard_server *s, rpc_handler handler,
                           struct status *st) STATUS_MUST_CHECK;

#endif
