/* See base/disk_sync.h. */
#include "base/disk_sync.h"

static bool is_off;

void disk_sync_turn_off(void)
{
    is_off = true;
}

bool disk_sync_is_on(void)
{
    return !is_off;
}
