/*
 * Text input of dates, times and timestamps.
 *
 * The tokens come in nearly any order: dates with separators (1999-01-08, 1/8/1999, 8-Jan-1999),
 * run-together digits (19990108, T040506), times, months and weekdays by name, numbers whose meaning
 * follows from what is known already, offsets, zones, AM/PM, BC. Each fills fields of one struct; a
 * field filled twice is a syntax error. Ambiguous dates are read in the order that DateStyle says.
 * Ranges are checked when all is known.
 */
#include "datetime_internal.h"
#include "scalars/timetz.h"

static struct status *zone_error(struct slice name)
{
    struct buf lower = {0};
    for (size_t i = 0; i < name.len; i++) {
        buf_put_u8(&lower, ascii_lower(name.data[i]));
    }
    struct status *st = status_sql(INVALID, "22023", "time zone \"%.*s\" not recognized",
                                   (int)lower.len, (const char *)lower.data);
    buf_deinit(&lower);
    return st;
}

struct status *datetime_error(enum parse_result r, const char *what, struct slice s)
{
    TRY(utf8_check(s));
    int n = (int)utf8_prefix(s, 500);
    const char *t = (const char *)s.data;
    switch (r) {
    case PARSE_RANGE:
        return status_sql(INVALID, "22008", "date/time field value out of range: \"%.*s\"", n, t);
    case PARSE_DATE_ORDER:
        return status_hint(
            status_sql(INVALID, "22008", "date/time field value out of range: \"%.*s\"", n, t),
            "Perhaps you need a different \"datestyle\" setting.");
    case PARSE_INTERVAL:
        return status_sql(INVALID, "22015", "interval field value out of range: \"%.*s\"", n, t);
    case PARSE_ZONE:
        return status_sql(INVALID, "22009", "time zone displacement out of range: \"%.*s\"", n, t);
    case PARSE_UNKNOWN_ZONE:
        return zone_error(slice_make(s.data, (size_t)n));
    case PARSE_NO_NOW:
        return status_sql(UNSUPPORTED, "0A000", "\"%.*s\" is not known here", n, t);
    default:
        return status_sql(INVALID, "22007", "invalid input syntax for type %s: \"%.*s\"", what, n,
                          t);
    }
}

int fraction_us(const uint8_t *p, size_t n)
{
    int v = 0;
    for (size_t i = 0; i < 6; i++) {
        v = v * 10 + (i < n ? p[i] - '0' : 0);
    }
    if (n > 6) {
        /* Half to even on the decimal digits, as rint() of the fraction does. */
        bool above = false;
        for (size_t i = 7; i < n; i++) {
            above = above || p[i] != '0';
        }
        if (p[6] > '5' || (p[6] == '5' && (above || (v & 1)))) {
            v++;
        }
    }
    return v;
}

/* ---- words ---- */

static int month_of_word(struct slice w)
{
    for (int i = 0; i < 12; i++) {
        size_t full = strlen(month_names[i]), k = 0;
        while (k < w.len && k < full &&
               ascii_lower(w.data[k]) == ascii_lower((uint8_t)month_names[i][k])) {
            k++;
        }
        if (k == w.len && (k == 3 || k == full || (i == 8 && k == 4))) {
            return i + 1;
        }
    }
    return 0;
}

static bool is_weekday_word(struct slice w)
{
    static const char *const words[] = {
        "sun",       "sunday", "mon",  "monday", "tue",      "tues", "tuesday", "wed", "weds",
        "wednesday", "thu",    "thur", "thurs",  "thursday", "fri",  "friday",  "sat", "saturday"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (slice_is_word(w, words[i])) {
            return true;
        }
    }
    return false;
}

enum word_kind {
    WORD_NONE,
    WORD_IGNORED,
    WORD_MERIDIAN,
    WORD_ERA,
    WORD_NOW,
    WORD_DAY, /* today and its neighbours */
    WORD_EPOCH,
    WORD_INFINITY,
    WORD_MIDNIGHT, /* in UTC */
    WORD_SUMMER,
    WORD_JULIAN,
    WORD_TIME,
    WORD_UNIT, /* which makes no sense in a date */
};

