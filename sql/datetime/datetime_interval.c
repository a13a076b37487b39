/*
 * Text input of intervals: numbers with units, SQL's year-month and day time forms, or ISO 8601's
 * P1Y2M3DT4H5M6S.
 *
 * The text's tokens are read from the last one back, so that a unit is known before
 * its number. A number without a unit is in what its neighbour behind it counts up to (days before a
 * time), else in the smallest field of the typmod, else in seconds.
 */
#include "datetime_internal.h"

#include <math.h>
#include <stdlib.h>

struct interval_sum {
    int64_t us;
    int32_t days, months, years;
};

/* ---- sums ---- */

/* Half a microsecond is none. */
static int64_t round_us(double us)
{
    double rest = us - (double)(int64_t)us;
    return (int64_t)us + (rest > 0.5) - (rest < -0.5);
}

static bool add_us(struct interval_sum *s, int64_t v, double fraction, int64_t unit)
{
    int64_t whole;
    return !__builtin_mul_overflow(v, unit, &whole) &&
           !__builtin_add_overflow(s->us, whole, &s->us) &&
           !__builtin_add_overflow(s->us, round_us(fraction * (double)unit), &s->us);
}

static bool add_small(int32_t *sum, int64_t v, int32_t unit)
{
    int32_t whole;
    return !__builtin_mul_overflow(v, unit, &whole) && !__builtin_add_overflow(*sum, whole, sum);
}

/* What is left of days goes into the time. */
static bool add_days(struct interval_sum *s, int64_t v, double fraction, int32_t unit)
{
    double days = fraction * unit;
    return add_small(&s->days, v, unit) && add_small(&s->days, (int64_t)days, 1) &&
           add_us(s, 0, days - (double)(int64_t)days, USECS_PER_DAY);
}

static bool add_unit(struct interval_sum *s, enum time_unit u, int64_t v, double fraction)
{
    static const int32_t years[] = {
        [UNIT_YEAR] = 1, [UNIT_DECADE] = 10, [UNIT_CENTURY] = 100, [UNIT_MILLENNIUM] = 1000};
    static const int64_t usecs[] = {[UNIT_USEC] = 1,
                                    [UNIT_MSEC] = 1000,
                                    [UNIT_SECOND] = USECS_PER_SEC,
                                    [UNIT_MINUTE] = USECS_PER_MINUTE,
                                    [UNIT_HOUR] = USECS_PER_HOUR};
    switch (u) {
    case UNIT_DAY:
        return add_small(&s->days, v, 1) && add_us(s, 0, fraction, USECS_PER_DAY);
    case UNIT_WEEK:
        return add_days(s, v, fraction, 7);
    case UNIT_MONTH:
        return add_small(&s->months, v, 1) && add_days(s, 0, fraction, DAYS_PER_MONTH);
    case UNIT_YEAR:
    case UNIT_DECADE:
    case UNIT_CENTURY:
    case UNIT_MILLENNIUM:
        return add_small(&s->years, v, years[u]) &&
               add_small(&s->months, (int64_t)rint(fraction * years[u] * MONTHS_PER_YEAR), 1);
    default:
        return add_us(s, v, fraction, usecs[u]);
    }
}

/* ---- numbers ---- */

/* ".25" up to the end; "." is 0. */
static bool take_fraction(const uint8_t *p, const uint8_t *end, double *out)
{
    char text[48] = "0.";
    size_t n = count_digits(p + 1, end), keep = n < 40 ? n : 40;
    memcpy(text + 2, p + 1, keep);
    *out = strtod(text, NULL);
    return p + 1 + n == end;
}

static int fields_of_range(int32_t typmod)
{
    return typmod >= 0 ? (typmod >> 16) & 0x7fff : 0x7fff;
}

static enum time_unit default_unit(int32_t typmod)
{
    int range = fields_of_range(typmod);
    return range == 0x7fff || range & 1 << 12 ? UNIT_SECOND
           : range & 1 << 11                  ? UNIT_MINUTE
           : range & 1 << 10                  ? UNIT_HOUR
           : range & 1 << 3                   ? UNIT_DAY
           : range & 1 << 1                   ? UNIT_MONTH
                                              : UNIT_YEAR;
}

