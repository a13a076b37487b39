#!/usr/bin/python3
"""Each switch of switches.py has its effect, and none without it. test/differential shows that the results stay the same."""
import contextlib
import os
import subprocess
import sys

import switches
from cluster import Cluster
from server import expect, metric, run_cases
from wire import Wire, fields

SCHEMA = """CREATE TABLE t (id int PRIMARY KEY, k int, w text); CREATE INDEX ON t (k);
            INSERT INTO t SELECT g, g % 50, g FROM generate_series(1, 200) g;
            CREATE FUNCTION next(a int) RETURNS int IMMUTABLE RETURN a + 1"""
# A batch that has called the session is not computed again row by row.
FAILS_IN_A_BATCH = "SELECT * FROM generate_series(1, 5) g WHERE length(current_setting('role', g > 0)) / (3 - g) > 0 LIMIT 1"


def plan(wire, sql):
    return "\n".join(line for line, in wire.rows(f"EXPLAIN (VERBOSE) {sql}"))


def growth(wire, name, *statements):
    """Of a metric, during the statements."""
    http_port = wire.s.getpeername()[1] + 3
    before = metric(http_port, name)
    for sql in statements:
        wire.rows(sql)
    return metric(http_port, name) - before


def all_or_none(*signs):
    expect(len(set(signs)) == 1, f"the switch has only some of its effects: {signs}")
    return signs[0]


# ---- Each function returns whether the session behaves as under its switch. ----

def move_session(wire):
    return growth(wire, "sherd_sessions_moved_total", *["SELECT 1"] * 20) > 10


def column_cache(wire):
    """The table is too small for a report."""
    wire.rows("SELECT sum(k) FROM t WHERE w <> ''")
    return "Keys from Column Cache" in str(wire.rows("EXPLAIN ANALYZE SELECT sum(k) FROM t WHERE w <> ''"))


def force_retry(wire):
    return growth(wire, "sherd_txn_retries_total", *["UPDATE t SET w = w WHERE id = 1"] * 5) >= 5


def force_replay(wire):
    return growth(wire, "sherd_txn_replays_total", "BEGIN", "UPDATE t SET w = w WHERE id = 1", "SELECT count(*) FROM t", "COMMIT") >= 2


def inline_functions(wire):
    return "next(" in plan(wire, "SELECT next(k) FROM t")


def row_batches(wire):
    """A batch computes the third row, which nobody needs."""
    return b"E" not in dict(wire.query(FAILS_IN_A_BATCH))


def fast_writes(wire):
    """An update in the shard takes no read of its own."""
    return growth(wire, "sherd_shard_reads_total", "UPDATE t SET w = 'x' WHERE id = 2") > 0


def pushdown(wire):
    return all_or_none("Shard Filter" not in plan(wire, "SELECT * FROM t WHERE w = '3'"),
                       "Shard Aggregate" not in plan(wire, "SELECT count(*) FROM t"),
                       "Shard " not in plan(wire, "SELECT * FROM t ORDER BY w LIMIT 2"),
                       "Shard " not in plan(wire, "SELECT * FROM t LIMIT 2"))


def plan_cache(wire):
    """The plans are found by a statement's shape, by its text, and in a prepared statement."""
    statements = ["SELECT w FROM t WHERE id = 3", "SELECT count(*) FROM (SELECT * FROM t) s", "EXECUTE earlier"]
    growth(wire, "sherd_plan_cache_misses_total", *statements)
    return all_or_none(*(growth(wire, "sherd_plan_cache_misses_total", sql) > 0 for sql in statements))


def use_indexes(wire):
    """The prepared statement has a plan from before the switch, if that was made by SET."""
    return all_or_none(*("Full Scan on t using t_pkey" in plan(wire, sql)
                         for sql in ("SELECT * FROM t WHERE k = 3", "SELECT * FROM t WHERE id = 3", "EXECUTE earlier")))


def catalog_shortcuts(wire):
    """The part of a correlated sub-select that reads only system relations runs twice, or for each outer row."""
    said = "\n".join(line for line, in wire.rows("""EXPLAIN ANALYZE SELECT (SELECT count(*) FROM pg_cast WHERE castsource < i)
                                                    FROM generate_series(1, 9) i"""))
    return "loops=9)" in said.split("System Scan on pg_cast")[1].splitlines()[0]


def split_tables(wire):
    wire.rows("DROP TABLE IF EXISTS u; CREATE TABLE u (id int PRIMARY KEY, k int); INSERT INTO u SELECT id, k FROM t")
    wire.rows("CREATE INDEX ON u (k)")
    scans = [plan(wire, sql) for sql in ("SELECT * FROM u", "SELECT k FROM u WHERE k IN (1, 5, 10)")]
    expect("u_k_idx" in scans[1], scans[1])
    return all_or_none(*(len(scan.split("Shards:")[1].split(",")) == 3 for scan in scans))


def session(port, **settings):
    wire = Wire(port, timeout=120, settings=settings)
    wire.rows("PREPARE earlier AS SELECT * FROM t WHERE k = 3; EXECUTE earlier")
    return contextlib.closing(wire)


