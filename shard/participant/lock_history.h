/*
 * The lock history: which keys have been locked at this leader, by whom and in which modes (PROTOCOL, M6).
 *
 * It proves to a transaction that has lost its locks that nobody else has had them since. It is exact, and
 * it is given up when it grows too large. From then on it proves nothing and costs nothing.
 */
#ifndef SHARD_LOCK_HISTORY_H
#define SHARD_LOCK_HISTORY_H

#include "base/loop.h"
#include "keymap.h"
#include "sql/fragment.h"
#include "storage/entry.h"

struct hull;

struct lock_history {
    struct keymap keys;
    size_t bytes;
    uint64_t restarts; /* 0: it began with the term */
    bool is_given_up;
    struct timer expiry;
};

void lock_history_init(struct lock_history *h);
/* Frees its memory. */
void lock_history_give_up(struct lock_history *h);
void lock_history_restart(struct lock_history *h);
/* `who` names a transaction in all of its runs. An empty key stands for all keys. */
void lock_history_note(struct lock_history *h, struct loop *loop, struct txn_id who,
                       struct slice key, enum lock_mode mode);
/* Whether another transaction may have had a lock that conflicts with this one. */
bool lock_history_has_rival(const struct lock_history *h, struct txn_id who, struct slice key,
                            enum lock_mode mode);
/* The same for every key in the hull. */
bool lock_history_has_rival_in(const struct lock_history *h, struct txn_id who,
                               const struct hull *hull, enum lock_mode mode);

#endif
