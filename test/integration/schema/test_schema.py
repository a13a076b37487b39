#!/usr/bin/python3
"""Schema changes as part of transactions, and schema changes whose server dies at any of their steps.

usage: test_schema.py [--only NAME]     (SHERD_BIN names the directory of the binaries)
"""
import argparse
import io
import os
import signal
import sys
import tempfile
import threading
import time

import psycopg2

from cluster import Cluster, query
from server import await_that, metric
from stopwatch import Stopwatch
from wire import Wire, fields, row

failures = []
# 200 ms to find it, and what a busy machine needs to tell it.
DEADLOCK_SECONDS = 2


def check(what, is_ok, detail=""):
    if not is_ok:
        failures.append(what)
        print(f"FAILED: {what} {detail}", flush=True)


def state_of(fn):
    """SQLSTATE that fn ends with; None: no error."""
    try:
        fn()
        return None
    except psycopg2.Error as e:
        return e.pgcode or "lost"


def waits(conn):
    """Who waits for a schema change, in all routers."""
    return query(conn, "SELECT count(DISTINCT coalesce(waiter, '')) FROM sherd_lock_waits WHERE shard_id IS NULL")[0][0]


def copy(conn, sql, data=""):
    out = io.StringIO(data) if "FROM" in sql else io.StringIO()
    with conn.cursor() as cur:
        cur.copy_expert(sql, out)
    return out.getvalue()


def index_equals_table(conn, table, column, where="true"):
    """Rows by the index on the column are the rows of the table."""
    query(conn, "SET enable_seqscan = off")
    by_table = query(conn, f"SELECT count(*), sum({column}) FROM {table} WHERE {where}")
    by_index = query(conn, f"SELECT count(*), sum({column}) FROM {table} WHERE {column} >= 0 AND {where}")
    return by_table == by_index, (by_table, by_index)


def atomic(c):
    """All or nothing, seen by others only after the commit, by this transaction at once."""
    a, b = c.connect(1), c.connect(2)
    query(a, "CREATE TABLE base (id int PRIMARY KEY, v int)")
    query(a, "INSERT INTO base SELECT g, g FROM generate_series(1, 100) g")
    query(a, "CREATE TABLE other (id int PRIMARY KEY, v int)")
    query(a, "INSERT INTO other VALUES (1, 0)")
    query(b, "BEGIN")
    query(b, "UPDATE other SET v = v + 1 WHERE id = 1")
    for end in ("ROLLBACK", "COMMIT"):
        query(a, "BEGIN")
        query(a, "CREATE TABLE made (id serial PRIMARY KEY, base_id int REFERENCES base, n int)")
        query(a, "INSERT INTO made (base_id, n) SELECT id, v FROM base WHERE id <= 10")
        query(a, "CREATE INDEX made_n ON made (n)")
        query(a, "ALTER TABLE base ADD COLUMN w int DEFAULT 5")
        query(a, "UPDATE base SET w = 6 WHERE id = 1")
        query(a, "CREATE VIEW seen AS SELECT w FROM base")
        query(a, "CREATE SEQUENCE numbers START 10")
        check("own sequence", query(a, "SELECT nextval('numbers')") == [(10,)])
        query(a, "SAVEPOINT s")
        query(a, "DROP TABLE made")
        check("own drop", state_of(lambda: query(a, "SELECT 1 FROM made")) == "42P01")
        query(a, "ROLLBACK TO s")
        check("own rows", query(a, "SELECT count(*), max(id) FROM made WHERE n <= 10") == [(10, 10)])
        check("own view", query(a, "SELECT sum(w) FROM seen") == [(501,)])
        check("others see no table", state_of(lambda: query(c.connect(2), "SELECT 1 FROM made")) == "42P01")
        check("others go on with other tables", query(c.connect(2), "SELECT v FROM other") == [(0,)])
        query(a, end)
        n = None if end == "ROLLBACK" else [(10,)]
        if n is None:
            check("rolled back", state_of(lambda: query(c.connect(2), "SELECT 1 FROM made")) == "42P01")
            check("column rolled back", state_of(lambda: query(c.connect(2), "SELECT w FROM base")) == "42703")
            check("sequence rolled back", state_of(lambda: query(a, "SELECT nextval('numbers')")) == "42P01")
        else:
            d = c.connect(3)
            check("committed", query(d, "SELECT count(*) FROM made WHERE n < 100") == n)
            check("column committed", query(d, "SELECT sum(w) FROM base") == [(501,)])
            check("sequence committed", query(d, "SELECT nextval('numbers')") == [(11,)])
            check("serial committed", query(d, "INSERT INTO made (n) VALUES (0) RETURNING id") == [(11,)])
    check("a transaction on another table is not aborted", state_of(lambda: query(b, "COMMIT")) is None)
    check("its row", query(a, "SELECT v FROM other") == [(1,)])
    # One transaction of a simple query of several statements.
    check("division", state_of(lambda: query(a, "CREATE TABLE gone (x int); INSERT INTO gone VALUES (1); SELECT 1 / 0"))
          == "22012")
    check("nothing of it", state_of(lambda: query(a, "SELECT 1 FROM gone")) == "42P01")
    for statement in ("CREATE DATABASE x", "VACUUM", "CREATE INDEX CONCURRENTLY i ON base (v)", "DROP DATABASE x"):
        query(a, "BEGIN")
        check(f"{statement} in a block", state_of(lambda s=statement: query(a, s)) == "25001")
        query(a, "ROLLBACK")
    await_that(lambda: query(a, "SELECT count(*) FROM pg_catalog.sherd_jobs WHERE kind = 'schema'") == [(0,)], "no job is left")


def large(c):
    """A restore in one transaction: more rows in new tables than could be prepared; and its end in between."""
    a = c.connect(1)
    for end in ("ROLLBACK", "COMMIT"):
        query(a, "BEGIN")
        query(a, "CREATE TABLE big (id int, n int, pad text)")
        query(a, "INSERT INTO big SELECT g, g, repeat('x', 8000) FROM generate_series(1, 2200) g")
        query(a, "ALTER TABLE big ADD PRIMARY KEY (id)")
        query(a, "CREATE INDEX big_n ON big (n)")
        query(a, end)
    check("large", query(a, "SELECT count(*), sum(id) FROM big") == [(2200, 2421100)])
    check("by index", query(a, "SELECT count(*) FROM big WHERE n > 0") == [(2200,)])
    query(a, "DROP TABLE big")


