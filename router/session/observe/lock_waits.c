/* See lock_waits.h. */
#include "lock_waits.h"

#include "api/rpc.h"
#include "base/log.h"
#include "base/scoped.h"
#include "jobs/task.h"
#include "session/session_internal.h"
#include "stats/redact.h"

#include <inttypes.h>

enum { TICK_MS = 50, PATIENCE_MS = 1000, TEXT_BYTES_MAX = 1024 };

/* A wait that has been logged, and has not been seen to end. */
struct logged_wait {
    uint32_t pid;
    uint64_t shard_id, number;
    const char *lock;
    uint64_t began_ms;
};

struct watcher {
    struct router *router;
    struct buf logged; /* struct logged_wait */
    uint64_t asked_ms; /* when the nodes were last asked */
    uint64_t due_ms;   /* when a wait that was too young then will be old enough; or UINT64_MAX */
};

/* What the nodes have answered. */
struct answers {
    struct arena *arena;
    struct buf edges;    /* pointers to Sherd__V1__WaitEdge */
    struct buf sessions; /* pointers to Sherd__V1__SessionView; empty until a pid is needed */
};

static uint64_t now_ms(const struct watcher *w)
{
    return loop_clock_ns(w->router->loop) / ms_to_ns(1);
}

/* 0 unless the session runs a statement whose waits are to be logged. */
static uint64_t threshold_ms(const struct session *s)
{
    return s->running != NULL && !s->is_lost ? s->values.logged_wait_ms : 0;
}

/* Appends what the nodes list. One that does not answer is left out. */
static void ask(struct fiber *f, struct router *r, enum rpc_method method, struct answers *x)
{
    uint64_t *nodes = ARENA_ARRAY(x->arena, uint64_t, NODE_LIST_MAX);
    size_t count = method == RPC_SHARD_WAITS ? shard_map_nodes(r->meta, nodes, NODE_LIST_MAX)
                                             : router_nodes(r->meta, nodes, NODE_LIST_MAX);
    struct rpc_call *calls = ARENA_ARRAY(x->arena, struct rpc_call, count + 1);
    Sherd__V1__WaitsRequest waits = SHERD__V1__WAITS_REQUEST__INIT;
    Sherd__V1__ObserveRequest sessions = SHERD__V1__OBSERVE_REQUEST__INIT;
    bool is_for_sessions = method == RPC_COORDINATOR_OBSERVE;
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(PATIENCE_MS));
    for (size_t i = 0; i < count; i++) {
        rpc_start(f, r->rpc, nodes[i], method, is_for_sessions ? (void *)&sessions : &waits,
                  x->arena, &calls[i]);
    }
    for (size_t i = 0; i < count; i++) {
        if (status_consume(rpc_wait(f, &calls[i]))) {
            continue;
        }
        if (is_for_sessions) {
            const Sherd__V1__ObserveReply *reply = calls[i].reply;
            buf_put(&x->sessions, reply->sessions, reply->n_sessions * sizeof(void *));
        } else {
            const Sherd__V1__WaitsReply *reply = calls[i].reply;
            buf_put(&x->edges, reply->edges, reply->n_edges * sizeof(void *));
        }
    }
    fiber_set_deadline(f, outer);
}

static const void *item(const struct buf *pointers, size_t i)
{
    return i < pointers->len / sizeof(void *) ? ((void *const *)(void *)pointers->data)[i] : NULL;
}

static bool is_wait_of(const Sherd__V1__WaitEdge *e, const struct session *s)
{
    uint64_t incarnation = 0;
    uint64_t counter = 0;
    if (e->session != 0 || e->waiter == NULL || s->txn == NULL) {
        return e->session == s->id;
    }
    txn_id(s->txn, &incarnation, &counter);
    return e->waiter->incarnation == incarnation && e->waiter->counter == counter;
}

/* The oldest wait of a session that is watched; or NULL. */
static const Sherd__V1__WaitEdge *wait_of(const struct answers *x, const struct session *s)
{
    const Sherd__V1__WaitEdge *oldest = NULL;
    for (size_t i = 0; threshold_ms(s) != 0 && item(&x->edges, i) != NULL; i++) {
        const Sherd__V1__WaitEdge *e = item(&x->edges, i);
        if (is_wait_of(e, s) && (oldest == NULL || e->waited_ms > oldest->waited_ms)) {
            oldest = e;
        }
    }
    return oldest;
}

/* 0 for a holder without a session, as in pg_blocking_pids(). */
static uint32_t holder_pid(const struct answers *x, const Sherd__V1__TxnId *holder)
{
    uint64_t incarnation = 0;
    uint32_t pid = advisory_session(holder, &incarnation);
    for (size_t i = 0; pid == 0 && item(&x->sessions, i) != NULL; i++) {
        const Sherd__V1__SessionView *v = item(&x->sessions, i);
        pid = v->incarnation == holder->incarnation && v->txn == holder->counter ? v->pid : 0;
    }
    return pid;
}

