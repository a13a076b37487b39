/*
 * Text functions, counted in characters of UTF-8; LIKE; casts between string types.
 *
 * Damaged UTF-8 (bytes that a client sent as bytea and cast) is never out of bounds: a byte that
 * starts no character counts as one. Case conversion is in text/case.c.
 */
#include "functions/funcs.h"
#include "types/value.h"

#include "base/check.h"
#include "base/scoped.h"
#include "case.h"
#include "pace.h"
#include "unicode.h"

#include <inttypes.h>
#include <unicode/uchar.h>

enum { PIECE = 1 << 20 }; /* bytes that a fast loop takes between two offers to yield */

/* ---- results ---- */

struct status *func_alloc(struct eval_ctx *ctx, size_t size, uint8_t **out)
{
    if (size > TEXT_SIZE_MAX) {
        return status_sql(LIMIT, "54000", "requested length too large");
    }
    TRY(arena_reserve(ctx->arena, size));
    *out = arena_alloc(ctx->arena, size > 0 ? size : 1);
    return NULL;
}

struct status *func_bytes(struct eval_ctx *ctx, struct slice s, struct datum *out)
{
    uint8_t *p = NULL;
    TRY(func_alloc(ctx, s.len, &p));
    TRY(turn_copy(p, s.data, s.len));
    *out = datum_bytes(slice_make(p, s.len));
    return NULL;
}

struct status *func_buf(struct eval_ctx *ctx, struct buf *b, struct datum *out)
{
    struct status *st = func_bytes(ctx, buf_slice(b), out);
    buf_deinit(b);
    return st;
}

/* ---- UTF-8 ---- */

size_t utf8_char_len(const uint8_t *s, size_t n)
{
    size_t want = s[0] < 0x80   ? 1
                  : s[0] < 0xc2 ? 1
                  : s[0] < 0xe0 ? 2
                  : s[0] < 0xf0 ? 3
                  : s[0] < 0xf5 ? 4
                                : 1;
    if (want > n) {
        return 1;
    }
    for (size_t i = 1; i < want; i++) {
        if ((s[i] & 0xc0) != 0x80) {
            return 1;
        }
    }
    return want;
}

uint32_t utf8_decode(const uint8_t *s, size_t n, size_t *out_len)
{
    size_t len = utf8_char_len(s, n);
    *out_len = len;
    switch (len) {
    case 2:
        return ((uint32_t)(s[0] & 0x1f) << 6) | (s[1] & 0x3f);
    case 3:
        return ((uint32_t)(s[0] & 0x0f) << 12) | ((uint32_t)(s[1] & 0x3f) << 6) | (s[2] & 0x3f);
    case 4:
        return ((uint32_t)(s[0] & 0x07) << 18) | ((uint32_t)(s[1] & 0x3f) << 12) |
               ((uint32_t)(s[2] & 0x3f) << 6) | (s[3] & 0x3f);
    default:
        return s[0];
    }
}

void utf8_encode(struct buf *b, uint32_t c)
{
    if (c < 0x80) {
        buf_put_u8(b, (uint8_t)c);
    } else if (c < 0x800) {
        buf_put_u8(b, (uint8_t)(0xc0 | (c >> 6)));
        buf_put_u8(b, (uint8_t)(0x80 | (c & 0x3f)));
    } else if (c < 0x10000) {
        buf_put_u8(b, (uint8_t)(0xe0 | (c >> 12)));
        buf_put_u8(b, (uint8_t)(0x80 | ((c >> 6) & 0x3f)));
        buf_put_u8(b, (uint8_t)(0x80 | (c & 0x3f)));
    } else {
        buf_put_u8(b, (uint8_t)(0xf0 | (c >> 18)));
        buf_put_u8(b, (uint8_t)(0x80 | ((c >> 12) & 0x3f)));
        buf_put_u8(b, (uint8_t)(0x80 | ((c >> 6) & 0x3f)));
        buf_put_u8(b, (uint8_t)(0x80 | (c & 0x3f)));
    }
}

