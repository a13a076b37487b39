/*
 * Which tables the open transactions have used, and in which of the three weak lock modes: ACCESS
 * SHARE, ROW SHARE and ROW EXCLUSIVE. These do not conflict with each other, so each router keeps
 * them to itself, and a statement takes them without a call.
 *
 * A statement notes its tables before it does anything (session/uses.c). It waits if the lock queue
 * (lock_queue.h) has a conflicting request, unless that request waits for the statement's own
 * transaction. Who wants a stronger lock first puts a request into the queue, then asks every
 * router for the transactions with a conflicting use, until each has seen the request and has none
 * left (COORDINATOR_USERS). Whoever comes after sees the request. Only then are the shards fenced.
 *
 * Invariants
 *  1 Between looking at the queue and noting the use nothing parks: who is not told to the change
 *    has seen its request.
 *  2 A table does not change its form under a transaction that has used it. A router that neither
 *    answers nor sends heartbeats to the metadata group is taken for dead after a while. If it is
 *    not, its transactions meet the fence, and 40001 when they go on (table_users_check()). So no
 *    transaction sees both forms.
 *  3 The uses of a forwarded transaction (txn/loan.h) are at neither router while they are on their
 *    way back. So routers also report their loans. One that is older than the request is waited for,
 *    unless its borrower has seen the request and has it without a conflicting use.
 *
 * A use is kept until the transaction ends, savepoints or not, and through its replays (txn/runs.h).
 * Reads in the past are none.
 *
 * Thread rule: the node's loop.
 */
#ifndef ROUTER_DDL_TABLE_USERS_H
#define ROUTER_DDL_TABLE_USERS_H

#include "lock_queue.h"
#include "schema_txn.h"

/* A router that does not answer and has sent no heartbeat for so long is taken for dead. */
#define ROUTER_SILENCE_MS 3000

struct schema_wait;

/* The jobs of others whose locks keep t from using the tables of `deps`. w: its wait, or NULL.
 * t is NULL if the session has only the early locks of w. */
void table_users_blockers(struct router *r, const struct txn *t, const struct schema_wait *w,
                          const struct catalog *c, const struct plan_dep *deps, int ndeps,
                          struct lock_blockers *out);
/* Gives a wait that has just begun its place in the lock queue: it ignores later requests. Only this
 * router knows the place. So it tells each later request that the statement is a user, or else moves
 * the place behind that request. */
void table_users_queue(struct schema_wait *w, const struct plan_dep *deps, int ndeps);
/* Notes them as used. own (may be NULL): tables that it has made are nobody else's. */
void table_users_note(struct txn *t, const struct schema_txn *own, const struct catalog *c,
                      const struct plan_dep *deps, int ndeps);
/* CONFLICT: a table that t has used has been changed by another transaction since, or one of `deps`
 * has lost a partition that its snapshot has seen. */
struct status *table_users_check(struct txn *t, const struct schema_txn *own,
                                 const struct catalog *c, const struct plan_dep *deps,
                                 int ndeps) STATUS_MUST_CHECK;
/* Right before the commit of a transaction that has run LOCK TABLE in a weak mode. Others may have
 * taken this router for dead, and no fence tells that to one that has only locked a table. This call
 * or the commit then fails with CONFLICT. */
struct status *table_users_guard_commit(struct fiber *f, struct txn *t,
                                        struct schema_txn *own) STATUS_MUST_CHECK;

/* Whose end is waited for. */
struct table_users {
    struct txn *but; /* the change's own transaction, or NULL */
    const uint32_t *tables;
    const uint32_t *modes; /* for each table, the modes that count, as bits; NULL: all */
    int ntables;
    bool only_present; /* those who begin to use them during the wait do not count */
    bool needs_answers; /* for NOWAIT: a silent router is waited for until it is taken for dead */
    bool *has_skipped; /* set if a router was taken for dead; may be NULL */
    uint64_t below_version; /* who has used them first in an older version, and has a
                               workspace; 0: all */
    uint64_t revision;      /* of the catalog that keeps others out */
    uint64_t timeout_ms;    /* lock_timeout; 0: a minute */
};
/* Until none of them is open. 55P03 when it takes too long, 40P01 for the victim of a deadlock.
 * With out_done it only looks, and tells whether that is so. */
struct status *table_users_wait(struct fiber *f, struct router *r, const struct table_users *u,
                                bool *out_done) STATUS_MUST_CHECK;

/* Asks all routers once, and makes those that they name the holders of w. The caller frees w->holders. */
struct status *table_users_list(struct fiber *f, struct router *r, const struct table_users *u,
                                struct schema_wait *w) STATUS_MUST_CHECK;

/* Whether any loop of this node has one of them. It asks no other node. */
struct status *table_users_are_here(struct fiber *f, struct router *r, const struct table_users *u,
                                    bool *out) STATUS_MUST_CHECK;

void table_users_register(struct router *r);
void table_users_unregister(struct router *r);

#endif
