/*
 * Admission control: the one queue in which a statement waits before it runs.
 *
 * A *limit* counts what is running, and has room below a maximum. A session has one *place*, which
 * names the limits that apply to it. Three policies own the limits and set their maximums:
 *
 *   pools        sherd.max_active_statements. A place counts for one statement.
 *   overload     A controller for each class of transactions on a loop (overload.c).
 *   contention   A controller for the transactions of sessions with recent conflicts (contention.c).
 *
 * Invariants:
 * 1. A place is counted in all of its limits or, while it waits, in none. So no policy mistakes a
 *    wait for another policy for load.
 * 2. A place waits at one limit, which has no room for it. Waiters have their turns in the
 *    order of their arrival.
 * 3. A transaction that has begun does not wait. A session that holds an advisory lock waits only
 *    for a ticket, whose lease ends. So no wait is part of a deadlock.
 * 4. A controller starves nobody. If the oldest waiter misses its turn because another limit is
 *    full, it may later exceed the controller's maximum. A pool makes no such exception.
 * 5. Only a statement with a time limit is refused, and only before it has begun.
 *
 * Thread rule: each loop has a struct admission, and a place is used by the loop of its session.
 * The loops share one mutex. A statement takes it only if it has a pool or a ticket, or if others
 * of its class wait.
 */
#ifndef ROUTER_SESSION_ADMISSION_ADMISSION_H
#define ROUTER_SESSION_ADMISSION_ADMISSION_H

#include "base/cpu.h"

enum { PLACE_POOLS_MAX = 4, PLACE_CLASS = PLACE_POOLS_MAX, PLACE_TICKET, PLACE_LIMITS };

struct pool_limit {
    uint32_t role, database; /* 0: any */
    uint32_t most;
};

struct admission_request {
    int pool_count;
    struct pool_limit pools[PLACE_POOLS_MAX];
    struct cpu_share share; /* The fiber gets it, unless its weight is 0. */
    uint64_t class_key;     /* of the transaction that begins; 0: no control of overload */
    bool holds_locks;       /* It may, so it is counted without a wait. */
};

struct admission_usage { /* of a statement */
    uint64_t began_ns;   /* later by the time for which it has waited */
    uint64_t deadline_ns, cpu_ns, rows;
    bool only_reads, is_cut_short;
};

struct overload_pass {
    uint32_t *shard_lag_ms; /* for struct txn_reading; NULL outside of a class */
    uint64_t cost_ns;       /* of the transaction so far */
    uint64_t run_ns;        /* of its first statement */
    bool is_cut_short;      /* by a timeout or a cancel request */
};

struct contention_ticket {
    int heat;      /* transactions to come that need a ticket */
    int probation; /* transactions after those, in which a conflict shows that nothing has changed */
    bool is_held, has_conflict;
};

struct admission_place { /* It begins zeroed. */
    struct admission_limit *limits[PLACE_LIMITS];
    unsigned wanted, counted; /* a bit for each of those limits that applies, and that counts it */
    bool is_in_statement, is_waiting, holds_locks;
    uint64_t waited_ns; /* by this statement, in the waits that have ended */
    struct admission *queue;
    struct overload_pass pass;
    struct contention_ticket ticket;
    struct timer lease; /* of the ticket */
    /* While it waits: */
    struct fiber *fiber;
    uint64_t since_ns;
    struct admission_limit *awaited; /* NULL once it is admitted */
    unsigned waited_at;              /* a bit for each policy */
    struct list link;
    struct task wake;
    bool is_woken;
};

/* `first` is that of the node's first loop, which is destroyed last; or NULL on that loop. */
struct admission *admission_create(struct loop *l, struct admission *first);
void admission_destroy(struct admission *q);

/* Before a statement. 53000: it could not end before the fiber's deadline. After any error, the
 * place is counted nowhere. admission_statement_end() must follow in either case. */
struct status *admission_enter(struct fiber *f, struct admission *q, struct admission_place *p,
                               const struct admission_request *request) STATUS_MUST_CHECK;
/* Before a transaction of several statements: adds a ticket to the place, if the session has had a
 * conflict lately. While it waits for that, the statement gives up its other limits. */
struct status *admission_add_ticket(struct fiber *f, struct admission *q, struct admission_place *p,
                                    bool holds_locks) STATUS_MUST_CHECK;
void admission_conflict(struct admission_place *p);
/* `used` is NULL if the session ends. */
void admission_statement_end(struct admission *q, struct admission_place *p,
                             const struct admission_usage *used, bool has_txn);
void admission_txn_end(struct admission *q, struct admission_place *p, bool committed);

#endif
