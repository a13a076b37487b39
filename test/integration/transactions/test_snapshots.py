#!/usr/bin/python3
"""pg_current_snapshot() and pg_xact_status() on three nodes (docs/internals/protocol.md, section 19).

    test_snapshots.py [--long] [CASE...]
"""
import json
import os
import random
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from server import await_that

EVENTS = 3000 if "--long" in sys.argv else 120  # in each phase of the case "outbox"
BEGINS = ("BEGIN", "BEGIN ISOLATION LEVEL SERIALIZABLE", "BEGIN ISOLATION LEVEL REPEATABLE READ", "BEGIN ISOLATION LEVEL READ COMMITTED")
XMIN = "pg_snapshot_xmin(pg_current_snapshot())"
SETTLED = f"SELECT what FROM events WHERE writer < {XMIN} ORDER BY writer, what"


def value(conn, sql, args=None):
    [(only,)] = query(conn, sql, args)
    return only


def column(conn, sql, args=None):
    return [only for (only,) in query(conn, sql, args)]


def sqlstate(conn, sql):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return e.pgcode
    return None


def create(c):
    query(c.connect(), """
        CREATE TABLE events (what text PRIMARY KEY, writer xid8 NOT NULL DEFAULT pg_current_xact_id());
        CREATE INDEX ON events (writer);
        CREATE TABLE apart (id int PRIMARY KEY, n int) WITH (sharding = 'hash', shards = 2);
        CREATE VIEW with_snapshot AS SELECT what, pg_current_snapshot() AS snapshot FROM events;
        CREATE PROCEDURE append_two(name text) LANGUAGE plpgsql AS $$
        BEGIN
            INSERT INTO events VALUES (name);
            COMMIT;
            INSERT INTO events VALUES (name || '+');
        END $$""")
    conn = c.connect()
    await_that(lambda: not query(conn, "TABLE sherd_jobs"), "the buckets have their shards", 120)
    query(conn, "INSERT INTO apart SELECT i, 0 FROM generate_series(0, 19) i")


def late_commit(c):
    """An open transaction hides the later ones from readers, however it ends, and through its replays."""
    conns = [c.connect(node) for node in (1, 2, 3)]
    for i, end in enumerate(("COMMIT", "ROLLBACK", "SELECT 1 / 0", "SET LOCAL sherd.force_replay = on; SELECT FROM apart; COMMIT")):
        slow, quick, reader = (conns[(i + k) % 3] for k in range(3))
        query(quick, "DELETE FROM events; INSERT INTO events VALUES ('early')")
        query(slow, BEGINS[i])
        slow_id = value(slow, "INSERT INTO events VALUES ('slow') RETURNING writer")
        query(quick, "INSERT INTO events VALUES ('quick')")
        for begin in BEGINS[1:]:
            query(reader, begin)
            assert column(reader, SETTLED) == ["early"], (end, begin)
            assert column(reader, "SELECT pg_snapshot_xip(pg_current_snapshot())") == [slow_id]
            assert value(reader, "SELECT txid_snapshot_xmin(txid_current_snapshot())") == int(slow_id)
            query(reader, "COMMIT")
        assert column(slow, SETTLED) == ["early"]
        assert value(reader, "SELECT pg_xact_status(%s)", (slow_id,)) == "in progress"
        commits = sqlstate(slow, end) is None and "COMMIT" in end
        assert column(reader, SETTLED) == ["early"] + ["slow"] * commits + ["quick"], end
        assert value(reader, "SELECT txid_status(%s)", (int(slow_id),)) == ("committed" if commits else "aborted")
        query(slow, "ROLLBACK")

    gone = c.connect(2)
    gone_id = value(gone, "BEGIN; SELECT pg_current_xact_id()")
    gone.close()
    await_that(lambda: value(conns[0], f"SELECT {XMIN} > %s", (gone_id,)), "a closed session's id has ended", 60)
    assert value(conns[0], "SELECT txid_status(5)") is None
    assert sqlstate(conns[0], "SELECT txid_status(9223372036854775807)") == "22023"


def own_snapshot(c):
    """The result is that of the snapshot which the statement reads, and not that of the present."""
    reader, writer = c.connect(1), c.connect(2)
    for begin in BEGINS:
        query(writer, "DELETE FROM events")
        query(writer, "BEGIN; INSERT INTO events VALUES ('late')")
        late = value(writer, "SELECT pg_current_xact_id()")
        query(reader, f"{begin}; SELECT FROM apart WHERE id = 1")
        query(writer, "COMMIT")
        sees = "READ COMMITTED" in begin
        first = value(reader, "SELECT pg_current_snapshot()")
        assert value(reader, "SELECT pg_visible_in_snapshot(%s, %s)", (late, first)) == sees, begin
        assert column(reader, SETTLED) == ["late"] * sees, begin
        assert (value(reader, "SELECT pg_current_snapshot()") == first) != sees, begin
        query(reader, "COMMIT")

    # A read of one idle shard needs no new timestamp, but xmin must advance nevertheless.
    for conn in (c.connect(node) for node in (1, 2, 3)):
        ended = value(writer, "SELECT pg_current_xact_id()")
        assert value(conn, "SELECT pg_snapshot_xmin(snapshot) > %s FROM with_snapshot WHERE what = 'late'", (ended,))


