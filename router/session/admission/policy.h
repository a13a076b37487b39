/* What the queue and its policies share. A policy sets the maximum of its limits, and learns from
 * what has ended. It never parks, wakes or locks. */
#ifndef ROUTER_SESSION_ADMISSION_POLICY_H
#define ROUTER_SESSION_ADMISSION_POLICY_H

#include "admission.h"
#include "pools.h"

#include "base/metrics.h"

#include <pthread.h>

enum policy { POLICY_POOLS, POLICY_OVERLOAD, POLICY_CONTENTION, POLICIES };
enum { OVERLOAD_CLASSES = 512 }; /* Keys that meet in one of them share it while it is in use. */

/* The node's mutex guards it. A class needs that only while it has sleepers, since other loops
 * reach it only through those. */
struct admission_limit {
    enum policy policy;
    unsigned running, most, waiting;
    unsigned peak;                /* of `running`, since the policy has last reset it */
    struct admission_place *owed; /* the oldest waiter that has missed its turn here; or NULL */
    uint64_t served_ns;           /* when a waiter last had its turn, or the first one came */
    /* Of a class: */
    bool has_news;      /* One has ended since the first waiter came, or the maximum grew. */
    bool may_exceed;    /* by the next waiter */
    int sleepers;       /* its places that wait, at whichever limit */
    struct timer timer; /* runs while there are some */
    struct admission *queue;
};

struct contention {
    struct admission_limit limit;
    /* The search for the maximum: what `base` brings is known, others are tried for one epoch. */
    unsigned base;
    double base_rate;    /* commits a second, less the price of errors */
    double base_failing; /* share of transactions that ended with a conflict */
    bool is_trying_up;   /* the next trial */
    int patience;        /* epochs between two trials; doubles while trials bring nothing */
    int epochs_left;     /* until the next one */
    uint64_t epoch_since_ns;
    int finished, committed, failed; /* in this epoch; failed: by a conflict */
    struct metric *m_limit;
};

struct admission_node {
    pthread_mutex_t lock;
    struct list waiters; /* struct admission_place.link, in the order of their arrival */
    struct statement_pool *pools;
    struct contention contention;
    struct metric *m_waits[POLICIES], *m_queued, *m_refusals;
};

struct admission {
    struct loop *loop;
    struct admission_node *node, own; /* It is the first loop that owns the node's state. */
    bool is_locked;
    struct txn_class *classes[OVERLOAD_CLASSES];
};

struct admission_limit *pool_join(struct admission_node *n, struct pool_limit limit);
void pool_leave(struct admission_node *n, struct admission_limit *l);
void pools_renew(struct admission_node *n, pool_most_fn most_of, void *ctx);

struct admission_limit *overload_class(struct admission *q, uint64_t key, struct overload_pass *p);
/* Every few milliseconds while some wait. Returns whether the first may exceed the maximum. */
bool overload_tick(struct admission_limit *l);
/* For how long a statement may wait that has left_ns until its deadline. */
uint64_t overload_patience_ns(const struct admission_limit *l, uint64_t left_ns);
void overload_note(struct admission_limit *l, struct overload_pass *p,
                   const struct admission_usage *used);
void overload_end(struct admission_limit *l, const struct overload_pass *p);

void contention_init(struct contention *c, uint64_t now);
/* Once for each transaction: returns whether it needs a ticket. */
bool contention_applies(struct contention_ticket *t);
void contention_end(struct contention *c, const struct contention_ticket *t, uint64_t now,
                    bool committed);

#endif
