/*
 * Holes, patches and the scrubbing of tables, against a model. Every read is right, or fails at a
 * hole that it has touched. After all patches, every key is right and no file is damaged.
 *
 * SEEDS=N runs the random histories of more seeds.
 */
#include "base/disk/damage.h"
#include "base/disk/encryption.h"
#include "base/disk_sync.h"
#include "base/log.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "base/store/holes.h"
#include "base/store/range.h"
#include "base/store/scrub.h"
#include "base/store/sizes.h"
#include "base/store_hot.h"
#include "cmocka_all.h"
#include "simulated/mem_damage.h"
#include "simulated/store_mem.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { KEYS = 1200, KEY_BYTES = 6, VALUE_BYTES = 120, PAGE = 4096, FOOTER = 48, VIEWS = 3 };
enum { STEPS = 250, STAGE = 7 };

struct model {
    uint32_t version[KEYS]; /* 0: absent */
};

struct view {
    struct store_snapshot *snapshot; /* NULL: the present */
    struct model model;
};

static struct {
    struct arena *arena;
    const char *top, *dir;
    off_t header; /* of an encrypted file */
    struct store_options options;
    struct mem_disk *disk; /* NULL: LevelDB */
    struct store *store;
    struct view now, views[VIEWS];
    uint32_t writes;
    struct rng rng;
    bool is_racing; /* Another thread may close a hole at any time. */
} w;

/* ---- a sector that cannot be read ---- */

static struct {
    _Atomic ino_t inode;
    _Atomic uint64_t offset;
    atomic_int failures; /* that are left */
    int fd;              /* It keeps the inode from being used again. */
} bad = {.fd = -1};
static atomic_bool is_outage; /* All reads fail. */

