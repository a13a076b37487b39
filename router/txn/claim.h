/* The snapshots of queries with SKIP LOCKED (docs/internals/protocol.md, R6). */
#ifndef ROUTER_TXN_CLAIM_H
#define ROUTER_TXN_CLAIM_H

#include "router/txn.h"

/* Before a statement with a claim reads anything. A claim skips the rows that have changed since the
 * snapshot, so this advances the snapshot if the transaction's reads allow it (W12). */
struct status *txn_before_claim(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;
/* Makes a txn_scan() of a claim's rows read at an earlier snapshot of its SERIALIZABLE transaction.
 * Rows that it does not lock are reserved as Q6 says. */
void txn_scan_at(struct op *scan, uint64_t snapshot);
/* Advances the snapshot, and fails with a conflict if something that was read has changed. It does
 * nothing in a transaction whose snapshot never advances. */
struct status *txn_check_reads(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;

#endif
