/* What the scheduler keeps to split and move shards by their CPU time: see load.c. Rates are
 * microseconds of CPU time a second. */
#ifndef METADATA_LOAD_H
#define METADATA_LOAD_H

#include "base/buf.h"
#include "sherd/v1/metadata.pb-c.h"

#include <stdbool.h>

#define LOAD_LOOPS_MAX 64 /* of one node; further ones are not counted */

struct shard_heat {
    int64_t cpu_us;   /* of its leader, smoothed */
    uint64_t hot_ms;  /* how long it has kept a loop busy */
    uint64_t warm_ns; /* when it last had a load that speaks against a merge */
    uint64_t rest_until_ns, rest_ns;
    uint32_t idle_loops; /* that its halves could use, when a split was last considered */
    Sherd__V1__HotSpotKind hot_spot; /* until hot_until_ns */
    struct buf hot_key;
    uint64_t hot_until_ns;
};

struct node_heat {
    int64_t busy_us;     /* the mean of its loops, smoothed, and corrected for moves */
    uint64_t busy_ms;    /* how long it has been busy */
    uint32_t loops;      /* 0: it does not report its load */
    uint32_t idle_loops; /* these five are of the current pass */
    uint32_t moves;
    uint64_t request_rate; /* of the warm shards that it leads, as the next two */
    int64_t led_us;
    int64_t led_us_by_loop[LOAD_LOOPS_MAX];
};

/* The counters of splits and moves by load. The first call registers each. */
struct metric *load_splits_metric(void);
struct metric *load_moves_metric(void);

#endif
