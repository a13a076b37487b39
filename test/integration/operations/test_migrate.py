#!/usr/bin/python3
"""The stages of `sherd migrate`, one at a time: test_migrate.py [--postgres MAJOR] [CASE...]"""
import argparse
import functools
import pathlib
import signal
import sys

import psycopg2

from cluster import Cluster, query
from migration import SOURCE_SETTINGS, Migration
from operations.test_backup import one, refused, same
from postgres import Postgres
from server import await_that, expect, expect_text, run_cases

PASSWORD = "p'a\\ss w@rd"
TRACES = """SELECT slot_name::text FROM pg_replication_slots WHERE database = current_database() UNION ALL
    SELECT pubname::text FROM pg_publication UNION ALL SELECT tgname::text FROM pg_trigger WHERE tgname ~ 'sherd' UNION ALL
    SELECT subname::text FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database() UNION ALL
    SELECT nspname::text FROM pg_namespace WHERE nspname = 'sherd_migrate' UNION ALL
    SELECT rolname::text FROM pg_roles WHERE rolname ~ 'sherd_migrate'"""


def source_with(pg, cluster, database, sql):
    m = Migration(pg, cluster, database)
    query(m.on_source(database="postgres"), 'CREATE DATABASE "{}"'.format(database.replace('"', '""')))
    query(m.on_source(), sql)
    return m


def check(pg, cluster):
    m = source_with(pg, cluster, "checked", """
        CREATE ROLE checked_role; CREATE TABLE keyless (a int); CREATE TABLE deferred (a int PRIMARY KEY DEFERRABLE);
        CREATE UNLOGGED TABLE cache (a int); SELECT lo_create(0); CREATE MATERIALIZED VIEW report AS SELECT 1 AS a;
        CREATE TABLE events (id serial PRIMARY KEY, p point);
        CREATE RULE quiet AS ON DELETE TO events DO INSTEAD NOTHING; CREATE INDEX near ON events USING gist (p);
        CREATE TRIGGER same BEFORE UPDATE ON events FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
        ALTER TABLE events ENABLE ALWAYS TRIGGER same; UPDATE pg_class SET reltuples = 5e6 WHERE relname = 'events'""")
    remedies = ["ALTER TABLE public.keyless REPLICA IDENTITY FULL;", "ALTER TABLE public.deferred REPLICA IDENTITY FULL;",
                "ALTER TABLE public.events ENABLE TRIGGER same;"]
    expect_text(m.run("check", code=1), *remedies, "public.cache", "large objects", "public.report", "RULE public.events quiet",
                "INDEX public.near", "ALTER TABLE public.events SET (sharding = 'hash'", "fill its disk", "cannot start yet")
    expect_text(m.run("start", "--partial", code=1), "cannot start yet")
    query(m.on_source(), "".join(remedies))
    expect_text(m.run("check", code=1), "--partial")
    expect_text(m.run("check", "--partial"), 'Next: run "sherd migrate start"')
    expect_text(m.run("check", "--pg-dump", f"{cluster.dir}/missing", code=1), "could not run", "Install the client programs")
    old = pathlib.Path(cluster.dir, "old pg_dump")
    old.write_text("#!/bin/sh\necho 'pg_dump (PostgreSQL) 12.3'\n")
    old.chmod(0o755)
    expect_text(m.run("check", "--pg-dump", str(old), code=1), "version 12, which is too old")
    same([], query(m.on_source(), TRACES))
    same([], query(cluster.connect(), """SELECT 1 FROM pg_database WHERE datname = 'checked' UNION ALL SELECT 1 FROM pg_db_role_setting s
        JOIN pg_database d ON d.oid = setdatabase AND datname = 'template1'
        UNION ALL SELECT 1 FROM pg_roles WHERE rolname = 'checked_role'"""))
    same([], query(cluster.connect(database="template1"), "SELECT 1 FROM pg_tables WHERE schemaname IN ('public', 'sherd_migrate')"))


def bad_arguments(pg, cluster):
    m = Migration(pg, cluster, "sherd")
    for verb in "verify", "cutover", "back":
        expect_text(m.run(verb, code=1), "no migration has been started")
    expect_text(m.run("status", "--partial", code=2), "not an option of status")
    for password in "secret%zz", "my@secret", "my/secret":
        m.url = f"postgresql://app:{password}@127.0.0.1:{pg.port}/sherd"
        said = m.run("check", code=2)
        expect("not valid" in said and "secret" not in said, said)


