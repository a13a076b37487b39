#!/usr/bin/python3
"""What libsherd has beyond libpq, and the code of docs/using/sdk.md. test_sdk_calls.py compares the rest with libpq.

usage: test_sdk.py [--long] [CASE...]     (--long adds a session that is idle for 11 minutes, and one with a huge setting)
"""
import ctypes as C
import fcntl
import os
import re
import select
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import termios
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path

from cluster import Cluster, query
from interfaces.libraries import (LIBRARY, SANITIZER, Call, Failure, GetPassword, Pointer, Postgres, Sherd, must, options, pq, sdk,
                                  statements, threads_that_take_signals)
from operations.test_security import make_certs, revoke, sherd
from server import Server, await_that, run_cases

ROOT = Path(__file__).resolve().parents[3]
TCPI_BYTES_RECEIVED = 128  # an offset in struct tcp_info


def address(cluster, node=1):
    return f"127.0.0.1:{cluster.sql_port(node) + 1}"


def connect(cluster, node=1, **more):
    return Sherd(endpoints=address(cluster, node), **more)


def failure(function, *arguments, **more):
    try:
        function(*arguments, **more)
    except Failure as e:
        return e
    raise AssertionError(f"no failure with {arguments} {more}")


def terminate(admin, db):
    pid = db.value("SELECT pg_backend_pid()")
    admin.rows(f"SELECT pg_terminate_backend({pid})")


def the_manual_runs(cluster):
    page = (ROOT / "docs/using/sdk.md").read_text()
    program, *pieces = re.findall(r"```c\n(.*?)```", page, re.S)
    compile_line, output = re.search(r"\$ (cc .*)\n.*\n(.*\n)", page).groups()
    whole = "#include <poll.h>\n" + program.replace("sherd_disconnect(db);", "".join(pieces) + "sherd_disconnect(db);")
    lib = os.path.dirname(LIBRARY)
    sanitize = SANITIZER and ("-fsanitize=address" if "libasan" in SANITIZER else "-fsanitize=thread")
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "leaks").write_text("leak:libcares\n")  # c-ares never frees the host name.
        Path(folder, "sherd.pc").write_text("Name: sherd\nDescription:\nVersion: 0\n"
                                            f"Libs: {sanitize} -L{lib} -lsherd -Wl,-rpath,{lib}\n"
                                            f"Cflags: -I{ROOT}/client/include -Wall -Wextra -Werror\n")
        for source, expected in ((program, output), (whole, "/home: 2\norders: new\n")):
            Path(folder, "visits.c").write_text(source)
            got = subprocess.check_output(f"{compile_line} && ./visits sherd://{address(cluster)}", shell=True, cwd=folder, text=True,
                                          env={**os.environ, "PKG_CONFIG_PATH": folder, "LSAN_OPTIONS": f"suppressions={folder}/leaks"})
            assert got == expected, got
    with connect(cluster) as db:
        assert db.rows("TABLE visits ORDER BY 1") == [["/a", "0"], ["/b", "0"], ["/cart", "1"], ["/home", "2"]]


def urls(cluster):
    at = address(cluster)
    with Sherd(url=f"sherd://{at}/") as db:
        db.rows('CREATE ROLE "a@b" LOGIN')
    url = f"sherd://a%40b:p%2Fw@{at},{address(cluster, 2)}/sherd?application_name=x%26y&connect_timeout=30"
    for more, user in (({}, "a@b"), ({"user": "sherd"}, "sherd")):
        with Sherd(url=url, **more) as db:
            assert db.value("SELECT current_user") == user and sdk.setting(db.c, b"application_name") == b"x&y"
    for bad in (f"postgres://u:secret@{at}", f"sherd://u:secret/x@{at}", f"sherd://u:secret?x=@{at}", f"sherd://u:secret%@{at}",
                *(f"sherd://{at}{end}" for end in ("/%00", "?x", "?discovery=1", "?connect_timeout=soon", "?sslmode=require", "99"))):
        e = failure(Sherd, url=bad)
        assert e.sqlstate == "22023" and "secret" not in e.message, (bad, e)
    assert failure(Sherd, url=f"sherd://{at}?no_such=1").sqlstate == "42704"


def quoting(cluster):
    with connect(cluster) as db:
        for text in ("plain", "it's", '"; --', "\\'", "é\n$1\\"):
            literal, name = (C.string_at(quote(text.encode())).decode() for quote in (sdk.quote_literal, sdk.quote_identifier))
            assert db.rows(f"SELECT e.* FROM (SELECT{literal} AS {name}) x, json_each_text(to_json(x)) e") == [[text, text]]
        assert C.string_at(sdk.quote_literal(None)) == b"NULL"


