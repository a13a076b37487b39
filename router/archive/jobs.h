/*
 * Backups, restores and moves are jobs: a record in the metadata space names the router that does one, and
 * the registry adopts it when that one is dead. Every step that counts compares the record,
 * so a router that only seemed dead can finish nothing.
 *
 *   archive/cluster            ArchiveIdentity with the number of this cluster
 *   archive/desc/<name>        ArchiveDesc
 *   archive/job/<u64 id>       ArchiveJob
 *   failed/<u64 id>            ArchiveJob: an adopted move that has failed; `to` is the wall clock then, in ms
 *   archive/plan/<u64 id>      RestorePlan
 *   archive/claim/<text>       what a restore is going to make
 *   archive/wipe/<u64 ts>      SchemaChange: to be wiped when all holds have reached the timestamp
 *   archive/grow/<u64 index>   metadata/buckets.h
 *   archive/busy               put again and again while clients work beside a job
 *   hold/<u64 id>              of an archive or a job: metadata/past.c
 */
#ifndef ROUTER_ARCHIVE_JOBS_H
#define ROUTER_ARCHIVE_JOBS_H

#include "archive.h"
#include "objects.h"

#include "ddl/copy/copy_job.h"
#include "router_shared.h"
#include "tail.h"

#include <inttypes.h>

#define KEY_DESC "archive/desc/"
#define KEY_PLAN "archive/plan/"
#define KEY_BUSY "archive/busy"
#define RATE_MB_DEFAULT 100
#define DAY_MS INT64_C(86400000)
#define EPOCH_2000_MS INT64_C(946684800000)

struct archiver {
    struct router *router;
    struct meta_listener listener;
    bool is_looking;              /* a task runs while there is something to look at */
    uint64_t paced_ns;            /* until then this node has used up its rate */
    uint64_t step_ns;             /* when the last step that it has allowed begins */
    uint64_t gentle_until_ns;     /* until then clients are known to be at work */
    uint64_t newest_job;          /* that was seen */
    bool has_restore;             /* the cluster, at the last look */
    uint32_t allowed_kb;          /* a second, for restores that give way; */
    uint64_t allowed_by;          /* by this router: pace_name() */
    struct tail tail;
    struct place_threads threads;
    struct metric *m_failures, *m_written, *m_restored, *m_allowed;
};

struct job_run { /* a job on this loop */
    struct router *router;
    struct active_job *active;  /* NULL while a statement makes the plan */
    Sherd__V1__ArchiveJob *job; /* job_note() stores it */
    struct buf key;             /* behind job->key */
    int omitted_cap;            /* of job->omitted */
    uint64_t noted_ns;
    struct retry retry;
    char trouble[200]; /* behind job->waits_for */
    bool is_lost;      /* the record is gone, or another router's */
    struct status *st;
    uint64_t moment; /* of a backup that has ended well */
    uint64_t archive_id;
    uint64_t
        kept_from; /* It has found backups that no moment from this timestamp on needs; 0: none. */
};

/* ---- records (jobs.c) ---- */

/* Damaged ones are left out. */
struct records archives_list(struct router *r, struct arena *a);
struct slice archive_key(struct ddl *d, const char *name);
/* As record_read(), but 42704. */
struct status *archive_read(struct ddl *d, const char *name,
                            Sherd__V1__ArchiveDesc **out) STATUS_MUST_CHECK;
/* For people: one word, and the error behind it, which may be empty. */
const char *archive_state(struct router *r, const Sherd__V1__ArchiveDesc *x,
                          const char **out_error);
bool place_is_restored_from(struct router *r, const char *url, uint64_t except_job);
#define archive_notice(s, ...) session_notice(s, status_sql(INVALID, "00000", __VA_ARGS__), "NOTICE")

/* ---- the life of a job (jobs.c) ---- */

/* Commits the change with the new job, and starts that. A scheduled job passes NULL for `out`. */
struct status *job_launch(struct ddl *d, Sherd__V1__ArchiveJob *job,
                          struct active_job **out) STATUS_MUST_CHECK;
