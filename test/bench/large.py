"""compare.py's large statements. A case prepares a system, and gives `timed` what is to be measured.

Each round runs a case on PostgreSQL and on two new clusters of sherd, from the node that leads and from another one. The order
rotates. Against another build, both run at the leader.
"""
import collections
import contextlib
import functools
import io
import os
import statistics
import time

import tpch
from systems import Postgres, Sherd, await_quiet, connect, in_turn, sh, spread_text

TABLE = "(id int PRIMARY KEY, k int, v text)"


@functools.cache
def copy_text(rows):
    return "".join(f"{i}\t{i * 7919 % 1000003}\t{i * 2654435761 % 2**32:08x} {'row of a large table':<70}\n"
                   for i in range(rows)).encode()


class Run:
    """One case on one system."""

    def __init__(self, system, took):
        self.system, self.took, self.env = system, took, system.env()
        self.connection = connect(system)
        self.connection.autocommit = True
        self.cursor = self.connection.cursor()
        self.sql = self.cursor.execute

    def copy(self, table, rows):
        return functools.partial(self.cursor.copy_expert, f"COPY {table} FROM STDIN", io.BytesIO(copy_text(rows)), 1 << 16)

    def fill(self, table, rows):
        self.sql(f"CREATE TABLE {table} {TABLE}")
        self.copy(table, rows)()
        self.sql(f"VACUUM ANALYZE {table}")

    def timed(self, name, work, times=1):
        """work: a statement or a function."""
        await_quiet([self.system])
        for _ in range(times):
            begin = time.perf_counter()
            if callable(work):
                work()
            else:
                self.sql(work)
            self.took[name].append(time.perf_counter() - begin)

    def close(self):
        self.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        self.connection.close()
        await_quiet([self.system])


def pgbench_init(r):
    r.timed("`pgbench -i -s 10`", lambda: sh(["pgbench", "-i", "-q", "-s", "10"], env={**os.environ, **r.env}))


def copy_with_key(r):
    r.sql(f"CREATE TABLE t {TABLE}")
    r.timed("COPY of 600,000 rows into a table with its key", r.copy("t", 600_000))


def create_index(r):
    r.fill("t", 1_000_000)
    r.timed("`max(pk)` of 1,000,000 rows", "SELECT max(id) FROM t", 101)
    r.timed("CREATE INDEX on 1,000,000 rows", "CREATE INDEX ON t (k)")


def truncate_and_drop(r):
    for table, verb in (("t", "TRUNCATE"), ("u", "DROP TABLE")):
        r.fill(table, 1_500_000)
        r.timed(f"{verb} of 1,500,000 rows", f"{verb} {table}")


def five_indexes(r):
    r.fill("t", 150_000)
    r.sql("CREATE TABLE u (id int PRIMARY KEY, k int UNIQUE, v text, a int, d date)")
    r.sql("CREATE INDEX ON u (v); CREATE INDEX ON u (a, k); CREATE INDEX ON u (d)")
    r.timed("INSERT ... SELECT of 150,000 rows into five indexes",
            "INSERT INTO u SELECT id, k, v, id % 100, date '2020-01-01' + k % 2000 FROM t")


def one_transaction(r):
    r.sql(f"CREATE TABLE t {TABLE}")
    r.timed("COPY of 2,500,000 rows", r.copy("t", 2_500_000))
    r.timed("`count(*)` of them", "SELECT count(*) FROM t", 3)
    r.timed("UPDATE of them", "UPDATE t SET k = k + 1")
    r.timed("DELETE of them", "DELETE FROM t")


def queue(r):
    r.sql("CREATE TABLE jobs (id int PRIMARY KEY, state text, t text); CREATE INDEX ON jobs (state, id)")
    r.sql("INSERT INTO jobs SELECT i, 'new', repeat('x', 50) FROM generate_series(0, 200000) i")
    r.sql("DELETE FROM jobs WHERE id < 200000")
    next_job = "SELECT id FROM jobs WHERE state = 'new' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"
    r.timed("next job of a queue after 200,000 deletes", next_job)
    r.timed("the same again", next_job, 3)


def queries(r):
    tpch.load(r.env["PGPORT"], 0.1, r.env["PGUSER"], r.env["PGDATABASE"])
    for name, text in tpch.QUERIES.items():
        r.timed(name, text, 3)


CASES = {"pgbench -i": pgbench_init, "COPY": copy_with_key, "CREATE INDEX": create_index, "TRUNCATE": truncate_and_drop,
         "five indexes": five_indexes, "one transaction": one_transaction, "queue": queue, "TPC-H": queries}


def measure(other, offset, case):
    """One round on PostgreSQL, or on a new cluster. Returns the seconds by name, and a server's peak and idle megabytes."""
    took, memory = collections.defaultdict(list), (0, 0)
    if isinstance(other, Postgres):
        with contextlib.closing(Run(other, took)) as r:
            case(r)
    else:
        with Sherd(binaries=other and other.binaries) as sherd:
            case(Run(sherd.at(offset), took))
            await_quiet([sherd])
            memory = sherd.megabytes("VmHWM"), sherd.megabytes("VmRSS")
    seconds = {name: statistics.median(times) for name, times in took.items()}
    if case is queries:
        seconds = {"TPC-H-like at scale 0.1, geometric mean": statistics.geometric_mean(seconds.values())}
    return seconds, memory


def compare_case(other, case, rounds):
    """Prints its rows, and returns the names of those that are more than 5 % slower than another build of sherd."""
    is_build = not isinstance(other, Postgres)
    sides = [(other, 0), (None, 0)] + [(None, 1)] * (not is_build)
    got = {side: [] for side in sides}
    for i in range(rounds):
        for side in in_turn(sides, i):
            got[side].append(measure(*side, case))
    peak, idle = map(max, zip(*(memory for side in sides[1:] for _, memory in got[side])))
    slower = []
    for name in got[sides[0]][0][0]:
        peer, *ours = ([seconds[name] * 1e3 for seconds, _ in got[side]] for side in sides)
        cells = [f"{statistics.median(ms):,.1f}, {spread_text(ms, peer)}" for ms in ours] + ["-"] * is_build
        is_slower = is_build and statistics.median(a / b for a, b in zip(ours[0], peer)) > 1.05
        print(f"| {name} | {statistics.median(peer):,.1f} | {' | '.join(cells)} | {peak:.0f}, {idle:.0f}{' slower' * is_slower} |", flush=True)
        slower += [name] * is_slower
    return slower


def compare(other, is_wanted, rounds):
    cases = [case for name, case in CASES.items() if is_wanted(name)]
    if cases:
        print(f"\n| work | {other.name}: ms | sherd at the leader: ms, ratio (range) | at another node | MB of a node: peak, afterwards |"
              "\n|---|---|---|---|---|")
    return [name for case in cases for name in compare_case(other, case, rounds)]
