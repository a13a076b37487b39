#!/usr/bin/python3
"""TRUNCATE keeps other sessions out of its tables, whatever their size."""
import concurrent.futures
import sys

from cluster import query
from server import Server, await_that, run_cases
from test_replay import check, expect

LOCK_NOT_AVAILABLE = "55P03"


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
    """At REPEATABLE READ they go too; where they can only be deleted one by one, that is a conflict."""
    a, b = session(s, "repeatable read"), session(s)
    query(a, "CREATE TABLE plain (id int PRIMARY KEY); CREATE TABLE home (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2);"
             "CREATE TABLE guest (id int PRIMARY KEY) WITH (colocate_with = 'home')")
    for table in "plain", "guest":
        query(b, f"INSERT INTO {table} VALUES (1)")
        query(a, f"BEGIN; TABLE home; TRUNCATE {table}; COMMIT")
    query(a, "BEGIN; TABLE home")
    query(b, "INSERT INTO plain VALUES (1); INSERT INTO guest VALUES (1)")
    query(a, "TRUNCATE plain; SAVEPOINT s")
    check(query(a, "TABLE plain"), [], "rows that came after the snapshot")
    expect("40001", lambda: query(a, "TRUNCATE guest"))
    query(a, "ROLLBACK")


def main():
    with Server().start() as s:
        cases = (small_tables_are_locked, rows_newer_than_the_snapshot)
        return run_cases([(fn.__name__, lambda fn=fn: fn(s)) for fn in cases])


if __name__ == "__main__":
    sys.exit(main())
