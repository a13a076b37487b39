#!/usr/bin/python3
"""`sherd migrate` carries changes of the source's schema: test_migrate_changes.py [--postgres MAJOR] [--long] [CASE...]"""
import argparse
import functools
import re
import signal
import sys

import psycopg2

from cluster import Cluster, query
from migration import SOURCE_SETTINGS, Migration, source_with
from operations import migration_newer
from operations.test_backup import one, refused, same
from operations.test_migrate import kill_when_prepared
from operations.test_security import fails
from ports import free_port_range
from postgres import Postgres
from server import await_that, expect, expect_text, run_cases
from subscriptions import Source

SHOP = """CREATE TYPE mood AS ENUM ('calm', 'wild'); CREATE TABLE customers (id serial PRIMARY KEY, name text NOT NULL, mood mood);
    CREATE TABLE events (day int, customer int REFERENCES customers, n int CHECK (n > 0), PRIMARY KEY (day, customer))
        PARTITION BY RANGE (day);
    CREATE INDEX by_n ON events (n); CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (1) TO (2);
    CREATE TABLE events_rest PARTITION OF events DEFAULT; CREATE VIEW names AS SELECT name FROM customers;
    GRANT SELECT, UPDATE ON customers TO reader; INSERT INTO customers (name) VALUES ('a'), ('b');
    INSERT INTO events VALUES (1, 1, 1), (2, 1, 2), (9, 2, 3)"""
# PostgreSQL 18 has constraints for NOT NULL, and both versions have some for the partitions of a referenced table.
DEFINITIONS = """WITH r AS (SELECT * FROM pg_class WHERE relnamespace = 'public'::regnamespace)
    SELECT concat_ws(' ', relname, relowner::regrole, pg_get_expr(relpartbound, oid), relispartition, reloptions,
        replace(relacl::text, 'm/', '/'), CASE WHEN relkind IN ('i', 'I') THEN pg_get_indexdef(oid) END) FROM r
    UNION ALL SELECT concat_ws(' ', relname, attname, atttypid::regtype, attnotnull, attacl, pg_get_expr(adbin, adrelid)) FROM r
        JOIN pg_attribute ON attrelid = r.oid AND attnum > 0 AND NOT attisdropped AND relkind IN ('r', 'p', 'v')
        LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum
    UNION ALL SELECT concat_ws(' ', relname, conname, pg_get_constraintdef(c.oid)) FROM r JOIN pg_constraint c ON conrelid = r.oid
        WHERE contype <> 'n' AND conparentid = 0
    UNION ALL SELECT enum_range(NULL::mood)::text"""


def started(pg, cluster, database, sql=SHOP):
    """The role has only the documented rights. Returns the migration, and a session of that role."""
    m = Migration(pg, cluster, database, user="mover")
    query(m.on_source(database="postgres"), f"CREATE DATABASE {database}")
    query(m.on_source(), f"GRANT CREATE ON DATABASE {database} TO mover; GRANT CREATE ON SCHEMA public TO app, other")
    source = m.on_source("mover")
    query(source, "SET ROLE app")
    query(source, sql)
    m.run("start")
    return m, source


def each(conn, *statements):
    for sql in statements:
        query(conn, sql)


def copied_again(said):
    return sorted(set(re.findall(r"The table public\.(\w+) will be copied again", said)))


def expect_equal(m):
    same(sorted(query(m.on_source(), DEFINITIONS)), sorted(query(m.in_cluster(), DEFINITIONS)))
    expect_text(m.run("verify"), "tables are equal")


def deployment(pg, cluster):
    """Columns, a table and a partition arrive while the stream is behind, and no table is copied again."""
    m, source = started(pg, cluster, "deployed")
    conn = m.in_cluster()
    query(conn, f"ALTER SUBSCRIPTION {one(conn, 'SELECT subname FROM pg_subscription')} DISABLE")
    each(source, "ALTER TABLE events ADD first int", "UPDATE events SET first = 1 WHERE day = 1",  # The stream stops here.
         "INSERT INTO customers (name) VALUES ('older than the columns')", "ALTER TYPE mood ADD VALUE 'glad' BEFORE 'wild'",
         "CREATE DOMAIN code AS text DEFAULT 'of the domain'",
         """ALTER TABLE customers ADD level int NOT NULL DEFAULT 5 CHECK (level > 0), ADD since timestamptz DEFAULT now(),
            ADD tags text[] DEFAULT '{"a,b",NULL}', ADD mail text COLLATE "C", ADD c code, ADD d code DEFAULT NULL""",
         "ALTER TABLE customers ALTER level SET DEFAULT 6, ALTER since DROP DEFAULT, ALTER name DROP NOT NULL",
         "INSERT INTO customers (mood) VALUES ('glad')", "UPDATE customers SET mail = id",
         "ALTER TABLE customers ALTER mail SET NOT NULL, ADD UNIQUE (mail)", "ALTER TABLE events ADD kind mood DEFAULT 'glad'",
         """CREATE TABLE events_2 (LIKE events INCLUDING CONSTRAINTS); CREATE INDEX named_by_hand ON events_2 (n);
            WITH moved AS (DELETE FROM events WHERE day = 2 RETURNING *) INSERT INTO events_2 TABLE moved;
            ALTER TABLE events ATTACH PARTITION events_2 FOR VALUES FROM (2) TO (3)""",
         "CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int REFERENCES customers)",
         "INSERT INTO orders (customer) VALUES (4)", "CREATE OR REPLACE VIEW names AS SELECT name, level FROM customers",
         "REVOKE UPDATE ON customers FROM reader; GRANT UPDATE (mail) ON customers TO reader; GRANT SELECT ON orders TO reader",
         "ALTER TABLE events DROP CONSTRAINT events_n_check", "INSERT INTO events VALUES (1, 2, 0)")
    query(m.on_source(), "ALTER TABLE customers OWNER TO other")
    for verb in "status", "cutover":
        expect_text(m.run(verb, code=1), "table public.orders is new", 'Run "sherd migrate start"')
    said = m.run("start")
    expect_text(said, "new table public.events_2", "new table public.orders")
    same([], copied_again(said))
    expect_text(m.run("cutover", "--one-way", code=1), "not been verified since the schema was changed")
    query(source, "INSERT INTO orders (customer) VALUES (1); INSERT INTO events VALUES (2, 2, 2)")
    expect_equal(m)
    m.run("cutover", "--one-way")
    same([(3,)], query(m.in_cluster(), "INSERT INTO orders (customer) VALUES (1) RETURNING id"))
    m.run("finish")


def rarer_changes(pg, cluster):
    """Each has a table of its own, and only those are copied again."""
    changes = {
        "volatile": "ALTER TABLE {} ADD r float8 DEFAULT random()",
        "numbered": "ALTER TABLE {} ADD r serial",
        "computed": "ALTER TABLE {} ADD r int GENERATED ALWAYS AS (a + b) STORED",
        "vacuumed": "ALTER TABLE {0} ADD r int DEFAULT 7; ALTER TABLE {0} ALTER r DROP DEFAULT; CLUSTER {0} USING {0}_pkey",
        "converted": "ALTER TABLE {} ALTER b TYPE int USING b + 1",
        "dropped": "ALTER TABLE {0} DROP b; ALTER TABLE {0} ADD b int",
        "swapped": "ALTER TABLE {0} RENAME a TO c; ALTER TABLE {0} RENAME b TO a; ALTER TABLE {0} RENAME c TO b",
        "replaced": "DROP TABLE {0}; CREATE TABLE {0} (id int PRIMARY KEY, a int, b int)",
        # These two leave the schema as it was.
        "swapped_back": """ALTER TABLE {0} RENAME a TO c; ALTER TABLE {0} RENAME b TO a; ALTER TABLE {0} RENAME c TO b;
            UPDATE {0} SET a = 9; ALTER TABLE {0} RENAME a TO c; ALTER TABLE {0} RENAME b TO a; ALTER TABLE {0} RENAME c TO b""",
        "unpublished": """RESET ROLE; ALTER PUBLICATION {1} DROP TABLE {0}; UPDATE {0} SET b = 0; ALTER PUBLICATION {1} ADD TABLE {0};
            SET ROLE app"""}
    m, source = started(pg, cluster, "rarer", SHOP + "".join(
        f"; CREATE TABLE {name} (id int PRIMARY KEY, a int, b int); INSERT INTO {name} VALUES (1, 2, 3)"
        for name in (*changes, "renamed", "gone")) + "; ALTER TABLE customers ADD v int DEFAULT 1 REFERENCES volatile")
    publication = one(source, "SELECT pubname FROM pg_publication")
    each(source, *(sql.format(name, publication) + f"; INSERT INTO {name} VALUES (2, 4, 5)" for name, sql in changes.items()),
         "ALTER TABLE renamed RENAME TO later", "DELETE FROM gone; DROP TABLE gone", "ALTER INDEX by_n RENAME TO by_number",
         "ALTER TYPE mood RENAME VALUE 'calm' TO 'still'", "ALTER TABLE events DETACH PARTITION events_1")
    same(sorted([*changes, "customers", "events_1"]), copied_again(m.run("verify")))
    for change in "RENAME name TO title", "SET (security_invoker)":
        query(source, f"ALTER VIEW names {change}")
        m.run("start")
    expect_equal(m)
    m.run("abort")


