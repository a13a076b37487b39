/*
 * A node's part in comparing the replicas of a shard (metadata/replica_check.h): it computes the
 * checksums of its replicas, and starts the periodic checks of the shards that it leads.
 */
#ifndef SHARD_CHECKSUM_H
#define SHARD_CHECKSUM_H

#include "server_impl.h"

void checksum_start(struct shard_server *s);

/* Has the shard checked again soon, if this replica leads it by then. */
void checksum_check_again(struct replica *r);

/* The handler of RPC_SHARD_CHECKSUM. */
struct status *checksum_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx);

/* Called after each entry whose effect is in the batch. If the entry is a marker that this replica
 * expects, the batch is written and cleared, and a snapshot is taken. An error is the store's. */
struct status *checksum_after_entry(struct replica *r, const struct group_entry *entry,
                                    struct store_batch *batch) STATUS_MUST_CHECK;

/* The replica's state was replaced, or it closes: it expects no marker any more. */
void checksum_forget(struct replica *r);
/* A move to another loop would leave that check incomplete. */
bool checksum_is_running(const struct replica *r);

#endif
