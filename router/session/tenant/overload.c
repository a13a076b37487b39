/* See overload.h. */
#include "overload.h"

#include "router_internal.h"

#include "base/check.h"
#include "base/loops.h"
#include "base/mem.h"

enum {
    CLASSES = 512,       /* Keys that meet in one of them share it while it is in use. */
    LAG_MS = 10,         /* From this lag on, a loop is overloaded. */
    FREE_WORK_MS = 25,   /* A class may always have so much work under way, */
    LIMIT_LEAST = 2,     /* and so many transactions. */
    FIRST_WORK_MS = 100, /* Likewise, its limit before any lag has been seen. */
    FIRST_LIMIT = 4,
    ROW_NS = 100, /* what a shard spends on a row at least, with its threads that read ahead */
    FIRST_COST_NS = 1000000,
    SHRINK_EVERY_MS = 20,
    GROW_EVERY_MS = 5,
    BLIND_MS = 100,
    FORGET_MS = 5000,
    STARVED_MS = 50,
    STARVED_COSTS = 4,
};

struct waiter {
    struct list link;
    struct fiber *fiber;
    bool may_begin;
};

struct txn_class {
    uint64_t key;
    struct loop *loop;
    unsigned running;
    unsigned limit;           /* 0: the first limit, which follows the cost */
    bool has_lagged;          /* since it had the first limit */
    uint64_t cost_ns, run_ns; /* means of those of a pass; 0 until a transaction has ended */
    bool has_news;            /* One has ended since the limit last grew. */
    uint32_t shard_lag_ms;    /* of the last reply */
    uint64_t shrunk_ns, grown_ns, begun_ns;
    uint64_t room_ns;  /* the time that has not been enough since it has lagged; or 0 */
    uint64_t ended_ns; /* when a statement last ended in time */
    struct list waiters;
    struct timer timer; /* runs while some wait */
};

struct overload {
    struct txn_class *classes[CLASSES];
    struct metric *m_waits, *m_refusals;
};

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t cost_of(const struct txn_class *c)
{
    return c->cost_ns != 0 ? c->cost_ns : FIRST_COST_NS;
}

static uint64_t lag_of(const struct txn_class *c)
{
    return larger(loop_lag_ns(c->loop), ms_to_ns(c->shard_lag_ms));
}

static bool is_calm(const struct txn_class *c)
{
    return lag_of(c) < ms_to_ns(LAG_MS) / 2;
}

static unsigned first_limit(const struct txn_class *c)
{
    return (unsigned)larger(ms_to_ns(FIRST_WORK_MS) / cost_of(c), FIRST_LIMIT);
}

static unsigned limit_of(const struct txn_class *c)
{
    return c->limit != 0 ? c->limit : first_limit(c);
}

static void shrink(struct txn_class *c)
{
    uint64_t least = larger(ms_to_ns(FREE_WORK_MS) / cost_of(c), LIMIT_LEAST);
    uint64_t now = loop_now_ns(c->loop);
    unsigned used = limit_of(c) < c->running ? limit_of(c) : c->running;
    if (used >= least && now - c->shrunk_ns >= ms_to_ns(SHRINK_EVERY_MS)) {
        c->limit = (unsigned)larger(used / 2, least);
        c->shrunk_ns = now;
        c->has_lagged = true;
    }
}

static void let_begin(struct txn_class *c)
{
    struct waiter *w = LIST_ITEM(list_pop_front(&c->waiters), struct waiter, link);
    w->may_begin = true;
    c->running++;
    c->begun_ns = loop_now_ns(c->loop);
    fiber_wake(w->fiber);
}

static void serve_waiters(struct txn_class *c)
{
    while (c->running < limit_of(c) && !list_is_empty(&c->waiters)) {
        let_begin(c);
    }
    if (list_is_empty(&c->waiters)) {
        timer_stop(&c->timer);
    }
    if (c->running < c->limit / 2 && c->running < first_limit(c) && !c->has_lagged) {
        c->limit = 0;
    }
}

