"""libsherd and libpq behind one interface, through ctypes. SHERD_LIB names another libsherd than the one beside SHERD_BIN.
With SHERD_STREAM=off, connections make a gRPC call for each statement."""
import ctypes as C
import json
import os
import re
import select
import subprocess
import sys
from dataclasses import dataclass, field

from cluster import BIN

LIBRARY = os.path.abspath(os.environ.get("SHERD_LIB", os.path.join(BIN, "..", "lib", "libsherd.so")))
# The path of the sanitizer runtime that the library needs, or "". ldd crashes if ThreadSanitizer is preloaded.
SANITIZER = "".join(re.findall(r"lib[at]san\S* => (\S+)",
                               subprocess.check_output(["ldd", LIBRARY], text=True, env={**os.environ, "LD_PRELOAD": ""})))
Text, Int = C.c_char_p, C.c_int


class Pointer(C.c_void_p):
    """ctypes does not turn a subclass into an int, so it can be passed on as it is."""


OnNotice = C.CFUNCTYPE(None, Pointer, Pointer)
GetPassword = C.CFUNCTYPE(Pointer, Pointer, Pointer, C.c_size_t)


class Options(C.Structure):
    _fields_ = [("size", C.c_size_t), ("endpoints", Text), ("user", Text), ("database", Text), ("connect_timeout_ms", C.c_uint32),
                ("settings", Pointer), ("on_notice", OnNotice), ("notice_ctx", Pointer), ("password", Text), ("ca_file", Text),
                ("cert_file", Text), ("key_file", Text), ("url", Text), ("no_discovery", Int), ("connect_later", Int), ("lead", Int),
                ("crl_file", Text), ("get_password", GetPassword), ("password_ctx", Pointer), ("no_stream", Int)]


class Param(C.Structure):
    _fields_ = [("data", Text), ("length", C.c_size_t), ("is_binary", Int)]


class Statement(C.Structure):
    _fields_ = [("size", C.c_size_t), ("sql", Text), ("prepared", Text), ("param_count", Int), ("params", C.POINTER(Param)),
                ("binary_results", Int), ("timeout_ms", C.c_uint32)]


class Notification(C.Structure):
    _fields_ = [("channel", Text), ("payload", Text), ("pid", C.c_uint32)]


class Library:
    """A function returns a pointer unless it is listed."""

    def __init__(self, path, prefix, texts, numbers):
        self.dll, self.prefix = C.CDLL(path), prefix
        self.types = {**dict.fromkeys(texts.split(), Text), **dict.fromkeys(numbers.split(), Int)}

    def __getattr__(self, name):
        function = getattr(self.dll, self.prefix + name)
        function.restype = self.types.get(name, Pointer)
        setattr(self, name, function)
        return function


def preload_sanitizer():
    """A sanitizer's runtime must be the first library of a process. If libsherd needs one, the test starts again with it."""
    if original := os.environ.get("SHERD_ENVIRONMENT_BEFORE_PRELOAD"):
        os.environ.clear()
        os.environ.update(json.loads(original))
    elif SANITIZER:
        os.execve(sys.executable, sys.orig_argv, {
            **os.environ, "SHERD_ENVIRONMENT_BEFORE_PRELOAD": json.dumps(dict(os.environ)), "LD_PRELOAD": SANITIZER,
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":detect_leaks=0"})  # Python does not free its memory at exit.


preload_sanitizer()
sdk = Library(LIBRARY, "sherd_", "error_sqlstate error_message error_context error_severity value tag endpoint setting column_name",
              "column_count row_count copy_direction transaction_state descriptor error_kind_of is_connected")
pq = Library("libpq.so.5", "PQ", "resultErrorField getvalue cmdStatus cmdTuples errorMessage",
             "status resultStatus ntuples nfields getisnull getCopyData transactionStatus")


@dataclass
class Call:
    statements: list  # of (sql, parameters); several are a batch
    way: str = "wait"  # or "prepared", "by name" (of prepare()), "no result", "batch", "poll"
    reads: int = -1  # how many rows, tags and COPYs are read before the result is freed; negative: all
    copy: list = field(default_factory=list)  # the pieces for a COPY FROM STDIN
    failure: bytes = None  # with which that COPY is given up
    timeout_ms: int = 0
    syncs: bool = False  # In a pipeline, sherd_sync() comes before it.


@dataclass
class Told:
    items: list = field(default_factory=list)  # rows as lists, tags as (tag, count), COPY's data as bytes, "stored" after a COPY FROM
    error: tuple = None  # SQLSTATE and message
    notices: list = field(default_factory=list)
    state: str = "I"


