"""The generator of test_interruptions.py: requests that commit something, and the ways in which a client sends them."""
from dataclasses import dataclass, field

SCHEMA = """
CREATE TYPE mood AS ENUM ('plain', 'naïve', '€');
CREATE TABLE plain (id int PRIMARY KEY, v int, s text);
CREATE TABLE indexed (id int PRIMARY KEY, v int, s text); CREATE INDEX ON indexed (v);
CREATE TABLE hashed (id int PRIMARY KEY, v int, s text) WITH (sharding = 'hash', shards = 3);
CREATE TABLE parent (id int PRIMARY KEY, v int, s text);
CREATE TABLE child (id int PRIMARY KEY, v int REFERENCES parent ON DELETE CASCADE ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED, s text);
CREATE TABLE watched (id int PRIMARY KEY, v int, s text);
CREATE TABLE journal (id int, v int, s text);
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.s := NEW.s || '!'; RETURN NEW; END $$;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    INSERT INTO journal VALUES (coalesce(NEW.id, OLD.id), NEW.v, TG_NAME); RAISE NOTICE 'noted'; RETURN NULL; END $$;
CREATE TRIGGER mark BEFORE INSERT OR UPDATE ON watched FOR EACH ROW WHEN (NEW.v > 9) EXECUTE FUNCTION mark();
CREATE TRIGGER at_once AFTER INSERT OR UPDATE OR DELETE ON watched FOR EACH ROW EXECUTE FUNCTION note();
CREATE CONSTRAINT TRIGGER at_commit AFTER UPDATE OR DELETE ON watched INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();
CREATE FUNCTION run(code text, result text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN EXECUTE code; RETURN result; END $$;
CREATE PROCEDURE steps(first text, second text, commits bool, INOUT result text) LANGUAGE plpgsql AS $$ BEGIN
    EXECUTE first; IF commits THEN COMMIT; END IF; EXECUTE second; END $$"""

# The tables that a write to each table can change or lock, in the order in which they are filled.
REACHES = {"plain": ["plain"], "indexed": ["indexed"], "hashed": ["hashed"], "parent": ["parent", "child"], "child": ["parent", "child"],
           "watched": ["watched", "journal"]}
ROWS = "(1, 1, 'a'), (2, 2, 'b'), (3, 3, 'é'), (4, 4, '€')"
TEXTS = "'x'", "'y'", "chr(233)", "chr(8364)"  # LATIN1 has the third, and lacks the fourth.
RESULTS = "id", "*", "s", "id, v + 1", "ARRAY[s, s]", "to_jsonb(s)", "(id, s)", "v::numeric / 3", "(enum_range(NULL::mood))[id % 3 + 1]"
CATALOG = """SELECT relname, attname FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid
             WHERE relname IN ('made', 'plain', 'plain_made') AND attnum > 0 AND NOT attisdropped"""
SCHEMA_CHANGES = [("CREATE TABLE made (id int PRIMARY KEY)", "DROP TABLE made"), ("CREATE TABLE made AS TABLE plain", "DROP TABLE made"),
                  ("ALTER TABLE plain ADD made int", "ALTER TABLE plain DROP made"), ("CREATE VIEW made AS TABLE plain", "DROP VIEW made"),
                  ("CREATE INDEX plain_made ON plain (v)", "DROP INDEX plain_made"), ("TRUNCATE plain", None)]


def refill(tables):
    empty = [f"DELETE FROM {t}" for t in reversed(tables)]
    fill = [f"INSERT INTO {t} VALUES {ROWS}" for t in tables if t != "journal"]
    if "journal" in tables:
        return "; ".join(["SET LOCAL session_replication_role = replica", *empty, *fill])
    return "; ".join(empty + fill)


