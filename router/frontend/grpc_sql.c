/*
 * sherd.v1.Sql over gRPC: sessions by secret handle, statements with streamed results.
 *
 * A session serves one request at a time (a mutex between fibers); it ends when closed, or after
 * IDLE_MS without a request, or when one of its own idle timeouts has passed (looked at each
 * second). An Execute without a session runs in one of its own.
 */
#include "grpc_login.h"
#include "grpc_sink.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/release.h"
#include "login.h"
#include "router/session.h"

#include <uthash.h>

#define HANDLE_BYTES 16
#define IDLE_MS 600000
#define SWEEP_MS 1000

struct remote_session {
    uint8_t handle[HANDLE_BYTES];
    struct session *session;
    struct fmutex mutex;
    uint64_t used_ns;
    int users; /* requests that hold or wait for it */
    bool is_closed;
    struct copy_feed feed;
    UT_hash_handle hh;
};

struct service {
    struct loop *loop;
    struct router **router;
    struct remote_session *sessions;
    struct grpc_login *login;
    struct timer sweep;
};

static struct service *service; /* one per process */

static struct status *ready(const struct service *v)
{
    return *v->router != NULL && v->login != NULL
               ? NULL
               : status_hint(status_new(UNAVAILABLE, "the node is starting, or has no router role"),
                             "Try again, or another node.");
}

/* ---- sessions ---- */

static struct status *open_session(struct fiber *f, struct service *v,
                                   const struct rpc_context *ctx, const char *user,
                                   const char *database, struct session **out)
{
    user = user[0] != '\0' ? user : "sherd";
    database = database[0] != '\0' ? database : "sherd";
    struct status *st = grpc_login_check(f, v->login, *v->router, ctx, user, database);
    st = st == NULL ? ready(v) : st; /* it may have gone meanwhile */
    struct session_options o = {.user = slice_str(user),
                                .database = slice_str(database),
                                .application_name = slice_str("grpc"),
                                .client = ctx->address};
    st = st == NULL ? session_open(f, *v->router, &o, out) : st;
    if (*v->router != NULL) {
        const struct login l = {user, database, ctx->address, ctx->certified};
        login_ended(*v->router, &l, "grpc", st == NULL ? *out : NULL, st);
    }
    return st;
}

static struct status *find_session(struct service *v, const ProtobufCBinaryData *handle,
                                   struct remote_session **out)
{
    struct remote_session *r = NULL;
    if (handle->len == HANDLE_BYTES) {
        HASH_FIND(hh, v->sessions, handle->data, HANDLE_BYTES, r);
    }
    if (r == NULL || r->is_closed) {
        return status_hint(status_sql(NOT_FOUND, "08003", "there is no such session"),
                           "It was closed, or has been idle for too long: open a new one.");
    }
    *out = r;
    return NULL;
}

static struct status *acquire(struct fiber *f, struct service *v, const ProtobufCBinaryData *handle,
                              struct remote_session **out)
{
    struct remote_session *r;
    TRY(find_session(v, handle, &r));
    r->users++;
    struct status *st = fmutex_lock(f, &r->mutex);
    if (st != NULL) {
        r->users--;
        return st;
    }
    r->used_ns = loop_now_ns(v->loop);
    *out = r;
    return NULL;
}

static void remove_session(struct fiber *f, struct service *v, struct remote_session *r)
{
    HASH_DEL(v->sessions, r);
    session_close(f, r->session);
    mem_free(r);
}

static void leave(struct fiber *f, struct service *v, struct remote_session *r)
{
    r->used_ns = loop_now_ns(v->loop);
    r->is_closed |= session_is_lost(r->session);
    if (--r->users == 0 && r->is_closed) {
        remove_session(f, v, r);
    }
}

static void release(struct fiber *f, struct service *v, struct remote_session *r)
{
    fmutex_unlock(&r->mutex);
    leave(f, v, r);
}

