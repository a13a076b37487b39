/*
 * One connection: input queue, the fiber that works through it, output with back-pressure, the end.
 * pgwire.h draws its life.
 */
#include "pgwire.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/loop/time_use.h"
#include "base/net/proxy_header.h"
#include "frontend_limits.h"
#include "sql/datetime.h"
#include "wal_sender.h"

static void conn_run(struct fiber *f, void *arg);

static void start_fiber(struct conn *c)
{
    if (c->fiber == NULL) {
        if (c->phase == PHASE_READY) {
            timer_stop(&c->timer); /* the login timer runs on */
        }
        c->fiber = fiber_spawn(c->pg->loop, FIBER_STACK_LARGE, conn_run, c);
    }
}

/* The connection is gone or ending: its fiber is to come to finish(). */
static void end_work(struct conn *c)
{
    if (c->session != NULL) {
        answer_give_up(c->session);
    }
    if (c->fiber != NULL) {
        fiber_cancel(c->fiber);
    } else {
        start_fiber(c);
    }
}

size_t conn_limit(const struct conn *c)
{
    return c->phase == PHASE_READY      ? c->pg->message_limit
           : c->phase == PHASE_PASSWORD ? PASSWORD_BYTES_MAX
                                        : STARTUP_BYTES_MAX;
}

/* ---- events of the socket ---- */

/* A stream that is being read reports its end at once, so only a paused one needs the check. */
static void arm_check_timer(struct conn *c)
{
    timer_stop(&c->check_timer);
    if (c->is_paused && c->check_ms > 0) {
        timer_start(c->pg->loop, &c->check_timer, ms_to_ns(c->check_ms));
    }
}

static void watch_input(struct conn *c)
{
    if (c->in.claim.bytes > 0 && !timer_is_armed(&c->input_timer)) {
        c->recent_bytes = 0;
        timer_start(c->pg->loop, &c->input_timer, ms_to_ns(SLOW_SENDER_MS));
    }
}

/* A slow sender keeps its memory only while others do not need it. */
static void on_input_timer(struct timer *t)
{
    struct conn *c = CONTAINER_OF(t, struct conn, input_timer);
    bool awaits_client = c->fiber == NULL || c->is_reading;
    if (awaits_client && c->recent_bytes < SLOW_SENDER_BYTES && incoming_is_crowded(&c->in.claim)) {
        input_shed(&c->in);
    }
    watch_input(c);
}

/* Whether so much waits behind the running statement that reading stops. */
static bool is_pipeline_full(const struct conn *c, size_t waiting)
{
    return waiting > PIPELINE_BYTES_MAX ||
           (waiting > INCOMING_SMALL &&
            (c->phase != PHASE_READY || incoming_is_crowded(&c->in.claim)));
}

static void refuse_proxy(struct conn *c, const char *problem)
{
    struct status *st = status_sql(INVALID, "08P01", "the connection from %s %s", c->client, problem);
    LOGW("login", "%s", st->message);
    conn_terminate(c, status_hint(st, "List exactly those addresses in sql.proxies that send the "
                                      "PROXY protocol, as HAProxy does with send-proxy-v2."));
}

/* Consumes the part of `bytes` that belongs to the PROXY header, and returns the rest. */
static struct slice read_proxy_header(struct conn *c, struct slice bytes)
{
    struct proxy_header h;
    buf_put_slice(&c->held, bytes);
    enum proxy_result result = proxy_header_parse(buf_slice(&c->held), &h);
    if (result == PROXY_INVALID) {
        refuse_proxy(c, "has no valid PROXY header, which sql.proxies requires of this address");
    }
    if (result != PROXY_COMPLETE) {
        return slice_make(NULL, 0);
    }
    /* Login rules may trust loopback, which does not mean the loopback of another machine. */
    if (h.client[0] != '\0' &&
        (config_peer_is_loopback(c->client) || !config_peer_is_loopback(h.client))) {
        mem_free(c->client);
        c->client = mem_strdup(h.client);
        lobby_enter(&c->pg->lobby, &c->seat, lobby_host(c->client));
    }
    size_t rest = c->held.len - h.size;
    buf_deinit(&c->held);
    c->awaits_proxy = false;
    return slice_make(bytes.data + bytes.len - rest, rest);
}

