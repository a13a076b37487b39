#!/usr/bin/python3
"""Functions and triggers (sql/stored_*.sql) on three nodes of sherd, beside PostgreSQL with two synchronous standbys.

Prints the median time of each statement. Needs root. SHERD_BIN names the directory of the release binaries.
"""
import sys

import statements

GROUPS = {"functions": "stored_functions.sql", "triggers": "stored_triggers.sql"}


def main():
    options = statements.parse_options(__doc__)
    rows = 1000 if options.quick else 100000
    sizes = {"rows": rows, "many": 10 * rows}
    return statements.compare(options, "stored_schema.sql", sizes, GROUPS, lambda rng: {**sizes, "row": rng.randint(1, rows)})


if __name__ == "__main__":
    sys.exit(main())
