#!/usr/bin/python3
"""Transactions as ORMs send them, at the default isolation level and without retries, from 8 clients on few rows of three nodes.

    test_orm_shapes.py                    each shape once from every client, and then all shapes mixed
    test_orm_shapes.py --long [SHAPE...]  15 times as many; also compares the time with that of READ COMMITTED

Failures count from the first transaction of a new cluster. Clients with an even number use the extended protocol, and the others send
literals. Each shape has its own tables `a` and `b`, and an invariant that holds after $n commits only if they were serializable.
"""
import collections
import random
import re
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, query
from server import await_that
from wire import Wire, fields, row

CLIENTS = 8
COUNTERS = "CREATE TABLE {a} (id int PRIMARY KEY, n int, version int DEFAULT 0); INSERT INTO {a} VALUES (0, 0), (1, 0), (2, 0);"
SPREAD_COUNTERS = COUNTERS.replace("0);", "0) WITH (sharding = 'hash', shards = 3);", 1)
CHILDREN = COUNTERS + "CREATE TABLE {b} (id serial PRIMARY KEY, parent int REFERENCES {a}, n int); CREATE INDEX ON {b} (parent, n);"
TWO_COUNTERS = COUNTERS + COUNTERS.replace("{a}", "{b}")
NAMES = "CREATE TABLE {a} (id serial PRIMARY KEY, name text UNIQUE, n int);"
SUM_IS_N = "SELECT sum(n) = $n FROM {a}"
COUNTS_CHILDREN = "SELECT sum(n) = $n AND bool_and(n = (SELECT count(*) FROM {b} WHERE parent = a.id)) FROM {a} a"
NUMBERED = "SELECT count(*) = $n AND count(DISTINCT (parent, n)) = $n FROM {b}"
SHAPES = []


class Refused(Exception):
    pass


class Client:
    def __init__(self, port, number, settings):
        self.wire = Wire(port, timeout=120, settings=settings)
        self.number, self.rng, self.tables = number, random.Random(number), {}
        self.round = 0  # Clients in the same round look for the same new key.

    def __call__(self, sql, *params):
        sql = sql.format(**self.tables)
        if self.number % 2 == 0:
            got = self.wire.extended((sql, *params))
        else:
            got = self.wire.query(re.sub(r"\$(\d+)", lambda m: repr(params[int(m[1]) - 1]), sql))
        for kind, body in got:
            if kind == b"E":
                raise Refused(fields(body)["C"], f"{sql}: {fields(body)['M']} {fields(body).get('D', '')}")
            if kind == b"C":
                self.tag = body[:-1].decode()
        return [tuple(int(v) if re.fullmatch(r"-?\d+", v or "") else v for v in row(body)) for kind, body in got if kind == b"D"]

    def one(self, sql, *params):
        rows = self(sql, *params)
        return rows[0][0] if rows else None

    def row(self):
        return self.rng.randrange(3)

    def add(self, table, key, amount):
        n = self.one(f"SELECT n FROM {table} WHERE id = $1", key)
        self(f"UPDATE {table} SET n = $1 WHERE id = $2", n + amount, key)


def shape(tables, invariant):
    def register(transaction):
        transaction.tables, transaction.invariant = tables, invariant
        SHAPES.append(transaction)
        return transaction
    return register


@shape(COUNTERS, SUM_IS_N)
def read_modify_write(q):
    q.add("{a}", q.row(), 1)


@shape(COUNTERS, SUM_IS_N)
def read_then_increment(q):
    key = q.row()
    q("SELECT * FROM {a} WHERE id = $1 LIMIT 1", key)
    q("UPDATE {a} SET n = n + 1 WHERE id = $1 RETURNING *", key)


@shape(COUNTERS, SUM_IS_N)
def increment_then_reload(q):
    key = q.row()
    q("UPDATE {a} SET n = n + 1 WHERE id = $1", key)
    q("SELECT * FROM {a} WHERE id = $1", key)


