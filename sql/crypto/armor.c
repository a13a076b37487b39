/* pgcrypto: OpenPGP's ASCII armor (RFC 4880, section 6). */
#include "types/datums.h"
#include "functions/funcs.h"
#include "types/value.h"
#include "base/turn.h"
#include "crypto.h"

enum { LINE_BYTES = 57 };

static void put_base64(struct buf *out, const uint8_t *p, size_t n)
{
    buf_reserve(out, n * 2 + 8);
    out->len += (size_t)EVP_EncodeBlock(out->data + out->len, p, (int)n);
}

/* The line with the CRC-24. */
static struct status *put_checksum(struct buf *out, struct slice data)
{
    uint32_t sum = 0xb704ce;
    for (size_t i = 0; i < data.len; i++) {
        sum ^= (uint32_t)data.data[i] << 16;
        for (int bit = 0; bit < 8; bit++) {
            sum = sum << 1 ^ (sum >> 23) * 0x1864cfb;
        }
        if ((i + 1) % CRYPTO_PIECE == 0) {
            TRY(turn_share_here());
        }
    }
    uint8_t bytes[4];
    set_u32(bytes, sum);
    buf_put_u8(out, '=');
    put_base64(out, bytes + 1, 3);
    return NULL;
}

static const uint8_t *separator(struct slice line)
{
    return line.len > 0 ? memmem(line.data, line.len, ": ", 2) : NULL;
}

static struct status *check_header(const struct datum *d, const char *what)
{
    if (d->is_null) {
        return status_sql(INVALID, "22004", "null value not allowed for header %s", what);
    }
    for (uint32_t i = 0; i < d->len; i++) {
        if (d->p[i] >= 0x80 || d->p[i] == '\n') {
            return status_new(INVALID, "header %s must not contain %s", what,
                              d->p[i] == '\n' ? "newlines" : "non-ASCII characters");
        }
    }
    return NULL;
}

static struct status *put_headers(struct buf *out, const struct datum arrays[2])
{
    struct array_shape shapes[2];
    struct array_iter keys, values;
    struct datum key, value;
    array_shape(&arrays[0], &shapes[0]);
    array_shape(&arrays[1], &shapes[1]);
    if (shapes[0].ndim > 1 || shapes[0].ndim != shapes[1].ndim) {
        return status_sql(INVALID, "2202E", "wrong number of array subscripts");
    }
    array_iter_init(&keys, &arrays[0]);
    array_iter_init(&values, &arrays[1]);
    if (keys.count != values.count) {
        return status_sql(INVALID, "2202E", "mismatched array dimensions");
    }
    while (array_next(&keys, &key) && array_next(&values, &value)) {
        TRY(check_header(&key, "key"));
        if (separator(datum_slice(&key)) != NULL) {
            return status_new(INVALID, "header key must not contain \": \"");
        }
        TRY(check_header(&value, "value"));
        buf_printf(out, "%.*s: %.*s\n", (int)key.len, (const char *)key.p, (int)value.len,
                   (const char *)value.p);
    }
    return NULL;
}

FUNC(fn_armor)
{
    SCOPED_BUF(text);
    struct slice data = datum_slice(&args[0]);
    TRY(arena_reserve(ctx->arena, data.len * 3));
    buf_printf(&text, "-----BEGIN PGP MESSAGE-----\n");
    if (nargs == 3) {
        TRY(put_headers(&text, &args[1]));
    }
    buf_put_u8(&text, '\n');
    for (size_t at = 0; at < data.len; at += LINE_BYTES) {
        put_base64(&text, data.data + at, data.len - at < LINE_BYTES ? data.len - at : LINE_BYTES);
        buf_put_u8(&text, '\n');
    }
    TRY(put_checksum(&text, data));
    buf_printf(&text, "\n-----END PGP MESSAGE-----\n");
    return func_bytes(ctx, buf_slice(&text), out);
}

/* ---- reading ---- */

static struct status *corrupt(void)
{
    return crypto_error("Corrupt ascii-armor");
}

static struct slice take_line(struct slice *text)
{
    const uint8_t *end = memchr(text->data, '\n', text->len);
    struct slice line =
        slice_make(text->data, end != NULL ? (size_t)(end - text->data) : text->len);
    text->data += line.len + (end != NULL);
    text->len -= line.len + (end != NULL);
    line.len -= line.len > 0 && line.data[line.len - 1] == '\r';
    return line;
}

/* Takes the lines up to the first that begins with `mark`, or is empty when that is. */
static struct status *take_until(struct slice *text, const char *mark, struct slice *out)
{
    *out = *text;
    while (text->len > 0) {
        out->len = (size_t)(text->data - out->data);
        struct slice line = take_line(text);
        if (mark[0] == '\0' ? line.len == 0 : slice_has_prefix(line, slice_str(mark))) {
            return NULL;
        }
    }
    return corrupt();
}

static struct status *split(struct slice text, struct slice *out_headers, struct slice *out_body)
{
    TRY(take_until(&text, "-----BEGIN", out_body));
    TRY(take_until(&text, "-----END", out_body));
    return take_until(out_body, "", out_headers);
}

FUNC(fn_dearmor)
{
    enum { CHECKSUM_LEN = 5 };
    SCOPED_BUF(digits);
    SCOPED_BUF(sum);
    struct slice headers, body;
    uint8_t *bytes;
    TRY(split(datum_slice(&args[0]), &headers, &body));
    TRY(func_alloc(ctx, body.len, &bytes));
    while (body.len > 0) {
        buf_put_slice(&digits, slice_trim(take_line(&body)));
    }
    int end = (int)digits.len - CHECKSUM_LEN,
        n = end > 0 ? EVP_DecodeBlock(bytes, digits.data, end) : end;
    if (n < 0) {
        return corrupt();
    }
    n -= n > 0 ? (digits.data[end - 1] == '=') + (digits.data[end - 2] == '=') : 0;
    *out = datum_bytes(slice_make(bytes, (size_t)n));
    TRY(put_checksum(&sum, datum_slice(out)));
    return slice_eq(buf_slice(&sum), slice_make(digits.data + end, CHECKSUM_LEN)) ? NULL
                                                                                  : corrupt();
}

FUNC(fn_armor_headers)
{
    struct slice headers, body;
    struct datums rows = {0};
    TRY(split(datum_slice(&args[0]), &headers, &body));
    while (headers.len > 0) {
        struct slice line = take_line(&headers);
        const uint8_t *colon = separator(line);
        if (colon == NULL) {
            return corrupt();
        }
        size_t len = (size_t)(colon - line.data);
        TRY(datums_add(ctx->arena, &rows,
                       datum_bytes(args[nargs - 1].i == 0
                                       ? slice_make(line.data, len)
                                       : slice_make(colon + 2, line.len - len - 2))));
    }
    return datums_array(ctx->arena, TYPE_TEXT, &rows, out);
}
