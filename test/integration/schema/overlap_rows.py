"""The objects and the migrations of test_migrations_overlap.py, and the queries that describe a database.

Each migration works on the objects as they are made here. The names n, n2 and ix are free. NAME_r is a role, and NAME_p a publication.
"""

OBJECTS = {
    "ann_r": "CREATE ROLE ann_r",
    "bob_r": "CREATE ROLE bob_r",
    "sc": "CREATE SCHEMA sc",
    "en": "CREATE TYPE en AS ENUM ('a', 'b')",
    "dm": "CREATE DOMAIN dm AS int",
    "dd": "CREATE DOMAIN dd AS dm CONSTRAINT small CHECK (VALUE < 100)",
    "de": "CREATE DOMAIN de AS en",
    "co": "CREATE TYPE co AS (x int, y int)",
    "ce": "CREATE TYPE ce AS (e en, d dm)",
    "ra": "CREATE TYPE ra AS RANGE (subtype = float8, multirange_type_name = mra)",
    "cl": "CREATE COLLATION cl (locale = 'C')",
    "sq": "CREATE SEQUENCE sq",
    "im": "CREATE FUNCTION im(int) RETURNS int IMMUTABLE RETURN $1 + 1",
    "io": "CREATE FUNCTION io(int) RETURNS int IMMUTABLE RETURN im($1) * 2",
    "ip": "CREATE FUNCTION ip(int2) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT im($1)'",
    "tg": "CREATE FUNCTION tg() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END'",
    "t": "CREATE TABLE t (id int PRIMARY KEY, a int, b int); INSERT INTO t VALUES (1, 1, 1), (2, 2, 2)",
    "u": "CREATE TABLE u (id int PRIMARY KEY, a int NOT NULL, b int); INSERT INTO u VALUES (11, -1, NULL), (12, -2, NULL)",
    "kid": "CREATE TABLE kid (id int REFERENCES t, a int); INSERT INTO kid VALUES (1, 1)",
    "te": "CREATE TABLE te (id int PRIMARY KEY, e en, d dm); INSERT INTO te VALUES (1, 'a', 1)",
    "tc": "CREATE TABLE tc OF co",
    "p": "CREATE TABLE p (id int PRIMARY KEY, a int, b int) PARTITION BY RANGE (id);"
         "CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10); INSERT INTO p VALUES (1, 1, 1)",
    "par": "CREATE TABLE par (id int, a int, b int)",
    "heir": "CREATE TABLE heir () INHERITS (par); INSERT INTO heir VALUES (1, 1, 1)",
    "z": "CREATE TABLE sc.z (id int, s text)",
    "v": "CREATE VIEW v AS SELECT id, a FROM t",
    "vv": "CREATE VIEW vv AS SELECT id, im(a) AS a FROM v",
    "mv": "CREATE MATERIALIZED VIEW mv AS SELECT id, a FROM u",
    "ia": "CREATE INDEX ia ON u (a)",
    "pol": "CREATE POLICY pol ON t TO ann_r USING (a > 0)",
    "trg": "CREATE TRIGGER trg BEFORE INSERT ON u FOR EACH ROW EXECUTE FUNCTION tg()",
    "pub_p": "CREATE PUBLICATION pub_p FOR TABLE t",
}
FREE_NAMES = ("n", "n2", "ix", "p1", "p2", "mra", "s2", "new_r", "n2_r", "new_p")

