/*
 * Messages of a logged-in client: simple queries, the extended protocol, COPY, function calls.
 *
 * Extended protocol: an error is reported once, then everything up to Sync is skipped; Sync always
 * gets its ReadyForQuery. Answers gather in the output buffer until Sync or Flush asks for
 * them, an error is among them, or the buffer is full.
 *
 * COPY FROM STDIN: the statement reads further messages while it runs (sink.copy_read), so the
 * bytes of its own message are set aside first. Messages of a COPY that has failed arrive later and
 * are ignored, as the protocol asks.
 */
#include "pgwire.h"

#include "base/loop/time_use.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "batch.h"
#include "catalog/site.h"
#include "frontend_limits.h"
#include "session/activity.h"
#include "session/bound_portals.h"
#include "session/retry/blocked.h"
#include "session/row_binding.h"
#include "sql/long_value.h"
#include "wal_sender.h"

static struct conn *conn_of(struct sink *s)
{
    return CONTAINER_OF(s, struct conn, sink);
}

/* ---- errors ---- */

/* Reports st (consumed) for the running statement. */
static void report(struct fiber *f, struct conn *c, struct status *st)
{
    if (!c->is_gone && !c->is_ending) {
        conn_put_error(c, 'E', "ERROR", st);
    }
    if (c->farewell != NULL && st->code == STATUS_UNKNOWN_OUTCOME) { /* It has more to say. */
        status_free(c->farewell);
        c->farewell = status_copy(st);
    }
    status_free(st);
    session_failed(f, c->session);
}

/* Clients take a FATAL before ReadyForQuery for the failure of their statement. */
static bool ends_after_commit(const struct conn *c)
{
    return c->farewell != NULL && answer_is_committed(c->session);
}

/* It is not reported at each change, because many functions set it for the time of a call. */
void conn_put_search_path(struct conn *c)
{
    if (session_postgres_version(c->session) < 18) {
        return;
    }
    const char *path = session_setting(c->session, "search_path");
    if (c->told_path == NULL || strcmp(c->told_path, path) != 0) {
        mem_free(c->told_path);
        c->told_path = mem_strdup(path);
        c->sink.parameter(&c->sink, "search_path", path);
    }
}

static void ready(struct conn *c)
{
    session_awaits_ready(c->session, false);
    if (!c->is_ending || ends_after_commit(c)) {
        conn_put_notifications(c);
        conn_put_search_path(c);
        if (c->says_standby && site_is_writable(c->pg->router)) { /* It has been promoted. */
            c->says_standby = false;
            put_parameter(&c->out, "in_hot_standby", "off");
            put_parameter(&c->out, "default_transaction_read_only",
                          session_setting(c->session, "default_transaction_read_only"));
        }
        put_ready(&c->out, c->sender != NULL ? wal_sender_txn_status(c->sender)
                                             : session_txn_status(c->session));
    }
}

/* The message is not what the protocol has: its meaning is lost, and with it the connection. */
static void protocol_violation(struct conn *c, const char *what)
{
    conn_fatal(c, status_sql(INVALID, "08P01", "%s", what));
}

/* ---- results ---- */

static struct status *sink_columns(struct fiber *f, struct sink *s, const struct plan_column *cols,
                                   int ncols)
{
    struct conn *c = conn_of(s);
    (void)f;
    if (!c->is_extended) { /* there, Describe has told */
        static const int16_t binary = 1;
        expect_rows(c, cols, ncols, &binary, s->is_binary ? 1 : 0);
        put_row_description(c, cols, ncols, c->formats, c->nformats);
    }
    return NULL;
}

/* Sends a message from where its parts lie, as fast as the client takes it. c->out is passed by:
 * what others put there meanwhile comes behind. A message that is begun is ended, also after a
 * cancel. */