def check(port, name, setting, value):
    is_in_effect, statement = globals()[name], f"SET sherd.{setting} = {value}"
    with session(port) as wire:
        expect(not is_in_effect(wire), "it is in effect by default")
        wire.rows(statement)
        expect(is_in_effect(wire), "SET has no effect")
        wire.rows("RESET ALL")
        expect(not is_in_effect(wire), "it stays in effect after RESET")
        for owner in "DATABASE sherd", "ROLE sherd":
            wire.rows(f"ALTER {owner} {statement}")
            with session(port) as later:
                has_effect = is_in_effect(later)
            wire.rows(f"ALTER {owner} RESET ALL")
            expect(has_effect, f"ALTER {owner} has no effect")
    with session(port, options=f"-c sherd.{setting}={value}") as wire:
        expect(is_in_effect(wire), "the connection's option has no effect")


def check_switch(port, name):
    if switches.SWITCHES[name] == "off":
        check(port, name, "disable", f"read_leases,{name}")
    else:
        check(port, name, name, switches.SWITCHES[name])


def messages(wire, sql, kind):
    return [" ".join(fields(body).get(part, "") for part in "CMDH") for found, body in wire.query(sql) if found == kind]


def list_and_settings(port):
    """A shortcut is off if the list or its own setting says so."""
    with session(port) as wire:
        wire.rows("SET sherd.disable = ' PushDown ,move_session,column_cache,'; SET sherd.column_cache = on")
        wire.rows("SET sherd.move_session = always; SET sherd.column_cache = always")
        expect(pushdown(wire) and not (move_session(wire) or column_cache(wire) or use_indexes(wire)), "a setting overrides the list")
        expect("sherd.disable = " in str(wire.rows("EXPLAIN (SETTINGS) SELECT")), "EXPLAIN does not show the list")
        wire.rows("SET sherd.disable = ''; SET sherd.move_session = off")
        expect(column_cache(wire) and not (move_session(wire) or pushdown(wire)), "the list overrides a setting")


def list_in_transactions(port):
    with session(port, options="-c sherd.force_replay=on") as wire:
        wire.rows("""CREATE FUNCTION explained() RETURNS SETOF text LANGUAGE plpgsql SET sherd.disable = pushdown, use_indexes
                     AS $$ BEGIN RETURN QUERY EXECUTE 'EXPLAIN SELECT * FROM t WHERE k = 3'; END $$""")
        expect("Full Scan" in str(wire.rows("SELECT explained()")) and not use_indexes(wire), "a function's list has another extent")
        replays = growth(wire, "sherd_txn_replays_total", "BEGIN", "UPDATE t SET w = w WHERE id = 1",
                         "SET LOCAL sherd.disable = row_batches", FAILS_IN_A_BATCH, "SET LOCAL sherd.disable = ''",
                         "SELECT count(*) FROM t", "COMMIT")
        expect(replays >= 2, f"{replays} replays")
        wire.rows("BEGIN; SET LOCAL sherd.disable = auto_retry")
        replays = growth(wire, "sherd_txn_replays_total", "UPDATE t SET w = w WHERE id = 1", "SELECT count(*) FROM t", "COMMIT")
        expect(replays == 0, f"{replays} replays without auto_retry")
        expect(force_replay(wire), "SET LOCAL outlasts its transaction")


def prepared_literals(port):
    """They were read in the time zone of PREPARE, with or without the cache."""
    for disabled in "", "plan_cache":
        with session(port) as wire:
            wire.rows(f"SET sherd.disable = '{disabled}'; SET timezone = 'UTC'")
            wire.rows("PREPARE moment AS SELECT extract(epoch FROM timestamptz '1970-01-01 00:00')::int; SET timezone = 'Asia/Tokyo'")
            rows = wire.rows("EXECUTE moment")
            expect(rows == [("0",)], f"{rows} with sherd.disable = '{disabled}'")


def keys_of_a_join(port):
    """A hash join passes its keys down to a scan, which must not look them up in the primary key."""
    with session(port) as wire:
        wire.rows("CREATE TABLE probed (id int PRIMARY KEY); INSERT INTO probed SELECT generate_series(1, 1000); ANALYZE probed")
        for disabled in "use_indexes", "use_indexes, pushdown":
            wire.rows(f"SET sherd.disable = {disabled}")
            said = [line for line, in wire.rows("EXPLAIN ANALYZE SELECT * FROM probed JOIN generate_series(1, 2) g ON id = g")]
            expect("Hash Join" in str(said) and "Keys Read in Shards: 1000" in said, f"without {disabled}: {said}")


def misspelt_names(port):
    with session(port) as wire:
        for way in "ALTER ROLE sherd SET", "SET":
            said = messages(wire, f"{way} sherd.disable = 'plan_cash, pushdown, {'é' * 40}'", b"N")
            expect(len(said) == 2 and '"plan_cash"' in said[0] and 'meant "plan_cache"' in said[0], str(said))
            expect(f'"{"é" * 31}"' in said[1], f"a long name is not cut between two characters: {said}")
        wire.rows("ALTER ROLE sherd RESET ALL")
        expect(pushdown(wire) and not plan_cache(wire), "the other names do not apply")


