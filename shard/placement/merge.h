/* Merges (merge.c) and rescues (rescue.c) on a node. */
#ifndef SHARD_MERGE_H
#define SHARD_MERGE_H

#include "server_impl.h"
#include "sherd/v1/repair.pb-c.h"

/* It serves no rows: they are, or may become, its left neighbour's. */
static inline bool merge_has_ended(const struct replica *r)
{
    return r->ending != ENDING_NONE || r->state->ends_into != 0;
}

struct status *merge_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                            void **out_reply, void *handler_ctx);
/* The descriptor as it is applied, in the arena. */
struct status *merge_own_desc(const struct replica *r, struct arena *a,
                              Sherd__V1__ShardDesc **out) STATUS_MUST_CHECK;
/* Adds to an entry: the group has this descriptor, and applies the keys of its range only. */
void merge_put_range(struct buf *entry, const Sherd__V1__ShardDesc *d);
/* Parks until nothing that the group has logged so far can be applied here again. */
struct status *merge_seal(struct fiber *f, struct replica *r) STATUS_MUST_CHECK;
/* Of a replica whose shard the map does not have: it is no more, and nothing here waits for it. */
bool merge_is_over(const struct replica *r);

struct status *rescue_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *handler_ctx);
/* UNAVAILABLE while a rescue has not said which keys this replica is to serve. */
struct status *rescue_check(struct fiber *f, const struct replica *r) STATUS_MUST_CHECK;

#endif
