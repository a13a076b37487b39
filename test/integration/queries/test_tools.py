#!/usr/bin/python3
"""What programs read, beside PostgreSQL: plans, the types of parameters, the fields of errors, the origins of a view's columns, and details
of the protocol. Also xmin as the version of a row. Needs root: PostgreSQL runs as user postgres."""
import json
import pathlib
import re
import struct
import sys
from xml.etree import ElementTree

from cluster import Cluster
from postgres import Postgres, expect_as_postgres, report_difference
from server import expect, run_cases
from queries.test_queries_beside_pg import columns
from wire import Wire, fields, row

SCHEMA = """
    DROP SCHEMA IF EXISTS far CASCADE; DROP SCHEMA public CASCADE; CREATE SCHEMA public;
    CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, b text); CREATE DOMAIN positive AS int CHECK (VALUE > 0);
    CREATE TABLE t (id int PRIMARY KEY, s text, v varchar(5), n numeric, at timestamptz, m mood, p positive, tags text[], doc jsonb,
                    c pair);
    CREATE TABLE u (id int, k bigint, state text); CREATE UNIQUE INDEX u_live ON u (k) WHERE state = 'live';
    CREATE VIEW seen AS SELECT id, s FROM t;
    CREATE FUNCTION twice(n bigint) RETURNS bigint LANGUAGE sql RETURN n * 2;
    CREATE FUNCTION of_positive(n positive) RETURNS int LANGUAGE sql RETURN n;
    CREATE PROCEDURE store(a date, INOUT b int) LANGUAGE plpgsql AS 'BEGIN END'"""
SYNC = (b"S", b"")


def value(w, sql):
    return w.rows(sql)[0][0]


def error_of(messages):
    return next((fields(body) for kind, body in messages if kind == b"E"), {})


def refuses(w, sql, state):
    error = error_of(w.query(sql))
    expect(error.get("C") == state, f"{sql}: {error}")


def same(ours, theirs, ask, statements):
    wrong = 0
    for sql in statements:
        got, right = ask(ours, sql), ask(theirs, sql)
        if got != right:
            wrong += report_difference(f"{sql}\n  sherd      {got}\n  PostgreSQL {right}", got)
    expect(wrong == 0, f"{wrong} statements differ")


# ---- EXPLAIN ----

def steps(plan):
    return [plan] + [step for child in plan.get("Plans", ()) for step in steps(child)]


def json_plan(w, sql, options="VERBOSE"):
    return json.loads(value(w, f"EXPLAIN (FORMAT JSON, {options}) {sql}"))[0]


def outline(w, sql):
    """What both servers must agree on if they choose the same plan."""
    keys = ("Node Type", "Parent Relationship", "Relation Name", "Schema", "Alias", "Index Name", "Scan Direction", "Operation", "Strategy",
            "Conflict Resolution", "Conflict Arbiter Indexes", "Function Name", "Actual Loops")
    w.rows("BEGIN")
    plan = json_plan(w, sql, "ANALYZE, VERBOSE")
    w.rows("ROLLBACK")
    top = plan["Plan"]
    return [{key: step[key] for key in keys if key in step} for step in steps(top)], top["Actual Rows"], top["Plan Width"]


def tags_of(element):
    return element.tag.split("}")[1].replace("-", " "), [tags_of(child) for child in element if not child.tag.endswith("Item")]


def keys_of(key, item):
    if isinstance(item, dict):
        return key.replace("-", " "), [keys_of(*child) for child in item.items()]
    return key.replace("-", " "), [keys_of(key[:-1], child) for child in item if isinstance(child, dict)] if isinstance(item, list) else []


