#!/usr/bin/python3
"""How long real tools take to read the schema, on one node of sherd and on PostgreSQL 15 in alternating order, with 20 and with 2,000
tables: pg_dump, psql, postgres-meta (from npm), SQLAlchemy and Django. Prints a Markdown table of the best times. Run it as root."""
import argparse
import contextlib
import pathlib
import sys
import time
import warnings

import django
import sqlalchemy
from django.conf import settings
from django.db.utils import ConnectionHandler

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "apps"))

from app_postgres_meta import program  # noqa: E402
from harness import Cluster, Database, Postgres  # noqa: E402

SAMPLE = 20  # tables that the tools read which send several queries for each
SECONDS_A_CASE = 0.7  # after which it is not repeated
TABLES_A_TRANSACTION = 100


def table(i):
    parent = f"REFERENCES t{i - 1}" if i % 10 else ""
    return f"""CREATE TABLE t{i} (id bigserial PRIMARY KEY, parent bigint {parent}, name varchar(80) NOT NULL UNIQUE, note text,
                   price numeric(10, 2) DEFAULT 0 CHECK (price >= 0), state state DEFAULT 'new', facts jsonb,
                   created timestamptz NOT NULL DEFAULT now());
               CREATE INDEX ON t{i} (parent, created); COMMENT ON TABLE t{i} IS 'table {i}'; COMMENT ON COLUMN t{i}.name IS 'its name';
            """ + (f"CREATE VIEW v{i} AS SELECT id, name FROM t{i} WHERE price > 1;" if i % 10 == 0 else "")


def filled(port, count):
    db = Database(port, f"schema_{count}")
    db.query("CREATE TYPE state AS ENUM ('new', 'done')")
    for first in range(0, count, TABLES_A_TRANSACTION):
        db.query("".join(table(i) for i in range(first, min(first + TABLES_A_TRANSACTION, count))))
    return db


def timed(work):
    def case(db):
        begin = time.perf_counter()
        work(db)
        return time.perf_counter() - begin
    return case


def meta(*arguments):
    return lambda db: float(db.run("node", program(), *arguments))


def sqlalchemy_reflects(db):
    engine = sqlalchemy.create_engine(db.url)
    with warnings.catch_warnings(action="ignore"):
        sqlalchemy.MetaData().reflect(engine, only=[f"t{i}" for i in range(SAMPLE)])
    engine.dispose()


def django_inspects(db):
    address = {"ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "PORT": db.port, "NAME": db.name, "USER": "sherd"}
    with contextlib.closing(ConnectionHandler({"default": address})["default"]) as connection, connection.cursor() as cursor:
        connection.introspection.get_table_list(cursor)
        for i in range(SAMPLE):
            for ask in ("get_table_description", "get_relations", "get_constraints", "get_sequences"):
                getattr(connection.introspection, ask)(cursor, f"t{i}")


CASES = {"pg_dump -s": timed(lambda db: db.dump("-s")),
         "pg_dump -s of one table": timed(lambda db: db.dump("-s", "-t", "t5")),
         r"psql \d, \dt, \di, \dv, \ds, \dp": timed(lambda db: db.psql("\\d\n\\dt\n\\di\n\\dv\n\\ds\n\\dp")),
         r"psql \df, \dT+, \dn+, \dd, \dfS": timed(lambda db: db.psql("\\df\n\\dT+\n\\dn+\n\\dd\n\\dfS")),
         r"psql \dt+": timed(lambda db: db.psql("\\dt+")),
         rf"psql \d+ of {SAMPLE} tables": timed(lambda db: db.psql("".join(f"\\d+ t{i}\n" for i in range(SAMPLE)))),
         f"SQLAlchemy, {SAMPLE} tables": timed(sqlalchemy_reflects),
         f"Django, {SAMPLE} tables": timed(django_inspects),
         **{f"postgres-meta: {name}": meta(name)
            for name in ("tables", "columns", "views", "indexes", "relationships", "functions", "types", "tablePrivileges")}}
# PostgreSQL lists all columns once for each table here, which takes minutes for 2,000 tables.
SMALL_CASES = {f"postgres-meta: {name} with columns": meta(name, "columns") for name in ("tables", "views")}


def measure(case, databases):
    """The best seconds on each. The one that begins alternates."""
    seconds = {db: [] for db in databases}
    end = time.monotonic() + SECONDS_A_CASE
    for run in range(10):
        for db in databases[::-1] if run % 2 else databases:
            seconds[db].append(case(db))
        if time.monotonic() > end:
            break
    return [min(seconds[db]) for db in databases]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tables", default="20,2000", help="the sizes of the schemas")
    parser.add_argument("--only", default="", help="the cases that have one of these words, with commas between them")
    parser.add_argument("--servers", metavar="SHERD_PORT,POSTGRES_PORT", help="that run already; the databases schema_N are replaced")
    arguments = parser.parse_args()
    settings.configure()
    django.setup()
    with contextlib.ExitStack() as stack:
        ports = ([int(port) for port in arguments.servers.split(",")] if arguments.servers else
                 [stack.enter_context(server).port
                  for server in (Cluster(1), Postgres(["max_locks_per_transaction = 256"], host_math=True))])
        print("| tool | tables | sherd, ms | PostgreSQL, ms | ratio |\n|---|--:|--:|--:|--:|")
        for count in map(int, arguments.tables.split(",")):
            databases = [filled(port, count) for port in ports]
            databases[1].query("ANALYZE")  # of its catalogs, as autovacuum would
            for name, case in (CASES | SMALL_CASES if count <= TABLES_A_TRANSACTION else CASES).items():
                if any(word in name for word in arguments.only.split(",")):
                    ours, theirs = measure(case, databases)
                    print(f"| {name} | {count:,} | {ours * 1000:,.0f} | {theirs * 1000:,.0f} | {ours / theirs:.2f} |", flush=True)


if __name__ == "__main__":
    main()
