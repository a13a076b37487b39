/* See store_disk.h. */
#include "store_disk.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/scoped.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 16 };

struct file {
    struct file *next;
    ino_t inode;
    int fd; /* It keeps the number of the inode from being used again. */
    struct slice durable;
};

struct name {
    const struct name *next;
    const char *text;
    struct file *file; /* NULL: a folder */
};

struct folder {
    struct folder *next;
    const char *path;
    const struct name *durable;
};

/* The mutex guards it. Everything is in the arena. */
static struct disk {
    struct store_disk_options options;
    struct arena *arena; /* NULL: the disk has ended */
    struct rng rng;
    struct file *files;
    struct folder *folders;
    bool fails_root_sync;
} disk;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static struct file *file_of(ino_t inode, int dir, const char *name)
{
    struct file *f = disk.files;
    while (f != NULL && f->inode != inode) {
        f = f->next;
    }
    if (f == NULL) {
        f = ARENA_NEW(disk.arena, struct file);
        *f = (struct file){disk.files, inode, openat(dir, name, O_PATH | O_CLOEXEC), {0}};
        ASSERT(f->fd >= 0);
        disk.files = f;
    }
    return f;
}

static struct folder *folder_of(const char *path)
{
    struct folder *f = disk.folders;
    while (f != NULL && strcmp(f->path, path) != 0) {
        f = f->next;
    }
    if (f == NULL) {
        f = ARENA_NEW(disk.arena, struct folder);
        *f = (struct folder){.next = disk.folders, .path = arena_printf(disk.arena, "%s", path)};
        disk.folders = f;
    }
    return f;
}

