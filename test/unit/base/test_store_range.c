/*
 * Range deletions and ingestion: both stores against a model, the space that LevelDB gives back, and
 * what a crash at each step leaves. Each rule of base/store/ldb_files.h has a planted bug, which the
 * crash tests must notice.
 */
#include "base/buggify.h"
#include "base/disk_sync.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "base/store/range.h"
#include "base/store_hot.h"
#include "base/store_many.h"
#include "base/store_walk.h"

#include "cmocka_all.h"
#include "simulated/mem_disk.h"

#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* A compaction ends its file where the first eleven bytes of 1,024 keys have changed. */
enum { FAMILY = 1100, KEYS = 5 * FAMILY, KEY_BYTES = 16, VALUE_BYTES = 40, STAGE = 7 };

struct model {
    uint32_t value[KEYS]; /* 0: absent */
};

struct fixture {
    char dir[64];
    struct mem_disk *disk; /* NULL: LevelDB */
    struct store *store;
    struct model model;
    uint32_t writes;
};

struct key {
    char text[KEY_BYTES + 16];
};

static struct key key_of(int i)
{
    struct key k;
    (void)snprintf(k.text, sizeof(k.text), "tenletters%c%05d", 'a' + i / FAMILY, i);
    return k;
}
#define KEY(i) slice_str(key_of(i).text)

static int number_of(struct slice key)
{
    int n = 0;
    assert_int_equal(key.len, KEY_BYTES);
    for (size_t i = KEY_BYTES - 5; i < KEY_BYTES; i++) {
        n = n * 10 + (key.data[i] - '0');
    }
    return n;
}

static void open_store(struct fixture *f)
{
    struct store_options options = {
        .write_buffer_bytes = 256 << 10, .bloom = true, .paranoid = true, .replayed = true};
    assert_null(f->disk != NULL ? store_mem_open(f->disk, "state", &f->store)
                                : store_leveldb_open(f->dir, &options, &f->store));
    store_set_whole_files_bytes(f->store, 4 << 10);
    store_hot_enable(f->store, 1 << 20, 1);
}

static void close_store(struct fixture *f)
{
    store_close(f->store);
    f->store = NULL;
}

static void remove_files(const struct fixture *f, const char *pattern)
{
    char *path = mem_printf("%s%s", f->dir, pattern);
    glob_t found = {0};
    (void)glob(path, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        assert_int_equal(remove(found.gl_pathv[i]), 0);
    }
    globfree(&found);
    mem_free(path);
}

static void empty_folder(const struct fixture *f)
{
    remove_files(f, "/*/*");
    remove_files(f, "/*");
}

static int set_up(void **state)
{
    struct fixture *f = MEM_NEW(struct fixture);
    (void)snprintf(f->dir, sizeof(f->dir), "/tmp/sherd-test-range-XXXXXX");
    assert_non_null(mkdtemp(f->dir));
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    close_store(f);
    mem_disk_destroy(f->disk);
    empty_folder(f);
    remove_files(f, "");
    mem_free(f);
    return 0;
}

/* ---- changes: of the model, and of the store if one is open ---- */

static void put(struct fixture *f, int from, int to, int step, bool deletes)
{
    uint8_t value[VALUE_BYTES] = {0};
    struct store_batch *b = f->store != NULL ? store_batch_create(f->store) : NULL;
    set_u32(value, ++f->writes);
    for (int i = from; i < to; i += step) {
        f->model.value[i] = deletes ? 0 : f->writes;
        if (b != NULL && deletes) {
            store_batch_delete(b, KEY(i));
        } else if (b != NULL) {
            store_batch_put(b, KEY(i), slice_make(value, sizeof(value)));
        }
    }
    if (b != NULL) {
        assert_null(store_write(f->store, b, false));
    }
    store_batch_destroy(b);
}

static void delete_range(struct fixture *f, int from, int to)
{
    memset(f->model.value + from, 0, (size_t)(to - from) * sizeof(f->model.value[0]));
    if (f->store != NULL) {
        assert_null(store_delete_range(f->store, KEY(from), KEY(to)));
    }
}

