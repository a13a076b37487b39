"""real-time: every node has readers and a writer, so that followers serve reads under leases while the tables are written
(docs/internals/protocol.md, section 16).

Each write has a number, and raises its rows to that number. The value of a row therefore never falls, and a write that is known to have
committed is a lower bound of its rows for every read that begins later. An acknowledgement makes it known, and so does a read that saw it.
"""
import bisect
import itertools
import threading
import time

from .base import Workload

RANGED, HASHED = TABLES = ("rt_r", "rt_h")  # The first has one shard, which also holds its indexes.
KEYS, GROUP_KEYS = 16, 4  # Only these keys are written. A group is a range of them.
ROWS = 1000  # enough for the planner to choose the indexes
LEASED_READS, BATCHES = "sherd_shard_leased_reads_total", "sherd_shard_lease_batches_total"
COUNT_MIN = 20  # of each metric
# An explicit level turns reservations off. A block that reserves waits for seconds behind other workloads, and its node's leases end.
SERIALIZABLE = "ISOLATION LEVEL SERIALIZABLE"
BLOCKS = (SERIALIZABLE, "READ ONLY")


def row_name(table, key):
    return f"{table} {key}"


def make_select(how, table, key, least=0):
    """A query, and the rows that it must return if their values are at least `least`."""
    first = key - key % GROUP_KEYS
    group = range(first, first + GROUP_KEYS)
    condition, keys = {"key": (f"k = {key}", [key]),
                       "range": (f"k BETWEEN {group[0]} AND {group[-1]}", group),
                       "fixed index": (f"g = {key // GROUP_KEYS}", group),  # Writes change the rows, but not the entries.
                       "moving index": (f"v >= {least}", range(KEYS)),  # Writes move entries into the range.
                       }[how]
    return {"sql": f"SELECT '{table} ' || k, v FROM {table} WHERE {condition}", "rows": [row_name(table, k) for k in keys],
            "least": least if how == "moving index" else 0}


class Writer:
    def __init__(self, workload):
        self.workload, self.name, self.previous = workload, workload.name, None

    def next(self, rng):
        if self.previous is not None:
            self.workload.announce(self.previous)
        time.sleep(rng.uniform(0.05, 0.5))
        rows = [(table, rng.randrange(KEYS)) for table in rng.choice(([RANGED], [HASHED], rng.sample(TABLES, 2)))]
        self.previous = {"f": "write", "value": self.workload.draw() + 1, "rows": rows,
                         "end": rng.choice(("auto", "auto", "commit", "commit", "rollback"))}
        return self.previous

    @staticmethod
    def apply(s, op):
        updates = [f"UPDATE {table} SET v = greatest(v, {op['value']}) WHERE k = {key}" for table, key in op["rows"]]
        if op["end"] == "auto":
            s.auto(updates[0] if len(updates) == 1 else f"WITH other AS ({updates[0]}) {updates[1]}")
            return
        s.begin(SERIALIZABLE)
        for update in updates:
            s.sql(update)
        if op["end"] == "commit":
            s.commit()
        else:
            s.rollback()


class Reader:
    """Reads often enough to keep the leases of its node. When a write ends, it reads those rows at once."""

    def __init__(self, workload):
        self.workload, self.name = workload, workload.name

    def rest(self, _):
        self.workload.await_write(0.015)

    def next(self, rng):
        self.rest(rng)
        write = self.workload.last_write
        keys = {table: rng.randrange(KEYS) for table in TABLES} | (dict(write["rows"]) if rng.random() < 0.7 else {})
        ways = {RANGED: ("key", "range", "fixed index", "moving index"), HASHED: ("key", "range")}
        selects = [make_select(rng.choice(ways[table]), table, keys[table], max(0, write["value"] - rng.randrange(3)))
                   for table in rng.sample(TABLES, 2)]
        form = rng.choice(("alone", "alone", "union", "union", *BLOCKS))
        return {"f": "read", "form": form, "selects": selects[:1] if form == "alone" else selects, "value": None}

    def apply(self, s, op):
        queries = [select["sql"] for select in op["selects"]]
        if op["form"] in BLOCKS:
            s.begin(op["form"])
            op["value"] = [row for query in queries for row in s.sql(query)]
            s.commit()
        else:
            op["value"] = s.sql(" UNION ALL ".join(queries))


class RareReader(Reader):
    """Is usually idle when its node is paused. Its next read then begins after writes that the node has missed, and is the first thing
    that the node finds when it resumes. It also records the node's metrics."""

    def rest(self, rng):
        time.sleep(rng.uniform(0.3, 2))

    def apply(self, s, op):
        super().apply(s, op)
        op["metrics"] = {name: s.node.metric(name) for name in (LEASED_READS, BATCHES)}


class Bounds:
    """The highest value that each row is known to have had, by time. It is made from (time, row, value)."""

    def __init__(self, facts):
        self.times, self.values = {}, {}
        for at, row, value in sorted(facts):
            if value > self.before(row, float("inf")):
                self.times.setdefault(row, []).append(at)
                self.values.setdefault(row, []).append(value)

    def before(self, row, at):
        count = bisect.bisect_left(self.times.get(row, ()), at)
        return self.values[row][count - 1] if count else 0


