"""Cases of test_migrate_changes.py: the constraints and columns of PostgreSQL 18."""
import re

from cluster import Cluster, query
from migration import Migration, source_with
from operations.test_backup import same
from postgres import Postgres
from server import await_that, expect, expect_text

CONSTRAINTS = """SELECT conrelid::regclass::text, CASE WHEN conislocal THEN conname END, convalidated, pg_get_constraintdef(oid),
    obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = 'public'::regnamespace ORDER BY 1, 4, 2"""
TABLES = """CREATE EXTENSION btree_gist;
    CREATE TABLE t (id int PRIMARY KEY, a int CONSTRAINT a NOT NULL, b int CONSTRAINT b NOT NULL, c int, d int, up int,
        CONSTRAINT up FOREIGN KEY (up) REFERENCES t, CONSTRAINT small CHECK (a < 9) NOT ENFORCED);
    CREATE TABLE base (id int PRIMARY KEY, x int CONSTRAINT x NOT NULL, y int CONSTRAINT y NOT NULL NO INHERIT, z int NOT NULL, w int,
        v int DEFAULT 0);
    CREATE TABLE heir (PRIMARY KEY (id)) INHERITS (base);
    CREATE TABLE aunt (id int PRIMARY KEY, w int); CREATE TABLE niece (PRIMARY KEY (id)) INHERITS (base, aunt);
    CREATE TABLE p (id int PRIMARY KEY, x int, y int) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
    CREATE TABLE lease (id int PRIMARY KEY, room int4range, days int4range);
    INSERT INTO t VALUES (1, 1, 1, 1); INSERT INTO p VALUES (1, NULL, 1); INSERT INTO heir VALUES (1, 1, 1, 1);
    INSERT INTO lease VALUES (1);
    ALTER TABLE t ADD CONSTRAINT d NOT NULL d NOT VALID; ALTER TABLE p ADD CONSTRAINT px NOT NULL x NOT VALID,
        ADD CONSTRAINT py NOT NULL y NOT VALID, ADD CONSTRAINT late FOREIGN KEY (y) REFERENCES aunt NOT VALID;
    CREATE TABLE p3 PARTITION OF p FOR VALUES IN (3)"""
DEPLOYMENTS = ["""
    ALTER TABLE t RENAME CONSTRAINT a TO was; ALTER TABLE t RENAME CONSTRAINT b TO a; ALTER TABLE t RENAME CONSTRAINT was TO b;
    ALTER TABLE t RENAME CONSTRAINT t_id_not_null TO "the id"; ALTER TABLE t RENAME CONSTRAINT d TO d2;
    ALTER TABLE t ADD CONSTRAINT c NOT NULL c, ADD e int CONSTRAINT e NOT NULL DEFAULT 4, ADD CONSTRAINT big CHECK (a > 0),
        ALTER CONSTRAINT up NOT ENFORCED;
    COMMENT ON CONSTRAINT c ON t IS 'new'; COMMENT ON CONSTRAINT big ON t IS 'new'; UPDATE t SET up = 7, d = 1;
    ALTER TABLE base ALTER CONSTRAINT x NO INHERIT, ALTER CONSTRAINT y INHERIT; ALTER TABLE heir ALTER x DROP NOT NULL;
    INSERT INTO heir VALUES (2, NULL, 2, 2); ALTER TABLE base ADD CONSTRAINT w NOT NULL w NOT VALID;
    UPDATE p SET x = 1; ALTER TABLE p VALIDATE CONSTRAINT px; CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2);
    ALTER TABLE lease ADD CONSTRAINT once UNIQUE (room, days WITHOUT OVERLAPS), ADD twice int GENERATED ALWAYS AS (id * 2)""", """
    ALTER TABLE heir ALTER z SET NOT NULL; COMMENT ON CONSTRAINT c ON t IS NULL; COMMENT ON CONSTRAINT e ON t IS 'later';
    ALTER TABLE heir ADD CONSTRAINT own NOT NULL v NO INHERIT""", """
    ALTER TABLE heir ALTER CONSTRAINT own INHERIT; ALTER TABLE base ADD NOT NULL v;
    ALTER TABLE niece VALIDATE CONSTRAINT w; ALTER TABLE aunt ADD NOT NULL w;
    UPDATE t SET up = 1; ALTER TABLE t ALTER CONSTRAINT up ENFORCED, DROP CONSTRAINT small, ADD CONSTRAINT small CHECK (a < 9);
    ALTER TABLE t ALTER c DROP NOT NULL; UPDATE t SET c = NULL; ALTER TABLE t ADD CONSTRAINT c NOT NULL c NOT VALID;
    ALTER TABLE p RENAME CONSTRAINT px TO px2; ALTER TABLE p1 VALIDATE CONSTRAINT py;
    ALTER TABLE lease DROP CONSTRAINT once, ADD CONSTRAINT once UNIQUE (room, days), DROP twice,
        ADD twice int GENERATED ALWAYS AS (id + 2)"""]


