/* Work on all LevelDB stores that are open in this process. The calls block. */
#ifndef BASE_STORE_ALL_H
#define BASE_STORE_ALL_H

#include "base/status.h"

struct store;

/* Calls fn for each store, until it fails. The store stays open meanwhile. */
struct status *stores_visit(struct status *(*fn)(struct store *s, const char *path, void *ctx),
                            void *ctx) STATUS_MUST_CHECK;
/* A flush also begins a new log, and removes the files that readers no longer keep. */
struct status *stores_flush(void) STATUS_MUST_CHECK;
/* Compacts each store from the top level down, while the disk is SPACE_DEPLETED (base/disk/space.h). No
 * step begins after the store has had that time. */
void stores_compact_while_depleted(uint64_t ms);

#endif
