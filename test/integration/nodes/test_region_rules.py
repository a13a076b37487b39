#!/usr/bin/python3
"""Placement rules on five nodes in two regions: they are met, kept, refused and reported. test/sim/regions.c adds faults."""
import contextlib
import json
import subprocess
import sys
import tempfile

import psycopg2

from cluster import query
from postgres import PG
from server import await_that, expect, expect_text, run_cases
from servers import Servers

REGIONS = {"a": {1, 2, 3}, "b": {4, 5}}
RULES = "SELECT kind, name, replicas, regions, leader_region, is_inherited FROM sherd_placement_rules ORDER BY 1, 2"


def locality(n):
    return {"node.locality": f"'region={'a' if n in REGIONS['a'] else 'b'},zone={n}'"}


def await_met(conn):
    await_that(lambda: query(conn, "SELECT problem FROM sherd_placement_rules WHERE NOT is_met") == [], "all rules are met", 240)


def nodes_of(conn, table):
    """The nodes with a replica, voting or not, of each shard of the table."""
    return [set(nodes) for nodes, in query(conn, "SELECT replicas || learners FROM sherd_shards JOIN sherd_table_shards USING (shard_id) "
                                                 "WHERE tablename = %s", (table,))]


def await_nodes(conn, table, *shards):
    await_that(lambda: nodes_of(conn, table) == list(shards), f"table {table} is on the nodes {shards}", 240)


def shard_of(conn, table):
    (shard,), = query(conn, "SELECT shard_id FROM sherd_table_shards WHERE tablename = %s", (table,))
    return shard


def fails(conn, sql, state, text):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == state and text in str(e), f"{sql}: {e.pgcode} {e}")
    else:
        expect(False, f"{sql} has succeeded")


def refusals(c, conn):
    query(conn, "CREATE TABLE plain (id int PRIMARY KEY); CREATE ROLE ann")
    for sql, state, text in (
            ("ALTER TABLE plain SET (replicas = 4)", "22023", "3, 5 or 7"),
            ("ALTER TABLE plain SET (regions = 'a,,b')", "22023", "first level"),
            ("ALTER TABLE plain SET (leader_region = 'a,b')", "22023", "one region"),
            ("ALTER TABLE plain SET (replicas = 7)", "55000", "the cluster has 5"),
            ("ALTER TABLE plain SET (regions = 'b')", "55000", 'regions "b", which have 2'),
            ("ALTER TABLE plain SET (regions = 'a', leader_region = 'b')", "55000", "not among"),
            ("CREATE TABLE x () WITH (leader_region = 'c')", "55000", 'region "c" has no node'),
            ("CREATE TEMPORARY TABLE x () WITH (regions = 'a')", "0A000", "temporary"),
            ("ALTER DATABASE sherd SET sherd.regions = 'a,c'", "55000", 'region "c"'),
            ("ALTER DATABASE sherd SET sherd.oracle_region = 'a'", "22023", "ALTER SYSTEM"),
            ("ALTER SYSTEM SET sherd.oracle_region = 'c'", "55000", 'region "c"'),
            ("ALTER ROLE ann SET sherd.replicas = 3", "22023", "for a role"),
            ("SET sherd.regions = 'a'", "55P02", "ALTER DATABASE"),
            ("SET LOCAL ROLE ann; ALTER DATABASE sherd SET sherd.regions = 'a'", "42501", "owner")):
        fails(conn, sql, state, text)
    expect(query(conn, RULES) == [], "a refused rule is stored")


