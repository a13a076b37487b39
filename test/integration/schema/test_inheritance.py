#!/usr/bin/python3
"""Table inheritance where queries/inheritance.sql cannot see it: notices and psql beside PostgreSQL 15, other sessions and
nodes, large writes. Needs root: PostgreSQL runs as user postgres.     test_inheritance.py [CASE...]"""
import sys

import psycopg2

from cluster import Cluster, query
from postgres import Postgres, expect_as_postgres
from server import Failed, await_that, expect, run_cases
from schema.test_schema_dump import run
from wire import Wire, fields

MERGES = ["CREATE TABLE a (x int CONSTRAINT k CHECK (x > 0), y text DEFAULT 'y')", "CREATE TABLE b (y text, z int)",
          "CREATE TABLE c (x int, z int, CONSTRAINT k CHECK (x > 0)) INHERITS (a, b)", "CREATE TABLE d (own int) INHERITS (c)",
          "ALTER TABLE a ADD z int", "ALTER TABLE d ADD CONSTRAINT k CHECK (x > 0)", "CREATE TABLE e () INHERITS (d)", "DROP TABLE d",
          "DROP TABLE d CASCADE"]


def same(ours, theirs):
    expect(ours == theirs, f"\n{ours}\ninstead of\n{theirs}")


def refused(conn, sql, sqlstate):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return same(e.pgcode, sqlstate)
    raise Failed(f"not refused: {sql}")


def told(port):
    w = Wire(port)
    said = [(fields(body)["M"], fields(body).get("D")) for sql in MERGES for kind, body in w.query(sql) if kind in (b"N", b"E")]
    w.close()
    return said, run("psql", port, "sherd", "sherd", "\\d a\n\\d+ b\n\\d c\n", "-X")


def notices_and_psql(c):
    with Postgres() as pg:
        expect_as_postgres(told(c.port), told(pg.port))


def plans_at_another_node(c):
    here, there = c.connect(1), c.connect(2)
    query(here, "CREATE TABLE top (id int PRIMARY KEY, n int); INSERT INTO top VALUES (1, 0)")
    steps = [("SELECT", 1), ("CREATE TABLE mid () INHERITS (top); INSERT INTO mid VALUES (1, 0)", 2),
             ("CREATE TABLE low (id int NOT NULL, t text, n int); INSERT INTO low VALUES (1); ALTER TABLE low INHERIT mid", 3),
             ("ALTER TABLE mid NO INHERIT top", 1), ("ALTER TABLE mid INHERIT top", 3), ("DROP TABLE mid CASCADE", 1)]
    for sql in ("SELECT id FROM top WHERE id = 1", "UPDATE top SET n = n + 1 WHERE id = 1 RETURNING id"):
        for change, rows in steps:
            query(here, change)
            same((change, len(query(there, sql))), (change, rows))


def temporary_heirs(c):
    mine, other = c.connect(1), c.connect(1)
    query(mine, "CREATE TABLE log (n int); CREATE TEMP TABLE draft () INHERITS (log); INSERT INTO draft VALUES (1)")
    for conn, rows in ((mine, [(1,)]), (other, []), (mine, [(1,)])):
        same(query(conn, "TABLE log"), rows)
    query(other, "DELETE FROM log; TRUNCATE log")
    refused(other, "ALTER TABLE log ADD m int", "0A000")
    same(query(mine, "TABLE log"), [(1,)])
    mine.close()
    await_that(lambda: not query(other, "SELECT 1 FROM pg_inherits WHERE inhparent = 'log'::regclass"), "the heir goes with its session")
    query(other, "ALTER TABLE log ADD m int")


def large_writes(c):
    """More rows than a statement keeps in memory, in heirs with keys of their own."""
    conn = c.connect(1)
    query(conn, """CREATE TABLE whole (n int);
                   CREATE TABLE keyed (k text PRIMARY KEY, u int UNIQUE) INHERITS (whole) WITH (sharding = 'hash', shards = 2);
                   CREATE TABLE loose (u int, k text) INHERITS (whole)""")
    for table in ("keyed", "loose"):
        query(conn, f"INSERT INTO {table} (n, k, u) SELECT g, g, -g FROM generate_series(1, 6000) g")
    query(conn, "UPDATE whole SET n = n + 1")
    query(conn, "UPDATE whole w SET n = w.n + 1 FROM loose l WHERE l.n = w.n")
    for table in ("keyed", "loose"):
        same(query(conn, f"SELECT count(*) FROM {table} WHERE n = k::int + 2 AND u = -k::int"), [(6000,)])
    query(conn, "DELETE FROM whole WHERE n > 3")
    same(query(conn, "SELECT (SELECT count(*) FROM whole), (SELECT count(*) FROM keyed WHERE u < 0)"), [(2, 1)])


def refusals(c):
    conn = c.connect(1)
    query(conn, "CREATE TABLE p (a int, CHECK (p IS NOT NULL)); CREATE TABLE q (a int); CREATE TABLE r (g int) INHERITS (q)")
    refused(conn, "CREATE TABLE s () INHERITS (p)", "0A000")
    refused(conn, "ALTER TABLE q ADD CHECK (q IS NOT NULL) NOT VALID", "0A000")
    refused(conn, "ALTER TABLE q ADD g int GENERATED ALWAYS AS (a) STORED", "42804")
    refused(conn, "SELECT ctid FROM q", "0A000")


if __name__ == "__main__":
    with Cluster(2) as cluster:
        code = run_cases([(f.__name__, lambda f=f: f(cluster))
                          for f in (notices_and_psql, plans_at_another_node, temporary_heirs, large_writes, refusals)
                          if f.__name__ in sys.argv or len(sys.argv) == 1])
    sys.exit(code)
