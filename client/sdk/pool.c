/*
 * A pool of connections. A place is the right to have one connection. A released place goes to the
 * thread that has waited longest, so that none starves. No network call is made under the lock.
 */
#include "internal.h"

#include "base/check.h"

#include <time.h>

struct waiter {
    struct list link; /* It is unlinked when it gets a place. */
    pthread_cond_t served;
};

struct sherd_pool {
    struct cluster *cluster;
    int size_max;
    pthread_mutex_t lock; /* guards the rest */
    int taken;            /* places */
    struct list idle;     /* connections, the last released first */
    struct list waiters;
};

sherd_error *sherd_pool_create(const struct sherd_options *options, int size_max,
                               sherd_pool **out_pool)
{
    if (size_max <= 0) {
        return to_error(status_new(INVALID, "a pool cannot have %d connections", size_max));
    }
    struct cluster *k = NULL;
    struct status *st = cluster_create(options, &k);
    if (st != NULL) {
        return to_error(st);
    }
    if (k->options.lead == SHERD_LEAD_DEFAULT) {
        k->options.lead = SHERD_LEAD_ON;
    }
    sherd_pool *p = MEM_NEW(sherd_pool);
    p->cluster = k;
    p->size_max = size_max;
    pthread_mutex_init(&p->lock, NULL);
    list_head_init(&p->idle);
    list_head_init(&p->waiters);
    sherd_connection *first = NULL;
    st = connection_create(k, p, &first);
    if (st != NULL) {
        sherd_pool_destroy(p);
        return to_error(st);
    }
    list_push_front(&p->idle, &first->link);
    *out_pool = p;
    return NULL;
}

void sherd_pool_destroy(sherd_pool *p)
{
    if (p == NULL || grpc_sync_is_forked()) {
        return;
    }
    ASSERT_MSG(p->taken == 0, "%d connections of the pool are still in use", p->taken);
    while (!list_is_empty(&p->idle)) {
        connection_destroy(LIST_ITEM(list_pop_front(&p->idle), sherd_connection, link));
    }
    cluster_destroy(p->cluster);
    pthread_mutex_destroy(&p->lock);
    mem_free(p);
}

/* Under the lock. */
static bool take_place(sherd_pool *p, int timeout_ms)
{
    if (p->taken < p->size_max) {
        p->taken++;
        return true;
    }
    int64_t until_ms = (int64_t)clock_ms() + timeout_ms + (timeout_ms > 0);
    struct timespec until = {until_ms / 1000, until_ms % 1000 * 1000000};
    struct waiter w = {.served = PTHREAD_COND_INITIALIZER};
    list_push_back(&p->waiters, &w.link);
    for (int error = 0; error == 0 && !list_is_empty(&w.link);) {
        error = timeout_ms < 0
                    ? pthread_cond_wait(&w.served, &p->lock)
                    : pthread_cond_clockwait(&w.served, &p->lock, CLOCK_MONOTONIC, &until);
    }
    bool is_served = list_is_empty(&w.link);
    list_unlink(&w.link);
    pthread_cond_destroy(&w.served);
    return is_served;
}

/* c is NULL if no connection could be opened for the place. */
static void return_place(sherd_pool *p, sherd_connection *c)
{
    pthread_mutex_lock(&p->lock);
    if (c != NULL) {
        ASSERT_MSG(list_is_empty(&c->link), "the connection was released twice");
        list_push_front(&p->idle, &c->link);
    }
    struct list *first = list_pop_front(&p->waiters);
    if (first != NULL) {
        pthread_cond_signal(&LIST_ITEM(first, struct waiter, link)->served);
    } else {
        p->taken--;
    }
    pthread_mutex_unlock(&p->lock);
}

sherd_error *sherd_pool_acquire(sherd_pool *p, int timeout_ms, sherd_connection **out_connection)
{
    if (grpc_sync_is_forked()) {
        return to_error(error_if_forked());
    }
    pthread_mutex_lock(&p->lock);
    bool has_place = take_place(p, timeout_ms);
    struct list *idle = has_place ? list_pop_front(&p->idle) : NULL;
    pthread_mutex_unlock(&p->lock);
    if (!has_place) {
        return to_error(
            status_hint(status_sql(UNAVAILABLE, "53300",
                                   "all %d connections of the pool are in use", p->size_max),
                        "Release connections sooner, or make the pool larger."));
    }
    if (idle != NULL) {
        *out_connection = LIST_ITEM(idle, sherd_connection, link);
        return NULL;
    }
    struct status *st = connection_create(p->cluster, p, out_connection);
    if (st != NULL) {
        return_place(p, NULL);
    }
    return to_error(st);
}

void sherd_pool_release(sherd_pool *p, sherd_connection *c)
{
    if (c == NULL || grpc_sync_is_forked()) {
        return;
    }
    ASSERT_MSG(c->pool == p, "the connection is not of this pool");
    c->body = BODY_NONE; /* An exception of C++ may have left it. */
    const sherd_error *refused = sherd_reset(c);
    ASSERT_MSG(refused == NULL, "%s", sherd_error_message(refused));
    c->may_reconnect = true;
    return_place(p, c);
}
