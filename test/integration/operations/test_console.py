#!/usr/bin/python3
"""docs/operating/console.md: every page in headless Chromium against a cluster with TLS and passwords, the refusals, and debug bundles.

The cases share one cluster and one browser, and run in order: the last ones take nodes away.
"""
import asyncio
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import sys
import tarfile
import threading
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

import asyncpg

from browser import PATIENCE_S, Browser
from cluster import query
from server import Server, await_that, expect, expect_text, run_cases
from operations.test_security import Secure, fails, read, sherd

MARKUP = "<img src=x onerror=alert(1)>"
PASSWORDS = {"root": "root's secret", "watcher": "pässword & more", "ann": "ann's secret"}
ASLEEP = "SELECT pid FROM pg_stat_activity WHERE application_name = 'console' AND wait_event = 'PgSleep'"
SCHEMA = f"""
CREATE USER root SUPERUSER PASSWORD $${PASSWORDS['root']}$$;
CREATE USER watcher IN ROLE pg_monitor PASSWORD $${PASSWORDS['watcher']}$$;
CREATE USER ann PASSWORD $${PASSWORDS['ann']}$$;
CREATE TABLE accounts (id int PRIMARY KEY, balance int);
CREATE INDEX never_read ON accounts (balance);
INSERT INTO accounts SELECT g, 0 FROM generate_series(1, 20) g;
CREATE TABLE "<script>" (id int PRIMARY KEY, "<b>column</b>" text UNIQUE DEFERRABLE);
INSERT INTO "<script>" VALUES (1, '{MARKUP}');
"""


class Api:
    """The console's calls without a browser."""

    def __init__(self, port, context=None):
        self.port, self.context, self.token = port, context, ""

    def request(self, method, path, body=None, **headers):
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.port, context=self.context, timeout=PATIENCE_S)
                                if self.context else http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_S)) as link:
            headers = {name.replace("_", "-"): value for name, value in headers.items()}
            link.request(method, path, body, {"Authorization": f"Bearer {self.token}", **headers})
            answer = link.getresponse()
            return answer.status, answer.read().decode(), answer.headers

    def call(self, name, code=200, **fields):
        status, text, _ = self.request("POST", f"/api/{name}", urllib.parse.urlencode(fields))
        expect(status == code, f"{name}: {status}, not {code}: {text}")
        return json.loads(text)

    def login(self, user):
        self.token = self.call("login", user=user, password=PASSWORDS.get(user, ""))["token"]
        return self


def api(c, user, node=1):
    return Api(c.sql_port(node) + 3, c.context()).login(user)


def listed(client, name, fits):
    """A node that is slow to answer is left out of a list, so this asks until the entry is there."""
    return await_that(lambda: next(filter(fits, client.call(name)[name]), None), f"an entry of {name}")


def statement(client, text):
    return listed(client, "statements", lambda s: text in s["query"])


def log_in(b, user):
    b.type("input[name=user]", user)
    b.type("input[name=password]", PASSWORDS[user])
    b.press("Enter")
    b.see("aside footer", user)


@contextlib.contextmanager
def within_three_clicks(b):
    b.click("nav a", "Overview")
    b.see("#verdict")
    b.clicks = 0
    yield
    expect(b.clicks <= 3, f"{b.clicks} clicks")


def all_is_well(c, b):
    db = c.login()
    sherd("shard", "balance", "off", "-p", c.port + 1, "--certs", c.certs)
    query(db, SCHEMA)
    query(db, "CREATE TABLE counters (id int PRIMARY KEY, n int) WITH (sharding = 'hash', shards = 4)")
    await_that(lambda: not query(db, "TABLE sherd_jobs"), "the buckets have their shards")
    b.open(f"https://127.0.0.1:{c.port + 3}/")
    b.type("input[name=password]", "wrong")
    b.press("Enter")
    b.see("[role=alert]", "Password authentication failed")
    log_in(b, "root")
    b.see("#verdict", "All is well: all 3 nodes are up")
    b.see(".findings", "Rebalancing is off")
    for chart, series in ("Throughput", "Statements"), ("Latency", "Median"), ("Errors", "Retries"), ("Disk space", "Used"):
        b.see(".chart", chart, series)


def manual_pages(c, b):
    """A page that the console names is a link, and the node serves every page that the console or a message can name."""
    root = pathlib.Path(__file__).resolve().parents[3]
    b.click("nav a", "Operations")
    b.see(".empty a", "docs/operating/backup.md")
    expect_text(b.run("fetch(find('.empty a').href).then((answer) => answer.text())"), "# Backup and restore")
    b.click("nav a", "Overview")
    sources = [*root.glob("server/console/web/*.js"), *(p for part in ("api", "router", "server") for p in (root / part).rglob("*.c"))]
    lines = [line for path in sources for line in path.read_text().splitlines() if "docs/" in line]
    named = {page for line in lines for page in re.findall(r"docs/[\w/-]+\.md", re.sub(r"(^\s*\*|/[*/]).*", "", line))}
    named |= {f"docs/{page}" for page in re.findall(r'"([\w/-]+\.md)', (root / "api/condition_list.c").read_text())}
    expect({"docs/reference/sql/README.md", "docs/using/migrate.md"} <= named, str(named))
    for page in named:
        status, text, headers = Api(c.port + 3, c.context()).request("GET", f"/console/{page}")
        expect(status == 200 and text.startswith("# "), f"add {page} to server/console/assets.cmake")
        expect_text(headers["Content-Type"], "text/plain")


