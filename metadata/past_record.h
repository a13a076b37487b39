/*
 * The records of the catalog history. No other file knows their format. past.c decides which are kept.
 *
 *   past/<u64 revision before the change><key>   u64 timestamp of the change | u8 flags | the old value
 */
#ifndef METADATA_PAST_RECORD_H
#define METADATA_PAST_RECORD_H

#include "fsm.h"

/* A key had this value until a change. */
struct past_record {
    struct slice key, value;
    uint64_t ts, revision; /* of the change */
    bool was_absent;
    bool is_standing;               /* whether the standing hold keeps it */
    const struct omap_entry *entry; /* where it is stored */
};

void past_record_put(struct meta_batch *b, const struct past_record *r);

/* Calls fn for the changes above a revision, oldest first, until it returns false. fn may change the map.
 * A damaged record is passed with an empty key and the timestamp 0, and makes the result false. */
bool past_each(const struct omap *map, uint64_t after_revision,
               bool (*fn)(void *ctx, const struct past_record *r), void *ctx);
struct status *past_damaged(void) STATUS_MUST_CHECK;

/* A moment includes the changes that are at or below both its timestamp and its revision. */
struct past_moment {
    uint64_t ts, revision;
};
static inline bool past_moment_has(struct past_moment m, uint64_t ts, uint64_t revision)
{
    return ts <= m.ts && revision <= m.revision;
}

struct past_state {
    struct omap then;   /* the metadata at the moment, as far as it has a history */
    struct omap undone; /* the keys that have changed since */
};
/* The caller knows that the moment includes all changes up to after_revision, which may be 0. It must
 * call past_state_deinit() also after an error. */
struct status *past_state_init(struct past_state *s, const struct omap *map, struct past_moment m,
                               uint64_t after_revision) STATUS_MUST_CHECK;
void past_state_deinit(struct past_state *s);

/* The key whose descriptor names the database of this one: for a sequence's state that of the sequence,
 * and otherwise the key itself. The result may lie in scratch. */
struct slice past_owner_key(struct slice key, struct buf *scratch);

#endif
