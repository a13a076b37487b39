/*
 * What a running move of rows (archive/move.h) means for other schema changes and for new slots.
 *
 * A move *holds* the tables that its plan rests on: those that it copies, their old and new hosts, and
 * the tables that its switch changes with them. It takes no lock on them until the switch. Instead, the
 * change that stores the job puts the job's id into their descriptors, as moving_job. The hold lasts
 * while the job's record exists, so it survives the job's node, and ends however the job does.
 *
 * In the waits-for graph, a move is the transaction of the statement that has begun it, also after that has
 * ended. Others wait for this transaction, and it waits for those who keep the switch from its locks.
 *
 * Invariants
 *  1 A move begins only if none of those tables is marked or held. Only its switch marks a held table.
 *  2 Once the switch has been kept out, the move's edges stay in the graph until it ends, also between its
 *    tries. So the search for deadlocks finds every cycle through it.
 *
 * Thread rule: the node's loop.
 */
#ifndef ROUTER_SCHEMA_MOVES_H
#define ROUTER_SCHEMA_MOVES_H

#include "schema_txn.h"

#include "sherd/v1/archive.pb-c.h"

struct early_locks;

/* The records of backups, restores and moves: ddl/copy/copy_job.h. */
#define KEY_JOB "archive/job/"

/* The job that holds the table now, or 0. */
uint64_t move_holding(struct router *r, const Sherd__V1__TableDesc *t);

/* Before s changes the table's descriptor. NULL if no other move holds it, and otherwise as move_await(). */
struct status *move_await_table(struct fiber *f, struct schema_txn *s,
                                const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* Waits for the job's end, and returns as schema_wait_for_job() does. A move that nobody has asked for is
 * cancelled first. */
struct status *move_await(struct fiber *f, struct schema_txn *s, uint64_t job_id) STATUS_MUST_CHECK;

/* The move that s was waiting for when it became the victim of a deadlock; or 0. */
uint64_t move_of_deadlock(const struct schema_txn *s);
/* Waits for the job's end in a session that has no transaction. `early` must be in use. */
struct status *move_await_between_tries(struct fiber *f, struct early_locks *early, uint64_t job_id,
                                        uint64_t timeout_ms) STATUS_MUST_CHECK;

/* Waits until no move is changing a primary key in the database. `own` may be NULL. 55P03 after
 * timeout_ms (0: a minute), and 40P01 for the victim of a deadlock. */
struct status *move_await_keys(struct fiber *f, struct router *r, uint32_t database,
                               struct txn *own, uint64_t timeout_ms) STATUS_MUST_CHECK;

/* Sets *out to a table of the database whose rekeyed_at is `since` or later, or that a running move will
 * give one; or to NULL. It is a copy in the arena. */
struct status *table_rekeyed_since(struct router *r, struct arena *a, uint32_t database,
                                   uint64_t since,
                                   const Sherd__V1__TableDesc **out) STATUS_MUST_CHECK;

/* ---- for the job: invariant 2 ---- */

struct switch_wait;

struct switch_wait *switch_wait_create(struct router *r, const Sherd__V1__ArchiveJob *job);
void switch_wait_destroy(struct fiber *f, struct switch_wait *x);
/* Makes s the next try of the switch. */
struct status *switch_wait_try(struct fiber *f, struct switch_wait *x,
                               struct schema_txn *s) STATUS_MUST_CHECK;
/* The try has failed. From now on, the move waits for all who conflict with the locks that s has asked for. */
void switch_wait_kept_out(struct fiber *f, struct switch_wait *x, const struct schema_txn *s);
/* Lets so much time pass. 40P01 if the move is the victim of a deadlock, which ends it. */
struct status *switch_wait_pause(struct fiber *f, struct switch_wait *x,
                                 uint64_t ms) STATUS_MUST_CHECK;

#endif