@dataclass
class Case:
    tables: list
    request: list = field(default_factory=list)  # The statements that are interrupted.
    before: list = field(default_factory=list)   # They open a block.
    after: list = field(default_factory=list)    # They follow a success.
    recovery: list = field(default_factory=list)  # They follow an error. ROLLBACK comes last in any case.
    kept: str = None       # A statement whose effects may outlast an error, because it is committed by itself.
    undo: str = None       # It takes a schema change back.
    data: bytes = None     # of COPY FROM
    stride: int = 1        # A statement with thousands of points is interrupted only at some of them.
    has_locks: bool = False
    has_varying_rows: bool = False
    notifies: bool = False
    way: str = "simple"
    is_forwarded: bool = False
    kind: str = "cancel"
    node: int = 1
    settings: dict = field(default_factory=dict)


def write(r, table, results=0.5):
    key, new, text = r.randint(1, 4), r.randint(5, 40), r.choice(TEXTS)
    value = r.choice([1, 2, 3, 4, 4, 99]) if table == "child" else r.randint(5, 20)  # A child of 99 fails at the commit.
    where = r.choice([f"id = {key}", f"id = {key}", f"v >= {key}"])
    sql = r.choice([
        f"INSERT INTO {table} VALUES ({new}, {value}, {text})",
        f"INSERT INTO {table} VALUES ({new}, {value}, {text}), ({new + 1}, 1, 'z')",
        f"INSERT INTO {table} SELECT id + {new}, v, s FROM {table}",
        f"INSERT INTO {table} VALUES ({key}, {value}, {text}), ({new}, 1, 'z') ON CONFLICT (id) DO UPDATE SET s = excluded.s || 'u'",
        f"UPDATE {table} SET s = s || {text} WHERE {where}",
        f"UPDATE {table} SET v = {value}, s = 'v' WHERE {where}",
        f"UPDATE {table} SET id = id + {new} WHERE {where}",
        f"DELETE FROM {table} WHERE {where}",
        f"MERGE INTO {table} USING (VALUES ({key}), ({new})) n (k) ON id = k WHEN MATCHED THEN UPDATE SET s = 'm' "
        f"WHEN NOT MATCHED THEN INSERT VALUES (k, {value}, {text})"])
    if r.random() >= results or sql.startswith("MERGE"):
        return sql
    if r.random() < 0.2:
        return f"WITH w AS ({sql} RETURNING *) SELECT {r.choice(RESULTS)} FROM w"
    return f"{sql} RETURNING {r.choice(RESULTS)}"


def quoted(sql):
    return f"$q${sql}$q$"


def with_extra(r, c, statements, is_block):
    """Adds something that the end of the transaction has to deliver or to release."""
    extra = r.choice([None, None, "NOTIFY news", "SELECT pg_advisory_xact_lock(7)",
                      f"LOCK {c.tables[0]} IN SHARE ROW EXCLUSIVE MODE" if is_block and r.random() < 0.3 else None])
    c.notifies, c.has_locks = extra == "NOTIFY news", extra not in (None, "NOTIFY news")
    return [extra, *statements] if extra else statements


def alone(r, c, table):
    c.request = [write(r, table, 0.7)]


def explained(r, c, table):
    c.request, c.has_varying_rows = [f"EXPLAIN ANALYZE {write(r, table)}"], True


def several(r, c, table):
    c.request = with_extra(r, c, [write(r, table), write(r, table)], False)


def whole_block(r, c, table):
    c.request = ["BEGIN", *with_extra(r, c, [write(r, table)], True), "COMMIT"]


def end_of_block(r, c, table):
    c.before = ["BEGIN", *with_extra(r, c, [write(r, table, 0)], True)]
    c.request = [r.choice(["COMMIT", "COMMIT AND CHAIN"])]
    if r.random() < 0.4:
        c.before.append(f"DECLARE held CURSOR WITH HOLD FOR TABLE {table}")
        c.after = ["MOVE ALL IN held", "CLOSE held"]


def savepoint(r, c, table):
    c.kept = f"INSERT INTO {table} VALUES (90, 1, 'kept')"
    c.before, c.request = ["BEGIN", c.kept, "SAVEPOINT here"], [write(r, table).replace("99", "1")]
    c.after, c.recovery = ["COMMIT"], ["ROLLBACK TO here", "COMMIT"]


