#!/usr/bin/python3
"""Random loads on small disks of random sizes. No node ends, and writes return when the error's hint is followed.

usage: test_full_disk.py [FIRST_SEED COUNT | --long [part of the names of the cases]]

A seed chooses the nodes, their disks, loops and encryption, the table and its load, the crashes, whether another
program fills the disks, and the remedy. Each disk is a tmpfs in a mount namespace of this process, which needs root.
With --long it runs fixed cases instead, in which something other than new rows threatens the reserve.
"""
import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile

import psycopg2

from cluster import BIN, query
from server import await_that, expect, expect_text, run_cases
from servers import Servers

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "chaos"))
from disk import Disk, sh  # noqa: E402

PATIENCE = 120
SAMPLE = (9, 11)  # three nodes and DELETE; one node, encryption, another program and TRUNCATE
REFUSALS = 40  # in a row: the node has had the time to free what it can
SKIPPED = 77


class SmallNodes(Servers):
    def __init__(self, stack, rng, count):
        self.rng, self.disks = rng, {}
        self.common_mb = rng.randrange(56, 96)
        values = {"node.loops": rng.choice((1, 2)), "cluster.follow_after": "0s"}
        self.keys = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-")), "keys")
        self.keys.write_text("5a" * 32)
        self.keys.chmod(0o600)
        if rng.random() < 0.25:
            values["storage.key_file"] = str(self.keys)
        super().__init__(count, values)
        stack.enter_context(self)

    def add(self, n, values):
        server = super().add(n, values)
        self.disks[n] = Disk(server.data, size_mb=self.rng.choice((self.common_mb, self.rng.randrange(56, 96))))
        self.stack.callback(self.disks[n].destroy)
        return server

    def await_redundancy(self, remedy=lambda: None):
        """Each node has a voter of each shard, and none is behind."""
        def is_whole():
            code, text = self.sherd("status --json")
            shards = json.loads(text)["shards"] if code == 0 else []
            return shards and all(s["leader"] and s["lag"] == 0 and
                                  sum(not r["learner"] for r in s["replicas"]) == len(self) for s in shards)
        await_that(lambda: is_whole() or remedy(), "all replicas have caught up", PATIENCE)

    def expect_up(self):
        for n, server in self.items():
            expect(server.is_up(), f"node {n} has ended:\n{server.text()}")


