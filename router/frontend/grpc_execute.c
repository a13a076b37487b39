/* See grpc_execute.h. A statement with parameters is a batch of one, and a batch is what Parse, Bind
 * and Execute for each statement and one Sync are in PostgreSQL's protocol. */
#include "grpc_execute.h"

#include "base/scoped.h"
#include "decoding/line_feed.h"
#include "router/forward.h"
#include "session/row_binding.h"

enum { FORWARDED_MAX = 1024 }; /* statements, as in batch.c */

struct execution {
    struct router *router;
    const Sherd__V1__ExecuteRequest *request;
    struct grpc_sink *sink;
    Sherd__V1__BatchStatement *const *batch;
    size_t count;
    size_t at;           /* the statement that runs */
    const char *unnamed; /* the text that this call has last prepared, or NULL */
};

struct status *grpc_check_texts(const char *sql, const char *name)
{
    TRY(type_check_text(slice_str(sql)));
    return type_check_text(slice_str(name));
}

static struct status *find_prepared(struct fiber *f, struct execution *x,
                                    const Sherd__V1__BatchStatement *b, struct prepared **out)
{
    struct session *s = x->sink->session;
    struct slice name = slice_str(b->prepared);
    TRY(grpc_check_texts(b->sql, b->prepared));
    if (name.len == 0 && (!text_is_same(x->unnamed, b->sql) || session_prepared(s, name) == NULL)) {
        TRY(session_prepare(f, s, name, slice_str(b->sql), NULL, 0, x->count == 1));
        x->unnamed = b->sql;
    }
    *out = session_prepared(s, name);
    if (*out == NULL) {
        return status_sql(NOT_FOUND, "26000", "prepared statement \"%s\" does not exist",
                          b->prepared);
    }
    return NULL;
}

static struct status *read_params(struct session *s, struct prepared *p,
                                  const Sherd__V1__BatchStatement *b, struct arena *a,
                                  const struct datum **out)
{
    TRY(session_lock_for_rows(s, p));
    TRY(session_enter_prepared(s, p));
    const type_oid *types = NULL;
    int n = prepared_params(p, &types);
    if ((size_t)n != b->n_params) {
        return status_sql(INVALID, "08P01", "%zu parameters were given, the statement takes %d",
                          b->n_params, n);
    }
    struct datum *params = ARENA_ARRAY(a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__Value *v = b->params[i];
        if (v->kind_case == SHERD__V1__VALUE__KIND_TEXT) {
            struct slice text = arena_copy(a, slice_str(v->text));
            TRY(type_check_text(text));
            TRY(type_input(a, session_io(s), types[i], -1, text, &params[i]));
        } else if (v->kind_case == SHERD__V1__VALUE__KIND_BINARY) {
            struct slice bytes = arena_copy(a, pb_slice(v->binary));
            TRY(type_recv(a, session_io(s), types[i], -1, bytes, &params[i]));
        } else {
            params[i] = DATUM_NULL;
        }
    }
    *out = params;
    return NULL;
}

/* Each call of the session forgets the cancels that came before it. A client that has gone sends no other. */
static struct status *check_cancel(const struct fiber *f)
{
    return fiber_is_cancelled(f) ? &status_cancelled : NULL;
}

static struct status *run_statement(struct fiber *f, struct execution *x)
{
    const Sherd__V1__BatchStatement *b = x->batch[x->at];
    struct grpc_sink *g = x->sink;
    struct session *s = g->session;
    struct prepared *p = NULL;
    const struct datum *params = NULL;
    TRY(find_prepared(f, x, b, &p));
    TRY(read_params(s, p, b, session_bind_arena(s), &params));
    TRY(check_cancel(f));
    TRY(session_bind(f, s, slice_str(""), p, params, (int)b->n_params, NULL, 0));
    struct portal *portal = session_portal(s, slice_str(""));
    const struct plan_column *columns = NULL;
    int count = portal_columns(portal, &columns);
    g->binary = b->binary_results;
    if (count > 0) {
        TRY(g->sink.columns(f, &g->sink, columns, count));
    }
    if (x->at + 1 == x->count) {
        session_expect_sync(s);
    }
    bool is_suspended = false;
    TRY(check_cancel(f));
    return session_execute(f, s, portal, 0, &g->sink, &is_suspended);
}

static void begin_forwarded(void *execution, int index)
{
    ((struct execution *)execution)->at = (size_t)index;
}

