#!/usr/bin/python3
"""The statements of a web shop (sql/shop_*.sql) on three nodes of sherd, beside PostgreSQL with two synchronous standbys.

Prints the median time of each statement, and for each group the geometric mean of the ratios and the slowest statement. Needs root.
SHERD_BIN names the directory of the release binaries.
"""
import datetime
import sys

import statements

GROUPS = {"pages": "shop_pages.sql", "reports": "shop_reports.sql", "writes": "shop_writes.sql", "large writes": "shop_large.sql",
          "migrations": "shop_migrations.sql"}
WORDS = "red green blue black white small large light heavy wooden steel cotton leather garden kitchen office lamp chair table shelf"


def main():
    options = statements.parse_options(__doc__)
    unit = 400 if options.quick else 20000
    sizes = {"customers": unit, "products": unit, "orders": 10 * unit, "reviews": 3 * unit, "events": 10 * unit,
             "today": f"timestamptz '{datetime.datetime.now(datetime.timezone.utc).date()} 00:00+00'",
             "words": f"string_to_array('{WORDS}', ' ')"}

    def draw(rng):
        return {**sizes, "customer": rng.randint(1, unit), "product": rng.randint(1, unit), "order": rng.randint(1, 10 * unit),
                "category": rng.randint(1, 200), "brand": rng.randint(0, 49), "day": rng.randint(1, 300),
                "word": rng.choice(WORDS.split()), "some_products": ", ".join(map(str, rng.sample(range(1, unit + 1), 20)))}

    return statements.compare(options, "shop_schema.sql", sizes, GROUPS, draw)


if __name__ == "__main__":
    sys.exit(main())