def rows_of(write):
    return [row_name(*row) for row in write["rows"]]


def highest_possible(read):
    """The value of each row that the read has asked for. A row that it has not returned was below the query's least value."""
    return {row: select["least"] - 1 for select in read["selects"] for row in select["rows"]} | dict(read["value"])


def increase(ops, metric):
    """By how much the metric has risen on all nodes, between those samples of a node between which a write has committed."""
    commits = sorted(o["t1"] for o in ops if o["f"] == "write" and o["type"] == "ok" and o["end"] != "rollback")
    samples = sorted((o["node"], o["t1"], o["metrics"][metric]) for o in ops if o.get("metrics", {}).get(metric) is not None)
    return sum(max(0, after - before)  # A restart resets it.
               for (node, begin, before), (next_node, end, after) in itertools.pairwise(samples)
               if node == next_node and bisect.bisect(commits, begin) < bisect.bisect(commits, end))


class RealTime(Workload):
    name = "real-time"

    def __init__(self):
        super().__init__()
        self.written = threading.Condition()
        self.last_write = {"value": 0, "rows": []}

    def announce(self, write):
        with self.written:
            self.last_write = write
            self.written.notify_all()

    def await_write(self, seconds):
        with self.written:
            self.written.wait(seconds)

    def clients(self, nodes):
        return [role(self) for role in (Writer, Reader, RareReader) for _ in range(nodes)]

    def setup(self, s):
        for table, options in (RANGED, ""), (HASHED, "WITH (sharding = 'hash', shards = 2)"):
            s.sql(f"CREATE TABLE {table} (k int PRIMARY KEY, g int NOT NULL, v int NOT NULL) {options}")
            s.sql(f"INSERT INTO {table} SELECT k, k / {GROUP_KEYS}, CASE WHEN k < {KEYS} THEN 0 ELSE -k END "
                  f"FROM generate_series(0, {ROWS - 1}) k")
        for column in "g", "v":
            s.sql(f"CREATE INDEX {RANGED}_{column} ON {RANGED} ({column})")
        s.sql(f"ANALYZE {RANGED}")
        for how, column in ("fixed index", "g"), ("moving index", "v"):
            plan = str(s.sql("EXPLAIN " + make_select(how, RANGED, 0)["sql"]))
            if f"{RANGED}_{column}" not in plan:
                raise RuntimeError(f"the index on {column} is not used: {plan}")

    def final(self, s):
        return [row for table in TABLES for row in s.sql(f"SELECT '{table} ' || k, v FROM {table} WHERE k < {KEYS}")]

    @staticmethod
    def check(ops, final):
        writes = {o["value"]: o for o in ops if o["f"] == "write" and o["type"] != "fail" and o["end"] != "rollback"}
        reads = [o for o in ops if o["f"] == "read" and o["type"] == "ok"]
        everything = {"sql": "the final read", "rows": [row_name(t, k) for t in TABLES for k in range(KEYS)], "least": 0}
        reads.append({"node": "any", "form": "alone", "selects": [everything], "value": final, "t0": float("inf"), "t1": float("inf")})

        def shown_by(read):
            """Whoever sees one row of a write knows that all its rows are written."""
            return [(row, value) for _, value in read["value"] if value in writes for row in rows_of(writes[value])]

        acknowledged = Bounds((w["t1"], row, w["value"]) for w in writes.values() if w["type"] == "ok" for row in rows_of(w))
        seen = Bounds((r["t1"], row, value) for r in reads for row, value in shown_by(r))
        bad = []
        for r in reads:
            found, values = [], highest_possible(r)
            asked = {row for select in r["selects"] for row in select["rows"]}
            if len(dict(r["value"])) != len(r["value"]) or values.keys() != asked:
                found.append(("wrong-rows", "a row is repeated, or was not asked for"))
            found += [("G1a", f"{row} = {value} was not committed") for row, value in r["value"]
                      if value != 0 and not (value in writes and row in rows_of(writes[value]) and writes[value]["t0"] < r["t1"])]
            found += [("partial", f"write {value} is seen, but not in {row}") for row, value in shown_by(r)
                      if values.get(row, value) < value]
            for kind, bounds, verb in ("stale", acknowledged, "acknowledged"), ("went-back", seen, "seen"):
                found += [(kind, f"{row} = {bound} had been {verb}") for row, value in values.items()
                          if value < (bound := bounds.before(row, r["t0"]))]
            bad += [(kind, f"{text}: at {r['t0']:.3f}, node {r['node']} returned {r['value']} for "
                     f"{[select['sql'] for select in r['selects']]} ({r['form']})") for kind, text in found]
        return bad

    @staticmethod
    def coverage(ops):
        return [(f"{metric} beside writers", increase(ops, metric), COUNT_MIN) for metric in (LEASED_READS, BATCHES)]
