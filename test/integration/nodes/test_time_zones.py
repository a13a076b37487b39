#!/usr/bin/python3
"""docs/operating/time-zones.md: all nodes use the cluster's time zones, and `sherd zones load` replaces them.

usage: test_time_zones.py [CASE...]
"""
import concurrent.futures
import contextlib
import datetime
import sys
import zoneinfo

import zone_data
from cluster import query
from server import await_that, expect, expect_text, run_cases
from servers import Servers
from site_commands import pair

NOON = "timestamptz '2020-01-15 12:00Z'"
LIMA_HOUR = "extract(hour FROM {} AT TIME ZONE 'America/Lima')::int"
MOVED = {"America/Lima": "Asia/Tokyo"}  # Noon in UTC is 21:00 there, instead of 7:00.


def same(have, want):
    expect(have == want, f"{have}, not {want}")


def shipped_zones_mean_what_their_files_say():
    """Python reads the same files. Zones change twice a year, so these moments fall on both sides of most changes."""
    moments = [datetime.datetime(year, month, 1, tzinfo=datetime.UTC) for year in (1850, 1942, 1975, 1996, 2007, 2022, 2027, 2038, 2087)
               for month in (1, 4, 7, 11)]
    with Servers(1) as c:
        rows = query(c.connect(), "SELECT name, array_agg(t AT TIME ZONE ('posix/' || name) ORDER BY t) "
                                  "FROM pg_timezone_names, unnest(%s) t GROUP BY name", [moments])
    expect({"Asia/Calcutta", "US/Pacific", "EST5EDT"} <= {name for name, _ in rows}, "old names are missing")
    for name, times in rows:
        with open(zone_data.SHIPPED / name, "rb") as file:
            zone = zoneinfo.ZoneInfo.from_file(file)
        same((name, times), (name, [t.astimezone(zone).replace(tzinfo=None) for t in moments]))


def nodes_agree_and_change_together():
    reads = ["EXECUTE constant", "EXECUTE literal", "SELECT in_function()", "SELECT extract(hour FROM t)::int FROM events LIMIT 1",
             f"SELECT max({LIMA_HOUR.format('t')}) FROM events",
             f"SELECT max(h) FROM events, generate_series(0, 23) h WHERE {LIMA_HOUR.format('t')} = h",
             f"SELECT CASE WHEN count(*) = 0 THEN 21 ELSE 7 END FROM events WHERE {LIMA_HOUR.format('t')} = 7",
             f"SELECT min({LIMA_HOUR.format('greatest(a.t, b.t)')}) FROM events a JOIN events b ON b.id = a.id",
             "SELECT 12 + extract(hour FROM utc_offset)::int FROM pg_timezone_names WHERE name = 'America/Lima'"]
    with Servers(3, start=False) as c:
        c[2].environment["TZDIR"] = str(zone_data.make(f"{c[2].dir}/zones", "2001a", {"America/Lima": "Europe/Paris"}))
        c[3].environment["TZDIR"] = f"{c[3].dir}/absent"
        c.start(1, 2, 3)
        c.join(4, {"node.roles": "[shard]"})
        first = c.connect()
        query(first, f"""CREATE TABLE events (id int PRIMARY KEY, t timestamptz, hour int) WITH (sharding = 'hash', shards = 8);
            INSERT INTO events SELECT i, {NOON} FROM generate_series(1, 20000) i;
            CREATE FUNCTION in_function() RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN {LIMA_HOUR.format(NOON)}; END$$""")
        sessions = [c.connect(n) for n in (1, 2, 3)]
        for session in sessions:
            query(session, f"""SET TimeZone = 'America/Lima'; PREPARE constant AS SELECT {LIMA_HOUR.format(NOON)};
                PREPARE literal AS
                SELECT extract(hour FROM timestamp '2020-01-15 12:00' + ({NOON} - timestamptz '2020-01-15 12:00'))::int""")

        def all_give(hour, version):
            for session in sessions:
                same({sql: query(session, sql)[0][0] for sql in reads}, dict.fromkeys(reads, hour))
                same(query(session, "SELECT DISTINCT tzdata FROM sherd_nodes"), [(version,)])
                query(session, f"UPDATE events SET hour = {LIMA_HOUR.format('t')} WHERE id <= 20")
                same(query(session, "SELECT DISTINCT hour FROM events WHERE id <= 20"), [(hour,)])

        all_give(7, zone_data.VERSION)
        cursor = c.connect(2)
        query(cursor, f"""BEGIN; DECLARE c CURSOR FOR SELECT {LIMA_HOUR.format("(t + 0 * random() * interval '1s')")} FROM events
            WHERE {LIMA_HOUR.format('t')} = 7; FETCH 1 FROM c""")
        newer = zone_data.make(f"{c[1].dir}/zones", "2099a", MOVED)
        c.says(f"zones load {newer}", 0, f"tzdata 2099a instead of {zone_data.VERSION}")
        same(query(cursor, f"SELECT {LIMA_HOUR.format(NOON)}"), [(21,)])
        rest = query(cursor, "FETCH ALL FROM c")
        same((len(rest), set(rest)), (19999, {(7,)}))
        query(cursor, "COMMIT")
        all_give(21, "2099a")
        c[3].stop()
        c.start(3)
        same(query(c.connect(3), f"SELECT {LIMA_HOUR.format(NOON)}"), [(21,)])


