"""Random triggers. What a row trigger does depends only on its own row, so the order of a statement's rows does not matter."""
from collections import namedtuple

from model import CODE
from player import FIRED
from routines import Expressions
from tree import Many, Maybe, Node

Trigger = namedtuple("Trigger", "name relation timing events is_row has_tables")
WRITING_WITH = {"with", "twice"}
ROWS = {"INSERT": ["NEW"], "UPDATE": ["OLD", "NEW"], "DELETE": ["OLD"], "TRUNCATE": []}


class Triggers:
    """routines: the Routines, whose schema and statements are used here too."""

    def __init__(self, routines):
        self.routines, self.choose, self.model, self.run = routines, routines.choose, routines.model, routines.run
        self.triggers = []

    def make(self):
        c, m = self.choose, self.model
        for number in c.some(range(10), 2, 5):  # they fire in the order of their names, not of their creation
            table = c.pick(*m.tables)
            relation = c.pick(*table.partitions) if table.partitions and c.chance(0.2) else table
            if m.views and not m.domains and c.chance(0.15):
                relation = c.pick(*m.views)
            self.create(f"g{number}", relation)

    def create(self, name, relation):
        c, m = self.choose, self.model
        is_row, timing, is_table = c.chance(0.7), c.pick("BEFORE", "AFTER"), relation.kind == "TABLE"
        if is_row and not is_table:
            timing = "INSTEAD OF"
        has_tables = timing == "AFTER" and relation in m.tables and not (is_row and relation.partitions) and c.chance(0.4)
        events = c.some(["INSERT", "UPDATE", "DELETE", *(["TRUNCATE"] if is_table and not is_row and not has_tables else [])],
                        1, 1 if has_tables else 3)
        if is_row and len(relation.table.foreign_keys) > 1:  # the order of two actions on one row differs (docs/reference/sql/triggers.md)
            events = ["INSERT"]
        trigger = Trigger(name, relation, timing, events, is_row, has_tables)
        # PostgreSQL takes all generated columns for updated by an upsert, and lets only the first part of a WITH decide on a
        # statement trigger.
        is_plain = timing != "INSTEAD OF" and not has_tables and (is_row or not c.features & WRITING_WITH)
        columns = f" OF {m.listed(c.some(m.writable(relation), 1, 2))}" if is_plain and c.chance(0.25) else ""
        rows = [r for r in ("OLD", "NEW") if all(r in ROWS[event] for event in events)]
        when = f" WHEN ({self.expressions(relation, rows).of('bool', 1)})" if is_row and is_table and rows and c.chance(0.25) else ""
        is_constraint = is_row and timing == "AFTER" and not has_tables and c.chance(0.5, "deferred")
        tables = " REFERENCING" + "".join(f" {r} TABLE {r.lower()}_rows" for r in ROWS[events[0]]) if has_tables else ""
        self.write_function(trigger)
        if self.run(Node(f"CREATE {'CONSTRAINT ' * is_constraint}TRIGGER {name} {timing} ",
                         Many([e + columns * (e == "UPDATE") for e in events], " OR "), f" ON {m.name(relation)}{tables}",
                         c.pick(" DEFERRABLE", " DEFERRABLE INITIALLY DEFERRED") if is_constraint else "",
                         f" FOR EACH {'ROW' if is_row else 'STATEMENT'}", Maybe(when), f" EXECUTE FUNCTION {CODE}.{name}('{name}')")):
            self.triggers.append(trigger)

    def expressions(self, relation, rows):
        """Over the columns that are not generated, since a BEFORE trigger cannot see those."""
        m = self.model
        variables = {kind: [f"{r}.{m.names[x]}::{kind}" for r in rows for x in m.writable(relation) if x.kind == kind]
                     for kind in ("int", "text")}
        return Expressions(self.choose, {"int": variables["int"] or ["1"], "text": variables["text"] or ["'a'::text"]})

    def write_function(self, trigger):
        c = self.choose
        choices = self.row_statements(trigger) if trigger.is_row else self.whole_statements(trigger)
        statements = [c.weighted(*choices)() for _ in range(c.pick(1, 1, 2, 3))]
        end = "IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW;" if "DELETE" in trigger.events else "RETURN NEW;"
        self.run(Node(f"CREATE OR REPLACE FUNCTION {CODE}.{trigger.name}() RETURNS trigger LANGUAGE plpgsql AS $f$ ",
                      "DECLARE done int; BEGIN ", Many(statements, " "), f" {end} END $f$"))

    def row_statements(self, trigger):
        c, m, relation = self.choose, self.model, trigger.relation
        fill = self.expressions(relation, ["OLD", "NEW"]).fill
        shown = "OLD, NEW" if trigger.timing == "AFTER" else "OLD, " + ", ".join(f"NEW.{m.names[x]}" for x in m.writable(relation))
        line = f"concat_ws(' ', TG_ARGV[0], TG_OP, TG_TABLE_NAME, {shown})"
        keys = {x for i in relation.table.indexes if i.is_unique for x in i.columns} | {relation.table.partition_column}
        free = [x for x in m.writable(relation) if x.kind in ("int", "text") and x.base not in keys]
        # A BEFORE trigger that skips or changes the write of a cascade leaves an orphan in PostgreSQL, and is refused by sherd.
        referring = {x for k in relation.table.foreign_keys for x in k.columns}
        # sherd checks a domain after the triggers (docs/reference/sql/triggers.md).
        free = [x for x in free if x.base not in referring and not (x.kind == "int" and m.domains)]
        may_skip = trigger.timing == "INSTEAD OF" or trigger.timing == "BEFORE" and not referring and not m.domains

        def assignment():
            column = c.pick(*free)
            value = fill("abs(#int) % 12" if column.kind == "int" else "left(#text, 6)", 1)
            return f"IF TG_OP <> 'DELETE' THEN NEW.{m.names[column]} := {value}; END IF;" if "DELETE" in trigger.events else \
                f"NEW.{m.names[column]} := {value};"

        return [(3, None, lambda: f"RAISE INFO '{FIRED} %', {line};"), (3, None, lambda: f"INSERT INTO {CODE}.log VALUES ({line});"),
                (3, "collations", lambda: fill(f"RAISE INFO '{FIRED} % % %', TG_NAME, #text, #bool;", 1)),
                (1, None, lambda: f"UPDATE {CODE}.tally SET n = (n + 1) % 97;"),
                (6 * (trigger.timing != "AFTER" and bool(free)), None, assignment),
                (1.5 * may_skip, None, lambda: fill("IF #int % 5 = 0 THEN RETURN NULL; END IF;", 1)),
                (0.7, None, lambda: fill("IF #int = 7 THEN RAISE check_violation; END IF;", 1)),
                (3 * trigger.has_tables, None, lambda: self.log_tables(trigger))]

    def whole_statements(self, trigger):
        m = self.model
        line = "concat_ws(' ', TG_NAME, TG_WHEN, TG_OP, TG_TABLE_NAME, pg_trigger_depth())"
        count = f"(SELECT count(*) FROM {m.name(trigger.relation)})"
        # Cascades and their triggers come in the order of the rows, and the parts of a WITH begin and end at other moments.
        is_alone = not self.choose.features & {"references", *WRITING_WITH}
        return [(3, None, lambda: f"RAISE INFO '{FIRED} %', {line};"), (2, None, lambda: f"INSERT INTO {CODE}.log VALUES ({line});"),
                (2 * is_alone, None, lambda: f"INSERT INTO {CODE}.log VALUES (TG_NAME || ' sees ' || {count});"),
                (1 * is_alone * (trigger.timing == "AFTER"), None,
                 lambda: Node("IF pg_trigger_depth() = 1 THEN ", self.routines.write().parts[0], "; END IF;")),
                (6 * trigger.has_tables, None, lambda: self.log_tables(trigger))]

    def log_tables(self, trigger):
        table = f"{self.choose.pick(*ROWS[trigger.events[0]]).lower()}_rows"
        return f"INSERT INTO {CODE}.log SELECT TG_NAME || string_agg(r::text, ' ' ORDER BY r::text COLLATE \"C\") FROM {table} r;"

    def rewrite(self):
        """Gives each trigger's function a new body, with the names and types of the moment."""
        for trigger in self.triggers:
            self.write_function(trigger)

    def switch(self):
        tables = [t for t in self.triggers if t.relation.kind == "TABLE"]
        if tables:
            trigger = self.choose.pick(*tables)
            state = self.choose.pick("ENABLE", "ENABLE", "DISABLE", "ENABLE REPLICA")
            self.run(f"ALTER TABLE {self.model.name(trigger.relation)} {state} TRIGGER {trigger.name}")
