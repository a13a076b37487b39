-- no migration
CREATE EXTENSION pg_stat_statements;
REVOKE SELECT ON pg_stat_statements FROM PUBLIC;
-- proof
SET ROLE guest; SELECT FROM pg_stat_statements LIMIT 0; -- 42501
