#!/usr/bin/python3
"""Clients without a retry loop at the default isolation level: conflicts become waits, only the columns that were read are
validated, and a 40001 says what has happened (docs/using/transactions.md).

    test_contention.py [CASE...]         the cases on three nodes
    test_contention.py rates [SECONDS]   prints the share of failures for several kinds of transaction
"""
import io
import random
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait

import psycopg2

from cluster import Cluster, query
from server import await_that

POOL = ThreadPoolExecutor(16)
HOLDER_S = 2  # A silent client's reservation ends after it has been waited for so long (PATIENCE_MS).


def error_of(conn, sql):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return e
    raise AssertionError(f"no error from: {sql}")


def pid_of(conn):
    return query(conn, "SELECT pg_backend_pid()")[0][0]


def start_waiting(control, conn, holder_pid, sql):
    """Starts the statement and returns its future once it waits for the holder, or has outlasted the holder's reservation."""
    pid, begin = pid_of(conn), time.monotonic()
    future = POOL.submit(query, conn, sql)
    while not query(control, "SELECT pg_isolation_test_session_is_blocked(%s, %s)", (pid, [holder_pid]))[0][0]:
        if future.done():
            assert time.monotonic() - begin >= HOLDER_S, f"did not wait: {sql}: {future.result()}"
            break
    return future


def lose_update(loser, winner, read, write):
    query(loser, "BEGIN")
    query(loser, read)
    query(winner, write)
    error = error_of(loser, write)
    query(loser, "ROLLBACK")
    assert error.pgcode == "40001", error
    return error


