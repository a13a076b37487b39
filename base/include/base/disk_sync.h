/* Syncs of the node's own data. A throw-away server, whose data ends with it, leaves them out. */
#ifndef BASE_DISK_SYNC_H
#define BASE_DISK_SYNC_H

#include <stdbool.h>

/* Call it before any other thread is started. It cannot be undone. */
void disk_sync_turn_off(void);
bool disk_sync_is_on(void);

#endif
