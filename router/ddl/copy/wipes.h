/*
 * When the keys that a schema change has dropped are wiped (G5 and N6 in docs/internals/branches.md). No
 * statement waits for that. A wipe that cannot run yet passes through these records, each a SchemaChange:
 *
 *   archive/wipe/<u64 ts>            until all holds have reached ts. It is a job, which a router claims.
 *   dropped/<u64 ts><u32 database>   until the standing hold has reached ts, or the database is dropped
 *   dropped/<u64 ts><u32 0>          until no base names the keys
 *
 * Whichever router finds a record under dropped/ due turns it into a job. Wiping twice does no harm.
 */
#ifndef ROUTER_DDL_COPY_WIPES_H
#define ROUTER_DDL_COPY_WIPES_H

#include "ddl/ddl.h"

#define KEY_WIPE "archive/wipe/"

/* Wipes what nothing needs any more of x->wipe_committed. It adds to d's change the records for the rest,
 * and the removal of the bases of what it has wiped. The cache must be as new as the commit. */
struct status *wipes_run(struct ddl *d, const Sherd__V1__SchemaChange *x) STATUS_MUST_CHECK;
/* The same for keys that were dropped before `ts`, which the GC watermark has passed. It is unique to x. */
struct status *wipes_run_at(struct ddl *d, const Sherd__V1__SchemaChange *x,
                            uint64_t ts) STATUS_MUST_CHECK;
/* Keeps late writes of the aborted change out of buckets that it has filled and that t does not lie in. */
struct status *wipes_fence_undone(struct ddl *d, const Sherd__V1__SchemaChange *x,
                                  const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* Like wipes_run() for x->wipe_aborted, which no backup and no moment in the past can need. */
struct status *wipes_undo(struct ddl *d, const Sherd__V1__SchemaChange *x) STATUS_MUST_CHECK;
/* Does all jobs that are due, with those that become due by that. */
struct status *wipes_run_due(struct fiber *f, struct router *r) STATUS_MUST_CHECK;
/* Turns records under dropped/ that are due into a job, and tells whether there were any. */
struct status *wipes_release(struct fiber *f, struct router *r, bool *out_any) STATUS_MUST_CHECK;
/* Whether wipes_release() may find something that it did not find the last time. */
bool wipes_may_be_due(struct router *r);
/* Whether there is a record under dropped/. */
bool wipes_are_waiting(struct router *r);
/* Raises the standing hold to the present, and wipes what has waited only for it. */
struct status *wipes_give_up(struct fiber *f, struct router *r) STATUS_MUST_CHECK;

struct waiting_wipes { /* Each counts dropped tables and sets of replaced or dropped indexes. */
    size_t for_past, for_branches;
};
struct status *wipes_count(struct router *r, struct waiting_wipes *out) STATUS_MUST_CHECK;

#endif