static void on_read(void *ctx, struct slice bytes)
{
    struct conn *c = ctx;
    if (c->is_ending || c->is_gone) {
        return;
    }
    if (c->awaits_proxy) {
        bytes = read_proxy_header(c, bytes);
        if (bytes.len == 0) {
            return;
        }
    }
    if (!c->saw_bytes && bytes.len > 0) {
        enum { TLS_HANDSHAKE = 0x16 }; /* No startup packet is so long that it begins with this. */
        struct tls *tls = router_config(c->pg->router)->tls;
        c->saw_bytes = true;
        struct proxy_header unexpected;
        if (proxy_header_parse(bytes, &unexpected) == PROXY_COMPLETE) {
            refuse_proxy(c, "has a PROXY header, which sql.proxies does not allow here");
            return;
        }
        if (bytes.data[0] == TLS_HANDSHAKE && tls != NULL) {
            c->saw_ssl = c->saw_gss = true;
            tcp_secure_direct(c->tcp, tls, bytes);
            return;
        }
    }
    bool is_busy = c->fiber != NULL;
    input_add(&c->in, bytes, is_busy);
    c->recent_bytes += bytes.len;
    if (!is_busy) {
        if (input_is_ready(&c->in, conn_limit(c))) {
            start_fiber(c);
        } else {
            watch_input(c);
        }
        return;
    }
    if (c->is_reading) {
        c->is_reading = false; /* one wake a park */
        fiber_wake(c->fiber);
    } else if (is_pipeline_full(c, input_waiting(&c->in)) && !c->is_paused) {
        c->is_paused = true;
        tcp_pause(c->tcp);
        arm_check_timer(c);
    }
}

static void on_closed(void *ctx, struct status *st)
{
    struct conn *c = ctx;
    if (status_is(st, STATUS_DENIED)) {
        LOGW("login", "%s", st->message);
    }
    status_free(st); /* a client that goes away is no error of ours */
    c->is_gone = true;
    end_work(c);
}

static void on_check_timer(struct timer *t)
{
    struct conn *c = CONTAINER_OF(t, struct conn, check_timer);
    if (c->is_paused && !c->is_gone && tcp_peer_has_left(c->tcp)) {
        on_closed(c, NULL);
    } else {
        arm_check_timer(c);
    }
}

void conn_liveness_changed(void *ctx, const struct tcp_liveness *l, uint64_t check_ms)
{
    struct conn *c = ctx;
    if (!c->is_gone) {
        tcp_set_liveness(c->tcp, *l);
        c->check_ms = check_ms;
        arm_check_timer(c);
    }
}

static void on_drain(void *ctx)
{
    struct conn *c = ctx;
    if (c->is_draining) {
        c->is_draining = false;
        fiber_wake(c->fiber);
    } else if (c->has_notified) {
        conn_notified(c);
    }
}

/* ---- output ---- */

static void send_out(struct conn *c)
{
    if (c->out.len == 0) {
        return;
    }
    if (c->is_gone) {
        buf_clear(&c->out);
    } else if (c->out.len > IDLE_BUFFER_BYTES) {
        size_t len;
        uint8_t *data = buf_take(&c->out, &len);
        tcp_write_take(c->tcp, data, len);
    } else {
        tcp_write(c->tcp, buf_slice(&c->out));
        buf_clear(&c->out);
    }
}

struct status *conn_flush(struct fiber *f, struct conn *c)
{
    WAITS_FOR(f, TIME_CLIENT, 0);
    send_out(c);
    struct status *st = NULL;
    while (st == NULL && !c->is_gone && tcp_pending(c->tcp) >= OUT_PENDING_MAX) {
        c->is_draining = true;
        st = fiber_park(f);
        c->is_draining = false;
    }
    if (st == NULL && c->is_gone) {
        st = &status_cancelled;
    }
    return st;
}

struct status *conn_flush_some(struct fiber *f, struct conn *c)
{
    if (c->out.len < OUT_FLUSH_BYTES) {
        return NULL;
    }
    TRY(conn_flush(f, c));
    buf_reserve(&c->out, OUT_FLUSH_BYTES + IDLE_BUFFER_BYTES);
    return NULL;
}

