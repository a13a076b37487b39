/*
 * The costs of the store on LevelDB, one workload at a time. docs/internals/storage.md has the figures.
 *
 *   store_bench DIRECTORY load|update|get|spill|scan|mixed|backup|append|splits
 *   store_bench DIRECTORY random|text MEGABYTES
 *
 * `random` and `text` store rows with random keys and two indexes, with all sizes divided by 64: the
 * memtable stands for one of 32 MB, and the node has 2 GB of memory. Only `text` can be compressed.
 *
 * The directory must not exist. The program prints the bytes that were written to table files. For
 * instructions, run it under `valgrind --tool=callgrind`; the difference to `load` is the workload's.
 */
#include "base/check.h"
#include "base/metrics.h"
#include "base/rng.h"
#include "base/store.h"
#include "base/store/sizes.h"
#include "base/store_many.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ROWS = 200000, BATCH_ROWS = 1000, ROW_BYTES = 100, STREAMS = 8, SCALE = 64 };

struct bench {
    struct store *store;
    struct store_batch *batch;
    struct buf key, value;
    struct rng rng;
};

static void must(struct status *st)
{
    if (st != NULL) {
        fatal("%s", st->message);
    }
}

/* As in the state store: space, table, index, bucket and an integer. */
static struct slice key_of(struct bench *b, uint8_t space, uint32_t table, uint64_t row)
{
    buf_clear(&b->key);
    buf_put_u8(&b->key, space);
    buf_put_u32(&b->key, table);
    buf_put_u32(&b->key, 1);
    buf_put_u16(&b->key, 0);
    buf_put_u64(&b->key, row);
    return buf_slice(&b->key);
}

static void put(struct bench *b, uint8_t space, uint32_t table, uint64_t row)
{
    static const uint8_t bytes[ROW_BYTES];
    store_batch_put(b->batch, key_of(b, space, table, row), slice_make(bytes, sizeof(bytes)));
}

static void commit(struct bench *b)
{
    must(store_write(b->store, b->batch, false));
    store_batch_clear(b->batch);
}

static void append_rows(struct bench *b, uint32_t table, uint64_t first, uint64_t count)
{
    for (uint64_t row = first; row < first + count; row++) {
        put(b, 'd', table, row);
        if (store_batch_count(b->batch) == BATCH_ROWS) {
            commit(b);
        }
    }
    commit(b);
}

static void update(struct bench *b, int count)
{
    for (int i = 0; i < count; i++) {
        uint64_t row = rng_next(&b->rng) % ROWS;
        put(b, 'd', 1, row);
        put(b, 'h', 1, row);
        commit(b);
    }
}

static void get(struct bench *b, int count)
{
    for (int i = 0; i < count; i++) {
        bool is_found = false;
        struct slice key = key_of(b, 'd', 1, rng_next(&b->rng) % ROWS);
        must(store_get(b->store, NULL, key, &b->value, &is_found));
        ASSERT(is_found);
    }
}

static void scan(struct bench *b, bool is_bulk)
{
    struct store_iter *it =
        is_bulk ? store_iter_create_bulk(b->store, NULL) : store_iter_create(b->store, NULL);
    size_t count = 0;
    for (store_iter_seek(it, slice_str("")); store_iter_valid(it); store_iter_next(it)) {
        count++;
    }
    must(store_iter_close(it, NULL));
    ASSERT(count >= ROWS);
}

static void put_random(struct bench *b, uint8_t index, size_t key_bytes, size_t value_bytes,
                       bool is_text)
{
    static const char *const words[] = {"order ",    "shipped ", "customer ", "the ",
                                        "returned ", "of ",      "invoice ",  "warehouse ",
                                        "paid ",     "pending ", "with ",     "item "};
    key_of(b, 'd', index, rng_next(&b->rng));
    while (b->key.len < key_bytes) {
        buf_put_u64(&b->key, rng_next(&b->rng));
    }
    for (buf_clear(&b->value); b->value.len < value_bytes;) {
        if (is_text) {
            buf_put_slice(&b->value,
                          slice_str(words[rng_below(&b->rng, sizeof(words) / sizeof(*words))]));
        } else {
            buf_put_u64(&b->value, rng_next(&b->rng));
        }
    }
    store_batch_put(b->batch, buf_slice(&b->key), buf_slice(&b->value));
}

