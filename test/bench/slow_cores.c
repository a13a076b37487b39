/*
 * A library that scale.py preloads into servers, to show on a small machine how they would scale on
 * a large one. The script controls it through a file that both map (struct probe).
 *
 * Slow cores. Before a thread blocks, it sleeps (slowdown - 1) times the CPU time that it has used.
 * A real core can then carry many threads without their competing for it. The thread's CPU clock is
 * multiplied too, so that the server sees how busy it is.
 *
 * Lock timing. It counts the acquisitions of each pthread mutex and read-write lock, and times a
 * sample of them. Slow cores cannot show a contended lock, because no thread sleeps while it holds one.
 *
 * Controls. It can plant a serial section or a global lock, which the measurements have to notice.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))
#define NS_PER_S 1000000000

enum { LOCKS_MAX = 4096, PROBES_MAX = 16, HELD_MAX = 16, SAMPLE_EVERY = 16, DEBT_MIN_NS = 500000 };

/* scale_rig.py has the same layout. */
struct lock_record {
    _Atomic uint64_t address;
    _Atomic uint64_t first_thread;
    _Atomic uint64_t is_shared; /* A second thread has taken it. */
    _Atomic uint64_t count;
    _Atomic uint64_t held_ns;
    char taken_at[88];
};

struct probe {
    _Atomic uint64_t slowdown;       /* 0 or 1 is full speed. */
    _Atomic uint64_t times_locks;    /* a boolean */
    _Atomic uint64_t serial_percent; /* of each loop's CPU time is repeated by one common thread */
    _Atomic uint64_t locked_percent; /* of it is repeated under one common mutex */
    struct lock_record locks[LOCKS_MAX];
};

struct held_lock {
    const void *mutex;
    struct lock_record *record;
    int64_t since_ns;
};

struct thread_state {
    int64_t paid_cpu_ns, planted_cpu_ns; /* The CPU time before these is accounted for. */
    int64_t debt_ns;                     /* It is negative after oversleeping. */
    int64_t extra_cpu_ns;                /* It is added to the thread's CPU clock. */
    uint32_t random;
    int nheld;
    struct held_lock held[HELD_MAX];
};

static struct probe *probe;
static _Thread_local struct thread_state self __attribute__((tls_model("initial-exec")));

static struct {
    int (*clock_gettime)(clockid_t, struct timespec *);
    int (*epoll_pwait)(int, struct epoll_event *, int, int, const sigset_t *);
    int (*lock)(pthread_mutex_t *);
    int (*trylock)(pthread_mutex_t *);
    int (*unlock)(pthread_mutex_t *);
    int (*read_lock)(pthread_rwlock_t *);
    int (*write_lock)(pthread_rwlock_t *);
    int (*rw_unlock)(pthread_rwlock_t *);
    int (*cond_wait)(pthread_cond_t *, pthread_mutex_t *);
    int (*cond_clockwait)(pthread_cond_t *, pthread_mutex_t *, clockid_t, const struct timespec *);
    int (*cond_timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);
} real;

/* The allocator takes mutexes before any constructor has run. */
static void find_real(void)
{
    if (real.cond_timedwait == NULL) {
        *(void **)&real.clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
        *(void **)&real.epoll_pwait = dlsym(RTLD_NEXT, "epoll_pwait");
        *(void **)&real.lock = dlsym(RTLD_NEXT, "pthread_mutex_lock");
        *(void **)&real.trylock = dlsym(RTLD_NEXT, "pthread_mutex_trylock");
        *(void **)&real.unlock = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
        *(void **)&real.read_lock = dlsym(RTLD_NEXT, "pthread_rwlock_rdlock");
        *(void **)&real.write_lock = dlsym(RTLD_NEXT, "pthread_rwlock_wrlock");
        *(void **)&real.rw_unlock = dlsym(RTLD_NEXT, "pthread_rwlock_unlock");
        *(void **)&real.cond_wait = dlsym(RTLD_NEXT, "pthread_cond_wait");
        *(void **)&real.cond_clockwait = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
        *(void **)&real.cond_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
    }
}

__attribute__((constructor)) static void map_probe(void)
{
    find_real();
    const char *path = getenv("SHERD_PROBE");
    int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *mapped = mmap(NULL, sizeof(*probe), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED) {
        perror("slow_cores: cannot map the file that SHERD_PROBE names");
        abort();
    }
    close(fd);
    probe = mapped;
}

static int64_t now_ns(clockid_t clock)
{
    struct timespec t = {0};
    real.clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * NS_PER_S + t.tv_nsec;
}

