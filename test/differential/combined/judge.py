"""Plays a script on sherd and decides whether its outcome is one that PostgreSQL could have had."""
import collections
import re

from player import Step, Stuck
from wire import row

# A statement whose rows break several rules may report any of them: integrity, a view's or a policy's check, a bad value, a row that is
# reached twice.
FAULTS_OF_ROWS = ("21", "22", "23", "27", "44", "42501")
# Follows a statement that sherd may accept although PostgreSQL has refused it, so that both servers go on from the same state.
UNDO = ["SELECT 'undo'::int"]
# Stores the rows of all tables anew: by their first columns (1), the reverse of that (-1), or in the order of a hash.
REARRANGE = """
CREATE SCHEMA tools; GRANT USAGE ON SCHEMA tools TO PUBLIC;
CREATE FUNCTION tools.rearrange(way int) RETURNS void LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE t record; place tid;
BEGIN
    FOR t IN SELECT DISTINCT ON (c.oid) c.oid::regclass AS name, attname FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
             WHERE relkind = 'r' AND c.oid >= 16384 AND attnum > 0 AND NOT attisdropped ORDER BY c.oid, attnum LOOP
        FOR place IN EXECUTE format('SELECT ctid FROM %s x ORDER BY %s', t.name,
                                    CASE way WHEN 1 THEN 'x' WHEN -1 THEN 'x DESC' ELSE format('md5(x::text || %s)', way) END) LOOP
            EXECUTE format('UPDATE %s SET %I = %2$I WHERE ctid = $1', t.name, t.attname) USING place;
        END LOOP;
    END LOOP;
END $$"""
ARRANGEMENTS = (1, -1, *range(2, 14))

# at: the number of the step. kind: the same for differences that look alike. ours: sherd's answer.
Difference = collections.namedtuple("Difference", "at kind text ours")
REFUSED, WAITS, CHECK = "refused", "waits", "sherd_check() finds damage"


def may_be_accepted(step, right):
    """Whether PostgreSQL's error comes from a restriction that sherd does not have (docs/SQL.md): uniqueness is checked row by row, a
    table cannot be changed under a cursor or with deferred checks pending, and a row that was waited for cannot have moved to another
    partition."""
    return right.error == "23505" and step.may_pass_through_duplicates or right.error in ("55006", "40001")


def verb(step):
    text = str(step.sql)
    return "a probe" if step.is_probe else " ".join(re.findall(r"^\w+|^-- pg_dump|ON CONFLICT|RENAME|TYPE", text)[:2])


def compare(at, step, right, ours):
    """The Difference between two answers, or None."""
    if right.error and ours.error:
        if right.error == ours.error or right.error.startswith(FAULTS_OF_ROWS) and ours.error.startswith(FAULTS_OF_ROWS):
            return None
        if may_be_accepted(step, right) and not ours.error.startswith(("XX", "40")):
            return None
    if ours.error == "0A000":
        return Difference(at, REFUSED, ours.message, ours)
    if right.error or ours.error:
        kind = f"{verb(step)}: {ours.error or 'success'} instead of {right.error or 'success'}"
        return Difference(at, kind, f"sherd:      {ours}\nPostgreSQL: {right}", ours)
    if right.results == ours.results:
        return None
    for number, (theirs, mine) in enumerate(zip(right.results, ours.results)):
        if theirs != mine:
            only = [[row(r) for r in (collections.Counter(a[1]) - collections.Counter(b[1])).elements()][:6]
                    for a, b in ((mine, theirs), (theirs, mine))]
            return Difference(at, f"{verb(step)}: other rows", f"in result {number + 1}, only sherd: {mine[0]} {only[0]}\n"
                              f"only PostgreSQL: {theirs[0]} {only[1]}", ours)
    return Difference(at, f"{verb(step)}: other rows", f"sherd:      {ours}\nPostgreSQL: {right}", ours)


