"""Random functions and procedures. They live in a schema of their own, which no case renames."""
import re

from model import CODE, ROLE
from player import AFTER_WRITE, CAUGHT, message
from tree import Many, Maybe, Node

TYPES = {"int": "int", "text": "text", "bool": "boolean"}
ARGUMENTS = "a int, s text"
DECLARE = ("DECLARE b int := 2; t text := 'q'; list int[] := '{3,1,2}'; pair " + CODE + ".pair; item record; done int; detail text; ")
VARIABLES = {"int": ["a", "a", "b", "list[2]", "pair.n"], "text": ["s", "s", "t", "pair.w"]}


class Expressions:
    """Expressions over variables. None can fail, so the order of evaluation does not matter."""

    def __init__(self, choose, variables):
        self.choose, self.variables = choose, variables

    def of(self, kind, depth=2):
        c = self.choose
        if kind != "bool" and (depth <= 0 or c.chance(0.25)):
            return c.pick(*self.variables[kind]) if c.chance(0.75) else c.value(kind) if kind == "int" else f"'{c.value(kind)}'::text"
        functions = [f"{name}(#int, #text)" for name, result in c.functions if result == kind and depth > 0]
        form = c.pick(*functions, *{
            "int": ("(#int + #int)", "(#int - #int)", "(#int * #int % 97)", "abs(#int)", "coalesce(#int, #int)", "nullif(#int, #int)",
                    "length(#text)", "greatest(#int, #int)", "(CASE WHEN #bool THEN #int ELSE #int END)"),
            "text": ("left(#text || #text, 6)", "lower(#text)", "upper(#text)", "(#int)::text", "coalesce(#text, #text)",
                     "(CASE WHEN #bool THEN #text END)", "reverse(#text)", *(("left(upper('i' || #text), 6)",) * 2 if c.collation else ())),
            "bool": ("(#int < #int)", "(#int % 2 = 0)", "(#text = #text)", "(#int IS NULL)", "(#int IN (2, 3, #int))",
                     *(("(#text < #text)",) * 2 if c.collation else ()),
                     *(("(#bool AND #bool)", "(#bool OR #bool)", "(NOT #bool)") if depth > 0 else ()))}[kind])
        return self.fill(form, depth - 1)

    def fill(self, form, depth=2):
        """Replaces each #int, #text and #bool by an expression of that kind."""
        first, *rest = form.split("#")
        kinds = [next(kind for kind in TYPES if piece.startswith(kind)) for piece in rest]
        return first + "".join(self.of(kind, depth) + piece[len(kind):] for kind, piece in zip(kinds, rest))


