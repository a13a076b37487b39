/* See salvage_copy.h. */
#include "salvage_copy.h"

#include "base/scoped.h"
#include "base/store/mirror.h"
#include "node_stores.h"
#include "set_aside.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { STEP_BYTES = 1 << 20, SECTOR_BYTES = 4096, DEPTH_MAX = 4 };

static struct status *file_error(const char *what, const char *path)
{
    return status_new(IO, "could not %s \"%s\": %s", what, path, strerror(errno));
}

static void close_file(const int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd);
    }
}

static struct status *check_unlocked(int fd, const char *path)
{
    struct flock lock = {.l_type = F_WRLCK};
    if (fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK) {
        return status_hint(status_new(INVALID, "a server holds \"%s\"", path), "Stop it first.");
    }
    return NULL;
}

static struct status *copy_file(const char *from, const char *to, uint64_t size)
{
    int in SCOPED(close_file) = open(from, O_RDONLY | O_CLOEXEC);
    if (in < 0) {
        return file_error("open", from);
    }
    TRY(check_unlocked(in, from));
    int out SCOPED(close_file) =
        open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (out < 0 || ftruncate(out, (off_t)size) != 0) {
        return file_error("create", to);
    }
    SCOPED_BUF(room);
    uint8_t *bytes = buf_extend(&room, STEP_BYTES);
    size_t step = STEP_BYTES;
    for (uint64_t at = 0; at < size;) {
        ssize_t got = pread(in, bytes, size - at < step ? size - at : step, (off_t)at);
        if (got == 0 || (got < 0 && errno != EIO)) {
            return got == 0 ? status_new(IO, "\"%s\" is changing", from) : file_error("read", from);
        }
        if (got > 0) {
            got = pwrite(out, bytes, (size_t)got, (off_t)at);
            if (got <= 0) {
                return file_error("write", to);
            }
            at += (uint64_t)got;
        } else if (step == SECTOR_BYTES) {
            at += SECTOR_BYTES - at % SECTOR_BYTES;
        } else {
            printf("\"%s\" has unreadable sectors.\n", from);
            step = SECTOR_BYTES;
        }
    }
    return fsync(out) == 0 ? NULL : file_error("sync", to);
}

static bool is_needed(const char *name, bool is_folder)
{
    if (!is_folder) {
        return strcmp(name, "ballast") != 0 && strcmp(name, MOUNTS_FILE) != 0;
    }
    return strcmp(name, "raft") == 0 || strcmp(name, MIRROR_FOLDER) == 0 ||
           strcmp(name, "state") == 0 ||
           (strncmp(name, "state.", strlen("state.")) == 0 &&
            name[strlen("state.") + strspn(name + strlen("state."), "0123456789")] == '\0');
}

static void close_folder(DIR *const *d)
{
    if (*d != NULL) {
        (void)closedir(*d);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX ends it. */
static struct status *copy_folder(const char *from, const char *to, int depth)
{
    DIR *d SCOPED(close_folder) = opendir(from);
    if (d == NULL) {
        return file_error("read", from);
    }
    errno = 0;
    for (const struct dirent *e = readdir(d); e != NULL; errno = 0, e = readdir(d)) {
        SCOPED_ARENA(a);
        const char *source = arena_printf(a, "%s/%s", from, e->d_name);
        const char *target = arena_printf(a, "%s/%s", to, e->d_name);
        struct stat info = {0};
        if (!store_folder_owns(e->d_name)) {
            continue;
        }
        if (stat(source, &info) != 0) {
            return file_error("read", source);
        }
        if (depth == 0 && !is_needed(e->d_name, S_ISDIR(info.st_mode))) {
            continue;
        }
        if (S_ISREG(info.st_mode)) {
            TRY(copy_file(source, target, (uint64_t)info.st_size));
        } else if (S_ISDIR(info.st_mode) && depth < DEPTH_MAX) {
            if (mkdir(target, S_IRWXU) != 0) {
                return file_error("create", target);
            }
            TRY(copy_folder(source, target, depth + 1));
        }
    }
    return errno != 0 ? file_error("read", from) : node_stores_sync_directory(to);
}

struct status *salvage_copy(const char *from, const char *to)
{
    SCOPED_ARENA(a);
    TRY(copy_folder(from, to, 0));
    char real[PATH_MAX] = "";
    if (realpath(from, real) == NULL) {
        return file_error("read", from);
    }
    char *parent = dirname(real);
    if (strcmp(basename(arena_strdup(a, parent)), SET_ASIDE_FOLDER) != 0) {
        return NULL;
    }
    static const char *const shared[] = {"identity",
                                         "keys"}; /* These stay in the data directory. */
    for (size_t i = 0; i < sizeof(shared) / sizeof(*shared); i++) {
        const char *path = arena_printf(a, "%s/../%s", parent, shared[i]);
        struct stat info = {0};
        if (stat(path, &info) == 0) {
            TRY(copy_file(path, arena_printf(a, "%s/%s", to, shared[i]), (uint64_t)info.st_size));
        }
    }
    return node_stores_sync_directory(to);
}
