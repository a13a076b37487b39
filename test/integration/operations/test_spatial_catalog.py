#!/usr/bin/python3
"""The extension postgis with its table spatial_ref_sys: in transactions, copies, dumps and migrations. Needs root, because PostGIS runs as
the user postgres.   test_spatial_catalog.py [--long] [CASE...]"""
import argparse
import concurrent.futures
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
from unittest import mock

import psycopg2

from cluster import Cluster, query
from migration import SOURCE_SETTINGS, Migration, source_with
from operations.test_backup import one
from postgres import Postgres
from server import await_that, expect, expect_text, run_cases
from servers import Servers
from slow_disk import library

# A system in which a point is at its longitude times 1000, plus an offset.
OWN_SYSTEM = """INSERT INTO gis.spatial_ref_sys (srid, proj4text) VALUES ({},
                 '+proj=eqc +datum=WGS84 +to_meter=111.319490793 +x_0=' || {} * 111.319490793)"""
REDEFINED = f"DELETE FROM gis.spatial_ref_sys WHERE srid = 2154; {OWN_SYSTEM.format(2154, 4)}"
X_IN = "round(gis.st_x(gis.st_transform('SRID=4326;POINT(1 0)'::gis.geometry, {})))"
SHOPS = f"""CREATE SCHEMA gis; CREATE EXTENSION postgis SCHEMA gis; {OWN_SYSTEM.format(990001, 0)};
    CREATE TABLE shops (id int PRIMARY KEY, place gis.geometry(Point, 4326) CHECK (gis.st_x(gis.st_transform(place, 990001)) < 1e6),
                        flat gis.geometry GENERATED ALWAYS AS (gis.st_transform(place, 990001)) STORED, area gis.geography,
                        makes_branches_copy regtype);
    INSERT INTO shops (id, place, area) VALUES (1, 'POINT(1 0)', 'POLYGON((0 0, 1 0, 1 1, 0 0))'), (2, 'POINT(2 0)', NULL);
    CREATE INDEX ON shops (gis.st_x(gis.st_transform(place, 990001))); CREATE INDEX ON shops USING gist (place);
    CREATE VIEW named AS SELECT id, gis.st_astext(place) FROM shops"""

# For an x between 0 and 1. Only the first list has the same methods in PostgreSQL 15 and its PostGIS.
BY_HOST = [*(f"{name}(x)" for name in "sin cos tan cot asin acos atan sinh cosh tanh asinh atanh exp ln log cbrt sind asind".split()),
           "acosh(1 + x)", "atan2(x, 0.3)", "power(x, 1 + x)", "ll_to_earth(x, 50 * x)", "'2020-06-01 00:00Z' AT TIME ZONE 'Europe/Berlin'",
           *(f"ST_Transform(ST_Point(9 + x, 60 + x, 4326), {srid})" for srid in (3857, 25832, 3035, 3413)),
           "ST_Transform(ST_Point(x * 1e6, 2e6, 3413), 4326)"]
NEWER_BY_HOST = ["erf(x)", "erfc(x)", "gamma(x)", "lgamma(x)", "ST_Buffer(ST_Point(x, x), x, 3)",
                 "ST_Distance(ST_Point(x, 3)::geography, ST_Point(40, 9 * x)::geography)"]
# The functions of libm whose results IEEE 754 defines exactly. Only ICU's word breaks by a model, which sherd lacks, use the last two.
EXACT = re.compile(r"(ceil|floor|trunc|l?l?round|l?l?rint|nearbyint|fabs|copysign|fmax|fmin|fmod|remainder|remquo|modf|frexp|ldexp|scalbn"
                   r"|ilogb|logb|nan|nextafter|sqrt|fma)[fl]?|fe[a-z]+|expf|tanhf")


def same(wanted, got):
    expect(got == wanted, f"{got!r} instead of {wanted!r}")


def refused(conn, sql, code):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return same(code, e.pgcode)
    raise AssertionError(f"not refused: {sql}")


def database(cluster, name, sql):
    query(cluster.connect(), f"CREATE DATABASE {name}")
    conn = cluster.connect(database=name)
    query(conn, sql)
    return conn


@functools.cache
def shops(cluster):
    database(cluster, "shops", SHOPS).close()
    return "shops"


