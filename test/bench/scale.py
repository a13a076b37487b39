#!/usr/bin/python3
"""Measures how throughput grows with the loops of a node and with the nodes of a cluster. docs/internals/scheduler.md explains the methods.

    cores     CPU-bound statements on all real cores, against one loop
    loops     point reads, updates, transfers and a large scan on many loops, against one
    stock     pgbench's own loads with nothing set by hand, after the node has settled
    nodes     the loads of `loops` on many nodes, against three
    calls     the same on three nodes of several loops, against three of one: most statements call another node
    locks     the mutex that threads share most
    controls  loads and planted faults that must not scale; fails if the methods miss one

A machine with too few cores for the servers and their clients runs each thread slowed down (slow_cores.c). Every figure is the
median of rounds in alternating order, and the data is checked after each. SHERD_BIN names the directory of the release binaries.
"""
import argparse
import contextlib
import statistics
import sys

from scale_rig import CORES, NODES_MAX, STOCK_LOADS, Rig
from systems import in_turn, spread_text

CLIENTS_A_LOOP = 8
SHARDS_A_LOOP = 2
LOCK_SHARE_MAX = 0.02  # A lock that is held for this part of all CPU time limits a node to 50 loops.
PLANTED_PERCENT = 25


def slowdown_for(args, threads):
    """Real cores are used if there are twice as many as busy threads."""
    return args.slowdown or (1 if CORES >= 2 * threads else max(2, round(4 * threads / CORES)))


def clients_of(rig):
    return CLIENTS_A_LOOP * max(rig.loops, 2) * rig.count


def compare(name, load, small, large, args, clients=None, **planted):
    """Prints a row, and returns the gain in rate and the gain by the busiest thread."""
    runs = {small: [], large: []}
    for number in range(args.rounds):
        for rig in in_turn([small, large], number):
            runs[rig].append(rig.measure(load, clients or clients_of(rig), args.seconds, **(planted if rig is large else {})))
    rates, busiest, total = ([[getattr(run, field) for run in runs[rig]] for rig in (small, large)]
                             for field in ("rate", "busiest_us", "total_us"))
    doubts = sorted({doubt for rig in runs for run in runs[rig] for doubt in run.doubts})
    print(f"| {name} | {statistics.median(rates[0]):.0f}; {statistics.median(rates[1]):.0f} | {spread_text(rates[1], rates[0])} | "
          f"{spread_text(busiest[0], busiest[1])} | {statistics.median(total[0]):.0f}; {statistics.median(total[1]):.0f} | "
          f"{'; '.join(doubts)} |", flush=True)
    return tuple(statistics.median(x / y for x, y in zip(a, b)) for a, b in ((rates[1], rates[0]), busiest))


@contextlib.contextmanager
def pair(title, small, large, slowdown):
    """small and large are numbers of nodes and loops."""
    print(f"\n{title}, {f'each thread slowed {slowdown} times' if slowdown > 1 else 'on real cores'}\n\n"
          "| load | a second | gain | gain by the busiest thread | CPU for each, us | the rate is void because |\n" + "|---" * 6 + "|")
    with Rig(*small, slowdown) as one, Rig(*large, slowdown) as other:
        yield one, other


def many_loops(args):
    return pair(f"{args.loops} loops against 1", (1, 1), (1, args.loops), slowdown_for(args, args.loops))


def cores(args):
    with pair(f"{CORES} loops against 1", (1, 1), (1, CORES), 1) as rigs:
        for rig in rigs:
            rig.make_accounts(1)
        compare("compute", "compute", *rigs, args, clients=4 * CORES)
        compare("read, one client", "read", *rigs, args, clients=1)
        compare("update, one client", "update", *rigs, args, clients=1)


def loops(args):
    with many_loops(args) as (one, many):
        one.make_accounts(1)  # A single loop is fastest with a single shard.
        many.make_accounts(SHARDS_A_LOOP * args.loops)
        many.settle("read", clients_of(many), args.seconds)
        for load in ("read", "update", "transfer"):
            compare(load, load, one, many, args)
        compare("sum, one client", "sum", one, many, args, clients=1)


