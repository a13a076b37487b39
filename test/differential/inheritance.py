#!/usr/bin/python3
"""Random schema changes and writes on trees of inheritance and of partitions, beside PostgreSQL 18. README.md lists the checks."""
import argparse
import collections
import difflib
import os
import random
import re
import subprocess
import sys
from collections.abc import Iterator

import psycopg2
from psycopg2.extensions import cursor

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from cluster import Cluster  # noqa: E402
from postgres import Postgres, programs, report_difference  # noqa: E402
from table_clauses import SETUP, Clauses  # noqa: E402

TABLES = ("t0", "t1", "t2", "t3")
PARENT = {"t1": "t0", "t2": "t0", "t3": "t1"}
BOUND = {"t1": "FROM (0) TO (10)", "t2": "FROM (10) TO (20)", "t3": "FROM (0) TO (5)"}
KEYS = {"t0": (1, 2, 3, 11, 12), "t1": (1, 2, 3, 4), "t2": (11, 12, 13), "t3": (1, 2, 3, 4)}
EMPTY = "DROP SCHEMA IF EXISTS tree CASCADE"
START = f"{EMPTY}; CREATE SCHEMA tree; CREATE TABLE ref (id int PRIMARY KEY); INSERT INTO ref VALUES (1), (2), (3), (4)"
CONSTRAINTS = """SELECT conrelid::regclass::text, conname::text, pg_get_constraintdef(oid), contype = 'n', coninhcount
    FROM pg_constraint WHERE connamespace = 'tree'::regnamespace"""
NOT_NULL = """SELECT conrelid::regclass::text, attname::text, convalidated, connoinherit, coninhcount FROM pg_constraint
    JOIN pg_attribute ON attrelid = conrelid AND attnum = conkey[1] WHERE contype = 'n' AND connamespace = 'tree'::regnamespace"""
LINKS = """SELECT inhparent::regclass::text, relname::text FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
    WHERE relnamespace = 'tree'::regnamespace AND relkind IN ('r', 'p')"""
# After ADD COLUMN ... NOT NULL NO INHERIT, PostgreSQL's children refuse NULL although they have no constraint.
STRAY_NOT_NULL = """SELECT 1 FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
    WHERE relnamespace = 'tree'::regnamespace AND relkind = 'r' AND attnum > 0 AND attnotnull
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = attrelid AND contype = 'n' AND conkey[1] = attnum)"""
DEFINITIONS = """SELECT concat_ws(' ', conrelid::regclass, conname, pg_get_constraintdef(oid), convalidated, conenforced,
        conislocal, coninhcount) FROM pg_constraint WHERE connamespace = 'tree'::regnamespace
    UNION ALL SELECT concat_ws(' ', attrelid::regclass, attname, atttypid::regtype, attnotnull, attgenerated, attidentity, attislocal,
        attinhcount, pg_get_expr(adbin, adrelid))
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE relnamespace = 'tree'::regnamespace AND relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped"""
# When a partitioned table is attached, PostgreSQL does not give the new parent's identity to the partitions of that table.
STRAY_IDENTITY = """SELECT 1 FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid JOIN pg_attribute a ON a.attrelid = inhrelid
    JOIN pg_attribute p ON p.attrelid = inhparent AND p.attname = a.attname WHERE relispartition AND a.attidentity <> p.attidentity"""
# PostgreSQL can leave a child's NOT NULL unvalidated below a valid one. After DROP COLUMN, it can count a parent that has no constraint.
STRAY_CONSTRAINT = """SELECT 1 FROM pg_constraint c, LATERAL (
        SELECT count(*) AS n, bool_or(p.convalidated) AS is_valid FROM pg_inherits JOIN pg_constraint p ON p.conrelid = inhparent
        WHERE inhrelid = c.conrelid AND p.contype = c.contype AND NOT p.connoinherit AND CASE c.contype WHEN 'c' THEN p.conname = c.conname
            ELSE replace(pg_get_constraintdef(p.oid), ' NOT VALID', '') = replace(pg_get_constraintdef(c.oid), ' NOT VALID', '')
        END) above
    WHERE connamespace = 'tree'::regnamespace AND contype IN ('c', 'n')
    AND (coninhcount > n OR contype = 'n' AND is_valid AND NOT convalidated)"""
