#!/usr/bin/python3
"""docs/operating/security.md: TLS on every port, certificates that are refused and replaced, passwords of roles, sql.access,
administration, and privileges across nodes."""
import http.client
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request

import grpc
import psycopg2

from cluster import BIN, Cluster, query
from server import SHERDD, Failed, Server, await_that, expect, expect_text, run_cases

SHERD = os.path.abspath(os.path.join(BIN, "sherd"))
HELLO_OF_NODE_2 = b"\x0a\x02\x08\x02"  # the first envelope of a node stream


def sherd(*args, code=0, **env):
    r = subprocess.run([SHERD, *map(str, args)], env={**os.environ, **env}, capture_output=True, text=True, timeout=60)
    expect(r.returncode == code, f"sherd {args}: exit {r.returncode}\n{r.stdout}{r.stderr}")
    return r.stdout + r.stderr


def read(path):
    with open(path) as f:
        return f.read()


def connect(port, user, **options):
    c = psycopg2.connect(**{"host": "127.0.0.1", "port": port, "user": user, "dbname": "sherd", "connect_timeout": 20, **options})
    c.autocommit = True
    return c


def fails(text, fn, *args, **options):
    try:
        fn(*args, **options)
    except (psycopg2.Error, OSError) as e:
        expect_text(str(e), text)
        return e
    raise Failed(f"no error \"{text}\"")


def make_certs(folder, *roles):
    sherd("cert", "create-ca", "--dir", folder)
    sherd("cert", "create-node", 1, "127.0.0.1", "--dir", folder)
    for role in roles:
        sherd("cert", "create-client", role, "--dir", folder)
    return folder


def shown(folder, stem):
    return {"sslcert": f"{folder}/{stem}.crt", "sslkey": f"{folder}/{stem}.key"}


def expire(folder, stem):
    x509, how = ["openssl", "x509", "-copy_extensions", "copy"], {"cwd": folder, "check": True, "capture_output": True}
    request = subprocess.run([*x509, "-x509toreq", "-in", f"{stem}.crt", "-key", f"{stem}.key"], **how).stdout
    has_dates = b"-not_after" in subprocess.run(["openssl", "x509", "-help"], **how).stderr  # Such a release refuses -days -1.
    past = ["-not_before", "20200101000000Z", "-not_after", "20200102000000Z"] if has_dates else ["-days", "-1"]
    subprocess.run([*x509, "-req", "-CA", "ca.crt", "-CAkey", "ca.key", *past, "-out", f"{stem}.crt"], input=request, **how)


def revoke(folder, *stems, until_year=2090):
    """Writes the authority's list, and returns its path."""
    top = pathlib.Path(folder)
    (top / "index").write_text("")
    (top / "ca.cnf").write_text("[ca]\ndefault_ca = own\n[own]\ndatabase = index\ndefault_md = sha256\n")
    dates = ["-crl_lastupdate", "20200101000000Z", "-crl_nextupdate", f"{until_year}0101000000Z"]
    for step in *(["-revoke", f"{stem}.crt"] for stem in stems), ["-gencrl", *dates, "-out", "ca.crl"]:
        subprocess.run(["openssl", "ca", "-config", "ca.cnf", "-cert", "ca.crt", "-keyfile", "ca.key", *step],
                       cwd=folder, check=True, capture_output=True)
    return top / "ca.crl"


def reload(pid, log):
    """Waits for the outcome. Earlier lines of the log can name the signal too, while the HTTP port is still to be opened anew."""
    def outcomes():
        return len(re.findall("SIGHUP: (?:the configuration was read again|the old configuration stays|there is no)", read(log)))
    before = outcomes()
    os.kill(pid, signal.SIGHUP)
    await_that(lambda: outcomes() > before, "SIGHUP")


class Secure(Cluster):
    def cli(self, *args, **options):
        return super().cli(*args, *(["--secure"] if args[:2] == ("local", "up") else []), **options)

    @property
    def certs(self):
        return f"{self.dir}/certs"

    def log(self, node):
        return f"{self.dir}/node{node}/log/system.log"

    def login(self, user="sherd", node=1, **options):
        return connect(self.sql_port(node), user, **{"sslmode": "verify-full", "sslrootcert": f"{self.certs}/ca.crt",
                                                     "password": read(f"{self.dir}/password").split()[0], **options})

    def context(self):
        return ssl.create_default_context(cafile=f"{self.certs}/ca.crt")

    def health(self, node=1):
        return urllib.request.urlopen(f"https://127.0.0.1:{self.sql_port(node) + 3}/metrics", context=self.context(), timeout=20).read().decode()


