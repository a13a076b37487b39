#!/usr/bin/python3
"""The extension "vector" beside pgvector: the statements of vectors.sql, random expressions, and binary forms.
Needs root: PostgreSQL runs as user postgres.

    test_vectors_beside_pg.py [SEED [EXPRESSIONS]]
"""
import pathlib
import random
import re
import struct
import sys

from cluster import Cluster
from postgres import Postgres, report_difference
from queries.test_queries_beside_pg import answer
from wire import Wire

TYPES = ("vector", "halfvec", "sparsevec")
NEGATIVE_ZERO = re.compile(r"(?<=[\[{,])-0(?=[\]},])")  # sherd stores it as 0


class Expressions:
    """The elements are small multiples of a half, so sums are exact in any order."""

    def __init__(self, seed):
        self.rng = random.Random(seed)

    def value(self, kind, dims, depth):
        rng = self.rng
        form = rng.randrange(6) if depth > 0 else 0
        if form == 1:
            return f"{self.value(rng.choice(TYPES), dims, depth - 1)}::{kind}"
        if form == 2 and kind != "sparsevec":
            return f"({self.value(kind, dims, 0)} {rng.choice('+-*')} {self.value(kind, dims, 0)})"
        if form == 3 and kind != "sparsevec":
            return f"subvector({self.value(kind, dims, depth - 1)} || {self.value(kind, 2, 0)}, {rng.randint(1, 3)}, {dims})"
        numbers = [rng.choice((0, 0, 0, 1, -1, 2, 0.5, -1.5)) for _ in range(dims)]
        if form == 4:
            return f"ARRAY{numbers}::{rng.choice(('real', 'float8', 'numeric', 'int'))}[]::{kind}({dims})"
        if kind == "sparsevec":
            items = [f"{i + 1}:{v}" for i, v in enumerate(numbers) if v]
            return f"'{{{','.join(rng.sample(items, len(items)))}}}/{dims}'::sparsevec"
        return f"'{numbers}'::{kind}"

    def statement(self):
        rng = self.rng
        kind, dims = rng.choice(TYPES), rng.choice((1, 2, 3, 7, 31, 32, 33, 70))
        x, y = self.value(kind, dims, 2), self.value(kind, dims, 2)
        other = self.value(kind, rng.choice((dims, dims + 1, 2)), 1)
        columns = ["x", "x <-> y", "x <#> y", "x <=> y", "x <+> y", "inner_product(x, y)", "x < z", "x = y", f"{kind}_cmp(z, y)",
                   "l2_normalize(x)", "vector_norm(y)" if kind == "vector" else "l2_norm(y)"]
        if kind != "sparsevec":
            columns += ["binary_quantize(x)", "binary_quantize(x) <~> binary_quantize(y)", "binary_quantize(x) <%> binary_quantize(y)"]
        return f"SELECT {', '.join(columns)} FROM (SELECT {x} AS x, {y} AS y, {other} AS z) s"


def binary_values():
    for kind, element in (("vector", "f"), ("halfvec", "e")):
        for dims, unused, numbers in ((2, 0, [1.5, -2]), (0, 0, []), (-1, 0, []), (16001, 0, []), (1, 7, [1]), (1, 0, [float("nan")]),
                                      (1, 0, [float("-inf")]), (3, 0, [1, 2])):
            yield kind, struct.pack(f">hh{len(numbers)}{element}", dims, unused, *numbers)
    for dims, indexes, numbers in ((5, [0, 4], [1, -2]), (5, [], []), (5, [4, 0], [1, 1]), (5, [1, 1], [1, 1]), (5, [5], [1]),
                                   (5, [-1], [1]), (5, [1], [0]), (1, [0, 1], [1, 1]), (0, [], []), (5, [1], [float("inf")])):
        yield "sparsevec", struct.pack(f">iii{len(indexes)}i{len(numbers)}f", dims, len(indexes), 0, *indexes, *numbers)


def send_binary(w, kind, value):
    w.send((b"P", f"\0SELECT $1::{kind}::text, {kind}_send($1)\0\0\0".encode()),
           (b"B", b"\0\0" + struct.pack(">hhhi", 1, 1, 1, len(value)) + value + b"\0\0"), (b"E", b"\0\0\0\0\0"), (b"S", b""))
    return w.until(b"Z")


def settled(messages, is_ordered):
    head, rows = answer(messages, is_ordered)
    return head, [[NEGATIVE_ZERO.sub("0", v) if isinstance(v, str) else v for v in row] for row in rows]


def main(seed=1, count=150):
    lines = (pathlib.Path(__file__).parent / "vectors.sql").read_text().splitlines()
    lines = [line for line in lines if not line.startswith("--")] + ["CREATE EXTENSION vector"]
    maker = Expressions(seed)
    lines += [maker.statement() for _ in range(count)]
    steps = [(line, lambda w, line=line: w.query(line)) for line in lines]
    steps += [(f"binary {kind} {value.hex()}", lambda w, kind=kind, value=value: send_binary(w, kind, value))
              for kind, value in binary_values()]
    wrong = 0
    with Postgres(pgvector=True) as pg, Cluster(1) as c:
        servers = Wire(c.port, timeout=120), Wire(pg.port, timeout=120)
        for what, step in steps:
            ours, theirs = (settled(step(w), "order by" in what.lower()) for w in servers)
            if ours != theirs:
                wrong += report_difference(f"{what}\n  sherd    {ours}\n  pgvector {theirs}", ours)
    print(f"{len(steps)} statements, {wrong} differ")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
