#!/usr/bin/python3
"""Zero's replicator from npm copies a database and follows its rows and its schema changes, as on PostgreSQL."""
import shutil

from harness import HERE, Database, Postgres, expect, expect_same, main, npm_packages

SCHEMA = """
CREATE TYPE state AS ENUM ('open', 'closed');
CREATE TABLE issue (id int PRIMARY KEY, title text NOT NULL, state state, tags text[], due timestamptz);
CREATE TABLE done (id int PRIMARY KEY);
INSERT INTO issue VALUES (1, 'first', 'open', '{a,b}', '2030-01-01 00:00+00'), (2, 'second', NULL, NULL, NULL);
"""


def zero(servers):
    packages = npm_packages("zero", ["@rocicorp/zero@1.14"])

    def replicate(db, urls):
        folder = servers.folder(packages)
        shutil.copy(HERE / "node" / "zero.mjs", folder)
        db.psql(SCHEMA)
        env = {"DO_NOT_TRACK": "1", "OTEL_SDK_DISABLED": "true", "ZERO_LOG_LEVEL": "error"}
        return db.run("node", "zero.mjs", *urls, cwd=folder, env=env).splitlines()

    postgres = Database(servers.enter_context(Postgres(["wal_level = logical", "default_transaction_isolation = 'read committed'"],
                                                       servers.major)).port, "app_zero")
    theirs = replicate(postgres, [postgres.url])
    expect(len(theirs) > 10, f"too few changes: {theirs}")
    db = servers.sherd("zero")
    expect_same(theirs, replicate(db, servers.urls(db)))


if __name__ == "__main__":
    main(zero)