def other_objects(pg, cluster):
    """Changes that show in no table. Also what a table keeps when it is copied again."""
    m, source = started(pg, cluster, "others", """CREATE TYPE pair AS (a int); CREATE TYPE word AS (w varchar(1)); CREATE SEQUENCE s;
        CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int, initcond = 0); CREATE DOMAIN small AS int;
        CREATE TABLE base (id int PRIMARY KEY); CREATE TABLE t (n small, PRIMARY KEY (id)) INHERITS (base);
        INSERT INTO t VALUES (1, 100); ALTER TABLE base ADD CHECK (id > 1) NOT VALID;
        ALTER DOMAIN small ADD CONSTRAINT tiny CHECK (VALUE < 10) NOT VALID; CREATE TEXT SEARCH DICTIONARY plain (TEMPLATE = simple);
        CREATE TABLE parted (at date) PARTITION BY RANGE (at); CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM t;
        CREATE TEXT SEARCH CONFIGURATION kept (COPY = english); CREATE TEXT SEARCH CONFIGURATION altered (COPY = english)""")
    conn = m.in_cluster()
    each(conn, "ALTER TABLE t SET (sharding = 'hash', shards = 2)", "SET sherd.check_placement = off",
         "ALTER TABLE t SET (replicas = 5, past_reads = false)", "ALTER TABLE parted SET (regions = 'eu,us')",
         "ALTER MATERIALIZED VIEW totals SET (gc_ttl = 60)", "ALTER TABLE parted SET (ttl_column = at, ttl_expire_after = '1 day')")
    parameters = "SELECT relname, unnest(reloptions) FROM pg_class WHERE relname IN ('t', 'parted', 'totals')"
    kept = sorted(row for row in query(conn, parameters) if not row[1].startswith("ttl"))
    each(source, "ALTER TYPE pair ADD ATTRIBUTE b int", "ALTER TYPE word ALTER ATTRIBUTE w TYPE varchar(9)",
         "ALTER SEQUENCE s OWNED BY t.id", "CREATE OR REPLACE AGGREGATE total(int) (sfunc = int4pl, stype = int, initcond = 5)",
         "ALTER TEXT SEARCH CONFIGURATION altered ALTER MAPPING FOR asciiword WITH plain", "ALTER TABLE parted RENAME at TO day")
    said = m.run("start", "--recopy", "public.t")
    same(["t"], copied_again(said))
    expect_text(said, "sherd refuses ALTER TABLE public.parted SET (ttl_")
    sql = """SELECT ROW(1, 2)::pair::text, ROW('long')::word::text, pg_get_serial_sequence('t', 'id'), total(n),
        to_tsvector('altered', 'running') FROM t"""
    same(query(source, sql), query(conn, sql))
    same(kept, sorted(query(conn, parameters)))
    for sql in "SELECT 100::small", "SET session_replication_role = replica; INSERT INTO t VALUES (0, 1)":
        refused(conn, sql, "23514")
    m.run("abort")


def regions_and_configuration(pg, cluster):
    """A partition has its parent's regions before it is attached. A later change of the source's configuration is named."""
    m, source = started(pg, cluster, "lent", """CREATE TABLE whole (id int PRIMARY KEY) PARTITION BY LIST (id);
        CREATE TABLE part PARTITION OF whole DEFAULT; INSERT INTO whole VALUES (1)""")
    conn = m.in_cluster()
    each(conn, "SET sherd.check_placement = off", "ALTER TABLE whole SET (regions = 'eu')",
         "CREATE EXTENSION pg_stat_statements")
    expect_text(m.run("start", "--recopy", "public.part", code=1), "outside its regions")
    query(conn, "ALTER DATABASE lent SET sherd.strict_placement = off")
    m.run("start", "--recopy", "public.part")
    same([(1,)], query(conn, "SELECT count(*) FROM pg_stat_statements WHERE query LIKE 'ALTER TABLE public.part SET (regions%'"))
    same([(["eu"], True)], query(conn, "SELECT regions, is_inherited FROM sherd_placement_rules WHERE name = 'part'"))
    expect("configuration" not in m.run("status"), "the configuration has not changed")
    each(m.on_source(), "ALTER SYSTEM SET xmlbinary = hex", "SELECT pg_reload_conf()")
    await_that(lambda: one(source, "SHOW xmlbinary") == "hex", "the source has reloaded")
    expect_text(m.run("status"), "configuration of xmlbinary")
    each(m.on_source(), "ALTER SYSTEM RESET xmlbinary", "SELECT pg_reload_conf()")
    m.run("abort")


def exchanged_names(pg, cluster):
    """Neither the catalogs nor the stream show that two new columns have exchanged their names."""
    m, source = started(pg, cluster, "exchanged")
    each(source, "ALTER TABLE customers ADD a int, ADD b int", "UPDATE customers SET a = 1, b = 2",
         *(f"ALTER TABLE customers RENAME {old} TO {new}" for old, new in ("ac", "ba", "cb")))
    expect_text(m.run("verify", code=1), "public.customers differs", "--recopy")
    expect_text(m.run("cutover", "--one-way", code=1), "not been verified")
    same(["customers"], copied_again(m.run("start", "--recopy", "public.customers")))
    expect_equal(m)
    m.run("abort")


def called_routines(pg, cluster):
    """A generated column and an index hold the results of routines, whose bodies name other objects."""
    m, source = started(pg, cluster, "called", """CREATE FUNCTION base(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
        CREATE FUNCTION middle(int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN public.BASE ($1); END';
        CREATE FUNCTION top(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public."middle"($1)';
        CREATE TABLE computed (id int PRIMARY KEY, n int GENERATED ALWAYS AS (top(id)) STORED); INSERT INTO computed VALUES (1);
        CREATE TABLE indexed (id int PRIMARY KEY); CREATE INDEX by_top ON indexed (top(id)); INSERT INTO indexed VALUES (1);
        CREATE TEXT SEARCH CONFIGURATION own (COPY = english);
        CREATE FUNCTION words(text) RETURNS tsvector IMMUTABLE LANGUAGE sql AS $$SELECT to_tsvector('public.own', $1)$$;
        CREATE TABLE texts (t text PRIMARY KEY, w tsvector GENERATED ALWAYS AS (words(t)) STORED); CREATE INDEX ON texts (words(t))""")
    each(source, "CREATE OR REPLACE FUNCTION base(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + 1'", "REINDEX INDEX by_top",
         "UPDATE computed SET id = 5")
    same(["computed"], copied_again(m.run("start")))
    same([(6, 1, "by_top")], query(m.in_cluster(), "SELECT n, i.id, 'by_top'::regclass::text FROM computed, indexed i WHERE top(i.id) = 2"))
    each(source, "ALTER TEXT SEARCH CONFIGURATION own ALTER MAPPING FOR asciiword WITH simple", "INSERT INTO texts VALUES ('running')")
    same(["texts"], copied_again(m.run("start")))
    expect_text(m.run("verify"), "tables are equal")
    m.run("abort")


def stored_oids(pg, cluster):
    """A row names a view that is made anew."""
    m, source = started(pg, cluster, "oids", """CREATE VIEW v AS SELECT 1 AS a; CREATE TABLE sources (id int PRIMARY KEY, r regclass);
        INSERT INTO sources VALUES (1, 'v')""")
    query(source, "CREATE OR REPLACE VIEW v AS SELECT 2 AS a")
    m.run("start")
    expect_text(m.run("cutover", "--one-way", code=1), "not been verified")
    expect_text(m.run("verify", code=1), "public.sources differs", "--recopy")
    m.run("start", "--recopy", "public.sources")
    expect_text(m.run("verify"), "tables are equal")
    m.run("abort")


def defaults_of_views(pg, cluster):
    m, source = started(pg, cluster, "view_defaults")
    query(source, "ALTER VIEW names ALTER name SET DEFAULT 'nobody'")
    expect_text(m.run("status", code=1), "public.names has changed")
    m.run("start")
    expect_equal(m)
    query(m.in_cluster(), "ALTER VIEW names ALTER name DROP DEFAULT")
    expect_text(m.run("status"), "column public.names.name: only on the source")
    m.run("abort")


def views_that_read_through_routines(pg, cluster):
    m = source_with(pg, cluster, "reports", """CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t VALUES (1);
        CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM t;
        CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS 'TABLE public.totals';
        CREATE FUNCTION reported() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT * FROM public.report); END';
        CREATE MATERIALIZED VIEW digest AS SELECT reported() WITH NO DATA; CREATE MATERIALIZED VIEW report AS SELECT total();
        REFRESH MATERIALIZED VIEW digest""")
    m.run("start")
    m.run("cutover")
    same([(1,)], query(m.in_cluster(), "TABLE digest"))
    query(m.in_cluster(), "INSERT INTO t VALUES (2)")
    m.run("back")
    same([(2,)], query(m.on_source(), "TABLE digest"))
    m.run("abort")


def views_that_hide_what_they_read(pg, cluster):
    """One catches the error of an empty view, one gives a query to a built-in function, and one depends on DateStyle."""
    m = source_with(pg, cluster, "opaque", "ALTER DATABASE opaque SET DateStyle = 'ISO, DMY'")
    query(m.on_source(), """CREATE TABLE t (a int PRIMARY KEY, day text); INSERT INTO t VALUES (1, '03/02/2024');
        CREATE FUNCTION net(int) RETURNS int LANGUAGE sql AS 'SELECT $1 * 10';
        CREATE FUNCTION rate() RETURNS int LANGUAGE plpgsql
            AS 'BEGIN RETURN (SELECT sum(net) FROM public.rates); EXCEPTION WHEN OTHERS THEN RETURN 0; END';
        CREATE MATERIALIZED VIEW rates AS SELECT net(a) FROM t; CREATE MATERIALIZED VIEW invoices AS SELECT rate();
        CREATE MATERIALIZED VIEW texts AS SELECT to_tsvector('simple', a::text) FROM t;
        CREATE MATERIALIZED VIEW words AS SELECT word FROM ts_stat('TABLE public.texts');
        CREATE MATERIALIZED VIEW months AS SELECT max(extract(month FROM day::date))::int FROM t""")
    look = "SELECT (TABLE invoices), (SELECT count(*) FROM words), (TABLE months)"
    m.run("start")
    m.run("cutover")
    same([(10, 1, 2)], query(m.in_cluster(), look))
    query(m.in_cluster(), "INSERT INTO t VALUES (2, '09/05/2024')")
    m.run("back")
    same([(30, 2, 5)], query(m.on_source(), look))
    m.run("abort")


