#!/usr/bin/python3
"""Triggers and event triggers. Each statement runs with fast writes and inlining on, with both off, and in PostgreSQL 15.

Rows, command tags, notices and errors are compared, with their details and CONTEXT. The statements are those of triggers/*.sql; a line that
begins with a blank continues a statement. Where the order of rows shows, a script selects them by their key, so that PostgreSQL reads them
from the index. Needs root: PostgreSQL runs as user postgres.

    test_triggers.py [--servers SHERD_PORT,POSTGRES_PORT] [case or script ...]

--servers: servers that run already; their databases fast and plain are lost. Cases: scripts, many, calls, refusals, stale, cluster."""
import argparse
import contextlib
import pathlib
import re
import sys
import threading

from cluster import Cluster
from postgres import Postgres, report_difference
from writes.test_writes import Trio, error_of
from wire import Wire, fields, row

SCRIPTS = pathlib.Path(__file__).parent / "triggers"
# In a script, for the next statement: only the SQLSTATE of its error is compared.
CODE_ONLY = "-- code only"

COMMON = """
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '% % % % on % (%): % -> %', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, array_to_string(TG_ARGV, ','), OLD, NEW;
    IF TG_OP = 'DELETE' THEN RETURN OLD; END IF;
    RETURN NEW;
END $$;
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE FUNCTION tell_tables() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE gone text; came text;
BEGIN
    IF TG_OP <> 'INSERT' THEN SELECT string_agg(o::text, ' ' ORDER BY o::text) INTO gone FROM old_rows o; END IF;
    IF TG_OP <> 'DELETE' THEN SELECT string_agg(n::text, ' ' ORDER BY n::text) INTO came FROM new_rows n; END IF;
    RAISE NOTICE '% % % on %: % -> %', TG_NAME, TG_LEVEL, TG_OP, TG_TABLE_NAME, gone, came;
    RETURN NULL;
END $$
"""


def answer(messages, is_ordered, is_code_only):
    head, rows = [], []
    for kind, body in messages:
        if kind == b"D":
            rows.append(row(body))
        elif kind == b"C":
            head.append(body[:-1].decode())
        elif kind == b"N":
            head.append(fields(body)["M"])
        elif kind == b"E":
            f = fields(body)
            head.insert(0, (f["C"],) if is_code_only else tuple(f.get(k) for k in "CMDHW"))
        elif kind == b"Z":
            head.append(body.decode())
    return head, rows if is_ordered else sorted(rows, key=repr)


class Sessions(Trio):
    def __init__(self, sherd_port, postgres_port):
        super().__init__(sherd_port, postgres_port)
        self.plain.rows("SET sherd.disable = inline_functions")
        self.postgres.rows("SET enable_seqscan = off; SET enable_bitmapscan = off")

    def clear(self):
        for w in self.all:
            w.rows("DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO PUBLIC")
            w.rows(COMMON)

    def ask(self, w, sql):
        """A role belongs to the whole server, which two of the sessions share."""
        if w is self.plain and re.match("(CREATE|DROP) ROLE", sql):
            return None
        sql, _, data = sql.partition(" <<< ")
        w.send((b"Q", sql.encode() + b"\0"))
        messages = w.until(b"ZG")
        if messages[-1][0] == b"G":
            w.send((b"d", "".join(line + "\n" for line in data.split()).encode()), (b"c", b""))
            messages += w.until(b"Z")
        return messages

    def same(self, sql, is_code_only=False):
        said = [self.ask(w, sql) for w in self.all]
        fast, plain, postgres = (answer(m or said[0], "ORDER BY" in sql, is_code_only) for m in said)
        self.count += 1
        if not fast == plain == postgres:
            report = f"{sql}\n  fast       {fast}\n  plain      {plain}\n  PostgreSQL {postgres}"
            self.wrong += report_difference(report, (fast, plain), fast != plain or error_of(fast) == "40001")
        return fast

    def check(self):
        for w in (self.fast, self.plain):
            damage = w.rows("SELECT * FROM sherd_check()")
            assert not damage, damage


def run_script(sessions, path):
    sessions.clear()
    is_code_only = False
    for statement in re.split(r"\n(?=\S)", path.read_text()):
        statement = statement.strip()
        if statement and not statement.startswith("--"):
            sessions.same(statement, is_code_only)
        is_code_only = statement == CODE_ONLY
    sessions.check()


def scripts(sessions):
    for path in sorted(SCRIPTS.glob("*.sql")):
        run_script(sessions, path)


AUDITED = """
CREATE TABLE t (id int PRIMARY KEY, v int, pad text, updated timestamptz); CREATE INDEX ON t (v);
CREATE TABLE audit (n bigserial PRIMARY KEY, op text, id int); CREATE TABLE sums (op text, n bigint, total bigint);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN INSERT INTO audit (op, id) VALUES (TG_OP, NEW.id); RETURN NEW; END $$;
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.updated := now(); RETURN NEW; END $$;
CREATE TRIGGER audit AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit();
CREATE TRIGGER touch BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION touch()
"""


