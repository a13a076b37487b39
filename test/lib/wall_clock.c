/*
 * A library that is preloaded into a server, so that a test can move its wall clock while it runs.
 *
 * WALL_CLOCK names a file that holds a struct setting. It is read for each call, without a lock and
 * without malloc(), because the allocator reads clocks too. The monotonic clocks are not changed.
 * With BOOT_CLOCK in its place, it moves CLOCK_BOOTTIME instead, on which leases rely. ALL_CLOCKS moves
 * that and the wall clock together, as a hypervisor does that pauses a machine.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { NS_PER_S = 1000000000 };

struct setting {
    int64_t since_ns; /* The real time at which it was made. */
    int64_t offset_ns;
    double rate;
};

static __typeof__(&clock_gettime) next_clock_gettime;
static const char *path;
static clockid_t moved_clock;
static int moves_wall_clock_too;

__attribute__((constructor)) static void attach(void)
{
    next_clock_gettime = (__typeof__(&clock_gettime))dlsym(RTLD_NEXT, "clock_gettime");
    path = getenv("WALL_CLOCK");
    moved_clock = path != NULL ? CLOCK_REALTIME : CLOCK_BOOTTIME;
    path = path != NULL ? path : getenv("BOOT_CLOCK");
    moves_wall_clock_too = path == NULL;
    path = path != NULL ? path : getenv("ALL_CLOCKS");
}

static struct setting read_setting(int fd)
{
    struct setting s;
    if (pread(fd, &s, sizeof(s), 0) != (ssize_t)sizeof(s)) {
        abort();
    }
    return s;
}

/* The process may be stopped anywhere in here, and a time must not be combined with a setting of another moment. */
static void read_moved(clockid_t clock, struct timespec *t)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct setting s;
    do {
        s = read_setting(fd);
        next_clock_gettime(clock, t);
    } while (read_setting(fd).offset_ns != s.offset_ns);
    close(fd);
    int64_t elapsed_ns = t->tv_sec * NS_PER_S + t->tv_nsec - s.since_ns;
    int64_t ns = s.since_ns + s.offset_ns + (int64_t)((double)elapsed_ns * s.rate);
    *t = (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
}

int clock_gettime(clockid_t clock, struct timespec *out)
{
    if (next_clock_gettime == NULL) { /* The allocator starts before this library. */
        return (int)syscall(SYS_clock_gettime, clock, out);
    }
    int result = next_clock_gettime(clock, out);
    if (result == 0 &&
        (clock == moved_clock || (clock == CLOCK_REALTIME && moves_wall_clock_too)) &&
        path != NULL) {
        read_moved(clock, out);
    }
    return result;
}

time_t time(time_t *out)
{
    struct timespec now = {0};
    clock_gettime(CLOCK_REALTIME, &now);
    if (out != NULL) {
        *out = now.tv_sec;
    }
    return now.tv_sec;
}
