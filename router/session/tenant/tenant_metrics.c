/* The metrics sherd_usage_*. Each loop adds what its tenants have used since it last looked. */
#include "tenant.h"

#include "jobs/task.h"
#include "schema/change.h"
#include "stats/tenant_usage.h"

#include "base/metrics.h"
#include "base/scoped.h"

#include <stddef.h>

enum { LOOK_EACH_MS = 2000, SERIES_MAX = 200 };

static const char *escaped(struct arena *a, const char *text)
{
    char *out = arena_alloc(a, 2 * strlen(text) + 1), *at = out;
    for (; *text != '\0'; text++) {
        if (strchr("\\\"\n", *text) != NULL) {
            *at++ = '\\';
        }
        *at++ = (char)(*text == '\n' ? 'n' : *text);
    }
    *at = '\0';
    return out;
}

static const struct {
    const char *name, *help;
    size_t offset;
    uint64_t divisor;
} counters[] = {
    {"sherd_usage_cpu_microseconds_total", "Time on this node's event loops, by database and role",
     offsetof(Sherd__V1__TenantUsage, cpu_ns), 1000},
    {"sherd_usage_queued_microseconds_total", "Time that statements have waited before they began",
     offsetof(Sherd__V1__TenantUsage, queued_ns), 1000},
    {"sherd_usage_statements_total", "Statements that have begun, by database and role",
     offsetof(Sherd__V1__TenantUsage, statements), 1},
    {"sherd_usage_rows_read_total", "Rows that shards have looked at for this node's sessions",
     offsetof(Sherd__V1__TenantUsage, rows_read), 1},
    {"sherd_usage_bytes_read_total", "Bytes that shards have returned to this node's sessions",
     offsetof(Sherd__V1__TenantUsage, bytes_read), 1},
};

static const char *labels_of(struct arena *a, const char *database, const char *role)
{
    return arena_printf(a, "database=\"%s\",role=\"%s\"", escaped(a, database), escaped(a, role));
}

static uint64_t value_of(const Sherd__V1__TenantUsage *v, size_t counter)
{
    uint64_t value = 0;
    if (v != NULL) {
        memcpy(&value, (const char *)v + counters[counter].offset, sizeof(value));
    }
    return value / counters[counter].divisor;
}

/* `before` is NULL for a new tenant. */
static void publish(const struct catalog *c, const Sherd__V1__TenantUsage *now,
                    const Sherd__V1__TenantUsage *before)
{
    SCOPED_ARENA(a);
    const Sherd__V1__RoleDesc *role = catalog_role_by_id(c, now->role);
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, now->database);
    if (role == NULL || db == NULL) {
        return;
    }
    const char *labels = labels_of(a, db->name, role->name);
    for (size_t i = 0; i < sizeof(counters) / sizeof(counters[0]); i++) {
        if (before == NULL || value_of(now, i) > value_of(before, i)) {
            metric_add(
                metric_counter_bounded(counters[i].name, labels, counters[i].help, SERIES_MAX),
                (int64_t)(value_of(now, i) - value_of(before, i)));
        }
    }
}

static void publish_all(struct router *r, const Sherd__V1__ObserveReply *now,
                        const Sherd__V1__ObserveReply *before)
{
    SCOPED_CATALOG(c, r);
    for (size_t i = 0, k = 0; i < now->n_tenants; i++) {
        while (k < before->n_tenants &&
               tenant_usage_order(before->tenants[k], now->tenants[i]) < 0) {
            k++;
        }
        bool is_known =
            k < before->n_tenants && tenant_usage_order(before->tenants[k], now->tenants[i]) == 0;
        publish(c, now->tenants[i], is_known ? before->tenants[k] : NULL);
    }
}

static void keep_publishing(struct fiber *f, void *router)
{
    Sherd__V1__ObserveReply before = SHERD__V1__OBSERVE_REPLY__INIT;
    struct arena *of_before = NULL;
    while (!status_consume(fiber_sleep(f, ms_to_ns(LOOK_EACH_MS)))) {
        Sherd__V1__ObserveReply now = SHERD__V1__OBSERVE_REPLY__INIT;
        struct arena *a = arena_create(0);
        tenants_answer(router, a, &now);
        now.n_tenants = tenant_usage_sum(now.tenants, now.n_tenants);
        if (now.n_tenants > 0) {
            publish_all(router, &now, &before);
        }
        arena_destroy(of_before);
        of_before = a;
        before = now;
    }
    arena_destroy(of_before);
}

void tenant_metrics_start(struct router *r)
{
    task_start_cancellable(r, keep_publishing, r);
}
