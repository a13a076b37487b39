#!/usr/bin/python3
"""Partitions, EXCLUDE and rewrites on three nodes: what one session beside PostgreSQL cannot show (queries/ has that).
(SHERD_BIN names the directory of the binaries)"""
import io
import random
import re
import sys
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, query
from waiting import await_that
from schema.test_schema import check, failures, state_of

SPREAD = "WITH (sharding = 'hash', shards = 2)"


def copy(conn, table, rows):
    conn.cursor().copy_expert(f"COPY {table} FROM STDIN", io.StringIO("".join(row + "\n" for row in rows)))


def plan(conn, sql):
    return "\n".join(line for line, in query(conn, "EXPLAIN " + sql))


def partitions(a, b):
    query(a, "CREATE TABLE p (k int PRIMARY KEY, v int) PARTITION BY RANGE (k); CREATE TABLE p_rest PARTITION OF p DEFAULT")
    for n in range(3):
        query(a, f"CREATE TABLE p_{n} PARTITION OF p FOR VALUES FROM ({n}000) TO ({n + 1}000) {SPREAD if n == 1 else ''}")
    copy(b, "p", (f"{k * 7 % 3100}\t{k}" for k in range(3100)))
    counts = query(a, "SELECT count(*) FROM p GROUP BY tableoid ORDER BY 1")
    check("COPY routes its rows", counts == [(100,), (1000,), (1000,), (1000,)], str(counts))
    query(b, "PREPARE between (int, int) AS SELECT count(*) FROM p WHERE k >= $1 AND k < $2")
    for sql, read in (("EXECUTE between (1000, 2000)", "1"), ("EXECUTE between (2999, 3001)", "2 rest"),
                      ("DELETE FROM p WHERE k IN (5, 2005)", "0 2"), ("ANALYZE SELECT * FROM p WHERE k = (SELECT 1500)", "1"),
                      ("ANALYZE SELECT * FROM (VALUES (1), (2)) x (n) JOIN p ON k = n", "0")):
        check(f"{sql} is pruned", re.findall(r" on p_(\w+)", plan(b, sql)) == read.split(), plan(b, sql))
    check("the shards count", "Shard Aggregate" in plan(b, "EXECUTE between (0, 2000)"))
    query(a, "BEGIN; LOCK p")
    check("LOCK reaches the partitions", state_of(lambda: query(b, "BEGIN; LOCK p_0 NOWAIT")) == "55P03")
    for conn in (a, b):
        query(conn, "ROLLBACK")
    query(a, "CREATE TABLE child (k int REFERENCES p); INSERT INTO child VALUES (2500)")
    for sql in ("ALTER TABLE p DETACH PARTITION p_2", "DELETE FROM p_2", "UPDATE p SET k = -1 WHERE k = 2500"):
        check(f"{sql} keeps the foreign key", state_of(lambda: query(b, sql)) == "23503")
    for change, rows in (("DETACH PARTITION p_1", 0), ("ATTACH PARTITION p_1 FOR VALUES FROM (1000) TO (2000)", 1000)):
        query(a, f"ALTER TABLE p {change}")
        check(f"another node's plan follows {change}", query(b, "EXECUTE between (1000, 2000)") == [(rows,)])


def book(conn, level, seed):
    """SQLSTATEs of transactions that all want the same few ranges at the same time."""
    rng, states = random.Random(seed), set()
    for turn in range(40):
        low = turn * 8 + rng.randrange(8)
        span, key = f"int4range({low}, {low + rng.randrange(1, 7)})", seed * 100 + turn
        sql = rng.choice((f"INSERT INTO slot VALUES ({key}, {span})", f"UPDATE slot SET r = {span} WHERE id = {key - 1}",
                          f"INSERT INTO slot VALUES ({key}, {span}) ON CONFLICT DO NOTHING"))
        states.add(state_of(lambda: query(conn, f"BEGIN ISOLATION LEVEL {level}; {sql}")))
        states.add(state_of(lambda: query(conn, "COMMIT")))
    return states


