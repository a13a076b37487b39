"""Calls a test's own server by the protocol between nodes (api/proto/sherd/v1/node.proto), to age a cluster in seconds: it uses up
object ids, and leaves the fences of dropped tables behind."""
import queue

import grpc

from server import Failed, expect

META_ALLOCATE, SHARD_CHANGE_REPLICA, SHARD_FENCE = 4, 31, 33  # api/rpc.h
IDS_A_CALL = 1000000
CALLS_AT_ONCE = 2000
OWN_NODE_ID = 999


class NotLeader(Failed):
    """The node does not lead, or stopped leading during the call. Any of the requests may have been applied."""


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def encode(*fields):
    """A protobuf message of (field number, integer or bytes) pairs."""
    return b"".join(varint(k << 3 | 2) + varint(len(v)) + v if isinstance(v, bytes) else varint(k << 3) + varint(v) for k, v in fields)


def decode(data):
    """The reverse of encode()."""
    at = 0

    def number():
        nonlocal at
        n = shift = 0
        while True:
            n, shift, at = n | (data[at] & 127) << shift, shift + 7, at + 1
            if data[at - 1] < 128:
                return n
    while at < len(data):
        tag, value = number(), number()
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        yield tag >> 3, value


def call(grpc_port, method, requests):
    """The replies, as dictionaries by field number. The node must lead the group that the method is for."""
    envelopes = queue.SimpleQueue()
    envelopes.put(encode((1, encode((1, OWN_NODE_ID), (3, 1)))))
    replies = []
    with grpc.insecure_channel(f"127.0.0.1:{grpc_port}") as channel:
        stream = channel.stream_stream("/sherd.v1.Node/Stream")(iter(envelopes.get, None), timeout=900)
        try:
            next(stream)  # its hello
            for first in range(0, len(requests), CALLS_AT_ONCE):
                some = requests[first:first + CALLS_AT_ONCE]
                envelopes.put(encode(*((2, encode((1, first + i + 1), (2, method), (3, q))) for i, q in enumerate(some))))
                while len(replies) < first + len(some):
                    for answer in (dict(decode(v)) for k, v in decode(next(stream)) if k == 3):
                        if any(text in answer.get(3, b"") for text in (b"not the leader", b"leadership was lost")):
                            raise NotLeader(f"the node at port {grpc_port} does not lead")
                        expect(3 not in answer, f"method {method} has failed: {answer.get(3)}")
                        replies.append(dict(decode(answer.get(2, b""))))
        finally:
            envelopes.put(None)
    return replies


def hand_over(grpc_port, shard):
    """Makes another replica lead the shard at once, without the scheduler."""
    call(grpc_port, SHARD_CHANGE_REPLICA, [encode((1, shard), (2, 4))])


def take_ids(grpc_port, count):
    """Returns the first."""
    counts = [min(IDS_A_CALL, count - n) for n in range(0, count, IDS_A_CALL)]
    return min(reply[1] for reply in call(grpc_port, META_ALLOCATE, [encode((1, 1), (2, n)) for n in counts]))


def skip_ids(grpc_port, up_to):
    """Routers go on with the ids that they have reserved, and then with this one."""
    left = up_to - take_ids(grpc_port, 1) - 1
    if left > 0:  # An attempt that raised NotLeader may have taken them all.
        take_ids(grpc_port, left)


def leave_fences(grpc_port, shard_id, table_ids):
    call(grpc_port, SHARD_FENCE, [encode((1, shard_id), (2, table), (3, 2**64 - 1)) for table in table_ids])
