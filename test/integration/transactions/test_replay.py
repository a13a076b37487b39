#!/usr/bin/python3
"""A transaction of several statements that meets a conflict is run again by the server when what the client has seen
stays true, and only else is refused (40001): over the simple and the extended flow, with savepoints, sequences, now(),
named portals, and after its shards' leader was killed."""
import concurrent.futures
import itertools
import os
import struct
import sys
import urllib.request

import grpc
import psycopg2

from cluster import Cluster, query
from server import await_that
from wire import Wire, fields, row

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "clients"))
from sherd_grpc import Client  # noqa: E402

SQL = "/sherd.v1.Sql/"
SERIALIZATION_FAILURE = "40001"


def metric(c, name, node=1):
    with urllib.request.urlopen(f"http://127.0.0.1:{c.sql_port(node) + 3}/metrics", timeout=10) as r:
        lines = r.read().decode().splitlines()
    return sum(float(line.rsplit(" ", 1)[1]) for line in lines if line.split("{")[0].split(" ")[0] == name)


def fresh(c, rows=8):
    conn = c.connect()
    query(conn, "DROP TABLE IF EXISTS t")
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL)")
    query(conn, f"INSERT INTO t SELECT i, i FROM generate_series(1, {rows}) i")
    return conn


def expect(sqlstate, run):
    try:
        run()
    except psycopg2.Error as e:
        if e.pgcode != sqlstate:
            raise RuntimeError(f"{e.pgcode} instead of {sqlstate}: {e}") from e
        return e
    raise RuntimeError(f"{sqlstate} did not come")


def check(got, wanted, what):
    if got != wanted:
        raise RuntimeError(f"{what}: {got}, not {wanted}")


def same_results(c):
    """What was read has changed, but not what was sent of it: the client sees no conflict."""
    other = fresh(c)
    before = metric(c, "sherd_txn_replays_total")
    conn = c.connect(autocommit=False)
    check(query(conn, "SELECT count(*) FROM t WHERE v > 0"), [(8,)], "count")
    when = query(conn, "SELECT now(), statement_timestamp() > now()")
    query(other, "UPDATE t SET v = v + 100 WHERE id = 5")
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
    check(query(conn, "SELECT now(), true"), when, "now() in the transaction")
    conn.commit()
    check(query(other, "SELECT v FROM t WHERE id = 5"), [(106,)], "both updates")
    # At the commit itself: a read of a row that another has changed since.
    check(query(conn, "SELECT v > 0 FROM t WHERE id = 1"), [(True,)], "v > 0")
    query(conn, "UPDATE t SET v = 0 WHERE id = 2")
    query(other, "UPDATE t SET v = 50 WHERE id = 1")
    conn.commit()
    check(metric(c, "sherd_txn_replays_total") - before, 2.0, "replays")


def other_results(c):
    other = fresh(c)
    failed = metric(c, "sherd_txn_replays_failed_total")
    conn = c.connect(autocommit=False)
    check(query(conn, "SELECT sum(v) FROM t"), [(36,)], "sum")
    query(other, "UPDATE t SET v = v + 100 WHERE id = 5")
    expect(SERIALIZATION_FAILURE, lambda: query(conn, "UPDATE t SET v = v + 1 WHERE id = 5"))
    expect("25P02", lambda: query(conn, "SELECT 1"))
    conn.rollback()
    check(query(other, "SELECT v FROM t WHERE id = 5"), [(105,)], "one update")
    check(metric(c, "sherd_txn_replays_failed_total") - failed, 1.0, "failed replays")
    # Write skew, seen by both: one of them has to hear of it.
    a, b = c.connect(autocommit=False), c.connect(autocommit=False)
    query(a, "SELECT sum(v) FROM t WHERE id < 3")
    query(b, "SELECT sum(v) FROM t WHERE id < 3")
    query(a, "UPDATE t SET v = v - 1 WHERE id = 1")
    query(b, "UPDATE t SET v = v - 1 WHERE id = 2")
    a.commit()
    expect(SERIALIZATION_FAILURE, b.commit)


def switched_off(c):
    other = fresh(c)
    conn = c.connect(autocommit=False)
    query(conn, "SET sherd.auto_retry = off")
    conn.commit()
    query(conn, "SELECT count(*) FROM t WHERE v > 0")
    query(other, "UPDATE t SET v = v + 100 WHERE id = 5")
    expect(SERIALIZATION_FAILURE, lambda: query(conn, "UPDATE t SET v = v + 1 WHERE id = 5"))
    conn.rollback()


