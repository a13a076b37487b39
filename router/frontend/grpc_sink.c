/* Results as gRPC messages: see grpc_sink.h. */
#include "grpc_sink.h"

#include "api/status_pb.h"
#include "base/loop/time_use.h"
#include "router/answer.h"
#include "session/client_state.h"
#include "session/functions/advisory_held.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROWS_PER_MESSAGE 256
#define ROWS_PER_MESSAGE_MAX 4096
#define MESSAGE_BYTES ((size_t)1 << 20) /* a message ends with the row that passes this */
#define VALUE_FRAME_BYTES ((size_t)16)  /* the most that protobuf adds to a value */
#define LINES_BYTES ((size_t)64 << 10)  /* the same for lines of COPY */

/* ---- sending ---- */

static struct status *transmit(struct fiber *f, struct grpc_sink *g, Sherd__V1__ExecuteReply *m)
{
    m->session_locks = g->has_locks ? SHERD__V1__SESSION_LOCKS__SESSION_LOCKS_HELD
                                    : SHERD__V1__SESSION_LOCKS__SESSION_LOCKS_NONE;
    if (!g->is_bundling) {
        return grpc_relay_send(f, g->relay, &m->base);
    }
    Sherd__V1__ExecuteReply bundle = SHERD__V1__EXECUTE_REPLY__INIT;
    bundle.n_bundled = 1;
    bundle.bundled = &m;
    return grpc_relay_append(f, g->relay, &bundle.base);
}

/* The notices go first, in messages of about LINES_BYTES, and m takes the last few along. */
static struct status *send(struct fiber *f, struct grpc_sink *g, Sherd__V1__ExecuteReply *m)
{
    g->has_locks = advisory_is_held(g->session, g->has_locks);
    struct status *st = NULL;
    for (size_t at = 0; st == NULL && at < g->notice_count;) {
        size_t first = at, bytes = 0;
        while (at < g->notice_count && bytes < LINES_BYTES) {
            bytes += pb_packed_size(g->notices[at++]);
        }
        Sherd__V1__ExecuteReply alone = SHERD__V1__EXECUTE_REPLY__INIT;
        Sherd__V1__ExecuteReply *carrier = bytes < LINES_BYTES ? m : &alone;
        carrier->notices = g->notices + first;
        carrier->notice_severities = g->severities + first;
        carrier->n_notices = carrier->n_notice_severities = at - first;
        st = carrier == m ? NULL : transmit(f, g, &alone);
    }
    st = st == NULL ? transmit(f, g, m) : st;
    g->notice_count = g->notice_cap = 0;
    arena_reset(g->notice_arena);
    return st;
}

static bool has_kept_state(const struct grpc_sink *g)
{
    return !session_is_lost(g->session) &&
           client_committed_digest(g->session) == g->committed_digest;
}

struct status *grpc_sink_report(struct fiber *f, struct grpc_sink *g, const struct status *st,
                                bool has_session, uint64_t *io_known_state,
                                uint64_t notifications_sent)
{
    Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
    Sherd__V1__CallReport report = SHERD__V1__CALL_REPORT__INIT;
    Sherd__V1__Error error;
    char transaction[2] = "";
    if (st != NULL) {
        status_to_error(st, &error);
        report.error = &error;
    }
    if (has_session) {
        transaction[0] = session_txn_status(g->session);
        report.notifications = notifications_sent + client_notifications_due(g->session);
        report.state = client_state_of(g->session, g->arena, *io_known_state);
        *io_known_state = report.state != NULL ? report.state->version : *io_known_state;
        g->has_locks = advisory_is_held(g->session, false);
    } else if (g->feed != NULL) { /* Its end may have released locks, so its state is not sent. */
        m.changes_state = !has_kept_state(g);
    }
    report.transaction = transaction;
    m.report = &report;
    return transmit(f, g, &m);
}

/* For rows that the client does not want. */
static struct status *discard(struct grpc_sink *g)
{
    g->is_abandoned = g->is_alone && client_may_abandon_query(g->session);
    return g->is_abandoned ? &status_cancelled : NULL;
}

