/*
 * to_char(number, picture) and to_number(text, picture).
 *
 * A picture is parsed into items. For to_char the number becomes digits with as many decimals as the
 * picture has places, and a pen goes over the items with them: blanks until the first digit, the sign
 * before it unless S, MI, PL, SG or PR place it. When the digits are used up, so is the text: what the
 * picture has behind them is not written. C locale: D is '.', G is ',', L is blank.
 */
#include "functions/funcs.h"
#include "functions/parsed.h"
#include "text/pace.h"

#include "base/mem.h"
#include "sql/numeric.h"

#include <ctype.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum item_kind {
    ITEM_NINE,
    ITEM_ZERO,
    ITEM_POINT,
    ITEM_COMMA,
    ITEM_GROUP,
    ITEM_SIGN,  /* S */
    ITEM_MINUS, /* MI */
    ITEM_PLUS,  /* PL */
    ITEM_BOTH,  /* SG */
    ITEM_ANGLE, /* PR */
    ITEM_CURRENCY,
    ITEM_ORDINAL,
    ITEM_ROMAN,
    ITEM_SHIFT, /* V */
    ITEM_EXPONENT,
    ITEM_FILL,    /* FM */
    ITEM_BLANK,   /* B */
    ITEM_NOTHING, /* C, SP: known, and without effect */
    ITEM_TEXT,
};

struct item {
    enum item_kind kind;
    bool is_lower;
    struct slice text;
};

enum { DIGITS_MAX = 600 };
enum sign_place { SIGN_FLOATS, SIGN_BEFORE, SIGN_BEHIND };

struct picture {
    struct item *items; /* at most as many as the picture has bytes */
    int n;
    int pre, post, shift; /* places before and after the point, and after V */
    int zero_from;        /* place of the first 0 before the point; -1: none */
    int zero_end;         /* places up to the last 0 */
    enum sign_place sign; /* of S */
    int digits_before_sign;
    bool has_sign, has_minus, has_plus, has_angle, has_point, has_shift, has_exponent, has_roman,
        has_blank;
    bool fill;
};

/* Longest first where one begins with another. All upper or all lower case. */
static const struct {
    char upper[5], lower[5];
    enum item_kind kind;
} words[] = {
    {"EEEE", "eeee", ITEM_EXPONENT}, {"FM", "fm", ITEM_FILL},    {"MI", "mi", ITEM_MINUS},
    {"PL", "pl", ITEM_PLUS},         {"PR", "pr", ITEM_ANGLE},   {"RN", "rn", ITEM_ROMAN},
    {"SG", "sg", ITEM_BOTH},         {"SP", "sp", ITEM_NOTHING}, {"TH", "th", ITEM_ORDINAL},
    {"S", "s", ITEM_SIGN},           {"L", "l", ITEM_CURRENCY},  {"V", "v", ITEM_SHIFT},
    {"B", "b", ITEM_BLANK},          {"C", "c", ITEM_NOTHING},   {"D", "d", ITEM_POINT},
    {"G", "g", ITEM_GROUP},          {"9", "9", ITEM_NINE},      {"0", "0", ITEM_ZERO},
    {".", ".", ITEM_POINT},          {",", ",", ITEM_COMMA},
};

static struct status *bad_picture(const char *what)
{
    return status_sql(INVALID, "42601", "%s", what);
}

static void put_item(struct picture *p, enum item_kind kind, bool is_lower, struct slice text)
{
    p->items[p->n++] = (struct item){kind, is_lower, text};
}

static struct status *count_digit(struct picture *p, enum item_kind kind)
{
    bool is_zero = kind == ITEM_ZERO;
    if (p->has_angle) {
        return bad_picture(is_zero ? "\"0\" must be ahead of \"PR\""
                                   : "\"9\" must be ahead of \"PR\"");
    }
    if (p->has_shift && !is_zero) {
        p->shift++;
    } else if (p->has_point) {
        p->post++;
    } else {
        if (is_zero && p->zero_from < 0) {
            p->zero_from = p->pre;
        }
        p->pre++;
    }
    if (is_zero) {
        p->zero_end = p->pre + p->post;
    }
    return NULL;
}

