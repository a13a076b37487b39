"""Reads and changes the state store of a server that is down."""
import ctypes
import pathlib
import struct

from server import expect

BLOCK, HEAD = 32768, struct.Struct("<IH")


def crc32c(data, crc=0):
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def unsalt(log):
    """LevelDB itself cannot read the records whose checksums are salted (base/store/store_log.c)."""
    data, at, is_salted = bytearray(log.read_bytes()), 0, False
    seed = crc32c(f"{log.parent.name}/{log.name}".encode()) | 1
    while at + HEAD.size < len(data):
        stored, length = HEAD.unpack_from(data, at)
        end = at + HEAD.size + 1 + length
        if not is_salted:  # Salts can begin within a file, but they do not end.
            crc = crc32c(data[at + HEAD.size:end])
            is_salted = stored != ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF
        if is_salted:
            HEAD.pack_into(data, at, stored ^ crc32c(struct.pack("<Q", at), seed), length)
        at = end if -end % BLOCK > HEAD.size else end + -end % BLOCK
    log.write_bytes(data)


class Database:
    """A LevelDB database, opened with Debian's unchanged library."""

    def __init__(self, path):
        for log in pathlib.Path(path).glob("*.log"):
            unsalt(log)
        self.library = ctypes.CDLL("libleveldb.so")
        self.error = ctypes.c_char_p()
        options = self.call("options_create")
        self.call("options_set_paranoid_checks", options, 1)  # Otherwise it skips invalid records in silence.
        self.db = self.call("open", options, path.encode(), ctypes.byref(self.error))

    def call(self, name, *args, returns=ctypes.c_void_p):
        function = getattr(self.library, "leveldb_" + name)
        function.restype = returns
        result = function(*args)
        expect(self.error.value is None, f"LevelDB: {self.error.value}")
        return ctypes.c_void_p(result) if returns is ctypes.c_void_p else result

    def items(self):
        iterator, length = self.call("create_iterator", self.db, self.call("readoptions_create")), ctypes.c_size_t()
        found = []
        self.call("iter_seek_to_first", iterator)
        while self.call("iter_valid", iterator, returns=ctypes.c_uint8):
            found.append([ctypes.string_at(self.call(part, iterator, ctypes.byref(length)), length.value)
                          for part in ("iter_key", "iter_value")])
            self.call("iter_next", iterator)
        self.call("iter_get_error", iterator, ctypes.byref(self.error))
        self.call("iter_destroy", iterator)
        return found

    def put(self, key, value):
        self.call("put", self.db, self.call("writeoptions_create"), key, ctypes.c_size_t(len(key)), value,
                  ctypes.c_size_t(len(value)), ctypes.byref(self.error))

    def close(self):
        self.call("close", self.db)
