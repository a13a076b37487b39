/*
 * The queue of table locks in SHARE UPDATE EXCLUSIVE mode and stronger ones.
 *
 * A request is an entry in the SCHEMA job of its transaction, and counts while that job is PENDING.
 * Every router sees all jobs through its metadata cache, so this is only an index over them.
 * Requests are ordered by the revision at which they were made, which is the same on all nodes.
 *
 * A request must wait for each earlier one that it conflicts with. As in PostgreSQL there is one
 * exception: it passes a request that conflicts with a lock that its own transaction holds. That
 * request cannot have been granted, and waiting behind it would be a deadlock. Requests that one
 * statement makes together are granted together, so the transaction passes all of them if one waits
 * for its use of a table, or for a table that it has changed.
 *
 * The tables that a job has changed also count as locked if it is being undone, or if it has no requests: a
 * node that was killed before cluster version 5 may have left such a job.
 *
 * Thread rule: the node's loop. Nothing here parks.
 */
#ifndef ROUTER_SCHEMA_LOCK_QUEUE_H
#define ROUTER_SCHEMA_LOCK_QUEUE_H

#include "router/env.h"

#define SCHEMA_WAIT_JOBS_MAX 16

static inline unsigned mode_bit(enum table_mode mode)
{
    return 1U << mode;
}

/* The modes that conflict with this one, as bits. */
unsigned mode_conflicts(enum table_mode mode);
/* As pg_locks shows it. The number may come from another node. */
const char *mode_name(uint32_t mode);

struct early_locks;

struct lock_asker {
    const struct txn *txn;           /* NULL if the session has none yet */
    const struct early_locks *early; /* what it holds then; or NULL */
    uint64_t since;                  /* of its request; UINT64_MAX if it has none in the queue */
    uint64_t passes_job;             /* a job that admits it, or 0 */
    uint64_t passed; /* `since` of the last requests that were found to wait for it; or 0 */
};

struct lock_blockers {
    uint64_t jobs[SCHEMA_WAIT_JOBS_MAX]; /* Further ones are found when these have ended. */
    int njobs;
    uint32_t table_id; /* with mode: the first lock that is not available */
    enum table_mode mode;
};

/* Adds the jobs that the asker must wait for before it has the table in this mode. */
void lock_queue_add_blockers(struct router *r, struct lock_asker *asker, uint32_t table_id,
                             enum table_mode mode, struct lock_blockers *io);
void lock_blockers_add(struct lock_blockers *b, uint64_t job_id);
bool lock_queue_is_empty(struct router *r);
/* Whether some job has announced its commit (catalog_lease.h). */
bool lock_queue_has_announcement(struct router *r);
/* Appends the ids of those jobs, as uint64_t. */
void lock_queue_list_announced(struct router *r, struct buf *out);
/* Whether such a job of another transaction has a lock on the table. */
bool lock_queue_is_committing(struct router *r, const struct txn *t, uint32_t table_id);
/* Whether any job holds or wants ACCESS EXCLUSIVE on the table. */
bool lock_queue_excludes_readers(struct router *r, uint32_t table_id);

void lock_queue_start(struct router *r);
void lock_queue_stop(struct router *r);

#endif
