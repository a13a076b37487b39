#!/usr/bin/python3
"""docs/operating/audit.md: what is written and what never is, the chain over rotations and restarts, overload."""
import glob
import hashlib
import io
import json
import os
import shutil
import signal
import socket
import struct
import sys

import zone_data
from cluster import query
from server import Server, await_that, expect, expect_text, run_cases
from slow_disk import library
from operations.test_security import connect, fails, read, reload, sherd


class Audited(Server):
    @property
    def log(self):
        return f"{self.dir}/log/audit.log"

    def files(self):
        return glob.glob(self.log + "*")

    def lines(self, **fields):
        await_that(lambda: self.metric("sherd_audit_queued_bytes") == 0, "the audit log is written")
        every = sorted((json.loads(line) for path in self.files() for line in read(path).splitlines()), key=lambda x: x["seq"])
        return [x for x in every if fields.items() <= x.items()]

    def one(self, **fields):
        found = self.lines(**fields)
        expect(len(found) == 1, f"{len(found)} lines with {fields}:\n{read(self.log)[-3000:]}")
        return found[0]

    def rules(self, **rules):
        self.values = {k: v for k, v in self.values.items() if not k.startswith("audit.")}
        self.values.update({f"audit.{k}": v for k, v in rules.items()})
        self.config()
        reload(self.process.pid, f"{self.dir}/log/system.log")


def always(s):
    db, sql, grpc = s.connect(), s.ports["sql"], s.ports["grpc"]
    query(db, "CREATE TABLE t (k int PRIMARY KEY, v text); CREATE USER ann PASSWORD 'hunter2'; CREATE USER bob")
    query(db, "INSERT INTO t VALUES (1, 'a')")
    made = s.one(event="privilege", statement="CREATE USER ann PASSWORD $1", user="sherd", pid=db.get_backend_pid())
    s.one(event="transaction", transaction=made["transaction"], outcome="committed")
    query(db, "BEGIN; DO $$ BEGIN EXECUTE 'DROP ' || 'TABLE t'; END $$; ROLLBACK")
    s.one(event="transaction", transaction=s.one(event="ddl", statement="DROP TABLE t")["transaction"], outcome="rolled back")
    expect(not s.lines(event="write"), "rows are audited unasked")
    query(db, "SELECT set_config('role', 'bob', true)")
    s.one(event="privilege", statement="SELECT set_config('role', 'bob', true)")

    fails("permission denied", query, connect(sql, "ann", password="hunter2"), "SELECT * FROM t")
    s.one(event="read", user="ann", sqlstate="42501")
    fails("password", connect, sql, "ann", password="hunter3")
    sherd("sql", "-p", grpc, "-U", "ann", "-c", "SELECT 1", SHERD_PASSWORD="hunter2")
    sherd("sql", "-p", grpc, "-U", "ann", "-c", "SELECT 1", SHERD_PASSWORD="hunter3", code=2)
    for port in "sql", "grpc":
        s.one(event="login", user="ann", port=port, outcome="ok")
        expect_text(s.one(event="login", user="ann", port=port, sqlstate="28P01")["client"], "127.0.0.1:")
    with socket.create_connection(("127.0.0.1", sql), 20) as raw:
        body = b'\0\3\0\0user\0a"\n\\\xed\xa0\xc3\xa4\0\0'
        raw.sendall(struct.pack(">I", len(body) + 4) + body)
        raw.recv(999)
    s.one(event="login", user='a"\n\\\ufffd\ufffd\xe4', outcome="failed")

    sherd("node", "drain", 7, "-p", grpc, code=1, SHERD_USER="ann", SHERD_PASSWORD="hunter2")
    expect_text(s.one(event="admin", user="ann", sqlstate="42501")["arguments"], "node_id=7")
    sherd("zones", "load", zone_data.SHIPPED, "-p", grpc, code=1, SHERD_USER="ann", SHERD_PASSWORD="hunter2")
    s.one(event="admin", user="ann", call="/sherd.v1.Admin/LoadZones", sqlstate="42501")
    fails("nightly", query, db, "BACKUP nightly")
    s.one(event="admin", statement="BACKUP nightly", outcome="failed")


