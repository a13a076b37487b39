/* See grpc_sessions.h. */
#include "grpc_sessions.h"

#include "api/status_pb.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/release.h"
#include "base/scoped.h"
#include "catalog/site.h"
#include "grpc_execute.h"
#include "login.h"
#include "metadata/lead.h"
#include "router/session.h"
#include "session/client_state.h"
#include "session/functions/advisory_held.h"
#include "session/services.h"

#include <uthash.h>

#define IDLE_MS 600000
#define ORPHAN_MS 3000
#define SWEEP_MS 1000
#define REQUESTS_A_TURN 16
#define NODES_MAX 256        /* that a client is told of */
#define NOTIFICATIONS_MAX 64 /* in one message */

/* A HoldSession call. It is no user of the session, so its idle timeouts still apply. */
struct hold {
    struct remote_session *session; /* NULL once it has ended */
    struct status *why;             /* it has ended, unless the client has closed it */
    uint64_t notifications;         /* that it has sent */
    struct cond changed;
};

struct remote_session {
    uint8_t handle[GRPC_HANDLE_BYTES];
    struct session *session;
    struct fmutex mutex;
    uint64_t used_ns;
    uint64_t timeout_ns;  /* when a timeout ends it if no request comes, or 0 */
    int users;            /* requests that hold or wait for it */
    struct status *ended; /* why it was ended from outside, or NULL */
    struct hold *hold;    /* or NULL */
    bool is_orphan;       /* Its hold has ended, and no request has come since. */
    bool is_closed;
    bool is_warned; /* of its settings. The reply to OpenSession has no room for that. */
    bool has_events;
    bool is_notified;          /* A notification has come at some time, so more may be waiting. */
    struct grpc_sink *running; /* of the Execute call under way, or NULL */
    struct copy_feed feed;
    UT_hash_handle hh;
};

struct grpc_sessions {
    struct router *router;
    struct loop *loop;
    struct remote_session *sessions;
    struct fiber *sweeper; /* It runs while there are sessions. */
    struct cond sweeper_gone;
    const _Atomic bool *is_serving; /* NULL before the first hold */
    bool was_serving;
    uint64_t nodes_version; /* changes with the descriptors of the nodes, and with the lead nodes */
};

static struct grpc_sessions *sessions_of(struct router *r)
{
    if (r->grpc == NULL) {
        r->grpc = MEM_NEW(struct grpc_sessions);
        r->grpc->router = r;
        r->grpc->loop = r->loop;
        cond_init(&r->grpc->sweeper_gone);
    }
    return r->grpc;
}

/* ---- discovery ---- */

struct node_list {
    const struct config *config;
    struct arena *arena;
    char **addresses;
    size_t count;
    uint64_t lead_id; /* or 0 */
    char *lead;       /* its address, or "" */
};

/* A descriptor does not have ports.sdk, so all nodes are taken to have this one's. */
static bool list_node(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct node_list *l = ctx;
    Sherd__V1__NodeDesc *n = NULL;
    if (key.len == strlen("node/") + sizeof(uint64_t) &&
        !status_consume(
            pb_unpack(&sherd__v1__node_desc__descriptor, l->arena, value, (void **)&n)) &&
        n->role_router && n->address != NULL && n->state != SHERD__V1__NODE_STATE__NODE_GONE) {
        const char *host = n->address->host;
        uint32_t port = l->config->sdk_port != 0 ? l->config->sdk_port : n->address->grpc_port;
        l->addresses[l->count++] =
            arena_printf(l->arena, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
        if (get_u64(key.data + strlen("node/")) == l->lead_id) {
            l->lead = l->addresses[l->count - 1];
        }
    }
    return l->count < NODES_MAX;
}

static char **list_nodes(struct router *r, const struct session *s, struct arena *a,
                         size_t *out_count, char **out_lead)
{
    struct lead lead = lead_of_database(r->meta, session_database_id(s));
    /* Without a lead node, a pool uses all nodes, wherever they are. */
    bool uses_all = (lead.spreads_clients || lead.has_spilled) && !nodes_span_regions(r->meta);
    struct node_list l = {
        r->config,          a, ARENA_ARRAY(a, char *, NODES_MAX), 0, uses_all ? 0 : lead.node_id,
        arena_strdup(a, "")};
    meta_scan(r->meta, slice_str("node/"), list_node, &l);
    *out_count = l.count;
    *out_lead = l.lead;
    return l.addresses;
}

static bool add_revision(void *sum, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)value;
    *(uint64_t *)sum += revision;
    return true;
}

