"""The part of the scaling benchmark that runs on a host: drive.py prepare|LOAD one|all ADDRESS NODES LOOPS

`prepare` fills the cluster with one loop or with all LOOPS a node. A load runs pgbench against the node at ADDRESS, and
prints what it measured as JSON. scripts/scale.py puts this file beside the programs, the certificates and options.json.
"""
import collections
import json
import os
import pathlib
import re
import resource
import signal
import ssl
import subprocess
import sys
import time
import urllib.request

from sherd import sherd_with_port  # These two modules come from the role.
from sherd_status import sherd_problems

HERE = pathlib.Path(__file__).resolve().parent
BRANCHES_MIN = 150
TELLERS_A_BRANCH = 10
ACCOUNTS_A_BRANCH = 1000
SHARDS_A_LOOP = 2
SHARDS_MAX = 1024
MARGIN_S = 2  # of load before and after a measurement, because the generators do not start at the same instant
START_S = 60
SPREAD_S = 600

KEYS = f"""\\set aid random(1, {ACCOUNTS_A_BRANCH} * :scale)
\\set delta random(-5000, 5000)
"""
READ = "SELECT balance FROM accounts WHERE id = :aid \\gset\n"  # \gset fails without a row.
UPDATE = "UPDATE accounts SET balance = balance + :delta WHERE id = :aid;\n"
LOADS = {"read": KEYS + READ, "update": KEYS + UPDATE, "tpcb": f"""{KEYS}\\set tid random(1, {TELLERS_A_BRANCH} * :scale)
\\set bid random(1, :scale)
BEGIN;
{UPDATE}{READ}UPDATE tellers SET balance = balance + :delta WHERE id = :tid;
UPDATE branches SET balance = balance + :delta WHERE id = :bid;
INSERT INTO history VALUES (:tid, :bid, :aid, :delta, CURRENT_TIMESTAMP);
END;
"""}


