"""Runs a plan on PostgreSQL, and records the *script*: the steps as they were sent, each with who has answered what and who waits.

A step of a session that waits is put off until that session is free. Where PostgreSQL's own result would be a matter of chance,
because two waiters could race each other once they wake, the later one is cancelled.
"""
import asyncio
from typing import NamedTuple

import deliberate
from link import Link
from plans import READ_ALL, RESET, ROLLBACK, UNLOCK_ALL, Event, Step

LOOK_SECONDS = 0.002
CANCEL = Step(("-- its statement is cancelled",), frozenset({"cancel"}))


class Line(NamedTuple):
    session: int  # None for an Event
    action: tuple  # a Step or an Event
    answers: dict  # by session, those that have arrived since the line before
    waits: dict  # by session, the sessions that it waits for, directly or through others

    @property
    def deadlocked(self):
        return {session for session, holders in self.waits.items() if session in holders}


class Session:
    def __init__(self, link):
        self.link = link
        self.step = None  # under way
        self.has_session_locks = self.is_awaited = False
        self.ever_written = set()
        self.begin_afresh()

    def begin_afresh(self):
        # What the steps of its open transaction have done. The tags include their SQLSTATEs.
        self.tags, self.uses, self.locks, self.owns, self.inserts, self.writes = set(), set(), set(), set(), set(), ()

    def note_sent(self, step):
        self.step = step
        self.tags |= step.tags
        self.uses |= step.uses
        self.locks |= step.locks
        self.owns |= step.owns
        self.inserts.update(step.writes if "insert" in step.tags else ())
        self.writes += step.writes
        self.ever_written.update(step.writes)
        self.has_session_locks = (self.has_session_locks or "session" in step.tags) and step is not UNLOCK_ALL


def send(link, step, number):
    statements = [sql.replace("#", str(number)) for sql in step.sql]
    return link.pipeline(statements) if step.is_pipeline else link.query("; ".join(statements))


def closure(waits):
    """Adds to each waiter's holders those that they wait for."""
    for _ in waits:
        waits = {s: holders.union(*(waits.get(h, ()) for h in holders)) for s, holders in waits.items()}
    return waits


def could_race(a, b):
    """A bare request for a table or an advisory lock has its place in a queue, and does nothing once it is granted."""
    if "request" in a.tags or "request" in b.tags:
        return False
    return bool(a.locks & (b.locks | b.reads) or b.locks & a.reads)


async def end_all(links, cancel):
    """Ends what the sessions run and hold. cancel(session) is a coroutine."""
    todo = set(range(len(links)))
    while todo:
        for session in sorted(todo):
            if links[session].is_busy:
                await cancel(session)
                await asyncio.wait([links[session].future], timeout=0.05)
            if not links[session].is_busy:
                await links[session].rows("ROLLBACK; SELECT pg_advisory_unlock_all()")
                todo.remove(session)


