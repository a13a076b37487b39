/*
 * See ldb_env.h. Each memtable has a log file: a new one says that the memtable before is full, and
 * its removal that the memtable is a table.
 *
 * A commit's sync waits behind whatever else the disk has been given. So tables go to the disk, and
 * leave it, in small steps; and while there are commits, only as fast as the store's intake needs.
 */
#include "ldb_env.h"

#include "base/check.h"
#include "base/disk/damage.h"
#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/disk_sync.h"
#include "base/files/shortage.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "base/store/pressure.h"
#include "files/disk_read.h"
#include "files/disk_space.h"
#include "files/fs.h"
#include "ldb.h"
#include "ldb_batch.h"
#include "ldb_shape.h"
#include "store_log.h"
#include "store_map.h"
#include "store_mirror.h"
#include "store_table.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    LEVEL0_BEHIND = LDB_LEVEL0_FIRST - 1, /* bulk work pauses before commits are delayed */
    LEVEL0_HURRIED = 24,
    LEVEL0_FULL = LDB_LEVEL0_STOP - 4,
    MEMTABLE_FULL_PERCENT = 85, /* beyond its size; at 100 writes block until the flush ends */
    SHORT_TABLE_BYTES = 1 << 20,
    LARGE_BATCH_BYTES = 128 << 10,
    HEAVY_WINDOW_BYTES = 1 << 20, /* From this intake on, every batch counts as large. */
    BURST_MEMTABLES = 12,
    BURST_PAUSE_US = 300000,     /* without a large batch: the burst is over */
    LOG_AGAIN_US = 1000000,      /* after that */
    MEMTABLE_RECORD_BYTES = 36,  /* what a record takes there beyond its bytes */
    BUFFER_BYTES = 64 << 10,     /* of a file; also a paced step */
    READ_STEP_BYTES = 256 << 10, /* a step too: who drops most keys writes little */
    WRITE_BEHIND_BYTES = 256 << 10,
    REMOVE_BYTES = 1 << 20,
    WINDOW_US = 200000, /* over which the intake is measured */
    COMMIT_BYTES = 4096,
    WINDOW_COMMITS = 8, /* fewer batches of that size are the cluster's own */
    PACE_MB = 16,       /* a second, at least */
    PACE_INTAKES = 3,   /* at least */
    AMPLIFICATION_MEMTABLES = 32, /* of intake, after which older counts weigh half */
    MANIFEST_GROWTH_BYTES = 1 << 20, /* beyond twice its first size */
    SHORT_MANIFEST_GROWTH_BYTES = 8 << 10,
    SPACE_LOOK_US = 250000,
    DOUBT_MAX = 3,
};

struct work {
    struct list link;
    void (*fn)(void *arg);
    void *arg;
};

struct intake {
    uint64_t bytes, commits;
};

struct removed { /* a file without a name */
    int fd;
    off_t size;
};

struct ldb_env {
    struct ldb_env_options options;
    char *dir;
    struct store_tables *tables;
    struct store_map *map;
    struct ldb_shape *shape;
    struct store_mirror *mirror;
    pthread_t background, remover;
    atomic_bool has_log_ended; /* it stays a prefix of its records, as after a crash */
    _Atomic uint64_t syncs_left_out;
    _Atomic int log_error; /* of the first write to a log file that failed */
    atomic_int rename_error;   /* errno of a rename that may not be durable, or 0 */
    pthread_mutex_t switching; /* one request for a new memtable at a time */

    pthread_mutex_t mutex; /* guards what follows; LevelDB is not called under it */
    pthread_cond_t changed;
    struct list work;               /* the first one runs */
    char *log_path, *full_log_path; /* the second: of a memtable that is no table yet, or NULL */
    uint64_t memtables, memtables_gone; /* begun; of these, made into tables */
    uint64_t unlogged_memtable;         /* the last full one whose log had ended, or 0 */
    size_t memtable_bytes;
    size_t full_bytes; /* of the full memtable, that its flush has yet to write */
    size_t bulk_bytes, full_bulk_bytes; /* of large batches, in the two memtables */
    uint64_t burst_began; /* at which memtable */
    size_t burst_bytes;
    uint64_t burst_ends_us;
    uint64_t window; /* its number */
    struct intake intake, last_intake;
    uint64_t taken_bytes, table_bytes; /* their ratio is the recent write amplification */
    uint64_t step_us;                 /* when the background's last step ended */
    struct removed removed[LDB_ENV_DESCRIPTORS];
    unsigned removed_count;
    unsigned hurries;
    bool is_ending;
};

enum file_kind { FILE_LOG, FILE_MANIFEST, FILE_TABLE };

