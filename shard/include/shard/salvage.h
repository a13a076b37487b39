/*
 * Gives up the holes of a state store (base/store/holes.h) that no peer can patch. It is for the copy of a
 * data directory that a salvage makes, while no replica is open.
 */
#ifndef SHARD_SALVAGE_H
#define SHARD_SALVAGE_H

#include "base/arena.h"
#include "base/store/holes.h"
#include "sherd/v1/catalog.pb-c.h"

enum gap_kind {
    GAP_ROWS,      /* All rows and index entries of the range are gone. */
    GAP_LONG_ROWS, /* Only those that were stored in chunks are. */
    GAP_HISTORY,   /* Their older versions are. */
    GAP_OUTCOMES, /* Nothing tells whether the large transactions that wrote some have committed. */
};

/* What a hole has taken, in the keys of sql/codec.h. An empty end is the end of all keys. */
struct salvage_gap {
    enum gap_kind kind;
    struct slice start, end;
    struct slice before, after; /* the nearest keys that are left; either may be empty */
};

struct salvaged_shard {
    uint64_t shard_id;
    struct slice start, end;
    uint64_t newest_commit; /* that it has a record of; or 0 */
    bool has_lost_records;  /* So its log cannot be applied to it. */
    bool has_dead_intents;  /* The committed versions of some rows are in the history. */
};

struct salvaged_store {
    struct {
        struct salvage_gap *v;
        int n, cap;
    } gaps;
    struct {
        struct salvaged_shard *v;
        int n, cap;
    } shards;
};

/* Whether a hole has taken the record with the shard's range. */
bool salvage_has_lost_range(struct store *s, uint64_t shard_id);

/* Empties the holes, and removes the versions and chunks that would be left without their neighbours. It
 * writes the descriptors in `restored`, which are those that holes have taken. A shard that has lost
 * history serves no read before `now_ts` any more. The caller syncs the patches. */
struct status *salvage_store(struct store *s, Sherd__V1__ShardDesc *const *restored, size_t count,
                             uint64_t now_ts, struct arena *a,
                             struct salvaged_store *out) STATUS_MUST_CHECK;
/* Whether the store has the readable record of the shard's range. */
struct status *salvage_has_shard(struct store *s, uint64_t shard_id, bool *out) STATUS_MUST_CHECK;

#endif