@shape(COUNTERS, "SELECT sum(n) = $n AND sum(version) = $n FROM {a}")
def version_column(q):
    key = q.row()
    (n, version), = q("SELECT n, version FROM {a} WHERE id = $1", key)
    q("UPDATE {a} SET n = $1, version = $2 WHERE id = $3 AND version = $4", n + 1, version + 1, key, version)


@shape(COUNTERS, SUM_IS_N)
def locked_after_reading(q):
    key = q.row()
    q("SELECT * FROM {a} WHERE id = $1", key)
    n = q.one("SELECT n FROM {a} WHERE id = $1 FOR UPDATE", key)
    q("UPDATE {a} SET n = $1 WHERE id = $2", n + 1, key)


@shape(NAMES + "INSERT INTO {a} (name, n) VALUES ('k0', 0), ('k1', 0), ('k2', 0)", SUM_IS_N)
def found_by_unique_index(q):
    (key, n), = q("SELECT id, n FROM {a} WHERE name = $1", f"k{q.row()}")
    q("UPDATE {a} SET n = $1 WHERE id = $2", n + 1, key)


def find_or_create_by(q):
    found = q("SELECT id, n FROM {a} WHERE name = $1 LIMIT 1", f"k{q.round}")
    if found:
        q("UPDATE {a} SET n = $1 WHERE id = $2", found[0][1] + 1, found[0][0])
    else:
        q("INSERT INTO {a} (name, n) VALUES ($1, 1) RETURNING id", f"k{q.round}")


@shape(NAMES, SUM_IS_N)
def find_or_create(q):
    find_or_create_by(q)


@shape(NAMES.replace(" UNIQUE", ""), "SELECT sum(n) = $n AND count(DISTINCT name) = count(*) FROM {a}")
def find_or_create_without_index(q):
    find_or_create_by(q)


@shape(NAMES, "SELECT count(*) > 0 FROM {a}")
def get_or_create_in_savepoint(q):
    if not q("SELECT id FROM {a} WHERE name = $1", f"k{q.round}"):
        q("SAVEPOINT attempt")
        q("INSERT INTO {a} (name, n) VALUES ($1, 1) RETURNING id", f"k{q.round}")
        q("RELEASE attempt")


@shape(COUNTERS, SUM_IS_N)
def update_or_insert(q):
    q("UPDATE {a} SET n = n + 1 WHERE id = $1", 10 + q.round)
    if q.tag == "UPDATE 0":
        q("INSERT INTO {a} VALUES ($1, 1)", 10 + q.round)


@shape(COUNTERS, SUM_IS_N)
def read_then_upsert(q):
    n = q.one("SELECT n FROM {a} WHERE id = $1", q.round) or 0
    q("INSERT INTO {a} VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET n = excluded.n", q.round, n + 1)


@shape(SPREAD_COUNTERS, "SELECT max(id) = $n + 2 FROM {a}")
def highest_key_plus_one(q):
    q("INSERT INTO {a} VALUES ($1, 0)", q.one("SELECT max(id) FROM {a}") + 1)


@shape(CHILDREN, NUMBERED)
def append_to_list(q):
    parent = q.row()
    last = q.one("SELECT n FROM {b} WHERE parent = $1 ORDER BY n DESC LIMIT 1", parent) or 0
    q("INSERT INTO {b} (parent, n) VALUES ($1, $2) RETURNING id", parent, last + 1)


@shape(CHILDREN, NUMBERED)
def prepend_to_list(q):
    parent = q.row()
    q("UPDATE {b} SET n = n + 1 WHERE parent = $1 AND n >= 1", parent)
    q("INSERT INTO {b} (parent, n) VALUES ($1, 1) RETURNING id", parent)


@shape(CHILDREN + "INSERT INTO {b} (parent, n) SELECT 0, generate_series(1, 4)",
       "SELECT array_agg(n ORDER BY n) = ARRAY[1, 2, 3, 4] FROM {b}")
