#!/usr/bin/python3
"""Stored definitions keep their meaning through an upgrade, a restore, a copy of the database and a dump.
queries/bound_definitions.sql compares renames, type changes and DROP with PostgreSQL."""
import os
import re
import subprocess
import sys
import tarfile

import psycopg2

from cluster import Cluster, query
from server import await_that, expect, run_cases

STORED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "compat", "definitions", "one-node.tar.xz")


class StoredCluster(Cluster):
    """Starts with what release 0.4.1 made of compat/definitions/fill.sql."""

    def __init__(self):
        super().__init__(1)
        with tarfile.open(STORED) as t:
            for member in t.getmembers():
                member.name = os.path.relpath(member.name, "one")
                t.extract(member, self.dir)
        path = os.path.join(self.dir, "cluster")
        with open(path) as f:
            text = f.read()
        with open(path, "w") as f:
            f.write(re.sub(r"sql_port \d+", f"sql_port {self.port}", text))


def expect_rows(conn, sql, rows):
    found = query(conn, sql)
    expect(found == rows, f"{sql}: {found}, not {rows}")


def expect_error(conn, sql, sqlstate):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == sqlstate, f"{sql}: {e.pgcode} {e}")
    else:
        expect(False, f"{sql} succeeded")


def stored_text(conn, view):
    return query(conn, "SELECT ev_action::text FROM pg_rewrite WHERE ev_class = %s::regclass", (view,))[0][0].replace("\\", "")


def wait_for_conversion(conn):
    """The pass takes the tables first and the domain last."""
    depends = "SELECT count(*) FROM pg_depend WHERE objid = 'kind'::regtype AND refobjid = 'colour'::regtype"
    await_that(lambda: query(conn, depends) == [(1,)], "the definitions are converted")


def check_policy(conn, table):
    query(conn, "GRANT USAGE ON SCHEMA public TO reader")
    expect_rows(conn, f"BEGIN; SET LOCAL ROLE reader; SELECT * FROM {table}", [(1, 1)])
    expect_error(conn, f"INSERT INTO {table} VALUES (0, 1)", "42501")
    query(conn, "ROLLBACK")


def check_bound(conn):
    """Every name that the definitions were written with is taken away, and given to another object."""
    query(conn, """
        BEGIN;
        ALTER TABLE target RENAME TO aim; CREATE TABLE target ();
        ALTER TYPE colour RENAME TO hue; CREATE TYPE colour AS ENUM ();
        ALTER SCHEMA far RENAME TO near; CREATE SCHEMA far;
        ALTER TABLE store.stock_old RENAME TO kept; ALTER SCHEMA store RENAME TO mall""")
    expect_rows(conn, "INSERT INTO named DEFAULT VALUES RETURNING r::text, s::text, l::text, k::text", [("aim", "near", "{aim}", "hue")])
    expect_rows(conn, "TABLE naming", [("hue", "aim")])
    expect_rows(conn, "TABLE seen", [("old",)])
    expect_error(conn, "DROP TABLE aim", "2BP01")
    query(conn, "ROLLBACK")


def before_the_upgrade_is_finished(c):
    conn = c.connect_retry()
    expect_rows(conn, "TABLE seen", [("old",)])
    check_policy(conn, "doc")
    query(conn, "ALTER TABLE member ADD team int DEFAULT 1")
    check_policy(conn, "doc")
    query(conn, "ALTER TABLE doc RENAME team TO squad; ALTER TABLE doc RENAME TO paper; ALTER TABLE member RENAME crew TO gang")
    check_policy(conn, "paper")
    expect_error(conn, "ALTER TABLE member DROP gang", "2BP01")
    expect_error(conn, "ALTER TABLE paper ALTER squad TYPE bigint", "0A000")
    query(conn, "CREATE VIEW meanwhile AS SELECT 'colour'::regtype")
    for view in ("naming", "meanwhile"):  # Release 0.4.1 would not renumber an id there when it restores a backup.
        expect("'colour'" in stored_text(conn, view), f"{view} is stored in a new form")


def after_the_upgrade(c):
    conn = c.connect_retry()
    c.cli("upgrade", "finish", "-p", str(c.port + 1))
    wait_for_conversion(conn)
    check_bound(conn)
    query(conn, "ALTER TABLE paper RENAME TO doc; ALTER TABLE member RENAME TO crew")
    check_policy(conn, "doc")


