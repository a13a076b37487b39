#!/usr/bin/python3
"""Writes base/encoding/exceptions.h: where sherd's encodings differ from the converters of ICU 72. It takes some minutes.

    PYTHONPATH=test/integration scripts/encoding_exceptions.py

PostgreSQL decides every byte sequence and character that it converts. Releases up to 1.0.0-rc.1 also converted the others that
the iconv of glibc 2.36 does, and users may have stored those, so they are kept (docs/reference/sql/sessions.md).
"""
import ctypes
import itertools
import pathlib
import platform
import sys
import textwrap
from typing import Any, Iterable

import psycopg2
from postgres import Postgres

TARGET = pathlib.Path(__file__).resolve().parents[1] / "base/encoding/exceptions.h"
# The names of each encoding in ICU and in iconv. ICU lacks LATIN10.
ENCODINGS = {
    "BIG5": ("windows-950-2000", "BIG5"), "EUC_CN": ("ibm-1383", "EUC-CN"), "EUC_JP": ("ibm-954", "EUC-JP-MS"),
    "EUC_KR": ("ibm-970", "EUC-KR"), "EUC_TW": ("euc-tw-2014", "EUC-TW"), "GB18030": ("gb18030", "GB18030"),
    "GBK": ("windows-936-2000", "GBK"), "SJIS": ("ibm-943_P15A-2003", "CP932"), "UHC": ("windows-949-2000", "CP949"),
    "KOI8R": ("KOI8-R", "KOI8-R"), "KOI8U": ("KOI8-U", "KOI8-U"), "WIN866": ("ibm-866", "CP866"),
    **{f"WIN{n}": (f"windows-{n}", f"CP{n}") for n in (874, *range(1250, 1259))},
    **{f"LATIN{i + 1}": (f"ISO-8859-{n}", f"ISO-8859-{n}") for i, n in enumerate((1, 2, 3, 4, 9, 10, 13, 14, 15))},
    "LATIN10": ("ISO-8859-15", "ISO-8859-16"),
    **{f"ISO_8859_{n}": (f"ISO-8859-{n}", f"ISO-8859-{n}") for n in range(5, 9)}}
BASIC_PLANE = [*range(0x80, 0xd800), *range(0xe000, 0x10000)]
CONVERTIBLE = """CREATE FUNCTION convertible(candidates bytea[], a name, b name, OUT source bytea, OUT result bytea)
    RETURNS SETOF record LANGUAGE plpgsql AS $$ BEGIN FOREACH source IN ARRAY candidates LOOP
        BEGIN result := convert(source, a, b); RETURN NEXT; EXCEPTION WHEN data_exception THEN END;
    END LOOP; END $$"""

Table = dict[int, int]  # From a code, which is a byte sequence as a big-endian number, to a code point, or the reverse.
Pairs = Iterable[tuple[bytes, bytes]]
libc, icu = ctypes.CDLL(None), ctypes.CDLL("libicuuc.so.72")
libc.iconv_open.restype = icu.ucnv_open_72.restype = ctypes.c_void_p


def sequences(name: str) -> list[bytes]:
    """All that can be a character, except those of GB18030 beyond the basic plane, which encoding.c computes."""
    high, rows, digits = range(0x80, 0x100), range(0xa1, 0xff), range(0x30, 0x3a)
    shapes: list[list[Iterable[int]]] = [[high]]
    if not name.startswith(("KOI", "WIN", "LATIN", "ISO")):
        shapes.append([high, range(1, 0x100)])
    if name == "EUC_JP":
        shapes.append([[0x8f], rows, rows])
    if name == "EUC_TW":
        shapes.append([[0x8e], range(0xa1, 0xb1), rows, rows])
    if name == "GB18030":
        shapes.append([range(0x81, 0x85), digits, range(0x81, 0xff), digits])
    return [bytes(sequence) for shape in shapes for sequence in itertools.product(*shape)]


def by_postgres(cursor: Any, candidates: list[bytes], source: str, target: str) -> Pairs:
    cursor.execute("SELECT * FROM convertible(%s, %s, %s)", (candidates, source, target))
    return [(bytes(a), bytes(b)) for a, b in cursor]


def by_iconv(candidates: list[bytes], source: str, target: str) -> Pairs:
    converter, out = ctypes.c_void_p(libc.iconv_open(target.encode(), source.encode())), ctypes.create_string_buffer(16)
    for text in candidates:
        room = ctypes.c_size_t(len(out))
        to = ctypes.byref(ctypes.c_void_p(ctypes.addressof(out))), ctypes.byref(room)
        result = libc.iconv(converter, ctypes.byref(ctypes.c_char_p(text)), ctypes.byref(ctypes.c_size_t(len(text))), *to)
        libc.iconv(converter, None, None, *to)
        if result != -1:
            yield text, out.raw[:len(out) - room.value]


