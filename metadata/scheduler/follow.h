/* What the scheduler keeps so that leaderships follow the load: see follow.c. */
#ifndef METADATA_FOLLOW_H
#define METADATA_FOLLOW_H

#include <stdint.h>

#define FOLLOW_RESTS 64 /* groups that were moved lately; further ones wait */

struct follow_load { /* as in ReplicaStatus, of the leader */
    uint64_t request_rate, write_rate, caller_node, caller_rate;
};

struct follow_pull {
    uint64_t node;        /* 0: none */
    uint64_t strength_ms; /* how long the load has spoken for it */
    uint64_t asked_ns;    /* not 0: the leadership is to move there, by the pass of that time */
};

struct follow_rest {
    uint64_t group_id;
    uint64_t until_ns, length_ns;
};

#endif
