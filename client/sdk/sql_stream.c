/*
 * The session's ExecuteStream, and what is sent ahead on it.
 *
 * A request takes the stream only after the server has answered an empty message on it. Until then,
 * and whenever the stream is not ready, it makes a call of its own. So a full server or a proxy
 * without such streams never leaves a doubt about whether a request has run.
 *
 * Proxies end a call that is old or has sent much, which would cost the running statement its session.
 * So such a stream takes no more, and is then replaced. nginx allows 1 MB by default.
 *
 * One message is on its way at a time, and sending never waits. So the library goes on reading while
 * the server does not, and both sides can write any amount.
 */
#include "internal.h"

enum {
    REQUESTS_MAX = 256,        /* in one message */
    MESSAGE_BYTES = 64 << 10,  /* A message ends with the request that passes this. */
    REQUEST_BYTES = 256 << 10, /* A larger one may be refused, which must not affect others. */
    RENEW_BYTES = 512 << 10,
    RENEW_MS = 10000,
    FRAME_BYTES = 64, /* more than a message adds to a request */
    BUNDLED = 13,     /* the number of that field of ExecuteReply */
};

void sql_stream_close(struct sql_stream *s)
{
    grpc_sync_close(s->call);
    buf_deinit(&s->message);
    *s = (struct sql_stream){.is_wanted = s->is_confirmed};
}

void sql_stream_take_back(sherd_connection *c)
{
    sql_stream_close(&c->session.stream);
    LIST_FOREACH(it, &c->ahead)
    {
        LIST_ITEM(it, struct call, link)->stage = CALL_CONNECTING;
    }
    list_splice_back(&c->ahead, &c->waiting);
    list_splice_back(&c->waiting, &c->ahead);
}

/* ---- sending ---- */

static bool is_worn(const struct sql_stream *s)
{
    return s->sent_bytes > RENEW_BYTES || clock_ms() - s->opened_ms > RENEW_MS;
}

/* The next waiting call, unless it needs what only the connection's call can do: to prepare a
 * statement, or to look after the session. */
static struct call *next_to_send(const sherd_connection *c)
{
    const struct session *s = &c->session;
    if (list_is_empty(&c->waiting) || s->stream.is_barred || s->is_unwell || s->is_over ||
        s->needs_hold) {
        return NULL;
    }
    struct call *k = LIST_ITEM(c->waiting.next, struct call, link);
    if (k->follows && !s->skips) { /* This server would run it after an error. */
        return NULL;
    }
    for (size_t i = 0; i < k->needed_count; i++) {
        if (k->needed[i]->epoch != c->epoch) {
            return NULL;
        }
    }
    return k;
}

/* Sends one message that begins with k. Returns false if k is NULL or too large. */
static bool send_from(sherd_connection *c, struct call *k)
{
    struct sql_stream *s = &c->session.stream;
    Sherd__V1__ExecuteRequest *requests[REQUESTS_MAX];
    Sherd__V1__ExecuteStreamRequest m = SHERD__V1__EXECUTE_STREAM_REQUEST__INIT;
    m.session = session_handle(&c->session);
    m.requests = requests;
    for (size_t bytes = 0; k != NULL && m.n_requests < REQUESTS_MAX && bytes < MESSAGE_BYTES;
         k = next_to_send(c)) {
        size_t size = pb_packed_size(&k->request);
        if (size > REQUEST_BYTES) {
            break;
        }
        bytes += size;
        s->sent_bytes += size + FRAME_BYTES;
        k->request.known_state = s->unanswered++ == 0 ? c->state->version : 0;
        k->request.skip_after_error = k->follows && k != c->call;
        k->stage = CALL_RUNNING;
        s->is_barred = k->may_deallocate;
        requests[m.n_requests++] = &k->request;
        if (k != c->call) {
            list_unlink(&k->link);
            list_push_back(&c->ahead, &k->link);
        }
    }
    if (m.n_requests > 0) {
        grpc_sync_send(s->call, &m, !c->call->is_pipelined);
    }
    return m.n_requests > 0;
}

bool sql_stream_send(struct call *k)
{
    struct session *session = &k->connection->session;
    struct sql_stream *s = &session->stream;
    if (s->is_confirmed && is_worn(s)) {
        sql_stream_close(s);
    }
    if (s->is_wanted) {
        Sherd__V1__ExecuteStreamRequest empty = SHERD__V1__EXECUTE_STREAM_REQUEST__INIT;
        s->is_wanted = false;
        s->opened_ms = clock_ms();
        s->call = grpc_sync_open_duplex(session->rpc, SQL_METHOD("ExecuteStream"), &empty);
    }
    return s->is_confirmed && grpc_sync_may_send(s->call) && send_from(k->connection, k);
}

void sql_stream_send_ahead(sherd_connection *c)
{
    const struct sql_stream *s = &c->session.stream;
    if (s->unanswered > 0 && grpc_sync_may_send(s->call) && !is_worn(s)) {
        (void)send_from(c, next_to_send(c));
    }
}

/* ---- receiving ---- */

void sql_stream_take_news(struct sql_stream *s)
{
    while (s->call != NULL && s->unanswered == 0 && grpc_sync_is_ready(s->call)) {
        bool has_message = false;
        if (status_consume(grpc_sync_next_bytes(s->call, &s->message, &has_message)) ||
            !has_message || s->is_confirmed) {
            sql_stream_close(s);
        } else {
            s->is_confirmed = true;
        }
    }
}

bool sql_stream_is_ready(const struct sql_stream *s)
{
    return reader_left(&s->unread) > 0 || grpc_sync_is_ready(s->call);
}

/* A message may have the replies of several calls, and each goes into the arena of its own. */
struct status *sql_stream_next(struct sql_stream *s, struct arena *a, Sherd__V1__ExecuteReply **out,
                               bool *out_is_broken)
{
    *out = NULL;
    if (reader_left(&s->unread) == 0) {
        bool has_message = false;
        struct status *st = grpc_sync_next_bytes(s->call, &s->message, &has_message);
        if (st != NULL || !has_message) {
            *out_is_broken = grpc_sync_is_broken(s->call);
            return st;
        }
        reader_init(&s->unread, buf_slice(&s->message));
    }
    uint64_t field = 0;
    struct slice bytes;
    struct status *st =
        pb_next_bytes(&s->unread, &field, &bytes) && field == BUNDLED
            ? pb_unpack(&sherd__v1__execute_reply__descriptor, a, bytes, (void **)out)
            : status_new(CORRUPT, "the server sent a reply that is not bundled");
    s->unanswered -= *out != NULL && (*out)->report != NULL;
    if (reader_left(&s->unread) == 0) {
        buf_deinit(&s->message);
        if (s->unanswered > 0) {
            grpc_sync_expect(s->call);
        }
    }
    *out_is_broken = st != NULL;
    return st;
}