def old_backup(c):
    query(c.connect(), "RESTORE DATABASE sherd AS restored FROM %s", (f"file://{c.dir}/backup",))
    conn = c.connect(database="restored")
    wait_for_conversion(conn)
    check_bound(conn)
    query(conn, "ALTER TABLE member ADD team int DEFAULT 1")
    check_policy(conn, "doc")


def new_backup_and_template(c):
    conn, url = c.connect(), f"file://{c.dir}/second"
    query(conn, "BACKUP DATABASE sherd TO %s", (url,))
    query(conn, "RESTORE DATABASE sherd AS second FROM %s", (url,))
    query(conn, "CREATE DATABASE copied TEMPLATE second")
    for database in ("second", "copied"):
        check_bound(c.connect(database=database))
        check_policy(c.connect(database=database), "doc")
    query(conn, "ALTER TABLE crew RENAME TO former; CREATE TABLE crew (other text, who text); GRANT SELECT ON crew TO reader")
    expect_error(conn, f"RESTORE TABLE doc AS doc_again FROM '{url}'", "42703")
    query(conn, "ALTER TABLE crew ADD squad int, ADD gang int; INSERT INTO crew VALUES ('x', 'y', 2, 1)")
    query(conn, "RESTORE TABLE doc AS doc_again FROM %s", (url,))
    expect_error(conn, "ALTER TABLE crew DROP gang", "2BP01")
    query(conn, "DELETE FROM doc")
    check_policy(conn, "doc_again")
    query(conn, "INSERT INTO doc TABLE doc_again")


def dump_and_load(c):
    conn = c.connect()
    query(conn, """
        CREATE TABLE far."Or.ders" (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2);
        CREATE TABLE items (id int, line int, block cidr, PRIMARY KEY (id, line)) WITH (colocate_with = 'far."Or.ders"');
        CREATE INDEX ON items (abbrev(block));
        INSERT INTO items VALUES (1, 1, '10.1/16');
        INSERT INTO far."Or.ders" SELECT generate_series(1, 300);
        INSERT INTO items SELECT generate_series(1, 300), 2;
        CREATE TABLE far."A" (id int PRIMARY KEY) WITH (colocate_with = 'far."Or.ders"');
        INSERT INTO far."A" SELECT generate_series(1, 300);
        CREATE EXTENSION unaccent;
        CREATE TABLE zebra (a serial);
        CREATE TABLE ant (a text DEFAULT unaccent('unaccent', 'é') CHECK (a <> 'zebra'::regtype::text),
                          b regclass DEFAULT 'zebra_a_seq')""")
    query(conn, "ALTER TABLE items ALTER block TYPE inet")
    expect_rows(conn, "SET enable_seqscan = off; SELECT line FROM items WHERE abbrev(block) = '10.1.0.0/16'", [(1,)])
    query(conn, "CREATE DATABASE loaded")
    server = ["-h", "127.0.0.1", "-p", str(c.port), "-U", "sherd"]
    dump = subprocess.run(["pg_dump", *server, "sherd"], capture_output=True, text=True, check=True).stdout
    load = subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", *server, "loaded"], input=dump, capture_output=True, text=True)
    expect(load.returncode == 0, load.stderr)
    loaded = c.connect(database="loaded")
    check_bound(loaded)
    check_policy(loaded, "doc")
    query(conn, "CREATE DATABASE loaded_copy TEMPLATE loaded")
    for each in (loaded, c.connect(database="loaded_copy")):
        expect_rows(each, 'SELECT count(*), count(*) FILTER (WHERE line = 1) FROM items JOIN far."Or.ders" USING (id)', [(301, 1)])
        expect_rows(each, 'SELECT count(*) FROM far."A" WHERE id IN (1, 2, 3, 300)', [(4,)])
        expect_rows(each, "SELECT * FROM sherd_check()", [])
        expect_error(each, 'DROP TABLE far."Or.ders"', "2BP01")
    expect_rows(loaded, "INSERT INTO ant DEFAULT VALUES RETURNING a, b::text", [("e", "zebra_a_seq")])
    query(loaded, "BEGIN; DROP SCHEMA far CASCADE")
    expect_rows(loaded, "SELECT count(*) FROM items", [(301,)])
    query(loaded, "ROLLBACK")
    query(loaded, "DROP TABLE items")
    expect_error(loaded, 'DROP TABLE far."Or.ders"', "2BP01")
    query(loaded, "DROP SCHEMA far, public CASCADE")


def main():
    cases = (before_the_upgrade_is_finished, after_the_upgrade, old_backup, new_backup_and_template, dump_and_load)
    with StoredCluster() as c:
        return run_cases([(case.__name__, lambda case=case: case(c)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())