def savepoints(c):
    other = fresh(c)
    conn = c.connect(autocommit=False)
    query(conn, "SELECT count(v) FROM t")
    query(conn, "SAVEPOINT a")
    query(conn, "INSERT INTO t VALUES (100, 1)")
    query(conn, "SAVEPOINT b")
    expect("23505", lambda: query(conn, "INSERT INTO t VALUES (1, 1)"))
    query(conn, "ROLLBACK TO b")
    query(conn, "UPDATE t SET v = -1 WHERE id = 1")
    query(conn, "ROLLBACK TO a")
    query(conn, "INSERT INTO t VALUES (101, 1)")
    query(conn, "RELEASE a")
    query(other, "UPDATE t SET v = v + 100 WHERE id = 5")
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
    conn.commit()
    check(query(other, "SELECT id, v FROM t WHERE id IN (1, 5, 100, 101) ORDER BY id"), [(1, 1), (5, 106), (101, 1)], "savepoints")
    # The conflict comes while a savepoint could be returned to, and the replay differs: nothing is left to return to.
    query(conn, "SELECT sum(v) FROM t")
    query(conn, "SAVEPOINT a")
    query(other, "UPDATE t SET v = v + 100 WHERE id = 5")
    expect(SERIALIZATION_FAILURE, lambda: query(conn, "UPDATE t SET v = 7 WHERE id = 5"))
    expect(SERIALIZATION_FAILURE, lambda: query(conn, "ROLLBACK TO a"))
    conn.rollback()


def told_in_reports(c):
    """A value that the client has from any field of an error or a notice must be the same in a replay."""
    other = fresh(c)
    conn = c.connect(autocommit=False)
    value = "(SELECT v FROM t WHERE id = 1)"
    for level in "EXCEPTION", "NOTICE":
        raises = [f"RAISE {level} 'x' USING {field} = {value}"
                  for field in ("DETAIL", "HINT", "COLUMN", "CONSTRAINT", "DATATYPE", "TABLE", "SCHEMA")]
        by_line = f"IF {value} > 1 THEN RAISE {level} 'x'; END IF;\nIF {value} = 1 THEN RAISE {level} 'x'; END IF"
        for body, new in itertools.product([*raises, by_line], (1, 2)):
            query(other, "UPDATE t SET v = 1")
            query(conn, "SELECT count(v) FROM t; SAVEPOINT s")
            check(answer(conn, f"SELECT 1; DO $$ BEGIN {body}; END $$"), "DO" if level == "NOTICE" else "P0001", body)
            query(conn, "ROLLBACK TO s; UPDATE t SET v = 0 WHERE id = 2")
            query(other, f"UPDATE t SET v = CASE id WHEN 1 THEN {new} ELSE 5 END WHERE id IN (1, 3)")
            check(answer(conn, "COMMIT"), "COMMIT" if new == 1 else SERIALIZATION_FAILURE, f"{body}, then {new}")
            conn.rollback()


def answer(conn, sql):
    """The last command tag, or the SQLSTATE."""
    try:
        with conn.cursor() as cursor:
            cursor.execute(sql)
            return cursor.statusmessage
    except psycopg2.Error as e:
        return e.pgcode


def told_by_constraints(c):
    """What a constraint has told about other rows is validated, also once ROLLBACK TO has released its locks."""
    other, conn = fresh(c), c.connect()
    query(other, "SET sherd.postgres_version = 18")
    tables = {"booked": "r int4range, EXCLUDE USING gist (r WITH &&)",
              "late": "r int4range, EXCLUDE USING gist (r WITH &&) INITIALLY DEFERRED",
              "period": "r int4range, k int4range DEFAULT '[1,2)', PRIMARY KEY (k, r WITHOUT OVERLAPS)",
              "parent": "id int PRIMARY KEY, u int UNIQUE, d int UNIQUE DEFERRABLE, note text",
              "child": "id int REFERENCES parent, u int REFERENCES parent (u)"}
    for name, columns in tables.items():
        query(other, f"CREATE TABLE {name} ({columns})")
    cases = []  # the statement, its answer, a write that changes the answer, and one that does not
    for name in "booked", "late", "period":
        insert, far = f"INSERT INTO {name} VALUES ('[%d,%d)')", f"INSERT INTO {name} VALUES ('[90,91)')"
        now = "; SET CONSTRAINTS ALL IMMEDIATE"
        cases += [(insert % (2, 3) + now, "23P01", f"DELETE FROM {name} WHERE r = '[1,5)'", far),
                  (insert % (7, 9) + now, "SET CONSTRAINTS", insert % (8, 10), far)]
        if name != "late":
            cases.append((insert % (2, 3) + " ON CONFLICT DO NOTHING", "INSERT 0 0", f"DELETE FROM {name} WHERE r = '[1,5)'", far))
    gone, note, far = "DELETE FROM parent WHERE id = 1", "UPDATE parent SET note = 'x'", "INSERT INTO parent VALUES (9000, 9000, 9000)"
    for row, rival in ("1, 5, 5", "5, 6, 6"), ("5, 1, 5", "6, 5, 6"), ("5, 5, 1", "6, 6, 5"):
        cases += [(f"INSERT INTO parent VALUES ({row})", "23505", gone, far),
                  ("INSERT INTO parent VALUES (5, 5, 5)", "INSERT 0 1", f"INSERT INTO parent VALUES ({rival})", far)]
    for column in "id", "u":
        cases += [(f"INSERT INTO child ({column}) VALUES (1)", "INSERT 0 1", gone, note),
                  (f"INSERT INTO child ({column}) VALUES (5)", "23503", "INSERT INTO parent VALUES (5, 5, 5)", far)]
    cases += [("INSERT INTO parent (id) VALUES (5), (1)", "23505", "INSERT INTO parent VALUES (5)", far),
              ("DELETE FROM parent WHERE id = 2", "23503", "DELETE FROM child", far),
              (gone, "DELETE 1", "INSERT INTO child VALUES (1)", far),
              ("ALTER TABLE child VALIDATE CONSTRAINT low", "23514", "DELETE FROM child", far)]
    for statement, told, harmful, harmless in cases:
        for write, end in (harmful, SERIALIZATION_FAILURE), (harmless, "COMMIT"):
            query(other, "DELETE FROM child; DELETE FROM parent; INSERT INTO parent VALUES (1, 1, 1), (2, 2, 2);"
                         "INSERT INTO child VALUES (2, 2);" +
                  "".join(f"DELETE FROM {name}; INSERT INTO {name} VALUES ('[1,5)'), ('[20,25)');" for name in ("booked", "late", "period")))
            if "VALIDATE" in statement:
                query(other, "ALTER TABLE child ADD CONSTRAINT low CHECK (id < 2) NOT VALID")
            query(conn, "BEGIN; SAVEPOINT s")
            check(answer(conn, statement), told, statement)
            query(conn, "ROLLBACK TO s; UPDATE t SET v = v + 1 WHERE id = 1")
            query(other, "SELECT v FROM t WHERE id = 1; " + write)
            check(answer(conn, "COMMIT"), end, f"{statement}, beside {write}")
            if "VALIDATE" in statement:
                query(other, "ALTER TABLE child DROP CONSTRAINT low")


