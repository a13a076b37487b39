#!/usr/bin/python3
"""Branches of the past, and the space that branches keep (docs/using/branches.md): test_branch_past.py [--long] [CASE...]

With --long, SHERD_BRANCHES and SHERD_TABLES set how many branches of how many tables are made and dropped.
"""
import concurrent.futures
import contextlib
import os
import signal
import sys
import tempfile

import psycopg2

from cluster import query
from nodes.test_rescue import rescue_metadata
from nodes.test_space import LOADED, SETTINGS, SUMMARY, await_free, load, notices, table_bytes
from server import await_that, expect, expect_text, run_cases
from servers import Servers

PATIENCE = 120
SHARING = "MAX_COPY_BYTES 0"  # Otherwise such small tables are copied.
TABLES = """
CREATE TABLE plain (id int PRIMARY KEY, v int); CREATE INDEX by_v ON plain (v);
CREATE TABLE emptied (id int PRIMARY KEY, v int);
CREATE TABLE retyped (id int PRIMARY KEY, v int);
CREATE TABLE home (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 2);
CREATE TABLE guest (id int PRIMARY KEY, v int) WITH (colocate_with = 'home');
"""
NAMES = "plain", "emptied", "retyped", "home", "guest"
DAMAGE = "DROP INDEX by_v", "DROP TABLE plain", "TRUNCATE emptied", "ALTER TABLE retyped ALTER v TYPE text USING 'lost'", "DROP TABLE guest"
ROWS = 1500
CLIENTS = 4


def run_in(server, database, *statements):
    """The rows of the last statement."""
    with contextlib.closing(server.connect(database)) as conn:
        return [query(conn, sql) for sql in statements][-1]


def make_parent(server, name):
    run_in(server, "sherd", f"CREATE DATABASE {name}")
    run_in(server, name, TABLES, *(f"INSERT INTO {t} SELECT g, g FROM generate_series(1, {ROWS}) g" for t in NAMES))


