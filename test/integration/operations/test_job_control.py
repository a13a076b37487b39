#!/usr/bin/python3
"""Jobs that a restore starts or leaves paused (docs/operating/backup.md), and cancelling jobs (docs/reference/sql/catalogs.md).

The cases share one cluster. The job and the TTL of its database "shop" wait for an advisory lock that the test holds,
so they never finish there. In any copy of the database they do.
"""
import contextlib
import json
import pathlib
import sys
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, query
from server import Server, await_that, expect, expect_text, run_cases
from operations.test_console import Api
from routines.test_schedules import PATIENCE_S, comes, gives, ran, refused

TTL = "ttl_column = seen, ttl_expire_after = '1 day', ttl_job_cron = '1 second'"
SHOP = f"""
CREATE EXTENSION pg_cron;
CREATE TABLE payouts (id serial PRIMARY KEY);
SELECT cron.schedule('payout', '1 second', 'SELECT pg_advisory_xact_lock(1); INSERT INTO payouts DEFAULT VALUES');
SELECT cron.alter_job(cron.schedule('retired', '1 second', 'SELECT 1'), active := false);
CREATE TABLE visits (id int PRIMARY KEY, seen date) WITH ({TTL});
CREATE TABLE kept (id int PRIMARY KEY, seen date) WITH ({TTL}, ttl_pause = true);
CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN OLD; END';
CREATE TRIGGER wait BEFORE DELETE ON visits FOR EACH ROW EXECUTE FUNCTION wait();
INSERT INTO visits VALUES (1, '2000-01-01');
INSERT INTO kept VALUES (1, '2000-01-01');
"""
STARTED_TTL = 'started the row TTL of table public.visits in database "{}", with the schedule "1 second"'
STARTED_JOB = 'started pg_cron job 1 "payout" in database "shop", with the schedule "1 second"'
PAUSED = 'any scheduled jobs and row TTLs of database "{0}" are paused', "ALTER DATABASE {0} RESET sherd.pause_jobs"


def notices_of(db, sql):
    del db.notices[:]
    query(db, sql)
    return "".join(db.notices)


def says_paused(text, database):
    expect_text(text, *(part.format(database) for part in PAUSED))
    expect("started" not in text, text)


def let_schedules_run(db):
    """Returns when a TTL with the same schedule as the others has run twice."""
    query(db, f"CREATE TABLE witness (seen date) WITH ({TTL})")
    for _ in range(2):
        query(db, "INSERT INTO witness VALUES ('2000-01-01')")
        comes(db, "SELECT 1 WHERE NOT EXISTS (TABLE witness)")
    query(db, "DROP TABLE witness")


def is_emptied(db, table):
    comes(db, f"SELECT 1 WHERE NOT EXISTS (TABLE {table})")


def set_up(c):
    query(c.connect(), "CREATE DATABASE shop")
    query(c.connect(), "ALTER DATABASE shop SET work_mem = '7MB'")
    c.shop, c.url = c.connect(database="shop"), f"file://{c.dir}/backup"
    query(c.shop, "SELECT pg_advisory_lock(1)")
    query(c.shop, SHOP)
    query(c.shop, f"BACKUP CLUSTER TO '{c.url}'")


def rehearsal(c):
    with Server(values={"backup.directories": f"[{c.dir}]"}).start() as s:
        db = s.connect()
        done = c.cli("restore", "-p", str(s.ports["grpc"]), c.url)
        says_paused(done.stdout + done.stderr, "shop")
        expect('"postgres"' not in done.stdout + done.stderr, "a database with nothing to pause was paused")
        with contextlib.closing(s.connect("shop")) as shop:
            runs = query(shop, "TABLE cron.job_run_details")
            let_schedules_run(db)
            gives(shop, "SELECT (SELECT count(*) FROM payouts), (SELECT count(*) FROM visits), current_setting('work_mem')", (0, 1, "7MB"))
            gives(shop, "TABLE cron.job_run_details", *runs)
            gives(shop, "SELECT DISTINCT state, started FROM sherd_row_ttl", ("paused", None))
            query(shop, "ALTER DATABASE shop RESET sherd.pause_jobs")
            comes(shop, "TABLE payouts")
            is_emptied(shop, "visits")
            gives(shop, "SELECT count(*), (SELECT bool_or(active) FROM cron.job WHERE jobname = 'retired') FROM kept", (1, False))
        query(db, "DROP DATABASE shop WITH (FORCE)")
        done = c.cli("restore", "--start-jobs", "--database", "shop", "-p", str(s.ports["grpc"]), c.url)
        expect_text(done.stdout + done.stderr, STARTED_TTL.format("shop"), STARTED_JOB, "public.kept RESET (ttl_pause)")
        expect("retired" not in done.stdout + done.stderr, "an inactive job is named")
        comes(s.connect("shop"), "TABLE payouts")


