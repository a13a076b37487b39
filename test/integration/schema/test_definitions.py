#!/usr/bin/python3
"""Stored definitions keep their meaning through an upgrade, a restore, a copy of the database and a dump.
queries/bound_definitions.sql compares renames, type changes and DROP with PostgreSQL."""
import os
import pathlib
import re
import subprocess
import sys
import tarfile
from unittest import mock

import psycopg2

from cluster import Cluster, query
from server import await_that, expect, run_cases

COMPAT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "compat")
DOC_OID = 16402  # of the table doc in compat/definitions


class StoredCluster(Cluster):
    """Starts with what an earlier release made of the fill.sql in a folder of test/compat."""

    def __init__(self, sample="definitions"):
        super().__init__(1)
        with tarfile.open(os.path.join(COMPAT, sample, "one-node.tar.xz")) as t:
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


def log_of(c):
    return "".join(x.read_text() for x in pathlib.Path(c.dir, "node1", "log").glob("*.log"))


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


def bound_at_the_start(c):
    conn = c.connect_retry()
    check_bound(conn)
    query(conn, "ALTER TABLE member ADD team int DEFAULT 1")
    check_policy(conn, "doc")
    query(conn, "ALTER TABLE doc RENAME team TO squad; ALTER TABLE doc RENAME TO paper; ALTER TABLE member RENAME crew TO gang")
    check_policy(conn, "paper")
    expect_error(conn, "ALTER TABLE member DROP gang", "2BP01")
    expect_error(conn, "ALTER TABLE paper ALTER squad TYPE bigint", "0A000")
    query(conn, "ALTER TABLE paper RENAME TO doc; ALTER TABLE member RENAME TO crew")
    check_policy(conn, "doc")


def later_starts_analyze_nothing(c):
    (table,), = query(c.connect(), "SELECT 'named'::regclass::oid")
    c.kill(1)
    with mock.patch.dict(os.environ, SHERD_FAILPOINT=f"job.run=crash:{table}"):
        c.start(1)
    check_bound(c.connect_retry())


def old_backup(c):
    query(c.connect(), "RESTORE DATABASE sherd AS restored FROM %s", (f"file://{c.dir}/backup",))
    conn = c.connect(database="restored")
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


def crashing_definition():
    """The start is cut short at one table. The next one converts all others, and the names in its policy are protected."""
    c = StoredCluster()
    with mock.patch.dict(os.environ, SHERD_FAILPOINT=f"job.run=crash:{DOC_OID}"):
        c.cli("local", "up", "--nodes", "1", "--dir", c.dir, "--sql-port", str(c.port), check=False)
    with c:
        conn = c.connect_retry()
        expect(f"object {DOC_OID} could not be converted: this job is blocked" in log_of(c), "the table is not skipped")
        check_bound(conn)
        check_policy(conn, "doc")
        changes = ("ALTER TABLE member RENAME TO crew", "ALTER TABLE doc SET SCHEMA far", "ALTER SCHEMA public RENAME TO open",
                   "ALTER TABLE member RENAME crew TO gang", "ALTER TABLE member ADD team int DEFAULT 1")
        for sql in changes:
            expect_error(conn, sql, "2BP01")
        query(conn, "ALTER TABLE member RENAME who TO person; ALTER TABLE member ADD age int")
        query(conn, "ALTER POLICY mine ON doc USING (EXISTS (SELECT FROM member WHERE crew = team)) WITH CHECK (id > 0)")
        for sql in changes:
            query(conn, f"BEGIN; {sql}; ROLLBACK")
        check_policy(conn, "doc")


