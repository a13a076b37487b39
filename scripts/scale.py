#!/usr/bin/python3
"""Measures on hosts of an Ansible inventory how much faster a cluster is with all event loops than with one a node.

    scripts/scale.py -i INVENTORY --nodes PATTERN [--generators PATTERN]

It starts two throw-away clusters on the nodes, and runs pgbench against them in turn. It refuses hosts that run sherd,
installs nothing, and removes what it has made, also after a failure or Ctrl-C. The table goes to standard output.
Other arguments go to ansible-playbook. docs/operating/scaling.md explains the method and the table.
"""
import argparse
import collections
import glob
import json
import os
import pathlib
import re
import secrets
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parent.parent
ANSIBLE = ROOT / "ansible"
LOADS = {"read": "point reads", "update": "updates of one row", "tpcb": "TPC-B"}
GLIBC = re.compile(r"lib(c|m|dl|rt|pthread|resolv)\.so")  # These must match the host's loader.
SATURATED = 0.8
PGBENCH_SHARE_MAX = 0.1  # of a node's host, which the server may saturate
SETUP_S = 1800
OVERHEAD_S = 30  # of a measurement

Result = dict[str, Any]  # An entry of plan(), with what drive.py has measured at one node.


def plan(rounds: int) -> list[dict[str, Any]]:
    """Round 0 lets a cluster adapt to the load, and does not count."""
    return [{"load": load, "round": number, "cluster": cluster,
             "title": f"{name}, {f'round {number} of {rounds}' if number else 'warm-up'}, cluster '{cluster}'"}
            for load, name in LOADS.items() for number in range(rounds + 1)
            for cluster in (("one", "all") if number % 2 else ("all", "one"))]


def generator_warnings(results: list[Result]) -> list[str]:
    """A generator may drive several nodes, with one pgbench for each."""
    hosts = collections.defaultdict(list)
    for r in results:
        hosts[r["load"], r["loops"], r["round"], r["generator"]].append(r)
    nodes, limits = {r["node"] for r in results}, collections.defaultdict(set)
    for (load, loops, _, generator), same in hosts.items():
        share = sum(r["pgbench_busy"] for r in same)
        if same[0]["generator_busy"] > SATURATED and (generator not in nodes or share > PGBENCH_SHARE_MAX):
            limits[load, loops].add(generator)
    return [f"Warning: the load generator limited {LOADS[load]} with {loops_text(loops)}: pgbench lacked free cores on "
            f"{', '.join(sorted(names))}. See --generators." for (load, loops), names in limits.items()]


def loops_text(count: int) -> str:
    return "1 loop" if count == 1 else f"{count} loops"


def report(results: list[Result], args: argparse.Namespace) -> str:
    results = [r for r in results if r["round"] > 0]
    nodes, generators = (", ".join(dict.fromkeys(r[key] for r in results)) for key in ("node", "generator"))
    loops = max(r["loops"] for r in results)
    rows = [["load", "1 loop, tps", f"{loops} loops, tps", "ratio", "loops busy"]]
    warnings = generator_warnings(results)
    for load, name in LOADS.items():
        clusters = [[r for r in results if (r["load"], r["cluster"]) == (load, cluster)] for cluster in ("one", "all")]
        one, many = ([sum(r["rate"] for r in cluster if r["round"] == n + 1) for n in range(args.rounds)] for cluster in clusters)
        ratios = [b / a if a else float("nan") for a, b in zip(one, many)]
        busy = [statistics.mean(r["loops_busy"] for r in cluster) for cluster in clusters]
        rows.append([name, spread(one, ",.0f"), spread(many, ",.0f"), spread(ratios, ".2f"), f"{busy[0]:.0%}; {busy[1]:.0%}"])
        if busy[0] < SATURATED:
            warnings.append(f"Warning: {name} did not saturate 1 loop, so more clients alone inflate the ratio. Raise --clients.")
    widths = [max(map(len, column)) for column in zip(*rows)]
    return "\n".join([
        f"{loops} loops a node against 1, on {nodes}, with TLS. pgbench ran on {generators}.",
        f"{args.clients} clients for each loop, {results[0]['branches']} branches, all tables hash-sharded.",
        f"Median (lowest to highest) of {args.rounds} alternating rounds of {args.seconds} s.", "",
        *("   ".join(map(str.ljust, row, widths)).rstrip() for row in rows), "", *warnings]).rstrip()


def spread(values: list[float], form: str) -> str:
    return f"{statistics.median(values):{form}} ({min(values):{form}} to {max(values):{form}})"


def stage(directory: pathlib.Path, args: argparse.Namespace, scale: dict[str, Any]) -> None:
    """Links what the hosts need into the directory, and makes a certificate authority for this run."""
    files = {"bin/sherdd": args.bin / "sherdd", "bin/sherd": args.bin / "sherd", "bin/pgbench": args.pgbench}
    libraries = subprocess.run(["ldd", *files.values()], stdout=subprocess.PIPE, text=True, check=True).stdout
    files |= {f"lib/{name}": path for name, path in re.findall(r"(\S+) => (/.*) \(0x", libraries) if not GLIBC.match(name)}
    files |= {"drive.py": ANSIBLE / "scale/drive.py", "sherd.py": ANSIBLE / "roles/sherd/filter_plugins/sherd.py",
              "sherd_status.py": ANSIBLE / "roles/sherd/module_utils/sherd_status.py"}
    for name, source in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).symlink_to(os.path.realpath(source))
    (directory / "options.json").write_text(json.dumps(scale))
    (directory / "certs").mkdir()  # `sherd cert` would close it to the servers' user. The keys stay private.
    for what in (["create-ca"], ["create-client", "sherd"]):
        subprocess.run([args.bin / "sherd", "cert", *what, "--dir", directory / "certs"], stdout=subprocess.DEVNULL, check=True)


