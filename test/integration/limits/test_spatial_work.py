#!/usr/bin/python3
"""GEOS and PROJ run in worker processes: a crash, a cancel or a memory limit ends only one statement. Also PROJ's grids."""
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import struct
import sys
import threading

import psycopg2

from server import Server, await_that, expect, run_cases
from limits.test_survival import is_sanitized, run, sqlstate

# A line whose segments nearly all cross each other. Its union has millions of nodes.
TANGLE = "(SELECT ST_MakeLine(ST_MakePoint(cos(i * i), sin(i * i)) ORDER BY i) FROM generate_series(1, 5000) i)"
NODING = "ST_NPoints(ST_UnaryUnion(g)) > 0"
UNINTERRUPTIBLE = "ST_HausdorffDistance(g, g, 0.001) >= 0"
JOIN = "SELECT 1 FROM t JOIN u USING (id) WHERE ST_NPoints(ST_UnaryUnion(ST_AddPoint(g, h))) > 0"
TRACK = "'LINESTRING(0 -0.01,10 0,20 -0.02,30 -0.01,40 0.01,50 0)'::geometry"  # Its points are nearly collinear.
HULLS_COVER = """SELECT bool_and(ST_Covers(ST_ConcaveHull(g, 0.5), g))
                 FROM (SELECT ST_Collect(ST_Point(i * 10, 0.1 * sin(i * i * k))) g
                       FROM generate_series(1, 8) i, generate_series(1, 10) k GROUP BY k) tracks"""
# Without random(), a cached plan would hold the result, and no worker would be needed.
SMALL_WORK = "SELECT ST_NPoints(ST_Intersection(ST_Buffer(ST_Point(0 * random(), 0), 1, 99), ST_Buffer(ST_Point(1, 0), 1, 99))) > 99"


def connect(s):
    conn = s.connect()
    run(conn, "CREATE EXTENSION postgis")
    run(conn, "CREATE TABLE t (id int PRIMARY KEY, g geometry) WITH (sharding = 'hash', shards = 1)")
    run(conn, "CREATE TABLE u (id int PRIMARY KEY, h geometry) WITH (colocate_with = 't'); INSERT INTO u VALUES (1, 'POINT(0 0)')")
    run(conn, f"INSERT INTO t VALUES (1, {TANGLE})")
    return conn


def queries(conn, condition, pushdowns=("on", "off")):
    """Sets where the condition is evaluated, and yields the query."""
    sql = f"SELECT count(*) FROM t WHERE {condition}"
    for pushdown in pushdowns:
        run(conn, "SET sherd.disable = pushdown" if pushdown == "off" else "RESET sherd.disable")
        yield sql


def workers(s):
    """The folders in /proc of the server's children."""
    found = set()
    for task in pathlib.Path(f"/proc/{s.process.pid}/task").iterdir():
        with contextlib.suppress(OSError):  # The thread has ended.
            found.update(pathlib.Path("/proc", pid) for pid in (task / "children").read_text().split())
    return found


def ticks(worker):
    """Its CPU time, or None once it has ended. A zombie keeps its socket open until its other threads have ended too."""
    with contextlib.suppress(OSError):
        fields = (worker / "stat").read_text().rpartition(")")[2].split()
        state, threads = fields[0], int(fields[17])
        return None if state == "Z" and threads <= 1 else int(fields[11]) + int(fields[12])
    return None


def begin(s, conn, sql):
    """Returns the worker that computes the statement, and a function that waits for its SQLSTATE."""
    before, ends = {w: ticks(w) or 0 for w in workers(s)}, []

    def execute():
        try:
            ends.append(("00000", run(conn, sql)))
        except psycopg2.Error as e:
            ends.append((e.pgcode, str(e)))

    def busy_worker():
        expect(not ends, f"{sql} ended before a worker was seen to compute it: {ends}")
        return next((w for w in workers(s) if (ticks(w) or 0) > before.get(w, 0) + 5), None)

    thread = threading.Thread(target=execute)
    thread.start()
    return await_that(busy_worker, f"a worker computes {sql}"), lambda: thread.join() or ends[0][0]


