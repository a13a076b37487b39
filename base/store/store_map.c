/*
 * Where the keys of a LevelDB are: see store_map.h.
 *
 * The manifest is framed as the write-ahead log is (store_log.c). Each open begins a new one, with all
 * files in its first record. So does a manifest that has grown long; the map knows those files already.
 * A record is a list of fields, numbers as varints:
 *     1 comparator bytes | 2, 3, 4, 9 a number | 5 level, key bytes | 6 level, file: deleted |
 *     7 level, file, size, first key bytes, last key bytes: added
 * Anything else makes the map useless, and all walks go through LevelDB.
 */
#include "store_map.h"

#include "base/list.h"
#include "base/mem.h"

#include <pthread.h>

enum {
    WORDS = 3, /* of a key that a hull keeps */
    HULLS_MAX = 4096,
    OPEN_MAX = 16, /* files that stay open while nobody reads them */
    LOG_BLOCK = 32768,
    LOG_HEAD = 7,
    LOG_WHOLE = 1, /* the kinds of fragments that end a record */
    LOG_LAST = 4,
};

struct point { /* the first bytes of a key, filled with zeros: never out of order */
    uint64_t word[WORDS];
};

struct store_hull {
    struct point low, high;
};

struct live_file {
    struct store_file file;
    struct list link, open_link;
    uint64_t number;
    struct buf first, last;
    unsigned readers;
    bool is_deleted;
};

struct store_map {
    char *dir;
    struct store_tables *tables;
    pthread_mutex_t hulls_mutex; /* writers take it, so never held while a file is read */
    struct store_hulls filling, full;
    pthread_mutex_t files_mutex; /* guards the rest */
    struct list files;
    struct list idle; /* open without a reader, the oldest first */
    size_t idle_count;
    size_t removed_count; /* deleted, but with readers */
    unsigned level0;      /* atomic */
    bool is_useless;
    bool has_manifest; /* only used by the thread that writes the manifest */
};

/* ---- hulls ---- */

static inline uint64_t word_at(struct slice key, size_t at)
{
    uint64_t word = 0;
    if (at + 8 <= key.len) {
        return get_u64(key.data + at);
    }
    if (at < key.len && key.len >= 8) {
        return get_u64(key.data + key.len - 8) << 8 * (at + 8 - key.len);
    }
    for (size_t i = at; i < key.len; i++) {
        word |= (uint64_t)key.data[i] << (56 - 8 * (i - at));
    }
    return word;
}

static inline struct point point_of(struct slice key)
{
    return (struct point){{word_at(key, 0), word_at(key, 8), word_at(key, 16)}};
}

static bool is_below(const struct point *a, const struct point *b)
{
    int i = 0;
    while (i < WORDS - 1 && a->word[i] == b->word[i]) {
        i++;
    }
    return a->word[i] < b->word[i];
}

/* By nine bytes, which in the state store name an index of a table. */
static bool is_alike(const struct point *a, const struct point *b)
{
    return a->word[0] == b->word[0] && a->word[1] >> 56 == b->word[1] >> 56;
}

/* The place of the hull that is alike, or where it belongs. */
static size_t place_of(const struct store_hulls *hs, const struct point *p)
{
    size_t from = 0, to = hs->count;
    for (size_t i = hs->last; from < to; i = (from + to) / 2) {
        if (is_alike(&hs->at[i].low, p)) {
            return i;
        }
        if (is_below(&hs->at[i].low, p)) {
            from = i + 1;
        } else {
            to = i;
        }
    }
    return from;
}

static void widen(struct store_hulls *hs, const struct point *low, const struct point *high)
{
    size_t i = place_of(hs, low);
    if (i == hs->count || !is_alike(&hs->at[i].low, low)) {
        if (hs->count == HULLS_MAX) {
            hs->is_all = true;
            return;
        }
        if (hs->count == hs->capacity) {
            hs->capacity = hs->capacity != 0 ? 2 * hs->capacity : 16;
            hs->at = mem_realloc(hs->at, hs->capacity * sizeof *hs->at);
        }
        memmove(hs->at + i + 1, hs->at + i, (hs->count++ - i) * sizeof *hs->at);
        hs->at[i] = (struct store_hull){*low, *high};
    }
    if (is_below(low, &hs->at[i].low)) {
        hs->at[i].low = *low;
    }
    if (is_below(&hs->at[i].high, high)) {
        hs->at[i].high = *high;
    }
    hs->last = i;
}

static void widen_by_all(struct store_hulls *hs, const struct store_hulls *by)
{
    hs->is_all |= by->is_all;
    for (size_t i = 0; i < by->count; i++) {
        widen(hs, &by->at[i].low, &by->at[i].high);
    }
}

void store_hulls_add(struct store_hulls *hs, struct slice key)
{
    struct point p = point_of(key);
    struct point *high = hs->count > 0 ? &hs->at[hs->last].high : NULL;
    if (high != NULL && is_alike(high, &p) && !is_below(&p, high)) { /* as in a load */
        high->word[1] = p.word[1]; /* as a whole it would be read before it has been stored */
        high->word[2] = p.word[2];
    } else {
        widen(hs, &p, &p);
    }
}

