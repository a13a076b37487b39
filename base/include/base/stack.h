/*
 * Stack depth. No input can overflow the stack of a fiber that works for a client, whether or not
 * the recursive function that it reaches checks the depth.
 *
 *     top | working area (up to the limit) | margin | reserve (inaccessible) | guard page
 *
 * 1. A recursive function that can return an error calls stack_check(), which answers 54001 at the
 *    limit. It also charges the pages in use to the fiber's account.
 * 2. A function that does not check (a walker that returns no status, a library) may run past the
 *    limit. Its first access to the reserve raises SIGSEGV. The handler makes more of the reserve
 *    accessible and lets the function continue, and the next stack_check() of that fiber answers
 *    54001, however shallow the stack is by then.
 * 3. A recursion that uses up the reserve as well is treated as a defect (base/account.h): it ends
 *    that client's session, and the process goes on.
 *
 * The area is address space only. Pages become resident when they are touched, and are returned to
 * the kernel when the fiber ends or changes its account. Steps 2 and 3 need stack_catch_overflows().
 *
 * stack_check() also reports a buffer that has outgrown the memory limit (base/account.h), which is
 * found in code that returns no status just as an overflow is.
 */
#ifndef BASE_STACK_H
#define BASE_STACK_H

#include "base/status.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Frames above this address need no further look. Only stack_check() reads it. */
extern _Thread_local volatile uintptr_t stack_mark;
struct status *stack_check_slowly(void) STATUS_MUST_CHECK;

/* Returns 54001 when recursion has to stop, or 53200 when the account cannot pay for more stack. It
 * costs one comparison, and also works on threads that run no fiber. */
STATUS_MUST_CHECK static inline struct status *stack_check(void)
{
    uintptr_t here = (uintptr_t)__builtin_frame_address(0);
    return __builtin_expect(here > stack_mark, 1) ? NULL : stack_check_slowly();
}

/* For a function that prints a value, returns no status, and has `printed` bytes so far. True means
 * that these are more than a megabyte, that a buffer has outgrown the memory limit, and that the
 * function should return. Its output is then incomplete, and the fiber's next stack_check() fails:
 * there is one after every SQL function and around every batch. */
bool stack_cuts_output(size_t printed);

/* The error 54001, for code that counts levels by itself. */
struct status *stack_too_deep(void);

/* Installs the SIGSEGV handler, and an alternate signal stack for the calling thread, which must be
 * the one that runs the fibers. Any other fault goes to the handler that was installed before. */
void stack_catch_overflows(void);

#endif