def explain_structure(ours, theirs):
    for w in (ours, theirs):
        w.rows("INSERT INTO t (id, s) SELECT g, 'a' FROM generate_series(1, 500) g; ANALYZE t")
    same(ours, theirs, lambda w, sql: w.rows(sql), [f"EXPLAIN (FORMAT {f}, COSTS OFF) SELECT 1" for f in ("JSON", "YAML", "XML")])
    same(ours, theirs, outline, [
        "SELECT id, s FROM t x", "SELECT id + 1, at FROM t WHERE id = 7", "SELECT id, at FROM t ORDER BY id DESC LIMIT 3",
        "SELECT g FROM generate_series(1, 9) generate_series (g) ORDER BY g DESC",
        "SELECT g FROM generate_series(1, 900) generate_series (g) GROUP BY 1"])
    options = "ANALYZE, BUFFERS, WAL, SETTINGS"
    got, right = (json_plan(w, "SELECT * FROM t", options) for w in (ours, theirs))
    expect_as_postgres([key for key in got["Plan"] if key in right["Plan"]], list(right["Plan"]), "the keys of a scan")
    expect_as_postgres(set(right) - set(got), {"Planning"}, "the keys of a statement")
    expect(got["Plan"]["Step"] == "Full Scan on t using t_pkey" and got["Plan"]["Shards"][0]["Shard ID"] > 0, got)
    expect(got["Keys Read in Shards"] == 500 and got["Transaction"]["Rows"] == 500, got)
    write = json_plan(ours, "INSERT INTO t (id) VALUES (1) ON CONFLICT (id) DO NOTHING")["Plan"]
    expect((write["Node Type"], write["Operation"], write["Conflict Arbiter Indexes"]) == ("ModifyTable", "Insert", ["t_pkey"]), write)

    text = "<\"a\"\n&\\\t>"
    sql = f"""WITH w AS MATERIALIZED (SELECT * FROM u) SELECT t.id, (SELECT max(k) FROM u WHERE id > t.id) FROM t JOIN w USING (id)
              WHERE s = '{text}' ORDER BY 2, 1"""
    plan = json_plan(ours, sql)
    expect(any(text in step.get("Filter", "") for step in steps(plan["Plan"])), plan)
    expect({(s["Parent Relationship"], s["Subplan Name"]) for s in steps(plan["Plan"]) if "Subplan Name" in s}
           == {("InitPlan", "CTE w"), ("SubPlan", "SubPlan 1")}, plan)
    for step in steps(plan["Plan"]):
        inputs = [child["Total Cost"] for child in step.get("Plans", ()) if "Subplan Name" not in child]
        expect(0 <= step["Startup Cost"] <= step["Total Cost"] and all(cost <= step["Total Cost"] for cost in inputs), step)
    document = ElementTree.fromstring(value(ours, f"EXPLAIN (FORMAT XML, VERBOSE) {sql}"))
    expect(tags_of(document[0]) == keys_of("Query", plan) and text in "".join(document.itertext()), "XML differs from JSON")
    for w in (ours, theirs):
        w.rows("SET enable_seqscan = off")
    same(ours, theirs, lambda w, sql: re.sub(r"(?m)^ *(Step|Spans|Shard.*|- Shard ID|Leader Node|Plan Rows): .*\n?", "", value(w, sql)), [
        "EXPLAIN (FORMAT YAML, COSTS OFF, SETTINGS) SELECT * FROM generate_series(1, 2) ORDER BY 1 DESC"])
    for w in (ours, theirs):
        w.rows("RESET enable_seqscan")


