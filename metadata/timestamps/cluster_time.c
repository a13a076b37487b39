/* See metadata/cluster_time.h. */
#include "metadata/cluster_time.h"

#include "api/pb.h"
#include "api/timestamps.h"
#include "base/loop/host_clock.h"
#include "base/scoped.h"
#include "cache/client_impl.h"
#include "metadata/jobs.h"

#include <stdlib.h>

/* ---- heartbeats ---- */

void cluster_time_ask(const struct clock_exchange *x, struct loop *l, struct arena *a,
                      Sherd__V1__MetaHeartbeatRequest *q)
{
    q->clock = ARENA_NEW(a, Sherd__V1__ClockReading);
    sherd__v1__clock_reading__init(q->clock);
    q->clock->term = x->term;
    q->clock->leader_us = (int64_t)(loop_clock_ns(l) / 1000) + x->leader_us;
    q->clock->offset_us = loop_host_offset_us(l) - x->leader_us;
    q->clock->error_us = x->error_us;
}

/* The machine's own clock is the most precise one, unless the cluster contradicts it. */
static int64_t choose_offset(struct loop *l, int64_t least_us, int64_t most_us)
{
    enum { JITTER_US = 20 };
    struct clock_news was;
    int64_t host_us = loop_host_offset_us(l);
    int64_t kept_us = cluster_clock_get(l, &was) ? was.offset_us : host_us;
    if (host_us > least_us - CLOCK_TOLERANCE_US && host_us < most_us + CLOCK_TOLERANCE_US) {
        return llabs(host_us - kept_us) < JITTER_US ? kept_us : host_us;
    }
    return kept_us >= least_us && kept_us <= most_us ? kept_us : least_us;
}

void cluster_time_hear(struct clock_exchange *x, struct loop *l, uint64_t sent_ns,
                       const Sherd__V1__MetaHeartbeatReply *reply)
{
    const Sherd__V1__ClusterTime *t = reply->time;
    if (t ==
        nullptr) { /* The leader is of an earlier release, in which each node had its own time. */
        cluster_clock_set(l, &(struct clock_news){.offset_us = loop_host_offset_us(l)});
        return;
    }
    int64_t now_us = (int64_t)(loop_clock_ns(l) / 1000);
    int64_t error_us = now_us - (int64_t)(sent_ns / 1000);
    if (error_us > CLOCK_AGREEMENT_US / 2) { /* It is old news. */
        return;
    }
    *x = (struct clock_exchange){t->term, t->leader_us - now_us, error_us};
    if (!t->is_agreed) { /* One leader's word is no better than this node's own. */
        return;
    }
    int64_t least_us = x->leader_us + t->offset_us;
    int64_t offset_us = choose_offset(l, least_us, least_us + error_us);
    cluster_clock_set(l, &(struct clock_news){.offset_us = offset_us,
                                              .lead_us = t->lead_us,
                                              .doubt_us = t->doubt_us,
                                              .last_step = t->last_step,
                                              .is_disputed = t->is_disputed});
}

/* ---- timestamps and times ---- */

struct slice meta_clock_log(struct meta_client *c)
{
    struct slice log = {};
    return meta_get(c, slice_str(META_KEY_CLOCK), &log, nullptr) ? log : (struct slice){};
}

int64_t meta_time_ms(struct meta_client *c, uint64_t ts)
{
    return clock_log_time(meta_clock_log(c), ts);
}

const char *meta_time_text(struct meta_client *c, struct arena *a, uint64_t ts)
{
    return clock_log_text(a, meta_clock_log(c), ts);
}

/* A time in the future stems from a clock that has been set back, and then the timestamps know better. */
uint64_t meta_age_ms(struct meta_client *c, uint64_t ts)
{
    int64_t ms = loop_wall_ms(c->loop) - meta_time_ms(c, ts);
    ms = ms >= 0 ? ms : cluster_clock_timestamp_ms(c->loop) - tso_wall_ms(ts);
    return ms > 0 ? (uint64_t)ms : 0;
}

