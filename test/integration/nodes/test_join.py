#!/usr/bin/python3
"""cluster.join: servers that join a running cluster, as a router only and with all roles, and that start again, also
while the server they joined through is down; a cluster of another name, a number in use and a server that cannot form
a cluster are refused. Replicas move to the new one, and are made anew on it."""
import collections
import glob
import re
import signal
import sys

from cluster import Cluster, query
from server import Server, await_that, expect, run_cases
from servers import Servers

CLUSTER = None


def joining(number, roles, cluster=None):
    """A server that is about to join through node 1."""
    cluster = cluster or CLUSTER
    with open(f"{cluster.dir}/node1/sherd.yaml") as f:
        name = re.search(r"^ *name: *(\S+)", f.read(), re.M).group(1)
    s = Server(values={"cluster.name": name, "node.id": number, "node.roles": f"[{', '.join(roles)}]",
                       "cluster.join": f"127.0.0.1:{cluster.sql_port(1) + 1}"})
    del s.values["cluster.initial"]
    return s


def logs(server):
    text = ""
    for path in glob.glob(server.values["log.dir"] + "/*"):
        with open(path, errors="replace") as f:
            text += f.read()
    return text


def a_router():
    with joining(4, ["router"]) as s:
        s.start()
        conn = s.connect()
        query(conn, "CREATE TABLE through_a_router (id int PRIMARY KEY)")
        query(conn, "INSERT INTO through_a_router SELECT i FROM generate_series(1, 100) i")
        expect(query(CLUSTER.connect(2), "SELECT count(*) FROM through_a_router") == [(100,)], "another node has others")
        for sig in (signal.SIGKILL, signal.SIGTERM):
            s.stop(sig)
            s.start()
            expect(query(s.connect(), "SELECT count(*) FROM through_a_router") == [(100,)], "after a start")


def while_the_door_is_closed():
    """A start works without the server that it joined through."""
    with joining(5, ["router"]) as s:
        s.start()
        s.stop(signal.SIGKILL)
        CLUSTER.kill(1)
        s.start()
        expect("join through" in logs(s), "it has asked for nothing")
        expect(query(s.connect(), "SELECT 1") == [(1,)], "it serves")
        CLUSTER.start(1)


def another_name():
    with joining(7, ["router"]) as s:
        s.values["cluster.name"] = "another"
        s.refuses('of cluster "local", not of "another"', "cluster.join")


def a_number_in_use():
    with joining(1, ["router"]) as s:
        s.refuses("node 1 is registered with another data directory", "another node id")


def balance(switch):
    CLUSTER.cli("shard", "balance", switch, "-p", str(CLUSTER.sql_port(2) + 1))


def a_shard_node():
    balance("off")  # The node ends with this case, and a shard with a voter on it could not move in later ones.
    with joining(6, ["metadata", "shard", "router"]) as s:
        s.start()
        query(s.connect(), "CREATE TABLE everywhere (id int PRIMARY KEY) WITH (sharding = 'reference')")
        query(s.connect(), "INSERT INTO everywhere VALUES (1)")

        def has_replica():
            return any("6" in re.findall(r"\d+", str(r[0])) for r in query(s.connect(), "SELECT learners FROM sherd_shards"))
        await_that(has_replica, "a replica on the new node", 120)
        s.stop(signal.SIGKILL)
        s.start()
        expect(query(s.connect(), "SELECT id FROM everywhere") == [(1,)], "it serves after a start")


def its_part_of_the_replicas():
    """Replicas of what is there move to it until no node has two more than another; the rows stay readable."""
    conn = CLUSTER.connect(1)
    query(conn, "CREATE TABLE wide (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 4)")
    query(conn, "INSERT INTO wide SELECT i, i FROM generate_series(1, 1000) i")
    balance("on")
    with joining(8, ["metadata", "shard", "router"]) as s:
        s.start()

        def is_even():
            expect(query(conn, "SELECT count(*), sum(v) FROM wide") == [(1000, 500500)], "rows while replicas move")
            have = collections.Counter(n for r, in query(conn, "SELECT replicas || learners FROM sherd_shards") for n in r)
            counts = [have[n] for n in (1, 2, 3, 8)]
            return min(counts) + 1 >= max(counts)
        await_that(is_even, "as many replicas on the new node as on the others", 120)
        expect(query(s.connect(), "SELECT count(*), sum(v) FROM wide") == [(1000, 500500)], "rows by the new node")


def a_dead_node_is_replaced():
    """cluster.replace_after: its replicas are made anew on the node that has none."""
    with Servers(3, {"cluster.replace_after": "1s"}) as nodes:
        nodes.join(4)
        conn = nodes.connect(4)
        query(conn, "CREATE TABLE t (id int PRIMARY KEY)")
        nodes.kill(3)

        def replicas():
            return [sorted(r) for r, in query(conn, "SELECT replicas FROM sherd_shards")]
        await_that(lambda: all(r == [1, 2, 4] for r in replicas()), "replicas on the new node in place of the dead one's", 120)


def a_router_does_not_form():
    with Server(values={"node.roles": "[router]"}) as s:
        s.refuses("without the roles metadata and shard", "cluster.join")


def main():
    global CLUSTER
    with Cluster() as CLUSTER:
        return run_cases([(f.__name__.replace("_", " "), f) for f in
                          (a_router, while_the_door_is_closed, another_name, a_number_in_use, a_shard_node, a_router_does_not_form,
                           its_part_of_the_replicas, a_dead_node_is_replaced)])


if __name__ == "__main__":
    sys.exit(main())
