#!/usr/bin/python3
"""The site of the manual: every link of the built pages leads somewhere, and navigation and search work without a network.

usage: test_site.py [FOLDER]     saves screenshots in FOLDER
"""
import functools
import http.server
import importlib.util
import os
import re
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from browser import Browser
from cluster import BIN

ROOT = Path(__file__).resolve().parents[3]


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *arguments):
        pass


def check_pages(site):
    pages = {path: path.read_text() for path in site.rglob("*.html") if path.name != "404.html"}
    broken = set()
    for page, text in pages.items():
        for path, anchor in set(re.findall(r'(?:href|src)="(?!\w+:)([^"#]*)#?([^"]*)"', text)):
            target = Path(os.path.normpath(page.parent / path)) if path else page
            if not target.exists() or (anchor and f'id="{anchor}"' not in pages[target]):
                broken.add(f"{page.relative_to(site)}: {path}#{anchor}")
        for line in re.findall(r"^(?:<p>)?(?:- |\d\. |\| ).*", re.sub(r"(?s)<pre>.*?</pre>", "", text), re.M):
            broken.add(f"{page.relative_to(site)}: a list or a table is not rendered: {line[:60]}")
    assert len(pages) > 100 and not broken, "\n".join(sorted(broken)[:30])


def browse(url, screenshots):
    with Browser() as browser:
        def look(name):
            if screenshots:
                browser.screenshot(os.path.join(screenshots, name + ".png"))

        browser.open(url + "index.html")
        browser.see("h1", "sherd")
        look("first")
        for title in ("Tutorial", "Contributing", "SQL settings", "Configuration keys", "Metrics"):
            browser.open(browser.run(f"find('nav a', '{title}').href"))
            browser.see("h1", title)
            look(title)
        browser.open(url + "search.html?q=colocate_with")
        browser.see("#mkdocs-search-results article", "Co-located tables")
        look("search")
        assert not browser.complaints, browser.complaints
        assert not (elsewhere := [request for request in browser.requests if not request.startswith((url, "data:"))]), elsewhere


def main():
    if importlib.util.find_spec("mkdocs") is None:
        print("MkDocs is not installed: run scripts/install-packages.sh --docs")
        return 1 if os.environ.get("CI") == "true" else 77
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([sys.executable, ROOT / "scripts/docs_site.py", BIN, folder], check=True)
        site = Path(folder).resolve() / "site"
        check_pages(site)
        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(QuietHandler, directory=site)) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            browse(f"http://127.0.0.1:{server.server_port}/", sys.argv[1] if sys.argv[1:] else None)
            server.shutdown()
    print("ok")
    return 0


if __name__ == "__main__":
    sys.exit(main())