def exclusion(c, pool):
    a = c.connect()
    query(a, f"CREATE TABLE slot (id int PRIMARY KEY, r int4range, EXCLUDE USING gist (r WITH &&)) {SPREAD}")
    levels = ("SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED") * 2
    states = set().union(*pool.map(book, [c.connect(1 + n // 2) for n in range(6)], levels, range(6)))
    check("bookings meet", {None, "23P01"} <= states <= {None, "23P01", "40001", "40P01"}, str(states))
    overlaps = query(a, "SELECT * FROM slot x JOIN slot y ON x.id < y.id AND x.r && y.r")
    check("no two overlap", overlaps == [], str(overlaps))
    query(a, "BEGIN")
    check("COPY is judged", state_of(lambda: copy(a, "slot", ("-1\t[-9,-5)", "-2\t[-6,-1)"))) == "23P01")
    query(a, "ROLLBACK")


def stored_forms(a):
    def keys():
        return re.search(r"Spans: .*", plan(a, "VERBOSE SELECT * FROM s")).group()
    query(a, "CREATE TABLE s (v varchar(5), n numeric(5, 2), at timestamp(0), net cidr); INSERT INTO s VALUES ('a', 1)")
    for change, stays in (("v TYPE varchar(9) USING v::varchar(9)", True), ("v TYPE text", True), ("v TYPE varchar(9)", False),
                          ("n TYPE numeric(9, 2)", True), ("n TYPE numeric(9, 3)", False), ("n TYPE numeric", True),
                          ("at TYPE timestamp(3)", True), ("at TYPE timestamptz", True), ("net TYPE inet", True)):
        before = keys()
        query(a, f"ALTER TABLE s ALTER {change}")
        check(f"{change} {'leaves' if stays else 'rewrites'} the rows", (keys() == before) == stays)


def needed_at_once(a):
    """PostgreSQL lets these indexes become deferrable."""
    query(a, "CREATE TABLE above (a int, b int) PARTITION BY LIST (a); CREATE TABLE leaf PARTITION OF above DEFAULT;"
             "CREATE UNIQUE INDEX ON above (a); CREATE UNIQUE INDEX ON leaf (b); CREATE TABLE below (b int REFERENCES leaf (b))")
    for index, state in (("leaf_a_idx", "0A000"), ("leaf_b_idx", "55000")):
        sql = f"ALTER TABLE leaf ADD UNIQUE USING INDEX {index} DEFERRABLE"
        check(f"{index} stays immediate", state_of(lambda sql=sql: query(a, sql)) == state)


def not_dumpable(a):
    """Constraints that a dump could not define. Those that earlier releases took get a warning."""
    query(a, "CREATE TABLE odd (a int CONSTRAINT taken CHECK (a > 0)); CREATE UNIQUE INDEX taken ON odd (a);"
             "CREATE UNIQUE INDEX twice ON odd (a, a)")
    for constraint, want in (("PRIMARY KEY USING INDEX taken", "42710"), ("UNIQUE USING INDEX taken DEFERRABLE", "42710"),
                             ("PRIMARY KEY USING INDEX twice", "42701"), ("UNIQUE USING INDEX taken", "warning"),
                             ("UNIQUE USING INDEX twice", "warning"), ("PRIMARY KEY USING INDEX twice DEFERRABLE", "warning"),
                             ("CONSTRAINT free PRIMARY KEY USING INDEX taken", None)):
        del a.notices[:]
        state = state_of(lambda sql=f"BEGIN; ALTER TABLE odd ADD {constraint}": query(a, sql))
        query(a, "ROLLBACK")
        warns = any("cannot be restored" in notice for notice in a.notices)
        check(f"{constraint} gives {want}", ("warning" if warns else state) == want)


def blocks_writers(a):
    query(a, "CREATE TABLE large (id text); INSERT INTO large SELECT generate_series(1, 40000);"
             "CREATE TABLE small AS SELECT * FROM large LIMIT 200")
    for table in ("large", "small"):
        del a.notices[:]
        query(a, f"CREATE UNIQUE INDEX {table}_id ON {table} (id)")
        query(a, f"ALTER TABLE {table} ADD PRIMARY KEY USING INDEX {table}_id")
        warns = any("blocks writers" in notice for notice in a.notices)
        check(f"USING INDEX warns only of a large rewrite: {table}", warns == (table == "large"))


def rewrite(a, b, gate, pool, end, after):
    """The rewrite stands still at an advisory lock that gate has."""
    query(gate, "SELECT pg_advisory_lock(7)")
    change = pool.submit(query, a, "BEGIN; ALTER TABLE w ALTER v TYPE text USING concat(v, pg_advisory_xact_lock(7), '!')")
    await_that(lambda: change.done() or query(b, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "the change waits")
    assert not change.done(), change.exception(0)
    check("a reader goes on", query(b, "SELECT v FROM w") == [(5,)])
    query(b, "SET lock_timeout = '200ms'")
    for write in (lambda: query(b, "UPDATE w SET v = 6"), lambda: copy(b, "w", ["2\t2"])):
        check("a writer waits", state_of(write) == "55P03")
    query(b, "RESET lock_timeout")
    query(b, "BEGIN READ ONLY")
    query(b, "SELECT v FROM w")
    query(gate, "SELECT pg_advisory_unlock(7)")
    check("a reading transaction keeps its table", query(b, "SELECT v FROM w") == [(5,)] and not change.done())
    query(b, "COMMIT")
    change.result(60)
    query(a, "INSERT INTO w VALUES (2, 'x')")
    query(a, end)
    check(f"the table after {end}", sorted(query(b, "SELECT v FROM w")) == after)


def main():
    with ThreadPoolExecutor(6) as pool, Cluster(3) as c:
        a, b = c.connect(1), c.connect(2)
        partitions(a, b)
        exclusion(c, pool)
        stored_forms(a)
        needed_at_once(a)
        not_dumpable(a)
        blocks_writers(a)
        query(a, f"CREATE TABLE w (id int PRIMARY KEY, v int) {SPREAD}; INSERT INTO w VALUES (1, 5)")
        rewrite(a, b, c.connect(3), pool, "ROLLBACK", [(5,)])
        rewrite(a, b, c.connect(3), pool, "COMMIT", [("5!",), ("x",)])
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
