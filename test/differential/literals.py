"""Values of each type: few, so that rows meet in joins, and at times one from the edge."""

INTS = ["0", "1", "2", "3", "4", "5", "7", "10", "12", "(-1)", "(-3)"]
EDGE_INTS = {"int2": ["32767", "(-32768)"], "int4": ["2147483647", "(-2147483648)", "65536"],
             "int8": ["9223372036854775807", "(-9223372036854775808)", "2147483648"]}

TEXTS = {
    "text": ["", "a", "b", "ab", "abc", "B", "Zoë", "a b", " a", "a%", "x_y", "10", "2", "ß", "aaa", "a,b,c", "it''s"],
    "date": ["2024-02-29", "2023-12-31", "2024-01-01", "1999-07-04", "2000-03-01", "0044-03-15 BC", "2024-02-28"],
    "time": ["00:00:00", "12:30:00", "23:59:59.999999", "04:05:06.789", "12:00:00"],
    "timestamp": ["2024-02-29 12:30:00", "2023-12-31 23:59:59.999999", "2024-01-01 00:00:00", "1999-07-04 04:05:06.7",
                  "2000-03-01 00:00:00"],
    "interval": ["1 day", "0", "-2 hours", "1 mon", "1 year 2 mons 3 days 04:05:06.7", "30 days", "24:00:00", "-1 mon +5 days",
                 "90 minutes"],
    "inet": ["10.1.2.3", "10.1.2.3/8", "10.0.0.0/8", "192.168.1.255/24", "0.0.0.0/0", "::1", "2001:db8::7/33"],
    "varbit": ["", "0", "1", "101", "0000000", "11110000", "101010101010101"],
    '"bit"': ["0000", "0101", "1100", "1111"],
    "cidr": ["10.0.0.0/8", "10.1.2.3/32", "192.168.1.0/24", "0.0.0.0/0", "2001:db8::/33"],
    "macaddr": ["00:00:00:00:00:00", "08:00:2b:01:02:03", "ff:ff:ff:ff:ff:ff"],
    "int4range": ["empty", "(,)", "[1,3)", "[3,5]", "(0,10)", "[2,)", "(,2]"],
    "numrange": ["empty", "(,)", "[0,1.5)", "[1.5,1.5]", "(1.5,5.5]", "[1,)", "(,3)"],
    "daterange": ["empty", "[2023-12-31,2024-02-28]", "[2024-02-29,)", "(,2024-01-01)", "[2000-03-01,infinity]"],
    "int4multirange": ["{}", "{(,)}", "{[1,3)}", "{[0,2),[4,7]}", "{(,1),[3,4),[10,)}"],
    "timetz": ["00:00:00+00", "12:30:00+02", "10:30:00+00", "23:59:59.999999-08", "04:05:06.789+05:30"],
    "money": ["0", "1.50", "-12.34", "1000000", "0.01"],
    "uuid": ["00000000-0000-0000-0000-000000000000", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "ffffffff-ffff-ffff-ffff-ffffffffffff"],
    "bytea": ["\\x", "\\x00", "\\x6162", "\\xff00ff", "\\xdeadbeef"],
    "numeric": ["0", "1", "1.5", "-2.25", "10.00", "0.001", "3", "99.99", "-7", "5.5"],
    "float8": ["0", "1", "1.5", "-2.25", "0.125", "3", "1024", "-0.5"],
    "bool": ["t", "f"],
    "json": ["{}", "[1, 2]", "{\"a\": 1, \"b\": [true, null]}", "3", "\"x\""],
    "jsonb": ["{}", "[]", "null", "true", "3", '"a"', '[1, "a", [2]]', '["a"]', '{"a": 1}', '{"a": 1, "b": [true, null]}',
              '{"ab": {"a": null, "2": [3]}}'],
    "jsonpath": ["$", "$.a", "$[*]", "strict $.b[last]", "$.**", "$.a == 1", '$ ? (@ == "a")', "$.size() + 1"],
    "tsvector": ["", "a", "a:1 b:2", "ab:1,3A b:2B", "abc:4 a:5C"],
    "tsquery": ["a", "!b", "a & b", "a <-> b", "ab:* | abc:A"],
    "regconfig": ["simple", "english", "german"],
    "ltree": ["", "a", "a.b", "a.b.c", "ab", "B.a_b"],
    "lquery": ["*", "a.*", "*.b@", "a|ab.!c{,2}", "*{1}.a%*"],
    "ltxtquery": ["a", "a & !b", "b@ | c", "a%"],
    "cube": ["(0, 0)", "(1, 2)", "(0, 0),(2, 2)", "(3, 1),(1, 3)"],
    "name": ["a", "pg_class", "B"],
    "oid": ["0", "1", "42"],
    "\"char\"": ["a", "b", ""],
}
TEXTS["varchar"] = TEXTS["bpchar"] = TEXTS["text"]
TEXTS["timestamptz"] = [t + "+00" for t in TEXTS["timestamp"]]
TEXTS["float4"] = TEXTS["float8"]
EDGES = {
    "numeric": ["NaN", "Infinity", "123456789012345678901234567890.123456789", "-0.00000000000001", "1e20"],
    "float8": ["NaN", "Infinity", "-Infinity", "1e300", "-0", "1e-300"],
    "float4": ["NaN", "Infinity", "1e30", "-0"],
    "date": ["infinity", "-infinity", "5874897-12-31"],
    "timestamp": ["infinity", "-infinity"],
    "timestamptz": ["infinity", "-infinity", "2024-06-30 12:00:00+05:30"],
    "text": ["é", "日本", "😀", "\t", "\\", "a\nb", "NULL", "null"],
    "time": ["24:00:00"],
    "interval": ["178000000 years", "-00:00:00.000001"],
}
ELEMENTS = ["int4", "text", "numeric", "int8", "bool", "date", "float8", "timestamp"]
ARRAYS = [e + "[]" for e in ELEMENTS]
SCALARS = ["int4", "text", "numeric", "int8", "bool", "float8", "date", "timestamp", "int2", "varchar", "interval", "timestamptz",
           "time", "bytea", "uuid", "bpchar", "float4", "json", "jsonb"]