def many(sessions):
    """More events and transition rows than fit into work_mem, a window of the queue, or the write buffer."""
    sessions.clear()
    sessions.same(AUDITED)
    sessions.same("CREATE FUNCTION add_up() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
                  "INSERT INTO sums SELECT TG_OP, count(*), sum(n.v - o.v + length(n.pad)) FROM new_rows n JOIN old_rows o USING (id); "
                  "RETURN NULL; END $$; CREATE TRIGGER add_up AFTER UPDATE ON t REFERENCING OLD TABLE old_rows NEW TABLE new_rows "
                  "EXECUTE FUNCTION add_up(); SET work_mem = '64kB'")
    sessions.same("INSERT INTO t SELECT g, g, repeat('x', 300) FROM generate_series(1, 2500) g")
    sessions.same("CREATE TRIGGER early BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION audit()")
    sessions.same("UPDATE t SET v = v * 2")
    sessions.same("TABLE sums")
    sessions.same("SELECT op, count(*), sum(id), count(DISTINCT n) FROM audit GROUP BY op")
    sessions.check()


def calls_of(w, sql):
    plan = "\n".join(line[0] for line in w.rows(f"EXPLAIN ANALYZE {sql}"))
    return int(re.search(r"(\d+) RPCs", plan)[1]), plan


def calls(sessions):
    """Triggers cost no request for each row, and EXPLAIN ANALYZE shows their time."""
    sessions.clear()
    w = sessions.fast
    w.rows(AUDITED)
    count, plan = calls_of(w, "INSERT INTO t SELECT g, g FROM generate_series(1, 300) g")
    assert count <= 4 and re.search(r"^Trigger audit on t: time=[\d.]+ calls=300$", plan, re.M), plan
    count, plan = calls_of(w, "UPDATE t SET pad = 'x'")
    assert count <= 2 and "In Shards: yes" in plan, plan
    assert w.rows("SELECT count(updated) FROM t") == [("300",)]
    w.rows("CREATE TRIGGER early BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION audit()")
    count, plan = calls_of(w, "UPDATE t SET v = v + 1")
    assert count <= 5, plan
    assert w.rows("SELECT op, count(*) FROM audit GROUP BY op ORDER BY op") == [("INSERT", "300"), ("UPDATE", "300")]


def refusals(sessions):
    """Where sherd differs from PostgreSQL on purpose."""
    sessions.clear()
    w = sessions.fast
    w.rows("CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (id int REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE); "
           "INSERT INTO p VALUES (1); INSERT INTO c VALUES (1); "
           "CREATE TRIGGER keep BEFORE UPDATE OR DELETE ON c FOR EACH ROW EXECUTE FUNCTION skip()")
    for sql in ("DELETE FROM p", "UPDATE p SET id = 2"):
        assert error_of(answer(sessions.ask(w, sql), False, True)) == "23503", sql
    refusal = answer(sessions.ask(w, "CREATE RULE r AS ON DELETE TO p DO INSTEAD NOTHING"), False, False)[0][0]
    assert refusal[0] == "0A000" and "trigger" in refusal[3], refusal
    w.rows("CREATE TABLE ruled (id int); CREATE TABLE moved (id int)")
    for rule in ("high AS ON INSERT TO public.ruled WHERE new.id > 1 DO INSTEAD (INSERT INTO moved VALUES (new.id); NOTIFY moved;)",
                 "copies AS ON UPDATE TO ruled DO INSERT INTO moved VALUES (-old.id)", "stays AS ON DELETE TO ruled DO INSTEAD NOTHING"):
        w.rows(answer(sessions.ask(w, f"CREATE RULE {rule}"), False, False)[0][0][3].split("\n", 1)[1])
    w.rows("INSERT INTO ruled VALUES (1), (2); UPDATE ruled SET id = 3; DELETE FROM ruled")
    assert w.rows("SELECT FROM ruled, moved WHERE (ruled.id, moved.id) IN ((3, -1), (3, 2))") == w.rows("SELECT FROM generate_series(1, 2)")
    sessions.check()


