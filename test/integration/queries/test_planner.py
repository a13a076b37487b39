#!/usr/bin/python3
"""docs/reference/sql/planner.md: statistics, who sees them, and the plans that follow from them."""
import re
import sys
import time

from cluster import Cluster, query
from server import await_that, expect, expect_text, run_cases
from operations.test_monitoring import gives
from operations.test_security import fails


def plan(db, sql):
    return "\n".join(line for line, in query(db, f"EXPLAIN {sql}"))


def tuples(db, table):
    return query(db, f"SELECT reltuples FROM pg_class WHERE oid = '{table}'::regclass")[0][0]


def analyze(a, b):
    query(a, "CREATE TABLE t (k int PRIMARY KEY, skew int, half int, s text, day date, j json, wide text)"
             " WITH (autovacuum_enabled = off); CREATE INDEX t_skew ON t (skew)")
    query(a, "INSERT INTO t SELECT g, CASE WHEN g % 10 = 0 THEN g ELSE 0 END, nullif(g % 2, 0), 'v' || g % 50,"
             " date '2030-01-01' - g, '1', CASE WHEN g <= 4 THEN repeat('x', 2000) END FROM generate_series(1, 4000) g")
    expect(tuples(a, "t") == -1, "known before ANALYZE")
    query(b, "PREPARE p AS SELECT s FROM t WHERE skew = 0")
    expect_text(plan(b, "EXECUTE p"), "t_skew")
    query(b, "BEGIN; UPDATE t SET half = 5 WHERE k = 1")  # is neither waited for, nor seen, nor disturbed
    query(a, "VACUUM ANALYZE t")
    query(b, "UPDATE t SET half = 1 WHERE k = 1; COMMIT")
    of = "FROM pg_stats WHERE tablename = 't' AND attname ="
    gives(b, f"SELECT null_frac, n_distinct, most_common_vals, most_common_freqs {of} 'half'", (0.5, 1, "{1}", [0.5]))
    gives(b, f"SELECT n_distinct, correlation, cardinality(histogram_bounds::date[]) {of} 'day'", (-1, -1, 101))
    gives(b, f"SELECT null_frac, avg_width, histogram_bounds {of} 'wide'", (0.999, 2001, None))
    gives(b, "SELECT n_live_tup, last_analyze > now() - interval '1h', analyze_count, last_autoanalyze"
             " FROM pg_stat_user_tables", (4000, True, 1, None))
    expect_text(plan(b, "EXECUTE p"), "Full Scan")
    query(b, "SET enable_seqscan = off")
    expect_text(plan(b, "EXECUTE p"), "t_skew")
    fails("more than once", query, a, "ANALYZE t (k, k)")
    query(a, "ALTER TABLE t ALTER j TYPE text")
    query(a, "ANALYZE t (k)")
    gives(a, "SELECT count(*) FROM pg_stats", (6,))


def right_after_a_commit(a, b):
    query(a, "CREATE TABLE spread (k int PRIMARY KEY) WITH (sharding = hash, shards = 3, autovacuum_enabled = off)")
    for n in (100, 200, 300):
        query(a, f"INSERT INTO spread SELECT generate_series({n - 99}, {n})")
        query(a, "ANALYZE spread")
        expect(tuples(a, "spread") == n, "ANALYZE missed rows that were committed")
    query(a, "BEGIN; INSERT INTO spread VALUES (0); ANALYZE spread; COMMIT")
    await_that(lambda: tuples(b, "spread") == 301, "another node has the statistics of the transaction")
    query(a, "BEGIN; SAVEPOINT s; DELETE FROM spread WHERE k > 10; ANALYZE spread; ROLLBACK TO s; COMMIT")
    await_that(lambda: tuples(a, "spread") == 301, "the statistics of undone rows are gone")


def estimates(a, _):
    for where in ("skew = 0", "skew = 70", "skew <> 0", "half IS NULL", "k BETWEEN 100 AND 130", "s IN ('v1', 'v2')",
                  "s LIKE 'v1%'", "day > timestamp '2029-01-01'", "k > 3000 AND s = 'v7'", "k < 50 OR s = 'v7'",
                  "k IN (SELECT k FROM t WHERE s = 'v3')", "day > date '2030-01-01' - interval '90 days'", "skew = 0.0",
                  "k < 30::float8 * 2", "skew = ANY ('{0,70}')"):
        said, met = map(int, re.findall(r"rows=(\d+)", plan(a, f"ANALYZE SELECT * FROM t WHERE {where}"))[:2])
        expect(abs(said - met) <= met / 10 + 1, f"{where}: {said} rows estimated, {met} met")


