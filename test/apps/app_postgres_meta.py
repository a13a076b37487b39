#!/usr/bin/python3
"""postgres-meta from npm changes a schema that has every kind of object, and lists it as it does on PostgreSQL."""
import shutil

from harness import HERE, expect_same, main, npm_packages


def program():
    """A copy of node/postgres_meta.mjs beside its package."""
    folder = npm_packages("postgres-meta", ["@supabase/postgres-meta@1.1.2"])
    return shutil.copy(HERE / "node/postgres_meta.mjs", folder)


def postgres_meta(servers):
    def lists(db):
        db.psql((HERE / "everything.sql").read_text())
        return db.run("node", program()).splitlines()
    expect_same(lists(servers.postgres("meta")), lists(servers.sherd("meta")))


if __name__ == "__main__":
    main(postgres_meta)
