/* What the files of router/cron/ share. */
#ifndef ROUTER_CRON_CRON_INTERNAL_H
#define ROUTER_CRON_CRON_INTERNAL_H

#include "catalog/row_ttl.h"
#include "cron.h"
#include "ddl/cron_keys.h"
#include "schema/change.h"

#define CRON_PREFIX_RECORD CRON_PREFIX "of/"

/* ---- records.c ---- */

struct cron_run {
    struct router *router;
    struct arena *arena;
    Sherd__V1__Schedule *record; /* as claimed; the run keeps its progress and its error here */
    bool is_cancelled;
    bool has_begun; /* If it ends before this is set, it is due again soon. */
    bool is_logged; /* cron.job_run_details has the result of the job */
    bool lacks_end; /* The start of the job was logged, but its end could not be. */
};

/* Adds to the change what makes the records of that kind equal to `wanted`, which is sorted by id and
 * has ids and patterns. Returns false if more is to be done than fits into one change. */
bool records_reconcile(struct router *r, const struct catalog *catalog, struct change *c,
                       Sherd__V1__ScheduleKind kind, struct cron_records wanted);
/* Publishes the run's progress. CANCELLED if the claim is gone. */
struct status *run_note(struct fiber *f, struct cron_run *run) STATUS_MUST_CHECK;
void run_count_deleted(struct cron_run *run, uint64_t rows);
/* Keeps the beginning of the text as the error of the run. */
void run_set_error(struct cron_run *run, const char *text);

/* ---- jobs.c and ttl.c ---- */

/* CONFLICT: it has to be called again. */
struct status *jobs_synchronize(struct fiber *f, struct router *r) STATUS_MUST_CHECK;
struct status *jobs_run(struct fiber *f, struct cron_run *run) STATUS_MUST_CHECK;
/* For a run whose router has died, or could not log its end. */
struct status *jobs_abandon(struct fiber *f, struct cron_run *run,
                            const char *why) STATUS_MUST_CHECK;

/* As row_ttl_of(), but the TTL also counts as paused if its database is. */
bool ttl_in_force(const struct catalog *c, const Sherd__V1__TableDesc *t, struct row_ttl *out);
struct status *ttl_synchronize(struct fiber *f, struct router *r) STATUS_MUST_CHECK;
struct status *ttl_run(struct fiber *f, struct cron_run *run) STATUS_MUST_CHECK;

/* ---- old_copies.c ---- */

/* Makes the copies of cron.job from earlier releases safe to put in force. CONFLICT: it has to be called again. */
struct status *old_copies_settle(struct fiber *f, struct router *r) STATUS_MUST_CHECK;

/* ---- expiry.c ---- */

/* Takes a stored DatabaseDesc, or nothing for a deleted one. */
void expiry_note_database(struct router *r, struct slice descriptor);

#endif
