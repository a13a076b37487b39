#!/usr/bin/python3
"""PostgreSQL's own tools and their kin: dumps both ways, psql's \\d commands, the catalogs, JDBC's metadata, PgBouncer, and the
clients of PostgreSQL 18 (from conda-forge, by micromamba). Northwind and Chinook are read from SHERD_DATA."""
import os
import pathlib
import re
import subprocess

from harness import (BIN, HERE, PG, Cluster, Database, Postgres, await_that, cached, debian_files, expect, expect_same,
                     free_port_range, is_listening, main, run)

EVERYTHING = (HERE / "everything.sql").read_text()
DATA = pathlib.Path(os.environ.get("SHERD_DATA", HERE / "../../../shared/data"))


def filled(db, script=EVERYTHING):
    db.psql(script)
    return db


def both(servers):
    return filled(servers.postgres("tools")), filled(servers.sherd("tools"))


# ---- dumps ----

def copy_in_parallel(servers, source, target):
    folder = servers.folder()
    source.dump("--format=directory", "--jobs=3", "--no-sync", f"--file={folder}")
    target.run(f"{PG}/pg_restore", "--jobs=3", "--exit-on-error", f"--dbname={target.name}", folder)
    return target


def there_and_back(servers, script):
    """As text by `sherd sql -f`, then by pg_restore with three connections."""
    first = filled(servers.postgres("first"), script)
    wanted = filled(servers.postgres("last"), first.dump()).contents()  # reading its own dump changes some casts
    ours, file = servers.sherd("between"), servers.folder() / "dump.sql"
    file.write_text(first.dump())
    run(f"{BIN}/sherd", "sql", "-p", str(ours.port + 1), "-d", ours.name, "-f", file)
    expect_same(wanted, filled(servers.postgres("last"), ours.dump()).contents())
    ours = copy_in_parallel(servers, first, servers.sherd("between"))
    expect_same(wanted, copy_in_parallel(servers, ours, servers.postgres("last")).contents())
    return f"{len(wanted)} lines"


def everything(servers):
    return there_and_back(servers, EVERYTHING)


def northwind(servers):
    return there_and_back(servers, (DATA / "northwind/northwind.sql").read_text())


def chinook(servers):
    return there_and_back(servers, re.split(r"^\\c .*", (DATA / "chinook/Chinook_PostgreSql.sql").read_text(), flags=re.M)[-1])


def pg_dumpall(_):
    """Of whole servers, so on servers of its own."""
    def copy(source, port):
        script = source.run(f"{PG}/pg_dumpall", "--exclude-database=sherd", "--exclude-database=app_door")
        target = Database(port, "app_door")
        target.psql(re.sub(r"^CREATE ROLE sherd;", "", script, flags=re.M))
        return target

    def lines(db):
        said = db.run(f"{PG}/pg_dumpall", "--exclude-database=app_door").splitlines()
        return [line for line in said if "restrict " not in line and "ROLE postgres" not in line]  # sherd always has that role

    with Postgres() as first, Cluster(1) as between, Postgres() as last:
        source = filled(Database(first.port, "shop"), """
            CREATE ROLE staff; CREATE USER ann PASSWORD 'secret' CONNECTION LIMIT 3 IN ROLE staff; COMMENT ON ROLE ann IS 'sells';
            ALTER ROLE ann SET work_mem = '8MB'; ALTER DATABASE shop OWNER TO staff; ALTER DATABASE shop SET TimeZone = 'Asia/Tokyo';
            CREATE TABLE t AS SELECT 1 AS n; ALTER TABLE t OWNER TO staff; GRANT SELECT ON t TO ann;""")
        expect_same(lines(source), lines(copy(copy(source, between.port), last.port)))


# ---- describing ----

SAME = r"""d dt di dv dm ds dE dD+ dn+ dp ddp dP dPt dPi dPn dx dX dy dd des+ det+ deu+ dew+ dRp dRs+ dl dc dO db dy+ dL""".split()
# They list what is built in, sizes, or what all databases share.
OF_THE_SERVER = r"""d+ dS+ dtS+ di+ daS dA+ dAc+ dAf+ dAo+ dAp+ db+ dcS+ dconfig+ dC+ ddS dfS+ dfa dfn dfp dft dfw dF+ dFd+ dFp+ dFt+
    dg+ duS+ drds dL+ doS+ dOS+ dP+ dTS+ dx+ l+ z""".split()


def describe(db, psql_path):
    script = "".join(f"\\{command}\n" for command in SAME) + '\\d+ public.*\n\\d+ "Back Office".*\n\\sv by_author\n\\dT+ mood\n'
    script += '\\dC+ mood\n\\sf "Back Office"."Split"\n\\sf+ slug(text)\n\\sf forget\n'
    script += '\\df+ slug\n\\df+ "Back Office".*\n\\df+ plus\n\\dfp+\n\\dft\n\\da longest_of\n\\do+ ~=~\n'
    said = db.run(psql_path, "-XA", "-v", "ON_ERROR_STOP=1", input=script)
    return re.sub(r"(?m)^(\w+)\|[^|\n]+(\|(?:yes|no)\|.+)\|\w+\|$", r"\1\2", said).splitlines()  # not what an index stores


