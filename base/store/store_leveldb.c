/*
 * The store on LevelDB, by ldb.h; its error texts stop here.
 *
 * In a store that is replayed, a burst of writes goes without the write-ahead log: Raft's log
 * holds the same bytes. Light writes keep it, so that a process that is killed starts where it was.
 * Nothing durable depends on that log, because a synced write to such a store is flushed.
 *
 * The first write that fails closes the store to writing: the tail of the write-ahead log is
 * unknown then, and LevelDB itself would append behind it (only a failed sync stops it). Every
 * later write gets the same error. Reads go on. Damage that a read meets closes the store in the
 * same way: who keeps a replica in it learns so at the next write, and must not go on as one.
 * In a store that makes holes, damage in a table does not get this far (ldb_damage.h).
 */
#include "base/check.h"
#include "base/disk/space.h"
#include "base/disk/watch.h"
#include "base/failpoint.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "base/store/holes.h"
#include "base/store/inspect.h"
#include "base/store/scrub.h"
#include "base/store/sizes.h"
#include "files/disk_read.h"
#include "files/fs.h"
#include "ldb.h"
#include "ldb_batch.h"
#include "ldb_env.h"
#include "ldb_levels.h"
#include "ldb_stage.h"
#include "store_inspection.h"
#include "store_internal.h"
#include "store_list.h"
#include "store_range_ops.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define REBUILD_HINT                                                                               \
    "Put an intact copy back. Or let the node join with an empty directory and an unused node.id " \
    "(cluster.join). If no other node has its data, restore a backup or see sherdd --salvage."
#define WRITE_BUFFER_DEFAULT ((size_t)16 << 20)
#define CACHE_DEFAULT ((size_t)32 << 20)
#define OPEN_FILES_AMPLE 1000 /* with fewer, none are spared for the removal of files */
#define OPEN_FILES_MAX (1 << 24)

struct store_ldb {
    struct store base;
    struct ldb *db;
    struct ldb_env *env;
    struct store_inspection *inspection;
    char *path;
    struct store_entry entry;
    bool is_replayed, has_filters;
    struct metric *given_bytes; /* or NULL */
    struct status *failure;     /* atomic: of the first failed write, or NULL */
};

struct ldb_batch {
    struct store_batch base;
    struct ldb_changes changes;
};

struct ldb_iter {
    struct store_cursor cursor;
    struct ldb_cursor *it;
    struct store_ldb *store;
};

static const struct store_ops ldb_ops;

static struct store_ldb *of(struct store *s)
{
    return CONTAINER_OF(s, struct store_ldb, base);
}

static struct ldb_cursor *iter_of(const struct store_iter *it)
{
    return ((const struct ldb_iter *)it)->it;
}

static bool is_corruption(const char *err)
{
    return strncmp(err, "Corruption", strlen("Corruption")) == 0;
}

/* Takes LevelDB's error text. */
static struct status *status_take(const char *path, char *err)
{
    struct status *st;
    for (char *p = err; *p != '\0'; p++) { /* it may quote a damaged file */
        *p = *p < ' ' || *p > '~' ? '?' : *p;
    }
    if (is_corruption(err)) {
        st =
            status_hint(status_new(CORRUPT, "damaged data in \"%s\": %s", path, err), REBUILD_HINT);
    } else if (strstr(err, strerror(ENOSPC)) != NULL || strstr(err, strerror(EDQUOT)) != NULL) {
        st = status_hint(status_sql(LIMIT, "53100", "no space left in \"%s\": %s", path, err),
                         "Free some space on its file system and start the server again.");
    } else {
        st = status_new(IO, "the store \"%s\" failed: %s", path, err);
        if (strstr(err, strerror(EACCES)) != NULL || strstr(err, strerror(EROFS)) != NULL) {
            st = status_hint(st, "The server's user must own the directory and all files in it, "
                                 "and its file system must be writable.");
        }
    }
    mem_free(err);
    return st;
}

