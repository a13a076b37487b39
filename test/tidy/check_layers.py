#!/usr/bin/python3
"""Checks that each folder of router/ uses only the folders below it, and none of their private headers.

    check_layers.py ROOT BUILD              the includes below ROOT/router, and the symbols of the objects below BUILD/router
    check_layers.py --self-test             plants a violation of each rule, and expects all to be found

There is no list of exceptions. A lower layer that needs a higher one declares a hook (router/README.md).
"""
import functools
import pathlib
import re
import subprocess
import sys
import tempfile

# From the bottom to the top. "top" creates the router and connects its layers.
LAYERS = ["txn", "jobs", "bulk", "catalog", "schema", "analyze", "upstream", "print", "stats", "plan", "exec", "ddl", "migrations",
          "session", "stream", "decoding", "large", "cron", "subscription", "check", "rebuild", "archive", "standby", "diff", "observe",
          "plpgsql", "pg_catalog", "login", "frontend", "console", "top"]
# The layers of the files that are in no layer's folder. router.h only declares; the symbols show who calls what.
OUTSIDE = {
    "declared_state.h": "txn", "router_internal.h": "txn", "router_state.c": "txn", "router_shared.h": "txn", "router_shared.c": "txn",
    "include/router/router.h": "txn", "jobs/task.h": "txn", "jobs/task.c": "txn",
    "include/router/txn.h": "txn", "include/router/env.h": "catalog",
    "include/router/authority.h": "catalog", "include/router/encoding.h": "catalog",
    "include/router/trigger.h": "catalog", "include/router/login_delay.h": "catalog",
    "include/router/plan_controls.h": "catalog", "include/router/plan_outline.h": "plan",
    "include/router/parse.h": "analyze", "include/router/plan.h": "plan", "include/router/exec.h": "exec",
    "include/router/zones.h": "ddl",
    "include/router/row_key.h": "exec", "include/router/ddl.h": "ddl", "include/router/session.h": "session",
    "include/router/history.h": "schema", "include/router/load.h": "pg_catalog", "include/router/console.h": "console",
    "include/router/refusal.h": "frontend", "include/router/login_trial.h": "frontend", "include/router/migration.h": "catalog",
    "include/router/grpc_serving.h": "frontend", "include/router/suspects.h": "jobs",
    "include/router/answer.h": "session", "include/router/tokens.h": "login",
    "include/router/forward.h": "session", "include/router/crossings.h": "txn", "include/router/rules.h": "ddl",
    "include/router/old_definitions.h": "migrations",
    "include/router/long_running.h": "session", "router.c": "top", "router_hooks.c": "top", "router_hooks.h": "top",
}
# Only the files of their own folder, and the router's unit tests, may include these, directly or through other headers.
PRIVATE = ["session/session_internal.h", "txn/txn_internal.h"]


def layer_of(name):
    layer = OUTSIDE.get(name, name.split("/")[0])
    return LAYERS.index(layer) if layer in LAYERS else None


def upward(user, used):
    low, high = layer_of(user), layer_of(used)
    return f"{LAYERS[low]} may not use {LAYERS[high]}" if low is not None and high is not None and high > low else None


@functools.cache
def includes(router, path):
    """The headers of the router and of the tests that the file includes, each as it is written and as a path."""
    folders = (path.parent, router, router / "include", *((router / name).parent for name in PRIVATE))
    names = re.findall(r'(?m)^#\s*include\s*"([^"]+)"', path.read_text())
    found = [(name, next((f / name for f in folders if (f / name).exists()), None)) for name in names]
    return [(name, header.resolve()) for name, header in found if header]


def check_includes(router):
    for path in sorted(router.rglob("*.[ch]")):
        name = str(path.relative_to(router))
        if layer_of(name) is None:
            yield f"router/{name}: belongs to no layer"
        for included, header in includes(router, path):
            why = upward(name, str(header.relative_to(router)))
            if why:
                yield f"router/{name}: includes {included}: {why}"


def check_private(router):
    """Reports the include by which a private header first leaves its folder."""
    root = router.parent
    outside = [p for p in sorted([*router.rglob("*.[ch]"), *root.glob("test/**/*.[ch]")]) if root / "test/unit/router" not in p.parents]
    for private in PRIVATE:
        folder = (router / private).parent
        carriers = {router / private}
        while more := {p for p in folder.rglob("*.h") if any(h in carriers for _, h in includes(router, p))} - carriers:
            carriers |= more
        for path in outside:
            for included, header in includes(router, path):
                if header in carriers and folder not in path.parents:
                    yield f"{path.relative_to(root)}: includes {included}: {private} is private to its folder"


def check_symbols(router, objects):
    """The objects are named after their sources: exec/read/scan.c.o."""
    names = sorted(str(p.relative_to(router)) + ".o" for p in router.rglob("*.c"))
    listing = subprocess.run(["nm", "-A", "--extern-only", *names], cwd=objects, check=True, capture_output=True, text=True).stdout
    home, uses = {}, []
    for line in listing.splitlines():
        name, rest = line.split(".o:", 1)
        kind, symbol = rest.split()[-2:]
        if kind == "U":
            uses.append((name, symbol))
        else:
            home[symbol] = name
    for name, symbol in uses:
        why = upward(name, home[symbol]) if symbol in home else None
        if why:
            yield f"router/{name}: uses {symbol} of {home[symbol]}: {why}"


def self_test():
    sources = {
        "session/high.h": "int high(void);\n",
        "session/high.c": '#include "txn/low.h"\nint high(void) { return low(); }\n',
        "txn/low.h": "int low(void);\n",
        "txn/low.c": "int high(void);\nint low(void) { return high(); }\n",
        "plan/middle.h": '#include "session/high.h"\n',
        "stray/file.h": "\n",
        "session/session_internal.h": "\n",
        "session/sub/carrier.h": '#include "session/session_internal.h"\n',
        "session/outer.h": '#include "sub/carrier.h"\n',
        "cron/indirect.h": '#include "session/outer.h"\n',
        "txn/txn_internal.h": "\n",
        "../test/sim/direct.c": '#include "txn/txn_internal.h"\n',
        "../test/unit/router/allowed.c": '#include "txn/txn_internal.h"\n',
    }
    with tempfile.TemporaryDirectory() as folder:
        router = pathlib.Path(folder).resolve() / "router"
        for name, text in sources.items():
            (router / name).parent.mkdir(parents=True, exist_ok=True)
            (router / name).write_text(text)
        for name in ("session/high.c", "txn/low.c"):
            subprocess.run(["cc", "-I.", "-c", name, "-o", name + ".o"], cwd=router, check=True)
        found = [*check_includes(router), *check_private(router),
                 *check_symbols(router, router)]
    assert found == ["router/plan/middle.h: includes session/high.h: plan may not use session",
                     "router/stray/file.h: belongs to no layer",
                     "router/cron/indirect.h: includes session/outer.h: session/session_internal.h is private to its folder",
                     "test/sim/direct.c: includes txn/txn_internal.h: txn/txn_internal.h is private to its folder",
                     "router/txn/low.c: uses high of session/high.c: txn may not use session"], found


def main():
    if sys.argv[1:] == ["--self-test"]:
        return self_test()
    if len(sys.argv) != 3:
        return __doc__
    router = pathlib.Path(sys.argv[1]).resolve() / "router"
    found = [*check_includes(router), *check_private(router),
             *check_symbols(router, pathlib.Path(sys.argv[2]) / "router/CMakeFiles/sherd_router.dir")]
    print(*found, f"{len(found)} findings", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
