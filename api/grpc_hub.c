/*
 * grpc_hub.h: the completion queue of a loop, and who polls it.
 *
 * gRPC reads its sockets on whichever thread asks a queue for a completion. A thread that waits
 * there misses nothing and costs nothing while all is quiet, but each message then wakes two threads,
 * and the wake-ups are most of what a call costs. So under load the loop polls: it watches the
 * library's epoll set, and asks the queue without waiting.
 *
 *                    completions come densely
 *   the thread polls -------------------------> the loop polls
 *                    <-------------------------
 *                    they have stopped; or the loop gets them only by its tick; or the loop stands
 *                    still, and peers would take the silence for a broken connection
 *
 * The epoll set does not tell of everything. What the library's own threads complete (timers,
 * handshakes, a large write) wakes nobody. And the library takes many events from the kernel at once
 * but handles one a question, so an empty answer does not mean that none is left. The loop therefore
 * asks a few times more before it sleeps, and at a tick. Whatever is wrong about these guesses costs
 * time only: any thread may ask the queue at any moment, and gets each completion once.
 *
 * The library has one epoll set for the process, so a loop that polled it would read the sockets of
 * all loops. While guests are active, threads therefore do the reading, one more for every few
 * guests, and hand each completion to the loop that started the operation. The loops write their
 * messages themselves.
 *
 * What completes during its start wakes no thread, and runs in the same turn. Most sends do, and so does
 * the receipt of a message that has been waiting. A busy loop thus takes all messages of a stream in one
 * turn, as on the Raft port. Otherwise they would queue up, and peers would find the link slow.
 */
#include "grpc_hub.h"

#include "base/check.h"
#include "base/files/shortage.h"
#include "base/loop/system_clock.h"
#include "base/loop_uv.h"
#include "base/low_latency.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "grpc_epoll.h"

#include <dlfcn.h>
#include <poll.h>
#include <pthread.h>
#include <time.h>

#define BATCH_MAX 512  /* completions taken at once */
#define DENSE_WAKES 16 /* of the thread, within DENSE_MS: the loop takes over */
#define DENSE_MS 50
#define TICK_MS 5
#define QUIET_TICKS 4      /* in a row without a completion: the thread takes over */
#define MISSED_TICKS 3     /* in a row that found what nothing had told of: the same, */
#define MISSED_REST_MS 500 /* and for so long at least */
#define STALL_MS 100       /* without a tick */
#define EMPTY_ANSWERS 3    /* in a row, after events, before the loop sleeps */
#define AWAKE_NS 500000    /* for a message that is expected */
#define AWAKE_COST 2       /* of a wait, in credit: two in three must be good */
#define AWAKE_GAIN 3       /* of a good one */
#define AWAKE_CREDIT_MAX 32
#define AWAKE_TRY_EACH 64 /* without credit, one of so many is tried */
#define GUESTS_A_HELPER 3
#define HELPERS_MAX (LOOPS_MAX / GUESTS_A_HELPER)
#define HELPER_LOOK_MS 1000 /* whether it is still needed */

struct helper { /* a further thread of the queue */
    struct grpc_hub *hub;
    pthread_t thread;
};

struct grpc_hub {
    struct list link; /* in hubs */
    struct loop *loop;
    struct grpc_hub *host; /* that owns the queue and its threads: this one, unless it is a guest */
    grpc_completion_queue *queue;
    struct tls *tls;
    pthread_t thread;
    int refs;
    int epoll_fd;     /* the library's; -1: not known, the thread always polls */
    struct task task; /* posted by the thread when the inbox was empty */
    struct metric *m_by_thread, *m_by_loop;

    pthread_mutex_t lock; /* guards this group */
    pthread_cond_t resume;
    struct list inbox; /* grpc_tag.link */
    bool is_thread_resting;
    bool has_ticked;          /* since the thread has last looked */
    uint64_t thread_until_ns; /* it does not rest before */
    _Atomic unsigned guests;  /* that are active; read without the lock, too */
    struct helper helpers[HELPERS_MAX];
    unsigned helper_count; /* started; they rest while there are too few guests */
    pthread_cond_t helpers_resume;
    bool is_ending;