def slow_query(c, b):
    db = c.login(node=2)
    query(db, "CREATE EXTENSION pg_stat_statements")
    query(db, "SELECT pg_stat_statements_reset()")
    query(db, "SELECT pg_sleep(0.3), count(*) FROM accounts a JOIN counters USING (id) WHERE n > 3")
    query(db, "SELECT 1")
    with within_three_clicks(b):
        b.click("nav a", "Statements")
        b.see("#statements .parts", "sleep")
        b.click("#statements tbody button", "pg_sleep")
        b.see("#statement .plan li li .step", "counters", "n > $2")
    slow = statement(api(c, "watcher"), "pg_sleep")["total_us"] > statement(api(c, "watcher"), "SELECT $1")["total_us"]
    order = b.wait("""{
        const texts = [...document.querySelectorAll('#statements .sql')].map((e) => e.textContent);
        return texts.includes('SELECT $1') && texts.filter((text) => /^SELECT (pg_sleep|\\$1)/.test(text)); }""")
    expect(("pg_sleep" in order[0]) == slow, f"the more expensive one is not first: {order}")
    with ThreadPoolExecutor() as pool, within_three_clicks(b):
        running = pool.submit(fails, "canceling statement", query, db, "SELECT pg_sleep(1000) AS endless")
        try:
            b.click("nav a", "Sessions")
            b.see("#sessions tr", "endless", "running", "node 2")
            b.click(f"[aria-label='Cancel the statement of session {db.get_backend_pid()}']")
            b.click("dialog button", "Cancel the statement")
            running.result(PATIENCE_S)
        finally:
            db.cancel()


def late_cancel(c, b):
    """The statement ends while the dialog is open. Its session then runs another one, or none."""
    gate, db = c.login(), c.login(node=2)
    pid = db.get_backend_pid()
    for is_followed in True, False:
        query(gate, "SELECT pg_advisory_lock(1), pg_advisory_lock(2)")
        with ThreadPoolExecutor() as pool:
            try:
                shown = pool.submit(query, db, f"SELECT pg_advisory_xact_lock(1) AS shown_{is_followed}")
                b.click("nav a", "Overview")
                b.see("#verdict")
                b.click("nav a", "Sessions")
                b.see("#sessions tr", f"shown_{is_followed}", "waits")
                b.click(f"#sessions [aria-label='Cancel the statement of session {pid}']")
                query(gate, "SELECT pg_advisory_unlock(1)")
                shown.result(PATIENCE_S)
                later = pool.submit(query, db, "SELECT pg_advisory_xact_lock(2) AS later") if is_followed else shown
                await_that(lambda: not is_followed or query(gate, f"SELECT 1 FROM pg_locks WHERE pid = {pid} AND NOT granted"), "it waits")
                b.click("dialog button", "Cancel the statement")
                expect_text(b.see("main .message", f"session {pid}"), "nothing was cancelled")
            finally:
                query(gate, "SELECT pg_advisory_unlock_all()")
            later.result(PATIENCE_S)


def late_cancel_before_execute(c, _):
    """The next statement waits before its Execute, while its parameter is checked or its constant is computed."""
    async def run(sql, *params):
        db = await asyncpg.connect(host="127.0.0.1", port=c.port, user="root", password=PASSWORDS["root"], database="sherd",
                                   ssl=c.context())

        def session():
            return listed(root, "sessions", lambda s: s["pid"] == db.get_server_pid())

        def cancel_late():
            try:
                await_that(lambda: query(gate, f"SELECT 1 FROM pg_locks WHERE pid = {db.get_server_pid()} AND NOT granted"), "it waits")
                target = {key: earlier[key] for key in ("node", "pid", "connected_us")}
                for query_us in earlier["query_us"], 0:  # A viewer who may not see the statement is told 0.
                    root.call("signal", 404, terminate=0, query_us=query_us, **target)
                expect_text(session()["query"], sql)
            finally:
                query(gate, "SELECT pg_advisory_unlock(1)")

        later = await db.prepare(sql) if params else None
        await db.execute("SELECT 'earlier'")
        earlier = session()
        query(gate, "SELECT pg_advisory_lock(1)")
        await asyncio.gather(later.fetch(*params) if params else db.fetch(sql), asyncio.to_thread(cancel_late))
        await db.close()

    gate, root = c.login(), api(c, "root")
    query(gate, """CREATE FUNCTION gate(int) RETURNS int IMMUTABLE LANGUAGE plpgsql
                   AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN $1; END';
                   CREATE DOMAIN gated AS int CHECK (gate(VALUE) > 0); CREATE TYPE has_gate AS (g gated)""")
    asyncio.run(run("SELECT id FROM accounts WHERE id = gate(1)"))
    asyncio.run(run("SELECT $1::has_gate", (1,)))
    query(gate, "DROP TYPE has_gate, gated; DROP FUNCTION gate")


