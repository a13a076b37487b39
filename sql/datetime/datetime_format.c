/*
 * Text output of dates, times and intervals, in each of PostgreSQL's DateStyles and IntervalStyles.
 * Years are counted as people do: 0 is 1 BC, and BC stands at the end.
 */
#include "datetime_internal.h"

#include "base/zone.h"

#include <stdlib.h>

static void put_fraction(struct buf *out, int64_t usec)
{
    if (usec == 0) {
        return;
    }
    buf_put_u8(out, '.');
    int_output_padded(usec, 6, out);
    while (out->data[out->len - 1] == '0') {
        out->len--;
    }
}

static void put_time(struct buf *out, int64_t us)
{
    int_output_padded(us / USECS_PER_HOUR, 2, out);
    buf_put_u8(out, ':');
    int_output_padded(us / USECS_PER_MINUTE % 60, 2, out);
    buf_put_u8(out, ':');
    int_output_padded(us / USECS_PER_SEC % 60, 2, out);
    put_fraction(out, us % USECS_PER_SEC);
}

static int64_t shown_year(int year)
{
    return year > 0 ? year : 1 - (int64_t)year;
}

/* ---- dates and timestamps ---- */

/* Three parts joined by a sign, the year last. */
static void put_parts(struct buf *out, int a, int b, int64_t year, uint8_t sign)
{
    int_output_padded(a, 2, out);
    buf_put_u8(out, sign);
    int_output_padded(b, 2, out);
    buf_put_u8(out, sign);
    int_output_padded(year, 4, out);
}

static void put_date(const struct type_io *io, struct buf *out, int year, int month, int day)
{
    bool day_first = io->date_order == DATE_ORDER_DMY || io->date_style == DATE_STYLE_GERMAN;
    int a = day_first ? day : month, b = day_first ? month : day;
    switch (io->date_style) {
    case DATE_STYLE_SQL:
        put_parts(out, a, b, shown_year(year), '/');
        break;
    case DATE_STYLE_GERMAN:
        put_parts(out, a, b, shown_year(year), '.');
        break;
    case DATE_STYLE_POSTGRES:
        put_parts(out, a, b, shown_year(year), '-');
        break;
    default:
        int_output_padded(shown_year(year), 4, out);
        buf_put_u8(out, '-');
        int_output_padded(month, 2, out);
        buf_put_u8(out, '-');
        int_output_padded(day, 2, out);
        break;
    }
}

void date_format(const struct type_io *io, int64_t d, struct buf *out)
{
    int y, m, day;
    if (!date_is_finite(d)) {
        put_str(out, d > 0 ? "infinity" : "-infinity");
        return;
    }
    date_to_ymd(d, &y, &m, &day);
    put_date(io, out, y, m, day);
    if (y <= 0) {
        put_str(out, " BC");
    }
}

void time_format(int64_t t, struct buf *out)
{
    put_time(out, t);
}

/* "+02", "-03:30", "+00:53:28" */
void offset_format(int32_t offset_s, struct buf *out)
{
    int s = abs(offset_s);
    buf_put_u8(out, offset_s < 0 ? '-' : '+');
    int_output_padded(s / 3600, 2, out);
    if (s % 3600 != 0) {
        buf_put_u8(out, ':');
        int_output_padded(s / 60 % 60, 2, out);
    }
    if (s % 60 != 0) {
        buf_put_u8(out, ':');
        int_output_padded(s % 60, 2, out);
    }
}

