#!/usr/bin/python3
"""Idle loops evaluate the pages of a large shard's scan. Rows, their order, rounding, errors and conflicts are those without that.

    test_parallel_scans [--long]

--long uses three nodes with four loops each, and also changes and stops the leader during scans.
"""
import concurrent.futures
import contextlib
import itertools
import os
import select
import signal
import sys
import threading

from cluster import Cluster
from queries.test_column_cache import code_of, outcome
from server import await_that, expect, metric, run_cases
from wire import Wire

IS_LONG = "--long" in sys.argv
PAGE = 65536
ROWS = (8 if IS_LONG else 3) * PAGE + 500
PATIENCE_S = 120
TOTAL = "SELECT count(*), sum(v) FROM t"
# Each page after the first takes minutes, but little memory.
SLOW = f"SELECT count(*) FROM t WHERE CASE WHEN id > {PAGE} THEN repeat('x', 2000 + v) LIKE '%{'x_' * 100}y%' END"
QUERIES = [
    "SELECT v % 3, sum(1 / id::float8), avg(v), count(*) FROM t GROUP BY 1",
    "SELECT id, v FROM t ORDER BY v DESC LIMIT 5",
    "SELECT id, v FROM t WHERE id % 9000 = 0",
    f"SELECT count(*), sum(id) FROM (SELECT id FROM t WHERE id % 9000 = 0 OR id + 0 > {2 * PAGE} OFFSET 0) suddenly_many",
    f"SELECT sum(1 / (id - {2 * PAGE + 9})) FROM t",
    f"SELECT sum(length(note)) FROM t WHERE id < {3 * PAGE + 9}",
]


class World:
    def __init__(self, cluster, stack):
        self.cluster, self.stack = cluster, stack
        self.on, self.off = self.session(), self.session("parallel_scans")
        self.cli("shard", "balance", "off")
        self.on.rows("CREATE TABLE t (id int PRIMARY KEY, v int, note text); CREATE TABLE other (id int); CREATE SEQUENCE s")
        self.on.rows(f"INSERT INTO t SELECT i, i % 1000 FROM generate_series(1, {ROWS}) i")
        self.on.rows(f"UPDATE t SET note = repeat('x', 2000000) WHERE id = {3 * PAGE + 5}")

    def cli(self, *args, **options):
        return self.cluster.cli(*args, "-p", str(self.cluster.port + 1), **options)

    def session(self, disabled=""):
        wire = Wire(self.cluster.port, timeout=PATIENCE_S, settings={"sherd.disable": disabled})
        return self.stack.enter_context(contextlib.closing(wire))

    def pages(self):
        return sum(metric(self.cluster.sql_port(n + 1) + 3, "sherd_scan_parallel_pages_total") for n in range(self.cluster.nodes))

    def in_parallel(self, run, expected, what):
        """A loop that happens to be busy takes no page, so this repeats until one has."""
        def attempt():
            got = run(self.on)
            expect(got == expected, f"{what}\ngives {got!s:.600}\ninstead of {expected!s:.600}")
            return self.pages() > before
        before = self.pages()
        await_that(attempt, f"another loop evaluates a page of: {what}")

    def same(self, *statements):
        def run(wire):
            return [outcome(wire, sql) for sql in statements]
        before = self.pages()
        expected = run(self.off)
        expect(self.pages() == before, "the switch has no effect")
        expect(all(code_of(got) in (None, "22012") for got in expected), str(expected))
        self.in_parallel(run, expected, statements)


def results(w):
    for sql in QUERIES:
        w.same(sql)
    for sql in QUERIES if IS_LONG else QUERIES[:1]:
        w.same("SET sherd.column_cache = off", sql, "RESET sherd.column_cache")
    w.same("BEGIN", f"DELETE FROM t WHERE id = {PAGE + 7}", f"UPDATE t SET v = -5 WHERE id = {2 * PAGE + 7}", TOTAL, "ROLLBACK")


def pages_that_nobody_fetches(w):
    """The cursors stop in the second page. The third raises no error, and the router evaluates nothing for its rows."""
    begin = "BEGIN ISOLATION LEVEL REPEATABLE READ; DECLARE c CURSOR FOR SELECT"
    w.same(f"{begin} id FROM t WHERE id % 9000 = 1 / (id - {2 * PAGE + 9})", "FETCH 9 c", "COMMIT")
    w.same("SELECT setval('s', 1)", f"{begin} nextval('s') FROM t WHERE id % 9000 = 0", "FETCH 9 c", "COMMIT", "SELECT currval('s')")


