/* See node_space.h. */
#include "node_space.h"

#include "base/disk/space.h"
#include "base/disk/volume.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/scoped.h"
#include "base/store/all.h"
#include "node_stores.h"
#include "store_folders.h"

#include <inttypes.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>

enum {
    MB_BITS = 20,
    MEMTABLES_PARTS = 16,  /* All memtables together get at most this part of the file system. */
    CHECKPOINT_PARTS = 32, /* And a log gets this part before its checkpoint. */
    SMALL_DISK_MB = 2048,
    AMPLE_LOOK_MS = 250,
    SHORT_LOOK_MS = 20,
    QUIET_CLEANUP_MS = 1000, /* after the last one, for a debt of at least the following */
    QUIET_DEBT_BYTES = 64 << 10,
    IDLE_CLEANUP_MS = 10000,
    CHECKPOINTS_MS = 1000,
    COMPACTION_MS = 2000,
    CLEANUP_INODES = 16,       /* A cleanup creates files before it removes any. */
    NEWS_BYTES = 4 << MB_BITS, /* A load would use up the reserve between two heartbeats. */
};

struct space_keeper {
    struct node *node;
    struct fiber *fiber;
    struct gate gone;
    struct worker *worker;
    uint64_t cleaned_ns;
    bool compacts_state; /* in the present cleanup */
    struct space_figures reported;
};

/* ---- sizes ---- */

/* The data directory, and then each folder in it that may lie on a disk of its own. NULL: it does not. */
static const char *disk_path(const struct node *n, struct arena *a, unsigned i)
{
    const char *dir = n->config->data_dir;
    const char *path = i == 0 ? dir : store_folder_path(a, dir, i - 1);
    return i == 0 || store_folder_is_fixed(path) ? path : NULL;
}

/* Of the smallest file system. */
static uint64_t disk_bytes(const struct node *n)
{
    SCOPED_ARENA(a);
    uint64_t bytes = UINT64_MAX;
    for (unsigned i = 0; i <= MOUNTABLE_FOLDERS_MAX; i++) {
        const char *path = disk_path(n, a, i);
        struct statvfs fs;
        if (path != NULL && statvfs(path, &fs) == 0 && fs.f_blocks != 0 &&
            (uint64_t)fs.f_blocks * fs.f_frsize < bytes) {
            bytes = (uint64_t)fs.f_blocks * fs.f_frsize;
        }
    }
    return bytes;
}

static void shrink(size_t *io_bytes, double factor)
{
    *io_bytes = max_u64((uint64_t)((double)*io_bytes * factor), 1 << MB_BITS);
}

void node_space_open(struct node *n)
{
    struct config *c = n->config;
    uint64_t wanted = node_stores_memtable_bytes(c) + c->memtable_bytes.log;
    uint64_t most = disk_bytes(n) / MEMTABLES_PARTS;
    if (wanted > most) {
        double factor = (double)most / (double)wanted;
        shrink(&c->memtable_bytes.first, factor);
        shrink(&c->memtable_bytes.further, factor);
        shrink(&c->memtable_bytes.log, factor);
    }
    space_open(c->data_dir, c->reserve_mb == UINT32_MAX ? SPACE_DEFAULT_RESERVE
                                                        : (uint64_t)c->reserve_mb << MB_BITS);
    SCOPED_ARENA(a);
    for (unsigned i = 1; i <= MOUNTABLE_FOLDERS_MAX; i++) {
        const char *path = disk_path(n, a, i);
        if (path != NULL) {
            space_add_folder(path);
        }
    }
}

uint64_t node_space_checkpoint_bytes(const struct node *n)
{
    uint64_t bytes = disk_bytes(n);
    return bytes >> MB_BITS < SMALL_DISK_MB ? bytes / CHECKPOINT_PARTS : 0;
}

/* ---- cleanups ---- */