/* The first failure stays. */
static void close_writes(struct store_ldb *s, const struct status *st)
{
    struct status *kept = status_copy(st);
    struct status *none = NULL;
    if (!__atomic_compare_exchange_n(&s->failure, &none, kept, false, __ATOMIC_ACQ_REL,
                                     __ATOMIC_RELAXED)) {
        status_free(kept);
    }
}

/* Of a read. Takes LevelDB's error text. */
static struct status *read_failed(struct store_ldb *s, char *err)
{
    struct status *st = status_take(s->path, err);
    if (st->code == STATUS_CORRUPT) {
        close_writes(s, st);
    }
    return st;
}

static struct status *open_error(const char *path, char *err)
{
    if (strstr(err, "IO error: lock ") == err) {
        if (strstr(err, strerror(EACCES)) == NULL && strstr(err, strerror(ENOSPC)) == NULL) {
            mem_free(err);
            return status_hint(status_sql(INVALID, "55006", "the directory \"%s\" is in use", path),
                               "Another server runs on it: stop that one, or set another "
                               "storage.data_dir.");
        }
    }
    return status_wrap(status_take(path, err), "could not open a store");
}

static struct metric *counter(const struct store_options *o, const char *to)
{
    if (o->name == NULL) {
        return NULL;
    }
    char *labels = mem_printf("store=\"%s\",to=\"%s\"", o->name, to);
    struct metric *m =
        metric_counter("sherd_store_written_bytes_total", labels,
                       "Bytes given to a store, and written to its log and its tables");
    mem_free(labels);
    return m;
}

/* The two stores share a fifth of the limit: base/net/descriptors.h. */
static size_t descriptors(const struct store_options *o)
{
    struct rlimit r;
    size_t parts = o->file_sharers > 1 ? 10 * (size_t)o->file_sharers : 10;
    size_t count = getrlimit(RLIMIT_NOFILE, &r) == 0 ? r.rlim_cur / parts : OPEN_FILES_AMPLE;
    return count < OPEN_FILES_MAX ? count : OPEN_FILES_MAX;
}

static size_t spare_descriptors(const struct store_options *o)
{
    return descriptors(o) >= OPEN_FILES_AMPLE + LDB_ENV_DESCRIPTORS ? LDB_ENV_DESCRIPTORS : 0;
}

static struct ldb_options options_of(const struct store_options *o)
{
    return (struct ldb_options){
        .write_buffer_bytes = o->write_buffer_bytes ? o->write_buffer_bytes : WRITE_BUFFER_DEFAULT,
        .cache_bytes = o->cache_bytes ? o->cache_bytes : CACHE_DEFAULT,
        .open_files = (int)(descriptors(o) - spare_descriptors(o)),
        .bloom = o->bloom,
        .create = !o->must_exist,
        .paranoid = o->paranoid,
        .has_peers = o->has_peers,
    };
}

static struct status *with_inspection_hint(struct status *st)
{
    return strstr(st->message, strerror(EACCES)) != NULL
               ? status_hint(st, "The server's user must own all files in the data directory. If "
                                 "sherdd was run as root, correct that with chown -R.")
               : status_hint(st, REBUILD_HINT);
}