def tables(c, conn):
    c.says("shard balance off", 0)  # Rules apply all the same, and nothing else moves what the test looks at.
    query(conn, "CREATE TABLE home (id int PRIMARY KEY, v int UNIQUE) WITH (regions = ' a, a');"
                "INSERT INTO home SELECT g, g FROM generate_series(1, 100) g;"
                "CREATE TABLE everywhere (id int PRIMARY KEY) WITH (sharding = 'reference');"
                "CREATE TABLE parts (k int) PARTITION BY LIST (k) WITH (replicas = 5);"
                "CREATE TABLE one PARTITION OF parts FOR VALUES IN (1) WITH (leader_region = 'b');"
                "CREATE TABLE other PARTITION OF parts DEFAULT; INSERT INTO parts VALUES (1), (2)")
    query(conn, "ALTER SYSTEM SET sherd.oracle_region = 'b'")
    await_nodes(conn, "everywhere", set(c))
    query(conn, "ALTER TABLE everywhere SET (regions = 'a')")
    await_met(conn)
    expect(query(conn, RULES) == [("oracle", None, None, None, "b", False), ("table", "everywhere", None, ["a"], None, False),
                                  ("table", "home", None, ["a"], None, False), ("table", "one", 5, None, "b", False),
                                  ("table", "other", 5, None, None, True), ("table", "parts", 5, None, None, False)], query(conn, RULES))
    await_nodes(conn, "everywhere", REGIONS["a"])
    await_nodes(conn, "home", REGIONS["a"])
    await_nodes(conn, "one", set(c))
    await_that(lambda: len({shard_of(conn, t) for t in ("plain", "home", "one", "other")}) == 4, "each rule has its shard", 240)
    shard = shard_of(conn, "one")
    c.await_status(lambda s: s["metadata_leader"] in REGIONS["b"] and s["unmet_rules"] == [] and
                   any(x["shard"] == shard and x["leader"] in REGIONS["b"] for x in s["shards"]), "region b leads")
    c.says(f"shard merge {shard}", 1, "different placement rules")
    c.says(f"shard lead {shard} --node 1", 1, "excludes node 1")
    c.says(f"shard move {shard_of(conn, 'home')} --from 1 --to 4", 1, "excludes node 4")


def rewrites(c, conn):
    query(conn, "ALTER TABLE home SET (sharding = 'hash', shards = 2)")
    query(conn, "CREATE TABLE beside (id int PRIMARY KEY) WITH (colocate_with = 'home')")
    fails(conn, "ALTER TABLE beside SET (replicas = 5)", "0A000", "co-located")
    expect(query(conn, "SELECT regions, is_inherited FROM sherd_placement_rules WHERE name = 'beside'") == [(["a"], True)], "beside")
    query(conn, "CREATE TABLE host (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2);"
                "CREATE TABLE stray (id int PRIMARY KEY) WITH (colocate_with = 'host');"
                "CREATE TABLE whole (id int PRIMARY KEY) PARTITION BY LIST (id); ALTER TABLE whole ATTACH PARTITION stray DEFAULT")
    query(conn, "ALTER TABLE whole SET (regions = 'a')")
    strays = query(conn, "SELECT name FROM sherd_placement_rules WHERE problem ~ 'co-located' ORDER BY 1")
    expect(strays == [("stray",), ("whole",)], strays)
    query(conn, "DROP TABLE whole, host")
    query(conn, "DROP TABLE beside; ALTER TABLE home ALTER v TYPE bigint; TRUNCATE home; INSERT INTO home VALUES (1, 1)")
    query(conn, "ALTER TABLE one SET (replicas = 5); ALTER TABLE parts RESET (replicas)")
    await_that(lambda: [len(nodes) for nodes in nodes_of(conn, "other")] == [3], "a partition has three replicas again", 240)
    await_met(conn)
    # The metadata leader judges the rules, while this node lists the shards from its cache. A schema change brings that up to date.
    query(conn, "COMMENT ON TABLE home IS 'moved'")
    expect(all(nodes == REGIONS["a"] for nodes in nodes_of(conn, "home")), nodes_of(conn, "home"))


def dropped(c, conn):
    """The rows of a dropped table are kept for a while, and keep their regions and replicas meanwhile."""
    query(conn, "CREATE TABLE secret (id int PRIMARY KEY) WITH (regions = 'a'); INSERT INTO secret VALUES (1)")
    await_nodes(conn, "secret", REGIONS["a"])
    shard = shard_of(conn, "secret")
    move = f"shard move {shard} --from 1 --to 4"
    query(conn, "DROP TABLE secret")
    c.says(move, 1, "excludes node 4")
    query(conn, "VACUUM FULL")
    c.says(move, 0)
    c.says(f"shard release {shard}", 0)  # Later tables begin in this shard, and must be able to leave node 4.
    query(conn, "SET LOCAL sherd.check_placement = off; CREATE TABLE many (id int PRIMARY KEY) WITH (replicas = 7)")
    query(conn, "DROP TABLE many")
    c.await_status(lambda s: any("rule of a dropped table" in x for x in s["unmet_rules"]), "the rule outlasts its table")
    query(conn, "VACUUM FULL")
    c.await_status(lambda s: s["unmet_rules"] == [], "the rule goes with the rows")


