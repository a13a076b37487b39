#!/usr/bin/python3
"""Whatever the grammar can say can be stored: test_deparse.py [STATEMENTS [SEED]]

The server refuses a definition whose text would not parse back to the same tree. This test makes random queries from the forms
below, and expects no such refusal. Each query reads a missing table, so its analysis ends right after its text has been made."""
import collections
import random
import re
import sys

import psycopg2

from cluster import query
from server import Server, expect, run_cases

# Names, types, leaves, expressions, sort keys, windows, items of FROM, queries, and statements that write.
FORMS = {
    "n": [
        'a', '"A"', '"order"', '"json"', '"value"', '"rows"', '"x y"', '"operator"', '"filter"', '"over"', '"escape"', '"at"',
        '"unbounded"', '"keep"', '"format"', '"passing"', '"columns"', '"nulls"', '"within"', '"zone"', '"year"', '"varying"',
        '"double"', '"precision"', '"without"', '"system_user"', '"cube"', '"by"', '"first"', '"next"', '"set"', '"repeatable"',
        '"ordinality"', '"path"', '"nested"', '"error"', '"current"', '"partition"', '"sets"', '"keys"', '"uescape"', '"of"',
        '"lateral"', '"absent"', '"values"', '"#1x"', '"a""b"',
    ],
    "t": [
        'int', 'pg_catalog.bpchar', 'pg_catalog.bpchar[]', 'char', 'char(3)', '"char"', 'pg_catalog."char"', 'bit',
        'bit varying(3)', 'pg_catalog.bit', '"bit"', 'interval', 'interval(2)', 'interval day to second(2)', 'interval year',
        'pg_catalog.interval(3)', 'time(2) with time zone', 'timestamp(1)', 'pg_catalog.timetz(2)', 'numeric(5,-2)', 'float(10)',
        'boolean', 'pg_catalog.bool[]', 'int[3][]', 'int array', 'json', 'point', 'pg_catalog.point',
        'national character varying(2)', 'pg_catalog."Odd"', 's."T"(1,\'x\',y)', 'double precision', 'pg_catalog.int4(2)',
        'pg_catalog.real', '{n}', 'pg_catalog.{n}', 'setof int',
    ],
    "l": [
        '1', '-1', '- 1.5', '-0.0', '1e3', '2147483648', '-2147483648', '0x1F', '1_000', "'t'", "'f'", "'a''b'", "E'a\\\\b\\n'",
        "b'01'", "x'ff'", 'true', 'null', '$1', '{n}', '{n}.{n}', '{n}.*', 'current_date', 'current_time(2)', 'user',
        'current_schema', 'system_user', "N'a'", "date 'x'", "char 'x'", "point '1'", "interval '1' day", "interval(2) '1'",
        "bit '1'", "U&'\\0041'", 'count(*)', '{n}()',
    ],
    "e": [
        '{e} + {e}', '{e} - {e}', '- {e}', '+ {e}', '~ {e}', '{e} ^ {e}', '{e} || {e}', '{e} = {e}', '{e} < {e}',
        '{e} OPERATOR(pg_catalog.+) {e}', 'OPERATOR(*) {e}', 'OPERATOR(-) {e}', '{e} OPERATOR(*) {e}', '{e} AND {e}', '{e} OR {e}',
        'NOT {e}', '{e} IS NULL', '{e} ISNULL', '{e} IS NOT TRUE', '{e} IS DISTINCT FROM {e}', '{e} IS NOT DISTINCT FROM {e}',
        '{e} BETWEEN {e} AND {e}', '{e} NOT BETWEEN SYMMETRIC {e} AND {e}', '{e} IN ({e}, {e})', '{e} NOT IN ({e})',
        '{e} IN ({s})', '{e} NOT IN ({s})', '{e} = ANY ({e})', '{e} < ALL ({s})', '{e} LIKE ANY ({e})', '{e} ~~ ALL ({s})',
        '{e} OPERATOR(s.<) ANY ({e})', '{e} LIKE {e}', '{e} NOT ILIKE {e} ESCAPE {e}', '{e} SIMILAR TO {e}',
        '{e} NOT SIMILAR TO {e} ESCAPE {e}', '{e}::{t}', '{e}::{t}', 'CAST({e} AS {t})', '{e} COLLATE {n}', '{e} AT TIME ZONE {e}',
        '{e} AT LOCAL', '{e} IS DOCUMENT', '{e} IS NOT DOCUMENT', '{e} IS NFC NORMALIZED', '{e} IS NOT NORMALIZED', '{e} IS JSON',
        '{e} IS NOT JSON ARRAY WITH UNIQUE KEYS', '{e} IS JSON WITHOUT UNIQUE', '{e}[{e}]', '{e}[{e}:]', '{e}[:{e}].{n}',
        '{e}.{n}', '{e}.*', 'ARRAY[{e}, {e}]', 'ARRAY[[{e}], [{e}]]', 'ARRAY[]', 'ARRAY({s})', 'EXISTS ({s})', '({s})', 'ROW({e})',
        'ROW()', '({e}, {e})', '({e}, {e}) OVERLAPS ({e}, {e})', 'CASE {e} WHEN {e} THEN {e} END',
        'CASE WHEN {e} THEN {e} ELSE {e} END', 'COALESCE({e}, {e})', 'NULLIF({e}, {e})', 'GREATEST({e})', 'GROUPING({e})',
        '{n}({e})', '{n}.{n}({e})', '{n}({n} => {e})', '{n}({e}, VARIADIC {e})', '{n}(VARIADIC {n} => {e})',
        '{n}(DISTINCT {e} ORDER BY {o})', '{n}({e}) WITHIN GROUP (ORDER BY {o})', '{n}({e}) FILTER (WHERE {e}) OVER {n}',
        '{n}({e}) OVER ({w})', 'EXTRACT(year FROM {e})', 'EXTRACT({n} FROM {e})', "EXTRACT('A b' FROM {e})",
        'POSITION({e} IN {e})', 'SUBSTRING({e} FROM {e} FOR {e})', 'SUBSTRING({e} FOR {e})',
        'SUBSTRING({e} SIMILAR {e} ESCAPE {e})', 'SUBSTRING({e}, {e})', 'OVERLAY({e} PLACING {e} FROM {e})',
        'OVERLAY({e} PLACING {e} FROM {e} FOR {e})', 'pg_catalog.overlay({e}, {e}, {e}, {n} => {e})', 'TRIM({e})',
        'TRIM(LEADING {e} FROM {e})', 'TRIM({e}, {e})', 'NORMALIZE({e}, NFKD)', 'COLLATION FOR ({e})', 'TREAT({e} AS int)',
        'XMLPARSE(DOCUMENT {e} PRESERVE WHITESPACE)', 'XMLSERIALIZE(CONTENT {e} AS text)', 'JSON({e} WITHOUT UNIQUE)',
        'JSON({e} FORMAT JSON)', 'JSON({e})', 'JSON_SCALAR({e})', 'JSON_SERIALIZE({e} RETURNING {t} FORMAT JSON)',
        'JSON_ARRAY({e}, {e} ABSENT ON NULL)', 'JSON_ARRAY({e} FORMAT JSON NULL ON NULL)', 'JSON_ARRAY({s})',
        'JSON_ARRAY({s} RETURNING {t})', 'JSON_OBJECT({e} VALUE {e} NULL ON NULL WITHOUT UNIQUE KEYS)',
        'JSON_OBJECT({e}: {e} ABSENT ON NULL RETURNING {t})', 'JSON_OBJECTAGG({e}: {e} WITH UNIQUE) OVER {n}',
        'JSON_ARRAYAGG({e} ORDER BY {o} ABSENT ON NULL) FILTER (WHERE {e})',
        'JSON_VALUE({e}, {e} PASSING {e} AS {n} DEFAULT {e} ON EMPTY ERROR ON ERROR)',
        'JSON_QUERY({e}, {e} WITHOUT ARRAY WRAPPER OMIT QUOTES ON SCALAR STRING EMPTY ON ERROR)',
        'JSON_QUERY({e}, {e} WITH WRAPPER)', 'JSON_EXISTS({e}, {e} UNKNOWN ON ERROR)',
    ],
    "o": [
        '{e}', '{e} DESC NULLS LAST', '{e} USING <', '{e} USING OPERATOR(s.>) NULLS FIRST',
    ],
    "w": [
        '', '{n}', '{n} ORDER BY {o}', 'PARTITION BY {e}', 'ROWS {e} PRECEDING',
        'RANGE BETWEEN {e} PRECEDING AND {e} FOLLOWING EXCLUDE TIES',
        'GROUPS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING EXCLUDE NO OTHERS', 'RANGE UNBOUNDED PRECEDING',
    ],
    "f": [
        '{n}', '{n} AS {n}', 'ONLY {n}.{n}', '{n} AS {n} ({n})', '({s}) AS {n}', 'LATERAL ({s})', '{n}({e})', '{n}({e}) AS {n}',
        '{n}({e}) WITH ORDINALITY AS {n} ({n})', '{n}({e}) AS ({n} {t})', '{n}() AS {n} ({n} {t} COLLATE {n})',
        'ROWS FROM ({n}({e}) AS ({n} {t}), NULLIF({e}, {e}))', 'CAST({e} AS {t})', 'current_date AS {n}', 'TRIM({e})',
        'JSON_ARRAY({e} ABSENT ON NULL)', '{n} AS {n} TABLESAMPLE {n} ({e}) REPEATABLE ({e})', '{f} JOIN {f} ON {e}',
        '{f} CROSS JOIN {f}', '{f} NATURAL FULL JOIN {f}', '({f} LEFT JOIN {f} USING ({n}) AS {n}) AS {n}',
        '{f} JOIN ({f} CROSS JOIN {f}) USING ({n})',
        ("JSON_TABLE({e}, '$' AS {n} PASSING {e} AS {n} COLUMNS ({n} FOR ORDINALITY, {n} {t} PATH '$' DEFAULT "
         "{e} ON EMPTY, {n} {t} EXISTS, {n} {t} FORMAT JSON WITH WRAPPER, NESTED '$' COLUMNS ({n} {t} WITHOUT "
         'WRAPPER KEEP QUOTES)) EMPTY ON ERROR) AS {n}'),
    ],
    "s": [
        'SELECT {e}', 'SELECT {e} AS {n}, {e}', 'SELECT', 'SELECT FROM {f}', 'SELECT * FROM {f}, {f} WHERE {e}',
        'SELECT DISTINCT {e}', 'SELECT DISTINCT ON ({e}) {e}', 'SELECT 1 GROUP BY {e}, ()',
        'SELECT GROUP BY DISTINCT ROLLUP ({e}, ({e}, {e})), GROUPING SETS ({e}, CUBE ({e})) HAVING {e}',
        'SELECT 1 WINDOW {n} AS ({w})', 'VALUES ({e}), (DEFAULT)', 'TABLE {n}', '({s}) UNION ({s})',
        '({s}) EXCEPT ALL ({s}) INTERSECT ({s})', '({s}) ORDER BY {o}', '({s}) LIMIT {e}', '({s}) LIMIT ALL', '({s}) OFFSET {e}',
        '({s}) FETCH FIRST ROW ONLY', '({s}) ORDER BY 1 OFFSET {e} FETCH FIRST ({e}) ROWS WITH TIES',
        '({s}) FOR UPDATE OF {n} NOWAIT FOR SHARE', '({s}) FOR READ ONLY', 'WITH {n} ({n}) AS NOT MATERIALIZED ({s}) ({s})',
        ("WITH RECURSIVE {n} AS ({s}) SEARCH DEPTH FIRST BY {n} SET {n} CYCLE {n} SET {n} TO date 'a' DEFAULT "
         '2 USING {n} SELECT'),
        'WITH {n} AS ({d}) SELECT',
    ],
    "d": [
        'INSERT INTO {n} AS {n} ({n}[{e}], {n}.{n}) OVERRIDING USER VALUE {s} RETURNING {e}',
        ('INSERT INTO {n} DEFAULT VALUES ON CONFLICT (({n} IS NFC NORMALIZED) COLLATE {n} {n}, {n}) WHERE {e} '
         'DO UPDATE SET {n} = {e}, ({n}, {n}) = {e} WHERE {e}'),
        'INSERT INTO {n} ({s}) ON CONFLICT ON CONSTRAINT {n} DO NOTHING',
        ('UPDATE {n} AS {n} SET ({n}) = ROW({e}), {n}[{e}] = DEFAULT, ({n}, {n}) = ({s}), ({n}, {n}, {n}) = '
         '{e} FROM {f} WHERE CURRENT OF {n}'),
        'DELETE FROM ONLY {n} AS {n} USING {f} WHERE {e} RETURNING *',
        ('MERGE INTO {n} AS {n} USING {f} ON {e} WHEN MATCHED AND {e} THEN UPDATE SET {n} = {e}, ({n}, {n}) = '
         '{e} WHEN NOT MATCHED BY SOURCE THEN DELETE WHEN NOT MATCHED THEN INSERT ({n}) VALUES ({e}) RETURNING'
         ' merge_action()'),
    ],
}
SIMPLEST = {"e": FORMS["l"], "f": FORMS["f"][:4], "s": FORMS["s"][:3]}


