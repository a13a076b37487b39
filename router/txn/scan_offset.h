/* OFFSET within a scan (txn_scan.c). */
#ifndef ROUTER_TXN_SCAN_OFFSET_H
#define ROUTER_TXN_SCAN_OFFSET_H

#include "sql/operator.h"

/* Asks an operator that has given nothing yet to leave out its first rows, which still count towards
 * its fragment's limit. True: it is a txn_scan() whose shards can pass them without reading them, and
 * it will. False: nothing has changed. */
bool txn_scan_skips(struct op *op, int64_t rows);

#endif