/* ---- reading tokens backwards ---- */

struct interval_reading {
    struct interval_sum sum;
    int32_t typmod;
    int seen;            /* bit per enum time_unit: each may come once */
    enum time_unit unit; /* of the next number; UNIT_NONE: not known */
    bool all_negative;   /* SQL's one sign for all */
    bool is_ago;
};

static enum parse_result see(struct interval_reading *r, int bits)
{
    if (r->seen & bits) {
        return PARSE_SYNTAX;
    }
    r->seen |= bits;
    return PARSE_OK;
}

static enum parse_result read_time(struct interval_reading *r, const struct token *t)
{
    enum { MINUTE_TO_SECOND = 1 << 11 | 1 << 12 };
    struct clock c;
    int64_t us;
    enum parse_result result =
        take_clock(t->text, fields_of_range(r->typmod) == MINUTE_TO_SECOND, &c);
    if (result != PARSE_OK) {
        return result == PARSE_RANGE ? PARSE_INTERVAL : result;
    }
    if (__builtin_mul_overflow(c.hour, USECS_PER_HOUR, &us) ||
        __builtin_add_overflow(us, c.us, &us)) {
        return PARSE_INTERVAL;
    }
    r->sum.us = t->sign == '-' || r->all_negative ? -us : us;
    r->unit = UNIT_DAY;
    return see(r, 1 << UNIT_HOUR | 1 << UNIT_MINUTE | 1 << UNIT_SECOND | 1 << UNIT_MSEC |
                      1 << UNIT_USEC);
}

/* SQL's years-months: the months. */
static enum parse_result take_year_month(const uint8_t *p, const uint8_t *end, bool is_negative,
                                         int64_t *v)
{
    int64_t month;
    if (!take_whole(&p, end, false, &month) || month >= MONTHS_PER_YEAR) {
        return PARSE_INTERVAL;
    }
    if (p != end) {
        return PARSE_SYNTAX;
    }
    bool is_large = __builtin_mul_overflow(*v, (int64_t)MONTHS_PER_YEAR, v) ||
                    __builtin_add_overflow(*v, is_negative ? -month : month, v);
    return is_large ? PARSE_INTERVAL : PARSE_OK;
}

static enum parse_result read_number(struct interval_reading *r, const struct token *t)
{
    const uint8_t *p = t->text.data, *end = p + t->text.len;
    bool is_negative = t->sign == '-';
    int64_t v;
    double fraction = 0;
    if (r->unit == UNIT_NONE) {
        r->unit = default_unit(r->typmod);
    }
    if (t->sign != 0 && *p == '.') {
        return PARSE_SYNTAX; /* a sign wants a digit behind it */
    }
    if (!take_whole(&p, end, is_negative, &v)) {
        return PARSE_INTERVAL;
    }
    if (byte_at(p, end) == '-') {
        enum parse_result result = take_year_month(p + 1, end, is_negative, &v);
        if (result != PARSE_OK) {
            return result;
        }
        r->unit = UNIT_MONTH;
    } else if (p < end && (*p != '.' || !take_fraction(p, end, &fraction))) {
        return PARSE_SYNTAX;
    }
    fraction = is_negative ? -fraction : fraction;
    if (r->all_negative) {
        v = v > 0 ? -v : v;
        fraction = -fabs(fraction);
    }
    enum time_unit u = r->unit;
    if (u == UNIT_QUARTER) {
        return PARSE_SYNTAX;
    }
    if (!add_unit(&r->sum, u, v, fraction)) {
        return PARSE_INTERVAL;
    }
    r->unit = u == UNIT_HOUR ? UNIT_DAY : u; /* '3 4 hours' */
    bool with_parts = u == UNIT_SECOND && fraction != 0;
    return see(r, 1 << u | (with_parts ? 1 << UNIT_MSEC | 1 << UNIT_USEC : 0));
}

static enum parse_result read_word(struct interval_reading *r, struct slice word)
{
    if (slice_is_word(word, "ago")) {
        r->is_ago = true;
        r->unit = UNIT_QUARTER; /* a unit has to follow */
        return PARSE_OK;
    }
    r->unit = unit_of_word(word);
    return r->unit != UNIT_NONE ? PARSE_OK : PARSE_SYNTAX;
}

