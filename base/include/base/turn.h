/*
 * Sharing the loop. All sessions, shards and groups of a node run on one thread: whoever works for
 * long lets the others go first, again and again.
 *
 * fiber_yield() always gives way. turn_share() does so once the fiber has worked for TURN_SHARE_MS:
 * a loop whose steps are small, or of unknown size, calls it every hundred steps or so (it reads a
 * clock). In a simulated loop, where no time passes within a turn, each eighth call gives way.
 *
 * Fibers that gave way go on one by one, in order, until a turn has taken as long again: however
 * many there are, events are polled for, and answered, in between. watchdog.c reports long turns.
 */
#ifndef BASE_TURN_H
#define BASE_TURN_H

#include "base/fiber.h"

#include <stddef.h>

#define TURN_SHARE_MS 2
/* How many steps of a microsecond or so a loop takes between two looks at the clock. */
#define TURN_LOOK_EACH 32

/* As fiber_yield(): an error tells of a cancel, a deadline, or a buffer that has outgrown the
 * memory limit (base/account.h). f is the running fiber, or NULL for code that tests call
 * without one. */
struct status *turn_share(struct fiber *f) STATUS_MUST_CHECK;

/* For functions and aggregates, which know no fiber: gives way in code that works for one session,
 * or between the next two calls, and does nothing elsewhere (fiber_shared_begin). */
struct status *turn_share_here(void) STATUS_MUST_CHECK;
/* Around the evaluation of a client's expressions in code for all, at a place where the fiber may
 * park. They do not nest. The end returns whether other fibers have run since the beginning. */
void turn_evaluation_begin(void);
bool turn_evaluation_end(void);
/* Work that cannot give way: on a thread of its own where turn_share_here() would give way, else
 * at once. fn uses nothing of the loop's. A cancel is told when it has ended. */
struct status *turn_aside(void (*fn)(void *arg), void *arg) STATUS_MUST_CHECK;
/* The same for any fiber, on one of a few threads that the loop keeps. It ignores a cancel. */
void turn_on_thread(struct fiber *f, void (*fn)(void *arg), void *arg);
/* As memcpy(), in pieces with turn_share_here() in between. */
struct status *turn_copy(void *to, const void *from, size_t n) STATUS_MUST_CHECK;

#endif
