"""Concurrent clients that never retry. Their requests are spread over one connection or instance for each node."""
import concurrent.futures
import os

CLIENTS = 8
ROUNDS = 6
REQUESTS = CLIENTS * ROUNDS
# A forced retry or replay is meant for one writing session: beside others it can meet rows that its client has not seen.
AT_ONCE = 1 if "force_" in os.environ.get("SHERD_SWITCHES", "") else CLIENTS
URLS = os.environ.get("NODE_URLS", "").split()


def together(targets, request):
    """Every client calls request(target, client, turn) in each round. No call may fail."""
    errors = []

    def work(client):
        for turn in range(ROUNDS):
            try:
                request(targets[client % len(targets)], client, turn)
            except Exception as error:
                errors.append(error)

    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(work, range(CLIENTS)))
    if errors:
        raise RuntimeError(f"{request.__name__}: {len(errors)} of {REQUESTS} requests failed") from errors[0]
