#!/usr/bin/python3
"""Every construct that implies a comparison, over pairs of types, beside PostgreSQL 17 in a German database.
Needs root: PostgreSQL runs as user postgres.

    test_comparisons.py [--long | TYPE ...]

Without arguments it takes the pairs that were once wrong. --long takes all pairs, and a list of types takes the pairs of those.
Where PostgreSQL gives rows, sherd must give the same. Where it refuses, sherd may still answer."""
import contextlib
import itertools
import sys

from cluster import Cluster
from postgres import Postgres, report_difference
from type_samples import SAMPLES, SETUP
from wire import Wire, fields, row

ONCE_WRONG = [("numeric", "float4"), ("varchar", "bpchar"), ("name", "text"), ("xid", "int4"), ("date", "timestamptz"), ("box", "box"),
              ("citext", "citext"), ("jsonb", "jsonb"), ("pair", "twin"), ("mood", "text")]
# An operator that differs from what any cast would give.
OPERATORS = "; ".join(f"CREATE FUNCTION {name}(mood, text) RETURNS bool IMMUTABLE STRICT RETURN lower($1::text) {op} lower($2); "
                      f"CREATE OPERATOR {op} (LEFTARG = mood, RIGHTARG = text, FUNCTION = {name})"
                      for name, op in (("same", "="), ("other", "<>")))
# x is a column of the first type and y one of the second. {values} are constants of the second, and {literals} have no type.
TESTS = ["x = y", "x <> y", "x < y", "x IS DISTINCT FROM y", "x IS NOT DISTINCT FROM y", "(x, 1) IS DISTINCT FROM (y, 1)",
         "ROW(a.*) IS DISTINCT FROM ROW(b.*)", "CASE WHEN random() < 2 THEN x END IS DISTINCT FROM y", "x IN (y, y)", "x NOT IN (y, y)",
         "x IN (y, NULL)", "x IN (y, {value})", "x NOT IN (y, {values})", "(SELECT x IN (y, y))", "(x, 1) IN ((y, 1), (y, 2))",
         "x = ANY (ARRAY[y])", "x <> ALL (ARRAY[y, y])", "x < ANY (ARRAY[y])", "x BETWEEN y AND y", "x NOT BETWEEN SYMMETRIC y AND {value}",
         "CASE x WHEN y THEN 1 ELSE 0 END", "nullif(x, y)", "(x, i) = (y, k)", "(x, i) <= (y, k)", "(x, 1) = (SELECT y, 1)",
         "greatest(x, y)", "least(x, y)", "array_position(ARRAY[y], x)", "ARRAY[x] @> ARRAY[y]", "ARRAY[ROW(x)] < ARRAY[ROW(y)]"]
# These can use the index on x, or become joins.
FILTERS = ["x = {value}", "x > {value}", "x IN ({values})", "x NOT IN ({values})", "x IS NOT DISTINCT FROM {value}",
           "x = ANY (ARRAY[{values}])", "x IN (SELECT y FROM {b})", "x NOT IN (SELECT y FROM {b} WHERE y IS NOT NULL)",
           "x >= ALL (SELECT y FROM {b} WHERE k = 1)", "ROW(a.*) IN (SELECT * FROM {b})", "EXISTS (SELECT FROM {b} WHERE x = y)"]
QUERIES = [*(f"SELECT i, k, {test} FROM {{a}}, {{b}}" for test in TESTS), *(f"SELECT i FROM {{a}} WHERE {test}" for test in FILTERS),
           "SELECT i, k FROM {a} JOIN (SELECT k, y AS x FROM {b}) b USING (x)", "SELECT i, k FROM {a} LEFT JOIN {b} ON x = y",
           *(f"SELECT count(*) FROM (SELECT x FROM {{a}} {op} SELECT y FROM {{b}}) s" for op in ("UNION", "INTERSECT", "EXCEPT"))]
WITH_LITERALS = ["SELECT i, x IN ({literals}), x IS DISTINCT FROM {literal} FROM {a}", "SELECT {literal} IN (SELECT x FROM {a})",
                 "SELECT i, k, {literal} IN (x, y) FROM {a}, {b}", "SELECT i, k, x IN (y, {literal}) FROM {a}, {b}"]
