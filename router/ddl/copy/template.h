/* CREATE DATABASE ... TEMPLATE is a restore whose rows come from the shards, not from files. */
#ifndef ROUTER_DDL_COPY_TEMPLATE_H
#define ROUTER_DDL_COPY_TEMPLATE_H

#include "copy_job.h"

/* The state with which such a job starts, in the job's arena. The job makes its plan from it. */
struct template_request {
    Sherd__V1__DatabaseDesc *from, *fresh;
    struct plan_env env; /* only the user and the database */
    bool pauses_jobs;
};

/* Whether it has nothing but the schema public. */
bool database_is_empty(const struct catalog *c, uint32_t id);
/* CREATE DATABASE ... TEMPLATE: as of one moment, while others write. It commits by itself.
 * fresh: the descriptor of the copy, but for its id. */
struct status *database_copy(struct ddl *d, const Sherd__V1__DatabaseDesc *from,
                             const Sherd__V1__DatabaseDesc *fresh,
                             bool pauses_jobs) STATUS_MUST_CHECK;

/* Reads the value of the option pause_jobs, of RESTORE or CREATE DATABASE. */
struct status *pause_jobs_read(struct arena *a, const char *value, bool *out) STATUS_MUST_CHECK;
/* Refuses to pause the jobs of a database while a node might not obey that. */
struct status *pause_jobs_check_version(struct router *r) STATUS_MUST_CHECK;

static inline const char *notice_severity(const struct status *notice)
{
    return strcmp(notice->sqlstate, "00000") == 0 ? "NOTICE" : "WARNING";
}

#endif