static struct timespec timespec_of(int64_t ns)
{
    return (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
}

/* ---- slow cores ---- */

static bool has_debt(void)
{
    int64_t slowdown = probe != NULL ? (int64_t)probe->slowdown : 0;
    if (slowdown <= 1) {
        self.paid_cpu_ns = 0;
        return false;
    }
    int64_t cpu_ns = now_ns(CLOCK_THREAD_CPUTIME_ID);
    int64_t owed = self.paid_cpu_ns != 0 ? (cpu_ns - self.paid_cpu_ns) * (slowdown - 1) : 0;
    self.debt_ns += owed;
    self.extra_cpu_ns += owed;
    self.paid_cpu_ns = cpu_ns;
    return self.debt_ns >= DEBT_MIN_NS;
}

static void pay_debt(void)
{
    struct timespec pause = timespec_of(self.debt_ns);
    int64_t began = now_ns(CLOCK_MONOTONIC);
    nanosleep(&pause, NULL); /* What a signal cuts short remains a debt. */
    self.debt_ns -= now_ns(CLOCK_MONOTONIC) - began;
    self.debt_ns = self.debt_ns < -DEBT_MIN_NS ? -DEBT_MIN_NS : self.debt_ns;
}

EXPORTED int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    find_real();
    if (clock_id != CLOCK_THREAD_CPUTIME_ID) {
        return real.clock_gettime(clock_id, tp);
    }
    has_debt();
    *tp = timespec_of(now_ns(clock_id) + self.extra_cpu_ns);
    return 0;
}

EXPORTED int fdatasync(int fildes)
{
    if (has_debt()) {
        pay_debt();
    }
    return (int)syscall(SYS_fdatasync, fildes);
}

/* ---- lock timing ---- */

static struct lock_record *record_of(const void *mutex, const void *caller)
{
    uint64_t address = (uintptr_t)mutex;
    for (uint64_t i = 0; i < PROBES_MAX; i++) {
        struct lock_record *r = &probe->locks[((address >> 3) * 2654435761U + i) % LOCKS_MAX];
        uint64_t found = r->address;
        if (found == 0 && atomic_compare_exchange_strong(&r->address, &found, address)) {
            Dl_info place = {.dli_fname = "?"};
            dladdr(caller, &place);
            r->first_thread = (uintptr_t)&self;
            snprintf(r->taken_at, sizeof(r->taken_at), "%#tx %s",
                     (const char *)caller - (const char *)place.dli_fbase, place.dli_fname);
            return r;
        }
        if (found == address) {
            return r;
        }
    }
    return NULL;
}

static void note_locked(const void *mutex, const void *caller)
{
    struct lock_record *r = probe != NULL && probe->times_locks ? record_of(mutex, caller) : NULL;
    if (r == NULL) {
        return;
    }
    r->count++;
    if (r->first_thread != (uintptr_t)&self) {
        r->is_shared = true;
    }
    self.random = self.random * 1664525U + 1013904223U;
    if ((self.random >> 24) % SAMPLE_EVERY == 0 && self.nheld < HELD_MAX) {
        int64_t before = now_ns(CLOCK_THREAD_CPUTIME_ID);
        int64_t after = now_ns(CLOCK_THREAD_CPUTIME_ID);
        /* The difference is the cost of reading the clock, which is not to be counted. */
        self.held[self.nheld++] = (struct held_lock){mutex, r, after + (after - before)};
    }
}

static void note_unlocking(const void *mutex)
{
    for (int i = 0; i < self.nheld; i++) {
        if (self.held[i].mutex == mutex) {
            int64_t held_ns = now_ns(CLOCK_THREAD_CPUTIME_ID) - self.held[i].since_ns;
            self.held[i].record->held_ns += held_ns > 0 ? (uint64_t)held_ns * SAMPLE_EVERY : 0;
            self.held[i] = self.held[--self.nheld];
            return;
        }
    }
}

EXPORTED int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    find_real();
    int error = real.lock(mutex);
    if (error == 0) {
        note_locked(mutex, __builtin_return_address(0));
    }
    return error;
}

EXPORTED int pthread_mutex_trylock(pthread_mutex_t *mutex)
{
    find_real();
    int error = real.trylock(mutex);
    if (error == 0) {
        note_locked(mutex, __builtin_return_address(0));
    }
    return error;
}

EXPORTED int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    find_real();
    note_unlocking(mutex);
    return real.unlock(mutex);
}