static struct status *count_item(struct picture *p, enum item_kind kind)
{
    if (p->has_exponent) {
        return bad_picture(kind == ITEM_EXPONENT ? "cannot use \"EEEE\" twice"
                                                 : "\"EEEE\" must be the last pattern used");
    }
    switch (kind) {
    case ITEM_NINE:
    case ITEM_ZERO:
        return count_digit(p, kind);
    case ITEM_POINT:
        if (p->has_point) {
            return bad_picture("multiple decimal points");
        }
        if (p->has_shift) {
            return bad_picture("cannot use \"V\" and decimal point together");
        }
        p->has_point = true;
        break;
    case ITEM_SHIFT:
        if (p->has_point) {
            return bad_picture("cannot use \"V\" and decimal point together");
        }
        p->has_shift = true;
        break;
    case ITEM_SIGN:
        if (p->has_sign) {
            return bad_picture("cannot use \"S\" twice");
        }
        if (p->has_plus || p->has_minus || p->has_angle) {
            return bad_picture("cannot use \"S\" and \"PL\"/\"MI\"/\"SG\"/\"PR\" together");
        }
        p->has_sign = true;
        p->sign = p->has_point ? SIGN_BEHIND : SIGN_BEFORE;
        p->digits_before_sign = p->pre;
        break;
    case ITEM_MINUS:
    case ITEM_PLUS:
    case ITEM_BOTH:
        if (p->has_sign) {
            return bad_picture(kind == ITEM_MINUS  ? "cannot use \"S\" and \"MI\" together"
                               : kind == ITEM_PLUS ? "cannot use \"S\" and \"PL\" together"
                                                   : "cannot use \"S\" and \"SG\" together");
        }
        p->has_minus |= kind != ITEM_PLUS;
        p->has_plus |= kind != ITEM_MINUS;
        break;
    case ITEM_ANGLE:
        if (p->has_sign || p->has_plus || p->has_minus) {
            return bad_picture("cannot use \"PR\" and \"S\"/\"PL\"/\"MI\"/\"SG\" together");
        }
        p->has_angle = true;
        break;
    case ITEM_EXPONENT:
        if (p->fill || p->has_sign || p->has_minus || p->has_plus || p->has_angle || p->has_roman ||
            p->has_shift || p->has_blank) {
            return status_detail(bad_picture("\"EEEE\" is incompatible with other formats"),
                                 "\"EEEE\" may only be used together with digit and decimal "
                                 "point patterns.");
        }
        p->has_exponent = true;
        break;
    case ITEM_FILL:
        p->fill = true;
        break;
    case ITEM_BLANK: /* before all digits it keeps EEEE away, and nothing else */
        p->has_blank |= p->pre + p->post == 0;
        break;
    case ITEM_ROMAN:
        p->has_roman = true;
        break;
    default:
        break;
    }
    return NULL;
}

/* The text from the quote at f[i] on. A backslash takes the next character as it is. */
static struct status *parse_quoted(struct slice f, size_t *i, struct picture *p, struct pace *pace)
{
    size_t at = *i + 1;
    while (at < f.len && f.data[at] != '"') {
        at += f.data[at] == '\\' && at + 1 < f.len ? 1 : 0;
        size_t n = utf8_char_len(f.data + at, f.len - at);
        put_item(p, ITEM_TEXT, false, slice_make(f.data + at, n));
        at += n;
        TRY(pace_add(pace, 16));
    }
    *i = at + 1;
    return NULL;
}

static struct status *parse_picture(struct slice f, struct picture *p)
{
    struct pace pace = {0};
    p->zero_from = -1;
    for (size_t i = 0; i < f.len;) {
        TRY(pace_add(&pace, 64));
        const char *at = (const char *)f.data + i;
        size_t left = f.len - i, w = 0, nwords = sizeof(words) / sizeof(words[0]), n = 0;
        for (; w < nwords; w++) {
            if (*at != words[w].upper[0] && *at != words[w].lower[0]) {
                continue;
            }
            n = strlen(words[w].upper);
            if (n <= left &&
                (memcmp(at, words[w].upper, n) == 0 || memcmp(at, words[w].lower, n) == 0)) {
                break;
            }
        }
        if (w < nwords) {
            TRY(count_item(p, words[w].kind));
            put_item(p, words[w].kind, islower((unsigned char)*at) != 0, slice_make(at, n));
            i += n;
        } else if (*at == '"') {
            TRY(parse_quoted(f, &i, p, &pace));
        } else {
            i += *at == '\\' && left > 1 && at[1] == '"' ? 1 : 0;
            n = utf8_char_len(f.data + i, f.len - i);
            put_item(p, ITEM_TEXT, false, slice_make(f.data + i, n));
            i += n;
        }
    }
    if (p->pre + p->shift > DIGITS_MAX || p->post > DIGITS_MAX) {
        return status_sql(LIMIT, "54000", "number picture has too many digits");
    }
    return NULL;
}