OF_ONE_TYPE = ["SELECT ARRAY(SELECT i FROM {a} ORDER BY x, i)", "SELECT i, rank() OVER (ORDER BY (x, 1)) FROM {a}",
               "SELECT count(DISTINCT x), count(DISTINCT (x, 1)), array_agg(i ORDER BY x DESC, i) FROM {a}",
               "SELECT min(i) FROM {a} GROUP BY x", "SELECT i FROM {a} WHERE x = (SELECT max(x) FROM {a})"]
# Both servers must refuse these, with the same SQLSTATE.
REFUSED = [*(f"SELECT a IS DISTINCT FROM b FROM (SELECT {a}) a, (SELECT {b}) b" for a, b in (
    ("1", "1::int8"), ("1, 'a'::text", "1, 'b'::varchar"), ("1", "'x'::text"))),
    "SELECT n IN ('1.5', r) FROM (VALUES (1, 2::real)) v (n, r)",
    *(f"SELECT {rest}".format("(VALUES ('1'::json), ('2')) v (j)") for rest in (
        "DISTINCT j FROM {}", "j FROM {} ORDER BY j", "j FROM {} GROUP BY j", "j FROM {} UNION SELECT '1'", "count(DISTINCT j) FROM {}"))]
PREPARED = ["PREPARE large AS SELECT i IN ($1, r) FROM (VALUES (16777217, 2::real)) v (i, r); EXECUTE large(16777217)",
            "PREPARE among AS SELECT $1 NOT IN (i, r) FROM (VALUES (1, 2::real)) v (i, r); EXECUTE among(1.25)"]


def table(name):
    return f"t{list(SAMPLES).index(name)}"


def answers(w, statements):
    """For each, the sorted rows or an SQLSTATE with its message."""
    w.send(*((b"Q", sql.encode() + b"\0") for sql in statements))
    for _ in statements:
        messages = w.until(b"Z")
        error = next((fields(body) for kind, body in messages if kind == b"E"), None)
        yield f"{error['C']} {error['M']}" if error else sorted((row(body) for kind, body in messages if kind == b"D"), key=repr)


def prepare(port, types):
    with contextlib.closing(Wire(port, timeout=300)) as w:
        w.rows("CREATE DATABASE german TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de'")
    w = Wire(port, database="german", timeout=300, settings={"TimeZone": "Europe/Berlin"})
    w.rows(f"{SETUP}; {OPERATORS}")
    for name in types:
        w.rows(f"CREATE TABLE {table(name)} (id int PRIMARY KEY, v {name})")
        w.query(f"CREATE INDEX ON {table(name)} (v)")  # Some types have no operator class.
        w.rows(f"INSERT INTO {table(name)} VALUES (-1, NULL), " + ", ".join(f"({i}, '{v}')" for i, v in enumerate(SAMPLES[name])))
    return contextlib.closing(w)


def statements_of(first, second, is_comparable):
    literals = [f"'{v}'" for v in SAMPLES[second][1::2] + SAMPLES[second][-1:]]
    values = [f"{literal}::{second}" for literal in literals]
    forms = QUERIES + WITH_LITERALS * is_comparable + OF_ONE_TYPE * (first == second)
    return [form.format(a=f"{table(first)} a (i, x)", b=f"{table(second)} b (k, y)", value=values[0], values=", ".join(values),
                        literal=literals[0], literals=", ".join(literals)) for form in forms]


