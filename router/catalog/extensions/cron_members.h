/* Where the jobs of pg_cron are listed, and the settings that decide whether they run. */
#ifndef ROUTER_CATALOG_CRON_MEMBERS_H
#define ROUTER_CATALOG_CRON_MEMBERS_H

#include "catalog/definition.h"

/* While it is on in a database, no row TTL runs there, and no job that is listed or would run there. */
#define PAUSE_JOBS_SETTING "sherd.pause_jobs"

/* A setting as ALTER DATABASE has stored it, or ALTER SYSTEM for database 0; NULL if it has not. */
const char *cron_stored_setting(const struct catalog *c, uint32_t database_id, const char *name);
/* The one database whose jobs run: that of cron.database_name, or else the one that has had the
 * extension for longest. NULL if there is none. */
const Sherd__V1__DatabaseDesc *cron_database(const struct catalog *c);
/* Which one it would be if that database lacked the extension. */
const Sherd__V1__DatabaseDesc *cron_database_without(const struct catalog *c, uint32_t database_id);
/* Its table cron.job. NULL unless superusers own it and its schema, since it names the role of a job. */
const Sherd__V1__TableDesc *cron_job_table(const struct catalog *c);
/* The same of any database, whose jobs may not run at present. db may be NULL. */
const Sherd__V1__TableDesc *cron_job_table_in(const struct catalog *c,
                                              const Sherd__V1__DatabaseDesc *db);
/* The column of schedules if t is the cron.job of any database, or else NULL. */
const Sherd__V1__ColumnDesc *cron_schedule_column(const struct catalog *c,
                                                  const Sherd__V1__TableDesc *t);

#endif
