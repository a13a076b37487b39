/*
 * The rules by which a disk is judged (base/disk/watch.h). They have no clock and no lock of their own.
 * T is the election timeout. Each limit is raised by the time that a poor disk needs for the bytes.
 *
 *   stalled      A sync has been waiting for 2 T.
 *   slow         Syncs of more than T / 5 have filled more than half of the time. They run up a debt,
 *                which falls by half a millisecond in each millisecond. The state begins at a debt of
 *                4 T, and ends without one. Single slow syncs, as a busy disk has, never get there.
 *   recovering   Neither is true any more. The disk is good after 20 T, and twice as late after each
 *                relapse, up to 320 T.
 *
 * While a CPU quota starves the process, a slow sync runs up no debt. A stall is still noticed.
 */
#ifndef BASE_DISK_JUDGE_H
#define BASE_DISK_JUDGE_H

#include "base/disk/watch.h"

/* Set election_ms, and zero the rest. Times begin above 0. */
struct disk_judge {
    uint64_t election_ms;
    enum disk_state state;
    uint64_t now_ms, debt_ms;
    uint64_t slow_until_ms, slow_sync_ms; /* the end and the duration of the last slow sync */
    uint64_t fast_at_ms;                  /* 0: never */
    uint64_t bad_since_ms, state_since_ms;
    unsigned relapses;
    bool is_starved; /* set by the caller */
};

/* A sync has ended. Returns whether it was slow. */
bool disk_judge_sync(struct disk_judge *j, const struct disk_wait *w, uint64_t now_ms);
/* Several times in an election timeout. `oldest` is the sync that has waited longest, or NULL. */
void disk_judge_tick(struct disk_judge *j, const struct disk_wait *oldest, uint64_t now_ms);
struct disk_health disk_judge_health(const struct disk_judge *j, uint64_t now_ms);

#endif
