#!/usr/bin/python3
"""docs/using/schedules.md: pg_cron's interface and row TTLs. The cases share one cluster, and run in order.

A job that must stay in its run waits for an advisory lock, which the test holds.
"""
import contextlib
import io
import json
import subprocess
import sys

import psycopg2

from cluster import Cluster, query
from postgres import programs
from server import await_that, expect, expect_text, metric, run_cases
from operations.test_console import Api, listed

PATIENCE_S = 120
NEVER = "0 0 30 2 *"


def gives(db, sql, *rows):
    found = query(db, sql)
    expect(found == list(rows), f"{sql}: {found}, not {list(rows)}")


def comes(db, sql):
    """Waits until the query has a row, and returns that."""
    return await_that(lambda: query(db, sql), sql, PATIENCE_S)[0]


def refused(db, sql, state, *texts):
    try:
        query(db, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == state, f"{sql}: {e.pgcode} {e}")
        return expect_text(str(e), *texts)
    return expect(False, f"{sql} was not refused")


def as_role(c, role, node=1):
    db = psycopg2.connect(host="127.0.0.1", port=c.sql_port(node), user=role, dbname="sherd")
    db.autocommit = True
    return db


def ran(db, job, condition="true"):
    return comes(db, f"SELECT status, return_message FROM cron.job_run_details WHERE jobid = {job} AND end_time IS NOT NULL "
                     f"AND {condition} ORDER BY runid")


def schedule(db, *arguments):
    return query(db, f"SELECT cron.schedule({', '.join(['%s'] * len(arguments))})", arguments)[0][0]


def extension(c):
    db = c.connect()
    query(db, "CREATE USER ann; CREATE USER bob; CREATE ROLE nologin; GRANT CREATE ON DATABASE sherd TO ann")
    query(db, "CREATE DATABASE other")
    refused(as_role(c, "ann"), "CREATE EXTENSION pg_cron", "42501", "superuser")
    query(db, "BEGIN; CREATE EXTENSION pg_cron; ROLLBACK")
    query(db, "CREATE EXTENSION pg_cron; GRANT USAGE ON SCHEMA cron TO ann, bob")
    refused(c.connect(database="other"), "CREATE EXTENSION pg_cron", "55000", "database sherd")
    for member in "TABLE cron.job CASCADE", "TABLE cron.job_run_details", "FUNCTION cron.unschedule(text)", "SCHEMA cron CASCADE":
        refused(db, f"DROP {member}", "2BP01", "extension pg_cron")


def patterns(c):
    db = c.connect()

    def times(pattern, after, *wanted):
        for time in wanted:
            (after,), = query(db, "SELECT sherd_cron_next(%s, %s)::text", (pattern, after))
            expect(after == (time and f"{time}+00"), f"{pattern}: {after}, not {time}")

    times("30 3 * * 6", "2026-01-01", "2026-01-03 03:30:00", "2026-01-10 03:30:00")
    times("*/20 1-2 * * *", "2026-01-01 02:30", "2026-01-01 02:40:00", "2026-01-02 01:00:00")
    times("0 12 $ * *", "2028-01-31 12:00", "2028-02-29 12:00:00", "2028-03-31 12:00:00")
    times("0 0 13 * FRI", "2026-01-08", "2026-01-09 00:00:00", "2026-01-13 00:00:00")
    times("0 0 */10 feb 7", "2026-01-01", "2026-02-01 00:00:00", "2027-02-21 00:00:00")
    times(" @Monthly", "2026-12-05", "2027-01-01 00:00:00")
    times("5 Seconds", "2026-01-01 00:00:58", "2026-01-01 00:01:03")
    times(NEVER, "2026-01-01", None)
    for partly_ignored in "7 3 * * sat 30 more", "# note\n5-1,7 3 * * sat#2", "@daily at noon":  # by pg_cron
        refused(db, f"SELECT cron.schedule('{partly_ignored}', 'SELECT')", "22023", "invalid schedule")
    query(db, "SET cron.timezone = 'Europe/Berlin'")
    times("30 2 * * *", "2026-03-28 12:00", "2026-03-29 01:00:00", "2026-03-30 00:30:00")
    times("30 2 * * *", "2026-10-24 12:00", "2026-10-25 00:30:00", "2026-10-26 01:30:00")
    times("30 * * * *", "2026-10-25 00:00", "2026-10-25 00:30:00", "2026-10-25 01:30:00")
    for bad in ("", "* * * *", "5/10 * * * *", "* * * * monday", "60 * * * *", "*/0 * * * *", "5-1 * * * *", "$ * * * *", "0 seconds",
                "60 seconds", "@never"):
        refused(db, f"SELECT cron.schedule('{bad}', 'SELECT')", "22023", "invalid schedule")
    refused(db, "SELECT cron.schedule('@reboot', 'SELECT')", "0A000")
    refused(db, "ALTER SYSTEM SET cron.timezone = 'Nowhere'", "22023")