static bool fails(int fd, uint64_t offset, size_t len)
{
    struct stat info;
    return is_outage || (bad.failures > 0 && offset <= bad.offset && bad.offset < offset + len &&
                         fstat(fd, &info) == 0 && info.st_ino == bad.inode && bad.failures-- > 0);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names. */
__typeof__(disk_read) __real_disk_read, __wrap_disk_read;
__typeof__(disk_read) __real_disk_read_direct, __wrap_disk_read_direct;

int __wrap_disk_read(int fd, uint64_t offset, size_t len, uint8_t *out)
{
    return fails(fd, offset, len) ? EIO : __real_disk_read(fd, offset, len, out);
}

int __wrap_disk_read_direct(int fd, uint64_t offset, size_t len, uint8_t *out)
{
    return fails(fd, offset, len) ? EIO : __real_disk_read_direct(fd, offset, len, out);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* Takes the descriptor, which may be -1. */
static void fail_reads(int fd, off_t offset, int failures)
{
    struct stat info = {0};
    bad.failures = 0;
    if (bad.fd >= 0) {
        close(bad.fd);
    }
    bad.fd = fd;
    assert_true(fd < 0 || fstat(fd, &info) == 0);
    bad.inode = info.st_ino;
    bad.offset = (uint64_t)offset;
    bad.failures = failures;
}

/* ---- keys and values ---- */

struct text {
    char bytes[VALUE_BYTES + 1];
};

static struct text key_of(int i)
{
    struct text t;
    (void)snprintf(t.bytes, sizeof(t.bytes), "k%05d", i);
    return t;
}
#define KEY(i) slice_str(key_of(i).bytes)

static struct text value_of(int i, uint32_t version)
{
    struct text t;
    (void)snprintf(t.bytes, sizeof(t.bytes), "%05u%0*u", (unsigned)i % 100000, VALUE_BYTES - 5,
                   version);
    return t;
}
#define VALUE(i, version) slice_str(value_of(i, version).bytes)

static int below(int limit)
{
    return (int)rng_below(&w.rng, (uint64_t)limit);
}

/* ---- the store and its files ---- */

static glob_t find(const char *pattern)
{
    glob_t found = {0};
    (void)glob(arena_printf(w.arena, "%s%s", w.dir, pattern), 0, NULL, &found);
    return found;
}

static size_t count_files(const char *pattern)
{
    glob_t found = find(pattern);
    size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static void remove_files(const char *pattern)
{
    glob_t found = find(pattern);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        assert_int_equal(remove(found.gl_pathv[i]), 0);
    }
    globfree(&found);
}

static const char *newest_table(void)
{
    glob_t found = find("/*.ldb");
    assert_true(found.gl_pathc > 0);
    const char *path = arena_strdup(w.arena, found.gl_pathv[found.gl_pathc - 1]);
    globfree(&found);
    return path;
}

static off_t size_of(const char *path)
{
    struct stat info;
    return stat(path, &info) == 0 ? info.st_size : 0;
}

/* A negative offset counts from the end. A second call undoes the first. */
static void flip(const char *path, off_t offset)
{
    off_t at = offset < 0 ? size_of(path) + offset : w.header + offset;
    int fd = open(path, O_RDWR | O_CLOEXEC);
    uint8_t byte = 0;
    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= 0x10;
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    close(fd);
}

static void open_store(void)
{
    if (w.disk != NULL) {
        assert_null(store_mem_open(w.disk, "state", &w.store));
        store_allow_holes(w.store);
    } else {
        struct status *st = store_leveldb_open(w.dir, &w.options, &w.store);
        if (status_is(st, STATUS_IO) && bad.failures > 0) {
            /* The sector may have records of range deletions, and a server's start waits for those. */
            status_free(st);
            bad.failures = 0;
            st = store_leveldb_open(w.dir, &w.options, &w.store);
        }
        assert_string_equal(st != NULL ? st->message : "", "");
    }
    store_set_whole_files_bytes(w.store, 64 << 10);
    store_set_sizes(w.store, &(struct store_sizes){.file_divisor = 64, .plain_bytes = 100 << 10});
    store_hot_enable(w.store, 1 << 20, 1);
}

static void drop_view(struct view *v)
{
    store_snapshot_destroy(w.store, v->snapshot);
    v->snapshot = NULL;
}

static void take_view(struct view *v)
{
    drop_view(v);
    *v = (struct view){store_snapshot_create(w.store), w.now.model};
}

static void close_store(void)
{
    for (int i = 0; i < VIEWS; i++) {
        drop_view(&w.views[i]);
    }
    store_close(w.store);
    w.store = NULL;
    SCOPED_ARENA(a);
    struct damage *all = NULL;
    for (size_t i = damage_list(a, &all); i-- > 0;) {
        damage_repaired(all[i].path); /* A new process would know none of them. */
    }
}

static void reopen(void)
{
    close_store();
    open_store();
}

static int set_up(void **state)
{
    (void)state;
    w.options = (struct store_options){.write_buffer_bytes = 64 << 10,
                                       .cache_bytes = 16 << 10,
                                       .bloom = true,
                                       .paranoid = true,
                                       .replayed = true,
                                       .makes_holes = true,
                                       .has_peers = true};
    w.now = (struct view){0};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    is_outage = false;
    close_store();
    mem_disk_destroy(w.disk);
    w.disk = NULL;
    fail_reads(-1, 0, 0);
    remove_files("/*/*");
    remove_files("/*");
    remove_files("");
    return 0;
}

static size_t count_unrepaired(void)
{
    SCOPED_ARENA(a);
    struct damage *all = NULL;
    size_t count = 0;
    for (size_t i = damage_list(a, &all); i-- > 0;) {
        count += all[i].repaired_ms == 0;
    }
    return count;
}

static size_t count_holes(void)
{
    SCOPED_ARENA(a);
    struct store_hole *holes = NULL;
    return store_holes(w.store, a, &holes);
}

static void scrub(size_t step_bytes)
{
    struct store_scrub pass = {0};
    while (!pass.is_done) {
        assert_null(store_scrub_tables(w.store, &pass, step_bytes));
    }
}

/* ---- changes ---- */

/* One key in `deleted` is deleted instead. 0 is none. */
static void write_keys(int from, int to, int stride, int deleted)
{
    struct store_batch *b = store_batch_create(w.store);
    for (int i = from; i < to; i += stride) {
        w.now.model.version[i] = deleted != 0 && below(deleted) == 0 ? 0 : ++w.writes;
        if (w.now.model.version[i] != 0) {
            store_batch_put(b, KEY(i), VALUE(i, w.writes));
        } else {
            store_batch_delete(b, KEY(i));
        }
    }
    assert_null(store_write(w.store, b, w.options.synced));
    store_batch_destroy(b);
}

static void delete_keys(int from, int to)
{
    assert_null(store_delete_range(w.store, KEY(from), KEY(to)));
    memset(&w.now.model.version[from], 0, (size_t)(to - from) * sizeof(uint32_t));
}

static void ingest_keys(int from, int to)
{
    struct store_stage *stage = store_stage_create(w.store, STAGE);
    for (int i = from; i < to; i++) {
        w.now.model.version[i] = i == from || i == to - 1 || below(3) != 0 ? ++w.writes : 0;
        if (w.now.model.version[i] != 0) {
            assert_null(store_stage_add(stage, KEY(i), VALUE(i, w.writes)));
        }
    }
    assert_null(store_stage_cut(stage));
    assert_null(store_ingest(w.store, STAGE, store_stage_count(stage)));
    store_stage_destroy(stage);
    assert_null(store_stage_remove(w.store, STAGE));
}

static void patch(struct slice start, struct slice end)
{
    struct store_batch *b = store_batch_create(w.store);
    for (int i = 0; i < KEYS; i++) {
        uint32_t version = w.now.model.version[i];
        if (version != 0 && slice_cmp(KEY(i), start) >= 0 && slice_cmp(KEY(i), end) < 0) {
            store_batch_put(b, KEY(i), VALUE(i, version));
        }
    }
    assert_null(store_patch(w.store, start, end, b));
    store_batch_destroy(b);
}

static void patch_all(void)
{
    SCOPED_ARENA(a);
    struct store_hole *holes = NULL;
    size_t count = store_holes(w.store, a, &holes);
    for (size_t i = 0; i < count; i++) {
        assert_true(i == 0 || slice_cmp(holes[i - 1].end, holes[i].start) < 0);
        patch(holes[i].start, holes[i].end);
    }
}

/* ---- reads: each returns whether it has succeeded ---- */

static bool judge(const struct view *v, struct status *st, int from, int to)
{
    if (st != NULL) {
        st = status_wrap(st, "a test has read");
        if (!store_is_hole_error(st)) {
            fail_msg("%s", st->message);
        }
        assert_true(v->snapshot != NULL || w.is_racing ||
                    store_has_hole(w.store, KEY(from), KEY(to)));
    }
    return !status_consume(st);
}

static void check_value(const struct view *v, int i, struct slice value)
{
    assert_int_not_equal(v->model.version[i], 0);
    assert_true(slice_eq(value, VALUE(i, v->model.version[i])));
}

static bool get(const struct view *v, int i)
{
    SCOPED_BUF(value);
    bool is_found = false;
    bool is_hidden = store_has_hole(w.store, KEY(i), slice_make(key_of(i).bytes, KEY_BYTES + 1));
    bool is_read = judge(v, store_get(w.store, v->snapshot, KEY(i), &value, &is_found), i, i + 1);
    assert_false(is_read && is_hidden);
    if (is_read && is_found) {
        check_value(v, i, buf_slice(&value));
    }
    assert_true(!is_read || is_found || v->model.version[i] == 0);
    return is_read;
}

struct reading {
    const struct view *view;
    int from, at, step;
    int left; /* of the keys that are there */
};

static struct reading begin_reading(const struct view *v, int from, int to, bool is_forward)
{
    struct reading r = {v, from, is_forward ? from : to - 1, is_forward ? 1 : -1, 0};
    for (int i = from; i < to; i++) {
        r.left += v->model.version[i] != 0;
    }
    return r;
}

static bool take_next(void *ctx, struct slice key, struct slice value)
{
    struct reading *r = ctx;
    assert_true(r->left-- > 0);
    while (r->view->model.version[r->at] == 0) {
        r->at += r->step;
    }
    assert_true(slice_eq(key, KEY(r->at)));
    check_value(r->view, r->at, value);
    r->at += r->step;
    return true;
}

static bool take_any(void *ctx, size_t index, struct slice value)
{
    struct reading *r = ctx;
    check_value(r->view, r->from + (int)index, value);
    r->left--;
    return true;
}

static bool end_reading(const struct reading *r, struct status *st, int to)
{
    bool is_read = judge(r->view, st, r->from, to);
    assert_true(!is_read || r->left == 0);
    return is_read;
}

static bool get_many(int from, int to)
{
    SCOPED_ARENA(a);
    struct slice *keys = arena_alloc(a, (size_t)(to - from) * sizeof(*keys));
    for (int i = from; i < to; i++) {
        keys[i - from] = arena_copy(a, KEY(i));
    }
    struct reading r = begin_reading(&w.now, from, to, true);
    return end_reading(&r, store_get_many(w.store, keys, (size_t)(to - from), take_any, &r), to);
}

static bool walk(int from, int to)
{
    struct reading r = begin_reading(&w.now, from, to, true);
    return end_reading(&r, store_walk(w.store, KEY(from), KEY(to), take_next, &r), to);
}

static bool scan(const struct view *v, int from, int to, bool is_forward)
{
    struct reading r = begin_reading(v, from, to, is_forward);
    struct store_iter *it = v == &w.now ? store_hot_iter(w.store, KEY(from), KEY(to)) : NULL;
    it = it != NULL ? it : store_iter_create(w.store, v->snapshot);
    store_iter_begin_at(it, KEY(from));
    store_iter_end_at(it, KEY(to));
    is_forward ? store_iter_seek(it, KEY(from)) : store_iter_seek_prev(it, KEY(to));
    while (store_iter_valid(it) && slice_cmp(store_iter_key(it), KEY(from)) >= 0 &&
           slice_cmp(store_iter_key(it), KEY(to)) < 0) {
        take_next(&r, store_iter_key(it), store_iter_value(it));
        is_forward ? store_iter_next(it) : store_iter_prev(it);
    }
    return end_reading(&r, store_iter_close(it, NULL), to);
}

static void expect_healthy(void)
{
    scrub(SIZE_MAX);
    assert_int_equal(count_holes(), 0);
    assert_false(store_has_unsynced_patches(w.store));
    struct damage *all = NULL;
    for (size_t i = damage_list(w.arena, &all); i-- > 0;) {
        if (all[i].repaired_ms == 0) {
            fail_msg("%s of %ld bytes is still listed: %s", all[i].path, (long)size_of(all[i].path),
                     all[i].what);
        }
    }
    assert_int_equal(count_files("/damaged/*"), 0);
    assert_true(scan(&w.now, 0, KEYS, true) && scan(&w.now, 0, KEYS, false));
    assert_true(walk(0, KEYS) && get_many(0, KEYS));
}

/* A rewrite may find further damage in its file. */
static void heal(void)
{
    scrub(SIZE_MAX);
    int rounds = 0;
    do {
        assert_true(rounds++ < 5);
        patch_all();
        assert_null(store_sync_patches(w.store));
        assert_null(store_reclaim(w.store));
    } while (count_holes() > 0);
    expect_healthy();
    reopen();
    expect_healthy();
}

/* ---- single cases ---- */

/* An older value of each key lies below one table with the present ones. Returns that table. */
static const char *fill(void)
{
    w.options.write_buffer_bytes = 1 << 20;
    open_store();
    store_set_whole_files_bytes(w.store, STORE_WHOLE_FILES_NEVER);
    for (int i = 0; i < 2; i++) {
        write_keys(0, KEYS, 1, 0);
        assert_null(store_flush(w.store));
    }
    reopen();
    return newest_table();
}

enum { MIDDLE = KEYS / 2 * (VALUE_BYTES + 13) }; /* an offset near that of the middle key */

static void a_bad_block_hides_only_its_keys(void **state)
{
    (void)state;
    flip(fill(), MIDDLE);
    assert_false(scan(&w.now, 0, KEYS, true));
    assert_int_equal(count_holes(), 1);
    assert_int_equal(count_unrepaired(), 1);
    int hidden = 0;
    int first = 0;
    for (int i = KEYS; i-- > 0;) {
        first = get(&w.now, i) ? first : i;
        hidden += first == i;
    }
    assert_in_range(hidden, 20, 40);
    assert_true(scan(&w.now, 0, first - 1, true) && scan(&w.now, 0, first - 1, false));
    assert_true(scan(&w.now, first + hidden + 1, KEYS, false) && walk(first + hidden + 1, KEYS));
    assert_false(walk(0, KEYS) || get_many(0, KEYS) || scan(&w.now, 0, KEYS, false));
    assert_true(store_range_is_large(w.store, KEY(first), KEY(first + 1)));

    write_keys(first, first + 1, 1, 0);
    take_view(&w.views[0]);
    patch_all();
    assert_true(store_has_unsynced_patches(w.store));
    assert_true(scan(&w.now, 0, KEYS, true));
    assert_null(store_sync_patches(w.store));
    assert_false(get(&w.views[0], first));
    assert_true(get(&w.views[0], 0));
    expect_healthy();
}

/* The block lies just behind the bound, where the iterator looks. */
static void an_iterator_ends_before_a_new_hole(void **state)
{
    (void)state;
    flip(fill(), MIDDLE);
    for (int direction = 0; direction < 2; direction++) {
        assert_int_equal(count_holes(), 0);
        for (int i = 0; count_holes() == 0; i++) {
            int edge = direction == 0 ? KEYS / 2 - 100 + i : KEYS / 2 + 100 - i;
            (void)scan(&w.now, edge - 5, edge + 5, direction == 0);
        }
        close_store();
        flip(newest_table(), MIDDLE);
        open_store();
        flip(newest_table(), MIDDLE);
    }
}

static void a_compaction_goes_on_and_keeps_the_file(void **state)
{
    (void)state;
    const char *table = fill();
    flip(table, MIDDLE);
    store_compact(w.store, (struct slice){0}, (struct slice){0});
    write_keys(0, 10, 1, 0);
    assert_int_equal(size_of(table), 0);
    w.options.makes_holes = false; /* A store that has holes makes further ones. */
    reopen();
    assert_int_equal(count_files("/damaged/*"), 1);
    assert_false(scan(&w.now, 0, KEYS, true));
    patch_all();
    reopen();
    assert_int_equal(count_holes(), 1);
    heal();
}

static void a_good_copy_closes_the_hole(void **state)
{
    (void)state;
    const char *table = fill();
    flip(table, MIDDLE);
    assert_false(walk(0, KEYS));
    reopen();
    assert_int_equal(count_holes(), 1);
    close_store();
    flip(table, MIDDLE);
    open_store();
    assert_null(store_reclaim(w.store));
    expect_healthy();
}

static void a_start_leaves_room_for_a_good_copy(void **state)
{
    (void)state;
    const char *table = fill();
    flip(table, MIDDLE);
    damage_spare(true);
    store_compact(w.store, (struct slice){0}, (struct slice){0});
    assert_int_equal(count_holes(), 1);
    close_store();
    damage_spare(false);
    assert_true(size_of(table) > 0);
    flip(table, MIDDLE);
    open_store();
    assert_null(store_reclaim(w.store));
    expect_healthy();
}

/* The process ends before the manifest has the hole. Its patch is in the write-ahead log. */
static void an_unsynced_patch_brings_its_hole_back(void **state)
{
    (void)state;
    const char *table = fill();
    close_store();
    flip(table, MIDDLE);
    pid_t child = fork();
    if (child == 0) {
        open_store();
        (void)walk(0, KEYS);
        patch_all();
        _exit(count_holes() != 0);
    }
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    if (size_of(table) != 0) {
        flip(table, MIDDLE);
    }
    open_store();
    assert_int_equal(count_holes(), 1);
    heal();
}

static void a_read_is_tried_twice(void **state)
{
    (void)state;
    const char *table = fill();
    fail_reads(open(table, O_RDONLY | O_CLOEXEC), w.header + MIDDLE, 1);
    assert_true(scan(&w.now, 0, KEYS, true));
    assert_int_equal(bad.failures, 0);
    bad.failures = 1;
    expect_healthy();
    bad.failures = INT32_MAX;
    assert_false(scan(&w.now, 0, KEYS, true));
    assert_int_equal(count_holes(), 1);
    heal();
}

/* A flush goes on meanwhile, and a compaction waits. */
static void an_outage_ends_by_itself(void **state)
{
    (void)state;
    const char *table = fill();
    is_outage = true;
    assert_false(scan(&w.now, 0, KEYS, true));
    scrub(SIZE_MAX);
    write_keys(0, KEYS, 3, 2);
    store_compact(w.store, (struct slice){0}, (struct slice){0});
    assert_true(store_awaits_reads(w.store) && size_of(table) > 0);
    is_outage = false;
    assert_null(store_reclaim(w.store));
    assert_true(store_recoveries(w.store) > 0);
    expect_healthy();
}

/* Deletions before and after the loss must outlive the compactions, and so must a deleted range. */
static void a_compacted_block_comes_back(void **state)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        tear_down(state);
        set_up(state);
        const char *table = fill();
        write_keys(0, KEYS, 5, 1);
        flip(table, MIDDLE);
        store_compact(w.store, (struct slice){0}, (struct slice){0});
        write_keys(1, KEYS, 5, 2);
        delete_keys(KEYS / 2, KEYS / 2 + 3);
        assert_null(store_sync_patches(w.store));
        store_compact(w.store, (struct slice){0}, (struct slice){0});
        assert_true(size_of(table) == 0 && count_holes() > 0);
        if (restarts > 0) {
            reopen();
        }
        flip(arena_printf(w.arena, "%s/damaged%s", w.dir, strrchr(table, '/')), MIDDLE);
        assert_null(store_reclaim(w.store));
        expect_healthy();
    }
}

