/*
 * See admission.h.
 *
 * The search: an epoch is EPOCH_TXNS ended transactions and at least EPOCH_NS. Its commits a second
 * are compared with those of `base`; a trial that brings clearly more becomes the base, fewer
 * tickets for about the same number are better than more: less work is thrown away. A rate at the
 * base that is very different from before begins the search anew: it is another load. Tickets that
 * nobody took say nothing: more must have been used, and fewer are counted from those that were.
 */
#include "admission.h"

#include "base/check.h"
#include "base/mem.h"

#define HEAT_CONFLICT 64 /* one conflict counts for so many transactions */
#define HEAT_MAX 256
#define PROBATION 8

#define EPOCH_TXNS 24
#define EPOCH_NS 20000000
#define PATIENCE_MAX 32
#define GAIN 1.15  /* what more tickets must bring */
#define LOSS 0.95  /* what fewer may cost */
#define MEMORY 0.7 /* of the rate at the base */
#define OTHER_LOAD 2

/* Down to the tickets, all functions but the callbacks are called with the lock held. `here` is the
 * caller's loop. */

static void grant(struct admission *a, struct loop *here, struct admission_ticket *t)
{
    t->state = ADMISSION_HELD;
    t->since_ns = loop_clock_ns(here);
    list_push_back(&a->holders, &t->link);
    a->held++;
    a->most_held = a->held > a->most_held ? a->held : a->most_held;
}

static void wake_run(struct task *task)
{
    struct admission_ticket *t = CONTAINER_OF(task, struct admission_ticket, wake);
    t->is_wake_posted = false;
    fiber_wake(t->fiber);
}

static void grant_waiting(struct admission *a, struct loop *here)
{
    while (a->held < a->limit && !list_is_empty(&a->queue)) {
        struct admission_ticket *t =
            LIST_ITEM(list_pop_front(&a->queue), struct admission_ticket, link);
        grant(a, here, t);
        if (t->loop == here) {
            fiber_wake(t->fiber);
        } else {
            t->is_wake_posted = true;
            loop_post(t->loop, &t->wake);
        }
    }
}

/* On the loop of a ticket that may be waiting. */
static void watch_holders(struct admission *a, struct admission_ticket *waiter)
{
    uint64_t now = loop_clock_ns(waiter->loop);
    while (!list_is_empty(&a->holders)) {
        struct admission_ticket *t = LIST_ITEM(a->holders.next, struct admission_ticket, link);
        if (now < t->since_ns + ms_to_ns(ADMISSION_LEASE_MS)) {
            break;
        }
        list_unlink(&t->link);
        t->state = ADMISSION_EXPIRED;
        a->held--;
    }
    grant_waiting(a, waiter->loop);
    if (waiter->state == ADMISSION_WAITING) {
        const struct admission_ticket *t =
            LIST_ITEM(a->holders.next, struct admission_ticket, link);
        timer_start(waiter->loop, &waiter->lease, t->since_ns + ms_to_ns(ADMISSION_LEASE_MS) - now);
    }
}

static void lease_over(struct timer *timer)
{
    struct admission_ticket *t = CONTAINER_OF(timer, struct admission_ticket, lease);
    pthread_mutex_lock(&t->admission->lock);
    watch_holders(t->admission, t);
    pthread_mutex_unlock(&t->admission->lock);
}

void admission_init(struct admission *a, struct loop *l)
{
    *a = (struct admission){.limit = 1, .base = 1, .patience = 1, .epochs_left = 1};
    a->is_trying_up = true;
    pthread_mutex_init(&a->lock, NULL);
    a->epoch_since_ns = loop_clock_ns(l);
    list_head_init(&a->holders);
    list_head_init(&a->queue);
    a->m_waits = metric_counter("sherd_txn_admission_waits_total", NULL,
                                "transactions that waited because their sessions met conflicts");
    a->m_limit = metric_gauge("sherd_txn_admission_limit", NULL,
                              "transactions of such sessions that run at a time");
}

void admission_deinit(struct admission *a)
{
    ASSERT(a->held == 0 && list_is_empty(&a->queue));
    pthread_mutex_destroy(&a->lock);
}

/* ---- the search ---- */

static int step_from(int limit, bool is_up)
{
    int step = limit / 2 > 0 ? limit / 2 : 1;
    if (is_up) {
        return limit + step < ADMISSION_LIMIT_MAX ? limit + step : ADMISSION_LIMIT_MAX;
    }
    return limit * 2 / 3 > 1 ? limit * 2 / 3 : 1; /* 3/2 back */
}

