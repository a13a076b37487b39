/* See disk_judge.h. */
#include "disk_judge.h"

enum { POOR_BYTES_A_MS = 20000, SLOW_DIVISOR = 5 };
enum { STALLED_TIMEOUTS = 2, DEBT_TIMEOUTS = 4, RECOVERY_TIMEOUTS = 20, RELAPSES_MAX = 4 };

static bool exceeds(const struct disk_wait *w, uint64_t now_ms, uint64_t limit_ms)
{
    return now_ms - w->began_ms > limit_ms + (w->bytes / POOR_BYTES_A_MS);
}

bool disk_judge_sync(struct disk_judge *j, const struct disk_wait *w, uint64_t now_ms)
{
    if (!exceeds(w, now_ms, j->election_ms / SLOW_DIVISOR)) {
        j->fast_at_ms = j->debt_ms == 0 ? now_ms : j->fast_at_ms;
        return false;
    }
    if (j->is_starved) {
        return false;
    }
    /* Syncs of several threads overlap, and that time counts once. */
    j->debt_ms += now_ms - (w->began_ms > j->slow_until_ms ? w->began_ms : j->slow_until_ms);
    j->slow_until_ms = now_ms;
    j->slow_sync_ms = now_ms - w->began_ms;
    return true;
}

static uint64_t recovery_ms(const struct disk_judge *j)
{
    return (RECOVERY_TIMEOUTS * j->election_ms) << j->relapses;
}

static enum disk_state state_without_stall(const struct disk_judge *j)
{
    bool has_shown_speed = j->fast_at_ms >= j->slow_until_ms;
    if (j->debt_ms >= DEBT_TIMEOUTS * j->election_ms) {
        return DISK_SLOW;
    }
    switch (j->state) {
    case DISK_STALLED:
        return DISK_RECOVERING;
    case DISK_SLOW:
        return has_shown_speed ? DISK_RECOVERING : DISK_SLOW;
    case DISK_RECOVERING:
        return has_shown_speed && j->now_ms - j->state_since_ms >= recovery_ms(j) ? DISK_GOOD
                                                                                  : DISK_RECOVERING;
    default:
        return DISK_GOOD;
    }
}

void disk_judge_tick(struct disk_judge *j, const struct disk_wait *oldest, uint64_t now_ms)
{
    uint64_t paid_ms = (now_ms - j->now_ms) / 2;
    j->now_ms = now_ms;
    enum disk_state state = state_without_stall(j);
    if (oldest != NULL && exceeds(oldest, now_ms, STALLED_TIMEOUTS * j->election_ms)) {
        state = DISK_STALLED;
        j->slow_sync_ms = now_ms - oldest->began_ms;
    }
    j->debt_ms =
        j->debt_ms < DEBT_TIMEOUTS * j->election_ms ? j->debt_ms : DEBT_TIMEOUTS * j->election_ms;
    j->debt_ms -= paid_ms < j->debt_ms ? paid_ms : j->debt_ms;
    if (state == j->state) {
        return;
    }
    if (j->state == DISK_GOOD) {
        bool is_relapse = j->bad_since_ms != 0 && now_ms - j->state_since_ms < 4 * recovery_ms(j);
        j->relapses = is_relapse ? j->relapses + (j->relapses < RELAPSES_MAX) : 0;
        j->bad_since_ms = now_ms;
    }
    j->state = state;
    j->state_since_ms = now_ms;
}

struct disk_health disk_judge_health(const struct disk_judge *j, uint64_t now_ms)
{
    return (struct disk_health){.state = j->state,
                                .is_starved = j->is_starved,
                                .sync_ms = j->slow_sync_ms,
                                .bad_for_ms = j->state != DISK_GOOD ? now_ms - j->bad_since_ms : 0,
                                .fast_ago_ms =
                                    j->fast_at_ms != 0 ? now_ms - j->fast_at_ms : UINT64_MAX};
}
