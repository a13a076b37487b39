#!/usr/bin/python3
"""Directus 11 from npm: bootstrap with all its migrations, then collections, fields, relations and items over REST.
Not version 12, which sends telemetry whatever its settings say, unless it has a license key."""
import json
import subprocess
import urllib.error
import urllib.request

from harness import await_that, expect, free_port_range, is_listening, main, npm_packages, run
from together import REQUESTS, together

TOKEN = "of-a-test"
CLI = "node_modules/@directus/api/dist/cli/run.js"  # what the command `directus` runs after asking npm for updates
KEY = {"field": "id", "type": "integer", "schema": {"is_primary_key": True, "has_auto_increment": True}}
# Directus asks for isolated-vm 5, which does not compile for Node.js 26. It runs only scripts and sandboxed extensions.
OVERRIDES = {"isolated-vm": "7"}


def use(port):
    def call(method, path, body=None):
        request = urllib.request.Request(f"http://127.0.0.1:{port}/{path}", body and json.dumps(body).encode(), method=method,
                                         headers={"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=300) as answer:
                return json.loads(answer.read() or "{}").get("data")
        except urllib.error.HTTPError as e:
            raise ValueError(f"{method} {path}: {e.read().decode()}") from None

    def check(path, wanted):
        got = call("GET", path)
        expect(got == wanted, f"{path}: {got}")

    expect(call("POST", "auth/login", {"email": "admin@example.com", "password": TOKEN})["access_token"], "no login")
    call("POST", "collections", {"collection": "authors", "schema": {}, "meta": {}, "fields": [
        KEY, {"field": "name", "type": "string", "schema": {"is_unique": True}}]})
    call("POST", "fields/authors", {"field": "posts", "type": "alias", "meta": {"special": ["o2m"]}})
    call("POST", "collections", {"collection": "posts", "schema": {}, "meta": {}, "fields": [
        KEY, {"field": "title", "type": "string", "schema": {"default_value": "untitled"}},
        {"field": "tags", "type": "json", "meta": {}},
        {"field": "day", "type": "timestamp", "meta": {}}, {"field": "author", "type": "integer"}]})
    call("POST", "relations", {"collection": "posts", "field": "author", "related_collection": "authors",
                               "meta": {"one_field": "posts"}, "schema": {"on_delete": "CASCADE"}})
    call("POST", "items/authors", [{"name": "ann", "posts": [{"title": "one", "tags": ["a"], "day": "2024-05-06T07:00:00Z"}, {}]},
                                   {"name": "bob"}])
    call("POST", "fields/posts", {"field": "likes", "type": "integer", "schema": {"default_value": 2, "is_indexed": True}})
    call("PATCH", "fields/posts/title", {"type": "string", "schema": {"max_length": 80, "is_nullable": False}})
    call("PATCH", "items/posts/1", {"likes": 5})
    check("items/authors?fields=name,posts.title&filter[posts][likes][_gt]=4",
          [{"name": "ann", "posts": [{"title": "one"}, {"title": "untitled"}]}])
    check("items/posts?fields=year(day),count(tags),author.name&search=ON",
          [{"day_year": "2024", "tags_count": 1, "author": {"name": "ann"}}])
    check("items/posts?aggregate[sum]=likes&groupBy[]=author", [{"author": 1, "sum": {"likes": "7"}}])
    check("items/authors?fields=name&sort=posts.likes&limit=1", [{"name": "ann"}])
    check("revisions?filter[collection][_eq]=posts&fields=delta&sort=-id&limit=1", [{"delta": {"likes": 5}}])
    try:
        expect(False, call("POST", "items/authors", {"name": "ann"}))
    except ValueError as e:
        expect("RECORD_NOT_UNIQUE" in str(e), e)
    snapshot = call("GET", "schema/snapshot")
    fields = {f["field"]: f.get("schema") for c in ("authors", "posts") for f in call("GET", f"fields/{c}")}
    expect((fields["title"]["max_length"], fields["likes"]["default_value"], fields["author"]["foreign_key_table"],
            fields["id"]["has_auto_increment"], fields["name"]["is_unique"]) == (80, 2, "authors", True, True), fields)
    expect(call("POST", "schema/diff", snapshot) is None, "the schema differs from its snapshot")

    def publish(_, client, turn):
        call("PATCH", "items/authors/1", {"name": f"ann {turn}", "posts": {"create": [{"title": f"by {client}"}]}})

    together([port], publish)
    check("items/posts?aggregate[sum]=likes", [{"sum": {"likes": str(7 + 2 * REQUESTS)}}])
    call("DELETE", "items/authors/1")
    check("items/posts", [])
    call("DELETE", "collections/posts")


def directus(servers):
    cli = npm_packages("directus", ["directus@11"], OVERRIDES) / CLI
    folder, db, port = servers.folder(), servers.sherd("directus"), free_port_range(1)
    (folder / "package.json").write_text("{}")
    (folder / ".env").write_text("\n".join((
        "DB_CLIENT=pg", f"DB_CONNECTION_STRING={db.url}", "HOST=127.0.0.1", f"PORT={port}", f"SECRET={TOKEN}",
        "ADMIN_EMAIL=admin@example.com", f"ADMIN_PASSWORD={TOKEN}", f"ADMIN_TOKEN={TOKEN}", "TELEMETRY=false",
        f"TELEMETRY_URL=http://127.0.0.1:{port}", f"COMPLIANCE_URL=http://127.0.0.1:{port}",
        "EMAIL_VERIFY_SETUP=false", "PRESSURE_LIMITER_ENABLED=false", "SERVE_APP=false", "LOG_LEVEL=error")))
    run("node", cli, "bootstrap", cwd=folder)
    with subprocess.Popen(["node", cli, "start"], cwd=folder) as server:
        try:
            await_that(lambda: server.poll() is not None or is_listening(port), "Directus listens", 300)
            use(port)
        finally:
            server.terminate()
    return f"{db.query('SELECT count(*) FROM directus_migrations')[0][0]} migrations"


if __name__ == "__main__":
    main(directus)