def without_superuser(pg, cluster):
    """Also names that need quoting, roles and settings, and a password."""
    name = "it's \"odd\"; $(x) =\\"
    m = source_with(pg, cluster, name, "SELECT")
    quoted = '"{}"'.format(name.replace('"', '""'))
    query(m.on_source(), f"""SET password_encryption = 'scram-sha-256'; CREATE ROLE "Own er" LOGIN REPLICATION PASSWORD %s;
        CREATE ROLE readers; CREATE ROLE "app's" LOGIN CONNECTION LIMIT 7 IN ROLE readers; ALTER DATABASE {quoted} OWNER TO "Own er";
        ALTER ROLE "app's" SET search_path = "a,b", public; ALTER DATABASE {quoted} SET app.name = 'it''s';
        ALTER ROLE "app's" SET lock_timeout = '3s'; ALTER ROLE "app's" IN DATABASE {quoted} SET lock_timeout = '4s';
        SET ROLE "Own er"; CREATE SCHEMA "a,b"; GRANT USAGE ON SCHEMA "a,b" TO readers;
        CREATE TABLE "a,b"."t'; --\n\\! x" ("%%s" serial PRIMARY KEY, "select" text); GRANT SELECT ON ALL TABLES IN SCHEMA "a,b" TO readers;
        INSERT INTO "a,b"."t'; --\n\\! x" VALUES (DEFAULT, 'one')""", (PASSWORD,))
    table = '"a,b"."t\'; --\n\\! x"'
    rules = pathlib.Path(pg.dir, "data", "pg_hba.conf")
    rules.write_text('host all "Own er" 127.0.0.1/32 scram-sha-256\n' + rules.read_text())
    query(m.on_source(), "SELECT pg_reload_conf()")
    m.url = m.url.replace("sherd@", "Own%20er@")
    await_that(lambda: not can_connect(m, "Own er"), "the source asks for a password")
    m.environment["PGPASSWORD"] = PASSWORD
    said = m.run("start")
    expect_text(said, "passwords of these roles are not carried", "RESET default_transaction_isolation", "--one-way")
    app = psycopg2.connect(host="127.0.0.1", port=cluster.port, user="app's", dbname=name)
    app.autocommit = True
    same([("read committed", "Asia/Tokyo", "4s", "it's", ["a,b", "public"], "one")], query(app, f"""
        SELECT current_setting('transaction_isolation'), current_setting('TimeZone'), current_setting('lock_timeout'),
            current_setting('app.name'), current_schemas(false)::text[], "select" FROM {table}"""))
    said += m.run("verify") + m.run("status")
    expect_text(m.run("cutover", code=1), "--one-way")
    superuser = m.on_source()
    query(superuser, f"INSERT INTO {table} VALUES (DEFAULT, 'two')")
    said += m.run("cutover", "--one-way")
    refused(superuser, f"DELETE FROM {table}", "25006")
    same([(3,)], query(m.in_cluster(), f"""INSERT INTO {table} VALUES (DEFAULT, 'three') RETURNING "%s" """))
    expect_text(m.run("back", code=1), "no way back")
    expect_text(m.run("abort", code=1), "does not apply")
    said += m.run("finish")
    same([], query(m.in_cluster(), TRACES))
    expect("w@rd" not in said, "the password is not printed")


def can_connect(m, user):
    try:
        m.on_source(user).close()
        return True
    except psycopg2.OperationalError:
        return False


def differences(pg, cluster):
    m = source_with(pg, cluster, "differing", """CREATE TABLE t (a int, b text, v text, PRIMARY KEY (a, b));
        INSERT INTO t SELECT i, 'x', 'v' FROM generate_series(1, 300) i;
        CREATE TABLE bag (v int); ALTER TABLE bag REPLICA IDENTITY FULL; INSERT INTO bag VALUES (1), (1), (2)""")
    m.run("start")
    conn = m.in_cluster()
    refused(conn, "DELETE FROM t", "25006")
    expect_text(m.run("verify"), "All 303 rows of 2 tables are equal")
    query(conn, """SET session_replication_role = replica; DELETE FROM t WHERE a = 7; UPDATE t SET v = NULL WHERE a = 8;
        INSERT INTO t VALUES (301, 'x'); INSERT INTO bag VALUES (1), (1)""")
    expect_text(m.run("verify", code=1), "(a, b)=(7,x) is only on the source", "(a, b)=(8,x) differs",
                "(a, b)=(301,x) is only in the cluster", "(v)=(1) differs", "2 of 2 tables differ")
    other = Migration(pg, cluster, "sherd")
    other.hosts += "/differing"
    expect_text(other.run("abort", code=1), "another source")
    m.run("abort")
    for conn in m.on_source(), m.in_cluster():
        same([], query(conn, TRACES))
    expect_text(m.run("start", code=1), "is not empty")