def expect_first_rows(server, database):
    sums = " UNION ALL ".join(f"SELECT sum(v) FROM {t}" for t in NAMES)
    found = run_in(server, database, f"{sums} UNION ALL SELECT id FROM plain WHERE v = 7")
    expect(sorted(found) == [(7,)] + [(ROWS * (ROWS + 1) // 2,)] * len(NAMES), f"{database} has {found}")


def moment(conn):
    return query(conn, "SELECT sherd_snapshot()")[0][0]


def refusal(conn, sql):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return f"{e.pgcode} {e}"
    return ""


def await_keys(server, count):
    await_that(lambda: server.metric("sherd_meta_keys") <= count, f"the metadata is back at {count} keys", PATIENCE)


def resting_keys(server):
    """The number of keys once all kinds of counters exist, and nothing of the past."""
    run_in(server, "sherd", "CREATE DATABASE warm", "CREATE DATABASE warmer TEMPLATE warm", "DROP DATABASE warmer",
           "DROP DATABASE warm", "VACUUM FULL")
    return server.metric("sherd_meta_keys")


def dropped_tables_come_back(stack):
    server = stack.enter_context(Servers(1))[1]
    conn = server.connect()
    make_parent(server, "shop")
    before = moment(conn)
    run_in(server, "shop", *DAMAGE, "CREATE TEMP TABLE brief AS SELECT 1", "DROP TABLE brief",
           "BEGIN", "CREATE TABLE unborn AS SELECT 1", "DROP TABLE unborn", "COMMIT")
    expect_text(notices(conn, "VACUUM VERBOSE"), "4 dropped or replaced tables or indexes cannot be removed yet", "AS_OF")
    server.stop(signal.SIGKILL)
    server.start(PATIENCE)
    conn = server.connect()
    query(conn, f"CREATE DATABASE saved TEMPLATE shop AS_OF '{before}' {SHARING}")
    expect_first_rows(server, "saved")
    expect_text(refusal(conn, "CREATE DATABASE late TEMPLATE shop AS_OF '-2h'"), "72000", "storage.gc_ttl")

    expect_text(notices(conn, "VACUUM FULL"), "4 dropped or replaced", "Branches read their rows")
    expect_text(refusal(conn, f"CREATE DATABASE late TEMPLATE shop AS_OF '{before}'"), "72000", "VACUUM FULL")
    expect_first_rows(server, "saved")
    query(conn, "DROP DATABASE saved")
    await_that(lambda: "dropped" not in notices(conn, "VACUUM VERBOSE"), "the wipes are done", PATIENCE)


def a_dropped_database_comes_back(stack):
    server = stack.enter_context(Servers(1))[1]
    conn = server.connect()
    make_parent(server, "shop")
    query(conn, "SET sherd.check_placement = off; ALTER DATABASE shop SET sherd.leader_region = 'eu'")
    with contextlib.closing(server.connect("shop")) as user:
        query(user, "CREATE TYPE e AS ENUM ('x'); CREATE TABLE copied (id serial, v e[]); INSERT INTO copied (v) VALUES ('{x}')")
        before = moment(conn)
        query(user, "DROP TABLE plain")
        expect_text(refusal(conn, "DROP DATABASE shop"), "55006", "There is 1 other session using the database.")
        query(conn, "SET sherd.drop_database_in_use = warn")
        expect_text(notices(conn, "DROP DATABASE shop"), "WARNING", "being accessed by other users", "AS_OF")
    await_that(lambda: not query(conn, "SELECT 1 FROM sherd_jobs"), "the drop has ended", PATIENCE)
    server.stop(signal.SIGKILL)
    conn = server.start(PATIENCE).connect()
    back = f"CREATE DATABASE {{}} TEMPLATE shop AS_OF '{before}' "
    expect_text(refusal(conn, back.format("shop") + "COPY_ACCESS true"), "3D000", "without COPY_ACCESS")
    expect_text(notices(conn, back.format("shop") + SHARING), "NOTICE", "only its owner")
    query(conn, back.format("whole") + "STRATEGY wal_log")  # The name now belongs to a later database.
    closed = query(conn, "SELECT datname FROM pg_database WHERE NOT has_database_privilege('public', oid, 'CONNECT')")
    expect({("shop",), ("whole",)} <= set(closed), closed)
    expect(run_in(server, "shop", "SHOW sherd.leader_region") == [("eu",)], "the placement rule is lost")
    with contextlib.closing(server.connect("shop")):  # A branch is kept only if it is in use.
        later = moment(conn)
        query(conn, "SET sherd.drop_database_in_use = warn")
        query(conn, "DROP DATABASE shop")
    query(conn, f"CREATE DATABASE again TEMPLATE shop AS_OF '{later}' {SHARING}")
    query(conn, "VACUUM FULL")
    expect_text(refusal(conn, back.format("late")), "3D000")
    query(conn, "RESET sherd.drop_database_in_use")
    for name in "again", "whole":
        expect_first_rows(server, name)
        found = run_in(server, name, "SELECT v::text, nextval('copied_id_seq') > id FROM copied")
        expect(found == [("{x}", True)] and not run_in(server, name, "SELECT * FROM sherd_check()"), found)
        query(conn, f"DROP DATABASE {name}")
    await_that(lambda: "dropped" not in notices(conn, "VACUUM FULL"), "the wipes are done", PATIENCE)


def lowered_maxvalue(stack):
    """Sessions that take turns make the leader log values ahead, which a copy must not count as used."""
    server = stack.enter_context(Servers(1))[1]
    conn = server.connect()
    query(conn, "CREATE DATABASE shop")
    users = [server.connect("shop") for _ in range(2)]
    query(users[0], "CREATE SEQUENCE s")
    for user in users * 6:
        query(user, "SELECT pg_sleep(0.21)")  # After BLOCK_QUICK_MS, the node fetches a single value.
        last = query(user, "SELECT nextval('s')")[0][0]
    query(users[0], f"ALTER SEQUENCE s MAXVALUE {last + 20} CYCLE")
    query(conn, "CREATE DATABASE twig TEMPLATE shop")
    for name in "twig", "shop":
        found = run_in(server, name, "SELECT nextval('s')")[0][0]
        expect(found > last, f"{name} gives {found} after {last}")


def before_a_restore(stack):
    """One change of the metadata fills an empty database and creates another."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    server, url = stack.enter_context(Servers(1, {"backup.directories": f"[{folder}]"}))[1], f"file://{folder}"
    run_in(server, "sherd", "CREATE DATABASE filled", "CREATE DATABASE created")
    run_in(server, "filled", "CREATE TABLE t AS SELECT 1", f"BACKUP DATABASE filled, created TO '{url}'")
    run_in(server, "sherd", "DROP DATABASE filled", "DROP DATABASE created", "CREATE DATABASE filled")
    before = moment(server.connect())
    run_in(server, "sherd", f"RESTORE DATABASE filled, created FROM '{url}'", f"CREATE DATABASE earlier TEMPLATE filled AS_OF '{before}'")
    expect(run_in(server, "earlier", "SELECT to_regclass('t')") == [(None,)], "the branch has a table that was restored after its moment")


def space_on_request(stack):
    server = stack.enter_context(Servers(1, SETTINGS))[1]
    conn = server.connect()
    load(conn, "t")
    query(conn, "DROP TABLE t")
    query(conn, "VACUUM")
    expect(table_bytes(server) > LOADED // 2, "the dropped rows are not kept")
    query(conn, "VACUUM FULL")
    await_free(server, "a dropped table after VACUUM FULL")

    query(conn, "CREATE DATABASE brief EXPIRES '1h'")
    with contextlib.closing(server.connect("brief")) as brief:
        load(brief, "t")
        query(brief, "DROP TABLE t")
    query(conn, "DROP DATABASE brief")
    await_free(server, "a table that was dropped before its database")


def pins_outlast_everything(stack):
    server = stack.enter_context(Servers(1, {"storage.gc_ttl": "1s"}))[1]
    conn = server.connect()
    query(conn, "CREATE TABLE cut (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2); DROP TABLE cut")
    keys = resting_keys(server) + 2  # The buckets of `home` are shards.
    make_parent(server, "a")
    query(conn, f"CREATE DATABASE b TEMPLATE a {SHARING}")
    query(conn, f"CREATE DATABASE c TEMPLATE b {SHARING}")
    with contextlib.closing(server.connect("a")) as parent:
        for value in -1, -2:
            query(parent, "; ".join(f"UPDATE {t} SET v = {value}" for t in NAMES))
        await_that(lambda: ": 0 old versions" not in notices(parent, "VACUUM VERBOSE guest"), "the versions between go", PATIENCE)
        expect_text(notices(parent, "VACUUM VERBOSE"), "or for branches")
        for sql in DAMAGE:
            query(parent, sql)
        await_that(lambda: "5 dropped or replaced" in notices(parent, "VACUUM FULL"), "the truncated rows expire", PATIENCE)
    expect_first_rows(server, "b")
    query(conn, "DROP DATABASE a")
    query(conn, "DROP DATABASE b")
    query(conn, "VACUUM FULL")
    expect_first_rows(server, "c")

    server.stop()
    server.environment["SHERD_CRASH_AT"] = "JOB_FINALIZED"
    server.start(PATIENCE)
    refusal(server.connect(), "DROP DATABASE c")
    expect(server.wait_end(PATIENCE) == -signal.SIGKILL, f"no crash:\n{server.text()}")
    del server.environment["SHERD_CRASH_AT"]
    server.start(PATIENCE)
    await_keys(server, keys)


def a_dropped_parent_frees_its_space(stack):
    server = stack.enter_context(Servers(1, {**SETTINGS, "storage.gc_ttl": "1s"}))[1]
    conn = server.connect()
    query(conn, "CREATE DATABASE a")
    with contextlib.closing(server.connect("a")) as parent:
        rows = load(parent, "t")
    query(conn, "CREATE DATABASE b TEMPLATE a")
    query(conn, "DROP DATABASE a")
    expect(run_in(server, "b", SUMMARY.format("t")) == rows, "the branch has lost rows")
    query(conn, "DROP DATABASE b")
    await_free(server, "a dropped parent")


def a_pin_goes(stack):
    """Nobody writes to the parent after the pass that has kept the pinned rows."""
    server = stack.enter_context(Servers(1, {**SETTINGS, "storage.gc_ttl": "1s"}))[1]
    conn = server.connect()
    query(conn, "CREATE DATABASE a")
    parent = server.connect("a")
    rows = load(parent, "t")
    query(conn, "CREATE DATABASE b TEMPLATE a")
    load(parent, "witness")
    query(parent, "DELETE FROM t; DELETE FROM witness")
    await_free(server, "the rows that no branch reads", 3 * LOADED)  # Deleted rows take their space twice.
    expect(run_in(server, "b", SUMMARY.format("t")) == rows, "the branch has lost rows")
    query(conn, "DROP DATABASE b")
    await_free(server, "the rows that were pinned")


def short_history(stack):
    server = stack.enter_context(Servers(1, SETTINGS))[1]
    conn = server.connect()
    query(conn, "CREATE DATABASE a")
    parent = server.connect("a")
    query(parent, "CREATE TABLE brief (id int PRIMARY KEY, v int) WITH (gc_ttl = 5, sharding = 'hash', shards = 4);"
                  "INSERT INTO brief SELECT g, 1 FROM generate_series(1, 100) g")
    # The index of a co-located table shares a shard with a table of short history, and keeps its own.
    query(parent, """CREATE TABLE host (id int PRIMARY KEY) WITH (sharding = 'hash'); CREATE TABLE wall () WITH (sharding = 'reference');
                     CREATE TABLE guest (id int PRIMARY KEY, v int UNIQUE) WITH (colocate_with = 'host');
                     CREATE TABLE beside (id int PRIMARY KEY) WITH (gc_ttl = 5); CREATE TABLE far () WITH (sharding = 'reference');
                     INSERT INTO guest VALUES (1, 1)""")
    before = moment(conn)
    query(conn, f"CREATE DATABASE b TEMPLATE a {SHARING}")

    def is_collected():
        query(parent, "UPDATE brief SET v = v + 1; UPDATE guest SET v = v + 1")
        return "72000" in refusal(parent, f"BEGIN; SET LOCAL sherd.as_of = '{before}'; SELECT sum(v) FROM brief; COMMIT")
    await_that(is_collected, "collection passes the moment", PATIENCE)
    query(parent, "ROLLBACK")
    query(parent, "VACUUM beside")
    query(parent, f"BEGIN; SET LOCAL sherd.as_of = '{before}'; SET LOCAL enable_seqscan = off")
    expect(query(parent, "SELECT id FROM guest WHERE v = 1") == [(1,)], "the index has lost its history")
    query(parent, "COMMIT")
    expect_text(refusal(conn, f"CREATE DATABASE c TEMPLATE a AS_OF '{before}'"), "72000", 'table "brief"')
    expect(run_in(server, "b", "SELECT sum(v) FROM brief") == [(100,)], "the branch has changed")


def the_past_is_bounded(stack):
    server = stack.enter_context(Servers(1))[1]
    conn = server.connect()
    query(conn, "CREATE DATABASE a")
    parent = server.connect("a")
    query(parent, "CREATE TABLE t ()")
    first = moment(conn)
    for i in range(40):
        query(parent, f"COMMENT ON TABLE t IS '{i:500000}'")
    recent = moment(conn)
    query(parent, "DROP TABLE t")
    await_that(lambda: "72000" in refusal(conn, f"CREATE DATABASE b TEMPLATE a AS_OF '{first}'") or query(conn, "DROP DATABASE b"),
               "the oldest changes are forgotten", PATIENCE)
    query(conn, f"CREATE DATABASE b TEMPLATE a AS_OF '{recent}'")
    expect(run_in(server, "b", "SELECT obj_description('t'::regclass)::int") == [(39,)], "the recent past")


def a_slot_keeps_only_its_past(stack):
    server = stack.enter_context(Servers(1))[1]
    run_in(server, "sherd", "CREATE SEQUENCE s; CREATE TABLE t (i int)", "SELECT pg_create_logical_replication_slot('x', 'test_decoding')",
           "INSERT INTO t VALUES (1)", "ALTER TABLE t RENAME i TO k")
    before = server.metric("sherd_meta_keys")
    run_in(server, "sherd", "SELECT setval('s', generate_series(1, 200))", "VACUUM FULL")
    await_keys(server, before + 20)
    expect_text(str(run_in(server, "sherd", "SELECT data FROM pg_logical_slot_get_changes('x', NULL, NULL)")), "INSERT: i[integer]:1")


def a_rescue_names_branches(stack):
    c = stack.enter_context(Servers(3))
    run_in(c[1], "sherd", "CREATE DATABASE a")
    run_in(c[1], "a", "CREATE TABLE t AS SELECT 1 AS n")
    run_in(c[1], "sherd", "CREATE TABLE cut (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    c.await_status(lambda s: len(s["shards"]) == 2, "the parent has a shard without the branch")
    run_in(c[1], "sherd", f"CREATE DATABASE b TEMPLATE a {SHARING}", "DROP DATABASE a")
    before = moment(c.connect(1))
    c.await_equal()
    c.kill(1, 2, 3)
    rescue_metadata(c[1], 0, "ONLY member")
    c.start(1)
    c.says("rescue --lost 2,3", 1, "shard 2 has lost its majority; tables sherd.public.cut, b.public.t")
    c.says("rescue --lost 2,3 --cluster one --accept-loss", 0, "")
    expect_text(refusal(c.connect(1), f"CREATE DATABASE late TEMPLATE b AS_OF '{before}'"), "72000")
    run_in(c[1], "sherd", "CREATE DATABASE late TEMPLATE b")


def many_branches(stack):
    count, tables = int(os.environ.get("SHERD_BRANCHES", 2000)), int(os.environ.get("SHERD_TABLES", 200))
    c = stack.enter_context(Servers(1, {"storage.write_buffer_mb": 4}))
    server, conn = c[1], c.connect(1)
    query(conn, "CREATE DATABASE a")
    run_in(server, "a", *(f"CREATE TABLE t{i} (id serial PRIMARY KEY, v int UNIQUE, w int); CREATE INDEX ON t{i} (w);"
                          f"INSERT INTO t{i} (v) VALUES (1)" for i in range(tables)))

    def churn_alone(name, rounds):
        with contextlib.closing(c.connect(1)) as own:
            for i in range(rounds):
                query(own, f"CREATE DATABASE {name} TEMPLATE a {SHARING}")
                if i % 10 == 0:
                    run_in(server, name, "UPDATE t0 SET w = 1")
                query(own, f"DROP DATABASE {name}")

    def churn(rounds):
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(lambda i: churn_alone(f"b{i}", rounds // CLIENTS), range(CLIENTS)))

    def sizes():
        """The memory of the Raft logs has bounds of its own."""
        logs = server.metric("sherd_raft_log_memory_bytes") + server.metric("sherd_raft_memtable_bytes")
        return [server.metric("sherd_meta_keys"), server.metric("sherd_shard_fences"), server.metric("sherd_memory_used_bytes") - logs,
                table_bytes(server)]

    query(conn, f"CREATE DATABASE b TEMPLATE a {SHARING}")
    entries = -server.metric("sherd_raft_proposals_total")
    query(conn, "DROP DATABASE b")
    entries += server.metric("sherd_raft_proposals_total")
    churn(count // 4)
    keys, _, memory, disk = early = sizes()
    churn(count - count // 4)
    await_keys(server, keys)
    _, fences, late_memory, late_disk = late = sizes()
    expect(entries < 30, f"a drop takes {entries} log entries")
    expect(fences < 1000 + 6 * tables and late_memory < memory + (16 << 20) and late_disk < disk + (32 << 20), f"{early} became {late}")
    query(conn, "CREATE TABLE last (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    c.await_status(lambda s: len(s["shards"]) == 2, "the shard splits")
    return f"{entries:.0f} log entries a drop; keys, fences, memory and disk: {early}, then {late}"


QUICK = (dropped_tables_come_back, a_dropped_database_comes_back, lowered_maxvalue, before_a_restore)
LONG = (pins_outlast_everything, space_on_request, a_dropped_parent_frees_its_space, a_pin_goes, short_history, the_past_is_bounded,
        a_slot_keeps_only_its_past, a_rescue_names_branches, many_branches)


def run_case(case):
    with contextlib.ExitStack() as stack:
        return case(stack)


if __name__ == "__main__":
    named = [case for case in QUICK + LONG if case.__name__ in sys.argv]
    sys.exit(run_cases([(case.__name__, lambda case=case: run_case(case)) for case in named or (LONG if "--long" in sys.argv else QUICK)]))
