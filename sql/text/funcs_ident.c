/* parse_ident(): a qualified name in its parts, read as the grammar reads it. */
#include "functions/funcs.h"

#include "sql/array.h"
#include "pace.h"

struct ident_reader {
    const uint8_t *at, *end;
    uint8_t *out; /* room for all parts */
};

/* The next byte that is no blank; 0 at the end. */
static uint8_t peek(struct ident_reader *r)
{
    while (r->at < r->end && strchr(" \t\n\r\f", *r->at) != NULL) {
        r->at++;
    }
    return r->at < r->end ? *r->at : 0;
}

static bool is_letter(uint8_t c)
{
    return c == '_' || c >= 0x80 || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

/* Returns what is wrong with it, or NULL. */
static const char *read_quoted(struct ident_reader *r)
{
    const uint8_t *start = r->out;
    for (r->at++; r->at < r->end; *r->out++ = *r->at++) {
        if (*r->at == '"' && (++r->at == r->end || *r->at != '"')) {
            return r->out == start ? "Quoted identifier must not be empty." : NULL;
        }
    }
    return "String has unclosed double quotes.";
}

static const char *read_part(struct ident_reader *r, bool is_first)
{
    uint8_t c = peek(r);
    if (c == '"') {
        return read_quoted(r);
    }
    if (!is_letter(c)) {
        return c == '.'   ? "No valid identifier before \".\"."
               : is_first ? ""
                          : "No valid identifier after \".\".";
    }
    for (; r->at < r->end && (is_letter(*r->at) || strchr("$0123456789", *r->at) != NULL);
         r->at++) {
        *r->out++ = *r->at >= 'A' && *r->at <= 'Z' ? (uint8_t)(*r->at | 0x20) : *r->at;
    }
    return NULL;
}

FUNC(fn_parse_ident)
{
    struct slice text = datum_slice(&args[0]);
    struct ident_reader r = {.at = text.data, .end = text.data + text.len};
    size_t most = text.len / 2 + 1;
    if (most > ARRAY_ELEMENTS_MAX) {
        return array_too_large();
    }
    TRY(arena_reserve(ctx->arena, most * sizeof(struct datum) * 2));
    TRY(func_alloc(ctx, text.len + 1, &r.out));
    struct datum *parts = ARENA_ARRAY(ctx->arena, struct datum, most);
    const char *fault;
    int n = 0;
    for (struct pace pace = {0};; r.at++) {
        const uint8_t *start = r.out;
        fault = read_part(&r, n == 0);
        parts[n++] = datum_bytes(slice_make(start, (size_t)(r.out - start)));
        TRY(pace_add(&pace, 16 + (size_t)parts[n - 1].len));
        if (fault != NULL || peek(&r) != '.') {
            break;
        }
    }
    if (fault != NULL || (r.at < r.end && (nargs < 2 || args[1].i != 0))) {
        struct status *st =
            status_sql(INVALID, "22023", "string is not a valid identifier: \"%.*s\"",
                       (int)text.len, (const char *)text.data);
        return fault != NULL && fault[0] != '\0' ? status_detail(st, "%s", fault) : st;
    }
    *out = array_build(ctx->arena, TYPE_TEXT, parts, n);
    return NULL;
}
