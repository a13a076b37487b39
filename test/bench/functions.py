#!/usr/bin/python3
"""The processor time of built-in functions, on one node of sherd and on PostgreSQL 15. Run it as root.

Each function that both have, that is not volatile and whose argument types have samples here, is called once for each row of a
table. Its first argument is a column, and the others are constants. Casts from and to text are included. The time is that of the
whole statement, the better of two runs in alternating order. It prints the geometric mean of the ratios, and the slowest calls.
For comparison it also times statements that only read each column.
"""
import argparse
import contextlib
import pathlib
import statistics
import sys

import psycopg2
from table import Table

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))

from postgres import Postgres  # noqa: E402
from server import Server  # noqa: E402

DOCUMENT = "jsonb_build_object('id', i, 'name', md5(i::text), 'tags', jsonb_build_array('a', 'b', i % 7), 'size', i / 7.0)"
MOMENT = "timestamp '2020-01-01' + i * interval '1234.567 s'"
SENTENCE = "'The quick brown fox ' || i || ' jumps over ' || left(md5(i::text), 8)"
# For each type: the column's value in row i, and a constant.
SAMPLES = {
    "boolean": ("i % 3 = 0", "true"), "smallint": ("i % 100 + 1", "3"), "integer": ("i % 1000 + 1", "3"), "bigint": ("i % 100 + 1", "3"),
    "real": ("i % 997 / 1000.0 + 1e-4", "2.5"), "double precision": ("(i % 9973 + 1) / 9974::float8", "2.5"),
    "numeric": ("round(i % 9973 / 7.0 + 1, 2)", "2.5"), "money": ("i / 7.0", "2.5"),
    "text": (SENTENCE, "fox"), "character": (SENTENCE, "fox"), "bytea": ("sha256(i::text::bytea)", "ab"),
    "date": (MOMENT, "2021-03-04"), "timestamp without time zone": (MOMENT, "2021-03-04 05:06"),
    "timestamp with time zone": (MOMENT, "2021-03-04 05:06"), "time without time zone": (MOMENT, "05:06"),
    "interval": ("i * interval '1234.5 s'", "1 day"), "uuid": ("md5(i::text)", "0" * 32),
    "inet": ("inet '10.0.0.0' + i", "10.0.0.0/20"), "bit": ("i", "1010"), "point": ("point(i, i / 7.0)", "(1,2)"),
    "json": (DOCUMENT, '{"id": 5}'), "jsonb": (DOCUMENT, '{"id": 5}'), "jsonpath": (None, '$.tags[*] ? (@ == "b")'),
    "integer[]": ("ARRAY[i, i % 7, 3, 4, i % 5]", "{3,4}"), "text[]": ("ARRAY['a', i::text, 'b', 'c']", "{tags,1}"),
    "int4range": ("int4range(i, i + 9)", "[5,500)"),
    "tsvector": (f"to_tsvector('english', {SENTENCE})", "fox:1"), "tsquery": ("'fox & a' || i", "fox & jump"),
}
COLUMN_TYPES = {"character": "char(50)", "bit": "bit(32)"}
STAND_INS = {"anyarray": "integer[]", "anycompatiblearray": "integer[]", "anyelement": "integer", "anycompatible": "integer",
             "anynonarray": "integer", "anyrange": "int4range", '"any"': "text"}
# Calls whose arguments need a meaning. v is a column of the named type.
CALLS = {
    "timestamp with time zone": [
        "to_char(v, 'YYYY-MM-DD HH24:MI:SS')", "to_char(v, 'FMDay, DD Month YYYY')", "date_trunc('day', v)",
        "date_trunc('day', v, 'Europe/Berlin')", "v AT TIME ZONE 'America/New_York'", "extract(dow FROM v)", "date_part('epoch', v)",
        "date_bin('15 min', v, '2020-01-01')", "to_jsonb(v)"],
    "timestamp without time zone": ["date_trunc('month', v)", "v AT TIME ZONE 'Asia/Tokyo'", "extract(year FROM v)"],
    "interval": ["to_char(v, 'HH24:MI')", "date_trunc('hour', v)"],
    "numeric": ["to_char(v, '9,999.99')"], "integer": ["to_char(v, 'FM00000')", "format('%s of %I', v, 'a b')"],
    "double precision": ["to_char(v, '0.9999')", "to_jsonb(v)"],
    "date as text": ["to_date(v, 'YYYY-MM-DD')"], "numeric as text": ["to_number(v, '9999.99')"],
    "timestamp without time zone as text": ["to_timestamp(v, 'YYYY-MM-DD HH24:MI:SS.US')"],
    "text": ["to_jsonb(t)", "row_to_json(t)", "v LIKE '%fox%7%'", "v ILIKE '%FOX%7%'", "v ~ '[0-9]{3} jumps'", "to_tsvector('english', v)",
             r"regexp_replace(v, '\d+', 'n', 'g')", "convert_to(v, 'UTF8')", "jsonb_build_object('id', id, 'v', v)"],
    "bytea": ["encode(v, 'hex')", "encode(v, 'base64')"],
    "jsonb": ["v - 'name'", "v ->> 'name'", "v #> '{tags,1}'", "v @> '{\"id\": 5}'", "v || '{\"a\": 1}'", "v ? 'size'",
              "v @? '$.size ? (@ > 9)'"],
}
FUNCTIONS = r"""SELECT proname, ARRAY(SELECT format_type(t, NULL) FROM unnest(proargtypes::oid[]) WITH ORDINALITY a(t, n) ORDER BY n)
                FROM pg_proc WHERE pronamespace = 'pg_catalog'::regnamespace AND prokind = 'f' AND provolatile <> 'v'
                AND NOT proretset AND pronargs > 0 AND proname !~ '^(_?pg_|has_|to_reg|.*to_xml|current_setting|row_security)'"""


