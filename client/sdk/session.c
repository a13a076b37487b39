/*
 * The session of a connection: finding a node, hearing its events, and giving it up.
 *
 * A search (struct dial) tries one node after the other, with these calls on each:
 *
 *   Health.Check -> OpenSession -> an Execute for each statement that restores the state -> adopted
 *
 * Nodes that say that they do not serve are tried in a second round, since one may be all there is.
 * A session on such a node is given up only when another node has opened one.
 * An unused session moves to the lead node in the same way, but silently and with a single try.
 */
#include "internal.h"

#include "api/status_pb.h"
#include "base/scoped.h"
#include "grpc/health/v1/health.pb-c.h"

#include <stdio.h>
#include <string.h>

#define NOT_SERVING GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__NOT_SERVING

enum { CLOSE_TIMEOUT_MS = 1000, STAY_MS = 5000, CATCH_UP_POLLS = 8 };
enum dial_stage { DIAL_CHECKING, DIAL_OPENING, DIAL_RESTORING };

enum { PASSWORD_BYTES = 16384 };

struct dial {
    struct arena *arena;
    char *password;    /* that get_password() has given, or NULL */
    struct buf tried;  /* nodes of this round */
    struct buf failed; /* nodes that get no second try */
    bool is_second_round;
    bool is_optional;     /* The old session is healthy, and only on a slower node. */
    struct status *error; /* of the first node that failed */

    struct session session; /* on the node that is being tried */
    enum dial_stage stage;
    struct grpc_sync_stream *stream;
    void *answer;
    size_t restored; /* statements */
    const Sherd__V1__SessionState *state;
};

ProtobufCBinaryData session_handle(struct session *s)
{
    return (ProtobufCBinaryData){s->handle_len, s->handle};
}

bool stream_read_all(struct grpc_sync_stream *s, const ProtobufCMessageDescriptor *d,
                     struct arena *a, void **io_last, struct status **out_error)
{
    while (grpc_sync_is_ready(s)) {
        void *message = NULL;
        *out_error = grpc_sync_next(s, d, a, &message);
        if (*out_error == NULL && message == NULL && *io_last == NULL) {
            *out_error = status_new(CORRUPT, "the server sent no %s", d->short_name);
        }
        if (message == NULL) {
            return true;
        }
        *io_last = message;
    }
    return false;
}

/* ---- giving up ---- */

/* If the server does not hear CloseSession, the session ends with its hold, or by its idle limit. */
static void close_session(sherd_connection *c, struct session *s, bool has_node_failed)
{
    if (s->node == NULL) {
        return;
    }
    if (s->handle_len > 0) {
        Sherd__V1__CloseSessionRequest q = SHERD__V1__CLOSE_SESSION_REQUEST__INIT;
        q.session = session_handle(s);
        grpc_sync_detach(grpc_sync_open(s->rpc, SQL_METHOD("CloseSession"), &q, CLOSE_TIMEOUT_MS));
    }
    sql_stream_close(&s->stream);
    grpc_sync_close(s->hold);
    grpc_sync_destroy(s->rpc);
    cluster_leave(c->cluster, s->node, has_node_failed);
    pthread_mutex_lock(&c->lock);
    *s = (struct session){0};
    pthread_mutex_unlock(&c->lock);
}

static void end_dial(sherd_connection *c)
{
    struct dial *d = c->dial;
    if (d != NULL) {
        grpc_sync_close(d->stream);
        close_session(c, &d->session, false);
        status_free(d->error);
        buf_deinit(&d->tried);
        buf_deinit(&d->failed);
        if (d->password != NULL) {
            explicit_bzero(d->password, PASSWORD_BYTES);
        }
        arena_destroy(d->arena);
        c->dial = NULL;
    }
}

void session_drop(sherd_connection *c, bool has_node_failed)
{
    end_dial(c);
    close_session(c, &c->session, has_node_failed);
    c->is_in_doubt &= c->is_lost;
    c->is_lost |= c->transaction != SHERD_IDLE;
    c->transaction = SHERD_IDLE;
}