def check_dropped_fields(w):
    """A stored value must not be compared by a field that is gone. Each case has a column, a value of the row, and the drop."""
    w.rows("CREATE SCHEMA fields; SET search_path = fields")
    composite, plain = "CREATE TYPE two AS (a int, b unit)", "CREATE TABLE two (a int, b unit)"
    for definition, column, value, drop in (
            (composite, "two", "{}", "ALTER TYPE two DROP ATTRIBUTE b"),
            (composite, "two[]", "ARRAY[[NULL, {}]]", "ALTER TYPE two ADD ATTRIBUTE c int, DROP ATTRIBUTE c, DROP ATTRIBUTE b"),
            (composite, "nest[]", "ARRAY[(1, ARRAY[{}])::nest]", "DROP TYPE unit CASCADE"),
            (composite, "kind", "{}", "ALTER TYPE two DROP ATTRIBUTE b"),
            (plain, "two", "{}", "ALTER TABLE two DROP b")):
        w.rows(f"CREATE TYPE unit AS (n int); {definition}; CREATE TYPE nest AS (i int, twos two[]); CREATE DOMAIN kind AS two;"
               f"CREATE TABLE kept (t {column}); CREATE INDEX ON kept (t); CREATE TABLE keyed (t {column} PRIMARY KEY)")
        with_field, without = (value.format(f"(1, {b})::two") for b in ("ROW(NULL)", "NULL"))
        w.rows(f"INSERT INTO kept VALUES ({with_field}), ({without}); INSERT INTO keyed TABLE kept")
        refusal, = answers(w, [drop])
        assert refusal[:5] == "23505" and "keyed_pkey" in refusal, (drop, refusal)
        assert not any(b"is duplicated" in body for _, body in w.query(drop)), "the type's owner is shown no values"
        w.rows(f"DELETE FROM keyed WHERE t = {without}")
        w.rows(drop)
        assert w.rows(f"SELECT count(*) FROM kept JOIN keyed USING (t) WHERE t = {value.format('ROW(1)::two')}") == [("2",)], drop
        w.rows(f"INSERT INTO kept VALUES ({value.format('ROW(1)::two')})")
        assert w.rows("SELECT count(DISTINCT t), count(*) FROM kept") == [("1", "3")], drop
        w.rows("DROP SCHEMA fields CASCADE; CREATE SCHEMA fields")


def check_dissimilar_records(w):
    """PostgreSQL refuses these, although the types of the fields show only at run time."""
    w.rows("CREATE FUNCTION boxed(x anyelement) RETURNS record[] LANGUAGE sql AS 'SELECT 1; SELECT ARRAY[ROW(x)]'")
    for x, same in ("1", "1.0"), ("'a'::char(3)", "'a'::varchar"), ("ARRAY[1]", "ARRAY[1.0]"), ("ROW(1)", "ROW(1.0)"):
        a, b = f"boxed({x})", f"boxed({same})"
        rows = f"(VALUES (ROW({x})), (ROW({same}))) v (r)"
        for test in (f"{a} = {b}", f"{a} @> {b}", f"{a} < {b}", f"{a} IN (SELECT {b})", f"{a} UNION SELECT {b}",
                     f"greatest({a}, {b})", f"count(DISTINCT r) FROM {rows}", f"r FROM {rows} ORDER BY r", f"r FROM {rows} GROUP BY r",
                     f"rank() OVER (ORDER BY r) FROM {rows}", f"r FROM {rows} ORDER BY r LIMIT 1"):
            refusal, following = answers(w, [f"SELECT {test}", "SELECT 1"])
            assert refusal[:5] == "42804" and following == [("1",)], (test, refusal, following)


def check_operator_of_domains(w):
    """The elements of an array would skip the domain's check and collation, so that form is refused."""
    w.rows("CREATE DOMAIN positive int CHECK (VALUE > 0); CREATE FUNCTION below(positive, positive) RETURNS bool RETURN $1 < $2;"
           "CREATE OPERATOR <## (LEFTARG = positive, RIGHTARG = positive, FUNCTION = below)")
    refused, checked = answers(w, ["SELECT 1 <## ANY (ARRAY[-2])", "SELECT 1 <## ANY (SELECT unnest(ARRAY[-2]))"])
    assert refused[:5] == "0A000" and checked[:5] == "23514", (refused, checked)
    w.rows("CREATE DOMAIN word AS text; CREATE FUNCTION alike(word, word) RETURNS bool RETURN lower($1) = lower($2);"
           "CREATE OPERATOR = (LEFTARG = word, RIGHTARG = word, FUNCTION = alike)")
    for answer in answers(w, ["SELECT 'a'::word = ANY (ARRAY['A'::word])", "SELECT 'a'::word IN ('A'::word, 'b'::word)",
                              "CREATE TABLE spelled (a word, b word, CHECK (a IN (b, b)))",
                              "CREATE VIEW spelled AS SELECT a IN (b, b) FROM (SELECT 'a'::word a, 'A'::word b) s"]):
        assert answer[:5] == "0A000", answer
    assert w.rows("SELECT 'a'::word = ANY (SELECT unnest(ARRAY['A'])::word)")[0][0] == "t"


