#!/usr/bin/python3
"""Vector indexes: searches against exact ones, under writes, schema changes, splits, moves, restores and training in the background.

    test_vector_indexes.py [case ...]
"""
import contextlib
import math
import os
import random
import re
import subprocess
import sys
import tempfile
from unittest import mock

import psycopg2

from cluster import Cluster, query
from postgres import PG
from server import await_that, expect, run_cases
from servers import Servers

DIMS, ROWS = 9, 1500
CENTERS = [[rng.gauss(0, 1) for _ in range(DIMS)] for rng in map(random.Random, range(30))]
MANUAL = "WITH (autovacuum_enabled = off)"


def point(rng, shift=0):
    return [round(c + shift + rng.gauss(0, 0.3), 3) for c in rng.choice(CENTERS)]


def insert(conn, table, rng, ids, shift=0):
    rows = {i: point(rng, shift) for i in ids}
    query(conn, f"INSERT INTO {table} (id, kind, v) VALUES " + ",".join(f"({i},{i % 50},'{v}')" for i, v in rows.items()))
    return rows


def create(conn, table, rng, options=MANUAL, rows=ROWS):
    query(conn, f"CREATE TABLE {table} (id int PRIMARY KEY, kind int, v vector({DIMS})) {options}")
    return insert(conn, table, rng, range(rows)) if rows else {}


def connect(c, database="sherd"):
    conn = c.connect(database=database)
    query(conn, "SET hnsw.ef_search = 3")
    return conn


def keys_read(conn, sql):
    plan = "\n".join(line for line, in query(conn, f"EXPLAIN ANALYZE {sql}"))
    return int(re.search(r"Keys Read in Shards: (\d+)", plan)[1])


def exactly(conn, sql):
    query(conn, "SET enable_indexscan = off")
    rows = query(conn, sql)
    query(conn, "RESET enable_indexscan")
    return rows


def nearest(table, v, limit=5):
    return f"SELECT id FROM {table} ORDER BY v <-> '{v}' LIMIT {limit}"


def expect_sound(conn, table):
    findings = query(conn, f"SELECT * FROM sherd_check('{table}')")
    expect(findings == [], f"{table}: {findings[:3]}")


def expect_trained(conn, table, rows):
    """It finds a row by its own vector, and reads a small part of the index for that."""
    number = min(rows)
    expect(query(conn, nearest(table, rows[number], 1)) == [(number,)], f"{table}: row {number} is not found")
    read = keys_read(conn, nearest(table, rows[number]))
    expect(read < len(rows) / 3, f"{table}: a search reads {read} keys")
    expect_sound(conn, table)


def compare(conn, sql):
    """The last column is the distance. Returns the share of the rows that are as near as those of an exact search."""
    found, exact = query(conn, sql), exactly(conn, sql)
    distances, best = ([math.inf if row[-1] is None or math.isnan(row[-1]) else row[-1] for row in rows] for rows in (found, exact))
    expect(len(found) == len(exact) == len(set(found)), f"{sql}: {len(found)} rows instead of {len(exact)}")
    expect(distances == sorted(distances), f"{sql}: out of order: {found}")
    return sum(d <= best[-1] for d in distances) / len(found) if found else 1


def every_class(c):
    conn, rng = connect(c), random.Random(1)
    create(conn, "classes", rng)
    query(conn, "ANALYZE classes; SET hnsw.ef_search = 4; SET ivfflat.probes = 4")
    forms = {"vector": "{}", "halfvec": f"{{}}::halfvec({DIMS})", "sparsevec": f"{{}}::sparsevec({DIMS})",
             "bit": f"binary_quantize({{}})::bit({DIMS})"}
    operators = {"l2": "<->", "ip": "<#>", "cosine": "<=>", "l1": "<+>", "hamming": "<~>", "jaccard": "<%>"}
    classes = query(conn, "SELECT amname, opcname FROM pg_opclass JOIN pg_am a ON a.oid = opcmethod WHERE amname IN ('hnsw', 'ivfflat')")
    expect(len(classes) == 21, classes)
    for method, name in classes:
        kind, metric, _ = name.split("_")
        options = "WITH (lists = 24)" if method == "ivfflat" else ""
        query(conn, f"CREATE INDEX by_class ON classes USING {method} (({forms[kind].format('v')}) {name}) {options}")
        values = [forms[kind].format(f"'{point(rng)}'::vector") for _ in range(4)]
        searches = [f"SELECT id, {forms[kind].format('v')} {operators[metric]} {value} FROM classes ORDER BY 2 LIMIT 5" for value in values]
        recall = sum(compare(conn, sql) for sql in searches) / len(searches)
        read = keys_read(conn, searches[0])
        expect(recall >= 0.8 and read < ROWS / 2, f"{method} {name}: recall {recall}, {read} keys read")
        query(conn, "DROP INDEX by_class")


