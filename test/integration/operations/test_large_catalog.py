#!/usr/bin/python3
"""A catalog that is too large for one metadata message goes through every carrier.

By default a few tables have long defaults. --long has 100,000 ordinary tables. Each step prints what it has cost, and with
--long its working memory must stay within a bound. That is the rise of the node's resident memory at its peak, less the
catalog of the tables that the step adds. --scaling also runs with a quarter of the tables, and limits the slope of the
memory that each operation is charged, which does not depend on scheduling. With --padding, which makes each definition that
much longer, this shows that no operation keeps the uncompressed definitions.
"""
import argparse
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import random
import re
import signal
import tempfile
import threading
import time
import unittest.mock

import psycopg2.errors

from cluster import Cluster, query
from s3_store import KEY_ID, SECRET, Store
from server import PORTS, Server, await_that, expect, metric
from sites import one, status

COLUMNS = ", ".join(f"attribute_name_{i} text" for i in range(1, 19))
PATIENCE = 1800
FIXED_MB = 100
NOISE_MB = 20
# The kB that a step may take for each table. This includes what stays afterwards: the statistics of restored tables,
# and the first definitions of a branch with their history for a standby.
STEP_KB = {"backup": 1, "verify": 2, "restore": 2, "standby": 1, "its primary": 1, "branch": 3, "its branch": 1,
           "trial": 3, "drop": 2, "its drop": 2}
# The bytes that it may be charged for each table. A step that adds tables frees them before the catalog grows.
STEP_CHARGED = {"backup": 600, "verify": 1800, "trial": 2600, "restore": 2600, "standby": 400, "branch": 4800, "drop": 550}
FUNCTION_CHARGED = 1000  # in addition, with --functions
ADDING_STEPS = {"restore", "standby", "branch", "its branch"}
SMALL_STORES = {"storage.cache_mb": 8, "storage.write_buffer_mb": 8}  # By default they grow with the machine.
growth = {}  # step: MB
charged = {}  # step: bytes; the peak since the node's start, so a node must run its steps in ascending order


class PatientServer(Server):
    """A node with a large catalog may be busy for longer than a client usually waits."""

    def connect(self, database="sherd"):
        conn = psycopg2.connect(host="127.0.0.1", port=self.ports["sql"], user="sherd", dbname=database, connect_timeout=PATIENCE)
        conn.autocommit = True
        return conn


def usage(server):
    """CPU seconds, and the present and the peak memory in MB."""
    proc = pathlib.Path(f"/proc/{server.process.pid}")
    ticks = sum(map(int, (proc / "stat").read_text().split()[13:15]))
    memory = dict(re.findall(r"(Vm\w+):\s+(\d+)", (proc / "status").read_text()))
    return ticks / os.sysconf("SC_CLK_TCK"), int(memory["VmRSS"]) >> 10, int(memory["VmHWM"]) >> 10


def fresh_metric(server, name):
    """The gauges of memory are set together, now and then. This waits until a whole round has passed."""
    seen = set()
    await_that(lambda: seen.add(server.metric("sherd_memory_used_bytes")) or len(seen) > 2, "new values of the gauges", PATIENCE)
    return int(server.metric(name))


@contextlib.contextmanager
def step(name, server):
    pathlib.Path(f"/proc/{server.process.pid}/clear_refs").write_text("5")  # This resets the peak.
    (cpu, before, _), began = usage(server), time.monotonic()
    yield
    now, after, peak = usage(server)
    print(f"{name:12} {now - cpu:6.1f} s of CPU in {time.monotonic() - began:4.0f} s; "
          f"{before} MB before, {peak} at most, {after} after", flush=True)
    growth[name] = max(growth.get(name, 0), peak - before)
    if name in charged:
        charged[name] = fresh_metric(server, "sherd_catalog_work_peak_bytes")