/* Stages every step-th key, and changes the model as their ingestion will. Returns the tables. */
static uint32_t stage(struct fixture *f, int from, int to, int step)
{
    uint8_t value[VALUE_BYTES] = {0};
    struct store_stage *s = store_stage_create(f->store, STAGE);
    set_u32(value, ++f->writes);
    for (int i = from; i < to; i += step) {
        uint32_t count = store_stage_count(s);
        assert_null(store_stage_add(s, KEY(i), slice_make(value, sizeof(value))));
        f->model.value[i] = f->writes;
        bool table_goes_on = store_stage_count(s) == count && i + step < to;
        for (int k = i + 1; table_goes_on && k < i + step; k++) {
            f->model.value[k] = 0;
        }
    }
    assert_null(store_stage_cut(s));
    assert_null(store_stage_sync(s));
    uint32_t count = store_stage_count(s);
    store_stage_destroy(s);
    return count;
}

/* ---- every way of reading ---- */

static bool see(void *ctx, struct slice key, struct slice value)
{
    ((struct model *)ctx)->value[number_of(key)] = get_u32(value.data);
    return true;
}

static bool see_found(void *ctx, size_t index, struct slice value)
{
    ((struct model *)ctx)->value[index] = get_u32(value.data);
    return true;
}

static struct model scan(struct store *s, const struct store_snapshot *snap, int from, int to,
                         bool is_reverse)
{
    struct model seen = {0};
    struct store_iter *it = store_iter_create(s, snap);
    store_iter_begin_at(it, KEY(from));
    store_iter_end_at(it, KEY(to));
    if (is_reverse) {
        store_iter_seek_prev(it, KEY(to));
    } else {
        store_iter_seek(it, KEY(from));
    }
    while (store_iter_valid(it) && slice_cmp(store_iter_key(it), KEY(from)) >= 0 &&
           slice_cmp(store_iter_key(it), KEY(to)) < 0) {
        see(&seen, store_iter_key(it), store_iter_value(it));
        (is_reverse ? store_iter_prev : store_iter_next)(it);
    }
    assert_null(store_iter_close(it, NULL));
    return seen;
}

static bool agree(const struct model *a, const struct model *b, int from, int to)
{
    return memcmp(a->value + from, b->value + from, (size_t)(to - from) * sizeof(a->value[0])) == 0;
}

static bool has_model(struct fixture *f)
{
    struct model seen = scan(f->store, NULL, 0, KEYS, false);
    return agree(&seen, &f->model, 0, KEYS);
}

static void check(struct store *s, const struct store_snapshot *snap, const struct model *m,
                  int from, int to)
{
    for (int is_reverse = 0; is_reverse < 2; is_reverse++) {
        struct model seen = scan(s, snap, from, to, is_reverse);
        assert_true(agree(&seen, m, from, to));
    }
    SCOPED_BUF(value);
    for (int i = from; i < to; i += 1 + (to - from) / 20) {
        bool is_found = false;
        assert_null(store_get(s, snap, KEY(i), &value, &is_found));
        assert_int_equal(is_found ? get_u32(value.data) : 0, m->value[i]);
    }
}

static void check_current(struct fixture *f, int from, int to)
{
    enum { MANY = 64 };
    check(f->store, NULL, &f->model, from, to);
    struct model seen = {0};
    assert_null(store_walk(f->store, KEY(from), KEY(to), see, &seen));
    assert_true(agree(&seen, &f->model, from, to));
    struct key texts[MANY];
    struct slice keys[MANY];
    for (int i = 0; i < MANY; i++) {
        texts[i] = key_of(from + (to - from) * i / MANY);
        keys[i] = slice_str(texts[i].text);
    }
    seen = (struct model){0};
    assert_null(store_get_many(f->store, keys, MANY, see_found, &seen));
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(seen.value[i], f->model.value[number_of(keys[i])]);
    }
    store_hot_offer(f->store, KEY(from), KEY(from + 10));
}

/* ---- against the model ---- */

