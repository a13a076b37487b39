#!/usr/bin/python3
"""usage: transfer.py HOST:PORT[,HOST:PORT...] BATCH COUNT

Makes COUNT transfers from account 1 to account 2, each exactly once, whichever node fails meanwhile.
"""
import random
import sys
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import psycopg2

ATTEMPTS = 20
# A conflict, a deadlock, a lost connection or an unknown outcome, and a node that stops or does not serve yet.
RETRY_SQLSTATES = ("40", "08", "57P")


class Database:
    def __init__(self, hosts: str) -> None:
        # libpq tries the hosts in turn. The timeouts notice a machine that has vanished without closing the connection.
        self.url = f"postgresql://sherd@{hosts}/sherd?connect_timeout=5&keepalives_idle=10&tcp_user_timeout=30000"
        self.connection: Any = None

    def run(self, body: Callable[[Any], bool]) -> bool:
        """Runs body in a transaction until that commits. The body must be safe to repeat after a commit."""
        attempt = 1
        while True:
            try:
                self.connection = self.connection or psycopg2.connect(self.url)
                with self.connection, self.connection.cursor() as cursor:
                    return body(cursor)
            except (psycopg2.OperationalError, psycopg2.InterfaceError) as error:
                # An error without an SQLSTATE comes from the driver, which has no connection.
                sqlstate = error.pgcode or "08006"
                if attempt == ATTEMPTS or not sqlstate.startswith(RETRY_SQLSTATES):
                    raise
                print(f"retrying after {sqlstate}", file=sys.stderr)
                if self.connection and not sqlstate.startswith("40"):
                    self.connection.close()
                    self.connection = None
                time.sleep(random.uniform(0.5, 1) * min(0.02 * 2 ** attempt, 2))
                attempt += 1


def transfer(transfer_id: str, cursor: Any) -> bool:
    """Returns false if the transfer has been made before, for example by an attempt whose COMMIT got no answer."""
    cursor.execute("INSERT INTO transfers (id) VALUES (%s) ON CONFLICT DO NOTHING", [transfer_id])
    if cursor.rowcount == 0:
        return False
    cursor.execute("UPDATE accounts SET balance = balance - 10 WHERE id = 1")
    cursor.execute("UPDATE accounts SET balance = balance + 10 WHERE id = 2")
    return True


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    database = Database(sys.argv[1])
    for number in range(1, int(sys.argv[3]) + 1):
        name = f"{sys.argv[2]}-{number}"
        print(name, "made" if database.run(partial(transfer, name)) else "was already made")
