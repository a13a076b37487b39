/* See record.h. */
#include "record.h"

#include "base/scoped.h"
#include "storage/state.h"

#include <inttypes.h>

enum { RECORD_VERSION = 1 };
enum { PLACE_TABLE = 8 + 1, PLACE_HEAD = PLACE_TABLE + 4, PLACE_TAIL = 8 + 4 };

void journal_key(struct buf *out, struct journal_id id, enum journal_space space)
{
    state_key_u32(out, id.group_id, STATE_JOURNALS, id.database_id);
    buf_put_u8(out, (uint8_t)space);
}

void journal_record_key(struct buf *out, struct journal_id id, uint64_t commit)
{
    journal_key(out, id, JOURNAL_RECORDS);
    buf_put_u64(out, commit);
}

void journal_owner_key(struct buf *out, struct journal_id id, enum journal_space space,
                       struct journal_owner owner)
{
    journal_key(out, id, space);
    buf_put_u64(out, owner.term);
    buf_put_u64(out, owner.number);
}

void journal_put_place(struct buf *out, const struct journal_change *c, uint64_t number,
                       uint32_t part)
{
    buf_put_u64(out, c->command);
    buf_put_u8(out, !c->is_early);
    buf_put_u32(out, c->table_id);
    buf_put_slice(out, c->key);
    buf_put_u64(out, number);
    buf_put_u32(out, part);
}

bool journal_get_place(struct slice place, struct journal_change *out)
{
    if (place.len < PLACE_HEAD + PLACE_TAIL) {
        return false;
    }
    out->table_id = get_u32(place.data + PLACE_TABLE);
    out->key = slice_make(place.data + PLACE_HEAD, place.len - PLACE_HEAD - PLACE_TAIL);
    return true;
}

void journal_record_put(struct buf *out, const struct journal_record *x)
{
    buf_put_u8(out, RECORD_VERSION);
    buf_put_varint(out, x->count);
    buf_put_varint(out, x->origin);
    buf_put_u8(out, x->has_chunks);
    if (!x->has_chunks) {
        buf_put_slice(out, x->changes);
        return;
    }
    buf_put_varint(out, x->owner.term);
    buf_put_varint(out, x->owner.number);
    buf_put_varint(out, x->undone.count);
    for (size_t i = 0; i < x->undone.count; i++) {
        buf_put_varint(out, x->undone.items[i].era);
        buf_put_varint(out, x->undone.items[i].to_seq);
    }
}

struct status *journal_record_get(struct slice bytes, struct journal_record *out)
{
    struct reader r;
    reader_init(&r, bytes);
    *out = (struct journal_record){0};
    uint8_t version = read_u8(&r);
    r.failed |= version != RECORD_VERSION;
    out->count = read_varint(&r);
    out->origin = (uint32_t)read_varint(&r);
    out->has_chunks = read_u8(&r) != 0;
    if (out->has_chunks) {
        out->owner.term = read_varint(&r);
        out->owner.number = read_varint(&r);
        for (size_t n = read_count(&r, 2); n > 0; n--) {
            uint64_t era = read_varint(&r);
            undos_add(&out->undone, era, read_varint(&r));
        }
    } else {
        out->changes = read_raw(&r, reader_left(&r));
    }
    return reader_finish(&r, "record of a journal");
}

struct status *journal_trimmed(struct store *store, struct journal_id id, uint64_t *out)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    bool is_found = false;
    journal_key(&key, id, JOURNAL_TRIM_MARK);
    TRY(store_get(store, NULL, buf_slice(&key), &value, &is_found));
    if (is_found && value.len != 8) {
        return journal_damaged(id);
    }
    *out = is_found ? get_u64(value.data) : 0;
    return NULL;
}

struct status *journal_damaged(struct journal_id id)
{
    return status_new(CORRUPT, "the journal of database %u in shard %" PRIu64 " is damaged",
                      id.database_id, id.group_id);
}