def explain_text(ours, theirs):
    def form(w, sql):
        lines = [line for line, in w.rows(sql) if not line.startswith(("Keys Read", "Transaction", "Time Spent", "Planning:", "  Buffers"))]
        return [re.sub(r"\d+\.(\d+)", lambda m: "N." + "N" * len(m[1]), line) for line in lines]
    same(ours, theirs, form, [f"EXPLAIN {options} SELECT * FROM generate_series(1, 9)" for options in (
        "", "ANALYZE", "(ANALYZE, TIMING OFF)", "(ANALYZE, COSTS false, SUMMARY 0, BUFFERS)", "(SUMMARY, SETTINGS)")])
    same(ours, theirs, lambda w, sql: error_of(w.query(sql)).get("M"), [
        f"EXPLAIN ({options}) SELECT 1" for options in ("FORMAT csv", "FORMAT", "COSTS maybe", "colors")])

    def plan(sql):
        return "\n".join(line for line, in ours.rows(f"EXPLAIN {sql}"))
    expect("Index Cond: id = $1" in plan("(GENERIC_PLAN) SELECT * FROM t WHERE id = $1 AND s = $2"), "GENERIC_PLAN")
    ours.extended(("EXPLAIN (GENERIC_PLAN) SELECT s FROM t WHERE id = $1", 1))
    expect("Index Cond: id = $1" in plan("(GENERIC_PLAN) SELECT s FROM t WHERE id = $1"), "GENERIC_PLAN after a Parse of the same text")
    refuses(ours, "EXPLAIN SELECT * FROM t WHERE id = $1", "42P02")
    refuses(ours, "EXPLAIN (GENERIC_PLAN, ANALYZE) SELECT 1", "22023")
    refuses(ours, "EXPLAIN (SERIALIZE) SELECT 1", "22023")
    expect(re.search(r"\nPlanning:\n  Memory: used=[1-9]\d*kB  allocated=\d+kB$", plan("(MEMORY) SELECT 1")), "MEMORY")
    for form_name, kb in (("text", 13), ("binary", 10)):  # 1,000 rows, each with 6 bytes of lengths
        got = plan(f"(ANALYZE, TIMING OFF, SERIALIZE {form_name}) SELECT 1000000 + g FROM generate_series(1, 1000) g")
        expect(f"Serialization: output={kb}kB  format={form_name}" in got, got)
    expect("(never executed)" in plan("ANALYZE SELECT (SELECT max(k) FROM u WHERE k > id LIMIT 1) FROM t WHERE id = -1"), "an idle step")
    expect("Full Scan on t" in plan("CREATE TABLE copy AS TABLE t") and "Full Scan on t" in plan("DECLARE c CURSOR FOR TABLE t"), "others")
    ours.rows("PREPARE explained AS SELECT 1")
    expect(described(ours, "EXPLAIN (FORMAT JSON) EXECUTE explained")[1] == [("QUERY PLAN", 114)], "the type of EXPLAIN EXECUTE")


# ---- parameters, errors, the protocol ----

def described(w, sql, types=()):
    """The types of the parameters by name, and the result columns; or the SQLSTATE."""
    w.send((b"P", b"\0" + sql.encode() + b"\0" + struct.pack(f">H{len(types)}I", len(types), *types)), (b"D", b"S\0"), SYNC)
    got = dict(w.until(b"Z"))
    if b"E" in got:
        return fields(got[b"E"])["C"]
    oids = ",".join(str(oid) for oid, in struct.iter_unpack(">I", got[b"t"][2:]))
    return value(w, f"SELECT '{{{oids}}}'::oid[]::regtype[]"), columns(got[b"T"]) if b"T" in got else None


def parameters(ours, theirs):
    lines = (pathlib.Path(__file__).parent / "parameters.sql").read_text().splitlines()
    same(ours, theirs, described, [line for line in lines if not line.startswith("--")])

    expect(described(ours, "SELECT $65536") == "54023", "Bind cannot give more than 65,535 values")

    # PostgreSQL refuses these. A parameter is a text where any type would do.
    for sql, result in {"SELECT concat($1, 'b')": "ab", "SELECT format('%s!', $1)": "a!", "SELECT concat_ws('-', $1, 1)": "a-1",
                        "SELECT json_build_object('k', $1)": '{"k" : "a"}', "SELECT count($1)": "1"}.items():
        got = [row(body) for kind, body in ours.extended((sql, "a")) if kind == b"D"]
        expect([list(r) for r in got] == [[result]], f"{sql}: {got}")

    def with_domain(w, sql):
        """A client sends back the type that it was told."""
        oid = int(value(w, "SELECT 'positive'::regtype::oid"))
        told = described(w, sql, [oid])
        w.send((b"P", b"\0" + sql.encode() + b"\0" + struct.pack(">HI", 1, oid)), *Wire.statement(sql, 5)[1:], SYNC)
        return told, [body for kind, body in w.until(b"Z") if kind in b"DE"]
    same(ours, theirs, with_domain, ["SELECT $1 + 1", "INSERT INTO t (id, p) VALUES (0, $1) RETURNING p"])