static void change_at_random(struct fixture *f, struct rng *rng, int from, int to)
{
    int step = 1 + (int)rng_below(rng, 4);
    uint64_t draw = rng_below(rng, 20);
    if (draw < 9) {
        put(f, from, to, step, draw == 0);
    } else if (draw < 13) {
        delete_range(f, from, to);
    } else if (draw < 15) {
        assert_null(store_ingest(f->store, STAGE, stage(f, from, to, step)));
    } else if (draw < 17) {
        assert_null(store_flush(f->store));
    } else if (draw < 19) {
        assert_null(store_reclaim(f->store));
    } else {
        store_compact(f->store, KEY(from), KEY(to));
    }
}

static void run_at_random(struct fixture *f, uint64_t seed, int steps)
{
    struct rng rng;
    struct model *then = MEM_NEW(struct model);
    struct store_snapshot *snap = NULL;
    rng_seed(&rng, seed);
    open_store(f);
    for (int i = 1; i <= steps; i++) {
        int from = (int)rng_below(&rng, KEYS - 1);
        int to = from + 1 + (int)rng_below(&rng, (uint64_t)(KEYS - from - 1));
        change_at_random(f, &rng, from, to);
        int near = from > 300 ? from - 300 : 0;
        check_current(f, near, near + 600 < KEYS ? near + 600 : KEYS);
        check_current(f, from, to);
        if (snap != NULL && i % 10 == 0) {
            check(f->store, snap, then, 0, KEYS);
            store_snapshot_destroy(f->store, snap);
            snap = NULL;
        } else if (snap == NULL && i % 10 != 0 && rng_below(&rng, 3) == 0) {
            snap = store_snapshot_create(f->store);
            *then = f->model;
        }
        if (i % 20 == 0) {
            close_store(f);
            open_store(f);
            check_current(f, 0, KEYS);
        }
    }
    assert_null(snap);
    mem_free(then);
}

static int model_steps = 200;

static void leveldb_agrees_with_the_model(void **state)
{
    run_at_random(*state, 1, model_steps);
}

/* The large batch goes without the log, and the small one begins the next memtable. */
static void closing_keeps_a_full_memtable_that_has_no_log(void **state)
{
    struct fixture *f = *state;
    open_store(f);
    for (int round = 0; round < 10; round++) {
        put(f, 0, KEYS, 1, false);
        put(f, 0, 10, 1, false);
        close_store(f);
        open_store(f);
        assert_true(has_model(f));
    }
}

static void memory_agrees_with_the_model(void **state)
{
    struct fixture *f = *state;
    f->disk = mem_disk_create(1);
    run_at_random(f, 2, 40);
}

/* ---- space ---- */

static uint64_t table_bytes(const struct fixture *f)
{
    char *pattern = mem_printf("%s/*.ldb", f->dir);
    glob_t found = {0};
    uint64_t bytes = 0;
    (void)glob(pattern, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct stat info;
        bytes += stat(found.gl_pathv[i], &info) == 0 ? (uint64_t)info.st_size : 0;
    }
    globfree(&found);
    mem_free(pattern);
    return bytes;
}

static void await_table_bytes(const struct fixture *f, uint64_t most)
{
    for (int waited_ms = 0; table_bytes(f) > most; waited_ms += 10) {
        assert_true(waited_ms < 60000);
        usleep(10000);
    }
}

/* Old values lie in one file for each family, and newer ones above them in a file that has all. */
static void fill(struct fixture *f)
{
    for (int round = 0; round < 2; round++) {
        put(f, 0, KEYS, 1, false);
        if (f->store != NULL) {
            store_compact(f->store, KEY(0), KEY(KEYS));
        }
    }
    put(f, 0, KEYS, 50, false);
    if (f->store != NULL) {
        assert_null(store_flush(f->store));
    }
}

