#!/usr/bin/python3
"""Bulk work on three nodes with the default timers causes no election and no long turn (verdict.py), and a small client goes on."""
import io
import random
import sys

import verdict
from cluster import Cluster, query
from neighbour import Neighbour
from server import expect, run_cases

ROWS = 200_000


def copy(conn, _):
    rng = random.Random(1)
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, n int, pad text); CREATE INDEX ON t (n)")
    text = "".join(f"{i}\t{rng.randrange(ROWS)}\t{rng.randbytes(200).hex()}\n" for i in range(ROWS))
    conn.cursor().copy_expert("COPY t FROM STDIN", io.StringIO(text))


def index_and_update(conn, _):
    query(conn, "CREATE UNIQUE INDEX ON t (left(pad, 20))")
    query(conn, "UPDATE t SET n = -1 WHERE id % 4 = 0")


def backup_and_restore(conn, c):
    query(conn, f"BACKUP TABLE t TO 'file://{c.dir}/backup'")
    query(conn, "DROP TABLE t")
    query(conn, f"RESTORE TABLE t FROM 'file://{c.dir}/backup'")


def beside_a_client(case, c):
    conn = c.connect(2)
    with Neighbour(c.sql_port(3)) as client:
        case(conn, c)
    expect(query(conn, "SELECT count(*) FROM t") == [(ROWS,)], "rows are missing")
    for wait in client.slow:
        verdict.expect_within(5, *wait, "a small statement")
    return f"a small statement took {client.worst_ms} ms at most"


if __name__ == "__main__":
    with Cluster() as cluster:
        status = run_cases([(f.__name__, lambda f=f: beside_a_client(f, cluster)) for f in (copy, index_and_update, backup_and_restore)])
    sys.exit(status)
