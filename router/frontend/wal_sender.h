/*
 * A replication connection: one that was opened with replication=database. It takes the commands of
 * decoding/commands.h besides SQL, and sends the stream of a slot in CopyBoth mode.
 */
#ifndef ROUTER_FRONTEND_WAL_SENDER_H
#define ROUTER_FRONTEND_WAL_SENDER_H

#include "pgwire.h"

/* Sets c->sender, once the session is open. It is freed after the session has been closed. */
struct status *wal_sender_create(struct conn *c) STATUS_MUST_CHECK;
void wal_sender_destroy(struct wal_sender *w); /* NULL is fine */

/* Before each message of the client. */
void wal_sender_before_message(struct fiber *f, struct wal_sender *w);
/* session_simple() for such a connection. */
struct status *wal_sender_query(struct fiber *f, struct wal_sender *w,
                                struct slice text) STATUS_MUST_CHECK;
/* session_txn_status() without the transaction that keeps an exported snapshot. */
char wal_sender_txn_status(const struct wal_sender *w);

#endif
