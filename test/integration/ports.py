"""Ports for servers of tests, several of which may run at the same time."""
import contextlib
import fcntl
import os
import socket
import threading

LOCKS = "/tmp"  # All tests share them, and each has a TMPDIR of its own.
_kept = {}  # by first port, the locks of this process
_choosing = threading.Lock()


def _lock(base):
    """Whether no other test has this range."""
    path = os.path.join(LOCKS, f"sherd-test-ports-{base}")
    try:
        f = open(path, "x")  # noqa: SIM115
        os.fchmod(f.fileno(), 0o644)
    except FileExistsError:  # It may belong to another user, and a lock needs no right to write.
        f = open(path)  # noqa: SIM115
    try:
        fcntl.flock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        f.close()
        return False
    _kept[base] = f
    return True


def give_back(base):
    """What free_port_range() returned; the end of the process does it, too."""
    lock = _kept.pop(base, None)
    if lock is not None:
        lock.close()


def _are_free(ports):
    with contextlib.ExitStack() as stack:
        try:
            for p in ports:
                stack.enter_context(socket.socket()).bind(("127.0.0.1", p))
        except OSError:
            return False
    return True


def free_port_range(nodes):
    """A SQL port P such that P + 10 i + 0..3 are free now, and no other test takes them. Below the range that the kernel gives to
    clients. What this process had before comes again when there is nothing else."""
    first = 21000 + os.getpid() % 100 * 100
    with _choosing:
        earlier = list(_kept)
        for base in [b for b in (*range(first, 32000, 100), *range(21000, first, 100)) if b not in earlier] + earlier:
            # The lock comes first, because trying a port takes it from a server that is just starting.
            if base not in earlier and not _lock(base):
                continue
            if _are_free(base + 10 * i + k for i in range(nodes) for k in range(4)):
                return base
            if base not in earlier:
                give_back(base)
    raise RuntimeError("no free ports")
