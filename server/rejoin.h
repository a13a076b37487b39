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
 *
 * A failed read (base/disk/failed_read.h) is no cause. The start then waits for the disk, and is repeated. If the
 * cause is damage, the log store is read again past the page cache before each request, and if it is intact, the
 * node starts as usual.
 *
 * A start that finds a state store lost takes the same way, but only asks which peers have opened their stores, and
 * starts again. It may give the store up only if they have, and if it then finds the same.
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
/* Needs the keys and the gRPC port, and no open store. On success the caller restarts the process with the note. */
struct status *rejoin_run(struct fiber *f, struct node *n, const char **out_note) STATUS_MUST_CHECK;
#define NOTE_REJOINED "rejoined"
#define NOTE_READABLE "its files can be read again"
#define NOTE_READ_FAILED "reads have failed"
/* For the cause of a start that has failed although rejoin_run() had found the log store intact. */
#define NOTE_CONFIRMED "at a second start too, "
#define NOTE_PEERS_ANSWER "the peers have their stores"

/* Whether this start may give up a state store that it finds lost. For any thread. */
bool rejoin_may_give_up_state(const struct node *n);
/* Otherwise it ends with this error. The restart with its message as the note asks the peers. */
struct status *rejoin_doubt_state(const char *cause);
bool rejoin_doubts_state(const char *message);

/* Whether a failed read may be the cause of this failure of a start. */
bool rejoin_awaits_disk(const struct status *st);
/* Returns when the disk answers that read, after a minute, or when the fiber is cancelled. */
void rejoin_await_disk(struct fiber *f, const char *cause);

/* The handler of the peer. Its context is the node. */
#define REJOIN_METHOD "/sherd.v1.Node/Rejoin"
struct status *rejoin_answer(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *handler_ctx) STATUS_MUST_CHECK;

#endif
