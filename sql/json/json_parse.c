/*
 * JSON text (RFC 8259): checked for json, turned into jsonb; the text and binary forms of both types.
 *
 * No library does this for us: numbers are numerics of any size, json keeps duplicate keys and lone
 * surrogates, and clients get PostgreSQL's account of what is wrong.
 */
#include "json.h"

#include "types/type_ops.h"
#include "types/value.h"
#include "sql/numeric.h"

static struct status *bad_syntax(const char *type)
{
    return status_sql(INVALID, "22P02", "invalid input syntax for type %s", type);
}

/* ---- strings ---- */

static const char escape_letters[] = "\"\\bfnrt/", escaped_bytes[] = "\"\\\b\f\n\r\t/";

void json_put_string(struct buf *out, struct slice s)
{
    size_t from = 0;
    buf_put_u8(out, '"');
    for (size_t i = 0; i < s.len; i++) {
        uint8_t c = s.data[i];
        if (c >= 0x20 && c != '"' && c != '\\') {
            continue;
        }
        const char *known = memchr(escaped_bytes, c, sizeof(escaped_bytes) - 1);
        buf_put(out, s.data + from, i - from);
        from = i + 1;
        if (known != NULL) {
            buf_put_u8(out, '\\');
            buf_put_u8(out, (uint8_t)escape_letters[known - escaped_bytes]);
        } else {
            buf_printf(out, "\\u%04x", c);
        }
    }
    if (from < s.len) {
        buf_put(out, s.data + from, s.len - from);
    }
    buf_put_u8(out, '"');
}

struct status *json_lone_surrogate(const char *type)
{
    return status_detail(bad_syntax(type), "Unicode low surrogate must follow a high surrogate.");
}

struct status *json_put_escaped(const char *type, uint32_t c, uint32_t *high, struct buf *out)
{
    if (c >= 0xd800 && c < 0xdc00) {
        if (*high != 0) {
            return status_detail(bad_syntax(type),
                                 "Unicode high surrogate must not follow a high surrogate.");
        }
        *high = c;
        return NULL;
    }
    if ((c >= 0xdc00 && c < 0xe000) != (*high != 0)) {
        return json_lone_surrogate(type);
    }
    if (c == 0) {
        return status_detail(status_sql(INVALID, "22P05", "unsupported Unicode escape sequence"),
                             "\\u0000 cannot be converted to text.");
    }
    if (c > 0x10ffff) {
        return status_sql(INVALID, "42601", "invalid Unicode code point");
    }
    utf8_encode(out, *high != 0 ? 0x10000 + ((*high & 0x3ff) << 10) + (c & 0x3ff) : c);
    *high = 0;
    return NULL;
}

/* Reads what follows a backslash, at least one byte. */
static struct status *read_escape(const uint8_t **p, const uint8_t *end, uint32_t *out)
{
    const uint8_t *letter = *p;
    const char *known = memchr(escape_letters, *letter, sizeof(escape_letters) - 1);
    *p += utf8_char_len(letter, (size_t)(end - letter));
    *out = known != NULL ? (uint8_t)escaped_bytes[known - escape_letters] : 0;
    if (known == NULL && *letter != 'u') {
        return status_detail(bad_syntax("json"), "Escape sequence \"\\%.*s\" is invalid.",
                             (int)(*p - letter), (const char *)letter);
    }
    for (int i = 0; i < 4 && known == NULL; i++) {
        int digit = *p < end ? hex_digit(**p) : -1;
        *p += *p < end ? utf8_char_len(*p, (size_t)(end - *p)) : 0;
        if (digit < 0) {
            return status_detail(bad_syntax("json"),
                                 "\"\\u\" must be followed by four hexadecimal digits.");
        }
        *out = *out << 4 | (uint32_t)digit;
    }
    return NULL;
}

struct status *json_unescape(struct slice inner, struct buf *out)
{
    uint32_t high = 0;
    for (const uint8_t *p = inner.data, *end = p + inner.len; p < end;) {
        uint32_t c = *p++;
        if (c == '\\' && p < end) {
            TRY(read_escape(&p, end, &c));
            TRY(json_put_escaped("json", c, &high, out));
        } else if (high != 0) {
            break;
        } else {
            buf_put_u8(out, (uint8_t)c);
        }
    }
    return high != 0 ? json_lone_surrogate("json") : NULL;
}

/* ---- tokens ---- */

enum { TOKEN_END = -1 }; /* others: the kind of a scalar, or a punctuation mark */

struct parser {
    const uint8_t *start, *p, *end; /* the token is start .. p */
    int token;
    struct buf open; /* of each open container: the builder's mark u32, and its closing bracket */
    uint32_t steps;
    struct jsonb_builder *b; /* NULL: only check */
    struct buf string;
    struct arena *number;
    size_t decimals; /* of all numbers: 1e-9999 is short here and long when it is shown */
};

