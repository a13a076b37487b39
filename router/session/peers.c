/* See peers.h. */
#include "peers.h"

#include "activity.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "metadata/node_slots.h"
#include "base/tcp.h"
#include "router_shared.h"
#include "schema/schema_txn.h"
#include "schema/schema_txn_impl.h"
#include "schema/schema_waits.h"
#include "session_internal.h"
#include "session/tenant/tenant.h"
#include "stats/redact.h"
#include "txn/summary.h"
#include "txn/txn_uses.h"

#include <stdlib.h>

#define PIDS_A_NODE 1000000u
#define PATIENCE_MS 2000
#define QUERY_SHOWN_BYTES 1023

/* ---- the sessions of this node ---- */

/* With the lock held. */
static uint32_t new_pid(const struct router *r)
{
    struct router_shared *all = r->shared;
    for (;;) {
        uint32_t n = all->pid_counter++;
        uint32_t pid = node_slot(r->meta, r->node_id) * PIDS_A_NODE + n % (PIDS_A_NODE - 1) + 1;
        bool is_taken = false;
        if (n >= PIDS_A_NODE - 1) { /* they have gone round */
            all->pid_counter = PIDS_A_NODE + n % (PIDS_A_NODE - 1);
            LIST_FOREACH(it, &all->seats)
            {
                is_taken |= LIST_ITEM(it, struct seat, link)->pid == pid;
            }
        }
        if (!is_taken) {
            return pid;
        }
    }
}

struct seat *seat_take(struct router *r, uint32_t database, uint32_t role, bool has_limits,
                       struct seat_counts *out_before)
{
    struct router_shared *all = r->shared;
    struct seat *seat = MEM_NEW(struct seat);
    *seat = (struct seat){.database = database, .role = role};
    pthread_mutex_lock(&all->lock);
    *out_before = (struct seat_counts){.all = all->seat_count};
    for (struct list *it = all->seats.next; has_limits && it != &all->seats; it = it->next) {
        const struct seat *other = LIST_ITEM(it, struct seat, link);
        out_before->of_database += other->database == database;
        out_before->of_role += other->role == role;
    }
    seat->pid = new_pid(r);
    list_push_back(&all->seats, &seat->link);
    all->seat_count++;
    pthread_mutex_unlock(&all->lock);
    return seat;
}

void seat_leave(struct router *r, struct seat *seat)
{
    pthread_mutex_lock(&r->shared->lock);
    list_unlink(&seat->link);
    r->shared->seat_count--;
    pthread_mutex_unlock(&r->shared->lock);
    mem_free(seat);
}

uint32_t seats_taken(struct router *r)
{
    pthread_mutex_lock(&r->shared->lock);
    uint32_t count = r->shared->seat_count;
    pthread_mutex_unlock(&r->shared->lock);
    return count;
}

static struct status *terminated(void)
{
    return status_sql(CANCELLED, "57P01", "terminating connection due to administrator command");
}

static struct status *end_sessions(struct fiber *f, struct router *r, void *arg)
{
    (void)f;
    (void)arg;
    LIST_FOREACH_SAFE(it, next, &r->sessions)
    {
        struct status *st = terminated();
        st->code = STATUS_UNAVAILABLE; /* so that sherd_run() tries another node */
        session_end(LIST_ITEM(it, struct session, link), st);
    }
    return NULL;
}

void peers_end_node(struct fiber *f, struct router *r)
{
    status_free(sessions_visit(f, r, end_sessions, NULL)); /* It cannot fail. */
}

static struct status *list_neighbours(struct fiber *f, struct router *r, void *arg)
{
    (void)f;
    struct buf *out = (struct buf *)arg + loop_index(r->loop);
    LIST_FOREACH(it, &r->sessions)
    {
        const struct session *s = LIST_ITEM(it, struct session, link);
        struct neighbour n = {.pid = s->id,
                              .loop = loop_index(r->loop),
                              .role = s->identity.login,
                              .is_local = strcmp(s->client, TCP_LOCAL) == 0,
                              .txn = s->txn != NULL ? txn_counter(s->txn) : 0,
                              .memory_bytes = account_used(s->account),
                              .files = temp_usage(s->account),
                              .tls = s->tls};
        buf_put(out, &n, sizeof(n));
    }
    return NULL;
}

