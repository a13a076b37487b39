/* See partial.h. */
#include "partial.h"

#include "../lib/sim_tcp.h"
#include "progress.h"
#include "timestamps/timestamp_relay.h"
#include "world.h"

#include <stdio.h>
#include <string.h>

enum {
    FAULT_MS = 3500, /* at least; longer than clients may wait */
    FLAPPING_MS = 7000,
    LOSS_PERCENT = 20,
    ELECTION_MS = 500, /* the default of a server, for which the bound is promised */
};

/* `a` leads a shard or the metadata group, and `b` is another node. A fault lasts until it returns. */
struct fault {
    const char *name;
    void (*run)(uint64_t a, uint64_t b);
};

static void pass(uint64_t ms)
{
    (void)sim_run(world.cluster.sim, now() + ms_to_ns(ms), NULL, NULL);
}

static void hold(void)
{
    pass(FAULT_MS + below(1000));
}

static uint64_t node_count(void)
{
    return (uint64_t)world.cluster.node_count;
}

static uint64_t other_than(uint64_t node_id)
{
    return 1 + (node_id + below(node_count() - 1)) % node_count();
}

static void drop_port(uint64_t from, uint64_t to, enum sim_port port, unsigned percent)
{
    static const char *const names[] = {"rpc", "Raft", "caller's"};
    if (world.cluster.trace) {
        printf("%.3f %u %% loss from node %d to the %s port of node %d\n", (double)now() / 1e9,
               percent, (int)from, names[port], (int)to);
    }
    sim_tcp_drop(from, to, port, percent);
}

static void drop_one_way(uint64_t from, uint64_t to, unsigned percent)
{
    for (enum sim_port port = 0; port < SIM_PORT_COUNT; port++) {
        drop_port(from, to, port, percent);
    }
}

static void drop_both_ways(uint64_t a, uint64_t b, unsigned percent)
{
    drop_one_way(a, b, percent);
    drop_one_way(b, a, percent);
}

/* The timers of real nodes drift apart. If they ticked in step, votes would split again and again. */
static void set_clock_rate(uint64_t node_id)
{
    uint64_t step = (node_id + world.cluster.seed) % node_count();
    cluster_set_clock(&world.cluster.nodes[node_id], 0.995 + 0.002 * (double)step, 0);
}

static void start_node(uint64_t node_id)
{
    cluster_boot(&world.cluster, node_id);
    set_clock_rate(node_id);
}

static void kill_node(uint64_t node_id)
{
    world.clients[node_id] = 0;
    cluster_crash(&world.cluster, node_id, (int)below(101));
    sim_tcp_kill(node_id);
}

/* ---- faults of one link ---- */

static void two_way_cut(uint64_t a, uint64_t b)
{
    drop_both_ways(a, b, 100);
    hold();
}

static void one_way_cut(uint64_t a, uint64_t b)
{
    bool is_outward = below(2) == 0;
    drop_one_way(is_outward ? a : b, is_outward ? b : a, 100);
    hold();
}

static void metadata_cut(uint64_t a, uint64_t b)
{
    uint64_t leader = progress_leader(META_GROUP_ID);
    two_way_cut(leader, a != leader ? a : b);
}

static void block_port(uint64_t a, uint64_t b, enum sim_port port)
{
    uint64_t directions = 1 + below(3);
    if ((directions & 1U) != 0) {
        drop_port(a, b, port, 100);
    }
    if ((directions & 2U) != 0) {
        drop_port(b, a, port, 100);
    }
    hold();
}

static void rpc_port(uint64_t a, uint64_t b)
{
    block_port(a, b, SIM_PORT_RPC);
}

static void raft_port(uint64_t a, uint64_t b)
{
    block_port(a, b, SIM_PORT_RAFT);
}

static void flapping(uint64_t a, uint64_t b)
{
    uint64_t period_ms = 200 + below(2000), end_ns = now() + ms_to_ns(FLAPPING_MS);
    for (bool is_cut = true; now() < end_ns; is_cut = !is_cut) {
        drop_both_ways(a, b, is_cut ? 100 : 0);
        pass(50 + below(period_ms));
    }
}

static void loss(uint64_t a, uint64_t b)
{
    drop_one_way(b, a, LOSS_PERCENT);
    drop_one_way(a, b, below(3) != 0 ? LOSS_PERCENT : 0);
    hold();
    pass(FAULT_MS / 2);
}

