#!/usr/bin/python3
"""Inverted indexes on three nodes: built beside a writer, over several shards, and really used."""
import concurrent.futures
import json
import random
import threading

import psycopg
import psycopg2
from cluster import Cluster, query
from psycopg.types.json import Jsonb

ROWS = 600
CONDITIONS = ["""d @> '{"a": 1}'""", """d @> '{"a": 0, "l": [3]}'""", "d ? 'k2' OR d @@ '$.l == 7'",
              "d ?| ARRAY(SELECT 'k' || generate_series(3, 40))", "d ? 'a' AND id > 300"]


def write(conn, table, has_begun, stop):
    rng = random.Random(1)
    while not stop.is_set():
        document = json.dumps({"a": rng.randrange(2), "l": rng.sample(range(9), 2), f"k{rng.randrange(5)}": None})
        try:
            query(conn, f"DELETE FROM {table} WHERE id = %s", (rng.randrange(ROWS),))
            query(conn, f"INSERT INTO {table} VALUES (%s, %s) ON CONFLICT (id) DO UPDATE SET d = excluded.d",
                  (rng.randrange(ROWS), document))
        except psycopg2.errors.SerializationFailure:
            pass
        has_begun.set()


def built_beside_a_writer(c, table, options):
    conn = c.connect(1)
    query(conn, f"CREATE TABLE {table} (id int PRIMARY KEY, d jsonb) {options}")
    query(conn, f"INSERT INTO {table} SELECT i, jsonb_build_object('a', i % 2, 'l', ARRAY[i % 9], 'k' || i % 5, i) "
                f"FROM generate_series(1, {ROWS}) i")
    has_begun, stop = threading.Event(), threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write, c.connect(2), table, has_begun, stop)
        try:
            assert has_begun.wait(60)
            query(conn, f"CREATE INDEX ON {table} USING gin (d)")
        finally:
            stop.set()
        writer.result()
    for condition in CONDITIONS:
        for form in ("SELECT id FROM {} WHERE {} ORDER BY id", "SELECT count(*), max(id) FROM {} WHERE {}",
                     "SELECT id FROM {} WHERE {} ORDER BY id DESC LIMIT 5"):
            searched, scanned = form.format(table, condition), form.format(table, f"coalesce({condition}, false)")
            assert "Inverted" in str(query(conn, "EXPLAIN " + searched)), searched
            assert "Inverted" not in str(query(conn, "EXPLAIN " + scanned)), scanned
            assert query(conn, searched) == query(conn, scanned), searched


def binary_parameters(c):
    with psycopg.connect(host="127.0.0.1", port=c.sql_port(3), user="sherd", dbname="sherd") as conn:
        for i in range(3):  # own writes are found, by one plan
            document = {"é": [i, 1.5, None]}
            conn.execute("INSERT INTO hashed VALUES (%s, %b)", (-1 - i, Jsonb(document)))
            found = conn.execute("SELECT d FROM hashed WHERE d @> %b", (Jsonb({"é": [i]}),), binary=True, prepare=True)
            assert found.fetchall() == [(document,)]


def a_limit_locks_no_more(c):
    take = "SELECT id FROM ranged WHERE d ? 'a' ORDER BY id LIMIT 70 FOR UPDATE SKIP LOCKED"
    first, second = c.connect(1, autocommit=False), c.connect(2, autocommit=False)
    expected = query(c.connect(3), "SELECT id FROM ranged ORDER BY id LIMIT 140")
    assert query(first, take) + query(second, take) == expected
    first.rollback()
    second.rollback()


if __name__ == "__main__":
    with Cluster() as cluster:
        built_beside_a_writer(cluster, "ranged", "")
        built_beside_a_writer(cluster, "hashed", "WITH (sharding = 'hash', shards = 3)")
        built_beside_a_writer(cluster, "beside", "WITH (colocate_with = 'hashed')")
        binary_parameters(cluster)
        a_limit_locks_no_more(cluster)
    print("ok")
