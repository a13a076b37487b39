/* What the rest of the router may know of the transactions of its loop. Nothing here parks. */
#ifndef TXN_SUMMARY_H
#define TXN_SUMMARY_H

#include "router/txn.h"

struct txn_summary {
    const struct txn *txn;
    uint64_t counter;
    uint64_t oldest_read; /* the oldest snapshot that it still reads at; 0 if it has none */
    uint64_t borrower, borrower_revision; /* the node that it is lent to (loan.h), or 0 */
    bool is_borrowed;                     /* It runs here for another router. */
    bool is_open;                         /* It has no outcome yet. */
    bool may_go_on;                       /* It may still use its tables, if only in a replay. */
    bool has_participants;
};

struct txn_summary txn_summary(const struct txn *t);
/* Steps to the router's next transaction, or to the first if *io is zeroed. False at the end. */
bool txn_next(const struct router *r, struct txn_summary *io);
struct router *txn_router(const struct txn *t);
const struct txn_options *txn_options(const struct txn *t);

#endif
