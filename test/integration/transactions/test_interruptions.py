#!/usr/bin/python3
"""The answer to a statement matches its outcome, wherever the statement is interrupted.

    test_interruptions.py [--seed N] [--statements N] [--case N] [--keep-going] [--verbose]

Each generated request (interrupted_cases.py) first runs undisturbed, which gives its answer and its effects. It then runs again
and again with a cancel, a timeout, a failed allocation or the end of its session at its first, second, ... point of interruption
(sherd.force_interrupt), until it passes untouched. After an error the data must be as before. After a success the answer and the
data must be those of the undisturbed run. No lock and no memory may be left.

--statements is the number of interrupted runs, and --case repeats one case of a seed. Set TMPDIR=/dev/shm for long runs.
"""
import argparse
import collections
import os
import random
import struct
import sys
import time

import grpc

from cluster import Cluster
from transactions.interrupted_cases import CATALOG, REACHES, SCHEMA, Case, generate, refill
from waiting import Failed, await_that
from wire import Lost, Wire, fields, row

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "clients"))
from sherd_grpc import Client  # noqa: E402

ERRORS = {"cancel": {"57014"}, "timeout": {"57014", "25P04"}, "memory": {"53200"}, "terminate": {"57P01", "57014", "08007"}}
PATIENCE_S = 30
SYNC = (b"S", b"")
Answer = collections.namedtuple("Answer", "error results")  # The SQLSTATE or None, and the sorted rows and tags.


def query(sql):
    return b"Q", sql.encode() + b"\0"


def arming(kind, point):
    return f"SET sherd.force_interrupt_at = {point}; SET sherd.force_interrupt = {kind}"


class WireClient:
    def __init__(self, cluster, case):
        self.wire = Wire(cluster.sql_port(case.node), timeout=2 * PATIENCE_S, settings=case.settings)
        self.pid, self.is_in_block = struct.unpack(">I", self.wire.key[:4])[0], False
        self.messages = self.messages_of(case)

    def messages_of(self, case):
        data = [(b"d", case.data), (b"c", b"")] if case.data else []
        if case.way == "simple":
            return [query("; ".join(case.request)), *data]
        out = []
        for i, sql in enumerate(case.request):
            name = f"s{i}".encode() if case.way == "prepared" else b""
            parse = b"P", name + b"\0" + sql.encode() + b"\0\0\0"
            if name:
                self.wire.send(parse, SYNC)
                self.answer()
            formats = struct.pack(">HH", 1, 1) if case.way == "binary" else b"\0\0"
            out += [parse] * (not name) + [(b"B", b"\0" + name + b"\0\0\0\0\0" + formats)]
            has_rows = "RETURNING" in sql or sql.startswith("SELECT")
            limits = {"one row": [1], "row by row": [1, 0] if has_rows else [1]}.get(case.way, [0])
            out += [(b"E", b"\0" + struct.pack(">I", limit)) for limit in limits]
        return [*out, *data, SYNC]

    def answer(self):
        error, results = None, []
        try:
            while (message := self.wire.message())[0] != b"Z":
                if message[0] == b"E":
                    error = error or fields(message[1])["C"]
                elif message[0] in b"DCds":
                    results.append(message)
            self.is_in_block = message[1] != b"I"
        except (Lost, ConnectionResetError):
            if error is None:
                raise Failed("the connection has ended without an error") from None
        return Answer(error, sorted(results))

    def run(self, sql):
        self.wire.send(query(sql))
        return self.answer()

    def request(self, first=None):
        self.wire.send(*([query(first)] if first else []), *self.messages)
        if first and (error := self.answer().error):
            raise Failed(f"{first}: {error}")
        return self.answer()

    def close(self):
        self.wire.close()