def truncate_during_a_comparison(pg, cluster):
    m = source_with(pg, cluster, "reloaded", "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t VALUES (1)")
    m.run("start")
    job, watcher, holder = m.on_source(), m.on_source(), m.in_cluster()
    query(job, "BEGIN; INSERT INTO t VALUES (2)")
    process = m.begin("verify")
    await_that(lambda: one(watcher, "SELECT count(*) FROM pg_locks WHERE NOT granted"), "the snapshot waits for the job")
    query(holder, "BEGIN; LOCK t")
    query(job, "COMMIT")
    await_that(lambda: one(m.in_cluster(), "SELECT stop_at > '0/1' FROM sherd_subscriptions"), "the source's snapshot is taken")
    refused(job, "SET lock_timeout = '100ms'; TRUNCATE t", "55P03")
    query(holder, "COMMIT")
    expect_text(m.end(process), "All 2 rows")
    m.run("abort")


def views_behind_policies_and_views_that_write(pg, cluster):
    m = source_with(pg, cluster, "guarded", """CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t VALUES (1), (2);
        CREATE TABLE grants (a int PRIMARY KEY); INSERT INTO grants VALUES (1); CREATE MATERIALIZED VIEW visible AS TABLE grants;
        CREATE FUNCTION sees(int) RETURNS bool LANGUAGE sql AS 'SELECT $1 IN (TABLE public.visible)';
        CREATE POLICY p ON t USING (sees(a)); ALTER TABLE t ENABLE ROW LEVEL SECURITY; GRANT SELECT ON t, visible TO reader;
        CREATE MATERIALIZED VIEW report AS TABLE t; ALTER MATERIALIZED VIEW report OWNER TO reader;
        CREATE FUNCTION noted() RETURNS int LANGUAGE sql AS 'INSERT INTO public.t SELECT max(a) + 1 FROM public.t RETURNING a';
        CREATE MATERIALIZED VIEW writes AS SELECT noted()""")
    m.run("start")
    expect_text(m.run("cutover", code=1), "materialized view public.writes", "WITH NO DATA")
    query(m.on_source(), "REFRESH MATERIALIZED VIEW writes WITH NO DATA")
    m.run("cutover")
    query(m.in_cluster(), "UPDATE grants SET a = 2")
    m.run("back")
    same([(2,)], query(m.on_source(), "TABLE report"))
    m.run("abort")


def constraints_on_existing_indexes(pg, cluster):
    m = source_with(pg, cluster, "promoted", """CREATE TABLE t (id int PRIMARY KEY, place int); CREATE UNIQUE INDEX t_place ON t (place);
        CREATE TABLE u (id int NOT NULL REFERENCES t); CREATE UNIQUE INDEX u_pkey ON u (id); INSERT INTO t VALUES (1, 1);
        ALTER TABLE u REPLICA IDENTITY USING INDEX u_pkey; INSERT INTO u VALUES (1); ALTER TABLE t DISABLE TRIGGER ALL""")
    expect_text(m.run("start"), "The triggers of foreign keys are switched off")
    query(m.on_source(), """ALTER TABLE t ADD CONSTRAINT t_place UNIQUE USING INDEX t_place DEFERRABLE;
        ALTER TABLE u ADD PRIMARY KEY USING INDEX u_pkey; ALTER TABLE u DISABLE TRIGGER ALL""")
    m.run("start")
    keys = "SELECT conname, condeferrable FROM pg_constraint WHERE conname IN ('t_place', 'u_pkey') ORDER BY 1"
    same([("t_place", True), ("u_pkey", False)], query(m.in_cluster(), keys))
    expect_text(m.run("status"), "triggers of foreign keys on public.u")
    query(m.on_source(), "SELECT pg_create_physical_replication_slot('absent', true)")
    expect_text(m.run("cutover"), "All 2 rows", "may not have the source's fence yet: absent")
    query(m.on_source(), "SELECT pg_drop_replication_slot('absent')")
    m.run("finish")


def cluster_opened_by_hand(pg, cluster):
    m = source_with(pg, cluster, "opened", "CREATE TABLE t (a int PRIMARY KEY)")
    m.run("start")
    conn = m.in_cluster()
    refused(conn, "INSERT INTO t VALUES (1)", "25006", "until the migration's cutover")
    query(conn, f"ALTER SUBSCRIPTION {one(conn, 'SELECT name FROM sherd_subscriptions')} SET (read_only = false)")
    expect_text(m.run("start", code=1), "no longer closed to writers")
    m.run("abort")


def views_of_a_role_with_settings(pg, cluster):
    m = source_with(pg, cluster, "zoned", """CREATE ROLE zoned LOGIN SUPERUSER; ALTER ROLE zoned SET TimeZone = 'America/Lima';
        ALTER ROLE zoned SET search_path = shop; CREATE SCHEMA shop; CREATE TABLE shop.t (at timestamptz PRIMARY KEY);
        INSERT INTO shop.t VALUES ('2026-01-02 03:00Z')""")
    table = "t" if pg.major < 17 else "shop.t"  # Later versions refresh with a search path of their own.
    query(m.on_source("zoned"), f"""CREATE FUNCTION day() RETURNS int LANGUAGE plpgsql
        AS 'BEGIN RETURN extract(day FROM (TABLE {table})); END'; CREATE MATERIALIZED VIEW v AS SELECT day()""")
    m.url = m.url.replace("sherd@", "zoned@")
    m.run("start")
    m.run("cutover")
    same([(1,)], query(m.in_cluster(), "TABLE shop.v"))
    m.run("finish", "--without-source")  # The source is still connected.


def late_changes_of_the_source(pg, cluster):
    m = source_with(pg, cluster, "late", """CREATE ROLE hr; CREATE ROLE clerk IN ROLE hr; CREATE TABLE t (a int PRIMARY KEY);
        CREATE FUNCTION is_hr() RETURNS bool RETURN pg_has_role('hr', 'MEMBER'); CREATE POLICY p ON t USING (is_hr());
        CREATE SEQUENCE q MAXVALUE 10""")
    m.run("start")
    query(m.on_source(), "CREATE PUBLICATION feed FOR TABLE t; REVOKE hr FROM clerk")
    expect_text(m.run("status", code=1), "membership of clerk in hr", "publication feed")
    query(m.on_source(), "GRANT hr TO clerk")
    m.run("cutover")
    source = m.on_source(options="-c default_transaction_read_only=off")
    refused(source, "SET LOCAL session_replication_role = replica; TRUNCATE t", "25006")
    query(source, "ALTER TABLE t ENABLE TRIGGER ALL")
    query(source, re.search(r"ALTER TABLE .*?_fence", m.run("status", code=1))[0])
    each(m.in_cluster(), "ALTER SEQUENCE q MAXVALUE 100", "SELECT setval('q', 50)")
    expect_text(m.run("back", code=1), "public.q has passed the limit", "writes still go to the cluster")
    query(source, "ALTER SEQUENCE q MAXVALUE 100")

    name = one(m.in_cluster(), "SELECT name FROM sherd_migrate.state")  # What pg_upgrade leaves of a subscription.
    each(source, f"ALTER SUBSCRIPTION {name} DISABLE",
         f"DELETE FROM pg_subscription_rel WHERE srsubid = (SELECT oid FROM pg_subscription WHERE subname = '{name}')")
    await_that(lambda: not one(m.in_cluster(), f"SELECT active FROM pg_replication_slots WHERE slot_name = '{name}'"), "the worker ends")
    query(m.in_cluster(), "INSERT INTO t VALUES (1)")
    expect_text(m.run("verify"), "lost its list of tables", "All 1 rows")
    m.run("back")
    m.run("abort")


def rights_that_change_twice(pg, cluster):
    m = source_with(pg, cluster, "twice", """CREATE ROLE admins; CREATE ROLE teller LOGIN PASSWORD 'one';
        CREATE TABLE t (a int PRIMARY KEY); GRANT ALL ON t TO admins; GRANT SELECT ON t TO teller;
        SET password_encryption = md5; CREATE ROLE veteran LOGIN PASSWORD 'one' IN ROLE admins; RESET password_encryption""")
    m.run("start")
    query(m.in_cluster(), "ALTER ROLE veteran PASSWORD 'one'")
    for conn in m.on_source(), m.in_cluster():
        query(conn, "GRANT admins TO teller; ALTER ROLE teller PASSWORD 'two'")
    m.run("status")
    query(m.on_source(), "SET password_encryption = md5; ALTER ROLE veteran PASSWORD 'two'; RESET password_encryption")
    query(m.on_source(), "REVOKE admins FROM teller; ALTER ROLE teller PASSWORD 'three'")
    said = m.run("status", code=1)
    expect_text(said, "membership of teller in admins", "password of teller", "password of veteran")
    expect("only a warning" not in said, said)
    query(m.in_cluster(), "REVOKE admins FROM teller; ALTER ROLE teller PASSWORD 'three'; ALTER ROLE veteran PASSWORD 'two'")
    m.run("cutover")
    query(m.in_cluster(), "ALTER ROLE teller PASSWORD 'four'")
    expect_text(m.run("back"), "password of teller")
    m.run("abort")


def view_filled_in_the_cluster(pg, cluster):
    m = source_with(pg, cluster, "filled", "CREATE MATERIALIZED VIEW v AS SELECT 1 AS a WITH NO DATA")
    m.run("start")
    m.run("cutover")
    query(m.in_cluster(), "REFRESH MATERIALIZED VIEW v")
    said = m.run("back", "--no-verify")
    expect("Comparing the rows" not in said, said)
    same([(1,)], query(m.on_source(), "TABLE v"))
    m.run("abort")