def roles(c):
    db, ann, bob = c.connect(), as_role(c, "ann", 2), as_role(c, "bob")
    query(db, "CREATE TABLE seen (who text); GRANT INSERT ON seen TO ann")
    job = schedule(ann, "note", NEVER, "SELECT 1")
    expect(schedule(ann, "note", "1 second", "RESET ROLE; INSERT INTO seen VALUES (session_user)") == job, "another job")
    denied = schedule(bob, "note", "1 second", "INSERT INTO seen VALUES ('bob')")
    expect(ran(ann, job) == ("succeeded", "INSERT 0 1"), "her run")
    expect(ran(bob, denied) == ("failed", "ERROR:  permission denied for table seen"), "his run")
    gives(db, "SELECT DISTINCT who FROM seen", ("ann",))
    gives(bob, "SELECT username FROM cron.job UNION SELECT username FROM cron.job_run_details", ("bob",))
    for sql in (f"SELECT cron.unschedule({job})", "UPDATE cron.job SET username = 'sherd'", f"SELECT cron.alter_job({denied}, '@daily')",
                "SELECT cron.schedule_in_database('x', '@daily', 'SELECT', 'other')", "SELECT sherd_cron_changed()",
                "SELECT cron.put_job('sherd', NULL)"):
        refused(bob, sql, "42501")
    query(db, "GRANT EXECUTE ON FUNCTION cron.alter_job, cron.schedule_in_database TO bob")
    refused(bob, f"SELECT cron.alter_job({denied}, username := 'sherd')", "42501", "must be superuser")
    refused(bob, "SELECT cron.schedule_in_database('x', '@daily', 'SELECT', 'other', 'ann')", "42501", "must be superuser")
    refused(bob, f"SELECT cron.alter_job({job}, active := false)", "42704")
    refused(db, "SELECT cron.schedule_in_database('x', '@daily', 'SELECT', 'other', 'nologin')", "42501", "cannot log in")
    refused(db, "SELECT cron.schedule_in_database('x', '@daily', 'SELECT', 'absent')", "3D000")
    query(bob, f"SELECT cron.alter_job({denied}, command := 'SELECT 1 WHERE current_database() = ''other''', database := 'other')")
    expect(ran(bob, denied, "database = 'other'") == ("succeeded", "1 row"), "a run in the other database")
    gives(bob, "SELECT cron.unschedule('note')", (True,))
    gives(db, f"SELECT cron.unschedule({job})", (True,))
    refused(ann, "SELECT cron.unschedule('note')", "42704", "could not find valid entry for job 'note'")


def uncommitted_jobs(c, db):
    add = f"SELECT cron.schedule_in_database('late', '{NEVER}', 'SELECT', 'sherd', 'ed')"
    for role, release in ("ed", "DROP ROLE ed"), ("ed", "ALTER ROLE ed RENAME TO edwin"), ("sherd", "DROP ROLE ed"):
        author = as_role(c, role)
        query(author, f"BEGIN; {add}")
        query(db, f"{release}; CREATE USER ed")
        refused(author, "COMMIT", "40001", 'role "ed" was dropped or renamed')
        gives(db, "TABLE cron.job")

    def is_deactivated(job):
        expect_text(ran(db, job)[1], "its role no longer exists")
        gives(db, "DELETE FROM cron.job RETURNING active", (False,))

    query(db, "BEGIN; DROP ROLE ed; CREATE USER ed")
    query(as_role(c, "ed"), add)
    refused(db, "COMMIT", "55006", "active pg_cron jobs")
    gives(db, "DELETE FROM cron.job RETURNING active", (True,))
    (job,), = query(author, f"BEGIN; {add}")
    query(db, "DROP ROLE ed, edwin; ALTER ROLE dee CREATEDB")  # No name has passed on, so the job commits.
    query(author, "COMMIT")
    query(db, "CREATE USER ed")
    is_deactivated(job)


