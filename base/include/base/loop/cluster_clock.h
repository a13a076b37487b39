/*
 * The cluster's time on one node (docs/internals/witnesses.md#time).
 *
 * The node runs it on its monotonic clock, and corrects it with each heartbeat (metadata/cluster_time.h).
 * So a step of the machine's wall clock changes nothing here. loop_wall_us() returns this time, or that of
 * the machine until the first agreement.
 *
 * The *witnessed* time is what a majority of the wall clocks and the monotonic clocks agree on. Only it
 * may decide that something has expired. It stands still soon after the last agreement.
 *
 * Thread rule: loop 0 sets it, and all loops of the node read it.
 */
#ifndef BASE_LOOP_CLUSTER_CLOCK_H
#define BASE_LOOP_CLUSTER_CLOCK_H

#include <stdint.h>

struct loop;

/* Wall clocks that differ by less than this count as equal, and a smaller step is no step. */
constexpr int64_t CLOCK_TOLERANCE_US = 2'000'000;
/* For so long after an agreement, the monotonic clock alone advances the witnessed time. */
constexpr int64_t CLOCK_AGREEMENT_US = 10'000'000;

struct clock_news {
    int64_t offset_us;  /* of the time from loop_clock_ns() */
    int64_t lead_us;    /* of the timestamps over the time */
    int64_t doubt_us;   /* of the time over the witnessed time */
    uint64_t last_step; /* clock_log_last() of the log that `lead_us` belongs to */
    bool is_disputed;   /* The wall clocks contradict the monotonic ones. */
};

void cluster_clock_set(struct loop *l, const struct clock_news *news);
/* The last agreement, or false if there was none. It is for loop 0. */
bool cluster_clock_get(struct loop *l, struct clock_news *out);

/* The milliseconds of a timestamp of the present, as far as this node can tell without a call. */
int64_t cluster_clock_timestamp_ms(struct loop *l);
/* Both return 0 before the first agreement. The second also tells which step it includes. */
int64_t cluster_clock_witnessed_us(struct loop *l);
int64_t cluster_clock_witnessed_timestamp_ms(struct loop *l, uint64_t *out_last_step);
/* Whether this time has surely been reached. */
bool cluster_clock_has_reached(struct loop *l, int64_t time_us);
/* Whether the clocks agree, or at least none contradicts the present time. */
bool cluster_clock_is_steady(struct loop *l);

#endif