def stopped_node(c):
    """Readers pass the transactions of a node that does not answer. Those can then commit only under new ids."""
    node = 3
    told, untold, reader = c.connect(node), c.connect(node), c.connect(1)
    query(reader, "DELETE FROM events")
    told_id = value(told, "BEGIN; SELECT pg_current_xact_id()")
    query(untold, "BEGIN; DO $$ BEGIN INSERT INTO events VALUES ('untold'); END $$")
    query(reader, "INSERT INTO events VALUES ('after')")
    assert column(reader, SETTLED) == []
    os.kill(c.pid(node), signal.SIGSTOP)
    try:
        assert column(reader, SETTLED) == ["after"]
        passed = value(reader, f"SELECT {XMIN}")
    finally:
        os.kill(c.pid(node), signal.SIGCONT)
    assert sqlstate(told, f"INSERT INTO events VALUES ('told', '{told_id}'); COMMIT") == "40001"
    query(told, "ROLLBACK")
    query(untold, "COMMIT")
    assert column(reader, SETTLED) == ["after", "untold"]
    assert value(reader, "SELECT writer > %s FROM events WHERE what = 'untold'", (passed,))


class Outbox:
    """Writers on all nodes, and readers that keep their places as applications do."""

    def __init__(self, c):
        self.c, self.acknowledged, self.is_over = c, [], threading.Event()

    def repeat(self, node, step, goes_on):
        conn = None
        while goes_on():
            try:
                conn = conn or self.c.connect(node)
                step(conn)
            except psycopg2.Error as e:
                assert e.pgcode is None or e.pgcode[:2] in ("08", "40", "57"), e
                conn, node = None, node % 3 + 1

    def write(self, writer):
        rng, numbers = random.Random(writer), iter(range(10**9))

        def step(conn):
            name = f"{writer}.{next(numbers)}"
            insert, kind = f"INSERT INTO events VALUES ('{name}')", rng.randrange(5)
            query(conn, f"SET sherd.force_retry = {rng.random() < 0.2}; SET sherd.force_replay = {rng.random() < 0.2}")
            if kind == 0:
                query(conn, insert)
            elif kind == 1:
                query(conn, f"CALL append_two('{name}')")
            else:  # It commits after others that have begun later.
                query(conn, f"{rng.choice(BEGINS)}; {insert}")
                query(conn, "SELECT pg_sleep(%s)", (rng.random() / 50,))
                if kind == 2:
                    query(conn, f"UPDATE apart SET n = n + 1 WHERE id = {rng.randrange(20)}")
                query(conn, "COMMIT")
            self.acknowledged.append(name)

        self.repeat(writer % 3 + 1, step, lambda: not self.is_over.is_set())

    def follow(self, node, fetch, writers):
        """Returns what fetch() has given, up to a call that began after the last write."""
        seen, is_complete = [], []

        def step(conn):
            ended = value(conn, "SELECT pg_snapshot_xmax(pg_current_snapshot())") if all(w.done() for w in writers) else None
            is_last = ended is not None and value(conn, f"SELECT {XMIN} >= %s", (ended,))
            seen.extend(fetch(conn))
            is_complete.extend([True] * is_last)
            query(conn, "SELECT pg_sleep(0.01)")

        self.repeat(node, step, lambda: not is_complete)
        return seen


def by_xmin(begin):
    """As Emmett does."""
    place = ["0"]

    def fetch(conn):
        if begin:
            query(conn, begin)
        rows = query(conn, f"SELECT writer, what FROM events WHERE writer > %s AND writer < {XMIN} ORDER BY writer", place)
        if begin:
            query(conn, "COMMIT")
        place[0] = rows[-1][0] if rows else place[0]
        return [what for _, what in rows]
    return fetch


def by_snapshots():
    """As PgQ does: the events that have become visible between two snapshots."""
    place = ["1:1:"]

    def fetch(conn):
        [(place[0], new)] = query(conn, """
            SELECT pg_current_snapshot(), ARRAY(SELECT what FROM events WHERE writer >= pg_snapshot_xmin(%(last)s)
                AND NOT pg_visible_in_snapshot(writer, %(last)s) AND pg_visible_in_snapshot(writer, pg_current_snapshot()))""",
                                  {"last": place[0]})
        return new
    return fetch


def outbox(c):
    """Each reader sees each event exactly once, also while the leader of the metadata is killed and comes back."""
    query(c.connect(), "DELETE FROM events")
    o = Outbox(c)
    with ThreadPoolExecutor(9) as pool:
        writers = [pool.submit(o.write, i) for i in range(6)]
        readers = [pool.submit(o.follow, node, fetch, writers)
                   for node, fetch in ((1, by_xmin(None)), (2, by_xmin(BEGINS[3])), (3, by_snapshots()))]

        def await_events():
            goal = len(o.acknowledged) + EVENTS
            await_that(lambda: len(o.acknowledged) >= goal or any(x.done() for x in writers + readers), "more events", 600)

        try:
            await_events()
            victim = json.loads(c.cli("status", "-p", str(c.port + 1), "--json").stdout)["metadata_leader"]
            c.kill(victim)
            await_events()
            survivor = c.connect(victim % 3 + 1)
            now = value(survivor, "SELECT pg_current_xact_id()")
            await_that(lambda: value(survivor, f"SELECT {XMIN} > %s", (now,)), "xmin passes the dead node's transactions", 120)
            c.start(victim)
            await_events()
        finally:
            o.is_over.set()
        for writer in writers:
            writer.result()
        seen = [sorted(reader.result()) for reader in readers]
    stored = sorted(column(c.connect(), "SELECT what FROM events"))
    assert set(o.acknowledged) <= set(stored)
    for names in seen:
        assert names == stored, (len(names), len(stored), set(stored) - set(names))


CASES = (late_commit, own_snapshot, stopped_node, outbox)


def main():
    names = [name for name in sys.argv[1:] if name != "--long"]
    with Cluster() as c:
        create(c)
        for case in CASES:
            if not names or case.__name__ in names:
                begin = time.monotonic()
                case(c)
                print(f"{case.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