SKIP_VALUES = "SELECT setval(oid, %s) FROM pg_class WHERE relnamespace = 'tree'::regnamespace AND relkind = 'S'"
# PostgreSQL checks a unique key after each row, so whether an UPDATE violates one depends on the order of the rows.
VIOLATIONS = ("23502", "23503", "23514")


class Maker:
    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.is_partitioned = self.rng.random() < 0.45

    def pick(self, *choices: str) -> str:
        return self.rng.choice(choices)

    def maybe(self, text: str, chance: float = 0.3) -> str:
        return text if self.rng.random() < chance else ""

    def column(self) -> str:
        return self.pick(*"aaabbbcvk")

    def name(self) -> str:
        return self.pick("n1", "n2", "n3")

    def value(self) -> str:
        return self.pick("NULL", *"12345037")

    def expression(self) -> str:
        return self.pick("a + 1", "a * 2", "coalesce(a, b)", "b / 2.0", "nullif(a, 1)", "a + b", "7", "k")

    def not_null(self) -> str:
        return self.maybe(self.pick(" NOT NULL", " NOT NULL", f" CONSTRAINT {self.name()} NOT NULL", " NOT NULL NO INHERIT"), 0.4)

    def constraint(self, table: str) -> str:
        return self.pick(self.name(), self.name(), f"{self.pick(table, 't0')}_{self.column()}_not_null",
                         f"t0_{self.pick(*'ab')}_not_null", "c1", "c2", f"{table}_pkey")

    def root(self) -> str:
        generated = f"v int GENERATED ALWAYS AS ({self.expression()}){self.maybe(' STORED', 0.2)}"
        columns = ", ".join(column + self.maybe(" NOT NULL", 0.12) for column in ("k int", "a int", "b int", generated))
        columns += self.maybe(", CONSTRAINT t0_a_not_null CHECK (k < 99)", 0.4)  # A NOT NULL has to avoid this name.
        return f"CREATE TABLE t0 ({columns}, r int4range){' PARTITION BY RANGE (k)' * self.is_partitioned}"

    def child(self, table: str, is_first: bool) -> str:
        """The first children are plain enough to be accepted nearly always."""
        divided = " PARTITION BY RANGE (k)" * (self.is_partitioned and table == "t1")
        column = self.pick(*"abvk")
        choices = [f"NOT NULL {column}", f"CONSTRAINT {self.name()} NOT NULL {column}", "CONSTRAINT c1 CHECK (a > 0) NOT ENFORCED"]
        if not is_first:
            if self.rng.random() < 0.3:
                including = self.pick("ALL", "GENERATED", "GENERATED INCLUDING CONSTRAINTS")
                return f"CREATE TABLE {table} (LIKE {PARENT[table]} INCLUDING {including}){divided}"
            choices += [f"NOT NULL {column} NO INHERIT", f"NOT NULL {column} NOT VALID",
                        f"a{'' if self.is_partitioned else ' int'}{self.not_null()}"]
        own = self.maybe(self.pick(*choices), 0.35)
        if self.is_partitioned:
            return f"CREATE TABLE {table} PARTITION OF {PARENT[table]} {own and f'({own})'} FOR VALUES {BOUND[table]}{divided}"
        return f"CREATE TABLE {table} ({own}) INHERITS ({PARENT[table]}{self.maybe(', t2', 0.5) if table == 't3' else ''})"

    def command(self, table: str) -> str:
        pick, maybe, column, constraint = self.pick, self.maybe, self.column(), self.constraint(table)
        named = maybe(f"CONSTRAINT {self.name()} ", 0.5)
        key = pick("k", "k, a", "k, b", "k, r WITHOUT OVERLAPS", "k, a, r WITHOUT OVERLAPS")
        check = pick("a > 0", "a > 0", "v < 6", "b IS NOT NULL")
        weights = {
            f"ALTER {column} SET NOT NULL": 3,
            f"ALTER {column} DROP NOT NULL": 3,
            f"ADD {named}NOT NULL {column}{maybe(' NOT VALID', 0.55)}{maybe(' NO INHERIT', 0.2)}": 7,
            f"VALIDATE CONSTRAINT {constraint}": 2,
            f"DROP CONSTRAINT {constraint}": 2,
            f"ALTER CONSTRAINT {constraint} {maybe('NO ', 0.5)}INHERIT": 2,
            f"ADD PRIMARY KEY ({key}){maybe(' DEFERRABLE', 0.1)}": 2,
            "ADD UNIQUE (k, r WITHOUT OVERLAPS)": 1,
            f"ADD CONSTRAINT {pick('c1', 'c2')} CHECK ({check}){pick('', ' NOT ENFORCED', ' NOT ENFORCED', ' NOT VALID')}": 1,
            f"ADD CONSTRAINT c2 FOREIGN KEY (b) REFERENCES ref{pick('', ' NOT ENFORCED', ' NOT VALID')}": 2,
            f"ALTER CONSTRAINT c2 {maybe('NOT ', 0.5)}ENFORCED": 1,
            f"ADD c int{maybe(' DEFAULT 1', 0.5)}{self.not_null()}": 1,
            f"ADD c int {pick('DEFAULT 2 NOT NULL', 'GENERATED BY DEFAULT AS IDENTITY', 'PRIMARY KEY')}": 1,
            f"ADD c int GENERATED ALWAYS AS ({self.expression()}){self.not_null()}": 1,
            f"DROP {pick(*'cccvb')}{maybe(' CASCADE')}": 1,
            f"ALTER {pick(*'vvvvvc')} SET EXPRESSION AS ({self.expression()})": 2,
            f"ALTER {pick(*'vc')} DROP EXPRESSION": 1,
            f"ALTER {pick(*'vvabc')} TYPE {pick('bigint', 'numeric', 'int', 'numeric(6, 1)')}": 1,
            f"ALTER {pick(*'ab')} ADD GENERATED BY DEFAULT AS IDENTITY": 1}
        return self.rng.choices(list(weights), list(weights.values()))[0]

    def write(self, table: str) -> str:
        low = self.rng.randrange(30)
        span = self.maybe(self.pick("NULL", "'empty'"), 0.2) or f"'[{low},{low + 3})'"
        insert = f"INSERT INTO {table} (k, a, b, r) VALUES ({self.rng.choice(KEYS[table])}, {self.value()}, {self.value()}, {span})"
        change = self.pick(f"a = {self.value()}", f"b = {self.value()}", "a = a + 1", "k = (k + 10) % 20")
        return self.rng.choices([
            insert, f"UPDATE {table} SET {change}{self.maybe(' WHERE k < 3')}", f"DELETE FROM {table} WHERE {self.pick(*'abv')} IS NULL",
            f"MERGE INTO {table} USING (VALUES (2), (12)) s (x) ON k = x WHEN MATCHED THEN UPDATE SET a = {self.value()} "
            f"WHEN NOT MATCHED THEN INSERT (k, a, b, r) VALUES (x, 1, {self.value()}, '[50,60)')"],
            [11, 4, 1, 1])[0] + " RETURNING old.a, old.v, new.a, new.b, new.v"

    def link(self, child: str) -> str:
        parent, joins = PARENT[child], self.rng.random() < 0.6
        if self.is_partitioned:
            change = f"ATTACH PARTITION {child} FOR VALUES {BOUND[child]}" if joins else f"DETACH PARTITION {child}"
            return f"ALTER TABLE {parent} {change}"
        other = self.pick(parent, parent, "t0", "t2" if child == "t3" else "t0")
        return f"ALTER TABLE {child} " + (f"INHERIT {other}" if joins else f"NO INHERIT {parent}")

    def script(self, steps: int) -> Iterator[str]:
        yield self.root()
        yield from (self.child(table, is_first=True) for table in PARENT)
        for _ in range(steps):
            x, table = self.rng.random(), self.pick(*TABLES, "t0", "t0")
            if x < 0.25:
                yield self.write(table)
            elif x < 0.37:
                yield self.link(self.pick(*PARENT))
            elif x < 0.4:
                table = self.pick("t2", "t3")
                yield f"DROP TABLE IF EXISTS {table} CASCADE"
                yield self.child(table, is_first=False)
            elif x < 0.42:
                yield f"ALTER TABLE {table} RENAME CONSTRAINT {self.constraint(table)} TO {self.name()}"
            else:
                yield f"ALTER TABLE {self.maybe('ONLY ', 0.15)}{table} {self.command(table)}{self.maybe(', ' + self.command(table), 0.12)}"


