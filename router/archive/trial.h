/*
 * Trial restores. A trial is a restore of an archive's newest backup whose plan is never published. No
 * session can see its databases, and none of their jobs can run.
 *
 * Invariants:
 * 1. A cluster runs one trial at a time.
 * 2. The job holds the backup's moment until it has the checksums of the original tables. These come from
 *    the shards, so they also reveal rows that a backup has missed.
 * 3. Every trial ends as a failed restore does, by wiping its tables. A router that adopts one does only that.
 */
#ifndef ROUTER_ARCHIVE_TRIAL_H
#define ROUTER_ARCHIVE_TRIAL_H

#include "jobs.h"

/* The job of the trial that is under way, or NULL. */
const Sherd__V1__ArchiveJob *trial_running(struct router *r, struct arena *a);
bool trial_is_due(struct router *r, const Sherd__V1__ArchiveDesc *archive);
/* Commits d, which has read the archive, and starts the job. A scheduled trial passes NULL for `out`. */
struct status *trial_begin(struct ddl *d, const Sherd__V1__ArchiveDesc *archive,
                           struct active_job **out) STATUS_MUST_CHECK;
struct status *trial_run(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
/* Records run->st in the archive, and removes the trial. */
struct status *trial_undo(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;

#endif