# How often columns and outputs have each.
WEIGHTS = {t: w for t, w in zip(SCALARS, (12, 10, 7, 5, 5, 4, 4, 4, 2, 3, 3, 3, 2, 2, 2, 2, 1, 1, 3))}
RANGES = {"int4range": "int4", "numrange": "numeric", "daterange": "date"}
SCALARS += ["inet", "cidr", "macaddr", "varbit", '"bit"', "timetz", "money", *RANGES, "int4multirange"]
WEIGHTS.update({t: 1 for t in SCALARS + ARRAYS if t not in WEIGHTS})


def bare(rng, t, edge=0.03):
    """The text of a value, as COPY or a quoted literal would have it (quotes doubled)."""
    if t.endswith("[]"):
        element = t[:-2]
        items = []
        for _ in range(rng.choice((0, 1, 2, 3))):
            v = bare(rng, element, 0)
            items.append("NULL" if rng.random() < 0.15 else '"' + v.replace("\\", "\\\\").replace('"', '\\"') + '"')
        return "{" + ",".join(items) + "}"
    if t in ("int2", "int4", "int8"):
        value = rng.choice(EDGE_INTS[t]) if rng.random() < edge else rng.choice(INTS)
        return value.strip("()")
    return rng.choice(EDGES[t]) if t in EDGES and rng.random() < edge else rng.choice(TEXTS[t])


def literal(rng, t, edge=0.02):
    """An expression of exactly this type, and the value as a parameter has it."""
    if rng.random() < 0.06:
        return f"NULL::{t}", None
    value = bare(rng, t, edge)
    raw = value.replace("''", "'")
    if t == "int4" and "e" not in value and rng.random() < 0.9:
        return (f"({value})" if value[0] == "-" else value), raw
    if t == "bool":
        return {"t": "true", "f": "false"}[value], raw
    if t == "numeric" and value[-1].isdigit() and "." in value and "e" not in value:
        return (f"({value})" if value[0] == "-" else value), raw
    return f"'{value}'::{t}", raw
