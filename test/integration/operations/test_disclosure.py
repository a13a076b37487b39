#!/usr/bin/python3
"""What a role without privileges can learn: from the past, from other sessions' statements, and from the login exchange."""
import base64
import concurrent.futures
import os
import socket
import ssl
import struct
import sys

from cluster import Cluster, query
from server import await_that, expect, expect_text, run_cases
from operations.test_security import connect, fails, sherd

SCHEMA = """
CREATE ROLE ann LOGIN PASSWORD 'ann';
CREATE TABLE members (name text PRIMARY KEY, tenant int);
CREATE TABLE docs (id int PRIMARY KEY, tenant int, body text);
CREATE TABLE cards (id int PRIMARY KEY, number text);
CREATE VIEW all_cards AS TABLE cards;
INSERT INTO members VALUES ('ann', 1);
INSERT INTO docs VALUES (1, 1, 'of tenant 1');
INSERT INTO cards VALUES (1, '4111');
ALTER TABLE docs ENABLE ROW LEVEL SECURITY;
CREATE POLICY p ON docs USING (tenant IN (SELECT tenant FROM members WHERE name = current_user));
GRANT SELECT ON docs, members, cards, all_cards TO ann
"""


class SecureCluster(Cluster):
    def cli(self, *args, **options):
        return super().cli(*args, *(["--secure"] if args[:2] == ("local", "up") else []), **options)

    def login(self, node, user):
        certs = f"{self.dir}/certs"
        if user == "sherd":
            return connect(self.sql_port(node), user, sslcert=f"{certs}/client.sherd.crt", sslkey=f"{certs}/client.sherd.key")
        return connect(self.sql_port(node), user, password=user)


def in_the_past(c, db, user="ann"):
    """A session of the user that reads as of now."""
    session = c.login(2, user)
    query(session, "SET sherd.as_of = %s", [str(query(db, "SELECT sherd_snapshot()")[0][0])])
    return session


def policies(c, db):
    ann, admin = in_the_past(c, db), in_the_past(c, db, "sherd")
    query(db, "DELETE FROM members")
    for sql in ("TABLE docs", "SELECT count(*) FROM cards WHERE id IN (SELECT id FROM docs)", "EXPLAIN ANALYZE TABLE docs"):
        fails("has row-level security and does not allow historical reads", query, ann, sql)
    with ann.cursor() as cursor, open(os.devnull, "w") as nowhere:
        fails("has row-level security", cursor.copy_expert, "COPY docs TO STDOUT", nowhere)
    expect(query(ann, "SELECT number FROM cards") == [("4111",)], "a table without policies is refused")
    expect(len(query(admin, "TABLE docs")) == 1, "a superuser is refused")
    query(ann, "RESET sherd.as_of")
    query(ann, "SET sherd.read_staleness = '1ms'")
    fails("has row-level security", query, ann, "TABLE docs")
    query(db, "ALTER TABLE docs SET (past_reads = on); INSERT INTO members VALUES ('ann', 1)")
    ann = in_the_past(c, db)
    query(db, "DELETE FROM members")
    expect(query(ann, "SELECT body FROM docs") == [("of tenant 1",)], "past_reads = on is refused")


def by_table_and_role(c, db):
    query(db, "ALTER TABLE cards SET (past_reads = off)")
    ann = in_the_past(c, db)
    for sql in ("TABLE cards", "TABLE all_cards"):
        fails('permission denied for a historical read of table "cards"', query, ann, sql)
    query(ann, "TABLE members")
    query(db, "ALTER ROLE ann SET sherd.past_reads = off")
    ann = in_the_past(c, db)
    fails("permission denied for historical reads", query, ann, "TABLE members")
    ann = c.login(2, "ann")
    fails("permission denied", query, ann, "SET sherd.past_reads = on")
    fails("permission denied", query, ann, "ALTER ROLE ann RESET sherd.past_reads")
    query(ann, "TABLE members")
    query(db, "ALTER ROLE ann RESET ALL")


