/*
 * The shape of a store as it grows, at a small scale: levels, files, compression, filters and pressure.
 * The test stands between the store and fdatasync(), to see each state that a power cut can leave, and
 * to hold the background up.
 */
#include "base/buggify.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/rng.h"
#include "base/store/range.h"
#include "base/store/sizes.h"
#include "base/store_many.h"
#include "files/disk_space.h"
#include "store/store_internal.h"

#include "cmocka_all.h"

#include <dlfcn.h>
#include <glob.h>
#include <leveldb/c.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define STOCK(name) ((__typeof__(name) *)dlsym(library, #name))

enum {
    MEMTABLE = 64 << 10,
    ROW_BYTES = 500,
    MEMTABLE_ROWS = MEMTABLE / ROW_BYTES,
    IMAGES_MAX = 16
};

struct image {
    unsigned rows; /* that were durable */
    off_t manifest_bytes;
};

static struct fixture {
    struct store *store;
    char top[64], dir[80];
    unsigned rows;
    _Atomic unsigned durable_rows;
    bool is_ordered;
    /* of the thread that syncs */
    atomic_bool takes_images;
    unsigned last_level, image_count;
    struct image images[IMAGES_MAX];
    pthread_mutex_t disk; /* Table files are synced under it. */
} world;

static void shell(char *command)
{
    // NOLINTNEXTLINE(bugprone-command-processor): the commands are this file's own.
    ASSERT(system(command) == 0);
    mem_free(command);
}

/* The next record of the manifest is written, and moves the last level. */
static void take_image(struct fixture *f, int manifest)
{
    unsigned level = store_get_stats(f->store).last_level;
    if (level != f->last_level && f->image_count < IMAGES_MAX) {
        struct stat info;
        ASSERT(fstat(manifest, &info) == 0);
        char *command =
            mem_printf("cd %s && mkdir %u && cp store/*.ldb store/CURRENT store/MANIFEST-* %u",
                       f->top, f->image_count, f->image_count);
        shell(command);
        f->images[f->image_count++] = (struct image){f->durable_rows, info.st_size};
    }
    f->last_level = level;
}

int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    char link[64], path[256] = "";
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    ASSERT(readlink(link, path, sizeof(path) - 1) > 0);
    if (strstr(path, "/store/MANIFEST-") != NULL && world.takes_images) {
        take_image(&world, fd);
    } else if (strstr(path, ".ldb") != NULL) {
        pthread_mutex_lock(&world.disk);
        pthread_mutex_unlock(&world.disk);
    }
    return 0;
}

static void open_store(struct fixture *f, struct store_sizes sizes)
{
    struct store_options o = {.name = "test", .bloom = true, .write_buffer_bytes = MEMTABLE};
    store_close(f->store);
    assert_ok(store_leveldb_open(f->dir, &o, &f->store));
    sizes.file_divisor = 64;
    store_set_sizes(f->store, &sizes);
}

static int set_up(void **state)
{
    *state = &world;
    world =
        (struct fixture){.top = "/tmp/sherd-test-sizes-XXXXXX", .disk = PTHREAD_MUTEX_INITIALIZER};
    assert_non_null(mkdtemp(world.top));
    (void)snprintf(world.dir, sizeof(world.dir), "%s/store", world.top);
    open_store(&world, (struct store_sizes){0});
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    store_close(f->store);
    shell(mem_printf("rm -rf '%s'", f->top));
    return 0;
}

struct row {
    uint8_t key[4], value[ROW_BYTES];
};

/* A quarter of the value does not compress. */
static struct row row_of(const struct fixture *f, uint32_t n)
{
    struct row r = {0};
    struct rng rng;
    rng_seed(&rng, n);
    set_u32(r.key, f->is_ordered ? n : n * 2654435761U);
    for (size_t at = 0; at < ROW_BYTES / 4; at += 8) {
        set_u64(r.value + at, rng_next(&rng));
    }
    return r;
}

static void write_rows(struct fixture *f, unsigned count)
{
    struct store_batch *b = store_batch_create(f->store);
    for (unsigned i = 0; i < count; i++) {
        struct row r = row_of(f, f->rows++);
        store_batch_put(b, slice_make(r.key, sizeof(r.key)), slice_make(r.value, ROW_BYTES));
    }
    assert_ok(store_write(f->store, b, false));
    store_batch_destroy(b);
}

static void flush_rows(struct fixture *f, unsigned count)
{
    write_rows(f, count);
    assert_ok(store_flush(f->store));
    f->durable_rows = f->rows;
    store_await_idle(f->store);
}