def list_needs_the_same_rights(port):
    def is_denied(wire, sql):
        return any(text.startswith("42501") and "overload_control" in text for text in messages(wire, sql, b"E"))

    with session(port) as admin:
        admin.rows("CREATE ROLE plain LOGIN; CREATE FUNCTION unlimited() RETURNS int SET sherd.disable = overload_control RETURN 1")
        with contextlib.closing(Wire(port, user="plain")) as wire:
            for sql in ("SET sherd.disable = pushdown, overload_control", "SELECT set_config('Sherd.Disable', 'OVERLOAD_CONTROL', true)",
                        "ALTER ROLE plain SET sherd.disable = overload_control", "SELECT unlimited()"):
                expect(is_denied(wire, sql), f"{sql} is allowed")
            wire.rows("SET sherd.disable = pushdown; ALTER ROLE plain SET sherd.disable = pushdown")
            wire.rows("ALTER ROLE plain RESET ALL")
            admin.rows("ALTER ROLE plain SET sherd.disable = overload_control")
            for change in "RESET sherd.disable", "RESET ALL", "SET sherd.disable = pushdown", "SET sherd.disable TO DEFAULT":
                expect(is_denied(wire, f"ALTER ROLE plain {change}"), f"{change} is allowed in a session that has another list")
        with contextlib.closing(Wire(port, user="plain")) as wire:
            for sql in "SET sherd.disable = ''", "ALTER ROLE plain RESET sherd.disable":
                expect(is_denied(wire, sql), f"{sql} is allowed")
            wire.rows("SET sherd.disable = overload_control, pushdown")
        admin.rows("ALTER ROLE plain RESET ALL")
    login = subprocess.run(["psql", "-X", f"postgresql://plain@127.0.0.1:{port}/sherd", "-c", "SELECT"], capture_output=True, text=True,
                           env={**os.environ, "PGOPTIONS": "-c sherd.disable=overload_control"}, check=False)
    expect("permission denied to set parameter" in login.stderr, f"a connection's option is allowed: {login.stderr}")


def beside_schema_change(port):
    """No replay is forced of a plan that the end of a schema change will make invalid."""
    with session(port) as changer, session(port, options="-c sherd.force_replay=on") as reader:
        changer.rows("BEGIN; CREATE INDEX ON t (w)")
        reader.rows("BEGIN; SELECT count(*) FROM t")
        changer.rows("ROLLBACK")
        changer.rows("UPDATE t SET w = w WHERE id = 1")  # waits until the lock is released
        reader.rows("SELECT 1; COMMIT")


def same_outcomes(port):
    """A replay would put rows with hidden keys into other buckets, and a filter is never tested on an empty table."""
    with session(port, options="-c sherd.force_replay=on -c sherd.disable=use_indexes") as wire:
        wire.rows("CREATE TABLE unkeyed (n int) WITH (sharding = 'hash', shards = 2); CREATE TABLE empty (id int PRIMARY KEY)")
        wire.rows("BEGIN; INSERT INTO unkeyed SELECT generate_series(1, 40); SELECT * FROM unkeyed; SELECT 1; COMMIT")
        answer = dict(wire.query("BEGIN; DECLARE c CURSOR FOR SELECT * FROM empty; DELETE FROM empty WHERE CURRENT OF c"))
        expect(b"C24000" in answer.get(b"E", b""), str(answer))


def smallest_integer(port):
    """With its sign it is an int4, so the subtraction overflows. Its digits alone, as a parameter of a shape, would be an int8."""
    for options in "", "-c sherd.disable=plan_cache":
        with session(port, options=options) as wire:
            answer = dict(wire.query("SELECT id FROM t WHERE k > -2147483648 - 1"))
            expect(b"C22003" in answer.get(b"E", b""), f"{options}: {answer}")


def whole_cluster(port):
    switches.apply(port, "pushdown+use_indexes")
    with session(port) as wire:
        expect(pushdown(wire) and use_indexes(wire), "switches.apply() has no effect")
        wire.rows("ALTER SYSTEM SET sherd.disable = row_batches, inline_functions")
    with session(port) as wire:
        expect(row_batches(wire) and inline_functions(wire), "the cluster's list has no effect")


if __name__ == "__main__":
    os.environ.setdefault("SHERD_LOOPS", "2")
    with Cluster(1) as c:
        with contextlib.closing(Wire(c.port, timeout=120)) as first:
            first.rows(SCHEMA)
            first.rows("ANALYZE t")
        cases = (list_and_settings, list_in_transactions, prepared_literals, keys_of_a_join, misspelt_names, list_needs_the_same_rights,
                 beside_schema_change, same_outcomes, smallest_integer, whole_cluster)
        sys.exit(run_cases([*((name, lambda name=name: check_switch(c.port, name)) for name in switches.SWITCHES),
                            *((case.__name__, lambda case=case: case(c.port)) for case in cases)]))