enum { ROOM = 255 }; /* PostgreSQL's longest text, without its blanks */

static bool has_one_sign(const struct token *tokens, int n)
{
    for (int i = 1; i < n; i++) {
        if (tokens[i].sign != 0) {
            return false;
        }
    }
    return n > 0 && tokens[0].sign == '-';
}

bool interval_spell_signs(const struct type_io *io, struct slice text, struct buf *out)
{
    struct token tokens[TOKENS_MAX];
    int n = datetime_tokens(text, ROOM, tokens), numbers = 0;
    if (!has_one_sign(tokens, n)) {
        return false;
    }
    const char *sign = io != NULL && io->interval_style == INTERVAL_STYLE_SQL ? " -" : " +";
    for (int i = 0; i < n; i++) {
        bool is_word = tokens[i].kind == TOKEN_WORD;
        bool needs_zero = i > 0 && tokens[i].text.data[0] == '.';
        buf_printf(out, "%s%s", i == 0 ? "-" : is_word ? " " : sign, needs_zero ? "0" : "");
        buf_put_slice(out, tokens[i].text);
        numbers += !is_word;
    }
    return numbers > 1;
}

static bool negate(struct interval_sum *s)
{
    return !__builtin_sub_overflow(0, s->us, &s->us) &&
           !__builtin_sub_overflow(0, s->days, &s->days) &&
           !__builtin_sub_overflow(0, s->months, &s->months) &&
           !__builtin_sub_overflow(0, s->years, &s->years);
}

static enum parse_result read_tokens(struct slice text, bool is_sql_style, int32_t typmod,
                                     struct interval_sum *out)
{
    struct token tokens[TOKENS_MAX];
    int n = datetime_tokens(text, ROOM, tokens);
    if (n < 0) {
        return PARSE_SYNTAX;
    }
    struct interval_reading r = {.typmod = typmod,
                                 .all_negative = is_sql_style && has_one_sign(tokens, n)};
    for (int i = n - 1; i >= 0; i--) {
        const struct token *t = &tokens[i];
        enum parse_result result = PARSE_SYNTAX;
        if (t->kind == TOKEN_WORD) {
            result = read_word(&r, t->text);
        } else if (t->kind == TOKEN_SIGNED_WORD) {
            result = PARSE_SYNTAX;
        } else if (t->kind == TOKEN_TIME || (t->kind == TOKEN_SIGNED && t->text.len > 0 &&
                                             memchr(t->text.data, ':', t->text.len) != NULL)) {
            result = read_time(&r, t);
            result = t->sign != 0 && result != PARSE_OK ? PARSE_SYNTAX : result;
        } else {
            result = read_number(&r, t);
        }
        if (result != PARSE_OK) {
            return result;
        }
    }
    *out = r.sum;
    if (r.seen == 0) {
        return PARSE_SYNTAX;
    }
    return r.is_ago && !negate(out) ? PARSE_INTERVAL : PARSE_OK;
}

/* ---- ISO 8601 ---- */

struct iso {
    const uint8_t *p, *end;
    struct interval_sum *sum;
};

/* [+-]1.5, and how many digits it begins with. */
static enum parse_result iso_number(struct iso *s, int64_t *v, double *fraction, size_t *digits)
{
    bool is_negative = byte_at(s->p, s->end) == '-';
    s->p += is_negative || byte_at(s->p, s->end) == '+';
    *digits = count_digits(s->p, s->end);
    *fraction = 0;
    size_t decimals = 0;
    if (!take_whole(&s->p, s->end, is_negative, v)) {
        return PARSE_INTERVAL;
    }
    if (byte_at(s->p, s->end) == '.') {
        decimals = count_digits(s->p + 1, s->end);
        (void)take_fraction(s->p, s->end, fraction);
        *fraction = is_negative ? -*fraction : *fraction;
        s->p += decimals + 1;
    }
    return *digits + decimals > 0 ? PARSE_OK : PARSE_SYNTAX;
}

static enum parse_result iso_add(struct iso *s, enum time_unit u, int64_t v, double fraction)
{
    return add_unit(s->sum, u, v, fraction) ? PARSE_OK : PARSE_INTERVAL;
}

