#!/usr/bin/python3
"""The column cache changes no result: rows, their order, errors, keys read and conflicts are those of sherd.column_cache = off.

    test_column_cache [--long] [--branch] [--seed N] [CASE...]

--long runs more rounds on larger tables, and on three nodes. Each case fails unless segments have served some of its reads.
--branch runs each comparison in a new branch of its tables.
"""
import argparse
import collections
import contextlib
import os
import random
import re
import subprocess
import sys
import threading

from cluster import Cluster
from operations.test_console import Api
from queries import cached_queries
from server import Failed, await_that, expect, run_cases
from wire import Wire, fields, row

EXPLAIN = "EXPLAIN (ANALYZE, COSTS off, TIMING off, SUMMARY off) "
SERVED = re.compile(r" *Keys from Column Cache: (\d+)")
DATA_ERRORS = ("22", "53400", "0A000")  # The last one is that of NaN as an integer. Any other error is a mistake in the test.
Error = collections.namedtuple("Error", "code message")


def outcome(wire, sql):
    """The rows in their order, and then the command tag or the error."""
    return [row(body) if kind == b"D" else Error(*map(fields(body).get, "CM")) if kind == b"E" else body
            for kind, body in wire.query(sql) if kind in b"DEC"]


def code_of(got):
    return got[-1].code if isinstance(got[-1], Error) else None


def served_by(wire, sql):
    return sum(int(found[1]) for line, in wire.rows(EXPLAIN + sql) if (found := SERVED.fullmatch(line)))


def await_splits(wire):
    """A hash-sharded table is split after CREATE TABLE has returned, and each split drops all segments of its shard."""
    await_that(lambda: not wire.rows("SELECT 1 FROM sherd_jobs WHERE kind IN ('presplit', 'split')"), "the new tables are split", 120)


def expect_equal(without, cached, what):
    if without != cached:
        at = next((i for i, pair in enumerate(zip(without, cached)) if pair[0] != pair[1]), min(len(without), len(cached)))
        raise Failed(f"{what}\nfrom item {at} on, without the cache: {without[at:at + 3]!s:.600}\nwith it: {cached[at:at + 3]!s:.600}")


