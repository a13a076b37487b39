/*
 * space_sim: the real stores of one node on a disk that fills up (small_disk.h).
 *
 *   space_sim FIRST_SEED COUNT
 *
 * It uses the stores and the account of base/disk/space.h as a node does: each change is logged, then
 * applied, and applied again after a crash; a DELETE keeps the old row until VACUUM; cleanups truncate
 * the log. A seed chooses the size of the disk, the number of stores, encryption and the load, and when
 * the process crashes or another program fills the disk. Each cycle loads until rows are refused, and then
 * takes the way out, by DROP or by DELETE alone. No write may fail or hang, every row must be right after
 * each start, and rows must be accepted again.
 *
 * The stores' threads are real, so a seed repeats its choices but not their interleaving with compactions.
 */
#include "child.h"
#include "small_disk.h"

#include "base/disk/encryption.h"
#include "base/disk/space.h"
#include "base/log.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "base/store/all.h"
#include "base/store/mirror.h"
#include "base/store/range.h"
#include "base/store/sizes.h"

#include <ftw.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    TABLES = 4,
    ROWS = 1024, /* of a table. All rows together are twice the disk. */
    CHANGE_ROWS = 24,
    DISK_PAGES_MIN = 512,
    DISK_PAGES_MAX = 1024,
    PAGE = 4096,
    MEMTABLES_PARTS = 16, /* these two as in server/node_space.c */
    CHECKPOINT_PARTS = 32,
    FILE_DIVISOR = 64,
    STORES_MAX = 2,
    CYCLES = 2,
    CRASHES = 3,
    CALLS_A_CYCLE = 1500, /* of the disk, roughly */
    DELETE_COPIES = 4,    /* as in replication/space.c */
    DESCRIPTORS = 4096,
    PATIENCE_S = 60,
    TEXT_BYTES = 512,
};

enum kind { PUT, DELETE, COLLECT, DROP };

struct change {
    uint32_t index; /* in the log */
    enum kind kind;
    unsigned table, first, count, stride;
};

enum phase { LOADING, DROPPING, DELETING };

/* All processes of a seed share it. */
struct run {
    char folder[TEXT_BYTES];
    struct rng rng;
    struct small_disk disk;
    unsigned store_count, cycle, crashes_left;
    bool is_encrypted, is_ascending;
    enum phase phase;
    uint32_t rows[TABLES][ROWS]; /* the index of the change that has put each; 0: absent */
    bool has_history[TABLES][ROWS];
    unsigned next_row;

    /* of the present process */
    struct store *log, *states[STORES_MAX];
    uint32_t first_index, last_index;
    uint64_t log_bytes;
};

static void require(const struct run *r, struct status *st)
{
    if (st != NULL) {
        printf("FAILED in cycle %u, phase %d: %s\n", r->cycle, r->phase, st->message);
        exit(1);
    }
}

static unsigned draw(struct run *r, unsigned below)
{
    return (unsigned)rng_below(&r->rng, below);
}

struct key {
    char text[16];
};

static struct key key_of(char space, unsigned table, unsigned row)
{
    struct key k;
    (void)snprintf(k.text, sizeof(k.text), "%c%u%08u", space, table, row);
    return k;
}
#define KEY(space, table, row) slice_str(key_of(space, table, row).text)

static size_t row_bytes(const struct run *r)
{
    return 2 * r->disk.size_bytes / TABLES / ROWS;
}

static struct store *store_of(const struct run *r, unsigned table)
{
    return r->states[r->store_count > 1 ? table % STORES_MAX : 0];
}

/* ---- the node ---- */

static void write_batch(const struct run *r, struct store *s, struct store_batch *b)
{
    require(r, store_write(s, b, s == r->log));
    store_batch_destroy(b);
}