def results_that_are_left(cluster):
    with connect(cluster) as db:
        assert db.run("SELECT generate_series(1, 1000000000000)", reads=1).notices == []
        assert db.run("COPY (SELECT generate_series(1, 1000000000000)) TO STDOUT", reads=1, timeout_ms=30000).notices == []
        db.rows("DECLARE k CURSOR WITH HOLD FOR SELECT g, repeat('x', 5000) FROM generate_series(1, 3001) g")
        db.rows("FETCH 3000 k", reads=1)
        assert db.value("FETCH k") == "3001"
        db.rows("CREATE SEQUENCE drawn")
        db.rows("SELECT nextval('drawn'), repeat('x', 10000) FROM generate_series(1, 3000)", reads=1)
        assert db.value("SELECT currval('drawn')") == "3000"
        r = Pointer()
        must(sdk.execute(db.c, b"SELECT 1; SELECT 1 / 0", 0, None, C.byref(r)))
        assert failure(must, sdk.result_finish(r)).sqlstate == "22012"
        must(sdk.describe(db.c, b"SELECT nextval('drawn') AS n", C.byref(r)))
        assert sdk.column_name(r, 0) == b"n"
        sdk.result_free(r)
        assert db.value("SELECT currval('drawn')") == "3000"
        db.rows("CREATE FUNCTION draw(int) RETURNS int STABLE LANGUAGE plpgsql AS $$BEGIN RETURN nextval('drawn'); END$$")
        db.rows("SELECT draw(g), repeat('x', 10000) FROM generate_series(1, 3000) g", reads=1)
        assert db.value("SELECT currval('drawn')") == "6000"


def preparing_begins_no_transaction(cluster):
    with connect(cluster) as db, Postgres("127.0.0.1", cluster.sql_port(1), "sherd") as libpq, connect(cluster) as other:
        must(sdk.prepare(db.c, b"p", b"SELECT 1", 0, None))
        pq.clear(pq.prepare(libpq.c, b"p", b"SELECT 1", 0, None))
        between = other.value("SELECT clock_timestamp() FROM pg_sleep(0.01)")
        is_later = [c.value(f"SELECT now() + '5 ms' > '{between}'") for c in (db, libpq)]
        assert is_later == ["t", "t"], is_later


def every_setting_is_restored(cluster):
    with connect(cluster) as admin, connect(cluster) as db:
        for name, value in db.rows("SELECT name, current_setting(name) FROM pg_settings"):
            db.run("SELECT set_config($1, $2, false)", name.encode(), (value or "").encode())  # Some cannot be set.
        db.rows("SET sherd.read_staleness = '1s'; SET client_encoding = LATIN1; SET TIME ZONE INTERVAL '+02:30' HOUR TO MINUTE")
        before = db.rows("SHOW ALL")
        terminate(admin, db)
        assert db.rows("SHOW ALL") == before and "01002" in dict(db.told.notices)


def batches(cluster):
    with connect(cluster) as db:
        db.rows("CREATE TABLE b (id int PRIMARY KEY)")
    for node in (1, 2, 3):  # Two of them forward the batches.
        with Sherd(url=f"sherd://{address(cluster, node)}?sherd.forward_calls=always") as db:
            must(sdk.prepare(db.c, b"", b"INSERT INTO b VALUES ($1)", 0, None))

            def insert(*keys):
                array = statements([("", (b"%d" % k,)) for k in keys])
                for s in array:
                    s.prepared = b""
                must(sdk.execute_batch(db.c, array, len(keys), None))
            for first in range(0, 30, 3):
                insert(first, first + 1, first + 2)
            insert()
            e = failure(insert, 100, 0, 101)
            assert (e.sqlstate, e.context) == ("23505", b"statement 2 of the batch"), (e, e.context)
            assert len(db.rows("DELETE FROM b RETURNING id")) == 30
            assert db.call(Call([("SELECT 1", ()), ("COPY b FROM STDIN", ())], "batch")).error[0] == "0A000"


