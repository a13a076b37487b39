"""scans: amounts move within blocks of a large table, and readers add up whole blocks, whose sums are always 0. The scans keep one shard
busy enough to be split by its load."""
from .base import Workload

BLOCKS, BLOCK_ROWS = 10, 500
SCANS_AT_ONCE = 10  # The shard stays busy while the client waits for a core.


class Scans(Workload):
    name = "scans"

    def setup(self, s):
        s.sql("CREATE TABLE scanned (id int PRIMARY KEY, v int NOT NULL)")
        s.sql("INSERT INTO scanned SELECT generate_series(0, %s), 0", (BLOCKS * BLOCK_ROWS - 1,))

    def next(self, rng):
        if rng.random() < 0.5:
            return {"f": "scan", "blocks": rng.choices(range(BLOCKS), k=SCANS_AT_ONCE), "value": None}
        first = rng.randrange(BLOCKS) * BLOCK_ROWS
        return {"f": "move", "value": rng.sample(range(first, first + BLOCK_ROWS), 2)}

    def apply(self, s, op):
        if op["f"] == "move":
            s.auto("UPDATE scanned SET v = v + CASE id WHEN %s THEN 1 ELSE -1 END WHERE id IN %s", (op["value"][0], tuple(op["value"])))
        else:
            op["value"] = self.scan(s, op["blocks"])

    @staticmethod
    def scan(s, blocks):
        return s.sql(" UNION ALL ".join(f"SELECT {b}, count(*), sum(v) FROM scanned WHERE id >= {b * BLOCK_ROWS} AND "
                                        f"id < {(b + 1) * BLOCK_ROWS}" for b in blocks))

    def final(self, s):
        return self.scan(s, range(BLOCKS))

    @staticmethod
    def check(ops, final):
        scans = [(o["node"], o["value"]) for o in ops if o["f"] == "scan" and o["type"] == "ok"] + [("final", final)]
        return [("wrong-total", f"node {node} saw {count} rows with the sum {total} in block {block}")
                for node, rows in scans for block, count, total in rows if (count, total) != (BLOCK_ROWS, 0)]
