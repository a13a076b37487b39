/* to_char() of timestamps and intervals: formatting by picture. */
#include "datetime_picture.h"
#include "text/pace.h"
#include "types/value.h"

#include <stdlib.h>

static void put_ordinal(struct buf *out, int64_t v, int ordinal)
{
    static const char *const upper[] = {"TH", "ST", "ND", "RD"};
    static const char *const lower[] = {"th", "st", "nd", "rd"};
    if (ordinal == 0) {
        return;
    }
    v = v < 0 ? -v : v;
    int k = (int)(v % 10);
    if (k > 3 || (v / 10) % 10 == 1) {
        k = 0;
    }
    buf_put(out, (ordinal == 1 ? upper : lower)[k], 2);
}

static void put_number(struct buf *out, const struct step *s, int64_t v, int width)
{
    int_output_padded(v, s->fill_mode ? 0 : v < 0 ? width + 1 : width, out);
    put_ordinal(out, v, s->ordinal);
}

enum letter_case { CASE_UPPER, CASE_TITLE, CASE_LOWER };

static void put_name(struct buf *out, const struct step *s, const char *name, size_t len,
                     enum letter_case how, size_t pad)
{
    for (size_t i = 0; i < len; i++) {
        uint8_t c = (uint8_t)name[i];
        bool is_upper = how == CASE_UPPER || (how == CASE_TITLE && i == 0);
        c = ascii_lower(c);
        buf_put_u8(out, is_upper && c >= 'a' && c <= 'z' ? (uint8_t)(c - 32) : c);
    }
    for (size_t i = len; i < pad && !s->fill_mode; i++) {
        buf_put_u8(out, ' ');
    }
}

/* What a picture shows. Of an interval the calendar fields that make no sense are zero. */
struct shown {
    struct datetime_fields f; /* hour may pass 24 for intervals */
    int64_t hour;
    int64_t date;
    bool is_interval;
    const struct zone_span *zone; /* of a timestamptz */
};

/* Behind a decimal point FM drops nothing. */
static void put_digits(struct buf *out, const struct step *s, int v, int width)
{
    int_output_padded(v, width, out);
    put_ordinal(out, v, s->ordinal);
}

/* FF1: tenths, ... */
static void put_fraction(struct buf *out, const struct step *s, int usec)
{
    int digits = s->text.data[2] - '0';
    for (int i = digits; i < 6; i++) {
        usec /= 10;
    }
    put_digits(out, s, usec, digits);
}

static bool put_time_pattern(struct buf *out, const struct step *s, const struct shown *t)
{
    bool pm = t->hour % 24 >= 12;
    int32_t offset_s = t->zone != NULL ? t->zone->offset_s : 0;
    switch (s->pattern) {
    case P_HH24:
        put_number(out, s, t->hour, 2);
        break;
    case P_HH12:
    case P_HH:
        put_number(out, s, t->hour % 12 == 0 ? 12 : t->hour % 12,
                   t->hour < 0 && t->hour % 12 == 0 ? 3 : 2);
        break;
    case P_MI:
        put_number(out, s, t->f.minute, 2);
        break;
    case P_SS:
        put_number(out, s, t->f.second, 2);
        break;
    case P_SSSS:
        put_number(out, s, t->hour * 3600 + t->f.minute * 60 + t->f.second, 1);
        break;
    case P_MS:
        put_digits(out, s, t->f.usec / 1000, 3);
        break;
    case P_US:
        put_digits(out, s, t->f.usec, 6);
        break;
    case P_FF:
        put_fraction(out, s, t->f.usec);
        break;
    case P_FX:
        break;
    case P_AM:
    case P_PM:
        put_str(out, pm ? "PM" : "AM");
        break;
    case P_AM_LOWER:
    case P_PM_LOWER:
        put_str(out, pm ? "pm" : "am");
        break;
    case P_A_M:
    case P_P_M:
        put_str(out, pm ? "P.M." : "A.M.");
        break;
    case P_A_M_LOWER:
    case P_P_M_LOWER:
        put_str(out, pm ? "p.m." : "a.m.");
        break;
    case P_TZ:
    case P_TZ_LOWER:
        for (const char *c = t->zone != NULL ? t->zone->abbreviation : ""; *c != '\0'; c++) {
            buf_put_u8(out, s->pattern == P_TZ ? (uint8_t)*c : ascii_lower((uint8_t)*c));
        }
        break;
    case P_TZH:
        buf_printf(out, "%c%02d", offset_s < 0 ? '-' : '+', abs(offset_s) / 3600);
        break;
    case P_OF:
        buf_printf(out, "%c%0*d", offset_s < 0 ? '-' : '+', s->fill_mode ? 1 : 2,
                   abs(offset_s) / 3600);
        if (offset_s % 3600 != 0) {
            buf_printf(out, ":%02d", abs(offset_s) / 60 % 60);
        }
        break;
    case P_TZM:
        buf_printf(out, "%02d", abs(offset_s) / 60 % 60);
        break;
    default:
        return false;
    }
    return true;
}