/* ---- sessions ---- */

static void wake_hold(void *session)
{
    struct remote_session *r = session;
    if (r->hold != NULL) {
        cond_broadcast(&r->hold->changed);
    }
}

static void on_notified(void *session)
{
    ((struct remote_session *)session)->is_notified = true;
    wake_hold(session);
}

static void on_ended(void *session, struct status *st)
{
    ((struct remote_session *)session)->ended = st;
}

/* Sets remote->session. */
static struct status *open_session(struct fiber *f, struct router *r, const struct sql_call *c,
                                   struct remote_session *remote)
{
    const struct rpc_context *ctx = c->context;
    struct session_options o = {.user = slice_str(c->user),
                                .database = slice_str(c->database),
                                .application_name = slice_str("grpc"),
                                .client = ctx->address,
                                .events = {.ended = on_ended, .ctx = remote}};
    o.events.notified = remote->has_events ? on_notified : NULL;
    o.login_method = login_method_shown(r, &c->login);
    o.outside_user = c->login.outside_user;
    struct status *st = session_open(f, r, &o, &remote->session);
    login_ended(r, &c->login, "grpc", st == NULL ? remote->session : NULL, st);
    return st;
}

/* NULL: there is none, or it has been closed. */
static struct remote_session *find_session(struct grpc_sessions *v,
                                           const ProtobufCBinaryData *handle)
{
    struct remote_session *r = NULL;
    if (handle->len == GRPC_HANDLE_BYTES) {
        HASH_FIND(hh, v->sessions, handle->data, GRPC_HANDLE_BYTES, r);
    }
    return r != NULL && !r->is_closed && r->ended == NULL ? r : NULL;
}

static struct status *no_such_session(void)
{
    struct status *st =
        status_hint(status_sql(NOT_FOUND, "08003", "there is no such session"),
                    "It was closed, or has been idle for too long: open a new one.");
    ASSERT(st != NULL);
    return st;
}

static void release(struct fiber *f, struct grpc_sessions *v, struct remote_session *r);

static struct status *acquire(struct fiber *f, struct grpc_sessions *v,
                              const ProtobufCBinaryData *handle, struct remote_session **out)
{
    struct remote_session *r = find_session(v, handle);
    if (r == NULL) {
        return no_such_session();
    }
    r->is_orphan = false;
    r->users++;
    struct status *st = fmutex_lock(f, &r->mutex);
    if (st != NULL) {
        r->users--;
        return st;
    }
    if (r->is_closed) { /* while this request waited */
        release(f, v, r);
        return no_such_session();
    }
    r->used_ns = loop_now_ns(v->loop);
    *out = r;
    return NULL;
}

static void remove_session(struct fiber *f, struct grpc_sessions *v, struct remote_session *r)
{
    HASH_DEL(v->sessions, r);
    if (r->hold != NULL) {
        r->hold->session = NULL;
        r->hold->why = r->ended != NULL ? status_copy(r->ended) : NULL;
        wake_hold(r);
        r->hold = NULL;
    }
    session_close(f, r->session);
    router_unplace(v->router, loop_index(v->loop));
    status_free(r->ended);
    mem_free(r);
}

static void begin_idling(struct grpc_sessions *v, struct remote_session *r)
{
    struct status *why;
    uint64_t ms = session_idle_ms(r->session, &why);
    status_free(why);
    r->used_ns = loop_now_ns(v->loop);
    r->timeout_ns = ms != 0 ? loop_clock_ns(v->loop) + ms_to_ns(ms) : 0;
}

static void leave(struct fiber *f, struct grpc_sessions *v, struct remote_session *r)
{
    begin_idling(v, r);
    r->is_closed |= r->ended != NULL || session_is_lost(r->session);
    if (r->is_notified) {
        wake_hold(r);
    }
    if (--r->users == 0 && r->is_closed) {
        fiber_mask(f); /* The call may have been cancelled. */
        remove_session(f, v, r);
        fiber_unmask(f);
    }
}