def no_password(s):
    s.rules(statements="[all]")
    db = s.connect()
    query(db, "SET log_min_duration_statement = 0")
    for sql in (r"ALTER ROLE bob PaSsWoRd E'\'hunter'", "ALTER ROLE bob PASSWORD $x$ $ ' hunter$x$ -- hunter",
                "ALTER ROLE bob /* ' /* */ hunter */ PASSWORD E'a'\n'\\' hunter'", "ALTER ROLE bob PASSWORD 'it''s hunter'",
                "DO $$ DECLARE p text := 'hunter'; BEGIN EXECUTE format('ALTER ROLE bob PASSWORD %L', p); END $$",
                "SELECT v AS password FROM t WHERE v = 'hunter'", "SELECT 's3://me:hunter@bucket'",
                "PREPARE p AS SELECT $1 AS password; EXECUTE p ('hunter')"):
        query(db, sql)
    for sql in "ALTER ROLE bob PASSWORD hunter", "ALTER ROLE bob PASWORD 'hunter'", "SELECT 'hunter'::int AS password":
        fails("", query, db, sql)
    told = str(s.lines()) + read(f"{s.dir}/log/system.log") + str(query(db, "SELECT query FROM pg_stat_statements"))
    expect("hunter" not in told, told[max(told.find("hunter") - 300, 0):][:600])


def as_configured(s):
    db, bob = s.connect(), connect(s.ports["sql"], "bob")
    query(db, "CREATE VIEW w AS SELECT * FROM t")
    s.rules(tables="[public.t]", roles="[bob]")
    query(db, "SELECT 41")
    query(bob, "SELECT 42")
    query(db, "SELECT * FROM w")
    db.cursor().copy_expert("COPY t FROM STDIN", io.StringIO("2\tb\n3\tc\n"))
    expect(not s.lines(statement="SELECT 41"), "audited unasked")
    s.one(statement="SELECT 42", user="bob")
    s.one(statement="SELECT * FROM w", event="read", rows=1)
    s.one(statement="COPY t FROM STDIN", event="write", rows=2)
    s.rules(statements="[write]", literals="false")
    query(db, "UPDATE t SET v = 'x' WHERE k > -1.5e+3")
    s.one(statement="UPDATE t SET v = $1 WHERE k > $2", rows=3)
    s.rules()
    query(db, "ALTER ROLE bob SET log_statement = 'all'")
    bob = connect(s.ports["sql"], "bob")
    fails("permission denied", query, bob, "SET log_statement = 'none'")
    for sql in "RESET ALL", "DISCARD ALL", "SELECT 43":
        query(bob, sql)
    s.one(statement="SELECT 43")
    for sql in "ALTER ROLE bob RESET log_statement", "ALTER ROLE bob RESET ALL":
        fails("permission denied", query, bob, sql)


def copy_and_rename(s):
    db, bob = s.connect(), connect(s.ports["sql"], "bob")
    query(db, "CREATE TABLE pay (k int); GRANT INSERT ON pay TO bob; REVOKE EXECUTE ON FUNCTION md5(text) FROM PUBLIC")
    s.rules(tables="[pay]")
    fails("function md5", bob.cursor().copy_expert, "COPY pay FROM STDIN WHERE md5(k::text) > ''", io.StringIO("1"))
    fails("private", bob.cursor().copy_expert, "COPY pay FROM STDIN", io.StringIO("private"))
    expect("private" not in str(s.one(statement="COPY pay FROM STDIN", sqlstate="22P02")), "COPY data is logged")
    query(db, "CREATE ROLE cy; ALTER ROLE cy RENAME TO di")
    s.one(event="privilege", statement="ALTER ROLE cy RENAME TO di")
    s.rules()


def no_stored_value(s):
    db = s.connect()
    query(db, "CREATE TABLE notes (v text); INSERT INTO notes VALUES ('intimate'), ('intimate')")
    s.rules(statements="[all]")
    for sql in ("ALTER TABLE notes ALTER v TYPE int USING v::int", "CREATE UNIQUE INDEX ON notes (v)",
                "CREATE TABLE names AS SELECT v::regclass FROM notes", "SELECT v::regnamespace FROM notes",
                "SELECT set_config('role', v, true) FROM notes",
                "DO $$BEGIN RAISE '%', (SELECT min(v) FROM notes) USING errcode = 'U0001'; END$$"):
        fails("intimate", query, db, sql)
        expect("intimate" not in str(s.one(statement=sql, outcome="failed")), f"{sql} logs a value")
    fails("typo", query, db, "SELECT typo FROM notes")
    expect_text(s.one(statement="SELECT typo FROM notes")["error"], "does not exist")
    s.rules()


def rotated_by_another_program(s):
    s.lines()
    os.rename(s.log, s.log + ".1")
    query(s.connect(), "CREATE TABLE after_rotation ()")
    s.one(statement="CREATE TABLE after_rotation ()")
    expect_text(sherd("audit", "verify", *s.files()), "another program has rotated")
    expect_text(sherd("audit", "verify", s.log + ".1", code=1), "logrotate")


