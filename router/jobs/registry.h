/*
 * The registry of background jobs: it starts, claims, places, cancels, adopts and lists them. README.md
 * has the model and the invariants. The layers above define the kinds, and router_hooks.c registers them.
 */
#ifndef ROUTER_JOBS_REGISTRY_H
#define ROUTER_JOBS_REGISTRY_H

#include "retry.h"
#include "task.h"

#include "api/pb.h"
#include "base/arena.h"

/* A job is named by its kind and an id that is unique within the kind. */
enum job_kind_id {
    JOB_SCHEMA, /* completes or undoes a schema change; the metadata group's own jobs are listed too */
    JOB_COPY,      /* a backup, a restore or a move of rows */
    JOB_ARCHIVE,   /* only listed: the next backup of an archive */
    JOB_VERIFY,    /* a scheduled verification of an archive */
    JOB_WIPE,      /* deletes dropped rows once no backup needs them */
    JOB_TRUNCATED, /* deletes truncated rows once no snapshot needs them */
    JOB_CRON,      /* a job of pg_cron */
    JOB_TTL,       /* the row TTL of a table */
    JOB_RECONCILE, /* brings the records of the two kinds above up to date */
    JOB_VECTOR,    /* trains the vector indexes of a table */
    JOB_SUBSCRIPTION,
    JOB_EXPIRY,      /* drops the databases that have expired */
    JOB_SITE,        /* follows a primary, or changes the role of this site */
    JOB_FAILED_MOVE, /* tells of a failure for a while, and then deletes its record */
    JOB_REBUILD,     /* brings the stale objects of a table under the present rules */
    JOB_KIND_COUNT
};

/* What all kinds tell about a job. A field that is 0, NULL or empty is unknown or does not apply. */
struct job_info {
    enum job_kind_id kind_id;
    uint64_t id;
    uint64_t incarnation; /* of the process that has claimed it */
    uint64_t node_id;     /* on which it runs, or last ran */
    int64_t due_ms;       /* the wall clock time of its next run */
    const char *kind, *state, *statement, *error;
    uint32_t table_id;
    const uint32_t *locked_tables;
    size_t locked_count;
    uint64_t shard_id;
    int64_t started_ms;
    bool has_percent, has_rows;
    uint32_t percent;
    uint64_t bytes, rows;
    bool may_have_step;    /* Its statement is running (progress.h). */
    int64_t left_ms;       /* only after progress_complete(); negative if it is not known */
    uint64_t copy_jobs[2]; /* of an archive: its backups that are under way */
};

/* The mark that some loop of this node works on a job. Zeroed, it holds nothing. */
struct held_job {
    struct list link;
    enum job_kind_id kind;
    uint64_t job_id;
    bool is_held;
    /* router_shared.lock guards these: */
    bool is_requested; /* again, since the current run began */
    bool is_running;
    unsigned loop;           /* on which it runs */
    struct fiber *statement; /* the fiber of that loop that registry_interrupt() cancels, or NULL */
    int64_t started_ms, due_ms;
    char error[6]; /* the SQLSTATE of the last run; its message may quote rows */
};

/* It is started and awaited on one loop, and may run on another. */
struct active_job {
    struct held_job held;
    struct router *router; /* of the loop on which it runs */
    struct arena
        *arena;      /* lives as long as the job, and must hold nothing that belongs to a loop */
    void *record;    /* this node's copy, or NULL; the kind keeps its progress here */
    void *state;     /* for the kind */
    bool is_adopted; /* its record named an owner, which did not finish it */
    struct status *failure; /* set before the start: the job only cleans up after this error */
    uint64_t again_ms;      /* set by a kind without records: the job runs again after this pause */
    uint64_t result;        /* set by the kind, for whoever waits */
    bool is_interrupted;    /* registry_interrupt() has cancelled this run */
    struct {
        struct status **v; /* for the statement that waits; see job_notice() */
        int n, cap;
    } notices;

    /* Only registry.c uses the rest. */
    struct router *origin;
    struct fiber *fiber;
    struct list link;
    uint64_t unclaimed_revision; /* of a record that has to be claimed first */
    struct gate ended;
    struct status *st;
    int refs;
    uint64_t
        statement_key; /* of the statement that has started it (base/crash/blocklist.h); or 0 */
};

