"""Expressions of a wanted type, from columns in scope, constants, and all that the catalog lists."""
import random

import analytics
import pictures
import snapshots
import sql_json
from catalog import COSTLY
from literals import ARRAYS, ELEMENTS, RANGES, SCALARS, WEIGHTS, literal
from tree import Expr, Many, Maybe, Node, walk

# Arguments that mean something only as one of these: (function, position) or function for each text in it.
UNITS = ["year", "month", "day", "hour", "minute", "second", "dow", "isodow", "doy", "week", "quarter", "epoch", "decade", "century",
         "millennium", "isoyear", "milliseconds", "microseconds", "julian"]
PATTERNS = ["a%", "%b%", "_", "%", "a\\%", "", "%o_", "a", "a\\"]
REGEXES = ["a", "^a", "b$", "[a-c]+", "(a|b)*c", ".", "\\d+", "^$", "(", "a{2}", "[[:upper:]]", "(.)(.)"]
CHOICES = {
    ("date_part", 0): UNITS, ("extract", 0): UNITS, ("date_trunc", 0): UNITS[:6] + ["week", "quarter", "decade", "milliseconds"],
    ("timezone", 0): ["UTC", "+02", "-05:30", "Europe/Berlin", "America/New_York"], ("date_trunc", 2): ["UTC"],
    ("date_add", 2): ["UTC", "Europe/Berlin"], ("date_subtract", 2): ["UTC", "America/New_York"],
    ("encode", 1): ["hex", "base64", "escape"], ("decode", 0): ["6162", "YWI=", "00ff"], ("decode", 1): ["hex", "base64", "escape"],
    ("like", 1): PATTERNS, ("notlike", 1): PATTERNS, ("to_number", 0): ["12.5", "-3", "1,234", "5-", "<7>"], ("regexp_replace", 3): ["g", "i", "gi", ""],
    ("regexp_match", 2): ["i", ""], ("regexp_split_to_array", 2): ["i", ""], ("convert_to", 1): ["UTF8"], ("convert_from", 1): ["UTF8"],
    ("convert", 1): ["UTF8"], ("convert", 2): ["UTF8"], ("length", 1): ["UTF8"],
    ("normalize", 1): ["NFC"], ("make_timestamptz", 6): ["UTC"], **{(r, 2): ["[]", "[)", "(]", "()"] for r in RANGES},
}
# As words of the grammar they are something else than the functions in the catalog.
QUOTED = set("""between bit boolean char character coalesce dec decimal exists extract float greatest grouping inout int integer interval
least national nchar none normalize nullif numeric out overlay position precision real row setof smallint substring time timestamp treat
trim values varchar like notlike overlaps""".split())
SMALL = {"int4": ["0", "1", "2", "3", "5"], "int8": ["0", "1", "4"], "numeric": ["0.5", "2", "1.5"], "float8": ["0.5::float8", "2::float8"]}
COMPARED = ["=", "<>", "<", "<=", ">", ">="]
COLLATIONS = {name: f"CREATE COLLATION {name} (provider = icu, locale = 'und-u-ks-level{level}', deterministic = false)"
              for name, level in (("no_accents", 1), ("no_case", 2))}
# About texts under such a collation. None shows which spelling stands for a group.
COLLATED = ["({a} {op} {b})", "({a} IN ({b}, {c}))", "({a} IS DISTINCT FROM {b})", "(ARRAY[{a}, {c}] {op} ARRAY[{b}, {c}])",
            "({a} {op} ANY (ARRAY[{b}, {c}]))", "({a} IN (SELECT unnest(ARRAY[{b}, {c}])))", "EXISTS (SELECT {a} INTERSECT SELECT {b})",
            "(SELECT count(DISTINCT v_) {op} 2 FROM unnest(ARRAY[{a}, {b}, {c}]) v_)",
            "EXISTS (SELECT FROM unnest(ARRAY[{a}, {b}, {c}]) v_ GROUP BY v_ HAVING count(*) {op} 2)",
            "(SELECT mode() WITHIN GROUP (ORDER BY v_) {op} {b} FROM unnest(ARRAY[{a}, {b}, upper({b}), {c}]) v_)"]


class Literal(Expr):
    """A constant. raw: (its text,) where it may as well be a parameter, or another value."""
    __slots__ = ("raw",)

    def __init__(self, type_, text, raw=None):
        super().__init__(type_, text)
        self.raw = raw


