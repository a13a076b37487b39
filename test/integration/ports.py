"""Ports for servers of tests, several of which may run at the same time."""
import contextlib
import fcntl
import os
import socket
import tempfile

LOCKS = tempfile.gettempdir()  # also for a test that then keeps its own files elsewhere
_kept = {}  # by first port, the locks of this process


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


def free_port_range(nodes):
    """A SQL port P such that P + 10 i + 0..3 are free now, and no other test takes them. Below the range that the kernel gives to
    clients. What this process had before comes again when there is nothing else."""
    first = 21000 + os.getpid() % 100 * 100
    for base in [b for b in (*range(first, 32000, 100), *range(21000, first, 100)) if b not in _kept] + list(_kept):
        ports = [base + 10 * i + k for i in range(nodes) for k in range(4)]
        with contextlib.ExitStack() as stack:
            try:
                for p in ports:
                    s = stack.enter_context(socket.socket())
                    s.bind(("127.0.0.1", p))
            except OSError:
                continue
        if base in _kept or _lock(base):
            return base
    raise RuntimeError("no free ports")
