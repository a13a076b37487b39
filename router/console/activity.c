/* The sessions and the statement statistics of all routers that answer. */
#include "console_internal.h"

#include "base/audit.h"
#include "base/order.h"
#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/objects.h"
#include "session/functions/advisory.h"
#include "session/services.h"
#include "sql/datetime.h"
#include "stats/contention.h"
#include "stats/tenant_usage.h"
#include "stats/usage.h"

#include <inttypes.h>
#include <stdlib.h>

#define SESSIONS_SHOWN 2000  /* busy ones first */
#define STATEMENTS_SHOWN 100 /* for each order that the page offers */
#define CONFLICTS_SHOWN 100

static bool viewer_is(const struct console_viewer *v, const struct catalog *c, uint32_t role)
{
    return actor_is((struct actor){c, 0, v->role}, role, MEMBER_INHERITS);
}

bool console_may_watch(const struct console_viewer *v, const struct catalog *c, uint32_t role)
{
    return viewer_is(v, c, role) || viewer_is(v, c, ROLE_READ_ALL_STATS);
}

static bool may_signal(const struct console_viewer *v, const struct catalog *c, uint32_t role)
{
    return (v->is_superuser || !role_is_super(catalog_role_by_id(c, role))) &&
           (viewer_is(v, c, role) || viewer_is(v, c, ROLE_SIGNAL_BACKEND));
}

/* ---- sessions ---- */

struct seen_session {
    const Sherd__V1__SessionView *view;
    const char *lock; /* the kind of lock that it waits for, or NULL */
    uint64_t shard_id;
    uint64_t *holders; /* pids; 0 is a transaction without a session */
    size_t holder_count;
};

struct seen_sessions {
    struct seen_session *v; /* by transaction */
    struct seen_session **by_pid;
    size_t count;
};

static int by_txn(const void *a, const void *b)
{
    const Sherd__V1__SessionView *x = ((const struct seen_session *)a)->view,
                                 *y = ((const struct seen_session *)b)->view;
    return x->incarnation != y->incarnation ? order_u64(x->incarnation, y->incarnation)
                                            : order_u64(x->txn, y->txn);
}

static int by_pid(const void *a, const void *b)
{
    return order_u64((*(struct seen_session *const *)a)->view->pid,
                     (*(struct seen_session *const *)b)->view->pid);
}

static struct seen_sessions gather_sessions(const struct console_answers *all, struct arena *a)
{
    struct seen_sessions s = {0};
    for (size_t i = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        s.count += reply != NULL ? reply->n_sessions : 0;
    }
    s.v = ARENA_ARRAY(a, struct seen_session, s.count + 1);
    s.by_pid = ARENA_ARRAY(a, struct seen_session *, s.count + 1);
    for (size_t i = 0, at = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        for (size_t k = 0; reply != NULL && k < reply->n_sessions; k++, at++) {
            s.v[at].view = reply->sessions[k];
            s.by_pid[at] = &s.v[at];
        }
    }
    qsort(s.v, s.count, sizeof(*s.v), by_txn);
    qsort(s.by_pid, s.count, sizeof(void *), by_pid);
    return s;
}

static struct seen_session *with_txn(const struct seen_sessions *s, const Sherd__V1__TxnId *id)
{
    if (id == NULL || id->counter == 0) {
        return NULL;
    }
    Sherd__V1__SessionView view = {.incarnation = id->incarnation, .txn = id->counter};
    return bsearch(&(struct seen_session){.view = &view}, s->v, s->count, sizeof(*s->v), by_txn);
}

static struct seen_session *with_pid(const struct seen_sessions *s, uint32_t pid)
{
    Sherd__V1__SessionView view = {.pid = pid};
    struct seen_session wanted = {.view = &view}, *key = &wanted;
    struct seen_session **found = bsearch(&key, s->by_pid, s->count, sizeof(void *), by_pid);
    return found != NULL ? *found : NULL;
}

