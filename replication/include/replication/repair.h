/* What comparing, merging and rescuing replicas need of a group. */
#ifndef REPLICATION_REPAIR_H
#define REPLICATION_REPAIR_H

#include "replication/group.h"

struct group_sum {
    uint64_t index, checksum; /* index 0: none */
};

/* The checksum now, and at the index with the most trailing zero bits that was applied since the
 * last call: replicas that are asked at different moments often name the same one. */
void group_take_sums(struct group *g, struct group_sum *out_now, struct group_sum *out_round);
/* It has found itself damaged, and is silent until the next start. */
bool group_is_stopped(const struct group *g);
/* Makes it so, and logs why. Returns false while it loads its log or receives a snapshot. */
bool group_stop(struct group *g, const char *why);
uint64_t group_last_term(const struct group *g);
/* Of a leader: committed entries that the slowest follower lacks; of_all: also one that is away,
 * and UINT64_MAX if one may have no state. */
uint64_t group_lag(struct group *g, bool of_all);
/* Of a leader: a bit, replica id % 64, for each member that has not answered it or lacks entries that
 * were committed a few seconds ago. The group's reports call this, and so keep the time. */
uint64_t group_behind(struct group *g);

/* No entry up to this one is applied again after a restart. */
uint64_t group_checkpoint_index(const struct group *g);
/* Parks until that is `index`; or until wait_ms are over and no checkpoint is under way. */
struct status *group_await_checkpoint(struct fiber *f, struct group *g, uint64_t index,
                                      uint64_t wait_ms) STATUS_MUST_CHECK;

/*
 * Makes a closed replica the only member of its group. All of its log counts as committed, followed
 * by `entry` unless that is empty; what only the others had is lost. It gets a new id, so that no
 * message of theirs reaches it.
 */
struct status *group_force(struct fiber *f, struct group_host *h, uint64_t group_id,
                           uint64_t new_replica_id, struct slice entry) STATUS_MUST_CHECK;

#endif