class Failure(Exception):
    def __init__(self, e):
        self.sqlstate, self.message = sdk.error_sqlstate(e).decode(), sdk.error_message(e).decode()
        self.context, self.kind = sdk.error_context(e), sdk.error_kind_of(e)
        super().__init__(self.sqlstate, self.message)
        sdk.error_free(e)


def must(e):
    if e:
        raise Failure(e)


def options(**fields):
    fields.setdefault("no_stream", os.environ.get("SHERD_STREAM") == "off")
    return Options(size=C.sizeof(Options), **{k: v.encode() if isinstance(v, str) else v for k, v in fields.items()})


def statements(pairs, timeout_ms=0):
    return (Statement * len(pairs))(*(
        Statement(C.sizeof(Statement), sql.encode(), None, len(params),
                  (Param * len(params))(*(Param(p, len(p or b"")) for p in params)), 0, timeout_ms) for sql, params in pairs))


class Client:
    def run(self, sql, *params, **more):
        return self.call(Call([(sql, params)], **more))

    def rows(self, sql, *params, **more):
        told = self.run(sql, *params, **more)
        assert told.error is None, (sql, told.error)
        return [[v and v.decode() for v in item] for item in told.items if isinstance(item, list)]

    def value(self, sql, *params, **more):
        return self.rows(sql, *params, **more)[0][0]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


class Sherd(Client):
    def __init__(self, pool=None, wait_ms=-1, **fields):
        self.c, self.told, self.pool = Pointer(), Told(), pool
        self.on_notice = OnNotice(lambda _, e: self.told.notices.append((sdk.error_sqlstate(e).decode(), sdk.error_message(e).decode())))
        self.options = options(on_notice=self.on_notice, **fields)
        must(sdk.pool_acquire(pool, wait_ms, C.byref(self.c)) if pool else sdk.connect(C.byref(self.options), C.byref(self.c)))

    def close(self):
        sdk.pool_release(self.pool, self.c) if self.pool else sdk.disconnect(self.c)

    def cancel(self):
        must(sdk.cancel(self.c))

    def prepare(self, name, sql):
        must(sdk.prepare(self.c, name.encode(), sql.encode(), 0, None))

    def endpoint(self):
        return sdk.endpoint(self.c).decode()

    def notification(self, timeout_ms=0):
        n = C.POINTER(Notification)()
        must(sdk.next_notification(self.c, timeout_ms, C.byref(n)))
        return (n[0].channel, n[0].payload) if n else None

    def await_descriptor(self):
        assert select.select([sdk.descriptor(self.c)], [], [], 120)[0], "the descriptor does not become readable"

    def await_result(self, r):
        while not r:
            self.await_descriptor()
            must(sdk.poll(self.c, C.byref(r)))

    def array_of(self, call: Call) -> C.Array:
        array = statements(call.statements, call.timeout_ms)
        if call.way == "prepared":
            must(sdk.prepare(self.c, b"named", array[0].sql, 0, None))
            array[0].sql, array[0].prepared = None, b"named"
        if call.way == "by name":
            name = array[0].sql
            array[0].sql, array[0].prepared = None, name
        return array

    def send(self, calls: list[Call]) -> list[Call]:
        for call in calls:
            if call.syncs:
                sdk.sync(self.c)
            must(sdk.send(self.c, self.array_of(call), len(call.statements)))
        return calls

    def receive(self, call: Call) -> Told:
        return self.call(call, lambda _, r: must(sdk.receive(self.c, C.byref(r))))

    def pipeline(self, calls: list[Call]) -> list[Told]:
        return list(map(self.receive, self.send(calls)))

    def start(self, call, r):
        array = self.array_of(call)
        if call.way == "batch":
            must(sdk.execute_batch(self.c, array, len(array), C.byref(r)))
        elif call.way == "poll":
            must(sdk.send(self.c, array, len(array)))
            self.await_result(r)
        else:
            must(sdk.execute_statement(self.c, array, None if call.way == "no result" else C.byref(r)))

    def read(self, call, r):
        has, data, length = Int(1), Pointer(), C.c_size_t()
        while has:
            if sdk.copy_direction(r) == 1:
                for piece in call.copy:
                    must(sdk.copy_send(r, piece, C.c_size_t(len(piece))))
                must(sdk.copy_finish(r, call.failure))
                yield "stored"
            while sdk.copy_direction(r) == 2 and not must(sdk.copy_receive(r, C.byref(data), C.byref(length))) and length:
                yield from C.string_at(data, length.value).splitlines(True)
            while not must(sdk.next_row(r, C.byref(has))) and has:
                yield [sdk.value(r, i, None) for i in range(sdk.column_count(r))]
            yield sdk.tag(r), sdk.row_count(r)
            must(sdk.next_result(r, C.byref(has)))

    def call(self, call, start=None):
        told, r = Told(), Pointer()
        self.told = told
        try:
            (start or self.start)(call, r)
            for item in self.read(call, r) if r and call.reads else ():
                told.items.append(item)
                if len(told.items) == call.reads:
                    break
        except Failure as e:
            told.error, self.failure = e.args, e
        sdk.result_free(r)
        told.state = chr(sdk.transaction_state(self.c))
        return told


