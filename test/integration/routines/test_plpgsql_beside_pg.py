#!/usr/bin/python3
"""PL/pgSQL beside PostgreSQL 15. Each file of plpgsql/ goes to both, a statement at a time. A statement is a line and the indented
lines that follow it. Columns, rows, tags, notices and errors are compared, the last two with their detail, hint, position and CONTEXT.
A comment at the end of a statement changes that:

    -- message        only the SQLSTATE and the message of the error are compared
    -- inlined        sherd runs it with inlining on, which leaves no CONTEXT; all else runs with inlining off
    -- with 1, 'a'    it goes through the extended protocol, with these parameters

Needs root: PostgreSQL runs as user postgres.

    test_plpgsql_beside_pg.py [--servers PORT,PORT] [file ...]

--servers: sherd and PostgreSQL that run already; their database `plpgsql` is lost."""
import ast
import pathlib
import re
import sys

from cluster import Cluster
from postgres import Postgres, report_difference
from queries.test_queries_beside_pg import columns
from wire import Wire, fields, row

FILES = pathlib.Path(__file__).parent / "plpgsql"


def statements(path):
    text = re.sub(r"^--.*\n", "", path.read_text(), flags=re.M)
    return [s.strip() for s in re.split(r"\n(?=\S)", text) if s.strip()]


def report(body, wanted):
    return {k: v for k, v in fields(body).items() if k in wanted}


def answer(wire, statement, is_sherd):
    sql, wish = re.fullmatch(r"(.*?)(?: -- (message|inlined|with [^\n]*))?", statement, flags=re.S).groups("")
    if is_sherd and wish == "inlined":
        wire.rows("RESET sherd.disable")
    messages = wire.extended((sql, *ast.literal_eval(f"[{wish[4:]}]"))) if wish.startswith("with") else wire.query(sql)
    if is_sherd and wish == "inlined":
        wire.rows("SET sherd.disable = inline_functions")
    head, rows, notices = [], [], []
    for kind, body in messages:
        if kind == b"T":
            head.append(columns(body))
        elif kind == b"D":
            rows.append(row(body))
        elif kind in b"CZ":
            head.append(body.decode().rstrip("\0"))
        elif kind == b"N":
            notices.append(report(body, "SCMDHW"))
        elif kind == b"E":
            head, rows = [report(body, "CM" if wish in ("message", "inlined") else "CMDHWPpq")], []
    return head, rows, notices


def run(port, lines, is_sherd):
    admin = Wire(port)
    admin.rows("DROP DATABASE IF EXISTS plpgsql WITH (FORCE)")
    admin.rows("CREATE DATABASE plpgsql")
    admin.close()
    wire = Wire(port, database="plpgsql", timeout=120)
    if is_sherd:
        wire.rows("SET sherd.disable = inline_functions")
    answers = [answer(wire, line, is_sherd) for line in lines]
    wire.close()
    return answers


def compare(sherd, postgres, only):
    wrong = count = 0
    for path in sorted(FILES.glob("*.sql")):
        if only and path.stem not in only:
            continue
        lines = statements(path)
        count += len(lines)
        for line, ours, theirs in zip(lines, run(sherd, lines, True), run(postgres, lines, False)):
            if ours != theirs:
                differing = [(x, y) for x, y in zip(ours, theirs) if x != y]
                wrong += report_difference(f"{path.stem}: {line}" + "".join(f"\n  sherd      {x}\n  PostgreSQL {y}" for x, y in differing),
                                           ours)
    print(f"{count} statements, {wrong} differ")
    return 1 if wrong or not count else 0


if __name__ == "__main__":
    args = sys.argv[1:]
    if args[:1] == ["--servers"]:
        sys.exit(compare(*map(int, args[1].split(",")), args[2:]))
    with Cluster(1) as c, Postgres() as pg:
        sys.exit(compare(c.port, pg.port, args))
