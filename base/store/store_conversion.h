/* Lets conversion (base/disk/encryption.h) ask the open stores to end their logs and manifests. */
#ifndef BASE_STORE_CONVERSION_H
#define BASE_STORE_CONVERSION_H

#include "base/list.h"

#include <stdbool.h>

struct store;

/* Embedded in the store. */
struct conversion_entry {
    struct list link;
    struct store *store;
    bool is_in_use;
};

/* When the store is open. */
void conversion_add_store(struct conversion_entry *e, struct store *s);
/* Before it is closed. Waits while conversion flushes it. */
void conversion_remove_store(struct conversion_entry *e);

#endif
