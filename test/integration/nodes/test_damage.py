#!/usr/bin/python3
"""Damages the files of real servers, case by case. No node may give a wrong answer or lose a commit, and the cluster must heal.

usage: test_damage.py [--seed S] [--cases N] [--jobs J] [SEED...]

A seed chooses the cluster, the nodes, whether they run or are killed, and for each a file, a place and a kind of damage. A cluster
that has healed takes the next case, so a failure prints the seeds that its cluster has had. The outcomes are:

    healed      a node has reported a repair
    rejoined    a file and its mirror were damaged, so the node has got all its replicas anew
    harmless    none was needed, as for a log of the state store, or bytes without a meaning
    refused     a single node has lost a table. It does not start, destroys nothing, and starts when the file is back
    degraded    a single node has lost rows. It says so, and reads of them fail
"""
import argparse
import collections
import concurrent.futures
import contextlib
import hashlib
import os
import pathlib
import random
import re
import secrets
import shutil
import sys

import grpc
import psycopg2

from cluster import query
from servers import Servers
from waiting import Failed, await_that, expect

PATIENCE_S = 60
ROWS, SHARDS = 2000, 4
UNTOUCHED_ROWS = 300, 1000, 1700  # No block holds two of them.
PAGE, FOOTER, LOG_BLOCK, RECORD_HEADER = 4096, 48, 32768, 7
VALUE = "'row-' || id || '-' || repeat(md5(id || '-' || version), 4)"
CONFIGURATION = {"node.loops": 2, "cluster.follow_after": "0s", "storage.replica_check_interval": "0s", "storage.reserve_mb": 30}


def admin(server, method, request=b""):
    with grpc.insecure_channel(f"127.0.0.1:{server.ports['grpc']}") as channel:
        channel.unary_unary(f"/sherd.v1.Admin/{method}", bytes, bytes)(request, timeout=PATIENCE_S)


# ---- files ----

def is_table(name):
    return name.endswith((".ldb", "-ldb.copy"))


def is_state_table(name):
    return re.fullmatch(r"state(\.\d+)?/\d+\.ldb", name)


def mirror_of(name):
    return "mirror/" + re.sub(r"\.(ldb|log)$", r"-\1", name) + ".copy"


def names_in(folder):
    return sorted(os.path.relpath(f"{root}/{name}", folder) for root, _, names in os.walk(folder) for name in names)


def contents(folder):
    """The ballast is large, and has only zeros."""
    found = {}
    for name in names_in(folder):
        with contextlib.suppress(FileNotFoundError), open(f"{folder}/{name}", "rb") as f:
            found[name] = f.read(PAGE if name == "ballast" else -1)
    return found


def hashes(folder):
    return {(name, os.path.getsize(f"{folder}/{name}"), hashlib.md5(data).digest()) for name, data in contents(folder).items()}


def sort_of(name):
    return re.sub(r"\d+", "N", name)


def choose_file(rng, names):
    def weight(sort):
        if is_state_table(sort.replace("N", "1")):
            return 20
        return 4 if re.search(r"ldb|log|MANIFEST|CURRENT|identity|keys", sort) else 1
    sorts = sorted(set(map(sort_of, names)))
    sort, = rng.choices(sorts, map(weight, sorts))
    return rng.choice([name for name in names if sort_of(name) == sort])


def record_starts(log):
    at = 0
    while at + RECORD_HEADER <= len(log):
        yield at
        at += RECORD_HEADER + int.from_bytes(log[at + 4:at + 6], "little")
        at += -at % LOG_BLOCK if -at % LOG_BLOCK < RECORD_HEADER else 0


