#!/usr/bin/python3
"""Checks that router/session/retry/declared.c says what a retry or a replay does with all state of a session.

    check_session_state.py ROOT           every field of struct session and every function that needs the session
    check_session_state.py --self-test    plants omissions, and expects them to be found
"""
import pathlib
import re
import sys
import tempfile

HEADER = "router/session/session_internal.h"
DECLARED = "router/session/retry/declared.c"
# The members of these structs are declared one by one. Any other struct in a session has one rule as a whole.
STRUCTS = ["session", "session_identity", "session_inner"]
FIELD_RULES = ["FIXED", "DERIVED", "SCOPED", "UNSEEN", "RESTORED", "COMPARED", "FORBIDS"]
ADVICE = f"""\
A statement may run twice without its client knowing, so {DECLARED} must say what the second run finds.
- For a field, add a line FIELD(struct, name, RULE, "where"). The rules are explained above that list. If a statement can
  change the field and a later one can see that, also copy it in restore_point_set() and restore_point_return().
- For a function, add {{"name", RULE}} to function_rules, in the order of names. enum second_run explains the rules."""


def without_comments(path):
    return re.sub(r"/\*.*?\*/", " ", path.read_text(), flags=re.DOTALL)


def fields_of(header, struct):
    body = re.search(rf"^struct {struct} {{(.*?)^}};", header, re.DOTALL | re.MULTILINE).group(1)
    for declaration in re.sub(r"\[[^]]*]|:\s*\d+", "", body).split(";"):
        pointer = re.search(r"\(\*(\w+)\)", declaration)
        if pointer:
            yield pointer.group(1)
        elif not re.match(rf"\s*struct ({'|'.join(STRUCTS)}) \w+$", declaration):
            yield from re.findall(r"(\w+)\s*(?:,|$)", declaration)


def session_functions(root):
    """The names in the rows of built-in functions that have the flag NS."""
    for path in (root / "sql").rglob("*.[ch]"):
        for name, columns in re.findall(r'\bF\([^,()]+,\s*"([^"]+)",(.*)', without_comments(path)):
            if re.search(r"\bNS\b", columns):
                yield name


def check_fields(root, declared):
    header = without_comments(root / HEADER)
    fields = {(struct, name) for struct in STRUCTS for name in fields_of(header, struct)}
    rows = re.findall(r'^FIELD\((\w+), (\w+), (\w+), "(.*)"\)', declared, re.MULTILINE)
    for struct, name in sorted(fields - {row[:2] for row in rows}):
        yield f"field {name} of struct {struct} is not declared"
    for _, name, rule, where in rows:
        if rule not in FIELD_RULES:
            yield f"field {name}: {rule} is none of {', '.join(FIELD_RULES)}"
        elif rule in ("RESTORED", "COMPARED", "FORBIDS") and not where:
            yield f"field {name}: say which code makes it {rule}"


def check_functions(root, declared):
    functions = set(session_functions(root))
    listed = re.findall(r'{"([^"]+)", [A-Z_]+}', declared)
    for name in sorted(functions - set(listed)):
        yield f"function {name}() is not declared"
    for name in sorted(set(listed) - functions):
        yield f"function {name}() is declared, but no such function needs the session"
    for before, name in zip(listed, listed[1:]):
        if name <= before:
            yield f"function {name}() is out of order"


def check(root):
    declared = without_comments(root / DECLARED)
    return [*check_fields(root, declared), *check_functions(root, declared)]


def self_test():
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        (root / DECLARED).parent.mkdir(parents=True)
        (root / "sql").mkdir()
        (root / HEADER).write_text("struct session_identity {\n    char name[64]; /* int remark; */\n};\n"
                                   "struct session_inner {\n    int depth, added;\n};\n"
                                   "struct session {\n    struct session_inner inner;\n    char *user, *other;\n"
                                   "    void (*on_lost)(int a, int b);\n};\n")
        (root / "sql/rows.h").write_text('F(1, "a", NULL, NS | STRICT) \\\nF(2, "b", NULL, NS) \\\n'
                                         'F(3, "new", NULL, NS) \\\nF(4, "plain", NULL, STRICT)\n')
        (root / DECLARED).write_text('FIELD(session_identity, name, SOMEHOW, "")\nFIELD(session_inner, depth, RESTORED, "")\n'
                                     'FIELD(session, user, FIXED, "")\n{"b", READS}, {"a", ONCE}, {"gone", READS},\n')
        found = check(root)
    assert found == ["field on_lost of struct session is not declared", "field other of struct session is not declared",
                     "field added of struct session_inner is not declared",
                     f"field name: SOMEHOW is none of {', '.join(FIELD_RULES)}", "field depth: say which code makes it RESTORED",
                     "function new() is not declared", "function gone() is declared, but no such function needs the session",
                     "function a() is out of order"], found


def main():
    if sys.argv[1:] == ["--self-test"]:
        return self_test()
    if len(sys.argv) != 2:
        return __doc__
    found = check(pathlib.Path(sys.argv[1]))
    print(*found, f"{len(found)} findings", sep="\n")
    if found:
        print(ADVICE)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