def cancels():
    with Server().start() as s:
        conn, other = connect(s), s.connect()
        for sql in itertools.chain([JOIN, "SELECT ST_Union(g) FROM t", f"DELETE FROM t WHERE id = 1 AND {UNINTERRUPTIBLE}"],
                                   queries(conn, UNINTERRUPTIBLE)):
            worker, outcome = begin(s, conn, sql)
            expect(run(other, SMALL_WORK) == [(True,)], "another session goes on")
            conn.cancel()
            expect(outcome() == "57014", sql)
            await_that(lambda worker=worker: not worker.exists(), "the worker is gone")
        worker, _ = begin(s, conn, sql)
        expect(s.stop() == 0 and ticks(worker) is None, "a shutdown does not wait for GEOS")


def crashes():
    with Server() as s:
        s.environment["A_SECRET"] = "hunter2"
        conn, other = connect(s.start()), s.connect()
        expect(run(conn, "SELECT ST_Intersects(g, 'POINT(9 9)') FROM t") == [(False,)] and not workers(s), "no worker is needed yet")
        worker, outcome = begin(s, other, f"SELECT {UNINTERRUPTIBLE} FROM t")
        # A slow worker may still be reading its libraries. An inherited descriptor would stay open.
        await_that(lambda: sorted(os.listdir(worker / "fd")) == ["0", "1", "2"], "it has no descriptor of the server")
        worker_id = int(worker.name)
        os.kill(worker_id, signal.SIGSTOP)  # This saves CPU time.
        expect(b"hunter2" not in (worker / "environ").read_bytes(), "it has the server's environment")
        expect("libgeos" not in pathlib.Path(f"/proc/{s.process.pid}/maps").read_text(), "the server has loaded GEOS")
        for sql in (*queries(conn, UNINTERRUPTIBLE, ["on"]), f"SELECT {UNINTERRUPTIBLE} FROM t",
                    f"DO $$ DECLARE g geometry := {TANGLE}; b bool; BEGIN b := {UNINTERRUPTIBLE}; END $$"):
            crashing, failure = begin(s, conn, sql)
            os.kill(int(crashing.name), signal.SIGSEGV)
            expect(failure() == "XX000", sql)
        expect("st_hausdorffdistance" in pathlib.Path(s.dir, "log/error.log").read_text(), "the log names the function")
        expect(run(conn, SMALL_WORK) == [(True,)], "the session goes on")
        for each in workers(s):  # One of them is idle.
            os.kill(int(each.name), signal.SIGKILL)
            await_that(lambda each=each: ticks(each) is None, "the worker has ended")
        expect(outcome() == "53200" and run(other, SMALL_WORK) == [(True,)], "killed workers are replaced")
        worker, outcome = begin(s, other, f"SELECT {UNINTERRUPTIBLE} FROM t")
        os.kill(int(worker.name), signal.SIGBUS)
        expect(outcome() == "58P01", "a truncated library is not blamed on the input")
        worker, _ = begin(s, other, f"SELECT {UNINTERRUPTIBLE} FROM t")
        s.process.kill()
        await_that(lambda: ticks(worker) is None, "a busy worker ends with its server")


