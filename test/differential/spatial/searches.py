"""Runs random searches, joins and nearest-neighbor queries over random tables.

sherd must give the same answer with its index, without it, and without pushdown, and must use the index where it can. Over the tables
with only valid values, it must also agree with PostGIS.
"""
import contextlib
import random
import re

from geometries import PLACES, Geometries
from oracle import Answer, is_close
from server import await_that
from wire import Wire

BOXES = ["&&", "~", "@", "~=", "&&&"]
PREDICATES = {"geometry": "intersects contains containsproperly within covers coveredby crosses overlaps touches equals".split(),
              "geography": ["intersects"]}
NOT_FINITE = ["POINT(NaN 1)", "LINESTRING(0 0,NaN 1,2 2)", "POINT(1e999 1)", "LINESTRING(-1e999 0,1 1)", "POINT(1e300 -1e300)"]
SHARDING = " with (sharding = 'hash', shards = 4)"
LAYOUTS = {
    "plain": "create table {t} ({columns}, primary key (id))",
    "sharded": "create table {t} ({columns}, primary key (id))" + SHARDING,
    "partitioned": "create table {t} ({columns}) partition by range (k); create table {t}_a partition of {t} for values from (0) to (3);"
                   "create table {t}_b partition of {t} default",
}


class Scene:
    """Two tables, `a` and `b`, whose values lie around a few places."""

    def __init__(self, r, type_, is_wild, only_points, layout):
        self.r, self.type, self.is_wild, self.only_points, self.layout = r, type_, is_wild, only_points, layout
        self.on_earth = type_ == "geography"
        self.scale, self.offset = (1, 0) if self.on_earth else r.choice([(1, 0), (2 ** -22, 13), (2 ** 22, 0), (16, 4e7), (2 ** 30, 0)])
        # PostGIS finds that some lines through opposite poles intersect, so it gets only one pole.
        poles = PLACES[5:] if is_wild else r.sample(PLACES[5:], 1)
        self.centres = r.sample(PLACES[:3], 1) + PLACES[3:5] + poles if self.on_earth else [(0, 0), (0, 0), (9, -5), (900, 700)]

    def value(self, kind=None):
        r = self.r
        if r.random() < 0.02:
            return f"null::{self.type}"
        if self.is_wild and not self.on_earth and kind is None and r.random() < 0.03:
            return f"'{r.choice(NOT_FINITE)}'::geometry"
        source = Geometries(r, self.on_earth)
        source.letters, source.centre = "" if self.only_points else source.letters, r.choice(self.centres)
        text = source.text(kind or (None if self.is_wild else r.choice(["POINT", "POINT", "LINESTRING", "POLYGON", "MULTIPOINT"])))
        if not self.is_wild and "(" in text:
            text = text.replace("EMPTY,", "").replace(",EMPTY", "").replace("(EMPTY)", "EMPTY")
        if not self.on_earth:
            text = re.sub(r"-?\d[\d.e+-]*", lambda m: repr(float(m[0]) * self.scale + self.offset), text)
        return f"'{text}'::{self.type}"

    def valid_value(self, oracle, kind=None):
        while True:
            value = self.value(kind)
            if self.is_wild or oracle.rows(f"select st_isvalid({value}::geometry)") != [("f",)]:
                return value

    def insertion(self, table, first, count):
        kind = "POINT" if self.only_points and table == "a" else None
        rows = ", ".join(f"({first + i}, {self.r.randrange(6)}, {self.value(kind)})" for i in range(count))
        condition = "true" if self.is_wild else "coalesce(st_isvalid(g::geometry), true)"
        return f"insert into {table} select * from (values {rows}) v (id, k, g) where {condition}"

    def creation(self):
        modifier = "(Point)" if self.only_points else ""
        return [LAYOUTS[self.layout].format(t="a", columns=f"id int, k int, g {self.type}{modifier}"),
                f"create table b (id int primary key, k int, g {self.type})", self.insertion("a", 0, 50),
                f"create index on a using gist ({self.r.choice(['g', 'g', 'k, g'])})", "create index on b using gist (g)",
                self.insertion("a", 100, 100), self.insertion("b", 0, 8)]

    def distance(self):
        return self.r.choice([0, 0.31, 1.07, 3.3, 11.1, 2001]) * (100_003 if self.on_earth else self.scale)

    def condition(self, x, y, distance=None):
        r = self.r
        x, y = r.sample([x, y], 2)
        form = r.random()
        if form < 0.3:
            return f"{x} {r.choice(BOXES[:1] if self.on_earth else BOXES)} {y}"
        if form < 0.6:
            name = "st_dwithin" if self.on_earth or r.random() < 0.7 else "st_dfullywithin"
            return f"{name}({x}, {y}, {distance or self.distance()}{r.choice(['', ', false']) if self.on_earth else ''})"
        return f"st_{r.choice(PREDICATES[self.type])}({x}, {y})"

    def search(self, oracle):
        value, other = self.valid_value(oracle), self.valid_value(oracle)
        first, second = self.condition("g", value), self.condition("g", other)
        inner = self.condition("g", f"(select g from b where id = {self.r.randrange(8)})")
        where = self.r.choice([first, first, f"{first} or {second}", f"{first} and k = 2", f"{first} and id > 99", inner,
                               f"g && any (array[{value}, {other}])"])
        return f"select id from a where {where}"

    def join(self, _):
        on = self.condition("a.g", "b.g", f"b.k * {self.distance()}")
        return self.r.choice([f"select a.id, b.id from b join a on {on}", f"select a.id, b.id from b left join a on {on} and a.k <> b.k",
                              f"select id from b where exists (select from a where {on})",
                              f"select id from b where not exists (select from a where {on} and a.k <> 1)",
                              f"select id, n from b, lateral (select count(*) n from a where {on}) x"])

    def nearest(self, oracle):
        """Equal distances may come in any order unless the query sorts by id, so the others give only distances."""
        r = self.r
        value = self.valid_value(oracle, r.choice(["POINT", None]))
        key = " <-> ".join(r.sample(["a.g", value], 2))
        where = r.choice(["true", "true", "a.k = 1", "a.id % 50 = 0", f"st_dwithin(a.g, {value}, {self.distance()})"])
        limit = f"limit {r.choice([1, 3, 10, 40, 300])} offset {r.choice([0, 0, 5])}"
        return r.choice([f"select {key} from a where {where} order by 1 {limit}",
                         f"select {key} from a where {where} order by 1 {limit} for update",
                         f"select {key}, id from a where {where} order by 1, id {limit}",
                         f"select {key} from a join b on b.id = a.id % 16 where {where} order by 1 {limit}",
                         f"select b.id, d from b, lateral (select a.g <-> b.g d from a order by 1 {limit}) x order by 1, 2"])

    def changes(self, oracle):
        """Their conditions are exact in both systems."""
        kind = "POINT" if self.only_points else None
        box = "g && {}" if not self.on_earth else "st_dwithin(g, {}, 150003)"
        return [f"update a set g = {self.valid_value(oracle, kind)} where id % 3 = 0 and {box.format(self.valid_value(oracle))}",
                f"delete from a where id % 2 = 0 and {box.format(self.valid_value(oracle, 'POLYGON'))}",
                f"update a set g = {self.valid_value(oracle, kind)} where id % 7 = 0", self.insertion("a", 1000, 20)]


