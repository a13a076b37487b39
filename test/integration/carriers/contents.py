"""What a database is filled with, and what can be seen of it afterwards."""
import contextlib
import dataclasses
import difflib
import pathlib
import re
import subprocess

import psycopg2

from cluster import query
from postgres import PG
from server import expect
from site_commands import Site

ROLES = """CREATE ROLE keeper LOGIN CREATEDB CREATEROLE REPLICATION PASSWORD 'secret' VALID UNTIL '2999-01-01' CONNECTION LIMIT 9;
    CREATE ROLE guest; CREATE ROLE auditor NOINHERIT BYPASSRLS; GRANT guest TO keeper WITH ADMIN OPTION;
    GRANT guest TO auditor WITH INHERIT TRUE, SET FALSE GRANTED BY keeper;
    ALTER ROLE keeper SET lock_timeout = '1h'; COMMENT ON ROLE guest IS 'role'"""


@dataclasses.dataclass
class Feature:
    """README.md describes the three lists of statements."""
    name: str
    create: list
    proof: list = ()
    change: list = ()
    is_portable: bool = False  # PostgreSQL has it too, and `sherd migrate` carries it.
    is_random: bool = False  # Its statements may be refused.
    unchecked: list = ()  # These constraints call functions that are not inlined, so sherd_check() skips them with a warning.


def read_feature(path):
    parts = re.split(r"^-- (proof|change)\n", text := path.read_text(), flags=re.M)
    sections = zip(["create", *parts[1::2]], parts[::2], strict=True)
    return Feature(path.stem, is_portable="-- no migration" not in text,
                   **{name: re.findall(r"^\w.*(?:\n .*)*", body, re.M) for name, body in sections})


FEATURES = [read_feature(p) for p in sorted(pathlib.Path(__file__).with_name("features").glob("*.sql"))]


def is_refusal(error):
    return error.pgcode and not error.pgcode.startswith("XX")


