#!/usr/bin/python3
"""A standby follows its primary (M2 to M7 in docs/internals/standby.md): test_standby_follow.py [--long] [CASE...]

The primary is the oracle: each mark must equal it at the mark's moment. The short cases share one pair.
"""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

import psycopg2

from cluster import BIN, Cluster, query
from nodes.test_disk_faults import Disk, why_no_disks
from nodes.test_rescue import rescue_metadata
from operations import test_backup
from operations.test_backup import dump, refused, same
from schema.test_schema_dump import SCHEMA, load
from server import Server, await_that, expect, expect_text, run_cases
from servers import Servers
from sites import Link, Pair, contents, one, status

ACCOUNTS = """CREATE TABLE account (id int PRIMARY KEY, balance int, note text) WITH (sharding = 'hash', shards = 4);
              CREATE INDEX ON account (balance); CREATE TABLE move (id serial PRIMARY KEY, amount int);
              INSERT INTO account SELECT i, 100, repeat('x', 100) FROM generate_series(1, 3000) i"""
SUM = "SELECT sum(balance) FROM account"


@contextlib.contextmanager
def transfers(connect):
    """Meanwhile a client moves money between shards, and adds and deletes rows."""
    errors, done = [], threading.Event()

    def work():
        try:
            with contextlib.closing(connect()) as conn:
                n = 0
                while not done.wait(0.01):
                    n += 1
                    query(conn, f"UPDATE account SET balance = balance - 1 WHERE id = {1 + n % 97}; "
                                f"UPDATE account SET balance = balance + 1 WHERE id = {1 + n * 7 % 89}; "
                                f"INSERT INTO move (amount) VALUES ({n}); DELETE FROM move WHERE id = currval('move_id_seq') - 5")
        except psycopg2.Error as e:
            errors.append(e)

    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    expect(not errors, f"a commit on the primary has failed: {errors}")


def shard_count(conn):
    return one(conn, "SELECT count(DISTINCT shard_id) FROM sherd_shards")


def same_dumps(p, database):
    """A sequence may be ahead by what the primary's nodes have in hand. pg_dump leaves out the unlogged rows of any standby."""
    p.catch_up()
    dumps = [dump(s.ports["sql"], database, "--no-unlogged-table-data") for s in (p.primary, p.standby)]
    same(*([line for line in lines if "setval(" not in line] for lines in dumps))
    for first, second in zip(*([int(line.split(", ")[1]) for line in lines if "setval(" in line] for lines in dumps), strict=True):
        expect(0 <= abs(second) - abs(first) < 10000, f"a sequence is at {first} on the primary, and at {second} on the standby")


# ---- with one pair ----

def first_copy(p):
    query(p.a, ACCOUNTS)
    query(p.a, "CREATE ROLE copier LOGIN REPLICATION")
    query(p.a, "CREATE DATABASE shop")
    schema = pathlib.Path(test_backup.__file__).with_name("backup_schema.sql").read_text()
    load(p.primary.ports["sql"], "sherd", "shop", "SET client_min_messages = warning;" + SCHEMA + schema)
    query(p.b, "CREATE TABLE own (a int PRIMARY KEY); INSERT INTO own VALUES (1)")  # It has the id of a table of the primary.
    refused(p.b, f"CREATE STANDBY 'host=127.0.0.1 port={p.link.port} user=sherd'", "55000", "not empty")
    query(p.b, "DROP TABLE own")
    refused(p.b, f"CREATE STANDBY 'host=127.0.0.1 port={p.link.port} user=copier'", "42501", "superuser")
    refused(p.b, f"CREATE STANDBY 'host=127.0.0.1 port={p.standby.ports['sql']} user=sherd'", "55000", "itself")
    query(p.b, "CREATE ROLE watcher LOGIN")
    watcher = psycopg2.connect(host="127.0.0.1", port=p.standby.ports["sql"], user="watcher", dbname="sherd")
    with transfers(p.primary.connect):
        p.create()
        for _ in range(2):
            p.catch_up()
            p.expect_equal()
    with contextlib.closing(watcher), contextlib.suppress(psycopg2.OperationalError):
        expect(False, f"a session has outlived its role, and is now {one(watcher, 'SELECT current_user')!r}")
    same_dumps(p, "shop")
    a, b = p.primary.connect("shop"), p.standby.connect("shop")
    for sql in test_backup.USES[:8]:
        same(query(a, sql), query(b, sql))
    await_that(lambda: shard_count(p.b) == shard_count(p.a), "the standby has the primary's shards")