def psql(servers):
    theirs, ours = both(servers)
    ours.psql("".join(f"\\{command}\n" for command in OF_THE_SERVER))
    expect_same(describe(theirs, f"{PG}/psql"), describe(ours, f"{PG}/psql"))


def catalogs(servers):
    theirs, ours = both(servers)
    relations = ours.query("SELECT oid::regclass FROM pg_class WHERE oid < 16384 AND relkind IN ('r', 'v')")
    ours.psql("".join(f"TABLE {name};" for name, in relations))

    def rows(db):
        return [f"{line}: {row}" for line, query in enumerate((HERE / "catalogs.sql").read_text().splitlines(), 1)
                if not query.startswith("--") for row in sorted(db.psql(query, "-At").splitlines())]
    expect_same(rows(theirs), rows(ours))


def catalog_keys(servers):
    """Looking an object up gives the rows that a scan of all has for it."""
    db = filled(servers.sherd("tools"))
    keys = re.findall(r'\{"(\w+)", "(\w+)", SYSTEM_KEY', (HERE / "../../router/catalog/system.c").read_text())
    for relation, key in keys:
        name = relation if relation.startswith("pg_") else f"information_schema.{relation}"
        counts = db.query(f"SELECT quote_literal({key}::text), count(*) FROM {name} GROUP BY {key}")
        found = db.psql("".join(f"SELECT count(*) FROM {name} WHERE {key} = {value};" for value, _ in counts), "-At").split()
        wrong = [(value, n, m) for (value, n), m in zip(counts, found) if n != int(m)]
        expect(not wrong, f"{name}.{key}: {wrong}")
    expect(len(keys) > 30, "the keys are not found")


def jdbc(servers):
    expect_same(*(run("java", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/postgresql.jar", HERE / "Metadata.java",
                      f"jdbc:postgresql://127.0.0.1:{db.port}/{db.name}").splitlines() for db in both(servers)))


# ---- other ways in ----

def libpq_18(servers):
    tools = cached("conda", lambda f: run("micromamba", "create", "-qy", "-p", f / "env", "-c", "conda-forge", "postgresql=18")) / "env/bin"
    theirs, ours = both(servers)
    ours.env["PGMAXPROTOCOLVERSION"] = "latest"
    pipeline = "\\startpipeline\nSELECT $1::int + 1 \\parse s\n\\bind_named s 1 \\sendpipeline\n\\close_prepared s\n\\endpipeline\n"
    expect(ours.run(tools / "psql", "-XAt", input=pipeline).split() == ["2"], "the pipeline")
    expect_same(describe(theirs, tools / "psql"), describe(ours, tools / "psql"))
    copy = servers.sherd("between")
    copy.run(tools / "psql", "-X1", "-v", "ON_ERROR_STOP=1", input=ours.run(tools / "pg_dump"))
    expect(ours.contents("--data-only") == copy.contents("--data-only"), "the copy has other rows")


def pgbouncer(servers):
    """Eight clients over two connections, shared by transaction and by session."""
    db, folder, port = servers.sherd("pool"), servers.folder(), free_port_range(1)
    folder.chmod(0o755)
    pools = "\n".join(f"{mode} = host=127.0.0.1 port={db.port} dbname={db.name} user=sherd pool_mode={mode}"
                      for mode in ("transaction", "session"))
    (folder / "ini").write_text(f"[databases]\n{pools}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\n"
                                "unix_socket_dir =\nauth_type = any\ndefault_pool_size = 2\n")
    db.psql("CREATE TABLE t (n int)")
    user = ["--user=nobody"] if os.getuid() == 0 else []
    with subprocess.Popen([debian_files("pgbouncer") / "usr/sbin/pgbouncer", "--quiet", *user, folder / "ini"]) as pool:
        try:
            await_that(lambda: is_listening(port), "PgBouncer listens")
            db.run(f"{PG}/pgbench", "-n", f"-p{port}", "-c8", "-t20", "-Mextended", "-f-", "transaction",
                   input="BEGIN;\nINSERT INTO t VALUES (:client_id);\nCOMMIT;")
            for zone in ("Asia/Tokyo", "UTC", "Europe/Oslo"):  # each finds the session as new, and with its own settings
                said = db.run(f"{PG}/psql", "-qXAt", f"-p{port}", "session", env={"PGTZ": zone},
                              input="PREPARE p AS SELECT \\; CREATE TEMP TABLE mine () \\; SHOW TimeZone")
                expect(said.strip() == zone, said)
        finally:
            pool.terminate()
    expect(db.query("SELECT count(*), count(DISTINCT n) FROM t") == [(160, 8)], "rows are missing")


if __name__ == "__main__":
    main(everything, northwind, chinook, pg_dumpall, psql, catalogs, catalog_keys, jdbc, libpq_18, pgbouncer)
