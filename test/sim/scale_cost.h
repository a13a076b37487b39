/*
 * The cost model of scale_sim: how long a turn of a simulated node takes (test/sim/simulators.md).
 *
 * A turn costs the basic blocks of our own code that it runs, plus a price for each thing that a real
 * node has the kernel or a library do: waking up, messages, and calls of the state store. Blocks are
 * counted only in a build with -DSHERD_COUNT_BLOCKS=ON. Nothing depends on the real clock, so a run
 * replays from its seed.
 */
#ifndef TEST_SIM_SCALE_COST_H
#define TEST_SIM_SCALE_COST_H

#include "base/store.h"

/* name, default, what it is the price of */
#define SCALE_PRICES(X)                                                                            \
    X(block_ps, 2000, "a basic block, in picoseconds")                                             \
    X(turn_ns, 2000, "a turn of a loop: the poll and the clock")                                   \
    X(rpc_ns, 12000, "sending or receiving an envelope of calls")                                  \
    X(raft_ns, 5000, "sending or receiving an envelope of Raft messages")                          \
    X(byte_ps, 1000, "a byte of an envelope at each end, in picoseconds")                          \
    X(client_ns, 8000, "reading a statement from a client and writing the answer")                 \
    X(get_ns, 2000, "a point read or a seek in the state store")                                   \
    X(put_ns, 2000, "a key that is written to the state store")                                    \
    X(latency_ns, 100000, "the way of an envelope through the network")                            \
    X(sync_ns, 300000, "a synced write of the log, or another job of a worker thread")

struct scale_prices {
#define X(name, value, text) uint64_t name;
    SCALE_PRICES(X)
#undef X
};

extern struct scale_prices scale_prices;

void scale_turn_begin(void);
void scale_charge(uint64_t ns);
/* What the running turn has cost so far. */
uint64_t scale_turn_ns(void);
/* All basic blocks so far; 0 in a build that does not count them. */
uint64_t scale_blocks(void);
/* The blocks of the in-memory store do not count. The calls of a state store are charged instead. A log
 * store is written by a thread of its own, and costs the loop nothing. */
void scale_meter_store(struct store *s, bool is_state);

#endif
