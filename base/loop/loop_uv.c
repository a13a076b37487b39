/*
 * The real loop, on libuv, and its workers, on threads.
 *
 * One turn: libuv fires its timer (ours), polls, calls the readers; then, before the next poll, the
 * prepare callback takes the mailbox and runs the deferred tasks until there is none. While tasks
 * are left (a bounded number runs per turn, and a fiber that yields waits for a turn, see
 * base/turn.h) an idle handle keeps the poll from sleeping. Handles: one timer for the first of our
 * heap, one eventfd for the mailbox, prepare, check, idle; signals as asked for.
 *
 * A post writes to the eventfd only while the loop is asleep: the loop says so before it polls and
 * then looks at the mailbox once more; the poster pushes and then takes the flag. Both orders are
 * sequentially consistent, so one of the two sees the other. It is no uv_async_t, because with that
 * the loop spins until the poster has left uv_async_send(), even if it has just taken the poster's core.
 */
#include "base/loop_uv.h"

#include "base/check.h"
#include "base/crash/crash.h"
#include "base/files/shortage.h"
#include "base/low_latency.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/turn.h"
#include "loop_internal.h"
#include "net/outbox.h"
#include "stack_internal.h"

#include <openssl/rand.h>

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#define TASKS_PER_TURN 4096
#define LAST_PER_TURN 4 /* what comes last may bring new work, and so on */
#define WORKER_STACK_BYTES                                                                         \
    ((size_t)32 << 20) /* the parser runs on workers: analyze/parse/parse.c */
#define SIGNALS_MAX 8
#define RANDOM_WORDS 512 /* fetched from OpenSSL at a time */
#define LOOP_STACK_BYTES ((size_t)8 << 20)
#define EXPECT_NS 200000 /* how long a loop stays awake for a post that it expects */
#define EXPECT_COST 2    /* of a wait, in credit: two of three must end with a post */
#define EXPECT_GAIN 3    /* of a wait that does */
#define EXPECT_CREDIT_MAX 32
#define EXPECT_TRY_EACH 64   /* without credit, one of so many is tried */
#define BUSY_SHOWN_NS 100000 /* the metric is updated in steps of this size */

struct signal_watch {
    uv_signal_t handle;
    void (*fn)(int signum, void *ctx);
    void *ctx;
};

struct loop_uv {
    struct loop base;
    uv_loop_t uv;
    uv_timer_t timer;
    uv_poll_t wake;
    int wake_fd;
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle;
    uint64_t timer_due_ns; /* what `timer` is set for, UINT64_MAX = not set */
    bool is_asleep;        /* atomic */
    bool is_idle_on;
    uint64_t awake_until_ns; /* 0: it may sleep */
    struct list yielded;     /* tasks that have let a poll pass */
    struct list last;        /* tasks of loop_uv_defer_last() */
    volatile uint64_t turn;  /* of watchdog.c */
    uint64_t random[RANDOM_WORDS];
    int random_left;
    struct outbox outbox;
    struct signal_watch *signals[SIGNALS_MAX];
    int signal_count;
    uint64_t woken_ns;          /* when this turn began; 0 while the loop polls */
    uint64_t shown_busy_ns;     /* what the metric has */
    uint64_t expected_until_ns; /* it stays awake for a post; 0: none is expected */
    uint64_t expected_mail;     /* mail_count when it began to wait */
    unsigned expected_count;
    int expect_credit;
    pthread_t thread; /* of loop_uv_threads */
    struct task quit;
};

static struct loop_uv *uv_of(struct loop *l)
{
    return CONTAINER_OF(l, struct loop_uv, base);
}

/* Unlike CLOCK_MONOTONIC, this clock counts the time of a suspend, so leases end during one. */
static uint64_t monotonic_ns(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_BOOTTIME, &ts);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

/* ---- loop_ops ---- */

static uint64_t op_clock_ns(struct loop *l)
{
    uint64_t now = monotonic_ns();
    if (loop_running == l && uv_of(l)->woken_ns == 0) { /* A reader runs inside the poll. */
        uv_of(l)->woken_ns = now;
    }
    return now;
}

static int64_t op_wall_us(struct loop *l)
{
    (void)l;
    struct timespec ts;
    clock_gettime(CLOCK_REALTIME, &ts);
    return (int64_t)ts.tv_sec * 1000000 + ts.tv_nsec / 1000;
}

