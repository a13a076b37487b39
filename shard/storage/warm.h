/*
 * Warming (base/store/warm.h) by data keys. A caller adds what it is about to read, and then runs it:
 *
 *   if (store_is_cold(store)) {
 *       struct warming w = {.entries = 100};
 *       warming_add_range(&w, 'd', start, end);
 *       TRY(warming_run(f, store, &w, &parked));
 *   }
 *
 * Call it only where the fiber may park anyway, and never with an open iterator.
 */
#ifndef SHARD_WARM_H
#define SHARD_WARM_H

#include "base/buf.h"
#include "base/store/warm.h"

struct warming { /* It begins zeroed, and has copies of the keys. */
    struct buf keys, bounds;
    size_t key_count, range_count;
    size_t entries; /* These three are those of struct store_need. */
    bool is_reverse, is_bulk;
};

/* space is one of MVCC_SPACES. An empty end is the end of the space. */
void warming_add_key(struct warming *w, uint8_t space, struct slice key);
void warming_add_range(struct warming *w, uint8_t space, struct slice start, struct slice end);
/* The old versions of one key. */
void warming_add_history(struct warming *w, struct slice key);
/* As store_warm(). It empties w. io_parked may be NULL. */
struct status *warming_run(struct fiber *f, struct store *s, struct warming *w,
                           bool *io_parked) STATUS_MUST_CHECK;

/* All of that for a forward walk in the background over one range of the store's own keys, if the
 * store is cold. */
struct status *warm_walk(struct fiber *f, struct store *s, struct slice start, struct slice end,
                         size_t entries) STATUS_MUST_CHECK;
/* The same for a range of current rows. */
struct status *warm_rows(struct fiber *f, struct store *s, struct slice start, struct slice end,
                         size_t entries) STATUS_MUST_CHECK;

#endif