/* It may be repeated. */
static void apply(struct run *r, const struct change *c)
{
    struct store *s = store_of(r, c->table);
    struct store_batch *b = store_batch_create(s);
    uint8_t value[PAGE] = {0};
    struct slice row = slice_make(value, row_bytes(r));
    set_u32(value, c->index);
    for (unsigned n = 0; n < c->count; n++) {
        unsigned i = (c->first + n * c->stride) % ROWS;
        if (c->kind == PUT) {
            store_batch_put(b, KEY('d', c->table, i), row);
        } else if (c->kind == DELETE) {
            store_batch_delete(b, KEY('d', c->table, i));
            store_batch_put(b, KEY('h', c->table, i), row);
        } else if (c->kind == COLLECT) {
            store_batch_delete(b, KEY('h', c->table, i));
        }
        if (c->kind != COLLECT) {
            r->rows[c->table][i] = c->kind == PUT ? c->index : 0;
        }
        if (c->kind != PUT) {
            r->has_history[c->table][i] = c->kind == DELETE;
        }
    }
    for (const char *space = "dh"; c->kind == DROP && *space != '\0'; space++) {
        require(r, store_delete_range(s, KEY(*space, c->table, 0), KEY(*space, c->table, ROWS)));
    }
    write_batch(r, s, b);
}

static void take_checkpoint(struct run *r)
{
    for (unsigned i = 0; i < r->store_count; i++) {
        require(r, store_flush(r->states[i]));
    }
    struct store_batch *b = store_batch_create(r->log);
    for (; r->first_index < r->last_index; r->first_index++) {
        store_batch_delete(b, KEY('l', 0, r->first_index));
    }
    write_batch(r, r->log, b);
    r->log_bytes = 0;
}

static void clean_up(struct run *r)
{
    bool compacts_state = space_debt() > 0;
    space_begin_cleanup();
    take_checkpoint(r);
    require(r, stores_flush());
    store_compact(r->log, slice_make(NULL, 0), slice_make(NULL, 0));
    if (compacts_state) {
        stores_compact_while_depleted(UINT32_MAX);
    }
    space_end_cleanup();
}

static void commit(struct run *r, struct change c)
{
    SCOPED_BUF(entry);
    c.index = ++r->last_index;
    buf_put(&entry, &c, sizeof(c));
    size_t payload = c.kind == PUT || c.kind == DELETE ? c.count * row_bytes(r) : 0;
    memset(buf_extend(&entry, payload), 0, payload);
    struct store_batch *b = store_batch_create(r->log);
    store_batch_put(b, KEY('l', 0, c.index), buf_slice(&entry));
    write_batch(r, r->log, b);
    apply(r, &c);
    r->log_bytes += entry.len;
    if (space_measure().is_ballast_due) {
        space_keep_ballast();
    }
    if (space_debt() > 0) {
        clean_up(r);
    } else if (r->log_bytes > r->disk.size_bytes / CHECKPOINT_PARTS) {
        take_checkpoint(r);
    }
}

static void replay(struct run *r)
{
    r->first_index = r->last_index = 0;
    struct store_iter *it = store_iter_create(r->log, NULL);
    for (store_iter_seek(it, KEY('l', 0, 0)); store_iter_valid(it); store_iter_next(it)) {
        struct change c;
        memcpy(&c, store_iter_value(it).data, sizeof(c));
        apply(r, &c);
        r->first_index = r->first_index != 0 ? r->first_index : c.index;
        r->last_index = c.index;
    }
    require(r, store_iter_close(it, NULL));
}

static struct store *open_store(const struct run *r, const char *name, bool is_log)
{
    SCOPED_ARENA(a);
    struct store *s = NULL;
    struct store_options o = {
        .write_buffer_bytes = r->disk.size_bytes / MEMTABLES_PARTS / (r->store_count + 1),
        .bloom = !is_log,
        .paranoid = true,
        .synced = is_log,
        .replayed = !is_log,
        .mirror = arena_printf(a, "%s/data/" MIRROR_FOLDER "/%s", r->folder, name)};
    require(r, store_leveldb_open(arena_printf(a, "%s/data/%s", r->folder, name), &o, &s));
    store_set_sizes(s, &(struct store_sizes){.file_divisor = FILE_DIVISOR});
    return s;
}

static void check_rows(const struct run *r)
{
    SCOPED_BUF(value);
    for (unsigned n = 0; n < TABLES * ROWS; n++) {
        unsigned table = n / ROWS;
        bool is_found = false;
        require(r,
                store_get(store_of(r, table), NULL, KEY('d', table, n % ROWS), &value, &is_found));
        uint32_t seen = is_found ? get_u32(value.data) : 0;
        if (seen != r->rows[table][n % ROWS]) {
            require(r, status_new(CORRUPT, "row %u of table %u is of change %u instead of %u",
                                  n % ROWS, table, seen, r->rows[table][n % ROWS]));
        }
    }
}

