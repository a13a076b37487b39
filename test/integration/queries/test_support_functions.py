#!/usr/bin/python3
"""Calls the functions behind types, operator classes and aggregates with sample values, beside PostgreSQL 17. Its catalog says which
these are. schema/test_unsupported.py accounts for those that sherd lacks. Needs root: PostgreSQL runs as user postgres."""
import contextlib
import itertools
import re
import sys

from cluster import Cluster
from postgres import Postgres, report_difference
from test_comparisons import answers
from type_samples import SAMPLES, SETUP
from wire import Wire

FUNCTIONS = """
    SELECT oid, proname,
           (SELECT string_agg(typname, ' ' ORDER BY n) FROM unnest(proargtypes::oid[] || prorettype) WITH ORDINALITY a (t, n)
            JOIN pg_type y ON y.oid = t)
    FROM pg_proc WHERE oid < 10000 AND oid NOT IN (SELECT oprcode FROM pg_operator) AND oid IN (
        SELECT amproc FROM pg_amproc UNION SELECT unnest(ARRAY[typinput, typoutput, typsend, typmodin, typmodout]) FROM pg_type
        UNION SELECT unnest(ARRAY[rngcanonical, rngsubdiff]) FROM pg_range
        UNION SELECT unnest(ARRAY[aggtransfn, aggfinalfn, aggcombinefn, aggminvtransfn]) FROM pg_aggregate)"""
VALUES = {**SAMPLES, "char": ["a", "Z"], "cid": ["1", "4294967295"], "cstring": ["a"],
          "_cstring": ["{3}", "{8,2}", "{32767,2}", "{0}", "{x}", "{}", "{NULL}", "{1,2,3,4}"],
          "_float8": ["{0,0,0}", "{1,2,0}", "{3,7.5,0.7}"], "_int8": ["{0,0}", "{3,10}"], "oidvector": ["1 2"], "int2vector": ["1 2"],
          "regproc": ["now"], "regprocedure": ["lower(text)"], "regcollation": ['"C"', "unicode"], "regconfig": ["simple"],
          "regdictionary": ["simple"], "regnamespace": ["pg_catalog"], "regrole": ["pg_monitor"], "regoper": ["||/"],
          "regoperator": ["+(int4,int4)"], "aclitem": ["=r/sherd"], "pg_snapshot": ["1:5:2"], "txid_snapshot": ["1:5:2"],
          "int8range": ["[1,2]"], "daterange": ["[2024-01-01,2024-01-02]"]}
STANDS_FOR = {"anyarray": ["int4[]", "text[]"], "record": ["pair"], "anyenum": ["mood"], "anyrange": ["int4range", "numrange"],
              "anymultirange": ["int4multirange"], "any": ["text"]}
# These input functions take a type as their second argument. For an array, it is the element type.
INPUT_TYPES = {"array_in": STANDS_FOR["anyarray"], "record_in": ["pair"], "domain_in": ["code", "amount"], "enum_in": ["mood"],
               "range_in": STANDS_FOR["anyrange"], "multirange_in": STANDS_FOR["anymultirange"]}
TYPMODS = {"interval": [-1, 2147418114, 470351871], "numeric": [-1, 524294], "bpchar": [-1, 6], "varchar": [-1, 6]}
# Their results contain oids that each server chooses.
OWN_OIDS = re.compile("hashenum|reg(oper|operator|config|dictionary|role)send")


def constants(name):
    return [f"'{v}'::" + ('"char"' if t == "char" else t) for t in STANDS_FOR.get(name, [name]) for v in VALUES[t]]


def calls(name, arguments, result):
    if name in INPUT_TYPES:  # PostgreSQL cannot display the result of domain_in(), whose type is "any".
        rest = ", -1" * (len(arguments) - 2) + (") IS NULL" if name == "domain_in" else ")")
        return [f"SELECT {name}('{v}', '{t.removesuffix('[]')}'::regtype{rest}" for t in INPUT_TYPES[name] for v in [*VALUES[t], "invalid"]]
    if arguments[0] == "cstring":
        choices = [[f"'{v}'" for v in VALUES[result]], [0], TYPMODS.get(result, [-1, 1])][:len(arguments)]
    elif name.endswith("typmodout"):
        choices = [TYPMODS.get(name.removesuffix("typmodout"), [-1, 3])]
    elif name.endswith("extended"):
        choices = [constants(arguments[0]), [0, -5]]
    else:
        choices = [constants(t)[:3 if i else None] for i, t in enumerate(arguments)]
    form = "sign({})" if "cmp" in name else "{} IS NULL" if OWN_OIDS.match(name) else "{}"
    return ["SELECT " + form.format(f"{name}({', '.join(map(str, given))})") for given in itertools.product(*choices)]


def main():
    with (Postgres(major=17) as pg, Cluster(1) as c, contextlib.closing(Wire(pg.port, timeout=300)) as theirs,
          contextlib.closing(Wire(c.port, timeout=300, settings={"sherd.postgres_version": 17})) as ours):
        for w in (ours, theirs):
            w.rows(SETUP)
        present = {oid for oid, in ours.rows("SELECT oid FROM pg_proc WHERE pronargs > 0")}
        functions = [(name, types.split()) for oid, name, types in theirs.rows(FUNCTIONS) if oid in present]
        wrong = 0
        for name, types in functions:
            statements = calls(name, types[:-1], types[-1])
            for sql, want, got in zip(statements, list(answers(theirs, statements)), list(answers(ours, statements))):
                if got[:5] != want[:5]:  # the row, or the SQLSTATE
                    wrong += report_difference(f"{sql}\n  sherd      {got}\n  PostgreSQL {want}", got)
    print(f"{len(functions)} functions, {wrong} calls differ")
    return wrong > 0 or len(functions) < 300


if __name__ == "__main__":
    sys.exit(main())