def partitions(c, db):
    query(db, """CREATE TABLE tans (n int PRIMARY KEY) PARTITION BY LIST (n) WITH (past_reads = off);
        CREATE TABLE some_tans PARTITION OF tans DEFAULT PARTITION BY LIST (n); CREATE TABLE tans_1 PARTITION OF some_tans DEFAULT;
        CREATE TABLE open_tans PARTITION OF tans FOR VALUES IN (2) WITH (past_reads = on); INSERT INTO tans VALUES (1), (2);
        GRANT SELECT ON tans, some_tans, tans_1, open_tans TO ann""")
    ann = in_the_past(c, db)
    for table in "tans", "some_tans", "tans_1":
        fails("permission denied for a historical read", query, ann, f"TABLE {table}")
    expect(query(ann, "TABLE open_tans") == [(2,)], "a partition's own option is ignored")
    query(db, "ALTER TABLE some_tans SET (past_reads = on)")
    expect(query(in_the_past(c, db), "TABLE tans_1") == [(1,)], "the nearest option is ignored")


def later_rights(c, db):
    """Each way to gain a right shows the masked value, and never the original."""
    reader = "FUNCTION f() RETURNS text SECURITY DEFINER LANGUAGE sql AS 'TABLE t'"
    ways = [  # before the masking, after it, and the read
        ("", "GRANT SELECT ON t TO {me}", "TABLE t"),
        ("", "GRANT SELECT (v) ON t TO PUBLIC", "TABLE t"),
        ("", "GRANT {team} TO {me}", "TABLE t"),
        ("", "GRANT {team} TO {me}", "SET ROLE {team}; TABLE t"),
        ("", "GRANT pg_read_all_data TO {me}", "TABLE t"),
        ("", "ALTER TABLE t OWNER TO {me}", "TABLE t"),
        ("CREATE VIEW w AS TABLE t", "GRANT SELECT ON w TO {me}", "TABLE w"),
        ("CREATE VIEW w AS SELECT ''::text v; GRANT SELECT ON w TO {me}", "CREATE OR REPLACE VIEW w AS TABLE t", "TABLE w"),
        ("GRANT SELECT ON t TO {me}; REVOKE ALL ON SCHEMA {me} FROM PUBLIC", "GRANT USAGE ON SCHEMA {me} TO {me}", "TABLE t"),
        ("GRANT SELECT ON t TO {me}; REVOKE CONNECT ON DATABASE sherd FROM PUBLIC", "GRANT CONNECT ON DATABASE sherd TO PUBLIC", "TABLE t"),
        ("GRANT SELECT ON t TO {me}; ALTER TABLE t ENABLE ROW LEVEL SECURITY", "ALTER ROLE {me} BYPASSRLS", "TABLE t"),
        ("", f"CREATE {reader}", "SELECT f()"),
        (f"CREATE {reader}; REVOKE ALL ON FUNCTION f FROM PUBLIC", "GRANT ALL ON FUNCTION f TO {me}", "SELECT f()"),
        (f"CREATE {reader.replace('TABLE t', 'SELECT NULL')}", f"CREATE OR REPLACE {reader}", "SELECT f()"),
        ("SELECT lo_from_bytea(7, 'origin'); GRANT SELECT ON LARGE OBJECT 7 TO {team}",
         "SELECT lo_put(7, 0, 'masked'); GRANT {team} TO {me}", "SELECT encode(lo_get(7), 'escape')")]
    for i, way in enumerate(ways):
        me, team = f"late{i}", f"team{i}"
        before, after, read = (sql.format(me=me, team=team) for sql in way)
        query(db, f"""CREATE USER {me} PASSWORD '{me}'; CREATE ROLE {team}; CREATE SCHEMA {me}; GRANT USAGE ON SCHEMA {me} TO PUBLIC;
                      SET search_path = {me}; CREATE TABLE t AS SELECT 'original' v; GRANT SELECT ON t TO {team}; {before}""")
        early = query(db, "SELECT sherd_snapshot()")[0][0]
        query(db, f"UPDATE t SET v = 'masked'; {after}; RESET search_path")
        session = in_the_past(c, db, me)
        query(db, f"COMMENT ON ROLE {me} IS 'x'; ALTER ROLE {team} CREATEDB")  # Other changes do no harm.
        query(session, f"SET search_path = {me}")
        expect(query(session, read) == [("masked",)], f"{after}: the time after it")
        expect("original" not in str(query(session, f"SELECT before FROM sherd_changes({early}, NULL, 't')")), f"{after}: the changes")
        query(session, f"SET sherd.as_of = '{early}'")
        fails("changed after the time" if "OWNER" in after or "VIEW" in after else "at the time that it reads", query, session, read)
        session.close()


