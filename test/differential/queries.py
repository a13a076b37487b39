"""SELECT statements over some tables."""
import analytics
import sql_json
from expressions import NOTHING, Expressions, Scope
from literals import ARRAYS
from tree import Expr, Many, Maybe, Node

JOINS = [" JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN ", " CROSS JOIN "]
INDEXED = {"text": "lower({})", "int4": "({} % 3)", "numeric": "abs({})", "jsonb": "({} -> 'a')"}  # expressions that may have an index


class Query(Node):
    """names and types: of its columns. order: the columns that it is sorted by, as positions; sort_items: what stands in ORDER BY."""
    __slots__ = ("names", "types", "order", "sort_items", "one_cause")

    def __init__(self, names, types, *parts):
        super().__init__(*parts)
        self.names, self.types, self.order, self.sort_items, self.one_cause = names, types, [], None, False


class Queries(Expressions):
    def __init__(self, rng, catalog, tables):
        super().__init__(rng, catalog)
        self.tables = tables
        self.last = 0
        self.ctes = []
        self.nesting = 0

    def alias(self, prefix="x"):
        self.last += 1
        return f"{prefix}{self.last}"

    # ---- FROM ----

    def source(self, outer):
        """One item of FROM and its columns."""
        rng = self.rng
        name, draw = self.alias(), rng.random()
        if sql_json.is_wanted(self, 0.04):
            return self.apart(sql_json.table, name)
        if self.nesting < 2 and draw < 0.12:
            q = self.select(outer=None)
            columns = [self.alias("c") for _ in q.types]
            return Node("(", q, f") AS {name} ({', '.join(columns)})"), [(f"{name}.{c}", t) for c, t in zip(columns, q.types)]
        if draw < 0.16:
            types = [self.sortable() for _ in range(rng.randint(1, 3))]
            rows = [Node("(", Many([self.constant(t) for t in types], least=len(types)), ")") for _ in range(rng.randint(1, 4))]
            columns = [self.alias("c") for _ in types]
            return Node("(VALUES ", Many(rows), f") AS {name} ({', '.join(columns)})"), [(f"{name}.{c}", t) for c, t in zip(columns, types)]
        if draw < 0.2:
            c = self.alias("c")
            return Node(f"generate_series({rng.choice((0, 1))}, {rng.choice((2, 4, -1))}) AS {name} ({c})"), [(f"{name}.{c}", "int4")]
        if draw < 0.23:
            c, t = self.alias("c"), rng.choice(ARRAYS)
            return Node("unnest(", self.constant(t), f") AS {name} ({c})"), [(f"{name}.{c}", t[:-2])]
        if self.ctes and draw < 0.4:
            cte, columns = rng.choice(self.ctes)
            return Node(f"{cte} AS {name}"), [(f"{name}.{c}", t) for c, t in columns]
        table = rng.choice(self.tables)
        return Node(f"{table.or_view(rng)} AS {name}"), [(f"{name}.{c.name}", c.type) for c in table.columns]

    def equality(self, left, right, scope):
        """Columns of both sides that can be equal; joins want one."""
        pairs = [(a, b) for a, t in left for b, u in right if t == u and t != "json"]
        if not pairs:
            return None
        a, b = self.rng.choice(pairs)
        return Expr("bool", f"({a} = {b})")

    def source_list(self, outer):
        rng = self.rng
        node, columns = self.source(outer)
        parts = [node]
        for _ in range(rng.choices((0, 1, 2, 3), (45, 35, 15, 5))[0]):
            right, more = self.source(outer)
            join = rng.choices(JOINS, (45, 25, 10, 10, 10))[0]
            condition = self.equality(columns, more, None)
            if condition is None and join != JOINS[0]:
                join = JOINS[4]
            parts += [join, right]
            if join != JOINS[4]:
                if condition is None:
                    condition = self.value("bool", 1, Scope(columns + more))
                elif join != JOINS[3] and rng.random() < 0.25:
                    condition = Expr("bool", "(", Many([condition, self.value("bool", 1, Scope(columns + more))], " AND "), ")")
                parts += [" ON ", condition]
            columns = columns + more
        return Node(*parts), columns

    def lookup(self, columns):
        """A condition of the kind that indexes and partitions answer."""
        rng, terms = self.rng, []
        for name, t in rng.choices(columns, k=rng.choice((1, 1, 2))):
            operators = ("@>", "<@") if t == "jsonb" or t.endswith("[]") else ("=", "=", "<", ">=", ">")
            key = INDEXED[t].format(name) if t in INDEXED and rng.random() < 0.3 else name
            terms.append(Node(f"{name} IS NULL") if t == "json" else Node(f"{key} {rng.choice(operators)} ", self.constant(t)))
        return Many(terms, " AND ")

    # ---- SELECT ----

    def select(self, types=None, outer=None, ordered=False):
        """types: wanted, or any."""
        self.nesting += 1
        try:
            draw = self.rng.random()
            if draw < 0.1 and self.nesting < 3:
                return self.set_operation(types, outer, ordered)
            return self.plain(types, outer, ordered)
        finally:
            self.nesting -= 1

    def with_queries(self):
        """SELECT with a list of WITH in front."""
        if self.rng.random() > 0.12:
            return self.select(ordered=True)
        ctes = []
        for _ in range(self.rng.randint(1, 2)):
            name, q = self.alias("w"), self.select()
            columns = [self.alias("c") for _ in q.types]
            kind = self.rng.choice(("", "", "MATERIALIZED ", "NOT MATERIALIZED "))
            ctes.append(Node(f"{name} ({', '.join(columns)}) AS {kind}(", q, ")"))
            self.ctes = self.ctes + [(name, list(zip(columns, q.types)))]
        q = self.select(ordered=True)
        self.ctes = []
        out = Query(q.names, q.types, Maybe("WITH ", Many(ctes), " "), q)
        out.order, out.sort_items = q.order, q.sort_items
        return out

    def set_operation(self, types, outer, ordered):
        rng = self.rng
        if types is None:
            types = [self.sortable() for _ in range(rng.randint(1, 3))]
        if "json" in types:
            return self.plain(types, outer, ordered)
        operation = rng.choice((" UNION ", " UNION ALL ", " INTERSECT ", " INTERSECT ALL ", " EXCEPT ", " EXCEPT ALL "))
        a, b = (self.select(types, outer) for _ in range(2))
        q = Query(a.names, types, "(", a, ")", operation, "(", b, ")")
        return self.sorted(q, ordered, whole=True)

    def plain(self, types, outer, ordered):
        rng = self.rng
        if types is None:
            types = [self.type() for _ in range(rng.choices((1, 2, 3, 4), (35, 35, 20, 10))[0])]
        source, columns = self.source_list(outer)
        scope = Scope(columns, outer)
        where = Maybe(" WHERE ", self.value("bool", rng.choice((1, 1, 2, 3)), scope)) if rng.random() < 0.6 else Maybe()
        if rng.random() < 0.2:
            where = Maybe(" WHERE ", self.lookup(columns))
        grouped = rng.random() < 0.22
        after = Maybe()
        if grouped:
            keys = rng.sample(sorted(c for c in columns if c[1] != "json"), k=min(rng.choice((0, 1, 1, 2)), sum(c[1] != "json" for c in columns)))
            groups = Scope(keys, outer, scope)
            items = [self.value(t, rng.choice((0, 1, 2)), groups) for t in types]
            parts = []
            if keys:
                parts += [" GROUP BY ", analytics.grouping(self.other, [k for k, _ in keys])]
            if not keys and not any("(" in str(i) for i in items):
                items[0] = self.aggregate(types[0], scope) or items[0]
            if rng.random() < 0.25:
                parts += [Maybe(" HAVING ", self.value("bool", 1, groups))]
            after = Node(*parts)
        else:
            items = [self.value(t, rng.choice((0, 1, 1, 2, 3)), scope) for t in types]
            if self.other.random() < 0.1:
                items[0] = self.apart(analytics.window, types[0], scope) or items[0]
        distinct = "DISTINCT " if rng.random() < 0.08 and "json" not in types else ""
        names = [self.alias("o") for _ in types]
        outputs = [Node(item, f" AS {n}") for item, n in zip(items, names)]
        q = Query(names, types, f"SELECT {distinct}", Many(outputs, least=1), " FROM ", source, where, after)
        return self.sorted(q, ordered, whole=False)

    def sorted(self, q, ordered, whole):
        """ORDER BY output columns; with LIMIT by all of them, so that ties are the same rows."""
        rng = self.rng
        keys = [i for i, t in enumerate(q.types) if t != "json"]
        if rng.random() > (0.5 if ordered else 0.15) or not keys:
            return q
        limited = rng.random() < 0.4 and len(keys) == len(q.types)
        rng.shuffle(keys)
        if not limited:
            keys = keys[:rng.randint(1, len(keys))]
        items = [Node(rng.choice((str(k + 1), q.names[k])), rng.choice(("", "", " DESC", " ASC", " NULLS FIRST", " DESC NULLS LAST"))) for k in keys]
        sort_items = Many(items)
        parts = [" ORDER BY ", sort_items]
        if limited:
            parts.append(Maybe(rng.choice((f" LIMIT {rng.choice((0, 1, 2, 5))}", f" OFFSET {rng.choice((0, 1, 3))}", " LIMIT 3 OFFSET 1", " FETCH FIRST 2 ROWS ONLY"))))
        out = Query(q.names, q.types, q, Node(*parts))
        out.order, out.sort_items = keys, sort_items
        return out

    # ---- inside of expressions ----

    def scalar_query(self, t, depth, scope):
        if self.nesting >= 3 or not self.tables or t == "json":
            return None
        rng = self.rng
        self.nesting += 1
        try:
            source, columns = self.source(scope)
            inner = Scope(columns, scope)
            where = Maybe(" WHERE ", self.value("bool", 1, inner))
            if rng.random() < 0.5:
                made = self.aggregate(t, inner)
                if made is not None:
                    return Expr(t, "(SELECT ", made, " FROM ", source, where, ")")
            return Expr(t, "(SELECT ", self.value(t, 1, inner), " FROM ", source, where, " ORDER BY 1 LIMIT 1)")
        finally:
            self.nesting -= 1

    def query_condition(self, t, value, scope):
        if self.nesting >= 3 or not self.tables:
            return None
        rng = self.rng
        kind = rng.randrange(3)
        if kind == 0:
            return Expr("bool", f"({rng.choice(('', 'NOT '))}EXISTS (", self.select(outer=scope), "))")
        q = self.select([t], outer=scope)
        if kind == 1:
            return Expr("bool", "(", value, f" {rng.choice(('', 'NOT '))}IN (", q, "))")
        return Expr("bool", "(", value, f" {rng.choice(('=', '<>', '<', '>='))} {rng.choice(('ANY', 'ALL'))} (", q, "))")

    def scalar(self):
        """One row of functions of constants: an error has one cause."""
        t, tables, self.tables = self.type(), self.tables, []
        q = Query(["v"], [t], "SELECT ", self.value(t, self.rng.choice((1, 2, 2, 3)), NOTHING), " AS v")
        self.tables, q.one_cause = tables, True
        return q