def stale(sessions):
    """A trigger that has read an old snapshot breaks a deferred key. No serial order does, so the transaction is run again."""
    sessions.clear()
    w = sessions.fast
    w.rows("""CREATE TABLE members (id int PRIMARY KEY); INSERT INTO members SELECT generate_series(1, 9);
        CREATE TABLE teams (id int PRIMARY KEY, captain int REFERENCES members INITIALLY DEFERRED); INSERT INTO teams VALUES (1, 1);
        CREATE TABLE farewells (n int UNIQUE INITIALLY DEFERRED);
        CREATE FUNCTION succeed() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            UPDATE teams SET captain = OLD.id + 1 WHERE captain = OLD.id AND EXISTS (SELECT FROM teams WHERE captain + 0 = OLD.id);
            IF OLD.id > 7 THEN INSERT INTO farewells SELECT count(*) FROM farewells; END IF;
            RETURN NULL; END $$;
        CREATE TRIGGER succeed AFTER DELETE ON members FOR EACH ROW EXECUTE FUNCTION succeed()""")
    with contextlib.closing(Wire(int(w.rows("SELECT inet_server_port()")[0][0]), database="fast")) as late:
        for first in (1, 8):
            late.rows("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM members WHERE id = 5")
            w.rows(f"DELETE FROM members WHERE id = {first}")
            late.rows(f"DELETE FROM members WHERE id = {first + 1}")
            late.rows("COMMIT")
    assert w.rows("SELECT captain || '/' || (SELECT max(n) FROM farewells) FROM teams")[0][0] == "3/1"


def transfer(port, number, errors):
    try:
        with contextlib.closing(Wire(port, timeout=120)) as w:
            for i in range(15):
                w.rows(f"INSERT INTO entry VALUES ({number * 100 + i}, {i % 3}, {i}), ({number * 100 + 50 + i}, {(i + 1) % 3}, {-i})")
    except Exception as e:  # the main thread reports it
        errors.append(e)


def cluster(_):
    """Sessions at three nodes contend for the rows that a trigger updates. Statements run again, and each effect is there once."""
    with Cluster(3) as c:
        ports = [c.sql_port(n) for n in (1, 2, 3)]
        w = Wire(ports[0], timeout=120)
        w.rows("""
            CREATE TABLE entry (id int PRIMARY KEY, account int, amount int) WITH (sharding = 'hash', shards = 3);
            CREATE TABLE balance (account int PRIMARY KEY, amount int, entries int); INSERT INTO balance SELECT generate_series(0, 2), 0, 0;
            CREATE TABLE audit (id int, what text) WITH (sharding = 'hash', shards = 2);
            CREATE FUNCTION book() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO audit VALUES (NEW.id, TG_NAME);
                UPDATE balance SET amount = amount + NEW.amount, entries = entries + 1 WHERE account = NEW.account;
                RETURN NEW; END $$;
            CREATE FUNCTION balanced() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO audit VALUES (NEW.id, TG_NAME);
                IF (SELECT sum(amount) FROM balance) <> 0 THEN RAISE 'unbalanced'; END IF;
                RETURN NULL; END $$;
            CREATE TRIGGER book BEFORE INSERT ON entry FOR EACH ROW EXECUTE FUNCTION book();
            CREATE CONSTRAINT TRIGGER balanced AFTER INSERT ON entry INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION balanced()""")
        errors = []
        threads = [threading.Thread(target=transfer, args=(port, n, errors)) for n, port in enumerate(ports)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        assert not errors, errors
        assert w.rows("SELECT what, count(*), count(DISTINCT id) FROM audit GROUP BY 1 ORDER BY 1") == [("balanced", "90", "90"),
                                                                                                        ("book", "90", "90")]
        assert w.rows("SELECT account, sum(amount), count(*) FROM entry GROUP BY 1 ORDER BY 1") == w.rows("TABLE balance ORDER BY 1")

        # A node that has a plan from before sees a new trigger, and a new body, as soon as those have committed.
        other = Wire(ports[1], timeout=120)
        w.rows("CREATE TABLE plain (id int PRIMARY KEY, v int); INSERT INTO plain VALUES (1, 0)")
        update = "UPDATE plain SET v = 0 WHERE id = 1 RETURNING v"
        assert other.rows(update) == [("0",)]
        for value in range(1, 5):
            w.rows(f"CREATE OR REPLACE FUNCTION set_v() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.v := {value}; "
                   f"{'PERFORM 1;' * (value % 2)} RETURN NEW; END $$")
            if value == 1:
                w.rows("CREATE TRIGGER set_v BEFORE UPDATE ON plain FOR EACH ROW EXECUTE FUNCTION set_v()")
            assert other.rows(update) == [(str(value),)]
        assert not w.rows("SELECT * FROM sherd_check()")


def main():
    cases = {"scripts": scripts, "many": many, "calls": calls, "refusals": refusals, "stale": stale, "cluster": cluster}
    parser = argparse.ArgumentParser()
    parser.add_argument("--servers")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        if options.servers:
            ports = [int(p) for p in options.servers.split(",")]
        else:
            ports = [stack.enter_context(Cluster(1)).port, stack.enter_context(Postgres()).port]
        sessions = stack.enter_context(contextlib.closing(Sessions(*ports)))
        for name in options.cases or cases:
            if name in cases:
                cases[name](sessions)
            else:
                run_script(sessions, SCRIPTS / f"{name}.sql")
        print(f"{sessions.count} statements, {sessions.wrong} differ")
    return 1 if sessions.wrong else 0


if __name__ == "__main__":
    sys.exit(main())
