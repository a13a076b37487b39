#!/usr/bin/python3
"""What earlier releases stored opens whole and goes on, and what the previous one offered to programs is still there: the
folders of test/compat (its README tells what is in them)."""
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from unittest import mock

from google.protobuf import descriptor_pb2

import psycopg2

from cluster import Cluster, query
from interfaces.test_examples import compile_program
from postgres import programs
from server import await_that, expect, expect_text, run_cases
from upgrades import stored_roles
from upgrades.test_upgrade import NEWEST

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
COMPAT = os.path.join(ROOT, "test", "compat")
FIRST = "23d42a3"
RELEASES = [FIRST, "d8363f1", "85e77cb", "c6b0b39", "e0bc008", "87fa256", "532768d", "2b402de", "77299c8", "b0e992c4", "9e3f0c75",
            "01a3210f", "6297497b", "6e94d49f", "9f2fcff0", "3effddca", "37401b06", "6daffb0e", "f1991cd4a"]
PREVIOUS = RELEASES[-1]
ROLLING = RELEASES[-2:]  # The start migrates the others to the newest version.
SHOPS = RELEASES[4:]  # their tables are in the schema "shop"


def run(*command):
    r = subprocess.run(command, capture_output=True, text=True)
    expect(r.returncode == 0, f"{' '.join(command)}\n{r.stdout}{r.stderr}")
    return r.stdout


# ---- stored data ----

class Stored(Cluster):
    """A cluster that begins with a release's data."""

    def __init__(self, release, archive="three-nodes.tar.xz", nodes=3):
        super().__init__(nodes)
        with tarfile.open(os.path.join(COMPAT, release, archive)) as t:
            for m in t.getmembers():
                m.name = os.path.relpath(m.name, "three") if m.name.startswith(("three", "./three")) else m.name
                t.extract(m, self.dir)
        path = os.path.join(self.dir, "cluster")
        with open(path) as f:
            text = f.read()
        with open(path, "w") as f:  # the ports of its day may be in use
            f.write(re.sub(r"sql_port \d+", f"sql_port {self.port}", text))