/* One that has been idle for too long, or NULL. */
static struct remote_session *find_idle(const struct service *v)
{
    uint64_t now = loop_now_ns(v->loop);
    for (struct remote_session *r = v->sessions; r != NULL; r = r->hh.next) {
        if (r->users > 0) {
            continue;
        }
        struct status *why;
        uint64_t ms = session_idle_ms(r->session, &why);
        status_free(why);
        ms = ms == 0 || ms > IDLE_MS ? IDLE_MS : ms;
        if (now - r->used_ns > ms_to_ns(ms)) {
            return r;
        }
    }
    return NULL;
}

static void sweep_fiber(struct fiber *f, void *arg)
{
    struct service *v = arg;
    struct remote_session *r;
    while ((r = find_idle(v)) != NULL) { /* anew each time: closing one lets others go */
        remove_session(f, v, r);
    }
    timer_start(v->loop, &v->sweep, ms_to_ns(SWEEP_MS));
}

static void sweep(struct timer *t)
{
    struct service *v = CONTAINER_OF(t, struct service, sweep);
    fiber_spawn(v->loop, FIBER_STACK_SMALL, sweep_fiber, v);
}

static struct status *handle_open(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct service *v = handler_ctx;
    const Sherd__V1__OpenSessionRequest *q = request;
    TRY(ready(v));
    struct session *s;
    TRY(open_session(f, v, ctx, q->user, q->database, &s));
    for (size_t i = 0; i < q->n_settings; i++) {
        struct status *st =
            session_set(s, slice_str(q->settings[i]->key), slice_str(q->settings[i]->value));
        if (st != NULL) {
            session_close(f, s);
            return st;
        }
    }
    struct remote_session *r = MEM_NEW(struct remote_session);
    r->session = s;
    fmutex_init(&r->mutex);
    cond_init(&r->feed.changed);
    r->used_ns = loop_now_ns(v->loop);
    set_u64(r->handle, loop_random(v->loop));
    set_u64(r->handle + 8, loop_random(v->loop));
    HASH_ADD(hh, v->sessions, handle, HANDLE_BYTES, r);
    Sherd__V1__OpenSessionReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__OpenSessionReply);
    sherd__v1__open_session_reply__init(reply);
    struct slice h = arena_copy(ctx->arena, slice_make(r->handle, HANDLE_BYTES));
    reply->session.data = (uint8_t *)(uintptr_t)h.data;
    reply->session.len = h.len;
    reply->server_version = arena_strdup(ctx->arena, release_version);
    *out_reply = reply;
    return NULL;
}

static struct status *handle_close(struct fiber *f, struct rpc_context *ctx, const void *request,
                                   void **out_reply, void *handler_ctx)
{
    struct service *v = handler_ctx;
    const Sherd__V1__CloseSessionRequest *q = request;
    struct remote_session *r;
    TRY(acquire(f, v, &q->session, &r));
    r->is_closed = true;
    release(f, v, r);
    Sherd__V1__CloseSessionReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__CloseSessionReply);
    sherd__v1__close_session_reply__init(reply);
    *out_reply = reply;
    return NULL;
}

static struct status *handle_cancel(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, void *handler_ctx)
{
    (void)f;
    struct service *v = handler_ctx;
    const Sherd__V1__CancelRequest *q = request;
    struct remote_session *r = NULL;
    if (q->session.len == HANDLE_BYTES) {
        HASH_FIND(hh, v->sessions, q->session.data, HANDLE_BYTES, r);
    }
    if (r != NULL && *v->router != NULL) {
        session_cancel(*v->router, session_id(r->session), session_secret(r->session));
    }
    Sherd__V1__CancelReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__CancelReply);
    sherd__v1__cancel_reply__init(reply);
    *out_reply = reply;
    return NULL;
}

/* ---- statements ---- */

/* Unpacked strings have no zero byte (the front refuses it), but may be any other bytes. */
static struct status *check_texts(const char *sql, const char *name)
{
    TRY(type_check_text(slice_str(sql)));
    return type_check_text(slice_str(name));
}

