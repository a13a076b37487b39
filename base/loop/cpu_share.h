/*
 * Weighted fair queueing of the fibers of one loop, for fiber.c (see struct cpu_share in base/cpu.h).
 *
 * Each share has a *virtual time*: the time for which its fibers have run, divided by its weight. While
 * only one share uses the loop, nothing is queued here. Otherwise a fiber that gives way waits in the queue
 * of its share, and the share with the least virtual time goes on first.
 *
 * Invariants: the loop is never idle while a fiber waits here, and a fiber goes on only after the loop has
 * polled for events. A share neither saves up nor owes more than a bounded time.
 */
#ifndef BASE_LOOP_CPU_SHARE_H
#define BASE_LOOP_CPU_SHARE_H

#include "base/cpu.h"

/* While shares compete, fibers give way after this time, so that a short statement waits little. */
#define SHARES_SLICE_NS UINT64_C(100000)

struct cpu_shares;
struct share_queue;

struct cpu_shares *shares_create(struct loop *l);
void shares_destroy(struct cpu_shares *ss);

/* The queue stays until each who has joined has left. */
struct share_queue *shares_join(struct cpu_shares *ss, struct cpu_share share);
void shares_leave(struct share_queue *q);

/* Around the time for which a fiber of the share runs. */
void shares_begin(struct cpu_shares *ss, struct share_queue *q);
uint64_t shares_end(struct cpu_shares *ss, struct share_queue *q);

bool shares_compete(const struct cpu_shares *ss);
/* Whether new work of this share should let that of the others go first. */
bool shares_is_ahead(const struct cpu_shares *ss, const struct share_queue *q);
/* loop_defer_cancel() takes the task back. */
void shares_enqueue(struct cpu_shares *ss, struct share_queue *q, struct task *t);

void shares_each(const struct cpu_shares *ss, cpu_used_fn fn, void *ctx);

#endif