static const struct {
    const char *word;
    enum word_kind kind;
    int value;
} date_words[] = {
    {"ad", WORD_ERA, 0},        {"allballs", WORD_MIDNIGHT, 0},
    {"am", WORD_MERIDIAN, 1},   {"at", WORD_IGNORED, 0},
    {"bc", WORD_ERA, 1},        {"d", WORD_UNIT, 0},
    {"dow", WORD_UNIT, 0},      {"doy", WORD_UNIT, 0},
    {"dst", WORD_SUMMER, 0},    {"epoch", WORD_EPOCH, 0},
    {"h", WORD_UNIT, 0},        {"infinity", WORD_INFINITY, 0},
    {"isodow", WORD_UNIT, 0},   {"isoyear", WORD_UNIT, 0},
    {"j", WORD_JULIAN, 0},      {"jd", WORD_JULIAN, 0},
    {"julian", WORD_JULIAN, 0}, {"m", WORD_UNIT, 0},
    {"mm", WORD_UNIT, 0},       {"now", WORD_NOW, 0},
    {"on", WORD_IGNORED, 0},    {"pm", WORD_MERIDIAN, 2},
    {"s", WORD_UNIT, 0},        {"t", WORD_TIME, 0},
    {"today", WORD_DAY, 0},     {"tomorrow", WORD_DAY, 1},
    {"y", WORD_UNIT, 0},        {"yesterday", WORD_DAY, -1},
};

static enum word_kind kind_of_word(struct slice w, int *value)
{
    for (size_t i = 0; i < sizeof date_words / sizeof *date_words; i++) {
        if (slice_is_word(w, date_words[i].word)) {
            *value = date_words[i].value;
            return date_words[i].kind;
        }
    }
    return WORD_NONE;
}

bool is_date_word(struct slice w)
{
    int value;
    return kind_of_word(w, &value) != WORD_NONE || month_of_word(w) != 0 || is_weekday_word(w);
}

/* ---- what is known so far ---- */

enum {
    HAS_YEAR = 1,
    HAS_MONTH = 2,
    HAS_DAY = 4,
    HAS_DATE = 7,
    HAS_TIME = 8,
    HAS_ZONE = 16,
    HAS_DAY_OF_YEAR = 32,
    HAS_MERIDIAN = 64,
    HAS_ERA = 128,
    HAS_WEEKDAY = 256,
    HAS_SUMMER = 512,
    HAS_SPECIAL = 1024,
};

enum special { SPECIAL_NONE, SPECIAL_NOW, SPECIAL_EPOCH, SPECIAL_INFINITY, SPECIAL_NEG_INFINITY };

struct parsed {
    const struct type_io *io;
    struct slice text;
    bool is_time_only; /* the type time */
    int has;
    int year, month, day, day_of_year;
    int64_t hour, time_us; /* hours, and the rest of the time */
    int32_t zone_s;        /* east of UTC, when given so */
    struct named_zone zone;
    bool has_named_zone;
    int meridian; /* 0 none, 1 AM, 2 PM */
    enum special special;
    bool is_bc, is_two_digit_year, has_text_month, is_julian;
    bool lacks_now;        /* the text is fine, but today is not known */
    enum word_kind before; /* WORD_JULIAN, WORD_TIME: what the last word said of the next token */
    struct status *zone_failure; /* with PARSE_UNREADABLE_ZONE */
};

/* Run-together digits: [yy]yymmdd, or when there is a date hhmmss[.f] or hhmm. */
static enum parse_result take_joined(struct parsed *s, struct slice t, int known, int *mask)
{
    const uint8_t *point = memchr(t.data, '.', t.len);
    size_t n = point != NULL ? (size_t)(point - t.data) : t.len;
    int64_t fraction = 0;
    if (point != NULL) {
        fraction = fraction_us(point + 1, count_digits(point + 1, t.data + t.len));
    } else if ((known & HAS_DATE) != HAS_DATE && n >= 6) {
        *mask = HAS_DATE;
        s->day = to_int(t.data + n - 2, 2);
        s->month = to_int(t.data + n - 4, 2);
        s->year = to_int(t.data, n - 4);
        s->is_two_digit_year = n == 6;
        return PARSE_OK;
    }
    if ((known & HAS_TIME) != 0 || (n != 6 && n != 4)) {
        return PARSE_SYNTAX;
    }
    *mask = HAS_TIME;
    s->hour = to_int(t.data, 2);
    s->time_us = to_int(t.data + 2, 2) * USECS_PER_MINUTE + fraction;
    s->time_us += n == 6 ? to_int(t.data + 4, 2) * USECS_PER_SEC : 0;
    return PARSE_OK;
}

