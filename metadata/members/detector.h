/*
 * Finds the nodes that may take part in a deadlock, so that a search (shard/participant/waits.c) need not ask all.
 *
 * Every shard server with an old lock wait reports its wait edges to the metadata leader, and those of
 * the routers that have asked it to search. The leader keeps the last report of each source for a few
 * seconds. It follows the edges from the waiters of a new report. If it meets a cycle, it answers with
 * the nodes whose edges it has followed.
 *
 * The answer is only a hint, because the reports are of different ages. The reporter decides by
 * collecting the edges of those nodes twice. No deadlock is missed: the wait that closes a cycle is
 * reported last, and all waits are reported again every second, to a new leader too.
 */
#ifndef METADATA_DETECTOR_H
#define METADATA_DETECTOR_H

#include "server_impl.h"

struct status *meta_handle_waits(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, struct meta_server *s);
/* Forgets all reports. */
void meta_detector_stop(struct meta_server *s);

#endif