def reading(p):
    expect(query(p.b, "SELECT pg_is_in_recovery(), current_setting('transaction_read_only')") == [(True, "on")], "it claims to be writable")
    expect(one(p.b, "SELECT now() - pg_last_xact_replay_timestamp() < '1 min'"), "the mark has no recent time")
    expect(query(p.a, "SELECT pg_is_in_recovery(), pg_last_xact_replay_timestamp()") == [(False, None)], "the primary has changed")
    expect(one(p.b, "SELECT pg_last_wal_replay_lsn() - '0/0' = sherd_snapshot()"), "the position is not that of the mark")
    expect(one(p.a, "SELECT pg_last_wal_replay_lsn()") is None, "the primary has replayed something")
    here, there = (int(one(c, "SELECT sherd_transaction_id()").split(".")[1]) for c in (p.a, p.b))
    expect(abs(here - there) > 10 ** 9, f"the sites may give out the same transaction ids: {here}, {there}")
    ports = f"{p.standby.ports['sql']},{p.primary.ports['sql']}"
    with contextlib.closing(psycopg2.connect(f"host=127.0.0.1,127.0.0.1 port={ports} user=sherd target_session_attrs=read-write")) as c:
        expect(c.info.port == p.primary.ports["sql"], "a client that wants to write has taken the standby")
    for sql in ["INSERT INTO move VALUES (0)", "SELECT * FROM account FOR UPDATE", "SELECT nextval('move_id_seq')", "CREATE ROLE x",
                "CREATE TEMP TABLE x ()", "CREATE DATABASE x", "ANALYZE account", "REINDEX TABLE account", "LISTEN x", "NOTIFY x",
                "BEGIN READ WRITE", "BEGIN; LOCK account", "SELECT pg_create_logical_replication_slot('x', 'pgoutput')",
                "BACKUP CLUSTER TO 'file:///nowhere'", "SELECT lo_create(0)", "ALTER SYSTEM SET work_mem = '8MB'",
                "SELECT pg_current_snapshot()", "SELECT txid_current()", "SELECT pg_current_wal_lsn()"]:
        refused(p.b, sql, "25006")
        query(p.b, "ROLLBACK")
    with contextlib.closing(p.standby.connect()) as past:
        query(past, "SET sherd.as_of = '-1s'")
        refused(past, SUM, "0A000", "standby")
    with contextlib.closing(p.standby.connect("shop")) as b, contextlib.closing(p.primary.connect("shop")) as a:
        same(*(query(c, "SET ROLE guest; SELECT count(*) FROM zoo.pet") for c in (a, b)))  # It has a policy.


def changes_under_readers(p):
    query(p.a, "CREATE TABLE gone AS SELECT generate_series(1, 5000) n; CREATE TABLE changed (id int PRIMARY KEY, v int); "
               "CREATE INDEX by_v ON changed (v); INSERT INTO changed SELECT i, i FROM generate_series(1, 500) i")
    p.catch_up()
    with contextlib.closing(p.standby.connect()) as old:
        query(old, "BEGIN ISOLATION LEVEL READ COMMITTED; DECLARE c CURSOR FOR SELECT n FROM gone; FETCH 1 FROM c")
        seen = "SELECT sherd_snapshot(), (SELECT note FROM account WHERE id = 1)"
        before = query(old, seen)
        query(p.b, "PREPARE by_index AS SELECT id FROM changed WHERE v = 1000; EXECUTE by_index")
        query(p.a, "DROP TABLE gone; DROP INDEX by_v; UPDATE changed SET v = 1000 WHERE id = 7; UPDATE account SET note = 'y' WHERE id = 1")
        p.catch_up()
        expect(query(p.b, "EXECUTE by_index") == [(7,)], "a plan has read a dropped index")
        expect(query(old, seen) == before, "a transaction has seen two marks")
        expect(len(query(old, "FETCH ALL FROM c")) == 4999, "the DROP has cut a query short")
        refused(old, "SELECT * FROM changed", "40001")
    swap_under_readers(p)