def lost_roles(c):
    db = c.connect()
    query(db, """CREATE USER cy; CREATE USER di; CREATE ROLE team; GRANT team TO cy; GRANT USAGE ON SCHEMA cron TO PUBLIC;
                 GRANT EXECUTE ON FUNCTION cron.schedule_in_database TO PUBLIC""")
    cy = as_role(c, "cy")
    jobs = [schedule(cy, NEVER, "SELECT"), schedule(as_role(c, "di"), NEVER, "SELECT")]
    query(cy, "SET ROLE team")
    query(db, "REVOKE team FROM cy")
    refused(cy, "SELECT cron.schedule_in_database('x', '@daily', 'SELECT', 'sherd', 'sherd')", "42501")
    query(db, "CREATE USER ed")
    jobs.append(schedule(as_role(c, "ed"), "1 second", "SELECT"))
    ran(db, jobs[-1])
    query(db, "DROP ROLE cy; ALTER ROLE di RENAME TO dee; ALTER ROLE ed RENAME TO eddy")
    query(db, "CREATE USER ed SUPERUSER")
    gives(db, "SELECT 1 FROM cron.job WHERE active AND username = 'ed'")  # at once, or a copy would have it
    for job in jobs:
        expect_text(ran(db, job, "status = 'failed' AND job_pid IS NULL")[1], "its role no longer exists")
    gives(db, "DELETE FROM cron.job RETURNING active", (False,), (False,), (False,))
    for release in "DROP ROLE ed", "ALTER ROLE ed RENAME TO edgar":  # before the scheduler has read the job
        job = schedule(as_role(c, "ed"), "1 second", "SELECT")
        query(db, release)
        query(db, "CREATE USER ed")
        expect_text(ran(db, job, "status = 'failed' AND job_pid IS NULL")[1], "its role no longer exists")
        gives(db, "DELETE FROM cron.job RETURNING active", (False,))
    uncommitted_jobs(c, db)
    query(db, "REVOKE USAGE ON SCHEMA cron FROM PUBLIC; REVOKE EXECUTE ON FUNCTION cron.schedule_in_database FROM PUBLIC")


def commands(c):
    db = c.connect()
    query(db, "CREATE PROCEDURE twice() LANGUAGE plpgsql AS $$BEGIN COMMIT; COMMIT; END$$")
    query(db, "BEGIN; SELECT cron.schedule('1 second', 'SELECT ''rolled back'''); ROLLBACK")
    wanted = {"VACUUM seen": "VACUUM", "CALL twice()": "CALL", "BEGIN; DELETE FROM seen": "ERROR:  the job left a transaction open",
              "SELEC": "ERROR:  syntax error"}
    for job, message in [(schedule(db, "1 second", command), message) for command, message in wanted.items()]:
        expect_text(ran(db, job)[1], message)
    query(db, "SELECT pg_advisory_lock(1)")
    stuck = schedule(db, "1 second", "SELECT pg_advisory_xact_lock(1)")
    comes(db, f"SELECT 1 FROM cron.job_run_details JOIN pg_stat_activity ON pid = job_pid WHERE jobid = {stuck} AND state = 'active'")
    query(db, "SELECT cron.unschedule(jobid) FROM cron.job")
    expect(ran(db, stuck) == ("failed", "job canceled"), "unscheduling does not cancel")
    gives(db, f"SELECT count(*) FROM cron.job_run_details WHERE jobid = {stuck} OR command LIKE '%rolled back%'", (1,))
    db.close()