def join_estimates(a, _):
    """`t` serves as a calendar, of which `sale` refers to a tenth."""
    query(a, "CREATE TABLE sale (k int PRIMARY KEY, t int, anywhere int) WITH (autovacuum_enabled = off)")
    query(a, "INSERT INTO sale SELECT g, 2000 + g % 400, 1 + g % 400 * 10 FROM generate_series(1, 2000) g")
    query(a, "ANALYZE sale")
    days = "day BETWEEN date '2030-01-01' - 2200 AND date '2030-01-01' - 2101"
    for source in (f"sale JOIN t ON t.k = sale.t WHERE {days}", f"t JOIN sale ON sale.t = t.k WHERE {days}",
                   f"sale JOIN t ON t.k = anywhere WHERE {days}", "sale JOIN t ON t.k = sale.t WHERE half = 1",
                   "(SELECT t FROM sale UNION ALL SELECT k FROM t WHERE k = 7) u JOIN (VALUES (2001), (2002)) v (t) USING (t)"):
        said, met = map(int, re.findall(r"rows=(\d+)", plan(a, f"ANALYZE SELECT * FROM {source}"))[:2])
        expect(abs(said - met) <= met / 5, f"{source}: {said} rows estimated, {met} met")
    query(a, "DROP TABLE sale")


def by_themselves(a, b):
    query(a, "CREATE TABLE u (k int PRIMARY KEY, t int, n int) WITH (sharding = hash, shards = 3); CREATE INDEX ON u (n)")
    query(a, "INSERT INTO u SELECT g, g % 100, g FROM generate_series(1, 1500) g")
    join, began = "SELECT * FROM u, t WHERE u.t = t.k", time.monotonic()
    first = plan(b, join)
    if time.monotonic() - began < 0.5:  # The planner waits no longer for missing statistics.
        expect_text(first, "rows=1500")
    # The writer's node takes a sample too. If that overlapped the next load, it would notice the new rows only after a minute.
    unsampled = "SELECT n_mod_since_analyze FROM pg_stat_user_tables WHERE relname = 'u'"
    await_that(lambda: query(a, unsampled) == [(0,)] and tuples(b, "u") == 1500, "statistics after the first load")
    expect_text(plan(b, join), "rows=1500")
    query(a, "INSERT INTO u SELECT g, g % 100, g FROM generate_series(1501, 3000) g")
    await_that(lambda: tuples(b, "u") == 3000, "statistics after a load")


def plans(a, _):
    for turn in range(3):  # The cached plan outlives its parse tree, whose memory the other statement takes.
        expect_text(plan(a, "SELECT half FROM t GROUP BY 1 ORDER BY count(*) DESC, min(k)"), "Sort Key: count DESC, min")
        plan(a, f"SELECT {', '.join(['k AS other'] * (30 + turn))} FROM t")
    for sql, shape, *rows in (
            ("SELECT s FROM t WHERE skew = 70", "Index Range Scan", ("v20",)),
            ("SELECT k, n FROM u WHERE n = 70", "Index Only Scan", (70, 70)),
            ("SELECT s FROM t ORDER BY skew DESC LIMIT 1", "Backward", ("v0",)),
            ("SELECT s FROM t, u WHERE t.k = u.t AND u.n = 107", "Lookup Join.* on u .*Point Lookup on t", ("v7",)),
            ("SELECT n FROM t, u WHERE t.k = u.t ORDER BY n DESC LIMIT 2", "^(?!.*Sort).*Lookup Join", (2999,), (2998,)),
            ("SELECT half, count(n) FROM t, u WHERE t.k = u.t GROUP BY 1 ORDER BY 1", "Join.*Shard Group Key: t",
             (1, 1500), (None, 1470)),
            ("SELECT count(*) FROM t WHERE 0 = (SELECT count(*) FROM u WHERE u.t = t.k)", "^(?!.*SubPlan)", (3901,)),
            ("SELECT k FROM t WHERE CASE WHEN k = 1 THEN k <= (SELECT count(*) FROM u) END", "Shard Filter: CASE", (1,)),
            ("SELECT k FROM t WHERE k > coalesce((SELECT n FROM u WHERE n = 0), 3999)", "Range Scan on t", (4000,)),
            ("SELECT k FROM t WHERE k = coalesce(NULL, (SELECT n FROM u WHERE n = 7))", "Point Lookup on t", (7,)),
            ("SELECT k FROM t WHERE k = coalesce(half, (SELECT n FROM u WHERE k = 7))", "Shard Filter: .k = COALESCE", (1,)),
            ("SELECT k FROM t WHERE k = coalesce(half, (SELECT n FROM u ORDER BY n LIMIT 1))", "Shard Filter: .k = COALESCE", (1,)),
            ("SELECT (SELECT sum(1 / u.t) FROM u WHERE u.t = t.k) FROM t WHERE k < 3 ORDER BY k", "SubPlan", (30,), (0,)),
            ("SELECT count(*) FROM t, u WHERE t.k = u.t AND s < 'v10' AND n < 9 OR t.k = u.t AND s > 'v8' AND n > 2950",
             "Join Cond.*Index Cond: n < 9 OR n > 2950.*Shard Filter", (2,))):
        expect(re.search(shape, plan(a, sql), re.DOTALL), f"{sql}:\n{plan(a, sql)}")
        gives(a, sql, *rows)
    by_key = plan(a, "UPDATE u SET t = 0 FROM t WHERE u.k = 7 AND t.k = u.n")
    expect("Full Scan" not in by_key, by_key)
    query(a, "BEGIN; UPDATE u SET n = -1 WHERE k = 2; DELETE FROM u WHERE k = 1")
    gives(a, "SELECT n, k FROM u WHERE n < 4 ORDER BY n", (-1, 2), (3, 3))
    query(a, "ROLLBACK")
    chain = "SELECT t0.k FROM t t0 " + "".join(f"JOIN t t{i + 1} ON t{i}.k = t{i + 1}.skew " for i in range(63))
    expect("Full Scan" not in plan(a, f"{chain} WHERE t40.k = 70"), "one of 64 tables is read whole")
    gives(a, f"{chain} WHERE t40.k = 70", (70,))


