#!/usr/bin/python3
"""docs/operating/tenants.md: more statements than one loop can serve. Times are multiples of what one statement takes on this machine."""
import collections
import contextlib
import os
import sys
import time
import types
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from server import Server, await_that, expect, expect_text, run_cases

CLIENTS, PATIENCE_S = 150, 300
REPORT = "SELECT sum(length(md5(repeat(v, 50)))) FROM t"
TABLE = "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT i, i FROM generate_series(1, {}) i; ANALYZE t"
POOL = ThreadPoolExecutor(CLIENTS)


@contextlib.contextmanager
def sessions(server, setting):
    with contextlib.ExitStack() as stack:
        found = [stack.enter_context(contextlib.closing(server.connect())) for _ in range(CLIENTS)]
        for db in found:
            query(db, f"SET {setting}")
        yield found


def time_alone(db):
    """The shortest of several runs, since other tests may hold up some."""
    times = []
    for _ in range(10):
        begin = time.monotonic()
        query(db, REPORT)
        times.append(time.monotonic() - begin)
    return min(times)


def outcomes(db, times):
    found = []
    for _ in range(times):
        try:
            found.append(query(db, REPORT)[0][0])
        except psycopg2.Error as e:
            found.append(e.pgcode)
            if e.pgcode == "53000":
                expect_text(str(e), "overloaded", "has not begun", "Try again")
    return found


def flood(clients, times):
    runs = [POOL.submit(outcomes, db, times) for db in clients]
    return collections.Counter(outcome for run in runs for outcome in run.result(PATIENCE_S))


def statements_with_a_timeout_end_or_are_refused(server, admin):
    result, = query(admin, REPORT)[0]
    timeout_ms = 30000 * time_alone(admin)
    while True:  # The machine may be faster by now, and the flood no overload.
        with sessions(server, f"statement_timeout = {round(timeout_ms)}; SET sherd.disable = overload_control") as clients:
            without = flood(clients, 4)
        if without[result] < CLIENTS // 10:
            break
        timeout_ms *= 0.7
    with sessions(server, f"statement_timeout = {round(timeout_ms)}") as clients:
        counts = flood(clients, 4)
    print(f"{dict(counts)}; without the control {dict(without)}")
    expect(set(counts) <= {result, "53000", "57014"} and set(without) <= {result, "57014"}, "there are other outcomes")
    expect(counts[result] > without[result] and counts["53000"] > counts["57014"], "the control has not helped")
    expect(server.metric("sherd_overload_refusals_total") == counts["53000"], "the metric differs")


def those_without_a_timeout_only_wait(server, admin):
    result, = query(admin, REPORT)[0]
    with sessions(server, "statement_timeout = 0") as clients:
        query(admin, "BEGIN; SELECT FROM t LIMIT 1")
        runs = [POOL.submit(outcomes, db, 1) for db in clients]
        with contextlib.closing(server.connect()) as operator:
            await_that(lambda: query(operator, "SELECT count(*) > 50 FROM pg_stat_activity WHERE wait_event = 'StatementQueue'")[0][0],
                       "an operator sees the queue", PATIENCE_S)
        query(admin, f"{REPORT}; COMMIT")
        expect(sum(not run.done() for run in runs) > 10, "an open transaction has waited behind the queue")
        expect([run.result(PATIENCE_S) for run in runs] == [[result]] * CLIENTS, "a statement has failed")


def open_transactions_do_not_keep_others_out(server, admin):
    """Each stays open until all have begun."""
    time_alone(admin)
    with sessions(server, "statement_timeout = 0") as clients:
        for run in [POOL.submit(query, db, f"BEGIN; {REPORT}") for db in clients[:40]]:
            run.result(PATIENCE_S)


def a_waiting_statement_can_be_cancelled(server, admin):
    with sessions(server, "statement_timeout = 0") as clients:
        runs = [POOL.submit(outcomes, db, 1) for db in clients]
        cancel = "SELECT count(pg_cancel_backend(pid)) > 50 FROM pg_stat_activity WHERE wait_event = 'StatementQueue'"
        await_that(lambda: query(admin, "SELECT sum(queued) > 100 FROM sherd_usage")[0][0], "they wait", PATIENCE_S)
        expect(query(admin, cancel)[0][0], "too few have waited")
        expect(sum(run.result(PATIENCE_S) == ["57014"] for run in runs) > 25, "they were not cancelled")
    expect(query(admin, "SELECT sum(queued) FROM sherd_usage") == [(0,)], "some still wait")


def cheap_statements_never_wait(server, admin):
    point = "SELECT v FROM t WHERE id = 1"
    for _ in range(100):
        query(admin, point)
    before = server.metric("sherd_overload_waits_total")
    with sessions(server, "statement_timeout = 0") as clients:
        for db in clients[:20]:
            query(db, "BEGIN")
            query(db, point)
    expect(server.metric("sherd_overload_waits_total") == before, "one has waited")


def work_on_another_node_counts():
    """The rows are few and long, and the router has not seen the statement before the flood. It learns its cost from the shard."""
    os.environ.update(SHERD_LOOPS="1", SHERDD_CLUSTER_FOLLOW_AFTER="0s")
    with Cluster() as cluster:
        leader = cluster.connect(cluster.shard_leader())
        query(leader, f"{TABLE.format(200)}; UPDATE t SET v = repeat(md5(v), 20); ALTER SYSTEM SET sherd.read_leases = off")
        result, = query(leader, REPORT)[0]
        far = types.SimpleNamespace(connect=lambda: cluster.connect(cluster.shard_leader() % 3 + 1))
        with sessions(far, f"statement_timeout = {round(30000 * time_alone(leader))}") as clients:
            first, then = flood(clients, 3), flood(clients, 4)
        print(f"{dict(first)}, and then {dict(then)}")
        expect(then[result] > 0 and then["53000"] > 5 * then["57014"], "the control has not helped")


def main():
    with Server(values={"node.loops": 1}) as server:
        server.start()
        admin = server.connect()
        query(admin, TABLE.format(10000))
        cases = (statements_with_a_timeout_end_or_are_refused, those_without_a_timeout_only_wait, open_transactions_do_not_keep_others_out,
                 a_waiting_statement_can_be_cancelled, cheap_statements_never_wait)
        failed = run_cases([(case.__name__.replace("_", " "), lambda case=case: case(server, admin)) for case in cases])
    return failed | run_cases([("work on another node counts", work_on_another_node_counts)])


if __name__ == "__main__":
    sys.exit(main())