def before_the_first_row(c, conn):
    """Each table is created behind one that is on all nodes."""
    def spread(name):
        query(conn, f"CREATE TABLE {name} () WITH (replicas = 5)")
        await_nodes(conn, name, set(c))

    def last_shard():
        return json.loads(c.says("status --json", 0))["shards"][-1]

    def expect_placed():
        expect({r["node"] for r in last_shard()["replicas"]} == REGIONS["a"], last_shard())

    spread("wide")
    query(conn, "BEGIN; INSERT INTO wide DEFAULT VALUES; CREATE TABLE fresh WITH (regions = 'a') AS SELECT 1 AS n")
    expect_placed()
    query(conn, "COMMIT")
    query(conn, f"BACKUP TABLE fresh TO 'file://{c.folder}/fresh'")
    spread("wider")
    query(conn, f"RESTORE TABLE fresh AS restored FROM 'file://{c.folder}/fresh'")
    expect_placed()
    expect(query(conn, "SELECT n FROM fresh JOIN restored USING (n), wide") == [(1,)], "a row is missing")
    nowhere = "SET LOCAL sherd.check_placement = off; CREATE TABLE nowhere () WITH (regions = 'c')"
    fails(conn, nowhere, "55000", "outside its regions")
    query(conn, f"BEGIN; SET LOCAL sherd.strict_placement = off; {nowhere}; ROLLBACK")
    expect_text(conn.notices[-1], "WARNING", "outside its regions")
    query(conn, "DROP TABLE wide, wider, fresh, restored")
    query(conn, "VACUUM FULL")


def copies(c, conn):
    query(conn, "CREATE DATABASE shop")
    query(conn, "ALTER DATABASE shop SET sherd.leader_region = 'b'")
    with contextlib.closing(c[1].connect("shop")) as shop:
        query(shop, "CREATE TABLE led (id int PRIMARY KEY); CREATE TABLE kept (k int) PARTITION BY LIST (k) WITH (regions = 'a');"
                    "CREATE TABLE part PARTITION OF kept DEFAULT; INSERT INTO kept VALUES (1)")
        before = query(shop, RULES)
    expect({("led", "b"), ("part", None)} <= {(row[1], row[4]) for row in before}, before)
    address = ["-h", "127.0.0.1", "-p", str(c[1].ports["sql"]), "-U", "sherd"]
    dump = subprocess.run([f"{PG}/pg_dump", "--create", *address, "shop"], check=True, capture_output=True).stdout
    query(conn, f"BACKUP DATABASE shop TO 'file://{c.folder}/b'")
    for load in (lambda: subprocess.run([f"{PG}/psql", "-Xq", "-v", "ON_ERROR_STOP=1", *address, "sherd"], input=dump, check=True,
                                        stdout=subprocess.DEVNULL),
                 lambda: query(conn, f"RESTORE DATABASE shop FROM 'file://{c.folder}/b'")):
        query(conn, "DROP DATABASE shop WITH (FORCE)")
        load()
        with contextlib.closing(c[1].connect("shop")) as shop:
            expect(query(shop, RULES) == before, query(shop, RULES))
    with contextlib.closing(c[1].connect("shop")) as shop:
        await_met(shop)
        await_nodes(shop, "part", REGIONS["a"])
        expect(query(shop, "TABLE kept") == [(1,)], "the restored rows")


def kept_blocks(c, conn):
    """The script of a diff inserts a key from the block that a node of another region keeps."""
    query(conn, "CREATE DATABASE trunk")
    with contextlib.closing(c[1].connect("trunk")) as near, contextlib.closing(c[4].connect("trunk")) as far:
        query(near, "CREATE SEQUENCE q")
        query(conn, "CREATE DATABASE twig TEMPLATE trunk")
        query(c[1].connect("twig"), "SELECT setval('q', 5)")
        query(far, "SELECT nextval('q')")
        query(near, c.says("branch diff twig --sql", 0))
        expect(query(far, "SELECT nextval('q') > 5") == [(True,)], "a value of the branch is drawn again")
    for name in "twig", "trunk":
        query(conn, f"DROP DATABASE {name} WITH (FORCE)")