def conflict(w):
    """A change of a row that another loop has evaluated fails the reader's commit."""
    def run(wire):
        wire.rows(f"BEGIN ISOLATION LEVEL SERIALIZABLE; {TOTAL}")
        writer.rows(f"UPDATE t SET v = v + 1 + (SELECT count(*) FROM other) WHERE id = {PAGE + 9}")
        code = code_of(outcome(wire, "INSERT INTO other VALUES (1); COMMIT"))
        wire.query("ROLLBACK")
        return code
    writer = w.session()
    for wire in w.on, w.off:
        wire.rows("SET sherd.reserve_reads = off")
    expect(run(w.off) == "40001", "there is no conflict")
    w.in_parallel(run, "40001", "a write skew")


def cancel(w):
    expect(code_of(outcome(w.session(), f"SET statement_timeout = 200; {SLOW}")) == "57014", "the timeout")
    wire = w.session()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(outcome, wire, SLOW)
        while concurrent.futures.wait([running], 0.2).not_done:
            wire.cancel(w.cluster.port)
        expect(code_of(running.result()) == "57014", "the cancel")
    w.same(TOTAL)  # The loops have been given back.


def early_error(w):
    """An error in the second page does not wait for the third, which would take hours."""
    slow = f"repeat('x', 20000 + v) LIKE '%{'x_' * 1000}y%'"
    sql = f"SELECT count(*) FROM t WHERE CASE WHEN id > {2 * PAGE} THEN {slow} ELSE 1 / (id - {PAGE + 9}) = 0 END"
    got = outcome(w.session(), f"SET statement_timeout = '60s'; {sql}")
    expect(code_of(got) == "22012", str(got))


def beside_changes(w):
    """Transfers keep the total, while the shard is split and its leader changes."""
    def transfer(wire):
        for i in itertools.takewhile(lambda _: not done.wait(0.01), itertools.count()):
            low = 1 + i * 7919 % (2 * PAGE)
            got = outcome(wire, f"UPDATE t SET v = v + CASE id WHEN {low} THEN 1 ELSE -1 END WHERE id IN ({low}, {low + PAGE})")
            expect(code_of(got) in (None, "40001"), str(got))

    def administer():
        for i in range(3 if IS_LONG else 1):
            if IS_LONG:
                w.cli("shard", "lead", "2", "--node", str(i % 3 + 1))
            w.cli("shard", "split", "2", "--at", f"table t ({ROWS - 9000 * (i + 1)})")
    total, done = w.off.rows(TOTAL), threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writing, changing = pool.submit(transfer, w.session()), pool.submit(administer)
        try:
            while not done.is_set():
                if concurrent.futures.wait([changing], 0 if IS_LONG else 0.05).done:
                    done.set()
                w.in_parallel(lambda wire: wire.rows(TOTAL), total, TOTAL)
        finally:
            done.set()
        writing.result()
        changing.result()


def memory(w):
    """The loops of a scan share the 256 MB of one request."""
    def peak_mb(wire):
        greedy = f"SELECT count(*) FROM t WHERE CASE WHEN id > {PAGE} THEN md5(repeat('x', 3000000 + v)) = '' END"
        expect(code_of(outcome(wire, greedy)) == "53200", "the statement has enough memory")
        with open(f"/proc/{w.cluster.pid(w.cluster.shard_leader())}/status") as status:
            return int(status.read().split("VmHWM:")[1].split()[0]) >> 10
    serial, parallel = peak_mb(w.off), peak_mb(w.on)
    expect(parallel < serial + 400, f"the node has grown from {serial} to {parallel} MB")


def leader_stops(w):
    """A node that stops does not finish the pages that another node has asked for."""
    def busy_us():
        return metric(w.cluster.sql_port(3) + 3, "sherd_loop_busy_microseconds_total")
    w.cli("shard", "lead", "2", "--node", "3")
    wire, before, process = w.session("forward_reads"), busy_us(), os.pidfd_open(w.cluster.pid(3))
    w.stack.callback(os.close, process)
    wire.send((b"Q", SLOW.encode() + b"\0"))
    await_that(lambda: busy_us() > before + 2_000_000, "the slow pages have begun", PATIENCE_S)
    signal.pidfd_send_signal(process, signal.SIGTERM)
    has_ended = select.select([process], [], [], 60)[0]
    wire.cancel(w.cluster.port)
    expect(has_ended, "the node has not stopped")


def main():
    os.environ.setdefault("SHERD_LOOPS", "4" if IS_LONG else "3")
    os.environ["SHERDD_CLUSTER_FOLLOW_AFTER"] = "0s"  # A split by load would move the ends of pages.
    with Cluster(3 if IS_LONG else 1) as cluster, contextlib.ExitStack() as stack:
        w = World(cluster, stack)
        cases = results, pages_that_nobody_fetches, conflict, cancel, early_error, beside_changes
        cases += (memory, leader_stops) if IS_LONG else ()
        return run_cases([(case.__name__, lambda case=case: case(w)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())
