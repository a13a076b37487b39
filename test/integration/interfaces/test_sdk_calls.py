#!/usr/bin/python3
"""Generated sequences of calls run through libsherd and through libpq, in two databases of one cluster. What is stored, what the
caller is told, and the state of the session must agree. Some statements also go through a stock gRPC client. libsherd
runs with and without its stream, in turn.

The differences that are allowed:
1. A result that is freed early shows only its beginning. The error of the rest goes to the notice callback.
2. A batch or a polled call that fails gives only its error. So does a lone statement whose commit fails, instead of its tag.
3. A COPY that is given up with an empty text has another message.
4. libsherd replaces a lost session, while libpq's session is spared the fault. There the transaction is rolled back, and what cannot be
   restored is dropped. libsherd must report exactly those losses. It may also report a stored default that has changed.
5. A statement that libsherd prepares again keeps its first meaning, even where the server would have read its literals anew.
"""
import argparse
import collections
import contextlib
import multiprocessing
import os
import random
import signal
import sys
import threading
import time
from dataclasses import replace

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", name) for name in ("chaos", "clients")]
from nodes import Cluster  # noqa: E402

from interfaces.libraries import Call, Failure, Postgres, Sherd, Told, must, sdk, threads_that_take_signals  # noqa: E402

SCHEMA = """
CREATE TABLE t (id int PRIMARY KEY, v text, parent int REFERENCES t DEFERRABLE INITIALLY DEFERRED);
CREATE FUNCTION talk() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE 'row %', NEW.id; RETURN NEW; END$$;
CREATE TRIGGER talk BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.v = 'loud') EXECUTE FUNCTION talk();
CREATE FUNCTION put(i int) RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (i) RETURNING id';
CREATE SEQUENCE s; GRANT ALL ON s TO PUBLIC;
GRANT ALL ON t TO PUBLIC; ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY even ON t USING (id % 2 = 0) WITH CHECK (true)"""
STATE = """SELECT current_user, session_user, current_setting('search_path'), current_setting('TimeZone'), current_setting('DateStyle'),
    nullif(current_setting('app.x', true), ''), current_setting('default_transaction_isolation'), current_setting('lo_compat_privileges'),
    (SELECT array_agg(c ORDER BY c) FROM pg_listening_channels() c)"""
UNRESTORABLE = """SELECT to_regclass('pg_temp.scratch') IS NOT NULL OR EXISTS (SELECT FROM pg_cursors WHERE is_holdable)
    OR EXISTS (SELECT FROM pg_prepared_statements WHERE from_sql) OR EXISTS (SELECT FROM pg_listening_channels())
    OR pg_advisory_unlock_shared(1)"""
SETTINGS = {"search_path": ["public", "pg_catalog, public"], "role": ["tenant", "none"], "DateStyle": ["'ISO, DMY'", "'SQL, MDY'"],
            "TimeZone": ["'Asia/Tokyo'", "UTC"], "IntervalStyle": ["sql_standard", "iso_8601"], "lo_compat_privileges": ["on", "off"],
            "app.x": ["a", "''"], "lock_timeout": ["60000", "'2min'"], "default_text_search_config": ["simple", "german"]}
LITERALS = ["'01/02/2020'::date", "'2020-01-02 03:00'::timestamptz", "'-1 2:00'::interval"]
SKIPPED = ("25P02", "the call was skipped, because an earlier one of its pipeline failed")
SLEEP = "INSERT INTO t SELECT 0 FROM pg_sleep(100)"


# ---- the generator ----

def pick(rng, *weighted):
    return rng.choices(weighted[1::2], weighted[::2])[0]


