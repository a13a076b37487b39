CREATE TABLE withheld (a int PRIMARY KEY CHECK (gcd(a, 6) > 0), g int GENERATED ALWAYS AS (gcd(a, 4)) STORED);
CREATE INDEX ON withheld (gcd(a, 9)) WHERE a # 1 > 0;
INSERT INTO withheld VALUES (2), (3);
ALTER TABLE withheld OWNER TO keeper;
REVOKE EXECUTE ON FUNCTION gcd(int, int), int4xor(int, int) FROM PUBLIC;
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
SET ROLE guest; SELECT 1 # 2; -- 42501
