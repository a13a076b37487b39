/*
 * A walk over LevelDB's table files themselves (base/store_walk.h).
 *
 * LevelDB's iterator compares the heads of all its sources for each key, through five layers of
 * virtual calls. But keys come in long runs from one file, and within a run a key costs no comparison.
 * Whatever is not as expected here (damage) ends this way, and LevelDB is asked.
 *
 *   block    entry ... | offset u32 LE of each entry that shares nothing ... | their count u32 LE
 *   entry    bytes shared with the key before | bytes of its own | bytes of the value (varints) |
 *            rest of the key | value
 *   key      ours | u64 LE: sequence number << 8 | 1 for a value, 0 for a deletion; the newest first
 *   index    a block; for each block of data a key at or above its last, and its place
 */
#include "ldb_block.h"
#include "ldb_key.h"
#include "ldb_levels.h"
#include "store_internal.h"
#include "store_map.h"

#include <endian.h>

enum { SHORT = 16 }; /* so many bytes are copied without a call */

struct block {
    const uint8_t *at, *end; /* entries to come */
    struct buf key;
    struct slice value;
    bool is_repeat; /* an older value of the key before */
};

struct cursor {
    const struct store_file *file;
    uint32_t next; /* the block to come, by its entry in the index */
    struct block data;
    struct buf bytes;
    bool is_valid, has_failed;
};

static uint32_t get_le32(const uint8_t *p)
{
    uint32_t v;
    memcpy(&v, p, sizeof v);
    return le32toh(v);
}

static struct slice key_of(const struct block *b)
{
    return ldb_untagged(buf_slice(&b->key));
}

static uint64_t tag_of(const struct block *b)
{
    return ldb_tag(buf_slice(&b->key));
}

/* ---- blocks: false is damage, and leaves the key as it was ---- */

static bool block_open(struct block *b, struct slice bytes)
{
    size_t offsets = bytes.len >= 4 ? get_le32(bytes.data + bytes.len - 4) : 0;
    if (offsets == 0 || offsets >= bytes.len / 4) {
        return false;
    }
    b->at = bytes.data;
    b->end = bytes.data + bytes.len - 4 * (offsets + 1);
    return true;
}

static inline __attribute__((always_inline)) bool block_step(struct block *b)
{
    const uint8_t *at = b->at, *end = b->end;
    uint64_t shared = ldb_read_length(&at, end), own = ldb_read_length(&at, end),
             value = ldb_read_length(&at, end);
    uint64_t len = shared + own;
    if (shared > b->key.len || len < STORE_KEY_TAG || own + value > (size_t)(end - at)) {
        return false;
    }
    bool is_repeat = len == b->key.len;
    for (size_t i = shared; is_repeat && i < len - STORE_KEY_TAG; i++) {
        is_repeat = b->key.data[i] == at[i - shared];
    }
    if (len + SHORT > b->key.cap) {
        buf_reserve(&b->key, len + SHORT);
    }
    if (own <= SHORT && end - at >= SHORT) {
        memcpy(b->key.data + shared, at, SHORT);
    } else {
        memcpy(b->key.data + shared, at, own);
    }
    b->key.len = len;
    b->is_repeat = is_repeat;
    b->value = slice_make(at + own, value);
    b->at = at + own + value;
    return true;
}

/* ---- the newest entry of each key of a file ---- */

static bool cursor_next_block(struct cursor *c)
{
    if (c->next == c->file->index->count) {
        return false;
    }
    c->has_failed = !store_table_block(c->file->table, ldb_block_value(c->file->index, c->next++), &c->bytes) ||
                    !block_open(&c->data, buf_slice(&c->bytes));
    return !c->has_failed;
}

static inline __attribute__((always_inline)) void cursor_next(struct cursor *c)
{
    do {
        c->is_valid = c->data.at != c->data.end || cursor_next_block(c);
        if (c->is_valid && !block_step(&c->data)) {
            c->is_valid = false;
            c->has_failed = true;
        }
    } while (c->is_valid && c->data.is_repeat);
}

static bool cursor_seek(struct cursor *c, const struct store_file *file, struct slice start)
{
    c->file = file;
    uint64_t tag = htole64(LDB_FIRST_TAG);
    buf_put_slice(&c->bytes, start);
    buf_put(&c->bytes, &tag, sizeof(tag));
    c->next = ldb_block_seek(file->index, buf_slice(&c->bytes));
    do {
        cursor_next(c);
    } while (c->is_valid && slice_cmp(key_of(&c->data), start) < 0);
    return !c->has_failed;
}

/* ---- merging ---- */