static void add_wait(const struct seen_sessions *s, const Sherd__V1__WaitEdge *e, struct arena *a)
{
    uint64_t incarnation;
    if (advisory_session(e->waiter, &incarnation) != 0) {
        return; /* The edge leads from a session's advisory locks to its own transaction. */
    }
    struct seen_session *waiter =
        e->session != 0 ? with_pid(s, e->session) : with_txn(s, e->waiter);
    if (waiter == NULL) {
        return;
    }
    uint64_t pid = advisory_session(e->holder, &incarnation);
    waiter->lock = e->shard_id != 0 ? "row" : pid != 0 ? "advisory" : "table";
    waiter->shard_id = e->shard_id;
    const struct seen_session *holder = pid == 0 ? with_txn(s, e->holder) : NULL;
    size_t size = waiter->holder_count * sizeof(uint64_t);
    waiter->holders = arena_grow(a, waiter->holders, size, size + sizeof(uint64_t));
    waiter->holders[waiter->holder_count++] = holder != NULL ? holder->view->pid : pid;
}

static void add_waits(struct fiber *f, struct router *r, const uint64_t *nodes, size_t count,
                      enum rpc_method m, const struct seen_sessions *s, struct arena *a)
{
    Sherd__V1__WaitsRequest q = SHERD__V1__WAITS_REQUEST__INIT;
    struct console_answers all = console_ask(f, r->rpc, nodes, count, m, &q, a);
    for (size_t i = 0; i < all.count; i++) {
        const Sherd__V1__WaitsReply *reply = all.replies[i];
        for (size_t k = 0; reply != NULL && k < reply->n_edges; k++) {
            add_wait(s, reply->edges[k], a);
        }
    }
}

/* Removes the nodes that have not answered before, so that nobody waits for them twice. */
static size_t without_silent(const struct console_answers *before, uint64_t *nodes, size_t count)
{
    for (size_t i = 0; i < before->count; i++) {
        for (size_t k = 0; before->replies[i] == NULL && k < count; k++) {
            if (nodes[k] == before->nodes[i]) {
                nodes[k] = nodes[--count];
            }
        }
    }
    return count;
}

static void put_age(struct json_writer *w, const char *key, int64_t since_us, int64_t now_us)
{
    jw_uint(w, key, since_us != 0 && now_us > since_us ? (uint64_t)(now_us - since_us) / 1000 : 0);
}

static void put_session(const struct console_viewer *v, const struct catalog *c,
                        const struct seen_session *seen, struct json_writer *w)
{
    const Sherd__V1__SessionView *s = seen->view;
    int64_t now_us = loop_wall_us(v->router->loop) - EPOCH_2000_US;
    bool is_shown = console_may_watch(v, c, s->role);
    jw_object(w, NULL);
    jw_uint(w, "pid", s->pid);
    jw_uint(w, "node", s->node_id);
    jw_text(w, "user", s->user);
    jw_text(w, "database", s->database_name);
    jw_text(w, "application", s->application);
    jw_uints(w, "blocked_by", seen->holders, seen->holder_count);
    jw_bool(w, "may_signal", may_signal(v, c, s->role));
    jw_uint(w, "connected_us", is_shown || may_signal(v, c, s->role) ? s->connected_us : 0);
    jw_uint(w, "query_us", is_shown ? s->query_us : 0);
    jw_text(w, "client", is_shown ? s->client : "");
    jw_text(w, "state", is_shown ? s->state : "hidden");
    jw_text(w, "query", is_shown ? s->query : "<insufficient privilege>");
    jw_text(w, "lock", is_shown ? seen->lock : NULL);
    jw_uint(w, "lock_shard", is_shown ? seen->shard_id : 0);
    put_age(w, "state_ms", is_shown ? s->changed_us : 0, now_us);
    put_age(w, "transaction_ms", is_shown ? s->txn_us : 0, now_us);
    jw_object_end(w);
}

void console_put_sessions(struct fiber *f, const struct console_viewer *v, struct arena *a,
                          struct json_writer *w)
{
    struct router *r = v->router;
    struct console_answers all = console_observe(f, r, SHERD__V1__OBSERVE__OBSERVE_SESSIONS, 0, a);
    struct seen_sessions s = gather_sessions(&all, a);
    bool is_any_active = false;
    for (size_t i = 0; i < s.count; i++) {
        is_any_active |= s.v[i].view->wait[0] == '\0';
    }
    if (is_any_active) {
        uint64_t nodes[NODE_LIST_MAX];
        size_t count = without_silent(&all, nodes, shard_map_nodes(r->meta, nodes, NODE_LIST_MAX));
        add_waits(f, r, nodes, count, RPC_SHARD_WAITS, &s, a);
        count = without_silent(&all, nodes, router_nodes(r->meta, nodes, NODE_LIST_MAX));
        add_waits(f, r, nodes, count, RPC_COORDINATOR_WAITS, &s, a);
    }
    const struct catalog *c = console_catalog(r, a);
    console_put_missing(w, &all);
    jw_uint(w, "total", s.count);
    jw_array(w, "sessions");
    size_t shown = 0;
    for (int idle = 0; idle <= 1; idle++) {
        for (size_t i = 0; i < s.count && shown < SESSIONS_SHOWN; i++) {
            if ((strcmp(s.by_pid[i]->view->state, "idle") == 0) == idle) {
                put_session(v, c, s.by_pid[i], w);
                shown++;
            }
        }
    }
    jw_array_end(w);
}

