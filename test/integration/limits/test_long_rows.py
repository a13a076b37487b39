#!/usr/bin/python3
"""A long value on each way into and out of three nodes: it stays whole, and neither holds a loop nor fills the memory.

    test_long_rows.py [MB of the value: 5, at most 64] [part of a case's name]

Prints the longest turn of a loop and the largest resident set for each statement. At 64 MB, which wants a release build, they
are held against their limits.
"""
import os
import random
import re
import struct
import sys
from collections import Counter

from cluster import Cluster
from server import expect, run_cases
from verdict import long_turns
from wire import Wire, fields

MB = int(sys.argv[1]) if len(sys.argv) > 1 else 5
TURN_MS, RESIDENT_MB = 100, 512
BYTES = random.Random(1).randbytes(MB << 20)
TEXT = BYTES[:MB << 19].hex().encode().replace(b"abc", "€".encode()).replace(b"123", b'\\",')


def sized(*values):
    return struct.pack(">H", len(values)) + b"".join(struct.pack(">i", -1) if v is None else struct.pack(">i", len(v)) + v for v in values)


class Client(Wire):
    def __init__(self, cluster, node):
        super().__init__(cluster.sql_port(node), timeout=300)
        self.read = self.s.makefile("rb").read
        self.cluster, self.excess = cluster, []

    def run(self, sql, *params, binary=0, data=None, state=None):
        """The bodies of its rows or lines."""
        procs = [f"/proc/{self.cluster.pid(n)}" for n in (1, 2, 3)]
        for proc in procs:
            with open(f"{proc}/clear_refs", "w") as f:
                f.write("5")  # forgets the peak
        before = Counter(long_turns(self.cluster.dir))
        formats = struct.pack(">HH", 1, binary)
        self.send((b"P", b"\0" + sql.encode() + b"\0\0\0"), (b"B", b"\0\0" + formats + sized(*params) + formats), (b"E", bytes(5)))
        if data is not None:
            self.send(*((b"d", data[at:at + 60000]) for at in range(0, len(data), 60000)), (b"c", b""))
        self.send((b"S", b""))
        got = self.until(b"Z")
        error = next((fields(body) for kind, body in got if kind == b"E"), {})
        expect(error.get("C") == state, f"{sql}: {error}")
        ms, where = max(Counter(long_turns(self.cluster.dir)) - before, default=(0, ""))
        mb = max(peak_mb(proc) for proc in procs)
        print(f"  {ms:4} ms {mb:4} MB  {sql}", flush=True)
        if MB == 64 and (ms > TURN_MS or mb > RESIDENT_MB):
            self.excess.append(f"{sql}: {mb} MB, {where}")
        return [body for kind, body in got if kind in b"Dd"]

    def gives(self, sql, *bodies, **options):
        expect(self.run(sql, **options) == list(bodies), f"{sql} gives other bytes")


def peak_mb(proc):
    with open(f"{proc}/status") as f:
        return int(re.search(r"VmHWM:\s*(\d+)", f.read()).group(1)) >> 10


def parameters(w):
    w.run("INSERT INTO t (id, n, body) VALUES (1, 1, $1)", TEXT)
    w.run("INSERT INTO t (id, n, body) VALUES (1, 1, $1)", TEXT, state="23505")
    w.run("INSERT INTO t (id, n, body) VALUES (2, 1, $1)", TEXT[:-1] + b"\xff", state="22021")
    w.gives("SELECT id, body, raw, n FROM t WHERE id = 1", sized(b"1", TEXT, None, b"1"))
    w.run("UPDATE t SET body = NULL, raw = $1 WHERE id = 1", BYTES, binary=1)
    w.gives("SELECT raw FROM t WHERE n = 1", sized(BYTES), binary=1)
    w.gives("SELECT raw FROM t", sized(b"\\x" + BYTES.hex().encode()))


