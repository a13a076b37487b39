/*
 * See wal_sender.h. The messages inside CopyData are:
 *
 *   to the consumer    'w' | LSN u64 | end of WAL u64 | time u64 | a message of the plugin
 *                      'k' | end of WAL u64 | time u64 | reply wanted u8
 *   from the consumer  'r' | written u64 | flushed u64 | applied u64 | time u64 | reply wanted u8
 *
 * 1. No header or keepalive names a position beyond the last event that the decoder has been given,
 *    because consumers confirm the highest one that they have seen (N3).
 * 2. The first keepalive has the true start, and goes out in one write with CopyBothResponse. Without
 *    it, PostgreSQL ends the first copy of a table at an older position and loses rows (N6).
 * 3. The slot is never confirmed beyond what has been sent.
 */
#include "wal_sender.h"

#include "api/timestamps.h"
#include "base/log.h"
#include "base/long_bytes.h"
#include "base/loop/cluster_clock.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "decoding/command_parse.h"
#include "decoding/commands.h"
#include "frontend_limits.h"
#include "session/hooks.h"
#include "session/identity.h"
#include "session/observe/watch.h"
#include "session/services.h"
#include "sql/datetime.h"

enum {
    KEEPALIVE_MS = 200,
    STALL_CHECK_MS = 500, /* while the consumer does not read: how often its messages are read */
    BRIDGE_MS = 1000,     /* between two empty transactions for an idle pgcopydb */
    EVENTS_PER_TURN = 256,
    DATA_HEADER_BYTES = 25, /* of a 'w' message */
};

struct wal_sender {
    struct conn *conn;
    struct replication_link link;
    struct buf message; /* that the decoder is writing, behind room for its header */

    /* During START_REPLICATION: */
    const struct replication_feed *feed;
    uint64_t timeout_ns; /* wal_sender_timeout; 0 is none */
    uint64_t heard_ns, keepalive_ns;
    uint64_t last_end; /* of the last transaction that was sent, or else the start */
    int64_t now_us;    /* for the headers; renewed at least with each batch of events */
    bool has_asked;    /* for a reply, since the last one */
    bool is_reply_wanted;
    bool has_written; /* the decoder, for the present event */
    bool is_done;     /* the consumer has sent CopyDone */
};

static uint64_t now_ns(const struct wal_sender *w)
{
    return loop_clock_ns(w->conn->pg->loop);
}

static int64_t wall_us(const struct wal_sender *w)
{
    return loop_wall_us(w->conn->pg->loop) - EPOCH_2000_US;
}

/* ---- from the consumer ---- */

static void note_position(struct wal_sender *w, uint64_t lsn, uint64_t *io_lsn, uint64_t *io_lag_us)
{
    if (lsn != *io_lsn) {
        int64_t lag = (cluster_clock_timestamp_ms(w->conn->pg->loop) - tso_wall_ms(lsn)) * 1000;
        *io_lsn = lsn;
        *io_lag_us = lsn == 0 ? 0 : lag > 0 ? (uint64_t)lag : 1;
    }
}

static struct status *take_feedback(struct wal_sender *w, struct slice body)
{
    Sherd__V1__SenderView *view = &w->link.view;
    struct reader r;
    reader_init(&r, body);
    uint8_t kind = read_u8(&r);
    if (kind == 'h') { /* Hot standby feedback means nothing to a logical slot. */
        return NULL;
    }
    uint64_t written = read_u64(&r), flushed = read_u64(&r), applied = read_u64(&r);
    int64_t reply_us = (int64_t)read_u64(&r);
    bool is_reply_wanted = read_u8(&r) != 0;
    if (kind != 'r' || !reader_ok(&r)) {
        return status_sql(INVALID, "08P01", "invalid standby status message");
    }
    w->is_reply_wanted |= is_reply_wanted;
    view->reply_us = reply_us;
    note_position(w, written, &view->write_lsn, &view->write_lag_us);
    note_position(w, flushed, &view->flush_lsn, &view->flush_lag_us);
    note_position(w, applied, &view->replay_lsn, &view->replay_lag_us);
    slot_confirm(w->feed->slot, flushed < view->sent_lsn ? flushed : view->sent_lsn);
    return NULL;
}

