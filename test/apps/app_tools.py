#!/usr/bin/python3
"""PostgreSQL's own tools and their kin: dumps both ways, psql's \\d commands, the catalogs, JDBC's metadata, PgBouncer, and what
is new in the clients of PostgreSQL 18. Northwind and Chinook are read from SHERD_DATA."""
import contextlib
import http.client
import os
import pathlib
import re
import subprocess

from harness import (BIN, HERE, PG, Cluster, Database, Postgres, await_that, debian_files, expect, expect_same,
                     free_port_range, is_listening, main, programs, run)

DATA = pathlib.Path(os.environ.get("SHERD_DATA", HERE / "../../../shared/data"))


def script_of_everything(db):
    is_17 = int(db.query("SHOW server_version_num")[0][0]) >= 170000
    return (HERE / "everything.sql").read_text() + ((HERE / "everything_17.sql").read_text() if is_17 else "")


def filled(db, script=None):
    db.psql(script or script_of_everything(db))
    return db


def both(servers):
    return filled(servers.postgres("tools")), filled(servers.sherd("tools"))


# ---- dumps ----

def copy_in_parallel(servers, source, target):
    folder = servers.folder()
    source.dump("--format=directory", "--jobs=3", "--no-sync", f"--file={folder}")
    target.run(f"{target.bin}/pg_restore", "--jobs=3", "--exit-on-error", f"--dbname={target.name}", folder)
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
    return there_and_back(servers, None)


def northwind(servers):
    return there_and_back(servers, (DATA / "northwind/northwind.sql").read_text())


def chinook(servers):
    return there_and_back(servers, re.split(r"^\\c .*", (DATA / "chinook/Chinook_PostgreSql.sql").read_text(), flags=re.M)[-1])


def pg_dumpall(servers):
    """Of whole servers, so on servers of its own."""
    def copy(source, port):
        script = source.run(f"{source.bin}/pg_dumpall", "--exclude-database=sherd", "--exclude-database=app_door")
        target = Database(port, "app_door", servers.clients)
        target.psql(re.sub(r"^CREATE ROLE sherd;", "", script, flags=re.M))
        return target

    def lines(db):
        said = db.run(f"{db.bin}/pg_dumpall", "--exclude-database=app_door").splitlines()
        return [line for line in said if "restrict " not in line and "ROLE postgres" not in line]  # sherd always has that role

    major = servers.major
    with Postgres(major=major) as first, Cluster(1, postgres=major) as between, Postgres(major=major) as last:
        source = filled(Database(first.port, "shop", servers.clients), """
            CREATE ROLE staff; CREATE USER ann PASSWORD 'secret' CONNECTION LIMIT 3 IN ROLE staff; COMMENT ON ROLE ann IS 'sells';
            ALTER ROLE ann SET work_mem = '8MB'; ALTER DATABASE shop OWNER TO staff; ALTER DATABASE shop SET TimeZone = 'Asia/Tokyo';
            CREATE TABLE t AS SELECT 1 AS n; ALTER TABLE t OWNER TO staff; GRANT SELECT ON t TO ann;""")
        if major >= 17:
            source.psql("""CREATE ROLE auditors; GRANT auditors TO ann WITH ADMIN TRUE, INHERIT FALSE, SET FALSE;
                           GRANT pg_maintain TO staff; GRANT MAINTAIN ON t TO auditors;""")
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
    if db.query("SHOW server_version_num")[0][0].startswith("18"):  # sherd has one version of each extension.
        said = re.sub(r"(?m)^(btree_gist|citext|pgcrypto)\|[\d.]+\|[\d.]+\|", r"\1|", said)
    return re.sub(r"(?m)^(\w+)\|[^|\n]+(\|(?:yes|no)\|.+)\|\w+\|$", r"\1\2", said).splitlines()  # not what an index stores


def psql(servers):
    theirs, ours = both(servers)
    ours.psql("".join(f"\\{command}\n" for command in OF_THE_SERVER))
    if servers.clients > 15:
        ours.psql("\\drg\n\\drgS\n\\dpS\n\\zS\n")
    expect_same(describe(theirs, f"{theirs.bin}/psql"), describe(ours, f"{ours.bin}/psql"))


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


def catalog_shortcuts(servers):
    """Kept and reused rows are those that a scan makes, also after a schema change and for another search path."""
    db = filled(servers.sherd("tools"))
    lines = [line for line in (HERE / "catalogs.sql").read_text().splitlines() if not line.startswith("--")]
    lines += [f"TABLE {name}" for name in ("pg_depend", "pg_constraint", "pg_rewrite", "pg_policy", "information_schema.columns")]
    lines += ["""SELECT relname, (SELECT count(*) FROM pg_depend WHERE refobjid = c.oid),
                        (SELECT max(attname) FROM pg_attribute a JOIN pg_index ON indexrelid = attrelid WHERE indrelid < c.oid)
                 FROM pg_class c WHERE oid >= 16384""",
              "SELECT proname, proargdefaults FROM pg_proc WHERE oid >= 16384"]

    def rows(disabled, before):
        script = "".join(f"{line.rstrip(';')};\n" for line in [before, f"SET sherd.disable = '{disabled}'", *lines])
        return sorted(db.psql(script, "-At").splitlines())
    for before in ("RESET ALL", 'SET search_path = "Back Office", public',
                   "CREATE TABLE IF NOT EXISTS more (n serial CHECK (n > 0))", "BEGIN; ALTER TABLE more DROP n"):
        expect_same(rows("", before), rows("catalog_shortcuts", before))