def choose_offset(rng, name, data, is_encrypted):
    """An encrypted file begins with a page of its own, and its records cannot be told apart."""
    start = PAGE if is_encrypted and len(data) > PAGE else 0
    places = {"header": rng.choice([0, start]) + rng.randrange(FOOTER), "block": rng.randrange(start, len(data)),
              "footer": len(data) - 1 - rng.randrange(FOOTER)}
    if is_table(name):
        places["index"] = len(data) - FOOTER - rng.randint(1, max(len(data) // 50, 100))
    elif re.search(r"\blog|MANIFEST", name) and not is_encrypted:
        places["record"] = rng.choice([0, *record_starts(data)]) + rng.randrange(RECORD_HEADER)
    return places[rng.choice(["block", *places])] % len(data)


Damage = collections.namedtuple("Damage", "kind offset data is_cut")  # The data is written at the offset. None removes the file.


def flipped_bit(rng, data, offset):
    return Damage("flipped bit", offset, bytes([data[offset] ^ 1 << rng.randrange(8)]), False)


def choose_damage(rng, data, offset, sources, older):
    """`sources` are the contents of all files, and `older` is an earlier content of this one, or None."""
    size = rng.choice([512, PAGE])
    start = offset // size * size
    size = min(size, len(data) - start)
    source = rng.choice([data, rng.choice([other for other in sources if len(other) >= size])])
    at = rng.randrange(len(source) // size) * size
    kinds = [flipped_bit(rng, data, offset), Damage("zeroed block", start, bytes(size), False),
             Damage("misplaced block", start, source[at:at + size], False)]
    kinds = [d for d in kinds if d.data != data[d.offset:d.offset + len(d.data)]]
    kinds += [kinds[0], Damage("cut tail", offset, b"", True), Damage("missing", 0, None, True)]
    return rng.choice(kinds + [Damage("older version", 0, older, True)] * (older is not None))


def inflict(path, damage):
    """In place, so that a running server has the damage in the file that it has open."""
    if damage.data is None:
        os.unlink(path)
        return
    with open(path, "r+b") as f:
        f.seek(damage.offset)
        f.write(damage.data)
        if damage.is_cut:
            f.truncate()


# ---- a cluster ----

class Site:
    """A cluster, the rows that it must have, and a copy of its directories from before any damage."""

    def __init__(self, c, is_encrypted):
        self.c, self.is_encrypted = c, is_encrypted
        self.errors = collections.Counter()  # by SQLSTATE
        self.seeds, self.version = [], 0
        for server in c.values():
            if is_encrypted:
                key = pathlib.Path(server.dir, "key")
                key.touch(0o600)
                key.write_text(secrets.token_hex(32) + "\n")
                server.values["storage.key_file"] = key
        c.start(*c)
        self.execute(1, f"CREATE TABLE t (id int PRIMARY KEY, version int, v text) WITH (sharding = 'hash', shards = {SHARDS})")
        await_that(lambda: self.execute(1, "SELECT count(*) FROM sherd_shards") == [(SHARDS,)], "each bucket has a shard", PATIENCE_S)
        self.shards = [shard for shard, in self.execute(1, "SELECT shard_id FROM sherd_shards")]
        await_that(lambda: all(os.path.exists(f"{s.data}/state.1") for s in c.values()), "each node has two state stores", PATIENCE_S)
        self.rows = dict.fromkeys(range(ROWS), 0)
        self.store(1, self.rows)
        self.await_health()
        self.flush()
        self.early = {n: contents(server.data) for n, server in c.items()}
        self.write(random.Random(0))
        c.kill(*c)
        for server in c.values():
            shutil.copytree(server.data, f"{server.dir}/prepared", ignore=shutil.ignore_patterns("ballast"))
        self.prepared_rows = dict(self.rows)

    def reset(self):
        self.c.kill(*self.c)
        for server in self.c.values():
            shutil.rmtree(server.data)
            shutil.copytree(f"{server.dir}/prepared", server.data)
        self.rows, self.seeds = dict(self.prepared_rows), []
        self.c.start(*self.c)

    def attempt(self, node, sql, timeout_s=PATIENCE_S):
        """The rows, True for a statement without any, or None after an error."""
        try:
            with contextlib.closing(self.c.connect(node)) as conn:
                rows = query(conn, f"SET statement_timeout = '{timeout_s}s'; {sql}")
                return True if rows is None else rows
        except psycopg2.Error as e:
            self.errors[e.pgcode or "no connection"] += 1
            self.last_error = e
            return None

    def execute(self, node, sql):
        """Each statement here may be repeated."""
        def succeeds():
            self.expect_up(node)
            rows = self.attempt(node, sql)
            return rows is not None and [rows]
        return await_that(succeeds, lambda: f"node {node} runs {sql[:60]}: {self.last_error}", PATIENCE_S, interval=0.1)[0]

    def expect_up(self, *nodes):
        for n in nodes:
            expect(self.c[n].is_up(), f"node {n} has ended:\n{self.c[n].text()}")

    def store(self, node, ids):
        self.execute(node, f"INSERT INTO t SELECT id, version, {VALUE} FROM unnest('{{{','.join(map(str, ids))}}}'::int[]) id, "
                           f"(SELECT {self.version} AS version) x "
                           "ON CONFLICT (id) DO UPDATE SET version = excluded.version, v = excluded.v")

    def write(self, rng, node=1):
        """Newer values and deletions hide older ones, which a lost file would uncover."""
        self.version += 1
        deleted, *changed = (i for i in rng.sample(range(ROWS + 100), 30) if i not in UNTOUCHED_ROWS)
        self.store(node, changed)
        self.rows.update(dict.fromkeys(changed, self.version))
        self.execute(node, f"DELETE FROM t WHERE id = {deleted}")
        self.rows.pop(deleted, None)

    def flush(self):
        for server in self.c.values():
            admin(server, "Flush")

    def offer_leadership(self, node):
        """Only leaders answer reads. A replica that is damaged or behind may decline."""
        for shard in self.shards:
            with contextlib.suppress(grpc.RpcError):
                admin(self.c[node], "TransferLeader", bytes([0x08, shard, 0x10, node]))

    def expect_rows(self, have, ids):
        want = [(i, self.rows[i], True) for i in ids if i in self.rows]
        expect(sorted(have) == sorted(want), f"wrong answer: it has {sorted({*have} - {*want})[:5]}, and lacks "
                                             f"{sorted({*want} - {*have})[:5]}; {len(have)} rows of {len(want)}")

    def read(self, *nodes):
        for node in nodes:
            self.expect_rows(self.execute(node, f"SELECT id, version, v = {VALUE} FROM t"), self.rows)

    def read_what_is_left(self, rng):
        for ids in range(ROWS + 100), *([i] for i in rng.sample(range(ROWS), 5)):
            have = self.attempt(1, f"SELECT id, version, v = {VALUE} FROM t WHERE id BETWEEN {ids[0]} AND {ids[-1]}", 1)
            if have is not None:
                self.expect_rows(have, ids)

    def check(self):
        """The exit code of `sherd check --replicas`. A replica may be damaged, but not wrong."""
        code, self.said = self.c.sherd("check --replicas")
        expect(not re.search(r"that differ: [1-9]|Nothing is repaired", self.said), self.said)
        return code

    def status(self):
        code, self.said = self.c.sherd("status --check")
        return code

    def await_health(self):
        for command in self.check, self.status:
            await_that(lambda passes=command: self.expect_up(*self.c) or passes() == 0, lambda: f"the cluster heals:\n{self.said}",
                       PATIENCE_S, interval=0.3)

    def repairs(self, nodes):
        return sum(self.c[n].metric("sherd_repaired_files_total") for n in nodes)


# ---- a case ----

class Case:
    def __init__(self, seed):
        self.seed, self.rng = seed, random.Random(seed)
        self.scope = self.rng.choice(["one of three"] * 3 + ["all three", "single"])
        self.is_encrypted, self.is_killed = self.rng.random() < 0.5, self.rng.random() < 0.5
        self.hits_rows = self.scope == "all three" and not self.is_encrypted and self.rng.random() < 0.5
        self.victims = self.rng.sample([1, 2, 3], 1 if self.scope == "one of three" else 3) if self.scope != "single" else [1]
        self.hits_both_copies = self.scope == "one of three" and seed % 5 == 0
        self.done = []  # For each victim: its number, the file's name, what it had, and the damage.

    def __str__(self):
        return (f"seed {self.seed}: {self.scope}, {'encrypted' if self.is_encrypted else 'plain'}, "
                f"{'killed' if self.is_killed else 'running'}{', both copies' * self.hits_both_copies}" +
                "".join(f"; node {n} {name} ({len(data)} bytes): {d.kind} at {d.offset}" for n, name, data, d in self.done))

    def choose_row(self, node, files):
        text = f"row-{UNTOUCHED_ROWS[node - 1]}-".encode()
        name = max((name for name in files if is_state_table(name) and text in files[name]), key=lambda name: len(files[name]))
        return name, flipped_bit(self.rng, files[name], files[name].index(text))

    def choose_any(self, site, node, files, before):
        """The last of three victims keeps its tables, and so has a good copy of each row."""
        spares_tables = self.scope == "all three" and node == self.victims[-1]
        names = [name for name in files if not (spares_tables and is_state_table(name))]
        if self.is_killed:  # A kill during a sync leaves a record in the log that its mirror lacks, and so cannot repair.
            names = [name for name in names
                     if not name.endswith(".log") or len(files.get(mirror_of(name), files[name])) >= len(files[name])]
        if self.hits_both_copies:
            names = [name for name in names if "/" in name and mirror_of(name) in files]
        name = choose_file(self.rng, names)
        data = files[name]
        if not data:
            return name, Damage("missing", 0, None, True)
        if is_table(name):  # A table never changes, but an earlier one can take its place.
            versions = [old for other, old in site.early[node].items() if sort_of(other) == sort_of(name) and other != name]
            if self.is_encrypted:  # A table that a repair has written again has the same content under another nonce.
                versions = [old for old in versions if len(old) != len(data)]
        else:
            versions = [old.get(name, data) for old in (before, site.early[node])]
        older = self.rng.choice([old for old in versions if old != data] or [None])
        offset = choose_offset(self.rng, name, data, self.is_encrypted)
        return name, choose_damage(self.rng, data, offset, list(files.values()), older)

    def damage(self, site, node, before):
        files = contents(site.c[node].data)
        name, damage = self.choose_row(node, files) if self.hits_rows else self.choose_any(site, node, files, before)
        inflict(f"{site.c[node].data}/{name}", damage)
        self.done.append((node, name, files[name], damage))
        if self.hits_both_copies:
            with contextlib.suppress(FileNotFoundError):
                inflict(f"{site.c[node].data}/{mirror_of(name)}", damage)
        return True

    def start_without_table(self, site):
        """Returns whether the single node has refused to start."""
        (_, name, data, _), server = self.done[0], site.c[1]
        before = hashes(server.data)
        server.spawn()
        await_that(lambda: "sherdd: ready" in server.text() or not server.is_up(), "the node starts or refuses to", PATIENCE_S)
        if "sherdd: ready" in server.text():
            return False
        expect(server.process.returncode == 1 and re.search("amage|orrupt", server.text()), server.text())
        changed = sorted({name for name, _, _ in before ^ hashes(server.data)})
        said = server.text()
        pathlib.Path(server.data, name).write_bytes(data)
        site.c.start(1)
        site.read(1)
        # Only an open store can show a hole in these records, and opening rewrites its manifest and its logs.
        expect(not changed or "records of its only replica" in said,
               f"the refused start has changed {len(changed)} files, such as {changed[-3:]}:\n{said}")
        return True

    def is_degraded(self, site):
        site.read_what_is_left(self.rng)
        code = site.check()
        site.expect_up(1)
        if code == 0:
            return False
        expect(code == 1 and "is damaged, and not repaired" in site.said, site.said)
        await_that(lambda: site.status() != 0, "the status fails", PATIENCE_S, interval=0.3)
        site.read_what_is_left(self.rng)
        return True

    def expect_tables_replaced(self, site):
        """Checksums cover all of a table but its footer and the padding of an encrypted file's header."""
        for node, name, data, d in self.done:
            if is_table(name) and d.data is not None and \
                    (d.is_cut or PAGE * self.is_encrypted <= d.offset < len(data) - FOOTER - len(d.data)):
                bad = data[:d.offset] + d.data + (b"" if d.is_cut else data[d.offset + len(d.data):])
                if contents(site.c[node].data).get(name) == bad:  # A table that is no longer in use can stay until the next flush.
                    site.write(self.rng, node)
                    site.flush()
                await_that(lambda node=node, name=name, bad=bad: contents(site.c[node].data).get(name) != bad,
                           f"the damage has left {name}", PATIENCE_S, interval=0.3)

    def run(self, site):
        """Returns the outcome."""
        c, rng = site.c, self.rng
        before = {n: contents(c[n].data) for n in self.victims}
        site.write(rng)
        if rng.random() < 0.3 and not self.hits_rows:
            site.flush()
            site.write(rng)
        repairs = 0 if self.is_killed else site.repairs(self.victims)
        if self.is_killed:
            c.kill(*self.victims)
            if self.scope == "one of three" and rng.random() < 0.3:  # It falls behind.
                site.write(rng, self.victims[0] % 3 + 1)
        for n in self.victims:  # A running server may remove the chosen file.
            await_that(lambda n=n: self.damage(site, n, before[n]), "a file is damaged", PATIENCE_S, tolerate=FileNotFoundError)
        may_lose = self.scope == "single" and is_state_table(self.done[0][1])
        if self.is_killed and may_lose:
            if self.start_without_table(site):
                return "refused"
        elif self.is_killed:
            c.start(*self.victims)
        if may_lose and self.is_degraded(site):
            return "degraded"
        site.offer_leadership(self.victims[0])
        site.read(*c)
        site.write(rng, self.victims[0])
        site.await_health()
        self.expect_tables_replaced(site)
        is_repaired = site.repairs(self.victims) > repairs
        has_rejoined = any("rejoins its cluster" in c[n].text() for n in c)
        expect(self.hits_both_copies or not has_rejoined, "a node has rejoined, although its mirror was intact")
        if rng.random() < 0.2:  # The repair must be on the disk.
            c.kill(*self.victims)
            c.start(*self.victims)
            site.await_health()
        site.read(*c)
        return "rejoined" if has_rejoined else "healed" if is_repaired else "harmless"


def run_cases(cases):
    """They share one cluster. Returns the counts of their outcomes, and of the clients' errors."""
    counts = collections.Counter()
    with Servers(1 if cases[0].scope == "single" else 3, CONFIGURATION, start=False) as c:
        site, outcome = Site(c, cases[0].is_encrypted), None
        for case in cases:
            if outcome in (None, "degraded", "rejoined", "FAILED") or case.hits_rows:
                site.reset()
            site.seeds.append(case.seed)
            try:
                outcome = case.run(site)
            except (Failed, OSError, grpc.RpcError) as e:
                outcome = "FAILED"
                print(f"FAILED  {case}\n{e}\nreplay: test/integration/run test_damage {' '.join(map(str, site.seeds))}", flush=True)
            else:
                print(f"{outcome:9}{case}", flush=True)
            counts[case.scope, outcome] += 1
    return counts, site.errors


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--cases", type=int, default=20)
    parser.add_argument("--jobs", type=int, default=1, help="how many clusters of each of the four sorts run side by side")
    parser.add_argument("seeds", type=int, nargs="*")
    a = parser.parse_args()
    groups = collections.defaultdict(list)
    for case in map(Case, a.seeds or range(a.seed, a.seed + a.cases)):
        groups[case.scope == "single", case.is_encrypted, case.seed % a.jobs].append(case)
    with concurrent.futures.ThreadPoolExecutor(len(groups)) as pool:
        counts, errors = (sum(column, collections.Counter()) for column in zip(*pool.map(run_cases, groups.values())))
    for (scope, outcome), count in sorted(counts.items()):
        print(f"{count:6} {outcome:9}{scope}")
    print(f"{counts.total()} cases; errors of statements: {dict(errors)}")
    return any(outcome == "FAILED" for _, outcome in counts)


if __name__ == "__main__":
    sys.exit(main())
