/*
 * Waits for a table or a schema that another transaction is changing, and the waits of such a
 * change for those who have used its tables (table_users.h).
 *
 * Such a lock lives in the catalog (schema_txn.h), so who waits for it waits in its own router,
 * until the job is gone or the descriptor is a newer one. Those waits are edges of the waits-for
 * graph like the waits for row locks: the shard servers, who look for deadlocks, ask the routers
 * for them (shard/participant/waits.c). A router whose wait is older than a while asks a shard server to look.
 *
 * A schema change keeps its locks to its end, savepoints or not: who waits for one waits for the
 * end of that transaction.
 *
 * Thread rule: the node's loop.
 */
#ifndef ROUTER_DDL_SCHEMA_WAITS_H
#define ROUTER_DDL_SCHEMA_WAITS_H

#include "lock_queue.h"
#include "router_internal.h"

struct schema_holder {
    uint64_t incarnation, counter;
};

struct schema_wait {
    struct list link; /* router.schema_waits */
    struct router *router;
    struct txn *txn;           /* or NULL */
    struct early_locks *early; /* Without both it holds nothing, so nobody waits for it. */
    /* Of a move's wait for its switch (moves.h): who waits instead. It is the victim only if no other
     * wait of the cycle can be. Zero for other waits. */
    struct schema_holder in_name_of;
    uint32_t session; /* 0: that of txn */
    uint64_t number, since_ns, give_up_ns;
    uint64_t
        jobs[SCHEMA_WAIT_JOBS_MAX]; /* set by the waiter; what is beyond comes when others end */
    int njobs;
    uint64_t move_id;  /* set by the waiter: the move that its one holder stands for; or 0 */
    uint32_t table_id; /* for pg_locks: the lock that a statement waits for; or 0 */
    enum table_mode mode;
    /* Of a statement that waits to use tables: table_users_queue(). */
    const struct plan_dep *deps;
    int ndeps;
    uint64_t place, lease_gaps;
    struct schema_holder *holders; /* set by the waiter: transactions whose end is waited for */
    int nholders;
    uint32_t holder_pid; /* the session of one of them, or 0 */
    /* Of a waiter that learns its holders only by asking, as for an advisory lock: the router's
     * schema_wait_counter when it last asked. It asks again on has_news. 0 for other waits. */
    uint64_t asked_at;
    struct cond woken;
    bool is_victim;
    bool has_news; /* set by others: the pause ends */
};

/* Every begun wait is ended by schema_wait_end(). lock_timeout_ms 0: a minute. */
void schema_wait_begin(struct schema_wait *w, struct router *r, struct txn *t,
                       uint64_t lock_timeout_ms);
void schema_wait_end(struct schema_wait *w);
/* Lets so much time pass. 40P01: the wait is the victim of a deadlock; 55P03: it has lasted too
 * long. */
struct status *schema_wait_pause(struct fiber *f, struct schema_wait *w,
                                 uint64_t ms) STATUS_MUST_CHECK;

static inline void schema_wait_behind(struct schema_wait *w, const struct lock_blockers *b)
{
    memcpy(w->jobs, b->jobs, sizeof(b->jobs[0]) * (size_t)b->njobs);
    w->njobs = b->njobs;
    w->table_id = b->table_id;
    w->mode = b->mode;
}

/* The counter under which the waiter holds its locks, or 0 if it holds none. */
uint64_t schema_wait_counter(const struct schema_wait *w);

/* Waits until the commits that the router now knows as announced are decided. */
struct status *schema_await_announced(struct fiber *f, struct router *r,
                                      struct txn *t) STATUS_MUST_CHECK;

/* For NOWAIT. The job of a transaction outlasts it by a moment, which is worth waiting for. True if
 * some blocker is not known to be such a job. */
bool schema_blockers_last(struct fiber *f, struct router *r, const struct lock_blockers *b);

void schema_waits_register(struct router *r);
void schema_waits_unregister(struct router *r);

#endif
