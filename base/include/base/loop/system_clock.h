/* The system's clocks, for code that runs outside a loop. The simulator does not control them. */
#ifndef BASE_LOOP_SYSTEM_CLOCK_H
#define BASE_LOOP_SYSTEM_CLOCK_H

#include <stdint.h>
#include <time.h>

static inline uint64_t clock_ns(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return ((uint64_t)t.tv_sec * 1000000000) + (uint64_t)t.tv_nsec;
}

static inline uint64_t monotonic_ms(void)
{
    return clock_ns(CLOCK_MONOTONIC) / 1000000;
}

#endif