def every_port(c):
    db = c.login(channel_binding="require")
    told = query(db, "SELECT ssl, version, current_setting('ssl') FROM pg_stat_ssl WHERE pid = pg_backend_pid()")
    expect(told == [(True, "TLSv1.3", "on")], str(told))
    query(db, "CREATE TABLE t (k int PRIMARY KEY, v text) WITH (sharding = 'hash', shards = 3)")
    large = os.urandom(300000).hex()
    query(db, "INSERT INTO t SELECT g, %s FROM generate_series(1, 6) g", [large])
    expect(query(c.login(node=2), "SELECT v FROM t") == [(large,)] * 6, "other rows")
    fails("without SSL", c.login, sslmode="disable")
    expect_text(sherd("sql", "-p", c.port + 1, "-c", "SELECT 1", code=2), "--certs")
    expect_text(sherd("sql", "-p", c.port + 1, "--certs", c.certs, "-Atc", "SELECT count(*) FROM t"), "6")
    expect_text(c.health(), "sherd_certificate_expiry_timestamp_seconds")
    with socket.create_connection(("127.0.0.1", c.port + 3), 20) as s:
        s.sendall(b"GET /health HTTP/1.0\r\n\r\n")
        try:
            expect(not s.recv(99).startswith(b"HTTP"), "an answer in the clear")
        except ConnectionResetError:
            pass


def direct_tls(c):
    """TLS from the first byte, as libpq 17 speaks it with sslnegotiation=direct."""
    def first_answer(protocols):
        context = c.context()
        if protocols:
            context.set_alpn_protocols(protocols)
        with context.wrap_socket(socket.create_connection(("127.0.0.1", c.port), 20), server_hostname="localhost") as s:
            body = struct.pack(">I", 196608) + b"user\0sherd\0\0"
            try:
                s.sendall(struct.pack(">I", len(body) + 4) + body)
                return s.selected_alpn_protocol(), s.recv(1)
            except (ConnectionError, ssl.SSLError):
                return None, b""

    expect(first_answer(["h2", "postgresql"]) == ("postgresql", b"R"), "no request for a password")
    for protocols in (None, ["http/1.1"]):
        expect(first_answer(protocols) == (None, b""), f"a client with the protocols {protocols} is served")
    await_that(lambda: 'must name "postgresql" in ALPN' in read(c.log(1)), "the log tells why")


def nodes_are_who_they_say(c):
    cluster = int(sherd("status", "--json", "-p", c.port + 1, SHERD_CERTS=c.certs).split('"cluster_id":"')[1][:16], 16)
    for stem, why in ((None, "did not return a certificate"), ("client.sherd", "does not belong to the node"), ("node.3", "does not belong to the node")):
        context, before = c.context(), read(c.log(1)).count(why)
        if stem:
            context.load_cert_chain(*shown(c.certs, stem).values())
        with context.wrap_socket(socket.create_connection(("127.0.0.1", c.port + 2), 20), server_hostname="localhost") as s:
            if stem:
                s.sendall(b"sherdrft\1\0" + struct.pack(">QQQ", cluster, 2, 1))
            await_that(lambda: read(c.log(1)).count(why) > before, why)
    credentials = grpc.ssl_channel_credentials(*(read(f"{c.certs}/{f}").encode() for f in ("ca.crt", "client.sherd.key", "client.sherd.crt")))
    with grpc.secure_channel(f"127.0.0.1:{c.port + 1}", credentials, [("grpc.enable_http_proxy", 0)]) as channel:
        for call in (channel.unary_unary("/sherd.v1.Admin/Join"), channel.unary_unary("/sherd.v1.Node/Identity"),
                     lambda m, **o: list(channel.stream_stream("/sherd.v1.Node/Stream")(iter([HELLO_OF_NODE_2]), **o))):
            try:
                call(b"", timeout=20)
                raise Failed("a client was taken for a node")
            except grpc.RpcError as e:
                expect_text(e.details(), "certificate")


