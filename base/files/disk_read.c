/* See disk_read.h. */
#include "disk_read.h"

#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/store/warm.h"
#include "loop/loop_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S UINT64_C(1000000000)
#define COLD_NS (10 * NS_PER_S)
#define SLOW_READ_NS 50000 /* Copying a block from the page cache takes a few microseconds. */

__thread struct disk_reader disk_reader;
__thread enum store_caller store_caller;

static _Atomic uint64_t cold_until_ns;
static atomic_bool lacks_nowait;

bool disk_is_read(void)
{
    uint64_t until = cold_until_ns;
    if (until != 0 && until < clock_ns(CLOCK_MONOTONIC_COARSE)) {
        atomic_compare_exchange_strong(&cold_until_ns, &until, 0); /* It spares the clock. */
        return false;
    }
    return until != 0;
}

bool disk_read_is_sparing(void)
{
    return loop_running != NULL && disk_is_read();
}

bool disk_read_refuses(void)
{
    disk_reader.was_refused |= disk_reader.mode != DISK_WAIT;
    return disk_reader.mode != DISK_WAIT;
}

static struct metric *blocking_reads(enum store_caller caller)
{
    static const char *const callers[] = {
        [STORE_FOR_OTHER] = "other", [STORE_FOR_READ] = "read",     [STORE_FOR_WRITE] = "write",
        [STORE_FOR_GC] = "gc",       [STORE_FOR_BACKUP] = "backup", [STORE_FOR_HISTORY] = "history",
    };
    char labels[32];
    (void)snprintf(labels, sizeof(labels), "caller=\"%s\"", callers[caller]);
    return metric_counter("sherd_store_blocking_reads_total", labels,
                          "Reads for which an event loop has waited for the disk");
}

void disk_read_add_metrics(void)
{
    (void)blocking_reads(STORE_FOR_READ);
}

/* The lookup of a metric takes a lock, which is little beside a disk read. */
static void note_disk_read(void)
{
    cold_until_ns = clock_ns(CLOCK_MONOTONIC_COARSE) + COLD_NS;
    if (loop_running != NULL) {
        metric_add(blocking_reads(store_caller), 1);
    }
}

/* Returns how many of the bytes the page cache has given. Errors are left to the read that waits. */
static size_t read_cached(int fd, uint64_t offset, size_t len, void *out)
{
    ssize_t n =
        lacks_nowait ? 0 : preadv2(fd, &(struct iovec){out, len}, 1, (off_t)offset, RWF_NOWAIT);
    if (n < 0 && (errno == EOPNOTSUPP || errno == ENOSYS || errno == EPERM)) {
        lacks_nowait = true;
    }
    return n > 0 ? (size_t)n : 0;
}

/* Some kernels start a read that they refuse, and others do not. */
static void prefetch(int fd, uint64_t offset, size_t len)
{
    int64_t more = disk_reader.more_bytes;
    uint64_t before = more >= 0 ? 0 : (uint64_t)-more < offset ? (uint64_t)-more : offset;
    uint64_t behind = more >= 0 ? (uint64_t)more : 0;
    (void)posix_fadvise(fd, (off_t)(offset - before), (off_t)(before + len + behind),
                        POSIX_FADV_WILLNEED);
}

/* A read may also be slow because its thread has lost the processor. */
static bool has_read_more_blocks(void)
{
    static __thread long known_blocks;
    struct rusage usage;
    long before = known_blocks;
    known_blocks = getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_inblock : before;
    return known_blocks != before;
}

int disk_read(int fd, uint64_t offset, size_t len, uint8_t *out)
{
    size_t at = read_cached(fd, offset, len, out);
    if (at == len) {
        return 0;
    }
    if (disk_reader.mode == DISK_PREFETCH || disk_reader.more_bytes != 0) {
        prefetch(fd, offset, len);
    }
    if (disk_read_refuses()) {
        if (!lacks_nowait) {
            cold_until_ns = clock_ns(CLOCK_MONOTONIC_COARSE) + COLD_NS;
        }
        return EAGAIN;
    }
    uint64_t begun_ns = clock_ns(CLOCK_MONOTONIC);
    while (at < len) {
        ssize_t n = pread(fd, out + at, len - at, (off_t)(offset + at));
        if (n == 0 || (n < 0 && errno != EINTR)) {
            return n == 0 ? EBADMSG : errno;
        }
        at += n > 0 ? (size_t)n : 0;
    }
    if (!lacks_nowait ||
        (clock_ns(CLOCK_MONOTONIC) - begun_ns > SLOW_READ_NS && has_read_more_blocks())) {
        note_disk_read();
    }
    return 0;
}

/* Such a read says nothing about the cache, so it does not count for disk_is_read(). */
int disk_read_direct(int fd, uint64_t offset, size_t len, uint8_t *out)
{
    enum { PAGE = 4096 };
    if (fcntl(fd, F_SETFL, O_DIRECT) != 0 && errno != EINVAL) {
        return errno;
    }
    size_t before = offset % PAGE, pages_len = (before + len + PAGE - 1) / PAGE * PAGE, at = 0;
    uint8_t *memory = mem_alloc(pages_len + PAGE);
    uint8_t *pages = memory + PAGE - (uintptr_t)memory % PAGE;
    int error = 0;
    for (bool is_direct = true; error == 0 && len > 0 && at < before + len;) {
        ssize_t n = pread(fd, pages + at, pages_len - at, (off_t)(offset - before + at));
        if (n < 0 && errno == EINVAL &&
            is_direct) { /* Its blocks are larger, or the file has ended. */
            is_direct = false;
            error = fcntl(fd, F_SETFL, 0) == 0 ? 0 : errno;
        } else if (n == 0 || (n < 0 && errno != EINTR)) {
            error = n == 0 ? EBADMSG : errno;
        }
        at += n > 0 ? (size_t)n : 0;
    }
    if (error == 0) {
        memcpy(out, pages + before, len);
    }
    mem_free(memory);
    return error;
}
