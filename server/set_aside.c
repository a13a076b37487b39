/* See set_aside.h. */
#include "set_aside.h"

#include "base/disk/damage.h"
#include "base/disk/failed_read.h"
#include "base/disk/space.h"
#include "base/log.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/store/mirror.h"
#include "base/turn.h"
#include "node_stores.h"
#include "scrub.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <ftw.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LOOK_MS = 2000, AFTER_DAMAGE_MS = 5000, VOTERS_MIN = 3, OPEN_FOLDERS_MAX = 6 };
enum { BYTES_A_MS_OF_REST = 10000 }; /* A larger scrub is repeated less often. */

static struct status *file_error(const char *what, const char *path)
{
    return status_new(IO, "could not %s \"%s\": %s", what, path, strerror(errno));
}

/* ---- replacing the stores ---- */

static struct status *make_folder(const char *parent, const char *path)
{
    if (mkdir(path, S_IRWXU) != 0 && errno != EEXIST) {
        return file_error("create", path);
    }
    return node_stores_sync_directory(parent);
}

/* Where one replacement puts the old stores. */
struct aside {
    const char *data_dir, *time, *folder;
};

static struct status *make_new_folder(const char *data_dir, struct arena *a, struct aside *out)
{
    const char *all = arena_printf(a, "%s/" SET_ASIDE_FOLDER, data_dir);
    out->data_dir = data_dir;
    out->time = arena_printf(a, "%" PRIu64, clock_ns(CLOCK_REALTIME) / 1000000);
    out->folder = arena_printf(a, "%s/%s", all, out->time);
    TRY(make_folder(data_dir, all));
    TRY(make_folder(all, out->folder));
    return make_folder(out->folder, arena_printf(a, "%s/" MIRROR_FOLDER, out->folder));
}

/* The link is relative, so that it survives a move of the data directory. */
static struct status *move_in_place(const struct aside *x, const char *name)
{
    SCOPED_ARENA(a);
    const char *path = arena_printf(a, "%s/%s", x->data_dir, name);
    const char *all = arena_printf(a, "%s/" SET_ASIDE_FOLDER, path);
    const char *to = arena_printf(a, "%s/%s", all, x->time);
    const char *link = arena_printf(a, "%s/%s", x->folder, name);
    const char *target = arena_printf(a, "%s../../%s/" SET_ASIDE_FOLDER "/%s",
                                      strchr(name, '/') != NULL ? "../" : "", name, x->time);
    TRY(store_folder_finish_removal(path));
    if (!store_folder_has_store(path)) {
        return NULL;
    }
    TRY(make_folder(path, all));
    TRY(make_folder(all, to));
    if (symlink(target, link) != 0) {
        return file_error("create", link);
    }
    TRY(node_stores_sync_directory(dirname(arena_strdup(a, link))));
    return store_folder_move_out(path, to);
}

/* `name` is relative to the data directory, and may be absent. */
static struct status *move(const struct aside *x, const char *name)
{
    SCOPED_ARENA(a);
    char *path = arena_printf(a, "%s/%s", x->data_dir, name);
    char *to = arena_printf(a, "%s/%s", x->folder, name);
    if (store_folder_is_fixed(path)) {
        return move_in_place(x, name);
    }
    if (rename(path, to) != 0) {
        return errno == ENOENT  ? NULL
               : errno == EXDEV ? move_in_place(x, name)
                                : file_error("set aside", path);
    }
    TRY(node_stores_sync_directory(dirname(to)));
    return node_stores_sync_directory(dirname(path));
}

/* A start would rebuild a store from its mirror, so that goes first. */
static struct status *move_store(const struct aside *x, const char *name)
{
    SCOPED_ARENA(a);
    TRY(move(x, arena_printf(a, MIRROR_FOLDER "/%s", name)));
    return move(x, name);
}

/* Where the successor of a store is made: on the file system on which it will stay. The name is its own,
 * because the loops replace their stores side by side. */
static const char *successor_path(struct arena *a, const char *data_dir, const char *name)
{
    const char *path = arena_printf(a, "%s/%s", data_dir, name);
    return store_folder_is_fixed(path)
               ? arena_printf(a, "%s/" NEW_STORE_FOLDER, path)
               : arena_printf(a, "%s/" NEW_STORE_FOLDER ".%s", data_dir, name);
}

