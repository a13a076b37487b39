/* See api/journal.h. */
#include "api/journal.h"

enum { KIND_MASK = 3, FLAG_EARLY = 4 };

static size_t bytes_size(struct slice s)
{
    return varint_bytes(s.len) + s.len;
}

static size_t body_size(const struct journal_change *c)
{
    return 1 + varint_bytes(c->command) + varint_bytes(c->table_id) +
           varint_bytes(c->table_version) + bytes_size(c->key) + bytes_size(c->row) +
           bytes_size(c->old);
}

void journal_change_put(struct buf *out, const struct journal_change *c)
{
    size_t size = body_size(c);
    buf_reserve(out, VARINT_BYTES_MAX + size);
    buf_put_varint(out, size);
    buf_put_u8(out, (uint8_t)(c->kind | (c->is_early ? FLAG_EARLY : 0)));
    buf_put_varint(out, c->command);
    buf_put_varint(out, c->table_id);
    buf_put_varint(out, c->table_version);
    buf_put_bytes(out, c->key);
    buf_put_bytes(out, c->row);
    buf_put_bytes(out, c->old);
}

size_t journal_change_length(struct slice bytes)
{
    struct reader r;
    reader_init(&r, bytes);
    uint64_t size = read_varint(&r);
    return reader_ok(&r) && size <= UINT32_MAX ? bytes.len - reader_left(&r) + size : 0;
}

struct status *journal_change_get(struct slice bytes, struct journal_change *out)
{
    struct reader r;
    reader_init(&r, bytes);
    uint64_t size = read_varint(&r);
    r.failed |= size != reader_left(&r);
    uint8_t flags = read_u8(&r);
    r.failed |= (flags & ~(KIND_MASK | FLAG_EARLY)) != 0;
    out->kind = (enum journal_kind)(flags & KIND_MASK);
    out->is_early = (flags & FLAG_EARLY) != 0;
    out->command = read_varint(&r);
    out->table_id = (uint32_t)read_varint(&r);
    out->table_version = read_varint(&r);
    out->key = read_bytes(&r);
    out->row = read_bytes(&r);
    out->old = read_bytes(&r);
    return reader_finish(&r, "change in a journal");
}

int journal_change_compare(const struct journal_change *a, const struct journal_change *b)
{
    if (a->command != b->command) {
        return a->command < b->command ? -1 : 1;
    }
    if (a->is_early != b->is_early) {
        return a->is_early ? -1 : 1;
    }
    if (a->table_id != b->table_id) {
        return a->table_id < b->table_id ? -1 : 1;
    }
    return slice_cmp(a->key, b->key);
}

/* FNV-1a. Consumers rely on a key keeping its slice, so this must never change. */
uint32_t journal_slice_of(struct slice key, uint32_t slices)
{
    const uint64_t basis = UINT64_C(0xcbf29ce484222325), prime = UINT64_C(0x100000001b3);
    uint64_t hash = basis;
    for (size_t i = 0; i < key.len; i++) {
        hash = (hash ^ key.data[i]) * prime;
    }
    /* The last byte has changed few bits so far, and it is all that rising keys differ in. */
    return (uint32_t)((hash * UINT64_C(0x9E3779B97F4A7C15) >> 32) * slices >> 32);
}

struct status *journal_trimmed_error(void)
{
    return status_sql(INVALID, JOURNAL_TRIMMED,
                      "the changes at this position are no longer retained");
}
