/*
 * See base/temp.h. All calls to the file system run on the space's one worker, also close(), which
 * takes long for a large file. So all files can be made under one name, which is removed at once.
 *
 * With encryption at rest, each file has a random key that is never stored. A write that has failed
 * may be followed by another at the same offset, so the checksum of an extent serves as its nonce.
 */
#include "base/temp.h"

#include "base/buf.h"
#include "base/catalog_memory.h"
#include "base/disk/space.h"
#include "base/loop/time_use.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/net/descriptors.h"
#include "keyring.h"
#include "memory/account_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <xxhash.h>

/* When memory is short, a share is this many times smaller. */
enum { SHORT_SHARE_DIVISOR = 8 };
enum { SIM_TRANSFER_NS = 200000 };

/* One write or read. */
struct transfer {
    struct temp_file *file;
    struct temp_extent extent;
    const uint8_t *from; /* a write */
    uint8_t *to;         /* a read */
    int error;           /* an errno */
};

struct temp_space {
    void (*transfer)(struct fiber *f, struct transfer *x);
    void (*release)(struct temp_file *t);
    struct worker *worker;
    char *path;
    uint64_t free_bytes; /* simulated */
    struct metric *m_files, *m_written, *m_held;
};

struct temp_file {
    struct temp_space *space;
    struct account *owner;
    uint64_t size;
    int fd; /* -1 before the first write */
    struct cipher_key key;
    struct job closing;
    struct buf content; /* simulated */
};

/* ---- on a disk ---- */

