/*
 * Kept locks: row locks that outlast their workspace (PROTOCOL section 18, rules M1 to M7).
 *
 * A transaction of several statements may have several runs, each with its own id: the first one and
 * its replays. When a workspace of such a transaction ends before the client's transaction does, its
 * locks pass to a *keeper*. That is a struct work in the state WORK_KEPT, which has locks and nothing
 * else. They block everybody except later runs of the same transaction.
 *
 *   kept.c         the life of keepers, and how they travel through the log
 *   kept_replay.c  what they mean to a replay
 *
 * Invariants
 *  1 A keeper's locks have been held without a gap since its run took them.
 *  2 While the hand-over record exists, no request has been answered with a lock that belongs in it
 *    and is missing. A leader deletes the record before it serves, or before it goes on serving.
 *  3 A keeper that the transaction still needs is released only after the term is logged as broken.
 */
#ifndef SHARD_KEPT_H
#define SHARD_KEPT_H

#include "part.h"

/* ---- kept.c ---- */

void kept_init(struct part *p);
/* The term is over. */
void kept_end(struct part *p);
/* M1: the workspace is about to end. Does nothing unless its transaction asks for kept locks. */
void kept_take_over(struct part *p, struct work *w);
void kept_release(struct part *p, struct work *keeper);
/* M3: those of one run, or of all runs of a transaction whose counters are below `before`. */
void kept_release_run(struct part *p, struct txn_id run);
void kept_release_before(struct part *p, struct txn_id first_run, uint64_t before);
/* M3: at an undo, those of the run whose workspaces ended during their first request. The router has
 * sent that request again without a replay, and does not know of them. */
void kept_release_unannounced(struct part *p, struct txn_id run);
/* M4: for a coordinator that does not answer. The keeper stays if that cannot be logged now. */
void kept_abandon(struct fiber *f, struct part *p, struct work *keeper);
/* Whether some request waits for one of its locks. */
bool kept_is_awaited(const struct work *keeper);

/* M2. Adds the hand-over record of a group to the entry, with the locks on the keys from `from` on.
 * CONFLICT: they are too many. */
struct status *kept_put_record(struct part *p, uint64_t group_id, struct slice from,
                               struct buf *entry) STATUS_MUST_CHECK;
void kept_delete_record(uint64_t group_id, struct buf *entry);
/* Makes keepers from the record of a group in this store, if it has one. */
struct status *kept_load(struct part *p, uint64_t group_id, bool *out_found) STATUS_MUST_CHECK;
/* What earlier leaders have left for this one. */
struct status *kept_recover(struct part *p) STATUS_MUST_CHECK;
/* Logs the deletion of the record that kept_recover() has found. */
struct status *kept_consume_record(struct fiber *f, struct part *p) STATUS_MUST_CHECK;
/* After a split: releases the locks on the keys of the right half. */
void kept_trim(struct part *p);

/* Before the leader ends its term on purpose: logs the locks, and holds back new ones. After a success
 * the part must end, or kept_end_hand_over() must follow, which lets it go on if its term has not ended. */
struct status *kept_begin_hand_over(struct fiber *f, struct part *p) STATUS_MUST_CHECK;
void kept_end_hand_over(struct fiber *f, struct part *p);
/* Parks during a hand-over or a split, if the workspace's locks are to be kept. */
struct status *kept_await_hand_over(struct fiber *f, struct work *w) STATUS_MUST_CHECK;

/* ---- kept_replay.c ---- */

/* Before a request waits for the key, skips it or fails. NOWAIT and SKIP LOCKED must not take a keeper
 * that is no longer needed for a holder, and a replay that has lost its locks does not wait (M7). */
struct status *kept_before_wait(struct fiber *f, struct work *w, struct slice key,
                                enum lock_wait wait) STATUS_MUST_CHECK;
/* M7: whether a replayed SKIP LOCKED leaves out the key, because the earlier run did not lock it there. */
bool kept_skips(struct work *w, struct slice key, enum lock_mode mode);
/* W11: a statement gives up a lock that it has taken itself. After a replay, a keeper may have the same
 * lock from that statement's first run. */
void kept_give_up(struct work *w, struct slice key);
/* M6: releases a lock for which an intent or a claim now stands, and notes whether a keeper has it. */
void kept_replace_lock(struct work *w, struct lock_hold *h);
/* M6: the request `seq` has written an intent for a key that no keeper has. */
void kept_note_unkept(struct work *w, struct slice key, uint64_t seq);
/* M5, M6: Validate with `locks`. */
struct status *kept_check(struct fiber *f, struct part *p, const Sherd__V1__ValidateRequest *req,
                          Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;

#endif