def error_fields(ours, theirs):
    for w in (ours, theirs):
        w.rows("""CREATE SCHEMA far; CREATE DOMAIN far.word AS text NOT NULL CONSTRAINT short CHECK (length(VALUE) < 3);
            SET search_path = far;
            CREATE TABLE a (id int PRIMARY KEY, n int NOT NULL CHECK (n > 0), r int4range, EXCLUDE USING gist (r WITH &&));
            CREATE TABLE public.b (id int REFERENCES a, later int REFERENCES a INITIALLY DEFERRED, w word DEFAULT '');
            CREATE TABLE p (k int) PARTITION BY LIST (k); CREATE TABLE public.p1 PARTITION OF p FOR VALUES IN (1);
            CREATE TABLE loose (k int); CREATE TEMP TABLE scratch (n int CHECK (n > 0));
            INSERT INTO a VALUES (1, 1, '[1,5)'); INSERT INTO public.b VALUES (1); INSERT INTO loose VALUES (3), (3), (NULL)""")

    def ask(w, sql):
        error = error_of(w.extended(sql) if "later" in sql else w.query(sql))
        return {key: re.sub(r"pg_temp_\d+", "pg_temp", error[key]) for key in "Cstcdn" if key in error}, "F" in error, "L" in error
    same(ours, theirs, ask, [
        "INSERT INTO a VALUES (1, 1)", "INSERT INTO a VALUES (2, NULL)", "UPDATE a SET n = 0", "INSERT INTO a VALUES (2, 1, '[2,3)')",
        "INSERT INTO public.b VALUES (9)", "DELETE FROM a", "INSERT INTO public.b (later) VALUES (9)", "INSERT INTO p VALUES (2)",
        "BEGIN; INSERT INTO public.b VALUES (1, 9); COMMIT", "INSERT INTO public.p1 VALUES (2)", "INSERT INTO scratch VALUES (0)",
        "SELECT 'long'::word", "INSERT INTO public.b (w) VALUES (NULL)", "CREATE UNIQUE INDEX ON loose (k)",
        "ALTER TABLE loose ALTER k SET NOT NULL", "ALTER TABLE loose ADD CHECK (k < 0)",
        "ALTER TABLE loose ADD FOREIGN KEY (k) REFERENCES a",
        "ALTER TABLE p ATTACH PARTITION loose FOR VALUES IN (4)", "ALTER DOMAIN word ADD CONSTRAINT full_word CHECK (VALUE <> '')",
        "CREATE SCHEMA fresh CREATE TABLE f (k int NOT NULL); INSERT INTO fresh.f VALUES (NULL)",
        """DO $$ DECLARE s text; BEGIN UPDATE a SET n = 0; EXCEPTION WHEN OTHERS THEN
           GET STACKED DIAGNOSTICS s = SCHEMA_NAME; RAISE 'x' USING COLUMN = s; END $$"""])
    for w in (ours, theirs):
        w.rows("RESET search_path")


def protocol(ours, theirs):
    def ask(w, messages):
        w.send(*messages)
        got = [w.until(b"Z") for kind, _ in messages if kind in b"QS"]
        return [(kind, fields(body)["C"] if kind == b"E" else body if kind == b"D" else b"") for part in got for kind, body in part]

    def simple(sql):
        return b"Q", sql.encode() + b"\0"
    binary_row = [(b"P", b"\0SELECT ROW('a', 'b'::text, NULL)\0\0\0"), (b"B", b"\0\0" + struct.pack(">HHHH", 0, 0, 1, 1)),
                  (b"E", b"\0" * 5)]
    same(ours, theirs, ask, [
        [simple("BEGIN"), *Wire.statement("SELECT 1"), SYNC, simple("SELECT count(*) FROM pg_cursors"), simple("ROLLBACK")],
        [simple("BEGIN; DECLARE c CURSOR FOR SELECT 1"), simple("SELECT 1 / 0"), (b"D", b"Pc\0"), SYNC, (b"E", b"c\0\0\0\0\0"), SYNC,
         simple("ROLLBACK"), (b"D", b"Pc\0"), SYNC],
        [(b"P", b"timed\0SELECT 1\0\0\0"), SYNC,
         simple("SELECT now() - prepare_time BETWEEN '-1h' AND '1h' FROM pg_prepared_statements WHERE name = 'timed'")],
        [*binary_row, SYNC]])


