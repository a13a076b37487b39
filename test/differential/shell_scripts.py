"""Random psql scripts for shell.py. A script is a list of pieces, so that a failing one can be reduced."""

import random
from dataclasses import dataclass

VALUES = [
    "'a'", "'it''s; ok'", r"E'b\\\';'", "$$;:a \\q$$", "$x$ $$; $x$", "'two\n\nlines'", "NULL", "''", r"'\'", r"'\.'",
    r"E'tab\t\r\x01'", "'a,\"b|'", "'é日本'", "chr(233)", ":'a'", ":'b'", ":n", "-:n", ":{?a}", ":{?none}", "1::text", "12.50",
    "(ARRAY[1, 2, 3])[2:3]", r"(ARRAY[1, 2])[1\:1]", "/* ; /* ' */ */ 7", "-- ;'\n8", "U&'\\0041'", "'x'\n'y'", "x'1f'",
    "current_user", "current_database()", "current_schema", ":'SQLSTATE'", ":ROW_COUNT", ":'DBNAME'", "repeat('w', 30)",
    "$" + "t" * 70 + "$;$" + "t" * 70 + "$", "CASE WHEN true THEN 1 END",
]
WORDS = [
    "x", "1", "on", "'two words'", r"'it''s\t\x41\101\\'", '"Quoted  name"', ":a", ":'a'", ':"b"', ":n", ":none", ":'none'", ":{?b}",
    "`echo spring`", "`echo :n :'a'`", "`printf 'a\\n\\n'; exit 3`", "a'b c'd", "x;", "';'", "''", "-n", "--", "é", "a::n",
    ":ERROR", ":SQLSTATE", ":ROW_COUNT", ":LAST_ERROR_SQLSTATE", ":SHELL_ERROR", ":SHELL_EXIT_CODE", ":USER", ":ENCODING",
    ":AUTOCOMMIT", ":ON_ERROR_ROLLBACK", ":SERVER_VERSION_NUM", ":LASTOID",
]
CONDITIONS = ["true", "false", "0", "1", "Y", "of", "o", ":ERROR", ":{?a}", ":{?b}", ":none", "`echo on`", "", "t f", "'no'"]
TRANSACTIONS = [
    "BEGIN", "BEGIN", "COMMIT", "commit", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s", "RELEASE s", "END", "COMMIT AND CHAIN",
    "/* c */ start transaction", "DISCARD ALL", "DROP /**/ DATABASE IF EXISTS nowhere", "DROP INDEX CONCURRENTLY IF EXISTS nothing",
]
# No empty statement comes first: directly after a COPY, psql 18.6 can take it for another COPY and skip the rest.
STATEMENTS = [
    "SELECT 1 / 0", "SELEC", "SELECT 1 / (300 - g) FROM generate_series(1, 300) g", "SELECT v FROM t ORDER BY v", "SELECT", "SELECT 0;",
    "DELETE FROM t WHERE v < 'b'", "UPDATE t SET v = v || '+'", "SET search_path = scratch", "SET ROLE ann", "RESET ALL",
    "DO $$BEGIN RAISE NOTICE 'n'; END$$", "COPY (SELECT v FROM t ORDER BY v) TO STDOUT", "SHOW search_path", "SELECT 0; /* only */",
    "INSERT INTO late VALUES (1), (1)", "SELECT 1 AS begin, 2 AS atomic", "SELECT (1; 2)", "SELECT 1)",
    "CREATE FUNCTION nowhere.f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END; DELETE FROM t; END",
]
ENDS = [";"] * 14 + [
    "\n;", r" \g", r" \gx", r" \gset", r" \gset p_", r" \g out", r" \g |cat", r" \g (format=csv null=N)", r" \r", r" \p \g",
    r" \gx ( border=2 ) out", "\n\\echo amid\n;", r" \g no/file", r" \g (border", r" \w out \r", "; -- c", r" \g \g",
    r" \crosstabview", r" \crosstabview 2 A",
]
COMMANDS = [
    r"\x", r"\x on", r"\x auto", r"\x maybe", r"\a", r"\f ,", r"\f", r"\C 'A title'", r"\C", r"\pset null (null)", r"\pset null",
    r"\pset border 0", r"\pset border 2", r"\pset footer", r"\pset footer off", r"\pset format csv", r"\pset format u",
    r"\pset format aligned", r"\pset recordsep #", r"\pset fieldsep_zero", r"\pset recordsep_zero", r"\pset csv_fieldsep ;",
    r"\pset csv_fieldsep .", r"\pset csv_fieldsep ab", r"\pset pager off", r"\pset nothing", r"\pset linestyle ascii", r"\timing off",
    r"\o log", r"\o", r"\o no/file", r"\p", r"\r", r"\g", r"\unset a", r"\unset", r"\nonsense x \echo y", r"\! echo run; exit 2",
    r"\setenv V :n", r"\getenv a V", r"\! echo $V \echo", r"\cd sub", r"\i missing", r"\encoding", r"\encoding nothing",
    r"\set a-b 1", r"\set b it's", r"\else", r"\endif", r"\elif true", r"\prompt 'Name: ' a", r"\unrestrict k", r"\copy t",
    "\\set run 'SELECT 1; SELECT :n'\n:run;", "\\set run '\\\\echo'\n:run :n", "\\set run ':run'\nSELECT :run;",
    r"SELECT $1::text, $2::int \bind 'a b' :n \g", r"""SELECT 1 AS "QUIET", 2 AS n \gset""",
    r"INSERT INTO t VALUES ('w') \watch i=0.001 c=0", r"\sf twice", r"\sf+ twice(int)", r"\sv nothing",
]
SPECIAL = {
    "AUTOCOMMIT": ["off", "off", "on", "", "never"], "ON_ERROR_ROLLBACK": ["on", "on", "off", "interactive", ""],
    "ON_ERROR_STOP": ["on", "off", "0"], "ECHO": ["all", "queries", "errors", "none", "some"], "SHOW_ALL_RESULTS": ["off", "on"],
    "VERBOSITY": ["terse", "verbose", "x"], "SINGLELINE": ["on", "off"], "HISTSIZE": ["5", "many"],
}
CONNECTS = [
    "", "other", "sherd", "other;", '"other"', "- ann", "other ann 127.0.0.1 :PORT", "- - - -", "nowhere", "OTHER", "- nobody",
    "-reuse-previous=on \"dbname='other'\"", "'dbname = other user=ann host=127.0.0.1 port=':PORT", "dbname=other ann",
    "'postgresql://ann@127.0.0.1:':PORT/other", "-reuse-previous=on user=ann", "-reuse-previous=maybe other",
]
UNSUPPORTED = [r"\H", r"SELECT 1 \gdesc", r"\pset format latex", r"\lo_unlink 1", r"\dFp"]
LAST = ["/* from import/*.csv */", "SELECT $$open", "SELECT (1", r"\q", r"SELECT 5 \q", r"\if true", r"\if false"]
LOSSES = [
    "SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(60);",
    "SELECT pg_backend_pid() AS pid \\gset\n\\set gone `$TERMINATE :pid`\n\\unset pid",
]
ENCODINGS = [("LATIN1", "latin1", "café"), ("WIN1251", "cp1251", "я"), ("SJIS", "cp932", "表ソ"), ("BIG5", "big5", "功"),
             ("GB18030", "gb18030", "乗㐀"), ("EUC_KR", "euc_kr", "한")]