def check_lost_domains(ours, theirs):
    """Where a form drops its domain, an overload for that domain is chosen as in PostgreSQL, or the call is refused."""
    for w in (ours, theirs):
        w.rows("""CREATE DOMAIN small AS int; CREATE DOMAIN tag AS text;
                  CREATE FUNCTION same_tag(tag, tag) RETURNS bool RETURN lower($1) = lower($2);
                  CREATE OPERATOR = (LEFTARG = tag, RIGHTARG = tag, FUNCTION = same_tag);
                  CREATE FUNCTION is_tag(tag) RETURNS bool RETURN true; CREATE FUNCTION is_tag(text) RETURNS bool RETURN false;
                  CREATE TYPE tagged AS (t tag); CREATE TABLE tags (t tag, many tag[], plain text, pair tagged);
                  INSERT INTO tags VALUES ('A', '{A}', 'A', ROW('A'));
                  CREATE FUNCTION both_ways(OUT t tag, OUT p text) LANGUAGE sql AS $$ SELECT 'A', 'A' $$;
                  CREATE FUNCTION slowly(OUT t tag, OUT p text) LANGUAGE plpgsql AS $$ BEGIN t = 'A'; p = t; END $$;
                  CREATE FUNCTION same(anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
                  CREATE FUNCTION asks(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT is_tag($1)';
                  CREATE FUNCTION asks_slowly(anyelement) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN is_tag($1); END';
                  CREATE FUNCTION asks_plain(p text) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN is_tag(p); END';
                  CREATE FUNCTION runs(t tag, OUT o bool) LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'SELECT is_tag($1)' INTO o USING t; END $$;
                  CREATE FUNCTION fills(t tag) RETURNS bool LANGUAGE plpgsql
                      AS 'DECLARE r record; BEGIN SELECT coalesce(t, t) AS v INTO r; RETURN is_tag(r.v); END';
                  CREATE DOMAIN other_tag AS tag CHECK (NOT VALUE = 'ROOT'::tag);
                  CREATE FUNCTION is_small(small) RETURNS bool RETURN true; CREATE FUNCTION is_small(int) RETURNS bool RETURN false""")
    values = ("t", "plain", "lower(t)", "t || ''", "many[1]", "(many[1:1])[1]", "(many || t)[1]", "(ARRAY[t])[1]", "(pair).t",
              "coalesce(t, t)", "coalesce('A'::tag)", "nullif(t, 'b'::tag)", "greatest(t, t)", "CASE WHEN true THEN t ELSE t END",
              "(SELECT unnest(many))", "(SELECT unnest(ARRAY['A'::tag]))", "(SELECT u FROM unnest(many) u)",
              "(SELECT u FROM unnest(many, many) WITH ORDINALITY x(u))", "(SELECT t UNION ALL SELECT t LIMIT 1)",
              "(SELECT v FROM (VALUES (t), (t)) x(v) LIMIT 1)", "(SELECT first_value(t) OVER ())", "(SELECT max(t) FROM tags)",
              "(SELECT array_agg(t) FROM tags)[1]", "(ARRAY(SELECT t))[1]", "(array_fill(t, '{1}'))[1]", "(array_remove(many, NULL))[1]",
              "same(t)", "(both_ways()).t", "(slowly()).t", "(SELECT t FROM both_ways())", "(SELECT t FROM slowly())",
              """(SELECT e FROM json_to_record('{"e": "A"}') r(e tag))""",
              "(SELECT e FROM xmltable('/a' PASSING '<a>A</a>' COLUMNS e tag PATH '.'))",
              "(SELECT t FROM tags a JOIN tags b USING (t))",
              "(SELECT t FROM tags a FULL JOIN (SELECT t FROM tags) b USING (t))",
              "(WITH RECURSIVE r(v) AS (SELECT t UNION ALL SELECT v FROM r WHERE false) TABLE r)",
              "(SELECT t FROM tags GROUP BY ROLLUP (t) ORDER BY 1 LIMIT 1)", 'many[1] COLLATE "C"')
    forms = ("{} = 'a'", "'a'::tag = {}", "is_tag({})", "({}) IS NOT DISTINCT FROM 'a'::tag", "({}, 1) = ('a'::tag, 1)",
             "CASE {} WHEN 'a'::tag THEN true END", "'a'::tag IN (SELECT {})", "{} IN ('a'::tag, 'b'::tag)", "'a'::tag IN (lower('b'), {})",
             "'a'::tag = ANY (ARRAY[{}])", "nullif({}, 'a'::tag) IS NULL")
    statements = [f"SELECT {form.format(value)} FROM tags" for value in values for form in forms]
    statements += [f"SELECT {call}(t) FROM tags" for call in ("asks", "asks_slowly", "runs", "fills")]
    statements += [f"CREATE TEMP TABLE made_{i} AS SELECT {value} AS v FROM tags; SELECT is_tag(v) FROM made_{i}"
                   for i, value in enumerate(values)]
    statements += ["PREPARE declared (tag) AS SELECT t = $1 FROM tags; EXECUTE declared('a')"]
    wrong = [(sql, got, want) for sql, got, want in zip(statements, list(answers(ours, statements)), list(answers(theirs, statements)))
             if got != want and got[:5] != "0A000" and isinstance(want, list)]
    assert not wrong, "\n".join(map(str, wrong))
    cast = [f"SELECT ({value})::{to} = 'a', is_tag(({value})::{to}) FROM tags" for value in values[:-5] for to in ("tag", "text")]
    cast += [f"SELECT {value} = 'a' FROM tags" for value in values[:4]]
    cast += ["SELECT is_small(1), asks_plain('a'), is_tag(coalesce(t::text, t::text)) FROM tags"] * 3
    ours.rows("""CREATE DOMAIN amount AS int8 NOT NULL; CREATE FUNCTION pay(amount) RETURNS int RETURN 1;
                 CREATE FUNCTION pay(uuid) RETURNS int RETURN 2; CREATE TABLE paid AS SELECT 1::amount;
                 CREATE MATERIALIZED VIEW dumped AS SELECT coalesce(t, t) FROM tags WITH NO DATA""")
    assert next(iter(answers(ours, ["SELECT 'root'::other_tag"])))[:5] == "23514"
    for sql, got, want in zip(cast, list(answers(ours, cast)), list(answers(theirs, cast))):
        assert got == want, (sql, got, want)


