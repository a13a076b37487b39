/*
 * Making a branch (N1 to N5 in docs/internals/branches.md). It is the restore behind CREATE DATABASE ...
 * TEMPLATE, in which most tables *share* their rows with the parent instead of being copied.
 *
 *   branch_moment.c   the moment, and the parent's catalog at that moment
 *   branch_plan.c     which tables share their rows, and the base of each of their indexes
 *   branch_access.c   the option COPY_ACCESS
 *   branch_fill.c     what the shards get before the branch is published
 */
#ifndef ROUTER_ARCHIVE_BRANCH_H
#define ROUTER_ARCHIVE_BRANCH_H

#include "plan.h"

#include "sherd/v1/branch.pb-c.h"

/* backup_survey() for the template of a job that has a hold. It asks only the template's own shards.
 * *out_name is the name that the template had at the moment. */
struct status *branch_survey(struct fiber *f, struct job_run *run, struct arena *a,
                             Sherd__V1__ArchiveManifest **out, char **out_name) STATUS_MUST_CHECK;

/* Why the stored rows or index entries of t would be wrong under new ids, or NULL if they can be shared. */
const char *branch_copy_reason(const Sherd__V1__TableDesc *t);
/* After the objects have got their new ids, and before they are put into the change. It sets `has_rows` of
 * the tables that the restore has to copy. */
struct status *branch_plan(struct planning *p, struct arena *a,
                           ProtobufCBinaryData *out) STATUS_MUST_CHECK;
/* Gives the copy the grants on its template, and the settings, as they are now, if COPY_ACCESS asks
 * for that. The copy of a dropped database is closed to PUBLIC. */
struct status *branch_copy_access(struct planning *p) STATUS_MUST_CHECK;
/* Gives the copy the placement rule of its template. */
struct status *branch_inherit_rule(struct planning *p) STATUS_MUST_CHECK;

/* Logs the bases, and copies the small layers. It may be repeated until the branch's keys are fenced. */
struct status *branch_fill(struct fiber *f, struct router *r,
                           const Sherd__V1__BranchPlan *plan) STATUS_MUST_CHECK;
/* Ends the writes of branch_fill(). With is_given_up, it also wipes them. */
struct status *branch_fence(struct fiber *f, struct router *r, const Sherd__V1__BranchPlan *plan,
                            bool is_given_up) STATUS_MUST_CHECK;

#endif
