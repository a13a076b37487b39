#!/usr/bin/python3
"""Schema changes of many tables at once, and of tables with more rows than a transaction may write."""
import pathlib
import sys

from server import Server, await_that, expect, run_cases
from limits.test_survival import run, sqlstate


def many_tables(conn):
    names = [f"many.t{i}" for i in range(300)]
    run(conn, "CREATE SCHEMA many;" + "".join(f"CREATE TABLE {t} (id int PRIMARY KEY);" for t in names))
    run(conn, f"INSERT INTO {names[-1]} VALUES (1)")
    run(conn, "TRUNCATE " + ", ".join(names))
    expect(run(conn, f"SELECT count(*) FROM {names[-1]}") == [(0,)], "the last table has its row")
    run(conn, f"BEGIN; SAVEPOINT s; DROP TABLE {', '.join(names)}; ROLLBACK TO s; DROP TABLE {names[0]}; COMMIT")
    count = "SELECT count(*) FROM pg_tables WHERE schemaname = 'many'"
    expect(run(conn, count) == [(299,)], "what was rolled back is dropped")
    run(conn, "DROP SCHEMA many CASCADE")
    expect(run(conn, count) == [(0,)], "tables are left")


def truncate_large(conn):
    run(conn, "CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE); CREATE TABLE c (u int REFERENCES p (u))")
    for first in range(0, 3000, 300):
        run(conn, f"INSERT INTO p SELECT i, i FROM generate_series({first}, {first + 299}) i")
    run(conn, "INSERT INTO c VALUES (5)")
    expect(sqlstate(conn, "DELETE FROM p WHERE id > 5") == "53200", "the table is too small to show anything")
    run(conn, "TRUNCATE p CASCADE")
    left = run(conn, "SELECT (SELECT count(*) FROM p), (SELECT count(*) FROM p WHERE u = 5), (SELECT count(*) FROM c)")
    expect(left == [(0, 0, 0)], f"rows are left: {left}")
    expect(sqlstate(conn, "INSERT INTO c VALUES (5)") == "23503", "the foreign key sees an old row")
    run(conn, "INSERT INTO p VALUES (5, 5); INSERT INTO c VALUES (5)")


def costs():
    """Log syncs for each statement. The server makes a few of its own meanwhile."""
    with Server().start() as s:
        conn = s.connect()
        for sql, most in (("CREATE TABLE t# (id int NOT NULL, a int)", 1), ("ALTER TABLE t# ADD PRIMARY KEY (id)", 3),
                          ("CREATE INDEX ON t# (a)", 3), ("ALTER TABLE t# ADD b int DEFAULT 1", 3), ("CREATE VIEW v# AS TABLE t#", 1)):
            before = s.metric("sherd_raft_log_sync_seconds_count")
            for i in range(30):
                run(conn, sql.replace("#", str(i)))
            syncs = (s.metric("sherd_raft_log_sync_seconds_count") - before) / 30
            expect(syncs < most + 0.9, f"{syncs:.1f} syncs for {sql}")


def many_schemas():
    with Server().start() as s:
        conn = s.connect()
        run(conn, "CREATE ROLE tenant")
        run(conn, "CREATE DATABASE tenants")
        inner = s.connect("tenants")
        run(inner, "".join(f"CREATE SCHEMA s{i} AUTHORIZATION tenant;" for i in range(270)))
        inner.close()
        expect(sqlstate(conn, "DROP ROLE tenant") == "2BP01", "its schemas do not hold the role")
        run(conn, "DROP DATABASE tenants")
        expect(sqlstate(conn, "DROP ROLE tenant") == "00000", "schemas have outlived their database")


def indirect_dependents(conn):
    """The catalog's index has to find dependents that do not name what they use."""
    for made, dropped, dependent in (
            ("CREATE EXTENSION pg_trgm; CREATE TABLE t (a text CHECK (a % 'x'))", "EXTENSION pg_trgm", "constraint t_a_check"),
            ("CREATE EXTENSION pg_trgm; CREATE TABLE t (a text); CREATE INDEX i ON t USING gin (a gin_trgm_ops)",
             "EXTENSION pg_trgm", "index i"),
            ("CREATE EXTENSION btree_gist; CREATE TABLE t (a int); CREATE INDEX i ON t USING gist (a)", "EXTENSION btree_gist", "index i"),
            ("CREATE EXTENSION pgcrypto; CREATE VIEW v AS SELECT digest('a', 'md5')", "EXTENSION pgcrypto", "view v"),
            ("CREATE EXTENSION citext; CREATE VIEW v AS SELECT 'a'::citext = 'A' AS b", "EXTENSION citext", "view v"),
            ("CREATE EXTENSION hstore; CREATE TABLE t (a hstore[])", "EXTENSION hstore", "column a"),
            ("CREATE TYPE e AS ENUM ('1'); CREATE CAST (e AS int) WITH INOUT AS IMPLICIT; CREATE TABLE t (a e);"
             "CREATE VIEW near AS TABLE t; CREATE VIEW far AS SELECT a + 1 AS b FROM near", "CAST (e AS int)", "view far"),
            ("CREATE CAST (bool AS numeric) WITH INOUT; CREATE VIEW v AS SELECT (1 > 0)::numeric", "CAST (bool AS numeric)", "view v")):
        run(conn, "BEGIN;" + made)
        del conn.notices[:]
        run(conn, f"DROP {dropped} CASCADE; ROLLBACK")
        expect(dependent in "".join(conn.notices), f"{made}: {conn.notices}")
    run(conn, """CREATE ROLE giver; CREATE ROLE taker; CREATE TYPE label AS ENUM ('a');
                 CREATE DOMAIN narrow AS label; CREATE TABLE taken (a narrow); ALTER TABLE taken OWNER TO taker;
                 ALTER TYPE label OWNER TO giver; ALTER DOMAIN narrow OWNER TO giver""")
    expect(sqlstate(conn, "DROP OWNED BY giver") == "2BP01", "another role has lost a column")
    run(conn, "DROP OWNED BY giver, taker; DROP ROLE giver, taker")


def disk_comes_back():
    def state_mb():
        try:
            return sum(f.stat().st_size for f in pathlib.Path(s.dir).glob("**/state/*")) / 2**20
        except FileNotFoundError:  # a compaction has just ended
            return state_mb()
    with Server(values={"storage.write_buffer_mb": 1, "storage.gc_ttl": "1s"}).start() as s:
        conn = s.connect()
        run(conn, "CREATE TABLE big AS SELECT sha512(i::text::bytea) || sha512((-i)::text::bytea) FROM generate_series(1, 30000) i")
        full = state_mb()
        expect(full > 1, f"only {full:.1f} MB have reached the disk")
        run(conn, "DROP TABLE big")
        await_that(lambda: state_mb() <= full * 0.4, lambda: f"space is freed: {state_mb():.1f} of {full:.1f} MB are left", 120)
        return f"{state_mb():.1f} of {full:.1f} MB are left"


def main():
    with Server(values={"sql.transaction_locks": 2000}).start() as s:
        return run_cases([(fn.__name__, lambda fn=fn: fn(s.connect())) for fn in (many_tables, truncate_large, indirect_dependents)] +
                         [("costs", costs), ("many schemas", many_schemas),
                          ("a dropped table gives its disk back", disk_comes_back)])


if __name__ == "__main__":
    sys.exit(main())
