/*
 * to_timestamp(text, picture) and to_date(): reading by picture.
 *
 * Each pattern takes its field from the text, and a literal character of the picture any one
 * character, unless FX asks for exact widths: then blanks count. Numbers end with their width where
 * digits may follow, else with the last digit. What the fields mean together is found out at the end.
 */
#include "datetime_picture.h"
#include "text/pace.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

enum { ZONE_HOURS_MAX = 15 };

/* 0: not given, as PostgreSQL has it. */
struct scanned {
    enum date_mode mode;
    int hour, minute, second, second_of_day;
    int msec, usec;
    int day_of_week, day, day_of_year, month, year, year_digits, century, julian;
    int week, week_of_month;
    int is_pm, is_bc;
    int zone_sign, zone_hour, zone_minute;
    bool has_named_zone;
    struct named_zone named_zone; /* by an abbreviation, for TZ */
    int precision; /* of FF1 to FF6 */
    bool is_12_hour;
};

struct scan {
    const struct zone_set *zones;
    struct slice text;
    const char *p;    /* ends with a zero byte */
    int skipped;      /* blanks before a field, more than the picture has */
    bool is_exact;    /* FX */
    bool is_standard; /* literals must match, and neither text nor picture may be left over */
    const struct picture *pic;
    struct step step;
    struct scanned f;
};

static bool is_space(char c)
{
    return is_blank((uint8_t)c);
}

static bool is_separator(char c)
{
    return c > ' ' && c < 0x7f && !is_alpha((uint8_t)c) && !is_digit((uint8_t)c);
}

static void skip_spaces(struct scan *s)
{
    for (; is_space(*s->p); s->p++) {
        s->skipped++;
    }
}

static struct status *bad_value(const struct scan *s, const char *value, size_t len)
{
    return status_sql(INVALID, "22007", "invalid value \"%.*s\" for \"%.*s\"", (int)len, value,
                      (int)s->step.text.len, (const char *)s->step.text.data);
}

static struct status *set_field(const struct scan *s, int *field, int value)
{
    if (*field != 0 && *field != value) {
        return status_detail(
            status_sql(INVALID, "22007",
                       "conflicting values for \"%.*s\" field in formatting string",
                       (int)s->step.text.len, (const char *)s->step.text.data),
            "This value contradicts a previous setting for the same field type.");
    }
    *field = value;
    return NULL;
}

/* Whether no digit may follow the current field: then it is as long as its digits. */
static bool ends_by_itself(const struct scan *s)
{
    struct picture ahead = *s->pic;
    struct step next;
    if (s->step.ordinal != 0 || !next_step(&ahead, &next)) {
        return true;
    }
    return next.kind == STEP_PATTERN ? !next.is_digit : !is_digit(next.text.data[0]);
}

static struct status *needs_width(struct status *st, size_t width, size_t used, const char *verb)
{
    return status_hint(
        status_detail(st, "Field requires %zu characters, but only %zu %s.", width, used, verb),
        "If your source string is not fixed-width, try using the \"FM\" modifier.");
}

/* field may be NULL: the number is only read. *out_len: its characters, with blanks before it. */
static struct status *take_int(struct scan *s, size_t width, int *field, int *out_len)
{
    const char *start = s->p;
    char copy[16];
    while (is_space(*s->p)) {
        s->p++;
    }
    const char *from = s->p;
    size_t left = strnlen(from, width);
    memcpy(copy, from, left);
    copy[left] = 0;
    char *end;
    errno = 0;
    long v;
    if (s->step.fill_mode || ends_by_itself(s)) {
        v = strtol(start, &end, 10);
        s->p = end;
    } else {
        if (left < width) {
            return needs_width(status_sql(INVALID, "22007",
                                          "source string too short for \"%.*s\" formatting field",
                                          (int)s->step.text.len, (const char *)s->step.text.data),
                               width, left, "remain");
        }
        v = strtol(copy, &end, 10);
        size_t used = (size_t)(end - copy);
        if (used > 0 && used < width) {
            return needs_width(bad_value(s, copy, left), width, used, "could be parsed");
        }
        s->p += used;
    }
    if (s->p == start) {
        return status_detail(bad_value(s, copy, left), "Value must be an integer.");
    }
    if (errno == ERANGE || v < INT_MIN || v > INT_MAX) {
        return status_detail(status_sql(INVALID, "22008",
                                        "value for \"%.*s\" in source string is out of range",
                                        (int)s->step.text.len, (const char *)s->step.text.data),
                             "Value must be in the range %d to %d.", INT_MIN, INT_MAX);
    }
    if (out_len != NULL) {
        *out_len = (int)(s->p - start);
    }
    return field != NULL ? set_field(s, field, (int)v) : NULL;
}

