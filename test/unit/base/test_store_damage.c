/*
 * Each file of a small store is damaged in each way, at offsets that cover all its fields. The store
 * must then be refused with its files unchanged, or show only right values. What a power failure
 * leaves must never be refused. With a mirror, the store must have all keys as long as each part of a
 * file is intact in one copy.
 */
#include "base/disk/damage.h"
#include "base/disk/encryption.h"
#include "base/disk/small_file.h"
#include "base/disk_sync.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "base/store/inspect.h"
#include "base/store/mirror.h"
#include "base/store/scrub.h"
#include "base/store/sizes.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cmocka.h>

enum { KEYS = 120, LOGGED = 6, VALUE_BYTES = 200, SECTOR = 512, PAGE = 4096, FILES_MAX = 16 };
enum { REFUSED = -1, UNREADABLE = -2 };
#define KEY(i) slice_make((uint8_t[]){'k', (uint8_t)(i)}, 2)

struct file {
    const char *path;
    struct slice bytes;
};

struct image {
    struct file files[FILES_MAX];
    size_t count;
};

static struct {
    struct arena *arena;
    const char *top, *dir, *mirror;
    bool is_mirrored;
    size_t header; /* of each file */
    struct store_options options;
    struct store *store;
    struct image good;
    size_t last_record; /* its offset in the log */
    int bad_fd;         /* keeps the number of the following inode from being used again */
    _Atomic ino_t bad_inode;
    off_t bad_offset; /* in that file, which cannot be read there */
} w;

/* ---- unreadable sectors ---- */

static bool meets_bad_sector(int fd, off_t at, size_t len)
{
    struct stat info;
    bool is_bad = w.bad_inode != 0 && fstat(fd, &info) == 0 && info.st_ino == w.bad_inode &&
                  at <= w.bad_offset && w.bad_offset < at + (off_t)len;
    errno = EIO;
    return is_bad;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
ssize_t __real_pread(int fd, void *out, size_t len, off_t at);
ssize_t __real_preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags);
ssize_t __wrap_pread(int fd, void *out, size_t len, off_t at);
ssize_t __wrap_preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags);

ssize_t __wrap_pread(int fd, void *out, size_t len, off_t at)
{
    return meets_bad_sector(fd, at, len) ? -1 : __real_pread(fd, out, len, at);
}