static void release(struct fiber *f, struct grpc_sessions *v, struct remote_session *r)
{
    fmutex_unlock(&r->mutex);
    leave(f, v, r);
}

static bool may_block_others(const struct session *s)
{
    return session_txn_status(s) != 'I' || advisory_is_held(s, false);
}

/* An idle session that was ended or has been idle for too long, or NULL. */
static struct remote_session *find_idle(const struct grpc_sessions *v)
{
    uint64_t now = loop_now_ns(v->loop);
    for (struct remote_session *r = v->sessions; r != NULL; r = r->hh.next) {
        if (r->users > 0) {
            continue;
        }
        if (r->ended == NULL && r->timeout_ns != 0 && now >= r->timeout_ns) {
            session_idle_ms(r->session, &r->ended);
        }
        uint64_t most = r->is_orphan && may_block_others(r->session) ? ORPHAN_MS : IDLE_MS;
        if (r->ended != NULL || (r->hold == NULL && now - r->used_ns > ms_to_ns(most))) {
            return r;
        }
    }
    return NULL;
}

static void announce_changes(struct grpc_sessions *v)
{
    uint64_t nodes_version = 0;
    meta_scan(v->router->meta, slice_str("node/"), add_revision, &nodes_version);
    meta_scan(v->router->meta, slice_str(META_KEY_LEAD), add_revision, &nodes_version);
    bool is_serving = v->is_serving == NULL || *v->is_serving;
    if (nodes_version != v->nodes_version || is_serving != v->was_serving) {
        v->nodes_version = nodes_version;
        v->was_serving = is_serving;
        for (struct remote_session *r = v->sessions; r != NULL; r = r->hh.next) {
            wake_hold(r);
        }
    }
}

static void sweep_fiber(struct fiber *f, void *arg)
{
    struct grpc_sessions *v = arg;
    while (v->sessions != NULL && !status_consume(fiber_sleep(f, ms_to_ns(SWEEP_MS)))) {
        announce_changes(v);
        fiber_mask(f);
        /* The search starts again each time, since closing a session lets others run. */
        for (struct remote_session *r = find_idle(v); r != NULL; r = find_idle(v)) {
            remove_session(f, v, r);
        }
        fiber_unmask(f);
    }
    v->sweeper = NULL;
    cond_broadcast(&v->sweeper_gone);
}

void grpc_sessions_stop(struct fiber *f, struct router *r)
{
    struct grpc_sessions *v = r->grpc;
    if (v == NULL) {
        return;
    }
    fiber_mask(f);
    while (v->sweeper != NULL) {
        fiber_cancel(v->sweeper);
        status_free(cond_wait(f, &v->sweeper_gone));
    }
    fiber_unmask(f);
    while (v->sessions != NULL) {
        ASSERT(v->sessions->users == 0);
        remove_session(f, v, v->sessions);
    }
    mem_free(v);
    r->grpc = NULL;
}

