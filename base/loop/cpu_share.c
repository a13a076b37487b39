/* See cpu_share.h. */
#include "cpu_share.h"

#include "base/check.h"
#include "base/mem.h"
#include "loop_internal.h"

#include <uthash.h>

enum {
    QUEUES_KEPT = 4096, /* Beyond that, the one that has been unused for longest is forgotten. */
    COMPETE_MS = 1000,  /* Shares compete if both have run within this time. */
    CREDIT_NS = 2000000,
    DEBT_NS = 20000000,
    SIMULATED_RUN_NS = 40000, /* No time passes within a turn of a simulated loop. */
};

struct share_queue {
    uint64_t key;
    double weight, virtual_ns;
    uint64_t used_ns;
    unsigned fibers;
    struct list waiting, fresh; /* of tasks; the loop has not polled since the fresh ones came */
    struct list backlog_link, age_link;
    bool is_in_backlog;
    UT_hash_handle hh;
};

struct cpu_shares {
    struct loop *loop;
    struct share_queue *by_key;
    struct list by_age, backlog;
    struct task dispatch;
    double virtual_ns; /* of the share that was served last */
    uint64_t last_key; /* of the share that has run last, or runs */
    uint64_t began_ns; /* when it began to */
    uint64_t compete_until_ns;
};

static void dispatch(struct task *t);

struct cpu_shares *shares_create(struct loop *l)
{
    struct cpu_shares *ss = MEM_NEW(struct cpu_shares);
    ss->loop = l;
    ss->dispatch.run = dispatch;
    list_head_init(&ss->by_age);
    list_head_init(&ss->backlog);
    return ss;
}

void shares_destroy(struct cpu_shares *ss)
{
    HASH_CLEAR(hh, ss->by_key);
    LIST_FOREACH_SAFE(it, next, &ss->by_age)
    {
        mem_free(LIST_ITEM(it, struct share_queue, age_link));
    }
    mem_free(ss);
}

static void forget_oldest(struct cpu_shares *ss)
{
    LIST_FOREACH(it, &ss->by_age)
    {
        struct share_queue *q = LIST_ITEM(it, struct share_queue, age_link);
        if (q->fibers == 0 && !q->is_in_backlog) {
            list_unlink(it);
            HASH_DEL(ss->by_key, q);
            mem_free(q);
            return;
        }
    }
}

struct share_queue *shares_join(struct cpu_shares *ss, struct cpu_share share)
{
    struct share_queue *q = NULL;
    HASH_FIND(hh, ss->by_key, &share.key, sizeof(share.key), q);
    if (q == NULL) {
        if (HASH_COUNT(ss->by_key) >= QUEUES_KEPT) {
            forget_oldest(ss);
        }
        q = MEM_NEW(struct share_queue);
        q->key = share.key;
        list_head_init(&q->waiting);
        list_head_init(&q->fresh);
        HASH_ADD(hh, ss->by_key, key, sizeof(q->key), q);
    } else {
        list_unlink(&q->age_link);
    }
    list_push_back(&ss->by_age, &q->age_link);
    q->weight = share.weight;
    q->fibers++;
    return q;
}

void shares_leave(struct share_queue *q)
{
    ASSERT(q->fibers > 0);
    q->fibers--;
}

/* ---- counting time ---- */

void shares_begin(struct cpu_shares *ss, struct share_queue *q)
{
    uint64_t now = loop_clock_ns(ss->loop);
    if (q->key != ss->last_key && ss->began_ns != 0 && now - ss->began_ns < ms_to_ns(COMPETE_MS)) {
        ss->compete_until_ns = now + ms_to_ns(COMPETE_MS);
    } else if (now > ss->compete_until_ns) {
        ss->compete_until_ns = 0;
    }
    ss->last_key = q->key;
    ss->began_ns = now;
    double least = ss->virtual_ns - CREDIT_NS / q->weight;
    q->virtual_ns = q->virtual_ns > least ? q->virtual_ns : least;
}

uint64_t shares_end(struct cpu_shares *ss, struct share_queue *q)
{
    uint64_t ns = ss->loop->is_now_kept ? loop_clock_ns(ss->loop) - ss->began_ns : SIMULATED_RUN_NS;
    double most = ss->virtual_ns + DEBT_NS / q->weight;
    q->used_ns += ns;
    q->virtual_ns += (double)ns / q->weight;
    q->virtual_ns = q->virtual_ns < most ? q->virtual_ns : most;
    if (!shares_compete(ss)) {
        ss->virtual_ns = q->virtual_ns;
    }
    return ns;
}

bool shares_compete(const struct cpu_shares *ss)
{
    return ss->compete_until_ns != 0 || !list_is_empty(&ss->backlog);
}

bool shares_is_ahead(const struct cpu_shares *ss, const struct share_queue *q)
{
    return shares_compete(ss) &&
           (q->is_in_backlog || (q->virtual_ns - ss->virtual_ns) * q->weight > SHARES_SLICE_NS);
}

void shares_each(const struct cpu_shares *ss, cpu_used_fn fn, void *ctx)
{
    for (const struct share_queue *q = ss->by_key; q != NULL; q = q->hh.next) {
        fn(ctx, q->key, q->used_ns);
    }
}

/* ---- the queues ---- */

void shares_enqueue(struct cpu_shares *ss, struct share_queue *q, struct task *t)
{
    ASSERT(!t->is_queued);
    t->is_queued = true;
    list_push_back(&q->fresh, &t->link);
    if (!q->is_in_backlog) {
        q->is_in_backlog = true;
        list_push_back(&ss->backlog, &q->backlog_link);
    }
    loop_defer_next_turn(ss->loop, &ss->dispatch);
}

/* Returns NULL if nothing waits. */
static struct share_queue *most_behind(struct cpu_shares *ss)
{
    struct share_queue *best = NULL;
    LIST_FOREACH_SAFE(it, next, &ss->backlog)
    {
        struct share_queue *q = LIST_ITEM(it, struct share_queue, backlog_link);
        if (list_is_empty(&q->waiting) && list_is_empty(&q->fresh)) {
            q->is_in_backlog = false;
            list_unlink(it);
        } else if (best == NULL || q->virtual_ns < best->virtual_ns) {
            best = q;
        }
    }
    return best;
}

static void dispatch(struct task *t)
{
    struct cpu_shares *ss = CONTAINER_OF(t, struct cpu_shares, dispatch);
    uint64_t end = loop_clock_ns(ss->loop) + SHARES_SLICE_NS;
    for (struct share_queue *q = most_behind(ss);
         q != NULL && !list_is_empty(&q->waiting) && loop_clock_ns(ss->loop) < end;
         q = most_behind(ss)) {
        struct task *next = LIST_ITEM(q->waiting.next, struct task, link);
        ss->virtual_ns = q->virtual_ns > ss->virtual_ns ? q->virtual_ns : ss->virtual_ns;
        loop_defer_cancel(next);
        next->run(next);
    }
    LIST_FOREACH(it, &ss->backlog)
    {
        struct share_queue *q = LIST_ITEM(it, struct share_queue, backlog_link);
        list_splice_back(&q->waiting, &q->fresh);
        loop_defer_next_turn(ss->loop, &ss->dispatch);
    }
}
