#!/usr/bin/python3
"""A router forwards procedures and batches to the node that leads their rows. The client gets the same bytes as without that."""
import contextlib
import itertools
import pathlib
import re
import struct
import sys
import threading
import urllib.request

from cluster import Cluster, query
from server import await_that, expect, metric, run_cases
from wire import Wire, fields

SCHEMA = """
DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; GRANT ALL ON SCHEMA s TO PUBLIC; SET search_path = s;
CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, m mood); CREATE DOMAIN small AS int CHECK (VALUE < 10);
CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v < 100), owner name DEFAULT current_user);
CREATE TABLE line (id serial PRIMARY KEY, t int REFERENCES t DEFERRABLE INITIALLY DEFERRED, note text);
INSERT INTO t VALUES (1, 0), (2, 0);
GRANT ALL ON t TO clerk; ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON t USING (id = current_setting('app.id')::int);
CREATE PROCEDURE bump(k int) LANGUAGE plpgsql AS $$ BEGIN FOR i IN 1..3 LOOP UPDATE t SET v = v + 1 WHERE id = k; END LOOP; END $$;
CREATE PROCEDURE add(k int, INOUT last int DEFAULT 0) LANGUAGE plpgsql AS $$ BEGIN
    CALL bump(1); INSERT INTO line (t) VALUES (k), (k); last := count(*) FROM line WHERE id <= lastval(); END $$;
CREATE FUNCTION run(code text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN CALL add(1); EXECUTE code; CALL add(2); END $$;
CREATE FUNCTION ask(code text) RETURNS SETOF text LANGUAGE plpgsql AS $$ BEGIN CALL add(1); RETURN QUERY EXECUTE code; END $$;
CREATE FUNCTION wrap(n small, m mood) RETURNS pair LANGUAGE plpgsql AS $$ BEGIN CALL bump(2); RETURN (n::int, m); END $$;
CREATE PROCEDURE steps(fails bool) LANGUAGE plpgsql AS $$ BEGIN CALL add(1); COMMIT; ASSERT NOT fails; CALL add(2); ROLLBACK; END $$;
CREATE FUNCTION caught() RETURNS int LANGUAGE plpgsql AS $$ BEGIN CALL add(1);
    BEGIN PERFORM pg_advisory_lock(7); EXCEPTION WHEN OTHERS THEN RETURN -1; END; RETURN 1; END $$"""
APART = """CREATE TABLE apart (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 3);
INSERT INTO apart SELECT g, 0 FROM generate_series(1, 9) g"""
# A sequence that two nodes draw from has gaps, so only the order of its values is compared.
STATE = ["TABLE t ORDER BY 1", "SELECT t, note FROM line ORDER BY id", "TABLE apart ORDER BY 1",
         "SELECT count(*) FROM line WHERE id <= lastval()", "SELECT nextval('line_id_seq') > (SELECT max(id) FROM line)",
         "SELECT current_setting('app.id', true), current_user, pg_advisory_unlock(7)", "SHOW TimeZone"]

# These can run on the other node.
PORTABLE = [
    ["CALL bump(1)"] * 3, ["CALL add(1)", "INSERT INTO line (t) VALUES (2)", "CALL add(2)",
                           "SELECT currval('line_id_seq') = max(id) FROM line"],
    ["CALL add(7)"], ["SELECT run('UPDATE t SET v = 100')"], ["SELECT run('SELEC')"], ["SELECT wrap(11, 'sad')", "SELECT wrap(1, 'glad')"],
    ["DO $$ BEGIN CALL add(1); RAISE NOTICE 'n' USING HINT = 'h'; RAISE 'e' USING ERRCODE = 'AB123', DATATYPE = 'd', SCHEMA = 's'; END $$"],
    ["UPDATE apart SET v = v + 1; CALL add(1); SELECT sum(v) FROM apart"], ["CALL add(1); SELECT 1 / 0; CALL add(2)"],
    ["BEGIN ISOLATION LEVEL READ COMMITTED; CALL add(1); SHOW transaction_isolation; COMMIT", "BEGIN; CALL add(2); COMMIT"],
    ["BEGIN; CALL add(1); SELECT 1 / 0; COMMIT", "CALL add(2)", "END"], ["BEGIN; CALL add(7); COMMIT"],
    ["SET TimeZone = 'Asia/Tokyo'", "SET DateStyle = 'German'", "SELECT ask($$SELECT '2001-02-03 04:05+00'::timestamptz::text$$)"],
    ["SET sherd.disable = row_batches", "SELECT ask('SELECT g::text FROM generate_series(1, 5) g WHERE 6 / (3 - g) > 0 LIMIT 1')"],
    ["SELECT setseed(0.5)", "SELECT ask('SELECT random()::text')", "SELECT random()"],
    ["SET app.id = 2", "SET ROLE clerk", "CALL bump(1)", "CALL bump(2)", "CALL add(1)", "RESET ROLE"],
    ["SET app.id = 1", "SELECT run($$SET LOCAL app.id = 5$$)"], ["SET default_transaction_read_only = on", "CALL bump(1)", "RESET ALL"],
    ["SET LOCAL statement_timeout = '1min'; SET LOCAL search_path = s, public; CALL add(1); SELECT id, v, owner FROM t ORDER BY 1"],
    ["SELECT ask('SELECT (now() <= statement_timestamp() AND statement_timestamp() < now() + ''1 min'')::text')"]]
