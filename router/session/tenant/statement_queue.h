/*
 * The statements of a node that are subject to sherd.max_active_statements.
 *
 * A *pool* counts the running statements of a role, of a database, of a role in a database, or of
 * the node. A statement runs when each of its pools has room. Statements without a limit never come
 * here. Any loop may call, but a place is used only by the loop of its session.
 *
 * Invariant: no statement waits although all of its pools have room.
 */
#ifndef ROUTER_SESSION_TENANT_STATEMENT_QUEUE_H
#define ROUTER_SESSION_TENANT_STATEMENT_QUEUE_H

#include "base/fiber.h"
#include "base/list.h"

struct router;

enum { PLACE_POOLS_MAX = 4 };

struct pool_limit {
    uint32_t role, database; /* 0: any */
    uint32_t most;
};

struct queue_place {
    int count; /* of the limits, which the owner sets while the place is not taken */
    struct pool_limit limits[PLACE_POOLS_MAX];
    bool is_taken, is_waiting;
    /* Under the lock of the queue: */
    struct statement_pool *pools[PLACE_POOLS_MAX];
    struct list link;
    struct fiber *fiber;
    unsigned loop;
    bool is_counted;
};

struct statement_queue *statement_queue_create(void);
void statement_queue_destroy(struct statement_queue *q);

/* Parks until the pools have room. With `must_pass` it is counted at once. queue_leave() must
 * follow, also after an error. */
struct status *queue_enter(struct fiber *f, struct router *r, struct queue_place *p,
                           bool must_pass) STATUS_MUST_CHECK;
/* It does nothing if the place is not taken. */
void queue_leave(struct router *r, struct queue_place *p);

#endif
