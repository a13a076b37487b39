"""Statements that read and change what a session has besides rows: currval() and lastval(), settings, advisory locks, notices and the
seed of random(). A second run of a statement or of a transaction must not show in any of them.

No result contains a value of a sequence, since sherd's sequences have gaps. Rows refer to such values instead, and a probe joins them.
"""
from model import CODE, ROLE
from player import MEET_RIVAL, NOTE, message
from tree import Many, Node

FEATURES = {"sequences", "settings", "advisory", "notices"}
CURRENT = f"currval('{CODE}.numbers')"
LOCKS = 3  # the keys of advisory locks begin at 1
NUMBERED = (f"CREATE SEQUENCE {CODE}.numbers START 1000000; GRANT USAGE ON SEQUENCE {CODE}.numbers TO {ROLE}; "
            f"CREATE TABLE {CODE}.parent (id bigint PRIMARY KEY DEFAULT nextval('{CODE}.numbers'), own bigint DEFAULT {CURRENT}, tag int); "
            f"CREATE TABLE {CODE}.child (parent bigint, tag int); GRANT ALL ON {CODE}.parent, {CODE}.child TO {ROLE}")
NUMBERED_PROBES = [f"SELECT tag, own = id FROM {CODE}.parent",
                   f"SELECT c.tag, p.tag FROM {CODE}.child c LEFT JOIN {CODE}.parent p ON p.id = c.parent"]
PLACES = ("s7", "s8")  # schemas that have a function of the same name


