/* Counting what a transaction reads of one table, for the progress of a query. */
#ifndef ROUTER_TXN_TXN_TALLY_H
#define ROUTER_TXN_TXN_TALLY_H

#include "router/txn.h"

/* Adds to *rows the keys of the table that shards look at, until it is called with NULL. */
void txn_tally_rows(struct txn *t, uint32_t table_id, uint64_t *rows);

#endif
