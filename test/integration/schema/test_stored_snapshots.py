#!/usr/bin/python3
"""CREATE TABLE AS and REFRESH at REPEATABLE READ after another session's schema change.

They store the snapshot's rows. They fail if they read data that the change has rewritten, or if it may have moved rows.
Each case also runs after VACUUM FULL has discarded the catalog history, which may make it fail.
"""
import psycopg2

from cluster import Cluster, query

PLAIN = "CREATE TABLE s (k int, v int); INSERT INTO s VALUES (5);"
RANGES = ("CREATE TABLE s (k int, v int) PARTITION BY RANGE (k); CREATE TABLE low PARTITION OF s FOR VALUES FROM (0) TO (5);"
          "CREATE TABLE high PARTITION OF s FOR VALUES FROM (5) TO (10); INSERT INTO s VALUES (1), (5);")
DEFAULT = RANGES + "CREATE TABLE rest PARTITION OF s DEFAULT; INSERT INTO s VALUES (10);"
HEIRS = PLAIN + "CREATE TABLE low () INHERITS (s); CREATE TABLE high () INHERITS (s); INSERT INTO low VALUES (1);"
WRITE, DETACH = "INSERT INTO s VALUES (6); COMMIT;", "ALTER TABLE s DETACH PARTITION low;"
NEXT = "CREATE TABLE next PARTITION OF s FOR VALUES FROM (10) TO (15); INSERT INTO s VALUES (10);"
REPLACE = DETACH + "CREATE TABLE part PARTITION OF s FOR VALUES FROM (0) TO (3); COMMIT; INSERT INTO s TABLE low"
REWRITE = "ALTER TABLE low ADD PRIMARY KEY (k)"
BACKFILL = "ALTER TABLE s ADD w int; UPDATE s SET w = 1"
ALL, HIGH, CONFLICT = "k FROM s", "k FROM s WHERE k >= 5", "40001"
REQUIRE = "UPDATE s SET v = 1; ALTER TABLE s ALTER v SET NOT NULL"
# The tables, the change, the query, and its result.
CASES = [
    (PLAIN, WRITE + "ALTER TABLE s RENAME TO renamed", "k FROM renamed", [5]),
    (PLAIN, WRITE + "ALTER TABLE s RENAME k TO j", "j FROM s", [5]),
    (PLAIN, "ALTER TABLE s ALTER k SET NOT NULL", ALL, [5]),
    (PLAIN, "ALTER TABLE s DROP v, ADD w int; COMMIT; UPDATE s SET w = 1", "w FROM s", [None]),
    (PLAIN, "ALTER TABLE s RENAME v TO u; ALTER TABLE s ADD w text NOT NULL DEFAULT 'a';" + WRITE, "w FROM s", ["a"]),
    (PLAIN, "UPDATE s SET v = 1; COMMIT; ALTER TABLE s RENAME k TO j", "v FROM s", [None]),
    (PLAIN, BACKFILL, ALL, [5]),
    (PLAIN, BACKFILL, "w FROM s", CONFLICT),
    (PLAIN, BACKFILL + "; COMMIT; ALTER TABLE s DROP v", "s::text FROM s", CONFLICT),
    (PLAIN, "ALTER TABLE s ADD w int DEFAULT 1; UPDATE s SET w = NULL", "w FROM s", CONFLICT),
    (PLAIN, REQUIRE, ALL + " WHERE v IS NULL", [5]),
    (PLAIN + "CREATE INDEX ON s (v)", REQUIRE, "v FROM s", [None]),
    (PLAIN + "INSERT INTO s VALUES (6, 0); CREATE INDEX ON s (v)", REQUIRE, "v FROM s ORDER BY v NULLS FIRST LIMIT 1", [None]),
    (RANGES, REQUIRE, ALL + " WHERE v IS NULL", [1, 5]),
    (PLAIN, "CREATE MATERIALIZED VIEW m AS TABLE s", "k FROM m", CONFLICT),
    (PLAIN, "ALTER TABLE s ALTER v TYPE text USING 'x'", "v FROM s", CONFLICT),
    (PLAIN, "DELETE FROM s; COMMIT; ALTER TABLE s ALTER k TYPE text;" + WRITE, "k::text FROM s", CONFLICT),
    (PLAIN, "TRUNCATE s;" + WRITE, ALL, [5]),
    ("CREATE TABLE s AS SELECT 5 AS k, cidr '10/8' AS c;", "ALTER TABLE s ALTER c TYPE inet", ALL, [5]),
    (PLAIN, "CREATE TABLE n (k int); COMMIT; INSERT INTO n VALUES (1)", ALL + " UNION TABLE n", [5]),
    (PLAIN, "CREATE TABLE n (j int); COMMIT; INSERT INTO n VALUES (5); COMMIT; DROP TABLE s; ALTER TABLE n RENAME TO s",
     "count(*) FROM s", CONFLICT),
    (PLAIN, "DROP TABLE s;" + RANGES, "count(*) FROM s", CONFLICT),
    (RANGES, WRITE + DETACH, HIGH, [5]),
    (RANGES, WRITE + "DROP TABLE low", "max(k) FROM s", [5]),
    (RANGES, "DROP TABLE low", ALL, [5]),
    (RANGES, NEXT + "DROP TABLE low", HIGH, CONFLICT),
    (RANGES, "CREATE TABLE n AS SELECT 10 AS k, 0 AS v; COMMIT; ALTER TABLE s ATTACH PARTITION n DEFAULT", ALL, [1, 5]),
    (RANGES, REPLACE, HIGH, CONFLICT),
    (RANGES, REPLACE, ALL, CONFLICT),
    (RANGES + "CREATE TABLE n AS SELECT 2 AS k, 0 AS v",
     DETACH + "INSERT INTO n TABLE low; ALTER TABLE s ATTACH PARTITION n FOR VALUES FROM (0) TO (5)", ALL, CONFLICT),
    (RANGES, REWRITE, HIGH, [5]),
    (RANGES, REWRITE, "count(*) FROM low", CONFLICT),
    (RANGES, BACKFILL, "w FROM s", CONFLICT),
    (RANGES, BACKFILL, "w FROM low", CONFLICT),
    (DEFAULT, WRITE + "DROP TABLE low", HIGH, [5, 10]),
    (DEFAULT, WRITE + "DROP TABLE rest", ALL + " WHERE k < 10", [1, 5]),
    (DEFAULT, DETACH + "INSERT INTO s TABLE low", ALL, CONFLICT),
    (DEFAULT, "DROP TABLE rest;" + NEXT, ALL, CONFLICT),
    (DEFAULT, "DELETE FROM rest;" + NEXT, ALL, [1, 5, 10]),
    (HEIRS, "DROP TABLE low", HIGH, [5]),
    (HEIRS, "CREATE TABLE n () INHERITS (s)", ALL, [1, 5]),
    (HEIRS, "INSERT INTO high TABLE low; DROP TABLE low", ALL, CONFLICT),
    (HEIRS, "INSERT INTO s TABLE low; DROP TABLE low, high", ALL, CONFLICT),
    (HEIRS + "CREATE TABLE n () INHERITS (low); INSERT INTO n VALUES (2)", "INSERT INTO s TABLE n; DROP TABLE n", ALL, CONFLICT),
]


