/* Wall clocks that differ from the cluster's time, and jumps of that time. */
#include "verdict_internal.h"

#include "api/clock_log.h"
#include "base/loop/cluster_clock.h"
#include "base/loop/host_clock.h"
#include "node.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr int64_t SECOND_US = 1'000'000;
constexpr int64_t OFF_US = 5 * SECOND_US;

void clock_judge_own(const struct node *n, struct diagnosis *l)
{
    struct clock_news news;
    int64_t ahead_us =
        cluster_clock_get(n->loop, &news) ? loop_host_offset_us(n->loop) - news.offset_us : 0;
    if (n->awaits_time) {
        diagnosis_add(
            l, CONDITION_CLOCK_OFF,
            "node %" PRIu64
            " serves no client until a majority of the clocks agree, and its own shows %s",
            n->identity.node_id, time_text(l->arena, loop_host_wall_us(n->loop) / 1000))
            ->severity = SEVERITY(CRITICAL);
    } else if (llabs(ahead_us) > OFF_US) {
        diagnosis_add(l, CONDITION_CLOCK_OFF,
                      "the clock of node %" PRIu64 " is %lld s %s the cluster's time",
                      n->identity.node_id, (llabs(ahead_us) + (SECOND_US / 2)) / SECOND_US,
                      ahead_us > 0 ? "ahead of" : "behind");
    }
}

void clock_judge_cluster(const struct node *n, struct diagnosis *l)
{
    struct clock_news news;
    if (!cluster_clock_get(n->loop, &news) || news.doubt_us <= OFF_US) {
        return;
    }
    const char *now = time_text(l->arena, loop_wall_ms(n->loop));
    int64_t seconds = (news.doubt_us + (SECOND_US / 2)) / SECOND_US;
    if (news.is_disputed) {
        diagnosis_add(
            l, CONDITION_CLOCK_JUMPED,
            "the clocks have jumped ahead by %" PRId64
            " s and show %s, so nothing expires by that time, and no scheduled job starts",
            seconds, now)
            ->severity = SEVERITY(WARNING);
    } else {
        diagnosis_add(l, CONDITION_CLOCK_JUMPED,
                      "the cluster's time is %s, of which %" PRId64
                      " s have no second witness, so nothing expires by that time, and no "
                      "scheduled job starts yet",
                      now, seconds);
    }
}