def random_writes(c):
    conn, rng = connect(c), random.Random(int(os.environ.get("SHERD_SEED", 2)))
    rows = create(conn, "written", rng)
    query(conn, "CREATE INDEX ON written USING hnsw (v vector_l2_ops); ANALYZE written")
    recalls = []
    for step in range(40):
        before, number, v, fresh = dict(rows), rng.choice(sorted(rows)), point(rng), 10000 + 100 * step
        query(conn, f"BEGIN ISOLATION LEVEL {rng.choice(('SERIALIZABLE', 'REPEATABLE READ', 'READ COMMITTED'))}")
        gone = rng.sample(sorted(set(rows) - {number}), 20)
        query(conn, rng.choice(("DELETE FROM written", "UPDATE written SET v = NULL")) + " WHERE id = ANY (%s)", (gone,))
        for i in gone:
            del rows[i]
        rows.update(insert(conn, "written", rng, range(fresh + 1, fresh + 21)))
        sql, written = rng.choice((
            (f"UPDATE written SET v = '{v}' WHERE id = {number}", number),
            (f"UPDATE written SET v = '{v}', id = {fresh} WHERE id = {number}", fresh),
            (f"INSERT INTO written VALUES ({number}, 0, '{v}') ON CONFLICT (id) DO UPDATE SET v = excluded.v", number),
            (f"MERGE INTO written USING (VALUES ({number})) s (n) ON id = n WHEN MATCHED THEN UPDATE SET v = '{v}'", number),
            (f"WITH d AS (DELETE FROM written WHERE id = {number}) INSERT INTO written VALUES ({fresh}, 0, '{v}')", fresh)))
        query(conn, sql)
        del rows[number]
        rows[written] = v
        expect(query(conn, nearest("written", v, 1)) == [(written,)], f"step {step}: its own write is not found")
        is_kept = rng.random() < 0.8
        query(conn, "COMMIT" if is_kept else "ROLLBACK")
        rows = rows if is_kept else before
        expect((query(conn, nearest("written", v, 1)) == [(written,)]) == is_kept, f"step {step}: after the end of {sql}")
        target = point(rng)
        found = [i for i, in query(conn, nearest("written", target, 10))]
        expect(len(set(found) & set(rows)) == 10, f"step {step}: {found}")
        recalls.append(len(set(found) & set(sorted(rows, key=lambda i: math.dist(rows[i], target))[:10])) / 10)
    expect(sum(recalls) / len(recalls) >= 0.9, f"recall {sum(recalls) / len(recalls)}")
    expect_trained(conn, "written", rows)


