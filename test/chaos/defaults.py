"""The faults of the row in which nodes run as users run them: with the default timers, four event loops and splits by load.

A shard counts as hot at a lower load and after a shorter time, because twelve loops on one machine cannot each fill a core.
"""
import os
import time

import nemesis

SPLITS, RELAYED = "splits by load", "relayed timestamps"
COUNTERS = {SPLITS: "sherd_shard_load_splits_total", RELAYED: "sherd_meta_timestamps_relayed_total"}
# Under ThreadSanitizer (scripts/tsan.sh), a busy machine may serve too few requests for a shard to count as hot.
GOAL = RELAYED if "SHERD_EAGER_RELAYS" in os.environ else SPLITS
ROUNDS = 2


def prepare(node):
    node.env.update(SHERD_LOOPS="4", SHERD_LOOPS_SPREAD="1", SHERD_EAGER_LOAD="1", SHERDD_CLUSTER_FOLLOW_AFTER="9s")


def _kill(x, node):
    x.note(f"kill {node.number}")
    node.kill()
    x.count("kills")
    x.sleep(0.3, 1.5)
    node.start()
    x.add("restart s", x.cluster.wait_ready(60, [node]))


def _pause(x, node):
    x.note(f"pause {node.number}")
    node.pause()
    x.count("pauses")
    x.sleep(0.3, 2)
    node.resume()


def _break_link(x, _):
    with nemesis.held(x, x.rng.choice(list(nemesis.LINK_FAULTS))):
        x.sleep(2, 3)


def _read_counters(x):
    for figure, metric in COUNTERS.items():
        x.figures[figure] = max(sum(n.metric(metric) or 0 for n in x.cluster.nodes), x.figures.get(figure, 0))


def _round(x, choose_victim):
    for fault in x.rng.sample((_kill, _pause, _break_link), 3):
        if not x.sleep(1, 2):
            return
        _read_counters(x)  # A kill resets them.
        fault(x, choose_victim())


def harm(x):
    """Rounds of a kill, a pause and a broken link, until the goal is reached and then two more."""
    c = x.cluster

    def first_victim():
        """A new metadata leader begins to measure the load anew. But relays are used only when the first node has lost that role."""
        leader = c.leader("metadata", x.rng)
        return c.node(1) if GOAL == RELAYED else x.rng.choice([n for n in c.nodes if n.number != leader])

    while not x.figures.get(GOAL) and not x.stop.is_set():
        _round(x, first_victim)
        end = time.monotonic() + 15
        while not x.figures.get(GOAL) and time.monotonic() < end and x.sleep(0.5):
            _read_counters(x)
    for _ in range(ROUNDS):
        _round(x, lambda: x.victim(("metadata", "leader"))[1])


def judge(figures):
    return [] if figures.get(GOAL) else [f"there were no {GOAL}"]
