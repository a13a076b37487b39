/* The small functions of func_rows_newer.h: dates in a zone, mathematics, texts and checksums. */
#include "func_rows_newer.h"

#include "base/scoped.h"
#include "sql/datetime.h"
#include "text/pace.h"
#include "text/unicode.h"

#include <math.h>
#include <unicode/uchar.h>

/* ---- dates ---- */

FUNC(fn_date_add)
{
    struct interval by = interval_get(&args[1]);
    struct named_zone named = {0};
    if (nargs > 2) {
        TRY(datetime_zone(datum_slice(&args[2]), &named));
    }
    return timestamptz_add(nargs > 2 ? &named.zone : func_zone(ctx), args[0].i, &by, &out->i);
}

FUNC(fn_date_subtract)
{
    struct interval by = interval_get(&args[1]);
    struct named_zone named = {0};
    if (nargs > 2) {
        TRY(datetime_zone(datum_slice(&args[2]), &named));
    }
    return timestamptz_sub(nargs > 2 ? &named.zone : func_zone(ctx), args[0].i, &by, &out->i);
}

/* ---- mathematics ---- */

FUNC(fn_erf)
{
    *out = datum_float(erf(args[0].f));
    return NULL;
}

FUNC(fn_erfc)
{
    *out = datum_float(erfc(args[0].f));
    return NULL;
}

static struct status *out_of_range(const char *way)
{
    return status_sql(INVALID, "22003", "value out of range: %s", way);
}

FUNC(fn_gamma)
{
    double x = args[0].f;
    *out = datum_float(tgamma(x));
    if (isnan(x) || x == INFINITY) {
        return NULL;
    }
    if (!isfinite(out->f)) {
        return out_of_range("overflow");
    }
    return out->f == 0 ? out_of_range("underflow") : NULL;
}

FUNC(fn_lgamma)
{
    int sign = 0;
    *out = datum_float(lgamma_r(args[0].f, &sign));
    return isinf(out->f) && !isinf(args[0].f) ? out_of_range("overflow") : NULL;
}

/* A negative number is written in two's complement, as wide as its type. */
static struct status *in_base(struct eval_ctx *ctx, int64_t value, int digit_bits,
                              struct datum *out)
{
    uint64_t rest = func_call_arg_type(ctx, 0) == TYPE_INT4 ? (uint32_t)value : (uint64_t)value;
    uint8_t digits[64];
    size_t first = sizeof(digits);
    do {
        digits[--first] = (uint8_t)('0' + (rest & ((1U << digit_bits) - 1)));
        rest >>= digit_bits;
    } while (rest != 0);
    return func_bytes(ctx, slice_make(digits + first, sizeof(digits) - first), out);
}

FUNC(fn_to_bin)
{
    return in_base(ctx, args[0].i, 1, out);
}

FUNC(fn_to_oct)
{
    return in_base(ctx, args[0].i, 3, out);
}

/* ---- texts ---- */

FUNC(fn_unicode_version)
{
    return func_bytes(ctx, slice_str("15.0"), out); /* that of text/unicode_table.h */
}

FUNC(fn_icu_unicode_version)
{
    UVersionInfo version;
    u_getUnicodeVersion(version);
    return func_bytes(ctx, slice_str(arena_printf(ctx->arena, "%d.%d", version[0], version[1])),
                      out);
}

/* The control characters below U+00A0 are the only assigned ones without a class. */
FUNC(fn_unicode_assigned)
{
    struct pace pace = {0};
    bool is_assigned = true;
    for (size_t at = 0, len = 0; is_assigned && at < args[0].len; at += len) {
        uint32_t c = utf8_decode(args[0].p + at, args[0].len - at, &len);
        is_assigned = c < 0xa0 || unicode_classes(c) != 0;
        TRY(pace_add(&pace, 4));
    }
    *out = datum_bool(is_assigned);
    return NULL;
}

/* Unicode's simple case folding. It keeps the Turkish i's apart, and folds Cherokee to capitals. */
static uint32_t folded(uint32_t c)
{
    uint32_t upper = unicode_upper(c);
    if (c == 0x130 || c == 0x131) {
        return c;
    }
    return upper >= 0x13a0 && upper <= 0x13f5 ? upper : unicode_lower(upper);
}

FUNC(fn_casefold)
{
    SCOPED_BUF(text);
    struct pace pace = {0};
    TRY(arena_reserve(ctx->arena, args[0].len));
    for (size_t at = 0, len = 0; at < args[0].len; at += len) {
        utf8_encode(&text, folded(utf8_decode(args[0].p + at, args[0].len - at, &len)));
        TRY(pace_add(&pace, 8));
    }
    return func_bytes(ctx, buf_slice(&text), out);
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

/* ---- bytes ---- */

FUNC(fn_reverse_bytes)
{
    uint8_t *bytes = NULL;
    struct pace pace = {0};
    TRY(func_alloc(ctx, args[0].len, &bytes));
    for (size_t at = 0; at < args[0].len; at++) {
        bytes[at] = args[0].p[args[0].len - 1 - at];
        TRY(pace_add(&pace, 1));
    }
    *out = datum_bytes(slice_make(bytes, args[0].len));
    return NULL;
}

/* Four bits at a time, so that the table is small enough to be made for each call. */
static struct status *checksum(uint32_t polynomial, struct slice bytes, struct datum *out)
{
    uint32_t table[16];
    for (uint32_t i = 0; i < 16; i++) {
        table[i] = i;
        for (int bit = 0; bit < 4; bit++) {
            table[i] = table[i] >> 1 ^ ((table[i] & 1) != 0 ? polynomial : 0);
        }
    }
    struct pace pace = {0};
    uint32_t crc = UINT32_MAX;
    for (size_t at = 0; at < bytes.len; at++) {
        crc ^= bytes.data[at];
        crc = crc >> 4 ^ table[crc & 15];
        crc = crc >> 4 ^ table[crc & 15];
        TRY(pace_add(&pace, 2));
    }
    *out = datum_int(crc ^ UINT32_MAX);
    return NULL;
}

FUNC(fn_crc32)
{
    return checksum(0xedb88320, datum_slice(&args[0]), out);
}

FUNC(fn_crc32c)
{
    return checksum(0x82f63b78, datum_slice(&args[0]), out);
}
