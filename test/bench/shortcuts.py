#!/usr/bin/python3
"""What each shortcut gains against its switch, on the load that it was built for. Run it on a quiet machine.

    SHERD_BIN=build/release/bin test/bench/shortcuts.py [--rounds 11] [NAME...]

Each round runs a load with the shortcut and without it, in alternating order. The gain is the median ratio of the two rates, followed by
the lowest and the highest. A *sign*, mostly a metric for each transaction, shows that the shortcut was in use. If a round lacks it, the
table says so, and the exit status is 1 (see --some-signs).
"""
import argparse
import asyncio
import contextlib
import dataclasses
import functools
import itertools
import os
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from unittest import mock

import overload
import size
from size_rig import SherdNode, run_clients
from systems import Sherd, await_quiet, in_turn, run, spread_text
from table import Table

from cluster import BIN, query
from nodes.test_regions import locality
from queries import test_switches
from server import await_that, metric
from servers import Servers
from wire import Wire

ROWS = 100_000
PLACES = ("at the leader", "at another node")
KEY = f"\\set id random(1, {ROWS})\n"
READ = KEY + "SELECT v FROM {} WHERE id = :id;"
TABLES = f"""CREATE TABLE item (id int PRIMARY KEY, k int, v int, at timestamptz, doc jsonb); CREATE INDEX ON item (k);
    INSERT INTO item SELECT i, i % 5000, i % 97, to_timestamp(i * 1000), jsonb_build_object('n', i) FROM generate_series(1, {ROWS}) i;
    CREATE TABLE stock (id int PRIMARY KEY, v int); INSERT INTO stock SELECT generate_series(1, {ROWS}), 0;
    CREATE FUNCTION gross(n int) RETURNS int IMMUTABLE RETURN n * 119 / 100;
    CREATE PROCEDURE take(first int) LANGUAGE plpgsql AS $$ BEGIN
        FOR i IN 0..9 LOOP UPDATE stock SET v = v + 1 WHERE id = first + i; END LOOP; END $$;
    ANALYZE"""
BANK = {"account": 20_000, "teller": 160, "branch": 16}


@dataclasses.dataclass
class Result:
    rate: float
    sign: float
    failed: float | None = None  # the share of transactions, where avoiding errors is the purpose


@dataclasses.dataclass
class Trial:
    load: str
    sign: str
    measure: Callable[[bool], Result]  # with the shortcut, or without it
    is_saved: bool = False  # The shortcut lowers the sign. Otherwise it at least doubles it.

    def was_in_use(self, on: Result, off: Result) -> bool:
        return on.sign < off.sign if self.is_saved else on.sign > 2 * off.sign


def count(system: Sherd, name: str) -> float:
    return float(sum(metric(system.cluster.sql_port(node) + 3, name) for node in (1, 2, 3)))


def session(system: Sherd, disabled: str = "") -> contextlib.closing[Wire]:
    return contextlib.closing(Wire(int(system.env()["PGPORT"]), timeout=120, settings={"sherd.disable": disabled}))


def execute(system: Sherd, sql: str) -> list[tuple[str, ...]]:
    with session(system) as wire:
        return list(wire.rows(sql))


def start(stack: contextlib.ExitStack, tables: str, **environment: str) -> Sherd:
    """Three nodes whose leaders do not follow the load, unless the environment says so."""
    with mock.patch.dict(os.environ, {"SHERDD_CLUSTER_FOLLOW_AFTER": "0s", **environment}):
        system = stack.enter_context(Sherd())
    execute(system, tables)
    return system


