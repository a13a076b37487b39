#!/usr/bin/python3
"""Disk space comes back, and replicas arrive as table files, with storage.whole_files on and off. test_space.py [CASE...]"""
import concurrent.futures
import contextlib
import glob
import os
import pathlib
import signal
import sys

from cluster import query
from server import await_that, expect, expect_text
from servers import Servers
from nodes.test_rescue import run

PATIENCE = 180
ROWS = 1200
MB = 1 << 20
LOADED = ROWS * 16000
SETTINGS = {"cluster.follow_after": "0s", "storage.write_buffer_mb": 4, "node.loops": 1}
SUMMARY = "SELECT count(*), sum(hashtext(md5(pad))) FROM {}"


def table_bytes(server, stores="state*"):
    total = 0
    for path in glob.glob(f"{server.data}/{stores}/**/*.ldb", recursive=True):
        with contextlib.suppress(FileNotFoundError):
            total += os.path.getsize(path)
    return total


def await_free(server, what, most=LOADED // 4):
    await_that(lambda: table_bytes(server) < most, f"the space of {what} is free", PATIENCE)


def load(conn, name, first=1):
    """The rows do not compress."""
    query(conn, f"CREATE EXTENSION IF NOT EXISTS pgcrypto; CREATE TABLE IF NOT EXISTS {name} (id int PRIMARY KEY, pad bytea)")
    for at in range(first, first + ROWS, 50):
        parts = " || ".join(["gen_random_bytes(1000)"] * 16)
        query(conn, f"INSERT INTO {name} SELECT g, {parts} FROM generate_series({at}, {at + 49}) g")
    return query(conn, SUMMARY.format(name))


def notices(conn, statement):
    del conn.notices[:]
    query(conn, statement)
    return "".join(conn.notices)


def drop_and_truncate(stack):
    """The tables on both sides share the shard and its files."""
    for whole_files in "true", "false":
        server = stack.enter_context(Servers(1, {**SETTINGS, "storage.gc_ttl": "1s", "storage.whole_files": whole_files}))[1]
        conn = server.connect()
        query(conn, "CREATE TABLE below AS SELECT generate_series(1, 100) AS n")
        load(conn, "t")
        query(conn, "CREATE TABLE above AS SELECT generate_series(1, 100) AS n")
        expect(table_bytes(server) > LOADED // 2, "the rows are in files")
        if whole_files == "true":
            query(conn, "TRUNCATE t")
            await_free(server, "a truncated table")
            load(conn, "t")
        query(conn, "DROP TABLE t")
        await_free(server, "a dropped table")
        if whole_files == "true":  # Its two loads have filled two files of the log store.
            await_that(lambda s=server: table_bytes(s, "raft") < LOADED // 4, "the space of the truncated log is free", PATIENCE)
        server.stop(signal.SIGKILL)
        server.start(PATIENCE)
        found = query(server.connect(), "SELECT sum(n) FROM below UNION ALL SELECT sum(n) FROM above")
        expect(found == [(5050,), (5050,)], f"the other tables have {found}")
        expect(server.stop(seconds=PATIENCE) == 0, server.text())


def delete_and_vacuum(stack):
    server = stack.enter_context(Servers(1, {**SETTINGS, "storage.gc_ttl": "1s"}))[1]
    conn, reader = server.connect(), server.connect()
    before = load(conn, "t")
    expect(notices(conn, "VACUUM t") == "", "a table without garbage has notices")
    query(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ")
    query(reader, "SELECT count(*) FROM t")
    query(conn, "DELETE FROM t WHERE id % 10 <> 0")
    left = query(conn, SUMMARY.format("t"))
    await_that(lambda: "a transaction or a historical read on node 1" in notices(conn, "VACUUM t"),
               "VACUUM names the transaction", PATIENCE)
    expect(query(reader, SUMMARY.format("t")) == before, "the open transaction has lost rows")
    query(reader, "COMMIT")
    await_that(lambda: notices(conn, "VACUUM t") == "", "nothing holds the rows", PATIENCE)
    expect(table_bytes(server) < LOADED // 4, f"{table_bytes(server)} bytes are left after VACUUM")
    expect_text(notices(conn, "VACUUM (FULL, VERBOSE) t"), 'vacuumed "public.t": 0 old versions')
    expect(query(conn, SUMMARY.format("t")) == left, "the rows after VACUUM")

    # An idle cluster takes no timestamps, and must collect all the same.
    load(conn, "u")
    query(conn, "DELETE FROM u")
    await_free(server, "deleted rows")
    expect(server.stop(seconds=PATIENCE) == 0, server.text())


def crash(server, point):
    server.environment["SHERD_CRASH_AT"] = point
    server.spawn()
    expect(server.wait_end(PATIENCE) == -signal.SIGKILL, f"no crash at {point}:\n{server.text()}")
    del server.environment["SHERD_CRASH_AT"]


def encrypt(server):
    path = pathlib.Path(server.dir, "storage.keys")
    path.write_text("5a" * 32)
    path.chmod(0o600)
    server.values["storage.key_file"] = str(path)


def await_encrypted(server):
    await_that(lambda: server.metric("sherd_encrypted") == 1, "the conversion is complete", PATIENCE)
    for path in glob.glob(f"{server.data}/state*/**/*.ldb", recursive=True):
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as table:
            expect(table.read(16) in (b"sherd encrypted\n", b""), f"{path} is not encrypted")


def await_no_stage(server):
    await_that(lambda: not glob.glob(f"{server.data}/state*/incoming-*"), "the staged tables are removed", PATIENCE)


def install(stack):
    """A replica moves to node 4, which is killed at each step and gets a key in between. Then it moves back, key by key."""
    c = stack.enter_context(Servers(3, SETTINGS))
    rows = load(c.connect(1), "t")
    for n in 1, 2, 3:
        await_that(lambda n=n: c[n].metric("sherd_raft_log_memory_bytes") < LOADED // 8, "the log is truncated", PATIENCE)
    c.add(4, {"cluster.initial": None, "cluster.join": f"127.0.0.1:{c.port + 1}"}).environment["SHERD_CRASH_AT"] = "INSTALL_REPLACED"
    c.start(4)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(c.sherd, "shard move 2 --from 3 --to 4")  # It may give up while the node is down.
        expect(c[4].wait_end(PATIENCE) == -signal.SIGKILL, f"no crash:\n{c[4].text()}")
        encrypt(c[4])
        for point in "INGEST_LINKED", "RANGE_DROPPED":
            crash(c[4], point)
        c.start(4)
    await_free(c[3], "a removed replica", MB)
    await_no_stage(c[4])
    await_encrypted(c[4])

    def are_equal():
        code, text = c.sherd("check --replicas")
        expect(code != 1 or "shards with equal" not in text, text)  # otherwise not all could be compared yet
        return code == 0
    await_that(are_equal, "all replicas are compared", PATIENCE)
    expect(c[3].stop(seconds=PATIENCE) == 0, c[3].text())
    c[3].values["storage.whole_files"] = "false"
    c.start(3)
    await_that(lambda: c.sherd("shard move 2 --from 4 --to 3")[0] == 0, "the replica has moved back", PATIENCE)
    await_free(c[4], "a removed replica", MB)
    await_that(are_equal, "all replicas are compared", PATIENCE)
    expect(query(c.connect(3), SUMMARY.format("t")) == rows, "the rows")
    for server in c.values():
        expect(server.stop(seconds=PATIENCE) == 0, server.text())


def local_move(stack):
    c = stack.enter_context(Servers(1, {**SETTINGS, "node.loops": 2}))
    server = c[1]
    conn = server.connect()
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, pad bytea)")
    expect(c.sherd("shard split 2 --at", "table t (0)")[0] == 0, "the split")
    await_that(lambda: server.metric("sherd_shard_local_moves_total") == 1, "the right half is on loop 1", PATIENCE)
    rows = load(conn, "t")
    expect(server.stop(seconds=PATIENCE) == 0, server.text())
    server.values["node.loops"] = 1
    encrypt(server)  # The copy is encrypted from the start, while its source is being converted.
    for point in "INGEST_LINKED", "LOCAL_COPIED", "LOCAL_SWITCHED":
        crash(server, point)
    server.start(PATIENCE)
    await_that(lambda: not glob.glob(f"{server.data}/state.*"), "the second store is gone", PATIENCE)
    await_no_stage(server)
    await_encrypted(server)
    await_free(server, "the abandoned copies", LOADED * 3 // 2)
    expect(query(server.connect(), SUMMARY.format("t")) == rows, "the rows")
    expect(server.stop(seconds=PATIENCE) == 0, server.text())


def new_node(stack):
    """Nodes that are low on space give replicas to one that joins."""
    c = stack.enter_context(Servers(3, SETTINGS))
    query(c.connect(1), "CREATE TABLE t (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 4)")
    query(c.connect(1), "INSERT INTO t SELECT generate_series(1, 100)")
    for server in c.values():
        expect(server.stop(seconds=PATIENCE) == 0, server.text())
        server.values["storage.reserve_mb"] = 1 << 20
    c.start(1, 2, 3)
    c.await_status(lambda s: sum(x["condition"] == "LowOnSpace" for x in s["findings"]) == 3, "all nodes are low on space")
    c.join(4)
    c.await_status(lambda s: any(shard["leader"] == 4 for shard in s["shards"]), "node 4 leads a shard")
    expect(query(c.connect(4), "SELECT sum(id) FROM t") == [(5050,)], "the rows")


if __name__ == "__main__":
    sys.exit(run((drop_and_truncate, delete_and_vacuum, install, local_move, new_node)))
