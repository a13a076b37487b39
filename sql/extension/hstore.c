/* hstore: its bytes, its text form, and its terms in an inverted index. */
#include "hstore.h"

#include "../search/text_search.h"
#include "types/quoted.h"
#include "types/type_ops.h"
#include "types/value.h"
#include "sql/array.h"
#include "sql/terms.h"

#include <stdlib.h>

/* ---- bytes ---- */

struct status *hstore_add(struct hstore *h, struct datum key, struct datum value)
{
    if (key.is_null) {
        return status_sql(INVALID, "22004", "null value not allowed for hstore key");
    }
    TRY(ARENA_ROOM(h->a, h));
    h->v[h->n] = (struct hstore_pair){datum_slice(&key), value, h->n};
    return ++h->n % BATCH_ROWS == 0 ? turn_share_here() : NULL;
}

static struct datum read_text(struct reader *r)
{
    uint32_t len = read_u32(r);
    return len == UINT32_MAX ? DATUM_NULL : datum_bytes(read_raw(r, len));
}

struct status *hstore_read(struct hstore *h, const struct datum *d)
{
    struct reader r;
    reader_init(&r, datum_slice(d));
    for (uint32_t left = read_u32(&r); left > 0 && reader_ok(&r); left--) {
        struct datum key = read_text(&r);
        TRY(hstore_add(h, key, read_text(&r)));
    }
    return reader_ok(&r) && reader_left(&r) == 0
               ? NULL
               : status_sql(INVALID, "22P03", "incorrect binary data format for type hstore");
}

static int by_key(const void *p, const void *q)
{
    const struct hstore_pair *x = p, *y = q;
    return x->key.len != y->key.len ? (int)x->key.len - (int)y->key.len : slice_cmp(x->key, y->key);
}

static int by_key_and_number(const void *p, const void *q)
{
    const struct hstore_pair *x = p, *y = q;
    int order = by_key(x, y);
    return order != 0 ? order : x->number - y->number;
}

struct hstore_pair *hstore_find(const struct hstore *h, struct datum key)
{
    struct hstore_pair wanted = {.key = datum_slice(&key)};
    return h->n > 0 && !key.is_null ? bsearch(&wanted, h->v, (size_t)h->n, sizeof(wanted), by_key)
                                    : NULL;
}

struct status *hstore_write(struct hstore *h, struct arena *into, struct datum *out)
{
    SCOPED_BUF(bytes);
    uint32_t count = 0;
    if (h->n > 1) {
        qsort(h->v, (size_t)h->n, sizeof(*h->v), by_key_and_number);
    }
    buf_put_u32(&bytes, 0);
    for (int i = 0; i < h->n; i++) {
        const struct hstore_pair *p = &h->v[i];
        if (p->number >= 0 && (i == 0 || by_key(p - 1, p) != 0)) {
            buf_put_u32(&bytes, (uint32_t)p->key.len);
            buf_put_slice(&bytes, p->key);
            buf_put_u32(&bytes, p->value.is_null ? UINT32_MAX : p->value.len);
            buf_put(&bytes, p->value.p, p->value.is_null ? 0 : p->value.len);
            count++;
        }
    }
    set_u32(bytes.data, count);
    return func_bytes(&(struct eval_ctx){.arena = into}, buf_slice(&bytes), out);
}

static struct status *hstore_recv(struct arena *into, UNUSED const struct type_io *io,
                                  UNUSED const struct type_info *t, UNUSED int32_t typmod,
                                  struct slice s, struct datum *out)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    struct datum given = datum_bytes(s);
    TRY(hstore_read(&h, &given));
    for (int i = 0; i < h.n; i++) {
        TRY(utf8_check(h.v[i].key));
        TRY(utf8_check(datum_slice(&h.v[i].value)));
    }
    return hstore_write(&h, into, out);
}

/* ---- text: a=>1, "b c"=>NULL ---- */

static struct status *syntax_error(const struct ts_input *in)
{
    if (ts_peek(in) == 0) {
        return status_sql(INVALID, "XX000", "Unexpected end of string");
    }
    const uint8_t *here = in->text.data + in->at;
    return status_sql(INVALID, "XX000", "Syntax error near \"%.*s\" at position %zu",
                      (int)utf8_char_len(here, in->text.len - in->at), (const char *)here, in->at);
}

