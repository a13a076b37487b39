/* See cores.h. */
#include "base/cores.h"

#include "base/cgroup.h"
#include "base/loops.h"

#include <sched.h>
#include <unistd.h>

unsigned cores_allowed(void)
{
    cpu_set_t set;
    /* The call fails on a machine with more cores than the set can name. */
    long cores = sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set)
                                                              : sysconf(_SC_NPROCESSORS_ONLN);
    uint64_t allowed = cores > 1 ? (uint64_t)cores : 1;
    uint64_t quota = cgroup_cpu_limit("");
    return (unsigned)(quota < allowed ? quota : allowed);
}

unsigned cores_loops_each(unsigned nodes)
{
    unsigned share = cores_allowed() / nodes;
    if (share == 0) {
        return 1;
    }
    return share < LOOPS_MAX ? share : LOOPS_MAX;
}