/* ---- laying digits over the picture ---- */

struct pen {
    struct picture *p;
    bool is_negative;
    const char *digits; /* with a point where there are decimals */
    size_t at, len;
    size_t kept;    /* FM: the last of the digits that counts; SIZE_MAX: all do */
    int place, end; /* of the picture's places, the point among them */
    int blanks;     /* places before the first digit */
    bool sign_done;
    bool in_number; /* the last place was written */
    bool is_over;   /* nothing is written any more */
    struct buf *out;
};

static bool is_bare(const struct pen *k)
{
    return k->kept != SIZE_MAX && k->digits[k->kept] == '.';
}

/* The 0 of "0.1", which no 0 in the picture asks for. */
static bool is_idle_zero(const struct pen *k)
{
    return k->p->zero_from < 0 && k->at == 0 && k->digits[0] == '0' && k->p->post != 0;
}

static void put_floating_sign(struct pen *k)
{
    const struct picture *p = k->p;
    if (k->sign_done || (k->place < k->blanks && p->zero_from != k->place) ||
        (is_idle_zero(k) && !is_bare(k)) || (p->has_sign && p->sign == SIGN_BEHIND)) {
        return;
    }
    k->sign_done = true;
    if (p->has_sign) {
        buf_put_u8(k->out, k->is_negative ? '-' : '+');
    } else if (p->has_angle) {
        buf_put_u8(k->out, k->is_negative ? '<' : ' ');
    } else if (k->is_negative || !p->fill) {
        buf_put_u8(k->out, k->is_negative ? '-' : ' ');
    }
}

static void put_digit(struct pen *k, enum item_kind kind)
{
    char c = k->at < k->len ? k->digits[k->at] : 0;
    if (c == '.') {
        buf_put_u8(k->out, '.');
    } else if (k->kept != SIZE_MAX && k->at > k->kept && kind != ITEM_ZERO) {
        /* FM leaves it away */
    } else if (is_idle_zero(k)) {
        if (!k->p->fill) {
            buf_put_u8(k->out, ' ');
        } else if (is_bare(k)) {
            buf_put_u8(k->out, '0');
        }
    } else if (c == 0) {
        k->is_over = true;
    } else {
        buf_put_u8(k->out, (uint8_t)c);
        k->in_number = true;
    }
    k->at += c != 0 ? 1 : 0;
}

static void put_place(struct pen *k, enum item_kind kind)
{
    const struct picture *p = k->p;
    k->in_number = false;
    put_floating_sign(k);
    if (k->place < k->blanks && (p->zero_from < 0 || p->zero_from > k->place)) {
        if (!p->fill) {
            buf_put_u8(k->out, ' ');
        }
    } else if (k->place < k->blanks) {
        buf_put_u8(k->out, '0');
        k->in_number = true;
    } else {
        put_digit(k, kind);
    }
    int end = k->kept != SIZE_MAX && k->kept == k->at ? k->place : k->end;
    if (k->place + 1 == end && !k->is_over) {
        if (k->sign_done && p->has_angle) {
            buf_put_u8(k->out, k->is_negative ? '>' : ' ');
        } else if (p->has_sign && p->sign == SIGN_BEHIND) {
            buf_put_u8(k->out, k->is_negative ? '-' : '+');
        }
    }
    k->place++;
}

static struct status *put_ordinal(const struct pen *k, bool is_lower)
{
    static const char *const names[2][4] = {{"TH", "ST", "ND", "RD"}, {"th", "st", "nd", "rd"}};
    if (k->digits[0] == '#' || k->is_negative || k->p->has_point) {
        return NULL;
    }
    int last = k->digits[k->len - 1] - '0';
    if (last < 0 || last > 9) {
        return status_sql(INVALID, "22P02", "\"%.*s\" is not a number", (int)k->len, k->digits);
    }
    bool is_teen = k->len > 1 && k->digits[k->len - 2] == '1';
    last = !is_teen && last >= 1 && last <= 3 ? last : 0;
    buf_put_slice(k->out, slice_str(names[is_lower][last]));
    return NULL;
}

