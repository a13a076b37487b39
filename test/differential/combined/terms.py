"""Values, expressions and conditions. The domains are small, so that rows collide, and only those of GUARDED can fail."""
from model import Term

ASCII_WORDS = ["a", "A", "b", "B", "ab", "Ab", "aB", "c d", "C D", "e1", "E1", "zz", "Zz", "x.y", "q", "Q"]
WORDS = ["a", "A", "b", "é", "É", "Ștefan", "ștefan", "trương", "TRƯƠNG", "жук", "Жук", "ωμ", "ΩΜ", "ԑ", "Ԑ", "ⴀ", "Ⴀ", "a中b", "x.y", "e1"]
TIMES = [f"2020-01-0{day} {hour}:00:00" for day in (1, 2, 3) for hour in ("01", "12", "23")]
NETS = ["10.1.0.0/16", "10.2.0.0/16", "10.1.2.0/24", "11.0.0.0/8", "11.0.0.1/32", "192.168.0.0/24"]

# By the kind of the column: (the kind of the result, the expression).
EXPRESSIONS = {
    "int": [("int", "{0} + 1"), ("int", "{0} * 2"), ("int", "{0} % 7"), ("int", "{0} / 2"), ("int", "abs({0} - 5)"),
            ("int", "coalesce({0}, 0)"), ("int", "nullif({0}, 3)"), ("text", "{0}::text")],
    "text": [("text", "lower({0})"), ("text", "lower({0})"), ("text", "upper({0})"), ("int", "length({0})"), ("text", "{0} || '!'"),
             ("text", "left({0}, 2)"), ("text", "{0}::pg_catalog.bpchar::text")],
    "bool": [("int", "{0}::int")],
    "time": [("time", "{0}::date"), ("time", "date_trunc('day', {0})")],
    "net": [("text", "abbrev({0})"), ("int", "masklen({0})")],
}
CONDITIONS = {
    "int": ["{0} % 2 = 0", "{0} % 3 <> 1", "{0} > 3", "{0} < 9", "{0} / 2 <> 2", "{0} IS NOT NULL", "{0} NOT IN (2, 5)"],
    "text": ["{0} < 'b'", "{0} >= 'B'", "length({0}) > 1", "{0} = lower({0})", "{0} IS NOT NULL", "{0} NOT LIKE 'a%'"],
    "bool": ["{0}", "NOT {0}", "{0} IS NOT FALSE"],
    "time": ["{0} < '2020-01-02 20:00'", "{0}::date <> '2020-01-02'"],
    "net": ["length(abbrev({0})) < 9", "{0} <<= '10.0.0.0/8'"],
}
TEXT_EXPRESSIONS = [("text", "initcap({0})"), ("text", r"regexp_replace({0}, '[\x4e00-\x9fff]|\d', '', 'g')")]
TEXT_CONDITIONS = ["{0} ILIKE '%ș%'", "{0} NOT ILIKE 'trư%'", "{0} ~* '^[șжԑa]'", r"{0} !~ '[\u0400-\u04FF]'", "{0} ~ '^[[:lower:]]'"]
# (an expression, a condition): the expression fails for some rows, but for none that meets the condition.
GUARDED = {
    "int": [("100 / ({0} - 3)", "{0} <> 3"), ("60 / ({0} % 2)", "{0} % 2 = 1"), ("sqrt({0} - 4)", "{0} > 3")],
    "text": [("substr({0}, 2)::int", "{0} IN ('e1', 'E1')"), ("12 / (length({0}) - 1)", "length({0}) > 1")],
}
# Few rows fail these.
CHECKS = {
    "int": ["{0} <> 13", "{0} >= 0", "{0} / 2 <> 7", "{0} NOT BETWEEN 28 AND 99"],
    "text": ["length({0}) < 8", "lower({0}) <> 'q'", "{0} NOT BETWEEN 'Y' AND '['"],
    "bool": ["{0} IS NOT NULL"],
    "time": ["{0}::date > '2019-12-31'"],
    "net": ["length(abbrev({0})) < 13", "abbrev({0}) NOT LIKE '%.0/16'"],
}

