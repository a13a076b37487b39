#!/usr/bin/python3
"""A store that has most of a node's data gives quiet shards to another loop. SHERD_EAGER_LOAD lowers the threshold to 8 MB."""
import sys

from cluster import query
from server import Server, await_that, expect, run_cases

ROWS = 3000
PATIENCE = 240


def a_large_store_gives_shards_away():
    values = {"node.loops": 2, "cluster.follow_after": "1h", "storage.shard_max_mb": 4, "storage.write_buffer_mb": 1}
    with Server(values=values) as node:
        node.environment |= {"SHERD_EAGER_LOAD": "1", "SHERD_LOOPS_SPREAD": "0"}
        node.environment.pop("SHERDD_CLUSTER_FOLLOW_AFTER", None)
        conn = node.start(PATIENCE).connect()
        query(conn, "CREATE TABLE notes (id int PRIMARY KEY, body text)")
        query(conn, f"INSERT INTO notes SELECT i, repeat(md5(i::text), 128) FROM generate_series(1, {ROWS}) i")
        loops = "SELECT DISTINCT loop FROM sherd_shard_load WHERE 'sherd.public.notes' = ANY (tables) AND loop IS NOT NULL ORDER BY 1"
        await_that(lambda: query(conn, loops) == [(0,), (1,)], "both loops have a part of the table", PATIENCE)
        await_that(lambda: node.metric("sherd_shard_local_moves_total") > 0, "the move is counted", PATIENCE)
        found = query(conn, "SELECT count(*), sum(length(body)) FROM notes")
        expect(found == [(ROWS, ROWS * 4096)], f"{found} after the move")
        await_that(lambda: node.metric("sherd_store_index_bytes") > 0, "the memory of indexes is counted", PATIENCE)


if __name__ == "__main__":
    sys.exit(run_cases([("a_large_store_gives_shards_away", a_large_store_gives_shards_away)]))