static int by_pid(const void *a, const void *b)
{
    uint32_t x = ((const struct neighbour *)a)->pid, y = ((const struct neighbour *)b)->pid;
    return (x > y) - (x < y);
}

struct status *peers_of_node(struct fiber *f, struct router *r, struct arena *a,
                             struct neighbours *out)
{
    struct buf lists[LOOPS_MAX] = {0};
    struct status *st = sessions_visit(f, r, list_neighbours, lists);
    for (unsigned i = 1; i < LOOPS_MAX; i++) {
        buf_put_slice(&lists[0], buf_slice(&lists[i]));
        buf_deinit(&lists[i]);
    }
    out->count = lists[0].len / sizeof(*out->all);
    out->all = ARENA_ARRAY(a, struct neighbour, out->count + 1);
    slice_copy((uint8_t *)out->all, buf_slice(&lists[0]));
    buf_deinit(&lists[0]);
    qsort(out->all, out->count, sizeof(*out->all), by_pid);
    return st;
}

/* ---- answering ---- */

static void view_txn(struct arena *a, const struct txn *t, Sherd__V1__SessionView *v)
{
    const uint32_t *written;
    int nwritten = txn_written(t, &written);
    v->txn = txn_counter(t);
    v->written = ARENA_ARRAY(a, uint32_t, nwritten + 1);
    for (int i = 0; i < nwritten; i++) {
        v->written[v->n_written++] = written[i];
    }
}

static void view_lock(struct buf *all, struct arena *a, uint32_t table_id, enum table_mode mode,
                      bool is_granted)
{
    Sherd__V1__TableLockView *l = ARENA_NEW(a, Sherd__V1__TableLockView);
    sherd__v1__table_lock_view__init(l);
    l->table_id = table_id;
    l->mode = mode;
    l->is_granted = is_granted;
    buf_put(all, &l, sizeof(void *));
}

/* t is NULL if the session has only early locks, and s if the transaction has no session. */
static void view_table_locks(struct arena *a, const struct txn *t, const struct session *s,
                             Sherd__V1__SessionView *v)
{
    SCOPED_BUF(all);
    const struct router *r = t != NULL ? txn_router(t) : s->router;
    const struct schema_txn *x = s != NULL ? s->schema : NULL;
    const struct plan_dep *early = NULL;
    for (int i = 0, n = t == NULL ? early_locks_list(&s->early_locks, &early) : 0; i < n; i++) {
        view_lock(&all, a, early[i].id, early[i].mode, true);
    }
    struct table_uses uses = t != NULL ? txn_uses(t) : (struct table_uses){};
    for (int i = 0; i < uses.n; i++) {
        for (enum table_mode m = TABLE_ACCESS_SHARE; m <= TABLE_ROW_EXCLUSIVE; m++) {
            if ((uses.v[i].modes & mode_bit(m)) != 0) {
                view_lock(&all, a, uses.v[i].id, m, true);
            }
        }
    }
    for (int i = 0; x != NULL && i < x->nrequests; i++) {
        view_lock(&all, a, x->requests[i].table_id, x->requests[i].mode, i < x->ngranted);
    }
    LIST_FOREACH(it, &r->schema_waits)
    {
        const struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        if ((t != NULL ? w->txn == t : w->early == &s->early_locks) && w->table_id != 0) {
            view_lock(&all, a, w->table_id, w->mode, false);
        }
    }
    v->n_table_locks = all.len / sizeof(void *);
    v->table_locks = ARENA_ARRAY(a, Sherd__V1__TableLockView *, v->n_table_locks + 1);
    slice_copy((uint8_t *)v->table_locks, buf_slice(&all));
}

/* A statement that may hold a password or a key is shown without its constants, as in the logs. */
static char *query_shown(struct arena *a, const char *sql)
{
    if (!redact_is_needed(slice_str(sql))) {
        return arena_strdup(a, sql);
    }
    SCOPED_BUF(text);
    redact(slice_str(sql), QUERY_SHOWN_BYTES, &text);
    return arena_strndup(a, text.data, text.len);
}

void session_awaits_ready(struct session *s, bool awaits)
{
    s->activity.awaits_ready = awaits;
}

