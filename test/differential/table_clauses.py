"""Random statements with the table clauses of PostgreSQL 18, spelled so as to mislead a filter of tokens. inheritance.py plays them.

A statement is first written as words with spaces between them, in which <x> stands for a name. spell() then picks the names'
quoting, the case of the keywords and what separates them, and sometimes puts a clause where it does not belong."""
import random
import re
from collections.abc import Iterator

# Objects whose names are the new keywords.
SETUP = """CREATE DOMAIN enforced AS int; CREATE DOMAIN virtual AS int; CREATE COLLATION IF NOT EXISTS public.enforced FROM "C";
    CREATE FUNCTION enforced() RETURNS int IMMUTABLE LANGUAGE sql RETURN 1;
    CREATE TABLE period (enforced int PRIMARY KEY, period int UNIQUE); INSERT INTO period VALUES (1, 1), (2, 2), (3, 3);
    CREATE TABLE spans (id int, period int4range, PRIMARY KEY (id, period WITHOUT OVERLAPS))"""
BARE = ("virtual", "enforced", "period", "valid", "without", "no", "inherit", "generated", "always", "stored", "exclude", "key", "if",
        "add", "alter", "json", "nulls", "between", "plain")
QUOTED = ("not", "null", "overlaps", "check", "constraint", "NOT ENFORCED", "Virtual", 'a,")b', "it's;", "é")
STRAY = ("NOT ENFORCED", "NOT ENFORCED", "ENFORCED", "ENFORCED", "VIRTUAL", "NO INHERIT", "INHERIT", "NOT VALID", "WITHOUT OVERLAPS",
         "PERIOD", "NOT NULL", "NOT", "STORED", "CONSTRAINT <n1>", "DEFERRABLE", ",")
GAPS = ("\n", "\t", " /* NOT ENFORCED, ) */ ", "/**/", " -- ; VIRTUAL '\n", "/* /* ( */ NOT NULL a */")
BOUNDS = {"t1": "FOR VALUES FROM ( 0 ) TO ( 10 )", "t2": "DEFAULT", "t3": "FOR VALUES FROM ( 0 ) TO ( 5 )"}
PARENTS = {"t1": "t0", "t2": "t0", "t3": "t1"}


