/* lower(), upper() and initcap() under the collations that convert one character at a time. */
#include "case.h"

#include "base/scoped.h"
#include "functions/funcs.h"
#include "pace.h"
#include "unicode.h"

#define EACH_BYTE UINT64_C(0x0101010101010101)

/* Converts the ASCII characters at the start of the text, and returns how many there are. */
static size_t convert_ascii(struct buf *out, struct slice text, bool to_upper)
{
    uint8_t first = to_upper ? 'a' : 'A';
    size_t n = 0;
    buf_reserve(out, text.len);
    uint8_t *to = out->data + out->len;
    for (uint64_t word = 0; n + sizeof(word) <= text.len; n += sizeof(word)) {
        memcpy(&word, text.data + n, sizeof(word));
        if ((word & EACH_BYTE * 0x80) != 0) {
            break;
        }
        /* A sum sets the top bit of each byte that has reached the bound, and never carries. */
        uint64_t from_first = word + EACH_BYTE * (0x80U - first);
        uint64_t behind_last = word + EACH_BYTE * (0x80U - first - 26);
        word ^= (from_first & ~behind_last & EACH_BYTE * 0x80) >> 2;
        memcpy(to + n, &word, sizeof(word));
    }
    for (; n < text.len && text.data[n] < 0x80; n++) {
        to[n] = (uint8_t)(text.data[n] - first) < 26 ? text.data[n] ^ 0x20 : text.data[n];
    }
    out->len += n;
    return n;
}

struct status *case_convert(struct buf *out, struct slice text, enum text_case to)
{
    struct pace pace = {0};
    bool to_upper = to != CASE_LOWER;
    buf_reserve(out, text.len);
    for (size_t at = 0, len = 0; at < text.len; at += len) {
        size_t left = text.len - at;
        if (to != CASE_INITCAP && text.data[at] < 0x80) {
            struct slice piece = slice_make(text.data + at, left < PACE_WORK ? left : PACE_WORK);
            len = convert_ascii(out, piece, to_upper);
        } else {
            uint32_t c = utf8_decode(text.data + at, left, &len);
            if (len == 1 && c >= 0x80) { /* a damaged byte stays as it is */
                buf_put_u8(out, (uint8_t)c);
            } else {
                utf8_encode(out, to_upper ? unicode_upper(c) : unicode_lower(c));
            }
            if (to == CASE_INITCAP) {
                to_upper = !unicode_is(c, UNICODE_ALNUM);
            }
        }
        TRY(pace_add(&pace, len + 4));
    }
    return NULL;
}

static struct status *convert(struct eval_ctx *ctx, const struct datum *text, enum text_case to,
                              struct datum *out)
{
    SCOPED_BUF(b);
    TRY(arena_reserve(ctx->arena, text->len));
    TRY(case_convert(&b, datum_slice(text), to));
    return func_bytes(ctx, buf_slice(&b), out);
}

FUNC(fn_lower)
{
    return convert(ctx, &args[0], CASE_LOWER, out);
}

FUNC(fn_upper)
{
    return convert(ctx, &args[0], CASE_UPPER, out);
}

FUNC(fn_initcap)
{
    return convert(ctx, &args[0], CASE_INITCAP, out);
}
