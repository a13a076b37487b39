#!/usr/bin/python3
"""sherd beside PostgreSQL with two synchronous standbys, or beside another build of sherd, on one machine, in turn, in one run.

    test/bench/compare.py [--seconds N] [--rounds N] [--scale N] [--only NAME,...] [--against DIRECTORY]

--against names the directory of the other build's binaries, which then stand where PostgreSQL does. A row whose throughput falls and
whose server CPU rises by more than 5 % is marked "slower", and the exit status is 3.

Needs root (PostgreSQL runs as user postgres) and the packages of scripts/install-packages.sh --tests, for its rows also
sysbench. Both systems have three nodes on loopback and share the cores with the load driver (pgbench, sysbench). The order
alternates from round to round, and none is dropped; medians and the range of the ratios are printed as a Markdown table.
SHERD_BIN names the directory of the release binaries.
Server CPU: user + system time of all server processes over the run, per transaction. "failed" counts transactions that
ended with an error at the client (40001, 40P01), sysbench's included, which runs them again. Each system runs at its
default isolation level (PostgreSQL: READ COMMITTED, sherd: SERIALIZABLE) where the row does not say another.

Then come large statements (large.py; --only large, or parts of their names). Of sherd alone: clients at a node that does
not lead (--only elsewhere), and how long it takes until that node leads (--only follow); the latency of a commit over two shards beside one in each of them, and how long a deadlock
between two shards stands until its victim hears 40P01.
"""
import argparse
import json
import os
import re
import statistics
import sys
import tempfile
import threading
import time

import psycopg2

import large
from systems import Postgres, Sherd, await_quiet, connect, in_turn, run, run_sysbench, sh, spread_text, sysbench_options
from table import SLOWER_STATUS, Table

from server import await_that

FAR = ", at another node"
SPREAD_SHARDS = 6  # of bench_spread: each of three nodes leads two


def keys_by_shard(cur):
    """Two rows of bench_spread in each of its shards: {shard: [key, key]}."""
    found = {}
    for k in range(400):
        cur.execute("EXPLAIN SELECT v FROM bench_spread WHERE id = %s", (k,))
        shard = re.search(r"Shards: (\d+)", "\n".join(r[0] for r in cur.fetchall())).group(1)
        found.setdefault(int(shard), []).append(k)
        if len(found) == SPREAD_SHARDS and all(len(ks) >= 2 for ks in found.values()):
            return found
    raise RuntimeError(f"bench_spread lies in {len(found)} shards")


def commit_latency(sherd, rounds):
    """Median latency of COMMIT alone after two UPDATEs, in one shard and in two, by who leads them, in turn."""
    conn = connect(sherd)
    cur = conn.cursor()
    keys = keys_by_shard(cur)
    here = (conn.info.port - sherd.cluster.port) // 10 + 1
    end = time.monotonic() + 60
    near = far = ()
    while len(near) < 2 or len(far) < 2:  # new shards get their leaders, then those are spread
        if time.monotonic() > end:
            raise RuntimeError(f"the leaders of bench_spread are not spread: {leader}")
        nodes = json.loads(sherd.cluster.cli("status", "-p", str(conn.info.port + 1), "--json").stdout)["nodes"]
        leader = {r["shard"]: n["node"] for n in nodes for r in n["replicas"] if r["leader"]}
        near = [k for s, k in sorted(keys.items()) if leader.get(s) == here]
        far = [k for s, k in sorted(keys.items()) if leader.get(s, here) != here]
        time.sleep(0.2)
    pairs = {"one, led here": near[0], "one, led elsewhere": far[0], "two, led here": (near[0][0], near[1][0]),
             "two, one of them led here": (near[0][0], far[0][0]), "two, led elsewhere": (far[0][0], far[1][0])}
    took = {name: [] for name in pairs}
    for _ in range(200 * rounds):
        for name, both in pairs.items():
            for key in both:
                cur.execute("UPDATE bench_spread SET v = v + 1 WHERE id = %s", (key,))
            begin = time.monotonic()
            conn.commit()
            took[name].append(time.monotonic() - begin)
    conn.close()
    ms = {name: statistics.median(t) * 1e3 for name, t in took.items()}
    print("\nCOMMIT, 1 client, shards written: " + ", ".join(f"{name} {v:.2f} ms" for name, v in ms.items()))
    one_here, one_far, two_here, two_mixed, two_far = ms.values()
    print(f"Two over one, led alike: here {two_here / one_here:.2f}x, elsewhere {two_far / one_far:.2f}x; one of them here: "
          f"{two_mixed / one_far:.2f}x of one elsewhere, {two_mixed / one_here:.2f}x of one here. Over any leaders of three "
          f"nodes: {(two_here + 4 * two_mixed + 4 * two_far) / 9 / ((one_here + 2 * one_far) / 3):.2f}x")