def side_effects(a, _):
    query(a, "CREATE SEQUENCE drawn; CREATE TABLE found (k int);"
             "CREATE FUNCTION ids() RETURNS SETOF int LANGUAGE sql AS $$SELECT k FROM u WHERE k < 2$$")
    for sql in "SELECT t.k FROM u JOIN t ON t.k = u.t WHERE", "UPDATE t SET s = '' FROM u WHERE t.k = u.t AND":
        shape = plan(a, f"{sql} u.k < 9 AND half IN (SELECT ids())")
        expect("Lookup Join" in shape and "Full Scan" not in shape, shape)
    for call in "gen_random_uuid()", "nextval('drawn')":
        shape = plan(a, f"ANALYZE WITH w AS (SELECT g, {call} FROM generate_series(1, 500) g) INSERT INTO found"
                        " SELECT (SELECT g FROM w WHERE g = k LIMIT 1) FROM generate_series(1, 500) k")
        rows = re.search(r"CTE Scan.*rows=([\d.]+)", shape)
        expect(float(rows[1]) < 3, shape)


def own_rows_and_partitions(a, b):
    query(a, "CREATE TABLE p (k int, v text) PARTITION BY RANGE (k); CREATE TABLE p1 PARTITION OF p DEFAULT;"
             "CREATE TABLE p2 (v text, k int); ALTER TABLE p ATTACH PARTITION p2 FOR VALUES FROM (5) TO (9)")
    shown = "SELECT inherited, histogram_bounds FROM pg_stats WHERE tablename = 'p' AND attname = 'v'"
    query(a, "BEGIN; INSERT INTO p VALUES (1, 'a b'), (5, 'c'); ANALYZE p")
    gives(a, shown, (True, '{"a b",c}'))
    gives(cluster.connect(), shown)
    query(a, "COMMIT")
    gives(a, shown, (True, '{"a b",c}'))
    await_that(lambda: tuples(b, "p") == 2, "statistics after the commit")
    query(a, "CREATE TEMPORARY TABLE mine AS SELECT 1 k; ANALYZE mine")
    expect(tuples(a, "mine") == 1, "a temporary table")


def privileges(a, _):
    query(a, "CREATE ROLE ann; GRANT SELECT (s) ON t TO ann; GRANT SELECT ON u TO ann;"
             "ALTER TABLE u ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON u USING (n % 2 = 0)")
    query(a, "SET ROLE ann; ANALYZE t")
    expect_text(a.notices[-1], "only table or database owner can analyze it")
    gives(a, "SELECT tablename, attname FROM pg_stats", ("t", "s"))
    there, missing = (plan(a, f"SELECT * FROM u WHERE t = {v}").splitlines()[0] for v in (1, 777))
    expect(there == missing, "EXPLAIN tells which values hidden rows have")


def after_truncate(a, b):
    query(a, "TRUNCATE u")
    await_that(lambda: tuples(b, "u") == 0, "statistics of an emptied table")


if __name__ == "__main__":
    with Cluster(3) as cluster:
        sys.exit(run_cases([(f.__name__, lambda f=f: f(cluster.connect(1), cluster.connect(2))) for f in (
            analyze, estimates, join_estimates, by_themselves, plans, side_effects, own_rows_and_partitions, privileges,
            after_truncate, right_after_a_commit)]))
