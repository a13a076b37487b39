"""Statements of one session that depend on each other: blocks, savepoints, prepared statements, cursors, settings."""
from cases import Script
from expressions import NOTHING
from tree import Many, Node

SETTINGS = ["SET LOCAL application_name = 'x'", "SHOW application_name", "RESET application_name",
            "SET application_name TO DEFAULT", "SELECT current_setting('application_name')", "SET LOCAL extra_float_digits = 0", "SELECT 0.1::float8 + 0.2",
            "SET LOCAL bytea_output = 'escape'", "SELECT '\\x00ff61'::bytea", "SET TRANSACTION READ ONLY", "SHOW transaction_read_only",
            "SET CONSTRAINTS ALL DEFERRED", "SET CONSTRAINTS ALL IMMEDIATE"]
FETCHES = ["FETCH 2 c", "FETCH c", "MOVE 1 c", "FETCH ALL c", "CLOSE c", "FETCH 0 c", "FETCH FORWARD 3 c"]


def prepared(maker):
    """PREPARE, then EXECUTE with values and with what is none."""
    rng = maker.rng
    types = [maker.sortable() for _ in range(rng.randint(1, 3))]
    items = ", ".join(f"${i + 1}" for i in range(len(types)))
    table = rng.choice(maker.tables)
    column = rng.choice(table.columns)
    same = [i for i, t in enumerate(types) if t == column.type]
    where = f" WHERE {column.name} = ${same[0] + 1}" if same else ""
    yield f"PREPARE p ({', '.join(types)}) AS SELECT {items}, count(*) FROM {table.name}{where}"
    for _ in range(rng.randint(1, 3)):
        yield Node("EXECUTE p (", Many([maker.value(t, rng.choice((0, 0, 1)), NOTHING) for t in types], least=len(types)), ")")
    yield "DEALLOCATE p"


def cursor(maker):
    table = maker.rng.choice(maker.tables)
    keys = ", ".join(f"{c.name}, {c.name}::text" for c in table.columns if c.type != "json")
    names = ", ".join(c.name for c in table.columns if c.type != "json")
    yield f"DECLARE c {maker.rng.choice(('', 'NO SCROLL ', 'SCROLL ', 'INSENSITIVE '))}CURSOR FOR SELECT {names} FROM {table.name} ORDER BY {keys if names else 1}"
    for _ in range(maker.rng.randint(1, 5)):
        yield maker.rng.choice(FETCHES) if maker.rng.random() < 0.8 else maker.change()


def steps(maker):
    rng = maker.rng
    for _ in range(rng.randint(2, 7)):
        draw = rng.random()
        if draw < 0.3:
            yield maker.change()
        elif draw < 0.45:
            yield f"SAVEPOINT {rng.choice('ab')}"
        elif draw < 0.6:
            yield f"{rng.choice(('ROLLBACK TO', 'ROLLBACK TO', 'RELEASE'))} {rng.choice('ab')}"
        elif draw < 0.7:
            yield from prepared(maker)
        elif draw < 0.8:
            yield from cursor(maker)
        elif draw < 0.9:
            yield rng.choice(SETTINGS)
        else:
            yield f"SELECT count(*) FROM {rng.choice(maker.tables).name}"


def session(maker, tables):
    """A transaction that is undone."""
    statements = list(steps(maker))
    for t in tables:
        statements.append(f"SELECT * FROM {t.name}")
    return Script([s if isinstance(s, Node) else Node(s) for s in statements])
