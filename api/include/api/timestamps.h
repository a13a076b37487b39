/* What a timestamp of the oracle looks like: milliseconds << 20 | a counter. These functions convert
 * durations. Only api/clock_log.h tells a timestamp's time of day. */
#ifndef API_TIMESTAMPS_H
#define API_TIMESTAMPS_H

#include <stdint.h>

#define TSO_COUNTER_BITS 20
#define TSO_MS_MAX (INT64_MAX >> TSO_COUNTER_BITS)

static inline uint64_t tso_of_wall(int64_t wall_ms)
{
    return (uint64_t)(wall_ms < 0 ? 0 : wall_ms) << TSO_COUNTER_BITS;
}
static inline int64_t tso_wall_ms(uint64_t ts)
{
    return (int64_t)(ts >> TSO_COUNTER_BITS);
}

#endif