/* Whether the reply shows the session, and for a cancel also the statement that is meant. */
static struct status *check_target(const Sherd__V1__ObserveRequest *q,
                                   const Sherd__V1__ObserveReply *reply)
{
    if (reply == NULL || reply->n_sessions != 1) {
        return status_new(NOT_FOUND, "session %" PRIu32 " has ended", q->pid);
    }
    const Sherd__V1__SessionView *s = reply->sessions[0];
    if (q->what == SHERD__V1__OBSERVE__OBSERVE_CANCEL &&
        (strcmp(s->state, "active") != 0 || q->query_us != s->query_us)) {
        return status_new(NOT_FOUND,
                          "the statement of session %" PRIu32
                          " had already ended, so nothing was cancelled",
                          q->pid);
    }
    return NULL;
}

static struct status *send_signal(struct fiber *f, const struct console_viewer *v, uint64_t node_id,
                                  Sherd__V1__ObserveRequest *q)
{
    SCOPED_ARENA(a);
    struct router *r = v->router;
    Sherd__V1__Observe signal = q->what;
    Sherd__V1__ObserveReply *reply = NULL;
    TRY(console_check_node(r->meta, node_id));
    q->what = SHERD__V1__OBSERVE__OBSERVE_SESSIONS;
    if (q->pid != 0 && q->connected_us != 0) { /* 0 would match every session */
        TRY(rpc_call(f, r->rpc, node_id, RPC_COORDINATOR_OBSERVE, q, a, (void **)&reply));
    }
    TRY(check_target(q, reply));
    if (!may_signal(v, console_catalog(r, a), reply->sessions[0]->role)) {
        return status_hint(
            status_new(DENIED, "permission denied to signal session %" PRIu32, q->pid),
            "This needs membership in the session's role or in pg_signal_backend. Only a superuser "
            "can signal the session of a superuser.");
    }
    q->what = signal;
    TRY(check_target(q, reply)); /* A node of 1.0.0-rc.1 does not compare query_us itself. */
    TRY(rpc_call(f, r->rpc, node_id, RPC_COORDINATOR_OBSERVE, q, a, (void **)&reply));
    return check_target(q, reply); /* The reply shows the session as the signal has found it. */
}

struct status *console_signal(struct fiber *f, const struct console_viewer *v,
                              const struct console_target *target, bool terminates)
{
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    q.what =
        terminates ? SHERD__V1__OBSERVE__OBSERVE_TERMINATE : SHERD__V1__OBSERVE__OBSERVE_CANCEL;
    q.pid = target->pid;
    q.connected_us = target->connected_us;
    q.query_us = target->query_us;
    struct audit *log = v->router->audit;
    TRY(audit_admit(log));
    struct status *st = send_signal(f, v, target->node_id, &q);
    if (audit_begin(log, "admin")) {
        audit_name(log, "user", v->user);
        audit_name(log, "client", v->client);
        audit_name(log, "call", terminates ? "pg_terminate_backend" : "pg_cancel_backend");
        audit_number(log, "target", target->pid);
        audit_outcome(log, st, true);
        audit_end(log, false);
    }
    return st;
}

/* ---- statements ---- */

struct seen_statement {
    Sherd__V1__StatementUsage sum;
    uint64_t node_id; /* one that has its text */
    bool is_shown;
};

#define SUM_OF(p) (&((const struct seen_statement *)(p))->sum)

static int by_identity(const void *a, const void *b)
{
    const Sherd__V1__StatementUsage *x = SUM_OF(a), *y = SUM_OF(b);
    return x->query_id != y->query_id ? order_u64(x->query_id, y->query_id)
           : x->role != y->role       ? order_u64(x->role, y->role)
                                      : order_u64(x->database, y->database);
}