size_t text_char_count(struct slice s)
{
    const size_t piece = (size_t)1 << 20;
    size_t count = 0;
    for (size_t i = 0; i < s.len;) {
        size_t end = s.len - i > piece ? i + piece : s.len;
        while (i < end) {
            bool is_ascii = end - i >= 8 && (get_u64(s.data + i) & 0x8080808080808080u) == 0;
            i += is_ascii ? 8 : utf8_char_len(s.data + i, s.len - i);
            count += is_ascii ? 8 : 1;
        }
        if (i < s.len) {
            (void)status_consume(turn_share_here()); /* a cancel is seen by the next look */
        }
    }
    return count;
}

size_t utf8_char_before(struct slice s, size_t at)
{
    size_t n = 1;
    while (n < 4 && n < at && (s.data[at - n] & 0xc0) == 0x80) {
        n++;
    }
    return utf8_char_len(s.data + at - n, n) == n ? at - n : at - 1;
}

size_t utf8_offset(struct slice s, size_t n)
{
    size_t i = 0;
    for (; n > 0 && i < s.len; n--) {
        i += utf8_char_len(s.data + i, s.len - i);
        if (n % PIECE == 0) {
            (void)status_consume(turn_share_here()); /* a cancel is seen by the next look */
        }
    }
    return i;
}

bool text_is_utf8(struct slice s, size_t *out_bad)
{
    for (size_t i = 0, count = 1; i < s.len; count++) {
        if (count % PIECE == 0) {
            (void)status_consume(turn_share_here()); /* a cancel is seen by the next look */
        }
        *out_bad = i;
        size_t len;
        uint32_t c = utf8_decode(s.data + i, s.len - i, &len);
        if (c == 0 || (len == 1 && c >= 0x80) || (len == 3 && c < 0x800) ||
            (len == 4 && (c < 0x10000 || c > 0x10ffff)) || (c >= 0xd800 && c <= 0xdfff)) {
            return false;
        }
        i += len;
    }
    return true;
}

/* ---- lengths and parts ---- */

FUNC(fn_length)
{
    *out = datum_int((int64_t)text_char_count(datum_slice(&args[0])));
    return NULL;
}

static struct slice without_blanks(struct slice s)
{
    while (s.len > 0 && s.data[s.len - 1] == ' ') {
        if (s.len-- % PIECE == 0) {
            (void)status_consume(turn_share_here()); /* a cancel is seen by the next look */
        }
    }
    return s;
}

FUNC(fn_bplength)
{
    *out = datum_int((int64_t)text_char_count(without_blanks(datum_slice(&args[0]))));
    return NULL;
}

FUNC(fn_octet_length)
{
    *out = datum_int(args[0].len);
    return NULL;
}

FUNC(fn_bit_length)
{
    *out = datum_int((int64_t)args[0].len * 8);
    return NULL;
}

/* [start, start + length) cut to what exists, 1-based; false: negative length. */
static bool clip(int64_t start, int64_t length, bool has_length, int64_t *out_from,
                 int64_t *out_count)
{
    int64_t end = INT64_MAX;
    if (has_length) {
        if (length < 0) {
            return false;
        }
        end = start + length;
    }
    int64_t from = start < 1 ? 1 : start;
    *out_from = from - 1;
    *out_count = end <= from ? 0 : end == INT64_MAX ? INT64_MAX : end - from;
    return true;
}

FUNC(fn_substr)
{
    struct slice s = datum_slice(&args[0]);
    int64_t from, count;
    if (!clip(args[1].i, nargs > 2 ? args[2].i : 0, nargs > 2, &from, &count)) {
        return negative_length();
    }
    size_t start = utf8_offset(s, (size_t)from);
    struct slice rest = slice_make(s.data + start, s.len - start);
    size_t len = count == INT64_MAX ? rest.len : utf8_offset(rest, (size_t)count);
    *out = datum_bytes(slice_make(rest.data, len));
    return NULL;
}

FUNC(fn_bsubstr)
{
    struct slice s = datum_slice(&args[0]);
    int64_t from, count;
    if (!clip(args[1].i, nargs > 2 ? args[2].i : 0, nargs > 2, &from, &count)) {
        return negative_length();
    }
    size_t start = (uint64_t)from > s.len ? s.len : (size_t)from;
    size_t len = (uint64_t)count > s.len - start ? s.len - start : (size_t)count;
    *out = datum_bytes(slice_make(s.data + start, len));
    return NULL;
}

