/*
 * A journal in the state store. Its keys are keys of the group, so they go wherever the replica goes,
 * and stay with the left half of a split (K5). They begin with 'g' | group u64 | 'j' | database u32:
 *
 *   'r' commit u64          a record: version u8 = 1 | count varint | origin varint | has chunks u8 |
 *                           the changes in their order (api/journal.h), or
 *                           owner's term varint | number varint | undos: count varint, each era, to_seq
 *   'c' owner | place       J4, a chunk: era varint | seq varint | some bytes of one change
 *       place:              command u64 | is late u8 | table u32 | key | number u64 | part u32
 *   'o' owner               it may have chunks: its commit u64, or 0
 *   't'                     S2: u64; nothing is left that commits below it
 *
 * An owner is the term u64 and the number u64 of a workspace. Chunks sort in the order of N4, so the
 * store does the sorting of a large transaction. They are undone as pieces are (piece_record.h).
 */
#ifndef SHARD_JOURNAL_RECORD_H
#define SHARD_JOURNAL_RECORD_H

#include "api/journal.h"
#include "base/store.h"
#include "participant/piece_record.h"

enum journal_space {
    JOURNAL_CHUNKS = 'c',
    JOURNAL_OWNERS = 'o',
    JOURNAL_RECORDS = 'r',
    JOURNAL_TRIM_MARK = 't',
};

struct journal_id {
    uint64_t group_id;
    uint32_t database_id;
};

struct journal_owner {
    uint64_t term, number;
};

struct journal_record {
    uint64_t count; /* N1 */
    uint32_t origin;
    bool has_chunks;
    struct slice changes;       /* without chunks */
    struct journal_owner owner; /* with chunks, as the next */
    struct undos undone;
};

/* Each clears `out` first. */
void journal_key(struct buf *out, struct journal_id id, enum journal_space space);
void journal_record_key(struct buf *out, struct journal_id id, uint64_t commit);
void journal_owner_key(struct buf *out, struct journal_id id, enum journal_space space,
                       struct journal_owner owner);

/* Appends a chunk's place. `number` tells the changes of one row apart. */
void journal_put_place(struct buf *out, const struct journal_change *c, uint64_t number,
                       uint32_t part);
/* Fills in the table and the key. False: it is damaged. */
bool journal_get_place(struct slice place, struct journal_change *out);

void journal_record_put(struct buf *out, const struct journal_record *x);
/* It borrows from the bytes. The caller frees undone.items, also after an error. */
struct status *journal_record_get(struct slice bytes, struct journal_record *out) STATUS_MUST_CHECK;

/* The value of 't', or 0. */
struct status *journal_trimmed(struct store *store, struct journal_id id,
                               uint64_t *out) STATUS_MUST_CHECK;
struct status *journal_damaged(struct journal_id id);

#endif
