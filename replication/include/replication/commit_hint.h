/*
 * A follower usually learns that an entry is committed from the next AppendEntries, which may be a heartbeat away. Whoever
 * hears it from the leader in another way can pass it on.
 */
#ifndef REPLICATION_COMMIT_HINT_H
#define REPLICATION_COMMIT_HINT_H

#include <stdint.h>

struct group;

/* The leader of that term has committed the entry. It is applied in a later turn, once it is stored here. */
void group_hint_commit(struct group *g, uint64_t term, uint64_t index);

#endif