def check_overloads_of_plain_values(ours, theirs):
    """A parameter of a domain is no exact match for its base type. A copy's column never takes the wrong overload."""
    for w in ours, theirs:
        w.rows("""CREATE DOMAIN email AS varchar(50); CREATE DOMAIN total AS int NOT NULL;
                  CREATE TABLE people AS SELECT 'ann'::varchar AS name, 1 AS n; CREATE TABLE sums (s total); INSERT INTO sums VALUES (1);
                  CREATE TABLE copied AS TABLE sums; CREATE TABLE copied_again AS TABLE copied; CREATE VIEW over_copy AS TABLE copied;
                  CREATE MATERIALIZED VIEW later AS TABLE sums WITH NO DATA; REFRESH MATERIALIZED VIEW later;
                  CREATE TABLE retyped AS TABLE sums; ALTER TABLE retyped ALTER s TYPE int""")
        for signature in ("shown(email)", "shown(text)", "upper(email)", "scaled(total)", "scaled(float8)", "told(total)",
                          "told(int, int DEFAULT 0)", "wide(total)", "wide(int8)"):
            w.rows(f"CREATE FUNCTION {signature} RETURNS text LANGUAGE sql AS $$ SELECT '{signature}' $$")
    alike = ["SELECT shown(name), upper(name), scaled(n), shown(name::email), scaled(n::total), shown('a') FROM people",
             "SELECT told(s::total), told(s::int) FROM later", "SELECT told(s) FROM retyped"]
    for sql, got, want in zip(alike, list(answers(ours, alike)), list(answers(theirs, alike)), strict=True):
        assert got == want and isinstance(got, list), (sql, got, want)
    for answer in answers(ours, [f"SELECT {call} FROM {table}" for call in ("told(s)", "told(coalesce(s, s))", "wide(s)")
                                 for table in ("copied", "copied_again", "over_copy", "later")]):
        assert answer[:5] == "0A000" and "overloaded for a domain" in answer, answer


