-- no migration
CREATE EXTENSION pg_stat_statements;
REVOKE SELECT ON pg_stat_statements FROM PUBLIC;
-- RESTORE DATABASE creates only the roles that the database refers to, and the proof needs this one.
GRANT SELECT ON pg_stat_statements_info TO guest;
-- proof
SET ROLE guest; SELECT FROM pg_stat_statements LIMIT 0; -- 42501