class GrpcClient:
    """`calls` are the channel to the node and its methods, which take long to look up."""

    def __init__(self, calls, case):
        self.client, self.methods, self.is_in_block = *calls, False
        self.session = self.call("OpenSession", user="sherd", database="sherd", settings=case.settings).session
        self.pid = int(self.run("SELECT pg_backend_pid()").results[-1][0])
        self.fields, self.may_be_gone = {"sql": "; ".join(case.request)}, case.kind == "terminate"
        if case.way == "grpc prepared":
            self.call("PrepareStatement", session=self.session, name="s", sql=case.request[0])
            self.fields = {"prepared": "s"}

    def call(self, name, /, **values):
        if name not in self.methods:
            self.methods[name] = self.client.method("/sherd.v1.Sql/" + name)
        method, request = self.methods[name]
        return method(request(**values), timeout=7200)  # A nearer deadline would hide the session's timeout.

    def execute(self, **values):
        results = []
        try:
            for reply in self.call("Execute", session=self.session, **values):
                results += [tuple(v.text for v in r.values) for r in reply.rows] + [("", reply.tag)] * reply.done
                self.is_in_block = reply.transaction != "I" if reply.done else self.is_in_block
        except grpc.RpcError as e:
            self.is_in_block = True  # An error does not tell.
            return Answer(self.client.error_of(e).sqlstate, [])
        return Answer(None, sorted(results))

    def run(self, sql):
        return self.execute(sql=sql)

    def request(self, first=None):
        if first and (error := self.run(first).error):
            raise Failed(f"{first}: {error}")
        return self.execute(**self.fields)

    def close(self):
        try:
            self.call("CloseSession", session=self.session)
        except grpc.RpcError as e:
            if not self.may_be_gone or e.code() != grpc.StatusCode.NOT_FOUND:
                raise


class World:
    def __init__(self, cluster):
        self.cluster, self.grpc = cluster, {}
        self.watchers = {n: Wire(cluster.sql_port(n), timeout=2 * PATIENCE_S, settings={"sherd.forward_calls": "off"}) for n in (1, 2, 3)}
        self.watchers[1].rows(SCHEMA)
        for tables in REACHES.values():
            self.watchers[1].rows(refill(tables))
        self.listener = Wire(cluster.sql_port(1), timeout=2 * PATIENCE_S)
        self.listener.rows("LISTEN news")

    def connect(self, case):
        if not case.way.startswith("grpc"):
            return WireClient(self.cluster, case)
        if case.node not in self.grpc:
            self.grpc[case.node] = Client(f"127.0.0.1:{self.cluster.sql_port(case.node) + 1}"), {}
        return GrpcClient(self.grpc[case.node], case)

    def count_notifications(self):
        """Of those since the last call. They come in the order of their commits."""
        self.watchers[1].rows("NOTIFY news, 'end'")
        count = 0
        while not self.listener.until(b"A")[-1][1].endswith(b"\0end\0"):
            count += 1
        return count