def stored_code(s):
    db = s.connect()
    query(db, """CREATE TABLE front (a int); CREATE TABLE behind (a int);
        CREATE FUNCTION pass_on() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO behind VALUES (NEW.a); RETURN NEW; END';
        CREATE TRIGGER pass_on AFTER INSERT ON front FOR EACH ROW EXECUTE FUNCTION pass_on();
        CREATE FUNCTION peek() RETURNS SETOF behind STABLE LANGUAGE sql AS 'TABLE behind';
        CREATE PROCEDURE open_up() LANGUAGE sql AS 'GRANT SELECT ON behind TO PUBLIC'""")
    s.rules(tables="[behind]")
    for sql in "INSERT INTO front VALUES (1)", "SELECT * FROM peek()", "CALL open_up()":
        query(db, sql)
    s.one(event="write", statement="INSERT INTO behind VALUES (NEW.a)", rows=1)
    s.one(event="read", statement="SELECT * FROM peek()")  # The function is inlined.
    s.one(event="privilege", statement="GRANT SELECT ON behind TO PUBLIC")
    query(db, """DO $$BEGIN DELETE FROM behind; BEGIN RAISE 'none'; EXCEPTION WHEN others THEN END;
        BEGIN REVOKE SELECT ON behind FROM PUBLIC; DELETE FROM behind; RAISE 'two'; EXCEPTION WHEN others THEN END; END$$""")
    expect(s.one(event="rollback")["changes"] == 2, "the undone changes")
    for call in ("pg_create_logical_replication_slot('s', 'test_decoding')", "pg_logical_slot_get_changes('s', NULL, NULL)",
                 "pg_drop_replication_slot('s')"):
        query(db, "INSERT INTO behind VALUES (2)")
        query(db, f"SELECT * FROM {call}")
        s.one(event="admin", call=call.split("(", maxsplit=1)[0])
    s.rules()


def overload(s):
    db = s.connect()
    for how in "drop", "refuse":
        s.rules(statements="[read]", queue="16kB", overload=how)
        s.lines()
        os.rename(s.log, f"{s.dir}/aside")
        os.mkdir(s.log)
        done = []

        def flood():
            for _ in range(200):
                done.append(query(db, f"SELECT '{how}'"))

        if how == "drop":
            flood()
            query(db, "DROP VIEW w")
        else:
            expect(fails("audit log", flood).pgcode == "53000", "another code")
            fails("audit log", query, db, "DROP TABLE t")
        await_that(lambda: "lines are buffered in memory" in read(f"{s.dir}/log/error.log"), "the failure is logged")
        os.rename(f"{s.dir}/aside", f"{s.log}.{how}")
        os.rmdir(s.log)
        missing = len(done) - len(s.lines(statement=f"SELECT '{how}'", outcome="ok"))
        lost = sum(x["lines"] for x in s.lines(event="lost"))
        expect(lost == s.metric("sherd_audit_lines_lost_total") > 0 and missing == (lost if how == "drop" else 0), f"{missing}, {lost}")
    s.one(statement="DROP VIEW w")
    query(db, "SELECT 1")


def killed(_):
    """Each answered statement is logged exactly once, whether its line was queued, being written, or refused by the file."""
    with Audited(values={"audit.statements": "[read]"}) as s:
        s.start()
        for n, sig in enumerate((signal.SIGKILL, signal.SIGKILL, signal.SIGTERM)):
            db = s.connect()
            s.lines()
            if n > 0:
                os.rename(s.log, f"{s.dir}/aside")
                os.mkdir(s.log)
            for i in range(20):
                query(db, f"SELECT {20 * n + i}")
            # On a loaded machine a copy can count as slow, and the next answer then does not wait for its own.
            await_that(lambda: any(f'"SELECT {20 * n + 19}"' in read(x) for x in glob.glob(f"{s.dir}/log/audit.[ql]*")
                                   if os.path.isfile(x)), "the last line is in a file")
            s.stop(sig)
            if n > 0:
                os.rmdir(s.log)
                os.rename(f"{s.dir}/aside", s.log)
            s.start()
        s.stop()
        with open(f"{s.dir}/log/audit.queue.1", "w") as f:  # as after a crash between the write and its sync
            f.writelines(x[x.index(",") + 1:x.rindex(',"hash"')] + "\n" for x in read(s.log).splitlines()[1:])
            f.write('"time":"20')
        s.start()
        logged = [x["statement"] for x in s.lines(event="read")]
        expect(logged == [f"SELECT {i}" for i in range(60)], logged)
        sherd("audit", "verify", s.log)


