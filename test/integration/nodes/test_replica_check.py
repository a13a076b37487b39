#!/usr/bin/python3
"""Wrong rows are planted in replicas. The cluster finds them, and rebuilds the replicas while clients write."""
import contextlib
import glob
import json
import os
import tempfile
import threading

import psycopg2

from cluster import query
from server import await_that, expect, expect_text
from servers import Servers
from state_store import Database
from nodes.test_rescue import run

SHARD = 3
RIGHT = b"right-700-"


def plant(server, old, new):
    """Changes one row of a server that is down, in whichever of its stores has it."""
    changed = 0
    for path in glob.glob(os.path.join(server.data, "state*")):
        with contextlib.closing(Database(path)) as db:
            for key, value in [(k, v) for k, v in db.items() if k.startswith(b"d") and old in v]:
                db.put(key, value.replace(old, new))
                changed += 1
    expect(changed == 1, f"{changed} rows have {old}")


def kept_copies(server):
    return glob.glob(os.path.join(server.data, "diverged", f"shard-{SHARD}-replica-*[0-9]"))


class Writer(threading.Thread):
    """Inserts rows into the shard, and remembers those that were acknowledged."""

    def __init__(self, conn):
        super().__init__(daemon=True)
        self.conn, self.acknowledged, self.stop = conn, [], threading.Event()
        self.start()

    def run(self):
        number = 10000
        while not self.stop.wait(0.01):
            number += 1
            with contextlib.suppress(psycopg2.Error):
                query(self.conn, "INSERT INTO t VALUES (%s, 'new')", (number,))
                self.acknowledged.append(number)

    def await_progress(self):
        count = len(self.acknowledged)
        await_that(lambda: len(self.acknowledged) > count + 5, "the writer goes on", 120)

    def finish(self):
        self.await_progress()
        self.stop.set()
        self.join()
        stored = {number for number, in query(self.conn, "SELECT id FROM t WHERE v = 'new'")}
        expect(stored >= set(self.acknowledged), "acknowledged rows are missing")


def replicas(status):
    shard, = [s for s in status["shards"] if s["shard"] == SHARD]
    return {r["node"]: r["replica"] for r in shard["replicas"] if not r["learner"]}


def await_connected(c):
    """A comparison leaves out a node that it cannot call, as just after a restart. pg_stat_activity warns of such nodes."""
    def reaches_all(node):
        with contextlib.closing(c.connect(node)) as conn:
            query(conn, "SELECT count(*) FROM pg_stat_activity")
            return not conn.notices
    await_that(lambda: all(map(reaches_all, c)), "the nodes reach each other")


def await_rebuilt(c, node, count):
    before = max(int(path.rsplit("-", 1)[1]) for path in kept_copies(c[node]))
    c.await_status(lambda s: len(s["replaced"]) == count and not s["differences"] and len(replicas(s)) == 3 and
                   replicas(s)[node] > before, f"the replica on node {node} is rebuilt")


def a_wrong_row_at_the_leader(c):
    c[3].stop()
    c.says("check --replicas", 2, "the replica on node 3 was not compared")
    plant(c[3], RIGHT, b"wrong-700-")
    c.start(3)
    await_connected(c)
    c.await_status(lambda s: s["nodes"][2]["state"] == "up", "the first heartbeat of node 3")
    c.says(f"shard lead {SHARD} --node 3", 0)
    conn = c.connect(1)
    read = "SELECT v FROM t WHERE id = 700"
    expect(query(conn, read) == [("wrong-700-",)], "the planted row is not served")
    writer = Writer(c.connect(2))
    writer.await_progress()
    c.says("check --replicas", 1, f"shard {SHARD}: the current rows on node 3 differ from those of the majority",
           "equal replicas: 1, with replicas that differ: 1")
    await_that(lambda: kept_copies(c[3]), "a copy is kept", 120)
    expect(query(conn, read) == [("right-700-",)], "the wrong row is still served")
    await_rebuilt(c, 3, 1)
    c.says(f"shard lead {SHARD} --node 3", 0)
    expect(query(conn, read) == [("right-700-",)], "the rebuilt replica has the wrong row")
    c.says("check --replicas", 0, "equal replicas: 2")
    writer.finish()

    c.says("status", 0, f"REPLACED: shard {SHARD}: the current rows on node 3")
    await_that(lambda: sum(c[n].metric("sherd_replicas_diverged") or 0 for n in c) == 1, "the metric")
    with open(os.path.join(c[3].dir, "log", "error.log")) as log:
        expect_text(log.read(), "its rows differ from those of the majority")
    with contextlib.closing(Database(kept_copies(c[3])[0])) as copy:
        values = b"".join(value for _, value in copy.items())
    expect(b"wrong-700-" in values and b"right-999-" in values and b"right-100-" not in values, "the copy is not the replica")


