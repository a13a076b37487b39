/* See tenant_usage.h. */
#include "tenant_usage.h"

#include "base/mem.h"
#include "schema/change.h"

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

void tenant_usage_tell(struct router *r, struct arena *a, size_t more, Sherd__V1__ObserveReply *out)
{
    out->tenants = ARENA_ARRAY(a, Sherd__V1__TenantUsage *, HASH_COUNT(r->tenants) + more + 1);
    for (const struct tenant_counters *e = r->tenants; e != NULL; e = e->hh.next) {
        out->tenants[out->n_tenants] = ARENA_NEW(a, Sherd__V1__TenantUsage);
        *out->tenants[out->n_tenants++] = e->usage;
    }
}

void tenant_usage_destroy(struct router *r)
{
    sweep(r, NULL);
}
