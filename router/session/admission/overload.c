/*
 * The policy that keeps a loop from beginning more transactions than the processors can serve.
 *
 * If hundreds of statements share a core, all of them become slow, and with a timeout none ends. So
 * transactions are sorted into *classes*, by their tenant and their first statement, and each class
 * has a limit on its transactions under way. The limit works like TCP's congestion window. It
 * begins at an amount of work, so cheap classes never meet it. It halves while this loop or that of
 * a shard *lags* (loop_lag_ns()), and otherwise grows as long as some wait. While some wait, one of
 * them has its turn within a bounded time, whatever those under way do.
 */
#include "policy.h"

#include "base/loops.h"
#include "base/mem.h"
#include "base/order.h"

enum {
    LAG_MS = 10,         /* From this lag on, a loop is overloaded. */
    FREE_WORK_MS = 25,   /* A class may always have so much work under way, */
    LIMIT_LEAST = 2,     /* and so many transactions. */
    FIRST_WORK_MS = 100, /* Likewise, its limit before any lag has been seen. */
    FIRST_LIMIT = 4,
    ROW_NS = 100, /* what a shard spends on a row at least, with its threads that read ahead */
    FIRST_COST_NS = 1000000,
    SHRINK_EVERY_MS = 20,
    BLIND_MS = 100,
    FORGET_MS = 5000,
    STARVED_MS = 50,
    STARVED_COSTS = 4,
};

struct txn_class {
    struct admission_limit base;
    uint64_t key;
    struct loop *loop;
    unsigned limit;           /* 0: the first limit, which follows the cost */
    bool has_lagged;          /* since it had the first limit */
    uint64_t cost_ns, run_ns; /* means of those of a pass; 0 until a transaction has ended */
    uint32_t shard_lag_ms;    /* of the last reply */
    uint64_t shrunk_ns, grown_ns;
    uint64_t room_ns;  /* the time that has not been enough since it has lagged; or 0 */
    uint64_t ended_ns; /* when a statement last ended in time */
};

static uint64_t cost_of(const struct txn_class *c)
{
    return c->cost_ns != 0 ? c->cost_ns : FIRST_COST_NS;
}

static uint64_t lag_of(const struct txn_class *c)
{
    return max_u64(loop_lag_ns(c->loop), ms_to_ns(c->shard_lag_ms));
}

static bool is_calm(const struct txn_class *c)
{
    return lag_of(c) < ms_to_ns(LAG_MS) / 2;
}

static unsigned first_limit(const struct txn_class *c)
{
    return (unsigned)max_u64(ms_to_ns(FIRST_WORK_MS) / cost_of(c), FIRST_LIMIT);
}

static unsigned limit_of(const struct txn_class *c)
{
    return c->limit != 0 ? c->limit : first_limit(c);
}

static void shrink(struct txn_class *c)
{
    uint64_t least = max_u64(ms_to_ns(FREE_WORK_MS) / cost_of(c), LIMIT_LEAST);
    uint64_t now = loop_now_ns(c->loop);
    unsigned used = limit_of(c) < c->base.running ? limit_of(c) : c->base.running;
    if (used >= least && now - c->shrunk_ns >= ms_to_ns(SHRINK_EVERY_MS)) {
        c->base.most = c->limit = (unsigned)max_u64(used / 2, least);
        c->shrunk_ns = now;
        c->has_lagged = true;
    }
}

/* A limit that has grown and is no longer used goes back to the first one. */
static void set_most(struct txn_class *c)
{
    if (c->base.running < c->limit / 2 && c->base.running < first_limit(c) && !c->has_lagged &&
        c->base.waiting == 0) {
        c->limit = 0;
    }
    c->base.most = limit_of(c);
}

/* Until a costly transaction has ended, its shards may not have reported their lag. */
static void grow(struct txn_class *c, uint64_t now)
{
    if (c->room_ns != 0 &&
        (c->base.running > c->limit || (c->limit + 1) * cost_of(c) >= c->room_ns)) {
        return;
    }
    bool is_informed = c->base.has_news || cost_of(c) <= FIRST_COST_NS;
    if (now - c->grown_ns >= (is_informed ? cost_of(c) : max_u64(cost_of(c), ms_to_ns(BLIND_MS)))) {
        unsigned limit = (unsigned)max_u64(limit_of(c), c->base.running);
        c->limit = limit + 1 + (is_informed && !c->has_lagged ? limit / 4 : 0);
        c->grown_ns = now;
        c->base.has_news = false;
    }
}

