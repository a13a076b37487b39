/*
 * Encryption at rest on real files: conversion beside readers and writers, and power cuts.
 *
 * The program is linked so that it sees all syncs, renames and removals. Before each, it can save what a
 * power cut would leave: every file is cut back to its last sync, and `keys` is once the file of that
 * name, and once the one that had the name at the last sync of the data directory.
 */
#include "base/buggify.h"
#include "base/disk/encryption.h"
#include "base/disk/secrets.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/store.h"
#include "base/store/range.h"
#include "files/cipher.h"

#include "cmocka_all.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define PLANTED "a planted text"
enum { FILES_MAX = 256, CUTS_MAX = 512, PATH_BYTES = 128, STAGE = 7 };

static struct world {
    char root[PATH_BYTES], data[PATH_BYTES], key_file[PATH_BYTES];
    struct store *store;
    atomic_int rows; /* acknowledged */
    atomic_bool is_over;
    pthread_mutex_t mutex; /* guards what follows */
    struct stat synced[FILES_MAX];
    struct buf durable_keys;
    bool saves_cuts, fails_next_folder_sync;
    int cuts, rows_at_cut[CUTS_MAX];
} w;

/* ---- files ---- */

static bool read_file(const char *path, struct buf *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    buf_clear(out);
    for (ssize_t n = 1; fd >= 0 && n > 0; out->len += n > 0 ? (size_t)n : 0) {
        buf_reserve(out, 1 << 16);
        n = read(fd, out->data + out->len, 1 << 16);
    }
    return fd >= 0 && close(fd) == 0;
}

static void write_file(const char *path, struct slice content)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    ASSERT(fd >= 0);
    ssize_t written = content.len > 0 ? write(fd, content.data, content.len) : 0;
    ASSERT(written == (ssize_t)content.len);
    close(fd);
}

/* The keys from `first` down to `last`. */
static void write_keys(int first, int last)
{
    SCOPED_BUF(text);
    for (int key = first; key >= last; key--) {
        buf_printf(&text, "%064d\n", key);
    }
    write_file(w.key_file, buf_slice(&text));
}

/* Among the files that match, which may be those that this process has open. */
static int files_with(const char *pattern, const char *text)
{
    SCOPED_BUF(content);
    glob_t found = {0};
    int count = 0;
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct stat info;
        count += stat(found.gl_pathv[i], &info) == 0 && S_ISREG(info.st_mode) &&
                 read_file(found.gl_pathv[i], &content) &&
                 memmem(content.data, content.len, text, strlen(text)) != NULL;
    }
    globfree(&found);
    return count;
}

/* ---- power cuts ---- */

static struct stat *synced_of(ino_t inode)
{
    struct stat *unused = NULL;
    for (struct stat *s = w.synced; s < w.synced + FILES_MAX; s++) {
        if (s->st_ino == inode) {
            return s;
        }
        unused = s->st_ino == 0 ? s : unused;
    }
    ASSERT(unused != NULL);
    *unused = (struct stat){.st_ino = inode};
    return unused;
}

static bool read_synced(const char *path, struct buf *out)
{
    struct stat info;
    if (stat(path, &info) != 0 || !read_file(path, out)) {
        return false;
    }
    size_t size = (size_t)synced_of(info.st_ino)->st_size;
    out->len = size < out->len ? size : out->len;
    return true;
}

static void save_cut(const struct buf *keys)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(content);
    ASSERT(w.cuts < CUTS_MAX);
    const char *dir = arena_printf(a, "%s/cut%d", w.root, w.cuts);
    w.rows_at_cut[w.cuts++] = w.rows;
    (void)mkdir(dir, 0700);
    (void)mkdir(arena_printf(a, "%s/raft", dir), 0700);
    if (keys != NULL) {
        write_file(arena_printf(a, "%s/keys", dir), buf_slice(keys));
    }
    glob_t found = {0};
    (void)glob(arena_printf(a, "%s/raft/*", w.data), 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *name = strrchr(found.gl_pathv[i], '/');
        if (strcmp(name, "/LOCK") != 0 && read_synced(found.gl_pathv[i], &content)) {
            write_file(arena_printf(a, "%s/raft%s", dir, name), buf_slice(&content));
        }
    }
    globfree(&found);
}

static void begin_call(void)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(keys);
    pthread_mutex_lock(&w.mutex);
    if (w.saves_cuts) {
        save_cut(read_synced(arena_printf(a, "%s/keys", w.data), &keys) ? &keys : NULL);
        if (!slice_eq(buf_slice(&keys), buf_slice(&w.durable_keys))) {
            save_cut(w.durable_keys.len > 0 ? &w.durable_keys : NULL);
        }
    }
}

