#!/usr/bin/python3
"""docs/operating/tenants.md: sherd.storage_quota, on a node whose sessions are spread over four loops."""
import contextlib
import io
import sys

import psycopg2

from cluster import query
from operations.test_tenants import World
from routines.test_schedules import refused
from server import Server, expect, run_cases

QUOTA_MB = 4
ROW = "repeat(md5(i::text), 32)"  # 1 kB


def fill(db, table="big", rows=100):
    """Inserts until that is refused. Returns the megabytes that it has added."""
    for count in range(100000):
        try:
            query(db, f"INSERT INTO {table} (v) SELECT {ROW} FROM generate_series(1, {rows}) i")
        except psycopg2.errors.ConfigurationLimitExceeded:
            return count * rows / 1024
    return expect(False, "the quota does not hold")


def owner_of_big(w, subject):
    query(w.admin, f"ALTER {subject} SET sherd.storage_quota = '{QUOTA_MB}MB'")
    db = w.connect(w.a)
    query(db, "CREATE TABLE big (id serial PRIMARY KEY, v text); GRANT ALL ON big, big_id_seq TO PUBLIC")
    return db


def writes_fail_until_rows_are_deleted(w):
    db = owner_of_big(w, f"DATABASE {w.name}")
    added = fill(db)
    expect(QUOTA_MB - 0.5 < added <= QUOTA_MB, f"{added} MB fit")
    query(w.admin, f"INSERT INTO big (v) SELECT {ROW} FROM generate_series(1, 500) i")  # A superuser is exempt.
    other = w.connect(w.b)
    for each in db, other:
        fill(each, rows=1)  # Its loop has then seen the superuser's rows.
    for sql in ["INSERT INTO big (v) VALUES ('')", "UPDATE big SET v = v || v WHERE id = 1", "UPDATE t SET k = 0",
                "INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET v = 1", "CREATE TABLE copied AS TABLE big",
                "CREATE MATERIALIZED VIEW copied AS TABLE big", "CREATE INDEX ON big (left(v, 9))", "SELECT lo_from_bytea(0, 'a')",
                "CREATE INDEX CONCURRENTLY ON big (left(v, 9))", "ALTER TABLE big ADD more float8 DEFAULT random()",
                "DO $$ BEGIN INSERT INTO big (v) VALUES (''); END $$"]:
        refused(db, sql, "53400", f'storage quota of database "{w.name}"', "Delete rows")
    refused(other, "INSERT INTO t VALUES (0)", "53400")
    with contextlib.suppress(psycopg2.errors.ConfigurationLimitExceeded):
        db.cursor().copy_expert("COPY big (v) FROM STDIN", io.StringIO("a\n" * 5000))
        expect(False, "COPY was not refused")
    query(db, "SELECT FROM big WHERE id = 1 FOR UPDATE; NOTIFY news; ANALYZE big")
    query(db, "DELETE FROM big WHERE id > 2048")
    added = fill(db)
    expect(1.5 < added <= 2, f"{added} MB fit after the DELETE")
    query(db, "TRUNCATE big")
    expect(fill(db) > QUOTA_MB - 0.5, "TRUNCATE makes no room")
    query(w.admin, f"ALTER DATABASE {w.name} RESET sherd.storage_quota")
    query(db, f"INSERT INTO big (v) SELECT {ROW} FROM generate_series(1, 500) i")


def one_transaction_cannot_pass_it(w):
    db = owner_of_big(w, f"DATABASE {w.name}")
    refused(db, f"INSERT INTO big (v) SELECT {ROW} FROM generate_series(1, 100000) i", "53400")
    query(db, "BEGIN")
    expect(fill(db) <= QUOTA_MB, "a transaction block has passed it")
    query(db, "ROLLBACK")
    expect(query(db, "SELECT count(*) FROM big") == [(0,)], "rows are left")
    query(db, f"INSERT INTO big (v) SELECT {ROW} FROM generate_series(1, 3000) i")
    for _ in range(3):  # Old versions do not count.
        query(db, "UPDATE big SET v = reverse(v)")


def a_role_has_the_tables_that_it_owns(w):
    db = owner_of_big(w, f"ROLE {w.a}")
    query(w.admin, f"CREATE TABLE theirs AS SELECT {ROW} FROM generate_series(1, 5000) i")
    expect(QUOTA_MB - 0.5 < fill(db) <= QUOTA_MB, "another role's table counts")
    query(w.connect(w.b), f"INSERT INTO big (v) SELECT {ROW} FROM generate_series(1, 500) i")
    query(w.connect("sherd", "sherd"), f"CREATE SCHEMA {w.a} AUTHORIZATION {w.a}")
    elsewhere = w.connect(w.a, "sherd")
    query(elsewhere, "CREATE TABLE small (v int)")
    refused(elsewhere, "INSERT INTO small VALUES (1)", "53400", f'role "{w.a}"')
    query(db, "DROP TABLE big")
    query(elsewhere, "INSERT INTO small VALUES (1)")


def sessions_side_by_side_pass_it_by_little(w):
    owner_of_big(w, f"DATABASE {w.name}")
    query(w.admin, f"ALTER DATABASE {w.name} SET sherd.storage_quota = '32MB'")
    runs = [w.pool.submit(fill, w.connect(w.b), rows=20) for _ in range(4)]
    added = sum(run.result() for run in runs)
    expect(28 < added < 40, f"{added} MB fit")


def main():
    def run(case):
        with contextlib.ExitStack() as stack:
            world = World(server, stack)
            world.open_gate()
            case(world)

    with Server(values={"node.loops": 4}) as server:
        server.environment["SHERD_LOOPS_SPREAD"] = "1"
        server.start()
        cases = (writes_fail_until_rows_are_deleted, one_transaction_cannot_pass_it, a_role_has_the_tables_that_it_owns,
                 sessions_side_by_side_pass_it_by_little)
        return run_cases([(case.__name__.replace("_", " "), lambda case=case: run(case)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())