static void end_trial(struct admission *a, double rate)
{
    bool is_better = a->limit > a->base ? rate > a->base_rate * GAIN && a->most_held > a->base
                                        : rate >= a->base_rate * LOSS;
    if (is_better) {
        a->base = a->limit;
        a->base_rate = rate;
        a->patience = 1;
    } else {
        a->is_trying_up = !a->is_trying_up;
        a->patience = a->patience * 2 < PATIENCE_MAX ? a->patience * 2 : PATIENCE_MAX;
    }
    a->limit = a->base;
    a->epochs_left = a->patience;
}

static void end_epoch(struct admission *a, double rate)
{
    if (a->limit != a->base) {
        end_trial(a, rate);
        return;
    }
    if (rate > a->base_rate * OTHER_LOAD || rate * OTHER_LOAD < a->base_rate) {
        a->base_rate = rate;
        a->patience = 1;
        a->epochs_left = a->epochs_left < 1 ? a->epochs_left : 1;
    } else {
        a->base_rate = a->base_rate * MEMORY + rate * (1 - MEMORY);
    }
    if (--a->epochs_left <= 0) {
        a->is_trying_up |= a->base == 1;
        a->limit = step_from(a->is_trying_up || a->base < a->most_held ? a->base : a->most_held,
                             a->is_trying_up);
    }
}

/* An error costs its client more than a wait. One in ten must bring half as many commits again. */
static double worth(const struct admission *a)
{
    double good = a->failed == 0 ? 1 : (double)a->committed / (a->committed + a->failed);
    return a->committed * good * good * good * good;
}

/* Clients pay for a trial. One that fails far more often than the base need not be seen through. */
static bool is_failing_trial(const struct admission *a)
{
    return a->limit > a->base && a->failed >= 2 + a->finished * (2 * a->base_failing + 0.1);
}

static void note_end(struct admission *a, uint64_t now, bool committed, bool has_conflict)
{
    a->failed += !committed && has_conflict;
    a->finished++;
    a->committed += committed;
    uint64_t took = now - a->epoch_since_ns;
    if (is_failing_trial(a)) {
        end_trial(a, 0);
    } else if (a->finished >= EPOCH_TXNS && took >= EPOCH_NS) {
        if (a->limit == a->base) {
            a->base_failing = (double)a->failed / a->finished;
        }
        end_epoch(a, worth(a) * 1e9 / (double)took);
    } else {
        return;
    }
    metric_set(a->m_limit, a->limit);
    a->epoch_since_ns = now;
    a->most_held = a->held;
    a->finished = a->committed = a->failed = 0;
}

/* ---- tickets ---- */

/* With the lock held. */
static void give_up(struct admission *a, struct admission_ticket *t)
{
    if (t->state != ADMISSION_EXPIRED) { /* in the queue, or among the holders */
        list_unlink(&t->link);
        a->held -= t->state == ADMISSION_HELD;
    }
    t->state = ADMISSION_FREE;
}

struct status *admission_enter(struct fiber *f, struct admission *a, struct admission_ticket *t)
{
    if (t->state != ADMISSION_FREE || t->heat == 0) {
        return NULL;
    }
    t->probation = --t->heat == 0 ? PROBATION : 0;
    t->has_conflict = false;
    t->loop = fiber_loop(f);
    pthread_mutex_lock(&a->lock);
    if (a->held < a->limit && list_is_empty(&a->queue)) {
        grant(a, t->loop, t);
        pthread_mutex_unlock(&a->lock);
        return NULL;
    }
    t->state = ADMISSION_WAITING;
    t->admission = a;
    t->fiber = f;
    t->lease.fire = lease_over;
    t->wake.run = wake_run;
    list_push_back(&a->queue, &t->link);
    watch_holders(a, t);
    pthread_mutex_unlock(&a->lock);
    metric_add(a->m_waits, 1);
    struct status *st = NULL;
    while (st == NULL && t->state == ADMISSION_WAITING) {
        st = fiber_park(f);
    }
    timer_stop(&t->lease);
    pthread_mutex_lock(&a->lock);
    if (st != NULL) {
        give_up(a, t);
        grant_waiting(a, t->loop);
    }
    pthread_mutex_unlock(&a->lock);
    while (t->is_wake_posted) {
        fiber_park_hard(f);
    }
    t->fiber = NULL;
    return st;
}

void admission_conflict(struct admission_ticket *t)
{
    t->has_conflict = true;
    t->heat = t->probation == 0 && t->heat + HEAT_CONFLICT < HEAT_MAX ? t->heat + HEAT_CONFLICT
                                                                      : HEAT_MAX;
}

void admission_leave(struct admission *a, struct admission_ticket *t, bool committed)
{
    if (t->state == ADMISSION_FREE) {
        t->probation -= t->probation > 0;
        return;
    }
    ASSERT(t->state != ADMISSION_WAITING);
    pthread_mutex_lock(&a->lock);
    give_up(a, t);
    note_end(a, loop_clock_ns(t->loop), committed, t->has_conflict);
    grant_waiting(a, t->loop);
    pthread_mutex_unlock(&a->lock);
}