static int end_call(int result)
{
    int error = errno;
    pthread_mutex_unlock(&w.mutex);
    errno = error;
    return result;
}

static void forget(const char *path)
{
    struct stat info;
    if (stat(path, &info) == 0) {
        synced_of(info.st_ino)->st_ino = 0;
    }
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
int __real_rename(const char *from, const char *to);
int __real_unlink(const char *path);
int __wrap_fdatasync(int fd);
int __wrap_rename(const char *from, const char *to);
int __wrap_unlink(const char *path);

int __wrap_fdatasync(int fd)
{
    SCOPED_ARENA(a);
    struct stat info = {0}, data = {0};
    begin_call();
    bool is_known = fstat(fd, &info) == 0 && stat(w.data, &data) == 0;
    ASSERT(is_known);
    if (info.st_ino != data.st_ino) {
        synced_of(info.st_ino)->st_size = info.st_size;
    } else if (w.fails_next_folder_sync) {
        w.fails_next_folder_sync = false;
        errno = EIO;
        return end_call(-1);
    } else {
        (void)read_synced(arena_printf(a, "%s/keys", w.data), &w.durable_keys);
    }
    return end_call(0);
}

int __wrap_rename(const char *from, const char *to)
{
    begin_call();
    forget(to);
    return end_call(__real_rename(from, to));
}

int __wrap_unlink(const char *path)
{
    begin_call();
    forget(path);
    return end_call(__real_unlink(path));
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */

static void save_cuts(bool is_on)
{
    pthread_mutex_lock(&w.mutex);
    w.saves_cuts = is_on;
    pthread_mutex_unlock(&w.mutex);
}

/* ---- a node with one store ---- */

static struct status *start(const char *dir, bool must_exist)
{
    SCOPED_ARENA(a);
    struct store_options o = {
        .cache_bytes = 1, .paranoid = true, .synced = true, .must_exist = must_exist};
    TRY(encryption_open(dir, w.key_file));
    return store_leveldb_open(arena_printf(a, "%s/raft", dir), &o, &w.store);
}

static void stop(void)
{
    store_close(w.store);
    w.store = NULL;
    encryption_close();
}

static void make_row(int number, struct buf *key, struct buf *value)
{
    buf_clear(key);
    buf_clear(value);
    buf_printf(key, "%07d " PLANTED, number);
    buf_printf(value, PLANTED "%*d", 100 + (number % 37), number);
}

static void add_rows(int count)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    struct store_batch *b = store_batch_create(w.store);
    for (int i = 0; i < count; i++) {
        make_row(w.rows + i, &key, &value);
        store_batch_put(b, buf_slice(&key), buf_slice(&value));
    }
    assert_ok(store_write(w.store, b, true));
    store_batch_destroy(b);
    w.rows += count;
}

static bool has_rows(int count, int step)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    SCOPED_BUF(stored);
    bool is_found = true;
    for (int i = 0; i < count && is_found; i += step) {
        make_row(i, &key, &value);
        is_found = !status_consume(store_get(w.store, NULL, buf_slice(&key), &stored, &is_found)) &&
                   is_found && slice_eq(buf_slice(&stored), buf_slice(&value));
    }
    return is_found;
}

/* Returns the bytes that it has read and written. */
static uint64_t convert(const char *dir, int rows_a_step)
{
    struct conversion *c = conversion_create(dir);
    struct conversion_progress progress = {0};
    uint64_t bytes = 0;
    while (!progress.is_complete) {
        assert_ok(conversion_step(c, &progress));
        bytes += progress.disk_bytes;
        if (rows_a_step > 0) {
            add_rows(rows_a_step);
        }
    }
    assert_int_equal(progress.left_bytes, 0);
    conversion_destroy(c);
    return bytes;
}

static int set_up(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w));
    pthread_mutex_init(&w.mutex, NULL);
    (void)snprintf(w.root, sizeof(w.root), "/tmp/sherd-test-keys-XXXXXX");
    assert_non_null(mkdtemp(w.root));
    (void)snprintf(w.data, sizeof(w.data), "%.64s/data", w.root);
    (void)snprintf(w.key_file, sizeof(w.key_file), "%.64s/key_file", w.root);
    write_keys(1, 1);
    assert_ok(start(w.data, false));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    stop();
    buf_deinit(&w.durable_keys);
    /* NOLINTNEXTLINE(bugprone-command-processor) */
    return system(arena_printf(a, "rm -rf '%s'", w.root));
}

/* ---- tests ---- */