MIGRATIONS = """
ALTER TYPE en RENAME VALUE 'a' TO 'c'
ALTER TYPE en RENAME VALUE 'a' TO 'c'; ALTER TYPE en RENAME VALUE 'b' TO 'a'
ALTER TYPE en ADD VALUE 'c' BEFORE 'b'
ALTER TYPE en ADD VALUE IF NOT EXISTS 'a'
ALTER TYPE en RENAME TO n
ALTER TYPE en SET SCHEMA sc
ALTER TYPE en OWNER TO ann_r
DROP TYPE en CASCADE
DROP TYPE en
CREATE TYPE n AS ENUM ('x')
CREATE TYPE n AS (c co, e en)
CREATE TYPE n AS RANGE (subtype = int, multirange_type_name = n2)
ALTER TYPE ra RENAME TO n2
DROP TYPE ra CASCADE
CREATE DOMAIN n AS en DEFAULT 'a' CHECK (VALUE <> 'b')
CREATE DOMAIN n AS dm; CREATE TABLE n2 AS SELECT (-1)::n AS x
CREATE DOMAIN n AS int CHECK (im(VALUE) < 50); CREATE TABLE n2 (x n); INSERT INTO n2 VALUES (1)
ALTER DOMAIN dm ADD CONSTRAINT positive CHECK (VALUE > 0)
ALTER DOMAIN dm SET NOT NULL
ALTER DOMAIN dm SET DEFAULT 4
ALTER DOMAIN dm RENAME TO n
ALTER DOMAIN dd DROP CONSTRAINT IF EXISTS small
ALTER DOMAIN de SET DEFAULT 'a'
ALTER DOMAIN de ADD CONSTRAINT first CHECK (VALUE = 'a')
DROP DOMAIN dm CASCADE
CREATE TABLE n (id int PRIMARY KEY, d dm); INSERT INTO n VALUES (1, -1), (2, NULL)
CREATE TABLE n (id int, d dd); INSERT INTO n VALUES (1, -1)
CREATE TABLE n (c ce); INSERT INTO n VALUES ('(a,-1)')
CREATE TABLE n (e de DEFAULT 'b'); INSERT INTO n DEFAULT VALUES
CREATE TABLE n (r ra DEFAULT '[1,2)'); INSERT INTO n DEFAULT VALUES
CREATE TABLE n (e en CHECK (e = 'a')); INSERT INTO n VALUES ('a')
CREATE TABLE n (e en) PARTITION BY LIST (e); CREATE TABLE n2 PARTITION OF n FOR VALUES IN ('a'); INSERT INTO n VALUES ('a')
CREATE VIEW n AS SELECT 'a'::en AS e, '{b}'::en[] AS f
CREATE VIEW n AS SELECT id FROM te WHERE e = 'a'
CREATE VIEW n AS SELECT '(a,1)'::ce AS c
CREATE INDEX ix ON te (id) WHERE e = 'a'
CREATE POLICY ix ON te USING (e = 'a')
CREATE FUNCTION n(e en DEFAULT 'a') RETURNS bool RETURN e = 'b'
CREATE MATERIALIZED VIEW n AS SELECT a::dm FROM u
ALTER TABLE u ADD e en DEFAULT 'a'
ALTER TABLE u ADD d dm
ALTER TABLE u ALTER a TYPE dm
ALTER TABLE te ALTER e SET DEFAULT 'a'
ALTER TABLE te ALTER e TYPE text
INSERT INTO te VALUES (2, 'b', -5)
ALTER TYPE co ADD ATTRIBUTE w int CASCADE
ALTER TYPE co ADD ATTRIBUTE w u CASCADE
ALTER TYPE co ADD ATTRIBUTE w ce CASCADE
ALTER TYPE ce ADD ATTRIBUTE w co
ALTER TYPE co DROP ATTRIBUTE x CASCADE
ALTER TYPE co ALTER ATTRIBUTE y TYPE text CASCADE
ALTER TYPE co RENAME ATTRIBUTE y TO w CASCADE
DROP TYPE co CASCADE
CREATE TABLE n OF co; INSERT INTO n (y) VALUES (2)
CREATE TABLE n (c co); INSERT INTO n VALUES ('(1,2)')
CREATE VIEW n AS SELECT ('(1,2)'::co).y + 1 AS k
CREATE FUNCTION n(c co) RETURNS int RETURN c.y
ALTER TABLE u ADD c co DEFAULT '(1,2)'
CREATE TABLE n (r u); INSERT INTO n VALUES ('(1,2,3)')
CREATE FUNCTION n(r u) RETURNS int RETURN r.b
CREATE TABLE n (s text COLLATE cl)
ALTER TABLE sc.z ALTER s TYPE text COLLATE cl
ALTER COLLATION cl RENAME TO n2
DROP COLLATION cl CASCADE
CREATE OR REPLACE FUNCTION im(int) RETURNS int IMMUTABLE RETURN $1 + 100
CREATE OR REPLACE FUNCTION im(int) RETURNS int IMMUTABLE RETURN (SELECT max(b) FROM u)
CREATE OR REPLACE FUNCTION n(int) RETURNS int RETURN 1
CREATE FUNCTION n(int) RETURNS int RETURN io($1)
CREATE FUNCTION im(int2) RETURNS int IMMUTABLE RETURN -1
CREATE FUNCTION n() RETURNS int RETURN (SELECT max(b) FROM u)
CREATE AGGREGATE n(int) (sfunc = int4pl, stype = int, finalfunc = im)
ALTER FUNCTION im(int) RENAME TO n
ALTER FUNCTION im(int) SET SCHEMA sc
ALTER FUNCTION im(int) STRICT
ALTER FUNCTION im(int) OWNER TO bob_r
ALTER FUNCTION tg RENAME TO n2
DROP FUNCTION im(int) CASCADE
DROP FUNCTION tg CASCADE
DROP FUNCTION IF EXISTS n(int); CREATE TABLE n2 ()
CREATE INDEX ix ON t (im(a))
CREATE INDEX ix ON u (io(a))
CREATE INDEX ix ON t (ip(a::int2))
CREATE VIEW n AS SELECT im(1::int2) AS k
ALTER TABLE t ADD CHECK (im(a) < 50), ALTER b SET DEFAULT im(1)
ALTER TABLE t ADD g int GENERATED ALWAYS AS (im(a)) STORED
ALTER SEQUENCE sq OWNED BY u.a
ALTER SEQUENCE sq OWNED BY t.b
ALTER SEQUENCE sq RENAME TO n
ALTER SEQUENCE sq SET SCHEMA sc
ALTER SEQUENCE sq OWNER TO ann_r
ALTER SEQUENCE sq AS int2 INCREMENT 2
DROP SEQUENCE sq CASCADE
CREATE SEQUENCE n OWNED BY u.b
ALTER TABLE t ALTER a SET DEFAULT nextval('sq')
ALTER TABLE u ALTER a ADD GENERATED BY DEFAULT AS IDENTITY
CREATE TABLE sc.n (id serial PRIMARY KEY)
CREATE TABLE sc.u_pkey (x int)
CREATE TYPE sc.u AS ENUM ()
CREATE FUNCTION sc.im(int) RETURNS int RETURN 7
CREATE VIEW n AS TABLE sc.z
ALTER SCHEMA sc RENAME TO s2
ALTER SCHEMA sc OWNER TO ann_r
CREATE SCHEMA IF NOT EXISTS s2; CREATE TABLE s2.n ()
DROP SCHEMA sc CASCADE
DROP SCHEMA sc
ALTER TABLE u SET SCHEMA sc
ALTER TABLE u RENAME TO n
ALTER TABLE u RENAME TO n2; CREATE TABLE u (id int, a int, b int)
ALTER TABLE u RENAME a TO w; ALTER TABLE u ADD a int
ALTER TABLE u OWNER TO ann_r
ALTER TABLE u DROP a CASCADE
ALTER TABLE u DROP IF EXISTS b CASCADE
ALTER TABLE u ADD IF NOT EXISTS b text
ALTER TABLE u ALTER b TYPE text
ALTER TABLE u ALTER a DROP NOT NULL
ALTER TABLE u ALTER a SET NOT NULL
ALTER TABLE u DROP CONSTRAINT u_pkey CASCADE
ALTER TABLE u ADD CONSTRAINT ix UNIQUE (a)
ALTER TABLE u SET UNLOGGED
DROP TABLE u CASCADE
DROP TABLE u
DROP TABLE IF EXISTS n; CREATE TABLE n2 ()
DROP TABLE IF EXISTS n2; CREATE TABLE n ()
CREATE TABLE IF NOT EXISTS u (); CREATE TABLE n ()
CREATE TABLE n (k int REFERENCES u); INSERT INTO n VALUES (11)
CREATE TABLE n (LIKE u INCLUDING ALL)
CREATE TABLE n AS TABLE u
CREATE VIEW n AS SELECT id, a FROM u GROUP BY id
CREATE VIEW n AS SELECT 'u'::regclass AS r
CREATE INDEX IF NOT EXISTS ia ON u (b)
CREATE UNIQUE INDEX IF NOT EXISTS ix ON u (a)
CREATE INDEX ON u (b)
ALTER INDEX ia RENAME TO ix
DROP INDEX IF EXISTS ia
CREATE STATISTICS ix ON a, b FROM u
CREATE STATISTICS ix ON a, b FROM t
TRUNCATE u
UPDATE u SET a = 1
INSERT INTO u (id, a) VALUES (13, 3)
DELETE FROM u WHERE id = 11
ALTER TABLE t RENAME a TO w
ALTER TABLE t RENAME TO n2
ALTER TABLE t ADD c int DEFAULT 1
ALTER TABLE t ALTER b TYPE bigint
ALTER TABLE t DROP b CASCADE
ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES p NOT VALID
ALTER TABLE t ENABLE ROW LEVEL SECURITY
DROP TABLE t CASCADE
DROP TABLE kid
INSERT INTO kid VALUES (2, 2)
DELETE FROM t WHERE id = 2
CREATE OR REPLACE VIEW v AS SELECT id, b AS a, a AS c FROM t
CREATE OR REPLACE VIEW v AS SELECT id, im(a) AS a FROM u
ALTER VIEW v RENAME a TO w
ALTER VIEW v SET SCHEMA sc
DROP VIEW v CASCADE
CREATE VIEW n AS TABLE v
CREATE VIEW n AS SELECT b + 1 AS k FROM t
CREATE MATERIALIZED VIEW n AS TABLE vv
REFRESH MATERIALIZED VIEW mv
CREATE INDEX ix ON mv (a)
DROP MATERIALIZED VIEW mv
ALTER TABLE p ATTACH PARTITION u FOR VALUES FROM (10) TO (20)
CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (15) TO (30); INSERT INTO p2 (id) VALUES (21)
CREATE TABLE n PARTITION OF p DEFAULT; INSERT INTO p (id) VALUES (13)
ALTER TABLE p DETACH PARTITION p1
ALTER TABLE p ADD c int DEFAULT 3
ALTER TABLE p ADD CHECK (a > 0)
ALTER TABLE p ALTER b SET NOT NULL
ALTER TABLE p ALTER b TYPE text
ALTER TABLE p RENAME a TO w
ALTER TABLE p ADD FOREIGN KEY (a) REFERENCES t
CREATE INDEX ix ON p (a)
CREATE TRIGGER ix BEFORE UPDATE ON p FOR EACH ROW EXECUTE FUNCTION tg()
TRUNCATE p
DROP TABLE p CASCADE
ALTER TABLE u INHERIT par
ALTER TABLE u INHERIT t
ALTER TABLE t INHERIT u
ALTER TABLE heir NO INHERIT par
CREATE TABLE n (w int) INHERITS (par); INSERT INTO n (a) VALUES (-1)
ALTER TABLE par ADD w int DEFAULT 2
ALTER TABLE par ADD CHECK (a > 0)
ALTER TABLE par DROP b
DROP TABLE par CASCADE
CREATE TRIGGER ix BEFORE UPDATE OF b ON u FOR EACH ROW WHEN (im(new.a) > 0) EXECUTE FUNCTION tg()
ALTER TRIGGER trg ON u RENAME TO ix
ALTER TABLE u DISABLE TRIGGER trg
DROP TRIGGER IF EXISTS trg ON u
CREATE POLICY ix ON t TO bob_r USING (a IN (SELECT a FROM u))
ALTER POLICY pol ON t TO bob_r USING (im(b) > 0)
DROP POLICY IF EXISTS pol ON t
CREATE PUBLICATION new_p FOR TABLE u (id, a) WHERE (id > 0)
CREATE PUBLICATION new_p FOR TABLES IN SCHEMA sc
ALTER PUBLICATION pub_p ADD TABLE u
ALTER PUBLICATION pub_p SET TABLE p
DROP PUBLICATION pub_p
GRANT SELECT ON u TO ann_r
GRANT UPDATE (a, b) ON u TO bob_r
GRANT USAGE ON TYPE en TO bob_r
GRANT USAGE ON SEQUENCE sq TO bob_r
GRANT USAGE ON SCHEMA sc TO bob_r
REVOKE EXECUTE ON FUNCTION im(int) FROM PUBLIC
GRANT SELECT ON ALL TABLES IN SCHEMA sc TO bob_r; ALTER DEFAULT PRIVILEGES IN SCHEMA sc GRANT SELECT ON TABLES TO bob_r
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA sc TO bob_r; ALTER DEFAULT PRIVILEGES IN SCHEMA sc GRANT EXECUTE ON FUNCTIONS TO bob_r
GRANT ann_r TO bob_r
GRANT bob_r TO ann_r
ALTER ROLE ann_r RENAME TO new_r
CREATE ROLE new_r IN ROLE ann_r; GRANT INSERT ON u TO new_r
REASSIGN OWNED BY ann_r TO bob_r
DROP OWNED BY bob_r CASCADE; DROP ROLE bob_r
DROP OWNED BY ann_r CASCADE
DROP ROLE ann_r
CREATE CAST (co AS text) WITH INOUT AS IMPLICIT
CREATE OPERATOR ### (rightarg = int, function = im)
CREATE TEMPORARY TABLE scratch (e en DEFAULT 'a') ON COMMIT DROP
DO $$BEGIN CREATE TYPE n AS ENUM (); EXCEPTION WHEN duplicate_object THEN CREATE TABLE n2 (); END$$
COMMENT ON TABLE u IS 'table'
COMMENT ON COLUMN u.a IS 'column'
COMMENT ON INDEX ia IS 'index'
COMMENT ON TYPE en IS 'type'
COMMENT ON FUNCTION im(int) IS 'function'
COMMENT ON SCHEMA sc IS 'schema'
""".strip().splitlines()