class Postgres(Client):
    """libpq always reads all results. A COPY that the call would not have reached is given up."""
    COPY_OUT, COPY_IN, FATAL, SINGLE_TUPLE, SYNC, ABORTED = 3, 4, 7, 9, 10, 11

    def __init__(self, host, port, database):
        self.c = pq.connectdb(f"host={host} port={port} user=sherd dbname={database} sslmode=disable gssencmode=disable".encode())
        assert pq.status(self.c) == 0, pq.errorMessage(self.c)
        self.on_notice = OnNotice(lambda _, r: self.told.notices.append(self.error_of(r)))
        pq.setNoticeReceiver(self.c, self.on_notice, None)

    @staticmethod
    def error_of(r):
        return tuple((pq.resultErrorField(r, ord(code)) or b"").decode() for code in "CM")

    def close(self):
        pq.finish(self.c)

    def cancel(self):
        handle = pq.getCancel(self.c)
        pq.cancel(handle, C.create_string_buffer(256), 256)
        pq.freeCancel(handle)

    def prepare(self, name, sql):
        pq.clear(pq.prepare(self.c, name.encode(), sql.encode(), 0, None))

    def notification(self):
        n = pq.notifies(self.c)
        texts = C.cast(n, C.POINTER(Text))
        found = (texts[0], texts[2]) if n else None
        pq.freemem(n)
        return found

    def take(self, call, r, status):
        items, line = self.told.items, Text()
        if status == self.COPY_IN:
            is_reached = call.way != "no result" and not 0 <= call.reads <= len(items)
            for piece in call.copy if is_reached else ():
                pq.putCopyData(self.c, piece, len(piece))
            pq.putCopyEnd(self.c, call.failure if is_reached else b"no data was sent")
        elif status == self.COPY_OUT:
            while pq.getCopyData(self.c, C.byref(line), 0) > 0:
                items.append(line.value)
                pq.freemem(line)
        elif status == self.FATAL:
            self.told.error = self.told.error or self.error_of(r)
        elif status not in (self.SYNC, self.ABORTED):
            items += ["stored"] if self.last == self.COPY_IN else []
            items += [[None if pq.getisnull(r, i, k) else pq.getvalue(r, i, k) for k in range(pq.nfields(r))] for i in range(pq.ntuples(r))]
            items += [] if status == self.SINGLE_TUPLE else [(pq.cmdStatus(r), int(pq.cmdTuples(r) or 0))]
        self.last = status

    def call(self, call):
        self.told, self.last = Told(), None
        is_batch = len(call.statements) > 1
        if is_batch:
            pq.enterPipelineMode(self.c)
        for sql, params in call.statements:
            if call.way == "by name":
                pq.sendQueryPrepared(self.c, sql.encode(), len(params), (Text * len(params))(*params), None, None, 0)
            elif params or is_batch or call.way == "prepared":
                pq.sendQueryParams(self.c, sql.encode(), len(params), None, (Text * len(params))(*params), None, None, 0)
            else:
                pq.sendQuery(self.c, sql.encode())
        pq.pipelineSync(self.c) if is_batch else pq.setSingleRowMode(self.c)
        while (r := pq.getResult(self.c)) or (is_batch and self.last != self.SYNC and pq.status(self.c) == 0):
            if r:
                self.take(call, r, pq.resultStatus(r))
                pq.clear(r)
        pq.exitPipelineMode(self.c)
        self.told.state = "I?TE?"[pq.transactionStatus(self.c)]
        return self.told


def threads_that_take_signals(own):
    """The names of this process's threads, other than those with the ids `own`, that do not block SIGTERM."""
    found = []
    for thread in set(map(int, os.listdir("/proc/self/task"))) - set(own):
        try:
            with open(f"/proc/self/task/{thread}/status") as f:
                facts = dict(line.split(":", 1) for line in f)
        except (FileNotFoundError, ProcessLookupError):
            continue
        if int(facts["Threads"]) > 0 and not int(facts["SigBlk"], 16) >> 14 & 1:  # An ended thread shows zeros.
            found.append(facts["Name"].strip())
    return found