/* The background keeps up, as on a node that is not overloaded. */
static void insert(struct bench *b, uint64_t megabytes, bool is_text)
{
    store_set_sizes(b->store, &(struct store_sizes){.plain_bytes = (2048 / SCALE) << 20,
                                                    .file_divisor = SCALE});
    for (uint64_t bytes = 0; bytes < megabytes * 1000000;) {
        for (int row = 0; row < 20; row++) {
            put_random(b, 1, 27, 448, is_text);
            put_random(b, 2, 43, 24, false);
            put_random(b, 3, 43, 8, false);
        }
        bytes += store_batch_bytes(b->batch);
        commit(b);
        store_await_idle(b->store);
    }
}

static bool run(struct bench *b, const char *workload)
{
    append_rows(b, 1, 0, ROWS);
    must(store_flush(b->store));
    if (strcmp(workload, "update") == 0) {
        update(b, 10000);
    } else if (strcmp(workload, "get") == 0) {
        update(b, 2000);
        get(b, 50000);
    } else if (strcmp(workload, "spill") == 0) { /* The cache has a tenth of the rows. */
        store_cache_resize(b->store, (size_t)ROWS * ROW_BYTES / 10);
        get(b, 50000);
    } else if (strcmp(workload, "scan") == 0) {
        scan(b, false);
        scan(b, false);
    } else if (strcmp(workload, "mixed") == 0 || strcmp(workload, "backup") == 0) {
        for (int round = 0; round < 3; round++) {
            update(b, 1000);
            must(store_flush(b->store));
            if (workload[0] == 'm') {
                get(b, 20000);
            }
            for (int pass = 0; workload[0] == 'b' && pass < 10; pass++) {
                scan(b, true);
            }
        }
    } else if (strcmp(workload, "append") == 0) {
        for (uint64_t first = 0; first < ROWS; first += ROWS / 20) {
            for (uint32_t table = 2; table < 2 + STREAMS; table++) {
                append_rows(b, table, first, ROWS / 20);
                store_await_idle(b->store);
            }
        }
    } else if (strcmp(workload, "splits") == 0) {
        for (int round = 0; round < 200; round++) {
            update(b, round < 8 ? 10000 : 20);
            must(store_flush(b->store));
            store_await_idle(b->store);
        }
    } else if (strcmp(workload, "load") != 0) {
        return false;
    }
    must(store_flush(b->store));
    return true;
}

int main(int argc, char **argv)
{
    struct bench b = {0};
    struct store_options options = {.name = "bench", .bloom = true, .write_buffer_bytes = 4 << 20};
    bool is_text = argc == 4 && strcmp(argv[2], "text") == 0;
    bool is_scaled = is_text || (argc == 4 && strcmp(argv[2], "random") == 0);
    bool is_known = argc == 3 || is_scaled;
    options.write_buffer_bytes = is_scaled ? (32 << 20) / SCALE : options.write_buffer_bytes;
    struct store_stats stats = {0};
    if (is_known) {
        rng_seed(&b.rng, 1);
        must(store_leveldb_open(argv[1], &options, &b.store));
        b.batch = store_batch_create(b.store);
        if (is_scaled) {
            insert(&b, strtoull(argv[3], NULL, 10), is_text);
        } else {
            is_known = run(&b, argv[2]);
        }
        store_await_idle(b.store);
        stats = store_get_stats(b.store);
        store_batch_destroy(b.batch);
        store_close(b.store);
        buf_deinit(&b.key);
        buf_deinit(&b.value);
    }
    if (!is_known) {
        (void)fputs("usage: store_bench DIRECTORY "
                    "load|update|get|spill|scan|mixed|backup|append|splits\n"
                    "       store_bench DIRECTORY random|text MEGABYTES\n",
                    stderr);
        return 2;
    }
    struct metric *written =
        metric_counter("sherd_store_written_bytes_total", "store=\"bench\",to=\"tables\"", "");
    printf("%s: %.1f MB written to tables\n", argv[2], (double)metric_value(written) / 1e6);
    printf(
        "%.1f MB stored in %llu files down to level %u, by %llu edits, with %.2f MB of indexes\n",
        (double)stats.bytes / 1e6, (unsigned long long)stats.files, stats.last_level,
        (unsigned long long)stats.edits, (double)stats.index_bytes / 1e6);
    return 0;
}