/* As wide as the pattern's name. */
static struct status *take(struct scan *s, int *field)
{
    return take_int(s, s->step.text.len, field, NULL);
}

/* The first of the words that the text begins with; len: of that many characters, 0: of all. */
static struct status *take_word(struct scan *s, const char *const *words, int n, size_t len,
                                int *out)
{
    for (int i = 0; i < n; i++) {
        size_t want = len != 0 ? len : strlen(words[i]), k = 0;
        while (k < want && s->p[k] != 0 &&
               ascii_lower((uint8_t)s->p[k]) == ascii_lower((uint8_t)words[i][k])) {
            k++;
        }
        if (k == want) {
            s->p += want;
            *out = i;
            return NULL;
        }
    }
    return status_detail(bad_value(s, s->p, strcspn(s->p, " \t\n\r\f\v")),
                         "The given value did not match any of the allowed values for this field.");
}

/* Digits behind the decimal point: 25 is .25. */
static struct status *take_fraction(struct scan *s, int width, int *field)
{
    int len;
    TRY(take_int(s, (size_t)width, field, &len));
    int digits = s->step.pattern == P_MS ? 3 : 6;
    for (; len < digits; len++) {
        *field *= 10;
    }
    return NULL;
}

/* One or two digits, or three, mean the year that is nearest to 2020. */
static struct status *take_year(struct scan *s)
{
    int len, digits = (int)s->step.text.len, *year = &s->f.year;
    TRY(take_int(s, (size_t)digits, year, &len));
    if (digits < 4 && len < 4) {
        *year += *year < 70     ? 2000
                 : *year < 100  ? 1900
                 : *year < 520  ? 2000
                 : *year < 1000 ? 1000
                                : 0;
    }
    s->f.year_digits = digits;
    return NULL;
}

static struct status *take_year_comma(struct scan *s)
{
    int thousands, years, len = 0;
    if (sscanf(s->p, "%d,%03d%n", &thousands, &years, &len) < 2 || abs(thousands) > 2000000) {
        return status_sql(INVALID, "22007", "invalid input string for \"Y,YYY\"");
    }
    TRY(set_field(s, &s->f.year, thousands * 1000 + years));
    s->f.year_digits = 4;
    s->p += len;
    return NULL;
}

static struct status *take_zone_hour(struct scan *s)
{
    if (*s->p == '+' || *s->p == '-' || *s->p == ' ') {
        s->f.zone_sign = *s->p++ == '-' ? -1 : 1;
    } else { /* the minus may have gone as a separator */
        s->f.zone_sign = s->skipped > 0 && s->p[-1] == '-' ? -1 : 1;
    }
    return take_int(s, 2, &s->f.zone_hour, NULL);
}

/* OF: hours, and perhaps minutes. */
static struct status *take_offset(struct scan *s)
{
    TRY(take_zone_hour(s));
    if (*s->p != ':') {
        return NULL;
    }
    s->p++;
    return take_int(s, 2, &s->f.zone_minute, NULL);
}

/* TZ: the longest abbreviation that the text begins with, or an offset. */
static struct status *take_zone(struct scan *s)
{
    enum { ABBREVIATION_MAX = 10 };
    if (!is_alpha((uint8_t)*s->p)) {
        return take_offset(s);
    }
    for (size_t len = strnlen(s->p, ABBREVIATION_MAX); len > 0; len--) {
        bool is_found;
        TRY(zone_abbreviation(s->zones, slice_make(s->p, len), &s->f.named_zone, &is_found));
        if (is_found) {
            s->f.has_named_zone = true;
            s->f.zone_sign = 0;
            s->p += len;
            return NULL;
        }
    }
    return status_detail(bad_value(s, s->p, strlen(s->p)),
                         "Time zone abbreviation is not recognized.");
}

