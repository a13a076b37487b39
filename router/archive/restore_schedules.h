/*
 * The pg_cron jobs and row TTLs of restored objects. They start as soon as the restore is published,
 * unless the same change of the metadata pauses them.
 */
#ifndef ROUTER_ARCHIVE_RESTORE_SCHEDULES_H
#define ROUTER_ARCHIVE_RESTORE_SCHEDULES_H

#include "plan.h"

/* Sets sherd.pause_jobs for the restored databases, or ttl_pause for the restored tables, where the wish
 * calls for it. The objects must have their new ids. */
struct status *schedules_pause(struct planning *p) STATUS_MUST_CHECK;

/* Notes in the cron.job of a database that gets another name which name it had, and keeps a settled table
 * settled under its new id (ddl/cron_options.h). */
void schedules_note_original(struct planning *p);

/* Adds "name=value" to the settings that a restored database, given by its new id, will have. */
struct status *plan_set_for_database(struct planning *p, uint32_t database_id,
                                     const char *setting) STATUS_MUST_CHECK;

/* Once the plan is published: tells the job's statement what has started, and what is paused.
 * The ids are those of its databases and tables. */
void schedules_announce(struct fiber *f, const struct job_run *run, const uint32_t *ids,
                        size_t count);

#endif
