/* The SQL with which the server adds rows to cron.job_run_details. */
#ifndef ROUTER_DDL_CRON_LOG_H
#define ROUTER_DDL_CRON_LOG_H

/* A dump loads its jobs first, then their runs, and sets the sequences last. So a new run takes an id
 * above those of all others. If there are none yet and the sequence of jobs is behind, a dump is being
 * loaded, and the clock gives an id above those that are still to come. */
#define NEW_RUN_ID                                                                                 \
    "greatest(nextval('cron.runid_seq'), row_number() OVER () + coalesce("                         \
    "(SELECT runid FROM cron.job_run_details ORDER BY runid DESC LIMIT 1), "                       \
    "(SELECT (extract(epoch FROM now()) * 1000)::bigint FROM cron.jobid_seq "                      \
    "WHERE last_value - (NOT is_called)::int < (SELECT max(jobid) FROM cron.job)), 0))"

/* Logs a failure for each job of the FROM clause that follows. $1 is the message. */
#define LOG_FAILURE                                                                                \
    "INSERT INTO cron.job_run_details (jobid, runid, database, username, command, status, "        \
    "return_message, start_time, end_time) SELECT jobid, " NEW_RUN_ID ", database, username, "     \
    "command, 'failed', $1, now(), now() "

/* Deactivates the jobs that the WHERE clause selects, and logs that. */
#define DEACTIVATE(where)                                                                          \
    "WITH j AS (UPDATE cron.job SET active = false" where " RETURNING *) " LOG_FAILURE "FROM j"

#define ROLE_IS_GONE_MESSAGE "the job was deactivated because its role no longer exists"

#endif
