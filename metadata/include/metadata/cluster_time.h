/*
 * The cluster's time, as the nodes learn it (docs/internals/witnesses.md#time). The metadata leader decides
 * it (timestamps/timekeeper.c), heartbeats bring it into base/loop/cluster_clock.h, and the watch brings
 * the clock log (api/clock_log.h).
 *
 * Thread rule: the loop of the client. Heartbeats are on loop 0.
 */
#ifndef METADATA_CLUSTER_TIME_H
#define METADATA_CLUSTER_TIME_H

#include "api/clock_log.h"
#include "base/loop/cluster_clock.h"
#include "metadata/client.h"

#define META_KEY_CLOCK "setting/clock"

/* ---- heartbeats ---- */

struct clock_exchange { /* The last reply. It begins zeroed. */
    uint64_t term;      /* of its leader; 0: there was none */
    int64_t leader_us; /* At least so far was that leader's monotonic clock ahead of this node's, */
    int64_t error_us;  /* and at most so much further. */
};

void cluster_time_ask(const struct clock_exchange *x, struct loop *l, struct arena *a,
                      Sherd__V1__MetaHeartbeatRequest *q);
void cluster_time_hear(struct clock_exchange *x, struct loop *l, uint64_t sent_ns,
                       const Sherd__V1__MetaHeartbeatReply *reply);

/* ---- timestamps and times ---- */

/* From the cache, so it is valid until the caller parks. */
struct slice meta_clock_log(struct meta_client *c);
/* clock_log_time() and clock_log_text() with that log. */
int64_t meta_time_ms(struct meta_client *c, uint64_t ts);
const char *meta_time_text(struct meta_client *c, struct arena *a, uint64_t ts);
/* How long ago that was, for people and alerts. */
uint64_t meta_age_ms(struct meta_client *c, uint64_t ts);
/* The newest timestamp that is surely so old, or 0. What is given up by its age must ask this. */
uint64_t meta_aged(struct meta_client *c, uint64_t age_ms);

/* Whether the clocks agree, and the last step ahead has lasted or was confirmed. */
bool meta_time_is_settled(struct meta_client *c);

/* The operator says that this node's clock is right. It is for loop 0. */
struct status *cluster_time_confirm(struct fiber *f, struct meta_client *c) STATUS_MUST_CHECK;

#endif