def loaded_jobs(c):
    """A dump writes the jobs, then their runs, and sets the sequences last."""
    db = c.connect()
    query(db, "DELETE FROM cron.job_run_details; SELECT setval('cron.runid_seq', 1, false)")
    dumped = "901,1 second,SELECT\n902,@reboot,SELECT\n903,* * * * * *,SELECT\n"
    db.cursor().copy_expert("COPY cron.job (jobid, schedule, command) FROM STDIN (FORMAT csv)", io.StringIO(dumped))
    for bad in "'60 * * * *'", "'0 * * * * *'":
        for sql in (f"INSERT INTO cron.job (schedule, command) VALUES ({bad}, 'SELECT')",
                    f"UPDATE cron.job SET schedule = {bad} WHERE jobid = 901",
                    f"INSERT INTO cron.job VALUES (901, '@daily', '') ON CONFLICT (jobid) DO UPDATE SET schedule = {bad}",
                    f"MERGE INTO cron.job USING (SELECT) s ON jobid = 902 WHEN MATCHED THEN UPDATE SET schedule = {bad}"):
            refused(db, sql, "22023", "invalid schedule")
    query(db, "SELECT cron.alter_job(902, active := true)")
    expect(ran(db, 901)[0] == "succeeded", "the loaded job")
    expect_text(ran(db, 902)[1], "cannot run", "@reboot")
    query(db, "INSERT INTO cron.job_run_details (jobid, runid, status) SELECT 901, g, 'loaded' FROM generate_series(1, 20) g")
    (last,), = query(db, "SELECT max(runid) FROM cron.job_run_details")
    query(db, "UPDATE cron.job SET command = 'SELECT 1'")
    ran(db, 901, f"runid > {last}")
    gives(db, "SELECT count(*) FILTER (WHERE status = 'loaded'), count(*) FILTER (WHERE jobid = 902) FROM cron.job_run_details", (20, 1))
    gives(db, "SELECT 1 FROM cron.job_run_details WHERE jobid = 903 AND status = 'failed'")
    query(db, "DELETE FROM cron.job")


def ttl_options(c):
    db = c.connect()
    query(db, f"CREATE TABLE o (id int, at date, n int) WITH (ttl_expiration_expression = 'o.at + n', ttl_job_cron = '{NEVER}')")
    for options, state in (("ttl_expiration_expression = 'n'", "42804"), ("ttl_expiration_expression = 'absent'", "42703"),
                           ("ttl_expiration_expression = 'at); DROP TABLE o; SELECT (1'", "42601"),
                           ("ttl_expiration_expression = 'clock_timestamp()'", "42P17"), ("ttl_column = at", "22023"),
                           ("ttl_job_cron = 'often'", "22023"), ("ttl_job_cron = '* * * * * *'", "22023"),
                           ("ttl_delete_batch_size = 0", "22023"), ("ttl_other = 1", "22023")):
        refused(db, f"ALTER TABLE o SET ({options})", state)
    refused(db, "CREATE TABLE p (at date) WITH (ttl_column = at, ttl_expire_after = '-1 day')", "22023")
    refused(db, "CREATE TEMP TABLE p (at date) WITH (ttl_expiration_expression = 'at')", "0A000")
    refused(db, "CREATE MATERIALIZED VIEW p WITH (ttl_expiration_expression = 'at') AS TABLE o", "0A000")
    refused(db, "ALTER TABLE o DROP n", "2BP01", "row TTL")
    refused(db, "ALTER TABLE o ALTER at TYPE text", "2BP01", "row TTL")
    refused(db, "ALTER TABLE o DROP n, ADD n int DEFAULT -1000", "2BP01", "row TTL")
    query(db, """CREATE DOMAIN day AS date; CREATE TABLE above (at day); CREATE ROLE keeper; GRANT keeper TO bob WITH SET FALSE;
        CREATE TABLE below () INHERITS (above) WITH (ttl_expiration_expression = 'at'); ALTER TABLE above OWNER TO keeper""")
    for sql in "ALTER TABLE above DROP at", "ALTER TABLE above ALTER at TYPE text":
        refused(db, sql, "2BP01", "row TTL of table", "below")
    refused(as_role(c, "bob"), "ALTER TABLE above SET (ttl_expiration_expression = 'at')", "42501", '"keeper"')
    query(db, "CREATE SCHEMA old; ALTER DOMAIN day SET SCHEMA old; ALTER TABLE above SET SCHEMA old; DROP SCHEMA old CASCADE")
    query(db, 'ALTER TABLE o RENAME at TO "Day"')
    gives(db, "SELECT condition, state, next_run FROM sherd_row_ttl", ('("Day" + n) <= pg_catalog.now()', "waiting", None))
    gives(as_role(c, "bob"), "TABLE sherd_row_ttl")
    query(db, "ALTER TABLE o ALTER n TYPE smallint")
    for removal in "RESET (ttl)", "DROP n CASCADE":
        query(db, "ALTER TABLE o SET (ttl_expiration_expression = '\"Day\" + n', ttl_pause)")
        query(db, f"ALTER TABLE o {removal}")
        gives(db, "SELECT reloptions FROM pg_class WHERE relname = 'o'", (None,))
    query(db, "ALTER TABLE o SET (ttl_column = \"Day\", ttl_expire_after = '1 day')")
    refused(db, 'ALTER TABLE o DROP "Day"', "2BP01", "row TTL of table o depends on column Day")
    query(db, "DROP TABLE o")


