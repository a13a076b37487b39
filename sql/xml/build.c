/* Functions that build XML text: XMLELEMENT and its kin, and the XML forms of SQL names and values. */
#include "sql/xml.h"

#include "func_rows_xml.h"
#include "text.h"

#include "base/scoped.h"
#include "sql/array.h"
#include "text/pace.h"
#include "json/json.h"

#include <libxml/chvalid.h>
#include <strings.h>

enum { PIECE_BYTES = 54 * 256 }; /* This is a number of whole lines of base64. */

static void put_text(struct buf *out, const char *text)
{
    buf_put_slice(out, slice_str(text));
}

/* ---- names ---- */

static bool fits_name(uint32_t c, bool is_first)
{
    if (xmlIsBaseCharQ(c) || xmlIsIdeographicQ(c) || c == '_' || c == ':') {
        return true;
    }
    return !is_first &&
           (xmlIsDigitQ(c) || c == '.' || c == '-' || xmlIsCombiningQ(c) || xmlIsExtenderQ(c));
}

const char *xml_name(struct arena *a, const char *identifier, bool is_derived)
{
    SCOPED_BUF(name);
    struct slice s = slice_str(identifier);
    for (size_t at = 0, n = 0; at < s.len; at += n) {
        uint32_t c = utf8_decode(s.data + at, s.len - at, &n);
        bool is_reserved = (c == ':' && (at == 0 || is_derived)) ||
                           (c == '_' && identifier[at + 1] == 'x') ||
                           (at == 0 && is_derived && strncasecmp(identifier, "xml", 3) == 0);
        if (is_reserved || !fits_name(c, at == 0)) {
            buf_printf(&name, "_x%04X_", c);
        } else {
            buf_put(&name, s.data + at, n);
        }
    }
    return arena_strndup(a, name.len > 0 ? name.data : s.data, name.len);
}

/* ---- values ---- */

void xml_put_escaped(struct buf *out, struct slice text)
{
    static const char special[] = "<>&\r";
    static const char *const entities[] = {"&lt;", "&gt;", "&amp;", "&#x0d;"};
    for (size_t at = 0; at < text.len; at++) {
        const char *known = memchr(special, text.data[at], sizeof(special) - 1);
        if (known != NULL) {
            put_text(out, entities[known - special]);
        } else {
            buf_put_u8(out, text.data[at]);
        }
    }
}

/* A character outside ASCII becomes a reference, as in PostgreSQL. */
static struct status *put_attribute_value(struct buf *out, struct slice text)
{
    struct pace pace = {0};
    for (size_t at = 0, n = 0; at < text.len; at += n) {
        uint32_t c = utf8_decode(text.data + at, text.len - at, &n);
        if (c >= 0x80) {
            buf_printf(out, "&#x%X;", c);
        } else if (c == '\n' || c == '\r' || c == '\t') {
            buf_printf(out, "&#%u;", c);
        } else if (c == '"') {
            put_text(out, "&quot;");
        } else {
            xml_put_escaped(out, slice_make(text.data + at, 1));
        }
        TRY(pace_add(&pace, 4));
    }
    return NULL;
}

static void put_hex(struct buf *out, struct slice bytes)
{
    for (size_t at = 0; at < bytes.len; at++) {
        buf_put_u8(out, (uint8_t)"0123456789ABCDEF"[bytes.data[at] >> 4]);
        buf_put_u8(out, (uint8_t)"0123456789ABCDEF"[bytes.data[at] & 15]);
    }
}

static struct status *put_in_pieces(struct buf *out, struct slice s,
                                    void (*put)(struct buf *out, struct slice piece))
{
    for (size_t at = 0; at < s.len; at += PIECE_BYTES) {
        size_t left = s.len - at;
        put(out, slice_make(s.data + at, left < PIECE_BYTES ? left : PIECE_BYTES));
        TRY(left > PIECE_BYTES ? turn_share_here() : NULL);
    }
    return NULL;
}

/* In lines of 72 characters. */
static struct status *put_base64(struct buf *out, struct slice bytes)
{
    enum { LINE_BYTES = 54 };
    SCOPED_ARENA(scratch);
    struct eval_ctx ctx = {.arena = scratch};
    struct pace pace = {0};
    for (size_t at = 0; at < bytes.len; at += LINE_BYTES) {
        size_t left = bytes.len - at;
        struct datum line = DATUM_NULL;
        struct datum args[] = {
            datum_bytes(slice_make(bytes.data + at, left < LINE_BYTES ? left : LINE_BYTES)),
            datum_bytes(slice_str("base64"))};
        TRY(fn_encode(&ctx, args, 2, &line));
        put_text(out, at > 0 ? "\r\n" : "");
        buf_put_slice(out, datum_slice(&line));
        arena_reset(scratch);
        TRY(pace_add(&pace, (size_t)4 * LINE_BYTES));
    }
    return NULL;
}

