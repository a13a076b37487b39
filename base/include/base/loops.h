/*
 * The loops of one node, and how work passes between them. docs/internals/loops.md has the whole picture.
 *
 * A node has up to loops_max() loops, numbered from 0. Loop 0 exists from the start. The others are
 * started in order, when loops_need() first asks for them, and run until the node stops. A *part*
 * is something that exists once on each loop, such as a router. A loop is *up* when all parts have
 * been started on it.
 *
 * Functions that take a loop work on the set that it belongs to. A loop that belongs to no set, as
 * in most unit tests, behaves as loop 0 of a set of one.
 *
 * Thread rules:
 * 1. An object belongs to the loop that made it. Another loop reaches it with loops_call(),
 *    loops_send(), loop_post() or an RPC. Whatever else is shared is immutable, atomic or guarded
 *    by a mutex that is never held across a park.
 * 2. What one loop sends to another arrives in the order in which it was sent. A function given to
 *    loops_call() runs on a new fiber, so a later loops_send() may overtake it.
 * 3. The simulator runs all loops in one thread. So no loop may block its thread to wait for
 *    another loop, and state of a loop may not be kept in a thread-local variable.
 * 4. A status, a buffer or an arena without an account may be handed over or lent to another loop.
 *    An arena that charges an account may only be read there.
 */
#ifndef BASE_LOOPS_H
#define BASE_LOOPS_H

#include "base/fiber.h"
#include "base/loop.h"
#include "base/status.h"

#define LOOPS_MAX 64U

/* ---- from any loop of the set ---- */

unsigned loop_index(const struct loop *l);
unsigned loops_max(const struct loop *l);
/* Loops 0 to loops_up() - 1 are up. The number never falls. */
unsigned loops_up(const struct loop *l);
/* The loop with that index, which must have been started. */
struct loop *loops_get(struct loop *l, unsigned index);
/* The time for which the loop has worked, rather than waited for events. From any thread. */
uint64_t loop_busy_ns(const struct loop *l);
/* How many of its fibers have used up a time slice (turn_share()), or yielded several times, since
 * they last waited for something. From any thread. */
int loop_computing(const struct loop *l);
/* About how long work that becomes ready has to wait for the loop. It is 0 in the simulator. */
uint64_t loop_lag_ns(struct loop *l);
/* The time for which the fiber has run with a share of the processor (fiber_set_share()), until it
 * last waited or changed that share. */
uint64_t fiber_shared_ns(const struct fiber *f);
/* Aborts when the caller does not run on this loop. For the entry points of a part. */
void loop_assert_own(const struct loop *l);

/* Parks until `count` loops are up; count <= loops_max(). Fails when a part cannot be started, and
 * with UNAVAILABLE once the node stops. A part's start function may call this on loop 0 only. */
struct status *loops_need(struct fiber *f, unsigned count) STATUS_MUST_CHECK;

typedef struct status *(*loops_fn)(struct fiber *f, void *arg);

/* Runs fn on a new fiber of that loop and returns its result; on the caller's own loop it is a
 * function call. The caller's deadline and cancellation are passed on, but the caller always parks
 * until fn has returned, so `arg` may point into its stack. */
struct status *loops_call(struct fiber *f, unsigned index, loops_fn fn,
                          void *arg) STATUS_MUST_CHECK;
/* The same on all loops that are up, side by side. Returns the error of the lowest loop that
 * failed. fn finds its loop with loop_index(fiber_loop(f)). */
struct status *loops_call_all(struct fiber *f, loops_fn fn, void *arg) STATUS_MUST_CHECK;
/* Runs fn(that loop, arg) later, outside of a fiber. Nobody waits for it, so fn must check that the
 * part it wants has not been stopped meanwhile. */
void loops_send(struct loop *from, unsigned index, void (*fn)(struct loop *l, void *arg),
                void *arg);

/* Another loop may post to this one within microseconds. As long as that proves true, this loop
 * stays awake for it, which saves the wake-up. */
void loop_expect_post(struct loop *l);

/* ---- on loop 0: the life of the set ---- */

/* Makes and ends the loops after the first: threads in a server (loop_uv_threads), loops of the
 * same world in the simulator. run() follows create() once the loop knows its set. */
struct loops_platform {
    struct loop *(*create)(void *ctx, unsigned index);
    void (*destroy)(void *ctx, struct loop *l); /* may be NULL */
    void *ctx;
    void (*run)(void *ctx, struct loop *l); /* may be NULL */
};

/* Both functions run on a fiber of the loop in question, and may park. After a start that failed,
 * stop is not called on that loop. */
struct loops_part {
    loops_fn start;
    void (*stop)(struct fiber *f, void *ctx);
    void *ctx;
};

/* Makes `first` loop 0 of a set of at most `max` loops. */
void loops_create(struct loop *first, unsigned max, const struct loops_platform *platform);
/* Starts the part on loop 0, then on the other loops that are up, and later on each new loop. Parts
 * start in the order in which they were added. `part` is borrowed until it has been stopped. */
struct status *loops_add_part(struct fiber *f, const struct loops_part *part) STATUS_MUST_CHECK;
/* Stops the parts that were added after this one, newest first, and then this one. Each is stopped
 * on the other loops side by side, then on loop 0. No loop is started from here on. Does nothing
 * for a part that is not running. */
void loops_stop_part(struct fiber *f, const struct loops_part *part);
/* Stops all parts, lets each loop finish what was sent to it, and ends the loops after the first. */
void loops_destroy(struct fiber *f);

#endif