def swap_under_readers(p):
    """The table that takes over was empty at the readers' moment, and the rows had other labels, fields and stems."""
    total = "CREATE OR REPLACE FUNCTION total() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM {}'"
    query(p.a, "CREATE SCHEMA live CREATE TABLE t (n int); CREATE SCHEMA stage CREATE TABLE t (n int); INSERT INTO live.t VALUES (1); "
               "CREATE TABLE successor (n int); CREATE FUNCTION same() RETURNS int RETURN 1; " + total.format("changed"))
    query(p.a, "CREATE TYPE state AS ENUM ('open'); CREATE TYPE step AS (s state); CREATE TABLE live.point (x int); "
               "CREATE TEXT SEARCH CONFIGURATION words (COPY = english); CREATE TABLE task AS SELECT ARRAY[ROW('open')::step] steps; "
               "CREATE TABLE place AS SELECT ROW(1)::live.point p; CREATE TABLE note AS SELECT to_tsvector('words', 'running') v")
    p.catch_up()
    with contextlib.ExitStack() as stack:
        readers = {sql: stack.enter_context(contextlib.closing(p.standby.connect()))
                   for sql in ("SELECT count(*) FROM live.t", "SELECT total()", "SELECT count(*) FROM task WHERE steps[1].s = 'open'",
                               "SELECT cardinality(enum_range(NULL::state)) - 1",
                               "SELECT (p).x FROM place", "SELECT count(*) FROM note WHERE v @@ to_tsquery('words', 'running')")}
        for old in readers.values():
            query(old, "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT sherd_snapshot()")
        for sql in ("ALTER TYPE state RENAME VALUE 'open' TO 'old'; ALTER TYPE state ADD VALUE 'open'",
                    "ALTER TABLE live.point RENAME x TO old; ALTER TABLE live.point ADD x int",
                    "ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR asciiword WITH simple",
                    "UPDATE task SET steps = ARRAY[ROW('open')::step]; UPDATE place SET p.x = 1; UPDATE note SET v = 'running'"):
            query(p.a, sql)
        query(p.a, "INSERT INTO stage.t VALUES (2); INSERT INTO successor VALUES (2); ALTER SCHEMA live RENAME TO past; "
                   "ALTER SCHEMA stage RENAME TO live; " + total.format("successor"))
        p.catch_up()
        for sql, old in readers.items():
            expect(query(p.b, sql) == query(old, "SELECT same() FROM account LIMIT 1") == [(1,)], f"a reader is wrong beside {sql}")
            refused(old, sql, "40001")
    query(p.a, "DROP FUNCTION total, same; DROP TABLE successor, task, place, note; DROP SCHEMA live, past CASCADE; "
               "DROP TYPE step, state; DROP TEXT SEARCH CONFIGURATION words")


def schema_changes(p):
    for sql in ["CREATE INDEX ON account (note)", "ALTER TABLE account ALTER balance TYPE bigint", "TRUNCATE changed",
                "ALTER TABLE account SET (shards = 6)", "ALTER TABLE changed RENAME TO renamed", "SELECT setval('move_id_seq', 70000)",
                "CREATE TABLE everywhere (id int PRIMARY KEY) WITH (sharding = 'reference'); INSERT INTO everywhere VALUES (1)",
                "CREATE ROLE late LOGIN; GRANT SELECT ON account TO late", "CREATE TEMP TABLE passing AS SELECT 1"]:
        query(p.a, sql)
    same_dumps(p, "sherd")
    expect(query(p.b, "SET ROLE late; SELECT id FROM account WHERE note = 'y'") == [(1,)], "the new index or the new role is missing")
    query(p.b, "RESET ROLE")


def branches(p):
    query(p.a, "CREATE DATABASE twig TEMPLATE sherd MAX_COPY_BYTES 0")
    with contextlib.closing(p.primary.connect("twig")) as twig:
        query(twig, "DELETE FROM account WHERE id < 10; UPDATE account SET note = 'twig' WHERE id = 10")
        query(p.a, "UPDATE account SET note = 'parent' WHERE id IN (10, 11)")
        p.catch_up()
        p.expect_equal("twig")
        query(twig, "DELETE FROM account WHERE id = 20")
    p.catch_up()
    p.expect_equal("twig")
    p.expect_equal()


def column_cache(p):
    report = "SET sherd.column_cache = always; SELECT sum(balance * id) FROM account"
    for _ in range(2):
        same(query(p.a, report), query(p.b, report))
        query(p.a, "UPDATE account SET balance = balance + 5 - 10 * (id % 2) WHERE id BETWEEN 1001 AND 1100")
        p.catch_up()
    same(query(p.a, report), query(p.b, report))


def link_away(p):
    p.link.cut()
    expect_text(p.await_state("disconnected")["error"], "other site")
    before = query(p.b, SUM)
    query(p.a, "DELETE FROM account WHERE id > 2990")
    expect(query(p.b, SUM) == before, "the last mark is not readable")
    p.link.mend()
    p.catch_up()
    p.expect_equal()
    expect(not p.await_state("following")["error"], "the error stays")


def delay(p):
    query(p.b, "ALTER STANDBY SET WITH (delay = '1h')")
    query(p.a, "DROP TABLE everywhere; DELETE FROM move")
    now = one(p.a, "SELECT sherd_snapshot()")
    await_that(lambda: status(p.b)["stored_ts"] >= now, "a mark is stored")
    expect(query(p.b, "SELECT * FROM everywhere") == [(1,)] and one(p.b, "SELECT count(*) FROM move") > 0, "a mark was published early")
    query(p.b, "ALTER STANDBY SET WITH (delay = '0')")
    same_dumps(p, "sherd")


