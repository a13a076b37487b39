SELECT trial_at IS NOT NULL, restore_estimate IS NOT NULL FROM sherd_archives;
SELECT obj_description(oid, 'pg_language') FROM pg_language WHERE lanname = 'sql';
\set QUIET on
\c restored
SELECT obj_description(oid, 'pg_language') FROM pg_language WHERE lanname = 'sql';
SELECT count(*) FROM pg_tables WHERE schemaname = 'public';
SELECT id, length(v) FROM t32;
