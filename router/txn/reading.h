/* Counts what shards have read for a session, and enforces sherd.max_rows_read. */
#ifndef ROUTER_TXN_READING_H
#define ROUTER_TXN_READING_H

#include "router/txn.h"

/* r may be NULL. */
struct status *reading_add(struct txn_reading *r, uint64_t rows, uint64_t bytes) STATUS_MUST_CHECK;

#endif
