#!/usr/bin/python3
"""A cluster grows into three regions, with a zone for each node. Then the loss of any one region stops nothing."""
from cluster import query
from server import expect
from servers import Servers
from nodes.test_rescue import run

REGIONS = {"a": (1, 2), "b": (3, 4), "c": (5,)}
REGION_OF = {node: region for region, nodes in REGIONS.items() for node in nodes}


def locality(node):
    return {"node.locality": f"'region={REGION_OF[node]},zone={node}'"}


def is_spread(status):
    groups = [[r["node"] for r in shard["replicas"] if not r["learner"]] for shard in status["shards"]]
    groups.append([n["node"] for n in status["nodes"] if n["metadata_member"]])
    return all(sorted(REGION_OF[node] for node in group) == sorted(REGIONS) for group in groups)


def is_at_rest(status):
    """No replica is moving. The reference table has one on each node."""
    counts = sorted(len(shard["replicas"]) for shard in status["shards"])
    return counts == [3] * (len(counts) - 1) + [len(REGION_OF)]


def any_one_region_may_be_lost(stack):
    c = stack.enter_context(Servers(3, own=locality))  # Every group begins with its majority in region a.
    conn = c.connect(1)
    query(conn, "CREATE TABLE hashed (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    query(conn, "CREATE TABLE everywhere (id int PRIMARY KEY) WITH (sharding = 'reference')")
    c.says("shard balance off", 0)
    c.join(4)
    c.join(5)
    c.await_status(lambda s: s["groups_in_one_region"] == len(s["shards"]) + 1, "the shards and the metadata group are reported")
    c.says("status", 0, "the loss of one region would stop")
    c.says("shard balance on", 0)
    c.await_status(lambda s: is_spread(s) and s["groups_in_one_region"] == 0, "each group has one voter in each region")
    # The cluster goes on to even out the nodes of a region. During such a move a shard has four voters, two of them in that region.
    c.says("shard balance off", 0)
    c.await_status(lambda s: is_spread(s) and is_at_rest(s), "the last move has ended")

    for number, (region, lost) in enumerate(REGIONS.items(), 1):
        c.kill(*lost)
        conn = c.connect(min(set(c) - set(lost)))
        query(conn, f"CREATE TABLE without_{region} AS SELECT 1 AS id")
        query(conn, "INSERT INTO everywhere VALUES (%s)", (number,))
        query(conn, "INSERT INTO hashed SELECT %s * 100 + generate_series(1, 20)", (number,))
        counts = query(conn, "SELECT (SELECT count(*) FROM hashed), (SELECT count(*) FROM everywhere)")
        expect(counts == [(20 * number, number)], f"without region {region}: {counts}")
        c.start(*lost)


if __name__ == "__main__":
    raise SystemExit(run([any_one_region_may_be_lost]))
