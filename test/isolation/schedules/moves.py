"""Splits, merges and moves shards through the Admin service. Schedules share shards, so each move also hits others in mid-step."""
import asyncio
import random
import time

import grpc

from peer import encode

PATIENCE_SECONDS = 15
EXTRA_SHARDS_MAX = 8  # splits less merges
LEASE_QUIET_SECONDS = 2.1  # shard/read/lease_grants.c


class Refused(Exception):
    """The cluster is busy with another move of that shard."""


class Mover:
    def __init__(self, cluster, control, counts):
        self.channel = grpc.insecure_channel(f"127.0.0.1:{cluster.sql_port(1) + 1}")
        self.nodes, self.control, self.counts = set(range(1, cluster.nodes + 1)), control, counts
        self.rng = random.Random(0)
        self.running = {}  # tasks by kind; transfers of leadership by shard
        self.extra_shards = 0
        self.last_end = 0  # of any move

    def has_moved_since(self, moment):
        return bool(self.running) or self.last_end > moment

    async def admin(self, method, *request):
        try:
            await asyncio.to_thread(self.channel.unary_unary(f"/sherd.v1.Admin/{method}"), encode(*request), timeout=PATIENCE_SECONDS)
        except grpc.RpcError as error:
            raise Refused(error.details()) from None

    async def voters(self):
        """By shard, in key order."""
        rows = await self.control.rows("SELECT shard_id, replicas FROM sherd_shards WHERE shard_id > 1 ORDER BY start_key")
        return {int(shard): set(map(int, replicas.strip("{}").split(","))) for shard, replicas in rows}

    async def shards_of(self, table):
        """Their leaders, by shard."""
        rows = await self.control.rows(f"SELECT shard_id, leader_node FROM sherd_table_shards WHERE tablename = '{table}'")
        return {int(shard): int(leader or 0) for shard, leader in rows}

    async def until(self, condition):
        end = time.monotonic() + PATIENCE_SECONDS
        while not condition(await self.voters()):
            if time.monotonic() > end:
                raise Refused("it was given up")
            await asyncio.sleep(0.1)

    async def split(self, shard, table, key):
        await self.admin("SplitShard", (1, shard), (3, f"table {table} ({key})".encode()))
        self.extra_shards += 1

    async def merge(self, shard):
        order = list(await self.voters())
        at = order.index(shard) if shard in order else 0
        at = max(at - 1, 0)
        await self.admin("MergeShard", (1, order[at]))
        await self.until(lambda now: order[at + 1] not in now)
        self.extra_shards -= 1

    async def leader(self, shard, leader):
        others = (await self.voters()).get(shard, self.nodes) - {leader}
        await self.admin("TransferLeader", (1, shard), (2, self.rng.choice(sorted(others))))

    async def replica(self, shard, leader):
        voters = (await self.voters()).get(shard, self.nodes)
        if voters == self.nodes:
            raise Refused("no node is without a replica")
        source = leader if leader in voters and self.rng.random() < 0.7 else self.rng.choice(sorted(voters))
        await self.admin("PlaceShard", (1, shard), (2, source), (3, min(self.nodes - voters)))
        try:
            await self.until(lambda now: source not in now.get(shard, ()))
        finally:
            await self.admin("PlaceShard", (1, shard))

    async def attempt(self, kind, move):
        try:
            await move
            self.counts[f"moves: {kind}"] += 1
        except Refused:
            self.counts[f"moves: {kind} refused"] += 1
        self.last_end = time.monotonic()

    async def move(self, kind, table, key, layout):
        """Only the leader moves if the layout rules the kind out, or while another move of the kind is under way."""
        shard, leader = self.rng.choice(sorted((await self.shards_of(table)).items()))
        if kind in ("split", "merge") and not 0 < self.extra_shards < EXTRA_SHARDS_MAX:
            kind = "split" if self.extra_shards <= 0 else "merge"
        is_possible = layout == "range" or (layout == "hash" and kind == "replica")
        if not is_possible or kind in self.running or (kind == "replica" and len(self.nodes) == 3):
            kind = "leader"
        name = shard if kind == "leader" else kind
        if name not in self.running:
            arguments = {"split": (table, key), "merge": ()}.get(kind, (leader,))
            self.running[name] = asyncio.create_task(self.attempt(kind, getattr(self, kind)(shard, *arguments)))
            self.running[name].add_done_callback(lambda _: self.running.pop(name))
        await self.running[name]
