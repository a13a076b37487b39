#!/usr/bin/python3
"""A machine is paused with its clocks while the others change what it has leased. Queries wait for it when it goes on."""
import contextlib
import os
import pathlib
import re
import signal
import struct
import sys
import time
from unittest import mock

import verdict
from cluster import Cluster, query
from server import await_that, expect, metric, run_cases
from slow_disk import library
from wire import Wire, row

ROWS_SHARD, RATES_SHARD = 2, 3
TABLES = """CREATE TABLE plain (id int PRIMARY KEY, n int); INSERT INTO plain VALUES (1, 0);
    CREATE TABLE rate (id int PRIMARY KEY, n int) WITH (sharding = 'reference'); INSERT INTO rate VALUES (1, 0);
    CREATE SEQUENCE s; CREATE VIEW w AS SELECT 0 AS n"""


def metadata_leader(c):
    def reported():
        return re.search(r"metadata leader: node (\d)", c.cli("status", "-p", str(c.sql_port(1) + 1), check=False).stdout)
    return int(await_that(reported, "the metadata group has a leader")[1])


class Machine:
    """A node that has just started, and whose clocks can stop together."""

    def __init__(self, c):
        self.c, self.node, self.lost_ns = c, metadata_leader(c) % 3 + 1, 0
        self.clock = pathlib.Path(c.dir, "clock")
        c.kill(self.node)
        self.clock.write_bytes(struct.pack("qqd", 0, 0, 1))
        with mock.patch.dict(os.environ, LD_PRELOAD=c.library, ALL_CLOCKS=str(self.clock),
                             ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"):
            c.start(self.node)
        self.other = self.node % 3 + 1
        self.elsewhere = c.connect(self.other)

    def metric(self, name):
        return metric(self.c.sql_port(self.node) + 3, name)

    def session(self):
        return Wire(self.c.sql_port(self.node))

    def lead(self, shard, node):
        command = "shard", "lead", str(shard), "--node", str(node), "-p", str(self.c.sql_port(self.other) + 1)
        await_that(lambda: self.c.cli(*command, check=False).returncode == 0, f"node {node} leads shard {shard}")

    @contextlib.contextmanager
    def paused(self):
        pid = self.c.pid(self.node)
        with verdict.fault():
            os.kill(pid, signal.SIGSTOP)
            try:
                await_that(lambda: all(") T " in stat.read_text() for stat in pathlib.Path(f"/proc/{pid}/task").glob("*/stat")),
                           "all threads have stopped", interval=0.001)
                began_ns = time.monotonic_ns()
                yield
                self.lost_ns += time.monotonic_ns() - began_ns
                with self.clock.open("r+b") as f:
                    f.write(struct.pack("qqd", 0, -self.lost_ns, 1))
            finally:
                os.kill(pid, signal.SIGCONT)

    def stale_after(self, changes, checks):
        """Each check is a query that returns true before the changes. Returns those that still do after the pause."""
        sessions = {sql: self.session() for sql in checks}
        for _ in range(40):
            for sql, session in sessions.items():
                expect(session.rows(sql)[0][0] == "t", f"{sql} is false from the start")
        with self.paused():
            for sql in changes:
                query(self.elsewhere, sql)
            for sql, session in sessions.items():
                session.send((b"Q", sql.encode() + b"\0"))
        answers = {sql: [row(body)[0] for kind, body in session.until(b"Z") if kind == b"D"] for sql, session in sessions.items()}
        return [(sql, answer) for sql, answer in answers.items() if answer != ["f"]]

    def await_leased_read(self, session):
        def is_leased():
            before = self.metric("sherd_shard_leased_reads_total")
            for _ in range(40):
                session.rows("TABLE rate")
            return self.metric("sherd_shard_leased_reads_total") > before
        await_that(is_leased, "a read lease serves the node", 90)


def rows_and_sequences(c):
    m = Machine(c)
    m.lead(ROWS_SHARD, m.node)
    m.lead(RATES_SHARD, m.other)
    m.await_leased_read(m.session())
    stale = m.stale_after(("UPDATE rate SET n = 1", "SELECT setval('s', 1000000)", "UPDATE plain SET n = 1"),
                          ("SELECT n = 0 FROM rate WHERE id = 1", "SELECT nextval('s') < 1000000", "SELECT n = 0 FROM plain WHERE id = 1"))
    expect(not stale, f"stale after the pause: {stale}")


def definitions_and_then_quorum_reads(c):
    m = Machine(c)
    m.lead(RATES_SHARD, m.other)
    session = m.session()
    m.await_leased_read(session)
    stale = m.stale_after(("CREATE OR REPLACE VIEW w AS SELECT 1 AS n",), ("SELECT n = 0 FROM w",))
    expect(not stale, f"stale after the pause: {stale}")
    await_that(lambda: m.metric("sherd_clock_lags_total") > 0, "the node notices that its clock has stopped")
    before = m.metric("sherd_shard_leased_reads_total")
    for _ in range(200):
        session.rows("TABLE rate")
    expect(m.metric("sherd_shard_leased_reads_total") == before, "the node still relies on leases")


def main():
    with Cluster() as c:
        c.library = library("wall_clock")
        admin = c.connect()
        query(admin, TABLES)
        c.cli("shard", "balance", "off", "-p", str(c.sql_port(1) + 1))
        await_that(lambda: query(admin, "SELECT count(*) FROM sherd_shards") == [(3,)], "the reference table has its shard")
        cases = (rows_and_sequences, definitions_and_then_quorum_reads)
        return run_cases([(case.__name__, lambda case=case: case(c)) for case in cases if case.__name__ in sys.argv or len(sys.argv) == 1])


if __name__ == "__main__":
    sys.exit(main())