static struct status *handle_prepare(struct fiber *f, struct rpc_context *ctx, const void *request,
                                     void **out_reply, void *handler_ctx)
{
    struct service *v = handler_ctx;
    const Sherd__V1__PrepareStatementRequest *q = request;
    TRY(ready(v));
    TRY(check_texts(q->sql, q->name));
    struct remote_session *r;
    TRY(acquire(f, v, &q->session, &r));
    struct status *st = session_prepare(f, r->session, slice_str(q->name), slice_str(q->sql),
                                        q->param_types, (int)q->n_param_types);
    if (st == NULL) {
        struct prepared *p = session_prepared(r->session, slice_str(q->name));
        Sherd__V1__PrepareStatementReply *reply =
            ARENA_NEW(ctx->arena, Sherd__V1__PrepareStatementReply);
        sherd__v1__prepare_statement_reply__init(reply);
        const type_oid *types;
        const struct plan_column *cols;
        int n = prepared_params(p, &types);
        reply->n_param_types = (size_t)n;
        reply->param_types = ARENA_ARRAY(ctx->arena, uint32_t, n + 1);
        for (int i = 0; i < n; i++) {
            reply->param_types[i] = types[i];
        }
        n = prepared_columns(p, &cols);
        reply->n_columns = (size_t)n;
        reply->columns = grpc_columns(ctx->arena, cols, n);
        *out_reply = reply;
    } else {
        session_failed(f, r->session);
    }
    release(f, v, r);
    return st;
}

static struct status *execute_prepared(struct fiber *f, struct session *s,
                                       const Sherd__V1__ExecuteRequest *q, struct slice name,
                                       struct grpc_sink *g)
{
    struct prepared *p = session_prepared(s, name);
    if (p == NULL) {
        return status_sql(NOT_FOUND, "26000", "prepared statement \"%.*s\" does not exist",
                          (int)name.len, (const char *)name.data);
    }
    const type_oid *types;
    int n = prepared_params(p, &types);
    if ((size_t)n != q->n_params) {
        return status_sql(INVALID, "08P01", "%zu parameters were given, the statement takes %d",
                          q->n_params, n);
    }
    struct arena *a = session_bind_arena(s);
    struct datum *params = ARENA_ARRAY(a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__Value *value = q->params[i];
        switch (value->kind_case) {
        case SHERD__V1__VALUE__KIND_TEXT:
            TRY(type_input(a, session_io(s), types[i], -1, arena_copy(a, slice_str(value->text)),
                           &params[i]));
            break;
        case SHERD__V1__VALUE__KIND_BINARY:
            TRY(type_recv(a, session_io(s), types[i], -1,
                          arena_copy(a, slice_make(value->binary.data, value->binary.len)),
                          &params[i]));
            break;
        default:
            params[i] = DATUM_NULL;
        }
    }
    TRY(session_bind(f, s, slice_str(""), p, params, n, NULL, 0));
    struct portal *portal = session_portal(s, slice_str(""));
    const struct plan_column *cols;
    int ncols = portal_columns(portal, &cols);
    if (ncols > 0) {
        TRY(g->sink.columns(f, &g->sink, cols, ncols));
    }
    bool suspended;
    session_expect_sync(s);
    TRY(session_execute(f, s, portal, 0, &g->sink, &suspended));
    return session_sync(f, s);
}

struct execution {
    struct session *session;
    const Sherd__V1__ExecuteRequest *request;
    struct grpc_sink *sink;
};

static struct status *execute(struct fiber *f, void *arg)
{
    struct execution *x = arg;
    struct session *s = x->session;
    const Sherd__V1__ExecuteRequest *q = x->request;
    struct status *st;
    if (q->prepared[0] != '\0') {
        st = execute_prepared(f, s, q, slice_str(q->prepared), x->sink);
    } else if (q->n_params > 0) {
        st = session_prepare(f, s, slice_str(""), slice_str(q->sql), NULL, 0);
        if (st == NULL) {
            st = execute_prepared(f, s, q, slice_str(""), x->sink);
        }
    } else {
        st = session_simple(f, s, slice_str(q->sql), &x->sink->sink);
    }
    if (st != NULL) {
        session_failed(f, s);
        (void)status_consume(grpc_sink_flush(f, x->sink)); /* the error is what matters */
    }
    return st;
}