/* ---- events ---- */

static void open_hold(struct session *s)
{
    Sherd__V1__HoldSessionRequest q = SHERD__V1__HOLD_SESSION_REQUEST__INIT;
    q.session = session_handle(s);
    s->heard = s->announced = 0;
    s->hold = grpc_sync_open(s->rpc, SQL_METHOD("HoldSession"), &q, 0);
}

static void queue_notification(sherd_connection *c, const Sherd__V1__Notification *m)
{
    size_t channel_size = strlen(m->channel) + 1;
    size_t payload_size = strlen(m->payload) + 1;
    struct notification *n = mem_alloc(sizeof(*n) + channel_size + payload_size);
    n->shown.channel = memcpy(n->texts, m->channel, channel_size);
    n->shown.payload = memcpy(n->texts + channel_size, m->payload, payload_size);
    n->shown.pid = m->pid;
    list_push_back(&c->notifications, &n->link);
}

/* A proxy may end the hold of a session that lives on, so a new hold asks the server. That is not
 * enough for a listener, since notifications may have gone with the stream. */
static void take_end_of_hold(sherd_connection *c, const struct status *st)
{
    struct session *s = &c->session;
    bool is_broken = grpc_sync_is_broken(s->hold);
    grpc_sync_close(s->hold);
    s->hold = NULL;
    if (status_is(st, STATUS_UNSUPPORTED) || status_is(st, STATUS_INVALID) ||
        status_is(st, STATUS_LIMIT)) {
        s->needs_hold = false; /* A proxy does not pass it on, or the server cannot take one now. */
    } else if (is_broken && !s->needs_hold && !c->state->listens) {
        s->needs_hold = true;
    } else {
        s->is_over = true;
        s->is_unwell |= is_broken || status_is(st, STATUS_UNAVAILABLE);
    }
}

static void read_hold(sherd_connection *c)
{
    SCOPED_ARENA(a);
    struct session *s = &c->session;
    Sherd__V1__HoldSessionReply *m = NULL;
    struct status *st =
        grpc_sync_next(s->hold, &sherd__v1__hold_session_reply__descriptor, a, (void **)&m);
    if (m == NULL) {
        take_end_of_hold(c, st);
        status_free(st);
        return;
    }
    s->needs_hold = false;
    s->is_unwell = m->not_serving;
    cluster_discover(c->cluster, s->node, m->nodes, m->n_nodes, m->lead);
    for (size_t i = 0; i < m->n_notifications; i++) {
        queue_notification(c, m->notifications[i]);
    }
    s->heard += m->n_notifications;
    if (m->ended != NULL && c->ended == NULL) {
        c->ended = status_from_error(m->ended);
    }
}

bool session_wait(sherd_connection *c, int timeout_ms)
{
    struct session *s = &c->session;
    if (c->call != NULL) {
        call_resume(c->call);
    }
    bool has_progress = grpc_poller_wait(c->poller, timeout_ms);
    c->polled_ms = clock_ms();
    while (s->hold != NULL && grpc_sync_is_ready(s->hold)) {
        read_hold(c);
    }
    sql_stream_take_news(&s->stream);
    return has_progress;
}

/* One poll of gRPC serves one socket of the process, which need not be ours. */
void session_take_news(sherd_connection *c)
{
    for (int polls = clock_ms() - c->polled_ms > 1 ? CATCH_UP_POLLS : 0; polls > 0;) {
        polls -= !session_wait(c, 0);
    }
}

/* ---- the search for a node ---- */

static void ask(sherd_connection *c, enum dial_stage stage, const char *method, const void *request)
{
    struct dial *d = c->dial;
    d->stage = stage;
    d->answer = NULL;
    d->stream =
        grpc_sync_open(d->session.rpc, method, request, c->cluster->options.connect_timeout_ms);
}

