-- no migration
CREATE TABLE visit (id int PRIMARY KEY, seen timestamptz) WITH (ttl_column = seen, ttl_expire_after = '30 days');
CREATE TYPE fate AS ENUM ('stay', 'go');
CREATE TABLE coupon (id int PRIMARY KEY, f fate, until timestamptz)
    WITH (ttl_expiration_expression = 'CASE WHEN f = ''go''::fate THEN until END', ttl_job_cron = '0 4 29 2 *');
INSERT INTO visit VALUES (1, '2999-01-01');
-- proof
ALTER TABLE coupon RENAME until TO ends; SELECT reloptions FROM pg_class WHERE relname = 'coupon';