struct ldb_file {
    struct ldb_env *env;
    enum file_kind kind;
    bool is_flush, is_compaction;
    bool is_copy, is_synced;
    uint64_t table;               /* the number of a table that the mirror is to know, or 0 */
    struct store_mirror_log *log; /* of a log or a manifest */
    struct disk_file *file;
    struct buf unwritten;
    uint64_t written, sent_bytes; /* to the kernel; to the disk */
    uint64_t first_sync_bytes;    /* of a manifest */
    uint32_t seed;                /* of a write-ahead log whose checksums are salted, or 0 */
    uint64_t next_fragment;       /* its offset in such a log */
};

static uint64_t now_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static uint64_t copies(const struct ldb_env *e)
{
    return store_mirror_doubles(e->mirror) ? 2 : 1;
}

/* ---- under the mutex ---- */

static void count_unflushed(struct ldb_env *e)
{
    ldb_shape_space(e->shape)->unflushed_bytes = e->memtable_bytes + e->full_bytes;
    ldb_shape_space(e->shape)->is_doubled = store_mirror_doubles(e->mirror);
}

static void wait_until(struct ldb_env *e, uint64_t us)
{
    struct timespec until = {(time_t)(us / 1000000), (long)(us % 1000000) * 1000};
    (void)pthread_cond_clockwait(&e->changed, &e->mutex, CLOCK_MONOTONIC, &until);
}

/* Whether writers would soon wait, if the memtable is full in time or not. After an error of the
 * background it does nothing more, and they fail instead. */
static bool would_stall(const struct ldb_env *e, bool is_filling, unsigned level0_max)
{
    bool has_full = e->full_log_path != NULL;
    return !list_is_empty(&e->work) &&
           ((is_filling && has_full) || ldb_shape_level0(e->shape) + has_full >= level0_max);
}

static bool lags(const struct ldb_env *e)
{
    return e->hurries > 0 || (!list_is_empty(&e->work) && ldb_shape_backlog(e->shape) >= LDB_LEVEL0_FIRST) ||
           would_stall(e, e->memtable_bytes > e->options.write_buffer_bytes / 2, LEVEL0_BEHIND);
}

static void turn_window(struct ldb_env *e)
{
    uint64_t window = now_us() / WINDOW_US;
    if (window != e->window) {
        e->last_intake = window == e->window + 1 ? e->intake : (struct intake){0};
        e->intake = (struct intake){0};
        e->window = window;
    }
}

/* Bytes a microsecond for the background; 0: as fast as it can. */
static uint64_t pace(struct ldb_env *e)
{
    turn_window(e);
    if (e->last_intake.commits < WINDOW_COMMITS || lags(e) || space_level() != SPACE_AMPLE) {
        return 0;
    }
    /* Twice what it has needed so far, so that a pace that is too low corrects itself. */
    uint64_t intakes = 2 * e->table_bytes / (e->taken_bytes + e->options.write_buffer_bytes);
    uint64_t needed = e->last_intake.bytes * (intakes > PACE_INTAKES ? intakes : PACE_INTAKES) / WINDOW_US;
    return needed > PACE_MB ? needed : PACE_MB;
}

/* A short load has processor and disk to itself as far as level 0 has room. A long one would only
 * wait for the compactions later, and commits beside it would then meet them at full speed. */
static bool may_compact_later(struct ldb_env *e)
{
    return pace(e) == 0 && e->full_log_path == NULL && now_us() < e->burst_ends_us &&
           space_level() == SPACE_AMPLE &&
           e->memtables - e->burst_began < BURST_MEMTABLES &&
           ldb_shape_level0(e->shape) < LEVEL0_BEHIND - 1;
}

/* ---- the background ---- */

static _Thread_local struct {
    struct ldb_env *env; /* NULL on other threads */
    size_t read_bytes;   /* since the last step that they were counted for */
    struct space_claim claim;
    bool has_given_up; /* in the present job */
    unsigned doubt;    /* Outputs may be larger than inputs. Each job that gives up doubles the claims. */
} background;