def move_to_top_of_list(q):
    key = q.rng.randint(1, 4)
    position = q.one("SELECT n FROM {b} WHERE id = $1", key)
    q("UPDATE {b} SET n = n + 1 WHERE parent = 0 AND n < $1", position)
    q("UPDATE {b} SET n = 1 WHERE id = $1", key)


@shape("CREATE TABLE {a} (id serial PRIMARY KEY, lft int, rgt int); INSERT INTO {a} (lft, rgt) VALUES (1, 6), (2, 3), (4, 5)",
       "SELECT count(DISTINCT edge) = 2 * $n + 6 AND max(edge) = 2 * $n + 6 FROM {a}, unnest(ARRAY[lft, rgt]) edge")
def nested_set(q):
    right = q.one("SELECT rgt FROM {a} WHERE id = $1", q.row() + 1)
    q("UPDATE {a} SET rgt = rgt + 2, lft = CASE WHEN lft > $1 THEN lft + 2 ELSE lft END WHERE rgt >= $1", right)
    q("INSERT INTO {a} (lft, rgt) VALUES ($1, $2)", right, right + 1)


@shape(CHILDREN, NUMBERED)
def count_then_insert(q):
    parent = q.row()
    q("INSERT INTO {b} (parent, n) VALUES ($1, $2)", parent, q.one("SELECT count(*) FROM {b} WHERE parent = $1", parent))


@shape(CHILDREN, COUNTS_CHILDREN)
def insert_then_count(q):
    parent = q.row()
    q("INSERT INTO {b} (parent) VALUES ($1) RETURNING id", parent)
    q("UPDATE {a} SET n = $1 WHERE id = $2", q.one("SELECT count(*) FROM {b} WHERE parent = $1", parent), parent)


@shape(CHILDREN, COUNTS_CHILDREN)
def touch_parent(q):
    parent = q.row()
    q("SELECT * FROM {a} WHERE id = $1", parent)
    q("INSERT INTO {b} (parent) VALUES ($1) RETURNING id", parent)
    q("UPDATE {a} SET n = n + 1, version = $1 WHERE id = $2", q.round, parent)


@shape(CHILDREN, "SELECT NOT EXISTS (SELECT FROM {b} GROUP BY parent HAVING count(*) <> max(n) OR min(n) <> max(n))")
def delete_then_insert(q):
    parent, count = q.row(), q.rng.randint(1, 4)
    q("DELETE FROM {b} WHERE parent = $1", parent)
    q("INSERT INTO {b} (parent, n) VALUES " + ", ".join(f"(${2 * i + 1}, ${2 * i + 2})" for i in range(count)), *(parent, count) * count)


@shape(CHILDREN, "SELECT NOT EXISTS (SELECT FROM {b} GROUP BY parent HAVING count(*) > 1)")
def replace_loaded_children(q):
    parent = q.row()
    for key, in q("SELECT id FROM {b} WHERE parent = $1", parent):
        q("DELETE FROM {b} WHERE id = $1", key)
    q("INSERT INTO {b} (parent) VALUES ($1) RETURNING id", parent)


@shape(CHILDREN, COUNTS_CHILDREN)
def eager_loading(q):
    keys = q.rng.sample(range(3), q.rng.randint(1, 3))
    marks = ", ".join(f"${i + 1}" for i in range(len(keys)))
    q("SELECT * FROM {a} WHERE id IN (" + marks + ")", *keys)
    children = q("SELECT parent FROM {b} WHERE parent IN (" + marks + ")", *keys)
    q("INSERT INTO {b} (parent) VALUES ($1)", keys[0])
    q("UPDATE {a} SET n = $1 WHERE id = $2", children.count((keys[0],)) + 1, keys[0])