def filters_and_joins(c):
    conn, rng = connect(c), random.Random(3)
    rows = 2 * ROWS  # With fewer, reading the table costs no more than the search for a join does.
    create(conn, "chunks", rng, "WITH (autovacuum_enabled = off, sharding = 'hash', shards = 2)", rows)
    query(conn, f"""INSERT INTO chunks VALUES (-1, 77, NULL), (-2, 77, array_fill(0, ARRAY[{DIMS}])), (-3, 77, '{point(rng)}');
        CREATE TABLE kinds AS SELECT k, k % 25 = 0 AS is_rare FROM generate_series(0, 60) k; ALTER TABLE kinds ADD PRIMARY KEY (k);
        CREATE INDEX ON chunks USING hnsw (v vector_cosine_ops)""")
    query(conn, "ANALYZE chunks, kinds")  # In the transaction above, it would be repeated in the background a second later.
    distance = f"v <=> '{point(rng)}'"
    for rest in ("WHERE kind < 25", "WHERE kind = 3", "WHERE kind = 77", "WHERE kind = 99", "WHERE id BETWEEN 10 AND 16",
                 f"WHERE {distance} < 0.03", f"WHERE 1 - ({distance}) > 0.97", f"WHERE {distance} > 0.9",
                 "JOIN kinds ON k = kind", "JOIN kinds ON k = kind AND is_rare", "JOIN kinds ON k = id AND is_rare",
                 "LEFT JOIN kinds ON k = kind WHERE k IS NULL", "RIGHT JOIN kinds ON k = id",
                 "WHERE kind IN (SELECT k FROM kinds WHERE is_rare)", "WHERE pg_get_userbyid(kind) LIKE '%7)'"):
        for end in ("LIMIT 10", ", id LIMIT 8 OFFSET 20"):
            sql = f"SELECT id, {distance} FROM chunks {rest} ORDER BY 2 {end}"
            expect(compare(conn, sql) >= 0.7, f"low recall: {sql}")
    in_order = f"SELECT id FROM chunks ORDER BY {distance}"
    expect(exactly(conn, f"{in_order} LIMIT 7") == query(conn, in_order)[:7], "top-N in the shards differs from a sort")
    compare(conn, f"SELECT id, {distance} FROM chunks ORDER BY 2 LIMIT {rows + 3}")
    for rest in ("WHERE kind < 25", "JOIN kinds ON k = kind", f"WHERE {distance} < 0.001"):
        read = keys_read(conn, f"SELECT id FROM chunks {rest} ORDER BY {distance} LIMIT 3")
        expect(read < ROWS / 2, f"{rest}: {read} keys read")
    for sql in (f"SELECT id, rank() OVER (ORDER BY {distance}), {distance} FROM chunks ORDER BY {distance} LIMIT 5",
                f"WITH q AS (SELECT '{point(rng)}'::vector AS x) SELECT id, v <=> x FROM chunks, q ORDER BY 2 LIMIT 3"):
        expect(compare(conn, sql) >= 0.7 and keys_read(conn, sql) < ROWS / 2, sql)
    counted = query(conn, f"SELECT count(*) OVER (), rank() OVER (ORDER BY {distance} DESC) FROM chunks ORDER BY {distance} LIMIT 1")
    expect(counted == [(rows + 3, rows + 3)], f"windows over all rows: {counted}")
    search = f"EXPLAIN (COSTS OFF) SELECT id FROM chunks ORDER BY {distance} LIMIT 1"
    expect("Vector Index Scan on chunks using chunks_v_idx" in str(query(conn, search)), query(conn, search))
    expect("Shard Top-N" in str(exactly(conn, search)), exactly(conn, search))
    query(conn, "PREPARE alike (int) AS SELECT id FROM chunks ORDER BY v <=> (SELECT v FROM chunks WHERE id = $1) LIMIT 1")
    expect([query(conn, f"EXECUTE alike ({i})")[0][0] for i in range(8)] == list(range(8)), "a prepared search")
    lateral = "SELECT a.id, n.id FROM chunks a, LATERAL (SELECT id FROM chunks ORDER BY v <=> a.v LIMIT 1) n WHERE a.id IN (4, 5, 6)"
    expect(sorted(query(conn, lateral)) == [(4, 4), (5, 5), (6, 6)], "a search for each row")
    query(conn, "CREATE ROLE tenant; GRANT SELECT ON chunks TO tenant; ALTER TABLE chunks ENABLE ROW LEVEL SECURITY;"
                "CREATE POLICY own ON chunks USING (kind = 7); SET ROLE tenant")
    expect(query(conn, f"SELECT kind FROM chunks ORDER BY {distance} LIMIT 10") == [(7,)] * 10, "a search under a policy")


def conditions_on_keys(c):
    """A condition that gives the key range of an exact search, and that shards cannot test, holds for the index's rows too."""
    conn, rng = connect(c), random.Random(9)
    rows = create(conn, "ranged", rng, rows=4 * ROWS)
    query(conn, """CREATE INDEX ON ranged USING hnsw (v vector_l2_ops); ANALYZE ranged;
        CREATE DOMAIN positive AS int CHECK (VALUE > 0); SET app.first = 100""")
    condition = "id >= current_setting('app.first')::positive"

    def expect_in_range(where):
        sql = f"SELECT id FROM ranged {where} ORDER BY v <-> '{rows[7]}' LIMIT 5"
        found = [i for i, in query(conn, sql)]
        expect(len(found) == 5 and min(found) >= 100 and keys_read(conn, sql) < ROWS, f"{sql}: {found}")

    expect_in_range(f"WHERE {condition}")
    query(conn, "CREATE ROLE ranger; GRANT SELECT ON ranged TO ranger; ALTER TABLE ranged ENABLE ROW LEVEL SECURITY;"
                f"CREATE POLICY own ON ranged USING ({condition}); SET ROLE ranger")
    expect_in_range("")