/* Cancel keys, session handles and UUIDs come from here, so it has to be unpredictable. */
static uint64_t op_random(struct loop *l)
{
    struct loop_uv *u = uv_of(l);
    if (u->random_left == 0) {
        if (RAND_bytes((unsigned char *)u->random, sizeof(u->random)) != 1) {
            fatal("could not get random bytes from OpenSSL; check the providers in its "
                  "configuration, or name another file in OPENSSL_CONF");
        }
        u->random_left = RANDOM_WORDS;
    }
    return u->random[--u->random_left];
}

static void op_wake(struct loop *l)
{
    struct loop_uv *u = uv_of(l);
    if (__atomic_exchange_n(&u->is_asleep, false, __ATOMIC_SEQ_CST) &&
        eventfd_write(u->wake_fd, 1) != 0) {
        fatal("could not wake a loop: %s", strerror(errno));
    }
}

static void op_timers_changed(struct loop *l)
{
    (void)l; /* prepare looks at the heap before every poll */
}

/* ---- the turn ---- */

static void timer_cb(uv_timer_t *handle)
{
    struct loop_uv *u = handle->data;
    u->timer_due_ns = UINT64_MAX;
    u->base.is_now_old = true;
    loop_fire_timers(&u->base);
}

/* Only to end the poll: prepare takes the mailbox. */
static void wake_cb(uv_poll_t *handle, int status, int events)
{
    (void)status, (void)events;
    const struct loop_uv *u = handle->data;
    eventfd_t count;
    (void)eventfd_read(u->wake_fd, &count);
}

static void idle_cb(uv_idle_t *handle)
{
    (void)handle; /* only to keep the poll from sleeping */
}

static void check_cb(uv_check_t *handle)
{
    struct loop_uv *u = handle->data;
    __atomic_store_n(&u->is_asleep, false, __ATOMIC_SEQ_CST);
    list_splice_back(&u->yielded, &u->base.next_turn);
    if (u->woken_ns == 0) {
        u->woken_ns = monotonic_ns();
    }
}

/* What has let others go first goes on, until it has had its share of this turn. What they defer
 * runs after all of them: their proposals and messages leave together. */
static void run_yielded(struct loop_uv *u)
{
    struct loop *l = &u->base;
    if (list_is_empty(&u->yielded)) {
        return;
    }
    uint64_t end = monotonic_ns() + ms_to_ns(TURN_SHARE_MS);
    do {
        list_push_front(&l->deferred, list_pop_front(&u->yielded));
        loop_run_deferred(l, 1, NULL);
    } while (!list_is_empty(&u->yielded) && monotonic_ns() < end);
    loop_run_deferred(l, TASKS_PER_TURN, NULL);
}

void loop_uv_defer_last(struct loop *l, struct task *t)
{
    if (!t->is_queued) {
        t->is_queued = true;
        list_push_back(&uv_of(l)->last, &t->link);
    }
}

static void run_last(struct loop_uv *u)
{
    for (int i = 0; i < LAST_PER_TURN && !list_is_empty(&u->last); i++) {
        list_splice_back(&u->base.deferred, &u->last);
        loop_run_deferred(&u->base, TASKS_PER_TURN, NULL);
    }
}

void loop_uv_stay_awake(struct loop *l, uint64_t until_ns)
{
    uv_of(l)->awake_until_ns = until_ns;
}

/* Ends the wait for a post that has come, and begins the one that this turn has asked for. */
static void expect_post(struct loop_uv *u, uint64_t now)
{
    struct loop *l = &u->base;
    if (u->expected_until_ns != 0 && l->mail_count != u->expected_mail) {
        u->expect_credit += u->expect_credit < EXPECT_CREDIT_MAX ? EXPECT_GAIN : 0;
        u->expected_until_ns = 0;
    }
    if (l->expects_post && u->expected_until_ns == 0 && low_latency_may_spin() &&
        (u->expect_credit > 0 || ++u->expected_count % EXPECT_TRY_EACH == 0)) {
        u->expect_credit = u->expect_credit > EXPECT_COST ? u->expect_credit - EXPECT_COST : 0;
        u->expected_until_ns = now + EXPECT_NS;
        u->expected_mail = l->mail_count;
    }
    l->expects_post = false;
}

