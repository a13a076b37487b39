/* A folder as a place. Its state is its path. A file is written under another name, synced and
 * renamed. Only the server's user can read it: it may hold every row of the cluster. */
#include "place.h"

#include "base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ROOT_BYTES_MAX = 1024, PORTION_BYTES = 128 << 10 };

static struct status *refused(const char *what, const char *path)
{
    int e = errno;
    return status_sql(IO, e == ENOSPC || e == EDQUOT ? "53100" : "58030", "could not %s \"%s\": %s",
                      what, path, strerror(e));
}

static void path_of(const struct place *p, const char *name, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%s/%s", (const char *)p->state, name);
}

/* The path with a slash at its end, and without links as far as it exists. */
static char *resolved(const char *path)
{
    char real[PATH_MAX];
    char *head = mem_strdup(path), *cut = head;
    while (cut != NULL && realpath(head[0] != '\0' ? head : "/", real) == NULL) {
        cut = strrchr(head, '/');
        if (cut != NULL) {
            *cut = '\0';
        }
    }
    const char *start = cut == NULL ? head : strcmp(real, "/") == 0 ? "" : real;
    const char *rest = path + strlen(head);
    bool has_slash = rest[0] != '\0' && rest[strlen(rest) - 1] == '/';
    char *out = mem_printf("%s%s%s", start, rest, has_slash ? "" : "/");
    mem_free(head);
    return out;
}

static struct status *folder_open(struct place *p, const char *path)
{
    if (strlen(path) > ROOT_BYTES_MAX) {
        return status_new(INVALID, "a directory path can have at most %d bytes", ROOT_BYTES_MAX);
    }
    char *root = p->state = resolved(path);
    bool is_allowed = false;
    for (int i = 0; i < p->config->directory_count; i++) {
        char *allowed = resolved(p->config->directories[i]);
        is_allowed |= strncmp(root, allowed, strlen(allowed)) == 0;
        mem_free(allowed);
    }
    if (!is_allowed || strstr(root, "/../") != NULL) {
        return status_hint(
            status_new(DENIED, "directory \"%s\" is not below backup.directories", path),
            "List the backup directories in that key, in the configuration of every node.");
    }
    root[strlen(root) - 1] = '\0';
    return NULL;
}

/* Makes the name of the file or folder durable. */
static struct status *sync_above(char *path)
{
    char *cut = strrchr(path, '/');
    *cut = '\0';
    int fd = open(cut == path ? "/" : path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct status *st =
        fd < 0 || (fsync(fd) != 0 && errno != EINVAL) ? refused("sync", path) : NULL;
    if (fd >= 0) {
        close(fd);
    }
    *cut = '/';
    return st;
}

/* Each folder of the path whose name ends behind byte `from`. */
static struct status *make_folders(char *path, size_t from)
{
    for (char *cut = strchr(path + from + 1, '/'); cut != NULL; cut = strchr(cut + 1, '/')) {
        *cut = '\0';
        if (mkdir(path, S_IRWXU) == 0) {
            TRY(sync_above(path));
        } else if (errno != EEXIST) {
            return refused("create the directory", path);
        }
        *cut = '/';
    }
    return NULL;
}

static struct status *folder_make(struct place *p)
{
    char path[PATH_MAX];
    path_of(p, "", path);
    return make_folders(path, 0);
}

/* In portions, so that a sync of the log on the same disk never waits for a whole file. They leave
 * the page cache at once, where they would displace the tables. */
static bool write_all(int fd, struct slice bytes)
{
    for (size_t done = 0; done < bytes.len;) {
        bool is_last = bytes.len - done <= PORTION_BYTES;
        ssize_t n = write(fd, bytes.data + done, is_last ? bytes.len - done : PORTION_BYTES);
        if (n < 0 ? errno != EINTR
                  : !is_last &&
                        sync_file_range(fd, (off_t)done, n,
                                        SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) != 0 &&
                        errno != ENOSYS) {
            return false;
        }
        done += n > 0 ? (size_t)n : 0;
        (void)posix_fadvise(fd, 0, (off_t)done, POSIX_FADV_DONTNEED);
    }
    return fsync(fd) == 0;
}

static struct status *folder_put(struct place *p, const char *name, struct slice bytes)
{
    char path[PATH_MAX];
    path_of(p, name, path);
    TRY(make_folders(path, strlen(p->state)));
    char *temporary = mem_printf("%s.XXXXXX", path);
    int fd = mkostemp(temporary, O_CLOEXEC);
    bool is_done = fd >= 0 && write_all(fd, bytes) && rename(temporary, path) == 0;
    struct status *st = is_done ? sync_above(path) : refused("write", path);
    if (fd >= 0) {
        close(fd);
        if (!is_done) {
            unlink(temporary);
        }
    }
    mem_free(temporary);
    return st;
}

static struct status *folder_get(struct place *p, const char *name, uint64_t offset, size_t len,
                                 struct buf *out)
{
    enum { STEP = 64 << 10 };
    char path[PATH_MAX];
    path_of(p, name, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return errno == ENOENT ? place_missing(p, name) : refused("read", path);
    }
    ssize_t n = 1;
    for (size_t done = 0; done < len && n > 0; done += (size_t)n) {
        buf_reserve(out, STEP);
        n = pread(fd, out->data + out->len, len - done < STEP ? len - done : STEP,
                  (off_t)(offset + done));
        out->len += n > 0 ? (size_t)n : 0;
    }
    struct status *st = n < 0 ? refused("read", path) : NULL;
    close(fd);
    return st;
}

static struct status *folder_list(struct place *p, const char *folder, struct buf *out)
{
    char path[PATH_MAX];
    path_of(p, folder, path);
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return errno == ENOENT ? NULL : refused("list", path);
    }
    struct status *st = NULL;
    while (st == NULL) {
        struct stat s;
        errno = 0;
        const struct dirent *e = readdir(dir);
        if (e == NULL) {
            st = errno != 0 ? refused("list", path) : NULL;
            break;
        }
        if (fstatat(dirfd(dir), e->d_name, &s, AT_SYMLINK_NOFOLLOW) != 0) {
            st = errno != ENOENT ? refused("list", path) : NULL;
        } else if (S_ISREG(s.st_mode)) {
            buf_put_slice(out, slice_str(folder));
            buf_put_cstr(out, e->d_name);
            buf_put_u64(out, (uint64_t)s.st_size);
        } else if (S_ISDIR(s.st_mode) && e->d_name[0] != '.' && strcmp(folder, "d/") == 0) {
            char *below = mem_printf("d/%s/", e->d_name);
            st = folder_list(p, below, out);
            mem_free(below);
        }
    }
    closedir(dir);
    return st;
}

static struct status *folder_remove(struct place *p, const char *name)
{
    char path[PATH_MAX];
    path_of(p, name, path);
    if (unlink(path) != 0) {
        return errno == ENOENT ? NULL : refused("remove", path);
    }
    if (strncmp(name, "d/", 2) != 0) {
        return sync_above(path); /* a manifest is gone before its files are */
    }
    *strrchr(path, '/') = '\0';
    (void)rmdir(path); /* succeeds after the job's last file */
    return NULL;
}

const struct place_ops place_folder_ops = {folder_open, mem_free,    folder_make,  folder_put,
                                           folder_get,  folder_list, folder_remove};