/* A batch thread has its full share of the processor, but takes nobody's core when it is woken. */
static void begin_thread(const char *name)
{
    (void)pthread_setname_np(pthread_self(), name);
    (void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

static struct metric *work_due(void)
{
    return metric_gauge("sherd_store_compactions_due", NULL,
                        "Flushes and compactions that run or wait, in all stores");
}

/* A flush ends the pause in any case. */
static void pause_for_space(bool ends_for_jobs)
{
    struct ldb_env *e = background.env;
    uint64_t until = now_us() + SPACE_LOOK_US;
    pthread_mutex_lock(&e->mutex);
    pthread_cond_broadcast(&e->changed); /* ldb_shape_level0() may have fallen. */
    while (e->full_log_path == NULL && now_us() < until &&
           (!ends_for_jobs || e->work.next == e->work.prev)) {
        wait_until(e, until);
    }
    pthread_mutex_unlock(&e->mutex);
}

static void end_job(void)
{
    space_release(&background.claim);
    if (space_level() != SPACE_AMPLE && space_measure().is_ballast_due) {
        space_keep_ballast();
    }
    if (background.has_given_up) {
        background.doubt += background.doubt < DOUBT_MAX;
        pause_for_space(false);
    } else {
        background.doubt -= background.doubt > 0;
    }
    background.has_given_up = false;
}

static void *background_main(void *arg)
{
    struct ldb_env *e = arg;
    begin_thread("compaction");
    background.env = e;
    pthread_mutex_lock(&e->mutex);
    while (!e->is_ending || !list_is_empty(&e->work)) {
        if (list_is_empty(&e->work)) {
            pthread_cond_wait(&e->changed, &e->mutex);
        } else if (may_compact_later(e)) {
            wait_until(e, e->burst_ends_us);
        } else {
            struct work *w = LIST_ITEM(e->work.next, struct work, link);
            pthread_mutex_unlock(&e->mutex);
            w->fn(w->arg);
            end_job();
            metric_add(work_due(), -1);
            pthread_mutex_lock(&e->mutex);
            list_unlink(&w->link);
            mem_free(w);
            pthread_cond_broadcast(&e->changed);
        }
    }
    pthread_mutex_unlock(&e->mutex);
    return NULL;
}

void ldb_env_schedule(struct ldb_env *e, void (*fn)(void *arg), void *arg)
{
    struct work *w = MEM_NEW(struct work);
    w->fn = fn;
    w->arg = arg;
    metric_add(work_due(), 1);
    pthread_mutex_lock(&e->mutex);
    list_push_back(&e->work, &w->link);
    pthread_cond_broadcast(&e->changed);
    pthread_mutex_unlock(&e->mutex);
}

bool ldb_env_claim(uint64_t bytes)
{
    bytes *= background.env != NULL ? copies(background.env) : 1;
    return space_make_claim(&background.claim, SPACE_FREEING, bytes << background.doubt);
}

uint64_t ldb_env_claimable(void)
{
    uint64_t bytes = space_available(SPACE_FREEING) >> background.doubt;
    return background.env != NULL ? bytes / copies(background.env) : bytes;
}

bool ldb_env_may_flush_runs(void)
{
    struct ldb_env *e = background.env;
    pthread_mutex_lock(&e->mutex);
    bool has_bulk = e->full_bulk_bytes >= ldb_shape_run_bytes(e->shape);
    pthread_mutex_unlock(&e->mutex);
    return has_bulk && !e->options.is_synced; /* A log's entries are soon deleted. */
}

bool ldb_env_give_up(void)
{
    background.has_given_up = background.env != NULL;
    return background.has_given_up;
}

void ldb_env_await_space(void)
{
    pause_for_space(true);
}

/* Waits until the next step is due. False: there is no time for small steps, or no need. */
static bool await_step(struct ldb_env *e)
{
    pthread_mutex_lock(&e->mutex);
    uint64_t rate = pace(e), due = rate != 0 ? e->step_us + BUFFER_BYTES / rate : 0;
    if (due > now_us()) {
        wait_until(e, due);
    }
    e->step_us = now_us();
    pthread_mutex_unlock(&e->mutex);
    return rate != 0 && rate <= 4 * PACE_MB;
}

void ldb_env_has_read(size_t bytes)
{
    background.read_bytes += bytes;
}

void ldb_env_between_keys(void)
{
    if (background.env != NULL && background.read_bytes >= READ_STEP_BYTES) {
        background.read_bytes = 0;
        (void)await_step(background.env);
    }
}

static off_t size_if_nameless(int fd)
{
    struct stat info;
    return fstat(fd, &info) == 0 && info.st_nlink == 0 ? info.st_size : 0;
}

/* What is left goes at once when the file is closed. */
static void shrink_in_steps(struct ldb_env *e, struct removed file)
{
    _Atomic uint64_t *counted = &ldb_shape_space(e->shape)->removed_bytes;
    for (;;) {
        off_t step = await_step(e) ? REMOVE_BYTES / 4 : REMOVE_BYTES;
        if (file.size <= step || ftruncate(file.fd, file.size - step) != 0) {
            break;
        }
        file.size -= step;
        *counted -= (uint64_t)step;
    }
    close(file.fd);
    *counted -= (uint64_t)file.size;
}

/* Freeing the inputs of a compaction takes up to 0.2 s, in which the background could make no table. */
static void *remover_main(void *arg)
{
    struct ldb_env *e = arg;
    begin_thread("remover");
    pthread_mutex_lock(&e->mutex);
    while (!e->is_ending || e->removed_count > 0) {
        if (e->removed_count == 0) {
            pthread_cond_wait(&e->changed, &e->mutex);
            continue;
        }
        struct removed file = e->removed[--e->removed_count];
        pthread_mutex_unlock(&e->mutex);
        shrink_in_steps(e, file);
        pthread_mutex_lock(&e->mutex);
    }
    pthread_mutex_unlock(&e->mutex);
    return NULL;
}

struct ldb_env *ldb_env_create(const char *dir, const struct ldb_env_options *o)
{
    struct ldb_env *e = MEM_NEW(struct ldb_env);
    e->options = *o;
    e->dir = mem_strdup(dir);
    e->tables = store_tables_create();
    e->map = store_map_create();
    e->shape = ldb_shape_create(dir, o->write_buffer_bytes, o->open_files);
    e->mirror = store_mirror_create(dir, o->mirror, o->is_synced);
    list_head_init(&e->work);
    (void)work_due(); /* It is reported from the start. */
    pthread_mutex_init(&e->switching, NULL);
    pthread_mutex_init(&e->mutex, NULL);
    pthread_cond_init(&e->changed, NULL);
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    int error = shortage_pthread_create(&e->background, NULL, background_main, e);
    error = error != 0 ? error : shortage_pthread_create(&e->remover, NULL, remover_main, e);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (error != 0) {
        fatal("could not start the thread of a store: %s", strerror(error));
    }
    return e;
}

/* Whether a memtable has writes that its log lacks. */
static bool has_unlogged_writes(struct ldb_env *e)
{
    pthread_mutex_lock(&e->mutex);
    bool has = e->has_log_ended || e->memtables_gone < e->unlogged_memtable;
    pthread_mutex_unlock(&e->mutex);
    return has;
}

void ldb_env_close(struct ldb_env *e, struct ldb *db)
{
    if (e == NULL) {
        return;
    }
    if (db != NULL && has_unlogged_writes(e)) {
        mem_free(ldb_env_make_table(e, db)); /* if that fails, the next start is as after a crash */
    }
    ldb_free(db);
    pthread_mutex_lock(&e->mutex);
    e->is_ending = true;
    pthread_cond_broadcast(&e->changed);
    pthread_mutex_unlock(&e->mutex);
    pthread_join(e->background, NULL);
    pthread_join(e->remover, NULL);
    store_mirror_destroy(e->mirror);
    store_map_destroy(e->map);
    ldb_shape_destroy(e->shape);
    store_tables_destroy(e->tables);
    pthread_cond_destroy(&e->changed);
    pthread_mutex_destroy(&e->mutex);
    pthread_mutex_destroy(&e->switching);
    mem_free(e->log_path);
    mem_free(e->full_log_path);
    mem_free(e->dir);
    mem_free(e);
}

struct store_map *ldb_env_map(struct ldb_env *e)
{
    return e->map;
}

struct ldb_shape *ldb_env_shape(struct ldb_env *e)
{
    return e->shape;
}

struct store_mirror *ldb_env_mirror(struct ldb_env *e)
{
    return e->mirror;
}

/* ---- writing to the database ---- */

static void extend_burst(struct ldb_env *e, size_t bytes)
{
    uint64_t now = now_us();
    if (now > e->burst_ends_us) {
        e->burst_began = e->memtables;
        e->burst_bytes = 0;
    }
    e->burst_ends_us = now + BURST_PAUSE_US;
    e->burst_bytes += bytes;
    if (e->burst_bytes >= e->options.write_buffer_bytes / 4) {
        e->has_log_ended = true;
    }
}

void ldb_env_expect_replayed(struct ldb_env *e, size_t bytes)
{
    pthread_mutex_lock(&e->mutex);
    if (bytes >= LARGE_BATCH_BYTES || e->last_intake.bytes >= HEAVY_WINDOW_BYTES) {
        extend_burst(e, bytes);
    }
    if (space_level() >= SPACE_DEPLETED) { /* The flush needs the space, and a loop must not wait. */
        e->has_log_ended = true;
    }
    pthread_mutex_unlock(&e->mutex);
}

/* After a burst, a new memtable brings the log back. An error is told to the next write. */
static void resume_log(struct ldb_env *e, struct ldb *db)
{
    if (pthread_mutex_trylock(&e->switching) != 0) {
        return;
    }
    pthread_mutex_lock(&e->mutex);
    bool is_due =
        now_us() > e->burst_ends_us + LOG_AGAIN_US && !would_stall(e, true, LEVEL0_BEHIND);
    pthread_mutex_unlock(&e->mutex);
    if (is_due) {
        mem_free(ldb_apply(db, NULL, false));
    }
    pthread_mutex_unlock(&e->switching);
}

char *ldb_env_write(struct ldb_env *e, struct ldb *db, const struct ldb_changes *c, bool sync)
{
    if (e->has_log_ended && !sync && space_level() < SPACE_DEPLETED) {
        resume_log(e, db);
    }
    size_t bytes = c->bytes.len;
    uint64_t left_out = e->syncs_left_out;
    char *error = ldb_apply(db, c, sync);
    store_map_written(e->map, &c->keys); /* afterwards: never for an earlier memtable */
    pthread_mutex_lock(&e->mutex);
    e->memtable_bytes += bytes + (size_t)c->count * MEMTABLE_RECORD_BYTES;
    if (bytes >= LARGE_BATCH_BYTES / 4 || bytes >= e->options.write_buffer_bytes / 16) {
        e->bulk_bytes += bytes;
    }
    count_unflushed(e);
    turn_window(e);
    e->intake.bytes += bytes;
    e->taken_bytes += bytes;
    if (e->taken_bytes > AMPLIFICATION_MEMTABLES * e->options.write_buffer_bytes) {
        e->taken_bytes /= 2;
        e->table_bytes /= 2;
    }
    e->intake.commits += bytes <= COMMIT_BYTES;
    pthread_mutex_unlock(&e->mutex);
    space_count_intake(copies(e) * bytes);
    return error == NULL && sync && e->syncs_left_out != left_out ? ldb_env_make_table(e, db)
                                                                  : error;
}

/*
 * A new memtable must not be asked for before there is room, or all writers wait behind the request.
 * And it may have to be asked for again: LevelDB calls the request done when it has joined it to the
 * batch of another writer.
 */
char *ldb_env_make_table(struct ldb_env *e, struct ldb *db)
{
    char *error = NULL;
    pthread_mutex_lock(&e->switching);
    pthread_mutex_lock(&e->mutex);
    for (uint64_t wanted = e->memtables; error == NULL && e->memtables_gone < wanted;) {
        unsigned level0_max = e->hurries > 0 ? LEVEL0_HURRIED : LEVEL0_BEHIND;
        if (e->memtables == wanted ? would_stall(e, true, level0_max) : !list_is_empty(&e->work)) {
            pthread_cond_wait(&e->changed, &e->mutex);
            continue;
        }
        pthread_mutex_unlock(&e->mutex);
        error = ldb_apply(db, NULL, false); /* also that of a background that has stopped short */
        pthread_mutex_lock(&e->mutex);
    }
    pthread_mutex_unlock(&e->mutex);
    pthread_mutex_unlock(&e->switching);
    return error;
}

bool ldb_env_table_is_long(struct ldb_env *e)
{
    pthread_mutex_lock(&e->mutex);
    bool is_long = e->memtable_bytes > SHORT_TABLE_BYTES || would_stall(e, true, LEVEL0_HURRIED);
    pthread_mutex_unlock(&e->mutex);
    return is_long;
}

void ldb_env_hurry(struct ldb_env *e, bool is_on)
{
    pthread_mutex_lock(&e->mutex);
    ASSERT(is_on || e->hurries > 0);
    e->hurries = is_on ? e->hurries + 1 : e->hurries - 1;
    pthread_cond_broadcast(&e->changed);
    pthread_mutex_unlock(&e->mutex);
}

bool ldb_env_lags(struct ldb_env *e)
{
    pthread_mutex_lock(&e->mutex);
    bool is_behind = lags(e);
    pthread_mutex_unlock(&e->mutex);
    return is_behind;
}

unsigned ldb_env_pressure(struct ldb_env *e)
{
    size_t of_levels = 0, of_memtable = 0, size = e->options.write_buffer_bytes;
    unsigned backlog = ldb_shape_backlog(e->shape);
    pthread_mutex_lock(&e->mutex);
    if (!list_is_empty(&e->work) && backlog > LEVEL0_BEHIND) {
        of_levels = (backlog - LEVEL0_BEHIND) * STORE_PRESSURE_FULL / (LEVEL0_FULL - LEVEL0_BEHIND);
    }
    size_t used = ldb_shape_memtable_used(e->shape); /* exact, but without the last write */
    used = used > e->memtable_bytes ? used : e->memtable_bytes;
    if (!list_is_empty(&e->work) && e->full_log_path != NULL && used > size) {
        of_memtable = (used - size) * STORE_PRESSURE_FULL / (size * MEMTABLE_FULL_PERCENT / 100);
    }
    pthread_mutex_unlock(&e->mutex);
    size_t pressure = of_levels > of_memtable ? of_levels : of_memtable;
    return pressure < STORE_PRESSURE_FULL ? (unsigned)pressure : STORE_PRESSURE_FULL;
}

uint64_t ldb_env_memtable(struct ldb_env *e)
{
    pthread_mutex_lock(&e->mutex);
    uint64_t number = e->memtables;
    pthread_mutex_unlock(&e->mutex);
    return number;
}

uint64_t ldb_env_log_number(struct ldb_env *e)
{
    pthread_mutex_lock(&e->mutex);
    const char *path = e->full_log_path != NULL ? e->full_log_path : e->log_path;
    uint64_t number = strtoull(strrchr(path, '/') + 1, NULL, 10);
    pthread_mutex_unlock(&e->mutex);
    return number;
}

bool ldb_env_is_table(struct ldb_env *e, uint64_t memtable)
{
    pthread_mutex_lock(&e->mutex);
    bool is_table = e->memtables_gone >= memtable;
    pthread_mutex_unlock(&e->mutex);
    return is_table;
}

void ldb_env_has_staged(struct ldb_env *e, size_t bytes)
{
    pthread_mutex_lock(&e->mutex);
    turn_window(e);
    e->intake.bytes += bytes;
    pthread_mutex_unlock(&e->mutex);
}

void ldb_env_await_idle(struct ldb_env *e)
{
    pthread_mutex_lock(&e->mutex);
    while (!list_is_empty(&e->work)) {
        pthread_cond_wait(&e->changed, &e->mutex);
    }
    pthread_mutex_unlock(&e->mutex);
}

/* ---- files ---- */

/* The number of a table of a synced store, or else 0. A staged table lies in a folder of its own. */
static uint64_t number_for_mirror(const struct ldb_env *e, const char *path)
{
    uint64_t number = 0;
    const char *name = strrchr(path, '/');
    return e->options.is_synced && name == path + strlen(e->dir) &&
                   store_file_kind(name + 1, STORE_ORIGINAL, &number) == STORE_FILE_TABLE
               ? number
               : 0;
}

int ldb_env_open_table(struct ldb_env *e, const char *path, struct store_table *out)
{
    uint64_t number = store_mirror_doubles(e->mirror) ? number_for_mirror(e, path) : 0;
    if (number != 0 && !disk_read_refuses()) {
        store_mirror_check_table(e->mirror, number);
    }
    int error = store_table_open(e->tables, path, out);
    if (error == 0 && (out->number = number_for_mirror(e, path)) != 0) {
        out->mirror = e->mirror;
    }
    return error;
}

/* False: too many wait already, or the next step of a compaction needs the space. */
static bool leave_to_remover(struct ldb_env *e, struct removed file)
{
    pthread_mutex_lock(&e->mutex);
    bool has_room = e->options.has_spare_descriptors && e->removed_count < LDB_ENV_DESCRIPTORS &&
                    space_level() == SPACE_AMPLE;
    if (has_room) {
        e->removed[e->removed_count++] = file;
        pthread_cond_broadcast(&e->changed);
    }
    pthread_mutex_unlock(&e->mutex);
    return has_room;
}

static int remove_file(struct ldb_env *e, const char *path)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC), error = unlink(path) == 0 ? 0 : errno;
    if (fd >= 0) {
        struct removed file = {fd, size_if_nameless(fd)};
        ldb_shape_space(e->shape)->removed_bytes += (uint64_t)file.size;
        if (!leave_to_remover(e, file)) {
            shrink_in_steps(e, file);
        }
    }
    return error;
}