def fetch(server: cursor, sql: str) -> list[tuple[object, ...]]:
    server.execute(sql)
    return sorted(server.fetchall(), key=repr) if server.description else []


def attempt(server: cursor, sql: str) -> tuple[str, str]:
    """The SQLSTATE and the message, or an empty string and the rows."""
    try:
        return "", repr(fetch(server, sql))
    except psycopg2.Error as error:
        if error.pgcode is None:
            raise
        return error.pgcode, str(error).splitlines()[0]


def broken_invariants(server: cursor) -> Iterator[str]:
    listed, links = fetch(server, NOT_NULL), fetch(server, LINKS)
    passed = {(table, column): is_valid for table, column, is_valid, is_alone, _ in listed if not is_alone}
    for table, column, is_valid, is_alone, inherited in listed:
        if is_valid and fetch(server, f"SELECT 1 FROM ONLY {table} WHERE num_nulls({column}) > 0"):
            yield f"{table}.{column} has a NULL"
        if inherited != sum(child == table and (parent, column) in passed for parent, child in links):
            yield f"the NOT NULL of {table}.{column} counts {inherited} parents"
        for parent, child in links:
            if parent == table and not is_alone and passed.get((child, column)) not in (True, is_valid):
                yield f"{child}.{column} lacks the NOT NULL of {parent}"