def locked(c):
    """Who uses a table that another transaction changes waits for its end; so does who changes it."""
    a, b = c.connect(1), c.connect(2)
    query(a, "CREATE TABLE busy (id int PRIMARY KEY, v int)")
    query(a, "INSERT INTO busy SELECT g, 0 FROM generate_series(1, 50) g")
    for end, columns in (("ROLLBACK", 2), ("COMMIT", 3)):
        prepared = c.connect(2)
        query(prepared, "PREPARE r AS SELECT v FROM busy WHERE id = $1")
        query(prepared, "EXECUTE r (1)")
        query(a, "BEGIN")
        query(a, "ALTER TABLE busy ADD COLUMN w int")
        done = {}

        def run(name, sql, node):
            conn = c.connect(node) if node else prepared
            try:
                done[name] = (query(conn, sql), time.monotonic())
            except psycopg2.Error as e:
                done[name] = (e.pgcode, time.monotonic())
        threads = [threading.Thread(target=run, args=x) for x in (
            ("read", "SELECT * FROM busy WHERE id = 1", 2), ("prepared", "EXECUTE r (3)", None), ("write", "UPDATE busy SET v = v + 1 WHERE id = 2", 3),
            ("change", "ALTER TABLE busy ADD COLUMN x" + end.lower() + " int", 3))]
        for t in threads:
            t.start()
        await_that(lambda: done or waits(b) == 4, "others wait")
        check("others wait", not done, str(done))
        at = time.monotonic()
        query(a, end)
        for t in threads:
            t.join(30)
        check("they go on", len(done) == 4 and all(d[1] >= at for d in done.values()), str(done))
        row = done["read"][0]
        check(f"the reader sees the columns after {end}", isinstance(row, list) and len(row[0]) in (columns, columns + 1),
              str(row))
        check("the prepared statement goes on", done["prepared"][0] == [(0,)], str(done["prepared"]))
        check("the writer wrote", done["write"][0] is None, str(done["write"]))
        check("the change was made", done["change"][0] is None, str(done["change"]))
        query(a, "ALTER TABLE busy DROP COLUMN x" + end.lower())
    query(a, "BEGIN")
    query(a, "ALTER TABLE busy ADD COLUMN y int")
    query(b, "SET lock_timeout = '300ms'")
    for sql in ("ALTER TABLE busy ADD COLUMN z int", "SELECT * FROM busy", "UPDATE busy SET v = 0"):
        check(f"lock_timeout of {sql}", state_of(lambda s=sql: query(b, s)) == "55P03")
    query(b, "SET sherd.auto_retry = off")
    for sql in ("TRUNCATE busy", "SELECT * FROM busy"):
        check(f"lock_timeout of {sql}", state_of(lambda s=sql: query(b, s)) == "55P03")
    for sql in ("COPY busy TO STDOUT", "COPY busy (id) FROM STDIN"):
        check(f"lock_timeout of {sql}", state_of(lambda s=sql: copy(b, s, "900\n")) == "55P03")
    query(b, "SET lock_timeout = 0")
    done = {}
    t = threading.Thread(target=lambda: done.update(rows=copy(b, "COPY busy (id) FROM STDIN", "900\n901\n")))
    t.start()
    await_that(lambda: waits(a) == 1, "COPY waits")
    query(a, "COMMIT")
    t.join(30)
    check("COPY goes on", query(b, "SELECT count(*) FROM busy WHERE id >= 900 AND y IS NULL") == [(2,)])
    check("COPY TO", len(copy(b, "COPY busy TO STDOUT").splitlines()) == 52)
    check("nobody waits any more", waits(a) == 0)


class Started:
    """A statement in a thread of its own: done() tells its SQLSTATE or result."""

    def __init__(self, conn, sql):
        self.state, self.rows, self.at = None, None, None

        def run():
            try:
                self.rows = query(conn, sql)
            except psycopg2.Error as e:
                self.state = e.pgcode or "lost"
            self.at = time.monotonic()
        self.thread = threading.Thread(target=run)
        self.thread.start()

    def is_running(self):
        return self.thread.is_alive()

    def done(self):
        self.thread.join(60)
        check("a statement ends", not self.thread.is_alive())
        return self.state


# What a transaction does to a table, and a change that must wait for its end.
USES = [
    ("SELECT count(*) FROM used", "ALTER TABLE used ADD COLUMN w int"),
    ("UPDATE used SET v = 1 WHERE id = 1", "ALTER TABLE used DROP COLUMN w"),
    ("SELECT * FROM used_view", "DROP VIEW used_view"),
    ("DELETE FROM top WHERE id = 1", "ALTER TABLE bottom ADD COLUMN w int"),  # a cascade through two tables
    ("INSERT INTO bottom (id, m) VALUES (9, 2)", "ALTER TABLE middle ADD COLUMN w int"),
    ("DECLARE uc CURSOR FOR SELECT * FROM used", "DROP INDEX used_v"),
    ("TRUNCATE used", "ALTER TABLE used ADD COLUMN x int"),
    ("EXPLAIN SELECT * FROM used", "ALTER TABLE used DROP COLUMN x"),
    ("INSERT INTO used VALUES (79, 7)", "CREATE INDEX used_online ON used (v)"),
    ("INSERT INTO used VALUES (78, 7)", "CREATE TABLE pointer (u int REFERENCES used)"),
]