void store_hulls_clear(struct store_hulls *hs)
{
    *hs = (struct store_hulls){.at = hs->at, .capacity = hs->capacity};
}

void store_hulls_deinit(struct store_hulls *hs)
{
    mem_free(hs->at);
}

static void lower(struct buf *end, struct slice to)
{
    if (slice_cmp(to, buf_slice(end)) < 0) {
        buf_clear(end);
        buf_put_slice(end, to);
    }
}

static void end_before_hulls(const struct store_hulls *hs, struct slice start, struct buf *end)
{
    struct point p = point_of(start);
    size_t i = place_of(hs, &p);
    i += i < hs->count && is_below(&hs->at[i].high, &p);
    if (hs->is_all) {
        buf_clear(end);
    } else if (i < hs->count) {
        uint8_t bytes[8 * WORDS];
        size_t len = sizeof bytes;
        for (size_t w = 0; w < WORDS; w++) {
            set_u64(bytes + 8 * w, hs->at[i].low.word[w]);
        }
        while (len > 0 && bytes[len - 1] == 0) { /* the key may have been shorter */
            len--;
        }
        lower(end, slice_make(bytes, len));
    }
}

void store_map_written(struct store_map *m, const struct store_hulls *keys)
{
    pthread_mutex_lock(&m->hulls_mutex);
    widen_by_all(&m->filling, keys);
    pthread_mutex_unlock(&m->hulls_mutex);
}

void store_map_memtable_full(struct store_map *m)
{
    pthread_mutex_lock(&m->hulls_mutex);
    widen_by_all(&m->full, &m->filling);
    store_hulls_clear(&m->filling);
    pthread_mutex_unlock(&m->hulls_mutex);
}

void store_map_memtable_gone(struct store_map *m)
{
    pthread_mutex_lock(&m->hulls_mutex);
    store_hulls_clear(&m->full);
    pthread_mutex_unlock(&m->hulls_mutex);
}

/* ---- files ---- */

static void leave_idle(struct store_map *m, struct live_file *f)
{
    if (f->readers == 0 && f->file.table.tables != NULL) {
        list_unlink(&f->open_link);
        m->idle_count--;
    }
}

static void file_close(struct live_file *f)
{
    store_table_close(&f->file.table);
    buf_deinit(&f->file.index);
    if (f->is_deleted) {
        buf_deinit(&f->first);
        buf_deinit(&f->last);
        mem_free(f);
    }
}

static void file_delete(struct store_map *m, struct live_file *f)
{
    list_unlink(&f->link);
    f->is_deleted = true;
    if (f->readers == 0) {
        leave_idle(m, f);
        file_close(f);
    } else {
        m->removed_count++;
    }
}

static bool file_take(struct store_map *m, struct live_file *f)
{
    leave_idle(m, f);
    if (f->file.table.tables == NULL) {
        char *path = mem_printf("%s/%06llu.ldb", m->dir, (unsigned long long)f->number);
        int error = store_table_open(m->tables, path, &f->file.table);
        mem_free(path);
        if (error != 0 || !store_table_index(&f->file.table, &f->file.index)) {
            file_close(f);
            return false;
        }
    }
    f->readers++;
    return true;
}

void store_map_give_back(struct store_map *m, struct store_files *files)
{
    pthread_mutex_lock(&m->files_mutex);
    while (files->count != 0) {
        struct live_file *f = CONTAINER_OF(files->at[--files->count], struct live_file, file);
        if (--f->readers == 0 && f->is_deleted) {
            m->removed_count--;
            file_close(f);
        } else if (f->readers == 0) {
            list_push_back(&m->idle, &f->open_link);
            m->idle_count++;
        }
    }
    for (; m->idle_count > OPEN_MAX; m->idle_count--) {
        file_close(LIST_ITEM(list_pop_front(&m->idle), struct live_file, open_link));
    }
    pthread_mutex_unlock(&m->files_mutex);
}

/* Those that meet the range and begin first; the range ends where one more would begin. */
static size_t choose(struct store_map *m, struct slice start, struct buf *end,
                     struct live_file *out[STORE_FILES_MAX + 1])
{
    size_t count = 0;
    LIST_FOREACH(it, &m->files)
    {
        struct live_file *f = LIST_ITEM(it, struct live_file, link);
        struct slice first = buf_slice(&f->first);
        if (slice_cmp(buf_slice(&f->last), start) < 0 || slice_cmp(first, buf_slice(end)) >= 0) {
            continue;
        }
        size_t i = count++;
        for (; i > 0 && slice_cmp(first, buf_slice(&out[i - 1]->first)) < 0; i--) {
            out[i] = out[i - 1];
        }
        out[i] = f;
        /* A walk may end at any key, so few are opened that it has not come to. */
        if (count > STORE_FILES_MAX ||
            (count > 1 && slice_cmp(buf_slice(&out[count - 2]->first), start) > 0)) {
            lower(end, buf_slice(&out[--count]->first));
        }
    }
    return count;
}

