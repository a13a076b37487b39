/*
 * Brings the files of all stores in a data directory under the newest data key (base/disk/encryption.h).
 *
 * A finished file never changes, so it is converted behind LevelDB's back: an equal copy takes its name
 * and its readers. That writes each byte once, and also reaches stores that are not open. A log or a
 * manifest that is still being written is ended by a flush of its store instead.
 *
 * A pass lists the outdated files and copies them. Passes are repeated until one finds nothing. No
 * progress is stored: the headers of the files tell it.
 */
#include "base/buggify.h"
#include "base/disk/encryption.h"
#include "base/disk/file.h"
#include "base/disk/space.h"
#include "base/disk_sync.h"
#include "base/files/shortage.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/store/all.h"
#include "base/store/mirror.h"
#include "files/fs.h"
#include "files/keyring.h"
#include "store_internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPY_NAME "converting"
enum { STEP_BYTES = 1 << 20, FOLDER_DEPTH_MAX = 4 };

struct outdated {
    struct list link;
    char *dir, *path;
    uint64_t bytes; /* that are left to copy */
};

struct conversion {
    char *data_dir;
    struct list files; /* the first one is being copied, or is the next */
    uint64_t left_bytes;
    bool has_copied; /* in this pass */
    struct disk_file *from, *to;
    char *copy_path;
    struct space_claim claim; /* for the copy */
    uint8_t *buffer;
};

static struct status *file_error(const char *what, const char *path, int error)
{
    return status_new(IO, "could not %s \"%s\": %s", what, path, strerror(error));
}

/* ---- the files of a data directory ---- */

typedef struct status *(*visit_fn)(void *ctx, const char *dir, const char *name, const char *path);

static bool is_numbered(const char *name, const char *suffix)
{
    size_t digits = strspn(name, "0123456789");
    return digits > 0 && strcmp(name + digits, suffix) == 0;
}

static bool is_table(const char *name)
{
    return is_numbered(name, ".ldb") || is_numbered(name, ".sst") ||
           is_numbered(name, "-ldb" MIRROR_SUFFIX);
}

static bool is_log_or_manifest(const char *name)
{
    return is_numbered(name, ".log") || strcmp(name, "CURRENT") == 0 ||
           is_numbered(name, "-log" MIRROR_SUFFIX) || strcmp(name, "CURRENT" MIRROR_SUFFIX) == 0 ||
           slice_has_prefix(slice_str(name), slice_str("MANIFEST-"));
}

/* Whatever else an operator keeps in the data directory is left alone. */
static bool is_folder_of_stores(const char *name)
{
    return strcmp(name, "raft") == 0 || strcmp(name, "state") == 0 ||
           slice_has_prefix(slice_str(name), slice_str("state.unused")) ||
           strcmp(name, "diverged") == 0 || strcmp(name, MIRROR_FOLDER) == 0 ||
           strcmp(name, "set-aside") == 0 ||
           (slice_has_prefix(slice_str(name), slice_str("state.")) &&
            is_numbered(name + strlen("state."), ""));
}

static bool is_folder(const struct dirent *e, const char *path)
{
    struct stat info;
    return e->d_type != DT_REG && stat(path, &info) == 0 && S_ISDIR(info.st_mode);
}

/* A listing that ends early would give up a key that files still need. */
static const struct dirent *next_entry(DIR *d, const char *dir, struct status **out_error)
{
    errno = 0;
    const struct dirent *e = readdir(d);
    *out_error = e == NULL && errno != 0 ? file_error("read", dir, errno) : NULL;
    return e;
}

/* The folders come before the files. A staged table gets its name in the store before it loses that in
 * its stage, so in this order the walk meets at least one of the two. */