static void start(struct run *r, struct arena *a)
{
    const char *dir = arena_printf(a, "%s/data", r->folder);
    small_disk_begin(&r->disk, dir);
    space_open(dir, SPACE_DEFAULT_RESERVE);
    require(r,
            encryption_open(dir, r->is_encrypted ? arena_printf(a, "%s/keys", r->folder) : NULL));
    r->log = open_store(r, "raft", true);
    for (unsigned i = 0; i < r->store_count; i++) {
        r->states[i] = open_store(r, i == 0 ? "state" : "state.1", false);
    }
    space_allow_waits(true);
    replay(r);
    check_rows(r);
}

/* ---- the operator ---- */

static bool takes_rows(struct run *r)
{
    if (space_measure().level >= SPACE_LOW) {
        clean_up(r);
    }
    return space_measure().level < SPACE_LOW;
}

static void load(struct run *r)
{
    while (takes_rows(r)) {
        struct change c = {
            .kind = PUT, .table = draw(r, TABLES), .count = 1 + draw(r, CHANGE_ROWS)};
        bool is_ascending = r->is_ascending && draw(r, 4) != 0;
        c.first = is_ascending ? r->next_row / TABLES : draw(r, ROWS);
        c.stride = is_ascending ? 1 : 1 + 2 * draw(r, ROWS / 2);
        r->next_row += c.count;
        commit(r, c);
    }
}

static void vacuum(struct run *r)
{
    for (unsigned table = 0; table < TABLES; table++) {
        for (unsigned row = 0; row < ROWS; row++) {
            unsigned count = 0;
            while (row + count < ROWS && r->has_history[table][row + count]) {
                count++;
            }
            if (count > 0) {
                commit(r, (struct change){0, COLLECT, table, row, count, 1});
            }
        }
        for (const char *space = "hd"; *space != '\0'; space++) {
            store_compact(store_of(r, table), KEY(*space, table, 0), KEY(*space, table, ROWS));
        }
    }
    clean_up(r);
}

static bool takes_delete(const struct run *r, unsigned rows)
{
    return space_available(SPACE_DELETING) >= row_bytes(r) * rows * DELETE_COPIES;
}

/* Deletes rows in order, and runs VACUUM when that is refused. */
static void delete_rows(struct run *r)
{
    unsigned first_table = draw(r, TABLES);
    for (unsigned n = 0; n < TABLES * ROWS; n++) {
        struct change c = {0, DELETE, (first_table + n / ROWS) % TABLES, n % ROWS, 0, 1};
        while (c.count < CHANGE_ROWS && c.first + c.count < ROWS &&
               r->rows[c.table][c.first + c.count] != 0 &&
               (c.count == 0 || takes_delete(r, c.count + 1))) {
            c.count++;
        }
        if (c.count > 0 && !takes_delete(r, c.count)) {
            vacuum(r);
            if (takes_rows(r)) {
                return;
            }
            require(r, takes_delete(r, c.count) ? NULL
                                                : status_new(LIMIT, "no DELETE fits after VACUUM"));
        }
        if (c.count > 0) {
            commit(r, c);
        }
    }
    vacuum(r);
}

/* What another program has left may be less than the reserve, but the tables' space must come back. */
static void drop_tables(struct run *r)
{
    for (unsigned table = 0; table < TABLES; table++) {
        commit(r, (struct change){0, DROP, table, 0, ROWS, 1});
    }
    uint64_t bytes = 0;
    for (unsigned i = 0; i < r->store_count; i++) {
        require(r, store_reclaim(r->states[i]));
        bytes += store_get_stats(r->states[i]).bytes;
    }
    if (bytes > r->disk.size_bytes / MEMTABLES_PARTS) {
        require(r, status_new(LIMIT, "%" PRIu64 " bytes are left after DROP", bytes));
    }
    r->disk.calls_to_fill = 0;
    small_disk_free();
}

static void *watch_for_hang(void *ctx)
{
    const struct run *r = ctx;
    sleep(PATIENCE_S);
    struct space_figures now = space_measure();
    require(r, status_new(TIMEOUT,
                          "it hangs at level %d: disk %" PRIu64 ", foreign %" PRIu64
                          ", free %" PRIu64 ", ballast %" PRIu64 ", reserve %" PRIu64,
                          now.level, r->disk.size_bytes, r->disk.foreign_bytes, now.free_bytes,
                          now.ballast_bytes, now.reserve_bytes));
    return NULL;
}

