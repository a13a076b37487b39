/*
 * DROP DATABASE repeats until it has locked every schema. Clients that keep creating schemas, as each new session
 * with a temporary table does, would hold it up for ever. So they wait for the drop.
 *
 * The lock is the database's id among the locked schemas of the drop's job. It only ensures progress: a schema
 * that gets past it is found by the drop, or by references.h.
 */
#ifndef ROUTER_SCHEMA_DATABASE_LOCK_H
#define ROUTER_SCHEMA_DATABASE_LOCK_H

#include "schema_txn.h"

/* Other sessions see it from the transaction's next lock on. Transactions that have used a table do not wait for
 * it, so when the drop is retried after a conflict, this also locks the permanent tables. */
struct status *database_lock_take(struct fiber *f, struct schema_txn *s,
                                  uint32_t database_id) STATUS_MUST_CHECK;
/* Call it before creating a schema. If it has to wait, it ends as schema_wait_for_job() does. */
struct status *database_lock_await(struct fiber *f, struct schema_txn *s,
                                   uint32_t database_id) STATUS_MUST_CHECK;

#endif