def partial_and_partitioned(c):
    conn, rng = connect(c), random.Random(4)
    query(conn, f"""CREATE TABLE parts (id int, kind int, v vector({DIMS})) PARTITION BY RANGE (id);
        CREATE TABLE part1 PARTITION OF parts FOR VALUES FROM (0) TO (1400) {MANUAL};
        CREATE TABLE part2 PARTITION OF parts DEFAULT {MANUAL}""")
    rows = insert(conn, "parts", rng, range(ROWS))
    query(conn, "CREATE INDEX ON parts USING hnsw (v vector_l2_ops) WHERE kind > 4; ANALYZE parts")
    query(conn, "UPDATE parts SET id = id + 2000 WHERE id = 7; UPDATE parts SET kind = 9 WHERE id = 1;"
                "UPDATE parts SET kind = 0 WHERE id = 9")
    for number, found in ((7, 2007), (1, 1), (1410, 1410)):
        sql = f"SELECT id FROM parts WHERE kind > 4 ORDER BY v <-> '{rows[number]}' LIMIT 3"
        expect(query(conn, sql)[0] == (found,) and keys_read(conn, sql) < ROWS / 2, f"row {number}: {query(conn, sql)}")
    expect(query(conn, nearest("parts", rows[9], 1)) == [(9,)], "a row outside of the index")
    expect_sound(conn, "parts")


def serializable(c):
    """Each of two transactions adds a row where it has found none nearby."""
    first, second, rng = connect(c), connect(c), random.Random(5)
    create(first, "places", rng)
    query(first, "CREATE INDEX ON places USING hnsw (v vector_l2_ops); ANALYZE places")
    v = point(rng)
    for conn in first, second:
        query(conn, "BEGIN ISOLATION LEVEL SERIALIZABLE")
        expect(query(conn, f"SELECT v <-> '{v}' FROM places ORDER BY 1 LIMIT 1")[0][0] > 0, "the place is taken")
    query(first, f"INSERT INTO places VALUES (-1, 0, '{v}'); COMMIT")
    try:
        query(second, f"INSERT INTO places VALUES (-2, 0, '{v}'); COMMIT")
    except psycopg2.errors.SerializationFailure:
        return
    raise AssertionError("both have committed")


def schema_changes(c):
    conn, rng = connect(c), random.Random(6)
    query(conn, "BEGIN")
    rows = create(conn, "changed", rng)
    query(conn, "CREATE INDEX own ON changed USING hnsw (v vector_l2_ops); DELETE FROM changed WHERE id = 99")
    expect_trained(conn, "changed", rows)
    query(conn, "COMMIT")
    for sql in ("BEGIN; REINDEX INDEX own; ROLLBACK", "REINDEX TABLE changed", "REINDEX INDEX CONCURRENTLY own",
                "ALTER TABLE changed ADD note text"):
        query(conn, sql)
        expect_trained(conn, "changed", rows)
    query(conn, "CREATE TABLE alike (LIKE changed INCLUDING ALL); INSERT INTO alike SELECT * FROM changed WHERE id < 20")
    query(conn, "ALTER TABLE changed ALTER id TYPE bigint")
    for table in "alike", "changed":
        expect(query(conn, nearest(table, rows[8], 1)) == [(8,)], f"{table} after its index has lost its tree")
        expect_sound(conn, table)
    query(conn, "REINDEX TABLE changed")
    query(conn, f"TRUNCATE changed; INSERT INTO changed VALUES (1, 1, '{rows[8]}')")
    expect(query(conn, nearest("changed", rows[8])) == [(1,)], "after TRUNCATE")
    expect_sound(conn, "changed")


def index_count(conn, table):
    return query(conn, f"SELECT count(*) FROM pg_index WHERE indrelid = '{table}'::regclass")[0][0]


def await_training(conn, table, rows, v, write=lambda: None):
    def is_trained():
        write()
        return keys_read(conn, nearest(table, v)) < len(rows) / 3 and index_count(conn, table) == 2
    await_that(is_trained, f"{table} is trained", seconds=300)


def grows_by_itself(c):
    conn, rng = connect(c), random.Random(7)
    rows = create(conn, "grown", rng, "", rows=0)
    query(conn, "CREATE INDEX ON grown USING hnsw (v vector_l2_ops)")
    rows.update(insert(conn, "grown", rng, range(ROWS)))

    def write():
        number, v = rng.randrange(ROWS), point(rng)
        query(conn, f"UPDATE grown SET v = '{v}' WHERE id = {number}")
        rows[number] = v
        expect(query(conn, nearest("grown", v, 1)) == [(number,)], "a committed row is not found")

    await_training(conn, "grown", rows, point(rng), write)
    expect_sound(conn, "grown")
    # Rows unlike all earlier ones crowd into one list.
    rows.update(insert(conn, "grown", rng, range(ROWS, 2 * ROWS), shift=50))
    await_training(conn, "grown", rows, point(rng, shift=50), write)
    expect_sound(conn, "grown")