def hung_disk(_):
    """The node goes on. With write_ahead, no audited statement runs before its line is in the log."""
    with Audited(values={"audit.statements": "[write]"}) as s:
        s.environment.update(LD_PRELOAD=library("hung_audit"), HUNG_AUDIT=f"{s.dir}/hung",
                             ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
        db = s.start().connect()
        query(db, "CREATE TABLE t (k int)")
        os.mkdir(f"{s.dir}/hung")
        try:
            query(s.connect(), "INSERT INTO t VALUES (1)")
            s.rules(statements="[write]", write_ahead="true")
            for sql in "INSERT INTO t VALUES (2)", "DROP TABLE t", "DO $$BEGIN DELETE FROM t; END$$":
                fails("cannot write its audit log", query, db, sql)
            fails("cannot write its audit log", db.cursor().copy_expert, "COPY t FROM STDIN", io.StringIO("2"))
            expect(query(db, "TABLE t") == [(1,)], "a statement has run without its line")
        finally:
            os.rmdir(f"{s.dir}/hung")
        s.one(statement="INSERT INTO t VALUES (1)")
        query(db, "CREATE USER eve PASSWORD 'hunter2'")
        expect("CREATE USER eve" in read(s.log), "the line is not on disk")
        s.one(event="attempt", statement="CREATE USER eve PASSWORD $1")


def the_chain(s):
    s.rules(statements="[all]", size="4kB", keep=100)
    for sig in signal.SIGKILL, signal.SIGTERM:
        query(s.connect(), "SELECT 1;" * 40)
        s.lines()
        s.stop(sig)
        with open(s.log, "a") as f:
            f.write('{"seq":99999,"ti')
        s.start()
    expect(len(s.lines(event="start")) == 3 and s.stop() == 0, s.text())
    expect(read(f"{s.dir}/log/system.log").count("audit log was not closed") == 1, s.text())
    sherd("audit", "verify", *s.files())
    first = read(s.log).splitlines()[0]
    hashed = json.loads(first)["previous"] + first[:first.rindex(',"hash"')]
    expect(hashlib.sha256(hashed.encode()).hexdigest() == json.loads(first)["hash"], "not the documented hash")
    expect_text(sherd("audit", "verify", s.log + ".1", s.log + ".3", code=1), "missing between")
    copy = shutil.copytree(f"{s.dir}/log", f"{s.dir}/copy") + "/audit.log.2"
    x = read(copy).splitlines(True)
    for damaged in x[1:], x[:-1], x[:2] + x[3:], x[:3] + x[2:], [x[0], x[1].replace('"node":1', '"node":2'), *x[2:]], ["\0\n"], []:
        with open(copy, "w") as f:
            f.writelines(damaged)
        sherd("audit", "verify", copy, code=1)
    expect("cut off" not in sherd("audit", "verify", "--strict", *s.files()), "a complete log is doubted")
    os.truncate(s.log, os.path.getsize(s.log) - len(read(s.log).splitlines(True)[-1]))
    for name in "audit.log", "copy/renamed.log":
        expect_text(sherd("audit", "verify", shutil.copy(s.log, f"{s.dir}/{name}"), code=1), "may have been cut off")
        expect_text(sherd("audit", "verify", "--partial", f"{s.dir}/{name}"), "may have been cut off", "last hash")
    expect_text(sherd("audit", "verify", "--partial", s.log, code=1), "end of the file")
    s.start().stop()
    expect_text(sherd("audit", "verify", *s.files(), code=1), "missing before")


def a_cut_log_without_its_head(_):
    with Audited() as s:
        s.start().stop()
        os.truncate(s.log, os.path.getsize(s.log) - len(read(s.log).splitlines(True)[-1]))
        os.remove(f"{s.dir}/log/audit.head")
        s.start().stop()
        expect_text(sherd("audit", "verify", *s.files(), code=1), "missing before")


if __name__ == "__main__":
    with Audited(values={"sql.access": "[{user: ann, method: scram}, {network: 127.0.0.1, method: trust}]"}) as server:
        server.start()
        cases = (always, no_password, as_configured, copy_and_rename, no_stored_value, stored_code, overload, killed, hung_disk,
                 rotated_by_another_program, the_chain, a_cut_log_without_its_head)
        sys.exit(run_cases([(f.__name__, lambda f=f: f(server)) for f in cases]))
