/* See quota.h. */
#include "quota.h"

#include "catalog/acl.h"
#include "catalog/objects.h"
#include "router_internal.h"
#include "schema/change.h"
#include "session/notify/notify.h"
#include "stats/live_size.h"
#include "txn/tenant_share.h"

#include "base/log.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/scoped.h"

#include <inttypes.h>
#include <uthash.h>

enum {
    FRESH_MS = 1000,    /* A measurement is taken again after this time, or after writes of */
    ROOM_PARTS = 8,     /* one such part of the room that was left. */
    REST_FACTOR = 10,   /* The pause after a measurement is that many times as long as it took. */
    PATIENCE_MS = 2000, /* A write waits no longer for a measurement, nor for its begin than */
    BEGIN_WITHIN_MS = 500,
    QUOTA_PARTS = 128, /* A loop may write that part of the quota without waiting for one. */
};

struct space_gauge {
    uint64_t key;
    struct router *router;
    uint64_t bytes;
    uint64_t written;                           /* on this loop, since the last measurement began */
    uint64_t began_ns, ended_ns, rest_until_ns; /* of the last one that has ended; 0 at first */
    bool is_measuring;
    struct cond measured;
    UT_hash_handle hh;
};

static struct space_gauge *gauge_of(struct router *r, struct pool_limit limit)
{
    uint64_t key = (uint64_t)limit.role << 32U | limit.database;
    struct space_gauge *g = NULL;
    HASH_FIND(hh, r->gauges, &key, sizeof(key), g);
    if (g == NULL) {
        g = MEM_NEW(struct space_gauge);
        g->key = key;
        g->router = r;
        cond_init(&g->measured);
        HASH_ADD(hh, r->gauges, key, sizeof(key), g);
    }
    return g;
}

void quota_gauges_free(struct router *r)
{
    struct space_gauge *g = r->gauges;
    HASH_CLEAR(hh, r->gauges);
    while (g != NULL) {
        struct space_gauge *next = g->hh.next;
        mem_free(g);
        g = next;
    }
}

/* ---- measuring ---- */

struct choice {
    const struct catalog *catalog;
    uint32_t role, database;
    struct buf *tables; /* their ids */
};

static bool choose_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct choice *x = ctx;
    if (!table_is_view(t) && (x->database == 0 || t->database_id == x->database) &&
        (x->role == 0 || role_of_owner(x->catalog, t->owner) == x->role)) {
        buf_put_u32(x->tables, t->id);
    }
    return true;
}

static struct status *add_up(struct fiber *f, const struct space_gauge *g, uint64_t *out)
{
    SCOPED_CATALOG(c, g->router);
    SCOPED_BUF(tables);
    struct choice x = {c, (uint32_t)(g->key >> 32U), (uint32_t)g->key, &tables};
    catalog_each_table(c, choose_table, &x);
    *out = 0;
    for (size_t at = 0; at < tables.len; at += sizeof(uint32_t)) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, get_u32(tables.data + at));
        uint64_t bytes = 0;
        TRY(live_size_of(f, g->router, t, &bytes));
        *out += bytes;
    }
    return NULL;
}

static void measure(struct fiber *f, void *arg)
{
    struct space_gauge *g = arg;
    struct loop *l = g->router->loop;
    uint64_t began_ns = loop_clock_ns(l);
    uint64_t bytes = 0;
    g->written = 0;
    struct status *st = add_up(f, g, &bytes);
    if (st == NULL) {
        g->bytes = bytes;
    } else if (!g->router->is_closing) {
        LOGW("router", "a storage quota goes by an older size of its tables: %s", st->message);
    }
    status_free(st);
    g->began_ns = began_ns;
    g->ended_ns = loop_clock_ns(l);
    g->rest_until_ns = g->ended_ns + (st == NULL ? REST_FACTOR : 1) * (g->ended_ns - began_ns);
    g->is_measuring = false;
    cond_broadcast(&g->measured);
}