struct status *grpc_sink_flush(struct fiber *f, struct grpc_sink *g)
{
    Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
    bool has_first_lock = !g->has_locks && advisory_is_held(g->session, false);
    return g->notice_count > 0 || has_first_lock ? send(f, g, &m) : NULL;
}

static struct status *sink_send_notices(struct fiber *f, struct sink *s)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    return arena_used(g->notice_arena) >= LINES_BYTES ? grpc_sink_flush(f, g) : NULL;
}

static struct status *sink_flush_notices(struct fiber *f, struct sink *s)
{
    return grpc_sink_flush(f, CONTAINER_OF(s, struct grpc_sink, sink));
}

static void sink_notice(struct sink *s, const struct status *st, const char *severity)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    struct arena *a = g->notice_arena;
    if (g->notice_count == g->notice_cap) {
        size_t cap = g->notice_cap * 2 + 8;
        Sherd__V1__Error **grown = ARENA_ARRAY(a, Sherd__V1__Error *, cap);
        char **severities = ARENA_ARRAY(a, char *, cap);
        if (g->notice_count > 0) {
            memcpy(severities, g->severities, sizeof *severities * g->notice_count);
            memcpy(grown, g->notices, sizeof *grown * g->notice_count);
        }
        g->notices = grown;
        g->severities = severities;
        g->notice_cap = cap;
    }
    Sherd__V1__Error *e = ARENA_NEW(a, Sherd__V1__Error);
    status_to_error(st, e); /* borrows the texts */
    e->sqlstate = arena_strdup(a, e->sqlstate);
    e->message = arena_strdup(a, e->message);
    e->detail = arena_strdup(a, e->detail);
    e->hint = arena_strdup(a, e->hint);
    e->context = arena_strdup(a, e->context);
    e->constraint = arena_strdup(a, e->constraint);
    e->table = arena_strdup(a, e->table);
    e->column = arena_strdup(a, e->column);
    g->severities[g->notice_count] = arena_strdup(a, severity);
    g->notices[g->notice_count++] = e;
}

/* ---- rows ---- */

Sherd__V1__Column **grpc_columns(struct arena *a, const struct plan_column *cols, int n)
{
    Sherd__V1__Column **out = ARENA_ARRAY(a, Sherd__V1__Column *, n + 1);
    for (int i = 0; i < n; i++) {
        out[i] = ARENA_NEW(a, Sherd__V1__Column);
        sherd__v1__column__init(out[i]);
        out[i]->name = arena_strdup(a, cols[i].name);
        out[i]->type = cols[i].type;
        out[i]->typmod = cols[i].typmod;
        out[i]->table = cols[i].table_oid;
        out[i]->attnum = cols[i].attnum;
    }
    return out;
}

static struct status *sink_columns(struct fiber *f, struct sink *s, const struct plan_column *cols,
                                   int ncols)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    arena_reset(g->arena);
    Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
    m.n_columns = (size_t)ncols;
    m.columns = grpc_columns(g->arena, cols, ncols);
    g->row_count = 0;
    return send(f, g, &m);
}

static size_t make_value(struct grpc_sink *g, struct buf *scratch, type_oid type,
                         const struct datum *d, Sherd__V1__Value *out)
{
    sherd__v1__value__init(out);
    if (d->is_null) {
        out->kind_case = SHERD__V1__VALUE__KIND_NULL;
        out->null = true;
        return 0;
    }
    buf_clear(scratch);
    if (g->binary) {
        type_send(session_io(g->session), type, d, scratch);
        struct slice s = arena_copy(g->arena, buf_slice(scratch));
        out->kind_case = SHERD__V1__VALUE__KIND_BINARY;
        out->binary.data = (uint8_t *)(uintptr_t)s.data;
        out->binary.len = s.len;
    } else {
        session_output(g->session, type, d, scratch);
        out->kind_case = SHERD__V1__VALUE__KIND_TEXT;
        out->text = arena_strndup(g->arena, scratch->data, scratch->len);
    }
    return scratch->len;
}

