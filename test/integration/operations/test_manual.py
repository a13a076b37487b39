#!/usr/bin/python3
"""The Markdown files of the tree have no broken link, old addresses of the manual redirect, and the generated reference has everything
that a running cluster shows."""
import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

from cluster import BIN, Cluster, query
from server import await_that

ROOT = Path(__file__).resolve().parents[3]


def findings(root):
    return subprocess.run([sys.executable, "-B", ROOT / "scripts/docs_links.py", root], capture_output=True, text=True)


def links():
    found = findings(ROOT)
    assert found.returncode == 0, found.stdout + found.stderr
    with tempfile.TemporaryDirectory() as folder:
        os.mkdir(f"{folder}/code")
        Path(folder, "code/here.c").write_text(f'\nhint("See {Path("docs", "absent.md")}.");')
        Path(folder, "a.md").write_text("# One: `two` (3)\n[x](#one-two-3) [x](b.md#b) `code/here.c` `here.c` `[x](code.md)`\n"
                                        "[x](c.md)\n[x](b.md#fenced)\n[x](#b)\n`moved/here.c`\n")
        Path(folder, "b.md").write_text("# B\n```\n# fenced\n[x](d.md)\n```\n")
        os.mkdir(f"{folder}/scripts")
        Path(folder, "scripts/docs_moved.txt").write_text("old.md b.md b was=b top=\nold.md a.md lost\ngone.md c.md\n")
        found = findings(folder)
        assert "code/here.c:2: there is no page" in found.stdout, found.stdout
        assert re.findall(r"leads to (\S+),", found.stdout) == ["a.md#lost", "c.md"], found.stdout
        assert found.returncode == 1 and re.findall(r"^\w\.md:\d+", found.stdout, re.M) == [f"a.md:{n}" for n in (3, 4, 5, 6)], found.stdout


def old_addresses():
    sys.path.insert(0, str(ROOT / "scripts"))
    from docs_moved import html_name, write_redirects

    def targets(page):
        return json.loads(re.search(r"const moved = (.*);", page.read_text())[1])

    with tempfile.TemporaryDirectory() as folder:
        site = Path(folder)
        for page in (ROOT / "docs").rglob("*.md"):
            kept = site / html_name(str(page.relative_to(ROOT)))
            kept.parent.mkdir(parents=True, exist_ok=True)
            kept.write_text("<head></head>its text")
        write_redirects(ROOT, site)
        moved = targets(site / "docs/BACKUP.html")
        assert moved[""] == "operating/backup.html" and moved["restoring"] == "operating/backup.html#restoring", moved
        assert targets(site / "docs/SQL.html")[""] == "reference/sql/index.html"
        assert targets(site / "docs/sql/json.html")["sqljson"] == "../reference/sql/json.html#sqljson"
        moved = targets(site / "docs/operating/backup.html")
        assert moved["throttling"] == "../reference/archives.html#throttling" and "" not in moved, moved
        moved = targets(site / "docs/index.html")
        assert moved["design"] == "index.html#internals" and "" not in moved, moved
        assert (site / "docs/index.html").read_text().endswith("its text")


def expect_listed(page, names):
    assert names, f"nothing to look for in {page.name}"
    listed = set(re.findall(r"^(?:\| `|## )([\w.]+)", page.read_text(), re.M))
    assert set(names) <= listed, f"{page.name} lacks {sorted(set(names) - listed)}"


def scrape(cluster):
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.port + 3}/metrics") as response:
        return response.read().decode()


def reference():
    with tempfile.TemporaryDirectory() as folder, Cluster(nodes=1) as cluster:
        subprocess.run([sys.executable, "-B", ROOT / "scripts/docs_reference.py", BIN, folder], check=True)
        db = cluster.connect()
        query(db, "CREATE TABLE t AS SELECT 1 AS id")
        query(db, f"CREATE ARCHIVE a TO 'file://{cluster.dir}/backup'")
        table = (ROOT / "router/session/settings/setting_rows.c").read_text()
        expect_listed(Path(folder, "settings.md"), [row[0] for row in query(db, "SHOW ALL")] + re.findall(r'\("(\w+\.\w+)",', table))
        views = query(db, "SELECT relname FROM pg_class WHERE relkind = 'v'")
        expect_listed(Path(folder, "views.md"), [name for name, in views])

        await_that(lambda: "sherd_archive_damaged" in scrape(cluster), "the archive's gauges are published")
        exposed = scrape(cluster)
        served = re.findall(r"^# TYPE (\w+) (\w+)", exposed, re.M)
        expect_listed(Path(folder, "metrics.md"), [name for name, _ in served])
        metrics = Path(folder, "metrics.md").read_text()
        assert not (wrong := [name for name, kind in served if f"| `{name}` | {kind} |" not in metrics]), f"wrong types: {wrong}"
        for name, labels in re.findall(r"^(\w+?)(?:_bucket|_sum|_count)?\{(.*)\}", exposed, re.M):
            for label in set(re.findall(r'(\w+)="', labels)) - {"le"}:
                assert re.search(rf"^\| `{name}` \| \w+ \|[^|]*`{label}`", metrics, re.M), f"{name} lacks the label {label}"

        keys, section = [], ""
        for indent, key in re.findall(r"^(  )?(\w+):", (ROOT / "config/sherd.yaml").read_text(), re.M):
            section = section if indent else key
            keys.append(f"{section}.{key}" if indent else key)
        expect_listed(Path(folder, "configuration.md"), keys)


if __name__ == "__main__":
    links()
    old_addresses()
    reference()
    print("ok")