def calls_that_do_not_block(cluster):
    r = Pointer()
    with connect(cluster) as holder, socket.create_server(("127.0.0.1", 0)) as silent, \
            Sherd(endpoints=f"127.0.0.1:{silent.getsockname()[1]},{address(cluster)}", connect_later=1) as db:
        holder.rows("SELECT pg_advisory_lock(5)")
        must(sdk.send(db.c, statements([("SELECT pg_advisory_lock(5)", ())]), 1))
        must(sdk.poll(db.c, C.byref(r)))
        assert not r and not sdk.is_connected(db.c) and db.run("SELECT 1").error[0] == "55006"
        silent.close()
        await_that(lambda: must(sdk.poll(db.c, C.byref(r))) or holder.rows("SELECT FROM pg_locks WHERE NOT granted"), "it waits", 60)
        await_that(lambda: must(sdk.poll(db.c, C.byref(r))) or not select.select([sdk.descriptor(db.c)], [], [], 0)[0], "it is quiet")
        assert not r and threads_that_take_signals([threading.get_native_id()]) == []
        holder.rows("SELECT pg_advisory_unlock(5)")
        db.await_result(r)
        sdk.result_free(r)
        assert db.run("SELECT pg_sleep(100)", way="poll", timeout_ms=20).error[0] in ("57014", "08007")
        must(sdk.send(db.c, statements([("SELECT pg_sleep(100)", ())]), 1))  # Disconnecting ends it.


def a_pool_resets_its_sessions(cluster):
    pool = Pointer()
    must(sdk.pool_create(C.byref(options(url=f"sherd://{address(cluster)}?app.x=start")), 1, C.byref(pool)))
    state = """SELECT current_user, current_setting('app.x'), to_regclass('scratch'), pg_advisory_unlock(1),
        (SELECT count(*) FROM pg_listening_channels()), (SELECT count(*) FROM pg_cursors WHERE is_holdable)"""
    for sql in ("CREATE ROLE guest; CREATE SEQUENCE s", "SET ROLE guest", "SET SESSION AUTHORIZATION guest", "SET app.x = 1",
                "BEGIN; SELECT pg_advisory_lock(1)", "CREATE TEMP TABLE scratch ()", "LISTEN a; NOTIFY a", "SELECT nextval('s')",
                "DECLARE k CURSOR WITH HOLD FOR SELECT 1", "DEALLOCATE named"):
        with Sherd(pool) as db:
            db.rows(sql)
            assert failure(Sherd, pool, 1).sqlstate == "53300"
        with Sherd(pool) as db:
            assert db.rows(state, way="prepared") == [["sherd", "start", None, "f", "0", "0"]], sql
            told = db.run("SELECT lastval()")
            assert (told.error[0], told.state, db.notification()) == ("55000", "I", None), sql
    sdk.pool_destroy(pool)


def a_pool_prepares_anew(cluster):
    pool = Pointer()
    must(sdk.pool_create(C.byref(options(endpoints=address(cluster))), 1, C.byref(pool)))
    for sql, stored in (("CREATE TABLE codes (code int)", "7"), ("ALTER TABLE codes ALTER code TYPE text", "007")):
        with Sherd(pool) as db:
            db.rows(sql)
            assert db.value("INSERT INTO codes VALUES ($1) RETURNING code::text", b"007", way="prepared") == stored
    sdk.pool_destroy(pool)


def a_state_too_large_to_report_is_reset(cluster):
    with connect(cluster) as db:
        db.rows("CREATE ROLE large; SET ROLE large; SELECT length(set_config('app.x', repeat(chr(39), 42000000), false))")
        must(sdk.reset(db.c))
        assert db.value("SELECT current_user") == "sherd"


def a_listener_whose_connection_broke_on_one_side(cluster):
    peers, is_done = {}, threading.Event()

    def relay():
        while not is_done.is_set():
            for end in select.select([door, *peers], [], [], 0.1)[0]:
                if end is door:
                    near, far = door.accept()[0], socket.create_connection(("127.0.0.1", cluster.sql_port(1) + 1))
                    peers.update({near: far, far: near})
                    continue
                with suppress(OSError):
                    if data := end.recv(65536):
                        peers[end].sendall(data)
                        continue
                left_open.append(peers.pop(end))
    left_open = []
    with socket.create_server(("127.0.0.1", 0)) as door, ExitStack() as stack:
        thread = threading.Thread(target=relay)
        thread.start()
        stack.callback(lambda: is_done.set() or thread.join())
        with Sherd(endpoints=f"127.0.0.1:{door.getsockname()[1]}", no_discovery=1) as db:
            db.rows("SELECT 1")
            next(iter(peers)).shutdown(socket.SHUT_RDWR)
            assert db.notification(300) is None  # The library notices the break here.
            await_that(lambda: not db.run("LISTEN deaf").error, "it listens")
            await_that(lambda: not db.run("NOTIFY deaf").error, "it notifies")
            assert db.notification() == (b"deaf", b"")


