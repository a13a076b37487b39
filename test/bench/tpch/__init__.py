"""A TPC-H-like workload: eight tables with primary keys only, and 22 queries. Its figures are not TPC results.

Q17 and Q20 join a grouped sub-select. With a correlated one and no index on l_partkey, PostgreSQL scans lineitem for
each outer row, and those two would decide any mean. The correlated forms are in CORRELATED, for checking results.
"""
import contextlib
import io
import pathlib
import re
import time

import psycopg2

from . import data

HERE = pathlib.Path(__file__).parent
COPY_ROWS = 20000


def statements(file):
    return dict(re.findall(r"-- (\w+)\n(.*?);", (HERE / file).read_text(), re.S))


QUERIES = statements("queries.sql")  # "Q1" to "Q22"
CORRELATED = statements("correlated.sql")


def connect(port, user="sherd", database="sherd"):
    connection = psycopg2.connect(host="127.0.0.1", port=port, user=user, dbname=database)
    connection.autocommit = True
    return connection


def load(port, scale, user="sherd", database="sherd"):
    """Makes the tables anew, fills and analyzes them."""
    tables = data.tables(scale)
    with contextlib.closing(connect(port, user, database)) as connection:
        cursor = connection.cursor()
        cursor.execute(f"DROP TABLE IF EXISTS {', '.join(tables)}")
        cursor.execute((HERE / "schema.sql").read_text())
        for name, rows in tables.items():
            for at in range(0, len(rows), COPY_ROWS):
                text = "\n".join(rows[at:at + COPY_ROWS]) + "\n"
                cursor.copy_expert(f"COPY {name} FROM STDIN (DELIMITER '|')", io.StringIO(text))
            cursor.execute(f"VACUUM ANALYZE {name}")


def run(connection, query):
    """Seconds and rows. The values are strings, so that 1.0 differs from 1.00."""
    cursor = connection.cursor()
    start = time.perf_counter()
    cursor.execute(query)
    return time.perf_counter() - start, [tuple(map(str, row)) for row in cursor]