def answer_with(wire, setting, sql):
    """An error does not end the transaction."""
    wire.rows(f"savepoint s; set local {setting}")
    answer = Answer(wire, sql)
    wire.rows("rollback to s")
    return answer


def contrast(sql, ours, name, other):
    """A report of the first rows that differ."""
    pairs = enumerate(zip(ours.rows, other.rows))
    at = next((i for i, (x, y) in pairs if not is_close(str(x), str(y), 1e-7)), min(len(ours.rows), len(other.rows)))
    ours.rows, other.rows = ours.rows[at:at + 5], other.rows[at:at + 5]
    return f"{sql}\n  sherd    {ours}\n  {name}  {other}"


def differences(servers, scene, sql):
    sherd, postgis = servers
    ours = answer_with(sherd, "sherd.disable = ''", sql)
    others = {setting: answer_with(sherd, f"sherd.disable = {setting}", sql) for setting in ("use_indexes", "pushdown")}
    for setting, other in others.items():
        # A row that the index passes over cannot cause an error. One that it finds can, even if a join then drops it.
        may_fail = scene.is_wild and " join b " in sql
        if not other.error and (not may_fail if ours.error else ours.rows != other.rows):
            yield contrast(sql, ours, f"without {setting}", other)
            return
    plan = str(answer_with(sherd, "sherd.disable = ''", f"explain {sql}"))
    may_scan = "null::" in sql or "Nested Loop" in plan or " join b " in sql  # In joins of small tables, that may be cheaper.
    if not re.search("(Inverted|Spatial) Index Scan on a", plan) and not may_scan:
        yield f"{sql}\n  does not use the index: {plan}"
    # On the earth, the order of nearly equal distances depends on rounding, and so does whether boxes touch at a pole or the date line.
    may_differ = scene.on_earth and ("order by 1, id" in sql or "&&" in sql)
    # For some lines that cross a polygon, PostGIS finds no largest distance.
    may_differ |= "st_dfullywithin" in sql and not scene.only_points
    if not scene.is_wild and not may_differ:
        theirs = answer_with(postgis, "enable_indexscan = off; set local enable_bitmapscan = off", sql)
        if ours.rows != theirs.rows and not is_close(str(ours), str(theirs), 1e-7):
            yield contrast(sql, ours, "PostGIS", theirs)


