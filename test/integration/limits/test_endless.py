#!/usr/bin/python3
"""A statement that never ends leaves the node usable and can be stopped, and a refusal of memory by the kernel ends only
statements."""
import resource
import sys

from server import Server, await_that, expect, run_cases
from wire import Wire, fields

MB = 1 << 20
ENDLESS = ["DO $$ BEGIN LOOP COMMIT; END LOOP; END $$",
           "DO $$ BEGIN LOOP ROLLBACK AND CHAIN; END LOOP; END $$",
           "CALL deeper(1)",
           "DO $$ BEGIN LOOP BEGIN PERFORM pg_sleep(0.01); EXCEPTION WHEN OTHERS THEN END; END LOOP; END $$"]
CATCHING = "DO $$ BEGIN LOOP BEGIN PERFORM pg_sleep(0.01); EXCEPTION WHEN query_canceled THEN END; END LOOP; END $$"
LARGE = ["SELECT length(repeat('x', 400000000))",
         "SELECT length(string_agg(repeat('x', 10000), '')) FROM generate_series(1, 40000)",
         "SELECT cardinality(array_agg(repeat('x', 10000) || g)) FROM generate_series(1, 20000) g"]


def one_loop():
    return Server(values={"node.loops": 1})


def errors(messages):
    return [fields(body)["C"] for kind, body in messages if kind == b"E"]


def begin(server, observer, sql):
    """Returns the statement's connection once another session sees it running."""
    w = Wire(server.ports["sql"])
    pid = w.rows("SELECT pg_backend_pid()")[0][0]
    w.send((b"Q", sql.encode() + b"\0"))
    await_that(lambda: observer.rows(f"SELECT 1 FROM pg_stat_activity WHERE pid = {pid} AND state = 'active'"), f"{sql[:80]} is active")
    return w


def endless_statements_can_be_stopped():
    with one_loop() as s:
        observer = Wire(s.start().ports["sql"])
        observer.rows("CREATE PROCEDURE deeper(n int) LANGUAGE plpgsql AS "
                      "$$ BEGIN FOR i IN 1..n LOOP COMMIT; END LOOP; CALL deeper(n + 1); END $$")
        for sql in ENDLESS:
            w = Wire(s.ports["sql"], settings={"statement_timeout": "50ms"})
            expect(errors(w.query(sql)) == ["57014"], f"no timeout: {sql}")
        for sql in [*ENDLESS, CATCHING]:
            w = begin(s, observer, sql)
            w.cancel(s.ports["sql"])
            expect(errors(w.until(b"Z")) == ["57014"], f"no cancel: {sql}")
        w = Wire(s.ports["sql"], settings={"statement_timeout": "20ms", "transaction_timeout": "200ms"})
        expect(errors(w.query(CATCHING)) == ["25P04"], "a handler has switched transaction_timeout off")
        running = [begin(s, observer, sql) for sql in (ENDLESS[0], CATCHING)]
        expect(s.stop() == 0, f"{len(running)} statements have kept the server from stopping")


def a_long_message_times_out():
    with one_loop() as s:
        w = Wire(s.start().ports["sql"])
        answer = w.query("SET transaction_timeout = 2; BEGIN;" + "DEALLOCATE ALL;" * 30000 + "COMMIT")
        expect(errors(answer) == ["25P04"], "it has run to its end")


def address_space(server):
    with open(f"/proc/{server.process.pid}/statm") as f:
        return int(f.read().split()[0]) * resource.getpagesize()


def refused_memory_ends_statements():
    with one_loop() as s:
        clients = [Wire(s.start().ports["sql"])]
        with open(f"/proc/{s.process.pid}/maps") as f:
            if "san.so" in f.read():
                return "a sanitizer cannot run with a limit on its address space"
        clients += [Wire(s.ports["sql"]) for _ in range(40)]
        _, hard = resource.prlimit(s.process.pid, resource.RLIMIT_AS)
        resource.prlimit(s.process.pid, resource.RLIMIT_AS, (address_space(s) + 100 * MB, hard))
        for w in clients:
            w.send((b"Q", b"SELECT pg_sleep(0.2)\0"))
        outcomes = {tuple(errors(w.until(b"Z"))) for w in clients}
        expect(outcomes == {(), ("53200",)}, f"with too few stacks: {outcomes}")
        for sql in LARGE * 3:
            expect(errors(clients[0].query(sql)) == ["53200"], f"not refused: {sql}")
        resource.prlimit(s.process.pid, resource.RLIMIT_AS, (hard, hard))
        expect(clients[1].rows("SELECT length(repeat('x', 100000000))") == clients[1].rows("SELECT 100000000"), "no recovery")
        return None


if __name__ == "__main__":
    sys.exit(run_cases([(f.__name__.replace("_", " "), f) for f in (
        endless_statements_can_be_stopped, a_long_message_times_out, refused_memory_ends_statements)]))