def a_listener_with_a_lock_misses_nothing_after_its_error(cluster):
    def event_loop():
        while not (db.await_descriptor() or db.notification()):
            pass
    with connect(cluster) as db, connect(cluster) as admin:
        db.rows("LISTEN jobs; SELECT pg_advisory_lock(9)")
        terminate(admin, db)
        for lost in "advisory locks", "undelivered notifications":
            assert failure(event_loop).args == ("57P01", f"the session was lost with its {lost}")
        admin.rows("NOTIFY jobs")
        assert db.notification(60000) == (b"jobs", b"")


def threads_share_a_pool(cluster):
    pool = Pointer()
    must(sdk.pool_create(C.byref(options(url=f"sherd://{address(cluster)}?lead=off")), 3, C.byref(pool)))
    with Sherd(pool) as a, Sherd(pool) as b, Sherd(pool) as c:
        assert {db.endpoint() for db in (a, b, c)} == {address(cluster, n) for n in (1, 2, 3)}

    def use(number):
        with Sherd(pool) as db:
            assert not db.value("SELECT current_setting('app.n', true)")
            db.rows(f"SET app.n = {number}")
            assert db.value("SHOW app.n") == str(number)
            return db.value("SELECT pg_backend_pid()")
    with ThreadPoolExecutor(8) as threads:
        assert len(set(threads.map(use, range(100)))) <= 3
    sdk.pool_destroy(pool)


def idle_connections_are_read(cluster: Cluster) -> None:
    """Otherwise keepalive would end their sessions. Notifications stand in for its rare pings. By itself, gRPC reads one socket in 5 s."""
    def bytes_read() -> list[int]:
        counts = []
        for path in filter(Path.is_socket, list(Path("/proc/self/fd").iterdir())):
            with suppress(OSError), socket.socket(fileno=os.dup(int(path.name))) as s:  # It may have been closed.
                if s.family != socket.AF_UNIX and s.getpeername()[1] == port:
                    received, = struct.unpack_from("Q", s.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256), TCPI_BYTES_RECEIVED)
                    counts.append(received - struct.unpack("i", fcntl.ioctl(s, termios.FIONREAD, bytes(4)))[0])
        return counts
    port = int(address(cluster).rsplit(":", 1)[1])
    with ExitStack() as stack:
        for _ in range(24):
            stack.enter_context(connect(cluster)).rows("LISTEN idle")
        before = max(bytes_read())
        query(cluster.connect(), f"NOTIFY idle, '{'x' * 7900}'")
        await_that(lambda: sum(count > before + 6000 for count in bytes_read()) == 24, "all sockets are read", 60)


def forks(cluster):
    def in_child(function):
        if (child := os.fork()) == 0:
            signal.alarm(30)
            try:
                os._exit(0 if function() else 1)
            finally:
                os._exit(2)
        assert os.waitpid(child, 0)[1] == 0

    def child_connects():
        if SANITIZER:  # Unlike the C library, its runtime does not survive a fork while gRPC's last thread is exiting.
            own = threading.active_count() + ("libtsan" in SANITIZER)
            await_that(lambda: len(os.listdir("/proc/self/task")) <= own, "gRPC's threads have ended")
        in_child(lambda: connect(cluster).value("SELECT 1") == "1")
    with connect(cluster) as db:
        db.rows("BEGIN")
        in_child(lambda: db.run("COMMIT").error[0] == failure(connect, cluster).sqlstate == "55000" and not db.close())
        assert db.run("SELECT 1").state == "T"
    child_connects()
    with socket.socket() as down:  # gRPC outlives a connection that had to try a host in vain.
        down.bind(("127.0.0.1", 0))
        for _ in range(5):
            with Sherd(endpoints=f"127.0.0.1:{down.getsockname()[1]},{address(cluster)}") as db:
                db.rows("SELECT 1")
            child_connects()