SHORT = [first_copy, reading, changes_under_readers, schema_changes, branches, column_cache, link_away, delay]

# ---- each with clusters of its own ----


def lost_hold():
    """The old mark stays readable, and the comparison finds what was deleted, changed and dropped meanwhile."""
    with Pair(primary={"storage.gc_ttl": "1s"}) as p:
        query(p.a, ACCOUNTS + "; CREATE TABLE gone AS SELECT generate_series(1, 100) n")
        p.create("hold = '1s'")
        p.catch_up()
        p.link.cut()
        query(p.a, "DELETE FROM account WHERE id % 100 = 0; UPDATE account SET balance = 1 WHERE id = 1; DROP TABLE gone")
        query(p.a, "CREATE TABLE come AS SELECT 1 AS a")
        await_that(lambda: status(p.a)["error"], "the primary gives the hold up")
        expect(one(p.b, "SELECT count(*) FROM gone") == 100, "the old mark is not readable")
        p.link.mend()
        same_dumps(p, "sherd")
        expect(one(p.b, "SELECT count(*) FROM account WHERE balance = 100") == 2969, "the index was not compared")


def crashes():
    """The standby ends between its rows and its mark, and then the primary ends."""
    with Pair() as p:
        query(p.a, ACCOUNTS)
        p.create()
        with transfers(p.primary.connect):
            for _ in range(2):
                p.standby.stop(signal.SIGKILL)
                p.standby.environment["SHERD_CRASH_AT"] = "STANDBY_WRITTEN:2"
                p.standby.spawn()
                p.standby.wait_end()
                del p.standby.environment["SHERD_CRASH_AT"]
                p.link.cut()
                p.b = p.standby.start().connect()
                p.expect_equal()
                p.link.mend()
                p.catch_up()
                p.expect_equal()
        query(p.a, "DELETE FROM move")
        p.primary.stop(signal.SIGKILL)
        p.a = p.primary.start().connect()
        p.catch_up()
        p.expect_equal()


def wipes():
    """Dropped rows leave the standby's disk."""
    with Pair(*[{"storage.gc_ttl": "1s"}] * 2) as p:
        query(p.a, "CREATE TABLE large AS SELECT i, (SELECT string_agg(md5((i * k)::text), '') FROM generate_series(1, 30) k) "
                   "FROM generate_series(1, 40000) i")
        p.create()
        p.catch_up()
        size = "SELECT coalesce(max(bytes), 0) FROM sherd_shard_load"
        await_that(lambda: one(p.b, size) > 20e6, "the standby reports its size")
        query(p.a, "DROP TABLE large")
        await_that(lambda: one(p.b, size) < 10e6, "the rows are wiped", 120)


def large_catalog():
    """It takes several changes of the metadata."""
    with Pair() as p:
        p.create()
        p.catch_up()
        p.link.cut()
        for i in range(40):
            query(p.a, f"CREATE TABLE t{i} (a int); INSERT INTO t{i} VALUES ({i}); COMMENT ON TABLE t{i} IS '{'x' * 300000}'")
        p.link.mend()
        seen = set()
        count = "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"
        await_that(lambda: seen.add(one(p.b, count)) or 40 in seen, "the tables are there")
        expect(seen <= {0, 40}, f"readers have seen {seen} tables")
        same_dumps(p, "sherd")


def statistics_in_regions():
    """Only the standby has a node outside the tables' region."""
    def with_values():
        return {name for name, in query(p.b, "SELECT tablename FROM pg_stats WHERE histogram_bounds IS NOT NULL")}

    home = {"node.locality": "region=eu"}
    with Pair(primary=home, standby=home) as p, Server(values={
            "cluster.initial": None, "cluster.join": f"127.0.0.1:{p.standby.ports['grpc']}",
            "node.id": 2, "node.roles": "[router]", "node.locality": "region=us"}) as abroad:
        abroad.start()
        query(p.a, "CREATE TABLE t WITH (regions = 'eu') AS SELECT generate_series(1, 9) a; CREATE TABLE free AS TABLE t")
        query(p.a, "ANALYZE")
        p.create()
        for _ in "the first copy", "a later change":
            p.catch_up()
            expect(with_values() == {"free"}, with_values())
            query(p.a, "ANALYZE")
        p.catch_up()
        query(p.a, "ALTER TABLE free SET (regions = 'eu')")
        await_that(lambda: not with_values(), "a later rule removes the values")