static struct status *trim_logs(struct fiber *f, void *arg)
{
    const struct node *n = arg;
    const struct node_loop *here = &n->loops.at[loop_index(fiber_loop(f))];
    for (int ms = 0; ms < CHECKPOINTS_MS; ms += SHORT_LOOK_MS / 4) {
        /* The host of a further loop may go meanwhile. */
        struct group_host *host = here == &n->loops.at[0] ? n->host : here->host;
        if (host != NULL && ms == 0) {
            group_host_trim_logs(host);
        }
        if (host == NULL || !group_host_is_trimming(host)) {
            break;
        }
        TRY(fiber_sleep(f, ms_to_ns(SHORT_LOOK_MS / 4)));
    }
    return NULL;
}

static void free_garbage(void *arg)
{
    const struct space_keeper *s = arg;
    struct status *st = stores_flush();
    if (st != NULL) { /* The store tells its next writer the same, who ends the node. */
        LOGW("server", "no space was freed: %s", st->message);
        status_free(st);
        return;
    }
    store_compact(s->node->log, slice_make(NULL, 0), slice_make(NULL, 0));
    if (s->compacts_state) {
        stores_compact_while_depleted(COMPACTION_MS);
    }
}

static bool is_cleanup_due(const struct space_keeper *s, enum space_level level)
{
    uint64_t ms = (loop_now_ns(s->node->loop) - s->cleaned_ns) / ms_to_ns(1);
    return space_debt() > 0 || (ms >= QUIET_CLEANUP_MS && space_debt_bytes() >= QUIET_DEBT_BYTES) ||
           (level >= SPACE_LOW && (ms >= IDLE_CLEANUP_MS || s->cleaned_ns == 0));
}

static struct status *clean_up(struct fiber *f, struct space_keeper *s)
{
    s->compacts_state = space_debt() > 0;
    space_begin_cleanup();
    TRY(loops_call_all(f, trim_logs, s->node));
    fiber_run_on(f, s->worker, free_garbage, s);
    space_end_cleanup();
    s->cleaned_ns = loop_now_ns(s->node->loop);
    return NULL;
}

static void keep_ballast(void *arg)
{
    (void)arg;
    space_keep_ballast();
}

static void space_fiber(struct fiber *f, void *arg)
{
    struct space_keeper *s = arg;
    struct status *st = NULL;
    while (st == NULL) {
        struct space_figures now = space_measure();
        if (now.is_ballast_due) {
            fiber_run_on(f, s->worker, keep_ballast, NULL);
        }
        if (now.free_inodes >= CLEANUP_INODES && is_cleanup_due(s, now.level)) {
            st = clean_up(f, s);
        }
        if (st == NULL) {
            st = fiber_sleep(f, ms_to_ns(now.level == SPACE_AMPLE ? AMPLE_LOOK_MS : SHORT_LOOK_MS));
        }
    }
    status_free(st);
    s->fiber = NULL;
    gate_open(&s->gone);
}

static void check_volume(const char *data_dir)
{
    struct statfs fs;
    struct stat directory;
    if (statfs(data_dir, &fs) != 0 || stat(data_dir, &directory) != 0) {
        return;
    }
    const char *kind = volume_without_firm_space("", (uint32_t)fs.f_type, directory.st_dev);
    if (kind != NULL) {
        LOGW("server",
             "\"%s\" is on %s, which can fill up while it reports free space, and that would end "
             "this node: keep storage.reserve_mb at several gigabytes, and monitor the storage "
             "itself",
             data_dir, kind);
    }
}

void node_space_start(struct node *n)
{
    SCOPED_ARENA(a);
    for (unsigned i = 0; i <= MOUNTABLE_FOLDERS_MAX; i++) {
        const char *path = disk_path(n, a, i);
        if (path != NULL) {
            check_volume(path);
        }
    }
    struct space_keeper *s = n->space = MEM_NEW(struct space_keeper);
    s->node = n;
    s->worker = worker_create(n->loop, "space");
    gate_init(&s->gone);
    s->fiber = fiber_spawn(n->loop, FIBER_STACK_SMALL, space_fiber, s);
}

