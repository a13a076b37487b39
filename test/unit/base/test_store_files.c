/*
 * LevelDB on files that are not as it left them: tables that do not open, flipped bits, and what a
 * power cut leaves of its log.
 */
#include "base/disk/encryption.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/store.h"

#include "cmocka_all.h"

#include <glob.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct fixture {
    struct store *store;
    char dir[64];
    bool is_over; /* atomic */
};

static void fails(struct status *st, enum status_code code, const char *sqlstate)
{
    assert_true(status_is(st, code));
    assert_string_equal(st->sqlstate, sqlstate);
    status_free(st);
}

static int set_up(void **state)
{
    struct fixture *f = MEM_NEW(struct fixture);
    strcpy(f->dir, "/tmp/sherd-test-store-XXXXXX");
    assert_non_null(mkdtemp(f->dir));
    assert_null(store_leveldb_open(f->dir, NULL, &f->store));
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    char *command = mem_printf("rm -rf '%s'", f->dir);
    store_close(f->store);
    assert_int_equal(system(command), 0);
    mem_free(command);
    mem_free(f);
    return 0;
}

static void write_value(struct store *s, int key, size_t size, bool sync)
{
    char name[16];
    uint8_t *value = mem_alloc(size);
    memset(value, 'v', size);
    snprintf(name, sizeof(name), "k%06d", key);
    struct store_batch *b = store_batch_create(s);
    store_batch_put(b, slice_str(name), slice_make(value, size));
    assert_null(store_write(s, b, sync));
    store_batch_destroy(b);
    mem_free(value);
}

static char *largest(const char *dir, const char *ending)
{
    char *command = mem_printf("ls -S '%s'/*%s | head -1", dir, ending);
    char path[256] = "";
    FILE *p = popen(command, "r");
    assert_non_null(p);
    assert_non_null(fgets(path, sizeof(path), p));
    pclose(p);
    path[strcspn(path, "\n")] = '\0';
    mem_free(command);
    return mem_strdup(path);
}

/* Flips a bit in the middle of a file. */
static void damage(const char *path)
{
    FILE *f = fopen(path, "r+");
    assert_non_null(f);
    assert_int_equal(fseek(f, 0, SEEK_END), 0);
    long middle = ftell(f) / 2;
    assert_int_equal(fseek(f, middle, SEEK_SET), 0);
    int c = fgetc(f);
    assert_int_equal(fseek(f, middle, SEEK_SET), 0);
    assert_int_equal(fputc(c ^ 0x40, f), c ^ 0x40);
    assert_int_equal(fclose(f), 0);
}

/* Keys k000000 ... in `tables` table files of their own. */
enum { TABLE_KEYS = 5000 }; /* Fewer than make a run, so that a flush writes one table. */
static void fill_tables(struct fixture *f, int tables)
{
    struct store_batch *b = store_batch_create(f->store);
    char key[16];
    for (int t = 0; t < tables; t++) {
        store_batch_clear(b);
        for (int i = 0; i < TABLE_KEYS; i++) {
            snprintf(key, sizeof(key), "k%06d", t * TABLE_KEYS + i);
            store_batch_put(b, slice_str(key), slice_str("a value of some thirty bytes...."));
        }
        assert_null(store_write(f->store, b, true));
        assert_null(store_flush(f->store));
    }
    store_batch_destroy(b);
    store_close(f->store);
    f->store = NULL;
}

static void leveldb_takes_no_writes_after_damage_was_read(void **state)
{
    struct fixture *f = *state;
    char key[16];
    fill_tables(f, 1);
    char *path = largest(f->dir, ".ldb");
    damage(path);
    mem_free(path);
    assert_null(store_leveldb_open(
        f->dir, &(struct store_options){.paranoid = true, .must_exist = true}, &f->store));
    write_value(f->store, 1000000, 1, true);
    struct buf value = {0};
    bool found;
    struct status *st = NULL;
    for (int i = 0; st == NULL && i < TABLE_KEYS; i++) {
        snprintf(key, sizeof(key), "k%06d", i);
        st = store_get(f->store, NULL, slice_str(key), &value, &found);
    }
    fails(st, STATUS_CORRUPT, "XX001");
    struct store_batch *b = store_batch_create(f->store);
    store_batch_put(b, slice_str("y"), slice_str("2"));
    fails(store_write(f->store, b, true), STATUS_CORRUPT, "XX001");
    assert_null(store_get(f->store, NULL, slice_str("k1000000"), &value, &found)); /* reads go on */
    assert_true(found);
    store_batch_destroy(b);
    buf_deinit(&value);
}