def is_whole(conn, rows=2):
    query(conn, "INSERT INTO shops (id, place) VALUES (9, 'POINT(9 0)')")
    same(9000, one(conn, "SELECT round(gis.st_x(flat)) FROM shops WHERE id = 9"))
    same(rows + 1, one(conn, "SELECT count(*) FROM named"))
    same(4326, one(conn, "SELECT gis.find_srid('public', 'shops', 'place')"))
    same(111319, one(conn, f"SELECT {X_IN.format(3857)}"))
    refused(conn, "DROP VIEW gis.geography_columns", "2BP01")


def without_the_extension(_pg, cluster):
    conn = database(cluster, "plain", """CREATE TABLE spatial_ref_sys (a int); CREATE TYPE geometry AS (x int); CREATE DOMAIN box2d AS int;
        CREATE FUNCTION st_x(geometry) RETURNS int RETURN ($1).x; CREATE DOMAIN raster AS text""")
    same([(1, 2, "a", "st_x")], query(conn, "SELECT st_x(ROW(1)), box2d(2), 'a'::raster, 'st_x'::regproc"))
    refused(conn, "SELECT st_hexagon(1)", "42883")
    refused(conn, "CREATE EXTENSION postgis", "42710")
    query(conn, "DROP TYPE geometry, box2d CASCADE")
    refused(conn, "CREATE EXTENSION postgis", "42P07")
    refused(conn, "CREATE EXTENSION postgis SCHEMA pg_catalog", "42501")
    query(conn, "DROP TABLE spatial_ref_sys; CREATE ROLE mapper; GRANT CREATE ON DATABASE plain TO mapper")
    query(conn, "BEGIN; SET LOCAL ROLE mapper; CREATE SCHEMA gis; CREATE EXTENSION postgis SCHEMA gis VERSION '3.3.2'; RESET ROLE")
    same([(111319, "a")], query(conn, f"SELECT {X_IN.format(3857)}, 'a'::raster"))
    query(conn, "SAVEPOINT s; DROP OWNED BY mapper; DROP ROLE mapper; ROLLBACK")
    same(0, one(conn, "SELECT count(*) FROM pg_class WHERE relname = 'spatial_ref_sys'"))


def rows_are_current(_pg, cluster):
    writer, reader = (cluster.connect_retry(node, database=shops(cluster)) for node in (1, cluster.nodes))
    query(writer, "CREATE ROLE visitor; REVOKE SELECT ON gis.spatial_ref_sys FROM PUBLIC")
    query(reader, f"PREPARE x AS SELECT {X_IN.format(990002)}")
    refused(reader, "EXECUTE x", "XX000")
    query(writer, f"GRANT USAGE ON SCHEMA gis TO visitor; BEGIN; {OWN_SYSTEM.format(990002, 5)}")
    same(1005, one(writer, f"SELECT {X_IN.format(990002)}"))
    query(writer, """CREATE FUNCTION x_of(g gis.geometry) RETURNS float8 IMMUTABLE LANGUAGE plpgsql
                     AS 'BEGIN RETURN round(gis.st_x(gis.st_transform(g, 990002))); END';
                     CREATE TABLE t (g gis.geometry); INSERT INTO t VALUES ('SRID=4326;POINT(1 0)'); CREATE UNIQUE INDEX ON t (x_of(g));
                     ALTER TABLE t ADD EXCLUDE (gis.st_x(gis.st_transform(g, 990002)) WITH =) DEFERRABLE INITIALLY DEFERRED;
                     INSERT INTO t VALUES ('SRID=4326;POINT(2 0)'); COMMIT""")
    same([], query(writer, "SELECT * FROM sherd_check('t', 'shops')"))
    query(writer, "CREATE TABLE u AS TABLE t; DROP TABLE t")
    query(writer, "ALTER TABLE u ALTER g TYPE gis.geometry(Point, 990002) USING gis.st_transform(g, 990002)")
    query(reader, "SET ROLE visitor")
    same(1005, one(reader, "EXECUTE x"))
    query(writer, "UPDATE gis.spatial_ref_sys SET proj4text = regexp_replace(proj4text, 'x_0=.*', 'x_0=779') WHERE srid = 990002")
    same(1007, one(reader, "EXECUTE x"))
    query(writer, """SELECT gis.addgeometrycolumn('u', 'new', 4326, 'POINT', 2, false); ALTER TABLE u RENAME new TO old;
                     ALTER TABLE u ADD new gis.geometry; SELECT gis.updategeometrysrid('u', 'new', 2154); ALTER TABLE u DROP new""")
    same(4326, one(writer, "SELECT gis.find_srid('', 'u', 'old')"))
    query(writer, "SELECT gis.updategeometrysrid('u', 'old', 3857)")
    same(3857, one(writer, "SELECT gis.find_srid('', 'u', 'old')"))
    query(writer, "SELECT gis.st_estimatedextent('u', 'g'), gis.dropgeometrycolumn('u', 'old')")
    query(writer, "GRANT SELECT ON gis.spatial_ref_sys TO PUBLIC; GRANT SELECT ON u TO visitor")
    same([("u",)], query(reader, "SELECT f_table_name FROM gis.geometry_columns"))
    refused(reader, "SELECT gis.addgeometrycolumn('u', 'h', 4326, 'POINT', 2)", "42501")
    refused(reader, "DELETE FROM gis.spatial_ref_sys", "42501")
    for change in ("TABLE gis.spatial_ref_sys RENAME TO x", "VIEW gis.geometry_columns SET SCHEMA public",
                   "FUNCTION gis.find_srid RENAME TO x"):
        refused(writer, f"ALTER {change}", "2BP01")
    query(writer, "BEGIN; ALTER TABLE gis.spatial_ref_sys DROP srtext, ADD srtext text")
    refused(writer, f"SELECT {X_IN.format(3857)}", "55000")
    query(writer, "ROLLBACK")
    query(writer, "DROP TABLE u; DROP FUNCTION x_of; DROP OWNED BY visitor; DELETE FROM gis.spatial_ref_sys WHERE srid = 990002")