void node_space_stop(struct fiber *f, struct node *n)
{
    struct space_keeper *s = n->space;
    if (s == NULL) {
        return;
    }
    if (s->fiber != NULL) {
        fiber_cancel(s->fiber);
    }
    fiber_mask(f);
    (void)status_consume(gate_wait(f, &s->gone));
    fiber_run_on(f, s->worker, keep_ballast, NULL);
    fiber_unmask(f);
    worker_destroy(s->worker);
    mem_free(s);
    n->space = NULL;
}

/* ---- heartbeats ---- */

void node_space_report(struct node *n, Sherd__V1__MetaHeartbeatRequest *q)
{
    struct space_figures now = n->space->reported = space_measure();
    bool is_low = now.level >= SPACE_LOW;
    if (is_low && !n->is_low && now.lacks_inodes) {
        LOGW("server",
             "low on space: the file system of \"%s\" has only %" PRIu64
             " free inodes: this node transfers its leaderships to other nodes",
             n->config->data_dir, now.free_inodes);
    } else if (is_low && !n->is_low) {
        LOGW("server",
             "low on space: \"%s\" has room for %" PRIu64 " MB, and its reserve is %" PRIu64
             " MB: this node transfers its leaderships to other nodes",
             n->config->data_dir, now.room_bytes >> MB_BITS, now.reserve_bytes >> MB_BITS);
    } else if (n->is_low && !is_low) {
        LOGI("server", "enough space again: %" PRIu64 " MB", now.room_bytes >> MB_BITS);
    }
    q->low_on_space = n->is_low = is_low;
    q->is_disk_full = now.level == SPACE_FULL;
    q->room = is_low ? 0 : now.room_bytes - now.reserve_bytes;
    q->reserve = now.lacks_inodes ? 0 : now.reserve_bytes;
    q->whole_room = now.room_bytes;
    metric_set(metric_gauge("sherd_disk_free_bytes", NULL, "Free space in the data directory"),
               (int64_t)now.free_bytes);
    metric_set(metric_gauge("sherd_disk_room_bytes", NULL,
                            "Free space and ballast, less what flushes will take"),
               (int64_t)now.room_bytes);
    metric_set(metric_gauge("sherd_disk_reserve_bytes", NULL,
                            "With less room than this, the node is low on space"),
               (int64_t)now.reserve_bytes);
    metric_set(metric_gauge("sherd_disk_ballast_bytes", NULL,
                            "Size of the file that holds space for a full disk"),
               (int64_t)now.ballast_bytes);
    metric_set(metric_gauge("sherd_low_on_space", NULL, "1: less room than the reserve"), is_low);
}

bool node_space_has_changed(const struct node *n)
{
    const struct space_figures *then = &n->space->reported;
    struct space_figures now = space_measure();
    return now.level != then->level || now.room_bytes + NEWS_BYTES <= then->room_bytes;
}

/* This node knows better of itself. */
static void add_news(const struct node *n, const uint64_t *nodes, size_t count,
                     enum node_space state, struct space_news *out)
{
    for (size_t i = 0; i < count && out->count < SPACE_NEWS_MAX; i++) {
        if (nodes[i] != n->identity.node_id) {
            out->nodes[out->count].node_id = nodes[i];
            out->nodes[out->count++].state = state;
        }
    }
}

void node_space_hear(struct node *n, const Sherd__V1__MetaHeartbeatReply *r, struct space_news *out)
{
    add_news(n, r->low_nodes, r->n_low_nodes, NODE_IS_LOW, out);
    add_news(n, r->full_nodes, r->n_full_nodes, NODE_IS_FULL, out);
    add_news(n, r->dead_nodes, r->n_dead_nodes, NODE_IS_DEAD, out);
    n->hears_of_low_nodes = r->n_low_nodes > 0;
}