def ttl_dependencies(c):
    db = c.connect()
    query(db, f"""CREATE SCHEMA lib; CREATE TYPE lib.plan AS ENUM ('free'); CREATE DOMAIN lib.days AS int;
        CREATE TYPE lib.terms AS (extra int);
        CREATE FUNCTION lib.one() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
        CREATE FUNCTION lib.due(d timestamptz) RETURNS date STABLE LANGUAGE sql AS 'SELECT d::date';
        CREATE FUNCTION lib.grace(p lib.plan) RETURNS int STABLE LANGUAGE sql AS 'SELECT 7';
        SET LOCAL search_path = lib;
        CREATE TABLE public.leases (at date PRIMARY KEY, t terms)
            WITH (ttl_expiration_expression = $$due(at) + grace('free')::days + (t).extra$$, ttl_job_cron = '{NEVER}')""")

    def after(sql, *texts):
        """A dump can be loaded if the option can be set again with an empty search path."""
        query(db, f"BEGIN; {sql}; SET LOCAL search_path = ''")
        (table, option), = query(db, "SELECT oid::regclass::text, substr(o, 27) FROM pg_class, unnest(reloptions) o "
                                     "WHERE o LIKE 'ttl_expiration_expression=%'")
        query(db, f"ALTER TABLE {table} RESET (ttl); ALTER TABLE {table} SET (ttl_expiration_expression = %s)", (option,))
        query(db, "ROLLBACK")
        expect_text(option, *texts)

    after("SELECT", "lib.due(", "lib.grace('free'", "::lib.days")
    after("ALTER SCHEMA lib RENAME TO other", "other.due(", "other.grace(", "::other.days")
    after("ALTER FUNCTION lib.grace RENAME TO other", "lib.other(")
    after("ALTER FUNCTION lib.grace SET SCHEMA public; ALTER DOMAIN lib.days SET SCHEMA public", "public.grace(", "::public.days")
    after("ALTER TYPE lib.plan RENAME VALUE 'free' TO 'other'; ALTER TYPE lib.plan RENAME TO tariff", "'other'::lib.tariff")
    after("ALTER TYPE lib.terms RENAME ATTRIBUTE extra TO more; ALTER TABLE leases RENAME t TO u", "(u).more")
    after("CREATE FUNCTION lib.due(d date) RETURNS date STABLE LANGUAGE sql AS 'SELECT d'", "due(at::timestamp with time zone)")
    after("""CREATE FUNCTION lib.ends(l leases) RETURNS date STABLE LANGUAGE sql AS 'SELECT l.at';
             ALTER TABLE leases SET (ttl_expiration_expression = 'lib.ends(leases)'); ALTER TABLE leases RENAME TO rents""", "ends(rents")
    gives(db, """SELECT refclassid::regclass::text, count(*) FROM pg_depend WHERE objid = 'leases'::regclass AND objsubid = 0
                 GROUP BY 1 ORDER BY 1""", ("pg_class", 1), ("pg_namespace", 1), ("pg_proc", 2), ("pg_type", 2))
    for sql in "DROP FUNCTION lib.grace", "DROP DOMAIN lib.days", "ALTER TYPE lib.terms DROP ATTRIBUTE extra":
        refused(db, sql, "2BP01", "row TTL of table leases depends on")
    refused(db, "ALTER FUNCTION lib.due VOLATILE", "2BP01", 'row TTL of table "leases"')
    for sql in "DROP FUNCTION lib.grace", "DROP TYPE lib.plan", "DROP SCHEMA lib":
        query(db, f"BEGIN; {sql} CASCADE")
        gives(db, "SELECT reloptions FROM pg_class WHERE relname = 'leases'", (None,))
        query(db, "ROLLBACK")
    query(db, "CREATE OR REPLACE FUNCTION lib.grace(p lib.plan) RETURNS int STABLE LANGUAGE sql AS 'SELECT lib.one()'")
    query(db, "CREATE FUNCTION pg_temp.due(d date) RETURNS date STABLE LANGUAGE sql AS 'SELECT d'")
    refused(db, "ALTER TABLE leases SET (ttl_expiration_expression = 'pg_temp.due(at)')", "0A000", "temporary")
    db.close()
    db = c.connect()
    comes(db, "SELECT 1 FROM pg_proc WHERE proname = 'due' HAVING count(*) = 1")
    query(db, "ALTER TABLE leases SET SCHEMA lib")
    query(db, "DROP SCHEMA lib CASCADE")