def compare_scene(servers, scene, count):
    """The changes are not committed when they are read."""
    for statements in (scene.creation(), scene.changes(servers[1])):
        for sql in statements:
            servers[0].rows(sql)
            if not scene.is_wild:
                servers[1].rows(sql.replace(SHARDING, ""))
        if statements[0].startswith("create"):
            # A split would replay the transaction, which fails because EXPLAIN then names other shards.
            await_that(lambda: not servers[0].rows("select from sherd_jobs where kind ~ 'split'"), "the table has its shards")
            for wire in servers:
                wire.rows("begin")
        for _ in range(count):
            yield from differences(servers, scene, scene.r.choice([scene.search, scene.join, scene.nearest])(servers[1]))
    for wire in servers:
        wire.rows("commit; drop table if exists a, b")


def keys_read(plan):
    return int(re.search(r"Keys Read in Shards: (\d+)", plan)[1])


def check_phantoms(sherd, other):
    """A serializable transaction fails if another one, which read what it writes, has added a row that its search would have found."""
    sherd.rows("create table a (id int primary key, g geometry); create index on a using gist (g); create table b (id int primary key);"
               "insert into a select i, st_point(i % 30, i / 30) from generate_series(0, 899) i")
    searches = ["where st_dwithin(g, 'POINT(5 5)', 1)", "order by g <-> 'POINT(5 5)' limit 3"]
    for i, (search, value) in enumerate((s, v) for s in searches for v in ("POINT(5.1 5)", "LINESTRING(-99 5,99 5)")):
        sherd.rows(f"begin isolation level serializable; select id from a {search}")
        other.rows(f"begin isolation level serializable; select from script.b; insert into script.a values (-1, '{value}'); commit")
        if not Answer(sherd, f"insert into b values ({i}); commit").error:
            yield f"{search}\n  misses the phantom {value}"
        sherd.rows("rollback; delete from a where id = -1")
    sherd.rows("drop table a, b")


def check_keys_read(sherd):
    """Small searches among 10,000 values read few keys, whatever the unit is, and wherever the value lies."""
    for type_, unit, offset in [("geometry", 1e-6, -50e-6), ("geometry", 4e5, -2e7), ("geography", 0.01, 179.5)]:
        def point(x, y):
            return f"st_point({offset} + {x} * {unit}, {y} * {unit})"
        metres = 1100 if type_ == "geography" else unit
        sherd.rows(f"create table a (id int primary key, g {type_}(geometry)); create index on a using gist (g);"
                   f"insert into a select i, case when i % 10 = 0 then st_expand(p, {unit}) else p end from "
                   f"(select i, {point('i % 100', 'i / 100')} p from generate_series(0, 9999) i) s")
        here, far = (f"{point(x, 3)}::{type_}" for x in (50, -150))
        for sql, most in [(f"where st_dwithin(g, {here}, {2 * metres})", 200), (f"order by g <-> {here} limit 5", 600),
                          (f"order by g::{type_} <-> {here} limit 5", 600), (f"where g::{type_} && {here}", 200),
                          (f", (values ({here})) v (p) order by g <-> p limit 5", 3000),
                          (f", cast({here} as {type_}) p order by g <-> p limit 5", 3000),
                          (f"join generate_series(0, 9) i on i = id % 10, (select {here} p) v order by g <-> p limit 5", 3000),
                          (f"order by g <-> {here} limit 1 for update", 800), (f"order by g <-> {far} limit 5", 5000),
                          (f"where st_dwithin(g, {here}, {metres}) order by g <-> {here} limit 50", 400)]:
            plan = str(sherd.rows(f"explain analyze select id from a {sql}"))
            if keys_read(plan) > most:
                yield f"{sql}\n  reads more than {most} keys: {plan}"
        joins = ["a join b on {}", "b left join a on {}", "b where exists (select from a where {})"]
        sherd.rows("create table b as select * from a where id % 500 = 0; create index on b using gist (g); analyze a, b")
        for sql in [join.format(f"st_dwithin(a.g, b.g, {metres})") for join in joins]:
            plan = str(sherd.rows(f"explain analyze select count(*) from {sql}"))
            if "Index Scan on a" not in plan or "Shard Join Filter" not in plan or keys_read(plan) > 4000:
                yield f"{sql}\n  does not look up the larger table: {plan}"
        sherd.rows("drop table a, b")


def compare(servers, args):
    r = random.Random(args.seed)
    for wire in servers:
        wire.rows("create extension if not exists btree_gist; create schema script; set search_path = script, public")
    for type_ in PREDICATES:
        for (is_wild, only_points), layout in zip([(False, False), (True, False), (False, True)], r.sample(list(LAYOUTS), 3)):
            scene = Scene(r, type_, is_wild, only_points, layout)
            yield from list(compare_scene(servers, scene, args.searches))[:args.most]
    yield from check_keys_read(servers[0])
    database = servers[0].rows("select current_database()")[0][0]
    with contextlib.closing(Wire(servers[0].s.getpeername()[1], database=database)) as other:
        yield from check_phantoms(servers[0], other)
    for wire in servers:
        wire.rows("reset all; drop schema script cascade; drop extension btree_gist")
