#!/usr/bin/python3
"""docs/using/tutorial.md: runs the page's commands in one shell. Each must succeed, and print the lines that the page shows after it.

Only the folder of the programs and the ports are replaced.
"""
import os
import re
import subprocess
import sys
import tempfile
import time

from cluster import BIN
from ports import free_port_range

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")
STEP = re.compile(r"(?P<repeat><!-- The test repeats.*-->\n)?```sh\n(?P<commands>(?s:.*?))```\n(?:\n```text\n(?P<shown>(?s:.*?))```)?")
END = "--- the block has ended"


def run(shell, commands):
    shell.stdin.write(f"{commands}\necho '{END}'\n")
    shell.stdin.flush()
    output = ""
    while (line := shell.stdout.readline()) != END + "\n":
        if not line:
            sys.exit(f"a command failed in:\n{commands}\n{output}")
        output += line
    return output


def shows(output, shown):
    return not shown or "\n".join(line.rstrip() for line in output.splitlines()).count(shown.rstrip()) > 0


def main():
    with open(os.path.join(ROOT, "docs", "using", "tutorial.md")) as f:
        page = f.read()
    port = free_port_range(4)
    page = re.sub(r"\b75(\d\d)\b", lambda m: str(port + int(m[1])), page.replace("$PWD/build/release/bin", os.path.abspath(BIN)))
    steps = list(STEP.finditer(page))
    assert len(steps) == page.count("```sh") and sum(bool(step["shown"]) for step in steps) == page.count("```text") > 0
    patience = {"SHERDD_RAFT_ELECTION_MS": os.environ["SHERD_ELECTION_MS"]} if "SHERD_ELECTION_MS" in os.environ else {}
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as home, subprocess.Popen(
            ["bash", "-eu"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=home,
            env={**os.environ, **patience, "TMPDIR": home}) as shell:
        run(shell, """trap '[ ! -d "${dir:-}" ] || sherd local down --dir "$dir" >/dev/null' EXIT""")
        for step in steps:
            deadline = time.monotonic() + (180 if step["repeat"] else 0)
            while not shows(output := run(shell, step["commands"]), step["shown"]):
                if time.monotonic() > deadline:
                    sys.exit(f"{step['commands']}\nprinted:\n{output}\nbut the page shows:\n{step['shown']}")
                time.sleep(0.25)
            assert "ERROR" not in output, output
            print(output, end="")
    print(f"{len(steps)} blocks ran as the page says")


if __name__ == "__main__":
    main()