def database_beside_its_original(c):
    db = c.connect(2)
    query(db, "CREATE DATABASE before")
    (job,), = query(c.shop, "SELECT cron.schedule_in_database('foreign', '1 second', 'INSERT INTO payouts DEFAULT VALUES', 'before')")
    query(db, "DROP DATABASE before WITH (FORCE)")  # The job stays, and fails until a database has that name again.
    says_paused(notices_of(db, f"RESTORE DATABASE shop AS before FROM '{c.url}' WITH (rate_mb = 50, pause_jobs = true)"), "before")
    with contextlib.closing(c.connect(3, "before")) as before:
        let_schedules_run(db)
        gives(before, "SELECT (SELECT count(*) FROM payouts), (SELECT count(*) FROM visits)", (0, 1))
        query(db, "ALTER DATABASE before RESET sherd.pause_jobs")
        comes(before, "TABLE payouts")
    query(db, "DROP DATABASE before WITH (FORCE)")
    said = notices_of(db, f"RESTORE DATABASE shop AS before FROM '{c.url}' WITH (pause_jobs = off)")
    expect_text(said, STARTED_TTL.format("before"), f'started pg_cron job {job} "foreign"', 'jobs of database "before" do not run')
    expect('"payout"' not in said, said)
    query(c.shop, "SELECT cron.unschedule('foreign')")
    query(db, "DROP DATABASE before WITH (FORCE)")
    refused(db, f"RESTORE DATABASE shop AS before FROM '{c.url}' WITH (pause_jobs = perhaps)", "42601", "Boolean")
    refused(db, f"BACKUP CLUSTER TO '{c.url}' WITH (pause_jobs = true)", "22023", "pause_jobs")


def tables(c):
    db = c.connect()
    said = notices_of(db, f"RESTORE TABLE shop.public.visits AS \"Old visits\" FROM '{c.url}'")
    expect_text(said, "is paused", 'ALTER TABLE public."Old visits" RESET (ttl_pause)')
    expect_text(notices_of(db, f"RESTORE TABLE shop.public.visits FROM '{c.url}' WITH (pause_jobs = false)"), STARTED_TTL.format("sherd"))
    is_emptied(db, "visits")
    gives(db, "SELECT state, started FROM sherd_row_ttl WHERE tablename = 'Old visits'", ("paused", None))
    query(db, 'ALTER TABLE "Old visits" RESET (ttl_pause)')
    is_emptied(db, '"Old visits"')
    query(db, 'DROP TABLE visits, "Old visits"')


def copies(c):
    db = c.connect()
    says_paused(notices_of(db, "CREATE DATABASE calm TEMPLATE shop pause_jobs = true"), "calm")
    expect_text(notices_of(db, "CREATE DATABASE lively TEMPLATE shop"), STARTED_TTL.format("lively"), "pause_jobs")
    query(db, "CREATE DATABASE empty pause_jobs = true")
    with (contextlib.closing(c.connect(database="calm")) as calm, contextlib.closing(c.connect(database="lively")) as lively,
          contextlib.closing(c.connect(database="empty")) as empty):
        is_emptied(lively, "visits")
        gives(calm, "SELECT count(*) FROM visits", (1,))
        gives(empty, "SHOW sherd.pause_jobs", ("on",))
    for name in "calm", "lively", "empty":
        query(db, f"DROP DATABASE {name} WITH (FORCE)")


