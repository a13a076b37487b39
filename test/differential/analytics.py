"""Grouping sets, ordered-set aggregates and window functions; MERGE and writes in WITH. A draw of their own decides about
them, so that the other statements of a seed stay as they are."""
import postgres
from tree import Expr, Many, Maybe, Node

ADDABLE = {"int2": "int8", "int4": "int8", "int8": "int8", "numeric": "numeric", "date": "interval", "timestamp": "interval", "time": "interval"}
OFFSETS = {"int8": ("0", "1", "3"), "numeric": ("0", "0.5", "2"), "interval": ("interval '0'", "interval '1 day'", "interval '90 minutes'")}
ORDERS = ("", " DESC", " NULLS FIRST", " DESC NULLS LAST")


def grouping(rng, keys):
    """GROUP BY's list of the named columns."""
    names = ", ".join(keys)
    if not keys or rng.random() > 0.3:
        return names
    return rng.choice((f"ROLLUP ({names})", f"CUBE ({names})", f"GROUPING SETS (({names}), ())", f"GROUPING SETS ({names})", f"{keys[0]}, ROLLUP ({names})"))


def ordered_set(maker, t, scope):
    """The percentile or the mode of values of type t, which sorts."""
    rng = maker.rng
    value = maker.value(t, 1, scope)
    name = rng.choice(("mode()", "percentile_disc(0.5)", "percentile_disc(0)", "percentile_disc(0.9)"))
    return Expr(t, f"{name} WITHIN GROUP (ORDER BY ", value, rng.choice(ORDERS) + ")", maker.filter(scope))


def frame(rng, column, is_peer_wise):
    """Of a window that is sorted by the column (name, type); the answer must not depend on the order of peers."""
    if rng.random() < 0.4:
        return ""
    mode = rng.choice(("RANGE", "GROUPS"))
    offsets = OFFSETS.get(ADDABLE.get(column[1])) if mode == "RANGE" else ("0", "1", "2")
    bounds = ["UNBOUNDED PRECEDING", "CURRENT ROW", "CURRENT ROW", "UNBOUNDED FOLLOWING"]
    if offsets:
        bounds[1:1] = [f"{o} PRECEDING" for o in offsets]
        bounds[-1:-1] = [f"{o} FOLLOWING" for o in offsets]
    a, b = sorted(rng.sample(range(len(bounds)), 2))
    exclude = rng.choice(("", "", "", " EXCLUDE GROUP", " EXCLUDE CURRENT ROW", " EXCLUDE TIES"))
    return f" {mode} BETWEEN {bounds[a]} AND {bounds[b]}{exclude}"


def window(maker, t, scope):
    """An aggregate or a rank over the rows of the query; None: there is none of this type."""
    rng = maker.rng
    columns = sorted(c for c in scope.columns if c[1] != "json")
    if not columns:
        return None
    order, part = rng.choice(columns), rng.choice(columns)
    if t == "int8" and rng.random() < 0.3:
        call = rng.choice(("rank()", "dense_rank()"))
    else:
        picked = maker.catalog.aggregate(rng, t)
        if picked is None or picked.name.endswith("_agg") or "float" in t or any("float" in a for a in picked.args):
            return None
        call = Node(f"{picked.name}(", Many([maker.value(a, 1, scope) for a in picked.args], least=len(picked.args)), ")") if picked.args else "count(*)"
    parts = f"PARTITION BY {part[0]} " if rng.random() < 0.4 else ""
    return Expr(t, call, f" OVER ({parts}ORDER BY {order[0]}{rng.choice(ORDERS)}{frame(rng, order, True)})")


def merge(maker, t):
    """MERGE into the table t, from a query with one row for each key."""
    rng = maker.rng
    if not t.key:
        return None
    key = [c for c in t.columns if c.name in t.key]
    names = [f"k{i}" for i in range(len(key))]
    others = [c for c in t.columns if c.name not in t.key]
    rows = Many([Node("(", Many([maker.constant(c.type) for c in key], least=len(key)), ")") for _ in range(rng.randint(1, 4))])
    source = Node(f"(SELECT DISTINCT * FROM (VALUES ", rows, f") AS v ({', '.join(names)})) AS s")
    on = " AND ".join(f"{t.name}.{c.name} = s.{n}" for c, n in zip(key, names))
    clauses = []
    if others:
        c = rng.choice(others)
        clauses.append(Node(f" WHEN MATCHED THEN UPDATE SET {c.name} = ", maker.constant(c.type)))
    else:
        clauses.append(Node(" WHEN MATCHED THEN DELETE"))
    if rng.random() < 0.7:
        clauses.append(Node(f" WHEN NOT MATCHED THEN INSERT ({', '.join(t.key)}) VALUES ({', '.join('s.' + names[[k.name for k in key].index(n)] for n in t.key)})"))
    returning = ""
    if postgres.compared_major >= 17:
        if rng.random() < 0.5:
            c = rng.choice(t.columns)
            action = "DELETE" if c in key else Node(f"UPDATE SET {c.name} = ", maker.constant(c.type))
            clauses.append(Node(f" WHEN NOT MATCHED BY SOURCE AND {t.name}.{key[0].name} > ", maker.constant(key[0].type), " THEN ", action))
        returning = Maybe(f" RETURNING merge_action(), s.k0 IS NULL, {t.name}.{key[0].name}") if rng.random() < 0.6 else ""
    return Node(f"MERGE INTO {t.name} USING ", source, f" ON {on}", Many(clauses, "", least=1), returning)
