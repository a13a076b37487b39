/*
 * The stores that a node has given up and replaced, in `set-aside/<time>/` of the data directory. They may have the
 * last copy of a key, so they are deleted only when a scrub of all nodes has found no damage. The scrub
 * runs when every group has all its replicas again, or earlier if the disk has no room for those.
 *
 * A store that cannot leave its file system goes to `set-aside/<time>/` inside its own folder, and the
 * data directory gets a symbolic link to that.
 */
#ifndef SERVER_SET_ASIDE_H
#define SERVER_SET_ASIDE_H

#include "node.h"
#include "replication/rejoin.h"
#include "store_folders.h"

/* Replaces one state store that cannot be opened by one in which all keys are a hole. Its replicas then
 * keep their votes and logs, and ask for snapshots (replication/damage.h). */
struct status *set_aside_state(const char *data_dir, const char *name) STATUS_MUST_CHECK;

/* Whether replicas still wait for those snapshots. */
bool set_aside_lacks_state(const char *data_dir);

/* Moves all stores and their mirrors. The log store goes first, so no start can use what is left. */
struct status *set_aside_stores(const char *data_dir) STATUS_MUST_CHECK;
/* Makes empty stores after that. The log store appears last, and only with its fence. */
struct status *set_aside_make_stores(const char *data_dir, const struct rejoin_fence *fence,
                                     uint64_t wall_ms) STATUS_MUST_CHECK;

/* When the node is up. Starts the wait for the deletion, if there are such stores. */
void set_aside_start(struct node *n);
/* The folder, as long as it is kept; or NULL. */
const char *set_aside_path(const struct node *n);
/* Does nothing without a start. */
void set_aside_stop(struct fiber *f, struct node *n);

#endif