def statistics(c, _):
    """Every node has the statistics, so they lack the values of a table that must stay off some nodes."""
    def with_values():
        return {name for name, in query(db, "SELECT tablename FROM pg_stats WHERE schemaname = 'public' "
                                            "AND (most_common_vals IS NOT NULL OR histogram_bounds IS NOT NULL)")}

    conn = c.connect(1)
    query(conn, "CREATE DATABASE clinic")
    db = c[1].connect("clinic")
    query(db, "CREATE TABLE visit (k int, v int) PARTITION BY LIST (k); CREATE TABLE here PARTITION OF visit DEFAULT;"
              "INSERT INTO visit SELECT g % 5, g FROM generate_series(1, 40) g; CREATE TABLE free AS TABLE visit")
    query(db, "ALTER DATABASE clinic SET sherd.regions = 'a,b'")
    query(db, "ANALYZE")
    expect(with_values() == {"visit", "here", "free"} and not db.notices, (with_values(), db.notices))
    query(db, "ALTER TABLE here SET (regions = 'a')")
    expect_text("".join(db.notices), "keys at which shards begin")
    await_that(lambda: with_values() == {"free"}, "a later rule removes the values", 240)
    query(db, "ANALYZE")
    expect(with_values() == {"free"}, with_values())
    expect_text(query(db, "EXPLAIN SELECT * FROM here WHERE k = 1")[0][0], "rows=8 ")
    query(db, "INSERT INTO here SELECT 0, g FROM generate_series(41, 2000) g")
    query(db, "ANALYZE")
    rare, outside = "EXPLAIN SELECT * FROM here WHERE k = 1", c[min(REGIONS["b"])].connect("clinic")
    query(outside, rare)
    await_that(lambda: "rows=8 " in query(db, rare)[0][0], "a node within the regions plans with values of its own", 240)
    expect("rows=8 " not in query(outside, rare)[0][0], "a node outside has the values")
    query(db, "ALTER DATABASE clinic SET sherd.global_statistics = on")
    await_that(lambda: query(db, "ANALYZE; SELECT 1") and len(with_values()) == 3, "the setting brings them back", 240)
    query(db, "ALTER DATABASE clinic RESET sherd.regions; ALTER TABLE here RESET (regions)")  # Dropped tables keep their rules.
    query(conn, "DROP DATABASE clinic WITH (FORCE)")


def reports(c, conn):
    query(conn, "SET sherd.check_placement = off; ALTER TABLE plain SET (leader_region = 'c')")
    expect_text(conn.notices[-1], "WARNING", "cannot be met yet")
    c.says("status", 0, 'PLACEMENT: the placement rule of table sherd.public.plain is not met: region "c" has no node')
    await_that(lambda: c.sherd("status --check")[0] == 1, "the check warns, and finds nothing worse", 120)
    expect_text(c.sherd("status --check")[1], "placement rules that are not met")
    query(conn, "ALTER TABLE plain RESET (leader_region)")
    shard = shard_of(conn, "one")
    c.kill(4, 5)
    c.await_status(lambda s: any(x["shard"] == shard and x["leader"] in REGIONS["a"] for x in s["shards"]), "the other region leads")
    query(conn, "INSERT INTO one VALUES (1); INSERT INTO home VALUES (2, 2)")
    c.await_status(lambda s: sum('region "b" has no node' in x for x in s["unmet_rules"]) == 3, "the oracle and two tables are reported")
    unmet = query(conn, "SELECT kind, name FROM sherd_placement_rules WHERE NOT is_met ORDER BY 1, 2")
    expect(unmet == [("oracle", None), ("table", "one")], unmet)
    c.await_status(lambda s: c[s["metadata_leader"]].metric("sherd_groups_against_rules") >= 3, "the metric counts them")


def main():
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
        c = stack.enter_context(Servers(5, {"backup.directories": f"[{folder}]"}, own=locality))
        c.folder, conn = folder, c.connect(1)
        cases = refusals, kept_blocks, tables, rewrites, before_the_first_row, dropped, copies, statistics, reports
        return run_cases([(fn.__name__, lambda fn=fn: fn(c, conn)) for fn in cases if fn.__name__ in sys.argv or len(sys.argv) == 1])


if __name__ == "__main__":
    sys.exit(main())
