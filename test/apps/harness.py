"""What the scripts of test/apps share: a database, packages from their registries, and commands that must succeed.

Packages are kept under build/apps (or SHERD_APPS), and fetched only when they are not there."""
import argparse
import contextlib
import difflib
import hashlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))

import psycopg2  # noqa: E402

import conda  # noqa: E402
from cluster import BIN, Cluster, free_port_range, query  # noqa: E402,F401
from postgres import PG, Postgres, programs, report_difference  # noqa: E402,F401
from server import await_that, expect, run_cases  # noqa: E402,F401

CACHE = pathlib.Path(os.environ.get("SHERD_APPS", HERE.parent.parent / "build" / "apps"))
# Natural Earth (naturalearthdata.com), which is in the public domain. scripts/install-packages.sh --tests unpacks it.
NATURAL_EARTH = pathlib.Path(conda.ROOT, "natural-earth/usr/lib/python3/dist-packages/geopandas/datasets")


def run(*command, env=None, **options):
    """Its standard output."""
    r = subprocess.run(command, capture_output=True, text=True, timeout=1200, check=False,
                       env={**os.environ, **(env or {})}, **options)
    expect(r.returncode == 0, f"{' '.join(map(str, command))}: exit {r.returncode}\n{r.stdout[-1000:]}{r.stderr[-9000:]}")
    return r.stdout


def is_listening(port):
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


def expect_same(theirs, ours):
    """Two lists of lines."""
    difference = list(difflib.unified_diff(theirs, ours, "PostgreSQL", "sherd", lineterm="", n=1))
    expect(not (difference and report_difference("\n".join(difference[:600]), ours)), "the lines above differ")


class Database:
    """A new, empty database on a server of 127.0.0.1. clients: the major version of psql and pg_dump."""

    def __init__(self, port, name, clients=15):
        self.port, self.name, self.bin = port, name, programs(clients)
        self.url = f"postgresql://sherd@127.0.0.1:{port}/{name}"
        self.env = {"PGHOST": "127.0.0.1", "PGPORT": str(port), "PGUSER": "sherd", "PGDATABASE": name, "DATABASE_URL": self.url}
        for statement in (f"DROP DATABASE IF EXISTS {name}", f"CREATE DATABASE {name}"):
            self.query(statement, dbname="postgres")

    def query(self, statement, **options):
        with contextlib.closing(psycopg2.connect(self.url, **options)) as c:
            c.autocommit = True
            return query(c, statement)

    def run(self, *command, env=None, **options):
        return run(*command, env={**self.env, **(env or {})}, **options)

    def psql(self, script, *options):
        return self.run(f"{self.bin}/psql", "-qX", "-v", "ON_ERROR_STOP=1", *options, input=script)

    def dump(self, *options):
        return self.run(f"{self.bin}/pg_dump", *options)

    def contents(self, *options):
        """The lines of its dump without comments, the rows of each table sorted."""
        lines, first_row = [], None
        for line in self.dump(*options).split("\n"):
            if line == "\\.":
                lines[first_row:], first_row = sorted(lines[first_row:]), None
            elif first_row is not None or (line and not line.startswith(("--", "\\restrict", "\\unrestrict"))):
                lines.append(line)
                if first_row is None and line.startswith("COPY "):
                    first_row = len(lines)
        return lines


