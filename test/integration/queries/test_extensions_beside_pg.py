#!/usr/bin/python3
"""ltree, cube, earthdistance, intarray, fuzzystrmatch and users' text search configurations beside PostgreSQL 17: their functions on
random values, and searches through their indexes on a sharded table. Then what only sherd has: how many keys those searches read,
indexes that follow a changed configuration, and a restore. Needs root: PostgreSQL runs as user postgres.

    test_extensions_beside_pg.py [--servers PORT/USER/DATABASE,PORT/USER/DATABASE] [--rounds N] [--seed N]

--servers: only the comparison, on a sherd and a PostgreSQL that run already; the schema public of these databases is lost."""
import argparse
import random
import re
import sys

from cluster import Cluster
from postgres import Postgres, report_difference
from queries.test_queries_beside_pg import answer
from wire import Wire, fields

LABELS = ["a", "a", "b", "ab", "a_b", "a-b", "B", "É", "x" * 70]
PATTERN_SIGNS = ["a", "b", "é", ".", ".", "*", "*", "|", "!", "@", "%", "{", "}", ",", "1", "2", " ", "&", "(", ")"]
CUBE_SIGNS = ["1", "-2.5", "1e3", "inf", "(", "(", ")", ")", ",", ",", "),(", "[", "]", " ", ".", "x"]
SYLLABLES = ("a e i o u y ai au ei eu ie ia io oo ue b bb c cc ch ck cz d dg dt f g gg gh gn h j k kn l ll m mb mn n p ph q r rs rz s sc "
             "sch sh st sz t tch th ts tz v w wh wr x z zh er es et ier ille illo tion sia witz wicz owski heim jose caesar sugar mc ach "
             "arch orch chem char umb ugh anger ą ę ţ ñ ö я 1 -").split() + [" ", "van ", "san "]
WORDS = ["Café", "cafés", "the", "les", "Élèves", "running", "well-être", "12", "a@b.org", "<i>", "chevaux", "Ærø"]
EXTENSIONS = ["ltree", "cube", "earthdistance", "intarray", "fuzzystrmatch", "unaccent"]
SCHEMA = [
    "create text search dictionary stops (template = simple, stopwords = english, accept = false)",
    "create text search configuration mixed (copy = french)",
    "alter text search configuration mixed alter mapping for asciiword, word, hword, hword_part with unaccent, stops, french_stem",
    "create table things (id int, path ltree, paths ltree[], box cube, tags int[], body text, config regconfig default 'mixed', "
    "primary key (path, id)){sharded}",
    "create index on things using gist (path)", "create index on things using gist (paths)", "create index on things using gist (box)",
    "create index on things using gin (tags gin__int_ops)", "create index things_words on things using gin (to_tsvector('mixed', body))"]
r = random.Random()


def some(parts, most, between="", least=0):
    return "'" + between.join(r.choices(parts, k=r.randint(least, most))) + "'"


def path():
    return some(LABELS, 4, ".") + "::ltree"


def array(make, of):
    return f"array[{', '.join(make() for _ in range(r.randint(0, 3)))}]::{of}[]"


def label_pattern():
    return r.choice(LABELS + ["b_a", "é", "x"]) + "".join(m for m in "*%@" if r.random() < 0.2)


def lquery():
    def item():
        head = "*" if r.random() < 0.35 else r.choice(["", "", "", "!"]) + "|".join(label_pattern() for _ in range(r.choice([1, 1, 2])))
        return head + r.choice([""] * 6 + ["{0}", "{2}", "{1,}", "{,1}", "{1,2}", "{,}"])
    return f"'{'.'.join(item() for _ in range(r.randint(1, 3)))}'::lquery"


def logic(operand, depth=3):
    if depth == 0 or r.random() < 0.25:
        return operand()
    form = r.choice(["!{}", "({})", "{} & {}", "{} | {}", "{}|{}", "({} | {}) & {}"])
    return form.format(*(logic(operand, depth - 1) for _ in range(3)))


def cube(dims=None, odd=("0", "-0", "1e15", "-Infinity", "1e-9")):
    dims = r.choice([0, 1, 2, 2, 3, 3, 4]) if dims is None else dims
    scale = r.choice([1, 1, 0.01, 40])
    corners = [[r.choice(odd) if r.random() < 0.05 else str(r.randint(-3, 3) * scale) for _ in range(dims)] for _ in range(r.randint(1, 2))]
    return "'" + ",".join(f"({','.join(c)})" for c in corners) + "'::cube"


def integers():
    return "'{" + ",".join(str(r.randint(-1, 5)) for _ in range(r.randint(0, 5))) + "}'::int[]"


def query_int():
    return f"'{logic(lambda: str(r.randint(-1, 5)))}'::query_int"


