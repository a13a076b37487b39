/*
 * Reservations, which turn conflicts into waits (docs/internals/protocol.md, section 13).
 *
 * Each scan and each write is an *access*, which is looked up among the router's lessons (learned.h). It
 * first takes the gates that its lesson names. A plain read then reserves in the request that reads, which
 * costs nothing unless somebody is in the way. A scan that locks sends a request of its own before. At
 * its end, the transaction's accesses teach the lessons. Nothing here is needed for correctness, so
 * whatever cannot be done is left out.
 */
#ifndef ROUTER_TXN_RESERVE_H
#define ROUTER_TXN_RESERVE_H

#include "txn_internal.h"

enum { SHARED_TABLES_MAX = 4 };

/* How the requests of one scan reserve. It begins zeroed, which means not at all. */
struct read_reserving {
    Sherd__V1__Reserving mode;
    int access; /* its index in the transaction */
    uint32_t shared_tables[SHARED_TABLES_MAX];
    size_t shared_count;
    uint32_t gates[2]; /* that its first request takes */
    size_t gate_count;
    int pages_max, tries_left;
    bool may_wait;
    bool is_for_claim; /* Q6. It is set before txn_reserve(). */
    bool is_careful;   /* It reads one shard at a time, because only then can it wait. */
};

/* Before a scan takes its snapshot and sends its first request. is_overlapped: requests of other scans
 * will be under way at the same time. */
struct status *txn_reserve(struct fiber *f, struct txn *t, const struct fragment *fr,
                           bool is_overlapped, struct read_reserving *out) STATUS_MUST_CHECK;
/* is_alone: no other request of the transaction is under way. */
void txn_reserve_page(struct fiber *f, struct txn *t, struct read_reserving *r, bool is_alone,
                      Sherd__V1__ReadRequest *q);
/* After a reply with `reserved`. If the page was withheld, the caller then requests it again. */
struct status *txn_page_reserved(struct fiber *f, struct txn *t, struct read_reserving *r,
                                 const Sherd__V1__ReadReply *page) STATUS_MUST_CHECK;
/* Before the ops are sent. */
struct status *txn_reserve_write(struct fiber *f, struct txn *t, const struct txn_write *ops,
                                 int nops, uint32_t table_id) STATUS_MUST_CHECK;
void txn_reserving_end(struct txn *t);

#endif
