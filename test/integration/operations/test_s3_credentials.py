#!/usr/bin/python3
"""Where the credentials for an S3 store come from, where they may go, and that nothing shows them.

The store, STS and the container's endpoint are mocks on loopback. Every process gets their addresses in its environment.
"""
import datetime
import http.server
import json
import os
import pathlib
import secrets
import sys
import threading
import time
import urllib.parse

import psycopg2

import s3_store
from cluster import query
from server import Server, await_that, expect, expect_text, run_cases
from operations.test_backup import one, refused
from operations.test_security import sherd

ROLE = "arn:aws:iam::1:role/backups"
KEYS = {"AWS_ACCESS_KEY_ID": s3_store.KEY_ID, "AWS_SECRET_ACCESS_KEY": s3_store.SECRET}


class IssuerHandler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *args):
        pass

    def send(self, code, text):
        self.send_response(code)
        self.end_headers()
        self.wfile.write(text.encode())

    def issue(self, identity):
        """A session token and its expiry, in a zone other than UTC; or None after a refusal that repeats the identity."""
        issuer = self.server
        issuer.requests += 1
        if issuer.failures or identity != issuer.identity:
            code, name = issuer.failures.pop() if issuer.failures else (400, "InvalidIdentityToken")
            return self.send(code, f"<Error><Code>{name}</Code><Message>Not {identity}</Message></Error>")
        token, end = f"{secrets.token_hex(20)}/+=", time.time() + issuer.lifetime_s
        issuer.tokens[token] = end
        return token, datetime.datetime.fromtimestamp(end, datetime.timezone(datetime.timedelta(hours=-2))).isoformat()

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if (form["Action"], form["Version"], form["RoleArn"]) != ("AssumeRoleWithWebIdentity", "2011-06-15", ROLE):
            self.send(403, "<Error><Code>AccessDenied</Code><Message>Another role</Message></Error>")
        elif issued := self.issue(form["WebIdentityToken"]):
            self.send(200, f"<Credentials><SessionToken>{issued[0]}</SessionToken><SecretAccessKey>{s3_store.SECRET}</SecretAccessKey>"
                           f"<Expiration>{issued[1]}</Expiration><AccessKeyId>{s3_store.KEY_ID}</AccessKeyId></Credentials>")

    def do_GET(self):
        if self.path != "/credentials":
            self.send(200, '{"AccessKeyId": "a", "SecretAccessKey": "cut off')
        elif issued := self.issue(self.headers["Authorization"]):
            fields = {"RoleArn": "Token", "AccessKeyId": s3_store.KEY_ID, "SecretAccessKey": s3_store.SECRET, "Token": issued[0],
                      "Expiration": issued[1]}
            self.send(200, json.dumps(fields, indent=1).replace("/", "\\/").replace("+", "\\u002B"))


