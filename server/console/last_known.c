/*
 * See last_known.h. A file is encrypted like those of the stores, and its content is:
 *
 *   u64 cluster id | for each key: bytes key, bytes value | u64 XXH3 of all that
 */
#include "last_known.h"

#include "base/disk/encryption.h"
#include "base/disk/file.h"
#include "base/disk_sync.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "metadata/frozen.h"
#include "metadata/large_catalog.h"
#include "router/console.h"
#include "router/tokens.h"

#define XXH_STATIC_LINKING_ONLY /* for a state on the stack */
#include <xxhash.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define PAUSE_MS 2000         /* between two saves of the pages' file */
#define PAUSE_BYTES_PER_MS 50 /* and longer for a large one, which limits the writes to 50 kB/s */
#define RETRY_MS 10000
#define WRITE_BYTES (256 << 10)

struct saved_file {
    struct last_known *owner;
    enum console_key_use use;
    char *path;
    struct buf loaded; /* its keys and values, from the start until they are decoded */
    bool is_valid;     /* at the start */
    bool is_outdated, has_failed;
    uint64_t checksum; /* of the file as it is on the disk; 0: there is none */
    uint64_t key_id;   /* encryption_key_id() for which that checksum counts */
    struct cond changed;
    struct fiber *fiber; /* NULL: this node does not keep the file */
    struct gate gone;
};

struct last_known {
    struct node *node;
    struct worker *worker;
    struct meta_listener listener;
    struct saved_file logins, pages;
    struct meta_client *meta; /* NULL until it is first needed */
    struct router *router;
    bool is_released;
};

/* ---- on the worker ---- */

struct transfer {
    const char *folder, *path;
    struct buf content;
    const struct omap *snapshot; /* If not NULL, its keys for the pages follow the content. */
    uint64_t checksum;           /* of the file, before and after */
    size_t size;
    bool must_sync, has_old_key;
    int error; /* errno, or 0 */
};

static void read_file(void *arg)
{
    struct transfer *t = arg;
    struct disk_file *in = NULL;
    if (disk_file_open(t->path, &in) != 0) {
        return;
    }
    size_t size = disk_file_size(in);
    if (size > 0 && disk_file_read(in, 0, size, buf_extend(&t->content, size)) != 0) {
        buf_clear(&t->content);
    }
    t->has_old_key = disk_file_is_outdated(in);
    (void)disk_file_close(in);
}

struct collection {
    enum console_key_use use;
    struct buf *out;
};

static bool collect(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    const struct collection *c = ctx;
    if (console_key_use(key) == c->use) {
        buf_put_bytes(c->out, key);
        buf_put_bytes(c->out, value);
    }
    return true;
}

struct output {
    XXH3_state_t hash;
    struct collection pending;
    size_t size;
    struct disk_file *file;
    int error;
};

static bool flush(struct output *o)
{
    struct buf *bytes = o->pending.out;
    (void)XXH3_64bits_update(&o->hash, bytes->data, bytes->len);
    o->error = o->file != NULL ? disk_file_append(o->file, bytes->data, bytes->len) : 0;
    o->size += bytes->len;
    buf_clear(bytes);
    return o->error == 0;
}

static bool write_key(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    struct output *o = ctx;
    collect(&o->pending, key, value, revision);
    return o->pending.out->len < WRITE_BYTES || flush(o);
}

/* Writes in steps, since the file has all tables. With NULL it only computes the checksum and the size. */
static bool write_content(struct transfer *t, struct disk_file *file)
{
    SCOPED_BUF(bytes);
    struct output o = {.pending = {CONSOLE_KEY_PAGES, &bytes}, .file = file};
    (void)XXH3_64bits_reset(&o.hash);
    buf_put_slice(&bytes, buf_slice(&t->content));
    if (t->snapshot != NULL) {
        meta_snapshot_scan(t->snapshot, write_key, &o);
    }
    flush(&o);
    t->checksum = XXH3_64bits_digest(&o.hash);
    t->size = o.size;
    buf_put_u64(&bytes, t->checksum);
    flush(&o);
    t->error = o.error;
    return o.error == 0;
}