def batches():
    """Rows that need a worker are mixed with others, and fill several requests."""
    with Server().start() as s:
        conn = s.connect()
        run(conn, """CREATE EXTENSION postgis; CREATE OPERATOR ### (FUNCTION = st_crosses, LEFTARG = geometry, RIGHTARG = geometry);
                     CREATE TABLE t AS SELECT i, CASE WHEN i % 7 > 0 THEN ST_Buffer(ST_Point(i % 5, 0), 1, 200) END AS g,
                     (ARRAY[4326, 3857, 32631])[i % 3 + 1] AS srid FROM generate_series(1, 200) i""")
        sql = """SELECT md5(ST_Transform(ST_SetSRID(g, srid), 3857)::bytea), ST_Contains(g, 'POINT(1.5 0)'),
                        g ### ANY ('{LINESTRING(0 0,2 0)}'::geometry[]) FROM (SELECT * FROM t ORDER BY i OFFSET 0) t"""
        rows = run(conn, sql)
        expect([r[1] for r in rows] == [i % 5 in (1, 2) if i % 7 else None for i in range(1, 201)], rows)
        run(conn, "SET sherd.disable = row_batches")
        expect(run(conn, sql) == rows, "single rows give other results")
        # The server locates points itself, except on an edge. ST_Relate asks GEOS.
        star = """SELECT ST_MakePolygon(ST_MakeLine(ST_Point(round((14 + i % 3 * 3) * cosd(i * 5)), round((14 + i % 3 * 3) * sind(i * 5)))
                  ORDER BY i)) g FROM generate_series(0, 72) i"""
        run(conn, "RESET sherd.disable")
        places = run(conn, f"""SELECT DISTINCT left(ST_Relate(p, g), 3), ST_Contains(g, p), ST_Covers(g, p)
                               FROM ({star}) s, generate_series(-20, 20) x, generate_series(-20, 20) y, ST_Point(x, y) p""")
        expect(sorted(places) == [("0FF", True, True), ("F0F", False, True), ("FF0", False, False)], places)
        line = "ST_Translate('LINESTRING(0 0 1,0.1 0.1 2,0.2 0 3,5 5 4,5.1 5.2 5,5.2 5 6)', 0 * i, 0)"
        expect(run(conn, f"SELECT count(DISTINCT ST_UnaryUnion({line}, 1)) FROM t") == [(1,)], "snapping picks a Z at random")


def jobs():
    with Server().start() as s:
        conn = s.connect()
        run(conn, f"""CREATE EXTENSION postgis; CREATE TABLE t (id int PRIMARY KEY, g geometry);
                      CREATE INDEX ON t (ST_HausdorffDistance(g, g)); INSERT INTO t VALUES (1, {TANGLE})""")
        worker, outcome = begin(s, conn, "ALTER TABLE t SET (sharding = 'hash', shards = 1)")
        os.kill(int(worker.name), signal.SIGSTOP)
        run(s.connect(), "CREATE TABLE while_the_job_waits ()")
        os.kill(int(worker.name), signal.SIGCONT)
        expect(outcome() == "00000", "the job ends")


def memory():
    with Server(values={"sql.session_memory_mb": 16}).start() as s:
        conn = connect(s)
        for condition in ("ST_FrechetDistance(g, g, 1e-6) >= 0", "ST_NPoints(ST_Buffer(g, 1, 100000)) > 0", NODING,
                          "ST_IsEmpty(ST_DelaunayTriangles(ST_Segmentize(g, 0.1)))"):
            # A shard allows each request 256 MB, which take some seconds to fill.
            for sql in queries(conn, condition, ("on", "off") if "--long" in sys.argv and condition == NODING else ("off",)):
                expect(sqlstate(conn, sql) == "53200", sql)
        expect(not workers(s), "a worker has kept its memory")
        if not is_sanitized(s):  # With a sanitizer, the start of a worker alone can take more than the session's limit.
            expect(run(conn, SMALL_WORK) == [(True,)], "the session has its memory back")


