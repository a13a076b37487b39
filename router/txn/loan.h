/*
 * A transaction that one router lends to another, which runs its statements (docs/PROTOCOL.md,
 * section 17). It keeps the id of the *lender*, which remains its coordinator for the shards.
 */
#ifndef ROUTER_TXN_LOAN_H
#define ROUTER_TXN_LOAN_H

#include "router/txn.h"

#include "sherd/v1/forward.pb-c.h"

/* ---- the borrower ---- */

struct txn_loan {
    uint64_t node_id, incarnation, counter; /* of the lender */
    struct txn *finished; /* txn_commit() only leaves the transaction here, and succeeds. */
};

/* Ends the finished transaction. It commits it if it has no writes, or if they are all in the given
 * shard, which this node leads in the given term (X3). Otherwise *out has its workspaces, for the
 * lender. A term of 0 allows no commit. After UNKNOWN_OUTCOME the lender has to find out. */
struct status *loan_return(struct fiber *f, struct txn_loan *loan, uint64_t shard_id, uint64_t term,
                           struct arena *a, Sherd__V1__LentTxn *out) STATUS_MUST_CHECK;
/* Rolls back the finished transaction, if there is one. */
void loan_cancel(struct fiber *f, struct txn_loan *loan);

/* ---- the lender ---- */

/* t has done nothing yet. */
void loan_begin(struct txn *t, Sherd__V1__TxnId *out_id);
/* Afterwards txn_commit() does what is left. */
void loan_take_back(struct txn *t, uint64_t shard_id, const Sherd__V1__LentTxn *lent);
/* X4: the borrower may have committed, and has not said so. Takes the cause. NULL: it has committed.
 * After any error but UNKNOWN_OUTCOME it never will. */
struct status *loan_resolve(struct fiber *f, struct txn *t, uint64_t shard_id, uint64_t term,
                            struct status *cause) STATUS_MUST_CHECK;

#endif