def gives_way(c):
    """ON CONFLICT DO NOTHING gives way only to a row that the transaction can see."""
    other, conn = c.connect(), c.connect()
    query(other, "CREATE TABLE slot (r int4range, EXCLUDE USING gist (r WITH &&))")
    insert = "INSERT INTO slot VALUES ('[2,3)') ON CONFLICT DO NOTHING"
    for level in "SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED":
        query(other, "DELETE FROM slot")
        query(conn, f"BEGIN ISOLATION LEVEL {level}; SELECT * FROM slot")
        query(other, "INSERT INTO slot VALUES ('[1,5)')")
        check(answer(conn, insert), "INSERT 0 0" if level == "READ COMMITTED" else SERIALIZATION_FAILURE, level)
        query(conn, "ROLLBACK")
        query(conn, f"BEGIN ISOLATION LEVEL {level}")
        check(answer(conn, insert), "INSERT 0 0", f"an older row at {level}")
        check(answer(conn, "DELETE FROM slot; INSERT INTO slot VALUES ('[0,9)'); " + insert), "INSERT 0 0", f"an own row at {level}")
        query(conn, "COMMIT")


def sequences(c):
    other = fresh(c)
    query(other, "DROP TABLE IF EXISTS s")
    query(other, "CREATE TABLE s (id serial PRIMARY KEY, v int)")
    conn = c.connect(autocommit=False)
    first = query(conn, "INSERT INTO s (v) VALUES (1), (2) RETURNING id")
    check(query(conn, "SELECT currval('s_id_seq')"), [first[-1]], "currval")
    query(conn, "SELECT count(v) FROM t")
    query(other, "INSERT INTO s (v) VALUES (3)")
    query(other, "UPDATE t SET v = 0 WHERE id = 5")
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
    check(query(conn, "SELECT id FROM s WHERE v < 3 ORDER BY id"), first, "the same values again")
    conn.commit()
    check(query(other, "SELECT count(*), count(DISTINCT id) FROM s"), [(3, 3)], "distinct")
    # random() gives the same again, but a UUID that was sent cannot come again.
    drawn = query(conn, "INSERT INTO s (v) SELECT random() * 1e9 + (SELECT count(v) FROM t) RETURNING id, v")
    query(other, "UPDATE t SET v = 0 WHERE id = 5")
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
    conn.commit()
    check(query(other, f"SELECT id, v FROM s WHERE id = {drawn[0][0]}"), drawn, "the same random value")
    query(conn, "SELECT gen_random_uuid(), (SELECT count(v) FROM t)")
    query(other, "UPDATE t SET v = 0 WHERE id = 5")
    expect(SERIALIZATION_FAILURE, lambda: query(conn, "UPDATE t SET v = v + 1 WHERE id = 5"))
    conn.rollback()


def own_effects(c):
    """setval() is not run twice."""
    other = fresh(c)
    conn = c.connect(autocommit=False)
    query(conn, "SELECT setval('s_id_seq', 1000), (SELECT count(v) FROM t)")
    query(other, "UPDATE t SET v = 0 WHERE id = 5")
    expect(SERIALIZATION_FAILURE, lambda: query(conn, "UPDATE t SET v = v + 1 WHERE id = 5"))
    conn.rollback()


