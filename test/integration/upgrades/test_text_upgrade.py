#!/usr/bin/python3
"""The cluster rebuilds the indexes, generated columns and partitions that were made with the text rules of release 0.4, or with the
comparisons of release 0.10. The databases are restored from test/compat/old-keys."""
import os
import re
import sys
import tarfile

from cluster import Cluster
from server import await_that, expect, run_cases
from wire import Wire, fields

BACKUPS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "compat", "old-keys", "backups.tar.xz")
CJK = r"regexp_replace(name, '[\x4e00-\x9fff]', '', 'g')"
PARTITION_KEY = "parted_1"


def same(have, want):
    expect(have == want, f"{have}\nnot {want}")


def state_of(w, sql):
    return next((fields(body)["C"] for kind, body in list(w.query(sql)) if kind == b"E"), None)


def ids(w, table, condition, index=None):
    sql = f"SELECT id FROM {table} WHERE {condition}"
    plan = str(w.rows(f"EXPLAIN {sql}"))
    expect(index is None or index in plan, f"{index} is not used: {plan}")
    return sorted(int(key) for key, in w.rows(sql))


def restored(c, database):
    Wire(c.port, timeout=120).rows(f"RESTORE DATABASE {database} FROM 'file://{c.dir}/old/{database}'")
    w = Wire(c.port, database=database, timeout=120)
    w.rows("SET enable_seqscan = off")
    return w


def await_rebuild(c, *blocked):
    """Waits until the status names exactly these objects, each as one that rows keep from being rebuilt."""
    def status(*options):
        return c.cli("status", *options, "-p", str(c.port + 1), check=False)

    def is_settled():
        text = " ".join(status().stdout.split())
        names = re.findall(r'"(\w+)"(?: of table "\w+")? in database "\w+" cannot follow', text)
        return "being rebuilt" not in text and sorted(names) == sorted(blocked)
    await_that(is_settled, f"only {blocked} are left", 60)
    expect(not blocked or status("--check").returncode != 0, "the check passes")


def queries_find_all_rows(w, is_rebuilt):
    for table, condition, index, found in (
            ("member", "lower(name) = lower('Ștefan')", None, [1, 2]),
            ("member", "lower(name) IN ('trương', 'kelvin', NULL)", None, [3, 5]),
            ("member", "upper(name) = 'ȘTEFAN'", "member_upper", [1, 2]),
            ("member", f"{CJK} = 'ab'", "member_latin", [4]),
            ("member", "name ILIKE 'ș%' AND visits = 0", "member_some", [1, 2]),
            ("parcel", "seen IN (origin, origin) AND origin = 'OSL'", None, [1, 2]),
            ("parcel", "(price IS DISTINCT FROM fed) = true", None, [1]),
            ("parcel", "who < 'b'", None, [1]),
            ("parcel", "seen IN ('a', 'b') AND price = 1", "parcel_listed", [])):
        same(ids(w, table, condition, index if is_rebuilt else None), found)
    same(w.rows("SELECT count(*) FROM parted WHERE lower(name) = 'ștefan'"), [("2",)])


def old_keys_are_rebuilt(c, w):
    queries_find_all_rows(w, False)
    await_rebuild(c, "member_lower", "parcel_home", PARTITION_KEY)
    queries_find_all_rows(w, True)
    same(w.rows("SELECT tag FROM tagged WHERE tag = 'ștefan'"), [("ștefan",)])
    same(state_of(w, "INSERT INTO tagged VALUES (2, 'ștefan')"), "23505")
    same(state_of(w, "SELECT sherd_legacy_text(lower('Ș'))"), "42883")


def equal_and_misplaced_rows_are_kept(w):
    found = set(w.rows("SELECT table_name::text, problem FROM sherd_check() WHERE problem <> 'outdated index'"))
    same(found, {("public.member", "duplicate key"), ("public.parcel", "duplicate key"), ("public.parted_rest", "wrong partition")})
    for name in "ȘTEFAN", "trương":
        same(state_of(w, f"INSERT INTO member VALUES (8, '{name}')"), "23505")
    same(state_of(w, "INSERT INTO parcel VALUES (3, 'OSL ', 'OSL')"), "23505")
    w.rows("INSERT INTO member VALUES (8, 'Other')")
    same(w.rows("INSERT INTO parted VALUES (1, 'ȘTEFAN') RETURNING tableoid::regclass"), [("parted_named",)])