static enum parse_result set_year(struct parsed *s, int v, size_t digits, int *mask)
{
    *mask = HAS_YEAR;
    s->year = v;
    s->is_two_digit_year = digits <= 2;
    return PARSE_OK;
}

static enum parse_result set_month(struct parsed *s, int v, int *mask)
{
    *mask = HAS_MONTH;
    s->month = v;
    return PARSE_OK;
}

static enum parse_result set_day(struct parsed *s, int v, int *mask)
{
    *mask = HAS_DAY;
    s->day = v;
    return PARSE_OK;
}

/* A number whose meaning depends on what is known, and on DateStyle where nothing is. */
static enum parse_result take_number(struct parsed *s, struct slice t, int known, int *mask)
{
    size_t n = count_digits(t.data, t.data + t.len);
    if (n == 0) {
        return PARSE_SYNTAX;
    }
    if (n < t.len && n > 2) {
        return take_joined(s, t, known | HAS_DATE, mask);
    }
    int v = to_int(t.data, n);
    if (v >= 1000000000) {
        return PARSE_RANGE;
    }
    enum date_order order = s->io->date_order;
    if (t.len == 3 && (known & HAS_DATE) == HAS_YEAR && v >= 1 && v <= 366) {
        *mask = HAS_DAY_OF_YEAR | HAS_MONTH | HAS_DAY;
        s->day_of_year = v;
        return PARSE_OK;
    }
    switch (known & HAS_DATE) {
    case 0:
        return t.len >= 3 || order == DATE_ORDER_YMD ? set_year(s, v, t.len, mask)
               : order == DATE_ORDER_DMY             ? set_day(s, v, mask)
                                                     : set_month(s, v, mask);
    case HAS_YEAR:
    case HAS_DAY:
        return set_month(s, v, mask);
    case HAS_MONTH:
        return s->has_text_month && (t.len >= 3 || order == DATE_ORDER_YMD)
                   ? set_year(s, v, t.len, mask)
                   : set_day(s, v, mask);
    case HAS_YEAR | HAS_MONTH:
        if (s->has_text_month && t.len >= 3 && s->is_two_digit_year) {
            s->day = s->year; /* the first number was the day after all */
            s->year = v;
            s->is_two_digit_year = false;
            *mask = HAS_DAY;
            return PARSE_OK;
        }
        return set_day(s, v, mask);
    case HAS_MONTH | HAS_DAY:
        return set_year(s, v, t.len, mask);
    default:
        return take_joined(s, t, known, mask);
    }
}

/* Parts of digits or letters with one sign between them. */
static enum parse_result take_date(struct parsed *s, struct slice t, int known, int *mask)
{
    struct slice parts[8];
    int n = 0, part_mask;
    const uint8_t *p = t.data, *end = t.data + t.len;
    *mask = 0;
    while (p < end) {
        while (p < end && !is_alpha(*p) && !is_digit(*p)) {
            p++;
        }
        if (p == end || n == 8) {
            return PARSE_SYNTAX;
        }
        bool is_word = is_alpha(*p);
        const uint8_t *start = p;
        while (p < end && (is_word ? is_alpha(*p) : is_digit(*p))) {
            p++;
        }
        parts[n++] = slice_make(start, (size_t)(p - start));
        p += p < end; /* whatever it is */
    }
    for (int pass = 0; pass < 2; pass++) { /* names first: they say what the numbers are */
        for (int i = 0; i < n; i++) {
            enum parse_result r = PARSE_OK;
            if (is_alpha(parts[i].data[0]) != (pass == 0)) {
                continue;
            }
            if (pass == 0) {
                int value, month = month_of_word(parts[i]);
                if (kind_of_word(parts[i], &value) == WORD_IGNORED) {
                    continue;
                }
                if (month == 0) {
                    return PARSE_SYNTAX;
                }
                s->has_text_month = true;
                r = set_month(s, month, &part_mask);
            } else {
                r = take_number(s, parts[i], known, &part_mask);
            }
            if (r != PARSE_OK || (known & part_mask)) {
                return r != PARSE_OK ? r : PARSE_SYNTAX;
            }
            known |= part_mask;
            *mask |= part_mask;
        }
    }
    return (known & ~(HAS_DAY_OF_YEAR | HAS_ZONE)) == HAS_DATE ? PARSE_OK : PARSE_SYNTAX;
}

