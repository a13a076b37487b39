/*
 * A pile: what a sorter has in memory. It is sorted there, and packed for a file. The fields of a
 * packed record are each:
 *
 *   u8 bytes shared with that of the record before, in the same chunk | varint length | the rest
 */
#ifndef ROUTER_BULK_PILE_H
#define ROUTER_BULK_PILE_H

#include "base/arena.h"
#include "base/buf.h"
#include "sorter.h"

enum { PILE_KEY, PILE_VALUE, PILE_NOTE, PILE_FIELDS }; /* a key begins with its group, u32 */
enum { PILE_SHORT = 64 }; /* longer fields share nothing, and so are not copied to be read */

struct pile { /* zeroed, with an arena */
    struct arena *records;
    struct pile_slot *slots;
    size_t count, cap;
    bool is_mixed;     /* the slots are not in order */
    struct buf packed; /* chunks, each behind its length as u32 */
};

struct status *pile_add(struct pile *p, const struct sorted *item) STATUS_MUST_CHECK;
size_t pile_bytes(const struct pile *p);
/* Keeps the arena, and with_slots false the room for as many records. */
void pile_clear(struct pile *p, bool with_slots);
void pile_fields(const struct pile *p, size_t i, struct slice out[PILE_FIELDS]);

/* Both for any thread. Equal keys keep their order. A chunk ends with the record that fills it. */
void pile_sort(struct pile *p);
void pile_pack(struct pile *p, size_t chunk_bytes);

/* Seven bytes of the key, and how many it has from there on: 8 for more than these. */
static inline uint64_t pile_digits(struct slice key, size_t depth)
{
    size_t left = key.len - depth;
    if (left >= 8) {
        return (get_u64(key.data + depth) & ~(uint64_t)0xFF) | 8;
    }
    uint8_t bytes[8] = {0};
    memcpy(bytes, key.data + depth, left);
    return get_u64(bytes) | left;
}

struct pile_record {                  /* of a chunk; zeroed before its first */
    struct slice fields[PILE_FIELDS]; /* in the chunk, or in `own` */
    uint8_t own[PILE_FIELDS][PILE_SHORT];
};
/* The next one. The chunk is as it was written. */
void pile_unpack(struct reader *chunk, struct pile_record *io);

#endif