def a_running_statement_keeps_its_zones():
    with Servers(1) as c:
        holder, runner = c.connect(), c.connect()
        query(holder, """CREATE FUNCTION pause(i int) RETURNS int LANGUAGE plpgsql AS $$
            BEGIN PERFORM pg_advisory_lock_shared(1); PERFORM count(*) FROM pg_class; RETURN i; END$$; SELECT pg_advisory_lock(1)""")
        hour = LIMA_HOUR.format(f"({NOON} + pause(i) * interval '1s')")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            running = pool.submit(query, runner, f"SELECT DISTINCT {hour} FROM generate_series(1, 3) i")
            try:
                await_that(lambda: query(holder, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the statement waits", 60)
                c.says(f"zones load {zone_data.make(f'{c[1].dir}/zones', '2099a', MOVED)}", 0)
            finally:
                query(holder, "SELECT pg_advisory_unlock(1)")
            same(running.result(60), [(7,)])
        same(query(runner, f"SELECT {LIMA_HOUR.format(NOON)}"), [(21,)])


def sealed_functions_follow():
    with Servers(1) as c:
        db = c.connect()
        query(db, f"""SET TimeZone = 'America/Lima'; SET enable_seqscan = off; CREATE TABLE events (id int PRIMARY KEY, t timestamptz);
            CREATE FUNCTION hour_of(t timestamptz) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN extract(hour FROM t); END$$;
            CREATE INDEX ON events (hour_of(t)); PREPARE add AS INSERT INTO events VALUES ($1, {NOON}); EXECUTE add(1)""")
        c.says(f"zones load {zone_data.make(f'{c[1].dir}/zones', '2099a', MOVED)}", 0)
        query(db, "EXECUTE add(2)")
        lookup = "SELECT id FROM events WHERE hour_of(t) = 21"
        await_that(lambda: "hour_of_idx" in str(query(db, f"EXPLAIN {lookup}")), "the index is rebuilt", 60)
        same(sorted(query(db, lookup)), [(1,), (2,)])
        c.says("check --all", 0)


def schedules_and_a_standby_follow():
    def runs_at(hour):
        sql = "SELECT extract(hour FROM next_run AT TIME ZONE 'UTC')::int FROM sherd_row_ttl"
        await_that(lambda: a.sql(sql) == [(hour,)], lambda: f"the next run is at {hour}, not {a.sql(sql)}", 60)

    with contextlib.ExitStack() as stack:
        a, b = pair(stack, "CREATE TABLE t (at timestamptz) WITH (ttl_expiration_expression = 'at', ttl_job_cron = '0 12 29 2 *')")
        a.sql("ALTER SYSTEM SET cron.timezone = 'America/Lima'")
        runs_at(17)
        newer = str(zone_data.make(f"{a.nodes.dir}/zones", "2099a", MOVED))
        expect_text(b.sherd("zones", "load", newer, code=1).stderr, "on a standby")
        a.sherd("zones", "load", newer)
        runs_at(3)
        b.catch_up(a)
        await_that(lambda: b.sql(f"SELECT {LIMA_HOUR.format(NOON)}") == [(21,)], "the standby has the new zones", 60)


# The parameters and the result of a function, and its body. None of the bodies shows that it reads a zone.
HIDDEN = {"returned": ("(s text) RETURNS timestamptz", "BEGIN RETURN s; END"),
          "output": ("(s text, OUT t timestamptz)", "BEGIN t := s; END"),
          "of_domain": ("(s text) RETURNS timestamp", "DECLARE t moment := s; BEGIN RETURN timezone('UTC', t); END"),
          "of_field": ("(s text) RETURNS timestamp", "DECLARE p stamped; BEGIN p.t := s; RETURN timezone('UTC', p.t); END"),
          "of_range": ("(s text) RETURNS timestamp", "BEGIN RETURN timezone('UTC', lower(format('[%s,)', s)::tstzrange)); END")}


def hidden_uses_are_rebuilt():
    with Servers(1) as c:
        db = c.connect()
        query(db, """CREATE DOMAIN moment AS timestamptz; CREATE TYPE stamped AS (t timestamptz);
            CREATE TABLE texts (s text); INSERT INTO texts VALUES ('2020-01-15 20:00 America/Lima')""")
        for name, (head, body) in HIDDEN.items():
            query(db, f"CREATE FUNCTION {name}{head} IMMUTABLE LANGUAGE plpgsql AS $${body}$$; CREATE UNIQUE INDEX ON texts ({name}(s))")
        query(db, "CREATE DATABASE casting")  # A cast counts for all functions of its database.
        casting = c[1].connect(database="casting")
        query(casting, f"""CREATE FUNCTION hour_of(t timestamptz) RETURNS int IMMUTABLE RETURN {LIMA_HOUR.format('t')};
            CREATE CAST (timestamptz AS int) WITH FUNCTION hour_of; CREATE TYPE unrelated AS (s text);
            CREATE FUNCTION other(timestamptz) RETURNS unrelated IMMUTABLE RETURN ROW(current_setting('work_mem'))::unrelated;
            CREATE CAST (timestamptz AS unrelated) WITH FUNCTION other;
            CREATE TABLE hours (t timestamptz, hour int GENERATED ALWAYS AS (t::int) STORED); INSERT INTO hours VALUES ({NOON})""")
        c.says(f"zones load {zone_data.make(f'{c[1].dir}/zones', '2099a', MOVED)}", 0)
        await_that(lambda: query(casting, "SELECT hour FROM hours") == [(21,)], "the column follows its cast")
        await_that(lambda: "SherdRebuild" not in c.sherd("status")[1], "the rebuild ends", interval=0.2)
        same(query(db, "SELECT * FROM sherd_check('texts')"), [])


def bad_data_is_refused():
    with Servers(1) as c:
        for form in ("slim", "fat"):
            c.says(f"zones load {zone_data.compile_again(f'{c[1].dir}/{form}', '-b', form)}", 0, "already uses")
        zones = zone_data.make(f"{c[1].dir}/zones", "2099a")
        source, berlin = zones / "tzdata.zi", zones / "Europe/Berlin"
        load, text, content = f"zones load {zones}", source.read_text(), berlin.read_bytes()
        c.says(f"{load}/Europe", 1, "tzdata.zi", "No such file")
        for damaged in (b"", content[:100], content[:-5], content[:-9] + b"?" + content[-8:], bytes(len(content)),
                        (zone_data.SHIPPED / "right/Europe/Berlin").read_bytes()):
            berlin.write_bytes(damaged)
            c.says(load, 1, "Europe/Berlin", "damaged")
        berlin.write_bytes(content + bytes(1 << 20))
        c.says(load, 1, "Europe/Berlin", "too large")
        berlin.unlink()
        c.says(f"{load} --force", 1, "lacks 3 of the cluster")
        berlin.write_bytes(content)
        for changed, words in ((text.partition("\n")[2], "# version"), (text + "L Europe/Berlin ../Berlin\n", "a name is invalid"),
                               (text.replace("2099a", zone_data.VERSION + "-own"), "is not newer")):
            source.write_text(changed)
            c.says(load, 1, words)
        same(query(c.connect(), "SELECT tzdata FROM sherd_nodes"), [(zone_data.VERSION,)])
        for version, flag, code in (("2099z", "", 0), ("2099za", "", 0), ("2099b", "", 1), ("2099b", "--force", 0),
                                    ("2001a", "--force", 1)):
            source.write_text(text.replace("2099a", version))
            c.says(f"{load} {flag}", code, version)


if __name__ == "__main__":
    cases = (shipped_zones_mean_what_their_files_say, nodes_agree_and_change_together, a_running_statement_keeps_its_zones,
             sealed_functions_follow, schedules_and_a_standby_follow, hidden_uses_are_rebuilt, bad_data_is_refused)
    sys.exit(run_cases([(case.__name__, case) for case in cases if case.__name__ in sys.argv[1:] or len(sys.argv) == 1]))