static int by_total_time(const void *a, const void *b)
{
    return order_u64(SUM_OF(b)->total_us, SUM_OF(a)->total_us);
}

static int by_longest_time(const void *a, const void *b)
{
    return order_u64(SUM_OF(b)->max_us, SUM_OF(a)->max_us);
}

static int by_calls(const void *a, const void *b)
{
    return order_u64(SUM_OF(b)->calls, SUM_OF(a)->calls);
}

/* One entry for each statement that the viewer may see. */
static struct seen_statement *sum_statements(const struct console_viewer *viewer,
                                             const struct catalog *c,
                                             const struct console_answers *all, struct arena *a,
                                             size_t *out_count)
{
    size_t total = 0, count = 0;
    for (size_t i = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        total += reply != NULL ? reply->n_statements : 0;
    }
    struct seen_statement *v = ARENA_ARRAY(a, struct seen_statement, total + 1);
    total = 0;
    for (size_t i = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        for (size_t k = 0; reply != NULL && k < reply->n_statements; k++) {
            if (reply->statements[k]->calls > 0 &&
                console_may_watch(viewer, c, reply->statements[k]->role)) {
                v[total++] = (struct seen_statement){*reply->statements[k], all->nodes[i], false};
            }
        }
    }
    qsort(v, total, sizeof(*v), by_identity);
    for (size_t i = 0; i < total; i++) {
        if (count == 0 || by_identity(&v[count - 1], &v[i]) != 0) {
            v[count++] = v[i];
            continue;
        }
        usage_sum(a, &v[count - 1].sum, &v[i].sum);
    }
    *out_count = count;
    return v;
}

static void put_statement(const struct catalog *c, const struct seen_statement *seen,
                          struct arena *a, struct json_writer *w)
{
    const Sherd__V1__StatementUsage *s = &seen->sum;
    const Sherd__V1__RoleDesc *role = catalog_role_by_id(c, s->role);
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, s->database);
    jw_object(w, NULL);
    jw_text(w, "id", arena_printf(a, "%" PRIu64, s->query_id)); /* too long for a JSON number */
    jw_uint(w, "node", seen->node_id);
    jw_uint(w, "role", s->role);
    jw_text(w, "user", role != NULL ? role->name : "");
    jw_text(w, "database", db != NULL ? db->name : "");
    jw_text(w, "query", s->query);
    jw_uint(w, "calls", s->calls);
    jw_uint(w, "rows", s->rows);
    jw_uint(w, "total_us", s->total_us);
    jw_uint(w, "max_us", s->max_us);
    struct time_use time = usage_time(s);
    jw_object(w, "parts_us");
    for (int i = 0; i < TIME_PART_COUNT; i++) {
        jw_uint(w, time_part_names[i], time.ns[i] / 1000);
    }
    jw_object_end(w);
    jw_object_end(w);
}

static int by_conflicts(const void *a, const void *b)
{
    const Sherd__V1__RelationUsage *x = a, *y = b;
    return order_u64(y->retries + y->failures, x->retries + x->failures);
}

static void put_conflicts(const struct console_viewer *v, const struct catalog *c,
                          struct console_relations all, struct json_writer *w)
{
    qsort(all.v, all.count, sizeof(*all.v), by_conflicts);
    jw_array(w, "conflicts");
    for (size_t i = 0; i < all.count && i < CONFLICTS_SHOWN; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, all.v[i].oid);
        const Sherd__V1__DatabaseDesc *db =
            t != NULL ? catalog_database_by_id(c, t->database_id) : NULL;
        if (db == NULL || all.v[i].retries + all.v[i].failures == 0 ||
            (!v->is_monitor && strcmp(db->name, v->database) != 0)) {
            continue;
        }
        jw_object(w, NULL);
        jw_text(w, "database", db->name);
        jw_text(w, "schema", schema_name(c, t->schema_id));
        jw_text(w, "name", t->name);
        jw_uint(w, "retries", all.v[i].retries);
        jw_uint(w, "failures", all.v[i].failures);
        jw_object_end(w);
    }
    jw_array_end(w);
}

