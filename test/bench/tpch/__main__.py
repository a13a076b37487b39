"""Times the queries on two running servers and compares their results. Run in test/bench: python3 -m tpch ..."""
import argparse
import statistics
import sys

from . import CORRELATED, QUERIES, connect, load, run


def main():
    parser = argparse.ArgumentParser(prog="tpch", description=__doc__)
    parser.add_argument("servers", nargs=2, metavar="PORT[/USER/DATABASE]", type=lambda s: s.split("/"))
    parser.add_argument("--load", type=float, metavar="SCALE", help="make and fill the tables first")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", type=lambda s: s.split(","), default=list(QUERIES), metavar="Q1,...")
    args = parser.parse_args()
    if args.load:
        for port, *names in args.servers:
            load(port, args.load, *names)
    connections = [connect(*server) for server in args.servers]
    ratios, is_wrong = [], False
    for name in args.only:
        rounds = [[run(c, (QUERIES | CORRELATED)[name]) for c in connections] for _ in range(args.rounds)]
        first, second = (statistics.median(seconds for seconds, _ in runs) for runs in zip(*rounds))
        differs = any(a[1] != b[1] for a, b in rounds)
        is_wrong |= differs
        ratios.append(first / second)
        print(f"{name:4} {first * 1e3:8.1f} ms {second * 1e3:8.1f} ms {ratios[-1]:6.2f}x {len(rounds[0][0][1]):6} rows"
              f"{', results DIFFER' * differs}", flush=True)
    print(f"geometric mean {statistics.geometric_mean(ratios):.2f}x")
    return int(is_wrong)


sys.exit(main())
