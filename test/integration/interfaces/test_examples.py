#!/usr/bin/python3
"""examples/: each program makes each transfer exactly once, although its node is killed in a transaction and statements fail.

The C program is compiled against the shared library beside SHERD_BIN. node-postgres comes from the npm registry, in the version
that examples/README.md names. Without npm that program is left out, which with CI=true is a failure.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile

from cluster import BIN, Cluster, query
from waiting import await_that

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")
EXAMPLES = os.path.join(ROOT, "examples")
COUNT = 8

# The first attempt at a transfer fails if its id ends in 3 or 5. Sequences count the attempts, because they are not rolled back.
FAULTS = """
CREATE FUNCTION fail_once() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.id ~ '-[35]$' THEN
        IF nextval(quote_ident(NEW.id)) = 1 THEN
            RAISE 'injected' USING ERRCODE = CASE WHEN NEW.id LIKE '%3' THEN '40001' ELSE '08007' END;
        END IF;
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER fail_once BEFORE INSERT ON transfers FOR EACH ROW EXECUTE FUNCTION fail_once()
"""


def read(name):
    with open(os.path.join(EXAMPLES, name)) as f:
        return f.read()


def install_node_postgres(folder):
    subprocess.run(["npm", "install", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier",
                    "--prefer-offline", re.search(r"pg@[\d.]+", read("README.md"))[0]], check=True)


def compile_program(folder, *arguments):
    """Links a C program with the shared library, and returns the command that runs it."""
    library = os.path.join(os.path.abspath(BIN), "..", "lib")
    needed = subprocess.run(["ldd", os.path.join(library, "libsherd.so")], check=True, capture_output=True, text=True).stdout
    sanitizers = [flag for name, flag in (("libasan", "-fsanitize=address"), ("libtsan", "-fsanitize=thread")) if name in needed]
    subprocess.run(["cc", "-Wall", "-Wextra", "-Werror", *sanitizers, *arguments,
                    f"-L{library}", "-lsherd", f"-Wl,-rpath,{library}", "-o", f"{folder}/program"], check=True)
    # The shared library does not export the suppression of base/check.c for the host name that c-ares never frees.
    with open(f"{folder}/leaks", "w") as f:
        f.write("leak:libcares\n")
    return ["env", f"LSAN_OPTIONS=suppressions={folder}/leaks", f"{folder}/program"]


def prepare(folder):
    """By language: the command, and how far its port is above the SQL port."""
    programs = {"c": (compile_program(folder, f"{EXAMPLES}/transfer.c", f"-I{ROOT}/client/include"), 1),
                "python": ([f"{EXAMPLES}/transfer.py"], 0)}
    if shutil.which("npm"):
        install_node_postgres(folder)
        programs["node"] = (["env", f"NODE_PATH={folder}/node_modules", "node", f"{EXAMPLES}/transfer.js"], 0)
    elif os.environ.get("CI") == "true":
        sys.exit("npm is not installed")
    else:
        print("node: SKIPPED, npm is not installed")
    return programs


def start_all(cluster, programs, suffix=""):
    def hosts(offset):
        return ",".join(f"127.0.0.1:{cluster.sql_port(node) + offset}" for node in (1, 2, 3))
    return {name: subprocess.Popen([*command, hosts(offset), name + suffix, str(COUNT)], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   text=True) for name, (command, offset) in programs.items()}


def expect_all(running, result):
    for name, process in running.items():
        output, errors = process.communicate(timeout=180)
        assert process.returncode == 0, f"{name}: exit {process.returncode}\n{errors}"
        assert re.fullmatch("".join(f"{name}-{n} ({result})\n" for n in range(1, COUNT + 1)), output), f"{name}:\n{output}{errors}"


def main():
    with tempfile.TemporaryDirectory() as folder, Cluster() as cluster:
        programs = prepare(folder)
        db = cluster.connect(3)
        query(db, read("schema.sql"))
        query(db, FAULTS)
        query(db, ";".join(f'CREATE SEQUENCE "{name}-{n}"' for name in programs for n in (3, 5)))

        # All programs wait at node 1 for a row, in the middle of their first transfer, when that node is killed.
        holder = cluster.connect(3, autocommit=False)
        query(holder, "SELECT FROM accounts WHERE id = 2 FOR UPDATE")
        running = start_all(cluster, programs)
        try:
            waiting = "SELECT count(*) FROM pg_stat_activity WHERE pid / 1000000 = 1 AND wait_event = 'transactionid'"
            await_that(lambda: query(db, waiting) == [(len(programs),)], "all programs wait")
            cluster.kill(1)
            holder.close()
            expect_all(running, "made|was already made")
            for name in programs:
                for n in (3, 5):
                    assert query(db, f"SELECT nextval('\"{name}-{n}\"') > 2") == [(True,)], f"{name}-{n} was not tried again"

            running = start_all(cluster, programs)
            expect_all(running, "was already made")
            made = COUNT * len(programs)
            assert query(db, "SELECT count(*) FROM transfers") == [(made,)]
            assert query(db, "SELECT balance FROM accounts ORDER BY id") == [(1000000 - 10 * made,), (10 * made,)]

            # An error that another attempt cannot cure ends the program.
            query(db, "UPDATE accounts SET balance = 0 WHERE id = 1")
            running = start_all(cluster, programs, "-overdrawn")
            for name, process in running.items():
                output, errors = process.communicate(timeout=180)
                assert process.returncode == 1 and not output and "check constraint" in errors, f"{name}:\n{output}{errors}"
        finally:
            for process in running.values():
                process.kill()
    print(f"{', '.join(programs)}: ok")


if __name__ == "__main__":
    main()
