/*
 * One request, and the only reader of replies to it. No step blocks, so the blocking functions, the
 * batches and sherd_poll() all drive the same machine.
 *
 *   CONNECTING -> PREPARING -> RUNNING -> HEARING or ASKING -> ENDED
 *        ^------------+-----------+  once, if the request has certainly not run
 *
 * The later calls of a pipeline may be RUNNING already (sql_stream.c), but only the connection's call
 * makes steps. So each begins with the state that the one before it has left.
 *
 * HEARING waits for the notifications that the report has announced, such as the session's own.
 * ASKING gets the state of the session with an empty statement, when a call has ended without a
 * report.
 *
 * Invariants:
 * 1. A call that has ended has left the true state of the transaction, or has dropped the session.
 * 2. An error of the transport means an unknown outcome, unless the request cannot have committed.
 * 3. The server keeps a statement's timeout. The deadline is only for a server that does not answer.
 * 4. A statement that has succeeded without a report leaves the state unknown.
 * 5. After an error, a pipeline goes on only at a sherd_sync(), and only if the session has reported
 *    the error and lives. Otherwise the next call could run outside its transaction, or commit one
 *    that lacks a statement. The server skips the calls that were sent ahead, and begin_next() the rest.
 * 6. A call that has failed leaves no transaction that can commit.
 */
#include "internal.h"

#include "api/status_pb.h"
#include "base/check.h"

#include <string.h>

enum { ASK_TIMEOUT_MS = 30000, GRACE_MS = 2000 }; /* The grace is for a commit that is under way. */
enum { AWAY_MS = 200 };                           /* without a poll; much more than a wait takes */
static_assert(GRACE_MS >= GRPC_ALARM_MIN_MS, "the descriptor would be late for a deadline");

static void take_turn(struct call *k)
{
    sherd_connection *c = k->connection;
    c->call = k;
    c->is_cancelled = false;
    k->was_idle = c->transaction == SHERD_IDLE;
    k->reply_arena = arena_create(SIZE_MAX / 2);
    session_take_news(c);
}

/* 0: none. A deadline of gRPC would also pass while the answer waits for the program. */
static void set_deadline(struct call *k, uint64_t ms)
{
    k->deadline_ms = ms != 0 ? clock_ms() + ms : 0;
    grpc_poller_set_alarm(k->connection->poller, ms);
}

static uint64_t patience_ms(const struct call *k)
{
    return k->request.timeout_ms != 0 ? (uint64_t)k->request.timeout_ms + GRACE_MS : 0;
}

/* Returns whether the deadline has moved. */
static bool grant_grace(struct call *k)
{
    bool is_near = k->deadline_ms != 0 && k->deadline_ms < clock_ms() + GRACE_MS;
    if (is_near) {
        set_deadline(k, GRACE_MS);
    }
    return is_near;
}

/* Only once for each message, or a program that polls rarely would never notice a frozen node. */
void call_resume(struct call *k)
{
    const sherd_connection *c = k->connection;
    if (k->deadline_ms != 0 && !k->has_resumed && !c->has_descriptor &&
        clock_ms() - c->polled_ms > AWAY_MS) {
        k->has_resumed = grant_grace(k);
    }
}

static void end(struct call *k, struct status *st);

static void begin_next(sherd_connection *c, enum call_outcome last)
{
    struct list *first = list_pop_front(list_is_empty(&c->ahead) ? &c->waiting : &c->ahead);
    if (first == NULL) {
        return;
    }
    struct call *k = LIST_ITEM(first, struct call, link);
    c->sent = CONTAINER_OF(k, sherd_result, call);
    take_turn(k);
    if (k->stage == CALL_RUNNING && c->session.stream.call == NULL) {
        end(k, status_detail(status_sql(UNKNOWN_OUTCOME, "08007",
                                        "the session was lost after the call had been sent"),
                             "Its statements may or may not have taken effect."));
    } else if (k->stage == CALL_RUNNING) {
        set_deadline(k, patience_ms(k));
    } else if (last == CALL_BROKE) {
        if (c->transaction == SHERD_IN_TRANSACTION) { /* A second attempt would continue it. */
            session_drop(c, false);
        }
        end(k, status_sql(UNAVAILABLE, "08006",
                          "the call has no effect, because an earlier one of its pipeline failed"));
    } else if (last == CALL_FAILED && k->follows) {
        k->has_report = true; /* The last one is still true. */
        end(k, status_sql(INVALID, "25P02",
                          "the call was skipped, because an earlier one of its pipeline failed"));
    }
    grpc_poller_wake(c->poller); /* for sherd_poll() */
}

