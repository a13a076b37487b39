/*
 * xml: a text that Expat has found well formed, as a document or as content (what may stand within
 * an element). External entities are never read, and Expat bounds the growth of internal ones.
 */
#include "forms.h"

#include "base/turn.h"
#include "base/scoped.h"
#include "text/pace.h"
#include "xml/text.h"

#include <expat.h>

enum {
    BYTES_A_TURN = 1 << 18,
    DEPTH_MAX = 256,   /* of elements, as in PostgreSQL */
    ENTITIES_MAX = 64, /* declared: Expat recurses through them */
};

struct check {
    XML_Parser parser;
    int depth, entities;
};

static void on_start(void *ctx, UNUSED const char *name, UNUSED const char **attributes)
{
    struct check *c = ctx;
    if (c->depth++ > DEPTH_MAX) {
        XML_StopParser(c->parser, XML_FALSE);
    }
}

static void on_end(void *ctx, UNUSED const char *name)
{
    ((struct check *)ctx)->depth--;
}

static void on_entity(void *ctx, UNUSED const char *name, UNUSED int is_parameter,
                      UNUSED const char *value, UNUSED int len, UNUSED const char *base,
                      UNUSED const char *system_id, UNUSED const char *public_id,
                      UNUSED const char *notation)
{
    struct check *c = ctx;
    if (++c->entities > ENTITIES_MAX) {
        XML_StopParser(c->parser, XML_FALSE);
    }
}

/* Of "<?xml ...?>" at the start; or 0. */
static size_t declaration_size(struct slice s)
{
    bool has = s.len > 6 && memcmp(s.data, "<?xml", 5) == 0 && is_blank(s.data[5]);
    const uint8_t *end = has ? memmem(s.data, s.len, "?>", 2) : NULL;
    return end != NULL ? (size_t)(end + 2 - s.data) : 0;
}

/* Content is read as a document with an element around it. */
static struct status *parse(struct slice s, bool is_document)
{
    size_t head = declaration_size(s);
    struct slice parts[] = {slice_make(s.data, head), slice_str(is_document ? "" : "<_>"), s,
                            slice_str(is_document ? "" : "</_>")};
    struct check c = {.parser = XML_ParserCreate("UTF-8")};
    struct status *st = NULL;
    bool is_good = true;
    if (c.parser == NULL) {
        return status_sql(LIMIT, "53200", "out of memory");
    }
    XML_SetUserData(c.parser, &c);
    XML_SetElementHandler(c.parser, on_start, on_end);
    XML_SetEntityDeclHandler(c.parser, on_entity);
    for (size_t i = 0; i < 4; i++) {
        for (size_t at = i == 2 ? head : 0; at < parts[i].len && is_good && st == NULL;
             at += BYTES_A_TURN) {
            size_t left = parts[i].len - at;
            is_good =
                XML_Parse(c.parser, (const char *)parts[i].data + at,
                          left < BYTES_A_TURN ? (int)left : BYTES_A_TURN, false) == XML_STATUS_OK;
            st = left > BYTES_A_TURN ? turn_share_here() : NULL;
        }
    }
    if (st == NULL && (!is_good || XML_Parse(c.parser, "", 0, true) != XML_STATUS_OK)) {
        enum XML_Error error = XML_GetErrorCode(c.parser);
        st = status_detail(status_sql(INVALID, is_document ? "2200M" : "2200N", "invalid XML %s",
                                      is_document ? "document" : "content"),
                           "line %lu: %s", XML_GetCurrentLineNumber(c.parser),
                           error == XML_ERROR_ABORTED ? "too deep, or too many entities"
                                                      : XML_ErrorString(error));
    }
    XML_ParserFree(c.parser);
    return st;
}

/* NameStartChar in the fifth edition of XML 1.0, beyond ASCII. */
static bool begins_name(uint32_t c)
{
    static const uint32_t ranges[][2] = {{0xC0, 0xD6},     {0xD8, 0xF6},     {0xF8, 0x2FF},
                                         {0x370, 0x37D},   {0x37F, 0x1FFF},  {0x200C, 0x200D},
                                         {0x2070, 0x218F}, {0x2C00, 0x2FEF}, {0x3001, 0xD7FF},
                                         {0xF900, 0xFDCF}, {0xFDF0, 0xFFFD}, {0x10000, 0xEFFFF}};
    bool is_in = false;
    for (size_t i = 0; i < sizeof(ranges) / sizeof(*ranges); i++) {
        is_in |= c >= ranges[i][0] && c <= ranges[i][1];
    }
    return is_in;
}

/* What NameChar adds to that. */
static bool continues_name(uint32_t c)
{
    return c == 0xB7 || (c >= 0x300 && c <= 0x36F) || c == 0x203F || c == 0x2040;
}

/* Expat allows only the letters of the fourth edition in names. So each letter of the fifth becomes
 * an old one of its class, followed by its number. Different names stay different. */