static Sherd__V1__SessionView *view_of(struct arena *a, struct session *s)
{
    const struct session_activity *doing = &s->activity;
    bool is_idle = s->running == NULL;
    /* A pipeline of libsherd has no ReadyForQuery, and is active until it commits. */
    bool is_active =
        !is_idle || doing->awaits_ready || (s->state != STATE_IDLE && !session_in_block(s));
    const char *application = session_setting(s, "application_name");
    Sherd__V1__SessionView *v = ARENA_NEW(a, Sherd__V1__SessionView);
    sherd__v1__session_view__init(v);
    v->pid = s->id;
    v->database = s->database_id;
    v->role = s->identity.login;
    v->database_name = arena_strdup(a, s->database);
    struct catalog *now = catalog_current(s->router->catalog); /* The role may have another name. */
    v->user = arena_strdup(a, role_name(now, s->identity.login));
    catalog_unref(now);
    v->application = arena_strndup(a, application, strnlen(application, 63));
    for (char *c = v->application; *c != '\0'; c++) { /* as PostgreSQL shows it */
        *c = (char)(*c >= ' ' && *c <= '~' ? *c : '?');
    }
    v->client = arena_strdup(a, s->client);
    v->connected_us = doing->connected_us;
    bool is_in_txn = session_is_failed(s) ? s->savepoint_count > 0
                                          : (is_active && doing->sender == NULL) || session_in_block(s);
    v->txn_us = is_in_txn ? s->txn_now_us : 0;
    v->query_us = doing->began_us;
    v->changed_us = is_active ? doing->began_us : doing->ended_us;
    v->state = arena_strdup(a, is_active              ? "active"
                               : session_is_failed(s) ? "idle in transaction (aborted)"
                               : session_in_block(s)  ? "idle in transaction"
                                                      : "idle");
    v->wait_type = arena_strdup(a, is_idle ? "Client" : doing->is_asleep ? "Timeout" : "");
    v->wait = arena_strdup(a, is_idle ? "ClientRead" : doing->is_asleep ? "PgSleep" : "");
    if (tenant_is_queued(s)) {
        v->wait_type = arena_strdup(a, "IPC");
        v->wait = arena_strdup(a, "StatementQueue");
    }
    v->query_id = doing->query_id;
    v->query = query_shown(a, doing->query);
    v->exported = s->exported_snapshot != 0 ? s->exported_snapshot : UINT64_MAX;
    v->node_id = s->router->node_id;
    v->incarnation = s->router->incarnation;
    v->txn_number = doing->txn_number;
    if (doing->sender != NULL) {
        v->sender = ARENA_NEW(a, Sherd__V1__SenderView);
        *v->sender = *doing->sender;
    }
    v->step = progress_step_of(s->router, s, is_idle ? NULL : s->running, a);
    if (s->txn != NULL) {
        view_txn(a, s->txn, v);
        view_table_locks(a, s->txn, s, v);
    } else if (s->early_locks.router != NULL) {
        v->txn = early_locks_holder(&s->early_locks);
        view_table_locks(a, s->txn, s, v);
    }
    return v;
}

static void answer_sessions(struct router *r, const Sherd__V1__ObserveRequest *q, struct arena *a,
                            Sherd__V1__ObserveReply *out)
{
    out->sessions = ARENA_ARRAY(a, Sherd__V1__SessionView *, r->session_count + 1);
    LIST_FOREACH_SAFE(it, next, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        if (s->is_lost || (q->pid != 0 && q->pid != s->id) ||
            (q->database != 0 && q->database != s->database_id) ||
            (q->connected_us != 0 && q->connected_us != s->activity.connected_us)) {
            continue;
        }
        out->sessions[out->n_sessions++] = view_of(a, s);
        if (q->pid != 0 && q->what == SHERD__V1__OBSERVE__OBSERVE_TERMINATE) {
            session_end(s, terminated());
        } else if (q->pid != 0 && q->what == SHERD__V1__OBSERVE__OBSERVE_CANCEL &&
                   s->running != NULL &&
                   (q->query_us == 0 || q->query_us == s->activity.began_us)) {
            fiber_cancel(s->running);
        }
    }
}