/* Another program leaves the node only its ballast, for which DROP is the way out. */
static int run_process(void *ctx)
{
    SCOPED_ARENA(a);
    struct run *r = ctx;
    pthread_t watcher;
    int error = pthread_create(&watcher, NULL, watch_for_hang, r);
    ASSERT(error == 0);
    start(r, a);
    if (r->crashes_left > 0) {
        r->crashes_left--;
        r->disk.calls_to_crash = 1 + draw(r, CALLS_A_CYCLE);
    }
    for (; r->cycle < CYCLES; r->cycle++) {
        if (r->phase == LOADING) {
            space_keep_ballast();
            bool fills = r->disk.foreign_bytes == 0 && draw(r, 4) == 0;
            r->disk.calls_to_fill = fills ? 1 + draw(r, CALLS_A_CYCLE / 2) : 0;
            load(r);
            r->disk.calls_to_fill = 0;
            r->phase = r->disk.foreign_bytes > 0 || draw(r, 3) == 0 ? DROPPING : DELETING;
            if (r->phase == DROPPING && draw(r, 2) == 0) {
                small_disk_fill();
                _exit(SMALL_DISK_CRASHED);
            }
        }
        (r->phase == DROPPING ? drop_tables : delete_rows)(r);
        require(r, takes_rows(r) ? NULL : status_new(LIMIT, "rows are still refused"));
        check_rows(r);
        r->phase = LOADING;
    }
    _exit(0);
}

/* ---- seeds ---- */

static void prepare(struct run *r, uint64_t seed)
{
    SCOPED_ARENA(a);
    const char *temporary = getenv("TMPDIR");
    *r = (struct run){.crashes_left = CRASHES};
    (void)snprintf(r->folder, sizeof(r->folder), "%s/sherd-space-sim-XXXXXX",
                   temporary != NULL ? temporary : "/tmp");
    bool is_made =
        mkdtemp(r->folder) != NULL && mkdir(arena_printf(a, "%s/data", r->folder), S_IRWXU) == 0;
    ASSERT(is_made);
    FILE *keys = fopen(arena_printf(a, "%s/keys", r->folder), "we");
    is_made = keys != NULL && fprintf(keys, "%064u\n", 1U) > 0 && fclose(keys) == 0;
    ASSERT(is_made);
    rng_seed(&r->rng, seed);
    r->disk.size_bytes =
        (uint64_t)PAGE * (DISK_PAGES_MIN + draw(r, DISK_PAGES_MAX - DISK_PAGES_MIN));
    r->store_count = 1 + draw(r, STORES_MAX);
    r->is_encrypted = draw(r, 3) == 0;
    r->is_ascending = draw(r, 2) == 0;
}

static int remove_one(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
    (void)info;
    (void)kind;
    (void)walk;
    return remove(path);
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        (void)fprintf(stderr, "usage: space_sim FIRST_SEED COUNT\n");
        return 2;
    }
    log_set_level(LOG_ERROR);
    umask(077);
    /* With few descriptors a store frees a file when it removes it, which is when the disk counts that. */
    int refused = setrlimit(RLIMIT_NOFILE, &(struct rlimit){DESCRIPTORS, DESCRIPTORS});
    ASSERT(refused == 0);
    struct run *r =
        mmap(NULL, sizeof(*r), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ASSERT(r != MAP_FAILED);
    uint64_t first = strtoull(argv[1], NULL, 10), count = strtoull(argv[2], NULL, 10);
    for (uint64_t seed = first; seed < first + count; seed++) {
        char why[TEXT_BYTES] = "";
        int code = SMALL_DISK_CRASHED;
        prepare(r, seed);
        while (code == SMALL_DISK_CRASHED) {
            code = child_run(&(struct child_run){.body = run_process, .ctx = r}, why, sizeof(why));
        }
        if (code != 0) {
            printf("seed %" PRIu64 " ended with %d in phase %d: %s\nIts files stay in %s.\n", seed,
                   code, r->phase, why, r->folder);
            return 1;
        }
        int error = nftw(r->folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
        ASSERT(error == 0);
    }
    printf("%" PRIu64 " seeds found nothing.\n", count);
    return 0;
}