static struct status *sink_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    if (g->is_discarding) {
        return discard(g);
    }
    struct buf scratch = {0};
    struct status *st = NULL;
    for (int r = 0; r < b->nrows && st == NULL;) {
        int most = b->nrows - r < g->rows_per_message ? b->nrows - r : g->rows_per_message;
        size_t bytes = 0;
        arena_reset(g->arena);
        Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
        m.rows = ARENA_ARRAY(g->arena, Sherd__V1__Row *, most);
        while (m.n_rows < (size_t)most && bytes < MESSAGE_BYTES) {
            Sherd__V1__Row *row = m.rows[m.n_rows++] = ARENA_NEW(g->arena, Sherd__V1__Row);
            sherd__v1__row__init(row);
            row->n_values = (size_t)b->ncols;
            row->values = ARENA_ARRAY(g->arena, Sherd__V1__Value *, b->ncols + 1);
            for (int c = 0; c < b->ncols; c++) {
                row->values[c] = ARENA_NEW(g->arena, Sherd__V1__Value);
                bytes += make_value(g, &scratch, b->types[c], &b->cols[c][r], row->values[c]);
            }
            bytes += VALUE_FRAME_BYTES * (size_t)b->ncols;
            r++;
        }
        g->row_count += m.n_rows;
        st = send(f, g, &m);
    }
    buf_deinit(&scratch);
    return st;
}

static struct status *sink_check_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    int16_t format = g->binary;
    struct answer_form form = {NULL, &format, 1, RPC_MESSAGE_MAX - VALUE_FRAME_BYTES * b->ncols};
    return answer_check_form(f, g->session, &form, b);
}

static struct status *sink_complete(struct fiber *f, struct sink *s, const char *tag)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
    char status[2] = {session_txn_status(g->session), '\0'};
    char tag_copy[64];
    snprintf(tag_copy, sizeof(tag_copy), "%s", tag);
    m.done = true;
    m.tag = tag_copy;
    const char *last_word = strrchr(tag, ' ');
    uint64_t in_tag = last_word != NULL ? strtoull(last_word, NULL, 10) : 0;
    m.row_count = in_tag != 0 ? in_tag : g->row_count;
    m.transaction = status;
    m.changes_state = client_commit_changes_state(g->session);
    m.keeps_state = g->wants_report && has_kept_state(g);
    if (g->wants_report && !g->has_currval && client_has_currval(g->session)) {
        g->has_currval = true;
        m.restore = (char *)LOST_CURRVAL_STATEMENT;
    }
    g->row_count = 0;
    return send(f, g, &m);
}

static struct status *sink_empty(struct fiber *f, struct sink *s)
{
    return sink_complete(f, s, "");
}

/* ---- COPY FROM STDIN ---- */

static struct status *sink_copy_in(struct fiber *f, struct sink *s, const struct copy_spec *spec)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    (void)spec;
    copy_feed_deinit(g->feed);
    g->feed->serial++;
    g->feed->is_open = true;
    g->feed->is_complete = false;
    Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
    m.copy = SHERD__V1__COPY__COPY_IN;
    TRY(send(f, g, &m));
    grpc_relay_flush(g->relay);
    return NULL;
}

static struct status *sink_copy_read(struct fiber *f, struct sink *s, struct slice *out)
{
    WAITS_FOR(f, TIME_CLIENT, 0);
    struct copy_feed *feed = CONTAINER_OF(s, struct grpc_sink, sink)->feed;
    buf_clear(&feed->reading);
    while (feed->coming.len == 0 && !feed->is_complete) {
        TRY(cond_wait(f, &feed->changed));
    }
    struct buf empty = feed->reading;
    feed->reading = feed->coming;
    feed->coming = empty;
    cond_broadcast(&feed->changed);
    *out = buf_slice(&feed->reading);
    struct status *st = out->len == 0 ? feed->failure : NULL;
    if (st != NULL) {
        feed->failure = NULL;
    }
    return st;
}

