#!/usr/bin/python3
"""Random lists of set-returning and volatile calls beside PostgreSQL. Each call logs itself, and the logs must be equal."""
import argparse
import itertools
import os
import random
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from cluster import Cluster  # noqa: E402
from joins import ask, connect  # noqa: E402
from postgres import Postgres, report_difference  # noqa: E402

SCHEMA = """
CREATE SEQUENCE s;
CREATE TABLE t (x int PRIMARY KEY);
INSERT INTO t VALUES (0), (1), (2);
CREATE FUNCTION note(tag int) RETURNS int LANGUAGE plpgsql AS
    $$BEGIN RETURN length(set_config('app.log', current_setting('app.log') || ' ' || tag, false)); END$$;
CREATE FUNCTION notes(tag int, n int) RETURNS SETOF int LANGUAGE plpgsql AS
    $$DECLARE v int := note(tag); BEGIN FOR i IN 1..coalesce(n % 4, 0) LOOP RETURN NEXT v * 4 + i; END LOOP; END$$;
CREATE TABLE locked (k int PRIMARY KEY, v int);
CREATE TABLE jobs (k int PRIMARY KEY, queue int, v int);
CREATE TABLE sink (a int, d int DEFAULT note(0), b int, c int)"""


class Maker:
    def __init__(self, rng):
        self.rng, self.tags = rng, itertools.count(1)
        self.may_refuse = False

    def pick(self, *choices):
        return self.rng.choice(choices)

    def scalar(self):
        tag = next(self.tags)
        return self.pick(f"note({tag})", f"note({tag})", f"nextval('s')::int + {tag}", f"currval('s')::int + {tag}", f"{tag}")

    def set(self, x):
        n = self.set(x) if self.rng.random() < 0.15 else self.pick("0", "1", "2", "3", x, f"({self.scalar()}) % 3")
        call = f"notes({next(self.tags)}, {n})"
        return self.pick(call, call, f"generate_series(1, {n} % 4)", f"unnest(ARRAY[{n}, {self.scalar()}])")

    def items(self, x):
        """Three integers, of which at least one is a set. `x` is what they may read."""
        first = self.set(x)
        items = [first] + [self.pick(self.scalar(), self.scalar(), self.scalar(), self.set(x), first,
                                     f"{self.set(x)} + {self.scalar()}") for _ in range(2)]
        self.rng.shuffle(items)
        return ", ".join(items)

    def nested(self):
        """A volatile sub-select or WITH query that uses neither, one or both of two outer rows. Outer values repeat."""
        call = f"SELECT note({next(self.tags)}) + {self.pick('0', 'o.x', 'o.x', 'i.x', 'o.x + i.x')} AS v"
        value = self.pick(f"({call})", f"cardinality(ARRAY({call} FROM t))", f"(i.x + 9 > ALL ({call}))::int", f"(i.x IN ({call}))::int",
                          f"(WITH w AS ({call}) SELECT v + i.x FROM w)", f"(WITH w AS ({call}) SELECT p.v + q.v FROM w p, w q)",
                          f"(SELECT ({call}) + j.x + i.x FROM t j WHERE j.x > 0 ORDER BY 1 LIMIT 1)")
        outer = "unnest(ARRAY[1, 1, 2]) o (x)"
        return self.pick(f"SELECT ARRAY(SELECT {value} + o.x FROM t i) FROM {outer}",
                         f"SELECT * FROM {outer}, LATERAL (SELECT {value} + o.x FROM t i OFFSET 0) q")

    def joinable(self):
        """A condition with a volatile sub-select that could be taken for a join, but is none in PostgreSQL."""
        rows, some = f"SELECT g, note({next(self.tags)}) v FROM generate_series(0, 4) g", self.pick("true", "x + 0 > 0", "x + 0 < 0")
        return "SELECT x FROM t WHERE " + self.pick(
            f"{some} AND {self.pick('', 'NOT')} EXISTS (WITH w AS ({rows}) SELECT FROM w WHERE g >= x)",
            f"{some} AND x {self.pick('NOT IN', '> ALL')} (WITH w AS ({rows}) SELECT g FROM w WHERE g >= x)",
            f"x + 0 < 0 AND NOT EXISTS (SELECT FROM ({rows}) q WHERE g = x AND v > 0)")

    def locking(self):
        """A locking read before, within or after a write of the same statement."""
        def some():
            return self.pick("true", "k = 1", "k = 2", "k > 1", "k < 3")

        lock = self.pick("UPDATE", "SHARE", "UPDATE SKIP LOCKED")
        read = f"SELECT v FROM locked WHERE {some()} ORDER BY k {self.pick('', 'LIMIT 1')} FOR {lock}"
        write = self.pick(f"UPDATE locked SET v = v + 1 WHERE {some()}", f"DELETE FROM locked WHERE {some()}",
                          "INSERT INTO locked VALUES (2, 0), (4, 0) ON CONFLICT (k) DO UPDATE SET v = 7")
        both = f"WITH l AS ({read}), u AS ({write} RETURNING v)"
        return "TRUNCATE locked; INSERT INTO locked VALUES (1, 10), (2, 20), (3, 30); " + self.pick(
            f"{both} TABLE l UNION ALL TABLE u", f"{both} TABLE u UNION ALL TABLE l", f"{both} TABLE l",
            f"{both} SELECT ARRAY(TABLE u), ARRAY(TABLE l)", f"{both} SELECT ARRAY(TABLE l), ARRAY(TABLE u)",
            f"{both} SELECT v, ARRAY(TABLE u) FROM l", f"{both} SELECT v, ARRAY(TABLE l) FROM u",
            f"{both} (TABLE l LIMIT 1) UNION ALL TABLE u UNION ALL TABLE l",
            f"WITH l AS ({read}) {write} RETURNING k, ARRAY(TABLE l)", f"{write} RETURNING k, ARRAY({read})",
            f"WITH l AS ({read}) UPDATE locked SET v = (SELECT sum(v) FROM l) WHERE {some()} RETURNING *")

    def claiming(self):
        """A locking read that runs for each row of a write's input. Sets `may_refuse` if it can return a row twice."""
        queues = self.pick("0, 1", "1, 0, 2", "0, 0", "1, 0, 1")
        outer = f"unnest(ARRAY[{queues}]) o (q)"
        lock = self.pick("UPDATE", "SHARE", "UPDATE SKIP LOCKED")
        one = f"SELECT k FROM jobs WHERE queue = q ORDER BY k FOR {lock} LIMIT 1"
        some = f"SELECT k FROM jobs WHERE queue = q ORDER BY {self.pick('k', '-k')} FOR {lock} LIMIT {self.pick(1, 2)}"
        rows = self.pick(f"SELECT k FROM {outer}, LATERAL ({some}) l", f"SELECT k FROM {outer} LEFT JOIN LATERAL ({some}) l ON true",
                         f"SELECT ({one}) k FROM {outer} OFFSET 0", f"SELECT k FROM {outer}, unnest(ARRAY({some})) l (k)",
                         f"SELECT k FROM {outer}, LATERAL (WITH c AS MATERIALIZED ({some}) TABLE c) l")
        head, source = self.pick(("", f"({rows}) x"), (f"WITH x AS MATERIALIZED ({rows})", "x"))
        has_repeats = queues in ("0, 0", "1, 0, 1")
        cond, upsert = self.pick("j.k = x.k", "j.k = x.k", "j.k::text = x.k::text"), "ON CONFLICT (k) DO UPDATE SET v = 1"
        write, self.may_refuse = self.pick(
            *((f"{head} {w}", has_repeats) for w in (
                f"UPDATE jobs j SET v = 1 FROM {source} WHERE {cond}", f"DELETE FROM jobs j USING {source} WHERE {cond}",
                f"MERGE INTO jobs j USING {source} ON {cond} WHEN MATCHED THEN UPDATE SET v = 1")),
            (f"{head} INSERT INTO jobs SELECT k FROM {source} WHERE k > 0 {upsert}", False),
            (f"{head} INSERT INTO jobs SELECT k FROM {source} JOIN jobs j USING (k) {upsert}", has_repeats),
            (f"INSERT INTO jobs SELECT q + 1 FROM unnest(ARRAY[0, 1, 2]) o (q) LEFT JOIN (VALUES (0)) z (n) ON n = q "
             f"JOIN (VALUES (1)) y ON (SELECT v FROM jobs WHERE k = q + 4 FOR {lock}) IS NULL {upsert}", False))
        return f"TRUNCATE jobs; INSERT INTO jobs SELECT g, g % 2, 0 FROM generate_series(1, 8) g; {write}; TABLE jobs ORDER BY k"

    def statement(self):
        """No statement depends on the order of groups, or of rows that tie."""
        alone, items = self.items("2"), self.items("x")
        limit = self.pick("", "", "LIMIT 0", "LIMIT 1", "LIMIT 2", "LIMIT 3 OFFSET 1", "OFFSET 2")
        key, setting = f"notes({next(self.tags)}, 2)", "current_setting('app.log')"
        record = f"json_each_text(json_build_object('a', note({next(self.tags)}), 'b', 1))"
        return self.pick(
            f"SELECT {alone} {limit}",
            f"SELECT {setting}, {items}, {setting} FROM t {limit}",
            f"SELECT {record}, {items}, {record} FROM t {limit}",
            f"SELECT (SELECT note(-1)), {items}, (SELECT note(x)) FROM t WHERE note(-2) > 0 {limit}",
            f"SELECT {items} FROM t ORDER BY {self.pick('x', '-x', '-note(-1)')} {limit}",
            f"SELECT {items} FROM t ORDER BY -x FETCH FIRST 1 ROW WITH TIES",
            f"SELECT {items} FROM t ORDER BY 3, 1, 2 {limit}",
            f"SELECT {self.scalar()}, {key}, {self.pick(self.scalar(), 'notes(-1, 1) + note(-2)')} FROM t ORDER BY 2 DESC {limit}",
            f"SELECT DISTINCT {items} FROM t",
            f"SELECT DISTINCT ON (x / 2) {items} FROM t ORDER BY x / 2, x DESC {limit}",
            f"SELECT {self.items('count(*)::int')} FROM t {limit}",
            f"SELECT {items} FROM t GROUP BY x ORDER BY -x {limit}",
            f"SELECT {self.scalar()}, {self.set('x')}, {self.scalar()}, count(*) FROM t GROUP BY 3, 2, 1",
            f"SELECT {items}, rank() OVER (ORDER BY -x) FROM t {limit}",
            f"SELECT note(-1), {items}, rank() OVER (ORDER BY {self.pick('', key + ' DESC,')} note(-1)) FROM t {limit}",
            f"SELECT note(-1), * FROM (SELECT {items} FROM t) q {limit}",
            f"SELECT * FROM t, LATERAL (SELECT x, {items} {limit}) q",
            f"INSERT INTO sink (c, a, b) VALUES ({alone}) RETURNING *, note(-1)",
            f"INSERT INTO sink (c, a, b) SELECT {items} FROM t {limit} RETURNING *")