class Rig:
    """The cluster that the switches of sessions share, and the load driver."""

    def __init__(self, stack: contextlib.ExitStack, seconds: int) -> None:
        self.stack, self.seconds = stack, seconds
        self.script = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "script")

    @functools.cached_property
    def system(self) -> Sherd:
        system = start(self.stack, TABLES)
        system.balance("off")
        await_quiet([system], 15)
        return system

    @functools.cached_property
    def bank(self) -> Sherd:
        """The same cluster with the tables of BANK. Each has three shards, and each node leads one of them."""
        cluster = self.system.cluster
        before = set(execute(self.system, "SELECT shard_id FROM sherd_shards"))
        for table, rows in BANK.items():
            execute(self.system, f"""CREATE TABLE {table} (id int PRIMARY KEY, n int) WITH (sharding = 'hash', shards = 3);
                                     INSERT INTO {table} SELECT generate_series(1, {rows}), 0""")
        for i, (shard,) in enumerate(sorted(set(execute(self.system, "SELECT shard_id FROM sherd_shards")) - before)):
            cluster.cli("shard", "lead", shard, "--node", str(i % 3 + 1), "-p", str(cluster.port + 1))
        return self.system.at(0)

    def drive(self, system: Sherd, script: str, clients: int, sign: str = "", disabled: str = "", mode: str = "prepared") -> Result:
        self.script.write_text(script)
        before = count(system, sign) if sign else 0
        with mock.patch.dict(os.environ, PGOPTIONS=f"-c sherd.disable={disabled}"):
            done = run(system, ["-M", mode, "-c", str(clients), "-f", str(self.script)], self.seconds)
        events = count(system, sign) - before if sign else 0
        tried = done["commits"] + done["failed"]
        return Result(done["tps"], events / tried, done["failed"] / tried if done["failed"] else None)

    def counted(self, name: str, load: str, script: str, clients: int, sign: str, system: Sherd, is_saved: bool = False,
                mode: str = "prepared") -> Trial:
        """The sign is a metric."""
        return Trial(load, f"`{sign}`", lambda is_on: self.drive(system, script, clients, sign, "" if is_on else name, mode), is_saved)

    def probed(self, name: str, load: str, sql: str, sign: str, probe: Callable[[Wire], bool], place: int = 0) -> Trial:
        """One client runs the statement. The probe asks a session with the same settings."""
        system = self.system.at(place)

        def measure(is_on: bool) -> Result:
            disabled = "" if is_on else name
            with session(system, disabled) as wire:
                return Result(self.drive(system, sql, 1, disabled=disabled).rate, probe(wire))
        return Trial(load, sign, measure)

    def planned(self, name: str, load: str, sql: str, text: str, place: int = 0) -> Trial:
        """The sign is a text in the statement's plan."""
        return self.probed(name, load, sql, f"`{text}` in the plan", lambda wire: text in test_switches.plan(wire, sql), place)


SHORTCUTS: dict[str, Callable[[Rig, str], Iterator[Trial]]] = {}


def shortcut(name: str) -> Callable[[Callable[[Rig, str], Iterator[Trial]]], None]:
    """Registers a function that yields the trials of this switch. Its servers run until it resumes."""
    return functools.partial(SHORTCUTS.__setitem__, name)


# ---- the names of sherd.disable ----

@shortcut("read_leases")
def read_leases(rig: Rig, name: str) -> Iterator[Trial]:
    """It comes first, because a follower that scans have kept busy serves no leased reads for a minute."""
    yield rig.counted(name, f"point reads, 1 client, {PLACES[1]}", READ.format("item"), 1, "sherd_shard_leased_reads_total",
                      rig.system.at(1))


@shortcut("plan_cache")
def plan_cache(rig: Rig, name: str) -> Iterator[Trial]:
    yield rig.counted(name, "point reads as simple queries, 8 clients", READ.format("item"), 8, "sherd_plan_cache_misses_total",
                      rig.system.at(0), is_saved=True, mode="simple")


@shortcut("use_indexes")
def use_indexes(rig: Rig, name: str) -> Iterator[Trial]:
    yield rig.planned(name, "20 of 100,000 rows by an indexed column", "SELECT v FROM item WHERE k = 7", "item_k_idx")


@shortcut("pushdown")
def pushdown(rig: Rig, name: str) -> Iterator[Trial]:
    for place, where in enumerate(PLACES):
        yield rig.planned(name, f"a filter and a sum over 100,000 rows, {where}", "SELECT sum(id) FROM item WHERE v < 50",
                          "Shard Aggregate", place)


