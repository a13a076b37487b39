#!/usr/bin/python3
"""The session's stream and pipelines: what they save, and that they change no outcome.

usage: test_sdk_stream.py [CASE...]
"""
import ctypes as C
import os
import random
import signal
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from functools import partial
from typing import Any

from cluster import query
from interfaces.libraries import Call, Pointer, Postgres, Sherd, must, sdk
from interfaces.test_sdk import failure
from interfaces.test_sdk_calls import SCHEMA, STATE, compare, compare_pipeline, generate_call, generate_pipeline, same
from operations.test_security import make_certs, revoke
from server import Server, await_that, run_cases

BOTH_WAYS = ("on", "off")
SLEEP = "SELECT pg_sleep(100)"
LARGE = "SELECT repeat('x', 1000000) FROM generate_series(1, 1000)"


def connect(s: Server, stream: str = "on", database: str = "sherd", **more: Any) -> Sherd:
    """The first statement opens the stream, and the later ones take it once the server has answered."""
    db = Sherd(url=f"sherd://127.0.0.1:{s.ports['grpc']}/{database}?stream={stream}", **more)
    for _ in range(3):
        db.rows("SELECT 1")
    return db


def polled(*texts: str, **more: Any) -> list[Call]:
    return [Call([(sql, ())], "poll", **more) for sql in texts]


def states(db: Sherd, calls: list[Call]) -> list[str | None]:
    return [told.error and told.error[0] for told in map(db.receive, calls)]


