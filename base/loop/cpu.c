/* See base/cpu.h. The meter of a fiber is in fiber.c. */
#include "base/cpu.h"

#include "base/check.h"
#include "loop_internal.h"

#include <time.h>

#define RATE_PERIOD_MS_MIN 500u
#define TIMED_EVERY_NS 200000u /* of work: the two readings of the clock add a few per mille */
#define STRIDE_MAX 32u

uint64_t loop_cpu_ns(struct loop *l)
{
    if (!l->is_now_kept) {
        l->cpu_ns += l->cpu_step_ns;
        return l->cpu_ns;
    }
    struct timespec t;
    int failed = clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    ASSERT(failed == 0);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

uint32_t cpu_rate_us(struct cpu_rate *r, struct loop *l)
{
    uint64_t now = loop_clock_ns(l);
    uint64_t elapsed_ms = (now - r->since_ns) / 1000000;
    if (r->since_ns == 0 || elapsed_ms >= RATE_PERIOD_MS_MIN) {
        uint64_t cpu_ns = loop_cpu_ns(l);
        uint64_t us = r->since_ns == 0 ? 0 : (cpu_ns - r->cpu_ns) / elapsed_ms;
        *r = (struct cpu_rate){now, cpu_ns, us < CPU_LOOP_US ? (uint32_t)us : CPU_LOOP_US};
    }
    return r->us;
}

void cpu_sampler_add(struct cpu_sampler *s, uint32_t weight, uint64_t ns)
{
    s->total_ns += weight * ns;
    uint64_t counted_ns = ns < UINT32_MAX ? ns : UINT32_MAX;
    s->mean_ns = (uint32_t)(((uint64_t)s->mean_ns * 7 + counted_ns) / 8);
    uint32_t stride = TIMED_EVERY_NS / (s->mean_ns > 0 ? s->mean_ns : 1);
    /* While there are few pieces, more of them are timed, or the estimate would often be zero. */
    uint32_t most = s->count / 2 < STRIDE_MAX ? s->count / 2 : STRIDE_MAX;
    s->stride = stride < most ? stride : most;
}

uint64_t cpu_sampler_take(struct cpu_sampler *s)
{
    uint64_t total_ns = s->total_ns;
    s->total_ns = 0;
    s->count = s->stride = 0;
    return total_ns;
}