/* An item that shows the sign where it stands. */
static void put_sign_item(const struct pen *k, enum item_kind kind)
{
    bool is_shown = kind == ITEM_BOTH || (kind == ITEM_MINUS) == k->is_negative;
    if (is_shown) {
        buf_put_u8(k->out, k->is_negative ? '-' : '+');
    } else if (!k->p->fill) {
        buf_put_u8(k->out, ' ');
    }
}

static struct status *put_items(struct pen *k)
{
    struct pace pace = {0};
    for (int i = 0; i < k->p->n && !k->is_over; i++) {
        TRY(pace_add(&pace, 8));
        const struct item *item = &k->p->items[i];
        switch (item->kind) {
        case ITEM_NINE:
        case ITEM_ZERO:
        case ITEM_POINT:
            put_place(k, item->kind);
            break;
        case ITEM_COMMA:
        case ITEM_GROUP:
            if (k->in_number || !k->p->fill) {
                buf_put_u8(k->out, k->in_number ? ',' : ' ');
            }
            break;
        case ITEM_MINUS:
        case ITEM_PLUS:
        case ITEM_BOTH:
            put_sign_item(k, item->kind);
            break;
        case ITEM_CURRENCY:
            buf_put_u8(k->out, ' ');
            break;
        case ITEM_ORDINAL:
            TRY(put_ordinal(k, item->is_lower));
            break;
        case ITEM_TEXT:
            buf_put_slice(k->out, item->text);
            break;
        default:
            break;
        }
    }
    return NULL;
}

/* FM: which decimals stay. Those under a 0 of the picture do, if there are so many. */
static size_t last_kept(const struct picture *p, const char *digits, size_t len, int blanks)
{
    const char *point = memchr(digits, '.', len);
    if (!p->fill || !p->has_point || point == NULL) {
        return SIZE_MAX;
    }
    size_t kept = len - 1, first = (size_t)(point - digits);
    while (kept > first && digits[kept] == '0') {
        kept--;
    }
    if (p->zero_end > blanks) {
        size_t zero = (size_t)(p->zero_end - blanks);
        zero = zero < len - 1 ? zero : len - 1;
        kept = kept > zero ? kept : zero;
    }
    return kept;
}

/* text: digits with the picture's decimals, without a sign. */
static struct status *put_number(struct picture *p, bool is_negative, struct slice text,
                                 struct buf *out)
{
    char hashes[2 * DIGITS_MAX + 2];
    const char *point = memchr(text.data, '.', text.len);
    int pre = point != NULL ? (int)(point - (const char *)text.data) : (int)text.len;
    int width = p->pre + p->shift;
    struct pen k = {.p = p,
                    .is_negative = is_negative,
                    .digits = (const char *)text.data,
                    .len = text.len,
                    .blanks = pre < width ? width - pre : 0,
                    .out = out};
    if (pre > width) {
        memset(hashes, '#', sizeof(hashes));
        hashes[width] = '.';
        k.digits = hashes;
        k.len = (size_t)(width + p->post + 1);
    }
    if (p->has_plus || p->has_minus) {
        k.sign_done = p->has_minus;
    } else {
        k.sign_done = !is_negative && p->fill && !p->has_sign;
        p->has_angle &= is_negative || !p->fill;
        if (p->sign == SIGN_BEFORE && p->digits_before_sign == width) {
            p->sign = SIGN_BEHIND; /* S after all digits */
        }
    }
    k.kept = last_kept(p, k.digits, k.len, k.blanks);
    k.end = p->post + width - 1 + (!k.sign_done && k.blanks == 0 ? 1 : 0) +
            (k.blanks != 0 ? 1 : 0) + (p->has_point ? 1 : 0);
    return put_items(&k);
}

static bool is_blank_item(enum item_kind kind)
{
    return kind == ITEM_COMMA || kind == ITEM_GROUP || kind == ITEM_MINUS || kind == ITEM_PLUS;
}