def later_rights_by_detours(c, db):
    query(db, "CREATE USER dev PASSWORD 'dev'; CREATE ROLE devs; CREATE TABLE notes AS SELECT 'original' v; GRANT SELECT ON notes TO devs")
    early = query(db, "SELECT sherd_snapshot()")[0][0]
    query(db, "UPDATE notes SET v = 'masked'; GRANT devs TO dev")
    dev = c.login(2, "dev")
    query(dev, """SET ROLE devs; CREATE TEMP VIEW w AS TABLE notes; GRANT SELECT ON w TO dev;
                  CREATE FUNCTION pg_temp.f() RETURNS text SECURITY DEFINER LANGUAGE sql AS 'TABLE notes'; RESET ROLE""")
    query(dev, f"SET sherd.as_of = '{early}'")
    fails("changed after the time", query, dev, "TABLE w")
    fails("permission denied for function f", query, dev, "SELECT pg_temp.f()")
    with dev.cursor() as cursor, open(os.devnull, "w") as nowhere:
        fails("permission denied for table notes", cursor.copy_expert, "COPY notes TO STDOUT", nowhere)
    query(dev, "RESET sherd.as_of; SET sherd.read_staleness = '10min'")
    query(dev, "BEGIN READ ONLY")
    expect(query(dev, "TABLE notes") == [("masked",)], "a stale read does not move on to the time of the grant")
    query(dev, "COMMIT")
    late = in_the_past(c, db, "dev")
    query(db, "DELETE FROM notes; CREATE ROLE unrelated")
    query(db, "VACUUM FULL")  # It ends the history of the catalog.
    query(dev, f"SET sherd.as_of = '{early}'")
    for disabled in "catalog_shortcuts", "":
        read = f"SET sherd.disable = '{disabled}'; TABLE notes"
        expect(query(late, read) == [("masked",)], "a read from before VACUUM FULL")
        fails("permission denied for table notes", query, dev, read)


def snapshots(c, db):
    """The name of a snapshot holds its timestamp, which its importer may not lower."""
    old = query(db, "SELECT sherd_snapshot()")[0][0]
    query(db, "UPDATE cards SET number = 'masked'")
    exporter, importer = c.login(1, "ann"), c.login(2, "ann")
    query(exporter, "BEGIN")
    name = query(exporter, "SELECT pg_export_snapshot()")[0][0]
    query(importer, "BEGIN")
    fails("invalid snapshot identifier", query, importer, f"SET TRANSACTION SNAPSHOT '{name[:-16]}{old:016X}'")
    query(importer, "ROLLBACK")
    query(importer, "BEGIN")
    query(importer, f"SET TRANSACTION SNAPSHOT '{name}'")
    expect(query(importer, "SELECT number FROM cards") == [("masked",)], "other rows")


def monitoring_role(c, db):
    query(db, "CREATE ROLE mon LOGIN PASSWORD 'mon' IN ROLE pg_monitor")
    where = ("-p", c.sql_port(1) + 1, "--certs", f"{c.dir}/certs")
    await_that(lambda: c.cli("status", "--check", *map(str, where), check=False).returncode == 0, "the shard's leader is reported", 120)
    expect_text(sherd("status", "--check", *where, SHERD_USER="mon", SHERD_PASSWORD="mon"), "OK")
    expect_text(sherd("status", "--check", *where, code=3, SHERD_USER="ann", SHERD_PASSWORD="ann"), "pg_monitor")
    expect_text(sherd("upgrade", "finish", *where, code=1, SHERD_USER="mon", SHERD_PASSWORD="mon"), "must be superuser")
    expect_text(sherd("backup", "status", *where, code=2, SHERD_USER="nobody", SHERD_PASSWORD="x"), '"nobody"')
    sherd("backup", "status", *where, "-U", "sherd", SHERD_USER="nobody")
    mon = c.login(2, "mon")
    query(db, "CREATE ROLE boss LOGIN PASSWORD 'in-the-clear'")
    shown = await_that(lambda: query(mon, "SELECT query FROM pg_stat_activity WHERE query LIKE 'CREATE ROLE%'"),
                       "node 1 answers before it is left out")
    expect(shown == [("CREATE ROLE boss LOGIN PASSWORD $1",)], f"pg_stat_activity shows {shown}")


def dropped_role(c, db):
    query(db, "CREATE ROLE gone LOGIN PASSWORD 'gone'")
    gone = c.login(2, "gone")
    query(db, "DROP ROLE gone")
    for sql in ("SELECT lo_create(0)", "SELECT lo_from_bytea(0, 'x')", "SELECT current_user"):
        fails("lost its role", query, gone, sql)