#define JOB_PREFIX(text)                                                                           \
    {                                                                                              \
        .data = (const uint8_t *)(text), .len = sizeof(text) - 1                                   \
    }

struct job_kind {
    const char *name; /* in sherd_jobs, unless decode() gives another; NULL: it is not listed */
    /* The key of a record is the prefix and the id in 8 bytes. A kind without records has no type. */
    struct slice prefix;
    const ProtobufCMessageDescriptor *type;
    /* Fills in `out`, which has the id and the name. A kind without records gets NULL. May be NULL. */
    void (*decode)(struct router *r, struct arena *a, const void *record, struct job_info *out);
    /* Whether a job that is due, orphaned or requested may start on this node now. NULL: always. */
    bool (*admits)(struct router *r, const struct job_info *info);
    /* Makes job->record name this process. The registry stores it if nobody has changed the record, and
     * runs the job if decode() then finds this process in it. */
    struct status *(*claim)(struct fiber *f, struct active_job *job);
    struct status *(*run)(struct fiber *f, struct active_job *job);
    /* Called when the record of a running job changes; NULL means that it is gone. If it returns true,
     * the job's fiber is cancelled. May be NULL. */
    bool (*must_stop)(struct active_job *job, const void *record);
    /* Marks a record so that must_stop() holds, or returns false if it is marked already. May be NULL. */
    bool (*cancel)(void *record);
    bool is_local;           /* short work: a requested job runs on the loop that asked for it */
    bool is_serial;          /* the jobs that one loop has asked for run one at a time */
    bool is_uninterruptible; /* a router that closes waits for it instead of cancelling it */
    bool keeps_first_node;   /* after an adoption, node_id is still that of the first owner */
    bool is_restricted;      /* only roles that may monitor the cluster see it */
};

/* ---- for router.c ---- */

void registry_create(struct router *r, const struct job_kind *const *kinds);
/* On the first router: starts the task that looks for due and orphaned jobs. */
void registry_watch(struct router *r);
/* Cancels the jobs that run on this loop. Once the router's tasks have ended: registry_destroy(). */
void registry_stop(struct router *r);
void registry_destroy(struct router *r);

/* ---- starting ---- */

/* Starts the job. If it is under way on this node, it runs once more afterwards. It does not park. */
void registry_request(struct router *r, enum job_kind_id kind, uint64_t id);
/* The same, but a job that is under way is left as it is. */
void registry_need(struct router *r, enum job_kind_id kind, uint64_t id);

/* For a caller that stores the record itself. Returns NULL if the job is held already. Otherwise the
 * caller sets job->record, may call registry_start(), and calls registry_unref(). */
struct active_job *registry_hold(struct router *r, enum job_kind_id kind, uint64_t id);
void registry_start(struct active_job *job);
/* Returns the job's error, or the fiber's own. In the second case *out_goes_on is set. */
struct status *registry_await(struct fiber *f, struct active_job *job,
                              bool *out_goes_on) STATUS_MUST_CHECK;
void registry_unref(struct active_job *job);
/* Takes a notice (SQLSTATE 00000) or a warning for the statement that awaits the job. */
void job_notice(struct active_job *job, struct status *notice);

/* For a statement that does its job on its own fiber. False if the job is held already. */
bool held_job_take(struct router *r, struct held_job *h, enum job_kind_id kind, uint64_t id);
/* Lets registry_interrupt() cancel the fiber until the job is released. */
void held_job_runs_on(struct router *r, struct held_job *h, struct fiber *f);
void held_job_release(struct router *r, struct held_job *h);

/* ---- cancelling and watching ---- */

/* Cancels the job with this id, on whichever node it runs, if its kind allows that. */
struct status *registry_cancel(struct fiber *f, struct router *r, uint64_t id,
                               bool *out_found) STATUS_MUST_CHECK;
/* Cancels the current run of the job if it is on this loop, and leaves its record as it is. */
bool registry_interrupt(struct router *r, enum job_kind_id kind, uint64_t id);
/* How many jobs of the kind this node holds. */
int registry_count(struct router *r, enum job_kind_id kind);

struct job_list {
    struct job_info *v;
    int n, cap;
};
/* The jobs that have records, and this node's jobs without one. */
struct job_list registry_list(struct router *r, struct arena *a, bool with_restricted);

#endif
