/*
 * See ldb_shape.h. Level 1 holds as much as level 0 collects, and the last level is full at ten times
 * the capacity of the one above. The levels between aim at a tenth of the next, counted from what the
 * last one really has, so that about nine tenths of the data are in the last level at any size.
 */
#include "ldb_shape.h"

#include "base/buggify.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/order.h"
#include "files/disk_space.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

enum {
    LEVEL_RATIO = 10,
    FILES_AIM = 256,
    FILE_BYTES_MIN = 2 << 20,
    FILE_BYTES_MAX = 32 << 20,
    RUNS_A_FILE = 8,       /* at most, because nothing merges the small files of the last level */
    LEVEL0_EXTRA_MAX = 12, /* Each file there costs every seek a block. */
    DEBT_FILES_MAX = 20,
    LEVEL0_LIGHT_DUE = 6, /* files, if they are much smaller than their memtables */
};

struct numbers {
    uint64_t *at; /* sorted */
    size_t count;
};

struct ldb_shape {
    char *dir;
    size_t memtable_bytes, open_files;
    _Atomic unsigned level0, backlog;
    _Atomic size_t memtable_used;
    _Atomic int first_compressed;
    _Atomic uint64_t file_bytes, run_bytes, index_bytes, flush_number;
    atomic_bool is_starved;
    struct space_store space;

    pthread_mutex_t mutex; /* guards what follows */
    struct store_sizes sizes;
    struct store_stats stats;
    struct ldb_level levels[LDB_LEVELS];
    struct numbers upper; /* the files that keep their filters in any case */
    bool has_warned;
};

struct ldb_shape *ldb_shape_create(const char *dir, size_t memtable_bytes, size_t open_files)
{
    struct ldb_shape *s = MEM_NEW(struct ldb_shape);
    s->dir = mem_strdup(dir);
    s->memtable_bytes = memtable_bytes;
    s->open_files = open_files;
    s->first_compressed = LDB_LEVELS;
    s->file_bytes = FILE_BYTES_MIN;
    s->run_bytes = UINT64_MAX;
    s->space.memtable_bytes = memtable_bytes;
    s->space.new_table_bytes = FILE_BYTES_MIN;
    space_add_store(&s->space);
    pthread_mutex_init(&s->mutex, NULL);
    return s;
}

void ldb_shape_destroy(struct ldb_shape *s)
{
    space_remove_store(&s->space);
    pthread_mutex_destroy(&s->mutex);
    mem_free(s->upper.at);
    mem_free(s->dir);
    mem_free(s);
}

struct store_stats ldb_shape_stats(struct ldb_shape *s)
{
    pthread_mutex_lock(&s->mutex);
    struct store_stats stats = s->stats;
    pthread_mutex_unlock(&s->mutex);
    stats.index_bytes = s->index_bytes;
    stats.active_bytes = s->memtable_used;
    return stats;
}

struct space_store *ldb_shape_space(struct ldb_shape *s)
{
    return &s->space;
}

/* ---- levels ---- */

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

static uint64_t level0_files_due(const struct ldb_shape *s)
{
    return clamp(s->sizes.level0_bytes / s->memtable_bytes, LDB_LEVEL0_DUE,
                 LDB_LEVEL0_DUE + LEVEL0_EXTRA_MAX);
}

/* Publishes what follows from the sizes and the levels, under the mutex. */
static void derive_sizes(struct ldb_shape *s)
{
    uint64_t divisor = s->sizes.file_divisor != 0 ? s->sizes.file_divisor : 1;
    s->file_bytes =
        clamp(s->stats.bytes / FILES_AIM, FILE_BYTES_MIN / divisor, FILE_BYTES_MAX / divisor);
    s->space.new_table_bytes = s->file_bytes;
    uint64_t plain_bytes = s->sizes.plain_bytes != 0 ? s->sizes.plain_bytes : UINT64_MAX;
    int level = LDB_FIRST_COMPRESSIBLE;
    while (level < LDB_LEVELS && s->levels[level].bytes <= plain_bytes) {
        level++;
    }
    s->first_compressed = s->sizes.is_memory_outgrown && level == LDB_LEVELS ? level - 1 : level;
}

void ldb_shape_set(struct ldb_shape *s, const struct store_sizes *sizes)
{
    pthread_mutex_lock(&s->mutex);
    s->sizes = *sizes;
    derive_sizes(s);
    pthread_mutex_unlock(&s->mutex);
}

