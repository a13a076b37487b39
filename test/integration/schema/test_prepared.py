#!/usr/bin/python3
"""When a prepared statement reads its constants, and which locks Parse and Describe take. Each case that returns something also runs
on PostgreSQL, and must return the same there.

usage: test_prepared.py [CASE...]     (SHERD_BIN names the directory of the binaries)
"""
import contextlib
import struct
import sys

import switches
from cluster import Cluster
from postgres import Postgres, expect_as_postgres
from server import expect, run_cases
from test_one_schema import FLUSH, SYNC, Play, extended, told
from wire import Wire


def parse(name, sql):
    return b"P", f"{name}\0{sql}\0".encode() + struct.pack(">H", 0)


def describe(name):
    return b"D", f"S{name}\0".encode()


def run(name, *values, rows=0):
    """Bind and Execute."""
    _, (_, bind), execute = Wire.statement("", *values, rows=rows, describe=False)
    return [(b"B", b"\0" + name.encode() + bind[1:]), execute]


def exchange(session, *messages):
    session.send(*messages, SYNC)
    return session.answer()


# ---- constants ----

FIRST = ("SET DateStyle = 'ISO, MDY'; SET TimeZone = 'UTC'; SET IntervalStyle = postgres; SET xmloption = content;"
         "SET extra_float_digits = 1; SET bytea_output = hex")
LATER = ("SET DateStyle = 'ISO, DMY'; SET TimeZone = 'Asia/Tokyo'; SET IntervalStyle = sql_standard; SET xmloption = document;"
         "SET extra_float_digits = -10; SET bytea_output = escape")
OBJECTS = """CREATE TABLE t (id int PRIMARY KEY, day date); INSERT INTO t VALUES (1, '2020-01-02'), (2, '2020-02-01');
    CREATE TYPE visit AS (day date); CREATE TABLE log (day date); CREATE SCHEMA other; GRANT ALL ON t, log TO PUBLIC;
    CREATE FUNCTION since(date) RETURNS int LANGUAGE sql STABLE AS $$ SELECT $1 - '03/04/2019' $$"""
# The literals, two constants that are cast to text, an inlined body, and a cast that the shards could run.
QUERY = """SELECT id, date '01/02/2020', extract(epoch FROM timestamptz '2020-01-01'), extract(epoch FROM interval '-1 2:00'), xml 'a',
    '{01/02/2020}'::date[], '[01/02/2020,)'::daterange, '(01/02/2020)'::visit, (1 / 3::float8)::text, 'ab'::bytea::text,
    since('01/02/2020'), '01/02/2020'::text::date, to_timestamp(id)::text
    FROM t WHERE day = '01/02/2020' AND to_timestamp(id)::text <> ''"""
# PostgreSQL keeps its analysis over each of these, and sherd needs a new plan.
NEW_PLANS = ("SELECT", "SET enable_hashjoin = off", "SET ROLE prepared_clerk", "RESET ROLE", "BEGIN; CREATE TYPE unrelated AS ENUM ()",
             "ROLLBACK")


def constants_outlast_new_plans(p):
    p.admin.rows(OBJECTS)
    seen = []
    for mode in "auto", "force_generic_plan", "force_custom_plan":
        for is_run_first in False, True:
            p.app.rows(f"DEALLOCATE ALL; RESET enable_hashjoin; SET plan_cache_mode = {mode}; {FIRST}")
            p.app.rows(f"PREPARE plain AS {QUERY}; PREPARE keyed AS {QUERY} AND id = $1")
            exchange(p.app, parse("parsed", QUERY), parse("bound", QUERY + " AND id = $1"))

            def run_all():
                return [p.app.ask("EXECUTE plain"), p.app.ask("EXECUTE keyed(1)"), exchange(p.app, *run("parsed"), *run("bound", 1))]
            seen += run_all() if is_run_first else []
            p.app.rows(LATER)
            for change in NEW_PLANS:
                p.app.rows(change)
                seen += run_all()
    return seen


def sessions_keep_their_own_constants(p):
    """They are at one node, and prepare the same text."""
    p.admin.rows(OBJECTS)
    sessions, query, seen = (p.admin, p.watcher), QUERY.replace("xml 'a'", "0"), []
    for session, formats in zip(sessions, (FIRST, LATER)):
        session.rows(formats)
        exchange(session, parse("q", query))
    for formats in LATER, FIRST:
        for session in sessions:
            session.rows(f"{formats}; SET ROLE prepared_clerk")
            seen += [exchange(session, *run("q")), exchange(session, *Wire.statement(query)), session.ask(query)]
            session.rows("RESET ROLE")
    return seen


