/* See tenant.h. */
#include "tenant.h"

#include "overload.h"
#include "quota.h"
#include "schema/change.h"
#include "session/identity.h"
#include "session/internal.h"
#include "session/settings/setting_rows.h"
#include "statement_queue.h"
#include "stats/tenant_usage.h"
#include "txn/tenant_share.h"

#include "base/loops.h"
#include "base/mem.h"

#include <stdlib.h>
#include <strings.h>

#define CPU_WEIGHT "sherd.cpu_weight"
#define MAX_ACTIVE "sherd.max_active_statements"
#define MAX_ROWS "sherd.max_rows_read"
#define QUOTA "sherd.storage_quota"

struct tenant {
    Sherd__V1__TenantUsage *usage;
    uint64_t revision; /* of the metadata from which the limits were read */
    uint64_t max_rows; /* 0: no limit */
    struct cpu_share share;
    struct queue_place place;
    struct txn_reading reading;
    struct quota quota;
    struct overload_pass pass;
    uint64_t shared_ns;          /* fiber_shared_ns() when the statement under way began */
    uint64_t asked_ns, began_ns; /* of the statement under way; began_ns is 0 while it waits */
    bool is_busy;
};

bool tenant_is_limit(const char *setting)
{
    return strcasecmp(setting, MAX_ACTIVE) == 0 || strcasecmp(setting, MAX_ROWS) == 0 ||
           strcasecmp(setting, CPU_WEIGHT) == 0 || strcasecmp(setting, QUOTA) == 0;
}

/* ---- the limits ---- */

/* Earlier releases have stored any text under these names. What is no number is left out. */
static bool find_limit(const Sherd__V1__AccessDesc *d, const char *name, uint32_t *out)
{
    size_t len = strlen(name);
    for (size_t i = 0; d != NULL && i < d->n_settings; i++) {
        const char *text = d->settings[i];
        char *number = NULL;
        if (strncasecmp(text, name, len) == 0 && text[len] == '=' &&
            !status_consume(setting_check(setting_find(name), name, text + len + 1, "", &number))) {
            double value = 0;
            bool has_unit = setting_in_unit(setting_find(name), number, &value);
            *out = has_unit ? (uint32_t)value : (uint32_t)strtoul(number, NULL, 10);
            mem_free(number);
            return true;
        }
    }
    return false;
}

static void read_limits(struct session *s)
{
    struct tenant *t = s->tenant;
    SCOPED_CATALOG(c, s->router);
    t->revision = meta_revision(s->router->meta);
    t->max_rows = t->place.count = t->quota.count = 0;
    t->share = (struct cpu_share){0};
    if (internal_is_fixed(s)) {
        return;
    }
    t->share = tenant_share(identity_login(s), s->database_id, TENANT_WEIGHT_DEFAULT);
    if (role_is_super(catalog_role_by_id(c, identity_login(s)))) {
        return;
    }
    for (int k = 0; k < PLACE_POOLS_MAX; k++) { /* the most particular last */
        struct pool_limit limit = {.role = k >= 2 ? identity_login(s) : 0,
                                   .database = k % 2 == 1 ? s->database_id : 0};
        const Sherd__V1__AccessDesc *d =
            catalog_access(c, (struct access_id){ACL_SETTINGS, limit.role, 0, limit.database});
        uint32_t rows = 0;
        t->max_rows = find_limit(d, MAX_ROWS, &rows) ? rows : t->max_rows;
        (void)find_limit(d, CPU_WEIGHT, &t->share.weight);
        if (find_limit(d, MAX_ACTIVE, &limit.most) && limit.most > 0) {
            t->place.limits[t->place.count++] = limit;
        }
        if (find_limit(d, QUOTA, &limit.most) && limit.most > 0) {
            t->quota.limits[t->quota.count++] = limit;
        }
    }
}

/* ---- sessions and their statements ---- */

void tenant_open(struct session *s)
{
    s->tenant = MEM_NEW(struct tenant);
    s->tenant->usage = tenant_usage_hold(s->router, identity_login(s), s->database_id);
    quota_init(&s->tenant->quota, s->router);
}

static void end_statement(struct session *s);

void tenant_close(struct session *s)
{
    if (s->tenant != NULL) {
        end_statement(s);
        tenant_txn_end(s);
        s->tenant->usage->sessions--;
        mem_free(s->tenant);
        s->tenant = NULL;
    }
}

