-- For test_vectors_beside_pg.py. The numbers are such that sums are exact in any order.
SELECT '[1]'::vector
CREATE TABLE early (a int); CREATE INDEX ON early USING hnsw (a)
CREATE EXTENSION vector
SELECT extname, extversion FROM pg_extension WHERE extname = 'vector'
SELECT amname, amtype FROM pg_am WHERE amname IN ('hnsw', 'ivfflat')
SELECT amname, opcname, opcintype::regtype, opcdefault FROM pg_opclass c JOIN pg_am a ON a.oid = opcmethod WHERE amname IN ('hnsw', 'ivfflat') OR opcname IN ('vector_ops', 'halfvec_ops', 'sparsevec_ops')
SELECT oprname, oprleft::regtype, oprright::regtype, oprresult::regtype FROM pg_operator WHERE oprleft::regtype::text IN ('vector', 'halfvec', 'sparsevec') OR oprname IN ('<~>', '<%>')
SELECT castsource::regtype, casttarget::regtype, castcontext FROM pg_cast WHERE castsource <> casttarget AND ARRAY[castsource::regtype::text, casttarget::regtype::text] && '{vector,halfvec,sparsevec}'
SELECT typname, typlen, typcategory, typstorage, typinput, typoutput, typsend FROM pg_type WHERE typname IN ('vector', 'halfvec', 'sparsevec')
-- Text
SELECT '[1,2,3]'::vector, ' [ -1.5 , +2e3,.5,1. ] '::vector, '[1.23456789,1e-46,1.5e38,1e-40,123456789]'::vector
SELECT '[1,2,3]'::halfvec, '[1.23456,65519,-65504,1e-8,6e-8,0.00006,2049,2051]'::halfvec
SELECT '{1:1.5,3:-3.5}/5'::sparsevec, ' { 3 : 1 , 1:2, 2:0 } / 3 '::sparsevec, '{}/1000000000'::sparsevec
SELECT ARRAY(SELECT (g * 7919 % 10007 + 1) / 10007.0 * 10.0 ^ (g % 18 - 10) FROM generate_series(1, 3000) g)::vector
SELECT '[NaN]'::vector
SELECT '[1,-Infinity]'::vector
SELECT '[inf]'::halfvec
SELECT '{1:nan}/2'::sparsevec
SELECT '[4e38]'::vector
SELECT '[65520]'::halfvec
SELECT '{1:1e-46}/1'::sparsevec
SELECT '[]'::vector
SELECT '[ ]'::halfvec
SELECT ''::vector
SELECT '1,2'::vector
SELECT '[1,2'::vector
SELECT '[1,]'::vector
SELECT '[,1]'::vector
SELECT '[1 2]'::vector
SELECT '[1a]'::halfvec
SELECT '[1]2'::vector
SELECT '{1:1}'::sparsevec
SELECT '{1:1}/'::sparsevec
SELECT '{1:1}/2x'::sparsevec
SELECT '{1}/2'::sparsevec
SELECT '{1:1,}/2'::sparsevec
SELECT '[1]'::sparsevec
SELECT '{0:1}/2'::sparsevec
SELECT '{3:1}/2'::sparsevec
SELECT '{1:1,1:2}/2'::sparsevec
SELECT '{}/0'::sparsevec
SELECT '{}/1000000001'::sparsevec
SELECT '{}/99999999999999999999'::sparsevec
SELECT ('[' || repeat('1,', 16000) || '1]')::vector
SELECT vector_dims(('[' || repeat('1,', 15999) || '1]')::halfvec)
SELECT ('{' || repeat('1:1,', 16000) || '1:1}/1')::sparsevec
-- Dimensions
SELECT '[1,2,3]'::vector(3), '[1]'::halfvec(1), '{}/7'::sparsevec(7), '{"[1,2]","[3,4]"}'::vector(2)[]
SELECT '[1,2,3]'::vector(2)
SELECT '[1,2,3]'::halfvec(4)
SELECT '{}/3'::sparsevec(2)
SELECT '{"[1,2]","[3]"}'::vector(2)[]
SELECT '[1]'::vector(0)
SELECT '[1]'::vector(16001)
SELECT '[1]'::halfvec(1, 2)
SELECT '{}/1'::sparsevec(1000000001)
-- Casts
SELECT ARRAY[1,2]::vector, ARRAY[1.5,2]::halfvec, ARRAY[1,0,2]::real[]::sparsevec, ARRAY[1e-46,0.1]::float8[]::vector
SELECT '[1,2]'::vector::real[], '[1,2]'::halfvec::real[], '[1.0001,0]'::vector::halfvec::sparsevec::vector, '{2:3}/3'::sparsevec::halfvec
SELECT '[1,2]'::text::vector::text, array_to_vector(ARRAY[1,2], 2, false), vector_to_float4('[1]', -1, true)
SELECT array_to_vector(ARRAY[1,2], 3, false)
SELECT ARRAY[1,NULL]::vector
SELECT ARRAY[[1],[2]]::vector
SELECT '{}'::real[]::vector
SELECT ARRAY[1,2]::vector(3)
SELECT ARRAY[4e38]::float8[]::vector
SELECT ARRAY['NaN']::real[]::halfvec
SELECT '[70000]'::vector::halfvec
SELECT '{}/16001'::sparsevec::vector
SELECT ARRAY[1]::bigint[]::vector
-- Functions and operators
SELECT '[1,2]'::vector <-> '[4,6]', '[1,2]'::vector <-> '[4,6]'::halfvec, '[1,2]'::halfvec <#> '{1:3}/2'::sparsevec, ARRAY[1,0]::vector <=> '[0,1]'
SELECT '[1,2]' <-> '[4,6]'
SELECT l2_distance('[1,2]', '[4,6]')
SELECT cosine_distance('[0,0]'::vector, '[1,1]'), l2_distance('[3e38]'::vector, '[-3e38]'), inner_product('[3e38]'::vector, '[3e38]'), cosine_distance('[3e38]'::vector, '[3e38]')
SELECT '[1,2]'::vector <-> '[1]'
SELECT '[1,2]'::halfvec <=> '[1]'
SELECT '{}/2'::sparsevec <+> '{}/3'
SELECT '[1,2]'::vector + '[1]'
SELECT '[3e38]'::vector + '[3e38]'
SELECT '[65000]'::halfvec - '[-65000]'
SELECT '[1e-37]'::vector * '[1e-37]'
SELECT '[1e-7]'::halfvec * '[1e-7]'
SELECT array_fill(1, ARRAY[16000])::vector || '[1]'
SELECT vector_norm('[3e37,4e37]')::real, l2_normalize('[3e38]'::vector), l2_normalize('[0,0]'::halfvec), l2_normalize('{1:3e37,2:3e-37}/2'::sparsevec)
SELECT subvector('[1,2,3,4,5]'::vector, 3, 9), subvector('[1,2,3,4,5]'::halfvec, -1, 3), subvector('[1,2,3]'::vector, 2, 2147483647)
SELECT subvector('[1,2,3]'::vector, 4, 1)
SELECT subvector('[1,2,3]'::vector, 1, 0)
SELECT subvector('[1,2,3]'::vector, -1, 2)
SELECT B'101' <~> B'111', B'1010' <%> B'0110', B'000' <%> B'000', hamming_distance('', ''), jaccard_distance('11'::varbit, '10')
SELECT B'101' <~> B'11'
SELECT vector_spherical_distance('[1,0]', '[0,1]'), vector_accum('{0}', '[1,2]'), vector_avg('{2,2,4}'), vector_avg('{0}'), halfvec_accum('{1,1}', '[2]'), vector_combine('{1,2}', '{3,4}')
SELECT vector_accum('{1,1}', '[1,2]')
SELECT vector_send('[1,-2.5]'), halfvec_send('[1,-2.5,6e-8]'), sparsevec_send('{2:1,5:-1}/9')
SELECT to_json('[1,2]'::vector), ROW('[1,2]'::vector), pg_typeof('[1]'::vector(1) || '[2]'), format_type('halfvec'::regtype, 3)
-- Tables
CREATE TABLE items (id int PRIMARY KEY, kind int, v vector(3), h halfvec(3), s sparsevec(3), b bit(3), many vector(3)[], free vector, half halfvec(3) GENERATED ALWAYS AS (v::halfvec(3)) STORED)
INSERT INTO items (id, kind, v, h, s, b) VALUES (1, 1, '[0,0,0]', '[0,0,0]', '{}/3', '000'), (2, 1, '[1,2,3]', '[1,2,3]', '{1:1,2:2,3:3}/3', '100'), (3, 2, ARRAY[1,1,1], '[1,1,1]'::vector, '[1,1,1]'::vector, '111'), (4, 2, NULL, NULL, NULL, NULL), (5, 2, '[-1,2,4]', '[-1,2,4]', '{1:-1,3:4}/3', '011')
INSERT INTO items (id, v) VALUES (9, '[1,2]')
UPDATE items SET many = ARRAY[v, v + v], free = subvector(v, 1, kind)
UPDATE items SET v = free
SELECT * FROM items ORDER BY v, id
SELECT kind, sum(v), avg(v), sum(h), avg(h), count(DISTINCT s) FROM items GROUP BY kind
SELECT sum(v), avg(h) FROM items WHERE id = 4
SELECT id, avg(v) OVER (ORDER BY id ROWS 1 PRECEDING) FROM items ORDER BY id
SELECT avg(free) FROM items
SELECT sum(v) FROM unnest(ARRAY['[3e38]', '[3e38]']::vector[]) v
SELECT id FROM items ORDER BY free <-> '[1]' LIMIT 1
SELECT id FROM items WHERE kind = 1 ORDER BY free <-> '[1]' LIMIT 1
SELECT id, v <=> '[1,1,2]' FROM items ORDER BY 2 LIMIT 9
SELECT id FROM items ORDER BY 1 - (v <=> '[1,1,2]') DESC LIMIT 3
SELECT id FROM items ORDER BY v <-> (SELECT v FROM items WHERE id = 2) LIMIT 2 OFFSET 1
SELECT id FROM items ORDER BY v <-> NULL, id DESC LIMIT 2
SELECT a.id, n.id FROM items a, LATERAL (SELECT id FROM items ORDER BY h <+> a.h, id LIMIT 2) n
SELECT id FROM items ORDER BY v <-> '[3,3,3]' LIMIT 1 FOR UPDATE
CREATE UNIQUE INDEX ON items (v vector_ops)
INSERT INTO items (id, v) VALUES (9, '[1,2,3]')
SELECT id FROM items WHERE v > '[0,0,0]' ORDER BY v
CREATE VIEW shown AS SELECT v::halfvec(3) <=> '[1,2,3]' AS d, '[1]'::vector(1) AS one FROM items
SELECT pg_get_viewdef('shown') ~ 'halfvec\(3\) <=> ', format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid IN ('shown'::regclass, 'items'::regclass) AND attnum > 0
DROP VIEW shown
-- Indexes
CREATE INDEX ON items USING hnsw (v vector_l2_ops) WITH (m = 8, ef_construction = 32)
CREATE INDEX ON items USING ivfflat (v) WITH (lists = 1)
CREATE INDEX ON items USING ivfflat (h halfvec_cosine_ops)
CREATE INDEX ON items USING hnsw (s sparsevec_ip_ops) WHERE kind = 1
CREATE INDEX ON items USING hnsw (b bit_jaccard_ops)
CREATE INDEX ON items USING hnsw ((binary_quantize(v)::bit(3)) bit_hamming_ops)
CREATE INDEX ON items USING hnsw ((v::halfvec(3)) halfvec_l1_ops)
CREATE INDEX ON items USING hnsw ((subvector(v, 1, 2)::vector(2)) vector_ip_ops)
SELECT indexdef FROM pg_indexes WHERE tablename = 'items'
CLUSTER items USING items_v_idx
CLUSTER items USING items_s_idx
ALTER TABLE items CLUSTER ON items_h_idx
CREATE TABLE parted (k int, v vector(3)) PARTITION BY LIST (k); CREATE INDEX parted_v ON parted USING hnsw (v vector_l2_ops)
CLUSTER parted USING parted_v
DROP TABLE parted
SELECT id FROM items WHERE v = '[1,2,3]'
SELECT id FROM items ORDER BY v <-> '[3,3,3]' LIMIT 2
SELECT id FROM items ORDER BY v <-> '[3,3]' LIMIT 2
ALTER INDEX items_v_idx2 SET (lists = 4)
ALTER INDEX items_v_idx2 SET (m = 4)
CREATE INDEX ON items USING hnsw (v)
CREATE INDEX ON items USING hnsw (v halfvec_l2_ops)
CREATE INDEX ON items USING ivfflat (v vector_l1_ops)
CREATE INDEX ON items USING hnsw (free vector_l2_ops)
CREATE INDEX ON items USING hnsw ((free::vector(2001)) vector_l2_ops)
CREATE INDEX ON items USING ivfflat ((free::halfvec(4001)) halfvec_l2_ops)
CREATE INDEX ON items USING hnsw ((free::vector(1)) vector_l2_ops)
CREATE INDEX ON items USING hnsw (v vector_l2_ops, h halfvec_l2_ops)
CREATE UNIQUE INDEX ON items USING hnsw (v vector_l2_ops)
CREATE INDEX ON items USING hnsw (v vector_l2_ops DESC)
CREATE INDEX ON items USING hnsw (v vector_l2_ops) INCLUDE (id)
CREATE INDEX ON items USING hnsw (v vector_l2_ops) WITH (m = 1)
CREATE INDEX ON items USING hnsw (v vector_l2_ops) WITH (m = 40)
CREATE INDEX ON items USING hnsw (v vector_l2_ops) WITH (lists = 4)
CREATE INDEX ON items USING ivfflat (v) WITH (lists = 32769)
CREATE INDEX ON items (kind) WITH (lists = 4)
CREATE TABLE wide (s sparsevec(2000)); CREATE INDEX ON wide USING hnsw (s sparsevec_l2_ops)
INSERT INTO wide SELECT array_fill(1, ARRAY[2000])
ALTER TABLE wide ALTER s TYPE sparsevec(5)
SELECT current_setting(name) FROM unnest('{hnsw.ef_search,hnsw.iterative_scan,hnsw.max_scan_tuples,hnsw.scan_mem_multiplier,ivfflat.probes,ivfflat.iterative_scan,ivfflat.max_probes}'::text[]) name
SET hnsw.ef_search = 1001
SET ivfflat.probes = 0
SET ivfflat.iterative_scan = strict_order
SET hnsw.iterative_scan = strict_order
DROP EXTENSION vector
DROP EXTENSION vector CASCADE
SELECT indexname FROM pg_indexes WHERE tablename = 'items'
