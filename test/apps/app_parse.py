#!/usr/bin/python3
"""Parse Server 9 from npm: users, classes, relations and queries over REST, and the operations on arrays and objects that it
installs as SQL functions."""
import json
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from harness import await_that, expect, free_port_range, is_listening, main, npm_packages
from together import REQUESTS, together

KEY = "of-a-test"


def use(url):
    def call(method, path, body=None, **query):
        search = urllib.parse.urlencode({k: v if isinstance(v, str) else json.dumps(v) for k, v in query.items()})
        headers = {"X-Parse-Application-Id": "app", "X-Parse-Master-Key": KEY, "Content-Type": "application/json"}
        request = urllib.request.Request(f"{url}/{path}?{search}", body and json.dumps(body).encode(), headers, method=method)
        try:
            with urllib.request.urlopen(request, timeout=300) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as e:
            return {"status": e.code, **json.load(e)}

    def titles(**where):
        return [post["title"] for post in call("GET", "classes/Post", where=where, order="title")["results"]]

    def same(got, wanted):
        expect(got == wanted, f"{got} instead of {wanted}")

    ann = call("POST", "users", {"username": "ann", "password": KEY})
    same(call("POST", "users", {"username": "ann", "password": KEY})["code"], 202)
    same(call("POST", "login", {"username": "ann", "password": KEY})["objectId"], ann["objectId"])
    author = {"__type": "Pointer", "className": "_User", "objectId": ann["objectId"]}
    one = call("POST", "classes/Post", {"title": "one", "tags": ["a", "b"], "likes": 1, "facts": {"x": 1}, "author": author})
    call("POST", "classes/Post", {"title": "two", "tags": ["b", "cd"], "likes": 5})
    path = f"classes/Post/{one['objectId']}"
    for operation, values in (("Add", ["c"]), ("AddUnique", ["a", "d"]), ("Remove", ["b"])):
        expect("updatedAt" in call("PUT", path, {"tags": {"__op": operation, "objects": values}}), operation)
    call("PUT", path, {"likes": {"__op": "Increment", "amount": 2}, "facts.y": 2, "readers": {"__op": "AddRelation", "objects": [author]}})
    post = call("GET", path, include="author")
    same((sorted(post["tags"]), post["likes"], post["facts"], post["author"]["username"]), (["a", "c", "d"], 3, {"x": 1, "y": 2}, "ann"))
    same(titles(tags={"$all": ["a", "d"]}), ["one"])
    same(titles(tags={"$in": ["b", "z"]}), ["two"])
    same(titles(tags={"$all": [{"$regex": "^\\Qc\\E"}]}), ["one", "two"])
    same(titles(readers=author), ["one"])
    same(call("GET", "aggregate/Post", pipeline=[{"$group": {"_id": None, "all": {"$sum": "$likes"}}}])["results"][0]["all"], 8)

    def like(_, client, turn):
        said = call("PUT", path, {"likes": {"__op": "Increment", "amount": 1}, "tags": {"__op": "AddUnique", "objects": [str(client)]},
                                  "readers": {"__op": "AddRelation" if turn % 2 else "RemoveRelation", "objects": [author]}})
        expect("updatedAt" in said, said)

    together([url], like)
    same(call("GET", path)["likes"], 3 + REQUESTS)
    call("DELETE", path)
    same(titles(), ["two"])


def parse_server(servers):
    cli = npm_packages("parse", ["parse-server@9"]) / "node_modules/parse-server/bin/parse-server"
    folder, db, port = servers.folder(), servers.sherd("parse"), free_port_range(1)
    url = f"http://127.0.0.1:{port}/parse"
    (folder / "config.json").write_text(json.dumps({
        "appId": "app", "masterKey": KEY, "databaseURI": db.url, "host": "127.0.0.1", "port": port, "serverURL": url, "logLevel": "warn"}))
    with subprocess.Popen(["node", cli, "config.json"], cwd=folder, stdout=subprocess.DEVNULL) as server:
        try:
            await_that(lambda: server.poll() is not None or is_listening(port), "Parse Server listens", 300)
            use(url)
        finally:
            server.terminate()
    functions = db.query("SELECT count(*) FROM pg_proc WHERE pronamespace = 'public'::regnamespace")[0][0]
    return f"{functions} functions"


if __name__ == "__main__":
    main(parse_server)
