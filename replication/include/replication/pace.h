/*
 * The pace of large writes.
 *
 * Entries are applied on the loop, and a store that is behind with its background work blocks its
 * writer. So whoever writes much (a load, an undo, a wipe) asks here before each entry and keeps
 * entries at some 256 kB. Small commits do not ask, and so never queue behind one who waits.
 */
#ifndef REPLICATION_PACE_H
#define REPLICATION_PACE_H

#include "replication/group.h"

/* Parks until the group's replicas can take another large entry. NOT_LEADER when leadership ends
 * meanwhile; the fiber's deadline and cancellation hold. */
struct status *group_pace(struct fiber *f, struct group *g) STATUS_MUST_CHECK;
/* Whether group_pace() would return without parking. */
bool group_has_room(struct group *g);
/* If a store of this node is behind, the other nodes hear so until it has caught up. Applying a
 * large entry calls it. */
void group_host_tell_pace(struct group_host *h);

#endif
