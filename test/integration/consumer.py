"""A consumer of a replication slot, by hand: the commands of a replication connection, CopyBoth, and pgoutput's messages."""
import collections
import struct

from wire import Wire, fields

# kind is "w" or "k". A keepalive has the reply flag as its data.
Frame = collections.namedtuple("Frame", "kind lsn wal_end data")


def lsn_number(text):
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def lsn_text(number):
    return f"{number >> 32:X}/{number & 0xFFFFFFFF:X}"


class Failed(Exception):
    def __init__(self, body):
        self.fields = fields(body)
        super().__init__(f"{self.fields['C']} {self.fields['M']}")


class Consumer(Wire):
    def __init__(self, port, settings=None, **kw):
        super().__init__(port, settings={"replication": "database", **(settings or {})}, **kw)

    def state_of(self, command):
        """The SQLSTATE of a command, or None if it succeeds."""
        return next((fields(body)["C"] for kind, body in self.query(command) if kind == b"E"), None)

    def start(self, slot, options="", lsn=0):
        self.send((b"Q", f"START_REPLICATION SLOT {slot} LOGICAL {lsn_text(lsn)} {options}\0".encode()))
        kind, body = self.until((b"W", b"E"))[-1]
        if kind == b"E":
            self.until(b"Z")
            raise Failed(body)
        return self

    def frame(self):
        kind, body = self.until((b"d", b"E"))[-1]
        if kind == b"E":
            raise Failed(body)
        first, second = struct.unpack(">QQ", body[1:17])
        return Frame("w", first, second, body[25:]) if body[:1] == b"w" else Frame("k", first, first, body[17])

    def frames_to(self, lsn):
        """All frames up to the first keepalive that has reached the position."""
        got = [self.frame()]
        while got[-1].kind != "k" or got[-1].lsn < lsn:
            got.append(self.frame())
        return got

    def data_to(self, lsn):
        return [f for f in self.frames_to(lsn) if f.kind == "w"]

    def confirm(self, lsn, wants_reply=False):
        self.send((b"d", b"r" + struct.pack(">QQQQ?", lsn, lsn, lsn, 1, wants_reply)))

    def stop(self):
        """Ends the stream, and returns the kinds of the messages that follow its data."""
        self.send((b"c", b""))
        return b"".join(kind for kind, _ in self.until(b"Z") if kind != b"d")


class Pgoutput:
    """Turns messages into tuples without oids, positions and times, so that those of two servers can be compared. A change carries
    what the last Relation and Type messages have said of its table."""

    def __init__(self):
        self.tables, self.types, self.rest = {}, {}, b""

    def take(self, form):
        size = struct.calcsize(">" + form)
        values, self.rest = struct.unpack(">" + form, self.rest[:size]), self.rest[size:]
        return values if len(values) > 1 else values[0]

    def name(self):
        text, self.rest = self.rest.split(b"\0", 1)
        return text.decode(errors="surrogateescape")

    def counted(self):
        return self.take(f"{self.take('I')}s")

    def row(self):
        kinds = (self.take("c") for _ in range(self.take("H")))
        return tuple((kind, self.counted()) if kind in b"tb" else None if kind == b"n" else kind for kind in kinds)

    def column(self):
        is_key, name, (oid, typmod) = self.take("B"), self.name(), self.take("Ii")
        return is_key, name, oid if oid < 10000 else self.types[oid], typmod

    def read(self, message):
        """None for a Relation or a Type."""
        kind, self.rest = chr(message[0]), bytes(message[1:])
        said = None
        if kind == "Y":
            oid = self.take("I")
            self.types[oid] = self.name(), self.name()
        elif kind == "R":
            oid = self.take("I")
            self.tables[oid] = self.name(), self.name(), self.take("c"), tuple(self.column() for _ in range(self.take("H")))
        elif kind in "IUD":
            said = kind, self.tables[self.take("I")]
            while self.rest:
                said += self.take("c"), self.row()
        elif kind == "T":
            count, flags = self.take("IB")
            said = kind, flags, sorted(self.tables[self.take("I")] for _ in range(count))
        elif kind == "M":
            said = kind, self.take("BQ")[0], self.name(), self.counted()
        else:
            self.take({"B": "QQI", "C": "BQQQ", "O": "Q"}[kind])
            said = (kind, self.name()) if kind == "O" else (kind,)
        assert not self.rest, f"a message {kind} has bytes left over"
        return said

    def all(self, messages):
        return [said for said in map(self.read, messages) if said is not None]