enum outcome { GOES_ON, ENDED, FAILED };

struct merge {
    struct cursor cursors[LDB_FILES_MAX];
    size_t count;
    struct buf *pos;
    store_walk_fn fn;
    void *ctx;
};

static enum outcome fail_at(struct merge *m, const struct cursor *c, bool is_shown)
{
    buf_clear(m->pos);
    buf_put_slice(m->pos, key_of(&c->data));
    if (is_shown) {
        buf_put_u8(m->pos, 0);
    }
    return FAILED;
}

/* The cursor's key, and those that follow it below the limit. */
static enum outcome show_run(struct merge *m, struct cursor *c, struct slice limit)
{
    uint32_t judged = 0; /* the block, by the number of the next, */
    bool is_below = false;        /* and whether all of it is */
    do {
        if ((tag_of(&c->data) & 0xff) != LDB_DELETE &&
            !m->fn(m->ctx, key_of(&c->data), c->data.value)) {
            return ENDED;
        }
        cursor_next(c);
        if (judged != c->next) {
            judged = c->next;
            is_below = slice_cmp(ldb_untagged(ldb_block_key(c->file->index, judged - 1)), limit) < 0;
        }
    } while (c->is_valid && (is_below || slice_cmp(key_of(&c->data), limit) < 0));
    return c->has_failed ? fail_at(m, c, true) : GOES_ON;
}

/* The two cursors with the lowest keys below the end, as far as there are any. */
static void find_lowest(struct merge *m, struct slice end, struct cursor *out[2])
{
    out[0] = out[1] = NULL;
    for (struct cursor *c = m->cursors; c < m->cursors + m->count; c++) {
        if (!c->is_valid ||
            slice_cmp(key_of(&c->data), out[1] != NULL ? key_of(&out[1]->data) : end) >= 0) {
            continue;
        }
        bool is_first = out[0] == NULL || slice_cmp(key_of(&c->data), key_of(&out[0]->data)) < 0;
        out[1] = is_first ? out[0] : c;
        out[0] = is_first ? c : out[0];
    }
}

static enum outcome show_all(struct merge *m, struct slice end)
{
    enum outcome outcome = GOES_ON;
    while (outcome == GOES_ON) {
        struct cursor *low[2];
        find_lowest(m, end, low);
        if (low[0] == NULL) {
            buf_clear(m->pos);
            buf_put_slice(m->pos, end);
            break;
        }
        struct slice limit = low[1] != NULL ? key_of(&low[1]->data) : end;
        if (low[1] != NULL && slice_eq(key_of(&low[0]->data), limit)) {
            struct cursor *older = low[tag_of(&low[1]->data) < tag_of(&low[0]->data)];
            cursor_next(older);
            outcome = older->has_failed ? fail_at(m, older, false) : GOES_ON;
        } else {
            outcome = show_run(m, low[0], limit);
        }
    }
    return outcome;
}

static enum outcome show_files(struct merge *m, const struct ldb_files *files, struct slice end)
{
    bool ok = true;
    for (; ok && m->count < files->count; m->count++) {
        ok = cursor_seek(&m->cursors[m->count], &files->at[m->count], buf_slice(m->pos));
    }
    enum outcome outcome = ok ? show_all(m, end) : FAILED;
    for (struct cursor *c = m->cursors; c < m->cursors + m->count; c++) {
        buf_deinit(&c->data.key);
        buf_deinit(&c->bytes);
    }
    return outcome;
}

bool store_merge_walk(struct store *s, uint64_t epoch, struct buf *pos, struct slice end,
                      store_walk_fn fn, void *ctx)
{
    enum outcome outcome = GOES_ON;
    struct buf until = {0};
    while (outcome == GOES_ON && slice_cmp(buf_slice(pos), end) < 0) {
        buf_clear(&until);
        buf_put_slice(&until, end);
        /* The memtables are asked first, because keys move from there to files. */
        store_map_end_before_memtables(s->map, buf_slice(pos), &until);
        outcome = FAILED;
        if (slice_cmp(buf_slice(pos), buf_slice(&until)) < 0) {
            struct merge m = {.pos = pos, .fn = fn, .ctx = ctx};
            struct ldb_files files;
            if (ldb_files_take(s->db, buf_slice(pos), &until, &files) &&
                !hole_list_hides(s->holes, epoch, buf_slice(pos), buf_slice(&until))) {
                outcome = show_files(&m, &files, buf_slice(&until));
            }
            ldb_files_give_back(&files);
        }
    }
    buf_deinit(&until);
    return outcome != FAILED;
}
