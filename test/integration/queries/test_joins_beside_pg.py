#!/usr/bin/python3
"""Joins that are reduced by their keys or run in the shards, and remembered sub-selects, beside PostgreSQL 15.
Needs root: PostgreSQL runs as user postgres.

    test_joins_beside_pg.py [QUERIES [SEED]]"""
import collections
import random
import re
import sys

import psycopg2

from cluster import Cluster
from postgres import Postgres, expect_as_postgres
from limits.test_survival import run, sqlstate

COLUMNS = "k int, n int, v bigint, t varchar, c char(6), d numeric"
# name: the rest of its definition, values of k, rows for each
TABLES = {
    "head": ("PRIMARY KEY (k)) WITH (sharding = 'hash', shards = 2)", 600, 1),
    "line": ("PRIMARY KEY (k, n)) WITH (colocate_with = 'head')", 700, 4),
    "note": ("PRIMARY KEY (k, n)) WITH (colocate_with = 'head')", 300, 2),
    "plain": ("PRIMARY KEY (k, n), UNIQUE (v, k, n))", 800, 2),
    "parted": ("PRIMARY KEY (k, n)) PARTITION BY LIST (n); CREATE TABLE p1 PARTITION OF parted FOR VALUES IN (1);"
               "CREATE TABLE p2 PARTITION OF parted DEFAULT", 500, 2),
}
FILTERS = ["true"] * 4 + ["@.k = 12", "@.k < 90", "@.k IN (3, 7, 40)", "@.n = 1", "@.d > 5", "@.d = 1", "@.t LIKE '%1%2'",
                          "@.v IS NULL", "@.v % 50 = 1"]
TIES = ["@.k = #.k"] * 6 + ["@.k = #.k AND @.n = #.n", "@.k = #.k AND @.d < #.d", "@.k = #.k AND @.n = 2", "@.v = #.v",
                            "@.k = #.v", "@.t = #.t", "@.c = #.c", "@.k = #.k AND @.t = #.t"]
SOURCES = ["@"] * 12 + [
    "(SELECT * FROM @ ORDER BY k, n LIMIT 400)", "(SELECT * FROM @ UNION SELECT * FROM note)",
    "(SELECT * FROM @ EXCEPT SELECT * FROM note)", "(SELECT k, n, coalesce(v, 3) v, t, c, d FROM @)",
    "(SELECT k, count(*) n, min(v) v, max(t) t, max(c) c, sum(d) d FROM @ GROUP BY k)",
    "(SELECT k, n, row_number() OVER (ORDER BY n, k) v, t, c, d FROM @)"]
RESULTS = ["SELECT a.k, @.t, @.d FROM #", "SELECT count(*) FROM #", "SELECT @.n, count(a.v), sum(a.d * @.d) FROM # GROUP BY 1",
           "SELECT a.v, @.c FROM # ORDER BY 1, 2 LIMIT 7", "SELECT count(*) FROM (SELECT @.d FROM # LIMIT 30) q",
           "SELECT i, (SELECT sum(a.d) FROM # AND @.n = m) FROM (VALUES (1, 1), (2, 2), (3, 1), (4, NULL)) o (i, m)"]
JOINED = "head a JOIN line b USING (k)"
FIXED = [
    # Too large for a page of the shard: the router takes over.
    "SELECT count(*), sum(length(x)) FROM (SELECT repeat(a.t, 2700) || b.n x FROM head a JOIN line b USING (k) GROUP BY 1) q",
    "SELECT x, (SELECT x::text || count(*) FROM note WHERE d < x) FROM (VALUES (1.0), (1.00), (1.0), (NULL)) o (x)",
    "SELECT count(DISTINCT (SELECT random() + n)) FROM note",
    "CREATE SEQUENCE s; SELECT count(*) FROM (SELECT k, nextval('s') FROM plain) a JOIN note b USING (k); SELECT currval('s')",
    f"BEGIN; DELETE FROM line WHERE n = 2; INSERT INTO line VALUES (5, 9); SELECT k, b.n FROM {JOINED}",
    f"DECLARE c CURSOR FOR SELECT 1 FROM {JOINED}; MOVE 5 c; DELETE FROM line WHERE n = 1; FETCH ALL c", "ROLLBACK",
    # The router takes over after the first page.
    "BEGIN; INSERT INTO head (k, t) VALUES (693, repeat('x', 3000000));"
    "SELECT k, b.n, length(a.t) FROM line b LEFT JOIN head a USING (k)", "ROLLBACK",
]