    struct fd_watch *watch; /* not NULL: the loop polls */
    struct timer tick;
    struct task turn_end;
    struct list after_turn, on_news; /* grpc_tag.link, put off */
    bool has_events;                 /* the library may hold some that it has not handled */
    uint64_t asked_ns;               /* the queue, last */
    int quiet_ticks, missed_ticks;
    uint64_t expected_until_ns; /* 0: the message has come */
    uint64_t awake_until_ns;
    unsigned expected_count;
    int awake_credit;
};

/* Loops of several threads may make hubs at once (tests): the lock guards `hubs`. */
static pthread_mutex_t hubs_lock = PTHREAD_MUTEX_INITIALIZER;
static struct list hubs = {&hubs, &hubs};

/* ---- the queue's thread ---- */

static struct grpc_tag *tag_of(grpc_event ev)
{
    struct grpc_tag *t = ev.tag;
    GRPC_TAG_TAKE(t);
    t->ok = ev.success != 0;
    return t;
}

static grpc_event ask(struct grpc_hub *h)
{
    return grpc_completion_queue_next(h->queue, gpr_inf_past(GPR_CLOCK_MONOTONIC), NULL);
}

static struct grpc_hub *owner_of(struct grpc_hub *h, const struct grpc_tag *t)
{
    return t->hub != NULL ? t->hub : h->host;
}

/* From any thread. The tag's hub lives until the tag has run, which needs this post. */
static void hand_over(struct grpc_hub *to, struct grpc_tag *t)
{
    pthread_mutex_lock(&to->lock);
    bool was_empty = list_is_empty(&to->inbox);
    list_push_back(&to->inbox, &t->link);
    pthread_mutex_unlock(&to->lock);
    if (was_empty) {
        loop_post(to->loop, &to->task);
    }
}

/* Waits for a completion, and takes what else is ready. False: the queue has ended. */
static bool await_batch(struct grpc_hub *h, struct list *out)
{
    grpc_event ev = grpc_completion_queue_next(h->queue, gpr_inf_future(GPR_CLOCK_MONOTONIC), NULL);
    for (int n = 1; ev.type == GRPC_OP_COMPLETE; n++) {
        struct grpc_tag *t = tag_of(ev);
        if (owner_of(h, t) != h) {
            hand_over(t->hub, t);
        } else {
            list_push_back(out, &t->link);
        }
        if (n == BATCH_MAX || h->guests > 0) { /* Asking again would read another socket first. */
            break;
        }
        ev = ask(h);
    }
    return ev.type != GRPC_QUEUE_SHUTDOWN;
}

/* Until the loop gives the polling back, or stands still. */
static void thread_rest(struct grpc_hub *h)
{
    pthread_mutex_lock(&h->lock);
    while (h->is_thread_resting) {
        /* The loops have another clock. */
        struct timespec until = monotonic_after_ns(ms_to_ns(STALL_MS));
        h->has_ticked = false;
        (void)pthread_cond_clockwait(&h->resume, &h->lock, CLOCK_MONOTONIC, &until);
        h->is_thread_resting &= h->has_ticked;
    }
    pthread_mutex_unlock(&h->lock);
}

static void *hub_main(void *arg)
{
    struct grpc_hub *h = arg;
    (void)pthread_setname_np(pthread_self(), "grpc-queue");
    struct list batch;
    list_head_init(&batch);
    uint64_t since_ns = 0, wakes = 0;
    while (await_batch(h, &batch)) {
        if (list_is_empty(&batch)) {
            continue;
        }
        uint64_t now = loop_clock_ns(h->loop);
        if (now - since_ns > ms_to_ns(DENSE_MS)) {
            since_ns = now;
            wakes = 0;
        }
        pthread_mutex_lock(&h->lock);
        bool was_empty = list_is_empty(&h->inbox);
        list_splice_back(&h->inbox, &batch);
        h->is_thread_resting = ++wakes >= DENSE_WAKES && now >= h->thread_until_ns && h->guests == 0;
        pthread_mutex_unlock(&h->lock);
        if (was_empty) {
            loop_post(h->loop, &h->task);
        }
        thread_rest(h);
    }
    ASSERT(list_is_empty(&batch));
    return NULL;
}