def grids():
    with Server().start() as s:
        def warnings(point, srid):
            del conn.notices[:]
            run(conn, f"SELECT ST_Transform({point}, {srid})")
            return "".join(n for n in conn.notices if n.startswith("WARNING"))

        conn, high = s.connect(), "ST_PointZ(10, 50, 100, 4979)"
        run(conn, "CREATE EXTENSION postgis; CREATE TABLE t (g geometry); CREATE INDEX ON t (ST_Z(ST_Transform(g, 9518)))")
        expect("egm08_25" in warnings(high, 9518) and not warnings(high, 9707), "only the geoid of 1996 is installed")
        for srid, x, y in ((27700, -0.12, 51.5), (28992, 5, 52), (31467, 9, 50), (27572, 2, 47), (2056, 8, 47)):
            point = f"ST_Point({x}, {y}, 4326)"
            expect(not warnings(point, srid), conn.notices)
            [(metres,)] = run(conn, f"""SELECT ST_SetSRID(ST_Transform({point}, proj4text), srid) <-> ST_Transform({point}, srid)
                                        FROM spatial_ref_sys WHERE srid = {srid}""")
            expect(metres < 10, f"the proj4text of {srid} is off by {metres} m")
        s.stop()
        folder = s.values["sql.grids_dir"] = pathlib.Path(s.dir, "more grids")
        folder.mkdir()
        (folder / "egm08_25.gtx").write_bytes(struct.pack(">4d2i4f", 49, 9, 2, 2, 2, 2, *[48] * 4))
        conn = s.start().connect()
        intact = (folder / "egm08_25.gtx").read_bytes()
        (folder / "egm08_25.gtx").write_bytes(intact[:-4] + bytes(4))
        expect(sqlstate(conn, f"SELECT ST_Transform({high}, 9518)") == "58P01", "the grid has changed since the start")
        (folder / "egm08_25.gtx").write_bytes(intact)
        expect(not warnings(high, 9518) and run(conn, f"SELECT ST_Z(ST_Transform({high}, 9518))") == [(52,)], "the grid is used")
        run(conn, f"INSERT INTO t VALUES ({high})")
        await_that(lambda: not run(conn, "SELECT * FROM sherd_check('t')"), "the index is rebuilt with the grid", 60)


def damaged_installation():
    """Without one of its grids, PROJ would quietly take another method."""
    with Server() as s:
        built, top = pathlib.Path(s.binary).parents[1], pathlib.Path(s.dir)
        shutil.copytree(built / "share/sherd/proj", top / "share/sherd/proj")
        (top / "lib").symlink_to(built / "lib")
        (top / "bin").mkdir()
        s.binary = shutil.copy(s.binary, top / "bin")
        s.environment["PROJ_USE_PROJ4_INIT_RULES"] = "YES"
        conn = s.start().connect()
        run(conn, """CREATE EXTENSION postgis; CREATE TABLE t (g geometry CHECK (ST_X(ST_Transform(g, 31467)) > 0));
                     INSERT INTO t VALUES ('SRID=4326;POINT(10 50)')""")
        expect(sqlstate(conn, "SELECT ST_Transform(g, '+init=epsg:3857') FROM t") == "XX000", "the environment has no effect")
        s.stop()
        conn, grid = s.start().connect(), top / "share/sherd/proj/BETA2007.gsb"
        os.unlink(s.binary)  # An upgrade replaces the program before the first worker starts.
        pathlib.Path(s.binary).write_text("the next release")
        zeroed = grid.read_bytes()[:28672] + bytes(4096) + grid.read_bytes()[32768:]
        for damage in (lambda: grid.write_bytes(zeroed), lambda: os.truncate(grid, 1000), grid.unlink):
            damage()
            for sql in ("SELECT ST_Transform(g, 31467) FROM t", "SELECT * FROM sherd_check('t')"):
                expect(sqlstate(conn, sql) == "58P01", sql)
        shutil.copy(built / "share/sherd/proj" / grid.name, grid)
        expect(run(conn, "SELECT * FROM sherd_check('t')") == [], "the repair needs no restart")