/* NOLINTNEXTLINE(misc-no-recursion): FOLDER_DEPTH_MAX ends it. */
static struct status *walk(const char *dir, int depth, visit_fn visit, void *ctx)
{
    DIR *d = shortage_opendir(dir);
    if (d == NULL) {
        return errno == ENOENT ? NULL : file_error("read", dir, errno);
    }
    struct status *st = NULL;
    for (int takes_files = 0; takes_files < 2; takes_files++) {
        rewinddir(d);
        for (const struct dirent *e; st == NULL && (e = next_entry(d, dir, &st)) != NULL;) {
            if (e->d_name[0] == '.' || strcmp(e->d_name, "lost+found") == 0 ||
                (depth == 0 && !is_folder_of_stores(e->d_name))) {
                continue;
            }
            char *path = mem_printf("%s/%s", dir, e->d_name);
            if (!is_folder(e, path)) {
                st = takes_files ? visit(ctx, dir, e->d_name, path) : NULL;
            } else if (!takes_files && depth < FOLDER_DEPTH_MAX) {
                st = walk(path, depth + 1, visit, ctx);
            }
            mem_free(path);
        }
    }
    closedir(d);
    return st;
}

/* ---- opening and rotating ---- */

/* Each start and each rotation begins logs and manifests, so these files have the newest key in use. */
static struct status *check_key(void *data_dir, const char *dir, const char *name, const char *path)
{
    (void)dir;
    struct disk_file *f = NULL;
    int error = is_log_or_manifest(name) ? disk_file_open(path, &f) : 0;
    if (f != NULL) {
        (void)disk_file_close(f);
    }
    if (error != ENOKEY) {
        return NULL; /* The store that needs the file reports other errors. */
    }
    return status_hint(status_new(DENIED,
                                  "\"%s\" is encrypted, and its data key is not in \"%s/keys\"",
                                  path, (const char *)data_dir),
                       "That file is missing, or is not the newest one of this directory. Restore "
                       "it, or move the directory aside and start the server once with --rejoin.");
}

struct status *encryption_open(const char *data_dir, const char *key_file)
{
    SCOPED_ARENA(a);
    struct status *st = keyring_open(data_dir, key_file);
    if (st == NULL) {
        st = walk(data_dir, 0, check_key, arena_strdup(a, data_dir));
    }
    if (status_is(st, STATUS_IO) && keyring_newest() == 0 && key_file == NULL) {
        status_free(st); /* A store explains better why its folder cannot be read. */
        st = NULL;
    }
    if (st != NULL) {
        keyring_close();
    }
    return st;
}

void encryption_close(void)
{
    keyring_close();
}

struct status *encryption_rotate(void)
{
    TRY(keyring_rotate());
    return disk_files_write_outdated() ? stores_flush() : NULL;
}

/* ---- conversion ---- */

struct conversion *conversion_create(const char *data_dir)
{
    struct conversion *c = MEM_NEW(struct conversion);
    c->data_dir = mem_strdup(data_dir);
    c->buffer = mem_alloc(STEP_BYTES);
    c->has_copied = true;
    list_head_init(&c->files);
    return c;
}

/* A file that cannot be opened is listed too, so that it fails alone. */
static struct status *list_file(void *ctx, const char *dir, const char *name, const char *path)
{
    struct conversion *c = ctx;
    /* LevelDB's own log quotes keys, and is not written once there is a data key. */
    if (strcmp(name, "LOG") == 0 || strcmp(name, "LOG.old") == 0 || strcmp(name, COPY_NAME) == 0) {
        return unlink(path) == 0 || errno == ENOENT ? NULL : file_error("remove", path, errno);
    }
    if (!is_table(name) && !is_log_or_manifest(name)) {
        return NULL;
    }
    struct disk_file *f = NULL;
    int error = disk_file_open(path, &f);
    if (f != NULL ? disk_file_is_outdated(f) : error != ENOENT) {
        struct outdated *o = MEM_NEW(struct outdated);
        o->dir = mem_strdup(dir);
        o->path = mem_strdup(path);
        o->bytes = f != NULL ? disk_file_size(f) : 0;
        c->left_bytes += o->bytes;
        list_push_back(&c->files, &o->link);
    }
    if (f != NULL) {
        (void)disk_file_close(f);
    }
    return NULL;
}

