/*
 * What the metadata group knows of the shards' journals of changes (PROTOCOL section 15).
 *
 *   journal/list/<u32 database><u64 shard>   K3: u8 is open | u64 last commit | u64 bytes
 *   journal/floor/<u32 database>             S2: u64; that of database 0 holds for all, after a rescue
 *
 * What does not take a fiber reads the client's cache.
 */
#ifndef METADATA_JOURNALS_H
#define METADATA_JOURNALS_H

#include "metadata/client.h"

struct journal_listing {
    uint32_t database_id;
    uint64_t shard_id;
    uint64_t revision; /* of its key; 0: it is not listed */
    bool is_open;
    uint64_t last, bytes; /* of a resting journal: its newest commit, and its size */
};

struct journal_listing journals_find(struct meta_client *c, uint32_t database_id,
                                     uint64_t shard_id);
/* Those of a database, or with 0 of all, by database and shard; in the arena. */
size_t journals_list(struct meta_client *c, struct arena *a, uint32_t database_id,
                     struct journal_listing **out);
bool journals_have_shard(struct meta_client *c, uint64_t shard_id);

/* Both take effect only if the key still has that revision, and return when the cache shows it. The
 * first one then updates the revision. */
struct status *journals_put(struct fiber *f, struct meta_client *c, struct journal_listing *l,
                            bool *out_done) STATUS_MUST_CHECK;
struct status *journals_remove(struct fiber *f, struct meta_client *c,
                               const struct journal_listing *l) STATUS_MUST_CHECK;

/* Nothing that commits below this can be read any more. */
uint64_t journals_floor(struct meta_client *c, uint32_t database_id);
/* The floor never falls. */
struct status *journals_raise_floor(struct fiber *f, struct meta_client *c, uint32_t database_id,
                                    uint64_t floor) STATUS_MUST_CHECK;
/* Removes it if the database has been dropped. DROP DATABASE does too, but trimming puts it again. */
struct status *journals_remove_floor(struct fiber *f, struct meta_client *c,
                                     uint32_t database_id) STATUS_MUST_CHECK;

/* N1: meta_timestamp() for a commit with so many logged writes. It draws 2n + 3 timestamps, and gives
 * the last but one. Without logged writes it draws one. */
struct status *meta_commit_timestamp(struct fiber *f, struct meta_client *c, uint64_t logged,
                                     uint64_t *out_ts) STATUS_MUST_CHECK;

#endif
