#!/usr/bin/python3
"""Random joins, sub-selects and aggregates beside PostgreSQL 15, over tables that are large enough for the planner's
costs to matter. Each seed has other sizes, indexes and statistics, some of them wrong on purpose."""
import argparse
import collections
import contextlib
import os
import random
import re
import sys

import psycopg2

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import source_order  # noqa: E402
from cluster import Cluster  # noqa: E402
from postgres import Postgres, report_difference, split_seeds  # noqa: E402

ROUND = 100
ORDERED = 25  # further queries of a round, from source_order.py
NUMBERS = ("id", "a", "b", "c")
# Plans that a run has to meet, or it has not tested what it is there for.
SHAPES = {"lookup": "Lookup Join", "semi": r"\(Semi", "anti": r"\(Anti", "index-only": "Index Only",
          "grouped below a join": r"Join(?:(?!SubPlan).)*Shard Group Key", "for each row": "for each row",
          "joined in order": r"^(?!.*Sort).*Limit.*Lookup Join"}


def schema(rng):
    for t, rows in enumerate((rng.choice((0, 3, 20)), 60, 300, 1200, 2500)):
        yield f"CREATE TABLE t{t} (id int PRIMARY KEY, a int, b bigint, c int NOT NULL, s varchar, n numeric(8, 2))"
        a, b, c = (rng.choice((rows // 20 + 2, rows // 5 + 2, rows + 2)) for _ in range(3))
        yield (f"INSERT INTO t{t} SELECT g, nullif(g * 7 % {a}, 1), CASE WHEN g % 9 > 0 THEN g * g % {b} END, g % {c}, "
               f"'s' || nullif(g * 3 % {a}, 2), nullif(g % 40, 3) / 4.0 FROM generate_series(1, {rows}) g")
        for key in rng.sample(("(a)", "(b DESC) INCLUDE (a, c, s, n)", "(c, a)", "(s, b)", "(a NULLS FIRST, n) INCLUDE (b)",
                               "(c) INCLUDE (n, a) WHERE a > 5"), 2):
            yield f"CREATE INDEX ON t{t} {key}"
        if rng.random() < 0.3:
            yield f"ALTER TABLE t{t} ALTER {rng.choice('abc')} SET (n_distinct = {rng.choice((2, 20, -1))})"
        yield f"ANALYZE t{t}"


class Maker:
    def __init__(self, rng):
        self.rng, self.names = rng, 0

    def pick(self, *choices):
        return self.rng.choice(choices)

    def number(self, scope):
        return f"{self.pick(*scope)}.{self.pick(*NUMBERS)}"

    def test(self, scope):
        x, t, k = self.number(scope), self.pick(*scope), self.pick(0, 2, 4, 9, 30, 200)
        return self.pick(f"{x} = {k}", f"{x} < {k}", f"{x} > {k}", f"{x} > {k}", f"{x} IS NULL", f"{x} IS NOT NULL",
                         f"{x} IN (3, {k}, NULL)", f"{t}.s LIKE 's1%'", f"{t}.n < 6", f"coalesce({x}, 0) % 3 = 0",
                         f"{x} <= {self.number(scope)}", f"{x} <> {self.number(scope)}")

    def tie(self, left, right):
        x, y = self.number(left), self.number(right)
        return self.pick(*[f"{x} = {y}", f"{y} = {x}"] * 4, f"{x} + 1 = {y}", f"coalesce({x}, 2) = {y}",
                         f"{self.pick(*left)}.s = {self.pick(*right)}.s")

    def on(self, left, right):
        tie, both = self.tie(left, right), left + right
        return self.pick(tie, tie, tie, tie, f"{tie} AND {self.tie(left, right)}", f"{tie} AND {self.test(both)}",
                         f"({tie} AND {self.test(left)} AND {self.test(right)} OR {self.test(both)} AND {tie})")

    def source(self, tables):
        if tables == 1:
            self.names += 1
            t = f"t{self.pick(0, 1, 1, 2, 2, 3, 3, 4, 4)}"
            text = self.pick(*[t] * 8, f"(SELECT * FROM {t} WHERE {self.test([t])})",
                             f"(SELECT id, 4 AS a, b, c, s, n FROM {t})")
            return f"{text} x{self.names}", [f"x{self.names}"]
        cut = self.pick(tables - 1, self.rng.randrange(1, tables))
        (x, left), (y, right) = self.source(cut), self.source(tables - cut)
        kind = self.pick(*["INNER"] * 6, *["LEFT"] * 4, "RIGHT", "FULL")
        on = self.on(left, right) if tables < self.pick(2, 4, 4) else f"{self.number(left)} = {right[0]}.id"
        return f"({x} {kind} JOIN {y} ON {on})", left + right

    def aggregate(self, scope):
        x, t = self.number(scope), self.pick(*scope)
        return self.pick("count(*)", f"count({x})", f"sum({x})", f"min({x})", f"max({x})", f"avg({x})", f"avg({t}.n)",
                         f"sum({t}.n * 2)", f"sum(coalesce({x}, 1))", f"count(DISTINCT {x})",
                         f"count(*) FILTER (WHERE {self.test(scope)})")

    def subselect(self, scope, is_value=False):
        text, own = self.source(self.pick(1, 1, 1, 2))
        rest, x, y = f"FROM {text} WHERE {self.on(scope, own)}", self.number(scope), self.number(own)
        value = f"(SELECT {self.aggregate(own)}{self.pick('', ' + 1', ' + ' + x)} {rest})"
        return value if is_value else self.pick(
            f"EXISTS (SELECT {rest})", f"NOT EXISTS (SELECT {rest})", f"{x} > {value}", f"{value} BETWEEN 0 AND 9",
            f"{x} IN (SELECT {y} FROM {text} WHERE {self.test(own)})", f"{x} IN (SELECT {y} {rest})",
            f"{x} NOT IN (SELECT {y} FROM {text})", f"({self.test(scope)} OR EXISTS (SELECT {rest}))",
            f"({x}, {self.number(scope)}) IN (SELECT {y}, {self.number(own)} FROM {text})")

    def query(self):
        text, scope = self.source(self.pick(1, 1, 1, 2, 2, 2, 2, 3, 3, 4, 6, 12))
        terms = [self.pick(self.test, self.subselect)(scope) for _ in range(self.pick(0, 0, 1, 1, 2))]
        rest, x, one = f"FROM {text} WHERE {' AND '.join(terms) or 'true'}", self.number(scope), [self.pick(*scope)]
        first = self.pick(x, f"{scope[0]}.id")
        calls = f"{self.aggregate(one)}, {self.aggregate(one)}"
        return self.pick(f"SELECT {x}, {self.number(scope)} {rest}", f"SELECT {calls} {rest}",
                         f"SELECT {x}, {calls} {rest} GROUP BY 1", f"SELECT {x}, {self.subselect(scope, True)} {rest}",
                         f"SELECT {first} {rest} ORDER BY 1 {self.pick('ASC', 'DESC')} LIMIT {self.pick(3, 10, 40)}")


def ask(cursor, sql):
    try:
        cursor.execute(sql)
    except psycopg2.DatabaseError as e:
        return e.pgcode or str(e)
    rows = [repr(r) for r in cursor.fetchall()]
    return [c.type_code for c in cursor.description], rows if "ORDER BY" in sql else sorted(rows)


def run_round(seed, ours, theirs, counts):
    rng = random.Random(seed)
    for sql in ("DROP TABLE IF EXISTS t0, t1, t2, t3, t4", *schema(rng)):
        ours.execute(sql)
        if "n_distinct" not in sql:
            theirs.execute(sql)
    texts = [[Maker(rng).query()] * 2 for _ in range(ROUND)] + [source_order.query(rng) for _ in range(ORDERED)]
    for sql, reference in texts:
        right = ask(theirs, f"SET LOCAL statement_timeout = 150; SET LOCAL jit = off; {reference}")
        if isinstance(right, str):  # too many rows, or a FULL JOIN that it has no plan for
            counts["left out"] += 1
            continue
        got, plan = ask(ours, sql), str(ask(ours, f"EXPLAIN /* ORDER BY */ {sql}"))
        counts.update(["compared"] + [name for name, pattern in SHAPES.items() if re.search(pattern, plan)])
        if got != right:
            counts["different"] += report_difference(f"--seed {seed}: {sql}\n  sherd      {str(got)[:200]}\n  PostgreSQL {str(right)[:200]}", got)


def connect(port, user="sherd", database="sherd"):
    db = psycopg2.connect(host="127.0.0.1", port=port, user=user, dbname=database)
    db.autocommit = True
    return db.cursor()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=3, help=f"of {ROUND} queries")
    parser.add_argument("--servers", nargs=2, metavar="PORT/USER/DATABASE", type=lambda s: s.split("/"),
                        help="sherd and PostgreSQL that run already; their tables t0 to t4 are lost")
    parser.add_argument("--major", type=int, nargs="+", choices=(15, 17, 18), default=[15], help="of PostgreSQL; they share the seeds")
    args, counts = parser.parse_args(), collections.Counter()
    for major, seeds in split_seeds(range(args.seed, args.seed + args.rounds), args.major):
        with contextlib.ExitStack() as stack:
            servers = args.servers or [[stack.enter_context(s).port] for s in (Cluster(1, postgres=major), Postgres(major=major))]
            cursors = [connect(*server) for server in servers]
            for seed in seeds:
                run_round(seed, *cursors, counts)
    print(", ".join(f"{counts[name]} {name}" for name in ("compared", "different", "left out", *SHAPES)))
    return int(counts["different"] > 0 or not all(counts[name] for name in SHAPES))


if __name__ == "__main__":
    sys.exit(main())
