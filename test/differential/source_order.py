"""Queries without a join over the tables of joins.py, whose rows must come in the order of their source."""


def source(rng):
    """An item of FROM with the integer column x, in an order that the statement fixes."""
    values = [rng.choice((rng.randrange(30), rng.randrange(3000), "NULL")) for _ in range(rng.choice((5, 40)))]
    array, table = f"ARRAY[{', '.join(map(str, values))}]::int[]", f"t{rng.randrange(1, 3)}"
    return rng.choice((
        f"unnest({array}) s (x)",
        f"unnest({array}) WITH ORDINALITY s (x, place)",
        f"(SELECT unnest({array})) s (x)",
        f"(VALUES (7), {', '.join(f'({v})' for v in values)}) s (x)",
        f"(SELECT 7 UNION ALL {' UNION ALL '.join(f'SELECT {v}::int' for v in values[:5])}) s (x)",
        f"generate_series({rng.choice((40, 1100))}, -3, -1) s (x)",
        f"(SELECT a FROM {table} ORDER BY c DESC, id {rng.choice(('', 'LIMIT 50'))}) s (x)",
        f"(SELECT id FROM {table} ORDER BY id DESC) s (x)",
        f"(SELECT DISTINCT ON (c) {rng.choice('ac')} FROM {table} ORDER BY c DESC, id) s (x)",
        f"(WITH w AS {rng.choice(('', 'MATERIALIZED'))} (SELECT id FROM {table} ORDER BY c, -id) TABLE w) s (x)",
        "(WITH RECURSIVE r (n) AS (SELECT 90 UNION ALL SELECT n - 3 FROM r WHERE n > 0) TABLE r) s (x)"))


def sub_selects(rng):
    """A condition and a value that read x."""
    table, column = f"t{rng.randrange(5)} t", rng.choice(("id", "id", "a", "c"))
    narrow = rng.choice(("", " AND t.id % 3 = 0", " AND t.id < 20", " AND t.id > x / 2"))
    tied = f"FROM {table} WHERE t.{column} = x{narrow}"
    listed = f"(SELECT t.{column} FROM {table} WHERE t.{column} >= 0{narrow})"
    condition = rng.choice((f"EXISTS (SELECT {tied})", f"NOT EXISTS (SELECT {tied})", f"x IN {listed}", f"x NOT IN {listed}"))
    value = rng.choice((f"(SELECT t.c FROM {table} WHERE t.id = x{narrow})", f"(SELECT count(*) {tied})", f"(SELECT max(t.id) {tied})",
                        f"EXISTS (SELECT {tied})"))
    return condition, value


def query(rng):
    """The text for sherd, and one for PostgreSQL in which no sub-select can become a join."""
    conditions = [sub_selects(rng)[0] for _ in range(rng.choice((0, 1, 1, 2)))]
    value = sub_selects(rng)[1] if not conditions or rng.random() < 0.4 else "x"
    rows = f"FROM {source(rng)} WHERE {{}}"
    form = rng.choice((f"SELECT x, {value} {rows}", f"SELECT x, {value} {rows} LIMIT 7", f"SELECT ARRAY(SELECT {value} {rows})",
                       f"SELECT array_agg(x), string_agg(v::text, ',') FROM (SELECT x, {value} v {rows}) q",
                       f"SELECT array_agg(x), array_agg({value}) {rows}", f"SELECT x, {value}, row_number() OVER () {rows}"))
    where = " AND ".join(conditions) or "true"
    return [f"/* as with ORDER BY */ {form.format(w)}" for w in (where, f"coalesce({where}, false)")]
