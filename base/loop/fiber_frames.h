/* What stack_dump.c needs of fiber.c. */
#ifndef BASE_FIBER_FRAMES_H
#define BASE_FIBER_FRAMES_H

#include "base/loop.h"

/* Calls fn for each fiber of the loop that has started and is not running, with the frame pointer
 * at which it stopped and the upper end of its stack. */
void fiber_each_stopped(struct loop *l, void (*fn)(void *ctx, void *const *frame, const void *top),
                        void *ctx);

#endif
