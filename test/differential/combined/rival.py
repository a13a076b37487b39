"""Makes sherd run statements and transactions again because of real conflicts. PostgreSQL plays the same script without them.

The rival is a third connection that writes the one row of tools.contested:

- A transaction block reads the row after BEGIN and writes it before COMMIT. The rival writes it in between, so the block is replayed.
  If the script changes the rate just before the block, the rival does that too at this later moment. The block then has to give the
  answers that follow from the new rate, or fail with 40001.
- A DO block outside of a transaction block reads the row at its MEET_RIVAL and then waits to write it, until the rival has committed a
  write of its own. So the DO block is retried.
"""
import re

from model import CODE
from player import MEET_RIVAL, Conflict, Player

CONFLICTS = "conflicts"  # its name among the switches
CHANGE_RATE = f"UPDATE {CODE}.rate SET n = n + 1"
READ, WRITE = "SELECT count(*) FROM tools.contested WHERE n >= 0", "UPDATE tools.contested SET n = n + 1"
CONTESTED = ("CREATE SCHEMA tools; GRANT USAGE ON SCHEMA tools TO PUBLIC; CREATE TABLE tools.contested (id int PRIMARY KEY, n int); "
             "INSERT INTO tools.contested VALUES (1, 0); GRANT ALL ON tools.contested TO PUBLIC")
MEETING = f"{READ.replace('SELECT', 'PERFORM')}; {WRITE};"
# A block with such a statement is never replayed (docs/using/transactions.md), so a conflict would only end the case.
NOT_REPLAYED = re.compile(r"(CREATE|ALTER|DROP|TRUNCATE|REINDEX|REFRESH) |DECLARE \w+ SCROLL|BEGIN.*READ COMMITTED|ROLLBACK$"
                          r"|.*pg_advisory_unlock")


class ContestedPlayer(Player):
    def __init__(self, port):
        super().__init__(port, True)
        self.control.must(CONTESTED)
        self.contest([])

    def begin(self, settings=()):
        super().begin((*settings, "SET sherd.reserve_reads = off"))  # The rival would wait instead of causing a second run.

    def contest(self, steps):
        """Chooses the blocks of the script that is played next, by the numbers of their first and last steps."""
        self.is_contesting, self.begins, self.commits, begin = bool(steps), set(), set(), None
        self.postponed = None  # the number of a change of the rate that the rival has yet to make
        self.conflicts = 0
        for at, step in enumerate(steps):
            text = step.text(True)
            begin = at if text.startswith("BEGIN") else begin
            if NOT_REPLAYED.match(text) or step.session != 0 and begin == at:
                begin = None
            elif text == "COMMIT" and begin is not None:
                self.begins.add(begin)
                self.commits.add(at)
                begin = None

    def play(self, step, more=()):
        at, session = len(self.outcome.answers), self.sessions[0]
        if at + 1 in self.begins and step.sql == CHANGE_RATE:
            self.postponed = at
            self.outcome.answers.append(None)
            return None
        if at in self.commits:
            self.cause_replay()
        is_retried = self.is_contesting and session.status == "I" and not self.waiting and MEET_RIVAL in step.text(True)
        answer = self.cause_retry(step) if is_retried else super().play(step, more)
        if at in self.begins:
            session.must(READ)
        if (is_retried or at in self.commits) and answer is not None and answer.error == "40001":
            raise Conflict(self.postponed)
        if at in self.commits:
            self.postponed = None
        return answer

    def cause_replay(self):
        if self.postponed is not None:
            self.outcome.answers[self.postponed] = self.control.ask(CHANGE_RATE)
        if self.sessions[0].status == "T":
            self.control.must(WRITE)
            self.conflicts += 1
            answer = self.sessions[0].ask(WRITE)
            if answer.error:
                raise Conflict(self.postponed) if answer.error == "40001" else RuntimeError(f"{WRITE}: {answer}")

    def cause_retry(self, step):
        session, rival = self.sessions
        rival.must(f"BEGIN; {WRITE}")
        session.send([step.text(True).replace(MEET_RIVAL, MEETING)], None, step.is_extended)
        answer = self.answer_unless_blocked(0)
        rival.must("COMMIT")
        self.conflicts += answer is None
        self.outcome.answers.append(answer or session.receive())
        return self.outcome.answers[-1]
