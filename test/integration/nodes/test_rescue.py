#!/usr/bin/python3
"""Majorities that are lost for good, clusters that grow to three copies, and replicas that contradict each other."""
import contextlib
import os
import shutil
import signal
import subprocess
import re
import sys
import tempfile
import time

from cluster import query
from server import SHERDD, await_that, expect, expect_text, run_cases
from servers import Servers


def rescue_metadata(server, code, part, *more):
    r = subprocess.run([SHERDD, "--config", server.config(), "--rescue-metadata", *more], stdout=subprocess.PIPE,
                       stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
    expect(r.returncode == code and part in r.stdout, f"--rescue-metadata: {r.returncode}, {r.stdout}")


def fill(conn):
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, n serial UNIQUE) WITH (sharding = 'hash', shards = 2)")
    query(conn, "INSERT INTO t SELECT generate_series(1, 100)")


def two_of_three(stack):
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
    c = stack.enter_context(Servers(3, {"backup.directories": f"[{folder}]"}))
    fill(c.connect(1))
    query(c.connect(1), 'CREATE TABLE "odd\x1b\nname" ()')
    query(c.connect(1), f"CREATE ARCHIVE a TO 'file://{folder}/a'")
    query(c.connect(1), "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
    # A shard may forget a commit that it has shared with others, or that came before its split.
    c.await_status(lambda s: len(s["shards"]) == 2, "each bucket has its shard")
    for key in range(1, 13):
        query(c.connect(1), f"UPDATE t SET n = n WHERE id = {key}")
    c.await_equal()
    c.says("rescue --lost 2,3 --cluster one --accept-loss", 1, "node 2 is up")
    rescue_metadata(c[1], 1, "sherdd: ")  # it runs
    c.kill(1)
    conn = c.connect(2)
    query(conn, "INSERT INTO t VALUES (101), (200)")
    query(conn, "CREATE TABLE late (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    (late,), = query(conn, "SELECT 'late'::regclass::oid")
    (moment,), = query(conn, "SELECT sherd_snapshot()")
    c.says("backup run a", 0, via=2)
    (last, listed), = query(conn, "SELECT max(to_ts), max(to_time)::text FROM sherd_backups")
    c.kill(2, 3)
    await_that(lambda: time.time() * 1000 > (last >> 20) + 1, "the wall clock has caught up with the cluster's")

    began = time.monotonic()
    rescue_metadata(c[1], 0, "members: 1 2 3", "--show")
    rescue_metadata(c[1], 0, "ONLY member")
    rescue_metadata(c[1], 1, "already")
    c.start(1)
    c.says("status --check", 2, "a rescue is under way")
    expect(query(c.connect(1), "SELECT nextval('t_n_seq') > 1000000") == [(True,)], "a sequence repeats values during the rescue")
    c.says("rescue --lost 2,3", 1, "shard 3 has lost its majority; tables sherd.public.t", "nothing was done")
    c.says("rescue --lost 2,3 --accept-loss", 2, "needs --cluster")
    c.says("rescue --lost 2,3 --cluster other --accept-loss", 1, 'this is cluster "one"')
    c.says("rescue --lost 2 --cluster one --accept-loss", 1, "node 3 is down too")
    said = c.says("rescue --lost 2,3 --cluster one --accept-loss", 0, "WIPE", "shard 3: the copy of node 1, last commit at",
                  "grants were rolled back", r"sherd.public.odd\001B\000Aname")
    conn = c.connect(1)
    query(conn, "INSERT INTO t VALUES (101)")  # it was lost
    seconds = time.monotonic() - began
    query(conn, "CREATE TABLE late (id int PRIMARY KEY)")
    expect(query(conn, "SELECT 'late'::regclass::oid")[0][0] > late, "an id comes twice")
    expect(query(conn, "SELECT n > 101 FROM t WHERE id = 101") == [(True,)], "a value of a sequence comes twice")
    losses = query(conn, "SELECT shard_id, node_id FROM sherd_rescued_shards WHERE last_commit <= rescued_at ORDER BY 1")
    expect(losses == [(1, 1), (2, 1), (3, 1)], f"losses: {losses}")
    expect(query(conn, "SELECT lost_reason FROM sherd_slots") == [("a rescue may have lost commits",)], "a slot outlives the rescue")
    query(conn, "SELECT pg_drop_replication_slot('feed')")
    await_that(lambda: c[1].metric("sherd_rescued_shards") == 3, "the metric")
    await_that(lambda: query(conn, "SELECT count(*) FROM sherd_backups WHERE kind = 'full'") == [(2,)], "a new full backup", 120)
    c.says(f"restore --table t --as t_lost --at {moment} a", 0)
    c.says("restore --table t --as t_now a", 0)
    rows = query(conn, "SELECT (SELECT max(id) FROM t_lost), (SELECT max(id) < 200 FROM t_now)")
    expect(rows == [(200, True)], f"the archive before and after the rescue: {rows}")
    query(conn, re.search("RESTORE DATABASE .*;", said)[0])
    query(conn, f"RESTORE TABLE t AS t_listed FROM a AT '{listed}'")
    expect(query(c[1].connect("sherd_restored"), "SELECT max(id) FROM t") == [(200,)], "the advised restore has the rescued copy")
    expect(query(conn, "SELECT max(id) FROM t_listed") == [(200,)], "a listed time restores the rescued copy")
    said = c.says(f"restore --table t --as t_kept --at {last + 1} a", 1, "ambiguous", f"AT {last} (")
    c.says(f"restore --table t --as t_kept --at {re.findall('AT ([0-9]+)', said)[1]} a", 0)
    expect(query(conn, "SELECT max(id) < 200 FROM t_kept") == [(True,)], "the second choice is not the rescued copy")
    c.says("node remove 1", 1, "only copy")

    for n in (2, 3):  # nobody has wiped them: they end, or are a cluster of their own
        c[n].spawn()
    await_that(lambda: any("ready" in c[n].text() or "declared lost" in c[n].text() for n in (2, 3)), "the lost ones are back", 120)
    c.kill(1)
    c.start(1)
    c.join(4)
    c.join(5)
    c.await_copies(1, 4, 5)
    c.kill(2, 3)
    c.says("status", 0, "RESCUED")
    c.says("rescue --acknowledge", 0)
    c.await_status(lambda s: not s["rescued"] and not s["differences"], "all is well")
    c.kill(1)
    conn = c.connect(4)
    query(conn, "INSERT INTO t VALUES (102)")
    expect(query(conn, "SELECT count(*) FROM t") == [(102,)], "rows on the new nodes")
    return f"service after {seconds:.1f} s"


def shards_only(stack):
    """One founder: its shards grow to three copies, then two of these are lost."""
    c = stack.enter_context(Servers(1, {"cluster.replace_after": "1s"}))
    conn = c.connect(1)
    fill(conn)
    for n in (2, 3):
        c.join(n, {"node.roles": "[shard]"})
    c.await_status(lambda s: all([r["learner"] for r in shard["replicas"]] == [False] * 3 for shard in s["shards"]), "three copies")
    c.join(4, {"node.roles": "[shard]", "storage.reserve_mb": 1048576})
    c.await_status(lambda s: s["nodes"][3]["state"] == "low on space", "node 4 has no room")
    c.says("node remove 3", 1, "no node has room for shard")
    c.kill(2, 3)
    c.says("rescue --lost 2,3 --cluster one --accept-loss", 1, "node 2")
    c.await_status(lambda s: min(n["silent_ms"] for n in s["nodes"][1:3]) > 11000, "they are silent for long enough")
    c.says("node remove 1", 1, "holds the last copy")
    c.says("rescue --lost 2,3 --cluster one --accept-loss", 0, "shard 2: the copy of node 1")
    query(conn, "INSERT INTO t VALUES (101)")
    expect(query(conn, "SELECT count(*) FROM t") == [(101,)], "rows")


def missed_branch(stack):
    """The surviving replica has the parent's rows, but has not heard of the branch."""
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
    c = stack.enter_context(Servers(1, {"cluster.replace_after": "1s", "backup.directories": f"[{folder}]"}))
    conn = c.connect(1)
    query(conn, "CREATE TABLE t AS SELECT generate_series(1, 100) AS id")
    for n in (2, 3):
        c.join(n, {"node.roles": "[shard]"})
    c.await_status(lambda s: [r["learner"] for r in s["shards"][0]["replicas"]] == [False] * 3, "three copies")
    c.join(4, {"node.roles": "[shard]"})
    c.says("shard move 2 --from 1 --to 4", 0)
    c.await_status(lambda s: sorted(r["node"] for r in s["shards"][0]["replicas"]) == [2, 3, 4], "the shard has left node 1")
    c.kill(2)
    query(conn, "CREATE DATABASE b TEMPLATE sherd MAX_COPY_BYTES 0")
    c.kill(3, 4)
    c.start(2)
    c.await_status(lambda s: min(n["silent_ms"] for n in s["nodes"][2:]) > 11000, "they are silent for long enough")
    c.says("rescue --lost 3,4 --cluster one --accept-loss", 0, "b.public.t")
    c.says("branch detach b", 1, 'table "t" has a wrong base')
    c.says("check -d b", 1, "wrong base")
    c.says("rescue --acknowledge", 0)
    copies = f"BACKUP DATABASE b TO 'file://{folder}/b'", "CREATE DATABASE x TEMPLATE b", "CREATE DATABASE y TEMPLATE b STRATEGY wal_log"
    for sql in copies:
        expect_text(c.sherd("sql -c", sql)[1], "ERROR", 'branch "b" has lost rows')
    expect_text(c.sherd("sql -c", f"BACKUP CLUSTER TO 'file://{folder}/all'")[1], "WARNING", 'branch "b" has lost rows', "left out")
    expect_text(c.sherd("sql -c", f"RESTORE DATABASE b AS lost FROM 'file://{folder}/all'")[1], "ERROR", '"b"')
    query(conn, f"RESTORE DATABASE sherd AS whole FROM 'file://{folder}/all'")
    expect(query(c[1].connect("whole"), "SELECT count(*) FROM t") == [(100,)], "the rows of the other database")
    c.says("branch reset b", 0)
    for sql in copies:
        query(conn, sql)
    c.says("branch detach b", 0)
    expect(query(c[1].connect("b"), "SELECT count(*) FROM t") == [(100,)], "rows")


def two_founders_grow(stack):
    c = stack.enter_context(Servers(2))
    fill(c.connect(1))
    c.join(3, {"node.id": 0})
    c.await_copies(1, 2, 3)
    c.join(4, {"node.roles": "[metadata]"})
    c.says("node members 4", 1, "3 or 5")
    for wanted, possible in ((5, 4), (3, 3)):
        c.says(f"node members {wanted}", 0)
        c.await_status(lambda s, n=possible: s["metadata_voters"] == n, f"{possible} members")
    c.kill(1)
    expect(query(c.connect(3), "SELECT count(*) FROM t") == [(100,)], "rows without the first node")


def contradiction(stack):
    """Two nodes go on from older copies. The third has applied entries that they never had."""
    c = stack.enter_context(Servers(3))
    query(c.connect(1), "CREATE TABLE t (id int PRIMARY KEY)")
    c.await_equal()
    for n in (1, 2, 3):
        c[n].stop()
        shutil.copytree(c[n].data, c[n].data + ".old")
    c.start(1, 2, 3)
    conn = c.connect(3)
    for i in range(20):
        query(conn, f"INSERT INTO t VALUES ({i})")
    c.await_equal()
    c.kill(1, 2, 3)
    for n in (1, 2):
        shutil.rmtree(c[n].data)
        os.rename(c[n].data + ".old", c[n].data)
        c[n].prefix = ["sh", "-c", 'exec "$@" --accept-old-disk one', "sh"]
    for i in (-1, -2):  # two elections: node 3 must not have the later term
        c.kill(1, 2)
        c.start(1, 2)
        query(c.connect(1), f"INSERT INTO t VALUES ({i})")
    conn = c.connect(1)
    for i in range(100, 140):
        query(conn, f"INSERT INTO t VALUES ({i})")
    c[3].spawn()
    c.await_status(lambda s: any(d.startswith("shard 2") for d in s["differences"]), "the damage is told")
    c.says("status --check", 2, "replicas that differ")
    return c.says("status", 0, "DAMAGE").splitlines()[-1]


def cloned_node(stack):
    """Two processes with one node id would break each other's connections for ever."""
    c = stack.enter_context(Servers(1))
    c.join(2, {"node.roles": "[router]"})
    c[2].stop()
    clone = c.add(3, {key: c[2].values[key] for key in ("node.id", "node.roles", "cluster.initial", "cluster.join")})
    shutil.copytree(c[2].data, clone.data)
    c.start(2)
    c.says("node keep 2", 0, "in service")
    clone.refuses("node 2 is already running", seconds=120)
    query(c.connect(2), "CREATE TABLE t (id int PRIMARY KEY)")
    c[2].process.send_signal(signal.SIGSTOP)
    c.start(3)
    c[2].process.send_signal(signal.SIGCONT)
    expect(c[2].wait_end(120) != 0, "the exit code reports success")
    expect_text(c[2].text(), "node 2 has been started again elsewhere")


def run(cases):
    def one(fn):
        with contextlib.ExitStack() as stack:
            return fn(stack)
    return run_cases([(fn.__name__, lambda fn=fn: one(fn)) for fn in cases if fn.__name__ in sys.argv or len(sys.argv) == 1])


if __name__ == "__main__":
    sys.exit(run((two_of_three, shards_only, missed_branch, two_founders_grow, contradiction, cloned_node)))