def credentials_are_renewed(_):
    """Each new session reads the files and asks for the password."""
    with Server() as s:
        certs = s.values["tls.dir"] = make_certs(f"{s.dir}/certs", "sherd", "ann", "bob")
        s.values["sql.access"] = "[{user: sherd, method: trust, network: 127.0.0.1}, {user: bob, method: cert}, {method: scram}]"
        admin, passwords = s.start().connect(), [b"second", b"first"]
        query(admin, "CREATE USER ann PASSWORD 'first'; CREATE USER bob")
        given = {"endpoints": f"127.0.0.1:{s.ports['grpc']}", "ca_file": f"{certs}/ca.crt"}

        def in_new_session(db):
            query(admin, "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename <> 'sherd'")
            db.run("SELECT 1")  # It may be the call that notices the loss.
            return db.run("SELECT 1").error

        @GetPassword
        def get_password(_, buffer, size):
            if not passwords:
                return sdk.error_new(b"28000", b"no more passwords").value
            C.memmove(buffer, passwords[-1], min(size, len(passwords.pop())))
            return None
        with Sherd(**given, user="ann", get_password=get_password) as db:
            query(admin, "ALTER USER ann PASSWORD 'second'")
            assert in_new_session(db) is None
            assert in_new_session(db) == ("28000", "no more passwords")
        with Sherd(**given, user="bob", cert_file=f"{certs}/client.ann.crt", key_file=f"{certs}/client.ann.key",
                   crl_file=str(revoke(certs)), connect_later=1) as db:
            assert db.run("SELECT 1").error[0] == "28000"
            for kind in "crt", "key":
                os.rename(f"{certs}/client.bob.{kind}", f"{certs}/client.ann.{kind}")
            assert db.value("SELECT current_user") == "bob"
            os.rename(f"{certs}/client.ann.key", f"{certs}/aside")
            assert in_new_session(db) is None
            os.rename(f"{certs}/aside", f"{certs}/client.ann.key")
            revoke(certs, "node.1")
            assert in_new_session(db) == ("08001", f"cannot connect to {given['endpoints']}: the server's certificate is revoked")
        for command in ("sql", "-c", "SELECT 1"), ("status",):
            assert "revoked" in sherd(*command, "-p", s.ports["grpc"], "--certs", certs, code=2)


def a_set_outlasts_a_changed_default(cluster):
    with connect(cluster) as admin:
        admin.rows("ALTER ROLE sherd SET app.tenant = 'a'")
        with connect(cluster) as db:
            db.rows("SET app.tenant = 'a'")
            admin.rows("ALTER ROLE sherd RESET app.tenant")
            terminate(admin, db)
            assert db.run("SELECT 1").error == ("57P01", "the session was lost with its setting app.tenant")  # RESET would differ.
            assert db.value("SHOW app.tenant") == "a"


def a_new_session_that_differs_is_reported(cluster):
    with connect(cluster) as admin:
        admin.rows("CREATE ROLE app SUPERUSER LOGIN")
        for name, value in ("search_path", "other"), ("lo_compat_privileges", "on"), ("role", "sherd"):
            for change in f"SET {name} = {value}", f"RESET {name}":
                with connect(cluster, user="app") as db, connect(cluster, user="app") as released:
                    pid = released.value("SELECT pg_backend_pid()")
                    must(sdk.reset(released.c))
                    admin.rows(f"ALTER ROLE app {change}; SELECT pg_terminate_backend({pid})")
                    terminate(admin, db)
                    assert db.run("SELECT 1").error == ("57P01", f"the session was lost with its setting {name}")
                    assert db.rows(f"SHOW {name}") == released.rows(f"SHOW {name}")
        second = admin.rows("SELECT setseed(0); SELECT random(); SELECT setseed(0)")[1]
        must(sdk.reset(admin.c))
        assert admin.rows("SELECT random()") != [second]


def a_statement_keeps_its_meaning_or_fails(cluster):
    with connect(cluster) as admin, connect(cluster) as db:
        db.rows("CREATE TABLE meant (v int)")
        for name, sql in ("date", "SELECT '01/02/2020'::date"), ("now", "SELECT 'now'::timestamp"), ("all", "TABLE meant"):
            db.prepare(name, sql)
        db.rows("SET datestyle = DMY; ALTER TABLE meant ALTER v TYPE text")
        terminate(admin, db)
        assert (db.value("date", way="by name"), db.value("SELECT '01/02/2020'::date")) == ("2020-01-02", "2020-02-01")
        for name in "now", "all":
            assert db.run(name, way="by name").error[0] == "57P01" and not db.run(name, way="by name").error
        assert failure(db.prepare, "date", "SELEC").sqlstate == "42601" and db.run("date", way="by name").error[0] == "26000"


def a_role_that_cannot_be_restored(cluster):
    with connect(cluster) as admin, connect(cluster) as db:
        db.rows("CREATE ROLE gone; SET ROLE gone")
        terminate(admin, db)
        admin.rows("DROP ROLE gone")
        for _ in range(3):
            assert "cannot be restored" in db.run("SELECT 1").error[1]
        must(sdk.reset(db.c))
        assert db.value("SELECT current_user") == "sherd"
        sdk.set_reconnect(db.c, 0)
        terminate(admin, db)
        assert db.run("SELECT 1").error[0] == "08003" and not sdk.is_connected(db.c)