# What sessions that are otherwise unrelated may all use.
COMMON = "CREATE TYPE public.mood AS ENUM ('calm'); CREATE TABLE public.parent (id int PRIMARY KEY);" \
         "CREATE FUNCTION public.twice(int) RETURNS int IMMUTABLE RETURN $1 * 2; CREATE ROLE team_r"
USES_OF_COMMON = [
    "CREATE TABLE n2 (m public.mood DEFAULT 'calm', k int CHECK (public.twice(k) > 0))",
    "CREATE TABLE n2 (k int REFERENCES public.parent)",
    "CREATE TABLE n2 (k int); CREATE INDEX ON n2 (public.twice(k))",
    "CREATE VIEW n2 AS TABLE public.parent",
    "CREATE ROLE n2_r IN ROLE team_r",
]
# The first is an application's transaction, and the second a migration of what it uses.
BESIDE_TEMPORARY = ([
    "CREATE TEMPORARY TABLE scratch (m public.mood DEFAULT 'calm') ON COMMIT DROP",
    "CREATE TEMPORARY TABLE scratch (m public.mood, LIKE public.parent INCLUDING ALL) ON COMMIT DROP",
    "CREATE TEMPORARY TABLE scratch ON COMMIT DROP AS SELECT public.twice(id), 'calm'::public.mood FROM public.parent",
], [
    "ALTER TYPE public.mood ADD VALUE 'glad'",
    "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC; ALTER DEFAULT PRIVILEGES REVOKE SELECT ON TABLES FROM PUBLIC",
    "CREATE INDEX ON public.parent (id)",
    "CREATE OR REPLACE FUNCTION public.twice(int) RETURNS int IMMUTABLE RETURN $1 + $1",
])