def by_icu(candidates: list[bytes], name: str) -> Table:
    error, table = ctypes.c_int(), {}
    converter = ctypes.c_void_p(icu.ucnv_open_72(name.encode(), ctypes.byref(error)))
    icu.ucnv_setToUCallBack_72(converter, icu.UCNV_TO_U_CALLBACK_STOP_72, None, None, None, ctypes.byref(error))
    for text in candidates:
        error, at = ctypes.c_int(), ctypes.cast(ctypes.c_char_p(text), ctypes.c_void_p)
        end = ctypes.c_void_p((at.value or 0) + len(text))
        icu.ucnv_reset_72(converter)
        character = icu.ucnv_getNextUChar_72(converter, ctypes.byref(at), end, ctypes.byref(error))
        if error.value <= 0 and at.value == end.value:
            table[int.from_bytes(text)] = character
    return table


def reading(pairs: Pairs) -> Table:
    return {int.from_bytes(code): ord(utf8.decode()) for code, utf8 in pairs if len(utf8.decode()) == 1}


def writing(pairs: Pairs) -> Table:
    return {ord(utf8.decode()): int.from_bytes(code) for utf8, code in pairs}


def wanted(cursor: Any, name: str) -> tuple[Table, Table]:
    codes, table = sequences(name), ENCODINGS[name][1]
    read = reading(by_iconv(codes, table, "UTF-8"))
    # PostgreSQL reads seven codes of BIG5 as U+FFFD, and writes some characters in plane 14 of EUC_TW, which it cannot read.
    read |= {code: c for code, c in reading(by_postgres(cursor, codes, name, "UTF8")).items() if c != 0xfffd or name != "BIG5"}
    characters = [chr(c).encode() for c in sorted({*BASIC_PLANE, *read.values()})]
    write = writing(by_iconv(characters, "UTF-8", table))
    write |= {c: code for c, code in writing(by_postgres(cursor, characters, "UTF8", name)).items() if code >> 16 != 0x8eae}
    return read, write


def ranges(kind: str, pairs: Iterable[tuple[int, int]]) -> list[str]:
    """Joins the pairs in which both the code and the character count up."""
    groups = itertools.groupby(enumerate(sorted(pairs)), lambda item: (item[1][0] - item[0], item[1][1] - item[0]))
    runs = [[pair for _, pair in group] for _, group in groups]
    return [f"{{{kind},{run[0][0]:#x},{run[-1][0]:#x},{run[0][1]:#x}}}," for run in runs]


def spans(kind: str, codes: Table, chosen: set[int]) -> list[str]:
    """Joins the chosen codes that have none of the others between them."""
    runs = [list(run) for is_chosen, run in itertools.groupby(sorted(codes), chosen.__contains__) if is_chosen]
    return [f"{{{kind},{run[0]:#x},{run[-1]:#x},0}}," for run in runs]


def exceptions(name: str, read: Table, write: Table) -> list[str]:
    base = by_icu(sequences(name), ENCODINGS[name][0])
    if name == "EUC_TW":  # as in make_tables.c
        base |= {0x8ea10000 | code: c for code, c in base.items() if code >> 8 in range(0xa1, 0xff)}
    lowest = {c: code for code, c in sorted(read.items(), reverse=True)}
    others = {(code, c) for c, code in write.items() if lowest.get(c) != code}
    return [*spans("REFUSE", base | read, base.keys() - read.keys()), *ranges("READ", read.items() - base.items()),
            *spans("PREFER", read, {code for code, _ in others & read.items()}), *ranges("WRITE", others - read.items())]


def text_of(tables: dict[str, tuple[Table, Table]]) -> str:
    lines = ["#define ENCODINGS(X)"]
    for name, (read, write) in tables.items():
        words = [f'X("{name}",', f'"{ENCODINGS[name][0]}",', *exceptions(name, read, write), "{END,0,0,0})"]
        lines += textwrap.wrap(" ".join(words), 120, initial_indent="    ", subsequent_indent="      ", break_on_hyphens=False)
    return ("/* Generated by scripts/encoding_exceptions.py. Do not edit. Only make_tables.c includes this file. */\n"
            "#ifndef BASE_ENCODING_EXCEPTIONS_H\n#define BASE_ENCODING_EXCEPTIONS_H\n\n/* clang-format off */\n"
            + " \\\n".join(lines) + "\n/* clang-format on */\n\n#endif\n")


def main() -> None:
    if platform.libc_ver() != ("glibc", "2.36"):
        sys.exit("this needs the iconv of glibc 2.36, which Debian 12 has")
    with Postgres() as pg:
        cursor = psycopg2.connect(host="127.0.0.1", port=pg.port, user="sherd").cursor()
        cursor.execute(CONVERTIBLE)
        tables = {name: wanted(cursor, name) for name in ENCODINGS}
    TARGET.write_text(text_of(tables))


if __name__ == "__main__":
    main()
