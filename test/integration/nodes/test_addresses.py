#!/usr/bin/python3
"""A node on a host name, on IPv6, and on a Unix socket."""
import os
import pathlib
import signal
import socket
import sys
import urllib.request

from cluster import query
from server import Server, expect, run_cases
from operations.test_security import connect, fails, sherd


def two_nodes(host):
    try:
        socket.create_server((host, 0), family=socket.AF_INET6 if ":" in host else socket.AF_INET).close()
    except OSError:
        return "skipped: this machine has no such address"
    in_url = f"[{host}]" if ":" in host else host
    with Server(values={"node.host": f'"{host}"'}) as a, Server(values={"node.host": f'"{host}"', "node.id": 2}) as b:
        a.values["cluster.initial"] = a.values["cluster.initial"].replace("127.0.0.1", f'"{host}"')
        b.values.update({"cluster.initial": None, "cluster.join": f'"{in_url}:{a.ports["grpc"]}"'})
        a.start()
        b.start()
        db = connect(b.ports["sql"], "sherd", host=host)
        expect(query(db, "CREATE TABLE t AS SELECT 1; SELECT * FROM t") == [(1,)], "other rows")
        sherd("sql", "-h", host, "-p", a.ports["grpc"], "-c", "TABLE t")
        sherd("status", "-h", host, "-p", b.ports["grpc"])
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{in_url}:{a.ports['http']}/live", timeout=20)
    return None


def unix_socket():
    with Server(values={"sql.access": "[{network: 127.0.0.0/8, method: trust}, {user: ann, method: scram}]"}) as s:
        s.values["sql.socket_dir"] = f"{s.dir}/absent"
        s.refuses("sql.socket_dir", "no such file")
        s.values["sql.socket_dir"] = s.dir
        s.start().stop(signal.SIGKILL)
        s.start()
        query(s.connect(), "CREATE USER ann PASSWORD 'a'")
        db = connect(s.ports["sql"], "ann", host=s.dir, password="a")
        expect(query(db, "SELECT inet_client_addr()") == [(None,)], "an address")
        fails("sql.access rejects", connect, s.ports["sql"], "sherd", host=s.dir)
        expect(s.stop() == 0 and not os.path.exists(f"{s.dir}/.s.PGSQL.{s.ports['sql']}"), s.text())


def rules_are_listed():
    with Server() as s:
        secret = pathlib.Path(s.dir, "bind-password")
        secret.write_text("hush")
        secret.chmod(0o600)
        s.values["sql.socket_dir"] = s.dir
        s.values["sql.access"] = (
            "[{network: 127.0.0.0/8, method: trust}, {user: +staff, database: shop, method: scram}, "
            "{network: '::1', user: ann, method: ldap, url: 'ldap://127.0.0.1:1', base_dn: 'dc=a', bind_dn: 'cn=b', "
            f"bind_password_file: '{secret}'}}, {{network: 'fd00::/9', method: reject}}]")
        db = s.start().connect()
        options = ["ldapurl=ldap://127.0.0.1:1", "ldapbasedn=dc=a", "ldapbinddn=cn=b", "ldapsearchfilter=(uid=$username)"]
        wanted = [(1, "host", ["all"], ["all"], "127.0.0.0", "255.0.0.0", "trust", None, None),
                  (2, "local", ["shop"], ["+staff"], None, None, "scram-sha-256", None, None),
                  (2, "host", ["shop"], ["+staff"], "all", None, "scram-sha-256", None, None),
                  (3, "host", ["all"], ["ann"], "::1", ":".join(["ffff"] * 8), "ldap", options, None),
                  (4, "host", ["all"], ["all"], "fd00::", "ff80::", "reject", None, None)]
        rows = query(db, "TABLE pg_hba_file_rules")
        expect(rows == wanted, rows)
        query(db, "SET sherd.postgres_version = 18")
        rows = query(db, "TABLE pg_hba_file_rules")
        expect(rows == [(row[0], None, *row) for row in wanted], rows)
        query(db, "CREATE ROLE dumper IN ROLE pg_read_all_data; CREATE ROLE watcher IN ROLE pg_monitor")
        query(db, "CREATE DATABASE closed")
        query(db, "REVOKE CONNECT ON DATABASE closed FROM PUBLIC")
        for sql in "TABLE pg_hba_file_rules", "SELECT pg_database_size('closed')":
            query(db, f"""DO $$BEGIN SET LOCAL ROLE dumper; EXECUTE $q${sql}$q$; RAISE 'it was allowed';
                          EXCEPTION WHEN insufficient_privilege THEN END$$""")
        query(db, "SET ROLE watcher; SELECT pg_database_size('closed'); RESET ROLE")
        query(db, "CREATE TABLE pg_hba_file_rules AS SELECT 1")
        expect(query(db, "TABLE pg_hba_file_rules") == [(1,)], "the view hides a user's table")


def default_socket():
    folder = "/var/run/postgresql" if os.access("/var/run/postgresql", os.W_OK) else "/tmp"
    with Server() as s:
        path = f"{folder}/.s.PGSQL.{s.ports['sql']}"
        s.start()
        db = connect(s.ports["sql"], "sherd", host=folder if folder == "/tmp" else None)
        expect(query(db, "SELECT inet_client_addr()") == [(None,)], "an address")
        expect(s.stop() == 0 and not os.path.exists(path) and not os.path.exists(path + ".lock"), "files are left")
        for socket_dir, access in (("off", None), (None, "[{method: reject}]")):
            s.values.update({"sql.socket_dir": socket_dir, "sql.access": access})
            s.start()
            expect(not os.path.exists(path), f"a socket in spite of {socket_dir or access}")
            s.stop()


if __name__ == "__main__":
    sys.exit(run_cases([("a name", lambda: two_nodes("localhost")), ("IPv6", lambda: two_nodes("::1")), ("a socket", unix_socket),
                        ("the default socket", default_socket), ("the list of rules", rules_are_listed)]))
