#!/usr/bin/python3
"""Compares with PostgreSQL who may run an expression, and as which role it runs (README.md here)."""
import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import re
import sys

sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "integration"))
import known  # noqa: E402
from cluster import Cluster  # noqa: E402
from places import PLACES  # noqa: E402
from player import NO_WAIT, Outcome, Player, Trial  # noqa: E402
from postgres import DEFECT, Postgres, report_difference  # noqa: E402
from ways import WAYS  # noqa: E402

LATE = ("cached", "prepared", "waiting")


def losses(way):
    """Triples of the owner, the loser and the time that make sense for the way."""
    privilege = WAYS[way].privilege
    losers = {"": [], "ownership": [("owner", "owner")], "membership": [("owner", "member")]}.get(
        privilege, [("owner", "owner"), ("owner", "other"), ("boss", "other")] + [("owner", "definer")] * way.startswith("definer_to"))
    found = [("owner", "nobody", "never"), ("boss", "nobody", "never")]
    found += [(*pair, when) for pair in losers for when in ("after", *LATE)]
    return found + [("owner", "owner", "before")] * (" ON " in privilege and not privilege.endswith(" s.t"))


def trials(seed, pattern):
    """The whole cross product. Any first part of it has each place equally often, and within a place each way."""
    def interleave(lists):
        return [x for some in itertools.zip_longest(*lists) for x in some if x is not None]

    def shuffled(items):
        return rng.sample(items, len(items))

    def variants(place, way):
        arguments = ["column"] + ["constant"] * (way != "setting")  # Its effect would show when a constant is folded.
        every = itertools.product(arguments, losses(way), ("grant", "group"))
        return shuffled([Trial(place, way, argument, *loss, means) for argument, loss, means in every
                         if means == "grant" or (loss[1] != "nobody" and " ON " in WAYS[way].privilege)])
    rng = random.Random(seed)
    every = interleave([interleave([variants(place, way) for way in shuffled(list(WAYS))]) for place in shuffled(list(PLACES))])
    return [trial for trial in every if re.search(pattern, str(trial))]


def is_comparable(got, wanted):
    """Another error of PostgreSQL means that the expression cannot stand in that place."""
    return got.state != NO_WAIT and wanted.state in ("ok", "42501")


def difference(got, wanted, usual):
    """The kind of difference, or None. A server may call a function more or less often than the other, or not at all.

    usual: the roles as which sherd may make a call that PostgreSQL does not make."""
    if DEFECT.search(got.state):
        return "defect"
    if not is_comparable(got, wanted):
        return None
    if got.state != wanted.state:
        return {"ok": "allows", "42501": "refuses"}.get(got.state, got.state)
    if got.roles and got.roles not in ([wanted.roles] if wanted.roles else usual):
        return "role"
    return "result" if got.result != wanted.result else None


def judge(trial, ours, theirs, postgres):
    """Yields each case that both servers have played, its kind of difference, and PostgreSQL's outcome."""
    def compare(case, oracle):
        actor = case.split(":")[0]
        usual = [actor.split("_")[-1], *(x.roles for other, x in oracle.items() if other.startswith(f"{actor}:"))]
        return difference(ours[case], oracle[case], usual + ["definer"] * trial.way.startswith("definer"))
    fresh = None
    for case in (case for case in ours if case in theirs):
        kind = compare(case, theirs)
        if kind and trial.when in LATE and not case.endswith(": definition"):
            # PostgreSQL keeps what it has checked or folded before the loss. sherd may answer as to a statement that starts after it.
            fresh = fresh or postgres.play(trial._replace(when="after"))
            kind = compare(case, fresh) and kind
        yield case, kind, theirs[case]


def changes(ours, recorded):
    """The same for the outcomes of another build, of which every detail counts."""
    for case in ours | recorded:
        yield case, "changed" if ours.get(case) != recorded.get(case) else None, recorded.get(case)


def read_record(path):
    recorded = collections.defaultdict(dict)
    with open(path) as f:
        for trial, case, *outcome in map(json.loads, f):
            recorded[Trial(*trial.split())][case] = Outcome(*outcome)
    return recorded


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--trials", type=int, default=len(PLACES), help="how many; the default is one for each place")
    parser.add_argument("--all", action="store_true", help="the whole cross product")
    parser.add_argument("--only", default="", metavar="PATTERN", help="only trials whose name contains this regular expression")
    parser.add_argument("--record", metavar="FILE", help="write all of sherd's outcomes to this file")
    parser.add_argument("--against", metavar="FILE", help="play the trials of this record, and compare with it instead of PostgreSQL")
    parser.add_argument("--verbose", action="store_true", help="print what each session sends to sherd")
    return parser.parse_args()


def main():
    args, counts = parse_arguments(), collections.Counter()
    recorded = args.against and read_record(args.against)
    if args.against:
        chosen = [trial for trial in recorded if re.search(args.only, str(trial))]
    else:
        chosen = trials(args.seed, args.only)[:None if args.all else args.trials]
    with contextlib.ExitStack() as stack:
        postgres = None if args.against else Player(stack.enter_context(Postgres([], 17)).port)
        sherd = Player(stack.enter_context(Cluster(1, postgres=17)).port, args.verbose)
        record = stack.enter_context(open(args.record or os.devnull, "w"))
        beside = stack.enter_context(concurrent.futures.ThreadPoolExecutor(1))
        for trial in chosen:
            pending = beside.submit(postgres.play if postgres else recorded.get, trial)
            ours, theirs = sherd.play(trial), pending.result()
            record.writelines(json.dumps([str(trial), case, *outcome]) + "\n" for case, outcome in ours.items())
            for case, kind, wanted in judge(trial, ours, theirs, postgres) if postgres else changes(ours, theirs):
                reason = kind and known.reason(kind, trial, case.split(": ", 1)[1])
                is_compared = not postgres or is_comparable(ours[case], wanted)
                counts[reason or ("different" if kind else "agree" if is_compared else "not compared")] += 1
                if kind and not reason:
                    report_difference(f"{kind}: {trial} {case}\n  sherd  {ours.get(case)}\n  wanted {wanted}", None, is_defect=True)
    print(f"{len(chosen)} trials, {counts.total()} cases, {counts['different']} differ")
    print("".join(f"{count:7} {what}\n" for what, count in counts.most_common()), end="")
    return int(counts["different"] > 0 or not counts)


if __name__ == "__main__":
    sys.exit(main())