def passwords_and_certificates(c):
    db, odd = c.login(), "pa\u00adss \u2168"  # clients prepare it to "pass IX"
    query(db, "CREATE USER ann PASSWORD %s; ALTER ROLE ann SET work_mem = '5MB'; ALTER DATABASE sherd SET work_mem = '6MB'", [odd])
    expect(query(c.login("ann", 2, password=odd), "SHOW work_mem") == [("5MB",)], "not its setting")
    expect_text(query(db, "SELECT rolpassword FROM pg_authid WHERE rolname = 'ann'")[0][0], "SCRAM-SHA-256$4096:")
    ask = ("sql", "-p", c.port + 21, "--certs", c.certs, "-U", "ann", "-Atc", "SELECT current_user")
    expect_text(sherd(*ask, SHERD_PASSWORD=odd), "ann")
    begin = time.monotonic()
    for _ in range(4):
        fails("password authentication failed", c.login, "ann")
    expect(time.monotonic() - begin > 0.37, "no delay")
    query(db, "ALTER ROLE ann VALID UNTIL '2001-01-01'")
    fails("password authentication failed", c.login, "ann", 3, password=odd)
    sherd(*ask, code=2, SHERD_PASSWORD=odd)
    sherd("cert", "create-client", "ann", "--dir", c.certs)
    ann = shown(c.certs, "client.ann")
    expect_text(sherd(*ask), "ann")
    fails("permission denied to set session authorization", query, c.login("ann", **ann), "SET SESSION AUTHORIZATION sherd")
    fails("must be a superuser", query, c.login("ann", **ann), f"SELECT pg_terminate_backend({db.get_backend_pid()})")
    fails("permission denied to set role", c.login, "ann", options="-c role=sherd", **ann)
    fails("password authentication failed", c.login, "sherd", password="x", **ann)
    expect_text(sherd("status", "-p", c.port + 1, code=1, SHERD_CERTS=c.certs, SHERD_USER="ann"), "must be superuser")
    query(db, "REVOKE CONNECT ON DATABASE sherd FROM PUBLIC")
    fails("permission denied for database", c.login, "ann", 2, **ann)
    query(db, "GRANT CONNECT ON DATABASE sherd TO PUBLIC; ALTER ROLE ann NOLOGIN")
    fails("not permitted to log in", c.login, "ann", 2, **ann)
    expire(c.certs, "client.ann")
    fails("", c.login, "ann", **ann)
    await_that(lambda: "certificate has expired" in read(c.log(1)), "the log tells why")
    foreign = make_certs(f"{c.dir}/foreign", "sherd")
    fails("certificate verify failed", c.login, sslrootcert=f"{foreign}/ca.crt")
    fails("", c.login, password="x", **shown(foreign, "client.sherd"))
    shutil.copy(f"{c.certs}/ca.crt", foreign)
    expect(c.cli("status", "-p", str(c.port + 1), "--certs", foreign, check=False).returncode != 0, "a stranger administers")
    os.remove(f"{foreign}/client.sherd.crt")
    expect_text(sherd("status", "-p", c.port + 1, "--certs", foreign, code=1), "superuser's certificate")
    sherd("status", "-p", c.port + 1, "--certs", foreign, SHERD_PASSWORD=read(f"{c.dir}/password").split()[0])


def rights_hold_on_all_nodes_at_once(c):
    db = c.login()
    query(db, "CREATE USER bob PASSWORD 'b'; CREATE ROLE staff ROLE bob; CREATE TABLE pay (n int CHECK (n > 0), secret text)")
    bob = c.login("bob", 3, password="b")
    query(bob, "PREPARE look AS SELECT n FROM pay")
    for _ in range(10):
        query(db, "GRANT SELECT ON pay TO staff")
        query(bob, "EXECUTE look")
        query(db, "REVOKE SELECT ON pay FROM staff")
        fails("permission denied", query, bob, "EXECUTE look")
    query(db, "INSERT INTO pay VALUES (1, 'hidden'); GRANT UPDATE (n) ON pay TO staff")
    expect("hidden" not in str(fails("check constraint", query, bob, "UPDATE pay SET n = 0")), "the error shows the row")
    for own, revoke in (("ALTER ROLE bob PASSWORD 'b'", "REVOKE staff FROM bob"),
                        ("GRANT SELECT ON pay TO PUBLIC", "REVOKE SELECT ON pay FROM staff")):
        query(db, "GRANT staff TO bob; GRANT SELECT ON pay TO staff WITH GRANT OPTION")
        query(bob, f"BEGIN; {own}; EXECUTE look")
        query(db, revoke)
        fails("could not serialize access", query, bob, "EXECUTE look")
        query(bob, "ROLLBACK")
    query(bob, "SET ROLE staff")
    query(db, "REVOKE staff FROM bob")
    fails("permission denied", query, bob, "UPDATE pay SET n = 2")