def users(c):
    """A change of a table waits for the transactions that have used it, wherever they are; who comes later waits for it."""
    a, b, d = c.connect(1), c.connect(2), c.connect(3)
    query(a, "CREATE TABLE used (id int PRIMARY KEY, v int)")
    query(a, "CREATE INDEX used_v ON used (v)")
    query(a, "CREATE VIEW used_view AS SELECT id FROM used")
    query(a, "CREATE TABLE top (id int PRIMARY KEY)")
    query(a, "CREATE TABLE middle (id int PRIMARY KEY, t int REFERENCES top ON DELETE CASCADE)")
    query(a, "CREATE TABLE bottom (id int PRIMARY KEY, m int REFERENCES middle ON DELETE CASCADE)")
    query(a, "INSERT INTO top VALUES (1), (2)")
    query(a, "INSERT INTO middle VALUES (1, 1), (2, 2)")
    query(a, "INSERT INTO bottom VALUES (1, 1), (2, 2)")
    for level in ("READ COMMITTED", "SERIALIZABLE"):
        query(a, "DROP TABLE IF EXISTS pointer")
        query(a, "DELETE FROM used")
        query(a, "INSERT INTO used SELECT g, 0 FROM generate_series(1, 50) g")
        for n, (use, change) in enumerate(USES):
            if level == "SERIALIZABLE" and n > 1:
                break
            user = (b, d, a)[n % 3]
            query(user, f"BEGIN ISOLATION LEVEL {level}")
            query(user, use)
            changer = c.connect(1 + n % 2)
            altering = Started(changer, change)
            await_that(lambda: waits(a if user is not a else b) == 1, f"{change} waits for {use}")
            check(f"{change} waits", altering.is_running())
            if n == 0:
                late = Started(c.connect(3), "SELECT * FROM used WHERE id = 1")
                await_that(lambda: waits(a) == 2, "who comes later waits")
                query(user, "UPDATE used SET v = v + 1 WHERE id = 2")  # who was there goes on
                check("the same table still", query(user, "SELECT * FROM used WHERE id = 2") == [(2, 1)])
            if change.startswith("CREATE INDEX"):  # beside all others
                check("who comes later does not wait", state_of(lambda: query(c.connect(3), "UPDATE used SET v = v")) is None)
            query(user, "COMMIT")
            check(f"{change} after {use}", altering.done() is None, str(altering.state))
            if n == 0:
                check("who came later", late.done() is None and len(late.rows[0]) == 3, f"{late.state} {late.rows}")
    query(a, "CREATE TABLE apart (id int)")
    # Who waits keeps what its transaction has done before.
    for level in ("READ COMMITTED", "SERIALIZABLE"):
        for end in ("COMMIT", "ROLLBACK"):
            query(a, "BEGIN")
            query(a, f"ALTER TABLE middle ADD COLUMN m{level[0]}{end} int")
            query(b, f"BEGIN ISOLATION LEVEL {level}")
            query(b, f"INSERT INTO apart VALUES ({ord(level[0]) * 1000 + ord(end[0])})")
            late = Started(b, "SELECT count(*) FROM middle")
            await_that(lambda: waits(d) == 1, "the statement waits")
            query(a, end)
            check("it goes on", late.done() is None, str(late.state))
            query(b, "COMMIT")
            check(f"the statement before ({level}, {end})",
                  query(d, f"SELECT count(*) FROM apart WHERE id = {ord(level[0]) * 1000 + ord(end[0])}") == [(1,)])
    # A wait that is given up leaves nothing behind, and can be begun again.
    query(a, "INSERT INTO used VALUES (77, 7)")
    query(b, "BEGIN")
    query(b, "SELECT * FROM used")
    query(a, "BEGIN ISOLATION LEVEL READ COMMITTED")
    query(a, "SET LOCAL lock_timeout = '200ms'")
    query(a, "SAVEPOINT s")
    check("lock_timeout", state_of(lambda: query(a, "ALTER TABLE used ADD COLUMN z int")) == "55P03")
    query(a, "ROLLBACK TO s")
    check("its own reads", query(a, "SELECT v FROM used WHERE id = 77") == [(7,)])
    check("still there", state_of(lambda: query(a, "ALTER TABLE used ADD COLUMN z int")) == "55P03")
    query(a, "ROLLBACK TO s")
    query(b, "UPDATE used SET v = 5 WHERE id = 77")
    query(b, "COMMIT")
    query(a, "SET LOCAL lock_timeout = 0")  # It also limits the wait for the answers of the other routers.
    query(a, "ALTER TABLE used ADD COLUMN z int DEFAULT 9")
    query(a, "COMMIT")
    check("changed at last", query(b, "SELECT v, z FROM used WHERE id = 77") == [(5, 9)])
    # Who was waited for in vain has lost nothing.
    query(a, "SET lock_timeout = '100ms'")
    for level in ("SERIALIZABLE", "READ COMMITTED"):
        query(b, f"BEGIN ISOLATION LEVEL {level}")
        query(b, "UPDATE used SET v = v + 1 WHERE id = 77")
        for change in ("ALTER TABLE used ADD COLUMN never int", "DROP TABLE used CASCADE"):
            check(f"{change}: lock_timeout", state_of(lambda s=change: query(a, s)) == "55P03")
        await_that(lambda: query(d, "SELECT count(*) FROM sherd_jobs WHERE kind = 'schema'") == [(0,)], "it is taken back")
        query(b, "UPDATE used SET v = v + 1 WHERE id = 77")
        check(f"the writer goes on ({level})", state_of(lambda: query(b, "COMMIT")) is None)
    check("all of it", query(d, "SELECT v FROM used WHERE id = 77") == [(9,)])
    query(a, "RESET lock_timeout")
    # Deadlock: the change waits for a reader, the reader for the change.
    query(a, "BEGIN")
    query(a, "ALTER TABLE top ADD COLUMN w int")
    query(b, "BEGIN")
    query(b, "SELECT * FROM used")
    altering = Started(a, "ALTER TABLE used DROP COLUMN z")
    await_that(lambda: waits(d) == 1, "it waits for the reader")
    clock = Stopwatch()
    state = state_of(lambda: query(b, "SELECT * FROM top"))
    query(b, "ROLLBACK")
    ends = sorted(str(x) for x in (state, altering.done()))
    check("one victim", ends == ["40P01", "None"], str(ends))
    clock.stop()
    check("soon", clock.seconds < DEADLOCK_SECONDS)
    query(a, "ROLLBACK")


def silent_users(c):
    """A router that is gone, or stopped, holds up a change for a few seconds only; what it goes on with later is refused."""
    a = c.connect(1)
    query(a, "CREATE TABLE quiet (id int PRIMARY KEY, v int)")
    query(a, "INSERT INTO quiet VALUES (1, 1)")
    for how in ("stopped", "killed"):
        for level in ("READ COMMITTED", "REPEATABLE READ"):
            reader, writer = c.connect_retry(3), c.connect_retry(3)
            for conn in (reader, writer):
                query(conn, f"BEGIN ISOLATION LEVEL {level}")
                query(conn, "SELECT * FROM quiet")
            query(writer, "UPDATE quiet SET v = v + 1")
            pid = c.pid(3)
            if how == "stopped":
                os.kill(pid, signal.SIGSTOP)
            else:
                c.kill(3)
            begin = time.monotonic()
            state = state_of(lambda: query(a, "ALTER TABLE quiet ADD COLUMN w int DEFAULT 3"))
            took = time.monotonic() - begin
            check(f"changed although a router is {how}", state is None and took < 20, f"{state} {took:.1f} s")
            print(f"  {how}: {took:.1f} s", flush=True)
            if how == "stopped":
                os.kill(pid, signal.SIGCONT)
                # Not both forms of the table.
                check(f"a reader goes on ({level})", state_of(lambda: query(reader, "SELECT * FROM quiet")) in ("40001", "lost"))
                check(f"a writer commits ({level})", state_of(lambda: query(writer, "COMMIT")) in ("40001", "lost"))
            else:
                c.start(3)
            check("nothing of it", query(c.connect_retry(3), "SELECT v, w FROM quiet") == [(1, 3)])
            query(a, "ALTER TABLE quiet DROP COLUMN w")


# What two transactions do first and then, on which nodes; the second pair closes a cycle.
DEADLOCKS = [
    ("a row and a table", 1, 2, "ALTER TABLE d1 ADD COLUMN n int", "UPDATE d2 SET v = 1 WHERE id = 1",
     "UPDATE d2 SET v = 2 WHERE id = 1", "SELECT * FROM d1"),
    ("a table for a reader and a row", 2, 1, "ALTER TABLE d1 ADD COLUMN n int", "SELECT * FROM d2 WHERE id = 1 FOR UPDATE",
     "DELETE FROM d2", "INSERT INTO d1 VALUES (7, 7)"),
    ("two tables, by reading", 1, 3, "ALTER TABLE d1 ADD COLUMN n int", "ALTER TABLE d2 ADD COLUMN n int",
     "SELECT * FROM d2", "SELECT * FROM d1"),
    ("two tables, by changing", 3, 2, "ALTER TABLE d1 ADD COLUMN n int", "ALTER TABLE d2 ADD COLUMN n int",
     "DROP TABLE d2", "TRUNCATE d1"),
    ("two tables, one router", 2, 2, "CREATE INDEX ON d1 (v)", "DROP TABLE d2", "SELECT * FROM d2", "ALTER TABLE d1 DROP COLUMN v"),
]


def searches_done(c):
    return sum(metric(c.sql_port(n) + 3, "sherd_shard_deadlock_searches_total") for n in (1, 2, 3))