class Servers(contextlib.ExitStack):
    """sherd and PostgreSQL, each started when a database on it is first asked for."""

    def __init__(self, arguments):
        super().__init__()
        self.port, self.pg_port, self.nodes = arguments.port, arguments.pg_port, arguments.nodes
        self.major, self.clients = arguments.postgres, arguments.clients or arguments.postgres
        self.is_given = arguments.port is not None

    def sherd(self, name):
        self.port = self.port or self.enter_context(Cluster(self.nodes, postgres=self.major)).port
        db = Database(self.port, f"app_{name}", self.clients)
        db.env["NODE_URLS"] = " ".join(self.urls(db))
        db.env["IS_SERIALIZABLE"] = "yes" * (db.query("SHOW default_transaction_isolation") == [("serializable",)])
        return db

    def urls(self, db):
        """Of a database of sherd, at each node. With --port, only that one is known."""
        ports = [db.port] if self.is_given else [db.port + 10 * i for i in range(self.nodes)]
        return [db.url.replace(f":{db.port}/", f":{port}/") for port in ports]

    def postgres(self, name):
        self.pg_port = self.pg_port or self.enter_context(Postgres(major=self.major)).port
        return Database(self.pg_port, f"app_{name}", self.clients)

    def folder(self, inside=None):
        return pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="sherd-app-", dir=inside)))


def cached(name, install):
    """A folder of the cache that install(folder) has filled. One that failed half-way is never used."""
    folder = CACHE / name
    if not folder.exists():
        new = folder.with_name(folder.name + ".new")
        shutil.rmtree(new, ignore_errors=True)
        new.mkdir(parents=True)
        install(new)
        new.rename(folder)
    return folder


def apt_options(release):
    """For private package lists of another release of Debian, from the mirror that apt uses."""
    def options(folder):
        paths = {"Etc::SourceList": folder / "sources.list", "Etc::SourceParts": "-", "State::Lists": folder / "lists", "Cache": folder}
        return [f"-oDir::{name}={path}" for name, path in paths.items()]

    def install(folder):
        mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()[0]
        (folder / "sources.list").write_text(f"deb [target=Packages] {mirror} {release} main\n")
        (folder / "lists/partial").mkdir(parents=True)
        run("apt-get", *options(folder), "update", "--error-on=any")
    return options(cached(f"debs/lists-{release}", install))


def debian_files(package, release=None):
    """The files of a Debian package. It is unpacked and not installed, so none of its services starts."""
    def install(folder):
        run("apt-get", *(apt_options(release) if release else []), "download", package, cwd=folder)
        run("dpkg", "-x", next(folder.glob("*.deb")), folder)
    return cached(f"debs/{release or ''}/{package}", install)


def npm_packages(name, packages, overrides=None):
    """A folder in which they are installed; other versions get a new one. overrides: other versions of their dependencies."""
    manifest = json.dumps({"private": True, "overrides": overrides or {}})

    def install(folder):
        (folder / "package.json").write_text(manifest)
        run("npm", "install", "--ignore-scripts", "--no-package-lock", "--no-audit", "--no-fund", "--no-update-notifier",
            *packages, cwd=folder)
    versions = " ".join([manifest, *packages])
    return cached(f"{name}-{hashlib.sha256(versions.encode()).hexdigest()[:8]}", install)


def main(*cases):
    """Runs the functions that the command line names, or all; each gets the Servers."""
    known = {case.__name__: case for case in cases}
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__)
    parser.add_argument("--port", type=int, help="of a sherd that runs already; PostgreSQL's tests the script itself")
    parser.add_argument("--pg-port", type=int, help="of a PostgreSQL that runs already, with a superuser sherd")
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--postgres", type=int, choices=(15, 17, 18), default=15, help="the version that sherd speaks as and is compared with")
    parser.add_argument("--clients", type=int, choices=(15, 17, 18), help="of psql and pg_dump; by default the same")
    parser.add_argument("--current", action="store_true", help="with conda-forge's Python and its packages instead of Debian's")
    parser.add_argument("cases", nargs="*", help=" ".join(known))
    arguments = parser.parse_args()
    if arguments.current and not sys.executable.startswith(conda.ROOT):
        python = f"{conda.bin_folder('python')}/python"
        os.execv(python, [python, *sys.argv])
    with Servers(arguments) as servers:
        code = run_cases([(name, lambda case=known[name]: case(servers)) for name in arguments.cases or known])
    sys.exit(code)
