/*
 * A *task* is a fiber that uses a router without a session. The router is not destroyed before all of its
 * tasks have ended. Every layer starts its background fibers here; work that has to be claimed, adopted or
 * shown is a job (registry.h).
 */
#ifndef ROUTER_JOBS_TASK_H
#define ROUTER_JOBS_TASK_H

#include "base/fiber.h"

struct router;

typedef void (*task_fn)(struct fiber *f, void *arg);

/* The task must end by itself soon after r->is_closing is set. */
void task_start(struct router *r, enum fiber_stack stack, task_fn fn, void *arg);
/* The task has a large stack, and is cancelled when the router closes. */
void task_start_cancellable(struct router *r, task_fn fn, void *arg);

/* Between the two calls, a fiber that somebody else has started counts as a task. */
void task_enter(struct router *r);
void task_leave(struct router *r);

/* For router.c, after it has set r->is_closing: cancels the tasks that allow it, and waits for all. */
void tasks_stop(struct fiber *f, struct router *r);

#endif