def deadlocks(c):
    """Transactions that wait for each other's tables, or tables and rows: one gets 40P01 soon, the other goes on."""
    a = c.connect(1)
    for i in (1, 2):
        query(a, f"CREATE TABLE d{i} (id int PRIMARY KEY, v int)")
        query(a, f"INSERT INTO d{i} VALUES (1, 0)")
    # Somebody who waits long for something else makes nobody wait longer.
    query(a, "CREATE TABLE held (id int)")
    holder, waiter = c.connect(1), c.connect(1)
    query(holder, "BEGIN")
    query(holder, "ALTER TABLE held ADD COLUMN n int")
    long = threading.Thread(target=query, args=(waiter, "SELECT * FROM held"))
    long.start()
    await_that(lambda: waits(a) == 1, "the long wait")
    took, clock = [], Stopwatch()
    for level in ("SERIALIZABLE", "READ COMMITTED"):
        for what, n1, n2, first1, first2, then1, then2 in DEADLOCKS:
            pair = [(c.connect(n1), first1, then1), (c.connect(n2), first2, then2)]
            for conn, first, _ in pair:
                query(conn, f"BEGIN ISOLATION LEVEL {level}")
                query(conn, first)
            ends = {}

            def run(i):
                conn, _, then = pair[i]
                begin = clock.seconds
                state = state_of(lambda: query(conn, then))
                ends[i] = (state, clock.seconds - begin)
                query(conn, "ROLLBACK")
            threads = [threading.Thread(target=run, args=(i,)) for i in (0, 1)]
            threads[0].start()
            await_that(lambda: query(a, "SELECT count(*) FROM sherd_lock_waits")[0][0] >= 2, f"{what}: the first waits")
            threads[1].start()
            for t in threads:
                t.join(90)
            states = sorted(str(s) for s, _ in ends.values())
            check(f"{what} ({level}): one victim", states == ["40P01", "None"], str(ends))
            if "40P01" in states:
                at = ends[1][1]
                took.append(at)
                check(f"{what} ({level}): soon", at < DEADLOCK_SECONDS, f"{at:.3f}")
    clock.stop()
    # Waiting for another's table beside one's own in the same statement is no deadlock.
    x, y = c.connect(1), c.connect(2)
    query(x, "BEGIN")
    query(x, "ALTER TABLE d1 ADD COLUMN n int")
    query(y, "BEGIN")
    query(y, "ALTER TABLE d2 ADD COLUMN n int")
    ended = {}
    t = threading.Thread(target=lambda: ended.update(state=state_of(lambda: query(x, "SELECT * FROM d1, d2"))))
    t.start()
    await_that(lambda: waits(a) == 2, "it waits for the other")
    # One search may have begun before it; of the next ones each has seen it.
    searches = searches_done(c)
    await_that(lambda: searches_done(c) >= searches + 3, "searches for deadlocks")
    check("no deadlock with itself", not ended, str(ended))
    query(y, "ROLLBACK")
    t.join(30)
    check("it goes on", ended == {"state": None}, str(ended))
    query(x, "ROLLBACK")
    query(holder, "ROLLBACK")
    long.join(30)
    check("nobody waits any more", waits(a) == 0)
    for i in (1, 2):
        check("as before", query(a, f"SELECT * FROM d{i}") == [(1, 0)])
    print(f"  victims after {min(took):.3f} to {max(took):.3f} s", flush=True)


def views(c):
    """A view that was replaced is used by every router from then on: by all ways of running a statement."""
    a, others = c.connect(1), [c.connect(2), c.connect(3)]
    query(a, "CREATE TABLE seen_by (id int PRIMARY KEY)")
    query(a, "INSERT INTO seen_by SELECT generate_series(1, 5)")
    query(a, "CREATE VIEW fresh AS SELECT 0 AS n FROM seen_by")
    for o in others:
        query(o, "PREPARE p AS SELECT n + 0 FROM fresh WHERE n >= $1")
    ways = ("SELECT n FROM fresh", "SELECT n FROM fresh WHERE n >= 0 LIMIT 3", "EXECUTE p (0)", "DECLARE", "COPY", "SELECT n FROM fresh; SELECT n FROM fresh")
    for n in range(1, 61):
        query(a, f"CREATE OR REPLACE VIEW fresh AS SELECT {n} AS n FROM seen_by")
        o, sql = others[n % 2], ways[n % len(ways)]
        if sql == "DECLARE":
            query(o, "BEGIN")
            query(o, "DECLARE c CURSOR FOR SELECT n FROM fresh")
            got = query(o, "FETCH 2 c")
            query(o, "COMMIT")
        elif sql == "COPY":
            got = [(int(line),) for line in copy(o, "COPY (SELECT n FROM fresh) TO STDOUT").split()]
        else:
            got = query(o, sql)
        check(f"the view of node {2 + n % 2} by {sql}", set(got) == {(n,)}, f"{n}: {got}")
    query(a, "DROP VIEW fresh")
    for o in others:
        check("a dropped view", state_of(lambda conn=o: query(conn, "SELECT n FROM fresh")) == "42P01")
        check("prepared", state_of(lambda conn=o: query(conn, "EXECUTE p (0)")) == "42P01")


class Writer(threading.Thread):
    """Inserts, updates and deletes rows of `table`; keeps what must be there. Errors that promise that nothing was
    done are counted, lost connections make the row unknown."""

    def __init__(self, cluster, nodes, table, first):
        super().__init__(daemon=True)
        self.cluster, self.nodes, self.table = cluster, nodes, table
        self.next_id, self.rows, self.unknown = first, {}, set()
        self.stop, self.refused, self.done = False, {}, 0

    def run(self):
        node, conn = 0, None
        while not self.stop:
            self.next_id += 1
            i = self.next_id
            steps = [(f"INSERT INTO {self.table} (id, k) VALUES ({i}, {i})", i)]
            if i % 3 == 0:
                steps.append((f"UPDATE {self.table} SET k = {i + 500000000} WHERE id = {i}", i + 500000000))
            if i % 5 == 0:
                steps.append((f"DELETE FROM {self.table} WHERE id = {i}", None))
            for sql, value in steps:
                try:
                    if conn is None:
                        conn = self.cluster.connect(self.nodes[node])
                    query(conn, sql)
                    self.done += 1
                    self.rows[i] = value
                    if value is None:
                        del self.rows[i]
                except psycopg2.Error as e:
                    if e.pgcode is None or e.pgcode.startswith(("08", "57P")):
                        self.unknown.add(i)
                        conn = None
                        node = (node + 1) % len(self.nodes)
                    else:
                        self.refused[e.pgcode] = self.refused.get(e.pgcode, 0) + 1
                    break


def compare(conn, table, writers, what):
    have = dict(query(conn, f"SELECT id, k FROM {table} WHERE id > 100000"))
    unknown = set().union(*(w.unknown for w in writers))
    want = {i: v for w in writers for i, v in w.rows.items() if i not in unknown}
    wrong = [(i, v, have.get(i)) for i, v in want.items() if have.get(i) != v]
    ghosts = [i for i in have if i not in want and i not in unknown]
    check(f"{what}: rows", not wrong and not ghosts, f"wrong {wrong[:3]} ghosts {ghosts[:3]}")