def a_new_authority_without_a_restart(c):
    def reload_all():
        for n in (1, 2, 3):
            reload(c.pid(n), c.log(n))
    db, old = c.login(), shutil.copytree(c.certs, f"{c.dir}/old")
    expect_text(sherd("cert", "create-ca", "--dir", c.certs, code=1), "--replace")
    sherd("cert", "create-ca", "--replace", "--dir", c.certs)
    reload(c.pid(1), c.log(1))
    await_that(lambda: "disagree on tls.dir" in c.cli("status", "-p", str(c.port + 1), "--certs", c.certs, check=False).stdout,
               "the status tells that the other nodes lack the authority")
    reload_all()
    for what in (("create-client", "sherd"), *(("create-node", n, "127.0.0.1") for n in (1, 2, 3))):
        sherd("cert", *what, "--replace", "--dir", c.certs)
    reload_all()
    new = read(f"{c.certs}/ca.crt").replace(read(f"{old}/ca.crt"), "")
    with open(f"{c.certs}/ca.crt", "w") as f:
        f.write(new)
    reload_all()
    c.health()
    fails("", c.login, password="x", **shown(old, "client.sherd"))
    c.kill(3)
    c.start(3)  # meets the others' new certificates on both of their ports
    query(c.login(node=3), "DELETE FROM t")
    expect(query(db, "SELECT count(*) FROM t") == [(0,)], "rows")
    expire(c.certs, "node.1")
    reload(c.pid(1), c.log(1))
    expect_text(read(c.log(1)), "the old configuration stays")
    c.login()


def a_node_joins(c):
    sherd("cert", "create-node", 4, "127.0.0.1", "--dir", c.certs)
    with Server(values={"cluster.name": "local", "cluster.initial": None, "cluster.join": f"127.0.0.1:{c.port + 1}",
                        "node.id": 4, "node.roles": "[router]", "tls.dir": c.certs}) as s:
        s.start()
        query(connect(s.ports["sql"], "sherd", **shown(c.certs, "client.sherd")), "SELECT * FROM t")
        expect(s.stop() == 0, s.text())


def wrong_certificates_and_settings():
    def check(s, *parts):
        r = subprocess.run([SHERDD, "--check-config", s.config()], capture_output=True, text=True, timeout=60)
        expect(r.returncode == bool(parts), r.stderr)
        expect_text(r.stderr, *parts)
    with Server(values={"node.listen": "0.0.0.0"}) as s:  # it is never started
        check(s, "without certificates", "insecure: true")
        os.mkdir(s.data)
        open(f"{s.data}/identity", "w").close()
        check(s, "without certificates")
        s.values["insecure"] = "true"
        check(s)
        for rule, part in (("{method: trust}", "loopback"), ("{method: cert}", "tls.dir"), ("{network: 1.2.3.4/33}", "10.0.0.0/8")):
            s.values["sql.access"] = f"[{rule}]"
            check(s, part)
        del s.values["insecure"], s.values["sql.access"]
        certs = s.values["tls.dir"] = make_certs(f"{s.dir}/certs", "ann")
        other = make_certs(f"{s.dir}/other")
        for spoil, part in ((lambda: os.chmod(f"{certs}/node.1.key", 0o644), "accessible to all"),
                            (lambda: shutil.copy(f"{other}/node.1.key", certs), "key beside it"),
                            (lambda: expire(certs, "node.1"), "expired"),
                            (lambda: shutil.copy(f"{other}/node.1.crt", certs), "cannot be verified with ca.crt"),
                            (lambda: sherd("cert", "create-node", 1, "db1", "--replace", "--dir", certs), "does not name the host"),
                            (lambda: shutil.copy(f"{certs}/client.ann.crt", f"{certs}/node.1.crt"), "common name")):
            spoil()
            check(s, part)


