"""Sequences over several routers: setval() on one is followed by nextval() on every other, whatever they had
taken in advance; and no value is given twice."""
import json
import os
import random
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, query
from server import await_that
from transactions.test_replay import expect


def setval_is_followed(cluster):
    conns = [cluster.connect_retry(n) for n in (1, 2, 3)]
    query(conns[0], "CREATE SEQUENCE s")
    for round_ in range(1, 7):
        for c in conns:  # in haste: blocks grow
            for _ in range(8):
                query(c, "SELECT max(nextval('s')) FROM generate_series(1, 40)")
        value = round_ * 1000000
        setter = conns[round_ % 3]
        query(setter, "SELECT setval('s', %s)", (value,))
        got = [query(c, "SELECT nextval('s')")[0][0] for c in conns]
        assert len(set(got)) == 3 and all(value < v < value + 10000 for v in got), (round_, got)
    query(conns[0], "ALTER SEQUENCE s RESTART WITH 7000000")
    got = [query(c, "SELECT nextval('s')")[0][0] for c in conns]
    assert min(got) == 7000000 and len(set(got)) == 3, got
    for c in conns:
        c.close()


def alter_is_waited_for(cluster):
    """At every router, also one that has values in hand, until the transaction ends in either way."""
    one, other = cluster.connect(1), cluster.connect(2)
    query(one, "CREATE SEQUENCE ticket START 1000")
    query(other, "SET lock_timeout = '100ms'")
    for end, first in (("ROLLBACK", 1000), ("COMMIT", 1)):
        query(other, "SELECT max(nextval('ticket')) FROM generate_series(1, 40)")
        query(one, "BEGIN; ALTER SEQUENCE ticket MINVALUE 1 RESTART WITH 1")
        for sql in ("SELECT nextval('ticket')", "SELECT setval('ticket', 5)", "ALTER SEQUENCE ticket INCREMENT 2"):
            expect("55P03", lambda sql=sql: query(other, sql))
        query(one, end)
        got = query(cluster.connect(2), "SELECT nextval('ticket')")[0][0]
        assert first <= got < first + 200, (end, got)
    query(one, "BEGIN; ALTER SEQUENCE ticket INCREMENT 2; SELECT nextval('ticket'); COMMIT")  # it does not wait for itself


def altered_without_gaps(cluster):
    conn = cluster.connect(1)
    query(conn, "CREATE SEQUENCE altered")
    for sql, value in (("SELECT max(nextval('altered')) FROM generate_series(1, 5000)", 5001),
                       ("ALTER SEQUENCE altered OWNER TO pg_database_owner", 5002), ("GRANT USAGE ON altered TO PUBLIC", 5003),
                       ("BEGIN; ALTER SEQUENCE altered INCREMENT 50; SAVEPOINT s", 5053), ("ROLLBACK TO s", 5103), ("COMMIT", 5153),
                       ("BEGIN; ALTER SEQUENCE altered INCREMENT -1", 5152), ("ROLLBACK", 5203),
                       ("BEGIN; ALTER SEQUENCE altered MAXVALUE 5210 CYCLE", 1), ("COMMIT", 51),
                       ("ALTER SEQUENCE altered INCREMENT 2", 53), ("ALTER SEQUENCE altered RESTART 7", 7)):
        query(conn, sql)
        got = query(conn, "SELECT nextval('altered')")
        assert got == [(value,)], (sql, got)


