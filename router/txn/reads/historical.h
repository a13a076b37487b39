/*
 * Reads in the past (docs/internals/protocol.md, section 8). The replica on this node serves one whose timestamp is closed
 * there. Any other goes the way of a present read: under a lease, or to the leader.
 *
 * T4 requires that its timestamp is not in the future. The router asks the oracle about that only where a present read would ask
 * for its snapshot. Otherwise the request is *unchecked*, and the shard sees to T4 (T8).
 */
#ifndef ROUTER_TXN_READS_HISTORICAL_H
#define ROUTER_TXN_READS_HISTORICAL_H

#include "txn/scan_impl.h"

/* Whether the transaction reads in the past, at a timestamp of which this router does not know that T4 holds. */
bool historical_is_unchecked(const struct txn *t);
/* As leased_read(), for a transaction with options.may_follow. */
struct status *historical_read_here(struct fiber *f, struct scan *sc, struct scan_part *p,
                                    Sherd__V1__ReadReply **out) STATUS_MUST_CHECK;
/* As txn_call(), for a transaction with options.as_of. It may change the request. */
struct status *historical_call(struct fiber *f, struct scan *sc, Sherd__V1__ReadRequest *q,
                               struct arena *a, Sherd__V1__ReadReply **out) STATUS_MUST_CHECK;

#endif
