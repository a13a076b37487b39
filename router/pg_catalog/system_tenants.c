/* sherd_usage: what each login role has used in each database, summed over all routers. */
#include "system_internal.h"

#include "session/identity.h"
#include "session/peers.h"

#include <stdlib.h>

#define NS_PER_MS 1e6

typedef Sherd__V1__TenantUsage tenant_usage;

static int by_tenant(const void *a, const void *b)
{
    const tenant_usage *x = *(tenant_usage *const *)a, *y = *(tenant_usage *const *)b;
    return x->database != y->database ? (x->database > y->database) - (x->database < y->database)
                                      : (x->role > y->role) - (x->role < y->role);
}

static void add(tenant_usage *sum, const tenant_usage *v)
{
    sum->sessions += v->sessions;
    sum->active += v->active;
    sum->queued += v->queued;
    sum->statements += v->statements;
    sum->active_ns += v->active_ns;
    sum->queued_ns += v->queued_ns;
    sum->rows_read += v->rows_read;
    sum->bytes_read += v->bytes_read;
}

static void put_tenant(struct row_maker *m, const tenant_usage *v)
{
    const Sherd__V1__RoleDesc *role = catalog_role_by_id(m->c, v->role);
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(m->c, v->database);
    if (role == NULL || db == NULL || !identity_may_watch(m->x->env.session, v->role)) {
        return;
    }
    put_text(m, db->name);
    put_text(m, role->name);
    put_int(m, v->sessions);
    put_int(m, v->active);
    put_int(m, v->queued);
    put_int(m, (int64_t)v->statements);
    put_float(m, (double)v->active_ns / NS_PER_MS);
    put_float(m, (double)v->queued_ns / NS_PER_MS);
    put_int(m, (int64_t)v->rows_read);
    put_int(m, (int64_t)v->bytes_read);
    row_end(m);
}

FILL(sherd_usage)
{
    struct row_maker m;
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    Sherd__V1__ObserveReply all;
    q.what = SHERD__V1__OBSERVE__OBSERVE_TENANTS;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_usage");
    TRY(peers_ask(f, x->env.session, &q, x->arena, &all));
    tenant_usage **v = all.tenants;
    if (all.n_tenants > 0) {
        qsort((void *)v, all.n_tenants, sizeof(*v), by_tenant);
    }
    for (size_t i = 0; i < all.n_tenants;) {
        tenant_usage sum = *v[i];
        while (++i < all.n_tenants && by_tenant(&v[i - 1], &v[i]) == 0) {
            add(&sum, v[i]);
        }
        put_tenant(&m, &sum);
    }
    return NULL;
}
