/*
 * A transaction that one router lends to another, which runs its statements (docs/internals/protocol.md,
 * section 17). It keeps the id of the *lender*, which remains its coordinator for the shards.
 *
 * Its table locks are with the *borrower* while the statements run, and come back in a *record*. Both
 * routers can list their loans, so that schema/table_users.c misses no lock that is on its way (X5).
 */
#ifndef ROUTER_TXN_LOAN_H
#define ROUTER_TXN_LOAN_H

#include "router/txn.h"

#include "sherd/v1/forward.pb-c.h"

/* ---- the borrower ---- */

struct txn_loan {
    struct list link;                       /* router.guests */
    bool may_run;                           /* its statements may not have ended yet */
    uint64_t node_id, incarnation, counter; /* of the lender */
    struct txn *finished; /* txn_commit() only leaves the transaction here, and succeeds. */
};

/* The caller unlinks the loan when it has answered the lender. */
void loan_accept(struct txn_loan *loan, struct router *r, uint64_t lender,
                 const Sherd__V1__TxnId *id);
/* Ends the finished transaction. It commits it if it has no writes, or if they are all in the given
 * shard, which this node leads in the given term (X3). Otherwise *out has its record, for the
 * lender. A term of 0 allows no commit. After UNKNOWN_OUTCOME the lender has to find out. */
struct status *loan_return(struct fiber *f, struct txn_loan *loan, uint64_t shard_id, uint64_t term,
                           struct arena *a, Sherd__V1__LentTxn *out) STATUS_MUST_CHECK;
/* Rolls back the finished transaction, if there is one. */
void loan_cancel(struct fiber *f, struct txn_loan *loan);

/* ---- the lender ---- */

/* t has done nothing yet. Returns the revision of the metadata that the borrower must have. */
uint64_t loan_begin(struct txn *t, uint64_t borrower, Sherd__V1__TxnId *out_id);
/* Afterwards txn_commit() does what is left. */
struct status *loan_take_back(struct txn *t, uint64_t shard_id,
                              const Sherd__V1__LentTxn *lent) STATUS_MUST_CHECK;
/* X4: the borrower may have committed, and has not said so. Takes the cause. NULL: it has committed.
 * After any error but UNKNOWN_OUTCOME it never will. */
struct status *loan_resolve(struct fiber *f, struct txn *t, uint64_t shard_id, uint64_t term,
                            struct status *cause) STATUS_MUST_CHECK;

#endif
