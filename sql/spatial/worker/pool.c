/*
 * See pool.h.
 *
 * 1. A worker serves one request at a time, so its crash fails only one statement.
 * 2. It is used again only after a complete reply. A cancel or a memory limit kills it, and the statement
 *    ends once the process is gone.
 * 3. A request needs one of its loop's slots, so that many sessions share a few workers. It gives the
 *    slot up after SLOT_MS, so that a long request does not hold up the others.
 */
#include "pool.h"

#include "base/cores.h"
#include "base/fiber.h"
#include "base/log.h"
#include "base/loop/parking.h"
#include "base/loop_uv.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "calls.h"
#include "process.h"
#include "spatial/library.h"
#include "sql/numeric/exact_math.h"
#include "sql/spatial/worker.h"
#include "wire.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

enum {
    SLOTS = 2,
    SLOT_MS = 200,
    CHECK_MS = 10, /* between two checks for a cancel and of the worker's memory */
    LONG_CHECKS =
        100, /* After so many, the worker gets a lower priority, which cannot be undone. */
    NICER = 10,
    IDLE_MAX = 128,
    IDLE_BYTES_MAX = 128 << 20,
    REQUESTS_A_CHECK = 256, /* Short requests can leak too. */
    SMALL_BYTES = 32 << 20, /* A smaller worker goes on when the node is short of memory. */
    EXIT_OF_LOADER = 127,
};

bool spatial_uses_workers;
static atomic_size_t busy_bytes; /* of all workers whose request has been checked */

static struct {
    pthread_mutex_t lock;
    struct spatial_process v[IDLE_MAX]; /* The most recently used one is last. */
    unsigned n, most;
} idle = {.lock = PTHREAD_MUTEX_INITIALIZER};

static _Thread_local struct {
    int taken;
    struct list queue;
} slots;

struct exchange {
    struct fiber *fiber; /* NULL: it may not park */
    struct list link;    /* in the queue for a slot */
    struct gate admitted;
    struct timer slot; /* It is armed while the request has a slot. */
    struct spatial_process worker;
    struct fd_watch *watch;
    struct timer check;
    int checks;
    size_t first_bytes, bytes; /* the worker's memory at the first and the latest check */
    bool has_ended;
};

void spatial_workers_enable(void)
{
    unsigned most = 2 * SLOTS * cores_allowed();
    idle.most = most < IDLE_MAX ? most : IDLE_MAX;
    spatial_uses_workers = true;
    /* If the parent left this ignored, the id of a dead worker could pass to another process. */
    (void)signal(SIGCHLD, SIG_DFL);
}

/* ---- slots and idle workers ---- */

static void admit_next(void)
{
    if (slots.taken < SLOTS && !list_is_empty(&slots.queue)) {
        struct exchange *x = LIST_ITEM(list_pop_front(&slots.queue), struct exchange, link);
        slots.taken++;
        timer_start(fiber_loop(x->fiber), &x->slot, ms_to_ns(SLOT_MS));
        gate_open(&x->admitted);
    }
}

static void release_slot(struct timer *slot)
{
    timer_stop(slot);
    slots.taken--;
    admit_next();
}

static struct status *await_slot(struct exchange *x)
{
    TRY(fiber_check(x->fiber));
    if (slots.queue.next == NULL) {
        list_head_init(&slots.queue);
    }
    gate_init(&x->admitted);
    list_push_back(&slots.queue, &x->link);
    admit_next();
    struct status *st = gate_wait(x->fiber, &x->admitted);
    if (!x->admitted.is_open) {
        list_unlink(&x->link);
    }
    return st;
}

static struct status *take_worker(struct spatial_process *out)
{
    for (;;) {
        pthread_mutex_lock(&idle.lock);
        *out = idle.n > 0 ? idle.v[--idle.n] : (struct spatial_process){0};
        pthread_mutex_unlock(&idle.lock);
        if (out->pid == 0) {
            return spatial_process_start(out);
        }
        if (out->has_exact_math == math_is_exact() &&
            poll(&(struct pollfd){.fd = out->socket, .events = POLLIN}, 1, 0) == 0) {
            return NULL;
        }
        /* It was killed while it was idle, or its transformations have the host's last bits. */
        (void)spatial_process_end(out);
    }
}

static bool keep_worker(struct exchange *x)
{
    bool may_have_grown = ++x->worker.requests % REQUESTS_A_CHECK == 0 || x->checks > 0;
    if (x->checks >= LONG_CHECKS ||
        (may_have_grown && spatial_process_bytes(&x->worker) > IDLE_BYTES_MAX)) {
        return false;
    }
    pthread_mutex_lock(&idle.lock);
    bool has_room = idle.n < idle.most;
    if (has_room) {
        idle.v[idle.n++] = x->worker;
    }
    pthread_mutex_unlock(&idle.lock);
    return has_room;
}

/* ---- waiting for a worker ---- */

/* Whether the statement may use this much more memory. */
static struct status *check_room(size_t bytes)
{
    SCOPED_ARENA(a);
    return arena_reserve(a, bytes);
}

static struct status *check_worker(struct exchange *x)
{
    size_t before = x->bytes;
    x->bytes = spatial_process_bytes(&x->worker);
    size_t of_all = atomic_fetch_add(&busy_bytes, x->bytes - before) + x->bytes - before;
    x->first_bytes = x->checks++ == 0 ? x->bytes : x->first_bytes;
    if (x->checks == LONG_CHECKS) {
        (void)setpriority(PRIO_PROCESS, (id_t)x->worker.pid, getpriority(PRIO_PROCESS, 0) + NICER);
    }
    if (x->bytes > SMALL_BYTES && mem_limit() != 0 && mem_used() + of_all > mem_limit()) {
        return status_hint(status_sql(LIMIT, "53200", "out of memory for spatial workers"),
                           "Run fewer spatial statements at a time, or raise node.memory_mb.");
    }
    TRY(check_room(x->bytes > x->first_bytes ? x->bytes - x->first_bytes : 0));
    return x->fiber != NULL ? fiber_check(x->fiber) : NULL;
}

