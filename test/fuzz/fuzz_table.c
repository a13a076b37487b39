/*
 * LevelDB's table files, as store_walk() reads them. The input is a history of writes,
 * from which sound files are made, and damage that is done to them.
 *
 *   input    flags | start | end | keys wanted | where a file is cut | count of patches |
 *            patch ... | write ...
 *   patch    part (from 2 on: blocks and footers) | offset | new byte
 *   write    key | file | shape
 *
 * Sound files give the newest value of each key. Damage that a checksum sees gives the same up to
 * where the walk gives up. Under checksums that fit it, the walk must end and stay in its memory.
 */
#include "fuzz.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "store/ldb_block.h"
#include "store/ldb_levels.h"
#include "store/store_internal.h"
#include "store/store_map.h"

#include <fcntl.h>
#include <isa-l/crc.h>
#include <stdlib.h>
#include <unistd.h>

enum { KEYS = 256, WRITES = 200, PATCHES = 16, FILES = LDB_FILES_MAX + 2, MEMTABLE = FILES };
enum { FOOTER = 48, PART_TABLES = 2 };
enum { SEALS_DAMAGE = 1, DELETES_FILE = 2, CUTS_FILE = 4, FILLS_MEMTABLE = 8 }; /* flags */
enum { DELETION = 1, ENDS_BLOCK = 2, RESTARTS = 4, SIZE_SHIFT = 3 };            /* a shape */

struct write {
    uint8_t key, file, shape, sequence;
};

struct input {
    uint8_t flags, start, end, wanted, room;
    struct slice patches;
    struct write writes[WRITES]; /* by key, the newest first */
    size_t count;
    unsigned part;
    bool is_damaged, may_give_up;
    const struct write *newest[KEYS];
    unsigned next; /* of the walk: keys below were shown */
    bool has_stopped;
    struct store_tables *shared;
    struct store_table tables[FILES];
    struct ldb_block *indexes[FILES];
    size_t file_count;
};

/* The files stay open from one input to the next. */
static char *folder, *paths[FILES];
static int fds[FILES];

static void remove_files(void)
{
    for (int i = 0; i < FILES; i++) {
        unlink(paths[i]);
    }
    rmdir(folder);
}

