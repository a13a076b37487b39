#!/usr/bin/python3
"""One transaction over all rows of a large table: its time, the servers' CPU and peak memory, and the longest wait of a client beside it.

    SHERD_BIN=build/release/bin test/bench/pieces.py [--rows 2500000] [--nodes 3] [--shards 1] [--index]
"""
import argparse
import os
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from cluster import Cluster, query  # noqa: E402
from neighbour import Neighbour  # noqa: E402
from turns import long_turns  # noqa: E402


def proc(pid, name):
    with open(f"/proc/{pid}/{name}") as f:
        return f.read()


def cpu_seconds(pids):
    return sum(int(x) for pid in pids for x in proc(pid, "stat").split()[13:15]) / os.sysconf("SC_CLK_TCK")


def peak_mb(pids):
    return max(int(re.search(r"VmHWM:\s*(\d+)", proc(pid, "status"))[1]) for pid in pids) >> 10


def run(conn, sql, rows):
    with conn.cursor() as cur:
        if "COPY" in sql:
            with subprocess.Popen(["seq", "-f", "%.0f\t1\t" + "x" * 84, str(rows)], stdout=subprocess.PIPE) as lines:
                cur.copy_expert(sql, lines.stdout, 1 << 16)
        else:
            cur.execute(sql)
        return cur.fetchone() if cur.description else ""


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=2_500_000)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--shards", type=int, default=1)
    parser.add_argument("--index", action="store_true", help="on the column that is updated")
    args = parser.parse_args()
    with Cluster(args.nodes) as c:
        pids = [c.pid(n + 1) for n in range(args.nodes)]
        conn = c.connect()
        query(conn, "CREATE TABLE t (id int PRIMARY KEY, n int, pad text)" +
              (f" WITH (sharding = 'hash', shards = {args.shards})" if args.shards > 1 else ""))
        if args.index:
            query(conn, "CREATE INDEX ON t (n)")
        total = "SELECT count(*), sum(n) FROM t"
        for sql in ("BEGIN; COPY t FROM STDIN", "ROLLBACK", "COPY t FROM STDIN", "BEGIN; UPDATE t SET n = n + 1", "COMMIT",
                    "BEGIN; DELETE FROM t; ROLLBACK", total, "DELETE FROM t", total):
            with Neighbour(c.sql_port(1)) as beside:
                begin, cpu = time.monotonic(), cpu_seconds(pids)
                result = run(conn, sql, args.rows)
                took = time.monotonic() - begin
            print(f"{sql:32} {took:7.2f} s, CPU {cpu_seconds(pids) - cpu:5.1f} s, peak {peak_mb(pids):4} MB, "
                  f"longest wait {beside.worst_ms:6.0f} ms {result}", flush=True)
        for _, line in long_turns(c.dir)[:5]:
            print(line)


if __name__ == "__main__":
    main()
