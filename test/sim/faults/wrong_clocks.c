/* See wrong_clocks.h. */
#include "wrong_clocks.h"

#include "workload.h"
#include "world.h"

#include "api/timestamps.h"
#include "base/loop/cluster_clock.h"
#include "base/loop/host_clock.h"
#include "metadata/cluster_time.h"

#include <inttypes.h>

constexpr int64_t SECOND_US = 1'000'000;
constexpr int64_t DAY_S = 86400;
constexpr uint64_t CHECK_NS = 100'000'000;
/* A short jump lasts long enough to be believed, and a start believes one of a minute. */
constexpr int64_t SLACK_US = 90 * SECOND_US;
enum { NODES_MAX = sizeof(world.cluster.nodes) / sizeof(*world.cluster.nodes) };

static struct wrong_clock {
    int64_t offset_us;
    double rate;
    uint64_t until_ns; /* 0: it is right */
} clocks[NODES_MAX];
static int64_t epoch_us; /* the true time at virtual time 0 */

static void apply(uint64_t id)
{
    struct cluster_node *n = &world.cluster.nodes[id];
    if (n->is_up && !n->is_clock_stopped) {
        cluster_set_clock(n, clocks[id].rate != 0 ? clocks[id].rate : 1, clocks[id].offset_us);
    }
}

static void end_jumps(void *ctx)
{
    (void)ctx;
    for (uint64_t id = 1; id < NODES_MAX; id++) {
        if (clocks[id].until_ns != 0 && (clocks[id].until_ns <= now() || world.healed_ns != 0)) {
            clocks[id] = (struct wrong_clock){.rate = clocks[id].rate};
            apply(id);
        }
    }
}

static void check_node(struct cluster_node *n, int64_t true_us)
{
    struct clock_news news;
    int64_t early_us = cluster_clock_witnessed_us(n->loop) - true_us;
    if (early_us > SLACK_US) {
        cluster_fail(&world.cluster, "node %" PRIu64 " lets things expire %" PRId64 " s early",
                     n->id, early_us / SECOND_US);
    }
    if (cluster_clock_get(n->loop, &news) && loop_wall_us(n->loop) < true_us - SLACK_US) {
        cluster_fail(&world.cluster, "the time of node %" PRIu64 " has fallen behind", n->id);
    }
    /* No version is as old as the run. */
    uint64_t run_ms = (now() / 1000000) + (SLACK_US / 1000);
    if (meta_aged(n->meta, run_ms) > tso_of_wall(epoch_us / 1000)) {
        cluster_fail(&world.cluster, "node %" PRIu64 " takes a jump for time that has passed",
                     n->id);
    }
}

static void check(void *ctx)
{
    for (uint64_t id = 1; id < NODES_MAX; id++) {
        struct cluster_node *n = &world.cluster.nodes[id];
        if (n->is_up && n->is_booted) {
            check_node(n, epoch_us + (int64_t)(now() / 1000));
        }
    }
    if (world.healed_ns == 0 || now() < world.healed_ns + (50 * CHECK_NS)) {
        sim_at(world.cluster.sim, now() + CHECK_NS, check, ctx);
    }
}

void wrong_clocks_start(void)
{
    epoch_us = loop_host_wall_us(world.cluster.nodes[1].loop) - (int64_t)(now() / 1000);
    check(nullptr);
}

/* The first agreement defines a cluster's time. No witness could tell that its clocks were wrong. */
static bool has_agreed(void)
{
    bool has = false;
    for (uint64_t id = 1; id < NODES_MAX; id++) {
        struct cluster_node *n = &world.cluster.nodes[id];
        has |= n->is_up && n->is_booted && cluster_clock_witnessed_us(n->loop) != 0;
    }
    return has;
}

void wrong_clocks_strike(uint64_t node_id)
{
    if (!has_agreed()) {
        return;
    }
    static const int64_t lengths_s[] = {1,     3,          10,          300,         3600,
                                        DAY_S, 30 * DAY_S, 365 * DAY_S, 3650 * DAY_S};
    int64_t offset_us = lengths_s[below(sizeof(lengths_s) / sizeof(*lengths_s))] * SECOND_US;
    offset_us = below(3) == 0 ? -offset_us : offset_us;
    uint64_t until_ns = now() + (UINT64_C(10000000) << below(12)), share = below(3);
    clocks[node_id].rate = 0.995 + ((double)below(11) / 1000.0);
    for (uint64_t id = 1; id <= (uint64_t)world.cluster.node_count; id++) {
        if (id == node_id || share == 2 || (share == 1 && below(2) == 0)) {
            clocks[id].offset_us = offset_us;
            clocks[id].until_ns = until_ns;
            apply(id);
        }
    }
    sim_at(world.cluster.sim, until_ns, end_jumps, nullptr);
}

void wrong_clocks_boot(uint64_t node_id)
{
    apply(node_id);
}

void wrong_clocks_heal(void)
{
    end_jumps(nullptr);
}
