"""Large objects: their functions beside PostgreSQL, what the server runs again, clients, and the ways in and out of a database."""
import io
import os
import pathlib
import random
import signal
import struct
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from postgres import PG, Postgres, report_difference
from server import Server, await_that, expect, expect_text, run_cases
from wire import Wire, fields

READ, WRITE = 0x40000, 0x20000


def one(conn, sql, args=None):
    value = query(conn, sql, args)[0][0]
    return bytes(value) if isinstance(value, memoryview) else value


def same(have, want):
    expect(have == want, f"{have!r:.300}, not {want!r:.300}")


def refused(conn, sql, state, *parts):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        same(e.pgcode, state)
        expect_text(e.pgerror, *parts)
    else:
        expect(False, f"{sql} was accepted")


def tool(name, port, *args):
    r = subprocess.run([f"{PG}/{name}", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", *args], capture_output=True, text=True, timeout=120)
    expect(r.returncode == 0 and not r.stderr, f"{name}: {r.stderr}")
    return r.stdout


def new_database(c, name):
    query(c.connect(), f"CREATE DATABASE {name}")
    return [c.connect(node, name) for node in (1, 2, 3)]


def beside_postgres(c):
    def told(wire, sql):
        return [(kind, fields(body)["C"], fields(body)["M"]) if kind in b"EN" else (kind, body) for kind, body in wire.query(sql) if kind in b"ENDCZ"]

    lines = [x for x in pathlib.Path(__file__).with_name("large_objects.sql").read_text().splitlines() if not x.startswith("--")]
    with Postgres() as pg:
        ours, theirs = Wire(c.sql_port(2)), Wire(pg.port)
        answers = [(sql, told(ours, sql), told(theirs, sql)) for sql in lines]
    wrong = sum(report_difference(f"{sql}\n  have {have}\n  want {want}", have) for sql, have, want in answers if have != want)
    expect(not wrong, f"{wrong} lines differ")
    return f"{len(lines)} lines"


def refusals(c):
    conn = c.connect()
    refused(conn, "SELECT lo_import('f')", "0A000", "\\lo_import")
    refused(conn, "SELECT lo_export(11, 'f')", "0A000", "\\lo_export")
    refused(conn, "CREATE TABLE by_default (o oid DEFAULT lo_create(0))", "0A000", "lo_create()", "a default")
    refused(conn, "CREATE DOMAIN filled AS oid CHECK (lo_get(VALUE) <> '')", "0A000", "lo_get()")
    refused(conn, "PREPARE p (oid) AS SELECT $1; EXECUTE p (lo_create(0))", "0A000", "EXECUTE")
    refused(conn, "SET TRANSACTION READ ONLY; SELECT lo_create(0)", "25006", "lo_create()")


def as_a_file(c):
    """Random writes, reads and truncations by libpq's calls, beside a bytearray."""
    conn, rng, model = c.connect(3, autocommit=False), random.Random(1), bytearray()
    lo = conn.lobject(0, "rwb")
    for _ in range(120):
        at, size = rng.choice([rng.randrange(12000), 2048 * rng.randrange(6)]), rng.choice([rng.randrange(1, 5000), 2048])
        lo.seek(at)
        what = rng.randrange(5)
        if what == 0:
            lo.truncate(at)
            model = model[:at].ljust(at, b"\0")
        elif what <= 2:
            data = rng.randbytes(size)
            lo.write(data)
            model = model.ljust(at, b"\0")
            model[at:at + size] = data
        else:
            same(lo.read(size), model[at:at + size])
        same(lo.seek(0, 2), len(model))
    conn.commit()
    same(one(c.connect(1), "SELECT lo_get(%s)", (lo.oid,)), model)


def first_ones_at_once(c):
    """The tables are made once, whichever routers want them."""
    conns, oids = new_database(c, "race"), []
    threads = [threading.Thread(target=lambda x=x: oids.append(one(x, "SELECT lo_from_bytea(0, 'x')"))) for x in conns]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    for conn in conns:
        same([r[0] for r in query(conn, "SELECT oid FROM pg_largeobject_metadata ORDER BY 1")], sorted(oids))
    same(len(oids), 3)


def run_again(c):
    """After a conflict nothing is written twice, and no descriptor has moved twice."""
    a, b, look = new_database(c, "again")
    query(a, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0); SELECT lo_create(1), lo_create(2)")
    for level in ("READ COMMITTED", "SERIALIZABLE"):  # the statement: it waits for object 2 when it has done its part on 1
        query(a, f"BEGIN ISOLATION LEVEL {level}; SELECT lo_truncate(lo_open(1, {WRITE}), 0)")
        query(b, "BEGIN; SELECT lo_put(2, 0, 'bb')")
        got = []
        waiter = threading.Thread(target=lambda: got.extend(query(a, f"SELECT lowrite(0, 'once'), lo_open(1, {READ}), lo_put(2, 1, 'a')")))
        waiter.start()
        await_that(lambda: one(look, "SELECT count(*) FROM sherd_lock_waits") > 0, "it waits")
        query(b, "COMMIT")
        waiter.join()
        same(got, [(4, 1, "")])
        same(one(a, "SELECT lo_tell(0)"), 4)
        query(a, "COMMIT")
        same((one(look, "SELECT lo_get(1)"), one(look, "SELECT lo_get(2)")), (b"once", b"ba"))

    a.autocommit = False  # the transaction: its snapshot cannot move
    query(a, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
    lo = a.lobject(0, "wb")
    lo.write(b"one ")
    query(a, f"SAVEPOINT s; SELECT lo_open(1, {READ})")
    lo.write(b"lost")
    query(a, "ROLLBACK TO s")
    query(b, "UPDATE t SET v = v + 1")
    query(a, "UPDATE t SET v = v + 1")
    lo.write(b"two")
    same(one(a, f"SELECT lo_open(1, {READ})"), 1)
    a.commit()
    same(one(look, "SELECT v FROM t"), 2)
    same(one(look, "SELECT lo_get(%s)", (lo.oid,)), b"one \0\0\0\0two")
    same(one(look, "SELECT count(*) FROM pg_largeobject_metadata"), 3)


def read_committed(c):
    """A reader keeps the object as it was opened; who waits to unlink it misses no page."""
    a, b, look = new_database(c, "committed")
    query(a, "SELECT lo_from_bytea(1, 'old old')")
    query(a, f"BEGIN ISOLATION LEVEL READ COMMITTED; SELECT loread(lo_open(1, {READ}), 4)")
    query(b, "SELECT lo_put(1, 0, 'new new')")
    same((one(a, "SELECT loread(0, 9)"), one(a, "SELECT lo_get(1)")), (b"old", b"new new"))
    query(b, "BEGIN; SELECT lo_put(1, 90000, 'far')")
    waiter = threading.Thread(target=query, args=(a, "SELECT lo_unlink(1); COMMIT"))
    waiter.start()
    await_that(lambda: one(look, "SELECT count(*) FROM sherd_lock_waits") > 0, "it waits")
    query(b, "COMMIT")
    waiter.join()
    same(one(look, "SELECT count(*) FROM pg_largeobject"), 0)


def beside_drop_role(c):
    """No object names a role that is gone, whichever of the two transactions begins or commits first."""
    user, dropper, look = new_database(c, "roles")
    query(user, "SELECT lo_create(1), lo_create(2); CREATE ROLE former; ALTER LARGE OBJECT 2 OWNER TO former; CREATE ROLE idle")
    for use in ("SET LOCAL ROLE r; SELECT lo_create(0)", "ALTER LARGE OBJECT 1 OWNER TO r", "GRANT SELECT ON LARGE OBJECT 1 TO r",
                "REASSIGN OWNED BY former TO r"):
        query(look, "CREATE ROLE r")
        query(user, f"BEGIN; {use}")
        refused(dropper, "SET lock_timeout = 50; DROP ROLE r", "55P03")
        query(dropper, "BEGIN; DROP ROLE idle; ROLLBACK")
        query(user, "ROLLBACK")

        query(dropper, "BEGIN; DROP ROLE r")
        query(user, f"BEGIN; {use}")
        refused(dropper, "COMMIT", "40001")

        query(dropper, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM pg_largeobject_metadata")
        with ThreadPoolExecutor() as pool:
            dropping = pool.submit(refused, dropper, "DROP ROLE r", "2BP01", "large object")
            try:
                await_that(lambda: query(look, "SELECT 1 FROM pg_stat_activity WHERE query = 'DROP ROLE r' AND wait_event_type = 'Lock'"),
                           "DROP ROLE waits")
            finally:
                query(user, "COMMIT")
            dropping.result()
        query(dropper, "ROLLBACK")
        query(look, "REASSIGN OWNED BY r TO sherd; DROP OWNED BY r; ALTER ROLE r RENAME TO q; DROP ROLE q")
    query(user, "BEGIN; CREATE ROLE r; SET LOCAL ROLE r; SELECT lo_create(3); COMMIT")
    query(user, "BEGIN; ALTER ROLE r RENAME TO q; GRANT SELECT ON LARGE OBJECT 1 TO q; COMMIT")
    query(user, "BEGIN; GRANT UPDATE ON LARGE OBJECT 2 TO q; DROP OWNED BY q; DROP ROLE q; COMMIT")


def drop_role_beside_a_paused_node(c):
    dropper, _, user = new_database(c, "paused")
    query(dropper, "CREATE ROLE missed; SELECT lo_create(1)")
    query(user, "BEGIN; SET LOCAL ROLE missed; SELECT lo_create(2)")
    os.kill(c.pid(3), signal.SIGSTOP)
    try:
        query(dropper, "DROP ROLE missed")
    finally:
        os.kill(c.pid(3), signal.SIGCONT)
    refused(user, "COMMIT", "40001")
    same(query(dropper, "SELECT oid FROM pg_largeobject_metadata"), [(1,)])


def function_calls(c):
    """The message by hand: formats, NULL, and what is wrong with it."""
    wire = Wire(c.port)

    def call(oid, *args, formats=(), result=0, tail=b""):
        body = struct.pack(f">IH{len(formats)}HH", oid, len(formats), *formats, len(args))
        body += b"".join(struct.pack(">i", -1) if x is None else struct.pack(">i", len(x)) + x for x in args)
        wire.send((b"F", body + struct.pack(">H", result) + tail))
        (kind, body), (_, state) = wire.until(b"Z")
        return (body[4:] if body[:4] != b"\xff" * 4 else None) if kind == b"V" else fields(body)["C"] + state.decode()

    int4pl, upper, array_length, count = 177, 871, 2176, 2803
    same(call(int4pl, b"2", b"3"), b"5")
    same(call(int4pl, b"2", struct.pack(">i", 3), formats=(0, 1), result=1), struct.pack(">i", 5))
    same(call(upper, None), None)
    same(call(9), "42883I")
    same(call(int4pl, b"2"), "08P01I")
    same(call(int4pl, b"2", b"3", formats=(0, 0, 0)), "08P01I")
    same(call(int4pl, b"2", b"3", tail=b"x"), "08P01I")
    same(call(int4pl, b"2", b"3", result=2), "22023I")
    same(call(int4pl, b"2", b"x"), "22P02I")
    same(call(array_length, b"{1}", b"1"), "0A000I")
    same(call(count), "0A000I")
    wire.rows("BEGIN")
    same(call(int4pl, b"2147483647", b"1"), "22003E")
    same(call(int4pl, b"2", b"3"), "25P02E")


CONTENTS = """SELECT oid, lomowner::regrole::text, lomacl::text, obj_description(oid, 'pg_largeobject'), md5(lo_get(oid))
              FROM pg_largeobject_metadata ORDER BY 1"""


def fill(conn, role):
    query(conn, f"""CREATE ROLE {role}; SELECT lo_from_bytea(7, 'seven'), lo_create(8); ALTER LARGE OBJECT 7 OWNER TO {role};
                    GRANT SELECT ON LARGE OBJECT 7 TO PUBLIC; GRANT UPDATE ON LARGE OBJECT 8 TO {role}; COMMENT ON LARGE OBJECT 8 IS 'eight'""")


def tools(c):
    conn = new_database(c, "files")[0]
    fill(conn, "keeper")
    with tempfile.TemporaryDirectory() as folder:
        data = random.Random(2).randbytes(1_300_000)  # more than a workspace keeps in memory
        pathlib.Path(folder, "in").write_bytes(data)
        oid = tool("psql", c.port, "-X", "files", "-c", f"\\lo_import {folder}/in 'a file'").split()[1]
        tool("psql", c.sql_port(2), "-X", "files", "-c", f"\\lo_export {oid} {folder}/out")
        expect(pathlib.Path(folder, "out").read_bytes() == data, "the exported file differs")
        expect_text(tool("psql", c.port, "-XAt", "files", "-c", "\\lo_list+"), f"{oid}|sherd||a file", "7|keeper|keeper=rw/keeper")
        out = io.StringIO()
        conn.cursor().copy_expert("COPY (SELECT lo_get(7), lo_create(9)) TO STDOUT", out)
        same(out.getvalue(), "\\\\x736576656e\t9\n")
        tool("pg_dump", c.port, "-Fc", "-f", f"{folder}/dump", "files")
        copy = new_database(c, "dumped")[1]
        tool("pg_restore", c.port, "-d", "dumped", f"{folder}/dump")
        same(query(copy, CONTENTS), query(conn, CONTENTS))


def with_their_database(_):
    with tempfile.TemporaryDirectory() as folder, Server(values={"backup.directories": f"[{folder}]"}) as s:
        admin = s.start().connect()
        query(admin, "CREATE DATABASE shop")
        conn = s.connect("shop")
        fill(conn, "clerk")
        want = query(conn, CONTENTS)
        conn.close()
        refused(admin, "DROP ROLE clerk", "2BP01", "owner of large object 7 in database shop", "privileges for large object 8")
        query(admin, f"BACKUP DATABASE shop TO 'file://{folder}/b'")
        query(admin, "CREATE DATABASE twin TEMPLATE shop")
        same(query(s.connect("twin"), CONTENTS), want)
        query(admin, "DROP DATABASE twin (FORCE)")
        query(admin, "DROP DATABASE shop")
        query(admin, "DROP ROLE clerk")
        query(admin, "CREATE ROLE clerk")  # under another oid
        query(admin, f"RESTORE DATABASE shop FROM 'file://{folder}/b' WITH (roles = 'by_name')")
        conn = s.connect("shop")
        same(query(conn, CONTENTS), want)
        same(one(conn, "SELECT lo_put(7, 0, 'S')"), "")
        query(admin, "ALTER ROLE clerk RENAME TO former")
        query(admin, f"RESTORE DATABASE shop AS other FROM 'file://{folder}/b' WITH (roles = 'by_name')")  # makes the missing role
        same(query(s.connect("other"), CONTENTS), want)
        s.stop()
        same(one(s.start().connect("shop"), "SELECT lo_get(7)"), b"Seven")


CASES = [beside_postgres, refusals, as_a_file, first_ones_at_once, run_again, read_committed, beside_drop_role, function_calls, tools,
         with_their_database, drop_role_beside_a_paused_node]

if __name__ == "__main__":
    with Cluster(3) as cluster:
        code = run_cases([(f.__name__, lambda f=f: f(cluster)) for f in CASES if f.__name__ in sys.argv[1:] or len(sys.argv) == 1])
    sys.exit(code)
