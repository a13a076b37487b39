/*
 * float4 and float8. Output is the shortest decimal that reads back as the same value, in the
 * layout of PostgreSQL 12 and later: plain up to 15 (float4: 6) integer digits and down to 1e-04,
 * scientific with at least two exponent digits beyond.
 *
 * The digits come from the C++ library. Where they lie half way between two values of the type,
 * longer decimals are tried. Indexes hold this text, so it must never change.
 */
#include "float_digits.h"
#include "value.h"

#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

static struct status *float_range_error(const char *what, struct slice s)
{
    return status_sql(INVALID, "22003", "\"%.*s\" is out of range for type %s",
                      (int)(s.len > 1000 ? 1000 : s.len), (const char *)s.data, what);
}

static bool float_word(struct slice t, double *out)
{
    static const struct {
        const char *word;
        double value;
    } words[] = {{"nan", (double)NAN},
                 {"-nan", (double)NAN},
                 {"+nan", (double)NAN},
                 {"infinity", (double)INFINITY},
                 {"+infinity", (double)INFINITY},
                 {"-infinity", -(double)INFINITY},
                 {"inf", (double)INFINITY},
                 {"+inf", (double)INFINITY},
                 {"-inf", -(double)INFINITY}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (slice_is_word(t, words[i].word)) {
            *out = words[i].value;
            return true;
        }
    }
    return false;
}

/* Only what a decimal number is made of: strtod() would take hexadecimal and more. */
static bool float_shape(struct slice t)
{
    size_t i = 0, digits = 0;
    if (i < t.len && (t.data[i] == '-' || t.data[i] == '+')) {
        i++;
    }
    for (; i < t.len && is_digit(t.data[i]); i++, digits++) {
    }
    if (i < t.len && t.data[i] == '.') {
        for (i++; i < t.len && is_digit(t.data[i]); i++, digits++) {
        }
    }
    if (digits == 0) {
        return false;
    }
    if (i < t.len && (t.data[i] == 'e' || t.data[i] == 'E')) {
        i++;
        if (i < t.len && (t.data[i] == '-' || t.data[i] == '+')) {
            i++;
        }
        size_t start = i;
        for (; i < t.len && is_digit(t.data[i]); i++) {
        }
        if (i == start) {
            return false;
        }
    }
    return i == t.len;
}

struct status *float_input(type_oid type, struct slice s, double *out)
{
    const char *what = type == TYPE_FLOAT4 ? "real" : "double precision";
    struct slice t = slice_trim(s);
    if (float_word(t, out)) {
        return NULL;
    }
    if (!float_shape(t)) {
        return input_syntax_error(what, s);
    }
    char small[128];
    char *text = t.len < sizeof small ? small : malloc(t.len + 1);
    if (text == NULL) {
        return status_new(LIMIT, "out of memory reading a number of %zu bytes", t.len);
    }
    memcpy(text, t.data, t.len);
    text[t.len] = '\0';
    errno = 0;
    double v = type == TYPE_FLOAT4 ? (double)strtof(text, NULL) : strtod(text, NULL);
    bool range = errno == ERANGE && (v == 0 || isinf(v));
    if (text != small) {
        free(text);
    }
    if (range) {
        return float_range_error(what, t);
    }
    *out = v;
    return NULL;
}

/* Reads "d.ddde[+-]xx" back as the type. */
static double read_back(const char *text, bool is_float)
{
    return is_float ? (double)strtof(text, NULL) : strtod(text, NULL);
}

/* Of text such as "e+05". */
static int exponent_of(const char *e)
{
    int n = 0;
    for (const char *p = e + 2; *p != '\0'; p++) {
        n = n * 10 + (*p - '0');
    }
    return e[1] == '-' ? -n : n;
}

/*
 * Whether the decimal lies exactly half way between two values of the type. Such a one reads back
 * only by the rule that ties go to even; PostgreSQL does not count on it, and neither do we. d *
 * 10^k with at most 17 digits can only be such a point when k >= 0 and d * 5^k, without its factors
 * of two, has exactly one bit more than the type's significand.
 */