/* Rests while it is not needed. False: the hub ends. */
static bool helper_is_needed(struct helper *x)
{
    struct grpc_hub *h = x->hub;
    unsigned number = (unsigned)(x - h->helpers) + 1;
    if (h->guests / GUESTS_A_HELPER >= number) {
        return true;
    }
    pthread_mutex_lock(&h->lock);
    while (!h->is_ending && h->guests / GUESTS_A_HELPER < number) {
        pthread_cond_wait(&h->helpers_resume, &h->lock);
    }
    bool is_ending = h->is_ending;
    pthread_mutex_unlock(&h->lock);
    return !is_ending;
}

static void *helper_main(void *arg)
{
    struct helper *x = arg;
    (void)pthread_setname_np(pthread_self(), "grpc-queue");
    while (helper_is_needed(x)) {
        gpr_timespec until = gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                          gpr_time_from_millis(HELPER_LOOK_MS, GPR_TIMESPAN));
        grpc_event ev = grpc_completion_queue_next(x->hub->queue, until, NULL);
        if (ev.type == GRPC_OP_COMPLETE) {
            struct grpc_tag *t = tag_of(ev);
            hand_over(owner_of(x->hub, t), t);
        }
    }
    return NULL;
}

void grpc_hub_set_active(struct grpc_hub *guest, bool is_active)
{
    struct grpc_hub *h = guest->host;
    ASSERT(h != guest);
    pthread_mutex_lock(&h->lock);
    h->guests = is_active ? h->guests + 1 : h->guests - 1;
    if (is_active) { /* If loop 0 polls, it finds at its next tick that the thread has taken over. */
        h->is_thread_resting = false;
        pthread_cond_signal(&h->resume);
        pthread_cond_broadcast(&h->helpers_resume);
    }
    if (h->helper_count < h->guests / GUESTS_A_HELPER) {
        struct helper *x = &h->helpers[h->helper_count];
        x->hub = h;
        /* Without it, the other threads do its work. */
        h->helper_count += pthread_create(&x->thread, NULL, helper_main, x) == 0;
    }
    pthread_mutex_unlock(&h->lock);
}

/* ---- the loop's side. A completion may put the last reference: who runs some holds one. ---- */

/* Those that are in the list now. Returns how many. */
static int run_tags(struct list *tags)
{
    struct list batch;
    list_head_init(&batch);
    list_splice_back(&batch, tags);
    int count = 0;
    for (; !list_is_empty(&batch); count++) {
        struct grpc_tag *tag = LIST_ITEM(list_pop_front(&batch), struct grpc_tag, link);
        tag->is_put_off = false;
        tag->done(tag, tag->ok);
    }
    return count;
}

/* False: the answer was empty. */
static bool run_one(struct grpc_hub *h)
{
    grpc_event ev = ask(h);
    if (ev.type != GRPC_OP_COMPLETE) {
        return false;
    }
    struct grpc_tag *tag = tag_of(ev);
    if (owner_of(h, tag) != h) {
        hand_over(tag->hub, tag);
        return true;
    }
    tag->done(tag, tag->ok);
    h->quiet_ticks = 0;
    metric_add(h->m_by_loop, 1);
    return true;
}

/* Runs completions until so many answers in a row were empty. Returns how many. */
static int drain(struct grpc_hub *h, int empty_max)
{
    int count = 0;
    for (int empty = 0; empty < empty_max && count < BATCH_MAX;) {
        bool has_run = run_one(h);
        count += has_run;
        empty = has_run ? 0 : empty + 1;
    }
    if (count == BATCH_MAX) {
        h->has_events = true;
        loop_uv_defer_last(h->loop, &h->turn_end);
    }
    h->asked_ns = loop_now_ns(h->loop);
    return count;
}