/* Forwarded transactions that run on this loop. peers_ask() adds them to their sessions. */
static void answer_borrowed(struct router *r, struct arena *a, Sherd__V1__ObserveReply *out)
{
    SCOPED_BUF(all);
    for (struct txn_summary t = {0}; txn_next(r, &t);) {
        if (t.is_borrowed && t.is_open) {
            Sherd__V1__SessionView *v = ARENA_NEW(a, Sherd__V1__SessionView);
            sherd__v1__session_view__init(v);
            view_txn(a, t.txn, v);
            view_table_locks(a, t.txn, NULL, v);
            txn_id(t.txn, &v->incarnation, &v->txn);
            buf_put(&all, &v, sizeof(void *));
        }
    }
    out->n_borrowed = all.len / sizeof(void *);
    out->borrowed = ARENA_ARRAY(a, Sherd__V1__SessionView *, out->n_borrowed + 1);
    slice_copy((uint8_t *)out->borrowed, buf_slice(&all));
}

/* A CancelRequest carries the low half of the session's secret. A wrong key is passed on as a wrong
 * secret, so that it is counted. */
static void cancel_here(struct router *r, uint32_t pid, uint32_t key)
{
    LIST_FOREACH(it, &r->sessions)
    {
        const struct session *s = LIST_ITEM(it, struct session, link);
        if (s->id == pid) {
            session_cancel(r, pid, (uint32_t)s->secret == key ? s->secret : ~s->secret);
            return;
        }
    }
}

/* A pending schema change is cancelled with the statement of its session. If there is no statement, the
 * reply names the session. */
static void cancel_job_here(struct router *r, const Sherd__V1__ObserveRequest *q, struct arena *a,
                            Sherd__V1__ObserveReply *out)
{
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        if (q->job_kind != JOB_SCHEMA || s->is_lost || s->schema == NULL ||
            s->schema->held.job_id != q->job_id) {
            continue;
        }
        out->sessions = ARENA_NEW(a, Sherd__V1__SessionView *);
        out->sessions[out->n_sessions++] = view_of(a, s);
        out->has_cancelled = s->running != NULL;
        if (s->running != NULL) {
            fiber_cancel(s->running);
        }
        return;
    }
    out->has_cancelled = q->job_kind < JOB_KIND_COUNT &&
                         registry_interrupt(r, (enum job_kind_id)q->job_kind, q->job_id);
}

static bool is_about_sessions(const Sherd__V1__ObserveRequest *q)
{
    return q->what <= SHERD__V1__OBSERVE__OBSERVE_TERMINATE ||
           q->what == SHERD__V1__OBSERVE__OBSERVE_RELOAD ||
           q->what == SHERD__V1__OBSERVE__OBSERVE_CANCEL_BY_KEY;
}

struct visit {
    const Sherd__V1__ObserveRequest *request;
    struct buf replies[LOOPS_MAX]; /* packed */
};

static struct status *answer_on_loop(struct fiber *f, struct router *r, void *arg)
{
    (void)f;
    struct visit *v = arg;
    const Sherd__V1__ObserveRequest *q = v->request;
    if (q->what == SHERD__V1__OBSERVE__OBSERVE_RELOAD) {
        r->reloaded_us = loop_wall_us(r->loop);
        LIST_FOREACH(it, &r->sessions)
        {
            LIST_ITEM(it, struct session, link)->identity.reload_at = q->revision;
        }
    } else if (q->what == SHERD__V1__OBSERVE__OBSERVE_CANCEL_BY_KEY) {
        cancel_here(r, q->pid, q->key);
    } else {
        SCOPED_ARENA(a);
        Sherd__V1__ObserveReply reply = SHERD__V1__OBSERVE_REPLY__INIT;
        answer_sessions(r, q, a, &reply);
        if (q->pid == 0) {
            answer_borrowed(r, a, &reply);
        }
        buf_put_slice(&v->replies[loop_index(r->loop)], pb_pack_in(&reply, a));
    }
    return NULL;
}

