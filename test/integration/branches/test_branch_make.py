#!/usr/bin/python3
"""CREATE DATABASE ... TEMPLATE and its options (docs/using/branches.md): test_branch_make.py [--long] [CASE...]

A branch is compared with the full copy that STRATEGY wal_log makes. The cases share one server.
"""
import itertools
import pathlib
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import query
from server import Server, await_that, expect, expect_text, run_cases
from operations import test_backup
from operations.test_backup import dump, one, refused, same, uses
from routines.test_schedules import gives
from schema.test_schema_dump import SCHEMA, load

# Tables that share their rows, with all that describes their stored bytes.
SHARED = """
CREATE EXTENSION vector;
CREATE TYPE zoo.spare AS ENUM ('a', 'b');
CREATE TEXT SEARCH CONFIGURATION zoo.words (COPY = english);
CREATE TABLE zoo.plain (id int PRIMARY KEY, lost zoo.spare, lost_too zoo.spare[], m zoo.mood, s zoo.span, doc jsonb,
                        name text COLLATE zoo.german, v vector(2), other oid);
INSERT INTO zoo.plain SELECT i, 'b', '{a}', 'glad', zoo.span(i, i + 1), jsonb_build_object('k', i % 9), 'boats ' || i,
                             ARRAY[i % 40, i / 40]::vector, 'zoo.pet'::regclass FROM generate_series(1, 1100) i;
DROP TYPE zoo.spare CASCADE;
ALTER TABLE zoo.plain ADD late text DEFAULT 'missing';
DELETE FROM zoo.plain WHERE id % 100 = 0;
CREATE INDEX ON zoo.plain (name) INCLUDE (late);
CREATE INDEX ON zoo.plain USING gin (doc);
CREATE INDEX ON zoo.plain USING gin (to_tsvector('zoo.words', name));
CREATE INDEX ON zoo.plain USING ivfflat (v) WITH (lists = 4);
ANALYZE zoo.plain;
CREATE TABLE zoo.keyed AS SELECT id, m, other FROM zoo.plain WHERE id < 9;
CREATE INDEX ON zoo.keyed ((ARRAY[m]));
CREATE TABLE zoo.partial AS TABLE zoo.keyed;
CREATE INDEX ON zoo.partial (id) WHERE other = 'zoo.pet'::regclass;
CREATE MATERIALIZED VIEW zoo.summary AS SELECT m, count(*) FROM zoo.plain GROUP BY m;
SELECT lo_from_bytea(4711, 'large');
"""
NEAREST = "SELECT id FROM zoo.plain ORDER BY v <-> '[7,7]' LIMIT 1"
READS = ["SELECT name, late FROM zoo.plain WHERE name = 'boats 77'", "SELECT count(*) FROM zoo.plain WHERE doc @> '{\"k\": 1}'",
         "SELECT id FROM zoo.plain WHERE to_tsvector('zoo.words', name) @@ to_tsquery('zoo.words', 'boat & 78')",
         NEAREST, "SELECT count(*) FROM zoo.keyed WHERE ARRAY[m] = '{glad}'",
         "SELECT count(*) FROM zoo.farm f JOIN zoo.barn b ON b.farm = f.id, zoo.kind", "TABLE zoo.summary",
         "SELECT lo_get(4711)::text"]
ROWS = "CREATE TABLE t (id serial PRIMARY KEY, v text); CREATE INDEX ON t (v); INSERT INTO t (v) SELECT 'v' || generate_series(1, 100)"


def notices_of(db, sql):
    del db.notices[:]
    query(db, sql)
    return "".join(db.notices)


def layers(db, name):
    """The most layers that one of its indexes has, or None if it is no branch."""
    found = query(db, "SELECT layers FROM sherd_branches WHERE branch = %s", [name])
    return found[0][0] if found else None


def database(s, name, sql):
    query(s.connect(), f"CREATE DATABASE {name}")
    db = s.connect(name)
    query(db, sql)
    return db


def same_as_a_copy(s):
    db, port = s.connect(), s.ports["sql"]
    query(db, "CREATE DATABASE shop")
    schema = pathlib.Path(test_backup.__file__).with_name("backup_schema.sql").read_text()
    load(port, "sherd", "shop", "SET client_min_messages = warning;" + SCHEMA + schema + SHARED)
    query(db, "CREATE DATABASE copy TEMPLATE shop STRATEGY wal_log")
    told = notices_of(db, "CREATE DATABASE based TEMPLATE shop MAX_COPY_BYTES 0")
    expect_text(told, *(f'the rows of table "{name}" are copied' for name in ("pet", "ids", "keyed", "partial")))
    expect_text(told, "the list of large objects is copied")
    expect('"plain"' not in told, told)
    query(db, "CREATE DATABASE flat TEMPLATE shop MAX_LAYERS 0")
    same([layers(db, name) for name in ("copy", "based", "flat")], [None, 1, 0])

    def contents(name):
        conn = s.connect(name)
        return dump(port, name) + [query(conn, sql) for sql in READS] + uses(conn)

    wanted = contents("copy")
    for name in "based", "flat":
        gives(s.connect(name), "SELECT * FROM sherd_check()")
        plan = query(s.connect(name), "EXPLAIN " + NEAREST)
        expect_text(str(plan), "plain_v_idx")
        same(wanted, contents(name))