static void tell_news(struct grpc_hub *h)
{
    list_splice_back(&h->after_turn, &h->on_news);
    loop_uv_defer_last(h->loop, &h->turn_end);
}

void grpc_hub_expect(struct grpc_hub *h)
{
    if (h->watch != NULL && low_latency_may_spin() &&
        (h->awake_credit > 0 || ++h->expected_count % AWAKE_TRY_EACH == 0)) {
        h->awake_credit = h->awake_credit > AWAKE_COST ? h->awake_credit - AWAKE_COST : 0;
        h->expected_until_ns = h->awake_until_ns = loop_clock_ns(h->loop) + AWAKE_NS;
        loop_uv_stay_awake(h->loop, h->expected_until_ns);
    }
}

static void on_readable(void *ctx)
{
    struct grpc_hub *h = ctx;
    if (loop_now_ns(h->loop) < h->expected_until_ns && h->awake_credit < AWAKE_CREDIT_MAX) {
        h->awake_credit += AWAKE_GAIN;
    }
    h->expected_until_ns = 0;
    h->refs++;
    h->has_events = true;
    tell_news(h);
    run_one(h); /* whether there are more is asked once this one is answered */
    grpc_hub_put(h);
}

static void turn_end_run(struct task *t)
{
    struct grpc_hub *h = CONTAINER_OF(t, struct grpc_hub, turn_end);
    h->refs++;
    for (int count = 0; count < BATCH_MAX && !list_is_empty(&h->after_turn);) {
        count += run_tags(&h->after_turn);
    }
    if (list_is_empty(&h->after_turn)) {
        loop_defer_cancel(t); /* the poll below covers what they have started */
    }
    if (h->watch != NULL) {
        /* A loop that is awake meets events one by one, so none lie behind them. */
        bool is_awake = loop_now_ns(h->loop) < h->awake_until_ns;
        int empty_max = h->has_events && !is_awake ? EMPTY_ANSWERS : 1;
        h->has_events = false;
        drain(h, empty_max);
    }
    grpc_hub_put(h);
}

static void give_back(struct grpc_hub *h, uint64_t at_least_ms)
{
    fd_watch_destroy(h->watch);
    h->watch = NULL;
    timer_stop(&h->tick);
    pthread_mutex_lock(&h->lock);
    h->is_thread_resting = false;
    h->thread_until_ns = loop_clock_ns(h->loop) + ms_to_ns(at_least_ms);
    pthread_cond_signal(&h->resume);
    pthread_mutex_unlock(&h->lock);
}

/* But for the tick the loop would sleep on, and it has not asked for a while. */
static bool is_unaware(struct grpc_hub *h)
{
    struct pollfd set = {.fd = h->epoll_fd, .events = POLLIN};
    return !h->turn_end.is_queued && loop_now_ns(h->loop) - h->asked_ns > ms_to_ns(1) &&
           poll(&set, 1, 0) == 0;
}

static void tick_fire(struct timer *t)
{
    struct grpc_hub *h = CONTAINER_OF(t, struct grpc_hub, tick);
    h->refs++;
    pthread_mutex_lock(&h->lock);
    h->has_ticked = true;
    bool has_stalled = !h->is_thread_resting;
    pthread_mutex_unlock(&h->lock);
    bool has_missed = is_unaware(h) && drain(h, EMPTY_ANSWERS) > 0;
    h->missed_ticks = has_missed ? h->missed_ticks + 1 : 0;
    h->has_events = true;
    tell_news(h);
    if (h->missed_ticks == MISSED_TICKS) {
        give_back(h, MISSED_REST_MS);
    } else if (has_stalled || ++h->quiet_ticks > QUIET_TICKS) {
        give_back(h, 0);
    } else {
        timer_start(h->loop, t, ms_to_ns(TICK_MS));
    }
    grpc_hub_put(h);
}