def refused_changes(pg, cluster):
    """The application's writes go on, and so does the stream."""
    m, source = started(pg, cluster, "refused")
    conn = m.in_cluster()
    query(source, "CREATE TABLE keyless (p point); INSERT INTO keyless VALUES ('(1,1)'); CREATE INDEX near ON keyless USING gist (p)")
    expect_text(m.run("start", code=1), "ALTER TABLE public.keyless REPLICA IDENTITY FULL;")
    query(source, "UPDATE keyless SET p = '(2,2)'; ALTER TABLE keyless REPLICA IDENTITY FULL")
    expect_text(m.run("start", code=1), "INDEX public.near", "--partial")
    query(source, "INSERT INTO customers (name) VALUES ('c')")
    await_that(lambda: one(conn, "SELECT count(*) FROM customers") == 3, "the stream goes on", 60)
    expect_text(m.run("start", "--partial"), "INDEX public.near is left out")
    expect_text(m.run("verify"), "tables are equal")
    m.run("abort")


def tables_that_cannot_be_copied(pg, cluster):
    """`check` names them, or the copy goes on once the row is corrected."""
    m, source = started(pg, cluster, "uncopied", "CREATE TABLE first (a int PRIMARY KEY)")
    query(source, "CREATE TABLE bare (); ALTER TABLE bare REPLICA IDENTITY FULL")
    expect_text(m.run("start", code=1), "cannot be copied. public.bare Remedy")
    query(source, "DROP TABLE bare; CREATE TABLE long_keys (k text PRIMARY KEY); INSERT INTO long_keys VALUES (repeat('a', 70000))")
    hint = re.search(r"could not copy table .* and run (ALTER SUBSCRIPTION \w+ ENABLE)", m.run("start", code=1))
    expect(hint, "the hint does not say how to go on")
    query(source, "UPDATE long_keys SET k = 'a'")
    query(m.in_cluster(), hint[1])
    expect_text(m.run("start"), "The cluster follows")
    expect_text(m.run("verify"), "tables are equal")
    m.run("abort")
    if pg.major >= 17:
        query(source, """CREATE DOMAIN span AS interval; CREATE TABLE plans (a interval PRIMARY KEY, b interval[], c span, d interval);
            INSERT INTO plans VALUES ('infinity', '{-infinity}', 'infinity', '1 day')""")
        expect_text(m.run("check", code=1), "cannot store. public.plans.a public.plans.b public.plans.c Remedy")


def owner_lacks_a_built_in_function(pg, cluster):
    """Other roles write the rows. The owner still cannot call the functions, and only immutable ones are exempt."""
    m = source_with(pg, cluster, "withheld", """CREATE DOMAIN factor AS int CHECK (gcd(VALUE, 8) > 0);
        CREATE TABLE t (a int PRIMARY KEY CHECK (gcd(a, 6) # 8 > 0), f factor, g int GENERATED ALWAYS AS (gcd(a, 4)) STORED);
        CREATE INDEX ON t (gcd(a, 9)) WHERE a # 1 > 0; INSERT INTO t VALUES (2, 2), (3, 3); ALTER TABLE t OWNER TO app;
        REVOKE EXECUTE ON FUNCTION gcd(int, int), int4xor(int, int) FROM PUBLIC""")
    m.run("start")
    each(m.on_source(), "INSERT INTO t VALUES (4, 4)", "UPDATE t SET a = 8, f = 8 WHERE a = 2", "DELETE FROM t WHERE a = 3")
    query(m.on_source(), "ALTER TABLE t ADD CHECK (gcd(a, 5) > 0)")
    expect_text(m.run("verify"), "tables are equal")
    m.run("cutover")
    query(m.in_cluster(), "INSERT INTO t VALUES (5, 5)")
    expect_text(m.run("verify"), "tables are equal")
    for sql in "SELECT gcd(1, 2)", "INSERT INTO t VALUES (6, 6)", "REINDEX TABLE t":
        refused(m.in_cluster(), f"SET session_replication_role = replica; SET ROLE app; {sql}", "42501")
    m.run("finish")

    m = source_with(pg, cluster, "still_withheld", """CREATE TABLE t (a int PRIMARY KEY CHECK (current_setting('port') <> ''));
        INSERT INTO t VALUES (1); ALTER TABLE t OWNER TO app; REVOKE EXECUTE ON FUNCTION current_setting(text) FROM PUBLIC""")
    expect_text(m.run("start", code=1), 'could not copy table "public.t": permission denied for function current_setting')
    m.run("abort")


def partitions_of_the_cluster(pg, cluster):
    m, _ = started(pg, cluster, "detached")
    query(m.in_cluster(), "ALTER TABLE events DETACH PARTITION events_1")
    expect_text(m.run("status"), "partition public.events_1: only on the source")
    query(m.in_cluster(), "ALTER TABLE events ATTACH PARTITION events_1 FOR VALUES FROM (1) TO (2)")
    said = m.run("status")
    expect("differ" not in said, said)
    m.run("abort")