/* Until a costly transaction has ended, its shards may not have reported their lag. */
static void grow(struct txn_class *c, uint64_t now)
{
    if (c->room_ns != 0 && (c->running > c->limit || (c->limit + 1) * cost_of(c) >= c->room_ns)) {
        return;
    }
    bool is_informed = c->has_news || cost_of(c) <= FIRST_COST_NS;
    if (now - c->grown_ns >= (is_informed ? cost_of(c) : larger(cost_of(c), ms_to_ns(BLIND_MS)))) {
        unsigned limit = (unsigned)larger(limit_of(c), c->running);
        c->limit = limit + 1 + (is_informed && !c->has_lagged ? limit / 4 : 0);
        c->grown_ns = now;
        c->has_news = false;
    }
}

/* Those under way may be waiting for locks or for their clients, and report no lag any more. */
static void on_timer(struct timer *t)
{
    struct txn_class *c = CONTAINER_OF(t, struct txn_class, timer);
    uint64_t now = loop_now_ns(c->loop);
    uint64_t silent_ns = now - c->begun_ns;
    timer_start(c->loop, t, ms_to_ns(GROW_EVERY_MS));
    if (lag_of(c) >= ms_to_ns(LAG_MS)) {
        shrink(c);
    }
    if (silent_ns >= larger(STARVED_COSTS * cost_of(c), ms_to_ns(STARVED_MS))) {
        c->shard_lag_ms = 0;
        let_begin(c);
    } else if (is_calm(c)) {
        grow(c, now);
    }
    serve_waiters(c);
}

static struct txn_class *class_of(struct router *r, uint64_t key)
{
    struct txn_class **at = &r->overload->classes[(key ^ key >> 32U) % CLASSES];
    struct txn_class *c = *at;
    if (c == NULL || (c->key != key && c->running == 0 && list_is_empty(&c->waiters))) {
        c = *at = c != NULL ? c : MEM_NEW(struct txn_class);
        timer_stop(&c->timer);
        *c = (struct txn_class){.key = key, .loop = r->loop, .timer.fire = on_timer};
        list_head_init(&c->waiters);
    }
    return c;
}

void overload_init(struct router *r)
{
    r->overload = MEM_NEW(struct overload);
    r->overload->m_waits = metric_counter("sherd_overload_waits_total", NULL,
                                          "Transactions that have waited because of overload");
    r->overload->m_refusals = metric_counter("sherd_overload_refusals_total", NULL,
                                             "Transactions that were refused because of overload");
}

void overload_free(struct router *r)
{
    for (size_t i = 0; r->overload != NULL && i < CLASSES; i++) {
        if (r->overload->classes[i] != NULL) {
            timer_stop(&r->overload->classes[i]->timer);
            mem_free(r->overload->classes[i]);
        }
    }
    mem_free(r->overload);
}

static struct status *overloaded(struct router *r, const struct txn_class *c, uint64_t waited_ns)
{
    metric_add(r->overload->m_refusals, 1);
    struct status *st =
        status_sql(LIMIT, "53000",
                   "the node is overloaded, so the statement could not end within its timeout");
    st = status_detail(st, "It has not begun, and has waited for %llu ms behind %u like it.",
                       (unsigned long long)(waited_ns / ms_to_ns(1)), c->running);
    return status_hint(st, "Try again later, or on another node. sherd_usage shows who uses the "
                           "cluster.");
}

/* It leaves twice the usual time for the statement, but waits for a part of its limit in any case. */
static uint64_t patience_ns(const struct txn_class *c, uint64_t left_ns)
{
    uint64_t needed = larger(2 * c->run_ns, left_ns / 2);
    return needed < left_ns - left_ns / 4 ? left_ns - needed : left_ns / 4;
}