def constants_are_read_again_with_the_names(p):
    p.admin.rows(OBJECTS + "; CREATE TABLE guarded AS TABLE t; ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;"
                 "CREATE POLICY everybody ON guarded USING (true); GRANT SELECT ON guarded TO PUBLIC")
    seen = []
    for change in "ALTER TABLE guarded ADD note text", "SET search_path = other, public", "SET ROLE prepared_clerk":
        p.app.rows(f"{FIRST}; PREPARE q AS SELECT id FROM guarded WHERE day = '01/02/2020'")
        for step in LATER, change, FIRST + "; SET enable_hashjoin = off":
            p.app.rows(step)
            seen.append(p.app.ask("EXECUTE q"))
        p.app.rows("DEALLOCATE q; RESET ROLE; RESET search_path; RESET enable_hashjoin")
    return seen


def now_is_the_time_of_prepare(p):
    p.admin.rows(OBJECTS)
    (then,), = p.app.rows("PREPARE q AS SELECT timestamptz 'now' FROM t WHERE id = $1; SELECT now()")
    seen = []
    for change in *NEW_PLANS, "SET plan_cache_mode = force_custom_plan", "ALTER TABLE t ADD note text":
        p.app.rows(change)
        seen.append(p.app.ask("EXECUTE q(1)") == [(then,)])
    return seen


def constants_outlast_new_statistics(p):
    """PostgreSQL reads them again if ANALYZE has found another number of rows."""
    p.admin.rows(OBJECTS)
    p.app.rows(f"{FIRST}; PREPARE q AS SELECT id FROM t WHERE day = '01/02/2020'; {LATER}")
    p.app.rows("INSERT INTO t SELECT generate_series(3, 2000)")
    p.app.rows("ANALYZE t")
    got = p.app.ask("EXECUTE q")
    expect(got == [("1",)], got)


def other_statements_keep_their_constants(p):
    p.admin.rows(OBJECTS)
    query = "SELECT id FROM t WHERE day = '01/02/2020'"
    p.app.rows(f"{FIRST}; PREPARE q AS {query}")
    exchange(p.app, parse("declare", f"DECLARE c CURSOR FOR {query}"), parse("create", f"CREATE TABLE parsed AS {query}"),
             parse("insert", "INSERT INTO log VALUES ('01/02/2020')"))
    p.app.rows(LATER)
    return [exchange(p.app, *Wire.statement("BEGIN"), *run("declare"), *Wire.statement("FETCH c"), *Wire.statement("COMMIT")),
            exchange(p.app, *run("create")), p.app.ask("CREATE TABLE executed AS EXECUTE q; TABLE parsed; TABLE executed"),
            exchange(p.app, *run("insert"), *run("insert")),
            p.app.ask("SET ROLE prepared_clerk; DO $$ DECLARE k int; BEGIN EXECUTE 'EXECUTE q' INTO k;"
                      "INSERT INTO log SELECT day FROM t WHERE id = k; END $$; TABLE log")]


def functions_follow_their_session(p):
    """The plans of PL/pgSQL are shared by the sessions of a node."""
    p.admin.rows(OBJECTS + """; CREATE FUNCTION found() RETURNS int LANGUAGE plpgsql AS $$
        BEGIN RETURN (SELECT id FROM t WHERE day = '01/02/2020'); END $$;
        CREATE FUNCTION inlined() RETURNS date LANGUAGE plpgsql STABLE AS $$ BEGIN RETURN date '01/02/2020'; END $$""")
    seen = []
    for session, before, after in (p.admin, FIRST, LATER), (p.watcher, LATER, FIRST):
        session.rows(f"{before}; PREPARE q AS SELECT found(), inlined(), date '01/02/2020'")
        seen.append(session.ask(f"{after}; EXECUTE q"))
    return seen


NAMED = """CREATE TYPE mood AS ENUM ('a', 'b'); CREATE TYPE pair AS (m mood, n int); CREATE TABLE moods (id int, m mood);
    INSERT INTO moods VALUES (1, 'a'), (2, 'b'); CREATE TYPE named AS (); GRANT ALL ON moods TO PUBLIC;
    DROP ROLE IF EXISTS prepared_old, prepared_new; CREATE ROLE prepared_old"""
NAMES = """SELECT concat_ws(' ', id, 'a'::mood, '{a,b}'::mood[], '(a,1)'::pair, 'prepared_old'::regrole, '{prepared_old}'::regrole[],
    'named'::regtype) FROM moods WHERE m = 'a'"""
RENAMES = ("ALTER TYPE mood RENAME VALUE 'a' TO 'z'; ALTER ROLE prepared_old RENAME TO prepared_new; ALTER TYPE named RENAME TO renamed",
           "ALTER TYPE mood RENAME VALUE 'b' TO 'a'; CREATE ROLE prepared_old; CREATE TYPE named AS ()")


