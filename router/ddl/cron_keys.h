/* The metadata keys that tell whether the scheduler has read all of cron.job (cron/README.md). */
#ifndef ROUTER_DDL_CRON_KEYS_H
#define ROUTER_DDL_CRON_KEYS_H

#define CRON_PREFIX "schedule/"
#define CRON_KEY_CHANGED CRON_PREFIX "changed"
#define CRON_KEY_SYNCED CRON_PREFIX "synced"
#define CRON_UNFINISHED "unfinished" /* the value of CRON_KEY_SYNCED while records are missing */
#define CRON_SCHEDULER "pg_cron scheduler" /* the application of the sessions that read it */

#endif
