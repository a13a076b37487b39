/*
 * The *duties* of a primary are its archives, which pass to the next primary, and its replication slots,
 * which end. They belong to no mark. Each poll brings their present state, and the standby keeps it under
 * META_KEY_DUTIES.
 *
 * An archive keeps its id and its location. The new primary writes its own identity there before its first
 * backup, which is a full one. From then on, the location refuses the backups of the other site.
 */
#ifndef ROUTER_STANDBY_DUTIES_H
#define ROUTER_STANDBY_DUTIES_H

#include "run.h"

#define META_KEY_DUTIES META_PREFIX_STANDBY "duties"

/* Those that this site has now. */
Sherd__V1__PrimaryDuties *duties_own(struct router *r, struct arena *a);
/* Adds the ids of the keys that the archives may need, so that the standby can report those that it lacks. */
void duties_add_keys(struct fiber *f, struct router *r, struct arena *a,
                     Sherd__V1__PrimaryDuties *duties);
/* The names of the slots with commas between them, or "". */
const char *duties_slot_names(struct arena *a, const Sherd__V1__PrimaryDuties *duties);
/* Keeps them for a promotion. */
struct status *duties_store(struct fiber *f, const struct site_run *run,
                            const Sherd__V1__PrimaryDuties *duties) STATUS_MUST_CHECK;
/* *out is NULL if none are stored. */
struct status *duties_read(struct ddl *d, Sherd__V1__PrimaryDuties **out) STATUS_MUST_CHECK;
/* Adds to d's change that the stored archives become this site's. */
struct status *duties_take_over(struct ddl *d) STATUS_MUST_CHECK;
/* Adds to d's change that the archives stay with the other site, which has left the pair. */
struct status *duties_leave(struct ddl *d) STATUS_MUST_CHECK;
/* Before a switchover: starts an incremental backup of each archive, and waits for them until the fiber's
 * deadline. That only narrows the gap in the recovery window, so it cannot fail. */
void duties_back_up(struct fiber *f, struct router *r);

#endif
