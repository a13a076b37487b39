/* See tenant_usage.h. */
#include "tenant_usage.h"

#include "base/mem.h"
#include "schema/change.h"
#include "txn/tenant_share.h"

#include <stdlib.h>
#include <uthash.h>

enum { SWEEP_MIN = 64 };

struct tenant_counters {
    uint64_t key;
    Sherd__V1__TenantUsage usage;
    UT_hash_handle hh;
};

/* Forgets the roles and databases that the catalog lacks. Without a catalog it forgets all. */
static void sweep(struct router *r, const struct catalog *c)
{
    struct tenant_counters *e = r->tenants;
    HASH_CLEAR(hh, r->tenants);
    while (e != NULL) {
        struct tenant_counters *next = e->hh.next;
        if (c != NULL &&
            (e->usage.sessions > 0 || (catalog_role_by_id(c, e->usage.role) != NULL &&
                                       catalog_database_by_id(c, e->usage.database) != NULL))) {
            HASH_ADD(hh, r->tenants, key, sizeof(e->key), e);
        } else {
            mem_free(e);
        }
        e = next;
    }
    r->tenants_sweep_at = 2 * HASH_COUNT(r->tenants);
}

Sherd__V1__TenantUsage *tenant_usage_hold(struct router *r, uint32_t role, uint32_t database)
{
    uint64_t key = (uint64_t)role << 32 | database;
    struct tenant_counters *e = NULL;
    if (HASH_COUNT(r->tenants) > r->tenants_sweep_at + SWEEP_MIN) {
        SCOPED_CATALOG(c, r);
        sweep(r, c);
    }
    HASH_FIND(hh, r->tenants, &key, sizeof(key), e);
    if (e == NULL) {
        e = MEM_NEW(struct tenant_counters);
        e->key = key;
        sherd__v1__tenant_usage__init(&e->usage);
        e->usage.role = role;
        e->usage.database = database;
        HASH_ADD(hh, r->tenants, key, sizeof(key), e);
    }
    e->usage.sessions++;
    return &e->usage;
}

struct telling {
    struct arena *arena;
    Sherd__V1__ObserveReply *out;
};

static void count_share(void *count, uint64_t key, uint64_t used_ns)
{
    (void)key;
    (void)used_ns;
    ++*(size_t *)count;
}

static void tell_share(void *ctx, uint64_t key, uint64_t used_ns)
{
    const struct telling *t = ctx;
    Sherd__V1__TenantUsage *v = ARENA_NEW(t->arena, Sherd__V1__TenantUsage);
    sherd__v1__tenant_usage__init(v);
    v->role = (uint32_t)(key >> 32);
    v->database = (uint32_t)(key & ~TENANT_BACKGROUND_BIT);
    v->cpu_ns = used_ns;
    t->out->tenants[t->out->n_tenants++] = v;
}

void tenant_usage_tell(struct router *r, struct arena *a, size_t more, Sherd__V1__ObserveReply *out)
{
    loop_each_share(r->loop, count_share, &more);
    out->tenants = ARENA_ARRAY(a, Sherd__V1__TenantUsage *, HASH_COUNT(r->tenants) + more + 1);
    for (const struct tenant_counters *e = r->tenants; e != NULL; e = e->hh.next) {
        out->tenants[out->n_tenants] = ARENA_NEW(a, Sherd__V1__TenantUsage);
        *out->tenants[out->n_tenants++] = e->usage;
    }
    loop_each_share(r->loop, tell_share, &(struct telling){a, out});
}

int tenant_usage_order(const Sherd__V1__TenantUsage *a, const Sherd__V1__TenantUsage *b)
{
    return a->database != b->database ? (a->database > b->database) - (a->database < b->database)
                                      : (a->role > b->role) - (a->role < b->role);
}

static int by_tenant(const void *a, const void *b)
{
    return tenant_usage_order(*(Sherd__V1__TenantUsage *const *)a,
                              *(Sherd__V1__TenantUsage *const *)b);
}

size_t tenant_usage_sum(Sherd__V1__TenantUsage **parts, size_t count)
{
    size_t tenants = 0;
    if (count > 0) {
        qsort((void *)parts, count, sizeof(*parts), by_tenant);
    }
    for (size_t i = 0; i < count; i++) {
        Sherd__V1__TenantUsage *v = parts[i], *sum = tenants > 0 ? parts[tenants - 1] : NULL;
        if (sum == NULL || tenant_usage_order(sum, v) != 0) {
            parts[tenants++] = v;
            continue;
        }
        sum->sessions += v->sessions;
        sum->active += v->active;
        sum->queued += v->queued;
        sum->statements += v->statements;
        sum->active_ns += v->active_ns;
        sum->queued_ns += v->queued_ns;
        sum->rows_read += v->rows_read;
        sum->bytes_read += v->bytes_read;
        sum->cpu_ns += v->cpu_ns;
    }
    return tenants;
}

void tenant_usage_destroy(struct router *r)
{
    sweep(r, NULL);
}