class Sweep:
    """All runs of one case."""

    def __init__(self, world, case):
        self.world, self.case, self.watcher = world, case, world.watchers[case.node]
        self.looks = [query(f"SELECT '{t}', * FROM {t} FOR UPDATE NOWAIT") for t in case.tables] + [query(CATALOG)] * bool(case.undo)
        is_elsewhere = case.kind.startswith("forwarded")
        self.counters = [wire for node, wire in world.watchers.items() if (node != case.node) == is_elsewhere]
        self.client, self.point, self.successes, self.may_notify = None, 0, 0, 0
        self.start = self.data()

    def data(self):
        """The rows of the case's tables. Reading them shows that none is locked."""
        rows = []

        def look():
            self.watcher.send(*self.looks)
            messages = [m for _ in self.looks for m in self.watcher.until(b"Z")]
            rows[:] = sorted(body for kind, body in messages if kind == b"D")
            return next((fields(body)["M"] for kind, body in messages if kind == b"E"), None)
        # A rollback releases its locks in the background if the session does not know where they are.
        await_that(lambda: look() is None, lambda: f"no row is locked: {look()}", PATIENCE_S)
        return rows

    def forced(self):
        return sum(int(wire.rows("SELECT current_setting('sherd.forced_interrupts')")[0][0]) for wire in self.counters)

    def check_locks(self):
        sql = f"SELECT locktype, mode FROM pg_locks WHERE locktype IN ('relation', 'advisory') AND pid = {self.client.pid}"
        await_that(lambda: not self.watcher.rows(sql), lambda: f"no lock is left: {self.watcher.rows(sql)}", PATIENCE_S)

    def memory(self):
        return int(self.watcher.rows(f"SELECT memory_bytes FROM sherd_session_memory WHERE pid = {self.client.pid}")[0][0])

    def restore(self, data):
        if data != self.start:
            if self.case.undo:
                self.watcher.rows(self.case.undo)
            self.watcher.rows(refill(self.case.tables))

    def must(self, statements):
        for sql in statements:
            if error := self.client.run(sql).error:
                raise Failed(f"{sql}: {error}")

    def run(self, first=None):
        """One run, to the end of its transaction. Returns the answer and the data."""
        case, is_last = self.case, first is not None and self.case.kind == "terminate"
        self.client = self.client or self.world.connect(case)
        self.must(case.before)
        answer = self.client.request(first)
        if not is_last:
            self.must(case.recovery if answer.error else case.after)
            self.must(["ROLLBACK"] * self.client.is_in_block)
        else:
            self.client.close()
        if case.has_locks:
            self.check_locks()
        self.client = None if is_last else self.client
        self.successes += answer.error is None
        self.may_notify += answer.error == "08007"
        return answer._replace(results=[]) if case.has_varying_rows or answer.error else answer, self.data()

    def after_errors(self):
        """The data that an error may leave."""
        if not self.case.kept:
            return [self.start]
        self.watcher.rows(self.case.kept)
        kept = self.data()
        self.restore(kept)
        return [kept] if self.case.recovery else [self.start, kept]

    def judge(self, got, wanted, after_errors):
        (answer, data), (right, complete) = got, wanted
        if answer.error not in {None, right.error, *ERRORS[self.case.kind.split("_")[-1]]}:
            raise Failed(f"the error {answer.error}")
        if answer.error is None and answer != right:
            raise Failed(f"the answer {str(answer)[:400]} in place of {str(right)[:400]}")
        if answer.error is None and data != complete:
            raise Failed(f"a success has left {[row(r) for r in data]} in place of {[row(r) for r in complete]}")
        if answer.error and data not in after_errors + [complete] * (answer.error == "08007"):
            raise Failed(f"the error {answer.error} has left {[row(r) for r in data]}")

    def interrupt_everywhere(self, wanted, after_errors, tally):
        forced = self.forced()
        for self.point in range(1, sys.maxsize, self.case.stride):
            got = self.run(arming(self.case.kind, self.point))
            self.judge(got, wanted, after_errors)
            self.restore(got[1])
            before, forced = forced, self.forced()
            if forced == before:
                break
            tally[got[0].error or "success"] += 1
        if got != wanted:
            raise Failed(f"nothing was interrupted, and the answer is {got[0].error}")
        if self.client:
            self.check_locks()

    def all_points(self, tally):
        after_errors = self.after_errors()
        wanted = self.run()
        self.judge(wanted, wanted, after_errors)
        self.restore(wanted[1])
        self.must(["BEGIN", "SELECT 1", "COMMIT"])  # From its first block on, a session keeps an arena for replays.
        memory = self.memory()
        self.interrupt_everywhere(wanted, after_errors, tally)
        # An interruption may make the session cache another plan. A leak shows again in a second sweep.
        if self.client and (kept := self.memory()) > memory:
            self.interrupt_everywhere(wanted, after_errors, collections.Counter())
            await_that(lambda: self.memory() <= kept, lambda: f"{self.memory() - kept} bytes are freed", PATIENCE_S)
        if self.case.notifies and not 0 <= self.world.count_notifications() - self.successes <= self.may_notify:
            raise Failed(f"the notifications are not those of {self.successes} successes")

    def abandon(self):
        self.restore(self.data())
        self.world.count_notifications()