def generations(s):
    db, parent = s.connect(), database(s, "g0", ROWS)
    query(parent, "ANALYZE t")
    steps = [("MAX_COPY_BYTES 0", 1), ("", 1), ("MAX_COPY_BYTES 0", 2), ("MAX_COPY_BYTES 0 MAX_LAYERS 2", 2)]
    for i, (options, wanted) in enumerate(steps, 1):
        query(db, f"CREATE DATABASE g{i} TEMPLATE g{i - 1} {options}")
        rows, child = query(parent, "TABLE t ORDER BY id"), s.connect(f"g{i}")
        query(parent, "UPDATE t SET v = 'later'")
        same([wanted, rows], [layers(db, f"g{i}"), query(child, "TABLE t ORDER BY id")])
        gives(child, "SELECT * FROM sherd_check()")
        gives(child, "SELECT count(*) FROM pg_stats WHERE tablename = 't'", (2,))
        query(child, f"DELETE FROM t WHERE id = {i}; UPDATE t SET v = 'changed' WHERE id = {50 + i}; INSERT INTO t (v) VALUES ('new')")
        parent = child
    query(db, "CREATE DATABASE small TEMPLATE g0")
    same([0], [layers(db, "small")])


def in_the_past(s):
    db, parent = s.connect(), database(s, "past", ROWS)
    before = one(db, "SELECT sherd_snapshot()")
    query(parent, "DELETE FROM t WHERE id > 10; CREATE TABLE newer (a int)")
    between = one(db, "SELECT sherd_snapshot()")
    query(parent, "DROP TABLE t")
    parent.close()
    query(db, "ALTER DATABASE past RENAME TO present")
    for name, options, count in (("first", f"{before} MAX_COPY_BYTES 0", 100), ("second", f"'{between}' STRATEGY wal_log", 10)):
        query(db, f"CREATE DATABASE {name} TEMPLATE present AS_OF {options}")
        child = s.connect(name)
        gives(child, "SELECT count(*), to_regclass('newer') IS NOT NULL FROM t", (count, count == 10))
        gives(child, "INSERT INTO t (v) VALUES ('new') RETURNING id > 100", (True,))
        query(child, f"SET sherd.as_of = '{between}'")
        refused(child, "TABLE t", "0A000")
    refused(db, f"CREATE DATABASE never TEMPLATE first AS_OF {before}", "3D000", "did not exist")
    refused(db, "CREATE DATABASE never TEMPLATE present AS_OF '2001-01-01'", "72000")
    refused(db, "CREATE DATABASE never TEMPLATE present AS_OF '2999-01-01'", "22023", "future")
    gives(db, "SELECT job_id FROM sherd_jobs WHERE kind = 'restore'")


def renamed_roles(s):
    db = database(s, "rotated", "CREATE ROLE app; CREATE TABLE granted (); GRANT SELECT ON granted TO app; CREATE TABLE owned ();"
                                "ALTER TABLE owned OWNER TO app; CREATE PUBLICATION p; ALTER PUBLICATION p OWNER TO app")
    before = one(db, "SELECT sherd_snapshot()")
    query(db, "ALTER ROLE app RENAME TO former; CREATE ROLE app")
    query(db, f"CREATE DATABASE unrotated TEMPLATE rotated AS_OF {before}")
    gives(s.connect("unrotated"), """SELECT rolname, has_table_privilege(r.oid, 'granted', 'SELECT'), relowner = r.oid, pubowner = r.oid
          FROM pg_roles r, pg_class, pg_publication WHERE rolname IN ('app', 'former') AND relname = 'owned' ORDER BY 1""",
          ("app", False, False, False), ("former", True, True, True))
    query(db, "DROP DATABASE unrotated WITH (FORCE)")
    query(db, "DROP OWNED BY former; DROP ROLE former")
    query(db, f"CREATE DATABASE unrotated TEMPLATE rotated AS_OF {before}")
    gives(s.connect("unrotated"), """SELECT has_table_privilege('app', 'granted', 'SELECT'), tableowner ~ '^dropped_role_'
          FROM pg_tables WHERE tablename = 'owned'""", (False, True))