static void a_bad_filter_needs_no_hole(void **state)
{
    (void)state;
    const char *table = fill();
    close_store();
    flip(table, -2000); /* The index takes about 1,200 bytes, and the filter 2,400. */
    open_store();
    assert_true(get_many(0, KEYS));
    assert_null(store_reclaim(w.store));
    assert_int_equal(size_of(table), 0);
    expect_healthy();
}

static void an_index_in_memory_saves_its_file(void **state)
{
    (void)state;
    const char *table = fill();
    assert_true(get(&w.now, 0));
    flip(table, -FOOTER - 10);
    scrub(PAGE);
    assert_null(store_reclaim(w.store));
    assert_int_equal(size_of(table), 0);
    expect_healthy();
}

static void a_missing_table_is_a_hole_only_with_peers(void **state)
{
    (void)state;
    const char *table = fill();
    close_store();
    assert_int_equal(unlink(table), 0);
    w.options.has_peers = false;
    assert_true(status_consume(store_leveldb_open(w.dir, &w.options, &w.store)));
    w.options.has_peers = true;
    open_store();
    assert_true(store_has_hole(w.store, KEY(0), KEY(1)));
    assert_false(store_has_hole(w.store, KEY(KEYS), KEY(KEYS + 1)));
    heal();
}

/* The lost block has the deletion of a record, which would now hide the ingested keys. */
static void a_lost_record_makes_a_hole_of_all(void **state)
{
    (void)state;
    (void)fill();
    delete_keys(100, 200);
    assert_null(store_reclaim(w.store));
    const char *table = newest_table();
    ingest_keys(100, 200);
    close_store();
    flip(table, 10);
    open_store();
    assert_true(store_has_hole(w.store, slice_str("z"), slice_str("zz")));
    patch_all();
    assert_null(store_sync_patches(w.store));
    ingest_keys(100, 200);
    reopen();
    expect_healthy();
}