# These have to come back, without a trace of the run that was begun.
DECLINED = [
    ["SELECT run('SET TimeZone = ''Asia/Tokyo''')"], ["SELECT run('SET LOCAL app.id = 5')"], ["SELECT caught()"],
    ["SELECT run('CREATE TEMP TABLE x (i int)')", "TABLE x"], ["LISTEN c", "SELECT run('SELECT pg_notify(''d'', ''x'')')"],
    ["CALL steps(false)"], ["CALL steps(true)"], ["BEGIN; CALL add(1)", "ROLLBACK"],
    ["CALL add(1); BEGIN; CALL add(2); COMMIT"], ["BEGIN; CALL add(1); SAVEPOINT a; SELECT 1 / 0; COMMIT", "ROLLBACK TO a", "END"],
    ["BEGIN; SET TRANSACTION READ ONLY; CALL add(1)", "ROLLBACK AND CHAIN", "CALL add(2)", "END"],
    ["BEGIN; SET LOCAL transaction_isolation = 'read committed'; CALL add(1); SELECT 1 / 0", "END AND CHAIN",
     "SHOW transaction_isolation", "END"],
    ["CALL add(1); COMMIT; CALL add(2)"], ["SELECT ask('SELECT count(*)::text FROM pg_stat_activity WHERE pid = pg_backend_pid()')"],
    ["SELECT run('SELECT setval(''line_id_seq'', 50)')"], ["SELECT ask('SELECT repeat(''x'', 2000000)')"],
    ["SELECT ask('SELECT current_setting(''port'')')"],
    ["SET LOCAL bytea_output = escape; CALL add(1); SELECT 'ab'::bytea"], ["SET LOCAL extra_float_digits = -12; SELECT ARRAY[pi()]"],
    ["SELECT set_config('search_path', 'public', true), tableoid::regclass FROM t"],
    ["SET statement_timeout = '1min'", "SET LOCAL statement_timeout = 0; CALL add(1)"], ["SET LOCAL sherd.auto_retry = off; CALL add(1)"],
    ["SET LOCAL sherd.disable = auto_retry; CALL add(1)"],
    ["UPDATE t SET v = v WHERE id = 1 RETURNING set_config('extra_float_digits', '-12', true), pi()"],
    ["SET LOCAL log_statement = 'all'; CALL add(1)"], ["SET LOCAL transaction_timeout = '1min'; CALL add(1)"]]


def forwarded(cluster, node, outcome):
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.sql_port(node) + 3}/metrics", timeout=30) as r:
        prefix = f'sherd_forwarded_transactions_total{{outcome="{outcome}"}}'
        return sum(float(line.split()[-1]) for line in r.read().decode().splitlines() if line.startswith(prefix))


def session(cluster, node, mode="auto"):
    return Wire(cluster.sql_port(node), timeout=60, settings={"search_path": "s", "sherd.forward_calls": mode})


def comparable(kind, body):
    """Each run has new tables and types, so a RowDescription counts by its number of columns. F and L are places in the source."""
    if kind in b"EN":
        return kind, {name: value for name, value in fields(body).items() if name not in "FL"}
    return kind, body[:2] if kind == b"T" else body


def answers(cluster, far, mode, talk):
    with contextlib.closing(session(cluster, far, "off")) as admin:
        admin.rows(f"{SCHEMA}; {APART}")
    with contextlib.closing(session(cluster, far, mode)) as wire:
        got = talk(wire)
        wire.rows("SET sherd.forward_calls = off")
        return [comparable(*m) for m in got + [m for sql in STATE for m in wire.query(sql)]]