def savepoints(c):
    """A table that was locked before a savepoint was left is ours still, as it was; what was built goes."""
    a, b = c.connect(1), c.connect(2)
    query(a, "CREATE TABLE sp (id int, k int NOT NULL, v int)")
    query(a, "INSERT INTO sp SELECT g, 1000 - g, g % 7 FROM generate_series(1, 500) g")
    query(a, "BEGIN")
    query(a, "SAVEPOINT s")
    query(a, "ALTER TABLE sp ADD COLUMN x int")
    query(a, "ROLLBACK TO s")
    check("the table as it was", query(a, "SELECT * FROM sp WHERE id = 3") == [(3, 997, 3)])
    query(a, "UPDATE sp SET v = v WHERE id = 3")
    query(a, "ALTER TABLE sp ADD COLUMN y int DEFAULT 4")
    check("changed again", query(a, "SELECT * FROM sp WHERE id = 3") == [(3, 997, 3, 4)])
    query(a, "COMMIT")
    check("committed", query(b, "SELECT y, count(*) FROM sp GROUP BY y") == [(4, 500)])
    for undone, made in (("CREATE INDEX sp_i ON sp (id)", "CREATE UNIQUE INDEX sp_i ON sp (k)"),
                         ("ALTER TABLE sp ADD PRIMARY KEY (id)", "ALTER TABLE sp ADD PRIMARY KEY (k)")):
        query(a, "BEGIN")
        query(a, "SAVEPOINT s")
        query(a, undone)
        query(a, "ROLLBACK TO s")
        query(a, made)
        query(a, "INSERT INTO sp SELECT max(id) + 1, max(k) + 1, 0, 4 FROM sp")
        query(a, "COMMIT")
        is_same, both = index_equals_table(b, "sp", "k")
        check(f"{made} after {undone} was undone", is_same, str(both))


def news(c):
    """What one router was told is there at once on another."""
    conns = [c.connect(n) for n in (1, 2, 3)]
    for i in range(60):
        a, b, d = conns[i % 3], conns[(i + 1) % 3], conns[(i + 2) % 3]
        query(a, f"CREATE TABLE news{i} (id int PRIMARY KEY, v int)")
        check("a new table is written", state_of(lambda: query(b, f"INSERT INTO news{i} VALUES (1, 2)")) is None)
        check("a new table is told of", query(d, f"SELECT count(*) FROM pg_class WHERE relname = 'news{i}'") == [(1,)])
        query(d, f"ALTER TABLE news{i} ADD COLUMN w int DEFAULT 3")
        check("a new column is read", query(a, f"SELECT v, w FROM news{i}") == [(2, 3)])
        query(b, f"ALTER TABLE news{i} ADD COLUMN x int")
        with d.cursor() as cur:
            cur.copy_expert(f"COPY news{i} (id, x) FROM STDIN", io.StringIO("7\t8\n"))
        query(d, f"ALTER TABLE news{i} DROP COLUMN w")
        query(d, f"ALTER TABLE news{i} DROP COLUMN v")
        query(d, f"ALTER TABLE news{i} ADD COLUMN v text")
        check("another type is known", state_of(lambda: query(b, f"INSERT INTO news{i} (id, v) VALUES (8, 'text')")) is None)
        check("a dropped column is gone", state_of(lambda: query(a, f"SELECT w FROM news{i}")) == "42703")
        query(b, f"DROP TABLE news{i}")
        check("a dropped table is not told of",
              query(a, f"SELECT count(*) FROM information_schema.tables WHERE table_name = 'news{i}'") == [(0,)])
        check("a dropped table is gone", state_of(lambda: query(d, f"SELECT v FROM news{i}")) == "42P01")


TABLE = "CREATE TABLE {0}.x AS SELECT '{0}'::text AS v;"
FUNCTION = "CREATE FUNCTION {0}.f(int) RETURNS text LANGUAGE sql AS $$SELECT '{0}'$$;"
OPERATOR = ("CREATE FUNCTION {0}.g(int, int) RETURNS text LANGUAGE sql AS $$SELECT '{0}'$$;"
            "CREATE OPERATOR {0}.### (leftarg = int, rightarg = int, function = {0}.g);")
