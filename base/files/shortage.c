/* See base/files/shortage.h. The kernel has no event for the end of a shortage, so the waits poll. */
#include "base/files/shortage.h"

#include "base/disk/failed_read.h"
#include "base/disk/space.h"
#include "base/log.h"
#include "base/loop/system_clock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PAUSE_US = 20000,
    ENDED_AFTER_MS = 2000, /* without a failure */
    PATIENCE_MS = 10000,
};

static _Atomic uint64_t began_ms, last_failure_ms;

bool shortage_is_cause(int error)
{
    return error == EMFILE || error == ENFILE || error == ENOMEM || error == ENOBUFS;
}

static const char *remedy(int error)
{
    switch (error) {
    case EMFILE:
        return "raise its limit of open files (LimitNOFILE, prlimit --nofile)";
    case ENFILE:
        return "raise fs.file-max, or stop the program that holds the machine's open files";
    case EAGAIN:
        return "raise its limits of tasks and memory (TasksMax, prlimit --nproc)";
    default:
        return "free memory on this machine, or raise the limits of the process";
    }
}

static bool pause_for(int error, const char *what)
{
    int kept = errno;
    uint64_t now = monotonic_ms(), last = atomic_exchange(&last_failure_ms, now);
    bool is_new = last == 0 || now > last + ENDED_AFTER_MS;
    if (is_new) {
        began_ms = now;
        LOGE("system", "the node waits, because it cannot %s: %s; if that lasts, %s", what,
             strerror(error), remedy(error));
    }
    (void)usleep(PAUSE_US); /* Meanwhile, a thread that has come first notes the beginning. */
    errno = kept;
    return space_may_wait() || now < began_ms + PATIENCE_MS;
}

bool shortage_await(int error, const char *what)
{
    return shortage_is_cause(error) && pause_for(error, what);
}

int shortage_open(const char *path, int flags, mode_t mode)
{
    int fd;
    do {
        fd = open(path, flags, mode);
    } while (fd < 0 && shortage_await(errno, "open a file"));
    return fd;
}

DIR *shortage_opendir(const char *path)
{
    DIR *dir;
    do {
        dir = opendir(path);
    } while (dir == NULL && shortage_await(errno, "list a directory"));
    return dir;
}

int shortage_scandir(const char *path, struct dirent ***out_names)
{
    int count;
    do {
        count = scandir(path, out_names, NULL, NULL);
    } while (count < 0 && shortage_await(errno, "list a directory"));
    if (count < 0) {
        int error = errno;
        disk_note_open(path, error);
        errno = error;
    }
    return count;
}

int shortage_mkdir(const char *path, mode_t mode)
{
    int rc;
    do {
        rc = mkdir(path, mode);
    } while (rc != 0 && shortage_await(errno, "create a directory"));
    return rc;
}

int shortage_rename(const char *from, const char *to)
{
    int rc;
    do {
        rc = rename(from, to);
    } while (rc != 0 && shortage_await(errno, "rename a file"));
    return rc;
}

int shortage_pthread_create(pthread_t *out, const pthread_attr_t *attributes, void *(*run)(void *),
                            void *arg)
{
    int error;
    do {
        error = pthread_create(out, attributes, run, arg);
    } while ((error == EAGAIN || error == ENOMEM) && pause_for(error, "start a thread"));
    return error;
}