/* Loop 0 answers for all, because sessions move between the loops. */
static struct status *answer_for_node(struct fiber *f, struct router *r,
                                      const Sherd__V1__ObserveRequest *q, struct arena *a,
                                      Sherd__V1__ObserveReply **out)
{
    struct visit v = {.request = q};
    task_enter(r);
    struct status *st = sessions_visit(f, r, answer_on_loop, &v);
    task_leave(r);
    for (unsigned i = 1; i < LOOPS_MAX; i++) { /* Packed messages join by their repeated fields. */
        buf_put_slice(&v.replies[0], buf_slice(&v.replies[i]));
        buf_deinit(&v.replies[i]);
    }
    struct slice all = arena_copy(a, buf_slice(&v.replies[0]));
    buf_deinit(&v.replies[0]);
    return st != NULL ? st : pb_unpack(&sherd__v1__observe_reply__descriptor, a, all, (void **)out);
}

/* Privileges have been checked by the router that asks. */
static struct status *answer(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *router)
{
    const Sherd__V1__ObserveRequest *q = request;
    Sherd__V1__ObserveReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__ObserveReply);
    sherd__v1__observe_reply__init(reply);
    if (is_about_sessions(q)) {
        TRY(router_is_first(router) ? answer_for_node(f, router, q, ctx->arena, &reply) : NULL);
    } else if (q->what == SHERD__V1__OBSERVE__OBSERVE_CANCEL_JOB) {
        cancel_job_here(router, q, ctx->arena, reply);
    } else if (q->what == SHERD__V1__OBSERVE__OBSERVE_TENANTS) {
        tenants_answer(router, ctx->arena, reply);
    } else {
        usage_answer(router, q, ctx->arena, reply);
    }
    *out_reply = reply;
    return NULL;
}

static void add_reply(struct arena *a, void *sum, const void *reply);

void peers_register(struct router *r)
{
    rpc_register(r->rpc, RPC_COORDINATOR_OBSERVE, answer, r, false);
    rpc_set_join(r->rpc, RPC_COORDINATOR_OBSERVE, add_reply);
}

void peers_unregister(struct router *r)
{
    rpc_register(r->rpc, RPC_COORDINATOR_OBSERVE, NULL, NULL, false);
}

/* ---- asking ---- */

/* Two arrays of pointers as one. */
static void *joined(struct arena *a, const void *first, size_t *count, const void *more,
                    size_t more_count)
{
    void **all = ARENA_ARRAY(a, void *, *count + more_count + 1);
    if (*count > 0) {
        memcpy(all, first, sizeof(*all) * *count);
    }
    if (more_count > 0) {
        memcpy(all + *count, more, sizeof(*all) * more_count);
    }
    *count += more_count;
    return all;
}

static void add_reply(struct arena *a, void *sum, const void *reply)
{
    const Sherd__V1__ObserveReply *x = reply;
    Sherd__V1__ObserveReply *to = sum;
    to->sessions = joined(a, to->sessions, &to->n_sessions, x->sessions, x->n_sessions);
    to->statements = joined(a, to->statements, &to->n_statements, x->statements, x->n_statements);
    to->relations = joined(a, to->relations, &to->n_relations, x->relations, x->n_relations);
    to->tenants = joined(a, to->tenants, &to->n_tenants, x->tenants, x->n_tenants);
    to->borrowed = joined(a, to->borrowed, &to->n_borrowed, x->borrowed, x->n_borrowed);
    to->plans = joined(a, to->plans, &to->n_plans, x->plans, x->n_plans);
    to->evicted += x->evicted;
    to->has_cancelled |= x->has_cancelled;
    to->reset_us = x->reset_us > to->reset_us ? x->reset_us : to->reset_us;
}

static void add_borrowed(Sherd__V1__ObserveReply *all)
{
    for (size_t i = 0; i < all->n_borrowed; i++) {
        const Sherd__V1__SessionView *b = all->borrowed[i];
        for (size_t k = 0; k < all->n_sessions; k++) {
            Sherd__V1__SessionView *s = all->sessions[k];
            if (s->txn == b->txn && s->incarnation == b->incarnation) {
                s->n_written = b->n_written;
                s->written = b->written;
                s->n_table_locks = b->n_table_locks;
                s->table_locks = b->table_locks;
            }
        }
    }
}

/* This one is among them also before its copy of the metadata says so. */
static size_t routers_for(struct router *r, uint32_t pid, uint64_t out[NODE_LIST_MAX + 1])
{
    size_t known = router_nodes(r->meta, out + 1, NODE_LIST_MAX), n = 0;
    out[0] = r->node_id;
    for (size_t i = 0; i <= known; i++) {
        if ((i == 0 || out[i] != r->node_id) &&
            (pid == 0 || node_slot(r->meta, out[i]) == pid / PIDS_A_NODE)) {
            out[n++] = out[i];
        }
    }
    return n;
}