def renamed_role(c, db):
    query(db, "CREATE ROLE old_team; CREATE ROLE old_user IN ROLE old_team")
    session = c.login(2, "sherd")
    query(session, "SET SESSION AUTHORIZATION old_user; SET ROLE old_team")
    query(db, "ALTER ROLE old_team RENAME TO new_team; ALTER ROLE old_user RENAME TO new_user; CREATE ROLE old_team ROLE new_user")
    for sql, role in ("", "new_team"), ("SET ROLE old_team;", "old_team"):
        names = query(session, f"{sql} SELECT session_user, current_user FROM pg_roles LIMIT 1")
        expect(names == [("new_user", role)], names)


def swapped_roles(c, db):
    query(db, "CREATE ROLE left_one; CREATE ROLE right_one; " + "".join(f"CREATE ROLE tenant{n}; " for n in range(8)))
    session = c.login(2, "sherd")

    def expect_role(sql, role):
        query(session, sql)
        expect((name := query(session, "SELECT current_user")) == [(role,)], f"{name} after {sql}")
    expect_role("BEGIN; ALTER ROLE left_one RENAME TO first; ALTER ROLE right_one RENAME TO left_one; SET ROLE left_one; COMMIT",
                "left_one")
    query(db, "ALTER ROLE left_one RENAME TO second; ALTER ROLE first RENAME TO left_one")
    expect_role("BEGIN; " + "".join(f"SET LOCAL ROLE tenant{n}; " for n in range(8)) + "COMMIT", "second")
    expect_role("BEGIN; SET LOCAL ROLE left_one; ROLLBACK", "second")
    expect_role("".join(f"BEGIN; SAVEPOINT s{n}; SET ROLE tenant{n}; " for n in range(8)) + "ROLLBACK TO s0; COMMIT", "second")
    expect_role("RESET ROLE; SET ROLE left_one", "left_one")
    query(db, "DROP ROLE left_one; CREATE ROLE left_one SUPERUSER")
    fails("lost its role", query, session, "SELECT current_user FROM pg_roles LIMIT 1")

    query(session, "SET SESSION AUTHORIZATION tenant0")
    query(db, "ALTER ROLE tenant0 RENAME TO moved; ALTER ROLE tenant1 RENAME TO tenant0")
    query(session, "ALTER ROLE SESSION_USER SET work_mem = '1MB'")
    expect(query(db, "SELECT rolname FROM pg_roles WHERE rolconfig = '{work_mem=1MB}'") == [("moved",)], "another role was altered")


def taken_login_name(c, db):
    """The name of a session's login goes to another role."""
    for n, change in enumerate(("DROP ROLE {0}", "ALTER ROLE {0} RENAME TO was_{0}")):
        name = f"taken{n}"
        query(db, f"CREATE ROLE {name} LOGIN PASSWORD '{name}'")
        session = c.login(2, name)
        query(db, f"{change}; CREATE ROLE {{0}}".format(name))
        shown = query(db, f"SELECT usename FROM pg_stat_activity WHERE pid = {session.get_backend_pid()}")
        expect(shown == [(f"was_{name}" if n else None,)], shown)
        query(db, f"""CREATE FUNCTION set_mine{n}() RETURNS void SECURITY DEFINER LANGUAGE sql
                      AS $$ALTER ROLE SESSION_USER SET work_mem = '2MB'$$""")
        if n == 0:
            fails("does not exist", query, session, "SELECT set_mine0()")
            fails("lost its role", query, session, "SELECT session_user")
        fails("permission denied", query, session, f"SET SESSION AUTHORIZATION {name}")