def schema_only(s):
    db = s.connect()
    database(s, "filled", ROWS + "; CREATE MATERIALIZED VIEW m AS TABLE t")
    for name, strategy, wanted in ("bare", "file_copy", 0), ("bare_copy", "wal_log", None):
        query(db, f"CREATE DATABASE {name} TEMPLATE filled SCHEMA_ONLY true STRATEGY {strategy}")
        child = s.connect(name)
        gives(child, "INSERT INTO t (v) VALUES ('first') RETURNING id", (1,))
        gives(child, "SELECT count(*) FROM t", (1,))
        refused(child, "TABLE m", "55000")
        same([wanted], [layers(db, name)])


def refusals(s):
    db = s.connect()
    database(s, "guarded", ROWS + "; CREATE ROLE maker LOGIN CREATEDB")
    for options, state in [("AS_OF 'soon'", "22023"), ("AS_OF ''", "22023"), ("SCHEMA_ONLY 7", "42601"), ("MAX_LAYERS 17", "22023"),
                           ("MAX_COPY_BYTES -1", "22023"), ("MAX_LAYERS 1 STRATEGY wal_log", "22023")]:
        refused(db, f"CREATE DATABASE never TEMPLATE guarded {options}", state)
    refused(db, "CREATE DATABASE never TEMPLATE template0 AS_OF '-1ms'", "22023")
    query(db, "SET ROLE maker")
    refused(db, "CREATE DATABASE never TEMPLATE guarded", "42501")
    query(s.connect(), "ALTER DATABASE guarded OWNER TO maker")
    refused(db, "CREATE DATABASE never TEMPLATE guarded AS_OF '-1ms'", "42501", "superuser")
    query(db, "CREATE DATABASE owned TEMPLATE guarded MAX_COPY_BYTES 0")
    child = s.connect("owned")
    query(child, "SET ROLE maker")
    refused(child, "TABLE t", "42501")


def template1_without_objects(s):
    db, template = s.connect(), s.connect("template1")
    for i, (change, undo, shows) in enumerate([
            ("CREATE PUBLICATION p", "DROP PUBLICATION p", "SELECT count(*) = 1 FROM pg_publication"),
            ("DROP SCHEMA public", "CREATE SCHEMA public AUTHORIZATION pg_database_owner", "SELECT to_regnamespace('public') IS NULL"),
            ("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC", "ALTER DEFAULT PRIVILEGES REVOKE SELECT ON TABLES FROM PUBLIC",
             "SELECT count(*) = 1 FROM pg_default_acl"),
            ("REVOKE ALL ON SCHEMA public FROM PUBLIC", "GRANT USAGE ON SCHEMA public TO PUBLIC",
             "SELECT NOT has_schema_privilege('pg_monitor', 'public', 'USAGE')")]):
        query(template, change)
        query(db, f"CREATE DATABASE plain{i} LOCALE 'C'")
        query(template, undo)
        gives(s.connect(f"plain{i}"), shows, (True,))
    gives(db, "SELECT DISTINCT datcollate FROM pg_database WHERE datname ~ '^plain'", ("C",))


def one_name_for_several(s):
    database(s, "wanted", ROWS)

    def create(conn):
        try:
            query(conn, "CREATE DATABASE contested TEMPLATE wanted")
        except psycopg2.Error as e:
            return e.pgcode
        return "00000"

    with ThreadPoolExecutor() as pool:
        same(["00000", "42P04", "42P04"], sorted(pool.map(create, [s.connect() for _ in range(3)])))


def placement(s):
    db = s.connect()
    database(s, "ruled", ROWS)
    query(db, "SET sherd.check_placement = off")
    query(db, "ALTER DATABASE ruled SET sherd.regions = 'eu'; ALTER DATABASE ruled SET lock_timeout = '9s'")
    refused(db, "CREATE DATABASE heir TEMPLATE ruled", "55000", "outside its regions")
    query(db, "ALTER SYSTEM SET sherd.strict_placement = off")
    query(db, "CREATE DATABASE heir TEMPLATE ruled")
    query(db, "ALTER SYSTEM RESET sherd.strict_placement")
    gives(db, "SELECT setconfig FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE datname = 'heir'",
          (["sherd.regions=eu"],))
    same([1], [layers(db, "heir")])  # Even so few rows are not copied out of their shard.
    query(db, "ALTER DATABASE ruled RESET ALL; ALTER DATABASE heir RESET ALL")


def many_tables(count, rows):
    return "".join(f"CREATE TABLE t{i} (id int PRIMARY KEY, v text); CREATE INDEX ON t{i} (v);"
                   f"INSERT INTO t{i} SELECT i, md5(i::text) FROM generate_series(1, {rows if i % 2 else 1}) i;" for i in range(count))