int ldb_env_remove(struct ldb_env *e, const char *path)
{
    SCOPED_ARENA(a);
    if (e->rename_error != 0) {
        return e->rename_error;
    }
    pthread_mutex_lock(&e->mutex);
    if (e->full_log_path != NULL && strcmp(path, e->full_log_path) == 0) {
        mem_free(e->full_log_path);
        e->full_log_path = NULL;
        e->full_bytes = 0;
        count_unflushed(e);
        e->memtables_gone = e->memtables - 1;
        store_map_memtable_gone(e->map);
        pthread_cond_broadcast(&e->changed);
    }
    pthread_mutex_unlock(&e->mutex);
    const char *copy = store_mirror_forget(e->mirror, a, strrchr(path, '/') + 1);
    int error = copy != NULL ? remove_file(e, copy) : 0;
    return error != 0 && error != ENOENT ? error : remove_file(e, path);
}

static void memtable_begins(struct ldb_env *e, const char *log_path)
{
    pthread_mutex_lock(&e->mutex);
    if (atomic_exchange(&e->has_log_ended, false)) {
        e->unlogged_memtable = e->memtables;
    }
    mem_free(e->full_log_path);
    e->full_log_path = e->log_path;
    e->log_path = mem_strdup(log_path);
    e->full_bytes = e->memtable_bytes;
    e->full_bulk_bytes = e->bulk_bytes;
    e->memtable_bytes = e->bulk_bytes = 0;
    count_unflushed(e);
    e->memtables_gone = e->memtables > 0 ? e->memtables - 1 : 0; /* LevelDB has two at most */
    e->memtables++;
    store_map_memtable_full(e->map);
    pthread_cond_broadcast(&e->changed);
    pthread_mutex_unlock(&e->mutex);
}