def ttl_deletes(c):
    db = c.connect()
    query(db, """
        CREATE TABLE visits (site text, id int, at timestamptz, PRIMARY KEY (site, id));
        CREATE TABLE clicks (site text, id int, FOREIGN KEY (site, id) REFERENCES visits ON DELETE CASCADE);
        CREATE TABLE orders (site text, id int, FOREIGN KEY (site, id) REFERENCES visits);
        CREATE TABLE gone (who text, n int);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
            PERFORM pg_advisory_xact_lock(2) FROM gone; INSERT INTO gone SELECT session_user, count(*) FROM old; RETURN NULL; END$$
            SET search_path = public;
        CREATE TRIGGER note AFTER DELETE ON visits REFERENCING OLD TABLE AS old EXECUTE FUNCTION note();
        INSERT INTO visits SELECT 'it''s', g, now() - interval '2 days' * (g <= 30)::int FROM generate_series(1, 40) g;
        INSERT INTO visits VALUES ('never', 1, NULL);
        INSERT INTO clicks SELECT site, id FROM visits;
        INSERT INTO orders VALUES ('it''s', 17);
        ALTER TABLE visits OWNER TO nologin; ALTER TABLE gone OWNER TO nologin; SELECT pg_advisory_lock(2)""")
    query(db, "ALTER TABLE visits SET (ttl_column = at, ttl_expire_after = '1 day', ttl_job_cron = '1 second', ttl_delete_batch_size = 10)")
    comes(db, "SELECT 1 FROM sherd_row_ttl WHERE state = 'running' AND rows_deleted = 10")
    query(db, "UPDATE visits SET at = now() WHERE site = 'it''s' AND id = 25")
    query(db, "SELECT pg_advisory_unlock(2)")
    expect_text(comes(db, "SELECT error FROM sherd_row_ttl WHERE state = 'failed' AND rows_failed = 1")[0], "orders_site_id_fkey")
    comes(db, "SELECT 1 FROM sherd_jobs WHERE kind = 'row_ttl' AND tables = '{public.visits}' AND state = 'waiting' "
              "AND error LIKE '%orders_site_id_fkey%' AND rows IS NOT NULL AND next_run > started")
    gives(as_role(c, "ann"), "SELECT error FROM sherd_jobs WHERE kind = 'row_ttl'")
    gives(db, "SELECT array_agg(id ORDER BY id), (SELECT count(*) FROM clicks) FROM visits WHERE id < 32", ([1, 17, 25, 31], 13))
    gives(db, "SELECT who, max(n), sum(n) FROM gone GROUP BY 1", ("nologin", 10, 28))
    query(db, "DELETE FROM orders")
    comes(db, "SELECT 1 FROM sherd_row_ttl WHERE state = 'waiting' AND NOT EXISTS (SELECT FROM visits WHERE id = 17)")
    query(db, "ALTER TABLE visits SET (ttl_pause)")
    comes(db, "SELECT 1 FROM sherd_row_ttl WHERE state = 'paused'")
    query(db, """
        UPDATE visits SET at = '2000-01-01';
        CREATE FUNCTION date_trunc(text, date) RETURNS date LANGUAGE sql AS $$SELECT date '1900-01-01'$$; -- must not be called
        CREATE TABLE parts (n int, until date) PARTITION BY LIST (n)
            WITH (ttl_expiration_expression = $$date_trunc('day', until)$$, ttl_job_cron = '1 second');
        CREATE TABLE part1 PARTITION OF parts FOR VALUES IN (1); CREATE TABLE part2 PARTITION OF parts DEFAULT;
        INSERT INTO parts VALUES (1, '2000-01-01'), (2, '2000-01-01'), (3, 'infinity')""")
    comes(db, "SELECT 1 FROM parts HAVING array_agg(n) = '{3}'")
    gives(db, "SELECT count(*) FROM visits", (12,))
    query(db, "DROP TABLE parts")


