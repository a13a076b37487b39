#!/usr/bin/python3
"""A node with several state stores: moves between them, crashes during those, and other numbers of loops. test_stores.py [CASE...]"""
import glob
import os
import signal
import sys

from cluster import query
from server import await_that, expect
from servers import Servers
from nodes.test_rescue import run
from writer import Writer, check_rows

PATIENCE = 120
LOADED = 3000
NO_MOVES_BY_LOAD = {"cluster.follow_after": "0s"}
CREATE = "CREATE TABLE {} (a int PRIMARY KEY, t text) WITH (sharding = 'hash', shards = 8)"


def stores(server):
    """A mirror that has outlived its store counts too."""
    return sorted({os.path.basename(path) for folder in ("", "/mirror") for path in glob.glob(f"{server.data}{folder}/state.*")})


def await_stores(server, *names):
    await_that(lambda: stores(server) == list(names), f"the further stores are {names}", PATIENCE)


def load(conn):
    """Each shard has more rows than one step of a move copies. The writers use the keys from 0 on."""
    query(conn, CREATE.format("kept"))
    # Only a small shard goes to another loop when it is split off, so the rows come afterwards.
    await_that(lambda: query(conn, "SELECT count(*) FROM sherd_shards") == [(8,)], "each bucket has a shard", PATIENCE)
    query(conn, f"INSERT INTO kept SELECT -g, repeat(md5(g::text), 30) FROM generate_series(1, {LOADED}) g")


def check(conn, *writers):
    found = query(conn, "SELECT count(*) FROM kept WHERE a < 0 AND t = repeat(md5((-a)::text), 30)")
    expect(found == [(LOADED,)], f"of {LOADED} loaded rows, {found} are there")
    return check_rows(conn, *writers)


def restart(c, node, loops, how=signal.SIGKILL):
    code = c[node].stop(how, PATIENCE)
    expect(how == signal.SIGKILL or code == 0, f"the server ended with {code}:\n{c[node].text()}")
    c[node].values["node.loops"] = loops
    c.start(node)


def crashes(stack):
    """With one loop the node empties its further stores. It is killed at each step of that, beside a writer."""
    c = stack.enter_context(Servers(1, {"node.loops": 4, **NO_MOVES_BY_LOAD}))
    server = c[1]
    load(c.connect(1))
    await_stores(server, "state.1", "state.2", "state.3")
    writer = Writer(c, nodes=(1,))
    try:
        for point in "LOCAL_COPIED", "LOCAL_CLOSED", "LOCAL_SWITCHED:2":
            writer.await_progress(f"before {point}", PATIENCE)
            c.kill(1)
            server.values["node.loops"] = 1
            server.environment["SHERD_CRASH_AT"] = point
            server.spawn()
            expect(server.wait_end(PATIENCE) == -signal.SIGKILL, f"no crash at {point}:\n{server.text()}")
            del server.environment["SHERD_CRASH_AT"]
            restart(c, 1, 4)
        restart(c, 1, 2, signal.SIGTERM)
        await_stores(server, "state.1")
        writer.await_progress("with two loops", PATIENCE)
        restart(c, 1, 1)
        await_stores(server)
        writer.await_progress("with one loop", PATIENCE)
    finally:
        writer.end()
    restart(c, 1, 4)
    expect(not stores(server), "a loop without replicas has a store")
    rows = check(c.connect(1), writer)
    expect(server.stop(seconds=PATIENCE) == 0, server.text())
    return f"{rows} rows, errors {writer.states}"


def merge_and_lost_store(stack):
    c = stack.enter_context(Servers(1, {"node.loops": 2, **NO_MOVES_BY_LOAD}))
    server = c[1]
    conn = c.connect(1)
    query(conn, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)")
    expect(c.sherd("shard split 2 --at", "table t (50)")[0] == 0, "the split")
    query(conn, "UPDATE t SET id = id + 100 WHERE id > 90")
    await_that(lambda: server.metric("sherd_shard_local_moves_total") == 1, "the right half is on loop 1", PATIENCE)
    c.kill(1)
    os.rename(f"{server.data}/state.1", f"{server.dir}/aside")
    os.rename(f"{server.data}/mirror/state.1", f"{server.dir}/mirror aside")
    server.refuses("state.1", "there is no store", seconds=PATIENCE)
    server.values["node.loops"] = 1
    server.refuses("state.1", "there is no store", seconds=PATIENCE)
    if stores(server):  # LevelDB makes the directory before it finds nothing in it
        os.rename(f"{server.data}/state.1", f"{server.dir}/empty")
    os.rename(f"{server.dir}/aside", f"{server.data}/state.1")
    restart(c, 1, 2)
    c.await_equal()
    c.says("shard merge 2", 0, "is merged")
    expect(server.metric("sherd_shard_local_moves_total") == 1, "the right shard has not come to the store of the left one")
    restart(c, 1, 2)
    expect(query(c.connect(1), "SELECT count(*), sum(id) FROM t") == [(100, 6050)], "the rows after the merge")


def three_nodes(stack):
    """The nodes have different numbers of loops, and one of them moves leaders and followers beside a writer."""
    c = stack.enter_context(Servers(3, {"node.loops": 3, **NO_MOVES_BY_LOAD}))
    load(c.connect(1))
    await_stores(c[2], "state.1", "state.2")
    writer = Writer(c)
    try:
        writer.await_progress("before", PATIENCE)
        restart(c, 2, 1, signal.SIGTERM)
        await_stores(c[2])
        restart(c, 1, 2)
        await_stores(c[1], "state.1")
        writer.await_progress("after", PATIENCE)
    finally:
        writer.end()

    def are_equal():
        code, text = c.sherd("check --replicas")
        expect(code != 1 or "shards with equal" not in text, text)  # otherwise not all could be compared yet
        return code == 0
    await_that(are_equal, "all replicas are compared", PATIENCE)
    rows = check(c.connect(2), writer)
    for server in c.values():
        expect(server.stop(seconds=PATIENCE) == 0, server.text())
    return f"{rows} rows, errors {writer.states}"


if __name__ == "__main__":
    sys.exit(run((crashes, merge_and_lost_store, three_nodes)))
