/*
 * The keys that a leader's last commits have written, or tried to. Validation looks here first: a
 * span that none of them lies in is not read again, however many rows it has.
 *
 * Invariant: every version above the floor, written or on its way, has a note. Notes may be too
 * many: a commit fails, or two keys begin alike. So only a "no" is sure.
 */
#ifndef SHARD_RECENT_H
#define SHARD_RECENT_H

#include "locks.h"

#define RECENT_NOTES_MIN 64
#define RECENT_NOTES_MAX 4096

struct recent { /* begins zeroed */
    struct recent_note *ring;
    uint64_t size;  /* of the ring: it grows where it has been too short */
    uint64_t count; /* notes that it has ever had */
    uint64_t floor, highest;
};

void recent_deinit(struct recent *r);
/* Any key may be written at ts. */
void recent_raise_floor(struct recent *r, uint64_t ts);
void recent_note(struct recent *r, struct slice key, uint64_t ts, uint64_t writer);
/* Whether another writer than `self` may have a version above `from` in the span. Also true when
 * more than `most` notes would have to be looked at. */
bool recent_may_hold(struct recent *r, const struct key_span *span, uint64_t from, uint64_t self,
                     uint64_t most);

#endif