class Lines:
    """What COPY reads: `count` rows of (number, 1); before the row `at` something else happens."""

    def __init__(self, first, count, at=None, event=None, pad=0):
        self.next, self.end = first, first + count
        self.at, self.event, self.pad = at, event, "0" * pad

    def read(self, _):
        if self.next == self.end:
            return ""
        if self.next == self.at:
            self.event()
        piece = "".join(f"{i}\t{self.pad}1\n" for i in range(self.next, min(self.next + 1000, self.end)))
        self.next = min(self.next + 1000, self.end)
        return piece


def copies(c):
    """COPY FROM is run again with the data that was kept, and then only."""
    other = fresh(c)
    conn = c.connect(autocommit=False)

    def copy(lines):
        with conn.cursor() as cur:
            cur.copy_expert("COPY t FROM STDIN", lines)
            return cur.rowcount

    def touch():
        query(other, "UPDATE t SET v = v + 1 WHERE id = 5")

    # Between the COPY and its commit.
    check(copy(Lines(1000, 3000)), 3000, "rows of COPY")
    check(query(conn, "SELECT count(*) FROM t WHERE v > -5"), [(3008,)], "rows with own ones")
    touch()
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
    conn.commit()
    # While it runs.
    query(conn, "SELECT count(*) FROM t WHERE v > -5")
    check(copy(Lines(5000, 3000, 6000, touch)), 3000, "rows of COPY")
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
    conn.commit()
    # An error of it that was told and rolled back comes again.
    query(conn, "SELECT count(*) FROM t WHERE v > -5")
    query(conn, "SAVEPOINT a")
    expect("23505", lambda: copy(Lines(7999, 2)))
    query(conn, "ROLLBACK TO a")
    touch()
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
    conn.commit()
    check(query(other, "SELECT count(*), sum(v) FROM t"), [(6008, 6036 + 6)], "all")
    # More than is kept (sql.statement_mb).
    query(conn, "SELECT count(*) FROM t WHERE v > -5")
    copy(Lines(100000, 20000, pad=1000))
    touch()
    expect(SERIALIZATION_FAILURE, lambda: query(conn, "UPDATE t SET v = v + 1 WHERE id = 5"))
    conn.rollback()
    check(query(other, "SELECT count(*) FROM t"), [(6008,)], "none of the refused")


def ids(first, last):
    return [(str(i),) for i in range(first, last + 1)]


def portals(c):
    other = fresh(c, 3000)
    w = Wire(c.port)
    w.rows("BEGIN")
    w.send((b"P", b"q\0SELECT id FROM t WHERE v > $1 ORDER BY id\0" + struct.pack(">H", 0)),
           (b"B", b"p\0q\0" + struct.pack(">HHI1sH", 0, 1, 1, b"0", 0)), (b"H", b""))
    w.until(b"2")
    check(w.fetch(b"p", 10), (ids(1, 10), True), "the first ten")
    query(other, "UPDATE t SET v = v + 1 WHERE id = 5")
    w.rows("UPDATE t SET v = v + 10 WHERE id = 5")
    check(w.fetch(b"p", 2000), (ids(11, 2010), True), "going on where it stood")
    query(other, "UPDATE t SET v = v + 1 WHERE id = 7")
    w.rows("UPDATE t SET v = v + 10 WHERE id = 7")
    check(w.fetch(b"p", 2000), (ids(2011, 3000), False), "to the end")
    w.rows("COMMIT")
    check(query(other, "SELECT v FROM t WHERE id IN (5, 7) ORDER BY id"), [(16,), (18,)], "all updates")
    w.close()


def bound_portals(c):
    """A query returns the rows from the time of its Bind, and a write begins at its Execute. The values are PostgreSQL's."""
    def bind(name, sql):
        return Wire.statement(sql, portal=name, describe=False)[:2]

    def execute(name):
        return b"E", name + b"\0" + bytes(4)

    def talk(*messages):
        w.send(*messages, (b"S", b""))
        return [row(body)[0] if kind == b"D" else body for kind, body in w.until(b"Z") if kind in b"DE"]

    w = Wire(c.port)
    read, write = "SELECT sum(v) FROM t", "UPDATE t SET v = v + 1"
    for level in ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"):
        other = fresh(c, 2)
        for between in (write, "TABLE t; DELETE FROM t", f"DO $$ BEGIN {write}; END $$", f"SAVEPOINT s; {write}; RELEASE s"):
            w.rows(f"BEGIN ISOLATION LEVEL {level}")
            talk(*bind(b"a", read), *bind(b"b", read))
            w.rows(between)
            check(talk(execute(b"b"), execute(b"a")), ["3", "3"], f"{level}, {between}")
            w.rows("ROLLBACK")
        for before, sql in ("TABLE t", read), ("", read), ("", f"INSERT INTO t SELECT 3, ({read}) RETURNING v"):
            query(other, "UPDATE t SET v = id")
            w.rows(f"BEGIN ISOLATION LEVEL {level}; {before}")
            talk(*bind(b"a", sql))
            query(other, write)
            is_later = level == "READ COMMITTED" and sql != read
            check(talk(execute(b"a")), ["5" if is_later else "3"], f"{level}, a write of another session before {sql}")
            w.rows("ROLLBACK")
        for sql in "SELECT v FROM t WHERE id = 1 FOR UPDATE", f"{write} WHERE id = 1 RETURNING v - 1":  # PostgreSQL would give 40001.
            query(other, "UPDATE t SET v = id")
            w.rows(f"BEGIN ISOLATION LEVEL {level}")
            talk(*bind(b"a", sql))
            query(other, write)
            check(talk(execute(b"a")), ["2"], f"{level}, a retry of {sql}")
            w.rows("COMMIT")
    query(other, "UPDATE t SET v = id + 1")
    check(talk(*bind(b"a", read), *bind(b"b", f"{write} WHERE id = 1 RETURNING v"), *Wire.statement(write), execute(b"b"), execute(b"a")),
          ["4", "5"], "a pipeline without a block")
    w.rows("BEGIN")
    talk(*bind(b"a", "SELECT count(*) FROM t"))
    w.rows("INSERT INTO t VALUES (3, 0)")
    query(other, f"{write} WHERE id = 1")
    w.rows(f"{write} WHERE id = 1")
    check(talk(execute(b"a")), ["2"], "after a replay")
    w.rows("COMMIT")
    w.close()


