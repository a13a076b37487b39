/* Walks over table files show what LevelDB's own iterator shows, and tell of damage as it does. */
#include "base/mem.h"
#include "base/rng.h"
#include "store/store_internal.h"

#include "cmocka_all.h"

#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

enum { KEYS = 6000 };
/* So small that compactions run beside the walks. */
static const struct store_options options = {.write_buffer_bytes = 64 << 10, .replayed = true};

struct fixture {
    struct store *store;
    char dir[64];
    struct rng rng;
    struct buf key, end;
};

static int set_up(void **state)
{
    struct fixture *f = MEM_NEW(struct fixture);
    strcpy(f->dir, "/tmp/sherd-test-walk-XXXXXX");
    assert_non_null(mkdtemp(f->dir));
    assert_ok(store_leveldb_open(f->dir, &options, &f->store));
    rng_seed(&f->rng, 1);
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    char *command = mem_printf("rm -rf '%s'", f->dir);
    store_close(f->store);
    assert_int_equal(system(command), 0);
    buf_deinit(&f->key);
    buf_deinit(&f->end);
    mem_free(command);
    mem_free(f);
    return 0;
}

/* In rising order: short and very long ones, and some that only add zeros to the one before. */
static struct slice key_of(struct buf *b, uint64_t i)
{
    static const size_t fillers[] = {0, 8, 20, 40, 900};
    size_t filler = fillers[i / 600 % 5];
    buf_clear(b);
    buf_put_u8(b, (uint8_t)(1 + i / 600));
    memset(buf_extend(b, filler), 'k', filler);
    buf_put_u16(b, (uint16_t)(i / 3));
    memset(buf_extend(b, i % 3), 0, i % 3);
    return buf_slice(b);
}

static void change(struct fixture *f, uint64_t from, uint64_t to, uint64_t step, bool is_delete)
{
    uint64_t value[40] = {rng_next(&f->rng)};
    struct store_batch *b = store_batch_create(f->store);
    for (uint64_t i = from; i < to; i += step) {
        if (is_delete) {
            store_batch_delete(b, key_of(&f->key, i));
        } else {
            store_batch_put(b, key_of(&f->key, i),
                            slice_make(value, rng_below(&f->rng, sizeof value)));
        }
    }
    assert_ok(store_write(f->store, b, false));
    store_batch_destroy(b);
}

static bool is_next(void *ctx, struct slice key, struct slice value)
{
    struct store_iter *it = ctx;
    assert_true(store_iter_valid(it));
    assert_true(slice_eq(key, store_iter_key(it)) && slice_eq(value, store_iter_value(it)));
    store_iter_next(it);
    return true;
}

static bool stop(void *ctx, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    assert_int_equal(++*(int *)ctx, 1);
    return false;
}

/* Returns whether the files had its first key. */
static bool compare(struct fixture *f, uint64_t from, uint64_t to, enum status_code code)
{
    struct slice start = key_of(&f->key, from), end = key_of(&f->end, to);
    struct store_iter *it = store_iter_create(f->store, NULL);
    store_iter_seek(it, start);
    struct status *st = store_walk(f->store, start, end, is_next, it);
    assert_int_equal(st != NULL ? st->code : STATUS_OK, code);
    assert_true(!store_iter_valid(it) || slice_cmp(store_iter_key(it), end) >= 0);
    status_free(store_iter_close(it, st));
    int calls = 0;
    return store_merge_walk(f->store, 0, &f->key, end, stop, &calls);
}

enum { MANY = 300 };

struct many {
    struct buf keys[MANY], values[MANY];
    bool is_found[MANY];
};

static bool keep_value(void *ctx, size_t index, struct slice value)
{
    struct many *m = ctx;
    assert_false(m->is_found[index]);
    m->is_found[index] = true;
    buf_put_slice(&m->values[index], value);
    return true;
}

/* Keys of a range, in no order and with repeats: each is what a get and the iterator find. */
static void compare_many(struct fixture *f, uint64_t from, uint64_t width)
{
    struct many *m = MEM_NEW(struct many);
    struct slice keys[MANY];
    size_t count = 1 + rng_below(&f->rng, MANY);
    for (size_t i = 0; i < count; i++) {
        keys[i] = key_of(&m->keys[i], from + rng_below(&f->rng, width));
    }
    assert_ok(store_get_many(f->store, keys, count, keep_value, m));
    struct store_iter *it = store_iter_create(f->store, NULL);
    for (size_t i = 0; i < count; i++) {
        bool found = false;
        assert_ok(store_get(f->store, NULL, keys[i], &f->end, &found));
        assert_int_equal(m->is_found[i], found);
        assert_true(slice_eq(buf_slice(&m->values[i]), buf_slice(&f->end)));
        if (i % 32 == 0) { /* back, and forward again */
            store_iter_seek_prev(it, keys[i]);
            store_iter_valid(it) ? store_iter_next(it) : store_iter_seek(it, keys[i]);
            assert_int_equal(store_iter_valid(it) && slice_eq(store_iter_key(it), keys[i]), found);
        }
        buf_deinit(&m->keys[i]);
        buf_deinit(&m->values[i]);
    }
    assert_ok(store_iter_close(it, NULL));
    mem_free(m);
}