static int disk_make_room(struct temp_file *t, size_t size)
{
    if (t->fd < 0) {
        if (keyring_is_wanted()) {
            cipher_random(&t->key, sizeof(t->key));
        }
        t->fd = open(t->space->path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (t->fd < 0 || unlink(t->space->path) != 0) {
            return errno;
        }
        if ((size_t)t->fd >= descriptors_ceiling(DESCRIPTORS_FOR_SERVICES)) {
            close(t->fd);
            t->fd = -1;
            return EMFILE;
        }
    }
    return space_available(SPACE_TEMPORARY) < size ? ENOSPC : 0;
}

static void copy_extent(struct transfer *x, const uint8_t *from)
{
    for (size_t done = 0; x->error == 0 && done < x->extent.size;) {
        size_t left = x->extent.size - done;
        off_t at = (off_t)(x->extent.offset + done);
        ssize_t n = x->to == NULL ? pwrite(x->file->fd, from + done, left, at)
                                  : pread(x->file->fd, x->to + done, left, at);
        if (n > 0) {
            done += (size_t)n;
        } else if (n == 0 || errno != EINTR) {
            x->error = n == 0 ? EIO : errno;
        }
    }
}

static void apply_cipher(const struct transfer *x, const uint8_t *in, uint8_t *out)
{
    cipher_stream(&x->file->key, x->extent.checksum, x->extent.offset,
                  slice_make(in, x->extent.size), out);
}

static void disk_transfer_run(void *arg)
{
    struct transfer *x = arg;
    x->error = x->to == NULL ? disk_make_room(x->file, x->extent.size) : 0;
    if (!keyring_is_wanted()) {
        copy_extent(x, x->from);
    } else if (x->to != NULL) {
        copy_extent(x, NULL);
        apply_cipher(x, x->to, x->to);
    } else {
        uint8_t *encrypted = mem_alloc(x->extent.size);
        apply_cipher(x, x->from, encrypted);
        copy_extent(x, encrypted);
        mem_free(encrypted);
    }
}

static void disk_transfer(struct fiber *f, struct transfer *x)
{
    WAITS_FOR(f, TIME_DISK, 0);
    fiber_run_on(f, x->file->space->worker, disk_transfer_run, x);
}

static void disk_release_run(struct job *j)
{
    const struct temp_file *t = CONTAINER_OF(j, struct temp_file, closing);
    if (t->fd >= 0) {
        close(t->fd);
    }
}

static void disk_release_done(struct job *j)
{
    mem_free(CONTAINER_OF(j, struct temp_file, closing));
}

static void disk_release(struct temp_file *t)
{
    t->closing = (struct job){.run = disk_release_run, .done = disk_release_done};
    worker_submit(t->space->worker, &t->closing);
}

/* ---- simulated ---- */

static void sim_transfer(struct fiber *f, struct transfer *x)
{
    if (f != NULL) {
        status_free(fiber_sleep(f, SIM_TRANSFER_NS)); /* the caller looks for a cancel */
    }
    struct temp_file *t = x->file;
    if (x->to != NULL) {
        memcpy(x->to, t->content.data + x->extent.offset, x->extent.size);
    } else if (x->extent.size > t->space->free_bytes) {
        x->error = ENOSPC;
    } else {
        t->space->free_bytes -= x->extent.size;
        buf_put(&t->content, x->from, x->extent.size);
    }
}

static void sim_release(struct temp_file *t)
{
    t->space->free_bytes += t->size;
    buf_deinit(&t->content);
    mem_free(t);
}

/* ---- spaces ---- */

static struct temp_space *space_new(void)
{
    struct temp_space *s = MEM_NEW(struct temp_space);
    s->m_files = metric_counter("sherd_temp_files_total", NULL, "Temporary files created");
    s->m_written =
        metric_counter("sherd_temp_written_bytes_total", NULL, "bytes written to temporary files");
    s->m_held = metric_gauge("sherd_temp_bytes", NULL, "size of the temporary files that are open");
    return s;
}

struct temp_space *temp_space_create(struct loop *l, const char *dir)
{
    struct temp_space *s = space_new();
    s->transfer = disk_transfer;
    s->release = disk_release;
    s->worker = worker_create(l, "temp");
    s->path = loop_index(l) == 0 ? mem_printf("%s/temp", dir)
                                 : mem_printf("%s/temp.%u", dir, loop_index(l));
    (void)unlink(s->path); /* left empty by a crash; if it stays, the first write tells */
    return s;
}

struct temp_space *temp_space_create_sim(uint64_t size_bytes)
{
    struct temp_space *s = space_new();
    s->transfer = sim_transfer;
    s->release = sim_release;
    s->free_bytes = size_bytes;
    return s;
}

void temp_space_destroy(struct temp_space *s)
{
    if (s == NULL) {
        return;
    }
    if (s->worker != NULL) {
        worker_destroy(s->worker);
    }
    mem_free(s->path);
    mem_free(s);
}

/* ---- owners ---- */

void temp_allow(struct account *a, struct temp_space *s, size_t share_bytes, uint64_t limit_bytes)
{
    a->temp.space = limit_bytes > 0 ? s : NULL;
    a->temp.share = share_bytes;
    a->temp.limit = limit_bytes;
}

struct account *temp_owner(void)
{
    struct account *a = account_running;
    while (a != NULL && a->temp.space == NULL) {
        a = a->parent;
    }
    return a;
}

size_t temp_share(const struct account *owner)
{
    return owner->temp.share;
}

uint64_t temp_limit(const struct account *owner)
{
    return owner->temp.limit;
}

bool temp_is_due(const struct account *owner, size_t held_bytes)
{
    if (held_bytes <= owner->temp.share / SHORT_SHARE_DIVISOR) {
        return false;
    }
    return held_bytes > owner->temp.share ||
           (owner->limit != 0 && owner->used > owner->limit / 2) ||
           (mem_limit() != 0 && mem_used() + catalog_memory_reserved() > mem_limit() / 4 * 3);
}

uint64_t temp_written(const struct account *owner)
{
    return owner != NULL ? owner->temp.written : 0;
}

struct temp_usage temp_usage(const struct account *owner)
{
    return (struct temp_usage){owner->temp.used, owner->temp.written, owner->temp.read};
}

/* ---- files ---- */

struct temp_file *temp_file_create(struct account *owner)
{
    struct temp_file *t = MEM_NEW(struct temp_file);
    t->space = owner->temp.space;
    t->owner = account_ref(owner);
    t->fd = -1;
    metric_add(t->space->m_files, 1);
    return t;
}

void temp_file_destroy(struct temp_file *t)
{
    if (t == NULL) {
        return;
    }
    t->owner->temp.used -= t->size;
    account_unref(t->owner);
    metric_add(t->space->m_held, -(int64_t)t->size);
    t->space->release(t);
}

static struct status *write_error(int error)
{
    if (error == ENOSPC || error == EDQUOT) {
        return status_hint(
            status_sql(LIMIT, "53100", "could not write to a temporary file: the disk is full"),
            "Temporary files leave twice the node's reserve (storage.reserve_mb) free. Work on "
            "fewer "
            "rows at a time, or make room where storage.data_dir is.");
    }
    return status_new(IO, "could not write to a temporary file: %s", strerror(error));
}

struct status *temp_file_append(struct fiber *f, struct temp_file *t, struct slice bytes,
                                struct temp_extent *out)
{
    struct temp_quota *q = &t->owner->temp;
    if (q->used + bytes.len > q->limit) {
        return status_hint(status_sql(LIMIT, "53400",
                                      "temporary files exceed the limit of a session (%llu MB)",
                                      (unsigned long long)(q->limit >> 20)),
                           "Work on fewer rows at a time, or raise sql.session_temp_mb.");
    }
    struct transfer x = {.file = t,
                         .extent = {t->size, bytes.len, XXH3_64bits(bytes.data, bytes.len)},
                         .from = bytes.data};
    t->space->transfer(f, &x);
    if (x.error != 0) {
        return write_error(x.error);
    }
    t->size += bytes.len;
    q->used += bytes.len;
    q->written += bytes.len;
    metric_add(t->space->m_written, (int64_t)bytes.len);
    metric_add(t->space->m_held, (int64_t)bytes.len);
    *out = x.extent;
    return f != NULL ? fiber_check(f) : NULL;
}

struct status *temp_file_read(struct fiber *f, struct temp_file *t, const struct temp_extent *e,
                              uint8_t *out_bytes)
{
    struct transfer x = {.file = t, .extent = *e, .to = out_bytes};
    t->space->transfer(f, &x);
    if (x.error != 0) {
        return status_new(IO, "could not read from a temporary file: %s", strerror(x.error));
    }
    t->owner->temp.read += e->size;
    if (XXH3_64bits(out_bytes, e->size) != e->checksum) {
        return status_new(CORRUPT, "a temporary file is damaged at byte %llu",
                          (unsigned long long)e->offset);
    }
    return f != NULL ? fiber_check(f) : NULL;
}