/* Returns false if no node is left. */
static bool try_next_node(sherd_connection *c)
{
    struct dial *d = c->dial;
    if (d->is_optional && d->tried.len > sizeof(void *)) {
        return false;
    }
    struct node *n = cluster_choose(c->cluster, &d->tried);
    if (n == NULL && !d->is_second_round && c->session.node == NULL) {
        d->is_second_round = true;
        buf_clear(&d->tried);
        buf_put_slice(&d->tried, buf_slice(&d->failed));
        n = cluster_choose(c->cluster, &d->tried);
    }
    if (n != NULL) {
        Grpc__Health__V1__HealthCheckRequest q = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
        q.service = (char *)"sherd.v1.Sql";
        d->session.node = n;
        d->session.rpc = cluster_dial(c->cluster, n, c->poller);
        d->restored = 0;
        ask(c, DIAL_CHECKING, "/grpc.health.v1.Health/Check", &q);
    }
    return n != NULL;
}

static void ask_to_open(sherd_connection *c)
{
    struct dial *d = c->dial;
    const struct sherd_options *o = &c->cluster->options;
    Sherd__V1__OpenSessionRequest q = SHERD__V1__OPEN_SESSION_REQUEST__INIT;
    q.user = (char *)o->user;
    q.database = (char *)o->database;
    q.events = true;
    while (o->settings[2 * q.n_settings] != NULL) {
        q.n_settings++;
    }
    q.settings =
        ARENA_ARRAY(d->arena, Sherd__V1__OpenSessionRequest__SettingsEntry *, q.n_settings);
    for (size_t i = 0; i < q.n_settings; i++) {
        q.settings[i] = ARENA_NEW(d->arena, Sherd__V1__OpenSessionRequest__SettingsEntry);
        sherd__v1__open_session_request__settings_entry__init(q.settings[i]);
        q.settings[i]->key = (char *)o->settings[2 * i];
        q.settings[i]->value = (char *)o->settings[2 * i + 1];
    }
    grpc_sync_authorize(d->session.rpc, o->user, d->password != NULL ? d->password : o->password);
    ask(c, DIAL_OPENING, SQL_METHOD("OpenSession"), &q);
    grpc_sync_authorize(d->session.rpc, NULL, NULL);
}

static struct status *take_opened(sherd_connection *c, const Sherd__V1__OpenSessionReply *m)
{
    struct session *s = &c->dial->session;
    if (m->session.len == 0 || m->session.len > SESSION_BYTES_MAX) {
        return status_new(CORRUPT, "the server's session handle has %zu bytes", m->session.len);
    }
    s->handle_len = m->session.len;
    memcpy(s->handle, m->session.data, s->handle_len);
    if (!m->streams || m->state == NULL) {
        return status_hint(
            status_sql(UNSUPPORTED, "0A000",
                       "the server at %s has release %s, which is too old for this client",
                       s->node->address, m->server_version),
            "Upgrade the cluster, or use the client of its own release.");
    }
    if (!cluster_admits(c->cluster, s->node, m->cluster_id)) {
        return status_sql(UNAVAILABLE, "08001", "the server at %s is of another cluster",
                          s->node->address);
    }
    cluster_discover(c->cluster, s->node, m->nodes, m->n_nodes, m->lead);
    (void)snprintf(s->version, sizeof(s->version), "%s", m->server_version);
    s->skips = m->skips;
    s->stream.is_wanted = !c->cluster->options.no_stream;
    c->dial->state = m->state;
    return NULL;
}

static struct status *with_reason(const sherd_connection *c, struct status *st)
{
    if (st == NULL || c->ended == NULL) {
        return st;
    }
    return status_detail(st, "The server said: %s (%s).", c->ended->message, c->ended->sqlstate);
}

static void adopt(sherd_connection *c)
{
    struct dial *d = c->dial;
    struct session *s = &c->session;
    bool is_optional = d->is_optional;
    close_session(c, s, !is_optional);
    pthread_mutex_lock(&c->lock);
    *s = d->session;
    pthread_mutex_unlock(&c->lock);
    d->session = (struct session){0};
    open_hold(s);
    c->loss = with_reason(c, state_take_loss(c, d->state));
    state_take(c, d->state);
    end_dial(c);
    status_free(c->ended);
    c->ended = NULL;
    c->is_stuck = false;
    c->epoch++;
    c->address = s->node->address;
    memcpy(c->server_version, s->version, sizeof(s->version));
    if (c->has_had_session && !is_optional) {
        struct status *st =
            status_sql(UNAVAILABLE, "01002", "the session was lost, and a new one has begun at %s",
                       c->address);
        error_notify(c, st, "WARNING");
    }
    c->has_had_session = true;
}