static struct status *send_long(struct fiber *f, struct conn *c, char type,
                                const struct slice *parts, int nparts)
{
    WAITS_FOR(f, TIME_CLIENT, 0);
    size_t size = 4;
    for (int i = 0; i < nparts; i++) {
        size += parts[i].len;
    }
    if (size > INT32_MAX) {
        return status_sql(LIMIT, "54000", "a row of %zu bytes is too long to be sent", size);
    }
    TRY(conn_flush(f, c));
    uint8_t head[5] = {(uint8_t)type};
    set_u32(head + 1, (uint32_t)size);
    tcp_write(c->tcp, slice_make(head, sizeof(head)));
    struct status *st = NULL;
    for (int i = 0; i < nparts; i++) {
        for (size_t at = 0; at < parts[i].len && !c->is_gone; at += OUT_FLUSH_BYTES) {
            size_t left = parts[i].len - at;
            tcp_write(c->tcp, slice_make(parts[i].data + at,
                                         left < OUT_FLUSH_BYTES ? left : OUT_FLUSH_BYTES));
            while (st == NULL && !c->is_gone && tcp_pending(c->tcp) >= OUT_PENDING_MAX) {
                c->is_draining = true;
                st = fiber_park(f);
                c->is_draining = false;
            }
            if (at % OUT_PENDING_MAX == 0) {
                fiber_mask(f);
                (void)status_consume(fiber_yield(f)); /* masked, it does not fail */
                fiber_unmask(f);
            }
        }
    }
    return st != NULL ? st : fiber_check(f);
}

static void free_buf(void *b)
{
    buf_deinit(b);
}

static struct status *long_form(struct fiber *f, struct conn *c, struct arena *a, int column,
                                type_oid type, bool is_binary, const struct datum *d,
                                struct slice *out)
{
    struct encoding *e = session_encoding(c->session);
    if (e == NULL && long_value_is_verbatim(type, is_binary)) {
        *out = datum_slice(d);
        return NULL;
    }
    struct buf *form = ARENA_NEW(a, struct buf);
    arena_on_free(a, free_buf, form);
    TRY(long_value_put(f, session_io(c->session), type, is_binary, d, form));
    TRY(encoding_write_value(e, is_binary ? type : TYPE_TEXT, form, 0));
    if (is_binary) {
        match_description(c, column, form, 0);
    }
    *out = buf_slice(form);
    return NULL;
}

static struct status *send_long_row(struct fiber *f, struct conn *c, const struct batch *b, int row)
{
    SCOPED_ARENA(a);
    struct slice *parts = ARENA_ARRAY(a, struct slice, 1 + 2 * b->ncols);
    uint8_t number[4];
    set_u16(number, (uint16_t)b->ncols);
    parts[0] = arena_copy(a, slice_make(number, 2));
    for (int i = 0; i < b->ncols; i++) {
        const struct datum *d = &b->cols[i][row];
        struct slice *value = &parts[2 + 2 * i];
        bool is_binary = format_of(c->formats, c->nformats, i) == 1;
        TRY(d->is_null ? NULL : long_form(f, c, a, i, b->types[i], is_binary, d, value));
        set_u32(number, d->is_null ? UINT32_MAX : (uint32_t)value->len);
        parts[1 + 2 * i] = arena_copy(a, slice_make(number, 4));
    }
    return send_long(f, c, 'D', parts, 1 + 2 * b->ncols);
}

static struct status *sink_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    struct conn *c = conn_of(s);
    struct encoding *e = session_encoding(c->session);
    for (int r = 0; r < b->nrows; r++) {
        if (row_is_long(b, r)) {
            TRY(send_long_row(f, c, b, r));
            continue;
        }
        size_t before = c->out.len;
        TRY(put_data_row(c, e, b, r));
        if (r == 0) { /* the others are much like it: the buffer grows once */
            size_t rest = (c->out.len - before) * (size_t)(b->nrows - 1);
            buf_reserve(&c->out, rest < OUT_FLUSH_BYTES ? rest : OUT_FLUSH_BYTES);
        }
        TRY(conn_flush_some(f, c));
    }
    return NULL;
}

static struct status *sink_check_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    struct conn *c = conn_of(s);
    size_t frame_bytes = 6 + 4 * (size_t)b->ncols;
    struct answer_form form = {session_encoding(c->session), c->formats, c->nformats,
                               INT32_MAX - frame_bytes};
    return answer_check_form(f, c->session, &form, b);
}

static struct status *sink_complete(struct fiber *f, struct sink *s, const char *tag)
{
    struct conn *c = conn_of(s);
    (void)f;
    size_t at = message_begin(&c->out, 'C');
    buf_put_cstr(&c->out, tag);
    message_end(&c->out, at);
    return NULL;
}

static struct status *sink_empty(struct fiber *f, struct sink *s)
{
    (void)f;
    put_message(&conn_of(s)->out, 'I');
    return NULL;
}