def lock_holder(c, b):
    holder, waiter = c.login(node=2), c.login(node=3)
    pid = holder.get_backend_pid()
    query(holder, "BEGIN; UPDATE accounts SET balance = 1 WHERE id = 1")
    with ThreadPoolExecutor() as pool, contextlib.closing(holder), within_three_clicks(b):
        waiting = pool.submit(query, waiter, "UPDATE accounts SET balance = 2 WHERE id = 1")
        b.see(".findings", f"Session {pid} of sherd has kept 1 other session waiting")
        b.click(".findings a", "Show who blocks whom")
        b.see(".chain .holder", f"Session {pid}", "idle in transaction", "balance = 1")
        b.see(".chain .waiter", f"Session {waiter.get_backend_pid()}", "waits for a row lock")
        b.click(f".chain [aria-label='End session {pid}']")
        b.click("dialog button", "End the session")
        waiting.result(PATIENCE_S)
    b.see("#blockers", "No session waits")
    await_that(lambda: re.search(rf'"user":"root".*"pg_terminate_backend".*{pid}', read(f"{c.dir}/node1/log/audit.log")), "an audit line")


def waits_and_conflicts(c, b):
    loser, winner = c.login(), c.login(node=2)
    query(loser, "BEGIN; SELECT balance FROM accounts WHERE id = 2")
    query(winner, "UPDATE accounts SET balance = 5 WHERE id = 2")
    fails("could not serialize", query, loser, "UPDATE accounts SET balance = 6 WHERE id = 2; COMMIT")
    query(loser, "ROLLBACK")
    query(loser, "SET sherd.reserve_reads = off")  # A statement that reserves advances its snapshot and needs no retry.
    query(loser, "BEGIN; SELECT balance FROM accounts WHERE id = 4")
    query(winner, "UPDATE accounts SET balance = 5 WHERE id = 3")
    query(loser, "UPDATE accounts SET balance = balance + 1 WHERE id = 3; COMMIT")
    b.click("nav a", "Statements")
    b.wait("{ const cells = find('#conflicts tr', 'accounts')?.cells; return cells?.[2].textContent > 0 && cells[3].textContent > 0; }")
    b.wait("find('#contention tr', 'SELECT balance FROM accounts')?.textContent.includes('FOR UPDATE')")
    b.wait("find('#usage tbody tr')?.cells[7].textContent.endsWith('s')")
    b.wait("Chart.getChart(find('.chart canvas'))?.data.datasets.filter((d) => d.data.some((point) => point.y > 0)).length === 3")


def hot_shard(c, b):
    db = c.login()
    query(db, "INSERT INTO counters VALUES (7, 0)")
    shard = re.search(r"Shards: (\d+)", str(query(db, "EXPLAIN SELECT n FROM counters WHERE id = 7")))[1]
    with under_load(db, "SELECT n FROM counters WHERE id = 7", 0.01), within_three_clicks(b):
        b.wait("Chart.getChart(find('[aria-label^=Throughput] canvas'))?.data.datasets[0].data.some((point) => point.y > 0)")
        b.wait(f"find('.tile .note', 'shard {shard}:')?.textContent === 'shard {shard}: counters'")
        b.click(f".tile[href$='shard={shard}']", "Busiest shard")
        b.see("#shard", f"Shard {shard}", "counters")
        b.see(f".heat-cells[aria-label*=counters] .heat-6[aria-pressed=true][aria-label^='Shard {shard}']")
        b.see(".place .node", f"leader of shard {shard}")
        b.see("#shards tr", "counters, bucket 2")
    with under_load(db, "SELECT balance FROM accounts WHERE id = 1", 0.01):  # "<script>" lies in the same shard.
        b.see(".heat-cells[aria-label=accounts] button:not(.heat-0)")
        b.see(".heat-cells[aria-label*='<script>'] .heat-0")


def names_stay_text(c, b):
    b.click("nav a", "Data")
    b.see("#unused tr", "never_read", "accounts")
    table, = (t for t in api(c, "root").call("data", database="sherd")["tables"] if t["name"] == "<script>")
    expect([x["enforces"] for x in table["indexes"]] == [True, True], f"a constraint's index is shown as unused: {table}")
    query(c.login(), "SET sherd.column_cache = always; SELECT count(*) FROM accounts")
    b.see("#column-cache tr", "accounts")
    b.click("#tables a", "<script>")
    b.click("#editor button", "Run")
    b.see("#result th", "<b>column</b>")
    b.see("#result td", MARKUP)
    b.click("#editor button", "Explain")
    b.see("#result .step", "<script>")
    db = c.login(application_name=MARKUP)
    query(db, f"BEGIN; SELECT '{MARKUP}' FROM \"<script>\"")
    for page, card, text in (("Sessions", "#sessions", MARKUP), ("Statements", "#statements", '"<script>"'),
                             ("Nodes and shards", "#heat", "<script>")):
        b.click("nav a", page)
        b.type(f"{card} input", "<script>")
        b.see(card, text)
        expect(b.run("document.querySelectorAll('main script, main img, main b').length") == 0, f"markup on the page {page}")
    db.close()


def editor(c, b):
    def run(sql):
        b.type("#editor textarea", sql)
        b.press("Enter", control=True)

    b.click("nav a", "Data")
    b.click(".tabs a", "SQL editor")
    run("SELECT g, NULL AS nothing FROM generate_series(1, 1500) g")
    b.see("#result", "The first 1,000 of 1,500 rows", "NULL")
    run("SELECT 1 FROM absent")
    b.see("#result [role=alert]", "42P01", '"absent" does not exist')
    expect(b.run("find('textarea').selectionStart") == len("SELECT 1 FROM "), "the cursor is not at the error")
    run("BEGIN; DELETE FROM accounts")
    b.see("#result", "DELETE 20", "rolled back")
    run("DELETE FROM accounts; SELECT 1 / 0")
    b.see("#result", "DELETE 20", "22012", "rolled back")
    b.type("#editor textarea", "SELECT 1; DELETE FROM accounts")
    b.click("#editor button", "Explain")
    b.see("#result [role=alert]", "multiple commands")
    db = c.login()
    expect(query(db, "SELECT count(*) FROM accounts") == [(20,)], "rows were deleted")
    b.type("#editor textarea", "SELECT count(*) FROM accounts")
    b.click("#editor button", "Run and explain")
    b.see("#result .plan", "Execution Time")
    run("SELECT pg_sleep(1000)")
    await_that(lambda: query(db, ASLEEP), "it runs")
    b.click("#editor button", "Stop")
    b.see("#result [role=alert]", "57014")
    b.type("#editor textarea", "SELECT balance FROM accounts WHERE id = $1")
    b.click("#editor button", "Explain")
    b.see("#result .plan", "id = $1")