def data_statement(rng):
    key, rows = rng.randint(1, 12), pick(rng, 30, 3, 3, 300, 1, 3000)
    returning = rng.choice(["", " RETURNING id, v"])
    notices, size = pick(rng, 12, (2, 5), 2, (200, 1000), 1, (500, 10000))
    return pick(
        rng, 8, f"INSERT INTO t VALUES ({key}, '{rng.choice(['loud', 'é'])}'){returning}",
        3, f"INSERT INTO t VALUES ({key}, NULL, {rng.randint(1, 12)}){returning}",
        3, f"UPDATE t SET v = v || '+' WHERE id = {key}{returning}", 1, f"DELETE FROM t WHERE id < {key}",
        1, f"INSERT INTO t SELECT g, repeat('w', 900) FROM generate_series(100, {100 + min(rows, 300)}) g{returning}",
        3, f"SELECT * FROM t WHERE id = {key}", 2, "SELECT id FROM t ORDER BY id", 1, f"SELECT put({key})",
        3, f"SELECT g, repeat('x', 500), NULL, '' FROM generate_series(1, {rows}) g",
        1, f"SELECT 1 / ({rows} - g) FROM generate_series(1, {rows}) g", 0.5, rng.choice(["SELEC", "TABLE missing", "", "SELECT"]),
        3, f"DO $$BEGIN INSERT INTO t VALUES ({key}); FOR i IN 1..{notices} LOOP RAISE NOTICE '%', repeat('n', {size}); END LOOP; END$$",
        0.7, f"DO $$BEGIN RAISE 'raised' USING ERRCODE = '{rng.choice(['08003', '08006', '08001', '57P01', '57P03', '40001'])}'; END$$")


def session_statement(rng):
    return pick(
        rng, 3, "SET ROLE tenant", 1, "RESET ROLE", 1, "SET SESSION AUTHORIZATION tenant", 1, "SET LOCAL ROLE tenant",
        1, "SET search_path = \"a 'b\", public", 1, "SET TIME ZONE -3.5", 1, "SET DateStyle = German", 1, "SET lo_compat_privileges = on",
        2, f"SELECT set_config('app.x', 'it''s \\ {rng.randint(1, 9)}', {rng.random() < 0.3})", 1, "DO $$BEGIN SET app.x = 'do'; END$$",
        1, "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ COMMITTED", 1, "RESET ALL", 0.5, "DISCARD ALL",
        0.2, "CREATE TEMP TABLE scratch (i int)", 0.5, "SELECT pg_advisory_lock_shared(1)", 0.5, "PREPARE q AS SELECT 1", 0.3, "EXECUTE q",
        0.5, "DECLARE k CURSOR WITH HOLD FOR VALUES (1), (2)", 0.3, "FETCH k", 1, 'LISTEN "News"',
        1, "NOTIFY \"News\", 'x'", 1, STATE)


def statement(rng, may_copy):
    control = pick(rng, 6, "BEGIN", 5, "COMMIT", 2, "ROLLBACK", 1, "SAVEPOINT s", 1, "ROLLBACK TO s", 0.5, "COMMIT AND CHAIN")
    copy = pick(rng, 3, "COPY t (id, v) FROM STDIN", 1, "COPY (SELECT * FROM t ORDER BY id) TO STDOUT")
    return pick(rng, 8, data_statement(rng), 4, session_statement(rng), 5, control, 2 * may_copy, copy)


def with_parameters(rng):
    key = pick(rng, 20, b"%d" % rng.randint(1, 12), 1, b"x", 1, None)
    value, parent = pick(rng, 5, b"loud", 5, b"", 3, None, 1, b"\xff"), pick(rng, 4, None, 1, b"1")
    return pick(rng, 2, ("INSERT INTO t VALUES ($1, $2, $3)" + rng.choice(["", " RETURNING *"]), (key, value, parent)),
                1, ("SELECT * FROM t WHERE id = $1", (key,)))