static struct status *take_message(struct wal_sender *w, const struct message *m)
{
    switch (m->type) {
    case 'd':
        return take_feedback(w, m->body);
    case 'c':
        w->is_done = true;
        return NULL;
    case 'X':
        w->conn->is_ending = true;
        return NULL;
    case 'H':
    case 'S':
        return NULL;
    default:
        return status_sql(INVALID, "08P01", "invalid standby message type 0x%02X", m->type);
    }
}

/* Takes the messages that have arrived. A wrong one ends the connection. */
static void read_messages(struct wal_sender *w)
{
    struct message m;
    while (!w->is_done && !w->conn->is_ending && conn_poll(w->conn, &m)) {
        w->heard_ns = now_ns(w);
        w->has_asked = false;
        struct status *st = take_message(w, &m);
        if (st != NULL) {
            conn_fatal(w->conn, st);
        }
    }
}

static struct status *listen_to_consumer(struct wal_sender *w)
{
    struct conn *c = w->conn;
    read_messages(w);
    if (!c->is_ending && w->timeout_ns != 0 && now_ns(w) - w->heard_ns >= w->timeout_ns) {
        LOGW("replication", "the consumer of slot \"%s\" at %s has exceeded wal_sender_timeout",
             slot_info(w->feed->slot)->name, c->client);
        conn_fatal(c, status_sql(TIMEOUT, "57P01",
                                 "terminating walsender process due to replication timeout"));
    }
    return c->is_ending || c->is_gone ? &status_cancelled : NULL;
}

/* ---- to the consumer ---- */

static void put_copy_both(struct conn *c)
{
    size_t at = message_begin(&c->out, 'W');
    buf_put_u8(&c->out, 0);
    buf_put_u16(&c->out, 0);
    message_end(&c->out, at);
}

static void put_keepalive(struct wal_sender *w, bool wants_reply)
{
    struct buf *out = &w->conn->out;
    size_t at = message_begin(out, 'd');
    buf_put_u8(out, 'k');
    buf_put_u64(out, w->link.view.sent_lsn);
    buf_put_u64(out, (uint64_t)w->now_us);
    buf_put_u8(out, wants_reply);
    message_end(out, at);
    w->keepalive_ns = now_ns(w);
    w->has_asked |= wants_reply;
    w->is_reply_wanted = false;
}

static bool must_ask(const struct wal_sender *w)
{
    return w->timeout_ns != 0 && !w->has_asked && now_ns(w) - w->heard_ns >= w->timeout_ns / 2;
}

/* Waits for a consumer that reads slowly, but not for one that has fallen silent. */
static struct status *flush(struct fiber *f, struct wal_sender *w)
{
    for (;;) {
        uint64_t outer = fiber_set_deadline(f, now_ns(w) + ms_to_ns(STALL_CHECK_MS));
        struct status *st = conn_flush(f, w->conn);
        fiber_set_deadline(f, outer);
        if (!status_is(st, STATUS_TIMEOUT)) {
            return st;
        }
        status_free(st);
        TRY(listen_to_consumer(w));
        if (w->is_done) {
            return NULL;
        }
        if (must_ask(w)) {
            put_keepalive(w, true);
        }
    }
}

static void begin_data(struct decoder_target *target, uint64_t lsn)
{
    struct wal_sender *w = CONTAINER_OF(target, struct wal_sender, link.target);
    w->has_written = true;
    buf_clear(&w->message);
    message_begin(&w->message, 'd');
    uint8_t *header = buf_extend(&w->message, DATA_HEADER_BYTES);
    header[0] = 'w';
    set_u64(header + 1, lsn);
    set_u64(header + 9, lsn);
    set_u64(header + 17, (uint64_t)w->now_us);
}