def job_of(db, kind, condition="true"):
    return comes(db, f"SELECT job_id FROM sherd_jobs WHERE kind = '{kind}' AND {condition}")[0]


def cancels(db, *arguments):
    return query(db, f"SELECT sherd_cancel_job({', '.join(['%s'] * len(arguments))})", arguments)[0][0]


def stays(db, job, *texts):
    del db.notices[:]
    expect(not cancels(db, job), f"job {job} was cancelled")
    expect_text("".join(db.notices), "WARNING", *texts)


def await_cancel(db, *arguments):
    await_that(lambda: cancels(db, *arguments), f"a run of {arguments}", PATIENCE_S)


def logged(c, text):
    await_that(lambda: any(text in log.read_text() for log in pathlib.Path(c.dir).rglob("system.log")), text, PATIENCE_S)


def cancel_runs(c):
    """Each is cancelled through another node than its own, and runs again by its schedule."""
    for kind in "cron", "row_ttl":
        running = f"SELECT job_id, node_id, started FROM sherd_jobs WHERE kind = '{kind}' AND state = 'running'"
        job, node, started = comes(c.shop, running)
        comes(c.shop, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'advisory' HAVING count(*) = 2")
        c.cli("jobs", "cancel", str(job), "-p", str(c.sql_port(node % 3 + 1) + 1))
        comes(c.shop, f"{running} AND started > '{started}'")
    expect(ran(c.shop, 1) == ("failed", "job canceled"), "the log of the job's runs")
    stays(c.shop, job_of(c.shop, "row_ttl", "state = 'paused'"), "row_ttl job", "it is not running", "ttl_pause")
    failed = c.cli("jobs", "cancel", "--kind", "cron", "99", "-p", str(c.port + 1), check=False)
    expect(failed.returncode == 1 and "no job with the id 99" in failed.stderr, f"{failed}")
    for arguments in ["cancel"], ["cancel", "1; SELECT"], ["--kind", "cron"]:
        expect(c.cli("jobs", *arguments, "-p", str(c.port + 1), check=False).returncode == 2, f"sherd jobs {arguments}")
    refused(c.shop, "SELECT sherd_cancel_job(1, 'chron')", "22023", "not a kind of job")
    twin = job_of(c.shop, "row_ttl", "state = 'paused'")
    query(c.shop, f"INSERT INTO cron.job (jobid, schedule, command) VALUES ({twin}, '0 0 30 2 *', 'SELECT')")
    job_of(c.shop, "cron", f"job_id = {twin}")
    refused(c.shop, f"SELECT sherd_cancel_job({twin})", "22023", "cron and row_ttl")
    expect(not cancels(c.shop, twin, "cron"), "a job that never runs was cancelled")
    query(c.shop, "CREATE USER ann; SET ROLE ann")
    refused(c.shop, "SELECT sherd_cancel_job(1, 'cron')", "42501", "superuser")
    query(c.shop, "RESET ROLE; DROP EXTENSION pg_cron; ALTER DATABASE shop SET sherd.pause_jobs = on")


def cancel_schema_changes(c):
    db, holder, worker = c.connect(1), c.connect(2), c.connect(3)
    query(db, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)")
    with ThreadPoolExecutor() as pool, contextlib.closing(holder):
        query(holder, "BEGIN; INSERT INTO t VALUES (2, 2)")
        for sql, state in ("CREATE INDEX CONCURRENTLY ON t (v)", "building"), ("ALTER TABLE t ADD w int", "pending"):
            change = pool.submit(refused, worker, sql, "57014")
            expect(cancels(db, job_of(db, "schema", f"state = '{state}'")), f"{sql} was not cancelled")
            change.result(PATIENCE_S)
            comes(db, "SELECT 1 WHERE NOT EXISTS (SELECT FROM sherd_jobs WHERE kind = 'schema')")
        query(holder, "ROLLBACK; BEGIN; LOCK TABLE t")
        stays(db, job_of(db, "schema", "state = 'pending'"), f"pg_terminate_backend({holder.get_backend_pid()})")
    gives(db, "SELECT indexname FROM pg_indexes WHERE tablename = 't'", ("t_pkey",))


def cancel_training(c):
    db, writer = c.connect(1), c.connect(2)
    query(db, "CREATE EXTENSION vector; CREATE TABLE points (id int PRIMARY KEY, p vector(2))")
    query(db, "CREATE INDEX ON points USING hnsw (p vector_l2_ops)")
    with contextlib.closing(writer):
        query(writer, "BEGIN; INSERT INTO points VALUES (0, '[0,0]')")
        query(db, "INSERT INTO points SELECT g, ARRAY[g, g % 7] FROM generate_series(1, 1500) g")
        query(db, "ANALYZE points")
        query(db, "SELECT id FROM points ORDER BY p <-> '[1,1]' LIMIT 1")
        await_cancel(c.connect(3), job_of(db, "vector_training"))
        logged(c, "could not train a vector index")
    query(db, "DROP TABLE points")


def cancel_work_of_archives(c):
    db = c.connect()
    query(db, "CREATE TABLE wide AS SELECT g, repeat(md5(g::text), 60) FROM generate_series(1, 1000) g")
    query(db, f"CREATE ARCHIVE a TO 'file://{c.dir}/archive' FOR DATABASE sherd")
    archive = job_of(db, "archive")
    stays(db, archive, "archive job", "ALTER ARCHIVE")
    query(db, "ALTER ARCHIVE a SET (rate_mb = 1, verify = '100ms')")
    await_cancel(db, archive, "verify")
    logged(c, "could not verify")
    query(db, "ALTER ARCHIVE a SET (verify = '1d', full = '1s')")
    await_cancel(db, archive, "archive")
    comes(db, "SELECT 1 FROM sherd_archives WHERE error LIKE '%cancelled%'")
    query(db, "ALTER ARCHIVE a PAUSE")
    query(db, "DROP TABLE wide")
    stays(db, job_of(db, "wipe"), "wipe job", "cannot be cancelled", "RESTORE")
    client = Api(c.port + 3).login("sherd")
    kinds = {job["kind"] for job in client.call("jobs")["jobs"]}
    expect({"next backup", "deletion of dropped rows"} <= kinds, f"the console lists {kinds}")
    listed = json.loads(c.cli("jobs", "--json", "-p", str(c.port + 1)).stdout)
    expect({"archive", "wipe"} <= {job["kind"] for job in listed}, f"{listed}")


def cancel_adopted_build(c):
    db, writer, worker = c.connect(1), c.connect(2), c.connect(3)
    query(db, "CREATE TABLE adopted (id int PRIMARY KEY, v int); INSERT INTO adopted VALUES (1, 1)")
    with ThreadPoolExecutor() as pool, contextlib.closing(writer):
        query(writer, "BEGIN; INSERT INTO adopted VALUES (2, 2)")
        build = pool.submit(query, worker, "CREATE INDEX CONCURRENTLY ON adopted (v)")
        job = job_of(db, "schema", "state = 'building'")
        c.kill(3)
        expect(build.exception(PATIENCE_S), "the statement has outlived its node")
        c.start(3)
        await_cancel(db, job)
        comes(db, f"SELECT 1 WHERE NOT EXISTS (SELECT FROM sherd_jobs WHERE job_id = {job})")
    gives(db, "SELECT indexname FROM pg_indexes WHERE tablename = 'adopted'", ("adopted_pkey",))


CASES = [set_up, rehearsal, database_beside_its_original, tables, copies, cancel_runs, cancel_schema_changes, cancel_training,
         cancel_work_of_archives, cancel_adopted_build]

if __name__ == "__main__":
    chosen = [case for case in CASES if case is set_up or case.__name__ in sys.argv[1:] or len(sys.argv) == 1]
    with Cluster() as cluster:
        code = run_cases([(case.__name__, lambda case=case: case(cluster)) for case in chosen])
    sys.exit(code)
