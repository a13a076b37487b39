/*
 * Values in the binary form under a client's encoding. The texts within them are converted, and the
 * lengths around these follow. A form that is damaged is refused here or by type_recv() after it.
 */
#include "router/encoding.h"

#include "sql/types.h"

enum { DEPTH_MAX = 64, QUERY_WORD = 1, QUERY_PHRASE = 4 };

struct recoder {
    struct encoding *e;
    bool is_incoming;
    int depth;
    struct buf *out;
};

static struct status *value(struct recoder *c, type_oid type, struct slice bytes);

static struct status *text(struct recoder *c, struct slice s)
{
    return c->is_incoming ? encoding_read(c->e, s, NULL, c->out) : encoding_write(c->e, s, c->out);
}

/* Copies n bytes; returns the number that the last four make. */
static uint32_t pass(struct recoder *c, struct reader *r, size_t n)
{
    struct slice s = read_raw(r, n);
    uint32_t v = 0;
    buf_put_slice(c->out, s);
    for (size_t i = s.len > 4 ? s.len - 4 : 0; i < s.len; i++) {
        v = v << 8 | s.data[i];
    }
    return v;
}

static bool has_more(const struct reader *r)
{
    return reader_ok(r) && reader_left(r) > 0;
}

/* All that is left: values, each behind its length or NULL; for type 0, behind its type too. */
static struct status *items(struct recoder *c, struct reader *r, type_oid type)
{
    while (has_more(r)) {
        type_oid own = type != 0 ? type : pass(c, r, 4);
        uint32_t len = pass(c, r, 4);
        size_t at = c->out->len;
        if (len != UINT32_MAX && reader_ok(r)) {
            TRY(value(c, own, read_raw(r, len)));
            set_u32(c->out->data + at - 4, (uint32_t)(c->out->len - at));
        }
    }
    return NULL;
}

/* tsvector and tsquery: their words end with 00. */
static struct status *words(struct recoder *c, struct reader *r, bool is_query)
{
    pass(c, r, 4);
    while (has_more(r)) {
        if (is_query && pass(c, r, 1) != QUERY_WORD) {
            pass(c, r, pass(c, r, 1) == QUERY_PHRASE ? 2 : 0);
            continue;
        }
        pass(c, r, is_query ? 2 : 0);
        const char *word = read_cstr(r);
        TRY(reader_ok(r) ? text(c, slice_str(word)) : NULL);
        buf_put_u8(c->out, 0);
        pass(c, r, is_query ? 0 : (size_t)2 * pass(c, r, 2));
    }
    return NULL;
}

static struct status *parts(struct recoder *c, type_oid type, struct reader *r)
{
    const struct type_info *t = type_find(type);
    if (t == NULL) {
        return status_hint(
            status_new(UNSUPPORTED,
                       "a field of type %u in the binary form needs client_encoding UTF8", type),
            "Use the text form.");
    }
    if (t->value == VALUE_ARRAY) {
        pass(c, r, 8 + (size_t)8 * pass(c, r, 4));
        return items(c, r, type_element(type));
    }
    if (t->value == VALUE_RANGE) {
        bool is_multi = range_multi(type) == type;
        pass(c, r, is_multi ? 4 : 1);
        return items(c, r, is_multi ? range_single(type) : range_subtype(type));
    }
    if (t->value == VALUE_RECORD || strcmp(t->name, "hstore") == 0) {
        pass(c, r, 4);
        return items(c, r, t->value == VALUE_RECORD ? 0 : TYPE_TEXT);
    }
    if (type == TYPE_TSVECTOR || type == TYPE_TSQUERY) {
        return words(c, r, type == TYPE_TSQUERY);
    }
    /* The version before jsonb's text is the same in all encodings. */
    if (t->category == 'S' || t->category == 'E' || type == TYPE_UNKNOWN || type == TYPE_JSON ||
        type == TYPE_JSONB || type == TYPE_JSONPATH || type == TYPE_XML || type == TYPE_LTREE ||
        type == TYPE_LQUERY || type == TYPE_LTXTQUERY) {
        return text(c, read_raw(r, reader_left(r)));
    }
    pass(c, r, reader_left(r));
    return NULL;
}

static struct status *value(struct recoder *c, type_oid type, struct slice bytes)
{
    struct reader r;
    if (encoding_is_plain(bytes)) {
        buf_put_slice(c->out, bytes);
        return NULL;
    }
    if (c->depth++ == DEPTH_MAX) {
        return status_sql(LIMIT, "54001", "a value is nested too deeply");
    }
    reader_init(&r, bytes);
    TRY(parts(c, type, &r));
    c->depth--;
    return reader_ok(&r) ? NULL : status_sql(INVALID, "22P03", "incorrect binary data format");
}

struct status *encoding_read_value(struct encoding *e, struct arena *a, uint32_t type,
                                   struct slice *io)
{
    if (e == NULL || encoding_is_plain(*io)) {
        return NULL;
    }
    struct buf b = {0};
    struct status *st = value(&(struct recoder){.e = e, .is_incoming = true, .out = &b}, type, *io);
    st = st != NULL ? st : arena_reserve(a, b.len);
    *io = st == NULL ? arena_copy(a, buf_slice(&b)) : *io;
    buf_deinit(&b);
    return st;
}

struct status *encoding_write_value(struct encoding *e, uint32_t type, struct buf *out, size_t from)
{
    if (e == NULL || from == out->len ||
        encoding_is_plain(slice_make(out->data + from, out->len - from))) {
        return NULL;
    }
    struct buf own = {0};
    buf_put(&own, out->data + from, out->len - from);
    out->len = from;
    struct status *st = value(&(struct recoder){.e = e, .out = out}, type, buf_slice(&own));
    buf_deinit(&own);
    return st;
}