struct status *grpc_session_open(struct fiber *f, struct router *router, void *call)
{
    struct sql_call *c = call;
    struct grpc_sessions *v = sessions_of(router);
    const Sherd__V1__OpenSessionRequest *q = c->request;
    struct remote_session *r = MEM_NEW(struct remote_session);
    r->has_events = q->events;
    struct status *st = open_session(f, router, c, r);
    for (size_t i = 0; st == NULL && i < q->n_settings; i++) {
        st = session_set(r->session, slice_str(q->settings[i]->key),
                         slice_str(q->settings[i]->value));
    }
    if (st != NULL) {
        session_close(f, r->session);
        status_free(r->ended);
        mem_free(r);
        return st;
    }
    fmutex_init(&r->mutex);
    cond_init(&r->feed.changed);
    begin_idling(v, r);
    set_u64(r->handle, loop_random(v->loop));
    set_u64(r->handle + 8, loop_random(v->loop));
    r->handle[0] = (uint8_t)loop_index(v->loop);
    HASH_ADD(hh, v->sessions, handle, GRPC_HANDLE_BYTES, r);
    c->keeps_session = true;
    if (v->sweeper == NULL) {
        v->sweeper = fiber_spawn(v->loop, FIBER_STACK_LARGE, sweep_fiber, v);
    }
    Sherd__V1__OpenSessionReply *reply = ARENA_NEW(c->context->arena, Sherd__V1__OpenSessionReply);
    sherd__v1__open_session_reply__init(reply);
    struct slice h = arena_copy(c->context->arena, slice_make(r->handle, GRPC_HANDLE_BYTES));
    reply->session.data = (uint8_t *)(uintptr_t)h.data;
    reply->session.len = h.len;
    reply->server_version = arena_strdup(c->context->arena, release_version);
    reply->state = client_state_of(r->session, c->context->arena, 0);
    reply->nodes = list_nodes(router, r->session, c->context->arena, &reply->n_nodes, &reply->lead);
    reply->cluster_id = site_cluster_id(router);
    reply->streams = reply->skips = true;
    c->reply = reply;
    return NULL;
}

struct status *grpc_session_close(struct fiber *f, struct router *router, void *call)
{
    struct sql_call *c = call;
    struct grpc_sessions *v = sessions_of(router);
    const Sherd__V1__CloseSessionRequest *q = c->request;
    struct remote_session *r;
    struct status *st = acquire(f, v, &q->session, &r);
    if (st != NULL) {
        r = find_session(v, &q->session);
        if (r != NULL) { /* The caller has stopped waiting. No queued request may begin even so. */
            r->is_closed = true;
            r->users++;
            leave(f, v, r);
        }
        return st;
    }
    r->is_closed = true;
    release(f, v, r);
    Sherd__V1__CloseSessionReply *reply =
        ARENA_NEW(c->context->arena, Sherd__V1__CloseSessionReply);
    sherd__v1__close_session_reply__init(reply);
    c->reply = reply;
    return NULL;
}

/* As in PostgreSQL, none is delivered during a request or a transaction. */
static void take_notifications(struct remote_session *r, struct arena *a,
                               Sherd__V1__HoldSessionReply *m)
{
    struct notification n;
    m->notifications = ARENA_ARRAY(a, Sherd__V1__Notification *, NOTIFICATIONS_MAX);
    while (r->users == 0 && m->n_notifications < NOTIFICATIONS_MAX &&
           session_notification(r->session, &n)) {
        Sherd__V1__Notification *out = ARENA_NEW(a, Sherd__V1__Notification);
        sherd__v1__notification__init(out);
        out->channel = arena_strndup(a, n.channel.data, n.channel.len);
        out->payload = arena_strndup(a, n.payload.data, n.payload.len);
        out->pid = n.pid;
        m->notifications[m->n_notifications++] = out;
        r->hold->notifications++;
    }
}

/* Sends the first message of a hold, and then its events until the session ends. */
static struct status *serve_hold(struct fiber *f, struct grpc_sessions *v, struct hold *hold,
                                 struct grpc_relay *relay)
{
    SCOPED_ARENA(a);
    bool has_events = hold->session->has_events;
    uint64_t nodes_version = v->nodes_version;
    Sherd__V1__HoldSessionReply m = SHERD__V1__HOLD_SESSION_REPLY__INIT;
    for (bool is_first = true; hold->session != NULL; is_first = false) {
        bool has_news = is_first;
        if (has_events) {
            has_news |= m.not_serving != !v->was_serving;
            m.not_serving = !v->was_serving;
            take_notifications(hold->session, a, &m);
        }
        if (has_events && nodes_version != v->nodes_version) {
            nodes_version = v->nodes_version;
            m.nodes = list_nodes(v->router, hold->session->session, a, &m.n_nodes, &m.lead);
        }
        if (has_news || m.n_notifications > 0 || m.n_nodes > 0) {
            TRY(grpc_relay_send(f, relay, &m.base));
        } else {
            TRY(cond_wait(f, &hold->changed));
        }
        m.n_notifications = m.n_nodes = 0;
        m.lead = (char *)protobuf_c_empty_string;
        arena_reset(a);
    }
    if (!has_events || hold->why == NULL) {
        return NULL;
    }
    Sherd__V1__Error why;
    status_to_error(hold->why, &why);
    m.ended = &why;
    return grpc_relay_send(f, relay, &m.base);
}

