/*
 * Changes that concern only the temporary objects of one node are *quiet*.
 *
 * They are stored like all others, so that the objects of a dead session can be found and dropped, and
 * so that dropping a type or a table finds the temporary objects that depend on it. But only the watch
 * of their own node is answered at once. Another node gets them together, at most once in
 * QUIET_DELAY_MS, and without the descriptors that have been replaced or dropped by then. So a
 * short-lived temporary table costs the other nodes no message, and does not invalidate their plans.
 * meta_refresh() still brings every change, and every schema change begins with that.
 *
 * All of this is in the leader's memory. In doubt, a change is not quiet.
 */
#ifndef METADATA_QUIET_H
#define METADATA_QUIET_H

#include "server_impl.h"

#define QUIET_DELAY_MS 1000u

/* Before the request of that node changes the batch. */
bool quiet_judge(struct meta_server *s, struct meta_batch *b, uint64_t node_id,
                 const Sherd__V1__MetaTxnRequest *r);
/* An operation has raised the visible revision from `before`. quiet_node is 0 unless it was quiet. */
void quiet_note(struct meta_server *s, uint64_t before, uint64_t revision, uint64_t quiet_node);
/* The revision that the node needs at once: all later changes are quiet ones of other nodes. */
uint64_t quiet_needed_revision(struct meta_server *s, uint64_t node_id);

#endif
