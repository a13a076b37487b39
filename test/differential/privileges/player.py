"""Plays a trial on one server. A trial is one definition and one loss of a privilege, and then each statement by each actor."""
import contextlib
import re
import select
import time
from typing import NamedTuple

from places import PLACES
from waiting import expect
from ways import SETUP, WAYS, WITNESSES, in_library
from wire import Wire, fields, row

PATIENCE = 120
# "A_as_B" logs in as A and runs SET ROLE B. `member` has only what it inherits from `owner`, and `boss` is a superuser.
ACTORS = ("other", "boss_as_other", "owner", "member", "member_as_owner", "boss")
ACTORS_BY_LOSER = {"nobody": ACTORS, "owner": ("other", "owner", "member", "boss"), "other": ACTORS[:2], "definer": ("other", "boss"),
                   "member": ("member",)}
HOLDERS = ("owner", "other", "definer")
SEALED = re.compile(r"(INDEX|EXCLUDE|PARTITION BY RANGE \(\(<)[^;]*>")
ALONE = re.compile(r"!|VACUUM|(CREATE|REINDEX).* CONCURRENTLY")
PREPARABLE = re.compile(r"(?!.* INTO u)!?(SELECT|TABLE|VALUES|WITH|INSERT|UPDATE|DELETE|MERGE)[^;]*")
WARNED = re.compile(r"(?=.*skipping).*(permission denied|only .* owner)")  # These count as refusals.
NO_WAIT = "no wait"


class Trial(NamedTuple):
    place: str
    way: str
    argument: str  # "column" passes on what the place offers, and "constant" passes 1.
    owner: str  # of the place's objects
    loser: str
    when: str  # "never", "before" or "after" the definition, after the statements are "cached" or "prepared", or while they are "waiting"
    means: str  # The loser had the privilege by a "grant" to itself, or to its "group", which it then leaves.

    def __str__(self):
        return " ".join(self)

    def actors(self):
        return ACTORS_BY_LOSER[self.loser]

    def fill_in(self, sql):
        expression = in_library(WAYS[self.way].expression, "sealed" if SEALED.search(sql) else "plain")
        if self.argument == "constant":
            expression = f"(@ * {expression.replace('@', '1')})"
        return re.sub(r"<(\S+?)>", lambda m: expression.replace("@", m[1]), sql)

    def changes(self):
        """The SQL that takes the privilege from PUBLIC, takes it from the loser, returns it to the loser, and returns it to PUBLIC."""
        privilege = WAYS[self.way].privilege
        if self.loser == "nobody":
            return "", "", "", ""
        if privilege == "ownership":
            return "", "ALTER TABLE s.t OWNER TO heir", "ALTER TABLE s.t OWNER TO owner", ""
        if privilege == "membership":
            return "", "REVOKE owner FROM member", "GRANT owner TO member", ""

        def each(template):
            return "; ".join(sorted({in_library(template.format(privilege), name) for name in WITNESSES}))
        holders = ", ".join(role + "_group" * (self.means == "group") for role in HOLDERS)
        lose, regain = each(f"REVOKE {{0}} FROM {self.loser}"), each(f"GRANT {{0}} TO {self.loser}")
        if self.means == "group":
            lose, regain = f"REVOKE {self.loser}_group FROM {self.loser}", f"GRANT {self.loser}_group TO {self.loser}"
        return (each(f"REVOKE {{0}} FROM PUBLIC, owner; GRANT {{0}} TO {holders}"), lose, regain,
                each(f"REVOKE {{0}} FROM {holders}; GRANT {{0}} TO PUBLIC"))


class Outcome(NamedTuple):
    state: str  # "ok", a SQLSTATE, or NO_WAIT
    result: str = ""  # command tags and rows, and then the session's role and the rows of t
    roles: str = ""  # those that the function has seen


def messages(sql):
    copied = [(b"d", b"2\t2\n"), (b"c", b"")] if "FROM STDIN" in sql else []
    return [(b"Q", sql.encode() + b"\0"), *copied]


def outcome(answer, probe=()):
    notices = {fields(body)["M"] for kind, body in answer if kind == b"N"}
    roles = ", ".join(sorted(text[3:] for text in notices if text.startswith("as ")))
    if errors := [fields(body)["C"] for kind, body in (*answer, *probe) if kind == b"E"]:
        return Outcome(errors[0], "", roles)
    if any(WARNED.search(text) for text in notices):
        return Outcome("42501", "", roles)
    is_plan = (b"C", b"EXPLAIN\0") in answer
    result = [str(row(body)) if kind == b"D" else body.decode().strip("\0\n") for kind, body in answer if kind in b"DCd" and not is_plan]
    return Outcome("ok", " ".join(result + [str(row(body)) for kind, body in probe if kind == b"D"]), roles)