@shortcut("inline_functions")
def inline_functions(rig: Rig, name: str) -> Iterator[Trial]:
    """A shard cannot call the function, so it computes the sum only if that is inlined."""
    yield rig.planned(name, "a SQL function over 100,000 rows", "SELECT sum(gross(v)) FROM item", "Shard Aggregate")


@shortcut("row_batches")
def row_batches(rig: Rig, name: str) -> Iterator[Trial]:
    sql = """SELECT count(*) FROM generate_series(1, 20000) i
             WHERE to_char(to_timestamp(i * 1000) AT TIME ZONE 'Europe/Paris', 'YYYY-MM-DD') > '1970-03' AND i % 7 + i % 11 > 3"""
    yield rig.probed(name, "arithmetic, a time zone and `to_char()` over 20,000 rows", sql, "a row beyond LIMIT is computed",
                     lambda wire: not test_switches.row_batches(wire))


@shortcut("fast_writes")
def fast_writes(rig: Rig, name: str) -> Iterator[Trial]:
    for place, where in enumerate(PLACES):
        yield rig.counted(name, f"updates of one row, 8 clients, {where}", KEY + "UPDATE stock SET v = v + 1 WHERE id = :id;", 8,
                          "sherd_shard_reads_total", rig.system.at(place), is_saved=True)


@shortcut("forward_calls")
def forward_calls(rig: Rig, name: str) -> Iterator[Trial]:
    yield rig.counted(name, f"a procedure of 10 updates, 1 client, {PLACES[1]}", KEY + "CALL take(:id);", 1,
                      "sherd_forwarded_transactions_total", rig.system.at(1))


@shortcut("forward_reads")
def forward_reads(rig: Rig, name: str) -> Iterator[Trial]:
    script = KEY + "SELECT v FROM stock WHERE id = (SELECT k + 1 FROM item WHERE id = (SELECT v + 1 FROM item WHERE id = :id));"
    sign = "sherd_forwarded_transactions_total"

    def measure(is_on: bool) -> Result:
        return rig.drive(rig.system.at(1), script, 1, sign, "read_leases" if is_on else f"read_leases,{name}")
    await_that(lambda: measure(True).sign > 0, "the route is learned")
    yield Trial(f"a query of 3 dependent lookups without a lease, 1 client, {PLACES[1]}", f"`{sign}`", measure)


@shortcut("auto_retry")
def auto_retry(rig: Rig, name: str) -> Iterator[Trial]:
    script = "\\set id random(1, 4)\nUPDATE stock SET v = (SELECT max(v) + 1 FROM stock WHERE id <= 4) WHERE id = :id;"
    for place, where in enumerate(PLACES):
        yield rig.counted(name, f"an update that reads 4 hot rows, 8 clients, {where}", script, 8, "sherd_txn_retries_total",
                          rig.system.at(place))


@shortcut("reserve_reads")
def reserve_reads(rig: Rig, name: str) -> Iterator[Trial]:
    script = """\\set id random(11, 14)
                BEGIN;\nSELECT v FROM stock WHERE id = :id \\gset\nUPDATE stock SET v = :v + 1 WHERE id = :id;\nCOMMIT;"""
    for place, where in enumerate(PLACES):
        yield rig.counted(name, f"a block reads and then updates one of 4 rows, 8 clients, {where}", script, 8,
                          "sherd_txn_reservation_waits_total", rig.system.at(place))


@shortcut("move_session")
def move_session(rig: Rig, name: str) -> Iterator[Trial]:
    with contextlib.ExitStack() as stack:
        node = SherdNode(stack, tempfile.gettempdir(), 256, False, os.path.abspath(BIN), {"node.loops": 2})

        def measure(is_on: bool) -> Result:
            before = node.server.metric("sherd_sessions_moved_total")
            with mock.patch.dict(os.environ, PGOPTIONS=f"-c sherd.disable={'' if is_on else name}"):
                load = run_clients(node, "DO $$ BEGIN FOR i IN 1..1000000 LOOP END LOOP; END $$;", 4, "-T", 2 * rig.seconds)
            return Result(load.rate(), node.server.metric("sherd_sessions_moved_total") - before)
        yield Trial("PL/pgSQL loops, 4 clients, one node with 2 loops", "sessions that moved", measure)