uint64_t meta_aged(struct meta_client *c, uint64_t age_ms)
{
    uint64_t last_step = 0;
    uint64_t now_ts = tso_of_wall(cluster_clock_witnessed_timestamp_ms(c->loop, &last_step));
    struct slice log = meta_clock_log(c);
    /* Until the watch has brought a step, its jump would look like time that has passed. */
    return clock_log_last(log).to >= last_step ? clock_log_aged(log, now_ts, age_ms) : 0;
}

bool meta_time_is_settled(struct meta_client *c)
{
    return cluster_clock_is_steady(c->loop) &&
           meta_aged(c, 0) > clock_log_doubt(meta_clock_log(c)).settles_at;
}

/* The operator can vouch only for the clock that they see. It shows either the cluster's time, or an earlier
 * one that the leader holds off. Confirming that one must not count the steps ahead. */
static struct status *write_confirmed(struct meta_client *c, struct slice log, uint64_t now_ts,
                                      struct buf *out)
{
    struct clock_news news;
    struct clock_doubt doubt = clock_log_doubt(log);
    bool is_current = cluster_clock_get(c->loop, &news) && news.last_step == clock_log_last(log).to;
    int64_t behind_us = news.offset_us - loop_host_offset_us(c->loop);
    if (is_current && llabs(behind_us) < CLOCK_TOLERANCE_US) {
        clock_log_confirm(out, log, now_ts);
        return nullptr;
    }
    if (is_current && doubt.settles_at <= now_ts &&
        llabs(behind_us - news.doubt_us) < 2 * CLOCK_TOLERANCE_US) {
        clock_log_put(out, log, (struct clock_doubt){.confirmed_at = now_ts}, nullptr);
        return nullptr;
    }
    if (!is_current) {
        return status_hint(status_sql(INVALID, "55000",
                                      "nothing was confirmed: the cluster's time is just changing"),
                           "Repeat the command in a few seconds.");
    }
    SCOPED_ARENA(a);
    return status_hint(
        status_sql(
            INVALID, "55000",
            "nothing was confirmed: the clock of this node shows %s, but the cluster's time is %s",
            time_text(a, loop_host_wall_us(c->loop) / 1000), time_text(a, loop_wall_ms(c->loop))),
        "If you have just set the clocks, repeat the command in a few seconds. Otherwise see "
        "\"sherd status\", and correct the clocks that are wrong.");
}

static struct status *confirm_once(struct fiber *f, struct meta_client *c)
{
    SCOPED_BUF(confirmed);
    uint64_t now_ts = 0;
    struct slice log = {};
    Sherd__V1__MetaCompare compare = SHERD__V1__META_COMPARE__INIT, *compares = &compare;
    Sherd__V1__MetaPut put = SHERD__V1__META_PUT__INIT, *puts = &put;
    Sherd__V1__MetaTxnRequest txn = SHERD__V1__META_TXN_REQUEST__INIT;
    TRY(meta_refresh(f, c));
    TRY(meta_timestamp(f, c, &now_ts));
    (void)meta_get(c, slice_str(META_KEY_CLOCK), &log, &compare.mod_revision);
    TRY(write_confirmed(c, log, now_ts, &confirmed));
    compare.key = put.key = pb_bytes(slice_str(META_KEY_CLOCK));
    put.value = pb_bytes(buf_slice(&confirmed));
    txn.compares = &compares;
    txn.puts = &puts;
    txn.n_compares = txn.n_puts = 1;
    return meta_commit(f, c, &txn, nullptr);
}

struct status *cluster_time_confirm(struct fiber *f, struct meta_client *c)
{
    struct status *st = confirm_once(f, c);
    if (!status_is(st, STATUS_CONFLICT)) {
        return st;
    }
    status_free(st);
    return status_hint(status_new(CONFLICT, "the cluster's time has just jumped again"),
                       "Check the clocks, and repeat the command.");
}