static bool is_tie(const char *text, bool is_float)
{
    uint64_t d = 0;
    int digits = 0;
    const char *p = text;
    for (; *p != 'e'; p++) {
        if (*p != '.') {
            d = d * 10 + (uint64_t)(*p - '0');
            digits++;
        }
    }
    int k = exponent_of(p) - (digits - 1);
    while (d != 0 && d % 10 == 0) {
        d /= 10;
        k++;
    }
    if (k < 0 || k > 23 || d == 0) {
        return false;
    }
    unsigned __int128 odd = d;
    for (int i = 0; i < k; i++) {
        odd *= 5;
    }
    while ((odd & 1) == 0) {
        odd >>= 1;
    }
    int bits = 0;
    for (; odd != 0; odd >>= 1) {
        bits++;
    }
    return bits == (is_float ? FLT_MANT_DIG : DBL_MANT_DIG) + 1;
}

/* text: "d.ddde+xx" of the positive finite v with as few digits as read back. */
static void shortest(double v, bool is_float, char *text, size_t size)
{
    if (!is_float || (v <= (double)FLT_MAX && (double)(float)v == v)) { /* A damaged key may hold any double. */
        float_digits(v, is_float, text, size);
        if (!is_tie(text, is_float)) {
            return;
        }
    }
    int most = is_float ? 9 : 17;
    for (int digits = is_float ? FLT_DIG : DBL_DIG; digits < most; digits++) {
        snprintf(text, size, "%.*e", digits - 1, v);
        if (read_back(text, is_float) == v && !is_tie(text, is_float)) {
            return;
        }
    }
    snprintf(text, size, "%.*e", most - 1, v);
}

static void float_output(double v, bool is_float, struct buf *out)
{
    if (isnan(v)) {
        buf_put(out, "NaN", 3);
        return;
    }
    if (signbit(v)) {
        buf_put_u8(out, '-');
        v = -v;
    }
    if (isinf(v)) {
        buf_put(out, "Infinity", 8);
        return;
    }
    int plain_max = is_float ? FLT_DIG : DBL_DIG; /* integer digits before scientific */
    if (v == floor(v) && v < (is_float ? 1e6 : 1e15)) {
        int_output((int64_t)v, out);
        return;
    }
    char text[40];
    shortest(v, is_float, text, sizeof text);
    char digits[20];
    int n = 0;
    const char *p = text;
    for (; *p != 'e'; p++) {
        if (*p != '.') {
            digits[n++] = *p;
        }
    }
    int exp10 = exponent_of(p);
    while (n > 1 && digits[n - 1] == '0') {
        n--;
    }
    if (exp10 < -4 || exp10 >= plain_max) {
        buf_put_u8(out, (uint8_t)digits[0]);
        if (n > 1) {
            buf_put_u8(out, '.');
            buf_put(out, digits + 1, (size_t)n - 1);
        }
        buf_printf(out, "e%c%02d", exp10 < 0 ? '-' : '+', abs(exp10));
        return;
    }
    if (exp10 < 0) {
        buf_put(out, "0.", 2);
        for (int i = -1; i > exp10; i--) {
            buf_put_u8(out, '0');
        }
        buf_put(out, digits, (size_t)n);
        return;
    }
    for (int i = 0; i <= exp10 || i < n; i++) {
        if (i == exp10 + 1) {
            buf_put_u8(out, '.');
        }
        buf_put_u8(out, i < n ? (uint8_t)digits[i] : '0');
    }
}

/* extra_float_digits below 1: so many digits and no more, as printf()'s %g has them. */
static void cut_output(double v, int digits, struct buf *out)
{
    if (isnan(v) || isinf(v)) {
        float_output(v, false, out);
        return;
    }
    buf_printf(out, "%.*g", digits < 1 ? 1 : digits, v);
}

void float8_output(double v, int cut, struct buf *out)
{
    if (cut > 0) {
        cut_output(v, DBL_DIG + 1 - cut, out);
    } else {
        float_output(v, false, out);
    }
}

void float4_output(double v, int cut, struct buf *out)
{
    if (cut > 0) {
        cut_output(v, FLT_DIG + 1 - cut, out);
    } else {
        float_output(v, true, out);
    }
}
