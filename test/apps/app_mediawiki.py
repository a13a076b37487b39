#!/usr/bin/python3
"""MediaWiki from Debian, unpacked and not installed: its installer and updater, then edits, a move, searches and a deletion through
its web API. Triggers keep the search vectors. PHP may open no URL, and MediaWiki's pingback is off."""
import json
import os
import shutil
import signal
import subprocess
import urllib.parse
import urllib.request

from harness import await_that, debian_files, expect, free_port_range, is_listening, main, run
from together import CLIENTS, together

PHP = ("php", "-d", "allow_url_fopen=0", "-d", "disable_functions=curl_init,curl_multi_init,mail")
PASSWORD = "password-of-a-test"


def unpack(folder):
    """Without the links and the settings that lead to /var and /etc."""
    for package in ("mediawiki", "mediawiki-classes"):
        shutil.copytree(debian_files(package) / "usr/share/mediawiki", folder, dirs_exist_ok=True,
                        ignore=lambda at, names: [n for n in names if n == "extensions-core" or os.path.islink(f"{at}/{n}")])
    (folder / "includes/PlatformSettings.php").write_text("<?php\n")


def use(url, run_jobs):
    browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())

    def call(action, **parameters):
        form = urllib.parse.urlencode({"action": action, "format": "json", "formatversion": 2, **parameters}).encode()
        with browser.open(f"{url}/api.php", form, timeout=300) as answer:
            said = json.load(answer)
        expect("error" not in said, said)
        return said[action]

    def found(words, what):
        return sorted(page["title"] for page in call("query", list="search", srsearch=words, srwhat=what)["search"])

    def same(got, wanted):
        expect(got == wanted, f"{got} instead of {wanted}")

    token = call("query", meta="tokens", type="login")["tokens"]["logintoken"]
    same(call("clientlogin", username="Admin", password=PASSWORD, logintoken=token, loginreturnurl=url)["status"], "PASS")
    token = call("query", meta="tokens")["tokens"]["csrftoken"]
    for title, text in (("Pottery", "Broken pots. [[Category:Finds]]"), ("Digging", "We dig for [[Pottery]]."),
                        ("Pottery", "Broken pots and glazed bowls. [[Category:Finds]]")):
        same(call("edit", title=title, text=text, token=token)["result"], "Success")
    call("move", **{"from": "Digging", "to": "Excavations"}, noredirect=1, token=token)
    run_jobs()
    same(len(call("query", prop="revisions", titles="Pottery", rvlimit=9)["pages"][0]["revisions"]), 2)
    same([page["title"] for page in call("query", list="backlinks", bltitle="Pottery")["backlinks"]], ["Excavations"])
    same([page["title"] for page in call("query", list="categorymembers", cmtitle="Category:Finds")["categorymembers"]], ["Pottery"])
    same(found("bowl", "text"), ["Pottery"])
    same(found("excavation", "title"), ["Excavations"])
    expect("glazed bowls" in call("parse", page="Pottery")["text"], "the page is not shown")
    call("delete", title="Pottery", token=token)
    same(found("bowl", "text"), [])
    call("undelete", title="Pottery", token=token)
    expect(len(call("query", list="recentchanges")["recentchanges"]) >= 4, "recent changes are missing")

    def edit(_, client, turn):
        same(call("edit", title=f"Trench {client}", text=f"Day {turn}. [[Category:Trenches]]", token=token)["result"], "Success")

    together([url], edit)
    same(len(call("query", list="categorymembers", cmtitle="Category:Trenches")["categorymembers"]), CLIENTS)


def mediawiki(servers):
    folder, db, port = servers.folder(), servers.sherd("wiki"), free_port_range(1)
    url = f"http://127.0.0.1:{port}"

    def script(name, *arguments):
        return run(*PHP, f"maintenance/{name}.php", *arguments, cwd=folder)

    unpack(folder)
    script("install", "--dbtype=postgres", "--dbserver=127.0.0.1", f"--dbport={db.port}", f"--dbname={db.name}", "--dbuser=sherd",
           "--dbpass=unused", f"--server={url}", "--scriptpath=", f"--pass={PASSWORD}", "Finds", "Admin")
    with open(folder / "LocalSettings.php", "a") as settings:
        settings.write("\n$wgPingback = $wgEnableEmail = $wgUseInstantCommons = false;\n$wgShowExceptionDetails = true;\n")
    script("update", "--quick")
    with subprocess.Popen([*PHP, "-d", "opcache.enable_cli=1", "-q", "-S", f"127.0.0.1:{port}"], cwd=folder,
                          env={**os.environ, "PHP_CLI_SERVER_WORKERS": str(CLIENTS)}, start_new_session=True) as server:
        try:
            await_that(lambda: server.poll() is not None or is_listening(port), "PHP listens", 60)
            use(url, lambda: script("runJobs"))
        finally:
            os.killpg(server.pid, signal.SIGTERM)
    return f"{db.query('SELECT count(*) FROM mediawiki.revision')[0][0]} revisions"


if __name__ == "__main__":
    main(mediawiki)