FUNC(fn_left)
{
    struct slice s = datum_slice(&args[0]);
    int64_t n = args[1].i;
    if (n < 0) {
        int64_t all = (int64_t)text_char_count(s);
        n = all + n < 0 ? 0 : all + n;
    }
    *out = datum_bytes(slice_make(s.data, utf8_offset(s, (size_t)n)));
    return NULL;
}

FUNC(fn_right)
{
    struct slice s = datum_slice(&args[0]);
    int64_t n = args[1].i, all = (int64_t)text_char_count(s);
    int64_t skip = n == INT32_MIN ? 0 : n < 0 ? -n : n > all ? 0 : all - n; /* -n is no int there */
    size_t from = utf8_offset(s, (size_t)skip);
    *out = datum_bytes(slice_make(s.data + from, s.len - from));
    return NULL;
}

/* *out is the byte offset of needle at or after from; SIZE_MAX: none. */
static struct status *find(struct slice hay, struct slice needle, size_t from, struct pace *pace,
                           size_t *out)
{
    size_t step = needle.len > PACE_WORK ? needle.len : PACE_WORK;
    *out = needle.len == 0 && from <= hay.len ? from : SIZE_MAX;
    for (; *out == SIZE_MAX && from <= hay.len && needle.len <= hay.len - from; from += step) {
        size_t n = hay.len - from < step + needle.len ? hay.len - from : step + needle.len;
        const uint8_t *hit = memmem(hay.data + from, n, needle.data, needle.len);
        *out = hit != NULL ? (size_t)(hit - hay.data) : SIZE_MAX;
        TRY(pace_add(pace, 32 + needle.len + (hit != NULL ? *out - from : n)));
    }
    return NULL;
}

/* The occurrences that do not overlap. The needle is not empty. */
static struct status *count_hits(struct slice hay, struct slice needle, size_t *out)
{
    struct pace pace = {0};
    *out = 0;
    for (size_t at = 0;; at += needle.len, ++*out) {
        TRY(find(hay, needle, at, &pace, &at));
        if (at == SIZE_MAX) {
            return NULL;
        }
    }
}

FUNC(fn_strpos)
{
    struct slice s = datum_slice(&args[0]);
    size_t at;
    TRY(find(s, datum_slice(&args[1]), 0, &(struct pace){0}, &at));
    *out = datum_int(at == SIZE_MAX ? 0 : (int64_t)text_char_count(slice_make(s.data, at)) + 1);
    return NULL;
}

FUNC(fn_bposition)
{
    size_t at;
    TRY(find(datum_slice(&args[0]), datum_slice(&args[1]), 0, &(struct pace){0}, &at));
    *out = datum_int(at == SIZE_MAX ? 0 : (int64_t)at + 1);
    return NULL;
}

FUNC(fn_starts_with)
{
    *out = datum_bool(slice_has_prefix(datum_slice(&args[0]), datum_slice(&args[1])));
    return NULL;
}

FUNC(fn_split_part)
{
    struct slice s = datum_slice(&args[0]), sep = datum_slice(&args[1]);
    int64_t n = args[2].i;
    if (n == 0) {
        return status_sql(INVALID, "22023", "field position must not be zero");
    }
    if (s.len == 0 || sep.len == 0) {
        *out = n == 1 || n == -1 ? args[0] : datum_bytes(slice_make(s.data, 0));
        return NULL;
    }
    if (n < 0) { /* from the end: count the fields first */
        size_t separators;
        TRY(count_hits(s, sep, &separators));
        n += (int64_t)separators + 2;
        if (n < 1) {
            *out = datum_bytes(slice_make(s.data, 0));
            return NULL;
        }
    }
    size_t from = 0;
    struct pace pace = {0};
    for (int64_t field = 1;; field++) {
        size_t at;
        TRY(find(s, sep, from, &pace, &at));
        if (field == n) {
            size_t end = at == SIZE_MAX ? s.len : at;
            *out = datum_bytes(slice_make(s.data + from, end - from));
            return NULL;
        }
        if (at == SIZE_MAX) {
            *out = datum_bytes(slice_make(s.data, 0));
            return NULL;
        }
        from = at + sep.len;
    }
}

/* ---- trimming and padding ---- */

