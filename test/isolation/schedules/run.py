#!/usr/bin/python3
"""Generates schedules of two to four sessions, and compares a moving cluster with PostgreSQL at READ COMMITTED. See README.md.

  run.py --schedules 20000 --jobs 48           the seeds 1 to 20,000
  run.py --seed 4711 --schedules 1 --repeat 50 --verbose
"""
import argparse
import asyncio
import collections
import math
import os
import sys
import tempfile
import time

sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "integration"))
os.environ.setdefault("SHERD_LOOPS", "2")
os.environ.setdefault("SHERDD_CLUSTER_FOLLOW_AFTER", "0s")  # A schedule decides itself when shards move.

import cases  # noqa: E402
import plans  # noqa: E402
from cluster import Cluster  # noqa: E402
from link import Link, SharedLink  # noqa: E402
from moves import Mover  # noqa: E402
from postgres import Postgres, report_difference  # noqa: E402
from record import Recorder, send  # noqa: E402
from replay import NAMES, Player, Tables, Watcher, names  # noqa: E402
from server import metric  # noqa: E402

SKIPPED = 77
RECORDERS = 4
WRONG_WAIT_SECONDS, WRONG_WAIT_SECONDS_AGAIN = 5, 0.7
SHRINK_SECONDS, SHRUNK_OF_A_KIND = 20, 4
MECHANISMS = {"forwarded transactions": "sherd_forwarded_transactions_total", "leased reads": "sherd_shard_leased_reads_total",
              "session moves": "sherd_sessions_moved_total"}


def show(plan, lines):
    text = [f"-- {plan.layout} tables; " + "; ".join(f"{NAMES[i]} on node {node + 1}" + ", forwards" * (forwards == "always") +
                                                     ", changes loops" * (moves == "always")
                                                     for i, (node, forwards, moves) in enumerate(plan.sessions))]
    for line in lines:
        if line.session is None:
            text.append(f"-- {line.action.kind}" + f" at {line.action.table} ({line.action.key})" * (line.action.kind in plans.MOVES))
            continue
        sql = "; ".join(line.action.sql).replace("(#, ", "(").replace("#", "")
        outcome = line.answers.get(line.session) or f"waits for {names(line.waits[line.session])}"
        text.append(f"{NAMES[line.session]}: {sql};  -- {'as a pipeline: ' * line.action.is_pipeline}{outcome}")
        text += [f"   -- {NAMES[session]} goes on: {answer}" for session, answer in line.answers.items() if session != line.session]
    return "\n".join(text)


async def create_tables(link, layouts, is_sherd):
    """layouts: by number. All parents of a layout come before its children, so a split can part the two."""
    for layout, (parent, child, action, _) in plans.LAYOUTS.items():
        numbers = [str(number) for number in layouts if layouts[number] == layout]
        for sql in plans.PARENT.format(parent * is_sherd), plans.CHILD.format(action, child * is_sherd), plans.RESET:
            await link.rows("; ".join(sql.replace("#", number) for number in numbers))
    await link.rows("; ".join(plans.PROCEDURES))


