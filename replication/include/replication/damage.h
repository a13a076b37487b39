/*
 * What a host does about the holes of its state store (base/store/holes.h).
 *
 * The first of a state machine's ranges has the records that it reads while it applies entries. A replica
 * with a hole in those, or in its applied index, *lacks its state*. It goes on voting and appending, but
 * applies nothing, takes no checkpoint and never becomes a ready leader. It asks its leader for a snapshot,
 * and keeps the entries behind that. The only voter of a group goes on with what it has in memory instead.
 * If the store can read the records again, the replica loads them, and applies what it has passed over.
 *
 * A hole in any other range is the state machine's to patch. The host closes the holes in keys that belong
 * to no replica, and makes all patches durable.
 */
#ifndef REPLICATION_DAMAGE_H
#define REPLICATION_DAMAGE_H

#include "replication/group.h"

/* Takes the result of loading a state machine's records, at a start or in `reloaded`. If that has met a
 * hole, it sets `lacks_state` and returns NULL. */
struct status *group_fsm_excuse_hole(struct group_fsm *fsm, struct status *st) STATUS_MUST_CHECK;

/* After a start or a snapshot, the store may have effects of entries that are yet to be applied. This is
 * true once it has exactly those of the entries up to group_applied_index(). */
bool group_has_exact_state(const struct group *g);

/* While `is_busy` returns true, keys outside the ranges of the open replicas may be in use, as during a
 * split. NULL means that there are never such keys. */
void group_host_guard_keys(struct group_host *h, bool (*is_busy)(void *ctx), void *ctx);

#endif