static void take_over(struct grpc_hub *h)
{
    h->watch = fd_watch_create(h->loop, h->epoll_fd, on_readable, h);
    if (h->watch == NULL) {
        give_back(h, MISSED_REST_MS);
        return;
    }
    h->quiet_ticks = h->missed_ticks = 0;
    h->expected_count = AWAKE_TRY_EACH - 1; /* the first one is tried */
    h->has_events = true;
    loop_uv_defer_last(h->loop, &h->turn_end);
    timer_start(h->loop, &h->tick, ms_to_ns(TICK_MS));
}

static void hub_run(struct task *t)
{
    struct grpc_hub *h = CONTAINER_OF(t, struct grpc_hub, task);
    struct list batch;
    list_head_init(&batch);
    pthread_mutex_lock(&h->lock);
    list_splice_back(&batch, &h->inbox);
    bool is_thread_resting = h->is_thread_resting;
    pthread_mutex_unlock(&h->lock);
    if (is_thread_resting && h->watch == NULL) {
        take_over(h);
    }
    h->refs++;
    metric_add(h->m_by_thread, run_tags(&batch));
    grpc_hub_put(h);
}

/* The library has kept the first operation that this thread has completed meanwhile, if any. */
static void take_own_completion(struct grpc_hub *h)
{
    grpc_event ev = {.type = GRPC_OP_COMPLETE};
    if (!grpc_completion_queue_thread_local_cache_flush(h->queue, &ev.tag, &ev.success)) {
        return;
    }
    struct grpc_tag *t = tag_of(ev);
    if (owner_of(h, t) != h) {
        hand_over(owner_of(h, t), t);
        return;
    }
    list_push_back(&h->after_turn, &t->link);
    loop_uv_defer_last(h->loop, &h->turn_end);
    metric_add(grpc_hub_may_put_off(h) ? h->m_by_loop : h->m_by_thread, 1);
}

void grpc_start(struct grpc_hub *h, grpc_call *call, const grpc_op *ops, size_t count,
                struct grpc_tag *tag)
{
    tag->hub = h;
    GRPC_TAG_GIVE(tag);
    grpc_completion_queue_thread_local_cache_init(h->queue);
    grpc_call_error e = grpc_call_start_batch(call, ops, count, tag, NULL);
    ASSERT_MSG(e == GRPC_CALL_OK, "grpc_call_start_batch: %s", grpc_call_error_to_string(e));
    take_own_completion(h);
    if (h->watch != NULL) { /* Others may have completed too, and no socket tells. */
        loop_uv_defer_last(h->loop, &h->turn_end);
    }
}

bool grpc_hub_may_put_off(const struct grpc_hub *h)
{
    return h->watch != NULL || h->host->guests > 0;
}

void grpc_put_off(struct grpc_hub *h, struct grpc_tag *tag, enum grpc_when when)
{
    if (tag->is_put_off) {
        list_unlink(&tag->link);
    }
    tag->is_put_off = tag->ok = true;
    if (when == GRPC_ON_NEWS && h->watch != NULL) {
        list_push_back(&h->on_news, &tag->link);
    } else {
        list_push_back(&h->after_turn, &tag->link);
        loop_uv_defer_last(h->loop, &h->turn_end);
    }
}

/* ---- life ---- */

/* Debian's Abseil keeps a graph of all locks, an aid for debugging that takes a twentieth of a call.
 * Its switch has a C++ name only. Where that is another, the graph stays. */
static void end_lock_graph(void)
{
    void *symbol = dlsym(RTLD_DEFAULT,
                         "_ZN4absl7debian329SetMutexDeadlockDetectionModeENS0_15OnDeadlockCycleE");
    if (symbol == NULL) { /* Debian 13 */
        symbol = dlsym(RTLD_DEFAULT,
                       "_ZN4absl7debian729SetMutexDeadlockDetectionModeENS0_15OnDeadlockCycleE");
    }
    if (symbol != NULL) {
        void (*set_mode)(int);
        memcpy(&set_mode, &symbol, sizeof(set_mode));
        set_mode(0); /* kIgnore */
    }
}

