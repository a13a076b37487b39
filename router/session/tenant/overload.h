/*
 * Keeps a loop from beginning more transactions than the processors can serve (docs/TENANTS.md).
 *
 * If hundreds of statements share a core, all of them become slow, and with a timeout none ends. So
 * transactions are sorted into *classes*, by their tenant and their first statement, and each class
 * has a limit on its transactions under way. Further ones wait in order. The limit works like TCP's
 * congestion window. It begins at an amount of work, so cheap classes never meet it. It halves while
 * this loop or that of a shard *lags* (loop_lag_ns()), and otherwise grows as long as some wait.
 *
 * Invariants:
 * 1. A transaction waits only before it has begun, when it holds no lock.
 * 2. While some wait, one of their class begins within a bounded time, whatever those under way do.
 * 3. Only a statement with a time limit is refused, and only after it has waited for a part of that.
 */
#ifndef ROUTER_SESSION_TENANT_OVERLOAD_H
#define ROUTER_SESSION_TENANT_OVERLOAD_H

#include "router/txn.h"

struct overload_pass {       /* of a session; begins zeroed */
    struct txn_class *class; /* in which its transaction is counted; or NULL */
    uint64_t cost_ns;        /* of the transaction so far */
    uint64_t run_ns;         /* of its first statement */
    bool only_reads;         /* The statement under way waits for no row lock. */
    bool is_cut_short;       /* by a timeout or a cancel request */
};

void overload_init(struct router *r);
void overload_free(struct router *r);

/* Before a transaction begins. 53000: it could not end before the fiber's deadline. */
struct status *overload_enter(struct fiber *f, struct router *r, struct overload_pass *p,
                              uint64_t key) STATUS_MUST_CHECK;
/* After each of its statements, which has run on this loop for cpu_ns. */
void overload_note(struct fiber *f, struct overload_pass *p, uint64_t began_ns, uint64_t cpu_ns,
                   const struct txn_reading *read);
/* For struct txn_reading, until the statement ends; or NULL. */
uint32_t *overload_shard_lag(const struct overload_pass *p);
/* It does nothing if the transaction is not counted. */
void overload_leave(struct overload_pass *p);

#endif