/* Whether the character, or with in_bytes the byte, is in the set. */
static struct status *set_has(struct slice set, struct slice c, bool in_bytes, struct pace *pace,
                              bool *out)
{
    *out = false;
    for (size_t i = 0, n; i < set.len && !*out; i += n) {
        n = in_bytes ? 1 : utf8_char_len(set.data + i, set.len - i);
        *out = set.data[i] == c.data[0] && slice_eq(slice_make(set.data + i, n), c);
        TRY(pace_add(pace, 4));
    }
    return NULL;
}

enum { TRIM_LEFT = 1, TRIM_RIGHT = 2, TRIM_BYTES = 4 };

static struct status *trim(const struct datum *args, int nargs, int how, struct datum *out)
{
    struct slice s = datum_slice(&args[0]);
    struct slice set = nargs > 1 ? datum_slice(&args[1]) : slice_str(" ");
    struct pace pace = {0};
    bool in_bytes = (how & TRIM_BYTES) != 0;
    for (bool goes = (how & TRIM_LEFT) != 0; goes && s.len > 0;) {
        size_t n = in_bytes ? 1 : utf8_char_len(s.data, s.len);
        TRY(set_has(set, slice_make(s.data, n), in_bytes, &pace, &goes));
        s = goes ? slice_make(s.data + n, s.len - n) : s;
    }
    for (bool goes = (how & TRIM_RIGHT) != 0; goes && s.len > 0;) {
        size_t last = in_bytes ? s.len - 1 : utf8_char_before(s, s.len);
        TRY(set_has(set, slice_make(s.data + last, s.len - last), in_bytes, &pace, &goes));
        s.len = goes ? last : s.len;
    }
    *out = datum_bytes(s);
    return NULL;
}

FUNC(fn_btrim)
{
    return trim(args, nargs, TRIM_LEFT | TRIM_RIGHT, out);
}

FUNC(fn_ltrim)
{
    return trim(args, nargs, TRIM_LEFT, out);
}

FUNC(fn_rtrim)
{
    return trim(args, nargs, TRIM_RIGHT, out);
}

FUNC(fn_bbtrim)
{
    return trim(args, nargs, TRIM_BYTES | TRIM_LEFT | TRIM_RIGHT, out);
}

FUNC(fn_bltrim)
{
    return trim(args, nargs, TRIM_BYTES | TRIM_LEFT, out);
}

FUNC(fn_brtrim)
{
    return trim(args, nargs, TRIM_BYTES | TRIM_RIGHT, out);
}

/* Writes `size` bytes: the unit again and again, the last time perhaps a part of it. */
static struct status *put_repeated(uint8_t *to, struct slice unit, size_t size)
{
    size_t done = unit.len < size ? unit.len : size;
    TRY(turn_copy(to, unit.data, done));
    while (done < size) {
        size_t more = size - done < done ? size - done : done;
        TRY(turn_copy(to + done, to, more));
        done += more;
    }
    return NULL;
}

static struct status *pad(struct eval_ctx *ctx, const struct datum *args, int nargs, bool left,
                          struct datum *out)
{
    struct slice s = datum_slice(&args[0]);
    struct slice fill = nargs > 2 ? datum_slice(&args[2]) : slice_str(" ");
    int64_t want = args[1].i < 0 ? 0 : args[1].i;
    int64_t have = (int64_t)text_char_count(s);
    if (have >= want || fill.len == 0) {
        *out = datum_bytes(slice_make(s.data, utf8_offset(s, (size_t)want)));
        return NULL;
    }
    size_t missing = (size_t)(want - have), fill_chars = text_char_count(fill);
    size_t whole = missing / fill_chars, rest = utf8_offset(fill, missing % fill_chars);
    if (whole > TEXT_SIZE_MAX / fill.len) {
        return status_sql(LIMIT, "54000", "requested length too large");
    }
    size_t pad_size = whole * fill.len + rest;
    uint8_t *p = NULL;
    TRY(func_alloc(ctx, pad_size + s.len, &p));
    *out = datum_bytes(slice_make(p, pad_size + s.len));
    TRY(turn_copy(left ? p + pad_size : p, s.data, s.len));
    return put_repeated(left ? p : p + s.len, fill, pad_size);
}

