#!/usr/bin/python3
"""A quiet role beside one that floods the same event loop. Run it on a quiet machine.

    test/bench/tenants.py new=build/release/bin old=/opt/sherd-0.7.0/bin

The quiet role reads 500 rows a second by their keys. The table has the median of the rounds, whose order of builds rotates.
"""
import argparse
import collections
import contextlib
import copy
import os
import statistics
import tempfile
import time

from size_rig import SherdNode, clients
from systems import in_turn
from table import Table, number

from cluster import BIN

POINT = "\\set id random(1, 100000)\nSELECT v FROM t WHERE id = :id;"
FLOODS = {"64 clients read rows": (POINT, 64), "8 clients scan the table": ("SELECT count(DISTINCT md5(v)) FROM t;", 8)}


def as_role(node, role):
    """The same server, for clients() to log in to."""
    view = copy.copy(node)
    view.role = role
    return view


def measure(binaries, seconds):
    with contextlib.ExitStack() as stack:
        node = SherdNode(stack, tempfile.gettempdir(), 256, False, binaries, {"node.loops": 1})
        node.sql("CREATE ROLE quiet LOGIN; CREATE ROLE loud LOGIN; CREATE TABLE t (id int PRIMARY KEY, v text); GRANT ALL ON t TO PUBLIC",
                 "INSERT INTO t SELECT i, i FROM generate_series(1, 100000) i", "ANALYZE t")

        def quiet_p99():
            with clients(as_role(node, "quiet"), POINT, 1, "-R", 500) as load:
                time.sleep(seconds)
            return load.percentile(99)

        yield "p99 of the quiet role alone, ms", quiet_p99()
        for name, (script, count) in FLOODS.items():
            time.sleep(2.1)  # Until then the roles count as competing.
            with clients(as_role(node, "loud"), script, count) as alone:
                time.sleep(seconds)
            with clients(as_role(node, "loud"), script, count) as beside:
                yield f"p99 of the quiet role while {name}, ms", quiet_p99()
            yield f"{name}: statements a second, alone", alone.rate()
            yield f"{name}: the same beside the quiet role", beside.rate()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", nargs="*", default=[f"sherd={BIN}"], metavar="NAME=FOLDER", help="folders with a sherdd")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3)
    a = parser.parse_args()
    builds = dict(text.split("=", 1) for text in a.builds)
    figures = collections.defaultdict(lambda: collections.defaultdict(list))
    for turn in range(a.rounds):
        for label in in_turn(list(builds), turn):
            for figure, value in measure(os.path.abspath(builds[label]), a.seconds):
                figures[figure][label].append(value)
    table = Table("", *builds)
    for figure, values in figures.items():
        table.add(figure, *(number(statistics.median(values[label])) for label in builds))


if __name__ == "__main__":
    main()
