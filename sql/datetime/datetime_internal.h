/* Shared by the datetime_*.c files: words, limits, small helpers. */
#ifndef SQL_DATETIME_INTERNAL_H
#define SQL_DATETIME_INTERNAL_H

#include "sql/datetime.h"
#include "types/value.h"

#define TIMESTAMP_MIN INT64_C(-211813488000000000) /* 4714-11-24 BC */
#define TIMESTAMP_END INT64_C(9223371331200000000) /* 294277-01-01 */
#define DATE_MIN INT64_C(-2451545)
#define DATE_END (INT64_C(2147483494) - 2451545)
#define JULIAN_2000 2451545
#define USECS_PER_HOUR (INT64_C(3600) * USECS_PER_SEC)
#define USECS_PER_MINUTE (INT64_C(60) * USECS_PER_SEC)

enum { MONTHS_PER_YEAR = 12, DAYS_PER_MONTH = 30, SECS_PER_DAY = 86400 };

static inline bool timestamp_in_range(int64_t ts)
{
    return ts >= TIMESTAMP_MIN && ts < TIMESTAMP_END;
}
static inline bool date_in_range(int64_t d)
{
    return d >= DATE_MIN && d < DATE_END;
}
static inline bool is_leap(int year)
{
    return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}
int days_in_month(int year, int month);
static inline int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b != 0 && (a < 0) != (b < 0));
}
/* a - floor_div(a, b) * b, which for values of a damaged row could pass 64 bits. b > 0. */
static inline int64_t floor_mod(int64_t a, int64_t b)
{
    int64_t m = a % b;
    return m < 0 ? m + b : m;
}
/* Rounds half away from zero to a multiple of unit; towards zero where that would overflow. */
static inline int64_t round_to(int64_t v, int64_t unit)
{
    int64_t rest = v % unit, low = v - rest;
    int64_t up = rest >= 0 ? unit : -unit, r;
    if ((rest < 0 ? -rest : rest) * 2 < unit || __builtin_add_overflow(low, up, &r)) {
        return low;
    }
    return r;
}

/* Fields of a timestamp, and units of intervals, extract() and date_trunc(). */
enum time_unit {
    UNIT_NONE = 0,
    UNIT_USEC,
    UNIT_MSEC,
    UNIT_SECOND,
    UNIT_MINUTE,
    UNIT_HOUR,
    UNIT_DAY,
    UNIT_WEEK,
    UNIT_MONTH,
    UNIT_QUARTER,
    UNIT_YEAR,
    UNIT_DECADE,
    UNIT_CENTURY,
    UNIT_MILLENNIUM,
    /* extract() only */
    UNIT_EPOCH,
    UNIT_DOW,
    UNIT_ISODOW,
    UNIT_DOY,
    UNIT_ISOYEAR,
    UNIT_JULIAN,
    UNIT_TIMEZONE,
    UNIT_TIMEZONE_HOUR,
    UNIT_TIMEZONE_MINUTE,
};
/* Unit of an interval word ("days", "h", "mon"): no extract()-only ones. */
enum time_unit unit_of_word(struct slice word);
/* As extract() and date_trunc() take it. */
enum time_unit unit_of_field(struct slice word);

/* "EST", "msk". It fails as zone_find() does. */
struct status *zone_abbreviation(const struct zone_set *zones, struct slice word,
                                 struct named_zone *out, bool *out_is_found) STATUS_MUST_CHECK;
/* "+02", "-03:30", "+00:53:28": east of UTC. */
void offset_format(int32_t offset_s, struct buf *out);

extern const char *const month_names[12]; /* "January" ... */
extern const char *const day_names[7];    /* "Sunday" ... */
int weekday(int64_t date);                /* 0 = Sunday */
/* ISO 8601 week and the year it belongs to. */
void iso_week(int year, int month, int day, int *out_week, int *out_year);
int64_t iso_week_monday(int year, int week); /* as a date */

/* to_date(): datetime_scan.c. */
struct status *date_from_char(struct slice text, struct slice picture,
                              int64_t *out) STATUS_MUST_CHECK;

/* ---- reading text (datetime_parse.c) ---- */

enum parse_result {
    PARSE_OK,
    PARSE_SYNTAX,
    PARSE_RANGE,      /* a field is out of range */
    PARSE_DATE_ORDER, /* the same, and another DateStyle might have helped */
    PARSE_INTERVAL,
    PARSE_ZONE,
    PARSE_NO_NOW,
    PARSE_UNKNOWN_ZONE,
    PARSE_UNREADABLE_ZONE,
};

/* ---- tokens (datetime_token.c) ---- */

enum { TOKENS_MAX = 25 };

enum token_kind {
    TOKEN_TIME,        /* 4:05:06 */
    TOKEN_SIGNED,      /* -4, +4:05, -1-2 */
    TOKEN_SIGNED_WORD, /* -infinity */
    TOKEN_NUMBER,      /* 4, 4.5 */
    TOKEN_DATE,        /* 1-2, 8-Jan-1999, America/New_York */
    TOKEN_WORD,
};

struct token {
    enum token_kind kind;
    char sign; /* '+', '-' or 0; not part of text */
    struct slice text;
};

struct clock {
    int64_t hour, us; /* us: the minutes and what is below */
};

/* How many there are; -1: the text has something else in it, or more than room bytes of tokens. */
int datetime_tokens(struct slice s, size_t room, struct token tokens[TOKENS_MAX]);
/* Whether the word means something in a date: else it may begin a zone's name. */
bool is_date_word(struct slice w);
/* Digits at *pp; none are 0. False: more than 64 bits. */
bool take_whole(const uint8_t **pp, const uint8_t *end, bool is_negative, int64_t *out);
/* hh:mm[:ss[.f]], or mm:ss.f; is_minute_first: mm:ss, too. */
enum parse_result take_clock(struct slice t, bool is_minute_first, struct clock *out);

/* [+-]hh[:mm[:ss]] or [+-]hhmm at *p: seconds east of UTC. */
enum parse_result parse_offset(const uint8_t **p, const uint8_t *end, int *out_s);

/* NULL for PARSE_OK. what: the type's name. */
struct status *datetime_error(enum parse_result r, const char *what,
                              struct slice s) STATUS_MUST_CHECK;
static inline size_t count_digits(const uint8_t *p, const uint8_t *end)
{
    size_t n = 0;
    while (p + n < end && is_digit(p[n])) {
        n++;
    }
    return n;
}

static inline bool is_alpha(uint8_t c)
{
    c = ascii_lower(c);
    return c >= 'a' && c <= 'z';
}

/* At most nine digits; more saturate. */
static inline int to_int(const uint8_t *p, size_t n)
{
    int v = 0;
    for (size_t i = 0; i < n; i++) {
        if (v > 99999999) {
            return 1000000000;
        }
        v = v * 10 + (p[i] - '0');
    }
    return v;
}

/* Digits after a point as microseconds, rounded. May be 1000000. */
int fraction_us(const uint8_t *p, size_t n);

static inline void put_str(struct buf *out, const char *s)
{
    buf_put(out, s, strlen(s));
}

static inline uint8_t byte_at(const uint8_t *p, const uint8_t *end)
{
    return p < end ? *p : 0;
}

#endif