def check_keys_under_collations(w):
    """An index of 1.0.0-rc.1 on these forms would disagree with the same condition in a query."""
    w.rows("""CREATE EXTENSION IF NOT EXISTS citext; CREATE TABLE keyed (c text COLLATE "C", i citext COLLATE "C", d text);
              CREATE FUNCTION begins(text, text) RETURNS bool IMMUTABLE RETURN $1 >= $2;
              CREATE OPERATOR >=# (LEFTARG = text, RIGHTARG = text, FUNCTION = begins)""")
    for form in ("c ILIKE ANY ('{é%}')", "i LIKE 'é%'", "c >=# ANY ('{a}')"):
        for answer in answers(w, [f"CREATE INDEX ON keyed (d) WHERE {form}", f"CREATE INDEX ON keyed (({form}))"]):
            assert answer[:5] == "0A000" and "under this collation" in answer, (form, answer)
    w.rows("""CREATE INDEX ON keyed (d) WHERE d ILIKE ANY ('{é%}') AND c ILIKE 'é%' AND c COLLATE "default" ILIKE ANY ('{é%}')""")


def check_collations_of_domains(w):
    """Whether the written collation or the domain's wins would depend on the form of the expression."""
    w.rows("""CREATE DOMAIN code AS varchar(5) COLLATE "C";
              CREATE FUNCTION early(code) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RETURN $1 < 'a'; END $$;
              CREATE FUNCTION later(code, text) RETURNS code RETURN greatest($1, $2);
              CREATE AGGREGATE latest(text) (SFUNC = later, STYPE = code)""")
    written = 'w COLLATE "en-x-icu"'
    forms = (f"early({written})", f"early(upper({written}))", f"early(({written})::code)", f"latest({written})", "latest(w)")
    for answer in answers(w, [f"SELECT {form} FROM unnest(ARRAY['B']) w" for form in forms]):
        assert answer[:5] == "0A000" and "has its own" in answer, answer
    assert list(w.rows("""SELECT early('B'), early('B'::code COLLATE "en-x-icu")""")[0]) == ["t", "f"]


def main():
    named = list(SAMPLES) if sys.argv[1:] == ["--long"] else sys.argv[1:]
    pairs = list(itertools.product(named, repeat=2)) or ONCE_WRONG
    types = sorted(set(itertools.chain(*pairs)))
    compared = wrong = 0
    with Postgres(major=17) as pg, Cluster(1) as c, prepare(pg.port, types) as theirs, prepare(c.port, types) as ours:
        for sql, our, their in zip(REFUSED, answers(ours, REFUSED), answers(theirs, REFUSED), strict=True):
            assert isinstance(their, str) and our[:5] == their[:5], (sql, our, their)
        for sql in PREPARED:
            assert ours.rows(sql)[0][0] == "t", sql
        check_dissimilar_records(Wire(c.port))
        check_dropped_fields(Wire(c.port))
        check_operator_of_domains(Wire(c.port))
        check_collations_of_domains(Wire(c.port))
        check_keys_under_collations(Wire(c.port))
        check_lost_domains(Wire(c.port), Wire(pg.port))
        check_overloads_of_plain_values(Wire(c.port), Wire(pg.port))
        for first, second in pairs:
            equality, = answers(theirs, [f"SELECT NULL::{first} = NULL::{second}"])
            statements = statements_of(first, second, isinstance(equality, list))
            for sql, want, got in zip(statements, list(answers(theirs, statements)), list(answers(ours, statements))):
                compared += isinstance(want, list)
                if got != want and (isinstance(want, list) or got[:2] == "XX"):
                    if isinstance(got, list):
                        got, want = [r for r in got if r not in want], [r for r in want if r not in got]
                    wrong += report_difference(f"{first}, {second}: {sql}\n  sherd      {got}\n  PostgreSQL {want[:6]}", got)
    print(f"{len(pairs)} pairs of types, {compared} results compared, {wrong} differ")
    return wrong > 0 or compared == 0


if __name__ == "__main__":
    sys.exit(main())