@shortcut("parallel_scans")
def parallel_scans(rig: Rig, name: str) -> Iterator[Trial]:
    sign, rows = "sherd_scan_parallel_pages_total", 10 * ROWS
    report = "SELECT kind, sum(price * (1 - discount)), avg(price), count(*) FROM sale WHERE price > 5 GROUP BY kind;"
    update = f"\\set id random(1, {rows})\nUPDATE sale SET price = price + 1 WHERE id = :id;"
    with contextlib.ExitStack() as stack:
        node = SherdNode(stack, tempfile.gettempdir(), 256, False, os.path.abspath(BIN), {"cluster.follow_after": "0s"})
        node.sql("CREATE TABLE sale (id int PRIMARY KEY, kind int, price numeric(9, 2), discount numeric(3, 2))",
                 f"INSERT INTO sale SELECT i, i % 7, i % 9973 * 0.01, i % 11 * 0.01 FROM generate_series(1, {rows}) i", "ANALYZE")
        node.settle()

        def measure(is_on: bool, has_writer: bool = False) -> Result:
            before = node.server.metric(sign)
            writer = size.clients(node, update, 2, "-R", 300) if has_writer else contextlib.nullcontext()
            with mock.patch.dict(os.environ, PGOPTIONS=f"-c sherd.disable={'' if is_on else name}"), writer as writes:
                scans = run_clients(node, report, 1, "-T", rig.seconds * (2 if has_writer else 1))
            return Result(1 / writes.percentile(99) if writes else scans.rate(), (node.server.metric(sign) - before) / len(scans.ms))
        yield Trial("grouped sums over a million rows in one shard, 1 client, one node", f"`{sign}`", measure)
        # This shows its sign only with three cores or more.
        yield Trial("the p99 of 300 updates a second beside those sums", f"`{sign}`", functools.partial(measure, has_writer=True))


@shortcut("overload_control")
def overload_control(rig: Rig, name: str) -> Iterator[Trial]:
    system, sign = rig.system.at(0), "sherd_overload_refusals_total"
    execute(system, """CREATE ROLE app LOGIN; ALTER ROLE app SET statement_timeout = 500;
                       CREATE TABLE t AS SELECT i::text AS v FROM generate_series(1, 20000) i; GRANT ALL ON t TO app; ANALYZE t""")

    def measure(is_on: bool) -> Result:
        execute(system, f"ALTER ROLE app SET sherd.disable = '{'' if is_on else name}'")
        before = count(system, sign)
        counts, _ = asyncio.run(overload.offer(int(system.env()["PGPORT"]), [overload.REPORT], 200, 2 * rig.seconds))
        return Result(max(counts["done"], 1), (count(system, sign) - before) / counts.total())  # With none, the gain is a lower bound.
    yield Trial("reports that end within a timeout of 0.5 s, 200 clients", f"`{sign}`", measure)


@shortcut("partial_refresh")
def partial_refresh(rig: Rig, name: str) -> Iterator[Trial]:
    updates = "".join(f"UPDATE {table} SET n = n + 1 WHERE id = :{table};\n" for table in BANK)
    for branches, clients in (16, 32), (1, 4):
        keys = "".join(f"\\set {table} random(1, {rows})\n" for table, rows in {**BANK, "branch": branches}.items())
        yield rig.counted(name, f"TPC-B's updates over 9 shards, scale {branches}, {clients} clients", f"{keys}BEGIN;\n{updates}COMMIT;",
                          clients, "sherd_txn_retries_total", rig.bank, is_saved=True)


@shortcut("lazy_finalize")
def lazy_finalize(rig: Rig, name: str) -> Iterator[Trial]:
    keys = "".join(f"\\set {key} random(1, {BANK['account']})\n" for key in "ab")
    script = keys + "UPDATE account SET n = n + (id = :a)::int - (id = :b)::int WHERE id IN (:a, :b);"
    for clients, who in (1, "1 client"), (16, "16 clients"):
        yield rig.counted(name, f"transfers between 3 shards, {who}", script, clients, "sherd_raft_log_sync_seconds_count", rig.bank,
                          is_saved=True)