class Program:
    """A PL/pgSQL body. returns: the forms of its RETURN statements, of which the last ends it. write: makes a statement that writes
    rows; a program without it is pure: it sends no notices, and lets no error out. use_state: makes one that uses the session's state."""

    def __init__(self, choose, returns, write=None, use_state=None):
        self.choose, self.returns, self.write, self.use_state = choose, returns, write, use_state
        self.fill = Expressions(choose, VARIABLES).fill
        self.labels, self.may_fail, self.may_commit = [], write is not None, False

    def body(self, is_straight=False):
        """is_straight: it has only assignments and IF, so that sherd can inline it."""
        statements = self.statements(2, is_straight)
        return Node(DECLARE, "BEGIN ", statements, " ", self.fill(self.returns[-1]), " END")

    def statements(self, depth, is_straight=False):
        return Many([self.statement(depth, is_straight) for _ in range(self.choose.pick(1, 2, 2 + depth))], " ")

    def statement(self, depth, is_straight):
        c, nested, full, effects = self.choose, depth > 0, not is_straight, self.write is not None
        return c.weighted(
            (4, None, lambda: self.fill(c.pick("a := #int % 97;", "b := #int % 97;", "s := #text;", "t := #text;", "t := #int;"))),
            (0.4, None, lambda: self.fill(c.pick(*self.returns))),
            (2 * nested, None, lambda: self.branch(depth - 1, is_straight)),
            (2 * full, None, self.collection), (2 * nested * full, None, lambda: self.loop(depth - 1)),
            (1.5 * nested * full, None, lambda: self.block(depth - 1)), (2 * bool(self.labels), None, self.jump),
            (0.7 * self.may_fail, None, self.failure), (3 * effects, None, self.effect), (2 * effects, None, self.write),
            (2 * bool(self.use_state), None, self.use_state),
            (1.5 * self.may_commit, None, lambda: c.pick("COMMIT;", "COMMIT;", "ROLLBACK;")))()

    def collection(self):
        return self.fill(self.choose.pick(
            "list[1 + abs(coalesce(#int, 0)) % 5] := #int;", "list := list[1:4] || #int;", "pair.n := #int % 97;", "pair.w := #text;",
            "pair := ROW(#int % 97, #text);", "SELECT #int % 97, #text INTO pair;", "b := cardinality(list);",
            "SELECT max(g), min(g)::text INTO b, t FROM generate_series(1, #int % 4) g;",
            "SELECT g INTO a FROM unnest(list) g WHERE g > #int ORDER BY 1; b := FOUND::int;"))

    def branch(self, depth, is_straight):
        c = self.choose

        def arm(head):
            return Node(self.fill(head), self.statements(depth, is_straight), " ")

        if is_straight or c.chance(0.7):
            return Node(arm("IF #bool THEN "), Maybe(arm("ELSIF #bool THEN ") if c.chance(0.3) else ""),
                        Maybe(arm("ELSE ") if c.chance(0.5) else ""), "END IF;")
        return Node(arm("CASE #int % 3 WHEN 0, 2 THEN "), arm("WHEN 1 THEN "), "" if self.may_fail and c.chance(0.2) else arm("ELSE "),
                    "END CASE;")

    def loop(self, depth):
        label = f"l{len(self.labels)}"
        head = self.choose.pick("FOR i IN 1..coalesce(#int % 4, 0) LOOP b := i;", "FOR i IN REVERSE 5..1 BY 2 LOOP a := i;",
                                "FOREACH b IN ARRAY list[1:3] LOOP",
                                "FOR item IN SELECT g, g::text AS w FROM generate_series(1, #int % 3) g LOOP t := item.w;",
                                "FOR pair IN VALUES (1, 'x'), (#int % 97, #text) LOOP")
        self.labels.append(label)
        body = self.statements(depth)
        self.labels.pop()
        return Node(f"<<{label}>> ", self.fill(head), " ", body, " END LOOP;")

    def jump(self):
        return self.fill(f"{self.choose.pick('EXIT', 'CONTINUE')} {self.choose.pick('', *self.labels)} WHEN #bool;")

    def block(self, depth):
        c, outside = self.choose, (self.may_fail, self.may_commit)
        self.may_fail, self.may_commit = True, False
        body = Many([self.statements(depth), self.failure() if c.chance(0.5) else "NULL;"], " ")
        self.may_fail = outside[0]
        # A write may break several rules, so a handler does not look at which.
        told = f"RAISE INFO '{CAUGHT}'; " if self.write else ""
        handlers = Node(f" EXCEPTION WHEN division_by_zero OR SQLSTATE 'P0002' THEN {told}t := left(SQLERRM, 6); ",
                        f"WHEN raise_exception THEN {told}GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL; t := detail; ",
                        f"WHEN OTHERS THEN {told}", self.statements(0))
        self.may_commit = outside[1]
        return Node(Maybe(self.fill("DECLARE b int := coalesce(a % 5, 1); ") if c.chance(0.3) else ""), "BEGIN ", body, handlers, " END;")

    def failure(self):
        return self.fill(self.choose.pick(
            "b := 12 / (a % 3);", "b := s;", "IF #bool THEN RAISE EXCEPTION 'no %', #int USING DETAIL = coalesce(#text, '-'); END IF;",
            "SELECT g INTO STRICT b FROM generate_series(1, #int % 3) g;",
            *(["IF #bool THEN RAISE query_canceled; END IF;"] if self.write else [])))

    def effect(self):
        return self.fill(self.choose.pick(
            "RAISE INFO '% % % % % %', a, b, s, t, list, pair;", "RAISE INFO '% %', #int, #text;",
            f"INSERT INTO {CODE}.log VALUES (concat(#int, '/', #text));", f"SELECT count(*) INTO b FROM {CODE}.log;",
            f"UPDATE {CODE}.tally SET n = (n + coalesce(#int, 1)) % 97 RETURNING n INTO a;",
            "EXECUTE 'SELECT ($1 + 1) % 97, upper($2)' INTO a, t USING #int, #text;"))


