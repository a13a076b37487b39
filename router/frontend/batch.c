/* See batch.h. */
#include "batch.h"

#include "base/scoped.h"
#include "router/forward.h"
#include "session/row_binding.h"

enum { STATEMENTS_MAX = 1024, BYTES_MAX = 1 << 20 };

struct item {
    struct slice bind;
    bool is_described;
    struct bound bound;
};

struct lookahead {
    struct conn *conn;
    struct item *items; /* NULL while the messages are only counted */
    int count;
    struct slice last_bind;
    size_t sync_at; /* the offset of Sync in the waiting input */
};

/* Both name the unnamed portal, and Execute has no row limit. */
static bool is_plain(const struct message *m, uint8_t type)
{
    static const uint8_t describe[] = {'P', 0}, execute[] = {0, 0, 0, 0, 0};
    return m->type == type && slice_eq(m->body, type == 'D' ? slice_make(describe, sizeof(describe))
                                                            : slice_make(execute, sizeof(execute)));
}

/* False unless the waiting input continues `first` to a whole batch. */
static bool look_ahead(struct lookahead *l, struct slice first)
{
    struct message m = {.type = 'B', .body = first};
    size_t at = 0;
    for (l->count = 0; m.type == 'B' && l->count < STATEMENTS_MAX && at < BYTES_MAX; l->count++) {
        struct item item = {.bind = m.body};
        if (m.body.len == 0 || m.body.data[0] != 0 || !input_look(&l->conn->in, &at, &m)) {
            return false;
        }
        item.is_described = is_plain(&m, 'D');
        if ((item.is_described && !input_look(&l->conn->in, &at, &m)) || !is_plain(&m, 'E')) {
            return false;
        }
        l->sync_at = at;
        if (!input_look(&l->conn->in, &at, &m)) {
            return false;
        }
        l->last_bind = item.bind;
        if (l->items != NULL) {
            l->items[l->count] = item;
        }
    }
    return m.type == 'S' && l->count > 1;
}

static bool has_route(const struct lookahead *l)
{
    struct session *s = l->conn->session;
    struct reader r;
    reader_init(&r, l->last_bind);
    (void)read_cstr(&r);
    const char *name = read_cstr(&r);
    struct prepared *last = reader_ok(&r) ? session_prepared(s, slice_str(name)) : NULL;
    return last != NULL && session_would_forward_batch(s, last);
}

/* Answers the statement's Bind and Describe. */
static void begin_statement(void *ctx, int index)
{
    const struct lookahead *l = ctx;
    struct conn *c = l->conn;
    if (index >= l->count) {
        return;
    }
    const struct bound *b = &l->items[index].bound;
    const struct plan_column *columns = NULL;
    int count = prepared_columns(b->prepared, &columns);
    put_message(&c->out, '2');
    if (l->items[index].is_described && columns != NULL) {
        put_row_description(c, columns, count, b->formats, b->nformats);
    } else if (l->items[index].is_described) {
        put_message(&c->out, 'n');
    }
    expect_rows(c, columns, count, b->formats, b->nformats);
}

struct status *batch_forward(struct fiber *f, struct conn *c, struct slice first, bool *out_done)
{
    struct lookahead l = {.conn = c};
    *out_done = false;
    if (c->sender != NULL || !session_may_forward(c->session) || !look_ahead(&l, first) ||
        !has_route(&l)) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct batch_statement *batch = ARENA_ARRAY(a, struct batch_statement, l.count);
    l.items = ARENA_ARRAY(a, struct item, l.count);
    (void)look_ahead(&l, first);
    (void)session_bind_arena(c->session); /* It fixes the time that 'now' in a value means. */
    for (int i = 0; i < l.count; i++) {
        struct bound *b = &l.items[i].bound;
        /* An error is reported when its message has its turn. Rows are read under the statement's locks. */
        if (status_consume(bind_find(c, l.items[i].bind, b)) || prepared_takes_rows(b->prepared) ||
            status_consume(bind_read(c, l.items[i].bind, a, b))) {
            return NULL;
        }
        batch[i] = (struct batch_statement){b->prepared, b->params};
    }
    c->is_extended = true;
    struct status *st =
        session_forward_batch(f, c->session, batch, l.count,
                              &(struct batch_sink){&c->sink, begin_statement, &l}, out_done);
    c->is_extended = false;
    expect_rows(c, NULL, 0, NULL, 0);
    if (*out_done) {
        input_skip(&c->in, l.sync_at);
    }
    return st;
}
