/*
 * A transaction that restarts a sequence, or changes which values it gives, keeps others from
 * drawing values until it ends, as ALTER SEQUENCE does in PostgreSQL.
 *
 * The lock is the sequence's id in the transaction's SCHEMA job, and holds while that job is
 * PENDING. So it needs no cleanup, and a wait for it takes part in deadlock detection like any wait
 * for a job. The statement that takes it goes on only when every router has seen it.
 */
#ifndef ROUTER_SCHEMA_SEQUENCE_LOCKS_H
#define ROUTER_SCHEMA_SEQUENCE_LOCKS_H

#include "schema_txn.h"

/* The job that has the sequence locked, as far as this node knows; 0: none but `own_job`. */
uint64_t sequence_locked_by(struct router *r, uint64_t sequence, uint64_t own_job);

/* The committed descriptor of a sequence whose increment, bounds or CYCLE option the transaction has
 * changed, and for which schema_sequence() has no position yet. NULL if there is none. */
const Sherd__V1__SequenceDesc *sequence_next_altered(struct schema_txn *s,
                                                     const struct catalog *committed);

struct sequence_user {
    struct txn *txn;  /* or NULL */
    uint64_t own_job; /* of its schema changes; or 0 */
    uint32_t session;
    uint64_t lock_timeout_ms;
};
/* Until no other transaction has the lock. 55P03 when that takes too long, 40P01 in a deadlock. */
struct status *sequence_await(struct fiber *f, struct router *r, uint64_t sequence,
                              const struct sequence_user *user) STATUS_MUST_CHECK;

#endif