static void space_returns_by_itself_once_no_snapshot_needs_it(void **state)
{
    struct fixture *f = *state;
    open_store(f);
    fill(f);
    uint64_t full = table_bytes(f);
    struct model *then = MEM_NEW(struct model);
    *then = f->model;
    struct store_snapshot *snap = store_snapshot_create(f->store);
    delete_range(f, 100, KEYS - 100);
    assert_null(store_reclaim(f->store));
    assert_true(table_bytes(f) >= full);
    check(f->store, snap, then, 0, KEYS);
    store_snapshot_destroy(f->store, snap);
    await_table_bytes(f, full / 10);
    check_current(f, 0, KEYS);
    delete_range(f, 0, KEYS);
    await_table_bytes(f, 1000);
    mem_free(then);
}

static _Atomic time_t wall_ahead_s;

/* It replaces the C library's function, also for the C++ library. */
[[gnu::visibility("default")]] int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int result = (int)syscall(SYS_clock_gettime, clock_id, tp);
    tp->tv_sec += clock_id == CLOCK_REALTIME ? wall_ahead_s : 0;
    return result;
}

/* The process reads a later time than the kernel has, as if each reading were followed by a step back. */
static void space_returns_when_the_wall_clock_is_set_back(void **state)
{
    struct fixture *f = *state;
    open_store(f);
    fill(f);
    wall_ahead_s = 3600;
    delete_range(f, 0, KEYS);
    await_table_bytes(f, 1000);
    wall_ahead_s = 0;
}

static void a_missing_table_is_damage(void **state)
{
    struct fixture *f = *state;
    open_store(f);
    uint32_t count = stage(f, 0, KEYS, 1);
    assert_true(count > 1 && store_has_stage(f->store, STAGE));
    remove_files(f, "/incoming-7/000001.ldb");
    struct status *st = store_ingest(f->store, STAGE, count);
    assert_true(status_is(st, STATUS_CORRUPT));
    status_free(st);
    assert_null(store_stage_remove(f->store, STAGE));
    assert_false(store_has_stage(f->store, STAGE));
}

/* ---- crashes ---- */

enum { DELETED_FROM = FAMILY / 2, DELETED_TO = KEYS - FAMILY / 2 };

/* Runs the steps on the model, and on the store in a process that dies at the point or at their end. */
static void crash_during(struct fixture *f, void (*steps)(struct fixture *f), const char *point,
                         const char *bug)
{
    close_store(f);
    pid_t child = fork();
    if (child == 0) {
        if ((point == NULL || crash_arm(point)) && (bug == NULL || bug_set(bug, true))) {
            open_store(f);
            steps(f);
            if (point == NULL) {
                crash_now();
            }
        }
        _exit(1);
    }
    int how = 0;
    assert_int_equal(waitpid(child, &how, 0), child);
    assert_true(WIFSIGNALED(how) && WTERMSIG(how) == SIGKILL);
    steps(f);
}

static void begin_anew(struct fixture *f)
{
    close_store(f);
    empty_folder(f);
    open_store(f);
    fill(f);
}

static void delete_most(struct fixture *f)
{
    delete_range(f, DELETED_FROM, DELETED_TO);
    if (f->store != NULL) {
        assert_null(store_reclaim(f->store));
    }
}

/* The power cut takes the write-ahead log. The deletion must then have happened wholly or not at all. */
static bool deletion_survives(struct fixture *f, const char *point, const char *bug,
                              bool is_power_cut)
{
    begin_anew(f);
    struct model before = f->model;
    crash_during(f, delete_most, point, bug);
    if (is_power_cut) {
        char *command = mem_printf("truncate -s 0 '%s'/*.log", f->dir);
        // NOLINTNEXTLINE(bugprone-command-processor): the path is the test's own
        assert_int_equal(system(command), 0);
        mem_free(command);
    }
    open_store(f);
    struct model seen = scan(f->store, NULL, 0, KEYS, false);
    assert_null(store_reclaim(f->store));
    return has_model(f) ? agree(&seen, &f->model, 0, KEYS)
                        : is_power_cut && agree(&seen, &before, 0, KEYS);
}

