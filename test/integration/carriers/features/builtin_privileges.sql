REVOKE SELECT ON pg_proc, pg_stat_activity FROM PUBLIC;
GRANT SELECT (proname) ON pg_proc TO guest;
GRANT SELECT ON pg_shadow TO keeper;
REVOKE EXECUTE ON FUNCTION pg_sleep(float8) FROM PUBLIC;
REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC;
REVOKE USAGE ON SCHEMA pg_catalog FROM PUBLIC;
GRANT USAGE ON SCHEMA pg_catalog TO guest, keeper;
-- proof
SET ROLE guest; SELECT prosrc FROM pg_proc WHERE false; -- 42501
SET ROLE guest; SELECT pg_sleep(0); -- 42501