static void start_measuring(struct space_gauge *g)
{
    if (!g->is_measuring && !g->router->is_closing) {
        g->is_measuring = true;
        task_start_cancellable(g->router, measure, g);
    }
}

/* Waits for a measurement that begins after since_ns, but not for long. */
static struct status *await_measurement(struct fiber *f, struct space_gauge *g, uint64_t since_ns)
{
    uint64_t outer = fiber_deadline(f);
    uint64_t limit = loop_clock_ns(g->router->loop) + ms_to_ns(PATIENCE_MS);
    fiber_set_deadline(f, outer != 0 && outer < limit ? outer : limit);
    while (g->ended_ns == 0 || g->began_ns < since_ns) {
        start_measuring(g);
        if (!g->is_measuring || status_consume(cond_wait(f, &g->measured))) {
            break;
        }
    }
    fiber_set_deadline(f, outer);
    return fiber_check(f);
}

/* ---- judging ---- */

static struct status *exceeded(struct router *r, struct pool_limit limit, uint64_t bytes,
                               uint64_t inserted)
{
    SCOPED_CATALOG(c, r);
    SCOPED_BUF(whose);
    const Sherd__V1__RoleDesc *role = catalog_role_by_id(c, limit.role);
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, limit.database);
    if (role != NULL) {
        buf_printf(&whose, "role \"%s\"%s", role->name, db != NULL ? " in " : "");
    }
    if (db != NULL) {
        buf_printf(&whose, "database \"%s\"", db->name);
    }
    buf_printf(&whose, "%s", whose.len == 0 ? "the cluster" : "");
    struct status *st = status_sql(LIMIT, "53400", "the storage quota of %.*s is used up",
                                   (int)whose.len, (const char *)whose.data);
    st = status_detail(st,
                       "sherd.storage_quota is %" PRIu32 " MB. The tables hold %" PRIu64
                       " kB, and this transaction inserts %" PRIu64 " kB.",
                       limit.most, bytes >> 10U, inserted >> 10U);
    return status_hint(st, "Delete rows, drop tables, or ask a superuser to raise the quota.");
}

static struct status *check_limit(struct fiber *f, struct router *r, struct pool_limit limit,
                                  uint64_t bytes, uint64_t inserted)
{
    struct space_gauge *g = gauge_of(r, limit);
    uint64_t most = (uint64_t)limit.most << 20U;
    uint64_t now = loop_clock_ns(r->loop);
    uint64_t room = most > g->bytes ? most - g->bytes : 0;
    uint64_t rest_ns = g->rest_until_ns > now ? g->rest_until_ns - now : 0;
    /* The other loops may have written as much as this one. */
    bool may_be_full = g->written > room / loops_up(r->loop) && g->written > most / QUOTA_PARTS;
    if (g->ended_ns == 0 || may_be_full) {
        TRY(await_measurement(f, g, now));
    } else if (g->bytes + inserted > most) {
        uint64_t most_ns = ms_to_ns(BEGIN_WITHIN_MS);
        TRY(fiber_sleep(f, rest_ns < most_ns ? rest_ns : most_ns));
        TRY(await_measurement(f, g, now));
    } else if (rest_ns == 0 &&
               (now - g->ended_ns > ms_to_ns(FRESH_MS) || g->written > room / ROOM_PARTS)) {
        start_measuring(g);
    }
    if (g->bytes + inserted > most) {
        return exceeded(r, limit, g->bytes, inserted);
    }
    g->written += bytes;
    return NULL;
}

static struct status *check(struct fiber *f, struct txn_quota *base, uint32_t table_id,
                            uint64_t bytes, uint64_t inserted)
{
    const struct quota *q = CONTAINER_OF(base, struct quota, base);
    for (int i = 0; i < q->count && table_id != NOTIFY_TABLE; i++) {
        TRY(check_limit(f, q->router, q->limits[i], bytes, inserted));
    }
    return NULL;
}

void quota_init(struct quota *q, struct router *r)
{
    *q = (struct quota){.base = {check}, .router = r};
}
