/* See cores.h. */
#include "base/cores.h"

#include "base/cgroup.h"
#include "base/loops.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>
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

static const char *variable(void)
{
    const char *text = getenv("SHERD_LOOPS");
    return text != NULL ? text : "";
}

unsigned cores_loops_of_environment(void)
{
    char *end;
    long loops = strtol(variable(), &end, 10);
    end += strspn(end, " \t\r\n");
    return *end == '\0' && loops >= 1 && loops <= (long)LOOPS_MAX ? (unsigned)loops : 0;
}

struct status *cores_check_environment(void)
{
    if (variable()[0] == '\0' || cores_loops_of_environment() != 0) {
        return NULL;
    }
    return status_hint(status_new(INVALID,
                                  "SHERD_LOOPS must be a number from 1 to %u, not \"%.60s\"",
                                  LOOPS_MAX, variable()),
                       "Unset it to get one loop for each core.");
}

unsigned cores_loops_each(unsigned nodes)
{
    if (cores_loops_of_environment() != 0) {
        return cores_loops_of_environment();
    }
    unsigned share = cores_allowed() / nodes;
    if (share == 0) {
        return 1;
    }
    return share < LOOPS_MAX ? share : LOOPS_MAX;
}