static struct status *take_time_field(struct scan *s)
{
    static const char *const am[] = {"am", "pm"}, *const a_m[] = {"a.m.", "p.m."};
    struct scanned *f = &s->f;
    enum pattern p = s->step.pattern;
    int v;
    switch (p) {
    case P_HH24:
        return take_int(s, 2, &f->hour, NULL);
    case P_HH12:
    case P_HH:
        f->is_12_hour = true;
        return take_int(s, 2, &f->hour, NULL);
    case P_MI:
        return take(s, &f->minute);
    case P_SS:
        return take(s, &f->second);
    case P_SSSS:
        return take(s, &f->second_of_day);
    case P_MS:
        return take_fraction(s, 3, &f->msec);
    case P_US:
        return take_fraction(s, 6, &f->usec);
    case P_FF:
        f->precision = s->step.text.data[2] - '0';
        return take_fraction(s, f->precision, &f->usec);
    case P_AM:
    case P_PM:
    case P_AM_LOWER:
    case P_PM_LOWER:
    case P_A_M:
    case P_P_M:
    case P_A_M_LOWER:
    case P_P_M_LOWER: {
        bool with_points = memchr(s->step.text.data, '.', s->step.text.len) != NULL;
        TRY(take_word(s, with_points ? a_m : am, 2, 0, &v));
        f->is_12_hour = true;
        return set_field(s, &f->is_pm, v);
    }
    case P_TZH:
        return take_zone_hour(s);
    case P_TZM:
        f->zone_sign = f->zone_sign != 0 ? f->zone_sign : 1;
        return take_int(s, 2, &f->zone_minute, NULL);
    case P_OF:
        return take_offset(s);
    default:
        return take_zone(s);
    }
}

static struct status *take_month_or_day_name(struct scan *s)
{
    static const char *const roman[] = {"xii", "xi", "x",  "ix",  "viii", "vii",
                                        "vi",  "v",  "iv", "iii", "ii",   "i"};
    int v;
    switch (s->step.pattern) {
    case P_MONTH_UPPER:
    case P_MONTH:
    case P_MONTH_LOWER:
        TRY(take_word(s, month_names, 12, 0, &v));
        return set_field(s, &s->f.month, v + 1);
    case P_MON_UPPER:
    case P_MON:
    case P_MON_LOWER:
        TRY(take_word(s, month_names, 12, 3, &v));
        return set_field(s, &s->f.month, v + 1);
    case P_RM:
    case P_RM_LOWER:
        TRY(take_word(s, roman, 12, 0, &v));
        return set_field(s, &s->f.month, 12 - v);
    case P_DY_UPPER:
    case P_DY:
    case P_DY_LOWER:
        TRY(take_word(s, day_names, 7, 3, &v));
        break;
    default:
        TRY(take_word(s, day_names, 7, 0, &v));
        break;
    }
    TRY(set_field(s, &s->f.day_of_week, v));
    s->f.day_of_week++;
    return NULL;
}

static struct status *take_date_field(struct scan *s)
{
    static const char *const ad[] = {"ad", "bc"}, *const a_d[] = {"a.d.", "b.c."};
    struct scanned *f = &s->f;
    int v;
    switch (s->step.pattern) {
    case P_BC:
    case P_AD:
    case P_BC_LOWER:
    case P_AD_LOWER:
        TRY(take_word(s, ad, 2, 0, &v));
        return set_field(s, &f->is_bc, v);
    case P_B_C:
    case P_A_D:
    case P_B_C_LOWER:
    case P_A_D_LOWER:
        TRY(take_word(s, a_d, 2, 0, &v));
        return set_field(s, &f->is_bc, v);
    case P_YYYY_COMMA:
        return take_year_comma(s);
    case P_YYYY:
    case P_YYY:
    case P_YY:
    case P_Y:
    case P_IYYY:
    case P_IYY:
    case P_IY:
    case P_I:
        return take_year(s);
    case P_MM:
        return take(s, &f->month);
    case P_DDD:
        return take(s, &f->day_of_year);
    case P_IDDD:
        return take_int(s, 3, &f->day_of_year, NULL);
    case P_DD:
        return take(s, &f->day);
    case P_D:
        return take(s, &f->day_of_week);
    case P_ID: /* Monday is 1, but 2 in a Gregorian week */
        TRY(take_int(s, 1, &f->day_of_week, NULL));
        f->day_of_week = f->day_of_week % 7 + 1;
        return NULL;
    case P_WW:
    case P_IW:
        return take(s, &f->week);
    case P_W:
        return take(s, &f->week_of_month);
    case P_Q: /* read, and not used: it says too little */
        return take(s, NULL);
    case P_CC:
        return take(s, &f->century);
    case P_J:
        return take(s, &f->julian);
    default:
        return take_month_or_day_name(s);
    }
}