/* [+-]hh[:mm[:ss]], [+-]hhmm. */
enum parse_result parse_offset(const uint8_t **pp, const uint8_t *end, int *out_s)
{
    const uint8_t *p = *pp;
    if (p == end || (*p != '-' && *p != '+')) {
        return PARSE_SYNTAX;
    }
    bool is_negative = *p++ == '-';
    size_t n = count_digits(p, end);
    int hour = to_int(p, n), minute = 0, second = 0;
    p += n;
    if (p < end && *p == ':') {
        p++;
        n = count_digits(p, end);
        minute = to_int(p, n);
        p += n;
        if (p < end && *p == ':') {
            p++;
            n = count_digits(p, end);
            second = to_int(p, n);
            p += n;
        }
    } else if (p == end && n > 2) {
        minute = hour % 100;
        hour /= 100;
    }
    if (hour > 15 || minute > 59 || second > 59) {
        return PARSE_ZONE;
    }
    *out_s = (hour * 3600 + minute * 60 + second) * (is_negative ? -1 : 1);
    *pp = p;
    return PARSE_OK;
}

/* digits: what stands behind the sign. */
static enum parse_result take_offset(struct parsed *s, char sign, struct slice digits)
{
    uint8_t text[32] = {(uint8_t)sign};
    if (digits.len >= sizeof text) {
        return PARSE_SYNTAX;
    }
    memcpy(text + 1, digits.data, digits.len);
    const uint8_t *p = text, *end = text + 1 + digits.len;
    enum parse_result r = parse_offset(&p, end, &s->zone_s);
    return r == PARSE_OK && p != end ? PARSE_SYNTAX : r;
}

static struct slice from(struct slice t, const uint8_t *p)
{
    return slice_make(p, (size_t)(t.data + t.len - p));
}

/* "040506-08" */
static enum parse_result take_time_and_offset(struct parsed *s, struct slice t, int *mask)
{
    const uint8_t *minus = memchr(t.data, '-', t.len);
    if ((s->has & HAS_TIME) != 0 || minus == NULL) {
        return PARSE_SYNTAX;
    }
    enum parse_result r = take_offset(s, '-', from(t, minus + 1));
    if (r == PARSE_OK) {
        int known = s->has | (s->is_time_only ? HAS_DATE : 0);
        r = take_joined(s, slice_make(t.data, (size_t)(minus - t.data)), known, mask);
    }
    *mask |= HAS_ZONE;
    return r;
}

static enum parse_result take_zone_name(struct parsed *s, struct slice t, int *mask)
{
    *mask = HAS_ZONE;
    s->zone = (struct named_zone){0};
    s->zone_failure = zone_find(s->io->zones, t, &s->zone.zone, &s->has_named_zone);
    if (s->zone_failure != NULL) {
        return PARSE_UNREADABLE_ZONE;
    }
    return s->has_named_zone ? PARSE_OK : PARSE_UNKNOWN_ZONE;
}

static void set_julian(struct parsed *s, int64_t day)
{
    date_to_ymd(day - JULIAN_2000, &s->year, &s->month, &s->day);
    s->is_julian = true;
}

/* The number behind J (a day and its fraction) or T (a time). */
static enum parse_result take_labelled(struct parsed *s, struct slice t, int *mask)
{
    size_t n = count_digits(t.data, t.data + t.len);
    if (s->before == WORD_TIME) {
        enum parse_result r = take_joined(s, t, s->has | HAS_DATE, mask);
        return r == PARSE_OK && *mask != HAS_TIME ? PARSE_SYNTAX : r;
    }
    if (s->before != WORD_JULIAN || n == 0) {
        return PARSE_SYNTAX;
    }
    if (n > 9) {
        return PARSE_RANGE;
    }
    set_julian(s, to_int(t.data, n));
    *mask = HAS_DATE;
    if (n < t.len) {
        size_t digits = t.len - n - 1 < 17 ? t.len - n - 1 : 17;
        double part = 0;
        for (size_t i = digits; i > 0; i--) {
            part = (part + (t.data[n + i] - '0')) / 10;
        }
        s->time_us = (int64_t)(part * (double)USECS_PER_DAY + 0.5);
        s->hour = 0;
        *mask |= HAS_TIME;
    }
    return PARSE_OK;
}

/* The time of 'now' and its kin by the session's clock; false: it is not known. */
static bool read_now(const struct parsed *s, int64_t *out_utc, int64_t *out_local)
{
    if (s->io->reads_now != NULL) {
        *s->io->reads_now = true;
    }
    *out_utc = s->io->now_us;
    *out_local = timestamp_to_local(s->io->zone, s->io->now_us, NULL);
    return s->io->now_us != 0;
}