static void create_files(void)
{
    const char *tmp = getenv("TMPDIR");
    folder = mkdtemp(mem_printf("%s/sherd-fuzz-XXXXXX", tmp != NULL ? tmp : "/tmp"));
    ASSERT(folder != NULL);
    for (int i = 0; i < FILES; i++) {
        paths[i] = mem_printf("%s/%06d.ldb", folder, i);
        fds[i] = open(paths[i], O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        ASSERT(fds[i] >= 0);
    }
    atexit(remove_files);
}

/* ---- writing ---- */

/* They rise with the number. Some are the beginning of the next, some differ in the last byte. */
static struct slice make_key(struct buf *out, unsigned key)
{
    static const size_t zeros[] = {0, 1, 7, 8, 30, 30, 30, 140};
    buf_clear(out);
    buf_put_u8(out, (uint8_t)(key / 8));
    memset(buf_extend(out, zeros[key % 8]), 0, zeros[key % 8]);
    if (key % 8 >= 4) {
        out->data[30] = (uint8_t)(key % 8);
    }
    return buf_slice(out);
}

static struct slice make_value(struct buf *out, const struct write *w)
{
    size_t size = w->shape & DELETION ? 0 : w->shape >> SIZE_SHIFT;
    size = size < 28 ? size : (size_t)300 << 2 * (size - 28);
    buf_clear(out);
    return slice_make(memset(buf_extend(out, size + 1), w->sequence, size), size);
}

static void put_le32(struct buf *out, size_t v)
{
    buf_put_u32(out, __builtin_bswap32((uint32_t)v));
}

static struct slice make_tagged(struct buf *out, const struct write *w)
{
    make_key(out, w->key);
    put_le32(out, (size_t)w->sequence << 8 | !(w->shape & DELETION));
    put_le32(out, 0);
    return buf_slice(out);
}

/* Offsets from 128 on count from the end. */
static void patch(struct input *in, unsigned part, struct buf *b)
{
    for (size_t i = 0; i < in->patches.len; i += 3) {
        const uint8_t *p = in->patches.data + i;
        if (p[0] == part) {
            b->data[p[1] < 128 ? p[1] % b->len : b->len - 1 - (255u - p[1]) % b->len] = p[2];
            in->is_damaged = true;
        }
    }
}

/* Of what the reader has no checksum for. */
static void patch_bare(struct input *in, unsigned part, struct buf *b)
{
    if (in->flags & SEALS_DAMAGE) {
        patch(in, part, b);
    }
}

struct block {
    struct buf bytes, restarts, last;
};

static void block_add(struct block *b, struct slice key, struct slice value, bool restarts)
{
    size_t shared = 0;
    if (restarts || b->bytes.len == 0) {
        put_le32(&b->restarts, b->bytes.len);
        buf_clear(&b->last);
    }
    while (shared < key.len && shared < b->last.len && key.data[shared] == b->last.data[shared]) {
        shared++;
    }
    buf_put_varint(&b->bytes, shared);
    buf_put_varint(&b->bytes, key.len - shared);
    buf_put_varint(&b->bytes, value.len);
    buf_put(&b->bytes, key.data + shared, key.len - shared);
    buf_put_slice(&b->bytes, value);
    buf_clear(&b->last);
    buf_put_slice(&b->last, key);
}

/* Moves the block to the file, and appends its place to `place`. */
static void block_end(struct input *in, struct block *b, struct buf *file, struct buf *place)
{
    buf_put_slice(&b->bytes, buf_slice(&b->restarts));
    put_le32(&b->bytes, b->restarts.len / 4);
    buf_put_varint(place, file->len);
    buf_put_varint(place, b->bytes.len);
    buf_put_u8(&b->bytes, 0);
    patch_bare(in, in->part, &b->bytes);
    uint32_t crc = ~crc32_iscsi(b->bytes.data, (int)b->bytes.len, ~0u);
    put_le32(&b->bytes, (crc >> 15 | crc << 17) + 0xa282ead8u);
    if (!(in->flags & SEALS_DAMAGE)) {
        patch(in, in->part, &b->bytes);
    }
    in->part++;
    buf_put_slice(file, buf_slice(&b->bytes));
    buf_deinit(&b->bytes);
    buf_deinit(&b->restarts);
    buf_deinit(&b->last);
    *b = (struct block){0};
}

static void write_table(struct input *in, const struct write *first, const struct write *last,
                        struct buf *footer)
{
    SCOPED_BUF(file);
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    struct block data = {0}, index = {0};
    for (const struct write *w = first; w <= last; w++) {
        if (w->file != first->file) {
            continue;
        }
        block_add(&data, make_tagged(&key, w), make_value(&value, w), w->shape & RESTARTS);
        if (w->shape & ENDS_BLOCK || w == last) {
            SCOPED_BUF(place);
            block_end(in, &data, &file, &place);
            block_add(&index, buf_slice(&key), buf_slice(&place), true);
        }
    }
    buf_put_u16(footer, 0); /* no filters */
    block_end(in, &index, &file, footer);
    while (footer->len < FOOTER) {
        buf_put_u8(footer, 0);
    }
    patch_bare(in, in->part++, footer);
    buf_put_slice(&file, buf_slice(footer));
    if (in->flags & CUTS_FILE && in->flags & SEALS_DAMAGE && first->file == 1) {
        file.len = 1 + in->room % file.len;
        in->is_damaged = true;
    }
    bool is_written = pwrite(fds[first->file], file.data, file.len, 0) == (ssize_t)file.len &&
                      ftruncate(fds[first->file], (off_t)file.len) == 0;
    ASSERT(is_written);
}

/* As the library opens it. Without an index it cannot be read. */
static void open_table(struct input *in, uint8_t number, struct slice index_place)
{
    SCOPED_BUF(index);
    struct store_table *t = &in->tables[in->file_count];
    struct reader r;
    reader_init(&r, index_place);
    (void)read_varint(&r);
    (void)read_varint(&r);
    index_place.len -= reader_left(&r); /* The footer's padding is no checksum. */
    ASSERT(store_table_open(in->shared, paths[number], t) == 0);
    in->indexes[in->file_count++] =
        store_table_block(t, index_place, &index) ? ldb_block_decode(buf_slice(&index)) : NULL;
}

static void add_file(struct input *in, uint8_t number)
{
    SCOPED_BUF(footer);
    const struct write *first = NULL, *last = NULL;
    for (const struct write *w = in->writes; w < in->writes + in->count; w++) {
        if (w->file == number) {
            first = first != NULL ? first : w;
            last = w;
        }
    }
    if (first != NULL) {
        write_table(in, first, last, &footer);
    }
    if (first != NULL && !(number == 0 && in->flags & DELETES_FILE)) {
        open_table(in, number, slice_make(footer.data + 2, footer.len - 2));
    }
}

/* In place of a database's list of files. */
bool __wrap_ldb_files_take(struct ldb *db, struct slice start, struct buf *end, struct ldb_files *out);
bool __wrap_ldb_files_take(struct ldb *db, struct slice start, struct buf *end, struct ldb_files *out)
{
    (void)start;
    (void)end;
    const struct input *in = (const struct input *)(void *)db;
    *out = (struct ldb_files){0};
    for (size_t i = 0; i < in->file_count; i++) {
        if (i == LDB_FILES_MAX || in->indexes[i] == NULL) {
            return false;
        }
        out->at[out->count++] = (struct store_file){&in->tables[i], in->indexes[i], 1};
    }
    return true;
}

/* ---- reading ---- */

static bool may_lie(const struct input *in)
{
    return in->is_damaged && in->flags & SEALS_DAMAGE;
}

/* The next key that must be shown, or NULL. */
static const struct write *expected(struct input *in)
{
    while (in->next < in->end) {
        const struct write *w = in->newest[in->next++];
        if (w != NULL && !(w->shape & DELETION)) {
            return w;
        }
    }
    return NULL;
}

static bool see(void *ctx, struct slice key, struct slice value)
{
    struct input *in = ctx;
    SCOPED_BUF(b);
    ASSERT(!in->has_stopped);
    buf_put_slice(&b, key); /* for the sanitizers */
    buf_put_slice(&b, value);
    if (!may_lie(in)) {
        const struct write *w = expected(in);
        bool is_right =
            w != NULL && slice_eq(key, make_key(&b, w->key)) && slice_eq(value, make_value(&b, w));
        ASSERT(is_right);
    }
    in->has_stopped = --in->wanted == 0;
    return !in->has_stopped;
}

static void walk(struct input *in, struct store_map *map)
{
    SCOPED_BUF(pos);
    SCOPED_BUF(key);
    in->next = in->start;
    in->has_stopped = false;
    make_key(&pos, in->start);
    struct store store = {.holes = &(struct hole_list){0}, .map = map, .db = (struct ldb *)(void *)in};
    bool is_done = store_merge_walk(&store, 0, &pos, make_key(&key, in->end), see, in);
    ASSERT(is_done || in->is_damaged || in->may_give_up);
    if (may_lie(in) || in->has_stopped) {
        return;
    }
    /* LevelDB goes on at pos: nothing comes twice, and nothing is left out. */
    bool repeats =
        in->next > in->start && slice_cmp(make_key(&key, in->next - 1), buf_slice(&pos)) >= 0;
    const struct write *w = expected(in);
    bool omits = w != NULL && (is_done || slice_cmp(make_key(&key, w->key), buf_slice(&pos)) < 0);
    ASSERT(!repeats);
    ASSERT(!omits);
}

static int compare_writes(const void *a, const void *b)
{
    const struct write *x = a, *y = b;
    return x->key != y->key ? x->key - y->key : y->sequence - x->sequence;
}

static void read_writes(struct input *in, struct reader *r, struct store_hulls *memtable)
{
    SCOPED_BUF(key);
    for (; in->count < WRITES && reader_ok(r) && reader_left(r) >= 3; in->count++) {
        const uint8_t *p = read_raw(r, 3).data;
        in->writes[in->count] = (struct write){p[0], p[1] % (FILES + 1), p[2], (uint8_t)in->count};
    }
    qsort(in->writes, in->count, sizeof *in->writes, compare_writes);
    for (const struct write *w = in->writes; w < in->writes + in->count; w++) {
        if (in->newest[w->key] == NULL && !(w->file == 0 && in->flags & DELETES_FILE)) {
            in->newest[w->key] = w;
        }
        if (w->file == MEMTABLE) {
            store_hulls_add(memtable, make_key(&key, w->key));
        }
        in->may_give_up |= w->file >= LDB_FILES_MAX;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 6) {
        return 0;
    }
    if (folder == NULL) {
        create_files();
    }
    struct input in = {data[0], data[1], data[2], data[3], data[4], .part = PART_TABLES};
    struct store_hulls memtable = {0};
    struct reader r;
    reader_init(&r, slice_make(data + 6, size - 6));
    in.patches = read_raw(&r, (size_t)(data[5] % PATCHES) * 3);
    read_writes(&in, &r, &memtable);
    in.shared = store_tables_create();
    struct store_map *map = store_map_create();
    for (uint8_t number = 0; number < FILES; number++) {
        add_file(&in, number);
    }
    store_map_written(map, &memtable);
    if (in.flags & FILLS_MEMTABLE) {
        store_map_memtable_full(map);
    }
    walk(&in, map);
    for (size_t i = 0; i < in.file_count; i++) {
        ldb_block_unref(in.indexes[i]);
        store_table_close(&in.tables[i]);
    }
    store_map_destroy(map);
    store_tables_destroy(in.shared);
    store_hulls_deinit(&memtable);
    return 0;
}
