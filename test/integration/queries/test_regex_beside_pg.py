#!/usr/bin/python3
"""Regular expressions, LIKE and case conversion give PostgreSQL's answers: for seeded random patterns, and for every letter.

    test_regex_beside_pg.py [--patterns N] [--seed N] [--servers SHERD_PORT,POSTGRES_PORT]

Needs root: PostgreSQL runs as user postgres.
"""
import argparse
import random
import sys
import unicodedata

from cluster import Cluster
from postgres import Postgres, report_difference
from wire import Wire, fields, row

r = random.Random()
ALPHABETS = ("ab", "ab", "abc", "aAb \n", "ab1_ -.", "așȘ中 ж")
SETS = (".", ".", "[ab]", "[^a]", "[a-c]", "[^b-c]", r"\w", r"\W", r"\s", r"\S", r"\d", r"\D", "[[:alpha:]]", "[^[:space:]]", "[[:upper:]]",
        r"[\w-]", r"[^\W_]", r"[\u0400-\u04FF]", r"[\x4e00-\x9fff]", "[ș-ț]", r"\n", r"[\n-\r]", r"\141", "[[.hyphen.]a]", "[[=a=]]", r"\.")
CONSTRAINTS = ("^", "$", r"\A", r"\Z", r"\m", r"\M", r"\y", r"\Y", "[[:<:]]", "[[:>:]]")
QUANTIFIERS = ("*", "*", "+", "+", "?", "?", "{2}", "{0,2}", "{1,3}", "{2,}", "{1,1}", "{0}", "{1}", "{2,3}", "{0,3}")
# Pieces that are put together without regard to any grammar.
FRAGMENTS = (*"aab()()[]{}|*+?^$.-,12 #\n\\", "(?:", "(?=", "(?<!", "(?#", "(?i)", "(?x)", "(?b)", "(?e)", "(?q)", "***=", "***:",
             r"\(", r"\)", r"\{", r"\}", r"\1", r"\<", r"\>", "[:alpha:]", "[.", ".]", "[^", "{1,2}", r"\x61", r"\u0062", r"\cA",
             r"\w", r"\0", r"\B", r"\é")
CLASSES = ("alnum", "alpha", "blank", "cntrl", "digit", "graph", "lower", "print", "punct", "space", "upper", "word", "xdigit")


def literal(text):
    return "'" + text.replace("'", "''") + "'"


class Pattern:
    """A valid advanced regular expression."""

    def __init__(self, alphabet):
        self.alphabet = alphabet
        self.groups = 0
        self.closed = []
        self.has_references = r.random() < 0.3
        self.text = self.choice(r.randint(1, 3), False)
        if self.has_references:  # PostgreSQL can then miss an empty match at the end of the text, which sherd finds
            self.text = rf"(?!\Z)(?:{self.text})"

    def choice(self, depth, in_look):
        return "|".join(self.branch(depth, in_look) for _ in range(r.choice((1, 1, 1, 2, 2, 3))))

    def branch(self, depth, in_look):
        return "".join(self.piece(depth, in_look) for _ in range(r.choice((0, 1, 1, 1, 2, 2, 2, 3, 3, 4))))

    def piece(self, depth, in_look):
        if r.random() < 0.06:
            return r.choice(CONSTRAINTS)
        if depth > 0 and r.random() < 0.06:
            return r.choice(("(?=", "(?!", "(?<=", "(?<!")) + self.choice(depth - 1, True) + ")"
        atom = self.atom(depth, in_look)
        return atom + r.choice(QUANTIFIERS) + r.choice(("", "", "?")) if r.random() < 0.55 else atom

    def atom(self, depth, in_look):
        kind = r.random()
        if self.has_references and self.closed and not in_look and r.random() < 0.25:
            reference = f"\\{r.choice(self.closed)}"
            return reference if "1" not in self.alphabet else f"(?:{reference})"
        if depth > 0 and kind < 0.35:
            self.groups += not in_look
            number = self.groups
            inner = self.choice(depth - 1, in_look)
            if not in_look and number < 10:
                self.closed.append(number)
            return f"({inner})"
        if depth > 0 and kind < 0.45:
            return f"(?:{self.choice(depth - 1, in_look)})"
        return r.choice(SETS) if kind > 0.8 else r.choice(self.alphabet)


def texts(alphabet, count=8):
    some = ("".join(r.choices(alphabet, k=r.randint(0, 9))) for _ in range(count))
    return f"unnest(ARRAY[{', '.join(map(literal, some))}]) s"


def valid_pattern():
    alphabet = r.choice(ALPHABETS)
    p, flags = literal(Pattern(alphabet).text), r.choice(("", "", "", "i", "n", "p", "w"))
    return (f"SELECT s, regexp_like(s, {p}, '{flags}'), regexp_match(s, {p}, '{flags}'), "
            f"regexp_replace(s, {p}, '<\\&|\\1|\\2>', 'g{flags}'), regexp_split_to_array(s, {p}, '{flags}'), "
            f"regexp_instr(s, {p}, 2, 1, 1, '{flags}', 1), regexp_count(s, {p}) FROM {texts(alphabet)}")