OPTIONS = [["-A"], ["--csv"], ["-x"], ["-1"], ["-a"], ["-e"], ["-AF", ";"], ["-Az0"], ["-AR", "#"], ["-P", "null=?"], ["-o", "log"],
           ["-v", "AUTOCOMMIT=off"], ["-v", "ON_ERROR_ROLLBACK=on"], ["-c", "SELECT 1 / 0"], ["-c", r"\set b 2"], ["-f", "sub/inner.sql"]]


@dataclass
class Script:
    options: list
    pieces: list
    included: list  # the pieces of sub/inner.sql
    is_piped: bool


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.pick = self.random.choice
        self.is_quiet = self.chance(0.5)

    def chance(self, probability):
        return self.random.random() < probability

    def some(self, choices, most):
        return self.random.choices(choices, k=self.random.randint(0, most))

    def insert(self):
        return f"INSERT INTO t VALUES ({self.pick(VALUES)})" + self.pick(["", "", " RETURNING v AS a"])

    def select(self):
        names = ["a", *self.some(["b", '"a long name"', '"two\nlines"'], 2)]
        columns = ", ".join(f"{self.pick(VALUES)} AS {name}" for name in names)
        return f"SELECT {columns}" + self.pick(["", "", " WHERE false", "\n\n  FROM generate_series(1, 2)"])

    def sql(self):
        return self.pick([self.insert(), self.insert(), self.select(), self.select(), self.pick(STATEMENTS), self.pick(TRANSACTIONS)])

    def statement(self):
        return self.sql() + self.pick([""] * 6 + [r" \; " + self.sql(), "; " + self.sql()]) + self.pick(ENDS)

    def words(self):
        command = self.pick([r"\echo", r"\echo", r"\qecho", r"\set a", r"\set b"])
        return " ".join([command, *self.some(WORDS, 4)]) + self.pick(["", "", r" \\ " + self.insert() + ";", r"\echo :a"])

    def special(self):
        name = self.pick([*SPECIAL, "AUTOCOMMIT", "ON_ERROR_ROLLBACK"])
        return rf"\unset {name}" if self.chance(0.1) else rf"\set {name} {self.pick(SPECIAL[name])}"

    def command(self):
        # Unlike psql, the shell prints no command tags with \t.
        return self.pick(COMMANDS + [r"\t", r"\t on", "\\t on\nSELECT 1 \\watch 0.001 c=2"] * 2 * self.is_quiet)

    def copy(self):
        table = self.pick(["t", "t (v)", '"t"', "missing", "t (missing)"])
        end = ";" if table != "t" else r" \g"
        rows = "".join(row + "\n" for row in self.some(["one", "x; DELETE FROM t;", ":a", "it's", r"\N", "a\tb", "", r"\\echo"], 3))
        return self.pick([
            f"COPY {table} FROM stdin{end}\n{rows}\\.", f"copy {table} from /**/ STDIN csv; {self.insert()};\n{rows}\\.",
            f"\\copy {table} from stdin\n{rows}\\.", f"{self.sql()} \\; COPY {table} FROM STDIN;\n{rows}\\.",
            f"COPY {table} FROM STDIN \\; COPY t FROM STDIN;\n{rows}\\.\n{rows}\\.",
            f"\\copy (SELECT 'to', 1) to 'a file' csv\n\\copy {table} from 'a file'", f"\\copy {table} from program 'seq 2'",
            f"\\copy {table} from pstdin", r"\copy (SELECT 1) to pstdout", r"\copy (SELECT 2) to stdout;", r"\copy t from missing",
            "\\copy (SELECT 'b') to out binary\n\\copy t from out (format binary)",
        ])

    def gexec(self):
        cells = [self.pick(["NULL", f"$g${self.sql()}$g$", f"$g${self.insert()}$g$", r"'\echo no'"]) for _ in range(4)]
        return "VALUES ({}, {}), ({}, {}) \\gexec".format(*cells)

    def encoded(self):
        name, codec, text = self.pick(ENCODINGS)
        text = text.encode(codec).decode("ascii", "surrogateescape")
        start = self.pick([f"SET client_encoding = '{name}';", f"\\encoding {name}\n", f"BEGIN; SET LOCAL client_encoding = {name};\n",
                           f"SELECT set_config('client_encoding', '{name}', false);\n"])
        use = self.pick([f"INSERT INTO t VALUES (E'{text}') RETURNING v AS {text};", f"COPY t FROM STDIN;\n{text}\n\\.",
                         f"\\set e {text}\nSELECT :'e' AS e \\gset\n\\echo :e", f"SELECT $$INSERT INTO t VALUES ('{text}')$$ \\gexec"])
        if "\\" in text:  # psql scans a whole line in the encoding that it began with.
            start += "\n"
        if ":'e'" in use:  # In a failed transaction the bytes would stay invalid. psql refuses them before its echo, and sherd after it.
            start = "ROLLBACK;\n" + start
        return f"{start}{use}\nCOMMIT; RESET client_encoding;"

    def conditional(self):
        if self.chance(0.15):
            return f"SELECT (1\n\\if {self.pick(CONDITIONS)}\n+ 1)\n\\else\n+ 2)\n\\endif\n;"
        lines = [rf"\if {self.pick(CONDITIONS)}", self.piece()]
        for branch in (rf"\elif {self.pick(CONDITIONS)}", r"\else"):
            lines += [branch, self.piece()] if self.chance(0.4) else []
        return "\n".join([*lines, r"\endif"])

    def restricted(self):
        inner = self.pick([r"\! echo run", r"\set a `echo run >out`", r"\unrestrict other", "INSERT INTO t VALUES ('r');"])
        return f"\\restrict k\n{inner}\n\\unrestrict k"

    def piece(self):
        kinds = [(30, self.statement), (12, self.words), (14, self.command), (7, self.special), (7, self.copy), (7, self.conditional),
                 (3, self.gexec), (3, self.encoded), (1, self.restricted), (5, lambda: self.pick(TRANSACTIONS) + ";"),
                 (3, lambda: r"\connect " + self.pick(CONNECTS)), (1.5, lambda: self.pick(LAST)), (0.6, lambda: self.pick(LOSSES)),
                 (0.3, lambda: self.pick(UNSUPPORTED)), (3, lambda: r"\echo :ERROR :SQLSTATE :ROW_COUNT")]
        return self.random.choices([make for _, make in kinds], [weight for weight, _ in kinds])[0]()

    def short_script(self):
        pieces = ["INSERT INTO t VALUES ('before');", self.piece(), "INSERT INTO t VALUES (:'a' || :'b');"]
        return Script([["-q"], ["-v", "n=41"], ["-v", "a=1"], ["-v", "b=2"]], pieces, [], False)

    def script(self):
        options = [["-v", "n=41"], ["-v", "a=it's"], *[["-q"]] * self.is_quiet, *self.some(OPTIONS, 2)]
        options += self.pick([[], [["-v", "ON_ERROR_STOP=1"]], *[[["-v", "ON_ERROR_STOP=0"]]] * 3])
        pieces = [self.piece() for _ in range(self.random.randint(3, 12))]
        if self.chance(0.2):
            pieces.insert(self.random.randrange(len(pieces)), self.pick([r"\i sub/inner.sql", r"\ir sub/outer.sql;"]))
        if self.chance(0.03):
            pieces.append("SELECT 'open;")
        if self.chance(0.05) and "|cat" not in str(pieces):  # "cat\r" would fail, in a race with the write to it.
            pieces = [piece.replace("\n", "\r\n") + "\r" for piece in pieces]
        included = [self.piece() for _ in range(3)]
        # Unlike earlier releases and the shell, psql 18 reads pstdin beyond an end marker.
        return Script(options, pieces, included, self.chance(0.2) and "pstdin" not in str(included))
