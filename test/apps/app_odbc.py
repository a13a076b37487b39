#!/usr/bin/python3
"""psqlODBC's keyset cursors, which read, change and delete rows by their ctid. The driver is called through unixODBC."""
import ctypes

from harness import expect, expect_same, main

ENVIRONMENT, CONNECTION, STATEMENT = 1, 2, 3
ODBC_VERSION, CURSOR_TYPE, CONCURRENCY, ROW_STATUS = 200, 6, 7, 25
KEYSET_DRIVEN, BY_ROW_VERSION = 1, 3
NEXT, ABSOLUTE, NO_DATA = 1, 5, 100
REFRESH, UPDATE, DELETE, ADD = 1, 2, 3, 4
TEXT, ZERO_ENDED = 1, -3
TABLES = {"by_number": ("id int PRIMARY KEY", "i"), "by_text": ("id text PRIMARY KEY", "'k' || i"),
          "by_two": ("id text, part int DEFAULT 1, PRIMARY KEY (id, part)", "'k' || i"), "by_nothing": ("id int", "i")}


class Keyset:
    """A keyset cursor on a query of two columns, with a connection of its own."""

    def __init__(self, db, query):
        self.odbc = ctypes.CDLL("libodbc.so.2")
        self.handles = {kind: ctypes.c_void_p() for kind in (ENVIRONMENT, CONNECTION, STATEMENT)}
        self.odbc.SQLAllocHandle(ENVIRONMENT, None, ctypes.byref(self.handles[ENVIRONMENT]))
        self.call("SQLSetEnvAttr", ODBC_VERSION, ctypes.c_void_p(3), 0, on=ENVIRONMENT)
        self.odbc.SQLAllocHandle(CONNECTION, self.handles[ENVIRONMENT], ctypes.byref(self.handles[CONNECTION]))
        address = f"Driver=PostgreSQL ANSI;Server=127.0.0.1;Port={db.port};Database={db.name};Uid=sherd;UpdatableCursors=1"
        self.call("SQLDriverConnect", None, address.encode(), ZERO_ENDED, None, 0, None, 0, on=CONNECTION)
        self.odbc.SQLAllocHandle(STATEMENT, self.handles[CONNECTION], ctypes.byref(self.handles[STATEMENT]))
        self.status = ctypes.c_ushort()
        self.columns = [ctypes.create_string_buffer(32) for _ in range(2)]
        self.lengths = [ctypes.c_long() for _ in self.columns]
        self.call("SQLSetStmtAttr", CURSOR_TYPE, ctypes.c_void_p(KEYSET_DRIVEN), 0)
        self.call("SQLSetStmtAttr", CONCURRENCY, ctypes.c_void_p(BY_ROW_VERSION), 0)
        self.call("SQLSetStmtAttr", ROW_STATUS, ctypes.byref(self.status), 0)
        self.call("SQLExecDirect", query.encode(), ZERO_ENDED)
        for i, (column, length) in enumerate(zip(self.columns, self.lengths), 1):
            self.call("SQLBindCol", i, TEXT, column, ctypes.c_long(len(column)), ctypes.byref(length))

    def call(self, name, *arguments, on=STATEMENT):
        code = ctypes.c_short(getattr(self.odbc, name)(self.handles[on], *arguments)).value
        message = ctypes.create_string_buffer(1000)
        if code < 0:
            self.odbc.SQLGetDiagRec(on, self.handles[on], 1, None, None, message, len(message), None)
        expect(code >= 0, f"{name}: {message.value.decode()}")
        return code

    def row(self):
        return f"{[column.value.decode() for column in self.columns]} status {self.status.value}"

    def fetch(self, how, number=0):
        return None if self.call("SQLFetchScroll", how, ctypes.c_long(number)) == NO_DATA else self.row()

    def change(self, operation, *values):
        for column, length, value in zip(self.columns, self.lengths, values):
            column.value, length.value = value.encode(), ZERO_ENDED
        self.call("SQLSetPos", ctypes.c_ulong(1), operation, 0)
        return self.row()

    def close(self):
        self.odbc.SQLFreeHandle(STATEMENT, self.handles[STATEMENT])
        self.call("SQLDisconnect", on=CONNECTION)


def edit(db, table):
    columns, key = TABLES[table]
    db.psql(f"CREATE TABLE {table} ({columns}, n int); INSERT INTO {table} (id, n) SELECT {key}, i FROM generate_series(1, 300) i")
    cursor = Keyset(db, f"SELECT id, n FROM {table} ORDER BY n")
    seen = [cursor.fetch(ABSOLUTE, 250), cursor.change(UPDATE, "9250", "-250"), cursor.change(UPDATE, "9250", "-251"),
            cursor.fetch(ABSOLUTE, 2), cursor.change(DELETE), cursor.fetch(ABSOLUTE, 3)]
    db.psql(f"UPDATE {table} SET n = -3 WHERE n = 3")
    seen += [cursor.change(REFRESH).split(" status")[0], cursor.change(ADD, "9999", "999"), cursor.fetch(ABSOLUTE, 3).split(" status")[0]]
    seen += iter(lambda: cursor.fetch(NEXT), None)
    cursor.close()
    return seen + db.psql(f"SELECT id, n FROM {table} ORDER BY n", "-At").splitlines()


def keyset_cursors(servers):
    theirs, ours = servers.postgres("odbc"), servers.sherd("odbc")
    for table in TABLES:
        expect_same(edit(theirs, table), edit(ours, table))


if __name__ == "__main__":
    main(keyset_cursors)
