-- no migration
CREATE EXTENSION pg_cron;
CREATE TABLE chore (id int);
SELECT cron.schedule_in_database('leap', '0 4 29 2 *', 'SELECT 1', 'sherd', active => false);
GRANT USAGE ON SCHEMA cron TO keeper;
GRANT EXECUTE ON FUNCTION cron.alter_job TO PUBLIC;
REVOKE DELETE ON cron.job_run_details FROM PUBLIC;
-- proof
SELECT cron.unschedule('leap');
-- change
SELECT cron.schedule('more', '0 5 29 2 *', 'SELECT 2');
