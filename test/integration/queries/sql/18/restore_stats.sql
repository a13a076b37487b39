-- The functions that restore statistics, mostly with bad arguments. test/apps/app_tools.py restores a whole dump.
CREATE TABLE t (a int, b text) WITH (autovacuum_enabled = off)
CREATE VIEW v AS SELECT 1
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 't', 'reltuples', 500::real, 'relpages', 7, 'version', 180000)
SELECT reltuples, relpages FROM pg_class WHERE relname = 't'
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname')
SELECT pg_restore_relation_stats(NULL, 'public')
SELECT pg_restore_relation_stats(1, 'public')
SELECT pg_restore_relation_stats('relname', 't')
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 'none')
SELECT pg_restore_relation_stats('schemaname', 'none', 'relname', 't')
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 'v')
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 't', 'reltuples', 5)
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 't', 'reltuples', -2::real)
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 't', 'colour', 5)
SELECT reltuples, relpages FROM pg_class WHERE relname = 't'
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'a', 'inherited', false, 'null_frac', 0.25::real, 'histogram_bounds', '{1,5,9}'::text)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attnum', 1::int2, 'inherited', false, 'most_common_vals', '{3,4}'::text, 'most_common_freqs', '{0.3,0.2}'::real[])
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'b', 'inherited', false, 'n_distinct', -0.5::real, 'avg_width', 12)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'a', 'inherited', false, 'histogram_bounds', '{1,x}'::text)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'a', 'inherited', false, 'histogram_bounds', '{1,NULL}'::text)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'a', 'inherited', false, 'most_common_vals', '{3}'::text)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'c', 'inherited', false)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attnum', 9::int2, 'inherited', false)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'a', 'attnum', 1::int2, 'inherited', false)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'inherited', false)
SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 't', 'attname', 'a')
SELECT attname, null_frac, avg_width, n_distinct, most_common_vals::text, most_common_freqs, histogram_bounds::text FROM pg_stats WHERE tablename = 't' ORDER BY 1
CREATE ROLE stranger
GRANT USAGE ON SCHEMA public TO stranger
SET ROLE stranger
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 't', 'reltuples', 1::real)
SELECT pg_clear_attribute_stats('public', 't', 'a', false)
RESET ROLE
SELECT pg_clear_attribute_stats('public', 't', 'a', false)
SELECT pg_clear_attribute_stats('public', 't', NULL, false)
SELECT attname FROM pg_stats WHERE tablename = 't'
SELECT pg_clear_relation_stats('public', 't')
SELECT reltuples, relpages FROM pg_class WHERE relname = 't'
BEGIN
CREATE TABLE u (a int)
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 'u', 'reltuples', 9::real)
SELECT reltuples FROM pg_class WHERE relname = 'u'
ROLLBACK
