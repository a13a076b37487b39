#!/usr/bin/python3
"""Types that users make, beside PostgreSQL 15: the same statements go to both; rows, command tags and SQLSTATEs are
compared. Needs root: PostgreSQL runs as user postgres.

    test_types_beside_pg.py [case ...]"""
import sys

import schema.test_schema_beside_pg as schema
from cluster import Cluster
from transactions.test_statements_beside_pg import Postgres

TYPES = ("SELECT typname, typtype, typcategory, typlen, typbyval, typalign, typstorage, typnotnull, typinput::text, typoutput::text "
         "FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace WHERE nspname = 'public' AND typtype <> 'c' AND typname <> '_t' ORDER BY 1")
LABELS = "SELECT typname, enumlabel FROM pg_enum JOIN pg_type t ON t.oid = enumtypid ORDER BY 1, enumsortorder"
MOOD = "CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy')"
POSINT = "CREATE DOMAIN posint AS int CHECK (value > 0)"
EMAIL = "CREATE DOMAIN email AS varchar(20) NOT NULL DEFAULT 'x@y' CONSTRAINT has_at CHECK (value LIKE '%@%') CHECK (length(value) > 2)"
ADDR = "CREATE TYPE addr AS (street text, zip int, at numeric(5,2)[])"
T = "CREATE TABLE t (id int PRIMARY KEY, m mood DEFAULT 'ok', ms mood[] DEFAULT '{sad,happy}')"
ROWS = "INSERT INTO t VALUES (1, 'happy', '{ok}'), (2, 'sad', NULL), (3, DEFAULT, DEFAULT), (4, NULL, ARRAY['sad', 'ok']::mood[])"