def open_editor(b):
    b.click("nav a", "Data")
    b.click(".tabs a", "SQL editor")
    return b.wait("find('#editor textarea') && [find('#editor textarea').value]")[0]


def draft_is_kept(c, b):
    open_editor(b)
    b.type("#editor textarea", "SELECT;\nDELETE FROM accounts;")
    for _ in range(2):
        b.click(".tabs a", "Tables")
        b.click("#tables a", "accounts")
        b.click("#editor button", "Run")
        b.see("#result", "20 rows")
        text = b.run("find('textarea').value")
        expect(re.fullmatch(r"-- SELECT;\n-- DELETE FROM accounts;\n\nSELECT [^;]*accounts[^;]*;", text), text)
    expect(query(c.login(), "SELECT count(*) FROM accounts") == [(20,)], "the earlier text has run too")


def end_of_a_login(c, b):
    """Neither a run nor the editor's text outlives it unseen."""
    db = c.login()
    open_editor(b)
    b.type("#editor textarea", "INSERT INTO accounts SELECT 99, 0 FROM pg_sleep(1000) -- PASSWORD 'secret'")
    b.click("#editor button", "Run")
    await_that(lambda: query(db, ASLEEP), "it runs")
    b.click("aside button", "Log out")
    try:
        b.see(".centered [role=status]", "was cancelled")
        expect(not query(db, ASLEEP), "it goes on")
    finally:
        query(db, f"SELECT pg_cancel_backend(pid) FROM ({ASLEEP}) s")
        log_in(b, "watcher")
    expect(open_editor(b) == "", "the text of a role that has logged out")
    b.type("#editor textarea", "SELECT 'mine'")
    for user, text in ("watcher", "SELECT 'mine'"), ("root", ""):
        b.run("fetch('api/logout', {method: 'POST', headers: {Authorization: `Bearer ${sessionStorage['sherd.token']}`}}).then(() => 0)")
        log_in(b, user)
        expect(open_editor(b) == text, f"the text that {user} finds after a login has expired")


def lone_samples(c, b):
    """The node's answer is replaced on its way into the page."""
    b.click("nav a", "Sessions")
    b.see("#blockers")
    b.run("""window.realFetch = fetch;
        window.fetch = async (url, options) => {
            const response = await realFetch(url, options);
            if (url !== 'api/history') return response;
            const history = await response.json();
            history.points = [null, 5, null, 6, 7, null, 8].map((us, i) => (
                {time_ms: history.until_ms - (7 - i) * history.step_ms, median_us: us, p99_us: us}));
            return Response.json(history);
        }; 0""")
    try:
        b.click("nav a", "Overview")
        dots = b.wait("""Chart.getChart(find('[aria-label^=Latency] canvas'))?.getDatasetMeta(0).data
            .filter((point) => !point.skip).map((point) => point.options.radius > 0)""")
        expect(dots == [True, False, False, True], f"the samples that have a dot: {dots}")
    finally:
        b.run("window.fetch = realFetch; 0")


def keys_of_shards(c, b):
    """A key shows its values only to a role that can read its table."""
    db, value = c.login(), "diagnosis"
    where = ("-p", c.port + 1, "--certs", c.certs)
    query(db, "CREATE SCHEMA clinic; CREATE TABLE clinic.patients (name text PRIMARY KEY)")
    (shard,), = await_that(lambda: query(db, "SELECT shard_id FROM sherd_table_shards WHERE tablename = 'patients'"), "its shard")
    sherd("shard", "split", shard, "--at", f"table clinic.patients ('{value}')", *where)

    def showing(user):
        with contextlib.closing(c.login(user, password=PASSWORDS[user])) as own:
            keys = query(own, "SELECT encode(start_key, 'hex'), encode(end_key, 'hex') FROM sherd_shards")
        status = sherd("status", "--json", *where, SHERD_USER=user, SHERD_PASSWORD=PASSWORDS[user])
        console = api(c, user).call("cluster", all_shards=1)
        return [value.encode().hex() in str(keys), value.encode().hex() in status, value in str(console)]

    await_that(lambda: all(showing("root")), "a superuser sees the key")
    for change, is_shown in (("SELECT", False), ("GRANT SELECT ON clinic.patients TO watcher", False),
                             ("GRANT USAGE ON SCHEMA clinic TO watcher", True),
                             ("ALTER TABLE clinic.patients ENABLE ROW LEVEL SECURITY", False), ("DROP SCHEMA clinic CASCADE", False)):
        query(db, change)
        expect((seen := showing("watcher")) == [is_shown] * 3, f"SQL, sherd status and the console after {change}: {seen}")