static void put_roman(const struct picture *p, int64_t v, struct buf *out)
{
    static const struct {
        int value;
        const char *text;
    } steps[] = {{1000, "M"}, {900, "CM"}, {500, "D"}, {400, "CD"}, {100, "C"},
                 {90, "XC"},  {50, "L"},   {40, "XL"}, {10, "X"},   {9, "IX"},
                 {5, "V"},    {4, "IV"},   {1, "I"}};
    char text[32] = "";
    if (v < 1 || v > 3999) {
        strcpy(text, "###############");
        v = 0;
    }
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        for (; v >= steps[i].value; v -= steps[i].value) {
            strncat(text, steps[i].text, sizeof(text) - strlen(text) - 1);
        }
    }
    for (int i = 0; i < p->n; i++) {
        const struct item *item = &p->items[i];
        if (item->kind == ITEM_TEXT) {
            buf_put_slice(out, item->text);
        } else if (item->kind == ITEM_BOTH) {
            return; /* no sign: the end, as in PostgreSQL */
        } else if (item->kind == ITEM_CURRENCY) {
            buf_put_u8(out, ' ');
        } else if (is_blank_item(item->kind) && !p->fill) {
            buf_put_u8(out, ' ');
        } else if (item->kind == ITEM_ROMAN) {
            for (size_t k = strlen(text); k < 15 && !p->fill; k++) {
                buf_put_u8(out, ' ');
            }
            for (const char *c = text; *c != 0; c++) {
                buf_put_u8(out, (uint8_t)(item->is_lower ? tolower((unsigned char)*c) : *c));
            }
        }
    }
}

/* NaN and Infinity have no exponent. */
static void put_no_exponent(const struct picture *p, struct buf *out)
{
    buf_put_u8(out, ' ');
    for (int i = 1; i < p->pre + p->post + 6; i++) {
        buf_put_u8(out, i == p->pre + 1 ? '.' : '#');
    }
}

static struct status *format_exponent(struct arena *a, const struct picture *p,
                                      const struct datum *d, struct buf *out)
{
    if (numeric_is_nan(d) || numeric_is_inf(d)) {
        put_no_exponent(p, out);
        return NULL;
    }
    /* Digits of the magnitude without point, and the exponent of the first one. */
    struct datum m = numeric_trim_scale(a, d);
    m = numeric_abs(a, &m);
    struct buf text = {0};
    numeric_format(&m, &text);
    int exponent = 0;
    bool is_zero = numeric_sign(d) == 0;
    if (!is_zero) {
        const char *s = (const char *)text.data, *end = s + text.len;
        const char *point = memchr(s, '.', text.len);
        const char *digit = s;
        while (digit < end && (*digit == '0' || *digit == '.')) {
            digit++;
        }
        const char *ones = (point != NULL ? point : end) - 1;
        exponent = (int)(ones - digit) + (digit > ones ? 1 : 0);
    }
    buf_deinit(&text);
    struct datum ten = numeric_from_int8(a, 10), shift, scaled = m;
    for (int round = 0; round < 2 && !is_zero; round++) {
        struct datum e = numeric_from_int8(a, exponent < 0 ? -exponent : exponent);
        TRY(numeric_power(a, &ten, &e, &shift));
        shift = numeric_round(a, &shift, 0);
        if (exponent < 0) {
            TRY(numeric_mul(a, &m, &shift, &scaled));
        } else {
            struct datum wide = numeric_round(a, &m, numeric_scale(&m) + exponent + p->post + 2);
            TRY(numeric_div(a, &wide, &shift, &scaled));
        }
        struct datum rounded = numeric_round(a, &scaled, p->post);
        if (numeric_compare(&rounded, &ten) < 0) {
            break;
        }
        exponent++; /* 9.99 has become 10.0 */
    }
    scaled = numeric_round(a, &scaled, p->post);
    buf_put_u8(out, numeric_sign(d) < 0 ? '-' : ' ');
    numeric_format(&scaled, out);
    buf_printf(out, "e%c%02d", exponent < 0 ? '-' : '+', abs(exponent));
    return NULL;
}

static struct status *roman_number(struct eval_ctx *ctx, const struct picture *p,
                                   const struct datum *number, struct buf *out)
{
    int64_t v;
    struct datum whole = numeric_round(ctx->arena, number, 0);
    TRY(numeric_to_int(&whole, INT32_MIN, INT32_MAX, "integer", &v));
    put_roman(p, v, out);
    return NULL;
}

static struct status *plain_number(struct arena *a, struct picture *p, const struct datum *number,
                                   struct buf *out)
{
    struct datum d = *number;
    if (p->shift > 0) {
        struct datum ten = numeric_from_int8(a, 10), e = numeric_from_int8(a, p->shift), power;
        TRY(numeric_power(a, &ten, &e, &power));
        power = numeric_round(a, &power, 0);
        TRY(numeric_mul(a, number, &power, &d));
    }
    d = numeric_round(a, &d, p->post);
    struct buf text = {0};
    numeric_format(&d, &text);
    bool is_negative = text.data[0] == '-';
    struct status *st = put_number(
        p, is_negative, slice_make(text.data + is_negative, text.len - (size_t)is_negative), out);
    buf_deinit(&text);
    return st;
}

