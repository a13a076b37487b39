/* See base/loops_pause.h. */
#include "base/loops_pause.h"

#include "base/check.h"
#include "base/loop/system_clock.h"
#include "base/loops.h"
#include "base/mem.h"
#include "loop_internal.h"

#include <pthread.h>
#include <time.h>

struct loops_pause {
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    unsigned standing;
    unsigned refs; /* one for each loop */
    bool is_over;
};

/* With the lock held, which it releases. */
static void leave(struct loops_pause *p)
{
    bool is_last = --p->refs == 0;
    pthread_mutex_unlock(&p->lock);
    if (is_last) {
        pthread_cond_destroy(&p->changed);
        pthread_mutex_destroy(&p->lock);
        mem_free(p);
    }
}

static void stand_still(struct loop *l, void *arg)
{
    (void)l;
    struct loops_pause *p = arg;
    pthread_mutex_lock(&p->lock);
    p->standing++;
    pthread_cond_broadcast(&p->changed);
    while (!p->is_over) {
        pthread_cond_wait(&p->changed, &p->lock);
    }
    leave(p);
}

struct loops_pause *loops_pause(struct loop *first, unsigned patience_ms)
{
    ASSERT(loop_index(first) == 0);
    unsigned count = loops_started(first);
    struct loops_pause *p = MEM_NEW(struct loops_pause);
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->changed, NULL);
    p->refs = count;
    for (unsigned i = 1; i < count; i++) {
        loops_send(first, i, stand_still, p);
    }
    struct timespec end = monotonic_after_ns(ms_to_ns(patience_ms));
    pthread_mutex_lock(&p->lock);
    while (p->standing + 1 < count &&
           pthread_cond_clockwait(&p->changed, &p->lock, CLOCK_MONOTONIC, &end) == 0) {
    }
    bool all_stand = p->standing + 1 == count;
    pthread_mutex_unlock(&p->lock);
    if (!all_stand) {
        loops_resume(p); /* A loop that comes late finds the pause over. */
        return NULL;
    }
    return p;
}

void loops_resume(struct loops_pause *p)
{
    pthread_mutex_lock(&p->lock);
    p->is_over = true;
    pthread_cond_broadcast(&p->changed);
    leave(p);
}