def rules_and_the_port_of_the_sdk():
    with Server() as s:
        sql, admin, sdk = s.ports["sql"], s.ports["grpc"], s.ports["sql"] + 4
        s.values["ports.sdk"] = sdk
        s.start()
        query(s.connect(), "CREATE USER ann PASSWORD 'a'; CREATE USER bob; CREATE ROLE staff ROLE bob")
        s.values["sql.access"] = ("[{network: 10.0.0.0/8, method: reject}, {user: ann, database: sherd, method: scram}, "
                                  "{network: 127.0.0.0/8, user: +staff, method: trust}, "
                                  "{user: 'ann,bob', database: sameuser, method: reject}, {user: /^a, database: '@dbs', method: reject}]")
        s.config()
        reload(s.process.pid, f"{s.dir}/log/system.log")
        warned = re.findall(r'rule (\d) of sql.access takes the \w+ "(.*)" as one name', read(f"{s.dir}/log/system.log"))
        expect(warned == [("4", "ann,bob"), ("4", "sameuser"), ("5", "/^a"), ("5", "@dbs")], str(warned))
        connect(sql, "bob")
        connect(sql, "ann", password="a")
        fails("password authentication failed", connect, sql, "ann", password="b")
        fails("sql.access rejects", connect, sql, "ann", password="a", dbname="postgres")
        sherd("sql", "-p", sdk, "-U", "bob", "-c", "SELECT 1")
        expect_text(sherd("sql", "-p", sdk, "-c", "SELECT 1", code=2), 'host "127.0.0.1"')
        expect_text(sherd("status", "-p", sdk, code=1), "unknown method")
        expect_text(sherd("upgrade", "finish", "-p", admin, code=1, SHERD_USER="ann", SHERD_PASSWORD="a"), "must be superuser")
        expect(s.stop() == 0, s.text())


def local_cluster_with_passwords():
    """`sherd local` starts nodes that refuse its own login."""
    with Cluster(1) as c:
        query(c.connect(1), "ALTER ROLE sherd PASSWORD 'secret'")
        c.cli("local", "down", "--dir", c.dir)
        expect_text(sherd("local", "up", "--dir", c.dir, SHERDD_SQL_AUTH="scram"), "is up.")
        fails("password", connect, c.port, "sherd")
        query(connect(c.port, "sherd", password="secret"), "SELECT 1")
        for password in "secret", "wrong":
            expect_text(sherd("local", "up", "--dir", c.dir, SHERD_PASSWORD=password), "is up already")


def check_config(s, code):
    r = subprocess.run([SHERDD, "--check-config", s.config()], capture_output=True, text=True, timeout=60)
    expect((r.returncode != 0) == (code != 0), r.stdout + r.stderr)
    return r.stdout + r.stderr


def revoked_certificates():
    with Server() as s:
        certs = s.values["tls.dir"] = make_certs(f"{s.dir}/certs", "sherd", "ann")
        sherd("cert", "create-node", 2, "127.0.0.1", "--dir", certs)
        sdk = s.values["ports.sdk"] = s.ports["sql"] + 4
        s.values["sql.access"] = "[{method: cert}]"
        s.start()
        log = f"{s.dir}/log/system.log"

        def login(user):
            return connect(s.ports["sql"], user, sslmode="require", **shown(certs, f"client.{user}"))

        query(login("sherd"), "CREATE USER ann")
        login("ann")
        crl = s.values["tls.crl_file"] = revoke(certs, "client.ann", "node.2", until_year=2021)  # It applies although it has expired.
        pem = crl.read_bytes()
        der = subprocess.run(["openssl", "crl", "-outform", "DER"], input=pem, check=True, capture_output=True).stdout
        empty = revoke(certs).read_bytes()
        s.config()
        for content in pem, empty, der, empty, empty + der, empty, b"\xef\xbb\xbf" + (empty + pem).replace(b"\n", b"\r\n"), b"damaged":
            crl.write_bytes(content)
            reload(s.process.pid, log)
            login("ann" if content == empty else "sherd")
            if content != empty:
                before = read(log).count("certificate revoked")
                fails("", login, "ann")  # The client may find the connection closed before it reads the alert.
                await_that(lambda: read(log).count("certificate revoked") > before, "the log tells why")
        for port in s.ports["grpc"], sdk:
            sherd("sql", "-p", port, "--certs", certs, "-c", "SELECT 1")
            expect_text(sherd("sql", "-p", port, "--certs", certs, "-U", "ann", "-c", "SELECT 1", code=2), "certificate revoked")
        expect_text(sherd("status", "-p", s.ports["grpc"], "--certs", certs, code=1, SHERD_PASSWORD="p"), "not a revocation list")
        with tempfile.TemporaryDirectory() as linked:
            os.symlink(f"{certs}/ca.crt", f"{linked}/ca.crt")
            os.symlink("gone", f"{linked}/ca.crl")
            expect_text(sherd("sql", "-p", s.ports["grpc"], "--certs", linked, "-c", "SELECT 1", code=2, SHERD_PASSWORD="p"), "ca.crl")

        context, before = ssl.create_default_context(cafile=f"{certs}/ca.crt"), read(log).count("certificate revoked")
        context.load_cert_chain(*shown(certs, "node.2").values())
        with context.wrap_socket(socket.create_connection(("127.0.0.1", s.ports["raft"]), 20), server_hostname="127.0.0.1"):
            await_that(lambda: read(log).count("certificate revoked") > before, "Raft refuses the node")
        credentials = grpc.ssl_channel_credentials(*(read(f"{certs}/{f}").encode() for f in ("ca.crt", "node.2.key", "node.2.crt")))
        with grpc.secure_channel(f"127.0.0.1:{s.ports['grpc']}", credentials, [("grpc.enable_http_proxy", 0)]) as channel:
            for call in (channel.unary_unary("/sherd.v1.Node/Identity").future(b"", timeout=60),
                         channel.stream_stream("/sherd.v1.Node/Stream")(iter([HELLO_OF_NODE_2]), timeout=60)):
                expect_text(call.details(), "certificate revoked")

        for content, why in ((b"", "empty"), (pem + pem[:100], "PEM or DER"), (der[:-1], "PEM or DER"),
                             (revoke(certs, "node.1").read_bytes(), "own certificate"),
                             (revoke(make_certs(f"{s.dir}/other")).read_bytes(), "not signed by an authority")):
            crl.write_bytes(content)
            expect_text(check_config(s, 1), "tls.crl_file", why)
        expect(s.stop() == 0, s.text())