void call_init(struct call *k, sherd_connection *c)
{
    *k = (struct call){.connection = c,
                       .arena = arena_create(0),
                       .request = SHERD__V1__EXECUTE_REQUEST__INIT,
                       .text = ""};
    if (c->call == NULL) {
        take_turn(k);
    }
}

void call_deinit(struct call *k)
{
    sherd_connection *c = k->connection;
    if (k->stream != NULL || k->stage == CALL_RUNNING) {
        grpc_sync_close(k->stream);
        set_deadline(k, 0);
        session_drop(c, false);
    }
    if (c->call == k) {
        c->call = NULL;
        c->sent = NULL;
        begin_next(c, k->outcome);
    }
    if (!list_is_empty(&c->notifications) || c->state->listens) {
        grpc_poller_wake(c->poller); /* for sherd_next_notification() */
    }
    status_free(k->error);
    buf_deinit(&k->replies);
    arena_destroy(k->reply_arena);
    arena_destroy(k->arena);
}

/* ---- the replies that have arrived ---- */

Sherd__V1__ExecuteReply *call_reply(const struct call *k, size_t i)
{
    void *m = NULL;
    if (k->taken + i < k->replies.len / sizeof(m)) {
        memcpy(&m, k->replies.data + (k->taken + i) * sizeof(m), sizeof(m));
    }
    return m;
}

void call_recycle(struct call *k)
{
    if (k->taken > 0 && call_reply(k, 0) == NULL) {
        arena_reset(k->reply_arena);
        buf_clear(&k->replies);
        k->taken = 0;
    }
}

void call_notify(struct call *k, Sherd__V1__ExecuteReply *m)
{
    for (size_t i = 0; i < m->n_notices; i++) {
        error_notify(k->connection, status_from_error(m->notices[i]),
                     i < m->n_notice_severities ? m->notice_severities[i] : "NOTICE");
    }
    m->n_notices = 0;
}

static void take_transaction(sherd_connection *c, const char *state)
{
    if (state[0] == SHERD_IDLE || state[0] == SHERD_IN_TRANSACTION || state[0] == SHERD_IN_FAILED) {
        c->transaction = (enum sherd_transaction)state[0];
    }
}

static void take_state(sherd_connection *c, const Sherd__V1__ExecuteReply *m)
{
    c->locks = m->session_locks;
    take_transaction(c, m->transaction);
    if (m->restore[0] != '\0') {
        state_restore_first(c, m->restore);
    }
    c->session.has_changes |= m->changes_state;
    if (m->report != NULL) {
        c->session.has_changes &= m->report->transaction[0] != SHERD_IDLE;
        take_transaction(c, m->report->transaction);
        c->session.announced = m->report->notifications;
        c->session.is_over |= m->report->transaction[0] == '\0';
        c->has_unknown_state |= m->changes_state;
    }
    if (m->report != NULL && m->report->state != NULL) {
        state_take(c, m->report->state);
    }
}

static void take_reply(struct call *k, Sherd__V1__ExecuteReply *m)
{
    sherd_connection *c = k->connection;
    k->has_replies = true;
    k->has_committed |= strcmp(m->tag, "COMMIT") == 0;
    k->has_changed_state |= m->done && !m->keeps_state;
    c->is_unused = false;
    take_state(c, m);
    if (strcmp(m->tag, "DISCARD ALL") == 0 || strcmp(m->tag, "DEALLOCATE ALL") == 0) {
        c->epoch++;
    }
    if (m->report == NULL) {
        buf_put(&k->replies, &m, sizeof(void *));
    } else if (!k->has_report) {
        k->has_report = true;
        k->error = m->report->error != NULL ? status_from_error(m->report->error) : NULL;
    }
}

/* ---- stages ---- */

static void enter(struct call *k, enum call_stage stage)
{
    grpc_sync_close(k->stream);
    k->stream = NULL;
    k->stage = stage;
    set_deadline(k, 0);
}

