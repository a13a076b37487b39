/*
 * A library that is preloaded before libfaketime, so that a server with jemalloc can start.
 *
 * jemalloc reads the clock and creates condition variables while it initializes itself. libfaketime
 * intercepts both and calls malloc() on its first use, which deadlocks. So these two calls bypass
 * libfaketime until this library's constructor has run, which is after that of libfaketime.
 */
#include <dlfcn.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static __typeof__(&clock_gettime) next_clock_gettime;
static __typeof__(&pthread_cond_init) next_cond_init;

__attribute__((constructor)) static void attach(void)
{
    next_clock_gettime = (__typeof__(&clock_gettime))dlsym(RTLD_NEXT, "clock_gettime");
    next_cond_init = (__typeof__(&pthread_cond_init))dlsym(RTLD_NEXT, "pthread_cond_init");
}

int clock_gettime(clockid_t clock, struct timespec *out)
{
    if (next_clock_gettime != NULL) {
        return next_clock_gettime(clock, out);
    }
    return (int)syscall(SYS_clock_gettime, clock, out);
}

int pthread_cond_init(pthread_cond_t *cond, const pthread_condattr_t *attributes)
{
    if (next_cond_init != NULL) {
        return next_cond_init(cond, attributes);
    }
    if (attributes != NULL) {
        abort(); /* jemalloc passes none. */
    }
    memset(cond, 0, sizeof(pthread_cond_t)); /* This is PTHREAD_COND_INITIALIZER. */
    return 0;
}
