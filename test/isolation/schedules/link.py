"""A connection for asyncio. It has one request under way at most, whose answer is a future."""
import asyncio
import struct
from typing import NamedTuple

from wire import Lost, Wire, fields, row

READY = b"Z\0\0\0\5"


class Answer(NamedTuple):
    results: tuple  # for each statement its rows and its command tag, or its SQLSTATE
    status: str  # "I" outside a transaction block, "T" inside, "E" in a failed one
    message: str  # of the error; it is not compared

    @property
    def sqlstate(self):
        return self.results[-1] if self.message else None

    def equals(self, other):
        return self[:2] == other[:2]

    def __str__(self):
        def show(result):
            if isinstance(result, str):
                return f"{result} {self.message}"
            rows, tag = result
            return "".join("(" + ",".join("null" if v is None else v for v in r) + ")" for r in rows) or tag
        return " | ".join(map(show, self.results))


class Link(asyncio.Protocol):
    def __init__(self):
        self.transport = self.future = self.pid = None
        self.unread, self.status = b"", "I"

    @classmethod
    async def open(cls, port):
        _, link = await asyncio.get_running_loop().create_connection(cls, "127.0.0.1", port)
        body = struct.pack(">I", 196608) + b"user\0sherd\0database\0sherd\0default_transaction_isolation\0read committed\0\0"
        if (answer := await link.request(struct.pack(">I", len(body) + 4) + body)).message:
            raise RuntimeError(f"port {port}: {answer}")
        link.pid = (await link.rows("SELECT pg_backend_pid()"))[0][0]
        return link

    def connection_made(self, transport):
        self.transport = transport

    def connection_lost(self, _):
        if self.is_busy:
            self.future.set_exception(Lost("the server has closed the connection"))

    def data_received(self, data):
        self.unread = data = self.unread + data
        if data[-6:-1] != READY:
            return
        results, rows, message, at = [], [], "", 0
        while at < len(data):
            kind, end = data[at:at + 1], at + 1 + int.from_bytes(data[at + 1:at + 5], "big")
            if kind == b"D":
                rows.append(row(data[at + 5:end]))
            elif kind == b"C":
                results.append((tuple(rows), data[at + 5:end - 1].decode()))
                rows = []
            elif kind == b"E":
                error = fields(data[at + 5:end])
                results.append(error["C"])
                message = error["M"]
            at = end
        self.unread, self.status = b"", chr(data[-1])
        if self.is_busy:
            self.future.set_result(Answer(tuple(results), self.status, message))

    @property
    def is_busy(self):
        return self.future is not None and not self.future.done()

    def request(self, data):
        assert not self.is_busy
        if self.transport.is_closing():
            raise Lost("the server has closed the connection")
        self.future = asyncio.get_running_loop().create_future()
        self.transport.write(data)
        return self.future

    def send(self, messages):
        return self.request(b"".join(kind + struct.pack(">I", len(body) + 4) + body for kind, body in messages))

    def query(self, sql):
        return self.send([(b"Q", sql.encode() + b"\0")])

    def pipeline(self, statements):
        return self.send([m for sql in statements for m in Wire.statement(sql, describe=False)] + [(b"S", b"")])

    async def rows(self, sql):
        """Of the last statement. An error is raised."""
        answer = await self.query(sql)
        if answer.message:
            raise RuntimeError(f"{sql}: {answer}")
        return answer.results[-1][0]


class SharedLink:
    """For statements that several tasks send, and that wait for no lock."""

    def __init__(self, link):
        self.link, self.turn = link, asyncio.Lock()

    async def rows(self, sql):
        async with self.turn:
            return await self.link.rows(sql)