static struct status *respell(struct arena *a, struct slice s, struct buf *out)
{
    enum { BYTE_ORDER_MARK = 0xFEFF };
    struct pace pace = {0};
    for (size_t at = 0, len = 0; at < s.len; at += len) {
        uint32_t c = utf8_decode(s.data + at, s.len - at, &len);
        if (c >= 0x80 && (begins_name(c) || continues_name(c)) && (at > 0 || c != BYTE_ORDER_MARK)) {
            TRY(arena_reserve(a, out->len));
            buf_printf(out, "%s%05x", begins_name(c) ? "\u00C0" : "\u00B7", c);
        } else {
            buf_put(out, s.data + at, len);
        }
        TRY(pace_add(&pace, 16));
    }
    return NULL;
}

static struct status *check_as(struct arena *a, struct slice s, bool is_document)
{
    struct status *st = parse(s, is_document);
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    SCOPED_BUF(text);
    struct status *failure = respell(a, s, &text);
    if (failure == NULL && text.len == s.len) {
        return st;
    }
    status_free(st);
    return failure != NULL ? failure : parse(buf_slice(&text), is_document);
}

/* Every document is content, also one with a DOCTYPE. */
static struct status *check(struct arena *a, struct slice s, bool is_document)
{
    struct status *st = check_as(a, s, is_document);
    if (is_document || !status_is(st, STATUS_INVALID)) {
        return st;
    }
    struct status *whole = check_as(a, s, true);
    bool is_neither = status_is(whole, STATUS_INVALID);
    status_free(is_neither ? whole : st);
    return is_neither ? st : whole;
}

static bool wants_document(const struct type_io *io)
{
    return io != NULL && io->is_xml_document;
}

FORM_READ(input)
{
    TRY(text_input(a, TYPE_TEXT, -1, s, out));
    return check(a, datum_slice(out), wants_document(io));
}

/* The quoted value behind a word of a declaration; empty when there is none. */
static struct slice declared(struct slice head, const char *word)
{
    const uint8_t *at = memmem(head.data, head.len, word, strlen(word)),
                  *end = head.data + head.len;
    while (at != NULL && at < end && *at != '"' && *at != '\'') {
        at++;
    }
    const uint8_t *close =
        at != NULL && at < end ? memchr(at + 1, *at, (size_t)(end - at - 1)) : NULL;
    return close != NULL ? slice_make(at + 1, (size_t)(close - at - 1)) : slice_str("");
}

struct xml_declaration xml_take_declaration(struct slice *io_text)
{
    struct slice head = slice_make(io_text->data, declaration_size(*io_text));
    if (head.len == 0) {
        return (struct xml_declaration){0};
    }
    *io_text = slice_make(head.data + head.len, io_text->len - head.len);
    return (struct xml_declaration){declared(head, "version"), declared(head, "standalone")};
}

bool xml_put_declaration(struct buf *out, struct xml_declaration d)
{
    struct slice usual = slice_str("1.0"), version = d.version.len > 0 ? d.version : usual;
    if (d.standalone.len == 0 && slice_eq(version, usual)) {
        return false;
    }
    buf_printf(out, "<?xml version=\"%.*s\"", (int)version.len, (const char *)version.data);
    if (d.standalone.len > 0) {
        buf_printf(out, " standalone=\"%.*s\"", (int)d.standalone.len,
                   (const char *)d.standalone.data);
    }
    buf_printf(out, "?>");
    return true;
}

/* A declaration loses its encoding, which is the client's now, and goes if it says nothing else. */
FORM_WRITE(output)
{
    struct slice rest = datum_slice(d);
    if (!xml_put_declaration(out, xml_take_declaration(&rest))) {
        form_take(&rest, '\n');
    }
    buf_put_slice(out, rest);
}

const struct type_ops type_ops_xml = {
    .input = input, .output = output, .recv = input, .send = output};

/* xml(text), and XMLPARSE: (text, whether it must be a document). */
FUNC(fn_xml_parse)
{
    *out = args[0];
    return check(ctx->arena, datum_slice(args),
                 nargs > 1 ? args[1].i != 0 : wants_document(ctx->io));
}

static struct status *is_well_formed(struct arena *a, const struct datum *d, bool is_document,
                                     struct datum *out)
{
    struct status *st = check(a, datum_slice(d), is_document);
    if (st != NULL && !status_is(st, STATUS_INVALID)) {
        return st;
    }
    *out = datum_bool(!status_consume(st));
    return NULL;
}

FUNC(fn_xml_is_well_formed)
{
    return is_well_formed(ctx->arena, args, wants_document(ctx->io), out);
}

FUNC(fn_xml_is_content)
{
    return is_well_formed(ctx->arena, args, false, out);
}

FUNC(fn_xml_is_document)
{
    return is_well_formed(ctx->arena, args, true, out);
}

FUNC(fn_xmltext)
{
    static const char special[] = "<>&\"\r";
    static const char *const entities[] = {"&lt;", "&gt;", "&amp;", "&quot;", "&#13;"};
    SCOPED_BUF(text);
    struct pace pace = {0};
    for (size_t at = 0; at < args[0].len; at++) {
        const char *known = memchr(special, args[0].p[at], sizeof(special) - 1);
        if (known != NULL) {
            TRY(arena_reserve(ctx->arena, text.len));
            buf_put_slice(&text, slice_str(entities[known - special]));
        } else {
            buf_put_u8(&text, args[0].p[at]);
        }
        TRY(pace_add(&pace, 4));
    }
    return func_bytes(ctx, buf_slice(&text), out);
}