def expect_carried(m: Migration, *options: str) -> str:
    said = m.run("start", *options) + m.run("verify")
    same(query(m.on_source(), CONSTRAINTS), query(m.in_cluster(), CONSTRAINTS))
    expect("WARNING" not in said and "differ" not in said, said)
    return said


def constraints_of_18(pg: Postgres, cluster: Cluster) -> None:
    if pg.major < 18:
        return
    m = source_with(pg, cluster, "constrained", TABLES)
    m.run("start")
    for sql in DEPLOYMENTS:
        query(m.on_source(), sql)
        said = expect_carried(m).replace("public.lease will be copied again", "")
        expect("copied again" not in said, said)
    # No statement takes from a child its own share of a constraint that it also inherits.
    query(m.on_source(), "ALTER TABLE base ALTER z DROP NOT NULL; ALTER TABLE heir ALTER z DROP NOT NULL; ALTER TABLE base ADD NOT NULL z")
    expect_text(m.run("start", code=1), "public.heir.z", "start --recopy 'public.heir'")
    m.run("cutover", code=1)
    expect_carried(m, "--recopy", "public.heir", "--recopy", "public.p1")
    query(m.in_cluster(), "ALTER DATABASE constrained SET sherd.postgres_version = 15")
    for verb in "cutover", "verify":
        said = m.run(verb)
        expect("WARNING" not in said and "definition" not in said, said)
    query(m.in_cluster(), "ALTER TABLE t RENAME CONSTRAINT e TO other")
    for verb in "verify", "back":
        expect_text(m.run(verb), "WARNING", "TABLE public.t ")
    m.run("abort")


def virtual_columns(pg: Postgres, cluster: Cluster) -> None:
    if pg.major < 18:
        return
    m = source_with(pg, cluster, "computed", """CREATE TABLE t (id int PRIMARY KEY, v int GENERATED ALWAYS AS (10 / (id - 777)));
        INSERT INTO t SELECT generate_series(1, 1000); ALTER TABLE t OWNER TO app;
        CREATE TABLE p (id int PRIMARY KEY, v int GENERATED ALWAYS AS (id * 2)) PARTITION BY LIST (id);
        CREATE TABLE p1 PARTITION OF p (v GENERATED ALWAYS AS (id * 3)) DEFAULT""")
    ctid = query(m.on_source(), "SELECT ctid FROM t WHERE id = 777")[0][0]
    expect_text(m.run("check", code=1), "public.t.v (", f"division by zero), where ctid = '{ctid}'")
    query(m.on_source(), "DELETE FROM t WHERE id = 777")
    expect_text(m.run("start", "--partial", code=1), "TABLE ATTACH public.p1", "would lack its rows")
    query(m.on_source(), "ALTER TABLE p DETACH PARTITION p1")
    query(m.on_source(), """CREATE TABLE a (id int PRIMARY KEY, x int); CREATE TABLE b (PRIMARY KEY (id)) INHERITS (a);
        ALTER TABLE b ADD CONSTRAINT weak NOT NULL x NOT VALID; ALTER TABLE a ALTER x SET NOT NULL""")
    expect_text(m.run("check", code=1), "ALTER TABLE public.b VALIDATE CONSTRAINT weak;")
    query(m.on_source(), "ALTER TABLE public.b VALIDATE CONSTRAINT weak")
    query(m.on_source(), """CREATE TABLE word (t text COLLATE "C.utf8" PRIMARY KEY CONSTRAINT folds CHECK (casefold(t) <> ''),
        f text GENERATED ALWAYS AS (casefold(t)) STORED); CREATE INDEX folded ON word (casefold(t));
        CREATE INDEX alike ON word (casefold(t COLLATE pg_c_utf8), casefold(t COLLATE "C"), lower(t))""")
    said = m.run("check")
    expect_text(said, "call casefold()", "constraint folds on", "column f of table public.word", "index public.folded")
    expect("alike" not in said, said)