static void walks_agree_with_the_iterator(void **state)
{
    struct fixture *f = *state;
    struct store_snapshot *snap = store_snapshot_create(f->store); /* old values stay */
    int direct = 0;
    for (int round = 1; round <= 600; round++) {
        uint64_t from = rng_below(&f->rng, KEYS), step = 1 + rng_below(&f->rng, 3);
        for (uint64_t n = 1 + rng_below(&f->rng, 3); n > 0; n--) {
            change(f, from, from + rng_below(&f->rng, 200), step, rng_below(&f->rng, 3) == 0);
        }
        if (round % 250 == 0) {
            store_snapshot_destroy(f->store, snap);
            snap = NULL;
            store_close(f->store);
            assert_ok(store_leveldb_open(f->dir, &options, &f->store));
        }
        compare(f, from - rng_below(&f->rng, from % 100 + 1), from + 100, STATUS_OK);
        if (round % 4 == 0) {
            compare_many(f, round % 8 == 0 ? from : 0, round % 8 == 0 ? 200 : KEYS);
        }
        from = rng_below(&f->rng, KEYS);
        direct += compare(f, from, from + 1 + rng_below(&f->rng, 1500), STATUS_OK);
    }
    assert_in_range(direct, 350, 599);
}

static bool ignore_value(void *ctx, size_t index, struct slice value)
{
    (void)ctx;
    (void)index;
    (void)value;
    return true;
}

static struct status *read_all(struct fixture *f)
{
    struct status *st = NULL;
    for (uint64_t i = 0; i < KEYS && st == NULL; i++) {
        struct slice key = key_of(&f->key, i);
        st = store_get_many(f->store, &key, 1, ignore_value, NULL);
    }
    return st;
}

/* However often the rows are written anew, the cache has only the blocks of the present files. */
static void the_cache_follows_the_data(void **state)
{
    struct fixture *f = *state;
    size_t first = 0;
    for (int round = 0; round < 3; round++) {
        change(f, 0, KEYS, 1, false);
        store_compact(f->store, slice_make(NULL, 0), slice_make(NULL, 0));
        assert_ok(read_all(f));
        first = round == 0 ? store_cache_bytes(f->store) : first;
        assert_in_range(store_cache_bytes(f->store), KEYS * 150, first + first / 4);
    }
    store_cache_resize(f->store, first / 4);
    assert_in_range(store_cache_bytes(f->store), first / 5, first / 4);
    assert_ok(read_all(f));
    assert_in_range(store_cache_bytes(f->store), first / 5, first / 4);
}

/* An iterator decodes each block, and asks no filter. A lookup beside a full cache does neither. */
static void lookups_beside_a_full_cache_agree_with_the_iterator(void **state)
{
    struct fixture *f = *state;
    store_cache_resize(f->store, 0);
    for (uint64_t step = 2; step <= 7; step++) {
        change(f, step, KEYS, step, step % 2 != 0);
    }
    struct store_iter *it = store_iter_create(f->store, NULL);
    for (uint64_t n = 0; n < KEYS; n++) {
        struct slice key = key_of(&f->key, n * 997 % KEYS);
        bool found = false;
        assert_ok(store_get(f->store, NULL, key, &f->end, &found));
        store_iter_seek(it, key);
        assert_int_equal(found, store_iter_valid(it) && slice_eq(store_iter_key(it), key));
        assert_true(!found || slice_eq(buf_slice(&f->end), store_iter_value(it)));
    }
    assert_ok(store_iter_close(it, NULL));
    for (int round = 0; round < 20; round++) {
        compare_many(f, 0, KEYS);
    }
}

static void damage_is_told(void **state)
{
    struct fixture *f = *state;
    change(f, 0, KEYS, 1, false);
    assert_ok(store_flush(f->store));
    glob_t found;
    char *pattern = mem_printf("%s/*.ldb", f->dir);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    int fd = open(found.gl_pathv[0], O_WRONLY);
    assert_int_equal(pwrite(fd, "damage", 6, 300000), 6);
    close(fd);
    globfree(&found);
    mem_free(pattern);
    assert_true(compare(f, 0, KEYS, STATUS_CORRUPT));
    struct status *st = read_all(f);
    assert_true(status_is(st, STATUS_CORRUPT));
    status_free(st);
    assert_true(status_consume(store_flush(f->store)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(walks_agree_with_the_iterator, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_cache_follows_the_data, set_up, tear_down),
        cmocka_unit_test_setup_teardown(lookups_beside_a_full_cache_agree_with_the_iterator, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(damage_is_told, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