static void without_holes_a_scrub_only_reports(void **state)
{
    (void)state;
    w.options.makes_holes = w.options.has_peers = false;
    flip(fill(), MIDDLE);
    size_t cached = store_cache_bytes(w.store);
    scrub((size_t)3 * PAGE);
    assert_int_equal(store_cache_bytes(w.store), cached);
    assert_null(store_reclaim(w.store));
    assert_int_equal(count_unrepaired(), 1);
    assert_int_equal(count_holes(), 0);
    write_keys(0, 10, 1, 0);
    store_allow_holes(w.store);
    heal();
}

static void *read_until(void *is_over)
{
    for (int i = 0; !*(atomic_bool *)is_over; i++) {
        assert_true(scan(&w.now, 0, 300, i % 2 == 0));
        (void)(i % 3 == 0   ? walk(0, KEYS)
               : i % 3 == 1 ? get_many(0, KEYS)
                            : scan(&w.now, 0, KEYS, i % 2 == 0));
    }
    return NULL;
}

/* The reader may be in any move when the hole appears, when its block goes, and when it is patched. */
static void a_reader_races_with_damage_and_patches(void **state)
{
    for (int round = 0; round < 4; round++) {
        tear_down(state);
        set_up(state);
        const char *table = fill();
        pthread_t reader;
        atomic_bool is_over = false;
        w.is_racing = true;
        assert_int_equal(pthread_create(&reader, NULL, read_until, &is_over), 0);
        flip(table, MIDDLE);
        scrub(SIZE_MAX);
        if (round % 2 == 0) {
            store_compact(w.store, (struct slice){0}, (struct slice){0});
        }
        patch(KEY(100), KEY(KEYS));
        assert_null(store_sync_patches(w.store));
        is_over = true;
        assert_int_equal(pthread_join(reader, NULL), 0);
        w.is_racing = false;
        expect_healthy();
    }
}

