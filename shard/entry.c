/* Codec of log entries: see entry.h for the format. */
#include "entry.h"

enum { ENTRY_VERSION = 1 };

void entry_begin(struct buf *out)
{
    buf_clear(out);
    buf_put_u8(out, ENTRY_VERSION);
}

static void put_head(struct buf *out, uint64_t ts, uint8_t flags)
{
    buf_put_u64(out, ts);
    buf_put_u8(out, flags);
}

void entry_put_version(struct buf *out, struct slice key, uint64_t ts, uint8_t flags,
                       struct slice row, const struct mvcc_version *displaced)
{
    buf_put_u8(out, displaced != NULL ? 'U' : 'V');
    buf_put_bytes(out, key);
    put_head(out, ts, flags);
    buf_put_bytes(out, row);
    if (displaced != NULL) {
        put_head(out, displaced->ts, mvcc_version_flags(displaced));
        buf_put_bytes(out, displaced->row);
    }
}

void entry_put_first(struct buf *out, struct slice key, uint64_t ts, struct slice stamp,
                     struct slice row)
{
    buf_put_u8(out, 'V');
    buf_put_bytes(out, key);
    put_head(out, ts, MVCC_PIECE | MVCC_KEY | MVCC_FIRST);
    buf_put_varint(out, stamp.len + row.len);
    buf_put_slice(out, stamp);
    buf_put_slice(out, row);
}

void entry_put(struct buf *out, struct slice state_key, struct slice value)
{
    buf_put_u8(out, 'P');
    buf_put_bytes(out, state_key);
    buf_put_bytes(out, value);
}

void entry_delete(struct buf *out, struct slice state_key)
{
    buf_put_u8(out, 'D');
    buf_put_bytes(out, state_key);
}

void entry_put_outcome(struct buf *out, struct txn_id id, uint32_t attempt, uint64_t ts)
{
    buf_put_u8(out, 'A');
    buf_put_u64(out, id.incarnation);
    buf_put_u64(out, id.counter);
    buf_put_u32(out, attempt);
    buf_put_u64(out, ts);
}

static void put_merge(struct buf *out, uint8_t kind, struct txn_id id, uint32_t n, uint64_t ts)
{
    buf_put_u8(out, kind);
    buf_put_u64(out, id.incarnation);
    buf_put_u64(out, id.counter);
    buf_put_u32(out, n);
    buf_put_u64(out, ts);
}

void entry_put_merge(struct buf *out, struct txn_id id, uint32_t count, uint64_t ts)
{
    put_merge(out, 'M', id, count, ts);
}

void entry_put_merge_part(struct buf *out, struct txn_id id, uint32_t number, uint64_t ts)
{
    put_merge(out, 'N', id, number, ts);
}

void entry_append(struct buf *out, struct slice entry)
{
    if (entry.len > 1) {
        buf_put(out, entry.data + 1, entry.len - 1);
    }
}

struct status *entry_open(struct entry_reader *er, struct slice data)
{
    reader_init(&er->r, data);
    uint8_t version = read_u8(&er->r);
    if (!reader_ok(&er->r) || version != ENTRY_VERSION) {
        return status_new(CORRUPT, "shard log entry of unknown version %u", version);
    }
    return NULL;
}

static bool read_flags(struct reader *r, bool *out_tombstone, bool *out_moved, uint8_t *out_form)
{
    uint8_t flags = read_u8(r);
    *out_tombstone = (flags & MVCC_TOMBSTONE) != 0;
    *out_moved = (flags & MVCC_MOVED) != 0;
    *out_form = flags & MVCC_FORMS;
    return (flags & ~(MVCC_TOMBSTONE | MVCC_MOVED | MVCC_FORMS)) == 0;
}

struct status *entry_next(struct entry_reader *er, struct entry_op *out, bool *out_more)
{
    struct reader *r = &er->r;
    if (reader_left(r) == 0) {
        *out_more = false;
        return NULL;
    }
    enum { HALF = sizeof(*out) / 2 }; /* in one go it becomes a slow string instruction */
    memset(out, 0, HALF);
    memset((char *)out + HALF, 0, sizeof(*out) - HALF);
    out->kind = read_u8(r);
    bool is_valid = true;
    switch (out->kind) {
    case 'V':
    case 'U':
        out->key = read_bytes(r);
        out->ts = read_u64(r);
        is_valid = read_flags(r, &out->is_tombstone, &out->is_moved, &out->form);
        out->value = read_bytes(r);
        if (out->kind == 'U') {
            out->displaced.ts = read_u64(r);
            is_valid = read_flags(r, &out->displaced.is_tombstone, &out->displaced.is_moved,
                                  &out->displaced.form) &&
                       is_valid;
            out->displaced.row = read_bytes(r);
            is_valid = is_valid && out->displaced.ts < out->ts; /* I3 */
        }
        break;
    case 'P':
        out->key = read_bytes(r);
        out->value = read_bytes(r);
        is_valid = out->key.len > 0;
        break;
    case 'D':
        out->key = read_bytes(r);
        is_valid = out->key.len > 0;
        break;
    case 'A':
        out->id.incarnation = read_u64(r);
        out->id.counter = read_u64(r);
        out->attempt = read_u32(r);
        out->ts = read_u64(r);
        break;
    case 'M':
    case 'N':
        out->id.incarnation = read_u64(r);
        out->id.counter = read_u64(r);
        out->end_part = read_u32(r);
        out->ts = read_u64(r);
        if (out->kind == 'N') {
            is_valid = out->end_part < UINT32_MAX;
            out->first_part = out->end_part++;
        }
        break;
    default:
        is_valid = false;
        break;
    }
    if (!reader_ok(r) || !is_valid) {
        return status_new(CORRUPT, "damaged operation '%c' in a shard log entry",
                          out->kind >= 32 && out->kind < 127 ? out->kind : '?');
    }
    *out_more = true;
    return NULL;
}
