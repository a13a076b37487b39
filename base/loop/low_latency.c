/* See low_latency.h. */
#include "base/low_latency.h"

static bool is_off;
static _Atomic bool is_under_quota;

void low_latency_set(bool is_on)
{
    is_off = !is_on;
}

bool low_latency_is_on(void)
{
    return !is_off;
}

void low_latency_note_quota(bool is_tight)
{
    is_under_quota = is_tight;
}

bool low_latency_may_spin(void)
{
    return !is_off && !is_under_quota;
}