class Run:
    def __init__(self, stack, seed):
        rng = self.rng = random.Random(seed)
        self.nodes = SmallNodes(stack, rng, 3 if seed % 3 == 0 else 1)
        self.conn = None
        self.row_bytes = rng.choice((300, 1000, 8000))
        self.batch_rows = rng.choice((200_000, 1_000_000, 3_000_000)) // self.row_bytes
        self.next_id = 1
        self.notes = [f"{len(self.nodes)} x {'/'.join(str(d.size_mb) for d in self.nodes.disks.values())} MB"]
        self.execute("CREATE EXTENSION pgcrypto; CREATE TABLE kept AS SELECT generate_series(1, 100) AS n")
        self.execute("CREATE TABLE t (id int PRIMARY KEY, k float8 DEFAULT random(), v bytea)" +
                     rng.choice(("", " WITH (sharding = 'hash', shards = 3)")))
        if rng.random() < 0.5:
            self.execute("CREATE INDEX ON t (k)")

    def execute(self, statement):
        """Returns the error if the statement is refused for lack of space."""
        self.nodes.expect_up()
        if self.conn is None:
            self.conn = self.nodes.connect(self.rng.choice(list(self.nodes)))
            query(self.conn, f"SET statement_timeout = '{PATIENCE}s'")
        try:
            self.rows = query(self.conn, statement)
            return None
        except psycopg2.Error as e:
            self.nodes.expect_up()
            expect(e.pgcode == "53100", f"{statement[:60]}: {e.pgcode} {e}")
            return e

    def value(self, statement):
        error = self.execute(statement)
        expect(error is None, f"{statement}: {error}")
        return self.rows[0][0] if self.rows else None

    def insert(self, rows):
        pad = " || ".join([f"gen_random_bytes({min(self.row_bytes, 1000)})"] * -(-self.row_bytes // 1000))
        error = self.execute(f"INSERT INTO t (id, v) SELECT g, {pad} FROM generate_series({self.next_id}, {self.next_id + rows - 1}) g")
        self.next_id += 0 if error else rows
        return error

    def load(self):
        """Returns the last error. Now and then it also updates rows, or a node crashes."""
        errors = []

        def is_refused():
            error = self.insert(1 if errors else self.batch_rows)
            errors[:] = [*errors, error] if error else []
            if not errors and self.rng.random() < 0.1:
                first = self.rng.randrange(self.next_id)
                self.execute(f"UPDATE t SET k = k + 1 WHERE id BETWEEN {first} AND {first + self.batch_rows}")
            if not errors and self.rng.random() < 0.02:
                self.crash()
            return len(errors) == REFUSALS
        await_that(is_refused, "rows are refused", 5 * PATIENCE)
        self.notes.append(f"{self.next_id * self.row_bytes >> 20} MB of rows")
        return errors[-1]

    def crash(self, fills=False):
        victims = self.rng.sample(list(self.nodes), self.rng.choice((1, len(self.nodes))))
        encrypts = self.rng.random() < 0.2  # The files are then converted while the disk is filling, or full.
        for n in victims:
            if encrypts:
                self.nodes[n].values["storage.key_file"] = str(self.nodes.keys)
            self.nodes[n].stop(signal.SIGKILL)
            if fills:
                self.nodes.disks[n].fill()
        self.nodes.start(*victims)
        self.conn = None
        self.notes.append(f"{'filled' if fills else 'crash'} {len(victims)}{' with a key' if encrypts else ''}")

    def delete(self, last):
        """Begins with one transaction, and does what each refusal says."""
        first, step, has_vacuumed = 1, last, False
        while first <= last:
            error = self.execute(f"DELETE FROM t WHERE id BETWEEN {first} AND {min(first + step - 1, last)}")
            if error is None:
                first, has_vacuumed = first + step, False
                continue
            expect(step > 1 or not has_vacuumed, f"after VACUUM: {error}")
            expect_text(error.diag.message_hint, "VACUUM")
            step = max(step // 4, 1) if has_vacuumed or "fewer rows" in error.diag.message_hint else step
            self.value("VACUUM")
            has_vacuumed = True
            if self.rng.random() < 0.1:
                self.crash()

    def run(self):
        error = self.load()
        expect_text(error.diag.message_hint, "DROP", "TRUNCATE", "VACUUM")
        remedy = self.rng.choice(("DELETE", "DELETE", "TRUNCATE", "DROP"))
        if self.rng.random() < 0.6:
            self.crash(fills=remedy != "DELETE")
        left = self.next_id - 1
        expect(self.value("SELECT count(*) FROM t") == left, "the rows on the full disk")
        self.notes.append(remedy)
        if remedy == "DELETE":
            self.delete(left * 3 // 4)
            left -= left * 3 // 4
        else:
            self.value("TRUNCATE t" if remedy == "TRUNCATE" else "DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, v bytea)")
            left = 0
        if remedy != "DROP":
            self.value("VACUUM")
        await_that(lambda: self.insert(10) is None, "writes return", PATIENCE)
        expect(self.value("SELECT count(*) FROM t") == left + 10, "the rows afterwards")
        self.nodes.await_redundancy(lambda: self.value("VACUUM"))
        for n, server in self.nodes.items():
            await_that(lambda s=server: s.metric("sherd_low_on_space") == 0, f"node {n} has space again", PATIENCE)
        expect(self.value("SELECT sum(n) FROM kept") == 5050, "the other table")
        for n, server in self.nodes.items():
            expect(server.stop(seconds=PATIENCE) == 0, f"node {n}:\n{server.text()}")
        return ", ".join(self.notes)


def run_seed(seed):
    with contextlib.ExitStack() as stack:
        run = Run(stack, seed)
        try:
            return run.run()
        except Exception:
            print(f"seed {seed}: {', '.join(run.notes)}")
            for n, server in run.nodes.items():
                subprocess.run(f"du -sk {server.data}/*; tail -n 8 {server.dir}/log/*system*", shell=True, check=False)
            raise


# ---- fixed cases ----

def refusal(conn, statement):
    try:
        query(conn, statement)
        return None
    except psycopg2.Error as e:
        expect(e.pgcode == "53100", f"{statement[:60]}: {e.pgcode} {e}")
        return e


def warnings(server):
    return pathlib.Path(server.dir, "log", "error.log").read_text()


def leave_room(nodes, n, part_of_reserve):
    reserve, room, free = (nodes[n].metric(f"sherd_disk_{name}_bytes") for name in ("reserve", "room", "free"))
    nodes.disks[n].fill(max(0, int(reserve * part_of_reserve + free - room)))
    await_that(lambda: nodes[n].metric("sherd_low_on_space"), f"node {n} is low on space")


def backlog(stack):
    """A follower that is nearly full and behind is needed for a majority. Its backlog does not fit, and
    leaves room for the metadata group and for the other shards."""
    nodes = SmallNodes(stack, random.Random(1), 3)
    conn = nodes.connect(2)
    query(conn, "SET statement_timeout = '30s'; CREATE EXTENSION pgcrypto; CREATE TABLE t (v bytea)")
    query(conn, "CREATE TABLE boundary (n int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    query(conn, "CREATE TABLE other AS SELECT 1")  # in another shard than t
    load = "INSERT INTO t SELECT gen_random_bytes(1000) FROM generate_series(1, 1000)"
    for _ in range(3):
        query(conn, load)
    await_that(lambda: nodes[1].metric("sherd_disk_ballast_bytes") > 4 << 20, "node 1 has a ballast")

    def is_depleted():
        nodes.disks[1].fill()
        has_filled = shutil.disk_usage(nodes[1].data).free < 1 << 20
        return has_filled and nodes[1].metric("sherd_disk_room_bytes") < nodes[1].metric("sherd_disk_reserve_bytes") / 3
    await_that(is_depleted, "node 1 has only its ballast")
    for _ in range(10):
        await_that(lambda: refusal(conn, load) is None, "the others take rows", PATIENCE)

    def leader_with_space():
        (node,), = query(conn, "SELECT leader_node FROM sherd_shards WHERE shard_id = 2")
        return node if node in (2, 3) else None
    leader = await_that(leader_with_space, "a node with space leads")
    conn = nodes.connect(5 - leader)
    query(conn, "SET statement_timeout = '30s'")
    nodes.kill(leader)  # It may have truncated the log that node 1 lacks. The other follower has not.
    await_that(lambda: "is down" in warnings(nodes[1]) + warnings(nodes[5 - leader]), "the death is known", PATIENCE)
    for _ in range(3):  # Each takes at least one heartbeat of node 1, which brings it the news.
        before = nodes[1].metric("sherd_disk_room_bytes")
        query(conn, "TRUNCATE other")
        await_that(lambda before=before: nodes[1].metric("sherd_disk_room_bytes") != before, "a heartbeat")
    query(conn, "DROP TABLE other")
    room = nodes[1].metric("sherd_disk_room_bytes")
    expect(room > 2 << 20, f"the backlog has left {room} bytes")
    expect("ballast is used up" not in warnings(nodes[1]), warnings(nodes[1]))
    nodes.disks[1].free()
    await_that(lambda: refusal(conn, load) is None, "writes return", PATIENCE)
    expect(query(conn, "SELECT count(*) FROM t") == [(14000,)], "the rows")
    return f"{room / 2**20:.1f} MB were left"


def stranded(stack):
    """A follower misses a DELETE, and the snapshot fits only without its old rows. It gets a new replica."""
    nodes = SmallNodes(stack, random.Random(1), 3)
    for n in nodes:
        sh("mount", "-o", "remount,size=300m", nodes[n].data)
    conn = nodes.connect(2)
    query(conn, "CREATE EXTENSION pgcrypto; CREATE TABLE t (id serial PRIMARY KEY, v bytea)")
    for _ in range(70):
        query(conn, "INSERT INTO t (v) SELECT gen_random_bytes(1000) FROM generate_series(1, 1000)")
    nodes.await_redundancy()
    expect(nodes[1].stop() == 0, nodes[1].text())
    for last in range(2000, 40001, 2000):
        query(conn, f"DELETE FROM t WHERE id <= {last}")
    nodes.disks[1].fill()
    nodes[1].values["storage.reserve_mb"] = 30  # The default would follow the size of the disk.
    nodes.start(1)
    await_that(lambda: "no room for a snapshot" in warnings(nodes[1]), "node 1 is stranded", PATIENCE)
    query(conn, "VACUUM")
    nodes.await_redundancy()
    expect("".join(warnings(s) for s in nodes.values()).count("removed and made again") == 1, "the replica is not replaced once")
    nodes.kill(3)
    query(nodes.connect(1), "INSERT INTO t (v) VALUES ('')")
    expect(query(nodes.connect(1), "SELECT count(*) FROM t") == [(30001,)], "the rows")


def learner_without_room(stack):
    """No node is low on space, but a new replica fits only without the deleted rows."""
    nodes = SmallNodes(stack, random.Random(1), 3)
    for n in nodes:
        sh("mount", "-o", "remount,size=300m", nodes[n].data)
    conn = nodes.connect(2)
    query(conn, "CREATE EXTENSION pgcrypto; CREATE TABLE t (id serial PRIMARY KEY, v bytea)")
    nodes.await_redundancy()
    expect(nodes[1].stop() == 0, nodes[1].text())
    for last in range(1000, 70001, 1000):
        query(conn, "INSERT INTO t (v) SELECT gen_random_bytes(1000) FROM generate_series(1, 1000)")
        query(conn, f"DELETE FROM t WHERE id < {last}")
    nodes.disks[1].fill(60 << 20)
    nodes[1].values["storage.reserve_mb"] = 30
    nodes.start(1)
    await_that(lambda: "no room for a snapshot" in warnings(nodes[1]), "node 1 has no room", PATIENCE)
    await_that(lambda: not nodes[1].metric("sherd_low_on_space"), "the part of the snapshot is removed", PATIENCE)
    await_that(lambda: "has no room for a replica" in (status := nodes.sherd("status")[1]) and "low on space" not in status,
               "the cluster knows both", PATIENCE)
    query(conn, "VACUUM")
    expect_text("".join(conn.notices), "old row versions are given up")
    nodes.await_redundancy()


def prompt_vacuum(stack):
    """A VACUUM that follows a refusal at once frees the deleted rows, although no heartbeat has told of the lack of space yet."""
    nodes = SmallNodes(stack, random.Random(1), 1)
    conn = nodes.connect(1)
    query(conn, "CREATE EXTENSION pgcrypto; CREATE TABLE t (id int PRIMARY KEY, v bytea)")
    for _ in range(4):
        first = 0
        del conn.notices[:]
        while "old row versions are given up" not in "".join(conn.notices):
            load = f"INSERT INTO t SELECT g, gen_random_bytes(1000) FROM generate_series({first}, {first + 499}) g"
            first += 500
            if refusal(conn, load):
                query(conn, "VACUUM")  # The node may have freed space by itself meanwhile.
                expect(conn.notices or not nodes[1].metric("sherd_low_on_space"), "VACUUM has kept the history of a low node")
        query(conn, "DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, v bytea)")
        await_that(lambda: nodes[1].metric("sherd_low_on_space") == 0, "the node has space again", PATIENCE)


def catalog(stack):
    """A low node refuses large new objects, and a full one all of them. DROP and TRUNCATE work on both."""
    rng = random.Random(1)
    nodes = SmallNodes(stack, rng, 1)
    conn = nodes.connect(1)
    query(conn, "CREATE TABLE t (id serial PRIMARY KEY); CREATE TABLE u (); CREATE TABLE w (); CREATE TABLE x ()")
    query(conn, "CREATE TABLE few AS SELECT 1")  # With space, TRUNCATE would delete its row.
    leave_room(nodes, 1, 0.7)
    view = f"CREATE VIEW v AS SELECT '{base64.b64encode(rng.randbytes(30000)).decode()}'"
    for statement in view, f"DROP TABLE u; {view}":
        expect_text(str(refusal(conn, statement)), "catalog cannot grow", "node 1", "HINT", "sherd backup run")
    query(conn, "CREATE TABLE small (n int); ALTER TABLE t ADD COLUMN n int; TRUNCATE t; DROP TABLE u")

    def is_full():
        with contextlib.suppress(FileNotFoundError):
            os.truncate(os.path.join(nodes[1].data, "ballast"), 0)
        nodes.disks[1].fill(400 << 10)
        return refusal(conn, f"CREATE VIEW v{rng.getrandbits(32)} AS SELECT 1")
    await_that(is_full, "small objects are refused")
    for statement in "TRUNCATE few", "TRUNCATE t RESTART IDENTITY", "DROP TABLE w", "ALTER TABLE x RENAME TO y":
        query(conn, statement)
    expect(query(conn, "TABLE few") == [], "the truncated rows")
    nodes.disks[1].free()
    await_that(lambda: refusal(conn, view) is None, "the view is accepted")


def inodes(stack):
    """A node is low on space before its inodes run out, and keeps its ballast when they have."""
    nodes = SmallNodes(stack, random.Random(1), 1)
    server, conn = nodes[1], nodes.connect(1)
    query(conn, "CREATE TABLE t (n int); CREATE TABLE u AS SELECT 1")
    rewrite = "CREATE OR REPLACE VIEW v AS SELECT '%s'"
    query(conn, rewrite % os.urandom(50000).hex())

    def fill_memtables():
        while "no free inode" not in warnings(server) and os.statvfs(server.data).f_ffree < 1000:
            query(conn, rewrite % os.urandom(50000).hex())

    def leave_inodes(count):
        fs = os.statvfs(server.data)
        sh("mount", "-o", f"remount,nr_inodes={fs.f_files - fs.f_ffree + count}", server.data)
    leave_inodes(200)
    await_that(lambda: "free inodes" in warnings(server), "the warning")
    expect(refusal(conn, "INSERT INTO t VALUES (1)"), "rows are taken")
    query(conn, "DROP TABLE u")
    ballast = pathlib.Path(server.data, "ballast")
    await_that(ballast.exists, "the server has a ballast")
    leave_inodes(0)
    await_that(lambda: server.metric("sherd_disk_room_bytes") < 1 << 20, "the server sees it")
    expect(query(conn, "SELECT count(*) FROM t") == [(0,)], "a read without inodes")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(fill_memtables)
        try:
            await_that(lambda: leave_inodes(0) or "no free inode" in warnings(server), "a flush waits for an inode")
            expect(ballast.stat().st_size > 1 << 20, "the ballast is given up")
        finally:
            leave_inodes(5000)
        writer.result()
    await_that(lambda: refusal(conn, "INSERT INTO t VALUES (1)") is None, "writes return")


def unlimited_inodes(stack):
    nodes = SmallNodes(stack, random.Random(1), 1)
    sh("mount", "-o", "remount,nr_inodes=0", nodes[1].data)
    expect(os.statvfs(nodes[1].data).f_files == 0, "the file system has a total of inodes")
    expect(nodes[1].stop() == 0, nodes[1].text())
    query(nodes[1].start().connect(), "CREATE TABLE t AS SELECT 1")


def unrecorded_job(stack):
    """The warning for a job that cannot start does not point to a row that is not there."""
    nodes = SmallNodes(stack, random.Random(1), 1)
    query(nodes.connect(1), "CREATE EXTENSION pg_cron; SELECT cron.schedule('1 second', 'SELECT 1')")
    leave_room(nodes, 1, 0.7)
    await_that(lambda: "has failed with 53100" in warnings(nodes[1]), "the job fails")
    expect_text(warnings(nodes[1]), "53100: this is not recorded")


def audit_flood(stack):
    """Clients fill the rest of the disk with audit lines. The ballast stays, so DELETE still works."""
    nodes = SmallNodes(stack, random.Random(1), 1)
    server = nodes[1]
    query(nodes.connect(1), "CREATE EXTENSION pgcrypto; CREATE TABLE t (id serial PRIMARY KEY, v bytea)")
    query(nodes.connect(1), "INSERT INTO t (v) SELECT gen_random_bytes(1000) FROM generate_series(1, 14000)")
    expect(server.stop() == 0, server.text())
    server.values.update({"log.dir": None, "audit.statements": "[write]"})
    conn = server.start(PATIENCE).connect()
    await_that(lambda: server.metric("sherd_disk_ballast_bytes") > 12 << 20, "the server has a ballast")
    for _ in range(10):
        nodes.disks[1].fill(1 << 20)  # The server may have freed some space meanwhile.
        for _ in range(500):
            refusal(conn, f"UPDATE t SET v = '{'x' * 4000}' WHERE false")
    expect(server.stop() == 0, server.text())  # It writes what it can of the queue.
    query(server.start(PATIENCE).connect(), "DELETE FROM t WHERE id <= 100")


def replica_check(stack, last=3):
    """A node that cannot write its log never reaches a marker. The check must not wait for it in each shard."""
    nodes = SmallNodes(stack, random.Random(1), last)
    expect(nodes[last].stop() == 0, nodes[last].text())
    nodes[last].values["storage.reserve_mb"] = 1  # A small ballast is soon used up.
    nodes.start(last)
    conn = nodes.connect(1)
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, v text) WITH (sharding = 'hash', shards = 6)")
    nodes.await_redundancy()
    query(conn, "SET statement_timeout = '2s'")

    def is_full():
        nodes.disks[last].fill(0)
        with contextlib.suppress(psycopg2.Error):  # The metadata group's replicas take every entry.
            query(conn, f"COMMENT ON TABLE t IS '{os.urandom(30000).hex()}'")
        return "the ballast is used up" in warnings(nodes[last])
    await_that(is_full, "the disk is full", PATIENCE)
    check = [f"{BIN}/sherd", "check", "--replicas", "-p", str(nodes[last].ports["grpc"])]
    r = subprocess.run(check, capture_output=True, text=True, timeout=PATIENCE)
    expect(r.returncode == 2, r)
    expect_text(r.stdout + r.stderr, f"the replica on node {last}", "its disk is full")


def replica_check_alone(stack):
    replica_check(stack, 1)


def run_fixed(case):
    with contextlib.ExitStack() as stack:
        return case(stack)


def main():
    if os.geteuid() != 0:
        print("skipped: mounting a tmpfs needs root")
        return SKIPPED
    if "SHERD_OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.argv], {**os.environ, "SHERD_OWN_MOUNTS": "1"})
    if sys.argv[1:2] == ["--long"]:
        cases = (backlog, stranded, learner_without_room, prompt_vacuum, catalog, inodes, unlimited_inodes, unrecorded_job, audit_flood,
                 replica_check, replica_check_alone)
        return run_cases([(c.__name__, lambda c=c: run_fixed(c)) for c in cases if "".join(sys.argv[2:]) in c.__name__])
    seeds = range(int(sys.argv[1]), int(sys.argv[1]) + int(sys.argv[2])) if sys.argv[1:] else SAMPLE
    return run_cases([(f"seed {seed}", lambda seed=seed: run_seed(seed)) for seed in seeds])


if __name__ == "__main__":
    sys.exit(main())