static int shown_len(const struct parser *z)
{
    return (int)utf8_prefix(slice_make(z->start, (size_t)(z->p - z->start)), 1000);
}

static struct status *bad_token(const struct parser *z)
{
    return status_detail(bad_syntax("json"), "Token \"%.*s\" is invalid.", shown_len(z),
                         (const char *)z->start);
}

static bool take(struct parser *z, uint8_t c)
{
    bool is_there = z->p < z->end && *z->p == c;
    z->p += is_there;
    return is_there;
}

static bool take_while(struct parser *z, bool (*test)(uint8_t))
{
    const uint8_t *from = z->p;
    while (z->p < z->end && test(*z->p)) {
        z->p++;
    }
    return z->p > from;
}

static bool is_space(uint8_t c)
{
    return c == ' ' || c == '\n' || c == '\t' || c == '\r';
}

static bool is_of_word(uint8_t c)
{
    return is_digit(c) || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') || c == '_' || c >= 0x80;
}

static struct status *scan_string(struct parser *z)
{
    z->token = JSON_STRING;
    while (z->p < z->end) {
        uint32_t c = *z->p++;
        if (c == '"') {
            return NULL;
        }
        if (c < 0x20) {
            z->p--;
            return status_detail(bad_syntax("json"), "Character with value 0x%02x must be escaped.",
                                 c);
        }
        if (c == '\\' && z->p < z->end) {
            TRY(read_escape(&z->p, z->end, &c));
        }
    }
    return bad_token(z);
}

static struct status *scan_number(struct parser *z)
{
    z->token = JSON_NUMBER;
    (void)take(z, '-');
    bool ok = take(z, '0') || take_while(z, is_digit);
    if (take(z, '.')) {
        ok &= take_while(z, is_digit);
    }
    if (take(z, 'e') || take(z, 'E')) {
        (void)(take(z, '+') || take(z, '-'));
        ok &= take_while(z, is_digit);
    }
    return take_while(z, is_of_word) || !ok ? bad_token(z) : NULL;
}

static struct status *scan_word(struct parser *z)
{
    static const char *const words[] = {
        [JSON_NULL] = "null", [JSON_FALSE] = "false", [JSON_TRUE] = "true"};
    if (!take_while(z, is_of_word)) {
        z->p++;
    }
    for (z->token = JSON_NULL; z->token <= JSON_TRUE; z->token++) {
        if (slice_eq(slice_make(z->start, (size_t)(z->p - z->start)), slice_str(words[z->token]))) {
            return NULL;
        }
    }
    return bad_token(z);
}

static struct status *scan(struct parser *z)
{
    TRY(json_step(&z->steps));
    (void)take_while(z, is_space);
    z->start = z->p;
    if (z->p == z->end) {
        z->token = TOKEN_END;
        return NULL;
    }
    uint8_t c = *z->p;
    if (c == ',' || c == ':' || c == '{' || c == '}' || c == '[' || c == ']') {
        z->token = *z->p++;
        return NULL;
    }
    return take(z, '"') ? scan_string(z) : c == '-' || is_digit(c) ? scan_number(z) : scan_word(z);
}

/* ---- values ---- */

static struct status *expected(const struct parser *z, const char *what)
{
    if (z->token == TOKEN_END) {
        return status_detail(bad_syntax("json"), "The input string ended unexpectedly.");
    }
    return status_detail(bad_syntax("json"), "Expected %s, but found \"%.*s\".", what, shown_len(z),
                         (const char *)z->start);
}

static struct status *add_number(struct parser *z, struct slice text)
{
    struct datum d;
    if (z->number == NULL) {
        z->number = arena_create(0);
    }
    TRY(numeric_parse(z->number, text, &d));
    jsonb_add_number(z->b, &d);
    z->decimals += (size_t)numeric_scale(&d);
    arena_reset(z->number);
    TRY(d.len > 1000 ? turn_share_here() : NULL);
    return arena_reserve(z->b->arena, z->decimals);
}

static struct status *parse_scalar(struct parser *z)
{
    struct slice text = slice_make(z->start, (size_t)(z->p - z->start));
    if (z->b == NULL) {
        return scan(z);
    }
    if (z->token == JSON_NUMBER) {
        TRY(add_number(z, text));
    } else if (z->token == JSON_STRING) {
        text = slice_make(text.data + 1, text.len - 2);
        if (memchr(text.data, '\\', text.len) != NULL) {
            buf_clear(&z->string);
            TRY(json_unescape(text, &z->string));
            text = buf_slice(&z->string);
        }
        jsonb_add_string(z->b, text);
    } else {
        jsonb_add(z->b, jsonb_constant((enum json_kind)z->token));
    }
    return z->b->error != NULL ? status_copy(z->b->error) : scan(z);
}