void timestamp_format(const struct type_io *io, int64_t ts, bool with_zone, struct buf *out)
{
    int y, m, day;
    struct zone_span span = {0};
    if (!timestamp_is_finite(ts)) {
        put_str(out, ts > 0 ? "infinity" : "-infinity");
        return;
    }
    if (with_zone && (io->zone != NULL || io->date_style != DATE_STYLE_ISO)) {
        ts = timestamp_to_local(io->zone, ts, &span);
    }
    int64_t date = floor_div(ts, USECS_PER_DAY);
    date_to_ymd(date, &y, &m, &day);
    if (io->date_style == DATE_STYLE_POSTGRES) { /* Thu Jul 01 14:00:00 2021 CEST */
        bool day_first = io->date_order == DATE_ORDER_DMY;
        buf_printf(out, "%.3s ", day_names[weekday(date)]);
        if (day_first) {
            buf_printf(out, "%02d %.3s ", day, month_names[m - 1]);
        } else {
            buf_printf(out, "%.3s %02d ", month_names[m - 1], day);
        }
        put_time(out, floor_mod(ts, USECS_PER_DAY));
        buf_put_u8(out, ' ');
        int_output_padded(shown_year(y), 4, out);
    } else {
        put_date(io, out, y, m, day);
        buf_put_u8(out, ' ');
        put_time(out, floor_mod(ts, USECS_PER_DAY));
    }
    if (with_zone) {
        if (io->date_style == DATE_STYLE_ISO) {
            offset_format(span.offset_s, out);
        } else {
            buf_printf(out, " %.10s", span.abbreviation);
        }
    }
    if (y <= 0) {
        put_str(out, " BC");
    }
}

/* ---- intervals ---- */

struct parts { /* of an interval; -INT64_MIN does not exist, so each part has its own sign */
    int years, months, days;
    int64_t hours;
    int minutes, seconds, usec;
};

static struct parts interval_parts(const struct interval *iv)
{
    return (struct parts){
        .years = iv->months / MONTHS_PER_YEAR,
        .months = iv->months % MONTHS_PER_YEAR,
        .days = iv->days,
        .hours = iv->us / USECS_PER_HOUR,
        .minutes = (int)(iv->us / USECS_PER_MINUTE % 60),
        .seconds = (int)(iv->us / USECS_PER_SEC % 60),
        .usec = (int)(iv->us % USECS_PER_SEC),
    };
}

static void put_seconds(struct buf *out, const struct parts *p, int width)
{
    int_output_padded(abs(p->seconds), width, out);
    put_fraction(out, abs(p->usec));
}

static void put_clock(struct buf *out, const struct parts *p, int width)
{
    int_output_padded(llabs(p->hours), width, out);
    buf_put_u8(out, ':');
    int_output_padded(abs(p->minutes), 2, out);
    buf_put_u8(out, ':');
    put_seconds(out, p, 2);
}

/* " 3 days": a plus sign follows a negative part, as signs are not carried over. */
static void put_part(struct buf *out, int64_t v, const char *unit, bool *is_first,
                     bool *was_negative)
{
    if (v == 0) {
        return;
    }
    buf_printf(out, "%s%s%lld %s%s", *is_first ? "" : " ", *was_negative && v > 0 ? "+" : "",
               (long long)v, unit, v != 1 ? "s" : "");
    *was_negative = v < 0;
    *is_first = false;
}

/* 1 year 2 mons -3 days +04:05:06.7 */
static void format_postgres(const struct parts *p, int64_t us, struct buf *out)
{
    bool is_first = true, was_negative = false;
    put_part(out, p->years, "year", &is_first, &was_negative);
    put_part(out, p->months, "mon", &is_first, &was_negative);
    put_part(out, p->days, "day", &is_first, &was_negative);
    if (!is_first && us == 0) {
        return;
    }
    if (!is_first) {
        buf_put_u8(out, ' ');
    }
    if (us < 0) {
        buf_put_u8(out, '-');
    } else if (was_negative) {
        buf_put_u8(out, '+');
    }
    put_clock(out, p, 2);
}

/* The first part that is not zero says whether all is "ago"; the others count against it. */
static void put_verbose(struct buf *out, int64_t v, const char *unit, int *sign)
{
    if (v == 0) {
        return;
    }
    if (*sign == 0) {
        *sign = v < 0 ? -1 : 1;
    }
    v *= *sign;
    buf_printf(out, " %lld %s%s", (long long)v, unit, v == 1 ? "" : "s");
}