/* Prepared statements that return no rows may all run on the node that leads their shard. */
static struct status *forward_batch(struct fiber *f, struct execution *x, bool *out_done)
{
    struct session *s = x->sink->session;
    struct prepared *last = session_prepared(s, slice_str(x->batch[x->count - 1]->prepared));
    if (x->count < 2 || x->count > FORWARDED_MAX || last == NULL || !session_may_forward(s) ||
        !session_would_forward_batch(s, last)) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct batch_statement *batch = ARENA_ARRAY(a, struct batch_statement, x->count);
    (void)session_bind_arena(s); /* It fixes the time that 'now' in a value means. */
    for (size_t i = 0; i < x->count; i++) {
        const Sherd__V1__BatchStatement *b = x->batch[i];
        const struct plan_column *columns = NULL;
        struct prepared *p = batch[i].prepared = session_prepared(s, slice_str(b->prepared));
        if (b->prepared[0] == '\0' || p == NULL || prepared_columns(p, &columns) > 0 ||
            status_consume(read_params(s, p, b, a, &batch[i].params))) {
            return NULL; /* An error is reported when its statement has its turn. */
        }
    }
    struct batch_sink to = {&x->sink->sink, begin_forwarded, x};
    return session_forward_batch(f, s, batch, (int)x->count, &to, out_done);
}

static struct status *run_batch(struct fiber *f, struct execution *x)
{
    bool is_forwarded = false;
    struct status *st = forward_batch(f, x, &is_forwarded);
    for (size_t i = 0; st == NULL && !is_forwarded && i < x->count; i++) {
        x->at = i;
        st = i > 0 ? fiber_check(f) : NULL; /* The next statement would forget a cancel. */
        st = st == NULL ? run_statement(f, x) : st;
    }
    if (st != NULL && x->count > 1 && x->at < x->count) {
        return status_add_context(st, "statement %zu of the batch", x->at + 1);
    }
    return st != NULL ? st : session_sync(f, x->sink->session);
}

static struct status *run_request(struct fiber *f, struct execution *x)
{
    const Sherd__V1__ExecuteRequest *q = x->request;
    struct grpc_sink *g = x->sink;
    struct slice sql = slice_str(q->sql);
    if (q->n_batch > 0 && (sql.len > 0 || q->prepared[0] != '\0' || q->n_params > 0)) {
        return status_sql(INVALID, "08P01",
                          "a request with a batch cannot also have sql, prepared or params");
    }
    TRY(check_cancel(f));
    if (x->count > 0) {
        return run_batch(f, x);
    }
    TRY(type_check_text(sql));
    return line_feed_is_command(sql) ? line_feed_run(f, g->session, sql, &g->sink)
                                     : session_simple(f, g->session, sql, &g->sink);
}

static struct status *execute(struct fiber *f, void *arg)
{
    struct execution *x = arg;
    uint32_t timeout_ms = x->request->timeout_ms;
    uint64_t deadline_ns = loop_clock_ns(x->router->loop) + ms_to_ns(timeout_ms);
    if (timeout_ms != 0 && (fiber_deadline(f) == 0 || deadline_ns < fiber_deadline(f))) {
        (void)fiber_set_deadline(f, deadline_ns);
    }
    struct status *st = run_request(f, x);
    if (st != NULL) {
        session_failed(f, x->sink->session);
    }
    fiber_mask(f); /* also after a cancel */
    txn_await_release(f, x->router);
    fiber_unmask(f);
    return st;
}

struct status *grpc_execute(struct fiber *f, struct router *r, const Sherd__V1__ExecuteRequest *q,
                            struct grpc_sink *g)
{
    Sherd__V1__BatchStatement one = {.sql = q->sql,
                                     .prepared = q->prepared,
                                     .n_params = q->n_params,
                                     .params = q->params,
                                     .binary_results = q->binary_results};
    Sherd__V1__BatchStatement *alone = &one;
    struct execution x = {
        .router = r, .request = q, .sink = g, .batch = q->batch, .count = q->n_batch};
    if (q->prepared[0] != '\0' || q->n_params > 0) {
        x.batch = &alone;
        x.count = 1;
    }
    struct status *st = session_run(f, g->session, execute, &x);
    if (g->is_abandoned && status_is(st, STATUS_CANCELLED)) {
        status_free(st);
        return NULL;
    }
    return st;
}