static struct status *parse_key(struct parser *z, bool is_first)
{
    if (z->token != JSON_STRING) {
        return expected(z, is_first ? "string or \"}\"" : "string");
    }
    TRY(parse_scalar(z));
    return z->token == ':' ? scan(z) : expected(z, "\":\"");
}

enum { OPEN_SIZE = 5 };

static struct status *open_container(struct parser *z)
{
    if (z->token != '{' && z->token != '[') {
        return expected(z, "JSON value");
    }
    buf_put_u32(&z->open, z->b != NULL ? (uint32_t)jsonb_open(z->b) : 0);
    buf_put_u8(&z->open, z->token == '{' ? '}' : ']');
    return z->open.len / OPEN_SIZE > JSON_DEPTH_MAX ? json_too_deep() : scan(z);
}

static struct status *close_container(struct parser *z)
{
    z->open.len -= OPEN_SIZE;
    if (z->b != NULL) {
        jsonb_close(z->b, get_u32(z->open.data + z->open.len),
                    z->token == '}' ? JSON_OBJECT : JSON_ARRAY);
    }
    return scan(z);
}

/* Without recursion: a shard's small stack reads what the router's does. */
static struct status *parse_value(struct parser *z)
{
    for (;;) {
        bool is_first =
            z->token < JSON_NULL || z->token > JSON_STRING; /* of the member that follows */
        TRY(is_first ? open_container(z) : parse_scalar(z));
        for (; z->open.len > 0 && z->token == z->open.data[z->open.len - 1]; is_first = false) {
            TRY(close_container(z));
        }
        if (z->open.len == 0) {
            return NULL;
        }
        bool is_object = z->open.data[z->open.len - 1] == '}';
        if (!is_first && z->token != ',') {
            return expected(z, is_object ? "\",\" or \"}\"" : "\",\" or \"]\"");
        }
        TRY(is_first ? NULL : scan(z));
        TRY(is_object ? parse_key(z, is_first) : NULL);
    }
}

/* Adds the line of the error, up to the end of the token. */
static struct status *with_place(const struct parser *z, const uint8_t *text, struct status *st)
{
    enum { SHOWN_MAX = 49 };
    const uint8_t *line = text;
    int number = 1;
    for (const uint8_t *p = text; p < z->start; p++) {
        line = *p == '\n' ? p + 1 : line;
        number += *p == '\n';
    }
    const uint8_t *from = z->p - line > SHOWN_MAX + 3 ? z->p - SHOWN_MAX : line;
    while (from < z->p && (*from & 0xc0) == 0x80) {
        from++;
    }
    bool goes_on = z->p < z->end && *z->p != '\n' && *z->p != '\r';
    return status_context(st, "JSON data, line %d: %s%.*s%s", number, from > line ? "..." : "",
                          (int)(z->p - from), (const char *)from, goes_on ? "..." : "");
}

static struct status *parse(struct slice text, struct jsonb_builder *b)
{
    text = text.len > 0 ? text : slice_str("");
    struct parser z = {.p = text.data, .end = text.data + text.len, .b = b};
    struct status *st = scan(&z);
    st = st != NULL ? st : parse_value(&z);
    st = st != NULL || z.token == TOKEN_END ? st : expected(&z, "end of input");
    buf_deinit(&z.string);
    buf_deinit(&z.open);
    arena_destroy(z.number);
    return status_is(st, STATUS_INVALID) ? with_place(&z, text.data, st) : st;
}

void jsonb_add_text(struct jsonb_builder *b, struct slice text)
{
    jsonb_fail(b, parse(text, b));
}

struct status *jsonb_parse(struct arena *a, struct slice text, struct datum *out)
{
    struct jsonb_builder b = {.arena = a};
    jsonb_add_text(&b, text);
    return jsonb_finish(&b, out);
}

/* ---- the types ---- */

struct status *json_check(struct slice s)
{
    TRY(utf8_check(s));
    return parse(s, NULL);
}

static struct status *input(struct arena *a, UNUSED const struct type_io *io,
                            UNUSED const struct type_info *t, UNUSED int32_t typmod, struct slice s,
                            struct datum *out)
{
    TRY(utf8_check(s));
    return jsonb_parse(a, s, out);
}

static void output(UNUSED const struct type_io *io, UNUSED const struct type_info *t,
                   const struct datum *d, struct buf *out)
{
    jsonb_format(datum_slice(d), out);
}

const struct type_ops type_ops_jsonb = {
    .input = input, .output = output, .recv = type_recv_versioned, .send = type_send_versioned};