static struct status *check_mode(struct scan *s)
{
    enum date_mode mode = s->step.mode;
    if (mode != DATE_ANY && s->f.mode != DATE_ANY && mode != s->f.mode) {
        return status_hint(
            status_sql(INVALID, "22007", "invalid combination of date conventions"),
            "Do not mix Gregorian and ISO week date conventions in a formatting template.");
    }
    s->f.mode = mode != DATE_ANY ? mode : s->f.mode;
    return NULL;
}

static void skip_character(struct scan *s)
{
    size_t left = (size_t)(s->text.data + s->text.len - (const uint8_t *)s->p);
    s->p += left > 0 ? utf8_prefix(slice_make((const uint8_t *)s->p, left), 1) : 0;
}

static void pass_literal(struct scan *s)
{
    if (s->is_exact) {
        skip_character(s);
    } else if (s->step.kind == STEP_CHAR) {
        if (s->skipped > 0) { /* it may belong to the next field */
            s->skipped--;
        } else {
            skip_character(s);
        }
    } else {
        s->skipped--;
        if (is_space(*s->p) || is_separator(*s->p)) {
            s->p++;
            s->skipped++;
        }
    }
}

static struct status *match_literal(struct scan *s)
{
    struct slice want = s->step.text;
    if (strncmp(s->p, (const char *)want.data, want.len) != 0) {
        return status_sql(INVALID, "22007", "unmatched format %s \"%.*s\"",
                          s->step.kind == STEP_CHAR ? "character" : "separator", (int)want.len,
                          (const char *)want.data);
    }
    return NULL;
}

static struct status *check_all_used(struct scan *s, struct picture *pic)
{
    struct step step;
    if (next_step(pic, &step)) {
        return status_sql(INVALID, "22007", "input string is too short for datetime format");
    }
    skip_spaces(s);
    return *s->p == 0
               ? NULL
               : status_sql(INVALID, "22007",
                            "trailing characters remain in input string after datetime format");
}

static bool is_of_time(enum pattern pattern)
{
    return pattern <= P_P_M_LOWER || pattern >= P_TZH;
}

static struct status *scan_steps(struct scan *s, struct picture *pic)
{
    struct step *step = &s->step;
    s->pic = pic;
    struct pace pace = {0};
    for (bool is_first = true; *s->p != 0 && next_step(pic, step); is_first = false) {
        TRY(pace_add(&pace, STEP_WORK));
        if (!s->is_exact && step->pattern != P_FX && (step->kind == STEP_PATTERN || is_first)) {
            skip_spaces(s);
        }
        if (step->kind != STEP_PATTERN) {
            TRY(s->is_standard ? match_literal(s) : NULL);
            pass_literal(s);
            continue;
        }
        TRY(check_mode(s));
        if (step->pattern == P_FX) {
            s->is_exact = true;
        } else {
            TRY(is_of_time(step->pattern) ? take_time_field(s) : take_date_field(s));
            if (step->ordinal != 0 && step->is_digit && step->pattern != P_TZM) { /* "2nd" */
                skip_character(s);
                skip_character(s);
            }
        }
        if (!s->is_exact) {
            s->skipped = 0;
            skip_spaces(s);
        }
    }
    return s->is_standard ? check_all_used(s, pic) : NULL;
}

/* ---- what the fields mean ---- */

static struct status *hour_of(const struct scanned *f, int *hour)
{
    if (!f->is_12_hour) {
        return NULL;
    }
    if (*hour < 1 || *hour > 12) {
        return status_hint(
            status_sql(INVALID, "22007", "hour \"%d\" is invalid for the 12-hour clock", *hour),
            "Use the 24-hour clock, or give an hour between 1 and 12.");
    }
    *hour = *hour % 12 + (f->is_pm ? 12 : 0);
    return NULL;
}

/* Astronomical: 0 is 1 BC. The 21st century runs from 2001 to 2100, the sixth BC from 600 to 501. */
static int year_of(const struct scanned *f)
{
    int century = f->is_bc ? -f->century : f->century;
    if (f->year == 0) {
        return f->century == 0 ? 0 : century >= 0 ? (century - 1) * 100 + 1 : century * 100 + 1;
    }
    if (f->century != 0 && f->year_digits <= 2) {
        int year = f->year % 100;
        if (year == 0) {
            return century * 100 + (century >= 0 ? 0 : 1);
        }
        return century >= 0 ? (century - 1) * 100 + year : (century + 1) * 100 - year + 1;
    }
    int year = f->is_bc ? -f->year : f->year;
    return year < 0 ? year + 1 : year;
}