static bool stays_awake(struct loop_uv *u, uint64_t now)
{
    expect_post(u, now);
    if (now >= u->expected_until_ns) {
        u->expected_until_ns = 0;
        if (now >= u->awake_until_ns) {
            return false;
        }
    }
    (void)sched_yield();
    return true;
}

static void count_busy(struct loop_uv *u, uint64_t now)
{
    struct loop *l = &u->base;
    uint64_t busy_ns = l->busy_ns + (u->woken_ns != 0 ? now - u->woken_ns : 0);
    __atomic_store_n(&l->busy_ns, busy_ns, __ATOMIC_RELAXED);
    if (l->m_busy != NULL && busy_ns - u->shown_busy_ns >= BUSY_SHOWN_NS) {
        uint64_t us = (busy_ns - u->shown_busy_ns) / 1000;
        metric_add(l->m_busy, (int64_t)us);
        u->shown_busy_ns += us * 1000;
    }
}

/* Sets libuv's timer when ours would come earlier. A later one is left to fire and be set again:
 * timers that are pushed back all the time (elections, timeouts) cost nothing here. libuv's clock
 * stands still during a suspend, so its timer may also be overdue. */
static void set_timer(struct loop_uv *u, uint64_t now)
{
    uint64_t due = loop_next_due(&u->base);
    if (due == UINT64_MAX || (due >= u->timer_due_ns && u->timer_due_ns > now)) {
        return;
    }
    u->timer_due_ns = due;
    uint64_t due_ms = due > now ? (uv_hrtime() + (due - now) + 999999U) / 1000000U : 0;
    uint64_t now_ms = uv_now(&u->uv); /* libuv adds the delay to this, however old it is */
    uv_timer_start(&u->timer, timer_cb, due_ms > now_ms ? due_ms - now_ms : 0, 0);
}

static void prepare_cb(uv_prepare_t *handle)
{
    struct loop_uv *u = handle->data;
    struct loop *l = &u->base;
    bool is_left = false;
    bool has_worked = !list_is_empty(&u->yielded) || !list_is_empty(&u->last) || !l->is_now_old;
    uint64_t now;
    for (;;) {
        loop_take_mailbox(l);
        has_worked |= loop_run_deferred(l, TASKS_PER_TURN, NULL) > 0;
        run_yielded(u);
        run_last(u);
        now = monotonic_ns();
        is_left = !list_is_empty(&l->deferred) || !list_is_empty(&l->next_turn) ||
                  !list_is_empty(&u->yielded) || !list_is_empty(&u->last) || stays_awake(u, now);
        if (is_left) {
            break;
        }
        __atomic_store_n(&u->is_asleep, true, __ATOMIC_SEQ_CST);
        if (loop_mailbox_is_empty(l)) {
            break;
        }
        __atomic_store_n(&u->is_asleep, false, __ATOMIC_SEQ_CST);
    }
    set_timer(u, now);
    l->is_now_old = true; /* the poll comes next, and its readers run inside it */
    uint64_t turn_ns = u->woken_ns != 0 && now > u->woken_ns ? now - u->woken_ns : 0;
    watchdog_turn_ended(u->turn++, turn_ns);
    if (has_worked) { /* A turn in which it has only stayed awake does not count. */
        count_busy(u, now);
    }
    l->last_turn_ns = is_left ? turn_ns : 0;
    u->woken_ns = 0;
    if (is_left != u->is_idle_on) {
        u->is_idle_on = is_left;
        if (is_left) {
            uv_idle_start(&u->idle, idle_cb);
        } else {
            uv_idle_stop(&u->idle);
        }
    }
}

/* ---- workers ---- */

struct uv_worker {
    struct loop *loop; /* first: see worker_base in loop.c */
    pthread_t thread;
    pthread_mutex_t mutex; /* guards the lists and counts below */
    pthread_cond_t work;
    pthread_cond_t idle;
    struct list jobs; /* submitted */
    struct list done; /* run, not yet delivered */
    bool is_busy;
    bool is_stopping;
    struct task deliver;
};