ODD = ["POINT(NaN 1)", "LINESTRING(0 0,NaN 1,2 2)", "POLYGON((0 0,1e308 0,0 1e308,0 0))", "LINESTRING(-1e99 0,1e99 1e-300,0 1e99)",
       "MULTIPOINT(EMPTY,1 1,2 3)", "MULTILINESTRING(EMPTY,(0 0,2 2))", "MULTIPOLYGON(EMPTY,((0 0,3 0,0 3,0 0)))", "LINESTRING(1 1,1 1)",
       "GEOMETRYCOLLECTION(POINT EMPTY,GEOMETRYCOLLECTION(POLYGON EMPTY),POLYGON((0 0,2 2,2 0,0 2,0 0)))", "MULTIPOINT(EMPTY)",
       "POLYGON((1 1,1 1,1 1,1 1))"]


def odd_input():
    """PostGIS crashes on some of these, so it cannot be the oracle. Each call must end with a result or an error."""
    with Server().start() as s:
        conn = s.connect()
        run(conn, "CREATE EXTENSION postgis")
        functions = "SELECT proname, oidvectortypes(proargtypes) FROM pg_proc WHERE oid BETWEEN 15480 AND 15619"
        for name, signature in run(conn, functions):
            types = signature.split(", ")
            for i, g in enumerate(ODD if types[0] == "geometry" else []):
                values = {"geometry": ODD[i * 3 % len(ODD)], "double precision": ["1", "NaN", "1e300", "0.5"][i % 4], "integer": "5",
                          "boolean": "true", "text": "", "box2d": "BOX(0 0,1.5 1.5)"}
                arguments = [f"'{g}'::geometry"] + [f"'{values[t]}'::{t}" for t in types[1:]]
                sql = f"SELECT {name}({', '.join(arguments)})"
                expect(sqlstate(conn, sql) in ("00000", "XX000", "22023"), sql)
        for line, snapped in (("LINESTRING M EMPTY", "LINESTRING EMPTY"), ("LINESTRING ZM EMPTY", "LINESTRING Z EMPTY"),
                              ("MULTILINESTRING M ((0 0 5,1 1 6),EMPTY)", "LINESTRING(0 0.1,1 1)")):
            expect(run(conn, f"SELECT ST_AsText(ST_Snap('{line}', 'POINT(0 0.1)', 0.5))") == [(snapped,)], line)
        expect(run(conn, f"SELECT ST_Covers(ST_ConcaveHull({TRACK}, 0.5), {TRACK})") == [(True,)], "a flat concave hull")
        expect(run(conn, HULLS_COVER) == [(True,)], "a concave hull has lost a vertex")
        tiny = "LINESTRING(-2e-160 0,0 -2e-160,0 1e-300,0 2e-160,-1e-300 0,-1e-160 5e-324,1e-323 -1e-323,1e-300 0,-2e-300 5e-324)"
        expect(sqlstate(conn, f"SELECT ST_SimplifyPreserveTopology('{tiny}', 0)") == "XX000", "GEOS would never end")
        long_line = "ST_Segmentize('LINESTRING(0 0,400000 0)'::geometry, 1)"
        expect(run(conn, f"SELECT ST_FrechetDistance({long_line}, 'LINESTRING(0 0,1 0)')") == [(399999,)], "a long line and a short one")
        zigzags = "'LINESTRING(8 13,15 9,11 14,12 17)', 'LINESTRING(9 7,11 17,17 16,7 8,0 2,8 12,5 8,18 8)'"
        expect(run(conn, f"SELECT ST_FrechetDistance({zigzags}) = sqrt(185)") == [(True,)], "GEOS 3.14.1 gives 16.28")


if __name__ == "__main__":
    names = set(sys.argv[1:]) - {"--long"}
    cases = [cancels, crashes, batches, memory, grids, damaged_installation, odd_input]
    cases += [jobs] * ("--long" in sys.argv)
    sys.exit(run_cases([(fn.__name__, fn) for fn in cases if fn.__name__ in names or not names]))
