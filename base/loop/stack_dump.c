/*
 * See base/loop/stack_dump.h. A fiber's stack is walked by its frame pointers. A thread may be inside a
 * library that has none, so it unwinds its own stack in a signal handler.
 */
#include "base/loop/stack_dump.h"

#include "base/loop/system_clock.h"
#include "base/scoped.h"
#include "fiber_frames.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <execinfo.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define FRAMES_MAX 48
#define HANDLER_FRAMES 2
#define DUMP_SIGNAL (SIGRTMIN + 3)
#define PATIENCE_S 1

struct frames {
    void *at[FRAMES_MAX]; /* return addresses, then NULLs */
};

static void put_frames(struct buf *out, const struct frames *s, int first)
{
    for (int i = first; i < FRAMES_MAX && s->at[i] != NULL; i++) {
        Dl_info info;
        if (dladdr(s->at[i], &info) == 0 || info.dli_fname == NULL) {
            buf_printf(out, "    %p\n", s->at[i]);
            continue;
        }
        const char *slash = strrchr(info.dli_fname, '/');
        buf_printf(out, "    %s +0x%tx %s\n", slash != NULL ? slash + 1 : info.dli_fname,
                   (char *)s->at[i] - (char *)info.dli_fbase,
                   info.dli_sname != NULL ? info.dli_sname : "");
    }
}

/* ---- fibers ---- */

/* A frame record is the caller's frame pointer and then the return address, on x86-64 and arm64. */
__attribute__((no_sanitize_address)) static void walk(void *const *frame, const void *top,
                                                      struct frames *out)
{
    for (int i = 0; i < FRAMES_MAX; i++) {
        out->at[i] = frame[1];
        uintptr_t next = (uintptr_t)frame[0];
        if (next <= (uintptr_t)frame || next > (uintptr_t)top - 2 * sizeof(void *) ||
            next % sizeof(void *) != 0) {
            return;
        }
        frame = frame[0];
    }
}

static void collect(void *ctx, void *const *frame, const void *top)
{
    struct frames s = {0};
    walk(frame, top, &s);
    buf_put(ctx, &s, sizeof(s));
}

static int by_frames(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct frames));
}

void stack_dump_fibers(struct loop *l, struct buf *out)
{
    SCOPED_BUF(all);
    fiber_each_stopped(l, collect, &all);
    struct frames *v = (void *)all.data;
    size_t count = all.len / sizeof(*v);
    if (count > 0) {
        qsort(v, count, sizeof(*v), by_frames);
    }
    for (size_t i = 0, end = 0; i < count; i = end) {
        while (end < count && by_frames(&v[i], &v[end]) == 0) {
            end++;
        }
        buf_printf(out, "%zu fiber%s\n", end - i, end - i == 1 ? "" : "s");
        put_frames(out, &v[i], 0);
    }
}

/* ---- threads ---- */

static struct {
    _Atomic long thread; /* that is asked; whoever sets this to 0 decides whether it answers */
    struct frames stack;
    sem_t answered;
    bool is_installed;
} request;

static void on_signal(int signum)
{
    (void)signum;
    int saved = errno;
    /* NOLINTBEGIN(bugprone-signal-handler,cert-sig30-c): backtrace() is safe once it is loaded. */
    long self = syscall(SYS_gettid);
    if (atomic_compare_exchange_strong(&request.thread, &self, 0)) {
        (void)backtrace(request.stack.at, FRAMES_MAX);
        sem_post(&request.answered);
    }
    /* NOLINTEND(bugprone-signal-handler,cert-sig30-c) */
    errno = saved;
}

/* The handler stays, because a signal that was given up on may still arrive. */
static bool install(void)
{
    if (!request.is_installed) {
        void *warm[1];
        (void)backtrace(warm, 1);
        struct sigaction act = {.sa_handler = on_signal, .sa_flags = SA_RESTART | SA_ONSTACK};
        sigemptyset(&act.sa_mask);
        request.is_installed =
            sem_init(&request.answered, 0, 0) == 0 && sigaction(DUMP_SIGNAL, &act, NULL) == 0;
    }
    return request.is_installed;
}

static bool ask(long thread)
{
    request.stack = (struct frames){0};
    atomic_store(&request.thread, thread);
    struct timespec until = monotonic_after_ns(PATIENCE_S * UINT64_C(1000000000));
    if (syscall(SYS_tgkill, getpid(), thread, DUMP_SIGNAL) == 0) {
        int result;
        do {
            result = sem_clockwait(&request.answered, CLOCK_MONOTONIC, &until);
        } while (result != 0 && errno == EINTR);
        if (result == 0) { /* The wait below takes it again: ThreadSanitizer knows only that one. */
            sem_post(&request.answered);
        }
    }
    if (atomic_exchange(&request.thread, 0) != 0) {
        return false;
    }
    while (sem_wait(&request.answered) != 0) { /* its handler has begun */
    }
    return true;
}

/* The rest of the first line that begins with `prefix` in a file of /proc; "" if there is none. */
static void read_line(long thread, const char *file, const char *prefix, char *out, size_t size)
{
    char line[256];
    (void)snprintf(line, sizeof(line), "/proc/self/task/%ld/%s", thread, file);
    FILE *in = fopen(line, "re");
    out[0] = '\0';
    if (in == NULL) {
        return;
    }
    while (out[0] == '\0' && fgets(line, sizeof(line), in) != NULL) {
        if (strncmp(line, prefix, strlen(prefix)) == 0) {
            const char *rest = line + strlen(prefix);
            (void)snprintf(out, size, "%.*s", (int)strcspn(rest, "\n"), rest);
        }
    }
    (void)fclose(in);
}

static void dump_thread(long thread, struct buf *out)
{
    char name[32], state[32], place[64], blocked[32];
    read_line(thread, "comm", "", name, sizeof(name));
    read_line(thread, "status", "State:\t", state, sizeof(state));
    read_line(thread, "wchan", "", place, sizeof(place));
    read_line(thread, "status", "SigBlk:\t", blocked, sizeof(blocked));
    buf_printf(out, "thread %ld \"%s\", %s, in the kernel at %s\n", thread, name, state, place);
    if ((strtoull(blocked, NULL, 16) >> (DUMP_SIGNAL - 1) & 1) != 0) {
        buf_printf(out, "    (it blocks signals)\n");
    } else if (ask(thread)) {
        put_frames(out, &request.stack, HANDLER_FRAMES);
    } else {
        buf_printf(out, "    (it did not answer within %d s)\n", PATIENCE_S);
    }
}

void stack_dump_threads(struct buf *out)
{
    DIR *tasks = install() ? opendir("/proc/self/task") : NULL;
    if (tasks == NULL) {
        buf_printf(out, "the threads cannot be listed: %s\n", strerror(errno));
        return;
    }
    for (const struct dirent *e = readdir(tasks); e != NULL; e = readdir(tasks)) {
        long thread = strtol(e->d_name, NULL, 10);
        if (thread > 0 && thread != syscall(SYS_gettid)) {
            dump_thread(thread, out);
        }
    }
    closedir(tasks);
}
