"""Draws the *plan* of a schedule from a seed: which session sends what in which order, and where the cluster changes.

In all SQL, "#" stands for the number of the schedule's own pair of tables. Child k refers to parent k or to nothing.
A plan uses few keys and only some families of statements, so that its sessions meet often.
"""
import random
from typing import NamedTuple

# The options of parent and child, the action of the foreign key, and the share of the schedules.
LAYOUTS = {"range": ("", "", "NO ACTION", 0.8),
           "hash": ("WITH (sharding = 'hash', shards = 2)", "WITH (sharding = 'hash', shards = 2)", "CASCADE", 0.14),
           "reference": ("WITH (sharding = 'reference')", "", "SET NULL", 0.06),
           # Only for fixed cases: the child has a second foreign key, to a column that is not the primary key.
           "unique": ("WITH (sharding = 'hash', shards = 2)", "",
                      "CASCADE, parent_code int REFERENCES parent# (code) ON DELETE CASCADE", 0)}
PARENT = "CREATE TABLE parent# (id int PRIMARY KEY, v int, code int UNIQUE) {}"
CHILD = "CREATE TABLE child# (id int PRIMARY KEY, v int, parent int REFERENCES parent# ON DELETE {}) {}"
RESET = ("DELETE FROM child#; DELETE FROM parent#; INSERT INTO parent# VALUES (1, 0, 10), (2, 0, 20), (3, 0, 30);"
         "INSERT INTO child# VALUES (1, 0, 1), (3, 0, NULL)")
PROCEDURES = [f"""CREATE PROCEDURE {name}(statements text[], INOUT counts text) LANGUAGE plpgsql AS $$
DECLARE statement text; n bigint;
BEGIN FOREACH statement IN ARRAY statements LOOP
  BEGIN EXECUTE statement; GET DIAGNOSTICS n = ROW_COUNT; counts := counts || n || ' '; {handler} END; {end}
END LOOP; END $$""" for name, handler, end in (
    ("run", "", ""), ("run_committing", "", "COMMIT;"),
    ("run_catching", "EXCEPTION WHEN integrity_constraint_violation OR lock_not_available THEN counts := counts || SQLSTATE;", ""))]

TABLES, KEYS = ("parent", "child"), (1, 2, 3, 4)
ROW_MODES = ("KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE")
TABLE_MODES = ("ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE", "EXCLUSIVE",
               "ACCESS EXCLUSIVE")
SETTINGS = ("bytea_output = escape", "extra_float_digits = -10", "DateStyle = German", "TimeZone = 'Asia/Tokyo'",
            "IntervalStyle = iso_8601", "app.tenant = 'one'", "search_path = pg_catalog, public")
UNDER_SETTINGS = ("id::text::bytea", "id / 7::float8", "date '2020-02-03' + id", "to_timestamp(id)", "id * interval '1 day'",
                  "coalesce(current_setting('app.tenant', true), '')")
FAMILIES = ("row_lock", "update", "key_change", "table_lock", "advisory_lock")  # methods of Drawing
MOVES = ("split", "merge", "leader", "leader", "replica")


class Step(NamedTuple):
    """What a session sends at once. A *resource* is (table, key), or ("advisory", key)."""
    sql: tuple
    tags: frozenset = frozenset()  # what it does, in the words that record.py and deliberate.py ask for
    reads: frozenset = frozenset()  # resources
    locks: frozenset = frozenset()
    uses: frozenset = frozenset()  # (table, 0 to 2) for each of the three weak table modes that it takes
    writes: tuple = ()  # resources, once for each statement
    owns: frozenset = frozenset()  # the rows that it locks FOR UPDATE, as a delete does
    is_pipeline: bool = False


class Event(NamedTuple):
    """A move of the shard that has this row, "lease", "outwait", or "linger", which gives the deadlock detector time to look."""
    kind: str
    table: str = "parent"
    key: int = 1


class Plan(NamedTuple):
    layout: str
    sessions: tuple  # for each its node, from 0, and the values of sherd.forward_calls and sherd.move_session
    entries: tuple  # (session, Step) and (None, Event)
    ends_late: bool = False  # A transaction ends only when no other session can go on, so that queues form.


