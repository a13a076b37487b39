#!/usr/bin/python3
"""Fits the prices of scale_sim to the CPU time of real servers, and predicts runs that the fit has not seen.

    fit_scale.py measure > RUNS      real servers from SHERD_BIN, in about six minutes
    fit_scale.py fit RUNS SCALE_SIM  a build that counts basic blocks; prints the prices and the errors

The servers and their clients share one core, and so do the simulated ones. The real threads have the scheduling policy
SCHED_BATCH, under which a thread that wakes does not preempt the running one, as in the simulator. The data is in /dev/shm,
so a sync takes no time. Other programs on the machine can only add CPU time, so the lowest round of a run counts.
fit_scale_runs.jsonl has the runs behind the prices of scale_sim, and test/sim/simulators.md has the results.
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from cluster import query  # noqa: E402
from server import await_that, expect  # noqa: E402
from servers import Servers  # noqa: E402

ROWS, BRANCHES = 32, 150  # the defaults of scale_sim
KEY = f"\\set k random(0, {ROWS - 1}) * :clients + :first + :client_id\n"
SCRIPTS = {
    "read": KEY + "SELECT v FROM t WHERE id = :k;",
    "update": KEY + "UPDATE t SET v = v + 1 WHERE id = :k;",
    "tpcb": f"""\\set a random(0, {BRANCHES * 100 - 1})