struct status *copy_feed_put(struct fiber *f, struct copy_feed *feed,
                             const Sherd__V1__CopyDataRequest *q, bool *out_is_over)
{
    uint64_t serial = feed->serial;
    while (feed->is_open && feed->serial == serial && feed->coming.len >= MESSAGE_BYTES) {
        TRY(cond_wait(f, &feed->changed));
    }
    *out_is_over = !feed->is_open || feed->is_complete || feed->serial != serial;
    if (*out_is_over) {
        return NULL;
    }
    buf_put(&feed->coming, q->data.data, q->data.len);
    feed->is_complete = q->done || q->failure[0] != '\0';
    if (q->failure[0] != '\0') {
        struct status *bad = type_check_text(slice_str(q->failure));
        feed->failure =
            bad != NULL ? bad
                        : status_sql(INVALID, "57014", "COPY from stdin failed: %s", q->failure);
    }
    cond_broadcast(&feed->changed);
    return NULL;
}

void copy_feed_deinit(struct copy_feed *feed)
{
    buf_deinit(&feed->coming);
    buf_deinit(&feed->reading);
    status_free(feed->failure);
    feed->failure = NULL;
    feed->is_open = false;
    cond_broadcast(&feed->changed);
}

/* ---- COPY TO STDOUT ---- */

static struct status *sink_copy_out(struct fiber *f, struct sink *s, const struct copy_spec *spec)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    (void)spec;
    Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
    m.copy = SHERD__V1__COPY__COPY_OUT;
    return send(f, g, &m);
}

static struct status *send_lines(struct fiber *f, struct grpc_sink *g)
{
    Sherd__V1__ExecuteReply m = SHERD__V1__EXECUTE_REPLY__INIT;
    m.copy_data = (ProtobufCBinaryData){g->lines.len, g->lines.data};
    struct status *st = g->lines.len > 0 ? send(f, g, &m) : NULL;
    buf_clear(&g->lines);
    return st;
}

static struct status *sink_copy_write(struct fiber *f, struct sink *s, struct slice line)
{
    struct grpc_sink *g = CONTAINER_OF(s, struct grpc_sink, sink);
    if (g->is_discarding) {
        return discard(g);
    }
    buf_put_slice(&g->lines, line);
    return g->lines.len >= LINES_BYTES ? send_lines(f, g) : NULL;
}

static struct status *sink_copy_end(struct fiber *f, struct sink *s)
{
    return send_lines(f, CONTAINER_OF(s, struct grpc_sink, sink));
}

/* ---- life ---- */

void grpc_sink_init(struct grpc_sink *g, struct grpc_relay *relay, struct session *s,
                    const Sherd__V1__ExecuteRequest *q, struct copy_feed *feed)
{
    bool has_limit = q->rows_per_message > 0 && q->rows_per_message <= ROWS_PER_MESSAGE_MAX;
    const char *rest = q->sql + strcspn(q->sql, ";");
    *g = (struct grpc_sink){
        .sink = {.columns = sink_columns,
                 .rows = sink_rows,
                 .check_rows = sink_check_rows,
                 .complete = sink_complete,
                 .empty = sink_empty,
                 .notice = sink_notice,
                 .send_notices = sink_send_notices,
                 .flush_notices = sink_flush_notices},
        .relay = relay,
        .session = s,
        .feed = feed,
        .binary = q->binary_results,
        .is_bundling = q->bundle,
        .wants_report = q->report,
        .has_currval = client_has_currval(s),
        .is_alone = q->n_batch == 0 && rest[strspn(rest, "; \t\r\n")] == '\0',
        .has_locks = advisory_is_held(s, false),
        .committed_digest = q->report ? client_committed_digest(s) : 0,
        .rows_per_message = has_limit ? (int)q->rows_per_message : ROWS_PER_MESSAGE,
        .arena = arena_create(0),
        .notice_arena = arena_create(0),
    };
    if (q->copy) {
        g->sink.copy_out = sink_copy_out;
        g->sink.copy_write = sink_copy_write;
        g->sink.copy_end = sink_copy_end;
    }
    if (q->copy && feed != NULL) {
        g->sink.copy_in = sink_copy_in;
        g->sink.copy_read = sink_copy_read;
    }
}

void grpc_sink_deinit(struct grpc_sink *g)
{
    buf_deinit(&g->lines);
    arena_destroy(g->notice_arena);
    arena_destroy(g->arena);
}