static void log_wait(struct watcher *w, const struct answers *x, const struct session *s,
                     const Sherd__V1__WaitEdge *wait)
{
    uint64_t incarnation = 0;
    bool is_advisory = advisory_session(wait->holder, &incarnation) != 0;
    struct logged_wait logged = {s->id, wait->shard_id, wait->wait,
                                 is_advisory ? "an advisory lock" : "a table lock",
                                 now_ms(w) - wait->waited_ms};
    logged.lock = wait->shard_id != 0 ? "a row lock" : logged.lock;
    SCOPED_BUF(text);
    for (size_t i = 0; item(&x->edges, i) != NULL; i++) {
        const Sherd__V1__WaitEdge *e = item(&x->edges, i);
        if (is_wait_of(e, s) && e->shard_id == wait->shard_id && e->wait == wait->wait) {
            buf_printf(&text, "%s%u", text.len > 0 ? "," : "", holder_pid(x, e->holder));
        }
    }
    buf_printf(&text, " user=%s database=%s statement: ", s->user, s->database);
    redact(slice_str(s->activity.query), TEXT_BYTES_MAX, &text);
    LOGI("locks", "process %u still waiting for %s after %" PRIu64 " ms: blocked_by=%.*s", s->id,
         logged.lock, wait->waited_ms, (int)text.len, (const char *)text.data);
    buf_put(&w->logged, &logged, sizeof(logged));
}

static bool is_logged(const struct watcher *w, const struct session *s,
                      const Sherd__V1__WaitEdge *e)
{
    const struct logged_wait *all = (void *)w->logged.data;
    for (size_t i = 0; i < w->logged.len / sizeof(*all); i++) {
        if (all[i].pid == s->id && all[i].shard_id == e->shard_id && all[i].number == e->wait) {
            return true;
        }
    }
    return false;
}

static void log_ended(struct watcher *w, const struct answers *x)
{
    struct logged_wait *all = (void *)w->logged.data;
    size_t kept = 0;
    for (size_t i = 0; i < w->logged.len / sizeof(*all); i++) {
        bool goes_on = false;
        for (size_t k = 0; item(&x->edges, k) != NULL; k++) {
            const Sherd__V1__WaitEdge *e = item(&x->edges, k);
            goes_on |= e->shard_id == all[i].shard_id && e->wait == all[i].number;
        }
        if (goes_on) {
            all[kept++] = all[i];
        } else {
            LOGI("locks", "process %u stopped waiting for %s within %" PRIu64 " ms", all[i].pid,
                 all[i].lock, now_ms(w) - all[i].began_ms);
        }
    }
    w->logged.len = kept * sizeof(*all);
}

/* Returns whether some wait is to be logged, and logs those if `logs`. */
static bool visit_new_waits(struct watcher *w, const struct answers *x, bool logs)
{
    bool has_any = false;
    LIST_FOREACH(it, &w->router->sessions)
    {
        const struct session *s = LIST_ITEM(it, struct session, link);
        const Sherd__V1__WaitEdge *e = wait_of(x, s);
        if (e != NULL && e->waited_ms < threshold_ms(s)) {
            uint64_t due_ms = now_ms(w) + threshold_ms(s) - e->waited_ms;
            w->due_ms = due_ms < w->due_ms ? due_ms : w->due_ms;
        } else if (e != NULL && !is_logged(w, s, e)) {
            has_any = true;
            if (logs) {
                log_wait(w, x, s, e);
            }
        }
    }
    return has_any;
}

static void look(struct fiber *f, struct watcher *w)
{
    SCOPED_ARENA(a);
    struct answers x = {.arena = a};
    w->asked_ms = now_ms(w);
    w->due_ms = UINT64_MAX;
    ask(f, w->router, RPC_SHARD_WAITS, &x);
    ask(f, w->router, RPC_COORDINATOR_WAITS, &x);
    log_ended(w, &x);
    if (visit_new_waits(w, &x, false)) {
        ask(f, w->router, RPC_COORDINATOR_OBSERVE, &x);
        (void)visit_new_waits(w, &x, true);
    }
    buf_deinit(&x.edges);
    buf_deinit(&x.sessions);
}

/* Returns false if no session is watched. A wait that began after the last look is too young to be
 * logged until its threshold has passed since then. */
static bool survey(const struct watcher *w, bool *out_is_due)
{
    bool is_needed = false;
    *out_is_due = now_ms(w) >= w->due_ms;
    LIST_FOREACH(it, &w->router->sessions)
    {
        const struct session *s = LIST_ITEM(it, struct session, link);
        uint64_t ms = threshold_ms(s);
        is_needed |= ms != 0;
        *out_is_due |= ms != 0 && now_ms(w) >= w->asked_ms + ms &&
                       session_wall_us(s) - s->activity.began_us >= (int64_t)ms * 1000;
    }
    *out_is_due |= w->logged.len > 0 && now_ms(w) >= w->asked_ms + PATIENCE_MS;
    return is_needed;
}

static void watch_waits(struct fiber *f, void *router)
{
    struct watcher w = {.router = router, .due_ms = UINT64_MAX};
    bool is_due = false;
    while (!status_consume(fiber_sleep(f, ms_to_ns(TICK_MS))) && survey(&w, &is_due)) {
        if (is_due) {
            look(f, &w);
        }
    }
    log_ended(&w, &(struct answers){0});
    buf_deinit(&w.logged);
    w.router->is_logging_waits = false;
}

void lock_waits_watch(struct router *r)
{
    if (!r->is_logging_waits && !r->is_closing) {
        r->is_logging_waits = true;
        task_start_cancellable(r, watch_waits, r);
    }
}