/* The change rests on the job's being ours. */
struct status *job_own(struct ddl *d, struct job_run *run) STATUS_MUST_CHECK;
bool job_is_note_due(const struct job_run *run);
struct status *job_note(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
/* For the next note. */
void job_has_reached(struct job_run *run, uint32_t table, struct slice key);
/* Commits the change, and with it the job's end; or adds both to d's transaction. */
struct status *job_end(struct ddl *d, struct job_run *run) STATUS_MUST_CHECK;
/* The same, but the caller commits the change. */
struct status *job_delete(struct ddl *d, struct job_run *run) STATUS_MUST_CHECK;
/* Instead, for a restore with work left after the change: only its record stays, as published. */
struct status *job_publish(struct ddl *d, struct job_run *run) STATUS_MUST_CHECK;
/* Once that change has committed. Such a job can no longer be cancelled or undone. */
void job_set_published(Sherd__V1__ArchiveJob *job);
bool job_is_published(const Sherd__V1__ArchiveJob *job);
/* Logs and audits the end of a job whose record a rejoin has deleted. */
void job_tell_discarded(struct router *r, Sherd__V1__ArchiveJob *job);
/* Whether the step that has given *io is to be tried again, after a pause that is over then. */
bool job_retries(struct fiber *f, struct job_run *run, struct status **io);
/* Splits are cheap before the rows come: waits for those that are asked for, while they get on. */
struct status *job_await_borders(struct fiber *f, struct router *r) STATUS_MUST_CHECK;

/* ---- backup.c, task.c ---- */

/* Of an archive that d has read, and that has no job of that kind: commits it with one, and
 * starts that. Changes need a hold. A scheduled backup passes NULL for `out`. */
struct status *backup_begin(struct ddl *d, Sherd__V1__ArchiveDesc *archive, bool is_full,
                            struct active_job **out) STATUS_MUST_CHECK;
struct status *backup_run(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
struct status *backup_undo(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
/* After the job's end, so that the next backups need not wait: deletes those that run->kept_from selects.
 * Its trouble is shown in the archive, and does not undo the backup. */
void backup_expire(struct fiber *f, const struct job_run *run);
/* Of a job with a hold: the manifest of a backup up to now, with no rows read yet. */
struct status *backup_survey(struct fiber *f, struct job_run *run, struct arena *a,
                             const Sherd__V1__ArchiveManifest *previous,
                             Sherd__V1__ArchiveManifest **out) STATUS_MUST_CHECK;
/* Values that this router has taken last, and has not handed out by now, need not be a gap. */
struct status *backup_trim_sequence(struct router *r, struct arena *a,
                                    Sherd__V1__ArchiveEntry *e) STATUS_MUST_CHECK;

/* For a request that a backup can do without, and that an immutable bucket or narrow rights forbid. Takes its
 * outcome. A refusal is logged with its consequence, and other errors are returned. */
struct status *place_may_refuse(struct status *st, const char *consequence) STATUS_MUST_CHECK;
/* Makes the place one for these backups, and has every router look at it. */
struct status *place_claim(struct fiber *f, struct router *r, const char *url, char *scope,
                           uint64_t archive_id) STATUS_MUST_CHECK;
/* Who has claimed it; *out is NULL if nobody has. */
struct status *place_identity(struct fiber *f, struct place *p, struct arena *a,
                              Sherd__V1__ArchiveIdentity **out) STATUS_MUST_CHECK;
/* Whether this cluster has written the backups there. */
struct status *place_is_own(struct fiber *f, struct router *r, struct place *p,
                            bool *out) STATUS_MUST_CHECK;
/* Opens it, and checks that this cluster writes there. */
struct status *place_open_own(struct fiber *f, struct router *r, struct arena *a, const char *url,
                              struct place **out) STATUS_MUST_CHECK;
struct status *task_call(struct fiber *f, struct router *r, uint64_t node,
                         const Sherd__V1__ArchiveTask *task, struct arena *a,
                         Sherd__V1__ArchivePiece **out) STATUS_MUST_CHECK;
/* On the node that has the rows, if that can be. */
struct status *task_send(struct fiber *f, struct router *r, const Sherd__V1__ArchiveTask *task,
                         struct arena *a, Sherd__V1__ArchivePiece **out) STATUS_MUST_CHECK;
struct status *task_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                           void **out_reply, void *router);

/* ---- restore.c, restore_rows.c, verify.c ---- */

struct status *restore_run(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
struct status *restore_undo(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
struct status *restore_task(struct fiber *f, struct router *r, const Sherd__V1__ArchiveTask *task,
                            struct arena *a, Sherd__V1__ArchivePiece **out) STATUS_MUST_CHECK;
struct status *verify_rows(struct fiber *f, const Sherd__V1__ArchiveManifest *m,
                           const Sherd__V1__ArchiveSpace *s,
                           struct slice versions) STATUS_MUST_CHECK;

/* ---- move.c, move_plan.c ---- */

struct status *move_run(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
struct status *move_undo(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
/* Whether its tables still have the columns and indexes that it began with. */
struct status *move_check(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;

/* ---- pace.c ---- */

void pace_start(struct router *r);
/* After so many bytes: all tasks of a node share the rate. 0: there is none. */
struct status *pace_after(struct fiber *f, struct router *r, uint64_t bytes, uint32_t rate_mb,
                          bool is_restore) STATUS_MUST_CHECK;
/* The same for bytes that were read from shards. Beside clients they also count against the disk. */
struct status *pace_after_export(struct fiber *f, struct router *r, uint64_t bytes,
                                 uint32_t rate_mb) STATUS_MUST_CHECK;
/* Until when a job of this rate gives way to clients; NULL: it never does. */
const uint64_t *pace_gentle_until(const struct router *r, uint32_t rate_mb);
void pace_see_key(struct router *r, struct slice key, struct slice value); /* that was put */
/* While there are jobs, a router looks at them, and at its own statements, every quarter of a second. */
void pace_begin_looks(struct router *r);
struct status *pace_look(struct fiber *f, struct router *r, struct records jobs) STATUS_MUST_CHECK;
void pace_end_looks(struct router *r);

/* ---- schedule.c ---- */

/* The wall clock time of the last rescue that the cluster or the archive (may be NULL) knows; or 0. */
int64_t archive_rescued_ms(struct router *r, const Sherd__V1__ArchiveDesc *x);
/* Whether a replica was found to have diverged after the last full backup began. */
bool archive_may_have_wrong_rows(struct router *r, const Sherd__V1__ArchiveDesc *x);
int64_t archive_lag_ms(struct router *r, const Sherd__V1__ArchiveDesc *x);
/* Adds to the change that the cluster is unhealthy without an archive, until BACKUP NOT NEEDED. */
void archive_expect(struct ddl *d, const char *why);
/* Before a backup: if its archive comes from the other site of a pair, makes the place this site's. */
struct status *archive_take_place(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;
/* Adds to the change: the next backup of it is a full one, behind a hole. */
void archive_release(struct ddl *d, Sherd__V1__ArchiveDesc *x, const char *why);

#endif