/* The writers come first: a file that has chosen an old key may not show that on the disk yet. */
static struct status *begin_pass(struct conversion *c, struct conversion_progress *out)
{
    bool has_writers = disk_files_write_outdated();
    TRY(walk(c->data_dir, 0, list_file, c));
    out->is_complete = !has_writers && list_is_empty(&c->files);
    out->is_waiting = !out->is_complete && !c->has_copied;
    c->has_copied = false;
    /* A store that was being opened during the rotation has not been flushed. */
    return out->is_waiting && has_writers ? stores_flush() : NULL;
}

static struct outdated *first_file(const struct conversion *c)
{
    return LIST_ITEM(c->files.next, struct outdated, link);
}

static void end_file(struct conversion *c)
{
    struct outdated *o = first_file(c);
    if (c->to != NULL) {
        (void)disk_file_close(c->to);
        (void)unlink(c->copy_path); /* It is there only if it was given up. */
    }
    if (c->from != NULL) {
        (void)disk_file_close(c->from);
    }
    space_release(&c->claim);
    mem_free(c->copy_path);
    c->from = c->to = NULL;
    c->copy_path = NULL;
    c->left_bytes -= o->bytes;
    list_unlink(&o->link);
    mem_free(o->dir);
    mem_free(o->path);
    mem_free(o);
}

/* Here and below, ENOENT says that the file is to be passed over. */
static int begin_copy(struct conversion *c, const struct outdated *o)
{
    int error = disk_file_open(o->path, &c->from);
    if (error != 0) {
        return error;
    }
    if (!disk_file_is_outdated(c->from) || !disk_file_may_be_replaced(c->from)) {
        return ENOENT;
    }
    c->copy_path = mem_printf("%s/" COPY_NAME, o->dir);
    return disk_file_create(c->copy_path, 0, &c->to);
}

/* Each part goes to the disk at once, so that no commit has to wait behind a whole file. */
static int copy_part(struct conversion *c, size_t *out_bytes)
{
    uint64_t at = disk_file_size(c->to), left = disk_file_size(c->from) - at;
    size_t len = *out_bytes = left < STEP_BYTES ? (size_t)left : STEP_BYTES;
    int error = disk_file_read(c->from, at, len, c->buffer);
    if (error != 0) { /* A file that its store has removed is freed by truncation. */
        return disk_file_may_be_replaced(c->from) ? error : ENOENT;
    }
    error = space_spend(&c->claim, len) ? disk_file_append(c->to, c->buffer, len) : ENOSPC;
    if (error == 0 && !bug_on(BUG_CONVERT_NO_SYNC) && !fs_sync(disk_file_fd(c->to))) {
        error = errno;
    }
    return error;
}

static struct status *copy_step(struct conversion *c, struct conversion_progress *out)
{
    struct outdated *o = first_file(c);
    if (c->from == NULL && !space_make_claim(&c->claim, SPACE_GROWING, o->bytes)) {
        out->is_waiting = true;
        return NULL;
    }
    size_t bytes = 0;
    int error = c->from == NULL ? begin_copy(c, o) : 0;
    if (error == 0) {
        error = copy_part(c, &bytes);
    }
    out->disk_bytes = 2 * bytes;
    uint64_t done = bytes < o->bytes ? bytes : o->bytes;
    o->bytes -= done;
    c->left_bytes -= done;
    if (error == 0 && disk_file_size(c->to) < disk_file_size(c->from)) {
        return NULL;
    }
    if (error == 0) {
        error = disk_file_replace(c->from, o->path, c->copy_path);
    }
    if (error == 0 && !fs_sync_dir(o->dir)) {
        error = errno;
    }
    c->has_copied |= error == 0;
    struct status *st =
        error == 0 || error == ENOENT ? NULL : file_error("encrypt", o->path, error);
    end_file(c);
    return st;
}

struct status *conversion_step(struct conversion *c, struct conversion_progress *out)
{
    *out = (struct conversion_progress){0};
    struct status *st = list_is_empty(&c->files) ? begin_pass(c, out) : copy_step(c, out);
    out->left_bytes = c->left_bytes;
    return st;
}

void conversion_destroy(struct conversion *c)
{
    if (c == NULL) {
        return;
    }
    while (!list_is_empty(&c->files)) {
        end_file(c);
    }
    mem_free(c->buffer);
    mem_free(c->data_dir);
    mem_free(c);
}
