/* See writes.h. */
#include "writes.h"

#include "base/check.h"
#include "base/low_latency.h"

#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

#define WRITES_MIN 4

static bool is_usable(struct writes *w)
{
    if (w->context == 0 && !w->is_refused) {
        w->is_refused = syscall(SYS_io_setup, (long)WRITES_MAX, &w->context) != 0;
    }
    return !w->is_refused;
}

static void take_results(struct writes *w, struct one_write *v, long count)
{
    struct io_event events[WRITES_MAX];
    while (count > 0) {
        long n = syscall(SYS_io_getevents, w->context, count, count, events, NULL);
        ASSERT_MSG(n >= 0 || errno == EINTR, "io_getevents: %s", strerror(errno));
        for (long i = 0; i < n; i++, count--) {
            v[events[i].data].sent = events[i].res > 0 ? (size_t)events[i].res : 0;
        }
    }
}

void writes_try(struct writes *w, struct one_write *v, int n)
{
    struct iocb blocks[WRITES_MAX], *list[WRITES_MAX];
    ASSERT(n <= WRITES_MAX);
    for (int i = 0; i < n; i++) {
        v[i].sent = 0;
    }
    if (n < WRITES_MIN || !low_latency_is_on() || !is_usable(w)) {
        return;
    }
    for (int i = 0; i < n; i++) {
        blocks[i] = (struct iocb){.aio_data = (uint64_t)i,
                                  .aio_lio_opcode = IOCB_CMD_PWRITE,
                                  .aio_fildes = (uint32_t)v[i].fd,
                                  .aio_buf = (uintptr_t)v[i].bytes.data,
                                  .aio_nbytes = v[i].bytes.len};
        list[i] = &blocks[i];
    }
    long taken = syscall(SYS_io_submit, w->context, (long)n, list);
    w->is_refused = taken < 0 && errno != EAGAIN;
    take_results(w, v, taken);
}

void writes_deinit(struct writes *w)
{
    if (w->context != 0) {
        (void)syscall(SYS_io_destroy, w->context);
    }
    *w = (struct writes){0};
}
