/*
 * T8: reads in the past whose router does not know whether their timestamp has been issued yet. Such a request has both
 * `takes_snapshot` and `ts`. With `may_check_rows`, it is the only read of its transaction.
 */
#ifndef SHARD_READ_UNCHECKED_H
#define SHARD_READ_UNCHECKED_H

#include "participant/part.h"

static inline bool read_is_unchecked(const Sherd__V1__ReadRequest *q)
{
    return q->takes_snapshot && q->ts != 0;
}

/* As part_read(). The page may be of an earlier timestamp, which the reply names. */
struct status *read_unchecked(struct fiber *f, struct part *p, struct arena *a,
                              const Sherd__V1__ReadRequest *q,
                              Sherd__V1__ReadReply *reply) STATUS_MUST_CHECK;

#endif