def schema_changes(pg, cluster):
    m = source_with(pg, cluster, "changing", "CREATE TABLE t (a int PRIMARY KEY, b int); INSERT INTO t VALUES (1, 1)")
    m.run("start")
    source = m.on_source()
    query(source, "TRUNCATE t; INSERT INTO t VALUES (2, 2); ANALYZE t")
    query(source, "VACUUM FULL t")
    expect_text(m.run("verify"), "All 1 rows")
    for change, undo, message in [("CREATE TABLE late (a int)", "DROP TABLE late", "table public.late is new"),
                                  ("CREATE INDEX i ON t (b)", "DROP INDEX i", "index public.i is new"),
                                  ("ALTER TABLE t ALTER b TYPE int USING b + 1", None, "values of column public.t.b has changed")]:
        query(source, change)
        for verb in "status", "cutover":
            expect_text(m.run(verb, code=1), "schema of the source has changed", message)
        if undo:
            query(source, undo)
            m.run("status")
    query(source, "ALTER TABLE t ADD c int DEFAULT 5; INSERT INTO t VALUES (3, 3, 3)")
    conn = m.in_cluster()
    await_that(lambda: one(conn, "SELECT state FROM sherd_subscriptions") == "stopped", "the subscription stops", 60)
    expect_text(m.run("start", code=1), "column public.t.c is new")
    same([(2, 2)], query(conn, "SELECT * FROM t"))
    m.run("abort")


def changes_that_leave_the_same_definition(pg, cluster):
    schema = "CREATE TYPE e AS ENUM ('x', 'y'); CREATE TABLE t (a int PRIMARY KEY, e e, b int); INSERT INTO t VALUES (1, 'x', 1)"
    swap = "; ".join(f"ALTER TYPE e RENAME VALUE '{old}' TO '{new}'" for old, new in ("xz", "yx", "zy"))
    gap = "ALTER PUBLICATION {0} DROP TABLE t; UPDATE t SET b = 2; ALTER PUBLICATION {0} ADD TABLE t"
    for i, (change, message) in enumerate([(swap, "label public.e.x has changed"), (gap, "has not been published all the time"),
                                           ("ALTER TABLE t DROP b; ALTER TABLE t ADD b int", "column public.t.b has changed")]):
        m = source_with(pg, cluster, f"same{i}", schema)
        m.run("start")
        source = m.on_source()
        query(source, change.format(one(source, "SELECT pubname FROM pg_publication")))
        for verb in "verify", "cutover":
            expect_text(m.run(verb, code=1), message)
        m.run("abort")

    m = source_with(pg, cluster, "same_later", schema)
    m.run("start")
    m.run("cutover")
    query(m.on_source(options="-c default_transaction_read_only=off"), "ALTER TABLE t ALTER b TYPE int USING b + 1")
    expect_text(m.run("verify", code=1), "(a)=(1) differs")
    for verb in "status", "back":
        expect_text(m.run(verb, code=1), "values of column public.t.b has changed", "sherd migrate verify")
    query(m.in_cluster(), "UPDATE t SET b = 5")
    m.run("verify")
    m.run("back")
    m.run("abort")