def splits_and_copies(c):
    conn, rng = connect(c), random.Random(8)
    query(conn, "CREATE DATABASE copied")
    conn = connect(c, "copied")
    query(conn, "CREATE EXTENSION vector")
    rows = create(conn, "kept", rng, "")
    query(conn, "CREATE INDEX ON kept USING ivfflat (v) WITH (lists = 30)")
    shard = query(conn, "SELECT shard_id FROM sherd_table_shards WHERE tablename = 'kept'")[0][0]
    c.cli("shard", "split", str(shard), "--at", "table copied.public.kept (700)", "-p", str(c.port + 1))
    expect_trained(conn, "kept", rows)
    url = f"'file://{c.backups}/copied'"
    query(conn, f"BACKUP DATABASE copied TO {url}")
    query(conn, f"RESTORE DATABASE copied AS restored FROM {url}")
    query(conn, "CREATE DATABASE dumped")
    login = ["-h", "127.0.0.1", "-p", str(c.port), "-U", "sherd"]
    dump = subprocess.run([f"{PG}/pg_dump", *login, "copied"], capture_output=True, check=True).stdout
    subprocess.run([f"{PG}/psql", *login, "-qX", "-v", "ON_ERROR_STOP=1", "dumped"], input=dump, stdout=subprocess.DEVNULL, check=True)
    for database in "restored", "dumped":
        other = connect(c, database)
        expect(query(other, nearest("kept", rows[5], 1)) == [(5,)], f"{database}: a row is not found")
        await_training(other, "kept", rows, rows[0])
        expect_trained(other, "kept", rows)
    c.kill(1)
    c.start(1)
    conn = c.connect_retry(database="copied", seconds=120)
    query(conn, "DELETE FROM kept WHERE id = 9")
    expect_trained(conn, "kept", rows)


def moves():
    """The shard with the index comes to node 4, which takes the place of node 3 and has read no centroids before."""
    with contextlib.ExitStack() as stack:
        nodes, rng = stack.enter_context(Servers(3)), random.Random(10)
        nodes.says("shard balance off", 0)
        conn = nodes.connect(1)
        query(conn, "CREATE EXTENSION vector")
        rows = create(conn, "moved", rng)
        query(conn, "CREATE INDEX ON moved USING hnsw (v vector_l2_ops); ANALYZE moved")
        code, text = nodes.sherd("shard split 2 --at", "table moved (700)")
        expect(code == 0, text)
        for shard in 2, 3:
            nodes.says(f"shard lead {shard} --node 1", 0, "is led by node 1")
        nodes.join(4)
        nodes.await_status(lambda s: any(n["node"] == 4 and n["loop_cpu_us"] for n in s["nodes"]), "node 4 has sent a heartbeat")
        nodes.says("shard move 3 --from 3 --to 4", 0, "has moved")
        nodes.says("shard lead 3 --node 4", 0, "is led by node 4")
        for conn in nodes.connect(4), conn:
            query(conn, "SET hnsw.ef_search = 3")
            for number in 5, 900:
                rows[number] = point(rng)
                query(conn, f"UPDATE moved SET v = '{rows[number]}' WHERE id = {number}")
                expect(query(conn, nearest("moved", rows[number], 1)) == [(number,)], f"row {number} is not found")
            expect_trained(conn, "moved", rows)


CASES = [every_class, random_writes, filters_and_joins, conditions_on_keys, partial_and_partitioned, serializable, schema_changes,
         grows_by_itself, splits_and_copies]

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as backups, mock.patch.dict(os.environ, SHERDD_BACKUP_DIRECTORIES=f"[{backups}]"), Cluster(1) as one:
        one.backups = backups
        query(one.connect(), "CREATE EXTENSION vector")
        chosen = [case for case in CASES if case.__name__ in sys.argv or not sys.argv[1:]]
        failed = run_cases([(case.__name__, lambda case=case: case(one)) for case in chosen])
    sys.exit(failed or run_cases([("moves", moves)] if "moves" in sys.argv or not sys.argv[1:] else []))