static void a_scrub_repairs_a_table_from_its_mirror(void **state)
{
    (void)state;
    w.options = (struct store_options){
        .synced = true, .paranoid = true, .mirror = arena_printf(w.arena, "%s.mirror", w.dir)};
    const char *table = fill();
    flip(table, MIDDLE);
    scrub(PAGE);
    assert_int_equal(count_unrepaired(), 0);
    close_store();
    remove_files(".mirror/*");
    remove_files(".mirror");
    w.options.mirror = NULL;
    open_store();
    assert_string_equal(newest_table(), table);
    expect_healthy();
}

/* ---- random histories ---- */

static void overwrite(int fd, off_t at, off_t size, bool is_misplaced)
{
    uint8_t page[PAGE] = {0};
    size_t len = (size_t)MIN(size - at, PAGE);
    assert_true(!is_misplaced || pread(fd, page, len, (off_t)below((int)size) / PAGE * PAGE) >= 0);
    assert_int_equal(pwrite(fd, page, len, at), len);
}

static void damage_file(const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    off_t size = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
    off_t at = below(4) == 0 ? size - 1 - below(400) : below((int)size + 1) - 1;
    uint8_t byte = 0;
    switch (at >= 0 && pread(fd, &byte, 1, at) == 1 ? below(8) : -1) {
    case -1: /* A compaction has taken it. */
        break;
    case 0:
    case 1:
        overwrite(fd, at / PAGE * PAGE, size, below(2));
        break;
    case 2:
        assert_int_equal(ftruncate(fd, at), 0);
        break;
    case 3:
        (void)unlink(path);
        break;
    case 4:
        fail_reads(dup(fd), at, INT32_MAX);
        break;
    default:
        byte ^= (uint8_t)(1 << below(8));
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    }
    if (fd >= 0) {
        close(fd);
    }
}