def arbitrary_pattern():
    p = literal("".join(r.choices(FRAGMENTS, k=r.randint(1, 6))))
    return f"SELECT s, regexp_replace(s, {p}, '<\\&|\\1>', 'g{r.choice(('', '', 'x', 'b', 'i'))}') FROM {texts('aab(){}*+?|^$ 1,-')}"


def similar_pattern():
    pieces = ("a", "b", "%", "%", "_", "a*", "b+", "(a|ab)", "(b|)?", "[ab]", "[^a]", "[[:alpha:]_]", "[]%]", "a{1,2}", ".", "#%")
    parts = ["".join(r.choices(pieces, k=r.randint(0, 2))) for _ in range(3)]
    whole, quoted = literal("".join(parts)), literal('#"'.join(parts))
    return f"SELECT s, s SIMILAR TO {whole} ESCAPE '#', substring(s SIMILAR {quoted} ESCAPE '#') FROM {texts('aaabb%._]')}"


def like_pattern():
    p = literal("".join(r.choices(("a", "ș", "Ș", "%", "%", "_", r"\%", r"\\"), k=r.randint(0, 5))))
    regex = Pattern("ab").text.replace("\\", "\\\\")
    path = literal(f'$ like_regex "{regex}" flag "{r.choice(("", "i", "s", "m"))}"')
    return f"SELECT s, s LIKE {p}, s ILIKE {p}, to_jsonb(s) @@ {path} FROM " + texts("aaAbșȘ%\\")


def letters():
    """Every character of the Basic Multilingual Plane and the cased ones beyond, where PostgreSQL's C library has the same Unicode data."""
    changed_in_15 = {0xc04, 0xf82, 0xf83, 0x10fc, 0xa7f2, 0xa7f3, 0xa7f4, 0xab69}
    codes = [c for c in range(1, 0x1e950) if unicodedata.category(chr(c)) not in ("Cn", "Cs") and c not in changed_in_15
             and (chr(c).swapcase() != chr(c) or c < 0x3400 or (c < 0x10000 and c % 16 == 0))]
    for at in range(0, len(codes), 2000):
        s = literal("".join(map(chr, codes[at:at + 2000])))
        classes = ", ".join(f"regexp_replace(s, '[^[:{name}:]]', '', 'g')" for name in CLASSES)
        yield f"SELECT lower(s), upper(s), initcap(s), s ILIKE upper(s), {classes} FROM (SELECT {s}::text) t (s)"


def answer(wire, sql):
    got = wire.query(sql)
    errors = [fields(body) for kind, body in got if kind == b"E"]
    return f"{errors[0]['C']} {errors[0]['M']}" if errors else [row(body) for kind, body in got if kind == b"D"]


def differences(ours, theirs):
    if isinstance(ours, str) or isinstance(theirs, str):
        return f"  sherd      {ours}\n  PostgreSQL {theirs}"
    pairs = [(x, y) for x, y in zip(ours, theirs) if x != y]
    if pairs and len(pairs[0][0][0]) > 100:
        return "\n".join(f"  column {i}: {sorted(f'{ord(c):x}' for c in set(x) ^ set(y))}"
                         for i, (x, y) in enumerate(zip(*pairs[0])) if x != y)
    return "\n".join(f"  sherd      {x}\n  PostgreSQL {y}" for x, y in pairs[:2])


def compare(sherd_port, postgres_port, args):
    r.seed(args.seed)
    sherd, postgres = Wire(sherd_port, timeout=120), Wire(postgres_port, timeout=120)
    postgres.rows("SET statement_timeout = '2s'")
    makers = (valid_pattern,) * 6 + (arbitrary_pattern,) * 3 + (similar_pattern, like_pattern)
    statements = [(make, make()) for make in r.choices(makers, k=args.patterns)]
    if unicodedata.unidata_version == "14.0.0":  # Debian 12, whose C library has this version too
        statements += [(letters, sql) for sql in letters()]
    wrong = compared = 0
    for make, sql in statements:
        theirs = answer(postgres, sql)
        if isinstance(theirs, str) and (theirs.startswith("57014") or "too complex" in theirs):
            continue
        ours = answer(sherd, sql)
        compared += 1
        if ours != theirs:
            wrong += report_difference(f"{sql[:600]}\n{differences(ours, theirs)}", ours)
    print(f"seed {args.seed}: {wrong} of {compared} statements differ")
    assert compared > 0.9 * len(statements)
    return 1 if wrong else 0


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--servers")
    parser.add_argument("--patterns", type=int, default=400)
    parser.add_argument("--seed", type=int, default=1)
    given = parser.parse_args()
    if given.servers:
        sys.exit(compare(*map(int, given.servers.split(",")), given))
    with Cluster(1) as c, Postgres() as pg:
        sys.exit(compare(c.port, pg.port, given))