def tool(name, port, *args, stdin=None):
    done = subprocess.run([f"{PG}/{name}", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", *args], input=stdin, capture_output=True,
                          text=True, timeout=600, check=False)
    expect(done.returncode == 0 and "ERROR" not in done.stderr, f"{name}: {done.stderr[:3000]}")
    return done.stdout


@dataclasses.dataclass
class Database:
    site: Site
    name: str
    features: list
    session: object = None  # It stays open, with its temporary objects.

    def connect(self):
        return contextlib.closing(self.site.nodes.connect(self.name))

    def sql(self, text):
        return self.site.sql(text, database=self.name)

    def psql(self, script):
        tool("psql", self.site.ports[0], "-Xq", self.name, stdin=script)

    def dump(self, *options):
        return tool("pg_dump", self.site.ports[0], *options, self.name)

    def run(self, section):
        self.session = self.session or self.site.nodes.connect(self.name)
        for feature in self.features:
            for sql in getattr(feature, section):
                try:
                    query(self.session, sql.replace(":database", self.name).replace(":port", str(self.site.ports[0])))
                except psycopg2.Error as e:
                    expect(feature.is_random and is_refusal(e), f"{feature.name}: {sql}\n{e}")
        return self


def acl(column, kind, owner):
    """The order of a list of privileges has no meaning."""
    return f"ARRAY(SELECT unnest(coalesce({column}, acldefault('{kind}', {owner})))::text ORDER BY 1)"


# These do not rely on pg_dump, so that they show what a dump omits.
QUERIES = {
    "privileges": f"""SELECT oid::regclass::text, {acl('relacl', 'r', 'relowner')} FROM pg_class WHERE relacl <> acldefault('r', relowner)
        UNION ALL SELECT attrelid::regclass || '.' || attname, {acl('attacl', 'c', 10)} FROM pg_attribute WHERE attacl <> '{{}}'
        UNION ALL SELECT proname, {acl('proacl', 'f', 'proowner')} FROM pg_proc WHERE proacl <> acldefault('f', proowner)
        UNION ALL SELECT lanname, {acl('lanacl', 'l', 'lanowner')} FROM pg_language
        UNION ALL SELECT nspname, {acl('nspacl', 'n', 'nspowner')} FROM pg_namespace WHERE nspname !~ '^pg_t'""",
    "comment": "SELECT description, classoid::regclass FROM pg_description",
    "temporary": "SELECT relname FROM pg_class WHERE relpersistence = 't'",
    "pin": "SELECT query, outline, problem FROM sherd_pinned_plans",
    "subscription": "SELECT subname, subenabled FROM pg_subscription JOIN pg_database d ON d.oid = subdbid "
                    "WHERE datname = current_database()",
    "slot": "SELECT plugin FROM pg_replication_slots WHERE database = current_database()",
    "locale": "SELECT datcollate, datctype, daticulocale FROM pg_database WHERE datname = current_database()",
    "database": "SELECT datconnlimit, datistemplate, shobj_description(oid, 'pg_database') FROM pg_database "
                "WHERE datname = current_database()",
    "database access": f"""SELECT 'grants', {acl('datacl', 'd', 'datdba')}::text FROM pg_database WHERE datname = current_database()
        UNION ALL SELECT setrole::regrole::text, unnest(setconfig) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
        WHERE datname = current_database()""",
    "role setting": "SELECT setrole::regrole, setconfig FROM pg_db_role_setting WHERE setrole <> 0 AND setdatabase = 0",
    "role": """SELECT to_jsonb(r) - 'oid', shobj_description(oid, 'pg_authid'),
        ARRAY(SELECT roleid::regrole || ' ' || admin_option FROM pg_auth_members WHERE member = r.oid ORDER BY 1)
        FROM pg_authid r WHERE rolname IN ('keeper', 'guest', 'auditor')""",
}


def rows(conn):
    """A partition's rows are read through its root, and sherd_check() verifies that they are in the right one."""
    lines = []
    for name, in query(conn, """SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p', 'm', 'v') AND relispopulated
            AND NOT relispartition AND oid >= 16384 AND relnamespace::regnamespace::text !~ '^(pg_|information_schema)'
            AND relname NOT IN ('tap_funky', 'pg_all_foreign_keys')"""):  # These views of pgTAP show OIDs.
        only = " WHERE srid = 4326 OR srid > 990000" * (name == "spatial_ref_sys")
        found = query(conn, f"SELECT replace(ROW(r.*)::text, '(' || current_database() || ',', '(') FROM {name} r{only}")
        lines += [f"rows: {name}", *(f"rows: {name} {row}" for row, in found)]
    return sorted(lines)


def prove(conn, sql):
    try:
        return sorted(map(str, query(conn, f"BEGIN; {sql}") or []))
    except psycopg2.Error as e:
        return f"error {e.pgcode}"
    finally:
        query(conn, "ROLLBACK")


def look(db, is_original=False):
    """Everything that can be seen of the database, as sorted lines. Each begins with its aspect."""
    dump = re.sub(r"^(--.*|\\(un)?restrict .*)\n", "", db.dump("--schema-only", "--no-subscriptions"), flags=re.M)
    lines = [f"dump: {' '.join(statement.split())}" for statement in dump.split(";\n")]
    with db.connect() as conn:
        query(conn, "SET TimeZone = 'UTC'")
        expected = tuple(f'WARNING:  skipping constraint "{name}"' for feature in db.features for name in feature.unchecked)
        findings = query(conn, "SELECT * FROM sherd_check()")
        findings += [x for x in conn.notices if x.startswith("WARNING") and not x.startswith(expected)]
        expect(not findings, f"sherd_check() in {db.name}: {findings}")
        lines += rows(conn)
        lines += [f"{aspect}: {row}" for aspect, sql in QUERIES.items() for row in query(conn, sql)]
        for feature in db.features:
            for sql in feature.proof:
                result, state = prove(conn, sql), re.search(r"-- (\w{5})$", sql)
                is_right = result == f"error {state[1]}" if state else result and isinstance(result, list)
                expect(is_right or feature.is_random or not is_original, f"{feature.name}: {sql} gives {result}")
                lines.append(f"proof of {feature.name}: {sql} gives {result}")
    return sorted(lines)


def expect_same(before, after, what, intended=()):
    changes = [x for x in difflib.unified_diff(before, after, n=0) if re.match(r"[-+]\w", x)]
    changes = [x[:400] for x in changes if not any(re.match(pattern, x) for pattern in intended)]
    expect(not changes, "\n    ".join([f"{what}:", *changes[:30]]))