static void damage(int from, int to)
{
    if (w.disk != NULL) {
        store_mem_damage(w.store, KEY(from), KEY(to));
        return;
    }
    glob_t tables = find("/*.ldb");
    store_await_idle(w.store); /* None of them is still being written. */
    bool is_down = below(4) == 0;
    if (is_down) {
        close_store();
    }
    if (tables.gl_pathc > 0) {
        damage_file(tables.gl_pathv[below((int)tables.gl_pathc)]);
    }
    if (is_down) {
        open_store();
    }
    globfree(&tables);
}

static void restart(void)
{
    if (w.disk != NULL) {
        assert_null(store_flush(w.store));
        patch_all();
        mem_disk_crash(w.disk, 50);
    }
    reopen();
}

/* Its users do not ask for its status. */
static void a_hot_iterator_never_fails(void **state)
{
    (void)state;
    enum { FROM = 10, TO = 20 };
    w.disk = mem_disk_create(1);
    open_store();
    write_keys(0, KEYS, 1, 0);
    store_hot_offer(w.store, KEY(FROM), KEY(TO));
    struct store_iter *it = store_hot_iter(w.store, KEY(FROM), KEY(TO));
    ASSERT(it != NULL);
    damage(FROM + 2, FROM + 4);
    struct reading r = begin_reading(&w.now, FROM, TO, true);
    for (store_iter_seek(it, KEY(FROM)); store_iter_valid(it); store_iter_next(it)) {
        take_next(&r, store_iter_key(it), store_iter_value(it));
    }
    assert_true(end_reading(&r, store_iter_close(it, NULL), TO));
    assert_null(store_hot_iter(w.store, KEY(FROM), KEY(TO)));
}