static struct status *await_turn(struct fiber *f, struct router *r, struct txn_class *c)
{
    struct waiter w = {.fiber = f};
    uint64_t now = loop_clock_ns(r->loop);
    uint64_t deadline = fiber_deadline(f);
    if (list_is_empty(&c->waiters)) {
        c->begun_ns = loop_now_ns(r->loop);
        c->has_news = false;
        timer_start(r->loop, &c->timer, ms_to_ns(GROW_EVERY_MS));
    }
    list_push_back(&c->waiters, &w.link);
    metric_add(r->overload->m_waits, 1);
    fiber_set_deadline(f, deadline > now ? now + patience_ns(c, deadline - now) : deadline);
    struct status *st = NULL;
    while (!w.may_begin && st == NULL) {
        st = fiber_park(f);
    }
    fiber_set_deadline(f, deadline);
    status_free(st);
    if (w.may_begin) {
        return NULL;
    }
    list_unlink(&w.link);
    serve_waiters(c);
    TRY(fiber_check(f));
    return overloaded(r, c, loop_clock_ns(r->loop) - now);
}

struct status *overload_enter(struct fiber *f, struct router *r, struct overload_pass *p,
                              uint64_t key)
{
    overload_leave(p);
    struct txn_class *c = class_of(r, key);
    if (c->has_lagged && loop_now_ns(r->loop) - c->shrunk_ns > ms_to_ns(FORGET_MS)) {
        c->has_lagged = false;
        c->room_ns = 0;
    }
    if (c->running >= limit_of(c) || !list_is_empty(&c->waiters)) {
        TRY(await_turn(f, r, c));
    } else {
        c->running++;
    }
    *p = (struct overload_pass){.class = c};
    return NULL;
}

/* No read has ended during a whole timeout, so no shard has told its cost or its lag. They have
 * shared a core, and each costs more than its part of that time. */
static void note_standstill(struct txn_class *c, uint64_t run_ns)
{
    bool is_crowded = c->running > (list_is_empty(&c->waiters) ? FIRST_LIMIT : 1);
    bool is_known = c->room_ns != 0 && c->shrunk_ns + run_ns / 2 > loop_now_ns(c->loop);
    if (is_crowded && !is_known) {
        c->cost_ns = larger(c->cost_ns, run_ns / c->running);
        c->limit = 1;
        c->room_ns = run_ns;
        c->shrunk_ns = loop_now_ns(c->loop);
        c->has_lagged = true;
    }
}

void overload_note(struct fiber *f, struct overload_pass *p, uint64_t began_ns, uint64_t cpu_ns,
                   const struct txn_reading *read)
{
    struct txn_class *c = p->class;
    if (c == NULL) {
        return;
    }
    uint64_t now = larger(loop_now_ns(c->loop), began_ns + 1);
    uint64_t deadline = fiber_deadline(f);
    p->cost_ns += larger(larger(cpu_ns, read->cpu_ns), read->rows * ROW_NS);
    p->run_ns = p->run_ns != 0 ? p->run_ns : now - began_ns;
    p->is_cut_short |= status_consume(fiber_check(f));
    if (p->only_reads && deadline != 0 && now >= deadline && c->ended_ns < began_ns) {
        note_standstill(c, now - began_ns);
    } else if (!p->is_cut_short) {
        c->ended_ns = now;
    }
    /* A few long statements cause little lag, but may still keep each other from ending in time. */
    bool is_tight = deadline != 0 && now + (now - began_ns) >= deadline &&
                    cost_of(c) > ms_to_ns(LAG_MS) && lag_of(c) > 0;
    if (is_tight || lag_of(c) >= ms_to_ns(LAG_MS)) {
        shrink(c);
    }
}

static uint64_t mean_with(uint64_t mean, uint64_t value)
{
    return larger(mean == 0 ? value : mean - mean / 8 + value / 8, 1);
}

void overload_leave(struct overload_pass *p)
{
    struct txn_class *c = p->class;
    if (c == NULL) {
        return;
    }
    ASSERT(c->running > 0);
    p->class = NULL;
    c->running--;
    c->has_news = true;
    if (!p->is_cut_short || p->cost_ns > cost_of(c)) {
        c->cost_ns = mean_with(c->cost_ns, p->cost_ns);
        c->run_ns = mean_with(c->run_ns, p->run_ns);
    }
    if (c->limit != 0 || !list_is_empty(&c->waiters)) {
        serve_waiters(c);
    }
}

uint32_t *overload_shard_lag(const struct overload_pass *p)
{
    return p->class != NULL ? &p->class->shard_lag_ms : NULL;
}
