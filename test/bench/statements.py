"""Times the statements of SQL files on sherd and on PostgreSQL in turn, and checks that their results are equal.

In such a file, a line "-- NAME" begins a case, and "-- NAME (N times)" limits how often it runs at each node. The statements of a case
end with a semicolon at the end of a line, and each is one round trip. Those that begin with "/* untimed */" are not measured, and those
that begin with "/* PostgreSQL */" run only there. Words such as :customer are replaced by values that are drawn anew for each run; :n
counts the runs of the case from 1. In a schema, :sharded gives a table eight shards in sherd.

Each run goes to PostgreSQL and to one node of sherd, so both keep the same data.
"""
import argparse
import contextlib
import math
import pathlib
import random
import re
import statistics
import time

import psycopg2

from systems import Postgres, Running, Sherd, await_quiet, connect, in_turn
from table import Table

FILES = pathlib.Path(__file__).parent / "sql"
NODES = ("leader", "other node")
UNTIMED = "/* untimed */"
POSTGRES_ONLY = "/* PostgreSQL */"
RUNS_MAX = 40


class Case:
    def __init__(self, group, title, text):
        match = re.fullmatch(r"(.*?)(?: \((\d+) times\))?", title)
        self.group, self.name, self.runs_max = group, match[1], int(match[2] or RUNS_MAX)
        self.statements = split(text)
        self.runs = 0
        self.seconds = {}  # by node: the medians of PostgreSQL and of sherd
        self.problem = None

    def ratio(self, node):
        postgres, sherd = self.seconds[node]
        return sherd / postgres


def split(text):
    """A function's body may have semicolons at the ends of its lines."""
    return [s.strip() for s in re.findall(r"((?:\$\$.*?\$\$|.)*?);$", text, re.S | re.M)]


def read_cases(group, file):
    parts = re.split(r"^-- (.*)\n", (FILES / file).read_text(), flags=re.M)
    return [Case(group, title, text) for title, text in zip(parts[1::2], parts[2::2])]


def select_cases(groups, only):
    return [c for group, file in groups.items() for c in read_cases(group, file)
            if any(word in f"{group} {c.name}" for word in only.split(","))]


def fill(text, values):
    return re.sub(r"(?<![:\w]):([a-z_]+)", lambda m: str(values[m[1]]), text)


def execute(cursor, statements):
    """Returns the seconds that the statements took, and their results."""
    seconds, results = 0, []
    for sql in statements:
        begin = time.perf_counter()
        cursor.execute(sql)
        seconds += 0 if sql.startswith(UNTIMED) else time.perf_counter() - begin
        rows = [repr(row) for row in cursor.fetchall()] if cursor.description else []
        if not sql.startswith(POSTGRES_ONLY):
            results.append((cursor.statusmessage, rows if "ORDER BY" in sql else sorted(rows)))
    return seconds, results


def run_once(case, postgres, sherd, draw, before=lambda: None):
    """Returns the seconds by cursor. `before` is called before each system's turn."""
    case.runs += 1
    values = {**draw(random.Random(f"{case.name} {case.runs}")), "n": case.runs}
    statements = [fill(sql, values) for sql in case.statements]
    took, results = {}, {}
    for cursor in in_turn([postgres, sherd], case.runs):
        before()
        took[cursor], results[cursor] = execute(cursor, [s for s in statements if cursor is postgres or not s.startswith(POSTGRES_ONLY)])
    if results[postgres] != results[sherd]:
        case.problem = f"results differ: {statements}\n  PostgreSQL {str(results[postgres])[:500]}\n  sherd {str(results[sherd])[:500]}"
    return took


def measure(case, postgres, sherd, draw, budget):
    """Returns the medians of both cursors. The first of several runs only warms the caches."""
    took = {postgres: [], sherd: []}
    while len(took[sherd]) < case.runs_max and (len(took[sherd]) < 2 or sum(took[sherd] + took[postgres]) < budget):
        for cursor, seconds in run_once(case, postgres, sherd, draw).items():
            took[cursor].append(seconds)
    return [statistics.median(took[cursor][1:] or took[cursor]) for cursor in (postgres, sherd)]


def open_cursor(stack, system):
    connection = stack.enter_context(contextlib.closing(connect(system)))
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute("SET TimeZone = 'UTC'; SET jit = off")
    return cursor