static void take_note(struct ldb_shape *s, const struct ldb_level levels[LDB_LEVELS])
{
    s->stats = (struct store_stats){.edits = s->stats.edits + 1};
    uint64_t largest_bytes = 0;
    for (unsigned level = 0; level < LDB_LEVELS; level++) {
        s->levels[level] = levels[level];
        s->stats.bytes += levels[level].bytes;
        s->stats.files += levels[level].files;
        s->stats.last_level = levels[level].files > 0 ? level : s->stats.last_level;
        largest_bytes = max_u64(largest_bytes, levels[level].largest_bytes);
    }
    s->space.table_bytes = s->stats.bytes;
    s->space.largest_table_bytes = largest_bytes;
    derive_sizes(s);
}

/* The level between the first and the last that is furthest beyond its aim. */
static struct ldb_choice fullest_between(const struct ldb_shape *s, double first_bytes)
{
    struct ldb_choice best = {0};
    double aim = (double)s->levels[s->stats.last_level].bytes;
    for (int level = (int)s->stats.last_level - 1; level >= 1; level--) {
        aim = level > 1 && aim / LEVEL_RATIO > first_bytes ? aim / LEVEL_RATIO : first_bytes;
        double score = (double)s->levels[level].bytes / aim;
        best = score > best.score ? (struct ldb_choice){level, score} : best;
    }
    return best;
}

static bool is_last_full(const struct ldb_shape *s, double first_bytes)
{
    unsigned last = s->stats.last_level;
    double capacity = first_bytes;
    for (unsigned level = 1; level < last; level++) {
        capacity *= LEVEL_RATIO;
    }
    return last >= 1 && last < LDB_LEVELS - 1 && (double)s->levels[last].bytes > capacity;
}

/* Each compaction of level 0 rewrites level 1, so it waits for more files if they have little. A level 0
 * that has less than one memtable is cheap to merge by itself. */
static unsigned files_for_level1(const struct ldb_shape *s)
{
    uint64_t bytes = s->levels[0].bytes;
    bool is_light = bytes >= s->memtable_bytes &&
                    bytes < (LDB_LEVEL0_DUE - 1) * s->memtable_bytes && bytes < s->levels[1].bytes;
    return is_light ? LEVEL0_LIGHT_DUE : LDB_LEVEL0_DUE;
}

struct ldb_choice ldb_shape_choose(struct ldb_shape *s, const struct ldb_level levels[LDB_LEVELS])
{
    pthread_mutex_lock(&s->mutex);
    take_note(s, levels);
    uint64_t due = level0_files_due(s), extra = due - LDB_LEVEL0_DUE;
    double first_bytes = (double)(due * s->memtable_bytes);
    unsigned level0 = levels[0].files > extra ? (unsigned)(levels[0].files - extra) : 0;
    struct ldb_choice choice = fullest_between(s, first_bytes);
    /* While level 0 comes first, the others can only catch up if writers slow down for them too. */
    unsigned debt = (unsigned)clamp((uint64_t)(2 * choice.score), 0, DEBT_FILES_MAX);
    s->level0 = level0;
    s->backlog = debt > level0 ? debt : level0;
    if (is_last_full(s, first_bytes)) {
        choice = (struct ldb_choice){(int)s->stats.last_level, 1};
    } else if (level0 >= LDB_LEVEL0_FIRST || level0 > choice.score * files_for_level1(s)) {
        choice = (struct ldb_choice){0, (double)level0 / files_for_level1(s)};
    }
    pthread_mutex_unlock(&s->mutex);
    if (choice.score < 1) {
        s->is_starved = false;
    }
    return choice;
}

/*
 * Splits, sweeps and checkpoints force small flushes, and a few of those would have all of level 1
 * rewritten. Merging them costs what level 0 has gathered so far, each time. The two costs are in
 * balance when its square is twice the product of level 1 and the new files.
 */
bool ldb_shape_merges_level0(struct ldb_shape *s, uint64_t largest_file_bytes, uint64_t below_bytes)
{
    pthread_mutex_lock(&s->mutex);
    double all = (double)s->levels[0].bytes, fresh = all - (double)largest_file_bytes;
    bool merges = s->levels[0].files > 1 && all < (double)s->memtable_bytes &&
                  all * all < 2 * fresh * (double)below_bytes;
    pthread_mutex_unlock(&s->mutex);
    return merges;
}

/* A store that collects more in level 0 expects its data to be deleted before it gets further down. */
bool ldb_shape_spares_level1(struct ldb_shape *s, uint64_t covered_bytes)
{
    pthread_mutex_lock(&s->mutex);
    bool spares = s->sizes.level0_bytes == 0 && !ldb_shape_compresses(s, 2) &&
                  covered_bytes <= LDB_LEVEL0_DUE * s->memtable_bytes;
    pthread_mutex_unlock(&s->mutex);
    return spares;
}