class World:
    def __init__(self, cluster, options):
        self.cluster, self.is_long, self.seed = cluster, options.long, options.seed
        self.rows = 12000 if options.long else 2600
        self.stack = contextlib.ExitStack()
        self.admin = Wire(cluster.port, timeout=300)
        self.is_loaded = self.has_deleted = False
        self.is_in_branch, self.branches = options.branch, 0

    def begin(self, name):
        self.random = random.Random(f"{self.seed} {name}")
        self.statements = cached_queries.Statements(self.random, self.rows)
        self.database, self.keys_served = "sherd", 0

    def load(self):
        """The short run shares its tables between the cases."""
        self.database = "tables"
        if self.is_loaded and not self.is_long:
            return
        self.admin.rows("DROP DATABASE IF EXISTS tables WITH (FORCE)")
        self.admin.rows("CREATE DATABASE tables")
        self.is_loaded, self.has_deleted = True, False
        wire = self.session()
        wire.rows(cached_queries.schema(self.rows))
        await_splits(wire)
        wire.rows("ANALYZE")

    def branch(self):
        """Goes on in a branch of the present database, which shares all rows."""
        self.branches += 1
        parent, self.database = self.database, f"branch{self.branches}"
        self.admin.rows(f"CREATE DATABASE {self.database} TEMPLATE {parent} MAX_COPY_BYTES 0")
        wire = self.session()  # A loop that has just got its first shard has no cache until the next heartbeat.
        await_that(lambda: served_by(wire, "SELECT sum(v) FROM parted") > 0, "the cache serves a scan")

    def session(self, mode="always", node=None, user="sherd", **settings):
        port = self.cluster.sql_port(node or self.random.randint(1, self.cluster.nodes))
        wire = Wire(port, user, self.database, timeout=300, settings={"sherd.column_cache": mode, **settings})
        return self.stack.enter_context(contextlib.closing(wire))

    def rounds(self, short, long):
        return range(long if self.is_long else short)

    def change(self, wire, count=1):
        self.has_deleted = True
        for _ in range(count):
            wire.rows(self.statements.change())

    def same(self, wire, sql, in_block=False, counts=True):
        """The first run with the cache may fill it, and the second reads what the first has left. Returns the outcome."""
        def run(mode, text):
            wire.rows(f"SET sherd.column_cache = {mode}{'; SAVEPOINT probe' if in_block else ''}")
            got = outcome(wire, text)
            if in_block:
                wire.rows("ROLLBACK TO probe; RELEASE probe")
            return got

        def plan(mode):
            """Its last line has the requests, and the bytes of their replies. Read leases decide how many are RPCs."""
            lines = [item[0] for item in run(mode, EXPLAIN + sql) if isinstance(item, tuple)]
            self.keys_served += sum(int(found[1]) for found in map(SERVED.fullmatch, lines) if found)
            return [re.sub(r"\d+ RPCs", "", line) for line in lines if not SERVED.fullmatch(line) and "Local Reads" not in line]

        wanted = run("off", sql)
        expect(code_of(wanted) is None or code_of(wanted).startswith(DATA_ERRORS), f"{sql}: {wanted[-1]}")
        for attempt in "first", "second":
            expect_equal(wanted, run("always", sql), f"the {attempt} run of {sql}")
        cached = plan("always")
        # A block's counts add up. A scan may skip deleted keys without counting them, once it has met them.
        if counts and not in_block and not self.has_deleted:
            expect_equal(plan("off"), cached, f"the plan of {sql}")
        return wanted

    def compare(self, wire, count=None, in_block=False):
        queries = self.statements.queries()
        for sql in queries if count is None or self.is_long else [queries[0], *self.random.sample(queries[1:], count)]:
            self.same(wire, sql, in_block)

    def split(self, key):
        plan = str(self.session("off").rows(f"EXPLAIN SELECT * FROM t WHERE id = {key}"))
        self.cluster.cli("shard", "split", re.search(r"Shards: (\d+)", plan)[1], "--at", f"table {self.database}.public.t ({key})",
                         "-p", str(self.cluster.port + 1))


CASES = {}


def differential(case):
    def run(w):
        w.load()
        if w.is_in_branch:
            w.branch()
        case(w)
        expect(w.keys_served > 0, "no segment has served a key")
        return f"{w.keys_served} keys from segments"
    CASES[case.__name__] = run


@differential
def unchanged_rows(w):
    wire = w.session()
    for _ in w.rounds(1, 30):
        w.compare(wire)
    for name, (_, _, conditions) in cached_queries.COLUMNS.items():
        for condition in conditions if w.is_long else [w.random.choice(conditions)]:
            w.same(wire, f"SELECT count(*), sum(id), sum(hashtext({name}::text)) FROM t WHERE {condition}", counts=w.is_long)


@differential
def limit_of_rows_read(w):
    """Keys count also if the minimum and the maximum of a segment rule all of them out."""
    w.admin.rows("CREATE ROLE limited LOGIN IN ROLE pg_read_all_data")
    for most, wanted in (w.rows - 1, "53400"), (w.rows, None):
        w.admin.rows(f"ALTER ROLE limited SET sherd.max_rows_read = {most}")
        got = w.same(w.session(node=1, user="limited"), "SELECT count(*) FROM t WHERE fixed <> 42")
        expect(code_of(got) == wanted, f"with a limit of {most}: {got}")


@differential
def updated_rows(w):
    reader, writer = w.session(), w.session()
    for _ in w.rounds(2, 25):
        writer.rows(w.statements.update())
        w.compare(reader, 2)


