/*
 * See store_mirror_table.h, and store_table.c for the format. The footer gives the places of the last two
 * blocks, and the index those of the data. A filter, if there is one, fills the space between them.
 */
#include "store_mirror_table.h"

#include "base/scoped.h"
#include "ldb_block.h"
#include "store_table.h"

#include <snappy-c.h>
#include <string.h>

#define MAGIC "\x57\xfb\x80\x8b\x24\x75\x47\xdb"
enum { FOOTER = 48, CRC = 4, TRAILER = 1 + CRC };

struct span {
    uint64_t at, end; /* with the trailer */
};

struct merging {
    struct store_copy copies[STORE_SIDES];
    struct buf *table;
};

static void merging_deinit(struct merging *m)
{
    store_copy_deinit(&m->copies[STORE_ORIGINAL]);
    store_copy_deinit(&m->copies[STORE_MIRROR]);
}

static struct span read_span(struct reader *r)
{
    uint64_t at = read_varint(r);
    return (struct span){at, at + read_varint(r) + TRAILER};
}

/* A long log entry is a single block, which each copy may have damaged in another place. This joins the
 * front of one with the back of the other, within the longest part between two of their differences. */
static bool splice_block(struct merging *m, struct span s, struct slice checksum)
{
    const struct buf *x = &m->copies[STORE_ORIGINAL].content, *y = &m->copies[STORE_MIRROR].content;
    size_t last = 0, gap = 0, joint = 0, len = s.end - s.at;
    for (size_t i = s.at; i < s.end && s.end <= x->len && s.end <= y->len; i++) {
        if (x->data[i] != y->data[i]) {
            if (last != 0 && i - last > gap) {
                gap = i - last;
                joint = last;
            }
            last = i + 1;
        }
    }
    uint8_t *block = m->table->data + s.at;
    for (int side = 0; gap > 0 && side < STORE_SIDES; side++) {
        memcpy(block, m->copies[side].content.data + s.at, joint - s.at);
        memcpy(m->table->data + joint, m->copies[1 - side].content.data + joint, s.end - joint);
        if (store_crc_holds(block, len - CRC, block + len - CRC) &&
            store_block_is_expected(checksum, block + len)) {
            return true;
        }
    }
    return false;
}

/* An empty checksum accepts any valid block. */
static bool take_block(struct merging *m, struct span s, struct slice checksum)
{
    if (s.at > s.end || s.end - s.at < TRAILER || s.end > m->table->len) {
        return false;
    }
    size_t len = s.end - s.at;
    bool is_taken = false;
    for (int side = 0; side < STORE_SIDES; side++) {
        const struct buf *from = &m->copies[side].content;
        if (s.end > from->len) {
            continue;
        }
        const uint8_t *block = from->data + s.at;
        if ((is_taken && memcmp(m->table->data + s.at, block, len) == 0) ||
            !store_crc_holds(block, len - CRC, block + len - CRC) ||
            !store_block_is_expected(checksum, block + len)) {
            continue;
        }
        if (is_taken) {
            return false;
        }
        memcpy(m->table->data + s.at, block, len);
        is_taken = true;
    }
    return is_taken || splice_block(m, s, checksum);
}

/* It has no checksum, so it is written anew from places that fit together. */
static bool take_footer(struct merging *m, int side, struct span *names, struct span *index)
{
    size_t at = m->table->len - FOOTER;
    if (m->copies[side].content.len < m->table->len) {
        return false;
    }
    struct reader r;
    reader_init(&r, slice_make(m->copies[side].content.data + at, FOOTER));
    *names = read_span(&r);
    *index = read_span(&r);
    if (!reader_ok(&r) || names->end != index->at || index->end != at ||
        !take_block(m, *names, slice_make(NULL, 0)) ||
        !take_block(m, *index, slice_make(NULL, 0))) {
        return false;
    }
    uint8_t *p = memset(m->table->data + at, 0, FOOTER);
    memcpy(p + FOOTER - strlen(MAGIC), MAGIC, sizeof(MAGIC) - 1);
    p = set_varint(set_varint(p, names->at), names->end - names->at - TRAILER);
    (void)set_varint(set_varint(p, index->at), index->end - index->at - TRAILER);
    return true;
}

static struct ldb_block *decode_index(const struct buf *table, struct span s)
{
    SCOPED_BUF(plain);
    struct slice bytes = slice_make(table->data + s.at, s.end - s.at - TRAILER);
    const char *packed = (const char *)bytes.data;
    size_t len = 0;
    if (bytes.data[bytes.len] == STORE_BLOCK_PLAIN) {
        return ldb_block_decode(bytes);
    }
    if (snappy_uncompressed_length(packed, bytes.len, &len) != SNAPPY_OK || len == 0 ||
        snappy_uncompress(packed, bytes.len, (char *)buf_extend(&plain, len), &len) != SNAPPY_OK) {
        return NULL;
    }
    return ldb_block_decode(buf_slice(&plain));
}

static bool take_all(struct merging *m)
{
    struct span names = {0}, index = {0}, data = {0};
    if (!take_footer(m, STORE_ORIGINAL, &names, &index) &&
        !take_footer(m, STORE_MIRROR, &names, &index)) {
        return false;
    }
    struct ldb_block *places = decode_index(m->table, index);
    bool is_whole = places != NULL;
    for (uint32_t i = 0; is_whole && i < places->count; i++) {
        struct reader r;
        reader_init(&r, ldb_block_value(places, i));
        uint64_t at = data.end;
        data = read_span(&r);
        is_whole =
            reader_ok(&r) && data.at == at && take_block(m, data, read_raw(&r, reader_left(&r)));
    }
    ldb_block_unref(places);
    return is_whole && (data.end == names.at ||
                        take_block(m, (struct span){data.end, names.at}, slice_make(NULL, 0)));
}

struct status *store_merge_table(const char *const paths[STORE_SIDES], uint64_t bytes,
                                 struct store_merged_table *out)
{
    struct merging m SCOPED(merging_deinit) = {.table = &out->content};
    for (int side = 0; side < STORE_SIDES; side++) {
        TRY(store_copy_read(paths[side], STORE_COPY_DIRECT, &m.copies[side]));
        out->exists[side] = m.copies[side].exists;
    }
    if (bytes < FOOTER || buf_extend(m.table, bytes) == NULL || !take_all(&m)) {
        return status_new(CORRUPT,
                          "damaged data in \"%s\": a part of it is missing or invalid, and \"%s\" "
                          "cannot supply that",
                          paths[STORE_ORIGINAL], paths[STORE_MIRROR]);
    }
    for (int side = 0; side < STORE_SIDES; side++) {
        out->is_bad[side] = m.copies[side].is_unreadable ||
                            !slice_eq(buf_slice(&m.copies[side].content), buf_slice(m.table));
    }
    return NULL;
}