/* Takes st, unless the call has an error already. */
static void end(struct call *k, struct status *st)
{
    sherd_connection *c = k->connection;
    enter(k, CALL_ENDED);
    if (k->error == NULL) {
        k->error = st;
    } else {
        status_free(st);
    }
    c->is_stuck |= status_is(k->error, STATUS_TIMEOUT) || status_is(k->error, STATUS_UNAVAILABLE) ||
                   status_is(k->error, STATUS_UNKNOWN_OUTCOME);
    c->is_stuck &= c->session.is_unwell;
    if (c->session.is_over && k->error != NULL) {
        c->has_unknown_state |= c->session.has_changes &&
                                (k->has_committed || status_is(k->error, STATUS_UNKNOWN_OUTCOME));
        session_drop(c, c->session.is_unwell);
    }
    bool is_unknown = status_is(k->error, STATUS_UNKNOWN_OUTCOME);
    c->has_committed |= k->has_committed;
    c->is_lost |= is_unknown && k->begins && k->is_pipelined && c->session.node == NULL;
    c->is_in_doubt = c->is_lost && (c->is_in_doubt || is_unknown);
    if (k->error != NULL) {
        k->outcome = k->has_report && c->session.node != NULL ? CALL_FAILED : CALL_BROKE;
    }
}

static void send(struct call *k, enum call_stage stage, const char *method, const void *request)
{
    const struct session *s = &k->connection->session;
    uint64_t ms = stage == CALL_ASKING ? ASK_TIMEOUT_MS : patience_ms(k);
    enter(k, stage);
    k->answer = NULL;
    k->stream = grpc_sync_open(s->rpc, method, request, 0);
    set_deadline(k, ms);
}

static void send_execute(struct call *k, enum call_stage stage, Sherd__V1__ExecuteRequest *q)
{
    q->session = session_handle(&k->connection->session);
    q->report = true;
    q->bundle = stage == CALL_RUNNING;
    q->known_state = k->connection->state->version;
    send(k, stage, SQL_METHOD("Execute"), q);
}

/* Prepares the next statement that the session lacks, or sends the request. */
static void send_next(struct call *k)
{
    sherd_connection *c = k->connection;
    enter(k, CALL_CONNECTING);
    while (k->needed_at < k->needed_count && k->needed[k->needed_at]->epoch == c->epoch) {
        k->needed_at++;
    }
    if (k->needed_at < k->needed_count) {
        Sherd__V1__PrepareStatementRequest *q = &k->needed[k->needed_at]->request;
        q->session = session_handle(&c->session);
        send(k, CALL_PREPARING, SQL_METHOD("PrepareStatement"), q);
    } else if (k->only_prepares) {
        end(k, NULL);
    } else if (c->is_cancelled && k->was_idle) {
        end(k, status_sql(CANCELLED, "57014", "canceling statement due to user request"));
    } else if (sql_stream_send(k)) {
        set_deadline(k, patience_ms(k));
    } else {
        send_execute(k, CALL_RUNNING, &k->request);
    }
}

/* A call that was sent ahead may be the COMMIT of this one. */
static bool may_commit(const struct call *k)
{
    bool may = k->was_idle || k->may_end_transaction;
    LIST_FOREACH(it, &k->connection->ahead)
    {
        may |= k->may_roll_back; /* What follows a rollback commits by itself. */
        k = LIST_ITEM(it, struct call, link);
        may |= k->may_end_transaction;
    }
    return may;
}

/* For a request that may have run, and whose report will not come. The program is told 08007 for what it
 * cannot know, so only changes of state that it has seen succeed are reported as lost. */
static void miss_report(struct call *k)
{
    sherd_connection *c = k->connection;
    c->has_unknown_state |=
        (may_commit(k) && c->session.has_changes) || (k->has_changed_state && !k->only_controls);
}

void call_break(struct call *k, struct status *st)
{
    bool may_have_committed = k->stage == CALL_RUNNING && may_commit(k);
    struct status *told = may_have_committed
                              ? status_detail(status_sql(UNKNOWN_OUTCOME, "08007",
                                                         "%s while a statement ran", st->message),
                                              "The statement may or may not have taken effect.")
                              : status_sql(UNAVAILABLE, "08006", "%s", st->message);
    status_free(st);
    if (k->stage == CALL_RUNNING) {
        miss_report(k);
    }
    if (!may_have_committed) {
        sql_stream_take_back(k->connection);
    }
    enter(k, CALL_ENDED);
    session_drop(k->connection, true);
    end(k, told);
}

