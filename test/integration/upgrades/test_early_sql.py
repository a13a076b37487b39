#!/usr/bin/python3
"""SQL that release 0.1 accepted and PostgreSQL refuses: columns with the names of system columns."""
import subprocess
import sys

import psycopg2

from cluster import query
from server import Failed, Server, expect, expect_text, run_cases


def gives(conn, sql, want):
    have = query(conn, sql)
    expect(have == want, f"{sql}: {have}")


def refused(conn, sql, sqlstate):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == sqlstate, f"{sql}: {e.pgcode} {e}")
        return
    raise Failed(f"{sql}: was accepted")


def columns_hide_system_columns(s):
    conn = s.connect()
    query(conn, "CREATE TABLE box (id int PRIMARY KEY, xmin int CHECK (xmin < xmax), xmax int, ctid text, tableoid int, c int)")
    query(conn, "ALTER TABLE box ADD cmin int DEFAULT 7; ALTER TABLE box RENAME c TO cmax; CREATE INDEX ON box (xmin)")
    expect(len(conn.notices) == 6, conn.notices)
    expect_text(conn.notices[0], 'WARNING:  column "xmin" hides the system column')
    gives(conn, "INSERT INTO box VALUES (1, 2, 5, 'a', 8, 9) RETURNING xmax, ctid", [(5, "a")])
    gives(conn, "INSERT INTO box VALUES (1, 2, 6) ON CONFLICT (id) DO UPDATE SET xmax = excluded.xmax + box.xmax RETURNING xmax", [(11,)])
    gives(conn, "SELECT b.xmin, xmax, ctid, tableoid, cmin, cmax FROM box b WHERE xmin = 2", [(2, 11, "a", 8, 7, 9)])
    query(conn, "CREATE TABLE dot (x int PRIMARY KEY); INSERT INTO dot VALUES (1), (3), (20)")
    gives(conn, "SELECT x FROM dot JOIN box ON x BETWEEN xmin AND xmax", [(3,)])
    gives(conn, "SELECT (SELECT ctid || max(x) || min(dot.ctid) FROM dot WHERE x BETWEEN xmin AND xmax) FROM box", [("a3(0,3)",)])
    gives(conn, "SELECT (SELECT min(ctid) FROM dot) FROM (SELECT 99 AS ctid) s", [("(0,1)",)])  # as in PostgreSQL

    address = ["-h", "127.0.0.1", "-p", str(s.ports["sql"]), "-U", "sherd"]
    query(conn, "CREATE DATABASE again")
    dump = subprocess.run(["pg_dump", *address, "sherd"], capture_output=True, check=True).stdout
    subprocess.run(["psql", "-X", *address, "-v", "ON_ERROR_STOP=1", "again"], input=dump, capture_output=True, check=True)
    gives(s.connect("again"), "TABLE box", query(conn, "TABLE box"))

    query(conn, "ALTER TABLE box DROP ctid, ALTER cmin TYPE bigint")
    gives(conn, "SELECT ctid FROM box WHERE ctid = 1", [("(0,1)",)])
    gives(conn, """CREATE TABLE once (p text); CREATE UNIQUE INDEX ON once ((p COLLATE "C"));
                   INSERT INTO once VALUES ('a'), ('a') ON CONFLICT ((p COLLATE "C")) DO NOTHING RETURNING p""", [("a",)])
    gives(conn, """CREATE TABLE twice (p text); CREATE UNIQUE INDEX ON twice (p, (p COLLATE "C"));
                   INSERT INTO twice VALUES ('a'), ('a') ON CONFLICT (p, (p), (p COLLATE "C")) DO NOTHING RETURNING p""", [("a",)])
    refused(conn, "ALTER TABLE box ADD sherd_rowid int", "42701")


def partitions_and_inheritance_keep_tableoid(s):
    conn = s.connect()
    query(conn, """
        CREATE TABLE parted (xmin int, ctid int) PARTITION BY LIST (xmin);
        CREATE TABLE middle PARTITION OF parted FOR VALUES IN (1, 2) PARTITION BY LIST (ctid);
        CREATE TABLE leaf PARTITION OF middle DEFAULT;
        INSERT INTO parted VALUES (1, 5); UPDATE parted SET xmin = 2;
        CREATE TABLE parent (xmin int); CREATE TABLE heir () INHERITS (parent); CREATE TABLE loose (xmin int, ctid int, tableoid oid)""")
    gives(conn, "SELECT tableoid::regclass::text, xmin, ctid FROM parted", [("leaf", 2, 5)])
    for sql in ("CREATE TABLE t (tableoid oid) PARTITION BY LIST (tableoid)", "CREATE TABLE t (LIKE loose) PARTITION BY LIST (xmin)",
                "CREATE TABLE t () INHERITS (loose)", "CREATE TABLE t (LIKE loose) INHERITS (parent)", "ALTER TABLE loose INHERIT parent",
                "ALTER TABLE parent ADD tableoid int", "ALTER TABLE heir ADD tableoid int", "ALTER TABLE parted RENAME ctid TO tableoid"):
        refused(conn, sql, "42701")
    refused(conn, "ALTER TABLE parted ATTACH PARTITION loose DEFAULT", "42804")


def main():
    with Server().start() as s:
        return run_cases([(case.__name__.replace("_", " "), lambda case=case: case(s)) for case in (
            columns_hide_system_columns, partitions_and_inheritance_keep_tableoid)])


if __name__ == "__main__":
    sys.exit(main())