static enum parse_result take_word(struct parsed *s, const struct token *t,
                                   const struct token *next, int *mask)
{
    struct named_zone zone;
    int value = 0;
    *mask = 0;
    bool is_zone;
    s->zone_failure = zone_abbreviation(s->io->zones, t->text, &zone, &is_zone);
    if (s->zone_failure != NULL) {
        return PARSE_UNREADABLE_ZONE;
    }
    if (is_zone) {
        s->zone = zone;
        *mask = HAS_ZONE;
        s->has_named_zone = true;
        return PARSE_OK;
    }
    int month = month_of_word(t->text);
    enum word_kind kind = kind_of_word(t->text, &value);
    if (month != 0) {
        *mask = HAS_MONTH;
        bool was_day = (s->has & (HAS_MONTH | HAS_DAY)) == HAS_MONTH && !s->has_text_month;
        if (was_day && s->month >= 1 && s->month <= 31) { /* '8 Jan 1999' */
            s->day = s->month;
            *mask = HAS_DAY;
        }
        s->has_text_month = true;
        s->month = month;
        return PARSE_OK;
    }
    if (is_weekday_word(t->text)) {
        *mask = HAS_WEEKDAY;
        return PARSE_OK;
    }
    switch (kind) {
    case WORD_IGNORED:
        break;
    case WORD_MERIDIAN:
        *mask = HAS_MERIDIAN;
        s->meridian = value;
        break;
    case WORD_ERA:
        *mask = HAS_ERA;
        s->is_bc = value;
        break;
    case WORD_NOW:
    case WORD_EPOCH:
    case WORD_INFINITY:
        *mask = kind != WORD_NOW  ? HAS_SPECIAL /* a time beside it is read and dropped */
                : s->is_time_only ? HAS_TIME
                                  : HAS_DATE | HAS_TIME | HAS_ZONE;
        s->special = kind == WORD_NOW     ? SPECIAL_NOW
                     : kind == WORD_EPOCH ? SPECIAL_EPOCH
                                          : SPECIAL_INFINITY;
        return s->is_time_only && kind != WORD_NOW ? PARSE_SYNTAX : PARSE_OK;
    case WORD_DAY: {
        int64_t utc, local;
        if (s->is_time_only) {
            return PARSE_SYNTAX;
        }
        if (!read_now(s, &utc, &local)) {
            s->lacks_now = true;
        }
        set_julian(s, floor_div(local, USECS_PER_DAY) + value + JULIAN_2000);
        *mask = HAS_DATE;
        s->special = SPECIAL_NONE;
        break;
    }
    case WORD_MIDNIGHT:
        s->special = SPECIAL_NONE;
        s->hour = s->time_us = s->zone_s = 0;
        *mask = HAS_TIME | HAS_ZONE;
        break;
    case WORD_SUMMER:
        s->zone_s += 3600;
        *mask = HAS_SUMMER;
        break;
    case WORD_TIME:
        if ((!s->is_time_only && (s->has & HAS_DATE) != HAS_DATE) || next == NULL ||
            (next->kind != TOKEN_NUMBER && next->kind != TOKEN_TIME && next->kind != TOKEN_DATE)) {
            return PARSE_SYNTAX;
        }
        s->before = kind;
        break;
    case WORD_JULIAN:
    case WORD_UNIT:
        s->before = kind;
        break;
    default: { /* perhaps a zone's name of letters only */
        enum parse_result r = take_zone_name(s, t->text, mask);
        return r == PARSE_OK || s->zone_failure != NULL ? r : PARSE_SYNTAX;
    }
    }
    return PARSE_OK;
}

static enum parse_result take_clock_token(struct parsed *s, struct slice t, int *mask)
{
    struct clock c;
    enum parse_result r = take_clock(t, false, &c);
    if (s->before != WORD_NONE && s->before != WORD_TIME) {
        return PARSE_SYNTAX;
    }
    s->before = WORD_NONE;
    if (r != PARSE_OK) {
        return r;
    }
    *mask = HAS_TIME;
    s->hour = c.hour;
    s->time_us = c.us;
    int64_t most = s->is_time_only ? INT32_MAX : 24; /* of a time it is checked at the end */
    return c.hour > most || (c.hour == most && c.us > 0) ? PARSE_RANGE : PARSE_OK;
}

