ALTER DATABASE :database SET lock_timeout = '50min';
ALTER DATABASE :database CONNECTION LIMIT 90;
ALTER ROLE keeper IN DATABASE :database SET work_mem = '7MB';
GRANT CREATE ON DATABASE :database TO guest;
COMMENT ON DATABASE :database IS 'database';
ALTER DATABASE :database IS_TEMPLATE true;