def operations(c, b):
    db = c.login()
    query(db, f"CREATE ARCHIVE nightly TO 'file://{c.dir}/archive'")
    query(db, "ALTER SYSTEM SET lock_timeout = '1h'")
    query(db, "BEGIN; ALTER TABLE accounts ALTER balance TYPE bigint")
    with contextlib.closing(db):
        b.click("nav a", "Operations")
        b.see("#backups .archive", "nightly", "can be restored")
        b.see("#jobs tr", "schema change")
    with contextlib.closing(c.login()) as db:
        for sql in "DROP ARCHIVE nightly", f"CREATE ARCHIVE nightly TO 'file://{c.dir}/archive'", "VERIFY ARCHIVE nightly RESTORE":
            query(db, sql)
    b.see("#backups .archive", "cannot be restored", "since the gap can be restored", "about")
    b.see("#settings tr", "lock_timeout", "ALTER SYSTEM")
    b.type("#settings input", "ports.sql")
    b.see("#settings tr", *(f"{c.sql_port(node)} on node {node}" for node in (1, 2, 3)))
    b.type("#events input", "of cluster")
    b.see("#events tbody", *(f"Node {node} of cluster" for node in (1, 2, 3)))


def keyboard_and_theme(c, b):
    b.run("document.activeElement.blur()")
    b.press("2")
    b.see(".heat-cells button")
    b.press("/")
    b.send("Input.insertText", text="counters")
    for _ in range(3):  # past the two buttons that choose the load
        b.press("Tab")
    expect(b.run("document.activeElement.parentElement.ariaLabel") == "counters", "the focus is not on the heat map")
    b.press("Enter")
    b.see("#shard", "counters")
    expect(b.run("document.activeElement.ariaPressed") == "true", "the focus was lost")
    colors = set()
    for scheme in "dark", "light":
        b.send("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        b.wait(f"document.documentElement.dataset.theme === '{scheme}'")
        colors.add(b.run("getComputedStyle(document.body).backgroundColor"))
    expect(len(colors) == 2, "light and dark look the same")
    b.click("#theme")
    b.wait("document.documentElement.dataset.theme === 'dark'")


def ten_thousand_shards(c, b):
    """The node's answer is enlarged on its way into the page."""
    b.click("nav a", "Sessions")
    b.see("#blockers")
    b.run("""window.realFetch = fetch;
        window.fetch = async (url, options) => {
            const response = await realFetch(url, options);
            if (url !== 'api/cluster') return response;
            const cluster = await response.json(), ids = Array.from({length: 10000}, (_, i) => i + 100);
            cluster.shards = ids.map((id) => ({...cluster.shards[0], id, by_table: undefined, requests: id === 7777 ? 900 : id % 7}));
            cluster.tables = [{database: 'd', schema: 'public', name: 'wide', shards: ids},
                ...ids.slice(0, 2000).map((id) => ({database: 'd', schema: 'public', name: `t${id}`, shards: [id]}))];
            return Response.json(cluster);
        }; 0""")
    try:
        b.click("nav a", "Nodes and shards")
        b.see("#shards .pager", "of 10,000")
        b.click(".heat-cells .heat-6")
        b.see("#shard", "Shard 7777", "wide")
        expect(b.run("document.querySelectorAll('*').length") < 1000, "the page grows with the number of shards")
    finally:
        b.run("window.fetch = realFetch; 0")


def hidden_tab(c, b):
    b.click("nav a", "Sessions")
    b.see("#blockers", "No session waits")
    calls = b.run("""(async () => {
        const real = fetch, calls = [], counts = [];
        window.fetch = (url, options) => (calls.push(url), real(url, options));
        Object.defineProperty(document, 'hidden', {value: true, configurable: true});
        location.hash = '#/overview';
        await until(() => find('.verdict'), 1e6);
        counts.push(calls.length);
        delete document.hidden;
        document.dispatchEvent(new Event('visibilitychange'));
        window.fetch = real;
        return [...counts, calls.length];
    })()""")
    expect(calls[0] == 0 and calls[1] > 0, f"calls while hidden, and when shown again: {calls}")


def privileges(c, b):
    db, nobody, ann, watcher = c.login(), Api(c.port + 3, c.context()), api(c, "ann"), api(c, "watcher")
    for name in "viewer", "sessions", "signal", "statements", "plan", "data", "sql", "stop":
        nobody.call(name, 401)
    for name in "cluster", "history", "jobs", "events", "settings":
        nobody.call(name, 401)
        ann.call(name, 403)
        watcher.call(name)
    query(db, "CREATE DATABASE private")
    query(db, "REVOKE CONNECT ON DATABASE private FROM PUBLIC")
    ann.call("data", 403, database="private")
    expect("private" not in [d["name"] for d in ann.call("data")["databases"]], "a database that she cannot enter")
    expect(ann.call("sql", sql="TABLE accounts")["error"]["code"] == "42501", "she has read the table")
    expect(ann.call("statements")["statements"] == [], "statements of others")
    seen = {who: listed(who, "sessions", lambda s: s["pid"] == db.get_backend_pid()) for who in (ann, watcher)}
    expect(seen[ann]["query"] == "<insufficient privilege>" and "REVOKE" in seen[watcher]["query"], str(seen))
    target = {key: seen[watcher][key] for key in ("node", "pid", "connected_us")}
    watcher.call("signal", 403, terminate=1, **target)
    api(c, "root").call("signal", 404, terminate=1, **{**target, "connected_us": 1})
    theirs = {key: value for key, value in statement(watcher, "JOIN counters").items() if key in ("id", "node", "role")}
    ann.call("plan", 404, **theirs)
    expect(watcher.call("plan", **theirs)["error"]["code"] == "42501", "a plan of a table that it cannot read")
    watcher.call("plan", 404, **{**theirs, "node": 99})
    watcher.call("history", 404, node=99)
    query(db, """CREATE TABLE open (id int PRIMARY KEY); GRANT SELECT ON open TO PUBLIC;
        CREATE FUNCTION planted() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE 'run as %', user; RETURN 1; END$$""")
    ann.call("sql", sql="SELECT id FROM open WHERE id = planted()")
    hers = {key: value for key, value in statement(watcher, "= planted()").items() if key in ("id", "node", "role")}
    expect_text(api(c, "root").call("plan", **hers)["notices"], "run as ann")
    expect("run as" not in watcher.call("plan", **hers)["notices"], "her function has run with the privileges of the viewer")
    query(db, "ALTER ROLE ann PASSWORD 'another'")
    ann.call("viewer", 401)
    watcher.call("logout")
    watcher.call("viewer", 401)


def renewed_certificate(c, b):
    """The HTTP port is opened anew, while a call is under way."""
    db, root = c.login(), api(c, "root")
    with ThreadPoolExecutor() as pool:
        running = pool.submit(root.request, "POST", "/api/sql", "sql=SELECT pg_sleep(1000)")
        await_that(lambda: query(db, ASLEEP), "it runs")
        sherd("cert", "create-node", 1, "127.0.0.1", "--dir", c.certs, "--replace")
        os.kill(c.pid(1), signal.SIGHUP)
        expect(running.exception(PATIENCE_S) is not None or running.result()[0] == 503, "the call has got a result")
    expect(query(db, f"SELECT pg_cancel_backend(pid) FROM ({ASLEEP}) s") == [(True,)], "the statement has not gone on")

    def is_served():
        with contextlib.suppress(OSError):
            return root.request("POST", "/api/viewer")[0] == 200

    await_that(is_served, "the login goes on")


def without_passwords(c, b):
    """Two nodes of their own. The second has no role router."""
    with Server(values={"sql.auth": "trust", "node.http_names": "db.example, other.example"}) as first, Server() as second:
        first.start(PATIENCE_S)
        port = first.ports["http"]
        node = Api(port).login("sherd")
        for method, path in ("GET", "/"), ("POST", "/api/login"), ("POST", "/api/cluster"):
            for headers in ({"Host": f"stranger.example:{port}"}, {"Host": "localhost.stranger.example"}, {"Host": "192.0.2.1"},
                            {"Origin": "http://stranger.example"}, {"Origin": f"http://127.0.0.1:{port + 1}"}, {"Origin": "null"}):
                expect(node.request(method, path, **headers)[0] == 403, f"{path} with {headers}")
            for headers in ({"Host": "localhost:80"}, {"Host": "OTHER.example"}, {"Origin": f"http://127.0.0.1:{port}"}):
                expect(node.request(method, path, **headers)[0] == 200, f"{path} with {headers}")
        expect(node.request("POST", "/api/login", Sec_Fetch_Site="cross-site")[0] == 403, "a call from another site")
        expect(node.request("GET", "/api/login")[0] == 405, "a call by GET")
        expect(node.request("POST", "/api/sql", Content_Length=str(4 << 20))[0] == 413, "a long call")
        expect_text(str(node.call("sql", sql=f"SELECT length('{'я' * 200000}')")), "200000")
        expect_text(str(node.call("sql", 400, sql=" " * (1 << 20) + "SELECT 1")), "longer than 1 MB")
        for form in "sql=%00", "sql=%ff", "sql", "a=1&" * 20:
            expect(node.request("POST", "/api/sql", form)[0] == 400, form)
        for path in "/metrics", "/live", "/ready":
            expect(node.request("GET", path, Host="prometheus.example")[0] == 200, path)
        expect_text(node.request("GET", "/")[2]["Content-Security-Policy"], "default-src 'none'", "frame-ancestors 'none'")
        second.values.update({"sql.auth": "trust", "node.id": 2, "node.roles": "[shard]", "cluster.initial": None,
                              "cluster.join": f"127.0.0.1:{first.ports['grpc']}"})
        second.start(PATIENCE_S)
        await_that(lambda: Api(second.ports["http"]).request("POST", "/api/login")[0] == 200, "it reaches the router")
        b.open(f"http://127.0.0.1:{second.ports['http']}/")
        try:
            b.see(".tile", "2 of 2 up")
        finally:
            b.open(f"https://127.0.0.1:{c.port + 3}/")
        with ThreadPoolExecutor() as pool:
            pool.submit(node.request, "POST", "/api/sql", "sql=SELECT pg_sleep(1000)")
            await_that(lambda: node.call("sessions")["sessions"], "it runs")
            expect(second.stop(seconds=PATIENCE_S) == 0, second.text())
            expect(first.stop(seconds=PATIENCE_S) == 0, first.text())


def old_figures(c, b):
    """A node of its own, which dies while it serves the page."""
    with Server(values={"sql.auth": "trust"}) as node:
        node.start(PATIENCE_S)
        b.open(f"http://127.0.0.1:{node.ports['http']}/")
        try:
            b.see("#verdict", "All is well")
            node.process.kill()
            b.see("#alerts", "does not answer", "The figures on this page are old")
            expect("All is well" not in b.run("document.body.innerText"), "the verdict stays")
        finally:
            b.open(f"https://127.0.0.1:{c.port + 3}/")


def bounds(c, b):
    """Neither statements nor bodies that never end keep other calls out."""
    db, root = c.login(), api(c, "root")
    with ThreadPoolExecutor(16) as pool:
        running = [pool.submit(root.call, "sql", sql="SELECT pg_sleep(1000)", run="all") for _ in range(16)]
        try:
            await_that(lambda: len(query(db, ASLEEP)) == 16, "they run")
            expect_text(root.call("sql", 503, sql="SELECT 1")["message"], "busy with 16 statements")
        finally:
            root.call("stop", run="all")
        expect({r.result(PATIENCE_S)["error"]["code"] for r in running} == {"57014"}, "they were not cancelled")

    def status_of_long_call():
        return root.request("POST", "/api/viewer", "padding=" + "x" * 20000)[0]

    with contextlib.ExitStack() as stack:
        def is_full():  # Each attempt adds a body, because the node closes a silent connection after some time.
            link = stack.enter_context(c.context().wrap_socket(socket.create_connection(("127.0.0.1", root.port)),
                                                               server_hostname="127.0.0.1"))
            link.sendall(b"POST /api/login HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999\r\n\r\n" + b"x" * 20000)
            return status_of_long_call() == 503

        await_that(is_full, "long bodies are refused")
        root.call("viewer")
    await_that(lambda: status_of_long_call() == 200, "long bodies are accepted again")


def work_under_way(c, b):
    """A node of its own, which sees a hot spot at any load."""
    with Server(values={"sql.auth": "trust", "cluster.follow_after": "3s"}) as first:
        first.environment["SHERD_EAGER_LOAD"] = "1"
        first.start(PATIENCE_S)
        sherd("shard", "balance", "off", "-p", first.ports["grpc"])
        db = first.connect()
        query(db, "CREATE TABLE hits (id int PRIMARY KEY, page text); INSERT INTO hits SELECT g, 'p' FROM generate_series(1, 500) g")
        b.open(f"http://127.0.0.1:{first.ports['http']}/")
        try:
            see_hot_spot(b, first, db)
            see_job_progress(b, first)
            see_move(b, first)
        finally:
            b.open(f"https://127.0.0.1:{c.port + 3}/")


@contextlib.contextmanager
def under_load(db, sql, pause_s):
    is_done = threading.Event()

    def load():
        while not is_done.wait(pause_s):
            query(db, sql)

    with ThreadPoolExecutor() as pool:
        loading = pool.submit(load)
        try:
            yield
        finally:
            is_done.set()
        loading.result()


def see_hot_spot(b, server, db):
    with under_load(db, "SELECT 1 FROM hits WHERE id = 7 AND md5(repeat(page, 200000)) = ''", 0), within_three_clicks(b):
        b.see(".findings li", "(hits) is a hot spot", "(id)=(7)")
        b.click(".findings a", "Show the shard")
        b.see("#shard .warning", "(id)=(7)")
        query(monitor := server.connect(), "CREATE USER watcher IN ROLE pg_monitor; SET ROLE watcher")
        console = Api(server.ports["http"]).login("watcher")
        for look in (lambda: query(monitor, "SELECT hot_spot FROM sherd_shard_load WHERE hot_spot LIKE '%row%'"),
                     lambda: [spot for spot in console.call("cluster")["hot_spots"] if "row" in spot["message"]],
                     lambda: re.findall("busy.*row.*", sherd("status", "-p", server.ports["grpc"], SHERD_USER="watcher"))):
            expect_text(str(await_that(look, "the hot spot")), "on one row of table")


def see_job_progress(b, server):
    """A resharding has copied its rows, and then waits for a transaction."""
    reader = server.connect()
    query(reader, "BEGIN; SELECT count(*) FROM hits")
    with ThreadPoolExecutor() as pool, contextlib.closing(reader):
        resharding = pool.submit(query, server.connect(), "ALTER TABLE hits SET (sharding = 'hash', shards = 2)")
        b.click("nav a", "Operations")
        b.see("#jobs tr", "reshard", "hits", "99%", "Open transactions that have used table")
        query(reader, "COMMIT")
        resharding.result(PATIENCE_S)
    b.see("#jobs", "No job is running")


def see_move(b, first):
    """With three nodes the shards get more replicas. The copies to node 2 never end, because its disk hangs."""
    values = {"sql.auth": "trust", "node.roles": "[shard]", "cluster.initial": None, "cluster.join": f"127.0.0.1:{first.ports['grpc']}"}
    with Server(values={**values, "node.id": 2}) as second, Server(values={**values, "node.id": 3}) as third:
        failpoints = pathlib.Path(second.dir, "failpoints")
        failpoints.write_text("")
        second.environment["SHERD_FAILPOINT"] = f"@{failpoints}"
        second.start(PATIENCE_S)
        failpoints.write_text("disk.sync=delay:1000000")
        second.process.send_signal(signal.SIGUSR1)
        await_that(lambda: "failpoints were read again" in read(f"{second.dir}/log/system.log"), "its disk hangs")
        b.click("nav a", "Nodes and shards")
        b.see("#moves", "No replica is moving")
        third.start(PATIENCE_S)
        b.wait("/Shard \\d+ .* is being copied to nodes? 2\\b.* voters are on node/.test(find('#moves li')?.textContent)")
        b.see("#shards .chip.learner", "2")


def dead_node(c, b):
    """The node may or may not have led the metadata group; test_console_start.py kills one that has."""
    c.kill(3)
    with within_three_clicks(b):
        b.see("#verdict", "Node 3 is down, but all data is available")
        b.click(".verdict a", "Show the nodes")
        b.see(".node.down", "Node 3", "No heartbeat")
    b.click("nav a", "Operations")
    b.see(".message", "Node 3 did not answer")


def lost_majority(c, b):
    second = api(c, "root", 2)  # for history_survives()
    await_that(lambda: any(p["statements"] > 0 for p in second.call("history", node=2)["points"]), "node 2 has written a sample")
    c.kill(2)
    b.click("aside button", "Log out")
    b.see(".login [role=alert]", "lost its majority")
    log_in(b, "watcher")
    with within_three_clicks(b):
        b.see("#verdict", "The metadata group has lost its majority", "cannot reach nodes 2, 3")
        b.see(".remedy", "Start those nodes")
        b.see(".remedy a", "docs/operating/rescue.md")
        b.wait("Chart.getChart(find('canvas'))?.data.datasets[0].data.length > 0")
    for page, *what in (("Nodes and shards", ".node.down", "Node 2"), ("Nodes and shards", "#shards tr", "counters", "no leader"),
                        ("Statements", "#statements .sql"), ("Sessions", ".message", "Nodes 2 and 3 did not answer"),
                        ("Operations", "#backups", "nightly"), ("Data", "#tables tr", "accounts")):
        b.click("nav a", page)
        b.see(*what)
    b.see("#alerts", "lost its majority")
    Api(c.port + 3, c.context()).call("login", 401, user="watcher", password="wrong")


def bundle(c, b):
    def collect(user, **options):
        return sherd("debug", "bundle", "-p", c.port + 1, "--certs", c.certs, "-o", path, SHERD_USER=user, SHERD_PASSWORD=PASSWORDS[user],
                     **options)

    path = f"{c.dir}/bundle.tar.gz"
    expect_text(collect("watcher", code=1), "must be superuser")
    expect_text(collect("ann", code=1), "password authentication failed")
    expect_text(collect("root"), "1 of 3 nodes", "node 2 is left out")
    with tarfile.open(path) as archive:
        files = {m.name.partition("/")[2]: archive.extractfile(m).read().decode() for m in archive}
    expect_text(files["node3/missing.txt"], "cannot be reached")
    expect_text(json.loads(files["status.json"])["lost_majority"]["message"], "2, 3")
    expect(json.loads(files["jobs.json"])["archives"][0]["name"] == "nightly", files["jobs.json"])
    expect(json.loads(files["node1/history.json"])["points"] and json.loads(files["node1/events.json"])["events"], "no history")
    for name, text in (("system.log", "is up"), ("settings.txt", "tls.dir: "), ("settings.txt", "audit.keep: 15\n"),
                       ("metrics.txt", "\nsherd_majority_lost "), ("stacks.txt", "loop 0"), ("about.txt", "node 1")):
        expect_text(files[f"node1/{name}"], text)
    expect(re.search(r"fibers?\n(    sherdd \+0x\w+ .*\n){3}", files["node1/stacks.txt"]), files["node1/stacks.txt"])
    for secret in *PASSWORDS.values(), read(f"{c.dir}/password").split()[0], "PRIVATE KEY", "SCRAM-SHA-256$":
        expect(not [name for name, text in files.items() if secret in text], f"the bundle holds {secret}")
    expect_text(collect("root", code=1), "File exists")
    os.unlink(path)
    c.start(2)
    await_that(lambda: api(c, "root").call("history")["missing"] == [3], "the nodes are connected")
    expect_text(collect("root"), "2 of 3 nodes")


def history_survives(c, b):
    """Node 2 has been killed and started again."""
    node = api(c, "root", 2)

    def starts():
        return [e["time_ms"] for e in node.call("events")["events"] if e["node"] == 2 and "of cluster" in e["text"]]

    times = await_that(starts, "node 2 answers")
    expect(len(times) == 2, f"starts of node 2: {times}")
    points = await_that(lambda: node.call("history", node=2, span_ms=1200000)["points"], "node 2 answers")
    expect(any(p["time_ms"] < max(times) and p["statements"] > 0 for p in points), f"nothing from before the restart: {points}")


def nothing_from_elsewhere(c, b):
    expect(not b.complaints, json.dumps(b.complaints, indent=1))
    expect(not [url for url in b.requests if not re.match(r"https?://127\.0\.0\.1:", url)], str(set(b.requests)))


CASES = [all_is_well, manual_pages, slow_query, late_cancel, late_cancel_before_execute, lock_holder, waits_and_conflicts, hot_shard,
         names_stay_text, editor, draft_is_kept, end_of_a_login, operations, keyboard_and_theme, ten_thousand_shards, lone_samples,
         hidden_tab, keys_of_shards, privileges, renewed_certificate, without_passwords, old_figures, bounds, work_under_way,
         dead_node, lost_majority, bundle, history_survives, nothing_from_elsewhere]

if __name__ == "__main__":
    chosen = [case for case in CASES if case is all_is_well or case.__name__ in sys.argv[1:] or len(sys.argv) == 1]
    with Secure() as cluster, Browser() as browser:
        code = run_cases([(case.__name__, lambda case=case: case(cluster, browser)) for case in chosen])
    sys.exit(code)