def rows_are_validated(_pg, cluster):
    """Write skew through ST_Transform. PostGIS detects it too, unless the session has used the row before."""
    first, second = (cluster.connect(database=shops(cluster)) for _ in range(2))
    query(first, f"CREATE TABLE seen AS SELECT 0 AS x; {OWN_SYSTEM.format(990005, 0)}")
    for offset, read in enumerate((f"SELECT {X_IN.format(990005)}", f"SELECT {X_IN.format('990005 + 0 * x')} FROM seen")):
        query(second, "BEGIN ISOLATION LEVEL SERIALIZABLE; TABLE seen")
        query(second, f"DELETE FROM gis.spatial_ref_sys WHERE srid = 990005; {OWN_SYSTEM.format(990005, offset + 1)}")
        query(first, "BEGIN ISOLATION LEVEL SERIALIZABLE")
        same(1000 + offset, one(first, read))
        query(second, "COMMIT")
        refused(first, "UPDATE seen SET x = x + 1; COMMIT", "40001")
        query(first, "ROLLBACK")
    query(first, "DROP TABLE seen; DELETE FROM gis.spatial_ref_sys WHERE srid = 990005")


def one_scan_has_one_snapshot(_pg, cluster):
    """A point and its system change together, after a standalone query has read the point."""
    reader, writer = (cluster.connect(database=shops(cluster)) for _ in range(2))
    query(writer, f"CREATE TABLE spot AS SELECT 'SRID=4326;POINT(1 0)'::gis.geometry AS g, 990006 AS srid; {OWN_SYSTEM.format(990006, 0)}")
    query(reader, "SET default_transaction_isolation = serializable; SET lock_timeout = '20s'")
    query(writer, "SELECT pg_advisory_lock(990006)")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        x = pool.submit(one, reader,
                        "SELECT round(gis.st_x(gis.st_transform(g, srid + length(pg_advisory_xact_lock(srid)::text)))) FROM spot")
        await_that(lambda: query(writer, "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "the query waits")
        query(writer, f"""UPDATE spot SET g = 'SRID=4326;POINT(2 0)'; DELETE FROM gis.spatial_ref_sys WHERE srid = 990006;
                          {OWN_SYSTEM.format(990006, 7)}""")
        query(writer, "SELECT pg_advisory_unlock(990006)")
        expect(x.result() in (1000, 2007), f"{x.result()} mixes two states")
    query(writer, "DROP TABLE spot; DELETE FROM gis.spatial_ref_sys WHERE srid = 990006")


def index_builds_hold_their_systems(_pg, cluster):
    builder, other = (cluster.connect(database=shops(cluster)) for _ in range(2))
    query(other, f"CREATE TABLE spots AS SELECT 'SRID=4326;POINT(1 0)'::gis.geometry AS g; {OWN_SYSTEM.format(990007, 0)}")
    query(builder, "BEGIN; CREATE INDEX ON spots (gis.st_x(gis.st_transform(g, 990007)))")
    query(other, "SET lock_timeout = '50ms'")
    refused(other, "DELETE FROM gis.spatial_ref_sys WHERE srid = 990007", "55P03")
    query(builder, "COMMIT")
    same([], query(other, "SELECT * FROM sherd_check('spots')"))
    query(other, "RESET lock_timeout; DROP TABLE spots; DELETE FROM gis.spatial_ref_sys WHERE srid = 990007")


def branches(_pg, cluster):
    for name, options, rows in ("branch", "", 2), ("empty", "SCHEMA_ONLY true", 0):
        query(cluster.connect(), f"CREATE DATABASE {name} TEMPLATE {shops(cluster)} {options}")
        conn = cluster.connect(database=name)
        same([], query(conn, "SELECT * FROM sherd_schema_changes()"))
        is_whole(conn, rows)
        same([], query(conn, "SELECT * FROM sherd_check('shops')"))
    refused(conn, "DROP EXTENSION postgis", "2BP01")
    query(conn, "DROP EXTENSION postgis CASCADE; DROP SCHEMA gis")


def run(pg, program, port, *arguments, data=None):
    done = subprocess.run([f"{pg.bin}/{program}", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", *arguments], input=data,
                          capture_output=True, check=False)
    expect(done.returncode == 0 and not done.stderr, done.stderr.decode())
    return done.stdout


def there_and_back(pg, cluster, name, dump, restore):
    m = Migration(pg, cluster, name)
    query(m.on_source(database="postgres"), f"CREATE DATABASE {name}")
    query(cluster.connect(), f"CREATE DATABASE {name}")
    ours = run(pg, "pg_dump", cluster.port, *dump, shops(cluster))
    expect(len(ours) < 20000 and b"GRANT" not in ours, "the dump has parts of the extension")
    run(pg, restore[0], pg.port, *restore[1:], "-d", name, data=ours)
    run(pg, restore[0], cluster.port, *restore[1:], "-d", name, data=run(pg, "pg_dump", pg.port, *dump, name))
    is_whole(m.on_source())
    is_whole(m.in_cluster())
    return m


def plain_dumps(pg, cluster):
    m = there_and_back(pg, cluster, "dumped", [], ["psql", "-Xq", "-v", "ON_ERROR_STOP=1"])
    srids = "SELECT srid FROM gis.spatial_ref_sys"
    same(set(), set(query(m.on_source(), srids)) - set(query(m.in_cluster(), srids)))
    query(m.in_cluster(), REDEFINED)
    expect(b"\n2154\t" in run(pg, "pg_dump", cluster.port, "--data-only", "dumped"), "the dump lacks a row of the user's")


def custom_dumps(pg, cluster):
    there_and_back(pg, cluster, "archived", ["-Fc"], ["pg_restore", "--single-transaction"])


def backups_and_copies(_pg, cluster):
    conn, url = cluster.connect(), f"file://{cluster.dir}/backup"
    query(conn, f"BACKUP DATABASE {shops(cluster)} TO '{url}'")
    query(conn, f"RESTORE DATABASE shops AS restored FROM '{url}'")
    query(conn, "CREATE DATABASE copied TEMPLATE shops STRATEGY wal_log")
    for name in "restored", "copied":
        is_whole(cluster.connect(database=name))
        same([], query(cluster.connect(database=name), "SELECT * FROM sherd_check()"))
    other = database(cluster, "other", "CREATE SCHEMA gis")
    refused(other, f"RESTORE TABLE shops.public.shops FROM '{url}'", "42704")
    query(other, f"CREATE EXTENSION postgis SCHEMA gis; {OWN_SYSTEM.format(990001, 0)}")
    query(other, f"RESTORE TABLE shops.public.shops FROM '{url}'")
    same([], query(other, "SELECT * FROM sherd_check()"))
    query(other, "CREATE PUBLICATION everything FOR ALL TABLES")
    same([("shops",), ("spatial_ref_sys",)], query(other, "SELECT tablename FROM pg_publication_tables ORDER BY 1"))


def migration(pg, cluster):
    m = source_with(pg, cluster, "moved", f"""{SHOPS}; CREATE EXTENSION postgis_raster SCHEMA gis;
        CREATE TABLE arcs (id int PRIMARY KEY, g gis.geometry); INSERT INTO arcs VALUES (1, 'CIRCULARSTRING(0 0, 1 1, 2 0)');
        CREATE VIEW cells AS SELECT gis.st_3ddistance(place, place) FROM shops;
        CREATE FUNCTION late() RETURNS void LANGUAGE plpgsql AS 'BEGIN PERFORM gis.ST_Letters (''a''); END'""")
    expect_text(m.run("check", code=1), "left out. postgis_raster", "curves or surfaces", "public.arcs.g",
                "st_3ddistance() is not supported", "public.late() calls st_letters()")
    query(m.on_source(), "DROP EXTENSION postgis_raster; DROP VIEW cells; DROP FUNCTION late; UPDATE arcs SET g = gis.st_forcesfs(g)")
    said = m.run("start")
    query(m.on_source(), f"{OWN_SYSTEM.format(990002, 2)}; {REDEFINED}; INSERT INTO shops (id, place) VALUES (3, 'POINT(3 0)')")
    said += m.run("verify") + m.run("cutover")
    expect(not re.search("WARNING(?!: the cluster: indexes and generated columns do not follow)", said), said)
    same([(1002, 1004)], query(m.in_cluster(), f"SELECT {X_IN.format(990002)}, {X_IN.format(2154)}"))
    is_whole(m.in_cluster(), 3)
    query(m.in_cluster(), OWN_SYSTEM.format(990003, 3))
    query(m.on_source(options="-c default_transaction_read_only=off"), OWN_SYSTEM.format(990004, 4))
    query(m.on_source(options="-c default_transaction_read_only=off"), """CREATE ROLE mapper; GRANT USAGE ON SCHEMA gis TO mapper;
        ALTER TABLE gis.spatial_ref_sys OWNER TO mapper, ADD CHECK (current_user = 'mapper') NOT VALID""")
    expect_text(m.run("back"), "SRID 990004 in spatial_ref_sys")
    same([(1003, 4)], query(m.on_source(), f"SELECT {X_IN.format(990003)}, count(*) FROM shops"))


def other_libraries(_pg, cluster):
    """A node starts again as a release with another GEOS would."""
    conn = database(cluster, "upgraded", """CREATE EXTENSION postgis; CREATE TABLE plain (g geometry); CREATE TABLE buffered (g geometry);
        CREATE INDEX ON plain USING gist ((g::geography)); CREATE INDEX ON buffered USING gist (st_buffer(g, 1));
        INSERT INTO buffered VALUES ('POINT(0 0)')""")
    conn.close()
    newer = pathlib.Path(cluster.dir, "bin/sherdd")
    newer.parent.mkdir()
    pathlib.Path(cluster.dir, "lib").symlink_to(pathlib.Path(cluster.binaries, "../lib").resolve())
    newer.write_bytes(re.sub(rb"GEOS 3(?=[.\d]+ and PROJ )", b"GEOS 9", pathlib.Path(cluster.binaries, "sherdd").read_bytes()))
    newer.chmod(0o755)
    cluster.kill(cluster.nodes)
    with mock.patch.dict(os.environ, SHERDD=str(newer)):
        cluster.start(cluster.nodes)
    conn = cluster.connect_retry(cluster.nodes, database="upgraded")
    query(conn, "INSERT INTO plain VALUES ('POINT(0 0)')")
    query(conn, "SET lock_timeout = '100ms'")  # The rebuild does not begin while the nodes differ.
    refused(conn, "INSERT INTO buffered VALUES ('POINT(0 0)')", "55P03")
    query(conn, "RESET lock_timeout")
    for search in "WHERE st_buffer(g, 1) && 'POINT(0 0)'", "ORDER BY st_buffer(g, 1) <-> 'POINT(0 0)' LIMIT 1":
        expect("buffered_st_buffer_idx" not in str(query(conn, f"EXPLAIN SELECT FROM buffered {search}")), "it trusts the old entries")
    query(conn, "REINDEX TABLE buffered; INSERT INTO buffered VALUES ('POINT(0 0)')")


def symbols(file, *options):
    listed = subprocess.run(["nm", "--dynamic", "--just-symbols", *options, file], capture_output=True, text=True, check=True).stdout
    return {name.partition("@")[0] for name in listed.split()}


def digests(conn, expressions):
    columns = ", ".join(f"md5(string_agg(({e})::text, ' ' ORDER BY x))" for e in expressions)
    return dict(zip(expressions, query(conn, f"SELECT {columns} FROM numbers")[0]))


def unlike_hosts(pg, _):
    """Node 2 lacks FMA, and node 3 has another libm and other zone files. All agree with each other, and with MPFR."""
    with Servers(3, start=False) as c:
        c[2].environment.update(GLIBC_TUNABLES="glibc.cpu.hwcaps=-FMA,-AVX2,-FMA4")
        c[3].environment.update(LD_PRELOAD=library("other_math"), TZDIR=c[3].dir,
                                ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
        os.mkdir(f"{c[3].dir}/Europe")
        shutil.copy("/usr/share/zoneinfo/Asia/Tokyo", f"{c[3].dir}/Europe/Berlin")
        c.start(*c)
        nodes = [c.connect(n) for n in c]
        pg.run("createdb", "-h", "127.0.0.1", "-p", str(pg.port), "-U", "sherd", "unlike")
        oracle = psycopg2.connect(host="127.0.0.1", port=pg.port, user="sherd", dbname="unlike")
        for conn in oracle, nodes[0]:
            query(conn, """CREATE EXTENSION postgis; CREATE EXTENSION earthdistance CASCADE;
                           CREATE VIEW numbers AS SELECT i / 201.0::float8 AS x FROM generate_series(1, 200) i""")
        wanted = digests(oracle, BY_HOST) | digests(nodes[0], NEWER_BY_HOST)
        oracle.close()
        for conn in nodes:
            same([], [e for e, digest in digests(conn, list(wanted)).items() if digest != wanted[e]])
        query(nodes[0], """CREATE TABLE keyed (x float8); CREATE UNIQUE INDEX ON keyed (sin(x));
                           CREATE UNIQUE INDEX ON keyed (ST_Y(ST_Transform(ST_Point(9, x, 4326), 25832)))""")
        for conn in nodes:
            query(conn, "INSERT INTO keyed TABLE numbers ON CONFLICT DO NOTHING")
        same(200, one(nodes[1], "SELECT count(*) FROM keyed"))
        c.says("check --all", 0, via=3)

        # Whatever a later GEOS or PROJ calls must come from the server too.
        children = [pid for file in pathlib.Path(f"/proc/{c[3].process.pid}/task").glob("*/children") for pid in file.read_text().split()]
        maps = "".join(pathlib.Path(f"/proc/{pid}/maps").read_text() for pid in children)
        expect_text(maps, "other_math.so", "libgeos", "libproj")
        of_libm = symbols(re.search(r"/\S+/libm\.so\S*", maps)[0], "--defined-only") - symbols(c[3].binary, "--defined-only")
        for file in c[3].binary, *set(re.findall(r"/\S+/lib(?:geos|proj)\S*", maps)):
            same([], [name for name in symbols(file, "--undefined-only") & of_libm if not EXACT.fullmatch(name)])


def main():
    short = [without_the_extension, rows_are_current, rows_are_validated, one_scan_has_one_snapshot,
             index_builds_hold_their_systems, branches, plain_dumps, unlike_hosts]
    long = [custom_dumps, backups_and_copies, migration, other_libraries]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--long", action="store_true")
    parser.add_argument("cases", nargs="*")
    arguments = parser.parse_args()
    chosen = [{case.__name__: case for case in short + long}[name] for name in arguments.cases] or short + long * arguments.long
    with Postgres(SOURCE_SETTINGS) as pg, Cluster(3 if arguments.long else 1) as cluster:
        return run_cases([(case.__name__, functools.partial(case, pg, cluster)) for case in chosen])


if __name__ == "__main__":
    sys.exit(main())
