/* How many processor cores this process can keep busy. */
#ifndef BASE_CORES_H
#define BASE_CORES_H

#include "base/status.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The cores of its affinity mask, or fewer if a control group has a CPU quota; at least 1. */
unsigned cores_allowed(void);

/* The default of node.loops for each of `nodes` nodes that share these cores, from 1 to LOOPS_MAX.
 * The environment variable SHERD_LOOPS sets it instead. */
unsigned cores_loops_each(unsigned nodes);
/* The value of SHERD_LOOPS, or 0 if it is not set or not valid. */
unsigned cores_loops_of_environment(void);
/* Refuses a value of SHERD_LOOPS that cores_loops_each() cannot use. */
struct status *cores_check_environment(void) STATUS_MUST_CHECK;

struct cores_use { /* begins zeroed */
    uint64_t since_ns, cpu_ns, limit_read_ns;
    uint64_t millicores; /* that the process may use */
    bool has_quota;
    uint32_t used_us; /* of each second of those, by all threads */
    uint64_t throttled_us;
    bool is_starved; /* The quota has stopped it for half of the time, whoever has used it up. */
};

void cores_measure(struct cores_use *use, uint64_t now_ns);
/* A part of cores_measure(). throttled_us is the value of cgroup_throttled_us(), or 0 without a quota. */
void cores_note_throttling(struct cores_use *use, uint64_t throttled_us, uint64_t elapsed_ms);
/* A quota, or the process's other threads, can keep saturated loops far below a core each. This raises
 * their CPU times (cpu_rate_us) until their mean is the part of its limit that the process has used. */
void cores_raise_loops(const struct cores_use *use, uint32_t *loop_us, size_t count);
/* Likewise for a piece of a loop's work: its CPU time as a part of what the quota leaves each loop. */
uint32_t cores_scale(const struct cores_use *use, size_t loops, uint32_t us);

#endif
