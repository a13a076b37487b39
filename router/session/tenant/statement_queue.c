/* See statement_queue.h. */
#include "statement_queue.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "router_shared.h"

#include <uthash.h>

struct statement_pool {
    uint64_t key;
    uint32_t running, places; /* It is freed with its last place. */
    UT_hash_handle hh;
};

struct statement_queue {
    pthread_mutex_t lock;
    struct statement_pool *pools;
    struct list waiting;  /* in the order of their arrival */
    struct list admitted; /* counted, and not yet woken by their loops */
    struct metric *m_waiting, *m_waits;
};

struct statement_queue *statement_queue_create(void)
{
    struct statement_queue *q = MEM_NEW(struct statement_queue);
    pthread_mutex_init(&q->lock, NULL);
    list_head_init(&q->waiting);
    list_head_init(&q->admitted);
    q->m_waiting = metric_gauge("sherd_statements_queued", NULL,
                                "Statements that wait because of sherd.max_active_statements");
    q->m_waits = metric_counter("sherd_statements_queued_total", NULL,
                                "Statements that have waited for sherd.max_active_statements");
    return q;
}

void statement_queue_destroy(struct statement_queue *q)
{
    ASSERT(q->pools == NULL);
    pthread_mutex_destroy(&q->lock);
    mem_free(q);
}

/* ---- under the lock ---- */

static struct statement_pool *pool_join(struct statement_queue *q, struct pool_limit limit)
{
    uint64_t key = (uint64_t)limit.role << 32 | limit.database;
    struct statement_pool *pool = NULL;
    HASH_FIND(hh, q->pools, &key, sizeof(key), pool);
    if (pool == NULL) {
        pool = MEM_NEW(struct statement_pool);
        pool->key = key;
        HASH_ADD(hh, q->pools, key, sizeof(key), pool);
    }
    pool->places++;
    return pool;
}

static void pool_leave(struct statement_queue *q, struct statement_pool *pool, bool is_counted)
{
    pool->running -= is_counted;
    if (--pool->places == 0) {
        ASSERT(q->pools != NULL);
        HASH_DEL(q->pools, pool);
        mem_free(pool);
    }
}

static bool has_room(const struct queue_place *p)
{
    for (int i = 0; i < p->count; i++) {
        if (p->pools[i]->running >= p->limits[i].most) {
            return false;
        }
    }
    return true;
}

static void count_in(struct queue_place *p)
{
    p->is_counted = true;
    for (int i = 0; i < p->count; i++) {
        p->pools[i]->running++;
    }
}

/* Returns a bit for each loop that has a statement to wake. */
static uint64_t admit_waiting(struct statement_queue *q)
{
    uint64_t loops = 0;
    LIST_FOREACH_SAFE(it, next, &q->waiting)
    {
        struct queue_place *p = LIST_ITEM(it, struct queue_place, link);
        if (has_room(p)) {
            count_in(p);
            list_unlink(it);
            list_push_back(&q->admitted, it);
            loops |= UINT64_C(1) << p->loop;
        }
    }
    return loops;
}

/* ---- on the loop of a session ---- */

static void stop_waiting(struct statement_queue *q, struct queue_place *p)
{
    list_unlink(&p->link);
    p->is_waiting = false;
    metric_add(q->m_waiting, -1);
}

static void wake_admitted(struct router *r, void *data)
{
    (void)data;
    if (r == NULL) {
        return;
    }
    struct statement_queue *q = r->shared->statements;
    pthread_mutex_lock(&q->lock);
    LIST_FOREACH_SAFE(it, next, &q->admitted)
    {
        struct queue_place *p = LIST_ITEM(it, struct queue_place, link);
        if (p->loop == loop_index(r->loop)) {
            stop_waiting(q, p);
            fiber_wake(p->fiber);
        }
    }
    pthread_mutex_unlock(&q->lock);
}

struct status *queue_enter(struct fiber *f, struct router *r, struct queue_place *p, bool must_pass)
{
    struct statement_queue *q = r->shared->statements;
    ASSERT(!p->is_taken);
    p->is_taken = true;
    pthread_mutex_lock(&q->lock);
    for (int i = 0; i < p->count; i++) {
        p->pools[i] = pool_join(q, p->limits[i]);
    }
    if (must_pass || has_room(p)) {
        count_in(p);
    } else {
        p->is_waiting = true;
        p->fiber = f;
        p->loop = loop_index(r->loop);
        list_push_back(&q->waiting, &p->link);
        metric_add(q->m_waiting, 1);
        metric_add(q->m_waits, 1);
    }
    pthread_mutex_unlock(&q->lock);
    while (p->is_waiting) {
        TRY(fiber_park(f));
    }
    return NULL;
}

void queue_leave(struct router *r, struct queue_place *p)
{
    if (!p->is_taken) {
        return;
    }
    struct statement_queue *q = r->shared->statements;
    pthread_mutex_lock(&q->lock);
    if (p->is_waiting) {
        stop_waiting(q, p);
    }
    for (int i = 0; i < p->count; i++) {
        pool_leave(q, p->pools[i], p->is_counted);
    }
    uint64_t loops = p->is_counted ? admit_waiting(q) : 0;
    p->is_taken = p->is_counted = false;
    pthread_mutex_unlock(&q->lock);
    for (; loops != 0; loops &= loops - 1) {
        unsigned index = (unsigned)__builtin_ctzll(loops);
        if (index == loop_index(r->loop)) {
            wake_admitted(r, NULL);
        } else {
            router_send(r, index, wake_admitted, "", 0);
        }
    }
}