def names_keep_their_meaning(p):
    p.admin.rows(NAMED)
    p.app.rows(f"PREPARE plain AS {NAMES}; PREPARE keyed AS {NAMES} AND id > $1")
    exchange(p.app, parse("parsed", NAMES), parse("insert", "INSERT INTO moods VALUES ($1, 'a')"))
    seen = []
    for change in *RENAMES, "ALTER TYPE mood ADD VALUE 'c'", "ALTER TABLE moods ADD note text":
        p.admin.rows(change)
        for step in "SET plan_cache_mode = force_custom_plan", "RESET plan_cache_mode":
            p.app.rows(step)
            seen += [p.app.ask("EXECUTE plain"), p.app.ask("EXECUTE keyed(0)"), exchange(p.app, *run("parsed")), p.app.ask(NAMES),
                     exchange(p.app, *run("insert", 3), *run("insert", 4)), p.app.ask("DELETE FROM moods WHERE id > 2 RETURNING m")]
    return seen


# ---- locks ----

def kinds(session):
    """The types of the messages up to Sync, and the SQLSTATE of an error."""
    messages = session.until(b"Z")
    return b"".join(kind for kind, _ in messages), told(messages)


def locks(p):
    return p.watcher.rows(f"""SELECT relname, max(mode) FROM pg_locks JOIN pg_class c ON c.oid = relation
        WHERE pid = {p.app.pid} AND relnamespace = 'public'::regnamespace AND relkind IN ('r', 'v') GROUP BY 1 ORDER BY 1""")


def describe_locks_what_gives_rows(p):
    p.admin.rows("CREATE TABLE t (id int PRIMARY KEY); CREATE VIEW v AS TABLE t")
    seen = []
    for sql in "TABLE v", "SELECT FROM t FOR UPDATE", "DELETE FROM t RETURNING id", "DELETE FROM t", "SHOW TimeZone":
        exchange(p.app, parse("", sql))
        p.app.send(describe(""), FLUSH)
        p.app.until((b"T", b"n"))
        seen.append(locks(p))
        seen += [exchange(p.app), locks(p)]
    return seen


def describe_waits_for_the_new_schema(p):
    p.admin.rows("CREATE TABLE t (id int)")
    exchange(p.app, parse("all", "SELECT * FROM t WHERE id = $1"), parse("one", "SELECT id FROM t"), parse("none", "DELETE FROM t"))
    seen = []
    for name, change in ("all", "ALTER TABLE t ADD a int"), ("one", "ALTER TABLE t ADD b int"), ("one", "DROP TABLE t"):
        p.admin.rows("BEGIN; " + change)
        seen.append(exchange(p.app, describe("none")))
        p.app.send(describe(name), SYNC)
        seen.append(p.waits(p.app, p.admin))
        p.admin.rows("COMMIT")
        seen.append(kinds(p.app))
    p.app.ask("BEGIN; SELECT 1 / 0")
    for name in "one", "none":
        p.app.send(describe(name), SYNC)
        seen.append(kinds(p.app))
    return seen


def describe_can_be_interrupted(p):
    p.admin.rows("CREATE TABLE t (id int)")
    exchange(p.app, parse("q", "TABLE t"))
    p.admin.rows("BEGIN; LOCK t")
    p.app.rows("SET lock_timeout = '50ms'")
    return [exchange(p.app, describe("q"))]


WRITES = ("MERGE INTO t USING s ON t.id = s.id WHEN MATCHED THEN UPDATE SET at = $1",
          "INSERT INTO t SELECT id FROM s ON CONFLICT (id) DO UPDATE SET at = $1 RETURNING *",
          "WITH w AS (UPDATE t SET at = $1 RETURNING *) SELECT w.* FROM w, s",
          "WITH w AS (DELETE FROM s RETURNING id), x AS (UPDATE t SET at = $1) TABLE w")


def parse_locks_what_writes(p):
    """First Parse waits for the change, and then the change waits for Parse."""
    seen, value = [], "2026-03-01 10:00+05"
    for sql in WRITES:
        p.admin.rows("""DROP TABLE IF EXISTS t, s; CREATE TABLE t (id int PRIMARY KEY, at timestamp); INSERT INTO t VALUES (1);
            CREATE TABLE s AS SELECT 1 AS id""")
        seen += [p.during("ALTER TABLE t ALTER at TYPE timestamptz, ADD a int", extended(sql, value)), p.admin.ask("TABLE t")]
        rest = p.app.parse(sql, value)
        seen.append(locks(p))
        p.admin.begin("ALTER TABLE t ALTER at TYPE date, ADD b int")
        seen += [p.waits(p.admin, p.app), exchange(p.app, *rest), p.admin.answer(), p.admin.ask("TABLE t")]
    return seen


# ---- beside a rewrite ----

SELECT_ALL, MOMENT = "SELECT * FROM t WHERE at = $1", "2020-01-01 10:00+05"


