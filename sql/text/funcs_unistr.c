/* unistr(): \XXXX, \uXXXX, \+XXXXXX and \UXXXXXXXX become the characters that they number. */
#include "functions/funcs.h"

#include "base/mem.h"
#include "types/value.h"
#include "pace.h"

static struct status *bad_escape(void)
{
    return status_hint(status_sql(INVALID, "42601", "invalid Unicode escape"),
                       "Unicode escapes must be \\XXXX, \\+XXXXXX, \\uXXXX, or \\UXXXXXXXX.");
}

static struct status *bad_pair(void)
{
    return status_sql(INVALID, "42601", "invalid Unicode surrogate pair");
}

/* The number behind the backslash at s[*at]. */
static struct status *take_escape(struct slice s, size_t *at, uint32_t *out)
{
    size_t i = *at + 1, digits = 4;
    uint8_t kind = i < s.len ? s.data[i] : 0;
    if (kind == 'u' || kind == '+' || kind == 'U') {
        digits = kind == 'u' ? 4 : kind == '+' ? 6 : 8;
        i++;
    }
    *out = 0;
    for (size_t k = 0; k < digits; k++, i++) {
        int digit = i < s.len ? hex_digit(s.data[i]) : -1;
        if (digit < 0) {
            return bad_escape();
        }
        *out = *out << 4 | (uint32_t)digit;
    }
    if (*out == 0 || *out > 0x10ffff) {
        return status_sql(INVALID, "22023", "invalid Unicode code point: %04X", *out);
    }
    *at = i;
    return NULL;
}

static struct status *unistr(struct slice s, struct buf *out)
{
    uint32_t first = 0; /* of a surrogate pair */
    struct pace pace = {0};
    for (size_t i = 0; i < s.len;) {
        TRY(pace_add(&pace, 4));
        bool is_escape = s.data[i] == '\\' && !(i + 1 < s.len && s.data[i + 1] == '\\');
        if (!is_escape) {
            if (first != 0) {
                return bad_pair();
            }
            buf_put_u8(out, s.data[i]);
            i += s.data[i] == '\\' ? 2 : 1;
            continue;
        }
        uint32_t c;
        TRY(take_escape(s, &i, &c));
        bool is_second = c >= 0xdc00 && c <= 0xdfff;
        if (is_second != (first != 0)) {
            return bad_pair();
        }
        if (is_second) {
            utf8_encode(out, 0x10000 + ((first - 0xd800) << 10) + (c - 0xdc00));
            first = 0;
        } else if (c >= 0xd800 && c <= 0xdbff) {
            first = c;
        } else {
            utf8_encode(out, c);
        }
    }
    return first != 0 ? bad_pair() : NULL;
}

FUNC(fn_unistr)
{
    struct buf b = {0};
    TRY(arena_reserve(ctx->arena, args[0].len)); /* no escape is shorter than its character */
    struct status *st = unistr(datum_slice(&args[0]), &b);
    if (st != NULL) {
        buf_deinit(&b);
        return st;
    }
    return func_buf(ctx, &b, out);
}