def jdbc(servers):
    expect_same(*(run("java", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/postgresql.jar", HERE / "Metadata.java",
                      f"jdbc:postgresql://127.0.0.1:{db.port}/{db.name}").splitlines() for db in both(servers)))


# ---- other ways in ----

def libpq_18(servers):
    tools = pathlib.Path(programs(18))
    theirs, ours = both(servers)
    ours.env["PGMAXPROTOCOLVERSION"] = "latest"
    pipeline = "\\startpipeline\nSELECT $1::int + 1 \\parse s\n\\bind_named s 1 \\sendpipeline\n\\close_prepared s\n\\endpipeline\n"
    expect(ours.run(tools / "psql", "-XAt", input=pipeline).split() == ["2"], "the pipeline")
    expect_same(describe(theirs, tools / "psql"), describe(ours, tools / "psql"))
    copy = servers.sherd("between")
    copy.run(tools / "psql", "-X1", "-v", "ON_ERROR_STOP=1", input=ours.run(tools / "pg_dump"))
    expect(ours.contents("--data-only") == copy.contents("--data-only"), "the copy has other rows")


def statistics(servers):
    """pg_dump 18 carries them, and the planner uses them for a table that has no rows yet."""
    theirs, ours = servers.postgres("statistics"), servers.sherd("statistics")
    theirs.psql("""CREATE TYPE mood AS ENUM ('sad', 'fine');
                   CREATE TABLE t (id int PRIMARY KEY, kind text, day date, feels mood, tags int[], span int4range, nothing json);
                   CREATE INDEX ON t ((id + 1));
                   CREATE TABLE never_analyzed (a int);
                   INSERT INTO t SELECT i, CASE WHEN i % 4 > 0 THEN 'a "common" one' ELSE 'rare ' || i END, date '2020-01-01' + i % 500,
                                        'sad', ARRAY[i % 3], int4range(i, i + 1) FROM generate_series(1, 4000) i;
                   ANALYZE t;""")
    pg_dump = f"{programs(18)}/pg_dump"
    ours.psql(theirs.run(pg_dump, "--statistics", "--no-data"))
    back = servers.sherd("between")
    back.psql(ours.run(pg_dump, "--statistics", "--no-data"))

    def known(db):
        return db.psql("""SELECT relname, relpages, reltuples FROM pg_class WHERE relname IN ('t', 'never_analyzed') ORDER BY 1;
                          SELECT attname, null_frac, avg_width, n_distinct, most_common_vals, most_common_freqs, histogram_bounds,
                                 correlation FROM pg_stats WHERE tablename = 't' AND attname <> 'span' ORDER BY 1""", "-At").splitlines()
    expect_same(known(theirs), known(ours))
    expect_same(known(theirs), known(back))
    plan = ours.psql("""EXPLAIN SELECT * FROM t WHERE kind = 'a "common" one'""", "-At")
    expect("rows=3000" in plan, plan)


def quoted_dump(servers):
    def lines(db):
        said = db.contents("--quote-all-identifiers", "--schema-only")
        return sorted(line.replace('\'"english"\'', "'english'") for line in said)  # a built-in configuration gets no quotes
    theirs, ours = both(servers)
    expect_same(lines(theirs), lines(ours))
    expect_same(*(filled(servers.sherd("between"), ours.dump(*options)).contents() for options in ([], ["--quote-all-identifiers"])))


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


def exporter(servers):
    """The Prometheus exporter for PostgreSQL. It listens on --web.listen-address, and connects only to DATA_SOURCE_NAME."""
    db, port = servers.sherd("exporter"), free_port_range(1)
    db.psql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
    program = debian_files("prometheus-postgres-exporter") / "usr/bin/prometheus-postgres-exporter"
    source = {"DATA_SOURCE_NAME": f"host=127.0.0.1 port={db.port} dbname={db.name} user=sherd sslmode=disable"}
    with subprocess.Popen([program, f"--web.listen-address=127.0.0.1:{port}", "--log.level=warn"], env=source, text=True,
                          stderr=subprocess.PIPE) as server:
        try:
            await_that(lambda: is_listening(port), "the exporter listens")
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as scrape:
                scrape.request("GET", "/metrics")
                page = scrape.getresponse().read().decode()
        finally:
            server.terminate()
        complaints = [line for line in server.stderr if "level=error" in line]
    expect(not complaints, "".join(complaints))
    for line in ("pg_up 1", "pg_exporter_last_scrape_error 0", "pg_stat_bgwriter_buffers_alloc_total{", "pg_database_size_bytes{",
                 "pg_locks_count{", "pg_stat_activity_count{", "pg_settings_max_connections{", "pg_stat_database_numbackends{"):
        expect(f"\n{line}" in page, f"{line} is missing")
    return f"{len(set(re.findall(r'(?m)^pg_[a-z_]+', page)))} metrics"


if __name__ == "__main__":
    main(everything, northwind, chinook, pg_dumpall, quoted_dump, psql, catalogs, catalog_keys, catalog_shortcuts, jdbc,
         libpq_18, statistics, pgbouncer, exporter)