ENUM = "CREATE TYPE {0}.t AS ENUM ('{0}');"
FRONT = "CREATE SCHEMA front;"
OLD, NEW = TABLE.format("back"), TABLE.format("front")
SWAP = "ALTER SCHEMA back RENAME TO aside; ALTER SCHEMA front RENAME TO back"
ROLE = "CREATE ROLE visitor; GRANT USAGE ON SCHEMA back TO visitor; GRANT SELECT ON back.x TO visitor;"
# The search path is "$user", front, back. Each row has: what exists at first; a statement, with what the session runs before it;
# a change; and the statement's results before and after that change.
SHADOWS = [
    (OLD, "TABLE x", FRONT + NEW, "back", "front"),
    (OLD + FRONT, "TABLE x", NEW, "back", "front"),
    (OLD + FRONT, "SELECT v FROM x WHERE v <> 'a literal'", NEW, "back", "front"),
    (OLD + FRONT, "TABLE x", "CREATE VIEW front.x AS SELECT 'front'::text AS v", "back", "front"),
    (OLD + FRONT + "CREATE TABLE front.y AS SELECT 1 AS k", "TABLE x", "CREATE INDEX x ON front.y (k)", "back", "42809"),
    (OLD + FRONT, "SELECT v FROM x", "CREATE SEQUENCE front.x", "back", "42703"),
    (OLD + FRONT + NEW + "ALTER TABLE front.x RENAME TO y", "TABLE x", "ALTER TABLE front.y RENAME TO x", "back", "front"),
    (OLD + FRONT + NEW + "ALTER TABLE front.x SET SCHEMA public", "TABLE x", "ALTER TABLE public.x SET SCHEMA front", "back", "front"),
    (OLD + FRONT + NEW + "ALTER SCHEMA front RENAME TO aside", "TABLE x", "ALTER SCHEMA aside RENAME TO front", "back", "front"),
    (OLD + FRONT + NEW, "TABLE back.x", SWAP, "back", "front"),
    (OLD + FRONT + NEW, "TABLE x", "DROP TABLE front.x", "front", "back"),
    (OLD + ROLE, "SET ROLE visitor|TABLE x",
     "CREATE SCHEMA AUTHORIZATION visitor;" + TABLE.format("visitor") + "GRANT SELECT ON visitor.x TO visitor", "back", "visitor"),
    (OLD + ROLE + FRONT + NEW + "GRANT SELECT ON front.x TO visitor", "SET ROLE visitor|TABLE x",
     "GRANT USAGE ON SCHEMA front TO visitor", "back", "front"),
    (OLD + ROLE + FRONT + NEW + "CREATE ROLE party; GRANT USAGE ON SCHEMA front TO party; GRANT SELECT ON front.x TO visitor",
     "SET ROLE visitor|TABLE x", "GRANT party TO visitor", "back", "front"),
    (OLD + FRONT, "PREPARE p AS TABLE x|EXECUTE p", NEW, "back", "front"),
    (OLD, "PREPARE p AS TABLE x|EXECUTE p", FRONT + NEW, "back", "front"),
    (OLD, "BEGIN; DECLARE c CURSOR FOR TABLE x; FETCH c; COMMIT", FRONT + NEW, "back", "front"),
    (OLD + "CREATE FUNCTION back.f() RETURNS text LANGUAGE plpgsql AS 'DECLARE r text; BEGIN SELECT v INTO r FROM x; RETURN r; END'",
     "SELECT f()", FRONT + NEW, "back", "front"),
    (OLD, "DELETE FROM x WHERE v = 'front' RETURNING v", FRONT + NEW, None, "front"),
    (OLD, "BEGIN; TRUNCATE x; TABLE back.x; ROLLBACK", FRONT + NEW, None, "back"),
    (OLD, "BEGIN; DROP TABLE x; TABLE back.x; ROLLBACK", FRONT + NEW, "42P01", "back"),
    ("", "BEGIN; ALTER TABLE x ADD w int; SELECT v FROM x; ROLLBACK", FRONT + NEW, "42P01", "front"),
    ("", "BEGIN; DROP TABLE IF EXISTS x; SELECT to_regclass('front.x'); ROLLBACK", FRONT + NEW, None, None),
    ("", "BEGIN; CREATE TABLE IF NOT EXISTS x (v text); TABLE x; ROLLBACK", FRONT + NEW, None, "front"),
    ("", "SELECT current_schema", FRONT, "back", "front"),
    ("", "SELECT to_regclass('back.x')", OLD, None, "x"),
    (OLD, "SELECT to_regclass('back.x') IS NULL", "DROP TABLE back.x", "f", "t"),
    (OLD, "SELECT row_to_json(json_populate_record(NULL::x, '{}'))", "ALTER TABLE back.x ADD w int", '{"v":null}', '{"v":null,"w":null}'),
    (OLD + FRONT, "PREPARE p AS SELECT 'x'::regclass = 'back.x'::regclass|EXECUTE p", NEW, "t", "f"),
    ("CREATE SEQUENCE back.q;" + FRONT, "PREPARE p AS SELECT nextval('q') > 99|EXECUTE p", "CREATE SEQUENCE front.q START 100", "f", "t"),
    (ENUM.format("back") + FRONT, "SELECT enum_first(NULL::t)", ENUM.format("front"), "back", "front"),
    (ENUM.format("back") + FRONT + ENUM.format("front"), "SELECT enum_first(NULL::back.t)", SWAP, "back", "front"),
    (ENUM.format("back") + FRONT, "PREPARE p AS SELECT 't'::regtype = 'back.t'::regtype|EXECUTE p", ENUM.format("front"), "t", "t"),
    (FUNCTION.format("back") + FRONT, "SELECT f(1)", FUNCTION.format("front"), "back", "front"),
    (FUNCTION.format("back") + FRONT + FUNCTION.format("front"), "SELECT back.f(1)", SWAP, "back", "front"),
    (FUNCTION.format("back") + FRONT, "PREPARE p AS SELECT 'f(int)'::regprocedure = 'back.f(int)'::regprocedure|EXECUTE p",
     FUNCTION.format("front"), "t", "t"),
    ("", "SELECT lower('A'::varchar)", "CREATE FUNCTION back.lower(varchar) RETURNS text LANGUAGE sql AS $$SELECT 'back'$$", "a", "back"),
    (OPERATOR.format("back") + FRONT, "SELECT 1 ### 1", OPERATOR.format("front"), "back", "front"),
    (OPERATOR.format("back") + FRONT + OPERATOR.format("front"), "SELECT 1 OPERATOR(back.###) 1", SWAP, "back", "front"),
    ('CREATE COLLATION back.c FROM "C";' + FRONT, "SELECT chr(97) < chr(66) COLLATE c",
     "CREATE COLLATION front.c (provider = icu, locale = 'en')", "f", "t"),
    ("CREATE ROLE visitor", "PREPARE p AS SELECT 'visitor'::regrole = to_regrole('visitor')|EXECUTE p",
     "DROP ROLE visitor; CREATE ROLE visitor", "t", "f"),
    (FRONT + "CREATE DOMAIN back.citext AS text", "SELECT chr(97)::citext = chr(65)::citext", "CREATE EXTENSION citext SCHEMA front", "f", "t"),
]


def first_value(messages):
    """The SQLSTATE of an error, else the first value of the first row, else None."""
    found = [fields(body)["C"] for kind, body in messages if kind == b"E"] + [row(body)[0] for kind, body in messages if kind == b"D"]
    return found[0] if found else None


def set_failpoints(c, node, text):
    def times_read():
        with open(os.path.join(c.dir, f"node{node}", "log", "system.log")) as log:
            return log.read().count("failpoints were read again")
    before = times_read()
    with open(os.environ["SHERD_FAILPOINT"][1:], "w") as f:
        f.write(text)
    os.kill(c.pid(node), signal.SIGUSR1)
    await_that(lambda: times_read() > before, "the failpoints are read")


def shadows(c):
    """A name means at once what another node has made of it. The watch of node 2 is off, so it learns only what it asks for."""
    a = c.connect(1)

    def begin(objects):
        query(a, "DROP SCHEMA IF EXISTS front, back, aside, visitor CASCADE; DROP ROLE IF EXISTS visitor, party;"
                 "CREATE SCHEMA back;" + objects)
        b = Wire(c.sql_port(2))
        b.rows('SELECT FROM pg_namespace; SET search_path = "$user", front, back')
        return b

    set_failpoints(c, 2, "metadata.watch=lose:1")
    for objects, statements, change, before, after in SHADOWS:
        b = begin(objects)
        *first, statement = statements.split("|")
        b.rows("".join(first))
        got = [first_value(b.query(statement))]
        b.query("ROLLBACK")
        query(a, change)
        got.append(first_value(b.query(statement)))
        check(f"{statements} after {change}", got == [before, after], str(got))
        b.close()
    for sql, values, before, after in (("TABLE x", (), "back", "front"), ("SELECT $1::regclass = to_regclass('back.x')", ("x",), "t", "f")):
        b = begin(OLD)
        parse, *run = Wire.statement(sql, *values)
        got = []
        for messages, change in (([parse, *run], FRONT + NEW), (run, "SELECT")):
            b.send(*messages, (b"S", b""))
            got.append(first_value(b.until(b"Z")))
            query(a, change)
        check(f"{sql}, parsed before the change and bound after it", got == [before, after], str(got))
        b.close()
    begin(OLD).close()
    query(a, "ALTER DATABASE sherd SET search_path = back")
    check("the search path of a new session", query(c.connect(2), "SHOW search_path") == [("back",)])
    query(a, "ALTER DATABASE sherd RESET search_path; DROP SCHEMA back CASCADE")
    begin(OLD + ROLE + "ALTER ROLE visitor LOGIN; GRANT CREATE ON SCHEMA back TO visitor; INSERT INTO back.x VALUES ('more')").close()
    b = Wire(c.sql_port(2), "visitor")
    for change, state in ("SET sherd.max_rows_read = 1", "53400"), ("RESET ALL", None):
        query(a, f"ALTER ROLE visitor {change}")
        got = first_value(b.query("CREATE TABLE back.y AS TABLE back.x"))
        check(f"the limits of a schema change after {change}", got == state, str(got))
    b.close()
    query(a, "DROP SCHEMA back CASCADE; DROP ROLE visitor")
    set_failpoints(c, 2, "")