def run_case(case, postgres, sherds, draw, budget, table):
    try:
        for node, sherd in sherds.items():
            case.seconds[node] = measure(case, postgres, sherd, draw, budget)
    except psycopg2.Error as error:
        case.problem, case.seconds = f"{error.pgcode}: {str(error).strip()}", {}
        for cursor in (postgres, *sherds.values()):
            cursor.execute("ROLLBACK")
    cells = [f"{case.seconds[node][1] * 1e3:.2f} ({case.ratio(node):.2f}x)" for node in case.seconds]
    first = f"{case.seconds[NODES[0]][0] * 1e3:.2f}" if case.seconds else "failed"
    table.add(case.group, case.name, first, *(cells or [""] * len(sherds)))


def print_summary(cases, nodes):
    measured = [c for c in cases if c.seconds]
    print("\n| time against PostgreSQL's | statements | " + " | ".join(f"{n}: geometric mean | slowest" for n in nodes) + " |")
    print("|---|---|" + "---|---|" * len(nodes))
    for group in [*dict.fromkeys(c.group for c in measured), "all"] if measured else []:
        some = [c for c in measured if group in (c.group, "all")]
        cells = []
        for node in nodes:
            slowest = max(some, key=lambda c: c.ratio(node))
            mean = math.exp(statistics.fmean(math.log(c.ratio(node)) for c in some))
            cells.append(f"**{mean:.2f}x** | {slowest.ratio(node):.1f}x, {slowest.name}")
        print(f"| {group} | {len(some)} | {' | '.join(cells)} |")


def parse_options(description):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="small tables and two runs of each case: only shows that it works")
    parser.add_argument("--only", default="", help="parts of the names of groups or cases, separated by commas")
    parser.add_argument("--seconds", type=float, default=0.3, help="time for one case at one node")
    parser.add_argument("--servers", help="SHERD_PORT,POSTGRES_PORT: use running servers; their databases `bench` are replaced")
    parser.add_argument("--loaded", action="store_true", help="with --servers: keep the tables of the last run")
    return parser.parse_args()


def start_systems(stack, options):
    """Returns PostgreSQL and sherd."""
    if options.servers:
        sherd, postgres = options.servers.split(",")
        return Running("PostgreSQL", postgres, "postgres", options.loaded), Running("sherd", sherd, "sherd", options.loaded)
    postgres, sherd = stack.enter_context(Postgres()), stack.enter_context(Sherd(cache_mb=Postgres.CACHE_MB))
    sherd.balance("off")  # or the leader would follow the client
    return postgres, sherd


def load(system, files, values):
    begin = time.monotonic()
    values = {**values, "sharded": "" if system.name == Postgres.name else "WITH (sharding = 'hash', shards = 8)"}
    with contextlib.ExitStack() as stack:
        cursor = open_cursor(stack, system)
        for sql in split(re.sub(r"^--.*\n", "", "".join((FILES / file).read_text() for file in files), flags=re.M)):
            cursor.execute(fill(sql, values))
    print(f"{system.name}: loaded in {time.monotonic() - begin:.1f} s", flush=True)


def compare(options, schema, sizes, groups, draw):
    """groups: the file of each. Returns the exit status, which is 1 if a statement failed or its results differed."""
    cases = select_cases(groups, options.only)
    with contextlib.ExitStack() as stack:
        systems = start_systems(stack, options)
        for system in () if options.loaded else systems:
            load(system, [schema], sizes)
        nodes = NODES[:1] if options.servers else NODES
        postgres = open_cursor(stack, systems[0])
        sherds = {node: open_cursor(stack, systems[1].at(offset)) for offset, node in enumerate(nodes)}
        table = Table("group", "statement", "PostgreSQL, ms", *(f"sherd at the {n}, ms" for n in nodes))
        for previous, case in zip([None, *cases], cases):
            if not options.quick and (previous is None or previous.group != case.group or previous.runs_max < RUNS_MAX):
                await_quiet(systems, 15)
            run_case(case, postgres, sherds, draw, 0 if options.quick else options.seconds, table)
    print_summary(cases, nodes)
    for case in cases:
        if case.problem:
            print(f"\n{case.name}: {case.problem}")
    return int(any(case.problem for case in cases))