FUNC(fn_lpad)
{
    return pad(ctx, args, nargs, true, out);
}

FUNC(fn_rpad)
{
    return pad(ctx, args, nargs, false, out);
}

FUNC(fn_repeat)
{
    struct slice s = datum_slice(&args[0]);
    size_t n = args[1].i < 0 ? 0 : (size_t)args[1].i;
    if (s.len > 0 && n > TEXT_SIZE_MAX / s.len) {
        return status_sql(LIMIT, "54000", "requested length too large");
    }
    uint8_t *p = NULL;
    size_t size = s.len * n;
    TRY(func_alloc(ctx, size, &p));
    TRY(put_repeated(p, s, size));
    *out = datum_bytes(slice_make(p, size));
    return NULL;
}

/* ---- changing ---- */

FUNC(fn_replace)
{
    struct slice s = datum_slice(&args[0]), from = datum_slice(&args[1]),
                 to = datum_slice(&args[2]);
    size_t hits = 0;
    struct pace pace = {0};
    if (from.len > 0) {
        TRY(count_hits(s, from, &hits));
    }
    if (hits == 0) {
        *out = args[0];
        return NULL;
    }
    if (to.len > 0 && hits > TEXT_SIZE_MAX / to.len) {
        return status_sql(LIMIT, "54000", "requested length too large");
    }
    size_t size = s.len - hits * from.len + hits * to.len;
    uint8_t *start = NULL, *p;
    TRY(func_alloc(ctx, size, &start));
    p = start;
    for (size_t i = 0; i < s.len;) {
        size_t at;
        TRY(find(s, from, i, &pace, &at));
        size_t end = at == SIZE_MAX ? s.len : at;
        TRY(turn_copy(p, s.data + i, end - i));
        p += end - i;
        i = end;
        if (at != SIZE_MAX) {
            TRY(turn_copy(p, to.data, to.len));
            TRY(pace_add(&pace, to.len));
            p += to.len;
            i += from.len;
        }
    }
    *out = datum_bytes(slice_make(start, size));
    return NULL;
}

FUNC(fn_reverse)
{
    struct slice s = datum_slice(&args[0]);
    uint8_t *p = NULL;
    struct pace pace = {0};
    TRY(func_alloc(ctx, s.len, &p));
    for (size_t i = 0; i < s.len;) {
        TRY(pace_add(&pace, 4));
        size_t n = utf8_char_len(s.data + i, s.len - i);
        memcpy(p + s.len - i - n, s.data + i, n);
        i += n;
    }
    *out = datum_bytes(slice_make(p, s.len));
    return NULL;
}

FUNC(fn_translate)
{
    struct slice s = datum_slice(&args[0]), from = datum_slice(&args[1]),
                 to = datum_slice(&args[2]);
    SCOPED_BUF(b);
    struct pace pace = {0};
    for (size_t i = 0; i < s.len;) {
        size_t n = utf8_char_len(s.data + i, s.len - i), t = 0;
        bool found = false;
        TRY(pace_add(&pace, 4));
        for (size_t f = 0; f < from.len && !found;) {
            TRY(pace_add(&pace, 4));
            size_t fn = utf8_char_len(from.data + f, from.len - f);
            size_t tn = t < to.len ? utf8_char_len(to.data + t, to.len - t) : 0;
            if (fn == n && memcmp(from.data + f, s.data + i, n) == 0) {
                buf_put(&b, to.data + t, tn);
                found = true;
            }
            f += fn;
            t += tn;
        }
        if (!found) {
            buf_put(&b, s.data + i, n);
        }
        i += n;
    }
    return func_buf(ctx, &b, out);
}

/* The texts one after the other. */
static struct status *joined(struct eval_ctx *ctx, const struct slice *parts, size_t n,
                             struct datum *out)
{
    size_t size = 0;
    uint8_t *p = NULL;
    for (size_t i = 0; i < n; i++) {
        size += parts[i].len;
    }
    TRY(func_alloc(ctx, size, &p));
    *out = datum_bytes(slice_make(p, size));
    for (size_t i = 0; i < n; p += parts[i++].len) {
        TRY(turn_copy(p, parts[i].data, parts[i].len));
    }
    return NULL;
}