/* The rest of 0001-02-03 or 04:05:06, whose first number is v; and 00010203, 040506. */
static enum parse_result iso_plain(struct iso *s, bool is_time, int64_t v, double fraction,
                                   size_t digits)
{
    static const enum time_unit units[2][3] = {{UNIT_YEAR, UNIT_MONTH, UNIT_DAY},
                                               {UNIT_HOUR, UNIT_MINUTE, UNIT_SECOND}};
    const enum time_unit *u = units[is_time];
    uint8_t delimiter = is_time ? ':' : '-', next = byte_at(s->p, s->end);
    if (digits == (is_time ? 6u : 8u) && next != delimiter) {
        enum parse_result r = iso_add(s, u[0], v / 10000, 0);
        r = r == PARSE_OK ? iso_add(s, u[1], v / 100 % 100, 0) : r;
        return r == PARSE_OK ? iso_add(s, u[2], v % 100, fraction) : r;
    }
    enum parse_result r = iso_add(s, u[0], v, fraction);
    for (int i = 1; i < 3 && r == PARSE_OK && byte_at(s->p, s->end) == delimiter; i++) {
        s->p++;
        r = iso_number(s, &v, &fraction, &digits);
        r = r == PARSE_OK ? iso_add(s, u[i], v, fraction) : r;
    }
    return r;
}

static enum time_unit iso_unit(uint8_t letter, bool is_time)
{
    switch (letter) {
    case 'Y':
        return is_time ? UNIT_NONE : UNIT_YEAR;
    case 'M':
        return is_time ? UNIT_MINUTE : UNIT_MONTH;
    case 'W':
        return is_time ? UNIT_NONE : UNIT_WEEK;
    case 'D':
        return is_time ? UNIT_NONE : UNIT_DAY;
    case 'H':
        return is_time ? UNIT_HOUR : UNIT_NONE;
    case 'S':
        return is_time ? UNIT_SECOND : UNIT_NONE;
    default:
        return UNIT_NONE;
    }
}

static enum parse_result read_iso(struct slice text, struct interval_sum *out)
{
    struct iso s = {.p = text.data + 1, .end = text.data + text.len, .sum = out};
    bool is_time = false, has_field = false; /* of this part */
    *out = (struct interval_sum){0};
    if (text.len < 2 || text.data[0] != 'P') {
        return PARSE_SYNTAX;
    }
    while (s.p < s.end) {
        if (*s.p == 'T') {
            is_time = true;
            has_field = false;
            s.p++;
            continue;
        }
        int64_t v;
        double fraction;
        size_t digits;
        enum parse_result r = iso_number(&s, &v, &fraction, &digits);
        if (r != PARSE_OK) {
            return r;
        }
        uint8_t letter = byte_at(s.p, s.end);
        if (letter == 0 || letter == (is_time ? ':' : '-') || (letter == 'T' && !is_time)) {
            r = has_field ? PARSE_SYNTAX : iso_plain(&s, is_time, v, fraction, digits);
            if (r != PARSE_OK || s.p == s.end) {
                return r;
            }
            if (is_time || *s.p != 'T') {
                return PARSE_SYNTAX;
            }
            continue;
        }
        enum time_unit u = iso_unit(letter, is_time);
        r = u == UNIT_NONE ? PARSE_SYNTAX : iso_add(&s, u, v, fraction);
        if (r != PARSE_OK) {
            return r;
        }
        has_field = true;
        s.p++;
    }
    return PARSE_OK;
}

struct status *interval_parse(const struct type_io *io, struct slice text, int32_t typmod,
                              struct interval *out)
{
    struct interval_sum s;
    enum parse_result r = read_tokens(text, io->interval_style == INTERVAL_STYLE_SQL, typmod, &s);
    if (r == PARSE_SYNTAX) {
        r = read_iso(text, &s);
    }
    if (r != PARSE_OK) {
        return datetime_error(r, "interval", text);
    }
    struct interval iv = {.us = s.us, .days = s.days};
    int64_t months = (int64_t)s.years * MONTHS_PER_YEAR + s.months;
    if (months != (int32_t)months) {
        return status_sql(INVALID, "22008", "interval out of range");
    }
    iv.months = (int32_t)months;
    *out = interval_apply_typmod(iv, typmod);
    return NULL;
}