def only_committed_temporary_tables_are_missed(cluster):
    for setup, error in (("BEGIN; CREATE TEMP TABLE x ()", None), ("CREATE TEMP TABLE x ()", "57P01"),
                         ("CREATE TEMP SEQUENCE x", "57P01"), ("CREATE DOMAIN pg_temp.x int", "57P01"),
                         ("CREATE TEMP TABLE x (i serial PRIMARY KEY) ON COMMIT DROP", None),
                         ("CREATE OPERATOR pg_temp.=== (function = int4eq, leftarg = int, rightarg = int)", "57P01"),
                         ("CREATE TEXT SEARCH CONFIGURATION pg_temp.x (COPY = simple)", "57P01"),
                         ("CREATE TEMP TABLE x (); COMMIT; BEGIN; DROP TABLE x", "57P01")):
        with connect(cluster) as admin, connect(cluster) as db:
            pid = db.value(f"SELECT pg_backend_pid(); {setup}")
            admin.rows(f"SELECT pg_terminate_backend({pid})")
            must(sdk.rollback(db.c))
            told = db.run("SELECT 1")
            assert (told.error and told.error[0]) == error, (setup, told)


def what_is_not_restored_is_reported(cluster):
    """SESSION_FAILOVER does not name the slots, so they stand for any field that nobody has declared."""
    with connect(cluster) as admin, connect(cluster) as db:
        for setup, lost in (("SELECT pg_create_logical_replication_slot('own', 'test_decoding', true)", "slots"),
                            ("SET seed = 0.5", "random seed"), ("DO $$BEGIN EXECUTE 'PREPARE p AS SELECT'; END$$", "statements of PREPARE"),
                            ("DECLARE k CURSOR WITH HOLD FOR SELECT", "cursors"),
                            ("CREATE FUNCTION pg_temp.f() RETURNS int RETURN 1", "temporary objects")):
            db.rows(setup)
            terminate(admin, db)
            assert db.run("SELECT 1").error == ("57P01", f"the session was lost with its {lost}"), setup
            db.rows("SELECT 1")


def a_lost_currval_is_reported_when_it_is_missed(cluster):
    hidden = "DO $$BEGIN PERFORM {}; EXCEPTION WHEN OTHERS THEN END$$"
    lost = ("57P01", "the session was lost with its currval() and lastval()")
    with connect(cluster) as admin:
        admin.rows("CREATE SEQUENCE missed; CREATE SEQUENCE other")
        for node, call in (1, "lastval()"), (2, "currval('missed')"), (3, "currval('missed')"):  # Two of them forward calls.
            with connect(cluster, node) as db:
                db.rows("SET sherd.forward_calls = always")
                db.rows("SELECT nextval('missed')")
                for _ in range(2):
                    assert db.run("SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(100)").error
                    db.rows("SELECT 1")
                if node > 1:
                    drawn = db.value("SELECT nextval('other')")
                    assert db.value("SELECT currval('other')") == drawn
                assert db.run(hidden.format(call)).error == lost, (node, db.told)
                assert db.run(f"SELECT {call}").error[0] == "55000", (node, db.told)
        with connect(cluster) as db:
            db.rows("SELECT nextval('missed')")
            terminate(admin, db)
            db.rows("SELECT 1")
            must(sdk.reset(db.c))
            assert db.run("SELECT lastval()").error[0] == "55000"


def another_role_with_the_same_name_is_refused(cluster):
    name = "\"it's \\ 100%\""
    with connect(cluster) as admin:
        admin.rows(f"CREATE ROLE {name}; REVOKE EXECUTE ON FUNCTION pg_get_userbyid FROM PUBLIC")
        for kind in "ROLE", "SESSION AUTHORIZATION":
            with connect(cluster) as db:
                db.rows(f"SET {kind} {name}")
                terminate(admin, db)
                assert db.value("SELECT quote_ident(current_user)") == name
                terminate(admin, db)
                admin.rows(f"DROP ROLE {name}; CREATE ROLE {name}")
                for _ in range(2):
                    told = db.run("SELECT 1")
                    assert told.error and re.search('cannot be restored: role "OID .*, formerly it', told.error[1]), told


def a_drained_node_is_left_unless_state_would_be_lost(cluster):
    with connect(cluster, 2) as free, connect(cluster, 2) as locking:
        free.rows("SET app.x = 'kept'")
        locking.rows("SELECT pg_advisory_lock(7)")
        cluster.cli("node", "drain", "2", "-p", str(cluster.sql_port(1) + 1))
        await_that(lambda: free.value("SHOW app.x") == "kept" and free.endpoint() != address(cluster, 2), "it moves", 60)
        assert locking.value("SELECT pg_advisory_unlock(7)") == "t"
        cluster.cli("node", "keep", "2", "-p", str(cluster.sql_port(1) + 1))