/* A session that may hold locks does not wait, since those ahead of it may be waiting for them. */
struct status *tenant_begin(struct fiber *f, struct session *s, const struct attempt *a)
{
    struct tenant *t = s->tenant;
    bool is_commit = a->is_commit;
    if (t->revision != meta_revision(s->router->meta)) {
        read_limits(s);
    }
    t->is_busy = true;
    t->usage->statements += !is_commit;
    t->began_ns = t->asked_ns = loop_clock_ns(s->router->loop);
    bool must_pass = is_commit || s->txn != NULL || s->advisory.holds != NULL;
    if (t->place.count > 0) {
        t->began_ns = 0;
        TRY(queue_enter(f, s->router, &t->place, must_pass));
        t->began_ns = loop_clock_ns(s->router->loop);
    }
    if (!must_pass && a->plan != NULL && t->share.weight != 0 &&
        !settings_values(s)->avoids_overload_control) {
        t->began_ns = 0;
        TRY(overload_enter(f, s->router, &t->pass, t->share.key ^ plan_shape(*a->plan)));
        t->began_ns =
            loop_now_ns(s->router->loop) > t->asked_ns ? loop_now_ns(s->router->loop) : t->asked_ns;
    }
    t->pass.only_reads = a->plan != NULL && plan_is_read_only(*a->plan);
    t->reading.lag_ms = overload_shard_lag(&t->pass);
    t->shared_ns = fiber_shared_ns(f);
    if (t->share.weight != 0) {
        (void)fiber_set_share(f, t->share);
    }
    return must_pass ? NULL : fiber_await_share(f);
}

uint64_t tenant_rows_read(const struct session *s)
{
    return s->tenant != NULL ? s->tenant->reading.of_try : 0;
}

/* The steps of a replay have kept to the limit before. */
void tenant_try(struct session *s, uint64_t rows_read)
{
    struct tenant *t = s->tenant;
    if (t != NULL) {
        t->reading.most = s->replay.is_running ? 0 : t->max_rows;
        t->reading.of_try = rows_read;
    }
}

/* Adds what the statement under way has used. */
static void add_statement(const struct tenant *t, uint64_t now_ns, Sherd__V1__TenantUsage *sum)
{
    uint64_t began_ns = t->began_ns != 0 ? t->began_ns : now_ns;
    sum->queued_ns += began_ns - t->asked_ns;
    sum->active_ns += now_ns - began_ns;
    sum->rows_read += t->reading.rows;
    sum->bytes_read += t->reading.bytes;
}

static void end_statement(struct session *s)
{
    struct tenant *t = s->tenant;
    if (t->is_busy) {
        queue_leave(s->router, &t->place);
        add_statement(t, loop_clock_ns(s->router->loop), t->usage);
        t->reading = (struct txn_reading){0};
        t->is_busy = false;
    }
}

void tenant_end(struct fiber *f, struct session *s)
{
    struct tenant *t = s->tenant;
    if (t->began_ns != 0) {
        overload_note(f, &t->pass, t->began_ns, fiber_shared_ns(f) - t->shared_ns, &t->reading);
    }
    end_statement(s);
    if (s->txn == NULL) {
        tenant_txn_end(s);
    }
}

/* A statement that commits by itself keeps its pass to its end. */
void tenant_txn_end(struct session *s)
{
    if (s->tenant != NULL && !s->tenant->is_busy) {
        overload_leave(&s->tenant->pass);
    }
}

struct txn_reading *tenant_reading(struct session *s)
{
    return s->tenant != NULL ? &s->tenant->reading : NULL;
}

/* A quota that is set while the transaction is open applies from the next one on. */
struct txn_quota *tenant_quota(struct session *s)
{
    struct tenant *t = s->tenant;
    if (t != NULL && !t->is_busy && t->revision != meta_revision(s->router->meta)) {
        read_limits(s);
    }
    return t != NULL && t->quota.count > 0 ? &t->quota.base : NULL;
}

bool tenant_is_queued(const struct session *s)
{
    return s->tenant != NULL && s->tenant->is_busy && s->tenant->began_ns == 0;
}

/* A statement under way is an entry of its own, so that a runaway one shows before it has ended. */
void tenants_answer(struct router *r, struct arena *a, Sherd__V1__ObserveReply *out)
{
    tenant_usage_tell(r, a, r->session_count, out);
    LIST_FOREACH(it, &r->sessions)
    {
        const struct tenant *t = LIST_ITEM(it, struct session, link)->tenant;
        if (t == NULL || !t->is_busy) {
            continue;
        }
        Sherd__V1__TenantUsage *v = ARENA_NEW(a, Sherd__V1__TenantUsage);
        sherd__v1__tenant_usage__init(v);
        v->role = t->usage->role;
        v->database = t->usage->database;
        v->queued = t->began_ns == 0;
        v->active = t->began_ns != 0;
        add_statement(t, loop_clock_ns(r->loop), v);
        out->tenants[out->n_tenants++] = v;
    }
}