static void load(struct fixture *f, unsigned memtables)
{
    for (unsigned i = 0; i < memtables; i++) {
        flush_rows(f, MEMTABLE_ROWS);
    }
}

static int64_t table_bytes_written(void)
{
    return metric_value(
        metric_counter("sherd_store_written_bytes_total", "store=\"test\",to=\"tables\"", ""));
}

static bool count_row(void *count, struct slice key, struct slice value)
{
    (void)key;
    *(unsigned *)count += value.len == ROW_BYTES;
    return true;
}

static void check_rows(struct fixture *f)
{
    struct buf b = {0};
    for (uint32_t n = 0; n < f->rows; n++) {
        struct row r = row_of(f, n);
        bool is_found = false;
        assert_ok(store_get(f->store, NULL, slice_make(r.key, sizeof(r.key)), &b, &is_found));
        assert_true(is_found && slice_eq(buf_slice(&b), slice_make(r.value, ROW_BYTES)));
    }
    unsigned count = 0;
    buf_clear(&b);
    assert_true(
        store_merge_walk(f->store, 0, &b, slice_str("\xff\xff\xff\xff\xff"), count_row, &count));
    assert_int_equal(count, f->rows);
    buf_deinit(&b);
}

/* How many of the first rows Debian's unmodified library misses in a directory. */
static unsigned rows_missing(const struct fixture *f, const char *dir, unsigned rows)
{
    /* Its background thread never ends, so it must stay loaded. */
    void *library = dlopen("libleveldb.so", RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
    assert_non_null(library);
    leveldb_options_t *o = STOCK(leveldb_options_create)();
    leveldb_filterpolicy_t *bloom = STOCK(leveldb_filterpolicy_create_bloom)(10);
    leveldb_readoptions_t *reading = STOCK(leveldb_readoptions_create)();
    STOCK(leveldb_options_set_filter_policy)(o, bloom);
    STOCK(leveldb_readoptions_set_verify_checksums)(reading, 1);
    char *error = NULL;
    leveldb_t *db = STOCK(leveldb_open)(o, dir, &error);
    assert_null(error);
    unsigned missing = 0;
    for (uint32_t n = 0; n < rows; n++) {
        struct row r = row_of(f, n);
        size_t len = 0;
        char *value = STOCK(leveldb_get)(db, reading, (char *)r.key, sizeof(r.key), &len, &error);
        assert_null(error);
        missing += len != ROW_BYTES || memcmp(value, r.value, len) != 0;
        STOCK(leveldb_free)(value);
    }
    STOCK(leveldb_close)(db);
    STOCK(leveldb_readoptions_destroy)(reading);
    STOCK(leveldb_filterpolicy_destroy)(bloom);
    STOCK(leveldb_options_destroy)(o);
    dlclose(library);
    return missing;
}

/* Each image is opened with its last record whole, and with that record torn. */
static unsigned rows_lost_by_power_cuts(struct fixture *f)
{
    f->takes_images = true;
    load(f, 50);
    f->takes_images = false;
    assert_int_equal(store_get_stats(f->store).last_level, 3);
    unsigned lost = 0;
    for (unsigned i = 0; i < f->image_count; i++) {
        shell(mem_printf("cd %s && cp -r %u torn%u && truncate -s %lld torn%u/MANIFEST-*", f->top,
                         i, i, (long long)f->images[i].manifest_bytes - 9, i));
        for (int is_torn = 0; is_torn < 2; is_torn++) {
            char *dir = mem_printf("%s/%s%u", f->top, is_torn ? "torn" : "", i);
            lost += rows_missing(f, dir, f->images[i].rows);
            mem_free(dir);
        }
    }
    return lost;
}

static void a_power_cut_while_levels_move_down_loses_nothing(void **state)
{
    assert_int_equal(rows_lost_by_power_cuts(*state), 0);
    check_rows(*state);
}

static void moving_levels_in_two_edits_is_noticed(void **state)
{
    assert_true(bug_set("LEVELS_TWO_EDITS", true));
    unsigned lost = rows_lost_by_power_cuts(*state);
    assert_true(bug_set("LEVELS_TWO_EDITS", false));
    assert_true(lost > 0);
}

static void small_flushes_do_not_have_level_1_rewritten(void **state)
{
    struct fixture *f = *state;
    load(f, 2); /* into levels 2 and 1 */
    int64_t before = table_bytes_written();
    for (int i = 0; i < 12; i++) {
        flush_rows(f, 2);
    }
    assert_in_range(table_bytes_written() - before, 1, MEMTABLE);
    check_rows(f);
    open_store(f, (struct store_sizes){0});
    check_rows(f);
}

/* Under a snapshot, most files end between two values of one key. Row 0 keeps each flush in level 0. */
static void files_that_leave_level_1_early_uncover_no_old_values(void **state)
{
    enum { OLD_VALUES = 20 };
    struct fixture *f = *state;
    struct store_snapshot *snapshot = store_snapshot_create(f->store);
    struct store_batch *b = store_batch_create(f->store);
    f->is_ordered = true;
    for (unsigned round = 0; round < 60; round++) {
        unsigned count = 1 + round % 5;
        struct row zero = row_of(f, 0);
        store_batch_put(b, slice_make(zero.key, sizeof(zero.key)),
                        slice_make(zero.value, ROW_BYTES));
        for (unsigned i = 0; i < count * OLD_VALUES; i++) {
            struct row r = row_of(f, f->rows + i % count);
            store_batch_put(b, slice_make(r.key, sizeof(r.key)),
                            slice_make(r.value, ROW_BYTES - 1));
        }
        assert_ok(store_write(f->store, b, false));
        store_batch_clear(b);
        flush_rows(f, count);
        check_rows(f);
    }
    store_batch_destroy(b);
    store_snapshot_destroy(f->store, snapshot);
}

/* The bytes written to tables for each byte of a load in key order, in percent. Two other keys, below and
 * above it, are in every memtable. */
static int64_t cost_of_sorted_load(struct fixture *f, uint64_t whole_files_bytes)
{
    enum { MEMTABLES = 40 };
    struct store_batch *b = store_batch_create(f->store);
    store_set_whole_files_bytes(f->store, whole_files_bytes);
    store_batch_put(b, slice_make("\0", 1), slice_str("below"));
    store_batch_put(b, slice_str("\xff"), slice_str("above"));
    f->is_ordered = true;
    int64_t before = table_bytes_written();
    for (unsigned i = 0; i < MEMTABLES; i++) {
        assert_ok(store_write(f->store, b, false));
        flush_rows(f, i == 0 ? 1 : MEMTABLE_ROWS);
    }
    store_batch_destroy(b);
    check_rows(f);
    return 100 * (table_bytes_written() - before) / ((int64_t)f->rows * ROW_BYTES);
}

static void a_sorted_load_is_written_once(void **state)
{
    struct fixture *f = *state;
    assert_in_range(cost_of_sorted_load(f, MEMTABLE), 100, 150);
    store_close(f->store);
    f->store = NULL;
    assert_int_equal(rows_missing(f, f->dir, f->rows), 0);
}

static void without_whole_files_it_is_written_twice(void **state)
{
    assert_in_range(cost_of_sorted_load(*state, STORE_WHOLE_FILES_NEVER), 180, 1000);
}

/* Each 100 MB that are scanned may take the few rows one level down. */
static void scans_do_not_have_a_table_rewritten_for_a_few_rows(void **state)
{
    enum { SCANS = 2200, SCANNED_ROWS = 500 };
    struct fixture *f = *state;
    f->is_ordered = true;
    load(f, 40);
    store_compact(f->store, slice_str(""), slice_str("\xff"));
    struct store_batch *b = store_batch_create(f->store);
    for (uint32_t n = 1; n < f->rows; n += 200) {
        struct row r = row_of(f, n);
        store_batch_put(b, slice_make(r.key, sizeof(r.key)), slice_make(r.value, ROW_BYTES));
    }
    assert_ok(store_write(f->store, b, false));
    store_batch_destroy(b);
    flush_rows(f, 0);
    int64_t before = table_bytes_written();
    for (int i = 0; i < SCANS; i++) {
        struct store_iter *it = store_iter_create(f->store, NULL);
        store_iter_seek(it, slice_str(""));
        for (int k = 0; k < SCANNED_ROWS; k++) {
            store_iter_next(it);
        }
        assert_ok(store_iter_close(it, NULL));
        store_await_idle(f->store);
    }
    assert_in_range(table_bytes_written() - before, 0, SCANNED_ROWS * ROW_BYTES / 4);
}

/* As in a queue or a Raft log. */
static void rows_that_are_appended_and_deleted_do_not_pile_up(void **state)
{
    enum { KEPT_MEMTABLES = 6, ROUNDS = 80 };
    struct fixture *f = *state;
    struct store_batch *b = store_batch_create(f->store);
    f->is_ordered = true;
    for (unsigned round = 0, gone = 0; round < ROUNDS; round++) {
        for (; gone + KEPT_MEMTABLES * MEMTABLE_ROWS / 2 < f->rows; gone++) {
            struct row r = row_of(f, gone);
            store_batch_delete(b, slice_make(r.key, sizeof(r.key)));
        }
        assert_ok(store_write(f->store, b, false));
        store_batch_clear(b);
        flush_rows(f, MEMTABLE_ROWS / 2);
    }
    store_batch_destroy(b);
    assert_in_range(store_get_stats(f->store).bytes, 1,
                    20 * MEMTABLE); /* of 40 that were written */
}

static void level_0_collects_what_it_is_told_to(void **state)
{
    struct fixture *f = *state;
    open_store(f, (struct store_sizes){.level0_bytes = (uint64_t)16 * MEMTABLE});
    int64_t before = table_bytes_written();
    load(f, 16);
    assert_int_equal(table_bytes_written() - before, store_get_stats(f->store).bytes);
    assert_int_equal(store_pressure(f->store), 0);
    assert_false(store_is_behind(f->store));
}

static void check_compression(struct fixture *f)
{
    struct slice none = slice_str("");
    open_store(f, (struct store_sizes){.plain_bytes = (uint64_t)4 * MEMTABLE});
    load(f, 4);
    assert_int_equal(store_disk_size(f->store, none, none),
                     store_approximate_size(f->store, none, none));
    load(f, 60);
    uint64_t plain = (uint64_t)f->rows * ROW_BYTES;
    assert_in_range(store_disk_size(f->store, none, none), plain / 4, plain / 2);
    struct row middle = {.key = {0x80}};
    middle = f->is_ordered ? row_of(f, f->rows / 2) : middle;
    assert_in_range(
        store_approximate_size(f->store, slice_make(middle.key, sizeof(middle.key)), none),
        plain * 4 / 10, plain * 6 / 10);
    check_rows(f);
    store_close(f->store);
    f->store = NULL;
    assert_int_equal(rows_missing(f, f->dir, f->rows), 0);
}

/* They land in the last level, where no compaction rewrites them. */
static void tables_for_an_empty_store_are_compressed_on_a_full_node(void **state)
{
    enum { STAGE = 1, ROWS = 2000 };
    struct fixture *f = *state;
    f->is_ordered = true;
    open_store(f, (struct store_sizes){.plain_bytes = 1 << 30, .is_memory_outgrown = true});
    struct store_stage *stage = store_stage_create(f->store, STAGE);
    for (; f->rows < ROWS; f->rows++) {
        struct row r = row_of(f, (1U << 24) + f->rows);
        assert_ok(store_stage_add(stage, slice_make(r.key, sizeof(r.key)),
                                  slice_make(r.value, sizeof(r.value))));
    }
    assert_ok(store_stage_cut(stage));
    assert_ok(store_stage_sync(stage));
    uint32_t tables = store_stage_count(stage);
    store_stage_destroy(stage);
    assert_ok(store_ingest(f->store, STAGE, tables));
    assert_in_range(store_disk_size(f->store, slice_str(""), slice_str("")), 1,
                    ROWS * ROW_BYTES / 2);
    assert_true(store_approximate_size(f->store, slice_str(""), slice_str("")) >
                ROWS * ROW_BYTES / 2);
}

static void data_beyond_memory_is_compressed(void **state)
{
    check_compression(*state);
}

static void so_are_files_that_could_move_down_as_they_are(void **state)
{
    world.is_ordered = true;
    check_compression(*state);
}

/* As a shard stores them. An index entry has a number and the uuid of its row, and its value is the
 * row's key. A row has a number and repetitive text. */
static void load_family(struct fixture *f, uint32_t index_id, uint32_t count)
{
    struct store_batch *b = store_batch_create(f->store);
    struct rng rng;
    rng_seed(&rng, 1);
    for (uint32_t n = 0; n < count; n++) {
        uint8_t key[29] = {'d', 0, 0, 0x40, 7}, value[40] = {[7] = 9, [8] = 0x38, [9] = 6};
        set_u32(key + 5, index_id);
        set_u32(key + 9, n);
        set_u64(key + 13, rng_next(&rng));
        set_u64(key + 21, rng_next(&rng));
        memset(value + 16, 'x', 24);
        if (index_id != 1) {
            set_u32(slice_copy(value + 16, slice_make(key + 1, 4)), 1);
            memcpy(value + 24, key + 13, 16);
        }
        store_batch_put(b, slice_make(key, sizeof(key)), slice_make(value, sizeof(value)));
    }
    assert_ok(store_write(f->store, b, false));
    store_batch_destroy(b);
    flush_rows(f, 0);
}

/* The bytes of the files, in percent of their uncompressed size. */
static uint64_t stored_share(struct fixture *f)
{
    struct slice all = slice_str("");
    return 100 * store_disk_size(f->store, all, all) / store_approximate_size(f->store, all, all);
}

static void an_index_build_writes_less_than_half_of_its_bytes(void **state)
{
    enum { ENTRIES = 5000, PLAIN_BYTES = 66 };
    struct fixture *f = *state;
    store_set_whole_files_bytes(f->store, MEMTABLE);
    int64_t before = table_bytes_written();
    load_family(f, 2, ENTRIES);
    assert_in_range(table_bytes_written() - before, 1, ENTRIES * PLAIN_BYTES * 55 / 100);
    assert_in_range(stored_share(f), 1, 49);
    load_family(f, 2, ENTRIES); /* It overwrites them, so a compaction must merge the two. */
    store_compact(f->store, slice_str(""), slice_str("\xff"));
    assert_in_range(stored_share(f), 1, 49);
}

static void loaded_rows_stay_uncompressed(void **state)
{
    struct fixture *f = *state;
    store_set_whole_files_bytes(f->store, MEMTABLE);
    load_family(f, 1, 5000);
    assert_int_equal(stored_share(f), 100);
}

static uint64_t read_calls(void)
{
    char text[256] = "";
    FILE *io = fopen("/proc/thread-self/io", "re");
    if (io == NULL) {
        skip();
    }
    assert_true(fread(text, 1, sizeof(text) - 1, io) > 0);
    assert_int_equal(fclose(io), 0);
    return strtoull(strstr(text, "syscr: ") + strlen("syscr: "), NULL, 10);
}

struct wanted_rows {
    struct row rows[32];
    unsigned found;
};

static bool check_found(void *ctx, size_t index, struct slice value)
{
    struct wanted_rows *w = ctx;
    w->found += slice_eq(value, slice_make(w->rows[index].value, ROW_BYTES));
    return true;
}

/* Every second row of 64 lies in eight blocks. The cache has room for none of them. */
static void a_lookup_reads_neighboring_blocks_at_once(void **state)
{
    struct fixture *f = *state;
    struct wanted_rows w = {0};
    struct slice keys[32];
    f->is_ordered = true;
    flush_rows(f, 100);
    store_cache_resize(f->store, 0);
    check_rows(f);
    for (uint32_t i = 0; i < 32; i++) {
        w.rows[i] = row_of(f, 2 * i);
        keys[i] = slice_make(w.rows[i].key, sizeof(w.rows[i].key));
    }
    uint64_t first = read_calls(), before = read_calls();
    assert_ok(store_get_many(f->store, keys, 32, check_found, &w));
    /* A read is repeated if the kernel has evicted the file. */
    assert_in_range(read_calls() - before - (before - first), 1, 2);
    assert_int_equal(w.found, 32);
}

static uint64_t index_bytes_after_reading(struct fixture *f, uint64_t budget)
{
    open_store(f, (struct store_sizes){.index_bytes = budget});
    check_rows(f);
    return store_get_stats(f->store).index_bytes;
}

static void beyond_the_budget_the_last_level_has_no_filters(void **state)
{
    struct fixture *f = *state;
    load(f, 30);
    uint64_t with = index_bytes_after_reading(f, 0), without = index_bytes_after_reading(f, 1);
    assert_in_range(with - without, f->rows,
                    (uint64_t)4 * f->rows); /* ten bits a key, and offsets */
}

/* Sizes are differences between the offsets of blocks, so keys of one block have none between them. */
static void a_long_value_shares_no_block_with_earlier_keys(void **state)
{
    struct fixture *f = *state;
    static const uint8_t value[1 << 20];
    struct store_batch *b = store_batch_create(f->store);
    store_batch_put(b, slice_str("a"), slice_str("short"));
    store_batch_put(b, slice_str("b"), (struct slice){value, sizeof(value)});
    assert_ok(store_write(f->store, b, false));
    store_batch_destroy(b);
    assert_ok(store_flush(f->store));
    store_await_idle(f->store);
    assert_in_range(store_approximate_size(f->store, slice_str("a"), slice_str("b")), 1, 4096);
}

static size_t open_tables(void)
{
    glob_t found;
    size_t count = 0;
    assert_int_equal(glob("/proc/self/fd/*", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char path[256] = "";
        count +=
            readlink(found.gl_pathv[i], path, sizeof(path) - 1) > 0 && strstr(path, ".ldb") != NULL;
    }
    globfree(&found);
    return count;
}

static void files_stay_open_as_far_as_the_limit_allows(void **state)
{
    struct fixture *f = *state;
    struct rlimit usual;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
    f->is_ordered = true;
    for (int i = 0; i < 150; i++) {
        flush_rows(f, 2);
    }
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){128, usual.rlim_max}), 0);
    open_store(f, (struct store_sizes){0});
    check_rows(f);
    assert_in_range(open_tables(), 1, 64);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){usual.rlim_max, usual.rlim_max}), 0);
    open_store(f, (struct store_sizes){0});
    check_rows(f);
    assert_int_equal(open_tables(), 150);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
}

