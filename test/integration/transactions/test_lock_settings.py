#!/usr/bin/python3
"""lock_timeout, deadlock_timeout and log_lock_waits, for each kind of lock. The two sessions of a case are on different nodes."""
import glob
import re
import sys
import time
from collections.abc import Callable
from functools import partial

from cluster import Cluster
from server import await_that, expect, run_cases
from wire import Wire, fields

SCHEMA = """CREATE TABLE near (id int PRIMARY KEY); INSERT INTO near VALUES (0), (1);
            CREATE TABLE far0 (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 1); INSERT INTO far0 VALUES (0);
            CREATE TABLE far1 (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 1); INSERT INTO far1 VALUES (0)"""
# The statement that takes lock 0 or 1, and what the log calls it.
LOCKS = {"one_shard": ("SELECT FROM near WHERE id = {} FOR UPDATE", "a row lock"),
         "two_shards": ("SELECT FROM far{} FOR UPDATE", "a row lock"),
         "tables": ("LOCK TABLE far{}", "a table lock"),
         "advisory": ("SELECT pg_advisory_xact_lock({})", "an advisory lock")}


class Session(Wire):
    """It is in a transaction, and has set what is given only after its first query."""

    def __init__(self, port: int, first: str, **settings: str) -> None:
        super().__init__(port, timeout=60)
        self.pid = self.rows("SELECT pg_backend_pid()")[0][0]
        self.rows(f"BEGIN ISOLATION LEVEL READ COMMITTED; {first}")
        for name, value in settings.items():
            self.rows(f"SET LOCAL {name} = '{value}'")

    def start(self, sql: str, observer: Wire | None = None) -> None:
        """With an observer, it returns once the statement waits."""
        self.send((b"Q", sql.encode() + b"\0"))
        if observer is not None:
            await_that(lambda: observer.rows(f"SELECT pg_blocking_pids({self.pid})") != [("{}",)], "the statement waits")

    def finish(self) -> str:
        """Ends the transaction, and returns the SQLSTATE of the statement that was started."""
        errors = [fields(body)["C"] for kind, body in self.until(b"Z") if kind == b"E"]
        self.rows("ROLLBACK")
        self.close()
        return errors[0] if errors else "00000"


def lock_timeout(cluster: Cluster, lock: str) -> None:
    holder = Session(cluster.sql_port(1), lock.format(0))
    waiter = Session(cluster.sql_port(2), lock.format(1), lock_timeout="20ms", statement_timeout="20s")
    waiter.start(lock.format(0))
    state = waiter.finish()
    holder.rows("ROLLBACK")
    expect(state == "55P03", state)


def deadlock(cluster: Cluster, lock: str, older: dict[str, str], younger: dict[str, str]) -> float:
    """The younger session, which would be the victim by default, must survive. Returns how long the older one has waited."""
    first = Session(cluster.sql_port(1), f"SELECT count(*) FROM near; {lock.format(0)}", **older)
    second = Session(cluster.sql_port(2), f"SELECT count(*) FROM near; {lock.format(1)}", **younger)
    second.start(lock.format(0), Wire(cluster.sql_port(1)))
    began = time.monotonic()
    first.start(lock.format(1))
    states = first.finish(), time.monotonic() - began, second.finish()
    expect(states[::2] == ("40P01", "00000"), f"{states}")
    return states[1]


def deadlock_timeout(cluster: Cluster, lock: str) -> None:
    deadlock(cluster, lock, {}, {"deadlock_timeout": "1h"})
    deadlock(cluster, lock, {"deadlock_timeout": "0"}, {})  # It counts as 1 ms, and not as unset.
    waited = deadlock(cluster, lock, {"deadlock_timeout": "400ms"}, {})
    expect(waited > 0.39, f"the victim has waited for only {waited:.3f} s")


def beside_a_patient_deadlock(cluster: Cluster) -> None:
    """A cycle whose victim is not due yet does not hide one whose victim comes later in the order."""
    lock = LOCKS["advisory"][0]
    patient = [Session(cluster.sql_port(1), lock.format(10 + i), deadlock_timeout="1h") for i in range(2)]
    for i, session in enumerate(patient):
        session.start(lock.format(11 - i), Wire(cluster.sql_port(1)))
    deadlock(cluster, LOCKS["two_shards"][0], {}, {"deadlock_timeout": "1h"})
    patient[0].cancel(cluster.sql_port(1))
    states = [session.finish() for session in patient]
    expect(states == ["57014", "00000"], f"{states}")


def logged(cluster: Cluster, pattern: str) -> list[str]:
    found = []
    for path in glob.glob(f"{cluster.dir}/node2/**/*.log", recursive=True):
        with open(path, encoding="utf-8", errors="replace") as log:
            found += re.findall(pattern, log.read())
    return found


def log_lock_waits(cluster: Cluster, lock: str, name: str) -> None:
    holder = Session(cluster.sql_port(1), lock.format(0))
    waiter = Session(cluster.sql_port(2), lock.format(1), log_lock_waits="on", deadlock_timeout="100ms")
    silent = Session(cluster.sql_port(2), "SELECT", deadlock_timeout="1ms")
    silent.start(lock.format(1), holder)
    waiter.start(lock.format(0))
    line = rf"process {waiter.pid} still waiting for {name} after (\d+) ms: blocked_by={holder.pid} .* statement: {lock[:6]}"
    await_that(lambda: logged(cluster, line), line)
    holder.rows("ROLLBACK")
    expect(waiter.finish() == silent.finish() == "00000", "a waiter has failed")
    await_that(lambda: logged(cluster, f"process {waiter.pid} stopped waiting for {name}"), "the end of the wait is logged")
    waits = logged(cluster, line)
    expect(len(waits) == 1 and int(waits[0]) >= 100 and not logged(cluster, f"process {silent.pid} "), f"{waits}")


def log_lock_waits_at_once(cluster: Cluster) -> None:
    """With deadlock_timeout = 0, which PostgreSQL refuses, a plain wait is logged once and does not fail."""
    lock = LOCKS["one_shard"][0]
    holder = Session(cluster.sql_port(1), lock.format(0))
    waiter = Session(cluster.sql_port(2), "SELECT", log_lock_waits="on", deadlock_timeout="0")
    waiter.start(lock.format(0))
    line = f"process {waiter.pid} still waiting"
    await_that(lambda: logged(cluster, line), line)
    holder.rows("ROLLBACK")
    expect(waiter.finish() == "00000" and len(logged(cluster, line)) == 1, f"{logged(cluster, line)}")


def main() -> int:
    with Cluster(2) as cluster:
        Wire(cluster.sql_port(1)).rows(SCHEMA)
        cases: list[tuple[str, Callable[[], None]]] = [("beside_a_patient_deadlock", partial(beside_a_patient_deadlock, cluster)),
                                                       ("log_lock_waits_at_once", partial(log_lock_waits_at_once, cluster))]
        for kind, (lock, name) in LOCKS.items():
            cases += [(f"lock_timeout_{kind}", partial(lock_timeout, cluster, lock)),
                      (f"deadlock_timeout_{kind}", partial(deadlock_timeout, cluster, lock)),
                      (f"log_lock_waits_{kind}", partial(log_lock_waits, cluster, lock, name))]
        return run_cases([case for case in cases if case[0] in sys.argv[1:] or len(sys.argv) == 1])


if __name__ == "__main__":
    sys.exit(main())
