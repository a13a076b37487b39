/*
 * Changes that concern only the temporary objects of one node are *quiet*. All others are *loud*.
 *
 * They are stored like all others, so that the objects of a dead session can be found and dropped,
 * and so that dropping a type or a table finds the temporary objects that depend on it. But they
 * wake only the watch of their own node. Its reply is *partial*: it has that node's changes, and
 * none of other nodes. The same goes for meta_refresh_own().
 *
 * All other replies are *complete*: those with a loud change, those at the end of a poll, and those
 * of meta_refresh(). A complete reply to a poll has the net effect of other nodes' quiet changes. So
 * a table that was made and dropped between two of them costs another node nothing at all.
 *
 * A cache therefore has all changes up to one revision, and its own quiet ones up to a later one
 * (client.c). No loud change lies between the two. Whoever has seen a loud change, such as its own
 * lock on a permanent table, has also seen all temporary objects that were made before it.
 *
 * All of this is in the leader's memory. In doubt, a change is loud.
 */
#ifndef METADATA_QUIET_H
#define METADATA_QUIET_H

#include "server_impl.h"

void quiet_init(struct meta_server *s);
/* When the leadership ends, and before the server is freed. */
void quiet_forget(struct meta_server *s);

/* Before the request of that node changes the batch. */
bool quiet_judge(struct meta_server *s, struct meta_batch *b, uint64_t node_id,
                 const Sherd__V1__MetaTxnRequest *r);
/* An operation has raised the visible revision from `before`. quiet_node is 0 unless it was quiet. */
void quiet_note(struct meta_server *s, uint64_t before, uint64_t revision, uint64_t quiet_node);
/* Marks the quiet changes that have reached the ring, and wakes the watches that they concern. */
void quiet_applied(struct meta_server *s);

/* What the watch of that node waits on. */
struct cond *quiet_watch_cond(struct meta_server *s, uint64_t node_id);
void quiet_wake_all(struct meta_server *s);
/* The revision that the node needs at once: all later changes are quiet ones of other nodes. */
uint64_t quiet_needed_revision(struct meta_server *s, uint64_t node_id);
/* Whether all changes after that revision are quiet. */
bool quiet_is_all_after(const struct meta_server *s, uint64_t revision);

#endif