static int of_compaction(int error)
{
    if (error != ENOSPC && error != EDQUOT) {
        return error;
    }
    background.has_given_up = true;
    return LDB_GIVEN_UP;
}

int ldb_file_create(struct ldb_env *e, const char *path, struct ldb_file **out)
{
    if (e->rename_error != 0) {
        return e->rename_error;
    }
    const char *name = strrchr(path, '/');
    bool is_table = strstr(name, ".ldb") != NULL && background.env == e; /* and not a staged one */
    bool is_flush = is_table && ldb_shape_is_flush(e->shape, strtoull(name + 1, NULL, 10));
    bool is_compaction = is_table && !is_flush;
    bool syncs_header = e->options.is_synced && strstr(name, ".log") != NULL;
    struct disk_file *file = NULL;
    int error = disk_file_create(
        path, (syncs_header ? DISK_FILE_SYNCS_HEADER : 0) | (is_compaction ? 0 : DISK_FILE_IS_ESSENTIAL),
        &file);
    if (error != 0) {
        return is_compaction ? of_compaction(error) : error;
    }
    uint64_t number = 0;
    enum store_file_kind kind = store_file_kind(name + 1, STORE_ORIGINAL, &number);
    struct store_mirror_log *log = NULL;
    if ((kind == STORE_FILE_LOG || kind == STORE_FILE_MANIFEST) &&
        (error = store_mirror_log_open(e->mirror, kind, number, &log)) != 0) {
        (void)disk_file_close(file);
        return error;
    }
    struct ldb_file *f = *out = MEM_NEW(struct ldb_file);
    f->env = e;
    f->log = log;
    f->table = number_for_mirror(e, path);
    f->file = file;
    f->is_flush = is_flush;
    f->is_compaction = is_compaction;
    f->kind = strstr(name, ".log") != NULL         ? FILE_LOG
              : strstr(name, "/MANIFEST-") != NULL ? FILE_MANIFEST
                                                   : FILE_TABLE;
    if (f->kind == FILE_LOG) {
        f->seed = store_mirror_is_on(e->mirror) ? store_log_seed(path) : 0;
        memtable_begins(e, path);
    }
    return 0;
}