class Run:
    def __init__(self, options):
        self.options = options
        self.counts, self.failures = collections.Counter(), collections.Counter()
        self.recorders = asyncio.Queue()
        self.tables = {layout: asyncio.Queue() for layout in plans.LAYOUTS}

    async def open_postgres(self, port):
        numbers = [{layout: 10 * (i + 1) + k for k, layout in enumerate(plans.LAYOUTS)} for i in range(min(RECORDERS, self.options.jobs))]
        await create_tables(await Link.open(port), {number: layout for each in numbers for layout, number in each.items()}, False)
        for each in numbers:
            self.recorders.put_nowait(await Recorder.open(port, each, self.counts))

    async def open_cluster(self, cluster):
        """Returns the players."""
        jobs, ports = self.options.jobs, [cluster.sql_port(1 + i) for i in range(cluster.nodes)]
        controls = [SharedLink(await Link.open(port)) for port in ports]
        mover = Mover(cluster, controls[0], self.counts)
        await mover.admin("Balance", (1, 1))
        sizes = {"range": jobs, "hash": math.ceil(jobs / 5), "reference": math.ceil(jobs / 4), "unique": 1}
        layouts = dict(enumerate((layout for layout, size in sizes.items() for _ in range(size)), 1))
        await create_tables(controls[0], layouts, True)
        initial = {}
        for number, layout in layouts.items():
            if layout not in initial:
                initial[layout] = (await send(controls[0].link, plans.READ_ALL, number)).results
            self.tables[layout].put_nowait(Tables(number, initial[layout]))
        for table in "child1", f"parent{jobs // 2 + 1}", f"child{jobs // 2 + 1}":
            await mover.move("split", table, 2, "range")
        watcher = Watcher(controls, jobs / 1500)
        return [Player(ports, controls, watcher, mover) for _ in range(jobs)]

    async def compare(self, player, plan, patience):
        """Returns the script and its Difference, or None."""
        recorder = await self.recorders.get()
        lines = await recorder.record(plan)
        self.recorders.put_nowait(recorder)
        tables = await self.tables[plan.layout].get()
        try:
            difference = await player.play(plan, lines, tables, patience)
        except Exception as error:
            raise RuntimeError(f"the run cannot go on after this script:\n{show(plan, lines)}") from error
        self.tables[plan.layout].put_nowait(tables)
        if difference is not None and difference.is_deliberate:
            self.counts["ended early: a statement or a batch began again"] += 1
            return lines, None
        return lines, difference

    async def shrink(self, player, plan, lines, difference):
        """Drops whole sessions and then single entries, as long as the same kind of difference stays."""
        end = time.monotonic() + SHRINK_SECONDS
        entries = plan.entries
        kept = set(range(len(entries)))
        sessions = [{i for i in kept if entries[i][0] == session} for session in range(len(plan.sessions))]
        for dropped in sessions + [{i} for i in reversed(range(len(entries)))]:
            if dropped & kept and time.monotonic() < end:
                smaller = plan._replace(entries=tuple(entries[i] for i in sorted(kept - dropped)))
                shorter, found = await self.compare(player, smaller, WRONG_WAIT_SECONDS_AGAIN)
                if found is not None and found.kind == difference.kind and found.at <= difference.at:
                    kept, lines, difference = kept - dropped, shorter, found
        return lines, difference

    async def work(self, player, named_plans):
        for name, plan in named_plans:
            if sum(self.failures.values()) >= self.options.failures:
                return
            lines, difference = await self.compare(player, plan, WRONG_WAIT_SECONDS)
            self.counts.update({"schedules": 1, "steps": len(lines), "deadlocks": bool(lines[-1].deadlocked),
                                "steps that wait": sum(line.session in line.waits for line in lines)})
            if difference is not None:
                if self.failures[difference.kind] < SHRUNK_OF_A_KIND:
                    lines, difference = await self.shrink(player, plan, lines, difference)
                script = show(plan, lines[:difference.at + 1])
                if report_difference(f"FAILED {name}. The comments tell what PostgreSQL does.\n{script}\n-- but in sherd {difference}\n",
                                     str(difference)):
                    self.failures[difference.kind] += 1
            elif self.options.verbose:
                print(f"{name}\n{show(plan, lines)}\n", flush=True)

    async def run(self, postgres, cluster):
        _, players = await asyncio.gather(self.open_postgres(postgres.port), self.open_cluster(cluster))
        first, count = self.options.seed, self.options.schedules
        drawn = ((f"seed {seed}", plans.draw(seed, cluster.nodes, self.options.without))
                 for seed in range(first, first + count) for _ in range(self.options.repeat))
        for named_plans in [cases.named_plans(cluster.nodes)] * self.options.cases + [drawn]:
            await asyncio.gather(*(self.work(player, named_plans) for player in players))
        for name, counter in MECHANISMS.items():
            self.counts[name] = int(sum(metric(cluster.sql_port(1 + i) + 3, counter) for i in range(cluster.nodes)))


def processor_seconds(pid):
    with open(f"/proc/{pid}/stat") as f:
        return sum(map(int, f.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1, help="of the first schedule; the others follow")
    parser.add_argument("--schedules", type=int, default=200)
    parser.add_argument("--cases", action="store_true", help="first plays the fixed schedules of cases.py")
    parser.add_argument("--jobs", type=int, default=16, help="schedules at a time")
    parser.add_argument("--repeat", type=int, default=1, help="runs of each schedule, for a difference that needs luck")
    parser.add_argument("--nodes", type=int, choices=(3, 4), default=4, help="with three, no replica has anywhere to move")
    parser.add_argument("--without", type=lambda text: text.split(","), default=[],
                        help="with commas: moves, forwarding, lock_timeout, or families of statements of plans.py, such as table_lock")
    parser.add_argument("--failures", type=int, default=5, help="stops after so many")
    parser.add_argument("--verbose", action="store_true", help="prints every script")
    options = parser.parse_args()
    if not Postgres.is_installed():
        print("PostgreSQL 15 is not installed")
        return SKIPPED
    tempfile.tempdir = "/dev/shm" if os.path.isdir("/dev/shm") else None
    begin, run = time.monotonic(), Run(options)
    with Postgres(["deadlock_timeout = 1h", "autovacuum = off"]) as postgres, Cluster(options.nodes) as cluster:
        asyncio.run(run.run(postgres, cluster))
        servers = sum(processor_seconds(cluster.pid(1 + i)) for i in range(cluster.nodes))
    print(*(f"{count:8} {name}" for name, count in sorted(run.counts.items())), sep="\n")
    print(f"{time.monotonic() - begin:.0f} s; processor time: {servers:.0f} s of the cluster, {time.process_time():.0f} s of this program")
    print(f"{sum(run.failures.values())} of {run.counts['schedules']} schedules differ", *run.failures.items())
    return int(bool(run.failures))


if __name__ == "__main__":
    sys.exit(main())
