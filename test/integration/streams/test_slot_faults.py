#!/usr/bin/python3
"""docs/using/change-streams.md: a slot has no gap, whatever happens to nodes, shards and tables. Writers on three nodes count up
tickets and swap unique values. A consumer that changes its node all the time applies the slot's changes to a copy."""
import contextlib
import os
import random
import re
import signal
import sys
import threading

import psycopg2
import psycopg2.extras

from cluster import Cluster, query
from server import await_that, expect, expect_text, run_cases

PATIENCE_S = 120
ROWS = 200
CHANGE = re.compile(r"table public\.(\w+): (\w+): (?:old-key: .* new-tuple: )?(.*)")


class Writer(threading.Thread):
    def __init__(self, cluster, node):
        super().__init__(daemon=True)
        self.cluster, self.node, self.acknowledged, self.stops = cluster, node, 0, threading.Event()
        self.start()

    def run(self):
        while not self.stops.wait(0.05):
            with contextlib.suppress(psycopg2.Error), contextlib.closing(self.cluster.connect(self.node)) as db:
                while not self.stops.wait(0.05):
                    a, b = random.sample(range(ROWS), 2)
                    self.acknowledged = query(db, f"""
                        UPDATE flock x SET u = y.u, v = x.v + 1 FROM flock y WHERE (x.id, y.id) IN (({a}, {b}), ({b}, {a}));
                        UPDATE ticket SET n = n + 1 WHERE id = {self.node} RETURNING n""")[0][0]


class Consumer:
    def __init__(self, cluster, db):
        self.cluster, self.position, self.turn = cluster, 0, 0
        self.rows = {"flock": {}, "ticket": {}}
        for table, sql in ("flock", "SELECT id, u, v FROM flock"), ("ticket", "TABLE ticket"):
            self.rows[table] = {row[0]: row for row in query(db, sql)}

    def apply(self, data):
        table, kind, columns = CHANGE.fullmatch(data).groups()
        rows, row = self.rows[table], tuple(int(value) for value in re.findall(r"\b(?:id|u|v|n)\[\w+\]:(\d+)", columns))
        old = rows.pop(row[0], None)
        expect((old is None) == (kind == "INSERT"), f"{data}, but the copy has {old}")
        expect(kind != "UPDATE" or row[-1] == old[-1] + 1, f"{data} follows {old}")
        if kind != "DELETE":
            expect(table != "flock" or all(row[1] != other[1] for other in rows.values()), f"{data}: its unique value is taken")
            rows[row[0]] = row

    def poll(self):
        """Like any consumer, it passes over what comes again because a confirmation was lost."""
        self.turn += 1
        with contextlib.suppress(psycopg2.OperationalError), contextlib.closing(self.cluster.connect(1 + self.turn % 3)) as db:
            pending = []
            for lsn, data in query(db, "SELECT lsn - '0/0', data FROM pg_logical_slot_peek_changes('feed', NULL, NULL)"):
                pending = [*pending, data] if data.startswith("table") else pending if data.startswith("COMMIT") else []
                if data.startswith("COMMIT") and lsn > self.position:
                    for change in pending:
                        self.apply(change)
                    self.position = lsn
            if self.position:
                query(db, "SELECT pg_replication_slot_advance('feed', '0/0'::pg_lsn + %s)", [self.position])

    def passes(self, writers):
        """Until it has a transaction of each writer that is newer than this call."""
        marks = {w.node: w.acknowledged + 2 for w in writers}
        await_that(lambda: self.poll() or all(self.rows["ticket"][node][1] >= mark for node, mark in marks.items()),
                   lambda: f"the consumer gets from {self.rows['ticket']} to {marks}", PATIENCE_S, interval=0.1)


def shard_of(db, table):
    return query(db, "SELECT min(shard_id) FROM sherd_table_shards WHERE tablename = %s", [table])[0][0]


def shard_command(c, *words):
    await_that(lambda: c.cli("shard", *map(str, words), "-p", str(c.port + 1), check=False).returncode == 0, f"shard {words}", PATIENCE_S)


def splits(c, db):
    shard_command(c, "split", shard_of(db, "flock"), "--at", f"table flock ({ROWS // 2})")


