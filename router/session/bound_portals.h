/*
 * A query that is bound to a portal returns the rows from the time of its Bind, as in PostgreSQL.
 *
 * Execute nearly always comes next, so Bind opens nothing, and the query runs like any other statement,
 * with its retries and forwarding. Only when something else comes first is the portal opened, as DECLARE
 * opens a cursor. A statement that writes, EXPLAIN and CALL always begin at their Execute.
 */
#ifndef ROUTER_SESSION_BOUND_PORTALS_H
#define ROUTER_SESSION_BOUND_PORTALS_H

#include "base/status.h"

struct fiber;
struct portal;
struct session;

/* Opens the bound queries before a statement of the client runs. `own` is that statement's portal, or
 * NULL. A statement that ends the block or returns to a savepoint needs no call. */
struct status *bound_portals_open(struct fiber *f, struct session *s,
                                  const struct portal *own) STATUS_MUST_CHECK;
/* The same when the client gets its answers and the transaction goes on: at a Flush, or at a Sync in a
 * block. Above READ COMMITTED, any other bound statement with a plan makes the transaction take its
 * snapshot. */
struct status *bound_portals_pause(struct fiber *f, struct session *s) STATUS_MUST_CHECK;

#endif