static struct status *put_in_place(const char *data_dir, const char *path, const char *name)
{
    SCOPED_ARENA(a);
    const char *place = arena_printf(a, "%s/%s", data_dir, name);
    TRY(node_stores_sync_directory(data_dir));
    if (access(place, F_OK) == 0) { /* The old store was set aside inside it. */
        TRY(store_folder_move_in(path, place));
        return node_stores_remove_directory(path);
    }
    if (rename(path, place) != 0) {
        return file_error("rename", path);
    }
    return node_stores_sync_directory(data_dir);
}

/* The manifest lists a table from the lowest to the highest key, and that file is missing. */
static struct status *make_hole(const char *path)
{
    SCOPED_ARENA(a);
    struct store *store = NULL;
    TRY(node_stores_remove_directory(path));
    TRY(store_leveldb_open(path, &(struct store_options){.replayed = true}, &store));
    struct store_batch *batch = store_batch_create(store);
    store_batch_put(batch, slice_str("\x01"), slice_str(""));
    store_batch_put(batch, slice_str("\xfe"), slice_str(""));
    struct status *st = store_write(store, batch, false);
    store_batch_destroy(batch);
    st = st != NULL ? st : store_flush(store);
    store_close(store);
    TRY(st);
    DIR *d = opendir(path);
    int removed = 0;
    for (const struct dirent *e = d != NULL ? readdir(d) : NULL; e != NULL; e = readdir(d)) {
        removed += fnmatch("*.ldb", e->d_name, 0) == 0 && unlinkat(dirfd(d), e->d_name, 0) == 0;
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    return removed == 1 ? node_stores_sync_directory(path) : file_error("prepare", path);
}

struct status *set_aside_state(const char *data_dir, const char *name)
{
    SCOPED_ARENA(a);
    struct aside aside = {0};
    const char *path = successor_path(a, data_dir, name);
    TRY(make_hole(path));
    TRY(make_new_folder(data_dir, a, &aside));
    TRY(move_store(&aside, name));
    return put_in_place(data_dir, path, name);
}

struct status *set_aside_stores(const char *data_dir)
{
    SCOPED_ARENA(a);
    struct aside aside = {0};
    TRY(make_new_folder(data_dir, a, &aside));
    for (unsigned i = 0; i < STORES_MAX; i++) {
        TRY(move_store(&aside, store_folder_name(a, i)));
    }
    return NULL;
}

struct status *set_aside_make_stores(const char *data_dir, const struct rejoin_fence *fence,
                                     uint64_t wall_ms)
{
    SCOPED_ARENA(a);
    const char *path = successor_path(a, data_dir, "raft");
    struct store *store = NULL;
    TRY(store_leveldb_open(arena_printf(a, "%s/%s", data_dir, node_stores_name(a, 0)),
                           &(struct store_options){.replayed = true}, &store));
    store_close(store);
    TRY(node_stores_remove_directory(path));
    TRY(store_leveldb_open(path, &(struct store_options){.synced = true}, &store));
    struct status *st = rejoin_write_fence(store, fence, wall_ms);
    store_close(store);
    TRY(st);
    return put_in_place(data_dir, path, "raft");
}

/* ---- deleting them ---- */

struct set_aside {
    struct node *node;
    char *path;
    uint64_t bytes;
    struct status *error; /* of the deletion */
    struct fiber *fiber;  /* NULL when it has ended */
    struct gate ended;
};

static _Thread_local uint64_t measured_bytes; /* nftw() passes no context. */

static int add_size(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
    (void)path;
    (void)walk;
    measured_bytes += kind == FTW_F ? (uint64_t)info->st_size : 0;
    return 0;
}

/* The part in the data directory comes last, because it makes a start look for the others. */
static const char *part_path(const struct set_aside *x, struct arena *a, unsigned i)
{
    return i == STORE_FOLDERS_MAX
               ? x->path
               : arena_printf(a, "%s/" SET_ASIDE_FOLDER,
                              store_folder_path(a, x->node->config->data_dir, i));
}

/* A file that cannot be listed only makes the estimate smaller. */
static void measure(void *arg)
{
    struct set_aside *x = arg;
    SCOPED_ARENA(a);
    for (unsigned i = 0; i <= STORE_FOLDERS_MAX; i++) {
        (void)nftw(part_path(x, a, i), add_size, OPEN_FOLDERS_MAX, FTW_PHYS);
    }
    x->bytes = measured_bytes;
}

static void delete_all(void *arg)
{
    struct set_aside *x = arg;
    SCOPED_ARENA(a);
    for (unsigned i = 0; i <= STORE_FOLDERS_MAX && x->error == NULL; i++) {
        x->error = node_stores_remove_directory(part_path(x, a, i));
    }
}

/* The new stores will be about as large as the old ones, and a snapshot is staged beside them. */
static bool lacks_room(const struct set_aside *x)
{
    uint64_t room = space_available(SPACE_GROWING);
    for (unsigned i = 0; i < LOOPS_MAX; i++) {
        room += x->node->cache.data_bytes[i];
    }
    return room < 2 * x->bytes;
}

/* A new metadata leader reports zeros until it has counted, so the voters also show that it has. */
static bool is_time_to_scrub(const struct set_aside *x, const Sherd__V1__ClusterHealth *h)
{
    return h != NULL && h->meta_voters_up >= VOTERS_MIN && h->shards_leaderless == 0 &&
           h->replicas_differ == 0 &&
           (h->shards_underreplicated == 0 || (h->nodes_dead == 0 && lacks_room(x)));
}

/* A state store that was replaced is damaged until its replicas have their snapshots. */
static bool has_own_damage(void)
{
    SCOPED_ARENA(a);
    struct damage *all = NULL;
    bool has = false;
    for (size_t i = damage_list(a, &all); i > 0; i--) {
        has |= all[i - 1].repaired_ms == 0;
    }
    return has;
}

bool set_aside_lacks_state(const char *data_dir)
{
    SCOPED_ARENA(a);
    return has_own_damage() && disk_may_exist(arena_printf(a, "%s/" SET_ASIDE_FOLDER, data_dir));
}

static bool is_clean(const Sherd__V1__ScrubNodesReply *r)
{
    for (size_t i = 0; i < r->n_nodes; i++) {
        if (r->nodes[i]->result == NULL || r->nodes[i]->result->n_damaged > 0) {
            return false;
        }
    }
    return true;
}

/* Returns how long to wait for the next look, or 0 if the stores may go. */
static uint64_t look(struct fiber *f, const struct set_aside *x)
{
    SCOPED_ARENA(a);
    Sherd__V1__MetaStatusReply *cluster = NULL;
    if (status_consume(meta_status(f, x->node->meta, a, &cluster))) {
        return LOOK_MS;
    }
    if (has_own_damage() || !is_time_to_scrub(x, cluster->health)) {
        return LOOK_MS + cluster->n_shards;
    }
    Sherd__V1__ScrubNodesReply *scrub = NULL;
    if (status_consume(scrub_cluster(f, x->node, a, &scrub)) || !is_clean(scrub)) {
        LOGI("server", "\"%s\" is kept, because a node has damaged files or could not be checked",
             x->path);
        return AFTER_DAMAGE_MS + x->bytes / BYTES_A_MS_OF_REST;
    }
    return 0;
}

static void await_deletion(struct fiber *f, void *arg)
{
    struct set_aside *x = arg;
    turn_on_thread(f, measure, x);
    uint64_t wait_ms = LOOK_MS;
    while (wait_ms != 0 && !status_consume(fiber_sleep(f, ms_to_ns(wait_ms)))) {
        wait_ms = look(f, x);
    }
    if (wait_ms == 0) {
        turn_on_thread(f, delete_all, x);
        if (x->error != NULL) {
            LOGE("server", "%s. It is not needed any more, so delete it", x->error->message);
        } else {
            LOGI("server", "\"%s\" was deleted, since the other copies are intact", x->path);
        }
    }
    x->fiber = NULL;
    gate_open(&x->ended);
}

void set_aside_start(struct node *n)
{
    char *path = mem_printf("%s/" SET_ASIDE_FOLDER, n->config->data_dir);
    if (access(path, F_OK) != 0) {
        mem_free(path);
        return;
    }
    struct set_aside *x = n->set_aside = MEM_NEW(struct set_aside);
    x->node = n;
    x->path = path;
    gate_init(&x->ended);
    x->fiber = fiber_spawn(n->loop, FIBER_STACK_SMALL, await_deletion, x);
}

const char *set_aside_path(const struct node *n)
{
    return n->set_aside != NULL && n->set_aside->fiber != NULL ? n->set_aside->path : NULL;
}

void set_aside_stop(struct fiber *f, struct node *n)
{
    struct set_aside *x = n->set_aside;
    if (x == NULL) {
        return;
    }
    if (x->fiber != NULL) {
        fiber_cancel(x->fiber);
    }
    fiber_mask(f);
    (void)status_consume(gate_wait(f, &x->ended));
    fiber_unmask(f);
    status_free(x->error);
    mem_free(x->path);
    mem_free(x);
    n->set_aside = NULL;
}
