#!/usr/bin/python3
"""The schemas that Debian's packages install, without their functions, triggers and rules. Each is loaded into sherd and
into PostgreSQL: pg_dump must write the same definitions for both, and the tables must have as many rows."""
import gzip
import re

from harness import debian_files, expect_same, main

STATEMENT = re.compile(r"(?:--[^\n]*|/\*.*?\*/|'[^']*'|(\$\w*\$).*?\1|[^;])+;", re.S)
COMMENT = re.compile(r"--[^\n]*|/\*.*?\*/", re.S)
NOW = re.compile(r"DEFAULT '(now\(\)|[-\d]+ [:\d]+\.\d+[-+]\d+)'")  # PostgreSQL reads the literal 'now()' when it makes the table
ROUTINE = re.compile(r"\s*CREATE\s+(OR\s+REPLACE\s+)?(FUNCTION|PROCEDURE|TRIGGER|RULE)\b", re.I)


def without_routines(script):
    return "".join(s[0] for s in STATEMENT.finditer(script + "\n;") if not ROUTINE.match(COMMENT.sub("", s[0])))


def row_counts(db):
    tables = db.query("SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace")
    return db.psql("".join(f"SELECT '{t}', count(*) FROM {t};" for t, in sorted(tables)), "-At").splitlines()


def check(servers, schema, data=""):
    ours, theirs = servers.sherd("schema"), servers.postgres("schema")
    for db in (theirs, ours):
        db.psql("SET client_min_messages = warning;" + without_routines(schema) + data)
    counts = row_counts(ours)
    expect_same(row_counts(theirs), counts)
    expect_same(*([NOW.sub("DEFAULT now", line) for line in db.contents("--schema-only")] for db in (theirs, ours)))
    return f"{len(counts)} tables, {sum(int(c.split('|')[1]) for c in counts)} rows"


def zabbix(servers):
    folder = debian_files("zabbix-server-pgsql") / "usr/share/zabbix-server-pgsql"
    schema, images, data = (gzip.decompress((folder / f"{n}.sql.gz").read_bytes()).decode() for n in ("schema", "images", "data"))
    return check(servers, schema, images + data)


def dbconfig_schema(package):
    return (debian_files(package) / f"usr/share/dbconfig-common/data/{package}/install/pgsql").read_text()


def bacula(servers):
    return check(servers, dbconfig_schema("bacula-director-pgsql"))


def tt_rss(servers):
    return check(servers, dbconfig_schema("tt-rss"))


def powerdns(servers):
    return check(servers, (debian_files("pdns-backend-pgsql") / "usr/share/pdns-backend-pgsql/schema/schema.pgsql.sql").read_text())


def request_tracker(servers):
    return check(servers, (debian_files("request-tracker5") / "usr/share/request-tracker5/etc/schema.Pg").read_text())


def freeradius(servers):
    files = debian_files("freeradius-config").glob("etc/freeradius/*/mods-config/sql/*/postgresql/schema.sql")
    return check(servers, "\n".join(f.read_text() for f in sorted(files)))


if __name__ == "__main__":
    main(bacula, powerdns, request_tracker, freeradius, tt_rss, zabbix)