@differential
def interruptions(w):
    """A statement is interrupted while it fills segments for a column that they lack, or packs them again."""
    wire, stopped = w.session(node=1, statement_timeout="2h"), set()
    for i in w.rounds(3, 120):
        kind, code = [("cancel", "57014"), ("memory", "53200"), ("timeout", "57014")][i % 3]
        wire.rows(f"ALTER TABLE t ADD extra int DEFAULT {i}; UPDATE t SET fixed = 42 WHERE id % 14 = 0 AND id < 2000")
        sql = f"SELECT sum(extra), count(*), max(body) FROM t WHERE {w.statements.condition()}"
        wire.rows(f"SET sherd.force_interrupt_at = {w.random.randint(1, 8 + i // 2)}; SET sherd.force_interrupt = {kind}")
        got = outcome(wire, sql)
        if got != w.same(wire, sql):
            expect(code_of(got) == code, f"{kind} of {sql}: {got}")
            stopped.add(kind)
        wire.rows("ALTER TABLE t DROP extra")
    expect(stopped, "nothing was interrupted")


@differential
def changed_rows(w):
    reader, writer = w.session(), w.session()
    for _ in w.rounds(3, 40):
        w.change(writer, 3)
        w.compare(reader, 2)


@differential
def own_writes(w):
    """The long rows exceed what a transaction keeps in memory, so they reach the store before the commit."""
    wire, other = w.session(), w.session()
    large = f"UPDATE t SET body = repeat(md5(id::text), 1500) WHERE id % {w.rows // 20} = 0"
    for i in w.rounds(1, 12):
        wire.rows(f"BEGIN ISOLATION LEVEL {['SERIALIZABLE', 'READ COMMITTED', 'REPEATABLE READ'][i % 3]}")
        w.change(wire, 3)
        wire.rows(f"DELETE FROM t WHERE id % 501 = {2 * i}")
        w.compare(wire, 2, in_block=True)
        wire.rows(f"SAVEPOINT s; {large}")
        w.change(wire, 2)
        w.compare(wire, 1, in_block=True)
        w.compare(other, 1)
        wire.rows("ROLLBACK TO s" if i % 2 else "RELEASE s")
        w.compare(wire, 1, in_block=True)
        wire.rows("ROLLBACK" if i % 4 == 2 else "COMMIT")
        w.compare(other, 1)


@differential
def cursors(w):
    """A cursor sees neither later commits nor the later writes of its own transaction."""
    wire, writer = w.session(), w.session()
    for _ in w.rounds(1, 15):
        sql = f"SELECT id, {w.statements.columns()} FROM t WHERE id % 9 = 0"
        wanted = w.same(wire, sql)[:-1]
        wire.rows(f"BEGIN ISOLATION LEVEL READ COMMITTED; DECLARE c CURSOR FOR {sql}")
        got = wire.rows("FETCH 3 FROM c")
        w.change(writer, 2)
        w.change(wire, 2)
        expect_equal(wanted, got + wire.rows("FETCH ALL FROM c"), sql)
        wire.rows("COMMIT")


