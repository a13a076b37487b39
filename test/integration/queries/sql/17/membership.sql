-- Options of role membership, and MAINTAIN. Roles belong to the whole server: all are dropped at the end.
CREATE ROLE m_top; CREATE ROLE m_mid; CREATE ROLE m_low; CREATE ROLE m_cold NOINHERIT; GRANT USAGE ON SCHEMA public TO public
CREATE VIEW grants AS SELECT roleid::regrole::text AS role, member::regrole::text, nullif(grantor, 10)::regrole::text AS grantor, admin_option, inherit_option, set_option FROM pg_auth_members WHERE member::regrole::text LIKE 'm\_%'
CREATE VIEW reach AS SELECT r, pg_has_role(r, 'm_top', 'member') AS member, pg_has_role(r, 'm_top', 'usage') AS usage, pg_has_role(r, 'm_top', 'set') AS set FROM unnest('{m_mid,m_low,m_cold}'::name[]) r
CREATE TABLE t (id int PRIMARY KEY); GRANT SELECT ON t TO m_top
GRANT m_top TO m_mid WITH INHERIT FALSE, ADMIN TRUE; GRANT m_mid TO m_low WITH SET FALSE; GRANT m_top TO m_cold WITH INHERIT TRUE, SET FALSE; TABLE grants; TABLE reach
SET SESSION AUTHORIZATION m_cold; TABLE t
SET ROLE m_top
SET SESSION AUTHORIZATION m_mid
TABLE t
SET ROLE m_top; TABLE t
RESET SESSION AUTHORIZATION
GRANT m_top TO m_mid WITH INHERIT OPTION; TABLE grants; TABLE reach
REVOKE SET OPTION FOR m_top FROM m_mid; REVOKE INHERIT OPTION FOR m_top FROM m_cold; TABLE grants; TABLE reach
GRANT m_top TO m_low GRANTED BY m_cold
GRANT m_top TO m_low GRANTED BY m_mid; TABLE grants
ALTER ROLE m_mid RENAME TO m_middle; ALTER ROLE m_top RENAME TO m_upper; TABLE grants; ALTER ROLE m_middle RENAME TO m_mid; ALTER ROLE m_upper RENAME TO m_top
REVOKE m_top FROM m_low GRANTED BY m_mid; ALTER ROLE m_low NOINHERIT; GRANT m_cold TO m_low; TABLE grants
GRANT m_top TO m_mid WITH ADMIN FALSE; REVOKE m_top FROM m_cold; GRANT m_top TO m_cold; TABLE grants
GRANT m_top TO m_mid WITH magic TRUE
GRANT m_low TO m_top WITH INHERIT FALSE, SET FALSE
ALTER TABLE t OWNER TO m_mid; GRANT CREATE ON SCHEMA public TO m_top; SET ROLE m_mid
ALTER TABLE t OWNER TO m_top
RESET ROLE; ALTER TABLE t OWNER TO current_user
-- MAINTAIN.
CREATE MATERIALIZED VIEW m AS TABLE t; CREATE ROLE m_keeper; SET ROLE m_keeper
REINDEX TABLE t
REINDEX INDEX t_pkey
REFRESH MATERIALIZED VIEW m
CLUSTER t USING t_pkey
RESET ROLE; GRANT MAINTAIN ON t, m TO m_keeper; SET ROLE m_keeper
REINDEX TABLE t; REINDEX INDEX t_pkey; REFRESH MATERIALIZED VIEW m; CLUSTER t USING t_pkey; ANALYZE t; LOCK t
SELECT has_table_privilege('t', 'maintain'), has_table_privilege('t', 'maintain with grant option'), has_table_privilege('m_top', 't', 'maintain')
TABLE t
RESET ROLE; GRANT ALL ON t TO m_low; SELECT grantee::regrole::text, privilege_type FROM pg_class, aclexplode(relacl) WHERE relname = 't' AND grantee::regrole::text LIKE 'm\_%'
SELECT privilege_type FROM information_schema.table_privileges WHERE grantee = 'm_low'
REVOKE ALL ON t, m FROM m_keeper; REVOKE MAINTAIN ON t FROM m_low; SELECT has_table_privilege('m_keeper', 't', 'maintain'), has_table_privilege('m_low', 't', 'maintain')
GRANT pg_maintain TO m_keeper; SET ROLE m_keeper; REFRESH MATERIALIZED VIEW m; REINDEX TABLE t; SELECT has_table_privilege('t', 'maintain'); RESET ROLE
GRANT MAINTAIN (id) ON t TO m_keeper
GRANT MAINTAIN ON SCHEMA public TO m_keeper
GRANT m_top TO m_keeper WITH SET FALSE; CREATE FUNCTION kept() RETURNS int SECURITY DEFINER RETURN 1; ALTER FUNCTION kept OWNER TO m_keeper; SET ROLE m_keeper
REASSIGN OWNED BY m_keeper TO m_top
ALTER DEFAULT PRIVILEGES FOR ROLE m_top GRANT SELECT ON TABLES TO m_low
RESET ROLE; GRANT m_top TO m_keeper WITH SET TRUE, INHERIT FALSE; SET ROLE m_keeper
ALTER DEFAULT PRIVILEGES FOR ROLE m_top GRANT SELECT ON TABLES TO m_low
RESET ROLE; ALTER DEFAULT PRIVILEGES FOR ROLE m_top REVOKE SELECT ON TABLES FROM m_low
DROP OWNED BY m_top, m_mid, m_low, m_cold, m_keeper; DROP ROLE m_top, m_mid, m_low, m_cold, m_keeper
