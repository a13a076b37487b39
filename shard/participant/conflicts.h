/*
 * What a leader remembers to explain a conflict: which transactions have committed lately, and the
 * keys over which the last few requests have failed. Replies carry this to the router, which names it
 * in the error and learns from it (docs/internals/protocol.md, section 13). No decision of the protocol depends
 * on it, and older entries are overwritten.
 */
#ifndef SHARD_CONFLICTS_H
#define SHARD_CONFLICTS_H

#include "base/arena.h"
#include "storage/entry.h"

#include "sherd/v1/shard.pb-c.h"

struct conflict {
    struct txn_id loser;
    struct slice key;
    uint64_t commit;    /* the timestamp of the version that was in the way */
    uint32_t table_id;  /* 0 if it is not known */
    uint32_t statement; /* the command number of the read, or 0 for a write or a lock */
};

/* It begins zeroed, and allocates its rings when they are first used. */
struct conflicts {
    struct conflict *noted; /* their keys are owned */
    struct recent_commit *commits;
    unsigned noted_count, commit_cap;
    uint64_t commit_count;
};

void conflicts_deinit(struct conflicts *c);
void conflicts_note_commit(struct conflicts *c, struct txn_id id, uint64_t node, uint64_t commit);
/* Copies the key. */
void conflicts_note(struct conflicts *c, struct conflict conflict);
/* Removes the newest conflict of the transaction and returns it, or returns NULL. */
Sherd__V1__Conflict *conflicts_take(struct conflicts *c, struct txn_id loser, struct arena *a);

#endif