def no_majority(c):
    c.await_equal()
    for node in (1, 2):
        c[node].stop()
        plant(c[node], RIGHT, b"node%d-700-" % node)
    c.start(1, 2)
    await_connected(c)
    c.await_equal()
    before = replicas(json.loads(c.says("status --json", 0)))
    c.says(f"check --replicas --shard {SHARD}", 1, "no majority of the replicas agrees")
    c.says("status --check", 2, "replicas that differ 1")
    expect(replicas(json.loads(c.says("status --json", 0))) == before and not kept_copies(c[1]) + kept_copies(c[2]),
           "a replica was replaced without a majority")


def in_the_background(c):
    """Node 1 is corrected by hand, so that node 2 is in the minority."""
    for node in c:
        c[node].stop()
        c[node].values["storage.replica_check_interval"] = "2s"
    plant(c[1], b"node1-700-", RIGHT)
    c.start(1, 2, 3)
    await_connected(c)
    await_that(lambda: kept_copies(c[2]), "the wrong row is found unasked", 120)
    await_rebuilt(c, 2, 2)
    c.says("check --replicas", 0, "equal replicas: 2")


def two_shards(stack):
    c = stack.enter_context(Servers(3, {"storage.replica_check_interval": "0s", "backup.directories": f"[{tempfile.gettempdir()}]"}))
    await_connected(c)
    conn = c.connect(1)
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, v text)")
    query(conn, "INSERT INTO t SELECT i, 'right-' || i || '-' FROM generate_series(1, 1000) i")
    # The rows of a split's right half are not in its log, so a restart does not write them again.
    code, text = c.sherd("shard split 2 --at", "table t (500)")
    expect(code == 0, text)
    c.await_equal()
    return c


def wrong_rows_are_found(stack):
    c = two_shards(stack)
    c.says("check --replicas --shard 99", 2, "there is no shard 99")
    c.says("check --replicas t", 2, "takes no tables")
    a_wrong_row_at_the_leader(c)
    no_majority(c)
    in_the_background(c)


def later_backups_have_the_right_row(stack):
    c = two_shards(stack)
    plant_in(c, 3)
    c.says(f"shard lead {SHARD} --node 3", 0)
    conn = c.connect(1)
    query(conn, f"CREATE ARCHIVE a TO 'file://{tempfile.mkdtemp()}'")
    expect(query(conn, "SELECT v FROM t WHERE id = 700") != [("right-700-",)], "the backup has not read the planted row")
    c.says("check --replicas", 1)
    await_that(lambda: kept_copies(c[3]), "the replica has stopped")
    query(conn, "BACKUP a")
    query(conn, "RESTORE TABLE t AS back FROM a")
    expect(query(conn, "SELECT v FROM back WHERE id = 700") == [("right-700-",)], "later backups keep the wrong row")


def plant_in(c, *nodes):
    for node in nodes:
        c[node].stop()
        plant(c[node], RIGHT, b"wrong-700-")
        c.start(node)
    await_connected(c)
    c.await_status(lambda s: [n["state"] for n in s["nodes"]] == ["up"] * len(c), "all nodes are up")