def expand(rng, form, depth):
    def part(match):
        kind = match[1]
        is_leaf = depth <= 0 or (kind == "e" and rng.random() < 0.3)
        text = expand(rng, rng.choice(SIMPLEST.get(kind, FORMS[kind]) if is_leaf else FORMS[kind]), depth - (kind in SIMPLEST))
        return f"({text})" if kind == "e" else text
    return re.sub(r"\{(\w)\}", part, form)


def random_queries(count, seed):
    rng = random.Random(seed)
    states = collections.Counter()
    with Server() as server:
        conn = server.start().connect()
        for _ in range(count):
            sql = expand(rng, rng.choice(["SELECT {e}", "{s}", "SELECT FROM {f}", "WITH a AS ({d}) SELECT"]), rng.choice([1, 2]))
            try:
                query(conn, f"CREATE VIEW v AS SELECT FROM missing, ({sql}) x")
            except psycopg2.Error as e:
                expect("cannot be stored" not in str(e) and e.pgcode is not None and e.pgcode[:2] != "XX", f"{sql}\n{e}")
                states[e.pgcode] += 1
    expect(states["42P01"] > 0.8 * count, f"too few queries have reached the missing table: {states}")


if __name__ == "__main__":
    COUNT = int(sys.argv[1]) if len(sys.argv) > 1 else 800
    SEED = int(sys.argv[2]) if len(sys.argv) > 2 else 1
    sys.exit(run_cases([("random_queries", lambda: random_queries(COUNT, SEED))]))
