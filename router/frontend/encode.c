/*
 * Messages to the client, written straight into the connection's output buffer.
 *
 *   type u8 | length u32 (itself and the body) | body
 */
#include "base/stack.h"
#include "pgwire.h"
#include "session/described_type.h"
#include "session/report_fields.h"
#include "sql/array.h"

size_t message_begin(struct buf *out, char type)
{
    size_t at = out->len;
    uint8_t *p = buf_extend(out, 5);
    p[0] = (uint8_t)type;
    set_u32(p + 1, 0);
    return at;
}

void message_end(struct buf *out, size_t at)
{
    set_u32(out->data + at + 1, (uint32_t)(out->len - at - 1));
}

void put_message(struct buf *out, char type)
{
    uint8_t *p = buf_extend(out, 5);
    p[0] = (uint8_t)type;
    set_u32(p + 1, 4);
}

void put_notification(struct buf *out, const struct notification *n)
{
    size_t at = message_begin(out, 'A');
    buf_put_u32(out, n->pid);
    buf_put_slice(out, n->channel);
    buf_put_u8(out, 0);
    buf_put_slice(out, n->payload);
    buf_put_u8(out, 0);
    message_end(out, at);
}

void put_parameter(struct buf *out, const char *name, const char *value)
{
    size_t at = message_begin(out, 'S');
    buf_put_cstr(out, name);
    buf_put_cstr(out, value);
    message_end(out, at);
}

void put_ready(struct buf *out, char txn_status)
{
    uint8_t *p = buf_extend(out, 6);
    p[0] = 'Z';
    set_u32(p + 1, 5);
    p[5] = (uint8_t)txn_status;
}

void put_error(struct buf *out, char type, const char *severity, const struct status *st)
{
    size_t at = message_begin(out, type);
    report_put_fields(out, severity, st);
    message_end(out, at);
}

int16_t format_of(const int16_t *formats, int nformats, int column)
{
    return nformats == 0 ? 0 : nformats == 1 ? formats[0] : column < nformats ? formats[column] : 0;
}

void recode(struct buf *out, size_t from, struct encoding *e)
{
    struct slice text = slice_make(out->data + from, out->len - from);
    if (e == NULL || encoding_is_plain(text)) {
        return;
    }
    struct buf own = {0};
    buf_put_slice(&own, text);
    out->len = from;
    encoding_write_any(e, buf_slice(&own), out);
    buf_deinit(&own);
}

void message_recode(struct buf *out, size_t at, size_t skip, struct encoding *e)
{
    recode(out, at + 5 + skip, e);
    message_end(out, at);
}

void put_row_description(struct conn *c, const struct plan_column *cols, int ncols,
                         const int16_t *formats, int nformats)
{
    struct buf *out = &c->out;
    struct encoding *e = session_encoding(c->session);
    size_t at = message_begin(out, 'T');
    buf_put_u16(out, (uint16_t)ncols);
    for (int i = 0; i < ncols; i++) {
        type_oid type = described_type(&cols[i]);
        const struct type_info *t = type_find(type);
        size_t name_at = out->len;
        buf_put_cstr(out, cols[i].name != NULL ? cols[i].name : "?column?");
        recode(out, name_at, e);
        buf_put_u32(out, cols[i].table_oid);
        buf_put_u16(out, cols[i].attnum);
        buf_put_u32(out, type);
        buf_put_u16(out, (uint16_t)(t != NULL ? t->len : -1));
        buf_put_u32(out, type_is_domain_array(type) ? UINT32_MAX : (uint32_t)cols[i].typmod);
        buf_put_u16(out, (uint16_t)format_of(formats, nformats, i));
    }
    message_end(out, at);
}

void expect_rows(struct conn *c, const struct plan_column *cols, int ncols, const int16_t *formats,
                 int nformats)
{
    bool has_domain_array = false;
    c->formats = formats;
    c->nformats = nformats;
    buf_deinit(&c->described);
    for (int i = 0; nformats > 0 && i < ncols; i++) {
        has_domain_array |= type_is_domain_array(cols[i].domain);
    }
    for (int i = 0; has_domain_array && i < ncols; i++) {
        buf_put_u32(&c->described, described_type(&cols[i]));
    }
}

void match_description(const struct conn *c, int column, struct buf *form, size_t at)
{
    size_t offset = sizeof(type_oid) * (size_t)column;
    if (offset < c->described.len) {
        domain_array_name_element(get_u32(c->described.data + offset), form, at);
    }
}

struct status *put_data_row(struct conn *c, struct encoding *e, const struct batch *b, int row)
{
    struct buf *out = &c->out;
    struct session *s = c->session;
    size_t at = message_begin(out, 'D');
    struct status *st = NULL;
    buf_put_u16(out, (uint16_t)b->ncols);
    for (int i = 0; i < b->ncols && st == NULL; i++) {
        const struct datum *d = &b->cols[i][row];
        if (d->is_null) {
            buf_put_u32(out, UINT32_MAX);
            continue;
        }
        size_t len_at = out->len;
        int16_t format = format_of(c->formats, c->nformats, i);
        set_u32(buf_extend(out, 4), 0);
        if (format == 1) {
            type_send(session_io(s), b->types[i], d, out);
        } else {
            session_output(s, b->types[i], d, out);
        }
        if (e != NULL) {
            st = encoding_write_value(e, format == 1 ? b->types[i] : TYPE_TEXT, out, len_at + 4);
        }
        if (format == 1) {
            match_description(c, i, out, len_at + 4);
        }
        set_u32(out->data + len_at, (uint32_t)(out->len - len_at - 4));
    }
    st = st != NULL ? st : stack_check(); /* a value may have been cut at the memory limit */
    if (st != NULL) { /* half a message is none */
        out->len = at;
        return st;
    }
    message_end(out, at);
    return NULL;
}
