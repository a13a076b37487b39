#!/usr/bin/python3
"""Checks that all state of a session and of a transaction is declared: what a retry, forwarding and a move do with it.

    check_session_state.py ROOT           every field, and every function that needs the session
    check_session_state.py --self-test    plants omissions, and expects them to be found
"""
import pathlib
import re
import sys
import tempfile

HEADERS = ["router/session/session_internal.h", "router/session/services.h", "router/session/identity.h",
           "router/txn/txn_internal.h", "router/txn/txn_uses.h", "router/include/router/txn.h"]
TABLE = "router/declared_state.h"
DECLARED = "router/session/retry/declared.c"
# The members of these structs are declared one by one, as "inner.depth". Any other struct has one row as a whole.
OPENED = ["session_identity", "session_inner", "txn_options"]
RETRY = ["FIXED", "DERIVED", "SCOPED", "UNSEEN", "RESTORED", "COMPARED", "FORBIDS"]
# For each struct, the words of the columns for retry, forwarding and moving.
WORDS = {
    "session": (RETRY, ["OWN", "HOME", "GIVEN", "CARRIED", "TIED"], ["ALONG", "ANEW", "TIED"]),
    "txn": (RETRY + ["KEPT"], ["OWN", "CARRIED", "LISTED", "TIED"], ["NEVER"]),
    "participant": (RETRY + ["KEPT"], ["OWN", "CARRIED"], ["NEVER"]),
    "table_use": (RETRY + ["KEPT"], ["OWN", "CARRIED"], ["NEVER"]),
}
WORD = r"(\w+)(?:\(.*?\))?"
ROW = rf'X\(([\w.]+), (\w+),\s+{WORD},\s+{WORD},\s+"([^"]*)"\)'
ADVICE = f"""\
A statement may run twice, on another node or on another loop without its client knowing.
- For a field, add a row to {TABLE}, whose head explains the columns. If a statement can change a field of the
  session and a later one can see that, also copy it in restore_point_set() and restore_point_return().
  A failover of libsherd fails while such a field is not zero, unless SESSION_FAILOVER names it.
- For a function, add {{"name", RULE}} to function_rules in {DECLARED}, in the order of names.
  enum second_run explains the rules."""


def without_comments(path):
    return re.sub(r"/\*.*?\*/", " ", path.read_text(), flags=re.DOTALL)


def body_of(headers, struct):
    return re.search(rf"^struct {struct} {{(.*?)^}};", headers, re.DOTALL | re.MULTILINE).group(1)


def fields_of(headers, body, rows, prefix=""):
    """Yields each field, and whether it is a number. A struct without a name may have one row, or one for each member."""
    for members, name in re.findall(r"struct {(.*?)} (\w+);", body, re.DOTALL):
        yield from [(name, False)] if name in rows else fields_of(headers, members, rows, f"{name}.")
    for declaration in re.sub(r"struct {.*?} \w+;|:\s*\d+", "", body, flags=re.DOTALL).split(";"):
        pointer = re.search(r"\(\*(\w+)\)", declaration)
        opened = re.match(rf"\s*struct ({'|'.join(OPENED)}) (\w+)$", declaration)
        if pointer:
            yield prefix + pointer.group(1), False
        elif opened:
            yield from fields_of(headers, body_of(headers, opened.group(1)), rows, f"{opened.group(2)}.")
        else:
            is_number = not re.search(r"[*[]|\b(struct|union|float|double)\b", declaration)
            yield from ((prefix + name, is_number) for name in re.findall(r"(\w+)\s*(?:,|$)", re.sub(r"\[[^]]*]", "", declaration)))


def session_functions(root):
    """The names in the rows of built-in functions that have the flag NS."""
    for path in (root / "sql").rglob("*.[ch]"):
        for name, columns in re.findall(r'\b(?:F\(|SUPPORT_ROW\(F,)[^,()]+,\s*"([^"]+)",(.*)', without_comments(path)):
            if re.search(r"\bNS\b", columns):
                yield name