def compare(cluster, far, talk, what, outcomes):
    here = answers(cluster, far, "off", talk)
    before = sum(forwarded(cluster, far, outcome) for outcome in outcomes)
    there = answers(cluster, far, "always", talk)
    difference = next(((x, y) for x, y in zip(here, there) if x != y), None)
    expect(here == there, f"{what}: {str(difference)[:600]}")
    expect(sum(forwarded(cluster, far, outcome) for outcome in outcomes) > before, f"{what}: none was {outcomes}")


def same_answers(cluster, far):
    for scripts, outcomes in ((PORTABLE, ("one_round_trip", "committed_here")), (DECLINED, ("declined",))):
        for script in scripts:
            compare(cluster, far, lambda wire, script=script: [m for sql in script for m in wire.query(sql)], script, outcomes)
    for script in PORTABLE[:6]:
        compare(cluster, far, lambda wire, script=script: [m for sql in script for m in wire.extended(sql)], script,
                ("one_round_trip", "committed_here"))

    with contextlib.closing(session(cluster, far, "always")) as wire:
        wire.rows("SET sherd.disable = forward_calls")
        before = metric(cluster.sql_port(far) + 3, "sherd_forwarded_transactions_total")
        wire.rows("CALL bump(1)")
        expect(metric(cluster.sql_port(far) + 3, "sherd_forwarded_transactions_total") == before, "sherd.disable has no effect")

    script = ["SET client_encoding = LATIN1", "CALL add(1); SELECT chr(8364)"]  # The conversion fails, so nothing may be committed.
    here, there = (answers(cluster, far, mode, lambda wire: [m for sql in script for m in wire.query(sql)]) for mode in ("off", "always"))
    expect(here == there, f"{script}: {here} and {there}")


def send_batch(wire, *calls):
    """(name, value) for each statement that has been prepared under that name."""
    messages = []
    for i, (name, value) in enumerate(calls):
        values = struct.pack(">HHi", 0, 1, len(value)) + value if value is not None else struct.pack(">HH", 0, 0)
        messages.append((b"B", b"\0" + name + b"\0" + values + struct.pack(">HH", 1, i % 2)))
        messages += [(b"D", b"P\0")] * (i % 3 != 1) + [(b"E", b"\0\0\0\0\0")]
    wire.send(*messages, (b"S", b""))
    return wire.until(b"Z")


def prepare(wire):
    texts = {b"line": "INSERT INTO line (t) VALUES ($1) RETURNING id = lastval(), t", b"set": "UPDATE t SET v = $1 WHERE id = 1",
             b"begin": "BEGIN", b"commit": "COMMIT", b"path": "SET LOCAL search_path = public", b"table": "SELECT $1::regclass > 0"}
    wire.send(*[(b"P", name + b"\0" + text.encode() + b"\0\0\0") for name, text in texts.items()], (b"S", b""))
    wire.until(b"Z")


def same_batches(cluster, far):
    good = [(b"line", b"1"), (b"set", b"5"), (b"line", b"2")]
    for batch in (good, good + [(b"set", b"100")] + good, good + [(b"line", b"9")], [(b"begin", None)] + good + [(b"commit", None)]):
        compare(cluster, far, lambda wire, batch=batch: prepare(wire) or send_batch(wire, *batch) + send_batch(wire, *batch), batch,
                ("one_round_trip", "committed_here"))
    for batch in (good + [(b"set", b"x")], good + [(b"none", b"1")], [(b"begin", None)] + good, good + [(b"path", None), (b"table", b"t")]):
        here, there = (answers(cluster, far, mode, lambda wire, batch=batch: prepare(wire) or send_batch(wire, *batch) + wire.query("END"))
                       for mode in ("off", "always"))
        expect(here == there, f"{batch}: {here} and {there}")


def same_statistics(cluster, far):
    """A parameter whose type was inferred does not count as declared."""
    with contextlib.closing(session(cluster, far, "always")) as wire:
        before = sum(forwarded(cluster, far, outcome) for outcome in ("one_round_trip", "committed_here"))
        wire.extended(("SELECT $1 + 1 AS inferred", 1))
        expect(sum(forwarded(cluster, far, outcome) for outcome in ("one_round_trip", "committed_here")) > before, "it was not forwarded")
        types = wire.rows("SELECT types FROM sherd_recent_statements() WHERE query LIKE '%AS inferred'")
        expect(types == [("{-,integer}",)], types)