ssize_t __wrap_preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags)
{
    return meets_bad_sector(fd, at, parts->iov_len) ? -1
                                                    : __real_preadv2(fd, parts, count, at, flags);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */

/* ---- files ---- */

static struct image read_image(struct arena *a)
{
    struct image image = {0};
    glob_t found = {0};
    (void)glob(arena_printf(a, "%s/*", w.mirror), 0, NULL, &found);
    (void)glob(arena_printf(a, "%s/[0CM]*", w.dir), GLOB_APPEND, NULL, &found);
    assert_true(found.gl_pathc <= FILES_MAX);
    for (; image.count < found.gl_pathc; image.count++) {
        static uint8_t bytes[1 << 18];
        const char *path = arena_strdup(a, found.gl_pathv[image.count]);
        FILE *f = fopen(path, "re");
        ASSERT(f != NULL);
        size_t size = fread(bytes, 1, sizeof(bytes), f);
        assert_int_equal(fclose(f), 0);
        image.files[image.count] = (struct file){path, arena_copy(a, slice_make(bytes, size))};
    }
    globfree(&found);
    return image;
}

static void write_at(const char *path, const char *mode, size_t at, struct slice bytes)
{
    FILE *f = fopen(path, mode);
    ASSERT(f != NULL);
    assert_int_equal(fseek(f, (long)at, SEEK_SET), 0);
    assert_true(bytes.len == 0 || fwrite(bytes.data, bytes.len, 1, f) == 1);
    assert_int_equal(fclose(f), 0);
}

static void remove_all(const char *dir)
{
    SCOPED_ARENA(a);
    glob_t found = {0};
    (void)glob(arena_printf(a, "%s/*", dir), 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        assert_int_equal(remove(found.gl_pathv[i]), 0);
    }
    globfree(&found);
}

/* The newest one whose name has that part, an original before a copy. */
static const struct file *file_of(const struct image *image, const char *part)
{
    const struct file *f = image->files + image->count;
    do {
        ASSERT(f > image->files);
    } while (strstr(strrchr((--f)->path, '/'), part) == NULL);
    return f;
}

static void flip(const struct file *f, size_t at, size_t bit)
{
    uint8_t byte = (uint8_t)(f->bytes.data[at] ^ 1U << bit % 8);
    write_at(f->path, "r+e", at, slice_make(&byte, 1));
}

/* Up to the end of the sector. */
static void zero(const struct file *f, size_t at)
{
    static const uint8_t zeros[SECTOR];
    write_at(f->path, "r+e", at, slice_make(zeros, MIN(SECTOR - at % SECTOR, f->bytes.len - at)));
}

static void cut(const struct file *f, size_t at)
{
    assert_int_equal(truncate(f->path, (off_t)at), 0);
}

static void spoil(const struct file *f, size_t at)
{
    struct stat info;
    w.bad_fd = open(f->path, O_RDONLY | O_CLOEXEC);
    ASSERT(w.bad_fd >= 0);
    assert_int_equal(fstat(w.bad_fd, &info), 0);
    w.bad_offset = (off_t)at;
    w.bad_inode = info.st_ino;
}

static void replace_disk(void)
{
    if (w.bad_inode != 0) {
        w.bad_inode = 0;
        assert_int_equal(close(w.bad_fd), 0);
    }
}

/* The first page of the content lands in the page of that offset. */
static void misplace(const struct file *f, size_t at)
{
    at -= at % PAGE;
    size_t len = MIN(PAGE, MIN(f->bytes.len - at, f->bytes.len - w.header));
    write_at(f->path, "r+e", at, slice_make(f->bytes.data + w.header, len));
}

static void flip_one(const struct file *f, size_t at)
{
    flip(f, at, at);
}

static void (*const kinds[])(const struct file *f, size_t at) = {flip_one, zero, cut, spoil,
                                                                 misplace};
enum { KINDS = sizeof(kinds) / sizeof(kinds[0]) };

static bool is_in(const struct file *f, const char *dir)
{
    return slice_has_prefix(slice_str(f->path), slice_str(dir));
}

static void put_back(const struct image *image, const char *dir)
{
    remove_all(dir);
    for (const struct file *f = image->files; f < image->files + image->count; f++) {
        if (is_in(f, dir)) {
            write_at(f->path, "we", 0, f->bytes);
        }
    }
}

static int64_t findings(void)
{
    return metric_value(metric_counter("sherd_damaged_files_total", NULL,
                                       "Files in which this node has found damage"));
}

static void expect_all_repaired(void)
{
    SCOPED_ARENA(a);
    struct damage *all = NULL;
    for (size_t count = damage_list(a, &all); count > 0; count--) {
        assert_string_equal(all[count - 1].repaired_ms != 0 ? "" : all[count - 1].path, "");
    }
}

/* ---- the store ---- */

static void put(unsigned from, unsigned to, char letter, size_t bytes, bool sync)
{
    SCOPED_BUF(value);
    memset(buf_extend(&value, bytes), letter, bytes);
    struct store_batch *b = store_batch_create(w.store);
    for (unsigned i = from; i < to; i++) {
        store_batch_put(b, KEY(i), buf_slice(&value));
    }
    assert_null(store_write(w.store, b, sync));
    store_batch_destroy(b);
}

/* One table has old values, and another one the new ones. The log has LOGGED further keys. */
static void fill(bool is_synced, size_t last_value_bytes)
{
    remove_all(w.dir);
    remove_all(w.mirror);
    w.options = (struct store_options){.paranoid = true,
                                       .bloom = true,
                                       .synced = is_synced,
                                       .replayed = !is_synced,
                                       .mirror = w.is_mirrored ? w.mirror : NULL};
    assert_null(store_leveldb_open(w.dir, &w.options, &w.store));
    for (const char *letter = "on"; *letter != '\0'; letter++) {
        put(0, KEYS, *letter, VALUE_BYTES, true);
        assert_null(is_synced ? store_flush(w.store) : NULL);
    }
    for (unsigned i = KEYS; i < KEYS + LOGGED - 1; i++) {
        put(i, i + 1, 'n', VALUE_BYTES, is_synced);
    }
    store_await_idle(w.store);
    w.good = read_image(w.arena);
    w.last_record = file_of(&w.good, ".log")->bytes.len;
    put(KEYS + LOGGED - 1, KEYS + LOGGED, 'n', last_value_bytes, is_synced);
    store_close(w.store);
    w.good = read_image(w.arena);
    w.options.must_exist = true;
}

/* An iterator may end early with an error, but may not leave out a key or show an old value. */
static int scan(bool is_forward)
{
    struct store_iter *it = store_iter_create(w.store, NULL);
    int count = 0;
    (is_forward ? store_iter_seek : store_iter_seek_prev)(it, KEY(is_forward ? 0 : KEYS));
    for (; store_iter_valid(it); (is_forward ? store_iter_next : store_iter_prev)(it), count++) {
        assert_int_equal(store_iter_key(it).data[1], is_forward ? count : KEYS - 1 - count);
        assert_int_equal(store_iter_value(it).data[0], 'n');
    }
    if (status_consume(store_iter_close(it, NULL))) {
        return UNREADABLE;
    }
    assert_true(count >= KEYS);
    return count - KEYS;
}

static int read_keys(void)
{
    SCOPED_BUF(value);
    for (unsigned i = 0; i < KEYS; i += 10) {
        bool is_found = false;
        struct status *st = store_get(w.store, NULL, KEY(i), &value, &is_found);
        assert_true(status_consume(st) || (is_found && value.data[0] == 'n'));
    }
    (void)scan(false);
    return scan(true);
}

/* One scrub repairs all that is left, so a second one finds nothing. */
static void scrub(void)
{
    assert_null(store_scrub_logs(w.store));
    int64_t before = findings();
    assert_null(store_scrub_logs(w.store));
    assert_int_equal(findings(), before);
    expect_all_repaired();
}

/* Returns how many of the logged keys the store has, or one of the two failures. Restores the files. */
static int outcome(void)
{
    SCOPED_ARENA(a);
    struct image before = read_image(a);
    bool is_refused = status_consume(store_inspect(w.dir, &w.options, NULL));
    struct status *st = store_leveldb_open(w.dir, &w.options, &w.store);
    int result = REFUSED;
    assert_true(is_refused ? status_is(st, STATUS_CORRUPT) : st == NULL);
    if (status_consume(st)) {
        struct image after = read_image(a);
        assert_int_equal(after.count, before.count);
        for (size_t i = 0; i < after.count; i++) {
            assert_true(slice_eq(after.files[i].bytes, before.files[i].bytes));
        }
    } else {
        result = read_keys();
        if (w.is_mirrored) {
            scrub();
        }
        store_close(w.store);
    }
    replace_disk();
    put_back(&w.good, w.dir);
    put_back(&w.good, w.mirror);
    return result;
}

/* ---- cases ---- */

static void damage_to_the_manifest_is_refused(void **state)
{
    (void)state;
    fill(false, 1);
    for (const char **name = (const char *[]){"CURRENT", "MANIFEST", NULL}; *name != NULL; name++) {
        const struct file *f = file_of(&w.good, *name);
        for (size_t at = w.header; at < f->bytes.len; at++) {
            flip(f, at, at);
            assert_int_equal(outcome(), REFUSED);
            cut(f, at);
            assert_int_equal(outcome(), REFUSED);
        }
    }
}

static void a_missing_file_is_refused(void **state)
{
    (void)state;
    fill(true, 1);
    for (size_t i = 0; i < 2 * w.good.count; i++) {
        w.options.must_exist = i % 2 == 0;
        assert_int_equal(remove(w.good.files[i / 2].path), 0);
        assert_int_equal(outcome(), REFUSED);
    }
}

static void damage_to_a_synced_log_is_refused(void **state)
{
    (void)state;
    fill(true, 1);
    const struct file *f = file_of(&w.good, ".log");
    for (size_t bit = 0; bit < (size_t)8 * 20; bit++) {
        flip(f, bit / 8, bit);
        assert_int_equal(outcome(), REFUSED);
        flip(f, w.last_record + bit / 8, bit);
        assert_int_equal(outcome(), REFUSED);
    }
    for (size_t at = w.header; at + SECTOR <= w.last_record; at += SECTOR) {
        zero(f, at);
        assert_int_equal(outcome(), REFUSED);
    }
    size_t record = (w.last_record - w.header) / (LOGGED - 1);
    write_at(f->path, "r+e", w.header + record, slice_make(f->bytes.data + w.header, record));
    assert_int_equal(outcome(), REFUSED);
}

static void an_unfinished_write_is_no_damage(void **state)
{
    (void)state;
    fill(true, 70000);
    const struct file *f = file_of(&w.good, ".log");
    for (size_t at = w.last_record; at < f->bytes.len;
         at += at < w.last_record + 20 ? 1 : PAGE - at % PAGE) {
        cut(f, at);
        assert_int_equal(outcome(), LOGGED - 1);
        zero(f, at);
        assert_int_equal(outcome(), LOGGED - 1);
    }
    for (size_t at = 0; at < 60; at += 10) {
        cut(f, at);
        assert_int_equal(outcome(), 0);
    }
}

/* fill() has not flushed this store, so its synced writes must have done that. */
static void the_log_of_a_replayed_store_is_dispensable(void **state)
{
    (void)state;
    fill(false, 1);
    const struct file *f = file_of(&w.good, ".log");
    for (size_t at = 0; at < 20; at++) {
        flip(f, at, at);
        assert_int_equal(outcome(), 0);
        flip(f, w.last_record + at, at);
        assert_int_equal(outcome(), LOGGED - 1);
    }
    assert_int_equal(remove(file_of(&w.good, ".dbtmp")->path), 0); /* as an earlier release does */
    flip(f, w.last_record, 0);
    assert_int_equal(outcome(), REFUSED);
}

static void a_damaged_table_uncovers_no_old_value(void **state)
{
    (void)state;
    fill(false, 1);
    const struct file *f = file_of(&w.good, ".ldb"), *old = f - 1;
    while (strstr(old->path, ".ldb") == NULL) {
        old--;
    }
    for (size_t at = w.header; at < (size_t)KEYS * VALUE_BYTES; at += PAGE) {
        flip(f, at, at);
        assert_int_equal(outcome(), UNREADABLE);
        cut(f, at);
        assert_int_equal(outcome(), REFUSED);
    }
    for (size_t left = 600; left > 0;
         left -= left > 48 ? 24 : 1) { /* the filter, the index and the footer */
        flip(f, f->bytes.len - left, 7);
        int result = outcome();
        assert_true(result == UNREADABLE || result == LOGGED);
    }
    /* Both tables have the same layout, so these blocks have valid checksums at their new place. */
    assert_int_equal(old->bytes.len, f->bytes.len);
    write_at(f->path, "r+e", 0, slice_make(old->bytes.data, (size_t)3 * PAGE));
    assert_int_equal(outcome(), UNREADABLE);
    write_at(f->path, "r+e", 0, old->bytes);
    assert_int_equal(outcome(), UNREADABLE);
}

/* ---- cases with a mirror ---- */

/* For file_of(). The last copy by name is that of the manifest. */
static const char *const mirrored_names[] = {".log",     "-log",  ".ldb",    "-ldb",
                                             "MANIFEST", ".copy", "CURRENT", "CURRENT.copy"};
enum { MIRRORED_NAMES = sizeof(mirrored_names) / sizeof(mirrored_names[0]) };

static int with_mirror(void **state)
{
    (void)state;
    w.is_mirrored = true;
    return 0;
}

static int without_mirror(void **state)
{
    (void)state;
    w.is_mirrored = false;
    return 0;
}

/* Offsets in the header, in the first record or block, in each page, and in the last bytes. */
static size_t next_offset(const struct file *f, size_t at)
{
    if (at < w.header) {
        return at == 0 ? 30 : w.header;
    }
    size_t left = f->bytes.len - at, step = (size_t)2 * PAGE;
    if (at < w.header + 8) {
        return at + 5;
    }
    return at + (left > step ? step - at % PAGE : left > 60 ? left - MAX(left / 8, 60) : 19);
}

static void one_intact_copy_is_enough(void **state)
{
    (void)state;
    fill(true, 40000);
    for (size_t i = 0; i < MIRRORED_NAMES; i++) {
        const struct file *f = file_of(&w.good, mirrored_names[i]);
        for (size_t at = 0; at < f->bytes.len; at = next_offset(f, at)) {
            for (size_t kind = 0; kind < KINDS; kind++) {
                int64_t before = findings();
                kinds[kind](f, at);
                assert_int_equal(outcome(), LOGGED);
                assert_true(findings() > before || kinds[kind] != flip_one || is_in(f, w.mirror));
            }
        }
        assert_int_equal(remove(f->path), 0);
        assert_int_equal(outcome(), LOGGED);
    }
}

static void two_damaged_copies_complete_each_other(void **state)
{
    (void)state;
    fill(true, 1);
    static const char *const names[][2] = {
        {".log", "-log"}, {"MANIFEST", ".copy"}, {".ldb", "-ldb"}};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const struct file *f = file_of(&w.good, names[i][0]), *copy = file_of(&w.good, names[i][1]);
        size_t early = w.header + 10, late = f->bytes.len - 60 + (i < 2 ? 55 : 0);
        cut(f, late);
        flip_one(copy, early);
        assert_int_equal(outcome(), LOGGED);
        cut(f, late);
        flip_one(copy, late);
        assert_int_equal(outcome(), REFUSED);
    }
    flip_one(file_of(&w.good, ".ldb"), w.header + 10); /* These are in the same block. */
    flip_one(file_of(&w.good, "-ldb"), w.header + 40);
    assert_int_equal(outcome(), LOGGED);
}