@differential
def old_snapshots(w):
    """Segments are filled and packed again after the snapshot was taken, and also by the old reader."""
    old, new = w.session(), w.session()
    for i in w.rounds(1, 10):
        old.rows("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        everything = "SELECT count(*), sum(hashtext(t::text)) FROM t"
        before, snapshot = outcome(old, everything), old.rows("SELECT sherd_snapshot()")[0][0]
        for _ in w.rounds(1, 2):
            w.change(new, 3)
            new.rows(f"DELETE FROM t WHERE id % 499 = {2 * i}; UPDATE t SET tag = 'new' WHERE id % 14 = 0 AND {w.statements.ids(w.rows)}")
            for wire in w.random.sample([old, new], 2):
                w.compare(wire, 1, in_block=wire is old)
        expect_equal(before, w.same(old, everything, in_block=True), "the old snapshot")
        old.rows("COMMIT")
        past = w.session(**{"sherd.as_of": snapshot})  # Followers serve it from their own segments.
        expect_equal(before, w.same(past, everything), "the historical read")


@differential
def beside_writers(w):
    stop, errors = threading.Event(), []

    def write(wire, statements):
        while not stop.is_set():
            wire.rows("BEGIN")
            said = [outcome(wire, sql) for sql in (statements.change(), statements.change(), statements.random.choice(["END", "ABORT"]))]
            errors.extend(got[-1] for got in said if code_of(got) not in (None, "40001", "40P01", "25P02"))

    w.has_deleted = True
    writers = [threading.Thread(target=write, args=(w.session(), cached_queries.Statements(random.Random(w.random.random()), w.rows)))
               for _ in w.rounds(1, 2)]
    wire = w.session()
    for writer in writers:
        writer.start()
    try:
        for _ in w.rounds(1, 15):
            for sql in w.statements.steady_queries()[:None if w.is_long else 2]:
                wire.rows("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
                w.same(wire, sql, in_block=True)
                wire.rows("COMMIT")
    finally:
        stop.set()
        for writer in writers:
            writer.join()
    expect(not errors, f"a writer has failed: {errors}")


@differential
def schema_changes(w):
    """The column that was rolled back and the next one have the same ordinal, but other values in the old rows."""
    wire, sql = w.session(), "SELECT added, count(*) FROM t GROUP BY 1 ORDER BY 1"
    wire.rows("BEGIN; ALTER TABLE t ADD added numeric DEFAULT 1.0")
    w.same(wire, sql, in_block=True)
    wire.rows("ROLLBACK")
    steps = ["ALTER TABLE t ADD added numeric DEFAULT 1.00", "UPDATE t SET added = 2 WHERE id % 50 = 0",
             "ALTER TABLE t DROP added, ADD added text DEFAULT 'x'"]
    if w.is_long:
        steps += ["ALTER TABLE t ALTER added SET DEFAULT 'y'", "ALTER TABLE t ALTER added DROP DEFAULT",
                  "ALTER TABLE t ALTER added TYPE int USING length(added) + id % 2",
                  "ALTER TABLE t ALTER added TYPE bigint", "CREATE INDEX ON t (added)", "ALTER TYPE mood ADD VALUE 'fine' BEFORE 'ok'",
                  "VACUUM FULL t", "REINDEX TABLE t", "CREATE TABLE copy AS TABLE t; TRUNCATE t", "INSERT INTO t TABLE copy"]
    for step in steps:
        wire.rows(step)
        w.same(wire, sql)
        w.has_deleted = True
        w.compare(wire, 0)
    wire.rows("ALTER TABLE t DROP added")


@differential
def splits(w):
    wire = w.session()
    for key in w.random.sample(range(3, 2 * w.rows), len(w.rounds(1, 6))):
        w.compare(wire, 0)
        w.split(key)
        w.change(wire, 2)
        w.compare(wire, 2)


@differential
def conflicts(w):
    """Each script runs with and without the cache, on two equal tables. The segments have columns that the reader does not use."""
    r, rows, ends = w.random, 1500, set()
    sessions = {}
    for mode in "off", "always":
        settings = {"search_path": f"with_{mode}", "sherd.disable": "auto_retry, reserve_reads", "lock_timeout": "60s"}
        sessions[mode] = [w.session(mode, node=1, **settings) for _ in range(2)]
        sessions[mode][0].rows(f"""CREATE SCHEMA with_{mode}; CREATE TABLE c (id int PRIMARY KEY, a int, b int, k int);
            CREATE INDEX ON c (k); CREATE TABLE notes (n int);
            INSERT INTO c SELECT 2 * g, g % 10, g % 7, g % 500 FROM generate_series(1, {rows}) g""")
        sessions[mode][0].rows("ANALYZE c")
    reads = ["SELECT sum(a) FROM c", "SELECT count(*) FROM c WHERE a > 99", "SELECT sum(b) FROM c WHERE id < 1500",
             "SELECT id FROM c WHERE a = 3 LIMIT 2", "SELECT sum(a) FROM c WHERE k < 9", "SELECT a FROM c WHERE id IN (10, 11, 2900)"]
    for i in w.rounds(12, 600):
        key = r.choice([10, 2900, 2 * r.randint(1, rows)])
        write = r.choice([f"UPDATE c SET a = (a + 1) % 10 WHERE id = {key}", f"UPDATE c SET b = b + 1 WHERE id = {key}",
                          f"DELETE FROM c WHERE id = {key + 1}", f"INSERT INTO c VALUES ({key + 1}, 3, 0, 1) ON CONFLICT DO NOTHING"])
        own = r.choice(["INSERT INTO notes VALUES (1)"] * 3 + [f"UPDATE c SET b = 0 WHERE id = {key}"])
        level = r.choice(["SERIALIZABLE"] * 4 + ["REPEATABLE READ", "READ COMMITTED"])
        script = [(0, "SELECT sum(a), sum(b), sum(k) FROM c"), (0, f"BEGIN ISOLATION LEVEL {level}"), (0, reads[i % len(reads)]),
                  (1, write), *[(0, r.choice(reads))] * r.randrange(2), (0, own), (0, "COMMIT")]
        without, cached = ([outcome(sessions[mode][who], sql) for who, sql in script] for mode in ("off", "always"))
        expect_equal(without, cached, f"the script {script}")
        ends.add(without[-1] == [b"COMMIT\0"])
    expect(ends == {True, False}, "all scripts have the same end")
    w.keys_served += served_by(sessions["always"][0], reads[0])


@differential
def branches(w):
    """Segments hold base rows. An old snapshot, an open transaction and its rollback each need those under newer versions."""
    everything = "SELECT count(*), sum(k), sum(hashtext(body)), sum(id) FROM t"
    for _ in w.rounds(1, 4):
        parent = w.session()
        w.branch()
        wire, old, writer = w.session(), w.session(), w.session()
        wanted = outcome(parent, everything)
        w.change(parent)
        old.rows("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        expect_equal(wanted, w.same(old, everything, in_block=True), "the new branch")
        served = served_by(wire, everything)
        expect(served > 0.9 * int(wanted[0][0]), f"segments have served only {served} keys")
        writer.rows(f"BEGIN; UPDATE t SET k = 0, body = repeat(md5(id::text), 1500) WHERE id % {w.rows // 20} = 0")
        expect_equal(wanted, w.same(wire, everything), "beside write intents")
        writer.rows("ROLLBACK")
        expect_equal(wanted, w.same(wire, everything), "after a rollback")
        writer.rows("UPDATE t SET k = 1 WHERE id % 202 = 0; DELETE FROM t WHERE id % 206 = 0")
        expect_equal(wanted, w.same(old, everything, in_block=True), "the old snapshot")
        old.rows("COMMIT")
        w.change(writer, 2)
        w.compare(wire, 2)


def who_uses_it(w):
    """With the default setting, only reports do."""
    wire = w.session("auto", node=1)
    environment = {**os.environ, "PGHOST": "127.0.0.1", "PGPORT": str(w.cluster.port), "PGUSER": "sherd", "PGDATABASE": "sherd"}

    def expect_none(after):
        held = wire.rows("SELECT * FROM sherd_column_cache WHERE database = 'sherd'")
        expect(not held, f"after {after}: {held}")

    for flags in "-i -q", "-n -t 20 -c 2", "-n -t 20 -M prepared", "-n -t 20 -S":
        subprocess.run(["pgbench", *flags.split()], env=environment, check=True, capture_output=True, timeout=300)
        expect_none(f"pgbench {flags}")
    wire.rows("CREATE TABLE r (id int PRIMARY KEY, v int); INSERT INTO r SELECT g, g % 9 FROM generate_series(1, 20000) g; ANALYZE r")
    w.session(node=1).rows("ALTER DATABASE sherd SET sherd.column_cache = always")
    w.cluster.cli("check", "-d", "sherd", "-p", str(w.cluster.port + 1), "r")
    wire.rows("ALTER DATABASE sherd RESET ALL")
    expect_none("sherd check")
    for sql in ("COPY r TO STDOUT", "SELECT sum(abalance) FROM pgbench_accounts WHERE aid BETWEEN 500 AND 600",
                "SELECT * FROM r WHERE v = 3 LIMIT 5", "UPDATE r SET v = 0 WHERE v > 9", "SELECT * FROM r WHERE v > 9 FOR UPDATE",
                "SELECT * FROM r WHERE v > 9 ORDER BY id DESC", "ALTER TABLE r ADD CHECK (v < 10)"):
        wire.rows(sql)
        expect_none(sql)
    report, served_of_r = "SELECT sum(v + id) FROM r", "SELECT sum(keys_served) FROM sherd_column_cache WHERE tablename = 'r'"

    def served_of_last(rows):
        before = int(wire.rows(served_of_r)[0][0] or 0)
        wire.rows(f"SELECT sum(v) FROM r WHERE id > {20000 - rows}")
        return int(wire.rows(served_of_r)[0][0] or 0) - before

    # A single scan can miss the cache when an automatic ANALYZE replaces the statistics. A wrong rule would miss it every time.
    await_that(lambda: served_by(wire, report) == 20000, "a report is served from its first key on")
    await_that(lambda: [served_of_last(rows) for rows in (100, 15000, 15001, 101)] == [0, 15000, 15001, 0],
               "of ranges that could share one generic plan, only the long ones are served")
    wire.rows("SET plan_cache_mode = force_generic_plan")
    wire.rows("PREPARE ranged AS SELECT sum(abalance) FROM pgbench_accounts WHERE aid BETWEEN $1 AND $2; EXECUTE ranged(1, 100000)")
    expect(served_by(wire, "EXECUTE ranged(1, 100000)") > 0, "a range that has turned out to be long is not served")
    expect(served_by(wire, "EXECUTE ranged(70000, 70100)") == 0, "a short range is served")


def view_and_console(w):
    """A node has one row for the shards of all its loops."""
    wire = w.session(node=1)
    wire.rows("CREATE TABLE shown (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 4)")
    await_splits(wire)
    wire.rows("INSERT INTO shown SELECT g, g FROM generate_series(1, 3000) g")
    wire.rows("CREATE ROLE plain LOGIN; CREATE ROLE monitor LOGIN IN ROLE pg_monitor")
    # A loop that has just got its first shard has no cache until the next heartbeat.
    await_that(lambda: served_by(wire, "SELECT sum(v) FROM shown") == 3000, "the cache serves all shards")
    wire.rows("UPDATE shown SET v = 0 WHERE id <= 5")
    sql = """SELECT database, schemaname, indexname, count(*) = count(DISTINCT node_id), sum(segments), sum(keys), sum(changed_keys),
             sum(keys_served) >= 3000, every(bytes BETWEEN keys AND node_limit_bytes)
             FROM sherd_column_cache WHERE tablename = 'shown' GROUP BY 1, 2, 3"""
    wanted = [("sherd", "public", "shown_pkey", "t", "4", "3000", "5", "t", "t")]
    for user, w.database, seen in ("plain", "sherd", wanted), ("plain", "postgres", []), ("monitor", "postgres", wanted):
        got = w.session(user=user).rows(sql)
        expect(got == seen, f"{user} sees {got} in {w.database}")
    console = Api(w.cluster.port + 3).login("plain")
    for database, seen in ("sherd", 3000), ("postgres", 0):
        cache = console.call("data", database=database)["column_cache"]
        expect(sum(x["keys"] for x in cache["indexes"] if x["name"] == "shown") == seen, str(cache))
    if w.is_long:
        watcher = w.session(node=1)
        w.cluster.kill(3)
        said = [fields(body)["M"] for kind, body in watcher.query(sql) if kind in b"NE"]
        w.cluster.start(3)
        expect(len(said) == 1 and "node 3 does not answer" in said[0], str(said))


def lookups_after_rewrite(w):
    """The primary index then has another id. Lookups and scans must still share its segments."""
    wire = w.session(node=1, enable_seqscan="off")
    wire.rows("CREATE TABLE home (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    await_splits(wire)
    for name, options in ("rewritten", ""), ("beside", "WITH (colocate_with = 'home')"):
        wire.rows(f"CREATE TABLE {name} (id int PRIMARY KEY, k int, v int) {options}; CREATE INDEX ON {name} (k)")
        load = f"INSERT INTO {name} SELECT g, g, g FROM generate_series(1, 3000) g"
        for sql in [load, f"TRUNCATE {name}", load] if options else [load, f"ALTER TABLE {name} ALTER v TYPE bigint"]:
            wire.rows(sql)
        await_that(lambda name=name: served_by(wire, f"SELECT sum(v + k) FROM {name}") == 3000, "the cache serves all shards")
        for sql in [f"SELECT sum(v + k) FROM {name} WHERE k <= 2000"] * 3:
            wire.rows(sql)
        got = wire.rows(f"SELECT indexname, sum(keys) FROM sherd_column_cache WHERE tablename = '{name}' GROUP BY 1 ORDER BY 1")
        expect(len(got) == 2 and got[1] == (f"{name}_pkey", "3000"), str(got))


def prices(w):
    """A report scans where that is faster with the cache. Shorter statements, and those that lock or change rows, keep the index."""
    w.admin.rows("CREATE DATABASE prices")
    w.database = "prices"
    w.session(node=1).rows("""CREATE TABLE sale (id int PRIMARY KEY, shop int, amount int, note text);
        CREATE TABLE shop (id int PRIMARY KEY); INSERT INTO shop SELECT generate_series(0, 999);
        INSERT INTO sale SELECT g, g * 7919 % 1000, g, repeat('n', 150) FROM generate_series(1, 70000) g; CREATE INDEX ON sale (shop)""")
    w.session(node=1).rows("ANALYZE")
    total = "SELECT sum(amount) FROM sale"
    joined = "SELECT sum(amount * s.id) FROM sale JOIN shop s ON s.id = shop"
    uses_index = {f"{total} WHERE shop < 140": False, f"{joined} WHERE s.id < 140": False,
                  f"{total} WHERE shop < 60": True, f"{joined} WHERE s.id < 60": True,
                  "SELECT amount FROM sale WHERE shop < 140 ORDER BY shop LIMIT 10": True,
                  "SELECT amount FROM sale WHERE shop < 140 FOR UPDATE": True, "UPDATE sale SET amount = 0 WHERE shop < 140": True,
                  "DELETE FROM sale WHERE shop < 300": True, "DELETE FROM sale WHERE shop < 800": False}
    for mode in "auto", "off":
        wire = w.session(mode, node=1)
        for sql, wanted in uses_index.items():
            plan = str(wire.rows(f"EXPLAIN {sql}"))
            expect(("sale_shop_idx" in plan) == wanted, f"{sql}: {plan}")


CASES.update(who_uses_it=who_uses_it, view_and_console=view_and_console, lookups_after_rewrite=lookups_after_rewrite, prices=prices)


def run_case(w, name):
    w.begin(name)
    with w.stack:
        return CASES[name](w)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--long", action="store_true")
    parser.add_argument("--branch", action="store_true")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    os.environ.setdefault("SHERDD_CLUSTER_FOLLOW_AFTER", "0s")  # A split by load would change the ends of pages between two runs.
    os.environ.setdefault("SHERD_LOOPS_SPREAD", "1")
    with Cluster(3 if options.long else 1) as cluster:
        w = World(cluster, options)
        return run_cases([(name, lambda name=name: run_case(w, name)) for name in options.cases or CASES])


if __name__ == "__main__":
    sys.exit(main())