/* From the day of the year, where month and day are not told. */
static struct status *month_of_day(const struct scanned *f, int day_of_year, int *year, int *month,
                                   int *day)
{
    if (*year == 0 && !f->is_bc) {
        return status_sql(INVALID, "22007",
                          "cannot calculate day of year without year information");
    }
    if (f->mode == DATE_ISO_WEEK) {
        date_to_ymd(iso_week_monday(*year, 1) - 1 + day_of_year, year, month, day);
        return NULL;
    }
    int m = 1, before = 0;
    for (; m <= 12 && day_of_year > before + days_in_month(*year, m); m++) {
        before += days_in_month(*year, m);
    }
    *month = *month <= 1 ? m : *month;
    *day = *day <= 1 ? day_of_year - before : *day;
    return NULL;
}

/* So large that sums of days and years would not fit an int. */
static bool is_beyond(int v, int times)
{
    return v > INT_MAX / 4 / times || v < -INT_MAX / 4 / times;
}

/* The date as PostgreSQL puts it together: later fields overwrite earlier ones. Without a year the
 * days behind a month's end are those of the next. */
static struct status *date_of(const struct scanned *f, struct slice text, int64_t *out)
{
    bool needs_year = f->julian == 0;
    if ((needs_year && (is_beyond(f->year, 1) || is_beyond(f->century, 100))) ||
        is_beyond(f->week, 7) || is_beyond(f->week_of_month, 7) || is_beyond(f->day_of_year, 1)) {
        return datetime_error(PARSE_RANGE, "timestamp", text);
    }
    int year = needs_year ? year_of(f) : 0, month = 1, day = 1, day_of_year = f->day_of_year;
    bool has_year = f->year != 0 || f->century != 0, has_date = has_year;
    if (f->julian != 0) {
        date_to_ymd((int64_t)f->julian - JULIAN_2000, &year, &month, &day);
        has_date = true;
    }
    if (f->week != 0 && f->mode == DATE_ISO_WEEK) {
        int64_t monday = iso_week_monday(year, f->week);
        int after = f->day_of_week == 0 ? 0 : f->day_of_week > 1 ? f->day_of_week - 2 : 6;
        date_to_ymd(monday + after, &year, &month, &day);
        has_date = true;
    } else if (f->week != 0) {
        day_of_year = (f->week - 1) * 7 + 1;
    }
    if (f->week_of_month != 0 || f->day != 0) {
        day = f->week_of_month != 0 ? (f->week_of_month - 1) * 7 + 1 : f->day;
        has_date = true;
    }
    if (f->month != 0) {
        month = f->month;
        has_date = true;
    }
    if (day_of_year != 0 && (month <= 1 || day <= 1)) {
        TRY(month_of_day(f, day_of_year, &year, &month, &day));
        has_date = true;
    }
    if (has_date && (month < 1 || month > 12 || day < 1 || day > 31 ||
                     (has_year && !date_is_valid_ymd(year, month, day)))) {
        return datetime_error(PARSE_RANGE, "timestamp", text);
    }
    *out = date_from_ymd(year, month, day);
    return NULL;
}

static struct status *meaning_of(const struct scanned *f, struct slice text, int64_t *out_date,
                                 int64_t *out_time)
{
    int seconds = f->second_of_day;
    int hour = f->hour != 0 ? f->hour : seconds / 3600,
        minute = f->minute != 0 ? f->minute : seconds / 60 % 60,
        second = f->second != 0 ? f->second : seconds % 60;
    int64_t fraction = (int64_t)f->msec * 1000 + f->usec;
    TRY(hour_of(f, &hour));
    TRY(date_of(f, text, out_date));
    if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59 ||
        fraction < 0 || fraction >= USECS_PER_SEC) {
        return datetime_error(PARSE_RANGE, "timestamp", text);
    }
    *out_time =
        hour * USECS_PER_HOUR + minute * USECS_PER_MINUTE + second * USECS_PER_SEC + fraction;
    return NULL;
}

static struct status *scan_text(const struct zone_set *zones, struct slice text,
                                struct slice picture, bool is_standard, struct scanned *out,
                                int64_t *out_date, int64_t *out_time)
{
    struct picture pic = {.p = picture.data, .end = picture.data + picture.len};
    struct buf copy = {0};
    buf_put_slice(&copy, text);
    buf_put_u8(&copy, 0);
    struct scan s = {.zones = zones,
                     .text = slice_make(copy.data, text.len),
                     .p = (const char *)copy.data,
                     .is_exact = is_standard,
                     .is_standard = is_standard};
    struct status *st = scan_steps(&s, &pic);
    buf_deinit(&copy);
    TRY(st);
    *out = s.f;
    TRY(meaning_of(&s.f, text, out_date, out_time));
    if (s.f.zone_sign != 0 && (s.f.zone_hour < 0 || s.f.zone_hour > ZONE_HOURS_MAX ||
                               s.f.zone_minute < 0 || s.f.zone_minute > 59)) {
        return datetime_error(PARSE_ZONE, "timestamp", text);
    }
    return NULL;
}