def nodes_with_a_list_reach_each_other(c):
    query(c.login(), "INSERT INTO t VALUES (7)")
    sherd("cert", "create-client", "gone", "--dir", c.certs)
    os.environ["SHERDD_TLS_CRL_FILE"] = str(revoke(c.certs, "client.gone"))
    try:
        c.kill(2)
        c.start(2)
    finally:
        del os.environ["SHERDD_TLS_CRL_FILE"]
    expect(query(c.login(node=2), "SELECT k FROM t") == [(7,)], "other rows")
    expect_text(sherd("sql", "-p", c.sql_port(2) + 1, "--certs", c.certs, "-U", "gone", "-c", "SELECT 1", code=2), "certificate revoked")
    await_that(lambda: "disagree on tls.crl_file" in c.cli("status", "-p", str(c.port + 1), "--certs", c.certs, check=False).stdout,
               "the status tells that the other nodes lack the list")


def a_revoked_node_loses_its_links(c):
    """Node 2 has the list. New connections would be refused in other words, and only after the open ones have ended."""
    before = len(read(c.log(2)))
    revoke(c.certs, "node.1", "node.3")
    reload(c.pid(2), c.log(2))
    for link in r"TLS with \S+", r"node \d":  # Raft and gRPC
        await_that(lambda: re.search(link + ": certificate verification failed: certificate revoked", read(c.log(2))[before:]), link)
    revoke(c.certs)
    reload(c.pid(2), c.log(2))


def token_for_metrics():
    with Server() as s:
        def answer(authorization, path="/metrics"):
            client = http.client.HTTPConnection("127.0.0.1", s.ports["http"], timeout=60)
            client.request("GET", path, headers={"Authorization": authorization} if authorization else {})
            return client.getresponse().status

        token = s.values["node.metrics_token_file"] = pathlib.Path(s.dir, "token")
        token.touch(0o600)
        token.write_text(" \n")
        expect_text(check_config(s, 1), "node.metrics_token_file", "empty")
        token.write_bytes(b"\xef\xbb\xbfone \r\n")
        s.start()
        for wrong in None, "Bearer ", "Bearer on", "Bearer oneone", "Bearer two", "one":
            expect(answer(wrong) == 401, wrong)
        expect(answer("Bearer one") == answer("bearer one") == answer(None, "/live") == 200, "the token or a probe is refused")
        token.write_text("two")
        reload(s.process.pid, f"{s.dir}/log/system.log")
        expect((answer("Bearer one"), answer("Bearer two")) == (401, 200), "the token was not replaced")
        expect(s.stop() == 0, s.text())


if __name__ == "__main__":
    with Secure(3) as secure:
        sys.exit(run_cases([*((f.__name__, lambda f=f: f(secure)) for f in (
            every_port, direct_tls, nodes_are_who_they_say, passwords_and_certificates, rights_hold_on_all_nodes_at_once,
            a_new_authority_without_a_restart, nodes_with_a_list_reach_each_other, a_node_joins, a_revoked_node_loses_its_links)),
            *((f.__name__, f) for f in (wrong_certificates_and_settings, rules_and_the_port_of_the_sdk, revoked_certificates,
                                        local_cluster_with_passwords, token_for_metrics))]))