static struct status *end_data(struct fiber *f, struct decoder_target *target, uint64_t lsn,
                               uint32_t xid)
{
    (void)lsn, (void)xid;
    struct wal_sender *w = CONTAINER_OF(target, struct wal_sender, link.target);
    struct conn *c = w->conn;
    if (c->is_ending || c->is_gone) { /* Nothing follows a FATAL error. */
        return &status_cancelled;
    }
    if (w->message.len > INT32_MAX) {
        return status_sql(LIMIT, "54000", "a change of %zu bytes is too long to be sent",
                          w->message.len);
    }
    message_end(&w->message, 0);
    if (w->message.len < LONG_BYTES) {
        buf_put_slice(&c->out, buf_slice(&w->message));
        return c->out.len >= OUT_FLUSH_BYTES ? flush(f, w) : NULL;
    }
    if (c->out.len > 0) {
        tcp_write(c->tcp, buf_slice(&c->out));
        buf_clear(&c->out);
    }
    size_t len = 0;
    uint8_t *data = buf_take(&w->message, &len);
    tcp_write_take(c->tcp, data, len);
    return flush(f, w);
}

/* Between two events: reads the consumer's messages, and sends what has gathered. */
static struct status *exchange(struct fiber *f, struct wal_sender *w)
{
    w->now_us = wall_us(w);
    TRY(listen_to_consumer(w));
    bool wants_reply = must_ask(w);
    if (wants_reply || w->is_reply_wanted ||
        now_ns(w) - w->keepalive_ns >= ms_to_ns(KEEPALIVE_MS)) {
        put_keepalive(w, wants_reply);
    }
    return flush(f, w);
}

/* pgcopydb 0.10 keeps a file for each WAL segment in which it gets a message. It applies them from the
 * segment of the slot's start on, along each commit's `nextlsn`, until that reaches its end position. It
 * resumes only if its slot is not beyond the last `nextlsn`. PostgreSQL's log hardly advances between
 * two commits, but a segment lasts 16 ms here. So each gap is bridged by an empty transaction before
 * a position behind it is named. *io_lsn becomes the position that may be named after the event. */
static struct status *bridge(struct fiber *f, struct wal_sender *w, const struct stream_event *e,
                             uint64_t *io_lsn)
{
    uint64_t sent_lsn = w->link.view.sent_lsn;
    bool is_pause = e->kind == STREAM_PROGRESS || e->kind == STREAM_WAITING;
    if (is_pause && (e->txn != NULL || e->lsn < sent_lsn + tso_of_wall(BRIDGE_MS))) {
        *io_lsn = sent_lsn;
        return NULL;
    }
    if (e->txn == NULL || e->kind == STREAM_BEGIN) {
        TRY(decoder_write_gap(f, w->feed->decoder, w->last_end, e->lsn));
    }
    if (e->kind == STREAM_COMMIT || (e->txn == NULL && !is_pause)) {
        w->last_end = e->lsn;
    }
    return NULL;
}

static struct status *send_events(struct fiber *f, struct wal_sender *w)
{
    Sherd__V1__SenderView *view = &w->link.view;
    for (unsigned count = 1; !w->is_done; count++) {
        const struct stream_event *e = NULL;
        TRY(stream_next(f, w->feed->stream, &e));
        uint64_t lsn = e->lsn;
        if (decoder_needs(w->feed->decoder)->follows_nextlsn) {
            TRY(bridge(f, w, e, &lsn));
        }
        w->has_written = false;
        TRY(decoder_write(f, w->feed->decoder, e));
        if (e->kind == STREAM_COMMIT && w->has_written) {
            slot_note_commit(w->feed->slot, e->lsn);
        } else if (e->kind == STREAM_MESSAGE) {
            slot_note_message(w->feed->slot, e->prefix, e->content);
        }
        view->sent_lsn = lsn > view->sent_lsn ? lsn : view->sent_lsn;
        if (view->state == SHERD__V1__SENDER_VIEW__STATE__CATCHUP && e->kind == STREAM_PROGRESS &&
            e->lsn >= w->feed->current_lsn) {
            view->state = SHERD__V1__SENDER_VIEW__STATE__STREAMING;
            w->is_reply_wanted = true; /* A consumer may be waiting for just this position. */
        }
        if (e->kind == STREAM_PROGRESS || e->kind == STREAM_WAITING) {
            TRY(exchange(f, w));
        } else if (count % EVENTS_PER_TURN == 0) {
            TRY(fiber_yield(f));
            TRY(exchange(f, w));
        }
    }
    return NULL;
}