static bool is_locked(const char *path)
{
    SCOPED_ARENA(a);
    struct flock lock = {.l_type = F_WRLCK};
    int fd = shortage_open(arena_printf(a, "%s/LOCK", path), O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    bool is_held = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    close(fd);
    return is_held;
}

struct status *store_inspect(const char *path, const struct store_options *options,
                             uint64_t *out_flush_number)
{
    struct store_inspection *x = store_inspection_create(path, options);
    bool is_in_use = is_locked(path); /* Its files change, and opening it will say so. */
    struct status *st = is_in_use || store_inspection_run(x) ? NULL : store_inspection_error(x);
    if (out_flush_number != NULL) {
        *out_flush_number = is_in_use ? UINT64_MAX : store_inspection_log_number(x);
    }
    store_inspection_destroy(x);
    return st != NULL ? with_inspection_hint(st) : NULL;
}

static struct status *open_db(struct store_ldb *s, const struct store_options *o)
{
    struct ldb_options options = options_of(o);
    struct ldb_env_options env = {.write_buffer_bytes = options.write_buffer_bytes,
                                  .open_files = (size_t)options.open_files,
                                  .has_spare_descriptors = spare_descriptors(o) != 0,
                                  .is_synced = o->synced,
                                  .is_replayed = o->replayed,
                                  .mirror = o->mirror,
                                  .log_bytes = counter(o, "log"),
                                  .table_bytes = counter(o, "tables")};
    options.env = s->env = ldb_env_create(s->path, &env);
    options.holes = s->base.holes;
    options.inspection = s->inspection = store_inspection_create(s->path, o);
    store_inspection_repair_with(s->inspection, ldb_env_mirror(s->env));
    char *err = ldb_open(s->path, &options, &s->db);
    struct status *st = store_inspection_error(s->inspection);
    if (st != NULL) {
        mem_free(err);
        return st->code == STATUS_LIMIT ? st : with_inspection_hint(st);
    }
    if (err != NULL) {
        return open_error(s->path, err);
    }
    store_inspection_opened(s->inspection);
    return NULL;
}

static void free_parts(struct store_ldb *s)
{
    ldb_env_close(s->env, s->db);
    store_inspection_destroy(s->inspection);
    hole_list_destroy(s->base.holes);
    status_free(s->failure);
    mem_free(s->path);
    mem_free(s);
}

struct status *store_leveldb_open(const char *path, const struct store_options *options,
                                  struct store **out_store)
{
    static const struct store_options defaults;
    const struct store_options *o = options == NULL ? &defaults : options;
    if (path[0] == '\0') {
        return status_new(INVALID, "the path of a store is empty");
    }
    if (!o->must_exist) {
        TRY(fs_make_dirs(path));
    }
    struct store_ldb *s = MEM_NEW(struct store_ldb);
    s->base.ops = &ldb_ops;
    s->base.holes = hole_list_create();
    s->path = mem_strdup(path);
    s->is_replayed = o->replayed;
    s->has_filters = o->bloom;
    s->given_bytes = counter(o, "store");
    if (o->makes_holes) {
        store_allow_holes(&s->base);
    }
    disk_read_add_metrics();
    struct status *st = open_db(s, o);
    if (st != NULL) {
        free_parts(s);
        return st;
    }
    s->base.map = ldb_env_map(s->env);
    s->base.db = s->db;
    s->base.env = s->env;
    s->base.shape = ldb_env_shape(s->env);
    store_set_whole_files_bytes(&s->base, store_whole_files_bytes(&s->base));
    s->base.cache = ldb_cache_of(s->db);
    store_list_add(&s->entry, &s->base, s->path);
    *out_store = &s->base;
    return NULL;
}

static void ldb_close(struct store *base)
{
    store_list_remove(&of(base)->entry);
    free_parts(of(base));
}

static struct status *ldb_get(struct store *base, const struct store_snapshot *snap,
                              struct slice key, struct buf *out, bool *out_found)
{
    buf_clear(out);
    char *err = ldb_read(of(base)->db, snap, key, out, out_found);
    return err == NULL ? NULL : read_failed(of(base), err);
}

static struct status *ldb_get_many(struct store *base, const struct slice *keys, size_t count,
                                   store_found_fn found, void *ctx)
{
    char *err = ldb_read_many(of(base)->db, keys, count, found, ctx);
    return err == NULL ? NULL : read_failed(of(base), err);
}

static void ldb_warm(struct store *base, const struct store_need *need, enum disk_mode pass)
{
    ldb_read_early(of(base)->db, need, pass);
}

static struct store_batch *ldb_batch_create(struct store *base)
{
    (void)base;
    struct ldb_batch *b = MEM_NEW(struct ldb_batch);
    b->base.ops = &ldb_ops;
    return &b->base;
}

static void ldb_batch_destroy(struct store_batch *base)
{
    struct ldb_batch *b = (struct ldb_batch *)base;
    ldb_changes_deinit(&b->changes);
    mem_free(b);
}

static void ldb_batch_clear(struct store_batch *base)
{
    ldb_changes_clear(&((struct ldb_batch *)base)->changes);
}

static void ldb_batch_put(struct store_batch *base, struct slice key, struct slice value)
{
    ldb_changes_put(&((struct ldb_batch *)base)->changes, key, value);
}

static void ldb_batch_delete(struct store_batch *base, struct slice key)
{
    ldb_changes_delete(&((struct ldb_batch *)base)->changes, key);
}

static void ldb_batch_walk(struct store_batch *base, store_change_fn fn, void *ctx)
{
    ldb_changes_walk(&((struct ldb_batch *)base)->changes, fn, ctx);
}

static struct status *earlier_failure(struct store_ldb *s)
{
    const struct status *failure = __atomic_load_n(&s->failure, __ATOMIC_ACQUIRE);
    return failure != NULL ? status_copy(failure) : NULL;
}

/* Takes LevelDB's error text, if there is one. */
static struct status *written(struct store_ldb *s, char *err)
{
    if (err == NULL) {
        return NULL;
    }
    struct status *st = status_take(s->path, err);
    close_writes(s, st);
    return st;
}

static struct status *ldb_write(struct store *base, struct store_batch *batch, bool sync)
{
    struct store_ldb *s = of(base);
    TRY(earlier_failure(s));
    struct disk_wait wait;
    if (sync) {
        disk_wait_begin(&wait, batch->bytes);
        failpoint_delay(FP_DISK_SYNC);
    } else if (s->is_replayed) {
        ldb_env_expect_replayed(s->env, batch->bytes);
    }
    if (s->given_bytes != NULL) {
        metric_add(s->given_bytes, (int64_t)batch->bytes);
    }
    char *err = ldb_env_write(s->env, s->db, &((struct ldb_batch *)batch)->changes, sync);
    if (sync) {
        disk_wait_end(&wait);
    }
    return written(s, err);
}

static struct status *ldb_flush(struct store *base)
{
    struct store_ldb *s = of(base);
    TRY(earlier_failure(s));
    TRY(written(s, ldb_env_make_table(s->env, s->db)));
    return earlier_failure(s);
}

static bool ldb_flush_is_long(struct store *base)
{
    return ldb_env_table_is_long(of(base)->env);
}

static void ldb_hurry(struct store *base, bool is_on)
{
    ldb_env_hurry(of(base)->env, is_on);
}

static bool ldb_is_behind(struct store *base)
{
    return ldb_env_lags(of(base)->env);
}

void store_await_idle(struct store *s)
{
    if (s->ops == &ldb_ops) {
        ldb_await_idle(of(s)->db);
    }
}

static unsigned ldb_pressure(struct store *base)
{
    return ldb_env_pressure(of(base)->env);
}

static uint64_t ldb_flush_number(struct store *base)
{
    return ldb_env_log_number(of(base)->env);
}

static uint64_t ldb_flush_mark(struct store *base)
{
    return ldb_env_memtable(of(base)->env);
}

static bool ldb_has_flushed(struct store *base, uint64_t mark)
{
    return ldb_env_is_table(of(base)->env, mark) &&
           __atomic_load_n(&of(base)->failure, __ATOMIC_ACQUIRE) == NULL;
}

static struct store_snapshot *ldb_snapshot_create(struct store *base)
{
    return ldb_pin(of(base)->db);
}

static void ldb_snapshot_destroy(struct store *base, struct store_snapshot *snap)
{
    ldb_unpin(of(base)->db, snap);
}

static struct store_iter *ldb_iter_create(struct store *base, const struct store_snapshot *snap,
                                          bool is_bulk)
{
    struct store_ldb *s = of(base);
    struct ldb_iter *it = MEM_NEW(struct ldb_iter);
    it->cursor.base.ops = &ldb_ops;
    it->store = s;
    it->it = ldb_cursor_create(s->db, snap, !is_bulk, &it->cursor.base.bounds);
    return &it->cursor.base;
}

static void ldb_iter_destroy(struct store_iter *base)
{
    ldb_cursor_destroy(iter_of(base));
    mem_free(base);
}

static void ldb_iter_seek(struct store_iter *it, struct slice key)
{
    it->is_valid = ldb_cursor_seek(iter_of(it), key, &it->key, &it->value);
}

static void ldb_iter_seek_prev(struct store_iter *it, struct slice key)
{
    it->is_valid = ldb_cursor_seek_below(iter_of(it), key, &it->key, &it->value);
}

static void ldb_iter_next(struct store_iter *it)
{
    it->is_valid = ldb_cursor_next(iter_of(it), &it->key, &it->value);
}

static void ldb_iter_prev(struct store_iter *it)
{
    it->is_valid = ldb_cursor_prev(iter_of(it), &it->key, &it->value);
}

static struct status *ldb_iter_status(struct store_iter *base)
{
    char *err = ldb_cursor_error(iter_of(base));
    return err == NULL ? NULL : read_failed(((struct ldb_iter *)base)->store, err);
}

static uint64_t ldb_free_bytes(struct store *base)
{
    (void)base;
    return space_available(SPACE_GROWING);
}

static uint64_t ldb_approximate_size(struct store *base, struct slice start, struct slice end,
                                     bool is_on_disk)
{
    /* LevelDB has no word for "to the last key". */
    return ldb_range_bytes(of(base)->db, start, end.len ? end : hole_key_above_all(), is_on_disk);
}

static void ldb_compact(struct store *base, struct slice start, struct slice end)
{
    ldb_compact_range(of(base)->db, start, end, NULL, NULL);
}

struct status *store_scrub_tables(struct store *s, struct store_scrub *pass, size_t bytes)
{
    if (s->db == NULL) { /* A store in memory has no tables. */
        pass->is_done |= bytes != 0;
        return NULL;
    }
    char *err = ldb_scrub(s->db, pass, bytes);
    return err == NULL ? NULL : status_take(of(s)->path, err);
}

bool store_awaits_reads(struct store *s)
{
    return s->db != NULL && ldb_awaits_reads(s->db);
}

struct status *store_fill_holes_at_risk(struct store *s)
{
    return s->db != NULL ? written(of(s), ldb_fill_holes_at_risk(s->db)) : NULL;
}

/* ---- base/store/range.h ---- */

static struct status *range_delete(struct store *base, struct slice start, struct slice end)
{
    TRY(earlier_failure(of(base)));
    return written(of(base), ldb_delete_range(of(base)->db, start, end));
}

static struct status *range_patch(struct store *base, struct slice start, struct slice end,
                                  struct store_batch *batch)
{
    struct store_ldb *s = of(base);
    TRY(earlier_failure(s));
    SCOPED_BUF(holes);
    hole_list_encode_range(base->holes, start, end, &holes);
    if (s->given_bytes != NULL) {
        metric_add(s->given_bytes, (int64_t)batch->bytes);
    }
    return written(s, ldb_patch_range(s->db, start, end, &((struct ldb_batch *)batch)->changes,
                                      buf_slice(&holes)));
}

static struct status *record_holes(struct store *base)
{
    return written(of(base), ldb_record_holes(of(base)->db));
}

static bool range_is_hidden(struct store *base, struct slice start, struct slice end)
{
    return ldb_hides(of(base)->db, start, end);
}

static struct status *range_reclaim(struct store *base)
{
    return written(of(base), ldb_reclaim(of(base)->db));
}

static struct status *stage_status(struct store *base, int error)
{
    return error == 0
               ? NULL
               : status_take(of(base)->path, mem_printf("a staged table: %s", strerror(error)));
}

static struct status *stage_table_begin(struct store_stage *stage)
{
    struct store_ldb *s = of(stage->store);
    struct ldb_staged_table *table = NULL;
    int error = ldb_stage_begin(s->env, s->path, stage->id, stage->count, s->has_filters, &table);
    stage->table = table;
    return stage_status(stage->store, error);
}

/* A write that fails is reported when the table is finished. */
static struct status *stage_table_add(struct store_stage *stage, struct slice key,
                                      struct slice value)
{
    ldb_stage_add(stage->table, key, value);
    return NULL;
}

static struct status *stage_table_finish(struct store_stage *stage)
{
    return stage_status(stage->store, ldb_stage_finish(stage->table));
}

static void stage_table_close(struct store_stage *stage)
{
    ldb_stage_close(stage->table);
    stage->table = NULL;
}

static struct status *stage_sync(struct store_stage *stage)
{
    return stage_status(stage->store, ldb_stage_sync_names(of(stage->store)->path, stage->id));
}

static struct status *stage_ingest(struct store *base, uint64_t id, uint32_t count)
{
    struct store_ldb *s = of(base);
    TRY(earlier_failure(s));
    return written(s, ldb_ingest(s->db, s->path, id, count));
}

static bool stage_exists(struct store *base, uint64_t id)
{
    char *folder = ldb_stage_folder(of(base)->path, id);
    bool exists = access(folder, F_OK) == 0;
    mem_free(folder);
    return exists;
}

static struct status *stage_remove(struct store *base, uint64_t id)
{
    return stage_status(base, ldb_stage_remove(of(base)->path, id));
}

static const struct store_range_ops range_ops = {
    .delete_range = range_delete,
    .patch = range_patch,
    .record_holes = record_holes,
    .hides = range_is_hidden,
    .reclaim = range_reclaim,
    .table_begin = stage_table_begin,
    .table_add = stage_table_add,
    .table_finish = stage_table_finish,
    .table_close = stage_table_close,
    .stage_sync = stage_sync,
    .ingest = stage_ingest,
    .has_stage = stage_exists,
    .stage_remove = stage_remove,
};

static const struct store_ops ldb_ops = {
    .close = ldb_close,
    .get = ldb_get,
    .get_many = ldb_get_many,
    .warm = ldb_warm,
    .batch_create = ldb_batch_create,
    .batch_destroy = ldb_batch_destroy,
    .batch_clear = ldb_batch_clear,
    .batch_put = ldb_batch_put,
    .batch_delete = ldb_batch_delete,
    .batch_walk = ldb_batch_walk,
    .write = ldb_write,
    .flush = ldb_flush,
    .flush_is_long = ldb_flush_is_long,
    .hurry = ldb_hurry,
    .is_behind = ldb_is_behind,
    .pressure = ldb_pressure,
    .flush_number = ldb_flush_number,
    .flush_mark = ldb_flush_mark,
    .has_flushed = ldb_has_flushed,
    .snapshot_create = ldb_snapshot_create,
    .snapshot_destroy = ldb_snapshot_destroy,
    .iter_create = ldb_iter_create,
    .iter_destroy = ldb_iter_destroy,
    .iter_seek = ldb_iter_seek,
    .iter_seek_prev = ldb_iter_seek_prev,
    .iter_next = ldb_iter_next,
    .iter_prev = ldb_iter_prev,
    .iter_status = ldb_iter_status,
    .free_bytes = ldb_free_bytes,
    .approximate_size = ldb_approximate_size,
    .compact = ldb_compact,
    .ranges = &range_ops,
};
