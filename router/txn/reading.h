/* Counts what shards have read for a session, and enforces sherd.max_rows_read. */
#ifndef ROUTER_TXN_READING_H
#define ROUTER_TXN_READING_H

#include "router/txn.h"

/* r may be NULL. */
struct status *reading_add(struct txn_reading *r,
                           const Sherd__V1__ReadReply *page) STATUS_MUST_CHECK;

#endif