void call_abandon(struct call *k)
{
    if (k->stage != CALL_ENDED) {
        enter(k, CALL_ENDED);
        end(k,
            status_sql(INVALID, "55000", "the result was not freed before its transaction ended"));
    }
    session_drop(k->connection, false);
}

static bool is_state(const struct status *st, enum status_code code, const char *sqlstate)
{
    return st->code == code && strcmp(st->sqlstate, sqlstate) == 0;
}

/* Takes the error of a stream that has brought no report. */
static void take_error(struct call *k, struct status *st, bool is_broken)
{
    sherd_connection *c = k->connection;
    bool is_running = k->stage == CALL_RUNNING;
    bool has_no_session = is_state(st, STATUS_NOT_FOUND, "08003");
    bool is_refused = is_broken ? !is_running || is_state(st, STATUS_UNAVAILABLE, "08001")
                                : is_running && is_state(st, STATUS_UNAVAILABLE, "57P03");
    if (!k->has_replies && (has_no_session || is_refused)) {
        enter(k, CALL_CONNECTING);
        session_drop(c, is_refused);
        if (k->is_repeated) {
            call_break(k, st);
            return;
        }
        status_free(st);
        k->is_repeated = true;
        k->needed_at = 0;
    } else if (is_broken) {
        call_break(k, st);
    } else if (k->was_idle && !k->has_several && !is_running) {
        end(k, st);
    } else {
        Sherd__V1__ExecuteRequest empty = SHERD__V1__EXECUTE_REQUEST__INIT;
        k->error = st;
        send_execute(k, CALL_ASKING, &empty);
    }
}

/* Takes the end of the replies, if it comes before a report. */
static void take_status(struct call *k, struct status *st, bool is_broken)
{
    if (st != NULL) {
        take_error(k, st, is_broken);
    } else { /* A report that is due may have been too large to send. */
        k->connection->has_unknown_state = true;
        end(k, NULL);
    }
}

static void read_message(struct call *k)
{
    Sherd__V1__ExecuteReply *m = NULL;
    struct status *st = grpc_sync_next(k->stream, &sherd__v1__execute_reply__descriptor,
                                       k->reply_arena, (void **)&m);
    if (m == NULL) {
        take_status(k, st, grpc_sync_is_broken(k->stream));
        return;
    }
    if (m->n_bundled == 0) {
        take_reply(k, m);
    }
    for (size_t i = 0; i < m->n_bundled; i++) {
        take_reply(k, m->bundled[i]);
    }
    if (k->has_report) { /* The status, which follows at once, adds nothing. */
        grpc_sync_detach(k->stream);
        k->stream = NULL;
        enter(k, CALL_HEARING);
    }
}

/* Takes this call's replies of one message of the session's stream. */
static void read_replies(struct call *k)
{
    sherd_connection *c = k->connection;
    struct sql_stream *s = &c->session.stream;
    Sherd__V1__ExecuteReply *m = NULL;
    do {
        bool is_broken = false;
        struct status *st = sql_stream_next(s, k->reply_arena, &m, &is_broken);
        if (m == NULL) {
            is_broken |= status_is(st, STATUS_UNKNOWN_OUTCOME) && !list_is_empty(&c->ahead);
            if (!is_broken) {
                sql_stream_take_back(c);
            }
            take_status(k, st, is_broken);
            return;
        }
        take_reply(k, m);
    } while (m->report == NULL && reader_left(&s->unread) > 0);
    if (m->report != NULL) {
        if (m->report->transaction[0] == '\0') {
            sql_stream_take_back(c);
        }
        enter(k, CALL_HEARING);
    }
}

/* As end(), for an error that has not failed the transaction in the server. A syntax error does that. */
static void fail(struct call *k, struct status *st)
{
    Sherd__V1__ExecuteRequest q = SHERD__V1__EXECUTE_REQUEST__INIT;
    k->error = st;
    if (k->connection->transaction != SHERD_IN_TRANSACTION || k->connection->session.is_over) {
        end(k, NULL);
        return;
    }
    q.sql = (char *)"libsherd fails this transaction, because one of its calls has failed";
    k->is_failing = true;
    send_execute(k, CALL_ASKING, &q);
}

