/* pg_cron's jobs and row TTLs, as the rest of the router sees them. README.md has the model. */
#ifndef ROUTER_CRON_CRON_H
#define ROUTER_CRON_CRON_H

#include "exec/read/system_rows.h"
#include "router/session.h"

#include "sherd/v1/schedule.pb-c.h"

struct cron;

/* For the first router of a node. `wake` is called when cron_has_work() may have become true. */
struct cron *cron_create(struct router *r, void (*wake)(struct router *r));
/* Cancels its fibers, which count as the router's background. Once they have ended: cron_destroy(). */
void cron_stop(struct cron *c);
void cron_destroy(struct cron *c);

bool cron_has_work(const struct cron *c);
/* Whether the work of a router's incarnation is left to this one. It may park. */
typedef bool (*cron_is_orphaned)(struct fiber *f, void *ctx, uint64_t incarnation);
/* Starts what is due. */
void cron_look(struct fiber *f, struct cron *c, cron_is_orphaned is_orphaned, void *ctx);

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
