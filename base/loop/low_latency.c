/* See low_latency.h. */
#include "base/low_latency.h"

static bool is_off;

void low_latency_set(bool is_on)
{
    is_off = !is_on;
}

bool low_latency_is_on(void)
{
    return !is_off;
}