class Node:
    """A node of one of the two clusters. Both have the same rows."""

    def __init__(self, cluster: str, address: str, nodes: int, all_loops: int) -> None:
        options = json.loads((HERE / "options.json").read_text())
        self.address, self.port, self.nodes = address, options["ports"][cluster], nodes
        self.loops = 1 if cluster == "one" else all_loops
        self.clients, self.seconds = options["clients"] * self.loops, options["seconds"]
        self.branches = max(BRANCHES_MIN, options["clients"] * all_loops * nodes)

    def sherd(self, *arguments: str) -> str:
        command = [str(HERE / "bin/sherd"), *arguments, "-h", self.address, "-p", str(self.port + 1), "--certs", str(HERE / "certs")]
        return subprocess.run(command, capture_output=True, text=True, check=True, env={"LD_LIBRARY_PATH": str(HERE / "lib")}).stdout

    def obstacles(self) -> list[str]:
        """What a measurement would suffer from: missing nodes or replicas, and leaders that are still to be moved."""
        try:
            status = self.sherd("status", "--json")
        except subprocess.CalledProcessError as error:
            return [error.stderr]
        numbers = range(1, self.nodes + 1)
        leaders = collections.Counter(shard["leader"] for shard in json.loads(status)["shards"])
        led = [leaders[number] for number in numbers]
        return [*sherd_problems(status, numbers, self.nodes), *([f"the nodes lead {led} shards"] if max(led) - min(led) > 2 else [])]

    def await_spread(self, seconds: int) -> None:
        deadline = time.monotonic() + seconds
        while obstacles := self.obstacles():
            if time.monotonic() > deadline:
                sys.exit(f"the cluster on ports {self.port} to {self.port + 3} is not ready after {seconds} s: {'; '.join(obstacles)}")
            time.sleep(1)

    def prepare(self) -> None:
        self.await_spread(START_S)
        sharding = f"WITH (sharding = 'hash', shards = {min(SHARDS_MAX, SHARDS_A_LOOP * self.loops * self.nodes)})"
        self.sherd("sql", "-c", f"CREATE TABLE history (tid int, bid int, aid int, delta int, mtime timestamp) {sharding}")
        for table, rows in (("branches", 1), ("tellers", TELLERS_A_BRANCH), ("accounts", ACCOUNTS_A_BRANCH)):
            self.sherd("sql", "-c", f"CREATE TABLE {table} (id int PRIMARY KEY, balance bigint, filler char(84)) {sharding}",
                       "-c", f"INSERT INTO {table} SELECT generate_series(1, {rows * self.branches}), 0, ''")
        self.await_spread(SPREAD_S)

    def sample(self, pgbench: int) -> list[float]:
        """In seconds: the time, and how long the node's loops, this host's average core and pgbench have been busy."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(
            context=ssl.create_default_context(cafile=HERE / "certs/ca.crt")))
        with opener.open(f"https://{sherd_with_port(self.address, self.port + 3)}/metrics", timeout=30) as response:
            loops = re.findall(r"^sherd_loop_busy_microseconds_total\S* (\S+)", response.read().decode(), re.M)
        user, nice, system, _, _, irq, softirq, steal = map(int, pathlib.Path("/proc/stat").read_text().split()[1:9])
        own = sum(map(int, pathlib.Path(f"/proc/{pgbench}/stat").read_text().split()[13:15]))
        ticks = os.sysconf("SC_CLK_TCK") * os.sysconf("SC_NPROCESSORS_ONLN")
        host = user + nice + system + irq + softirq + steal
        return [time.monotonic(), sum(map(float, loops)) / 1e6 / self.loops, host / ticks, own / ticks]

    def measure(self, load: str) -> dict[str, float]:
        """pgbench's own time limit includes connecting, so it is ended by the signal of that limit instead."""
        threads = min(self.clients, len(os.sched_getaffinity(0)))
        command = [str(HERE / "bin/pgbench"), "--no-vacuum", "--protocol=prepared", "--max-tries=100", "--progress=1", "--file=-",
                   f"--define=scale={self.branches}", f"--client={self.clients}", f"--jobs={threads}", f"--time={self.seconds + START_S}"]
        environment = {"LD_LIBRARY_PATH": str(HERE / "lib"), "PGHOST": self.address, "PGPORT": str(self.port), "PGUSER": "sherd",
                       "PGSSLMODE": "verify-full", "PGSSLROOTCERT": str(HERE / "certs/ca.crt"),
                       "PGSSLCERT": str(HERE / "certs/client.sherd.crt"), "PGSSLKEY": str(HERE / "certs/client.sherd.key")}
        files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        output, rates = "", []
        samples: list[list[float]] = []
        with subprocess.Popen(command, env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as pgbench:
            assert pgbench.stdin and pgbench.stdout
            with pgbench.stdin:
                pgbench.stdin.write(LOADS[load])
            for line in pgbench.stdout:
                output += line
                progress = re.match(r"progress: ([\d.]+) s, ([\d.]+) tps", line)
                if not progress or (at := float(progress[1])) < MARGIN_S:
                    continue
                if len(samples) < 2:
                    rates.append((at, float(progress[2])))
                    if not samples or round(at - rates[0][0]) >= self.seconds:
                        samples.append(self.sample(pgbench.pid))
                elif round(at - rates[-1][0]) >= MARGIN_S:
                    pgbench.send_signal(signal.SIGALRM)
        if pgbench.returncode != 0 or len(samples) < 2:
            sys.exit(f"pgbench has failed, or has ended before the measurement:\n{output[-3000:]}")
        count = sum((now - before) * rate for (before, _), (now, rate) in zip(rates, rates[1:]))
        elapsed, loops, host, own = (after - before for before, after in zip(*samples))
        return {"rate": count / (rates[-1][0] - rates[0][0]), "loops_busy": loops / elapsed, "generator_busy": host / elapsed,
                "pgbench_busy": own / elapsed, "loops": self.loops, "branches": self.branches}


def main() -> None:
    action, cluster, address, nodes, loops = sys.argv[1:]
    node = Node(cluster, address, int(nodes), int(loops))
    try:
        if action == "prepare":
            node.prepare()
        else:
            print(json.dumps(node.measure(action)))
    except subprocess.CalledProcessError as error:
        sys.exit(f"{error}\n{error.stderr}")


if __name__ == "__main__":
    main()
