#!/usr/bin/python3
"""psycopg 3 against sherd: test_psycopg3.py HOST PORT. Server-side binding, binary values, COPY row by row, pipelines, cursors."""
import datetime
import decimal
import struct
import sys
import uuid

import psycopg

WHERE = {"host": sys.argv[1], "port": int(sys.argv[2]), "user": "sherd", "dbname": "sherd", "autocommit": True}
ROW = ("x", [1, None, 3], ["a", "b,c", None], decimal.Decimal("12.5"), datetime.date(2020, 1, 2), uuid.UUID(int=5), b"\x00\xff", 1.5,
       datetime.timedelta(days=1, seconds=5), datetime.time(1, 2, 3), True,
       datetime.datetime(2020, 1, 2, 3, 4, 5, tzinfo=datetime.timezone.utc))


def values_come_back_as_they_went(c):
    c.execute("CREATE TABLE v (t text, a int[], ta text[], n numeric, d date, u uuid, b bytea, f float8, i interval, tm time, bo bool, ts timestamptz)")
    for form in ("%s", "%b", "%t"):
        c.execute(f"INSERT INTO v VALUES ({', '.join([form] * len(ROW))})", ROW)
    for binary in (False, True):
        assert c.execute("SELECT * FROM v", binary=binary).fetchall() == [ROW] * 3
    c.execute("CREATE DOMAIN score AS int")
    for element, wanted in ("score", b"{7}"), ("int", b"{7}"), ("date", None):  # The header of a binary array names its element type.
        header = c.execute(f"SELECT '{element}'::regtype::oid").fetchone()[0]
        r = c.pgconn.exec_params(b"SELECT $1::score[]", [struct.pack("!7I", 1, 0, header, 1, 1, 4, 7)], None, [1])
        assert (r.get_value(0, 0) if r.ntuples else None) == wanted, r.error_message


def arrays_of_domains_name_the_domain(c: psycopg.Connection) -> None:
    def header(element: int, count: int = 1) -> bytes:
        return struct.pack("!5I", 1, 0, element, count, 1)

    def sent(sql: str) -> tuple[int, bytes]:
        r = c.pgconn.exec_params(sql.encode(), [], None, None, 1)
        return r.ftype(0), bytes(r.get_value(0, 0))

    score, scores = c.execute("SELECT 'score'::regtype::oid, 'score[]'::regtype::oid").fetchone()
    seven = struct.pack("!2I", 4, 7)
    c.execute("CREATE TEMPORARY TABLE game AS SELECT '{7}'::score[] AS s")
    assert sent("SELECT s FROM game") == (scores, header(score) + seven)
    assert sent("UPDATE game SET s = s RETURNING s") == (scores, header(score) + seven)
    assert sent("SELECT '{}'::score[]") == (scores, struct.pack("!3I", 0, 0, score))
    assert sent("SELECT array_fill(7, '{300000}')::score[]") == (scores, header(score, 300000) + seven * 300000)
    assert sent("SELECT game FROM game")[1] == struct.pack("!3I", 1, scores, 28) + header(score) + seven
    with c.cursor() as cursor, cursor.copy("COPY game TO STDOUT (FORMAT binary)") as copy:
        assert header(score) + seven in b"".join(copy)
    with c.transaction():
        c.execute("DECLARE played BINARY CURSOR FOR TABLE game")
        assert c.pgconn.exec_(b"FETCH played").get_value(0, 0) == header(score) + seven
    other_server = struct.pack("!3I", 1, 99999, 28) + header(99998) + seven
    assert c.pgconn.exec_params(b"SELECT $1::game", [other_server], None, [1]).get_value(0, 0) == b"({7})"
    c.pgconn.prepare(b"scores", b"TABLE game")
    c.execute("ALTER TABLE game ALTER s TYPE int[]")
    assert b"must not change result type" in c.pgconn.exec_prepared(b"scores", []).error_message


