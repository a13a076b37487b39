/* Subscriptions at work: the job that copies and applies, and its views. README.md has the model. */
#ifndef ROUTER_SUBSCRIPTION_SUBSCRIPTION_H
#define ROUTER_SUBSCRIPTION_SUBSCRIPTION_H

#include "base/metrics.h"
#include "exec/read/system_rows.h"
#include "jobs/registry.h"

extern const struct job_kind subscription_job_kind;

struct subscription_metrics {
    struct metric *changes, *repeated_batches, *stops;
};
/* The first call registers them. */
struct subscription_metrics subscription_metrics(void);

FILL(pg_subscription);
FILL(pg_subscription_rel);
FILL(pg_stat_subscription);
FILL(pg_stat_subscription_stats);
FILL(sherd_subscriptions);
FILL(sherd_subscription_tables);

#endif