/* Something with signs in it: a date, "040506-08", or a zone like America/New_York. */
static enum parse_result take_date_token(struct parsed *s, const struct token *tokens, int i, int n,
                                         int *mask)
{
    const struct token *t = &tokens[i];
    bool has_digit = is_digit(t->text.data[0]);
    enum word_kind before = s->before;
    s->before = WORD_NONE;
    if (before == WORD_JULIAN && !s->is_time_only) {
        size_t digits = count_digits(t->text.data, t->text.data + t->text.len);
        set_julian(s, to_int(t->text.data, digits));
        *mask = HAS_DATE | HAS_TIME | HAS_ZONE;
        const uint8_t *sign = t->text.data + digits;
        return digits == t->text.len ? PARSE_SYNTAX
                                     : take_offset(s, (char)*sign, from(t->text, sign + 1));
    }
    bool is_date =
        s->is_time_only
            ? i == 0 && n >= 2 && (tokens[n - 1].kind == TOKEN_DATE || tokens[1].kind == TOKEN_TIME)
            : before == WORD_NONE && (s->has & (HAS_MONTH | HAS_DAY)) != (HAS_MONTH | HAS_DAY);
    if (is_date) {
        return take_date(s, t->text, s->has, mask);
    }
    if (before != WORD_NONE && before != WORD_TIME) {
        return PARSE_SYNTAX;
    }
    return has_digit || before != WORD_NONE ? take_time_and_offset(s, t->text, mask)
                                            : take_zone_name(s, t->text, mask);
}

static enum parse_result take_number_token(struct parsed *s, const struct token *tokens, int i,
                                           int n, int *mask)
{
    struct slice t = tokens[i].text;
    const uint8_t *point = memchr(t.data, '.', t.len);
    int known = s->has | (s->is_time_only ? HAS_DATE : 0);
    if (s->before != WORD_NONE) {
        enum parse_result r = take_labelled(s, t, mask);
        s->before = WORD_NONE;
        return r;
    }
    if (s->is_time_only) {
        if (point != NULL && i == 0 && n >= 2 && tokens[n - 1].kind == TOKEN_DATE) {
            return take_date(s, t, s->has, mask);
        }
        if (point != NULL && point - t.data <= 2) {
            return PARSE_SYNTAX;
        }
        return point != NULL || t.len > 4 ? take_joined(s, t, known, mask)
                                          : take_number(s, t, known, mask);
    }
    if (point != NULL && (s->has & HAS_DATE) == 0) {
        return take_date(s, t, s->has, mask);
    }
    if ((point != NULL && point - t.data > 2) ||
        (point == NULL && t.len >= 6 && ((s->has & HAS_DATE) == 0 || (s->has & HAS_TIME) == 0))) {
        return take_joined(s, t, known, mask);
    }
    return take_number(s, t, known, mask);
}

static enum parse_result take_tokens(struct parsed *s)
{
    enum { ROOM = 152 }; /* PostgreSQL's longest text, without its blanks */
    struct token tokens[TOKENS_MAX];
    int n = datetime_tokens(s->text, ROOM, tokens), mask;
    if (n < 0) {
        return PARSE_SYNTAX;
    }
    for (int i = 0; i < n; i++) {
        const struct token *t = &tokens[i];
        enum parse_result r;
        mask = 0;
        switch (t->kind) {
        case TOKEN_TIME:
            r = take_clock_token(s, t->text, &mask);
            break;
        case TOKEN_SIGNED:
            mask = HAS_ZONE;
            r = take_offset(s, t->sign, t->text);
            break;
        case TOKEN_SIGNED_WORD:
            mask = HAS_SPECIAL;
            s->special = SPECIAL_NEG_INFINITY;
            r = t->sign == '-' && slice_is_word(t->text, "infinity") && !s->is_time_only
                    ? PARSE_OK
                    : PARSE_SYNTAX;
            break;
        case TOKEN_DATE:
            r = take_date_token(s, tokens, i, n, &mask);
            if (r == PARSE_UNKNOWN_ZONE) {
                s->text = t->text;
            }
            break;
        case TOKEN_NUMBER:
            r = take_number_token(s, tokens, i, n, &mask);
            break;
        default:
            r = take_word(s, t, i + 1 < n ? t + 1 : NULL, &mask);
            break;
        }
        if (r != PARSE_OK) {
            return r;
        }
        if (s->has & mask) {
            return PARSE_SYNTAX;
        }
        s->has |= mask;
    }
    return PARSE_OK;
}

/* ---- checks ---- */