def check_intervals(conn):
    for style in "sql_standard", "postgres":
        query(conn, f"SET IntervalStyle = {style}; REFRESH MATERIALIZED VIEW m; INSERT INTO t DEFAULT VALUES")
        for source in ("a FROM v", "b FROM v", "a FROM m", "a FROM t", "b[1] FROM t", "c FROM t", "d FROM t", "scaled(1)", "given()",
                       "atomic()"):
            expect_rows(conn, f"SELECT DISTINCT interval '-22 hours' = {source}", [(True,)])
        for table in "keyed", "standard":
            expect_error(conn, f"INSERT INTO {table} VALUES (2)", "23505")
            query(conn, f"INSERT INTO {table} SELECT max(n) + 1 FROM {table}")
    expect_rows(conn, "SELECT * FROM sherd_check()", [])


def old_intervals():
    with StoredCluster("intervals-0.11.0") as c:
        conn = c.connect_retry()
        check_intervals(conn)
        expect('keys of table "standard" were computed' in log_of(c), "the routine that stays is not logged")
        query(conn, "SET IntervalStyle = sql_standard")
        await_that(lambda: query(conn, "INSERT INTO busy DEFAULT VALUES RETURNING a = '-22 hours'") == [(True,)],
                   "the table of the interrupted schema change is converted")
        query(conn, "RESTORE DATABASE sherd AS restored FROM %s", (f"file://{c.dir}/backup",))
        query(conn, "CREATE DATABASE copied TEMPLATE restored")
        for database in "restored", "copied":
            check_intervals(c.connect(database=database))


def check_dropped_fields(conn):
    for column in "v", "a", "n", "d", "r", "ROW(v, m)":
        expect_rows(conn, f"SELECT count(DISTINCT {column}) FROM plain", [(1,)])
    for table in "plain", "copied", "indexed", "twins", "parted":
        expect_rows(conn, f"SELECT count(*) FROM {table} WHERE v = '(1)'", [(3,)])
        expect_rows(conn, f"SELECT v::text, count(*) FROM {table} GROUP BY v ORDER BY v", [("(1)", 3)])
        expect_rows(conn, f"SELECT count(*) FROM {table} JOIN parent USING (v)", [(3,)])
    expect_rows(conn, "SELECT count(*) FROM plain WHERE m = v AND a @> ARRAY[m] AND r = '(1)'::shape", [(3,)])
    expect_rows(conn, "SELECT * FROM sherd_check()", [])


def check_new_keys(conn):
    """No table stores `addr` and `users`, and several store `two`."""
    for sql in "CREATE ROLE guest", "GRANT CREATE ON SCHEMA public TO guest", "SET ROLE guest":
        query(conn, sql)
    expect_error(conn, "CREATE TABLE shop (u users PRIMARY KEY)", "55000")
    query(conn, "CREATE TABLE shop (a addr); CREATE INDEX ON shop (((a).city)); INSERT INTO shop VALUES ('(x)'); RESET ROLE")
    query(conn, "CREATE TEMP TABLE seen (u users PRIMARY KEY); INSERT INTO seen VALUES ('(1)')")
    query(conn, """CREATE TABLE cust (name two, surname text); CREATE INDEX ON cust (lower(surname)) WHERE surname <> 'name';
        INSERT INTO cust VALUES ('(1)', 'a'); CREATE TABLE texts (v text UNIQUE, w text PRIMARY KEY)""")
    for sql in ("CREATE TABLE k (v two UNIQUE)", "CREATE TABLE k (v two); CREATE INDEX ON k (v)",
                "CREATE TABLE k (LIKE indexed INCLUDING ALL)", "CREATE TABLE k (v two) PARTITION BY LIST (v)",
                "CREATE TABLE k (v two REFERENCES parent)", "CREATE INDEX ON cust (((name).x))",
                "CREATE INDEX ON cust (surname) WHERE name IS NULL",
                "ALTER TABLE texts ADD t two UNIQUE", "ALTER TABLE texts ALTER v TYPE two USING v::two",
                "ALTER TABLE texts ALTER w TYPE two USING w::two"):
        expect_error(conn, sql, "55000")
    try:
        query(conn, "CREATE INDEX by_name ON cust (name)")
    except psycopg2.Error as e:
        expect('"by_name"' in str(e), e)
    query(conn, "DROP TABLE cust, texts")