def stored(reader, other, tables, change, select, has_history):
    """Returns the values or the SQLSTATE. REFRESH takes the queries that a view can have through all changes."""
    is_view = select in (ALL, HIGH)
    query(other, "CREATE SCHEMA trial; CREATE TABLE tick (n int);" + tables)
    if is_view:
        query(other, f"CREATE MATERIALIZED VIEW kept AS SELECT {select} WITH NO DATA")
    query(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE tick")
    query(other, "INSERT INTO tick VALUES (1);" + change)  # The snapshot cannot advance past this.
    if not has_history:
        query(other, "VACUUM FULL")
    try:
        query(reader, "REFRESH MATERIALIZED VIEW kept" if is_view else f"CREATE TABLE kept AS SELECT {select}")
        return [value for value, in query(reader, "COMMIT; TABLE kept ORDER BY 1")]
    except psycopg2.Error as e:
        return e.pgcode
    finally:
        query(reader, "ROLLBACK; DROP SCHEMA trial CASCADE")


def main():
    with Cluster(1) as cluster:
        sessions = cluster.connect(1), cluster.connect(1)
        for session in sessions:
            query(session, "SET search_path = trial")
        for tables, change, select, expected in CASES:
            results = [stored(*sessions, tables, change, select, has_history) for has_history in (True, False)]
            assert results[0] == expected and results[1] in (expected, CONFLICT), (change, select, results)


if __name__ == "__main__":
    main()