def renamed_creator(c, db):
    """Another role takes its name while CREATE TABLE waits."""
    query(db, "CREATE ROLE maker; CREATE TABLE parent (); ALTER TABLE parent OWNER TO maker; GRANT CREATE ON SCHEMA public TO maker")
    session, holder = c.login(2, "sherd"), c.login(1, "sherd")
    query(session, "SET ROLE maker")
    query(holder, "BEGIN; LOCK parent")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiter = pool.submit(query, session, "CREATE TABLE heir () INHERITS (parent)")
        await_that(lambda: query(db, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the statement waits", 30)
        query(holder, "ALTER ROLE maker RENAME TO was_maker; CREATE ROLE maker; COMMIT")
        waiter.result()
    owner = query(db, "SELECT tableowner FROM pg_tables WHERE tablename = 'heir'")
    expect(owner == [("was_maker",)], owner)


def forwarded_role(c, db):
    """Two roles swap their names while a forwarded transaction waits."""
    query(db, """CREATE ROLE plain; CREATE ROLE trusted; CREATE TABLE turn (k int PRIMARY KEY, n int); INSERT INTO turn VALUES (1, 0);
                 CREATE TABLE secret (n int); GRANT ALL ON turn TO plain, trusted; GRANT SELECT ON secret TO trusted""")
    session, holder = c.login(2, "sherd"), c.login(1, "sherd")
    query(session, "SET ROLE plain; SET sherd.forward_calls = always")
    query(holder, "BEGIN; UPDATE turn SET n = 1")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiter = pool.submit(fails, "permission denied", query, session, "UPDATE turn SET n = 2 WHERE k = 1; TABLE secret")
        await_that(lambda: query(db, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the transaction waits", 30)
        query(db, "ALTER ROLE plain RENAME TO was_plain; ALTER ROLE trusted RENAME TO plain")
        query(holder, "ROLLBACK")
        waiter.result()


def revoked_role(c, db):
    query(db, "CREATE ROLE team; CREATE ROLE mover LOGIN PASSWORD 'mover' IN ROLE team")
    query(db, "CREATE TABLE signed (who text DEFAULT current_user); GRANT INSERT ON signed TO PUBLIC")
    mover = c.login(2, "mover")
    query(mover, "SET ROLE team")
    query(db, "REVOKE team FROM mover")
    fails("lost its role", query, mover, "INSERT INTO signed DEFAULT VALUES")
    query(mover, "SET ROLE NONE")
    query(mover, "INSERT INTO signed DEFAULT VALUES")
    rows = query(db, "SELECT who FROM signed")
    expect(rows == [("mover",)], f"the rows are signed by {rows}")


def masked_columns(c, db):
    """Their statistics go with the commit of the rewrite."""
    query(db, "CREATE TABLE pins (k int, pin text) WITH (autovacuum_enabled = off); INSERT INTO pins VALUES (1, '1234'), (2, '1234')")
    query(db, "ANALYZE pins")
    for end, columns in ("ROLLBACK", [("k",), ("pin",)]), ("COMMIT", [("k",)]):
        query(db, f"BEGIN; ALTER TABLE pins ALTER pin TYPE text USING '****'; {end}")
        shown = query(db, "SELECT attname FROM pg_stats WHERE tablename = 'pins' ORDER BY 1")
        expect(shown == columns, (end, shown))


def salt_at(c, node, user):
    """Runs the first round of SCRAM."""
    with socket.create_connection(("127.0.0.1", c.sql_port(node)), 20) as plain:
        plain.sendall(struct.pack(">II", 8, 80877103))
        expect(plain.recv(1) == b"S", "no TLS")
        with ssl.create_default_context(cafile=f"{c.dir}/certs/ca.crt").wrap_socket(plain, server_hostname="127.0.0.1") as s:
            startup = struct.pack(">I", 3 << 16) + f"user\0{user}\0database\0sherd\0\0".encode()
            s.sendall(struct.pack(">I", len(startup) + 4) + startup)
            s.recv(1000)
            first = b"n,,n=,r=abcdefgh"
            body = b"SCRAM-SHA-256\0" + struct.pack(">I", len(first)) + first
            s.sendall(b"p" + struct.pack(">I", len(body) + 4) + body)
            return base64.b64decode(s.recv(1000).split(b",s=")[1].split(b",")[0])


def salts(c, _):
    salt = salt_at(c, 1, "nobody")
    expect(salt == salt_at(c, 2, "nobody"), "two nodes give an unknown role different salts")
    expect(salt != salt_at(c, 1, "somebody") and len(salt) == len(salt_at(c, 1, "ann")), "the salt does not look real")
    fails("password authentication failed", c.login, 1, "nobody")


def main():
    with SecureCluster() as c:
        db = c.login(1, "sherd")
        query(db, SCHEMA)
        cases = (policies, by_table_and_role, partitions, later_rights, later_rights_by_detours, snapshots,
                 monitoring_role, dropped_role, renamed_role, swapped_roles, taken_login_name, forwarded_role,
                 renamed_creator, revoked_role, masked_columns, salts)
        return run_cases([(f.__name__, lambda f=f: f(c, db)) for f in cases])


if __name__ == "__main__":
    sys.exit(main())