static void sink_notice(struct sink *s, const struct status *st, const char *severity)
{
    conn_put_error(conn_of(s), 'N', severity, st);
}

static struct status *sink_send_notices(struct fiber *f, struct sink *s)
{
    return conn_flush_some(f, conn_of(s));
}

static struct status *sink_flush_notices(struct fiber *f, struct sink *s)
{
    return conn_flush(f, conn_of(s));
}

static void sink_parameter(struct sink *s, const char *name, const char *value)
{
    struct conn *c = conn_of(s);
    size_t at = c->out.len;
    put_parameter(&c->out, name, value != NULL ? value : "");
    message_recode(&c->out, at, 0, session_encoding(c->session));
}

/* ---- COPY ---- */

static void put_copy_begin(struct buf *out, char type, const struct copy_spec *spec)
{
    size_t at = message_begin(out, type);
    buf_put_u8(out, spec->is_binary);
    buf_put_u16(out, (uint16_t)spec->ncols);
    for (int i = 0; i < spec->ncols; i++) {
        buf_put_u16(out, spec->is_binary);
    }
    message_end(out, at);
}

static struct status *sink_copy_in(struct fiber *f, struct sink *s, const struct copy_spec *spec)
{
    struct conn *c = conn_of(s);
    if (c->held.data == NULL) {
        input_detach(&c->in, &c->held);
    }
    put_copy_begin(&c->out, 'G', spec);
    c->is_copy_in = true;
    move_set_loading(c, true);
    return conn_flush(f, c);
}

static struct status *copy_failed_by_client(const struct message *m)
{
    struct reader r;
    reader_init(&r, m->body);
    const char *why = read_cstr(&r);
    /* Not CANCELLED: nobody has cancelled the statement, and the client knows its own words. */
    return status_sql(INVALID, "57014", "COPY from stdin failed: %s",
                      reader_ok(&r) && !status_consume(type_check_text(slice_str(why))) ? why : "");
}

static struct status *sink_copy_read(struct fiber *f, struct sink *s, struct slice *out)
{
    struct conn *c = conn_of(s);
    if (!c->is_copy_in) {
        *out = slice_make(NULL, 0);
        return NULL;
    }
    for (;;) {
        struct message m;
        bool is_too_large;
        TRY(conn_read(f, c, &m, &is_too_large));
        if (is_too_large && m.lacks_memory) {
            return incoming_refusal(m.size);
        }
        if (is_too_large) {
            return status_hint(
                status_sql(LIMIT, "54000",
                           "COPY data of %u bytes in one message exceeds the limit of %zu", m.size,
                           conn_limit(c)),
                "Send smaller messages, or raise sql.statement_mb.");
        }
        switch (m.type) {
        case 'd':
            if (m.body.len == 0) {
                continue; /* would mean the end */
            }
            *out = m.body;
            return NULL;
        case 'c':
            c->is_copy_in = false;
            *out = slice_make(NULL, 0);
            return NULL;
        case 'f':
            c->is_copy_in = false;
            return copy_failed_by_client(&m);
        case 'H': /* client libraries may send them */
        case 'S':
            continue;
        default:
            c->is_copy_in = false;
            conn_fatal(c,
                       status_sql(INVALID, "08P01",
                                  "unexpected message type 0x%02X during COPY from stdin", m.type));
            return status_sql(INVALID, "08P01",
                              "unexpected message type 0x%02X during COPY from stdin", m.type);
        }
    }
}

static struct status *sink_copy_out(struct fiber *f, struct sink *s, const struct copy_spec *spec)
{
    struct conn *c = conn_of(s);
    (void)f;
    put_copy_begin(&c->out, 'H', spec);
    return NULL;
}

static struct status *sink_copy_write(struct fiber *f, struct sink *s, struct slice data)
{
    struct conn *c = conn_of(s);
    if (data.len >= LONG_BYTES) {
        return send_long(f, c, 'd', &data, 1);
    }
    size_t at = message_begin(&c->out, 'd');
    buf_put_slice(&c->out, data);
    message_end(&c->out, at);
    return conn_flush_some(f, c);
}

static struct status *sink_copy_end(struct fiber *f, struct sink *s)
{
    (void)f;
    put_message(&conn_of(s)->out, 'c');
    return NULL;
}