static void replace_file(void *arg)
{
    struct transfer *t = arg;
    uint64_t present = t->checksum;
    if (write_content(t, NULL) && t->checksum == present) {
        return;
    }
    char *temp = mem_printf("%s.new", t->path);
    struct disk_file *out = NULL;
    t->error = disk_file_create(temp, 0, &out);
    if (out == NULL || fchmod(disk_file_fd(out), 0600) != 0 || !write_content(t, out) ||
        (t->must_sync && fsync(disk_file_fd(out)) != 0) || shortage_rename(temp, t->path) != 0) {
        t->error = t->error != 0 ? t->error : errno;
        (void)unlink(temp);
        (void)unlink(t->path);
    }
    if (out != NULL) {
        (void)disk_file_close(out);
    }
    int folder =
        t->must_sync ? shortage_open(t->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0) : -1;
    if (folder >= 0) {
        t->error = fsync(folder) != 0 && t->error == 0 ? errno : t->error;
        close(folder);
    }
    mem_free(temp);
}

/* ---- saving ---- */

/* Returns how long to pause before the next save. */
static uint64_t save(struct fiber *f, struct saved_file *file)
{
    SCOPED_ARENA(a);
    struct node *n = file->owner->node;
    bool is_logins = file->use == CONSOLE_KEY_LOGINS;
    struct transfer t = {.folder = n->config->data_dir,
                         .path = file->path,
                         .checksum = file->checksum,
                         .must_sync = is_logins && disk_sync_is_on()};
    file->is_outdated = false;
    buf_put_u64(&t.content, n->identity.cluster_id);
    struct collection wanted = {file->use, &t.content};
    if (is_logins) { /* It is saved at once after each new database. */
        console_scan_logins(n->meta, collect, &wanted);
    } else {
        t.snapshot = meta_snapshot(n->meta, a);
    }
    fiber_run_on(f, file->owner->worker, replace_file, &t);
    uint64_t pause_ms = is_logins ? 0 : PAUSE_MS + t.size / PAUSE_BYTES_PER_MS;
    buf_deinit(&t.content);
    if (t.error != 0 && !file->has_failed) {
        LOGW("console", "cannot write \"%s\", which a start without a majority needs: %s",
             file->path, strerror(t.error));
    }
    file->has_failed = t.error != 0;
    file->is_outdated |= file->has_failed;
    file->checksum = file->has_failed ? 0 : t.checksum;
    return file->has_failed ? pause_ms + RETRY_MS : pause_ms;
}

/* It also returns now and then on an encrypted node, whose key may have been rotated. */
static struct status *await_change(struct fiber *f, struct saved_file *file)
{
    const struct node *n = file->owner->node;
    if (n->config->key_file == NULL) {
        return cond_wait(f, &file->changed);
    }
    fiber_set_deadline(f, loop_now_ns(n->loop) + ms_to_ns(PAUSE_MS));
    status_consume(cond_wait(f, &file->changed));
    fiber_set_deadline(f, 0);
    return fiber_check(f);
}

static void keep_saved(struct fiber *f, void *arg)
{
    struct saved_file *file = arg;
    struct meta_client *meta = file->owner->node->meta;
    struct status *st = meta_wait_ready(f, meta);
    while (st == NULL) {
        if (file->key_id != encryption_key_id()) {
            file->key_id = encryption_key_id();
            file->checksum = 0;
            file->is_outdated = true;
        }
        st = file->is_outdated ? fiber_sleep(f, ms_to_ns(save(f, file))) : await_change(f, file);
    }
    status_free(st);
    if (file->is_outdated && meta_is_ready(meta)) {
        fiber_mask(f);
        (void)save(f, file);
        fiber_unmask(f);
    }
    gate_open(&file->gone);
}

static void changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)value;
    (void)deleted;
    struct last_known *k = CONTAINER_OF(l, struct last_known, listener);
    enum console_key_use use = console_key_use(key);
    if (use != CONSOLE_KEY_UNUSED) {
        struct saved_file *file = use == CONSOLE_KEY_LOGINS ? &k->logins : &k->pages;
        file->is_outdated = true;
        cond_signal(&file->changed);
    }
}

/* ---- life ---- */