@shortcut("deferred_reads")
def deferred_reads(rig: Rig, name: str) -> Iterator[Trial]:
    reads = "".join(f"\\set id random(1, {rows})\nSELECT n FROM {table} WHERE id = :id;\n" for table, rows in BANK.items())
    script, sign = f"BEGIN;\n{reads}COMMIT;", "sherd_rpc_calls_total"
    yield Trial("a block reads 3 of 9 shards without a lease, 8 clients", f"`{sign}`",
                lambda is_on: rig.drive(rig.bank, script, 8, sign, "read_leases" if is_on else f"read_leases,{name}"), is_saved=True)


@shortcut("short_lookups")
def short_lookups(rig: Rig, name: str) -> Iterator[Trial]:
    execute(rig.system, """CREATE TABLE tenant (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 3);
        CREATE TABLE bill (tenant int, id int, number int, note text, PRIMARY KEY (tenant, id), UNIQUE (tenant, number))
            WITH (colocate_with = 'tenant');
        INSERT INTO bill SELECT i % 100, i, i, '' FROM generate_series(0, 9999) i""")
    script = "\\set n random(0, 9999)\nSELECT note FROM bill WHERE tenant = :n % 100 AND number = :n;"
    yield rig.counted(name, "a co-located row by a unique index, 8 clients", script, 8, "sherd_meta_timestamps_total", rig.system,
                      is_saved=True)


@shortcut("catalog_shortcuts")
def catalog_shortcuts(rig: Rig, name: str) -> Iterator[Trial]:
    execute(rig.system, "; ".join(f"CREATE TABLE many{i} (id int PRIMARY KEY, a text, b date)" for i in range(200)))
    sql = """SELECT relname, pg_total_relation_size(c.oid), (SELECT count(*) FROM pg_attribute WHERE attrelid = c.oid)
             FROM pg_class c WHERE relname LIKE 'many%' AND relkind = 'r'"""
    yield rig.probed(name, "the sizes and columns of 200 tables", sql, "a sub-select is reused",
                     lambda wire: not test_switches.catalog_shortcuts(wire))


@shortcut("sequence_prefetch")
def sequence_prefetch(_: Rig, name: str) -> Iterator[Trial]:
    """Each sequence is used once in a round, and after a block that was not kept has run out."""
    sequences, sign = range(50), "sherd_raft_proposals_total"
    with contextlib.ExitStack() as stack:
        nodes = stack.enter_context(Servers(3, {"cluster.follow_after": "0s"}, own=locality))
        db = stack.enter_context(contextlib.closing(nodes.connect(3)))
        query(db, "; ".join(f"CREATE TABLE t_{is_on}_{i} (id serial PRIMARY KEY)" for is_on in (True, False) for i in sequences))

        def measure(is_on: bool) -> Result:
            query(db, f"SET sherd.disable = '{'' if is_on else name}'")
            time.sleep(0.6)
            before, begin = sum(node.metric(sign) for node in nodes.values()), time.monotonic()
            for i in sequences:
                query(db, f"INSERT INTO t_{is_on}_{i} DEFAULT VALUES")
            return Result(1 / (time.monotonic() - begin), (sum(node.metric(sign) for node in nodes.values()) - before) / len(sequences))
        yield Trial("rare inserts with a serial key, two regions without delay", f"`{sign}`", measure, is_saved=True)


# ---- the switches of a node. Each value has its own servers. ----

SMALL = f"CREATE TABLE stock (id int PRIMARY KEY, v int); INSERT INTO stock SELECT generate_series(1, {ROWS}), 0"


@shortcut("node.low_latency")
def low_latency(rig: Rig, _: str) -> Iterator[Trial]:
    sign = 'sherd_grpc_completions_total{by="loop"}'
    with contextlib.ExitStack() as stack:
        systems = {is_on: start(stack, SMALL, SHERDD_NODE_LOW_LATENCY=str(is_on)).at(1) for is_on in (True, False)}
        await_quiet(systems.values(), 15)
        yield Trial(f"point reads without a lease, 1 client, {PLACES[1]}", "calls that a loop polled for",
                    lambda is_on: rig.drive(systems[is_on], READ.format("stock"), 1, sign, "read_leases"))