def copy_data(rng):
    first, word = rng.choice([1, 20, 1000]), rng.choice([b"loud", b"quiet"])
    lines = [b"%d\t%s\n" % (first + i, word) for i in range(pick(rng, 3, 0, 60, 3, 1, 1500))]
    if rng.random() < 0.3:
        lines.insert(rng.randint(0, len(lines)), rng.choice([b"bad\n", b"%d\tagain\n" % first]))
    data = b"".join(lines)
    cut = rng.randint(0, len(data))
    return [data[:cut], data[cut:]]


def generate_call(rng, way=None):
    way = way or pick(rng, 10, "wait", 2, "prepared", 2, "no result", 2, "batch", 2, "poll")
    is_whole = way in ("batch", "poll")
    count = 1 if way == "prepared" else pick(rng, 5, 1, 2, 2, 1, 4)
    if count == 1 or (is_whole and rng.random() < 0.8):
        pairs = [with_parameters(rng) if rng.random() < 0.25 else (statement(rng, not is_whole), ()) for _ in range(count)]
    else:
        pairs = [("; ".join(statement(rng, not is_whole) for _ in range(count)), ())]
    call = Call(pairs, way, pick(rng, 6, -1, 1, 0, 3, 1, 1, 3))
    if "STDIN" in pairs[0][0]:
        call.copy, call.failure = copy_data(rng), pick(rng, 6, None, 1, b"", 1, b"disk")
    return call


def generate_pipeline(rng: random.Random) -> list[Call]:
    return [replace(generate_call(rng, "poll"), syncs=i % 3 == 2) for i in range(rng.randint(2, 6))]


def assignment(rng):
    name = rng.choice(list(SETTINGS))
    return pick(rng, 5, f"SET {name} = {rng.choice(SETTINGS[name])}", 1, f"RESET {name}")


def generate_failover(rng, fault):
    """State of every kind, a loss, and then everything that shows the state."""
    def default():
        return "store_default", rng.choice(["DATABASE", "ROLE sherd IN DATABASE"]), assignment(rng)

    def change():
        sql = pick(rng, 8, assignment(rng), 5, session_statement(rng), 1, "SELECT setval('s', 7)")
        return pick(rng, 12, ("call", Call([(sql, ())])), 1, default(), 0.5, ("seed",))
    steps = [*(default() for _ in range(rng.randint(0, 2))), ("log_in",), *(change() for _ in range(rng.randint(0, 3)))]
    steps += [("prepare", "SELECT " + ", ".join(f"extract(epoch FROM {x})" for x in LITERALS))]
    steps += [change() for _ in range(rng.randint(1, 6))]
    steps += [("call", Call([(f"BEGIN; {assignment(rng)}", ())]))] * (rng.random() < 0.2)
    return steps + [("lose", fault, rng.random() < 0.7), ("probe",)]


