/* See fs.h. */
#include "fs.h"

#include "base/disk_sync.h"
#include "base/files/shortage.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct status *fs_make_dirs(const char *path)
{
    char *part = mem_strdup(path);
    struct status *st = NULL;
    for (char *p = part + 1; st == NULL; p++) {
        if (*p != '/' && *p != '\0') {
            continue;
        }
        char kept = *p;
        *p = '\0';
        if (shortage_mkdir(part, 0750) != 0 && errno != EEXIST) {
            enum status_code code = errno == ENOSPC ? STATUS_LIMIT : STATUS_IO;
            st = status_make(__FILE__, __LINE__, code, code == STATUS_LIMIT ? "53100" : NULL,
                             "could not create the directory \"%s\": %s", part, strerror(errno));
        }
        *p = kept;
        if (kept == '\0') {
            break;
        }
    }
    mem_free(part);
    return st;
}

bool fs_sync(int fd)
{
    return !disk_sync_is_on() || fdatasync(fd) == 0;
}

bool fs_sync_dir(const char *path)
{
    int fd = shortage_open(path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    int error = fs_sync(fd) ? 0 : errno;
    close(fd);
    errno = error;
    return error == 0;
}

bool fs_make_durable_dir(const char *path)
{
    if (shortage_mkdir(path, 0750) != 0 && errno != EEXIST) {
        return false;
    }
    char *above = mem_printf("%s/..", path);
    int error = fs_sync_dir(above) ? 0 : errno;
    mem_free(above);
    errno = error;
    return error == 0;
}

bool fs_write_all(int fd, const uint8_t *data, size_t len)
{
    while (len) {
        ssize_t n = write(fd, data, len);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return false;
        }
        data += n;
        len -= (size_t)n;
    }
    return true;
}

bool fs_rotate(const char *path, uint32_t keep)
{
    bool is_moved = keep == 0 && unlink(path) == 0;
    for (uint32_t i = keep; i > 0; i--) {
        char *to = mem_printf("%s.%u", path, i);
        char *from = i == 1 ? mem_strdup(path) : mem_printf("%s.%u", path, i - 1);
        is_moved = rename(from, to) == 0; /* older ones may be absent */
        mem_free(from);
        mem_free(to);
    }
    return is_moved;
}
