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

/* A deadline for pthread_cond_clockwait() and sem_clockwait() with CLOCK_MONOTONIC. */
static inline struct timespec monotonic_after_ns(uint64_t ns)
{
    ns += clock_ns(CLOCK_MONOTONIC);
    struct timespec t = {(time_t)(ns / 1000000000), (long)(ns % 1000000000)};
    return t;
}

#endif