static struct status *make_picture(struct arena *a, struct slice format, void *out)
{
    struct picture *p = out;
    TRY(arena_reserve(a, sizeof(struct item) * format.len));
    *p = (struct picture){.items = arena_alloc(a, sizeof(struct item) * format.len)};
    return parse_picture(format, p);
}

static struct status *get_picture(struct eval_ctx *ctx, const struct datum *format,
                                  struct picture **out)
{
    *out = ARENA_NEW(ctx->arena, struct picture);
    return func_parse(ctx, ctx->arena, make_picture, datum_slice(format), *out, sizeof(**out));
}

static struct status *format_number(struct eval_ctx *ctx, const struct datum *number,
                                    const struct datum *format, struct datum *out)
{
    struct picture *p;
    struct buf b = {0};
    TRY(get_picture(ctx, format, &p));
    struct status *st = p->has_roman      ? roman_number(ctx, p, number, &b)
                        : p->has_exponent ? format_exponent(ctx->arena, p, number, &b)
                                          : plain_number(ctx->arena, p, number, &b);
    if (st != NULL) {
        buf_deinit(&b);
        return st;
    }
    return func_buf(ctx, &b, out);
}

/* A float has max_digits: the decimals that it does not have are not shown. */
static struct status *format_float(struct eval_ctx *ctx, double v, int max_digits,
                                   const struct datum *format, struct datum *out)
{
    struct picture *p;
    struct buf b = {0}, text = {0};
    TRY(get_picture(ctx, format, &p));
    if (p->has_roman) {
        put_roman(p, fabs(v) < 1e6 ? (int64_t)rint(v) : 0, &b);
        return func_buf(ctx, &b, out);
    }
    if (p->has_exponent) {
        if (isfinite(v)) {
            buf_printf(&b, "%+.*e", p->post, v);
            b.data[0] = b.data[0] == '+' ? ' ' : b.data[0];
        } else {
            put_no_exponent(p, &b);
        }
        return func_buf(ctx, &b, out);
    }
    v = p->shift > 0 ? v * pow(10, p->shift) : v;
    v = max_digits == FLT_DIG ? (float)v : v;
    buf_printf(&text, "%.0f", fabs(v));
    int pre = isfinite(v) ? (int)text.len : isnan(v) ? 3 : 8; /* NaN, Infinity */
    if (pre >= max_digits) {
        p->post = 0;
    } else if (pre + p->post > max_digits) {
        p->post = max_digits - pre;
    }
    text.len = 0;
    if (isfinite(v)) {
        buf_printf(&text, "%.*f", p->post, fabs(v));
    } else {
        buf_printf(&text, isnan(v) ? "NaN" : "Infinity");
    }
    struct status *st = put_number(p, !isnan(v) && signbit(v), buf_slice(&text), &b);
    buf_deinit(&text);
    if (st != NULL) {
        buf_deinit(&b);
        return st;
    }
    return func_buf(ctx, &b, out);
}

FUNC(fn_to_char_num)
{
    return format_number(ctx, &args[0], &args[1], out);
}

FUNC(fn_to_char_i4)
{
    struct datum d = numeric_from_int8(ctx->arena, args[0].i);
    return format_number(ctx, &d, &args[1], out);
}

FUNC(fn_to_char_i8)
{
    return fn_to_char_i4(ctx, args, nargs, out);
}

FUNC(fn_to_char_f8)
{
    return format_float(ctx, args[0].f, DBL_DIG, &args[1], out);
}

FUNC(fn_to_char_f4)
{
    return format_float(ctx, args[0].f, FLT_DIG, &args[1], out);
}

/* ---- reading ---- */

struct reading {
    const struct picture *p;
    struct slice s;
    size_t at;
    struct buf digits;
    char sign; /* 0: none yet */
    int pre, post;
    bool has_point;
};

static bool is_done(const struct reading *r)
{
    return r->at >= r->s.len;
}

static char look(const struct reading *r)
{
    return is_done(r) ? 0 : (char)r->s.data[r->at];
}