/* Makes the next call on the node that is being tried, after the last one has succeeded. */
static struct status *go_on(sherd_connection *c)
{
    struct dial *d = c->dial;
    if (d->stage == DIAL_CHECKING) {
        const Grpc__Health__V1__HealthCheckResponse *m = d->answer;
        if (m != NULL && m->status == NOT_SERVING && !d->is_second_round) {
            close_session(c, &d->session, true);
        } else {
            ask_to_open(c);
        }
        return NULL;
    }
    if (d->stage == DIAL_OPENING) {
        TRY(take_opened(c, d->answer));
    } else {
        const Sherd__V1__CallReport *report = ((Sherd__V1__ExecuteReply *)d->answer)->report;
        d->state = report != NULL && report->state != NULL ? report->state : d->state;
    }
    if (d->restored == c->state->n_restore) {
        adopt(c);
        return NULL;
    }
    Sherd__V1__ExecuteRequest q = SHERD__V1__EXECUTE_REQUEST__INIT;
    q.session = session_handle(&d->session);
    q.sql = c->state->restore[d->restored++];
    q.report = d->restored == c->state->n_restore;
    ask(c, DIAL_RESTORING, SQL_METHOD("Execute"), &q);
    return NULL;
}

/* Takes the error of the node that is being tried. Returns it if no other node would do better. */
static struct status *give_up_node(sherd_connection *c, struct status *st, bool is_broken)
{
    struct dial *d = c->dial;
    struct node *n = d->session.node;
    if (st->code == STATUS_TIMEOUT) {
        status_free(st);
        st = status_sql(UNAVAILABLE, "08001", "no answer from %s within %u ms", n->address,
                        c->cluster->options.connect_timeout_ms);
    }
    bool is_of_node = is_broken || st->code == STATUS_UNAVAILABLE || st->code == STATUS_LIMIT ||
                      st->code == STATUS_NOT_LEADER || st->code == STATUS_UNSUPPORTED;
    if (!is_of_node && d->stage == DIAL_RESTORING) {
        return status_hint(status_wrap(st, "the session was lost, and cannot be restored"),
                           "Connect again, or call sherd_reset(), to go on without its state.");
    }
    if (!is_of_node && n->is_given && !d->is_optional) {
        return st;
    }
    buf_put(&d->failed, &n, sizeof(void *));
    close_session(c, &d->session, true);
    if (d->error == NULL) {
        d->error = st;
    } else {
        status_free(st);
    }
    return NULL;
}

static struct status *no_node_left(const struct dial *d)
{
    size_t count = d->failed.len / sizeof(void *);
    struct status *st = d->error != NULL ? status_copy(d->error)
                                         : status_sql(UNAVAILABLE, "08001", "no node can serve");
    if (count > 1 && st->detail == NULL) {
        return status_detail(
            st, "None of the %zu endpoints answered; this is the first one's error.", count);
    }
    return st;
}