def deadlock_latency(sherd, rounds):
    """Two sessions lock two rows of two shards crosswise: from the second wait to the victim's error."""
    conns = [connect(sherd) for _ in range(2)]
    curs = [c.cursor() for c in conns]
    a, b = [keys[0] for keys in list(keys_by_shard(curs[0]).values())[:2]]
    for c, cur in zip(conns, curs):
        c.commit()
        cur.execute("SET sherd.auto_retry = off")
        c.commit()
    took = []
    for _ in range(10 * rounds):
        curs[0].execute("UPDATE bench_spread SET v = v + 1 WHERE id = %s", (a,))
        curs[1].execute("UPDATE bench_spread SET v = v + 1 WHERE id = %s", (b,))
        errors = []

        def cross(i, key):
            try:
                curs[i].execute("UPDATE bench_spread SET v = v + 1 WHERE id = %s", (key,))
            except psycopg2.Error as e:
                errors.append((time.monotonic() - begin, e.pgcode))
                conns[i].rollback()

        threads = [threading.Thread(target=cross, args=(0, b)), threading.Thread(target=cross, args=(1, a))]
        begin = time.monotonic()
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        if [code for _, code in errors] != ["40P01"]:
            raise RuntimeError(f"a deadlock ended with {errors}")
        took.append(errors[0][0])
        for c in conns:
            c.rollback()
    for c in conns:
        c.close()
    print(f"Deadlock over two shards: 40P01 after {statistics.median(took) * 1e3:.0f} ms, at most {max(took) * 1e3:.0f} ms "
          f"({len(took)} times)")


def schema_latency(name, conn, rounds):
    """Medians of CREATE TABLE and DROP TABLE beside 1,000 other tables; DROP and TRUNCATE of 200,000 rows, once each."""
    conn.autocommit = True
    cur = conn.cursor()

    def ms(sql):
        begin = time.monotonic()
        cur.execute(sql)
        return (time.monotonic() - begin) * 1e3

    ms("".join(f"CREATE TABLE IF NOT EXISTS beside{i} (id serial PRIMARY KEY);" for i in range(1000)))
    took = [(ms("CREATE TABLE t (id serial PRIMARY KEY, a text UNIQUE, b int REFERENCES beside0, c jsonb CHECK (c ? 'k'))"),
             ms("DROP TABLE t")) for _ in range(20 * rounds)]
    create, drop = (statistics.median(column) for column in zip(*took))
    for table in ("t", "u"):
        ms(f"CREATE TABLE {table} AS SELECT i FROM generate_series(1, 200000) i")
        ms(f"SELECT count(*) FROM {table}")
    print(f"{name}: CREATE TABLE {create:.1f} ms, DROP TABLE {drop:.1f} ms; of 200,000 rows DROP {ms('DROP TABLE t'):.1f} ms, "
          f"TRUNCATE {ms('TRUNCATE u'):.1f} ms")
    ms("DROP TABLE u")