def regions():
    """A refused standby leaves nothing on the primary. An accepted one applies the rules without the regions that it lacks."""
    with Pair(primary={"node.locality": "region=eu"}) as p:
        query(p.a, "CREATE TABLE t WITH (regions = 'eu') AS SELECT 1 AS a")
        refused(p.b, f"CREATE STANDBY 'host=127.0.0.1 port={p.link.port} user=sherd'", "55000", '"eu"')
        expect(not query(p.a, "SELECT 1 FROM sherd_standby"), "the primary keeps a hold")
        query(p.a, "ALTER SYSTEM SET sherd.oracle_region = 'eu'")
        query(p.a, "CREATE TABLE led (a int) WITH (leader_region = 'eu')")
        p.create("ignore_regions = true")
        same_dumps(p, "sherd")

        def unmet():
            command = [os.path.join(BIN, "sherd"), "status", "-h", "127.0.0.1", "-p", str(p.standby.ports["grpc"])]
            text = subprocess.run(command, capture_output=True, text=True, timeout=30, check=True).stdout
            return set(re.findall(r"placement rule of (.*?) is not met", text))

        expect(not unmet(), f"rules are not ignored: {unmet()}")
        query(p.b, "ALTER STANDBY SET WITH (ignore_regions = false)")
        expect(unmet() == {"table sherd.public.t"}, f"only the hard limit should count: {unmet()}")
        query(p.a, "ALTER TABLE led SET (regions = 'eu')")
        await_that(lambda: "table sherd.public.led" in unmet(), "a later rule is reported", 120)

        def check_fails():
            command = [os.path.join(BIN, "sherd"), "status", "--check", "-h", "127.0.0.1", "-p", str(p.standby.ports["grpc"])]
            done = subprocess.run(command, capture_output=True, text=True, timeout=30, check=False)
            return done.returncode != 0 and "placement rules that are not met" in done.stdout

        await_that(check_fails, "the standby fails its check", 120)
        query(p.b, "ALTER STANDBY SET WITH (ignore_regions = true)")
        query(p.b, f"ALTER STANDBY SWITCHOVER 'host=127.0.0.1 port={p.standby.ports['sql']} user=sherd'")
        expect(not unmet(), f"after a switchover: {unmet()}")


def promoted_branch():
    """A branch is whole after a switchover, and the old primary, which has its base, follows its changes and its parent's drop."""
    with Pair(*[{"storage.gc_ttl": "1s"}] * 2) as p:
        query(p.a, "CREATE DATABASE trunk")
        with contextlib.closing(p.primary.connect("trunk")) as trunk:
            query(trunk, ACCOUNTS)
            query(p.a, "CREATE DATABASE twig TEMPLATE trunk MAX_COPY_BYTES 0")
            query(trunk, "DELETE FROM account WHERE id > 1000")
        p.create()
        p.catch_up()
        query(p.b, f"ALTER STANDBY SWITCHOVER 'host=127.0.0.1 port={p.standby.ports['sql']} user=sherd'")
        p.primary, p.standby = p.standby, p.primary
        p.a, p.b = p.primary.connect(), p.standby.connect()
        p.await_state("following")
        with contextlib.closing(p.primary.connect("twig")) as twig:
            query(twig, "DELETE FROM account WHERE id <= 10; UPDATE account SET balance = 0 WHERE id = 2000")
            expect(one(twig, SUM) == 298900, "the promoted branch lacks rows")
        query(p.a, "DROP DATABASE trunk")
        end = one(p.a, "SELECT now() + '30 s'")  # By then the old primary has tried to wipe the parent.
        await_that(lambda: one(p.b, "SELECT pg_last_xact_replay_timestamp()") > end, "time passes", 90)
        same_dumps(p, "twig")


def full_disk():
    """A standby without room says so, serves its mark, and goes on by itself."""
    if why := why_no_disks():
        return f"skipped: {why}"
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as home:
        disk = Disk(os.path.join(home, "data"), None, 320)
        try:
            with Pair(standby={"storage.data_dir": os.path.join(home, "data")}) as p:
                query(p.a, ACCOUNTS)
                p.create()
                p.catch_up()
                reserve, room, free = (p.standby.metric(f"sherd_disk_{name}_bytes") for name in ("reserve", "room", "free"))
                disk.fill(int(reserve + free - room) - (8 << 20))
                await_that(lambda: p.standby.metric("sherd_low_on_space") == 1, "the standby is low on space")
                with transfers(p.primary.connect):
                    expect_text(p.await_state("blocked")["error"], "space")
                    p.expect_equal()
                    disk.free()
                    p.catch_up()
                p.expect_equal()
        finally:
            disk.destroy()
    return None