static void *worker_main(void *arg)
{
    struct uv_worker *w = arg;
    struct list batch;
    list_head_init(&batch);
    pthread_mutex_lock(&w->mutex);
    for (;;) {
        while (list_is_empty(&w->jobs) && !w->is_stopping) {
            w->is_busy = false;
            pthread_cond_signal(&w->idle);
            pthread_cond_wait(&w->work, &w->mutex);
        }
        if (list_is_empty(&w->jobs)) {
            break;
        }
        w->is_busy = true;
        list_splice_back(&batch, &w->jobs);
        struct list *item;
        while ((item = list_pop_front(&batch)) != NULL) {
            pthread_mutex_unlock(&w->mutex);
            struct job *j = LIST_ITEM(item, struct job, link);
            j->run(j);
            pthread_mutex_lock(&w->mutex);
            bool was_empty = list_is_empty(&w->done);
            list_push_back(&w->done, item);
            if (was_empty) { /* the loop may take this core at once, and needs the mutex */
                pthread_mutex_unlock(&w->mutex);
                loop_post(w->loop, &w->deliver);
                pthread_mutex_lock(&w->mutex);
            }
        }
    }
    pthread_mutex_unlock(&w->mutex);
    return NULL;
}

static bool worker_deliver(struct uv_worker *w)
{
    struct list done;
    list_head_init(&done);
    pthread_mutex_lock(&w->mutex);
    list_splice_back(&done, &w->done);
    pthread_mutex_unlock(&w->mutex);
    bool any = false;
    struct list *item;
    while ((item = list_pop_front(&done)) != NULL) {
        struct job *j = LIST_ITEM(item, struct job, link);
        j->done(j);
        any = true;
    }
    return any;
}

static void worker_deliver_task(struct task *t)
{
    worker_deliver(CONTAINER_OF(t, struct uv_worker, deliver));
}

static struct worker *op_worker_create(struct loop *l, const char *name)
{
    struct uv_worker *w = MEM_NEW(struct uv_worker);
    w->loop = l;
    w->deliver.run = worker_deliver_task;
    pthread_mutex_init(&w->mutex, NULL);
    pthread_cond_init(&w->work, NULL);
    pthread_cond_init(&w->idle, NULL);
    list_head_init(&w->jobs);
    list_head_init(&w->done);
    w->is_busy = true; /* until the thread says otherwise */
    pthread_attr_t attr;
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, WORKER_STACK_BYTES);
    /* Signals are for the loop's thread. */
    sigset_t all;
    sigset_t old;
    sigfillset(&all);
    crash_allow_signals(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    int rc = shortage_pthread_create(&w->thread, &attr, worker_main, w);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    pthread_attr_destroy(&attr);
    if (rc != 0) {
        fatal("could not start the thread \"%s\": %s", name, strerror(rc));
    }
    char short_name[16];
    strncpy(short_name, name, sizeof(short_name) - 1);
    short_name[sizeof(short_name) - 1] = '\0';
    pthread_setname_np(w->thread, short_name);
    return (struct worker *)w;
}

static void op_worker_submit(struct worker *worker, struct job *j)
{
    struct uv_worker *w = (struct uv_worker *)worker;
    pthread_mutex_lock(&w->mutex);
    ASSERT(!w->is_stopping);
    bool was_idle = !w->is_busy;
    w->is_busy = true;
    list_push_back(&w->jobs, &j->link);
    pthread_mutex_unlock(&w->mutex);
    if (was_idle) {
        pthread_cond_signal(&w->work);
    }
}

static void op_worker_destroy(struct worker *worker)
{
    struct uv_worker *w = (struct uv_worker *)worker;
    do { /* a done() may submit again */
        pthread_mutex_lock(&w->mutex);
        while (w->is_busy) {
            pthread_cond_wait(&w->idle, &w->mutex);
        }
        pthread_mutex_unlock(&w->mutex);
    } while (worker_deliver(w));
    pthread_mutex_lock(&w->mutex);
    w->is_stopping = true;
    pthread_cond_signal(&w->work);
    pthread_mutex_unlock(&w->mutex);
    pthread_join(w->thread, NULL);
    loop_take_mailbox(w->loop);
    loop_defer_cancel(&w->deliver);
    pthread_mutex_destroy(&w->mutex);
    pthread_cond_destroy(&w->work);
    pthread_cond_destroy(&w->idle);
    mem_free(w);
}