def build_gives_way(c):
    """The build locks changed rows in rising order, and the writer in falling order. Neither may fail with a deadlock."""
    builder, writer = c.connect(1), c.connect(2)
    query(builder, "CREATE TABLE crossed (id int PRIMARY KEY, v int)")
    query(builder, "INSERT INTO crossed SELECT g, 0 FROM generate_series(1, 10000) g")
    query(writer, "SET deadlock_timeout = '5ms'")
    updates = ";".join(f"UPDATE crossed SET v = v + 1 WHERE id = {key}" for key in range(10000, 0, -1000))
    built, written = [], set()
    for _ in range(3):
        build = threading.Thread(target=lambda: built.append(state_of(lambda: query(builder, "CREATE INDEX ON crossed (v)"))))
        build.start()
        while build.is_alive():
            query(writer, "BEGIN ISOLATION LEVEL READ COMMITTED")
            written.add(state_of(lambda: query(writer, updates)))
            written.add(state_of(lambda: query(writer, "COMMIT")))
    check("the builds succeed", built == [None] * 3, built)
    check("the writer is no victim", written <= {None, "40001"}, written)
    check("the index is complete", *index_equals_table(builder, "crossed", "v"))


def alone(c):
    """Without a majority of the metadata group: what needs no newer catalog is answered as ever."""
    a = c.connect(1)
    query(a, "SET statement_timeout = '20s'")
    query(a, "CREATE TABLE bound (k int)")
    b = Wire(c.sql_port(1))
    b.send((b"P", b"name\0TABLE bound\0\0\0"), (b"S", b""))
    b.until(b"Z")
    moving = Wire(c.sql_port(1))
    moving.rows("PREPARE p AS TABLE bound; SET statement_timeout = '20s'")
    clock = Stopwatch()
    # The majority is lost while an announcement waits for a paused router.
    paused, other = (2, 3) if metric(c.sql_port(3) + 3, "sherd_meta_leader") else (3, 2)
    maker = c.connect(1)
    change = threading.Thread(target=state_of, args=(lambda: query(maker, "CREATE TABLE announced ()"),))
    keys = metric(c.port + 3, "sherd_meta_keys")
    os.kill(c.pid(paused), signal.SIGSTOP)
    change.start()
    await_that(lambda: not change.is_alive() or metric(c.port + 3, "sherd_meta_keys") > keys, "the announcement")
    os.kill(c.pid(other), signal.SIGSTOP)

    def has_no_leader():
        leads = metric(c.port + 3, "sherd_meta_leader")
        check("a constant", state_of(lambda: query(a, "SELECT 1")) is None)
        return not leads
    await_that(has_no_leader, "node 1 leads the metadata group no more")
    c.kill(2)
    c.kill(3)
    names = "SELECT '{" + ",".join(["public"] * 100) + "}'::regnamespace[]"
    check("one wait for many names", state_of(lambda: query(a, names)) is None)
    b.rows("SET statement_timeout = '1s'")
    b.send((b"B", b"\0name\0" + bytes(6)), (b"E", bytes(5)), (b"S", b""))
    check("statement_timeout ends a prepared statement's wait", first_value(b.until(b"Z")) == "57014")
    b.close()
    moving.rows("SET sherd.move_session = always")
    check("a session that changes loops with a prepared statement", all(moving.rows("SELECT 1") for _ in range(4)))
    moving.close()
    begin = clock.seconds
    check("a text that is no SQL", state_of(lambda: query(a, "SELEC 1")) == "42601")
    check("a column that is none", state_of(lambda: query(a, "SELECT nothing_of_this_name")) == "42703")
    check("a type that does not fit", state_of(lambda: query(a, "SELECT 1 + 'x'")) == "22P02")
    check("a setting", query(a, "SELECT count(*) FROM pg_settings WHERE name = 'lock_timeout'") == [(1,)])
    clock.stop()
    check("told at once", clock.seconds - begin < 2, f"{clock.seconds - begin:.1f} s")
    c.start(2)
    c.start(3)
    c.connect_retry(2).close()
    c.connect_retry(3).close()
    change.join()