struct status *timestamp_from_char(const struct type_io *io, struct slice text, struct slice picture,
                                   int64_t *out)
{
    struct scanned f;
    int64_t date, time;
    const struct zone *z = io != NULL ? io->zone : NULL;
    TRY(scan_text(io_zones(io), text, picture, false, &f, &date, &time));
    int64_t offset = f.zone_sign * (f.zone_hour * INT64_C(3600) + f.zone_minute * INT64_C(60));
    __int128 us = (__int128)date * USECS_PER_DAY + time - (__int128)offset * USECS_PER_SEC;
    if (us < TIMESTAMP_MIN || us >= TIMESTAMP_END) {
        return status_sql(INVALID, "22008", "timestamp out of range");
    }
    bool is_named = f.has_named_zone && f.zone_sign == 0;
    us -= is_named ? named_zone_offset_us(&f.named_zone, (int64_t)us, true) : 0;
    TRY(timestamp_from_local(f.zone_sign != 0 || is_named ? NULL : z, (int64_t)us, out));
    if (f.precision != 0) {
        *out = timestamp_apply_typmod(*out, f.precision);
    }
    return NULL;
}

struct status *date_from_char(struct slice text, struct slice picture, int64_t *out)
{
    struct scanned f;
    int64_t time;
    TRY(scan_text(NULL, text, picture, false, &f, out, &time)); /* A date ignores the zone. */
    if (!date_in_range(*out)) {
        TRY(utf8_check(text));
        return status_sql(INVALID, "22008", "date out of range: \"%.*s\"",
                          (int)utf8_prefix(text, 500), (const char *)text.data);
    }
    return NULL;
}

static struct status *type_of_picture(struct slice picture, struct pictured *out)
{
    struct picture pic = {.p = picture.data, .end = picture.data + picture.len};
    bool has_date = false, has_time = false;
    *out = (struct pictured){0};
    struct pace pace = {0};
    for (struct step step; next_step(&pic, &step);) {
        TRY(pace_add(&pace, STEP_WORK));
        if (step.kind == STEP_PATTERN) {
            out->has_zone |= step.pattern >= P_TZH;
            has_time |= step.pattern <= P_P_M_LOWER && step.pattern != P_FX;
            has_date |= !is_of_time(step.pattern);
        } else if (!pic.in_quotes && strchr("-./,':; ", step.text.data[0]) == NULL) {
            return status_sql(UNSUPPORTED, "22007", "invalid datetime format separator: \"%.*s\"",
                              (int)step.text.len, (const char *)step.text.data);
        }
    }
    if (!has_time && (!has_date || out->has_zone)) {
        return status_sql(INVALID, "22007", "datetime format is %s not timed",
                          has_date ? "zoned but" : "not dated and");
    }
    out->type = !has_time ? TYPE_DATE : has_date ? TYPE_TIMESTAMP : TYPE_TIME;
    return NULL;
}

struct status *datetime_from_picture(const struct zone_set *zones, struct slice text,
                                     struct slice picture, struct pictured *out)
{
    struct scanned f;
    int64_t date, time;
    TRY(type_of_picture(picture, out));
    TRY(scan_text(zones, text, picture, true, &f, &date, &time));
    if (!date_in_range(date) ||
        (out->type == TYPE_TIMESTAMP && date >= TIMESTAMP_END / USECS_PER_DAY)) {
        return status_sql(INVALID, "22008", "%s out of range", type_find(out->type)->name);
    }
    time = f.precision != 0 ? time_apply_typmod(time, f.precision) : time;
    out->local = out->type == TYPE_DATE   ? date
                 : out->type == TYPE_TIME ? time
                                          : date * USECS_PER_DAY + time;
    out->east_s = f.zone_sign * (f.zone_hour * 3600 + f.zone_minute * 60);
    if (f.has_named_zone && f.zone_sign == 0) {
        out->east_s = (int32_t)(named_zone_offset_us(&f.named_zone, out->local, true) / USECS_PER_SEC);
    }
    return NULL;
}