CASES = {
    "making enums": [
        MOOD, MOOD, "CREATE TYPE e0 AS ENUM ()", "CREATE TYPE dup AS ENUM ('a', 'a')", "CREATE TYPE nosuch.m AS ENUM ('a')", f"CREATE TYPE l AS ENUM ('{'a' * 64}')", TYPES, LABELS,
        "CREATE TABLE mood (a int)", "CREATE TABLE x (a int)", "CREATE TYPE x AS ENUM ('a')", "COMMENT ON TYPE mood IS 'how'", "SELECT obj_description('mood'::regtype, 'pg_type')",
        "SELECT 'mood'::regtype, '_mood'::regtype, 'mood[]'::regtype, 'public.mood'::regtype, to_regtype('nope'), pg_typeof('ok'::mood)", "SELECT 'nope'::regtype"],
    "values of enums": [
        MOOD, "SELECT 'sad'::mood, 'happy'::mood > 'ok'::mood", "SELECT 'bad'::mood", "SELECT 1::mood", "SELECT 'ok'::mood::int", "SELECT 'ok'::mood + 1", "SELECT 'ok'::mood = 'ok'::text",
        "SELECT 'ok'::mood::text || 'x', 'ok'::mood || 'x'", "SELECT upper('ok'::mood)", "SELECT enum_range(NULL::mood), enum_first(NULL::mood), enum_last('ok'::mood), enum_range('ok', NULL::mood)",
        "SELECT enum_range(NULL)", "SELECT least('happy'::mood, 'ok'), greatest('sad', 'ok'::mood), 'ok'::mood BETWEEN 'sad' AND 'ok'", "SELECT unnest(enum_range(NULL::mood)) ORDER BY 1 DESC",
        "SELECT 'ok'::mood UNION SELECT 1", "SELECT CASE WHEN true THEN 'ok'::mood ELSE 1 END", "SELECT NULL::mood, '{ok,sad,NULL}'::mood[]", "SELECT '{ok,bad}'::mood[]"],
    "columns of enums": [
        MOOD, T, ROWS, "INSERT INTO t VALUES (5, 'nope')", "SELECT * FROM t ORDER BY m, id", "SELECT * FROM t ORDER BY m DESC NULLS LAST, id", "SELECT m, count(*) FROM t GROUP BY m ORDER BY 1",
        "SELECT min(m), max(m), array_agg(m ORDER BY m) FROM t", "SELECT id FROM t WHERE m IN ('happy', 'sad') ORDER BY id", "SELECT id FROM t WHERE m >= 'ok' ORDER BY id", "SELECT id FROM t WHERE 'ok' = ANY (ms) ORDER BY id",
        "SELECT id FROM t WHERE m::text LIKE '%a%' ORDER BY id", "CREATE INDEX ON t (m)", "SELECT id FROM t WHERE m > 'sad' ORDER BY m", "CREATE UNIQUE INDEX ON t (m, id)", "UPDATE t SET m = 'sad' WHERE m = 'ok' RETURNING *",
        "UPDATE t SET ms = ms || 'ok'::mood, m = 'ok' WHERE id = 1 RETURNING *", schema.COLUMNS, schema.INDEXES, "ALTER TABLE t ALTER m TYPE text", "ALTER TABLE t ALTER m TYPE mood", "ALTER TABLE t ALTER m DROP DEFAULT",
        "ALTER TABLE t ALTER m TYPE mood USING m::mood", "ALTER TABLE t ADD n mood NOT NULL DEFAULT 'sad'", "SELECT * FROM t ORDER BY id", "CREATE TABLE p (m mood PRIMARY KEY)", "INSERT INTO p VALUES ('sad'), ('ok')",
        "ALTER TABLE t ADD FOREIGN KEY (m) REFERENCES p", "INSERT INTO t VALUES (9, 'happy')", "DELETE FROM p WHERE m = 'ok'",
        "SELECT data_type, udt_name, column_default FROM information_schema.columns WHERE table_name = 't' ORDER BY ordinal_position"],
    "changing enums": [
        MOOD, T, ROWS, "ALTER TYPE mood ADD VALUE 'ecstatic'", "ALTER TYPE mood ADD VALUE 'ecstatic'", "ALTER TYPE mood ADD VALUE IF NOT EXISTS 'ecstatic'", "ALTER TYPE mood ADD VALUE 'meh' BEFORE 'ok'",
        "ALTER TYPE mood ADD VALUE 'fine' AFTER 'ok'", "ALTER TYPE mood ADD VALUE 'q' AFTER 'zz'", "ALTER TYPE mood ADD VALUE 'worst' BEFORE 'sad'", LABELS, "INSERT INTO t VALUES (5, 'meh', '{fine,worst}')",
        "SELECT * FROM t ORDER BY m, id", "ALTER TYPE mood RENAME VALUE 'meh' TO 'so-so'", "ALTER TYPE mood RENAME VALUE 'meh' TO 'x'", "ALTER TYPE mood RENAME VALUE 'so-so' TO 'ok'", "SELECT * FROM t ORDER BY m, id",
        "ALTER TYPE mood RENAME TO feeling", "SELECT 'ok'::mood", "INSERT INTO t (id) VALUES (6)", "CREATE SCHEMA s2", "ALTER TYPE feeling SET SCHEMA s2", "INSERT INTO t (id) VALUES (7)", schema.COLUMNS, "SELECT 'ok'::feeling",
        "SELECT 'ok'::s2.feeling", "DROP SCHEMA s2", "DROP SCHEMA s2 CASCADE", schema.COLUMNS],
    "renamed labels in texts": [
        MOOD, "CREATE TABLE t (m mood DEFAULT 'ok', ms mood[] DEFAULT '{ok,sad}', b bool GENERATED ALWAYS AS (m = 'ok') STORED, CHECK (m <> 'happy' OR 'ok' = ANY (ms)))",
        "CREATE VIEW v AS SELECT m, 'ok'::mood AS k, 'ok' AS text FROM t WHERE m IN ('ok', 'sad')", "INSERT INTO t DEFAULT VALUES", "ALTER TYPE mood RENAME VALUE 'ok' TO 'it''s fine'", "INSERT INTO t DEFAULT VALUES",
        "INSERT INTO t (m, ms) VALUES ('happy', '{}')", "SELECT * FROM t", "SELECT * FROM v", "SELECT 'ok'::mood", "ALTER TYPE mood ADD VALUE 'ok'", "SELECT * FROM v", "INSERT INTO t DEFAULT VALUES", "SELECT * FROM t"],
    "dropping enums": [
        MOOD, T, ROWS, "CREATE VIEW v AS SELECT id FROM t WHERE m = 'ok'::mood", "DROP TYPE mood", "DROP TYPE nosuch", "DROP TYPE IF EXISTS nosuch", "DROP TYPE int4", "DROP TYPE mood CASCADE", "SELECT * FROM t ORDER BY id",
        "SELECT * FROM v", "SELECT 'ok'::mood", MOOD, "DROP TYPE mood", TYPES],
    "making domains": [
        POSINT, POSINT, "CREATE DOMAIN bad AS nosuch", "CREATE DOMAIN bad AS int CHECK (nosuch > 0)", "CREATE DOMAIN bad AS int CHECK (value)", "CREATE DOMAIN bad AS int DEFAULT 'x'", "CREATE DOMAIN bad AS int PRIMARY KEY",
        "CREATE DOMAIN bad AS int UNIQUE", "CREATE DOMAIN bad AS int NULL NOT NULL", "CREATE DOMAIN bad AS int DEFAULT 1 DEFAULT 2", EMAIL, "CREATE DOMAIN evenpos posint CHECK (value % 2 = 0)",
        "SELECT typname, typtype, typcategory, typnotnull, typbasetype::regtype, typtypmod, typlen, typinput::text, typoutput::text FROM pg_type WHERE typname IN ('email', 'posint', 'evenpos', '_email') ORDER BY 1",
        "SELECT conname, contype, contypid::regtype FROM pg_constraint WHERE contypid > 16383 ORDER BY 1", "SELECT format_type('email'::regtype, NULL), 'email[]'::regtype",
        "COMMENT ON DOMAIN email IS 'mail'", "COMMENT ON CONSTRAINT has_at ON DOMAIN email IS 'at'", "DROP DOMAIN posint", "DROP TYPE email", "DROP DOMAIN posint CASCADE", "SELECT 1::evenpos", "DROP DOMAIN nosuch",
        "DROP DOMAIN IF EXISTS nosuch"],
    "values of domains": [
        POSINT, EMAIL, "CREATE DOMAIN evenpos posint CHECK (value % 2 = 0)", "SELECT 5::posint, 4::evenpos", "SELECT 0::posint", "SELECT '-3'::posint", "SELECT 'x'::posint", "SELECT NULL::posint", "SELECT NULL::email", "SELECT 'abc'::email",
        "SELECT 'a@bcdefghijklmnopqrstuvwxyz'::email", "SELECT 3::evenpos", "SELECT (-2)::evenpos", "SELECT '{1,2}'::posint[]", "SELECT '{1,0}'::posint[]", "SELECT ARRAY[1, 0]::posint[]", "SELECT x::posint FROM (VALUES (1), (-1)) v (x) ORDER BY 1",
        "SELECT CASE WHEN false THEN 0::posint ELSE 1 END", "SELECT 1::posint = 1, 5::posint IN (1, 5), 2::posint + 1"],
    "columns of domains": [
        POSINT, EMAIL, "CREATE TABLE t (id serial PRIMARY KEY, p posint, e email, ps posint[])", "INSERT INTO t (p) VALUES (1)", "INSERT INTO t (p) VALUES (0)", "INSERT INTO t (p, e) VALUES (1, NULL)", "INSERT INTO t (p, e) VALUES (1, 'q')",
        "INSERT INTO t (ps) VALUES ('{1,-1}')", "INSERT INTO t (p, e) SELECT g, 'a@' || g FROM generate_series(1, 3) g", "UPDATE t SET p = p - 1", "UPDATE t SET p = p + 1 RETURNING p, e", "SELECT p, e, upper(e) FROM t WHERE p = 2 ORDER BY id",
        schema.COLUMNS, "CREATE INDEX ON t (p)", "SELECT e FROM t WHERE p = 4", "ALTER TABLE t ADD r email", "ALTER TABLE t ADD s posint DEFAULT -1", "SELECT p, r FROM t ORDER BY id", "CREATE VIEW v AS SELECT p, e, p + 1 AS q FROM t",
        "SELECT attname, atttypid::regtype FROM pg_attribute WHERE attrelid = 'v'::regclass AND attnum > 0 ORDER BY attnum", "SELECT column_name, domain_name, data_type FROM information_schema.columns WHERE table_name = 't' ORDER BY 1",
        "DROP DOMAIN posint", "DROP DOMAIN posint CASCADE", schema.COLUMNS],
    "changing domains": [
        POSINT, "CREATE TABLE t (id serial, p posint)", "INSERT INTO t (p) VALUES (1), (9), (NULL)", "ALTER DOMAIN posint ADD CONSTRAINT small CHECK (value < 5)", "ALTER DOMAIN posint ADD CONSTRAINT small CHECK (value < 100)",
        "ALTER DOMAIN posint ADD CONSTRAINT small CHECK (value < 100)", "INSERT INTO t (p) VALUES (200)", "SELECT 200::posint", "ALTER DOMAIN posint DROP CONSTRAINT small", "ALTER DOMAIN posint DROP CONSTRAINT small",
        "ALTER DOMAIN posint DROP CONSTRAINT IF EXISTS small", "INSERT INTO t (p) VALUES (200)", "ALTER DOMAIN posint SET DEFAULT 42", "INSERT INTO t DEFAULT VALUES", "ALTER DOMAIN posint DROP DEFAULT", "INSERT INTO t DEFAULT VALUES",
        "SELECT p FROM t ORDER BY id", "ALTER DOMAIN posint SET NOT NULL", "DELETE FROM t WHERE p IS NULL", "ALTER DOMAIN posint SET NOT NULL", "INSERT INTO t (p) VALUES (NULL)", "ALTER DOMAIN posint DROP NOT NULL",
        "ALTER DOMAIN posint ADD CONSTRAINT nv CHECK (value <> 9) NOT VALID", "ALTER DOMAIN posint VALIDATE CONSTRAINT nv", "ALTER DOMAIN posint RENAME CONSTRAINT nv TO nv2", "SELECT 9::posint", "ALTER DOMAIN posint RENAME TO pint",
        "CREATE SCHEMA s3", "ALTER DOMAIN pint SET SCHEMA s3", schema.COLUMNS, "DROP SCHEMA s3 CASCADE", schema.COLUMNS],
    "values that are older than a constraint of their domain": [
        "CREATE DOMAIN amount AS int", "CREATE TABLE t (id int PRIMARY KEY, a amount, n int)", "INSERT INTO t VALUES (1, -1, 0)",
        "ALTER DOMAIN amount ADD CHECK (value > 0) NOT VALID", "UPDATE t SET n = 1", "UPDATE t SET id = 2", "UPDATE t SET a = a - 1",
        "INSERT INTO t VALUES (3, -1, 0)", "UPDATE t SET a = 1", "TABLE t"],
    "making composite types": [
        ADDR, ADDR, "CREATE TYPE bad AS (a int, a text)", "CREATE TYPE bad AS (a nosuch)", "CREATE TYPE bad AS (a unknown)", "CREATE TABLE addr (a int)",
        "SELECT typname, typtype, typcategory, typlen, typalign, typstorage, typinput::text, typoutput::text FROM pg_type WHERE typname IN ('addr', '_addr') ORDER BY 1",
        "SELECT relname, relkind, relnatts, reltype::regtype FROM pg_class WHERE relname = 'addr'",
        "SELECT attname, attnum, format_type(atttypid, atttypmod) FROM pg_attribute a JOIN pg_type t ON attrelid = typrelid WHERE typname = 'addr' AND NOT attisdropped ORDER BY attnum",
        "COMMENT ON TYPE addr IS 'where'", "SELECT 'addr'::regtype, 'addr[]'::regtype, pg_typeof(ROW('a', 1, NULL)::addr)", "DROP TYPE addr", "SELECT 'addr'::regtype"],
    "values of composite types": [
        ADDR, "SELECT ROW('Main St', 12, '{1.239,2}')::addr, '(\"a \"\"b\"\"\",,)'::addr, '(,\"3\",{})'::addr", "SELECT '(a)'::addr", "SELECT '(a,1,{},2)'::addr", "SELECT 'a'::addr", "SELECT '(a,x,)'::addr", "SELECT '(a,1,) x'::addr",
        "SELECT ROW(1, 2)::addr", "SELECT ROW(1, 2, NULL, 3)::addr", "SELECT ROW('a', true, NULL)::addr", "SELECT 1::addr", "SELECT (ROW('a', 1, NULL)::addr).zip, (ROW('a', 1, '{5,6}')::addr).at[2]", "SELECT (ROW('a', 1, NULL)::addr).nosuch",
        "SELECT (ROW('a', 1, NULL)::addr).*", "SELECT ROW('a', 1, NULL)::addr = '(a,1,)'::addr, ROW('a', 1, NULL)::addr < ROW('a', 2, NULL)::addr, ROW('a', 1, NULL)::addr > ROW('a', NULL, NULL)::addr",
        "SELECT ROW(NULL, NULL, NULL)::addr IS NULL, ROW('a', NULL, NULL)::addr IS NULL, ROW('a', NULL, NULL)::addr IS NOT NULL, NULL::addr IS NULL", "SELECT ROW('a b', 1, NULL)::addr::text || 'x'",
        "SELECT ARRAY[ROW('a', 1, NULL)::addr, '(\"b,c\",2,)']", "SELECT '{\"(a,1,)\",\"(b,2,)\"}'::addr[]", "SELECT ('{\"(a,1,)\",\"(b,2,)\"}'::addr[])[2]"],
    "columns of composite types": [
        ADDR, MOOD, "CREATE TYPE deep AS (a addr, m mood)", "CREATE TABLE t (id int PRIMARY KEY, a addr, d deep, l addr[])",
        "INSERT INTO t VALUES (1, ROW('x', 5, NULL), ROW(ROW('y', 6, '{1}'), 'ok'), ARRAY[ROW('z', 1, NULL)]::addr[]), (2, '(b,1,{2})', '(\"(c,2,)\",sad)', '{}'), (3, NULL, NULL, NULL)", "SELECT * FROM t ORDER BY a, id",
        "SELECT id, (a).street, ((d).a).zip, (d).m, (l[1]).street FROM t ORDER BY id", "SELECT id, (a).* FROM t ORDER BY (a).zip, id", "SELECT id FROM t WHERE (a).zip = 5", "SELECT id FROM t WHERE a = ROW('x', 5, NULL)::addr",
        "SELECT id FROM t WHERE a IS NULL", "SELECT a, count(*) FROM t GROUP BY a ORDER BY 1", "SELECT DISTINCT (d).m FROM t ORDER BY 1", "UPDATE t SET a.zip = 7, d.a.street = 'new' WHERE id = 1 RETURNING a, d", "UPDATE t SET a.nosuch = 7",
        "UPDATE t SET a.zip = 'x'", "UPDATE t SET a.zip = true", "UPDATE t SET id.x = 1", "INSERT INTO t (id, a.zip, a.street) VALUES (4, 9, 'q')", "SELECT a FROM t WHERE id = 4", "INSERT INTO t VALUES (5, ROW(1))", "INSERT INTO t VALUES (5, 1)",
        "CREATE UNIQUE INDEX ON t (a)", "INSERT INTO t VALUES (6, ROW('q', 9, NULL))", "SELECT id FROM t WHERE a > ROW('b', 5, NULL)::addr ORDER BY a", "SELECT a FROM t WHERE a IS NOT NULL OR id = 1 ORDER BY a DESC", schema.COLUMNS, "DROP TYPE mood", "DROP TYPE addr",
        "UPDATE t SET d.m = NULL WHERE (d).m IS NOT NULL", "DROP TYPE mood CASCADE", "SELECT d FROM t ORDER BY id", "DROP TYPE deep CASCADE", schema.COLUMNS],
    "changing composite types": [
        ADDR, "CREATE TABLE t (id int, a addr)", "INSERT INTO t VALUES (1, '(x,1,)')", "ALTER TYPE addr ADD ATTRIBUTE c text", "SELECT * FROM t", "INSERT INTO t VALUES (2, '(y,2,,z)')", "ALTER TYPE addr ADD ATTRIBUTE c int",
        "ALTER TYPE addr DROP ATTRIBUTE zip", "SELECT a, (a).* FROM t ORDER BY id", "INSERT INTO t VALUES (3, ROW('w', NULL, 'v'))", "ALTER TYPE addr DROP ATTRIBUTE zip", "ALTER TYPE addr DROP ATTRIBUTE IF EXISTS zip",
        "ALTER TYPE addr RENAME ATTRIBUTE c TO d", "ALTER TYPE addr RENAME ATTRIBUTE c TO e", "ALTER TYPE addr ADD ATTRIBUTE me addr", "SELECT (a).d, a FROM t ORDER BY id", "ALTER TYPE addr RENAME TO address", "SELECT '(a,,b)'::address",
        "BEGIN", "ALTER TYPE address ADD ATTRIBUTE x int", "SELECT a FROM t ORDER BY id", "ROLLBACK", "SELECT a FROM t ORDER BY id"],
    "enums in transactions": [
        "BEGIN", MOOD, T, "INSERT INTO t VALUES (1, 'happy')", "SELECT * FROM t", "ROLLBACK", "SELECT 'ok'::mood", MOOD, T, "BEGIN", "ALTER TYPE mood ADD VALUE 'new'", "SAVEPOINT a", "ALTER TYPE mood RENAME TO x",
        "ROLLBACK TO a", "SELECT 'ok'::mood", "ROLLBACK", "SELECT enum_range(NULL::mood)", "PREPARE p (mood) AS SELECT $1, $1 = 'ok'", "EXECUTE p ('sad')", "EXECUTE p ('zz')"],
}
DIFFERENT = {}

if __name__ == "__main__":
    schema.CASES, schema.DIFFERENT, schema.BETWEEN = CASES, DIFFERENT, []
    with Cluster(1) as c, Postgres() as pg:
        sys.exit(schema.compare(c.port, pg.port, sys.argv[1:]))
