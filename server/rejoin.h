/*
 * A node whose Raft log or state stores are lost, or stale, rebuilds itself from its peers
 * (metadata/rejoin.h). The process replaces itself twice, so each stage begins with nothing open:
 *
 *   a start, or the Raft log, fails -> restart with the cause as the note
 *   -> it only listens, and asks its peers until every group has removed its replica
 *   -> it sets its stores aside (set_aside.h), and makes empty ones -> restart as usual
 *
 * Nothing on the disk says that it waits. A start after a crash meets the same cause, or the missing log
 * store, and asks again. A start with intact files needs no rejoin.
 */
#ifndef SERVER_REJOIN_H
#define SERVER_REJOIN_H

#include "node.h"

/* Whether a rejoin is the remedy for this failure of the node's files. For any thread. */
bool rejoin_may_help(const struct node *n, const struct status *st);
/* Restarts the process for a rejoin if a scrub has found that the Raft log has lost records. */
void rejoin_watch_log(const struct node *n);
/* Whether this process is to rejoin instead of starting. The identity must be loaded. */
bool rejoin_is_due(const struct node *n);
/* Needs the keys and the gRPC port, and no open store. On success the caller restarts the process. */
struct status *rejoin_run(struct fiber *f, struct node *n) STATUS_MUST_CHECK;

/* The handler of the peer. Its context is the node. */
#define REJOIN_METHOD "/sherd.v1.Node/Rejoin"
struct status *rejoin_answer(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *handler_ctx) STATUS_MUST_CHECK;

#endif