/* The table could be repaired, and must stay as it is. */
static void a_refusal_repairs_nothing(void **state)
{
    (void)state;
    fill(true, 1);
    assert_int_equal(remove(file_of(&w.good, ".ldb")->path), 0);
    flip_one(file_of(&w.good, ".log"), w.last_record);
    cut(file_of(&w.good, "-log"), w.last_record);
    assert_int_equal(outcome(), REFUSED);
}

static void a_power_failure_is_no_damage(void **state)
{
    (void)state;
    fill(true, 40000);
    assert_int_equal(remove(arena_printf(w.arena, "%s/SYNCED", w.dir)),
                     0); /* It knows that the last record was synced. */
    const struct file *f = file_of(&w.good, ".log"), *copy = file_of(&w.good, "-log");
    int64_t before = findings();
    for (size_t at = 0; at + SECTOR < w.last_record; at += at < w.header ? PAGE / 2 : SECTOR) {
        cut(copy, w.last_record);
        zero(copy, at);
        zero(f, w.last_record);
        assert_int_equal(outcome(), LOGGED - 1);
        cut(copy, at);
        assert_int_equal(outcome(), LOGGED);
    }
    assert_int_equal(remove(copy->path), 0);
    assert_int_equal(outcome(), LOGGED);
    assert_int_equal(findings(), before);
}