/* Takes the end of PREPARING or ASKING. */
static void take_answer(struct call *k, struct status *st, bool is_broken)
{
    sherd_connection *c = k->connection;
    if (k->stage == CALL_PREPARING && st != NULL) {
        take_error(k, st, is_broken);
    } else if (k->stage == CALL_PREPARING) {
        k->needed[k->needed_at]->epoch = c->epoch;
        st = state_take_prepared(k->needed[k->needed_at], k->answer);
        if (st != NULL) {
            fail(k, st);
        } else {
            send_next(k);
        }
    } else if (st == NULL && !k->is_failing) {
        const Sherd__V1__ExecuteReply *m = k->answer;
        c->has_unknown_state |= m->report == NULL;
        take_state(c, m);
        fail(k, k->error);
    } else {
        if (st != NULL && strcmp(st->sqlstate, k->is_failing ? "42601" : "25P02") == 0) {
            c->transaction = SHERD_IN_FAILED;
        } else {
            miss_report(k);
            c->session.is_over = true;
        }
        end(k, st);
    }
}

static bool has_message(const struct call *k)
{
    return k->stream != NULL ? grpc_sync_is_ready(k->stream)
                             : sql_stream_is_ready(&k->connection->session.stream);
}

static bool is_late(const struct call *k)
{
    return k->deadline_ms != 0 && clock_ms() >= k->deadline_ms;
}

/* Returns false if it has to wait. */
static bool take_message(struct call *k)
{
    sherd_connection *c = k->connection;
    struct status *st = NULL;
    if (is_late(k)) {
        session_take_news(c);
    }
    sql_stream_send_ahead(c);
    if (!has_message(k)) {
        if (!is_late(k)) {
            return false;
        }
        st = status_new(TIMEOUT, "the server at %s stopped answering", c->address);
        (k->stage == CALL_RUNNING ? take_status : take_answer)(k, st, true);
        return true;
    }
    (void)grant_grace(k); /* The server answers, and the program may be a slow reader. */
    k->has_resumed = false;
    if (k->stream == NULL) {
        read_replies(k);
    } else if (k->stage == CALL_RUNNING) {
        read_message(k);
    } else if (stream_read_all(k->stream,
                               k->stage == CALL_ASKING
                                   ? &sherd__v1__execute_reply__descriptor
                                   : &sherd__v1__prepare_statement_reply__descriptor,
                               k->arena, &k->answer, &st)) {
        take_answer(k, st, grpc_sync_is_broken(k->stream));
    }
    return true;
}

/* It needs no server. Programs ignore the error of a ROLLBACK, so it must not be the one call that
 * reports what else was lost. */
static void roll_back_lost(struct call *k)
{
    Sherd__V1__ExecuteReply *m = ARENA_NEW(k->reply_arena, Sherd__V1__ExecuteReply);
    sherd__v1__execute_reply__init(m);
    m->done = true;
    m->tag = (char *)"ROLLBACK";
    buf_put(&k->replies, &m, sizeof(void *));
    k->connection->is_lost = false;
    end(k, NULL);
}

bool call_step(struct call *k)
{
    struct status *st = NULL;
    ASSERT(k->stage != CALL_ENDED);
    if (grpc_sync_is_forked()) {
        k->stage = CALL_ENDED;
        k->error = error_if_forked();
    } else if (k->rolls_back && k->connection->is_lost) {
        roll_back_lost(k);
    } else if (k->stage == CALL_CONNECTING) {
        if (!session_ensure(k->connection, &st)) {
            return false;
        }
        if (st != NULL && k->rolls_back && is_state(st, STATUS_INVALID, "57P01")) {
            k->connection->loss = st;
            roll_back_lost(k);
        } else if (k->rolls_back && k->connection->is_lost) {
            status_free(st);
            roll_back_lost(k);
        } else if (st != NULL) {
            end(k, st);
        } else {
            send_next(k);
        }
    } else if (k->stage == CALL_HEARING) {
        const struct session *s = &k->connection->session;
        /* A later call may keep the notifications back, and announces them again. */
        if (s->hold != NULL && s->heard < s->announced && s->stream.unanswered == 0) {
            return false;
        }
        end(k, NULL);
    } else {
        return take_message(k);
    }
    return true;
}

void call_advance(struct call *k)
{
    if (!call_step(k)) {
        (void)session_wait(k->connection, -1);
    }
}
