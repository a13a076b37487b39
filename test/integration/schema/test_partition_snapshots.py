#!/usr/bin/python3
"""Readers whose snapshot is older than a change of a table's partitions, and whole-row checks of partitions.

usage: test_partition_snapshots.py     (SHERD_BIN names the directory of the binaries)
"""
import io
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query


def partitions_of_the_snapshot(cluster, level):
    """A reader must not see rows that the table never had, nor miss rows that it always had. PostgreSQL does both."""
    a, b = cluster.connect(1), cluster.connect(1)
    query(b, "CREATE TABLE clock (n int); CREATE TABLE loaded (k int); INSERT INTO loaded VALUES (7);"
             "CREATE TABLE plain (k int) PARTITION BY LIST (k); CREATE TABLE again PARTITION OF plain FOR VALUES IN (3);"
             "CREATE TABLE catching (k int) PARTITION BY LIST (k); CREATE TABLE rest PARTITION OF catching DEFAULT;"
             "INSERT INTO catching VALUES (5)")
    query(b, "ALTER TABLE plain DETACH PARTITION again; INSERT INTO again VALUES (8)")
    for change, read in [
            ("DELETE FROM rest; CREATE TABLE five PARTITION OF catching FOR VALUES IN (5); INSERT INTO five VALUES (5)",
             "SELECT * FROM catching WHERE k = 5"),
            ("UPDATE loaded SET k = 2; ALTER TABLE plain ATTACH PARTITION loaded FOR VALUES IN (2)", "SELECT * FROM plain"),
            ("UPDATE again SET k = 3; ALTER TABLE plain ATTACH PARTITION again FOR VALUES IN (3)", "SELECT * FROM plain")]:
        query(a, f"BEGIN ISOLATION LEVEL {level} READ ONLY; SELECT * FROM clock")
        query(b, "INSERT INTO clock VALUES (1);" + change)
        try:
            outcome = query(a, read)
        except psycopg2.Error as e:
            outcome = e.pgcode
        is_found = level == "REPEATABLE READ" and "catching" in read
        assert outcome == ([(5,)] if is_found else "40001"), (change, outcome)
        query(a, "ROLLBACK")
    query(b, "DROP TABLE clock, plain, catching")


