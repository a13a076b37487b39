/* pg_cron's jobs and row TTLs, as the rest of the router sees them. README.md has the model. */
#ifndef ROUTER_CRON_CRON_H
#define ROUTER_CRON_CRON_H

#include "exec/read/system_rows.h"
#include "jobs/registry.h"
#include "router/session.h"

#include "sherd/v1/schedule.pb-c.h"

extern const struct job_kind cron_job_kind, ttl_job_kind, reconcile_job_kind, expiry_job_kind;

void cron_start(struct router *r);
/* Once the router's tasks have ended: cron_free(). */
void cron_stop(struct router *r);
void cron_free(struct router *r);

/* A setting in its normal form: that of ALTER SYSTEM, or the default. */
const char *cron_setting(const struct catalog *c, struct arena *a, const char *name);
/* Whether sherd.pause_jobs is on in the database. */
bool cron_is_paused(const struct catalog *c, uint32_t database_id);

/* The active jobs of the cron.job that is in force. */
struct cron_jobs {
    struct cron_job {
        int64_t id;
        const char *name, *schedule, *database; /* each may be empty */
        bool is_paused;
        char *role;
    } *v;
    size_t count;
};
struct status *cron_active_jobs(struct fiber *f, struct router *r, struct arena *a,
                                struct cron_jobs *out) STATUS_MUST_CHECK;

/* The records in this node's cache, by kind and id. */
struct cron_records {
    Sherd__V1__Schedule **v;
    int n;
};
struct cron_records cron_records(struct router *r, struct arena *a);

/* The built-in functions of the extension. */
struct status *cron_function(struct fiber *f, struct exec *x, const struct func_def *fn,
                             const struct datum *args, struct datum *out) STATUS_MUST_CHECK;
FILL(sherd_row_ttl);

#endif
