#!/usr/bin/python3
"""The shortcuts of transactions over several shards save work and change no result, and `sherd status` suggests avoiding them."""
import json
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from server import await_that, expect, metric, run_cases

CLIENTS, ROUNDS = 4, 60
TABLES = ("account", "teller", "branch")


def make_tables(conn):
    for table in TABLES:
        query(conn, f"DROP TABLE IF EXISTS {table}; CREATE TABLE {table} (id int PRIMARY KEY, n int) WITH (sharding = 'hash', shards = 2)")
        query(conn, f"INSERT INTO {table} SELECT generate_series(0, {CLIENTS}), 0")


def transfer(conn, client, amount):
    """All clients wait for the same branch. Returns its new value."""
    while True:
        try:
            query(conn, "BEGIN")
            for table in TABLES[:2]:
                query(conn, f"UPDATE {table} SET n = n + %s WHERE id = %s", (amount, client))
            (n,), = query(conn, "UPDATE branch SET n = n + 1 WHERE id = 0 RETURNING n")
            query(conn, "COMMIT")
            return n
        except psycopg2.errors.SerializationFailure:
            query(conn, "ROLLBACK")


def session(cluster, switched_off):
    conn = cluster.connect()
    query(conn, f"SET sherd.disable = '{switched_off}'")
    return conn


def same_results(cluster):
    admin = cluster.connect()
    for switched_off in "", "partial_refresh", "lazy_finalize", "partial_refresh, lazy_finalize":
        query(admin, "; ".join(f"UPDATE {table} SET n = 0" for table in TABLES))

        def work(client, switched_off=switched_off):
            conn = session(cluster, switched_off)
            return [transfer(conn, client, amount) for amount in range(ROUNDS)]

        with ThreadPoolExecutor(CLIENTS) as pool:
            seen = sorted(n for values in pool.map(work, range(CLIENTS)) for n in values)
        expect(seen == list(range(1, CLIENTS * ROUNDS + 1)), f"without {switched_off}, the branch has had the values {seen}")
        for table in TABLES[:2]:
            sums = query(admin, f"SELECT DISTINCT n FROM {table} WHERE id < {CLIENTS}")
            expect(sums == [(sum(range(ROUNDS)),)], f"without {switched_off}, {table} has {sums}")


def refresh_is_partial(cluster):
    """With the switch on, the branch's shard refreshes by itself, and the statement does not run again."""
    other, retries = cluster.connect(), {}
    for switched_off in "", "partial_refresh":
        conn = session(cluster, switched_off)
        query(conn, "SET sherd.reserve_reads = off; BEGIN; UPDATE account SET n = n + 1 WHERE id = 1")
        (before,), = query(other, "UPDATE branch SET n = n + 1 WHERE id = 0 RETURNING n")
        count = metric(cluster.port + 3, "sherd_txn_retries_total")
        expect(query(conn, "UPDATE branch SET n = n + 1 WHERE id = 0 RETURNING n") == [(before + 1,)], "an update is lost")
        query(conn, "COMMIT")
        retries[switched_off] = metric(cluster.port + 3, "sherd_txn_retries_total") - count
    expect(list(retries.values()) == [0, 1], retries)


def finalize_rides(cluster):
    """A commit that follows at once takes the Finalize of the last one along."""
    def syncs(switched_off):
        conn = session(cluster, switched_off)
        before = metric(cluster.port + 3, "sherd_raft_log_sync_seconds_count")
        query(conn, """DO $$ BEGIN FOR i IN 1..300 LOOP INSERT INTO account VALUES (100 + i, 0); INSERT INTO teller VALUES (100 + i, 0);
                       COMMIT; END LOOP; END $$""")
        count = metric(cluster.port + 3, "sherd_raft_log_sync_seconds_count") - before
        expect(query(conn, "SELECT count(*) FROM account JOIN teller USING (id) WHERE id > 100") == [(300,)], "rows are missing")
        query(conn, "DELETE FROM account WHERE id > 100; DELETE FROM teller WHERE id > 100")
        return count

    counts = []
    await_that(lambda: counts.append((syncs(""), syncs("lazy_finalize"))) or counts[-1][0] < counts[-1][1], "fewer syncs", 120)
    return f"{counts[-1][0]:.0f} syncs instead of {counts[-1][1]:.0f}"


def colocation_is_suggested(cluster):
    def suggestions():
        return json.loads(cluster.cli("status", "-p", str(cluster.port + 1), "--json").stdout)["suggestions"]

    def write():
        conn = cluster.connect()
        while not is_over.is_set():
            query(conn, f"UPDATE account SET n = 1 WHERE id = 1; UPDATE {partner} SET n = 1 WHERE id = 1")

    query(cluster.connect(), "CREATE TABLE near (id int PRIMARY KEY, n int) WITH (colocate_with = account); INSERT INTO near VALUES (1, 0)")
    is_over, partner = threading.Event(), "branch"
    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write)
        try:
            await_that(lambda: any("sherd.public.account and sherd.public.branch" in s for s in suggestions()), "a suggestion", 120)
            expect("colocate_with" in cluster.cli("status", "-p", str(cluster.port + 1)).stdout, "the text has no suggestion")
            partner = "near"
            await_that(lambda: not suggestions(), "no suggestion for co-located tables", 120)
        finally:
            is_over.set()
        writer.result()


def main():
    with Cluster(1) as cluster:
        make_tables(cluster.connect())
        cases = (same_results, refresh_is_partial, finalize_rides, colocation_is_suggested)
        return run_cases([(case.__name__, lambda case=case: case(cluster)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())