/* Those under way may be waiting for locks or for their clients, and report no lag any more. */
bool overload_tick(struct admission_limit *l)
{
    struct txn_class *c = CONTAINER_OF(l, struct txn_class, base);
    uint64_t now = loop_now_ns(c->loop);
    if (lag_of(c) >= ms_to_ns(LAG_MS)) {
        shrink(c);
    }
    bool is_starved =
        now >= l->served_ns + max_u64(STARVED_COSTS * cost_of(c), ms_to_ns(STARVED_MS));
    if (is_starved) {
        c->shard_lag_ms = 0;
    } else if (is_calm(c)) {
        grow(c, now);
    }
    set_most(c);
    return is_starved;
}

struct admission_limit *overload_class(struct admission *q, uint64_t key, struct overload_pass *p)
{
    struct txn_class **at = &q->classes[(key ^ key >> 32U) % OVERLOAD_CLASSES];
    struct txn_class *c = *at;
    if (c == NULL || (c->key != key && c->base.sleepers == 0 && c->base.running == 0)) {
        c = *at = c != NULL ? c : MEM_NEW(struct txn_class);
        *c = (struct txn_class){.base = {.policy = POLICY_OVERLOAD, .queue = q}, .key = key};
        c->loop = q->loop;
        set_most(c);
    }
    if (c->has_lagged && loop_now_ns(c->loop) - c->shrunk_ns > ms_to_ns(FORGET_MS)) {
        c->has_lagged = false;
        c->room_ns = 0;
    }
    *p = (struct overload_pass){.shard_lag_ms = &c->shard_lag_ms};
    return &c->base;
}

/* It leaves twice the usual time for the statement, but waits for a part of its limit in any case. */
uint64_t overload_patience_ns(const struct admission_limit *l, uint64_t left_ns)
{
    const struct txn_class *c = CONTAINER_OF(l, struct txn_class, base);
    uint64_t needed = max_u64(2 * c->run_ns, left_ns / 2);
    return needed < left_ns - left_ns / 4 ? left_ns - needed : left_ns / 4;
}

/* No read has ended during a whole timeout, so no shard has told its cost or its lag. They have
 * shared a core, and each costs more than its part of that time. */
static void note_standstill(struct txn_class *c, uint64_t run_ns)
{
    bool is_crowded = c->base.running > (c->base.waiting == 0 ? FIRST_LIMIT : 1);
    bool is_known = c->room_ns != 0 && c->shrunk_ns + run_ns / 2 > loop_now_ns(c->loop);
    if (is_crowded && !is_known) {
        c->cost_ns = max_u64(c->cost_ns, run_ns / c->base.running);
        c->base.most = c->limit = 1;
        c->room_ns = run_ns;
        c->shrunk_ns = loop_now_ns(c->loop);
        c->has_lagged = true;
    }
}

void overload_note(struct admission_limit *l, struct overload_pass *p,
                   const struct admission_usage *used)
{
    struct txn_class *c = CONTAINER_OF(l, struct txn_class, base);
    uint64_t began_ns = used->began_ns;
    uint64_t deadline = used->deadline_ns;
    uint64_t now = max_u64(loop_now_ns(c->loop), began_ns + 1);
    p->cost_ns += max_u64(used->cpu_ns, used->rows * ROW_NS);
    p->run_ns = p->run_ns != 0 ? p->run_ns : now - began_ns;
    p->is_cut_short |= used->is_cut_short;
    /* A shard can report the timeout a little before this loop's time has reached the deadline. */
    bool is_late = deadline != 0 && now + (now - began_ns) / 8 >= deadline;
    if (used->only_reads && is_late && c->ended_ns < began_ns) {
        note_standstill(c, now - began_ns);
    } else if (!p->is_cut_short && !is_late) {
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
    return max_u64(mean == 0 ? value : mean - mean / 8 + value / 8, 1);
}

void overload_end(struct admission_limit *l, const struct overload_pass *p)
{
    struct txn_class *c = CONTAINER_OF(l, struct txn_class, base);
    c->base.has_news = true;
    if (!p->is_cut_short || p->cost_ns > cost_of(c)) {
        c->cost_ns = mean_with(c->cost_ns, p->cost_ns);
        c->run_ns = mean_with(c->run_ns, p->run_ns);
    }
    set_most(c);
}
