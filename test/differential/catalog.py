"""What can be called: the functions, operators and casts that both servers list, by the type they return."""
import bisect
import random
import re

from literals import ARRAYS, ELEMENTS, RANGES, SCALARS

TYPES = SCALARS + ARRAYS + ["jsonpath", "tsvector", "tsquery", "regconfig", "name", "oid", '"char"', "ltree", "lquery", "ltxtquery", "cube"]
# They go into pg_catalog, so that every schema of a round finds them.
EXTENSIONS = ("ltree", "cube", "fuzzystrmatch")
# They tell of the server, the session or the moment, or are made for other functions.
OTHERS = re.compile(r"^(pg_|has_|txid_|inet_|lo_|ts_|sherd_|satisfies_|row_security|current|session|getdatabase|version$|now$|set_config|statement_timestamp|"
                    r"transaction_timestamp|timeofday|obj_desc|col_desc|shobj|format_type|to_reg|acl|hash|binary_upgrade|generate_series|"
                    r"jsonb?_populate_record|"  # takes row types only
                    r"any_value|"  # may give any row's value
                    r"levenshtein_less_equal|"  # may give any number above its limit
                    r"table_to|query_to|cursor_to|schema_to|database_to|xml|suppress|.*(send|typmod)$)")
# Their cost or size follows the value of an argument: only small ones, see expressions.py.
COSTLY = {"repeat", "lpad", "rpad", "power", "pow", "exp", "dexp", "factorial", "numeric_exp", "dpow", "array_fill", "ln", "log", "^",
          "numeric_power", "div", "sqrt", "format", "<<", "lcm", "bit_length", "make_interval", "scale", "trim_scale"}
ANY = {"anyelement", "anyarray", "anynonarray", "anycompatible", "anycompatiblearray", "anycompatiblenonarray"}

FUNCTIONS = """SELECT p.oid, p.proname, p.prokind, p.provolatile, p.provariadic, p.prorettype::regtype::text,
  array_to_string(ARRAY(SELECT a::regtype::text FROM unnest(p.proargtypes::oid[]) WITH ORDINALITY AS x (a, n) ORDER BY n), ';')
  FROM pg_proc p WHERE NOT p.proretset AND p.pronamespace = 'pg_catalog'::regnamespace
    AND p.oid NOT IN (SELECT aggfnoid FROM pg_aggregate WHERE aggkind <> 'n')
    AND p.oid NOT IN (SELECT oprcode FROM pg_operator UNION SELECT amproc FROM pg_amproc
      UNION SELECT unnest(ARRAY[aggtransfn, aggfinalfn, aggcombinefn, aggserialfn, aggdeserialfn, aggmtransfn, aggminvtransfn, aggmfinalfn])
            FROM pg_aggregate) ORDER BY p.oid"""
KNOWN_OPERATORS = "SELECT oprname, oprleft::regtype::text, oprright::regtype::text FROM pg_operator"
OPERATORS = """SELECT oprname, oprleft::regtype::text, oprright::regtype::text, oprresult::regtype::text
  FROM pg_operator ORDER BY oid"""
CASTS = """SELECT castsource::regtype::text, casttarget::regtype::text FROM pg_cast ORDER BY 1, 2"""
NAMES = {"smallint": "int2", "integer": "int4", "bigint": "int8", "double precision": "float8", "real": "float4", "boolean": "bool",
         "character varying": "varchar", "character": "bpchar", "bit varying": "varbit", "bit": '"bit"', "timestamp without time zone": "timestamp",
         "timestamp with time zone": "timestamptz", "time without time zone": "time", "time with time zone": "timetz"}


def short(name):
    base = name.removesuffix("[]")
    return NAMES.get(base, base) + name[len(base):]


class Call:
    """kind: "f" function, "o" operator, "a" aggregate, "c" cast."""
    __slots__ = ("kind", "name", "args", "result")

    def __init__(self, kind, name, args, result):
        self.kind, self.name, self.args, self.result = kind, name, tuple(args), result


def concrete(args, result):
    """The signature for each element type where it is polymorphic."""
    if {"anyrange", "anymultirange"} & {result, *args}:
        for name, element in RANGES.items():
            real = {"anyrange": name, "anymultirange": name.replace("range", "multirange"), "anyelement": element}
            yield [real.get(a, a) for a in args], real.get(result, result)
        return
    if not ANY & {result, *args}:
        yield args, result
        return
    for element in ELEMENTS:
        def fill(t):
            return t if t not in ANY else element + "[]" if t.endswith("array") and "non" not in t else element
        yield [fill(a) for a in args], fill(result)


class Wheel:
    """Draws one of a dictionary's values. Each key has its own places on the wheel, so a function that is new changes only the
    statements that have it."""

    def __init__(self, items):
        self.items, self.places = items, []
        for key in items:
            rng = random.Random(repr(key))
            self.places += [(rng.random(), key) for _ in range(16)]
        self.places.sort()

    def draw(self, rng):
        return self.items[self.places[bisect.bisect(self.places, (rng.random(),)) - 1][1]]


class Catalog:
    def __init__(self, postgres, sherd):
        """Two connections (wire.Wire)."""
        for name in EXTENSIONS:
            for server in (postgres, sherd):
                server.rows(f"CREATE EXTENSION IF NOT EXISTS {name} SCHEMA pg_catalog")
        known_functions = {r[0] for r in sherd.rows("SELECT oid FROM pg_proc")}
        known_operators = set(sherd.rows(KNOWN_OPERATORS))
        self.by_result = {}
        self.aggregates = {}
        self.count = 0
        for oid, name, kind, volatile, variadic, result, args in postgres.rows(FUNCTIONS):
            is_known = oid in known_functions or int(oid) >= 16384  # an extension's has another oid on each server
            if not is_known or volatile == "v" or variadic != "0" or kind not in "fa" or OTHERS.match(name):
                continue
            self.add(kind, name, [short(a) for a in args.split(";")] if args else [], short(result))
        for name, left, right, result in postgres.rows(OPERATORS):
            if (name, left, right) in known_operators:
                self.add("o", name, [short(a) for a in (left, right) if a != "-"], short(result))
        for source, target in postgres.rows(CASTS):
            if source != target and target != "regconfig":  # few numbers name a configuration
                self.add("c", short(target), [short(source)], short(target))
        for table in (self.by_result, self.aggregates):
            for t, names in table.items():
                table[t] = Wheel({name: Wheel({c.args: c for c in calls}) for name, calls in names.items()})

    def add(self, kind, name, args, result):
        for real_args, real_result in concrete(args, result):
            if real_result not in TYPES or any(a not in TYPES for a in real_args) or (kind == "f" and not real_args):
                continue
            if name == real_result.strip('"') and len(args) > 1 and name not in RANGES:  # inside of casts: the second is a typmod
                continue
            self.count += 1
            table = self.aggregates if kind == "a" else self.by_result
            table.setdefault(real_result, {}).setdefault((kind, name), []).append(Call(kind, name, real_args, real_result))

    @staticmethod
    def pick(rng, table, t):
        """By name first: an operator for twenty pairs of types is not twenty times as interesting."""
        return table[t].draw(rng).draw(rng) if t in table else None

    def call(self, rng, t):
        return self.pick(rng, self.by_result, t)

    def aggregate(self, rng, t):
        return self.pick(rng, self.aggregates, t)