def state(server: cursor, omitted: str) -> set[str]:
    """The rows, and the constraints without their names. Of a NOT NULL, other checks see the validity and the number of parents."""
    facts = collections.Counter(f"{table} {str(text).removesuffix(' NOT VALID')}" if is_not_null else f"{table} {text} from {inherited}"
                                for table, _, text, is_not_null, inherited in fetch(server, CONSTRAINTS))
    tables = [table for table, in fetch(server, "SELECT tablename FROM pg_tables WHERE schemaname = 'tree'")]
    rows = " UNION ALL ".join(f"SELECT '{table} ' || (to_jsonb(x) - '{omitted}')::text FROM ONLY {table} x" for table in tables)
    facts.update(str(row) for row, in fetch(server, rows))
    return {f"{count} of {fact}" for fact, count in facts.items()}


def valid_not_null(server: cursor) -> set[str]:
    return {f"{table}.{column}" for table, column, is_valid, _, _ in fetch(server, NOT_NULL) if is_valid}


def names(server: cursor) -> set[tuple[object, ...]]:
    return {row[:3] for row in fetch(server, CONSTRAINTS)}


def client(program: str, server: cursor, *arguments: str, script: str | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([f"{programs(18)}/{program}", *arguments, server.connection.dsn], input=script, capture_output=True,
                          text=True, check=False)


def load(server: cursor, script: str) -> str:
    """Replaces the tree by a dump, and returns the error."""
    done = client("psql", server, "-Xq", "-v", "ON_ERROR_STOP=1", script=f"SET client_min_messages = error; {EMPTY};\n{script}")
    return done.stderr if done.returncode != 0 else ""


def dump_failure(ours: cursor, theirs: cursor) -> str:
    """Some trees of PostgreSQL do not survive its own dump. Those are excused."""
    dump, own = (client("pg_dump", server, "-Ox", "-n", "tree") for server in (ours, theirs))
    if dump.returncode != 0:
        return f"pg_dump fails: {dump.stderr}"
    error = load(theirs, dump.stdout)
    return f"the dump does not load: {error}" if error and not load(theirs, own.stdout) else ""


def play(ours: cursor, theirs: cursor, script: Iterator[str], accepted: list[str]) -> str:
    """The first difference, or an empty string. PostgreSQL takes back what sherd refuses."""
    unlike: set[object] = set()  # The names that do not mean the same constraint on both servers.
    alike: set[tuple[object, ...]] = set()
    for sql in script:
        if unlike.intersection(re.findall(r"CONSTRAINT (\w+)", sql)):
            continue
        theirs.execute("BEGIN")
        right, got = attempt(theirs, sql), attempt(ours, sql)
        theirs.execute("ROLLBACK" if got[0] else "COMMIT")
        if got[0].startswith("XX"):
            return f"{sql}: {got}"
        if got[0]:
            continue
        accepted.append(sql)
        if broken := list(broken_invariants(ours)):
            return "; ".join(broken)
        if right[0] and (right[0] not in VIOLATIONS or fetch(theirs, STRAY_NOT_NULL)):
            break  # sherd allows more than PostgreSQL, and the trees differ from here on.
        if got != right:
            return f"sherd {got}, PostgreSQL {right}"
        omitted = "c" * any("c int GENERATED BY DEFAULT" in each for each in accepted)  # Its values follow the order of the rows.
        here, there = state(ours, omitted), state(theirs, omitted)
        if here != there:
            return f"only sherd has {sorted(here - there)}, only PostgreSQL {sorted(there - here)}"
        if re.search("ALTER [vc] TYPE numeric", sql) and any("b / 2.0" in each for each in accepted):
            break  # Both keep the rounded values. Any UPDATE computes them anew in sherd, but only one of b in PostgreSQL.
        here, there = valid_not_null(ours), valid_not_null(theirs)
        if there - here:
            return f"NOT VALID only in sherd: {sorted(there - here)}"
        if here != there:
            break  # PostgreSQL can leave a child's NOT NULL unvalidated, even below a valid one.
        our_names, their_names = names(ours), names(theirs)
        if moved := (alike & their_names) - our_names:
            return f"only PostgreSQL has kept the names of {sorted(moved, key=repr)}"
        alike, unlike = our_names & their_names, {row[1] for row in our_names ^ their_names}
    return dump_failure(ours, theirs)


def unlike_lines(ours: list[str], theirs: list[str]) -> str:
    """The entries that only sherd (-) or only PostgreSQL (+) has. The number that makes a generated name unique may differ."""
    number = r'(?<=_not_null)\d+|(?<=_key)\d+|_?\d+(?="? FOREIGN KEY)'
    here, there = (sorted(re.sub(number, "", line) for line in lines) for lines in (ours, theirs))
    return "".join(f"\n{line}" for line in difflib.unified_diff(here, there, n=0, lineterm="") if not line.startswith(("---", "+++", "@@")))


def definitions(server: cursor) -> list[str]:
    return [str(line) for line, in fetch(server, DEFINITIONS)]


def dump_text(server: cursor) -> str:
    done = client("pg_dump", server, "-Ox", "--inserts", "-n", "tree")
    text = re.sub(r"(?m)^(--.*|\\.*|)\n", "", done.stdout + done.stderr * (done.returncode != 0))
    text = re.sub(r'CONSTRAINT ("([^"]|"")*_not_null\d*"|\w+_not_null\d*) ', "", text)  # A number decides whether it is printed.
    return text.replace("MAXVALUE 2147483647", "NO MAXVALUE")  # PostgreSQL spells out the default for an identity from LIKE.


def unlike_dumps(ours: cursor, theirs: cursor) -> str:
    """The dumps must have the same statements, and each server must make the same of the other's."""
    here, there = dump_text(ours), dump_text(theirs)
    if difference := unlike_lines(here.split(";\n"), there.split(";\n")):
        return f"the dumps differ: {difference}"
    if error := load(theirs, here):
        return "" if load(theirs, there) else f"PostgreSQL does not load the dump: {error}"
    if error := load(ours, there):
        return f"sherd does not load the dump: {error}"
    difference = unlike_lines(definitions(ours), definitions(theirs))
    return difference and f"the loaded dumps differ: {difference}"


def is_needless_refusal(sql: str, message: str) -> bool:
    """PostgreSQL compares a new foreign key also with those that the partitions have inherited. And it refuses a primary key
    for a NOT NULL that the same statement drops."""
    return "enforceability conflicts" in message or ("cannot create primary key" in message and "drop" in sql.lower())


def play_clauses(ours: cursor, theirs: cursor, script: Iterator[str], accepted: list[str], refusals: collections.Counter[str]) -> str:
    """Like play(), but sherd may accept nothing that PostgreSQL refuses, and all definitions must be equal."""
    for server in ours, theirs:
        server.execute(SETUP)
    for sql in script:
        theirs.execute("BEGIN")
        right = attempt(theirs, sql)
        right = right if right[0] or not (late := attempt(theirs, "SET CONSTRAINTS ALL IMMEDIATE"))[0] else late
        got = attempt(ours, sql)
        theirs.execute("ROLLBACK" if got[0] else "COMMIT")
        if not got[0] and is_needless_refusal(sql, right[1]):
            return ""  # The trees differ from here on.
        if got[0].startswith("XX") or (right[0] and not got[0]) or (got[1].startswith("syntax error") and not right[0]):
            return f"{sql}: sherd {got}, PostgreSQL {right}"
        if got[0] and not right[0]:
            refusals[re.sub('".*"', "...", " ".join(got))] += 1
        if sql.upper().startswith(("INSERT", "UPDATE")):
            if got[0] and not right[0]:
                return f"{sql}: only sherd fails with {got}"
            if got[0]:  # The servers need not have drawn the same number of values.
                for server in ours, theirs:
                    server.execute(SKIP_VALUES, (1000 * len(accepted),))
        if got[0]:
            continue
        accepted.append(sql)
        if difference := unlike_lines(definitions(ours), definitions(theirs)):
            is_excused = any(fetch(theirs, stray) for stray in (STRAY_IDENTITY, STRAY_NOT_NULL, STRAY_CONSTRAINT))
            # On a child, PostgreSQL's SET NOT NULL only makes an inherited constraint the child's own, and leaves it NOT VALID.
            is_excused |= "set" in sql.lower() and valid_not_null(ours) > valid_not_null(theirs)
            return "" if is_excused else f"the definitions differ: {difference}"
    return unlike_dumps(ours, theirs)


def connect(port: int) -> cursor:
    conn = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd")
    conn.autocommit = True
    server = conn.cursor()
    server.execute("CREATE EXTENSION btree_gist; SET search_path = tree, public")
    return server


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=6)
    parser.add_argument("--clause-seeds", type=int, default=2)
    parser.add_argument("--steps", type=int, default=50)
    args, different, statements = parser.parse_args(), 0, 0
    refusals: collections.Counter[str] = collections.Counter()
    plays = [(args.seed + i, False) for i in range(args.seeds)] + [(args.seed + i, True) for i in range(args.clause_seeds)]
    with Cluster(1, postgres=18) as cluster, Postgres(major=18) as postgres:
        ours, theirs = connect(cluster.port), connect(postgres.port)
        for seed, has_clauses in plays:
            accepted: list[str] = []
            for server in ours, theirs:
                server.execute(START)
            difference = (play_clauses(ours, theirs, Clauses(seed).script(args.steps), accepted, refusals) if has_clauses
                          else play(ours, theirs, Maker(seed).script(args.steps), accepted))
            if difference:
                different += report_difference("".join(f"{sql};\n" for sql in accepted) + f"-- seed {seed}: {difference}\n", difference)
            statements += len(accepted)
    for refusal, count in refusals.most_common():
        print(f"only sherd refuses, {count} times: {refusal}")
    print(f"{len(plays)} seeds, {statements} accepted statements, {different} seeds differ")
    return int(different > 0)


if __name__ == "__main__":
    sys.exit(main())