def play(book: str, variables: pathlib.Path, arguments: list[str]) -> bool:
    """Whether the playbook has succeeded. After an interrupt it has ended too, so that cleaning up cannot overtake it."""
    command = ["ansible-playbook", str(ANSIBLE / "scale" / book), *arguments, "--forks=512", f"--extra-vars=@{variables}"]
    environment = {"ANSIBLE_CONFIG": str(ANSIBLE / "ansible.cfg"), "ANSIBLE_INVENTORY_UNPARSED_FAILED": "true", **os.environ}
    with subprocess.Popen(command, stdout=sys.stderr, env=environment) as ansible:
        try:
            return ansible.wait() == 0
        except KeyboardInterrupt:
            ansible.send_signal(signal.SIGINT)
            ansible.wait()
            return False


def parse_arguments() -> tuple[argparse.Namespace, list[str]]:
    # Debian's /usr/bin/pgbench is a script that chooses among these.
    pgbench = max(glob.glob("/usr/lib/postgresql/[1-9][0-9]/bin/pgbench"), default=shutil.which("pgbench") or "pgbench")
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("--nodes", required=True, metavar="PATTERN", help="the hosts of the clusters, such as a group or b1,b2,b3")
    parser.add_argument("--generators", metavar="PATTERN", help="the hosts that run pgbench (default: the nodes)")
    parser.add_argument("--loops", type=int, choices=range(2, 65), metavar="2..64", help="of a node (default: the cores of the smallest)")
    parser.add_argument("--clients", type=int, default=32, help="for each loop (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=4, help="after one that warms up (default: %(default)s)")
    parser.add_argument("--seconds", type=int, default=20, help="of each measurement (default: %(default)s)")
    parser.add_argument("--port", type=int, default=15440, help="the first of eight ports of a node (default: %(default)s)")
    parser.add_argument("--dir", default="/var/lib", help="where each host gets a temporary directory (default: %(default)s)")
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="the directory of sherdd and sherd")
    parser.add_argument("--pgbench", type=pathlib.Path, default=pgbench, help="version 15 or later (default: %(default)s)")
    args, others = parser.parse_known_args()
    if min(args.clients, args.rounds, args.seconds) < 1:
        parser.error("--clients, --rounds and --seconds must be at least 1")
    if not re.fullmatch(r"(/[\w.-]+)+/?", args.dir, re.ASCII):
        parser.error("--dir must be an absolute path of letters, digits, dots, hyphens and underscores")
    for program, remedy in ((args.bin / "sherdd", "run scripts/build.sh, or set --bin"), ("ansible-playbook", "install ansible-core"),
                            (args.pgbench, "install PostgreSQL, or set --pgbench")):
        if not shutil.which(program):
            parser.error(f"{program} is missing: {remedy}")
    return args, others


def hang_up(*_: object) -> None:
    """The terminal has gone. Cleaning up must fail neither at its output nor at a second signal."""
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    nowhere = os.open(os.devnull, os.O_RDWR)
    for standard in range(3):
        os.dup2(nowhere, standard)
    raise KeyboardInterrupt


def main() -> int:
    args, others = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # Under nohup the benchmark goes on.
        signal.signal(signal.SIGHUP, hang_up)
    os.umask(0o022)  # The servers' user reads the staged files.
    name, runs = f"sherd-scale-{secrets.token_hex(4)}", plan(args.rounds)
    limit_s = SETUP_S + len(runs) * (args.seconds + OVERHEAD_S)
    with tempfile.TemporaryDirectory(prefix="sherd-scale-") as temporary:
        files, variables, results = (pathlib.Path(temporary, file) for file in ("files", "variables.json", "results.json"))
        scale = {"name": name, "dir": os.path.join(args.dir, name), "stage": str(files), "results": str(results), "runs": runs,
                 "nodes": args.nodes, "generators": args.generators or args.nodes, "loops": args.loops, "clients": args.clients,
                 "seconds": args.seconds, "ports": {"one": args.port, "all": args.port + 4}, "limit_s": limit_s}
        variables.write_text(json.dumps({"scale": scale}))
        stage(files, args, scale)
        is_measured = play("run.yaml", variables, others) and results.exists()
        is_clean = not files.with_suffix(".tar").exists() or play("clean.yaml", variables, others)  # run.yaml packs before any change.
        if is_measured:
            print(report(json.loads(results.read_text()), args))
        else:
            print(f"The benchmark has no result. If a server has failed, `journalctl -u '{name}*'` on its host says why.", file=sys.stderr)
    if not is_clean:
        print(f"Cleaning up has failed. Each host does it by itself {limit_s // 60} minutes after the start, or at once with:\n"
              f"    systemctl stop {name}; rm -rf {scale['dir']}", file=sys.stderr)
    return 0 if is_measured and is_clean else 1


if __name__ == "__main__":
    sys.exit(main())