/* Goes as far as it can without waiting. On success, c->dial becomes NULL. */
static struct status *search(sherd_connection *c)
{
    static const ProtobufCMessageDescriptor *const answers[] = {
        [DIAL_CHECKING] = &grpc__health__v1__health_check_response__descriptor,
        [DIAL_OPENING] = &sherd__v1__open_session_reply__descriptor,
        [DIAL_RESTORING] = &sherd__v1__execute_reply__descriptor};
    while (c->dial != NULL) {
        struct dial *d = c->dial;
        struct status *st = NULL;
        if (d->session.node == NULL && !try_next_node(c)) {
            return no_node_left(d);
        }
        if (!stream_read_all(d->stream, answers[d->stage], d->arena, &d->answer, &st)) {
            break;
        }
        bool is_broken = grpc_sync_is_broken(d->stream);
        grpc_sync_close(d->stream);
        d->stream = NULL;
        if (d->stage == DIAL_CHECKING && !status_is(st, STATUS_UNAVAILABLE) &&
            !status_is(st, STATUS_TIMEOUT)) {
            status_free(st); /* A proxy need not pass health checks on. */
            st = NULL;
        }
        st = st == NULL ? go_on(c) : st;
        if (st != NULL) {
            TRY(give_up_node(c, st, is_broken));
        }
    }
    return NULL;
}

/* Why no new session may be opened for this call, or NULL. */
static struct status *refuse_new_session(sherd_connection *c)
{
    if (c->is_lost) {
        return status_sql(UNAVAILABLE, "08006", "the session was lost with its open transaction");
    }
    if (c->has_had_session && !c->may_reconnect) {
        return status_sql(NOT_FOUND, "08003", "the session was lost");
    }
    /* A listener hears of missed notifications only when it listens again, so that it misses nothing
     * later. The loss of locks cannot wait for that, and is a separate error. */
    bool listens = c->state->listens;
    if (listens && c->locks == LOCKS_NONE) {
        return NULL;
    }
    c->state->listens = false;
    struct status *st = state_take_loss(c, NULL);
    c->state->listens = listens;
    if (listens) {
        grpc_poller_wake(c->poller);
    }
    return st;
}

/* A session with state that would be lost stays on its node for as long as it is of use. */
static bool should_move(const sherd_connection *c)
{
    bool is_of_no_use = c->is_stuck || (c->state->listens && c->call == NULL);
    bool has_reason =
        c->session.is_unwell || (c->is_unused && cluster_has_better(c->cluster, c->session.node));
    return has_reason && c->may_reconnect && c->transaction == SHERD_IDLE &&
           (state_is_restorable(c) || is_of_no_use) && clock_ms() >= c->stay_until_ms;
}

static struct status *begin_dial(sherd_connection *c)
{
    const struct sherd_options *o = &c->cluster->options;
    struct arena *a = arena_create(0);
    struct dial *d = c->dial = ARENA_NEW(a, struct dial);
    d->arena = a;
    d->is_optional = c->session.node != NULL && !c->session.is_unwell;
    buf_put(&d->tried, &c->session.node, sizeof(void *));
    cluster_renew(c->cluster);
    if (o->get_password == NULL) {
        return NULL;
    }
    d->password = ARENA_ARRAY(a, char, PASSWORD_BYTES);
    return to_status(o->get_password(o->password_ctx, d->password, PASSWORD_BYTES - 1));
}

bool session_ensure(sherd_connection *c, struct status **out_error)
{
    struct session *s = &c->session;
    *out_error = c->loss;
    c->loss = NULL;
    if (*out_error != NULL) {
        return true;
    }
    /* The server refuses a second hold until it notices that the first one's connection is gone. */
    bool is_deaf = s->node != NULL && c->state->listens && s->hold == NULL && !s->needs_hold;
    if (s->is_over || is_deaf) {
        session_drop(c, s->is_unwell);
    }
    if (s->needs_hold) {
        if (s->hold == NULL) {
            open_hold(s);
        }
        return false;
    }
    struct status *st = NULL;
    if (c->dial == NULL) {
        *out_error = s->node == NULL ? with_reason(c, refuse_new_session(c)) : NULL;
        if (*out_error != NULL || (s->node != NULL && !should_move(c))) {
            return true;
        }
        st = begin_dial(c);
    }
    st = st != NULL ? st : search(c);
    if (st == NULL) {
        *out_error = c->loss;
        c->loss = NULL;
        return c->dial == NULL;
    }
    end_dial(c);
    if (s->node != NULL) { /* The old session is still the best. */
        c->stay_until_ms = clock_ms() + STAY_MS;
        status_free(st);
    } else {
        *out_error = st;
    }
    return true;
}
