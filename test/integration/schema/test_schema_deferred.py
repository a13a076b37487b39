#!/usr/bin/python3
"""Deferred constraints between sessions of three nodes, and in transactions that are run again. What one session alone sees
is beside PostgreSQL in test_schema_beside_pg.py.     (SHERD_BIN names the directory of the binaries)"""
import sys
import threading

from cluster import Cluster, query
from schema.test_schema import check, failures, state_of

LEVELS = ("SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED")


def at_once(*statements):
    """SQLSTATEs of statements that run side by side: (connection, text)."""
    states = [None] * len(statements)

    def run(i, conn, sql):
        states[i] = state_of(lambda: query(conn, sql))
    threads = [threading.Thread(target=run, args=(i, *s)) for i, s in enumerate(statements)]
    for t in threads:
        t.start()
    for t in threads:
        t.join(60)
        check("a commit ends", not t.is_alive())
    return states


def parents(a, b, level, has_index):
    """A row that refers to a key, and the end of that key, by two transactions: never both."""
    query(a, "TRUNCATE p, c")
    query(a, "INSERT INTO p VALUES (1), (2)")
    query(a, "CREATE INDEX ci ON c (a)" if has_index else "DROP INDEX IF EXISTS ci")
    for conn in (a, b):
        query(conn, f"BEGIN ISOLATION LEVEL {level}")
    query(a, "INSERT INTO c VALUES (1, 1)")
    query(b, "DELETE FROM p WHERE a = 1")
    states = at_once((a, "COMMIT"), (b, "COMMIT"))
    check(f"one of them fails ({level}, index {has_index})", states in (["23503", None], [None, "23503"]), str(states))
    left = query(a, "SELECT (SELECT count(*) FROM c), (SELECT count(*) FROM p)")
    check("the other one stands", left == ([(0, 1)] if states[0] else [(1, 2)]), f"{states} {left}")


def keys(a, b, level):
    """Two rows with the same key, by two transactions: one of them stays."""
    query(a, "DELETE FROM u")
    for n, conn in enumerate((a, b)):
        query(conn, f"BEGIN ISOLATION LEVEL {level}")
        query(conn, f"INSERT INTO u VALUES ({n}, 7)")
    states = at_once((a, "COMMIT"), (b, "COMMIT"))
    check(f"one of them fails ({level})", sorted(states, key=str) in (["23505", None], ["40001", None]), str(states))
    check("one row", query(a, "SELECT k FROM u") == [(7,)])


def replayed(a, b):
    """SET CONSTRAINTS and savepoints mean the same when the transaction is run again."""
    query(a, "TRUNCATE p, c")
    query(a, "INSERT INTO p VALUES (1)")
    query(a, "BEGIN")
    query(a, "INSERT INTO c VALUES (2, 2)")  # its parent comes later
    query(a, "INSERT INTO p VALUES (2)")
    query(a, "SET CONSTRAINTS ALL IMMEDIATE")
    query(a, "SAVEPOINT s")
    query(a, "SET CONSTRAINTS ALL DEFERRED")
    query(a, "INSERT INTO c VALUES (5, 5)")
    query(a, "ROLLBACK TO s")
    check("it is IMMEDIATE again", state_of(lambda: query(a, "INSERT INTO c VALUES (6, 6)")) == "23503")
    query(a, "ROLLBACK TO s")
    check("before", query(a, "SELECT v FROM n") == [(0,)])
    query(b, "UPDATE n SET v = v")  # from here on it has to be run again
    query(a, "UPDATE n SET v = v + 1")
    check("still", state_of(lambda: query(a, "SAVEPOINT t; INSERT INTO c VALUES (6, 6)")) == "23503")
    query(a, "ROLLBACK TO t")
    check("it commits", state_of(lambda: query(a, "COMMIT")) is None)
    check("with its rows", query(b, "SELECT id, (SELECT v FROM n) FROM c") == [(2, 1)])


def main():
    with Cluster() as c:
        a, b = c.connect(1), c.connect(2)
        query(a, "CREATE TABLE p (a int PRIMARY KEY)")
        query(a, "CREATE TABLE c (id int PRIMARY KEY, a int REFERENCES p DEFERRABLE INITIALLY DEFERRED)")
        query(a, "CREATE TABLE u (id int PRIMARY KEY, k int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        query(a, "CREATE TABLE n (v int)")
        query(a, "INSERT INTO n VALUES (0)")
        for level in LEVELS:
            parents(a, b, level, False)
            parents(a, b, level, True)
            keys(a, b, level)
        replayed(a, b)
    print(f"{len(failures)} failed" if failures else "ok")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