static void a_lost_or_old_folder_is_restored(void **state)
{
    (void)state;
    fill(true, 1);
    struct image old = w.good;
    assert_null(store_leveldb_open(w.dir, &w.options, &w.store));
    put(KEYS + LOGGED, KEYS + LOGGED + 1, 'n', 1, true);
    store_close(w.store);
    w.good = read_image(w.arena);
    for (const char **dir = (const char *[]){w.dir, w.mirror, NULL}; *dir != NULL; dir++) {
        put_back(&old, *dir);
        assert_int_equal(outcome(), LOGGED + 1);
        remove_all(*dir);
        assert_int_equal(rmdir(*dir), 0);
        assert_int_equal(outcome(), LOGGED + 1);
    }
    for (const char **name = (const char *[]){"CURRENT", "MANIFEST", NULL}; *name != NULL; name++) {
        put_back(&old, w.mirror);
        assert_int_equal(remove(file_of(&w.good, *name)->path), 0);
        assert_int_equal(outcome(), REFUSED);
    }
}

static void a_replayed_store_may_lack_its_log_but_no_flush(void **state)
{
    (void)state;
    fill(false, 1);
    assert_int_equal(remove(file_of(&w.good, ".log")->path), 0);
    assert_int_equal(outcome(), 0);
    flip_one(file_of(&w.good, "MANIFEST"), w.header + 5);
    assert_int_equal(outcome(), LOGGED);
    assert_null(store_leveldb_open(w.dir, &w.options, &w.store));
    struct image old = read_image(w.arena);
    put(0, 1, 'n', 1, true);
    store_close(w.store);
    w.good = read_image(w.arena);
    const struct file *manifest = file_of(&old, "MANIFEST");
    cut(manifest, manifest->bytes.len);
    cut(file_of(&old, ".copy"), manifest->bytes.len);
    assert_int_equal(outcome(), REFUSED);
}

