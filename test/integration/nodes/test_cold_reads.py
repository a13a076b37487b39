#!/usr/bin/python3
"""Rows that are in no cache, on the slow disk: the loops do not wait for them, and their reads overlap.

Each statement runs on two servers with the same rows. One has warming and the lookup shortcuts, and the other has neither. The results
must be equal, and the second server is the control: its loop must be seen to wait. With --long, three nodes with the default timers
also show that cold reads cause no election, and that they do without warming.
"""
import concurrent.futures
import contextlib
import os
import sys

import psycopg2

import verdict
from cluster import query
from server import Server, await_that, expect, run_cases
from servers import Servers
from slow_disk import SlowDisk

ROWS = 12000
LOOP_THREADS = ("sherdd", "loop-")
SWITCHED_OFF = {"SHERD_WARMING": "off", "SHERD_LOOKUP_SHORTCUTS": "off"}
SMALL = {"storage.cache_mb": 1, "storage.write_buffer_mb": 1, "node.loops": 1}
SCHEMA = f"""
CREATE TABLE hot (id int PRIMARY KEY); INSERT INTO hot VALUES (1);
CREATE TABLE t (id int PRIMARY KEY, k int UNIQUE, body text);
CREATE TABLE child (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE, body text); CREATE INDEX ON child (t);
INSERT INTO t SELECT 2 * i, i * 7919 % {ROWS}, sha512(i::text::bytea)::text || sha512((-i)::text::bytea) FROM generate_series(1, {ROWS}) i;
INSERT INTO child SELECT i, 2 * (i * 31 % {ROWS} + 1), sha512(i::text::bytea) FROM generate_series(1, {ROWS // 4}) i;
CREATE TABLE filler (id int PRIMARY KEY, body text);
INSERT INTO filler SELECT i, sha512(i::text::bytea)::text || sha512((-i)::text::bytea) FROM generate_series(1, {ROWS // 2}) i"""
SCATTERED = f"SELECT 2 * (i * 397 % {ROWS}) FROM generate_series(1, 100) i"
STATEMENTS = {
    "a list of keys": f"SELECT id, md5(body) FROM t WHERE id = ANY (ARRAY({SCATTERED})) ORDER BY id",
    "rows through an index": "SELECT id, md5(body) FROM t WHERE k >= 5000 ORDER BY k LIMIT 200",
    "a range": "SELECT md5(string_agg(body, '' ORDER BY id)) FROM t WHERE id BETWEEN 2000 AND 9000",
    "a range backward": "SELECT id, md5(body) FROM t WHERE id < 16000 ORDER BY id DESC LIMIT 2500",
    "an update": "UPDATE t SET body = upper(body) WHERE k BETWEEN 100 AND 200 RETURNING id, md5(body)",
    "inserts between old rows": f"INSERT INTO t SELECT n + n / 2 % 2, -n FROM ({SCATTERED}) s (n) ON CONFLICT DO NOTHING RETURNING id",
    "inserts with a foreign key": f"INSERT INTO child SELECT -n, n FROM ({SCATTERED}) s (n) RETURNING id",
    "a cascade": "DELETE FROM t WHERE k BETWEEN 7000 AND 7100 RETURNING id",
    "a large delete": "WITH d AS (DELETE FROM t WHERE id > 6000 RETURNING k) SELECT count(*), sum(k) FROM d",
    "what is left": "SELECT count(*), md5(string_agg(t::text, '' ORDER BY id)), (SELECT sum(id * t) FROM child) FROM t",
}


