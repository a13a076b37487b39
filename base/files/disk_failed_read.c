/* See base/disk/failed_read.h. */
#include "base/disk/failed_read.h"

#include "base/mem.h"
#include "disk_read.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The first three come from local file systems, and the others from storage behind a network. */
static const int failed_read_errors[] = {EIO,    EUCLEAN,  ENODATA,   ETIMEDOUT,
                                         ESTALE, ENOTCONN, EREMOTEIO, ENXIO,
                                         ENODEV, ENOLINK,  EHOSTDOWN, EILSEQ};
enum { ERROR_COUNT = sizeof(failed_read_errors) / sizeof(*failed_read_errors) };

struct place {
    char path[PATH_MAX];
    uint64_t offset;
    size_t len;
};

static struct {
    pthread_mutex_t mutex;
    bool exists;
    struct place place;
} last_failure = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static thread_local uint64_t failures;
static thread_local bool bypasses_cache;

bool disk_is_failed_read(int error)
{
    for (int i = 0; i < ERROR_COUNT; i++) {
        if (error == failed_read_errors[i]) {
            return true;
        }
    }
    return false;
}

bool disk_is_failed_read_text(const char *cause)
{
    for (int i = 0; i < ERROR_COUNT; i++) {
        if (strcmp(cause, strerror(failed_read_errors[i])) == 0) {
            return true;
        }
    }
    return false;
}

static void note(const struct place *place)
{
    failures++;
    pthread_mutex_lock(&last_failure.mutex);
    last_failure.exists = true;
    last_failure.place = *place;
    pthread_mutex_unlock(&last_failure.mutex);
}

void disk_note_open(const char *path, int error)
{
    if (disk_is_failed_read(error)) {
        struct place place = {0};
        (void)snprintf(place.path, sizeof(place.path), "%s", path);
        note(&place);
    }
}

bool disk_may_exist(const char *path)
{
    int error = access(path, F_OK) == 0 ? 0 : errno;
    disk_note_open(path, error);
    return error != ENOENT && error != ENOTDIR;
}

/* Without /proc the path stays empty, and disk_still_fails() is false. */
void disk_note_read(int fd, uint64_t offset, size_t len, int error)
{
    if (disk_is_failed_read(error)) {
        struct place place = {.offset = offset, .len = len};
        char link[32];
        (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
        ssize_t n = readlink(link, place.path, sizeof(place.path) - 1);
        place.path[n > 0 ? n : 0] = '\0';
        note(&place);
    }
}

void disk_note_doubt(void)
{
    note(&(struct place){0});
}

uint64_t disk_failed_reads(void)
{
    return failures;
}

bool disk_has_failed_reads(void)
{
    pthread_mutex_lock(&last_failure.mutex);
    bool exists = last_failure.exists;
    pthread_mutex_unlock(&last_failure.mutex);
    return exists;
}

bool disk_still_fails(void)
{
    pthread_mutex_lock(&last_failure.mutex);
    struct place place = last_failure.place;
    pthread_mutex_unlock(&last_failure.mutex);
    int fd = open(place.path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return disk_is_failed_read(errno);
    }
    uint8_t *bytes = mem_alloc(place.len + 1);
    int error = disk_read_direct(fd, place.offset, place.len, bytes);
    mem_free(bytes);
    close(fd);
    return disk_is_failed_read(error);
}

void disk_bypass_cache(bool is_on)
{
    bypasses_cache = is_on;
}

bool disk_bypasses_cache(void)
{
    return bypasses_cache;
}