def children_are_stricter(pg: Postgres, cluster: Cluster) -> None:
    """A child enforces what its parent does not. pg_dump omits some of that."""
    if pg.major < 18:
        return
    m = source_with(pg, cluster, "stricter", """CREATE TABLE a (id int PRIMARY KEY, x int); CREATE TABLE u (x int PRIMARY KEY);
        CREATE TABLE b (PRIMARY KEY (id)) INHERITS (a); CREATE TABLE c (PRIMARY KEY (id)) INHERITS (a, u);
        CREATE TABLE p (id int PRIMARY KEY, x int) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p DEFAULT;
        ALTER TABLE p1 ADD CONSTRAINT k CHECK (x > 0) NOT VALID; ALTER TABLE p ADD CONSTRAINT k CHECK (x > 0) NOT ENFORCED;
        ALTER TABLE u ADD CONSTRAINT k CHECK (x > 0); ALTER TABLE a ADD CONSTRAINT k CHECK (x > 0) NOT ENFORCED;
        ALTER TABLE u DROP CONSTRAINT k; ALTER TABLE a ADD n int NOT NULL NO INHERIT""")
    said = m.run("start", code=1)
    expect_text(said, "public.p1 VALIDATE CONSTRAINT k;", "public.c ADD CONSTRAINT k CHECK")
    query(m.on_source(), " ".join(re.findall(r"ALTER TABLE .*?;", said)))
    expect_carried(m)
    query(m.on_source(), """ALTER TABLE p1 ADD CONSTRAINT l CHECK (x < 9); ALTER TABLE p ADD CONSTRAINT l CHECK (x < 9) NOT ENFORCED;
        ALTER TABLE b ADD CONSTRAINT l CHECK (x < 9); ALTER TABLE a ADD CONSTRAINT l CHECK (x < 9) NOT ENFORCED""")
    expect_carried(m)
    required = """SELECT relname, attname FROM pg_attribute JOIN pg_class r ON r.oid = attrelid
        WHERE relnamespace = 'public'::regnamespace AND relkind = 'r' AND attnum > 0 AND attnotnull ORDER BY 1, 2"""
    same(query(m.on_source(), required), query(m.in_cluster(), required))
    query(m.on_source(), """ALTER TABLE a DROP CONSTRAINT l; ALTER TABLE b DROP CONSTRAINT l;
        ALTER TABLE a ADD CONSTRAINT l CHECK (x < 9) NOT ENFORCED""")
    expect_text(m.run("start", code=1), "constraints alike: l on public.b", "--recopy 'public.b'")
    expect_carried(m, "--recopy", "public.b")
    m.run("abort")


def order_of_inherited_columns(pg: Postgres, cluster: Cluster) -> None:
    m = source_with(pg, cluster, "reordered", """CREATE TABLE a (id int PRIMARY KEY);
        CREATE TABLE b (own int, PRIMARY KEY (id)) INHERITS (a); INSERT INTO b VALUES (1, 2)""")
    m.run("start")
    query(m.on_source(), "ALTER TABLE a ADD late int DEFAULT 3")
    m.run("start")
    same([(1, 2, 3)], query(m.in_cluster(), "TABLE b"))
    expect_text(m.run("start", "--recopy", "public.b", code=1), "another order", "public.b (id, late, own)")
    m.run("start", "--recopy", "public.b", "--partial")
    m.run("abort")