/* Left part, replacement, right part: the right part may start before the left one ends. */
static struct status *overlay_parts(struct eval_ctx *ctx, const struct datum *args, int nargs,
                                    bool is_text, struct datum *out)
{
    struct slice s = datum_slice(&args[0]), with = datum_slice(&args[1]);
    int64_t start = args[2].i;
    int64_t count = nargs > 3 ? args[3].i : (int64_t)(is_text ? text_char_count(with) : with.len);
    if (start <= 0) {
        return negative_length();
    }
    int64_t resume = start - 1 + count;
    if (resume >= INT32_MAX) {
        return status_sql(INVALID, "22003", "integer out of range");
    }
    size_t left = is_text ? utf8_offset(s, (size_t)start - 1)
                          : ((size_t)start - 1 > s.len ? s.len : (size_t)start - 1);
    size_t from = resume <= 0 ? 0 : (size_t)resume;
    size_t right = is_text ? utf8_offset(s, from) : (from > s.len ? s.len : from);
    const struct slice parts[] = {slice_make(s.data, left), with,
                                  slice_make(s.data + right, s.len - right)};
    return joined(ctx, parts, 3, out);
}

FUNC(fn_overlay)
{
    return overlay_parts(ctx, args, nargs, true, out);
}

FUNC(fn_boverlay)
{
    return overlay_parts(ctx, args, nargs, false, out);
}

FUNC(fn_cat)
{
    const struct slice parts[] = {datum_slice(&args[0]), datum_slice(&args[1])};
    return joined(ctx, parts, 2, out);
}

/* As a cast to text shows it: bool as true/false, inet always with its mask. */
void func_put_text(const struct eval_ctx *ctx, struct buf *b, type_oid type, const struct datum *d)
{
    if (type == TYPE_BOOL) {
        buf_put_slice(b, slice_str(d->i ? "true" : "false"));
    } else if (type == TYPE_BPCHAR) {
        buf_put_slice(b, without_blanks(datum_slice(d)));
    } else {
        size_t from = b->len;
        type_output(ctx->io, type, d, b);
        if (type == TYPE_INET && memchr(b->data + from, '/', b->len - from) == NULL) {
            buf_printf(b, "/%d", memchr(b->data + from, ':', b->len - from) != NULL ? 128 : 32);
        }
    }
}

FUNC(fn_textanycat)
{
    struct buf b = {0};
    buf_put_slice(&b, datum_slice(&args[0]));
    func_put_text(ctx, &b, func_call_arg_type(ctx, 1), &args[1]);
    return func_buf(ctx, &b, out);
}

FUNC(fn_anytextcat)
{
    struct buf b = {0};
    func_put_text(ctx, &b, func_call_arg_type(ctx, 0), &args[0]);
    buf_put_slice(&b, datum_slice(&args[1]));
    return func_buf(ctx, &b, out);
}

FUNC(fn_concat)
{
    SCOPED_BUF(b);
    struct pace pace = {0};
    for (int i = 0; i < nargs; i++) {
        if (!args[i].is_null) {
            TRY(pace_add(&pace, 64 + (size_t)args[i].len));
            type_output(ctx->io, func_call_arg_type(ctx, i), &args[i], &b);
        }
    }
    return func_buf(ctx, &b, out);
}