static void a_store_with_peers_may_lack_a_table(void **state)
{
    (void)state;
    fill(false, 1);
    assert_int_equal(remove(file_of(&w.good, ".ldb")->path), 0);
    w.options.makes_holes = true;
    assert_true(status_consume(store_inspect(w.dir, &w.options, NULL)));
    w.options.has_peers = true;
    assert_null(store_inspect(w.dir, &w.options, NULL));
}

/* Each file in turn is damaged beside a store that is open, and that has got its mirror since. */
static void a_running_store_is_repaired(void **state)
{
    (void)state;
    w.is_mirrored = false;
    fill(true, 1);
    assert_null(store_leveldb_open(w.dir, &w.options, &w.store));
    int64_t before = findings();
    assert_null(stores_begin_mirrors(w.top));
    scrub();
    assert_int_equal(findings(), before);
    for (size_t kind = 0; kind <= KINDS + 1; kind++) {
        for (size_t i = 0; i < MIRRORED_NAMES; i++) {
            SCOPED_ARENA(a);
            put(KEYS, KEYS + 1, 'n', VALUE_BYTES, true);
            assert_null(store_flush(w.store));
            store_compact(w.store, KEY(0), KEY(UINT8_MAX));
            put(KEYS, KEYS + 1, 'n', VALUE_BYTES, true);
            store_await_idle(w.store);
            struct image now = read_image(a);
            const struct file *f = file_of(&now, mirrored_names[i]);
            before = findings();
            if (kind == KINDS) {
                assert_int_equal(remove(f->path), 0);
            } else if (kind == KINDS + 1) {
                write_at(f->path, "r+e", f->bytes.len, slice_str("bytes that nobody has written"));
            } else if (kinds[kind] != misplace || f->bytes.len > w.header + PAGE) {
                kinds[kind](f, kinds[kind] == misplace ? w.header + PAGE : w.header + 8);
            } else {
                continue;
            }
            assert_int_equal(read_keys(), LOGGED);
            scrub();
            assert_true(findings() > before);
            replace_disk();
        }
    }
    store_close(w.store);
    remove_all(w.dir);
    w.is_mirrored = true;
    w.options.mirror = w.mirror;
    assert_int_equal(outcome(), LOGGED);
}