def only_superusers(cluster):
    admin = Wire(cluster.sql_port(1))
    admin.rows("CREATE ROLE clerk; SET ROLE clerk")
    errors = [fields(body)["C"] for kind, body in admin.query("SET sherd.force_interrupt = cancel") if kind == b"E"]
    assert errors == ["42501"], errors
    admin.close()


def client_that_does_not_read(world):
    """A committed statement that waits for its client outlasts a cancel, but it ends with its session."""
    watcher, port = world.watchers[1], world.cluster.sql_port(1)
    for event, error in ("cancel", None), ("terminate", "08007"), ("close", None):
        client = WireClient(world.cluster, Case([], ["UPDATE plain SET s = 'sent' RETURNING repeat('x', 6000000)"]))
        client.wire.send(*client.messages)
        await_that(lambda: not watcher.rows("SELECT s FROM plain WHERE s <> 'sent'"), "the commit")
        if event == "cancel":
            client.wire.cancel(port)
        elif event == "terminate":
            watcher.rows(f"SELECT pg_terminate_backend({client.pid})")
        assert event == "close" or client.answer().error == error, event
        client.close()
        sql = f"SELECT state FROM pg_stat_activity WHERE pid = {client.pid}"
        await_that(lambda sql=sql: not watcher.rows(sql), f"the session ends with its client after {event}", PATIENCE_S)
        watcher.rows(refill(["plain"]))


def end_between_commit_and_sync(world):
    """The session ends while it waits for the release of its locks, after COMMIT and before it has read the Sync."""
    request = ["BEGIN ISOLATION LEVEL READ COMMITTED", "DELETE FROM hashed WHERE v >= 4", "COMMIT"]
    for node in world.watchers:
        Sweep(world, Case(["hashed"], request, way="extended", kind="terminate", node=node)).all_points(collections.Counter())


def timeout_of_grpc_request(world):
    client = world.connect(Case([], way="grpc"))
    answer = client.execute(sql="INSERT INTO plain VALUES (50, 1, 'x') RETURNING pg_sleep(600)", timeout_ms=20)
    assert answer.error == "57014", answer
    assert not world.watchers[1].rows("SELECT FROM plain WHERE id = 50")
    client.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--statements", type=int, default=500)
    parser.add_argument("--case", type=int)
    parser.add_argument("--keep-going", action="store_true")
    parser.add_argument("--verbose", action="store_true")
    args = parser.parse_args()
    tally, failures, number = collections.Counter(), 0, args.case or 1
    with Cluster(3) as cluster:
        only_superusers(cluster)
        world = World(cluster)
        client_that_does_not_read(world)
        end_between_commit_and_sync(world)
        timeout_of_grpc_request(world)
        while sum(tally.values()) < args.statements and number == (args.case or number) and (args.keep_going or not failures):
            sweep, wrong = Sweep(world, generate(random.Random(f"{args.seed} {number}"))), None
            try:
                sweep.all_points(tally)
            except Failed as e:
                wrong = e
            if sweep.client:
                sweep.client.close()
            if wrong:
                failures += 1
                print(f"--seed {args.seed} --case {number}, {sweep.case.kind} at point {sweep.point}: {wrong}")
                print(f"    {sweep.case}", flush=True)
                sweep.abandon()
            elif args.verbose:
                case = sweep.case
                print(f"{time.strftime('%X')} case {number}: {sweep.point} points of {case.kind}, {case.way}: {case.request}", flush=True)
            number += 1
    print(f"{sum(tally.values())} interrupted statements in {number - (args.case or 1)} cases, {failures} wrong; answers: {dict(tally)}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
