/*
 * store_sim: one real LevelDB store on a disk that loses power (store_disk.h).
 *
 *   store_sim FIRST_SEED COUNT [BUG]
 *
 * A seed chooses the steps: writes, range deletions, ingestion, key rotation and conversion, restarts, and
 * readers that park across them. Meanwhile the disk saves images. Each must open, and each key must have a
 * value that it had at or after the last flush. The next round then goes on from one of the images.
 *
 * A third of the seeds have a synced store, whose every write must survive. The mirror begins at the
 * start or at some step. No power failure may be reported as damage, and a scrub must find none.
 *
 * During some steps the disk fails reads, of all files or of some blocks. Afterwards all keys must be back.
 *
 * The store's threads are real, so a seed repeats the steps but not their interleaving with compactions.
 * With a planted bug, success means that some seed fails.
 */
#include "child.h"
#include "store_disk.h"

#include "base/buggify.h"
#include "base/disk/damage.h"
#include "base/disk/encryption.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "base/store/holes.h"
#include "base/store/mirror.h"
#include "base/store/range.h"
#include "base/store/scrub.h"
#include "base/store/sizes.h"

#include <errno.h>
#include <ftw.h>
#include <glob.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    KEYS = 1000,
    VALUE_BYTES = 60,
    ROUNDS = 2,
    STEPS = 24, /* of a round */
    IMAGES_MAX = 64,
    IMAGE_ONE_IN = 12, /* of the disk's calls */
    STAGE = 7,
    TEXT_BYTES = 512,
};

struct model {
    uint32_t value[KEYS]; /* 0: absent */
};

struct image {
    char path[TEXT_BYTES];
    unsigned durable, step; /* It has effects of the steps between these two. */
    uint32_t tables;        /* of an ingestion that must be repeated */
};

struct run {
    uint64_t seed;
    const char *folder;
    char key_file[TEXT_BYTES];
    struct rng rng, image_rng;
    unsigned operator_keys, round;
    bool is_synced, is_mirrored;
    bool has_had_outage;
    unsigned patched_key; /* It was deleted as a range during the outage. */
    uint32_t writes;
    const char *dir;
    struct store *store;
    struct conversion *conversion; /* or NULL */
    struct store_iter *parked;     /* or NULL */
    struct store_snapshot *snapshot;
    unsigned parked_step;
    struct model after[STEPS + 1];
    _Atomic unsigned step, durable;
    _Atomic uint32_t tables;
    struct image images[IMAGES_MAX];
    unsigned image_count;
};

static void require(const struct run *r, struct status *st)
{
    if (st != NULL) {
        printf("FAILED in %s, step %u: %s\n", r->dir, r->step, st->message);
        exit(1);
    }
}

struct key {
    char text[16];
};

static struct key key_of(unsigned i)
{
    struct key k;
    (void)snprintf(k.text, sizeof(k.text), "%05u", i);
    return k;
}
#define KEY(i) slice_str(key_of(i).text)

static void open_store(struct run *r, bool must_exist)
{
    SCOPED_ARENA(a);
    struct store_options o = {.write_buffer_bytes = 64 << 10,
                              .bloom = true,
                              .paranoid = true,
                              .synced = r->is_synced,
                              .replayed = !r->is_synced,
                              .makes_holes = !r->is_synced,
                              .has_peers = !r->is_synced,
                              .must_exist = must_exist};
    o.mirror = r->is_mirrored ? arena_printf(a, "%s/" MIRROR_FOLDER "/state", r->dir) : NULL;
    require(r, encryption_open(r->dir, r->key_file));
    require(r, store_leveldb_open(arena_printf(a, "%s/state", r->dir), &o, &r->store));
    require(r, encryption_scrub_keys(r->is_mirrored));
    store_set_whole_files_bytes(r->store, 16 << 10);
    store_set_sizes(r->store, &(struct store_sizes){.file_divisor = 256});
}

/* Takes the iterator. */
static struct model read_all(const struct run *r, struct store_iter *it)
{
    struct model seen = {0};
    for (store_iter_seek(it, KEY(0)); store_iter_valid(it); store_iter_next(it)) {
        struct key k = {0};
        ASSERT(store_iter_key(it).len < sizeof(k.text));
        slice_copy((uint8_t *)k.text, store_iter_key(it));
        seen.value[strtoul(k.text, NULL, 10) % KEYS] = get_u32(store_iter_value(it).data);
    }
    require(r, store_iter_close(it, NULL));
    return seen;
}

static void check(const struct run *r, const struct model *seen, unsigned first, unsigned last)
{
    for (unsigned i = 0; i < KEYS; i++) {
        unsigned step = first;
        while (step <= last && r->after[step].value[i] != seen->value[i]) {
            step++;
        }
        if (step > last) {
            require(r,
                    status_new(CORRUPT, "key %u has the value %u, and never had in steps %u to %u",
                               i, seen->value[i], first, last));
        }
    }
}