/* These blocks have valid checksums at their new place. */
static void a_misplaced_block_is_read_from_the_mirror(void **state)
{
    (void)state;
    fill(true, 1);
    const struct file *f = file_of(&w.good, ".ldb"), *old = f - 1;
    while (strstr(old->path, ".ldb") == NULL) {
        old--;
    }
    write_at(f->path, "r+e", 0, slice_make(old->bytes.data, (size_t)3 * PAGE));
    assert_int_equal(outcome(), LOGGED);
}

/* At the border of a record, the log alone looks whole. */
static void a_cut_log_is_refused_without_its_copy(void **state)
{
    (void)state;
    fill(true, 1);
    cut(file_of(&w.good, ".log"), w.last_record);
    remove_all(w.mirror);
    assert_int_equal(outcome(), REFUSED);
}

/* Both blocks are middle parts of one record, and the swap leaves the batch well-formed. */
static void a_block_from_elsewhere_in_a_long_record_is_not_used(void **state)
{
    (void)state;
    enum { BLOCK = 32768, PARTS = 5 };
    SCOPED_BUF(value);
    SCOPED_BUF(found);
    for (unsigned part = 0; part < PARTS; part++) {
        memset(buf_extend(&value, BLOCK), 'a' + (int)part, BLOCK);
    }
    for (int is_synced = 0; is_synced < 2; is_synced++) {
        fill(is_synced, 1);
        assert_null(store_leveldb_open(w.dir, &w.options, &w.store));
        struct store_batch *b = store_batch_create(w.store);
        store_batch_put(b, slice_str("long"), buf_slice(&value));
        assert_null(store_write(w.store, b, is_synced));
        store_batch_destroy(b);
        store_close(w.store);
        struct image image = read_image(w.arena);
        const struct file *log = file_of(&image, ".log");
        assert_true(log->bytes.len > value.len);
        write_at(log->path, "r+e", w.header + BLOCK,
                 slice_make(log->bytes.data + w.header + (size_t)2 * BLOCK, BLOCK));
        bool is_found = false;
        assert_null(store_leveldb_open(w.dir, &w.options, &w.store));
        assert_null(store_get(w.store, NULL, slice_str("long"), &found, &is_found));
        store_close(w.store);
        assert_int_equal(is_found, is_synced);
        assert_true(!is_found || slice_eq(buf_slice(&found), buf_slice(&value)));
    }
}