FUNC(fn_concat_ws)
{
    if (args[0].is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    SCOPED_BUF(b);
    struct pace pace = {0};
    bool first = true;
    for (int i = 1; i < nargs; i++) {
        if (args[i].is_null) {
            continue;
        }
        TRY(pace_add(&pace, 64 + (size_t)args[0].len + args[i].len));
        if (!first) {
            buf_put_slice(&b, datum_slice(&args[0]));
        }
        type_output(ctx->io, func_call_arg_type(ctx, i), &args[i], &b);
        first = false;
    }
    return func_buf(ctx, &b, out);
}

FUNC(fn_chr)
{
    int64_t c = args[0].i;
    if (c < 0) {
        return status_sql(INVALID, "22023", "character number must be positive");
    }
    if (c == 0) {
        return status_sql(LIMIT, "54000", "null character not permitted");
    }
    if (c > 0x10ffff) {
        return status_sql(LIMIT, "54000", "requested character too large for encoding: %" PRId64,
                          c);
    }
    if (c >= 0xd800 && c <= 0xdfff) {
        return status_sql(LIMIT, "54000", "requested character not valid for encoding: %" PRId64,
                          c);
    }
    struct buf b = {0};
    utf8_encode(&b, (uint32_t)c);
    return func_buf(ctx, &b, out);
}

FUNC(fn_ascii)
{
    size_t len;
    *out = datum_int(args[0].len == 0 ? 0 : utf8_decode(args[0].p, args[0].len, &len));
    return NULL;
}

FUNC(fn_to_hex)
{
    struct buf b = {0};
    if (func_call_arg_type(ctx, 0) == TYPE_INT4) {
        buf_printf(&b, "%" PRIx32, (uint32_t)args[0].i);
    } else {
        buf_printf(&b, "%" PRIx64, (uint64_t)args[0].i);
    }
    return func_buf(ctx, &b, out);
}

/* ---- LIKE ---- */

/* Position of the last % and what it had eaten: on a mismatch it eats one character more. */
static struct status *like_bytes(struct slice t, struct slice p, bool in_bytes, bool *out)
{
    size_t ti = 0, pi = 0, star_p = SIZE_MAX, star_t = 0;
    struct pace pace = {0};
    *out = false;
    while (ti < t.len || pi < p.len) {
        TRY(pace_add(&pace, 2));
        if (pi < p.len && p.data[pi] == '%') {
            star_p = ++pi;
            star_t = ti;
            continue;
        }
        bool matched = false;
        if (pi < p.len && p.data[pi] == '\\') {
            if (pi + 1 >= p.len && ti < t.len) {
                return status_sql(INVALID, "22025",
                                  "LIKE pattern must not end with escape character");
            }
            if (ti < t.len && pi + 1 < p.len && t.data[ti] == p.data[pi + 1]) {
                ti++;
                pi += 2;
                matched = true;
            }
        } else if (pi < p.len && ti < t.len) {
            if (p.data[pi] == '_') {
                ti += in_bytes ? 1 : utf8_char_len(t.data + ti, t.len - ti);
                pi++;
                matched = true;
            } else if (p.data[pi] == t.data[ti]) {
                ti++;
                pi++;
                matched = true;
            }
        }
        if (matched) {
            continue;
        }
        if (star_p == SIZE_MAX || star_t >= t.len) {
            return NULL;
        }
        star_t += in_bytes ? 1 : utf8_char_len(t.data + star_t, t.len - star_t);
        if (star_p == p.len) {
            break;
        }
        uint8_t next = p.data[star_p];
        if (next != '_' && next != '\\') { /* nothing matches before that byte comes */
            const uint8_t *at = memchr(t.data + star_t, next, t.len - star_t);
            star_t = at != NULL ? (size_t)(at - t.data) : t.len;
        }
        ti = star_t;
        pi = star_p;
    }
    *out = true;
    return NULL;
}

static struct status *like(struct eval_ctx *ctx, const struct datum *args, bool fold, bool negate,
                           struct datum *out)
{
    struct slice text = datum_slice(&args[0]), pattern = datum_slice(&args[1]);
    bool hit;
    if (fold) {
        SCOPED_BUF(both);
        TRY(arena_reserve(ctx->arena, text.len + pattern.len));
        buf_reserve(&both, text.len + pattern.len + 1);
        TRY(case_convert(&both, text, CASE_LOWER));
        size_t n = both.len;
        TRY(case_convert(&both, pattern, CASE_LOWER));
        TRY(like_bytes(slice_make(both.data, n), slice_make(both.data + n, both.len - n), false,
                       &hit));
    } else {
        TRY(like_bytes(text, pattern, func_call_arg_type(ctx, 0) == TYPE_BYTEA, &hit));
    }
    *out = datum_bool(hit != negate);
    return NULL;
}

FUNC(fn_like)
{
    return like(ctx, args, false, false, out);
}

FUNC(fn_notlike)
{
    return like(ctx, args, false, true, out);
}

FUNC(fn_ilike)
{
    return like(ctx, args, true, false, out);
}

FUNC(fn_notilike)
{
    return like(ctx, args, true, true, out);
}

/* A pattern with another escape character as one with '\\'. */
FUNC(fn_like_escape)
{
    struct slice p = datum_slice(&args[0]), esc = datum_slice(&args[1]);
    bool in_bytes = func_call_arg_type(ctx, 0) == TYPE_BYTEA;
    if (esc.len > 1 && (in_bytes || utf8_char_len(esc.data, esc.len) != esc.len)) {
        return status_hint(status_sql(INVALID, "22025", "invalid escape string"),
                           "Escape string must be empty or one character.");
    }
    if (slice_eq(esc, slice_str("\\"))) {
        *out = args[0];
        return NULL;
    }
    SCOPED_BUF(b);
    struct pace pace = {0};
    bool after_escape = false;
    for (size_t i = 0; i < p.len;) {
        TRY(pace_add(&pace, 8));
        size_t n = in_bytes ? 1 : utf8_char_len(p.data + i, p.len - i);
        struct slice c = slice_make(p.data + i, n);
        if (esc.len > 0 && slice_eq(c, esc) && !after_escape) {
            buf_put_u8(&b, '\\');
            after_escape = true;
        } else if (slice_eq(c, slice_str("\\"))) {
            buf_put(&b, "\\\\", after_escape ? 1 : 2);
            after_escape = false;
        } else {
            buf_put_slice(&b, c);
            after_escape = false;
        }
        i += n;
    }
    return func_buf(ctx, &b, out);
}

/* ---- casts between string types ---- */

FUNC(fn_cast_bp_s)
{
    *out = datum_bytes(without_blanks(datum_slice(&args[0])));
    return NULL;
}

/* At most 63 bytes, whole characters. */
static struct slice name_part(struct slice s)
{
    size_t len = 0;
    while (len < s.len) {
        size_t n = utf8_char_len(s.data + len, s.len - len);
        if (len + n > 63) {
            break;
        }
        len += n;
    }
    return slice_make(s.data, len);
}

FUNC(fn_cast_s_name)
{
    *out = datum_bytes(name_part(datum_slice(&args[0])));
    return NULL;
}

FUNC(fn_cast_bp_name)
{
    *out = datum_bytes(without_blanks(name_part(datum_slice(&args[0]))));
    return NULL;
}

FUNC(fn_cast_s_c)
{
    return char_input(datum_slice(&args[0]), &out->i);
}

FUNC(fn_cast_c_s)
{
    struct buf b = {0};
    type_output(ctx->io, TYPE_CHAR, &args[0], &b);
    return func_buf(ctx, &b, out);
}

FUNC(fn_cast_bool_s)
{
    return func_bytes(ctx, slice_str(args[0].i ? "true" : "false"), out);
}

/* Bytes of s that fit max characters: all the rest must be blanks, unless cut is allowed. */
static struct status *fit(struct slice s, int64_t max, bool may_cut, const char *type,
                          size_t *out_len)
{
    size_t len = utf8_offset(s, (size_t)max);
    struct pace pace = {0};
    for (size_t i = len; i < s.len && !may_cut; i++) {
        TRY(pace_add(&pace, 1));
        if (s.data[i] != ' ') {
            return status_sql(INVALID, "22001", "value too long for type %s(%" PRId64 ")", type,
                              max);
        }
    }
    *out_len = len;
    return NULL;
}

FUNC(fn_cast_varchar)
{
    struct slice s = datum_slice(&args[0]);
    int64_t max = args[1].i - 4;
    if (max < 0) {
        *out = args[0];
        return NULL;
    }
    size_t len = 0;
    TRY(fit(s, max, args[2].i != 0, "character varying", &len));
    *out = datum_bytes(slice_make(s.data, len));
    return NULL;
}

FUNC(fn_cast_bpchar)
{
    struct slice s = datum_slice(&args[0]);
    int64_t max = args[1].i - 4;
    if (max < 0) {
        *out = args[0];
        return NULL;
    }
    size_t len = 0;
    TRY(fit(s, max, args[2].i != 0, "character", &len));
    size_t blanks = (size_t)max - text_char_count(slice_make(s.data, len));
    uint8_t *p = NULL;
    TRY(func_alloc(ctx, len + blanks, &p));
    if (len > 0) {
        memcpy(p, s.data, len);
    }
    memset(p + len, ' ', blanks);
    *out = datum_bytes(slice_make(p, len + blanks));
    return NULL;
}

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
