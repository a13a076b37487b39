/*
 * A *hole* is a key range of a state store whose content cannot be trusted, because a table file with
 * keys of that range is damaged. A *patch* replaces the content of such a range, and so closes the hole.
 * The store reads the file again and again, and closes the hole by itself when the bytes are back.
 *
 * Invariants
 *  1 No read returns or skips a key in a hole. It fails instead, with an error for store_is_hole_error().
 *    An iterator does not fail for a hole outside of its bounds. Writes go on, also into a hole.
 *  2 A hole is durable before its file changes, and until its patch and all earlier writes are durable.
 *  3 A snapshot or an iterator from before a patch keeps failing in that range.
 *  4 A damaged file is kept until its holes are closed.
 *
 * store_delete_range() closes the holes in its range as an empty patch does, and store_range_is_large()
 * is true for a range that meets a hole. All ranges are [start, end), and no end is empty.
 */
#ifndef BASE_STORE_HOLES_H
#define BASE_STORE_HOLES_H

#include "base/arena.h"
#include "base/store.h"

struct store_hole {
    struct slice start, end;
};

/* For a store that was opened without `makes_holes`. Until then, damage closes it to writing. */
void store_allow_holes(struct store *s);

/* It also recognizes the error after status_wrap(). st may be NULL. */
bool store_is_hole_error(const struct status *st);
/* Costs one load if the store has no holes. */
bool store_has_hole(struct store *s, struct slice start, struct slice end);
/* The open holes, in the order of their keys. They do not overlap. */
size_t store_holes(struct store *s, struct arena *a, struct store_hole **out);

/* It rises whenever the store has closed holes because their bytes are back. */
uint64_t store_recoveries(struct store *s);
/* Whether reads have failed lately, so that the store avoids rewriting files unless somebody waits for that. */
bool store_awaits_reads(struct store *s);
/* For a salvage. Also fills holes from the files that release 1.0.0-rc.1 has compacted, which may bring deleted keys back. */
struct status *store_fill_holes_at_risk(struct store *s) STATUS_MUST_CHECK;

/* Replaces all keys of the range by the effect of the batch, which may change keys outside of it too.
 * No reader sees a state in between. It does not block longer than an unsynced write. The range can be
 * read at once, but after a crash its holes are back unless store_sync_patches() has returned. */
struct status *store_patch(struct store *s, struct slice start, struct slice end,
                           struct store_batch *batch) STATUS_MUST_CHECK;
/* Whether a closed hole could still come back. */
bool store_has_unsynced_patches(struct store *s);
/* Flushes the store, and forgets the holes that were closed before the call. It blocks. */
struct status *store_sync_patches(struct store *s) STATUS_MUST_CHECK;

#endif