def calls():
    a, b, paths, n, k = path(), path(), array(path, "ltree"), r.randint(-5, 5), r.randint(-5, 5)
    pattern, patterns, words = lquery(), array(lquery, "lquery"), f"'{logic(label_pattern)}'::ltxtquery"
    yield f"{a} < {b}, {a} = {b}, sign(ltree_cmp({a}, {b})), {a} @> {b}, {a} <@ {b}, {a} || {b}, {a} || ltree2text({b}), nlevel({a})"
    yield f"index({a}, {some(LABELS[:3], 2, '.')}, {n}), index({a}, {b}), lca({a}, {a} || {b}), lca({a}, {b}), lca({paths})"
    yield r.choice([f"subltree({a}, {abs(n) // 2}, {k})", f"subpath({a}, {n}, {k})", f"subpath({a}, {n})"])
    yield f"{pattern}, {words}, {a} ~ {pattern}, {pattern} ~ {b}, {a} ? {patterns}, {a} @ {words}, {words} @ {b}"
    yield f"{paths} @> {a}, {paths} <@ {a}, {a} @> {paths}, {a} <@ {paths}, {paths} ~ {pattern}, {patterns} ? {paths}, {paths} @ {words}"
    yield f"{paths} ?@> {a}, {paths} ?<@ {a}, {paths} ?~ {pattern}, {paths} ?@ {words}"
    yield f"{some(PATTERN_SIGNS, 6)}::{r.choice(['ltree', 'lquery', 'lquery', 'ltxtquery'])}"
    a, b = cube(), cube()
    yield f"{a} = {b}, {a} @> {b}, {a} <@ {b}, {a} && {b}, {a} <-> {b}, {a} <#> {b}, {a} <=> {b}, cube_size({a}), cube_is_point({a})"
    yield f"cube_union({cube(odd='7')}, {cube(odd='7')}), cube_inter({cube(odd='7')}, {cube(odd='7')}), cube_send({a})"
    yield f"cube_enlarge({a}, {n}, {k}), cube({a}, {n}), cube({a}, {n}, {k}), cube_ll_coord({a}, {n}), cube_ur_coord({a}, {n})"
    yield r.choice([f"{a} -> {n}", f"{a} ~> {n}", f"cube_subset({a}, {integers()})", f"cube({integers()}, {integers()})"])
    yield f"cube_cmp({cube(2)}, {cube(2)}), cube_cmp(cube({integers()}), cube({integers()}))"
    yield f"{some(CUBE_SIGNS, 7)}::cube"
    here, there = (f"{r.uniform(-90, 90)}, {r.uniform(-180, 180)}" for _ in range(2))
    yield ", ".join(f"round(({x})::numeric, 5)" for x in (
        f"earth_distance(ll_to_earth({here}), ll_to_earth({there}))", f"latitude(ll_to_earth({here}))", f"longitude(ll_to_earth({here}))",
        f"earth_box(ll_to_earth({here}), {n * 5e6}) -> 2", f"sec_to_gc({n * 3e6})", f"gc_to_sec({n * 5e6})",
        f"point({here}) <@> point({there})"))
    a, b = integers(), integers()
    yield f"{a} @> {b}, {a} <@ {b}, {a} && {b}, {a} | {b}, {a} & {b}, {a} + {b}, {a} - {b}"
    yield f"_int_same({a}, sort({a})), _int_different({a}, {b})"
    yield f"{a} + ({n}), {a} - ({n}), {a} | ({n}), {a} # ({n}), sort({a}, 'DESC'), uniq({a}), subarray({a}, {n}, {k}), subarray({a}, {n})"
    yield f"{query_int()}, {a} @@ {query_int()}"
    yield f"{some(['1', '-2', '0', '&', '|', '!', '(', ')', ' '], 6)}::query_int"
    for _ in range(6):
        a, b = some(SYLLABLES, 5), some(SYLLABLES, 3)
        yield (f"{a}, soundex({a}), difference({a}, {b}), metaphone({a}, 255), metaphone({b}, 2), dmetaphone({a}), dmetaphone_alt({a}), "
               f"dmetaphone({b}), dmetaphone_alt({b}), array(select unnest(daitch_mokotoff({a})) order by 1)")
    yield f"levenshtein({a}, {b}), levenshtein({a}, {b}, 2, {abs(n)}, {abs(k)})"
    yield f"least(levenshtein_less_equal({a}, {b}, {abs(n)}), {abs(n) + 1})"
    text = some(WORDS, 6, " ")
    yield f"to_tsvector('mixed', {text}), phraseto_tsquery('mixed', {text}), ts_headline('mixed', {text}, to_tsquery('mixed', 'cafe'))"