@shortcut("cluster.follow_after")
def follow_after(rig: Rig, _: str) -> Iterator[Trial]:
    script = READ.format("stock")
    with contextlib.ExitStack() as stack:
        systems = {is_on: start(stack, SMALL, SHERDD_CLUSTER_FOLLOW_AFTER=f"{is_on:d}s").at(1) for is_on in (True, False)}
        moving = systems[True]
        await_that(lambda: rig.drive(moving, script, 1, disabled="read_leases") and moving.leader() == moving.node, "a move")
        yield Trial("point reads without a lease, 1 client, at a node that did not lead", "calls between nodes",
                    lambda is_on: rig.drive(systems[is_on], script, 1, "sherd_rpc_envelopes_total", "read_leases"), is_saved=True)


@shortcut("raft.early_elections")
def early_elections(_: Rig, name: str) -> Iterator[Trial]:
    with contextlib.ExitStack() as stack:
        clusters = {is_on: stack.enter_context(Servers(3, {name: is_on, "cluster.follow_after": "0s"})) for is_on in (True, False)}

        def measure(is_on: bool) -> Result:
            nodes = clusters[is_on]
            nodes.await_equal()
            with contextlib.closing(nodes.connect(1)) as db:
                query(db, "CREATE TABLE IF NOT EXISTS t (n int); INSERT INTO t VALUES (0)")
                (leader,), = query(db, "SELECT leader_node FROM sherd_shards WHERE shard_id = 2")
            with contextlib.closing(nodes.connect(leader % 3 + 1)) as db:
                query(db, "INSERT INTO t VALUES (1)")
                begin = time.monotonic()
                nodes.kill(leader)
                query(db, "INSERT INTO t VALUES (2)")
                pause = time.monotonic() - begin
            nodes.start(leader)
            return Result(1 / pause, pause < 0.5)
        yield Trial("the first write after the leader is killed", "it ends within the election timeout", measure)


@shortcut("storage.whole_files")
def whole_files(_: Rig, name: str) -> Iterator[Trial]:
    sign = "sherd_store_written_bytes_total"
    with contextlib.ExitStack() as stack:
        clusters = {is_on: stack.enter_context(Servers(3, {name: is_on, "cluster.follow_after": "0s"})) for is_on in (True, False)}
        moves = {is_on: itertools.cycle(((3, 4), (4, 3))) for is_on in clusters}
        for nodes in clusters.values():
            nodes.says("shard balance off", 0)
            nodes.says("shard lead 2 --node 1", 0)
            nodes.join(4)
            with contextlib.closing(nodes.connect(1)) as db:
                query(db, "CREATE TABLE t (id int PRIMARY KEY, v text)")
                query(db, "INSERT INTO t SELECT i, md5(i::text) || md5(i || 'a') || md5(i || 'b') FROM generate_series(1, 400000) i")

        def measure(is_on: bool) -> Result:
            nodes, (source, target) = clusters[is_on], next(moves[is_on])
            before, begin = nodes[target].metric(sign), time.monotonic()
            nodes.says(f"shard move 2 --from {source} --to {target}", 0)
            return Result(1 / (time.monotonic() - begin), (nodes[target].metric(sign) - before) / 1e6)
        yield Trial("moving a replica with 400,000 rows", "MB that its new store is given and writes", measure, is_saved=True)


def lone_nodes(stack: contextlib.ExitStack, variable: str, cache_mb: int, is_slow: bool) -> dict[bool, SherdNode]:
    nodes = {}
    for is_on in True, False:
        with mock.patch.dict(os.environ, {variable: "on" if is_on else "off"}):
            nodes[is_on] = SherdNode(stack, tempfile.gettempdir(), cache_mb, is_slow, os.path.abspath(BIN),
                                     {"node.loops": 1, "storage.write_buffer_mb": 4})
    return nodes


