#!/usr/bin/python3
"""The change stream of three nodes: its lag under TPC-B, what a slot costs the writers, and how fast a backlog is read by one slot
and by four slices, beside a slot of PostgreSQL. The consumer is pg_recvlogical with pgoutput. It takes about two minutes, as root.

usage: streams.py [--quick]
"""
import os
import statistics
import struct
import subprocess
import sys
import threading
import time

from systems import PG, Sherd, await_quiet, connect, cpu_ticks, run, sh

from cluster import query
from consumer import Consumer
from postgres import Postgres

IS_QUICK = "--quick" in sys.argv
SECONDS, ROUNDS, SCALE, CLIENTS, ROWS = (1, 1, 1, 2, 2000) if IS_QUICK else (5, 3, 8, 8, 400_000)
ROWS_PER_TRANSACTION = 100
UNIX_SECONDS_2000 = 946684800


class OnePostgres(Postgres):
    name = "PostgreSQL"

    def env(self):
        return {"PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGUSER": "sherd", "PGDATABASE": "sherd"}

    def pids(self):
        with open(f"{self.dir}/data/postmaster.pid") as f:
            return [int(f.readline())]


def sql(system, text):
    conn = connect(system)
    conn.autocommit = True
    try:
        return query(conn, text)
    finally:
        conn.close()


def receive(system, slot, *arguments):
    command = [f"{PG}/pg_recvlogical", "-d", "sherd", "-S", slot, "--start", "--no-loop", "-F", "0", "-f", "-", "-s", "1",
               "-o", "proto_version=1", "-o", "publication_names=everything", *arguments]
    return subprocess.Popen(command, stdout=subprocess.DEVNULL, env={**os.environ, **system.env()})


def create_slot(system, slot):
    sql(system, f"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')")


def drop_slot(system, slot):
    consumer = Consumer(int(system.env()["PGPORT"]))
    consumer.rows(f"DROP_REPLICATION_SLOT {slot} WAIT")
    consumer.close()


def tpcb(system):
    await_quiet([system], 3)
    return run(system, ["-c", str(CLIENTS), "-j", "2", "-M", "prepared"], SECONDS)


def cost_to_writers(system):
    without, with_slot = [], []
    for _ in range(ROUNDS):
        without.append(tpcb(system))
        create_slot(system, "cost")
        consumer = receive(system, "cost")
        with_slot.append(tpcb(system))
        assert consumer.poll() is None, "the consumer has ended"
        consumer.terminate()
        consumer.wait()
        drop_slot(system, "cost")
    for key, what in ("tps", "transactions a second"), ("cpu", "µs of the servers' CPU for a transaction"):
        a, b = (statistics.median(r[key] for r in runs) for runs in (without, with_slot))
        print(f"| TPC-B without and with a slot that is read, {what} | {a:,.0f} and {b:,.0f} ({b / a - 1:+.0%}) | at most 15 % |")


def lag(system):
    """From the time of each commit to the arrival of its Commit message."""
    create_slot(system, "lag")
    consumer = Consumer(int(system.env()["PGPORT"])).start("lag", "(proto_version '1', publication_names 'everything')")
    load = threading.Thread(target=tpcb, args=(system,))
    load.start()
    lags = []
    while load.is_alive():
        frame = consumer.frame()
        if frame.kind == "k":
            consumer.confirm(frame.lsn)
        elif frame.data[:1] == b"C":
            lags.append((time.time() - UNIX_SECONDS_2000) * 1e3 - struct.unpack(">Q", frame.data[18:26])[0] / 1e3)
    consumer.close()
    drop_slot(system, "lag")
    cuts = statistics.quantiles(lags, n=100)
    print(f"| lag under TPC-B, median and p99 of {len(lags):,} commits | {cuts[49]:.0f} and {cuts[98]:.0f} ms | p99 below 100 ms |")


def fill_backlog(system, slots):
    for slot in slots:
        create_slot(system, slot)
    rows = f"SELECT i, md5(i::text), now() FROM generate_series(n, n + {ROWS_PER_TRANSACTION - 1}) i"
    sql(system, f"DO $$ BEGIN FOR n IN 1..{ROWS} BY {ROWS_PER_TRANSACTION} LOOP INSERT INTO backlog {rows}; COMMIT; END LOOP; END $$")
    await_quiet([system], 5)
    return sql(system, "SELECT pg_current_wal_lsn()")[0][0]


def read_backlog(system, end, readers):
    """readers: the system to connect to, the slot and further arguments of each. Returns changes a second, and prints them."""
    ticks, begin = cpu_ticks(system.pids()), time.monotonic()
    consumers = [receive(at, slot, "-E", end, *more) for at, slot, *more in readers]
    assert not any(c.wait() for c in consumers), "a consumer has failed"
    rate = ROWS / (time.monotonic() - begin)
    cpu = (cpu_ticks(system.pids()) - ticks) * 1e6 / os.sysconf("SC_CLK_TCK") / ROWS
    return rate, f"{rate:,.0f} changes a second, {cpu:.1f} µs of CPU each"


def main():
    print("| | measured | aim |\n|---|---|---|")
    with Sherd() as cluster:
        sherd = cluster.at(0)
        sh(["pgbench", "-i", "-q", "-s", str(SCALE)], env={**os.environ, **sherd.env()})
        sql(sherd, "CREATE TABLE backlog (id int PRIMARY KEY, v text, at timestamptz); CREATE PUBLICATION everything FOR ALL TABLES")
        cost_to_writers(sherd)
        lag(sherd)
        end = fill_backlog(sherd, ["whole", "s1", "s2", "s3", "s4"])
        one, text = read_backlog(sherd, end, [(sherd, "whole")])
        print(f"| one slot | {text} | 50,000, and PostgreSQL's rate |")
        four, text = read_backlog(sherd, end, [(cluster.at(i), f"s{i}", "-o", f"slice={i}/4") for i in range(1, 5)])
        print(f"| four slices, on {os.cpu_count()} cores | {text} ({four / one:.1f} times one slot) | 3 times one slot |")
    with OnePostgres(["wal_level = logical", "shared_buffers = 512MB"], host_math=True) as postgres:
        sql(postgres, "CREATE TABLE backlog (id int PRIMARY KEY, v text, at timestamptz); CREATE PUBLICATION everything FOR ALL TABLES")
        end = fill_backlog(postgres, ["whole"])
        print(f"| one slot of PostgreSQL 15 | {read_backlog(postgres, end, [(postgres, 'whole')])[1]} | |")


if __name__ == "__main__":
    main()