def outcome(cursor, sql):
    cursor.execute("SET app.log = ''")
    return ask(cursor, sql), ask(cursor, "SELECT current_setting('app.log'), currval('s')")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--statements", type=int, default=300)
    args, different = parser.parse_args(), 0
    rng = random.Random(args.seed)
    with Cluster(1) as cluster, Postgres() as postgres:
        ours, theirs = connect(cluster.port), connect(postgres.port)
        theirs.execute("SET jit = off; SET enable_memoize = off")
        for cursor in ours, theirs:
            cursor.execute(f"SET app.log = ''; {SCHEMA}; SELECT nextval('s')")
        for number in range(args.statements):
            others = Maker.nested, Maker.nested, Maker.joinable, Maker.locking, Maker.claiming
            make = Maker.statement if number < args.statements * 0.7 else rng.choice(others)
            maker = Maker(rng)
            sql = make(maker)
            got, right = outcome(ours, sql), outcome(theirs, sql)
            if maker.may_refuse and got[0] in ("0A000", "21000"):
                continue
            assert not isinstance(right[0], str), (sql, right)
            if got != right:
                different += report_difference(f"{sql}\n  sherd      {got[::-1]}\n  PostgreSQL {right[::-1]}", got)
                for cursor in ours, theirs:
                    cursor.execute("SELECT setval('s', 1)")
    print(f"{args.statements} statements, {different} differ")
    return int(different > 0)


if __name__ == "__main__":
    sys.exit(main())