/* Readers do not wait for each other, but they all write to the lock's cache line. */
EXPORTED int pthread_rwlock_rdlock(pthread_rwlock_t *rwlock)
{
    find_real();
    int error = real.read_lock(rwlock);
    if (error == 0) {
        note_locked(rwlock, __builtin_return_address(0));
    }
    return error;
}

EXPORTED int pthread_rwlock_wrlock(pthread_rwlock_t *rwlock)
{
    find_real();
    int error = real.write_lock(rwlock);
    if (error == 0) {
        note_locked(rwlock, __builtin_return_address(0));
    }
    return error;
}

EXPORTED int pthread_rwlock_unlock(pthread_rwlock_t *rwlock)
{
    find_real();
    note_unlocking(rwlock);
    return real.rw_unlock(rwlock);
}

/* Returns whether the thread has slept. To the caller that is a spurious wake-up. */
static bool sleeps_instead_of_waiting(pthread_mutex_t *mutex)
{
    find_real();
    note_unlocking(mutex);
    if (!has_debt()) {
        return false;
    }
    real.unlock(mutex);
    pay_debt();
    real.lock(mutex);
    return true;
}

EXPORTED int pthread_cond_wait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex)
{
    return sleeps_instead_of_waiting(mutex) ? 0 : real.cond_wait(cond, mutex);
}

EXPORTED int pthread_cond_timedwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
                                    const struct timespec *restrict abstime)
{
    return sleeps_instead_of_waiting(mutex) ? 0 : real.cond_timedwait(cond, mutex, abstime);
}

EXPORTED int pthread_cond_clockwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
                                    clockid_t clock_id, const struct timespec *restrict abstime)
{
    return sleeps_instead_of_waiting(mutex) ? 0
                                            : real.cond_clockwait(cond, mutex, clock_id, abstime);
}

/* ---- controls ---- */

static struct {
    pthread_once_t once;
    pthread_mutex_t turn, global_lock;
    sem_t asked, done;
    int64_t work_ns;
} planted = {.once = PTHREAD_ONCE_INIT,
             .turn = PTHREAD_MUTEX_INITIALIZER,
             .global_lock = PTHREAD_MUTEX_INITIALIZER};

static void burn(int64_t ns)
{
    int64_t until = now_ns(CLOCK_THREAD_CPUTIME_ID) + ns;
    while (now_ns(CLOCK_THREAD_CPUTIME_ID) < until) {
    }
}

static void take(sem_t *semaphore)
{
    while (sem_wait(semaphore) != 0 && errno == EINTR) {
    }
}

static void *serial_thread(void *arg)
{
    for (;;) {
        take(&planted.asked);
        burn(planted.work_ns);
        if (has_debt()) {
            pay_debt();
        }
        sem_post(&planted.done);
    }
    return arg;
}

static void start_serial_thread(void)
{
    pthread_t thread;
    if (sem_init(&planted.asked, 0, 0) != 0 || sem_init(&planted.done, 0, 0) != 0 ||
        pthread_create(&thread, NULL, serial_thread, NULL) != 0) {
        abort();
    }
}

static void run_planted_work(void)
{
    if (probe == NULL || (probe->serial_percent == 0 && probe->locked_percent == 0)) {
        self.planted_cpu_ns = 0;
        return;
    }
    int64_t used_ns = now_ns(CLOCK_THREAD_CPUTIME_ID) - self.planted_cpu_ns;
    if (self.planted_cpu_ns != 0 && used_ns < DEBT_MIN_NS) {
        return;
    }
    if (self.planted_cpu_ns != 0 && probe->serial_percent != 0) {
        pthread_once(&planted.once, start_serial_thread);
        real.lock(&planted.turn);
        planted.work_ns = used_ns * (int64_t)probe->serial_percent / 100;
        sem_post(&planted.asked);
        take(&planted.done);
        real.unlock(&planted.turn);
    }
    if (self.planted_cpu_ns != 0 && probe->locked_percent != 0) {
        pthread_mutex_lock(&planted.global_lock);
        burn(used_ns * (int64_t)probe->locked_percent / 100);
        pthread_mutex_unlock(&planted.global_lock);
    }
    self.planted_cpu_ns = now_ns(CLOCK_THREAD_CPUTIME_ID);
}

EXPORTED int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout,
                         const sigset_t *ss)
{
    find_real();
    run_planted_work();
    if (has_debt()) {
        pay_debt();
        timeout = timeout > 0 ? 0 : timeout; /* The caller's timers may be due by now. */
    }
    return real.epoll_pwait(epfd, events, maxevents, timeout, ss);
}

EXPORTED int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}
