/* Looking into a batch. */
#ifndef BASE_STORE_BATCH_H
#define BASE_STORE_BATCH_H

#include "base/store.h"

/* Appends the changes of keys in [start, end) to `to`, in their order. */
void store_batch_copy(struct store_batch *from, struct slice start, struct slice end,
                      struct store_batch *to);

#endif