def beside_writers(c):
    """CREATE INDEX beside writers: index equals table while it is made (for whom it is usable) and after it."""
    a = c.connect(1)
    # With statistics, a condition that all rows pass would not be read by the index.
    query(a, "CREATE TABLE live (id int PRIMARY KEY, k int NOT NULL) WITH (autovacuum_enabled = off)")
    query(a, "INSERT INTO live SELECT g, g FROM generate_series(1, 4000) g")
    writers = [Writer(c, [1 + i % 3, 1 + (i + 1) % 3], "live", 1000000 * (i + 1)) for i in range(3)]
    for w in writers:
        w.start()
    old = c.connect(2)
    query(old, "BEGIN ISOLATION LEVEL REPEATABLE READ")
    before = query(old, "SELECT count(*), sum(k) FROM live")
    stop, wrong, looks = [False], [], [0]

    def look():
        conn = c.connect(3)
        while not stop[0]:
            query(conn, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
            try:
                same, detail = index_equals_table(conn, "live", "k")
                looks[0] += 1
                if not same:
                    wrong.append(detail)
            except psycopg2.Error as e:
                if e.pgcode != "40001":
                    wrong.append(e.pgcode)
            query(conn, "ROLLBACK")
    t = threading.Thread(target=look)
    t.start()
    for n in range(3):
        query(a, f"CREATE {'UNIQUE ' if n == 1 else ''}INDEX live_k ON live (k)")
        plan = "\n".join(r[0] for r in query(a, "EXPLAIN SELECT count(*), sum(k) FROM live WHERE k >= 0"))
        check("the index is used", "live_k" in plan, plan)
        # A snapshot from before the index: the same as without it, or a refusal, never less.
        try:
            after = query(old, "SELECT count(*), sum(k) FROM live WHERE k >= 0")
            check("an old snapshot and the new index", after == before, f"{before} {after}")
        except psycopg2.Error as e:
            check("an old snapshot is refused", e.pgcode == "40001", str(e))
            query(old, "ROLLBACK")
            query(old, "BEGIN ISOLATION LEVEL REPEATABLE READ")
            before = query(old, "SELECT count(*), sum(k) FROM live")
        query(a, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        same, detail = index_equals_table(a, "live", "k")
        query(a, "COMMIT")
        check("index equals table", same, str(detail))
        if n < 2:
            query(old, "COMMIT")  # DROP INDEX would wait for it
            query(a, "DROP INDEX live_k")
            query(old, "BEGIN ISOLATION LEVEL REPEATABLE READ")
            before = query(old, "SELECT count(*), sum(k) FROM live")
    stop[0] = True
    t.join(30)
    for w in writers:
        w.stop = True
    for w in writers:
        w.join(30)
    check("index equals table in each snapshot", not wrong and looks[0] > 0, f"{looks[0]} looks, {wrong[:3]}")
    compare(a, "live", writers, "beside CREATE INDEX")
    codes = set().union(*(w.refused for w in writers))
    check("writers hear of conflicts only", codes <= {"40001"}, str([w.refused for w in writers]))
    print(f"  {sum(w.done for w in writers)} writes, {looks[0]} looks, refused {[w.refused for w in writers]}", flush=True)


# Crash point, statements before, statements of the transaction, whether it may have committed.
CRASHES = [
    ("SCHEMA_LOCKED", ["ALTER TABLE t ADD COLUMN c int"], False),
    ("SCHEMA_FENCED", ["ALTER TABLE t ADD COLUMN c int"], False),
    ("SCHEMA_BUILT", ["BEGIN; ALTER TABLE t ADD PRIMARY KEY (id, k); END"], False),
    ("SCHEMA_BUILT", ["ALTER TABLE t ADD PRIMARY KEY (id, k)"], True),  # a job that another router finishes
    ("SCHEMA_PREPARED", ["BEGIN", "ALTER TABLE t ADD COLUMN c int DEFAULT 1", "UPDATE t SET c = 2 WHERE id <= 3",
                         "CREATE TABLE n (x int)", "INSERT INTO n VALUES (1)", "COMMIT"], False),
    ("SCHEMA_COMMITTED", ["BEGIN", "ALTER TABLE t ADD COLUMN c int DEFAULT 1", "UPDATE t SET c = 2 WHERE id <= 3",
                          "CREATE TABLE n (x int)", "INSERT INTO n VALUES (1)", "COMMIT"], True),
    ("SCHEMA_COMMITTED", ["ALTER TABLE t ADD PRIMARY KEY (id)"], True),
    ("INDEX_ADDED", ["CREATE INDEX t_k ON t (k)"], True),
    ("INDEX_WRITABLE", ["CREATE INDEX t_k ON t (k)"], True),
    ("SCHEMA_BUILT", ["CREATE UNIQUE INDEX t_k ON t (k)"], True),
    ("INDEX_FILLED", ["CREATE INDEX t_k ON t (k)"], True),
    ("JOB_UNDONE", ["BEGIN", "CREATE INDEX t_k ON t (k)", "ROLLBACK"], False),
    ("JOB_FINALIZED", ["DROP TABLE t"], True),
]


def crash(c, restart, point, statements, may_commit):
    what = f"{point} in {'; '.join(statements)}"
    a = c.connect_retry(1)
    for t in ("t", "n"):
        query(a, f"DROP TABLE IF EXISTS {t}")
    query(a, "CREATE TABLE t (id int NOT NULL, k int)")
    query(a, "INSERT INTO t SELECT g, g FROM generate_series(1, 3000) g")
    c.kill(2)
    os.environ["SHERD_CRASH_AT"] = point
    try:
        c.start(2)
    finally:
        del os.environ["SHERD_CRASH_AT"]
    b = c.connect_retry(2)
    begin = time.monotonic()
    try:
        for s in statements:
            query(b, s)
        # It dies in the background, if at all.
        while time.monotonic() < begin + 30:
            query(b, "SELECT 1")
            time.sleep(0.02)
        check(what, False, "the server did not die")
        return
    except psycopg2.OperationalError:
        pass
    died = time.monotonic()
    if restart:
        c.start(2)
    a = c.connect_retry(1)
    # Never left fenced, locked, half indexed: the table can be read, written and changed by others.
    dropped = statements == ["DROP TABLE t"]
    if not dropped:
        check(f"{what}: written", state_of(lambda: query(a, "INSERT INTO t (id, k) VALUES (5000, 5000)")) is None)
        check(f"{what}: read", query(a, "SELECT count(*) FROM t") == [(3001,)])
    freed = time.monotonic()
    jobs = "SELECT count(*) FROM sherd_jobs WHERE kind IN ('schema', 'reshard')"
    await_that(lambda: query(a, jobs) == [(0,)], f"{what}: the job ends")
    ended = time.monotonic()
    if not dropped:
        same, detail = index_equals_table(a, "t", "k")
        check(f"{what}: index equals table", same, str(detail))
        check(f"{what}: indexes are valid",
              query(a, "SELECT count(*) FROM pg_index WHERE NOT indisvalid") == [(0,)])
    has = query(a, "SELECT count(*) FROM information_schema.columns WHERE table_name = 't' AND column_name = 'c'")[0][0]
    if "COMMIT" in statements:
        made = query(a, "SELECT count(*) FROM pg_class WHERE relname = 'n'")[0][0]
        check(f"{what}: rows and catalog together", made == has == (1 if may_commit else 0), f"{made} {has}")
        if may_commit:
            check(f"{what}: rows", query(a, "SELECT (SELECT count(*) FROM n), sum(c) FROM t") [0][0] == 1)
            check(f"{what}: updated", query(a, "SELECT count(*) FROM t WHERE c = 2") == [(3,)])
    elif any("ADD COLUMN" in s for s in statements):
        check(f"{what}: undone", has == 0)
    if not dropped:
        check(f"{what}: can be changed", state_of(lambda: query(a, "ALTER TABLE t ADD COLUMN after int")) is None)
        check(f"{what}: can be indexed", state_of(lambda: query(a, "CREATE INDEX ON t (after)")) is None)
        if "PRIMARY KEY" in statements[0]:
            key = query(a, "SELECT count(*) FROM pg_index WHERE indisprimary AND indrelid = 't'::regclass")[0][0]
            check(f"{what}: key", key == (1 if may_commit else 0))
            query(a, "INSERT INTO t (id, k) VALUES (6000, 1)")
            check(f"{what}: count", query(a, "SELECT count(*) FROM t") == [(3002,)])
    else:
        check(f"{what}: gone", state_of(lambda: query(a, "SELECT 1 FROM t")) == "42P01")
    print(f"  {what}: table free after {freed - died:.2f} s, job ended after {ended - died:.2f} s", flush=True)
    if not restart:
        c.start(2)
        c.connect_retry(2)


def main():
    ap = argparse.ArgumentParser()
    ap.add_argument("--only")
    ap.add_argument("--no-restart", action="store_true", help="the server that died stays down: the others go on")
    args = ap.parse_args()
    failpoints = tempfile.NamedTemporaryFile()
    os.environ["SHERD_FAILPOINT"] = "@" + failpoints.name
    with failpoints, Cluster() as c:
        for test in (atomic, large, locked, users, silent_users, deadlocks, views, savepoints, news, shadows, beside_writers,
                     build_gives_way, alone):
            if args.only in (None, test.__name__):
                begin = time.monotonic()
                test(c)
                print(f"{test.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
        for point, statements, may_commit in CRASHES:
            if args.only in (None, "crash", point):
                crash(c, not args.no_restart, point, statements, may_commit)
    print(f"{len(failures)} failed" if failures else "ok")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
