/*
 * Indexes that a restore leaves out, because it cannot compute their entries, or because the keys of a
 * unique one come out equal. The constraints that new ids break (derived.h) are recorded in the same way.
 *
 * A task that meets one goes on without it, and reports it. The job records it before it records the task's
 * progress, so an index that lacks entries is never published. Other tasks may still write entries of it,
 * which are wiped after the tables have been fenced.
 */
#ifndef ROUTER_ARCHIVE_OMITTED_H
#define ROUTER_ARCHIVE_OMITTED_H

#include "restore.h"

#include "ddl/copy/entries.h"

struct omissions {
    struct arena *a;
    Sherd__V1__OmittedIndex **v;
    int n, cap;
};

/* Whether it has an expression or a predicate. No foreign key or replica identity uses such an index. */
bool index_is_computed(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix);
/* Like entries_open(), for only one secondary index. */
struct status *entries_open_one(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__IndexDesc *ix, struct entries **out) STATUS_MUST_CHECK;

struct status *omitted_add(struct omissions *io, const Sherd__V1__TableDesc *t, uint32_t oid,
                           const char *reason) STATUS_MUST_CHECK;
/* Takes the error of entries_make() for a row, or of entries_open() if `row` is NULL. Replaces *io_table
 * with a copy without the indexes that cause it. If there are none, it returns the error. */
struct status *omitted_find(struct ddl *d, struct status *error, struct datum *row,
                            const Sherd__V1__TableDesc **io_table,
                            struct omissions *io) STATUS_MUST_CHECK;
/* Whether the job has recorded all that a task has reported. */
bool omitted_are_recorded(const struct job_run *run, const Sherd__V1__ArchivePiece *done);
struct status *omitted_record(struct job_run *run,
                              const Sherd__V1__ArchivePiece *done) STATUS_MUST_CHECK;
/* After the fences: wipes the indexes, and takes them out of x. *out_warnings ends with NULL. It is for
 * omitted_announce(), once the restore is published. */
struct status *omitted_remove(struct restore *x, const struct job_run *run,
                              struct status ***out_warnings) STATUS_MUST_CHECK;
/* Generated columns are left to derived_recompute(). */
void omitted_announce(const struct job_run *run, struct status *const *warnings);

#endif