/* Walks all keys; returns how many there seem to be. */
static int walk(struct store *s, bool is_reverse, struct status **out_st)
{
    int n = 0;
    struct store_iter *it = store_iter_create(s, NULL);
    if (is_reverse) {
        store_iter_seek_prev(it, slice_str("z"));
    } else {
        store_iter_seek(it, slice_str("a"));
    }
    for (; store_iter_valid(it); n++) {
        if (is_reverse) {
            store_iter_prev(it);
        } else {
            store_iter_next(it);
        }
    }
    *out_st = store_iter_close(it, NULL);
    return n;
}

/* What base/store.h says of iterators, on real files: a table that cannot be opened, a flipped bit.
 */
static void an_iterator_ends_at_what_it_cannot_read(void **state)
{
    struct fixture *f = *state;
    fill_tables(f, 3);
    char *path = largest(f->dir, ".ldb");
    char *away = mem_printf("%s.away", path);
    struct store_options options = {.must_exist = true};
    int seen = 0; /* from both ends */
    for (int is_reverse = 0; is_reverse < 2; is_reverse++) {
        struct status *st = NULL;
        assert_null(store_leveldb_open(f->dir, &options, &f->store));
        assert_int_equal(rename(path, away), 0);
        assert_int_equal(mkdir(path, 0700), 0); /* there, but no file */
        seen += walk(f->store, is_reverse, &st);
        fails(st, STATUS_IO, "58030");
        store_close(f->store);
        assert_int_equal(rmdir(path), 0);
        assert_int_equal(rename(away, path), 0);
        assert_null(store_leveldb_open(f->dir, &options, &f->store));
        assert_int_equal(walk(f->store, is_reverse, &st), 3 * TABLE_KEYS);
        assert_null(st);
        store_close(f->store);
    }
    assert_in_range(seen, 2 * TABLE_KEYS - 1, 2 * TABLE_KEYS);
    seen = 0;
    damage(path);
    for (int is_reverse = 0; is_reverse < 2; is_reverse++) {
        struct status *st = NULL;
        assert_null(store_leveldb_open(f->dir, &options, &f->store));
        seen += walk(f->store, is_reverse, &st);
        fails(st, STATUS_CORRUPT, "XX001");
        store_close(f->store);
    }
    assert_true(seen > 2 * TABLE_KEYS && seen < 3 * TABLE_KEYS); /* a block is missing */
    f->store = NULL;
    mem_free(path);
    mem_free(away);
}

/* ---- what a power cut leaves of LevelDB's own log ---- */

static void make_hole(const char *dir, long from, long size)
{
    char *path = largest(dir, ".log");
    FILE *f = fopen(path, "r+");
    assert_non_null(f);
    assert_int_equal(fseek(f, 0, SEEK_END), 0);
    if (from < 0) { /* from the end, on the border of a page */
        from = (ftell(f) + from) / 4096 * 4096;
    }
    assert_int_equal(fseek(f, from, SEEK_SET), 0);
    for (long i = 0; i < size; i++) {
        assert_int_equal(fputc(0, f), 0);
    }
    assert_int_equal(fclose(f), 0);
    mem_free(path);
}

static const struct store_options log_options = {
    .paranoid = true, .synced = true, .must_exist = true};
static const struct store_options state_options = {.paranoid = true, .must_exist = true};

static void leveldb_goes_on_before_a_hole_in_what_was_not_synced(void **state)
{
    struct fixture *f = *state;
    struct status *st = NULL;
    for (int i = 0; i < 300; i++) {
        write_value(f->store, i, 1000, false);
    }
    store_close(f->store);
    make_hole(f->dir, 100 * 1024, 4096);
    assert_null(store_leveldb_open(f->dir, &state_options, &f->store));
    int n = walk(f->store, false, &st);
    assert_null(st);
    assert_in_range(n, 95, 105); /* those before it */
    write_value(f->store, 1000, 10, true);
    store_close(f->store);
    assert_null(store_leveldb_open(f->dir, &state_options, &f->store));
    assert_int_equal(walk(f->store, false, &st), n + 1);
    assert_null(st);
}