/* stop: '=' of a key, ',' of a value. */
static struct status *take_text(struct arena *a, struct ts_input *in, char stop, struct datum *out)
{
    SCOPED_BUF(text);
    ts_skip_blanks(in);
    if (stop == '=' && ts_peek(in) == '=') {
        return syntax_error(in);
    }
    bool is_quoted = ts_take(in, '"');
    while (is_quoted ? !ts_take(in, '"')
                     : text.len == 0 || (ts_peek(in) != 0 && ts_peek(in) != (uint8_t)stop &&
                                         !is_blank(ts_peek(in)))) {
        ts_take(in, '\\');
        if (ts_peek(in) == 0) {
            return syntax_error(in);
        }
        buf_put_u8(&text, in->text.data[in->at++]);
    }
    ts_skip_blanks(in);
    *out = stop == ',' && !is_quoted && slice_is_word(buf_slice(&text), "null")
               ? DATUM_NULL
               : datum_bytes(arena_copy(a, buf_slice(&text)));
    return NULL;
}

static struct status *hstore_input(struct arena *into, UNUSED const struct type_io *io,
                                   UNUSED const struct type_info *t, UNUSED int32_t typmod,
                                   struct slice s, struct datum *out)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    struct ts_input in = {.text = s};
    TRY(utf8_check(s));
    TRY(arena_reserve(a, s.len * 2));
    for (ts_skip_blanks(&in); ts_peek(&in) != 0; ts_skip_blanks(&in)) {
        struct datum key = DATUM_NULL, value = DATUM_NULL;
        TRY(take_text(a, &in, '=', &key));
        TRY(ts_take(&in, '=') && ts_take(&in, '>') ? take_text(a, &in, ',', &value)
                                                   : syntax_error(&in));
        TRY(ts_peek(&in) == 0 || ts_take(&in, ',') ? hstore_add(&h, key, value)
                                                   : syntax_error(&in));
    }
    return hstore_write(&h, into, out);
}

static void put_text(struct buf *out, struct datum text)
{
    if (text.is_null) {
        buf_printf(out, "NULL");
        return;
    }
    quoted_put(out, slice_make(text.p, text.len), QUOTED_BACKSLASH);
}

static void hstore_output(UNUSED const struct type_io *io, UNUSED const struct type_info *t,
                          const struct datum *d, struct buf *out)
{
    struct reader r;
    reader_init(&r, datum_slice(d));
    for (uint32_t left = read_u32(&r); left > 0 && reader_ok(&r); left--) {
        put_text(out, read_text(&r));
        buf_put(out, "=>", 2);
        put_text(out, read_text(&r));
        buf_put(out, ", ", left > 1 ? 2 : 0);
    }
}

const struct type_ops type_ops_hstore = {
    .input = hstore_input, .output = hstore_output, .recv = hstore_recv};

/* ---- terms: each key, and each key 00 value ---- */

static struct status *pairs_of(UNUSED type_oid type, const struct datum *d, struct terms *out)
{
    SCOPED_BUF(term);
    struct hstore h = {.a = out->arena};
    TRY(hstore_read(&h, d));
    for (int i = 0; i < h.n; i++) {
        buf_clear(&term);
        buf_put_slice(&term, h.v[i].key);
        buf_put_u8(&term, 0);
        buf_put_slice(&term, datum_slice(&h.v[i].value));
        TRY(terms_add(out, h.v[i].key));
        TRY(terms_add(out, buf_slice(&term)));
    }
    return NULL;
}

static bool pairs_serve(const struct term_condition *c)
{
    return term_condition_is(c, "@>", "<@") || term_condition_is(c, "?", NULL) ||
           term_condition_is(c, "?|", NULL) || term_condition_is(c, "?&", NULL);
}

static struct status *pairs_asked(UNUSED const struct type_io *io, const struct term_condition *c,
                                  const struct datum *value, struct term_query *q)
{
    if (c->value_type == TYPE_HSTORE) {
        struct terms all = {.arena = q->arena};
        TRY(pairs_of(TYPE_HSTORE, value, &all));
        for (int i = 1; i < all.n; i += 2) {
            TRY(term_query_one(q, all.v[i]));
        }
        return NULL;
    }
    if (c->value_type != TYPE_TEXT_ARRAY) {
        return term_query_one(q, datum_slice(value));
    }
    struct array_iter it;
    q = term_condition_is(c, "?|", NULL) ? term_query_some(q, 1) : q;
    array_iter_init(&it, value);
    for (struct datum key; array_next(&it, &key);) {
        TRY(key.is_null ? NULL : term_query_one(q, datum_slice(&key)));
    }
    return NULL;
}

const struct term_class terms_of_hstore = {pairs_of, pairs_serve, pairs_asked};
