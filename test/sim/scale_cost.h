/*
 * The cost model of scale_sim: how long a turn of a simulated node takes (test/sim/simulators.md).
 *
 * A turn costs the basic blocks of our own code that it runs, plus a price for each thing that a real
 * node has the kernel or a library do: waking up, messages, and calls of the stores. Blocks are
 * counted only in a build with -DSHERD_COUNT_BLOCKS=ON. Nothing depends on the real clock, so a run
 * replays from its seed. test/bench/fit_scale.py fits the prices to real servers.
 */
#ifndef TEST_SIM_SCALE_COST_H
#define TEST_SIM_SCALE_COST_H

#include "base/store.h"

/* constant, name, nanoseconds of CPU time, for so many, of what */
#define SCALE_PRICES(X)                                                                            \
    X(BLOCK, blocks_ns, 3900, 1000, "1,000 basic blocks")                                          \
    X(TURN, turn_ns, 2100, 1, "a turn of a thread: the poll and the clock")                        \
    X(WAKE, wake_ns, 11600, 1, "waking a thread that has slept")                                   \
    X(POST, post_ns, 2900, 1, "handing something to another thread")                               \
    X(RPC, rpc_ns, 32400, 1, "sending or receiving an envelope of calls")                          \
    X(RAFT, raft_ns, 12900, 1, "sending or receiving an envelope of Raft messages")                \
    X(BYTE, bytes_ns, 1600, 1000, "1,000 bytes of an envelope at each end, or of the log")         \
    X(CLIENT, client_ns, 3300, 1, "reading a statement from a client and writing the answer")      \
    X(GET, get_ns, 100, 1, "a point read or a seek in a state store")                              \
    X(PUT, put_ns, 3100, 1, "a key that is written to a state store")                              \
    X(LOG, log_ns, 12000, 1, "a write of the log")

enum scale_price {
#define X(constant, name, ns, per, text) PRICE_##constant,
    SCALE_PRICES(X)
#undef X
        PRICE_COUNT
};

/* Times that are assumed and not fitted: name, nanoseconds, of what */
#define SCALE_DELAYS(X)                                                                            \
    X(latency_ns, 100000, "the way through the network")                                           \
    X(hop_ns, 10000, "the way from one thread to another")                                         \
    X(sync_ns, 300000, "a sync of the log, or a job of another worker thread")                     \
    X(driver_ns, 0, "a statement in a client that shares the servers' cores; 0: none does")

struct scale_delays {
#define X(name, ns, text) uint64_t name;
    SCALE_DELAYS(X)
#undef X
};

struct scale_counts { /* in all nodes; it may be zeroed between turns */
    uint64_t charged[PRICE_COUNT];
    uint64_t syncs, logged_bytes;
};

extern uint64_t scale_prices[PRICE_COUNT];
extern struct scale_delays scale_delays;
extern struct scale_counts scale_counts;

void scale_turn_begin(void);
void scale_charge(enum scale_price price, uint64_t count);
/* What the running turn has cost so far. */
uint64_t scale_turn_ns(void);
/* The blocks of the in-memory store do not count. Its calls are charged instead. */
void scale_meter_store(struct store *s, bool is_state);

#endif