def working_memory(args, catalog_mb):
    """For each step that has run, its tables and its MB."""
    result = {}
    for name in filter(growth.__contains__, STEP_KB):
        tables = args.each if name.endswith(("branch", "drop")) else args.long
        result[name] = tables, max(0, growth.pop(name) - (catalog_mb * tables // args.long if name in ADDING_STEPS else 0))
    print(f"catalog: {catalog_mb} MB; working memory:", ", ".join(f"{name} {mb} MB" for name, (_, mb) in result.items()), flush=True)
    return result


def expect_bounded(steps):
    for name, (tables, mb) in steps.items():
        bound = FIXED_MB + STEP_KB[name] * tables // 1024
        expect(mb <= bound, f"{name} has taken {mb} MB, and may take {bound} MB")


def expect_slopes(small, args):
    added_tables = args.long - args.long // 4
    slopes = {name: (charged[name] - small[name]) // added_tables for name in STEP_CHARGED if small[name] is not None}
    print("bytes charged for each table:", slopes, flush=True)
    for name, slope in slopes.items():
        bound = STEP_CHARGED[name] + args.functions * FUNCTION_CHARGED + args.padding // 10
        expect(charged[name] > 0 and slope <= bound, f"{name} is charged {slope} bytes for each table")


def expect_honest_charges(steps):
    """Only for the steps that leave nothing behind is the resident memory all working memory."""
    for name in {"backup", "verify", "trial"} & set(steps):
        mb = steps[name][1]
        expect(mb <= (charged[name] >> 20) + 2 * NOISE_MB, f"{name} has taken {mb} MB, but was charged {charged[name] >> 20} MB")


def definitions(numbers, default, stride, functions=False):
    return ("".join(f"CREATE TABLE t{n} (id bigserial PRIMARY KEY, note text{default}, {COLUMNS}, "
                    "UNIQUE (attribute_name_1), UNIQUE (attribute_name_2));" for n in numbers) +
            "".join(f"CREATE INDEX ON t{n} (twice(id));" for n in numbers if functions) +
            "".join(f"INSERT INTO t{n} (note, attribute_name_1) VALUES ('', '{n}');" for n in numbers if n % stride == 0))


def create(server, args):
    """Adds what an earlier run in the same directory has not made."""
    conn = server.connect()
    present = {name for name, in query(conn, "SELECT datname FROM pg_database")}
    if "d1" not in present:
        query(conn, "CREATE DATABASE d1")
    default = f" DEFAULT '{'x' * args.padding}'" if args.padding else ""
    with contextlib.closing(server.connect("d1")) as first:
        if args.functions:
            query(first, "CREATE OR REPLACE FUNCTION twice(n bigint) RETURNS bigint IMMUTABLE "
                         "LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END'")
        for start in range(0, args.each, args.batch):
            numbers = range(start, min(start + args.batch, args.each))
            if one(first, f"SELECT to_regclass('t{start}')") is None:
                query(first, definitions(numbers, default, args.stride, args.functions))
    for n in range(2, args.databases + 1):
        if f"d{n}" not in present:
            query(conn, f"CREATE DATABASE d{n} TEMPLATE d1")


def expect_whole(connect, database, args):
    with contextlib.closing(connect(database)) as conn:
        count = one(conn, "SELECT count(*) FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace")
        expect(count == args.each, f"{database} has {count} tables")
        filled = range(0, args.each, args.stride)
        for n in [*filled[::1 + len(filled) // 20], filled[-1]]:
            expect(one(conn, f"SELECT count(*) FROM t{n} WHERE attribute_name_1 = '{n}'") == 1, f"{database}.t{n} lacks its row")


def await_jobs(conn):
    await_that(lambda: time.sleep(0.2) or one(conn, "SELECT count(*) FROM sherd_jobs") == 0, "the jobs have ended", PATIENCE)


def restore(source, args):
    url = f"'file://{args.dir}/store'"
    with step("backup", source):
        query(source.connect(), f"BACKUP CLUSTER TO {url}")
    with step("verify", source):
        query(source.connect(), f"VERIFY ARCHIVE {url}")
    with PatientServer(values=args.values) as target:
        with step("restore", target.start()):
            query(target.connect(), f"RESTORE CLUSTER FROM {url}")
        target.stop(signal.SIGKILL)
        expect_whole(target.start(PATIENCE).connect, f"d{args.databases}", args)


def indexes(source, args):
    """VERIFY and RESTORE load the other tables that an index needs."""
    query(source.connect(), "CREATE DATABASE indexed")
    cases = ["CREATE INDEX ON t (((ROW(id)::other).x))", "CREATE INDEX ON t ((ROW(id)::other))",
             "CREATE INDEX ON t ((ROW(ROW(id))::nested))", "CREATE INDEX ON t ((ARRAY[ROW(id)::other]))",
             "CREATE INDEX ON t (id) WHERE ROW(id)::wrapped IS NOT NULL", "CREATE INDEX ON t (id) WHERE ROW(id)::other > '(0)'::other",
             "CREATE INDEX ON t (id) WHERE id::oid NOT IN ('other'::regclass, 't_id_seq'::regclass)",
             "ALTER TABLE t ADD o other DEFAULT '(1)'; CREATE INDEX ON t (((o).x))",
             "CREATE TABLE p (id int NOT NULL) PARTITION BY LIST (id); ALTER TABLE p ATTACH PARTITION t DEFAULT; CREATE INDEX ON p ((-id))"]
    with contextlib.closing(source.connect("indexed")) as conn:
        query(conn, "CREATE TABLE other (x int); CREATE TYPE nested AS (o other); CREATE DOMAIN wrapped AS other")
        for n, case in enumerate(cases):
            query(conn, f"DROP TABLE IF EXISTS t; CREATE TABLE t (id serial); INSERT INTO t VALUES (1); {case}")
            query(conn, f"BACKUP DATABASE indexed TO 'file://{args.dir}/indexed{n}'")
            query(conn, f"VERIFY ARCHIVE 'file://{args.dir}/indexed{n}'")
            conn.notices.clear()
            query(conn, f"RESTORE DATABASE indexed AS indexed{n} FROM 'file://{args.dir}/indexed{n}'")
            expect("WARNING" not in "".join(conn.notices), f"{case}: {conn.notices}")


def no_memory(source, args):
    """Wherever memory is refused while VERIFY plans a restore and computes an index, it fails and does not go on without."""
    url = f"'file://{args.dir}/starved'"
    query(source.connect(), "CREATE DATABASE starved")
    with contextlib.closing(source.connect("starved")) as conn:
        query(conn, "CREATE TABLE other (x int); CREATE TABLE t (id int); INSERT INTO t VALUES (1);"
                    "CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'DECLARE r other; BEGIN RETURN $1; END'")
        query(conn, "CREATE INDEX ON t (f(id))")
        query(conn, f"BACKUP DATABASE starved TO {url}")
        for point in itertools.count(2):  # The first is in PostgreSQL's parser, which is not needed for this statement.
            forced = one(conn, "SHOW sherd.forced_interrupts")
            query(conn, f"SET sherd.force_interrupt_at = {point}; SET sherd.force_interrupt = memory")
            with contextlib.suppress(psycopg2.errors.OutOfMemory):
                query(conn, f"VERIFY ARCHIVE {url}")
                break
        expect(point > 20 and one(conn, "SHOW sherd.forced_interrupts") == forced, f"the refusal at point {point} was ignored")


def expect_nothing_restored(target):
    await_jobs(target.connect())
    expect(one(target.connect(), "SELECT count(*) FROM pg_database WHERE datname = 'd1'") == 0, "the database is left")


def cancel(source, args):
    """A cancelled restore leaves nothing, and can be repeated. The store withholds the rows, so it cannot finish first."""
    asked, released = threading.Event(), threading.Event()

    def withhold_rows(request):
        if "/store/d/" in request.path and not released.is_set():
            asked.set()
            released.wait(PATIENCE)

    query(source.connect(), f"BACKUP CLUSTER TO 'file://{args.dir}/store'")
    credentials = pathlib.Path(args.dir, "credentials")
    credentials.touch(0o600)
    credentials.write_text(f"[store]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
    with (concurrent.futures.ThreadPoolExecutor() as pool, Store() as store,
          PatientServer(values={**args.values, "backup.credentials_file": credentials}) as target):
        store.objects = {str(p.relative_to(args.dir)): p.read_bytes() for p in pathlib.Path(args.dir, "store").rglob("*") if p.is_file()}
        store.trouble = withhold_rows
        conn, other = target.start().connect(), target.connect()
        statement = f"RESTORE CLUSTER FROM '{store.url('store')}'"
        for what, has_come in ("a request for rows", asked.is_set), ("the job", lambda: query(other, "TABLE sherd_jobs")):
            released.clear()
            running = pool.submit(query, conn, statement)
            await_that(lambda: running.done() or has_come(), what, PATIENCE)
            query(other, "SELECT sherd_cancel_job(job_id) FROM sherd_jobs")
            released.set()
            expect(isinstance(running.exception(), psycopg2.errors.QueryCanceled), f"it ended with {running.exception()!r}")
            expect_nothing_restored(target)
        query(conn, statement)
        expect_whole(target.connect, "d1", args)


def refusal(source, args):
    """A node with too little memory refuses the restore. It needs --long with 20,000 tables or more."""
    url = f"'file://{args.dir}/store'"
    query(source.connect(), f"BACKUP CLUSTER TO {url}")
    limit_mb = args.long // 70
    with PatientServer(values={**args.values, "node.memory_mb": limit_mb}) as target:
        with step("refusal", target.start()), contextlib.suppress(psycopg2.errors.OutOfMemory):
            query(target.connect(), f"RESTORE CLUSTER FROM {url}")
        expect_nothing_restored(target)
        expect(usage(target)[2] <= limit_mb, f"the node has used more than {limit_mb} MB")


def reserved_mb(server):
    time.sleep(0.05)
    return int(server.metric("sherd_memory_reserved_bytes")) >> 20


def expect_reserving(server, statement, reserves=True):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running, seen = pool.submit(query, server.connect(), statement), set()
        await_that(lambda: seen.add(reserved_mb(server)) or running.done(), "the end of the statement", PATIENCE)
        running.result()
    print(f"{statement} reserves {sorted(seen)} MB", flush=True)
    expect((max(seen) > 0) == reserves, f"it has reserved {max(seen)} MB")
    await_that(lambda: reserved_mb(server) == 0, "the end of the reservation", PATIENCE)
    return max(seen)


def peak(source, args):
    """The reservation covers the metadata leader's peak, even if definitions are long and do not compress. It needs --long."""
    url = f"'file://{args.dir}/noise'"
    rng, letters = random.Random(1), bytes(ord("a") + n % 26 for n in range(256))
    query(source.connect(), "CREATE DATABASE noise")
    with contextlib.closing(source.connect("noise")) as conn:
        for batch in range(25):
            texts = [rng.randbytes(200000).translate(letters).decode() for _ in range(10)]
            query(conn, "".join(f"CREATE TABLE t{batch}_{n} (note text DEFAULT '{text}');" for n, text in enumerate(texts)))
    query(source.connect(), f"BACKUP DATABASE noise TO {url}")
    with PatientServer(values=args.values) as target:
        target.start()
        for statement in f"RESTORE DATABASE noise FROM {url}", "CREATE DATABASE twig TEMPLATE noise MAX_COPY_BYTES 0":
            with step("peak", target):
                reserved = expect_reserving(target, statement)
            taken = growth.pop("peak")
            expect(taken <= reserved + FIXED_MB, f"{statement} has taken {taken} MB, but reserved {reserved} MB")


def trial(source, args):
    """A trial restore adds nothing to the catalog, so it reserves nothing."""
    conn = source.connect()
    query(conn, "CREATE DATABASE twin TEMPLATE d1")  # One database is too small for a reservation.
    query(conn, f"CREATE ARCHIVE tried TO 'file://{args.dir}/tried'")
    expect_reserving(source, "VERIFY ARCHIVE tried RESTORE", reserves=False)


def measured_trial(source, args):
    conn = source.connect()
    with tempfile.TemporaryDirectory(dir=args.dir) as place:
        query(conn, f"CREATE ARCHIVE measured TO 'file://{place}'")
        with step("trial", source):
            query(conn, "VERIFY ARCHIVE measured RESTORE")
        expect(f"tables: {args.each * args.databases}," in "".join(conn.notices), str(conn.notices))
        query(conn, "DROP ARCHIVE measured")
        await_jobs(conn)


def can_allocate(server, mb):
    with contextlib.closing(server.connect()) as conn, contextlib.suppress(psycopg2.errors.OutOfMemory):
        return one(conn, f"SELECT length(repeat('x', n)) FROM generate_series({mb << 20}, {mb << 20}) n") > 0
    return False


def reservation(source, args):
    """Nodes that can just hold the catalog accept it, and statements cannot take that memory. It needs --long 12000."""
    url = f"'file://{args.dir}/store'"
    query(source.connect(), f"BACKUP CLUSTER TO {url}")
    values = {**args.values, "node.memory_mb": args.idle_mb + NOISE_MB, "sql.session_memory_mb": args.idle_mb}
    with PatientServer(values=values) as target, PatientServer(values=values) as delayed:
        conn = delayed.start().connect()
        query(conn, f"CREATE STANDBY 'host=127.0.0.1 port={target.start().ports['sql']} user=sherd' WITH (delay = '1h')")
        await_that(lambda: shown_moment(conn), "the first copy", PATIENCE)
        expect(can_allocate(delayed, FIXED_MB), "an empty node refuses the statement")
        expect_reserving(target, f"RESTORE CLUSTER FROM {url}")
        await_that(lambda: reserved_mb(delayed), "the reservation of a waiting mark", 300)
        delayed.stop(signal.SIGKILL)
        expect(not can_allocate(delayed.start(PATIENCE), FIXED_MB), "a statement has taken reserved memory")
        delayed.stop()
        query(target.connect(), "DROP STANDBY")
        with tempfile.TemporaryDirectory(dir=args.dir) as again:
            query(target.connect(), f"BACKUP CLUSTER TO 'file://{again}'")
        expect_reserving(target, "DROP DATABASE d1", reserves=False)


def restore_beside_statements(source, args):
    """What a restore has taken counts against its reservation, and not on top of it. It needs --long 12000."""
    url = f"'file://{args.dir}/store'"
    query(source.connect(), f"BACKUP CLUSTER TO {url}")
    values = {**args.values, "node.memory_mb": args.idle_mb + FIXED_MB, "sql.session_memory_mb": args.idle_mb}
    with PatientServer(values=values) as target, concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(query, target.start().connect(), f"RESTORE CLUSTER FROM {url}")
        while concurrent.futures.wait([running], 0.1).not_done:
            expect(can_allocate(target, 4), "a statement is refused")
        running.result()


def small_node(source, args):
    """A node that would only apply the change has too little memory, in a cluster or as a standby. It needs --long 20000."""
    url = f"'file://{args.dir}/store'"
    query(source.connect(), f"BACKUP CLUSTER TO {url}")
    limit_mb = args.long // 80
    c = Cluster(3)
    server = os.environ.get("SHERDD", os.path.abspath(f"{c.binaries}/sherdd"))
    wrapper = pathlib.Path(c.dir, "small_sherdd")
    wrapper.write_text(f"#!/bin/sh\nsed -i 's/^  id: 3$/&\\n  memory_mb: {limit_mb}/' sherd.yaml\nexec '{server}' \"$@\"\n")
    wrapper.chmod(0o755)
    with unittest.mock.patch.dict(os.environ, SHERDD=str(wrapper)), c:
        try:
            query(c.connect_retry(1, PATIENCE), f"RESTORE CLUSTER FROM {url}")
            expect(False, "the restore was accepted")
        except psycopg2.errors.OutOfMemory as e:
            expect("node 3 has too little memory" in str(e), str(e))
        expect_nothing_restored(c)
    with PatientServer(values={**args.values, "node.memory_mb": limit_mb}) as other:
        conn = other.start().connect()
        query(conn, f"CREATE STANDBY 'host=127.0.0.1 port={source.ports['sql']} user=sherd'")
        await_that(lambda: time.sleep(0.2) or "too little memory" in (status(conn)["error"] or ""), "the standby's refusal", PATIENCE)
        expect(usage(other)[2] <= limit_mb, f"the standby has used more than {limit_mb} MB")
    query(source.connect(), "DROP STANDBY")


def failover(source, args):
    """The metadata leader of three nodes is killed while it logs a large change of a restore, and again after a drop."""
    def read(node, name):
        return metric(c.sql_port(node) + PORTS.index("http"), name)

    url = f"'file://{args.dir}/store'"
    query(source.connect(), f"BACKUP CLUSTER TO {url}")
    with Cluster(3) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        leader = await_that(lambda: next((n for n in (1, 2, 3) if read(n, "sherd_meta_leader")), None), "a metadata leader")
        running = pool.submit(query, c.connect(leader % 3 + 1), f"RESTORE CLUSTER FROM {url}")
        await_that(lambda: running.done() or read(leader, "sherd_meta_pieces_total"), "a piece in the log", PATIENCE)
        os.kill(c.pid(leader), signal.SIGKILL)
        running.result()
        c.start(leader)
        for node in 1, 2, 3:
            expect_whole(lambda name, node=node: c.connect_retry(node, PATIENCE, database=name), "d1", args)
        query(c.connect(1), "DROP DATABASE d1 WITH (FORCE)")
        leader = await_that(lambda: next((n for n in (1, 2, 3) if read(n, "sherd_meta_leader")), None), "a metadata leader")
        os.kill(c.pid(leader), signal.SIGKILL)
        for node in {1, 2, 3} - {leader}:
            await_that(lambda node=node: time.sleep(0.1) or read(node, "sherd_catalog_bytes") < 1 << 20, "an empty catalog", PATIENCE)


def await_catalog_size(server, size):
    """The keys of a dropped database are deleted in the background."""
    await_that(lambda: time.sleep(0.1) or 0 < server.metric("sherd_catalog_bytes") < size + 10000, "a smaller catalog", PATIENCE)


def branch(source, args, follow=lambda: None):
    conn = source.connect()
    query(conn, "DROP DATABASE IF EXISTS twig")  # Kept data may have it from an interrupted run.
    size = fresh_metric(source, "sherd_catalog_bytes") if args.long else None
    with step("branch", source):
        query(conn, "CREATE DATABASE twig TEMPLATE d1 MAX_COPY_BYTES 0")
    expect_whole(source.connect, "twig", args)
    follow()
    if args.long:
        source.stop(seconds=PATIENCE)
        conn = source.start(PATIENCE).connect()
    with step("drop", source):
        query(conn, "DROP DATABASE twig")
        if args.long:
            await_catalog_size(source, size)


def shown_moment(conn):
    time.sleep(0.2)
    try:
        return one(conn, "SELECT sherd_snapshot()") or 0
    except psycopg2.errors.SerializationFailure:  # The standby is in the middle of a large change.
        return 0


def standby(source, args):
    def catch_up(name, database):
        with step(name, other), step("its primary", source):
            now = one(source.connect(), "SELECT sherd_snapshot()")
            await_that(lambda: shown_moment(conn) >= now, "a new mark", PATIENCE)
        expect_whole(other.connect, database, args)

    with PatientServer(values=args.values) as other:
        conn = other.start().connect()
        query(conn, f"CREATE STANDBY 'host=127.0.0.1 port={source.ports['sql']} user=sherd'")
        catch_up("standby", f"d{args.databases}")
        branch(source, args, lambda: catch_up("its branch", "twig"))
        catch_up("its drop", "d1")
        expect(one(conn, "SELECT count(*) FROM pg_database WHERE datname = 'twig'") == 0, "the standby has kept the branch")
    with step("clean-up", source):
        query(source.connect(), "DROP STANDBY")
        await_jobs(source.connect())


def full(_, args):
    """A node whose catalog is full can be backed up, verified, tried, followed and emptied, and one of its size restores it."""
    values = {**args.values, **SMALL_STORES, "node.memory_mb": args.full_mb, "sql.session_memory_mb": 64}
    filled = argparse.Namespace(**{**vars(args), "values": values, "dir": f"{args.dir}/full", "each": 0, "databases": 1})
    with PatientServer(values=values) as source:
        query(source.start().connect(), "CREATE DATABASE d1")
        size = fresh_metric(source, "sherd_catalog_bytes")
        with contextlib.closing(source.connect("d1")) as conn:
            for batch in 10, 1:
                with contextlib.suppress(psycopg2.errors.OutOfMemory):
                    while True:
                        expect(filled.each < 100 * args.full_mb, "no table is refused")
                        query(conn, definitions(range(filled.each, filled.each + batch), "", args.stride))
                        filled.each += batch
            query(conn, "ALTER TABLE t0 ADD CHECK (id > 0); CREATE TEMPORARY TABLE scratch (id int)")
            for statement in "CREATE TABLE more (id serial)", "SELECT 1 AS id INTO most", "CREATE DATABASE twig TEMPLATE sherd":
                try:
                    query(conn, statement)
                except psycopg2.errors.OutOfMemory as e:
                    expect("raise node.memory_mb" in str(e), f"{statement}: {e}")
                else:
                    expect(False, f"a full node accepts {statement}")
        print(f"{args.full_mb} MB hold {filled.each} tables", flush=True)
        expect(filled.each > 40 * args.full_mb, "a table is refused too early")
        restore(source, filled)
        measured_trial(source, filled)
        with PatientServer(values=values) as other:
            conn = other.start().connect()
            query(conn, f"CREATE STANDBY 'host=127.0.0.1 port={source.ports['sql']} user=sherd'")
            await_that(lambda: shown_moment(conn), "the first copy", 300)
            expect_whole(other.connect, "d1", filled)
            with step("drop", source):
                query(source.connect(), "DROP DATABASE d1")
                await_catalog_size(source, size)
            await_catalog_size(other, size)
        await_that(lambda: time.sleep(0.5) or can_allocate(source, 20), "free memory", 300)
        query(source.connect(), "CREATE TABLE again (id int)")


CASES = {"restore": restore, "standby": standby, "branch": branch, "failover": failover, "cancel": cancel, "trial": trial,
         "refusal": refusal, "small_node": small_node, "reservation": reservation, "full": full, "tried": measured_trial,
         "indexes": indexes, "beside": restore_beside_statements, "peak": peak, "no_memory": no_memory, "create": lambda *_: None}


def run(args):
    args.each, args.padding, args.batch = (args.long // args.databases, args.padding, 200) if args.long else (60, 200000, 20)
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as scratch:
        args.dir = args.dir or scratch
        args.values = {"backup.directories": f"[{args.dir}]", **(SMALL_STORES if args.long else {})}
        with PatientServer(f"{args.dir}/source", args.port, args.values) as source:
            source.binary = args.source or source.binary
            with step("create", source.start(PATIENCE)):
                create(source, args)
            if args.long:
                source.stop(seconds=PATIENCE)
                source.start(PATIENCE)
                with PatientServer(values=args.values) as empty:
                    empty_mb, args.idle_mb = usage(empty.start())[1], usage(source)[1]
            for name in args.cases:
                CASES[name](source, args)
            return working_memory(args, args.idle_mb - empty_mb) if args.long else {}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", help=", ".join(CASES))
    parser.add_argument("--long", type=int, nargs="?", const=100000, metavar="TABLES")
    parser.add_argument("--databases", type=int, default=1)
    parser.add_argument("--stride", type=int, default=10, choices=[1, 10], help="one of so many tables has a row")
    parser.add_argument("--dir", help="keeps the source cluster and its backup there, and uses them again")
    parser.add_argument("--port", type=int, help="of the source cluster, for --dir")
    parser.add_argument("--source", metavar="SHERDD", help="the server of an earlier release, which then writes the backup")
    parser.add_argument("--scaling", action="store_true")
    parser.add_argument("--padding", type=int, default=0, help="the length of a default in each table")
    parser.add_argument("--functions", action="store_true", help="each table has an index on a user's function")
    parser.add_argument("--full-mb", type=int, default=320, help="node.memory_mb in the case full")
    args = parser.parse_args()
    args.cases = args.cases or ["restore", "standby", *([] if args.long else ["indexes", "no_memory"])]
    if args.long:  # Freed memory would stay resident for seconds, and hide what the next step takes.
        os.environ.setdefault("MALLOC_CONF", "dirty_decay_ms:100")
    if args.scaling:
        charged.update(dict.fromkeys(STEP_CHARGED))
        run(argparse.Namespace(**{**vars(args), "long": args.long // 4, "dir": None}))
    small = dict(charged)
    steps = run(args)
    if not args.padding:
        expect_bounded(steps)
    if args.scaling:
        expect_slopes(small, args)
        expect_honest_charges(steps)


if __name__ == "__main__":
    main()
