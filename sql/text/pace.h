/*
 * Lets a loop over a long text share the event loop and see a cancel, without reading the clock at
 * every step. The loop adds up its work, in units of about one byte examined.
 */
#ifndef SQL_TEXT_PACE_H
#define SQL_TEXT_PACE_H

#include "base/turn.h"

#include <string.h>

enum { PACE_WORK = 1 << 14 }; /* between two looks at the clock */

/* A zeroed struct is ready for use. */
struct pace {
    size_t work;
};

/* May yield. Fails if the statement was cancelled or has timed out. */
static inline STATUS_MUST_CHECK struct status *pace_add(struct pace *p, size_t work)
{
    p->work += work;
    if (__builtin_expect(p->work < PACE_WORK, 1)) {
        return NULL;
    }
    p->work = 0;
    return turn_share_here();
}

/* As memset(), in pieces. */
static inline STATUS_MUST_CHECK struct status *pace_fill(uint8_t *to, uint8_t byte, size_t n)
{
    const size_t piece = (size_t)1 << 20;
    for (; n > piece; to += piece, n -= piece) {
        memset(to, byte, piece);
        TRY(turn_share_here());
    }
    memset(to, byte, n);
    return NULL;
}

#endif