def three_nodes():
    """Each node of the standby is killed in turn, the job's owner among them, and the others show only whole marks."""
    with Cluster(3) as primary, Cluster(3) as standby, contextlib.closing(Link(primary.port)) as link:
        a = primary.connect()
        query(a, ACCOUNTS)
        query(standby.connect(), f"CREATE STANDBY 'host=127.0.0.1 port={link.port} user=sherd'")
        with transfers(primary.connect):
            for node in 1, 2, 3:
                standby.kill(node)
                b, now = standby.connect_retry(node % 3 + 1), one(a, "SELECT sherd_snapshot()")
                await_that(lambda b=b, now=now: (one(b, "SELECT sherd_snapshot()") or 0) >= now, "the standby goes on", 90)
                query(b, "BEGIN")
                with contextlib.closing(primary.connect(2)) as then:
                    query(then, f"SET sherd.as_of = '{one(b, 'SELECT sherd_snapshot()')}'; BEGIN")
                    same([contents(then)], [contents(b)])
                standby.start(node)


def own_writes():
    """One node of the standby has shown a write. Another, which stood still meanwhile, finds the query waiting when it goes on."""
    with Server() as primary, Cluster(3) as standby:
        a, first = primary.start().connect(), standby.connect()
        query(a, "CREATE TABLE t AS SELECT 0 n")
        query(first, f"CREATE STANDBY 'host=127.0.0.1 port={primary.ports['sql']} user=sherd'")
        await_that(lambda: one(first, "SELECT sherd_snapshot()"), "the first copy has ended")
        for n in range(1, 13):
            node = 2 + n % 2
            with contextlib.closing(standby.connect(node)) as other:
                one(other, "SELECT n FROM t")
                query(a, "UPDATE t SET n = %s", (n,))
                position, pid = one(a, "SELECT pg_current_wal_lsn()"), standby.pid(node)
                os.kill(pid, signal.SIGSTOP)
                try:
                    await_that(lambda at=position: one(first, "SELECT pg_last_wal_replay_lsn() >= %s", (at,)), "the write has arrived")
                finally:
                    threading.Timer(0.02, os.kill, (pid, signal.SIGCONT)).start()
                expect(one(other, "SELECT n FROM t") == n, f"node {node} has gone back in time")


def rescued_primary():
    """The standby keeps the commits that the rescue has lost, until the operator orders a comparison."""
    with contextlib.ExitStack() as stack:
        c, standby = stack.enter_context(Servers(3)), stack.enter_context(Server()).start()
        query(c.connect(1), "CREATE TABLE t AS SELECT 1 AS id")
        b = standby.connect()
        query(b, f"CREATE STANDBY 'host=127.0.0.1,127.0.0.1 port={c[1].ports['sql']},{c[2].ports['sql']} user=sherd'")
        await_that(lambda: status(b)["visible_ts"], "the first copy is complete")
        c.await_equal()
        c.kill(1)
        query(c.connect(2), "INSERT INTO t VALUES (2)")
        await_that(lambda: one(b, "SELECT count(*) FROM t") == 2, "the standby has the row")
        c.kill(2, 3)
        rescue_metadata(c[1], 0, "ONLY member")
        c.start(1)
        c.says("rescue --lost 2,3 --cluster one --accept-loss", 0)
        await_that(lambda: status(b)["state"] == "stopped", "the standby stops")
        expect(one(b, "SELECT count(*) FROM t") == 2, "the standby has given up the lost row")
        query(b, "ALTER STANDBY COMPARE")
        await_that(lambda: query(b, "SELECT * FROM t") == [(1,)], "the standby equals the primary")


def promote_after_rescue(stack, is_primary_rescued):
    """One site loses row 2 in the rescue of a shard. Returns connections to the old primary, which is replaced, and to the new one."""
    c, single = stack.enter_context(Servers(1, {"cluster.replace_after": "1s"})), stack.enter_context(Server()).start()
    primary, standby = (c[1], single) if is_primary_rescued else (single, c[1])
    a, b = primary.connect(), standby.connect()
    query(a, "CREATE TABLE t AS SELECT 1 AS id")
    query(b, f"CREATE STANDBY 'host=127.0.0.1 port={primary.ports['sql']} user=sherd'")
    await_that(lambda: status(b)["visible_ts"], "the first copy is complete")
    for n in 2, 3:
        c.join(n, {"node.roles": "[shard]"})
    c.await_status(lambda s: [r["learner"] for r in s["shards"][0]["replicas"]] == [False] * 3, "three copies")
    c.join(4, {"node.roles": "[shard]"})
    c.says("shard move 2 --from 1 --to 4", 0)
    c.await_status(lambda s: sorted(r["node"] for r in s["shards"][0]["replicas"]) == [2, 3, 4], "the shard has left node 1")
    c.kill(2)
    query(a, "INSERT INTO t VALUES (2)")
    await_that(lambda: one(b, "SELECT count(*) FROM t") == 2, "the standby has the row")
    c.kill(3, 4)
    c.start(2)
    c.await_status(lambda s: min(n["silent_ms"] for n in s["nodes"][2:]) > 11000, "they are silent for long enough")
    c.says("rescue --lost 3,4 --cluster one --accept-loss", 0)
    await_that(lambda: status(b)["state"] == "stopped", "the standby stops")
    query(b, "ALTER STANDBY PROMOTE WITH (accept_loss = true)")
    await_that(lambda: status(b)["state"] == "feeding", "the old primary has yielded")
    return primary.connect(), b