void query_init(struct conn *c)
{
    c->sink = (struct sink){.columns = sink_columns,
                            .rows = sink_rows,
                            .check_rows = sink_check_rows,
                            .complete = sink_complete,
                            .empty = sink_empty,
                            .notice = sink_notice,
                            .send_notices = sink_send_notices,
                            .flush_notices = sink_flush_notices,
                            .parameter = sink_parameter,
                            .copy_in = sink_copy_in,
                            .copy_read = sink_copy_read,
                            .copy_out = sink_copy_out,
                            .copy_write = sink_copy_write,
                            .copy_end = sink_copy_end};
}

/* A statement has run. */
static void statement_done(struct conn *c)
{
    move_set_loading(c, c->where.is_restore);
    c->is_copy_in = false;
    c->is_extended = false;
    expect_rows(c, NULL, 0, NULL, 0);
    if (c->held.data != NULL) {
        buf_deinit(&c->held);
    }
}

/* What the client has written, in UTF-8: the text itself, or in `own`, the caller's. */
static struct status *read_text(struct conn *c, struct slice text, struct buf *own,
                                struct slice *out)
{
    struct encoding *e = session_encoding(c->session);
    *out = text;
    if (e != NULL && !encoding_is_plain(text)) {
        TRY(encoding_read(e, text, NULL, own));
        *out = buf_slice(own);
    }
    return type_check_text(*out);
}

/* ---- simple query ---- */

static void simple_query(struct fiber *f, struct conn *c, struct slice body)
{
    struct reader r;
    reader_init(&r, body);
    const char *sql = read_cstr(&r);
    if (!reader_ok(&r) || reader_left(&r) > 0) {
        protocol_violation(c, "invalid string in message");
        return;
    }
    struct buf own = {0};
    struct slice text;
    struct status *st = read_text(c, slice_make(sql, body.len - 1), &own, &text);
    if (st == NULL) {
        session_close_portal(f, c->session, slice_str(""));
        st = c->sender != NULL ? wal_sender_query(f, c->sender, text)
                               : session_simple(f, c->session, text, &c->sink);
    }
    if (st != NULL) {
        report(f, c, st);
    }
    buf_deinit(&own);
    statement_done(c);
    ready(c);
}

/* ---- extended protocol ---- */

static struct status *damaged(const char *message)
{
    return status_sql(INVALID, "08P01", "insufficient data left in message, or too much: %s",
                      message);
}

static struct status *parse_message(struct fiber *f, struct conn *c, struct slice body)
{
    struct reader r;
    reader_init(&r, body);
    const char *name = read_cstr(&r), *sql = read_cstr(&r);
    size_t n = read_u16(&r);
    if (!reader_ok(&r) || reader_left(&r) != n * 4) {
        return damaged("Parse");
    }
    TRY(type_check_text(slice_str(name)));
    struct buf own = {0};
    struct slice text;
    type_oid few[16], *types = n > sizeof few / sizeof *few ? mem_alloc(n * sizeof *types) : few;
    for (size_t i = 0; i < n; i++) {
        types[i] = read_u32(&r);
        types[i] = types[i] == TYPE_UNKNOWN ? 0 : types[i];
    }
    struct status *st = read_text(c, slice_str(sql), &own, &text);
    if (st == NULL) {
        st = session_prepare(f, c->session, slice_str(name), text, types, (int)n,
                             input_has_lone_statement(&c->in));
    }
    buf_deinit(&own);
    if (types != few) {
        mem_free(types);
    }
    if (st != NULL && name[0] == '\0') { /* A later Bind must not run its predecessor. */
        session_close_prepared(c->session, slice_str(name));
    }
    TRY(st);
    put_message(&c->out, '1');
    return NULL;
}

static struct status *no_statement(const char *name)
{
    return name[0] != '\0'
               ? status_sql(NOT_FOUND, "26000", "prepared statement \"%s\" does not exist", name)
               : status_sql(NOT_FOUND, "26000", "unnamed prepared statement does not exist");
}

/* A failure closes the portals of its transaction block at once. */
static struct status *no_portal(const struct conn *c, const char *name)
{
    return session_txn_status(c->session) == 'E'
               ? execute_failed_block()
               : status_sql(NOT_FOUND, "34000", "portal \"%s\" does not exist", name);
}

