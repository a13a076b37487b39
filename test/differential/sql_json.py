"""SQL/JSON, for runs beside PostgreSQL 17. Each function takes the generator (expressions.Expressions) first."""
import postgres
from tree import Expr, Many, Maybe, Node

PATHS = ["$", "$.a", "$.b", "$[*]", "$.b[*]", "$[0]", "strict $.a", "strict $[1]", "$.*", "$.size()", "$.a + 1", "$[*] ? (@ >= 1)",
         "$.a.string()", "$[*].integer()", "$.a.decimal(3,1)", "$.a.boolean()", "$[*].number()"]
SCALARS = ["int4", "int8", "numeric", "float8", "text", "bool", "date"]
MEMBERS = ["int4", "numeric", "text", "bool", "date", "timestamp", "jsonb", "int4[]"]


def is_wanted(g, share):
    """Draws nothing beside PostgreSQL 15, so that its seeds keep their statements."""
    return postgres.compared_major >= 17 and g.other.random() < share


def some(rng, *clauses):
    return Maybe(" " + rng.choice(clauses)) if rng.random() < 0.4 else Maybe()


def arguments(g, depth, scope):
    # For NULL, PostgreSQL 17.10 applies ON EMPTY or ON ERROR if it did so for the row before.
    document = Node("COALESCE(", g.value("jsonb", depth, scope), ", 'null')")
    if g.rng.random() < 0.2:
        return Node(document, ", '$[*] ? (@ != $x)' PASSING ", g.value(g.rng.choice(("int4", "text", "bool")), depth, scope), " AS x")
    return Node(document, f", '{g.rng.choice(PATHS)}'")


def scalar_behaviors(g, t):
    return Node(*(some(g.rng, f"NULL ON {when}", f"DEFAULT {g.constant(t, edge=0)} ON {when}") for when in ("EMPTY", "ERROR")))


def query_clauses(rng):
    return Node(some(rng, "WITH WRAPPER", "WITH CONDITIONAL WRAPPER", "WITHOUT WRAPPER", "OMIT QUOTES", "KEEP QUOTES"),
                some(rng, "EMPTY ARRAY ON EMPTY", "EMPTY OBJECT ON EMPTY"), some(rng, "EMPTY OBJECT ON ERROR", "NULL ON ERROR"))


def constructor(g, t, depth, scope):
    rng = g.rng
    members = [g.value(rng.choice(MEMBERS), depth, scope) for _ in range(rng.randint(1, 3))]
    nulls = some(rng, "ABSENT ON NULL", "NULL ON NULL")
    if rng.random() < 0.5:
        return Expr(t, "JSON_ARRAY(", Many(members), nulls, f" RETURNING {t})")
    return Expr(t, "JSON_OBJECT(", Many([Node(f"'{rng.choice('abc')}': ", m) for m in members]), nulls, f" RETURNING {t})")


def value(g, t, depth, scope):
    """An expression of the type, or None."""
    rng = g.rng
    draw = rng.random()
    if t == "bool" and draw < 0.4:
        return Expr(t, "JSON_EXISTS(", arguments(g, depth, scope), some(rng, "TRUE ON ERROR", "UNKNOWN ON ERROR"), ")")
    if t == "bool" and draw < 0.8:
        return Expr(t, "((", g.value(rng.choice(("text", "json", "jsonb")), depth, scope), rng.choice((") IS JSON", ") IS NOT JSON")),
                    some(rng, "OBJECT", "ARRAY", "SCALAR"), some(rng, "WITH UNIQUE KEYS"), ")")
    if t in ("json", "jsonb", "text") and draw < 0.35:
        return constructor(g, t, depth, scope)
    if t in ("json", "jsonb") or (t == "text" and draw < 0.6):
        return Expr(t, "JSON_QUERY(", arguments(g, depth, scope), f" RETURNING {t}", query_clauses(rng), ")")
    if t in SCALARS:
        return Expr(t, "JSON_VALUE(", arguments(g, depth, scope), f" RETURNING {t}", scalar_behaviors(g, t), ")")
    return None


def columns(g, name, depth, out):
    """The list of COLUMNS. Their names and types are appended to out."""
    rng, items = g.rng, []
    for i in range(rng.randint(1, 3)):
        c, t, path = g.alias("c"), rng.choice(SCALARS + ["jsonb"]), rng.choice(PATHS)
        out.append((f"{name}.{c}", t))
        if t == "int4" and i == 0:
            items.append(f"{c} FOR ORDINALITY")
        elif t == "bool":
            items.append(f"{c} bool EXISTS PATH '{path}'")
        else:
            items.append(Node(f"{c} {t} PATH '{path}'", query_clauses(rng) if t == "jsonb" else scalar_behaviors(g, t)))
    for _ in range(rng.randint(0, 2) if depth > 0 else 0):
        items.append(Node(f"NESTED '{rng.choice(PATHS)}' ", columns(g, name, depth - 1, out)))
    return Node("COLUMNS (", ", ".join(map(str, items)), ")")


def table(g, name):
    """An item of FROM, and its columns."""
    made = []
    return Node("JSON_TABLE(", g.constant("jsonb"), f", '{g.rng.choice(PATHS)}' ", columns(g, name, 2, made), f") AS {name}"), made