struct status *grpc_session_hold(struct fiber *f, struct router *router, void *call)
{
    struct sql_call *c = call;
    struct grpc_sessions *v = sessions_of(router);
    const Sherd__V1__HoldSessionRequest *q = c->request;
    struct remote_session *r = find_session(v, &q->session);
    if (r == NULL) {
        return no_such_session();
    }
    if (r->hold != NULL) {
        return status_sql(INVALID, "55006", "the session is already held by another call");
    }
    struct hold hold = {.session = r};
    cond_init(&hold.changed);
    v->is_serving = c->is_serving;
    announce_changes(v);
    r->hold = &hold;
    struct status *st = serve_hold(f, v, &hold, c->relay);
    status_free(hold.why);
    if (hold.session != NULL) { /* A proxy may have ended the call of a client that still runs. */
        r->hold = NULL;
        r->is_orphan = true;
        r->users++;
        leave(f, v, r);
    }
    return st;
}

struct status *grpc_session_cancel(struct fiber *f, struct router *router, void *call)
{
    (void)f;
    struct sql_call *c = call;
    struct grpc_sessions *v = sessions_of(router);
    const Sherd__V1__CancelRequest *q = c->request;
    struct remote_session *r = NULL;
    if (q->session.len == GRPC_HANDLE_BYTES) {
        HASH_FIND(hh, v->sessions, q->session.data, GRPC_HANDLE_BYTES, r);
    }
    if (r != NULL && q->discard && r->running != NULL) {
        r->running->is_discarding = true;
    } else if (r != NULL && !q->discard) {
        session_cancel(router, session_id(r->session), session_secret(r->session));
    }
    Sherd__V1__CancelReply *reply = ARENA_NEW(c->context->arena, Sherd__V1__CancelReply);
    sherd__v1__cancel_reply__init(reply);
    c->reply = reply;
    return NULL;
}

/* ---- statements ---- */

struct status *grpc_session_prepare(struct fiber *f, struct router *router, void *call)
{
    struct sql_call *c = call;
    struct grpc_sessions *v = sessions_of(router);
    const Sherd__V1__PrepareStatementRequest *q = c->request;
    struct remote_session *r;
    TRY(acquire(f, v, &q->session, &r));
    Sherd__V1__PrepareStatementReply *reply =
        ARENA_NEW(c->context->arena, Sherd__V1__PrepareStatementReply);
    sherd__v1__prepare_statement_reply__init(reply);
    struct status *st = grpc_check_texts(q->sql, q->name);
    if (st == NULL) {
        st = client_prepare(f, r->session, q, c->context->arena, reply);
    }
    st = st == NULL ? session_sync(f, r->session) : st;
    if (st == NULL) {
        struct prepared *p = session_prepared(r->session, slice_str(q->name));
        const type_oid *types;
        const struct plan_column *cols;
        int n = prepared_params(p, &types);
        reply->n_param_types = (size_t)n;
        reply->param_types = ARENA_ARRAY(c->context->arena, uint32_t, n + 1);
        for (int i = 0; i < n; i++) {
            reply->param_types[i] = types[i];
        }
        n = prepared_columns(p, &cols);
        reply->n_columns = (size_t)n;
        reply->columns = grpc_columns(c->context->arena, cols, n);
        c->reply = reply;
    } else {
        session_failed(f, r->session);
    }
    release(f, v, r);
    return st;
}