/* Years are shown without a sign (BC says it) except for intervals. */
static int64_t shown_year(const struct shown *t, int year)
{
    return t->is_interval || year > 0 ? year : 1 - year;
}

/* Intervals: as wide as the year's sign asks for, whatever is shown. */
static void put_iso_year(struct buf *out, const struct step *s, const struct shown *t, int64_t v,
                         int width)
{
    if (!t->is_interval || s->fill_mode) {
        put_number(out, s, v, width);
        return;
    }
    buf_printf(out, "%0*lld", t->f.year < 0 ? width + 1 : width, (long long)v);
    put_ordinal(out, v, s->ordinal);
}

static bool put_year_pattern(struct buf *out, const struct step *s, const struct shown *t)
{
    int week = 0, iso_year = t->f.year;
    if (s->pattern >= P_IYYY && s->pattern <= P_I) {
        int year, month, day;
        date_to_ymd(t->date, &year, &month, &day);
        iso_week(year, month, day, &week, &iso_year);
    }
    int64_t y = shown_year(t, t->f.year), iy = shown_year(t, iso_year);
    switch (s->pattern) {
    case P_YYYY_COMMA:
        buf_printf(out, "%lld,%03lld", (long long)(y / 1000), (long long)(y % 1000));
        put_ordinal(out, y, s->ordinal);
        break;
    case P_YYYY:
        put_number(out, s, y, 4);
        break;
    case P_YYY:
        put_number(out, s, y % 1000, 3);
        break;
    case P_YY:
        put_number(out, s, y % 100, 2);
        break;
    case P_Y:
        put_number(out, s, y % 10, 1);
        break;
    case P_IYYY:
        put_iso_year(out, s, t, iy, 4);
        break;
    case P_IYY:
        put_iso_year(out, s, t, iy % 1000, 3);
        break;
    case P_IY:
        put_iso_year(out, s, t, iy % 100, 2);
        break;
    case P_I:
        put_iso_year(out, s, t, iy % 10, 1);
        break;
    case P_BC:
    case P_AD:
        put_str(out, t->f.year <= 0 ? "BC" : "AD");
        break;
    case P_B_C:
    case P_A_D:
        put_str(out, t->f.year <= 0 ? "B.C." : "A.D.");
        break;
    case P_BC_LOWER:
    case P_AD_LOWER:
        put_str(out, t->f.year <= 0 ? "bc" : "ad");
        break;
    case P_B_C_LOWER:
    case P_A_D_LOWER:
        put_str(out, t->f.year <= 0 ? "b.c." : "a.d.");
        break;
    case P_CC: {
        int64_t c = t->f.year > 0 ? (t->f.year - 1) / 100 + 1 : t->f.year / 100 - 1;
        if (t->is_interval) {
            c = t->f.year / 100;
        }
        put_number(out, s, c, 2);
        break;
    }
    default:
        return false;
    }
    return true;
}