@shape(CHILDREN, COUNTS_CHILDREN)
def joined_loading(q):
    parent = q.row()
    children = q("SELECT a.n, b.id FROM {a} a LEFT JOIN {b} b ON b.parent = a.id WHERE a.id = $1", parent)
    q("UPDATE {a} SET n = $1 WHERE id = $2", children[0][0] + 1, parent)
    q("INSERT INTO {b} (parent) VALUES ($1)", parent)


@shape(SPREAD_COUNTERS, SUM_IS_N)
def transfer(q):
    source, target = q.rng.sample(range(3), 2)
    values = [q.one("SELECT n FROM {a} WHERE id = $1", key) for key in (source, target)]
    for key, n in sorted(((source, values[0] - 1), (target, values[1] + 2))):
        q("UPDATE {a} SET n = $1 WHERE id = $2", n, key)


@shape(TWO_COUNTERS, "SELECT (SELECT sum(n) FROM {a}) = $n AND (SELECT sum(n) FROM {b}) = $n")
def tables_in_either_order(q):
    key = q.row()
    order = q.rng.sample(("{a}", "{b}"), 2)
    values = {table: q.one(f"SELECT n FROM {table} WHERE id = $1", key) for table in order}
    for table in sorted(order):
        q(f"UPDATE {table} SET n = $1 WHERE id = $2", values[table] + 1, key)


@shape(COUNTERS, "SELECT sum(n) BETWEEN 0 AND 1 FROM {a}")
def check_sum_then_write(q):
    total = q.one("SELECT sum(n) FROM {a}")
    q("UPDATE {a} SET n = n + $1 WHERE id = $2", -1 if total > 0 else 1, q.row())


@shape(COUNTERS, SUM_IS_N)
def savepoint_rolled_back(q):
    key = q.row()
    q("SAVEPOINT attempt")
    q.add("{a}", key, 100)
    q("ROLLBACK TO attempt")
    q.add("{a}", key, 1)


@shape(COUNTERS, SUM_IS_N)
def session_then_work(q):
    q("SELECT * FROM public.login WHERE token = $1", f"t{q.row()}")
    q.add("{a}", q.row(), 1)


@shape(COUNTERS, SUM_IS_N)
def work_then_touch_session(q):
    token = f"t{q.row()}"
    q("SELECT * FROM public.login WHERE token = $1", token)
    q.add("{a}", q.row(), 1)
    q("UPDATE public.login SET seen = seen + 1 WHERE token = $1", token)


@shape(CHILDREN + "INSERT INTO {b} (parent, n) SELECT 0, 0 FROM generate_series(1, 400)", "SELECT sum(n) = $n FROM {b}")
def take_next_job(q):
    key = q.one("SELECT id FROM {b} WHERE parent = 0 AND n = 0 ORDER BY id LIMIT 1")
    q("UPDATE {b} SET n = 1 WHERE id = $1", key)


@shape(TWO_COUNTERS, "SELECT true FROM {a} LIMIT 1")
def setting_read_while_it_changes(q):
    if q.number < 2:
        q("UPDATE {a} SET n = n + 1 WHERE id = 0")
    else:
        q("UPDATE {b} SET n = $1 WHERE id = $2", q.one("SELECT n FROM {a} WHERE id = 0"), q.row())


@shape(COUNTERS, SUM_IS_N.replace("= $n", "<= $n"))
def mostly_reading(q):
    key = q.row()
    n = q.one("SELECT n FROM {a} WHERE id = $1", key)
    if (q.number + q.round) % 3 == 0:
        q("UPDATE {a} SET n = $1 WHERE id = $2", n + 1, key)


def tables_of(schema, transaction):
    return {table: f"{schema}.{transaction.__name__}_{table}" for table in "ab"}


