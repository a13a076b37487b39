#!/usr/bin/python3
"""docs/operating/plans.md: the history of plans, pins and auto_explain, on three nodes whose sessions are spread over their loops.

usage: test_plans.py [--long] [CASE...]
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
import xml.etree.ElementTree as ET
from datetime import datetime, timezone
from functools import partial

import psycopg2

from cluster import Cluster, query
from operations.test_console import Api
from server import await_that, expect, expect_text, metric, run_cases
from wire import Wire, fields

PAGE = (pathlib.Path(__file__).resolve().parents[3] / "docs/operating/plans.md").read_text()
STEPS = re.findall(r"```sql\n(.*?)```", PAGE, re.S)
PATIENCE_S = 60
ROWS = 5000
SUSPECT_S = 11  # after its last call, a statement is no longer looked at for that reason
CALLS = 12  # enough to be judged
DELAY = "(SELECT pg_sleep(coalesce(current_setting('test.delay', true), '0')::float8)) IS NOT NULL"  # see slow_down()


def one(db, sql, args=None):
    return query(db, sql, args)[0][0]


def refused(db, sql, sqlstate, *parts):
    try:
        query(db, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == sqlstate, f"{sql}: {e.pgcode} {e}")
        expect_text(str(e), *parts)
    else:
        expect(False, f"{sql} has succeeded")


def explained(db, sql):
    return "\n".join(line for line, in query(db, f"EXPLAIN {sql}"))


def make_table(db, name, rows=ROWS):
    query(db, f"CREATE TABLE {name} (id int PRIMARY KEY, customer int, shop int, note text) WITH (autovacuum_enabled = off); "
              f"CREATE INDEX {name}_customer ON {name} (customer); CREATE INDEX {name}_shop ON {name} (shop)")
    query(db, f"INSERT INTO {name} SELECT i, i / 4, 1, 'n' || i FROM generate_series(1, {rows}) i")
    query(db, f"ANALYZE {name}")


def mislead(db, table):
    """After this the planner believes that all rows have the same customer, and that each has a shop of its own."""
    for column, distinct in ("customer", 1), ("shop", -1):
        query(db, f"SELECT pg_clear_attribute_stats('public', '{table}', '{column}', false), "
                  f"pg_restore_attribute_stats('schemaname', 'public', 'relname', '{table}', 'attname', '{column}', "
                  f"'inherited', false, 'n_distinct', {distinct}::real)")


def await_plan(sessions, sql, part, is_there=True):
    for db in sessions:
        await_that(lambda db=db: (part in explained(db, sql)) == is_there, f"{part} in the plan of {sql}: {is_there}", PATIENCE_S)


def history(db, part, columns="cause, in_use, calls"):
    return query(db, f"SELECT {columns} FROM sherd_plans WHERE strpos(query, %s) > 0 AND query !~ 'sherd_plans' ORDER BY since", [part])


def regressions(db, part):
    return query(db, "SELECT cause FROM sherd_plan_regressions WHERE strpos(query, %s) > 0", [part])


def slow_down(db, part):
    """Makes the session's statements with DELAY take more than twice as long as the calls of the first plan did.

    A worse plan must also take longer, and on a busy machine an index lookup can take as long as a scan."""
    mean_ms = history(db, part, "mean_exec_time")[0][0]
    query(db, f"SET test.delay = {(2 * mean_ms + 2) / 1000}")


def reads_of(db, sql):
    """The rows that shards read for one call, wherever it runs."""
    used = "SELECT sum(rows_read) FROM sherd_usage"
    before = one(db, used)
    query(db, sql)
    return one(db, used) - before


def alerts(c):
    return sum(metric(c.sql_port(n) + 3, "sherd_plan_regressions") for n in (1, 2, 3))


# ---- the page ----

def the_steps_of_the_page(c):
    apps = [c.connect(n) for n in (1, 2, 3)]
    sql = f"SELECT max(note) FROM orders WHERE {DELAY} AND shop = 1 AND customer = {{}} AND note <> 'private'"
    query(c.admin, "CREATE ROLE operator IN ROLE pg_read_all_stats; ALTER TABLE orders OWNER TO operator")
    operator = c.connect(3)
    query(operator, "SET ROLE operator")

    def work(calls):
        for i in range(calls):
            query(apps[i % 3], sql.format(i))

    work(CALLS)
    mislead(c.admin, "orders")
    await_plan(apps, sql.format(1), "orders_shop")
    for db in apps:
        slow_down(db, "max(note) FROM orders")
    work(3)
    expect(not query(operator, STEPS[0]), "three calls are judged")
    work(CALLS)
    (text, cause, _, ms, ms_before, reads, reads_before, plan, plan_before), = query(operator, STEPS[0])
    expect(cause == "new statistics" and reads_before < 10 < ROWS <= reads and ms > ms_before, (cause, reads, reads_before))
    expect("orders_shop" in plan and "orders_customer" in plan_before and "private" not in text + plan + plan_before, plan + plan_before)
    plans = query(operator, STEPS[1])
    expect([(p[1], p[2], p[4]) for p in plans] == [(False, "first plan", CALLS), (True, "new statistics", CALLS + 3)], plans)
    shown, = [h for h in Api(c.sql_port(2) + 3).login("sherd").call("statements")["histories"] if h["worse"]]
    expect([p["plan"] for p in shown["plans"]] == [plan_before, plan] and shown["previous"] == str(plans[0][0]), shown)
    await_that(lambda: alerts(c), "a node reports the plan", PATIENCE_S)

    query(c.admin, "CREATE DATABASE staging")
    with contextlib.closing(c.connect(1, "staging")) as other:
        expect(not query(other, STEPS[2]), "the step reaches into another database")
    query(operator, STEPS[2])
    expect(not query(operator, STEPS[0]), "a pinned statement is reported")
    await_plan(apps, sql.format(-7), f"Pinned Plan: {plans[0][0]}")
    expect(all(reads_of(db, sql.format(77)) < 10 for db in apps), "an open session keeps its plan")
    expect([p[:5] for p in query(operator, STEPS[3])] == [(plans[0][0], text, True, None, "operator")], "the pin is not listed")
    expect(history(operator, text, "cause, in_use, is_pinned") == [("new statistics", False, False), ("pin", True, True)],
           history(operator, text))
    await_that(lambda: not alerts(c), "the alert ends", PATIENCE_S)

    expect(query(operator, STEPS[4]) == [(True,)] and not query(operator, STEPS[3]), "the pin stays")
    await_plan(apps, sql.format(1), "Pinned", is_there=False)
    expect(not one(operator, f"SELECT sherd_unpin_plan({plans[0][0]})"), "it is unpinned twice")
    audit = pathlib.Path(c.dir, "node3/log/audit.log")
    lines = [f'"call":"{name}","target":{plans[0][0]}' for name in ("sherd_pin_plan", "sherd_unpin_plan")]
    await_that(lambda: all(line in audit.read_text() for line in lines), "the audit log has both calls", PATIENCE_S)


# ---- the history ----

def causes_and_recovery(c):
    """Each phase runs on another node, so no loop sees a change by itself."""
    apps = [c.connect(n) for n in (1, 2, 3)]
    sql = f"SELECT min(note) FROM orders WHERE {DELAY} AND shop = 1 AND customer = 5"
    for db, disabled, found in (apps[0], "", []), (apps[1], "use_indexes", [("settings",)]), (apps[2], "", []):
        query(db, f"SET sherd.disable = '{disabled}'")
        if found:
            slow_down(db, "min(note)")
        for _ in range(CALLS):
            query(db, sql)
        expect(regressions(c.admin, "min(note)") == found, history(c.admin, "min(note)"))
    query(c.admin, "CREATE INDEX better ON orders (shop, customer, note)")
    query(apps[0], sql)
    query(c.admin, "DROP INDEX better")
    expect(history(c.admin, "min(note)") == [("settings", False, CALLS), ("settings", False, 2 * CALLS), ("schema change", True, 1)],
           history(c.admin, "min(note)"))


def interrupted_calls_count(c):
    query(c.admin, "CREATE ROLE limited LOGIN; GRANT SELECT ON orders TO limited; ALTER ROLE limited SET sherd.max_rows_read = 3000")
    db = psycopg2.connect(host="127.0.0.1", port=c.sql_port(1), user="limited", dbname="sherd")
    db.autocommit = True
    sql = f"SELECT count(note) FROM orders WHERE {DELAY} AND shop = 1 AND customer = 5"
    for _ in range(CALLS):
        query(db, sql)
    query(db, "SET sherd.disable = use_indexes")
    slow_down(db, "count(note)")
    for _ in range(CALLS):
        refused(db, sql, "53400")
    expect(history(db, "count(note)", "calls, interrupted") == [(CALLS, 0), (0, CALLS)], history(db, "count(note)"))
    expect(regressions(db, "count(note)") == [("settings",)], "a plan that never ends is not reported")
    hidden = "SELECT DISTINCT queryid, query, planid, plan, outline FROM sherd_plans WHERE userid <> 'limited'::regrole"
    expect(query(db, hidden) == [(None, "<insufficient privilege>", None, None, None)], "it sees the plans of others")
    own, other = history(db, "count(note)", "planid")[0][0], one(c.admin, "SELECT planid FROM sherd_plans WHERE query ~ 'INTO orders'")
    refused(db, f"SELECT sherd_pin_plan({own})", "42501", "owner")
    refused(db, f"SELECT sherd_pin_plan({other})", "42704", "pg_read_all_stats")
    query(c.admin, f"SELECT sherd_pin_plan({own})")
    refused(db, f"SELECT sherd_unpin_plan({own})", "42501", "owner")
    expect(query(db, "SELECT planid, query, plan FROM sherd_pinned_plans") == [(None, "<insufficient privilege>", None)], "it sees the pin")
    query(c.admin, f"SELECT sherd_unpin_plan({own}); CREATE EXTENSION pg_stat_statements")
    query(c.admin, "SELECT pg_stat_statements_reset('limited'::regrole)")
    expect(not history(c.admin, "count(note)"), "a reset keeps the history")


def two_plans_for_different_values(c):
    db = c.connect(2)
    query(db, "CREATE TABLE events (id int PRIMARY KEY, tenant int, note text) WITH (autovacuum_enabled = off); "
              "CREATE INDEX ON events (tenant)")
    query(db, "INSERT INTO events SELECT i, CASE WHEN i > 100 THEN 0 ELSE i END, 'n' FROM generate_series(1, 6000) i")
    for tenants in range(1, CALLS + 1), [0] * CALLS, [1], [0] * CALLS:  # The large tenant first comes after new statistics.
        query(db, "ANALYZE events") if tenants != [1] else None
        for tenant in tenants:
            query(db, f"SELECT max(note) FROM events WHERE {DELAY} AND tenant = {tenant}")
        expect(not regressions(db, "FROM events"), history(db, "FROM events"))
        slow_down(db, "FROM events")
    expect(history(db, "FROM events") == [("first plan", True, CALLS + 1), ("other values", True, 2 * CALLS)], history(db, "FROM events"))
    query(db, "DROP INDEX events_tenant_idx")  # The large tenant's plan takes over the others.
    for tenant in [*range(1, CALLS + 1)] * 2:
        query(db, f"SELECT max(note) FROM events WHERE {DELAY} AND tenant = {tenant}")
    expect(history(db, "FROM events", "cause, in_use") == [("first plan", False), ("schema change", True)], history(db, "FROM events"))
    expect(regressions(db, "FROM events") == [("schema change",)], history(db, "FROM events"))


def all_parameters_tell_values_apart(c):
    db = c.connect(2)
    query(db, "CREATE TABLE visits (id int PRIMARY KEY, guest int, kind int, note text) WITH (autovacuum_enabled = off); "
              "CREATE INDEX ON visits (guest)")
    query(db, "INSERT INTO visits SELECT i, i % 1000, 1, 'n' FROM generate_series(1, 6000) i")
    kinds = ", ".join(f"${n}" for n in range(1, 17))
    optional = "SELECT max(note) FROM visits WHERE ($1::int IS NULL OR guest = $1) AND ($2::int IS NULL OR kind = $2)"
    ranged = f"SELECT max(note) FROM visits WHERE kind IN ({kinds}) AND guest BETWEEN 1 AND $17"
    with contextlib.closing(Wire(c.sql_port(2))) as wire:
        for filters, last in (("1", None), "1"), ((None, "1"), "999"):
            query(db, "ANALYZE visits")
            for _ in range(CALLS):
                wire.extended((optional, *filters), (ranged, *["1"] * 16, last))
    expect(history(db, "FROM visits", "calls") == [(CALLS,)] * 4, history(db, "FROM visits"))
    expect(not regressions(db, "FROM visits"), history(db, "FROM visits"))


def growth_changes_a_plan(c):
    query(c.admin, "CREATE TABLE queue (id int PRIMARY KEY) WITH (autovacuum_enabled = off); INSERT INTO queue VALUES (1)")
    query(c.admin, "ANALYZE queue")
    sql = "SELECT max(note) FROM queue q JOIN orders o USING (id) WHERE q.id % 9999 < 3"
    query(c.admin, sql)
    query(c.admin, f"INSERT INTO queue SELECT generate_series(2, {4 * ROWS})")
    query(c.admin, sql)
    expect(history(c.admin, "FROM queue") == [("first plan", False, 1), ("new statistics", True, 1)], history(c.admin, "FROM queue"))


def functions_and_roles_change_a_plan(c):
    db = c.connect(1)
    make_table(db, "tickets", 400)
    function = "CREATE OR REPLACE FUNCTION is_mine(c int) RETURNS bool IMMUTABLE RETURN {} = 3"
    query(db, function.format("c"))
    query(db, "CREATE ROLE member; CREATE ROLE team; GRANT SELECT ON tickets TO member; ALTER TABLE tickets ENABLE ROW LEVEL SECURITY; "
              "CREATE POLICY own ON tickets USING (is_mine(customer)); CREATE POLICY shared ON tickets TO team USING (note = 'x')")
    for part, change, back in (("max(note) FROM tickets", function.format("c + 0"), function.format("c")),
                               ("min(note) FROM tickets", "GRANT team TO member", "REVOKE team FROM member")):
        for ddl in change, back:
            query(db, "SET ROLE member")
            query(db, f"SELECT {part}")
            query(db, "RESET ROLE")
            query(db, ddl)
        expect(history(db, part) == [("first plan", False, 1), ("schema change", True, 1)], history(db, part))


def temporary_tables_are_like_values(c):
    sql = "SELECT count(note) FROM orders JOIN picked USING (id) WHERE mark = 1"
    db = c.connect(2)
    for marked in 3, 2000:
        query(db, f"CREATE TEMP TABLE picked AS SELECT i AS id, (i <= {marked})::int AS mark FROM generate_series(1, 2000) i; "
                  "CREATE INDEX by_mark ON picked (mark); ANALYZE picked")
        for _ in range(CALLS):
            query(db, sql)
        query(db, "DROP TABLE picked")
    expect(history(db, "JOIN picked") == [("first plan", True, CALLS), ("other values", True, CALLS)], history(db, "JOIN picked"))
    query(db, "SELECT sherd_pin_plan(planid) FROM sherd_plans WHERE plan ~ 'by_mark'")
    expect(query(db, "SELECT is_followed, sherd_unpin_plan(planid) FROM sherd_pinned_plans") == [(True, True)],
           "a pin needs its temporary index between the jobs")


def tenants_have_a_history_each(c):
    sql = "SELECT count(note) FROM orders JOIN Sale USING (id)"
    db = c.connect(1)
    for tenant, rows in ("small", 3), ("large", 2000):
        query(db, f"CREATE SCHEMA {tenant}; SET search_path = {tenant}, public; "
                  f"CREATE TABLE sale AS SELECT generate_series(1, {rows}) AS id; ANALYZE sale")
        query(db, sql)
    query(db, "CREATE TABLE small.archived () INHERITS (large.sale)")
    query(db, sql)
    found = query(db, "SELECT sum(calls)::int, count(*) FILTER (WHERE cause = 'first plan') FROM sherd_plans "
                      "WHERE query LIKE 'SELECT count%JOIN Sale%' GROUP BY queryid ORDER BY 1")
    expect(found == [(1, 1), (2, 1)], found)
    query(db, "CREATE VIEW public.sold AS TABLE large.sale")
    for word in "sale", "other":
        query(db, f"SELECT id AS tagged FROM sold WHERE id::text = '{word}' /* controller='{word}' */")
    found = query(db, "SELECT calls FROM pg_stat_statements WHERE query LIKE 'SELECT id AS tagged%'")
    expect(found == [(2,)], f"a comment or a string counts as a table's name: {found}")


# ---- pins ----

def pin_first_plan(db, part):
    planid = history(db, part, "planid")[0][0]
    query(db, f"SELECT sherd_pin_plan({planid})")
    return planid


def pins_reach_every_kind_of_call(c):
    sql = "SELECT sum(length(note)) FROM orders WHERE shop = 1 AND customer = {}"
    query(c.admin, """
        CREATE FUNCTION by_statement(k int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE n int;
            BEGIN SELECT count(note) + 1 INTO n FROM orders WHERE shop = 1 AND customer = k; RETURN n; END $$;
        CREATE FUNCTION by_expression(k int) RETURNS int LANGUAGE plpgsql AS $$
            BEGIN RETURN (SELECT count(note) + length('') FROM orders WHERE shop = 1 AND customer = k); END $$;
        CREATE FUNCTION by_sql(k int) RETURNS bigint LANGUAGE sql AS
            'SELECT 1; SELECT 1 + count(note) FROM orders WHERE shop = 1 AND customer = k';
        CREATE PROCEDURE forwarded(k int) LANGUAGE plpgsql AS $$
            BEGIN UPDATE orders SET note = note WHERE shop = 1 AND customer = k; END $$""")
    apps = [c.connect(n) for n in (1, 2, 3)]
    wire = Wire(c.sql_port(2))
    wire.send((b"P", b"named\0" + sql.format("$1").encode() + b"\0\0\0"), (b"S", b""))
    wire.until(b"Z")
    calls = ["EXECUTE q(3)", "SELECT by_statement(3)", "SELECT by_expression(3)", "SELECT by_sql(3)", "CALL forwarded(3)"]

    def work():
        wire.send((b"B", b"\0named\0\0\0\0\1\0\0\0\0013\0\0"), (b"E", b"\0\0\0\0\0"), (b"S", b""))
        expect(b"D" in dict(wire.until(b"Z")), "the named statement has no row")
        for db in apps:
            for call in calls:
                query(db, call)

    for db in apps:
        query(db, f"PREPARE q(int) AS {sql.format('$1')}; SET sherd.forward_calls = always")
    query(c.admin, "CREATE EXTENSION IF NOT EXISTS pg_stat_statements")
    query(c.admin, "SELECT pg_stat_statements_reset()")
    work()
    mislead(c.admin, "orders")
    await_plan(apps, sql.format(1), "orders_shop")
    work()
    plans = "SELECT {} FROM sherd_plans WHERE plan ~ '{}' AND query ~ 'customer ='"
    expect(len(query(c.admin, plans.format("DISTINCT planid", "orders_shop"))) == 5, query(c.admin, plans.format("query, plan", "")))
    holder = c.connect(1)
    query(holder, "BEGIN; LOCK orders")  # A pin waits for no lock.
    query(c.admin, plans.format("sherd_pin_plan(planid)", "orders_customer"))
    query(holder, "ROLLBACK")
    for db in apps:
        await_that(lambda db=db: one(db, "SELECT count(*) FROM sherd_pinned_plans") == 5, "the pins arrive", PATIENCE_S)
    query(c.admin, "SELECT pg_stat_statements_reset()")
    work()
    ran = query(c.admin, plans.format("query, is_pinned", ""))
    expect(len(ran) == 6 and all(is_pinned for _, is_pinned in ran), ran)
    expect_text(explained(apps[2], "EXECUTE q(3)"), "orders_customer", "Pinned Plan")
    expect("Pinned Plan" in one(apps[1], f"EXPLAIN (FORMAT JSON, COSTS off) {sql.format(1)}")[0], "JSON lacks the pin")
    query(c.admin, "SELECT sherd_unpin_plan(planid) FROM sherd_pinned_plans; ANALYZE orders")


def pins_and_schema_changes(c):
    query(c.admin, "CREATE DATABASE shop")
    db = c.connect(2, "shop")
    make_table(db, "carts", 2000)
    sql = "SELECT note FROM carts WHERE shop = 1 AND customer = 5"
    query(db, sql)
    query(db, "SELECT 'no table'")
    planid = history(db, "FROM carts", "planid")[0][0]
    refused(c.admin, f"SELECT sherd_pin_plan({planid})", "55000", 'database "shop"')
    refused(db, "SELECT sherd_pin_plan(0)", "42704")
    refused(db, "SELECT sherd_pin_plan(planid) FROM sherd_plans WHERE query = 'SELECT $1'", "55000")
    query(db, "BEGIN READ ONLY")
    refused(db, f"SELECT sherd_pin_plan({planid})", "25006")
    refused(db, f"ROLLBACK; BEGIN; SELECT sherd_pin_plan({planid}); SELECT 1 / 0", "22012")
    expect_text("".join(db.notices), f"plan {planid} is pinned")
    query(db, "ROLLBACK")
    mislead(db, "carts")
    state = "SELECT is_followed, problem FROM sherd_pinned_plans"
    expect(query(db, state) == [(True, None)] and not query(c.admin, state), "the pin is not that of its database")
    expect(not query(db, "SELECT 1 FROM pg_description WHERE objoid = 'carts'::regclass"), "the pin is shown as a comment")

    query(db, "DROP INDEX carts_customer")
    expect(query(db, state) == [(False, 'index "carts_customer" does not exist')], query(db, state))
    expect(len(query(db, sql)) == 4, "the statement fails without its index")
    expect_text(explained(db, sql), "Pin Not Followed", "carts_customer")
    refused(db, f"SELECT sherd_pin_plan({planid})", "55000", "carts_customer")
    query(db, "CREATE INDEX carts_customer ON carts (note)")
    query(db, sql)
    expect(not one(db, state), "another index of that name counts")
    query(db, "DROP INDEX carts_customer; CREATE INDEX carts_customer ON carts (customer)")
    query(db, sql)
    expect(query(db, state) == [(True, None)] and "Pinned Plan" in explained(db, sql), query(db, state))
    db.close()

    query(c.admin, "CREATE DATABASE copied TEMPLATE shop")
    with contextlib.closing(c.connect(3, "copied")) as copied:
        expect_text(explained(copied, sql), "carts_customer", "Pinned Plan")
        query(copied, "ALTER TABLE carts RENAME TO old_carts; CREATE TABLE carts (LIKE old_carts)")
        query(copied, sql)
        expect(query(copied, state) == [(False, 'the statement now reads "carts" instead of "old_carts"')], query(copied, state))
        query(copied, "DROP TABLE old_carts")
        expect(not query(copied, state), "the pin outlives its table")


def the_view_of_pins_is_true(c):
    db, app = c.connect(1), c.connect(1)
    query(db, "CREATE EXTENSION vector; CREATE SCHEMA old; CREATE SCHEMA other; SET search_path = old, new, other, public")
    state = "SELECT problem FROM sherd_pinned_plans WHERE tablename = %s"
    make_table(db, "moved", 200)
    query(db, "SELECT note FROM moved WHERE customer = 5")
    for change in "ALTER SCHEMA old RENAME TO new", "ALTER TABLE moved SET SCHEMA other":
        query(db, change)
        pin_first_plan(db, "FROM moved")
        expect(one(db, state, ["moved"]) is None, change)
    query(db, "CREATE TABLE new.moved (LIKE moved); SELECT note FROM moved WHERE customer = 5")
    expect_text(one(db, state + " AND NOT is_followed", ["moved"]), '"moved" in schema "new"')
    query(db, "ALTER TABLE new.moved RENAME TO aside")
    expect(one(db, state, ["moved"]) is None, "a table of another schema counts as a replacement")

    query(db, "RESET search_path; CREATE TABLE points (id int PRIMARY KEY, v vector(2)); "
              "CREATE INDEX near ON points USING hnsw (v vector_l2_ops)")
    sql = "SELECT id FROM points ORDER BY v <-> '[0,0]' LIMIT 1"
    query(db, sql)
    pin_first_plan(db, "FROM points")
    expect_text(explained(db, sql), "Vector Index Scan", "Pinned Plan")
    query(db, "DROP INDEX near")
    query(db, sql)
    expect("nearest(points)" in (one(db, state, ["points"]) or ""), "a pin is followed without its vector index")
    expect(history(db, "FROM points", "in_use, plan ~ 'Vector'") == [(False, True), (True, False)], history(db, "FROM points"))

    query(db, "CREATE TABLE guarded (id int); CREATE ROLE guest; GRANT SELECT ON guarded, points TO guest; "
              "ALTER TABLE guarded ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON guarded USING (id IN (SELECT id FROM points))")
    query(db, "SELECT id FROM guarded")
    pin_first_plan(db, "SELECT id FROM guarded")
    query(app, "SET ROLE guest")
    for session in app, db:
        query(session, "SELECT id FROM guarded")
    expect(one(db, state, ["guarded"]), "a call by one role hides that another does not follow the pin")
    query(db, "SELECT sherd_unpin_plan(planid) FROM sherd_pinned_plans")


def the_alert_returns_with_a_node(c):
    """Only node 3 knows the earlier plan."""
    db, other = c.connect(1), c.connect(3)
    query(db, "CREATE EXTENSION IF NOT EXISTS pg_stat_statements; SELECT pg_stat_statements_reset()")
    await_that(lambda: not alerts(c), "earlier alerts end", PATIENCE_S)
    make_table(db, "refunds")
    sql = f"SELECT note FROM refunds WHERE {DELAY} AND shop = 1 AND customer = 5"
    for _ in range(CALLS):
        query(other, sql)
    mislead(db, "refunds")
    await_plan([db], sql, "refunds_shop")
    slow_down(db, "note FROM refunds")
    for _ in range(CALLS):
        query(db, sql)
    gauge = partial(metric, c.sql_port(1) + 3, "sherd_plan_regressions")
    await_that(gauge, "node 1 reports the plan", PATIENCE_S)
    stale = time.monotonic() + SUSPECT_S
    os.kill(c.pid(3), signal.SIGSTOP)
    try:
        await_that(lambda: not gauge() and time.monotonic() > stale, "node 3 is left out", PATIENCE_S)
    finally:
        os.kill(c.pid(3), signal.SIGCONT)
    await_that(gauge, "node 1 reports the plan again", PATIENCE_S)


def a_restored_table_has_its_pin(c):
    db = c.connect(1)
    make_table(db, "bills", 200)
    sql, place = "SELECT note FROM bills WHERE customer = 5", f"file://{c.dir}/backups/bills"
    query(db, sql)
    pin_first_plan(db, "FROM bills")
    query(db, f"BACKUP TABLE bills TO '{place}'")
    query(db, f"RESTORE TABLE bills AS fresh FROM '{place}'")
    query(db, "DROP TABLE bills; ALTER TABLE fresh RENAME TO bills")
    expect_text(explained(db, sql), "Pin Not Followed", "bills_customer")
    query(db, "ALTER INDEX fresh_customer RENAME TO bills_customer")
    expect_text(explained(db, sql), "Pinned Plan")


def a_restore_has_the_pins_of_its_time(c):
    def moment():
        """By the client's clock, so that the cluster issues no timestamp. AT includes its whole millisecond."""
        time.sleep(0.02)
        now = datetime.now(timezone.utc)
        time.sleep(0.02)
        return now.isoformat()

    query(c.admin, "CREATE DATABASE quiet")
    db = c.connect(1, database="quiet")
    make_table(db, "visits", 20)
    query(db, "SELECT note FROM visits WHERE customer = 5")
    query(db, f"CREATE ARCHIVE visits TO 'file://{c.dir}/backups/visits'")
    query(db, "BACKUP visits")
    before = moment()
    planid = pin_first_plan(db, "FROM visits")
    during = moment()
    query(db, f"SELECT sherd_unpin_plan({planid})")
    query(db, "BACKUP visits")
    for pins, at in enumerate([before, during]):
        query(db, f"RESTORE DATABASE quiet AS quiet{pins} FROM visits AT '{at}'")
        found = one(c.connect(1, database=f"quiet{pins}"), "SELECT count(*) FROM sherd_pinned_plans")
        expect(found == pins, f"{found} pins instead of {pins}")
    query(db, "DROP ARCHIVE visits")


def pins_survive_backups_and_restarts(c):
    """After pins_and_schema_changes."""
    sql = "SELECT note FROM carts WHERE shop = 1 AND customer = 5"
    place = f"file://{c.dir}/backups/shop"
    query(c.admin, f"BACKUP DATABASE shop TO '{place}'")
    query(c.admin, f"RESTORE DATABASE shop AS restored FROM '{place}'")
    dump = subprocess.run(["pg_dump", "-s", "-h", "127.0.0.1", "-p", str(c.port), "-U", "sherd", "restored"], check=True,
                          capture_output=True, text=True).stdout
    expect("carts" in dump and "COMMENT ON TABLE" not in dump, dump)
    c.cli("check", "-p", str(c.port + 1), "-d", "restored")
    query(c.admin, "DROP DATABASE shop WITH (FORCE)")
    for node in 1, 2, 3:
        c.kill(node)
    c.cli("local", "up", "--dir", c.dir)
    db = c.connect_retry(2, PATIENCE_S, database="restored")
    mislead(db, "carts")
    query(db, sql)
    expect_text(explained(db, sql), "carts_customer", "Pinned Plan")
    expect(one(db, "SELECT count(*) FROM sherd_pinned_plans p JOIN pg_stat_statements USING (queryid) "
                   "JOIN sherd_plans USING (queryid, planid) WHERE is_pinned") == 1, "the ids of the views differ")
    expect(one(db, "SELECT sherd_unpin_plan(planid) FROM sherd_pinned_plans") and "carts_shop" in explained(db, sql), "the pin stays")


# ---- auto_explain ----

def auto_explain(c):
    wire = Wire(c.sql_port(1))

    def logged(sql, *params, settings=""):
        wire.rows("BEGIN; " + "".join(f"SET LOCAL {setting}; " for setting in settings.split()))
        messages = wire.extended((sql, *params)) if params else wire.query(sql)
        wire.rows("ROLLBACK")
        return [fields(body)["M"].split(" ms  plan:\n")[1] for kind, body in messages if kind == b"N"]

    wire.rows("CREATE FUNCTION noted() RETURNS trigger LANGUAGE plpgsql AS "
              "$$ BEGIN PERFORM note FROM orders WHERE id = 2; RETURN NULL; END $$; "
              "CREATE TABLE watched (id int); CREATE TRIGGER noted AFTER INSERT ON watched FOR EACH ROW EXECUTE FUNCTION noted()")
    wire.rows("LOAD 'auto_explain'; SET session_preload_libraries = 'auto_explain, $libdir/pg_stat_statements'")
    wire.rows("SET auto_explain.log_min_duration = 0")
    sql = "SELECT note FROM orders WHERE id IN (1, 2)"
    expect(not logged(sql), "the client gets messages of the level LOG")
    wire.rows("SET auto_explain.log_level = notice")
    text, = logged(sql)
    expect(text.startswith(f"Query Text: {sql}\nPoint Lookup on orders") and "Index Cond" in text and "actual" not in text, text)
    expect(not logged(sql, settings="auto_explain.log_min_duration='1min'"), "a fast statement is logged")
    expect(not logged(sql, settings="auto_explain.sample_rate=0") and not logged("SELECT 1 / 0"), "too much is logged")
    expect_text(*logged(sql, settings="auto_explain.log_analyze=on"), "(actual time=", "rows=2 loops=1")
    expect_text(*logged(sql, settings="auto_explain.log_analyze=on auto_explain.log_timing=off auto_explain.log_verbose=on"),
                "(actual rows=2 loops=1)", "Columns: ")
    expect_text(*logged(f"SET LOCAL work_mem = '5MB'; {sql}", settings="auto_explain.log_settings=on"), "Settings: work_mem = '5MB'")
    tree = json.loads(*logged(sql, settings="auto_explain.log_format=json auto_explain.log_analyze=on "
                                            "auto_explain.log_buffers=on auto_explain.log_wal=on"))
    expect(tree["Query Text"] == sql and {"Actual Rows", "Temp Written Blocks", "WAL Bytes"} <= tree["Plan"].keys(), tree)
    expect(ET.fromstring(*logged(sql, settings="auto_explain.log_format=xml"))[0].text == sql, "XML")
    expect(logged(sql, settings="auto_explain.log_format=yaml")[0].startswith(f'Query Text: "{sql}"\nPlan: \n  Node Type'), "YAML")
    bound = "SELECT id FROM orders WHERE id = $1 AND note IN ($2, $3)", 1, "it's ü", None
    expect_text(*logged(*bound), "Query Parameters: $1 = '1', $2 = 'it''s ü', $3 = NULL")
    expect_text(*logged(*bound, settings="auto_explain.log_parameter_max_length=6"), "$2 = 'it''s ...'")
    expect("Parameters" not in logged(*bound, settings="auto_explain.log_parameter_max_length=0")[0], "parameters are shown")
    write = "INSERT INTO watched VALUES (1)"
    outer, = logged(write, settings="auto_explain.log_analyze=on")
    expect("Trigger" not in outer, outer)
    inner, outer = logged(write, settings="auto_explain.log_nested_statements=on auto_explain.log_analyze=on auto_explain.log_triggers=on")
    expect("on orders" in inner and "Trigger noted on watched" in outer, inner + outer)
    expect(len(logged(f"DO $$ BEGIN PERFORM {sql[7:]}; END $$")) == 1, "the statement of a block counts as nested")
    expect_text(*logged(f"DECLARE k CURSOR FOR {sql}; FETCH 1 FROM k; CLOSE k", settings="auto_explain.log_analyze=on"), "Text: DECLARE k")
    expect_text(fields(dict(wire.query(f"SET auto_explain.log_analyze = on; {write}"))[b"N"])["M"], "Insert on watched")

    secret = "SELECT id AS password, 'hunter' || id FROM orders WHERE note = 'hunter2' AND id = $1 AND note <> $2"
    expect("hunter" not in logged(secret, 1, "hunter3", settings="auto_explain.log_verbose=on")[0], "a password is shown")
    wire.rows("CREATE EXTENSION pgcrypto; CREATE VIEW signed AS SELECT id, hmac(note, 'hunter4', 'sha256') FROM orders")
    slow = "log_min_duration_statement=0 plan_cache_mode=force_custom_plan"
    logged("SELECT id FROM signed s (id, mac) WHERE id = 1 AND mac <> ''", settings=slow)
    logged("SELECT $1::text", "https://me:hunter5@host", settings="auto_explain.log_parameter_max_length=18")
    logged("SELECT id FROM orders WHERE id = 1 AND note = $1", '{"password": "hunter6"}', settings=slow)
    logged("SELECT id FROM orders WHERE id = 1 AND note = $1", "hunter7", settings=f"{slow} auto_explain.sample_rate=0")
    logged("SELECT 'no event'", settings="auto_explain.log_level=warning")
    expect("no event" not in str(Api(c.sql_port(1) + 3).login("sherd").call("events")), "a plan is an event of the cluster")
    log = pathlib.Path(c.dir, "node1/log/system.log").read_text()
    expect(f"plan:\\nQuery Text: {sql}\\nPoint Lookup" in log and "AS password" in log and "hunter" not in log, log[-2000:])

    db = c.connect(2)
    for statement in STEPS[5].split(";")[:-1]:
        query(db, statement)
    query(c.connect(2), "SELECT pg_sleep(0.6)")
    query(db, "ALTER SYSTEM RESET ALL")
    expect_text(pathlib.Path(c.dir, "node2/log/system.log").read_text(), "[auto_explain]",
                "Query Text: SELECT pg_sleep(0.6)", "actual time=")
    refused(db, "LOAD 'other'", "0A000", "CREATE EXTENSION")
    refused(db, "ALTER SYSTEM SET shared_preload_libraries = auto_explain, other", "0A000", '"other"')
    query(db, "ALTER SYSTEM SET auto_explain.log_min_duration = '1min'")
    with contextlib.closing(psycopg2.connect(db.dsn, options="-c auto_explain.log_min_duration=soon")) as late:
        late.autocommit = True
        query(db, "ALTER SYSTEM RESET ALL")
        query(db, "SELECT pg_reload_conf()")
        await_that(lambda: query(late, "SHOW auto_explain.log_min_duration") == [("-1",)],
                   "a connection with an ignored option follows a reload", 10)
    query(db, "CREATE ROLE plain; ALTER ROLE plain SET auto_explain.log_timing = off")
    query(db, "CREATE FUNCTION logged() RETURNS text SET auto_explain.log_timing = off RETURN current_setting('auto_explain.log_timing')")
    ignored(db, "SET auto_explain.log_timing = maybe")
    ignored(db, "ALTER ROLE plain SET auto_explain.log_timing = maybe")
    query(db, "SET ROLE plain")
    refused(db, "LOAD 'auto_explain'", "42501")
    query(db, "ALTER ROLE plain RESET session_preload_libraries")
    for statement in ("SET auto_explain.log_timing = off", "SELECT set_config('auto_explain.log_timing', 'off', false)", "SELECT logged()",
                      "ALTER ROLE plain SET auto_explain.log_timing = on", "ALTER ROLE plain RESET auto_explain.log_timing",
                      "ALTER ROLE plain RESET ALL", "CREATE FUNCTION pg_temp.f() RETURNS int SET auto_explain.log_timing = off RETURN 1"):
        ignored(db, statement)


def ignored(db, statement):
    """Earlier releases took any value of auto_explain's settings from any role, so these statements must not fail."""
    db.notices.clear()
    query(db, statement)
    expect_text("".join(db.notices), "WARNING", "stays as it was")
    state = query(db, "SELECT current_setting('auto_explain.log_timing'), rolconfig FROM pg_roles WHERE rolname = 'plain'")
    expect(state == [("on", ["auto_explain.log_timing=off"])], f"{statement}: {state}")


CASES = [the_steps_of_the_page, causes_and_recovery, interrupted_calls_count, two_plans_for_different_values,
         all_parameters_tell_values_apart,
         growth_changes_a_plan, functions_and_roles_change_a_plan, temporary_tables_are_like_values, tenants_have_a_history_each,
         pins_reach_every_kind_of_call, auto_explain, pins_and_schema_changes, the_view_of_pins_is_true]
LONG_CASES = [the_alert_returns_with_a_node, a_restored_table_has_its_pin, a_restore_has_the_pins_of_its_time,
              pins_survive_backups_and_restarts]


def main():
    os.environ["SHERD_LOOPS_SPREAD"] = "1"
    named = [a for a in sys.argv[1:] if not a.startswith("--")]
    cases = [fn for fn in CASES + LONG_CASES if (fn.__name__ in named if named else fn in CASES or "--long" in sys.argv)]
    with Cluster(3) as c:
        c.admin = c.connect(1)
        make_table(c.admin, "orders")
        return run_cases([(fn.__name__, partial(fn, c)) for fn in cases])


if __name__ == "__main__":
    sys.exit(main())
