#!/usr/bin/python3
"""One transaction over all rows of a large table: its time, the servers' CPU and peak memory, and the longest wait of a client beside it.

    SHERD_BIN=build/release/bin test/bench/pieces.py [--rows 2500000] [--nodes 3] [--shards 1] [--index] [--splits N]
"""
import argparse
import os
import re
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from cluster import Cluster, query  # noqa: E402
from neighbour import Neighbour  # noqa: E402
from verdict import long_turns  # noqa: E402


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


def splits(c, conn, rows, count):
    """The neighbour's row is in the right half each time, and a load keeps the stores busy."""
    waits, is_over = [], False

    def load():
        while not is_over:
            run(conn, "BEGIN; COPY t FROM STDIN; ROLLBACK", rows)

    with ThreadPoolExecutor() as pool:
        loading, other = pool.submit(load), c.connect()
        try:
            for i in range(count):
                with Neighbour(c.sql_port(1)) as beside:
                    shard = query(other, "SELECT max(shard_id) FROM sherd_table_shards WHERE tablename = 'neighbour'")[0][0]
                    c.cli("shard", "split", str(shard), "--at", f"table neighbour ({i - count})", "-p", str(c.sql_port(1) + 1))
                    query(other, "TABLE neighbour")
                waits.append(beside.worst_ms)
                time.sleep(0.5)  # the buffers fill again
        finally:
            is_over = True
        loading.result()
    print(f"{count} splits beside COPY: a client of the right half waits {statistics.median(waits):.0f} ms, at most {max(waits):.0f} ms")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=2_500_000)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--shards", type=int, default=1)
    parser.add_argument("--index", action="store_true", help="on the column that is updated")
    parser.add_argument("--splits", type=int, help="in place of the statements: so many splits beside a load")
    args = parser.parse_args()
    with Cluster(args.nodes) as c:
        pids = [c.pid(n + 1) for n in range(args.nodes)]
        conn = c.connect()
        query(conn, "CREATE TABLE t (id int PRIMARY KEY, n int, pad text)" +
              (f" WITH (sharding = 'hash', shards = {args.shards})" if args.shards > 1 else ""))
        if args.index:
            query(conn, "CREATE INDEX ON t (n)")
        if args.splits:
            return splits(c, conn, args.rows, args.splits)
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