def rates_at(nodes, args, a):
    """Plain pgbench runs on one cluster, at each of the nodes in turn. The leader stays where it is."""
    rates = {node: [] for node in nodes}
    nodes[0].balance("off")
    leader = nodes[0].leader()
    for i in range(a.rounds):
        for node in in_turn(nodes, i):
            rates[node].append(run(node, args, a.seconds)["tps"])
    if nodes[0].leader() != leader:
        raise RuntimeError("the leader has changed")
    nodes[0].balance("on")
    return rates.values()


def elsewhere(sherd, loads, a):
    table = Table("workload", "at the leader, tps", "at another node, tps", "ratio")
    for name, args in loads.items():
        near, far = rates_at([sherd.at(0), sherd.at(1)], args, a)
        table.add(name, f"{statistics.median(near):,.0f}", f"{statistics.median(far):,.0f}", spread_text(far, near))


def leaders_follow(sherd, loads):
    """How long one client works at another node until that node leads."""
    far, begin = sherd.at(1), time.monotonic()
    while sherd.leader() != far.node and time.monotonic() - begin < 300:
        run(far, loads["point read, prepared, 1 client"], 2)
    print(f"\nAfter {time.monotonic() - begin:.0f} s of one reader at node {far.node}, node {sherd.leader()} leads.", flush=True)