/* count and that many format codes, each 0 or 1. */
static struct status *read_formats(struct reader *r, const char *message, struct arena *a,
                                   int16_t **out, size_t *out_n)
{
    size_t n = read_u16(r);
    if (!reader_ok(r) || reader_left(r) < n * 2) {
        return damaged(message);
    }
    int16_t *formats = arena_alloc(a, n * sizeof *formats + 1);
    for (size_t i = 0; i < n; i++) {
        formats[i] = (int16_t)read_u16(r);
        if (formats[i] != 0 && formats[i] != 1) {
            return status_sql(INVALID, "22023", "unsupported format code: %d", formats[i]);
        }
    }
    *out = formats;
    *out_n = n;
    return NULL;
}

static struct status *read_value(struct conn *c, struct arena *a, type_oid type, int16_t format,
                                 struct slice value, struct datum *out)
{
    struct encoding *e = session_encoding(c->session);
    TRY(encoding_read_value(e, a, format == 1 ? type : TYPE_TEXT, &value));
    return format == 1 ? type_recv(a, session_io(c->session), type, -1, value, out)
                       : type_input(a, session_io(c->session), type, -1, value, out);
}

static struct status *read_parameters(struct reader *r, struct arena *a, struct conn *c,
                                      const struct prepared *p, const int16_t *formats,
                                      size_t nformats, struct datum *params, size_t n)
{
    const type_oid *types;
    int known = prepared_params(p, &types);
    for (size_t i = 0; i < n; i++) {
        uint32_t len = read_u32(r);
        if (len == UINT32_MAX) {
            params[i] = DATUM_NULL;
            continue;
        }
        struct slice value = read_raw(r, len);
        if (!reader_ok(r)) {
            return damaged("Bind");
        }
        type_oid type = (int)i < known && types[i] != 0 ? types[i] : TYPE_TEXT;
        int16_t format = nformats == 0 ? 0 : nformats == 1 ? formats[0] : formats[i];
        TRY(read_value(c, a, type, format, value, &params[i]));
    }
    return NULL;
}

struct status *bind_find(struct conn *c, struct slice body, struct bound *out)
{
    struct reader r;
    reader_init(&r, body);
    const char *portal = read_cstr(&r), *name = read_cstr(&r);
    if (!reader_ok(&r)) {
        return damaged("Bind");
    }
    *out =
        (struct bound){.portal = portal, .prepared = session_prepared(c->session, slice_str(name))};
    return out->prepared == NULL ? no_statement(name) : NULL;
}

struct status *bind_read(struct conn *c, struct slice body, struct arena *a, struct bound *io)
{
    struct reader r;
    int16_t *formats, *result_formats;
    size_t nformats, nresults;
    reader_init(&r, body);
    const char *portal = read_cstr(&r), *name = read_cstr(&r);
    struct prepared *p = io->prepared;
    TRY(session_enter_prepared(c->session, p));
    TRY(type_check_text(slice_str(portal)));
    size_t most = body.len / 4 < PARAMETERS_MAX ? body.len / 4 : PARAMETERS_MAX;
    TRY(arena_reserve(a, body.len + sizeof(struct datum) * most));
    TRY(read_formats(&r, "Bind", a, &formats, &nformats));
    size_t n = read_u16(&r);
    if (!reader_ok(&r) || reader_left(&r) < n * 4) {
        return damaged("Bind");
    }
    if (nformats > 1 && nformats != n) {
        return status_sql(INVALID, "08P01",
                          "bind message has %zu parameter formats but %zu parameters", nformats, n);
    }
    const type_oid *types;
    int wanted = prepared_params(p, &types);
    if (n != (size_t)wanted) {
        return status_sql(
            INVALID, "08P01",
            "bind message supplies %zu parameters, but prepared statement \"%s\" requires %d", n,
            name, wanted);
    }
    struct datum *params = arena_alloc(a, n * sizeof *params + 1);
    TRY(read_parameters(&r, a, c, p, formats, nformats, params, n));
    TRY(read_formats(&r, "Bind", a, &result_formats, &nresults));
    if (reader_left(&r) != 0) {
        return damaged("Bind");
    }
    const struct plan_column *cols;
    int ncols = prepared_columns(p, &cols);
    if (nresults > 1 && (int)nresults != ncols) {
        return status_sql(INVALID, "08P01",
                          "bind message has %zu result formats but query has %d columns", nresults,
                          ncols);
    }
    *io = (struct bound){portal, p, params, (int)n, result_formats, (int)nresults};
    return NULL;
}

