#!/usr/bin/python3
"""A quoted name may contain a slash, also in a backup and in the name of a client's certificate."""
import os
import subprocess
import sys

from server import BIN, Server, expect, run_cases
from wire import Wire, fields

OBJECTS = '''CREATE SCHEMA "in/out" AUTHORIZATION "svc/host"; CREATE SCHEMA "in";
    CREATE TYPE "in/out"."a/b" AS ("c/d" int); CREATE SEQUENCE "in/out"."1/s";
    CREATE TABLE "in/out".t (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME "in/out"."i/d") PRIMARY KEY);
    CREATE TABLE "in"."out/t" AS SELECT 2 AS id; INSERT INTO "in/out".t DEFAULT VALUES;
    CREATE VIEW v AS SELECT id FROM "in/out".t; ALTER VIEW v RENAME TO "km/h"; GRANT SELECT ON "km/h" TO "svc/host"'''


def objects(server: Server) -> None:
    port = server.ports["sql"]
    admin = Wire(port)
    for sql in ('CREATE ROLE svc LOGIN', 'CREATE ROLE "svc/host" LOGIN', 'DROP ROLE svc', 'CREATE DATABASE "a/b"'):
        admin.rows(sql)
    owner = Wire(port, database="a/b")
    owner.rows(OBJECTS)
    acl = owner.rows("SELECT relacl[2], relacl[2]::text::aclitem = relacl[2] FROM pg_class WHERE relname = 'km/h'")
    expect(acl == [('"svc/host"=r/sherd', "t")], f"{acl}")

    url = f"file://{server.dir}/backup"
    admin.rows(f"BACKUP DATABASE \"a/b\" TO '{url}'")
    admin.rows(f"RESTORE DATABASE \"a/b\" AS \"c/d\" FROM '{url}'")
    restored = Wire(port, user="svc/host", database="c/d").rows('TABLE "km/h"')
    expect(restored == [("1",)], f"{restored}")
    owner.rows('DROP TABLE "in/out".t, "in"."out/t" CASCADE')
    owner.rows(f"RESTORE TABLE \"in/out\".t, \"in\".\"out/t\" FROM '{url}'")
    both = owner.rows('SELECT * FROM "in/out".t, "in"."out/t"')
    expect(both == [("1", "2")], f"{both}")


def certificates(server: Server) -> None:
    """The names of nodes stay out of reach, since their certificates open everything."""
    def cert(*args: str) -> int:
        command = [os.path.join(BIN, "sherd"), "cert", *args, "--dir", f"{server.dir}/certs"]
        return subprocess.run(command, capture_output=True, check=False).returncode

    expect(cert("create-ca") == 0 and cert("create-client", "svc/host") == 0, "no certificate was made")
    expect(os.path.exists(f"{server.dir}/certs/client.svc%2Fhost.crt"), "the file has another name")
    expect(cert("create-client", "node/1") != 0, "a client got the certificate of a node")
    answer = dict(Wire(server.ports["sql"]).query('CREATE ROLE "node/1"'))
    expect(b"E" in answer and fields(answer[b"E"])["C"] == "42939", f"{answer}")


def main() -> int:
    with Server() as server:
        server.values["backup.directories"] = f"[{server.dir}/backup]"
        server.start()
        return run_cases([("objects", lambda: objects(server)), ("certificates", lambda: certificates(server))])


if __name__ == "__main__":
    sys.exit(main())