def a_rollback_does_not_hide_a_lost_lock(cluster):
    for sql, way in (("ROLLBACK", "wait"), ("abort;", "poll"), (" rollback  work", "batch")):
        with connect(cluster) as admin, connect(cluster) as db:
            db.rows("BEGIN; SELECT pg_advisory_lock_shared(8)")
            terminate(admin, db)
            assert db.run("SELECT 1").state == db.run("ROLLBACK TO x").state == "E"
            assert db.run(sql, way=way).items == [(b"ROLLBACK", 0)]
            assert db.run("SELECT 1").error[0] == "57P01"
            db.rows("SELECT pg_advisory_lock_shared(8)")
            terminate(admin, db)
            assert not db.run(sql, way=way).error and db.run("SELECT 1").error[0] == "57P01"


def state_that_was_committed_without_a_report(_):
    changes = {"SET app.x = 1": "57P01", "LISTEN a": "57P01", "CREATE TEMP TABLE x ()": "57P01", "SET LOCAL app.x = 1": None}
    with Server() as s, ExitStack() as stack, ThreadPoolExecutor(4) as threads:
        at = f"127.0.0.1:{s.start().ports['grpc']}"
        clients = [stack.enter_context(Sherd(endpoints=at)) for _ in changes]
        for db, (sql, error) in zip(clients, changes.items()):
            assert db.run(f"BEGIN; {sql}; COMMIT; SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(100)").error
            must(sdk.rollback(db.c))
            assert (db.run("SELECT 1").error or [None])[0] == error, sql
            db.rows(f"BEGIN; {sql}")
        s.process.send_signal(signal.SIGSTOP)
        os.waitpid(s.process.pid, os.WUNTRACED)
        told = list(threads.map(lambda db: db.run("COMMIT", timeout_ms=1), clients))
        s.process.send_signal(signal.SIGCONT)
        for db, commit, (sql, error) in zip(clients, told, changes.items()):
            must(sdk.rollback(db.c))
            assert (commit.error[0], (db.run("SELECT 1").error or [None])[0]) == ("08007", error), sql


def calls_without_a_report(_):
    lost = ("57P01", "the session was lost with its unreported changes of state, if it had any")
    end = "pg_terminate_backend(pg_backend_pid()), pg_sleep(100)"
    # What has run before, the call that gets no answer, and the error of the next call.
    calls = [("", "SET ROLE sherd", None), ("", "INSERT INTO t VALUES (1)", None), ("BEGIN; SET app.x = 1", "COMMIT", lost),
             ("BEGIN; INSERT INTO t VALUES (1)", "COMMIT", lost), ("BEGIN; DECLARE k CURSOR WITH HOLD FOR SELECT", "COMMIT", lost),
             ("", "BEGIN READ ONLY", None), ("BEGIN", "INSERT INTO t VALUES (1)", None), ("BEGIN; DELETE FROM t", "COMMIT", None)]
    with Server() as s, ExitStack() as stack, ThreadPoolExecutor(len(calls)) as threads:
        at = f"127.0.0.1:{s.start().ports['grpc']}"
        clients = [stack.enter_context(Sherd(endpoints=at)) for _ in calls]
        db = clients[0]
        db.rows("""CREATE TABLE t (i int);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN SET app.x = 1; RETURN NULL; END$$;
            CREATE CONSTRAINT TRIGGER note AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()""")
        for sql, error in ((f"DO $$BEGIN SET app.x = 2; COMMIT; PERFORM {end}; END$$", lost), (f"SELECT setseed(0); SELECT {end}", lost),
                           (f"PREPARE p AS SELECT; SELECT {end}", lost), (f"SET app.x = 3; SELECT {end}", None)):
            assert db.run(sql).error
            assert db.run("SELECT 1").error == error, sql
        for db, (before, _, _) in zip(clients, calls):
            db.rows(before or "SELECT 1")
        s.process.send_signal(signal.SIGSTOP)
        os.waitpid(s.process.pid, os.WUNTRACED)
        told = list(threads.map(lambda db, call: db.run(call[1], timeout_ms=1), clients, calls))
        s.process.send_signal(signal.SIGCONT)
        for db, unanswered, (*sql, error) in zip(clients, told, calls):
            must(sdk.rollback(db.c))
            assert unanswered.error[0] in ("08006", "08007") and db.run("SELECT 1").error == error, sql


