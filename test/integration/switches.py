"""The switches: settings that force one of sherd's mechanisms on or off, and must not change any result (docs/internals/quality.md).

Those whose value here is "off" are names in sherd.disable, as every new switch is (router/session/settings/switches.h).
With SHERD_SWITCHES=NAME[+NAME...] in the environment, every Cluster of a test runs under these switches.
"""
import argparse
import contextlib
import os

from wire import Wire

# The name after "sherd.", and the value that is not the default.
SWITCHES = {"force_retry": "on", "force_replay": "on", "inline_functions": "off", "row_batches": "off", "fast_writes": "off",
            "pushdown": "off", "plan_cache": "off", "use_indexes": "off", "split_tables": "on", "catalog_shortcuts": "off",
            "move_session": "always", "column_cache": "always"}
# These act only on several nodes, so "each" leaves them out.
CLUSTER_SWITCHES = {"forward_calls": "always"}
VALUES = {**SWITCHES, **CLUSTER_SWITCHES}


def combinations(text, known=tuple(SWITCHES)):
    """Parses a command line's list: "a,b+c" is a, and then b together with c. "each" is every switch by itself."""
    found = [each for part in text.split(",") if part for each in (known if part == "each" else [part])]
    if not {name for combination in found for name in combination.split("+")} <= set(known):
        raise argparse.ArgumentTypeError(f"the switches are: {', '.join(known)}")
    return found


def statements(combination):
    """The SET statements of the switches that a combination names."""
    names = [name for name in combination.split("+") if name in VALUES]
    disabled = ", ".join(name for name in names if VALUES[name] == "off")
    settings = [f"SET sherd.{name} = {VALUES[name]}" for name in names if VALUES[name] != "off"]
    return settings + [f"SET sherd.disable = {disabled}"] * bool(disabled)


def missing(port):
    """The switches that this server does not have. SET would accept them, as it accepts any name with a dot."""
    with contextlib.closing(Wire(port)) as wire:
        present = {name for name, in wire.rows("SELECT name FROM pg_settings")}
    return {name for name in VALUES if f"sherd.{'disable' if VALUES[name] == 'off' else name}" not in present}


def apply(port, combination=None):
    """Sets the switches for all later sessions of a cluster. The default is SHERD_SWITCHES."""
    combination = combination or os.environ.get("SHERD_SWITCHES")
    if not combination:
        return
    if unknown := set(combination.split("+")) - (set(VALUES) - missing(port)):
        raise RuntimeError(f"this server has no switch {', '.join(unknown)}")
    with contextlib.closing(Wire(port)) as wire:
        for statement in statements(combination):
            wire.rows(f"ALTER SYSTEM {statement}")