/* The new process knows nothing of the cut. */
static void restart_in_cut(uint64_t a, uint64_t b)
{
    two_way_cut(a, b);
    progress_check_leaders();
    progress_note_fault("restart-in-cut");
    kill_node(b);
    pass(200 + below(500));
    start_node(b);
    hold();
}

/* ---- faults of several links ---- */

/* Only the links of `b` work, so all others reach each other through it. */
static void star(uint64_t a, uint64_t b)
{
    (void)a;
    for (uint64_t x = 1; x <= node_count(); x++) {
        for (uint64_t y = 1; y < x; y++) {
            drop_both_ways(x, y, x != b && y != b ? 100 : 0);
        }
    }
    hold();
}

/* The node's firewall lets nobody in on one port. */
static void closed_port(uint64_t a, uint64_t b)
{
    (void)b;
    enum sim_port port = below(2) == 0 ? SIM_PORT_RPC : SIM_PORT_RAFT;
    progress_excuse(a);
    for (uint64_t id = 1; id <= node_count(); id++) {
        drop_port(id, a, port, 100);
    }
    hold();
}

/* ---- a lost leader ---- */

static void cut_leader(uint64_t a, uint64_t b)
{
    (void)b;
    progress_excuse(a);
    for (uint64_t id = 1; id <= node_count(); id++) {
        drop_both_ways(id, a, 100);
    }
    hold();
}

static void frozen_leader(uint64_t a, uint64_t b)
{
    (void)b;
    progress_excuse(a);
    cluster_pause(&world.cluster.nodes[a], true);
    hold();
    cluster_pause(&world.cluster.nodes[a], false);
}

static void killed_leader(uint64_t a, uint64_t b)
{
    (void)b;
    kill_node(a);
    hold();
    start_node(a);
}

/* ---- the run ---- */

static const struct fault faults[] = {
    {"two-way-cut", two_way_cut},
    {"one-way-cut", one_way_cut},
    {"metadata-cut", metadata_cut},
    {"rpc-port", rpc_port},
    {"raft-port", raft_port},
    {"flapping", flapping},
    {"loss", loss},
    {"restart-in-cut", restart_in_cut},
    {"star", star},
    {"closed-port", closed_port},
    {"cut-leader", cut_leader},
    {"frozen-leader", frozen_leader},
    {"killed-leader", killed_leader},
};
enum { FAULT_COUNT = sizeof(faults) / sizeof(faults[0]) };

static const struct fault *find_fault(const char *name)
{
    for (size_t i = 0; i < FAULT_COUNT; i++) {
        if (strcmp(faults[i].name, name) == 0) {
            return &faults[i];
        }
    }
    return NULL;
}

bool partial_has_fault(const char *name)
{
    return find_fault(name) != NULL;
}

void partial_prepare(void)
{
    struct cluster *c = &world.cluster;
    c->election_ms = ELECTION_MS;
    sim_tcp_start(c->sim);
    c->open_raft_link = sim_tcp_raft_link;
    c->open_rpc_link = sim_tcp_rpc_link;
    if (below(3) == 0) { /* Even this small cluster gets its timestamps through relays. */
        timestamp_relay_limits = (struct timestamp_relay_limits){.team = 2 + below(4)};
    }
}

static void run_fault(const struct fault *fault)
{
    uint64_t a = below(3) == 0 ? progress_leader(META_GROUP_ID) : progress_some_leader();
    uint64_t b = other_than(a);
    printf("%.3f %s, nodes %d and %d\n", (double)now() / 1e9, fault->name, (int)a, (int)b);
    progress_note_fault(fault->name);
    fault->run(a, b);
    progress_check_leaders();
    printf("%.3f healed; the longest pause so far took %.3f s\n", (double)now() / 1e9,
           (double)progress_longest_pause_ns() / 1e9);
    sim_tcp_heal();
    progress_excuse(0);
}

void partial_run(const char *only)
{
    for (uint64_t id = 1; id <= node_count(); id++) {
        set_clock_rate(id);
    }
    pass(500 + below(1000));
    run_fault(only != NULL ? find_fault(only) : &faults[world.cluster.seed % FAULT_COUNT]);
    if (below(4) ==
        0) { /* The next fault meets detours in use, and connections that still stall. */
        if (!cluster_wait_booted(&world.cluster, 20 * SECOND)) {
            cluster_stuck(&world.cluster, "not all nodes serve 20 s after a fault");
        }
        pass(below(1500));
        run_fault(only != NULL ? find_fault(only) : &faults[below(FAULT_COUNT)]);
    }
}