def a_call_that_breaks_after_its_first_statement(_):
    cases = {"UPDATE t SET i = i + 1": None, "SET app.x = 1": None, "SELECT setseed(0)": "57P01", "PREPARE p AS SELECT": "57P01",
             "SELECT nextval('q')": None}
    with Server() as s, ExitStack() as stack:
        at = f"127.0.0.1:{s.start().ports['grpc']}"
        s.connect().cursor().execute("CREATE TABLE t AS SELECT 1 AS i; CREATE SEQUENCE q")
        clients = {sql: stack.enter_context(Sherd(endpoints=at)) for sql in cases}
        with ExitStack() as results:
            readers = []
            for sql, db in clients.items():
                call, result = Call([(f"{sql}; SELECT pg_sleep(100)", ())]), Pointer()
                db.rows("BEGIN")
                db.start(call, result)
                results.callback(sdk.result_free, result)
                readers.append(db.read(call, result))
                assert any(isinstance(item, tuple) for item in readers[-1]), f"{sql} has no tag"
            s.stop(signal.SIGKILL)
            assert [failure(list, rest).sqlstate for rest in readers] == ["08006"] * len(cases)
        s.start()
        for sql, db in clients.items():
            must(sdk.rollback(db.c))
            assert (db.run("SELECT 1").error or [None])[0] == cases[sql], (sql, db.told)
            assert db.run("SELECT lastval()").error[0] == ("57P01" if "nextval" in sql else "55000"), (sql, db.told)


def a_stopping_node_asks_for_a_retry(_):
    with Server() as s, ThreadPoolExecutor(1) as thread:
        at = f"127.0.0.1:{s.start().ports['grpc']}"
        with Sherd(endpoints=at) as db, Sherd(endpoints=at) as other:
            told = thread.submit(db.run, "BEGIN; SELECT pg_sleep(100)")
            await_that(lambda: other.rows("SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), "it runs", 60)
            s.stop()
            assert (told.result().error[0], db.failure.kind) == ("57P01", 3), (db.failure, db.failure.kind)  # SHERD_ERROR_UNAVAILABLE


def a_live_session_does_not_expire(cluster):
    with connect(cluster) as db:
        db.rows("BEGIN; SELECT pg_advisory_lock(9)")
        time.sleep(660)
        assert db.value("SELECT pg_advisory_unlock(9)") == "t"


def a_listener_fails_over_to_a_discovered_node(cluster):
    def await_notification():
        while not (db.await_descriptor() or (n := db.notification())):
            pass
        return n
    with connect(cluster) as db, connect(cluster, no_discovery=1) as pinned, connect(cluster, 3) as other:
        db.rows("LISTEN a")
        other.rows("SELECT pg_notify('a', g::text) FROM generate_series(1, 200) g")
        assert [await_notification() for _ in range(200)] == [(b"a", b"%d" % n) for n in range(1, 201)]
        cluster.kill(1)
        assert failure(await_notification).sqlstate == "57P01"
        other.rows("NOTIFY a, 'again'")
        assert db.notification(60000) == (b"a", b"again") and db.endpoint() != address(cluster)
        assert pinned.run("SELECT 1").error[0] == "08001"


def main():
    cases = [the_manual_runs, urls, quoting, results_that_are_left, batches, calls_that_do_not_block, a_pool_resets_its_sessions,
             preparing_begins_no_transaction, every_setting_is_restored, a_pool_prepares_anew, a_rollback_does_not_hide_a_lost_lock,
             *[a_state_too_large_to_report_is_reset] * ("--long" in sys.argv), a_listener_whose_connection_broke_on_one_side,
             a_stopping_node_asks_for_a_retry, state_that_was_committed_without_a_report,
             a_set_outlasts_a_changed_default, a_new_session_that_differs_is_reported, a_statement_keeps_its_meaning_or_fails,
             what_is_not_restored_is_reported, a_lost_currval_is_reported_when_it_is_missed, another_role_with_the_same_name_is_refused,
             calls_without_a_report, a_call_that_breaks_after_its_first_statement, threads_share_a_pool, forks, credentials_are_renewed,
             idle_connections_are_read, a_role_that_cannot_be_restored, *[a_live_session_does_not_expire] * ("--long" in sys.argv),
             only_committed_temporary_tables_are_missed, a_drained_node_is_left_unless_state_would_be_lost,
             a_listener_with_a_lock_misses_nothing_after_its_error, a_listener_fails_over_to_a_discovered_node]
    names = [word for word in sys.argv[1:] if word != "--long"]
    with Cluster() as cluster:
        return run_cases([(case.__name__, partial(case, cluster)) for case in cases if not names or case.__name__ in names])


if __name__ == "__main__":
    sys.exit(main())