bool store_map_take(struct store_map *m, struct slice start, struct buf *end,
                    struct store_files *out)
{
    /* In this order: keys move from memtables to files. */
    pthread_mutex_lock(&m->hulls_mutex);
    end_before_hulls(&m->filling, start, end);
    end_before_hulls(&m->full, start, end);
    pthread_mutex_unlock(&m->hulls_mutex);
    pthread_mutex_lock(&m->files_mutex);
    struct live_file *chosen[STORE_FILES_MAX + 1];
    size_t count = choose(m, start, end, chosen);
    bool ok = !m->is_useless && slice_cmp(start, buf_slice(end)) < 0;
    for (out->count = 0; ok && out->count < count; out->count += ok) {
        out->at[out->count] = &chosen[out->count]->file;
        ok = file_take(m, chosen[out->count]);
    }
    pthread_mutex_unlock(&m->files_mutex);
    return ok;
}

/* ---- the manifest ---- */

static bool read_added(struct store_map *m, struct reader *r)
{
    __atomic_fetch_add(&m->level0, read_varint(r) == 0, __ATOMIC_RELAXED);
    uint64_t number = read_varint(r);
    read_varint(r);
    struct slice first = read_bytes(r), last = read_bytes(r);
    if (first.len < STORE_KEY_TAG || last.len < STORE_KEY_TAG) {
        return false;
    }
    struct live_file *f = MEM_NEW(struct live_file);
    f->number = number;
    buf_put(&f->first, first.data, first.len - STORE_KEY_TAG);
    buf_put(&f->last, last.data, last.len - STORE_KEY_TAG);
    list_push_back(&m->files, &f->link);
    return true;
}

static bool read_deleted(struct store_map *m, struct reader *r)
{
    __atomic_fetch_sub(&m->level0, read_varint(r) == 0, __ATOMIC_RELAXED);
    uint64_t number = read_varint(r);
    for (struct list *it = m->files.prev; it != &m->files; it = it->prev) { /* most die young */
        if (LIST_ITEM(it, struct live_file, link)->number == number) {
            file_delete(m, LIST_ITEM(it, struct live_file, link));
            return true;
        }
    }
    return false;
}

static bool read_field(struct store_map *m, struct reader *r)
{
    switch (read_varint(r)) {
    case 1:
        read_bytes(r);
        return true;
    case 2:
    case 3:
    case 4:
    case 9:
        read_varint(r);
        return true;
    case 5:
        read_varint(r);
        read_bytes(r);
        return true;
    case 6:
        return read_deleted(m, r);
    case 7:
        return read_added(m, r);
    default:
        return false;
    }
}

void store_map_manifest(struct store_map *m, uint64_t offset, struct slice bytes)
{
    struct buf fields = {0};
    struct reader r;
    bool is_known = offset == 0 && m->has_manifest;
    m->has_manifest = true;
    for (reader_init(&r, bytes); reader_ok(&r) && reader_left(&r) != 0;) {
        size_t room = LOG_BLOCK - (offset + bytes.len - reader_left(&r)) % LOG_BLOCK;
        struct slice head = read_raw(&r, room < LOG_HEAD ? room : LOG_HEAD);
        if (head.len == LOG_HEAD) {
            buf_put_slice(&fields, read_raw(&r, head.data[4] | (size_t)head.data[5] << 8));
            if (is_known && (head.data[6] == LOG_WHOLE || head.data[6] == LOG_LAST)) {
                is_known = false;
                buf_clear(&fields);
            }
        }
    }
    bool ok = reader_ok(&r);
    pthread_mutex_lock(&m->files_mutex);
    for (reader_init(&r, buf_slice(&fields)); ok && reader_left(&r) != 0;) {
        ok = read_field(m, &r) && reader_ok(&r);
    }
    m->is_useless |= !ok;
    pthread_mutex_unlock(&m->files_mutex);
    buf_deinit(&fields);
}

unsigned store_map_level0(const struct store_map *m)
{
    return __atomic_load_n(&m->level0, __ATOMIC_RELAXED);
}

bool store_map_reads_removed(struct store_map *m)
{
    pthread_mutex_lock(&m->files_mutex);
    bool reads = m->removed_count > 0 || m->is_useless;
    pthread_mutex_unlock(&m->files_mutex);
    return reads;
}

/* ---- life ---- */

struct store_map *store_map_create(const char *dir, struct store_tables *tables)
{
    struct store_map *m = MEM_NEW(struct store_map);
    m->dir = mem_strdup(dir);
    m->tables = tables;
    pthread_mutex_init(&m->hulls_mutex, NULL);
    pthread_mutex_init(&m->files_mutex, NULL);
    list_head_init(&m->files);
    list_head_init(&m->idle);
    return m;
}

void store_map_destroy(struct store_map *m)
{
    LIST_FOREACH_SAFE(it, tmp, &m->files)
    {
        file_delete(m, LIST_ITEM(it, struct live_file, link));
    }
    store_hulls_deinit(&m->filling);
    store_hulls_deinit(&m->full);
    pthread_mutex_destroy(&m->hulls_mutex);
    pthread_mutex_destroy(&m->files_mutex);
    mem_free(m->dir);
    mem_free(m);
}