static void put_date_pattern(struct buf *out, const struct step *s, const struct shown *t)
{
    static const char *const roman[] = {"I",   "II",   "III", "IV", "V",  "VI",
                                        "VII", "VIII", "IX",  "X",  "XI", "XII"};
    const struct datetime_fields *f = &t->f;
    int m = f->month >= 1 && f->month <= 12 ? f->month - 1 : 0;
    int dow = weekday(t->date), week = 0, iso_year = 0;
    int64_t doy = t->is_interval ? ((int64_t)f->year * 12 + f->month) * 30 + f->day
                                 : t->date - date_from_ymd(f->year, 1, 1) + 1;
    enum pattern p = s->pattern;
    if (p == P_IW || p == P_IDDD) {
        iso_week(f->year, f->month, f->day, &week, &iso_year);
    }
    switch (p) {
    case P_MONTH_UPPER:
    case P_MONTH:
    case P_MONTH_LOWER:
        put_name(out, s, month_names[m], strlen(month_names[m]),
                 (enum letter_case)(p - P_MONTH_UPPER), 9);
        break;
    case P_MON_UPPER:
    case P_MON:
    case P_MON_LOWER:
        put_name(out, s, month_names[m], 3, (enum letter_case)(p - P_MON_UPPER), 3);
        break;
    case P_DAY_UPPER:
    case P_DAY:
    case P_DAY_LOWER:
        put_name(out, s, day_names[dow], strlen(day_names[dow]),
                 (enum letter_case)(p - P_DAY_UPPER), 9);
        break;
    case P_DY_UPPER:
    case P_DY:
    case P_DY_LOWER:
        put_name(out, s, day_names[dow], 3, (enum letter_case)(p - P_DY_UPPER), 3);
        break;
    case P_MM:
        put_number(out, s, f->month, 2);
        break;
    case P_DDD:
        put_number(out, s, doy, 3);
        break;
    case P_IDDD:
        put_number(out, s, t->date - iso_week_monday(iso_year, 1) + 1, 3);
        break;
    case P_DD:
        put_number(out, s, f->day, f->day < 0 ? 1 : 2); /* the sign counts here, only here */
        break;
    case P_D:
        put_number(out, s, dow + 1, 1);
        break;
    case P_ID:
        put_number(out, s, dow == 0 ? 7 : dow, 1);
        break;
    case P_W:
        put_number(out, s, (f->day - 1) / 7 + 1, 1);
        break;
    case P_WW:
        put_number(out, s, (doy - 1) / 7 + 1, 2);
        break;
    case P_IW:
        put_number(out, s, week, 2);
        break;
    case P_J:
        put_number(out, s, t->date + JULIAN_2000, 1);
        break;
    case P_Q:
        if (f->month != 0) {
            put_number(out, s, (f->month - 1) / 3 + 1, 1);
        }
        break;
    case P_RM:
    case P_RM_LOWER:
        if (f->month != 0 ||
            f->year != 0) { /* an interval may have whole years, or less than none */
            m = f->month > 0 ? f->month - 1 : f->month < 0 ? 12 + f->month : f->year < 0 ? 0 : 11;
            put_name(out, s, roman[m], strlen(roman[m]), p == P_RM ? CASE_UPPER : CASE_LOWER, 4);
        }
        break;
    default:
        break;
    }
}

static struct status *to_char(const struct shown *t, struct slice picture, struct buf *out)
{
    struct picture pic = {.p = picture.data, .end = picture.data + picture.len};
    struct step s;
    for (struct pace pace = {0}; next_step(&pic, &s);) {
        TRY(pace_add(&pace, STEP_WORK));
        if (s.pattern == P_NONE) {
            buf_put_slice(out, s.text);
        } else if (!put_time_pattern(out, &s, t) && !put_year_pattern(out, &s, t)) {
            put_date_pattern(out, &s, t);
        }
    }
    return NULL;
}

struct status *timestamp_to_char(int64_t ts, const struct zone_span *span, struct slice picture,
                                 struct buf *out)
{
    struct shown t = {.zone = span};
    if (!timestamp_is_finite(ts)) {
        return NULL; /* the caller makes it NULL, as PostgreSQL does */
    }
    timestamp_to_fields(ts, &t.f);
    t.hour = t.f.hour;
    t.date = floor_div(ts, USECS_PER_DAY);
    return to_char(&t, picture, out);
}

/* Patterns that only a date has. */
static bool is_of_calendar(enum pattern p)
{
    return (p >= P_BC && p <= P_MON_LOWER) || (p >= P_DAY_UPPER && p <= P_DY_LOWER) || p == P_D ||
           p == P_ID || p >= P_TZH;
}

struct status *interval_to_char(const struct interval *iv, struct slice picture, struct buf *out)
{
    struct picture pic = {.p = picture.data, .end = picture.data + picture.len};
    struct pace pace = {0};
    for (struct step s; next_step(&pic, &s);) {
        TRY(pace_add(&pace, STEP_WORK));
        if (is_of_calendar(s.pattern)) {
            return status_hint(
                status_sql(INVALID, "22007", "invalid format specification for an interval value"),
                "Intervals are not tied to specific calendar dates.");
        }
    }
    struct shown t = {.is_interval = true};
    t.f.year = iv->months / MONTHS_PER_YEAR;
    t.f.month = iv->months % MONTHS_PER_YEAR;
    t.f.day = iv->days;
    t.hour = iv->us / USECS_PER_HOUR;
    t.f.minute = (int)(iv->us / USECS_PER_MINUTE % 60);
    t.f.second = (int)(iv->us / USECS_PER_SEC % 60);
    t.f.usec = (int)(iv->us % USECS_PER_SEC);
    t.date = date_from_ymd(t.f.year, t.f.month, t.f.day);
    return to_char(&t, picture, out);
}