/* Snapshots keep so many values of one key that they span blocks. */
static void write_one_key_often(int i)
{
    take_view(&w.views[0]);
    for (int n = 0; n < 80; n++) {
        write_keys(i, i + 1, 1, 10);
    }
}

static void change(int from, int to)
{
    int choice = below(100);
    if (choice < 44) {
        write_keys(from, below(2) ? to : KEYS, 1 + below(6), 5);
    } else if (choice < 54) {
        assert_null(store_flush(w.store));
    } else if (choice < 57) {
        store_compact(w.store, KEY(from), KEY(to));
    } else if (choice < 60) {
        delete_keys(from, to);
    } else if (choice < 62) {
        ingest_keys(from, to);
    } else if (choice < 65) {
        write_one_key_often(from);
    } else if (choice < 70) {
        take_view(&w.views[below(VIEWS)]);
    } else if (choice < 73) {
        drop_view(&w.views[below(VIEWS)]);
    } else if (choice < 80) {
        damage(from, to);
    } else if (choice < 84) {
        patch(KEY(from), KEY(to));
    } else if (choice < 91) {
        patch_all();
    } else if (choice < 95) {
        assert_null(store_sync_patches(w.store));
    } else if (choice < 97) {
        scrub((size_t)below(8 * PAGE) + 1);
    } else if (choice < 98) {
        assert_null(store_scrub_tables(w.store, &(struct store_scrub){0}, 0));
    } else {
        restart();
    }
}