/* AES-256 turns a block of zeros into this under a key of zeros. */
static void a_stream_is_the_same_from_any_offset(void **state)
{
    (void)state;
    enum { BYTES = 100 };
    static const uint8_t zeros[BYTES],
        first_block[] = {0xdc, 0x95, 0xc0, 0x78, 0xa2, 0x40, 0x89, 0x89};
    const struct cipher_key keys[] = {{{0}}, {{1}}};
    uint8_t whole[3][BYTES], part[BYTES];
    for (unsigned i = 0; i < 3; i++) {
        cipher_stream(&keys[i % 2], i / 2, 0, slice_make(zeros, BYTES), whole[i]);
    }
    assert_memory_equal(whole[0], first_block, sizeof(first_block));
    assert_memory_not_equal(whole[0], whole[1], BYTES);
    assert_memory_not_equal(whole[0], whole[2], BYTES);
    for (unsigned step = 0, at = 0; step < 1000; step++) {
        unsigned i = step / 5 % 3;
        size_t len = step % 19;
        at = step % 3 == 0 || at + len > BYTES ? step % 80 : at;
        cipher_stream(&keys[i % 2], i / 2, at, slice_make(zeros, len), part);
        assert_memory_equal(part, whole[i] + at, len);
        at += (unsigned)len;
    }
}

static void *read_until_over(void *io_has_failed)
{
    while (!w.is_over) {
        *(bool *)io_has_failed |= !has_rows(w.rows, 997);
    }
    return NULL;
}

static void conversion_leaves_no_text_in_any_file_or_descriptor(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    const char *files = arena_printf(a, "%s/raft/*", w.data);
    for (int i = 0; i < 2; i++) {
        add_rows(10000);
        assert_ok(store_flush(w.store));
    }
    add_rows(100);
    assert_true(has_rows(w.rows, 997));
    assert_true(files_with(files, PLANTED) >= 4); /* tables, the log and the manifest */
    assert_true(files_with("/proc/self/fd/*", PLANTED) >= 2);
    pthread_t reader;
    bool has_failed = false;
    assert_int_equal(pthread_create(&reader, NULL, read_until_over, &has_failed), 0);
    for (int key = 1; key <= 3; key++) {
        write_keys(key, key);
        assert_ok(encryption_rotate());
        assert_true(convert(w.data, 10) > 2 << 20);
        assert_ok(encryption_rotate());
        assert_int_equal(convert(w.data, 10), 0);
    }
    w.is_over = true;
    assert_int_equal(pthread_join(reader, NULL), 0);
    assert_false(has_failed);
    assert_int_equal(files_with(files, PLANTED), 0);
    assert_int_equal(files_with("/proc/self/fd/*", PLANTED), 0);
    stop();
    assert_ok(start(w.data, true));
    assert_true(has_rows(w.rows, 13));
}

static void a_store_that_is_not_open_is_converted(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    const char *copy = arena_printf(a, "%s/diverged/shard-2-replica-3", w.data);
    struct store *own = w.store;
    assert_ok(store_leveldb_open(copy, NULL, &w.store));
    add_rows(100);
    assert_ok(store_flush(w.store));
    add_rows(100);
    store_close(w.store);
    w.store = own;
    assert_ok(encryption_rotate());
    (void)convert(w.data, 0);
    assert_int_equal(files_with(arena_printf(a, "%s/*", copy), PLANTED), 0);
    store_close(own);
    assert_ok(store_leveldb_open(copy, NULL, &w.store));
    assert_true(has_rows(w.rows, 1));
}

/* Returns the number of tables. Their rows count once they are ingested. */
static uint32_t stage_rows(int count)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    struct store_stage *stage = store_stage_create(w.store, STAGE);
    for (int i = 0; i < count; i++) {
        make_row(w.rows + i, &key, &value);
        assert_ok(store_stage_add(stage, buf_slice(&key), buf_slice(&value)));
    }
    assert_ok(store_stage_cut(stage));
    assert_ok(store_stage_sync(stage));
    uint32_t tables = store_stage_count(stage);
    store_stage_destroy(stage);
    return tables;
}