def flushed_portals(c):
    """A Flush between Bind and Execute, with and without a block. The values are PostgreSQL's."""
    def flush(*messages, last):
        w.send(*messages, (b"H", b""))
        return [row(body)[0] for kind, body in w.until(last) if kind == b"D"]

    w = Wire(c.port)
    read, pid = "SELECT sum(v) FROM t", w.rows("SELECT pg_backend_pid()")[0][0]
    activity = f"SELECT state, xact_start IS NOT NULL FROM pg_stat_activity WHERE pid = {pid}"
    other = fresh(c, 2)
    query(other, "SET default_transaction_isolation = 'READ COMMITTED'")  # Otherwise PostgreSQL fails the INSERT with 40001.
    for level, begin, sql in itertools.product(("READ COMMITTED", "SERIALIZABLE"), ("", "BEGIN"),
                                               (read, f"INSERT INTO t SELECT 3, ({read}) RETURNING v")):
        query(other, "DELETE FROM t WHERE id = 3; UPDATE t SET v = id")
        w.rows(f"SET default_transaction_isolation = '{level}'")
        w.rows(begin)
        flush(*Wire.statement(sql, describe=False)[:2], last=b"2")
        query(other, "UPDATE t SET v = v + 1")
        is_later = level == "READ COMMITTED" and sql != read
        check(flush((b"E", bytes(5)), last=b"C"), ["5" if is_later else "3"], f"{level}, {begin}, {sql}")
        check(query(other, activity), [("active", True)], "before Sync")
        w.send((b"S", b""))
        w.until(b"Z")
        check(query(other, activity), [("idle in transaction", True) if begin else ("idle", False)], "after Sync")
        w.rows("ROLLBACK")
    for sql, count, last, in_transaction in (read, 1, b"1", True), ("COMMIT", 3, b"C", False), ("SELECT 1 / 0", 3, b"E", False):
        w.rows("BEGIN")
        flush(*Wire.statement(sql, describe=False)[:count], last=last)
        check(query(other, activity), [("active", in_transaction)], f"{sql} before Sync")
        w.send((b"S", b""))
        w.until(b"Z")
        w.rows("ROLLBACK")
        check(query(other, activity), [("idle", False)], f"after {sql}")
    w.rows("CREATE PROCEDURE commits() LANGUAGE plpgsql AS 'BEGIN COMMIT; END'")
    flush(*Wire.statement("CALL commits()", describe=False)[:2], last=b"2")
    w.send((b"E", bytes(5)), (b"S", b""))
    check([kind for kind, _ in w.until(b"Z")], [b"C", b"Z"], "a procedure that commits")
    w.close()


def procedure_without_sync(c):
    """PostgreSQL runs it. The error has to say what to send instead."""
    w = Wire(c.port)
    w.rows("CREATE PROCEDURE rolls_back() LANGUAGE plpgsql AS 'BEGIN ROLLBACK; END'")
    w.send(*Wire.statement("CALL rolls_back()", describe=False)[:3], (b"H", b""))
    error = fields(w.until(b"E")[-1][1])
    check((error["C"], "Send Sync together" in error["H"]), ("2D000", True), "the refusal")
    w.close()


def portals_without_a_plan(c):
    """The rows and the last message of each Execute. The values are PostgreSQL's."""
    def execute(rows):
        w.send((b"E", b"a\0" + struct.pack(">I", rows)), (b"S", b""))
        *data, (kind, body), _ = w.until(b"Z")
        return [row(body)[0] for _, body in data], body.rstrip(b"\0").decode() if kind != b"s" else None

    w = Wire(c.port)
    w.rows("PREPARE five AS SELECT generate_series(1, 5)")
    for sql, expected in (("SHOW standard_conforming_strings", [(1, ["on"], None), (1, [], "SHOW"), (0, [], "SHOW")]),
                          ("FETCH 3 c", [(2, ["1", "2"], None), (2, ["3"], "FETCH 1")]),
                          ("EXECUTE five", [(1, ["1"], None), (2, ["2", "3"], None), (0, ["4", "5"], "SELECT 2"), (0, [], "SELECT 0")])):
        w.rows("BEGIN; DECLARE c CURSOR FOR SELECT generate_series(1, 5)")
        w.send(*Wire.statement(sql, portal=b"a", describe=False)[:2], (b"S", b""))
        w.until(b"Z")
        check([(rows, *execute(rows)) for rows, _, _ in expected], expected, sql)
        w.rows("COMMIT")
    w.close()