def mend_dropped_fields(conn):
    query(conn, "REINDEX SCHEMA public")  # It clears nothing.
    check_dropped_fields(conn)
    listed = query(conn, "SELECT * FROM sherd_refused_definitions()")
    expect(len(listed) == 9 and "REINDEX TABLE public.parent;" in [row[2] for row in listed], listed)
    for sql in ("INSERT INTO parent VALUES ('(1)')", "DELETE FROM indexed", "UPDATE child SET id = 2", "TABLE twins FOR UPDATE",
                "INSERT INTO parted_rest VALUES ('(1)')", "CREATE UNIQUE INDEX ON plain (v)", "CREATE INDEX CONCURRENTLY ON plain (v)",
                "ALTER TABLE plain ADD UNIQUE (a)", "ALTER TABLE plain ADD FOREIGN KEY (v) REFERENCES parent"):
        expect_error(conn, sql, "55000")
    query(conn, """BEGIN; CREATE FUNCTION same() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM FROM twins; RETURN NEW; END $$;
        CREATE TRIGGER same BEFORE UPDATE ON plain FOR EACH ROW EXECUTE FUNCTION same()""")
    expect_rows(conn, "UPDATE plain SET note = 'a' WHERE id = 1 AND v = '(1)' RETURNING a = '{(1)}'", [(True,)])
    expect_rows(conn, "INSERT INTO plain VALUES (2) ON CONFLICT (id) DO UPDATE SET note = 'b' WHERE plain.v = '(1)' RETURNING id", [(2,)])
    query(conn, "ROLLBACK")
    expect_rows(conn, "SELECT count(*) FROM (SELECT FROM plain p JOIN plain q USING (v) FOR UPDATE) s", [(9,)])
    expect_error(conn, "REINDEX TABLE parent", "0A000")
    query(conn, "CREATE TABLE whole AS TABLE parted; DROP TABLE parted; ALTER TABLE whole RENAME TO parted")
    expect_error(conn, "REINDEX TABLE parent", "23505")
    query(conn, "ALTER TABLE twins DROP CONSTRAINT twins_pkey")
    query(conn, "REINDEX TABLE plain")
    expect_rows(conn, "SELECT * FROM sherd_refused_definitions()", [])
    check_dropped_fields(conn)
    expect_error(conn, "INSERT INTO parent VALUES ('(1)')", "23505")
    expect_error(conn, "DELETE FROM parent WHERE v = '(1)'", "23503")
    query(conn, "INSERT INTO child VALUES (2, '(2)')")


def old_dropped_fields():
    with StoredCluster("dropped-fields-1.0.0-rc.1") as c:
        conn, url = c.connect_retry(), f"file://{c.dir}/backup"
        check_dropped_fields(conn)
        for sql in "REINDEX TABLE plain", "ALTER TYPE nest DROP ATTRIBUTE twos":
            expect_error(conn, sql, "0A000")
        query(conn, """CREATE TYPE addr AS (city text, fax text); ALTER TYPE addr DROP ATTRIBUTE fax;
            CREATE TABLE users (id int, old int); ALTER TABLE users DROP old""")
        expect_error(conn, "CREATE TABLE shop (a addr UNIQUE)", "55000")
        c.cli("upgrade", "finish", "-p", str(c.port + 1))
        check_new_keys(conn)
        mend_dropped_fields(conn)
        expect_error(conn, f"RESTORE TABLE indexed AS again FROM '{url}'", "42804")
        query(conn, f"RESTORE DATABASE sherd AS restored FROM '{url}'")
        mend_dropped_fields(c.connect(database="restored"))


def main():
    cases = (bound_at_the_start, later_starts_analyze_nothing, old_backup, new_backup_and_template, dump_and_load)
    with StoredCluster() as c:
        failed = run_cases([(case.__name__, lambda case=case: case(c)) for case in cases])
    return run_cases([(case.__name__, case) for case in (crashing_definition, old_intervals, old_dropped_fields)]) or failed


if __name__ == "__main__":
    sys.exit(main())