class Recorder:
    """Five connections to PostgreSQL, and a pair of tables."""

    def __init__(self, control, links, numbers, counts):
        self.control, self.links, self.numbers, self.counts = control, links, numbers, counts
        self.session_of = {link.pid: i for i, link in enumerate(links)}
        self.sessions, self.lines, self.number = [], [], None

    @classmethod
    async def open(cls, port, numbers, counts):
        """numbers: by layout, that of its tables."""
        control, *links = [await Link.open(port) for _ in range(5)]
        return cls(control, links, numbers, counts)

    async def cancel(self, session):
        await self.control.rows(f"SELECT pg_cancel_backend({self.links[session].pid})")

    async def settle(self):
        """Returns the waits once all sessions are idle or wait. A look at several is not atomic, so two in a row must agree."""
        before = None
        while busy := [s.link for s in self.sessions if s.link.is_busy]:
            if before is None and (await asyncio.wait([b.future for b in busy], timeout=LOOK_SECONDS, return_when="FIRST_COMPLETED"))[0]:
                if len(busy) == 1:
                    break
                busy = [b for b in busy if b.is_busy]
            rows = await self.control.rows(
                f"SELECT p, unnest(pg_blocking_pids(p)) FROM unnest('{{{','.join(b.pid for b in busy)}}}'::int[]) p")
            waits = {}
            for waiter, holder in rows:
                waits.setdefault(self.session_of[waiter], set()).add(self.session_of[holder])
            if len(waits) == len(busy) and (len(busy) <= 1 or waits == before):
                return closure(waits)
            before = waits if len(waits) == len(busy) else None
        return {}

    async def note(self, session, action):
        waits, answers = await self.settle(), {}
        for i, s in enumerate(self.sessions):
            if s.step is not None and i not in waits:
                answers[i], s.step = s.link.future.result(), None
                s.tags.add(answers[i].sqlstate)
                if answers[i].status == "I":
                    s.begin_afresh()
        if any(answer.sqlstate == "40P01" for answer in answers.values()):  # PostgreSQL sees some cycles without its timer.
            involved = {*answers, *waits}
            answers, waits = {}, dict.fromkeys(involved, involved)
        for i, s in enumerate(self.sessions):
            s.is_awaited = any(i in holders for holders in waits.values())
        self.lines.append(Line(session, action, answers, waits))

    async def send_impatient(self, me, step):
        """A short lock_timeout is kept only if it expires, since a busy cluster may take that long without any holder."""
        def under(timeout):
            return step._replace(sql=(f"SET LOCAL lock_timeout = '{timeout}'", *step.sql, "SET LOCAL lock_timeout = 0"))
        answer = await send(me.link, under("10ms"), self.number)
        return under("10ms" if answer.sqlstate == "55P03" else "1h")

    async def take(self, session, step):
        me = self.sessions[session]
        if "impatient" in step.tags and not any(s.step for s in self.sessions):
            step = await self.send_impatient(me, step)
        else:
            send(me.link, step, self.number)
        me.note_sent(step)
        await self.note(session, step)
        if me.step is None or self.lines[-1].deadlocked:
            return
        if "cancelled" in step.tags or any(s is not me and s.step is not None and could_race(s.step, step) for s in self.sessions):
            await self.cancel(session)
            await me.link.future
            await self.note(session, CANCEL)
            if "block" in step.tags and not self.lines[-1].deadlocked:
                await self.take(session, ROLLBACK)
        elif len(self.lines[-1].waits) > 2:
            self.lines.append(Line(None, Event("linger"), {}, self.lines[-1].waits))

    def is_left_out(self, session, step, planned):
        me = self.sessions[session]
        if me.link.status == "E" and not step.tags & {"end", "undo"}:
            return True
        if me.link.status == "I" and step.is_pipeline and "table" in step.tags:  # Shrinking has dropped its BEGIN.
            return True
        others = [s for s in self.sessions if s is not me]
        rule = next((rule for rule in deliberate.RULES if rule(step, me, others, planned)), None)
        if rule is not None:
            self.counts[f"left out: {rule.__name__}"] += 1
        return rule is not None

    def next_entry(self, left, ends_late):
        """After the plan, the sessions release what they still hold."""
        first = {}
        for i, (session, _) in enumerate(left):
            if session is None or self.sessions[session].step is None:
                first.setdefault(session, i)
        if first:
            return left.pop(min(first.values(), key=lambda i: (ends_late and left[i][0] is not None and "end" in left[i][1].tags, i)))
        for session, s in enumerate(self.sessions):
            if s.step is None and (s.link.status != "I" or s.has_session_locks):
                return session, ROLLBACK if s.link.status != "I" else UNLOCK_ALL
        return None

    async def record(self, plan):
        """Returns the lines. A deadlock is the last one, because the two systems choose its victim differently."""
        self.sessions = [Session(link) for link in self.links[:len(plan.sessions)]]
        self.lines, self.number = [], self.numbers[plan.layout]
        await self.control.rows(RESET.replace("#", str(self.number)))
        steps = [step for session, step in plan.entries if session is not None]
        planned = {plan.layout}.union(*(step.tags | step.locks for step in steps))
        left = list(plan.entries)
        while (entry := self.next_entry(left, plan.ends_late)) is not None:
            session, action = entry
            if session is None:
                self.lines.append(Line(None, action, {}, self.lines[-1].waits if self.lines else {}))
            elif not self.is_left_out(session, action, planned):
                others = [s for s in self.sessions if s is not self.sessions[session]]
                await self.take(session, deliberate.adapted(action, others))
                if self.lines[-1].deadlocked:
                    await end_all(self.links[:len(self.sessions)], self.cancel)
                    return self.lines
        await self.take(0, READ_ALL)
        return self.lines