/* Takes a sign that stands here; '<' where brackets are signs. */
static bool read_sign(struct reading *r, bool with_angle)
{
    char c = look(r);
    if (c != '-' && c != '+' && !(with_angle && c == '<')) {
        return false;
    }
    r->sign = c == '+' ? '+' : '-';
    r->at++;
    return true;
}

/* Up to n characters that cannot be part of a number. */
static void skip_others(struct reading *r, int n)
{
    for (; n > 0 && !is_done(r) && strchr("0123456789.,+-", look(r)) == NULL; n--) {
        r->at += utf8_char_len(r->s.data + r->at, r->s.len - r->at);
    }
}

/* What stands under a 9, a 0 or the point: a blank, a sign, and one digit or the point. */
static void read_place(struct reading *r, enum item_kind kind)
{
    const struct picture *p = r->p;
    r->at += look(r) == ' ' ? 1 : 0;
    if (r->sign == 0 && kind != ITEM_POINT && r->pre + r->post == 0) {
        read_sign(r, p->has_angle);
    }
    bool is_read = false;
    char c = look(r);
    if (c >= '0' && c <= '9') {
        if (r->has_point && r->post == p->post) {
            return;
        }
        buf_put_u8(&r->digits, (uint8_t)c);
        *(r->has_point ? &r->post : &r->pre) += 1;
        is_read = true;
    } else if (c == '.' && p->has_point && !r->has_point) {
        buf_put_u8(&r->digits, '.');
        r->has_point = is_read = true;
    }
    if (r->sign != 0 || r->pre + r->post == 0 || is_done(r)) {
        return;
    }
    if (p->has_sign && is_read) { /* S: right behind the last digit; the caller steps over it */
        r->at++;
        read_sign(r, false);
        r->at--;
    } else if (!is_read && (p->has_plus || p->has_minus)) {
        read_sign(r, false);
    }
}

static void read_items(struct reading *r)
{
    for (int i = 0; i < r->p->n && !is_done(r); i++) {
        const struct item *item = &r->p->items[i];
        char c = look(r);
        switch (item->kind) {
        case ITEM_NINE:
        case ITEM_ZERO:
        case ITEM_POINT:
            read_place(r, item->kind);
            r->at++;
            break;
        case ITEM_COMMA:
        case ITEM_GROUP:
            r->at += !r->p->fill && c == ',' ? 1 : 0;
            break;
        case ITEM_MINUS:
        case ITEM_PLUS:
        case ITEM_BOTH:
            if ((c == '-' && item->kind != ITEM_PLUS) || (c == '+' && item->kind != ITEM_MINUS)) {
                read_sign(r, false);
            } else {
                skip_others(r, 1);
            }
            break;
        case ITEM_CURRENCY:
            skip_others(r, 1);
            break;
        case ITEM_ORDINAL:
            skip_others(r, 2);
            break;
        case ITEM_TEXT: /* one character, whatever it is */
            r->at += utf8_char_len(r->s.data + r->at, r->s.len - r->at);
            break;
        default:
            break;
        }
    }
}

FUNC(fn_to_number)
{
    struct arena *a = ctx->arena;
    struct picture *p;
    TRY(get_picture(ctx, &args[1], &p));
    if (p->n == 0) {
        *out = DATUM_NULL;
        return NULL;
    }
    if (p->has_roman) {
        return status_sql(UNSUPPORTED, "0A000", "\"RN\" not supported for input");
    }
    if (p->has_exponent) {
        return status_sql(UNSUPPORTED, "0A000", "\"EEEE\" not supported for input");
    }
    struct reading r = {.p = p, .s = datum_slice(&args[0])};
    buf_put_u8(&r.digits, ' ');
    read_items(&r);
    r.digits.data[0] = r.sign != 0 ? (uint8_t)r.sign : ' ';
    r.digits.len -= r.digits.data[r.digits.len - 1] == '.' ? 1 : 0;
    struct datum d, fitting;
    struct status *st = numeric_parse(a, buf_slice(&r.digits), &d);
    buf_deinit(&r.digits);
    TRY(st);
    TRY(numeric_apply_typmod(a, &d, ((p->pre + p->shift + r.post) << 16 | r.post) + 4, &fitting));
    if (p->has_shift) {
        struct datum ten = numeric_from_int8(a, 10), e = numeric_from_int8(a, -p->shift), power;
        TRY(numeric_power(a, &ten, &e, &power));
        TRY(numeric_mul(a, &fitting, &power, &d));
        fitting = d;
    }
    *out = fitting;
    return NULL;
}
