/*
 * F6: the entry of a Finalize waits a moment for the shard's next entry, and shares its write to the log
 * and its messages. That keeps the transaction's locks longer, so it ends as soon as anybody waits in
 * the shard, and is then left out for a while.
 */
#ifndef SHARD_PARTICIPANT_RIDING_H
#define SHARD_PARTICIPANT_RIDING_H

#include "base/fiber.h"

struct riding {
    struct cond departure;
    struct timer timer; /* It is armed while some wait. */
    uint64_t eager_until_ns;
};

void riding_init(struct riding *r);
/* Parks until an entry is proposed, somebody has to wait, or a few milliseconds have passed. */
void riding_wait(struct fiber *f, struct riding *r);
/* An entry is being proposed, or the term has ended. */
void riding_depart(struct riding *r);
/* A request is about to wait for another transaction. */
void riding_hurry(struct riding *r, struct loop *l);

#endif