def begin_rewrite(p):
    """It admits readers until `other` gives up its advisory lock."""
    p.admin.rows("""DROP TABLE IF EXISTS t; CREATE TABLE t AS SELECT 1 AS id, timestamp '2020-01-01 05:00' AS at;
        CREATE OR REPLACE FUNCTION slowly(n int) RETURNS int LANGUAGE plpgsql AS $$
        BEGIN PERFORM pg_advisory_xact_lock(1); RETURN n; END $$""")
    p.other.rows("SELECT pg_advisory_lock(1)")
    p.admin.begin("ALTER TABLE t ALTER id TYPE int8 USING slowly(id), ALTER at TYPE timestamptz")
    expect(p.waits(p.admin, p.other), "the rewrite does not wait")


def a_pipeline_waits_for_a_rewrite(p):
    p.app.rows("SET default_transaction_isolation = 'read committed'")  # PostgreSQL hides the new rows from an older snapshot.
    seen = []
    for messages in ([*Wire.statement(SELECT_ALL, MOMENT), *extended("UPDATE t SET id = 2 RETURNING id")],
                     [*Wire.statement("SELECT 1 FROM t WHERE at = $1", MOMENT), FLUSH, *extended("SELECT 2")],
                     [parse("", SELECT_ALL), parse("next", "SELECT 2"), *run("", MOMENT), *run("next"), SYNC],
                     [*Wire.statement(SELECT_ALL, MOMENT, rows=5), SYNC],
                     extended(SELECT_ALL + " AND slowly(id) = 1", MOMENT)):
        begin_rewrite(p)
        p.app.send(*messages)
        expect(p.waits(p.app, p.admin), f"{messages[0]} does not wait")
        p.other.rows("SELECT pg_advisory_unlock(1)")
        seen += [p.app.answer(), p.admin.answer()]
    return seen


def a_rewrite_waits_for_an_admitted_parse(p):
    begin_rewrite(p)
    rest = p.app.parse(SELECT_ALL, "2020-01-01 05:00")
    p.other.rows("SELECT pg_advisory_unlock(1)")
    expect(p.waits(p.admin, p.app), "the rewrite ends between Parse and Execute")
    got = exchange(p.app, *rest), p.admin.answer()
    expect(got == ([("1", "2020-01-01 05:00:00")], []), got)


def no_write_follows_an_admitted_parse(p):
    """The lock of a reader must not let its session write the rows that are being copied."""
    write = "UPDATE t SET id = 7"
    p.admin.rows("CREATE TABLE t (id int)")
    exchange(p.app, parse("earlier", write))
    for messages in run("earlier"), Wire.statement(write):
        begin_rewrite(p)
        p.app.parse("TABLE t")
        p.app.send(*messages, SYNC)
        expect(p.waits(p.app, p.admin), "the write does not wait")
        p.other.rows("SELECT pg_advisory_unlock(1)")
        got = p.admin.answer(), p.app.answer(), p.admin.ask("SELECT id FROM t")
        expect(got == ([], [], [("7",)]), got)


def main():
    constants = [constants_outlast_new_plans, sessions_keep_their_own_constants, constants_are_read_again_with_the_names,
                 now_is_the_time_of_prepare, other_statements_keep_their_constants, functions_follow_their_session,
                 names_keep_their_meaning]
    beside = [*constants, describe_locks_what_gives_rows, describe_waits_for_the_new_schema, describe_can_be_interrupted,
              parse_locks_what_writes, a_pipeline_waits_for_a_rewrite]
    alone = [constants_outlast_new_statistics, a_rewrite_waits_for_an_admitted_parse, no_write_follows_an_admitted_parse]

    def play(case, ports, number=0, switched=""):
        database = f"{case.__name__}_{number}"
        with contextlib.closing(Wire(ports[0])) as w:
            w.rows(f"CREATE DATABASE {database}")
        with contextlib.closing(Play(ports, database)) as p:
            for session in p.app, p.admin, p.watcher:
                session.rows("; ".join(switches.statements(switched)))
            return case(p)

    def check(case):
        theirs = play(case, [pg.port] * 3) if case in beside else None
        for number, switched in enumerate(("", "plan_cache", "move_session+force_replay", "forward_calls") if case in constants else ("",)):
            ours = play(case, [cluster.sql_port(n) for n in (1, 2, 3)], number, switched)
            for at, (mine, right) in enumerate(zip(ours or [], theirs or [], strict=True)):
                expect_as_postgres(mine, right, f"result {at} with the switches '{switched}'")

    with Postgres() as pg, Cluster() as cluster:
        for port in pg.port, cluster.sql_port(1):
            with contextlib.closing(Wire(port)) as w:
                w.rows("CREATE ROLE prepared_clerk")
        return run_cases([(case.__name__, lambda case=case: check(case)) for case in beside + alone
                          if case.__name__ in sys.argv[1:] or not sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())
