/* See summary.h. */
#include "summary.h"

#include "runs.h"
#include "txn_internal.h"

struct txn_summary txn_summary(const struct txn *t)
{
    uint64_t kept = txn_oldest_kept(t);
    return (struct txn_summary){
        .txn = t,
        .counter = t->counter,
        .oldest_read = kept != 0 && (t->start == 0 || kept < t->start) ? kept : t->start,
        .borrower = t->borrower.node_id,
        .borrower_revision = t->borrower.revision,
        .is_borrowed = t->lender.node_id != 0,
        .is_open = t->state < TXN_COMMITTED,
        .may_go_on = t->state == TXN_ACTIVE || t->state == TXN_COMMITTING ||
                     (t->state != TXN_COMMITTED && txn_runs_may_replay(t->router, t)),
        .has_participants = t->part_count > 0};
}

bool txn_next(const struct router *r, struct txn_summary *io)
{
    struct list *next = io->txn != NULL ? io->txn->link.next : r->txns.next;
    if (next == &r->txns) {
        return false;
    }
    *io = txn_summary(LIST_ITEM(next, struct txn, link));
    return true;
}

struct router *txn_router(const struct txn *t)
{
    return t->router;
}

const struct txn_options *txn_options(const struct txn *t)
{
    return &t->options;
}