static struct status *handle_execute(struct fiber *f, struct rpc_context *ctx, const void *request,
                                     struct grpc_stream *stream, void *handler_ctx)
{
    struct service *v = handler_ctx;
    const Sherd__V1__ExecuteRequest *q = request;
    TRY(ready(v));
    TRY(check_texts(q->sql, q->prepared));
    struct remote_session *r = NULL;
    struct session *s;
    if (q->session.len > 0) {
        TRY(acquire(f, v, &q->session, &r));
        s = r->session;
    } else {
        TRY(open_session(f, v, ctx, q->user, q->database, &s));
    }
    struct grpc_sink g;
    grpc_sink_init(&g, stream, s, q, r != NULL ? &r->feed : NULL);
    struct execution x = {s, q, &g};
    struct status *st = session_run(f, s, execute, &x);
    grpc_sink_deinit(&g);
    if (r != NULL) {
        release(f, v, r);
    } else {
        session_close(f, s);
    }
    return st;
}

/* Does not take the session: the COPY that wants the data holds it. */
static struct status *handle_copy_data(struct fiber *f, struct rpc_context *ctx,
                                       const void *request, void **out_reply, void *handler_ctx)
{
    struct service *v = handler_ctx;
    const Sherd__V1__CopyDataRequest *q = request;
    struct remote_session *r;
    TRY(type_check_text(slice_str(q->failure)));
    TRY(find_session(v, &q->session, &r));
    Sherd__V1__CopyDataReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__CopyDataReply);
    sherd__v1__copy_data_reply__init(reply);
    bool is_over = false;
    r->users++;
    struct status *st = copy_feed_put(f, &r->feed, q, &is_over);
    leave(f, v, r);
    reply->over = is_over;
    *out_reply = reply;
    return st;
}

void grpc_sql_register(struct grpc_front *front, struct loop *l, struct router **r)
{
    ASSERT(service == NULL);
    service = MEM_NEW(struct service);
    service->loop = l;
    service->router = r;
    service->login = grpc_login_create(l);
    service->sweep.fire = sweep;
    timer_start(l, &service->sweep, ms_to_ns(SWEEP_MS));
    grpc_sql_serve(front);
}

struct status *grpc_sql_superuser(struct fiber *f, const struct rpc_context *caller,
                                  bool or_monitor)
{
    TRY(ready(service));
    return grpc_login_superuser(f, service->login, *service->router, caller, or_monitor);
}

void grpc_sql_serve(struct grpc_front *front)
{
    grpc_front_unary(front, "/sherd.v1.Sql/OpenSession",
                     &sherd__v1__open_session_request__descriptor, handle_open, service);
    grpc_front_unary(front, "/sherd.v1.Sql/CloseSession",
                     &sherd__v1__close_session_request__descriptor, handle_close, service);
    grpc_front_unary(front, "/sherd.v1.Sql/PrepareStatement",
                     &sherd__v1__prepare_statement_request__descriptor, handle_prepare, service);
    grpc_front_streaming(front, "/sherd.v1.Sql/Execute", &sherd__v1__execute_request__descriptor,
                         handle_execute, service);
    grpc_front_unary(front, "/sherd.v1.Sql/CopyData", &sherd__v1__copy_data_request__descriptor,
                     handle_copy_data, service);
    grpc_front_unary(front, "/sherd.v1.Sql/Cancel", &sherd__v1__cancel_request__descriptor,
                     handle_cancel, service);
}

void grpc_sql_shutdown(struct fiber *f)
{
    if (service == NULL) {
        return;
    }
    timer_stop(&service->sweep);
    for (struct remote_session *r = service->sessions; r != NULL;) {
        bool is_used = r->users > 0;
        if (!is_used) {
            remove_session(f, service, r);
        }
        r = is_used ? r->hh.next : service->sessions;
    }
    struct grpc_login *login = service->login;
    service->login = NULL;
    grpc_login_destroy(f, login); /* calls still come: ready() refuses them */
}