void conn_put_error(struct conn *c, char type, const char *severity, const struct status *st)
{
    size_t at = c->out.len;
    put_error(&c->out, type, severity, st);
    if (c->session != NULL && !session_is_lost(c->session)) {
        message_recode(&c->out, at, 0, session_encoding(c->session));
    }
}

void conn_fatal(struct conn *c, struct status *st)
{
    if (!c->is_ending && !c->is_gone) {
        conn_put_error(c, 'E', "FATAL", st);
        if (strcmp(st->sqlstate, "08P01") == 0) {
            metric_add(c->pg->m_malformed, 1);
        }
    }
    status_free(st);
    c->is_ending = true;
}

/* ---- input ---- */

static void read_on(struct conn *c)
{
    if (c->is_paused && !c->is_gone) {
        c->is_paused = false;
        tcp_resume(c->tcp);
    }
}

struct status *conn_read(struct fiber *f, struct conn *c, struct message *out, bool *out_too_large)
{
    WAITS_FOR(f, TIME_CLIENT, 0);
    for (;;) {
        enum input_result r = input_next(&c->in, conn_limit(c), out);
        *out_too_large = r == INPUT_TOO_LARGE;
        if (r == INPUT_BAD) {
            conn_fatal(c, status_sql(INVALID, "08P01", "invalid message length"));
            return status_sql(INVALID, "08P01", "invalid message length");
        }
        if (r != INPUT_MORE) {
            return NULL;
        }
        read_on(c);
        TRY(c->holds_answers ? NULL : conn_flush(f, c));
        watch_input(c);
        c->is_reading = true;
        struct status *st = fiber_park(f);
        c->is_reading = false;
        TRY(st);
        if (c->is_gone) {
            return &status_cancelled;
        }
    }
}

bool conn_poll(struct conn *c, struct message *out)
{
    enum input_result r = input_next(&c->in, conn_limit(c), out);
    if (r == INPUT_MORE) {
        read_on(c);
    } else if (r == INPUT_TOO_LARGE && out->lacks_memory) {
        conn_fatal(c, incoming_refusal(out->size));
    } else if (r != INPUT_MESSAGE) {
        conn_fatal(c, status_sql(INVALID, "08P01", "invalid message length"));
    }
    return r == INPUT_MESSAGE;
}

/* ---- the fiber ---- */

static void handle(struct fiber *f, struct conn *c, const struct message *m, bool is_too_large)
{
    if (c->phase != PHASE_READY) {
        if (is_too_large) {
            conn_fatal(c, status_sql(INVALID, "08P01", "invalid message length before login"));
            return;
        }
        startup_message(f, c, m);
        return;
    }
    FAILPOINT_ASSERT(FP_FRONTEND_MESSAGE);
    if (c->sender != NULL) {
        wal_sender_before_message(f, c->sender);
    }
    if (is_too_large) {
        query_too_large(f, c, m);
    } else {
        query_message(f, c, m);
    }
}

/* Works through what waits. */
static void work(struct fiber *f, struct conn *c)
{
    struct message m;
    for (int n = 1; !c->is_gone && !c->is_ending; n++) {
        enum input_result r = input_next(&c->in, conn_limit(c), &m);
        if (r == INPUT_MORE) {
            return;
        }
        if (r == INPUT_BAD) {
            conn_fatal(c, status_sql(INVALID, "08P01", "invalid message length"));
            return;
        }
        if (c->session != NULL && fiber_account(f) == NULL) {
            session_work_begin(f, c->session);
        }
        handle(f, c, &m, r == INPUT_TOO_LARGE);
        fiber_mask(f); /* also after a cancel */
        txn_await_release(f, c->pg->router);
        fiber_unmask(f);
        if (n % MESSAGES_PER_TURN == 0) {
            (void)status_consume(fiber_yield(f)); /* a lost peer shows in is_gone */
        }
        /* The next statement may wait for long, even for the client to act on these answers. */
        bool is_due = c->phase == PHASE_READY && !c->holds_answers && input_waiting(&c->in) > 0;
        (void)status_consume(is_due ? conn_flush(f, c) : conn_flush_some(f, c));
        if (c->is_paused && !is_pipeline_full(c, 2 * input_waiting(&c->in))) {
            read_on(c);
        }
    }
}

