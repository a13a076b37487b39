#!/usr/bin/python3
"""A client beside others: it reads and changes one small row again and again, in a process of its own, and says how long it waited at most.

    with Neighbour(server) as n:
        ...what should not disturb it...
    n.worst_ms, n.count, n.slow
"""
import json
import subprocess
import sys
import time

import psycopg2

TABLE = "neighbour"
PAUSE = 0.002
SLOW_SECONDS = 0.05


class Neighbour:
    def __init__(self, port):
        self.port = port
        self.worst_ms = self.count = self.median_ms = None
        self.slow = []  # when each slow statement began and ended, by time.monotonic()

    def __enter__(self):
        self.process = subprocess.Popen([sys.executable, __file__, str(self.port)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if self.process.stdout.readline() != "ready\n":
            raise RuntimeError("the neighbour could not begin")
        return self

    def __exit__(self, kind, value, trace):
        out, _ = self.process.communicate("", 60)
        if kind is None:
            said = json.loads(out)
            self.worst_ms, self.count, self.median_ms = said["worst_ms"], said["count"], said["median_ms"]
            self.slow = said["slow"]


def main():
    import select
    conn = psycopg2.connect(host="127.0.0.1", port=int(sys.argv[1]), user="sherd", dbname="sherd", connect_timeout=10)
    conn.autocommit = True
    cur = conn.cursor()
    cur.execute(f"CREATE TABLE IF NOT EXISTS {TABLE} (id int PRIMARY KEY, v int)")
    cur.execute(f"INSERT INTO {TABLE} VALUES (1, 0) ON CONFLICT DO NOTHING")
    statements = (f"SELECT v FROM {TABLE} WHERE id = 1", f"UPDATE {TABLE} SET v = v + 1 WHERE id = 1")
    for sql in statements * 5:
        cur.execute(sql)
    print("ready", flush=True)
    took, slow = [], []
    while not select.select([sys.stdin], [], [], PAUSE)[0]:
        begin = time.monotonic()
        cur.execute(statements[len(took) % 2])
        took.append(time.monotonic() - begin)
        if took[-1] > SLOW_SECONDS:
            slow.append((begin, begin + took[-1]))
    took = sorted(took) or [0]
    print(json.dumps({"worst_ms": round(took[-1] * 1e3, 1), "median_ms": round(took[len(took) // 2] * 1e3, 2), "count": len(took),
                      "slow": slow}))


if __name__ == "__main__":
    main()