def moves_compare_first(stack):
    """Neither a move nor the removal of a node copies the leader's wrong row."""
    c = two_shards(stack)
    c.says("shard balance off", 0)
    c.join(4)
    for count in 1, 2:
        _, leaving, wrong = holders = sorted(replicas(json.loads(c.says("status --json", 0))))
        spare, = set(c) - set(holders)
        plant_in(c, wrong)
        c.says(f"shard lead {SHARD} --node {wrong}", 0)
        c.says(f"shard move {SHARD} --from {leaving} --to {spare}" if count == 1 else f"node remove {leaving}", 0)
        c.await_status(lambda s: len(s["replaced"]) == count and len(replicas(s)) == 3, "the wrong replica is replaced")
        c.says("check --replicas", 0, "equal replicas: 2")
        expect(query(c.connect(1), "SELECT v FROM t WHERE id = 700") == [("right-700-",)], "the wrong row is served")
        c.says(f"shard release {SHARD}", 0)


def a_copy_is_no_witness(stack):
    """The leader and its copy have the same wrong row. Node 2 has the only healthy replica, and must keep it."""
    c = two_shards(stack)
    c.says("shard balance off", 0)
    c.join(4)
    c.await_status(lambda s: [n["state"] for n in s["nodes"]] == ["up"] * len(c), "all nodes are up")
    c.says(f"shard move {SHARD} --from 1 --to 4", 0)
    plant_in(c, 3, 4)
    undecided = "on node 2 differ from those of node", "may be copies of each other", "Nothing is repaired"
    c.says(f"check --replicas --shard {SHARD}", 1, *undecided)
    c.says("status --check", 2, "replicas that differ 1")
    c.says(f"shard move {SHARD} --from 2 --to 1", 1, "First choose the right replica")
    c.says(f"shard lead {SHARD} --node 3", 0)

    # The merge copies the rows back to node 1, into a shard of which no replica was ever a copy.
    c.says("shard merge 2", 0)
    c.says("check --replicas --shard 2", 1, *undecided)

    c.says("shard lead 2 --node 2", 0)
    c.says("shard move 2 --from 3 --to 4", 0)
    c.says("shard move 2 --from 1 --to 3", 0)
    c.says("check --replicas", 0, "equal replicas: 1")
    expect(query(c.connect(1), "SELECT v FROM t WHERE id = 700") == [("right-700-",)], "the wrong row is still served")
    c.await_status(lambda s: not s["differences"] and not s["replaced"], "the difference is no longer reported")


def plant_metadata(server, value):
    """Stores a key that no log entry has, behind more bytes than one step of the comparison hashes."""
    revision = (1).to_bytes(8, "big")
    with contextlib.closing(Database(os.path.join(server.data, "state"))) as db:
        for number in range(300):
            db.put(b"mkcounter/filler%d" % number, revision + bytes(60000))
        db.put(b"mkcounter/planted", revision + value)


def wrong_metadata_is_found(stack):
    c = stack.enter_context(Servers(3, {"storage.replica_check_interval": "0s"}))
    await_connected(c)
    c.says("check --replicas --shard 1", 0, "the metadata group: its replicas are equal")
    for node in c:
        c[node].stop()
        c[node].values["storage.replica_check_interval"] = "2s"
        plant_metadata(c[node], b"wrong" if node == 3 else b"right")
    c.start(1, 2, 3)
    await_connected(c)
    finding = "the metadata group: the keys on node 3 differ"
    c.await_status(lambda s: any(finding in text for text in s["differences"]), "the wrong value is found unasked")
    c.says("check --replicas", 1, finding, "sherd node remove", "with replicas that differ: 0")
    await_that(lambda: "replicas that differ 1" in c.sherd("status --check")[1], "the health check fails", 120)

    c[3].stop()
    c.says("check --replicas --shard 1", 2, "the metadata group: the replica on node 3 was not compared")
    c.join(4)
    c.await_status(lambda s: [n["state"] == "up" for n in s["nodes"]] == [True, True, False, True], "node 4 can replace node 3")
    c.says("node remove 3", 0)
    await_that(lambda: c.sherd("check --replicas")[0] == 0, "all replicas are equal", 120)
    c.await_status(lambda s: not s["differences"], "the difference is no longer reported")


if __name__ == "__main__":
    raise SystemExit(run([wrong_rows_are_found, later_backups_have_the_right_row, moves_compare_first,
                          a_copy_is_no_witness, wrong_metadata_is_found]))