@shortcut("SHERD_WARMING")
def warming(rig: Rig, name: str) -> Iterator[Trial]:
    sign = "sherd_store_blocking_reads_total"
    with contextlib.ExitStack() as stack:
        nodes = lone_nodes(stack, name, 256, is_slow=True)
        for node in nodes.values():
            size.make_cold(node, size.fill_big(argparse.Namespace(scale=0.05), node) * size.ROW_BYTES)

        def measure(is_on: bool) -> Result:
            before = nodes[is_on].server.metric(sign)
            load = run_clients(nodes[is_on], KEY + "SELECT length(body) FROM big WHERE id = :id;", 16, "-T", rig.seconds)
            return Result(load.rate(), (nodes[is_on].server.metric(sign) - before) / len(load.ms))
        yield Trial("cold point reads on the slow disk, 16 clients, one loop", f"`{sign}`", measure, is_saved=True)


@shortcut("SHERD_LOOKUP_SHORTCUTS")
def lookup_shortcuts(_: Rig, name: str) -> Iterator[Trial]:
    """Both nodes get the same number of rows, so they stay equally large."""
    def reads(node: SherdNode) -> int:
        return int(pathlib.Path(f"/proc/{node.pids()[0]}/io").read_text().split("syscr:")[1].split()[0])

    with contextlib.ExitStack() as stack:
        nodes = lone_nodes(stack, name, 8, is_slow=False)
        for node in nodes.values():
            node.sql(size.EVENTS)
            run_clients(node, size.INSERT_EVENTS, 4, "-t", ROWS // 400)

        def measure(is_on: bool) -> Result:
            for node in nodes.values():
                node.settle()
            before = reads(nodes[is_on])
            load = run_clients(nodes[is_on], size.INSERT_EVENTS, 4, "-t", 50)
            return Result(load.rate(), (reads(nodes[is_on]) - before) / len(load.ms))
        yield Trial("inserts with random keys into three indexes, from 100,000 rows on", "reads of files", measure, is_saved=True)


def report(table: Table, name: str, trial: Trial, rounds: int) -> list[bool]:
    """Adds a row to the table, and returns for each round whether the shortcut was in use."""
    trial.measure(True)  # It warms the caches, and lets the server learn what the shortcut needs.
    results: dict[bool, list[Result]] = {True: [], False: []}
    for number in range(rounds):
        for is_on in in_turn([False, True], number):
            results[is_on].append(trial.measure(is_on))
    on, off = results[True], results[False]
    was_in_use = [trial.was_in_use(a, b) for a, b in zip(on, off)]
    missed = was_in_use.count(False)
    signs = ", ".join(f"{statistics.median(r.sign for r in side):.3g}" for side in (on, off))
    failed = ", ".join(f"{100 * statistics.median(r.failed or 0 for r in side):.0f} %" for side in (on, off))
    gain = spread_text([r.rate for r in on], [r.rate for r in off])
    table.add(f"`{name}`", trial.load, gain + (f"; **no sign in {missed} of {rounds} rounds**" if missed else ""),
              failed if any(r.failed for r in on + off) else "", f"{trial.sign}: {signs}")
    return was_in_use


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(SHORTCUTS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=1, help="of a load with one value of its switch")
    parser.add_argument("--some-signs", action="store_true", help="fail only if a shortcut shows its sign in no round of any load")
    a = parser.parse_args()
    if unknown := set(a.names) - set(SHORTCUTS):
        parser.error(f"there is no shortcut {', '.join(sorted(unknown))}")
    table = Table("shortcut", "load", "gain", "failures with it, without", details=["sign with it, without"])
    with contextlib.ExitStack() as stack:
        rig = Rig(stack, a.seconds)
        signs = [[seen for trial in trials(rig, name) for seen in report(table, name, trial, a.rounds)]
                 for name, trials in SHORTCUTS.items() if name in (a.names or SHORTCUTS)]
    return int(not all(map(any if a.some_signs else all, signs)))


if __name__ == "__main__":
    sys.exit(main())
