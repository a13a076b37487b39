#!/usr/bin/python3
"""TRUNCATE keeps other sessions out of its tables, whatever their size, and sherd.as_of reads behind it within gc_ttl."""
import concurrent.futures
import io
import json
import pathlib
import subprocess
import sys
import time

import psycopg2

from cluster import BIN, query
from server import Server, await_that, run_cases
from transactions.test_replay import check, expect


def session(s, level="read committed"):
    conn = s.connect()
    query(conn, f"SET default_transaction_isolation = '{level}'")
    return conn


def waits_for_commit(s, first, conn, sql):
    """Runs sql, which has to wait for the open transaction of `first`; commits that, and returns the result of sql."""
    watcher = s.connect()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(query, conn, sql)
        await_that(lambda: result.done() or query(watcher, "SELECT 1 FROM sherd_lock_waits"), "a wait")
        check(result.done(), False, f"{sql} ended before the commit")
        query(first, "COMMIT")
        return result.result(60)


def small_tables_are_locked(s):
    a, b = session(s), session(s)
    query(a, "CREATE TABLE parent (id serial PRIMARY KEY); CREATE TABLE child (parent int REFERENCES parent)")
    query(a, "INSERT INTO parent DEFAULT VALUES")
    query(a, "BEGIN; INSERT INTO child VALUES (1)")
    waits_for_commit(s, a, b, "TRUNCATE parent CASCADE")
    check(query(a, "TABLE child"), [], "orphans")
    query(a, "BEGIN; TRUNCATE child; INSERT INTO child VALUES (NULL)")
    waits_for_commit(s, a, b, "BEGIN; TRUNCATE child; INSERT INTO child VALUES (NULL); COMMIT")
    check(query(a, "TABLE child"), [(None,)], "rows of the last refill")
    query(a, "BEGIN; TRUNCATE parent RESTART IDENTITY CASCADE")
    check(waits_for_commit(s, a, b, "INSERT INTO parent DEFAULT VALUES RETURNING id"), [(1,)], "the first number")


def rows_newer_than_the_snapshot(s):
    """At REPEATABLE READ they go too."""
    a, b = session(s, "repeatable read"), session(s)
    query(a, "CREATE TABLE plain (id int PRIMARY KEY); CREATE TABLE home (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2);"
             "CREATE TABLE guest (id int PRIMARY KEY) WITH (colocate_with = 'home')")
    for table in "plain", "guest":
        query(b, f"INSERT INTO {table} VALUES (1)")
        query(a, f"BEGIN; TABLE home; TRUNCATE {table}; COMMIT")
    query(a, "BEGIN; TABLE home")
    query(b, "INSERT INTO plain VALUES (1); INSERT INTO guest VALUES (1)")
    query(a, "TRUNCATE plain, guest")
    check(query(a, "TABLE plain UNION TABLE guest"), [], "rows that came after the snapshot")
    query(a, "ROLLBACK")


QUERIES = ("SELECT count(*), sum(v), min(name) FROM {t}", "SELECT * FROM {t} WHERE id IN (7, 1500)",
           "SELECT id FROM {t} WHERE id > 1000 ORDER BY id DESC LIMIT 3", "SELECT * FROM {t} WHERE v = 3 ORDER BY v, id",
           "SELECT v FROM {t} WHERE v >= 98 ORDER BY v", "SELECT id FROM {t} WHERE tags @> '{{5}}' ORDER BY id",
           "SELECT id FROM {t} WHERE v = 3 AND id > 1000 ORDER BY id", "SELECT id FROM {t} WHERE v = 3 OR id < 4 ORDER BY id",
           "SELECT sum(t.v), count(*) FROM {t}_line l JOIN {t} t ON t.id = l.head", "SELECT count(*) FROM {t}_line",
           "SELECT * FROM {t} WHERE id = 7 AND name > 'n' ORDER BY name", "SELECT id, name FROM {t} ORDER BY id, name LIMIT 3")


def snapshot(conn):
    return query(conn, "SELECT sherd_snapshot()")[0][0]


def fill(conn, table, rows):
    query(conn, f"INSERT INTO {table} SELECT i, (i + {rows}) % 100, 'n' || i, ARRAY[i % 50] FROM generate_series(1, {rows}) i;"
                f"INSERT INTO {table}_line SELECT generate_series(1, 20); ANALYZE {table}, {table}_line")


def answers(conn, table):
    copied = io.StringIO()
    conn.cursor().copy_expert(f"COPY {table} TO STDOUT", copied)
    return [query(conn, sql.format(t=table)) for sql in QUERIES] + [sorted(copied.getvalue().splitlines())]