def answers_wait_for_sync(ours, other):
    """The statement has run once the other session sees its lock, but its answer is still held back."""
    ours.send(*Wire.statement("SELECT pg_advisory_lock(7)"))
    while value(other, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND granted") == "0":
        pass
    ours.s.setblocking(False)
    try:
        early = ours.s.recv(1)
    except BlockingIOError:
        early = b""
    ours.s.settimeout(60)
    expect(early == b"", "an answer came before Sync or Flush")
    ours.send((b"H", b""))
    ours.until(b"C")
    ours.send(*Wire.statement("SELECT 1 / 0"))
    ours.until(b"E")
    ours.send(SYNC)
    ours.until(b"Z")


def view_origins(ours, theirs):
    for w in (ours, theirs):
        w.rows("""CREATE VIEW odd AS SELECT u.k AS "a} (b", t.id, t.id + 1 AS next, '({ :resno 9}), <> \\' AS text FROM t, u;
                  CREATE VIEW grouped AS SELECT count(*), x.state FROM (SELECT * FROM u) x GROUP BY 2;
                  CREATE VIEW both_ids AS SELECT id FROM t UNION SELECT id FROM u; CREATE MATERIALIZED VIEW kept AS SELECT s FROM t;
                  ALTER TABLE u RENAME k TO key""")

    def ask(w, view):
        tree = re.sub(r"\\.", "_", value(w, f"SELECT ev_action FROM pg_rewrite WHERE ev_class = '{view}'::regclass"))
        expect(tree.startswith("({QUERY "), tree)
        entries, depth = [], 0
        entry = r":resno (\d+) :resname \S+ \S+ \d+ :resorigtbl (\d+) :resorigcol (\d+)"
        for brace, number, table, column in re.findall("([{}])|" + entry, tree):
            depth += (brace == "{") - (brace == "}")
            if number and depth == 2:
                entries.append((number, value(w, f"SELECT {table}::regclass"), column))
        return entries
    same(ours, theirs, ask, ["seen", "odd", "grouped", "both_ids", "kept"])

    def origins(w, sql):
        found = re.findall(rb"[a-z]+\0(.{6}).{12}", dict(w.query(sql))[b"T"][2:], re.DOTALL)
        return [(value(w, f"SELECT {table}::regclass"), column) for table, column in (struct.unpack(">Ih", f) for f in found)]
    same(ours, theirs, origins, ["WITH w AS (SELECT s, id, id + 1 AS next FROM t) SELECT * FROM w, w AS again",
                                 "WITH w AS (DELETE FROM t WHERE false RETURNING s, -id AS minus), v AS (TABLE w) TABLE v",
                                 "WITH RECURSIVE r AS (SELECT id FROM t UNION SELECT id FROM r) TABLE r"])


# ---- xmin ----

def versions(w, table):
    return dict(w.rows(f"SELECT id, xmin FROM {table}"))


def returned_versions(ours, _):
    """What a write returns is what is read later, and every update gives a row a version that it has never had."""
    ours.rows("""
        CREATE TABLE plain (id int PRIMARY KEY, n int, s text);
        CREATE TABLE keyless (id int UNIQUE, n int, s text, twice int GENERATED ALWAYS AS (n * 2) STORED);
        CREATE INDEX ON keyless (length(s));
        CREATE TABLE hashed (id int PRIMARY KEY, n int, s text) WITH (sharding = 'hash', shards = 2); CREATE INDEX ON hashed (n);
        CREATE TABLE parted (id int PRIMARY KEY, n int, s text) PARTITION BY RANGE (id); CREATE TABLE high (s text, id int NOT NULL, n int);
        CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (5); ALTER TABLE parted ATTACH PARTITION high DEFAULT;
        CREATE TABLE fired (id int PRIMARY KEY, n int, s text);
        CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.s := upper(NEW.s); RETURN NEW; END';
        CREATE TRIGGER fill BEFORE INSERT OR UPDATE ON fired FOR EACH ROW EXECUTE FUNCTION fill();
        CREATE TABLE below (id int PRIMARY KEY, n int, s text); CREATE VIEW above AS SELECT *, xmin FROM below""")
    for table in ("plain", "keyless", "hashed", "parted", "fired", "above"):
        now = dict(ours.rows(f"INSERT INTO {table} (id, n, s) SELECT g, 0, 'a' FROM generate_series(1, 8) g RETURNING id, xmin"))
        expect(versions(ours, table) == now, f"{table} after INSERT")
        had = set(now.items())
        for write in ("UPDATE {} SET n = 1 WHERE id < 7", "UPDATE {} SET n = 0 WHERE id < 7", "UPDATE {} SET s = s WHERE id < 7",
                      "INSERT INTO {} (id, n) SELECT g, 0 FROM generate_series(1, 6) g ON CONFLICT (id) DO UPDATE SET n = 0"):
            for returning in ("", " RETURNING id, xmin", ""):
                returned = dict(ours.rows(write.format(table) + returning))
                before, now = now, versions(ours, table)
                changed = {key: version for key, version in now.items() if before[key] != version}
                expect(len(changed) == 6 and not had & set(changed.items()) and returned in ({}, changed), f"{table}: {write}{returning}")
                had |= set(changed.items())
        ours.rows(f"BEGIN; UPDATE {table} SET n = 5; ROLLBACK; SELECT FROM {table} FOR UPDATE")
        expect(versions(ours, table) == now == versions(ours, f"{table} WHERE n = 0 ORDER BY n"), f"{table} is stable")
        moved = ours.rows(f"UPDATE {table} SET id = 9, s = repeat('x', 300000) WHERE id = 1 AND xmin = '{now['1']}' RETURNING xmin")
        expect(moved == ours.rows(f"SELECT xmin FROM {table} WHERE id = 9") != [], f"{table}: a new key")
        ours.rows(f"UPDATE {table} SET n = n WHERE id = 9")
        expect(ours.rows(f"DELETE FROM {table} WHERE id = 9 AND xmin = '{moved[0][0]}' RETURNING id") == [], f"{table}: an old version")
        expect(ours.rows(f"DELETE FROM {table} WHERE xmin = '{now['2']}' RETURNING xmin") == [(now["2"],)], f"{table}: DELETE")

    now = versions(ours, "plain")
    ours.rows("ALTER TABLE plain ADD extra int DEFAULT 7; ALTER TABLE plain DROP s; CREATE INDEX ON plain (n)")
    joined = ours.rows("SELECT g, p.xmin, (SELECT p.xmin) FROM generate_series(2, 3) g (id), LATERAL (SELECT g.id) l (g) "
                       "LEFT JOIN plain p ON p.id = g LEFT JOIN hashed h USING (n) WHERE h.id IS NULL OR h.id = 3 ORDER BY 1")
    expect(versions(ours, "plain") == now and joined == [("2", None, None), ("3", now["3"], now["3"])], joined)
    ours.rows(f"MERGE INTO plain USING (VALUES (3), (4)) v (id) ON plain.id = v.id AND xmin = '{now['3']}' WHEN MATCHED THEN DELETE")
    expect(set(now) - set(versions(ours, "plain")) == {"3"}, "MERGE")
    merged = ours.rows("""MERGE INTO plain p USING (VALUES (4), (10)) v (id) ON p.id = v.id WHEN NOT MATCHED THEN INSERT VALUES (v.id)
                          WHEN NOT MATCHED BY SOURCE AND p.id = 5 THEN UPDATE SET n = p.n WHEN MATCHED THEN DELETE
                          RETURNING merge_action(), p.xmin""")
    after = versions(ours, "plain")
    expect(dict(merged) == {"DELETE": now["4"], "INSERT": after["10"], "UPDATE": after["5"]} and after["5"] != now["5"], merged)
    expect("xmin" in value(ours, "SELECT pg_get_viewdef('above')"), "the definition of a view")
    refuses(ours, "INSERT INTO plain VALUES (4) ON CONFLICT (id) DO UPDATE SET n = 1 WHERE plain.xmin = '5'", "0A000")
    refuses(ours, "INSERT INTO above VALUES (4) ON CONFLICT (id) DO UPDATE SET s = excluded.xmin::text", "0A000")
    refuses(ours, "UPDATE above SET xmin = '5'", "0A000")
    ours.rows("CREATE TABLE twin (id int PRIMARY KEY, n int); CREATE VIEW paired AS SELECT *, xmin AS version FROM twin")
    updatable = ours.rows("SELECT column_name FROM information_schema.columns WHERE table_name = 'paired' AND is_updatable = 'NO'")
    expect(updatable == [("version",)], updatable)
    refuses(ours, "CREATE POLICY p ON plain USING (xmin = '5')", "0A000")
    refuses(ours, "SELECT age(xmin) FROM plain", "0A000")
    ours.rows("CREATE ROLE partial; GRANT USAGE ON SCHEMA public TO partial; GRANT SELECT (id) ON plain TO partial; SET ROLE partial")
    refuses(ours, "SELECT id, xmin FROM plain", "42501")
    ours.rows("RESET ROLE")


def optimistic_locking(one, other):
    """Of two updates of the same version only one succeeds, also if the first leaves all values as they were."""
    one.rows("CREATE TABLE doc (id int PRIMARY KEY, n int); CREATE TABLE note (n int); INSERT INTO doc VALUES (1, 0)")
    for where in ("", " AND clock_timestamp() IS NOT NULL"):  # The shard tests the version, or the router does.
        version = value(one, "SELECT xmin FROM doc")
        update = f"UPDATE doc SET n = n WHERE id = 1 AND xmin = '{version}'{where} RETURNING xmin"
        one.rows("BEGIN ISOLATION LEVEL READ COMMITTED")
        first = one.rows(update)
        other.rows("BEGIN ISOLATION LEVEL READ COMMITTED")
        other.send((b"Q", update.encode() + b"\0"))
        while value(one, "SELECT count(*) FROM sherd_lock_waits") == "0":
            pass
        one.rows("COMMIT")
        expect((b"C", b"UPDATE 0\0") in other.until(b"Z"), "both updates succeeded")
        other.rows("COMMIT")
        expect(one.rows("SELECT xmin FROM doc") == first != [], "the first update is lost")
    one.rows("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT xmin FROM doc")
    other.rows("BEGIN; SELECT count(*) FROM note; UPDATE doc SET n = n; COMMIT")
    refuses(one, "INSERT INTO note VALUES (1); COMMIT", "40001")
    one.query("ROLLBACK")


def surprises_warn(one, _):
    one.rows("""CREATE COLLATION blind (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
                CREATE TABLE mixed (a text COLLATE blind, b text COLLATE "de-x-icu", c text COLLATE "sv-x-icu");
                CREATE TABLE holder (v mixed); CREATE EXTENSION IF NOT EXISTS citext; CREATE ROLE named;
                CREATE TYPE boss AS (u regrole); CREATE TABLE refers (u regrole, r regclass, n boss); CREATE PUBLICATION few""")
    for sql, text in (("CREATE VIEW wide AS SELECT *, xmin AS v FROM mixed", None), ("SELECT xmin FROM mixed", None),
                      ("SELECT (v).b LIKE 'x%', (v).b || (v).c FROM holder", None), ("SELECT hashtext(b) FROM mixed", None),
                      ("CREATE TABLE folded (v citext COLLATE blind, w text UNIQUE); CREATE INDEX ON folded (v)", None),
                      ("CREATE INDEX ON refers (u) WHERE r = 'mixed'::regclass", None),
                      ("ALTER PUBLICATION few SET (publish = 'insert')", None),
                      ("ALTER PUBLICATION few SET (publish = 'insert, delete')", b"has left out"),
                      ("CREATE TABLE lax (a int PRIMARY KEY REFERENCES lax); ALTER TABLE lax DISABLE TRIGGER ALL", None),
                      ("SELECT FROM pg_settings FOR UPDATE", None), ("SELECT FROM lax, pg_class FOR UPDATE OF lax", None)):
        said = [body for kind, body in one.query(sql) if kind in b"NE"]
        expect(bool(said) == bool(text) and all(b"WARNING" in body and text in body for body in said), f"{sql}: {said}")
    one.rows("CREATE TABLE firm (a int PRIMARY KEY); CREATE MATERIALIZED VIEW frozen AS TABLE firm")
    refuses(one, "COPY frozen FROM STDIN", "42809")
    for sql in "CREATE TABLE under_lax (a int REFERENCES lax)", "ALTER TABLE lax ADD b int REFERENCES firm":
        refuses(one, sql, "55000")
    one.rows("CREATE TABLE part (n int); CREATE TABLE whole (p part PRIMARY KEY); INSERT INTO holder VALUES ('(a,b,c)')")
    for sql in ("CREATE VIEW slim AS SELECT a, xmin AS v FROM mixed", "SELECT (v).a ~ 'x' FROM holder", "SELECT hashtext(a) FROM mixed",
                "SELECT (v).a LIKE 'x%' FROM holder", "TABLE pg_type FOR UPDATE", "SELECT FROM pg_tables FOR SHARE",
                "ALTER TABLE part ADD t text COLLATE blind", "CREATE TABLE keyed (v citext COLLATE blind PRIMARY KEY)",
                "CREATE UNIQUE INDEX ON folded (v)", "ALTER TABLE folded ADD UNIQUE (v) DEFERRABLE",
                "ALTER TABLE folded ALTER w TYPE citext COLLATE blind", "CREATE INDEX ON refers (u) WHERE n = '(named)'::boss"):
        refuses(one, sql, "0A000")
    refuses(one, "SELECT (v).b < (v).c FROM holder", "42P22")
    refuses(one, "CREATE DATABASE odd TEMPLATE template0 LOCALE 'English_Nowhere.1252'", "42809")
    one.rows("CREATE DOMAIN lower_case AS text CONSTRAINT low CHECK (VALUE ~ '(?i:a)'); CREATE TABLE words (w lower_case)")
    expect(b'constraint "low" of domain "lower_case"' in dict(one.query("INSERT INTO words VALUES ('a')"))[b"E"], "the context")
    one.rows("DROP DOMAIN lower_case CASCADE; CREATE TYPE gone AS (a int, b int); ALTER TYPE gone DROP ATTRIBUTE a")
    refuses(one, "DO $$DECLARE g gone := ROW(1); BEGIN DROP TYPE gone; RAISE NOTICE '%', g; END$$", "42704")
    expect(one.rows("SELECT ROW(1)::gone") == [("(1)",)], "the error stays with its statement")


def a_view_with_xmin_needs_all_columns(one, _):
    one.rows("""CREATE TABLE staff (id int PRIMARY KEY); INSERT INTO staff VALUES (1); CREATE VIEW listed AS SELECT *, xmin AS v FROM staff;
                CREATE VIEW on_top AS TABLE listed; TABLE on_top; ALTER TABLE staff ADD salary int""")
    for sql in "TABLE listed", "TABLE on_top", "UPDATE listed SET id = 2 RETURNING v":
        refuses(one, sql, "0A000")
    expect(("view listed",) in one.rows("SELECT object FROM sherd_refused_definitions()"), "it is not listed")
    one.rows("ALTER TABLE staff RENAME id TO number; SELECT pg_get_viewdef('listed'), pg_get_viewdef('on_top'); DROP VIEW listed CASCADE")


def main():
    with Cluster(1) as c, Postgres() as pg:
        def case(run, second_port):
            first, second = Wire(c.port, timeout=120), Wire(second_port, timeout=120)
            for w in (first, second) if second_port == pg.port else ():
                w.rows(SCHEMA)
            run(first, second)
            first.close()
            second.close()
        ports = {run: pg.port for run in (explain_structure, explain_text, parameters, error_fields, protocol, view_origins)}
        ports.update({run: c.port for run in (answers_wait_for_sync, returned_versions, optimistic_locking, surprises_warn,
                                              a_view_with_xmin_needs_all_columns)})
        chosen = [run for run in ports if run.__name__ in sys.argv or not sys.argv[1:]]
        return run_cases([(run.__name__, lambda run=run: case(run, ports[run])) for run in chosen])


if __name__ == "__main__":
    sys.exit(main())