static uint64_t generation_of_digit(struct slice content)
{
    return content.len == 1 && content.data[0] > '0' && content.data[0] <= '9' ? content.data[0]
                                                                               : 0;
}

static void a_small_file_comes_from_its_newer_valid_copy(void **state)
{
    (void)state;
    static const struct {
        const char *texts[2]; /* of the original and the copy; NULL: it is missing */
        int64_t findings;
    } cases[] = {{{"2", "1"}, 0}, {{"2", NULL}, 0}, {{"2", "x"}, 1},
                 {{"1", "2"}, 1}, {{NULL, "2"}, 1}, {{"x", "2"}, 1}};
    SCOPED_ARENA(a);
    struct small_file file = {.name = "small", .generation_of = generation_of_digit};
    const char *paths[] = {arena_printf(a, "%s/small", w.top),
                           arena_printf(a, "%s/" MIRROR_FOLDER "/small" MIRROR_SUFFIX, w.top)};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        SCOPED_BUF(content);
        bool exists = false;
        int64_t before = findings();
        for (int side = 0; side < 2; side++) {
            if (cases[i].texts[side] != NULL) {
                write_at(paths[side], "we", 0, slice_str(cases[i].texts[side]));
            }
        }
        assert_null(small_file_open(&file, w.top, &content, &exists));
        assert_true(exists && slice_eq(buf_slice(&content), slice_str("2")));
        assert_null(small_file_scrub(&file, true));
        assert_int_equal(findings() - before, cases[i].findings);
        for (int round = 0; round < 2; round++) { /* The process still has the content. */
            assert_null(small_file_scrub(&file, false));
            assert_int_equal(remove(paths[0]), 0);
            assert_int_equal(remove(paths[1]), 0);
        }
        assert_int_equal(findings() - before, cases[i].findings + 2);
    }
    small_file_close(&file);
}

#define MIRRORED(test) cmocka_unit_test_setup_teardown(test, with_mirror, without_mirror)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(damage_to_the_manifest_is_refused),
        cmocka_unit_test(a_missing_file_is_refused),
        cmocka_unit_test(damage_to_a_synced_log_is_refused),
        cmocka_unit_test(an_unfinished_write_is_no_damage),
        cmocka_unit_test(the_log_of_a_replayed_store_is_dispensable),
        cmocka_unit_test(a_damaged_table_uncovers_no_old_value),
        MIRRORED(one_intact_copy_is_enough),
        MIRRORED(two_damaged_copies_complete_each_other),
        MIRRORED(a_refusal_repairs_nothing),
        MIRRORED(a_power_failure_is_no_damage),
        MIRRORED(a_lost_or_old_folder_is_restored),
        MIRRORED(a_replayed_store_may_lack_its_log_but_no_flush),
        MIRRORED(a_store_with_peers_may_lack_a_table),
        MIRRORED(a_running_store_is_repaired),
        MIRRORED(a_misplaced_block_is_read_from_the_mirror),
        MIRRORED(a_cut_log_is_refused_without_its_copy),
        MIRRORED(a_block_from_elsewhere_in_a_long_record_is_not_used),
        MIRRORED(a_small_file_comes_from_its_newer_valid_copy),
    };
    SCOPED_ARENA(a);
    const char *temporary = getenv("TMPDIR");
    w.arena = a;
    w.top =
        mkdtemp(arena_printf(a, "%s/sherd-test-XXXXXX", temporary != NULL ? temporary : "/tmp"));
    ASSERT(w.top != NULL);
    w.dir = arena_printf(a, "%s/state", w.top);
    w.mirror = arena_printf(a, "%s/" MIRROR_FOLDER "/state", w.top);
    disk_sync_turn_off();
    log_set_level(LOG_ERROR);
    umask(077);
    int failures = cmocka_run_group_tests_name("plain", tests, NULL, NULL);

    const char *key_file = arena_printf(a, "%s/key_file", w.top);
    write_at(key_file, "we", 0, slice_str(arena_printf(a, "%064d", 1)));
    assert_null(encryption_open(w.top, key_file));
    assert_null(encryption_rotate());
    w.header = PAGE;
    failures += cmocka_run_group_tests_name("encrypted", tests, NULL, NULL);
    encryption_close();
    remove_all(w.dir);
    remove_all(w.mirror);
    remove_all(arena_printf(a, "%s/" MIRROR_FOLDER, w.top));
    remove_all(w.top);
    return failures + (rmdir(w.top) != 0);
}
