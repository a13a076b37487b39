#!/usr/bin/python3
"""Prisma, Mastra, Unleash and Vendure from npm, with concurrent requests at the default isolation level, none of which may fail."""
import shutil

from harness import HERE, free_port_range, main, npm_packages

# Otherwise they report their use or look for updates, and Prisma downloads an engine that only its migrations need.
OFFLINE = {"CHECKPOINT_DISABLE": "1", "PRISMA_SCHEMA_ENGINE_BINARY": "/bin/false", "MASTRA_TELEMETRY_DISABLED": "1",
           "SEND_TELEMETRY": "false", "CHECK_VERSION": "false", "VENDURE_DISABLE_TELEMETRY": "true"}


def print_serialization_failures(db):
    """The applications report only that a COMMIT failed. The server knows which read was the cause."""
    if db.query("SELECT to_regclass('sherd_contention')") == [(None,)]:  # --port may name a PostgreSQL.
        return
    for failures, calls, statement, remedy in db.query("""
            SELECT failures, calls, query, remedy FROM sherd_contention JOIN pg_database d ON d.oid = dbid
            WHERE failures > 0 AND datname = current_database()"""):
        print(f"{failures} of {calls} calls caused 40001: {statement}\n{remedy}")


def service(name, *packages, prepare=()):
    def case(servers):
        installed = npm_packages(name, packages)
        folder = shutil.copytree(HERE / "node", servers.folder(installed), dirs_exist_ok=True)
        db = servers.sherd(name)
        if prepare:
            db.run("node", *prepare, cwd=folder, env=OFFLINE)
        try:
            db.run("node", f"{name}.mjs", cwd=folder, env={**OFFLINE, "PORT": str(free_port_range(1))})
        finally:
            print_serialization_failures(db)
    case.__name__ = name
    return case


if __name__ == "__main__":
    main(service("prisma", "prisma@7", "@prisma/client@7", "@prisma/adapter-pg@7",
                 prepare=("../node_modules/prisma/build/index.js", "generate")),
         service("mastra", "@mastra/pg@1", "@mastra/core@1"),
         service("unleash", "unleash-server@8"),
         service("vendure", "@vendure/core@3", "pg@8"))