def locking_cursors(c):
    """READ COMMITTED: each row changes just before it is fetched, and the transaction has read the old values."""
    for sql in ("SELECT t.v FROM t JOIN t u USING (id) ORDER BY id FOR UPDATE OF t", "SELECT t.v FROM t, t u WHERE u.id = t.id ORDER BY t.id FOR SHARE",
                "SELECT v + (SELECT 0 * max(v) FROM t) FROM t ORDER BY id FOR UPDATE"):
        other = fresh(c, 12)
        conn = c.connect(autocommit=False)
        query(conn, f"SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SELECT sum(v) FROM t; DECLARE c CURSOR FOR {sql}")
        for i in range(1, 13):
            check(query(conn, "SELECT v FROM t WHERE id = %s", (i,)), [(i,)], "before the change")
            query(other, "UPDATE t SET v = -v WHERE id = %s", (i,))
            check(query(conn, "FETCH c"), [(-i,)], sql)
        conn.commit()


def cursors(c):
    """psycopg2's named cursors: DECLARE and FETCH."""
    other = fresh(c, 3000)
    conn = c.connect(autocommit=False)
    cur = conn.cursor("c")
    cur.itersize = 100
    cur.execute("SELECT id FROM t WHERE v > 0 ORDER BY id")
    got = [next(cur)[0] for _ in range(150)]
    query(other, "UPDATE t SET v = v + 1 WHERE id = 5")
    query(conn, "UPDATE t SET v = v + 10 WHERE id = 5")
    got += [r[0] for r in cur]
    check(got, list(range(1, 3001)), "rows of the cursor")
    cur.close()
    half = conn.cursor("h")
    half.execute("SELECT id FROM t ORDER BY id")
    check(half.fetchmany(2), [(1,), (2,)], "two rows")
    half.close()
    query(other, "UPDATE t SET v = v + 1 WHERE id = 1")
    query(conn, "UPDATE t SET v = v + 10 WHERE id = 1")
    conn.commit()
    check(query(other, "SELECT v FROM t WHERE id IN (1, 5) ORDER BY id"), [(12,), (16,)], "all updates")
    # READ COMMITTED: a cursor keeps its snapshot while other statements take theirs.
    query(conn, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED")
    cur = conn.cursor("c")
    cur.itersize = 1000
    cur.execute("SELECT id FROM t WHERE v < 100000 ORDER BY id")
    check(next(cur), (1,), "first")
    query(other, "UPDATE t SET v = 100000 WHERE id > 2000")
    check(query(conn, "SELECT count(*) FROM t WHERE v = 100000"), [(1000,)], "a statement sees the new rows")
    check(len(list(cur)), 2999, "the cursor does not")
    conn.rollback()


def over_grpc(c):
    """The same for gRPC sessions: a conflict that what was sent does not show is run again, another is told."""
    other = fresh(c)
    client = Client(f"127.0.0.1:{c.port + 1}")
    session = client.call(SQL + "OpenSession", user="sherd", database="sherd").session
    before = metric(c, "sherd_txn_replays_total"), metric(c, "sherd_txn_replays_failed_total")

    def run(sql, **kw):
        """Values of the rows, as text."""
        out = []
        for reply in client.call(SQL + "Execute", session=session, sql=sql, **kw):
            out += [tuple(v.text for v in r.values) for r in reply.rows]
        return out

    run("BEGIN")
    check(run("SELECT count(*) FROM t WHERE v > 0"), [("8",)], "count")
    run("SAVEPOINT a; INSERT INTO t VALUES (100, 1); ROLLBACK TO a")
    query(other, "UPDATE t SET v = v + 100 WHERE id = 5")
    run("UPDATE t SET v = v + 1 WHERE id = $1", params=[{"text": "5"}])
    run("COMMIT")
    check(query(other, "SELECT v FROM t WHERE id IN (5, 100)"), [(106,)], "both updates, no row undone")
    check(metric(c, "sherd_txn_replays_total") - before[0], 1.0, "replays")
    # At the commit.
    run("BEGIN")
    check(run("SELECT v > 0 FROM t WHERE id = 1"), [("t",)], "v > 0")
    run("UPDATE t SET v = 0 WHERE id = 2")
    query(other, "UPDATE t SET v = 50 WHERE id = 1")
    run("COMMIT")
    check(metric(c, "sherd_txn_replays_total") - before[0], 2.0, "replays")
    # What was sent comes out different; and switched off.
    for setting in ("on", "off"):
        run(f"SET sherd.auto_retry = {setting}")
        run("BEGIN")
        run("SELECT sum(v) FROM t")
        query(other, "UPDATE t SET v = v + 100 WHERE id = 5")
        try:
            run("UPDATE t SET v = v + 1 WHERE id = 5")
            raise RuntimeError("no conflict over gRPC")
        except grpc.RpcError as e:
            check(client.error_of(e).sqlstate, SERIALIZATION_FAILURE, "over gRPC")
        run("ROLLBACK")
    check(metric(c, "sherd_txn_replays_failed_total") - before[1], 1.0, "failed replays")
    check(query(other, "SELECT v FROM t WHERE id = 5"), [(306,)], "no update of the refused")
    client.close()


def locked_rows(c):
    """READ COMMITTED: a row that gets another key while the statement waits for it, some pages behind the first. Nothing has
    been sent by then, so the statement alone runs again; with more rows than are kept, the block is run again."""
    for columns, replays in (("id", 0.0), ("id, repeat('x', 1000)", 1.0)):
        other = fresh(c, 3000)
        before = metric(c, "sherd_txn_replays_total"), metric(c, "sherd_txn_retries_total")
        mover, conn = c.connect(autocommit=False), c.connect(autocommit=False)
        query(mover, "UPDATE t SET id = 5000 WHERE id = 2500")
        query(conn, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED")
        query(conn, "UPDATE t SET v = v + 1 WHERE id = 1")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            got = pool.submit(query, conn, f"SELECT {columns} FROM t FOR UPDATE")
            while not query(other, "SELECT 1 FROM sherd_lock_waits"):
                if got.done():
                    raise RuntimeError(f"it has not waited: {got.exception()}")
            mover.commit()
            check([r[0] for r in got.result(60)], [i for i in range(1, 3001) if i != 2500] + [5000], "locked rows")
        conn.commit()
        check(query(other, "SELECT v FROM t WHERE id = 1"), [(2,)], "the block's first statement")
        check(metric(c, "sherd_txn_replays_total") - before[0], replays, "replays")
        if replays == 0 and metric(c, "sherd_txn_retries_total") == before[1]:
            raise RuntimeError("the statement was not run again")


def moved_elsewhere(c):
    """A statement that finds its transaction's writes gone from another shard is not retried before the replay. Each level of
    stored code would multiply the tries."""
    other = fresh(c, 20)
    query(other, "CREATE TABLE notes (n int)")
    last = "SELECT max(shard_id)::text FROM sherd_table_shards WHERE tablename = 't'"
    c.cli("shard", "split", query(other, last)[0][0], "--at", "table t (0)", "-p", str(c.port + 1))
    middle = query(other, last)[0][0]
    for changes in ([("split", middle, "--at", "table t (10)")], [("release", middle), ("merge", middle)]):
        conn = c.connect(autocommit=False)
        query(conn, "UPDATE t SET v = v + 1 WHERE id = 15")
        for change in changes:
            c.cli("shard", *change, "-p", str(c.port + 1))
        before = metric(c, "sherd_txn_retries_total")
        query(conn, "DO $$BEGIN INSERT INTO notes VALUES (1); END$$")
        conn.commit()
        retries = metric(c, "sherd_txn_retries_total") - before  # Background jobs count too.
        check(retries < 10, True, f"{retries} retries after the {changes[-1][0]} are few")
    check(query(other, "SELECT v, (SELECT count(*) FROM notes) FROM t WHERE id = 15"), [(17, 2)], "the writes")


def leader_lost():
    """The workspace dies with the leader's term; the transaction goes on with the next leader."""
    with Cluster(3) as c:
        other = fresh(c)
        shard = 2
        leader = c.shard_leader(shard)
        node = next(n for n in (1, 2, 3) if n != leader)
        conn = c.connect(node, autocommit=False)
        check(query(conn, "SELECT sum(v) FROM t"), [(36,)], "sum")
        query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")
        query(conn, "SAVEPOINT a")
        query(conn, "INSERT INTO t VALUES (100, 100)")
        c.kill(leader)
        check(query(conn, "SELECT sum(v) FROM t"), [(137,)], "own writes after the loss")
        query(conn, "ROLLBACK TO a")
        conn.commit()
        check(query(conn, "SELECT sum(v) FROM t"), [(37,)], "committed")
        conn.commit()
        if metric(c, "sherd_txn_replays_total", node) < 1:
            raise RuntimeError("nothing was replayed")
        other.close()


def snapshot_kept():
    """Below SERIALIZABLE what is lost with a leader is run again in the snapshots that it had, at the commit and at a
    statement. It fails where others have changed meanwhile what it had locked."""
    with Cluster(3) as c:
        fresh(c).close()
        leader = c.shard_leader(2)
        node = next(n for n in (1, 2, 3) if n != leader)
        other = c.connect(node)

        def block(*statements, level="REPEATABLE READ"):
            conn = c.connect(node, autocommit=False)
            query(conn, f"SET TRANSACTION ISOLATION LEVEL {level}")
            for sql in statements:
                query(conn, sql)
            return conn

        def copy_of(row):
            return f"INSERT INTO t SELECT id + 100, v FROM t WHERE id = {row}"

        at_commit, at_statement = block(copy_of(1)), block(copy_of(2))
        locked, mixed = block("UPDATE t SET v = v + 10 WHERE id = 3"), block(copy_of(4), "UPDATE t SET v = v + 10 WHERE id = 5")
        # READ COMMITTED: each statement has its own snapshot again.
        rc, rc_moved = block(copy_of(6), level="READ COMMITTED"), block(copy_of(8), level="READ COMMITTED")
        query(other, "UPDATE t SET v = v + 50 WHERE id IN (1, 2, 4, 6, 8)")
        for sql in ("INSERT INTO t SELECT id + 200, v FROM t WHERE id = 6", "UPDATE t SET v = v + 10 WHERE id = 7"):
            query(rc, sql)
        query(rc_moved, "UPDATE t SET v = v + 10 WHERE id = 208 OR v = 58")
        c.kill(leader)
        query(other, "UPDATE t SET v = v + 50 WHERE id = 6")
        query(other, "UPDATE t SET id = 208 WHERE id = 8")
        query(other, "UPDATE t SET v = v + 50 WHERE id IN (3, 5)")
        at_commit.commit()
        check(query(at_statement, "SELECT id, v FROM t WHERE id IN (2, 101, 102) ORDER BY id"), [(2, 2), (102, 2)], "the old snapshot")
        at_statement.commit()
        expect(SERIALIZATION_FAILURE, locked.commit)
        expect(SERIALIZATION_FAILURE, mixed.commit)
        rc.commit()
        expect(SERIALIZATION_FAILURE, rc_moved.commit)
        check(query(other, "SELECT id, v FROM t WHERE id IN (3, 5, 7) OR id > 100 ORDER BY id"),
              [(3, 53), (5, 55), (7, 17), (101, 1), (102, 2), (106, 6), (206, 56), (208, 58)], "old snapshots")
        check(metric(c, "sherd_txn_replays_total", node), 3.0, "replays")


def leader_lost_in_copy():
    """COPY by itself: it is read again from what the router has kept."""
    with Cluster(3) as c:
        fresh(c).close()
        leader = c.shard_leader(2)
        conn = c.connect(next(n for n in (1, 2, 3) if n != leader))
        with conn.cursor() as cur:
            cur.copy_expert("COPY t FROM STDIN", Lines(1000, 5000, 4000, lambda: c.kill(leader)))
            check(cur.rowcount, 5000, "rows of COPY")
        check(query(conn, "SELECT count(v) FROM t"), [(5008,)], "rows")
        c.start(leader)
        lone_copy_needs_no_locks(c)


def lone_copy_needs_no_locks(c):
    """Its client knows of none. So after one replay it outlives a loss at its commit, although another session has had one of them."""
    c.cli("shard", "lead", "2", "--node", "2", "-p", str(c.port + 1))
    other, conn = c.connect(), c.connect()
    query(other, """SELECT pg_advisory_lock(1), pg_advisory_lock(2);
        CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS
            'BEGIN PERFORM pg_advisory_xact_lock(v) FROM t WHERE id = 1; RETURN NULL; END';
        CREATE CONSTRAINT TRIGGER pause AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pause()""")
    query(conn, "SET sherd.reserve_reads = off")
    blockers = f"SELECT pg_blocking_pids({conn.get_backend_pid()})"
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        copied = pool.submit(conn.cursor().copy_expert, "COPY t FROM STDIN", Lines(9000, 2))
        try:
            await_that(lambda: query(other, blockers) != [([],)], "the commit waits", 120)
            replays = metric(c, "sherd_txn_replays_total")
            query(other, "UPDATE t SET v = 2 WHERE id = 1")
            query(other, "SELECT pg_advisory_unlock(1)")
            await_that(lambda: metric(c, "sherd_txn_replays_total") > replays, "the first replay", 120)
            await_that(lambda: query(other, blockers) != [([],)], "the second commit waits", 120)
            c.kill(2)
            query(other, "BEGIN; INSERT INTO t VALUES (9000, 0); ROLLBACK")
        finally:
            query(other, "SELECT pg_advisory_unlock_all()")
        copied.result(120)
    check(query(other, "SELECT count(*) FROM t WHERE id >= 9000"), [(2,)], "rows")


def main():
    with Cluster(1) as c:
        query(c.connect(), "ALTER SYSTEM SET sherd.reserve_reads = off")  # Writers would wait instead of causing a replay.
        for test in (same_results, other_results, switched_off, savepoints, told_in_reports, told_by_constraints, gives_way, sequences,
                     own_effects, copies, portals, bound_portals, flushed_portals, procedure_without_sync, portals_without_a_plan,
                     cursors, locking_cursors, locked_rows, over_grpc, moved_elsewhere):
            test(c)
            print(f"{test.__name__}: ok", flush=True)
    for test in (leader_lost, snapshot_kept, leader_lost_in_copy):
        test()
        print(f"{test.__name__}: ok", flush=True)


if __name__ == "__main__":
    sys.exit(main())
