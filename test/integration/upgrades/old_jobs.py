"""Which tables cron.job an upgrade changes: those of earlier releases that are not in force, and no others."""
import contextlib
import os
import subprocess

import psycopg2

from cluster import query
from server import SHERDD, Server, await_that, expect, expect_text

JOBS = "SELECT active, database FROM cron.job"
SCHEDULE = "SELECT cron.schedule_in_database('j', '0 0 30 2 *', 'SELECT', '{}')"


def switch(server, binary):
    server.stop()
    server.binary = binary
    return server.start().connect()


def sherd(server, *args):
    program = os.path.join(os.path.dirname(SHERDD), "sherd")
    return subprocess.run([program, *args, "-p", str(server.ports["grpc"])], capture_output=True, check=False).returncode


def finish(server):
    await_that(lambda: sherd(server, "upgrade", "finish") == 0, "the upgrade is finished")


def run_in_force(server, name):
    """Puts the table in force, and returns the databases in which its job runs, if that is active."""
    with contextlib.closing(server.connect(name)) as conn:
        query(conn, "DELETE FROM cron.job_run_details; UPDATE cron.job SET schedule = '1 second'")
        query(conn, f"ALTER SYSTEM SET cron.database_name = {name}")
        ran = "SELECT DISTINCT database FROM cron.job_run_details WHERE status = 'succeeded'"
        return await_that(lambda: query(conn, ran), f"the job of {name} runs")


def expect_deactivated(conn):
    await_that(lambda: not query(conn, JOBS)[0][0], "the job is deactivated")
    expect_text(str(query(conn, "SELECT return_message FROM cron.job_run_details")), "role", 'column "database"')


def promoted_standby(old):
    """The standby is upgraded first, so no node of this release has seen the primary's tables before the promotion."""
    with Server() as a, Server() as b:
        a.binary = b.binary = old
        primary = a.start().connect()
        query(primary, "CREATE DATABASE shop")
        with contextlib.closing(a.connect("shop")) as shop:
            query(shop, "CREATE EXTENSION pg_cron; " + SCHEDULE.format("shop"))
        query(primary, "CREATE DATABASE copy TEMPLATE shop")
        query(b.start().connect(), f"CREATE STANDBY 'host=127.0.0.1 port={a.ports['sql']} user=sherd'")
        (now,), = query(primary, "SELECT sherd_snapshot()")
        await_that(lambda: (query(b.connect(), "SELECT sherd_snapshot()")[0][0] or 0) >= now, "the standby has caught up",
                   tolerate=psycopg2.Error)
        switch(b, SHERDD)
        finish(b)
        a.stop()
        expect(sherd(b, "standby", "promote", "--accept-loss") == 0, "the standby is not promoted")
        copy = b.connect("copy")
        expect_deactivated(copy)
        expect(run_in_force(b, "shop") == [("shop",)], "the job in force has moved")
        expect(query(copy, JOBS) == [(False, "shop")], "a standby has no branches, so the original was guessed")
        query(copy, "UPDATE cron.job SET active = true, database = 'copy'")
        expect(run_in_force(b, "copy") == [("copy",)], "the corrected job runs elsewhere")
        expect(query(b.connect("shop"), JOBS) == [(True, "shop")], "a settled table has been changed")


def new_tables_before_the_finish(old):
    with Server() as s:
        s.values["backup.directories"] = f"[{s.dir}]"
        s.binary = old
        query(s.start().connect(), "CREATE EXTENSION pg_cron; " + SCHEDULE.format("sherd"))
        conn = switch(s, SHERDD)
        query(conn, "CREATE DATABASE admin")
        query(conn, "ALTER SYSTEM SET cron.database_name = admin")
        with contextlib.closing(s.connect("admin")) as admin:
            for before in "", "DROP EXTENSION pg_cron; ":
                query(admin, before + "CREATE EXTENSION pg_cron; " + SCHEDULE.format("sherd"))
                expect(run_in_force(s, "admin") == [("sherd",)], "the job of a new table has moved")
            query(admin, SCHEDULE.format("admin"))
        query(conn, "CREATE DATABASE by_new TEMPLATE admin")
        query(conn, f"BACKUP DATABASE by_new TO 'file://{s.dir}/b'")
        query(switch(s, old), "CREATE DATABASE by_old TEMPLATE admin")
        conn = switch(s, SHERDD)
        expect_deactivated(s.connect("by_old"))
        finish(s)
        query(conn, "DROP DATABASE by_new WITH (FORCE)")
        query(conn, f"RESTORE DATABASE by_new FROM 'file://{s.dir}/b' WITH (pause_jobs = false)")
        query(conn, "CREATE DATABASE last TEMPLATE admin")
        expect(run_in_force(s, "last") == [("last",)], "the job of a new branch runs in its parent")
        for name in "admin", "by_new":
            expect(query(s.connect(name), JOBS) == [(True, "admin")], f"the table of {name} has been changed")


def table_that_cannot_be_settled(old):
    """It keeps neither the jobs in force from running, nor later tables from being settled."""
    with Server() as s:
        s.binary = old
        conn = s.start().connect()
        query(conn, "CREATE DATABASE shop")
        with contextlib.closing(s.connect("shop")) as shop:
            query(shop, "CREATE EXTENSION pg_cron; " + SCHEDULE.format("shop"))
        for name in "broken", "later":
            query(conn, f"CREATE DATABASE {name} TEMPLATE shop")
        query(s.connect("broken"), "ALTER TABLE cron.job_run_details RENAME TO moved")
        switch(s, SHERDD)
        expect_deactivated(s.connect("later"))
        expect(run_in_force(s, "shop") == [("shop",)], "the job in force has moved")
        finish(s)
        query(s.connect("broken"), "ALTER TABLE cron.moved RENAME TO job_run_details")
        expect_deactivated(s.connect("broken"))