static void load(struct fiber *f, struct saved_file *file)
{
    struct transfer t = {.path = file->path};
    fiber_run_on(f, file->owner->worker, read_file, &t);
    size_t len = t.content.len;
    file->is_valid = len >= 16 &&
                     get_u64(t.content.data) == file->owner->node->identity.cluster_id &&
                     get_u64(t.content.data + len - 8) == XXH3_64bits(t.content.data, len - 8);
    if (file->is_valid) {
        file->checksum = t.has_old_key ? 0 : get_u64(t.content.data + len - 8);
        buf_put(&file->loaded, t.content.data + 8, len - 16);
    }
    buf_deinit(&t.content);
}

static void open_file(struct fiber *f, struct last_known *k, struct saved_file *file,
                      enum console_key_use use, const char *name)
{
    *file = (struct saved_file){.owner = k,
                                .use = use,
                                .path = mem_printf("%s/%s", k->node->config->data_dir, name),
                                .key_id = encryption_key_id(),
                                .is_outdated = true};
    cond_init(&file->changed);
    gate_init(&file->gone);
    if (use == CONSOLE_KEY_LOGINS && !k->node->config->role_router) {
        (void)unlink(file->path); /* The node may have been a router before. */
        return;
    }
    load(f, file);
    file->fiber = fiber_spawn(k->node->loop, FIBER_STACK_SMALL, keep_saved, file);
}

struct last_known *last_known_start(struct fiber *f, struct node *n, struct worker *worker)
{
    struct last_known *k = MEM_NEW(struct last_known);
    k->node = n;
    k->worker = worker;
    open_file(f, k, &k->logins, CONSOLE_KEY_LOGINS, "last_logins");
    open_file(f, k, &k->pages, CONSOLE_KEY_PAGES, "last_map");
    k->logins.is_outdated = k->pages.is_outdated = true; /* Nobody has listened so far. */
    cond_signal(&k->logins.changed);
    cond_signal(&k->pages.changed);
    k->listener = (struct meta_listener){.prefix = slice_str(""), .changed = changed};
    meta_listen(n->meta, &k->listener);
    return k;
}

static void close_file(struct fiber *f, struct saved_file *file)
{
    if (file->fiber != NULL && !file->gone.is_open) {
        fiber_cancel(file->fiber);
        fiber_mask(f);
        status_free(gate_wait(f, &file->gone));
        fiber_unmask(f);
    }
    mem_free(file->path);
}

void last_known_stop(struct fiber *f, struct last_known *k)
{
    meta_unlisten(&k->listener);
    close_file(f, &k->logins);
    close_file(f, &k->pages);
    last_known_release(f, k);
    mem_free(k);
}

/* ---- reading ---- */

static void decode(struct saved_file *file, struct meta_client *meta)
{
    struct reader r;
    reader_init(&r, buf_slice(&file->loaded));
    while (reader_left(&r) > 0) {
        struct slice key = read_bytes(&r);
        meta_frozen_put(meta, key, read_bytes(&r));
    }
    buf_deinit(&file->loaded);
}

struct meta_client *last_known_meta(struct last_known *k)
{
    if (k->meta == NULL && !k->is_released) {
        k->meta = meta_frozen_create(k->node->rpc);
        decode(&k->logins, k->meta);
        decode(&k->pages, k->meta);
    }
    return k->meta;
}

struct router *last_known_router(struct last_known *k)
{
    const struct node *n = k->node;
    if (k->router == NULL && !k->is_released && k->logins.is_valid) {
        k->router = console_standby_create(&(struct router_options){.rpc = n->rpc,
                                                                    .meta = last_known_meta(k),
                                                                    .node_id = n->identity.node_id,
                                                                    .config = n->config,
                                                                    .audit = n->audit});
        router_take_password(k->router, n->config);
    }
    return k->router;
}

void last_known_release(struct fiber *f, struct last_known *k)
{
    k->is_released = true;
    console_standby_destroy(k->router);
    meta_client_destroy(f, k->meta);
    k->router = NULL;
    k->meta = NULL;
    buf_deinit(&k->logins.loaded);
    buf_deinit(&k->pages.loaded);
}

void last_known_follow_config(struct last_known *k, const struct config *c)
{
    if (k->router != NULL && c != NULL) {
        router_take_password(k->router, c);
    }
    if (k->router != NULL) {
        issuers_follow_config(k->router);
    }
}