def notification(r, c, table):
    c.notifies = True
    c.request = r.choice([["NOTIFY news"], ["BEGIN READ ONLY", "NOTIFY news", "COMMIT"],
                          [f"SELECT pg_notify('news', ''), {r.choice(TEXTS)}"],
                          [f"WITH w AS (DELETE FROM {table} WHERE id = 1) SELECT pg_notify('news', '')"]])


def function(r, c, table):
    c.request = [f"SELECT run({quoted(write(r, table, 0))}, {r.choice(TEXTS)})"]


def procedure(r, c, table):
    first, second, commits = f"INSERT INTO {table} VALUES (90, 1, 'first')", write(r, table, 0), r.random() < 0.5
    c.kept = first if commits else None
    c.request = [r.choice([f"CALL steps({quoted(first)}, {quoted(second)}, {commits}, {r.choice(TEXTS)})",
                           f"DO $$ BEGIN {first}; {'COMMIT;' if commits else ''} {second}; END $$"])]


def copy(r, c, table):
    if r.random() < 0.5:
        c.request, c.data = [f"COPY {table} FROM STDIN"], b"7\t1\tx\n8\t2\ty\n"
    else:
        c.request = [f"COPY (UPDATE {table} SET s = s || 'c' WHERE id <= {r.randint(1, 4)} RETURNING *) TO STDOUT"]


def large(r, c, table):
    """The result is more than the connection buffers, and more than a query keeps in memory."""
    if r.random() < 0.5:
        c.request = [f"UPDATE {table} SET s = s || 'l' RETURNING repeat(s, 100000)"]
        return
    c.stride = r.randint(20, 40)
    c.request = [f"SELECT CASE g WHEN 1 THEN run({quoted(write(r, table, 0))}, 'x') WHEN 300 THEN {r.choice(TEXTS)} "
                 "ELSE repeat('x', 5000) END FROM generate_series(1, 300) g"]


def schema_change(r, c, table):
    change, c.undo = r.choice(SCHEMA_CHANGES)
    c.tables, c.has_locks = ["plain"], True
    c.request = r.choice([[change], [change], ["INSERT INTO plain VALUES (9, 9, 'x')", change]])


SHAPES = {alone: 40, explained: 2, several: 10, whole_block: 6, end_of_block: 10, savepoint: 4, notification: 4, function: 6,
          procedure: 12, copy: 5, large: 1, schema_change: 2}
WAYS = {"simple": 8, "extended": 4, "binary": 2, "one row": 2, "row by row": 1, "prepared": 3, "grpc": 2, "grpc prepared": 1}


def generate(r):
    table = r.choice(["plain", *REACHES])
    c = Case(REACHES[table], node=r.randint(1, 3))
    shape = r.choices(list(SHAPES), list(SHAPES.values()))[0]
    shape(r, c, table)
    c.way = r.choice(["simple", "extended"]) if shape is copy else r.choices(list(WAYS), list(WAYS.values()))[0]
    if c.way == "grpc prepared" and len(c.request) > 1:
        c.way = "grpc"
    c.is_forwarded = shape in (alone, several, whole_block, function, procedure) and "row" not in c.way and r.random() < 0.3
    c.kind = r.choices(["cancel", "timeout", "memory", "terminate"], [4, 4, 2, 0 if c.after else 1])[0]
    timeout = "statement_timeout" if c.is_forwarded or r.random() < 0.7 else "transaction_timeout"
    c.settings = {timeout: "1h", "sherd.forward_calls": "always" if c.is_forwarded else "off",
                  "default_transaction_isolation": r.choice(["serializable", "serializable", "read committed"])}
    if c.is_forwarded and c.kind != "terminate" and r.random() < 0.5:
        c.kind = "forwarded_" + c.kind
    if r.random() < 0.3 and not c.way.startswith("grpc"):
        c.settings["client_encoding"] = r.choice(["LATIN1", "LATIN1", "WIN1252"])
    return c