def main():
    ap = argparse.ArgumentParser()
    ap.add_argument("--seconds", type=int, default=2)
    ap.add_argument("--rounds", type=int, default=7)
    ap.add_argument("--scale", type=int, default=10)
    ap.add_argument("--only", default="", help="parts of the names of rows, separated by commas without a space; $ is the end of a name; "
                    "also: large, elsewhere, follow, schema, commit, deadlock")
    ap.add_argument("--against", metavar="DIRECTORY", help="binaries of another build of sherd, in place of PostgreSQL")
    a = ap.parse_args()
    slower = []
    with tempfile.NamedTemporaryFile("w", suffix=".sql") as insert, tempfile.NamedTemporaryFile("w", suffix=".sql") as hot:
        insert.write("\\set k random(1, 1000000)\nINSERT INTO bench_insert (k, v) VALUES (:k, '" + "x" * 100 + "');\n")
        insert.flush()
        hot.write("UPDATE bench_hot SET v = v + 1 WHERE id = 1;\n")
        hot.flush()
        loads = {
            "insert, 1 client": ["-f", insert.name, "-c", "1"],
            "insert, 64 clients": ["-f", insert.name, "-c", "64", "-j", "2"],
            "point read, prepared, 1 client": ["-S", "-M", "prepared", "-c", "1"],
            "point read, prepared, 32 clients": ["-S", "-M", "prepared", "-c", "32", "-j", "2"],
            f"TPC-B scale {a.scale}, prepared, 1 client": ["-M", "prepared", "-c", "1"],
            f"TPC-B scale {a.scale}, prepared, 32 clients": ["-M", "prepared", "-c", "32", "-j", "2"],
            "one row, prepared, 64 clients": ["-f", hot.name, "-M", "prepared", "-c", "64", "-j", "2"],
        }
        for name in ("oltp_read_only", "oltp_read_write", "oltp_write_only", "oltp_update_index"):
            loads[f"sysbench {name}, 32 threads"] = [name, "", "--threads=32"]
        for level in ("read committed", "serializable"):
            loads[f"sysbench oltp_read_write, 32 threads, both {level.upper()}"] = ["oltp_read_write", level, "--threads=32"]
        loads.update({name + FAR: args for name, args in loads.items() if not a.against and ("read_only" in name or "both" in name)})

        def is_wanted(name):
            return not a.only or any(o in name + "$" for o in re.split(",(?! )", a.only))

        placed = {k: v for k, v in loads.items() if "TPC-B" in k or "point read" in k}
        loads = {k: v for k, v in loads.items() if is_wanted(k)}
        with (Sherd("the other build", a.against) if a.against else Postgres()) as other, Sherd() as sherd:
            systems = (other, sherd)
            for s in systems:
                env = {**os.environ, **s.env()}
                sh(["psql", "-X", "-q", "-c", "CREATE TABLE bench_insert (id bigserial PRIMARY KEY, k int, v text)"], env=env)
                sh(["psql", "-X", "-q", "-c", "CREATE TABLE bench_hot (id int PRIMARY KEY, v bigint)", "-c",
                    "INSERT INTO bench_hot VALUES (1, 0)"], env=env)
                if placed.keys() & loads.keys() or (s is sherd and (is_wanted("elsewhere") or is_wanted("follow"))):
                    sh(["pgbench", "-i", "-q", "-s", str(a.scale)], env=env)
                if any("sysbench" in k for k in loads):
                    sh(["sysbench", "oltp_read_write", *sysbench_options(s.env()), "prepare"])
            await_quiet(systems)
            table = Table("workload", f"{other.name}, tps", "sherd, tps", "ratio of tps", "ratio of CPU",
                          f"failures per commit: {other.name}, sherd", details=[f"{s.name}: avg ms, CPU us" for s in systems])
            for name, args in loads.items():
                got = {s: [] for s in systems}
                if name.endswith(FAR):
                    sherd.balance("off")  # or the leader would follow the clients
                for i in range(a.rounds):
                    for s in in_turn(systems, i):
                        where = s.at(1) if s is sherd and name.endswith(FAR) else s
                        got[s].append((run_sysbench if "sysbench" in name else run)(where, args, a.seconds))
                sherd.balance("on")
                medians = [{k: statistics.median(r[k] for r in got[s]) for k in ("tps", "ms", "cpu")} for s in systems]
                failed = [sum(r["failed"] for r in got[s]) / max(1, sum(r["commits"] for r in got[s])) for s in systems]
                ratios = [y["tps"] / x["tps"] for x, y in zip(got[other], got[sherd])]
                cpu = statistics.median(y["cpu"] / x["cpu"] for x, y in zip(got[other], got[sherd]))
                is_slower = a.against and statistics.median(ratios) < 0.95 and cpu > 1.05
                table.add(name, *(f"{m['tps']:,.0f}" for m in medians), spread_text(ratios, [1] * a.rounds),
                          f"{cpu:.2f}{' slower' if is_slower else ''}", ", ".join(f"{n:.3g}" for n in failed) if any(failed) else "",
                          *(f"{m['ms']:.2f}, {m['cpu']:.0f}" for m in medians))
                if is_slower:
                    slower.append(name)
            if is_wanted("elsewhere"):
                elsewhere(sherd, placed, a)
            if is_wanted("follow"):
                leaders_follow(sherd, placed)
            slower += large.compare(other, lambda name: is_wanted("large " + name), a.rounds)
            if is_wanted("schema") and not a.against:
                schema_latency(other.name, connect(other), a.rounds)
                leader = sherd.cluster.shard_leader()
                schema_latency("sherd, at the leader", sherd.cluster.connect(leader), a.rounds)
                schema_latency("sherd, at another node", sherd.cluster.connect(leader % 3 + 1), a.rounds)
            if is_wanted("commit") or is_wanted("deadlock"):
                env = {**os.environ, **sherd.env()}
                sh(["psql", "-X", "-q", "-c", "CREATE TABLE bench_spread (id int PRIMARY KEY, v bigint) "
                    f"WITH (sharding = 'hash', shards = {SPREAD_SHARDS})",
                    "-c", "INSERT INTO bench_spread SELECT i, 0 FROM generate_series(0, 399) i"], env=env)
                await_that(lambda: not sh(["psql", "-XAtc", "TABLE sherd_jobs"], env=env).strip(), "the buckets get their shards")
            if is_wanted("commit"):
                commit_latency(sherd, a.rounds)
            if is_wanted("deadlock"):
                deadlock_latency(sherd, a.rounds)
    return SLOWER_STATUS if slower else 0


if __name__ == "__main__":
    sys.exit(main())
