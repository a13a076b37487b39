/* See ldb_table.h. */
#include "ldb_table.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/mem.h"
#include "ldb.h"
#include "ldb_env.h"
#include "ldb_key.h"

#include <snappy-c.h>

enum {
    BLOCK_BYTES = 4096,
    RESTART_EACH = 16, /* entries of a data block: one shares nothing with the key before */
    FILTER_SHIFT = 11,
    COMPRESSED_BLOCK_BYTES = 16384,
    COMPRESSED_FILTER_SHIFT = 14,
    FILTER_PROBES = 6,
    FOOTER_PLACES_BYTES = 40,
};
#define FILTER_NAME "filter.leveldb.BuiltinBloomFilter2"
#define FILTER_SEED 0xbc9f1d34
#define MAGIC 0xdb4775248b80fb57

struct block {
    struct buf bytes, restarts;
    unsigned count;
};

struct ldb_table {
    struct ldb_file *file;
    int error;
    uint64_t keys, bytes;
    struct block data, index;
    struct buf last;  /* key */
    struct buf place; /* of the block that ends with it, until the index has that */
    bool has_filters;
    struct buf hashes; /* u32: of the keys that are in no filter yet */
    struct block filters;
    size_t block_bytes;
    uint8_t filter_shift;
    bool is_compressed;
    struct buf packed;    /* scratch */
    uint64_t saved_bytes; /* by compression */
};

static void put_le32(struct buf *b, size_t v)
{
    uint32_t le = htole32((uint32_t)v);
    buf_put(b, &le, sizeof(le));
}

/* ---- blocks ---- */

static inline void block_add(struct block *b, size_t shared, struct slice key, struct slice value)
{
    buf_reserve(&b->bytes, 3 * VARINT_BYTES_MAX + key.len + value.len);
    uint8_t *at = b->bytes.data + b->bytes.len;
    at = set_varint(set_varint(set_varint(at, shared), key.len - shared), value.len);
    at = slice_copy(slice_copy(at, slice_make(key.data + shared, key.len - shared)), value);
    b->bytes.len = (size_t)(at - b->bytes.data);
    b->count++;
}

static void block_add_whole(struct block *b, struct slice key, struct slice value)
{
    put_le32(&b->restarts, b->bytes.len);
    block_add(b, 0, key, value);
}

static void block_deinit(struct block *b)
{
    buf_deinit(&b->bytes);
    buf_deinit(&b->restarts);
}

static void append(struct ldb_table *t, struct slice bytes)
{
    t->error = t->error != 0 ? t->error : ldb_file_append(t->file, bytes);
    t->bytes += bytes.len;
}

/* Unpacking costs every read, so a block that shrinks by less than an eighth stays as it is. */
static bool compress_block(struct ldb_table *t, struct block *b)
{
    size_t len = snappy_max_compressed_length(b->bytes.len);
    buf_clear(&t->packed);
    if (snappy_compress((const char *)b->bytes.data, b->bytes.len,
                        (char *)buf_extend(&t->packed, len), &len) != SNAPPY_OK ||
        len > b->bytes.len - b->bytes.len / 8) {
        return false;
    }
    t->saved_bytes += b->bytes.len - len;
    buf_clear(&b->bytes);
    buf_put(&b->bytes, t->packed.data, len);
    return true;
}

/* Empties it, and appends its place to `place`. */
static void write_checked(struct ldb_table *t, struct block *b, struct buf *place)
{
    bool is_packed = t->is_compressed && b == &t->data && compress_block(t, b);
    buf_put_varint(place, t->bytes);
    buf_put_varint(place, b->bytes.len);
    buf_put_u8(&b->bytes, is_packed ? STORE_BLOCK_SNAPPY : STORE_BLOCK_PLAIN);
    put_le32(&b->bytes, store_crc_masked(b->bytes.data, b->bytes.len));
    append(t, buf_slice(&b->bytes));
    buf_clear(&b->bytes);
    buf_clear(&b->restarts);
    b->count = 0;
}

static void write_block(struct ldb_table *t, struct block *b, struct buf *place)
{
    if (b->count == 0) {
        put_le32(&b->restarts, 0);
    }
    buf_put_slice(&b->bytes, buf_slice(&b->restarts));
    put_le32(&b->bytes, b->restarts.len / 4);
    write_checked(t, b, place);
}

/* ---- filters ---- */

/* Of the keys since the last one; empty without any. */
static void add_filter(struct ldb_table *t)
{
    size_t count = t->hashes.len / sizeof(uint32_t), size = (count * LDB_FILTER_BITS + 7) / 8;
    put_le32(&t->filters.restarts, t->filters.bytes.len);
    t->filters.count++;
    if (count == 0) {
        return;
    }
    size = size > 8 ? size : 8;
    uint8_t *out = memset(buf_extend(&t->filters.bytes, size + 1), 0, size);
    uint64_t bits = 8 * size, inverse = UINT64_MAX / bits + 1;
    out[size] = FILTER_PROBES;
    for (size_t i = 0; i < count; i++) {
        uint32_t hash;
        memcpy(&hash, t->hashes.data + i * sizeof(hash), sizeof(hash));
        uint32_t stride = hash >> 17 | hash << 15;
        for (int probe = 0; probe < FILTER_PROBES; probe++, hash += stride) {
            size_t bit =
                (size_t)((unsigned __int128)(inverse * hash) * bits >> 64); /* hash % bits */
            out[bit / 8] |= (uint8_t)(1 << bit % 8);
        }
    }
    buf_clear(&t->hashes);
}