def check(c, release, node):
    """check.sql at a node, as psql shows it."""
    r = subprocess.run(["psql", "-X", "-At", "-h", "127.0.0.1", "-p", str(c.sql_port(node)), "-U", "sherd", "sherd",
                        "-f", os.path.join(COMPAT, release, "check.sql")],
                       stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    have = re.sub(r"^psql:.*: ERROR", "ERROR", r.stdout, flags=re.M).splitlines()
    with open(os.path.join(COMPAT, release, "answers.txt")) as f:
        want = f.read().splitlines()
    for i, line in enumerate(want):
        expect(i < len(have) and have[i] == line, f"line {i + 1}: {have[i] if i < len(have) else 'nothing'}\nnot: {line}")
    expect(len(have) == len(want), f"there is more: {have[len(want):]}")


def old_roles_keep_their_rights(c):
    conn = c.connect_retry(3)
    query(conn, "SET SESSION AUTHORIZATION reader; DELETE FROM later WHERE id = 1; RESET SESSION AUTHORIZATION")
    query(conn, "ALTER ROLE reader NOSUPERUSER")
    expect(query(conn, "SELECT has_table_privilege('reader', 'later', 'DELETE')") == [(False,)], "it cannot be limited")


def nothing_is_damaged(conn):
    def whole_check():  # After an upgrade, some indexes are rebuilt in the background, and a check that meets this leaves their table out.
        rows = query(conn, "SELECT * FROM sherd_check()")
        return None if rows and all(row[2] == "outdated index" or "after the check had begun" in str(row[4]) for row in rows) else [rows]
    findings, = await_that(whole_check, "the indexes are rebuilt, and a check covers all tables", 120)
    expect(not findings, f"sherd_check() finds {findings[:3]}")


def old_index_covers_after_reindex(conn):
    query(conn, "UPDATE shop.people SET paid = paid + 1 WHERE id < 10")
    query(conn, "REINDEX INDEX CONCURRENTLY shop.people_high")
    nothing_is_damaged(conn)


def old_backup_is_restored(c, release):
    conn, url = c.connect_retry(1), f"file://{c.dir}/backup"
    try:
        query(conn, "VERIFY ARCHIVE %s", (url,))
        expect(release != "f1991cd4a", "VERIFY passes an index that cannot be restored")
    except psycopg2.errors.ObjectNotInPrerequisiteState as e:
        expect('index "tags_regexp_replace_idx"' in str(e), str(e))
    query(conn, "RESTORE DATABASE sherd AS again FROM %s", (url,))
    again = c.connect_retry(2, database="again")
    tables = ["types", "hashed", "lines", "more", "parted", "totals"]
    if release in SHOPS:
        tables = ["shop." + t for t in ("people", "orders", "stays", "animals", "over_former", "spent", "moods", "rest")]
        log = "SELECT count(*) FROM shop.log"
        expect((query(again, log), query(conn, log)) == ([(60,)], [(61,)]), "the row written after the backup")
    for table in tables:
        rows = f"SELECT x::text FROM {table} x ORDER BY 1"
        expect(query(again, rows) == query(conn, rows), f"other rows in {table}")
    owners = "SELECT oid::regclass::text, relowner FROM pg_class WHERE relkind IN ('r', 'v', 'S') AND relowner >= 16384 ORDER BY 1"
    expect(query(again, owners) == query(conn, owners), "other owners")
    nothing_is_damaged(again)
    query(conn, "BACKUP TABLE later TO %s", (f"{url}-new",))  # It meets every key that the release has left in the metadata.


REFUSED_AT_F199 = {
    "setting sherd.domain_arrays": "ALTER ROLE warden RESET sherd.domain_arrays;",
    "setting sherd.strict_sql": "ALTER ROLE warden RESET sherd.strict_sql;",
    **{f"database {database}, {name}": remedy for database in ("leaf", "sherd") for name, remedy in (
        ("index yard.tags_regexp_replace_idx", "DROP INDEX yard.tags_regexp_replace_idx;"),
        ("view yard.sorted", "CREATE OR REPLACE VIEW yard.sorted AS ...;"))},
}
# The patterns are not compiled while the table is empty.
OTHER_REFUSED = """CREATE SCHEMA odd; CREATE DOMAIN odd.word AS text CONSTRAINT low CHECK (VALUE ~ '(?i:a)');
    CREATE TABLE odd.t (id int PRIMARY KEY, v text, w text DEFAULT substring(current_user::text, '(?i:a)'));
    INSERT INTO odd.t VALUES (1, 'a', 'a'); ALTER TABLE odd.t ADD CONSTRAINT k CHECK (v ~ '(?i:a)') NOT VALID;
    CREATE POLICY p ON odd.t USING (EXISTS (SELECT FROM regexp_matches(v, '(?i:a)')));
    CREATE VIEW odd.literal AS SELECT regexp_like(v, '(?i:a)', 'q') FROM odd.t"""
OTHER_REMEDIES = {
    "ALTER DOMAIN odd.word DROP CONSTRAINT low;", "ALTER TABLE odd.t ALTER COLUMN w SET DEFAULT ...;",
    "ALTER TABLE odd.t DROP CONSTRAINT k;", "ALTER POLICY p ON odd.t USING (...);",
}


def expect_write_names(conn, sql, name):
    try:
        query(conn, sql)
        expect(False, f"{sql} succeeded")
    except psycopg2.errors.InvalidRegularExpression as e:
        expect(e.diag.context == name, f"{sql}: {e}")


def refused_definitions_are_mended(c):
    def listed():
        return dict(re.findall(r"^(.*?): .*\n  remedy: (.*)", c.cli("upgrade", "status", "-p", str(c.sql_port(2) + 1)).stdout, re.M))
    expect(listed() == REFUSED_AT_F199, str(listed()))
    conn, remedies = c.connect(2), "SELECT remedy FROM sherd_refused_definitions()"
    for sql in "INSERT INTO yard.tags VALUES (3, 'third')", "DELETE FROM yard.tags":
        expect_write_names(conn, sql, 'index "tags_regexp_replace_idx" of table "tags"')
    found = query(conn, "SELECT DISTINCT object_name, problem FROM sherd_check('yard.tags')")
    expect(found == [("tags_regexp_replace_idx", "index expression fails")], str(found))
    for role, count in ("clerk", 0), ("warden", 2):
        expect(len(query(conn, f"SET ROLE {role}; {remedies}")) == count, f"what {role} sees")
        query(conn, "RESET ROLE")
    for name, remedy in REFUSED_AT_F199.items():
        query(c.connect(2, database="leaf") if "leaf" in name else conn, remedy.replace("...", "SELECT doc FROM yard.tags"))
    expect(not listed(), "the remedies leave something")

    query(conn, OTHER_REFUSED)
    found = {remedy for remedy, in query(conn, remedies)}
    expect(found == OTHER_REMEDIES, str(found))
    for sql in "INSERT INTO odd.t VALUES (2, 'a', 'a')", "UPDATE odd.t SET v = 'b'":
        expect_write_names(conn, sql, 'constraint "k" of table "t"')
    query(conn, "DROP SCHEMA odd CASCADE")

    query(conn, """BEGIN; CREATE EXTENSION IF NOT EXISTS postgis;
        CREATE TABLE areas (g geometry, area float8 GENERATED ALWAYS AS (ST_Area(ST_Buffer(g, 2))) STORED UNIQUE)""")
    found = query(conn, "SELECT * FROM sherd_refused_definitions()")
    expect(len(found) == 1 and all(part in str(found) for part in ('column "area"', "GEOS", "sherd upgrade finish")), str(found))
    query(conn, "ROLLBACK")


def stored(release):
    def case():
        data = Stored(release)
        keys = os.path.join(data.dir, "storage.keys")
        with mock.patch.dict(os.environ, {"SHERDD_STORAGE_KEY_FILE": keys} if os.path.exists(keys) else {}), data as c:
            check(c, release, 1)
            if release == "f1991cd4a":
                refused_definitions_are_mended(c)
            nothing_is_damaged(c.connect_retry(1))
            conn = c.connect(2)
            query(conn, "CREATE TABLE later (id int PRIMARY KEY, v text)")
            query(conn, "INSERT INTO later SELECT i, 'v' || i FROM generate_series(1, 1000) i")
            role = "clerk" if release in SHOPS else "reader"
            query(conn, f"GRANT SELECT ON later TO {role}")
            version = NEWEST - (release in ROLLING)
            expect_text(c.cli("upgrade", "status", "-p", str(c.port + 1)).stdout, f"is at version {version}")
            c.cli("upgrade", "finish", "-p", str(c.sql_port(3) + 1))
            for n in (1, 2, 3):
                c.kill(n)
            for n in (1, 2, 3):
                c.start(n)
            check(c, release, 2)
            nothing_is_damaged(c.connect_retry(2))
            expect(query(c.connect_retry(3), "SELECT count(*), max(v) FROM later") == [(1000, "v999")], "its own rows")
            stored_roles.expect_ids(c.connect_retry(1), c.connect_retry(2))
            if release == FIRST:
                old_roles_keep_their_rights(c)
            else:
                old_backup_is_restored(c, release)
            if release == "6e94d49f":
                old_index_covers_after_reindex(c.connect_retry(1))
    return case


def encrypted_data():
    stored = Stored("01a3210f", "encrypted-node.tar.xz", nodes=1)
    with mock.patch.dict(os.environ, SHERDD_STORAGE_KEY_FILE=f"{stored.dir}/keys"), stored as c:
        conn = c.connect_retry(1)
        expect(query(conn, "SELECT count(*) FROM secrets WHERE v = 'secret ' || id") == [(1001,)], "the rows of tables and log")
        nothing_is_damaged(conn)


def covering_indexes():
    release = "covering-0.10.0"
    with Stored(release, "one-node.tar.xz", nodes=1) as c:
        conn = c.connect_retry(1)
        check(c, release, 1)
        nothing_is_damaged(conn)
        query(conn, "DROP TABLE item")
        query(conn, "RESTORE TABLE sherd.public.item FROM %s", (f"file://{c.dir}/backup",))
        check(c, release, 1)


def one_node(release):
    with Stored(release, "one-node.tar.xz", nodes=1) as c:
        c.connect_retry(1)
        check(c, release, 1)


def archives():
    release = "archives-0.11.0"
    with Stored(release, "one-node.tar.xz", nodes=1) as c:
        conn = c.connect_retry(1)
        check(c, release, 1)
        query(conn, "DROP DATABASE restored")
        query(conn, "RESTORE DATABASE wide AS restored FROM %s", (f"file://{c.dir}/backup",))
        check(c, release, 1)
        nothing_is_damaged(c.connect_retry(1, database="restored"))


def extensions():
    release = "extensions-0.11.0"
    with Stored(release, "one-node.tar.xz", nodes=1) as c:
        conn = c.connect_retry(1)
        check(c, release, 1)
        query(conn, "DROP DATABASE shop WITH (FORCE)")
        query(conn, "SELECT sherd_remove_extension('tally')")
        query(conn, "RESTORE DATABASE shop FROM %s", (f"file://{c.dir}/backup",))
        check(c, release, 1)
        nothing_is_damaged(c.connect_retry(1, database="shop"))


def repairs():
    """Its hole stays, and its mirror replaces the Raft log."""
    c = Stored("repairs", "one-node.tar.xz", nodes=1)
    shutil.rmtree(f"{c.dir}/node1/data/raft")
    with c:
        c.connect_retry(1)
        check(c, "repairs", 1)


def finds_all_rows(conn, ids):
    """By each index of the table place, and without any."""
    for index, document in ("by_name", "to_tsvector('english', name)"), ("by_words", "words"), ("by_kept", "kept"):
        sql = f"SELECT id FROM place WHERE {document} @@ to_tsquery('english', 'École')"
        query(conn, "SET enable_seqscan = off")
        expect(index in str(query(conn, f"EXPLAIN {sql}")), f"{index} is not used")
        for text in sql, f"{sql} IS TRUE":
            found = sorted(key for key, in query(conn, text))
            expect(found == ids, f"{text}: {found}")
    nothing_is_damaged(conn)


def slots_and_text_search():
    """The slots send what 0.9.1 has sent, with the same LSNs. Its database with the locale C goes on folding all letters."""
    release, fold = "consumers-0.9.1", "SELECT to_tsvector('simple', 'É')::text"
    rename = "INSERT INTO parcel VALUES (%s, %s); ALTER TYPE state RENAME VALUE %s TO %s"
    with Stored(release, "one-node.tar.xz", nodes=1) as c:
        conn, places, url = c.connect_retry(1), c.connect_retry(1, database="places"), f"file://{c.dir}/backup"
        check(c, release, 1)
        finds_all_rows(places, [1, 2])
        query(conn, "CREATE DATABASE early TEMPLATE places SCHEMA_ONLY true")
        query(c.connect(1, database="early"), "DROP TABLE place")
        query(conn, rename, (4, "shipped", "shipped", "gone"))
        last = query(conn, "SELECT data FROM pg_logical_slot_get_changes('test_decoding', NULL, NULL)")[-2][0]
        expect("id[integer]:4 s[state]:'shipped'" in last, last)

        query(places, "INSERT INTO place VALUES (4, 'ÉCOLE'); DELETE FROM place WHERE id = 1")
        finds_all_rows(places, [2, 4])
        query(places, "REINDEX TABLE place")
        finds_all_rows(places, [2, 4])
        places.close()
        for sql in "CREATE DATABASE copied TEMPLATE places", f"RESTORE DATABASE places AS restored FROM '{url}'":
            query(conn, sql)
        finds_all_rows(c.connect(1, database="copied"), [2, 4])
        finds_all_rows(c.connect(1, database="restored"), [1, 2])

        query(conn, "CREATE DATABASE later LOCALE 'C' TEMPLATE template0")
        early, later = c.connect(1, database="early"), c.connect(1, database="later")
        expect(query(early, fold) + query(later, fold) == [("'é':1",), ("'É':1",)], "the rules of the two new databases")
        for db, columns in (early, 0), (later, 2):
            query(db, f"RESTORE TABLE places.public.place FROM '{url}'")
            expect("".join(db.notices).count("lexemes of another locale") == columns, str(db.notices))
        finds_all_rows(early, [1, 2])
        damaged = query(later, "SELECT * FROM sherd_check()")
        expect({row[1] for row in damaged} == {"words"}, f"only the generated column is out of date, and no index: {damaged}")
        query(later, "UPDATE place SET words = DEFAULT, name = name")
        finds_all_rows(later, [1])
        for database, warns in ("places", True), ("later", False):
            dump = subprocess.run([f"{programs(15)}/pg_dump", "-s", f"postgresql://sherd@127.0.0.1:{c.port}/{database}"],
                                  capture_output=True, text=True, check=True)
            expect(('column "kept" of table "place"' in dump.stderr) == warns, f"pg_dump of {database} says {dump.stderr!r}")


# ---- the SDK's header ----

def strip_comments(text):
    return re.sub(r"/\*.*?\*/", " ", text, flags=re.S)


def header_facts(text):
    """C expressions whose values are part of the contract: constants, places and sizes of fields."""
    facts = re.findall(r"^#define (SHERD_\w+_(?:MAX|PORT)) ", text, re.M)
    for body in re.findall(r"enum \w+ \{(.*?)\}", text, re.S):
        facts += re.findall(r"(SHERD_\w+)", body)
    for name, body in re.findall(r"^struct (\w+) \{(.*?)^\};", text, re.S | re.M):
        for field in body.split(";")[:-1]:
            if ":" in field:  # an unnamed bit-field, which reserves padding
                continue
            pointer = re.search(r"\(\*(\w+)\)", field)
            word = pointer.group(1) if pointer else re.findall(r"\w+", field)[-1]
            facts += [f"offsetof(struct {name}, {word})", f"sizeof(((struct {name} *)0)->{word})"]
    return facts


def header():
    old, new = os.path.join(COMPAT, PREVIOUS), os.path.join(ROOT, "client", "include")
    with open(os.path.join(old, "sherd.h")) as f:
        text = strip_comments(f.read())
    functions = re.findall(r"^SHERD_API [^;]+;", text, re.S | re.M)
    facts = header_facts(text)
    expect(len(functions) > 30 and len(facts) > 50, f"{len(functions)} functions, {len(facts)} facts: misread")
    with tempfile.TemporaryDirectory() as d:
        with open(f"{d}/facts.c", "w") as f:
            f.write('#include "sherd.h"\n#include <stdio.h>\nint main(void) {\n')
            f.writelines(f'printf("%s = %lld\\n", "{x}", (long long)({x}));\n' for x in facts)
            f.write("return 0; }\n")
        answers = []
        for where in (old, new):
            run("cc", "-I", where, "-o", f"{d}/facts", f"{d}/facts.c")
            answers.append(run(f"{d}/facts").splitlines())
        changed = [f"{a}, now {b}" for a, b in zip(*answers) if a != b]
        expect(not changed, "\n".join(changed))
        with open(f"{d}/functions.c", "w") as f:  # declared twice: another type is an error
            f.write('#include "sherd.h"\n' + "\n".join(functions) + "\n")
        run("cc", "-Werror", "-I", new, "-c", "-o", f"{d}/functions.o", f"{d}/functions.c")
    return f"{len(functions)} functions, {len(facts)} constants and fields"


def old_program():
    """The program also refers to each function of its header, so it links only if the library exports them all."""
    with open(os.path.join(COMPAT, PREVIOUS, "sherd.h")) as f:
        functions = re.findall(r"^SHERD_API [^(]*\b(sherd_\w+)\(", f.read(), re.M)
    with Cluster(1) as c, tempfile.TemporaryDirectory() as d:
        command = compile_program(d, f"{COMPAT}/program.c", f"-I{COMPAT}/{PREVIOUS}",
                                  *(f"-Wl,--require-defined={name}" for name in functions))
        expect("[libsherd.so.0]" in run("readelf", "-d", command[-1]), "the library has another name")
        run(*command, f"127.0.0.1:{c.port + 1}")


# ---- the .proto files ----

def descriptors(folder, *files):
    with tempfile.NamedTemporaryFile() as out:
        run("protoc", f"--proto_path={folder}", f"--descriptor_set_out={out.name}", *files)
        s = descriptor_pb2.FileDescriptorSet()
        s.ParseFromString(out.read())
    facts = {}
    for f in s.file:
        for m in f.message_type:
            for x in m.field:
                facts[f"{m.name} field {x.number}"] = (x.name, x.type, x.label, x.type_name)
        for e in f.enum_type:
            facts.update({f"{e.name} value {v.number}": v.name for v in e.value})
        for service in f.service:
            for m in service.method:
                facts[f"{service.name}.{m.name}"] = (m.input_type, m.output_type, m.client_streaming, m.server_streaming)
    return facts


def contract():
    with tempfile.TemporaryDirectory() as d:
        files = ("sherd/v1/common.proto", "sherd/v1/sql.proto")
        os.makedirs(f"{d}/sherd/v1")
        for f in files:
            os.symlink(os.path.join(COMPAT, PREVIOUS, os.path.basename(f)), f"{d}/{f}")
        old = descriptors(d, *files)
    new = descriptors(os.path.join(ROOT, "api", "proto"), *files)
    expect(len(old) > 50, f"only {len(old)} facts: misread")
    lost = [f"{k}: {v}, now {new.get(k)}" for k, v in old.items() if new.get(k) != v]
    expect(not lost, "\n".join(lost))
    return f"{len(old)} fields, values and methods"


if __name__ == "__main__":
    wanted = sys.argv[1] if len(sys.argv) > 1 else ""
    cases = [(f"the data of {r}", stored(r)) for r in RELEASES]
    cases.append((f"the header of {PREVIOUS}", header))
    cases.append((f"the gRPC contract of {PREVIOUS}", contract))
    cases.append((f"a program compiled against the header of {PREVIOUS}", old_program))
    cases.append(("the encrypted data of 01a3210f", encrypted_data))
    cases.append(("the slots and the text search of 0.9.1", slots_and_text_search))
    cases.append(("the covering indexes of 0.10.0", covering_indexes))
    cases.append(("the branches of 0.10.0", lambda: one_node("branches-0.10.0")))
    cases.append(("the internal calls of 1.0.0-rc.1", lambda: one_node("internal-calls-1.0.0-rc.1")))
    cases.append(("the archive and the large catalog change of 0.11.0", archives))
    cases.append(("the added extensions of 0.11.0", extensions))
    cases.append(("the mirror and the hole of format 14", repairs))
    sys.exit(run_cases([c for c in cases if wanted in c[0]]))