class System:
    def __init__(self, port: int, pid: int | None = None) -> None:
        connection = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd")
        connection.autocommit = True
        self.cursor = connection.cursor()
        self.pid = pid or connection.get_backend_pid()
        self.cursor.execute("SET TimeZone = 'Europe/Berlin'; SET max_parallel_workers_per_gather = 0; SET jit = off")

    def rows(self, sql: str) -> list:
        self.cursor.execute(sql)
        return self.cursor.fetchall()

    def used_ns(self) -> int:
        total = 0
        for thread in pathlib.Path(f"/proc/{self.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                total += int((thread / "schedstat").read_text().split()[0])
        return total

    def cost_ns(self, sql: str) -> int:
        before = self.used_ns()
        self.rows(sql)
        return self.used_ns() - before


def fill(system: System, rows: int) -> None:
    for name, (value, _) in SAMPLES.items():
        if value is not None:
            kind = COLUMN_TYPES.get(name, name)
            for table, column, cast in ((name, kind, ""), (f"{name} as text", "text", "::text")):
                system.cursor.execute(f"""CREATE TABLE "of {table}" (id int PRIMARY KEY, v {column});
                    INSERT INTO "of {table}" SELECT i, ({value})::{kind}{cast} FROM generate_series(1, {rows}) i""")
    system.cursor.execute("VACUUM")


def all_calls(system: System) -> list[tuple[str, str]]:
    """Pairs of a table and an expression."""
    calls = [(table, call) for table, some in CALLS.items() for call in some]
    for name, (value, _) in SAMPLES.items():
        calls += [(name, "v::text"), (f"{name} as text", f"v::{COLUMN_TYPES.get(name, name)}")] if value else []
    for name, declared in sorted(system.rows(FUNCTIONS)):
        first, *others = [STAND_INS.get(kind, kind) for kind in declared]
        if all(kind in SAMPLES for kind in [first, *others]) and SAMPLES[first][0]:
            constants = "".join(f", '{SAMPLES[kind][1]}'::{COLUMN_TYPES.get(kind, kind)}" for kind in others)
            calls.append((first, f'"{name}"(v{constants})'))
    return list(dict.fromkeys(calls))


def measure(systems: list[System], table: str, call: str) -> list[int] | None:
    """None if the samples do not suit the function."""
    sql = f'SELECT count({call}) FROM "of {table}" t'
    try:
        first = [system.cost_ns(sql) for system in systems[::-1]][::-1]
    except psycopg2.Error as error:
        if error.pgcode is None or (error.pgcode.startswith("XX") and error.cursor is systems[0].cursor):
            raise
        return None
    return [min(before, system.cost_ns(sql)) for before, system in zip(first, systems)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", type=int, default=20000)
    parser.add_argument("--only", default="", help="the calls that have one of these words, with commas between them")
    parser.add_argument("--slowest", type=int, default=20, help="how many calls are printed")
    arguments = parser.parse_args()
    with Server() as server, Postgres(host_math=True) as postgres:
        server.start()
        systems = [System(server.ports["sql"], server.process.pid), System(postgres.port)]
        for system in systems:
            fill(system, arguments.rows)
        calls = [pair for pair in all_calls(systems[0]) if any(word in pair[1] for word in arguments.only.split(","))]
        results = [(costs[0] / costs[1], costs, pair) for pair in calls if (costs := measure(systems, *pair))]
        scans = [costs for table in sorted({table for table, _ in calls}) if (costs := measure(systems, table, "v"))]
    means = {f"geometric mean of {len(results):,} calls": [costs for _, costs, _ in results], "the scan without a call": scans}
    rows = [(name, [statistics.geometric_mean(column) for column in zip(*costs, strict=True)]) for name, costs in means.items()]
    rows += [(f"`{call}` of {kind}", [*costs]) for _, costs, (kind, call) in sorted(results, reverse=True)[:arguments.slowest]]
    output = Table("call", "PostgreSQL, ns a row", "sherd", "ratio")
    for name, (ours, theirs) in rows:
        output.add(name, f"{theirs / arguments.rows:,.0f}", f"{ours / arguments.rows:,.0f}", f"**{ours / theirs:.2f}**")
    print(f"\nThe samples do not suit {len(calls) - len(results)} more calls.")


if __name__ == "__main__":
    main()