/* LOCK is left out, because closing any descriptor of it would release the store's lock. */
static const struct name *list_names(const char *path)
{
    struct name *names = NULL;
    DIR *dir = opendir(path);
    for (const struct dirent *e = dir != NULL ? readdir(dir) : NULL; e != NULL; e = readdir(dir)) {
        struct stat info;
        if (e->d_name[0] != '.' && strcmp(e->d_name, "LOCK") != 0 &&
            fstatat(dirfd(dir), e->d_name, &info, 0) == 0) {
            struct name *n = ARENA_NEW(disk.arena, struct name);
            *n = (struct name){names, arena_printf(disk.arena, "%s", e->d_name),
                               S_ISDIR(info.st_mode) ? NULL
                                                     : file_of(info.st_ino, dirfd(dir), e->d_name)};
            names = n;
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return names;
}

static struct slice read_file(struct arena *a, const char *path)
{
    SCOPED_BUF(content);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ASSERT(fd >= 0);
    for (ssize_t n = 1; n > 0; content.len += (size_t)n) {
        buf_reserve(&content, READ_BYTES);
        n = read(fd, content.data + content.len, READ_BYTES);
        ASSERT(n >= 0);
    }
    close(fd);
    return arena_copy(a, buf_slice(&content));
}

static void write_file(const char *path, struct slice content)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    ASSERT(fd >= 0);
    ssize_t written = content.len > 0 ? write(fd, content.data, content.len) : 0;
    ASSERT(written == (ssize_t)content.len);
    close(fd);
}

/* NOLINTNEXTLINE(misc-no-recursion): a stage is the deepest folder. */
static void make_durable(const char *path)
{
    const struct name *names = list_names(path);
    folder_of(path)->durable = names;
    for (const struct name *n = names; n != NULL; n = n->next) {
        const char *inner = arena_printf(disk.arena, "%s/%s", path, n->text);
        if (n->file == NULL) {
            make_durable(inner);
        } else {
            n->file->durable = read_file(disk.arena, inner);
        }
    }
}

/* Each folder has its present names or its durable ones. Under its present name, a file may also have
 * some or all of the bytes that were appended after its last sync. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void save_image(const char *path, const char *to)
{
    SCOPED_ARENA(a);
    bool is_present = rng_below(&disk.rng, 2) == 0;
    int error = mkdir(to, 0700);
    ASSERT(error == 0);
    for (const struct name *n = is_present ? list_names(path) : folder_of(path)->durable; n != NULL;
         n = n->next) {
        const char *inner = arena_printf(a, "%s/%s", path, n->text);
        const char *copy = arena_printf(a, "%s/%s", to, n->text);
        if (n->file == NULL) {
            save_image(inner, copy);
            continue;
        }
        struct slice content = n->file->durable;
        uint64_t draw = is_present ? rng_below(&disk.rng, 4) : 0;
        struct slice all = draw >= 2 ? read_file(a, inner) : content;
        if (all.len > content.len) {
            all.len -= draw == 2 ? rng_below(&disk.rng, all.len - content.len) : 0;
            content = all;
        }
        write_file(copy, content);
    }
}

static void begin_call(void)
{
    pthread_mutex_lock(&mutex);
    const char *to = disk.arena != NULL ? disk.options.wants_image(disk.options.ctx) : NULL;
    if (to != NULL) {
        save_image(disk.options.root, to);
    }
}

static int end_call(int result)
{
    int error = errno;
    pthread_mutex_unlock(&mutex);
    errno = error;
    return result;
}

static void keep_name_of_log(struct file *f, char *path)
{
    char *slash = strrchr(path, '/');
    const char *suffix = strrchr(slash, '.');
    if (suffix == NULL || strcmp(suffix, ".log") != 0) {
        return;
    }
    *slash = '\0';
    struct folder *folder = folder_of(path);
    for (const struct name *n = folder->durable; n != NULL; n = n->next) {
        if (strcmp(n->text, slash + 1) == 0) {
            return;
        }
    }
    struct name *n = ARENA_NEW(disk.arena, struct name);
    *n = (struct name){folder->durable, arena_printf(disk.arena, "%s", slash + 1), f};
    folder->durable = n;
}

static int note_sync(int fd)
{
    SCOPED_ARENA(a);
    const char *link = arena_printf(a, "/proc/self/fd/%d", fd);
    char path[PATH_MAX] = "";
    struct stat info = {0};
    bool is_known = fstat(fd, &info) == 0 && readlink(link, path, sizeof(path) - 1) > 0;
    ASSERT(is_known);
    if (!S_ISDIR(info.st_mode)) {
        struct file *f = file_of(info.st_ino, AT_FDCWD, link);
        f->durable = read_file(disk.arena, link);
        keep_name_of_log(f, path);
    } else if (disk.fails_root_sync && strcmp(path, disk.options.root) == 0) {
        disk.fails_root_sync = false;
        return EIO;
    } else {
        folder_of(path)->durable = list_names(path);
    }
    return 0;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
int __real_rename(const char *from, const char *to);
int __real_unlink(const char *path);
int __real_unlinkat(int dir, const char *path, int flags);
int __wrap_fdatasync(int fd);
int __wrap_rename(const char *from, const char *to);
int __wrap_unlink(const char *path);
int __wrap_unlinkat(int dir, const char *path, int flags);

int __wrap_fdatasync(int fd)
{
    begin_call();
    int error = disk.arena != NULL ? note_sync(fd) : 0;
    errno = error;
    return end_call(error == 0 ? 0 : -1);
}

int __wrap_rename(const char *from, const char *to)
{
    begin_call();
    return end_call(__real_rename(from, to));
}

int __wrap_unlink(const char *path)
{
    begin_call();
    return end_call(__real_unlink(path));
}

/* A worker removes the files of a stage with this call. None may vanish while an image is saved. */
int __wrap_unlinkat(int dir, const char *path, int flags)
{
    pthread_mutex_lock(&mutex);
    return end_call(__real_unlinkat(dir, path, flags));
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */

void store_disk_begin(const struct store_disk_options *o)
{
    pthread_mutex_lock(&mutex);
    disk = (struct disk){.options = *o, .arena = arena_create(0)};
    rng_seed(&disk.rng, o->seed);
    make_durable(o->root);
    pthread_mutex_unlock(&mutex);
}

void store_disk_end(void)
{
    pthread_mutex_lock(&mutex);
    for (const struct file *f = disk.files; f != NULL; f = f->next) {
        close(f->fd);
    }
    arena_destroy(disk.arena);
    disk = (struct disk){0};
    pthread_mutex_unlock(&mutex);
}

void store_disk_offer_image(void)
{
    begin_call();
    (void)end_call(0);
}

void store_disk_fail_root_sync(void)
{
    pthread_mutex_lock(&mutex);
    disk.fails_root_sync = true;
    pthread_mutex_unlock(&mutex);
}