def step(sql, tags="", reads=(), locks=(), uses=(), writes=(), owns=()):
    return Step((sql,), frozenset(tags.split()), frozenset(reads), frozenset(locks), frozenset(uses), tuple(writes), frozenset(owns))


def rows_of(table, keys=KEYS):
    return [(table, key) for key in keys]


BEGIN, COMMIT, ROLLBACK = step("BEGIN", "control"), step("COMMIT", "control end"), step("ROLLBACK", "control end")
SAVEPOINT, RELEASE = step("SAVEPOINT s", "control savepoint"), step("RELEASE s", "control")
ROLLBACK_TO = step("ROLLBACK TO s", "control undo")
UNLOCK_ALL = step("SELECT pg_advisory_unlock_all()", "unlock")
READ_ALL = step("SELECT * FROM parent# ORDER BY id; SELECT * FROM child# ORDER BY id")


class Drawing:
    def __init__(self, seed, without):
        self.rng = rng = random.Random(seed)
        self.without = without
        self.layout = rng.choices(list(LAYOUTS), [share for *_, share in LAYOUTS.values()])[0]
        self.tables = rng.choice((TABLES, TABLES, TABLES[:1], TABLES[1:]))
        self.keys = rng.sample(KEYS[:3], rng.choice((1, 2, 2))) + [KEYS[3]] * self.chance(0.2)
        self.has_savepoints, self.has_settings = self.chance(0.35), self.chance(0.2)
        self.batch_share = rng.choice((0, 0.2, 0.5))
        self.nowait_share = rng.choice((0, 0.2, 0.5))
        self.session_lock_share = rng.choice((0, 0, 0.5))
        families = [getattr(self, name) for name in FAMILIES if name not in without]
        self.families = rng.sample(families, min(rng.choice((1, 2, 2, 3)), len(families))) * 2
        self.families += [self.read] * (self.chance(0.5) or self.layout == "reference")

    def chance(self, p):
        return self.rng.random() < p

    def row(self):
        return self.rng.choice(self.tables), self.rng.choice(self.keys)

    # ---- statements; may_try allows NOWAIT, SKIP LOCKED and try-locks ----

    def read(self, _):
        table = self.rng.choice(self.tables)
        return step(f"SELECT * FROM {table}# ORDER BY id", reads=rows_of(table), uses=[(table, 0)])

    def row_lock(self, may_try):
        table, key = self.row()
        mode = self.rng.choice(ROW_MODES)
        policy = self.rng.choice((" NOWAIT", " SKIP LOCKED")) if may_try else ""
        which, rows = f"WHERE id = {key}", [(table, key)]
        if self.chance(0.25):
            which, rows = "ORDER BY " + self.rng.choice(("id", "id DESC")) + self.rng.choice(("", " LIMIT 1", " LIMIT 2")), rows_of(table)
        tags = "rows" + " try" * may_try + " key_share" * (mode == "KEY SHARE")
        return step(f"SELECT id, v FROM {table}# {which} FOR {mode}{policy}", tags, locks=rows,
                    uses=[(table, 1)], owns=rows * (mode == "UPDATE"))

    def update(self, _):
        table, key = self.row()
        value = f"({table}#.v * 3 + {self.rng.randint(1, 9)}) % 1000"
        sql, tags = self.rng.choice((
            (f"UPDATE {table}# SET v = {value} WHERE id = {key}", ""),
            (f"UPDATE {table}# SET v = {value} WHERE id = {key} RETURNING v", ""),
            (f"UPDATE {table}# SET v = {value} WHERE id = {key} AND v = 0 RETURNING v", "conditional"),
            (f"INSERT INTO {table}# VALUES ({key}, 0) ON CONFLICT (id) DO UPDATE SET v = {value} RETURNING v", "insert foreign")))
        return step(sql, tags, locks=[(table, key)], uses=[(table, 2)], writes=[(table, key)])

    def key_change(self, _):
        """What unique and foreign keys have to check."""
        key = self.rng.choice(self.keys)
        table, sql, tags = self.rng.choice((
            ("parent", f"INSERT INTO parent# VALUES ({key}, 5, {key}0)", "insert insert_parent"),
            ("parent", f"INSERT INTO parent# VALUES ({key}, 6) ON CONFLICT DO NOTHING", "insert do_nothing"),
            ("parent", f"DELETE FROM parent# WHERE id = {key} RETURNING v", "owns delete_parent foreign"),
            ("parent", f"UPDATE parent# SET code = code + 1 WHERE id = {key} RETURNING code", "owns key_update"),
            ("child", f"INSERT INTO child# VALUES ({key}, 7, {key})", "insert insert_child foreign"),
            ("child", f"DELETE FROM child# WHERE id = {key} RETURNING v", "owns"),
            ("child", f"UPDATE child# SET parent = NULL WHERE id = {key}", "foreign"),
            ("child", f"UPDATE child# SET parent = id WHERE id = {key}", "foreign")))
        return step(sql, tags, locks=[(t, key) for t in TABLES if t == table or "foreign" in tags], uses=[(table, 2)],
                    writes=[(table, key)], owns=[(table, key)] * ("owns" in tags))

    def table_lock(self, may_try):
        table, mode = self.rng.choice(self.tables), self.rng.randrange(len(TABLE_MODES))
        tags = f"table {'try' if may_try else 'request'} {'strong' * (mode > 2)} {'share' * (TABLE_MODES[mode] == 'SHARE')}"
        return step(f"LOCK {table}# IN {TABLE_MODES[mode]} MODE{' NOWAIT' * may_try}", tags, locks=rows_of(table),
                    uses=[(table, mode)] * (mode <= 2))

    def locked_read(self):
        """Nobody can write between the lock and the read, so the two together still race with no other waiter."""
        table, mode = self.rng.choice(self.tables), self.rng.choice(TABLE_MODES[4:])
        locking = step(f"LOCK {table}# IN {mode} MODE", f"table request strong {'share' * (mode == 'SHARE')}", locks=rows_of(table))
        return locking._replace(sql=(*locking.sql, f"SELECT * FROM {table}# ORDER BY id"), uses=frozenset([(table, 0)]))

    def advisory_lock(self, may_try):
        key, shared = self.rng.choice(self.keys), self.rng.choice(("", "_shared"))
        is_session = self.chance(self.session_lock_share)
        if is_session and self.chance(0.35):
            name, tags = "advisory_unlock", "unlock"
        else:
            name = f"{'try_' * may_try}advisory_{'' if is_session else 'xact_'}lock"
            tags = f"{'try' if may_try else 'request'} {'session' * is_session}"
        return step(f"SELECT pg_{name}{shared}(#, {key})", tags + " advisory", locks=[("advisory", key)])

    def setting(self):
        return step(f"SET LOCAL {self.rng.choice(SETTINGS)}")

    def read_under_settings(self):
        return step(f"SELECT {', '.join(UNDER_SETTINGS)} FROM parent# ORDER BY id LIMIT 1", reads=rows_of("parent"), uses=[("parent", 0)])

    def statement(self, is_first=True, is_in_block=True):
        """Only the first of a batch may try a lock: a later one would race with the holder that has just woken the batch."""
        while True:
            drawn = self.rng.choice(self.families)(is_first and self.chance(self.nowait_share))
            if is_in_block or "table" not in drawn.tags:
                return drawn
            if self.chance(0.5):
                return self.update(False)

    # ---- steps and transactions ----

    def batch(self, is_in_block, parts=None):
        forms = ("string", "string", "pipeline", "do", "run", "run_catching") + ("block", "run_committing") * (not is_in_block)
        form = self.rng.choice(forms)
        if parts is None and not is_in_block and self.chance(0.5):  # Only reads and writes of rows are forwarded.
            parts = [self.update(False) for _ in range(self.rng.randint(1, 3))]
        elif parts is None:
            parts = [self.statement(i == 0, is_in_block or form != "pipeline") for i in range(self.rng.randint(2, 3))]
        if self.has_settings and form in ("string", "pipeline", "block"):
            parts = [self.setting(), *parts, self.read_under_settings()]
        sql = [p.sql[0] for p in parts]
        if form == "block":
            sql = ["BEGIN", *sql, "COMMIT"]
        elif form == "do":
            sql = ["DO $$BEGIN " + "".join(s.replace("SELECT", "PERFORM", 1).split(" RETURNING")[0] + "; " for s in sql) + "END$$"]
        elif form.startswith("run"):
            sql = [f"CALL {form}(ARRAY[{', '.join(map(repr, sql))}], '')"]
        tags, reads, locks, uses, owns = (frozenset().union(*(getattr(p, field) for p in parts))
                                          for field in ("tags", "reads", "locks", "uses", "owns"))
        writes = sum((p.writes for p in parts), ())
        return Step(tuple(sql), tags - {"request"} | {"batch", form}, reads, locks, uses, writes, owns, form == "pipeline")

    def work(self, is_in_block):
        if self.chance(self.batch_share if is_in_block else 0.3 + self.batch_share):
            return self.batch(is_in_block)
        drawn = self.statement(is_in_block=is_in_block)
        if self.has_settings and "try" not in drawn.tags and self.chance(0.3) and "lock_timeout" not in self.without:
            return drawn._replace(tags=drawn.tags | {"impatient"})
        return drawn._replace(is_pipeline=self.chance(0.25), tags=drawn.tags | ({"cancelled"} if self.chance(0.05) else set()))

    def transaction(self):
        if self.chance(0.15 + self.batch_share / 2):
            return [self.work(False)]
        steps = [self.work(True) for _ in range(self.rng.choice((1, 2, 2, 3)))]
        if self.has_settings:
            steps.insert(self.rng.randrange(len(steps)), self.setting())
            steps.append(self.read_under_settings())
        if self.has_savepoints and self.chance(0.7):
            first = self.rng.randrange(len(steps))
            steps.insert(self.rng.randint(first + 1, len(steps)), self.rng.choice((ROLLBACK_TO, ROLLBACK_TO, RELEASE)))
            steps.insert(first, SAVEPOINT)
        return [BEGIN, *steps, COMMIT if self.chance(0.8) else ROLLBACK]

    def ordered_transaction(self):
        """It takes two locks of one family, on different keys."""
        family, keys, steps = self.rng.choice(self.families), self.keys, []
        for key in KEYS[0], KEYS[2]:
            self.keys = [key]
            steps.append(family(False))
        self.keys = keys
        return [BEGIN, *steps, COMMIT]

    # ---- the shapes of plans; each returns the number of sessions, and the entries ----

    def interleave(self, queues):
        order = [session for session, queue in enumerate(queues) for _ in queue]
        self.rng.shuffle(order)
        return len(queues), [(session, queues[session].pop(0)) for session in order]

    def strangers(self):
        return self.interleave([[s for _ in range(self.rng.choice((1, 1, 2))) for s in self.transaction()]
                                for _ in range(self.rng.choice((2, 2, 3, 3, 4)))])

    def workers(self):
        """They all run the same transaction, as those of an application do."""
        transaction = self.ordered_transaction()
        return self.interleave([transaction * self.rng.choice((1, 2)) for _ in range(4)])

    def chain(self):
        """A session holds a row, a batch waits for it in mid-run, and a third session comes for what the batch holds."""
        self.keys, self.has_settings = [self.rng.choice((KEYS[0], KEYS[2]))], False
        held = self.update(False)
        table = held.writes[0][0]
        batch = self.batch(False, [self.update(False), held])
        self.tables = (table,)
        last = self.locked_read() if "table_lock" not in self.without and self.chance(0.8) else self.statement()
        queues = [BEGIN, held, COMMIT], [batch], [BEGIN, last, self.read(False), COMMIT]
        return len(queues), [(session, s) for session, queue in enumerate(queues) for s in queue]

    def plan(self, nodes):
        rng = self.rng
        shape, ends_late = rng.choices(((self.strangers, 0.4), (self.workers, 0.8), (self.chain, 1)), (0.76, 0.12, 0.12))[0]
        count, entries = shape()
        events = [Event(rng.choice(MOVES), *self.row())] * self.chance(0.15)
        for event in [e for e in events if "moves" not in self.without]:
            entries.insert(rng.randint(len(entries) // 4, len(entries) * 3 // 4), (None, event))
        if self.layout == "reference":
            entries.insert(0, (None, Event("lease")))
        first = rng.randrange(nodes)
        sessions = tuple(((first + i) % nodes, "always" if self.chance(0.6) and "forwarding" not in self.without else "off",
                          rng.choice(("always", "off", "off"))) for i in range(count))
        return Plan(self.layout, sessions, tuple(entries), self.chance(ends_late))


def draw(seed, nodes, without=()):
    return Drawing(seed, without).plan(nodes)