/* ---- steps ---- */

static void wake_reader(struct run *r)
{
    if (r->parked != NULL) {
        struct model by_iterator = read_all(r, r->parked);
        struct model by_snapshot = read_all(r, store_iter_create(r->store, r->snapshot));
        check(r, &by_iterator, r->parked_step, r->parked_step);
        check(r, &by_snapshot, r->parked_step, r->parked_step);
        store_snapshot_destroy(r->store, r->snapshot);
        r->parked = NULL;
    }
}

static void park_reader(struct run *r)
{
    wake_reader(r);
    r->parked = store_iter_create(r->store, NULL);
    r->snapshot = store_snapshot_create(r->store);
    r->parked_step = r->step;
}

static void close_store(struct run *r)
{
    wake_reader(r);
    if (r->conversion != NULL) {
        conversion_destroy(r->conversion);
        r->conversion = NULL;
    }
    require(r, store_scrub_logs(r->store));
    store_close(r->store);
    encryption_close();
    SCOPED_ARENA(a);
    struct damage *found = NULL;
    if (damage_list(a, &found) > 0 && !r->has_had_outage) {
        require(r, status_new(CORRUPT, "\"%s\" counts as damaged: %s", found->path, found->what));
    }
}

static void flush(struct run *r)
{
    require(r, store_flush(r->store));
    r->durable = r->step;
}

static void put(struct run *r, unsigned from, unsigned to)
{
    uint8_t value[VALUE_BYTES] = {0};
    struct store_batch *b = store_batch_create(r->store);
    set_u32(value, ++r->writes);
    for (unsigned i = from, gap = 1 + (unsigned)rng_below(&r->rng, 3); i < to; i += gap) {
        r->after[r->step].value[i] = r->writes;
        store_batch_put(b, KEY(i), slice_make(value, sizeof(value)));
    }
    require(r, store_write(r->store, b, r->is_synced));
    r->durable = r->is_synced ? r->step : r->durable;
    store_batch_destroy(b);
}

static void delete_range(struct run *r, unsigned from, unsigned to)
{
    memset(&r->after[r->step].value[from], 0, (to - from) * sizeof(uint32_t));
    require(r, store_delete_range(r->store, KEY(from), KEY(to)));
}

static void ingest(struct run *r, unsigned from, unsigned to)
{
    uint8_t value[VALUE_BYTES] = {0};
    struct store_stage *stage = store_stage_create(r->store, STAGE);
    set_u32(value, ++r->writes);
    for (unsigned i = from; i < to; i++) {
        r->after[r->step].value[i] = r->writes;
        require(r, store_stage_add(stage, KEY(i), slice_make(value, sizeof(value))));
    }
    require(r, store_stage_cut(stage));
    require(r, store_stage_sync(stage));
    r->tables = store_stage_count(stage);
    store_stage_destroy(stage);
    require(r, store_ingest(r->store, STAGE, r->tables));
    r->tables = 0;
    flush(r);
    require(r, store_stage_remove(r->store, STAGE));
}

static void add_operator_key(struct run *r)
{
    FILE *file = fopen(r->key_file, "we");
    ASSERT(file != NULL);
    for (unsigned key = ++r->operator_keys; key > 0; key--) {
        (void)fprintf(file, "%064u\n", key);
    }
    int error = fclose(file);
    ASSERT(error == 0);
}

static void convert(struct run *r)
{
    struct conversion_progress progress = {0};
    for (uint64_t left = rng_below(&r->rng, 20); r->conversion != NULL && left > 0; left--) {
        require(r, conversion_step(r->conversion, &progress));
    }
}

static void rotate(struct run *r)
{
    add_operator_key(r);
    require(r, encryption_rotate());
    if (r->conversion != NULL) {
        conversion_destroy(r->conversion);
    }
    r->conversion = conversion_create(r->dir);
    convert(r);
}

/* Half of the time, the process ends before the name of a new file of keys is durable. */
static void restart(struct run *r)
{
    if (rng_below(&r->rng, 2) == 0) {
        add_operator_key(r);
        store_disk_fail_root_sync();
        bool has_failed = status_consume(encryption_rotate());
        ASSERT(has_failed);
    }
    close_store(r);
    open_store(r, true);
}

static void begin_mirror(struct run *r)
{
    r->is_mirrored = true;
    require(r, encryption_scrub_keys(true));
    require(r, stores_begin_mirrors(r->dir));
}

/* ---- failed reads ---- */

static struct {
    atomic_bool is_total;
    ino_t inodes[256]; /* Otherwise one block fails in each of these files. */
    atomic_int count;
} outage;