static void a_deletion_is_atomic_at_each_step(void **state)
{
    static const char *const points[] = {"RANGE_DROPPED", "RANGE_TRIMMED", "RANGE_TRIMMED:2", NULL};
    for (size_t i = 0; i < 2 * sizeof(points) / sizeof(points[0]); i++) {
        assert_true(deletion_survives(*state, points[i / 2], NULL, i % 2 == 1));
    }
    assert_false(deletion_survives(*state, "RANGE_DROPPED", "RANGE_DROP_EARLY", true));
    assert_false(deletion_survives(*state, "RANGE_DROPPED", "RANGE_FORGET_EARLY", false));
}

static void delete_and_write_again(struct fixture *f)
{
    delete_range(f, DELETED_FROM, DELETED_TO);
    put(f, DELETED_FROM, DELETED_TO, 3, false);
}

static void write_again_and_reclaim(struct fixture *f)
{
    if (f->store != NULL) { /* The record is not to share a file with the new values. */
        assert_null(store_delete_range(f->store, KEY(DELETED_FROM), KEY(DELETED_TO)));
        assert_null(store_flush(f->store));
    }
    memset(f->model.value + DELETED_FROM, 0, (DELETED_TO - DELETED_FROM) * sizeof(uint32_t));
    put(f, DELETED_FROM, DELETED_TO, 3, false);
    if (f->store != NULL) {
        assert_null(store_reclaim(f->store));
    }
}

static bool survives(struct fixture *f, void (*steps)(struct fixture *f), const char *bug)
{
    begin_anew(f);
    crash_during(f, steps, NULL, bug);
    open_store(f);
    assert_null(store_reclaim(f->store));
    return has_model(f);
}

static void later_writes_to_a_deleted_range_stay(void **state)
{
    assert_true(survives(*state, delete_and_write_again, NULL));
    assert_true(survives(*state, write_again_and_reclaim, NULL));
    bool is_noticed = false; /* The reclaimer may be faster than the writes. */
    for (int i = 0; i < 20 && !is_noticed; i++) {
        is_noticed = !survives(*state, write_again_and_reclaim, "RANGE_DROP_REUSED");
    }
    assert_true(is_noticed);
}

enum { STAGED_TABLES = 4, STAGED_TO = DELETED_FROM + 2000 };

static void ingest(struct fixture *f)
{
    put(f, 0, 10, 1, false); /* The next start has to make a table of these. */
    if (f->store != NULL) {
        assert_null(store_ingest(f->store, STAGE, STAGED_TABLES));
    }
}

static bool ingestion_survives(struct fixture *f, const char *point, const char *bug)
{
    begin_anew(f);
    assert_int_equal(stage(f, DELETED_FROM, STAGED_TO, 1), STAGED_TABLES);
    crash_during(f, ingest, point, bug);
    open_store(f);
    if (point != NULL) {
        assert_null(store_ingest(f->store, STAGE, STAGED_TABLES));
    }
    assert_null(store_stage_remove(f->store, STAGE));
    return has_model(f);
}

static void an_ingestion_can_be_repeated_after_each_step(void **state)
{
    assert_true(ingestion_survives(*state, "INGEST_LINKED", NULL));
    assert_true(ingestion_survives(*state, "RANGE_TRIMMED", NULL));
    assert_true(ingestion_survives(*state, NULL, NULL));
    assert_false(ingestion_survives(*state, NULL, "INGEST_UNDER_RECORD"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "--long") == 0) {
        model_steps *= 50;
    }
    disk_sync_turn_off(); /* No crash here depends on a sync. */
    const struct CMUnitTest tests[] = {
        TEST(leveldb_agrees_with_the_model),
        TEST(closing_keeps_a_full_memtable_that_has_no_log),
        TEST(memory_agrees_with_the_model),
        TEST(space_returns_by_itself_once_no_snapshot_needs_it),
        TEST(space_returns_when_the_wall_clock_is_set_back),
        TEST(a_missing_table_is_damage),
        TEST(a_deletion_is_atomic_at_each_step),
        TEST(later_writes_to_a_deleted_range_stay),
        TEST(an_ingestion_can_be_repeated_after_each_step),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
