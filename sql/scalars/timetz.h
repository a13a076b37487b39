/*
 * time with time zone: a time of day and an offset, in one integer that sorts as PostgreSQL sorts
 * them, by the time in UTC and then from east to west:
 *
 *   (microseconds of the day - offset) * 2^21 + (2^20 - seconds east of UTC)
 */
#ifndef SQL_SCALARS_TIMETZ_H
#define SQL_SCALARS_TIMETZ_H

#include "datetime/datetime_internal.h"

#define TIMETZ_OFFSET_END (INT64_C(1) << 20) /* seconds, to either side */

static inline int64_t timetz_make(int64_t time, int64_t east_s)
{
    return (time - east_s * USECS_PER_SEC) * 2 * TIMETZ_OFFSET_END + TIMETZ_OFFSET_END - east_s;
}

/* May lie before or after the day. */
static inline int64_t timetz_utc(int64_t v)
{
    return floor_div(v, 2 * TIMETZ_OFFSET_END);
}

static inline int32_t timetz_east_s(int64_t v)
{
    return (int32_t)(TIMETZ_OFFSET_END - floor_mod(v, 2 * TIMETZ_OFFSET_END));
}

static inline int64_t timetz_time(int64_t v)
{
    int64_t time = timetz_utc(v) + timetz_east_s(v) * USECS_PER_SEC;
    return time >= 0 && time <= USECS_PER_DAY ? time : 0; /* only damaged rows have others */
}

/* datetime_parse.c */
struct status *timetz_parse(const struct type_io *io, struct slice text,
                            int64_t *out) STATUS_MUST_CHECK;

#endif