/* Between statements: how long the client may stay silent. */
static void arm_idle_timer(struct conn *c)
{
    if (c->phase != PHASE_READY) {
        return; /* the login timer runs on */
    }
    struct status *why;
    uint64_t ms = session_idle_ms(c->session, &why);
    status_free(why);
    if (ms > 0) {
        /* Timers count from the start of the loop's turn, which may have been long ago. */
        uint64_t turn = loop_now_ns(c->pg->loop);
        timer_start(c->pg->loop, &c->timer, loop_clock_ns(c->pg->loop) - turn + ms_to_ns(ms));
    }
}

static void on_timer(struct timer *t)
{
    struct conn *c = CONTAINER_OF(t, struct conn, timer);
    if (c->phase != PHASE_READY) {
        conn_terminate(c, status_sql(TIMEOUT, "57014", "canceling authentication due to timeout"));
        return;
    }
    struct status *why;
    session_idle_ms(c->session, &why);
    if (why != NULL) {
        conn_terminate(c, why);
    }
}

void conn_leave_loop(struct conn *c)
{
    timer_stop(&c->timer);
    timer_stop(&c->check_timer);
    timer_stop(&c->input_timer);
    list_unlink(&c->link);
    c->pg->conn_count--;
    cond_broadcast(&c->pg->conn_ended);
}

static void take_leave(struct conn *c)
{
    move_set_loading(c, false);
    lobby_leave(&c->seat);
    spread_ended(c->pg, c->where.home);
    metric_add(c->pg->m_conns, -1);
    conn_leave_loop(c);
}

/* Instead of finish() after a defect: the lost fiber's memory stays, and c is a part of it. */
void conn_lost(struct fiber *f, void *ctx, struct status *st)
{
    (void)f;
    struct conn *c = ctx;
    timer_stop(&c->timer);
    buf_clear(&c->out); /* it may end in half a message */
    conn_fatal(c, st);
    send_out(c);
    tcp_close(c->tcp);
    incoming_hold(&c->in.claim, 0); /* or it would keep out other messages for good */
    take_leave(c);
}

/* The end: only here a connection is freed. */
static void finish(struct fiber *f, struct conn *c)
{
    timer_stop(&c->timer);
    fiber_cancel_clear(f);
    (void)fiber_set_deadline(f, 0);
    if (c->farewell != NULL) {
        query_before_farewell(c);
        conn_put_error(c, 'E', "FATAL", c->farewell);
        status_free(c->farewell);
    }
    if (c->session != NULL) {
        session_close(f, c->session);
        c->session = NULL;
    }
    send_out(c);
    if (c->tcp != NULL) {
        tcp_close(c->tcp);
    }
    startup_free(c->startup);
    wal_sender_destroy(c->sender);
    input_deinit(&c->in);
    buf_deinit(&c->out);
    buf_deinit(&c->held);
    mem_free(c->client);
    mem_free(c->told_path);
    take_leave(c);
    mem_free(c);
}

static void conn_run(struct fiber *f, void *arg)
{
    struct conn *c = arg;
    c->fiber = f;
    if (c->phase == PHASE_READY && move_if_due(f, c)) {
        return;
    }
    work(f, c);
    if (c->is_gone || c->is_ending) {
        finish(f, c);
        return;
    }
    if (c->phase == PHASE_READY) {
        conn_put_notifications(c); /* what has come since the last ReadyForQuery */
    }
    if (!c->holds_answers) {
        send_out(c);
    }
    c->fiber = NULL;
    input_trim(&c->in, IDLE_BUFFER_BYTES);
    if (c->out.len == 0 && c->out.cap > IDLE_BUFFER_BYTES) {
        buf_deinit(&c->out);
    }
    read_on(c);
    watch_input(c);
    arm_idle_timer(c);
}

void conn_terminate(struct conn *c, struct status *st)
{
    if (c->fiber != NULL && c->phase == PHASE_READY && !c->is_ending && !c->is_gone) {
        c->farewell = st; /* The statement may be committing, and then its answer comes first. */
        c->is_ending = true;
    } else {
        conn_fatal(c, st);
    }
    end_work(c);
}