static void leveldb_drops_a_synced_write_that_was_on_its_way(void **state)
{
    struct fixture *f = *state;
    struct status *st = NULL;
    for (int i = 0; i < 50; i++) {
        write_value(f->store, i, 500, true);
    }
    write_value(f->store, 50, 200000, true);
    store_close(f->store);
    make_hole(f->dir, -100000, 40000);
    assert_null(store_leveldb_open(f->dir, &log_options, &f->store));
    assert_int_equal(walk(f->store, false, &st), 50);
    assert_null(st);
}

/* A page; a whole block, which LevelDB passes over without a word; a flipped bit. */
static void leveldb_refuses_a_log_that_has_lost_synced_writes(void **state)
{
    struct fixture *f = *state;
    struct store *s = NULL;
    for (int i = 0; i < 200; i++) {
        write_value(f->store, i, 500, true);
    }
    store_close(f->store);
    f->store = NULL;
    char *copy = mem_printf("cp -r '%s' '%s.copy'", f->dir, f->dir);
    char *back = mem_printf("rm -rf '%s' && cp -r '%s.copy' '%s'", f->dir, f->dir, f->dir);
    char *gone = mem_printf("rm -rf '%s.copy'", f->dir);
    assert_int_equal(system(copy), 0);
    make_hole(f->dir, 8192, 4096);
    fails(store_leveldb_open(f->dir, &log_options, &s), STATUS_CORRUPT, "XX001");
    assert_int_equal(system(back), 0);
    make_hole(f->dir, 32768, 32768);
    fails(store_leveldb_open(f->dir, &log_options, &s), STATUS_CORRUPT, "XX001");
    assert_int_equal(system(back), 0);
    char *path = largest(f->dir, ".log");
    damage(path);
    fails(store_leveldb_open(f->dir, &log_options, &s), STATUS_CORRUPT, "XX001");
    fails(store_leveldb_open(f->dir, &state_options, &s), STATUS_CORRUPT, "XX001");
    assert_int_equal(system(gone), 0);
    mem_free(path);
    mem_free(copy);
    mem_free(back);
    mem_free(gone);
}

/* How many keys a process would find that starts on the files as they are now. */
static int keys_after_a_kill(const struct fixture *f)
{
    char *copy = mem_printf("%s/copy", f->dir);
    char *command =
        mem_printf("cd '%s' && rm -rf copy && mkdir copy && { cp [0-9CM]* copy; true; }", f->dir);
    struct store *s = NULL;
    struct status *st = NULL;
    assert_int_equal(system(command), 0);
    assert_null(store_leveldb_open(
        copy, &(struct store_options){.paranoid = true, .must_exist = true}, &s));
    int n = walk(s, false, &st);
    assert_null(st);
    store_close(s);
    mem_free(command);
    mem_free(copy);
    return n;
}

static void large_batches_go_without_the_log_and_promises_hold(void **state)
{
    struct fixture *f = *state;
    enum { LARGE = 200000 };
    store_close(f->store);
    assert_null(store_leveldb_open(
        f->dir, &(struct store_options){.replayed = true, .write_buffer_bytes = 3 * LARGE},
        &f->store));
    write_value(f->store, 1, 10, false);
    write_value(f->store, 2, LARGE, false);
    write_value(f->store, 3, LARGE, false);
    assert_int_equal(keys_after_a_kill(f), 1);
    write_value(f->store, 4, 10, true);
    assert_int_equal(keys_after_a_kill(f), 4);
    write_value(f->store, 5, 10, false);
    assert_int_equal(keys_after_a_kill(f), 5);
    write_value(f->store, 6, LARGE, false);
    assert_null(store_flush(f->store));
    assert_int_equal(keys_after_a_kill(f), 6);
    write_value(f->store, 7, LARGE, false);
    store_close(f->store);
    f->store = NULL;
    assert_int_equal(keys_after_a_kill(f), 7);
}