def rejoin_of_rescued():
    with contextlib.ExitStack() as stack:
        a, _ = promote_after_rescue(stack, True)
        try:
            query(a, "ALTER STANDBY REJOIN WITH (discard = true)")
        except psycopg2.Error as e:
            expect_text(str(e), "has had a rescue")
        else:
            expect(False, f"it has rejoined with the rows {query(a, 'TABLE t')}")


def rejoin_to_rescued():
    with contextlib.ExitStack() as stack:
        a, b = promote_after_rescue(stack, False)
        query(a, "ALTER STANDBY REJOIN WITH (discard = true)")
        state = await_that(lambda: {status(a)["state"]} & {"stopped", "following"}, "the first round has ended", 60)
        expect(state == {"stopped"}, f"it follows with the rows {query(a, 'TABLE t')}, and the primary has {query(b, 'TABLE t')}")
        query(a, "ALTER STANDBY COMPARE")
        await_that(lambda: query(a, "TABLE t") == query(b, "TABLE t"), "the standby equals the primary")


def older_primary():
    """The standby keeps the commits that a primary on an older copy of its directory lacks, and that site cannot rejoin."""
    with Pair() as p:
        query(p.a, "CREATE TABLE t AS SELECT 1 AS id")
        p.create()
        p.catch_up()
        p.primary.stop()
        shutil.copytree(p.primary.data, old := p.primary.data + ".old", ignore=shutil.ignore_patterns("ballast*"))
        p.a = p.primary.start().connect()
        query(p.a, "INSERT INTO t VALUES (2)")
        p.catch_up()
        p.primary.stop()
        shutil.rmtree(p.primary.data)
        os.rename(old, p.primary.data)
        p.primary.start()
        expect_text(p.await_state("blocked")["error"], "older copy")
        query(p.b, "ALTER STANDBY COMPARE")
        query(p.b, "ALTER STANDBY PROMOTE WITH (accept_loss = true)")
        expect(one(p.b, "SELECT count(*) FROM t") == 2, "the standby has given up the row")
        p.await_state("feeding")
        refused(p.primary.connect(), "ALTER STANDBY REJOIN WITH (discard = true)", "55000", "no moment in common")


def silent_standby(switches=False):
    with Pair() as p:
        p.create()
        p.catch_up()
        if switches:
            query(p.b, f"ALTER STANDBY SWITCHOVER 'host=127.0.0.1 port={p.standby.ports['sql']} user=sherd'")
            p.primary, p.standby = p.standby, p.primary
        p.standby.stop(signal.SIGKILL)
        check = [f"{BIN}/sherd", "status", "--check", "-h", "127.0.0.1", "-p", str(p.primary.ports["grpc"])]
        await_that(lambda: b"has not asked" in subprocess.run(check, capture_output=True, check=False).stdout, "a warning", 50)


def silent_after_switchover():
    silent_standby(switches=True)


def rebuilt_primary():
    """A comparison does not attach the standby to another cluster at the primary's address."""
    with Pair() as p:
        query(p.a, "CREATE TABLE t AS SELECT 1 AS id")
        p.create()
        p.catch_up()
        p.primary.stop()
        p.await_state("disconnected")
        query(p.b, "ALTER STANDBY COMPARE")
        shutil.rmtree(p.primary.data)
        p.primary.start()
        expect_text(p.await_state("blocked")["error"], "does not know this standby")
        expect(query(p.b, "TABLE t") == [(1,)], "the standby has given up its rows")


def detached_large_objects():
    """The pages have moved under a transaction, which is replayed at the next mark."""
    with Pair() as p:
        query(p.a, "SELECT lo_from_bytea(777, 'abc')")
        query(p.a, "CREATE DATABASE twig TEMPLATE sherd MAX_COPY_BYTES 0")
        p.create()
        p.catch_up()
        old, read = p.standby.connect("twig"), "SELECT encode(lo_get(777), 'escape')"
        query(old, "BEGIN; " + read)
        query(p.a, "ALTER DATABASE twig IS_BRANCH false")
        p.catch_up()
        expect(one(old, read) == "abc", "the object has changed")


