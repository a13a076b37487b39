#!/usr/bin/python3
"""What one client can do to a server, and that the others do not notice: statements beyond the memory, defects in the
server's own code, more connections than there are descriptors, SIGHUP."""
import concurrent.futures
import contextlib
import os
import pathlib
import resource
import signal
import socket
import struct
import subprocess
import sys
import threading

import grpc
import psycopg2

from cluster import BIN
from grpc_upload import upload_all_but_the_end
from server import Server, await_that, expect, run_cases
from wire import Lost, Wire, fields

MEMORY = {"node.memory_mb": 420, "sql.session_memory_mb": 48, "storage.cache_mb": 8, "storage.write_buffer_mb": 4}
NO_FILES = {**MEMORY, "sql.session_temp_mb": 0}


def run(conn, sql):
    with conn.cursor() as cur:
        cur.execute(sql)
        return cur.fetchall() if cur.description else cur.rowcount


def sqlstate(conn, sql):
    try:
        run(conn, sql)
    except psycopg2.Error as e:
        return e.pgcode
    return "00000"


def statements_beyond_the_memory():
    with Server(values=MEMORY).start() as s:
        conn, other = s.connect(), s.connect()
        run(conn, "CREATE TABLE t (id int PRIMARY KEY, a int, b text)")
        run(conn, "CREATE INDEX ON t (a)")
        run(conn, "CREATE INDEX ON t (b, a)")
        run(conn, "INSERT INTO t SELECT i, i, repeat('x', 30) FROM generate_series(1, 60000) i")
        run(conn, "CREATE TABLE c (id int PRIMARY KEY, a int, b text)")
        large = {
            "recursion": "WITH RECURSIVE r (i) AS (SELECT generate_series(1, 2000000) UNION TABLE r) SELECT max(i) FROM r",
            "update": "UPDATE t SET a = a + 1 RETURNING repeat(b, 90)",
            "insert select": "INSERT INTO c SELECT t.id + 100000 * i, t.a, t.b FROM t, generate_series(1, 9) i "
                             "RETURNING repeat(b, 90)",
            "on conflict": "INSERT INTO t SELECT i, i, 'y' FROM generate_series(1, 500000) i ON CONFLICT DO NOTHING "
                           "RETURNING repeat(b, 9000)",
            "update from": "UPDATE t SET b = repeat('y', 900) || c.b FROM t c WHERE c.id = t.id RETURNING repeat(t.b, 9)",
        }
        for name, sql in large.items():
            have = sqlstate(conn, sql)
            expect(have == "53200", f"{name}: {have}, not 53200")
            expect(run(other, "SELECT b FROM t WHERE id = 7") == [("x" * 30,)], f"the other session after {name}")
        expect(run(conn, "SELECT count(*), sum(a) FROM t") == [(60000, 60000 * 60001 // 2)], "the table has changed")


def many_sort_at_once():
    """Together they pass the node's memory: some are refused, small statements go on, and the memory comes back."""
    with Server(values=NO_FILES).start() as s:
        other, states = s.connect(), []

        def sort():
            conn = s.connect()
            states.append(sqlstate(conn, "SELECT max(x) FROM (SELECT repeat('x', 99) || i AS x "
                                         "FROM generate_series(1, 150000) i ORDER BY 1 OFFSET 1) q"))
            conn.close()

        threads = [threading.Thread(target=sort) for _ in range(40)]
        for t in threads:
            t.start()
        peak = 0
        while any(t.is_alive() for t in threads):
            expect(run(other, "SELECT 1") == [(1,)], "a small statement")
            peak = max(peak, rss_mb(s))
        expect(set(states) <= {"00000", "53200"} and len(states) == 40, f"the sorts ended with {set(states)}")
        if is_sanitized(s):
            return f"{states.count('53200')} of 40 were refused; a sanitizer keeps what is freed"
        expect(peak < 700, f"the server has used {peak} MB")
        await_that(lambda: rss_mb(s) < 200, "the memory goes back to the system", 60)
        return f"{states.count('53200')} of 40 were refused, {peak} MB at most"


def is_sanitized(s):
    with open(f"/proc/{s.process.pid}/maps") as f:
        return "san.so" in f.read()


def rss_mb(s):
    with open(f"/proc/{s.process.pid}/status") as f:
        return next(int(line.split()[1]) for line in f if line.startswith("RssAnon")) // 1024


def plant(s, text):
    """Sets failpoints of the running server, and waits until it has them."""
    log = os.path.join(s.dir, "log", "system.log")
    with open(log) as f:
        before = f.read().count("failpoints were read again")
    with open(s.environment["SHERD_FAILPOINT"][1:], "w") as f:
        f.write(text)
    s.process.send_signal(signal.SIGUSR1)
    await_that(lambda: open(log).read().count("failpoints were read again") > before, "the failpoints are read")


def with_failpoints():
    s = Server()
    path = os.path.join(s.dir, "failpoints")
    open(path, "w").close()
    s.environment["SHERD_FAILPOINT"] = "@" + path
    return s.start()


def a_defect_ends_its_session():
    layers = ("frontend.message", "session.statement", "analyze.query", "plan.query", "exec.open", "sql.batch")
    with with_failpoints() as s:
        other = s.connect()
        run(other, "CREATE TABLE t (id int PRIMARY KEY, v int)")
        run(other, "INSERT INTO t VALUES (1, 1)")
        run(other, "SELECT 1")
        for i, layer in enumerate(layers):
            conn = Wire(s.ports["sql"])
            conn.query(f"BEGIN; UPDATE t SET v = 1000 + {i} WHERE id = 1")  # it holds the row's lock
            plant(s, f"{layer}=fail:1")
            conn.send((b"Q", f"SELECT v, 'secret', {i} FROM t WHERE v > {i}\0".encode()))
            kind, body = conn.message()
            while kind in b"TD":
                kind, body = conn.message()
            expect(kind == b"E" and fields(body)["C"] == "XX000", f"{layer}: {kind} {body}, not XX000")
            try:
                expect(False, f"{layer}: the session goes on with {conn.message()}")
            except Lost:
                pass
            expect(s.is_up(), f"{layer}: the server has ended")
            plant(s, "")
            run(other, "SET lock_timeout = '10s'")
            expect(run(other, "UPDATE t SET v = v + 1 WHERE id = 1") == 1, f"{layer}: the lock is still held")
            expect(run(other, "SELECT v FROM t") == [(i + 2,)], f"{layer}: the transaction was not rolled back")
        expect(s.metric("sherd_sessions_lost_total") == len(layers), "the metric")
        expect(s.metric("sherd_txn_open") == 0, "a transaction is still open")
        with open(os.path.join(s.dir, "log", "error.log")) as f:
            log = f.read()
        expect("planted by a test" in log and "its statement: SELECT v, $1, $2 FROM t" in log, log[-2000:])
        expect("secret" not in log, "the log has the client's data")
        plant(s, "exec.open=fail:1")
        have = subprocess.run([os.path.join(BIN, "sherd"), "sql", "-p", str(s.ports["grpc"]), "-c", "SELECT v FROM t"],
                              capture_output=True, text=True, timeout=60)
        expect(have.returncode != 0 and "internal error" in have.stderr, f"gRPC: {have}")
        plant(s, "")
        expect(s.is_up() and run(other, "SELECT count(*) FROM t") == [(1,)], "the server after a defect by gRPC")
        # Where all share the state, the process still ends.
        plant(s, "coordinator.commit=fail:1")
        try:
            run(other, "INSERT INTO t VALUES (2, 2)")
        except psycopg2.Error:
            pass
        expect(s.wait_end() != 0, "the coordinator's defect was survived")


def a_defect_in_a_shared_cache_ends_the_process():
    with with_failpoints() as s:
        conn = s.connect()
        run(conn, "CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'BEGIN LOOP RETURN 1; END LOOP; END'")
        plant(s, "plpgsql.cache=fail:1")
        try:
            expect(False, f"the call has returned {run(conn, 'SELECT f()')}")
        except psycopg2.Error:
            expect(s.wait_end() != 0, "the exit code")


def idle_connections_leave_the_stores_their_files():
    s = Server(values={"sql.connections_max": 2000})
    s.prefix = ["prlimit", "--nofile=1024:1024"]
    with s.start():
        run(s.connect(), "CREATE TABLE t (id int PRIMARY KEY, v text)")
        kept, refused = [], 0
        for _ in range(1000):
            c = socket.create_connection(("127.0.0.1", s.ports["sql"]), timeout=20)
            body = struct.pack("!i", 196608) + b"user\0sherd\0database\0sherd\0\0"
            try:
                c.sendall(struct.pack("!i", len(body) + 4) + body)
                answer = c.recv(100)
            except ConnectionError:
                answer = b""
            if answer.startswith(b"R"):
                kept.append(c)
            else:
                refused += 1
                expect(b"53300" in answer or answer == b"", f"refused with {answer}")
        expect(len(kept) > 600 and refused > 100, f"{len(kept)} connections, {refused} were refused")
        kept.pop().close()
        conn = await_that(lambda: try_connect(s), "a place is free again")
        for i in range(20):
            run(conn, f"INSERT INTO t SELECT i, repeat('x', 1000) FROM generate_series({i}000, {i}999) i")
        expect(run(conn, "SELECT count(*) FROM t") == [(20000,)], "the rows")
        expect(s.is_up(), "the server has ended")
        for c in kept:
            c.close()


def connections_to_grpc_leave_room_for_logins():
    """Every second one begins to speak HTTP/2, after which no timeout ends it. They come in a burst, and then one by one."""
    preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + b"\0\0\0\4\0\0\0\0\0"
    s = Server()
    s.prefix = ["prlimit", "--nofile=1024:1024"]
    with s.start(), contextlib.ExitStack() as stack:
        for i in range(1, 3001):
            c = stack.enter_context(socket.create_connection(("127.0.0.1", s.ports["grpc"]), timeout=20))
            with contextlib.suppress(ConnectionError):  # It was refused.
                c.sendall(preface * (i % 2))
                if i > 1000:
                    c.recv(1)
            if i % 1000 == 0:
                expect(run(s.connect(), "SELECT 1") == [(1,)], "a login")
        status = [os.path.join(BIN, "sherd"), "status", "--check", "-h", "127.0.0.1", "-p", str(s.ports["grpc"])]
        await_that(lambda: subprocess.run(status, capture_output=True, timeout=60).returncode == 0, "the gRPC port answers", 5)


def all_ports_share_the_descriptors():
    """Sessions fill the budget, and then idle connections come to every other port."""
    s = Server(values={"sql.connections_max": 2000})
    s.prefix = ["prlimit", "--nofile=400:400"]
    with s.start(), contextlib.ExitStack() as stack:
        conn = s.connect()
        with contextlib.suppress(RuntimeError, Lost, ConnectionError):
            for _ in range(400):
                stack.callback(Wire(s.ports["sql"]).close)
        for port in ("http", "raft", "grpc", "sql"):
            for _ in range(200):
                stack.enter_context(socket.create_connection(("127.0.0.1", s.ports[port]), timeout=20))
            run(conn, f"CREATE TABLE t_{port} AS SELECT 1")
            if port == "http":
                await_that(lambda: answers_probes(s), "a probe gets through")
        used = len(os.listdir(f"/proc/{s.process.pid}/fd"))
        expect(used <= 400 - 400 // 5, f"{used} descriptors are open")


def answers_probes(s):
    with contextlib.suppress(OSError):
        return s.metric("sherd_pg_connections") > 0


def a_node_waits_for_descriptors():
    """The mirror's sync, a new log and a flush each need a file, and clients arrive at every port meanwhile."""
    with Server(values={"storage.write_buffer_mb": 1}).start() as s, contextlib.ExitStack() as stack:
        w = Wire(s.ports["sql"], timeout=60)
        w.rows("CREATE TABLE t (id int PRIMARY KEY, v text)")
        usual = resource.prlimit(s.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(s.process.pid, resource.RLIMIT_NOFILE, (8, usual[1]))
        clients = {port: stack.enter_context(socket.create_connection(("127.0.0.1", s.ports[port]), timeout=20))
                   for port in ("sql", "http", "raft", "grpc")}
        for i in range(4):
            w.send((b"Q", f"INSERT INTO t SELECT i, repeat('x', 1000) FROM generate_series({i}000, {i}999) i\0".encode()))
        log = pathlib.Path(s.dir, "log", "error.log")
        await_that(lambda: "the node waits" in log.read_text() or not s.is_up(), "the node misses a descriptor")
        expect(s.is_up(), log.read_text())
        resource.prlimit(s.process.pid, resource.RLIMIT_NOFILE, usual)
        expect(clients["grpc"].recv(1), "the gRPC port has not accepted the client that waited")
        expect(all(w.until(b"Z")[0][0] == b"C" for _ in range(4)), "an INSERT has failed")
        expect(run(s.connect(), "SELECT count(*) FROM t") == [(4000,)] and answers_probes(s), "the rows, and a probe")
        expect("damage" not in log.read_text(), log.read_text())


def slow_uploads_count_against_the_memory():
    """Messages of every kind lack their last bytes. They neither fill the node nor keep others out."""
    value = b"x" * 15_000_000
    kinds = [(b"Q", b"SELECT 1 --" + value + b"\0"), (b"P", b"\0SELECT 1 --" + value + b"\0\0\0"), (b"B", value), (b"F", value),
             (b"d", value), (b"Q", b"SELECT 1 --" + value[:900_000] + b"\0")]
    with Server(values={"node.memory_mb": 256}).start() as s:
        other, uploads = s.connect(), []
        run(other, "CREATE TABLE t (v text)")
        for kind, body in kinds * 5:
            w = Wire(s.ports["sql"], timeout=60)
            if kind == b"d":
                w.send((b"Q", b"COPY t FROM STDIN\0"))
                w.until(b"G")
            w.s.sendall(kind + struct.pack("!i", len(body) + 4) + body[:-10])
            uploads.append((w, kind, body[-10:]))
        expect(rss_mb(s) < 220 or is_sanitized(s), f"{rss_mb(s)} MB are resident")
        expect(run(other, "SELECT 1") == [(1,)], "a small statement")
        await_that(lambda: sqlstate(other, "SELECT 1 --" + "x" * 2_000_000) == "00000", "the slow senders have made room")
        refused = []
        for w, kind, rest in uploads[6:]:
            w.s.sendall(rest)
            w.send(*{b"P": [(b"S", b"")], b"B": [(b"S", b"")], b"d": [(b"c", b"")]}.get(kind, []))
            refused += [kind for k, body in w.until(b"Z") if k == b"E" and fields(body)["C"] == "53200"]
            expect(len(w.rows("SELECT 1")) == 1, "the session goes on")
        expect(set(refused) == {kind for kind, _ in kinds}, f"53200 came for {refused}")


def uploads_to_grpc_count_against_the_memory():
    with Server(values={"node.memory_mb": 256}).start() as s, concurrent.futures.ThreadPoolExecutor(20) as pool, \
            grpc.insecure_channel(f"127.0.0.1:{s.ports['grpc']}") as channel:
        execute = channel.unary_stream("/sherd.v1.Sql/Execute")

        def request(sql, padding):
            """An ExecuteRequest. No statement has the field of the padding."""
            return b"\x12" + bytes([len(sql)]) + sql + (b"\xfa\x7f" + b"\x80\x80\x80\x01" + bytes(1 << 21)) * padding

        def used_mb():
            return s.metric("sherd_memory_used_bytes") / (1 << 20)

        uploads = [pool.submit(upload_all_but_the_end, s.ports["grpc"], "/sherd.v1.Sql/Execute", 15_000_000) for _ in range(20)]
        for upload in concurrent.futures.as_completed(uploads):
            expect(list(execute(request(b"SELECT 1", 0), timeout=60)), "a small statement")
        expect(list(execute(request(b"SELECT 1", 1), timeout=60)), "a large statement")
        await_that(lambda: used_mb() < 256, "the slow senders have made room")
        for upload in uploads:
            upload.result().close()
        # Whole messages count for as long as their statements run.
        calls = [execute(request(b"SELECT pg_sleep(60)", 7), timeout=60) for _ in range(6)]
        refused = await_that(lambda: next((c for c in calls if c.done()), None), "a message is refused")
        expect(b"53200" in dict(refused.trailing_metadata()).get("grpc-status-details-bin", b""), refused.details())


def try_connect(s):
    try:
        return s.connect()
    except psycopg2.OperationalError:
        return None


def hangup_reads_the_configuration_again():
    with Server(values={"sql.connections_max": 5, "sql.superuser_reserved_connections": 1}).start() as s:
        conns = [s.connect() for _ in range(5)]
        expect(try_connect(s) is None, "a sixth connection")
        s.values["sql.connections_max"] = 6
        s.values["storage.cache_mb"] = 9
        s.config()
        s.process.send_signal(signal.SIGHUP)
        conns.append(await_that(lambda: try_connect(s), "the new limit holds"))
        with open(os.path.join(s.dir, "log", "system.log")) as f:
            log = f.read()
        expect("storage.cache_mb has changed" in log, log[-1000:])
        with open(os.path.join(s.dir, "sherd.yaml"), "a") as f:
            f.write("nonsense: 1\n")
        s.process.send_signal(signal.SIGHUP)
        await_that(lambda: "the old configuration stays" in open(os.path.join(s.dir, "log", "error.log")).read(),
                   "the log says that the file is bad")
        expect(run(conns[0], "SELECT 1") == [(1,)], "a session after SIGHUP")


def main():
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(4096, hard), hard))
    return run_cases([(f.__name__, f) for f in (
        statements_beyond_the_memory, many_sort_at_once, a_defect_ends_its_session, a_defect_in_a_shared_cache_ends_the_process,
        idle_connections_leave_the_stores_their_files, connections_to_grpc_leave_room_for_logins, hangup_reads_the_configuration_again,
        all_ports_share_the_descriptors, a_node_waits_for_descriptors, slow_uploads_count_against_the_memory,
        uploads_to_grpc_count_against_the_memory)
        if len(sys.argv) < 2 or f.__name__ in sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())