static void many_small_batches_go_without_the_log_too(void **state)
{
    struct fixture *f = *state;
    enum { SMALL = 20000, WRITES_MAX = 100000 };
    store_close(f->store);
    assert_null(store_leveldb_open(
        f->dir, &(struct store_options){.replayed = true, .name = "heavy"}, &f->store));
    const struct metric *logged =
        metric_counter("sherd_store_written_bytes_total", "store=\"heavy\",to=\"log\"", "");
    int writes = 0;
    for (int64_t before = -1; metric_value(logged) > before; writes++) {
        assert_true(writes < WRITES_MAX);
        before = metric_value(logged);
        write_value(f->store, writes % 100, SMALL, false);
    }
    assert_true(writes > 100);
    write_value(f->store, 100, 10, true);
    assert_int_equal(keys_after_a_kill(f), 101);
}

static void damage_is_not_taken_for_another_server(void **state)
{
    struct fixture *f = *state;
    struct store *s = NULL;
    char *dir = mem_printf("%s/block device", f->dir);
    assert_null(store_leveldb_open(dir, NULL, &s));
    store_close(s);
    char *current = mem_printf("%s/CURRENT", dir);
    damage(current);
    fails(store_leveldb_open(dir, NULL, &s), STATUS_CORRUPT, "XX001");
    mem_free(current);
    mem_free(dir);
}

/* Tables of every release have one order, whatever the length of keys and where they differ. */
static void keys_are_in_the_order_of_their_bytes(void **state)
{
    struct fixture *f = *state;
    struct store_batch *b = store_batch_create(f->store);
    uint8_t key[70];
    for (size_t len = 1; len <= sizeof key; len++) {
        for (size_t i = 0; i < 2 * len; i++) {
            memset(key, 0x7f, len);
            key[i / 2] = (uint8_t)(i % 2 * 0x80);
            store_batch_put(b, slice_make(key, len), slice_str(""));
        }
    }
    assert_null(store_write(f->store, b, false));
    assert_null(store_flush(f->store));
    struct store_iter *it = store_iter_create_bulk(f->store, NULL);
    size_t count = 0, len = 0;
    for (store_iter_seek(it, slice_str("")); store_iter_valid(it); store_iter_next(it), count++) {
        assert_true(slice_cmp(slice_make(key, len), store_iter_key(it)) < 0);
        len = store_iter_key(it).len;
        memcpy(key, store_iter_key(it).data, len);
    }
    assert_null(store_iter_close(it, NULL));
    assert_int_equal(count, store_batch_count(b));
    store_batch_destroy(b);
}

static void *keep_writing(void *arg)
{
    struct fixture *f = arg;
    while (!__atomic_load_n(&f->is_over, __ATOMIC_RELAXED)) {
        write_value(f->store, 0, 10, true);
    }
    return NULL;
}

static long newest_log(const struct fixture *f)
{
    glob_t found;
    char *pattern = mem_printf("%s/*.log", f->dir);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    long number = strtol(strrchr(found.gl_pathv[found.gl_pathc - 1], '/') + 1, NULL, 10);
    globfree(&found);
    mem_free(pattern);
    return number;
}

/* LevelDB joins waiting writers, and takes a request for a new memtable among them for done. */
static void a_flush_among_writers_is_not_left_out(void **state)
{
    struct fixture *f = *state;
    pthread_t writers[3];
    int left_out = 0;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(pthread_create(&writers[i], NULL, keep_writing, f), 0);
    }
    for (int i = 0; i < 20; i++) {
        long before = newest_log(f);
        assert_null(store_flush(f->store));
        left_out += newest_log(f) == before;
    }
    __atomic_store_n(&f->is_over, true, __ATOMIC_RELAXED);
    for (int i = 0; i < 3; i++) {
        pthread_join(writers[i], NULL);
    }
    assert_int_equal(left_out, 0);
}

static void a_hurried_flush_holds_large_writers_and_leaves_a_short_one(void **state)
{
    struct fixture *f = *state;
    write_value(f->store, 1, 1000, false);
    assert_false(store_flush_is_long(f->store));
    write_value(f->store, 2, 2 << 20, false);
    assert_true(store_flush_is_long(f->store));
    store_hurry(f->store, true);
    assert_true(store_is_behind(f->store));
    assert_null(store_flush(f->store));
    store_hurry(f->store, false);
    assert_false(store_is_behind(f->store));
    assert_false(store_flush_is_long(f->store));
}