def explained(c):
    one, two = c.connect(1), c.connect(2)
    query(one, "CREATE TABLE team (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    query(one, "CREATE TABLE seat (team int, name text, n int, PRIMARY KEY (team, name)) WITH (colocate_with = 'team')")
    query(one, "INSERT INTO seat VALUES (7, 'ann', 0)")
    await_that(lambda: not query(one, "TABLE sherd_jobs"), "the buckets have their shards", 120)  # A split forgets who wrote.
    query(one, "BEGIN ISOLATION LEVEL SERIALIZABLE")
    query(one, "SELECT n FROM seat WHERE team = 7 AND name = 'ann'")
    query(two, "BEGIN")
    query(two, "UPDATE seat SET n = 1")
    winner = query(two, "SELECT sherd_transaction_id()")[0][0]
    query(two, "COMMIT")
    query(one, "INSERT INTO team VALUES (1)")
    diag = error_of(one, "COMMIT").diag
    assert diag.message_detail == (f"Transaction {winner} of node 2 wrote key (team, name)=(7, ann) of table \"seat\" "
                                   "after this transaction had read or looked for it."), diag.message_detail
    assert diag.table_name == "seat" and "FOR UPDATE" in diag.message_hint and "READ COMMITTED" in diag.message_hint

    query(one, "SET default_transaction_isolation = 'repeatable read'")
    for write in ("UPDATE seat SET n = n + 1", "UPDATE seat SET n = n + 1 WHERE random() < 2"):
        detail = lose_update(one, two, "SELECT n FROM seat", write).diag.message_detail
        assert re.search(r"of node 2 wrote key \(team, name\)=\(7, ann\) .* taken its snapshot", detail), detail

    query(two, "CREATE ROLE clerk; GRANT SELECT (n), UPDATE ON seat TO clerk")
    query(one, "SET ROLE clerk")
    detail = lose_update(one, two, "SELECT n FROM seat", "UPDATE seat SET n = n + 1").diag.message_detail
    assert "wrote a row of table \"seat\"" in detail and "ann" not in detail, detail


def columns(c):
    """Without retries, so that only the validation decides."""
    one, two = c.connect(1), c.connect(2)
    query(one, "CREATE TABLE shop (id int PRIMARY KEY, name text UNIQUE, tax int, total int); CREATE TABLE sale (tax int)")
    query(one, "INSERT INTO shop VALUES (1, 'a', 5, 0), (2, 'b', NULL, 0); ALTER TABLE shop ADD late int DEFAULT 3")
    query(one, "SET sherd.auto_retry = off")
    for read, write, conflicts in (
            ("late FROM shop WHERE id = 1", "UPDATE shop SET late = NULL WHERE id = 1", True),
            ("tax FROM shop WHERE id = 1", "UPDATE shop SET total = total + 1", False),
            ("tax FROM shop WHERE name = 'a'", "UPDATE shop SET total = total + 1", False),
            ("sum(tax) FROM shop", "UPDATE shop SET total = total + 1", False),
            ("count(*) FROM shop", "UPDATE shop SET tax = tax + 1", False),
            ("tax FROM shop WHERE id = 1", "UPDATE shop SET tax = tax + 1", True),
            ("tax FROM shop WHERE id = 2", "UPDATE shop SET tax = 0", True),
            ("tax FROM shop WHERE total > 99", "UPDATE shop SET total = 100", True),
            ("tax FROM shop WHERE name = 'a'", "UPDATE shop SET name = 'z' WHERE id = 1", True),
            ("count(*) FROM shop", "INSERT INTO shop VALUES (3)", True),
            ("1 FROM shop WHERE id = 3", "DELETE FROM shop WHERE id = 3", True)):
        query(one, f"BEGIN; SELECT {read}; INSERT INTO sale VALUES (1)")
        query(two, write)
        if conflicts:
            assert error_of(one, "COMMIT").pgcode == "40001", (read, write)
        else:
            query(one, "COMMIT")


def duplicates(c):
    one, two = c.connect(1), c.connect(2)
    query(one, "CREATE TABLE person (id serial PRIMARY KEY, name text UNIQUE)")
    query(one, "SET sherd.reserve_reads = off")
    query(one, "BEGIN; SELECT id FROM person WHERE name = 'ann'")
    query(two, "INSERT INTO person (name) VALUES ('ann')")
    assert error_of(one, "INSERT INTO person (name) VALUES ('ann')").pgcode == "40001"
    query(one, "ROLLBACK")
    # It has not looked for this key: the error is the duplicate, and from then on the row is visible.
    query(one, "BEGIN; SELECT id FROM person WHERE name = 'ann'; SAVEPOINT attempt")
    query(two, "INSERT INTO person (name) VALUES ('bob')")
    assert error_of(one, "INSERT INTO person (name) VALUES ('bob')").pgcode == "23505"
    assert query(one, "ROLLBACK TO attempt; SELECT count(*) FROM person WHERE name = 'bob'") == [(1,)]
    query(one, "COMMIT")


def waits(c):
    one, two, other, control = c.connect(1), c.connect(1), c.connect(2), c.connect(3)
    first = pid_of(one)
    query(one, "CREATE TABLE page (id int PRIMARY KEY, slug text UNIQUE, n int); INSERT INTO page VALUES (1, 'a', 0), (2, 'b', 0)")
    for _ in range(10):  # The statement stops reserving, because its transactions only read.
        query(one, "BEGIN; SELECT n FROM page WHERE slug = 'b'; COMMIT")
    error = lose_update(one, other, "SELECT n FROM page WHERE slug = 'b'", "UPDATE page SET n = n + 1 WHERE id = 2")
    assert "wait by itself" in error.diag.message_hint

    # The second reader waits, and then sees what the first has written although its snapshot was older.
    query(two, "BEGIN; SELECT count(*) FROM page WHERE id = 2")
    query(one, "BEGIN")
    query(one, "SELECT n FROM page WHERE slug = 'a'")
    reader = start_waiting(control, two, first, "SELECT n FROM page WHERE slug = 'a'")
    query(one, "UPDATE page SET n = 10 WHERE id = 1; COMMIT")
    assert reader.result() == [(10,)]
    query(two, "UPDATE page SET n = 11 WHERE id = 1; COMMIT")

    # Writers wait too, on any node, for a row and for an absent key. Other readers and NOWAIT do not.
    for slug, write in (("a", "UPDATE page SET n = n + 1 WHERE id = 1"), ("c", "INSERT INTO page VALUES (3, 'c', 0)")):
        query(one, "BEGIN")
        query(one, f"SELECT n FROM page WHERE slug = '{slug}'")
        query(other, "SELECT FROM page FOR UPDATE NOWAIT")
        query(two, "BEGIN ISOLATION LEVEL SERIALIZABLE")
        query(two, f"SELECT n FROM page WHERE slug = '{slug}'")
        query(two, "COMMIT")
        writer = start_waiting(control, other, first, write)
        query(one, "COMMIT")
        writer.result()

    # A transaction that is idle holds nobody up for long, and one that only reads never fails for it.
    query(one, "BEGIN")
    before = query(one, "SELECT n FROM page WHERE slug = 'a'")
    query(other, "UPDATE page SET n = n + 1")
    assert query(one, "SELECT n FROM page WHERE slug = 'a'") == before
    assert query(one, "SELECT n FROM page WHERE slug = 'b'") == [(1,)]
    query(one, "COMMIT")


def increment(conn, table, rng):
    row = rng.randrange(3)
    n = query(conn, f"SELECT n FROM {table} WHERE id = {row}")[0][0]
    query(conn, f"UPDATE {table} SET n = {n + 1} WHERE id = {row}")


def transfer(conn, table, rng):
    """Reads two rows in either order, which reservations of single keys cannot serve."""
    rows = rng.sample(range(3), 2)
    values = [query(conn, f"SELECT n FROM {table} WHERE id = {row}")[0][0] for row in rows]
    for row, n in sorted(zip(rows, (values[0] - 1, values[1] + 2))):
        query(conn, f"UPDATE {table} SET n = {n} WHERE id = {row}")


def append(conn, table, _):
    last = query(conn, f"SELECT max(id) FROM {table}")[0][0]
    query(conn, f"INSERT INTO {table} VALUES ({last + 1}, 1)")


def run_clients(c, transaction, is_over):
    """Each transaction adds 1 to the table's sum. Returns (time, whether it committed) for each, in order."""
    table = f"{transaction.__name__}_rows"
    query(c.connect(), f"CREATE TABLE {table} (id int PRIMARY KEY, n int) WITH (sharding = 'hash', shards = 2)")
    query(c.connect(), f"INSERT INTO {table} VALUES (0, 0), (1, 0), (2, 0)")
    ends = []

    def client(number):
        conn, rng = c.connect(number % 3 + 1, autocommit=False), random.Random(number)
        while not is_over(ends):
            try:
                transaction(conn, table, rng)
                conn.commit()
                ends.append((time.monotonic(), True))
            except psycopg2.errors.SerializationFailure:
                conn.rollback()
                ends.append((time.monotonic(), False))

    list(POOL.map(client, range(9)))
    assert query(c.connect(), f"SELECT sum(n) FROM {table}") == [(sum(ok for _, ok in ends),)]
    return ends


def learning(c):
    """Without reservations, every second transaction fails."""
    for transaction in (increment, transfer, append):
        def is_over(ends):
            return len(ends) > 1500 or (len(ends) >= 100 and all(ok for _, ok in ends[-100:]))
        ends = run_clients(c, transaction, is_over)
        failed = sum(not ok for _, ok in ends)
        assert len(ends) < 1500, f"{transaction.__name__}: {failed} of {len(ends)} failed"


def protected(c):
    """A transaction that cannot be replayed holds up a split, also of a shard that it has used only before it became so."""
    one, two = c.connect(1), c.connect(2)

    def copy_out():
        with one.cursor() as cur:
            cur.copy_expert("COPY (SELECT 1) TO STDOUT", io.StringIO())

    for table, make_unrepeatable in (("early", copy_out),
                                     ("drawn", lambda: query(one, "UPDATE drawn SET v = ascii(gen_random_uuid()::text) RETURNING v"))):
        query(one, f"CREATE TABLE {table} (id int PRIMARY KEY, v float)")
        query(one, f"BEGIN; INSERT INTO {table} VALUES (1), (9)")
        make_unrepeatable()
        shard = query(two, f"SELECT shard_id FROM sherd_table_shards WHERE tablename = '{table}'")[0][0]
        split = POOL.submit(c.cli, "shard", "split", str(shard), "--at", f"table {table} (5)", "-p", str(c.sql_port(2) + 1))
        assert not wait([split], timeout=1).done, split.result()
        query(one, "COMMIT")
        split.result()
        assert query(two, f"SELECT count(*) FROM {table}") == [(2,)]


def lost_before(c):
    """A workspace that a split has ended is made up for before the transaction does something that rules out a replay."""
    one, two = c.connect(1), c.connect(2)
    for number, last in enumerate(("SELECT pg_advisory_unlock_all()", "CREATE TABLE made_late ()", "DECLARE c SCROLL CURSOR FOR SELECT 1",
                                   "DO $$BEGIN PREPARE once AS SELECT 1; END$$")):
        table = f"lost{number}"
        query(one, f"CREATE TABLE {table} (id int PRIMARY KEY)")
        query(one, f"BEGIN; INSERT INTO {table} VALUES (1), (9)")
        shard = query(two, f"SELECT shard_id FROM sherd_table_shards WHERE tablename = '{table}'")[0][0]
        c.cli("shard", "split", str(shard), "--at", f"table {table} (5)", "-p", str(c.sql_port(2) + 1))
        query(one, last)
        query(one, "COMMIT")
        assert query(two, f"SELECT count(*) FROM {table}") == [(2,)]


def rates(c, seconds):
    for transaction in (increment, transfer, append):
        begin = time.monotonic()
        ends = run_clients(c, transaction, lambda _, end=begin + seconds: time.monotonic() > end)
        late = [ok for at, ok in ends if at > begin + 3]
        print(f"{transaction.__name__}: {sum(not ok for _, ok in ends)} of {len(ends)} failed; "
              f"after the first 3 s, {late.count(False)} of {len(late)}", flush=True)


CASES = (explained, columns, duplicates, waits, learning, protected, lost_before)


def main():
    with Cluster() as c:
        c.cli("shard", "balance", "off", "-p", str(c.port + 1))  # A new leader knows neither reservations nor who wrote a row.
        if sys.argv[1:2] == ["rates"]:
            rates(c, float(sys.argv[2]) if len(sys.argv) > 2 else 20)
        for case in CASES:
            if len(sys.argv) == 1 or case.__name__ in sys.argv:
                begin = time.monotonic()
                case(c)
                print(f"{case.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
