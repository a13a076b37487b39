#!/usr/bin/python3
"""A listener whose node was paused for longer than notifications are safely kept loses its connection. It takes 100 s."""
import os
import select
import signal
import time

import psycopg2

from cluster import query
from server import Server, expect, expect_text

PAUSE_S = 95

with Server() as s:
    listener = s.start().connect()
    query(listener, "LISTEN c; NOTIFY c")
    while not listener.notifies:
        expect(select.select([listener], [], [], 30)[0], "the first notification has not come")
        listener.poll()
    os.kill(s.process.pid, signal.SIGSTOP)
    time.sleep(PAUSE_S)
    os.kill(s.process.pid, signal.SIGCONT)
    try:
        while select.select([listener], [], [], 60)[0]:
            listener.poll()
        expect(False, "the listener is still connected")
    except psycopg2.OperationalError as e:
        expect_text(str(e) + "".join(listener.notices), "notifications may have been missed")