static struct status *put_datetime(const struct type_io *io, type_oid type, const struct datum *d,
                                   struct buf *out)
{
    json_put_datetime(io != NULL ? io->zone : NULL, type, d, out);
    if (out->data[out->len - 1] != 'y') { /* Only "infinity" ends so. */
        return NULL;
    }
    const char *noun = type == TYPE_DATE ? "date" : "timestamp";
    return status_detail(status_sql(INVALID, "22008", "%s out of range", noun),
                         "XML does not support infinite %s values.", noun);
}

static struct status *put_elements(struct arena *a, struct xml_style style, const struct datum *d,
                                   struct buf *out)
{
    struct array_iter it;
    struct datum element;
    struct pace pace = {0};
    style.escapes = true;
    for (array_iter_init(&it, d); array_next(&it, &element);) {
        if (!element.is_null) {
            put_text(out, "<element>");
            TRY(xml_put_value(a, style, it.element, &element, out));
            put_text(out, "</element>");
        }
        TRY(pace_add(&pace, 64));
    }
    return NULL;
}

struct status *xml_put_value(struct arena *a, struct xml_style style, type_oid type,
                             const struct datum *d, struct buf *out)
{
    TRY(arena_reserve(a, out->len));
    if (type_element(type) != 0) {
        return put_elements(a, style, d, out);
    }
    switch (type) {
    case TYPE_BOOL:
        put_text(out, d->i != 0 ? "true" : "false");
        return NULL;
    case TYPE_DATE:
    case TYPE_TIMESTAMP:
    case TYPE_TIMESTAMPTZ:
        return put_datetime(style.io, type, d, out);
    case TYPE_BYTEA:
        return style.is_hex ? put_in_pieces(out, datum_slice(d), put_hex)
                            : put_base64(out, datum_slice(d));
    default:
        break;
    }
    if (type == TYPE_XML || !style.escapes) {
        type_output(style.io, type, d, out);
        return NULL;
    }
    SCOPED_BUF(text);
    type_output(style.io, type, d, &text);
    return put_in_pieces(out, buf_slice(&text), xml_put_escaped);
}

/* (value, whether it is escaped, xmlbinary) */
FUNC(fn_xml_value)
{
    SCOPED_BUF(text);
    struct xml_style style = {.io = ctx->io,
                              .is_hex = slice_eq(datum_slice(&args[2]), slice_str("hex")),
                              .escapes = args[1].i != 0};
    TRY(xml_put_value(ctx->arena, style, func_call_arg_type(ctx, 0), &args[0], &text));
    return func_bytes(ctx, buf_slice(&text), out);
}

/* ---- elements ---- */

/* Of an array of names and values in turn. Pairs with a NULL are passed over. */
static bool next_pair(struct array_iter *it, struct slice *out_name, struct slice *out_value)
{
    struct datum name;
    struct datum value;
    while (array_next(it, &name) && array_next(it, &value)) {
        if (!name.is_null && !value.is_null) {
            *out_name = datum_slice(&name);
            *out_value = datum_slice(&value);
            return true;
        }
    }
    return false;
}

static void put_between(struct buf *out, const char *before, struct slice s, const char *after)
{
    put_text(out, before);
    buf_put_slice(out, s);
    put_text(out, after);
}

/* (name, names and values of attributes, escaped contents) */
FUNC(fn_xml_element)
{
    SCOPED_BUF(text);
    struct array_iter it;
    struct slice name = {0};
    struct slice value = {0};
    struct datum content;
    bool is_empty = true;
    put_between(&text, "<", datum_slice(&args[0]), "");
    for (array_iter_init(&it, &args[1]); next_pair(&it, &name, &value);) {
        put_between(&text, " ", name, "=\"");
        TRY(put_attribute_value(&text, value));
        put_text(&text, "\"");
    }
    for (array_iter_init(&it, &args[2]); array_next(&it, &content);) {
        if (!content.is_null) {
            put_between(&text, is_empty ? ">" : "", datum_slice(&content), "");
            is_empty = false;
        }
    }
    if (is_empty) {
        put_text(&text, "/>");
    } else {
        put_between(&text, "</", datum_slice(&args[0]), ">");
    }
    return func_bytes(ctx, buf_slice(&text), out);
}

/* (names and escaped contents) */
FUNC(fn_xml_forest)
{
    SCOPED_BUF(text);
    struct array_iter it;
    struct slice name = {0};
    struct slice value = {0};
    for (array_iter_init(&it, &args[0]); next_pair(&it, &name, &value);) {
        put_between(&text, "<", name, ">");
        buf_put_slice(&text, value);
        put_between(&text, "</", name, ">");
    }
    *out = DATUM_NULL;
    return text.len > 0 ? func_bytes(ctx, buf_slice(&text), out) : NULL;
}