/* The test would hang if a write blocked. */
static void pressure_rises_to_the_full_before_a_write_blocks(void **state)
{
    struct fixture *f = *state;
    uint64_t mark = store_flush_mark(f->store);
    unsigned steps = 0;
    pthread_mutex_lock(&f->disk);
    for (unsigned pressure = 0; pressure < STORE_PRESSURE_FULL;) {
        write_rows(f, 1);
        assert_in_range(store_pressure(f->store), pressure,
                        pressure + 12); /* Its memory grows by 4 kB. */
        steps += store_pressure(f->store) > pressure;
        pressure = store_pressure(f->store);
    }
    assert_true(steps > 10);
    assert_false(store_has_flushed(f->store, mark));
    pthread_mutex_unlock(&f->disk);
    store_await_idle(f->store);
    assert_int_equal(store_pressure(f->store), 0);
    assert_true(store_has_flushed(f->store, mark));
    assert_false(store_has_flushed(f->store, store_flush_mark(f->store)));
}

/* A large memtable raises the reserve until it is flushed. */
static void the_ballast_shrinks_with_the_reserve(void **state)
{
    (void)state;
    char dir[] = "/tmp/sherd-ballast-XXXXXX";
    char path[sizeof(dir) + sizeof("/ballast")];
    struct space_store store = {
        .memtable_bytes = 8 << 20, .table_bytes = 64 << 20, .unflushed_bytes = 5 << 20};
    assert_non_null(mkdtemp(dir));
    space_open(dir, 8 << 20);
    space_add_store(&store);
    space_keep_ballast();
    assert_true(space_measure().ballast_bytes > 8 << 20);
    store.unflushed_bytes = 0;
    assert_true(space_measure().is_ballast_due);
    space_keep_ballast();
    assert_int_equal(space_measure().ballast_bytes, 6 << 20);
    assert_false(space_measure().is_ballast_due);
    space_remove_store(&store);
    space_close();
    (void)snprintf(path, sizeof(path), "%s/ballast", dir);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(dir), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_power_cut_while_levels_move_down_loses_nothing),
        CASE(moving_levels_in_two_edits_is_noticed),
        CASE(small_flushes_do_not_have_level_1_rewritten),
        CASE(files_that_leave_level_1_early_uncover_no_old_values),
        CASE(a_sorted_load_is_written_once),
        CASE(without_whole_files_it_is_written_twice),
        CASE(scans_do_not_have_a_table_rewritten_for_a_few_rows),
        CASE(rows_that_are_appended_and_deleted_do_not_pile_up),
        CASE(level_0_collects_what_it_is_told_to),
        CASE(data_beyond_memory_is_compressed),
        CASE(tables_for_an_empty_store_are_compressed_on_a_full_node),
        CASE(so_are_files_that_could_move_down_as_they_are),
        CASE(an_index_build_writes_less_than_half_of_its_bytes),
        CASE(loaded_rows_stay_uncompressed),
        CASE(a_lookup_reads_neighboring_blocks_at_once),
        CASE(beyond_the_budget_the_last_level_has_no_filters),
        CASE(a_long_value_shares_no_block_with_earlier_keys),
        CASE(files_stay_open_as_far_as_the_limit_allows),
        CASE(pressure_rises_to_the_full_before_a_write_blocks),
        cmocka_unit_test(the_ballast_shrinks_with_the_reserve),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
