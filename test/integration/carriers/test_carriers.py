"""Every feature through every carrier. See README.md."""
import argparse
import functools
import itertools
import random
import sys

from carriers import BRANCHES, COPIES, RESTORES, TEMPLATES, USES, WATCHERS, World, carry, drop_copies, standby
from contents import FEATURES, expect_same, look
from generated import generate
from server import run_cases

SCHEMAS_PER_DATABASE = 20
QUICK = ["coverage", "following_standby", "diff_report", "drop_database", "diff_script", "restore_tables", "branch",
         "restore_elsewhere", "dump"]


def pass_through(features, carriers, label=""):
    """The copies and the uses share one original, which none of them may change."""
    with World() as w:
        @functools.cache
        def original():
            db = w.empty(features).run("create")
            return db, look(db, is_original=True)

        def run(carrier):
            if carrier in WATCHERS:
                with World() as own:
                    return carrier(own, own.empty(features))
            db, seen = original()
            with w.scope():
                w.callback(drop_copies, db.site)
                if carrier in USES:
                    return carrier(w, db)
                carry(w, db, seen, carrier)
            return None

        def unchanged():
            db, seen = original()
            expect_same(seen, look(db), "the original has changed")

        cases = [(label + c.__name__, functools.partial(run, c)) for c in carriers]
        if set(carriers) - {standby, *WATCHERS}:
            cases.insert(len(cases) - (standby in carriers), (label + "original", unchanged))
        return run_cases(cases)


def chain(features, carriers):
    """A case in which each carrier takes the copy of the one before."""
    def run():
        with World() as w:
            db = w.empty(features).run("create")
            seen = look(db, is_original=True)
            for carrier in carriers:
                db, seen = carry(w, db, seen, carrier)
    return f"{features[0].name} to {features[-1].name}: {' '.join(c.__name__ for c in carriers)}", run


def random_chains(seeds, copies):
    for first in range(0, len(seeds), SCHEMAS_PER_DATABASE):
        rng = random.Random(seeds[first])
        carriers = copies or rng.sample(COPIES, rng.randint(2, 3))
        uses_temporary = carriers[0] in BRANCHES | TEMPLATES | RESTORES  # As in PostgreSQL, a dump of that cannot be loaded.
        yield chain([generate(s, uses_temporary) for s in seeds[first:first + SCHEMAS_PER_DATABASE]], carriers)


def main():
    everything = {c.__name__: c for c in WATCHERS + USES + COPIES}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("carriers", nargs="*", choices=[[], *everything], metavar="CARRIER", help=", ".join(everything))
    parser.add_argument("--features", nargs="+", choices=[f.name for f in FEATURES], metavar="FEATURE")
    parser.add_argument("--long", action="store_true", help="all carriers")
    parser.add_argument("--alone", action="store_true", help="give each feature a database of its own")
    parser.add_argument("--pairs", action="store_true", help="chain each of these copies with every other one")
    parser.add_argument("--schemas", type=int, help="pass so many generated schemas through random chains, or through the given one")
    parser.add_argument("--seed", type=int, default=1, help="that of the first generated schema")
    args = parser.parse_args()
    features = [f for f in FEATURES if not args.features or f.name in args.features]
    carriers = [c for name, c in everything.items() if args.long or name in (args.carriers or QUICK)]
    if args.schemas:
        return run_cases(list(random_chains(range(args.seed, args.seed + args.schemas), [everything[name] for name in args.carriers])))
    if args.pairs:
        return run_cases([chain(features, pair) for pair in itertools.product([c for c in carriers if c in COPIES], COPIES)])
    if args.alone:
        return max(pass_through([f], carriers, f"{f.name}: ") for f in features)
    return pass_through(features, carriers)


if __name__ == "__main__":
    sys.exit(main())