static struct status *bind(struct fiber *f, struct conn *c, struct slice body, struct arena *a)
{
    struct bound b;
    TRY(bind_find(c, body, &b));
    TRY(session_lock_for_rows(c->session, b.prepared));
    TRY(bind_read(c, body, a, &b));
    TRY(session_bind(f, c->session, slice_str(b.portal), b.prepared, b.params, b.nparams, b.formats,
                     b.nformats));
    put_message(&c->out, '2');
    return NULL;
}

static struct status *bind_message(struct fiber *f, struct conn *c, struct slice body)
{
    bool is_forwarded = false;
    TRY(batch_forward(f, c, body, &is_forwarded));
    if (is_forwarded) {
        return NULL;
    }
    struct arena *a = session_bind_arena(c->session);
    struct status *st = bind(f, c, body, a);
    if (body.len >= LONG_BYTES) { /* the portal has the values */
        SCOPED_BUF(message);
        input_detach(&c->in, &message);
    }
    if (st != NULL) {
        arena_reset(session_bind_arena(c->session));
    }
    return st;
}

static void put_parameter_description(struct conn *c, const struct prepared *p)
{
    const type_oid *types;
    int n = prepared_params(p, &types);
    size_t at = message_begin(&c->out, 't');
    buf_put_u16(&c->out, (uint16_t)n);
    for (int i = 0; i < n; i++) {
        buf_put_u32(&c->out, prepared_param_described(p, i));
    }
    message_end(&c->out, at);
}

static struct status *describe_message(struct fiber *f, struct conn *c, struct slice body)
{
    struct reader r;
    reader_init(&r, body);
    char what = (char)read_u8(&r);
    const char *name = read_cstr(&r);
    if (!reader_ok(&r) || reader_left(&r) > 0) {
        return damaged("Describe");
    }
    const struct plan_column *cols = NULL;
    const int16_t *formats = NULL;
    int ncols, nformats = 0;
    if (what == 'S') {
        struct prepared *p = session_prepared(c->session, slice_str(name));
        if (p == NULL) {
            return no_statement(name);
        }
        (void)prepared_columns(p, &cols);
        if (cols == NULL || session_txn_status(c->session) != 'E') { /* before any other error */
            put_parameter_description(c, p);
        }
        TRY(session_describe(f, c->session, p, input_has_lone_statement(&c->in)));
        ncols = prepared_columns(p, &cols);
    } else if (what == 'P') {
        struct portal *p = session_portal(c->session, slice_str(name));
        if (p == NULL) {
            return no_portal(c, name);
        }
        ncols = portal_columns(p, &cols);
        nformats = portal_formats(p, &formats);
    } else {
        return status_sql(INVALID, "08P01", "invalid DESCRIBE message subtype %d", what);
    }
    if (cols != NULL) { /* SELECT FROM t has rows without columns */
        put_row_description(c, cols, ncols, formats, nformats);
    } else {
        put_message(&c->out, 'n');
    }
    return NULL;
}

static struct status *execute_message(struct fiber *f, struct conn *c, struct slice body)
{
    struct reader r;
    reader_init(&r, body);
    const char *name = read_cstr(&r);
    int32_t max_rows = (int32_t)read_u32(&r);
    if (!reader_ok(&r) || reader_left(&r) > 0) {
        return damaged("Execute");
    }
    struct portal *p = session_portal(c->session, slice_str(name));
    if (p == NULL) {
        return no_portal(c, name);
    }
    const int16_t *formats = NULL;
    const struct plan_column *cols = NULL;
    int nformats = portal_formats(p, &formats), ncols = portal_columns(p, &cols);
    expect_rows(c, cols, ncols, formats, nformats);
    c->is_extended = true;
    if (input_has_sync_next(&c->in)) {
        session_expect_sync(c->session);
    }
    bool is_suspended = false;
    struct status *st =
        session_execute(f, c->session, p, max_rows > 0 ? max_rows : 0, &c->sink, &is_suspended);
    statement_done(c);
    TRY(st);
    if (is_suspended) {
        put_message(&c->out, 's');
    }
    return NULL;
}