def commits_do_not_grow(s):
    """The counter includes background work, so the lowest count is the true one."""
    db, numbers = s.connect(), itertools.count()

    def commits(tables):
        name, before = f"counted{next(numbers)}", s.metric("sherd_raft_proposals_total")
        query(db, f"CREATE DATABASE {name} TEMPLATE wide{tables} MAX_COPY_BYTES {tables * 1000}")
        count = s.metric("sherd_raft_proposals_total") - before
        same([1], [layers(db, name)])
        return count

    for tables in 2, 40:
        database(s, f"wide{tables}", many_tables(tables, 60))
    limit = min(commits(2) for _ in range(10)) + 2  # A large branch reserves object ids up to twice.
    counts = [commits(40) for _ in range(10)]
    expect(min(counts) <= limit, f"a branch of 40 tables takes {counts} commits, and the limit is {limit:.0f}")
    return f"at most {limit:.0f} commits"


def crashes(s):
    database(s, "frail", ROWS + "; CREATE TABLE one AS SELECT 1 AS a; CREATE TABLE ids AS SELECT 't'::regclass AS c")
    for i, point in enumerate(("SCHEMA_BUILT:2", "RESTORE_FENCED")):
        s.stop()
        s.environment["SHERD_CRASH_AT"] = point
        refused(s.start().connect(), f"CREATE DATABASE adopted{i} TEMPLATE frail MAX_COPY_BYTES 1000", None)
        s.wait_end()
        del s.environment["SHERD_CRASH_AT"]
        db = s.start().connect()
        await_that(lambda db=db, i=i: layers(db, f"adopted{i}") == 1, "the job is taken over")
        gives(s.connect(f"adopted{i}"), "SELECT count(*), min(a), min(c::text) FROM t, one, ids", (100, 1, "t"))


def beside_schema_changes(s):
    """Each transaction adds a table and counts it in a row, and some branches are cancelled half-way."""
    db, parent, is_done = s.connect(), database(s, "busy", ROWS + "; CREATE TABLE n AS SELECT 0 AS n"), threading.Event()

    def migrate():
        while not is_done.is_set():
            n = one(parent, "SELECT n FROM n") + 1
            query(parent, f"BEGIN; CREATE TABLE m{n} AS SELECT {n} AS a; DROP TABLE IF EXISTS m{n - 1}; UPDATE n SET n = {n}; COMMIT")
            query(parent, "CREATE INDEX CONCURRENTLY passing ON t (v, id)")
            query(parent, "DROP INDEX passing")

    with ThreadPoolExecutor() as pool:
        work = pool.submit(migrate)
        try:
            await_that(lambda: one(s.connect("busy"), "SELECT n FROM n") > 0, "the first migration")
            for i in range(60):
                try:
                    query(db, f"SET statement_timeout = {i % 2 * (1 + i // 2)}")
                    query(db, f"CREATE DATABASE busy{i} TEMPLATE busy MAX_COPY_BYTES {i % 3 * 200}")
                except psycopg2.Error as e:
                    expect(i % 2 and e.pgcode in ("57014", "08007", "40003"), f"{e.pgcode} {e}")
                    continue
                child = s.connect(f"busy{i}")
                n = one(child, "SELECT n FROM n")
                gives(child, f"TABLE m{n}", (n,))
                gives(child, "SELECT * FROM sherd_check()")
                child.close()
        finally:
            is_done.set()
        work.result()
    await_that(lambda: not query(s.connect(), "SELECT 1 FROM sherd_jobs WHERE kind = 'restore'"), "the cancelled jobs end")


def at_the_limit(s):
    db = s.connect()
    database(s, "root", ROWS)
    for i in range(1000 - one(db, "SELECT count(*) FROM sherd_branches")):
        query(db, f"CREATE DATABASE leaf{i} TEMPLATE root MAX_COPY_BYTES 0")
    refused(db, "CREATE DATABASE over TEMPLATE root EXPIRES '1h'", "54000", "1000 branches")
    expect_text(notices_of(db, "CREATE DATABASE over TEMPLATE root"), "is a full copy", "1000 branches")
    gives(s.connect("over"), "SELECT count(*) FROM t", (100,))
    query(db, "DROP DATABASE leaf0")
    query(db, "CREATE DATABASE under TEMPLATE root")
    same([None, 0], [layers(db, "over"), layers(db, "under")])


CASES = [same_as_a_copy, generations, in_the_past, renamed_roles, schema_only, refusals, template1_without_objects,
         one_name_for_several, placement, commits_do_not_grow]
LONG_CASES = [crashes, beside_schema_changes, at_the_limit]

if __name__ == "__main__":
    named = [case for case in CASES + LONG_CASES if case.__name__ in sys.argv]
    with Server() as server:
        server.start()
        code = run_cases([(case.__name__, lambda case=case: case(server))
                          for case in named or CASES + (LONG_CASES if "--long" in sys.argv else [])])
    sys.exit(code)