def check_fields(headers, table, struct):
    text = re.search(rf"#define {struct.upper()}_FIELDS\(X\)(.*)", table).group(1)
    listed = [row for piece in re.split(r"(?=\bX\()", text) for row in re.findall(ROW, piece)]
    rows = {name: columns for name, *columns in listed}
    fields = dict(fields_of(headers, body_of(headers, struct), rows))
    for name in sorted(fields.keys() - rows.keys()):
        yield f"field {name} of struct {struct} is not declared"
    for name in sorted(rows.keys() - fields.keys()):
        yield f"field {name} is declared, but struct {struct} has none"
    if len(rows) < len(listed):
        yield f"a field of struct {struct} is declared twice"
    for name, (retry, forwarding, moving, note) in rows.items():
        for word, allowed in zip((retry, forwarding, moving), WORDS[struct]):
            if word not in allowed:
                yield f"field {name}: {word} is none of {', '.join(allowed)}"
        if retry in ("RESTORED", "COMPARED", "FORBIDS") and not note:
            yield f"field {name}: say which code makes it {retry}"
        if forwarding == "CARRIED" and struct != "session" and not fields.get(name, True):
            yield f"field {name}: only a number can be CARRIED"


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
    headers = "".join(without_comments(root / name) for name in HEADERS)
    table = without_comments(root / TABLE).replace("\\\n", " ")
    return [*(finding for struct in WORDS for finding in check_fields(headers, table, struct)),
            *check_functions(root, without_comments(root / DECLARED))]


PLANTED = {
    **dict.fromkeys(HEADERS, ""),
    HEADERS[0]: "struct session_identity {\n    char name[64]; /* int remark; */\n};\nstruct session_inner {\n    int depth, added;\n};\n"
                "struct session {\n    struct session_identity identity;\n    struct session_inner inner;\n    char *user, *other;\n"
                "    void (*on_lost)(int a, int b);\n};\n",
    HEADERS[1]: "struct participant {\n    bool has_writes, has_more;\n};\nstruct table_use {\n    uint32_t id;\n};\n"
                "struct txn {\n    struct txn_options options;\n    uint32_t *written;\n    struct {\n        int count, origin;\n"
                "    } logged;\n    struct {\n        int bytes;\n    } leased;\n};\n",
    HEADERS[2]: "struct txn_options {\n    bool read_only;\n};\n",
    TABLE: '#define SESSION_FIELDS(X) \\\n X(identity.name, SOMEHOW, OWN, ALONG, "") X(inner.depth, RESTORED, OWN, NEVER, "") \\\n'
           ' X(user, FIXED, TIED(f(s, own)), \\\n TIED(s->user != NULL), "") X(gone, FIXED, OWN, ALONG, "")\n'
           '#define TXN_FIELDS(X) X(written, KEPT, CARRIED, NEVER, "") X(logged.count, KEPT, CARRIED, NEVER, "") \\\n'
           ' X(leased, KEPT, OWN, NEVER, "")\n'
           '#define PARTICIPANT_FIELDS(X) X(has_writes, KEPT, GIVEN, NEVER, "")\n'
           '#define TABLE_USE_FIELDS(X) X(id, FIXED, CARRIED, NEVER, "") X(id, FIXED, OWN, NEVER, "")\n',
    "sql/rows.h": 'F(1, "a", NULL, NS | STRICT) \\\nF(2, "b", NULL, NS) \\\nF(3, "new", NULL, NS) \\\nF(4, "plain", NULL, STRICT)\n',
    DECLARED: '{"b", READS}, {"a", ONCE}, {"gone", READS},\n',
}


def self_test():
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for name, text in PLANTED.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        found = check(root)
    assert found == ["field inner.added of struct session is not declared", "field on_lost of struct session is not declared",
                     "field other of struct session is not declared", "field gone is declared, but struct session has none",
                     f"field identity.name: SOMEHOW is none of {', '.join(RETRY)}",
                     "field inner.depth: NEVER is none of ALONG, ANEW, TIED", "field inner.depth: say which code makes it RESTORED",
                     "field logged.origin of struct txn is not declared", "field options.read_only of struct txn is not declared",
                     "field written: only a number can be CARRIED", "field has_more of struct participant is not declared",
                     "field has_writes: GIVEN is none of OWN, CARRIED", "a field of struct table_use is declared twice",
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