class SessionState:
    """run(sql) runs a statement in PostgreSQL and returns whether it has succeeded."""

    def __init__(self, choose, model, run):
        self.choose, self.model, self.run = choose, model, run
        self.count = 0

    def make(self):
        c = self.choose
        self.run(f"CREATE FUNCTION {CODE}.logged(a int) RETURNS int LANGUAGE plpgsql AS $f$ BEGIN "
                 f"INSERT INTO {CODE}.log VALUES (a); RETURN a; END $f$")
        if "sequences" in c.features:
            self.run(message(NUMBERED))
            self.run(self.new_parents())
        if "settings" in c.features:
            for schema in PLACES:
                self.run(message(f"CREATE SCHEMA {schema}; GRANT USAGE ON SCHEMA {schema} TO {ROLE}; "
                                 f"CREATE FUNCTION {schema}.place() RETURNS text RETURN '{schema}'"))
            # Without FROM, PostgreSQL would inline the SQL function, with the search path that the statement began with.
            body = c.pick("plpgsql AS $f$ BEGIN RETURN place(); END $f$", "sql AS $f$ SELECT place() FROM (VALUES (1)) v $f$")
            self.run(f"SET search_path = {self.path()}")
            self.run(f"CREATE FUNCTION {CODE}.here() RETURNS text LANGUAGE {body}")

    def probes(self):
        return NUMBERED_PROBES if "sequences" in self.choose.features else []

    def tag(self):
        self.count += 1
        return self.count

    # ---- expressions ----

    def path(self):
        return f"{self.choose.pick(*PLACES)}, s0, s1, s2"

    def setting(self):
        """Later statements get other names, since a setting that was never set differs from one that was reset."""
        return f"app.k{self.count // 8 + self.choose.pick(0, 0, 1)}"

    def last_number(self):
        """Whether a default has used another sequence before its statement failed is a matter of the plan."""
        return self.choose.pick(CURRENT, CURRENT if self.model.sequences else "lastval()")

    def lock(self):
        c = self.choose
        function = c.pick("lock", "lock", "unlock", "unlock", "xact_lock") + c.pick("", "", "", "_shared")
        return f"pg_advisory_{function}({c.pick(1, c.rng.randint(1, LOCKS))})"

    def value(self):
        """An expression of the type text, which may have an effect."""
        c = self.choose
        return c.weighted(
            (1, None, lambda: f"(SELECT n FROM {CODE}.rate)::text"), (0.3, None, lambda: f"{CODE}.logged({self.tag()})::text"),
            (2, "sequences", lambda: f"(SELECT min(tag) FROM {CODE}.parent WHERE id = {self.last_number()})::text"),
            (2, "settings", lambda: f"current_setting('{self.setting()}', true)"),
            (2, "settings", lambda: f"set_config('{self.setting()}', '{self.tag()}', {c.pick('true', 'false')})"),
            (0.7, "settings", lambda: f"set_config('search_path', '{self.path()}', {c.pick('true', 'false')}) || {CODE}.here()"),
            (0.3, "settings", lambda: f"{CODE}.here()"),
            (0.2, "settings", lambda: "(concat(setseed(0.5), random()) = concat(setseed(0.5), random()))::text"),
            (5, "advisory", lambda: f"{self.lock()}::text"))()

    # ---- statements that both a client and PL/pgSQL can run ----

    def new_parents(self):
        c, tag = self.choose, self.tag()
        return c.pick(f"INSERT INTO {CODE}.parent (tag) VALUES ({tag})", f"INSERT INTO {CODE}.parent (tag) VALUES ({tag}), (-{tag})",
                      f"INSERT INTO {CODE}.parent (tag) SELECT {tag} FROM generate_series(1, 2)")

    def shared(self):
        c = self.choose
        return c.weighted(
            (2, None, lambda: f"INSERT INTO {CODE}.log VALUES ({self.value()})"), (2, "sequences", self.new_parents),
            (3, "sequences", lambda: f"INSERT INTO {CODE}.child VALUES ({self.last_number()}, {self.tag()})"),
            (0.5, "sequences", lambda: f"MERGE INTO {CODE}.parent USING generate_series(1, 2) j ON id = j "
                                       f"WHEN NOT MATCHED THEN INSERT (tag) VALUES ({self.tag()})"),
            (0.5, "sequences", lambda: f"UPDATE {CODE}.parent SET id = DEFAULT, own = {CURRENT} "
                                       f"WHERE tag = {c.rng.randint(1, self.count)}"),
            (1, "settings", lambda: f"SET {c.pick('', 'LOCAL ')}{self.setting()} = '{self.tag()}'"),
            (0.3, "settings", lambda: f"RESET {self.setting()}"))()

    def code(self):
        """A statement of PL/pgSQL."""
        c = self.choose
        return c.weighted(
            (3, None, lambda: f"{self.shared()};"), (2, None, lambda: f"RAISE INFO '%', {self.value()};"),
            (1, None, lambda: f"PERFORM {self.value()};"),
            (2, "notices", lambda: f"SET LOCAL client_min_messages = {c.pick('notice', 'notice', 'warning')}; "
                                   f"RAISE {c.pick('NOTICE', 'WARNING')} '{NOTE} %', {self.value()};"),
            (1.5, "settings", lambda: "IF current_setting('{0}', true) IS NULL THEN PERFORM set_config('{0}', 'first', false); {1}; END IF;"
                                      .format(c.pick(self.setting(), f"app.once{self.tag()}"), self.shared())))()

    # ---- steps ----

    def step(self, may_commit):
        self.choose.weighted(
            (3, None, lambda: self.run(self.shared())), (2, None, lambda: self.run(f"SELECT {self.value()}")),
            (3, None, lambda: self.do_block(may_commit)), (0.5, "cursors", lambda: self.cursor(may_commit)),
            (0.5, "sequences", lambda: self.run(f"COPY {CODE}.parent (tag) FROM STDIN", data=f"{self.tag()}\n{self.tag()}\n")),
            (1.5, "advisory", self.try_locks))()

    def do_block(self, may_commit):
        c = self.choose

        def part():
            return c.weighted(
                (6, None, self.code), (may_commit, None, lambda: c.pick("COMMIT;", "COMMIT;", "ROLLBACK;")),
                (0.3, None, lambda: "RAISE INFO '%', statement_timestamp() = began;"),
                (1, None, lambda: Node("BEGIN ", Many([self.code(), self.code()], " "), c.pick("", " RAISE 'undo';"),
                                       " EXCEPTION WHEN raise_exception THEN NULL; END;")))()

        parts = [part() for _ in range(c.pick(1, 2, 4))]
        parts.insert(c.rng.randint(1, len(parts)), MEET_RIVAL)
        self.run(Node("DO $$ DECLARE began timestamptz := statement_timestamp(); BEGIN ", Many(parts, " "), " END $$"))

    def cursor(self, is_alone):
        """Only the rows that are fetched have an effect."""
        steps = [f"DECLARE lazy NO SCROLL CURSOR FOR SELECT {CODE}.logged(j) FROM generate_series(1, 5) j",
                 f"FETCH {self.choose.pick(1, 2)} FROM lazy", "CLOSE lazy"]
        for sql in ["BEGIN", *steps, "COMMIT"] if is_alone else steps:
            self.run(sql)

    def try_locks(self):
        """The second session finds out which locks the first one holds."""
        self.run(f"SELECT j, pg_try_advisory_xact_lock_shared(j), pg_try_advisory_xact_lock(j) FROM generate_series(1, {LOCKS}) j", 1)