ATOMS = ["a", "b", "e", "ș", "Ж", "ư", ".", r"\w", r"\d", r"\s", r"\W", r"\.", "[a-z]", "[^a ]", "[[:alpha:]]", "[[:upper:]]", r"[\w.-]",
         r"[\u0400-\u04FF]", r"[\x4e00-\x9fff]", r"\u0219", "[ș-ț]"]


def literal(kind, text):
    if text is None:
        return "NULL"
    return text if kind == "int" else {"t": "true", "f": "false"}[text] if kind == "bool" else f"'{text}'"


class Chooser:
    """The source of all choices of a case. features: the names of those that the case uses."""

    def __init__(self, rng, features):
        self.rng, self.features = rng, features
        self.functions = []  # (name, kind of the result) of the case's immutable functions, which take a number and a text
        self.domains = {"int": [str(n) for n in range(1, 17)], "text": WORDS if "text" in features else ASCII_WORDS, "bool": ["t", "f"],
                        "time": TIMES, "net": NETS}
        self.collation = ""  # the clause that some text columns have
        if "collations" in features:
            self.collation = f' COLLATE "{self.pick("tr-x-icu", "tr-x-icu", "en-x-icu", "C")}"'
            self.domains["text"] = [*self.domains["text"], "I", "i", "Ii"]

    def pick(self, *choices):
        return self.rng.choice(choices)

    def chance(self, probability, feature=None):
        return (feature is None or feature in self.features) and self.rng.random() < probability

    def some(self, choices, least, most):
        return self.rng.sample(choices, min(len(choices), self.rng.randint(least, most)))

    def weighted(self, *choices):
        """One of (weight, the feature it needs or None, value)."""
        possible = [c for c in choices if c[1] is None or c[1] in self.features]
        return self.rng.choices([c[2] for c in possible], [c[0] for c in possible])[0]

    def value(self, kind):
        return self.rng.choice(self.domains[kind])

    def call(self, column, *kinds):
        """Now and then, a call of one of the case's functions that has a result of these kinds."""
        functions = [f for f in self.functions if f[1] in kinds]
        if not functions or column.kind not in ("int", "text") or not self.chance(0.4):
            return None
        name, kind = self.pick(*functions)
        return Term(kind, name + ("({0}::int)" if column.kind == "int" else self.pick("(3, {0})", "(3, {0})", '(3, "S" => {0})')), column)

    def expression(self, column):
        if call := self.call(column, "int", "text"):
            return call
        is_special = column.kind == "text" and self.chance(0.2, "text")
        return Term(*self.pick(*(TEXT_EXPRESSIONS if is_special else EXPRESSIONS[column.kind])), column)

    def condition(self, column):
        if call := self.call(column, "bool"):
            return call
        is_special = column.kind == "text" and self.chance(0.4, "text")
        template = self.pick(*(TEXT_CONDITIONS if is_special else CONDITIONS[column.kind]))
        # A column may have or get the collation "C", under which only sherd's regular expressions know all letters.
        if '"C"' in self.collation or "types" in self.features:
            template = template.replace("{0} ~", '{0} COLLATE "default" ~')
        return Term("bool", template, column)

    def check(self, column):
        if call := self.call(column, "int"):
            return Term("bool", f"{call.template} <> 13", column)
        return Term("bool", self.pick(*CHECKS[column.kind]), column)

    def pattern(self, depth=2):
        """A regular expression with greedy quantifiers, whose whole match is therefore the leftmost longest one."""
        pieces = []
        for _ in range(self.pick(1, 2, 2, 3)):
            if depth > 0 and self.chance(0.3):
                atom = "(?:" + "|".join(self.pattern(depth - 1) for _ in range(self.pick(1, 1, 2))) + ")"
            else:
                atom = self.pick(*ATOMS)
            pieces.append(atom + self.pick("", "", "*", "+", "+", "?", "{1,2}"))
        return "".join(pieces)