/* ---- what comes unasked ---- */

void conn_ended(void *ctx, struct status *st)
{
    conn_terminate(ctx, st);
}

void conn_put_notifications(struct conn *c)
{
    struct notification n;
    c->has_notified = false;
    while (!c->is_gone && !c->is_ending) {
        if (c->out.len + tcp_pending(c->tcp) >= OUT_PENDING_MAX) {
            c->has_notified = true; /* they wait in the session, which bounds them */
            return;
        }
        if (!session_notification(c->session, &n)) {
            return;
        }
        size_t at = c->out.len;
        put_notification(&c->out, &n);
        message_recode(&c->out, at, 4, session_encoding(c->session));
    }
}

void conn_notified(void *ctx)
{
    struct conn *c = ctx;
    if (c->fiber == NULL && c->phase == PHASE_READY) { /* else with its next ReadyForQuery */
        conn_put_notifications(c);
        send_out(c);
    }
}

/* ---- the beginning ---- */

void conn_refuse(struct pgwire *pg, struct tcp *tcp)
{
    struct buf out = {0};
    struct status *st =
        pg->is_closing ? status_sql(UNAVAILABLE, "57P03", "the database system is shutting down")
                       : too_many_clients();
    put_error(&out, 'E', "FATAL", st);
    status_free(st);
    tcp_write(tcp, buf_slice(&out));
    buf_deinit(&out);
    tcp_close(tcp);
    metric_add(pg->m_refused, 1);
}

void conn_accept(struct pgwire *pg, struct tcp *tcp)
{
    metric_add(pg->m_accepted, 1);
    if (pg->is_closing || (pg->lobby.count == 0 && tcp_is_scarce(tcp))) {
        conn_refuse(pg, tcp);
    } else {
        spread_connection(pg, tcp);
    }
}

/* On a full port, a new connection takes the place of one that has not logged in. False: there is none. */
static bool make_room(struct pgwire *pg, const struct tcp *tcp)
{
    bool is_scarce = tcp_is_scarce(tcp);
    if (is_scarce && pg->lobby.count == 0) {
        return false;
    }
    bool is_full = pg->lobby.count >= SOCKETS_BEYOND_SESSIONS &&
                   spread_count(pg) >
                       router_config(pg->router)->sql_connections_max + SOCKETS_BEYOND_SESSIONS;
    if (is_full || is_scarce) {
        conn_terminate(CONTAINER_OF(lobby_evict(&pg->lobby), struct conn, seat),
                       too_many_clients());
        metric_add(pg->m_refused, 1);
    }
    return true;
}

static void start_reading(struct conn *c)
{
    tcp_on_drain(c->tcp, OUT_PENDING_MAX, on_drain, c);
    tcp_start(c->tcp, on_read, on_closed, c);
}

void conn_join_loop(struct conn *c, struct pgwire *pg, struct tcp *tcp)
{
    c->pg = pg;
    c->tcp = tcp;
    c->fiber = NULL;
    c->is_gone = tcp == NULL;
    list_push_back(&pg->conns, &c->link);
    pg->conn_count++;
    if (tcp != NULL) {
        start_reading(c);
    }
    start_fiber(c);
}

void conn_start(struct pgwire *pg, struct tcp *tcp)
{
    if (!make_room(pg, tcp)) {
        spread_ended(pg, loop_index(pg->loop));
        conn_refuse(pg, tcp);
        return;
    }
    struct conn *c = MEM_NEW(struct conn);
    c->pg = pg;
    c->tcp = tcp;
    c->client = mem_strdup(tcp_peer(tcp));
    c->awaits_proxy = config_peer_is_proxy(router_config(pg->router), c->client);
    c->timer.fire = on_timer;
    c->check_timer.fire = on_check_timer;
    c->input_timer.fire = on_input_timer;
    c->where.home = loop_index(pg->loop);
    query_init(c);
    list_push_back(&pg->conns, &c->link);
    lobby_enter(&pg->lobby, &c->seat, lobby_host(tcp_peer(tcp)));
    pg->conn_count++;
    metric_add(pg->m_conns, 1);
    timer_start(pg->loop, &c->timer, ms_to_ns(LOGIN_TIMEOUT_MS));
    start_reading(c);
}