static void put_contention(const struct console_viewer *viewer, const struct catalog *c,
                           const struct console_answers *all, struct arena *a,
                           struct json_writer *w)
{
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        count += reply != NULL ? reply->n_statements : 0;
    }
    Sherd__V1__StatementUsage *v = ARENA_ARRAY(a, Sherd__V1__StatementUsage, count + 1);
    count = 0;
    for (size_t i = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        for (size_t k = 0; reply != NULL && k < reply->n_statements; k++) {
            v[count] = *reply->statements[k];
            count += console_may_watch(viewer, c, v[count].role);
        }
    }
    count = contention_sum(v, count);
    jw_array(w, "contention");
    for (size_t i = 0; i < count && i < CONFLICTS_SHOWN; i++) {
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, v[i].database);
        jw_object(w, NULL);
        jw_text(w, "database", db != NULL ? db->name : "");
        jw_text(w, "query", v[i].query);
        jw_uint(w, "waits", v[i].waits);
        jw_uint(w, "wait_us", v[i].wait_us);
        jw_uint(w, "failures", v[i].failures);
        jw_text(w, "remedy", contention_remedy(&v[i]));
        jw_object_end(w);
    }
    jw_array_end(w);
}

static void put_usage(const struct console_viewer *viewer, const struct catalog *c,
                      const struct console_answers *all, struct arena *a, struct json_writer *w)
{
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        count += reply != NULL ? reply->n_tenants : 0;
    }
    Sherd__V1__TenantUsage **v = ARENA_ARRAY(a, Sherd__V1__TenantUsage *, count + 1);
    count = 0;
    for (size_t i = 0; i < all->count; i++) {
        const Sherd__V1__ObserveReply *reply = all->replies[i];
        for (size_t k = 0; reply != NULL && k < reply->n_tenants; k++) {
            v[count++] = reply->tenants[k];
        }
    }
    count = tenant_usage_sum(v, count);
    jw_array(w, "usage");
    for (size_t i = 0; i < count; i++) {
        const Sherd__V1__RoleDesc *role = catalog_role_by_id(c, v[i]->role);
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, v[i]->database);
        if (role != NULL && db != NULL && console_may_watch(viewer, c, v[i]->role)) {
            jw_object(w, NULL);
            jw_text(w, "user", role->name);
            jw_text(w, "database", db->name);
            jw_uint(w, "active", v[i]->active);
            jw_uint(w, "statements", v[i]->statements);
            jw_uint(w, "rows_read", v[i]->rows_read);
            jw_uint(w, "bytes_read", v[i]->bytes_read);
            jw_uint(w, "queued_us", v[i]->queued_ns / 1000);
            jw_uint(w, "cpu_us", v[i]->cpu_ns / 1000);
            jw_object_end(w);
        }
    }
    jw_array_end(w);
}

void console_put_statements(struct fiber *f, const struct console_viewer *v, struct arena *a,
                            struct json_writer *w)
{
    static int (*const orders[])(const void *, const void *) = {by_calls, by_longest_time,
                                                                by_total_time};
    struct console_answers all =
        console_observe(f, v->router, SHERD__V1__OBSERVE__OBSERVE_STATEMENTS, 0, a);
    struct console_answers relations =
        console_observe(f, v->router, SHERD__V1__OBSERVE__OBSERVE_RELATIONS, 0, a);
    struct console_answers tenants =
        console_observe(f, v->router, SHERD__V1__OBSERVE__OBSERVE_TENANTS, 0, a);
    const struct catalog *c = console_catalog(v->router, a);
    size_t count = 0;
    struct seen_statement *s = sum_statements(v, c, &all, a, &count);
    for (size_t k = 0; k < sizeof(orders) / sizeof(orders[0]); k++) {
        qsort(s, count, sizeof(*s), orders[k]);
        for (size_t i = 0; i < count && i < STATEMENTS_SHOWN; i++) {
            s[i].is_shown = true;
        }
    }
    uint64_t total_us = 0;
    console_put_missing(w, &all);
    jw_array(w, "statements");
    for (size_t i = 0; i < count; i++) {
        total_us += s[i].sum.total_us;
        if (s[i].is_shown) {
            put_statement(c, &s[i], a, w);
        }
    }
    jw_array_end(w);
    jw_uint(w, "total_us", total_us);
    put_conflicts(v, c, console_relations(&relations, a), w);
    put_contention(v, c, &all, a, w);
    put_usage(v, c, &tenants, a, w);
    console_put_plans(f, v, c, a, w);
}