def learns_by_itself(cluster, far):
    """A route is learned from the first run that waits for reads and writes for a quarter of its time. The commit counts as
    the rest, so on a busy machine that can be any run. From then on, nothing depends on time."""
    def in_one_round_trip(talk, runs):
        before = forwarded(cluster, far, "one_round_trip")
        for _ in range(runs):
            expect(all(kind != b"E" for kind, _ in talk()), "an error")
        return forwarded(cluster, far, "one_round_trip") - before

    with contextlib.closing(session(cluster, far)) as wire:
        wire.rows(SCHEMA + "; ALTER TABLE t DROP CONSTRAINT t_v_check")
        prepare(wire)
        for talk in (lambda: wire.query("CALL bump(1)"), lambda: wire.extended(("CALL bump($1)", 2)),
                     lambda: wire.query("UPDATE t SET v = 1 WHERE id = 1; UPDATE t SET v = 2 WHERE id = 2"),
                     lambda: send_batch(wire, (b"set", b"1"), (b"set", b"2"), (b"set", b"3"))):
            await_that(lambda talk=talk: in_one_round_trip(talk, 5), "a route is learned", 60)
            count = in_one_round_trip(talk, 20)
            expect(count == 20, f"only {count} of 20 took one round trip")


def single_reads(cluster, far):
    """A query that needs two calls in turn is forwarded, and the client's node counts and logs it once."""
    sql = "SELECT *, 'glad'::mood AS chain FROM t WHERE id = (SELECT v + 2 FROM t WHERE id = {})"

    def is_forwarded(talk, wanted):
        before = forwarded(cluster, far, "one_round_trip")
        got = talk()
        expect(got == wanted, f"{got} instead of {wanted}")
        return forwarded(cluster, far, "one_round_trip") > before

    def slow_lines(node):
        logs = pathlib.Path(log_folders[node]).glob("*.log")
        return len({line for log in logs for line in log.read_text().splitlines() if "AS chain" in line and " rows=1 " in line})

    log_folders = {node: query(cluster.connect(node), "SHOW log_directory")[0][0] for node in (1, 2, 3)}
    with contextlib.closing(session(cluster, far)) as wire:
        wire.rows(SCHEMA + "; CREATE EXTENSION pg_stat_statements; SET sherd.read_leases = off")
        talks = [(talk, talk()) for talk in (lambda: wire.query(sql.format(1)), lambda: wire.extended((sql.format("$1"), 1)))]
        await_that(lambda: all([is_forwarded(*pair) for pair in talks]), "the routes are learned", 60)
        wire.rows("SELECT pg_stat_statements_reset(); SET log_min_duration_statement = 0")
        count = sum(is_forwarded(*pair) for pair in talks)
        wire.rows("RESET log_min_duration_statement; SET sherd.disable = forward_reads")
        counted = wire.rows("SELECT sum(calls), sum(rows) FROM pg_stat_statements WHERE query LIKE '%AS chain FROM t%'")
        expect(counted == [("2", "2")], counted)
        counted = wire.rows("SELECT coalesce(sum((remote_reads ->> 'forwarded')::int), 0) FROM sherd_statement_times "
                            "WHERE query ~ 'AS chain'")
        expect(counted == [(str(count),)], counted)
        await_that(lambda: slow_lines(far) == 2, "the slow log has both")
        expect(sum(map(slow_lines, log_folders)) == 2, "another node has logged them too")
        expect(not any(is_forwarded(*pair) for pair in talks), "the switch has no effect")


def waits_end(cluster, far):
    """A forwarded statement that waits for a lock is shown under its client's pid, and ends by a cancel or a timeout."""
    with contextlib.closing(session(cluster, far, "off")) as holder, contextlib.closing(session(cluster, far, "always")) as wire:
        holder.rows(SCHEMA)
        (pid,), = wire.rows("SELECT pg_backend_pid()")
        holder.rows("BEGIN; UPDATE t SET v = 50 WHERE id = 1")
        wire.send((b"Q", b"CALL bump(1)\0"))
        await_that(lambda: holder.rows(f"SELECT cardinality(pg_blocking_pids({pid}))") == [("1",)], "the statement waits")
        wire.cancel(cluster.sql_port(far))
        ends = [wire.until(b"Z")]
        for setting in ("statement_timeout", "lock_timeout"):
            wire.rows(f"RESET ALL; SET {setting} = 200")
            ends.append(wire.query("CALL bump(1)"))
        messages = [fields(body)["M"] for end in ends for kind, body in end if kind == b"E"]
        expect(messages == [f"canceling statement due to {why}" for why in ("user request", "statement timeout", "lock timeout")], messages)
        holder.rows("COMMIT")
        wire.rows("RESET ALL")
        wire.rows("CALL bump(1)")
        expect(wire.rows("SELECT v FROM t WHERE id = 1") == [("53",)], "only the last call has counted")