def copies(c):
    """A copy of the database runs no jobs until it is chosen."""
    db = c.connect()
    job = query(db, "SELECT cron.schedule_in_database('where', '1 second', 'SELECT 1', 'other')")[0][0]
    dump = subprocess.run([f"{programs(15)}/pg_dump", "-h", "127.0.0.1", "-p", str(c.port), "-U", "sherd", "sherd"], check=True, text=True,
                          stdout=subprocess.PIPE).stdout
    expect_text(dump, "COPY cron.job (", "GRANT USAGE ON SCHEMA cron TO ann", "ttl_expire_after='1 day'")
    query(db, f"BACKUP DATABASE sherd TO 'file://{c.dir}/backup'")
    query(db, f"RESTORE DATABASE sherd AS restored FROM 'file://{c.dir}/backup' WITH (pause_jobs = false)")
    query(db, "CREATE DATABASE loaded")
    for name in "restored", "loaded":
        query(db, f"ALTER SYSTEM SET cron.database_name = {name}")
        if name == "loaded":
            subprocess.run([f"{programs(15)}/psql", "-qX", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(c.port), "-U", "sherd",
                            name], input=dump, text=True, check=True, stdout=subprocess.DEVNULL)
        with contextlib.closing(c.connect(database=name)) as copy:
            query(copy, "DELETE FROM cron.job_run_details")
            expect(ran(copy, job)[0] == "succeeded", f"the job of {name}")
            expect(schedule(copy, NEVER, "SELECT") > job, "the ids begin anew")
            gives(copy, "SELECT tablename, state FROM sherd_row_ttl", ("visits", "paused"))
        query(db, f"DROP DATABASE {name}")
    query(db, "ALTER SYSTEM RESET cron.database_name")
    query(db, "SELECT cron.unschedule('where')")


def jobs_of_copies(c):
    """The jobs that ran in the original run in the copy, under the name that it has by then."""
    db = c.connect()
    query(db, "CREATE DATABASE app")
    query(db, "ALTER SYSTEM SET cron.database_name = app")
    with contextlib.closing(c.connect(database="app")) as app:
        query(app, "CREATE EXTENSION pg_cron; CREATE TABLE log ()")
        query(app, "ALTER DATABASE app SET sherd.pause_jobs = on")
        job = schedule(app, "1 second", "INSERT INTO log DEFAULT VALUES")
        query(app, f"SELECT cron.schedule_in_database('far', '{NEVER}', 'SELECT', 'other')")
    query(db, f"BACKUP DATABASE app TO 'file://{c.dir}/app'")
    query(db, f"RESTORE DATABASE app AS back FROM 'file://{c.dir}/app'")
    query(db, "CREATE DATABASE twig TEMPLATE back")
    query(db, "ALTER DATABASE twig RENAME TO branch")
    gives(c.connect(database="branch"), "SELECT name FROM sherd_schema_changes() UNION ALL SELECT after FROM sherd_changes(NULL, NULL)")
    for name in "back", "branch":
        query(db, f"ALTER SYSTEM SET cron.database_name = {name}")
        query(db, f"ALTER DATABASE {name} RESET sherd.pause_jobs")
        with contextlib.closing(c.connect(database=name)) as copy:
            query(db, "ALTER DATABASE app RESET sherd.pause_jobs")
            expect(ran(copy, job)[0] == "succeeded", f"the job of {name}")
            gives(copy, "SELECT DISTINCT true FROM log", (True,))
            query(copy, f"SELECT cron.schedule_in_database('home', '{NEVER}', 'SELECT', 'app')")
            gives(copy, "SELECT reloptions FROM pg_class WHERE oid = 'cron.job'::regclass", (None,))
            gives(copy, "SELECT database FROM cron.job ORDER BY jobid", (name,), ("other",), ("app",))
    gives(c.connect(database="app"), "SELECT count(*) FROM log", (0,))
    query(db, "ALTER SYSTEM RESET cron.database_name")
    query(db, "CREATE ROLE developer; ALTER DATABASE app SET sherd.pause_jobs = on")
    query(db, "CREATE DATABASE own TEMPLATE app OWNER developer")
    query(db, "ALTER DATABASE own RESET sherd.pause_jobs")
    for name in "branch", "back", "app":
        query(db, f"DROP DATABASE {name} WITH (FORCE)")
    query(db, "DROP EXTENSION pg_cron")
    with contextlib.closing(c.connect(database="own")) as own:  # It is in force now, but nobody has chosen it.
        expect(ran(own, schedule(own, "1 second", "SELECT"))[0] == "succeeded", "its own job")
        gives(own, f"SELECT database FROM cron.job WHERE jobid = {job}", ("app",))
    query(db, "DROP DATABASE own WITH (FORCE)")
    query(db, "DROP ROLE developer; CREATE EXTENSION pg_cron")