def foreign_keys_of_one_name(pg: Postgres, cluster: Cluster) -> None:
    m = source_with(pg, cluster, "namesakes", """CREATE TABLE r (id int PRIMARY KEY);
        CREATE TABLE p (id int PRIMARY KEY, x int) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p DEFAULT""")
    m.run("start")
    query(m.on_source(), """ALTER TABLE p1 ADD CONSTRAINT f FOREIGN KEY (x) REFERENCES r;
        ALTER TABLE p ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES r""")
    expect_text(m.run("start", code=1), "constraints alike: f on public.p1", "rename")
    query(m.on_source(), "ALTER TABLE p1 RENAME CONSTRAINT f TO own")
    expect_carried(m)
    m.run("abort")


def partitions_with_valid_keys(pg: Postgres, cluster: Cluster) -> None:
    """pg_dump writes only the parent's foreign key, which is NOT VALID."""
    if pg.major < 18:
        return
    m = source_with(pg, cluster, "validated", """CREATE TABLE r (id int PRIMARY KEY); INSERT INTO r VALUES (1);
        CREATE TABLE p (id int PRIMARY KEY, x int) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
        CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2); CREATE TABLE q PARTITION OF p DEFAULT PARTITION BY LIST (id);
        CREATE TABLE q1 PARTITION OF q DEFAULT; INSERT INTO p VALUES (1, 1), (2, 2), (3, 1);
        ALTER TABLE p1 ADD CONSTRAINT own FOREIGN KEY (x) REFERENCES r;
        ALTER TABLE p ADD CONSTRAINT f FOREIGN KEY (x) REFERENCES r NOT VALID""")
    expect_carried(m)
    query(m.on_source(), "ALTER TABLE q VALIDATE CONSTRAINT f")
    expect_carried(m)
    m.run("abort")


def deploy(m: Migration, sql: str) -> None:
    for conn in m.on_source(), m.in_cluster():
        query(conn, "SET default_transaction_read_only = off")
        query(conn, sql)