def interrupted_blocks(cluster, far):
    """A cancel or a timeout leaves the same transaction state, with the same savepoints and modes, as without forwarding."""
    free, held = "UPDATE t SET v = 7 WHERE id = 2", "UPDATE t SET v = 7 WHERE id = 1"
    scripts = [["BEGIN", free, held], ["START TRANSACTION ISOLATION LEVEL REPEATABLE READ", free, held, "COMMIT"], [free, held],
               [free, "BEGIN", held, "COMMIT"], [held, "BEGIN", free, "COMMIT"], ["BEGIN", "COMMIT", held],
               ["BEGIN", free, "SAVEPOINT a", held, "COMMIT"], ["BEGIN", "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", held]]
    probes = ["SELECT 1", "ROLLBACK TO a", "SELECT v FROM t WHERE id = 2", "ROLLBACK AND CHAIN", "SHOW transaction_isolation", "ROLLBACK"]

    def run(mode, script, is_batch, timeout):
        with contextlib.closing(session(cluster, far, mode)) as wire:
            (pid,), = wire.rows("SELECT pg_backend_pid()")
            names = [str(i).encode() for i in range(len(script))]
            wire.send(*[(b"P", name + b"\0" + sql.encode() + b"\0\0\0") for name, sql in zip(names, script)], (b"S", b""))
            wire.until(b"Z")
            wire.rows(f"SET {timeout} = 300" if timeout else "")
            batch = [m for name in names for m in ((b"B", b"\0" + name + b"\0" * 7), (b"E", b"\0" * 5))] + [(b"S", b"")]
            wire.send(*batch if is_batch else [(b"Q", "; ".join(script).encode() + b"\0")])
            if not timeout:
                await_that(lambda: holder.rows(f"SELECT cardinality(pg_blocking_pids({pid}))") == [("1",)], "the statement waits")
                wire.cancel(cluster.sql_port(far))
            got = wire.until(b"Z")[-2:] + [m for sql in probes for m in wire.query(sql)]
            return [(kind, fields(body)["M"] if kind == b"E" else body) for kind, body in got]

    with contextlib.closing(session(cluster, far, "off")) as holder:
        holder.rows(SCHEMA)
        holder.rows(f"BEGIN; {held}")
        cases = [(script, None) for script in scripts] + [(scripts[1], "statement_timeout"), (scripts[0], "lock_timeout")]
        for (script, timeout), is_batch in itertools.product(cases, (False, True)):
            here, there = (run(mode, script, is_batch, timeout) for mode in ("off", "always"))
            expect(here == there, f"{script}, {timeout or 'cancel'}, batch {is_batch}: {here} and {there}")


def each_statement_has_its_time(cluster, far):
    """Statements that together exceed statement_timeout succeed, whether the other node finishes them or declines."""
    with contextlib.closing(session(cluster, far, "off")) as holder, contextlib.closing(session(cluster, far, "always")) as wire:
        holder.rows(SCHEMA + "; INSERT INTO t SELECT g, 0 FROM generate_series(3, 6) g")
        (pid,), = wire.rows("SELECT pg_backend_pid()")
        wire.rows("SET statement_timeout = '2s'")
        for end, status in ("; COMMIT", b"I"), ("", b"T"):
            holders = [session(cluster, far, "off") for _ in range(6)]
            for i, other in enumerate(holders, 1):
                other.rows(f"BEGIN; UPDATE t SET v = 0 WHERE id = {i}")
            wire.send((b"Q", ("BEGIN" + "".join(f"; UPDATE t SET v = v + 1 WHERE id = {i}" for i in range(1, 7)) + end).encode() + b"\0"))
            for other in holders:
                await_that(lambda: holder.rows(f"SELECT cardinality(pg_blocking_pids({pid}))") == [("1",)], "the statement waits")
                other.rows("SELECT pg_sleep(0.35); ROLLBACK")
                other.close()
            got = wire.until(b"Z")
            expect(got[-1] == (b"Z", status) and all(kind != b"E" for kind, _ in got), got)


