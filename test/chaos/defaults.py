"""The faults of the row in which nodes run as users run them: with the default timers, four event loops and splits by load.

Only the load that counts as hot is lowered, because twelve loops on one machine cannot each fill a core.
"""
import nemesis

SPLITS = "splits by load"
ROUNDS = 2


def prepare(node):
    node.env.update(SHERD_LOOPS="4", SHERD_LOOPS_SPREAD="1", SHERD_EAGER_LOAD="1")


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


def _round(x, choose_victim):
    for fault in x.rng.sample((_kill, _pause, _break_link), 3):
        if not x.sleep(1, 2):
            return
        splits = sum(n.metric("sherd_shard_load_splits_total") or 0 for n in x.cluster.nodes)  # A kill resets the counter.
        x.figures[SPLITS] = max(splits, x.figures.get(SPLITS, 0))
        fault(x, choose_victim())


def harm(x):
    """Rounds of a kill, a pause and a broken link. A new metadata leader begins to measure the load anew, so that node is spared
    until a shard has been split."""
    c = x.cluster

    def other_than_metadata_leader():
        spared = c.leader("metadata", x.rng)
        return x.rng.choice([n for n in c.nodes if n.number != spared])

    while not x.figures.get(SPLITS) and not x.stop.is_set():
        _round(x, other_than_metadata_leader)
    for _ in range(ROUNDS):
        _round(x, lambda: x.victim(("metadata", "leader"))[1])


def judge(figures):
    return [] if figures.get(SPLITS) else ["no shard was split by its load"]