void session_cancel_by_key(struct fiber *f, struct router *r, uint32_t pid, uint32_t key)
{
    uint64_t nodes[NODE_LIST_MAX + 1];
    size_t n = pid != 0 ? routers_for(r, pid, nodes) : 0;
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    q.what = SHERD__V1__OBSERVE__OBSERVE_CANCEL_BY_KEY;
    q.pid = pid;
    q.key = key;
    SCOPED_ARENA(a);
    uint64_t outer = fiber_deadline(f);
    fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(PATIENCE_MS));
    for (size_t i = 0; i < n; i++) {
        void *reply;
        /* The protocol has no answer to a CancelRequest, so there is nobody to tell of an error. */
        status_consume(rpc_call(f, r->rpc, nodes[i], RPC_COORDINATOR_OBSERVE, &q, a, &reply));
    }
    fiber_set_deadline(f, outer);
}

/* The session and out_is_whole may be NULL. */
static struct status *ask(struct fiber *f, struct router *r, struct session *s,
                          const Sherd__V1__ObserveRequest *q, struct arena *a,
                          Sherd__V1__ObserveReply *out, bool *out_is_whole)
{
    uint64_t nodes[NODE_LIST_MAX + 1];
    size_t n = routers_for(r, q->pid, nodes);
    struct rpc_call *calls = ARENA_ARRAY(a, struct rpc_call, n + 1);
    struct status **errors = ARENA_ARRAY(a, struct status *, n + 1);
    uint64_t outer = fiber_deadline(f), limit = loop_clock_ns(r->loop) + ms_to_ns(PATIENCE_MS);
    fiber_set_deadline(f, outer == 0 || limit < outer ? limit : outer);
    for (size_t i = 0; i < n; i++) {
        rpc_start(f, r->rpc, nodes[i], RPC_COORDINATOR_OBSERVE, q, a, &calls[i]);
    }
    for (size_t i = 0; i < n; i++) {
        errors[i] = rpc_wait(f, &calls[i]);
    }
    fiber_set_deadline(f, outer);
    struct status *st = fiber_check(f);
    sherd__v1__observe_reply__init(out);
    size_t answers = 0;
    for (size_t i = 0; i < n; i++) {
        unsigned long long node = nodes[i];
        if (errors[i] == NULL) {
            add_reply(a, out, calls[i].reply);
            answers++;
        } else if (st == NULL && q->pid != 0) {
            st = status_sql(INVALID, "55000", "node %llu, which has PID %u, does not answer (%s)",
                            node, q->pid, errors[i]->message);
        } else if (st == NULL && s != NULL) {
            session_warn(s, "01000",
                         arena_printf(a, "node %llu does not answer (%s): it is left out", node,
                                      errors[i]->message));
        }
        status_free(errors[i]);
    }
    if (out_is_whole != NULL) {
        *out_is_whole = answers == n;
    }
    add_borrowed(out);
    return st != NULL ? st : arena_reserve(a, 0);
}

struct status *peers_ask(struct fiber *f, struct session *s, const Sherd__V1__ObserveRequest *q,
                         struct arena *a, Sherd__V1__ObserveReply *out)
{
    return ask(f, s->router, s, q, a, out, NULL);
}

struct status *peers_ask_quietly(struct fiber *f, struct router *r,
                                 const Sherd__V1__ObserveRequest *q, struct arena *a,
                                 Sherd__V1__ObserveReply *out, bool *out_is_whole)
{
    return ask(f, r, NULL, q, a, out, out_is_whole);
}

struct status *peers_list_jobs(struct fiber *f, struct router *r, struct arena *a,
                               bool with_restricted, struct job_list *out)
{
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    Sherd__V1__ObserveReply all = SHERD__V1__OBSERVE_REPLY__INIT;
    *out = registry_list(r, a, with_restricted);
    struct status *st = progress_is_wanted(out) ? ask(f, r, NULL, &q, a, &all, NULL) : NULL;
    progress_complete(r, out, &all);
    return st;
}