def nothing_twice(cluster):
    seen, errors = [], []

    def take(node):
        try:
            c = cluster.connect(node)
            mine = []
            for i in range(60):
                n = 1 + i % 25
                mine += [r[0] for r in query(c, f"SELECT nextval('t') FROM generate_series(1, {n})")]
            assert mine == sorted(mine)
            seen.extend(mine)
        except Exception as e:  # shown by the main thread
            errors.append(e)

    c = cluster.connect(1)
    query(c, "CREATE SEQUENCE t")
    threads = [threading.Thread(target=take, args=(1 + i % 3,)) for i in range(6)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    assert not errors, errors
    assert len(seen) == len(set(seen)) > 0


def rest_of_a_block(cluster):
    """It comes back after the lease, unless another node has drawn or set the sequence meanwhile, even to the block's end."""
    one, two = cluster.connect(1), cluster.connect(2)
    for name in ("alone", "drawn", "moved"):
        query(one, f"CREATE SEQUENCE {name}")
        query(one, f"SELECT nextval('{name}') FROM generate_series(1, 4)")
    others = query(two, "SELECT nextval('drawn'), setval('moved', 7)")[0][0]  # returns when the leases have run out
    assert query(one, "SELECT last_value FROM alone") == [(4,)]
    assert query(one, "SELECT nextval('alone'), nextval('drawn'), nextval('moved')") == [(5, others + 1, 8)]


def last_value_covers_all_nodes(cluster):
    """pg_dump reads it. A smaller value would be handed out again after a restore."""
    one, two = cluster.connect(1), cluster.connect(2)
    query(one, "CREATE SEQUENCE dumped")
    for _ in range(5):
        query(one, "SELECT nextval('dumped') FROM generate_series(1, 4)")
        drawn = query(two, "SELECT nextval('dumped')")[0][0]
        for sql in ("SELECT last_value FROM dumped", "SELECT pg_sequence_last_value('dumped')"):
            last = query(one, sql)[0][0]
            assert last >= drawn, f"{sql} gives {last} after {drawn} was drawn"


def large_blocks(cluster):
    """They are fetched ahead. One node alone leaves no gap, and several give no value twice."""
    count = 60000
    draw = f"SELECT array_agg(nextval('wide')) FROM generate_series(1, {count})"
    one = cluster.connect(1)
    query(one, "CREATE SEQUENCE wide INCREMENT 3")
    assert query(one, draw)[0][0] == list(range(1, 3 * count, 3))
    query(one, "SELECT setval('wide', 10)")
    assert query(one, "SELECT nextval('wide')") == [(13,)]
    with ThreadPoolExecutor() as pool:
        drawn = list(pool.map(lambda node: query(cluster.connect(node), draw)[0][0], (1, 1, 2, 3)))
    assert all(values == sorted(values) for values in drawn)
    assert len(set().union(*drawn)) == 4 * count
    query(one, "CREATE SEQUENCE ending START 9223372036854770808")
    assert query(one, "SELECT max(nextval('ending')) FROM generate_series(1, 5000)") == [(2 ** 63 - 1,)]
    expect("2200H", lambda: query(one, "SELECT nextval('ending')"))


def new_values_after_a_deadlock(cluster):
    """The victim's second run must not replace the winner's value with the lower one of its first run."""
    winner, victim, observer = (cluster.connect(1) for _ in range(3))
    query(winner, "CREATE TABLE versions (id int PRIMARY KEY, v serial); INSERT INTO versions VALUES (1), (2)")
    lock, update = "FROM versions WHERE id = 2 FOR UPDATE", "UPDATE versions SET v = DEFAULT WHERE id = 1"
    query(winner, f"BEGIN; SELECT {lock}")
    with ThreadPoolExecutor() as pool:
        # The pause keeps the second run from waiting for the winner, which would be another conflict.
        done = pool.submit(query, victim, f"DO $$ BEGIN PERFORM pg_sleep(0.3); {update}; PERFORM {lock}; END $$")
        await_that(lambda: query(observer, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the victim waits")
        query(winner, f"{update}; COMMIT")
        done.result()
    assert query(winner, "SELECT v >= lastval() FROM versions WHERE id = 1") == [(True,)]


def values_after_a_split(cluster):
    """The second run reuses its value, unless that would replace another writer's higher one."""
    other, retried = cluster.connect(1), cluster.connect(1)
    query(other, "CREATE TABLE stamps (id int PRIMARY KEY, v serial); INSERT INTO stamps VALUES (100)")
    update = "UPDATE stamps SET v = DEFAULT WHERE id = 100"
    # The position falls, as when a node returns the rest of a block, and then the first run draws again.
    returned = f"{update}; SELECT nextval('stamps_v_seq'); SELECT setval('stamps_v_seq', 7)"
    draw = "PERFORM nextval('stamps_v_seq');"
    for key, meanwhile, then, value in (1, "SELECT 1", "", 2), (2, update, "", 5), (3, returned, draw, 9):
        await_that(lambda: not query(other, "TABLE sherd_jobs"), "earlier splits are done", 120)
        shard = query(other, "SELECT max(shard_id) FROM sherd_table_shards WHERE tablename = 'stamps'")[0][0]
        query(other, "SELECT pg_advisory_lock(1)")
        with ThreadPoolExecutor() as pool:
            done = pool.submit(query, retried, f"DO $$ BEGIN {update}; PERFORM pg_advisory_xact_lock(1); {then} END $$")
            try:
                await_that(lambda: query(other, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the first run waits")
                cluster.cli("shard", "split", str(shard), "--at", f"table stamps ({key})", "-p", str(cluster.port + 1))
                query(other, meanwhile)
            finally:
                query(other, "SELECT pg_advisory_unlock(1)")
            done.result()
        stored = query(other, "SELECT v FROM stamps")[0][0]
        assert stored == value, (stored, value)


def ordered_across_nodes(cluster):
    conns = [cluster.connect(node) for node in (1, 2, 3)]

    def in_turn(name):
        draw = f"SELECT nextval('{name}') FROM generate_series(1, %s)"
        return [value for turn in range(90) for value, in query(conns[turn // 2 % 3], draw, (1 + turn % 5,))]
    query(conns[0], "CREATE SEQUENCE rising; CREATE SEQUENCE falling INCREMENT -2; CREATE SEQUENCE cached CACHE 20")
    assert (values := in_turn("rising")) == sorted(set(values)), values
    assert (values := in_turn("falling")) == sorted(set(values), reverse=True), values
    assert (values := in_turn("cached")) != sorted(values) and len(set(values)) == len(values), values
    for conn in conns:
        query(conn, "SET sherd.ordered_sequences = off")
    assert (values := in_turn("rising")) != sorted(values) and len(set(values)) == len(values), values


def last_value_is_a_watermark(cluster):
    """A reader takes it for the end of what has been written, so no later value may lie below it."""
    writer, other, reader = (cluster.connect(node) for node in (1, 2, 3))
    query(writer, "CREATE SEQUENCE marked")
    for conn in [writer] * 12 + [other, writer, other]:
        for rows in 1, 20, 3:
            last = query(conn, "SELECT max(nextval('marked')) FROM generate_series(1, %s)", (rows,))[0][0]
            assert query(reader, "SELECT last_value, pg_sequence_last_value('marked') FROM marked") == [(last, last)], last


def silent_holder_skips_its_block(cluster):
    """The end of its block has been shown, so no later value may lie below that."""
    leader = json.loads(cluster.cli("status", "-p", str(cluster.sql_port(1) + 1), "--json", check=False).stdout)["metadata_leader"]
    node = leader % 3 + 1
    reader, holder = cluster.connect(leader), cluster.connect(node)
    query(holder, "CREATE SEQUENCE stalled")
    drawn = query(holder, "SELECT max(nextval('stalled')) FROM generate_series(1, 300)")[0][0]
    os.kill(cluster.pid(node), signal.SIGSTOP)
    try:
        last = query(reader, "SELECT last_value FROM stalled")[0][0]
    finally:
        os.kill(cluster.pid(node), signal.SIGCONT)
    later = [query(conn, "SELECT nextval('stalled')")[0][0] for conn in (holder, reader)]
    assert drawn <= last < min(later), (drawn, last, later)


def old_holder_does_not_count(cluster):
    """Node 1 still has the rest of a block that ends at or beyond the present one."""
    one, two, unordered = cluster.connect(1), cluster.connect(2), cluster.connect(2)
    query(unordered, "SET sherd.ordered_sequences = off")
    for i, (options, sql, conn, last) in enumerate((("", "SELECT setval('{0}', 1000); ALTER SEQUENCE {0} CACHE 20", two, 1003),
                                                    ("", "SELECT setval('{0}', 1000)", unordered, 1003),
                                                    ("MAXVALUE 1020 CYCLE", "SELECT 1", unordered, 3))):
        query(one, f"CREATE SEQUENCE held{i} {options}")
        query(one, f"SELECT max(nextval('held{i}')) FROM generate_series(1, 1000)")
        query(two, sql.format(f"held{i}"))
        assert query(conn, f"SELECT nextval('held{i}') FROM generate_series(1, 3)")[-1] == (last,)
        for reader in one, two:
            shown = query(reader, f"SELECT last_value FROM held{i}")[0][0]
            assert last <= shown <= last + 3, (i, shown)


def last_values_are_not_lost(cluster):
    """The end of an ordered sequence is its last value, even if another node has that in an expired block."""
    one, two = cluster.connect(1), cluster.connect(2)
    cases = {"short": "MAXVALUE 1020", "round": "MAXVALUE 1020 CYCLE", "shortened": "", "waited": ""}
    for name, options in cases.items():
        query(one, f"CREATE SEQUENCE {name} {options}")
        query(one, f"SELECT max(nextval('{name}')) FROM generate_series(1, 1000)")
    query(two, "SELECT setval('waited', 1)")  # returns when the leases have run out
    query(two, "ALTER SEQUENCE shortened MAXVALUE 1020")
    for name in "short", "round", "shortened":
        assert query(two, f"SELECT nextval('{name}') FROM generate_series(1, 19)") == [(v,) for v in range(1001, 1020)], name
        assert query(one, f"SELECT nextval('{name}')") == [(1020,)], name
    for conn in two, one:
        expect("2200H", lambda conn=conn: query(conn, "SELECT nextval('short')"))


class History:
    """Random statements on one sequence. `issued` has the values since the last reset, which is setval(), RESTART, a change
    of direction or a new round of a cycle."""

    def __init__(self, conns, seed):
        self.conns, self.random, self.name = conns, random.Random(seed), f"history{seed}"
        self.log, self.issued = [], set()
        self.increment, self.max, self.cycles = 1, 5000, False
        self.wrapped = False  # Unordered nodes may then be in different rounds, until the next reset.
        self.run(f"CREATE SEQUENCE {self.name} MAXVALUE {self.max}")

    def run(self, sql, conn=None):
        conn = self.random.randrange(len(self.conns)) if conn is None else conn
        self.log.append(f"{conn}: {sql}")
        return query(self.conns[conn], sql)

    def require(self, condition, what):
        assert condition, "\n".join([*self.log, what])

    def reset(self):
        self.issued, self.wrapped = set(), False

    def draw(self, counts=(1, 1, 3, 5, 40, 300), conn=None):
        conn = self.random.randrange(len(self.conns)) if conn is None else conn
        count = self.random.choice(counts)
        try:
            values = [v for v, in self.run(f"SELECT nextval('{self.name}') FROM generate_series(1, {count})", conn)]
        except self.conns[conn].DataError as e:
            self.require(e.pgcode == "2200H" and not self.cycles, str(e))
            return
        self.log[-1] += f" -- {values[0]} to {values[-1]}"
        if self.cycles:  # Values of the first 512 steps may be those of a new round.
            first = 1 if self.increment > 0 else self.max
            self.wrapped |= any(0 <= (v - first) // self.increment < 512 for v in values)
        self.require(self.wrapped or self.issued.isdisjoint(values), "a value came twice")
        self.issued.update(values)

    def set_back(self):
        """Often to just before the position, so that the next blocks end where earlier ones did."""
        near = self.random.choice(sorted(self.issued)[-3:] or [1])
        value = min(self.random.choice((near, near, 1, self.random.randint(1, self.max))), self.max)
        self.run(self.random.choice((f"SELECT setval('{self.name}', {value}, {self.random.random() < 0.7})",
                                     f"ALTER SEQUENCE {self.name} RESTART {value}",
                                     f"ALTER SEQUENCE {self.name} RESTART {value} CACHE {self.random.choice((1, 20))}")))
        self.reset()

    def alter(self):
        option = self.random.choice(("CACHE", "INCREMENT", "CYCLE", "MAXVALUE"))
        if option == "CACHE":
            option += f" {self.random.choice((1, 20))}"
        elif option == "INCREMENT":
            increment = self.random.choice((1, 1, 2, 7, -1, -3))
            if increment * self.increment < 0:
                self.reset()
            self.increment = increment
            option += f" {increment}"
        elif option == "CYCLE":
            self.cycles = not self.cycles
            option = "CYCLE" if self.cycles else "NO CYCLE"
        else:
            self.max = max(self.issued, default=self.max) + self.random.choice((1, 20, 5000))
            option += f" {self.max}"
        self.run(f"ALTER SEQUENCE {self.name} {option}")

    def look(self):
        """A restored sequence continues after last_value, or at it if is_called is false."""
        last, is_called, listed = self.run(f"SELECT last_value, is_called, pg_sequence_last_value('{self.name}') FROM {self.name}")[0]
        for shown in last, listed:
            again = [v for v in self.issued if shown is None or (v - shown) * self.increment > 0 or (v == shown and not is_called)]
            self.require(self.wrapped or not again, f"{shown}, {is_called} is shown, and a restore would repeat {again[:5]}")


def random_histories(cluster, seeds=range(16)):
    def play(seed):
        conns = [cluster.connect(node) for node in (1, 2, 3, 1, 2, 3)]
        for conn in conns[3:]:
            query(conn, "SET sherd.ordered_sequences = off")
        history = History(conns, seed)
        history.draw((40, 300, 600), seed % 3)  # Only a node that is alone becomes the holder, so short histories find more.
        for _ in range(4):
            history.random.choice((history.draw, history.set_back, history.set_back, history.alter))()
            history.look()
            history.draw()
            history.look()
        for conn in conns:
            conn.close()
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(play, seeds))


def statements_of_a_function_share_no_values(cluster):
    one, other = cluster.connect(1), cluster.connect(2)
    query(one, "CREATE SEQUENCE spun; CREATE SEQUENCE signal")
    query(other, "SELECT nextval('spun')")
    for draw in "v := nextval('spun')", "SELECT nextval('spun') INTO v FROM pg_database LIMIT 1":
        query(one, f"""CREATE OR REPLACE FUNCTION spin() RETURNS bigint LANGUAGE plpgsql AS $$ DECLARE v bigint; BEGIN {draw};
            WHILE nextval('signal') < 1000000000 LOOP END LOOP; {draw}; RETURN v; END $$; SELECT setval('signal', 1)""")
        query(one, "SELECT nextval('spun') FROM generate_series(1, 20)")
        with ThreadPoolExecutor() as pool:
            spinning = pool.submit(query, one, "SELECT spin()")
            await_that(lambda: query(other, "SELECT last_value > 1 FROM signal")[0][0], "the function spins")
            between = query(other, "SELECT nextval('spun'), setval('signal', 1000000000)")[0][0]
            assert spinning.result()[0][0] > between


def ordered_under_locks(cluster):
    """Each writer draws under a lock, several times in one statement. The ids must be in the order of the lock's holders."""
    query(cluster.connect(1), """CREATE TABLE stream (id bigserial PRIMARY KEY, position bigint); CREATE TABLE head (position bigint);
        INSERT INTO head VALUES (0);
        CREATE PROCEDURE append(times int) LANGUAGE plpgsql AS $$ DECLARE p bigint; BEGIN FOR i IN 1..times LOOP
            PERFORM pg_advisory_xact_lock(7); UPDATE head SET position = position + 1 RETURNING position INTO p;
            INSERT INTO stream (position) SELECT p FROM generate_series(1, 1 + p % 3); COMMIT; END LOOP; END $$""")

    def write(node):
        conn = cluster.connect(node)
        query(conn, "SET default_transaction_isolation = 'read committed'")
        query(conn, "CALL append(25)")
    with ThreadPoolExecutor() as pool:
        list(pool.map(write, (1, 1, 2, 3)))
    positions = [position for position, in query(cluster.connect(2), "SELECT position FROM stream ORDER BY id")]
    assert positions == sorted(positions) and len(set(positions)) == 100, positions


def position_below_the_minimum(conn):
    query(conn, "CREATE SEQUENCE low; ALTER SEQUENCE low MINVALUE 10 START 10")
    try:
        message = query(conn, "SELECT nextval('low')")
    except conn.DataError as e:
        message = str(e)
    assert "is at 1, which is below its MINVALUE (10)" in message, message


def main():
    with Cluster(3) as cluster:
        setval_is_followed(cluster)
        alter_is_waited_for(cluster)
        altered_without_gaps(cluster)
        nothing_twice(cluster)
        rest_of_a_block(cluster)
        last_value_covers_all_nodes(cluster)
        large_blocks(cluster)
        ordered_across_nodes(cluster)
        last_value_is_a_watermark(cluster)
        old_holder_does_not_count(cluster)
        last_values_are_not_lost(cluster)
        random_histories(cluster)
        statements_of_a_function_share_no_values(cluster)
        ordered_under_locks(cluster)
        new_values_after_a_deadlock(cluster)
        values_after_a_split(cluster)
        assert query(cluster.connect(1), "CREATE SEQUENCE million START 1e6; SELECT nextval('million')") == [(1000000,)]
        position_below_the_minimum(cluster.connect(1))
        silent_holder_skips_its_block(cluster)
    print("test_sequences: ok")


if __name__ == "__main__":
    sys.exit(main())