def await_sleep(admin: Sherd, db: Sherd) -> None:
    def is_asleep() -> bool:
        must(sdk.poll(db.c, C.byref(Pointer())))
        return bool(admin.rows("SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
    await_that(is_asleep, "it sleeps", 60)


@contextmanager
def frozen(s: Server) -> Iterator[None]:
    s.process.send_signal(signal.SIGSTOP)
    os.waitpid(s.process.pid, os.WUNTRACED)
    try:
        yield
    finally:
        s.process.send_signal(signal.SIGCONT)


def the_work_for_a_statement_has_a_budget(s: Server) -> None:
    def work(action: Any) -> list[float]:
        names = "sherd_grpc_calls_total", "sherd_grpc_completions_total"
        before = [s.metric(name) for name in names]
        action()
        calls, completions = (s.metric(name) - was for name, was in zip(names, before))
        return [calls / 500, completions / 500]

    def from_pool() -> None:
        with Sherd(pool) as db:
            db.rows("SELECT 1", reads=1)
    pool = Pointer()
    with connect(s) as db, connect(s, "off") as plain:
        must(sdk.pool_create(C.byref(db.options), 1, C.byref(pool)))
        alone, pooled, without = (work(lambda run=run: [run() for _ in range(500)])
                                  for run in (partial(db.rows, "SELECT $1::int", b"1"), from_pool, partial(plain.rows, "SELECT 1")))
        pipelined = work(lambda: db.pipeline(polled("SELECT 1") * 500))
        sdk.pool_destroy(pool)
    print("calls and completions for a statement:", alone, pooled, pipelined, without)
    assert all(calls < 0.02 and completions < 1.1 for calls, completions in (alone, pooled)), (alone, pooled)
    assert pipelined[0] < 0.02 and pipelined[1] < 0.5 and without[0] >= 1, (pipelined, without)


def calls_and_pipelines_agree_with_libpq(s: Server) -> None:
    with connect(s) as admin:
        for sql in "CREATE ROLE tenant", "CREATE DATABASE by_grpc", "CREATE DATABASE by_libpq":
            admin.rows(sql)
    for stream in BOTH_WAYS:
        rng = random.Random(1)
        with connect(s, stream, "by_grpc") as db, Postgres("127.0.0.1", s.ports["sql"], "by_libpq") as libpq:
            for client in (db, libpq) if stream == BOTH_WAYS[0] else ():
                client.rows(SCHEMA)
            for _ in range(25):
                call, calls = generate_call(rng), generate_pipeline(rng) + polled("COMMIT", STATE, syncs=True)
                compare(call, db.call(call), libpq.call(call))
                compare_pipeline(calls, db, libpq)
            same("stored rows", *(c.rows("RESET SESSION AUTHORIZATION; RESET ROLE; TABLE public.t ORDER BY 1") for c in (db, libpq)))


def a_deep_pipeline_with_large_results_does_not_stall(s: Server) -> None:
    sizes = [2_000] * 300 + [300_000] + [10] * 600
    with connect(s) as db:
        answers = db.pipeline([Call([("SELECT repeat($1, 50)", (b"x" * size,))], "poll") for size in sizes])
        assert [len(told.items[0][0]) / 50 for told in answers] == sizes


def no_stream_passes_the_megabyte_that_a_proxy_allows(s: Server) -> None:
    with connect(s) as db:
        db.rows("BEGIN")
        calls = [Call([("SELECT length($1)", (b"x" * 10_000,))], "poll")] * 300
        for run in partial(map, db.call), db.pipeline:
            before = s.metric("sherd_grpc_calls_total")
            assert not any(told.error for told in run(calls)) and 6 <= s.metric("sherd_grpc_calls_total") - before < 100
        assert db.run("COMMIT").items == [(b"COMMIT", 0)]


def later_calls_see_what_earlier_ones_have_changed(s: Server) -> None:
    for stream in BOTH_WAYS:
        with connect(s, stream) as db:
            zone = sdk.setting(db.c, b"TimeZone")
            db.pipeline(polled("SELECT 1", "SET TIME ZONE 'Asia/Tokyo'", "RESET TIME ZONE"))
            assert sdk.setting(db.c, b"TimeZone") == zone
            db.prepare("kept", "SELECT 7")
            answers = db.pipeline([*polled("SELECT 1", "DISCARD ALL"), Call([("kept", ())], "by name"), *polled("SELECT 8")])
            assert [told.items[0] for told in answers[2:]] == [[b"7"], [b"8"]], answers
            db.pipeline(polled("LISTEN a", "NOTIFY a, '1'", "BEGIN", "NOTIFY a, '2'", "COMMIT", "UNLISTEN a", "BEGIN"))
            assert [db.notification(60000) for _ in range(2)] == [(b"a", b"1"), (b"a", b"2")]


def an_error_skips_the_calls_up_to_a_sync(s: Server) -> None:
    """The server skips what was sent ahead. The library skips a large request, and what follows it."""
    insert = "INSERT INTO skipped VALUES ({})".format
    for stream in BOTH_WAYS:
        with connect(s, stream) as db:
            db.rows("CREATE TABLE skipped (i int)")
            calls = [*polled(insert(1), "SELEC", *[insert(0)] * 300, f"{insert(0)} -- {'x' * 300_000}", insert(0)),
                     *polled(insert(2), syncs=True), *polled(insert(3), "SELEC", "COMMIT", insert(0))]
            assert states(db, db.send(calls)) == [None, "42601", *["25P02"] * 302, None, None, "42601", "25P02", "25P02"]
            calls = db.send(polled("BEGIN", insert(0), "SELEC", "ROLLBACK"))
            assert states(db, calls[:3]) == [None, None, "42601"]
            calls = calls[3:] + db.send(polled("COMMIT", insert(0)))  # The pipeline lasts while it has a result.
            assert states(db, calls) == ["25P02"] * 3 and db.told.state == "E"
            assert states(db, db.send(polled("ROLLBACK", insert(4)))) == [None, None]
            assert db.rows("TABLE skipped ORDER BY 1; DROP TABLE skipped") == [["1"], ["2"], ["3"], ["4"]]


def results_are_taken_one_by_one(s: Server) -> None:
    r, other = Pointer(), Pointer()
    with connect(s) as db:
        assert failure(must, sdk.receive(db.c, None)).sqlstate == "55000"
        db.send(polled("SELECT 1", "SELECT 2"))
        db.await_result(r)
        db.send(polled("SELECT 3", SLEEP))
        assert [failure(must, take(db.c, C.byref(other))).sqlstate for take in (sdk.poll, sdk.receive)] == ["55006"] * 2
        sdk.result_free(r)
        db.await_result(other)
        sdk.result_free(other)
        assert db.run("SELECT 4").error[0] == "55006" and db.receive(*polled("")).items[0] == [b"3"]
        must(sdk.reset(db.c))
        assert db.value("SELECT 5") == "5"
        await_that(lambda: not db.rows("SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), "the sleep ends", 60)


def a_reset_ends_a_call_that_is_about_to_begin(s: Server) -> None:
    """About every fourth reset reaches the server between the call's arrival and the start of its statement."""
    with connect(s) as admin:
        for _ in range(40):
            with connect(s) as db:
                db.send(polled(SLEEP))
                must(sdk.poll(db.c, C.byref(Pointer())))
                must(sdk.reset(db.c))
        await_that(lambda: admin.value("SELECT count(*) FROM pg_stat_activity WHERE state = 'active'") == "1", "all sleeps end", 60)


def a_cancel_or_a_timeout_ends_one_call(s: Server) -> None:
    for stream in BOTH_WAYS:
        with connect(s) as admin, connect(s, stream) as db:
            calls = db.send([*polled(SLEEP, "SELECT 1"), *polled(SLEEP, timeout_ms=20, syncs=True), *polled("SELECT 1", syncs=True)])
            await_sleep(admin, db)
            db.cancel()
            assert states(db, calls) == ["57014", "25P02", "57014", None]


def nothing_runs_after_the_session_has_ended(s: Server) -> None:
    for stream in BOTH_WAYS:
        with connect(s) as admin, connect(s, stream) as db:
            db.rows(f"CREATE TABLE ended_{stream} (i int)")
            insert = f"INSERT INTO ended_{stream} VALUES (1)"
            calls = db.send(polled(f"{SLEEP}; BEGIN", insert, "COMMIT"))
            await_sleep(admin, db)
            admin.rows("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
            assert states(db, calls[:1]) + states(db, calls[1:] + db.send(polled(insert))) == ["57P01", "08006", "08006", "08006"]
            assert db.rows(f"TABLE ended_{stream}") == []

            def end_session() -> None:
                admin.rows(f"SELECT pg_terminate_backend({db.value('SELECT pg_backend_pid()')}, 60000)")
            db.rows("SELECT pg_advisory_lock_shared(1)")
            end_session()
            assert states(db, db.send(polled("BEGIN", insert, "ROLLBACK"))) == ["57P01", "08006", "08006"]
            end_session()  # With nothing to lose, the calls run once, in a new session.
            assert states(db, db.send(polled("BEGIN", insert, "COMMIT"))) == [None] * 3
            assert db.rows(f"TABLE ended_{stream}") == [["1"]]


def a_commit_that_was_sent_ahead_makes_the_outcome_unknown(s: Server) -> None:
    """The descriptor must also tell of the deadline."""
    with connect(s) as db:
        db.rows("BEGIN")
        with frozen(s):
            calls = db.send(polled("SELECT 1", "COMMIT", f"SELECT '{'x' * 300_000}'", timeout_ms=1))
            assert failure(db.await_result, Pointer()).sqlstate == "08007"
            assert states(db, calls[1:]) == ["08007", "08006"]
        must(sdk.rollback(db.c))
        assert db.value("SELECT 1") == "1"


def a_stopped_pipeline_leaves_no_half_transaction(s: Server) -> None:
    for stream in BOTH_WAYS:
        with connect(s, stream) as db:
            db.rows(f"CREATE TABLE half_{stream} (i int)")
            db.prepare("changed", f"TABLE half_{stream}")
            db.rows(f"ALTER TABLE half_{stream} ADD j int")
            db.rows("DEALLOCATE ALL")
            calls = [*polled("BEGIN", f"INSERT INTO half_{stream} VALUES (1)"), Call([("changed", ())], "by name"), *polled("COMMIT")]
            assert states(db, db.send(calls)) == [None, None, "57P01", "08006"] and chr(sdk.transaction_state(db.c)) == "E"
            must(sdk.rollback(db.c))
            assert states(db, db.send(calls)) == [None] * 4 and len(db.rows(f"TABLE half_{stream}")) == 1


def a_changed_statement_fails_its_transaction(s: Server) -> None:
    with connect(s) as db:
        db.rows("CREATE TABLE halved (i int)")
        pid = db.value("SELECT pg_backend_pid()")
        db.prepare("changed", "TABLE halved")
        db.prepare("taken", "SELECT 1")
        db.rows("ALTER TABLE halved ADD j int; DEALLOCATE ALL; PREPARE taken AS SELECT 2")
        assert states(db, db.send([Call([("taken", ())], "by name")])) == ["42P05"] and db.value("EXECUTE taken") == "2"
        db.rows("DEALLOCATE taken")
        calls = [*polled("BEGIN", "INSERT INTO halved VALUES (1)"), Call([("changed", ())], "by name")]
        assert states(db, db.send(calls)) == [None, None, "57P01"] and failure(must, sdk.commit(db.c)).sqlstate == "25P02"
        db.rows("BEGIN; INSERT INTO halved VALUES (2)")
        assert db.run("SELECT $1::text", b"x" * 90_000_000).error and db.told.state == "E"
        db.rows("COMMIT")
        assert not db.rows("TABLE halved") and db.value("SELECT pg_backend_pid()") == pid


def no_retry_is_advised_after_a_commit(s: Server) -> None:
    retry, unknown, fail = 2, 4, "RAISE SQLSTATE '40001'"
    with connect(s) as db:
        db.rows("CREATE TABLE parts (i int)")
        for sql, kind in ((f"DO $$BEGIN INSERT INTO parts VALUES (1); {fail}; END$$", retry),
                          (f"DO $$BEGIN PERFORM FROM parts; COMMIT; {fail}; END$$", retry),
                          (f"DO $$BEGIN INSERT INTO parts VALUES (1); COMMIT; {fail}; END$$", unknown),
                          (f"BEGIN; INSERT INTO parts VALUES (2); COMMIT; DO $$BEGIN {fail}; END$$", unknown)):
            error = failure(lambda text=sql: must(sdk.execute(db.c, text.encode(), 0, None, None)))
            assert (error.sqlstate, error.kind) == ("40001", kind), sql
        db.rows("BEGIN")
        with frozen(s):
            assert states(db, db.send(polled("SELECT 1; COMMIT", timeout_ms=1))) == ["08007"]
        assert failure(must, sdk.begin(db.c, None)).kind == unknown
        db.rows("/* a tag */ rollback; -- another")
        assert len(db.rows("TABLE parts")) == 2
        with frozen(s):
            assert states(db, db.send(polled("BEGIN", timeout_ms=1))) == ["08007"]
        assert db.run("INSERT INTO parts VALUES (4)").error[0] == "25P02"


def a_body_that_keeps_a_result_leaves_no_transaction(s: Server) -> None:
    kept = Pointer()

    @C.CFUNCTYPE(C.c_void_p, Pointer, Pointer)
    def body(*_: Pointer) -> int | None:
        db.rows("INSERT INTO unfreed VALUES (1)")
        return sdk.execute(db.c, b"SELECT generate_series(1, 100000)", 0, None, C.byref(kept)).value
    with connect(s) as db:
        db.rows("CREATE TABLE unfreed (i int)")
        assert failure(must, sdk.run(db.c, None, 3, body, None)).sqlstate == "55006"
        sdk.result_free(kept)
        assert db.run("INSERT INTO unfreed VALUES (2)").error[0] == "25P02"
        must(sdk.rollback(db.c))
        assert not db.rows("TABLE unfreed")


def a_body_that_ends_its_transaction_gets_a_true_answer(s: Server) -> None:
    @C.CFUNCTYPE(C.c_void_p, Pointer, Pointer)
    def body(*_: Pointer) -> int | None:
        attempts.append(db.rows("INSERT INTO undone VALUES (1)"))
        for step in rest:
            own = {"reset": partial(sdk.reset, db.c), "ignore": Pointer, "conflict": partial(sdk.error_new, b"40001", b"again")}
            error = own[step]() if step in own else sdk.execute(db.c, step.encode(), 0, None, None)
        return error.value
    insert, conflict = "INSERT INTO undone VALUES (2)", "DO $$BEGIN RAISE SQLSTATE '40001'; END$$"
    with connect(s) as db:
        db.rows("CREATE TABLE undone (i int)")
        for rest, sqlstate, tries, rows in (
                *(([sql], "2D000", 1, 0) for sql in (
                    "ROLLBACK", "reset", "ABORT; SELECT 1", "COMMIT", "/* a /* b */ */\fend", f"{insert}; COMMIT AND CHAIN",
                    "ROLLBACK WORK AND CHAIN", "SELECT (ARRAY[1])[1:1], $a$'$a$;;commit",
                    "CREATE FUNCTION label() RETURNS int BEGIN ATOMIC SELECT 1 AS case; END; ROLLBACK AND CHAIN",
                    "CREATE VIEW label AS SELECT begin atomic FROM (SELECT 1 AS begin) s; COMMIT AND CHAIN",
                    "SELECT E'a'\n'\\''; ROLLBACK AND CHAIN")),
                (["ROLLBACK", insert], "2D000", 1, 0), (["reset", "BEGIN", insert], "2D000", 1, 0), (["COMMIT", "ignore"], "2D000", 1, 0),
                (["ROLLBACK", "conflict"], "40001", 3, 0), ([f"SAVEPOINT s; ROLLBACK WORK TO s; {insert}", conflict], "40001", 3, 0),
                (["SELECT '; COMMIT', E'\\'; END', CASE WHEN true THEN 1 END -- ; ABORT"], None, 1, 1),
                (["CREATE FUNCTION atomic() RETURNS int BEGIN ATOMIC SELECT 1; END; DO $$BEGIN NULL; END$$"], None, 1, 1)):
            attempts: list[Any] = []
            error = sdk.run(db.c, None, 3, body, None)
            told = failure(must, error).sqlstate if error else None
            assert (told, len(attempts), len(db.rows("DELETE FROM undone RETURNING i"))) == (sqlstate, tries, rows), rest


def a_transaction_ends_the_calls_that_its_body_has_left(s: Server) -> None:
    firsts = ["SELECT 1", "DO $$BEGIN RAISE SQLSTATE '40001'; END$$", SLEEP]

    @C.CFUNCTYPE(C.c_void_p, Pointer, Pointer)
    def body(*_: Pointer) -> int | None:
        first = firsts.pop()
        with frozen(s) if first == SLEEP else nullcontext():  # No COMMIT was sent, so the outcome is known.
            db.send([*polled(first, timeout_ms=1 if first == SLEEP else 0), *polled("INSERT INTO left_over VALUES (1)")])
            return sdk.receive(db.c, None).value
    with connect(s) as db:
        db.rows("CREATE TABLE left_over (i int)")
        calls = db.send(polled("SELEC"))  # This one is not the body's.
        assert failure(must, sdk.run(db.c, None, 3, body, None)).sqlstate == "55006" and states(db, calls) == ["42601"]
        must(sdk.run(db.c, None, 3, body, None))
        assert db.rows("TABLE left_over") == [["1"]] and db.told.state == "I"


def a_late_program_is_not_a_silent_server(s: Server) -> None:
    with connect(s) as on, connect(s, "off") as off:
        calls = polled("SELECT repeat('x', 8000000) FROM pg_sleep(0.05)", "SELECT 1", timeout_ms=1000)
        for db in on, off:
            db.send(calls)
        time.sleep(3.1)  # The program is elsewhere until the timeout and its grace have passed.
        for db in on, off:
            assert not {"08006", "08007"} & set(states(db, calls))


def end_stalled_session(admin: Sherd, lock: int) -> None:
    terminate = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query = $1 AND clock_timestamp() - query_start > '0.3 s'"
    await_that(lambda: admin.rows(terminate, LARGE.encode()), "the server waits for the client", 60)
    admin.rows(f"SELECT pg_advisory_lock({lock})", timeout_ms=20000)


def a_session_whose_client_does_not_read_can_be_ended(s: Server) -> None:
    with connect(s) as admin, connect(s) as db:
        db.rows("SELECT pg_advisory_lock(3)")
        db.send(polled(LARGE, "SELECT 1"))
        end_stalled_session(admin, 3)


def a_node_that_ends_leaves_true_answers(s: Server) -> None:
    for sig in signal.SIGTERM, signal.SIGKILL:
        with connect(s) as db:
            db.rows(f"CREATE TABLE {sig.name} (i int)")
            calls = db.send(polled(*(f"INSERT INTO {sig.name} SELECT {i} FROM pg_sleep({100 * (i == 30)})" for i in range(600))))
            told = states(db, calls[:10])
            s.process.send_signal(sig)
            told += states(db, calls[10:])
            s.process.wait(60)
            s.start()
            stored = [int(i) for i, in db.rows(f"TABLE {sig.name} ORDER BY 1")]
        assert stored == list(range(len(stored))) and None not in told[len(stored):], (stored, told)
        assert set(told[:len(stored)]) <= {None, "08007"}, (stored, told)


def a_stock_client_needs_a_session(s: Server) -> None:
    import grpc
    from sherd_grpc import Client, fails
    client = Client(f"127.0.0.1:{s.ports['grpc']}")
    message, reply = client.message("sherd.v1.ExecuteStreamRequest"), client.message("sherd.v1.ExecuteReply")
    call = client.channel.stream_stream("/sherd.v1.Sql/ExecuteStream", message.SerializeToString, reply.FromString)
    session = client.call("/sherd.v1.Sql/OpenSession").session

    def run(handle: bytes, *texts: str) -> list[Any]:
        messages = [message(), message(session=handle, requests=[{"sql": sql, "session": session} for sql in texts])]
        return [r.report.error.sqlstate for m in call(iter(messages), timeout=60) for r in m.bundled if r.HasField("report")]
    assert run(session, "SELECT 1", "SELEC", "SELECT 2") == ["", "42601", ""]
    for handle in b"", b"x" * 16:
        assert client.error_of(fails(grpc.StatusCode.NOT_FOUND, run, handle, "SELECT 1")).sqlstate == "08003"
    assert client.error_of(fails(grpc.StatusCode.INVALID_ARGUMENT, run, session, "SELECT '\0'")).sqlstate == "22021"
    with ThreadPoolExecutor(1) as thread, connect(s) as admin:  # A close that cannot wait still stops the requests.
        admin.rows("SELECT pg_advisory_lock(4)")
        queue = thread.submit(fails, grpc.StatusCode.NOT_FOUND, run, session, "SELECT pg_advisory_lock(4)", "SELECT 1")
        await_that(lambda: admin.rows("SELECT FROM pg_locks WHERE NOT granted"), "it waits", 60)
        waiter = client.stream("/sherd.v1.Sql/Execute", timeout=60, session=session, sql="SELECT 1")

        def is_closed() -> bool:
            try:
                client.call("/sherd.v1.Sql/CloseSession", timeout=0.2, session=session)
            except grpc.RpcError as e:
                return e.code() == grpc.StatusCode.NOT_FOUND
            return False
        await_that(is_closed, "it is closed", 20)
        admin.rows("SELECT pg_advisory_unlock(4)")
        queue.result()
        fails(grpc.StatusCode.NOT_FOUND, list, waiter)

        # Replies that are not bundled take another path on loop 0. A client that does not read them cannot keep its locks.
        while (session := client.call("/sherd.v1.Sql/OpenSession").session)[0] != 0:
            pass
        assert run(session, "SELECT pg_advisory_lock(5)") == [""]
        unread = client.stream("/sherd.v1.Sql/Execute", timeout=60, session=session, report=True, sql=LARGE)
        end_stalled_session(admin, 5)
        unread.cancel()
    client.close()


def a_revoked_certificate_ends_an_open_stream(_: Server) -> None:
    with Server() as s:
        certs = s.values["tls.dir"] = make_certs(f"{s.dir}/certs", "sherd", "bob")
        s.values["tls.crl_file"] = revoke(certs)
        s.values["sql.access"] = "[{user: sherd, method: trust, network: 127.0.0.1}, {method: cert}]"
        query(s.start().connect(), "CREATE USER bob")
        bob = f"{certs}/client.bob"
        with connect(s, user="bob", ca_file=f"{certs}/ca.crt", cert_file=f"{bob}.crt", key_file=f"{bob}.key") as db:
            revoke(certs, "client.bob")
            s.process.send_signal(signal.SIGHUP)
            await_that(lambda: db.run("SELECT 1").error, "it is refused", 60)


def main() -> int:
    cases = [the_work_for_a_statement_has_a_budget, calls_and_pipelines_agree_with_libpq,
             a_deep_pipeline_with_large_results_does_not_stall, no_stream_passes_the_megabyte_that_a_proxy_allows,
             an_error_skips_the_calls_up_to_a_sync,
             later_calls_see_what_earlier_ones_have_changed, results_are_taken_one_by_one, a_reset_ends_a_call_that_is_about_to_begin,
             a_cancel_or_a_timeout_ends_one_call, nothing_runs_after_the_session_has_ended,
             a_commit_that_was_sent_ahead_makes_the_outcome_unknown,
             a_stopped_pipeline_leaves_no_half_transaction, a_transaction_ends_the_calls_that_its_body_has_left,
             a_changed_statement_fails_its_transaction, no_retry_is_advised_after_a_commit,
             a_body_that_keeps_a_result_leaves_no_transaction, a_late_program_is_not_a_silent_server,
             a_body_that_ends_its_transaction_gets_a_true_answer, a_session_whose_client_does_not_read_can_be_ended,
             a_node_that_ends_leaves_true_answers, a_revoked_certificate_ends_an_open_stream, a_stock_client_needs_a_session]
    with Server(values={"node.loops": 2}) as s:
        s.start()
        return run_cases([(case.__name__, partial(case, s)) for case in cases if case.__name__ in sys.argv or len(sys.argv) == 1])


if __name__ == "__main__":
    sys.exit(main())