class Judge:
    def __init__(self, postgres, sherd):
        self.postgres, self.sherd = postgres, sherd
        postgres.control.must(REARRANGE)
        self.has_check = sherd.control.ask("SELECT * FROM sherd_check()").error != "42883"
        self.has_fast_writes = sherd.control.ask("SHOW sherd.fast_writes").error is None

    def expected(self, steps):
        """PostgreSQL's outcome; None if the steps are no complete script."""
        self.postgres.begin()
        try:
            for step in steps:
                self.postgres.play(step)
        except Stuck:
            return None
        finally:
            outcome = self.postgres.end()
        return outcome if all(a is not None and a.error != "40P01" for a in outcome.answers) else None

    def first_difference(self, steps, right, settings):
        """Plays the steps on sherd up to the first difference from the outcome right. sherd's own check follows in any case."""
        self.sherd.begin(settings)
        difference = self.play(steps, right)
        self.sherd.end()
        return self.check(len(self.sherd.outcome.answers) - 1) or difference

    def play(self, steps, right):
        """After a difference it goes on to the next probe, so that an excuse has to explain the rows too."""
        answers, found = self.sherd.outcome.answers, None
        for at, step in enumerate(steps):
            waiting = list(self.sherd.waiting.values())
            try:
                self.sherd.play(step, UNDO if not found and may_be_accepted(step, right.answers[at]) and step.data is None else ())
            except Stuck:
                return found or Difference(waiting[0], WAITS, verb(steps[waiting[0]]), None)
            for done in at, *waiting:
                found = found or answers[done] and compare(done, steps[done], right.answers[done], answers[done])
            if found and step.is_probe:
                break
        return found

    def check(self, at):
        if not self.has_check:
            return None
        answer = self.sherd.control.ask("SELECT * FROM sherd_check()")
        return Difference(at, CHECK, str(answer)[:600], answer) if answer.error or answer.results[0][1] else None

    # ---- outcomes that are right although they differ from the recorded one ----

    def excuse(self, steps, difference):
        """Why the difference that sherd has just shown is none, or None. The proof is a run in which PostgreSQL gives all of sherd's
        answers too."""
        if difference.kind in (REFUSED, WAITS):
            return f"{difference.kind}: {difference.text}"
        if difference.kind == CHECK or difference.ours.error and not difference.ours.error.startswith(FAULTS_OF_ROWS):
            return None
        ours = self.sherd.outcome
        order = list(range(len(ours.answers)))
        completed = sorted((n for n in order if ours.answers[n]), key=lambda n: ours.resumed[n] + 0.5 if n in ours.resumed else n)
        # Everything agreed up to the last probe before the difference.
        since = max((n for n in range(difference.at) if steps[n].is_probe), default=0)
        if any(n > since for n in ours.resumed):
            if self.agrees(steps, completed, ours):
                return "a statement that waited has run again, after the other transaction"
        if steps[difference.at].sql == "COMMIT" and any(steps[n].session for n in order[since:]):
            serial = sorted(order[since + 1:], key=lambda n: (steps[n].is_probe, steps[n].session != steps[difference.at].session))
            if self.agrees(steps, order[:since + 1] + serial, ours):
                return "of two transactions with the same deferred key, the first to commit has won"
        for way in ARRANGEMENTS:
            if self.agrees(steps, completed if way % 2 == 0 else order, ours, since, way):
                return "PostgreSQL gives this outcome when its rows are stored in another order"
        return None

    def agrees(self, steps, order, ours, since=None, way=None):
        """Whether PostgreSQL, given the steps in this order, answers as sherd did. From step since on, its rows are rearranged before
        each statement that runs alone."""
        pg, places = self.postgres, {}
        pg.begin()
        try:
            for n in order:
                step = steps[n]
                is_alone = pg.sessions[1 - step.session].status == "I" and pg.sessions[step.session].status != "E" and not pg.waiting
                if way is not None and n > since and is_alone and not step.is_probe:
                    pg.play(Step(f"SET enable_indexscan = off; SET enable_bitmapscan = off; SELECT tools.rearrange({way})", step.session))
                places[n] = len(pg.outcome.answers)
                pg.play(step)
        except Stuck:
            return False
        finally:
            answers = pg.end().answers
        return all(ours.answers[n] is None or answers[at] is not None and compare(n, steps[n], answers[at], ours.answers[n]) is None
                   for n, at in places.items())