def interrupted_cutover(pg, cluster):
    m = source_with(pg, cluster, "switching", "CREATE TABLE t (a serial PRIMARY KEY)")
    m.run("start")
    writer = m.on_source()
    query(writer, "BEGIN; INSERT INTO t DEFAULT VALUES")
    expect_text(m.run("cutover"), "Writes were paused for", "Writes go to the cluster")
    expect_text(m.run("cutover"), "Writes go to the cluster")
    expect(not is_alive(writer), "an open writer is ended")
    source = m.on_source()
    same("on", one(source, "SHOW default_transaction_read_only"))
    query(source, "SET default_transaction_read_only = off")
    for sql in "INSERT INTO t DEFAULT VALUES", "TRUNCATE t", "SET session_replication_role = replica; DELETE FROM t":
        refused(source, sql, "25006")
    conn = m.in_cluster()
    query(conn, "INSERT INTO t DEFAULT VALUES; TRUNCATE t; INSERT INTO t DEFAULT VALUES")
    query(conn, "ALTER TABLE t ADD b int")
    expect_text(m.run("back", code=1), "column public.t.b is only in the cluster")
    query(conn, "ALTER TABLE t DROP b")
    m.run("back")
    refused(m.in_cluster(), "DELETE FROM t", "25006")
    same([(3,)], query(m.on_source(), "SELECT * FROM t"))
    expect(one(m.on_source(), "INSERT INTO t DEFAULT VALUES RETURNING a") > 3, "the sequence has come back")

    for number, code in (signal.SIGINT, 1), (signal.SIGKILL, -signal.SIGKILL):
        process, writer = held_at_the_fence(m, "INSERT INTO t DEFAULT VALUES", "--one-way")
        process.send_signal(number)
        said = m.end(process, code)
        query(writer, "COMMIT")
        if number == signal.SIGINT:
            expect_text(said, "writes still go to the source")
            query(m.on_source(), "INSERT INTO t DEFAULT VALUES")
    expect_text(m.run("status"), "cutover fencing")
    m.run("abort")
    query(m.on_source(), "INSERT INTO t DEFAULT VALUES")
    for conn in m.on_source(), m.in_cluster():
        same([], query(conn, TRACES))


def held_at_the_fence(m, sql, *options):
    """Begins a cutover. Returns it, and a transaction of the source that has run `sql` and holds it up at the fence."""
    writer, look = m.on_source(application_name="sherd migrate"), m.on_source()  # The migration does not end its own sessions.
    query(writer, f"BEGIN; {sql}")
    process = m.begin("cutover", *options)
    await_that(lambda: query(look, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the cutover waits for the writer", 60)
    return process, writer


def batches_until_the_switch(pg, cluster):
    """The cluster logs its tables for the way back only after the source's last commit, and that step can be undone."""
    m = source_with(pg, cluster, "batched", "CREATE TABLE t (a int PRIMARY KEY, b int); INSERT INTO t VALUES (1, 0)")
    m.run("start")
    conn, holder = m.in_cluster(), m.in_cluster()
    process, writer = held_at_the_fence(m, "UPDATE t SET b = b + 1;" * 50)
    query(holder, "BEGIN; LOCK t IN ROW EXCLUSIVE MODE")
    query(writer, "COMMIT")
    await_that(lambda: one(conn, "SELECT b FROM t") == 50, "the last commit arrives", 60)
    updates = one(conn, "SELECT n_tup_upd FROM pg_stat_user_tables WHERE relname = 't'")
    expect(0 < updates < 50, f"a batch writes a row once, but the cluster has updated it {updates} times")
    await_that(lambda: query(conn, "SELECT 1 FROM sherd_slots WHERE state = 'starting'"), "the first slot waits for the lock", 60)
    process.send_signal(signal.SIGINT)
    await_that(lambda: not query(writer, "SELECT 1 FROM pg_trigger WHERE tgname ~ 'sherd'"), "the fence is lifted", 60)
    query(holder, "COMMIT")
    expect_text(m.end(process, 1), "writes still go to the source")

    process, writer = held_at_the_fence(m, "INSERT INTO t VALUES (2, 0)")
    query(writer, "COMMIT")
    expect_text(m.end(process), "Writes go to the cluster")
    query(conn, "INSERT INTO t VALUES (3, 0)")
    m.run("back")  # If row 2 were sent back, its duplicate key would stop the stream.
    same([(1, 50), (2, 0), (3, 0)], query(m.on_source(), "SELECT * FROM t ORDER BY a"))
    m.run("abort")


def is_alive(conn):
    try:
        query(conn, "SELECT 1")
        return True
    except psycopg2.Error:
        return False


def main():
    cases = [check, bad_arguments, without_superuser, differences, schema_changes, changes_that_leave_the_same_definition,
             interrupted_cutover, batches_until_the_switch]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--postgres", type=int, default=15)
    parser.add_argument("cases", nargs="*")
    arguments = parser.parse_args()
    with Postgres(SOURCE_SETTINGS, arguments.postgres) as pg, Cluster(1) as cluster:
        chosen = [{case.__name__: case for case in cases}[name] for name in arguments.cases] or cases
        return run_cases([(case.__name__, functools.partial(case, pg, cluster)) for case in chosen])


if __name__ == "__main__":
    sys.exit(main())