def past_behind_large_tables(s):
    """Through every kind of index, a join and COPY, behind two TRUNCATEs; the table that refers to it is small."""
    conn, past = s.connect(), s.connect()
    hashed = "WITH (sharding = 'hash', shards = 2)"
    for table, how in (("by_range", ""), ("by_hash", hashed), ("host", hashed), ("by_host", "WITH (colocate_with = 'by_hash')")):
        query(conn, f"CREATE TABLE {table} (id int PRIMARY KEY, v int, name text, tags int[]) {how}; CREATE INDEX ON {table} (v);"
                    f"CREATE INDEX ON {table} USING gin (tags); CREATE TABLE {table}_line (head int REFERENCES {table})")
        if table == "host":
            query(conn, "CREATE TABLE near (id int PRIMARY KEY) WITH (colocate_with = 'host'); INSERT INTO near VALUES (7)")
        query(conn, f"CREATE INDEX ON {table} (id, name)")
        states = []
        for rows, truncate in ((2000, "TRUNCATE {} CASCADE"), (1601, "BEGIN; TRUNCATE {} CASCADE; COMMIT")):
            fill(conn, table, rows)
            states.append((snapshot(conn), answers(conn, table)))
            query(conn, truncate.format(table))
        states.append((snapshot(conn), answers(conn, table)))
        fill(conn, table, 1200)
        for at, wanted in states:
            query(past, f"SET sherd.as_of = '{at}'")
            for sql, got, rows in zip((*QUERIES, "COPY"), answers(past, table), wanted):
                check(got, rows, f"{sql} of {table} as of {at}")
        # A change of the table's form ends that, beside a TRUNCATE or after it.
        query(past, f"SET sherd.as_of = '{snapshot(conn)}'")
        query(conn, f"BEGIN; TRUNCATE {table} CASCADE; ALTER TABLE {table} ADD extra int; COMMIT")
        expect("0A000", lambda: query(past, f"TABLE {table}"))
        query(past, f"SET sherd.as_of = '{states[0][0]}'")
        expect("0A000", lambda: query(past, f"TABLE {table}"))


def await_heartbeat(s):
    """Returns when the metadata group has had a heartbeat since the call."""
    began = time.monotonic()

    def has_come():
        waited_ms = 1000 * (time.monotonic() - began)
        status = subprocess.check_output([f"{BIN}/sherd", "status", "--json", "-p", str(s.ports["grpc"])], timeout=120)
        return json.loads(status)["nodes"][0]["silent_ms"] < waited_ms

    await_that(has_come, "a heartbeat", 120)


def past_ends_with_gc_ttl(_):
    """A reader holds the old rows beyond gc_ttl. After that they are all there or refused, never some of them."""
    with Server(values={"storage.gc_ttl": "2s"}).start() as s:
        conn, past = s.connect(), s.connect()
        query(conn, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 3000)")
        query(conn, "BEGIN ISOLATION LEVEL REPEATABLE READ")  # It holds the snapshot until the reader does.
        query(past, f"SET sherd.as_of = '{snapshot(conn)}'")
        query(past, "BEGIN; SELECT count(*) FROM t")
        query(conn, "COMMIT")
        query(conn, "TRUNCATE t")
        query(conn, "SELECT pg_sleep(3.5)")  # the test is about this time
        check(query(past, "SELECT count(*) FROM t"), [(3000,)], "rows of an open reader")
        query(past, "COMMIT")

        def is_refused():
            await_heartbeat(s)  # The watermark advances only with a heartbeat that finds none of these reads running.
            try:
                check(query(past, "SELECT count(*) FROM t"), [(3000,)], "old rows")
            except psycopg2.errors.SnapshotTooOld:
                return True
            return False

        await_that(is_refused, "the end of the history", 120)


def space_comes_back(_):
    def state_mb():
        try:
            return sum(f.stat().st_size for f in pathlib.Path(s.dir).glob("**/state/*")) / 2**20
        except FileNotFoundError:  # a compaction has just ended
            return state_mb()

    with Server(values={"storage.write_buffer_mb": 1, "storage.gc_ttl": "1s"}).start() as s:
        conn = s.connect()
        query(conn, "CREATE TABLE big AS SELECT sha512(i::text::bytea) || sha512((-i)::text::bytea) FROM generate_series(1, 30000) i")
        full = state_mb()
        check(full > 1, True, "the rows have reached the disk")
        query(conn, "TRUNCATE big")
        await_that(lambda: state_mb() < full * 0.4, "the space of the old rows", 120)


def main():
    with Server().start() as s:
        cases = (small_tables_are_locked, rows_newer_than_the_snapshot, past_behind_large_tables, past_ends_with_gc_ttl, space_comes_back)
        return run_cases([(fn.__name__, lambda fn=fn: fn(s)) for fn in cases])


if __name__ == "__main__":
    sys.exit(main())