def identity_is_lost(pg: Postgres, cluster: Cluster) -> None:
    m = source_with(pg, cluster, "unidentified", "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    remedy = "ALTER TABLE public.t REPLICA IDENTITY FULL;"
    m.run("start")
    m.run("cutover")
    deploy(m, "ALTER TABLE t REPLICA IDENTITY NOTHING")
    for verb in "verify", "status":
        expect_text(m.run(verb, code=1), "the cluster refuses UPDATE", remedy)
    expect_text(m.run("back", code=1), "the source refuses UPDATE", remedy, "--partial")
    expect_text(m.run("back", "--partial"), "WARNING: the source refuses UPDATE")
    for verb in "status", "verify", "start", "cutover":
        expect_text(m.run(verb, code=1), remedy)
    m.run("cutover", "--one-way")
    query(m.in_cluster(), "UPDATE t SET id = 2")
    m.run("finish")


def identities_of_18(pg: Postgres, cluster: Cluster) -> None:
    if pg.major < 18:
        return
    m = source_with(pg, cluster, "identified", """CREATE EXTENSION btree_gist;
        CREATE TABLE t (id int PRIMARY KEY, a int); ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1, 1);
        CREATE TABLE w (id int PRIMARY KEY, r int4range NOT NULL, a int); INSERT INTO w VALUES (1, '[1,2)', 1)""")
    m.run("start")
    m.run("cutover")
    deploy(m, "ALTER TABLE t ADD g int GENERATED ALWAYS AS (a * 2)")
    for verb, code in ("verify", 0), ("status", 0), ("back", 1):
        expect_text(m.run(verb, code=code), "the source refuses UPDATE", "public.t.g", "USING INDEX")
    deploy(m, "ALTER TABLE t REPLICA IDENTITY USING INDEX t_pkey")
    deploy(m, "ALTER TABLE w DROP CONSTRAINT w_pkey, ADD PRIMARY KEY (id, r WITHOUT OVERLAPS)")
    for verb in "verify", "status":
        expect_text(m.run(verb, code=1), "the cluster refuses UPDATE", "ALTER TABLE public.w REPLICA IDENTITY FULL;")
    deploy(m, "CREATE TABLE late (id int, r int4range, a int, PRIMARY KEY (id, r WITHOUT OVERLAPS))")
    expect_text(m.run("verify", code=1), "ALTER TABLE public.late REPLICA IDENTITY FULL;")
    query(m.in_cluster(), "INSERT INTO late VALUES (1, '[1,2)'); UPDATE late SET a = 1")
    expect_text(m.run("back"), "WARNING: the cluster refuses UPDATE")
    writes = "UPDATE t SET a = a + 1; UPDATE w SET a = a + 1; UPDATE late SET a = a + 1"
    expect_text(m.run("cutover", code=1), "the cluster refuses UPDATE", "public.late", "public.w")
    deploy(m, "ALTER TABLE w REPLICA IDENTITY FULL; ALTER TABLE late REPLICA IDENTITY FULL")
    query(m.on_source(), writes)
    m.run("verify")
    m.run("cutover")
    query(m.in_cluster(), writes)
    expect("WARNING" not in m.run("verify"), "nothing is left to warn of")
    m.run("finish")


def way_back_and_constraints(pg: Postgres, cluster: Cluster) -> None:
    m = source_with(pg, cluster, "unchecked", """CREATE TABLE t (id int PRIMARY KEY, up int CONSTRAINT up REFERENCES t);
        CREATE TABLE p (id int PRIMARY KEY REFERENCES t CHECK (id > 0)) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p DEFAULT""")
    m.run("start")
    expect("WARNING" not in m.run("cutover"), "the constraints are equal")
    query(m.in_cluster(), "ALTER TABLE t DROP CONSTRAINT up")
    deploy(m, "CREATE TABLE n (id int PRIMARY KEY); INSERT INTO n VALUES (0); ALTER TABLE n ADD CONSTRAINT weak CHECK (id > 0) NOT VALID")
    if pg.major >= 15:
        await_that(lambda: "public.n has failed DETAIL: These constraints are NOT VALID, but the copy checks them for all rows: weak on"
                   in m.run("verify", "--timeout", "1", code=1), "verify reports the failure")
        expect_text(m.run("status", code=1), "Copies have failed")
    deploy(m, "ALTER TABLE n DROP CONSTRAINT weak")
    for verb in "verify", "status", "back", "cutover":
        expect_text(m.run(verb), "can violate them: up on public.t The source applies")
    m.run("finish")


def remedies_for_generated_columns(pg: Postgres, cluster: Cluster) -> None:
    if pg.major < 18:
        return
    m = source_with(pg, cluster, "remedied", """CREATE TABLE t (id int, k int, v int GENERATED ALWAYS AS (1 / k));
        INSERT INTO t VALUES (1, 1); CREATE TABLE p (id int PRIMARY KEY, v int GENERATED ALWAYS AS (id * 2)) PARTITION BY LIST (id)""")
    said = m.run("check", code=1)
    expect("REPLICA IDENTITY FULL" not in said and "public.t REPLICA IDENTITY USING INDEX" in said, said)
    query(m.on_source(), "ALTER TABLE t ADD PRIMARY KEY (id)")
    m.run("start")
    query(m.on_source(), "CREATE TABLE p1 PARTITION OF p (v GENERATED ALWAYS AS (id * 3)) DEFAULT")
    expect_text(m.run("start", code=1), "TABLE ATTACH public.p1", "detach the partition")
    query(m.on_source(), "ALTER TABLE p DETACH PARTITION p1")
    m.run("start")
    query(m.on_source(), "UPDATE t SET k = 0")
    await_that(lambda: query(m.in_cluster(), "SELECT 1 FROM sherd_subscriptions WHERE state = 'stopped'"), "the stream stops")
    expect_text(m.run("status", code=1), "could not update", 'Generated column "v"')
    expect_text(m.run("start", code=1), "could not copy", 'Generated column "v"')
    expect_text(m.run("abort"), "outdated copy")


CASES = [constraints_of_18, virtual_columns, children_are_stricter, identity_is_lost, identities_of_18,
         way_back_and_constraints, remedies_for_generated_columns, order_of_inherited_columns, foreign_keys_of_one_name,
         partitions_with_valid_keys]