def mended_rows_end_the_rebuild(c, w):
    w.rows("DELETE FROM member WHERE id = 2; UPDATE parcel SET seen = 'BER' WHERE id = 2")
    w.rows("WITH moved AS (DELETE FROM parted_rest RETURNING *) INSERT INTO parted TABLE moved")
    await_rebuild(c)
    same(ids(w, "member", "lower(name) > 'ș' AND lower(name) < 'ț'", "member_lower"), [1])
    same(ids(w, "parcel", "seen IN (origin, origin) AND origin = 'OSL'", "parcel_home"), [1])
    same(w.rows("INSERT INTO member VALUES (9, 'trương') ON CONFLICT (lower(name)) DO UPDATE SET visits = 1 RETURNING id"), [("3",)])
    same(w.rows("SELECT count(*) FROM parted_named"), [("3",)])
    same(w.rows("SELECT * FROM sherd_check()"), [])


# Up to release 0.10, these conditions were false for the row of "matched".
PATTERNS = r"c !~ '\w'", "casefold(c) = c"
UNCHANGED = r"c ~ '^a+' AND u ~ '[\x20-\x7e]' AND u !~ '[\u0300-\u036f]' AND u ~ ANY (ARRAY['a', 'b'])"


def patterns_functions_and_fields(c):
    w = restored(c, "calls")
    await_rebuild(c, "boxes_pkey", "boxes_expr_idx")
    same(ids(w, "matched", f"u = 'a' AND {UNCHANGED}", "plain_pattern"), [])
    for i, condition in enumerate(PATTERNS):
        same(ids(w, "matched", f"u = '中É' AND {condition}", f"pattern_{i}"), [1])
    same(state_of(w, "INSERT INTO matched SELECT 2, u, c, j FROM matched"), "23505")
    same(state_of(w, "INSERT INTO called VALUES (20000001, 20000000), (1, 2)"), "23505")
    same(state_of(w, "INSERT INTO routed VALUES (20000001, 20000000)"), "23514")

    same(len(w.rows("SELECT * FROM boxes WHERE b = '(ANN)'::mailbox")), 2)
    same(state_of(w, "INSERT INTO boxes VALUES ('(ANN)')"), "55000")
    same(w.rows("SELECT remedy ~ 'add it again' FROM sherd_check('boxes') WHERE object_name = 'boxes_pkey'"), [("t",)])
    delete = "DELETE FROM boxes WHERE (b).mail COLLATE \"C\" = 'Ann'"
    same(state_of(w, delete), "55000")  # The cascade would take the letters of both rows.
    w.rows("ALTER TABLE letters DROP CONSTRAINT letters_b_fkey")
    w.rows(delete)
    w.rows("ALTER TABLE boxes DROP CONSTRAINT boxes_pkey CASCADE, ADD PRIMARY KEY (b)")
    await_rebuild(c)
    same(state_of(w, "INSERT INTO boxes VALUES ('(ANN)')"), "23505")
    same(w.rows("SELECT * FROM sherd_check()"), [])


def main():
    with Cluster(1) as c:
        with tarfile.open(BACKUPS) as t:
            t.extractall(os.path.join(c.dir, "old"))
        w = restored(c, "words")
        return run_cases([("old keys are rebuilt", lambda: old_keys_are_rebuilt(c, w)),
                          ("equal and misplaced rows are kept", lambda: equal_and_misplaced_rows_are_kept(w)),
                          ("mended rows end the rebuild", lambda: mended_rows_end_the_rebuild(c, w)),
                          ("patterns, functions and fields", lambda: patterns_functions_and_fields(c))])


if __name__ == "__main__":
    sys.exit(main())