def generate(seed, faults, every):
    """A list of (method of Trial, arguments...)."""
    rng = random.Random(seed)
    fault = faults[seed // every % len(faults)] if seed % every == 0 else "terminate"
    if rng.random() < (0.5 if seed % every == 0 else 0.2):
        return generate_failover(rng, fault)
    steps = [pick(rng, 200, ("call", generate_call(rng)), 2, ("cancel",), 2, ("lose", "terminate", rng.random() < 0.7), 0.5, ("fork",),
                  1, ("signals",), 20, ("pipeline", generate_pipeline(rng))) for _ in range(rng.randint(2, 8))]
    if seed % every == 0:
        steps.insert(rng.randint(2, len(steps)), ("lose", fault, rng.random() < 0.5))
    if rng.random() < 0.3:
        steps.insert(0, ("stock", "; ".join(data_statement(rng) for _ in range(rng.randint(1, 2)))))
    return steps


# ---- the comparison ----

class Difference(Exception):
    pass


class Reported(Exception):
    """libsherd has rightly said that the new session differs, so there is no more to compare."""


def same(what, got, expected):
    if got != expected:
        raise Difference(what, f"gRPC:  {got!r:.600}\n  libpq: {expected!r:.600}")


def compare(call, got, expected):
    for told in (got, expected):
        told.notices = [(state, text.removesuffix("the client gave up")) for state, text in told.notices]
        told.error = told.error and (told.error[0], told.error[1].removesuffix("the client gave up"))
    is_cut = len(got.items) == call.reads and not got.error and call.way in ("wait", "prepared")
    if call.way == "no result" or (expected.error and call.way in ("batch", "poll")):
        expected.items = []
    elif expected.error and ";" not in call.statements[0][0]:
        expected.items = [item for item in expected.items if isinstance(item, (list, bytes))]
    same("results", got.items, expected.items[:call.reads] if call.reads >= 0 else expected.items)
    same("transaction state", got.state, expected.state)
    if is_cut and expected.error:
        same("success of a call that has no result", bool(expected.items) or "STDIN" in call.statements[0][0], True)
        if expected.error[0] == "22012" and got.state == "I" and not got.notices and ";" not in call.statements[0][0]:
            return  # A lone query was stopped before it came to its error.
        expected.notices.append(expected.error)
        expected.error = None
    same("error", got.error, expected.error)
    same("notices", got.notices, expected.notices)


def compare_pipeline(calls: list[Call], db: Sherd, libpq: Postgres) -> None:
    """libpq gets only the calls that must not be skipped."""
    failed: Told | None = None
    for call, told in zip(calls, db.pipeline(calls)):
        if failed and not call.syncs:
            same("skipped call", told, Told(error=SKIPPED, state=failed.state))
        else:
            compare(call, told, libpq.call(call))
            failed = told if told.error else None


stock_clients = {}


def run_in_stock_client(address, sql):
    """In a process of its own, since grpcio has its own threads."""
    import grpc
    from sherd_grpc import Client
    if address not in stock_clients:
        stock_clients[address] = Client(address)
        stock_clients[address].channel = grpc.insecure_channel(address)  # with the default limits
    client, told = stock_clients[address], Told()
    try:
        for m in client.stream("/sherd.v1.Sql/Execute", timeout=120, database="by_grpc", sql=sql):
            told.notices += [(n.sqlstate, n.message) for n in m.notices]
            told.items += [[None if v.null else v.text.encode() for v in row.values] for row in m.rows]
            told.items += [(m.tag.encode(), m.row_count)] if m.done else []
    except grpc.RpcError as e:
        error = client.error_of(e)
        told.error = (error.sqlstate, error.message) if error else (str(e.code()), e.details())
    return told


class Trial:
    """The last node is never harmed, and libpq's sessions are there."""

    def __init__(self, cluster, stock):
        self.cluster, self.stock_process, self.safe = cluster, stock, cluster.nodes[-1]
        self.addresses = {f"{n.host}:{n.grpc_port}": n for n in cluster.nodes}
        self.own_threads = {t.native_id for t in threading.enumerate()}
        with self.libpq("sherd") as db:
            for sql in ("CREATE ROLE tenant", "CREATE DATABASE by_grpc", "CREATE DATABASE by_libpq"):
                db.rows(sql)
        self.observers = [self.libpq("by_grpc"), self.libpq("by_libpq")]
        for db in self.observers:
            db.rows(SCHEMA)
        self.clients, self.faults, self.no_stream = [], collections.Counter(), False

    def libpq(self, database):
        return Postgres(self.safe.host, self.safe.sql_port, database)

    def libsherd(self):
        return Sherd(endpoints=",".join(self.addresses), database="by_grpc", no_stream=self.no_stream)

    def disconnect(self):
        while self.clients:
            self.clients.pop().close()

    def take_rows(self):
        return [sorted(db.rows("DELETE FROM t RETURNING *")) for db in self.observers]

    def log_in(self):
        self.disconnect()
        self.sherd, self.oracle = self.clients = [self.libsherd(), self.libpq("by_libpq")]
        self.pid, self.changed = self.sherd.value("SELECT pg_backend_pid()"), set()

    def run(self, steps):
        if not self.clients:
            self.log_in()
        try:
            with contextlib.suppress(Reported):
                for self.at, (name, *arguments) in enumerate(steps):
                    getattr(self, name)(*arguments)
                for sql in ("COMMIT", STATE, "DISCARD ALL", STATE):
                    self.call(Call([(sql, ())]))
        finally:
            for target in {step[1] for step in steps if step[0] == "store_default"}:
                self.store_default(target, "RESET ALL")
            if ("log_in",) in steps:
                self.disconnect()
        same("stored rows", *self.take_rows())

    def store_default(self, target, change):
        self.observers[0].rows(f"ALTER {target} by_grpc {change}; ALTER {target} by_libpq {change}")
        self.changed.add(f"setting {change.split()[1].lower()}")

    def seed(self):
        self.call(Call([("SELECT setseed(0.5)", ())]))
        self.changed.add("random seed")

    def prepare(self, sql):
        for c in self.clients:
            c.prepare("kept", sql)
        self.meaning = self.oracle.rows("kept", way="by name")

    def probe(self):
        same("prepared statement after a failover", self.sherd.rows("kept", way="by name"), self.meaning)
        shown = "SELECT " + ", ".join([*LITERALS, *(f"current_setting('{name}', true)" for name in SETTINGS)])
        for sql in (shown, "RESET ALL", shown, *["SELECT random()"] * ("random seed" in self.changed)):
            self.call(Call([(sql, ())]))
        got, expected = (c.run("SELECT currval('s')") for c in self.clients)
        same("currval after a failover", expected if got.error else got, expected)

    def call(self, call):
        compare(call, self.sherd.call(call), self.oracle.call(call))
        same("notifications", *(list(iter(c.notification, None)) for c in self.clients))

    def pipeline(self, calls: list[Call]) -> None:
        compare_pipeline(calls, self.sherd, self.oracle)
        self.call(Call([("COMMIT", ())]))  # A later transaction of the pipeline may keep notifications back.

    def stock(self, sql):
        got, expected = self.stock_process.apply(run_in_stock_client, (list(self.addresses)[-1], sql)), self.oracle.run(sql)
        same("error of a stock client", got.error, expected.error)
        same("results of a stock client", got, expected)

    def interrupted(self, client, interrupt, **more):
        """Runs SLEEP, and calls interrupt() meanwhile until that returns true."""
        told = []
        thread = threading.Thread(target=lambda: told.append(client.run(SLEEP, **more)))
        thread.start()
        self.own_threads.add(thread.native_id)
        while not thread.join(0.005) and thread.is_alive() and not interrupt():
            pass
        thread.join()
        return told[0]

    def cancel(self):
        same("cancel", *(self.interrupted(c, c.cancel) for c in self.clients))

    def signals(self):
        same("threads that take signals", threads_that_take_signals(self.own_threads), [])

    def fork(self):
        if (child := os.fork()) == 0:
            signal.alarm(20)
            with contextlib.suppress(Failure):
                own = self.libsherd()
                for _ in range(100):
                    own.run("SELECT 1")
            os._exit(0)
        same("end of a forked child", os.waitpid(child, 0)[1], 0)

    def activity(self):
        return self.observers[0].rows("SELECT wait_event FROM pg_stat_activity WHERE pid = $1", self.pid.encode())

    def harm(self, fault, node):
        if fault == "terminate":
            self.observers[0].rows("SELECT pg_terminate_backend($1)", self.pid.encode())
        elif fault == "cut":
            self.cluster.net.isolate(node.number, [n.number for n in self.cluster.nodes])
        else:
            {"kill": node.kill, "freeze": node.pause, "stop": lambda: node.terminate(120)}[fault]()
        return True

    def lose(self, fault, is_idle):
        node = self.addresses[self.sherd.endpoint()]
        fault = "terminate" if node is self.safe else fault
        self.faults[fault] += 1
        state, errors = chr(sdk.transaction_state(self.sherd.c)), []
        self.oracle.run("ROLLBACK")
        has_loss = self.oracle.value(UNRESTORABLE) == "t"
        self.oracle.rows("CLOSE ALL; DEALLOCATE ALL; DISCARD TEMP; SELECT pg_advisory_unlock_all()")
        try:
            if is_idle or state == "E":
                self.harm(fault, node)
            else:
                told = self.interrupted(self.sherd, lambda: self.activity() == [["PgSleep"]] and self.harm(fault, node), timeout_ms=10000)
                errors.append(told.error)
                if fault in ("kill", "freeze"):
                    same("error of a statement whose node went", told.error[0], "08007" if state == "I" else "08006")
            self.await_new_session(errors)
        finally:
            if fault != "terminate":
                assert not self.cluster.heal(), "a node has ended by itself"
                self.cluster.wait_ready(120)
        same("report of a lost transaction", state != "I" and not errors, False)
        losses = [e[1] for e in errors if e[0] == "57P01" and "was lost with" in e[1]]
        if any(what in loss for what in self.changed for loss in losses):
            raise Reported
        if state == "I" and not is_idle and fault != "terminate":  # The interrupted call may have ended without a report.
            has_loss |= any("unreported changes" in loss for loss in losses)
        is_split = len(losses) == 2 and "advisory locks" in losses[0] and losses[1].endswith("its undelivered notifications")
        same("report of lost state", len(losses) - is_split, has_loss)
        same("state after a failover", *(c.rows(STATE) for c in self.clients))

    def await_new_session(self, errors):
        end = time.monotonic() + 90
        while time.monotonic() < end and "42501" not in dict(errors):
            told = self.sherd.run("SELECT pg_backend_pid(), count(*) FROM t", timeout_ms=3000)
            if told.error:
                errors.append(told.error)
                must(sdk.rollback(self.sherd.c))
            elif told.items[0][0].decode() != self.pid:
                self.pid = told.items[0][0].decode()
                return
        if "setting role" in self.changed and "42501" in dict(errors):
            raise Reported
        raise Difference("stays on a node that cannot serve", str(errors[-1:]))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seed", type=int, default=1, help="of the first sequence")
    parser.add_argument("--count", type=int, default=200)
    parser.add_argument("--nodes", type=int, default=3, help="with 1, a fault only terminates the session")
    parser.add_argument("--faults", default="kill", help="some of kill,stop,freeze,cut; the last needs root for network namespaces")
    parser.add_argument("--fault-every", type=int, default=200, metavar="SEQUENCES")
    o = parser.parse_args()
    found, ran = collections.Counter(), collections.Counter()
    with Cluster(o.nodes, use_namespaces="cut" in o.faults) as cluster, multiprocessing.Pool(1) as stock:
        cluster.start()
        trial = Trial(cluster, stock)
        for seed in range(o.seed, o.seed + o.count):
            steps = generate(seed, o.faults.split(","), o.fault_every)
            ran.update(step[0] for step in steps)
            if seed % 20 == 0 or seed % o.fault_every == 0:  # back to the first node, and to a connection without a descriptor
                trial.disconnect()
            trial.no_stream = seed // 20 % 3 == 1
            try:
                trial.run(steps)
            except Difference as e:
                found[e.args[0]] += 1
                print(f"seed {seed}: {e.args[0]}", *(f"{step!r:.500}" for step in steps[:trial.at + 1]), e.args[1], sep="\n  ", flush=True)
                trial.disconnect()
                trial.take_rows()
            if seed % 500 == 0:
                print(f"up to seed {seed}: {sum(found.values())} differences", flush=True)
        trial.disconnect()
    print(f"{o.count} sequences with {dict(ran + trial.faults)}; differences: {dict(found) or 'none'}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