static bool fails(int fd, uint64_t offset, size_t len)
{
    /* It lies in the second block. The first may have records, and without those a file cannot become a source. */
    enum { BAD_BYTE = 10000, TAIL_BYTES = 1500 };
    struct stat info = {0};
    bool is_hit = false;
    for (int i = outage.count > 0 && fstat(fd, &info) == 0 ? outage.count : 0; i-- > 0;) {
        is_hit |= outage.inodes[i] == info.st_ino && offset <= BAD_BYTE &&
                  BAD_BYTE < offset + len && info.st_size > BAD_BYTE + TAIL_BYTES;
    }
    return outage.is_total || is_hit;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names. */
int __real_disk_read(int fd, uint64_t offset, size_t len, uint8_t *out);
typeof(__real_disk_read) __wrap_disk_read, __real_disk_read_direct, __wrap_disk_read_direct;

int __wrap_disk_read(int fd, uint64_t offset, size_t len, uint8_t *out)
{
    return fails(fd, offset, len) ? EIO : __real_disk_read(fd, offset, len, out);
}

int __wrap_disk_read_direct(int fd, uint64_t offset, size_t len, uint8_t *out)
{
    return fails(fd, offset, len) ? EIO : __real_disk_read_direct(fd, offset, len, out);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void list_tables(const struct run *r)
{
    SCOPED_ARENA(a);
    glob_t found = {0};
    struct stat info;
    (void)glob(arena_printf(a, "%s/state/*.ldb", r->dir), 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && i < sizeof(outage.inodes) / sizeof(ino_t); i++) {
        outage.inodes[i] = stat(found.gl_pathv[i], &info) == 0 ? info.st_ino : 0;
        outage.count++;
    }
    globfree(&found);
}

static void delete_some(struct run *r, unsigned from, unsigned to)
{
    struct store_batch *b = store_batch_create(r->store);
    for (unsigned i = from; i < to; i += 2) {
        r->after[r->step].value[i] = 0;
        store_batch_delete(b, KEY(i));
    }
    require(r, store_write(r->store, b, r->is_synced));
    store_batch_destroy(b);
}

/* If all reads fail, no compaction can end, so nothing waits for one. Otherwise a deleted range forces them. */
static void pass_outage(struct run *r, unsigned from, unsigned to)
{
    wake_reader(r);
    require(r, store_flush(r->store));
    require(r, store_reclaim(r->store));
    r->has_had_outage = true;
    list_tables(r);
    bool is_total = r->is_synced || rng_below(&r->rng, 3) == 0;
    outage.is_total = is_total;
    struct store_scrub pass = {0};
    status_free(store_scrub_logs(r->store));
    status_free(store_scrub_tables(r->store, &pass, SIZE_MAX));
    delete_some(r, from, to);
    require(r, store_flush(r->store));
    if (!is_total) {
        r->patched_key = to - 1;
        delete_range(r, to - 1, to);
        require(r, store_sync_patches(r->store));
        require(r, store_reclaim(r->store));
    }
    store_compact(r->store, KEY(0), KEY(KEYS));
    outage.is_total = false;
    outage.count = 0;
    require(r, store_sync_patches(r->store));
    require(r, store_reclaim(r->store));
    if (damage_first_loss() != NULL) {
        require(r, status_new(CORRUPT, "\"%s\" counts as lost", damage_first_loss()));
    }
}

static void take_step(struct run *r)
{
    unsigned from = (unsigned)rng_below(&r->rng, KEYS / 2);
    unsigned to = from + 1 + (unsigned)rng_below(&r->rng, KEYS - from);
    uint64_t draw = rng_below(&r->rng, 24);
    if (!r->is_mirrored && rng_below(&r->rng, STEPS) == 0) {
        begin_mirror(r);
    }
    if (r->step == STEPS / 2 && (r->is_mirrored || !r->is_synced) && r->round == 0) {
        pass_outage(r, from, to);
        return;
    }
    /* A synced store neither deletes ranges nor ingests tables. */
    if (draw < 6 || (r->is_synced && (draw < 12 || (draw >= 15 && draw < 17)))) {
        put(r, from, to);
    } else if (draw < 9) {
        delete_range(r, from, to);
    } else if (draw < 12) {
        require(r, store_reclaim(r->store));
    } else if (draw < 15) {
        flush(r);
    } else if (draw < 17) {
        ingest(r, from, to);
    } else if (draw < 19) {
        store_compact(r->store, KEY(from), KEY(to));
    } else if (draw < 21) {
        convert(r);
    } else {
        (draw == 21 ? rotate : draw == 22 ? restart : park_reader)(r);
    }
}

/* ---- rounds ---- */

static const char *wants_image(void *ctx)
{
    struct run *r = ctx;
    bool is_needed = r->image_count == 0 && r->step == STEPS;
    if (r->image_count == IMAGES_MAX ||
        (rng_below(&r->image_rng, IMAGE_ONE_IN) != 0 && !is_needed)) {
        return NULL;
    }
    struct image *image = &r->images[r->image_count++];
    *image = (struct image){.durable = r->durable, .step = r->step, .tables = r->tables};
    (void)snprintf(image->path, sizeof(image->path), "%s/image-%u-%u", r->folder, r->round,
                   r->image_count);
    return image->path;
}

/* Leaves the store open. */
static struct model recover(struct run *r, const struct image *image, unsigned last_step)
{
    r->dir = image->path;
    r->step = image->step;
    open_store(r, true);
    /* A patch that was not synced has its hole again. Here it is a deletion, which the Raft log would repeat. */
    if (image->step >= STEPS / 2 && r->round == 0 &&
        store_has_hole(r->store, KEY(r->patched_key), KEY(r->patched_key + 1))) {
        require(r, store_delete_range(r->store, KEY(r->patched_key), KEY(r->patched_key + 1)));
    }
    if (image->tables != 0) {
        require(r, store_ingest(r->store, STAGE, image->tables));
    }
    struct model seen = read_all(r, store_iter_create(r->store, NULL));
    check(r, &seen, image->durable, last_step);
    require(r, store_reclaim(r->store));
    struct model reclaimed = read_all(r, store_iter_create(r->store, NULL));
    if (memcmp(&seen, &reclaimed, sizeof(seen)) != 0) {
        require(r, status_new(CORRUPT, "dropping files has changed the keys"));
    }
    return seen;
}

/* It begins and ends with an open store that has after[0]. */
static void run_round(struct run *r, struct arena *a)
{
    r->step = r->image_count = 0;
    flush(r);
    close_store(r);
    store_disk_begin(&(struct store_disk_options){r->dir, rng_next(&r->rng), wants_image, r});
    open_store(r, true);
    while (r->step < STEPS) {
        r->after[r->step + 1] = r->after[r->step];
        r->step++;
        take_step(r);
        struct model seen = read_all(r, store_iter_create(r->store, NULL));
        check(r, &seen, r->step, r->step);
        store_disk_offer_image();
    }
    store_disk_end();
    close_store(r);
    /* A write may reach the log while an image is being saved, but the disk holds up the next step. */
    unsigned next = (unsigned)rng_below(&r->rng, r->image_count);
    for (unsigned i = 1; i <= r->image_count; i++) {
        const struct image *image = &r->images[(next + i) % r->image_count];
        struct model seen = recover(r, image, image->step + (image->step < STEPS));
        if (i < r->image_count) {
            close_store(r);
        } else {
            r->after[0] = seen;
            r->dir = arena_printf(a, "%s", image->path);
        }
    }
}

static int run_seed(void *ctx)
{
    SCOPED_ARENA(a);
    struct run *r = ctx;
    rng_seed(&r->rng, r->seed);
    rng_seed(&r->image_rng, ~r->seed);
    r->dir = arena_printf(a, "%s/data", r->folder);
    (void)snprintf(r->key_file, sizeof(r->key_file), "%s/key_file", r->folder);
    r->is_synced = r->seed % 3 == 0;
    r->is_mirrored = r->seed % 2 == 0;
    add_operator_key(r);
    open_store(r, false);
    for (r->round = 0; r->round < ROUNDS; r->round++) {
        run_round(r, a);
    }
    close_store(r);
    return 0;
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
    const char *bug = argc == 4 ? argv[3] : NULL;
    if (argc < 3 || argc > 4 || (bug != NULL && !bug_set(bug, true))) {
        (void)fprintf(stderr, "usage: store_sim FIRST_SEED COUNT [BUG]\n");
        return 2;
    }
    log_set_level(LOG_ERROR);
    umask(077);
    uint64_t first = strtoull(argv[1], NULL, 10), count = strtoull(argv[2], NULL, 10);
    for (uint64_t seed = first; seed < first + count; seed++) {
        static struct run run;
        char folder[] = "/tmp/sherd-store-sim-XXXXXX", why[TEXT_BYTES] = "";
        run.seed = seed;
        run.folder = mkdtemp(folder);
        ASSERT(run.folder != NULL);
        int code = child_run(&(struct child_run){.body = run_seed, .ctx = &run}, why, sizeof(why));
        if (code != 0 && bug == NULL) {
            printf("seed %" PRIu64 ": %s\nIts files stay in %s.\n", seed, why, folder);
            return 1;
        }
        int error = nftw(folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
        ASSERT(error == 0);
        if (code != 0) {
            printf("%s was caught by seed %" PRIu64 ": %s\n", bug, seed, why);
            return 0;
        }
    }
    printf("%" PRIu64 " seeds found nothing.\n", count);
    return bug != NULL;
}