static void on_ready(void *exchange)
{
    struct exchange *x = exchange;
    fd_watch_destroy(x->watch);
    x->watch = NULL;
    fiber_wake(x->fiber);
}

static void on_check_due(struct timer *t)
{
    on_ready(CONTAINER_OF(t, struct exchange, check));
}

/* Only a check notices a cancel, so a request that is nearly done does not cost its worker. */
static struct status *await_socket(struct exchange *x, short event)
{
    if (x->fiber == NULL) {
        int ready = poll(&(struct pollfd){.fd = x->worker.socket, .events = event}, 1, CHECK_MS);
        return ready == 0 ? check_worker(x) : NULL;
    }
    struct loop *l = fiber_loop(x->fiber);
    if (!timer_is_armed(&x->check)) {
        timer_start(l, &x->check, ms_to_ns(CHECK_MS));
    }
    x->watch = fd_watch_create(l, x->worker.socket, on_ready, x);
    if (x->watch == NULL) {
        return status_new(LIMIT, "could not watch the socket of a spatial worker");
    }
    if (event == POLLOUT) {
        fd_watch_for_writing(x->watch);
    }
    while (x->watch != NULL) {
        fiber_park_hard(x->fiber);
    }
    return timer_is_armed(&x->check) ? NULL : check_worker(x);
}

/* Sends (POLLOUT) or receives (POLLIN) all the bytes. */
static struct status *transfer(struct exchange *x, short event, uint8_t *bytes, size_t size)
{
    for (;;) {
        ssize_t n = event == POLLIN
                        ? recv(x->worker.socket, bytes, size, MSG_DONTWAIT)
                        : send(x->worker.socket, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n == 0 || (n < 0 && errno != EAGAIN)) {
            x->has_ended = true;
            return status_new(IO, "the spatial worker has closed its connection");
        }
        if (n == (ssize_t)size) {
            return NULL;
        }
        if (n > 0) {
            bytes += n;
            size -= (size_t)n;
        }
        TRY(await_socket(x, event));
    }
}

static struct status *converse(struct exchange *x, struct arena *a, struct buf *request,
                               struct slice *out_reply)
{
    uint8_t header[WIRE_HEADER_BYTES];
    TRY(transfer(x, POLLOUT, request->data, request->len));
    TRY(transfer(x, POLLIN, header, sizeof(header)));
    size_t size = get_u64(header);
    TRY(check_room(size));
    uint8_t *reply = arena_alloc(a, size);
    *out_reply = slice_make(reply, size);
    return transfer(x, POLLIN, reply, size);
}

/* None of these errors makes the router repeat the request on another node. */
static struct status *report_end(const char *function, int how)
{
    bool has_signal = WIFSIGNALED(how);
    const char *kind = has_signal ? "signal" : "exit status";
    int number = has_signal ? WTERMSIG(how) : WEXITSTATUS(how);
    LOGW("sql", "a spatial worker ended with %s %d in %s()", kind, number, function);
    if (has_signal && number == SIGKILL) {
        return status_hint(status_sql(LIMIT, "53200", "the worker of %s() was killed", function),
                           "The machine may be out of memory. See the kernel's log.");
    }
    if (!has_signal && number == EXIT_OF_LOADER) {
        return spatial_library_note(status_hint(
            status_sql(UNSUPPORTED, "58P01", "a spatial worker could not load its libraries"),
            "If the server's files were replaced or removed, restart the node."));
    }
    if (has_signal && number == SIGBUS) { /* A page of a mapped file could not be read. */
        return spatial_library_note(status_hint(
            status_sql(UNSUPPORTED, "58P01", "a spatial worker ended with a bus error in %s()",
                       function),
            "A library in lib/sherd may be truncated or unreadable. Install the server again."));
    }
    struct status *st = status_sql(INVALID, "XX000", "GEOS or PROJ crashed in %s()", function);
    st = status_detail(st, "Its worker process ended with %s %d. No other statement is affected.",
                       kind, number);
    return status_hint(st, "Invalid or nearly collinear input can cause this. Try ST_MakeValid() "
                           "or ST_SnapToGrid() on it.");
}

static struct status *use_worker(struct exchange *x, struct arena *a, const char *function,
                                 struct buf *request, struct slice *out_reply)
{
    TRY(take_worker(&x->worker));
    struct status *st = converse(x, a, request, out_reply);
    timer_stop(&x->check);
    busy_bytes -= x->bytes;
    if (st == NULL && keep_worker(x)) {
        return arena_reserve(a,
                             0); /* The small budget of constant folding must not cost a worker. */
    }
    int how = spatial_process_end(&x->worker);
    if (x->has_ended) {
        status_free(st);
        return report_end(function, how);
    }
    return st;
}

struct status *spatial_pool_exchange(struct arena *a, const char *function, struct buf *request,
                                     struct slice *out_reply)
{
    struct exchange x = {
        .fiber = fiber_parkable(), .slot.fire = release_slot, .check.fire = on_check_due};
    struct status *st = x.fiber != NULL ? await_slot(&x) : NULL;
    if (st == NULL) {
        st = use_worker(&x, a, function, request, out_reply);
    }
    if (timer_is_armed(&x.slot)) {
        release_slot(&x.slot);
    }
    return st != NULL ? st : turn_share(x.fiber); /* A quick worker never makes the fiber park. */
}