def conditions():
    yield f"path {r.choice(['<@', '@>', '<@', '@>', '<', '>=', '='])} {path()}"
    yield r.choice([f"path ~ {lquery()}", f"path ? {array(lquery, 'lquery')}", f"paths ~ {lquery()}",
                    f"paths @> {path()}", f"{path()} @> paths"])
    yield r.choice([f"box {{}} {cube()}", f"{cube()} {{}} box"]).format(r.choice(["@>", "<@", "&&", "="]))
    yield r.choice([f"tags @@ {query_int()}", f"tags {r.choice(['@>', '<@', '&&', '='])} {integers()}"])
    yield f"to_tsvector({r.choice(['config', repr('mixed')])}, body) @@ plainto_tsquery('mixed', {some(WORDS, 2, ' ')})"


def outcome(connection, sql):
    """The wording of syntax errors is not compared here."""
    head, rows = answer(connection.query(sql), True)
    return rows or [head[0][0] if isinstance(head[0], tuple) else head]


def compare(ours, theirs, args):
    r.seed(args.seed)
    rows = ", ".join(f"({i}, {path()}, {array(path, 'ltree')}, {cube()}, {integers()}, {some(WORDS, 4, ' ')})" for i in range(80))
    setup = ["drop schema public cascade", "create schema public", *(f"create extension {e}" for e in EXTENSIONS), *SCHEMA]
    for sql in setup:
        ours.rows(sql.format(sharded=" with (sharding = 'hash', shards = 2)"))
        if not sql.startswith("create index"):  # The oracle reads all rows.
            theirs.rows(sql.format(sharded=""))
    statements = [f"insert into things values {rows}", "select id from things order by path, id", "set enable_seqscan = off"]
    for _ in range(args.rounds):
        statements += [f"select {c}" for c in calls()] + [f"select array_agg(id order by id) from things where {c}" for c in conditions()]
    wrong = 0
    for sql in statements:
        got, wanted = outcome(ours, sql), outcome(theirs, sql)
        if got != wanted:
            wrong += report_difference(f"{sql}\n  sherd      {got}\n  PostgreSQL {wanted}", got)
    print(f"seed {args.seed}: {len(statements)} statements, {wrong} differ")
    return wrong


def expect_narrow(w, condition, count):
    sql = f"select id from many where {condition}"
    plan = "\n".join(line for line, in w.rows(f"explain analyze {sql}"))
    assert len(w.rows(sql)) == count and int(re.search(r"Keys Read in Shards: (\d+)", plan)[1]) < 60, plan


def indexes_narrow_searches(w):
    w.rows("create table many (id int primary key, path ltree, lat float8, lon float8, tags int[], body text)")
    w.rows("insert into many select i, format('n%s.n%s.n%s', i / 100, i / 10 % 10, i % 10)::ltree, 51 + i / 20 * 0.1, i % 20 * 0.1 - 1, "
           "array[i, i + 1], 'Café' || chr(97 + i % 26) || chr(97 + i / 26) from generate_series(0, 399) i")
    w.rows("create index on many using gist (path); create index on many using gist (ll_to_earth(lat, lon));"
           "create index on many using gist (tags); create index on many using gin (to_tsvector('mixed', body))")
    expect_narrow(w, "path <@ 'n1.n2'", 10)
    expect_narrow(w, "path @> 'n1.n2.n3.deeper'", 1)
    expect_narrow(w, "path ~ 'n1.n2.!n3'", 9)
    expect_narrow(w, "earth_box(ll_to_earth(51.5, 0), 1000) @> ll_to_earth(lat, lon)", 1)
    expect_narrow(w, "tags @@ '(7 | 300) & !8'", 3)
    expect_narrow(w, "to_tsvector('mixed', body) @@ to_tsquery('mixed', 'cafebb')", 1)


def notices(w, sql):
    messages = w.query(sql)
    assert not [fields(body) for kind, body in messages if kind == b"E"], messages
    return sorted(re.findall(r'rebuilding index "(\w+)"', " ".join(fields(body)["M"] for kind, body in messages if kind == b"N")))


