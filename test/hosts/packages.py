#!/usr/bin/python3
"""Runs each package on bare hosts with Debian 12 and 13, which have no compiler. Needs root."""
import argparse
import json
import os
import pathlib
import re
import shlex
import shutil
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from hosts import Hosts, run  # noqa: E402
from server import await_that, expect, run_cases  # noqa: E402

INSTALL = "sudo apt-get update && sudo DEBIAN_FRONTEND=noninteractive apt-get install -y"
FILL = ["CREATE EXTENSION postgis", "CREATE EXTENSION pgcrypto", "CREATE TABLE tracks (g geometry)",
        "CREATE INDEX ON tracks USING gist (ST_ConcaveHull(g, 0.5))",
        "INSERT INTO tracks VALUES ('LINESTRING(0 -0.01,10 0,20 -0.02,30 -0.01,40 0.01,50 0)')"]
# Each needs a library or a data file that the package has to bring or to depend on.
ANSWERS = {"SELECT GeometryType(ST_ConcaveHull(g, 0.5)) FROM tracks": "POLYGON",
           "SELECT ST_AsText(ST_Transform(ST_Point(9, 50, 4326), 31467), 2)": "POINT(3500074.92 5540407.24)",
           "SELECT encode(decrypt(encrypt('a', 'key', 'bf'), 'key', 'bf'), 'escape')": "a",
           "SELECT '2020-06-01 00:00Z'::timestamptz AT TIME ZONE 'Europe/Berlin'": "2020-06-01 02:00:00",
           "SELECT count(*) FROM sherd_check('tracks')": "0"}
PSQL_ARGUMENTS = ["-XAtq", "--set=ON_ERROR_STOP=1", *(f"--command={sql}" for sql in (*FILL, *ANSWERS))]


def ask(host, shell, sql, check=True):
    """Returns the last line of the result."""
    return host.ssh(f"{shell} --csv -c {shlex.quote(sql)}", check=check).strip().rpartition("\n")[2]


def expect_answers(host, shell):
    for sql, wanted in ANSWERS.items():
        answer = ask(host, shell, sql)
        expect(answer == wanted, f"{host.name}: {sql} gives {answer}")


def tarball(host):
    """A user without root runs three nodes, and restarts them."""
    host.ssh("mkdir unpacked && tar -xzf /mnt/shared/sherd-*.tar.gz --strip-components 1 -C unpacked")
    for statements in FILL, []:
        host.ssh("unpacked/bin/sherd local up")
        try:
            for sql in statements:
                ask(host, "unpacked/bin/sherd sql", sql)
            expect_answers(host, "unpacked/bin/sherd sql")
        finally:
            host.ssh("unpacked/bin/sherd local down")


def copy_node(folder):
    """With the libraries of its own prefix, which conda-forge's build finds relative to the program."""
    program = pathlib.Path(shutil.which("node")).resolve()
    libraries = map(os.path.normpath, re.findall(r"=> (/\S+)", run("ldd", str(program))))
    for file in program, *(path for path in map(pathlib.Path, libraries) if path.parent == program.parents[1] / "lib"):
        (folder / file.parent.name).mkdir(parents=True, exist_ok=True)
        shutil.copy(file, folder / file.parent.name)


def npm_package(host):
    """Debian's Node.js is too old, so the host gets this machine's, without npm. The package is unpacked as npm would do it."""
    host.ssh(f"{INSTALL} --no-install-recommends libatomic1 postgresql-client")
    folder = "node_modules/sherd-temporary"
    host.ssh(f"mkdir -p {folder} && tar -xzf /mnt/shared/*.tgz --strip-components 1 -C {folder}")
    said = host.ssh("/mnt/shared/node/bin/node", text_in=f"""require('sherd-temporary').start().then((db) => {{
        process.stdout.write(require('child_process').execFileSync('psql', [...{json.dumps(PSQL_ARGUMENTS)}, db.url]));
        return db.stop();
    }})""")
    expect(said.splitlines() == list(ANSWERS.values()), f"{host.name}: the answers are {said}")


def wheel(host):
    """It is unpacked as pip would do it, because Debian's pip recommends a compiler."""
    host.ssh(f"{INSTALL} --no-install-recommends unzip postgresql-client && unzip -q /mnt/shared/*.whl -d site")
    said = host.ssh("PYTHONPATH=site python3", text_in=f"""import sherd_temporary, subprocess
with sherd_temporary.start() as db:
    subprocess.run(["psql", *{PSQL_ARGUMENTS!r}, db.url], check=True)""")
    expect(said.splitlines() == list(ANSWERS.values()), f"{host.name}: the answers are {said}")


def debian_packages(hosts):
    """One cluster under systemd has nodes on both systems."""
    def await_node(host):
        await_that(lambda: ask(host, shell[host], "SELECT 1", check=False) == "1", f"{host.name} answers", 120)

    shell = {host: f"SHERD_PASSWORD=secret sherd sql -h {host.address}" for host in hosts}
    initial = ", ".join(f"{{node: {h.number}, host: {h.address}, grpc_port: 7433, raft_port: 7434}}" for h in hosts)
    for host in hosts:
        host.ssh(f"{INSTALL} /mnt/shared/*.deb")
        host.ssh("echo secret >password && sudo install -o sherd -m 0600 password /etc/sherd")
        host.ssh("sudo tee /etc/sherd/sherd.yaml && sudo systemctl start --no-block sherd", text_in=(
            f"cluster: {{name: packages, initial: [{initial}]}}\nnode: {{id: {host.number}, host: {host.address}}}\n"
            "storage: {data_dir: /var/lib/sherd}\nlog: {dir: /var/log/sherd}\nsql: {password_file: /etc/sherd/password}\ninsecure: true\n"))
    for host in hosts:
        await_node(host)
    for sql in FILL:
        ask(hosts[0], shell[hosts[0]], sql)
    for host in hosts:
        expect_answers(host, shell[host])
        host.ssh("sudo systemctl restart sherd")
        await_node(host)
        expect_answers(host, shell[host])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--dir", default="build/hosts")
    parser.add_argument("--packages", type=pathlib.Path, default="build/release/packages", help="the results of scripts/package.sh")
    args = parser.parse_args()
    archives = list(args.packages.glob("sherd-*-linux-*.tar.gz"))
    if len(archives) != 1:
        parser.error(f"{args.packages} must have the packages of exactly one release: empty it, and run scripts/package.sh")
    hosts = Hosts(args.dir)
    hosts.down()
    try:
        hosts.up(3, ["bookworm", "trixie"])
        for file in *archives, *args.packages.glob("*.tgz"), *args.packages.glob("*.whl"), *args.packages.glob("*.deb"):
            shutil.copy(file, hosts.shared)
        copy_node(pathlib.Path(hosts.shared, "node"))
        # The tarball comes first, while the hosts lack the libraries that the Debian packages depend on.
        return run_cases([("the tarball on Debian 12", lambda: tarball(hosts[1])), ("the tarball on Debian 13", lambda: tarball(hosts[2])),
                          ("the npm package on Debian 12", lambda: npm_package(hosts[1])),
                          ("the npm package on Debian 13", lambda: npm_package(hosts[2])),
                          ("the wheel on Debian 12", lambda: wheel(hosts[1])), ("the wheel on Debian 13", lambda: wheel(hosts[2])),
                          ("the Debian packages on both", lambda: debian_packages(list(hosts.hosts.values())))])
    finally:
        hosts.down()


if __name__ == "__main__":
    sys.exit(main())
