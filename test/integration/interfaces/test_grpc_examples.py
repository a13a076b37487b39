#!/usr/bin/python3
"""examples/grpc: the commands of docs/using/grpc.md work as written, and both clients also work with TLS and a password."""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from functools import partial

from cluster import Cluster
from server import expect, expect_text, run_cases

ROOT = pathlib.Path(__file__).resolve().parents[3]
QUIET_NPM = {"npm_config_audit": "false", "npm_config_fund": "false", "npm_config_update_notifier": "false",
             "npm_config_prefer_offline": "true"}
ADDRESS = "127.0.0.1:7433"


def shell(script, code=0, **environment):
    r = subprocess.run(["sh", "-ec", script], cwd=ROOT, env={**os.environ, **QUIET_NPM, **environment}, capture_output=True,
                       encoding="utf-8", timeout=600)
    expect(r.returncode == code, f"{script}: exit {r.returncode}\n{r.stdout[-2000:]}{r.stderr}")
    return r


def client(script, table, plain, secure):
    expect_text(shell(script.replace(ADDRESS, f"127.0.0.1:{plain.port + 1}")).stdout, '["42"]')
    program = script.splitlines()[-1].split(ADDRESS)[0]

    def run(*arguments, code=0, password=pathlib.Path(secure.dir, "password").read_text().strip()):
        r = shell(program + shlex.join([f"127.0.0.1:{secure.port + 1}", *arguments]), code, SHERD_CERTS=f"{secure.dir}/certs",
                  SHERD_PASSWORD=password)
        return [json.loads(line) for line in r.stdout.splitlines()], r.stderr

    expect_text(run(f"DROP TABLE IF EXISTS {table}; CREATE TABLE {table} AS SELECT generate_series(1, 1000) id;"
                    f"ALTER TABLE {table} ADD UNIQUE (id) INITIALLY DEFERRED")[1], "notice:", "does not exist")
    expect_text(run(f"INSERT INTO {table} VALUES (0), ($1)", "1", code=1)[1], "23505: duplicate key")  # at COMMIT
    rows, _ = run(f"SELECT id, $1::text, $2::text, NULL FROM {table} ORDER BY id", "it's ü", "")
    expect(rows == [[str(n), "it's ü", "", None] for n in range(1, 1001)], str(rows[:3]))
    expect_text(run("SELECT 1", code=1, password="wrong")[1], "28P01: ")


def main():
    missing = [name for name in ("grpc_python_plugin", "npm") if not shutil.which(name)]
    if missing:
        print(f"skipped: {missing[0]} is not installed (scripts/install-packages.sh --tests)")
        return 1 if os.environ.get("CI") == "true" else 77
    with tempfile.TemporaryDirectory() as folder, Cluster(1) as plain:
        page = (ROOT / "docs/using/grpc.md").read_text().replace("build/grpc", folder)
        scripts = zip(("python", "node"), re.findall(r"```sh\n(.*?)```", page, re.S), strict=True)
        secure = Cluster(1)
        secure.flags.append("--secure")
        with secure:
            return run_cases([(name, partial(client, script, name, plain, secure)) for name, script in scripts])


if __name__ == "__main__":
    sys.exit(main())