class Clauses:
    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.shape = self.pick("partitions", "partitions", "heirs", "heirs", "apart")
        self.has_identity = self.rng.random() < 0.4
        self.names = {"t0": "t0", "t1": "t1", "t2": "t2", "t3": "t3"}
        for roles in ("k", "a", "b", "c", "i", "r", "s", "v"), ("n1", "n2", "n3", "c1", "c2", "f1", "f2", "u1"):
            self.names |= zip(roles, self.rng.sample(BARE[:3] + tuple(self.rng.sample(BARE[3:] + QUOTED, 7)), len(roles)))
        self.names[self.pick("t0", "t1", "t2")] = self.pick("if", "generated", "not", "only one")

    def pick(self, *choices: str) -> str:
        return self.rng.choice(choices)

    def maybe(self, text: str, chance: float = 0.3) -> str:
        return text if self.rng.random() < chance else ""

    def some(self, *choices: str, chance: float = 0.3) -> str:
        """Any of them, in any order."""
        return " ".join(self.maybe(each, chance) for each in self.rng.sample(choices, len(choices)))

    def named(self, *roles: str) -> str:
        return self.maybe(f"CONSTRAINT <{self.pick(*roles)}>", 0.45)

    def enforcement(self) -> str:
        return self.pick("NOT ENFORCED", "NOT ENFORCED", "ENFORCED", "")

    def timing(self) -> str:
        return self.pick("DEFERRABLE", "NOT DEFERRABLE", "INITIALLY DEFERRED", "INITIALLY IMMEDIATE", "DEFERRABLE INITIALLY DEFERRED")

    def no_inherit(self) -> str:
        return self.maybe("NO INHERIT", 0.03 if self.shape == "partitions" else 0.2)

    def check(self, column: str) -> str:
        test = self.pick(f"<{column}> > 0", f"<{column}> IS NOT NULL", f"NOT <{column}> = 7", f"<{column}> < enforced ( ) + 5")
        return f"{self.named('c1', 'c2')} CHECK ( {test} )"

    def references(self) -> str:
        action = self.pick("SET NULL", "SET DEFAULT", "NO ACTION", "CASCADE")
        return (f"REFERENCES {self.maybe('tree .')} period {self.pick('', '( enforced )', '( period )')} {self.maybe('MATCH FULL', 0.1)} "
                + self.maybe(f"ON {self.pick('DELETE', 'UPDATE')} {action}"))

    def default(self) -> str:
        return "DEFAULT " + self.pick("1", "NULL", "enforced ( )", "tree . enforced ( )", "2 :: enforced", "enforced '3'",
                                      "CASE WHEN 1 IS NOT NULL AND NOT false THEN 1 ELSE NULL END")

    def generation(self) -> str:
        expression = self.pick("<a> + 1", "<a> * <k>", "coalesce ( <a> , <b> )", "7")
        return f"{self.maybe('CONSTRAINT <u1>', 0.1)} GENERATED ALWAYS AS ( {expression} ) {self.pick('', 'VIRTUAL', 'VIRTUAL', 'STORED')}"

    def identity(self) -> str:
        return f"GENERATED {self.pick('ALWAYS', 'BY DEFAULT')} AS IDENTITY {self.maybe('( START 5 )')}"

    def options(self, column: str, *more: str, chance: float = 0.2) -> str:
        return self.some(f"{self.named('n1', 'n2', 'n3')} NOT NULL {self.no_inherit()}",
                         f"{self.check(column)} {self.no_inherit()} {self.enforcement()}",
                         f"{self.named('f1', 'f2')} {self.references()} {self.some(self.enforcement(), self.timing(), chance=0.6)}",
                         *more, chance=chance)

    def constraint(self) -> str:
        column = self.pick(*"aabbkcv")
        kind = self.rng.choices(("null", "check", "foreign", "key", "period"), (8, 5, 5, 3, 0.3))[0]
        if kind == "null":
            return f"{self.named('n1', 'n2', 'n3')} NOT NULL <{column}> {self.some('NOT VALID', self.no_inherit(), chance=0.5)}"
        if kind == "check":
            return f"{self.check(column)} {self.some(self.enforcement(), self.no_inherit(), self.maybe('NOT VALID'), chance=0.8)}"
        if kind == "foreign":
            return (f"{self.named('f1', 'f2')} FOREIGN KEY ( <{column}> ) {self.references()} "
                    + self.some(self.enforcement(), self.timing(), self.maybe("NOT VALID"), chance=0.7))
        if kind == "period":
            return "FOREIGN KEY ( <a> , PERIOD <r> ) REFERENCES spans " + self.maybe("( id , PERIOD period )")
        columns = self.pick("<k> , <r> WITHOUT OVERLAPS", "<k> , <a> , <r> WITHOUT OVERLAPS", "<k> , <r>", "<k> , <a>")
        key, timing = self.pick("PRIMARY KEY", "UNIQUE"), self.maybe(self.timing(), 0.2)
        if self.shape == "partitions":  # PostgreSQL's parents adopt a key of another kind or timing, where sherd adds one.
            key, timing = "UNIQUE" if "<a>" in columns else "PRIMARY KEY", ""
        return (f"{self.named('u1')} {key} ( {self.maybe('<r> WITHOUT OVERLAPS', 0.1) or columns} ) "
                f"{self.maybe('INCLUDE ( <b> )', 0.15)} {timing}")

    def create(self, table: str, is_plain: bool = False) -> str:
        """A plain table is one that both servers accept, for the case that they have refused the first try."""
        chance = 0 if is_plain else 0.2
        head = f"CREATE {self.maybe('UNLOGGED', chance / 8)} TABLE {self.maybe('IF NOT EXISTS', 1 if is_plain else 0.2)} <{table}>"
        divided = "PARTITION BY RANGE ( <k> )" * (self.shape == "partitions" and table in ("t0", "t1"))
        own = [self.constraint() for _ in range(3) if self.rng.random() < chance]
        if table == "t0" or self.shape == "apart":
            text = self.some("COLLATE enforced", "CHECK ( true ) " + self.enforcement(), "DEFAULT 'NOT_ENFORCED,)'", chance=chance)
            own += ["<k> int", f"<a> int {self.options('a', self.default(), chance=chance)}", "<r> int4range", f"<s> text {text}",
                    f"<b> {self.maybe(self.pick('enforced', 'tree . virtual'), chance / 2) or 'int'} {self.options('b', chance=chance)}",
                    f"<v> int {self.generation()} {self.options('v', chance=chance / 3)}",
                    f"<i> int {self.identity() if self.has_identity else 'NOT NULL DEFAULT 0' if self.shape == 'heirs' else ''}"]
            self.rng.shuffle(own)
            return f"{head} ( {' , '.join(own)} ) {divided}"
        if self.rng.random() < chance:
            including = self.pick("ALL", "GENERATED", "GENERATED INCLUDING CONSTRAINTS", "ALL EXCLUDING IDENTITY")
            own.insert(0, f"LIKE <{self.pick(PARENTS[table], 't1')}> INCLUDING {including}")
            return f"{head} ( {' , '.join(own)} ) {divided}"
        if self.rng.random() < chance:
            column = self.pick(*"abi")
            kind = self.maybe("WITH OPTIONS") if self.shape == "partitions" else "int"
            own.append(f"<{column}> {kind} {self.options(column, self.default(), chance=0.4)}")
        if self.shape == "partitions":
            listed = f"( {' , '.join(own)} )" if own else ""
            return f"{head} PARTITION OF <{PARENTS[table]}> {listed} {BOUNDS[table]} {divided}"
        return f"{head} ( {' , '.join(own)} ) INHERITS ( <{PARENTS[table]}> )"

    def command(self) -> str:
        null, foreign = self.pick("<n1>", "<n1>", "<n2>", "<n3>"), self.pick("<f1>", "<f1>", "<f2>")
        any_name, column = self.pick(null, foreign, "<c1>", "<c2>", "<u1>"), self.pick(*"abiv")
        value = self.pick("", self.default(), self.generation(), self.generation())
        added = self.options("c", value, chance=0.5)
        if self.shape == "heirs":  # PostgreSQL's children would refuse NULL although they have no constraint.
            added = added.replace("NOT NULL NO INHERIT", "NOT NULL")
        identity = self.pick(f"ADD {self.identity()}", "SET GENERATED ALWAYS", "SET GENERATED BY DEFAULT", "DROP IDENTITY IF EXISTS")
        weights = {
            f"ADD {self.constraint()}": 12,
            f"ADD {self.maybe('COLUMN')} {self.maybe('IF NOT EXISTS')} <c> int {added}": 3,
            # With ENFORCED and a new timing, PostgreSQL takes a key that is NOT VALID for valid without reading a row.
            f"ALTER CONSTRAINT {foreign} {self.some('NOT ENFORCED', self.timing(), chance=0.6)}": 3,
            f"ALTER CONSTRAINT {foreign} ENFORCED": 2,
            f"ALTER CONSTRAINT {null} {self.maybe('NO', 0.5)} INHERIT": 2,
            f"ALTER CONSTRAINT {any_name} {self.some('NOT ENFORCED', self.timing(), 'NO INHERIT')}": 1,
            f"VALIDATE CONSTRAINT {any_name}": 1,
            f"DROP CONSTRAINT {self.maybe('IF EXISTS')} {any_name}": 3,
            f"ALTER <{column}> {self.pick('SET NOT NULL', 'DROP NOT NULL', 'SET DEFAULT 2', 'DROP DEFAULT')}": 2,
            f"ALTER <i> {identity}": 2,
            "DROP IF EXISTS <c>": 2}
        return self.rng.choices(list(weights), list(weights.values()))[0]

    def write(self, table: str) -> str:
        value, low = self.pick("NULL", *"1112237"), self.rng.randrange(20)
        given, overriding = self.pick("DEFAULT", "DEFAULT", "99"), self.maybe(f"OVERRIDING {self.pick('SYSTEM', 'USER')} VALUE")
        return self.pick(
            *[f"INSERT INTO <{table}> ( <k> , <a> , <b> , <r> , <i> ) {overriding} VALUES ( {12 if table == 't2' else self.pick(*'123')} , "
              f"{value} , {self.pick('NULL', *'1230')} , '[{low},{low + 3})' , {given} )"] * 4,
            f"UPDATE <{table}> SET <i> = {given} "
            f"WHERE <r> = ( SELECT <r> FROM <{table}> GROUP BY 1 HAVING count ( * ) = 1 ORDER BY 1 LIMIT 1 )")

    def link(self, child: str) -> str:
        if self.shape == "partitions":
            change = self.pick(f"ATTACH PARTITION <{child}> {BOUNDS[child]}", f"DETACH PARTITION <{child}>")
            return f"ALTER TABLE <{PARENTS[child]}> {change}"
        return f"ALTER TABLE <{child}> {self.maybe('NO', 0.4)} INHERIT <{PARENTS[child]}>"

    def name(self, role: str) -> str:
        name, x = self.names[role], self.rng.random()
        if x < 0.7 and (name in BARE or re.fullmatch(r"t\d", name)):
            return self.pick(name, name.upper())
        quoted = name.replace('"', '""')
        return f'"{quoted}"' if x < 0.9 else self.pick(f'U&"{quoted}"', f'''U&"!{ord(name[0]):04x}{quoted[1:]}" UESCAPE '!\'''')

    def spell(self, statement: str, may_stray: bool = False) -> str:
        words = statement.split()
        if may_stray and self.rng.random() < 0.2:
            words.insert(self.rng.randint(max(3, len(words) - self.rng.choice((4, 12, 999))), len(words)), self.pick(*STRAY))
        text = ""
        for word in " ".join(words).split():
            if re.fullmatch(r"<\w+>", word):
                word = self.name(word[1:-1])
            elif word.isalpha() and self.rng.random() < 0.2:
                word = word.swapcase()
            text += word + (self.maybe(self.pick(*GAPS), 0.08) or " ")
        return text

    def wrap(self, sql: str) -> str:
        other = self.spell("CREATE TABLE aside ( <a> int CHECK ( <a> > 0 ) NOT ENFORCED , NOT NULL <a> NO INHERIT ) ; DROP TABLE aside")
        return self.pick(*[sql] * 6, f"DO $$BEGIN {sql}; END$$", f"DO $$BEGIN EXECUTE $x${sql}$x$; END$$", f"{other}; {sql}",
                         f"SELECT 'é;' AS table, 1 enforced; {sql};; {other}", f"DO $$BEGIN IF true THEN {other}; {sql}; END IF; END$$")

    def script(self, steps: int) -> Iterator[str]:
        for table in "t0", "t1", "t2", "t3":
            yield from (self.wrap(self.spell(self.create(table), may_stray=True)), self.spell(self.create(table, is_plain=True)))
        for first in f"<f1> FOREIGN KEY ( <b> ) {self.references()} {self.timing()}", "<n1> NOT NULL <k>":
            yield self.spell(f"ALTER TABLE <t0> ADD CONSTRAINT {first}")
        for _ in range(steps):
            x, table = self.rng.random(), self.pick("t0", "t0", "t0", "t1", "t2", "t3")
            if x < 0.15:
                yield self.spell(self.write(self.pick("t0", "t1", "t2", "t3")))
            elif x < 0.22:
                yield self.spell(self.link(self.pick(*PARENTS)))
            elif x < 0.37:
                table = self.pick("t2", "t3")
                yield self.wrap(self.spell(f"DROP TABLE IF EXISTS <{table}> CASCADE ;") + self.spell(self.create(table), may_stray=True))
            else:
                target = self.pick(*[f"<{table}>"] * 8, f"tree . <{table}> *", f"IF EXISTS <{table}>", f"ONLY <{table}>",
                                   f"ONLY ( <{table}> )")
                commands = self.command() + self.maybe(" , " + self.command(), 0.2)
                yield self.wrap(self.spell(f"ALTER TABLE {target} {commands}", may_stray=True))