\\set t random(0, {BRANCHES * 10 - 1})
\\set b random(0, {BRANCHES - 1})
\\set delta random(1, 5000)
BEGIN;
UPDATE accounts SET v = v + :delta WHERE id = :a;
SELECT v FROM accounts WHERE id = :a;
UPDATE tellers SET v = v + :delta WHERE id = :t;
UPDATE branches SET v = v + :delta WHERE id = :b;
INSERT INTO history VALUES (:t, :b, :a, :delta, CURRENT_TIMESTAMP);
COMMIT;""",
}
# Settings of scale_sim, the numbers of clients for each loop, and the loads.
FITTED = [({"nodes": 1, "loops": 1, "shards": 1}, (2, 32), SCRIPTS),
          ({"nodes": 1, "loops": 4, "shards": 12}, (2, 16), SCRIPTS),
          ({"nodes": 3, "loops": 1, "shards": 9}, (4, 32), SCRIPTS)]
PREDICTED = [({"nodes": 3, "loops": 8, "shards": 42}, (2, 8), ("read", "update"))]
ROUNDS, SECONDS = 5, 2
ONE_CORE = {"cores": 1, "driver_ns": 6000, "latency_ns": 0, "hop_ns": 0, "sync_ns": 0, "warm_ms": 100, "run_ms": 200}
# Several prices rise and fall together in all runs. This weight draws each toward its first estimate, in nanoseconds.
PRIOR_WEIGHT = 0.01
PRIOR = {"blocks_ns": 1500, "turn_ns": 1000, "wake_ns": 3000, "post_ns": 1000, "rpc_ns": 12000, "raft_ns": 5000, "bytes_ns": 1000,
         "client_ns": 6000, "get_ns": 1000, "put_ns": 1000, "log_ns": 6000}


class Rig:
    def __init__(self, stack, settings):
        self.settings, count = settings, settings["nodes"]
        self.dir = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        values = {"node.loops": settings["loops"], "cluster.follow_after": "0s", "raft.election_ms": 3000}
        servers = stack.enter_context(Servers(count, values, own=lambda n: {"storage.data_dir": f"{self.dir}/node{n}"}))
        self.nodes = list(servers.values())
        self.conn = stack.enter_context(contextlib.closing(self.nodes[0].connect()))

    def make_tables(self, clients, has_tpcb):
        shards = self.settings["shards"]
        sharding = f"WITH (sharding = 'hash', shards = {shards})" if shards > 1 else ""
        tables = {"t": ROWS * clients * self.settings["loops"] * len(self.nodes)}
        if has_tpcb:
            tables |= {"branches": BRANCHES, "tellers": BRANCHES * 10, "accounts": BRANCHES * 100}
            query(self.conn, f"CREATE TABLE history (tid int, bid int, aid int, v int, at timestamp) {sharding}")
        for name, rows in tables.items():
            query(self.conn, f"CREATE TABLE {name} (id int PRIMARY KEY, v int NOT NULL) {sharding}")
            query(self.conn, f"INSERT INTO {name} SELECT generate_series(0, {rows - 1}), 0")
        await_that(self.is_spread, "the leaders are spread", 120)

    def is_spread(self):
        led = [count for count, in query(self.conn, "SELECT count(*) FROM sherd_shard_load GROUP BY leader_node")]
        return len(led) == len(self.nodes) and sum(led) >= self.settings["shards"] and max(led) - min(led) <= 2

    def cpu_ns(self):
        total = 0
        for node in self.nodes:
            for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has just ended.
                    total += int((task / "schedstat").read_text().split()[0])
        return total

    def drive(self, load, clients, *length):
        """Returns the number of transactions, and the servers' CPU time."""
        (self.dir / "load.sql").write_text(SCRIPTS[load] + "\n")
        each, before = clients * self.settings["loops"], self.cpu_ns()
        drivers = [subprocess.Popen(
            ["pgbench", "-h", "127.0.0.1", "-p", str(node.ports["sql"]), "-U", "sherd", "-n", "-c", str(each), *length,
             f"-Dclients={each * len(self.nodes)}", f"-Dfirst={each * n}", "-f", str(self.dir / "load.sql"), "sherd"],
            env=os.environ | {"PGOPTIONS": "-c sherd.read_leases=off"}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            for n, node in enumerate(self.nodes)]
        texts = [driver.communicate()[0] for driver in drivers]
        expect(all(driver.returncode == 0 for driver in drivers), "\n".join(texts))
        return sum(int(re.search(r"actually processed: (\d+)", text)[1]) for text in texts), self.cpu_ns() - before


def measure(_):
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    with contextlib.ExitStack() as stack:
        trials = []
        for group in FITTED + PREDICTED:
            settings, client_counts, loads = group
            servers = Rig(stack, settings)
            servers.make_tables(max(client_counts), "tpcb" in loads)
            for load in loads:
                servers.drive(load, min(client_counts), "-t", "100")
                for clients in client_counts:
                    trials.append((servers, {"settings": settings | {"clients": clients}, "load": load, "is_fitted": group in FITTED,
                                             "cpu_us": []}))
        for _ in range(ROUNDS):  # Each round has all runs, so that a busy spell of the machine does not favor some.
            for servers, run in trials:
                load, clients = run["load"], run["settings"]["clients"]
                first_count, first_ns = servers.drive(load, clients, "-t", "1")  # what connecting costs
                count, ns = servers.drive(load, clients, "-T", str(SECONDS))
                run["cpu_us"].append(round((ns - first_ns) / (count - first_count) / 1000, 1))
    for _, run in trials:
        print(json.dumps(run))


def simulate(program, run, prices):
    """Returns how often a transaction is charged each price."""
    settings = run["settings"] | prices | ONE_CORE
    text = subprocess.run([program, *(f"{name}={round(value)}" for name, value in settings.items()), run["load"]],
                          stdout=subprocess.PIPE, text=True, check=True).stdout
    charged = json.loads(text.splitlines()[-1])["charged"]
    expect(charged["blocks_ns"] > 0, f"{program} was built without -DSHERD_COUNT_BLOCKS=ON")
    return charged


def price_of(charged, prices):
    return sum(count * prices[name] for name, count in charged.items())


def least_squares(rows):
    """Prices of at least a tenth of the first estimates that minimize the relative errors, by coordinate descent."""
    prices = dict(PRIOR)
    for _ in range(2000):
        for name, prior in PRIOR.items():
            slope = sum(charged[name] * (price_of(charged, prices) - ns) / ns**2 for charged, ns in rows)
            curvature = sum((charged[name] / ns)**2 for charged, ns in rows)
            weight = PRIOR_WEIGHT / prior**2
            prices[name] = max(prior / 10, prices[name] - (slope + weight * (prices[name] - prior)) / (curvature + weight))
    return prices


def fit(args):
    runs = [json.loads(line) for line in pathlib.Path(args.runs).read_text().splitlines()]
    prices = PRIOR
    for _ in range(2):  # The sizes of batches depend on the prices.
        prices = least_squares([(simulate(args.scale_sim, run, prices), 1000 * min(run["cpu_us"]))
                                for run in runs if run["is_fitted"]])
    print(" ".join(f"{name}={ns:.0f}" for name, ns in prices.items()))
    print("\n| run | | real, us | simulated, us | error |\n" + "|---" * 5 + "|")
    for run in runs:
        real, simulated = min(run["cpu_us"]), price_of(simulate(args.scale_sim, run, prices), prices) / 1000
        settings = " ".join(f"{name}={value}" for name, value in run["settings"].items())
        print(f"| {settings} {run['load']} | {'fitted' if run['is_fitted'] else 'predicted'} | {real:.1f} | {simulated:.1f} | "
              f"{simulated / real - 1:+.0%} |", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(required=True)
    commands.add_parser("measure").set_defaults(run=measure)
    fitting = commands.add_parser("fit")
    fitting.add_argument("runs")
    fitting.add_argument("scale_sim")
    fitting.set_defaults(run=fit)
    args = parser.parse_args()
    args.run(args)


if __name__ == "__main__":
    main()