static bool has_ended(const struct ldb_file *f)
{
    return f->kind == FILE_LOG && f->env->has_log_ended;
}

static int write_out(struct ldb_file *f)
{
    /* LevelDB would append the batch of the next writer in its queue behind a torn record. */
    int error = f->kind == FILE_LOG ? f->env->log_error : 0;
    if (f->is_compaction && !space_spend(&background.claim, f->unwritten.len)) {
        error = ENOSPC;
    }
    if (error == 0) {
        error = f->log != NULL
                    ? store_mirror_log_append(f->log, f->file, f->unwritten.data, f->unwritten.len)
                    : disk_file_append(f->file, f->unwritten.data, f->unwritten.len);
    }
    if (f->is_flush) {
        struct ldb_env *e = f->env;
        pthread_mutex_lock(&e->mutex);
        e->full_bytes -= f->unwritten.len < e->full_bytes ? f->unwritten.len : e->full_bytes;
        count_unflushed(e);
        pthread_mutex_unlock(&e->mutex);
    }
    if (error != 0 && f->kind == FILE_LOG) {
        f->env->log_error = error;
    }
    struct metric *m =
        f->kind == FILE_LOG ? f->env->options.log_bytes : f->env->options.table_bytes;
    if (m != NULL && f->kind != FILE_MANIFEST && !f->is_copy) {
        metric_add(m, (int64_t)f->unwritten.len);
    }
    f->written += f->unwritten.len;
    buf_clear(&f->unwritten);
    return f->is_compaction ? of_compaction(error) : error;
}

