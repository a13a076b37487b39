#!/usr/bin/python3
"""Two or three random migrations overlap, statement by statement, on different nodes.

The database must then equal what the committed ones make one after another, in some order, and its dump must load. PostgreSQL
replays them. Where the two systems differ even without an overlap, sherd replays them itself. In every fifth case the migrations
are unrelated, and none may lose a conflict. A seed fixes the statements, and their order as far as none of them waits.

usage: test_migrations_overlap.py [--seed FIRST] [--cases N] [--minutes N] [--jobs N]     (SHERD_BIN names the directory of the binaries)
"""
import argparse
import collections
import contextlib
import itertools
import random
import re
import select
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from overlap_rows import BESIDE_TEMPORARY, COMMON, DESCRIPTIONS, FREE_NAMES, MIGRATIONS, OBJECTS, RELATIONS, USES_OF_COMMON
from postgres import Postgres
from waiting import Failed, expect
from wire import Wire, fields, row

WAITING_SECONDS = 0.3  # A statement that takes longer is taken to wait for a lock, and the others go on.
HANG_SECONDS = 50
FAILURES_MAX = 8  # of one worker
CONFLICTS = ("40001", "40P01")
NAME = re.compile(r"\b(" + "|".join([*OBJECTS, *FREE_NAMES]) + r")\b")


def names_in(sql):
    return set(NAME.findall(sql))


def statements_of(migration):
    return [migration] if migration.startswith("DO") else migration.split("; ")


def needed_by(names):
    """The objects among the names, and those that they are made of."""
    found = {name for name in names if name in OBJECTS}
    more = found.union(*(names_in(OBJECTS[name]) & OBJECTS.keys() for name in found))
    return found if more == found else needed_by(more)


SUBJECTS = {sql: needed_by(names_in(sql)) for sql in MIGRATIONS}


def setup_for(rng, statements):
    """What the statements need, and some objects that depend on that."""
    names = needed_by(names_in(" ".join(statements)))
    names |= needed_by(name for name in OBJECTS if needed_by([name]) & names and rng.random() < 0.3)
    return "; ".join(sql for name, sql in OBJECTS.items() if name in names) or "SELECT"


def related_migrations(rng):
    """Lists of statements. Those of one subject are likely to meet, and the free names to be claimed twice."""
    first = rng.choice(MIGRATIONS)
    subject = rng.choice(sorted(SUBJECTS[first]) or ["n"])
    near = [sql for sql in MIGRATIONS if subject in SUBJECTS[sql] | names_in(sql)]
    migrations = []
    for number in range(rng.choice((2, 2, 3))):
        parts = [first if number == 0 else rng.choice(near)]
        parts += [rng.choice(rng.choice((near, MIGRATIONS))) for _ in range(rng.choice((0, 0, 1)))]
        rng.shuffle(parts)
        migrations.append([sql for part in parts for sql in statements_of(part)])
    return migrations


class Session:
    """One transaction, which is sent step by step."""

    def __init__(self, wire, statements, rng, home="main"):
        self.wire, self.statements, self.error, self.is_busy = wire, statements, None, False
        self.is_alone = len(statements) == 1 and rng.random() < 0.3
        begin = rng.choice(("BEGIN", "BEGIN", "BEGIN ISOLATION LEVEL READ COMMITTED"))
        if any(re.match("INSERT|UPDATE|DELETE|REFRESH|CREATE (TABLE|MATERIALIZED VIEW) .* AS (TABLE|SELECT)", sql) for sql in statements):
            begin = "BEGIN"  # At READ COMMITTED the rows need not be serializable.
        self.steps = statements[:] if self.is_alone else [f"{begin}; {statements[0]}", *statements[1:], "COMMIT"]
        wire.rows(f"SET search_path = {home}")

    def send(self):
        self.wire.send((b"Q", self.steps[0].encode() + b"\0"))
        self.is_busy = True

    def receive(self):
        messages, sql = self.wire.until(b"Z"), self.steps.pop(0)
        self.is_busy = False
        for error in (fields(body) for kind, body in messages if kind == b"E"):
            self.error, self.steps = error["C"], ["ROLLBACK"] if messages[-1][1] != b"I" else []
            expect(not error["C"].startswith(("XX", "08", "55P03", "57")), f"{sql}: {error}")
            expect(not self.is_alone or error["C"] != "40001", f"{sql} is not run again: {error}")
            return f"{sql} -> {error['C']} {error['M']} {error.get('D', '')}"
        return sql