def indexes_follow_changes(w):
    w.rows("create text search configuration own (copy = simple)")
    w.rows("create text search dictionary stem (template = snowball, language = english)")
    w.rows("create function words(text) returns tsvector immutable language plpgsql as $$ begin return to_tsvector('own', $1); end $$")
    w.rows("create table docs (id int primary key, body text, config regconfig default 'own');"
           "insert into docs values (1, 'boats'), (2, 'Boat');"
           "create index fixed on docs using gin (to_tsvector('own', body));"
           "create index by_row on docs using gin (to_tsvector(config, body));"
           "create index wrapped on docs using gin (words(body)); create index other on docs using gin (to_tsvector('english', body))")

    def found():
        keys = ("to_tsvector('own', body)", "to_tsvector(config, body)", "words(body)")
        return [len(w.rows(f"select id from docs where {key} @@ 'boat'")) for key in keys]

    assert found() == [1, 1, 1]
    assert notices(w, "alter text search configuration own alter mapping for asciiword with stem") == ["by_row", "fixed", "wrapped"]
    assert found() == [2, 2, 2]
    assert notices(w, "alter text search dictionary stem (language = turkish)") == ["by_row", "fixed", "wrapped"]
    assert found() == [1, 1, 1]
    w.rows("create unique index once on docs (to_tsvector('own', body))")
    assert outcome(w, "alter text search dictionary stem (language = english)") == ["23505"]
    assert found() == [1, 1, 1]
    w.rows("create text search configuration spare (copy = own); insert into docs values (3, 'oars', 'spare')")
    assert outcome(w, "drop text search configuration spare") == ["42704"]
    w.rows("delete from docs where id = 3; drop text search configuration spare")
    w.rows("create schema aside; create text search configuration aside.spare (copy = own);"
           "insert into docs values (3, 'oars', 'aside.spare')")
    assert outcome(w, "drop schema aside cascade") == ["42704"]
    w.rows("delete from docs where id = 3; create type setup as (config regconfig); create table indirect (s setup, n oid, body text);"
           "insert into indirect values (row('aside.spare'), 'aside.spare'::regconfig, 'oars');"
           "create index by_field on indirect using gin (to_tsvector((s).config, body));"
           "create index by_number on indirect using gin (to_tsvector(n, body))")
    assert {"by_field", "by_number"} <= set(notices(w, "alter text search configuration aside.spare drop mapping for asciiword"))
    w.rows("drop table indirect; drop schema aside cascade")
    assert outcome(w, "create text search dictionary d (template = synonym, synonyms = mine)") == ["0A000"]
    assert outcome(w, "create text search dictionary d (template = simple, stopwords = mine)") == ["F0000"]


def long_work_ends(w):
    """Each of these would take many minutes."""
    labels = "(repeat('a.', 60000) || 'a')::ltree"
    for sql in (f"{labels} ~ ('*.' || repeat('b|', 300000) || 'b')::lquery",
                "array_fill('a'::ltree, '{200000}') ? array_fill('b'::lquery, '{200000}')"):
        answers = w.query(f"set local statement_timeout = 200; select {sql}")
        assert [fields(body)["C"] for kind, body in answers if kind == b"E"] == ["57014"], sql
    assert outcome(w, "select (repeat('!', 1100000) || '1')::query_int") == ["54000"]


def tablefunc_keeps_its_types(w):
    w.rows("create role pivoter; grant create on database sherd to pivoter; grant all on schema public to pivoter")
    w.rows("create extension tablefunc schema pg_catalog; create type tablefunc_crosstab_2 as (mine int)")
    assert outcome(w, "alter extension tablefunc set schema public") == ["42710"]
    w.rows("drop type tablefunc_crosstab_2; alter extension tablefunc set schema public")
    for change in ("rename to other", "add attribute x int", "rename attribute row_name to x", "owner to pivoter"):
        assert outcome(w, f"alter type tablefunc_crosstab_2 {change}") == ["2BP01"]
    assert outcome(w, "select * from connectby('', 'from docs --', '', '1', 0) t (a int, b int, level int)") == ["22023"]
    w.rows("drop extension tablefunc; alter role pivoter superuser; set role pivoter; create extension tablefunc; reset role")
    w.rows("drop owned by pivoter; drop role pivoter")
    assert w.rows("select typname from pg_type where typname like 'tablefunc%'") == []


def restore_keeps_everything(c, w):
    w.rows(f"backup database sherd to 'file://{c.dir}/backup'")
    w.rows(f"restore database sherd as restored from 'file://{c.dir}/backup'")
    restored = Wire(c.port, database="restored")
    restored.rows("set enable_seqscan = off")
    for sql in ("select t::text, to_tsvector(config, body) from things t order by id",
                "select id, config from docs where words(body) @@ 'boat'",
                *(f"select array_agg(id order by id) from things where {condition}" for condition in conditions())):
        assert restored.rows(sql) == w.rows(sql), sql
    restored.rows("delete from things; delete from docs")
    assert outcome(restored, "drop text search dictionary stops") == ["2BP01"]
    c.cli("check", "-d", "restored", "-p", str(c.port + 1))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--servers")
    parser.add_argument("--rounds", type=int, default=25)
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    if args.servers:
        return compare(*(Wire(int(port), *rest) for port, *rest in (s.split("/") for s in args.servers.split(","))), args)
    with Cluster(1) as c:
        w = Wire(c.port, timeout=120)
        with Postgres(major=17) as pg:
            wrong = compare(w, Wire(pg.port, timeout=120), args)
        indexes_narrow_searches(w)
        indexes_follow_changes(w)
        long_work_ends(w)
        tablefunc_keeps_its_types(w)
        restore_keeps_everything(c, w)
    return wrong


if __name__ == "__main__":
    sys.exit(1 if main() else 0)