static struct status *close_message(struct fiber *f, struct conn *c, struct slice body)
{
    struct reader r;
    reader_init(&r, body);
    char what = (char)read_u8(&r);
    const char *name = read_cstr(&r);
    if (!reader_ok(&r) || reader_left(&r) > 0) {
        return damaged("Close");
    }
    if (what == 'S') {
        session_close_prepared(c->session, slice_str(name));
    } else if (what == 'P') {
        session_close_portal(f, c->session, slice_str(name));
    } else {
        return status_sql(INVALID, "08P01", "invalid CLOSE message subtype %d", what);
    }
    put_message(&c->out, '3');
    return NULL;
}

static void sync_message(struct fiber *f, struct conn *c)
{
    c->skip_to_sync = false;
    struct status *st = session_sync(f, c->session);
    if (st != NULL) {
        report(f, c, st);
    }
    ready(c);
}

/* ---- function calls ---- */

static struct status *call_columns(struct fiber *f, struct sink *s, const struct plan_column *cols,
                                   int ncols)
{
    (void)f, (void)s, (void)cols, (void)ncols;
    return NULL;
}

static struct status *call_result(struct fiber *f, struct sink *s, const struct batch *b)
{
    SCOPED_ARENA(a);
    struct conn *c = conn_of(s);
    if (b->nrows == 0) {
        return NULL;
    }
    const struct datum *d = &b->cols[0][0];
    uint8_t length[4];
    struct slice parts[2] = {slice_make(length, sizeof(length)), slice_str("")};
    TRY(d->is_null ? NULL : long_form(f, c, a, 0, b->types[0], c->formats[0] == 1, d, &parts[1]));
    set_u32(length, d->is_null ? UINT32_MAX : (uint32_t)parts[1].len);
    if (parts[1].len >= LONG_BYTES) {
        return send_long(f, c, 'V', parts, 2);
    }
    size_t at = message_begin(&c->out, 'V');
    buf_put_slice(&c->out, parts[0]);
    buf_put_slice(&c->out, parts[1]);
    message_end(&c->out, at);
    return conn_flush_some(f, c);
}

static struct status *check_callable(const struct func_def *func)
{
    bool is_plain = func->class == FUNC_SCALAR && !func->is_variadic;
    for (int i = 0; i < func->nargs; i++) {
        const struct type_info *t = type_find(func->args[i]);
        is_plain &= t != NULL && t->category != 'P';
    }
    return is_plain ? NULL
                    : status_hint(status_new(UNSUPPORTED,
                                             "cannot call function \"%s\" via fastpath interface",
                                             func->name),
                                  "Call it in a SELECT.");
}

static struct status *read_arguments(struct reader *r, struct arena *a, struct conn *c,
                                     const struct func_def *func, struct datum *args)
{
    int16_t *formats = NULL;
    size_t nformats = 0;
    TRY(read_formats(r, "FunctionCall", a, &formats, &nformats));
    int n = read_u16(r);
    if (!reader_ok(r)) {
        return damaged("FunctionCall");
    }
    if (n != func->nargs) {
        return status_sql(INVALID, "08P01",
                          "function call message contains %d arguments but function requires %d", n,
                          func->nargs);
    }
    if (nformats > 1 && nformats != (size_t)n) {
        return status_sql(INVALID, "08P01",
                          "function call message contains %zu argument formats but %d arguments",
                          nformats, n);
    }
    for (int i = 0; i < n; i++) {
        uint32_t len = read_u32(r);
        struct slice value = read_raw(r, len != UINT32_MAX ? len : 0);
        if (!reader_ok(r)) {
            return damaged("FunctionCall");
        }
        args[i] = DATUM_NULL;
        TRY(len != UINT32_MAX ? read_value(c, a, func->args[i],
                                           format_of(formats, (int)nformats, i), value, &args[i])
                              : NULL);
    }
    return NULL;
}