static void read_range(int from, int to)
{
    const struct view *v = &w.views[below(VIEWS)];
    v = v->snapshot != NULL && below(2) ? v : &w.now;
    (void)get(v, from);
    switch (below(5)) {
    case 0:
        (void)get_many(from, to);
        break;
    case 1:
        (void)walk(from, to);
        break;
    case 2:
        store_hot_offer(w.store, KEY(from), KEY(to));
        (void)scan(&w.now, from, to, below(2));
        break;
    default:
        (void)scan(v, from, to, below(2));
    }
}

static void run_histories(bool is_in_memory)
{
    const char *seeds = getenv("SEEDS");
    for (uint64_t seed = 1; seed <= (seeds != NULL ? strtoull(seeds, NULL, 10) : 3); seed++) {
        print_message("seed %d\n", (int)seed);
        rng_seed(&w.rng, 2 * seed + (w.header != 0));
        tear_down(NULL);
        set_up(NULL);
        w.disk = is_in_memory ? mem_disk_create(seed) : NULL;
        open_store();
        for (int step = 0; step < 3 * STEPS; step++) {
            int from = below(KEYS);
            int to = from + 1 + below(MIN(KEYS - from, 300));
            (step % 3 == 0 ? change : read_range)(from, to);
        }
        heal();
    }
}

static void random_histories_on_disk(void **state)
{
    (void)state;
    run_histories(false);
}

static void random_histories_in_memory(void **state)
{
    (void)state;
    if (w.header == 0) { /* Encryption does not concern this store. */
        run_histories(true);
    }
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_bad_block_hides_only_its_keys),
        CASE(an_iterator_ends_before_a_new_hole),
        CASE(a_hot_iterator_never_fails),
        CASE(a_compaction_goes_on_and_keeps_the_file),
        CASE(a_good_copy_closes_the_hole),
        CASE(a_start_leaves_room_for_a_good_copy),
        CASE(an_unsynced_patch_brings_its_hole_back),
        CASE(a_read_is_tried_twice),
        CASE(an_outage_ends_by_itself),
        CASE(a_compacted_block_comes_back),
        CASE(a_bad_filter_needs_no_hole),
        CASE(an_index_in_memory_saves_its_file),
        CASE(a_missing_table_is_a_hole_only_with_peers),
        CASE(a_lost_record_makes_a_hole_of_all),
        CASE(without_holes_a_scrub_only_reports),
        CASE(a_reader_races_with_damage_and_patches),
        CASE(a_scrub_repairs_a_table_from_its_mirror),
        CASE(random_histories_on_disk),
        CASE(random_histories_in_memory),
    };
    SCOPED_ARENA(a);
    const char *temporary = getenv("TMPDIR");
    w.arena = a;
    w.top =
        mkdtemp(arena_printf(a, "%s/sherd-test-XXXXXX", temporary != NULL ? temporary : "/tmp"));
    ASSERT(w.top != NULL);
    w.dir = arena_printf(a, "%s/state", w.top);
    log_set_level(LOG_ERROR);
    disk_sync_turn_off();
    umask(077);
    int failures = cmocka_run_group_tests_name("plain", tests, NULL, NULL);

    const char *key_file = arena_printf(a, "%s/key_file", w.top);
    FILE *file = fopen(key_file, "we");
    ASSERT(file != NULL && fprintf(file, "%064d", 1) > 0 && fclose(file) == 0);
    assert_null(encryption_open(w.top, key_file));
    assert_null(encryption_rotate());
    w.header = PAGE;
    failures += cmocka_run_group_tests_name("encrypted", tests, NULL, NULL);
    encryption_close();
    w.dir = w.top;
    remove_files("/*");
    return failures + (rmdir(w.top) != 0);
}