/* Tables are staged under one key, and ingested twice, as after a crash, while the next one comes. */
static void ingestion_may_come_at_any_step_of_a_conversion(void **state)
{
    (void)state;
    enum { ROWS = 400 };
    SCOPED_ARENA(a);
    struct conversion_progress progress = {0};
    for (int steps = 0; !progress.is_complete; steps++) {
        stop();
        /* NOLINTNEXTLINE(bugprone-command-processor) */
        assert_int_equal(system(arena_printf(a, "rm -r '%s'", w.data)), 0);
        memset(w.synced, 0, sizeof(w.synced));
        w.rows = 0;
        assert_ok(start(w.data, false));
        store_set_whole_files_bytes(w.store, 4 << 10);
        uint32_t tables = stage_rows(ROWS);
        assert_true(tables > 1);
        assert_ok(encryption_rotate());
        struct conversion *c = conversion_create(w.data);
        for (int i = 0; i < steps && !progress.is_complete; i++) {
            assert_ok(conversion_step(c, &progress));
        }
        for (int again = 0; again < 2; again++) {
            struct conversion_progress later = {0};
            assert_ok(store_ingest(w.store, STAGE, tables));
            assert_ok(conversion_step(c, &later));
            assert_true(!later.is_complete ||
                        files_with(arena_printf(a, "%s/raft/*", w.data), PLANTED) == 0);
            assert_true(has_rows(ROWS, 7));
        }
        conversion_destroy(c);
        assert_ok(store_stage_remove(w.store, STAGE));
        w.rows = ROWS;
        assert_ok(store_ingest(w.store, STAGE, stage_rows(ROWS))); /* These are born encrypted. */
        assert_int_equal(files_with(arena_printf(a, "%s/raft/*/*", w.data), PLANTED), 0);
        (void)convert(w.data, 0);
        assert_int_equal(files_with(arena_printf(a, "%s/raft/*", w.data), PLANTED), 0);
        stop();
        assert_ok(start(w.data, true));
        assert_true(has_rows(2 * ROWS, 1));
    }
}

/* The first key, a rotation, and a rotation whose process ends before the new name is durable. */
static void rotate_three_times(void)
{
    add_rows(50);
    assert_ok(store_flush(w.store));
    add_rows(5);
    save_cuts(true);
    for (int key = 1; key <= 2; key++) {
        write_keys(key, 1);
        assert_ok(encryption_rotate());
        (void)convert(w.data, 1);
    }
    write_keys(3, 1);
    pthread_mutex_lock(&w.mutex);
    w.fails_next_folder_sync = true;
    pthread_mutex_unlock(&w.mutex);
    assert_true(status_consume(encryption_rotate()));
    stop();
    assert_ok(start(w.data, true));
    add_rows(1);
    save_cuts(false);
    stop();
}

/* After each cut that was saved, a node starts, has all rows, and finishes the conversion. */
static bool survives_all_cuts(void)
{
    bool is_good = true;
    rotate_three_times();
    assert_true(w.cuts > 50);
    for (int cut = 0; cut < w.cuts && is_good; cut++) {
        SCOPED_ARENA(a);
        const char *dir = arena_printf(a, "%s/cut%d", w.root, cut);
        memset(w.synced, 0, sizeof(w.synced));
        is_good = !status_consume(start(dir, true)) && has_rows(w.rows_at_cut[cut], 1);
        if (is_good) {
            assert_ok(encryption_rotate());
            (void)convert(dir, 0);
            assert_int_equal(files_with(arena_printf(a, "%s/raft/*", dir), PLANTED), 0);
            assert_true(has_rows(w.rows_at_cut[cut], 1));
        }
        stop();
    }
    return is_good;
}

static void no_power_cut_loses_a_row(void **state)
{
    (void)state;
    assert_true(survives_all_cuts());
}

static void a_process_with_a_key_leaves_no_core_dump(void **state)
{
    (void)state;
    struct secret_keys keys;
    assert_int_equal(prctl(PR_SET_DUMPABLE, 1, 0, 0, 0), 0);
    assert_null(secret_keys_read(w.key_file, &keys));
    assert_int_equal(prctl(PR_GET_DUMPABLE, 0, 0, 0, 0), 0);
}

static void a_planted_bug_is_found(void **bug)
{
    assert_true(bug_set(*bug, true));
    bool has_survived = survives_all_cuts();
    assert_true(bug_set(*bug, false));
    assert_false(has_survived);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define PLANT(bug)                                                                                 \
    {                                                                                              \
#bug, a_planted_bug_is_found, set_up, tear_down, (char[])                                  \
        {                                                                                          \
#bug                                                                                   \
        }                                                                                          \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_is_the_same_from_any_offset),
        TEST(conversion_leaves_no_text_in_any_file_or_descriptor),
        TEST(a_store_that_is_not_open_is_converted),
        TEST(ingestion_may_come_at_any_step_of_a_conversion),
        TEST(no_power_cut_loses_a_row),
        TEST(a_process_with_a_key_leaves_no_core_dump),
        PLANT(KEYS_NO_SYNC),
        PLANT(KEYS_NO_SYNC_AT_START),
        PLANT(CONVERT_NO_SYNC),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
