/*
 * The tail of a router's statement times, and what a restore may take without lengthening it.
 *
 * A statement is slow when it takes a fifth longer than the usual 99th percentile. While fewer than one
 * in a hundred are, the rate rises; else it falls. Times are usual when no restore runs, or one at the
 * lowest rate, so clients whose work has changed do not hold it there for ever.
 */
#ifndef ROUTER_ARCHIVE_TAIL_H
#define ROUTER_ARCHIVE_TAIL_H

#include <stdbool.h>
#include <stdint.h>

enum { TAIL_BUCKETS = 256 };
enum { TAIL_KB_LEAST = 2500, TAIL_KB_FIRST = 8000, TAIL_KB_MOST = 55000 }; /* a second and node */

static inline uint32_t tail_rate(uint32_t kb) /* the nearest that is possible */
{
    return kb < TAIL_KB_LEAST ? TAIL_KB_LEAST : kb > TAIL_KB_MOST ? TAIL_KB_MOST : kb;
}

struct tail {                     /* zeroed: nothing is known */
    uint32_t usual[TAIL_BUCKETS]; /* eight for each doubling of the time; halved now and then */
    uint64_t halved_ns;
    uint64_t slow_us; /* 0: not known */
    uint64_t count, slow_count;
};

void tail_note(struct tail *t, uint64_t now_ns, uint64_t took_us, bool is_usual);
/* The next rate, by the statements since the last call. *out_count: how many these were. */
uint32_t tail_judge(struct tail *t, uint32_t rate_kb, uint64_t *out_count);

#endif
