#!/usr/bin/python3
"""A block at a node that does not lead saves calls (rules W8 and W9), and gets the answers that it would get at the leader."""
import concurrent.futures
import itertools
import re
import sys
import urllib.request

import psycopg2

from cluster import Cluster, query
from server import await_that, expect, run_cases

TABLES = """DROP TABLE IF EXISTS t, journal, other;
    CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v < 50), s text, twice int GENERATED ALWAYS AS (2 * v) STORED);
    INSERT INTO t VALUES (1, 0, 'a'), (2, 0, 'b');
    CREATE TABLE journal (n int, u int UNIQUE); CREATE INDEX ON journal (n); INSERT INTO journal VALUES (0, 0)"""
CHANGE, READ, LINE = "UPDATE t SET v = v + 1 WHERE id = 1", "SELECT * FROM t WHERE id = 1", "INSERT INTO journal VALUES (1)"
AFTER_CHANGE = [
    "SELECT v + 1, upper(s), now() > '2000-01-01' FROM t WHERE id = 1; SELECT FROM t WHERE id = 1; SELECT v FROM t WHERE id = 2",
    f"{READ} AND v = 0; {READ} AND s = 'a' ORDER BY v LIMIT 1; {READ} LIMIT 0; {READ} FOR UPDATE",
    "SELECT count(*), max(v) FROM t WHERE id = 1; SELECT 1 / (v - 1) FROM t WHERE id = 1",
    "DELETE FROM t WHERE id = 1", "UPDATE t SET v = 7", "UPDATE t SET id = 3 WHERE id = 1", "TRUNCATE t",
    "UPDATE t SET s = repeat('long', 999) WHERE id = 1", "UPDATE t SET v = 9 WHERE id = 1 AND s = 'none'",
    "INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET v = 8",
    f"SAVEPOINT s; {CHANGE}; ROLLBACK TO s", "SAVEPOINT s; UPDATE t SET v = 99 WHERE id = 1; ROLLBACK TO s",
    "ALTER TABLE t ADD d int DEFAULT 5, DROP s", "ALTER TABLE t ALTER s TYPE int USING length(s)"]
AFTER_LINE = [
    "SET lock_timeout = 0", LINE, "SELECT * FROM journal WHERE n = 1", "DELETE FROM journal", "INSERT INTO journal VALUES (2, 0)",
    "ROLLBACK", "SAVEPOINT s; ROLLBACK TO s", f"SAVEPOINT s; {LINE}; ROLLBACK TO s", "SAVEPOINT s; SELECT 1 / 0; ROLLBACK TO s",
    "NOTIFY c", "LOCK journal", "TRUNCATE journal", "ALTER TABLE journal ADD CHECK (n < 1)", "CREATE UNIQUE INDEX ON journal (n)",
    f"ALTER TABLE journal ADD d serial; {LINE}", "CREATE TABLE other AS TABLE journal"]


def answers(conn, script):
    query(conn, TABLES)
    got = []
    for sql in f"{script}; COMMIT; TABLE t ORDER BY 1; TABLE journal ORDER BY 1".split("; "):
        try:
            got.append(query(conn, sql))
        except psycopg2.Error as e:
            got.append(e.pgcode)
    return got


def same_answers(near, far):
    levels = itertools.cycle(("SERIALIZABLE", "READ COMMITTED", "REPEATABLE READ"))
    for rest in [f"{x}; {READ}" for x in AFTER_CHANGE] + [f"{LINE}; {x}" for x in AFTER_LINE]:
        script = f"BEGIN ISOLATION LEVEL {next(levels)}; {CHANGE}; {rest}"
        wanted, got = answers(near, script), answers(far, script)
        expect(got == wanted, f"{script}: {got}, but {wanted} at the leader")


def two_calls(far):
    def calls():
        with urllib.request.urlopen(f"http://127.0.0.1:{far.info.port + 3}/metrics", timeout=30) as r:
            return int(re.search(r'sherd_rpc_calls_total{side="out"} (\d+)', r.read().decode())[1])

    def cost(*statements):
        """The least of some tries, since the node makes calls of its own."""
        query(far, "UPDATE t SET v = 0")
        counts = []
        for _ in range(10):
            before = calls()
            for sql in ("BEGIN", *statements, "COMMIT"):
                query(far, sql)
            counts.append(calls() - before)
        return min(counts)

    query(far, TABLES)
    # Until a heartbeat gives a new node its catalog lease, each statement also calls the metadata leader.
    await_that(lambda: cost(CHANGE, READ, LINE) == 2, "only the update and the commit make calls", 60)


def splits(c, near, far):
    """A split cuts the journal off from the shard that has the transaction's other write."""
    port = str(c.sql_port(1) + 1)

    def split(table):
        (shard,), = query(near, "SELECT shard_id FROM sherd_table_shards WHERE tablename = %s", (table,))
        c.cli("shard", "split", str(shard), "--at", f"table {table}_till (100)", "-p", port)

    def prepare(name):
        query(near, f"CREATE TABLE {name}_till (id int PRIMARY KEY); CREATE TABLE {name} (n int); INSERT INTO {name} VALUES (0)")
        (shard,), = query(near, "SELECT shard_id FROM sherd_table_shards WHERE tablename = %s", (name,))
        c.cli("shard", "lead", str(shard), "--node", "1", "-p", port)
        query(far, f"TABLE {name}")
        query(far, "BEGIN ISOLATION LEVEL READ COMMITTED")
        query(far, f"INSERT INTO {name}_till VALUES (1)")

    prepare("replayed")
    query(far, "SELECT count(*) FROM t")
    query(far, "INSERT INTO replayed VALUES (1)")
    query(near, "INSERT INTO t VALUES (3, 0)")
    split("replayed")
    expect(query(far, "SELECT count(*) FROM replayed") == [(2,)], "the row is missing after the replay")
    query(far, "COMMIT")

    prepare("locked")
    query(far, "LOCK TABLE locked_till")
    query(far, "INSERT INTO locked VALUES (1)")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        done = pool.submit(split, "locked")
        concurrent.futures.wait([done], 1)  # It has to wait for the transaction.
        query(far, "COMMIT")
        done.result()
    expect(query(near, "SELECT count(*) FROM locked") == [(2,)], "the row is missing")


def main():
    with Cluster() as c:
        c.cli("shard", "lead", "2", "--node", "1", "-p", str(c.sql_port(1) + 1))
        near, far = c.connect(1), c.connect(2)
        return run_cases([("the same answers", lambda: same_answers(near, far)), ("no further calls", lambda: two_calls(far)),
                          ("splits", lambda: splits(c, near, far))])


if __name__ == "__main__":
    sys.exit(main())