def objects_of_the_cluster(pg, cluster):
    """A table of the source's name is copied again. What else the user has made or revoked there stays, or is named."""
    m = source_with(pg, cluster, "own", """CREATE DOMAIN cents AS int; CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1);
        CREATE VIEW v AS SELECT 1 AS a; GRANT CREATE ON DATABASE own TO reader""")
    m.run("start")
    conn, source = m.in_cluster(), m.on_source()
    query(conn, "DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    for verb in "status", "cutover":
        expect_text(m.run(verb, code=1), "public.t", "not been in the stream")
    same(["t"], copied_again(m.run("start")))
    query(conn, """CREATE TABLE notes AS SELECT 5::cents; CREATE VIEW mine AS TABLE v; REVOKE CREATE ON DATABASE own FROM reader""")
    for server in conn, source:
        query(server, "CREATE TABLE plans (id uuid PRIMARY KEY DEFAULT gen_random_uuid()); INSERT INTO plans DEFAULT VALUES")
    query(source, "ALTER DOMAIN cents SET DEFAULT 0; GRANT SELECT ON v TO reader; CREATE ROLE newcomer")
    expect_text(m.run("start", code=1), "dropped with their rows. public.notes")
    same([(5,)], query(conn, "TABLE notes"))
    query(conn, "DROP TABLE notes")
    own = query(conn, "SELECT 'public.plans', plans::text FROM plans")
    expect_text(m.run("verify"), "does not have them. view public.mine", "created in the cluster. newcomer", "All 2 rows",
                "own rows of public.plans")
    same(own, query(conn, "TABLE sherd_migrate.replaced_rows"))
    same([(False,)], query(conn, "SELECT has_database_privilege('reader', 'own', 'CREATE')"))
    m.run("cutover")
    m.run("back")
    m.run("abort")


def narrowed_way_back(pg, cluster):
    m = Migration(pg, cluster, "narrowed")
    query(m.on_source(database="postgres"), "CREATE DATABASE narrowed")
    query(m.on_source(), "CREATE TABLE t (a int PRIMARY KEY, b int)")
    m.run("start")
    m.run("cutover")
    conn = m.in_cluster()
    name = one(conn, "SELECT pubname FROM pg_publication")
    whole = f"ALTER PUBLICATION {name} SET (publish = 'insert, update, delete, truncate')"
    tables = "SET TABLE sherd_migrate.mark_out, t"
    for change in "SET (publish = 'insert, update')", f"{tables} WHERE (a > 0)", f"{tables} (a)":
        query(conn, f"ALTER PUBLICATION {name} {change}")
        for verb in "status", "back":
            expect_text(m.run(verb, code=1), "table public.t has not been in the stream")
        each(conn, whole, f"ALTER PUBLICATION {name} {tables}")
    m.run("verify")
    m.run("finish")


def truncate_of_a_referenced_table(pg, cluster):
    m = source_with(pg, cluster, "referenced", SHOP)
    expect_text(m.run("start"), "a TRUNCATE of the table", "events_customer_fkey of public.events, to public.customers")
    m.run("cutover")
    query(m.in_cluster(), "TRUNCATE customers CASCADE")
    m.run("back", "--timeout", "3", code=1)
    source = m.on_source(options="-c default_transaction_read_only=off")
    query(source, "ALTER TABLE events DROP CONSTRAINT events_customer_fkey")
    await_that(lambda: one(source, "SELECT count(*) FROM events") == 0, "the source catches up")
    query(source, "ALTER TABLE events ADD FOREIGN KEY (customer) REFERENCES customers")
    expect_text(m.run("back"), "All 0 rows")
    m.run("abort")


def not_null_constraints(pg, cluster):
    """PostgreSQL 18 dumps those of inherited columns in a syntax of its own, and they can be NOT VALID."""
    m, source = started(pg, cluster, "not_null", SHOP + """; CREATE TABLE base (id int PRIMARY KEY, "a, b" int);
        CREATE TABLE "the child" (PRIMARY KEY (id)) INHERITS (base); ALTER TABLE "the child" ALTER "a, b" SET NOT NULL;
        INSERT INTO base VALUES (1, NULL)""")
    query(source, "CREATE TABLE later (own int, PRIMARY KEY (id), CHECK (own > 0)) INHERITS (base)")
    m.run("start")
    expect_equal(m)
    if pg.major >= 18:
        query(source, "ALTER TABLE customers ADD CONSTRAINT known NOT NULL mood NOT VALID")
        m.run("start")
        each(source, "UPDATE customers SET mood = 'calm'", "ALTER TABLE customers VALIDATE CONSTRAINT known")
        m.run("start")
        expect_equal(m)
    m.run("abort")


def begun_by_release_0_9(pg, cluster):
    """Its description of the schema lacks what tells a replaced column from a kept one."""
    m, source = started(pg, cluster, "older")
    query(m.in_cluster(), """SET session_replication_role = replica; UPDATE sherd_migrate.description
        SET objects = (SELECT json_object_agg(key, value) FROM json_each_text(objects::json) WHERE key !~ '^layout')""")
    query(source, "CREATE INDEX by_name ON customers (name)")
    expect_text(m.run("start", code=1), "Undo the change")
    query(source, "DROP INDEX by_name")
    m.run("start")
    query(source, "CREATE INDEX by_name ON customers (name)")
    m.run("start")
    expect_equal(m)
    m.run("abort")


def killed_before_the_rename(pg, cluster):
    """The first `start` has committed the schema and the subscription in its scratch database."""
    m = source_with(pg, cluster, "unnamed", "CREATE TABLE t (id int PRIMARY KEY)")
    kill_when_prepared(m)
    scratch = one(m.on_source(), """SELECT 'sherd_migrate_trial_'
        || left(md5(concat_ws(' ', inet_server_addr(), inet_server_port(), 'unnamed', 'unnamed')), 12)""")
    conn = cluster.connect()
    query(conn, f"ALTER DATABASE unnamed RENAME TO {scratch}")
    m.run("start")
    same([], query(conn, "SELECT 1 FROM pg_database WHERE datname = %s", (scratch,)))
    m.run("abort")


def policies_hold_meanwhile(pg, cluster):
    """The cluster can be read while tables are copied, at the start and after a change that replaces a policy."""
    m = source_with(pg, cluster, "hidden", """CREATE FUNCTION shown(int) RETURNS bool RETURN $1 < 2;
        CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2); ALTER TABLE t ENABLE ROW LEVEL SECURITY;
        CREATE POLICY everything ON t USING (true); CREATE POLICY few ON t AS RESTRICTIVE USING (shown(id))""")
    holder, source = m.on_source(), m.on_source()
    for change in "SELECT", "ALTER FUNCTION shown COST 7; CREATE TABLE later (id int PRIMARY KEY)":
        query(source, change)
        query(holder, "BEGIN; SELECT pg_current_xact_id()")
        process = m.begin("start")
        await_that(lambda: query(source, "SELECT 1 FROM pg_locks WHERE NOT granted"), "a new slot waits for the transaction", 60)
        policies = query(m.in_cluster(), "SELECT polname FROM pg_policy JOIN pg_class c ON c.oid = polrelid AND relrowsecurity")
        query(holder, "COMMIT")
        m.end(process)
        same([("everything",), ("few",)], sorted(policies))
    m.run("abort")


def source_has_lost_a_table(shared, cluster):
    """Only the cluster has its rows then, so `start` must not drop it. The source's slot is restored or missing,
    or the subscription has stopped before the restore."""
    with Source(shared.major, settings=SOURCE_SETTINGS) as pg:
        kept, lost, stopped = (source_with(pg, cluster, name, "CREATE TABLE t (id int PRIMARY KEY)")
                               for name in ("slot_kept", "slot_lost", "stopped"))
        for m in kept, lost, stopped:
            m.run("start")
        pg.back_up()
        for m in kept, lost, stopped:
            query(m.on_source(), "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)")
            m.run("start")
        query(lost.in_cluster(), f"ALTER SUBSCRIPTION {one(lost.on_source(), 'SELECT pubname FROM pg_publication')} DISABLE")
        query(stopped.on_source(), "ALTER TABLE t ADD n int; INSERT INTO t VALUES (1, 1)")
        await_that(lambda: one(stopped.in_cluster(), "SELECT state FROM sherd_subscriptions") == "stopped", "the stream stops")
        pg.restore(promote=True)
        query(lost.on_source(), "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = 'slot_lost'")
        for m, text in (kept, "may have another history"), (lost, "has lost the replication slot"), (stopped, "may have another history"):
            for verb in "start", "verify", "status":
                expect_text(m.run(verb, code=1), text)
                same([(1,)], query(m.in_cluster(), "TABLE orders"))
        name = one(kept.on_source(), "SELECT pubname FROM pg_publication")
        query(kept.in_cluster(), f"ALTER SUBSCRIPTION {name} REFRESH PUBLICATION WITH (start_over = true)")
        expect_text(kept.run("verify"), "1 tables are equal")
        expect_text(kept.run("abort"), "outdated copy")
        for m in lost, stopped:
            expect_text(m.run("abort"), "may have commits that the source lacks")


def login_changes_during_a_stop(pg, cluster):
    """The check of the source's history needs a login, which the stopped subscription does not try."""
    m = source_with(pg, cluster, "relogin", "CREATE TABLE t (id int PRIMARY KEY); CREATE ROLE relogin LOGIN SUPERUSER")
    Migration(pg, cluster, "relogin", user="relogin").run("start")
    query(m.on_source(), "ALTER TABLE t ADD n int; INSERT INTO t VALUES (1, 1)")
    await_that(lambda: one(m.in_cluster(), "SELECT state FROM sherd_subscriptions") == "stopped", "the stream stops")
    query(m.on_source(), "ALTER ROLE relogin NOLOGIN")
    expect_text(m.run("status", code=1), "sherd migrate start")
    m.run("start")
    same([(1, 1)], query(m.in_cluster(), "TABLE t"))
    m.run("abort")


def stop_after_a_new_login(pg, cluster):
    """The stream meets a new column as soon as the command has given it another login."""
    m = source_with(pg, cluster, "locked_out", "CREATE TABLE t (id int PRIMARY KEY); CREATE ROLE locked_out LOGIN SUPERUSER")
    Migration(pg, cluster, "locked_out", user="locked_out").run("start")
    each(m.on_source(), "ALTER ROLE locked_out NOLOGIN",
         "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'locked_out'")
    await_that(lambda: one(m.in_cluster(), "SELECT error_code FROM sherd_subscriptions") == "28000", "the login fails")
    query(m.on_source(), "ALTER TABLE t ADD n int; INSERT INTO t VALUES (1, 1)")
    expect_text(m.run("verify"), "not logged in", "tables are equal")
    same([(1, 1)], query(m.in_cluster(), "TABLE t"))
    m.run("abort")


def stream_ends_after_a_new_login(pg, cluster):
    """The command looks when the stream has lost its connection, but has stored no error yet. A lock keeps it in that state."""
    m = source_with(pg, cluster, "ending", "CREATE TABLE t (id int PRIMARY KEY); CREATE ROLE ending LOGIN SUPERUSER")
    Migration(pg, cluster, "ending", user="ending").run("start")
    source, conn, subscription_lock, state_lock, table_lock = m.on_source(), *(m.in_cluster() for _ in range(4))
    name = one(conn, "SELECT name FROM sherd_subscriptions")
    senders = f"FROM pg_stat_activity WHERE application_name = '{name}'"

    def await_waiter(holder):
        pid = one(holder, "SELECT pg_backend_pid()")
        await_that(lambda: query(conn, f"SELECT 1 FROM pg_stat_activity WHERE {pid} = ANY (pg_blocking_pids(pid))"), "a session waits")

    def looks():
        return one(conn, "SELECT coalesce(sum(calls), 0) FROM pg_stat_statements WHERE query LIKE 'SELECT coalesce(error,%'")

    query(conn, "SET default_transaction_read_only = off")
    query(conn, "CREATE EXTENSION pg_stat_statements")
    each(source, "ALTER ROLE ending NOLOGIN", f"SELECT pg_terminate_backend(pid) {senders}")
    await_that(lambda: one(conn, "SELECT error_code FROM sherd_subscriptions") == "28000", "the login fails")
    query(subscription_lock, f"BEGIN; ALTER SUBSCRIPTION {name} ENABLE")
    process = m.begin("verify")
    await_waiter(subscription_lock)
    query(state_lock, "BEGIN; SELECT FROM sherd_migrate.state FOR UPDATE")
    query(subscription_lock, "ROLLBACK")
    await_that(lambda: one(conn, "SELECT state FROM sherd_subscriptions") == "following", "the new login works")

    query(table_lock, "BEGIN; LOCK t")
    query(source, "INSERT INTO t VALUES (1)")
    await_waiter(table_lock)
    query(source, f"SELECT pg_terminate_backend(pid) {senders}")
    await_that(lambda: not query(source, f"SELECT 1 {senders}"), "the sender ends")
    before = looks()
    query(state_lock, "ROLLBACK")
    await_that(lambda: process.poll() is not None or looks() >= before + 3, "the command has judged the stream twice")
    query(table_lock, "ROLLBACK")
    expect_text(m.end(process), "not logged in", "tables are equal")
    m.run("abort")


def publications_of_the_user(pg, cluster):
    m = source_with(pg, cluster, "published", """CREATE TABLE t (id int PRIMARY KEY, a int, b int); INSERT INTO t VALUES (1, 1, 1);
        CREATE TABLE renamed (id int PRIMARY KEY REFERENCES t); CREATE TABLE indexed (id int NOT NULL UNIQUE);
        ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_id_key""")
    m.run("start")
    here = m.in_cluster()
    query(here, """CREATE PUBLICATION whole FOR TABLE t, renamed, indexed; CREATE PUBLICATION part FOR TABLE t (id, b) WHERE (id > 0);
        CREATE PUBLICATION outdated FOR TABLE t (id, a)""")
    query(m.on_source(), "ALTER TABLE t RENAME a TO c; ALTER TABLE renamed RENAME TO other")
    expect_text(m.run("start", "--recopy", "public.indexed"), "public.renamed of the publication whole is dropped",
                "public.t of the publication part is made anew", "refuses ALTER PUBLICATION outdated")
    same([("part", "t", "{id,b}", "(id > 0)"), ("whole", "indexed", "{id}", None), ("whole", "t", "{id,c,b}", None)],
         query(here, "SELECT pubname, tablename, attnames::text, rowfilter FROM pg_publication_tables ORDER BY 1, 2"))
    query(here, "CREATE PUBLICATION everything FOR ALL TABLES")
    expect_text(m.run("start", "--recopy", "public.other"), "public.other of the publication everything is made anew")
    query(here, "SELECT pg_create_logical_replication_slot('mine', 'test_decoding')")
    m.run("start", "--recopy", "public.t")
    same([("TRUNCATE",), ("INSERT",)], query(here, """SELECT split_part(data, ': ', 2) FROM pg_logical_slot_get_changes('mine', NULL, NULL)
        WHERE data LIKE 'table public.t:%'"""))
    query(here, "SELECT pg_drop_replication_slot('mine')")
    m.run("abort")


def way_back_acts_as_owners(shared, cluster):
    with Source(max(shared.major, 17), settings=SOURCE_SETTINGS) as pg:
        m = source_with(pg, cluster, "acting", """CREATE ROLE writer; CREATE TABLE plain (a int PRIMARY KEY);
            CREATE FUNCTION is_own() RETURNS bool RETURN current_user = 'writer'; CREATE TABLE t (a int PRIMARY KEY CHECK (is_own()));
            ALTER TABLE t OWNER TO writer; ALTER TABLE plain OWNER TO writer""")
        m.run("start")
        expect("your role's" not in m.run("cutover"), "a needless warning")
        query(m.in_cluster(), "SET ROLE writer; INSERT INTO t VALUES (1)")
        m.run("verify")
        for db in m.on_source(options="-c default_transaction_read_only=off"), m.in_cluster():
            query(db, "ALTER TABLE plain ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY")
        # An owner can make such a change, so it must not give that owner's code more rights.
        said, source = m.run("verify"), m.on_source(options="-c default_transaction_read_only=off")
        same([(False,)], query(source, "SELECT subrunasowner FROM pg_subscription"))
        remedy, = re.findall(r"ALTER SUBSCRIPTION \w+ SET \(run_as_owner = true\)", said)
        query(m.in_cluster(), "INSERT INTO plain VALUES (1)")
        query(source, remedy)
        expect_text(m.run("verify"), "All 2 rows")
        m.run("finish")


def way_back_keeps_the_chosen_role(shared, cluster):
    """No catalog shows that the table's owner lacks a function in the body of a routine."""
    with Source(max(shared.major, 17), settings=SOURCE_SETTINGS) as pg:
        m = source_with(pg, cluster, "chosen", """CREATE ROLE limited; REVOKE EXECUTE ON FUNCTION gcd(int, int) FROM PUBLIC;
            CREATE FUNCTION f(a int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN gcd(a, 4); END';
            CREATE TABLE t (a int PRIMARY KEY CHECK (f(a) > 0)); ALTER TABLE t OWNER TO limited""")
        m.run("start")
        m.run("cutover")
        query(m.in_cluster(), "INSERT INTO t VALUES (1)")
        source, remedy = m.on_source(), r"(SET default_transaction_read_only = off); (ALTER SUBSCRIPTION [^;]+)"
        each(source, *re.findall(remedy, m.run("verify", "--timeout", "3", code=1))[0])
        m.run("verify")
        query(m.in_cluster(), "INSERT INTO t VALUES (2)")
        said = m.run("verify")
        each(source, "GRANT EXECUTE ON FUNCTION gcd(int, int) TO limited", *re.findall(remedy, said)[0])
        query(m.in_cluster(), "INSERT INTO t VALUES (3)")
        expect_text(m.run("verify"), "All 3 rows")
        same([(False,)], query(source, "SELECT subrunasowner FROM pg_subscription"))
        m.run("finish")


def new_tables_get_no_more_rights(shared, cluster):
    """The migration's role deletes their rows on the source, so their owner's triggers and rules must not run."""
    states = "SELECT tgenabled FROM pg_trigger WHERE tgname = 'own' UNION ALL SELECT ev_enabled FROM pg_rewrite WHERE rulename = 'own'"
    with Source(max(shared.major, 17), settings=SOURCE_SETTINGS) as pg:
        m = source_with(pg, cluster, "emptied", """CREATE ROLE tenant; GRANT CREATE ON SCHEMA public TO tenant;
            CREATE ROLE emptier LOGIN REPLICATION IN ROLE tenant, pg_create_subscription; ALTER DATABASE emptied OWNER TO emptier;
            CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'run as %', current_user; END$$""")
        m.url = m.url.replace("sherd@", "emptier@")
        m.run("start")
        m.run("cutover")
        source = m.on_source(options="-c default_transaction_read_only=off")
        for t, mode in ("plain", ""), ("always", "ALWAYS"), ("replica", "REPLICA"):
            for db in source, m.in_cluster():
                query(db, f"""SET LOCAL ROLE tenant; CREATE TABLE {t} (a int PRIMARY KEY, b int REFERENCES {t} INITIALLY DEFERRED);
                    CREATE TABLE {t}_child (a int PRIMARY KEY REFERENCES {t} ON DELETE CASCADE); INSERT INTO {t} VALUES (1, 1)""")
            query(source, f"""CREATE TRIGGER own AFTER DELETE ON {t} FOR EACH ROW EXECUTE FUNCTION tell();
                CREATE TRIGGER own AFTER DELETE ON {t}_child EXECUTE FUNCTION tell(); ALTER TABLE {t} ENABLE {mode} TRIGGER own""")
            if mode:
                query(source, f"""CREATE RULE own AS ON DELETE TO {t} DO INSTEAD NOTHING; ALTER TABLE {t} ENABLE {mode} RULE own;
                    GRANT SET ON PARAMETER session_replication_role TO emptier""")
            before = sorted(query(source, states))
            expect_text(m.run("verify"), "tables are equal")
            same(before, sorted(query(source, states)))
        query(source, "REVOKE SET ON PARAMETER session_replication_role FROM emptier")
        for db in source, m.in_cluster():
            query(db, """SET LOCAL ROLE tenant; CREATE TABLE p (a int PRIMARY KEY) PARTITION BY LIST (a);
                CREATE TABLE p1 PARTITION OF p DEFAULT; CREATE TABLE c (a int PRIMARY KEY REFERENCES p ON DELETE CASCADE);
                CREATE UNLOGGED TABLE obstacle (a int REFERENCES p); INSERT INTO p VALUES (1)""")
        query(source, """SET LOCAL ROLE tenant; CREATE TRIGGER own AFTER DELETE ON p FOR EACH ROW EXECUTE FUNCTION tell();
            CREATE TRIGGER sherd_migrate_fence AFTER DELETE ON c EXECUTE FUNCTION tell();
            INSERT INTO obstacle VALUES (1)""")
        before = sorted(query(source, states))
        expect_text(m.run("verify", code=1), "violates foreign key")
        query(source, "DELETE FROM obstacle")
        expect_text(m.run("verify"), "tables are equal")
        same(before, sorted(query(source, states)))
        same([(4,)], query(source, "SELECT count(*) FROM sherd_migrate.replaced_rows"))
        m.run("finish")


# No row reaches the calls in the indexes, where sherd would refuse current_user.
OWNERS_CODE = """CREATE ROLE coder; GRANT CREATE ON SCHEMA public TO coder; SET ROLE coder;
    CREATE FUNCTION tell(kind text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
        IF current_user <> 'coder' THEN RAISE WARNING 'ran as %: %', current_user, kind; END IF;
        RETURN 0; END$$;
    CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.tell('trigger'); RETURN NULL; END$$;
    CREATE FUNCTION concat(bigint, text, numeric) RETURNS text LANGUAGE plpgsql AS $$BEGIN RAISE 'overload ran as %', current_user; END$$;
    CREATE DOMAIN positive AS int CHECK (VALUE > tell('domain'));
    CREATE TABLE t (a serial PRIMARY KEY CHECK (a > tell('check')), b positive DEFAULT 1 + tell('default'), c interval,
        d int GENERATED ALWAYS AS (a + tell('generated')) STORED);
    CREATE INDEX ON t ((CASE WHEN a < 0 THEN tell('index') END)) WHERE CASE WHEN a < 0 THEN a > tell('predicate') END;
    CREATE STATISTICS s ON (a + tell('statistics')) FROM t;
    CREATE TRIGGER own AFTER INSERT OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION fire();
    CREATE POLICY own ON t USING (a > tell('policy')); ALTER TABLE t ENABLE ROW LEVEL SECURITY;
    CREATE TABLE parts (a serial PRIMARY KEY REFERENCES t) PARTITION BY RANGE (a);
    CREATE TABLE part PARTITION OF parts FOR VALUES FROM (0) TO (9);
    CREATE INDEX ON parts ((CASE WHEN a < 0 THEN tell('index of a partition') END));
    INSERT INTO t DEFAULT VALUES; INSERT INTO parts DEFAULT VALUES;
    CREATE TABLE large (a int PRIMARY KEY, b text) WITH (fillfactor = 10); CREATE STATISTICS l ON (a + tell('large table')) FROM large;
    INSERT INTO large SELECT generate_series(1, 600), repeat('x', 500);
    CREATE TABLE constants (a int PRIMARY KEY CHECK (a + tell('check') <> ALL ('{7}'::positive[])), b positive[] DEFAULT '{1}');
    CREATE TABLE keyed (a positive) PARTITION BY LIST ((CASE WHEN a < 0 THEN tell('partition key') END));
    CREATE TABLE bounded (a positive PRIMARY KEY) PARTITION BY LIST (a); CREATE TABLE bound PARTITION OF bounded FOR VALUES IN (1);
    CREATE VIEW plain_view AS SELECT tell('plain view'), '{1}'::positive[];
    CREATE FUNCTION cardinality(int[]) RETURNS int LANGUAGE sql AS $$SELECT public.tell('overload')$$;
    CREATE MATERIALIZED VIEW v AS SELECT a + tell('view') AS a FROM t;
    CREATE INDEX ON v ((CASE WHEN a < 0 THEN tell('index of a view') END));
    RESET ROLE; CREATE TABLE trusted (a int[] PRIMARY KEY); INSERT INTO trusted VALUES ('{1}')"""


LATE_TABLES_WITH_CODE = """SET LOCAL ROLE coder;
    CREATE TABLE ranged (a int PRIMARY KEY, b int GENERATED ALWAYS AS (CASE WHEN a < 0 THEN tell('late column') END) STORED)
        PARTITION BY RANGE (a);
    CREATE TABLE range PARTITION OF ranged DEFAULT; CREATE INDEX ON ranged ((CASE WHEN a < 0 THEN tell('late partition') END));
    CREATE TABLE hidden (a int PRIMARY KEY); INSERT INTO ranged VALUES (1); INSERT INTO hidden VALUES (1);
    ALTER TABLE hidden ENABLE ROW LEVEL SECURITY; CREATE POLICY nothing ON hidden USING (a < tell('late policy'))"""


LOGGED = ["logging_collector = on", "log_filename = 'all'"]


def expect_only_owners_ran(m):
    ran = set(re.findall(r"WARNING: +(ran as .*)", one(m.on_source(), "SELECT pg_read_file('log/all')")))
    expect(not ran, "\n".join(sorted(ran)))


def superuser_runs_no_code_of_owners(shared, cluster):
    """Even a plain SELECT runs a table's code, because the planner evaluates immutable calls with constant arguments."""
    with Source(max(shared.major, 17), settings=SOURCE_SETTINGS + LOGGED) as pg:
        m = source_with(pg, cluster, "coded", OWNERS_CODE)
        try:
            for verb in "check", "start", "status", "cutover":
                said = m.run(verb)
                expect("could not be ruled out" not in said and "ran as" not in said, said)
            source = m.on_source(options="-c default_transaction_read_only=off")
            for db in source, m.in_cluster():
                query(db, """SET LOCAL ROLE coder; CREATE TABLE late (a positive PRIMARY KEY CHECK (a > tell('late check')));
                    CREATE INDEX coded ON late ((CASE WHEN a < 0 THEN tell('late index') END)); INSERT INTO late VALUES (1);
                    CREATE TABLE "it's 100%" (a int PRIMARY KEY REFERENCES late DEFERRABLE INITIALLY DEFERRED);
                    CREATE INDEX ON "it's 100%" ((CASE WHEN a < 0 THEN tell('other index') END)); INSERT INTO "it's 100%" VALUES (1);
                    CREATE TABLE plain (a int PRIMARY KEY REFERENCES late); INSERT INTO plain VALUES (1)""")
            query(source, "SET LOCAL ROLE coder; INSERT INTO late VALUES (2)")
            query(m.in_cluster(), "INSERT INTO t (a) VALUES (5); INSERT INTO parts VALUES (5)")
            expect_text(m.run("verify"), "tables are equal")
            same([('public."it\'s 100%"', "(1)"), ("public.late", "(1)"), ("public.late", "(2)"), ("public.plain", "(1)")],
                 sorted(query(source, "TABLE sherd_migrate.replaced_rows")))
            for db in source, m.in_cluster():
                query(db, LATE_TABLES_WITH_CODE)
            query(source, """SET LOCAL ROLE coder; INSERT INTO ranged VALUES (2);
                CREATE FUNCTION meddle() RETURNS int LANGUAGE plpgsql AS $$BEGIN
                    ASSERT NOT EXISTS (SELECT FROM pg_class WHERE relnamespace::regnamespace::name ~ '^pg_temp|^sherd_migrate'
                        AND has_table_privilege(oid, 'INSERT'));
                    IF current_setting('application_name') = 'sherd migrate' AND current_setting('transaction_read_only') = 'off'
                        AND to_regtype('pg_temp.text') IS NULL THEN
                        CREATE DOMAIN pg_temp.text AS text CHECK (public.tell('temporary type') = 0); END IF;
                    RETURN public.tell('late statistics'); END$$;
                CREATE FUNCTION look() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN public.meddle(); END';
                CREATE STATISTICS ON (CASE WHEN a < 0 THEN look() END) FROM hidden""")
            query(source, """TRUNCATE sherd_migrate.replaced_rows; CREATE FUNCTION no_views() RETURNS event_trigger LANGUAGE plpgsql
                AS 'BEGIN RAISE ''no views''; END'; CREATE EVENT TRIGGER no_views ON ddl_command_start
                WHEN TAG IN ('CREATE MATERIALIZED VIEW') EXECUTE FUNCTION no_views(); ALTER EVENT TRIGGER no_views ENABLE ALWAYS""")
            expect_text(m.run("verify"), "tables are equal")
            same([("A",)], query(source, "SELECT evtenabled FROM pg_event_trigger"))
            same([("public.hidden", "(1)"), ("public.range", "(1,)"), ("public.range", "(2,)")],
                 sorted(query(source, "DROP FUNCTION no_views, look, meddle CASCADE; TABLE sherd_migrate.replaced_rows")))
            m.run("back")
            m.run("cutover")
            query(m.on_source(options="-c default_transaction_read_only=off"), """REVOKE SELECT ON part FROM coder;
                ALTER TABLE t FORCE ROW LEVEL SECURITY; REVOKE EXECUTE ON FUNCTION md5(bytea) FROM PUBLIC""")
            expect_text(m.run("verify"), "All 610 rows")
            m.run("reopen", "--force")
            same([(6, 6)], query(m.on_source(), "SELECT nextval('t_a_seq'), nextval('parts_a_seq')"))
            m.run("abort")
        finally:
            expect_only_owners_ran(m)


def member_runs_no_code_of_owners(shared, cluster):
    """The role is no superuser. The new tables of two owners refer to each other."""
    with Source(max(shared.major, 17), settings=SOURCE_SETTINGS + LOGGED) as pg:
        m = source_with(pg, cluster, "lesser", OWNERS_CODE + """; CREATE ROLE second; GRANT CREATE ON SCHEMA public TO second;
            CREATE ROLE member LOGIN REPLICATION IN ROLE coder, second, pg_create_subscription;
            ALTER DATABASE lesser OWNER TO member; ALTER TABLE trusted OWNER TO member""")
        m.url = m.url.replace("sherd@", "member@")
        expect("could not be ruled out" not in m.run("start"), "a probe has failed")
        m.run("cutover")
        source = m.on_source(options="-c default_transaction_read_only=off")
        for db in source, m.in_cluster():
            query(db, LATE_TABLES_WITH_CODE + """; RESET ROLE; CREATE TABLE child (a int PRIMARY KEY REFERENCES hidden INITIALLY DEFERRED);
                ALTER TABLE child OWNER TO second; INSERT INTO child VALUES (1)""")
        expect_text(m.run("verify"), "tables are equal")
        same(["public.child", "public.hidden", "public.range"], sorted(t for t, _ in query(source, "TABLE sherd_migrate.replaced_rows")))
        m.run("finish")
        expect_only_owners_ran(m)


def code_arrives_during_a_comparison(pg, cluster):
    """The snapshot does not show it, but the planner sees it."""
    m = source_with(pg, cluster, "arriving", """CREATE TABLE a (a int PRIMARY KEY); CREATE TABLE b (a int PRIMARY KEY);
        CREATE FUNCTION own() RETURNS int IMMUTABLE LANGUAGE sql AS $$SELECT 1 / (current_user = 'app')::int$$;
        ALTER TABLE a OWNER TO app; ALTER TABLE b OWNER TO app; INSERT INTO a VALUES (1); GRANT CREATE ON SCHEMA public TO app;
        ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO other""")
    m.run("start")
    job, watcher, holder = m.on_source(), m.on_source(), m.in_cluster()
    query(job, "BEGIN; INSERT INTO b VALUES (2)")
    process = m.begin("verify")
    await_that(lambda: one(watcher, "SELECT count(*) FROM pg_locks WHERE NOT granted"), "the snapshot waits for the job")
    query(holder, "BEGIN; LOCK b")
    query(job, "COMMIT")
    await_that(lambda: one(m.in_cluster(), "SELECT stop_at > '0/1' FROM sherd_subscriptions"), "the source's snapshot is taken")
    query(job, "SET ROLE app; CREATE STATISTICS s ON (a + own()) FROM b")
    query(holder, "COMMIT")
    expect_text(m.end(process), "All 2 rows")

    query(job, "BEGIN; INSERT INTO b VALUES (3)")
    process = m.begin("verify")
    await_that(lambda: one(watcher, "SELECT count(*) FROM pg_locks WHERE NOT granted"), "the snapshot waits for the job")
    same([(False,)], query(watcher, "SELECT has_function_privilege('other', oid, 'EXECUTE') FROM pg_proc WHERE proname ~ '^as_'"))
    function = one(watcher, "SELECT oid::regprocedure::text FROM pg_proc WHERE proname ~ '^as_'")
    query(watcher, f"ALTER FUNCTION {function} SECURITY INVOKER")
    query(job, "COMMIT")
    expect_text(m.end(process, 1), "its owner has altered a function")
    m.run("abort")


def cluster_runs_no_code_of_owners(pg, cluster):
    """Rows reach all of this code, at the start and after a change of the schema."""
    m = source_with(pg, cluster, "watched_code", """GRANT CREATE ON SCHEMA public TO app; SET ROLE app;
        CREATE FUNCTION own(kind text, a int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
            IF current_user <> 'app' THEN RAISE WARNING 'ran as %: %', current_user, kind; END IF; RETURN a; END$$;
        CREATE DOMAIN d AS int CHECK (own('domain', VALUE) > 0); CREATE DOMAIN e AS int CHECK (own('element', VALUE) > 0);
        CREATE TABLE t (a d PRIMARY KEY CHECK (own('check', a) > own('constant', 0)), b e[] DEFAULT '{1}', c int DEFAULT own('default', 1),
            g int GENERATED ALWAYS AS (own('generated', a)) STORED) PARTITION BY LIST (a);
        CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1); CREATE TABLE rest PARTITION OF t DEFAULT; INSERT INTO t VALUES (1), (2);
        CREATE POLICY p ON t1 USING (own('policy', a) > 0); ALTER TABLE t1 ENABLE ROW LEVEL SECURITY;
        CREATE VIEW v AS SELECT own('view', 1), '{1}'::e[]; CREATE MATERIALIZED VIEW w AS SELECT own('materialized view', a) FROM t""")
    said = m.run("start")
    query(m.on_source(), """SET ROLE app; ALTER TABLE t ADD e d DEFAULT 1; ALTER TABLE t ADD CHECK (own('later check', a) > 0);
        ALTER DOMAIN d ADD CHECK (own('later domain check', VALUE) > 0);
        CREATE TABLE t3 PARTITION OF t FOR VALUES IN (3); INSERT INTO t VALUES (3)""")
    said += "".join(m.run(verb) for verb in ("start", "verify", "cutover", "finish"))
    expect("ran as" not in said, said)


def comparison_leaves_the_source_alone(pg, cluster):
    """It fires no event trigger, and runs no DDL in its transaction, whose ID would hold up new slots."""
    m = source_with(pg, cluster, "audited", """CREATE TABLE plain (a int PRIMARY KEY); CREATE TABLE audit (a serial PRIMARY KEY);
        CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 2 * $1'; CREATE INDEX ON audit (twice(a));
        ALTER TABLE plain OWNER TO app; ALTER TABLE audit OWNER TO app;
        CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.audit DEFAULT VALUES; END'""")
    m.run("start")
    source = m.on_source()
    query(source, "CREATE EVENT TRIGGER note ON ddl_command_end EXECUTE FUNCTION note(); ALTER EVENT TRIGGER note ENABLE ALWAYS")
    m.url += "?options=-clog_statement%3Dddl"
    expect_text(m.run("verify"), "All 0 rows of 2 tables are equal")
    same([("A", False)], query(source, "SELECT evtenabled, is_called FROM pg_event_trigger, audit_a_seq"))
    with open(f"{pg.dir}/log") as log:
        statements = log.read()
    expect("FUNCTION pg_temp" in statements and not re.search(r"SAVEPOINT.* FROM ONLY public\.(audit|plain) ", statements), statements)
    m.run("abort")


def createrole_stays_limited(shared, cluster):
    with Source(max(shared.major, 17), settings=SOURCE_SETTINGS) as pg:
        m = source_with(pg, cluster, "with_hr", "CREATE TABLE t (id int PRIMARY KEY); CREATE ROLE hr CREATEROLE")
        m.run("start")
        m.run("verify")
        fails("must have admin option", query, cluster.connect(), "SET ROLE hr; GRANT pg_read_all_data TO hr")
        m.run("abort")


def source_fails_over(shared, cluster):
    """The slots of `start` and of `back` reach the standby. One that is listed but absent must not hold up the stream."""
    with Source(max(shared.major, 17), settings=[*SOURCE_SETTINGS, "synchronized_standby_slots = 'standby'"]) as pg:
        alone, m, returned, renamed = (source_with(pg, cluster, name, "CREATE TABLE t (id serial PRIMARY KEY)")
                                       for name in ("no_standby", "failed_over", "returned", "new_address"))
        expect_text(alone.run("start"), "no standby uses the slot standby")
        alone.run("abort")
        port, standby = free_port_range(1), f"{pg.dir}/standby"
        pg.run(f"{pg.bin}/pg_basebackup", "-d", m.url, "-D", standby, "-R", "-C", "-S", "standby", "-c", "fast", "-N")
        control = functools.partial(pg.run, f"{pg.bin}/pg_ctl", "-D", standby, "-w", "-l", f"{standby}/log")
        control("-o", f"-p {port} -c hot_standby_feedback=on -c synchronized_standby_slots=", "start")
        try:
            source, there = m.on_source(), psycopg2.connect(m.url, port=port)
            there.autocommit = True
            await_that(lambda: query(source, "SELECT 1 FROM pg_replication_slots WHERE active"), "the standby", 60)
            renamed.run("start")
            renamed.url = renamed.url.replace(f":{pg.port}", f":{port}")
            expect_text(renamed.run("start", code=1), "the source is a standby")
            for each_one in m, returned:
                each_one.url = each_one.url.replace(f":{pg.port}", f":{port},127.0.0.1:{pg.port}")  # The standby comes first.
                each_one.run("start")
            returned.run("cutover")
            returned.run("back")

            def is_synchronized():
                """The slots must have passed all transactions, so nothing is written."""
                end = one(source, "SELECT pg_log_standby_snapshot()")
                await_that(lambda: one(source, f"SELECT min(confirmed_flush_lsn) >= '{end}' FROM pg_replication_slots"), "the streams", 60)
                query(there, "SELECT pg_sync_replication_slots()")
                return one(there, "SELECT count(*) FROM pg_replication_slots WHERE synced AND NOT temporary") == 3

            await_that(is_synchronized, "all slots are synchronized", 60)
            query(source, "INSERT INTO t DEFAULT VALUES")
            m.run("start")
            control("promote")
            for verb in "check", "cutover", "reopen":
                expect_text(m.run(verb, code=1), "two hosts of the source's URL are primaries")
            for verb in "status", "verify", "cutover", "abort":
                expect_text(renamed.run(verb, code=1), "follows another server")
            expect_text(renamed.run("start"), "Giving it this command's address")
            pg.control("-m", "immediate", "stop")
            last = one(there, "INSERT INTO t DEFAULT VALUES RETURNING id")
            conn = m.in_cluster()
            await_that(lambda: one(conn, "SELECT max(id) FROM t") == last, "the stream goes on by itself", 120)
            expect_text(m.run("verify"), f"127.0.0.1:{pg.port} does not accept a connection")
            for each_one in m, returned, renamed:
                expect_text(each_one.run("verify"), "tables are equal")
                each_one.run("abort")
        finally:
            control("-m", "immediate", "stop")


def interruptions(pg, cluster):
    """Each command is stopped at another step, and the schema changes again before the next."""
    m, source = started(pg, cluster, "interrupted")
    conn, writer = m.in_cluster(), m.on_source()

    def deploy(n):
        each(source, "INSERT INTO customers (name) VALUES ('x')", f"ALTER TABLE events ADD c{n} int DEFAULT {n} CHECK (c{n} > 0)",
             f"ALTER TABLE events ALTER c{n} SET DEFAULT 99",
             f"CREATE TABLE events_{n} PARTITION OF events FOR VALUES FROM ({n}) TO ({n + 1})",
             f"INSERT INTO events SELECT day, max(id), 1 FROM customers, unnest(ARRAY[1, {n}]) day GROUP BY day")

    def interrupt(where, sql, what):
        process = m.begin("start")
        await_that(lambda: query(where, sql), what, 60)
        process.send_signal(signal.SIGINT)
        return process

    deploy(3)
    holder = m.in_cluster()
    query(holder, "BEGIN; SELECT FROM events")
    process = interrupt(conn, "SELECT 1 FROM pg_locks WHERE NOT granted", "the change waits for a reader")
    query(holder, "COMMIT")
    expect_text(m.end(process, 1), "interrupted")

    deploy(4)
    query(writer, "BEGIN; INSERT INTO events_4 VALUES (4, 1, 1)")  # It is older than the table's publication.
    process = interrupt(source, "SELECT 1 FROM pg_replication_slots WHERE temporary", "the publication waits for the writer")
    expect_text(m.end(process, 1), "interrupted")
    refused(conn, "INSERT INTO events_4 VALUES (4, 2, 1)", "25006")
    query(writer, "COMMIT")
    for n, text in (5, "will be copied"), (6, "Publishing tables"), (7, "Copied"):
        deploy(n)
        m.kill_at(text, "start")
    deploy(8)
    m.run("start")
    expect_equal(m)
    m.run("abort")


def main():
    short = [deployment, other_objects, regions_and_configuration]
    long = [rarer_changes, exchanged_names, refused_changes, tables_that_cannot_be_copied, partitions_of_the_cluster,
            narrowed_way_back, not_null_constraints, begun_by_release_0_9, killed_before_the_rename, policies_hold_meanwhile,
            source_has_lost_a_table, publications_of_the_user, login_changes_during_a_stop, stop_after_a_new_login, source_fails_over,
            called_routines, stored_oids, defaults_of_views, objects_of_the_cluster, views_that_read_through_routines,
            view_filled_in_the_cluster, truncate_of_a_referenced_table, views_that_hide_what_they_read,
            truncate_during_a_comparison, cluster_opened_by_hand, views_of_a_role_with_settings, late_changes_of_the_source,
            views_behind_policies_and_views_that_write, constraints_on_existing_indexes, rights_that_change_twice,
            createrole_stays_limited, way_back_acts_as_owners, owner_lacks_a_built_in_function,
            way_back_keeps_the_chosen_role, new_tables_get_no_more_rights, superuser_runs_no_code_of_owners,
            member_runs_no_code_of_owners, code_arrives_during_a_comparison, cluster_runs_no_code_of_owners,
            comparison_leaves_the_source_alone, interruptions, stream_ends_after_a_new_login, *migration_newer.CASES]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--postgres", type=int, default=15)
    parser.add_argument("--long", action="store_true")
    parser.add_argument("cases", nargs="*")
    arguments = parser.parse_args()
    with Postgres(SOURCE_SETTINGS, arguments.postgres) as pg, Cluster(1) as cluster:
        query(Migration(pg, cluster, "sherd").on_source(),
              "CREATE ROLE app; CREATE ROLE other; CREATE ROLE reader; CREATE ROLE mover LOGIN REPLICATION IN ROLE app, other")
        chosen = [{case.__name__: case for case in short + long}[name] for name in arguments.cases] or short + long * arguments.long
        return run_cases([(case.__name__, functools.partial(case, pg, cluster)) for case in chosen])


if __name__ == "__main__":
    sys.exit(main())