static struct status *execute(struct fiber *f, struct router *router, struct sql_call *c,
                              const Sherd__V1__ExecuteRequest *q)
{
    struct grpc_sessions *v = sessions_of(router);
    struct remote_session own = {.is_warned = true}; /* for a call without a session */
    struct remote_session *r = &own;
    TRY(q->session.len > 0 ? acquire(f, v, &q->session, &r) : open_session(f, router, c, r));
    struct session *s = r->session;
    struct grpc_sink g;
    grpc_sink_init(&g, c->relay, s, q, r != &own ? &r->feed : NULL);
    if (!r->is_warned) {
        r->is_warned = true;
        session_warn_of_options(s, &g.sink);
    }
    r->running = &g;
    uint64_t commits = client_commits(s);
    struct status *st =
        q->skip_after_error && c->has_failed
            ? status_sql(INVALID, "25P02",
                         "the call was skipped, because an earlier one of its pipeline failed")
            : grpc_execute(f, router, q, &g);
    c->has_failed = st != NULL;
    r->running = NULL;
    if (r->ended != NULL && status_is(st, STATUS_CANCELLED)) {
        status_free(st);
        st = status_copy(r->ended);
    }
    st = client_error_since(s, commits, st);
    if (r != &own) {
        copy_feed_deinit(&r->feed); /* A client that waits in CopyData may not be reading. */
    }
    /* If the next two cannot be sent, the status of the call still tells the outcome. They must
     * not wait for the client, since nothing could end the session meanwhile. */
    c->relay->may_not_wait = true;
    if (!session_is_lost(s)) {
        status_free(grpc_sink_flush(f, &g));
    }
    if (q->report) {
        bool goes_on = r != &own && r->ended == NULL && !session_is_lost(s);
        c->known_state = q->known_state != 0 ? q->known_state : c->known_state;
        c->has_reported = !status_consume(grpc_sink_report(
            f, &g, st, goes_on, &c->known_state, r->hold != NULL ? r->hold->notifications : 0));
    }
    c->relay->may_not_wait = false;
    grpc_sink_deinit(&g);
    if (r != &own) {
        release(f, v, r);
    } else {
        session_close(f, s);
    }
    status_free(own.ended);
    return st;
}

struct status *grpc_session_execute(struct fiber *f, struct router *router, void *call)
{
    struct sql_call *c = call;
    struct status *st = execute(f, router, c, c->request);
    grpc_relay_leave(c->relay);
    return st;
}

/* Lets other sessions run now and then, and the hold deliver notifications. */
static struct status *pause_between(struct fiber *f, struct router *router,
                                    const struct sql_call *c, size_t done)
{
    const Sherd__V1__ExecuteStreamRequest *m = c->request;
    TRY(grpc_relay_await_room(f, c->relay));
    const struct remote_session *r = find_session(sessions_of(router), &m->session);
    return done % REQUESTS_A_TURN == 0 || (r != NULL && r->is_notified) ? fiber_yield(f)
                                                                        : fiber_check(f);
}

struct status *grpc_session_execute_all(struct fiber *f, struct router *router, void *call)
{
    struct sql_call *c = call;
    const Sherd__V1__ExecuteStreamRequest *m = c->request;
    if (m->session.len == 0) { /* Nobody has checked a login. */
        return no_such_session();
    }
    struct status *st = NULL;
    for (size_t i = 0; i < m->n_requests && c->has_reported; i++) {
        Sherd__V1__ExecuteRequest q = *m->requests[i];
        q.session = m->session;
        q.report = q.bundle = true;
        c->has_reported = false;
        st = i > 0 ? pause_between(f, router, c, i) : NULL;
        st = st == NULL ? execute(f, router, c, &q) : st;
        if (c->has_reported) {
            status_free(st);
            st = NULL;
        }
    }
    grpc_relay_leave(c->relay);
    return st;
}

/* Does not take the session: the COPY that wants the data holds it. */
struct status *grpc_session_copy_data(struct fiber *f, struct router *router, void *call)
{
    struct sql_call *c = call;
    struct grpc_sessions *v = sessions_of(router);
    const Sherd__V1__CopyDataRequest *q = c->request;
    struct remote_session *r = find_session(v, &q->session);
    if (r == NULL) {
        return no_such_session();
    }
    Sherd__V1__CopyDataReply *reply = ARENA_NEW(c->context->arena, Sherd__V1__CopyDataReply);
    sherd__v1__copy_data_reply__init(reply);
    bool is_over = false;
    r->users++;
    struct status *st = copy_feed_put(f, &r->feed, q, &is_over);
    leave(f, v, r);
    reply->over = is_over;
    c->reply = reply;
    return st;
}