static struct status *send_feed(struct fiber *f, struct replication_link *link,
                                const struct replication_feed *feed)
{
    struct wal_sender *w = CONTAINER_OF(link, struct wal_sender, link);
    struct conn *c = w->conn;
    w->feed = feed;
    w->timeout_ns = ms_to_ns(feed->timeout_ms);
    w->heard_ns = now_ns(w);
    w->now_us = wall_us(w);
    w->has_asked = w->is_done = false;
    link->view.state = SHERD__V1__SENDER_VIEW__STATE__CATCHUP;
    link->view.sent_lsn = w->last_end = stream_start(feed->stream);

    put_copy_both(c);
    put_keepalive(w, false);
    struct status *st = flush(f, w);
    if (st == NULL) {
        st = send_events(f, w);
    }
    read_messages(w); /* A consumer that leaves sends its last position first. */
    if (st == NULL && !c->is_ending) {
        put_message(&c->out, 'c');
    }
    buf_deinit(&w->message);
    w->feed = NULL;
    link->view.state = SHERD__V1__SENDER_VIEW__STATE__STARTUP;
    return st;
}

/* ---- the link of a standby pair (standby/link.h) ---- */

static struct status *answer_site(struct fiber *f, struct conn *c, struct slice request)
{
    SCOPED_ARENA(a);
    struct router *r = c->pg->router;
    struct slice reply = r->session_hooks->answer_site(f, r, a, request);
    size_t at = message_begin(&c->out, 'd');
    buf_put_slice(&c->out, reply);
    message_end(&c->out, at);
    return conn_flush(f, c);
}

static struct status *need_superuser(struct session *s)
{
    return identity_is_super(s)
               ? NULL
               : status_sql(DENIED, "42501",
                            "a standby must connect to its primary as a superuser");
}

static struct status *serve_site(struct fiber *f, struct conn *c)
{
    TRY(need_superuser(c->session));
    trail_call(c->session, "STANDBY", 0, NULL);
    put_copy_both(c);
    TRY(conn_flush(f, c));
    for (;;) {
        struct message m;
        bool is_too_large = false;
        TRY(conn_read(f, c, &m, &is_too_large));
        if (is_too_large || m.type != 'd') {
            c->is_ending = true;
            TRY(is_too_large && m.lacks_memory ? incoming_refusal(m.size) : NULL);
            return m.type == 'X' ? NULL : status_sql(INVALID, "08P01", "invalid message of a site");
        }
        TRY(need_superuser(c->session));
        TRY(answer_site(f, c, m.body));
    }
}

/* ---- the connection ---- */

struct status *wal_sender_create(struct conn *c)
{
    struct wal_sender *w = c->sender = MEM_NEW(struct wal_sender);
    w->conn = c;
    w->link = (struct replication_link){.session = c->session,
                                        .sink = &c->sink,
                                        .target = {&w->message, begin_data, end_data, NULL},
                                        .send = send_feed};
    return replication_begin(&w->link);
}

void wal_sender_destroy(struct wal_sender *w)
{
    mem_free(w);
}

void wal_sender_before_message(struct fiber *f, struct wal_sender *w)
{
    replication_end_export(f, &w->link);
}

struct status *wal_sender_query(struct fiber *f, struct wal_sender *w, struct slice text)
{
    if (slice_eq(text, slice_str("STANDBY"))) {
        struct status *st = session_command_begin(f, w->link.session, text, w->link.sink);
        return session_command_end(f, w->link.session, st != NULL ? st : serve_site(f, w->conn));
    }
    return replication_is_command(text) ? replication_run(f, &w->link, text)
                                        : session_simple(f, w->link.session, text, w->link.sink);
}

char wal_sender_txn_status(const struct wal_sender *w)
{
    return w->link.exports_snapshot ? 'I' : session_txn_status(w->link.session);
}
