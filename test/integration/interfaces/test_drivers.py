#!/usr/bin/python3
"""Drivers of other languages against a real cluster: PostgreSQL's JDBC driver, node-postgres, psycopg 3, asyncpg, SQLAlchemy.

The programs are in test/clients. A driver that is not installed is skipped, which with CI=true is a failure. JDBC comes from Debian's
libpostgresql-jdbc-java (with a JDK), node-postgres from the npm registry, and the others from python3-psycopg, python3-asyncpg and
python3-sqlalchemy.

usage: test_drivers.py PROGRAM...
"""
import importlib.util
import os
import shutil
import subprocess
import sys
import tempfile

from cluster import Cluster
from interfaces.test_examples import install_node_postgres

CLIENTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "clients")
JDBC = "/usr/share/java/postgresql.jar"

# Name, is it installed, command.
DRIVERS = [
    ("SQLAlchemy", lambda: importlib.util.find_spec("sqlalchemy"), [sys.executable, "test_sqlalchemy.py"]),
    ("psycopg 3", lambda: importlib.util.find_spec("psycopg"), [sys.executable, "test_psycopg3.py"]),
    ("asyncpg", lambda: importlib.util.find_spec("asyncpg"), [sys.executable, "test_asyncpg.py"]),
    ("JDBC", lambda: shutil.which("javac") and os.path.exists(JDBC), ["java", "-cp", JDBC, "JdbcTest.java"]),
    ("node-postgres", lambda: shutil.which("npm"), ["node", "node_test.js"]),
]


def main():
    failed = 0
    with Cluster() as c, tempfile.TemporaryDirectory() as folder:
        for name, is_installed, command in DRIVERS:
            if command[-1] not in sys.argv[1:]:
                continue
            if not is_installed():
                print(f"{name}: SKIPPED, not installed")
                failed += os.environ.get("CI") == "true"
                continue
            if command[0] == "node":
                install_node_postgres(folder)
            r = subprocess.run([*command, "127.0.0.1", str(c.port)], capture_output=True, text=True, timeout=240, cwd=CLIENTS,
                               env={**os.environ, "NODE_PATH": f"{folder}/node_modules"})
            print(f"{name}: {'ok' if r.returncode == 0 else 'FAILED'}")
            if r.returncode != 0:
                failed += 1
                print(r.stdout[-4000:], r.stderr[-4000:])
    return failed


if __name__ == "__main__":
    sys.exit(main())