def drops():
    """The standby's own tables had the ids of the primary's. A query outlives its table, but no session its database."""
    with Pair() as p:
        query(p.a, "CREATE TABLE gone AS SELECT generate_series(1, 100) n")
        query(p.b, "CREATE TABLE own (a int PRIMARY KEY) WITH (sharding = 'reference')")
        await_that(lambda: query(p.b, "SELECT 1 FROM sherd_shards WHERE placement = 'reference'"), "the table has its shard")
        query(p.b, "DROP TABLE own")
        for name in "dropped", "renamed", "kept":
            query(p.a, f"CREATE DATABASE {name}")
        p.create()
        p.catch_up()
        expect(not query(p.b, "SELECT 1 FROM sherd_shards WHERE placement = 'reference'"), "a plain table is on every node")
        old, dropped, renamed, kept = (p.standby.connect(name) for name in ("sherd", "dropped", "renamed", "kept"))
        query(old, "BEGIN; DECLARE c CURSOR FOR SELECT 1 UNION ALL SELECT 2 UNION ALL SELECT count(*) FROM gone; FETCH 1 FROM c")
        for sql in "DROP TABLE gone", "DROP DATABASE dropped", "ALTER DATABASE renamed RENAME TO other", "CREATE DATABASE dropped":
            query(p.a, sql)
        p.catch_up()
        expect(query(old, "FETCH ALL FROM c") == [(2,), (100,)], "the DROP has cut a query short")
        expect(one(kept, "SELECT current_database()") == "kept", "a session has changed its database")
        for conn in dropped, renamed:
            with contextlib.suppress(psycopg2.OperationalError):
                expect(False, f"a session has outlived {one(conn, 'SELECT current_database()')!r}")


def busy_new_cluster():
    """An application creates tables on the new cluster, under the ids that those of the primary have."""
    with Pair() as p, concurrent.futures.ThreadPoolExecutor() as pool:
        for i in range(4):
            query(p.a, f"CREATE TABLE t{i} (id int PRIMARY KEY); INSERT INTO t{i} VALUES (1)")
        own, migration = p.standby.connect(), "CREATE TABLE own (id int PRIMARY KEY); INSERT INTO own VALUES (1), (2)"
        query(own, "BEGIN; " + migration)
        p.link.delay = 0.3
        creation = pool.submit(p.create)
        await_that(lambda: p.link.open, "it calls the primary")
        query(own, "COMMIT")
        expect_text(str(creation.exception()), "not empty")
        p.link.delay = 0
        query(own, "DROP TABLE own")
        query(own, "BEGIN; " + migration)
        p.create()
        p.catch_up()
        with contextlib.suppress(psycopg2.Error):
            query(own, "COMMIT")
        expect(own.closed, "the schema change has outlived the start of the standby")
        p.catch_up()
        p.expect_equal()


def short_history():
    """A table's own gc_ttl ends its history before the moment of a promotion."""
    with Pair() as p:
        query(p.a, "CREATE TABLE jobs (k int PRIMARY KEY) WITH (gc_ttl = 5, sharding = 'hash', shards = 4); CREATE TABLE t (k int);"
                   "INSERT INTO jobs SELECT generate_series(1, 20); INSERT INTO t VALUES (1)")
        p.create("delay = '1h'")
        before = await_that(lambda: status(p.b)["visible_ts"], "the first copy", 60)
        query(p.a, "DELETE FROM jobs; DELETE FROM t")

        def is_collected():
            query(p.a, "SELECT pg_sleep(5)")  # Frequent historical reads would hold the watermark back.
            try:
                query(p.a, f"SET LOCAL sherd.as_of = '{before}'; TABLE jobs")
            except psycopg2.errors.SnapshotTooOld:
                return True
            return False

        await_that(is_collected, "the old rows are collected", 200)
        query(p.b, f"ALTER STANDBY PROMOTE WITH (at = '{before}')")
        with contextlib.closing(p.primary.connect()) as a:
            await_that(lambda: status(a)["state"] == "replaced", "the primary has yielded")
            same(query(a, "SELECT relation::text, change FROM sherd_lost_rows() ORDER BY 1"),
                 [("jobs", "collected"), ("t", "delete")])
            refused(a, "ALTER STANDBY REJOIN WITH (discard = true)", "72000", 'table "jobs"')


LONG = [lost_hold, crashes, wipes, large_catalog, regions, promoted_branch, full_disk, three_nodes, rescued_primary, rejoin_of_rescued,
        rejoin_to_rescued, older_primary, rebuilt_primary, detached_large_objects, drops, busy_new_cluster, own_writes,
        short_history, silent_standby, silent_after_switchover, statistics_in_regions]

if __name__ == "__main__":
    names = [name for name in sys.argv[1:] if name != "--long"]
    if "--long" in sys.argv:
        sys.exit(run_cases([(case.__name__, case) for case in LONG if case.__name__ in names or not names]))
    with Pair() as pair:
        code = run_cases([(case.__name__, lambda case=case: case(pair)) for case in SHORT
                          if case is first_copy or case.__name__ in names or not names])
    sys.exit(code)