static size_t open_descriptors(void)
{
    glob_t found;
    assert_int_equal(glob("/proc/self/fd/*", 0, NULL, &found), 0);
    size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

/* A file without a name keeps its space as long as it is open. */
static void no_removed_file_outlives_its_store(void **state)
{
    struct fixture *f = *state;
    store_close(f->store);
    size_t before = open_descriptors();
    assert_null(store_leveldb_open(f->dir, NULL, &f->store));
    fill_tables(f, 8);
    assert_int_equal(open_descriptors(), before);
}

/* ---- encrypted files ---- */

static void an_encrypted_log_without_its_header_is_refused(void **state)
{
    struct fixture *f = *state;
    struct store *s = NULL;
    for (int i = 0; i < 20; i++) {
        write_value(f->store, i, 500, true);
    }
    store_close(f->store);
    f->store = NULL;
    make_hole(f->dir, 3, 1);
    fails(store_leveldb_open(f->dir, &log_options, &s), STATUS_CORRUPT, "XX001");
    fails(store_leveldb_open(f->dir, &state_options, &s), STATUS_CORRUPT, "XX001");
    make_hole(f->dir, 0, 4096);
    fails(store_leveldb_open(f->dir, &log_options, &s), STATUS_CORRUPT, "XX001");
    assert_ok(store_leveldb_open(f->dir, &state_options, &f->store)); /* It was never synced. */
}

/* The size of a file can reach the disk before its bytes. */
static void zeros_behind_a_manifest_and_a_log_are_passed_over(void **state)
{
    struct fixture *f = *state;
    struct status *st = NULL;
    for (int i = 0; i < 20; i++) {
        write_value(f->store, i, 500, true);
    }
    store_close(f->store);
    char *command = mem_printf("cd '%s' && truncate -s +40000 MANIFEST-* *.log", f->dir);
    assert_int_equal(system(command), 0);
    mem_free(command);
    assert_ok(store_leveldb_open(f->dir, &log_options, &f->store));
    assert_int_equal(walk(f->store, false, &st), 20);
    assert_null(st);
}

static char keys_dir[] = "/tmp/sherd-test-keys-XXXXXX";

static int begin_encryption(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(keys_dir));
    char *path = mem_printf("%s/key_file", keys_dir);
    char *command = mem_printf("umask 077 && printf %%064d 1 > '%s'", path);
    assert_int_equal(system(command), 0);
    assert_ok(encryption_open(keys_dir, path));
    assert_ok(encryption_rotate());
    mem_free(command);
    mem_free(path);
    return 0;
}

static int end_encryption(void **state)
{
    (void)state;
    char *command = mem_printf("rm -rf '%s'", keys_dir);
    encryption_close();
    assert_int_equal(system(command), 0);
    mem_free(command);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(leveldb_takes_no_writes_after_damage_was_read),
        TEST(an_iterator_ends_at_what_it_cannot_read),
        TEST(leveldb_goes_on_before_a_hole_in_what_was_not_synced),
        TEST(leveldb_drops_a_synced_write_that_was_on_its_way),
        TEST(leveldb_refuses_a_log_that_has_lost_synced_writes),
        TEST(large_batches_go_without_the_log_and_promises_hold),
        TEST(many_small_batches_go_without_the_log_too),
        TEST(damage_is_not_taken_for_another_server),
        TEST(keys_are_in_the_order_of_their_bytes),
        TEST(a_flush_among_writers_is_not_left_out),
        TEST(a_hurried_flush_holds_large_writers_and_leaves_a_short_one),
        TEST(no_removed_file_outlives_its_store),
        TEST(zeros_behind_a_manifest_and_a_log_are_passed_over),
    };
    const struct CMUnitTest encrypted[] = {
        TEST(leveldb_takes_no_writes_after_damage_was_read),
        TEST(leveldb_goes_on_before_a_hole_in_what_was_not_synced),
        TEST(leveldb_drops_a_synced_write_that_was_on_its_way),
        TEST(leveldb_refuses_a_log_that_has_lost_synced_writes),
        TEST(an_encrypted_log_without_its_header_is_refused),
        TEST(zeros_behind_a_manifest_and_a_log_are_passed_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) +
           cmocka_run_group_tests(encrypted, begin_encryption, end_encryption);
}