static const struct loop_ops uv_ops = {
    .clock_ns = op_clock_ns,
    .wall_us = op_wall_us,
    .random = op_random,
    .wake = op_wake,
    .timers_changed = op_timers_changed,
    .worker_create = op_worker_create,
    .worker_submit = op_worker_submit,
    .worker_destroy = op_worker_destroy,
};

/* ---- life ---- */

static void must(int rc, const char *what)
{
    if (rc != 0) {
        fatal("could not %s: %s", what, uv_strerror(rc));
    }
}

struct loop *loop_uv_create(void)
{
    signal(SIGPIPE, SIG_IGN); /* a peer that is gone is an error of write(2) */
    struct loop_uv *u = MEM_NEW(struct loop_uv);
    loop_common_init(&u->base, &uv_ops);
    list_head_init(&u->yielded);
    list_head_init(&u->last);
    list_head_init(&u->outbox.streams);
    int rc;
    do {
        rc = uv_loop_init(&u->uv);
    } while (shortage_await(-rc, "start an event loop"));
    must(rc, "start an event loop");
    must(uv_timer_init(&u->uv, &u->timer), "make a timer");
    do {
        u->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    } while (u->wake_fd < 0 && shortage_await(errno, "start an event loop"));
    must(u->wake_fd < 0 ? -errno : uv_poll_init(&u->uv, &u->wake, u->wake_fd),
         "make a wake-up handle");
    must(uv_poll_start(&u->wake, UV_READABLE, wake_cb), "watch a wake-up handle");
    uv_prepare_init(&u->uv, &u->prepare);
    uv_check_init(&u->uv, &u->check);
    uv_idle_init(&u->uv, &u->idle);
    u->uv.data = u;
    u->wake.data = u->timer.data = u->prepare.data = u->check.data = u->idle.data = u;
    uv_prepare_start(&u->prepare, prepare_cb);
    uv_check_start(&u->check, check_cb);
    u->timer_due_ns = UINT64_MAX;
    u->base.is_now_old = true;
    u->base.is_now_kept = true;
    return &u->base;
}

void loop_uv_run(struct loop *l)
{
    struct loop_uv *u = uv_of(l);
    u->base.is_now_old = true;
    loop_running = l;
    uv_run(&u->uv, UV_RUN_DEFAULT);
    loop_running = NULL;
}

void loop_uv_watch(struct loop *l)
{
    watchdog_start(&uv_of(l)->turn);
}

void loop_uv_stop(struct loop *l)
{
    uv_stop(&uv_of(l)->uv);
}

static void free_closed(uv_handle_t *handle)
{
    mem_free(handle->data);
}

/* On the loop's thread. Afterwards only a post that is still under way may touch it. */
static void wind_down(struct loop_uv *u)
{
    struct loop *l = &u->base;
    struct loop *outer = loop_running;
    loop_running = l;
    for (int i = 0; i < u->signal_count; i++) {
        uv_close((uv_handle_t *)&u->signals[i]->handle, free_closed);
    }
    /* Streams that are still flushing need timers and deferred tasks: let the turn go on and only
     * not count these handles as a reason to stay. */
    uv_unref((uv_handle_t *)&u->wake);
    uv_unref((uv_handle_t *)&u->prepare);
    uv_unref((uv_handle_t *)&u->check);
    uv_unref((uv_handle_t *)&u->timer);
    uv_unref((uv_handle_t *)&u->idle);
    do {
        uv_run(&u->uv, UV_RUN_DEFAULT);
        list_splice_back(&l->deferred, &u->yielded);
        list_splice_back(&l->deferred, &u->last);
        loop_begin_turn(l);
        loop_take_mailbox(l);
    } while (uv_loop_alive(&u->uv) || loop_run_deferred(l, TASKS_PER_TURN, NULL) > 0);
    aside_pool_destroy(l);
    uv_close((uv_handle_t *)&u->wake, NULL);
    uv_close((uv_handle_t *)&u->prepare, NULL);
    uv_close((uv_handle_t *)&u->check, NULL);
    uv_close((uv_handle_t *)&u->timer, NULL);
    uv_close((uv_handle_t *)&u->idle, NULL);
    uv_run(&u->uv, UV_RUN_DEFAULT);
    watchdog_stop(&u->turn);
    ASSERT_MSG(uv_loop_close(&u->uv) == 0, "a handle of the loop is still open");
    writes_deinit(&u->outbox.writes);
    loop_common_deinit(l);
    loop_running = outer;
}