static void write_filters(struct ldb_table *t, struct block *names)
{
    struct buf place = {0};
    if (t->hashes.len != 0) {
        add_filter(t);
    }
    size_t end = t->filters.bytes.len;
    buf_put_slice(&t->filters.bytes, buf_slice(&t->filters.restarts));
    put_le32(&t->filters.bytes, end);
    buf_put_u8(&t->filters.bytes, t->filter_shift);
    write_checked(t, &t->filters, &place);
    block_add_whole(names, slice_str(FILTER_NAME), buf_slice(&place));
    buf_deinit(&place);
}

/* ---- the table ---- */

struct ldb_table *ldb_table_create(struct ldb_file *file, bool has_filters)
{
    struct ldb_table *t = MEM_NEW(struct ldb_table);
    t->file = file;
    t->has_filters = has_filters;
    t->block_bytes = BLOCK_BYTES;
    t->filter_shift = FILTER_SHIFT;
    return t;
}

void ldb_table_compress(struct ldb_table *t)
{
    ASSERT(t->keys == 0);
    t->is_compressed = true;
    t->block_bytes = COMPRESSED_BLOCK_BYTES;
    t->filter_shift = COMPRESSED_FILTER_SHIFT;
}

void ldb_table_destroy(struct ldb_table *t)
{
    block_deinit(&t->data);
    block_deinit(&t->index);
    block_deinit(&t->filters);
    buf_deinit(&t->last);
    buf_deinit(&t->place);
    buf_deinit(&t->hashes);
    buf_deinit(&t->packed);
    mem_free(t);
}

static void end_data_block(struct ldb_table *t)
{
    write_block(t, &t->data, &t->place);
    while (t->has_filters && t->filters.count < t->bytes >> t->filter_shift) {
        add_filter(t);
    }
}

/* An index stays in memory, so it gets a short key between the block's last and `next` if there is
 * one: the beginning of `next`, with the tag that comes first. */
static void index_block(struct ldb_table *t, struct slice next)
{
    struct slice last = ldb_untagged(buf_slice(&t->last));
    size_t len = slice_shared(last, next) + 1;
    if (len < last.len && len < next.len) {
        uint64_t tag = htole64(LDB_FIRST_TAG);
        buf_clear(&t->last);
        buf_put(&t->last, next.data, len);
        buf_put(&t->last, &tag, sizeof(tag));
    }
    block_add_whole(&t->index, buf_slice(&t->last), buf_slice(&t->place));
    buf_clear(&t->place);
}

void ldb_table_add(struct ldb_table *t, struct slice key, struct slice value)
{
    ASSERT(key.len >= STORE_KEY_TAG && (t->keys == 0 || ldb_compare(buf_slice(&t->last), key) < 0));
    if (t->place.len != 0) {
        index_block(t, ldb_untagged(key));
    }
    if (t->data.count % RESTART_EACH == 0) {
        block_add_whole(&t->data, key, value);
    } else {
        block_add(&t->data, slice_shared(buf_slice(&t->last), key), key, value);
    }
    if (t->has_filters) {
        uint32_t hash = ldb_hash(ldb_untagged(key), FILTER_SEED);
        buf_put(&t->hashes, &hash, sizeof(hash));
    }
    buf_clear(&t->last);
    slice_copy(buf_extend(&t->last, key.len), key);
    t->keys++;
    if (t->data.bytes.len + t->data.restarts.len >= t->block_bytes) {
        end_data_block(t);
    }
}

int ldb_table_finish(struct ldb_table *t)
{
    struct block names = {0};
    struct buf footer = {0};
    if (t->data.count != 0) {
        end_data_block(t);
    }
    if (t->place.len != 0) {
        index_block(t, slice_make(NULL, 0));
    }
    uint8_t plain[VARINT_BYTES_MAX];
    size_t plain_len = (size_t)(set_varint(plain, t->bytes + t->saved_bytes) - plain);
    if (t->has_filters) {
        write_filters(t, &names);
    }
    if (t->saved_bytes != 0) {
        block_add_whole(&names, slice_str(LDB_PLAIN_NAME), slice_make(plain, plain_len));
    }
    write_block(t, &names, &footer);
    write_block(t, &t->index, &footer);
    size_t padding = FOOTER_PLACES_BYTES - footer.len;
    uint64_t magic = htole64(MAGIC);
    memset(buf_extend(&footer, padding), 0, padding);
    buf_put(&footer, &magic, sizeof(magic));
    append(t, buf_slice(&footer));
    block_deinit(&names);
    buf_deinit(&footer);
    return t->error;
}

uint64_t ldb_table_keys(const struct ldb_table *t)
{
    return t->keys;
}

uint64_t ldb_table_bytes(const struct ldb_table *t)
{
    return t->bytes;
}