class Load:
    """All shapes in a schema of their own. Each runs from all clients at once for some rounds, and then they run mixed."""

    def __init__(self, cluster, schema, shapes, settings=None):
        self.control, self.schema, self.shapes = cluster.connect(), schema, shapes
        query(self.control, f"CREATE SCHEMA {schema}")
        for transaction in shapes:
            query(self.control, transaction.tables.format(**tables_of(schema, transaction)))
        await_that(lambda: not query(self.control, "TABLE sherd_jobs"), "the buckets have their shards", 120)
        self.clients = [Client(cluster.sql_port(i % 3 + 1), i, settings) for i in range(CLIENTS)]
        self.start, self.alone = threading.Barrier(CLIENTS), threading.Lock()
        self.committed, self.failures = [], []
        self.seconds = collections.Counter()

    def run_one(self, q, transaction):
        q.tables = tables_of(self.schema, transaction)
        try:
            q("BEGIN")
            transaction(q)
            q("COMMIT")
            self.committed.append(transaction)
        except Refused as e:
            q("ROLLBACK")
            self.failures.append(f"{transaction.__name__}, round {q.round}: {e.args[0]} {e.args[1]}")

    def announce_write(self, q):
        """The previous shape has taught that nobody writes a login after reading it. The first such write may fail, as documented,
        and how many of eight do is a race. So each client makes it alone."""
        with self.alone:
            self.run_one(q, work_then_touch_session)
        self.start.wait()

    def run_client(self, q, rounds):
        mixed = q.rng.sample(self.shapes * rounds, len(self.shapes) * rounds)
        phases = [(transaction.__name__, enumerate([transaction] * rounds)) for transaction in self.shapes]
        try:
            for name, transactions in [*phases, ("mixed", ((rounds + i // 8, t) for i, t in enumerate(mixed)))]:
                self.start.wait()
                if name == work_then_touch_session.__name__:
                    self.announce_write(q)
                begin = time.monotonic()
                for q.round, transaction in transactions:
                    self.run_one(q, transaction)
                self.seconds[name] = max(self.seconds[name], time.monotonic() - begin)
        except BaseException:
            self.start.abort()
            raise

    def run(self, rounds):
        with ThreadPoolExecutor(CLIENTS) as pool:
            errors = [future.exception() for future in [pool.submit(self.run_client, q, rounds) for q in self.clients]]
        for error in sorted(filter(None, errors), key=lambda e: isinstance(e, threading.BrokenBarrierError)):
            raise error
        total = len(self.committed) + len(self.failures)
        print(f"{self.schema}: {len(self.failures)} of {total} failed, {self.seconds.total():.1f} s", flush=True)
        return total

    def check_invariants(self):
        for transaction in self.shapes:
            sql = transaction.invariant.format(**tables_of(self.schema, transaction))
            assert query(self.control, sql.replace("$n", str(self.committed.count(transaction)))) == [(True,)], transaction.__name__


def main():
    is_long = "--long" in sys.argv
    rounds = 15 if is_long else 1
    shapes = [transaction for transaction in SHAPES if transaction.__name__ in sys.argv] or SHAPES
    with Cluster() as c:
        c.cli("shard", "balance", "off", "-p", str(c.port + 1))  # A new leader knows no reservations.
        query(c.connect(), "CREATE TABLE login (id serial PRIMARY KEY, token text UNIQUE, seen int DEFAULT 0);"
                           "INSERT INTO login (token) VALUES ('t0'), ('t1'), ('t2')")
        strict = Load(c, "by_default", shapes)
        total = strict.run(rounds)
        print(*strict.failures, sep="\n")
        strict.check_invariants()
        if is_long:
            weak = Load(c, "read_committed", shapes, {"default_transaction_isolation": "read committed"})
            weak.run(rounds)
            for name, seconds in strict.seconds.items():
                print(f"  {name:32} {seconds:6.2f} s against {weak.seconds[name]:6.2f} s")
            assert strict.seconds.total() <= 2 * weak.seconds.total()
        assert len(strict.failures) < total * (0.001 if is_long else 0.01)  # The short run consists of first runs.
    return 0


if __name__ == "__main__":
    sys.exit(main())
