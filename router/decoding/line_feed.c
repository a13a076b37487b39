/* See line_feed.h. */
#include "line_feed.h"

#include "base/scoped.h"
#include "commands.h"
#include "plugin.h"

enum {
    ROW_BYTES = 64 << 10, /* A row is sent once it has so many. */
    SILENCE_MS = 200,     /* The client looks at its signals only between two rows. */
};

struct line_feed {
    struct replication_link link;
    struct batch *row;
    uint64_t sent_ns;
};

static struct status *send_row(struct fiber *f, struct decoder_target *t)
{
    struct line_feed *x = CONTAINER_OF(t, struct line_feed, link.target);
    TRY(t->out->len > 0 ? slots_check_right(x->link.session) : NULL); /* It may be revoked. */
    x->row->cols[0][0] = datum_bytes(buf_slice(t->out));
    TRY(x->link.sink->rows(f, x->link.sink, x->row));
    buf_clear(t->out);
    x->sent_ns = loop_clock_ns(fiber_loop(f));
    return fiber_yield(f);
}

static void begin_line(struct decoder_target *t, uint64_t lsn)
{
    (void)t, (void)lsn;
}

static struct status *end_line(struct fiber *f, struct decoder_target *t, uint64_t lsn,
                               uint32_t xid)
{
    (void)lsn, (void)xid;
    buf_put_u8(t->out, '\n');
    return t->out->len >= ROW_BYTES ? send_row(f, t) : NULL;
}

static struct status *send_lines(struct fiber *f, struct replication_link *link,
                                 const struct replication_feed *feed)
{
    static const struct plan_column column = {.name = "data", .type = TYPE_TEXT, .typmod = -1};
    const struct line_feed *x = CONTAINER_OF(link, struct line_feed, link);
    if (!slot_info(feed->slot)->is_temporary || feed->decoder->plugin != &plugin_sherd_json) {
        return status_hint(
            status_new(UNSUPPORTED,
                       "a gRPC session streams only a temporary slot of the plugin sherd_json"),
            "Use a replication connection, or pg_logical_slot_get_changes().");
    }
    TRY(link->sink->columns(f, link->sink, &column, 1));
    for (;;) {
        const struct stream_event *e = NULL;
        TRY(stream_next(f, feed->stream, &e));
        TRY(decoder_write(f, feed->decoder, e));
        bool is_pause = e->kind == STREAM_PROGRESS || e->kind == STREAM_WAITING;
        if ((is_pause && link->target.out->len > 0) ||
            loop_now_ns(fiber_loop(f)) >= x->sent_ns + ms_to_ns(SILENCE_MS)) {
            TRY(send_row(f, &link->target));
        }
        if (e->kind == STREAM_PROGRESS || e->kind == STREAM_COMMIT) {
            slot_confirm(feed->slot, e->lsn);
            slot_note_skip(feed->slot);
        }
    }
}

bool line_feed_is_command(struct slice text)
{
    return slice_has_prefix(text, slice_str("START_REPLICATION "));
}

struct status *line_feed_run(struct fiber *f, struct session *s, struct slice text,
                             struct sink *sink)
{
    static const type_oid type = TYPE_TEXT;
    SCOPED_ARENA(a);
    SCOPED_BUF(lines);
    TRY(slots_check_right(s));
    buf_reserve(&lines, ROW_BYTES);
    struct line_feed x = {.link = {.session = s,
                                   .sink = sink,
                                   .target = {&lines, begin_line, end_line, send_row},
                                   .send = send_lines},
                          .row = batch_create(a, 1, &type, 1)};
    x.row->nrows = 1;
    return replication_run(f, &x.link, text);
}
