/* Several scans of one statement that run at the same time. */
#ifndef ROUTER_TXN_SCAN_OVERLAP_H
#define ROUTER_TXN_SCAN_OVERLAP_H

#include "router/txn.h"

/* Does the steps that scans of txn_scan() must take one at a time: it makes their reservations and
 * takes their snapshot. Afterwards they may give their first batches on fibers side by side. None of
 * them has begun or takes locks. */
struct status *txn_scans_prepare(struct fiber *f, int count,
                                 struct op *const *scans) STATUS_MUST_CHECK;

#endif
