#!/usr/bin/python3
"""The schemas that Debian's packages install, with their functions and triggers but without rules. Each is loaded into sherd and
into PostgreSQL: pg_dump must write the same definitions for both, and the tables must have as many rows."""
import gzip
import re

from harness import debian_files, expect_same, main

NOW = re.compile(r"DEFAULT '(now\(\)|[-\d]+ [:\d]+\.\d+[-+]\d+)'")  # PostgreSQL reads the literal 'now()' when it makes the table
RULE = re.compile(r"^CREATE or REPLACE RULE .*?^\);|^CREATE RULE .*?;$", re.M | re.S)  # as DAViCal and FreeRADIUS write them


def row_counts(db):
    tables = db.query("SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace")
    return db.psql("".join(f"SELECT '{t}', count(*) FROM {t};" for t, in sorted(tables)), "-At").splitlines()


def check(servers, schema, data="", use=""):
    """use: statements that run the schema's functions and triggers, and must print the same on both servers."""
    ours, theirs = servers.sherd("schema"), servers.postgres("schema_beside")
    for db in (theirs, ours):
        db.psql("SET client_min_messages = warning;" + RULE.sub("", schema) + "\n;" + data)
    expect_same(*(db.psql(use, "-At").splitlines() for db in (theirs, ours)))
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


def icinga(servers):
    return check(servers, dbconfig_schema("icinga2-ido-pgsql"), use="""
        SELECT updatedbversion('9.9.9'); SELECT name, version FROM icinga_dbversion;
        SELECT unix_timestamp(from_unixtime(86400));""")


def kea(servers):
    return check(servers, (debian_files("kea-admin") / "usr/share/kea/scripts/pgsql/dhcpdb_create.pgsql").read_text(), use="""
        INSERT INTO lease4 (address, hwaddr, subnet_id, state, expire) SELECT n, '\\x01', n % 2, 0, '2030-01-01' FROM generate_series(1, 9) n;
        UPDATE lease4 SET state = 1 WHERE address < 4; DELETE FROM lease4 WHERE address = 9;
        SELECT * FROM lease4_stat ORDER BY 1, 2; SELECT lease4DumpHeader(); SELECT * FROM lease4DumpData() ORDER BY 1;
        BEGIN; SELECT createAuditRevisionDHCP4('2030-01-01', 'all', 'a subnet', false);
        INSERT INTO dhcp4_subnet (subnet_id, subnet_prefix) VALUES (1, '192.0.2.0/24');
        INSERT INTO dhcp4_pool (start_address, end_address, subnet_id) VALUES ('192.0.2.1', '192.0.2.9', 1);
        UPDATE dhcp4_subnet SET valid_lifetime = 60; DELETE FROM dhcp4_subnet; COMMIT;
        SELECT object_type, object_id, modification_type FROM dhcp4_audit ORDER BY id;""")


def davical(servers):
    """In the order of its create-database.sh."""
    awl, own = debian_files("libawl-php") / "usr/share/awl/dba", debian_files("davical") / "usr/share/davical/dba"
    files = [awl / "awl-tables.sql", awl / "schema-management.sql", *(own / f"{name}.sql" for name in (
        "davical", "supported_locales", "views/dav_principal", "caldav_functions", "rrule_functions", "base-data"))]
    return check(servers, "\n;".join(f.read_text() for f in files), use="""
        SELECT * FROM rrule_event_instances_range('2030-01-01 09:00Z', 'FREQ=WEEKLY;BYDAY=MO,FR;COUNT=5', '2030-01-01Z', '2031-01-01Z', 9);
        SELECT privilege_to_bits(ARRAY['read', 'write']), bits_to_privilege(privilege_to_bits('write')), pprivs(1::int8, 1::int8, 2);
        INSERT INTO collection (user_no, parent_container, dav_name, is_calendar) VALUES (1, '/admin/', '/admin/home/', true);
        INSERT INTO caldav_data (user_no, dav_name, dav_etag, caldav_type, collection_id)
            SELECT 1, '/admin/home/a.ics', 'a', 'VEVENT', collection_id FROM collection;
        UPDATE usr SET username = 'root' WHERE user_no = 1;
        SELECT dav_name FROM collection; SELECT dav_name FROM caldav_data; SELECT username, dav_name FROM dav_principal;""")


if __name__ == "__main__":
    main(bacula, powerdns, request_tracker, freeradius, tt_rss, zabbix, icinga, kea, davical)