def interleave(sessions, rng, log):
    """Returns the sessions that have committed, in that order."""
    committed = []
    while any(s.steps for s in sessions):
        ready = [s for s in sessions if s.steps and not s.is_busy]
        chosen = ready and rng.choices(ready, [1 if s.steps == ["COMMIT"] else 6 for s in ready])[0]
        if chosen:
            chosen.send()
            if chosen.steps != ["COMMIT"] or rng.random() < 0.7:  # Otherwise two commits may race.
                select.select([chosen.wire.s], [], [], WAITING_SECONDS)
        busy = {s.wire.s: s for s in sessions if s.is_busy}
        answered = select.select(busy, [], [], 0 if chosen else HANG_SECONDS)[0]
        expect(answered or chosen, f"these hang: {[s.steps[0] for s in busy.values()]}")
        for s in (busy[socket] for socket in answered):
            log.append(f"{'ABC'[sessions.index(s)]}: {s.receive()}")
            if not s.steps and s.error is None:
                committed.append(s)
    return committed


class Worker:
    """It has a database on either system, and its own roles."""

    def __init__(self, number, ports, pg):
        self.database, self.suffix, self.ports, self.pg = f"overlap{number}", f"_r{number}", ports, pg
        for port in ports[0], pg.port:
            with contextlib.closing(Wire(port)) as admin:
                admin.rows(f"CREATE DATABASE {self.database}")
        self.model = Wire(pg.port, database=self.database, settings={"search_path": "main"})
        self.admin = self.connect(0)

    def connect(self, node):
        return Wire(self.ports[node % len(self.ports)], database=self.database, timeout=120, settings={"search_path": "main"})

    def own(self, sql):
        return re.sub(r"_r\b", self.suffix, sql)

    def reset(self, setup):
        drops = self.admin.rows("""SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication UNION ALL
            SELECT format('DROP SCHEMA %I CASCADE', nspname) FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema|sherd)'""")
        drops += self.admin.rows(f"SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE rolname ~ '{self.suffix}$'")
        self.admin.rows("; ".join([*(sql for sql, in drops), "CREATE SCHEMA public"]))
        self.admin.rows(f"CREATE SCHEMA main; {setup}")

    def state(self, wire):
        lines = wire.rows("; ".join(DESCRIPTIONS).replace("ROLES", f"{self.suffix}$"))
        for name, in wire.rows(RELATIONS):
            wire.query("SAVEPOINT reading")
            messages = wire.query(f"TABLE ONLY {name}")
            wire.query("ROLLBACK TO reading")
            lines += [(name, row(body) if kind == b"D" else fields(body)["C"]) for kind, body in messages if kind in b"DE"]
        return collections.Counter(map(str, lines))

    def replay(self, wire, order):
        try:
            for s in order:
                wire.rows("; ".join(s.statements))
        except RuntimeError as error:
            return collections.Counter([str(error)])
        return self.state(wire)

    def replay_in_postgres(self, setup, order):
        try:
            self.model.rows(f"BEGIN; CREATE SCHEMA main; {setup}")
            return self.replay(self.model, order)
        finally:
            self.model.rows("ROLLBACK")

    def dump_error(self):
        def run(program, port, *arguments, text=None):
            command = [f"{self.pg.bin}/{program}", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", "-d", self.database, *arguments]
            return subprocess.run(command, input=text, capture_output=True, text=True, check=False)
        dump = run("pg_dump", self.ports[0])
        roles = self.admin.rows(f"SELECT format('CREATE ROLE %I;', rolname) FROM pg_roles WHERE rolname ~ '{self.suffix}$'")
        text = f"BEGIN; DROP SCHEMA public; CREATE SCHEMA public; {' '.join(sql for sql, in roles)}\n{dump.stdout}\nROLLBACK;"
        load = run("psql", self.pg.port, "-qX", "-v", "ON_ERROR_STOP=1", text=text.replace("\nCREATE SCHEMA public;", ""))
        return dump.stderr if dump.returncode else load.stderr if load.returncode else ""

    def run_sessions(self, rng, migrations, homes, log):
        first = rng.randrange(len(self.ports))
        with contextlib.ExitStack() as stack:
            sessions = [Session(stack.enter_context(contextlib.closing(self.connect(first + i))), statements, rng, home)
                        for i, (statements, home) in enumerate(zip(migrations, homes))]
            return sessions, interleave(sessions, rng, log)

    def related(self, rng, log):
        migrations = related_migrations(rng)
        setup = self.own(setup_for(rng, sum(migrations, [])))
        log.append(setup)
        self.reset(setup)
        sessions, committed = self.run_sessions(rng, [list(map(self.own, m)) for m in migrations], ["main"] * 3, log)
        if len(committed) < 2:
            return "conflict" if any(s.error in CONFLICTS for s in sessions) else "error"
        state, orders = self.state(self.admin), list(itertools.permutations(committed))
        is_as_postgres = any(self.replay_in_postgres(setup, order) == state for order in orders)
        dump_error = self.dump_error() if not is_as_postgres or rng.random() < 0.1 else ""
        if is_as_postgres and not dump_error:
            return "serial"
        for order in orders:
            self.reset(setup)
            serial = self.replay(self.admin, order)
            if serial == state and bool(dump_error) == bool(dump_error and self.dump_error()):
                return "serial in sherd"
            log.append(f"in the order {[sessions.index(s) for s in order]}: {list(serial - state)}, not {list(state - serial)[:6]}")
        raise Failed(f"no serial order has this result {dump_error}")

    def unrelated(self, rng, log):
        """Each session has its own objects: under the same names in its own schema, or under its own names in one schema.
        Or one of them has only temporary objects."""
        has_own_schema = rng.random() < 0.5
        renamed = "^sc$|^s2$|_[rp]$" if has_own_schema else "."
        migrations, setups, homes = [], [self.own(COMMON)], [f"home{i}" if has_own_schema else "main" for i in range(2)]
        parts = [rng.choice([sql for sql in MIGRATIONS if not re.search(r"_p\b|###", sql)]) for _ in range(2)]
        for i, home in enumerate(homes):
            def rename(sql, i=i):
                return self.own(NAME.sub(lambda m: f"x{i}{m[0]}" if re.search(renamed, m[0]) else m[0], sql))
            chosen = [*rng.sample(parts, rng.randint(1, 2)), rng.choice(USES_OF_COMMON)]
            statements = [sql for part in chosen for sql in statements_of(part)]
            setups.append(f"CREATE SCHEMA IF NOT EXISTS {home}; SET LOCAL search_path = {home}; {rename(setup_for(rng, statements))}")
            migrations.append(list(map(rename, statements)))
        if rng.random() < 0.25:
            migrations = [statements_of(rng.choice(choices)) for choices in BESIDE_TEMPORARY]
        log.extend(setups)
        self.reset("; ".join(setups))
        sessions, _ = self.run_sessions(rng, migrations, homes, log)
        expect(not any(s.error in CONFLICTS for s in sessions), "unrelated migrations conflict")
        return "unrelated"

    def run(self, seeds):
        outcomes = collections.Counter()
        for seed in seeds:
            log = []
            try:
                outcomes[(self.related if seed % 5 else self.unrelated)(random.Random(seed), log)] += 1
            except (Failed, RuntimeError) as error:
                outcomes["failed"] += 1
                print("\n  ".join([f"FAILED seed {seed}: {error}", *log]), flush=True)
            if outcomes["failed"] == FAILURES_MAX:
                break
        return outcomes


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--seed", type=int, default=1, help="that of the first case")
    parser.add_argument("--cases", type=int, default=20)
    parser.add_argument("--minutes", type=float, default=0, help="for how long it runs at least")
    parser.add_argument("--jobs", type=int, default=4)
    options = parser.parse_args()
    with Postgres() as pg, Cluster(3) as cluster, ThreadPoolExecutor(options.jobs) as threads:
        ports = [cluster.sql_port(node) for node in (1, 2, 3)]
        workers = [Worker(number, ports, pg) for number in range(options.jobs)]
        end = time.monotonic() + options.minutes * 60

        def seeds_of(number):
            return itertools.takewhile(lambda seed: seed < options.seed + options.cases or time.monotonic() < end,
                                       itertools.count(options.seed + number, options.jobs))
        outcomes = sum(threads.map(Worker.run, workers, map(seeds_of, range(options.jobs))), collections.Counter())
    print(f"from seed {options.seed}: {dict(outcomes)}")
    return 1 if outcomes["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