bool ldb_shape_moves_in_two_edits(void)
{
    return bug_on(BUG_LEVELS_TWO_EDITS);
}

unsigned ldb_shape_level0(const struct ldb_shape *s)
{
    return s->is_starved ? 0 : s->level0;
}

unsigned ldb_shape_backlog(const struct ldb_shape *s)
{
    return s->is_starved ? 0 : s->backlog;
}

void ldb_shape_set_starved(struct ldb_shape *s, bool is_starved)
{
    s->is_starved = is_starved;
}

bool ldb_shape_has_room(struct ldb_shape *s, size_t memtable_bytes, bool is_flushing)
{
    atomic_store_explicit(&s->memtable_used, memtable_bytes, memory_order_relaxed);
    return memtable_bytes <= s->memtable_bytes * (is_flushing ? 2 : 1);
}

size_t ldb_shape_memtable_used(const struct ldb_shape *s)
{
    return s->memtable_used;
}

void ldb_shape_set_run_bytes(struct ldb_shape *s, uint64_t bytes)
{
    s->run_bytes = bytes;
}

uint64_t ldb_shape_run_bytes(const struct ldb_shape *s)
{
    return max_u64(s->run_bytes, s->file_bytes / RUNS_A_FILE);
}

uint64_t ldb_shape_file_bytes(const struct ldb_shape *s)
{
    return s->file_bytes;
}

bool ldb_shape_compresses(const struct ldb_shape *s, int level)
{
    return level >= s->first_compressed;
}

/* ---- the memory of indexes and filters ---- */

void ldb_shape_count_index(struct ldb_shape *s, int64_t bytes)
{
    s->index_bytes += (uint64_t)bytes;
}

static bool has_number(const uint64_t *sorted, size_t count, uint64_t number)
{
    return count > 0 && bsearch(&number, sorted, count, sizeof(number), compare_u64) != NULL;
}

static bool is_over_budget(const struct ldb_shape *s)
{
    return s->sizes.index_bytes != 0 && s->index_bytes > s->sizes.index_bytes;
}

bool ldb_shape_is_last(struct ldb_shape *s, int level)
{
    return level > 0 && level >= (int)ldb_shape_stats(s).last_level;
}

bool ldb_shape_begin_table(struct ldb_shape *s, uint64_t number, int level)
{
    bool is_upper = !ldb_shape_is_last(s, level);
    pthread_mutex_lock(&s->mutex);
    if (is_upper) { /* Numbers only rise. */
        s->upper.at = mem_realloc(s->upper.at, (s->upper.count + 1) * sizeof(number));
        s->upper.at[s->upper.count++] = number;
    }
    pthread_mutex_unlock(&s->mutex);
    return ldb_shape_compresses(s, level);
}

bool ldb_shape_begin_flush(struct ldb_shape *s, uint64_t number, int level)
{
    s->flush_number = number;
    return ldb_shape_begin_table(s, number, level);
}

bool ldb_shape_is_flush(const struct ldb_shape *s, uint64_t number)
{
    return number == s->flush_number;
}

bool ldb_shape_wants_filters(struct ldb_shape *s, uint64_t number)
{
    pthread_mutex_lock(&s->mutex);
    bool wants = !is_over_budget(s) || has_number(s->upper.at, s->upper.count, number);
    pthread_mutex_unlock(&s->mutex);
    return wants;
}

void ldb_shape_keep_upper(struct ldb_shape *s, const uint64_t *numbers, size_t count,
                          void (*reopen)(void *ctx, uint64_t number), void *ctx)
{
    struct numbers kept = {mem_alloc((count + 1) * sizeof(*numbers)), 0};
    for (; kept.count < count; kept.count++) {
        kept.at[kept.count] = numbers[kept.count];
    }
    pthread_mutex_lock(&s->mutex);
    struct numbers before = s->upper;
    s->upper = kept;
    bool sheds = is_over_budget(s);
    bool warns = !s->has_warned && s->stats.files > s->open_files;
    s->has_warned |= warns;
    pthread_mutex_unlock(&s->mutex);
    for (size_t i = 0; sheds && i < before.count; i++) {
        if (!has_number(numbers, count, before.at[i])) {
            reopen(ctx, before.at[i]);
        }
    }
    mem_free(before.at);
    if (warns) {
        LOGW("store",
             "the store \"%s\" has more than the %zu table files that it may keep open, which "
             "slows reads: raise the limit of open files (LimitNOFILE, ulimit -n)",
             s->dir, s->open_files);
    }
}
