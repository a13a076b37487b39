#!/usr/bin/python3
"""A subscription of sherd to pgbench's tables in PostgreSQL 15, in about two minutes.

The first copy is compared with pg_dump | psql into the same cluster. Then sherd follows pgbench while it runs. Last, sherd and
a subscriber of PostgreSQL with synchronous commits each apply the same backlog alone. The source does not sync its log, so its
rate is the highest that this machine allows.
"""
import argparse
import re
import subprocess
import time

from systems import PG, sh

from cluster import Cluster, query
from postgres import Postgres
from server import await_that, expect
from subscriptions import Pair, Source

TOTALS = "SELECT (SELECT sum(abalance) FROM pgbench_accounts), count(*), sum(delta) FROM pgbench_history"


def at(port, database="bench"):
    return f"host=127.0.0.1 port={port} user=sherd dbname={database}"


def seconds(work):
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def restore(source, target, *flags):
    dump = f"{PG}/pg_dump --no-publications {' '.join(flags)} '{at(source.port)}'"
    sh(["bash", "-c", f"set -o pipefail; {dump} | {PG}/psql -X -q -v ON_ERROR_STOP=1 '{target}'"])


def first_copy(source, cluster, pair, rows):
    query(pair.here, "CREATE DATABASE dumped")
    restore(source, at(cluster.port, "dumped"), "--schema-only")
    restore(source, at(cluster.port), "--schema-only")
    dumped = seconds(lambda: restore(source, at(cluster.port, "dumped"), "--data-only"))
    copied = seconds(lambda: pair.subscribe().reaches("following"))
    print(f"| first copy of {rows:,} rows | {copied:.1f} s | {dumped:.1f} s by pg_dump and psql |", flush=True)


def pgbench(source, options):
    return subprocess.Popen([f"{PG}/pgbench", "-n", "-M", "prepared", "-c", str(options.clients), "-T", str(options.seconds),
                             at(source.port)], stdout=subprocess.PIPE, text=True)


def figure(run, pattern):
    output = run.communicate()[0]
    expect(run.returncode == 0, output)
    return float(re.search(pattern, output)[1])


def live(source, pair, options):
    run, lags = pgbench(source, options), [0.0]
    while run.poll() is None:
        lags.append(pair.status()["lag_seconds"])
        time.sleep(0.1)
    rest, rate = seconds(pair.catch_up), figure(run, r"tps = ([\d.]+)")
    print(f"| following {rate:,.0f} transactions a second | lag at most {max(lags):.2f} s, done {rest:.2f} s after pgbench | |", flush=True)


def backlog(source, pair, peer, options):
    """The clock starts with each subscriber's first change, since both take a moment to start."""
    pair.alter("DISABLE")
    restore(source, at(peer.port, "sherd"))
    other = Source.connect(peer)
    query(other, "CREATE SUBSCRIPTION peer CONNECTION %s PUBLICATION p WITH (copy_data = false, enabled = false, synchronous_commit = on)",
          (pair.conninfo,))
    count = figure(pgbench(source, options), r"actually processed: (\d+)")
    rates, expected, mark = [], query(pair.there, TOTALS), "SELECT sum(bbalance) FROM pgbench_branches"
    for db, name in (pair.here, "bench"), (other, "peer"):
        before, last = query(db, mark), query(pair.there, mark)
        query(db, f"ALTER SUBSCRIPTION {name} ENABLE")
        await_that(lambda db=db, before=before: query(db, mark) != before, "a first change", 60)
        rates.append(count / seconds(lambda db=db, last=last: await_that(lambda: query(db, mark) == last, "the last change", 600)))
        expect(query(db, TOTALS) == expected, f"{name} has other rows than the source")
    print(f"| backlog of {count:,.0f} transactions | {rates[0]:,.0f} a second | {rates[1]:,.0f} a second by PostgreSQL |")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--scale", type=int, default=10)
    parser.add_argument("--clients", type=int, default=8)
    parser.add_argument("--seconds", type=int, default=8)
    options = parser.parse_args()
    settings = ["fsync = on", "shared_buffers = 512MB"]
    with Source() as source, Postgres(settings, host_math=True) as peer, Cluster(nodes=options.nodes) as cluster:
        pair = Pair(source, cluster, "bench")
        sh([f"{PG}/pgbench", "-i", "-q", "-s", str(options.scale), at(source.port)])
        print("| | sherd | beside it |\n|---|---|---|")
        first_copy(source, cluster, pair, options.scale * 100_011)
        live(source, pair, options)
        backlog(source, pair, peer, options)


if __name__ == "__main__":
    main()