class Issuer(http.server.ThreadingHTTPServer):
    """STS and a container's endpoint. `failures` are its next answers."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), IssuerHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.identity, self.lifetime_s, self.tokens, self.failures, self.requests = "", 3600, {}, [], 0
        threading.Thread(target=self.serve_forever, daemon=True).start()


class World:
    """A server with a web identity, and a store that takes only the tokens that have been issued."""

    def __init__(self, server, store):
        self.server, self.store, self.issuer = server, store, Issuer()
        self.endpoint, self.url = f"http://127.0.0.1:{store.server_port}", store.url("a", "default")
        self.secrets, self.late_requests = [s3_store.SECRET], 0
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[name]
        os.environ.update(AWS_ENDPOINT_URL=self.issuer.url, AWS_ENDPOINT_URL_STS=self.issuer.url, AWS_ENDPOINT_URL_S3=self.endpoint + "/")
        self.web_identity = {"AWS_WEB_IDENTITY_TOKEN_FILE": self.rotate_identity(), "AWS_ROLE_ARN": ROLE}
        server.environment = {**os.environ, **self.web_identity}
        store.trouble = self.check_token
        self.db = server.start(60).connect()
        query(self.db, "CREATE TABLE t AS SELECT 7 AS v")

    def write(self, name, data):
        path = pathlib.Path(self.server.dir, name)
        path.touch(0o600)
        path.write_bytes(data)
        return str(path)

    def rotate_identity(self):
        self.issuer.identity = secrets.token_hex(600)
        self.secrets.append(self.issuer.identity[:40])
        return self.write("identity", self.issuer.identity.encode() + b"\r\n")

    def check_token(self, request):
        token = request.headers["x-amz-security-token"]
        if token is None or self.issuer.tokens.get(token, 0) > time.time():
            return None
        self.late_requests += 1
        return 400, "ExpiredToken"

    def shows_no_secret(self, text):
        expect(not any(secret in text for secret in [*self.secrets, *(token[:40] for token in self.issuer.tokens)]), text[-2000:])
        return text

    def list_backups(self, *flags, code=0, url=None, **variables):
        return self.shows_no_secret(sherd("backup", "list", *flags, url or self.url, code=code, **variables))

    def verify(self):
        query(self.db, f"VERIFY ARCHIVE '{self.url}' QUICK")


def a_web_identity_is_exchanged_once(w):
    w.issuer.failures = [(400, "IDPCommunicationError"), (503, "ServiceUnavailable")]
    query(w.db, f"CREATE ARCHIVE prod TO '{w.url}'")
    query(w.db, "RESTORE TABLE t AS back FROM prod")
    expect(one(w.db, "TABLE back") == 7 and len(w.issuer.tokens) == 1, f"{len(w.issuer.tokens)} tokens")


def long_lists_are_read_whole(w):
    for _ in range(7):
        query(w.db, "BACKUP prod")
        query(w.db, "INSERT INTO t VALUES (8)")
        files = sum(name.startswith("a/m/") for name in w.store.objects)
        expect(one(w.db, "SELECT count(*) FROM sherd_backups") == files, "a backup is missing, or listed twice")
    query(w.db, "ALTER ARCHIVE prod PAUSE")


def credentials_are_renewed(w):
    """First because the store refuses them, then before they expire, and then although STS fails."""
    w.rotate_identity()
    w.issuer.lifetime_s = 30
    w.issuer.tokens = dict.fromkeys(w.issuer.tokens, 0)
    w.verify()
    late, count, requests = w.late_requests, len(w.issuer.tokens), w.issuer.requests
    w.issuer.lifetime_s, w.issuer.failures = 3600, [(403, "AccessDenied")]

    def is_renewed():
        time.sleep(2)
        w.verify()
        return len(w.issuer.tokens) > count
    await_that(is_renewed, "new credentials", 60)
    expect(late > 0 and w.late_requests == late, "credentials were used after their expiry")
    expect(w.issuer.requests == requests + 2, f"{w.issuer.requests - requests} requests")
    expect_text(pathlib.Path(w.server.dir, "log/system.log").read_text(), "could not be renewed", "403 AccessDenied")


def sql_cannot_send_them_elsewhere(w):
    with s3_store.Store() as other:
        for sql in ("BACKUP TABLE t TO '{}'", "CREATE ARCHIVE b TO '{}'", "VERIFY ARCHIVE '{}'", "RESTORE TABLE t AS u FROM '{}'"):
            refused(w.db, sql.format(other.url("a", "default")), "28000", "may not be sent", "AWS_ENDPOINT_URL_S3")
        refused(w.db, f"BACKUP TABLE t TO '{other.url('a', 'named')}'", "28000", 'no credentials "named"')
        refused(w.db, f"BACKUP TABLE t TO '{w.url.replace('http:', 'https:')}'", "28000", "may not be sent")
        profile = "".join(f"{name} = {value}\n" for name, value in {**KEYS, "allowed_endpoint": w.endpoint}.items())
        flags = ("--credentials-file", w.write("bound", f"[default]\n{profile}".encode()))
        w.list_backups(*flags)
        expect_text(w.list_backups(*flags, code=1, url=other.url("a", "default")), "allowed_endpoint")
        expect(other.count == 0, "the other store was asked")


def variables_and_containers(w):
    w.list_backups(**{name: f'"{value}"\r' for name, value in KEYS.items()})
    container = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": w.issuer.url + "/credentials"}
    w.list_backups(**container, AWS_CONTAINER_AUTHORIZATION_TOKEN=w.issuer.identity)
    w.list_backups(**container, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=w.rotate_identity())
    w.secrets.append("an unknown identity")
    for variables, cause in (
            ({"AWS_ACCESS_KEY_ID": "a"}, "AWS_SECRET_ACCESS_KEY is not"),
            ({**KEYS, "AWS_SESSION_TOKEN": "a\r\nb: c"}, "line break"),
            ({**w.web_identity, "AWS_ROLE_ARN": ""}, "AWS_ROLE_ARN is not"),
            ({**w.web_identity, "AWS_ROLE_ARN": "other"}, "403 AccessDenied: Another role"),
            ({**w.web_identity, "AWS_WEB_IDENTITY_TOKEN_FILE": w.write("wide", "a".encode("utf-16"))}, "UTF-16"),
            ({**container, "AWS_CONTAINER_AUTHORIZATION_TOKEN": w.secrets[-1]}, "400 InvalidIdentityToken"),
            ({"AWS_CONTAINER_CREDENTIALS_FULL_URI": w.issuer.url + "/broken"}, "cannot be read")):
        expect_text(w.list_backups(code=1, **variables), cause)


def files_as_people_write_them(w):
    key, secret = s3_store.KEY_ID, s3_store.SECRET
    for text in (f"[profile default] ; mine\raws_access_key_id: {key} # of 2026\rAWS_Secret_Access_Key = '{secret}'\u00a0\r",
                 f'export AWS_ACCESS_KEY_ID="{key}"\r\nexport AWS_SECRET_ACCESS_KEY={secret}\r\n[other]\r\naws_access_key_id = x'):
        w.list_backups("--credentials-file", w.write("credentials", text.encode()))
    half = w.write("credentials", f"[default]\naws_access_key_id = {key}\naws_secret_key = {secret}\n".encode())
    expect_text(w.list_backups("--credentials-file", half, code=1, **KEYS), "has no aws_secret_access_key")


def nothing_shows_a_secret(w):
    w.store.trouble = lambda request: (403, f"<Code>No</Code><Message>{request.headers['x-amz-security-token']}</Message>".encode())
    try:
        query(w.db, "BACKUP prod")
        said = ""
    except psycopg2.Error as e:
        said = str(e)
    expect_text(w.shows_no_secret(said), "403 No")
    for view in "sherd_archives", "sherd_jobs", "pg_settings":
        w.shows_no_secret(str(query(w.db, f"TABLE {view}")))
    expect(w.server.stop() == 0, w.server.text())
    w.shows_no_secret(w.server.text() + "".join(log.read_text() for log in pathlib.Path(w.server.dir, "log").glob("*.log")))


if __name__ == "__main__":
    with Server() as node, s3_store.Store(busy=10 ** 6) as objects:
        world = World(node, objects)
        sys.exit(run_cases([(case.__name__.replace("_", " "), lambda case=case: case(world)) for case in (
            a_web_identity_is_exchanged_once, long_lists_are_read_whole, credentials_are_renewed, sql_cannot_send_them_elsewhere,
            variables_and_containers, files_as_people_write_them, nothing_shows_a_secret)]))