def once_in_the_cluster(c):
    """The node of a run is killed, and then the leader of the metadata group unless that was the same."""
    db = c.connect()
    query(db, "CREATE TABLE ticks (run bigint); CREATE TABLE gate (); INSERT INTO gate DEFAULT VALUES")
    job = schedule(db, "1 second", "SELECT pg_sleep(1000) FROM gate; INSERT INTO ticks "
                   "SELECT runid FROM cron.job_run_details WHERE job_pid = pg_backend_pid() AND status = 'running'")
    comes(db, "SELECT 1 FROM pg_stat_activity WHERE application_name = 'pg_cron' AND wait_event = 'PgSleep'")
    victim = listed(Api(c.port + 3).login("sherd"), "jobs",
                    lambda entry: (entry["kind"], entry["state"]) == ("pg_cron", "running"))["node"]
    jobs = json.loads(c.cli("jobs", "--json", "-p", str(c.port + 1)).stdout)
    shown, = (row for row in jobs if row["kind"] == "cron" and row["job_id"] == job)
    expect((shown["state"], shown["node_id"]) == ("running", victim) and shown["next_run"] > shown["started"], shown)
    query(db, "DELETE FROM gate")
    c.kill(victim)
    c.start(victim)
    db = c.connect_retry(seconds=PATIENCE_S)
    expect_text(ran(db, job)[1], f"node {victim} stopped during the run")
    comes(db, "SELECT 1 FROM ticks HAVING count(*) >= 2")
    leader = await_that(lambda: [n for n in (1, 2, 3) if metric(c.sql_port(n) + 3, "sherd_meta_leader")], "a leader", PATIENCE_S)[0]
    c.kill(leader)
    db = c.connect_retry(leader % 3 + 1, seconds=PATIENCE_S)
    (before,), = query(db, "SELECT count(*) FROM ticks")
    comes(db, f"SELECT 1 FROM ticks HAVING count(*) >= {before + 2}")
    gives(db, "SELECT run FROM ticks GROUP BY 1 HAVING count(*) > 1")
    gives(db, f"""SELECT count(*) FROM cron.job_run_details a JOIN cron.job_run_details b USING (jobid)
        WHERE jobid = {job} AND a.runid < b.runid AND (a.end_time IS NULL OR a.start_time >= b.start_time)""", (0,))
    gives(db, f"SELECT runid FROM cron.job_run_details WHERE jobid = {job} AND status = 'succeeded' EXCEPT TABLE ticks")
    c.start(leader)


def drop(c):
    db = c.connect_retry(seconds=PATIENCE_S)
    query(db, "CREATE VIEW jobs AS TABLE cron.job")
    refused(db, "DROP EXTENSION pg_cron", "2BP01", "view jobs")
    query(db, "DROP EXTENSION pg_cron CASCADE")
    gives(db, "SELECT nspname FROM pg_namespace WHERE nspname = 'cron'")


CASES = [extension, patterns, roles, lost_roles, commands, loaded_jobs, ttl_options, ttl_dependencies, ttl_deletes, copies,
         jobs_of_copies, once_in_the_cluster, drop]

if __name__ == "__main__":
    chosen = [case for case in CASES if case is extension or case.__name__ in sys.argv[1:] or len(sys.argv) == 1]
    with Cluster() as cluster:
        code = run_cases([(case.__name__, lambda case=case: case(cluster)) for case in chosen])
    sys.exit(code)