static struct status *call_function(struct fiber *f, struct conn *c, struct slice body)
{
    static const int16_t formats[] = {0, 1};
    SCOPED_ARENA(a);
    struct reader r;
    reader_init(&r, body);
    uint32_t oid = read_u32(&r);
    const struct func_def *func = func_by_id(oid);
    if (!reader_ok(&r)) {
        return damaged("FunctionCall");
    }
    if (func == NULL) {
        return status_sql(NOT_FOUND, "42883", "function with OID %u does not exist", oid);
    }
    TRY(check_callable(func));
    TRY(blocked_enter_call(c->session, func->name));
    TRY(arena_reserve(a, body.len));
    struct datum *args = ARENA_ARRAY(a, struct datum, func->nargs + 1);
    TRY(read_arguments(&r, a, c, func, args));
    int16_t format = (int16_t)read_u16(&r);
    if (!reader_ok(&r) || reader_left(&r) > 0) {
        return damaged("FunctionCall");
    }
    if (format != 0 && format != 1) {
        return status_sql(INVALID, "22023", "unsupported format code: %d", format);
    }
    struct sink usual = c->sink; /* notices and parameters go as ever */
    c->sink.columns = call_columns;
    c->sink.rows = call_result;
    c->sink.complete = sink_ignore_tag;
    c->formats = &formats[format];
    struct status *st = session_call_function(f, c->session, func, args, &c->sink);
    c->sink = usual;
    statement_done(c);
    return st;
}

static void function_call_message(struct fiber *f, struct conn *c, struct slice body)
{
    struct status *st = call_function(f, c, body);
    if (st != NULL) {
        report(f, c, st);
    }
    ready(c);
}

/* ---- dispatch ---- */

/* Reports an error of an extended message (consumed): all up to Sync is skipped. */
static void extended_failed(struct fiber *f, struct conn *c, struct status *st)
{
    report(f, c, st);
    c->skip_to_sync = true;
}

static void extended(struct fiber *f, struct conn *c, const struct message *m)
{
    struct status *st;
    if (m->type != 'D' && m->type != 'C') {
        session_awaits_ready(c->session, true);
    }
    switch (m->type) {
    case 'P':
        st = parse_message(f, c, m->body);
        break;
    case 'B':
        st = bind_message(f, c, m->body);
        break;
    case 'D':
        st = describe_message(f, c, m->body);
        break;
    case 'E':
        st = execute_message(f, c, m->body);
        break;
    default:
        st = close_message(f, c, m->body);
        break;
    }
    if (st != NULL) {
        extended_failed(f, c, st);
    }
    c->holds_answers = st == NULL;
}

void query_before_farewell(struct conn *c)
{
    if (ends_after_commit(c) && input_has_sync_next(&c->in)) {
        ready(c);
    }
}

static void flush_message(struct fiber *f, struct conn *c)
{
    /* An Execute that has arrived was sent before the client could learn of its Bind. */
    struct status *st = input_peek(&c->in) != 'E' ? bound_portals_pause(f, c->session) : NULL;
    if (st != NULL) {
        extended_failed(f, c, st);
    }
    /* A client that is gone shows in is_gone. */
    (void)status_consume(conn_flush(f, c));
}

void query_message(struct fiber *f, struct conn *c, const struct message *m)
{
    if (c->skip_to_sync && m->type != 'S' && m->type != 'X') {
        return;
    }
    c->holds_answers = false;
    switch (m->type) {
    case 'Q':
        simple_query(f, c, m->body);
        break;
    case 'P':
    case 'B':
    case 'D':
    case 'E':
    case 'C':
        extended(f, c, m);
        break;
    case 'S':
        sync_message(f, c);
        break;
    case 'H':
        flush_message(f, c);
        break;
    case 'X':
        c->is_ending = true;
        break;
    case 'F':
        function_call_message(f, c, m->body);
        break;
    case 'd': /* of a COPY that has failed meanwhile */
    case 'c':
    case 'f':
        break;
    default:
        conn_fatal(c, status_sql(INVALID, "08P01", "invalid frontend message type %d", m->type));
        break;
    }
}

void query_too_large(struct fiber *f, struct conn *c, const struct message *m)
{
    if (c->skip_to_sync) {
        return;
    }
    struct status *st =
        m->lacks_memory
            ? incoming_refusal(m->size)
            : status_hint(status_sql(LIMIT, "54000",
                                     "message of %u bytes exceeds the limit of %zu bytes", m->size,
                                     conn_limit(c)),
                          "Raise sql.statement_mb in the configuration, or send less at once.");
    switch (m->type) {
    case 'Q':
    case 'F':
        report(f, c, st);
        ready(c);
        break;
    case 'P':
        session_close_prepared(c->session, slice_str(""));
        [[fallthrough]];
    case 'B':
    case 'D':
    case 'E':
    case 'C':
        extended_failed(f, c, st);
        break;
    case 'd': /* of a COPY that has failed meanwhile */
        status_free(st);
        break;
    default:
        conn_fatal(c, st);
        break;
    }
}