def stock(args):
    with many_loops(args) as (one, many):
        for rig in (one, many):
            rig.make_stock_tables(args.loops)
        for load in STOCK_LOADS:
            many.settle(load, clients_of(many), args.settle)
            compare(load, load, one, many, args)


def nodes(args):
    with pair(f"{args.nodes} nodes against 3", (3, 1), (args.nodes, 1), slowdown_for(args, args.nodes)) as rigs:
        for rig in rigs:
            rig.make_accounts(SHARDS_A_LOOP * rig.count)
        rigs[1].settle("read", clients_of(rigs[1]), args.settle // 3)
        for load in ("read", "update", "transfer"):
            compare(load, load, *rigs, args)


def calls(args):
    title = f"3 nodes of {args.node_loops} loops against 3 nodes of 1"
    with pair(title, (3, 1), (3, args.node_loops), slowdown_for(args, 3 * args.node_loops)) as rigs:
        for rig in rigs:
            rig.make_accounts(SHARDS_A_LOOP * rig.count * rig.loops)
        rigs[1].settle("read", clients_of(rigs[1]), args.settle // 6)
        for load in ("read", "update", "transfer"):
            compare(load, load, *rigs, args)
        print(f"\n{rigs[1].channel_share():.0%} of the calls between nodes took a channel of a loop after the first.")


def lock_row(name, rig, load, args, **planted):
    run = rig.measure(load, clients_of(rig), args.seconds, times_locks=1, **planted)
    print(f"| {name} | {run.lock_share:.2%} | {run.lock} |", flush=True)
    return run.lock_share


def lock_table():
    print("\n| load | share of all CPU time under the most used mutex | first taken at |\n" + "|---" * 3 + "|")


def locks(args):
    with Rig(1, args.loops, 1) as rig:
        rig.make_accounts(SHARDS_A_LOOP * args.loops)
        lock_table()
        for load in ("read", "update", "transfer"):
            lock_row(load, rig, load, args)


def controls(args):
    """The planted race is in scripts/tsan.sh."""
    with many_loops(args) as (one, many):
        for rig in (one, many):
            rig.make_accounts(1)
        free = compare("compute", "compute", one, many, args)
        serial = compare(f"compute, {PLANTED_PERCENT} % serial", "compute", one, many, args, serial_percent=PLANTED_PERCENT)
        one_shard = compare("update in one shard", "update", one, many, args)
        lock_table()
        share = lock_row("compute, 5 % under one lock", many, "compute", args, locked_percent=5)
    bound = 1.2 * 100 / PLANTED_PERCENT
    checks = {"a load without shared work scales": min(free) > bound, "the serial section is noticed": max(serial) < bound,
              "one shard does not scale": max(one_shard) < args.loops / 3, "the global lock is noticed": share > LOCK_SHARE_MAX}
    for what, holds in checks.items():
        print(f"{'ok    ' if holds else 'FAILED'}  {what}")
    return not all(checks.values())


def main():
    parts = {part.__name__: part for part in (controls, cores, loops, stock, nodes, calls, locks)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", help="the default is all of them")
    parser.add_argument("--loops", type=int, default=16)
    parser.add_argument("--node-loops", type=int, default=8, help="of each node in the part `calls`")
    parser.add_argument("--nodes", type=int, default=NODES_MAX, choices=range(4, NODES_MAX + 1), metavar=f"4..{NODES_MAX}")
    parser.add_argument("--slowdown", type=int, help="1 uses real cores; the default depends on the machine")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=5, help="of each measurement")
    parser.add_argument("--settle", type=int, default=120, help="seconds of load before the stock loads are measured")
    args = parser.parse_args()
    if not set(args.parts) <= set(parts):
        parser.error(f"the parts are {', '.join(parts)}")
    failures = [parts[name](args) for name in args.parts or parts]
    return int(any(failures))


if __name__ == "__main__":
    sys.exit(main())
