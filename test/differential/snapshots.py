"""The functions on snapshots. The transaction ids of two servers differ, so each snapshot is made from a text.

g is the generator (expressions.Expressions).
"""
from typing import Any

from tree import Expr, Node

TYPES = ("bool", "int8", "text", "int8[]")
TEXTS = ("1:1:", "1:4:1,3", "2:12:2,3,3,7,10", "3:5:", "4:8:5,", "1:2147483649:2,2147483648", "7:9223372036854775807:12")
INVALID_TEXTS = ("0:1:", "5:3:", "2:5:1", "2:5:5", "1:9:4,2", "1:2", "")


def snapshot(g: Any, kind: str) -> str:
    if g.rng.random() < 0.06:
        return f"NULL::{kind}"
    text = g.rng.choice(INVALID_TEXTS if g.rng.random() < 0.03 else TEXTS)
    return f"'{text}'{g.rng.choice(('', '::text'))}::{kind}"


def value(g: Any, t: str, depth: int, scope: Any) -> Expr:
    """The pg_ forms take and give xid8, which has no cast from or to bigint."""
    prefix = g.rng.choice(("pg", "txid"))
    kind = f"{prefix}_snapshot"
    to_id, to_int = ("::text::xid8", "::text::int8") if prefix == "pg" else ("", "")
    s = Node(snapshot(g, kind))
    if g.rng.random() < 0.3:
        s = Node("CASE WHEN ", g.value("bool", 0, scope), " THEN ", s, f" ELSE {snapshot(g, kind)} END")
    if t == "bool":
        return Expr(t, f"{prefix}_visible_in_snapshot((", g.value("int8", depth, scope), f"){to_id}, ", s, ")")
    if t == "int8":
        return Expr(t, f"{kind}_{g.rng.choice(('xmin', 'xmax'))}(", s, f"){to_int}")
    if t == "text":
        return Expr(t, "(", s, ")::text")
    return Expr(t, f"ARRAY(SELECT x_{to_int} FROM {kind}_xip({snapshot(g, kind)}) x_)")
