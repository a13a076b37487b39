#!/usr/bin/python3
"""Functions and procedures beside PostgreSQL 15. Each file of routines/ goes to both, a line at a time, and to sherd once more
with inlining turned off. Columns, rows, tags, notices and errors with their details and hints are compared. Rows come in any order
unless the line has an ORDER BY. A comment at the end of a line asks for more:

    -- context        the CONTEXT of the error is compared too
    -- position       so is its position
    -- state          only the SQLSTATE of the error is compared
    -- with 1, 'a'    the line goes through the extended protocol, with these parameters

Needs root: PostgreSQL runs as user postgres.

    test_routines_beside_pg.py [--servers PORT,PORT] [file ...]

--servers: sherd and PostgreSQL that run already; their database `routines` is lost."""
import ast
import pathlib
import sys

from cluster import Cluster
from postgres import Postgres, report_difference
from queries.test_queries_beside_pg import columns
from wire import Wire, fields, row

FILES = pathlib.Path(__file__).parent / "sql"


def error_fields(wish):
    return {"context": "CMDHW", "position": "CMDHP", "state": "C"}.get(wish, "CMDH")


def answer(wire, line):
    sql, _, wish = line.partition(" -- ")
    if wish.startswith("with"):
        messages = wire.extended((sql, *ast.literal_eval(f"[{wish[4:]}]")))
    else:
        messages = wire.query(sql)
    head, rows, notices = [], [], []
    for kind, body in messages:
        if kind == b"T":
            head.append(columns(body))
        elif kind == b"D":
            rows.append(row(body))
        elif kind == b"C":
            head.append(body[:-1].decode())
        elif kind == b"N":
            notices.append([fields(body).get(k) for k in "SMD"])
        elif kind == b"E":
            head, rows = [[fields(body).get(k) for k in error_fields(wish)]], []
        elif kind == b"Z":
            head.append(body.decode())
    return head, rows if "order by" in sql.lower() else sorted(rows, key=repr), notices


def run(port, lines, *setup):
    admin = Wire(port)
    admin.rows("DROP DATABASE IF EXISTS routines WITH (FORCE)")
    admin.rows("CREATE DATABASE routines")
    admin.close()
    wire = Wire(port, database="routines", timeout=120)
    for sql in setup:
        wire.rows(sql)
    answers = [answer(wire, line) for line in lines]
    wire.close()
    return answers


def compare(sherd, postgres, only):
    wrong = count = 0
    for path in sorted(FILES.glob("*.sql")):
        if only and path.stem not in only:
            continue
        lines = [line for line in path.read_text().splitlines() if line and not line.startswith("--")]
        count += len(lines)
        expected = run(postgres, lines)
        inlined = run(sherd, lines)
        called = run(sherd, lines, "SET sherd.disable = inline_functions")
        for line, theirs, first, second in zip(lines, expected, inlined, called):
            ours, how = (first, "") if first != theirs else (second, " (without inlining)")
            if ours != theirs:
                wrong += report_difference(f"{path.stem}{how}: {line}\n  sherd      {ours}\n  PostgreSQL {theirs}", ours)
    print(f"{count} statements, {wrong} differ")
    return 1 if wrong or not count else 0


if __name__ == "__main__":
    args = sys.argv[1:]
    if args[:1] == ["--servers"]:
        sys.exit(compare(*map(int, args[1].split(",")), args[2:]))
    with Cluster(1) as c, Postgres() as pg:
        sys.exit(compare(c.port, pg.port, args))