static enum parse_result check_date(struct parsed *s)
{
    if ((s->has & HAS_YEAR) != 0 && !s->is_julian) {
        if (s->is_bc) {
            if (s->year <= 0) {
                return PARSE_RANGE;
            }
            s->year = 1 - s->year;
        } else if (s->is_two_digit_year) {
            s->year += s->year < 70 ? 2000 : s->year < 100 ? 1900 : 0;
        } else if (s->year <= 0) {
            return PARSE_RANGE;
        }
    }
    if (s->has & HAS_DAY_OF_YEAR) {
        date_to_ymd(date_from_ymd(s->year, 1, 1) + s->day_of_year - 1, &s->year, &s->month,
                    &s->day);
    }
    if (((s->has & HAS_MONTH) != 0 && (s->month < 1 || s->month > 12)) ||
        ((s->has & HAS_DAY) != 0 && (s->day < 1 || s->day > 31))) {
        return PARSE_DATE_ORDER;
    }
    return (s->has & HAS_DATE) == HAS_DATE && !date_is_valid_ymd(s->year, s->month, s->day)
               ? PARSE_RANGE
               : PARSE_OK;
}

static enum parse_result check_meridian(struct parsed *s)
{
    if (s->meridian != 0) {
        if (s->hour > 12) {
            return PARSE_RANGE;
        }
        s->hour = s->hour % 12 + (s->meridian == 2 ? 12 : 0);
    }
    return PARSE_OK;
}

static enum parse_result parse(struct parsed *s)
{
    enum parse_result r = take_tokens(s);
    if (r != PARSE_OK || s->special == SPECIAL_NOW) {
        return r;
    }
    r = check_date(s);
    if (r == PARSE_OK) {
        r = check_meridian(s);
    }
    bool is_lonely_summer = (s->has & HAS_SUMMER) != 0 && (s->has & HAS_ZONE) == 0;
    return r != PARSE_OK ? r : is_lonely_summer ? PARSE_SYNTAX : s->lacks_now ? PARSE_NO_NOW : r;
}

/* From what the text says to UTC. */
static __int128 to_utc(const struct parsed *s, __int128 local)
{
    if (local < TIMESTAMP_MIN - USECS_PER_DAY || local > TIMESTAMP_END + USECS_PER_DAY) {
        return local; /* out of range either way */
    }
    if (s->has_named_zone) {
        local -= named_zone_offset_us(&s->zone, (int64_t)local, true);
    } else if ((s->has & HAS_ZONE) == 0 && s->io->zone != NULL) {
        struct named_zone here = {.zone = *s->io->zone};
        local -= named_zone_offset_us(&here, (int64_t)local, true);
    }
    return local - s->zone_s * USECS_PER_SEC;
}

/* Fields to a timestamp: in UTC, or as the text has it. Specials are resolved. */
static enum parse_result resolve(struct parsed *s, bool in_utc, __int128 *out_us, bool *is_infinite)
{
    int64_t utc, local;
    *is_infinite = s->special == SPECIAL_INFINITY || s->special == SPECIAL_NEG_INFINITY;
    switch (s->special) {
    case SPECIAL_INFINITY:
        *out_us = TIMESTAMP_INFINITY;
        return PARSE_OK;
    case SPECIAL_NEG_INFINITY:
        *out_us = TIMESTAMP_NEG_INFINITY;
        return PARSE_OK;
    case SPECIAL_EPOCH:
        *out_us = -(__int128)EPOCH_2000_US;
        return PARSE_OK;
    case SPECIAL_NOW:
        if (!read_now(s, &utc, &local)) {
            return PARSE_NO_NOW;
        }
        *out_us = in_utc ? utc : local;
        return PARSE_OK;
    default:
        break;
    }
    if ((s->has & HAS_DATE) != HAS_DATE) {
        return PARSE_SYNTAX;
    }
    *out_us = (__int128)date_from_ymd(s->year, s->month, s->day) * USECS_PER_DAY +
              s->hour * USECS_PER_HOUR + s->time_us;
    if (in_utc) {
        *out_us = to_utc(s, *out_us);
    }
    return PARSE_OK;
}

