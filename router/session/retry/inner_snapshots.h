/*
 * The snapshots of inner statements at READ COMMITTED.
 *
 * A replay after a move gives each of the client's statements the snapshot that it had (replay.c). Stored
 * code needs the same for each of its own statements, or it would meet rows that have been committed
 * since, and wait for them or give other results. So a step lists them in the order of their begin.
 *
 * An old snapshot is right only while the code goes the same way. The rest of the list is dropped as soon
 * as another statement comes, or one gives another number of rows. It is not used at all in a transaction
 * that has read the clock or the like.
 */
#ifndef ROUTER_SESSION_RETRY_INNER_SNAPSHOTS_H
#define ROUTER_SESSION_RETRY_INNER_SNAPSHOTS_H

#include "session/session_internal.h"

/* Around each try that opens the portal of an inner statement. The first comes after attempt_begin(). */
void inner_snapshot_begin(struct portal *p);
void inner_snapshot_end(const struct portal *p, const struct status *st);

#endif