class Routines:
    """The pure functions are offered to the schema and the statements through choose.functions. The others write rows, and are called
    by call()."""

    def __init__(self, choose, model, run, make, use_state):
        self.choose, self.model, self.run, self.make, self.use_state = choose, model, run, make, use_state
        self.writers = {}  # name: kind

    def make_schema(self):
        self.run(message(
            f"CREATE SCHEMA {CODE}; CREATE TYPE {CODE}.pair AS (n int, w text); CREATE TABLE {CODE}.log (line text); "
            f"CREATE TABLE {CODE}.tally (id int PRIMARY KEY, n int); INSERT INTO {CODE}.tally VALUES (1, 0); "
            f"CREATE TABLE {CODE}.rate (id int PRIMARY KEY, n int); INSERT INTO {CODE}.rate VALUES (1, 0); "
            f"GRANT USAGE ON SCHEMA {CODE} TO {ROLE}; GRANT ALL ON ALL TABLES IN SCHEMA {CODE} TO {ROLE}"))

    def make_pure(self):
        c = self.choose
        for number, kind in enumerate(["int", "text", "bool", c.pick("int", "text")]):
            result = "#int % 17" if kind == "int" else f"#{kind}"
            fill = Expressions(c, {"int": ["a", "$1"], "text": ["s", "s", '"S"']}).fill
            body = c.pick(*[lambda: "LANGUAGE sql AS $f$ SELECT s $f$"] * 3 * (kind == "text"),
                          lambda: f"LANGUAGE sql AS $f$ SELECT {fill(result)} $f$", lambda: f"RETURN {fill(result)}",
                          lambda: f"BEGIN ATOMIC SELECT {fill(result)}; END",
                          *(lambda s=s: Node("LANGUAGE plpgsql AS $f$ ", Program(c, [f"RETURN {result};"]).body(s), " $f$")
                            for s in (True, False, False)))()
            if c.collation and isinstance(body, str):  # These forms differ under a collation (docs/reference/sql/collations.md).
                body = re.sub(r"^(?:RETURN (.*)|BEGIN ATOMIC SELECT (.*); END)$", r"LANGUAGE sql AS $f$ SELECT \1\2 $f$", body)
            name = f"{CODE}.f{number}"
            if self.run(Node(f"CREATE FUNCTION {name}({ARGUMENTS} DEFAULT 'b', \"S\" text DEFAULT 'z') RETURNS {TYPES[kind]} IMMUTABLE ",
                             Maybe(c.pick("", "STRICT ")), body)):
                c.functions.append((name, kind))

    def write(self):
        """A statement of a body. It cannot pass through duplicates, since a handler would turn that difference into other rows.
        For the same reason it updates no partitioned table that refers to itself, whose key PostgreSQL checks before the cascade."""
        m = self.model
        circular = [m.name(t) for t in m.tables if t.partitions and any(k.parent is t for k in t.foreign_keys)]
        while True:
            sql = self.make.write(returns=False)
            if not self.make.avoidable and not any(str(sql).startswith(f"UPDATE {name} ") for name in circular):
                return Node(sql, f"; {AFTER_WRITE} RAISE INFO '%', done;")

    def make_writers(self):
        for kind in self.choose.some(["scalar", "set", "procedure", "sql"], 2, 3):
            self.writers[f"{CODE}.{kind}_writer"] = kind
        self.rewrite()

    def rewrite(self):
        """Gives each writer a new body, with the names and types of the moment."""
        c = self.choose
        for name, kind in self.writers.items():
            options = c.pick("", "", "SECURITY DEFINER ", "SET timezone = 'UTC' ")
            head = f"FUNCTION {name}({ARGUMENTS}) RETURNS {'SETOF int' if kind == 'set' else 'int'} {options}"
            if kind == "sql":
                statements = Many([self.write().parts[0], f"INSERT INTO {CODE}.log VALUES (s)"], "; ")
                self.run(Node(f"CREATE OR REPLACE {head}LANGUAGE sql AS $f$ ", statements,
                              f"; SELECT count(*)::int + a FROM {CODE}.log $f$"))
                continue
            returns = {"scalar": ["RETURN #int;"], "procedure": ["RETURN;"],
                       "set": ["RETURN QUERY SELECT g FROM unnest(list) g;", "RETURN;", "RETURN NEXT #int;"]}[kind]
            program = Program(c, returns, self.write, self.use_state)
            if kind == "procedure":
                head, program.may_commit = f"PROCEDURE {name}(INOUT a int, INOUT s text) ", True
            self.run(Node(f"CREATE OR REPLACE {head}LANGUAGE plpgsql AS $f$ ", program.body(), " $f$"))

    def call(self):
        c = self.choose
        number, text = c.pick(c.value("int"), c.value("int"), "NULL"), f"'{c.value('text')}'"
        if c.chance(0.25) or not self.writers:
            values = ", ".join(f"{name}(j, {text})" for name, _ in c.functions) or "j"
            return self.run(f"SELECT j, {values} FROM (VALUES (1), ({number}), (12)) v (j)")
        name = c.pick(*self.writers)
        call = f"{name}({c.pick(f'{number}, {text}', f's => {text}, a => {number}')})"
        if self.writers[name] == "procedure":
            return self.run(f"CALL {call}")
        return self.run(c.pick(f"SELECT {call}", f"SELECT * FROM {call} WITH ORDINALITY",
                               f"SELECT j, {name}(j, {text}) FROM generate_series(1, 2) j"))