class Node:
    def __init__(self, stack, environment, server):
        self.server = server
        self.disk = stack.enter_context(SlowDisk(self.server.data, cache_mb=64))
        self.server.environment.update(self.disk.environment, **environment)

    def ask(self, sql):
        with contextlib.closing(self.server.connect()) as db:
            return query(db, sql)

    def evict(self):
        """Empties the page cache. The lookups displace the block cache, and tell the server that the disk is in use."""
        self.disk.set(read_us=0)
        # A background collection of statistics would read whole tables into the cache.
        for (table,) in self.ask("SELECT relname FROM pg_stat_user_tables WHERE n_mod_since_analyze > 50 + n_live_tup / 20"):
            self.ask(f"ANALYZE {table}")
        # A compaction would read rows into the cache, and replace files whose blocks a statement has warmed.
        await_that(lambda: self.server.metric("sherd_store_compactions_due") == 0, "the compactions end", 120)
        self.disk.evict()
        keys = ",".join(map(str, range(1, ROWS // 2, 3)))
        self.ask(f"SET sherd.column_cache = off; SET enable_seqscan = off; SELECT count(body) FROM filler WHERE id IN ({keys})")


def results_are_equal_and_only_the_control_blocks(on, off):
    def run(node, sql):
        node.evict()
        node.disk.set(read_us=500)
        before, on_loop = node.disk.counts(), node.disk.counts(LOOP_THREADS)
        rows = sorted(node.ask(sql))
        return rows, (node.disk.counts() - before)["reads"], (node.disk.counts(LOOP_THREADS) - on_loop)["read_waits"]

    notes, all_waits, all_other_waits = [], 0, 0
    for name, sql in STATEMENTS.items():
        (rows, reads, waits), (other_rows, _, other_waits) = run(on, sql), run(off, sql)
        expect(rows and rows == other_rows, f"{name}: {rows[:5]} with warming, and {other_rows[:5]} without")
        notes.append(f"{name}: {waits} of {reads} reads block, and {other_waits} without warming")
        expect(waits <= 3 + other_waits // 8, notes[-1])  # The node's own background work reads a little, too.
        all_waits, all_other_waits = all_waits + waits, all_other_waits + other_waits
    expect(all_other_waits > 500 and all_waits <= all_other_waits // 30, f"{all_waits} reads block, and {all_other_waits} in the control")
    counted = off.server.metric("sherd_store_blocking_reads_total")
    expect(0.9 <= counted / off.disk.counts(LOOP_THREADS, ["table"])["read_waits"] <= 1.1, f"the metric has counted {counted} reads")
    return "".join(f"\n          {note}" for note in notes)


def old_versions_are_warmed_too(on, _):
    with contextlib.closing(on.server.connect()) as db:
        sql = STATEMENTS["a list of keys"]
        query(db, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        rows = query(db, sql)
        on.ask("UPDATE t SET body = body")
        on.ask("CREATE TABLE flushing AS TABLE filler UNION ALL TABLE filler")  # It pushes the versions out of the memtables.
        on.evict()
        before, on_loop = on.disk.counts(), on.disk.counts(LOOP_THREADS)
        expect(query(db, sql) == rows, "the snapshot has changed")
        reads, waits = (on.disk.counts() - before)["reads"], (on.disk.counts(LOOP_THREADS) - on_loop)["read_waits"]
        expect(reads > 100 and waits <= reads // 10, f"{waits} of {reads} reads block")
        return f"{waits} of {reads} reads block"


def reads_of_one_statement_overlap(on, _):
    on.evict()
    on.disk.set(read_us=100000)
    before = on.disk.counts()
    on.ask(STATEMENTS["rows through an index"])
    seen = on.disk.counts() - before
    expect(seen["reads"] >= 100 and seen["read_waits"] * 2 <= seen["reads"], f"{seen['read_waits']} waits for {seen['reads']} reads")
    return f"{seen['read_waits']} waits for {seen['reads']} reads"


def scans_leave_looked_up_rows_in_the_cache(on, _):
    """Each scan reads several times what the block cache holds. The forward one leaves nearly all its reads to the workers."""
    def reads_of_lookups():
        on.disk.evict()
        before = on.disk.counts("warm")
        on.ask("".join(f"SELECT body FROM filler WHERE id = {id};" * 3 for id in range(1, ROWS // 2, 300)))
        return (on.disk.counts("warm") - before)["reads"]

    def reads_after_scans():
        """A list of one number. It is empty if a flush has meanwhile added a file, which the lookups then had to open."""
        on.evict()
        files = os.listdir(f"{on.server.data}/state")
        reads_of_lookups()
        before = on.disk.counts("scan")
        on.ask("SET sherd.column_cache = off; SELECT count(body) FROM t WHERE id < 14000")
        expect((on.disk.counts("scan") - before)["read_bytes"] > 500000, "the scan does not read ahead")
        on.ask("SELECT length(body) FROM t ORDER BY id DESC")
        reads = reads_of_lookups()
        return [reads] if files == os.listdir(f"{on.server.data}/state") else []

    reads, = await_that(reads_after_scans, "the scans run without a flush", 120)
    expect(reads <= 3, f"the scans displace the rows, which then need {reads} reads")


def a_cached_row_is_read_while_others_wait(on, _):
    on.evict()
    with contextlib.closing(on.server.connect()) as db, concurrent.futures.ThreadPoolExecutor(8) as pool:
        query(db, "UPDATE hot SET id = 1; SELECT * FROM hot WHERE id = 1")  # In the memtable, no compaction can make it cold.
        on.disk.set(read_us=3000000)
        before = on.disk.counts("warm")
        cold = [pool.submit(on.ask, f"SELECT k FROM t WHERE id = {id}") for id in range(1000, 23000, 3000)]
        try:
            await_that(lambda: (on.disk.counts("warm") - before)["read_waits"] + sum(future.done() for future in cold) >= 8,
                       "each lookup waits for the disk, or has found its block in the cache", 60)
            expect(query(db, "SELECT * FROM hot WHERE id = 1") == [(1,)], "the cached row is wrong")
            expect(sum(not future.done() for future in cold) >= 2, "the cached row has waited for the others")
        finally:
            on.disk.set(read_us=0)
        expect(all(len(future.result()) == 1 for future in cold), "a cold row is missing")


def elections_during_cold_reads(environment):
    with Servers(3, {**SMALL, "raft.election_ms": 500}, start=False) as servers:
        nodes = [Node(servers.stack, environment, server) for server in servers.values()]
        servers.start(*servers)
        nodes[0].ask(SCHEMA)
        for node in nodes:
            node.evict()
        for node in nodes:
            node.disk.set(read_us=20000)  # With a limit on IOPS, syncs would stall behind the reads, and that moves leaders too.
        before = sum(node.server.metric("sherd_raft_elections_won_total") for node in nodes)
        with contextlib.ExitStack() as control:
            if environment:
                control.enter_context(verdict.fault())
                control.enter_context(contextlib.suppress(psycopg2.Error))
            nodes[0].ask("SET statement_timeout = '20s'; " + STATEMENTS["rows through an index"])
        return sum(node.server.metric("sherd_raft_elections_won_total") for node in nodes) - before


def only_the_control_has_elections(*_):
    with_warming, without = elections_during_cold_reads({}), elections_during_cold_reads(SWITCHED_OFF)
    expect(with_warming == 0 and without > 0, f"{with_warming} elections with warming, and {without} without")
    return f"{without:.0f} elections"


def main():
    with contextlib.ExitStack() as stack:
        nodes = [Node(stack, environment, stack.enter_context(Server(values=SMALL))) for environment in ({}, SWITCHED_OFF)]
        for node in nodes:
            node.server.start()
            node.ask(SCHEMA)
        cases = [reads_of_one_statement_overlap, a_cached_row_is_read_while_others_wait, scans_leave_looked_up_rows_in_the_cache,
                 old_versions_are_warmed_too, results_are_equal_and_only_the_control_blocks,
                 *[only_the_control_has_elections] * ("--long" in sys.argv)]
        return run_cases([(f.__name__.replace("_", " "), lambda f=f: f(*nodes)) for f in cases])


if __name__ == "__main__":
    sys.exit(main())