OWN = "IN (SELECT oid FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema|sherd)')"
RELATIONS = f"SELECT oid::regclass FROM pg_class WHERE relkind IN ('r', 'm', 'v') AND relnamespace {OWN}"
# The rows of these, and those of all relations, are the state of a database. ROLES stands for a pattern of names.
DESCRIPTIONS = [
    f"""SELECT nspname, nspowner::regrole, nspacl, obj_description(oid, 'pg_namespace')
        FROM pg_namespace WHERE oid {OWN} AND nspname <> 'public' """,
    f"""SELECT oid::regclass, relkind, relowner::regrole, relacl, relpersistence, relrowsecurity, reloftype::regtype,
        pg_get_expr(relpartbound, oid), obj_description(oid, 'pg_class'),
        CASE WHEN relkind IN ('v', 'm') THEN pg_get_viewdef(oid) WHEN relkind IN ('i', 'I') THEN pg_get_indexdef(oid) END
        FROM pg_class WHERE relnamespace {OWN}""",
    f"""SELECT c.oid::regclass, attname, attnum, format_type(atttypid, atttypmod), attnotnull, attidentity, attgenerated, attacl,
        attcollation::regcollation, attinhcount, pg_get_expr(adbin, adrelid), col_description(c.oid, attnum)
        FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (c.oid, attnum)
        WHERE relnamespace {OWN} AND relkind IN ('r', 'p', 'v', 'm', 'c') AND attnum > 0 AND NOT attisdropped""",
    f"SELECT conrelid::regclass, contypid::regtype, conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace {OWN}",
    f"""SELECT oid::regtype, typtype, typowner::regrole, typacl, typnotnull, typbasetype::regtype, pg_get_expr(typdefaultbin, 0),
        obj_description(oid, 'pg_type'), ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)
        FROM pg_type t WHERE typnamespace {OWN} AND typtype <> 'b'""",
    f"""SELECT oid::regprocedure, proowner::regrole, proacl, obj_description(oid, 'pg_proc'),
        CASE prokind WHEN 'f' THEN pg_get_functiondef(oid) END
        FROM pg_proc WHERE pronamespace {OWN} AND (prolang <> 12 OR prokind = 'a')""",
    "SELECT inhrelid::regclass, inhparent::regclass FROM pg_inherits",
    """SELECT seqrelid::regclass, seqtypid::regtype, seqincrement, refobjid::regclass, refobjsubid FROM pg_sequence
        LEFT JOIN pg_depend ON objid = seqrelid AND classid = 'pg_class'::regclass AND deptype IN ('a', 'i')""",
    "SELECT pg_get_triggerdef(oid), tgenabled FROM pg_trigger WHERE NOT tgisinternal",
    "SELECT schemaname, tablename, policyname, roles, qual FROM pg_policies",
    "SELECT pubname, schemaname, tablename, attnames, rowfilter FROM pg_publication LEFT JOIN pg_publication_tables USING (pubname)",
    "SELECT pg_get_statisticsobjdef(oid) FROM pg_statistic_ext",
    "SELECT defaclnamespace::regnamespace, defaclobjtype, defaclacl FROM pg_default_acl",
    f"SELECT oid::regcollation FROM pg_collation WHERE collnamespace {OWN}",
    "SELECT rolname, roleid::regrole FROM pg_roles r LEFT JOIN pg_auth_members ON member = r.oid WHERE rolname ~ 'ROLES'",
]