static struct metric *completions_metric(const char *label)
{
    return metric_counter("sherd_grpc_completions_total", label,
                          "Completed gRPC operations, by the thread that polled for them");
}

static struct grpc_hub *hub_create(struct loop *l)
{
    struct grpc_hub *h = MEM_NEW(struct grpc_hub);
    h->loop = l;
    h->host = h;
    h->refs = 1;
    h->task.run = hub_run;
    h->tick.fire = tick_fire;
    h->turn_end.run = turn_end_run;
    h->m_by_thread = completions_metric("by=\"thread\"");
    h->m_by_loop = completions_metric("by=\"loop\"");
    pthread_mutex_init(&h->lock, NULL);
    pthread_cond_init(&h->resume, NULL);
    pthread_cond_init(&h->helpers_resume, NULL);
    list_head_init(&h->inbox);
    list_head_init(&h->after_turn);
    list_head_init(&h->on_news);
    return h;
}

struct grpc_hub *grpc_hub_guest(struct grpc_hub *host, struct loop *l)
{
    struct grpc_hub *h = hub_create(l);
    h->host = host;
    h->queue = host->queue;
    h->tls = host->tls;
    return h;
}

struct grpc_hub *grpc_hub_get(struct loop *l)
{
    pthread_mutex_lock(&hubs_lock);
    LIST_FOREACH(it, &hubs)
    {
        struct grpc_hub *h = LIST_ITEM(it, struct grpc_hub, link);
        if (h->loop == l) {
            h->refs++;
            pthread_mutex_unlock(&hubs_lock);
            return h;
        }
    }
    struct grpc_hub *h = hub_create(l);
    if (!grpc_is_initialized()) { /* no thread holds a lock */
        end_lock_graph();
    }
    h->epoll_fd = grpc_library_ref_epoll();
    h->epoll_fd = low_latency_is_on() ? h->epoll_fd : -1;
    h->thread_until_ns = h->epoll_fd < 0 ? UINT64_MAX : 0;
    h->queue = grpc_completion_queue_create_for_next(NULL);
    list_push_back(&hubs, &h->link);
    pthread_mutex_unlock(&hubs_lock);
    if (shortage_pthread_create(&h->thread, NULL, hub_main, h) != 0) {
        fatal("could not start the gRPC queue thread");
    }
    return h;
}

static void end_queue(struct grpc_hub *h)
{
    ASSERT(h->guests == 0);
    pthread_mutex_lock(&hubs_lock);
    list_unlink(&h->link);
    pthread_mutex_unlock(&hubs_lock);
    give_back(h, 0);
    pthread_mutex_lock(&h->lock);
    h->is_ending = true;
    pthread_cond_broadcast(&h->helpers_resume);
    pthread_mutex_unlock(&h->lock);
    grpc_completion_queue_shutdown(h->queue);
    pthread_join(h->thread, NULL);
    for (unsigned i = 0; i < h->helper_count; i++) {
        pthread_join(h->helpers[i].thread, NULL);
    }
    grpc_completion_queue_destroy(h->queue);
    grpc_library_unref();
}

void grpc_hub_put(struct grpc_hub *h)
{
    ASSERT(h->refs > 0);
    if (--h->refs > 0) {
        return;
    }
    ASSERT(list_is_empty(&h->after_turn) && list_is_empty(&h->on_news));
    loop_defer_cancel(&h->turn_end);
    if (h->host == h) {
        end_queue(h);
    }
    ASSERT(list_is_empty(&h->inbox));
    pthread_cond_destroy(&h->resume);
    pthread_cond_destroy(&h->helpers_resume);
    pthread_mutex_destroy(&h->lock);
    mem_free(h);
}

grpc_completion_queue *grpc_hub_queue(struct grpc_hub *h)
{
    return h->queue;
}

void grpc_hub_secure(struct grpc_hub *h, struct tls *tls)
{
    h->tls = tls;
}

struct tls *grpc_hub_tls(const struct grpc_hub *h)
{
    return h->tls;
}
