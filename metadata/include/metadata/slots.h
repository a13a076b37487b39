/*
 * Replication slots, as the metadata group stores them. router/stream/README.md has the rules.
 *
 *   slot/<name>   SlotDesc
 *   slothold      u64 timestamp: later changes of descriptors are kept in the catalog history (past.c).
 *                 It exists while a slot does that is not lost, and lies below the positions of all.
 */
#ifndef METADATA_SLOTS_H
#define METADATA_SLOTS_H

#include "metadata/timestamps.h"

#include "sherd/v1/catalog.pb-c.h"

#include <stdbool.h>

#define META_PREFIX_SLOT "slot/"
#define META_KEY_SLOT_HOLD "slothold"

static inline bool slot_is_lost(const Sherd__V1__SlotDesc *d)
{
    return d->lost_reason[0] != '\0';
}

/* The slot needs nothing that commits below this. */
static inline uint64_t slot_position(const Sherd__V1__SlotDesc *d)
{
    return d->needed_from > d->confirmed ? d->needed_from : d->confirmed;
}

/* Whether a transaction is known to commit at the slot's position. */
static inline bool slot_has_pending(const Sherd__V1__SlotDesc *d)
{
    return d->has_pending && d->needed_from >= d->confirmed;
}

/* The age of the oldest commit that the consumer has not confirmed. Positions are stored every few
 * seconds, so a recent one counts only once a commit is known to be waiting there. */
static inline uint64_t slot_lag_ms(const Sherd__V1__SlotDesc *d, int64_t wall_ms)
{
    enum { RECENT_MS = 10000 };
    int64_t age_ms = wall_ms - tso_wall_ms(slot_position(d));
    return age_ms > (slot_has_pending(d) ? 0 : RECENT_MS) ? (uint64_t)age_ms : 0;
}

#endif