static bool contains(struct slice s, const char *part)
{
    return s.len > 0 && memmem(s.data, s.len, part, strlen(part)) != NULL;
}

FUNC(fn_xml_comment)
{
    SCOPED_BUF(text);
    struct slice s = datum_slice(&args[0]);
    if (contains(s, "--") || (s.len > 0 && s.data[s.len - 1] == '-')) {
        return status_sql(INVALID, "2200S", "invalid XML comment");
    }
    put_between(&text, "<!--", s, "-->");
    return func_bytes(ctx, buf_slice(&text), out);
}

/* (target, content) */
FUNC(fn_xml_instruction)
{
    SCOPED_BUF(text);
    struct slice s = datum_slice(&args[1]);
    if (contains(s, "?>")) {
        return status_detail(status_sql(INVALID, "2200T", "invalid XML processing instruction"),
                             "XML processing instruction cannot contain \"?>\".");
    }
    while (s.len > 0 && s.data[0] == ' ') {
        s = slice_make(s.data + 1, s.len - 1);
    }
    put_between(&text, "<?", datum_slice(&args[0]), " ");
    put_between(&text, "", s, "?>");
    return func_bytes(ctx, buf_slice(&text), out);
}

/* (value, version, STANDALONE as the grammar numbers it) */
FUNC(fn_xml_root)
{
    static const char *const standalone[] = {"yes", "no", ""};
    *out = DATUM_NULL;
    if (args[0].is_null || args[2].is_null) {
        return NULL;
    }
    SCOPED_BUF(text);
    struct slice rest = datum_slice(&args[0]);
    struct xml_declaration d = xml_take_declaration(&rest);
    d.version = args[1].is_null ? slice_str("") : datum_slice(&args[1]);
    if (args[2].i >= 0 && args[2].i < 3) {
        d.standalone = slice_str(standalone[args[2].i]);
    }
    (void)xml_put_declaration(&text, d);
    buf_put_slice(&text, rest);
    return func_bytes(ctx, buf_slice(&text), out);
}

/* ---- XMLCONCAT and xmlagg ---- */

/* The result declares a version or STANDALONE only as far as all of its parts do. */
struct concatenation {
    bool has_part;
    struct xml_declaration declaration;
    struct slice *v; /* the parts without their declarations */
    int n, cap;
    size_t bytes;
};

/* The part must live as long as the concatenation. */
static struct status *concatenate(struct arena *a, struct concatenation *c, struct slice part)
{
    struct xml_declaration d = xml_take_declaration(&part);
    struct xml_declaration *all = &c->declaration;
    if (!c->has_part) {
        *all = d;
        c->has_part = true;
    }
    if (!slice_eq(all->version, d.version)) {
        all->version = slice_str("");
    }
    if (all->standalone.len > 0 && !slice_eq(d.standalone, slice_str("yes"))) {
        all->standalone = d.standalone;
    }
    TRY(ARENA_ROOM(a, c));
    c->v[c->n++] = part;
    c->bytes += part.len;
    return NULL;
}

static struct status *concatenation_finish(struct arena *a, const void *state, struct datum *out)
{
    const struct concatenation *c = state;
    SCOPED_BUF(head);
    struct pace pace = {0};
    uint8_t *to = NULL;
    *out = DATUM_NULL;
    if (!c->has_part) {
        return NULL;
    }
    (void)xml_put_declaration(&head, c->declaration);
    TRY(func_alloc(&(struct eval_ctx){.arena = a}, head.len + c->bytes, &to));
    *out = datum_bytes(slice_make(to, head.len + c->bytes));
    for (int i = -1; i < c->n; i++) {
        struct slice part = i < 0 ? buf_slice(&head) : c->v[i];
        slice_copy(to, part);
        to += part.len;
        TRY(pace_add(&pace, part.len));
    }
    return NULL;
}

FUNC(fn_xml_concat)
{
    struct concatenation c = {0};
    struct array_iter it;
    struct datum part;
    for (array_iter_init(&it, &args[0]); array_next(&it, &part);) {
        if (!part.is_null) {
            TRY(concatenate(ctx->arena, &c, datum_slice(&part)));
        }
    }
    return concatenation_finish(ctx->arena, &c, out);
}

static struct status *concatenation_add(struct arena *a, void *state, const struct datum *args,
                                        UNUSED int nargs)
{
    if (args[0].is_null) {
        return NULL;
    }
    TRY(arena_reserve(a, args[0].len));
    return concatenate(a, state, arena_copy(a, datum_slice(&args[0])));
}

const struct agg_ops agg_xml = {.state_size = sizeof(struct concatenation),
                                .init = agg_init_none,
                                .add = concatenation_add,
                                .finish = concatenation_finish};