struct status *date_parse(const struct type_io *io, struct slice text, int64_t *out)
{
    struct parsed s = {.io = io, .text = text};
    __int128 us;
    bool is_infinite;
    enum parse_result r = parse(&s);
    TRY(s.zone_failure);
    s.hour = s.time_us = 0; /* checked and dropped: 24:00 is no next day */
    if (r == PARSE_OK) {
        r = resolve(&s, false, &us, &is_infinite);
    }
    if (r != PARSE_OK) {
        return datetime_error(r, "date", r == PARSE_UNKNOWN_ZONE ? s.text : text);
    }
    if (is_infinite) {
        *out = us > 0 ? DATE_INFINITY : DATE_NEG_INFINITY;
        return NULL;
    }
    int64_t date = (int64_t)(us / USECS_PER_DAY) - (us % USECS_PER_DAY < 0);
    if (!date_in_range(date)) {
        return status_sql(INVALID, "22008", "date out of range: \"%.*s\"", (int)text.len,
                          (const char *)text.data);
    }
    *out = date;
    return NULL;
}

struct status *timestamp_parse(const struct type_io *io, struct slice text, bool with_zone,
                               int64_t *out)
{
    struct parsed s = {.io = io, .text = text};
    __int128 us;
    bool is_infinite;
    enum parse_result r = parse(&s);
    TRY(s.zone_failure);
    if (r == PARSE_OK) {
        r = resolve(&s, with_zone, &us, &is_infinite);
    }
    if (r != PARSE_OK) {
        return datetime_error(r, with_zone ? "timestamp with time zone" : "timestamp",
                              r == PARSE_UNKNOWN_ZONE ? s.text : text);
    }
    if (!is_infinite && (us < TIMESTAMP_MIN || us >= TIMESTAMP_END)) {
        return status_sql(INVALID, "22008", "timestamp out of range: \"%.*s\"", (int)text.len,
                          (const char *)text.data);
    }
    *out = (int64_t)us;
    return NULL;
}

static bool has_changes(const struct zone *z)
{
    int64_t at;
    return zone_next_change(z, INT64_C(-4000000000), &at);
}

/* A zone with summer time wants a date. */
static struct status *parse_time_of_day(struct parsed *s, const char *what, int64_t *out)
{
    struct slice text = s->text;
    enum parse_result r = parse(s);
    TRY(s->zone_failure);
    if (r == PARSE_OK && s->special == SPECIAL_NOW) {
        int64_t utc, local;
        if (!read_now(s, &utc, &local)) {
            return datetime_error(PARSE_NO_NOW, what, text);
        }
        *out = timestamp_to_time(local);
        return NULL;
    }
    int64_t us = r == PARSE_OK ? s->hour * USECS_PER_HOUR + s->time_us : 0;
    if (r == PARSE_OK && (us > USECS_PER_DAY || s->time_us >= USECS_PER_HOUR + USECS_PER_SEC)) {
        r = PARSE_RANGE;
    }
    if (r == PARSE_OK && ((s->has & HAS_TIME) == 0 ||
                          (s->has_named_zone && s->zone.abbreviation == NULL &&
                           (s->has & HAS_DATE) != HAS_DATE && has_changes(&s->zone.zone)))) {
        r = PARSE_SYNTAX;
    }
    if (r != PARSE_OK) {
        return datetime_error(r, what, r == PARSE_UNKNOWN_ZONE ? s->text : text);
    }
    *out = us;
    return NULL;
}

/* A zone is read and dropped. */
struct status *time_parse(const struct type_io *io, struct slice text, int64_t *out)
{
    struct parsed s = {.io = io, .text = text, .is_time_only = true};
    return parse_time_of_day(&s, "time", out);
}

/* A zone, or the session's, has the offset of the date in the text, or of today. */
struct status *timetz_parse(const struct type_io *io, struct slice text, int64_t *out)
{
    struct parsed s = {.io = io, .text = text, .is_time_only = true};
    int64_t time = 0, date = 0, utc, now;
    TRY(parse_time_of_day(&s, "time with time zone", &time));
    if (s.special == SPECIAL_NOW && read_now(&s, &utc, &now)) {
        *out = timetz_make(time, (now - utc) / USECS_PER_SEC);
        return NULL;
    }
    bool goes_by_date =
        s.has_named_zone ? has_changes(&s.zone.zone) : (s.has & HAS_ZONE) == 0 && io->zone != NULL;
    if ((s.has & HAS_DATE) == HAS_DATE) {
        date = date_from_ymd(s.year, s.month, s.day);
    } else if (goes_by_date && read_now(&s, &utc, &now)) {
        date = timestamp_to_date(now);
    }
    __int128 local = (__int128)date * USECS_PER_DAY + time;
    *out = timetz_make(time, (int64_t)(local - to_utc(&s, local)) / USECS_PER_SEC);
    return NULL;
}
