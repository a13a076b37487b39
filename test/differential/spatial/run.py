#!/usr/bin/python3
"""Compares sherd with PostGIS (README.md). Needs root, because PostgreSQL runs as the user postgres."""
import argparse
import contextlib
import os
import pathlib
import shutil
import sys
import tempfile
from unittest import mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "integration"))

import calls  # noqa: E402
import refusals  # noqa: E402
import scripts  # noqa: E402
import searches  # noqa: E402
from cluster import BIN, Cluster  # noqa: E402
from postgres import Postgres, report_difference  # noqa: E402
from wire import Wire  # noqa: E402

PARTS = {"scripts": scripts, "calls": calls, "searches": searches, "refusals": refusals}


def connect(stack, address, start):
    port, _, database = (address or str(stack.enter_context(start()).port)).partition("/")
    wire = Wire(int(port), database=database or "sherd", timeout=120)
    wire.rows("create extension if not exists postgis; drop schema if exists script cascade")
    return wire


@contextlib.contextmanager
def postgis_like(sherd):
    """A PostGIS that uses the same GEOS. It gets a copy, because its user may be unable to read the build."""
    version, _, interface = sherd.rows("select postgis_geos_version()")[0][0].partition("-CAPI-")
    files = [pathlib.Path(BIN, "../lib/sherd/spatial", name) for name in (f"libgeos.so.{version}", f"libgeos_c.so.{interface}")]
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        copies = [shutil.copy(file, folder) for file in files]
        with mock.patch.dict(os.environ, LD_PRELOAD=":".join(copies)), Postgres(["jit = off"]) as pg:
            yield pg


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"of {', '.join(PARTS)}; the default is all")
    parser.add_argument("--only", default=".*", help="a regular expression for the names of functions or files")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--calls", type=int, default=15, help="of each function")
    parser.add_argument("--searches", type=int, default=12, help="in each table, before and after it changes")
    parser.add_argument("--most", type=int, default=3, help="differences to show for each function")
    parser.add_argument("--sherd", metavar="PORT[/DATABASE]", help="a server on loopback that runs already")
    parser.add_argument("--postgis", metavar="PORT[/DATABASE]", help="likewise")
    args = parser.parse_args()
    wrong = 0
    with contextlib.ExitStack() as stack:
        sherd = connect(stack, args.sherd, lambda: Cluster(1))
        servers = sherd, connect(stack, args.postgis, lambda: postgis_like(sherd))
        for part in args.parts or PARTS:
            wrong += sum(report_difference(report, "", is_defect=True) for report in PARTS[part].compare(servers, args))
    print(f"{wrong} differences")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
