-- Keys WITHOUT OVERLAPS.
CREATE EXTENSION btree_gist
CREATE VIEW listed AS SELECT conrelid::regclass::text, conname, contype, conenforced, convalidated, conperiod, condeferred, conkey, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype <> 'n' AND conrelid > 0 AND connamespace = 'public'::regnamespace
CREATE TABLE t (id int, valid daterange, note text, PRIMARY KEY (id, valid WITHOUT OVERLAPS))
INSERT INTO t VALUES (1, '[2020-01-01,2021-01-01)'), (1, '[2021-01-01,)'), (2, '(,)')
INSERT INTO t VALUES (1, '[2020-06-01,2020-07-01)')
INSERT INTO t VALUES (3, 'empty')
INSERT INTO t VALUES (3, NULL)
UPDATE t SET valid = 'empty' WHERE id = 2
UPDATE t SET id = 1 WHERE id = 2
INSERT INTO t VALUES (2, '[2020-06-01,2020-07-01)') ON CONFLICT DO NOTHING
INSERT INTO t VALUES (2, '[2020-06-01,2020-07-01)') ON CONFLICT ON CONSTRAINT t_pkey DO NOTHING
INSERT INTO t VALUES (2, '(,)') ON CONFLICT ON CONSTRAINT t_pkey DO UPDATE SET note = 'x'
INSERT INTO t VALUES (2, '(,)') ON CONFLICT (id, valid) DO NOTHING
SELECT * FROM t WHERE id = 1 AND valid @> date '2020-02-02'
ALTER TABLE t ALTER valid DROP NOT NULL
ALTER TABLE t ADD PRIMARY KEY (id)
ALTER TABLE t ALTER id TYPE bigint
REINDEX TABLE t
INSERT INTO t VALUES (3, 'empty')
CREATE TABLE u (a text, b int, r int4multirange, CONSTRAINT later UNIQUE (a, b, r WITHOUT OVERLAPS) INCLUDE (a) DEFERRABLE INITIALLY DEFERRED)
INSERT INTO u VALUES ('a', 1, '{[1,2),[5,6)}'), ('a', 1, '{[3,4)}'), ('a', NULL, '{[3,4)}'), ('a', 1, NULL)
INSERT INTO u VALUES (NULL, 1, '{}')
INSERT INTO u VALUES ('a', 1, '{[5,9)}'); DELETE FROM u WHERE r @> 1
INSERT INTO u VALUES ('a', 1, '{[8,10)}')
CREATE TABLE w (id int, r int4range); INSERT INTO w VALUES (1, '[1,5)'), (1, '[4,6)')
ALTER TABLE w ADD UNIQUE (id, r WITHOUT OVERLAPS)
UPDATE w SET r = 'empty' WHERE r @> 5
ALTER TABLE w ADD UNIQUE (id, r WITHOUT OVERLAPS)
UPDATE w SET r = NULL WHERE isempty(r)
ALTER TABLE w ADD PRIMARY KEY (id, r WITHOUT OVERLAPS)
ALTER TABLE w ADD UNIQUE (id, r WITHOUT OVERLAPS)
CREATE TABLE alike (LIKE t INCLUDING ALL); CREATE TABLE also (LIKE w INCLUDING INDEXES)
TABLE listed
SELECT pg_get_indexdef(indexrelid), indisunique, indisprimary, indisexclusion FROM pg_index WHERE indrelid IN ('t'::regclass, 'u'::regclass, 'also'::regclass)
SELECT constraint_name, constraint_type FROM information_schema.table_constraints WHERE table_name IN ('t', 'u')
CREATE TABLE no (r int4range, PRIMARY KEY (r WITHOUT OVERLAPS))
CREATE TABLE no (a int, r int, PRIMARY KEY (a, r WITHOUT OVERLAPS))
CREATE TABLE no (a int, PRIMARY KEY (a, r WITHOUT OVERLAPS))
CREATE TABLE no (a int PRIMARY KEY, r int4range, PRIMARY KEY (a, r WITHOUT OVERLAPS))
CREATE TABLE no (id int, valid daterange, FOREIGN KEY (id, valid) REFERENCES t)
CREATE TABLE no (id int, r int4range, FOREIGN KEY (id, r) REFERENCES w (id, r))
ALTER TABLE t DROP CONSTRAINT t_pkey; INSERT INTO t VALUES (2, '(,)'), (2, 'empty')
CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false)
CREATE TABLE cased (a text COLLATE ci, r int4range, PRIMARY KEY (a, r WITHOUT OVERLAPS)); INSERT INTO cased VALUES ('a', '[1,3)'), ('A', '[3,4)')
INSERT INTO cased VALUES ('A', '[2,3)')
CREATE TABLE recased (a text, r int4range, EXCLUDE USING gist (r WITH &&, a WITH =)); INSERT INTO recased VALUES ('a', '[1,3)'), ('A', '[1,3)')
ALTER TABLE recased ALTER a TYPE text COLLATE ci
ALTER TABLE recased ADD EXCLUDE USING gist ((a COLLATE ci) WITH =, r WITH &&)
CREATE TABLE alike (a text COLLATE ci, r int4range, EXCLUDE USING gist (r WITH &&, a WITH <>)); INSERT INTO alike VALUES ('a', '[1,3)'), ('A', '[2,3)')
INSERT INTO alike VALUES ('b', '[1,2)')
-- The primary key decides the other columns.
CREATE TABLE grouped (id int4range, during int4range, x int, PRIMARY KEY (id, during WITHOUT OVERLAPS)); INSERT INTO grouped VALUES ('[1,2)', '[1,2)', 3)
CREATE VIEW by_key AS SELECT x FROM grouped GROUP BY id, during; TABLE by_key
SELECT x FROM grouped GROUP BY id
ALTER TABLE grouped DROP CONSTRAINT grouped_pkey
CREATE TABLE no (r int4range, UNIQUE (U&"r" UESCAPE '!' WITHOUT OVERLAPS))
CREATE TABLE repeated (a int4range, r int4range, CONSTRAINT once UNIQUE (a, r WITHOUT OVERLAPS), UNIQUE (a, r), PRIMARY KEY (a, r WITHOUT OVERLAPS)); SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'repeated'::regclass
CREATE TABLE both_keys (a int4range, r int4range, UNIQUE (a, r WITHOUT OVERLAPS), UNIQUE (a, r)); SELECT conname, conperiod FROM pg_constraint WHERE conrelid = 'both_keys'::regclass