def a_refused_copy_does_not_begin(c: psycopg.Connection) -> None:
    c.execute("CREATE TEMPORARY TABLE parted (a int, b int GENERATED ALWAYS AS (a) STORED) PARTITION BY LIST (a)")
    for sql, state in (("COPY parted TO STDOUT", b"42809"), ("COPY parted (b) FROM STDIN", b"42P10"),
                       ("COPY v TO STDOUT (ENCODING 'none')", b"22023"), ("SET LOCAL ROLE pg_monitor; COPY v TO STDOUT", b"42501"),
                       ("SET TRANSACTION READ ONLY; COPY v FROM STDIN", b"25006")):
        assert c.pgconn.exec_(sql.encode()).error_field(ord("C")) == state, sql


def copies_pass_row_by_row(c):
    c.execute("CREATE TABLE p (id int PRIMARY KEY, t text, a int[])")
    rows = [(i, f"line {i}\t\n\\", [i]) for i in range(1000)]
    with c.cursor() as cursor, cursor.copy("COPY p FROM STDIN") as copy:
        for row in rows[:500]:
            copy.write_row(row)
    with c.cursor() as cursor, cursor.copy("COPY p FROM STDIN (FORMAT binary)") as copy:
        copy.set_types(["int4", "text", "int4[]"])
        for row in rows[500:]:
            copy.write_row(row)
    for options in ("FORMAT text", "FORMAT binary"):
        with c.cursor() as cursor, cursor.copy(f"COPY (SELECT * FROM p ORDER BY id) TO STDOUT ({options})") as copy:
            copy.set_types(["int4", "text", "int4[]"])
            assert list(copy.rows()) == rows, options


def a_copy_that_the_client_gives_up_says_so(c):
    try:
        with c.cursor() as cursor, cursor.copy("COPY p FROM STDIN") as copy:
            copy.write_row((7777, "x", None))
            raise ValueError("changed my mind")
    except psycopg.errors.QueryCanceled as e:
        assert "COPY from stdin failed: error from Python: ValueError - changed my mind" in str(e), e
        assert e.diag.context == "COPY p, line 2", e.diag.context
    except ValueError:  # Newer releases of the driver keep the server's error to themselves.
        assert tuple(map(int, psycopg.__version__.split(".")[:2])) >= (3, 2), psycopg.__version__
    assert c.execute("SELECT count(*) FROM p WHERE id = 7777").fetchone() == (0,)


def cursors_on_the_server_take_parameters(c):
    with c.transaction(), c.cursor("few") as cursor:
        cursor.itersize = 7
        cursor.execute("SELECT id FROM p WHERE id >= %s ORDER BY id", (900,))
        assert [row[0] for row in cursor] == list(range(900, 1000))


def pipelines_answer_in_order(c):
    with c.pipeline():
        cursors = [c.execute("SELECT %s::int", (i,)) for i in range(50)]
    assert [cursor.fetchone()[0] for cursor in cursors] == list(range(50))


def many_rows_are_inserted_and_returned(c):
    with c.cursor() as cursor:
        cursor.executemany("INSERT INTO p (id) VALUES (%s) RETURNING id", [(i,) for i in range(2000, 2020)], returning=True)
        found = [cursor.fetchone()[0]]
        while cursor.nextset():
            found.append(cursor.fetchone()[0])
    assert found == list(range(2000, 2020))


def blocks_nest(c):
    with c.transaction():
        try:
            with c.transaction():
                c.execute("SELECT 1 / 0")
        except psycopg.errors.DivisionByZero:
            pass
        assert c.execute("SELECT 1").fetchone() == (1,)


with psycopg.connect(**WHERE) as connection:
    connection.execute("DROP TABLE IF EXISTS v, p")
    for test in (values_come_back_as_they_went, arrays_of_domains_name_the_domain, a_refused_copy_does_not_begin,
                 copies_pass_row_by_row, a_copy_that_the_client_gives_up_says_so,
                 cursors_on_the_server_take_parameters, pipelines_answer_in_order, many_rows_are_inserted_and_returned, blocks_nest):
        test(connection)
        print("ok", test.__name__)
