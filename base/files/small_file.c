/* See base/disk/small_file.h. */
#include "base/disk/small_file.h"

#include "base/buggify.h"
#include "base/disk/damage.h"
#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/disk/space.h"
#include "base/files/shortage.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/store/mirror.h"
#include "fs.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* guards all small files */

struct side {
    const char *folder, *path;
    bool is_copy, exists;
    struct slice content; /* empty if it cannot be read */
};

struct status *small_file_error(const char *what, const char *path)
{
    int e = errno;
    struct status *st = status_sql(IO, e == ENOSPC || e == EDQUOT ? "53100" : "58030",
                                   "%s \"%s\": %s", what, path, strerror(e));
    switch (e) {
    case EACCES:
    case EPERM:
    case EROFS:
        return status_hint(
            st, "The server's user must own the data directory and be able to write to it.");
    case ENOTDIR:
        return status_hint(st, "storage.data_dir must name a directory, or one to be made.");
    case ENOSPC:
    case EDQUOT:
        return status_hint(st, "Free some space on the file system.");
    default:
        return st;
    }
}

static struct side side_of(const struct small_file *f, struct arena *a, bool is_copy)
{
    const char *folder = is_copy ? arena_printf(a, "%s/" MIRROR_FOLDER, f->dir) : f->dir;
    return (struct side){
        .folder = folder,
        .path = arena_printf(a, "%s/%s%s", folder, f->name, is_copy ? MIRROR_SUFFIX : ""),
        .is_copy = is_copy};
}

/* A scrub knows the content, and may write it again. At a start, a side that cannot be read may be the newer one. */
static struct status *read_side(struct side *s, struct arena *a, bool is_scrub)
{
    struct disk_file *file = NULL;
    int error = (is_scrub ? disk_file_open_direct : disk_file_open)(s->path, &file);
    if (file != NULL) {
        size_t size = disk_file_size(file);
        uint8_t *bytes = arena_alloc(a, size + 1);
        error = disk_file_read(file, 0, size, bytes);
        s->content = slice_make(bytes, error == 0 ? size : 0);
        (void)disk_file_close(file);
    }
    s->exists = error != ENOENT;
    errno = error;
    bool is_damage = disk_file_is_damage(error) && (is_scrub || !disk_is_failed_read(error));
    return error == 0 || is_damage ? NULL : small_file_error("cannot read", s->path);
}

/* The new name is not durable yet. */
static struct status *replace(const struct side *s, struct slice content)
{
    SCOPED_ARENA(a);
    const char *temporary = arena_printf(a, "%s.new", s->path);
    (void)space_make_free(content.len); /* If it fails, so does the write. */
    if (s->is_copy && !fs_make_durable_dir(s->folder)) {
        return small_file_error("cannot create directory", s->folder);
    }
    int fd = shortage_open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR);
    bool is_written = fd >= 0 && fs_write_all(fd, content.data, content.len) &&
                      (bug_on(BUG_KEYS_NO_SYNC) || fs_sync(fd));
    struct status *st = is_written ? NULL : small_file_error("cannot write", temporary);
    if (fd >= 0) {
        close(fd);
    }
    TRY(st);
    return shortage_rename(temporary, s->path) == 0 ? NULL
                                                    : small_file_error("cannot replace", s->path);
}

static struct status *sync_name(const struct side *s)
{
    return fs_sync_dir(s->folder) ? NULL : small_file_error("cannot sync directory", s->folder);
}

static void remember(struct small_file *f, struct slice content)
{
    buf_clear(&f->content);
    buf_put_slice(&f->content, content);
    f->exists = true;
    f->has_copy = false;
}

struct status *small_file_open(struct small_file *f, const char *data_dir, struct buf *out,
                               bool *out_exists)
{
    SCOPED_ARENA(a);
    small_file_close(f);
    f->dir = mem_strdup(data_dir);
    struct side original = side_of(f, a, false), copy = side_of(f, a, true);
    TRY(read_side(&original, a, false));
    TRY(read_side(&copy, a, false));
    if (f->owner_of != NULL && f->generation_of(original.content) != 0 &&
        f->generation_of(copy.content) != 0 &&
        f->owner_of(original.content) != f->owner_of(copy.content)) {
        return status_hint(
            status_new(INVALID, "\"%s\" and \"%s\" belong to different data directories",
                       original.path, copy.path),
            "Mount the right disk, or put the right file back. If the mirror is the foreign one, "
            "you can also move its files away, and the node rebuilds them.");
    }
    *out_exists = original.exists || copy.exists;
    if (*out_exists) {
        bool is_copy_better = f->generation_of(copy.content) > f->generation_of(original.content);
        remember(f, is_copy_better ? copy.content : original.content);
        buf_put_slice(out, buf_slice(&f->content));
    }
    return NULL;
}

void small_file_close(struct small_file *f)
{
    mem_free(f->dir);
    buf_deinit(&f->content);
    *f = (struct small_file){
        .name = f->name, .generation_of = f->generation_of, .owner_of = f->owner_of};
}

static struct status *write_both(struct small_file *f, struct slice content)
{
    SCOPED_ARENA(a);
    struct side original = side_of(f, a, false), copy = side_of(f, a, true);
    TRY(replace(&original, content));
    remember(f, content);
    TRY(sync_name(&original));
    if (f->is_mirrored) {
        TRY(replace(&copy, content));
        TRY(sync_name(&copy));
        f->has_copy = true;
    }
    return NULL;
}

struct status *small_file_write(struct small_file *f, struct slice content)
{
    pthread_mutex_lock(&mutex);
    struct status *st = write_both(f, content);
    pthread_mutex_unlock(&mutex);
    return st;
}

struct status *small_file_put(const char *folder, const char *name, struct slice content)
{
    SCOPED_ARENA(a);
    struct side s = {.folder = folder, .path = arena_printf(a, "%s/%s", folder, name)};
    pthread_mutex_lock(&mutex);
    struct status *st = replace(&s, content);
    pthread_mutex_unlock(&mutex);
    return st != NULL ? st : sync_name(&s);
}

static struct status *scrub_side(struct small_file *f, bool is_copy)
{
    SCOPED_ARENA(a);
    struct side s = side_of(f, a, is_copy);
    TRY(read_side(&s, a, true));
    if (slice_eq(s.content, buf_slice(&f->content))) {
        return NULL;
    }
    /* A write that was interrupted leaves the copy older or missing. */
    if (!is_copy || f->has_copy || (s.exists && f->generation_of(s.content) == 0)) {
        damage_found(s.path, s.exists ? "it differs from what was written" : "the file is missing");
    }
    TRY(replace(&s, buf_slice(&f->content)));
    TRY(sync_name(&s));
    damage_repaired(s.path);
    return NULL;
}

struct status *small_file_scrub(struct small_file *f, bool begins_mirror)
{
    pthread_mutex_lock(&mutex);
    f->is_mirrored |= begins_mirror;
    struct status *st = f->exists ? scrub_side(f, false) : NULL;
    if (st == NULL && f->exists && f->is_mirrored) {
        st = scrub_side(f, true);
        f->has_copy |= st == NULL;
    }
    pthread_mutex_unlock(&mutex);
    return st;
}
