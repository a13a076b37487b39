/* See base/loop/cluster_clock.h. Each result rests on one offset, so a reader needs no lock. */
#include "base/loop/cluster_clock.h"

#include "base/loop/host_clock.h"
#include "base/loops.h"
#include "loop_internal.h"

static int64_t monotonic_us(struct loop *l)
{
    return (int64_t)(loop_clock_ns(l) / 1000);
}

static struct cluster_clock *clock_of(struct loop *l)
{
    return &loops_get(l, 0)->clock;
}

int64_t loop_host_wall_us(struct loop *l)
{
    return l->ops->wall_us(l);
}

/* The thread may lose the processor between two readings, so the closest pair counts. */
int64_t loop_host_offset_us(struct loop *l)
{
    enum { TRIES = 4 };
    int64_t offset_us = 0, spread_us = INT64_MAX;
    for (int i = 0; i < TRIES && spread_us > 1; i++) {
        int64_t before_us = monotonic_us(l), wall_us = loop_host_wall_us(l);
        int64_t after_us = monotonic_us(l);
        if (after_us - before_us < spread_us) {
            spread_us = after_us - before_us;
            offset_us = wall_us - after_us;
        }
    }
    return offset_us;
}

int64_t loop_wall_us(struct loop *l)
{
    const struct cluster_clock *c = clock_of(l);
    return c->is_set ? monotonic_us(l) + c->offset_us : loop_host_wall_us(l);
}

int64_t loop_wall_ms(struct loop *l)
{
    return loop_wall_us(l) / 1000;
}

/* The order of the stores matters: a reader must never pair a later limit with an earlier offset, nor
 * a timestamp with a step that precedes it. */
void cluster_clock_set(struct loop *l, const struct clock_news *news)
{
    struct cluster_clock *c = clock_of(l);
    c->news = *news;
    c->is_disputed = news->is_disputed;
    c->offset_us = news->offset_us;
    c->timestamp_offset_us = news->offset_us + news->lead_us;
    c->is_set = true;
    c->last_step = news->last_step;
    c->witnessed_offset_us = news->offset_us - news->doubt_us;
    c->witnessed_timestamp_offset_us = news->offset_us + news->lead_us;
    c->agreed_until_us = monotonic_us(l) + CLOCK_AGREEMENT_US;
}

bool cluster_clock_get(struct loop *l, struct clock_news *out)
{
    *out = clock_of(l)->news;
    return clock_of(l)->is_set;
}

int64_t cluster_clock_timestamp_ms(struct loop *l)
{
    const struct cluster_clock *c = clock_of(l);
    return (c->is_set ? monotonic_us(l) + c->timestamp_offset_us : loop_host_wall_us(l)) / 1000;
}

static int64_t witnessed(struct loop *l, const _Atomic int64_t *offset_us)
{
    int64_t until_us = clock_of(l)->agreed_until_us, now_us = monotonic_us(l);
    return until_us != 0 ? (now_us < until_us ? now_us : until_us) + *offset_us : 0;
}

int64_t cluster_clock_witnessed_us(struct loop *l)
{
    return witnessed(l, &clock_of(l)->witnessed_offset_us);
}

int64_t cluster_clock_witnessed_timestamp_ms(struct loop *l, uint64_t *out_last_step)
{
    int64_t ms = witnessed(l, &clock_of(l)->witnessed_timestamp_offset_us) / 1000;
    *out_last_step = clock_of(l)->last_step;
    return ms;
}

bool cluster_clock_has_reached(struct loop *l, int64_t time_us)
{
    return time_us <= cluster_clock_witnessed_us(l) + CLOCK_TOLERANCE_US;
}

bool cluster_clock_is_steady(struct loop *l)
{
    const struct cluster_clock *c = clock_of(l);
    return monotonic_us(l) < c->agreed_until_us && !c->is_disputed;
}