def with_parameters(node, values):
    """The text with $1, $2 ... in place of constants, whose values are appended."""
    if isinstance(node, Literal) and node.raw is not None:
        values.append(node.raw[0])
        return f"${len(values)}::{node.type}"
    between = node.between if isinstance(node, Many) else ""
    return between.join(with_parameters(p, values) if isinstance(p, Node) else p for p in node.parts)


class Scope:
    """The columns that an expression may use: (text, type). With aggregates: of whole groups."""

    def __init__(self, columns, outer=None, inner=None):
        self.columns, self.outer, self.inner = columns, outer, inner

    def of(self, t):
        return [c for c, ct in self.columns if ct == t]


NOTHING = Scope([])


class Expressions:
    def __init__(self, rng, catalog):
        self.rng, self.catalog = rng, catalog
        self.other = random.Random(rng.getrandbits(64))  # for analytics.py

    def apart(self, make, *args):
        """What make() gives, without a draw from rng."""
        self.rng, rng = self.other, self.rng
        try:
            return make(self, *args)
        finally:
            self.rng = rng

    def type(self):
        return self.rng.choices(list(WEIGHTS), WEIGHTS.values())[0]

    def sortable(self):
        while True:
            t = self.type()
            if t != "json":
                return t

    def constant(self, t, edge=0.02):
        text, raw = literal(self.rng, t, edge)
        return Literal(t, text, (raw,))

    def other_constants(self, node):
        """Changes them: a statement of the same shape."""
        for n in list(walk(node)):
            if isinstance(n, Literal) and n.raw is not None:
                other = self.constant(n.type)
                n.parts, n.raw = other.parts, other.raw

    def leaf(self, t, scope):
        rng = self.rng
        if scope.inner is not None and t != "jsonpath" and rng.random() < 0.4:
            made = self.aggregate(t, scope.inner)
            if made is not None:
                return made
        here = scope.of(t)
        if here and rng.random() < 0.8:
            return Expr(t, rng.choice(here))
        if scope.outer is not None and rng.random() < 0.5 and scope.outer.of(t):
            return Expr(t, rng.choice(scope.outer.of(t)))
        return self.constant(t)

    def aggregate(self, t, scope):
        if t != "json" and self.other.random() < 0.07:
            return self.apart(analytics.ordered_set, t, scope)
        call = self.catalog.aggregate(self.rng, t)
        if call is None:
            return None
        rng = self.rng
        if not call.args:
            return Expr(t, "count(*)", self.filter(scope))
        args = [self.value(a, 1, scope) for a in call.args]
        if call.name == "string_agg":
            args[1] = Expr(call.args[1], "','" + "::" + call.args[1])
        if call.name in ("string_agg", "array_agg"):  # their results follow the order of the rows
            return Expr(t, f"{call.name}(", Many(args, least=len(args)), " ORDER BY ", str(args[0]), rng.choice(("", " DESC", " NULLS FIRST")), ")",
                        self.filter(scope))
        if call.name in ("json_agg", "jsonb_agg", "json_agg_strict", "jsonb_agg_strict"):  # by text: 1.0 and 1.00 are shown apart
            return Expr(t, f"{call.name}({args[0]} ORDER BY ({args[0]})::text)", self.filter(scope))
        distinct = "DISTINCT " if len(args) == 1 and rng.random() < 0.15 and call.args[0] != "json" else ""
        return Expr(t, f"{call.name}({distinct}", Many(args, least=len(args)), ")", self.filter(scope))

    def filter(self, scope):
        if self.rng.random() < 0.85:
            return Maybe()
        return Maybe(" FILTER (WHERE ", self.value("bool", 1, scope), ")")

    # ---- values ----

    def value(self, t, depth, scope):
        rng = self.rng
        if depth <= 0 or t == "jsonpath" or rng.random() < 0.2:
            return self.leaf(t, scope)
        made = self.apart(sql_json.value, t, depth - 1, scope) if sql_json.is_wanted(self, 0.08) else None
        if made is not None:
            return made
        if t in snapshots.TYPES and self.other.random() < 0.02:
            return self.apart(snapshots.value, t, depth - 1, scope)
        draw = rng.random()
        if draw < 0.12:
            return self.choice(t, depth - 1, scope)
        if t == "bool" and draw < 0.75:
            return self.condition(depth - 1, scope)
        if draw < 0.17:
            made = self.scalar_query(t, depth, scope)
            if made is not None:
                return made
        if t == "text" and draw < 0.3:
            return self.text(depth - 1, scope)
        if t.endswith("[]") and draw < 0.5:
            items = [self.value(t[:-2], depth - 1, scope) for _ in range(rng.randint(1, 3))]
            return Expr(t, "ARRAY[", Many(items), "]")
        if t in ELEMENTS and draw < 0.2:
            return Expr(t, "(", self.value(t + "[]", depth - 1, scope), f")[{rng.choice((0, 1, 2, -1))}]")
        call = self.catalog.call(rng, t)
        if call is None:
            return self.leaf(t, scope)
        return self.call(call, depth - 1, scope)

    def picture(self, call):
        """Arguments with a grammar of their own, or None."""
        rng = self.rng
        if call.name in ("to_timestamp", "to_date") and call.args == ("text", "text"):
            return pictures.picture_and_text(rng)[::-1]
        if call.kind == "c" and call.args[0] == "text" and call.result in pictures.BY_TYPE:
            return (pictures.BY_TYPE[call.result](rng),)
        return None

    def call(self, call, depth, scope):
        rng = self.rng
        texts = self.picture(call)
        args = [Literal("text", f"'{t}'::text") for t in texts or ()]
        for i, t in enumerate(call.args if texts is None else ()):
            choices = CHOICES.get((call.name, i))
            if call.name in ("to_char", "to_number") and i == 1:
                of_date = call.args[0].startswith(("time", "interval"))
                choices = [pictures.date_picture(rng) if of_date else pictures.number_picture(rng)]
            elif call.name in ("~", "!~", "~*", "!~*") or call.name.startswith("regexp") and i == 1:
                choices = REGEXES if i == 1 else None
            elif call.name in ("~~", "!~~", "~~*", "!~~*") and i == 1:
                choices = PATTERNS
            if choices is not None and t in ("text", "bytea", "name"):
                args.append(Literal(t, f"'{rng.choice(choices)}'" + ("" if call.kind == "o" else f"::{t}")))
            elif call.name == "bpchar" and t == '"char"':  # of a zero byte or half a character PostgreSQL makes invalid text
                args.append(Literal(t, f"'a'::{t}"))
            elif call.name in COSTLY and t in SMALL:
                args.append(Literal(t, rng.choice(SMALL[t]) + (f"::{t}" if t == "int8" else "")))
            elif call.name in ("/", "%", "div", "mod") and i == 1 and rng.random() < 0.9:
                args.append(Expr(t, "NULLIF(", self.value(t, depth, scope), f", 0::{t})") if t != "interval" else self.constant(t))
            else:
                args.append(self.value(t, depth, scope))
        t = call.result
        if call.kind == "c":
            return Expr(t, "(", args[0], f")::{t}")
        if call.kind == "o":
            return Expr(t, "(", args[0], f" {call.name} ", args[1], ")") if len(args) == 2 else Expr(t, f"({call.name} ", args[0], ")")
        name = f'"{call.name}"' if call.name in QUOTED else call.name
        return Expr(t, f"{name}(", Many(args, least=len(args)), ")")

    def choice(self, t, depth, scope):
        """CASE and its short forms."""
        rng = self.rng
        kind = rng.randrange(5)
        if kind == 0:
            items = [self.value(t, depth, scope) for _ in range(rng.randint(1, 3))]
            return Expr(t, "COALESCE(", Many(items), ")")
        if kind == 1 and t != "json":
            return Expr(t, "NULLIF(", self.value(t, depth, scope), ", ", self.value(t, depth, scope), ")")
        if kind == 2 and t != "json":
            items = [self.value(t, depth, scope) for _ in range(rng.randint(1, 3))]
            return Expr(t, rng.choice(("GREATEST(", "LEAST(")), Many(items), ")")
        other = Maybe(" ELSE ", self.value(t, depth, scope)) if rng.random() < 0.7 else Maybe()
        if kind == 3:
            subject = self.sortable()
            whens = [Node("WHEN ", self.value(subject, 0, scope), " THEN ", self.value(t, depth, scope)) for _ in range(rng.randint(1, 2))]
            return Expr(t, "CASE ", self.value(subject, depth, scope), " ", Many(whens, " "), other, " END")
        whens = [Node("WHEN ", self.value("bool", depth, scope), " THEN ", self.value(t, depth, scope)) for _ in range(rng.randint(1, 2))]
        return Expr(t, "CASE ", Many(whens, " "), other, " END")

    def text(self, depth, scope):
        rng = self.rng
        kind = rng.randrange(6)
        if kind == 0:
            return Expr("text", "(", self.value(rng.choice(SCALARS + ARRAYS), depth, scope), ")::text")
        if kind == 1:
            return Expr("text", "(", self.value("text", depth, scope), " || ", self.value(rng.choice(SCALARS), depth, scope), ")")
        if kind == 2:
            items = [self.value(self.type(), depth, scope) for _ in range(rng.randint(1, 3))]
            return Expr("text", rng.choice(("concat(", "concat_ws('-', ")), Many(items), ")")
        if kind == 3:
            return Expr("text", "substring(", self.value("text", depth, scope), f" FROM {rng.choice((-1, 0, 1, 2))}", Maybe(f" FOR {rng.choice((0, 1, 3))}"), ")")
        if kind == 4:
            return Expr("text", f"trim({rng.choice(('', 'BOTH ', 'LEADING ', 'TRAILING '))}'a' FROM ", self.value("text", depth, scope), ")")
        return Expr("text", f"format('{rng.choice(('%s', '%s-%s', '%L', '%I', '%1$s %1$s', '%5s|', '%-5s|'))}', ",
                    Many([self.value("text", depth, scope), self.value(rng.choice(SCALARS), depth, scope)], least=2), ")")

    def collated(self, scope):
        rng = self.rng
        a, b, c = (self.leaf("text", Scope(scope.columns)) for _ in range(3))
        b = rng.choice((b, f"upper({a})", f"translate({a}, 'ae', 'äé')"))
        a = f"({a} COLLATE {rng.choice(list(COLLATIONS))})"
        return Expr("bool", rng.choice(COLLATED).format(a=a, b=b, c=c, op=rng.choice(["=", *COMPARED])))

    def condition(self, depth, scope):
        rng = self.rng
        if self.other.random() < 0.04:
            return self.apart(Expressions.collated, scope)
        draw = rng.random()
        if draw < 0.35:
            t = self.sortable()
            return Expr("bool", "(", self.value(t, depth, scope), f" {rng.choice(COMPARED)} ", self.value(t, depth, scope), ")")
        if draw < 0.5:
            items = [self.value("bool", depth, scope) for _ in range(rng.choice((2, 2, 3)))]
            return Expr("bool", "(", Many(items, rng.choice((" AND ", " OR "))), ")")
        if draw < 0.55:
            return Expr("bool", "(NOT ", self.value("bool", depth, scope), ")")
        t = self.sortable()
        value = self.value(t, depth, scope)
        if draw < 0.65:
            return Expr("bool", "(", value, rng.choice((" IS NULL)", " IS NOT NULL)")))
        if draw < 0.7:
            return Expr("bool", "(", value, f" IS {rng.choice(('', 'NOT '))}DISTINCT FROM ", self.value(t, depth, scope), ")")
        if draw < 0.77:
            items = [self.value(t, 0, scope) for _ in range(rng.randint(1, 4))]
            return Expr("bool", "(", value, f" {rng.choice(('', 'NOT '))}IN (", Many(items), "))")
        if draw < 0.82:
            return Expr("bool", "(", value, f" {rng.choice(('', 'NOT '))}BETWEEN {rng.choice(('', 'SYMMETRIC '))}", self.value(t, 0, scope), " AND ",
                        self.value(t, 0, scope), ")")
        if draw < 0.86:
            return Expr("bool", "(", self.value("bool", depth, scope), f" IS {rng.choice(('', 'NOT '))}{rng.choice(('TRUE', 'FALSE', 'UNKNOWN'))})")
        if draw < 0.9:
            t = rng.choice(ELEMENTS)
            return Expr("bool", "(", self.value(t, depth, scope), f" {rng.choice(COMPARED)} {rng.choice(('ANY', 'ALL'))} (",
                        self.value(t + "[]", depth, scope), "))")
        if draw < 0.93:
            u = self.sortable()
            return Expr("bool", "((", value, ", ", self.value(u, 0, scope), f") {rng.choice(COMPARED)} (", self.value(t, 0, scope), ", ",
                        self.value(u, 0, scope), "))")
        made = self.query_condition(t, value, scope)
        return made if made is not None else Expr("bool", "(", value, " IS NULL)")

    # Where there are tables (queries.py).

    def scalar_query(self, t, depth, scope):
        return None

    def query_condition(self, t, value, scope):
        return None
