/*
 * CPU time of a loop's thread, and of pieces of work on it.
 *
 * Unlike wall time, it does not grow while the thread waits for a core, so a machine that is busy
 * with other programs does not make a loop look loaded. Reading the clock is a system call of some
 * hundred nanoseconds. Short and frequent work is therefore timed by sampling (struct cpu_sampler).
 *
 * In a simulated loop no time passes within a turn. Its CPU clock advances by a fixed step with each
 * reading, so every piece of work that is timed costs one step, and a run replays from its seed.
 *
 * Thread rule: the loop's own thread.
 */
#ifndef BASE_CPU_H
#define BASE_CPU_H

#include "base/fiber.h"

#define CPU_LOOP_US 1000000u /* microseconds a second of a loop that never waits */

uint64_t loop_cpu_ns(struct loop *l);

struct cpu_rate { /* begins zeroed */
    uint64_t since_ns, cpu_ns;
    uint32_t us;
};

/* Microseconds of CPU time a second that the loop has used between the last two calls that were at
 * least half a second apart. */
uint32_t cpu_rate_us(struct cpu_rate *r, struct loop *l);

/* Starts to count the CPU time of the running fiber, which may park meanwhile. Returns false if it
 * is counted already. */
bool fiber_meter_start(struct fiber *f);
/* Returns the nanoseconds for which the fiber has run since. */
uint64_t fiber_meter_stop(struct fiber *f);

/* Those who compete for a loop get its time in proportion to their weights, however many fibers each has.
 * Time that one does not use is free for the others. Fibers without a share take turns with all of them. */
struct cpu_share {
    uint64_t key;    /* who it is */
    uint32_t weight; /* 0: no share */
};

/* Of the running fiber, and of the children that it spawns meanwhile. Returns the former one. */
struct cpu_share fiber_set_share(struct fiber *f, struct cpu_share share);
/* f may be NULL. */
struct cpu_share fiber_share(const struct fiber *f);
/* Before new work: gives way if the fiber's share has had more than its part. */
struct status *fiber_await_share(struct fiber *f) STATUS_MUST_CHECK;
/* Before a request that may compute for a whole time slice: yields if this iteration of the loop has
 * been long already. A burst of such requests then cannot keep timers and Raft messages waiting. */
struct status *fiber_await_short_turn(struct fiber *f) STATUS_MUST_CHECK;
/* Tells for how long the fibers of each share have run on this loop, by the monotonic clock. */
typedef void (*cpu_used_fn)(void *ctx, uint64_t key, uint64_t used_ns);
void loop_each_share(struct loop *l, cpu_used_fn fn, void *ctx);

/* Estimates the CPU time of many pieces of work by timing a random part of them. The cheaper they
 * are, the smaller that part is. */
struct cpu_sampler {   /* begins zeroed */
    uint64_t total_ns; /* the estimate since the last cpu_sampler_take() */
    uint32_t count;    /* pieces since then */
    uint32_t stride;   /* one of so many is timed */
    uint32_t mean_ns;  /* of recent pieces */
    uint32_t random;
};

/* Call it for every piece. Returns 0, or the weight of a piece that is to be timed. */
static inline uint32_t cpu_sampler_draw(struct cpu_sampler *s)
{
    s->count++;
    s->random = s->random * 1664525u + 1013904223u;
    uint32_t stride = s->stride > 0 ? s->stride : 1;
    return ((s->random >> 16) * stride) >> 16 == 0 ? stride : 0;
}

void cpu_sampler_add(struct cpu_sampler *s, uint32_t weight, uint64_t ns);
/* Returns the estimate, and begins a new one. */
uint64_t cpu_sampler_take(struct cpu_sampler *s);

#endif