def one_statement_has_one_time(cluster, far):
    """A statement that the other node declines late gets no new statement_timeout, whatever semicolons its text has."""
    with contextlib.closing(session(cluster, far, "off")) as holder, contextlib.closing(session(cluster, far, "always")) as wire:
        holder.rows(SCHEMA)
        (pid,), = wire.rows("SELECT pg_backend_pid()")
        wire.rows("SET statement_timeout = '2s'")
        holder.rows("BEGIN; UPDATE t SET v = 0 WHERE id = 1")
        wire.send((b"Q", b"DO $$ BEGIN CALL bump(1); PERFORM pg_sleep(1.5); END $$\0"))  # A guest declines pg_sleep().
        await_that(lambda: holder.rows(f"SELECT cardinality(pg_blocking_pids({pid}))") == [("1",)], "the statement waits")
        holder.rows("SELECT pg_sleep(0.6); ROLLBACK")
        errors = [fields(body)["C"] for kind, body in wire.until(b"Z") if kind == b"E"]
        expect(errors == ["57014"], f"it has run for longer than its timeout: {errors}")


def abandoned_read_has_its_time(cluster, far):
    """A query that is usually fast and now runs again at home gets its whole statement_timeout there."""
    sql = "SELECT count(*) AS endless FROM (SELECT generate_series(v, $1::bigint) FROM t WHERE id = (SELECT v + 2 FROM t WHERE id = 1)) g"
    with contextlib.closing(session(cluster, far)) as wire:
        wire.rows(SCHEMA + "; SET sherd.read_leases = off; SET sherd.move_session = off")
        before = forwarded(cluster, far, "one_round_trip")
        await_that(lambda: wire.extended((sql, 1)) and forwarded(cluster, far, "one_round_trip") > before, "the route is learned", 60)
        (folder,), = wire.rows("SET statement_timeout = '2s'; SET log_min_duration_statement = 0; SHOW log_directory")
        wire.extended((sql, 1 << 60))
    line = await_that(lambda: re.search("sqlstate=57014.*AS endless", "".join(x.read_text() for x in pathlib.Path(folder).glob("*.log"))),
                      "the slow log has it")[0]
    ms = {name: float(value) for name, value in re.findall(r"(\w+)(?:=|: )([\d.]+)", line)}
    expect(ms.get("retry", 0) > 900 and ms["duration"] - ms["retry"] > 1900, line)


def survives_the_leader(cluster, far):
    """No client hears of the loss of the node that runs its calls, and each call counts once."""
    counts, errors, is_over = [0] * 4, [], threading.Event()

    def call(i):
        with contextlib.closing(session(cluster, far)) as wire:
            while not is_over.is_set():
                errors.extend(fields(body) for kind, body in wire.query(f"CALL bump({10 + i})") if kind == b"E")
                counts[i] += 1

    with contextlib.closing(session(cluster, far)) as wire:
        wire.rows(SCHEMA + "; ALTER TABLE t DROP CONSTRAINT t_v_check; INSERT INTO t SELECT g, 0 FROM generate_series(10, 13) g")
        threads = [threading.Thread(target=call, args=(i,)) for i in range(len(counts))]
        for thread in threads:
            thread.start()
        try:
            before = forwarded(cluster, far, "one_round_trip")
            await_that(lambda: forwarded(cluster, far, "one_round_trip") > before + 100, "calls are forwarded", 60)
            cluster.kill(cluster.shard_leader())
            seen = list(counts)
            await_that(lambda: all(now > then + 10 for now, then in zip(counts, seen)), "calls go on", 60)
        finally:
            is_over.set()
            for thread in threads:
                thread.join()
        expect(not errors, errors)
        expect(wire.rows("SELECT v FROM t WHERE id >= 10 ORDER BY id") == [(str(3 * n),) for n in counts], f"{counts} calls")


def main():
    """The first cases leave shards with other leaders behind, so the others get a new cluster."""
    failed = 0
    timed = (each_statement_has_its_time, one_statement_has_one_time, abandoned_read_has_its_time) if "--long" in sys.argv else ()
    for cases in ((same_answers, same_batches, same_statistics),
                  (learns_by_itself, single_reads, waits_end, interrupted_blocks, *timed, survives_the_leader)):
        with Cluster() as cluster:
            cluster.cli("shard", "balance", "off", "-p", str(cluster.sql_port(1) + 1))
            far = cluster.shard_leader() % 3 + 1
            with contextlib.closing(Wire(cluster.sql_port(far))) as wire:
                wire.rows("CREATE ROLE clerk")
            failed |= run_cases([(case.__name__, lambda case=case, far=far: case(cluster, far)) for case in cases])
    return failed


if __name__ == "__main__":
    sys.exit(main())