/* @ 1 year 2 mons -3 days 4 hours 5 mins 6.7 secs ago */
static void format_verbose(const struct parts *p, struct buf *out)
{
    int sign = 0;
    buf_put_u8(out, '@');
    put_verbose(out, p->years, "year", &sign);
    put_verbose(out, p->months, "mon", &sign);
    put_verbose(out, p->days, "day", &sign);
    put_verbose(out, p->hours, "hour", &sign);
    put_verbose(out, p->minutes, "min", &sign);
    if (p->seconds != 0 || p->usec != 0) {
        int own = p->seconds < 0 || p->usec < 0 ? -1 : 1;
        sign = sign == 0 ? own : sign;
        put_str(out, own != sign ? " -" : " ");
        put_seconds(out, p, 1);
        put_str(out, abs(p->seconds) != 1 || p->usec != 0 ? " secs" : " sec");
    }
    if (sign == 0) {
        put_str(out, " 0");
    } else if (sign < 0) {
        put_str(out, " ago");
    }
}

/* SQL's year-month and day-time intervals; what is neither is written with a sign to each part. */
static void format_sql(const struct parts *p, struct buf *out)
{
    bool has_months = p->years != 0 || p->months != 0;
    bool has_clock = p->hours != 0 || p->minutes != 0 || p->seconds != 0 || p->usec != 0;
    bool clock_negative = p->hours < 0 || p->minutes < 0 || p->seconds < 0 || p->usec < 0;
    bool months_negative = p->years < 0 || p->months < 0;
    bool has_negative = months_negative || p->days < 0 || clock_negative;
    bool has_positive =
        p->years > 0 || p->months > 0 || p->days > 0 || (has_clock && !clock_negative);
    if (!has_negative && !has_positive) {
        buf_put_u8(out, '0');
        return;
    }
    if ((has_negative && has_positive) || (has_months && (p->days != 0 || has_clock))) {
        buf_printf(out, "%c%d-%d %c%lld %c", months_negative ? '-' : '+', abs(p->years),
                   abs(p->months), p->days < 0 ? '-' : '+', llabs(p->days),
                   clock_negative ? '-' : '+');
        put_clock(out, p, 1);
        return;
    }
    if (has_negative) {
        buf_put_u8(out, '-');
    }
    if (has_months) {
        buf_printf(out, "%d-%d", abs(p->years), abs(p->months));
        return;
    }
    if (p->days != 0) {
        buf_printf(out, "%lld ", llabs(p->days));
    }
    put_clock(out, p, 1);
}

static void put_iso(struct buf *out, int64_t v, char unit)
{
    if (v != 0) {
        buf_printf(out, "%lld%c", (long long)v, unit);
    }
}

/* P1Y2M-3DT4H5M6.7S */
static void format_iso(const struct parts *p, struct buf *out)
{
    size_t start = out->len;
    buf_put_u8(out, 'P');
    put_iso(out, p->years, 'Y');
    put_iso(out, p->months, 'M');
    put_iso(out, p->days, 'D');
    if (p->hours != 0 || p->minutes != 0 || p->seconds != 0 || p->usec != 0) {
        buf_put_u8(out, 'T');
        put_iso(out, p->hours, 'H');
        put_iso(out, p->minutes, 'M');
        if (p->seconds != 0 || p->usec != 0) {
            put_str(out, p->seconds < 0 || p->usec < 0 ? "-" : "");
            put_seconds(out, p, 1);
            buf_put_u8(out, 'S');
        }
    }
    if (out->len == start + 1) {
        put_str(out, "T0S");
    }
}

void interval_format(const struct type_io *io, const struct interval *iv, struct buf *out)
{
    struct parts p = interval_parts(iv);
    switch (io->interval_style) {
    case INTERVAL_STYLE_VERBOSE:
        format_verbose(&p, out);
        break;
    case INTERVAL_STYLE_SQL:
        format_sql(&p, out);
        break;
    case INTERVAL_STYLE_ISO:
        format_iso(&p, out);
        break;
    default:
        format_postgres(&p, iv->us, out);
        break;
    }
}