def moved_rows_are_found(cluster):
    """The default partition has partitions of its own, and another order of columns."""
    a, b = cluster.connect(1), cluster.connect(1)
    query(b, "CREATE TABLE tick (n int); CREATE TABLE log (k text, v int) PARTITION BY LIST (lower(k));"
             "CREATE TABLE others (v int, k text) PARTITION BY LIST (v); CREATE TABLE deep PARTITION OF others DEFAULT;"
             "ALTER TABLE log ATTACH PARTITION others DEFAULT; CREATE INDEX ON log ((v + 1)); INSERT INTO log VALUES ('A', 1), (NULL, 2)")
    for key, count in ("b", 2), ("a", 3):
        query(a, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM tick")
        query(b, f"INSERT INTO tick VALUES (1); DELETE FROM log WHERE lower(k) = '{key}'")
        query(b, f"CREATE TABLE log_{key} PARTITION OF log FOR VALUES IN ('{key}'); INSERT INTO log VALUES ('{key}', 1)")
        try:
            outcome = query(a, "SELECT v FROM log WHERE lower(k) = 'a'")
            assert query(a, "SELECT count(*) FROM log") == [(count,)], outcome
        except psycopg2.Error as e:
            outcome = e.pgcode
        assert outcome == [(1,)], (key, outcome)
        query(a, "ROLLBACK")


def schema_changes_of_the_reader(cluster):
    """It adds the partition itself, or stores the rows of its snapshot in a new table."""
    a, b = cluster.connect(1), cluster.connect(1)
    delete, add = "DELETE FROM p;", "CREATE TABLE part PARTITION OF p FOR VALUES IN (5);"
    read, store = "SELECT k FROM p WHERE k = 5", "CREATE TABLE kept AS SELECT k FROM p WHERE k = 5; TABLE kept"
    for other, own, expected in [
            (delete, add + read, [(5,)]), (delete, add + store, [(5,)]), (delete + add, store, [(5,)]),
            (delete + add + "INSERT INTO p VALUES (5)", "TABLE p", [(5,)]), (delete + add, "DELETE FROM p WHERE k = 5", "40001"),
            (delete, "CREATE TABLE part (k int); ALTER TABLE p ATTACH PARTITION part FOR VALUES IN (5);" + read, [(5,)]),
            ("ALTER TABLE rest RENAME TO other", store, [(5,)]),
            ("ALTER TABLE p DETACH PARTITION rest", store, []), ("ALTER TABLE p ADD v int", store, [(5,)]),
            ("", delete + add + read, []), (delete, add.replace("5", "6") + read, [(5,)]),
            (delete + add, "INSERT INTO p VALUES (6) RETURNING k", [(6,)])]:
        query(b, "CREATE TABLE p (k int) PARTITION BY LIST (k); CREATE TABLE rest PARTITION OF p DEFAULT; INSERT INTO p VALUES (5)")
        query(a, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM tick")
        query(b, "INSERT INTO tick VALUES (1);" + other)
        try:
            outcome = query(a, own)
        except psycopg2.Error as e:
            outcome = e.pgcode
        assert outcome == expected, (other, own, outcome)
        query(a, "ROLLBACK; DROP TABLE IF EXISTS p, rest")


def whole_row_checks(cluster):
    """PostgreSQL refuses these partitions."""
    db = cluster.connect(1)
    query(db, "CREATE TABLE w (k int, v int, CHECK (w IS NOT NULL)) PARTITION BY LIST (k);"
              "CREATE TABLE w1 PARTITION OF w DEFAULT PARTITION BY LIST (v); CREATE TABLE v PARTITION OF w1 DEFAULT;"
              "ALTER TABLE w ADD CHECK (w.*::text <> '(1,2)'); ALTER TABLE w RENAME TO renamed")
    for change in "SELECT", "ALTER TABLE v RENAME TO leaf", "CREATE INDEX ON renamed (k)":
        query(db, f"{change}; INSERT INTO renamed VALUES (2, 1)")
        for row in "(1, NULL)", "(1, 2)":
            try:
                outcome = query(db, f"INSERT INTO renamed VALUES {row}")
            except psycopg2.Error as e:
                outcome = e.pgcode
            assert outcome == "23514", (change, row, outcome)


def detach_beside_a_transaction(cluster):
    """DETACH CONCURRENTLY waits only for the users that were there before it. A later one fails if it may know the rows that leave."""
    early, late, ddl, control = (cluster.connect(1) for _ in range(4))
    pid = ddl.get_backend_pid()
    query(control, "CREATE TABLE keys (k int PRIMARY KEY); INSERT INTO keys VALUES (5)")
    for before, expected in [
            ("INSERT INTO ev VALUES (16)", [(2,)]), ("SELECT * FROM ev WHERE k = 15", [(1,)]),
            ("UPDATE ev SET v = 1 WHERE k = 15; SELECT * FROM keys", [(1,)]),
            ("INSERT INTO ev VALUES (6)", "40001"), ("SELECT * FROM ev WHERE k = 5", "40001"), ("SELECT count(*) FROM ev", "40001"),
            ("SELECT * FROM ev WHERE k = 6", "40001"), ("DELETE FROM ev WHERE k = 5", "40001"),
            ("SELECT * FROM keys JOIN ev USING (k)", "40001"), ("INSERT INTO ev VALUES (5) ON CONFLICT DO NOTHING", "40001"),
            ("DECLARE c CURSOR FOR SELECT * FROM ev", "40001")]:
        query(control, "CREATE TABLE ev (k int PRIMARY KEY, v int) PARTITION BY RANGE (k);"
                       "CREATE TABLE past PARTITION OF ev FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (k);"
                       "CREATE TABLE past_rows PARTITION OF past DEFAULT;"
                       "CREATE TABLE present PARTITION OF ev FOR VALUES FROM (10) TO (20); INSERT INTO ev VALUES (5), (15)")
        query(early, "BEGIN READ ONLY; SELECT * FROM ev WHERE k = 15")
        with ThreadPoolExecutor(1) as pool:
            detach = pool.submit(query, ddl, "ALTER TABLE ev DETACH PARTITION past CONCURRENTLY")
            while not query(control, "SELECT pg_blocking_pids(%s)", (pid,))[0][0]:
                assert not detach.done()
            query(late, "BEGIN ISOLATION LEVEL SERIALIZABLE;" + before)
            query(early, "COMMIT")
            while query(control, "SELECT relispartition FROM pg_class WHERE relname = 'past'") == [(True,)]:
                pass
            try:
                outcome = query(late, "SELECT count(*) FROM ev WHERE k >= 10 AND k < 20")
                query(late, "COMMIT")
            except psycopg2.Error as e:
                outcome = e.pgcode
                query(late, "ROLLBACK")
            detach.result()
        assert outcome == expected, (before, outcome)
        query(control, "DROP TABLE ev, past")


def copy_after_a_schema_change(cluster):
    db = cluster.connect(1)
    query(db, "CREATE TABLE copied (k int)")
    for level in "SERIALIZABLE", "REPEATABLE READ":
        query(db, f"BEGIN ISOLATION LEVEL {level}; TABLE copied; TRUNCATE copied")
        db.cursor().copy_expert("COPY copied FROM STDIN", io.StringIO("1\n"))
        assert query(db, "COMMIT; TABLE copied") == [(1,)]


def main():
    with Cluster(1) as cluster:
        for level in "SERIALIZABLE", "REPEATABLE READ":
            partitions_of_the_snapshot(cluster, level)
        moved_rows_are_found(cluster)
        schema_changes_of_the_reader(cluster)
        whole_row_checks(cluster)
        detach_beside_a_transaction(cluster)
        copy_after_a_schema_change(cluster)


if __name__ == "__main__":
    main()