static int write_behind(struct ldb_file *f)
{
    if ((!await_step(f->env) && f->written - f->sent_bytes < WRITE_BEHIND_BYTES) ||
        !disk_sync_is_on()) {
        return 0;
    }
    f->sent_bytes = f->written;
    int rc = sync_file_range(disk_file_fd(f->file), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
    /* The kernel tells of a failed write once, so the sync would not. */
    return rc == 0 || errno == ENOSYS || errno == EINVAL || errno == EPERM ? 0 : errno;
}

int ldb_file_append(struct ldb_file *f, struct slice bytes)
{
    if (has_ended(f)) {
        return 0;
    }
    uint8_t head[STORE_LOG_HEAD];
    if (f->seed != 0 && f->written + f->unwritten.len == f->next_fragment) {
        f->next_fragment += bytes.len;
        if (bytes.len == sizeof(head)) { /* LevelDB appends it apart from data and padding. */
            memcpy(head, bytes.data, sizeof(head));
            f->next_fragment += store_log_salt(f->seed, f->next_fragment - sizeof(head), head);
            bytes = slice_make(head, sizeof(head));
        }
    }
    int error = 0;
    for (size_t at = 0, len; at < bytes.len && error == 0; at += len) {
        size_t room = BUFFER_BYTES - f->unwritten.len;
        len = bytes.len - at < room ? bytes.len - at : room;
        buf_put(&f->unwritten, bytes.data + at, len);
        if (len == room && (error = write_out(f)) == 0 && f->kind == FILE_TABLE) {
            error = write_behind(f);
        }
    }
    return error;
}

/* LevelDB flushes a table after each block, a system call that nobody needs before the sync. */
int ldb_file_flush(struct ldb_file *f)
{
    return f->kind == FILE_LOG ? write_out(f) : 0;
}

static int sync_names(const struct ldb_env *e)
{
    return fs_sync_dir(e->dir) ? 0 : errno;
}

int ldb_env_rename(struct ldb_env *e, const char *from, const char *to)
{
    int error = disk_file_rename(from, to);
    if (error != 0) {
        return error;
    }
    error = sync_names(e);
    if (error == 0 && strcmp(strrchr(to, '/'), "/CURRENT") == 0) {
        error = store_mirror_switch_current(e->mirror);
    }
    if (error != 0) {
        e->rename_error = error;
    }
    return error;
}

bool ldb_file_is_long_manifest(const struct ldb_file *f)
{
    uint64_t growth = space_level() == SPACE_AMPLE ? MANIFEST_GROWTH_BYTES : SHORT_MANIFEST_GROWTH_BYTES;
    return f->written > 2 * f->first_sync_bytes + growth || disk_file_is_outdated(f->file) ||
           store_mirror_log_is_due(f->log);
}

int ldb_file_sync(struct ldb_file *f)
{
    /* ldb_env_write() flushes instead. */
    if (has_ended(f) || (f->kind == FILE_LOG && f->env->options.is_replayed)) {
        f->env->syncs_left_out++;
        return 0;
    }
    if (f->is_compaction && damage_is_spared() && ldb_shape_level0(f->env->shape) < LEVEL0_BEHIND) {
        background.has_given_up = true;
        return LDB_GIVEN_UP;
    }
    int error = f->kind == FILE_MANIFEST ? sync_names(f->env) : 0; /* of the tables that it lists */
    if (error == 0 && f->kind == FILE_MANIFEST) {
        error = store_mirror_sync_names(f->env->mirror);
    }
    error = error != 0 ? error : write_out(f);
    error = error != 0 || fs_sync(disk_file_fd(f->file)) ? error : errno;
    if (error == 0 && f->log != NULL) {
        error = store_mirror_log_synced(f->log);
    }
    f->is_synced = error == 0;
    if (error == 0 && f->kind == FILE_MANIFEST) {
        f->first_sync_bytes = f->first_sync_bytes != 0 ? f->first_sync_bytes : f->written;
    }
    return error;
}

/* The copy is written as its original was: in paced steps, and within the claim of a compaction. */
static int copy_table(const struct ldb_file *original)
{
    SCOPED_ARENA(a);
    struct ldb_env *e = original->env;
    const char *name = store_file_name(a, STORE_FILE_TABLE, original->table);
    struct ldb_file copy = {
        .env = e, .kind = FILE_TABLE, .is_compaction = original->is_compaction, .is_copy = true};
    struct disk_file *from = NULL;
    int error = disk_file_open(arena_printf(a, "%s/%s", e->dir, name), &from);
    if (error != 0) {
        return error;
    }
    error = store_mirror_create_file(e->mirror, name,
                                     copy.is_compaction ? 0 : DISK_FILE_IS_ESSENTIAL, &copy.file);
    error = copy.is_compaction ? of_compaction(error) : error;
    while (error == 0 && copy.written < original->written) {
        uint64_t left = original->written - copy.written;
        size_t len = left < BUFFER_BYTES ? left : BUFFER_BYTES;
        error = disk_file_read(from, copy.written, len, buf_extend(&copy.unwritten, len));
        error = error != 0 ? error : write_out(&copy);
        error = error != 0 || len == left ? error : write_behind(&copy);
    }
    error = error != 0 ? error : ldb_file_sync(&copy);
    if (copy.file != NULL) {
        (void)posix_fadvise(disk_file_fd(copy.file), 0, 0, POSIX_FADV_DONTNEED);
        int closing_error = disk_file_close(copy.file);
        error = error != 0 ? error : closing_error;
    }
    (void)disk_file_close(from);
    buf_deinit(&copy.unwritten);
    if (error == 0) {
        store_mirror_table_copied(e->mirror, original->table);
    }
    return error;
}

int ldb_file_close(struct ldb_file *f)
{
    int error = write_out(f);
    int closing_error = disk_file_close(f->file);
    error = error != 0 ? error : closing_error;
    closing_error = f->log != NULL ? store_mirror_log_close(f->log) : 0;
    error = error != 0 ? error : closing_error;
    if (error == 0 && f->is_synced && f->table != 0 &&
        store_mirror_add_table(f->env->mirror, f->table, f->written)) {
        uint64_t failed_reads = disk_failed_reads();
        error = copy_table(f);
        if (error == EBADMSG || (error != 0 && disk_failed_reads() != failed_reads)) {
            store_mirror_copy_later(f->env->mirror, f->table);
            error = 0;
        }
    }
    buf_deinit(&f->unwritten);
    if (f->kind == FILE_TABLE) {
        pthread_mutex_lock(&f->env->mutex);
        f->env->table_bytes += copies(f->env) * f->written;
        pthread_mutex_unlock(&f->env->mutex);
    }
    mem_free(f);
    return error;
}
