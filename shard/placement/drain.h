/*
 * The hand-over of all leaderships before a node stops (PROTOCOL, M2).
 *
 * The node can still become a leader meanwhile: the scheduler does not know that it stops, and the right
 * half of a split elects whom it likes. It serves no such term, and passes the leadership on.
 *
 * Invariant: a replica that drains deletes no hand-over record for a new term or after its own transfer
 * has failed. So the next leader that serves finds the row locks, however it was elected.
 */
#ifndef SHARD_DRAIN_H
#define SHARD_DRAIN_H

#include "server_impl.h"

/* Whether the node stops, and the replica leads a shard that another voter could lead. */
bool drain_is_due(const struct replica *r);
/* If so, hands the leadership over in the background. */
void drain_consider(struct replica *r);

#endif