def changes(w):
    size = MB << 20
    w.rows("INSERT INTO t (id, body) VALUES (0, 'a'), (9, 'z')")
    w.run(f"INSERT INTO t (id, body) VALUES (1, repeat('x', {size}))")
    w.run(f"UPDATE t SET body = repeat('y', {size}) WHERE id = 1")
    w.run("UPDATE t SET plain = 2")
    w.rows("BEGIN")
    w.run("UPDATE t SET n = 2")
    w.gives("SELECT body FROM t ORDER BY id", sized(b"a"), sized(b"y" * size), sized(b"z"))
    w.rows("COMMIT")
    w.gives("SELECT sum(octet_length(body)), sum(n + plain) FROM t", sized(b"%d" % (size + 2), b"12"))
    w.run("UPDATE t SET id = 2 WHERE id = 1")
    w.run("INSERT INTO t (id, body) VALUES (2, $1) ON CONFLICT (id) DO UPDATE SET body = excluded.body", b"u" * size)
    w.run("ANALYZE t")
    w.gives("DELETE FROM t WHERE id = 2 RETURNING body", sized(b"u" * size))


def copies(w):
    for column, form, line in (("body", "text", b"1\t" + TEXT.replace(b"\\", b"\\\\") + b"\n"),
                               ("body", "csv", b'1,"' + TEXT.replace(b'"', b'""') + b'"\n'),
                               ("raw", "text", b"1\t\\\\x" + BYTES.hex().encode() + b"\n")):
        w.run(f"COPY t (id, {column}) FROM STDIN (FORMAT {form})", data=line + b"2" + line[1:2] + b"\n")
        w.gives(f"COPY (SELECT id, {column} FROM t WHERE id = 1) TO STDOUT (FORMAT {form})", line)
        expect(w.rows("SELECT count(*) FROM t; TRUNCATE t") == [("2",)], "the row behind the long one is lost")
    w.run("COPY t (id, n, body, raw) FROM STDIN", data=b"1\t\\N\t\\N" + b"x" * (MB << 20) + b"\t\\N\n")
    expect(w.rows("SELECT n, left(body, 2), raw FROM t; TRUNCATE t") == [(None, "Nx", None)], "NULLs of a long line are misread")
    first = b"PGCOPY\n\xff\r\n" + bytes(9) + sized(bytes(4), BYTES)
    w.run("COPY t (id, raw) FROM STDIN (FORMAT binary)", data=first + b"\xff\xff")
    w.gives("COPY t (id, raw) TO STDOUT (FORMAT binary)", first, b"\xff\xff")


def cancel_within_a_row(w):
    w.send((b"Q", b"SELECT repeat('x', %d) FROM generate_series(1, 100)\0" % (MB << 20)))
    w.until(b"T")
    head = w.read(5)
    w.cancel(w.s.getpeername()[1])
    expect(w.read(struct.unpack(">I", head[1:])[0] - 4) == sized(b"x" * (MB << 20)), "the row is cut")
    expect(fields(w.until(b"Z")[-2][1])["C"] == "57014", "it is not cancelled")


def case(c, fn, distance):
    w = Client(c, (c.shard_leader() - 1 + distance) % 3 + 1)
    w.rows("DROP TABLE IF EXISTS t")
    w.rows("CREATE TABLE t (id int PRIMARY KEY, n int, body text, raw bytea, plain int); CREATE INDEX ON t (n)")
    fn(w)
    expect(not w.excess, "\n".join(w.excess))


def main():
    os.environ["SHERD_LONG_TURN_MS"] = "20"
    c = Cluster()
    server = os.environ.get("SHERDD", os.path.abspath(f"{c.binaries}/sherdd"))
    os.environ["SHERDD"] = f"{c.dir}/roomy_sherdd"
    with open(os.environ["SHERDD"], "w") as f:
        f.write(f"#!/bin/sh\nsed -i 's/^sql:$/&\\n  statement_mb: 66/' sherd.yaml\nexec '{server}' \"$@\"\n")
    os.chmod(f.name, 0o755)
    with c:
        cases = [(f"{fn.__name__} {place}", lambda fn=fn, distance=distance: case(c, fn, distance))
                 for distance, place in enumerate(("at the leader", "at another node"))
                 for fn in (parameters, changes, copies, cancel_within_a_row)]
        return run_cases([x for x in cases if "".join(sys.argv[2:]) in x[0]])


if __name__ == "__main__":
    sys.exit(main())
