/* Scans of which only the first rows are likely to be taken. */
#ifndef ROUTER_TXN_SCAN_PACE_H
#define ROUTER_TXN_SCAN_PACE_H

#include "router/txn.h"

/* Makes the first page of a txn_scan() without a limit a little larger than `rows`, and each further
 * page four times as large as the one before. 0 changes nothing. Returns the scan. */
struct op *txn_scan_paced(struct op *scan, int rows);
/* Makes a locking txn_scan() lock no more rows at a time than *wanted says then, which must be
 * positive. Any other operator stays as it is. */
void txn_scan_on_demand(struct op *scan, const int64_t *wanted);

#endif