static void free_loop(struct loop_uv *u)
{
    close(u->wake_fd);
    mem_free(u);
}

void loop_uv_destroy(struct loop *l)
{
    wind_down(uv_of(l));
    free_loop(uv_of(l));
}

/* ---- loops on threads of their own ---- */

static void *thread_main(void *arg)
{
    struct loop_uv *u = arg;
    char name[16];
    (void)snprintf(name, sizeof(name), "loop-%u", u->base.index);
    (void)pthread_setname_np(pthread_self(), name);
    stack_for_signals();
    loop_uv_watch(&u->base);
    loop_uv_run(&u->base);
    wind_down(u);
    return NULL;
}

static struct loop *thread_create(void *ctx, unsigned index)
{
    (void)ctx, (void)index;
    return loop_uv_create();
}

static void thread_run(void *ctx, struct loop *l)
{
    (void)ctx;
    pthread_attr_t attr;
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, LOOP_STACK_BYTES);
    int rc = shortage_pthread_create(&uv_of(l)->thread, &attr, thread_main, uv_of(l));
    pthread_attr_destroy(&attr);
    if (rc != 0) {
        fatal("could not start the thread of loop %u: %s", l->index, strerror(rc));
    }
}

static void quit_run(struct task *t)
{
    uv_stop(&CONTAINER_OF(t, struct loop_uv, quit)->uv);
}

static void thread_destroy(void *ctx, struct loop *l)
{
    (void)ctx;
    struct loop_uv *u = uv_of(l);
    u->quit.run = quit_run;
    loop_post(l, &u->quit);
    pthread_join(u->thread, NULL);
    free_loop(u);
}

const struct loops_platform loop_uv_threads = {
    .create = thread_create, .destroy = thread_destroy, .run = thread_run};

static void signal_cb(uv_signal_t *handle, int signum)
{
    struct signal_watch *s = handle->data;
    s->fn(signum, s->ctx);
}

struct status *loop_uv_on_signal(struct loop *l, int signum, void (*fn)(int signum, void *ctx),
                                 void *ctx)
{
    struct loop_uv *u = uv_of(l);
    if (u->signal_count == SIGNALS_MAX) {
        return status_new(LIMIT, "a loop watches at most %d signals", SIGNALS_MAX);
    }
    struct signal_watch *s = MEM_NEW(struct signal_watch);
    s->fn = fn;
    s->ctx = ctx;
    s->handle.data = s;
    must(uv_signal_init(&u->uv, &s->handle), "make a signal handle");
    u->signals[u->signal_count++] = s;
    int rc = uv_signal_start(&s->handle, signal_cb, signum);
    if (rc != 0) {
        return status_new(INVALID, "signal %d cannot be watched: %s", signum, uv_strerror(rc));
    }
    return NULL;
}

struct fd_watch {
    uv_poll_t handle;
    void (*fn)(void *ctx);
    void *ctx;
};

static void readable_cb(uv_poll_t *handle, int status, int events)
{
    (void)status; /* who reads it learns of an error */
    (void)events;
    struct fd_watch *w = handle->data;
    w->fn(w->ctx);
}

struct fd_watch *fd_watch_create(struct loop *l, int fd, void (*fn)(void *ctx), void *ctx)
{
    struct fd_watch *w = MEM_NEW(struct fd_watch);
    if (uv_poll_init(&uv_of(l)->uv, &w->handle, fd) != 0) {
        mem_free(w);
        return NULL;
    }
    w->handle.data = w;
    w->fn = fn;
    w->ctx = ctx;
    must(uv_poll_start(&w->handle, UV_READABLE, readable_cb), "watch a descriptor");
    return w;
}

void fd_watch_for_writing(struct fd_watch *w)
{
    must(uv_poll_start(&w->handle, UV_WRITABLE, readable_cb), "watch a descriptor");
}

void fd_watch_destroy(struct fd_watch *w)
{
    if (w != NULL) {
        uv_close((uv_handle_t *)&w->handle, free_closed);
    }
}

void *loop_uv_handle(struct loop *l)
{
    return &uv_of(l)->uv;
}

struct outbox *loop_uv_outbox(struct loop *l)
{
    return &uv_of(l)->outbox;
}
