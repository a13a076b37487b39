/* How a router takes, raises and releases the GC holds of metadata/holds.h. Each function adds to a change. */
#ifndef ROUTER_DDL_COPY_HOLDS_H
#define ROUTER_DDL_COPY_HOLDS_H

#include "metadata/holds.h"
#include "schema/change.h"

struct ddl;

/* Takes or raises a hold. Another hold must protect `ts`, or the holder must read only at timestamps that
 * it draws after the commit. */
void hold_put(struct ddl *d, uint64_t id, uint64_t ts);
void hold_release(struct ddl *d, uint64_t id);
/* Whether a hold may be put at a time in the past. If so, the change conflicts with a rise of the standing
 * hold. */
bool hold_may_go_back(struct ddl *d, uint64_t ts);
/* hold_put() for a branch of the database at a moment before `id`, the job's own timestamp. If d's change
 * commits, the catalog and the rows of that moment are there; else it fails with CONFLICT. A moment that is
 * too old is refused with 72000. */
struct status *hold_take(struct ddl *d, uint64_t id, uint64_t ts,
                         uint32_t database_id) STATUS_MUST_CHECK;
/* Refuses with 72000 if the table's own gc_ttl, or a neighbour's, has let collection pass `ts`. The cache
 * must have the hold. */
struct status *hold_check_table(struct router *r, const Sherd__V1__TableDesc *t,
                                uint64_t ts) STATUS_MUST_CHECK;
uint64_t archive_oldest_hold(struct router *r, uint64_t at_most);

/* Returns false, and adds nothing, if the standing hold is that high already or does not exist. */
bool hold_raise_standing(struct ddl *d, uint64_t ts);

/* Reads the hold of the replication slots, and compares it. */
uint64_t slot_hold_read(struct change *c, struct router *r);
/* NO_HOLD releases it. */
void slot_hold_put(struct change *c, uint64_t ts);

#endif
