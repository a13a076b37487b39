"""Fixed schedules, one for each fault that the generator has found. A line is "SESSION: SQL [-- TAGS]", or the kind of an Event."""
from plans import Event, Plan, step
from replay import NAMES

CASES = {
    "a former holder of an advisory lock queues behind its waiters": """
        A: BEGIN; SELECT pg_advisory_xact_lock_shared(#, 1), pg_advisory_xact_lock(#, 2)
        B: BEGIN; SELECT pg_advisory_xact_lock_shared(#, 1), pg_advisory_xact_lock(#, 2)
        C: BEGIN; SELECT pg_advisory_xact_lock_shared(#, 1), pg_advisory_xact_lock(#, 2)
        D: BEGIN; SELECT pg_advisory_xact_lock_shared(#, 1), pg_advisory_xact_lock(#, 2)
        A: COMMIT
        A: BEGIN; SELECT pg_advisory_xact_lock_shared(#, 1), pg_advisory_xact_lock(#, 2)
        linger
        linger""",
    "an insert does not wait for those who have only locked its duplicate": """
        A: BEGIN; UPDATE child# SET parent = 3 WHERE id = 3; SELECT id FROM parent# WHERE id = 1 FOR UPDATE
        B: INSERT INTO parent# VALUES (3, 0, 99)
        C: INSERT INTO parent# VALUES (1, 0, 98)
        A: DELETE FROM child# WHERE id = 3
        B: INSERT INTO child# VALUES (3, 5, NULL)
        A: COMMIT""",
    "nor does it for a duplicate that it has updated": """
        A: BEGIN; UPDATE child# SET parent = 3 WHERE id = 3
        B: BEGIN; UPDATE parent# SET v = 1 WHERE id = 3
        B: INSERT INTO parent# VALUES (3, 0, 99)""",
    "an insert that has waited for an update of its duplicate does not go on to wait for a new child": """
        C: BEGIN; UPDATE child# SET parent = 3 WHERE id = 3
        A: BEGIN; UPDATE parent# SET v = 1 WHERE id = 3
        B: INSERT INTO parent# VALUES (3, 5, 99)
        A: COMMIT""",
    "nor for a child that has waited with it for a delete": """
        A: BEGIN; DELETE FROM parent# WHERE id = 3
        C: BEGIN; UPDATE child# SET parent = 3 WHERE id = 3
        B: INSERT INTO parent# VALUES (3, 5, 99)
        A: ROLLBACK""",
    "an insert that waits for one duplicate does not hold another": """
        A: BEGIN; UPDATE parent# SET v = 1 WHERE id = 2
        B: INSERT INTO parent# VALUES (2, 5, 20)
        A: UPDATE parent# SET code = 21 WHERE id = 2
        A: COMMIT""",
    "an update of a key that waits for the row does not hold its index entries": """
        A: BEGIN; SELECT id FROM parent# WHERE id = 2 FOR KEY SHARE
        B: UPDATE parent# SET code = code + 1 WHERE id = 2 RETURNING code
        A: UPDATE parent# SET code = code + 1 WHERE id = 2 RETURNING code
        A: COMMIT""",
    "an upgrade does not pass an earlier one that it has to wait for": """
        A: BEGIN; SELECT id FROM child# WHERE id = 1 FOR SHARE
        B: BEGIN; SELECT id FROM child# WHERE id = 1 FOR KEY SHARE; UPDATE child# SET v = 1 WHERE id = 1
        C: BEGIN; SELECT id FROM child# WHERE id = 1 FOR KEY SHARE; SELECT v FROM child# WHERE id = 1 FOR UPDATE -- cancelled""",
    "a write that checks no foreign key does not lock the parent": """
        A: BEGIN; LOCK parent#
        B: UPDATE child# SET v = 1 WHERE id = 1
        B: DELETE FROM child# WHERE id = 1
        B: UPDATE child# SET parent = 3 WHERE id = 3""",
    "an insert does not lock the children": """
        A: BEGIN; LOCK child#
        B: INSERT INTO parent# VALUES (4, 0, 40)
        B: DELETE FROM parent# WHERE id = 2""",
    "NOWAIT meets no table lock of a transaction that has ended": """
        A: BEGIN; LOCK parent#; ROLLBACK
        B: BEGIN; LOCK parent# IN ROW SHARE MODE NOWAIT; LOCK parent#; ROLLBACK
        C: BEGIN; LOCK parent# NOWAIT; ROLLBACK; BEGIN; LOCK parent# IN ACCESS SHARE MODE NOWAIT; ROLLBACK""",
    "a cancel releases the locks since the savepoint, and keeps the earlier writes": """
        A: BEGIN; SELECT id FROM parent# WHERE id = 3 FOR UPDATE
        B: BEGIN; SET LOCAL sherd.auto_retry = off; UPDATE parent# SET v = 1 WHERE id = 1; SAVEPOINT s
        B: SELECT id FROM parent# ORDER BY id FOR UPDATE -- cancelled
        C: SELECT id FROM parent# WHERE id = 2 FOR UPDATE NOWAIT
        B: ROLLBACK TO s -- undo
        B: COMMIT""",
    "a statement that waits for a table goes before a later LOCK TABLE": """
        A: BEGIN; LOCK parent# IN EXCLUSIVE MODE
        B: BEGIN; UPDATE parent# SET v = 1 WHERE id = 1
        C: BEGIN; LOCK parent#; SELECT v FROM parent# WHERE id = 1
        A: COMMIT
        B: COMMIT""",
    "a replay keeps its table locks": """
        A: BEGIN; UPDATE parent# SET v = 1 WHERE id = 1
        B: BEGIN; LOCK parent# IN SHARE MODE; SELECT v FROM parent# WHERE id = 1
        A: SET LOCAL sherd.force_replay = on; UPDATE parent# SET v = 2 WHERE id = 3
        A: COMMIT""",
    "a statement that has waited for long follows a new leader": """
        A: BEGIN; UPDATE parent# SET v = 1 WHERE id = 1
        B: UPDATE parent# SET v = v + 1 WHERE id = 1
        outwait
        leader
        A: COMMIT""",
    "lock_timeout can change within a transaction": """
        A: BEGIN; UPDATE parent# SET v = 1 WHERE id = 1
        B: BEGIN; UPDATE parent# SET v = 2 WHERE id = 2
        B: UPDATE parent# SET v = 2 WHERE id = 1 -- impatient""",
    "the waiter for a row that is deleted keeps no lock on its key": """
        A: BEGIN; DELETE FROM parent# WHERE id = 2
        B: BEGIN; UPDATE parent# SET v = 1 WHERE id = 2
        A: COMMIT
        A: INSERT INTO parent# VALUES (2, 5, 20)""",
    "a reference to a unique column waits for the parent's row, and does not hold its index entry meanwhile": """
        A: BEGIN; SELECT id FROM parent# WHERE id = 2 FOR UPDATE
        B: INSERT INTO child# (id, parent_code) VALUES (2, 20)
        A: DELETE FROM parent# WHERE id = 2
        A: COMMIT""",
    "it locks the row that has got the key meanwhile": """
        A: BEGIN; UPDATE parent# SET id = 4 WHERE id = 2
        B: BEGIN; INSERT INTO child# (id, parent_code) VALUES (2, 20), (4, 30)
        A: COMMIT
        C: SELECT id FROM parent# ORDER BY id FOR UPDATE SKIP LOCKED
        C: UPDATE parent# SET v = 1
        B: COMMIT""",
}


def named_plans(nodes):
    for name, text in CASES.items():
        lines = [line.strip().partition(": ") for line in text.strip().splitlines()]
        entries = tuple((NAMES.index(who), step(*sql.split(" -- "))) if sql else (None, Event(who)) for who, _, sql in lines)
        layouts = ("range", "hash") if "code" in text else ("range",)  # Rows and their codes are then in different shards.
        for layout in ("unique",) if "parent_code" in text else layouts:
            yield f'"{name}"', Plan(layout, tuple((i % nodes, "off", "off") for i in range(len(NAMES))), entries)
