/*
 * Each file of a small store is damaged in each way, at offsets that cover all its fields. The store
 * must then be refused with its files unchanged, or show only right values. What a power failure
 * leaves must never be refused.
 */
#include "base/disk/encryption.h"
#include "base/log.h"
#include "base/scoped.h"
#include "base/store/inspect.h"
#include "base/store/sizes.h"

#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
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
    const char *top, *dir;
    size_t header; /* of each file */
    struct store_options options;
    struct store *store;
    struct image good;
    size_t last_record; /* its offset in the log */
} w;

/* ---- files ---- */

static struct image read_image(struct arena *a)
{
    struct image image = {0};
    glob_t found = {0};
    (void)glob(arena_printf(a, "%s/[0CM]*", w.dir), 0, NULL, &found);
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

/* The newest one whose name has that part. */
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
    w.options = (struct store_options){
        .paranoid = true, .bloom = true, .synced = is_synced, .replayed = !is_synced};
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

/* Returns how many of the logged keys the store has, or one of the two failures. Restores the files. */
static int outcome(void)
{
    SCOPED_ARENA(a);
    struct image before = read_image(a);
    bool is_refused = status_consume(store_inspect(w.dir, &w.options));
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
        store_close(w.store);
    }
    remove_all(w.dir);
    for (size_t i = 0; i < w.good.count; i++) {
        write_at(w.good.files[i].path, "we", 0, w.good.files[i].bytes);
    }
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(damage_to_the_manifest_is_refused),
        cmocka_unit_test(a_missing_file_is_refused),
        cmocka_unit_test(damage_to_a_synced_log_is_refused),
        cmocka_unit_test(an_unfinished_write_is_no_damage),
        cmocka_unit_test(the_log_of_a_replayed_store_is_dispensable),
        cmocka_unit_test(a_damaged_table_uncovers_no_old_value),
    };
    SCOPED_ARENA(a);
    const char *temporary = getenv("TMPDIR");
    w.arena = a;
    w.top =
        mkdtemp(arena_printf(a, "%s/sherd-test-XXXXXX", temporary != NULL ? temporary : "/tmp"));
    ASSERT(w.top != NULL);
    w.dir = arena_printf(a, "%s/state", w.top);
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
    remove_all(w.top);
    return failures + (rmdir(w.top) != 0);
}