def connect(port):
    conn = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd")
    conn.autocommit = True
    return conn


def fill(conn, is_sherd):
    for salt, (name, (rest, keys, each)) in enumerate(TABLES.items()):
        run(conn, f"CREATE TABLE {name} ({COLUMNS}, {rest if is_sherd else re.sub(' WITH .*', '', rest)}")
        run(conn, f"""INSERT INTO {name}
            SELECT k - 5, n, CASE WHEN x % 9 > 0 THEN x * (1 + x / 990 * 1e12) END, nullif(x, 4), x, x % 40 * 0.25
            FROM generate_series(1, {keys}) k, generate_series(1, {each}) n, LATERAL (SELECT (k * 37 + n * 11) % 997 x) q
            WHERE (k + {salt}) % 7 > 0""")
        run(conn, f"ANALYZE {name}")


def random_query(r):
    def source(alias):
        return f"{r.choice(SOURCES).replace('@', r.choice([*TABLES, 'head', 'line', 'note']))} {alias}"

    visible, tables, where = ["a"], source("a"), r.choice(FILTERS).replace("@", "a")
    for alias in "bcd"[:r.randint(1, 3)]:
        on = f"{r.choice(TIES)} AND {r.choice(FILTERS)}".replace("@", alias).replace("#", r.choice(visible))
        kind = r.choice(["INNER"] * 4 + ["LEFT", "LEFT", "RIGHT", "FULL", "EXISTS", "NOT EXISTS"])
        if kind.endswith("EXISTS"):
            where += f" AND {kind} (SELECT FROM {source(alias)} WHERE {on})"
        else:
            tables += f" {kind} JOIN {source(alias)} ON {on}"
            visible.append(alias)
    return r.choice(RESULTS).replace("@", r.choice(visible)).replace("#", f"{tables} WHERE {where}")


def answer(conn, sql):
    rows = run(conn, sql)
    return collections.Counter(map(repr, rows)) if isinstance(rows, list) else rows


def plans_show_it(conn):
    for sql, text in {
        f"SELECT sum(a.d + b.d) FROM {JOINED}": r"Shard Join \(Inner\).* rows=2 loops",
        FIXED[0]: "Shard Join",
        "SELECT a.d FROM line a JOIN note b USING (t) WHERE b.k = 12": r"on line .* rows=\d\d? loops[^>]*Reduced by Join Keys",
        FIXED[1]: "Remembered Answers: 1",
    }.items():
        plan = "\n".join(line for line, in run(conn, "EXPLAIN ANALYZE " + sql))
        assert re.search(text, plan), plan


def inner_reads_are_validated(one, other):
    """Write skew: each misses the row that the other adds to the inner side."""
    for n, conn in enumerate((one, other)):
        run(conn, "BEGIN ISOLATION LEVEL SERIALIZABLE")
        run(conn, f"SELECT sum(a.d + b.d) FROM {JOINED}; INSERT INTO line (k, n, d) VALUES (12, {20 + n}, 1)")
    states = [sqlstate(conn, "COMMIT") for conn in (one, other)]
    assert states == ["00000", "40001"], states


def main(count=150, seed=1):
    with Cluster(1) as cluster, Postgres(["jit = off"]) as pg:
        ours, theirs = connect(cluster.port), connect(pg.port)
        fill(ours, True)
        fill(theirs, False)
        r = random.Random(seed)
        for sql in FIXED + [random_query(r) for _ in range(count)]:
            try:
                expect_as_postgres(answer(ours, sql), answer(theirs, sql), sql)
            except psycopg2.Error as e:
                raise AssertionError(sql) from e
        plans_show_it(ours)
        inner_reads_are_validated(ours, connect(cluster.port))


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
