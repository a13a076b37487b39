/* See cores.h. */
#include "base/cores.h"

#include "base/cgroup.h"
#include "base/cpu.h"
#include "base/loops.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define MEASURE_MS_MIN 500u
#define LIMIT_READ_MS 5000u /* A container can be resized while it runs. */
#define SATURATED_US (CPU_LOOP_US / 10 * 9)

unsigned cores_allowed(void)
{
    cpu_set_t set;
    /* The call fails on a machine with more cores than the set can name. */
    long cores = sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set)
                                                              : sysconf(_SC_NPROCESSORS_ONLN);
    uint64_t allowed = cores > 1 ? (uint64_t)cores : 1;
    uint64_t quota = cgroup_cpu_limit("");
    return (unsigned)(quota < allowed * 1000 ? (quota + 999) / 1000 : allowed);
}

void cores_note_throttling(struct cores_use *use, uint64_t throttled_us, uint64_t elapsed_ms)
{
    use->is_starved = throttled_us > use->throttled_us + (elapsed_ms * 1000 / 2);
    use->throttled_us = throttled_us;
}

void cores_measure(struct cores_use *use, uint64_t now_ns)
{
    uint64_t elapsed_ms = (now_ns - use->since_ns) / 1000000;
    struct timespec t;
    if (elapsed_ms < MEASURE_MS_MIN || clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t) != 0) {
        return;
    }
    if (use->millicores == 0 || now_ns - use->limit_read_ns >= ms_to_ns(LIMIT_READ_MS)) {
        uint64_t quota = cgroup_cpu_limit(""), all = (uint64_t)cores_allowed() * 1000;
        use->has_quota = quota <= all;
        use->millicores = use->has_quota ? quota : all;
        use->limit_read_ns = now_ns;
    }
    uint64_t cpu_ns = (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
    uint64_t us = (cpu_ns - use->cpu_ns) / elapsed_ms * 1000 / use->millicores;
    use->used_us = us < CPU_LOOP_US ? (uint32_t)us : CPU_LOOP_US;
    cores_note_throttling(use, use->has_quota ? cgroup_throttled_us("") : 0, elapsed_ms);
    use->since_ns = now_ns;
    use->cpu_ns = cpu_ns;
}

void cores_raise_loops(const struct cores_use *use, uint32_t *loop_us, size_t count)
{
    if (!use->has_quota && use->used_us < SATURATED_US) {
        return;
    }
    uint64_t idle_us = 0, left_us = (CPU_LOOP_US - use->used_us) * count;
    for (size_t i = 0; i < count; i++) {
        idle_us += CPU_LOOP_US - loop_us[i];
    }
    for (size_t i = 0; idle_us > left_us && i < count; i++) {
        loop_us[i] = CPU_LOOP_US - (uint32_t)((CPU_LOOP_US - loop_us[i]) * left_us / idle_us);
    }
}

uint32_t cores_scale(const struct cores_use *use, size_t loops, uint32_t us)
{
    uint64_t scaled = use->has_quota ? (uint64_t)us * loops * 1000 / use->millicores : us;
    return scaled < us ? us : scaled < CPU_LOOP_US ? (uint32_t)scaled : CPU_LOOP_US;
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