def merges(c, db):
    """The new shard has only a table that nobody writes, since a shard with a journal is not merged away."""
    query(db, "CREATE TABLE tail (id int PRIMARY KEY)")
    left = shard_of(db, "tail")
    shard_command(c, "split", left, "--at", "table tail (0)")
    shard_command(c, "merge", left)


def changes_leader(c, db):
    shard = shard_of(db, "flock")
    shard_command(c, "lead", shard, "--node", 1 + c.shard_leader(shard) % 3)


def moves(c, db):
    c.cli("local", "add", "--dir", c.dir)
    shard = shard_of(db, "flock")
    shard_command(c, "move", shard, "--from", 1, "--to", 4)
    shard_command(c, "lead", shard, "--node", 4)


def reshards(_, db):
    query(db, "ALTER TABLE flock SET (sharding = 'hash', shards = 3)")


def changes_schema(_, db):
    for change in "ALTER u TYPE bigint", "ADD note text DEFAULT 'x'", "DROP note":
        query(db, f"ALTER TABLE flock {change}")
    query(db, "CREATE INDEX CONCURRENTLY ON flock ((v + 1))")


def loses_nodes(c, consumer, writers):
    with contextlib.closing(c.connect(3)) as doomed:
        query(doomed, "SELECT pg_create_logical_replication_slot('brief', 'test_decoding', true)")
        for node in 3, 1, 2:
            c.kill(node)
            consumer.passes([w for w in writers if w.node != node])
            c.start(node)
            consumer.passes(writers)
    with contextlib.closing(c.connect_retry()) as db:
        await_that(lambda: query(db, "SELECT slot_name FROM pg_replication_slots") == [("feed",)], "the temporary slot goes", PATIENCE_S)


def error_of(action):
    try:
        action()
    except psycopg2.Error as e:
        return f"{e.pgcode} {e}"
    return None


def holder_freezes(c, consumer, writers):
    """The slot is taken from a holder whose node does not answer, and that holder's stream ends when its node is back."""
    with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=c.sql_port(4), user="sherd", dbname="sherd",
                                             connection_factory=psycopg2.extras.LogicalReplicationConnection)) as link:
        stream = link.cursor()
        stream.start_replication("feed")
        with contextlib.closing(c.connect()) as db:
            expect_text(error_of(lambda: query(db, "SELECT pg_drop_replication_slot('feed')")), "is active for PID")
        os.kill(c.pid(4), signal.SIGSTOP)
        try:
            consumer.passes(writers)
        finally:
            os.kill(c.pid(4), signal.SIGCONT)
        error = await_that(lambda: error_of(stream.read_message), "the old stream ends", PATIENCE_S)
        expect_text(error, "55006 this session no longer holds")
    consumer.passes(writers)


def ends_equal(c, consumer, writers):
    for w in writers:
        w.stops.set()
        w.join()
    with contextlib.closing(c.connect_retry()) as db:
        await_that(lambda: consumer.poll() or consumer.rows == Consumer(c, db).rows, "the copy equals the tables", PATIENCE_S)
    expect(all(consumer.rows["ticket"][w.node][1] >= w.acknowledged for w in writers), "an acknowledged commit is missing")
    return f"{sum(w.acknowledged for w in writers)} transactions"


def main():
    c = Cluster(4)
    c.nodes = 3  # The ports of the fourth are kept for later.
    with c:
        db = c.connect()
        query(db, "CREATE TABLE flock (id int PRIMARY KEY, u int UNIQUE, v int); CREATE TABLE ticket (id int PRIMARY KEY, n int)")
        query(db, f"INSERT INTO flock SELECT i, i, 0 FROM generate_series(0, {ROWS}) i; INSERT INTO ticket SELECT generate_series(1, 3), 0")
        query(db, "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
        consumer, writers = Consumer(c, db), [Writer(c, node) for node in (1, 2, 3)]
        consumer.passes(writers)
        cases = [(case.__name__, lambda case=case: case(c, db) or consumer.passes(writers))
                 for case in (splits, merges, changes_leader, moves, reshards, changes_schema)]
        cases += [(case.__name__, lambda case=case: case(c, consumer, writers)) for case in (loses_nodes, holder_freezes, ends_equal)]
        return run_cases(cases)


if __name__ == "__main__":
    sys.exit(main())