class Player:
    """Sends all statements of an actor at once, because a round trip costs more than most of them."""

    def __init__(self, port, is_verbose=False):
        settings = {"search_path": "s, public", "default_transaction_isolation": "read committed", "app.mark": "none"}
        self.is_verbose = is_verbose
        self.sessions = {name: Wire(port, timeout=PATIENCE) for name in ("admin", "watcher")}
        self.must("admin", SETUP)
        self.must("admin", "SET search_path = s, public; SET default_transaction_isolation = 'read committed'")
        self.sessions |= {actor: Wire(port, actor.split("_")[0], timeout=PATIENCE, settings=settings) for actor in ACTORS}
        self.pids = {actor: self.sessions[actor].rows("SELECT pg_backend_pid()")[0][0] for actor in ACTORS}

    def send(self, who, *statements):
        if self.is_verbose:
            print("".join(f"/* {who} */ {sql};\n" for sql in statements), end="")
        self.sessions[who].send(*(message for sql in statements for message in messages(sql)))

    def receive(self, who, count):
        return [self.sessions[who].until(b"Z") for _ in range(count)]

    def run(self, who, *statements):
        self.send(who, *statements)
        return self.receive(who, len(statements))

    def must(self, who, *statements):
        statements = [sql for sql in statements if sql]
        for sql, answer in zip(statements, self.run(who, *statements)):
            errors = [fields(body) for kind, body in answer if kind == b"E"]
            expect(not errors, f"{sql}: {errors}")

    @staticmethod
    def script(sql, template):
        """Four messages, of which the second is the statement and the third looks at what it has left."""
        has_rows = not re.match(r"!?(SELECT|TABLE|VALUES)|.*random\(", template)
        probe = "SELECT current_user, current_setting('app.mark')" + ", public.contents()" * has_rows
        if template.startswith("CREATE INDEX CONCURRENTLY"):
            return ["", sql.replace(" ON ", " made ON ", 1), probe, "DROP INDEX IF EXISTS made"]
        return ["", sql, probe, ""] if ALONE.match(template) else ["BEGIN", sql, probe, "ROLLBACK"]

    def attempt(self, actor, scripts):
        answers = self.run(actor, *(sql for script in scripts for sql in script))
        return [outcome(*answers[at + 1:at + 3]) for at in range(0, len(answers), 4)]

    def has_begun_to_wait(self, actor):
        """Or else the statement has ended. Returns the messages that it has sent meanwhile too."""
        session, answer, end = self.sessions[actor], [], time.monotonic() + PATIENCE
        while time.monotonic() < end:
            while session.unread or select.select([session.s], [], [], 0.002)[0]:
                answer.append(session.message())
                if answer[-1][0] == b"Z":
                    return False, answer
            if self.sessions["watcher"].rows(f"SELECT pg_blocking_pids({self.pids[actor]})") != [("{}",)]:
                return True, answer
        raise TimeoutError(f"a statement of {actor} neither ends nor waits for a lock")

    def attempt_waiting(self, actor, script, lose, regain):
        """The session that has locked t takes the privilege away, and commits."""
        self.must("admin", "BEGIN; LOCK s.t")
        self.must(actor, script[0])
        self.send(actor, script[1])
        waits, answer = self.has_begun_to_wait(actor)
        self.must("admin", f"{lose}; COMMIT" if waits else "ROLLBACK")
        answer += self.receive(actor, 1)[0] if waits else []
        probe, _ = self.run(actor, *script[2:])
        self.must("admin", regain * waits)
        return outcome(answer, probe) if waits else Outcome(NO_WAIT)

    def scripts(self, trial, actor):
        """Starts the actor's session afresh, and returns the script of each statement."""
        role = actor.partition("_as_")[2]
        self.must(actor, "DISCARD ALL", role and f"SET ROLE {role}", "PREPARE prepared(int) AS SELECT $1")
        templates = PLACES[trial.place][1]
        texts = [trial.fill_in(template).lstrip("!") for template in templates]
        if trial.when == "prepared":
            chosen = [n for n, template in enumerate(templates) if PREPARABLE.fullmatch(template)]
            for n, answer in zip(chosen, self.run(actor, *(f"PREPARE p{n} AS {texts[n]}" for n in chosen))):
                texts[n] = f"EXECUTE p{n}" if outcome(answer).state == "ok" else texts[n]
        return [self.script(*pair) for pair in zip(texts, templates)]

    def play(self, trial):
        """Returns the outcomes by "actor: statement"."""
        definition, templates = PLACES[trial.place]
        restrict, lose, regain, release = trial.changes()
        with contextlib.ExitStack() as undo:
            def change(sql, inverse):
                self.must("admin", sql)
                undo.callback(self.must, "admin", inverse)

            change("CREATE SCHEMA s; GRANT ALL ON SCHEMA s TO PUBLIC", "DROP SCHEMA s CASCADE")
            if trial.when == "before":
                change(f"{restrict}; {lose}", f"{regain}; {release}")
            defined = outcome(*self.run("admin", f"SET LOCAL ROLE {trial.owner}; {trial.fill_in(definition)}"))
            outcomes = {f"{trial.owner}: definition": defined._replace(result="")}
            if defined.state != "ok":
                return outcomes
            if trial.when == "after":
                change(f"{restrict}; {lose}", f"{regain}; {release}")
            elif trial.when != "before":
                change(restrict, release)
            scripts = {actor: self.scripts(trial, actor) for actor in trial.actors()}
            if trial.when in ("cached", "prepared"):
                for actor, its in scripts.items():
                    self.attempt(actor, its * 2)
                change(lose, regain)
            for actor, its in scripts.items():
                got = [self.attempt_waiting(actor, x, lose, regain) for x in its] if trial.when == "waiting" else self.attempt(actor, its)
                outcomes |= {f"{actor}: {template}": x for template, x in zip(templates, got)}
            return outcomes
