/*
 * The shards' journals of changes, as a router reads and trims them (PROTOCOL section 15). Writes get
 * into them by `struct txn_log` of router/txn.h.
 *
 * 1. A reader of [from, to] gives every logged change that commits in that interval, or it fails.
 * 2. It gives them by commit timestamp, and within a transaction in the order of N4. So the same
 *    interval has the same changes in the same order each time, on any router.
 * 3. Once a reader has given its first change or its end, nothing commits at or below `to` any more.
 * 4. It holds one page for each shard, however large a transaction is.
 */
#ifndef ROUTER_TXN_JOURNAL_H
#define ROUTER_TXN_JOURNAL_H

#include "api/journal.h"
#include "base/fiber.h"

struct arena;
struct journal_reader;
struct router;

struct journal_query {
    uint32_t database_id;
    /* Both are inclusive. `to` must have come from meta_timestamp() before the reader is opened. If it
     * is a tick old, the reader seldom waits for a commit, and seldom makes one try again (K2). */
    uint64_t from, to;
    /* The shards apply these filters. Notes pass both. */
    const uint32_t *tables; /* borrowed until the reader is closed */
    size_t table_count;     /* 0: all tables */
    uint32_t slice, slices; /* by journal_slice_of(); 0 slices: all rows */
    uint32_t page_bytes;    /* for each shard; 0: it follows from their number */
};

struct journal_item {
    uint64_t commit;
    /* N1: the transaction has at most so many changes, in all shards and before any filter. It owns
     * the timestamps from commit - 2 * count - 1 to commit + 1. */
    uint64_t count;
    uint32_t origin; /* txn_set_origin(), or 0 */
    struct journal_change change;
};

/* Neither function parks. */
struct journal_reader *journal_open(struct router *r, const struct journal_query *q);
void journal_close(struct journal_reader *reader); /* NULL is fine */
/* The next change, valid until the next call; *out is NULL at the end. The first call closes the
 * journals. After an error other than JOURNAL_TRIMMED or CORRUPT, such as the fiber's deadline or a
 * shard without a leader, the call may be repeated, and goes on where it was. */
struct status *journal_next(struct fiber *f, struct journal_reader *reader,
                            const struct journal_item **out) STATUS_MUST_CHECK;

/* ---- upkeep ---- */

/* The databases that have journals, from the cache; in the arena. */
size_t journal_databases(struct router *r, struct arena *a, uint32_t **out_ids);
/* Nothing that commits below this can be read any more; from the cache. */
uint64_t journal_floor(struct router *r, uint32_t database_id);
/* S2: raises the database's floor, and has the shards remove what commits below it. This also lets
 * idle journals rest (K3) and empty ones leave the list (K5), so it must be called every few seconds for
 * each of journal_databases(), also if that has no slot. Several routers may call it at once.
 *
 * `floor` is the least of a fresh timestamp and the positions of the slots, which must be read after
 * that timestamp was taken and meta_refresh() has returned. *out_bytes is about what the database's
 * journals take on the node that has most of them. It is set also after an error. */
struct status *journal_trim(struct fiber *f, struct router *r, uint32_t database_id, uint64_t floor,
                            uint64_t *out_bytes) STATUS_MUST_CHECK;

#endif
